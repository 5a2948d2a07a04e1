#include "pages/room/room_shared.h"

#include <assert.h>
#include <stdio.h>

#include "base/mem.h"
#include "pages/message/markup.h"
#include "pages/sidebar/lists.h"
#include "pages/when.h"

enum { KEPT_MAX = 2 * TRANSLATED_MAX(32), LINES_AT_FIRST = PAGE_MESSAGES + 14 };

/* Makes the paths of the panels from the room's present name. Returns the room's own path. */
static struct slice make_paths(struct room_shared *shared)
{
    struct slice key = shared->room;
    LOCAL_BUF(path, sizeof shared->members_bytes);
    side_add_path(&path, room_is_private(key) ? key : room_state_name(&shared->state, key));
    snprintf(shared->path_bytes, sizeof shared->path_bytes, "%.*s/pins", (int)path.len, path.at);
    snprintf(shared->members_bytes, sizeof shared->members_bytes, "%.*s/members", (int)path.len,
             path.at);
    shared->pins_path = slice_from(shared->path_bytes);
    if (shared->members_path.len > 0) shared->members_path = slice_from(shared->members_bytes);
    return slice_first(shared->pins_path, path.len);
}

void *room_shared_new(const struct shared_options *options)
{
    struct room_shared *shared = mem_new(sizeof *shared);
    struct slice room = slice_first(options->room, ROOM_MAX);

    if (room.len > 0) memcpy(shared->room_bytes, room.at, room.len);
    shared->room = slice_make(shared->room_bytes, room.len);
    shared->id = room_id_of(shared->room);
    shared->ui_title = options->ui_title;
    shared->locale = options->locale;
    shared->bodies = options->bodies;
    sidebar_init(&shared->sidebar, make_paths(shared), shared->room, options->locale.language);
    buf_init(&shared->kept_text, KEPT_MAX);
    buf_init(&shared->notes_text, LINE_HTML_MAX);
    buf_init(&shared->scratch, LINE_HTML_MAX);
    return shared;
}

static void close_lines(struct room_shared *shared)
{
    for (size_t i = 0; i < shared->lines_count; i++)
        line_close(&shared->lines[i]);
    shared->lines_count = shared->settled_count = 0;
}

void room_shared_free(void *shared_at)
{
    struct room_shared *shared = shared_at;
    if (shared == NULL) return;
    close_lines(shared);
    line_close(&shared->changed);
    shared_unref(shared->state_bytes);
    arena_drop(&shared->topic_text);
    mem_free(shared->lines_memory);
    sidebar_close(&shared->sidebar);
    buf_close(&shared->kept_text);
    buf_close(&shared->notes_text);
    buf_close(&shared->scratch);
    mem_free(shared);
}

bool room_shared_count_members(struct room_shared *shared)
{
    const struct accounts *accounts = body_cache_accounts(shared->bodies);
    size_t members = accounts_count_members(accounts, &shared->id);
    size_t guests = accounts_count_guests(accounts, &shared->id);
    for (size_t at = 0; at < shared->state.people.len; at += sizeof(struct sender_id), members++) {
        const struct account *one =
            accounts_find(accounts, (const void *)(shared->state.people.at + at));
        guests += account_is_guest(one) && one->is_active;
    }
    char text[sizeof shared->guests] = "";
    if (guests > 0)
        snprintf(text, sizeof text, trn(shared->locale.language, "%zu guest", "%zu guests", guests),
                 guests);
    bool is_news = members != shared->members || strcmp(text, shared->guests) != 0;
    shared->members = members;
    memcpy(shared->guests, text, sizeof text);
    return is_news;
}

/* Returns true if the retention time or the number of members has changed. */
static bool update_about(struct room_shared *shared)
{
    const struct overview *overview = shared->sidebar.overview;
    uint32_t before = shared->retention_s;
    shared->retention_s = retention_in(shared->state.retention_s,
                                       overview == NULL ? 0 : overview->deletions.retention_s);
    buf_reset(&shared->kept_text);
    if (shared->retention_s != RETENTION_FOREVER) {
        LOCAL_BUF(period, KEPT_MAX);
        retention_add_words(&period, shared->retention_s, shared->locale.language);
        /* Translators: how long a room keeps its messages. %s is like "for 30 days". */
        words_text(&shared->kept_text, tr(shared->locale.language, "Kept %s"),
                   WORD_TEXT(buf_slice(&period)));
    }
    shared->kept = buf_slice(&shared->kept_text);
    return room_shared_count_members(shared) || shared->retention_s != before;
}

