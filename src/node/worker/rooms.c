#include "node/worker/rooms.h"

#include <utlist.h>

#include "base/clock.h"
#include "base/hash_table.h"
#include "base/mem.h"
#include "chat/markup/people.h"
#include "chat/messages/streaming.h"
#include "pages/message/body_cache.h"
#include "pages/message/join_notes.h"
#include "pages/message/thread_marks.h"
#include "pages/pages.h"
#include "pages/people/person.h"
#include "pages/people/picture.h"
#include "pages/room/room_shared.h"
#include "pages/say.h"
#include "pages/sidebar/lists.h"

struct locale_topic { /* for one language, and all time zones that show the same times */
    struct topic topic;
    struct zone zone;
    struct locale_topic *next, *prev;
};

struct room {
    struct rooms *rooms;
    struct room_access *access; /* of its first user; each further one shows its own */
    bool is_ready, is_dirty;
    bool has_awaited;       /* it has waited for the store once */
    struct later *awaiting; /* that wait, or NULL */
    uint64_t changed_at;    /* no later event has changed one of its messages */
    struct recent_messages recent;
    struct shared *state;     /* see chat/rooms/room.h */
    bool has_new_state;       /* it must be sent */
    bool is_cut;              /* a cut has changed the cache, so pages must get it again */
    struct body_cache bodies; /* markup that all topics share */
    struct locale_topic *topics;
    struct room_waiter *waiters;
    struct room_waiter *to_wake; /* the next one to call, during wake_waiters */
    bool is_idle;                /* ready, but without waiters */
    uint64_t idle_since_ms;
    struct room *next_idle, *prev_idle;
    uint64_t applied_ns;   /* when the newest unsent message was applied */
    uint64_t fresh_count;  /* unsent messages; may be more than the cache holds */
    uint64_t calm_at_ms;   /* when the pause after a reset ends */
    struct changed {       /* changed messages, to be sent again */
        uint64_t number;   /* of the message */
        uint64_t since;    /* of the last event that changed it */
        bool has_new_text; /* edited or removed, so quotes of it change, too */
        bool is_removed;
    } * changed;
    size_t changed_count, changed_size;
    struct room *next_dirty;
    UT_hash_handle hh;
};

struct rooms {
    struct web_thread *thread;
    const struct live_host *host;
    struct room *rooms;
    struct room *dirty;
    struct room *idle; /* the one that is idle longest first */
    size_t idle_count;
    struct locale_topic *pages[PAGES];
    struct lists *lists;  /* of the newest overview; NULL = none yet */
    struct room *to_list; /* the next one that gets them; NULL = all have them */
    bool lists_again;     /* newer ones came meanwhile, so begin again after the last room */
    int64_t swept_ms;     /* wall clock of the last rooms_sweep */
    struct buf scratch;
};

static struct room *rooms_find(const struct rooms *rooms, struct slice name)
{
    struct room *room;
    HASH_FIND(hh, rooms->rooms, name.at, name.len, room);
    return room;
}

enum {
    LINGER_MS = 10 * 1000,                /* how long an unused room with messages is kept */
    FLOOD_PAUSE_MS = 250,                 /* the pause after send_reset */
    STORE_WAIT_MS = 1000,                 /* see awaits_store; then the room opens all the same */
    REPLIES_PASSED_MAX = 2 * REPLIES_MAX, /* in the store, on the way to a page's lines */
    DAY_MS = 24 * 60 * 60 * 1000
};

struct rooms *rooms_new(struct web_thread *thread, const struct live_host *host)
{
    struct rooms *rooms = mem_new(sizeof *rooms);
    *rooms = (struct rooms){.thread = thread, .host = host};
    buf_init(&rooms->scratch, RESPONSE_MAX);
    return rooms;
}

/* The room has something to send at the end of this turn. */
static void mark(struct rooms *rooms, struct room *room)
{
    if (room->is_dirty) return;
    room->is_dirty = true;
    room->next_dirty = rooms->dirty;
    rooms->dirty = room;
}

/* ---- lines that replies have displaced from the cache ---- */

static size_t count_lacking(const struct recent_messages *recent)
{
    size_t lines = 0;
    if (recent->next_seq - recent->count <= recent->gone_seq + 1) return 0;
    for (size_t i = recent->count; i > 0 && lines < PAGE_MESSAGES; i--)
        lines += is_shown_in_room(&recent_at(recent, i - 1)->event, recent->gone_number);
    return PAGE_MESSAGES - lines;
}

bool room_lacks_lines(const struct room *room)
{
    return count_lacking(&room->recent) > 0;
}

struct line_search {
    uint64_t seq; /* of the message that was passed last */
    uint64_t gone_number;
    size_t count, wanted;
    uint64_t numbers[PAGE_MESSAGES]; /* newest first */
};

static bool keep_line(void *owner, const struct event *message, struct slice bytes)
{
    struct line_search *search = owner;
    (void)bytes;
    bool is_next = message->seq + 1 == search->seq; /* the store may be behind */
    if (!is_next || message->number <= search->gone_number) return false;
    search->seq = message->seq;
    if (is_shown_in_room(message, search->gone_number))
        search->numbers[search->count++] = message->number;
    return search->count < search->wanted;
}

/* Begins a new shared model with these lines. If the store lacks a change, it may still have a
 * removed text. Then the model stays short, and each page loads the rest (pages/room/prefetch.h).
 */
