#include "chat/rooms/room.h"

#include "base/little_endian.h"
#include "base/not_zeroed.h"
#include "base/text.h"
#include "base/wire.h"
#include "chat/messages/deletions.h"
#include "chat/rooms/membership.h"

/* See the second form in room.h. */
enum { HEAD = 2 + 16 + 5 * 8 + 4, LACKS_CREATION = 4, WAS_DEFAULT = 64 };

bool room_key_lawful(struct slice key)
{
    struct room_id id;
    if (!room_is_private(key)) return text_room_lawful(key);
    return slice_to_bytes(slice_skip(key, 1), &id, sizeof id);
}

static bool is_reserved(struct slice name)
{
    static const char *const reserved[] = {
        "api",     "assets", "cluster", "favicon.ico", "live",    "livez",
        "metrics", "readyz", "rooms",   "robots.txt",  "session", "status",
    };
    for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++)
        if (slice_is(name, reserved[i])) return true;
    return false;
}

bool room_name_add(struct buf *out, struct slice typed)
{
    size_t start = out->len;
    if (text_room(out, typed) && !is_reserved(slice_skip(buf_slice(out), start))) return true;
    buf_truncate(out, start);
    return false;
}

bool room_key_add(struct buf *out, struct slice typed)
{
    if (!room_is_private(typed) || !room_key_lawful(typed)) return room_name_add(out, typed);
    buf_add(out, typed);
    return true;
}

bool room_name_is_reserved(struct slice typed)
{
    LOCAL_BUF(name, ROOM_MAX);
    return text_room(&name, typed) && is_reserved(buf_slice(&name));
}

void room_key_add_private(struct buf *out, const struct room_id *id)
{
    buf_add_char(out, '~');
    buf_add_hex(out, id, sizeof *id);
}

void room_name_fold(struct buf *out, struct slice name)
{
    slice_take(&name, "#");
    if (name.len <= ROOM_TITLE_MAX && !text_room(out, name)) text_fold(out, name);
}

/* ---- switches ---- */

#define SWITCH_ROW(member, ...) {offsetof(struct room_state, member), __VA_ARGS__},
const struct room_switch room_switches[] = {ROOM_SWITCH_TABLE(SWITCH_ROW){0}};

static void set_switch(struct room_state *state, const struct room_switch *one, bool is_on)
{
    *(bool *)((char *)state + one->offset) = is_on;
}

unsigned room_state_switches(const struct room_state *state)
{
    unsigned bits = 0;
    for (const struct room_switch *one = room_switches; one->name != NULL; one++)
        if (*(const bool *)((const char *)state + one->offset)) bits |= one->bit;
    return bits;
}

/* ---- the state ---- */

/* A description contains no zero byte, so that byte tells the two forms apart. */
struct room_state room_state_read(struct slice value)
{
    if (value.len < HEAD || value.at[0] != '\0') return (struct room_state){.description = value};
    struct wire parts = wire_of(slice_skip(value, HEAD));
    struct room_state state = {.description_number = little_load(value.at + 18, 8),
                               .title_number = little_load(value.at + 26, 8),
                               .gone_seq = little_load(value.at + 34, 8),
                               .gone_number = little_load(value.at + 42, 8),
                               .deleted_number = little_load(value.at + 50, 8),
                               .retention_s = little_load_u32(value.at + 58),
                               .lacks_creation = (value.at[1] & LACKS_CREATION) != 0,
                               .was_default = (value.at[1] & WAS_DEFAULT) != 0};
    for (const struct room_switch *one = room_switches; one->name != NULL; one++)
        set_switch(&state, one, (value.at[1] & one->bit) != 0);
    memcpy(&state.creator, value.at + 2, sizeof state.creator);
    state.description = wire_get_long_text(&parts);
    state.names = wire_get_long_text(&parts);
    state.people = wire_get_long_text(&parts);
    state.pins = wire_get_long_text(&parts); /* empty if it is left out */
    state.notes = wire_get_long_text(&parts);
    state.slack_id = wire_get_long_text(&parts);
    state.binned_number = wire_get_u64(&parts);
    state.binned_ms = (int64_t)wire_get_u64(&parts);
    state.stays_archived = wire_get_u8(&parts) != 0;
    return state;
}

