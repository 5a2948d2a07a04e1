/* Random histories with every kind of event, in each data format that has accounts. Each must lead
 * to the same state after a restart, on another node, and after an export and an import.
 * A kind about a room, its members or the whole chat must also change that state.
 */
#include <inttypes.h>

#include "account_fixture.h"
#include "chat/accounts/all_accounts.h"
#include "chat/schedules/schedules.h"
#include "declared.h"
#include "store_copies.h"

enum { PEOPLE = 6, EVENTS = 900, TRIES = 12, SEEDS = 2, STATE_MAX = 1024 * 1024 };

static uint64_t random_state;

static unsigned draw(unsigned below)
{
    return (unsigned)declared_draw(&random_state, below);
}

/* ---- accounts ---- */

/* An event that a body may have to name. */
static uint64_t some_event(const struct account *account)
{
    if (account == NULL) return 0;
    if (draw(8) == 0) return account->factor_number;
    if (account->credentials_count == 0 || draw(2) == 0) return account->proof_number;
    const struct credential *one =
        &account->credentials[draw((unsigned)account->credentials_count)];
    return one->subscription != 0 && draw(2) == 0 ? one->subscription : one->number;
}

static void add_schedule(struct buf *out, enum event_kind kind, const struct account *account)
{
    struct account_body body = {.schedule = {.id = 1 + draw(3),
                                             .room = room_id_of(slice_of("tea")),
                                             .due_ms = draw(3),
                                             .days = draw(3),
                                             .zone = "UTC"},
                                .text = slice_of("for\nlater"),
                                .result = (enum schedule_result)draw(SCHEDULE_TOLD + 1),
                                .next_ms = draw(100)};
    if (account != NULL && account->schedules_count > 0 && kind != EVENT_SCHEDULE_SET)
        body.schedule = account->schedules[0];
    body.schedule.failure = CHAT_LATE;
    account_body_add(out, kind, &body);
}

static enum chat_rejection change_account(struct fixture *fixture, enum event_kind kind,
                                          unsigned by, unsigned subject)
{
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    if (kind == EVENT_ACCOUNT_CREATED && draw(4) > 0) {
        unsigned inviter = draw(PEOPLE);
        return act(fixture, by, kind, subject,
                   joining_body(role_names[draw(2)], inviter,
                                some_event(account_of_person(&fixture->chat, inviter))));
    }
    if (is_item_kind(kind)) {
        team_has_file = draw(3) > 0;
        return act(fixture, by, kind, OPERATOR, body_of("item%u", draw(3)));
    }
    const struct account *account = account_of_person(&fixture->chat, subject);
    if (is_schedule_kind(kind))
        add_schedule(&body, kind, account);
    else if (kind == EVENT_SECTIONS_SET && account != NULL)
        declared_add_body(&body, kind, account->sections_number, &random_state);
    else if (!event_kinds[kind].body->may_be_empty || draw(4) > 0)
        declared_add_body(&body, kind, some_event(account), &random_state);
    return act(fixture, by, kind, subject,
               body_of("%.*s", (int)body.len, body.len > 0 ? body.at : ""));
}

/* ---- messages, rooms and the whole chat ---- */

/* Finds the room's newest event of this kind. */
static bool find_about(const struct fixture *fixture, const char *room, enum event_kind kind,
                       struct event *event)
{
    for (size_t i = fixture->count; i > 0; i--) {
        assert_int_equal(event_decode(event, shared_slice(fixture->events[i - 1]), NULL), 0);
        if (!slice_is(event->room, room)) continue;
        if (event->kind == kind) return true;
        if (is_cut_kind(event->kind) || is_removal(event)) break;
    }
    return false;
}