static void add_displaced(const struct room *room, void *shared)
{
    const struct recent_messages *recent = &room->recent;
    struct event_reader *reader = room->rooms->thread->reader;
    struct event_meta meta;
    struct line_search search = {.seq = recent->next_seq - recent->count,
                                 .gone_number = recent->gone_number,
                                 .wanted = count_lacking(recent)};
    if (search.wanted == 0 || event_reader_begin(reader, &meta) != 0) return;
    if (meta.number >= room->changed_at)
        (void)event_reader_before(reader, room->access, search.seq,
                                  REPLIES_PASSED_MAX + search.wanted, keep_line, &search);
    event_reader_end(reader);

    struct message messages[PAGE_MESSAGES] = {0};
    size_t count = 0;
    while (count < search.count &&
           rooms_read(room->rooms, room->access, search.numbers[count], &messages[count]))
        count++;
    room_shared_place(shared, messages, count, false, clock_wall_ms());
    while (count > 0)
        message_drop(&messages[--count]);
}

/* Reads the messages that a join shows above this place in the cache. Returns how many there are.
 * The caller drops them. */
static size_t read_lines_above(const struct room *room, size_t place,
                               struct message messages[PAGE_MESSAGES])
{
    const struct locale_topic *topic;
    const struct room_shared *longest = NULL;
    DL_FOREACH(room->topics, topic) {
        const struct room_shared *shared = topic->topic.shared;
        if (longest == NULL || shared->lines_count > longest->lines_count) longest = shared;
    }
    uint64_t end_seq = room->recent.next_seq - room->recent.count + place;
    size_t count = 0;
    for (size_t i = 0; longest != NULL && i < longest->lines_count && i < PAGE_MESSAGES; i++) {
        if (longest->lines[i].seq >= end_seq) break;
        count += rooms_read(room->rooms, room->access, longest->lines[i].number, &messages[count]);
    }
    return count;
}

/* ---- topics ---- */

/* The earliest time that matters for the room's page. Its first day line also depends on the
 * message before the first one, but only if that is less than two days older. */
static int64_t shown_since_ms(const struct room *room)
{
    if (room_lacks_lines(room)) return 0;
    int64_t since_ms = clock_wall_ms();
    for (size_t i = 0; i < room->recent.count; i++) { /* the first one may have a wrong date */
        int64_t at_ms = recent_at(&room->recent, i)->event.at_ms - 2 * DAY_MS;
        if (at_ms < since_ms) since_ms = at_ms;
    }
    return since_ms;
}

/* A topic in this language whose zone has the same offsets from `since_ms` on. */
static struct locale_topic *find_topic(struct locale_topic *topics, struct locale locale,
                                       int64_t since_ms)
{
    struct locale_topic *topic;
    DL_FOREACH(topics, topic)
        if (topic->topic.language == locale.language &&
            zone_alike(topic->zone, locale.zone, since_ms))
            break;
    return topic;
}

static struct locale_topic *new_topic(struct locale_topic **topics, const struct view *view,
                                      struct locale locale, void *shared)
{
    struct locale_topic *topic = mem_new(sizeof *topic);
    topic->zone = locale.zone;
    topic_init(&topic->topic, view, shared);
    topic->topic.language = locale.language;
    DL_APPEND(*topics, topic);
    return topic;
}

static void free_topic(struct locale_topic *topic, void (*shared_free)(void *shared))
{
    void *shared = topic->topic.shared;
    topic_close(&topic->topic);
    shared_free(shared);
    mem_free(topic);
}

/* Frees the topics that have no users. */
static void free_topics(struct locale_topic **topics, void (*shared_free)(void *shared))
{
    struct locale_topic *topic, *next;
    DL_FOREACH_SAFE(*topics, topic, next) {
        if (topic->topic.users > 0) continue;
        DL_DELETE(*topics, topic);
        free_topic(topic, shared_free);
    }
}

/* Makes a shared model without messages. `room` is NULL for pages that show no room. */
static void *make_shared(struct rooms *rooms, const struct page *page, struct room *room,
                         struct locale locale)
{
    const struct config *config = rooms->thread->config;
    struct shared_options options = {.locale = locale,
                                     .is_status_apart = config->http.admin_listen[0] != '\0' ||
                                                        config->http.behind_proxy,
                                     .ui_title = slice_from(config->ui.title),
                                     .path = page->path};
    if (room != NULL) {
        options.room = room_access_name(room->access);
        options.bodies = &room->bodies;
    }
    void *shared = page->shared_new(&options);
    if (rooms->lists != NULL) page->shared_lists(shared, rooms->lists);
    if (room != NULL) room_shared_set_state(shared, room->state);
    return shared;
}

static struct locale_topic *make_topic(struct rooms *rooms, struct locale_topic **topics,
                                       const struct page *page, struct room *room,
                                       struct locale locale)
{
    void *shared = make_shared(rooms, page, room, locale);
    if (room != NULL) {
        add_displaced(room, shared);
        room_shared_recent(shared, &room->recent, clock_wall_ms());
    }
    return new_topic(topics, page->view, locale, shared);
}

struct topic *rooms_place_new(struct rooms *rooms, struct room *room, struct locale locale,
                              const struct message *messages, size_t count)
{
    struct locale_topic *alone = NULL;
    void *shared = make_shared(rooms, &room_page, room, locale);
    bool has_later = count > 0 && messages[0].event.seq + 1 < room->recent.next_seq;
    room_shared_place(shared, messages, count, has_later, clock_wall_ms());
    return &new_topic(&alone, &room_view, locale, shared)->topic;
}

void rooms_place_free(struct topic *place)
{
    free_topic((struct locale_topic *)(void *)place, room_shared_free); /* its first member */
}

