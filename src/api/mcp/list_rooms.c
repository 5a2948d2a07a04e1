/* The tool list_rooms. */
#include <stdlib.h>

#include "api/mcp/tool_call.h"
#include "base/json.h"
#include "base/mem.h"
#include "pages/people/directory.h"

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