/* Tries bodies until the kind's check accepts one. */
static const char *some_body(const struct fixture *fixture, enum event_kind kind,
                             const struct event *about)
{
    static const char *const bodies[] = {"",          "no",        "no",       "yes",     "1h",
                                         "forever",   "+starred",  "-starred", "+muted",  "+hidden",
                                         "+followed", "+silenced", "+\u2764",  "-\u2764", "\u2764"};
    const struct body *declared = event_kinds[kind].body;
    const struct chat *chat = &fixture->chat;
    LOCAL_BUF(digest, 2 * sizeof about->digest);
    buf_add_hex(&digest, &about->digest, sizeof about->digest);
    if (declared->reference == REFERS_BY_DIGEST) return body_of("%.*s", (int)digest.len, digest.at);
    if (kind == EVENT_MESSAGES_EXPIRED)
        return body_of("%" PRIu64 " %" PRId64, about->seq, about->at_ms);
    if (kind == EVENT_PURGE_ENDED) return body_of("%" PRIu64, chat->deletions.purges[0].number);
    if (kind == EVENT_SETTINGS_SHARED) return body_of("%" PRIu64 " [ui]", chat->last_settings);
    if (kind == EVENT_TIME_SET_BACK) return body_of("%" PRId64, chat->at_ms - 1);
    if (is_due_kind(kind)) return body_of("%032d 1", 0);
    if (kind == EVENT_MANAGER_SET) {
        unsigned person = 1 + draw(PEOPLE);
        return manager_body(draw(4) == 0 ? '-' : '+', person);
    }
    if (kind == EVENT_DESCRIPTION_REMOVED) return DESCRIPTION_SHOWN;
    for (unsigned tries = 0; tries < 1000; tries++) {
        const char *body = bodies[draw(sizeof bodies / sizeof *bodies)];
        if (draw(2) == 0) body = body_of("name%u", draw(20));
        if (draw(8) == 0) body = people_body(1u << (1 + draw(PEOPLE)));
        if (declared->check(slice_from(body)) == CHAT_ACCEPTED) return body;
    }
    fail_msg("add a body of %s to some_body", event_kinds[kind].type.at);
    return "";
}

static enum chat_rejection change_other(struct fixture *fixture, enum event_kind kind, unsigned by)
{
    struct event about = {.number = 0};
    const char *room = draw(2) == 0 ? "tea" : PRIVATE_KEY;
    bool is_of_message = event_kinds[kind].subject == SUBJECT_MESSAGE;
    if (kind == EVENT_ROOM_CREATED && draw(2) == 0) {
        unsigned people = 1u << (1 + draw(PEOPLE)) | 1u << by;
        return act_in(fixture, direct_key(people), by, kind, people_body(people));
    }
    if ((is_of_message || kind_has(kind, KIND_ABOUT)) &&
        !find_about(fixture, room,
                    kind == EVENT_DESCRIPTION_REMOVED ? EVENT_ROOM_DESCRIBED : EVENT_MESSAGE_SENT,
                    &about))
        return CHAT_NO_MESSAGE;
    team_about = about.number;
    team_about_seq = is_of_message ? about.seq : 0;
    return act_in(fixture, is_roomless_kind(kind) ? "" : room, by, kind,
                  some_body(fixture, kind, &about));
}

/* ---- histories ---- */

/* Kinds that destroy what others need are rare, and those that make it are frequent. */
static enum event_kind some_kind(void)
{
    static const enum event_kind frequent[] = {EVENT_MESSAGE_SENT, EVENT_SESSION_BEGAN,
                                               EVENT_ROOM_CREATED, EVENT_ACCOUNT_ACTIVATED};
    enum event_kind kind = (enum event_kind)draw(EVENT_KINDS);
    bool is_rare = kind == EVENT_ACCOUNT_ERASED || kind == EVENT_ROOM_DELETED;
    if (event_kinds[kind].format > team_format || draw(5) < (is_rare ? 3 : 1))
        return frequent[draw(4)];
    return kind;
}

