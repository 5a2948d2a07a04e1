#include "node/worker/history_page.h"

/* Passes the next older message. Returns false if the page is complete without it. */
static bool pass(struct history_page *page, const struct event *event)
{
    if (page->count == PAGE_MESSAGES || event->seq + 1 != page->oldest_seq ||
        event->seq <= page->gone_seq)
        return false; /* at a gap, the store does not have all messages yet */
    page->oldest_seq = event->seq;
    return true;
}

static bool take_older(void *owner, const struct event *event, struct slice bytes)
{
    struct history_page *page = owner;
    if (!pass(page, event)) return false;
    if (!is_shown_in_room(event, page->gone_number)) return true;
    struct shared *copy = shared_copy(bytes);
    message_keep(&page->messages[page->count++], copy, event);
    shared_unref(copy);
    return true;
}

/* Moves the page's end past this message. Returns false once it includes enough of them. */
static bool go_ahead(void *owner, const struct event *event, struct slice bytes)
{
    struct history_page *page = owner;
    (void)bytes;
    if (page->ahead == 0) return false;
    page->oldest_seq = event->seq + 1;
    page->ahead -= is_shown_in_room(event, page->gone_number);
    return true;
}

static bool take_number(void *owner, const struct event *event, struct slice bytes)
{
    struct history_page *page = owner;
    (void)bytes;
    page->number = event->number;
    return false;
}

static void read_store(void *owner, struct event_reader *reader, int status)
{
    struct history_page *page = owner;
    struct event event;
    page->is_busy = status != 0;
    if (status != 0) return;
    if (page->oldest_seq == 0) {
        if (page->seq != 0)
            event_reader_before(reader, page->room, page->seq + 1, 1, take_number, page);
        if (event_reader_one(reader, page->room, page->number, &event, NULL) != 0) return;
        page->oldest_seq = event.seq;
        event_reader_after(reader, page->room, page->number - 1, SIZE_MAX, go_ahead, page);
    }
    if (page->oldest_seq > 1)
        event_reader_before(reader, page->room, page->oldest_seq, SIZE_MAX, take_older, page);
}

static void finish(void *owner)
{
    struct history_page *page = owner;
    struct message messages[PAGE_MESSAGES];
    size_t count = page->count;
    memcpy(messages, page->messages, count * sizeof *messages);
    room_access_unref(page->room);
    page->on_read(page); /* may free the page */
    for (size_t i = 0; i < count; i++)
        message_drop(&messages[i]);
}

/* Returns the place of the message in the cache, or recent->count if it is not there. */
static size_t place_of(const struct recent_messages *recent, const struct history_page *page)
{
    size_t place = 0;
    for (; place < recent->count; place++) {
        const struct event *event = &recent_at(recent, place)->event;
        if (event->number == page->number || event->seq == page->seq) break;
    }
    return place;
}

/* Returns false if the store must go on, because the cache has nothing to show there. */
static bool read_cache(struct history_page *page, const struct recent_messages *recent)
{
    size_t place = place_of(recent, page);
    if (place == recent->count) return false;
    page->oldest_seq = recent_at(recent, place)->event.seq;
    while (place < recent->count && go_ahead(page, &recent_at(recent, place)->event, slice_of("")))
        place++;
    for (; place > 0 && pass(page, &recent_at(recent, place - 1)->event); place--) {
        const struct message *message = recent_at(recent, place - 1);
        if (is_shown_in_room(&message->event, page->gone_number))
            page->messages[page->count++] = message_copy(message);
    }
    return page->count > 0 || history_page_reached_start(page);
}

void history_page_read(struct history_page *page, const struct recent_messages *recent)
{
    struct background *background = page->thread->background;
    room_access_ref(page->room);
    page->count = 0;
    page->is_busy = false;
    page->oldest_seq = 0;
    page->gone_seq = recent->gone_seq;
    page->gone_number = recent->gone_number;
    if (!read_cache(page, recent)) {
        if (background_read(background, page->ip, read_store, finish, page) == 0) return;
        page->is_busy = true; /* too many reads: return an empty page */
    }
    background_later(background, 0, finish, page);
}

bool history_page_reached_start(const struct history_page *page)
{
    return page->oldest_seq != 0 && page->oldest_seq <= page->gone_seq + 1;
}
