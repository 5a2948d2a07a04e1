#include "api/messages.h"

#include "api/rejection.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/mem.h"
#include "chat/event_json.h"
#include "node/worker/rooms.h"
#include "store/threads.h"

enum {
    PAGE_BYTES_MAX = 2 * 1024 * 1024, /* bytes at which no more messages are added */
    OPEN_MAX_MS = 5000,               /* for the domain thread to deliver the newest messages */
    STORE_MAX_MS = 2000,              /* for the store to get the events that a selection needs */
    STORE_STEP_MS = 5,                /* between checks whether it has them */
    WAIT_STEP_MS = 500                /* between checks whether the wait must end */
};

enum reading_state { READING_OPENS, READING_STORE, READING_WAITS };

struct reading {
    struct request_context *ctx;
    struct api_query query;
    struct room_waiter waiter;
    enum reading_state state;
    struct later *later; /* a timer, or NULL */
    uint64_t deadline_ms;
    struct room_access *room;
    /* The page: ascending with `after`, otherwise from the newest down. */
    struct buf text;
    uint32_t starts[API_MESSAGES_MAX + 1]; /* start of each message in `text` */
    uint32_t count;
    uint64_t next_seq;         /* if has_next: the seq that the next message must have */
    uint64_t recent_first_seq; /* descending: the first seq in memory when the store was asked */
    uint64_t gone_number;      /* a list leaves out the messages up to this one */
    bool has_next, is_full, has_gap;
    int status;         /* result of reading the store */
    uint64_t needed;    /* a selection waits until the store has this event */
    uint64_t needed_ms; /* and gives up at this time */
    bool has_news;      /* messages have arrived since `needed` was set */
};

/* ---- the page ---- */

static bool is_upwards(const struct reading *reading)
{
    return reading->query.has_after;
}

/* Does the page have only some of the room's messages? Their seqs have gaps then. */
static bool is_selection(const struct reading *reading)
{
    return reading->query.thread != 0 || reading->query.is_pinned;
}

static void page_reset(struct reading *reading)
{
    buf_reset(&reading->text);
    reading->count = 0;
    reading->has_next = reading->is_full = reading->has_gap = false;
}

/* Adds the next message if it belongs to the page. False if the page needs no more. */
static bool page_add(struct reading *reading, const struct event *event)
{
    if (is_upwards(reading) && event->number <= reading->query.after) return true;
    if (is_upwards(reading) ? reading->query.has_before && event->number >= reading->query.before
                            : event->number <= reading->gone_number) {
        reading->is_full = true;
        return false;
    }
    if (reading->has_next && event->seq != reading->next_seq && !is_selection(reading)) {
        reading->has_gap = true;
        return false;
    }
    reading->starts[reading->count++] = (uint32_t)reading->text.len;
    event_json_add(&reading->text, event, reading->ctx->accounts);
    reading->next_seq = is_upwards(reading) ? event->seq + 1 : event->seq - 1;
    reading->has_next = true;
    reading->is_full =
        reading->count == reading->query.limit || reading->text.len >= PAGE_BYTES_MAX;
    return !reading->is_full;
}

