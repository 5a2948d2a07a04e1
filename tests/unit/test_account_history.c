/* People's accounts in the history: erased bodies, the store's table, exports and the audit log. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "account_fixture.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/all_accounts.h"
#include "chat/rooms/all_rooms.h"
#include "declared.h"
#include "projections/audit.h"
#include "projections/replay.h"
#include "store/read_all.h"
#include "store_copies.h"

static void the_name_of_the_team_is_kept_beside_the_push_key(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = 4;
    assert_int_equal(act(fixture, OLA, EVENT_TEAM_NAMED, OPERATOR, "Mine"), CHAT_FORBIDDEN);
    assert_int_equal(act(fixture, KARI, EVENT_TEAM_NAMED, KARI, "Mine"), CHAT_FORBIDDEN);
    must_act(fixture, KARI, EVENT_TEAM_NAMED, OPERATOR, "Leaf & Co");
    must_act(fixture, OPERATOR, EVENT_PUSH_KEY_MADE, OPERATOR, body_of("%064d", 1));
    check_all_copies(fixture);
    assert_true(slice_is(accounts_team(fixture->chat.accounts, "Live Tea"), "Leaf & Co"));
    must_act(fixture, KARI, EVENT_TEAM_NAMED, OPERATOR, "");
    assert_true(slice_is(accounts_team(fixture->chat.accounts, "Live Tea"), "Live Tea"));
}

static const struct account *ola(const struct fixture *fixture)
{
    return account_of_person(&fixture->chat, OLA);
}

static uint64_t enrol(struct fixture *fixture, unsigned step)
{
    return must_act(fixture, OLA, EVENT_FACTOR_SET, OLA,
                    body_of("%" PRIu64 " %u %040u", ola(fixture)->proof_number, step, step));
}

static enum chat_rejection begin_session(struct fixture *fixture, const char *way, uint64_t proof)
{
    return act(fixture, OLA, EVENT_SESSION_BEGAN, OLA, session_body(fixture, way, proof, "Safari"));
}

static enum standing standing_after(const struct fixture *fixture, int64_t ms)
{
    struct directory directory = directory_of(&fixture->chat);
    const struct credential *session = account_first(ola(fixture), CREDENTIAL_SESSION);
    directory.now_ms = team_ms + ms;
    return session == NULL ? STANDING_ENDED : directory_standing(&directory, ola(fixture), session);
}

static void a_code_works_once_and_an_old_seed_is_erased(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = 4;
    uint64_t password = ola(fixture)->proof_number;
    sign_in(fixture, OLA, "Safari");
    enrol(fixture, 5);
    assert_int_equal(standing_after(fixture, 0), STANDING_ENDED);
    assert_int_equal(begin_session(fixture, "password", password), CHAT_PROOF_REPLACED);
    assert_int_equal(act(fixture, OLA, EVENT_CODE_USED, OLA, body_of("%" PRIu64 " 5", password)),
                     CHAT_CODE_USED);
    uint64_t code =
        must_act(fixture, OLA, EVENT_CODE_USED, OLA, body_of("%" PRIu64 " 6", password));
    assert_int_equal(act(fixture, OLA, EVENT_CODE_USED, OLA, body_of("%" PRIu64 " 6", password)),
                     CHAT_CODE_USED);
    assert_int_equal(begin_session(fixture, "password", code), CHAT_ACCEPTED);
    assert_int_equal(act(fixture, KARI, EVENT_FACTOR_ENDED, OLA, ""), CHAT_FORBIDDEN);
    must_act(fixture, OPERATOR, EVENT_FACTOR_ENDED, OLA, "");
    assert_int_equal(begin_session(fixture, "password", password), CHAT_ACCEPTED);
    enrol(fixture, 7);
    must_act(fixture, OLA, EVENT_CODE_USED, OLA, body_of("%" PRIu64 " 8", password));
    must_act(fixture, KARI, EVENT_SIGN_IN_RULE_SET, OPERATOR, "second-factor");
    check_all_copies(fixture);
}

static void under_the_provider_rule_only_the_operator_gives_a_password(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = 4;
    assert_int_equal(begin_session(fixture, "password", enrol(fixture, 1)), CHAT_ACCEPTED);
    must_act(fixture, KARI, EVENT_SIGN_IN_RULE_SET, OPERATOR, "second-factor");
    assert_int_equal(standing_after(fixture, 0), STANDING_VALID);
    must_act(fixture, KARI, EVENT_SIGN_IN_RULE_SET, OPERATOR, "provider");
    assert_int_equal(standing_after(fixture, 0), STANDING_SHORT);
    assert_int_equal(act(fixture, OLA, EVENT_PASSWORD_SET, OLA,
                         body_of("%" PRIu64 " hash", ola(fixture)->proof_number)),
                     CHAT_NEEDS_PROVIDER);
    uint64_t link = must_act(fixture, KARI, EVENT_RESET_LINK_MADE, OLA,
                             reset_body(fixture, team_ms + DAY_IN_MS));
    assert_int_equal(act(fixture, OLA, EVENT_PASSWORD_SET, OLA, body_of("%" PRIu64 " hash", link)),
                     CHAT_NEEDS_PROVIDER);
    link = must_act(fixture, OPERATOR, EVENT_RESET_LINK_MADE, OLA,
                    reset_body(fixture, team_ms + DAY_IN_MS));
    must_act(fixture, OLA, EVENT_PASSWORD_SET, OLA, body_of("%" PRIu64 " hash", link));
    sign_in(fixture, OLA, "Safari");
    assert_int_equal(standing_after(fixture, 0), STANDING_VALID);
    must_act(fixture, OPERATOR, EVENT_FACTOR_ENDED, OLA, "");
    assert_int_equal(standing_after(fixture, 0), STANDING_SHORT);
}

static void a_rule_ends_a_session_30_days_after_its_code(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = 4;
    assert_int_equal(begin_session(fixture, "password", enrol(fixture, 1)), CHAT_ACCEPTED);
    uint64_t session = fixture->count;
    team_ms += 25 * DAY_IN_MS;
    must_act(fixture, OLA, EVENT_SESSION_RENEWED, OLA, body_of("%" PRIu64, session));
    assert_int_equal(standing_after(fixture, 25 * DAY_IN_MS), STANDING_VALID);
    must_act(fixture, KARI, EVENT_SIGN_IN_RULE_SET, OPERATOR, "second-factor");
    assert_int_equal(standing_after(fixture, 5 * DAY_IN_MS - 1), STANDING_VALID);
    assert_int_equal(standing_after(fixture, 5 * DAY_IN_MS), STANDING_ENDED);
    team_format = FORMAT_GUARDED_RULE;
    team_ms += 6 * DAY_IN_MS;
    must_act(fixture, OPERATOR, EVENT_SIGN_IN_RULE_SET, OPERATOR, "any");
    assert_int_equal(standing_after(fixture, 0), STANDING_ENDED);
    check_all_copies(fixture);
}

static void a_providers_session_lapses_until_it_is_renewed_or_refused(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    uint64_t identity = must_act(fixture, OLA, EVENT_IDENTITY_LINKED, OLA,
                                 body_of("%" PRIu64 " identity", ola(fixture)->proof_number));
    assert_int_equal(begin_session(fixture, "provider", identity), CHAT_ACCEPTED);
    assert_int_equal(standing_after(fixture, DAY_IN_MS), STANDING_ENDED);
    team_format = 4;
    team_ms += 2 * DAY_IN_MS;
    assert_int_equal(begin_session(fixture, "provider", identity), CHAT_ACCEPTED);
    uint64_t session = fixture->count;
    assert_int_equal(standing_after(fixture, DAY_IN_MS - 1), STANDING_VALID);
    assert_int_equal(standing_after(fixture, DAY_IN_MS), STANDING_LAPSED);
    assert_int_equal(standing_after(fixture, SESSION_MS), STANDING_ENDED);
    team_ms += 3 * DAY_IN_MS;
    must_act(fixture, OLA, EVENT_SESSION_RENEWED, OLA, body_of("%" PRIu64, session));
    assert_int_equal(standing_after(fixture, DAY_IN_MS - 1), STANDING_VALID);
    assert_int_equal(standing_after(fixture, DAY_IN_MS), STANDING_LAPSED);
    must_act(fixture, OLA, EVENT_PROVIDER_ALLOWED, OLA, "");
    must_act(fixture, OLA, EVENT_PROVIDER_REFUSED, OLA, "");
    assert_int_equal(standing_after(fixture, 0), STANDING_ENDED);
    check_all_copies(fixture);
}

static void a_wrong_date_drops_no_session_but_their_number_is_bounded(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_KEPT_CREDENTIALS;
    uint64_t session = sign_in(fixture, OLA, "Safari");
    team_ms += 400 * DAY_IN_MS;
    sign_in(fixture, OLA, "Firefox");
    assert_int_equal(standing_after(fixture, 0), STANDING_ENDED);
    assert_int_equal(standing_after(fixture, -400 * DAY_IN_MS), STANDING_VALID);
    for (unsigned i = 0; i < INVITATIONS_MAX + 5; i++) {
        team_ms += DAY_IN_MS;
        sign_in(fixture, OLA, "Firefox");
        must_act(fixture, KARI, EVENT_INVITATION_MADE, KARI,
                 invitation_body(fixture, team_ms + DAY_IN_MS, 1, "member"));
    }
    assert_null(account_credential(ola(fixture), session));
    assert_int_equal(ola(fixture)->credentials_count, SESSIONS_MAX);
    assert_int_equal(account_of_person(&fixture->chat, KARI)->credentials_count, INVITATIONS_MAX);
    check_all_copies(fixture);
}

static enum standing standing_of_reset_link(const struct fixture *fixture)
{
    struct directory directory = directory_of(&fixture->chat);
    const struct account *kari = account_of_person(&fixture->chat, KARI);
    return directory_standing(&directory, kari, account_first(kari, CREDENTIAL_RESET_LINK));
}

static void a_reset_link_pauses_when_its_maker_is_refused_not_signed_out(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_REFUSALS;
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
    uint64_t identity = must_act(fixture, OLA, EVENT_IDENTITY_LINKED, OLA,
                                 body_of("%" PRIu64 " identity", ola(fixture)->proof_number));
    must_act(fixture, OLA, EVENT_PROVIDER_ALLOWED, OLA, "");
    assert_int_equal(begin_session(fixture, "provider", identity), CHAT_ACCEPTED);
    uint64_t session = fixture->count;
    must_act(fixture, OLA, EVENT_RESET_LINK_MADE, KARI, reset_body(fixture, team_ms + DAY_IN_MS));
    must_act(fixture, OLA, EVENT_CREDENTIAL_ENDED, OLA, body_of("%" PRIu64, session));
    assert_int_equal(standing_of_reset_link(fixture), STANDING_VALID);
    must_act(fixture, OLA, EVENT_PROVIDER_REFUSED, OLA, "");
    assert_int_equal(standing_of_reset_link(fixture), STANDING_LAPSED);
    check_all_copies(fixture);
    assert_int_equal(begin_session(fixture, "provider", identity), CHAT_ACCEPTED);
    assert_int_equal(standing_of_reset_link(fixture), STANDING_VALID);
}

static void only_the_operator_lowers_the_rule(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_GUARDED_RULE - 1; /* a released log must still apply */
    must_act(fixture, KARI, EVENT_SIGN_IN_RULE_SET, OPERATOR, "provider");
    must_act(fixture, KARI, EVENT_SIGN_IN_RULE_SET, OPERATOR, "second-factor");
    team_format = FORMAT_GUARDED_RULE;
    assert_int_equal(act(fixture, KARI, EVENT_SIGN_IN_RULE_SET, OPERATOR, "any"), CHAT_FORBIDDEN);
    must_act(fixture, OPERATOR, EVENT_SIGN_IN_RULE_SET, OPERATOR, "any");
}

