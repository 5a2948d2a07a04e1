livetea_layer(pages
    SOURCES
        additions.c attachments.c belonging.c bodies.c bot_marks.c cluster.c excerpt.c home.c inbox.c
        line.c lists.c mentions.c missed.c my_rooms.c pages.c panel.c picture.c result.c room.c
        room_shared.c rooms.c search.c sidebar.c table.c thread_marks.c threads.c unread.c visitor.c
        when.c
        markup/blocks.c markup/markup.c markup/names.c markup/spans.c markup/url.c
    BELOW actions live chat base
    USES m)
livetea_template(livetea_pages home.heex room.heex cluster.heex mentions.heex threads.heex rooms.heex
    search.heex)
