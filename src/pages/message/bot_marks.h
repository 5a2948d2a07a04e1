/* The marks of a bot's message: a label beside its name, and a bar in an alert's colour. Pure.
 */
#pragma once
#include "chat/accounts/accounts.h"

/* Has the sender a bot's account, active or not? No name can give a person one. */
bool bot_marks_is_bot(const struct accounts *accounts, const struct event *message);
/* Can the bot read? One without a token counts as one that only writes. */
enum token_scope bot_marks_scope(const struct account *bot);

/* Returns the classes of the bar beside a bot's text, or NULL. A line that begins with a coloured
 * circle gives the colour (slack/colour.h). The most alarming circle counts. */
const char *bot_marks_bar(struct slice text);