uint64_t room_state_pin(const struct room_state *state, size_t place)
{
    return little_load(state->pins.at + 8 * place, 8);
}

bool room_state_has_pin(const struct room_state *state, uint64_t number)
{
    for (size_t i = 0; i < room_state_pins(state); i++)
        if (room_state_pin(state, i) == number) return true;
    return false;
}

bool room_state_note(const struct room_state *state, size_t place, struct room_note *note)
{
    struct wire wire = wire_of(slice_skip(state->notes, place * NOTE_SIZE));
    if (wire.rest.len < NOTE_SIZE) return false;
    note->number = wire_get_u64(&wire);
    note->seq = wire_get_u64(&wire);
    note->at_ms = (int64_t)wire_get_u64(&wire);
    note->is_removal = wire_get_u8(&wire) != 0;
    note->count = wire_get_u32(&wire);
    wire_copy(&wire, &note->by, sizeof note->by);
    wire_copy(&wire, note->named, sizeof note->named);
    return true;
}

/* Lists the people of the event's note. A public room gets none when people join or leave, or when
 * the operator, who has a `sender`, makes accounts. Slack's export does not say who added whom. */
static bool makes_note(struct id_list *people, const struct event *event)
{
    bool is_removal = event->kind == EVENT_MEMBER_REMOVED;
    if (event->version < FORMAT_ROOM_NOTES || event->is_imported ||
        (!is_removal && event->kind != EVENT_MEMBERS_ADDED) || !id_list_read(people, event->body))
        return false;
    if (is_removal && room_is_private(event->room)) return people->count > 0;
    if (!room_is_private(event->room) && event->sender.len > 0) return false;
    size_t others = 0;
    for (size_t i = 0; i < people->count; i++)
        if (!sender_id_equal(&people->ids[i], &event->sender_id))
            people->ids[others++] = people->ids[i];
    people->count = others;
    return others > 0;
}

/* A note goes with the messages before it. */
static struct slice notes_after(struct buf *out, const struct room_state *state,
                                const struct event *event)
{
    struct id_list people;
    struct slice kept = state->notes;
    bool is_new = makes_note(&people, event);
    while (kept.len >= NOTE_SIZE && (little_load(kept.at, 8) <= state->gone_number ||
                                     kept.len / NOTE_SIZE + is_new > NOTES_MAX))
        kept = slice_skip(kept, NOTE_SIZE);
    if (!is_new) return kept;
    buf_add(out, kept);
    wire_put_u64(out, event->number);
    wire_put_u64(out, event->seq);
    wire_put_u64(out, (uint64_t)event->at_ms);
    wire_put_u8(out, event->kind == EVENT_MEMBER_REMOVED);
    wire_put_u32(out, (uint32_t)people.count);
    buf_append(out, &event->sender_id, sizeof event->sender_id);
    for (size_t i = 0; i < NOTE_NAMED_MAX; i++)
        buf_append(out, &people.ids[i < people.count ? i : 0], sizeof *people.ids);
    return buf_slice(out);
}

bool room_state_follows(const struct shared *value, const struct event *event)
{
    NOT_ZEROED struct id_list people;
    if (event->kind != EVENT_MESSAGE_REMOVED)
        return is_room_change(event) || event->kind == EVENT_MESSAGE_PINNED ||
               makes_note(&people, event);
    struct room_state state = room_state_read(shared_slice_or_empty(value));
    return room_state_has_pin(&state, event->about);
}

struct slice room_state_name(const struct room_state *state, struct slice key)
{
    struct slice names = state->names;
    if (room_is_private(key))
        return names.len > 0 || state->people.len > 0 ? names : slice_of("Unnamed room");
    while (names.len > 0)
        key = slice_cut(&names, ' ');
    return key;
}

