/* The response of the routes under /api/me/sections: all of the caller's sections. */
#include "chat/rooms/sections.h"

#include "api/acting.h"
#include "base/json.h"

/* The rooms come from the memberships, so a lost room is never named. */
static void add_rooms(struct buf *out, const struct request_context *ctx,
                      const struct account *account, const struct sections *sections, size_t place)
{
    json_open_array(out, "rooms");
    for (size_t i = 0; i < account->memberships_count; i++) {
        const struct membership *membership = &account->memberships[i];
        if (sections_find_filed(sections, account, membership) != place) continue;
        const struct room_card *card = catalog_find_id(ctx->catalog, &membership->room);
        if (card != NULL && may_read_room(ctx->accounts, &ctx->caller.principal, card->key))
            json_add_text(out, NULL, card->key);
    }
    buf_add_char(out, ']');
}

void reply_sections(struct request_context *ctx, const struct task *task)
{
    const struct account *account = accounts_find(ctx->accounts, &task->actor.id);
    struct sections sections = sections_of(account);
    struct buf *body = context_begin_json(ctx);
    buf_add(body, slice_of("\"sections\":["));
    for (size_t i = 0; i < sections.count; i++) {
        json_open(body, NULL);
        json_add_text(body, "name", sections.at[i].name);
        json_add_text(body, "prefix", sections.at[i].prefix);
        add_rooms(body, ctx, account, &sections, i);
        buf_add_char(body, '}');
    }
    buf_add_char(body, ']');
    context_end_json(ctx, 200);
}