/* Returns the topic for a locale, and makes it if necessary. After ZONE_TOPICS_MAX topics in its
 * language, a new time zone gets the topic of its present offset, because there are few offsets. */
static struct topic *topic_for(struct rooms *rooms, struct locale_topic **topics,
                               const struct page *page, struct room *room, struct locale locale)
{
    const struct locale_topic *each;
    size_t count = 0;
    int64_t since_ms = room == NULL ? 0 : shown_since_ms(room);
    struct locale_topic *topic = find_topic(*topics, locale, since_ms);
    DL_FOREACH(*topics, each)
        count += each->topic.language == locale.language;
    if (topic == NULL && count >= ZONE_TOPICS_MAX) {
        locale.zone = zone_fixed(locale.zone, clock_wall_ms());
        topic = find_topic(*topics, locale, since_ms);
    }
    if (topic == NULL) topic = make_topic(rooms, topics, page, room, locale);
    return &topic->topic;
}

/* Each topic keeps its encoded messages for the next join. Drops those beyond STREAMS_KEPT_MAX
 * bytes, so that readers in many time zones do not multiply the memory of a room. */
static void trim_streams(struct room *room)
{
    struct locale_topic *topic;
    size_t kept = 0;
    DL_FOREACH(room->topics, topic) {
        if (topic->topic.stream_json == NULL) continue;
        kept += topic->topic.stream_json->len;
        if (kept > STREAMS_KEPT_MAX) topic_stream_changed(&topic->topic);
    }
}

struct topic *room_topic(struct rooms *rooms, struct room *room, struct locale locale)
{
    trim_streams(room);
    return topic_for(rooms, &room->topics, &room_page, room, locale);
}

struct topic *rooms_page_topic(struct rooms *rooms, size_t page, struct locale locale)
{
    return topic_for(rooms, &rooms->pages[page], pages[page], NULL, locale);
}

/* Sends what has changed in a room's shared model, without sending any message again. */
static void send_around_stream(struct rooms *rooms, struct topic *topic)
{
    room_shared_fresh(topic->shared);
    topic_broadcast(topic, rooms->host, &rooms->scratch);
    room_shared_settle(topic->shared);
}

/* ---- edits, removals and reactions ---- */

/* The store may be ahead of this thread's mailbox, where a removal or a demotion may still wait. So
 * a text counts only once the thread has the tables of its time. */
static bool is_too_new(const struct web_thread *thread, const struct event *message)
{
    struct changes changes;
    if (!accounts_enabled(thread->accounts) && !room_is_private(message->room)) return false;
    bool is_edited = changes_read(&changes, message->changes) && changes.edits_count > 0;
    return (is_edited ? changes_edit(&changes, changes.edits_count - 1) : message->number) >
           web_thread_known(thread);
}

/* Reads a message from the store. Returns false if it is not there. */
static bool read_message(struct rooms *rooms, const struct room_access *access, uint64_t number,
                         struct message *message)
{
    struct event_reader *reader = rooms->thread->reader;
    struct event event;
    struct slice bytes;
    if (event_reader_begin(reader, NULL) != 0) return false;
    bool is_found = event_reader_one(reader, access, number, &event, &bytes) == 0 &&
                    !is_too_new(rooms->thread, &event);
    if (is_found) message_keep_copy(message, bytes, &event);
    event_reader_end(reader);
    return is_found;
}

static bool room_find_quoted(void *owner, uint64_t number, struct message *message)
{
    const struct room *room = owner;
    return rooms_read(room->rooms, room->access, number, message);
}

struct name_check {
    const struct event *message;
    bool is_same;
};

static bool on_previous(void *owner, const struct event *previous, struct slice bytes)
{
    struct name_check *check = owner;
    (void)bytes;
    check->is_same = previous->seq + 1 == check->message->seq && /* the store may be behind */
                     slice_equal(previous->sender, check->message->sender);
    return false;
}

static bool room_follows_same_name(void *owner, const struct event *message)
{
    const struct room *room = owner;
    const struct recent_messages *recent = &room->recent;
    uint64_t first_seq = recent->next_seq - recent->count;
    if (message->seq > first_seq && message->seq <= recent->next_seq) {
        const struct message *previous = recent_at(recent, message->seq - 1 - first_seq);
        return slice_equal(previous->event.sender, message->sender);
    }
    struct event_reader *reader = room->rooms->thread->reader;
    struct name_check check = {.message = message};
    if (event_reader_begin(reader, NULL) != 0) return false;
    int rv = event_reader_before(reader, room->access, message->seq, 1, on_previous, &check);
    event_reader_end(reader);
    return rv == 0 && check.is_same;
}

static void tell_change(const struct room *room, const struct event *message)
{
    struct room_waiter *waiter, *next;
    DL_FOREACH_SAFE(room->waiters, waiter, next)
        if (waiter->on_change != NULL) waiter->on_change(waiter, message);
}

static void send_changed(struct rooms *rooms, struct room *room, const struct message *message)
{
    struct locale_topic *topic;
    if (message->event.seq <= room->recent.gone_seq) return;
    tell_change(room, &message->event);
    if (!is_shown_in_room(&message->event, room->recent.gone_number)) return;
    DL_FOREACH(room->topics, topic) {
        room_shared_change(topic->topic.shared, message, clock_wall_ms());
        topic_broadcast_updates(&topic->topic, rooms->host, &rooms->scratch);
        room_shared_settle(topic->topic.shared);
        topic_stream_changed(&topic->topic);
    }
}

static const struct message *find_recent(const struct recent_messages *recent, uint64_t number)
{
    for (size_t i = recent->count; i > 0; i--)
        if (recent_at(recent, i - 1)->event.number == number) return recent_at(recent, i - 1);
    return NULL;
}

