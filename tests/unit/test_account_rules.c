/* People's accounts: who may change them, and which credentials are valid afterwards. */
#include <inttypes.h>

#include "account_fixture.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/all_accounts.h"
#include "declared.h"

#define EXPECT(rejection, ...)                                          \
    assert_string_equal(chat_rejection_code(act(fixture, __VA_ARGS__)), \
                        chat_rejection_code(rejection))

static int setup(void **state)
{
    int rv = store_setup(state);
    if (rv == 0) begin_team(*state);
    return rv;
}

#define TEAM_TEST(test) cmocka_unit_test_setup_teardown(test, setup, store_teardown)

static bool accepts(const struct directory *directory, unsigned person, uint64_t number)
{
    struct buf token;
    struct credential_ref ref;
    const struct account *account;
    buf_init(&token, 2 * CREDENTIAL_TOKEN_LEN);
    add_token_of(&token, person, number);
    assert_true(credential_token_read(&ref, buf_slice(&token)));
    assert_int_equal(ref.number, number);
    buf_close(&token);
    return directory_find(directory, &ref, &account) != NULL;
}

static bool is_valid(const struct fixture *fixture, unsigned person, uint64_t number)
{
    struct directory directory = directory_of(&fixture->chat);
    return accepts(&directory, person, number);
}

static uint64_t proof_of(const struct fixture *fixture, unsigned person)
{
    return account_of_person(&fixture->chat, person)->proof_number;
}

static const char *proved_by(uint64_t proof)
{
    return body_of("%" PRIu64 " something new", proof);
}

static const char *naming(uint64_t number)
{
    return body_of("%" PRIu64, number);
}

static uint64_t invite(struct fixture *fixture, unsigned by, unsigned uses)
{
    return must_act(fixture, by, EVENT_INVITATION_MADE, by,
                    invitation_body(fixture, team_ms + DAY_IN_MS, uses, "member"));
}

static uint64_t make_reset_link(struct fixture *fixture, unsigned by, unsigned person)
{
    return must_act(fixture, by, EVENT_RESET_LINK_MADE, person,
                    reset_body(fixture, team_ms + DAY_IN_MS));
}

/* ---- who may send what ---- */

/* A body that the subject's owner, or else an administrator, could send. */
static const char *good_body(const struct fixture *fixture, enum event_kind kind, unsigned subject,
                             uint64_t session)
{
    switch ((int)kind) {
    case EVENT_ACCOUNT_CREATED:
    case EVENT_ROLE_SET: return "admin";
    case EVENT_LOGIN_SET:
    case EVENT_NAME_SET:
    case EVENT_SLACK_USER_SET:
    case EVENT_MESSAGE_SENT: return "fresh";
    case EVENT_PASSWORD_SET:
    case EVENT_IDENTITY_LINKED: return proved_by(proof_of(fixture, subject));
    case EVENT_TOKEN_SET: return token_body(fixture);
    case EVENT_SESSION_BEGAN:
        return session_body(fixture, "password", proof_of(fixture, subject), "x");
    case EVENT_INVITATION_MADE: return invitation_body(fixture, LATER_MS, 1, "admin");
    case EVENT_RESET_LINK_MADE: return reset_body(fixture, LATER_MS);
    case EVENT_SIGN_IN_RULE_SET: return "provider";
    case EVENT_FACTOR_SET: return body_of("%" PRIu64 " 1 %040d", proof_of(fixture, subject), 1);
    case EVENT_CODE_USED: return body_of("%" PRIu64 " 2", proof_of(fixture, subject));
    default: break;
    }
    uint64_t random = kind;
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    declared_add_body(&body, kind, session, &random);
    return body.len == 0 ? "" : body_of("%.*s", (int)body.len, body.at);
}

static void an_open_cluster_has_no_people(void **state)
{
    struct fixture *fixture = *state;
    EXPECT(CHAT_ACCOUNTS_OFF, OPERATOR, EVENT_ACCOUNT_CREATED, KARI, "admin");
    EXPECT(CHAT_NAME_INVALID, KARI, EVENT_ACCOUNT_CREATED, KARI, "member");
    EXPECT(CHAT_NAME_INVALID, KARI, EVENT_MESSAGE_SENT, KARI, "without a name");
    EXPECT(CHAT_ACCOUNT_EXISTS, OPERATOR, EVENT_ACCOUNTS_ENABLED, KARI, "");
    assert_false(accounts_enabled(fixture->chat.accounts));
    begin_team(fixture);
    EXPECT(CHAT_ACCOUNT_EXISTS, OPERATOR, EVENT_ACCOUNTS_ENABLED, OPERATOR, "");
}

