/* What a released kind accepts must never change. This compares the declared bodies with the reader
 * and writer of release 0.4.0, on generated and mutated bodies.
 */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/text.h"
#include "declared.h"

enum { BODIES = 1000 * 1000 };

/* ---- the released reader ---- */

static bool take_number(struct slice *rest, uint64_t *number)
{
    return slice_to_u64(slice_cut(rest, ' '), number);
}

static bool take_time(struct slice *rest, int64_t *ms)
{
    uint64_t number = 0;
    if (!take_number(rest, &number) || number > AT_MS_MAX) return false;
    *ms = (int64_t)number;
    return true;
}

static bool take_hex(struct slice *rest, void *bytes, size_t size)
{
    return slice_to_bytes(slice_cut(rest, ' '), bytes, size);
}

static bool take_line(struct account_body *body, struct slice rest, size_t max)
{
    body->text = rest;
    return rest.len > 0 && rest.len <= max && text_valid(rest) && !text_has_controls(rest) &&
           slice_find(rest, '\n') == rest.len;
}

static bool read_created(struct account_body *body, struct slice rest)
{
    struct slice role = slice_cut(&rest, ' ');
    if (slice_is(role, role_names[ROLE_BOT])) {
        body->role = ROLE_BOT;
        return take_time(&rest, &body->created_ms) && take_line(body, rest, BOT_NAME_MAX);
    }
    if (!role_read(&body->role, role)) return false;
    return rest.len == 0 || (take_hex(&rest, &body->inviter, sizeof body->inviter) &&
                             slice_to_u64(rest, &body->number) && body->number != 0);
}

static bool read_session(struct account_body *body, struct slice rest)
{
    struct credential *session = &body->credential;
    struct slice way = slice_cut(&rest, ' ');
    while (session->way < WAYS && !slice_is(way, way_names[session->way]))
        session->way++;
    if (session->way == WAYS || !take_number(&rest, &body->number)) return false;
    if (!take_line(body, rest, CLIENT_MAX)) return false;
    memcpy(session->client, rest.at, rest.len);
    return true;
}

static bool read_credential(struct account_body *body, enum credential_kind kind, struct slice rest)
{
    struct credential *credential = &body->credential;
    uint64_t uses = 0;
    credential->kind = kind;
    if (!take_hex(&rest, credential->digest, sizeof credential->digest)) return false;
    if (kind == CREDENTIAL_TOKEN) {
        if (slice_is(rest, "write")) credential->scope = SCOPE_WRITE;
        if (slice_is(rest, "read")) credential->scope = SCOPE_READ;
        return rest.len == 0 || credential->scope != SCOPE_UNKNOWN;
    }
    if (!take_hex(&rest, credential->cluster, sizeof credential->cluster)) return false;
    if (kind == CREDENTIAL_SESSION) return read_session(body, rest);
    if (!take_time(&rest, &credential->ends_ms)) return false;
    if (kind == CREDENTIAL_RESET_LINK) return rest.len == 0;
    if (!take_number(&rest, &uses) || uses == 0 || uses > INVITATION_USES_MAX) return false;
    credential->uses_left = (uint32_t)uses;
    return role_read(&credential->role, rest);
}

static bool read_notifications(struct account_body *body, enum event_kind kind, struct slice rest)
{
    struct notify_choices choices;
    struct subscription subscription;
    uint8_t key[PUSH_PRIVATE_SIZE];
    if (kind == EVENT_PUSH_SUBSCRIBED && !take_number(&rest, &body->number)) return false;
    body->text = rest;
    if (kind == EVENT_PUSH_SUBSCRIBED) return subscription_read(&subscription, rest);
    return kind == EVENT_PUSH_KEY_MADE ? slice_to_bytes(rest, key, sizeof key)
                                       : notify_choices_read(&choices, rest);
}

static bool read_status(struct account_body *body, struct slice rest)
{
    uint64_t ends_ms;
    if (rest.len == 0) return true;
    if (!take_number(&rest, &ends_ms) || ends_ms > AT_MS_MAX) return false;
    body->ends_ms = (int64_t)ends_ms;
    return take_line(body, rest, PERSON_STATUS_MAX);
}

static bool read_code(struct account_body *body, bool has_seed, struct slice rest)
{
    uint8_t seed[FACTOR_SEED_SIZE];
    if (!take_number(&rest, &body->number) || !take_number(&rest, &body->step)) return false;
    body->text = rest;
    return has_seed ? slice_to_bytes(rest, seed, sizeof seed) : rest.len == 0;
}

static bool read_contact(struct account_body *body, struct slice rest)
{
    body->email = slice_cut(&rest, ' ');
    return (body->email.len == 0 || email_is_valid(body->email)) &&
           (rest.len == 0 || take_line(body, rest, NAME_MAX_BYTES));
}