/* Sends a changed message that is older than the cache, because some pages may show it. Returns
 * false if the store does not have the change yet. */
static bool send_older(struct rooms *rooms, struct room *room, const struct changed *changed)
{
    struct event_reader *reader = rooms->thread->reader;
    struct event_meta meta;
    struct message message;
    if (room->topics == NULL) return true;
    if (event_reader_begin(reader, &meta) != 0) return true;
    event_reader_end(reader);
    if (meta.number < changed->since) return false;
    if (rooms_read(rooms, room->access, changed->number, &message)) {
        send_changed(rooms, room, &message);
        message_drop(&message);
    }
    return true;
}

/* Sends the newest replies to a message again, because they quote it. */
static void send_replies(struct rooms *rooms, struct room *room, uint64_t number)
{
    for (size_t i = 0; i < room->recent.count; i++) {
        const struct message *message = recent_at(&room->recent, i);
        if (message->event.about == number) send_changed(rooms, room, message);
    }
    struct message above[PAGE_MESSAGES];
    for (size_t i = 0, count = read_lines_above(room, 0, above); i < count; i++) {
        if (above[i].event.about == number) send_changed(rooms, room, &above[i]);
        message_drop(&above[i]);
    }
    tell_change(room, NULL); /* a panel may have an older one */
}

static void tell_removed(const struct room *room, uint64_t number)
{
    const struct locale_topic *topic;
    DL_FOREACH(room->topics, topic)
        say_removed(&topic->topic, number);
}

static void room_send_changes(struct rooms *rooms, struct room *room)
{
    size_t left = 0;
    for (size_t i = 0; i < room->changed_count; i++) {
        const struct changed changed = room->changed[i];
        const struct message *message = find_recent(&room->recent, changed.number);
        if (message != NULL)
            send_changed(rooms, room, message);
        else if (!send_older(rooms, room, &changed))
            room->changed[left++] = changed; /* rooms_sweep tries again */
        if (changed.has_new_text) send_replies(rooms, room, changed.number);
        if (changed.is_removed) tell_removed(room, changed.number);
    }
    room->changed_count = left;
}

/* Finds or adds the entry for a message that must be sent again. */
static struct changed *changed_of(struct room *room, uint64_t number)
{
    for (size_t i = 0; i < room->changed_count; i++)
        if (room->changed[i].number == number) return &room->changed[i];
    room->changed =
        mem_room(room->changed, room->changed_count, &room->changed_size, sizeof *room->changed);
    room->changed[room->changed_count] = (struct changed){.number = number};
    return &room->changed[room->changed_count++];
}

static void room_change(struct room *room, const struct event *event)
{
    struct changed *changed = changed_of(room, event->about);
    recent_change(&room->recent, event);
    changed->since = event->number;
    changed->is_removed |= event->kind == EVENT_MESSAGE_REMOVED;
    changed->has_new_text |= changed->is_removed || is_edit_kind(event->kind);
}

/* A new reply need not wait for the store, because rooms_read finds it in the cache. */
static void room_change_thread(struct room *room, const struct event *event)
{
    struct changed *changed = changed_of(room, event->thread);
    recent_change_thread(&room->recent, event);
    if (!is_message(event)) changed->since = event->number;
}

/* Links in the rendered lines have the room's old name, which later readers must not get. The lines
 * are replaced one by one, because a reset would cost the present readers their scroll position. */
static void room_change_links(struct room *room)
{
    const struct locale_topic *topic;
    body_cache_close(&room->bodies);
    DL_FOREACH(room->topics, topic) {
        const struct room_shared *shared = topic->topic.shared;
        for (size_t i = 0; i < shared->lines_count; i++)
            (void)changed_of(room, shared->lines[i].number);
    }
}

bool rooms_read(struct rooms *rooms, const struct room_access *access, uint64_t number,
                struct message *message)
{
    const struct room *room = rooms_find(rooms, room_access_name(access));
    const struct message *recent = room == NULL ? NULL : find_recent(&room->recent, number);
    if (recent != NULL) {
        *message = message_copy(recent);
        return true;
    }
    if (!read_message(rooms, access, number, message)) return false;
    for (size_t i = 0; room != NULL && i < room->recent.count; i++) { /* the store is behind */
        const struct event *reply = &recent_at(&room->recent, i)->event;
        if (reply->thread == number) message_change_thread(message, reply);
    }
    return true;
}

/* ---- new messages ---- */

/* Sends up to PAGE_MESSAGES messages of the cache, from `place` on, in one diff. So a diff is never
 * larger than a page. */
static void send_some(struct rooms *rooms, const struct room *room, size_t place,
                      struct topic *topic)
{
    int64_t wall_ms = clock_wall_ms();
    size_t end =
        place + PAGE_MESSAGES < room->recent.count ? place + PAGE_MESSAGES : room->recent.count;
    bool changes_more = false;
    for (; place < end; place++)
        changes_more |= room_shared_add(topic->shared, recent_at(&room->recent, place), wall_ms);
    room_shared_fresh(topic->shared);
    if (changes_more)
        topic_broadcast(topic, rooms->host, &rooms->scratch);
    else
        topic_broadcast_stream(topic, rooms->host, &rooms->scratch);
    room_shared_settle(topic->shared);
}

/* Sends the newest `room->fresh_count` messages of the cache. Each part goes to all time zones
 * before the next part, because room->bodies holds the markup of PAGE_MESSAGES only. */