/* A removal keeps its body, because verify compares it with the removed message. So does a pin: a
 * node that fetches events from before the cut must count the same pins as the others. */
bool room_state_hides(const struct room_state *state, const struct event *event)
{
    if (event->kind == EVENT_ROOM_DESCRIBED || event->kind == EVENT_ROOM_RENAMED)
        return event->number < state->deleted_number;
    if (is_removal(event) || event->kind == EVENT_MESSAGE_PINNED) return false;
    return (is_message(event) || is_change(event)) && event->seq <= state->gone_seq;
}

/* Stored states have the first form whenever it is enough, so all nodes get the same bytes. */
static struct shared *encode(const struct room_state *state)
{
    static const char zeros[HEAD];
    unsigned flags = room_state_switches(state) | (state->lacks_creation ? LACKS_CREATION : 0u) |
                     (state->was_default ? WAS_DEFAULT : 0u);
    char head[HEAD] = {'\0', (char)flags};
    memcpy(head + 2, &state->creator, sizeof state->creator);
    if (state->description.len > 0) little_store(head + 18, state->description_number, 8);
    little_store(head + 26, state->title_number, 8);
    little_store(head + 34, state->gone_seq, 8);
    little_store(head + 42, state->gone_number, 8);
    little_store(head + 50, state->deleted_number, 8);
    little_store(head + 58, state->retention_s, 4);
    bool has_id = state->slack_id.len > 0 || state->is_binned;
    bool has_notes = state->notes.len > 0 || has_id;
    bool has_lists = state->pins.len > 0 || has_notes;
    if (memcmp(head, zeros, HEAD) == 0 && state->names.len == 0 && !has_lists)
        return state->description.len == 0 ? NULL : shared_copy(state->description);
    LOCAL_BUF(out, ROOM_STATE_MAX);
    buf_append(&out, head, HEAD);
    wire_put_long_text(&out, state->description);
    wire_put_long_text(&out, state->names);
    wire_put_long_text(&out, state->people);
    if (has_lists) wire_put_long_text(&out, state->pins);
    if (has_notes) wire_put_long_text(&out, state->notes);
    if (has_id) wire_put_long_text(&out, state->slack_id);
    if (state->is_binned) {
        wire_put_u64(&out, state->binned_number);
        wire_put_u64(&out, (uint64_t)state->binned_ms);
        if (state->stays_archived) wire_put_u8(&out, 1);
    }
    return shared_copy(buf_slice(&out));
}

/* Moves the name to the end of the list. */
static struct slice with_alias(struct buf *out, struct slice names, struct slice name)
{
    for (size_t count = 0; names.len > 0 && count < ROOM_NAMES_MAX - 1;) {
        struct slice earlier = slice_cut(&names, ' ');
        if (slice_equal(earlier, name)) continue;
        buf_add(out, earlier);
        buf_add_char(out, ' ');
        count++;
    }
    buf_add(out, name);
    return buf_slice(out);
}

static bool ends_description(const struct room_state *state, const struct event *event)
{
    if (event->kind == EVENT_ROOM_DESCRIBED) return true;
    if (event->kind != EVENT_DESCRIPTION_REMOVED) return false;
    return state->description_number == 0 ? slice_is(event->body, DESCRIPTION_SHOWN)
                                          : state->description_number == event->about;
}

/* The bin archives a room, so stays_archived remembers whether people have archived it too. A
 * rescue repeats room_binned before an earlier room_archived, so their order must not matter. */
static void apply_bin(struct room_state *state, const struct event *event, bool is_on)
{
    bool keeps_archives = event->version >= FORMAT_KEPT_ARCHIVES;
    if (event->kind == EVENT_ROOM_ARCHIVED && state->is_binned)
        state->stays_archived = is_on && keeps_archives;
    if (event->kind != EVENT_ROOM_BINNED || !(is_on || state->is_binned)) return;
    bool is_archived_apart = state->is_binned ? state->stays_archived : state->is_archived;
    state->stays_archived = is_on && is_archived_apart && keeps_archives;
    state->is_archived = is_on || is_archived_apart;
    state->binned_number = event->number;
    state->binned_ms = event->at_ms;
}