static bool released_read(struct account_body *body, enum event_kind kind, struct slice text)
{
    *body = (struct account_body){.role = ROLE_MEMBER};
    switch ((int)kind) {
    case EVENT_ACCOUNT_CREATED: return read_created(body, text);
    case EVENT_LOGIN_SET: return take_line(body, text, LOGIN_MAX) && login_is_valid(text);
    case EVENT_NAME_SET: return take_line(body, text, NAME_MAX_BYTES) && !text_blank(text);
    case EVENT_TEAM_NAMED: return text.len == 0 || take_line(body, text, NAME_MAX_BYTES);
    case EVENT_STATUS_SET: return read_status(body, text);
    case EVENT_SLACK_USER_SET: return take_line(body, text, SLACK_ID_MAX);
    case EVENT_CONTACT_SET: return read_contact(body, text);
    case EVENT_ROLE_SET: return role_read(&body->role, text);
    case EVENT_SIGN_IN_RULE_SET: return rule_read(&body->rule, text);
    case EVENT_FACTOR_SET:
    case EVENT_CODE_USED: return read_code(body, kind == EVENT_FACTOR_SET, text);
    case EVENT_PASSWORD_SET:
    case EVENT_IDENTITY_LINKED:
        return take_number(&text, &body->number) && take_line(body, text, PASSWORD_HASH_MAX);
    case EVENT_TOKEN_SET: return read_credential(body, CREDENTIAL_TOKEN, text);
    case EVENT_SESSION_BEGAN: return read_credential(body, CREDENTIAL_SESSION, text);
    case EVENT_INVITATION_MADE: return read_credential(body, CREDENTIAL_INVITATION, text);
    case EVENT_RESET_LINK_MADE: return read_credential(body, CREDENTIAL_RESET_LINK, text);
    case EVENT_SESSION_RENEWED:
    case EVENT_PUSH_ENDED:
    case EVENT_CREDENTIAL_ENDED: return slice_to_u64(text, &body->number);
    case EVENT_NOTIFICATIONS_SET:
    case EVENT_PUSH_KEY_MADE:
    case EVENT_PUSH_SUBSCRIBED: return read_notifications(body, kind, text);
    default: return text.len == 0;
    }
}

/* ---- the released writer ---- */

static void add_created(struct buf *out, const struct account_body *body)
{
    buf_add(out, slice_from(role_names[body->role]));
    if (body->role == ROLE_BOT) {
        buf_printf(out, " %" PRId64 " ", body->created_ms);
        buf_add(out, body->text);
    } else if (body->number != 0) {
        buf_add_char(out, ' ');
        buf_add_hex(out, &body->inviter, sizeof body->inviter);
        buf_printf(out, " %" PRIu64, body->number);
    }
}

static void add_credential(struct buf *out, enum event_kind kind, const struct account_body *body)
{
    const struct credential *credential = &body->credential;
    buf_add_hex(out, credential->digest, sizeof credential->digest);
    if (credential->scope != SCOPE_UNKNOWN)
        buf_add(out, slice_from(credential->scope == SCOPE_READ ? " read" : " write"));
    if (kind == EVENT_TOKEN_SET) return;
    buf_add_char(out, ' ');
    buf_add_hex(out, credential->cluster, sizeof credential->cluster);
    if (kind == EVENT_SESSION_BEGAN)
        buf_printf(out, " %s %" PRIu64 " %s", way_names[credential->way], body->number,
                   credential->client);
    else
        buf_printf(out, " %" PRId64, credential->ends_ms);
    if (kind == EVENT_INVITATION_MADE)
        buf_printf(out, " %" PRIu32 " %s", credential->uses_left, role_names[credential->role]);
}

