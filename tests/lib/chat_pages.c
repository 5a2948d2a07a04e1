#include "chat_pages.h"

#include "pages/sidebar/sidebar.h"

static void on_open(void *owner, struct live *live)
{
    struct chat_pages *site = owner;
    live->reader->behind = !live->is_patch && live->reader->seen > site->number;
    live_opened(live, chat_pages_topic(site, live->view));
}

static struct slice room_at(void *owner, size_t place)
{
    (void)owner;
    return slice_from(place == 0 ? "lobby" : "");
}

void chat_pages_init(struct chat_pages *site)
{
    struct shared_options options = {.room = slice_of("lobby"),
                                     .locale.zone.offset_minutes = 60,
                                     .ui_title = slice_of("Live Tea")};
    *site = (struct chat_pages){.number = 0};
    fake_host_init(&site->fake);
    site->fake.host.live.open = on_open;
    site->fake.host.room_at = room_at;
    topic_init(&site->chat, &room_view, room_shared_new(&options));
    for (size_t i = 0; i < PAGES; i++) {
        options.path = pages[i]->path;
        topic_init(&site->others[i], pages[i]->view, pages[i]->shared_new(&options));
    }
}

void chat_pages_close(struct chat_pages *site)
{
    void *chat = site->chat.shared;
    if (site->socket.channel.host != NULL) page_socket_close(&site->socket);
    topic_close(&site->chat);
    room_shared_free(chat);
    for (size_t i = 0; i < PAGES; i++) {
        void *shared = site->others[i].shared;
        topic_close(&site->others[i]);
        pages[i]->shared_free(shared);
    }
    shared_unref(site->overview);
    fake_host_close(&site->fake);
}

struct topic *chat_pages_topic(struct chat_pages *site, const struct view *view)
{
    for (size_t i = 0; i < PAGES; i++)
        if (view == pages[i]->view) return &site->others[i];
    return &site->chat;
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
    for (size_t i = 0; i < PAGES; i++)
        pages[i]->shared_lists(site->others[i].shared, lists);
    lists_unref(lists);
    shared_unref(site->overview);
    site->overview = bytes;
    room_shared_fresh(site->chat.shared);
    broadcast(site, &site->chat);
    room_shared_settle(site->chat.shared);
    for (size_t i = 0; i < PAGES; i++)
        broadcast(site, &site->others[i]);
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