static void time_zones_are_erased_from_format_4_on(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    uint64_t old = must_act(fixture, OLA, EVENT_NOTIFICATIONS_SET, OLA, "0 0 show Europe/Oslo");
    team_format = 4;
    for (unsigned person = KARI; person <= OLA; person++) {
        must_act(fixture, person, EVENT_NOTIFICATIONS_SET, person, "0 0 show Asia/Tokyo");
        must_act(fixture, person, EVENT_NOTIFICATIONS_SET, person, "1 2 hide America/Lima");
        must_act(fixture, person, EVENT_STATUS_SET, person, "0 away");
    }
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, OLA, "");
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, OLA, "");
    check_all_copies(fixture);

    struct event event, erased;
    struct errmsg errmsg;
    struct fixture *copy;
    assert_int_equal(store_setup((void **)&copy), 0);
    struct event_reader *reader = begin_reading(fixture);
    for (uint64_t number = 1; number <= old; number++) {
        assert_int_equal(event_reader_get(reader, number, &event, NULL), 0);
        if (number < old) assert_int_equal(chat_take(&copy->chat, &event, NULL), 0);
    }
    struct shared *bytes = event_erase(&event);
    assert_int_equal(event_decode(&erased, shared_slice(bytes), NULL), 0);
    assert_int_equal(chat_take(&copy->chat, &erased, &errmsg), ERR_DATA);
    assert_int_equal(chat_take(&copy->chat, &event, NULL), 0);
    shared_unref(bytes);
    event_reader_close(reader);
    store_teardown((void **)&copy);
}