bool room_shared_lists(void *shared_at, struct lists *lists)
{
    struct room_shared *shared = shared_at;
    bool is_news = sidebar_update(&shared->sidebar, lists);
    if (lists->overview->has_accounts) shared->members_path = slice_from(shared->members_bytes);
    return update_about(shared) || is_news;
}

static void update_notes(struct room_shared *shared)
{
    buf_reset(&shared->notes_text);
    if (!shared->has_later)
        join_notes_add_after(
            &shared->notes_text,
            &(struct join_notes){&shared->state, body_cache_accounts(shared->bodies), shared->id},
            shared->lines_count > 0 ? shared->lines[shared->lines_count - 1].number : 0,
            shared->locale.language);
    shared->notes.text = buf_slice(&shared->notes_text);
}

void room_shared_set_state(void *shared_at, struct shared *state)
{
    struct room_shared *shared = shared_at;
    struct shared *before = shared->state_bytes;
    shared->state_bytes = state == NULL ? NULL : shared_ref(state);
    shared->state = room_state_read(shared_slice_or_empty(state));
    arena_drop(&shared->topic_text);
    shared->topic = markup_directed(shared->state.description, &shared->topic_text);
    shared->sidebar.path = make_paths(shared);
    shared->pins = room_state_pins(&shared->state);
    update_about(shared);
    update_notes(shared);
    shared_unref(before);
}

/* Sets the stream's list to the messages that a join shows. */
static void show_newest(struct room_shared *shared)
{
    size_t count = shared->lines_count < PAGE_MESSAGES ? shared->lines_count : PAGE_MESSAGES;
    shared->messages =
        shared->lines_count == 0 ? NULL : shared->lines + shared->lines_count - count;
    shared->messages_count = count;
}

/* The first message after a cut gets a day line and a heading, like the first of a room. */
static void make_line(struct room_shared *shared, struct line *line, const struct event *event,
                      int64_t now_ms)
{
    struct event shown = *event;
    if (event->seq == shared->state.gone_seq + 1) shown.previous_at_ms = 0;
    if (shared->bodies != NULL) shared->bodies->overview = shared->sidebar.overview;
    struct join_notes notes = {&shared->state, body_cache_accounts(shared->bodies), shared->id};
    line_make(line, &shown, (struct line_room){shared->bodies, &notes}, now_ms, shared->locale,
              &shared->scratch);
    buf_shrink(&shared->scratch, CHAT_TEXT_MAX);
}

static void add_line(struct room_shared *shared, const struct event *event, int64_t now_ms)
{
    if (shared->lines_count == shared->lines_size) {
        shared->lines_size = shared->lines_size == 0 ? LINES_AT_FIRST : 2 * shared->lines_size;
        shared->lines = shared->lines_memory =
            mem_grow(shared->lines_memory, shared->lines_size * sizeof *shared->lines);
    } else if (shared->lines + shared->lines_count == shared->lines_memory + shared->lines_size) {
        shared->lines = memmove(shared->lines_memory, shared->lines,
                                shared->lines_count * sizeof *shared->lines);
    }
    make_line(shared, &shared->lines[shared->lines_count++], event, now_ms);
}

bool room_shared_add(void *shared_at, const struct message *message, int64_t now_ms)
{
    struct room_shared *shared = shared_at;
    const struct event *event = &message->event;
    if (event->number <= shared->newest) return false; /* shown already */
    if (shared->lines_count == 0) shared->day = when_day(now_ms, shared->locale.zone);
    if (event->seq > shared->state.gone_seq && is_shown_in_room(event, shared->state.gone_number))
        add_line(shared, event, now_ms);
    shared->newest = event->number;
    shared->seq = event->seq;
    show_newest(shared);
    bool had_notes = shared->notes_text.len > 0;
    if (had_notes) update_notes(shared);
    return sidebar_said(&shared->sidebar, &message->event.sender_id) || had_notes;
}

