/* Tests the planner of rescues with a real chat and store: some events are lost, the chat goes on
 * without them, and the planner's commands bring them back. */
#include <inttypes.h>
#include <stdio.h>

#include "account_fixture.h"
#include "chat/messages/poll.h"
#include "chat/rescue/rescue.h"
#include "chat/rescue/rescue_kinds.h"
#include "chat/schedules/schedules.h"
#include "store/read_all.h"

#define ONLY(person)        people_body(1u << (person))
#define SAY(room, by, text) must_act_in(fixture, room, by, EVENT_MESSAGE_SENT, text)

enum { BOT = LISA + 1, NEWCOMER, LOST_MAX = 64 };

static struct {
    uint64_t fork;
    struct shared *events[LOST_MAX];
    size_t count;
    char sent[2048], left[1024]; /* the types of the last run, apart from traces */
} lost;

/* KARI is an administrator. OLA has made a private room, and PER and the bot are in it. */
static struct fixture *begin(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_RESCUE;
    add_person(fixture, PER, "member", "per");
    add_person(fixture, LISA, "member", "lisa");
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, people_body(1u << PER | 1u << BOT));
    return fixture;
}

static int teardown(void **state)
{
    shared_unref_all(lost.events, lost.count);
    lost.count = 0;
    return store_teardown(state);
}

static struct event decoded(const struct shared *bytes)
{
    struct event event;
    assert_int_equal(event_decode(&event, shared_slice(bytes), NULL), 0);
    return event;
}

/* Takes the chat back to `fork`. The lost events get ids that the fixture does not use again. */
static void lose_after(struct fixture *fixture, uint64_t fork)
{
    lost.fork = fork;
    for (size_t i = fork; i < fixture->count; i++) {
        struct event event = decoded(fixture->events[i]);
        event.id.bytes[1] = 1;
        assert_true(lost.count < LOST_MAX);
        lost.events[lost.count++] = event_encode(&event);
        shared_unref(fixture->events[i]);
    }
    fixture->count = fork;
    chat_close(&fixture->chat);
    chat_init(&fixture->chat, &store_limits);
    for (size_t i = 0; i < fork; i++) {
        struct event event = decoded(fixture->events[i]);
        assert_int_equal(chat_take(&fixture->chat, &event, NULL), 0);
    }
}

static int find(void *reader, const struct command_id *id, uint64_t *number)
{
    return event_reader_command(reader, id, number);
}

static int get(void *reader, uint64_t number, struct event *event)
{
    int rv = event_reader_message(reader, number, event, NULL);
    return rv == ERR_NOT_FOUND ? event_reader_get(reader, number, event, NULL) : rv;
}

static void store_all(struct fixture *fixture)
{
    uint64_t stored = last_number(fixture);
    if (stored < fixture->count) append(fixture, stored + 1, fixture->count - stored);
}

static enum rescue_result next(struct fixture *fixture, struct rescue *rescue,
                               struct rescue_step *step)
{
    struct rescue_present present = {.chat = &fixture->chat,
                                     .now_ms = team_ms,
                                     .stored = last_number(fixture),
                                     .find = find,
                                     .get = get};
    present.owner = begin_reading(fixture);
    enum rescue_result result = rescue_next(rescue, &present, step);
    event_reader_close(present.owner);
    return result;
}

/* Passes the command through its encoding, as forwarding does. */
static enum chat_rejection submit(struct fixture *fixture, const struct command *planned)
{
    struct command command;
    LOCAL_BUF(bytes, BATCH_BYTES_MAX);
    command_encode(&bytes, planned);
    struct slice rest = buf_slice(&bytes);
    assert_int_equal(command_decode(&command, &rest, NULL), 0);
    command.format = FORMAT_RESCUE;
    command.at_ms = team_ms;
    command.salt.is_set = true;
    enum chat_rejection rejection = chat_judge(&fixture->chat, &command);
    if (rejection == CHAT_ACCEPTED) apply(fixture, &command, fixture->count / 2 + 1);
    return rejection;
}

static void note(char *list, size_t size, enum event_kind kind)
{
    size_t len = strlen(list);
    snprintf(list + len, size - len, "%s ", event_kinds[kind].type.at);
}

/* Returns false if it has stopped after `most` commands. */
static bool run_up_to(struct fixture *fixture, enum rescue_scope scope, size_t most)
{
    struct rescue *rescue = rescue_new(lost.events, lost.count, lost.fork, scope);
    struct rescue_step step;
    enum rescue_result result = RESCUE_WAIT;
    lost.left[0] = '\0';
    while (result != RESCUE_END && most > 0) {
        store_all(fixture);
        result = next(fixture, rescue, &step);
        if (result == RESCUE_LEAVE) note(lost.left, sizeof lost.left, step.event->kind);
        /* A leftover stays on the disk, and nobody can cancel it there. */
        if (result == RESCUE_LEAVE && step.event->kind == EVENT_SCHEDULE_SET)
            assert_true(decoded(step.bytes).is_erased);
        if (result != RESCUE_SEND) continue;
        assert_string_equal(chat_rejection_code(submit(fixture, &step.command)), "accepted");
        if (step.command.kind != EVENT_RESCUE_SKIPPED)
            note(lost.sent, sizeof lost.sent, step.command.kind);
        most--;
    }
    rescue_free(rescue);
    return result == RESCUE_END;
}

/* Begins anew after each command, as if the node were killed. */
static void expect_rescue(struct fixture *fixture, const char *sent, const char *left)
{
    lost.sent[0] = '\0';
    for (size_t runs = 0; !run_up_to(fixture, RESCUE_ALL, 1); runs++)
        assert_true(runs < LOST_MAX);
    assert_string_equal(lost.sent, sent);
    assert_string_equal(lost.left, left);
    check_sound(fixture);
}