static void only_an_active_account_can_send(void **state)
{
    struct fixture *fixture = *state;
    struct command named = {
        .room = slice_of("tea"), .sender = slice_of("Ann"), .text = slice_of("hi")};
    assert_int_equal(chat_judge(&fixture->chat, &named), CHAT_SIGNED_OUT);
    named.sender_id = id_of_person(OLA); /* a page from before its visitor joined */
    assert_int_equal(chat_judge(&fixture->chat, &named), CHAT_SIGNED_OUT);
    EXPECT(CHAT_SIGNED_OUT, PER, EVENT_MESSAGE_SENT, PER, "hi");

    add_person(fixture, PER, "admin", "per");
    uint64_t session = sign_in(fixture, PER, "x");
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, PER, "");
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++)
        if (is_account_kind(kind) || kind == EVENT_MESSAGE_SENT)
            EXPECT(CHAT_DEACTIVATED, PER, kind, PER, good_body(fixture, kind, PER, session));
    EXPECT(CHAT_DEACTIVATED, KARI, EVENT_RESET_LINK_MADE, PER, reset_body(fixture, LATER_MS));
    must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, PER, "");
    must_act(fixture, PER, EVENT_MESSAGE_SENT, PER, "back again");

    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, PER, "");
    EXPECT(CHAT_DEACTIVATED, PER, EVENT_MESSAGE_SENT, PER, "hi");
    EXPECT(CHAT_NO_ACCOUNT, KARI, EVENT_ACCOUNT_ACTIVATED, PER, "");
    EXPECT(CHAT_ACCOUNT_EXISTS, KARI, EVENT_ACCOUNT_CREATED, PER, "member");
}

static void a_member_changes_no_other_account_and_gains_no_role(void **state)
{
    struct fixture *fixture = *state;
    uint64_t session = sign_in(fixture, KARI, "x");
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++) {
        if (!is_account_kind(kind)) continue;
        EXPECT(CHAT_FORBIDDEN, OLA, kind, KARI, good_body(fixture, kind, KARI, session));
        if (event_kinds[kind].author != BY_OWNER)
            EXPECT(CHAT_FORBIDDEN, OLA, kind, OLA, good_body(fixture, kind, OLA, 0));
    }
    EXPECT(CHAT_FORBIDDEN, OLA, EVENT_ROLE_SET, OLA, "admin");
    EXPECT(CHAT_FORBIDDEN, OLA, EVENT_ACCOUNT_CREATED, PER, "member");
    EXPECT(CHAT_FORBIDDEN, OLA, EVENT_ACCOUNT_CREATED, PER, "bot 1 alarm");
    EXPECT(CHAT_ACCOUNT_EXISTS, OLA, EVENT_ACCOUNT_CREATED, OLA, "admin");
    EXPECT(CHAT_NO_CREDENTIAL, OLA, EVENT_CREDENTIAL_ENDED, OLA, naming(session));
    EXPECT(CHAT_ACCOUNT_EXISTS, OLA, EVENT_LOGIN_SET, OLA, "another");

    /* A node may let in a stranger whom a provider has named, but only as a member. */
    EXPECT(CHAT_FORBIDDEN, PER, EVENT_ACCOUNT_CREATED, PER, "admin");
    EXPECT(CHAT_FORBIDDEN, PER, EVENT_ACCOUNT_CREATED, PER, "bot 1 alarm");
    EXPECT(CHAT_FORBIDDEN, PER, EVENT_ACCOUNT_CREATED, LISA, "member");
    EXPECT(CHAT_ACCEPTED, PER, EVENT_ACCOUNT_CREATED, PER, "member");
    assert_true(account_of_person(&fixture->chat, PER)->is_admitted);
}

static void an_administrator_gets_no_credential_of_another_account(void **state)
{
    static const enum event_kind kinds[] = {EVENT_PASSWORD_SET, EVENT_IDENTITY_LINKED,
                                            EVENT_TOKEN_SET, EVENT_SESSION_BEGAN,
                                            EVENT_INVITATION_MADE};
    struct fixture *fixture = *state;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        EXPECT(CHAT_FORBIDDEN, KARI, kinds[i], OLA, good_body(fixture, kinds[i], OLA, 0));
    EXPECT(CHAT_NO_ACCOUNT, KARI, EVENT_ACCOUNT_DEACTIVATED, OPERATOR, "");
    EXPECT(CHAT_NO_ACCOUNT, KARI, EVENT_RESET_LINK_MADE, OPERATOR, reset_body(fixture, LATER_MS));
    EXPECT(CHAT_BOT_EXISTS, KARI, EVENT_ACCOUNT_CREATED, OLA, "bot 1 alarm");
}

static void the_last_administrator_stays(void **state)
{
    struct fixture *fixture = *state;
    must_act(fixture, OPERATOR, EVENT_ACCOUNT_CREATED, PER, "admin"); /* who cannot sign in yet */
    add_person(fixture, LISA, "admin", "lisa");
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, LISA, "");
    for (unsigned by = OPERATOR; by <= KARI; by++) {
        EXPECT(CHAT_LAST_ADMIN, by, EVENT_ACCOUNT_DEACTIVATED, KARI, "");
        EXPECT(CHAT_LAST_ADMIN, by, EVENT_ACCOUNT_ERASED, KARI, "");
        EXPECT(CHAT_LAST_ADMIN, by, EVENT_ROLE_SET, KARI, "member");
    }
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
    must_act(fixture, OLA, EVENT_ROLE_SET, KARI, "member");
    EXPECT(CHAT_FORBIDDEN, KARI, EVENT_ROLE_SET, OLA, "member");
    EXPECT(CHAT_LAST_ADMIN, OLA, EVENT_ACCOUNT_DEACTIVATED, OLA, "");
}

