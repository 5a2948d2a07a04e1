#include "chat/accounts/bot_makers.h"

/* Returns NULL unless the account is a bot whose token may have been made to read. */
static const struct credential *reading_token(const struct account *account)
{
    if (!account_is_bot(account)) return NULL;
    const struct credential *token = account_first(account, CREDENTIAL_TOKEN);
    return token != NULL && token->scope != SCOPE_WRITE ? token : NULL;
}

static bool has_lost_maker(const struct accounts *accounts, const struct credential *token)
{
    struct sender_id unknown = sender_id_unknown();
    const struct account *maker = accounts_find(accounts, &token->maker);
    if (sender_id_equal(&token->maker, &unknown)) return true; /* its event is damaged */
    return account_is_person(maker) &&
           (!maker->is_active || maker->role != ROLE_ADMIN || maker->return_number > token->number);
}

bool bot_makers_would_revive(const struct accounts *accounts, const struct account *maker,
                             uint32_t format)
{
    const struct account *bot;
    if (format >= FORMAT_DEMOTED_MAKERS || !maker->is_active || maker->role != ROLE_MEMBER)
        return false;
    for (size_t place = 0; (bot = accounts_next(accounts, NULL, NULL, &place)) != NULL;) {
        const struct credential *token = reading_token(bot);
        if (token != NULL && sender_id_equal(&token->maker, &maker->id) &&
            maker->return_number < token->number)
            return true;
    }
    return false;
}

void bot_makers_mark_all(struct accounts **accounts)
{
    const struct account *bot;
    for (size_t place = 0; (bot = accounts_next(*accounts, NULL, NULL, &place)) != NULL;) {
        const struct credential *token = reading_token(bot);
        if (token == NULL || token->has_lost_reading == has_lost_maker(*accounts, token)) continue;
        struct shared *bytes = account_copy(bot, (struct account_space){0});
        struct account *copy = (void *)bytes->bytes;
        copy->credentials[token - bot->credentials].has_lost_reading = !token->has_lost_reading;
        accounts_put(accounts, bytes);
    }
}

void bot_makers_follow(struct accounts **accounts, const struct event *event)
{
    enum event_kind kind = general_kind(event->kind);
    if (kind == EVENT_ACCOUNT_DEACTIVATED || kind == EVENT_ACCOUNT_ACTIVATED ||
        kind == EVENT_ROLE_SET || kind == EVENT_TOKEN_SET)
        bot_makers_mark_all(accounts);
}