static struct event event_with(const struct fixture *fixture, const char *body)
{
    for (size_t i = fixture->count; i > 0; i--)
        if (slice_is(decoded(fixture->events[i - 1]).body, body))
            return decoded(fixture->events[i - 1]);
    fail_msg("no event has the body '%s'", body);
    return (struct event){.number = 0};
}

static uint64_t act_on(struct fixture *fixture, uint64_t about, unsigned by, enum event_kind kind,
                       const char *body)
{
    char room[ROOM_MAX + 1];
    struct event message = decoded(fixture->events[about - 1]);
    LOCAL_BUF(digest, 64);
    snprintf(room, sizeof room, "%.*s", (int)message.room.len, message.room.at);
    buf_add_hex(&digest, &message.digest, sizeof message.digest);
    buf_add_char(&digest, '\0');
    team_about = about;
    team_about_seq = message.seq;
    return must_act_in(fixture, room, by, kind, kind == EVENT_MESSAGE_REMOVED ? digest.at : body);
}

/* Sends what the fixture cannot: threads, mentions and streams. */
static uint64_t say_in_tea(struct fixture *fixture, struct command command)
{
    command.room = slice_of("tea");
    command.id = id_of(fixture->count + 1);
    command.unseen_up_to = fixture->count;
    if (command.sender.len == 0) command.sender_id = id_of_person(OLA);
    assert_int_equal(submit(fixture, &command), CHAT_ACCEPTED);
    return fixture->count;
}

static bool is_member(const struct fixture *fixture, const char *room, unsigned person)
{
    struct room_id id = room_id_of(slice_from(room));
    return account_membership(account_of_person(&fixture->chat, person), &id) != NULL;
}

static bool has_credential(const struct fixture *fixture, unsigned person, uint64_t number)
{
    return account_credential(account_of_person(&fixture->chat, person), number) != NULL;
}

static void change_password(struct fixture *fixture, unsigned person, const char *hash)
{
    uint64_t proof = account_of_person(&fixture->chat, person)->proof_number;
    must_act(fixture, person, EVENT_PASSWORD_SET, person, body_of("%" PRIu64 " %s", proof, hash));
}

static void numbers_are_translated(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t old = SAY("tea", OLA, "old");
    uint64_t question = SAY("tea", OLA, "question");
    say_in_tea(fixture, (struct command){.text = slice_of("reply"), .thread = question});
    say_in_tea(fixture, (struct command){.text = slice_of("old reply"), .thread = old});
    act_on(fixture, question, PER, EVENT_MESSAGE_SENT, "quote");
    act_on(fixture, question, PER, EVENT_REACTION_CHANGED, "+👍");
    act_on(fixture, question, OLA, EVENT_MESSAGE_EDITED, "better");
    act_on(fixture, question, OLA, EVENT_MESSAGE_PINNED, "yes");
    lose_after(fixture, old);
    assert_int_equal(SAY("tea", LISA, "another"), question);
    expect_rescue(fixture,
                  "message_sent message_sent message_sent message_sent reaction_changed "
                  "message_edited message_pinned ",
                  "");
    uint64_t now = event_with(fixture, "question").number;
    assert_int_equal(now, question + 1);
    assert_true(event_with(fixture, "question").is_rescued);
    assert_int_equal(event_with(fixture, "reply").thread, now);
    assert_int_equal(event_with(fixture, "old reply").thread, old);
    assert_int_equal(event_with(fixture, "quote").about, now);
    assert_int_equal(event_with(fixture, "+👍").about, now);
    assert_int_equal(event_with(fixture, "better").about, now);
}

static void a_later_change_in_the_chat_wins(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t edited = SAY("tea", OLA, "one"), removed = SAY("tea", OLA, "two");
    act_on(fixture, edited, OLA, EVENT_MESSAGE_EDITED, "lost edit");
    act_on(fixture, edited, PER, EVENT_REACTION_CHANGED, "+👍");
    act_on(fixture, removed, OLA, EVENT_MESSAGE_EDITED, "edit of a removed one");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(LISA));
    lose_after(fixture, removed);
    act_on(fixture, edited, OLA, EVENT_MESSAGE_EDITED, "later edit");
    act_on(fixture, removed, OLA, EVENT_MESSAGE_REMOVED, NULL);
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(LISA));
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(LISA));
    expect_rescue(fixture, "reaction_changed ", "message_edited members_added ");
}

#define POLL "🗳️ Tea?\n1️⃣ Yes\n2️⃣ No"

static struct changes changes_of(struct event_reader *reader, uint64_t number,
                                 struct event *message)
{
    struct changes changes;
    assert_int_equal(event_reader_message(reader, number, message, NULL), 0);
    assert_true(changes_read(&changes, message->changes));
    return changes;
}

static void lost_votes_return_before_their_closing(void **state)
{
    struct fixture *fixture = begin(state);
    struct event message;
    uint64_t open = SAY("tea", OLA, POLL);
    uint64_t closed = SAY("tea", OLA, POLL);
    act_on(fixture, open, PER, EVENT_VOTE_SET, "1");
    act_on(fixture, open, LISA, EVENT_VOTE_SET, "1");
    act_on(fixture, open, OLA, EVENT_POLL_CLOSED, "");
    act_on(fixture, closed, PER, EVENT_VOTE_SET, "1");
    act_on(fixture, closed, OLA, EVENT_POLL_CLOSED, "");
    lose_after(fixture, closed);
    act_on(fixture, open, LISA, EVENT_VOTE_SET, "2");
    act_on(fixture, closed, OLA, EVENT_POLL_CLOSED, "");
    expect_rescue(fixture, "vote_set poll_closed ", "vote_set vote_set ");
    struct event_reader *reader = begin_reading(fixture);
    struct changes changes = changes_of(reader, open, &message);
    assert_true(changes.is_closed);
    assert_int_equal(poll_votes(&changes, 0).people, 1);
    assert_int_equal(poll_votes(&changes, 1).people, 1);
    assert_int_equal(changes_of(reader, closed, &message).reactions_count, 0);
    event_reader_close(reader);
}