/* The index of the first message in the cache with a number above `number`. */
static size_t place_above(const struct recent_messages *recent, uint64_t number)
{
    size_t low = 0, high = recent->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (recent_at(recent, middle)->event.number > number) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

static uint64_t first_seq(const struct recent_messages *recent)
{
    return recent->next_seq - recent->count;
}

/* Builds the page from the cache in memory. False if the store has to provide a part of it. */
static bool page_from_recent(struct reading *reading, const struct recent_messages *recent)
{
    const struct api_query *query = &reading->query;
    page_reset(reading);
    if (is_upwards(reading)) {
        size_t place = place_above(recent, query->after);
        if (place == 0 && !recent_whole(recent)) return false;
        while (place < recent->count && page_add(reading, &recent_at(recent, place)->event))
            place++;
        return true;
    }
    size_t end = recent->count;
    if (query->has_before) end = query->before == 0 ? 0 : place_above(recent, query->before - 1);
    while (end > 0 && page_add(reading, &recent_at(recent, end - 1)->event))
        end--;
    reading->recent_first_seq = first_seq(recent);
    return reading->is_full || recent_whole(recent) || (query->has_before && query->before <= 1);
}

/* ---- the response ---- */

static void reading_free(struct reading *reading)
{
    struct web_thread *thread = reading->ctx->thread;
    if (reading->later != NULL) background_cancel(reading->later);
    rooms_leave(thread->rooms, &reading->waiter);
    room_access_unref(reading->room);
    buf_close(&reading->text);
    mem_free(reading);
}

static void fail(struct reading *reading, int status, const char *error_code,
                 const char *error_message)
{
    struct request_context *ctx = reading->ctx;
    reading_free(reading);
    context_error(ctx, status, error_code, error_message);
}

static void add_list(struct reading *reading, struct buf *out)
{
    buf_add_char(out, '{');
    json_add_text(out, "room", room_access_name(reading->room));
    struct room_state state = room_state_of(reading->waiter.room);
    uint32_t seconds =
        retention_in(state.retention_s, reading->ctx->thread->overview->deletions.retention_s);
    if (state.description.len > 0) json_add_text(out, "description", state.description);
    if (seconds != RETENTION_FOREVER) json_add_u64(out, "kept_seconds", seconds);
    json_add_key(out, "messages");
    buf_add_char(out, '[');
    reading->starts[reading->count] = (uint32_t)reading->text.len;
    for (uint32_t i = 0; i < reading->count; i++) {
        uint32_t place = is_upwards(reading) ? i : reading->count - 1 - i;
        json_add_key(out, NULL);
        buf_append(out, reading->text.at + reading->starts[place],
                   reading->starts[place + 1] - reading->starts[place]);
    }
    buf_add(out, slice_of("]}"));
}

static void respond(struct reading *reading)
{
    struct request_context *ctx = reading->ctx;
    if (reading->query.is_single && reading->count == 0) {
        reading_free(reading);
        rejection_respond(ctx, CHAT_NO_MESSAGE);
        return;
    }
    LOCAL_BUF(body, RESPONSE_MAX);
    if (reading->query.is_single)
        buf_add(&body, buf_slice(&reading->text));
    else
        add_list(reading, &body);
    buf_add_char(&body, '\n');
    reading_free(reading);
    context_json(ctx, 200, buf_slice(&body));
}

/* ---- reading the store, on libuv's pool ---- */

static bool on_store_event(void *owner, const struct event *event, struct slice bytes)
{
    (void)bytes;
    return page_add(owner, event);
}

static bool on_newest(void *owner, const struct event *event, struct slice bytes)
{
    (void)bytes;
    *(uint64_t *)owner = event->seq;
    return false;
}

static int missing_is_fine(int rv)
{
    return rv == ERR_NOT_FOUND ? 0 : rv;
}

/* Ascending: reads what follows `after`. Notes where the store ends, so that the
 * tail can continue. */
static int read_upwards(struct reading *reading, struct event_reader *reader)
{
    uint64_t newest = 0;
    int rv = event_reader_after(reader, reading->room, reading->query.after, reading->query.limit,
                                on_store_event, reading);
    if (missing_is_fine(rv) != 0 || reading->has_next) return missing_is_fine(rv);
    rv = event_reader_before(reader, reading->room, 0, 1, on_newest, &newest);
    reading->next_seq = newest + 1;
    reading->has_next = true;
    return missing_is_fine(rv);
}

/* Descending: reads from the start of the cache, or from `before` if that is older. */
static int read_downwards(struct reading *reading, struct event_reader *reader)
{
    uint64_t below = reading->recent_first_seq, found = 0;
    int rv = 0;
    if (!reading->has_next && reading->query.has_before) {
        rv = event_reader_after(reader, reading->room, reading->query.before - 1, 1, on_newest,
                                &found);
        if (missing_is_fine(rv) != 0) return rv;
        if (found != 0 && found < below) below = found;
    }
    if (below <= 1) return 0;
    reading->next_seq = below - 1;
    reading->has_next = true;
    uint32_t before = reading->count;
    rv = event_reader_before(reader, reading->room, below, reading->query.limit - reading->count,
                             on_store_event, reading);
    if (missing_is_fine(rv) == 0 && reading->count == before) reading->has_gap = true;
    return missing_is_fine(rv);
}

static void read_store(void *owner, struct event_reader *reader, int status)
{
    struct reading *reading = owner;
    reading->status = status;
    if (status != 0) return;
    reading->status =
        is_upwards(reading) ? read_upwards(reading, reader) : read_downwards(reading, reader);
}

static void wait_or_respond(struct reading *reading);

/* Back in the loop. The cache may have more messages by now. */
static void on_store_read(void *owner)
{
    struct reading *reading = owner;
    context_update(reading->ctx);
    if (reading->status != 0) {
        fail(reading, 500, "unreadable", "The history could not be read.");
        return;
    }
    if (is_upwards(reading) && !reading->is_full) {
        const struct recent_messages *recent = room_recent(reading->waiter.room);
        uint64_t first = first_seq(recent);
        reading->has_gap = reading->next_seq < first;
        for (uint64_t seq = reading->next_seq; !reading->has_gap && seq < recent->next_seq; seq++) {
            const struct message *message = recent_at(recent, (size_t)(seq - first));
            bool is_old = message->event.number <= reading->query.after;
            if (is_old) reading->next_seq = seq + 1;
            if (!is_old && !page_add(reading, &message->event)) break;
        }
    }
    if (reading->has_gap && (reading->count == 0 || !is_upwards(reading))) {
        fail(reading, 503, "busy", "The history is being written. Try again in a moment.");
        return;
    }
    wait_or_respond(reading);
}

static void start_read(struct reading *reading,
                       void (*run)(void *owner, struct event_reader *reader, int status),
                       void (*done)(void *owner))
{
    struct request_context *ctx = reading->ctx;
    if (background_read(ctx->thread->background, context_client(ctx), run, done, reading) != 0)
        fail(reading, 503, "busy",
             "Too many requests are reading the history. Try again in a moment.");
}

/* ---- a thread, or the pinned messages ---- */

static int add_selected(struct reading *reading, struct event_reader *reader,
                        const struct message_numbers *numbers)
{
    const struct api_query *query = &reading->query;
    for (size_t i = 0; i < numbers->count; i++) {
        struct event event;
        uint64_t number = numbers->all[is_upwards(reading) ? i : numbers->count - 1 - i];
        if (is_upwards(reading) ? number <= query->after
                                : query->has_before && number >= query->before)
            continue;
        int rv = event_reader_one(reader, reading->room, number, &event, NULL);
        if (rv != 0 || !page_add(reading, &event)) return rv;
    }
    return 0;
}

static void read_selection(void *owner, struct event_reader *reader, int status)
{
    struct reading *reading = owner;
    struct message_numbers numbers;
    if (status == 0 && reading->query.is_pinned)
        status = threads_list_pins(&numbers, reader, reading->room);
    else if (status == 0)
        status = threads_list(&numbers, reader, reading->room, reading->query.thread);
    reading->status = status == 0 ? add_selected(reading, reader, &numbers) : status;
}

static void look(struct reading *reading);
static bool may_wait(const struct reading *reading);

static void on_selection_read(void *owner)
{
    struct reading *reading = owner;
    context_update(reading->ctx);
    if (reading->status == ERR_NOT_FOUND) {
        fail(reading, 404, chat_rejection_code(CHAT_NO_MESSAGE),
             chat_rejection_message(CHAT_NO_MESSAGE));
    } else if (reading->status != 0) {
        fail(reading, 500, "unreadable", "The history could not be read.");
    } else if (reading->count == 0 && reading->has_news && may_wait(reading)) {
        look(reading);
    } else {
        wait_or_respond(reading);
    }
}

static void wait_for_store(void *owner)
{
    struct reading *reading = owner;
    struct web_thread *thread = reading->ctx->thread;
    uint64_t stored;
    reading->later = NULL;
    if (newest_stored(&thread->newest_stored, uv_now(&thread->loop), &stored) != 0 ||
        stored >= reading->needed)
        start_read(reading, read_selection, on_selection_read);
    else if (thread->is_draining || clock_ms() >= reading->needed_ms)
        fail(reading, 503, "busy", "The history is being written. Try again in a moment.");
    else
        reading->later =
            background_later(thread->background, STORE_STEP_MS, wait_for_store, reading);
}

static void select_messages(struct reading *reading)
{
    if (reading->later != NULL) background_cancel(reading->later);
    page_reset(reading);
    reading->state = READING_STORE;
    reading->needed = reading->ctx->thread->applied;
    reading->needed_ms = clock_ms() + STORE_MAX_MS;
    reading->has_news = false;
    wait_for_store(reading);
}

/* ---- opening the room, looking, waiting ---- */

static void look(struct reading *reading)
{
    context_update(reading->ctx);
    if (!reading->query.is_single)
        reading->gone_number = room_recent(reading->waiter.room)->gone_number;
    if (reading->query.after < reading->gone_number) reading->query.after = reading->gone_number;
    if (is_selection(reading)) {
        select_messages(reading);
    } else if (page_from_recent(reading, room_recent(reading->waiter.room))) {
        wait_or_respond(reading);
    } else {
        reading->state = READING_STORE;
        start_read(reading, read_store, on_store_read);
    }
}

static void on_wait_step(void *owner);

static void wait_on(struct reading *reading)
{
    uint64_t now_ms = clock_ms();
    uint64_t left_ms = reading->deadline_ms > now_ms ? reading->deadline_ms - now_ms : 0;
    reading->later = background_later(reading->ctx->thread->background,
                                      left_ms < WAIT_STEP_MS ? (uint32_t)left_ms : WAIT_STEP_MS,
                                      on_wait_step, reading);
}

static bool may_wait(const struct reading *reading)
{
    return clock_ms() < reading->deadline_ms && reading->ctx->conn != NULL &&
           !reading->ctx->thread->is_draining && !context_is_revoked(reading->ctx) &&
           !context_has_lost_room(reading->ctx);
}

static void on_wait_step(void *owner)
{
    struct reading *reading = owner;
    reading->later = NULL;
    if (reading->state != READING_WAITS)
        return; /* it is reading the store, and waits again if needed */
    if (may_wait(reading)) {
        wait_on(reading);
    } else {
        respond(reading);
    }
}

static void wait_or_respond(struct reading *reading)
{
    if (reading->count > 0 || reading->is_full || !may_wait(reading)) {
        respond(reading);
        return;
    }
    reading->state = READING_WAITS;
    if (reading->later == NULL) wait_on(reading);
}

static struct reading *reading_of(struct room_waiter *waiter)
{
    return (struct reading *)((char *)waiter - offsetof(struct reading, waiter));
}

static void on_messages(struct room_waiter *waiter)
{
    struct reading *reading = reading_of(waiter);
    reading->has_news = true;
    if (reading->state == READING_WAITS) look(reading);
}

static void on_ready(struct room_waiter *waiter, int status)
{
    struct reading *reading = reading_of(waiter);
    if (reading->later != NULL) background_cancel(reading->later);
    reading->later = NULL;
    if (status != 0) {
        fail(reading, 503, "unreadable", "The room could not be read. Try again in a moment.");
    } else {
        look(reading);
    }
}

static void on_open_too_long(void *owner)
{
    struct reading *reading = owner;
    reading->later = NULL;
    fail(reading, 503, "busy", "This node is busy. Try again in a moment.");
}

static void open_room(struct request_context *ctx, const struct api_query *query)
{
    struct web_thread *thread = ctx->thread;
    struct reading *reading = mem_new(sizeof *reading);
    reading->ctx = ctx;
    reading->query = *query;
    reading->deadline_ms = clock_ms() + query->wait_ms;
    reading->waiter.on_ready = on_ready;
    reading->waiter.on_messages = on_messages;
    reading->room = room_access_ref(ctx->room);
    buf_init(&reading->text, 2 * (size_t)PAGE_BYTES_MAX);
    /* Set the time limit first: rooms_open may finish the request before it returns. */
    reading->later = background_later(thread->background, OPEN_MAX_MS, on_open_too_long, reading);
    rooms_open(thread->rooms, &reading->waiter, reading->room);
}

struct early { /* a request about a message that this node may lack */
    struct request_context *ctx;
    struct api_query query;
};

static void on_barrier(void *owner, int status)
{
    struct early *early = owner;
    if (status == 0 || status == ERR_BUSY) /* ERR_BUSY: it has all, but not on disk yet */
        open_room(early->ctx, &early->query);
    else
        rejection_outdated(early->ctx, status);
    mem_free(early);
}

/* If the query names a message with a higher number than any that this node has, another node may
 * have accepted it a moment ago. */
void messages_respond(struct request_context *ctx, const struct api_query *query)
{
    uint64_t named = query->is_single ? query->after + 1 : query->thread;
    if (named <= ctx->thread->applied) {
        open_room(ctx, query);
        return;
    }
    struct early *early = mem_new(sizeof *early);
    *early = (struct early){.ctx = ctx, .query = *query};
    web_thread_barrier(ctx->thread, on_barrier, early);
}