static void an_erasure_takes_the_address_and_leaves_the_slack_id(void **state)
{
    struct fixture *fixture = *state;
    const struct chat *chat = &fixture->chat;
    begin_team(fixture);
    team_format = 4;
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, PRIVATE_KEY, OPERATOR, EVENT_SLACK_CHANNEL_SET, "G1");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_ROOM_RENAMED, "The board");
    assert_true(slice_is(catalog_find_slack(chat->catalog, slice_of("G1"))->key, PRIVATE_KEY));
    assert_null(catalog_find_slack(chat->catalog, slice_of("")));

    must_act(fixture, OPERATOR, EVENT_SLACK_USER_SET, OLA, "U2");
    assert_int_equal(act(fixture, OPERATOR, EVENT_CONTACT_SET, OLA, "ola Ola"), CHAT_TEXT_INVALID);
    must_act(fixture, OPERATOR, EVENT_CONTACT_SET, OLA, " Ola Nordmann");
    assert_null(accounts_find_email(chat->accounts, slice_of("")));
    must_act(fixture, OPERATOR, EVENT_CONTACT_SET, OLA, "Post@a.example Ola Nordmann");
    assert_ptr_equal(accounts_find_email(chat->accounts, slice_of("post@A.example")),
                     account_of_person(chat, OLA));
    must_act(fixture, OPERATOR, EVENT_CONTACT_SET, KARI, "post@a.example");
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, OLA, "");
    assert_null(accounts_find_email(chat->accounts, slice_of("post@a.example")));

    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, OLA, "");
    const struct account *erased = accounts_find_slack(chat->accounts, slice_of("U2"));
    assert_true(erased->is_erased && erased->email[0] == '\0' && erased->full_name[0] == '\0');
    assert_null(accounts_find_slack(chat->accounts, slice_of("")));
    check_all_copies(fixture);
}