static void the_number_of_accounts_is_limited(void **state)
{
    struct fixture *fixture = *state;
    for (unsigned i = 0; accounts_count(fixture->chat.accounts) < ACCOUNTS_MAX - 1; i++) {
        struct shared *bytes = shared_new(sizeof(struct account));
        /* Rising ids, so that the table only grows at its end. */
        *(struct account *)(void *)bytes->bytes =
            (struct account){.id = {{0xff, (uint8_t)(i >> 8), (uint8_t)i}}};
        accounts_put(&fixture->chat.accounts, bytes);
    }
    EXPECT(CHAT_ACCEPTED, KARI, EVENT_ACCOUNT_CREATED, PER, "member");
    EXPECT(CHAT_ACCOUNTS_FULL, KARI, EVENT_ACCOUNT_CREATED, LISA, "member");
}

/* ---- links ---- */

static void an_invitation_has_its_uses_its_role_and_its_end(void **state)
{
    struct fixture *fixture = *state;
    uint64_t twice = invite(fixture, KARI, 2), once = invite(fixture, KARI, 1);
    uint64_t session = sign_in(fixture, KARI, "x");
    EXPECT(CHAT_LINK_INVALID, 10, EVENT_ACCOUNT_CREATED, 10, joining_body("admin", KARI, twice));
    EXPECT(CHAT_LINK_INVALID, 10, EVENT_ACCOUNT_CREATED, 10, joining_body("member", OLA, twice));
    EXPECT(CHAT_LINK_INVALID, 10, EVENT_ACCOUNT_CREATED, 10, joining_body("member", KARI, session));
    for (unsigned person = 10; person <= 12; person++)
        EXPECT(person < 12 ? CHAT_ACCEPTED : CHAT_LINK_USED, person, EVENT_ACCOUNT_CREATED, person,
               joining_body("member", KARI, twice));
    team_ms += DAY_IN_MS;
    assert_false(is_valid(fixture, KARI, once));
    EXPECT(CHAT_LINK_INVALID, 12, EVENT_ACCOUNT_CREATED, 12, joining_body("member", KARI, once));
    team_ms--;
    EXPECT(CHAT_ACCEPTED, 12, EVENT_ACCOUNT_CREATED, 12, joining_body("member", KARI, once));
    assert_false(account_of_person(&fixture->chat, 12)->is_admitted);
}

static void links_end_with_their_makers_role(void **state)
{
    static const enum event_kind kinds[] = {EVENT_ROLE_SET, EVENT_ACCOUNT_DEACTIVATED,
                                            EVENT_ACCOUNT_ERASED};
    struct fixture *fixture = *state;
    for (unsigned i = 0; i < 3; i++) {
        unsigned admin = 10 + i;
        add_person(fixture, admin, "admin", i == 0 ? "a" : i == 1 ? "b" : "c");
        uint64_t invitation = invite(fixture, admin, 1),
                 link = make_reset_link(fixture, admin, OLA);
        assert_true(is_valid(fixture, admin, invitation) && is_valid(fixture, OLA, link));
        must_act(fixture, KARI, kinds[i], admin, i == 0 ? "member" : "");
        assert_false(is_valid(fixture, admin, invitation) || is_valid(fixture, OLA, link));
        EXPECT(CHAT_LINK_INVALID, PER, EVENT_ACCOUNT_CREATED, PER,
               joining_body("member", admin, invitation));
        EXPECT(CHAT_PROOF_REPLACED, OLA, EVENT_PASSWORD_SET, OLA, proved_by(link));
    }
}

static void only_invitations_that_can_be_used_count_towards_the_limit(void **state)
{
    struct fixture *fixture = *state;
    uint64_t first = fixture->count + 1;
    for (unsigned i = 0; i < INVITATIONS_MAX; i++)
        invite(fixture, KARI, 1);
    EXPECT(CHAT_INVITATIONS_FULL, KARI, EVENT_INVITATION_MADE, KARI,
           invitation_body(fixture, LATER_MS, 1, "member"));
    must_act(fixture, OPERATOR, EVENT_CREDENTIAL_ENDED, KARI, naming(first));
    EXPECT(CHAT_LINK_INVALID, PER, EVENT_ACCOUNT_CREATED, PER, joining_body("member", KARI, first));
    invite(fixture, KARI, 1);

    /* No list shows an invitation that is used up, so nobody could revoke it. */
    must_act(fixture, PER, EVENT_ACCOUNT_CREATED, PER, joining_body("member", KARI, first + 5));
    invite(fixture, KARI, 1);
    assert_int_equal(account_of_person(&fixture->chat, KARI)->credentials_count, INVITATIONS_MAX);
    assert_true(is_valid(fixture, KARI, first + 1));
    EXPECT(CHAT_INVITATIONS_FULL, KARI, EVENT_INVITATION_MADE, KARI,
           invitation_body(fixture, LATER_MS, 1, "member"));
    team_ms += DAY_IN_MS;
    invite(fixture, KARI, 1);
}

