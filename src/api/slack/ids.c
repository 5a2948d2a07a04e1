#include "api/slack/ids.h"

#include "base/text.h"
#include "chat/all_accounts.h"

const struct account *slack_find_user(const struct accounts *accounts, struct slice id)
{
    struct sender_id sender;
    LOCAL_BUF(hex, USER_ID_LEN);
    if (id.len == USER_ID_LEN && id.at[0] == 'U' && text_is_ascii(id))
        text_fold(&hex, slice_skip(id, 1));
    if (slice_to_bytes(buf_slice(&hex), &sender, sizeof sender))
        return accounts_find(accounts, &sender);
    sender_id_of_bot(&sender, id);
    const struct account *account = accounts_find_slack(accounts, id);
    if (account == NULL) account = accounts_find(accounts, &sender);
    return account != NULL ? account : accounts_find_login(accounts, id);
}

void slack_add_user_id(struct buf *out, const struct accounts *accounts, const struct sender_id *id)
{
    const struct account *account = accounts_find(accounts, id);
    if (account != NULL && (account->role == ROLE_BOT || account->slack_id[0] != '\0')) {
        buf_add(out, slice_from(account->role == ROLE_BOT ? account->login : account->slack_id));
        return;
    }
    buf_add_char(out, 'U');
    for (size_t i = 0; i < sizeof id->bytes; i++)
        buf_printf(out, "%02X", id->bytes[i]);
}