/* ---- the stored form ---- */

static void the_stored_form_has_every_member(void **state)
{
    enum {
        TEXTS = LOGIN_MAX + NAME_MAX_BYTES + PASSWORD_HASH_MAX + ZONE_NAME_MAX - 1,
        HEAD = 6 + 7 * 8 + TEXTS + 8 + 16 + 6 + PUSH_PRIVATE_SIZE + 24 + PERSON_STATUS_MAX + 4 + 41
    };
    struct shared *bytes = account_new((struct account_space){.credentials = 1, .memberships = 1});
    struct account *account = (void *)bytes->bytes;
    struct credential *credential = account->credentials;
    struct buf value;
    (void)state;
    struct membership *membership = account->memberships;
    memset(account, 0, bytes->len);
    account->memberships = membership;
    account->memberships_count = 1;
    membership->room.bytes[15] = 3;
    membership->since = membership->joined_at = membership->hidden_at = UINT64_MAX;
    membership->flags = 2 * MEMBERSHIP_SILENCED - 1;
    account->id.bytes[15] = account->reset_by.bytes[15] = 1;
    account->role = credential->role = ROLE_ADMIN;
    account->is_locked = true;
    account->is_active = account->is_erased = account->is_admitted = account->has_identity = true;
    account->created_ms = account->signed_in_ms = account->reset_ms = AT_MS_MAX;
    account->invitation = account->login_number = account->name_number = UINT64_MAX;
    account->proof_number = account->picture_number = credential->number = UINT64_MAX;
    account->status_number = account->choices_number = UINT64_MAX;
    account->status_ends_ms = AT_MS_MAX;
    memset(account->status, 's', PERSON_STATUS_MAX);
    memset(account->login, 'l', LOGIN_MAX);
    memset(account->name, 'n', NAME_MAX_BYTES);
    memset(account->proof, 'p', PASSWORD_HASH_MAX);
    memset(account->choices.zone, 'z', ZONE_NAME_MAX - 1);
    account->choices.quiet_from = account->choices.quiet_until = DAY_MINUTES - 1;
    account->choices.hides_text = account->has_push_key = true;
    account->push_key[PUSH_PRIVATE_SIZE - 1] = 4;
    account->credentials_count = 1;
    credential->subscription = UINT64_MAX;
    credential->kind = CREDENTIAL_INVITATION;
    credential->digest[SHA256_SIZE - 1] = credential->cluster[CLUSTER_TAG_SIZE - 1] = 2;
    credential->made_ms = credential->ends_ms = AT_MS_MAX;
    credential->way = WAY_PROXY;
    memset(credential->client, 'c', CLIENT_MAX);
    credential->uses_left = UINT32_MAX;

    buf_init(&value, 4096);
    account_encode(&value, account);
    for (size_t len = 0; len <= value.len; len++) {
        struct shared *read = account_decode(&account->id, slice_make(value.at, len));
        assert_int_equal(read != NULL, len == HEAD || len == value.len);
        if (read != NULL && len == value.len) {
            struct account *copy = (void *)read->bytes;
            assert_memory_equal(&copy->memberships->room, &membership->room,
                                sizeof membership->room);
            assert_true(copy->memberships->joined_at == UINT64_MAX &&
                        copy->memberships->hidden_at == UINT64_MAX);
            assert_int_equal(copy->memberships->since, UINT64_MAX);
            assert_int_equal(copy->memberships->flags, membership->flags);
            copy->memberships = membership;
            copy->items = NULL;
            copy->grants = NULL;
            copy->schedules = NULL;
            assert_memory_equal(copy, account, sizeof *account + sizeof *credential);
        }
        shared_unref(read);
    }
    value.at[HEAD] = CREDENTIAL_NAMED_TOKEN + 1;
    assert_null(account_decode(&account->id, buf_slice(&value)));
    buf_close(&value);
    shared_unref(bytes);
}

