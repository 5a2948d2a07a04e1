#include "pages/message/bot_marks.h"

bool bot_marks_is_bot(const struct accounts *accounts, const struct event *message)
{
    return account_is_bot(accounts_find(accounts, &message->sender_id));
}

enum token_scope bot_marks_scope(const struct account *bot)
{
    const struct credential *token = account_first(bot, CREDENTIAL_TOKEN);
    return token == NULL || token->has_lost_reading ? SCOPE_WRITE : token->scope;
}

const char *bot_marks_bar(struct slice text)
{
    /* The classes of hues are those of pictures (assets/messages/messages.css). */
    static const struct {
        struct slice circle;
        const char *classes;
    } bars[] = {{SLICE("🔴"), "tint h0"},    {SLICE("🟠"), "tint h2"}, {SLICE("🟡"), "tint h4"},
                {SLICE("🟢"), "tint h8"}, {SLICE("🔵"), "tint h16"},   {SLICE("🟣"), "tint h19"},
                {SLICE("⚫"), "tint grey"},  {SLICE("⚪"), "tint grey"}};
    size_t count = sizeof bars / sizeof *bars, best = count;
    while (text.len > 0) {
        struct slice line = slice_cut(&text, '\n');
        for (size_t i = 0; i < best; i++)
            if (slice_starts(line, bars[i].circle)) best = i;
    }
    return best < count ? bars[best].classes : NULL;
}
