#include "chat/outcome.h"

#include <stdarg.h>
#include <stdio.h>

static int chat_rejection_status(enum chat_rejection rejection)
{
    static const short statuses[CHAT_REJECTIONS] = {
        [CHAT_NEEDS_TOKEN] = 401,    [CHAT_FORBIDDEN] = 403,    [CHAT_NOT_YOURS] = 403,
        [CHAT_NO_MESSAGE] = 404,     [CHAT_NO_REACTION] = 404,  [CHAT_ID_USED] = 409,
        [CHAT_NOT_YET] = 409,        [CHAT_EDITS_FULL] = 409,   [CHAT_REACTIONS_FULL] = 409,
        [CHAT_REMOVED] = 410,        [CHAT_TOO_FAST] = 429,     [CHAT_BUSY] = 503,
        [CHAT_NO_LEADER] = 503,      [CHAT_SIGNED_OUT] = 401,   [CHAT_DEACTIVATED] = 401,
        [CHAT_PROOF_REPLACED] = 401, [CHAT_NO_ACCOUNT] = 404,   [CHAT_NO_BOT] = 404,
        [CHAT_NO_CREDENTIAL] = 404,  [CHAT_ACCOUNTS_OFF] = 409, [CHAT_ACCOUNT_EXISTS] = 409,
        [CHAT_ACCOUNTS_FULL] = 409,  [CHAT_BOT_EXISTS] = 409,   [CHAT_BOTS_FULL] = 409,
        [CHAT_LOGIN_TAKEN] = 409,    [CHAT_LAST_ADMIN] = 409,   [CHAT_INVITATIONS_FULL] = 409,
        [CHAT_LINK_INVALID] = 410,   [CHAT_LINK_USED] = 410,    [CHAT_NO_ROOM] = 404,
        [CHAT_NOT_MEMBER] = 404,     [CHAT_ROOM_EXISTS] = 409,  [CHAT_ROOMS_FULL] = 409,
        [CHAT_RENAMES_FULL] = 409,   [CHAT_ARCHIVED] = 409,     [CHAT_MEMBERSHIPS_FULL] = 409,
        [CHAT_IS_DIRECT] = 409,      [CHAT_NO_DEFAULT] = 409,   [CHAT_NOT_MANAGER] = 403,
        [CHAT_NEEDS_PERSON] = 403,   [CHAT_PURGES_FULL] = 409,  [CHAT_THREAD_FULL] = 409,
        [CHAT_PINS_FULL] = 409,      [CHAT_UPLOAD_GONE] = 410,  [CHAT_FILES_FULL] = 507,
        [CHAT_PUSH_KEY_EXISTS] = 409};
    return statuses[rejection] == 0 ? 422 : statuses[rejection];
}

struct outcome outcome_failed(int status, const char *code, const char *format, ...)
{
    struct outcome outcome = {.status = status, .code = code};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(outcome.message.text, sizeof outcome.message.text, format, arguments);
    va_end(arguments);
    return outcome;
}

struct outcome outcome_rejected(enum chat_rejection rejection)
{
    struct outcome outcome =
        outcome_failed(chat_rejection_status(rejection), chat_rejection_code(rejection), "%s",
                       chat_rejection_message(rejection));
    outcome.rejection = rejection;
    return outcome;
}