/* ---- the audit log ---- */

static int read_audit(struct fixture *fixture, struct audit *audit, unsigned person)
{
    struct principal principal = principal_of(account_of_person(&fixture->chat, person));
    store_the_rest(fixture);
    struct event_reader *reader = begin_reading(fixture);
    struct projections projections;
    projections_init(&projections);
    assert_int_equal(
        replay_events(&(struct replay){.projections = &projections, .reader = reader}, SIZE_MAX),
        0);
    int rv = audit_read(audit, &projections, reader, &principal);
    projections_close(&projections);
    event_reader_close(reader);
    return rv;
}

static void the_audit_log_has_what_administrators_did(void **state)
{
    static const struct {
        enum event_kind kind;
        unsigned by, account;
        enum role role;
    } expected[] = {{EVENT_ACCOUNT_ERASED, KARI, OLA, ROLE_MEMBER},
                    {EVENT_CREDENTIAL_ENDED, OPERATOR, KARI, ROLE_MEMBER},
                    {EVENT_ACCOUNT_CREATED, PER, PER, ROLE_ADMIN},
                    {EVENT_INVITATION_MADE, KARI, KARI, ROLE_ADMIN},
                    {EVENT_ACCOUNT_CREATED, OPERATOR, OLA, ROLE_MEMBER},
                    {EVENT_ACCOUNT_CREATED, OPERATOR, KARI, ROLE_ADMIN},
                    {EVENT_ACCOUNTS_ENABLED, OPERATOR, OPERATOR, ROLE_MEMBER}};
    struct fixture *fixture = *state;
    struct audit audit = {.next = 0};
    begin_team(fixture);
    assert_int_equal(read_audit(fixture, &audit, OLA), ERR_DENIED);
    uint64_t link = must_act(fixture, KARI, EVENT_INVITATION_MADE, KARI,
                             invitation_body(fixture, LATER_MS, 2, "admin"));
    must_act(fixture, PER, EVENT_ACCOUNT_CREATED, PER, joining_body("admin", KARI, link));
    must_act(fixture, OPERATOR, EVENT_CREDENTIAL_ENDED, KARI, body_of("%" PRIu64, link));
    uint64_t session = sign_in(fixture, OLA, "x");
    must_act(fixture, OLA, EVENT_MESSAGE_SENT, OLA, "bye");
    must_act(fixture, OLA, EVENT_CREDENTIAL_ENDED, OLA, body_of("%" PRIu64, session));
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, OLA, "");
    assert_int_equal(read_audit(fixture, &audit, KARI), 0);
    assert_int_equal(audit.count, sizeof expected / sizeof *expected);
    assert_int_equal(audit.next, 0);
    for (size_t i = 0; i < audit.count; i++) {
        struct sender_id by = id_of_person(expected[i].by),
                         about = id_of_person(expected[i].account);
        assert_int_equal(audit.entries[i].kind, expected[i].kind);
        assert_int_equal(audit.entries[i].role, expected[i].role);
        assert_true(sender_id_equal(&audit.entries[i].by, &by));
        assert_true(sender_id_equal(&audit.entries[i].account, &about));
    }
}

