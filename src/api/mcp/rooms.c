/* The rooms of an assistant: finding one by its name, and the tool list_rooms. */
#include <stdlib.h>

#include "api/mcp/call.h"
#include "base/json.h"
#include "base/mem.h"
#include "pages/directory.h"

/* ---- finding ---- */

/* `wanted` is folded. A login means only the conversation with that one person or bot. */
static bool is_called(const struct request_context *ctx, const struct room_card *conversation,
                      struct slice wanted)
{
    const struct sender_id *reader = &ctx->caller.principal.id;
    struct slice people = conversation->state.people;
    LOCAL_BUF(title, RESULT_MAX);
    LOCAL_BUF(folded, RESULT_MAX);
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

const struct room_card *mcp_find_room(const struct mcp_call *call, struct slice typed,
                                      bool is_for_posting, bool *is_ambiguous)
{
    const struct request_context *ctx = call->ctx;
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
    LOCAL_BUF(wanted, RESULT_MAX);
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

/* ---- listing ---- */

/* Unlike the time of its last message, a room's key does not change between two pages. */
static int compare_keys(struct slice one, struct slice other)
{
    size_t len = one.len < other.len ? one.len : other.len;
    int order = len == 0 ? 0 : memcmp(one.at, other.at, len);
    return order != 0 ? order : (one.len > other.len) - (one.len < other.len);
}

static int by_key(const void *left, const void *right)
{
    const struct room_card *const *one = left, *const *other = right;
    return compare_keys((*one)->key, (*other)->key);
}

static void add_people(struct buf *out, const struct request_context *ctx,
                       const struct room_card *card)
{
    const struct sender_id *reader = &ctx->caller.principal.id;
    struct slice people = card->state.people;
    json_open_array(out, "people");
    for (size_t at = 0; at + sizeof *reader <= people.len; at += sizeof *reader) {
        const struct account *person = accounts_find(ctx->accounts, (const void *)(people.at + at));
        if (person != NULL && person->login[0] != '\0' &&
            !card_hides_person(card, ctx->accounts, reader, &person->id))
            json_add_text(out, NULL, slice_from(person->login));
    }
    buf_add_char(out, ']');
}

static void add_card(struct mcp_call *call, const struct room_card *card)
{
    const struct request_context *ctx = call->ctx;
    const struct account *reader = principal_reader(ctx->accounts, &ctx->caller.principal);
    const char *kind = room_is_private(card->key) ? "private" : "public";
    struct buf *out = &call->result;
    json_open(out, NULL);
    mcp_add_room(call, card);
    json_add_text(out, "kind", slice_from(card_is_direct(card) ? "direct" : kind));
    if (card_is_direct(card)) add_people(out, ctx, card);
    if (card->state.description.len > 0) json_add_text(out, "description", card->state.description);
    json_add_bool(out, "member", account_membership(reader, &card->id) != NULL);
    if (card->state.is_archived) json_add_bool(out, "archived", true);
    if (card->messages > card->state.gone_seq)
        json_add_time(out, "last_message_at", card->last_at_ms);
    buf_add_char(out, '}');
}

static void list_rooms(struct mcp_call *call)
{
    const struct request_context *ctx = call->ctx;
    const struct grant *grant = principal_grant(ctx->accounts, &ctx->caller.principal);
    struct cards cards = directory_list_rooms(ctx->accounts, ctx->catalog, &ctx->caller.principal);
    struct slice after = mcp_text(call, "after");
    struct buf *out = &call->result;
    bool is_full = false;
    if (cards.count > 1) qsort((void *)cards.items, cards.count, sizeof *cards.items, by_key);
    mcp_add_reader(call);
    json_open_array(out, "rooms");
    for (size_t i = 0; i < cards.count && !is_full; i++) {
        const struct room_card *card = cards.items[i];
        if (compare_keys(card->key, after) <= 0 || !grant_opens(grant, &card->id)) continue;
        size_t len = out->len;
        add_card(call, card);
        is_full = !mcp_keeps(call, len);
        if (!is_full) after = card->key;
    }
    buf_add_char(out, ']');
    if (is_full) {
        json_open(out, "next");
        json_add_text(out, "after", after);
        buf_add_char(out, '}');
    }
    mem_free((void *)cards.items);
    mcp_finish(call);
}

const struct tool tool_list_rooms = {
    .name = "list_rooms",
    .description = "Lists the rooms and direct conversations that you can read, and says whom you "
                   "act for. If the result has 'next', call again with those arguments.",
    .fields = FIELDS({"after", .help = "Only for a later page: the value in 'next'."}),
    .run = list_rooms};
