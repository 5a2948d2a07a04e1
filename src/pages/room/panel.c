#include "pages/room/panel.h"

#include <inttypes.h>

#include "base/mem.h"
#include "chat/messages/changes.h"
#include "chat/messages/read_marker.h"
#include "pages/unread/read_position.h"

enum {
    /* New replies join the shown ones up to this number. To drop the oldest moves all lines. */
    GROWN_MAX = 2 * PAGE_MESSAGES,
    SHOWN_MAX = GROWN_MAX + 1,
    CONTEXT = 5,    /* replies above the one that is wanted */
    KEPT_ABOVE = 35 /* replies above the lowest one in sight, more than fit a screen */
};
static_assert((int)PINS_MAX <= (int)SHOWN_MAX, "all pins are shown");

struct found { /* the messages to show, in order */
    struct message messages[SHOWN_MAX];
    size_t count;
};

static void find(struct found *found, const struct room_shared *shared, uint64_t number)
{
    found->count += body_cache_find(shared->bodies, number, &found->messages[found->count]);
}

static void drop_lines(struct panel *panel)
{
    for (size_t i = 0; i < panel->lines_count; i++)
        line_close(&panel->lines[i]);
    mem_free(panel->lines);
    panel->lines = NULL;
    panel->lines_count = 0;
}

void panel_close(struct panel *panel)
{
    drop_lines(panel);
    *panel = (struct panel){.is_open = false};
}

static bool goes_on(const struct event *before, const struct event *event)
{
    return before->thread != 0 && sender_id_equal(&before->sender_id, &event->sender_id) &&
           slice_equal(before->sender, event->sender) && event->at_ms >= before->at_ms &&
           event->at_ms - before->at_ms <= RUN_GAP_MS;
}

/* Takes over the messages. */
static void make_lines(struct panel *panel, struct live *live, struct found *found)
{
    const struct room_shared *shared = live->topic->shared;
    struct body_cache bodies = body_cache_for(shared->bodies, found->messages, found->count);
    bodies.shown_in = panel->is_pins ? IN_PINS : IN_THREAD;
    bodies.overview = shared->sidebar.overview;
    LOCAL_BUF(scratch, LINE_HTML_MAX);
    drop_lines(panel);
    panel->lines = mem_new_array(found->count + 1, sizeof *panel->lines);
    for (size_t i = 0; i < found->count; i++) {
        struct event shown = found->messages[i].event;
        shown.run = panel->is_thread && i > 0 && shown.number != panel->first_unread &&
                    goes_on(&found->messages[i - 1].event, &shown);
        line_make(&panel->lines[panel->lines_count++], &shown,
                  (struct line_room){.bodies = &bodies}, live_wall_ms(live), live->locale,
                  &scratch);
    }
    for (size_t i = 0; i < found->count; i++)
        message_drop(&found->messages[i]);
}

/* ---- pins ---- */

static void show_pins(struct panel *panel, struct live *live)
{
    const struct room_shared *shared = live->topic->shared;
    struct found found = {.count = 0};
    panel_close(panel);
    *panel = (struct panel){
        .is_open = true, .is_pins = true, .title = tr(live->locale.language, "Pinned messages")};
    for (size_t i = room_state_pins(&shared->state); i > 0; i--)
        find(&found, shared, room_state_pin(&shared->state, i - 1));
    if (found.count == 0)
        panel->nothing = tr(
            live->locale.language,
            "Nothing is pinned yet. Pin a message from its menu, and it stays here for everybody.");
    make_lines(panel, live, &found);
}

/* ---- a thread ---- */

/* Returns the first message of the thread that the address names, or 0 if it names none. */
static uint64_t find_thread(const struct live *live)
{
    const struct room_shared *shared = live->topic->shared;
    const struct page_route *address = live->route;
    bool is_asked = address->panel == PANEL_THREAD;
    uint64_t number = is_asked ? address->panel_number : address->number, thread = 0;
    struct message message;
    if (number == 0 || !body_cache_find(shared->bodies, number, &message))
        return is_asked ? number : 0;
    if (is_asked || !is_shown_in_room(&message.event, shared->state.gone_number))
        thread = message.event.thread != 0 ? message.event.thread : number;
    message_drop(&message);
    return thread;
}