static void the_audit_log_goes_on_after_a_full_page(void **state)
{
    struct fixture *fixture = *state;
    struct audit audit = {.next = 0};
    begin_team(fixture);
    for (unsigned i = 0; i < AUDIT_PAGE; i++)
        must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, OLA, "");
    while (fixture->count < 1100)
        must_act(fixture, OLA, EVENT_MESSAGE_SENT, OLA, "hello");
    const size_t counts[] = {AUDIT_PAGE, 3};
    for (size_t page = 0; page < 2; page++) {
        assert_int_equal(read_audit(fixture, &audit, KARI), 0);
        assert_int_equal(audit.count, counts[page]);
        assert_int_equal(audit.next == 0, page == 1);
    }
}

/* ---- a store of data format 3 ---- */

static void add_every_kind(struct fixture *fixture)
{
    begin_team(fixture);
    uint64_t link = must_act(fixture, KARI, EVENT_INVITATION_MADE, KARI,
                             invitation_body(fixture, LATER_MS, 2, "member"));
    must_act(fixture, PER, EVENT_ACCOUNT_CREATED, PER, joining_body("member", KARI, link));
    must_act(fixture, PER, EVENT_LOGIN_SET, PER, "per");
    must_act(fixture, PER, EVENT_IDENTITY_LINKED, PER, "0 an identity");
    must_act(fixture, PER, EVENT_NAME_SET, PER, "Per Olsen");
    must_act(fixture, PER, EVENT_PICTURE_SET, PER, "");
    must_act(fixture, PER, EVENT_PICTURE_SET, PER, "");
    must_act(fixture, PER, EVENT_MESSAGE_SENT, PER, "hello");
    must_act_in(fixture, PRIVATE_KEY, PER, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, PRIVATE_KEY, PER, EVENT_ROOM_RENAMED, "A replaced title");
    must_act_in(fixture, PRIVATE_KEY, PER, EVENT_ROOM_RENAMED, "The board");
    must_act_in(fixture, PRIVATE_KEY, PER, EVENT_MEMBERS_ADDED,
                people_body(1u << KARI | 1u << OLA));
    uint64_t expired = must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MESSAGE_SENT, "for members");
    must_act_in(fixture, PRIVATE_KEY, PER, EVENT_MEMBER_REMOVED, people_body(1u << OLA));
    must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_ROOM_MARKED, "+starred");
    must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_ROOM_ARCHIVED, "yes");
    must_act_in(fixture, direct_key(1u << KARI | 1u << PER), PER, EVENT_ROOM_CREATED,
                people_body(1u << KARI | 1u << PER));
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_RENAMED, "green-tea");
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_DEFAULT_SET, "yes");
    must_act(fixture, KARI, EVENT_ROLE_SET, PER, "admin");
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, OLA, "");
    must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, OLA, "");
    must_act(fixture, KARI, EVENT_RESET_LINK_MADE, OLA, reset_body(fixture, LATER_MS));
    add_person(fixture, LISA, "member", "lisa");
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, LISA, "");
    must_act(fixture, KARI, EVENT_TOKEN_SET, KARI, token_body(fixture));
    uint64_t ended = sign_in(fixture, KARI, "curl"), renewed = sign_in(fixture, KARI, "Firefox");
    team_ms += DAY_IN_MS;
    must_act(fixture, KARI, EVENT_SESSION_RENEWED, KARI, body_of("%" PRIu64, renewed));
    must_act(fixture, KARI, EVENT_CREDENTIAL_ENDED, KARI, body_of("%" PRIu64, ended));
    must_act(fixture, OPERATOR, EVENT_PUSH_KEY_MADE, OPERATOR, body_of("%064d", 1));
    ended = must_act(fixture, KARI, EVENT_PUSH_SUBSCRIBED, KARI, subscription_body(renewed));
    must_act(fixture, KARI, EVENT_PUSH_ENDED, KARI, body_of("%" PRIu64, ended));
    must_act(fixture, KARI, EVENT_PUSH_SUBSCRIBED, KARI, subscription_body(renewed));
    must_act(fixture, KARI, EVENT_NOTIFICATIONS_SET, KARI, "1320 420 hide Europe/Oslo");
    must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_ROOM_MARKED, "+followed");
    must_act(fixture, KARI, EVENT_RETENTION_SET, KARI, "90d");
    must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_ROOM_RETENTION_SET, "1h");
    team_about = expired;
    must_act_in(fixture, PRIVATE_KEY, OPERATOR, EVENT_MESSAGES_EXPIRED, "1 1000000");
    must_act_in(fixture, "old", KARI, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, "old", KARI, EVENT_ROOM_DELETED, "");
    uint64_t purge = must_act(fixture, KARI, EVENT_PURGE_BEGAN, KARI, people_body(1u << LISA));
    must_act(fixture, KARI, EVENT_PURGE_BEGAN, KARI, people_body(1u << OLA));
    must_act(fixture, OPERATOR, EVENT_PURGE_ENDED, KARI, body_of("%" PRIu64, purge));
}

