#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chat/accounts/token.h"

enum { NOW_S = 1764000000, DAY_S = 24 * 3600 };

static const struct token_keys keys = {
    .secrets = {SLICE("one secret of at least 32 bytes..."), {NULL, 0}}};
static const struct token_keys others = {
    .secrets = {SLICE("another secret of 32 bytes or so.."), {NULL, 0}}};

static struct session ann(void)
{
    struct session who = {.issued_s = NOW_S, .principal.name_len = 4, .node_len = 5};
    memcpy(who.id, "0123456789abcdef", 16);
    memcpy(who.principal.name, "\xc3\x85nn", 4);
    memcpy(who.node, "tea-1", 5);
    session_derive(&who);
    return who;
}

static struct buf token;

static void make_session(const struct session *who, const struct token_keys *with)
{
    buf_reset(&token);
    token_add_session(&token, with, who);
}

static void a_session_token_returns_its_identity(void **state)
{
    struct session who = ann();
    struct session read;
    (void)state;
    make_session(&who, &keys);
    assert_true(token.len <= TOKEN_MAX);
    assert_true(token_read_session(&read, &keys, buf_slice(&token), NOW_S + 5));
    assert_memory_equal(read.id, who.id, 16);
    assert_memory_equal(read.csrf, who.csrf, 16);
    assert_memory_equal(read.principal.id.bytes, who.principal.id.bytes, 16);
    assert_int_equal(read.issued_s, NOW_S);
    assert_true(slice_is(session_name(&read), "\xc3\x85nn"));
    assert_int_equal(read.node_len, 5);
    assert_memory_equal(read.node, "tea-1", 5);
}

static void a_cookie_returns_its_identity_without_a_node(void **state)
{
    struct session who = ann();
    struct session read;
    (void)state;
    buf_reset(&token);
    token_add_cookie(&token, &keys, &who);
    assert_true(token_read_cookie(&read, &keys, buf_slice(&token), NOW_S));
    assert_memory_equal(read.id, who.id, 16);
    assert_true(slice_is(session_name(&read), "\xc3\x85nn"));
    assert_int_equal(read.node_len, 0);
}

static void the_longest_name_fits(void **state)
{
    struct session who = ann();
    struct session read;
    (void)state;
    who.principal.name_len = NAME_MAX_BYTES;
    who.node_len = NODE_NAME_MAX;
    for (size_t i = 0; i < NAME_MAX_BYTES; i += 4)
        memcpy(who.principal.name + i, "\xf0\x9f\xab\x96", 4);
    memset(who.node, 'y', NODE_NAME_MAX);
    make_session(&who, &keys);
    assert_true(token.len <= TOKEN_MAX);
    assert_true(token_read_session(&read, &keys, buf_slice(&token), NOW_S));
    assert_memory_equal(read.principal.name, who.principal.name, NAME_MAX_BYTES);
}

/* S-35 */
static void a_name_that_is_no_longer_valid_is_dropped(void **state)
{
    (void)state;
    static const struct {
        struct slice old, name;
    } cases[] = {{SLICE("Ann\xef\xb8\x8f"), SLICE("Ann")},
                 {SLICE("A\xcd\x8fnn\xe3\x85\xa4"), SLICE("Ann")},
                 {SLICE("\xe3\x85\xa4"), SLICE("")}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct session who = ann(), read;
        who.principal.name_len = (uint8_t)cases[i].old.len;
        memcpy(who.principal.name, cases[i].old.at, cases[i].old.len);
        make_session(&who, &keys);
        assert_true(token_read_session(&read, &keys, buf_slice(&token), NOW_S));
        assert_true(slice_equal(session_name(&read), cases[i].name));
        assert_memory_equal(&read.principal.id, &who.principal.id, sizeof who.principal.id);
    }
}

static void a_csrf_token_returns_its_id(void **state)
{
    struct session who = ann();
    uint8_t id[16];
    (void)state;
    buf_reset(&token);
    token_add_csrf(&token, &keys, who.csrf);
    assert_true(token_read_csrf(id, &keys, buf_slice(&token)));
    assert_memory_equal(id, who.csrf, 16);
}

