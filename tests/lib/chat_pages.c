#include "chat_pages.h"

#include "pages/sidebar.h"

static void on_open(void *owner, struct live *live)
{
    struct chat_pages *site = owner;
    live->reader->behind = !live->is_patch && live->reader->seen > site->number;
    live_opened(live, chat_pages_topic(site, live->view));
}

void chat_pages_init(struct chat_pages *site)
{
    struct shared_options options = {
        .room = slice_of("lobby"), .zone.offset_minutes = 60, .ui_title = slice_of("Live Tea")};
    *site = (struct chat_pages){.number = 0};
    fake_host_init(&site->fake);
    site->fake.host.live.open = on_open;
    topic_init(&site->chat, &room_view, room_shared_new(&options));
    topic_init(&site->home, home_page.view, home_page.shared_new(&options));
    topic_init(&site->cluster, cluster_page.view, cluster_page.shared_new(&options));
}

void chat_pages_close(struct chat_pages *site)
{
    void *chat = site->chat.shared, *home = site->home.shared, *cluster = site->cluster.shared;
    if (site->socket.channel.host != NULL) page_socket_close(&site->socket);
    topic_close(&site->chat);
    topic_close(&site->home);
    topic_close(&site->cluster);
    room_shared_free(chat);
    home_page.shared_free(home);
    cluster_page.shared_free(cluster);
    shared_unref(site->overview);
    fake_host_close(&site->fake);
}

struct topic *chat_pages_topic(struct chat_pages *site, const struct view *view)
{
    if (view == home_page.view) return &site->home;
    return view == cluster_page.view ? &site->cluster : &site->chat;
}

void chat_pages_connect(struct chat_pages *site, const struct session *who)
{
    if (site->socket.channel.host != NULL) page_socket_close(&site->socket);
    page_socket_init(&site->socket, &site->fake.host.live, NULL, who->csrf);
}

static void broadcast(struct chat_pages *site, struct topic *topic)
{
    topic_broadcast(topic, &site->fake.host.live, &site->fake.scratch);
}

/* In the order of a web thread: the overviews, then the broadcasts, then each reader. */
void chat_pages_show(struct chat_pages *site, struct shared *bytes)
{
    struct lists *lists = lists_new(bytes);
    room_shared_lists(site->chat.shared, lists);
    home_page.shared_lists(site->home.shared, lists);
    cluster_page.shared_lists(site->cluster.shared, lists);
    lists_unref(lists);
    shared_unref(site->overview);
    site->overview = bytes;
    room_shared_fresh(site->chat.shared);
    broadcast(site, &site->chat);
    room_shared_settle(site->chat.shared);
    broadcast(site, &site->home);
    broadcast(site, &site->cluster);
    if (site->socket.channel.live != NULL) live_inform(site->socket.channel.live, PAGE_LISTS, NULL);
}

void chat_pages_say(struct chat_pages *site, const struct message *message)
{
    room_shared_add(site->chat.shared, message, site->fake.now_ms);
    room_shared_fresh(site->chat.shared);
    broadcast(site, &site->chat);
    room_shared_settle(site->chat.shared);
    topic_stream_changed(&site->chat);
    site->number = message->event.number;
}