static void a_lost_message_of_an_older_format_does_not_become_a_poll(void **state)
{
    struct fixture *fixture = begin(state);
    struct event message;
    struct poll poll;
    uint64_t fork = fixture->count;
    team_format = FORMAT_POLLS - 1;
    uint64_t older = SAY("tea", OLA, POLL);
    act_on(fixture, older, PER, EVENT_REACTION_CHANGED, "+1️⃣");
    act_on(fixture, older, PER, EVENT_REACTION_CHANGED, "+2️⃣");
    team_format = FORMAT_POLLS;
    uint64_t newer = SAY("tea", OLA, POLL);
    lose_after(fixture, fork);
    expect_rescue(fixture, "message_sent reaction_changed reaction_changed message_sent ", "");
    struct event_reader *reader = begin_reading(fixture);
    struct changes changes = changes_of(reader, older, &message);
    assert_false(poll_read(&poll, &message, &changes));
    changes = changes_of(reader, newer, &message);
    assert_true(poll_read(&poll, &message, &changes));
    event_reader_close(reader);
}

/* The administrator could not see this membership, and so could not end it. */
static void somebody_who_has_become_a_guest_gets_no_lost_room(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(LISA));
    lose_after(fixture, fork);
    must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, LISA, "guest");
    expect_rescue(fixture, "", "members_added ");
    assert_false(is_member(fixture, PRIVATE_KEY, LISA));
}

static void an_erased_person_gets_no_lost_room(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED,
                people_body(1U << KARI | 1U << LISA));
    lose_after(fixture, fork);
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, LISA, "");
    expect_rescue(fixture, "members_added ", "");
    assert_true(is_member(fixture, PRIVATE_KEY, KARI));
    assert_false(is_member(fixture, PRIVATE_KEY, LISA));
}

static void a_lost_account_does_not_keep_others_out_of_a_room(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    add_person(fixture, NEWCOMER, "member", "nils");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED,
                people_body(1U << LISA | 1U << NEWCOMER));
    lose_after(fixture, fork);
    expect_rescue(fixture, "members_added ", "account_created login_set ");
    assert_true(is_member(fixture, PRIVATE_KEY, LISA));
}

static void a_removed_member_neither_follows_nor_saves_a_message_again(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t message = SAY(PRIVATE_KEY, OLA, "secret");
    act_on(fixture, message, PER, EVENT_THREAD_FOLLOWED, "yes");
    act_on(fixture, message, PER, EVENT_LATER_SET, "2000000");
    act_on(fixture, message, OLA, EVENT_LATER_SET, "3000000");
    lose_after(fixture, message);
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(PER));
    expect_rescue(fixture, "later_set ", "");
    assert_true(event_with(fixture, "3000000").is_rescued);
}

static void access_narrows_first_and_earlier_messages_return(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(LISA));
    SAY(PRIVATE_KEY, LISA, "from lisa");
    SAY(PRIVATE_KEY, PER, "from per");
    SAY(PRIVATE_KEY, BOT, "from the bot");
    SAY(PRIVATE_KEY, OLA, "from ola");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(LISA));
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(PER));
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_ROOM_ARCHIVED, "yes");
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, OLA, "");
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, BOT, "");
    lose_after(fixture, fork);
    expect_rescue(fixture,
                  "member_removed room_archived account_deactivated account_deactivated "
                  "message_sent message_sent message_sent message_sent ",
                  "");
    assert_false(is_member(fixture, PRIVATE_KEY, LISA));
    assert_false(is_member(fixture, PRIVATE_KEY, PER));
}

static void what_the_lost_part_took_back_leaves_only_its_revocations(void **state)
{
    struct fixture *fixture = begin(state);
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MANAGER_SET, manager_body('+', PER));
    uint64_t session = sign_in(fixture, LISA, "phone");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(PER));
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(PER));
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, LISA, "");
    must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, LISA, "");
    must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, OLA, "guest");
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "member");
    lose_after(fixture, session);
    expect_rescue(fixture, "manager_set credential_ended ", "");
    assert_true(is_member(fixture, PRIVATE_KEY, PER));
    assert_false(has_credential(fixture, LISA, session));
}

static void a_new_room_is_made_again_and_never_merged(void **state)
{
    const char *secret = "~ff112233445566778899aabbccddeeff";
    const unsigned two = 1u << OLA | 1u << PER;
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    must_act_in(fixture, "plans", OLA, EVENT_ROOM_CREATED, "");
    SAY("plans", OLA, "in plans");
    must_act_in(fixture, secret, LISA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, secret, LISA, EVENT_ROOM_RENAMED, "Secret");
    must_act_in(fixture, secret, LISA, EVENT_MEMBERS_ADDED, ONLY(PER));
    SAY(secret, LISA, "in secret");
    must_act_in(fixture, secret, LISA, EVENT_MEMBER_REMOVED, ONLY(LISA));
    must_act_in(fixture, direct_key(two), OLA, EVENT_ROOM_CREATED, people_body(two));
    SAY(direct_key(two), OLA, "direct");
    lose_after(fixture, fork);
    must_act_in(fixture, "plans", KARI, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, direct_key(two), PER, EVENT_ROOM_CREATED, people_body(two));
    expect_rescue(fixture,
                  "room_created room_created member_removed message_sent room_renamed "
                  "members_added message_sent message_sent ",
                  "");
    assert_true(slice_is(event_with(fixture, "in plans").room, "plans-2"));
    assert_true(is_member(fixture, secret, PER));
    assert_false(is_member(fixture, secret, LISA));
}

