#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chat/files/file_tokens.h"

static const struct token_keys keys = {.secrets = {SLICE("a secret")}};
static const struct token_keys other_keys = {.secrets = {SLICE("another")}};
static const int64_t NOW_MS = INT64_C(1795596423000);

static void a_ticket_ends_after_a_day_and_is_no_other_token(void **state)
{
    char name[2 * FILE_NAME_MAX];
    struct ticket made = {.size = 7, .payer = 8, .per_day = 9}, read;
    struct credential_ref ref;
    struct buf token, list;
    (void)state;
    buf_init(&token, TOKEN_MAX);
    buf_init(&list, FILE_LIST_MAX);
    memset(name, 'a', sizeof name);
    ticket_set_name(&made, slice_make(name, sizeof name));
    file_id_make(&made.id, NOW_MS, (const uint8_t[10]){1});
    ticket_add(&token, &keys, &made);
    assert_true(ticket_read(&read, &keys, buf_slice(&token), NOW_MS + FILE_SEND_MAX_MS));
    assert_true(read.size == 7 && read.payer == 8 && read.per_day == 9);
    assert_int_equal(read.name_len, FILE_NAME_MAX);
    assert_false(ticket_read(&read, &keys, buf_slice(&token), NOW_MS + FILE_SEND_MAX_MS + 1));
    assert_false(ticket_read(&read, &other_keys, buf_slice(&token), NOW_MS));
    assert_false(upload_token_read(&list, &keys, buf_slice(&token), false));
    int64_t end_ms;
    assert_false(reader_token_read(&ref, &end_ms, &keys, buf_slice(&token)));
    buf_close(&token);
}

static void a_readers_token_ends_and_opens_no_page(void **state)
{
    struct session session = {.issued_s = 0};
    struct credential_ref ref = {.number = 5, .digest = {6}};
    struct buf token;
    (void)state;
    buf_init(&token, TOKEN_MAX);
    session_of_account(&session, &ref);
    reader_token_add(&token, &keys, &session, NOW_MS);
    ref.number = 0;
    int64_t end_ms;
    assert_true(reader_token_read(&ref, &end_ms, &keys, buf_slice(&token)));
    assert_int_equal(ref.number, 5);
    assert_int_equal(end_ms, NOW_MS + INT64_C(1000) * READER_TOKEN_S);
    assert_false(token_read_session(&session, &keys, buf_slice(&token), NOW_MS / 1000));
    buf_close(&token);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_ticket_ends_after_a_day_and_is_no_other_token),
        cmocka_unit_test(a_readers_token_ends_and_opens_no_page)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