void room_shared_fresh(void *shared_at)
{
    struct room_shared *shared = shared_at;
    shared->messages_count = shared->lines_count - shared->settled_count;
    assert(shared->messages_count <= PAGE_MESSAGES);
    shared->messages = shared->messages_count == 0 ? NULL : shared->lines + shared->settled_count;
}

void room_shared_change(void *shared_at, const struct message *message, int64_t now_ms)
{
    struct room_shared *shared = shared_at;
    struct line line;
    size_t place = 0;
    body_cache_forget(shared->bodies, &message->event);
    make_line(shared, &line, &message->event, now_ms);
    while (place < shared->lines_count && shared->lines[place].number != message->event.number)
        place++;
    struct line *changed = place < shared->lines_count ? &shared->lines[place] : &shared->changed;
    line_close(changed);
    *changed = line;
    shared->messages = changed;
    shared->messages_count = 1;
}

void room_shared_settle(void *shared_at)
{
    struct room_shared *shared = shared_at;
    size_t extra = shared->lines_count > PAGE_MESSAGES ? shared->lines_count - PAGE_MESSAGES : 0;
    for (size_t i = 0; i < extra; i++)
        line_close(&shared->lines[i]);
    if (extra > 0) {
        shared->lines_count -= extra;
        shared->lines += extra; /* add_line moves them back when it reaches the end */
    }
    shared->settled_count = shared->lines_count;
    show_newest(shared);
}

void room_shared_recent(void *shared_at, const struct recent_messages *recent, int64_t now_ms)
{
    struct room_shared *shared = shared_at;
    size_t first = recent->count;
    for (size_t shown = 0; first > 0 && shown < PAGE_MESSAGES;)
        shown += is_shown_in_room(&recent_at(recent, --first)->event, shared->state.gone_number);
    for (size_t i = first; i < recent->count; i++)
        room_shared_add(shared, recent_at(recent, i), now_ms);
    room_shared_settle(shared);
}

void room_shared_restart(void *shared_at, const struct recent_messages *recent, int64_t now_ms)
{
    struct room_shared *shared = shared_at;
    close_lines(shared);
    shared->newest = shared->seq = 0;
    room_shared_recent(shared, recent, now_ms);
}

bool room_shared_next_day(void *shared_at, int64_t now_ms)
{
    struct room_shared *shared = shared_at;
    int64_t day = when_day(now_ms, shared->locale.zone);
    bool is_news = false;
    if (day == shared->day) return false;
    shared->day = day;
    for (size_t i = 0; i < shared->lines_count; i++)
        is_news |= line_make_day(&shared->lines[i], now_ms, shared->locale, &shared->scratch);
    return is_news;
}

void room_shared_place(void *shared_at, const struct message *messages, size_t count,
                       bool has_later, int64_t now_ms)
{
    struct room_shared *shared = shared_at;
    struct body_cache older = body_cache_for(shared->bodies, messages, count);
    struct body_cache *own = shared->bodies;
    shared->bodies = &older;
    shared->has_later = has_later;
    for (size_t i = count; i > 0; i--)
        room_shared_add(shared, &messages[i - 1], now_ms);
    room_shared_settle(shared);
    shared->bodies = own;
}

void room_shared_reach_end(struct room_shared *shared)
{
    shared->has_later = false;
    update_notes(shared);
}

struct room_shared *room_shared_history(const struct room_shared *shared, struct locale locale,
                                        const struct message *messages, size_t messages_count,
                                        int64_t now_ms)
{
    struct body_cache older = body_cache_for(shared->bodies, messages, messages_count);
    struct room_shared *history = room_shared_new(&(struct shared_options){
        .room = shared->room, .locale = locale, .ui_title = shared->ui_title, .bodies = &older});
    history->sidebar.overview = shared->sidebar.overview;
    history->state.gone_seq = shared->state.gone_seq;
    history->state.notes = shared->state.notes;
    for (size_t i = 0; i < messages_count && messages[i].event.seq > shared->state.gone_seq; i++)
        add_line(history, &messages[i].event, now_ms);
    history->bodies = NULL;
    history->state.notes = slice_of("");
    history->sidebar.overview = NULL;
    history->messages = history->lines;
    history->messages_count = history->lines_count;
    return history;
}