static void nothing_goes_into_a_deleted_room_or_for_an_erased_person(void **state)
{
    const unsigned two = 1u << LISA | 1u << PER;
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    SAY("tea", BOT, "would make the room anew");
    SAY(PRIVATE_KEY, OLA, "purged since");
    must_act_in(fixture, direct_key(two), LISA, EVENT_ROOM_CREATED, people_body(two));
    SAY(direct_key(two), LISA, "from lisa");
    SAY(direct_key(two), PER, "to lisa");
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, LISA, "");
    lose_after(fixture, fork);
    must_act(fixture, KARI, EVENT_ROOM_DELETED, KARI, "");
    must_act(fixture, KARI, EVENT_PURGE_BEGAN, KARI, ONLY(OLA));
    expect_rescue(fixture, "account_erased room_created message_sent ",
                  "message_sent message_sent message_sent ");
    assert_true(event_with(fixture, "to lisa").is_rescued);
    assert_false(is_member(fixture, direct_key(two), LISA));
}

static void removed_texts_are_neither_sent_nor_saved(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t old = SAY("tea", OLA, "old");
    uint64_t removed = SAY("tea", OLA, "GONE message");
    act_on(fixture, removed, OLA, EVENT_MESSAGE_EDITED, "GONE edit");
    act_on(fixture, old, OLA, EVENT_MESSAGE_EDITED, "GONE edit of an old one");
    say_in_tea(fixture, (struct command){.text = slice_of("reply"), .thread = removed});
    act_on(fixture, removed, OLA, EVENT_MESSAGE_REMOVED, NULL);
    act_on(fixture, old, OLA, EVENT_MESSAGE_REMOVED, NULL);
    SAY("tea", PER, "GONE by a purge");
    must_act(fixture, KARI, EVENT_PURGE_BEGAN, KARI, ONLY(PER));
    SAY(PRIVATE_KEY, OLA, "GONE with its room");
    must_act_in(fixture, PRIVATE_KEY, OPERATOR, EVENT_ROOM_DELETED, "");
    must_act(fixture, OLA, EVENT_ROOM_DESCRIBED, OLA, "GONE description");
    must_act(fixture, OLA, EVENT_ROOM_DESCRIBED, OLA, "description");
    must_act(fixture, LISA, EVENT_NAME_SET, LISA, "GONE name");
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, LISA, "");
    lose_after(fixture, old);
    rescue_scrub(lost.events, lost.count);
    for (size_t i = 0; i < lost.count; i++)
        assert_false(slice_contains(shared_slice(lost.events[i]), "GONE"));
    expect_rescue(fixture, "message_removed account_erased message_sent room_described ",
                  "purge_began room_deleted ");
    assert_int_equal(event_with(fixture, "reply").thread, 0);
}

/* RESCUE has followed the removal, and has erased its copy of the text. */
static void a_message_that_was_repeated_and_removed_needs_nothing(void **state)
{
    struct fixture *fixture = begin(state);
    lose_after(fixture, SAY("tea", OLA, "twice") - 1);
    struct event first = decoded(lost.events[0]);
    const struct command again = {.id = first.id,
                                  .room = first.room,
                                  .sender_id = first.sender_id,
                                  .text = first.body,
                                  .unseen_up_to = fixture->count};
    assert_int_equal(submit(fixture, &again), CHAT_ACCEPTED);
    uint64_t removal = act_on(fixture, fixture->count, OLA, EVENT_MESSAGE_REMOVED, NULL);
    struct shared *erased = event_erase(&first);
    shared_unref(lost.events[0]);
    lost.events[0] = erased;
    expect_rescue(fixture, "", "");
    assert_int_equal(fixture->count, removal);
}

static void a_revocation_hits_no_other_credential(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t token = must_act(fixture, PER, EVENT_TOKEN_SET, PER, token_body(fixture));
    uint64_t old = sign_in(fixture, OLA, "old");
    uint64_t made = sign_in(fixture, OLA, "lost");
    must_act(fixture, OLA, EVENT_CREDENTIAL_ENDED, OLA, body_of("%" PRIu64, made));
    must_act(fixture, OLA, EVENT_CREDENTIAL_ENDED, OLA, body_of("%" PRIu64, old));
    must_act(fixture, PER, EVENT_TOKEN_SET, PER, token_body(fixture));
    lose_after(fixture, old);
    assert_int_equal(sign_in(fixture, OLA, "new"), made);
    expect_rescue(fixture, "credential_ended credential_ended ", "token_set ");
    assert_true(has_credential(fixture, OLA, made));
    assert_false(has_credential(fixture, OLA, old));
    assert_false(has_credential(fixture, PER, token));
}

static void a_replaced_password_stops_working(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = sign_in(fixture, PER, "phone");
    change_password(fixture, OLA, "second");
    change_password(fixture, OLA, "third");
    change_password(fixture, PER, "perhaps a thief's");
    must_act(fixture, KARI, EVENT_RESET_LINK_MADE, LISA, reset_body(fixture, LATER_MS));
    lose_after(fixture, fork);
    must_act(fixture, KARI, EVENT_RESET_LINK_MADE, PER, reset_body(fixture, LATER_MS));
    expect_rescue(fixture, "password_set reset_link_made ", "password_set reset_link_made ");
    assert_string_equal(account_of_person(&fixture->chat, OLA)->proof, "third");
    assert_true(account_of_person(&fixture->chat, PER)->is_locked);
    assert_true(account_of_person(&fixture->chat, LISA)->is_locked);
}