static void send_fresh(struct rooms *rooms, const struct room *room)
{
    struct locale_topic *topic;
    size_t place = room->recent.count - (size_t)room->fresh_count;
    for (; place < room->recent.count; place += PAGE_MESSAGES)
        DL_FOREACH(room->topics, topic)
            send_some(rooms, room, place, &topic->topic);
}

/* Replaces all messages on the readers' pages by the newest ones, then pauses for FLOOD_PAUSE_MS.
 * This is for more new messages than the cache holds, as when this node fetches missing events. So
 * pages are updated a few times a second at most, and never have gaps. */
static void send_reset(struct rooms *rooms, struct room *room, struct topic *topic)
{
    room_shared_restart(topic->shared, &room->recent, clock_wall_ms());
    topic_broadcast_reset(topic, rooms->host, &rooms->scratch);
    room->calm_at_ms = uv_now(&rooms->thread->loop) + FLOOD_PAUSE_MS;
}

static void send_state(struct rooms *rooms, struct room *room)
{
    struct locale_topic *topic;
    room->has_new_state = false;
    DL_FOREACH(room->topics, topic) {
        room_shared_set_state(topic->topic.shared, room->state);
        send_around_stream(rooms, &topic->topic);
    }
    tell_change(room, NULL);
}

/* Sends the room's new messages to its readers, then changed ones. */
static void flush_room(struct rooms *rooms, struct room *room)
{
    struct locale_topic *topic;
    if (room->has_new_state) send_state(rooms, room);
    if (room->fresh_count == 0 && !room->is_cut) {
        room_send_changes(rooms, room);
        return;
    }
    bool needs_reset = room->is_cut || room->fresh_count > room->recent.count;
    if (room->is_cut) body_cache_close(&room->bodies);
    room->is_cut = false;
    if (!needs_reset) send_fresh(rooms, room);
    DL_FOREACH(room->topics, topic) {
        if (needs_reset) send_reset(rooms, room, &topic->topic);
        topic_stream_changed(&topic->topic);
    }
    room->fresh_count = 0;
    room_send_changes(rooms, room);
    histogram_add(&rooms->thread->counters.push, (clock_ns() - room->applied_ns) / 1000);

    struct room_waiter *waiter, *next;
    DL_FOREACH_SAFE(room->waiters, waiter, next)
        if (waiter->on_messages != NULL) waiter->on_messages(waiter);
}

/* ---- opening and leaving ---- */

static void send_room_msg(struct rooms *rooms, const struct room *room, int kind)
{
    struct room_msg *msg = mem_new(sizeof *msg);
    msg->msg.kind = kind;
    msg->thread = rooms->thread;
    struct slice name = room_access_name(room->access);
    msg->room_len = (uint8_t)name.len;
    memcpy(msg->room, name.at, name.len);
    web_thread_to_domain(rooms->thread, &msg->msg);
}

static void begin_idling(struct rooms *rooms, struct room *room)
{
    if (room->is_idle) return;
    room->is_idle = true;
    room->idle_since_ms = uv_now(&rooms->thread->loop);
    DL_APPEND2(rooms->idle, room, prev_idle, next_idle);
    rooms->idle_count++;
}

static void end_idling(struct rooms *rooms, struct room *room)
{
    if (!room->is_idle) return;
    room->is_idle = false;
    DL_DELETE2(rooms->idle, room, prev_idle, next_idle);
    rooms->idle_count--;
}

static struct room *new_room(struct rooms *rooms, struct room_access *access)
{
    struct room *room = mem_new(sizeof *room);
    struct slice name = room_access_name(access);
    room->rooms = rooms;
    room->access = room_access_ref(access);
    recent_init(&room->recent);
    room->bodies.recent = &room->recent;
    room->bodies.find = room_find_quoted;
    room->bodies.follows_same_name = room_follows_same_name;
    room->bodies.owner = room;
    room->bodies.accounts = &rooms->thread->accounts;
    room->bodies.catalog = &rooms->thread->catalog;
    HASH_ADD_KEYPTR(hh, rooms->rooms, name.at, name.len, room);
    send_room_msg(rooms, room, MSG_ROOM_OPEN);
    return room;
}

static void free_room(struct rooms *rooms, struct room *room)
{
    assert(room->waiters == NULL && !room->is_dirty);
    end_idling(rooms, room);
    if (room->awaiting != NULL) background_cancel(room->awaiting);
    assert(rooms->rooms != NULL);
    if (rooms->to_list == room) rooms->to_list = room->hh.next;
    HASH_DEL(rooms->rooms, room);
    free_topics(&room->topics, room_shared_free);
    assert(room->topics == NULL);
    body_cache_close(&room->bodies);
    recent_close(&room->recent);
    shared_unref(room->state);
    room_access_unref(room->access);
    mem_free(room->changed);
    mem_free(room);
}

/* An on_ready callback may remove any waiter: then rooms_leave moves to_wake on. It may also add
 * some, and rooms_open calls their on_ready itself. */
static void wake_waiters(struct room *room)
{
    room->to_wake = room->waiters;
    while (room->to_wake != NULL) {
        struct room_waiter *waiter = room->to_wake;
        room->to_wake = waiter->next;
        if (waiter->is_ready) continue;
        waiter->is_ready = true;
        waiter->on_ready(waiter, 0);
    }
}

/* Removes all waiters with an error, because the room's messages will not arrive. That includes
 * waiters that are added meanwhile. */
static void send_waiters_away(struct room *room, int status)
{
    while (room->waiters != NULL) {
        struct room_waiter *waiter = room->waiters;
        DL_DELETE(room->waiters, waiter);
        waiter->room = NULL;
        waiter->on_ready(waiter, status);
    }
}

