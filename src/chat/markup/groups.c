#include "chat/markup/groups.h"

#include "base/text.h"
#include "chat/accounts/all_accounts.h"

static void try_name(struct group *best, const struct catalog *catalog,
                     const struct account *writer, struct slice text, size_t len)
{
    LOCAL_BUF(name, ROOM_MAX);
    if (len <= best->len || names_is_fragment(text, len) ||
        !room_name_add(&name, slice_first(text, len)) || name_is_everybody(buf_slice(&name)))
        return;
    const struct room_card *room = catalog_find_for(catalog, writer, buf_slice(&name));
    if (room != NULL && room->state.is_group && !room->state.is_archived)
        *best = (struct group){room, len};
}

struct group group_find(const struct catalog *catalog, const struct account *writer,
                        struct slice text)
{
    struct group best = {.len = 0};
    struct name_end ends[NAME_CODE_POINTS_MAX];
    size_t len = 0;
    if (catalog == NULL) return best;
    /* A room's name may be longer than any person's, which is where `ends` stop. */
    try_name(&best, catalog, writer, text, names_room(NULL, text));
    /* Only the first word counts: room_name_add would turn any blank into a hyphen. */
    for (struct slice rest = text; len <= ROOM_MAX; len = text.len - rest.len)
        if (names_sign(rest) > 0 || text_kind(text_next(&rest)) == TEXT_BLANK) break;
    for (size_t i = names_ends(ends, slice_first(text, len)); i-- > 0;)
        if (ends[i].is_after_letter) try_name(&best, catalog, writer, text, ends[i].len);
    return best;
}

void group_add_members(struct buf *ids, const struct accounts *accounts,
                       const struct room_card *room)
{
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (account_is_person(account) && account->is_active &&
            account_membership(account, &room->id) != NULL)
            buf_append(ids, &account->id, sizeof account->id);
    }
}

bool group_name_is_taken(const struct accounts *accounts, const struct account *reader,
                         struct slice name)
{
    struct name_end ends[NAME_CODE_POINTS_MAX];
    const struct account *person;
    struct room_id anywhere = {{0}};
    size_t count = names_ends(ends, name);
    return name_is_everybody(name) ||
           accounts_find_called(accounts, reader, ends, count, &anywhere, &person) == name.len;
}
