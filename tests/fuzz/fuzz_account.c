/* Bodies of events about accounts, stored accounts and tokens. Each reader gets every input. */
#include "chat/credentials.h"
#include "fuzz.h"

enum { COPY_MAX = 2 * 1024 * 1024 };

/* Input that a reader accepts can be written, read again, and applied. */
static void read_body(struct buf *out, enum event_kind kind, struct slice text)
{
    struct account_body body, again;
    struct accounts *accounts = NULL;
    if (!account_body_read(&body, kind, text)) return;
    account_body_add(out, kind, &body);
    FUZZ_HOLDS(out->len <= ACCOUNT_BODY_MAX && account_body_read(&again, kind, buf_slice(out)));
    FUZZ_HOLDS(again.role == body.role && again.number == body.number);
    FUZZ_HOLDS(slice_equal(again.text, body.text));
    FUZZ_HOLDS(again.credential.ends_ms == body.credential.ends_ms);
    struct event event = {.kind = EVENT_ACCOUNT_CREATED, .number = 1, .body = slice_of("member")};
    accounts_apply(&accounts, &event);
    accounts_apply(&accounts, &(struct event){.kind = kind, .number = 2, .body = text});
    FUZZ_HOLDS(account_name(accounts_at(accounts, 0)).len > 0);
    accounts_unref(accounts);
}

static void read_stored(struct buf *out, struct slice value)
{
    struct shared *account = account_decode(&(struct sender_id){{1}}, value);
    if (account == NULL) return;
    account_encode(out, account_of(account));
    FUZZ_HOLDS(out->len == value.len && account_name(account_of(account)).len <= NAME_MAX_BYTES);
    shared_unref(account);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice input = slice_make(data, size);
    struct credential_ref ref;
    struct buf out;
    buf_init(&out, COPY_MAX);
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++) {
        if (is_account_kind(kind)) read_body(&out, kind, input);
        buf_reset(&out);
    }
    read_stored(&out, input);
    FUZZ_HOLDS(!credential_token_read(&ref, input) || size == CREDENTIAL_TOKEN_LEN);
    buf_close(&out);
    return 0;
}