static void apply_switch(struct room_state *state, const struct event *event)
{
    bool is_on = slice_is(event->body, "yes");
    apply_bin(state, event, is_on);
    for (const struct room_switch *one = room_switches; one->name != NULL; one++)
        if (event->kind == one->kind) set_switch(state, one, is_on);
    bool is_chosen = state->is_default || state->was_default;
    state->is_default = is_chosen && !state->is_archived;
    state->was_default = is_chosen && state->is_archived && event->version >= FORMAT_BIN;
}

static void apply_deletion(struct room_state *state, const struct event *event)
{
    uint64_t seq;
    int64_t sent_ms;
    if (event->kind == EVENT_ROOM_RETENTION_SET)
        (void)retention_read(&state->retention_s, event->body);
    if (event->kind == EVENT_MESSAGES_EXPIRED && expiry_read(event->body, &seq, &sent_ms) &&
        seq > state->gone_seq && seq <= event->seq) {
        state->gone_seq = seq;
        state->gone_number = event->about;
    }
    if (event->kind != EVENT_ROOM_DELETED) return;
    *state = (struct room_state){.gone_seq = event->seq,
                                 .gone_number = event->number,
                                 .deleted_number = event->number,
                                 .lacks_creation = true};
}

/* A message loses its pin when it is removed or gone. */
static struct slice pins_after(char out[8 * PINS_MAX], const struct room_state *state,
                               const struct event *event)
{
    size_t count = 0;
    for (size_t i = 0; i < room_state_pins(state) && count < PINS_MAX; i++) {
        uint64_t number = room_state_pin(state, i);
        if (number > state->gone_number && !(is_change(event) && number == event->about))
            little_store(out + 8 * count++, number, 8);
    }
    if (event->kind == EVENT_MESSAGE_PINNED && slice_is(event->body, "yes") && count < PINS_MAX)
        little_store(out + 8 * count++, event->about, 8);
    return slice_make(out, 8 * count);
}

struct shared *room_state_apply(struct shared *before, const struct event *event,
                                uint64_t *replaced)
{
    struct room_state state = room_state_read(shared_slice_or_empty(before));
    struct id_list people;
    char pins[8 * PINS_MAX];
    LOCAL_BUF(names, ROOM_STATE_MAX);
    LOCAL_BUF(notes, ROOM_STATE_MAX);
    *replaced = 0;
    if (event->kind == EVENT_ROOM_CREATED && id_list_read(&people, event->body)) {
        state.creator = event->sender_id;
        state.lacks_creation = false;
        state.people = slice_make(people.ids, people.count * sizeof *people.ids);
    }
    if (event->kind == EVENT_ROOM_RENAMED && room_is_private(event->room)) {
        *replaced = state.title_number;
        state.title_number = event->number;
        state.names = event->body;
    } else if (event->kind == EVENT_ROOM_RENAMED && text_room_lawful(event->body)) {
        state.names = with_alias(&names, state.names, event->body);
    }
    if (event->kind == EVENT_SLACK_CHANNEL_SET) state.slack_id = event->body;
    apply_switch(&state, event);
    if (ends_description(&state, event)) {
        bool is_new = event->kind == EVENT_ROOM_DESCRIBED;
        if (event->version >= FORMAT_ERASED_DESCRIPTIONS && state.description.len > 0)
            *replaced =
                state.description_number != 0 ? state.description_number : ROOM_LAST_DESCRIPTION;
        state.description = is_new ? event->body : slice_make(NULL, 0);
        state.description_number =
            is_new && event->version >= FORMAT_ERASED_DESCRIPTIONS ? event->number : 0;
    }
    apply_deletion(&state, event);
    state.pins = pins_after(pins, &state, event);
    state.notes = notes_after(&notes, &state, event);
    struct shared *after = encode(&state);
    shared_unref(before);
    return after;
}