static void one_kind_of_token_is_not_accepted_as_another(void **state)
{
    struct session who = ann();
    uint8_t id[16];
    (void)state;
    make_session(&who, &keys);
    assert_false(token_read_cookie(&who, &keys, buf_slice(&token), NOW_S));
    assert_false(token_read_csrf(id, &keys, buf_slice(&token)));
    buf_reset(&token);
    token_add_cookie(&token, &keys, &who);
    assert_false(token_read_session(&who, &keys, buf_slice(&token), NOW_S));
    buf_reset(&token);
    token_add_csrf(&token, &keys, who.csrf);
    assert_false(token_read_session(&who, &keys, buf_slice(&token), NOW_S));
}

static void one_wrong_bit_anywhere_is_noticed(void **state)
{
    struct session who = ann();
    struct session read;
    uint8_t id[16];
    (void)state;
    make_session(&who, &keys);
    for (size_t i = 0; i < token.len * 8; i++) {
        token.at[i / 8] = (char)(token.at[i / 8] ^ (1 << (i % 8)));
        assert_false(token_read_session(&read, &keys, buf_slice(&token), NOW_S));
        token.at[i / 8] = (char)(token.at[i / 8] ^ (1 << (i % 8)));
    }
    assert_true(token_read_session(&read, &keys, buf_slice(&token), NOW_S));
    buf_reset(&token);
    token_add_csrf(&token, &keys, who.csrf);
    for (size_t i = 0; i < token.len * 8; i++) {
        token.at[i / 8] = (char)(token.at[i / 8] ^ (1 << (i % 8)));
        assert_false(token_read_csrf(id, &keys, buf_slice(&token)));
        token.at[i / 8] = (char)(token.at[i / 8] ^ (1 << (i % 8)));
    }
}

static void no_part_of_a_token_is_valid(void **state)
{
    struct session who = ann();
    struct session read;
    (void)state;
    make_session(&who, &keys);
    for (size_t len = 0; len < token.len; len++)
        assert_false(token_read_session(&read, &keys, slice_first(buf_slice(&token), len), NOW_S));
    buf_add_char(&token, 'A');
    assert_false(token_read_session(&read, &keys, buf_slice(&token), NOW_S));
    while (token.len <= TOKEN_MAX)
        buf_add_char(&token, 'A');
    assert_false(token_read_session(&read, &keys, buf_slice(&token), NOW_S));
}

static void an_old_secret_is_accepted_until_it_is_removed(void **state)
{
    struct session who = ann();
    struct session read;
    struct token_keys both = {.secrets = {others.secrets[0], keys.secrets[0]}};
    (void)state;
    make_session(&who, &keys);
    assert_true(token_read_session(&read, &both, buf_slice(&token), NOW_S));
    assert_memory_equal(read.csrf, who.csrf, 16);
    assert_memory_equal(read.principal.id.bytes, who.principal.id.bytes, 16);
    assert_false(token_read_session(&read, &others, buf_slice(&token), NOW_S));
    make_session(&who, &both); /* the first secret signs */
    assert_true(token_read_session(&read, &others, buf_slice(&token), NOW_S));
}

static void precomputed_keys_give_the_same_signatures(void **state)
{
    struct session who = ann();
    struct session read;
    struct token_codes codes;
    struct token_keys both = {.secrets = {others.secrets[0], keys.secrets[0]}, .codes = &codes};
    (void)state;
    token_codes_make(&codes, &both);
    make_session(&who, &both);
    assert_true(token_read_session(&read, &others, buf_slice(&token), NOW_S));
    make_session(&who, &keys);
    assert_true(token_read_session(&read, &both, buf_slice(&token), NOW_S));
    assert_false(token_read_cookie(&read, &both, buf_slice(&token), NOW_S));
}

static void tokens_expire(void **state)
{
    struct session who = ann();
    struct session read;
    (void)state;
    make_session(&who, &keys);
    struct slice text = buf_slice(&token);
    assert_true(token_read_session(&read, &keys, text, NOW_S + TOKEN_AGE_MAX_S));
    assert_false(token_read_session(&read, &keys, text, NOW_S + TOKEN_AGE_MAX_S + 1));
    assert_true(token_read_session(&read, &keys, text, NOW_S - DAY_S));
    assert_false(token_read_session(&read, &keys, text, NOW_S - DAY_S - 1));
    buf_reset(&token);
    token_add_cookie(&token, &keys, &who);
    assert_true(token_read_cookie(&read, &keys, buf_slice(&token), NOW_S + COOKIE_AGE_S));
    assert_false(token_read_cookie(&read, &keys, buf_slice(&token), NOW_S + COOKIE_AGE_S + 1));
}