static void a_reset_link_works_once_and_expires(void **state)
{
    struct fixture *fixture = *state;
    uint64_t replaced = make_reset_link(fixture, KARI, OLA),
             link = make_reset_link(fixture, KARI, OLA);
    EXPECT(CHAT_PROOF_REPLACED, OLA, EVENT_PASSWORD_SET, OLA, proved_by(replaced));
    EXPECT(CHAT_PROOF_REPLACED, KARI, EVENT_PASSWORD_SET, KARI, proved_by(link));
    EXPECT(CHAT_PROOF_REPLACED, OLA, EVENT_SESSION_BEGAN, OLA,
           session_body(fixture, "password", link, "x"));
    team_ms += DAY_IN_MS;
    EXPECT(CHAT_PROOF_REPLACED, OLA, EVENT_PASSWORD_SET, OLA, proved_by(link));
    team_ms--;
    EXPECT(CHAT_ACCEPTED, OLA, EVENT_PASSWORD_SET, OLA, proved_by(link));
    EXPECT(CHAT_PROOF_REPLACED, OLA, EVENT_PASSWORD_SET, OLA, proved_by(link));
}

/* ---- passwords, sessions and tokens ---- */

static void a_replaced_password_proves_nothing(void **state)
{
    struct fixture *fixture = *state;
    uint64_t old = proof_of(fixture, OLA);
    must_act(fixture, OLA, EVENT_PASSWORD_SET, OLA, proved_by(old));
    const uint64_t wrong[] = {0, old, sign_in(fixture, OLA, "x")};
    for (size_t i = 0; i < 3; i++) {
        EXPECT(CHAT_PROOF_REPLACED, OLA, EVENT_SESSION_BEGAN, OLA,
               session_body(fixture, "password", wrong[i], "x"));
        EXPECT(CHAT_PROOF_REPLACED, OLA, EVENT_PASSWORD_SET, OLA, proved_by(wrong[i]));
        EXPECT(CHAT_PROOF_REPLACED, OLA, EVENT_IDENTITY_LINKED, OLA, proved_by(wrong[i]));
    }
}

static void a_reset_link_locks_the_password_until_it_is_used(void **state)
{
    struct fixture *fixture = *state;
    uint64_t link = make_reset_link(fixture, KARI, OLA);
    EXPECT(CHAT_PROOF_REPLACED, OLA, EVENT_SESSION_BEGAN, OLA,
           session_body(fixture, "password", proof_of(fixture, OLA), "x"));
    must_act(fixture, OLA, EVENT_PASSWORD_SET, OLA, proved_by(link));
    assert_true(is_valid(fixture, OLA, sign_in(fixture, OLA, "x")));
}

/* The command was planned before the lock, with the old password or a mailed link. */
static void a_locked_password_changes_nothing(void **state)
{
    static const enum event_kind kinds[] = {EVENT_FACTOR_SET, EVENT_PASSWORD_SET,
                                            EVENT_IDENTITY_LINKED};
    struct fixture *fixture = *state;
    team_format = FORMAT_MAIL - 1;
    make_reset_link(fixture, KARI, OLA);
    EXPECT(CHAT_ACCEPTED, OLA, EVENT_PASSWORD_SET, OLA, proved_by(proof_of(fixture, OLA)));
    team_format = FORMAT_MAIL;
    uint64_t link = make_reset_link(fixture, KARI, OLA);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        EXPECT(CHAT_PROOF_REPLACED, OLA, kinds[i], OLA, good_body(fixture, kinds[i], OLA, 0));
    EXPECT(CHAT_ACCEPTED, OLA, EVENT_PASSWORD_SET, OLA, proved_by(link));
}

static void each_event_ends_its_credentials(void **state)
{
    static const struct {
        enum event_kind kind;
        bool is_own;
        const char *left; /* of token, session and invitation */
    } cases[] = {{EVENT_NAME_SET, true, "tsi"},         {EVENT_TOKEN_SET, true, "-si"},
                 {EVENT_PASSWORD_SET, true, "t-i"},     {EVENT_IDENTITY_LINKED, true, "t-i"},
                 {EVENT_CREDENTIAL_ENDED, true, "t-i"}, {EVENT_ACCOUNT_DEACTIVATED, false, "---"},
                 {EVENT_RESET_LINK_MADE, false, "--i"}};
    struct fixture *fixture = *state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint64_t made[3];
        char left[] = "tsi";
        enum event_kind kind = cases[i].kind;
        must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
        made[0] = must_act(fixture, OLA, EVENT_TOKEN_SET, OLA, token_body(fixture));
        made[1] = sign_in(fixture, OLA, "x");
        made[2] = invite(fixture, OLA, 1);
        must_act(fixture, cases[i].is_own ? OLA : KARI, kind, OLA,
                 good_body(fixture, kind, OLA, made[1]));
        must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, OLA, "");
        for (size_t k = 0; k < 3; k++)
            if (!is_valid(fixture, OLA, made[k])) left[k] = '-';
        assert_string_equal(left, cases[i].left);
    }
}

