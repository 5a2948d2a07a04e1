#include "node/worker/history_page.h"

#include "live/history.h"

/* Takes the next older message. Stops at a gap, where the store does not have all messages yet. */
static bool take_older(void *owner, const struct event *event, struct slice bytes)
{
    struct history_page *page = owner;
    struct message *message = &page->messages[page->count];
    /* The page may end at the room's newest message. */
    if (page->ahead > 0 && page->count == 0) page->before_seq = event->seq + 1;
    if (event->seq + page->count + 1 != page->before_seq || event->seq <= page->gone_seq)
        return false;
    struct shared *copy = shared_copy(bytes);
    message_keep(message, copy, event);
    shared_unref(copy);
    return ++page->count < PAGE_MESSAGES;
}

static void read_store(void *owner, struct event_reader *reader, int status)
{
    struct history_page *page = owner;
    struct event event;
    page->is_busy = status != 0;
    if (status != 0) return;
    if (page->before_seq == 0) {
        if (event_reader_one(reader, page->room, page->number, &event, NULL) != 0) return;
        page->before_seq = event.seq + page->ahead;
    }
    if (page->before_seq <= 1) return;
    event_reader_before(reader, page->room, page->before_seq, PAGE_MESSAGES, take_older, page);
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
static size_t place_of(const struct recent_messages *recent, uint64_t wanted, bool is_seq)
{
    size_t place = 0;
    for (; place < recent->count; place++) {
        const struct event *event = &recent_at(recent, place)->event;
        if ((is_seq ? event->seq : event->number) == wanted) break;
    }
    return place;
}

void history_page_read(struct history_page *page, const struct recent_messages *recent)
{
    struct background *background = page->thread->background;
    bool is_seq = (page->ahead & HISTORY_BY_SEQ) != 0;
    size_t place = place_of(recent, page->number, is_seq);
    bool is_recent = place < recent->count;
    room_access_ref(page->room);
    page->count = 0;
    page->is_busy = false;
    page->ahead &= ~(unsigned)HISTORY_BY_SEQ;
    page->before_seq = is_seq ? page->number + page->ahead : 0;
    page->gone_seq = recent->gone_seq;
    if (is_recent) {
        size_t left = recent->count - place;
        unsigned ahead = page->ahead < left ? page->ahead : (unsigned)left;
        page->before_seq = recent_at(recent, place)->event.seq + ahead;
        place += ahead;
    }
    if (is_recent && (place > 0 || recent_whole(recent))) {
        while (place > 0 && page->count < PAGE_MESSAGES &&
               recent_at(recent, place - 1)->event.seq > page->gone_seq) {
            page->messages[page->count++] = message_copy(recent_at(recent, --place));
        }
        background_later(background, 0, finish, page);
        return;
    }
    if (background_read(background, page->ip, read_store, finish, page) == 0) return;
    page->is_busy = true;
    background_later(background, 0, finish, page); /* too many reads: return an empty page */
}

bool history_page_reached_start(const struct history_page *page)
{
    size_t count = page->count;
    uint64_t oldest = count == 0 ? page->before_seq : page->messages[count - 1].event.seq;
    return oldest != 0 && oldest <= page->gone_seq + 1;
}