static void ids_are_derived_from_the_session_and_do_not_reveal_it(void **state)
{
    struct session one = ann();
    struct session two = ann();
    (void)state;
    session_derive(&two);
    assert_memory_equal(one.csrf, two.csrf, 16);
    assert_memory_not_equal(one.csrf, one.id, 16);
    assert_memory_not_equal(one.csrf, one.principal.id.bytes, 16);
    two.id[0] ^= 1;
    session_derive(&two);
    assert_memory_not_equal(one.csrf, two.csrf, 16);
    assert_memory_not_equal(one.principal.id.bytes, two.principal.id.bytes, 16);
}

static int close_token(void **state)
{
    (void)state;
    buf_close(&token);
    return 0;
}

static void pages_of_a_login_share_all_ids_but_the_sessions(void **state)
{
    struct session one, two, other, read;
    (void)state;
    session_of_login(&one, slice_of("kari"));
    session_of_login(&two, slice_of("kari"));
    session_of_login(&other, slice_of("Kari"));
    assert_memory_equal(one.csrf, two.csrf, 16);
    assert_memory_equal(one.principal.id.bytes, two.principal.id.bytes, 16);
    assert_memory_not_equal(one.id, two.id, 16); /* the style's nonce depends on it */
    assert_memory_not_equal(one.csrf, other.csrf, 16);
    assert_memory_not_equal(one.principal.id.bytes, other.principal.id.bytes, 16);

    two.issued_s = NOW_S;
    make_session(&two, &keys);
    assert_true(token_read_session(&read, &keys, buf_slice(&token), NOW_S));
    assert_true(session_is_login(read.id) && session_is_login(read.csrf));
    assert_memory_equal(read.csrf, one.csrf, 16);
    assert_memory_equal(read.principal.id.bytes, one.principal.id.bytes, 16);
}

static void tokens_of_an_account_only_name_its_session(void **state)
{
    const struct credential_ref ref = {
        .account = {{[15] = 1}}, .number = UINT64_C(1) << 40, .digest = {[15] = 2}};
    struct session who = ann(), read[2], other = ann();
    (void)state;
    session_of_account(&who, &ref);
    who.principal.is_admin = true;
    who.principal.name_len = 1;
    make_session(&who, &keys);
    assert_true(token_read_session(&read[0], &keys, buf_slice(&token), NOW_S));
    buf_reset(&token);
    token_add_cookie(&token, &keys, &who);
    assert_true(token_read_cookie(&read[1], &keys, buf_slice(&token), NOW_S));
    for (size_t i = 0; i < 2; i++) {
        struct credential_ref named = session_ref(&read[i]);
        assert_memory_equal(&named, &ref, sizeof ref);
        assert_int_equal(read[i].principal.kind, PRINCIPAL_ACCOUNT);
        assert_true(read[i].principal.name_len == 0 && !read[i].principal.is_admin);
        assert_memory_equal(read[i].csrf, who.csrf, 16);
    }
    /* Browsers keep drafts under the csrf id. */
    session_of_account(&other, &(struct credential_ref){.account = ref.account, .number = 7});
    assert_memory_equal(other.csrf, who.csrf, 16);
    session_of_account(&other, &(struct credential_ref){.number = 7});
    assert_memory_not_equal(other.csrf, who.csrf, 16);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_session_token_returns_its_identity),
        cmocka_unit_test(a_cookie_returns_its_identity_without_a_node),
        cmocka_unit_test(the_longest_name_fits),
        cmocka_unit_test(a_name_that_is_no_longer_valid_is_dropped),
        cmocka_unit_test(a_csrf_token_returns_its_id),
        cmocka_unit_test(one_kind_of_token_is_not_accepted_as_another),
        cmocka_unit_test(one_wrong_bit_anywhere_is_noticed),
        cmocka_unit_test(no_part_of_a_token_is_valid),
        cmocka_unit_test(an_old_secret_is_accepted_until_it_is_removed),
        cmocka_unit_test(precomputed_keys_give_the_same_signatures),
        cmocka_unit_test(tokens_expire),
        cmocka_unit_test(pages_of_a_login_share_all_ids_but_the_sessions),
        cmocka_unit_test(ids_are_derived_from_the_session_and_do_not_reveal_it),
        cmocka_unit_test(tokens_of_an_account_only_name_its_session),
    };
    buf_init(&token, 4096);
    return cmocka_run_group_tests(tests, NULL, close_token);
}