static void a_named_token_needs_a_session_and_a_place(void **state)
{
    struct fixture *fixture = *state;
    enum event_kind kind = EVENT_NAMED_TOKEN_MADE;
    team_format = FORMAT_NAMED_TOKENS;
    uint64_t session = sign_in(fixture, OLA, "x");
    EXPECT(CHAT_FORBIDDEN, KARI, kind, OLA, named_token_body(fixture, session, "read  x"));
    EXPECT(CHAT_TEXT_INVALID, OLA, kind, OLA, named_token_body(fixture, session, "read 00 x"));
    for (size_t i = 0; i < NAMED_TOKENS_MAX; i++)
        must_act(fixture, OLA, kind, OLA, named_token_body(fixture, session, "full  x"));
    EXPECT(CHAT_TOKENS_FULL, OLA, kind, OLA, named_token_body(fixture, session, "full  x"));
    must_act(fixture, OLA, EVENT_TOKENS_ENDED, OLA, "");
    uint64_t last =
        must_act(fixture, OLA, kind, OLA, named_token_body(fixture, session, "read  x"));
    EXPECT(CHAT_NO_CREDENTIAL, OLA, kind, OLA, named_token_body(fixture, last, "read  x"));
    must_act(fixture, OLA, EVENT_PASSWORD_SET, OLA, proved_by(proof_of(fixture, OLA)));
    EXPECT(CHAT_NO_CREDENTIAL, OLA, kind, OLA, named_token_body(fixture, session, "read  x"));
    assert_true(is_valid(fixture, OLA, last));
}

/* It holds for kinds that are added later, too. */
static void named_tokens_end_and_lapse_with_the_unnamed_one(void **state)
{
    struct fixture *fixture = *state;
    team_format = FORMAT_NAMED_TOKENS;
    must_act(fixture, OLA, EVENT_IDENTITY_LINKED, OLA, proved_by(proof_of(fixture, OLA)));
    uint64_t session = must_act(fixture, OLA, EVENT_SESSION_BEGAN, OLA,
                                session_body(fixture, "provider", proof_of(fixture, OLA), "x"));
    uint64_t unnamed = must_act(fixture, OLA, EVENT_TOKEN_SET, OLA, token_body(fixture));
    uint64_t named = must_act(fixture, OLA, EVENT_NAMED_TOKEN_MADE, OLA,
                              named_token_body(fixture, session, "read  x"));
    struct directory directory = directory_of(&fixture->chat);
    assert_true(accepts(&directory, OLA, named));
    directory.now_ms = team_ms + EXTERNAL_TOKEN_MS;
    assert_false(accepts(&directory, OLA, named));

    const struct account *before = account_of_person(&fixture->chat, OLA);
    size_t ending = 0;
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++) {
        if (!is_account_kind(kind) || kind == EVENT_TOKEN_SET || is_item_kind(kind)) continue;
        struct account_erasures erasures = {.count = 0};
        struct event event = {.kind = kind,
                              .number = named + 1,
                              .account = before->id,
                              .at_ms = team_ms,
                              .version = team_format,
                              .body = slice_from(good_body(fixture, kind, OLA, session))};
        struct shared *bytes = account_apply(before, &before->id, &event, &erasures);
        bool has_ended = account_credential(account_of(bytes), unnamed) == NULL;
        assert_int_equal(account_credential(account_of(bytes), named) == NULL, has_ended);
        assert_int_equal(account_grant(account_of(bytes), named) == NULL, has_ended);
        ending += has_ended;
        shared_unref(bytes);
    }
    assert_true(ending >= 5);
}

static void a_session_lasts_30_days_from_its_renewal(void **state)
{
    struct fixture *fixture = *state;
    uint64_t session = sign_in(fixture, OLA, "x");
    team_ms += 30 * DAY_IN_MS - 1;
    must_act(fixture, OLA, EVENT_SESSION_RENEWED, OLA, naming(session));
    team_ms += 30 * DAY_IN_MS - 1;
    assert_true(is_valid(fixture, OLA, session));
    team_ms++;
    assert_false(is_valid(fixture, OLA, session));
    EXPECT(CHAT_NO_CREDENTIAL, OLA, EVENT_SESSION_RENEWED, OLA, naming(session));
}

