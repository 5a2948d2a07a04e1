#include "slack/ids.h"

#include "base/ascii.h"
#include "base/text.h"
#include "chat/accounts/all_accounts.h"
#include "chat/permissions.h"

void slack_add_hex_id(struct buf *out, char letter, const void *bytes, size_t size)
{
    static const char digits[] = "0123456789ABCDEF";
    buf_add_char(out, letter);
    for (const uint8_t *byte = bytes; size > 0; size--, byte++)
        buf_append(out, (char[]){digits[*byte >> 4], digits[*byte & 15]}, 2);
}

bool slack_read_hex_id(struct slice id, const char *letters, void *bytes, size_t size)
{
    if (id.len != 1 + 2 * size || !ascii_is_one_of(id.at[0], letters)) return false;
    LOCAL_BUF(hex, id.len);
    if (text_is_ascii(id)) text_fold(&hex, slice_skip(id, 1));
    return slice_to_bytes(buf_slice(&hex), bytes, size);
}

/* An id with hex is an imported one if the export came from another Live Tea. */
const struct account *slack_find_user(const struct accounts *accounts, const struct account *reader,
                                      struct slice id)
{
    struct sender_id sender;
    bool has_hex = slack_read_hex_id(id, "UB", &sender, sizeof sender);
    const struct account *account = has_hex ? accounts_find(accounts, &sender) : NULL;
    if (account == NULL) account = accounts_find_slack(accounts, id);
    sender_id_of_bot(&sender, id);
    if (account == NULL) account = accounts_find(accounts, &sender);
    if (account == NULL) account = accounts_find_login(accounts, id);
    if (account == NULL) account = accounts_find_former(accounts, reader, id);
    return reader_sees_person(reader, account) ? account : NULL;
}

void slack_add_user_id(struct buf *out, enum slack_id_style style, const struct accounts *accounts,
                       const struct sender_id *id)
{
    const struct account *account = accounts_find(accounts, id);
    const char *imported = account != NULL ? account->slack_id : "";
    if (account_is_bot(account) && style == SLACK_FOR_TOOLS)
        buf_add(out, slice_from(account->login));
    else if (imported[0] != '\0' && !(account_is_bot(account) && imported[0] == 'B'))
        buf_add(out, slice_from(imported));
    else
        slack_add_hex_id(out, 'U', id, sizeof *id);
}

struct room_card slack_card(const struct catalog *catalog, const struct account *reader,
                            struct slice key)
{
    const struct room_card *known = catalog_find_for(catalog, reader, key);
    if (known != NULL) return *known;
    return (struct room_card){.id = room_id_of(key), .key = key, .name = key};
}