void rooms_free(struct rooms *rooms)
{
    struct room *room, *next;
    rooms->dirty = NULL;
    HASH_ITER(hh, rooms->rooms, room, next) {
        room->is_dirty = false;
        /* These pages still wait for the room's messages. */
        if (!room->is_ready) send_waiters_away(room, ERR_CLOSED);
        free_room(rooms, room);
    }
    for (size_t i = 0; i < PAGES; i++)
        free_topics(&rooms->pages[i], pages[i]->shared_free);
    lists_unref(rooms->lists);
    buf_close(&rooms->scratch);
    mem_free(rooms);
}

void rooms_open(struct rooms *rooms, struct room_waiter *waiter, struct room_access *access)
{
    struct room *room = rooms_find(rooms, room_access_name(access));
    if (room == NULL) room = new_room(rooms, access);
    /* Send new messages to the earlier readers now. The new one sees them in its first page, and
     * must not get them again at the end of the turn. */
    flush_room(rooms, room);
    waiter->room = room;
    waiter->is_ready = room->is_ready;
    end_idling(rooms, room);
    DL_APPEND(room->waiters, waiter);
    if (room->is_ready) waiter->on_ready(waiter, 0);
}

void rooms_leave(struct rooms *rooms, struct room_waiter *waiter)
{
    struct room *room = waiter->room;
    if (room == NULL) return;
    if (room->to_wake == waiter) room->to_wake = waiter->next;
    DL_DELETE(room->waiters, waiter);
    waiter->room = NULL;
    if (room->waiters == NULL && room->is_ready) begin_idling(rooms, room);
}

const struct recent_messages *room_recent(const struct room *room)
{
    return &room->recent;
}

struct room_state room_state_of(const struct room *room)
{
    return room_state_read(shared_slice_or_empty(room->state));
}

static void close_room(struct rooms *rooms, struct room *room)
{
    send_room_msg(rooms, room, MSG_ROOM_CLOSE);
    free_room(rooms, room);
}

/* Streams that have been quiet for too long since the last sweep must stop looking busy. */
static void change_abandoned(struct room *room, int64_t swept_ms, int64_t now_ms)
{
    for (size_t i = 0; i < room->recent.count; i++) {
        const struct event *message = &recent_at(&room->recent, i)->event;
        struct changes changes;
        if (!is_streamed(message) || !changes_read(&changes, message->changes) ||
            !is_unfinished(message, &changes))
            continue;
        int64_t idle_at_ms = stream_moved_ms(message, &changes) + STREAM_IDLE_MS;
        if (idle_at_ms <= swept_ms || idle_at_ms > now_ms) continue;
        body_cache_forget(&room->bodies, message);
        (void)changed_of(room, message->number);
    }
}

void rooms_sweep(struct rooms *rooms)
{
    struct room *room, *next;
    uint64_t now_ms = uv_now(&rooms->thread->loop);
    int64_t wall_ms = clock_wall_ms();
    HASH_ITER(hh, rooms->rooms, room, next) {
        struct locale_topic *topic;
        DL_FOREACH(room->topics, topic)
            if (room_shared_next_day(topic->topic.shared, wall_ms))
                topic_stream_changed(&topic->topic);
        change_abandoned(room, rooms->swept_ms, wall_ms);
        if (room->changed_count > 0) mark(rooms, room);
        if (!room->is_idle || room->is_dirty) continue;
        /* An empty room is closed at once: it costs nothing to open again, and anybody can open
         * rooms under any name. */
        if (room->recent.count > 0 && room->idle_since_ms + LINGER_MS > now_ms) continue;
        close_room(rooms, room);
    }
    rooms->swept_ms = wall_ms;
}

void rooms_trim(struct rooms *rooms)
{
    struct room *room, *next;
    DL_FOREACH_SAFE2(rooms->idle, room, next, next_idle)
    {
        if (rooms->idle_count <= ROOMS_IDLE_MAX) return;
        if (!room->is_dirty) close_room(rooms, room);
    }
}

size_t rooms_count(const struct rooms *rooms)
{
    return HASH_COUNT(rooms->rooms);
}

/* ---- thread messages from the domain thread ---- */

/* Returns true if the cache has changed. */
static bool follow_cut(struct room *room)
{
    struct room_state state = room_state_of(room);
    return recent_cut(&room->recent, state.gone_seq, state.gone_number);
}

static void ask_again(void *owner)
{
    struct room *room = owner;
    room->awaiting = NULL;
    send_room_msg(room->rooms, room, MSG_ROOM_OPEN);
}

/* Readers look in the cache, and then in the store. After a flood in a room that nobody showed,
 * some messages are in neither until the next commit. add_displaced also needs all changes. */
static bool awaits_store(struct room *room)
{
    struct web_thread *thread = room->rooms->thread;
    struct event_meta meta;
    if (room->has_awaited || room->recent.count == 0 || recent_whole(&room->recent)) return false;
    uint64_t needed =
        room_lacks_lines(room) ? room->changed_at : recent_at(&room->recent, 0)->event.number;
    if (event_reader_begin(thread->reader, &meta) != 0) return false;
    event_reader_end(thread->reader);
    if (meta.number >= needed) return false;
    room->has_awaited = true;
    room->awaiting = background_urge(thread->background, needed, STORE_WAIT_MS, ask_again, room);
    return true;
}