static void access_through_a_provider_needs_a_recent_sign_in(void **state)
{
    struct fixture *fixture = *state;
    uint64_t identity =
        must_act(fixture, OLA, EVENT_IDENTITY_LINKED, OLA, proved_by(proof_of(fixture, OLA)));
    EXPECT(CHAT_ACCOUNT_EXISTS, KARI, EVENT_IDENTITY_LINKED, KARI,
           proved_by(proof_of(fixture, KARI)));
    assert_null(accounts_find_identity(fixture->chat.accounts, slice_of("hash of kari")));
    uint64_t session = must_act(fixture, OLA, EVENT_SESSION_BEGAN, OLA,
                                session_body(fixture, "provider", identity, "x"));
    uint64_t token = must_act(fixture, OLA, EVENT_TOKEN_SET, OLA, token_body(fixture));
    EXPECT(CHAT_NO_CREDENTIAL, OLA, EVENT_SESSION_RENEWED, OLA, naming(session));
    team_ms += DAY_IN_MS;
    assert_true(!is_valid(fixture, OLA, session) && is_valid(fixture, OLA, token));
    team_ms += 6 * DAY_IN_MS;
    assert_false(is_valid(fixture, OLA, token));
    must_act(fixture, OLA, EVENT_SESSION_BEGAN, OLA,
             session_body(fixture, "provider", identity, "x"));
    assert_true(is_valid(fixture, OLA, token));
}

static void a_script_that_signs_in_often_ends_its_own_sessions(void **state)
{
    struct fixture *fixture = *state;
    uint64_t browser = sign_in(fixture, OLA, "Firefox"), script = fixture->count + 1;
    for (unsigned i = 0; i < SESSIONS_MAX; i++, team_ms++)
        sign_in(fixture, OLA, "curl");
    assert_int_equal(account_of_person(&fixture->chat, OLA)->credentials_count, SESSIONS_MAX);
    assert_true(is_valid(fixture, OLA, browser) && !is_valid(fixture, OLA, script));
    must_act(fixture, OLA, EVENT_SESSION_RENEWED, OLA, naming(browser));
    sign_in(fixture, OLA, "Safari"); /* ends the one that is unused longest */
    assert_true(is_valid(fixture, OLA, browser) && !is_valid(fixture, OLA, script + 1));
    assert_true(is_valid(fixture, OLA, script + 2));
}

static void after_a_restore_only_tokens_are_valid(void **state)
{
    struct fixture *fixture = *state;
    uint64_t link = make_reset_link(fixture, OPERATOR, OLA), invitation = invite(fixture, KARI, 1);
    uint64_t session = sign_in(fixture, KARI, "x");
    uint64_t token = must_act(fixture, KARI, EVENT_TOKEN_SET, KARI, token_body(fixture));
    struct directory restored = directory_of(&fixture->chat);
    restored.cluster[CLUSTER_TAG_SIZE - 1]++;
    const uint64_t numbers[] = {link, invitation, session, token};
    for (size_t i = 0; i < 4; i++) {
        assert_true(is_valid(fixture, i == 0 ? OLA : KARI, numbers[i]));
        assert_int_equal(accepts(&restored, i == 0 ? OLA : KARI, numbers[i]), numbers[i] == token);
    }
}

static void a_token_needs_its_account_and_its_whole_secret(void **state)
{
    enum { AT_NUMBER = 4 + 21, AT_SECRET = 4 + 32 }; /* the characters between hold the number */
    struct fixture *fixture = *state;
    struct credential_ref ref;
    struct buf token;
    const struct account *account;
    uint64_t session = sign_in(fixture, OLA, "x");
    struct directory directory = directory_of(&fixture->chat);
    assert_false(is_valid(fixture, KARI, session));
    buf_init(&token, 2 * CREDENTIAL_TOKEN_LEN);
    add_token_of(&token, OLA, session);
    for (size_t i = 0; i < token.len; i++) {
        char was = token.at[i];
        assert_false(credential_token_read(&ref, slice_make(token.at, i)));
        if (i >= AT_NUMBER && i < AT_SECRET) continue;
        token.at[i] = was == 'A' ? 'B' : 'A';
        if (credential_token_read(&ref, buf_slice(&token)))
            assert_null(directory_find(&directory, &ref, &account));
        token.at[i] = was;
    }
    assert_true(credential_token_read(&ref, buf_slice(&token)));
    assert_non_null(directory_find(&directory, &ref, &account));
    ref.digest[sizeof ref.digest - 1] ^= 1;
    assert_null(directory_find(&directory, &ref, &account));
    buf_close(&token);
}

/* ---- names ---- */

static bool has_twin(const struct fixture *fixture, unsigned person)
{
    struct sender_id id = id_of_person(person);
    return accounts_has_twin(fixture->chat.accounts, &id);
}

