#include "chat/files/file_tokens.h"

#include "base/json.h"
#include "base/little_endian.h"

enum { AT_PER_DAY = 8, AT_RECORD = 16 };                                   /* in a ticket */
enum { AT_ACCOUNT = 8, AT_NUMBER = 24, AT_DIGEST = 32, READER_SIZE = 48 }; /* in a reader's token */

/* ---- tickets ---- */

void ticket_set_name(struct ticket *ticket, struct slice raw)
{
    LOCAL_BUF(name, sizeof ticket->name);
    file_name_clean(&name, raw);
    memcpy(ticket->name, name.at, name.len);
    ticket->name_len = (uint8_t)name.len;
}

void ticket_add(struct buf *out, const struct token_keys *keys, const struct ticket *ticket)
{
    LOCAL_BUF(payload, TOKEN_MAX);
    little_store(buf_extend(&payload, 8), ticket->payer, 8);
    little_store(buf_extend(&payload, 8), ticket->per_day, 8);
    file_list_add(&payload, &(struct file_info){.id = ticket->id,
                                                .size = ticket->size,
                                                .name = {ticket->name, ticket->name_len}});
    token_add(out, TOKEN_TICKET, keys, buf_slice(&payload));
}

bool ticket_read(struct ticket *ticket, const struct token_keys *keys, struct slice token,
                 int64_t now_ms)
{
    struct slice payload;
    struct file_info file;
    LOCAL_BUF(bytes, TOKEN_MAX);
    bool is_good = token_open(&bytes, &payload, TOKEN_TICKET, keys, token) &&
                   file_list_at(slice_skip(payload, AT_RECORD), 0, &file) &&
                   now_ms <= file_id_time(&file.id) + FILE_SEND_MAX_MS;
    if (is_good) {
        *ticket = (struct ticket){.id = file.id,
                                  .size = file.size,
                                  .payer = little_load(payload.at, 8),
                                  .per_day = little_load(payload.at + AT_PER_DAY, 8),
                                  .name_len = (uint8_t)file.name.len};
        memcpy(ticket->name, file.name.at, file.name.len);
    }
    return is_good;
}

/* ---- uploads ---- */

void upload_token_add(struct buf *out, const struct token_keys *keys, const struct file_info *file)
{
    LOCAL_BUF(record, FILE_RECORD_MAX);
    file_list_add(&record, file);
    token_add(out, TOKEN_UPLOAD, keys, buf_slice(&record));
}

bool upload_token_read(struct buf *list, const struct token_keys *keys, struct slice token,
                       bool is_preview)
{
    struct slice record;
    struct file_info file;
    LOCAL_BUF(bytes, TOKEN_MAX);
    bool is_good =
        token_open(&bytes, &record, TOKEN_UPLOAD, keys, token) && file_list_at(record, 0, &file);
    if (is_good) {
        file.is_preview = is_preview;
        if (is_preview) file.name.len = 0;
        file_list_add(list, &file);
    }
    return is_good;
}

static const struct json *upload_of(const struct json *item)
{
    return json_is_string(item) ? item : json_get(item, "upload");
}

bool uploads_is_json(const struct json *files)
{
    if (json_type(files) != JSON_T_ARRAY) return false;
    for (size_t i = 0; i < json_count(files); i++) {
        const struct json *item = json_at(files, i);
        size_t members = json_is_string(json_get(item, "preview")) ? 2 : 1;
        if (!json_is_string(upload_of(item))) return false;
        if (!json_is_string(item) && json_count(item) != members) return false;
    }
    return true;
}

enum chat_rejection uploads_read_json(struct buf *list, const struct token_keys *keys,
                                      const struct json *files)
{
    if (files == NULL) return CHAT_ACCEPTED;
    if (!uploads_is_json(files) || json_count(files) > FILES_MAX) return CHAT_FILES_INVALID;
    for (size_t i = 0; i < json_count(files); i++) {
        const struct json *item = json_at(files, i), *preview = json_get(item, "preview");
        /* The secret may have changed while the message waited. Then a new upload helps. */
        if (!upload_token_read(list, keys, json_slice(upload_of(item)), false) ||
            (preview != NULL && !upload_token_read(list, keys, json_slice(preview), true)))
            return CHAT_UPLOAD_GONE;
    }
    return CHAT_ACCEPTED;
}

/* ---- readers ---- */

void reader_token_add(struct buf *out, const struct token_keys *keys, const struct session *session,
                      int64_t now_ms)
{
    char payload[READER_SIZE] = {0};
    little_store(payload, (uint64_t)(now_ms + INT64_C(1000) * READER_TOKEN_S), 8);
    if (session->number != 0) {
        struct credential_ref ref = session_ref(session);
        memcpy(payload + AT_ACCOUNT, &ref.account, sizeof ref.account);
        little_store(payload + AT_NUMBER, ref.number, 8);
        memcpy(payload + AT_DIGEST, ref.digest, sizeof ref.digest);
    }
    token_add(out, TOKEN_READER, keys, slice_make(payload, sizeof payload));
}

bool reader_token_read(struct credential_ref *ref, int64_t *end_ms, const struct token_keys *keys,
                       struct slice token)
{
    struct slice payload;
    LOCAL_BUF(bytes, TOKEN_MAX);
    bool is_good =
        token_open(&bytes, &payload, TOKEN_READER, keys, token) && payload.len == READER_SIZE;
    if (is_good) {
        *end_ms = (int64_t)little_load(payload.at, 8);
        memcpy(&ref->account, payload.at + AT_ACCOUNT, sizeof ref->account);
        ref->number = little_load(payload.at + AT_NUMBER, 8);
        memcpy(ref->digest, payload.at + AT_DIGEST, sizeof ref->digest);
    }
    return is_good;
}
