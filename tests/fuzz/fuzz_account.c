/* Bodies of all kinds of events; stored accounts, tokens, one-time codes
 * and durations. Each reader gets every input. */
#include <strings.h>

#include "actions/codes.h"
#include "base/duration.h"
#include "chat/accounts/all_accounts.h"
#include "chat/accounts/credentials.h"
#include "chat/chat.h"
#include "chat/messages/deletions.h"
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

static void read_notifications(struct buf *out, struct slice text)
{
    struct notify_choices choices, again;
    struct subscription subscription;
    buf_reset(out);
    if (notify_choices_read(&choices, text)) {
        notify_choices_add(out, &choices);
        FUZZ_HOLDS(notify_choices_read(&again, buf_slice(out)) && again.quiet_from < DAY_MINUTES);
        FUZZ_HOLDS(again.quiet_until == choices.quiet_until &&
                   slice_is(slice_from(again.zone), choices.zone));
    } else if (subscription_read(&subscription, text)) {
        subscription_add(out, &subscription);
        FUZZ_HOLDS(out->len == text.len && strncasecmp(out->at, text.at, text.len) == 0);
    }
}

static void read_ids(struct buf *out, struct slice text)
{
    struct id_list list;
    if (!id_list_read(&list, text)) return;
    buf_reset(out);
    id_list_add(out, &list);
    FUZZ_HOLDS(out->len == text.len);
    for (size_t i = 0; i < list.count; i++)
        FUZZ_HOLDS(id_list_has(&list, &list.ids[i]));
}

static void read_deletions(struct buf *out, struct slice text)
{
    char stored[DELETIONS_SIZE] = {0}, written[DELETIONS_SIZE];
    struct deletions deletions;
    uint32_t seconds, again;
    buf_reset(out);
    if (retention_read(&seconds, text)) {
        retention_add(out, seconds);
        FUZZ_HOLDS(retention_read(&again, buf_slice(out)) && again == seconds);
    }
    if (text.len > 0) memcpy(stored, text.at, slice_first(text, sizeof stored).len);
    if (!deletions_decode(&deletions, stored)) return;
    deletions_encode(written, &deletions);
    FUZZ_HOLDS(deletions.purges_count <= PURGES_MAX && memcmp(written, stored, sizeof stored) == 0);
}

/* The seed and the time are from RFC 6238, which also has the code 287082. */
static void read_code(struct slice typed)
{
    static const char seed[] = "12345678901234567890";
    static_assert(sizeof seed > FACTOR_SEED_SIZE, "the seed is too short");
    uint64_t step = code_step_of((const uint8_t *)seed, typed, 59000);
    LOCAL_BUF(digits, typed.len + 1);
    fuzz_fill(&digits, typed, " ", slice_of(""));
    FUZZ_HOLDS((step == 1) == slice_is(buf_slice(&digits), "287082"));
}

static void read_duration(struct slice text)
{
    uint64_t ms, again;
    if (!duration_read(&ms, text, DURATION_ANY & ~DURATION_MS)) return;
    FUZZ_HOLDS(ms % 1000 == 0 && duration_read(&again, text, DURATION_ANY) && again == ms);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice input = slice_make(data, size);
    struct credential_ref ref;
    struct buf out;
    buf_init(&out, COPY_MAX);
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++) {
        if (is_account_kind(kind)) read_body(&out, kind, input);
        (void)chat_check_body(kind, input, 0, 0);
        (void)chat_check_body(kind, input, 1, 1);
        buf_reset(&out);
    }
    read_stored(&out, input);
    read_notifications(&out, input);
    read_ids(&out, input);
    read_deletions(&out, input);
    read_code(input);
    read_duration(input);
    FUZZ_HOLDS(!credential_token_read(&ref, input) || size == CREDENTIAL_TOKEN_LEN);
    buf_close(&out);
    return 0;
}