struct waiting {
    uint64_t thread, from, first;
};

static void keep_first(void *owner, const struct inbox_item *item)
{
    struct waiting *waiting = owner;
    if (item->thread != waiting->thread || item->number < waiting->from) return;
    if (waiting->first == 0 || item->number < waiting->first) waiting->first = item->number;
}

/* The open thread's first reply from this number on that counts as unread, or 0. */
static uint64_t first_waiting(const struct live *live, uint64_t from)
{
    struct inbox_reader reader = reader_inbox(live);
    struct waiting waiting = {.thread = live->reader->thread, .from = from};
    inbox_each(&reader, reader_room(live), INBOX_REPLIES, keep_first, &waiting);
    return waiting.first;
}

/* Somebody who opens a thread for the first time has missed what waits for them there. */
static uint64_t find_unread(const struct live *live, const struct changes *changes)
{
    uint64_t position = marker_seq(reader_thread_position(live, live->reader->thread));
    if (position == 0) return first_waiting(live, 0);
    for (uint32_t i = changes_replies_before(changes, position); i < changes->replies_count; i++) {
        struct thread_reply reply = changes_reply(changes, i);
        if (!sender_id_equal(&reply.sender_id, &live->session->principal.id)) return reply.number;
    }
    return 0;
}

/* The place of the reply that is `above` replies before this message, or 0. */
static uint32_t place_above(const struct changes *changes, uint64_t number, uint32_t above)
{
    uint32_t place = changes_replies_before(changes, number);
    return place > above ? place - above : 0;
}

/* Does the panel show the thread's end, and have room for the new replies? */
static bool can_grow(const struct panel *panel, const struct changes *changes)
{
    uint32_t shown = changes->replies_count - changes_replies_before(changes, panel->from);
    return panel->from != 0 && panel->later == 0 && shown > 0 && shown <= GROWN_MAX;
}

/* The place after the last reply to show. */
static uint32_t end_place(const struct panel *panel, const struct changes *changes, uint32_t first)
{
    uint32_t count = changes->replies_count, end = first + PAGE_MESSAGES;
    if (can_grow(panel, changes) || end >= count) return count;
    if (panel->lines_count == 0) return end;
    uint32_t shown =
        changes_replies_before(changes, panel->lines[panel->lines_count - 1].number + 1);
    return shown > end && shown <= first + GROWN_MAX ? shown : end;
}

/* The place of the first reply to show. It never takes away what the reader has in sight. */
static uint32_t first_place(const struct panel *panel, const struct changes *changes)
{
    uint32_t newest = place_above(changes, UINT64_MAX, PAGE_MESSAGES), first = newest;
    if (panel->from != 0) {
        uint32_t kept = place_above(changes, panel->looked, KEPT_ABOVE);
        first = changes_replies_before(changes, panel->from);
        if (can_grow(panel, changes)) return first;
        if (kept > first) first = kept;
    } else if (panel->focus != 0) {
        first = place_above(changes, panel->focus, CONTEXT);
    }
    return first < newest ? first : newest;
}

static void find_replies(struct found *found, struct panel *panel, const struct room_shared *shared,
                         const struct changes *changes)
{
    uint32_t count = changes->replies_count, first = first_place(panel, changes);
    uint32_t end = end_place(panel, changes, first);
    for (uint32_t i = first; i < end; i++)
        find(found, shared, changes_reply(changes, i).number);
    panel->from = first < count ? changes_reply(changes, first).number : panel->thread;
    /* The page of that reply ends where this one begins. */
    panel->earlier =
        first == 0
            ? 0
            : changes_reply(changes, place_above(changes, panel->from, PAGE_MESSAGES - CONTEXT))
                  .number;
    panel->later = end == count ? 0 : changes_reply(changes, end).number;
}