static void what_widens_access_is_only_listed(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    add_person(fixture, NEWCOMER, "member", "nils");
    SAY("tea", NEWCOMER, "hello");
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
    must_act(fixture, OLA, EVENT_ROLE_SET, KARI, "member");
    must_act(fixture, OLA, EVENT_SIGN_IN_RULE_SET, OPERATOR, "second-factor");
    lose_after(fixture, fork);
    expect_rescue(fixture, "role_set sign_in_rule_set ",
                  "role_set account_created login_set message_sent ");
    assert_int_equal(account_of_person(&fixture->chat, OLA)->role, ROLE_MEMBER);
    assert_int_equal(account_of_person(&fixture->chat, KARI)->role, ROLE_MEMBER);
}

static void a_stream_arrives_once_with_its_text(void **state)
{
    struct fixture *fixture = *state;
    struct command bot = {.sender = slice_of("alarm")};
    sender_id_of_bot(&bot.sender_id, bot.sender);
    team_ms = 1000;
    uint64_t fork =
        say_in_tea(fixture, (struct command){.sender = slice_of("Maja"), .text = slice_of("?")});
    for (int is_finished = 0; is_finished < 2; is_finished++) {
        struct command change = bot;
        change.about = say_in_tea(fixture, bot);
        change.about_seq = decoded(fixture->events[change.about - 1]).seq;
        change.kind = EVENT_TEXT_APPENDED;
        change.text = slice_of("ha");
        say_in_tea(fixture, change);
        say_in_tea(fixture, change);
        change.kind = EVENT_MESSAGE_EDITED;
        change.text = slice_of("finished");
        if (is_finished) say_in_tea(fixture, change);
    }
    lose_after(fixture, fork);
    expect_rescue(fixture, "message_sent message_sent ", "");
    assert_int_equal(event_with(fixture, "haha").number, fork + 1);
    assert_int_equal(event_with(fixture, "finished").number, fork + 2);
}

static void files_stay_and_at_all_does_not(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    struct mention mention = {.at = 1, .len = 3, .kind = MENTION_ALL};
    LOCAL_BUF(mentions, MENTION_LIST_MAX);
    mentions_add(&mentions, &mention);
    say_in_tea(fixture,
               (struct command){.text = slice_of("@all"), .mentions = buf_slice(&mentions)});
    team_has_file = true;
    SAY("tea", OLA, "picture");
    lose_after(fixture, fork);
    team_ms += 7 * DAY_IN_MS;
    expect_rescue(fixture, "message_sent message_sent ", "");
    struct slice list = event_with(fixture, "@all").mentions;
    assert_true(mentions_next(&list, &mention));
    assert_int_equal(mention.kind, MENTION_NOBODY);
    assert_int_equal(file_list_content(event_with(fixture, "picture").files),
                     file_list_content(decoded(lost.events[1]).files));
}

/* ---- two nodes with lost parts of different lengths ---- */

static bool shows(struct fixture *fixture, const char *text)
{
    bool is_shown = false;
    store_all(fixture);
    struct event_reader *reader = begin_reading(fixture);
    for (uint64_t number = 1; number <= fixture->count; number++) {
        struct event event;
        assert_int_equal(get(reader, number, &event), 0);
        is_shown |= slice_contains(event.body, text);
    }
    event_reader_close(reader);
    return is_shown;
}

/* Returns how many events the shorter part has. The others undo them. */
static size_t lose_undone_events(struct fixture *fixture)
{
    const char *secret = "~ff112233445566778899aabbccddeeff";
    must_act_in(fixture, secret, OLA, EVENT_ROOM_CREATED, "");
    uint64_t old = SAY("tea", OLA, "old");
    uint64_t removed = SAY("tea", OLA, "GONE message");
    act_on(fixture, removed, OLA, EVENT_MESSAGE_EDITED, "GONE edit");
    SAY("tea", OLA, "kept");
    SAY("tea", PER, "GONE by a purge");
    must_act_in(fixture, "plans", OLA, EVENT_ROOM_CREATED, "");
    SAY("plans", OLA, "GONE with its room");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(LISA));
    must_act_in(fixture, secret, OLA, EVENT_MEMBERS_ADDED, people_body(1u << PER | 1u << KARI));
    must_act(fixture, OLA, EVENT_NAME_SET, OLA, "First");
    size_t shorter = fixture->count - old;
    act_on(fixture, removed, OLA, EVENT_MESSAGE_REMOVED, NULL);
    must_act(fixture, KARI, EVENT_PURGE_BEGAN, KARI, ONLY(PER));
    must_act_in(fixture, "plans", KARI, EVENT_ROOM_DELETED, "");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(LISA));
    must_act_in(fixture, secret, OLA, EVENT_MEMBER_REMOVED, ONLY(KARI));
    must_act(fixture, OLA, EVENT_NAME_SET, OLA, "Second");
    lose_after(fixture, old);
    return shorter;
}

static void expect_longer_result(struct fixture *fixture)
{
    const char *secret = "~ff112233445566778899aabbccddeeff";
    assert_true(shows(fixture, "kept"));
    assert_false(shows(fixture, "GONE"));
    assert_false(is_member(fixture, PRIVATE_KEY, LISA));
    assert_false(is_member(fixture, secret, KARI));
    assert_true(is_member(fixture, secret, PER));
    assert_string_equal(account_of_person(&fixture->chat, OLA)->name, "Second");
    check_sound(fixture);
}