static void released_add(struct buf *out, enum event_kind kind, const struct account_body *body)
{
    switch ((int)kind) {
    case EVENT_ACCOUNT_CREATED: add_created(out, body); break;
    case EVENT_LOGIN_SET:
    case EVENT_NOTIFICATIONS_SET:
    case EVENT_PUSH_KEY_MADE:
    case EVENT_TEAM_NAMED:
    case EVENT_SLACK_USER_SET:
    case EVENT_NAME_SET: buf_add(out, body->text); break;
    case EVENT_CONTACT_SET:
        buf_add(out, body->email);
        if (body->text.len > 0) buf_add_char(out, ' ');
        buf_add(out, body->text);
        break;
    case EVENT_STATUS_SET:
        if (body->text.len > 0) buf_printf(out, "%" PRId64 " ", body->ends_ms);
        buf_add(out, body->text);
        break;
    case EVENT_ROLE_SET: buf_add(out, slice_from(role_names[body->role])); break;
    case EVENT_SIGN_IN_RULE_SET: buf_add(out, slice_from(rule_names[body->rule])); break;
    case EVENT_FACTOR_SET:
    case EVENT_CODE_USED:
        buf_printf(out, "%" PRIu64 " %" PRIu64, body->number, body->step);
        if (kind == EVENT_FACTOR_SET) buf_printf(out, " %.*s", (int)body->text.len, body->text.at);
        break;
    case EVENT_PASSWORD_SET:
    case EVENT_PUSH_SUBSCRIBED:
    case EVENT_IDENTITY_LINKED:
        buf_printf(out, "%" PRIu64 " ", body->number);
        buf_add(out, body->text);
        break;
    case EVENT_TOKEN_SET:
    case EVENT_SESSION_BEGAN:
    case EVENT_INVITATION_MADE:
    case EVENT_RESET_LINK_MADE: add_credential(out, kind, body); break;
    case EVENT_SESSION_RENEWED:
    case EVENT_PUSH_ENDED:
    case EVENT_CREDENTIAL_ENDED: buf_add_u64(out, body->number); break;
    default: break;
    }
}

/* ---- comparing ---- */

static uint64_t random_state = 1;

static size_t draw(size_t below)
{
    return (size_t)declared_draw(&random_state, below);
}

static enum event_kind some_kind(void)
{
    for (;;) {
        enum event_kind kind = (enum event_kind)draw(EVENT_KINDS);
        if (is_account_kind(kind) && event_kinds[kind].format < FORMAT_PROPERTIES) return kind;
    }
}

/* Replaces a few bytes, a word or the rest. */
static void mutate(struct buf *body)
{
    static const char *const pieces[] = {"",
                                         "",
                                         " ",
                                         "  ",
                                         "0",
                                         "1",
                                         "a",
                                         "A",
                                         "-",
                                         "@",
                                         "\n",
                                         "\t",
                                         "\x7f",
                                         "\xc3",
                                         "\u00e9",
                                         "\u00a0",
                                         "bot",
                                         "operator",
                                         "admin",
                                         "read",
                                         "10001",
                                         "4294967297",
                                         "253402300800000",
                                         "18446744073709551615",
                                         "18446744073709551616"};
    LOCAL_BUF(rest, body->len + 1);
    size_t at = draw(3) == 0 ? body->len : draw(body->len + 1), how = draw(4);
    while (how == 0 && at > 0 && body->at[at - 1] != ' ')
        at--;
    struct slice after = slice_skip(buf_slice(body), at);
    if (how != 1) buf_add(&rest, slice_skip(after, how == 0 ? slice_find(after, ' ') : draw(3)));
    buf_truncate(body, at);
    const char *piece = pieces[draw(sizeof pieces / sizeof *pieces)];
    for (size_t count = draw(8) == 0 ? draw(256) : 1; count > 0; count--)
        buf_add(body, slice_from(piece));
    buf_add(body, buf_slice(&rest));
}

/* Each writer gets the other reader's values. Returns whether the body is valid. */
static bool compare(enum event_kind kind, struct slice text)
{
    struct account_body released, declared;
    bool is_valid = released_read(&released, kind, text);
    if (account_body_read(&declared, kind, text) != is_valid)
        fail_msg("%s: '%.*s'", event_kinds[kind].type.at, (int)text.len, text.at);
    if (!is_valid) return false;
    LOCAL_BUF(expected, ACCOUNT_BODY_MAX);
    LOCAL_BUF(read, ACCOUNT_BODY_MAX);
    LOCAL_BUF(written, ACCOUNT_BODY_MAX);
    released_add(&expected, kind, &released);
    released_add(&read, kind, &declared);
    account_body_add(&written, kind, &released);
    assert_true(slice_equal(buf_slice(&read), buf_slice(&expected)));
    assert_true(slice_equal(buf_slice(&written), buf_slice(&expected)));
    assert_int_equal(declared.credential.kind, released.credential.kind);
    return true;
}

static void old_and_new_readers_agree(void **state)
{
    unsigned valid = 0;
    LOCAL_BUF(body, 16 * ACCOUNT_BODY_MAX);
    (void)state;
    for (unsigned i = 0; i < BODIES / 4; i++) {
        enum event_kind kind = some_kind();
        buf_reset(&body);
        declared_add_body(&body, kind, draw(100), &random_state);
        assert_true(compare(kind, buf_slice(&body)));
        valid += 1u + compare(some_kind(), buf_slice(&body));
        for (int round = 0; round < 2; round++) {
            mutate(&body);
            valid += compare(kind, buf_slice(&body));
        }
    }
    print_message("%u of %d bodies were valid\n", valid, BODIES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(old_and_new_readers_agree)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
