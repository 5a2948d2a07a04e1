#include "chat/room.h"

#include "base/little_endian.h"
#include "base/text.h"

enum { HEAD = 1 + 8 }; /* bytes before the description, in the second form */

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

/* A description contains no zero byte, so that byte tells the two forms apart. */
struct room_state room_state_read(struct slice value)
{
    if (value.len < HEAD || value.at[0] != '\0') return (struct room_state){.description = value};
    return (struct room_state){.description = slice_skip(value, HEAD),
                               .description_number = little_load(value.at + 1, 8)};
}

/* Release 0.2.0 can read the first form, so that is used whenever it is enough. */
static struct shared *encode(const struct room_state *state)
{
    if (state->description.len == 0) return NULL;
    if (state->description_number == 0) return shared_copy(state->description);
    struct shared *value = shared_new(HEAD + state->description.len);
    value->bytes[0] = '\0';
    little_store(value->bytes + 1, state->description_number, 8);
    memcpy(value->bytes + HEAD, state->description.at, state->description.len);
    return value;
}

static bool ends_description(const struct room_state *state, const struct event *event)
{
    if (event->kind == EVENT_ROOM_DESCRIBED) return true;
    if (event->kind != EVENT_DESCRIPTION_REMOVED) return false;
    return state->description_number == 0 ? slice_is(event->body, DESCRIPTION_SHOWN)
                                          : state->description_number == event->about;
}

struct shared *room_state_apply(struct shared *before, const struct event *event,
                                uint64_t *replaced)
{
    struct room_state state = room_state_read(shared_slice_or_empty(before));
    *replaced = 0;
    if (ends_description(&state, event)) {
        bool is_new = event->kind == EVENT_ROOM_DESCRIBED;
        if (event->is_v3 && state.description.len > 0)
            *replaced =
                state.description_number != 0 ? state.description_number : ROOM_LAST_DESCRIPTION;
        state.description = is_new ? event->body : slice_make(NULL, 0);
        state.description_number = is_new && event->is_v3 ? event->number : 0;
    }
    struct shared *after = encode(&state);
    shared_unref(before);
    return after;
}