/* Returns the number of its commands, which is at most `most`. */
static size_t go_on(struct fixture *fixture, struct rescue *rescue, size_t most)
{
    struct rescue_step step;
    size_t sent = 0;
    for (enum rescue_result result = RESCUE_WAIT; result != RESCUE_END && sent < most;) {
        store_all(fixture);
        result = next(fixture, rescue, &step);
        if (result == RESCUE_LEAVE) note(lost.left, sizeof lost.left, step.event->kind);
        if (result != RESCUE_SEND) continue;
        assert_string_equal(chat_rejection_code(submit(fixture, &step.command)), "accepted");
        sent++;
    }
    return sent;
}

static void a_shorter_part_sends_nothing_after_the_longer(void **state)
{
    struct fixture *fixture = begin(state);
    size_t count = lose_undone_events(fixture);
    assert_true(run_up_to(fixture, RESCUE_ALL, LOST_MAX));
    lost.left[0] = '\0';
    struct rescue *shorter = rescue_new(lost.events, count, lost.fork, RESCUE_ALL);
    assert_int_equal(go_on(fixture, shorter, LOST_MAX), 0);
    rescue_free(shorter);
    assert_string_equal(lost.left, "");
    expect_longer_result(fixture);
}

static void the_longer_part_takes_back_what_a_shorter_sends_at_any_moment(void **state)
{
    for (size_t before = 0, sent = 0; sent + 1 >= before; before++) {
        teardown(state);
        assert_int_equal(store_setup(state), 0);
        struct fixture *fixture = begin(state);
        size_t count = lose_undone_events(fixture);
        struct rescue *shorter = rescue_new(lost.events, count, lost.fork, RESCUE_ALL);
        struct rescue *longer = rescue_new(lost.events, lost.count, lost.fork, RESCUE_ALL);
        lost.left[0] = '\0';
        sent = go_on(fixture, longer, before);
        go_on(fixture, shorter, LOST_MAX);
        go_on(fixture, longer, LOST_MAX);
        rescue_free(shorter);
        rescue_free(longer);
        expect_longer_result(fixture);
    }
}

static void the_longer_part_finishes_a_stream_that_a_shorter_has_sent(void **state)
{
    struct fixture *fixture = *state;
    struct command change = {.sender = slice_of("alarm")};
    sender_id_of_bot(&change.sender_id, change.sender);
    team_ms = 1000;
    uint64_t fork =
        say_in_tea(fixture, (struct command){.sender = slice_of("Maja"), .text = slice_of("?")});
    change.about = say_in_tea(fixture, change);
    change.about_seq = decoded(fixture->events[change.about - 1]).seq;
    change.kind = EVENT_TEXT_APPENDED;
    change.text = slice_of("fini");
    say_in_tea(fixture, change);
    change.kind = EVENT_MESSAGE_EDITED;
    change.text = slice_of("finished");
    say_in_tea(fixture, change);
    lose_after(fixture, fork);
    struct rescue *shorter = rescue_new(lost.events, lost.count - 1, lost.fork, RESCUE_ALL);
    assert_int_equal(go_on(fixture, shorter, LOST_MAX), 1);
    rescue_free(shorter);
    expect_rescue(fixture, "message_edited ", "");
}

/* A bot streams "draft" and ends with "finished". Returns the command that erases the piece. */
static struct command finish_a_stream(struct fixture *fixture)
{
    struct command change = {.sender = slice_of("alarm")};
    sender_id_of_bot(&change.sender_id, change.sender);
    change.about = say_in_tea(fixture, change);
    change.about_seq = decoded(fixture->events[change.about - 1]).seq;
    change.kind = EVENT_TEXT_APPENDED;
    change.text = slice_of("draft");
    say_in_tea(fixture, change);
    change.kind = EVENT_MESSAGE_EDITED;
    change.text = slice_of("finished");
    say_in_tea(fixture, change);
    change.kind = EVENT_PIECES_ERASED;
    change.text = slice_of("");
    return change;
}

/* A lost stream returns as an ordinary message, which has no pieces. */
static void pieces_are_erased_again_only_where_the_chat_has_them(void **state)
{
    struct fixture *fixture = *state;
    team_ms = 1000;
    struct command erasure = finish_a_stream(fixture);
    uint64_t fork = fixture->count;
    say_in_tea(fixture, erasure);
    say_in_tea(fixture, finish_a_stream(fixture));
    lose_after(fixture, fork);
    assert_true(shows(fixture, "draft"));
    expect_rescue(fixture, "pieces_erased message_sent ", "");
    assert_false(shows(fixture, "draft"));
}

static void the_planner_waits_for_the_store_and_lists_a_refusal(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    struct rescue_step step;
    SAY("tea", OLA, "one");
    SAY("tea", OLA, "two");
    lose_after(fixture, fork);
    store_all(fixture);
    struct rescue *rescue = rescue_new(lost.events, lost.count, fork, RESCUE_ALL);
    assert_int_equal(next(fixture, rescue, &step), RESCUE_SEND);
    assert_int_equal(next(fixture, rescue, &step), RESCUE_SEND);
    assert_true(slice_is(step.command.text, "one"));
    assert_int_equal(command_format(&step.command), FORMAT_RESCUE);
    assert_int_equal(submit(fixture, &step.command), CHAT_ACCEPTED);
    assert_int_equal(next(fixture, rescue, &step), RESCUE_WAIT);
    store_all(fixture);
    assert_int_equal(next(fixture, rescue, &step), RESCUE_SEND);
    must_act(fixture, KARI, EVENT_ROOM_DELETED, KARI, "");
    assert_int_equal(submit(fixture, &step.command), CHAT_ROOM_DELETED);
    rescue_refuse(rescue, CHAT_ROOM_DELETED);
    assert_int_equal(next(fixture, rescue, &step), RESCUE_LEAVE);
    assert_string_equal(step.why, chat_rejection_message(CHAT_ROOM_DELETED));
    assert_int_equal(next(fixture, rescue, &step), RESCUE_END);
    rescue_free(rescue);
}