static void show_thread(struct panel *panel, struct live *live, uint64_t wanted)
{
    const struct room_shared *shared = live->topic->shared;
    struct found found = {.count = 0};
    struct changes changes;
    /* After panel_wrote, the page drops the reply from its address. The reader stays at the end. */
    if (wanted == panel->thread && panel->focus == 0) panel->wanted = wanted;
    bool is_new = panel->thread != live->reader->thread || panel->wanted != wanted;
    find(&found, shared, live->reader->thread);
    if (found.count == 0 || !changes_read(&changes, found.messages[0].event.changes)) {
        panel_close(panel);
        *panel = (struct panel){
            .is_open = true,
            .title = tr(live->locale.language, "Thread"),
            .nothing = tr(live->locale.language,
                          "There is no such thread in this room. It may have been deleted.")};
        make_lines(panel, live, &found);
        return;
    }
    if (is_new) {
        panel_close(panel);
        *panel = (struct panel){.is_open = true,
                                .is_thread = true,
                                .title = tr(live->locale.language, "Thread"),
                                .thread = live->reader->thread,
                                .author = found.messages[0].event.sender_id,
                                .wanted = wanted,
                                .first_unread = find_unread(live, &changes)};
        panel->focus = wanted != live->reader->thread ? wanted : panel->first_unread;
    }
    /* The box stays when the first message is removed, because somebody may be typing in it. */
    panel->takes_replies |= !changes.is_removed || changes.replies_count > 0;
    find_replies(&found, panel, shared, &changes);
    if (panel->earlier != 0) { /* the first message is above those */
        message_drop(&found.messages[0]);
        memmove(found.messages, found.messages + 1, --found.count * sizeof *found.messages);
    }
    make_lines(panel, live, &found);
}

void panel_update(struct panel *panel, struct live *live)
{
    const struct page_route *address = live->route;
    live->reader->is_panel_stale = false;
    live->reader->thread = address->panel == PANEL_PINS ? 0 : find_thread(live);
    if (address->panel == PANEL_PINS)
        show_pins(panel, live);
    else if (live->reader->thread != 0)
        show_thread(panel, live,
                    address->panel == PANEL_THREAD ? address->panel_number : address->number);
    else
        panel_close(panel);
    const struct room_shared *shared = live->topic->shared;
    if (shared->sidebar.overview != NULL)
        memcpy(panel->cluster, shared->sidebar.overview->cluster, sizeof panel->cluster);
}

/* Returns lines_count if the panel does not show this message. */
static size_t line_place(const struct panel *panel, uint64_t number)
{
    size_t place = 0;
    while (place < panel->lines_count && panel->lines[place].number != number)
        place++;
    return place;
}

bool panel_read(const struct panel *panel, struct live *live, uint64_t from, uint64_t number,
                uint64_t to)
{
    if (!panel->is_thread || line_place(panel, number) == panel->lines_count) return false;
    if (line_place(panel, to) == panel->lines_count) to = number;
    uint64_t position = marker_seq(reader_thread_position(live, panel->thread));
    uint64_t waiting = from <= position ? 0 : first_waiting(live, position);
    if (waiting != 0 && waiting < from) return false;
    reader_saw_thread(live, panel->thread, to);
    return true;
}

bool panel_saw(struct panel *panel, struct live *live, uint64_t number)
{
    size_t place = line_place(panel, number);
    if (!panel->is_thread || place == panel->lines_count) return false;
    panel->looked = number;
    if (panel->later == 0) return place + 1 == panel->lines_count;
    if (place + CONTEXT >= panel->lines_count) panel_update(panel, live);
    return false;
}

bool panel_mark_unread(struct panel *panel, struct live *live, uint64_t number)
{
    if (!panel->is_thread || number == panel->thread ||
        line_place(panel, number) == panel->lines_count)
        return false;
    reader_mark_thread_unread(live, panel->thread, number);
    panel->first_unread = number;
    panel_update(panel, live);
    return true;
}

void panel_wrote(struct panel *panel, struct live *live)
{
    panel->first_unread = panel->focus = 0;
    if (panel->lines_count > 0) panel->looked = panel->lines[panel->lines_count - 1].number;
    if (panel->later != 0) panel->from = 0;
    panel_update(panel, live);
}

void panel_add_style(struct buf *css, const struct panel *panel, uint8_t language)
{
    if (panel->first_unread != 0)
        buf_printf(css, "#t-%" PRIu64 "{--line-new:\"%s\"}", panel->first_unread,
                   tr(language, "New"));
    if (panel->wanted != panel->thread)
        buf_printf(css, "#t-%" PRIu64 "{background:var(--leaf-bg)}", panel->wanted);
}
