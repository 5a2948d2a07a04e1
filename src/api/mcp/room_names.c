#include "api/mcp/room_names.h"

enum { FOLDED_MAX = DIRECT_PEOPLE_MAX * ROOM_FOLDED_MAX }; /* bytes of a conversation's title */

/* `wanted` is folded. A login means only the conversation with that one person or bot. */
static bool is_called(const struct request_context *ctx, const struct room_card *conversation,
                      struct slice wanted)
{
    const struct sender_id *reader = &ctx->caller.principal.id;
    struct slice people = conversation->state.people;
    LOCAL_BUF(title, FOLDED_MAX);
    LOCAL_BUF(folded, FOLDED_MAX);
    card_add_title(&title, conversation, ctx->accounts, reader, LANGUAGE_ENGLISH);
    room_name_fold(&folded, buf_slice(&title));
    if (slice_equal(buf_slice(&folded), wanted)) return true;
    if (people.len > 2 * sizeof *reader) return false;
    const struct sender_id *other = (const void *)people.at;
    if (people.len > sizeof *reader && sender_id_equal(other, reader)) other++;
    const struct account *person = accounts_find(ctx->accounts, other);
    if (person == NULL || card_hides_person(conversation, ctx->accounts, reader, other))
        return false;
    buf_reset(&folded);
    room_name_fold(&folded, slice_from(person->login));
    return slice_equal(buf_slice(&folded), wanted);
}

const struct room_card *mcp_find_room(const struct request_context *ctx, struct slice typed,
                                      bool is_for_posting, bool *is_ambiguous)
{
    const struct account *reader = principal_reader(ctx->accounts, &ctx->caller.principal);
    const struct grant *grant = principal_grant(ctx->accounts, &ctx->caller.principal);
    bool is_key = slice_take(&typed, "/") || room_is_private(typed);
    const struct room_card *found = context_card(ctx, typed);
    if (found != NULL && !grant_opens(grant, &found->id)) found = NULL;
    if (is_key || (found != NULL && !is_for_posting)) return found;

    bool is_person = slice_take(&typed, "@");
    found =
        is_person ? NULL : catalog_find_granted(ctx->catalog, reader, grant, typed, is_ambiguous);
    if (slice_starts(typed, slice_of("#")) || typed.len == 0) return found;
    LOCAL_BUF(wanted, FOLDED_MAX);
    room_name_fold(&wanted, typed);
    for (size_t i = 0; reader != NULL && wanted.len > 0 && i < reader->memberships_count; i++) {
        const struct room_card *card = catalog_find_id(ctx->catalog, &reader->memberships[i].room);
        if (card == NULL || !card_is_direct(card) || !grant_opens(grant, &card->id) ||
            !is_called(ctx, card, buf_slice(&wanted)))
            continue;
        *is_ambiguous |= found != NULL;
        found = card;
    }
    return found;
}