static void a_restore_repeats_no_message_and_no_deletion(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t old = SAY("tea", OLA, "old");
    SAY("tea", OLA, "new");
    act_on(fixture, old, OLA, EVENT_MESSAGE_REMOVED, NULL);
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(PER));
    must_act_in(fixture, PRIVATE_KEY, OPERATOR, EVENT_ROOM_DELETED, "");
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, LISA, "");
    lose_after(fixture, old);
    lost.sent[0] = '\0';
    assert_true(run_up_to(fixture, RESCUE_FOR_RESTORE, LOST_MAX));
    assert_string_equal(lost.sent, "member_removed account_erased ");
    assert_string_equal(lost.left, "");
    assert_true(restore_needs_kind(EVENT_MEMBERS_ADDED));
    assert_false(restore_needs_kind(EVENT_MESSAGE_SENT));
}

static const struct scheduled *schedule_of(const struct fixture *fixture, uint64_t id)
{
    return account_schedule(account_of_person(&fixture->chat, OLA), id);
}

static const char *schedule_body(unsigned id, uint64_t thread, const char *text)
{
    struct room_id room = room_id_of(slice_of("tea"));
    LOCAL_BUF(hex, 64);
    buf_add_hex(&hex, &room, sizeof room);
    return body_of("%u 0 0102030405060708 %.*s %" PRIu64 " 5 0 0  %s", id, (int)hex.len, hex.at,
                   thread, text);
}

static uint64_t set_schedule(struct fixture *fixture, unsigned id, uint64_t thread,
                             const char *text)
{
    return must_act(fixture, OLA, EVENT_SCHEDULE_SET, OLA, schedule_body(id, thread, text));
}

static void record(struct fixture *fixture, unsigned id, const char *result)
{
    must_act(fixture, OPERATOR, EVENT_SCHEDULE_DONE, OLA,
             body_of("%u %" PRIu64 " 5 %s", id, schedule_of(fixture, id)->number, result));
}

static void a_lost_cancellation_comes_first_and_a_lost_schedule_is_paused(void **state)
{
    enum { CANCELLED = 1, SENT, EDITED, FAILED, CANCELLED_SINCE, NEW, TAKEN_BACK };
    struct fixture *fixture = begin(state);
    for (unsigned id = CANCELLED; id < NEW; id++)
        set_schedule(fixture, id, 0, "old");
    uint64_t fork = fixture->count, question = SAY("tea", PER, "question");
    must_act(fixture, OLA, EVENT_SCHEDULE_ENDED, OLA, body_of("%d", CANCELLED));
    record(fixture, SENT, "ended 0 0");
    record(fixture, FAILED, "failed 0 1");
    set_schedule(fixture, EDITED, 0, "secret draft");
    set_schedule(fixture, EDITED, 0, "edited");
    set_schedule(fixture, CANCELLED_SINCE, 0, "unwanted");
    set_schedule(fixture, NEW, question, "answer");
    set_schedule(fixture, TAKEN_BACK, 0, "secret");
    must_act(fixture, OLA, EVENT_SCHEDULE_ENDED, OLA, body_of("%d", TAKEN_BACK));
    lose_after(fixture, fork);
    rescue_scrub(lost.events, lost.count);
    for (size_t i = 0; i < lost.count; i++)
        assert_false(slice_contains(shared_slice(lost.events[i]), "secret"));
    set_schedule(fixture, CANCELLED, 0, "edited since");
    must_act(fixture, OLA, EVENT_SCHEDULE_ENDED, OLA, body_of("%d", CANCELLED_SINCE));

    expect_rescue(fixture, "schedule_ended schedule_ended schedule_set message_sent schedule_set ",
                  "schedule_set ");
    struct directory directory = directory_of(&fixture->chat);
    const uint8_t *cluster = directory.cluster;
    assert_int_equal(account_of_person(&fixture->chat, OLA)->schedules_count, 3);
    assert_int_equal(schedule_failure(schedule_of(fixture, FAILED), cluster), CHAT_ACCEPTED);
    assert_int_equal(schedule_failure(schedule_of(fixture, EDITED), cluster), CHAT_RESTORED);
    assert_int_equal(schedule_failure(schedule_of(fixture, NEW), cluster), CHAT_RESTORED);
    assert_int_equal(schedule_of(fixture, NEW)->thread, event_with(fixture, "question").number);
}

/* The chat sends a scheduled message with the id that the lost event had. */
static void send_in_turn_of(struct fixture *fixture, struct shared *lost_event)
{
    struct command message = {.room = slice_of("tea"),
                              .sender_id = id_of_person(OLA),
                              .text = slice_of("old"),
                              .id = decoded(lost_event).id,
                              .unseen_up_to = fixture->count};
    assert_int_equal(submit(fixture, &message), CHAT_ACCEPTED);
}