static void copy_file(const char *from, const char *to)
{
    static char bytes[256 * 1024];
    FILE *in = fopen(from, "r");
    assert_non_null(in);
    size_t len = fread(bytes, 1, sizeof bytes, in);
    FILE *out = fopen(to, "w");
    assert_true(feof(in) && out != NULL && fwrite(bytes, 1, len, out) == len);
    fclose(in);
    assert_int_equal(fclose(out), 0);
}

static void a_kept_store_with_every_kind_has_the_same_accounts(void **state)
{
    struct fixture *fixture = *state;
    bool is_covered[EVENT_KINDS] = {false};
    add_every_kind(fixture);
    store_the_rest(fixture);
    event_store_close(fixture->store);
    copy_file(FIXTURE, fixture->file);
    open_store(fixture);
    check_through_restarts(fixture, has_same_accounts);
    struct event_reader *reader = begin_reading(fixture);
    struct event event;
    for (uint64_t number = 1; event_reader_get(reader, number, &event, NULL) == 0; number++)
        is_covered[event.kind] = true;
    event_reader_close(reader);
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++)
        assert_true(is_covered[kind] || is_conversation_kind(kind) || event_kinds[kind].format > 3);
}

/* ---- the makers of bots ---- */

enum { FIRST_BOT = LISA + 1, BOTS = 8 };

static uint32_t lost_readers(const struct chat *chat)
{
    uint32_t lost = 0;
    for (unsigned i = 0; i < BOTS; i++)
        lost |= (uint32_t)account_has_lost_reading(account_of_person(chat, FIRST_BOT + i)) << i;
    return lost;
}