/* Tries several senders and bodies, because the rules reject most. */
static bool send_kind(struct fixture *fixture, enum event_kind kind)
{
    for (unsigned tries = 0; tries < TRIES; tries++) {
        unsigned subject = draw(PEOPLE + (unsigned)fixture->count / 100);
        unsigned by = event_kinds[kind].author == BY_OPERATOR || draw(4) == 0 ? OPERATOR : subject;
        enum chat_rejection rejection = is_account_kind(kind)
                                            ? change_account(fixture, kind, by, subject)
                                            : change_other(fixture, kind, by);
        if (rejection == CHAT_ACCEPTED) return true;
    }
    return false;
}

static void add_state(struct buf *out, const struct chat *chat)
{
    char deletions[DELETIONS_SIZE] = {0};
    deletions_encode(deletions, &chat->deletions);
    buf_append(out, deletions, sizeof deletions);
    buf_add_u64(out, chat->last_settings);
    for (const struct chat_room *room = chat->rooms; room != NULL; room = room->hh.next)
        buf_add(out, shared_slice_or_empty(room->state));
    for (size_t i = 0; i < accounts_count(chat->accounts); i++)
        account_encode(out, accounts_at(chat->accounts, i));
    assert_false(out->overflowed);
}

/* Returns false if the command was rejected, or if its event has changed nothing. The aggregate
 * keeps no messages, followers, saved messages or names of settings, account.c asserts that it
 * knows a kind, and a rescue's trace must change nothing. */
static bool send_with_effect(struct fixture *fixture, enum event_kind kind)
{
    enum kind_subject subject = event_kinds[kind].subject;
    if (subject == SUBJECT_TALK || subject == SUBJECT_MESSAGE || subject == SUBJECT_ACCOUNT ||
        kind == EVENT_THREAD_FOLLOWED || is_later_kind(kind) || kind == EVENT_SETTINGS_NAMED ||
        kind == EVENT_RESCUE_SKIPPED)
        return send_kind(fixture, kind);
    LOCAL_BUF(before, STATE_MAX);
    LOCAL_BUF(after, STATE_MAX);
    add_state(&before, &fixture->chat);
    if (!send_kind(fixture, kind)) return false;
    add_state(&after, &fixture->chat);
    return !slice_equal(buf_slice(&before), buf_slice(&after));
}

static void play(struct fixture *fixture, uint32_t format, unsigned counts[EVENT_KINDS])
{
    team_ms = DAY_IN_MS;
    team_format = format;
    must_act(fixture, OPERATOR, EVENT_ACCOUNTS_ENABLED, OPERATOR, "");
    counts[EVENT_ACCOUNTS_ENABLED]++;
    for (unsigned person = KARI; person < PEOPLE; person++) {
        char login[] = {'p', (char)('a' + person), '\0'};
        add_person(fixture, person, role_names[person % 2], login);
    }
    while (fixture->count < EVENTS) {
        enum event_kind kind = some_kind();
        team_ms += draw(4 * 3600 * 1000);
        counts[kind] += send_with_effect(fixture, kind);
        if (draw(100) == 0) store_the_rest(fixture);
    }
}

/* Returns EVENT_KINDS if all were sent. */
static enum event_kind first_unsent(const unsigned counts[EVENT_KINDS], uint32_t format)
{
    enum event_kind kind = 0;
    while (kind < EVENT_KINDS && (counts[kind] > 0 || event_kinds[kind].format > format))
        kind++;
    return kind;
}

static void erased_bodies_change_no_account(void **state)
{
    for (uint32_t format = FORMAT_ACCOUNTS; format <= DATA_FORMAT_NEWEST; format++) {
        unsigned counts[EVENT_KINDS] = {0};
        enum event_kind unsent = 0;
        for (unsigned seed = 0; seed < SEEDS || unsent != EVENT_KINDS; seed++) {
            if (seed == 10 * SEEDS)
                fail_msg("in format %u, each %s was rejected or changed nothing", format,
                         event_kinds[unsent].type.at);
            store_teardown(state);
            assert_int_equal(store_setup(state), 0);
            random_state = 100 * format + seed;
            play(*state, format, counts);
            check_all_copies(*state);
            unsent = first_unsent(counts, format);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {STORE_TEST(erased_bodies_change_no_account)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
