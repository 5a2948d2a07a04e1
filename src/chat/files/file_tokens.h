/* Signed tokens about files. Every node accepts them, like those of token.h, and keeps no state.
 *
 *   ticket   lets its bearer upload one file: payer u64 | bytes a day u64 | a record of
 *            chat/files/files.h with id, size and name
 *   upload   lets its bearer send that file: its complete record
 *   reader   lets its bearer read files as a person: end u64, ms since 1970 | account 16
 *            | the session's number u64 | its digest 16. All zeros for a visitor
 *
 * A file's id has its time, so the first two end after FILE_SEND_MAX_MS. Pure.
 */
#pragma once
#include "chat/accounts/token.h"
#include "chat/files/files.h"

enum { READER_TOKEN_S = 15 * 60 };

struct ticket {
    struct file_id id;
    uint64_t size;
    uint64_t payer, per_day; /* whose allowance it uses, and how many bytes that has */
    uint8_t name_len;
    char name[FILE_NAME_MAX];
};

/* Applies file_name_clean. */
void ticket_set_name(struct ticket *ticket, struct slice raw);
void ticket_add(struct buf *out, const struct token_keys *keys, const struct ticket *ticket);
bool ticket_read(struct ticket *ticket, const struct token_keys *keys, struct slice token,
                 int64_t now_ms);

void upload_token_add(struct buf *out, const struct token_keys *keys, const struct file_info *file);
/* Appends the file to a list. Does not check its age: a command may be repeated much later. */
bool upload_token_read(struct buf *list, const struct token_keys *keys, struct slice token,
                       bool is_preview);
/* Has a message's member "files" the form [TOKEN or {"upload":TOKEN,"preview":TOKEN}]? */
bool uploads_is_json(const struct json *files);
/* Makes a list of that member, which may be NULL. */
enum chat_rejection uploads_read_json(struct buf *list, const struct token_keys *keys,
                                      const struct json *files);

void reader_token_add(struct buf *out, const struct token_keys *keys, const struct session *session,
                      int64_t now_ms);
/* Also reads an expired token, so the caller must check `end_ms`. */
bool reader_token_read(struct credential_ref *ref, int64_t *end_ms, const struct token_keys *keys,
                       struct slice token);