void rooms_loaded(struct rooms *rooms, struct room_msg *msg)
{
    struct room *room = rooms_find(rooms, slice_make(msg->room, msg->room_len));
    struct event event;
    if (room == NULL || room->is_ready) return; /* closed, and perhaps opened again, meanwhile */

    if (msg->status != 0) {
        send_waiters_away(room, msg->status);
        free_room(rooms, room);
        return;
    }
    recent_reset(&room->recent, msg->next_seq - msg->count);
    for (size_t i = 0; i < msg->count; i++) {
        int rv = event_decode(&event, shared_slice(msg->messages[i]), NULL);
        assert(rv == 0);
        if (msg->changes[i] != NULL) event.changes = shared_slice(msg->changes[i]);
        recent_add(&room->recent, msg->messages[i], &event);
    }
    if (!room->has_awaited) room->changed_at = msg->applied; /* rooms_add sees all later events */
    if (awaits_store(room)) return;
    if (room->awaiting != NULL) background_cancel(room->awaiting);
    room->awaiting = NULL;
    if (msg->state != NULL) room->state = shared_ref(msg->state);
    follow_cut(room);
    room->is_ready = true;
    wake_waiters(room);
    if (room->waiters == NULL) begin_idling(rooms, room);
}

void rooms_add(struct rooms *rooms, const struct event *event, struct shared *bytes,
               uint64_t applied_ns)
{
    struct room *room = rooms_find(rooms, event->room);
    if (room != NULL && is_change(event)) room->changed_at = event->number;
    if (room == NULL || !room->is_ready) return; /* the cache that will arrive includes it */
    if (is_change(event)) {
        room_change(room, event);
        mark(rooms, room);
    }
    if (event->thread != 0) {
        room_change_thread(room, event);
        mark(rooms, room);
    }
    if (room_state_follows(room->state, event)) {
        uint64_t replaced;
        room->state = room_state_apply(room->state, event, &replaced);
        room->has_new_state = true;
        room->is_cut |= follow_cut(room);
        if (room->is_cut) room->applied_ns = applied_ns;
        if (event->kind == EVENT_ROOM_RENAMED && !room_is_private(event->room))
            room_change_links(room);
        mark(rooms, room);
    }
    if (!is_message(event) || !recent_add(&room->recent, bytes, event)) return;
    room->applied_ns = applied_ns;
    room->fresh_count++;
    mark(rooms, room);
}

struct renaming {
    const struct accounts *now;
    bool is_found;
};

static void find_renamed(void *owner, const struct part *part)
{
    struct renaming *renaming = owner;
    const struct account *was = part->person;
    const struct account *now = was == NULL ? NULL : accounts_find(renaming->now, &was->id);
    if (now != NULL && (strcmp(was->name, now->name) != 0 || strcmp(was->login, now->login) != 0))
        renaming->is_found = true;
}

/* Has the sender another head now, or a mentioned person another name? */
static bool is_renamed(const struct rooms *rooms, const struct accounts *before,
                       const struct event *event)
{
    const struct accounts *now = rooms->thread->accounts;
    struct renaming renaming = {.now = now};
    struct changes changes;
    if (changes_read(&changes, event->changes)) {
        struct wording wording = changes_wording(&changes, event);
        if (names_has_sign(wording.text))
            wording_read(&wording, before, NULL, find_renamed, &renaming);
    }
    return renaming.is_found ||
           !slice_equal(accounts_shown_author(before, event).name,
                        accounts_shown_author(now, event).name) ||
           accounts_sender_has_left(before, event) != accounts_sender_has_left(now, event) ||
           person_label(before, &event->sender_id) != person_label(now, &event->sender_id) ||
           picture_number(before, &event->sender_id) != picture_number(now, &event->sender_id);
}

static bool quotes_renamed(struct rooms *rooms, const struct room *room,
                           const struct accounts *before, const struct event *event)
{
    struct message quoted;
    if (event->about == 0 || !rooms_read(rooms, room->access, event->about, &quoted)) return false;
    bool result = is_renamed(rooms, before, &quoted.event);
    message_drop(&quoted);
    return result;
}

struct note_search {
    struct room *room;
    const struct join_notes *notes;
    const struct accounts *before;
};

/* Returns true for a reply that only its thread shows, because a note is above a later message. */
static bool renew_notes_above(void *owner, const struct event *message, struct slice bytes)
{
    const struct note_search *search = owner;
    (void)bytes;
    if (!is_shown_in_room(message, search->room->recent.gone_number)) return true;
    if (join_notes_are_renamed(search->notes, search->before, message))
        changed_of(search->room, message->number);
    return false;
}

/* Sends the messages with changed notes again, also old ones that a reader has scrolled to. */
static void renew_notes(struct room *room, const struct join_notes *notes,
                        const struct accounts *before)
{
    struct note_search search = {room, notes, before};
    struct event_reader *reader = room->rooms->thread->reader;
    struct room_note note;
    room->has_new_state = true; /* the notes below the last message are sent with the state */
    mark(room->rooms, room);
    for (size_t i = 0; i < room->recent.count; i++)
        renew_notes_above(&search, &recent_at(&room->recent, i)->event, slice_of(""));
    if (recent_whole(&room->recent) || event_reader_begin(reader, NULL) != 0) return;
    for (size_t i = 0; room_state_note(notes->state, i, &note); i++)
        (void)event_reader_after(reader, room->access, note.number - 1, PAGE_MESSAGES,
                                 renew_notes_above, &search);
    event_reader_end(reader);
}

static void send_if_renamed(struct room *room, const struct accounts *before,
                            const struct message *message)
{
    struct rooms *rooms = room->rooms;
    if (!is_renamed(rooms, before, &message->event) &&
        !quotes_renamed(rooms, room, before, &message->event) &&
        !thread_marks_are_renamed(&message->event, before, rooms->thread->accounts))
        return;
    body_cache_forget(&room->bodies, &message->event);
    send_changed(rooms, room, message);
}

