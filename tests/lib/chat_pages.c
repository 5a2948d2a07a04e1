#include "chat_pages.h"

#include "pages/sidebar.h"

static enum live_find on_find(void *owner, struct slice path, struct live_route *address,
                              struct buf *to)
{
    (void)owner;
    return pages_find(path, address, to);
}

static void on_open(void *owner, struct live *live, uint64_t seen)
{
    struct chat_pages *pages = owner;
    live_opened(live, chat_pages_topic(pages, live->address.view), seen > pages->number);
}

void chat_pages_init(struct chat_pages *pages)
{
    struct shared_options options = {
        .room = slice_of("lobby"), .zone.offset_minutes = 60, .ui_title = slice_of("Live Tea")};
    *pages = (struct chat_pages){.number = 0};
    fake_host_init(&pages->fake);
    pages->fake.host.find = on_find;
    pages->fake.host.open = on_open;
    topic_init(&pages->chat, &room_view, room_shared_new(&options));
    topic_init(&pages->home, &home_view, home_shared_new(&options));
    topic_init(&pages->cluster, &cluster_view, cluster_shared_new(&options));
}

void chat_pages_close(struct chat_pages *pages)
{
    void *chat = pages->chat.shared, *home = pages->home.shared, *cluster = pages->cluster.shared;
    channel_close(&pages->channel);
    topic_close(&pages->chat);
    topic_close(&pages->home);
    topic_close(&pages->cluster);
    room_shared_free(chat);
    home_shared_free(home);
    cluster_shared_free(cluster);
    shared_unref(pages->overview);
    fake_host_close(&pages->fake);
}

struct topic *chat_pages_topic(struct chat_pages *pages, const struct view *view)
{
    if (view == &home_view) return &pages->home;
    return view == &cluster_view ? &pages->cluster : &pages->chat;
}

void chat_pages_connect(struct chat_pages *pages, const struct session *who)
{
    channel_close(&pages->channel);
    channel_init(&pages->channel, &pages->fake.host, NULL, who->csrf);
}

static void broadcast(struct chat_pages *pages, struct topic *topic)
{
    topic_broadcast(topic, &pages->fake.host, &pages->fake.scratch);
}

/* In the order of a web thread: the overviews, then the broadcasts, then each reader. */
void chat_pages_show(struct chat_pages *pages, struct shared *bytes)
{
    struct lists *lists = lists_new(bytes);
    room_shared_lists(pages->chat.shared, lists);
    home_shared_lists(pages->home.shared, lists);
    cluster_shared_lists(pages->cluster.shared, lists);
    lists_unref(lists);
    shared_unref(pages->overview);
    pages->overview = bytes;
    room_shared_fresh(pages->chat.shared);
    broadcast(pages, &pages->chat);
    room_shared_settle(pages->chat.shared);
    broadcast(pages, &pages->home);
    broadcast(pages, &pages->cluster);
    if (pages->channel.live != NULL)
        live_inform(pages->channel.live, NULL, &(struct live_info){.kind = LIVE_LISTS});
}

void chat_pages_say(struct chat_pages *pages, const struct message *message)
{
    room_shared_add(pages->chat.shared, message, pages->fake.now_ms);
    room_shared_fresh(pages->chat.shared);
    broadcast(pages, &pages->chat);
    room_shared_settle(pages->chat.shared);
    topic_stream_changed(&pages->chat);
    pages->number = message->event.number;
}