/* The repeat has sent the time whose turn the lost cancellation had. */
static void a_lost_cancellation_holds_although_its_turn_is_taken(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = set_schedule(fixture, 1, 0, "daily");
    must_act(fixture, OLA, EVENT_SCHEDULE_ENDED, OLA, "1");
    lose_after(fixture, fork);
    send_in_turn_of(fixture, lost.events[0]);
    record(fixture, 1, "moved 6 0");
    expect_rescue(fixture, "schedule_ended ", "");
    assert_null(schedule_of(fixture, 1));
}

/* Only the first edit of a schedule has the turn that the chat uses for the old text. */
static void a_lost_edit_is_paused_although_the_chat_has_sent_the_old_text(void **state)
{
    enum { EDITED_ONCE = 1, EDITED_TWICE };
    struct fixture *fixture = begin(state);
    set_schedule(fixture, EDITED_ONCE, 0, "old");
    uint64_t fork = set_schedule(fixture, EDITED_TWICE, 0, "old");
    set_schedule(fixture, EDITED_ONCE, 0, "new");
    set_schedule(fixture, EDITED_TWICE, 0, "new");
    set_schedule(fixture, EDITED_TWICE, 0, "newer");
    lose_after(fixture, fork);
    for (unsigned id = EDITED_ONCE; id <= EDITED_TWICE; id++) {
        send_in_turn_of(fixture, lost.events[id - EDITED_ONCE]);
        record(fixture, id, "ended 0 0");
    }

    expect_rescue(fixture, "schedule_set schedule_set ", "");
    struct directory directory = directory_of(&fixture->chat);
    for (unsigned id = EDITED_ONCE; id <= EDITED_TWICE; id++)
        assert_int_equal(schedule_failure(schedule_of(fixture, id), directory.cluster),
                         CHAT_RESTORED);
}

/* The newer edit has the same turn as the first lost one. */
static void an_owners_newer_edit_stays_although_it_has_a_lost_id(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = set_schedule(fixture, 1, 0, "old");
    set_schedule(fixture, 1, 0, "lost");
    set_schedule(fixture, 1, 0, "lost too");
    lose_after(fixture, fork);
    struct command edit = {.kind = EVENT_SCHEDULE_SET,
                           .sender_id = id_of_person(OLA),
                           .account = id_of_person(OLA),
                           .text = slice_from(schedule_body(1, 0, "newest")),
                           .id = decoded(lost.events[0]).id};
    assert_int_equal(submit(fixture, &edit), CHAT_ACCEPTED);
    uint64_t newest = fixture->count;
    expect_rescue(fixture, "", "schedule_set ");
    assert_int_equal(schedule_of(fixture, 1)->number, newest);
}

/* The next change of that login has the same id (actions/login.c). */
static void a_lost_change_of_a_login_leaves_its_id_free(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t fork = fixture->count;
    must_act(fixture, KARI, EVENT_LOGIN_CHANGED, OLA, "olav");
    must_act(fixture, KARI, EVENT_LOGIN_CHANGED, OLA, "olaf");
    lose_after(fixture, fork);
    expect_rescue(fixture, "", "login_changed ");
    assert_int_equal(fixture->count, fork);
}

#define RESCUE_TEST(test) cmocka_unit_test_setup_teardown(test, store_setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RESCUE_TEST(numbers_are_translated),
        RESCUE_TEST(a_later_change_in_the_chat_wins),
        RESCUE_TEST(lost_votes_return_before_their_closing),
        RESCUE_TEST(a_lost_message_of_an_older_format_does_not_become_a_poll),
        RESCUE_TEST(somebody_who_has_become_a_guest_gets_no_lost_room),
        RESCUE_TEST(an_erased_person_gets_no_lost_room),
        RESCUE_TEST(a_lost_account_does_not_keep_others_out_of_a_room),
        RESCUE_TEST(a_removed_member_neither_follows_nor_saves_a_message_again),
        RESCUE_TEST(access_narrows_first_and_earlier_messages_return),
        RESCUE_TEST(what_the_lost_part_took_back_leaves_only_its_revocations),
        RESCUE_TEST(a_new_room_is_made_again_and_never_merged),
        RESCUE_TEST(nothing_goes_into_a_deleted_room_or_for_an_erased_person),
        RESCUE_TEST(removed_texts_are_neither_sent_nor_saved),
        RESCUE_TEST(a_message_that_was_repeated_and_removed_needs_nothing),
        RESCUE_TEST(a_revocation_hits_no_other_credential),
        RESCUE_TEST(a_replaced_password_stops_working),
        RESCUE_TEST(what_widens_access_is_only_listed),
        RESCUE_TEST(a_stream_arrives_once_with_its_text),
        RESCUE_TEST(files_stay_and_at_all_does_not),
        RESCUE_TEST(a_shorter_part_sends_nothing_after_the_longer),
        RESCUE_TEST(the_longer_part_takes_back_what_a_shorter_sends_at_any_moment),
        RESCUE_TEST(the_longer_part_finishes_a_stream_that_a_shorter_has_sent),
        RESCUE_TEST(pieces_are_erased_again_only_where_the_chat_has_them),
        RESCUE_TEST(the_planner_waits_for_the_store_and_lists_a_refusal),
        RESCUE_TEST(a_lost_cancellation_comes_first_and_a_lost_schedule_is_paused),
        RESCUE_TEST(a_lost_cancellation_holds_although_its_turn_is_taken),
        RESCUE_TEST(a_lost_edit_is_paused_although_the_chat_has_sent_the_old_text),
        RESCUE_TEST(an_owners_newer_edit_stays_although_it_has_a_lost_id),
        RESCUE_TEST(a_lost_change_of_a_login_leaves_its_id_free),
        RESCUE_TEST(a_restore_repeats_no_message_and_no_deletion)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