void rooms_rename(struct rooms *rooms, const struct accounts *before)
{
    for (struct room *room = rooms->rooms; room != NULL; room = room->hh.next) {
        struct room_state state = room_state_read(shared_slice_or_empty(room->state));
        struct join_notes notes = {&state, rooms->thread->accounts,
                                   room_id_of(room_access_name(room->access))};
        if (join_notes_are_renamed(&notes, before, NULL)) renew_notes(room, &notes, before);
        size_t shown = room->fresh_count < room->recent.count
                           ? room->recent.count - (size_t)room->fresh_count
                           : 0;
        size_t first = shown > PAGE_MESSAGES ? shown - PAGE_MESSAGES : 0;
        struct message above[PAGE_MESSAGES];
        for (size_t i = 0, count = read_lines_above(room, first, above); i < count; i++) {
            send_if_renamed(room, before, &above[i]);
            message_drop(&above[i]);
        }
        for (size_t i = first; i < shown; i++)
            send_if_renamed(room, before, recent_at(&room->recent, i));
    }
}

void rooms_flush(struct rooms *rooms)
{
    uint64_t now_ms = uv_now(&rooms->thread->loop);
    struct room **place = &rooms->dirty;
    while (*place != NULL) {
        struct room *room = *place;
        if (room->calm_at_ms > now_ms) {
            place = &room->next_dirty;
            continue;
        }
        *place = room->next_dirty;
        room->is_dirty = false;
        flush_room(rooms, room);
    }
}

bool rooms_is_resting(const struct rooms *rooms, struct slice name)
{
    if (rooms->dirty == NULL) return false;
    const struct room *room = rooms_find(rooms, name);
    return room != NULL && room->is_dirty && room->fresh_count > 0;
}

bool rooms_is_sent(const struct rooms *rooms, struct slice name)
{
    const struct room *room = rooms_find(rooms, name);
    return room != NULL && !room->is_dirty;
}

size_t rooms_topics(const struct rooms *rooms)
{
    const struct locale_topic *topic;
    const struct room *room;
    size_t count = 0, some;
    for (size_t i = 0; i < PAGES; i++) {
        DL_COUNT(rooms->pages[i], topic, some);
        count += some;
    }
    for (room = rooms->rooms; room != NULL; room = room->hh.next) {
        DL_COUNT(room->topics, topic, some);
        count += some;
    }
    return count;
}

/* ---- new lists of rooms, people and nodes ---- */

enum {
    LISTS_TOPICS = 32, /* topics that get new lists in one step: some ms */
    LISTS_ROOMS = 2000 /* rooms that one step looks at */
};

/* Sends the newest lists to the room's readers. Returns the number of topics with something new. */
static size_t list_room(struct rooms *rooms, struct room *room)
{
    struct locale_topic *topic;
    size_t news = 0;
    free_topics(&room->topics, room_shared_free);
    if (room->topics == NULL) body_cache_close(&room->bodies);
    DL_FOREACH(room->topics, topic) {
        if (!room_shared_lists(topic->topic.shared, rooms->lists)) continue;
        send_around_stream(rooms, &topic->topic);
        news++;
    }
    return news;
}

/* Lists first the rooms whose people have changed, because people watch who is typing. `some` and
 * `others` are the newest lists and the ones before, in any order. */
static size_t list_moved(struct rooms *rooms, const struct lists *some, const struct lists *others)
{
    const struct overview *overview = some->overview;
    size_t news = 0, at = 0;
    while (at < overview->people_count && news < LISTS_TOPICS) {
        const struct overview_person *first = &overview->people[at];
        struct slice name = slice_make(first->room, first->room_len);
        struct room *room = rooms_find(rooms, name);
        if (room != NULL && !lists_people_alike(some, others, name)) news += list_room(rooms, room);
        at += lists_people(some, name).count;
    }
    return news;
}

void rooms_overview(struct rooms *rooms, struct shared *overview)
{
    struct locale_topic *topic;
    struct lists *before = rooms->lists;
    rooms->lists = lists_new(overview);
    for (size_t i = 0; i < PAGES; i++) {
        free_topics(&rooms->pages[i], pages[i]->shared_free);
        DL_FOREACH(rooms->pages[i], topic) {
            pages[i]->shared_lists(topic->topic.shared, rooms->lists);
            topic_broadcast(&topic->topic, rooms->host, &rooms->scratch);
        }
    }
    rooms_flush(rooms); /* first, because a broadcast also sends the stream */
    if (before != NULL) {
        list_moved(rooms, rooms->lists, before);
        list_moved(rooms, before, rooms->lists);
    }
    lists_unref(before);
    if (rooms->to_list == NULL)
        rooms->to_list = rooms->rooms;
    else
        rooms->lists_again = true;
}

bool rooms_list_some(struct rooms *rooms)
{
    size_t news = 0;
    rooms_flush(rooms);
    for (int i = 0; i < LISTS_ROOMS && news < LISTS_TOPICS && rooms->to_list != NULL; i++) {
        struct room *room = rooms->to_list;
        rooms->to_list = room->hh.next;
        news += list_room(rooms, room);
    }
    if (rooms->to_list != NULL) return false;
    if (rooms->lists_again) rooms->to_list = rooms->rooms;
    rooms->lists_again = false;
    return true;
}

bool rooms_is_listing(const struct rooms *rooms)
{
    return rooms->to_list != NULL;
}
