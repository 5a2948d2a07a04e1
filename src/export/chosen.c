/* An export of some rooms (--room): finds those rooms, and the names that must be hidden. */
#include "base/text.h"
#include "export/hidden_names.h"
#include "export/leaving.h"

enum { CANDIDATES_MAX = 200 }; /* that an error lists */

static struct room_state state_of(const struct chat_room *room)
{
    return room_state_read(shared_slice_or_empty(room->state));
}

bool chosen_is_in_bin(const struct leaving *leaving, struct slice key)
{
    const struct chat_room *room = chat_find_room(&leaving->chat, key);
    return room != NULL && state_of(room).is_binned;
}

bool chosen_has(const struct leaving *leaving, struct slice key)
{
    if (!chosen_is_whole_chat(leaving)) return table_get(&leaving->chosen, key) != 0;
    /* Slack's layout has no bin, so an import would keep such a room for ever. */
    return (leaving->takes_private || !room_is_private(key)) && !chosen_is_in_bin(leaving, key);
}

/* ---- finding rooms ---- */

static bool is_called(const struct chat_room *room, struct slice typed)
{
    struct room_state state = state_of(room);
    struct slice key = chat_room_name(room);
    LOCAL_BUF(wanted, ROOM_FOLDED_MAX);
    LOCAL_BUF(title, ROOM_FOLDED_MAX);
    /* As in an address, "/plans" is the public room, even if a private one has that title. */
    if (!room_is_private(key)) (void)slice_take(&typed, "/");
    if (room->is_deleted) return false;
    if (slice_equal(key, typed)) return true;
    room_name_fold(&wanted, typed);
    if (!room_is_private(key))
        return slice_equal(key, buf_slice(&wanted)) ||
               slice_has_word(state.names, buf_slice(&wanted));
    room_name_fold(&title, state.names);
    return title.len > 0 && slice_equal(buf_slice(&title), buf_slice(&wanted));
}

/* The members tell two rooms with one title apart, and are all that names a conversation. */
static void add_candidate(struct leaving *leaving, const struct chat_room *room)
{
    enum { PEOPLE_SHOWN = DIRECT_PEOPLE_MAX };
    struct room_state state = state_of(room);
    struct slice key = chat_room_name(room), name = room_state_name(&state, key);
    struct room_id id = room_id_of(key);
    struct buf *out = &leaving->candidates;
    const struct account *member;
    size_t count = 0;
    buf_add(out, slice_from(room_is_private(key) ? "  " : "  /"));
    text_add_plain(out, room_is_private(key) ? key : name);
    if (room_is_private(key)) {
        buf_add(out, slice_of("  "));
        text_add_plain(out, name.len > 0 ? name : slice_of("Direct conversation"));
        for (size_t place = 0;
             count <= PEOPLE_SHOWN &&
             (member = accounts_next(leaving->chat.accounts, NULL, &id, &place)) != NULL;
             count++)
            buf_printf(out, "%s%s", count == 0 ? ", with " : ", ",
                       count < PEOPLE_SHOWN ? member->login : "...");
    }
    buf_add_char(out, '\n');
}

/* Lists the rooms with this name, or all if it is NULL. Conversations come last. */
static void list_candidates(struct leaving *leaving, const char *typed)
{
    size_t count = 0;
    for (int is_direct = 0; is_direct <= 1; is_direct++) {
        for (const struct chat_room *room = leaving->chat.rooms; room != NULL;
             room = room->hh.next) {
            if (room->is_deleted || (state_of(room).people.len > 0) != is_direct) continue;
            if (typed != NULL && !is_called(room, slice_from(typed))) continue;
            if (count++ < CANDIDATES_MAX) add_candidate(leaving, room);
        }
    }
    if (count > CANDIDATES_MAX)
        buf_printf(&leaving->candidates, "  and %zu more\n", count - CANDIDATES_MAX);
}

static int choose_room(struct leaving *leaving, const char *typed)
{
    size_t count = 0;
    for (const struct chat_room *room = leaving->chat.rooms; room != NULL; room = room->hh.next) {
        if (!is_called(room, slice_from(typed))) continue;
        *table_at(&leaving->chosen, chat_room_name(room)) = 1;
        count++;
    }
    if (count == 1) return 0;
    LOCAL_BUF(name, 4 * ROOM_TITLE_MAX);
    text_add_plain(&name, text_beginning(slice_from(typed), ROOM_TITLE_MAX));
    list_candidates(leaving, count == 0 ? NULL : typed);
    if (count == 0) {
        return errmsg_fail(&leaving->errmsg, ERR_NOT_FOUND,
                           "the backup has no room '%.*s'. If it was deleted, use an earlier "
                           "backup. Or give --room the first word of one of these lines",
                           (int)name.len, name.at);
    }
    return errmsg_fail(&leaving->errmsg, ERR_NOT_FOUND,
                       "%zu rooms are called '%.*s'. Give --room the first word of one of these "
                       "lines",
                       count, (int)name.len, name.at);
}

int chosen_find(struct leaving *leaving, const struct args *args)
{
    const char *typed;
    int rv = 0;
    for (size_t i = 0; rv == 0 && (typed = args_nth(args, "room", i)) != NULL; i++)
        rv = choose_room(leaving, typed);
    if (rv != 0 || !leaving->has_choice) return rv;
    hidden_names_list(&leaving->others, &leaving->chat);
    for (const struct chat_room *room = leaving->chat.rooms; room != NULL; room = room->hh.next) {
        struct room_state state = state_of(room);
        struct slice key = chat_room_name(room);
        struct slice name = room_is_private(key) ? key : room_state_name(&state, key);
        if (chosen_has(leaving, key)) *table_at(&leaving->others, name) = 0;
    }
    return 0;
}
