/* /api/me/tokens: a person's named tokens. */
#include "api/accounts/lists.h"
#include "api/acting.h"
#include "api/input.h"
#include "base/json.h"

/* Leaves out the rooms that the person can no longer see. */
static void add_rooms(struct buf *out, const struct request_context *ctx,
                      const struct account *account, const struct grant *grant)
{
    json_open_array(out, "rooms");
    for (size_t i = 0; i < grant->rooms_count; i++) {
        const struct room_card *card = catalog_find_id(ctx->catalog, &grant->rooms[i]);
        if (card != NULL && reader_sees_room(account, card->key))
            json_add_text(out, NULL, card->key);
    }
    buf_add_char(out, ']');
}

static void add_token(struct buf *out, const struct request_context *ctx,
                      const struct account *account, const struct grant *grant)
{
    const struct credential *token = account_credential(account, grant->token);
    json_add_u64(out, "id", token->number);
    json_add_text(out, "name", slice_from(grant->name));
    json_add_text(out, "access", slice_from(access_names[grant->access]));
    if (grant_lists_rooms(grant)) add_rooms(out, ctx, account, grant);
    json_add_time(out, "created_at", token->made_ms);
    if (token->ends_ms != AT_MS_MAX) json_add_time(out, "expires_at", token->ends_ms);
}

void reply_named_token(struct request_context *ctx, const struct task *task)
{
    const struct account *account = accounts_find(ctx->accounts, &task->account);
    const struct grant *grant = account_grant(account, task->credential.number);
    if (grant == NULL) {
        rejection_respond(ctx, CHAT_NO_CREDENTIAL);
        return;
    }
    struct buf *body = context_begin_json(ctx);
    add_token(body, ctx, account, grant);
    json_add_text(body, "token", buf_slice(&task->token));
    context_end_json(ctx, 201);
}

void handle_tokens(struct request_context *ctx, const struct http_request *request)
{
    if (!list_is_for_person(ctx) || input_query(ctx, request, NULL, QUERY_STRICT) == NULL) return;
    struct directory directory = web_thread_directory(ctx->thread);
    const struct account *account = accounts_find(ctx->accounts, &ctx->caller.principal.id);
    struct buf *body = context_begin_json(ctx);
    json_open_array(body, "tokens");
    for (size_t i = 0; i < account->grants_count; i++) {
        const struct credential *token = account_credential(account, account->grants[i].token);
        if (directory_standing(&directory, account, token) == STANDING_ENDED) continue;
        json_open(body, NULL);
        add_token(body, ctx, account, &account->grants[i]);
        buf_add_char(body, '}');
    }
    buf_add_char(body, ']');
    context_end_json(ctx, 200);
}