static void only_one_of_two_rivals_gets_a_lease(void **state)
{
    enum { BOT = 10 };
    struct fixture *fixture = *state;
    team_format = FORMAT_APPS;
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    EXPECT(CHAT_FORBIDDEN, KARI, EVENT_APP_LEASE_SET, BOT, "0 7 1 0 0");
    uint64_t first = must_act(fixture, OPERATOR, EVENT_APP_LEASE_SET, BOT, "0 7 1 0 0");
    EXPECT(CHAT_FORBIDDEN, OPERATOR, EVENT_APP_LEASE_SET, BOT, "0 7 2 0 0");
    must_act(fixture, OPERATOR, EVENT_APP_LEASE_SET, BOT, body_of("%" PRIu64 " 7 1 2 0", first));
}

static void a_bot_that_is_added_again_gets_basic_events(void **state)
{
    enum { BOT = 10 };
    struct fixture *fixture = *state;
    team_format = FORMAT_ALL_EVENTS;
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    EXPECT(CHAT_FORBIDDEN, OLA, EVENT_ALL_EVENTS_SET, BOT, "yes");
    must_act(fixture, KARI, EVENT_ALL_EVENTS_SET, BOT, "yes");
    assert_int_equal(account_of_person(&fixture->chat, BOT)->app_events, APP_EVENTS_ALL);
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, BOT, "");
    EXPECT(CHAT_NO_BOT, KARI, EVENT_ALL_EVENTS_SET, BOT, "yes");
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 2 alarm");
    assert_int_equal(account_of_person(&fixture->chat, BOT)->app_events, APP_EVENTS_BASIC);
    assert_false(account_is_app(account_of_person(&fixture->chat, BOT)));
}

static void no_name_imitates_a_login_or_a_bot(void **state)
{
    struct fixture *fixture = *state;
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, 10, "bot 1 alarm");
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, PER, "member");
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, OLA, "");
    static const char *const taken[] = {"kari", "karl", "kar1", "0la", "a1arm", "everyone"};
    for (size_t i = 0; i < sizeof taken / sizeof *taken; i++)
        EXPECT(CHAT_LOGIN_TAKEN, PER, EVENT_LOGIN_SET, PER, taken[i]);
    static const char *const invalid[] = {
        "", "Per", "p r", ".per", "per-", "p\u00e9r", "123456789012345678901234567890123"};
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        EXPECT(CHAT_TEXT_INVALID, PER, EVENT_LOGIN_SET, PER, invalid[i]);
    EXPECT(CHAT_NAME_IMITATES, PER, EVENT_NAME_SET, PER, "K\u0430ri");
    EXPECT(CHAT_NAME_IMITATES, PER, EVENT_NAME_SET, PER, "ALARM");
    EXPECT(CHAT_NAME_INVALID, PER, EVENT_NAME_SET, PER, " Per");
    EXPECT(CHAT_LOGIN_TAKEN, KARI, EVENT_ACCOUNT_CREATED, 11, "bot 1 Ola");
    EXPECT(CHAT_ACCEPTED, KARI, EVENT_NAME_SET, KARI, "Kari");
    assert_null(accounts_find_login(fixture->chat.accounts, slice_of("karl")));
    assert_null(accounts_find_login(fixture->chat.accounts, slice_of("alarm")));
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, OLA, "");
    EXPECT(CHAT_ACCEPTED, PER, EVENT_LOGIN_SET, PER, "ola");
}

/* Pages show the operator's messages under this name. */
static void no_name_imitates_the_operator(void **state)
{
    struct fixture *fixture = *state;
    EXPECT(CHAT_NAME_IMITATES, OLA, EVENT_NAME_SET, OLA, "an administrator");
    EXPECT(CHAT_NAME_IMITATES, OLA, EVENT_NAME_SET, OLA, "An AdmInistrator");
}

static void names_that_look_alike_are_twins(void **state)
{
    struct fixture *fixture = *state;
    must_act(fixture, KARI, EVENT_NAME_SET, KARI, "Kari Li");
    must_act(fixture, OLA, EVENT_NAME_SET, OLA, "Per");
    assert_false(has_twin(fixture, KARI) || has_twin(fixture, OLA));
    add_person(fixture, PER, "member", "per");
    must_act(fixture, PER, EVENT_NAME_SET, PER, "KARl LI");
    assert_true(has_twin(fixture, KARI) && has_twin(fixture, PER) && has_twin(fixture, OLA));
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, PER, "");
    assert_false(has_twin(fixture, KARI) || has_twin(fixture, OLA) || has_twin(fixture, PER));
}

static void a_message_shows_its_senders_current_name(void **state)
{
    struct fixture *fixture = *state;
    const struct event newer = {.sender_id = id_of_person(OLA)};
    const struct event older = {.sender_id = id_of_person(OLA), .sender = slice_of("Visitor")};
    struct accounts *before = accounts_ref(fixture->chat.accounts);
    must_act(fixture, OLA, EVENT_NAME_SET, OLA, "Ola N");
    assert_true(slice_is(accounts_author(fixture->chat.accounts, &newer).name, "Ola N"));
    assert_true(slice_is(accounts_author(fixture->chat.accounts, &older).name, "Visitor"));
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, OLA, "");
    assert_true(slice_is(accounts_author(fixture->chat.accounts, &older).name, "Former member"));
    assert_int_equal(accounts_author(fixture->chat.accounts, &newer).login.len, 0);
    assert_true(slice_is(accounts_author(before, &newer).name, "ola")); /* another thread's table */
    accounts_unref(before);
}

