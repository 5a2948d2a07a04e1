livetea_layer(pages
    SOURCES
        cluster.c health_words.c home.c later.c mentions.c page.c pages.c paging.c phrase.c room.c
        rooms.c say.c scheduled.c search.c settings.c socket.c table.c threads.c unread_page.c
        visitor.c when.c
        message/attachments.c message/body_cache.c message/bot_marks.c message/decorations.c
        message/direction.c message/emoji.c message/excerpt.c message/forwards.c
        message/join_notes.c message/line.c message/markup.c message/poll_view.c message/reactors.c
        message/result.c message/thread_marks.c
        people/directory.c people/people.c people/person.c people/picture.c
        room/cached_rooms.c room/members.c room/panel.c room/prefetch.c room/room_controls.c
        room/room_shared.c room/section_dialog.c room/unread_divider.c
        sidebar/badges.c sidebar/lists.c sidebar/my_rooms.c sidebar/notices.c sidebar/sidebar.c
        unread/read_all.c unread/read_marks.c unread/read_position.c unread/unread_list.c
    BELOW actions live slack projections chat base emoji_list
    USES m)
livetea_template(livetea_pages home.heex room.heex cluster.heex mentions.heex threads.heex rooms.heex
    later.heex search.heex settings.heex style.heex unread.heex)