static void has_same_readers(struct fixture *fixture, const struct chat *other)
{
    assert_int_equal(lost_readers(other), lost_readers(&fixture->chat));
}

static void add_reading_bot(struct fixture *fixture, unsigned maker, unsigned place)
{
    must_act(fixture, maker, EVENT_ACCOUNT_CREATED, FIRST_BOT + place, body_of("bot 1 b%u", place));
    must_act(fixture, maker, EVENT_TOKEN_SET, FIRST_BOT + place,
             body_of("%s read", token_body(fixture)));
}

/* Release 0.7.0 must compute the same account from events of its format. */
static void only_a_promotion_of_format_8_is_recorded(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_RETURNS;
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
    add_reading_bot(fixture, OLA, 0);
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "member");
    assert_int_equal(lost_readers(&fixture->chat), 1);
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
    assert_int_equal(ola(fixture)->return_number, 0);
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "member");
    team_format = FORMAT_DEMOTED_MAKERS;
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
    assert_int_equal(lost_readers(&fixture->chat), 1);
    check_all_copies(fixture);
}

static void a_token_reads_until_its_maker_is_no_administrator(void **state)
{
    static const struct {
        enum event_kind kind;
        const char *body;
    } changes[] = {{EVENT_ROLE_SET, "admin"},       {EVENT_ROLE_SET, "admin"},
                   {EVENT_ROLE_SET, "member"},      {EVENT_GUEST_ROLE_SET, "guest"},
                   {EVENT_ACCOUNT_DEACTIVATED, ""}, {EVENT_ACCOUNT_ACTIVATED, ""}};
    for (uint64_t seed = 1; seed <= 10; seed++) {
        store_teardown(state);
        assert_int_equal(store_setup(state), 0);
        struct fixture *fixture = *state;
        uint64_t random = seed;
        uint32_t made = 0, lost = 0; /* sets of OLA's bots */
        unsigned bots = 0;
        begin_team(fixture);
        team_format = FORMAT_DEMOTED_MAKERS;
        for (unsigned step = 0; step < 40; step++) {
            uint64_t choice = declared_draw(&random, sizeof changes / sizeof *changes);
            if (changes[choice].kind == EVENT_ACCOUNT_ACTIVATED && ola(fixture)->is_active)
                continue;
            must_act(fixture, KARI, changes[choice].kind, OLA, changes[choice].body);
            bool is_admin = ola(fixture)->is_active && ola(fixture)->role == ROLE_ADMIN;
            if (!is_admin) lost = made;
            if (bots < BOTS && (is_admin || step % 16 == 0)) {
                made |= (uint32_t)is_admin << bots;
                add_reading_bot(fixture, is_admin ? OLA : KARI, bots++);
            }
            assert_int_equal(lost_readers(&fixture->chat), lost);
        }
        store_the_rest(fixture);
        check_through_restarts(fixture, has_same_readers);
        check_all_copies(fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_wrong_date_drops_no_session_but_their_number_is_bounded),
        STORE_TEST(a_reset_link_pauses_when_its_maker_is_refused_not_signed_out),
        STORE_TEST(only_the_operator_lowers_the_rule),
        STORE_TEST(a_code_works_once_and_an_old_seed_is_erased),
        STORE_TEST(under_the_provider_rule_only_the_operator_gives_a_password),
        STORE_TEST(a_rule_ends_a_session_30_days_after_its_code),
        STORE_TEST(a_providers_session_lapses_until_it_is_renewed_or_refused),
        STORE_TEST(time_zones_are_erased_from_format_4_on),
        STORE_TEST(an_erasure_takes_the_address_and_leaves_the_slack_id),
        STORE_TEST(the_name_of_the_team_is_kept_beside_the_push_key),
        cmocka_unit_test(the_stored_form_has_every_member),
        STORE_TEST(the_audit_log_has_what_administrators_did),
        STORE_TEST(the_audit_log_goes_on_after_a_full_page),
        STORE_TEST(only_a_promotion_of_format_8_is_recorded),
        STORE_TEST(a_token_reads_until_its_maker_is_no_administrator),
        STORE_TEST(a_kept_store_with_every_kind_has_the_same_accounts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