/* ---- imported people ---- */

static void import_person(struct fixture *fixture, unsigned person, const char *login)
{
    must_act(fixture, OPERATOR, EVENT_ACCOUNT_CREATED, person, "member");
    must_act(fixture, OPERATOR, EVENT_LOGIN_SET, person, login);
    team_ms += DAY_IN_MS;
    assert_true(account_is_unclaimed(account_of_person(&fixture->chat, person)));
}

static void an_administrator_opens_no_imported_account_unnoticed(void **state)
{
    struct fixture *fixture = *state;
    import_person(fixture, PER, "per");
    EXPECT(CHAT_FORBIDDEN, KARI, EVENT_PASSWORD_SET, PER, proved_by(0));
    EXPECT(CHAT_FORBIDDEN, KARI, EVENT_IDENTITY_LINKED, PER, proved_by(0));
    EXPECT(CHAT_ACCOUNT_EXISTS, KARI, EVENT_LOGIN_SET, PER, "other");
    must_act(fixture, PER, EVENT_PASSWORD_SET, PER, proved_by(make_reset_link(fixture, KARI, PER)));
    assert_int_equal(account_of_person(&fixture->chat, PER)->reset_ms, team_ms);

    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, LISA, "member");
    must_act(fixture, KARI, EVENT_LOGIN_SET, LISA, "lisa");
    must_act(fixture, KARI, EVENT_PASSWORD_SET, LISA, proved_by(0));
}

static void only_the_operators_first_link_is_no_reset(void **state)
{
    struct fixture *fixture = *state;
    import_person(fixture, PER, "per");
    uint64_t link = make_reset_link(fixture, OPERATOR, PER);
    must_act(fixture, PER, EVENT_PASSWORD_SET, PER, proved_by(link));
    assert_int_equal(account_of_person(&fixture->chat, PER)->reset_ms, 0);
    make_reset_link(fixture, OPERATOR, PER);
    assert_int_equal(account_of_person(&fixture->chat, PER)->reset_ms, team_ms);
}

static void a_sign_in_through_a_proxy_ends_the_first_link(void **state)
{
    struct fixture *fixture = *state;
    import_person(fixture, PER, "per");
    uint64_t link = make_reset_link(fixture, OPERATOR, PER);
    must_act(fixture, PER, EVENT_SESSION_BEGAN, PER, session_body(fixture, "proxy", 0, "x"));
    assert_false(is_valid(fixture, PER, link));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(an_open_cluster_has_no_people),
        TEAM_TEST(only_an_active_account_can_send),
        TEAM_TEST(a_member_changes_no_other_account_and_gains_no_role),
        TEAM_TEST(an_administrator_gets_no_credential_of_another_account),
        TEAM_TEST(the_last_administrator_stays),
        TEAM_TEST(the_number_of_accounts_is_limited),
        TEAM_TEST(an_invitation_has_its_uses_its_role_and_its_end),
        TEAM_TEST(links_end_with_their_makers_role),
        TEAM_TEST(only_invitations_that_can_be_used_count_towards_the_limit),
        TEAM_TEST(a_reset_link_works_once_and_expires),
        TEAM_TEST(an_administrator_opens_no_imported_account_unnoticed),
        TEAM_TEST(only_the_operators_first_link_is_no_reset),
        TEAM_TEST(a_sign_in_through_a_proxy_ends_the_first_link),
        TEAM_TEST(a_replaced_password_proves_nothing),
        TEAM_TEST(a_reset_link_locks_the_password_until_it_is_used),
        TEAM_TEST(a_locked_password_changes_nothing),
        TEAM_TEST(each_event_ends_its_credentials),
        TEAM_TEST(a_named_token_needs_a_session_and_a_place),
        TEAM_TEST(named_tokens_end_and_lapse_with_the_unnamed_one),
        TEAM_TEST(a_session_lasts_30_days_from_its_renewal),
        TEAM_TEST(access_through_a_provider_needs_a_recent_sign_in),
        TEAM_TEST(a_script_that_signs_in_often_ends_its_own_sessions),
        TEAM_TEST(after_a_restore_only_tokens_are_valid),
        TEAM_TEST(a_token_needs_its_account_and_its_whole_secret),
        TEAM_TEST(only_one_of_two_rivals_gets_a_lease),
        TEAM_TEST(a_bot_that_is_added_again_gets_basic_events),
        TEAM_TEST(no_name_imitates_a_login_or_a_bot),
        TEAM_TEST(no_name_imitates_the_operator),
        TEAM_TEST(names_that_look_alike_are_twins),
        TEAM_TEST(a_message_shows_its_senders_current_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
