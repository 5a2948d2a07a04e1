/* Accounts: the rules of the chat, and their table in the event store. */
#include <stdio.h>

#include "base/json.h"
#include "bot_list.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/all_accounts.h"
#include "chat/event_json.h"
#include "damaged_store.h"

static struct sender_id id_of_bot(const char *name)
{
    return principal_named(PRINCIPAL_BOT, slice_from(name)).id;
}

/* The command's text is valid until the next call. `token` is only for token_set. */
static struct command command_of(const struct fixture *fixture, enum event_kind kind,
                                 const char *name, const char *token)
{
    static char text[ACCOUNT_BODY_MAX];
    uint8_t digest[SHA256_SIZE];
    text[0] = '\0';
    if (kind == EVENT_ACCOUNT_CREATED) snprintf(text, sizeof text, "bot 1234 %s", name);
    bot_token_digest(digest, slice_from(token));
    for (size_t i = 0; kind == EVENT_TOKEN_SET && i < sizeof digest; i++)
        snprintf(text + 2 * i, 3, "%02x", digest[i]);
    return (struct command){.kind = kind,
                            .account = id_of_bot(name),
                            .sender = slice_of(OPERATOR_NAME),
                            .text = slice_from(text),
                            .id = id_of(fixture->count + 1),
                            .unseen_up_to = fixture->count,
                            .at_ms = 1000 + (int64_t)fixture->count,
                            .salt = {.is_set = true, .bytes = {9}},
                            .format = 3};
}

/* Applies the command if the leader accepts it. */
static enum chat_rejection run(struct fixture *fixture, enum event_kind kind, const char *name,
                               const char *token)
{
    struct command command = command_of(fixture, kind, name, token);
    enum chat_rejection rejection = chat_judge(&fixture->chat, &command);
    if (rejection == CHAT_ACCEPTED) apply(fixture, &command, fixture->count / 2 + 1);
    return rejection;
}

static void add(struct fixture *fixture, const char *name, const char *token)
{
    assert_int_equal(run(fixture, EVENT_ACCOUNT_CREATED, name, ""), CHAT_ACCEPTED);
    assert_int_equal(run(fixture, EVENT_TOKEN_SET, name, token), CHAT_ACCEPTED);
}

static enum chat_rejection deactivate(struct fixture *fixture, const char *name)
{
    return run(fixture, EVENT_ACCOUNT_DEACTIVATED, name, "");
}

static const char *owner_of(const struct chat *chat, const char *token)
{
    uint8_t digest[SHA256_SIZE];
    bot_token_digest(digest, slice_from(token));
    const struct account *account = accounts_find_bot(chat_accounts(chat), digest);
    return account == NULL ? "nobody" : account->login;
}

static enum chat_rejection judge_message(const struct chat *chat, enum principal_kind kind,
                                         const char *name)
{
    const struct principal sender = principal_named(kind, slice_from(name));
    return chat_judge(chat, &(struct command){.room = slice_of("tea"),
                                              .sender = principal_name(&sender),
                                              .sender_id = sender.id,
                                              .text = slice_of("hello")});
}

static void a_bot_is_added_removed_and_added_again(void **state)
{
    struct fixture *fixture = *state;
    const struct chat *chat = &fixture->chat;
    assert_int_equal(run(fixture, EVENT_TOKEN_SET, "alarm", "one"), CHAT_NO_BOT);
    add(fixture, "alarm", "one");
    assert_string_equal(owner_of(chat, "one"), "alarm");
    assert_int_equal(judge_message(chat, PRINCIPAL_BOT, "alarm"), CHAT_ACCEPTED);
    assert_int_equal(judge_message(chat, PRINCIPAL_ANONYMOUS, "Alarm"), CHAT_NAME_TAKEN);
    assert_int_equal(run(fixture, EVENT_ACCOUNT_CREATED, "alarm", ""), CHAT_BOT_EXISTS);
    assert_int_equal(run(fixture, EVENT_ACCOUNT_CREATED, "aIarm", ""), CHAT_BOT_EXISTS);
    assert_int_equal(run(fixture, EVENT_TOKEN_SET, "alarm", "two"), CHAT_BOT_EXISTS);

    assert_int_equal(deactivate(fixture, "alarm"), CHAT_ACCEPTED);
    assert_int_equal(deactivate(fixture, "alarm"), CHAT_NO_BOT);
    assert_string_equal(owner_of(chat, "one"), "nobody");
    assert_int_equal(judge_message(chat, PRINCIPAL_BOT, "alarm"), CHAT_NAME_TAKEN);
    assert_int_equal(judge_message(chat, PRINCIPAL_ANONYMOUS, "alarm"), CHAT_ACCEPTED);

    add(fixture, "alarm", "two");
    assert_string_equal(owner_of(chat, "one"), "nobody");
    assert_string_equal(owner_of(chat, "two"), "alarm");
    assert_int_equal(accounts_count(chat->accounts), 1); /* with the same id */
    assert_int_equal(chat->rooms_count, 0);
}

static void only_active_bots_count_towards_the_limit(void **state)
{
    struct fixture *fixture = *state;
    for (unsigned i = 0; i < BOTS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof name, "bot-%u", i);
        add(fixture, name, name);
    }
    assert_int_equal(run(fixture, EVENT_ACCOUNT_CREATED, "late", ""), CHAT_BOTS_FULL);
    assert_int_equal(deactivate(fixture, "bot-7"), CHAT_ACCEPTED);
    add(fixture, "late", "late");
    assert_int_equal(run(fixture, EVENT_ACCOUNT_CREATED, "bot-7", ""), CHAT_BOTS_FULL);

    for (unsigned i = BOTS_MAX; i <= BOTS_ACTIVE_MAX; i++) {
        char name[16];
        struct event event;
        snprintf(name, sizeof name, "bot-%u", i);
        struct command command = command_of(fixture, EVENT_ACCOUNT_CREATED, name, "");
        command.id = id_of(fixture->count + i);
        command.format = 4;
        if (i < BOTS_ACTIVE_MAX)
            assert_int_equal(chat_apply(&fixture->chat, &command, i, &event), CHAT_APPLIED);
        else
            assert_int_equal(chat_judge(&fixture->chat, &command), CHAT_BOTS_FULL);
    }
}

/* The leader accepts both, because it has applied neither. */
static void the_first_of_two_tokens_in_one_batch_wins(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    assert_int_equal(run(fixture, EVENT_ACCOUNT_CREATED, "alarm", ""), CHAT_ACCEPTED);
    add(fixture, "alarm", "one");
    struct command second = command_of(fixture, EVENT_TOKEN_SET, "alarm", "two");
    assert_int_equal(chat_apply(&fixture->chat, &second, 2, &event), CHAT_SEARCH_AGAIN);
    second = command_of(fixture, EVENT_ACCOUNT_CREATED, "alarm", "");
    assert_int_equal(chat_apply(&fixture->chat, &second, 2, &event), CHAT_SEARCH_AGAIN);
    assert_string_equal(owner_of(&fixture->chat, "one"), "alarm");
}

static void a_list_of_format_2_counts_until_it_is_converted(void **state)
{
    struct fixture *fixture = *state;
    struct chat *chat = &fixture->chat;
    struct buf list, empty;
    buf_init(&list, BOTS_SIZE_MAX);
    buf_init(&empty, BOTS_SIZE_MAX);
    bot_list_add(&list, &(struct bot){.name = slice_of("alarm")}, 1);
    bot_list_add(&empty, NULL, 0);
    chat_set_bot_list(chat, buf_slice(&list));
    assert_int_equal(judge_message(chat, PRINCIPAL_BOT, "alarm"), CHAT_ACCEPTED);
    assert_int_equal(run(fixture, EVENT_ACCOUNT_CREATED, "backup", ""), CHAT_BUSY);

    /* The leader rejects the last bot, too, if a follower still accepts its token. */
    chat_set_bot_list(chat, buf_slice(&empty));
    buf_close(&list);
    buf_close(&empty);
    assert_int_equal(judge_message(chat, PRINCIPAL_BOT, "alarm"), CHAT_NAME_TAKEN);
    add(fixture, "backup", "one");
    assert_string_equal(owner_of(chat, "one"), "backup");
}

static void check_accounts(struct fixture *fixture, const struct chat *restored)
{
    (void)fixture;
    assert_int_equal(accounts_count(restored->accounts), 3);
    assert_int_equal(accounts_count_bots(restored->accounts), 2);
    assert_string_equal(owner_of(restored, "one"), "nobody");
    assert_string_equal(owner_of(restored, "two"), "nobody");
    assert_string_equal(owner_of(restored, "three"), "alarm");
    assert_int_equal(accounts_find_name(restored->accounts, slice_of("ALARM"))->created_ms, 1234);
    assert_int_equal(restored->rooms_count, 1);
}

static void accounts_survive_a_restart_and_a_rebuild(void **state)
{
    struct fixture *fixture = *state;
    add(fixture, "alarm", "one");
    append(fixture, 1, 2);
    say(fixture, "tea", "hello");
    add(fixture, "backup", "two");
    assert_int_equal(deactivate(fixture, "backup"), CHAT_ACCEPTED);
    assert_int_equal(deactivate(fixture, "alarm"), CHAT_ACCEPTED);
    add(fixture, "alarm", "three");
    add(fixture, "12345678901234567890123456789012", "four");
    append(fixture, 3, fixture->count - 2);
    check_through_restarts(fixture, check_accounts);
    append(fixture, 1, fixture->count); /* raft applies its log again */
    check_through_restarts(fixture, check_accounts);
}

static void verify_finds_a_wrong_row_and_rebuild_repairs_it(void **state)
{
    struct fixture *fixture = *state;
    const struct sender_id id = id_of_bot("alarm");
    char zeros[sizeof(struct account)] = {0};
    MDB_val damaged = val_of(zeros, sizeof zeros), *values[] = {&damaged, NULL};
    add(fixture, "alarm", "one");
    append(fixture, 1, 2);
    for (size_t i = 0; i < 2; i++) {
        struct event_store_damage damage;
        struct errmsg errmsg;
        event_store_close(fixture->store);
        change(fixture, "accounts", val_of(&id, sizeof id), values[i]);
        open_store(fixture);
        assert_int_equal(event_store_verify(fixture->store, NULL, NULL, &damage, &errmsg),
                         ERR_DATA);
        assert_non_null(strstr(errmsg.text, "accounts"));
        assert_int_equal(event_store_rebuild(fixture->store, NULL, NULL, &damage, NULL), 0);
        check_sound(fixture);
    }
}

/* Exports an event and imports it into `copy`. Checks that its line lacks `secret`. */
static void export_to(struct fixture *copy, const struct shared *bytes, struct slice secret)
{
    struct event event;
    struct buf line;
    struct json *json;
    bool has_more;
    buf_init(&line, 4096);
    assert_int_equal(event_decode(&event, shared_slice(bytes), NULL), 0);
    event_json_add_line(&line, &event, NULL);
    assert_null(memmem(line.at, line.len, secret.at, secret.len));
    assert_int_equal(json_parse(&json, buf_slice(&line), NULL), 0);
    assert_null(event_json_read(&event, &has_more, json, &(struct buf){.max = 0}));
    chat_place(&copy->chat, &event);
    assert_int_equal(chat_take(&copy->chat, &event, NULL), 0);
    copy->events[copy->count++] = event_encode(&event);
    json_free(json);
    buf_close(&line);
}

static void an_export_has_no_token_and_still_verifies(void **state)
{
    struct fixture *fixture = *state, *copy;
    add(fixture, "alarm", "one");
    say(fixture, "tea", "hello");
    struct slice digest = command_of(fixture, EVENT_TOKEN_SET, "alarm", "one").text;
    assert_int_equal(store_setup((void **)&copy), 0);
    for (size_t i = 0; i < fixture->count; i++)
        export_to(copy, fixture->events[i], digest);
    assert_memory_equal(&copy->chat.digest, &fixture->chat.digest, sizeof(struct digest));
    assert_string_equal(owner_of(&copy->chat, "one"), "nobody");
    assert_int_equal(judge_message(&copy->chat, PRINCIPAL_ANONYMOUS, "alarm"), CHAT_NAME_TAKEN);
    add(copy, "alarm", "two");
    append(copy, 1, copy->count);
    check_sound(copy);
    store_teardown((void **)&copy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_bot_is_added_removed_and_added_again),
        STORE_TEST(only_active_bots_count_towards_the_limit),
        STORE_TEST(the_first_of_two_tokens_in_one_batch_wins),
        STORE_TEST(a_list_of_format_2_counts_until_it_is_converted),
        STORE_TEST(accounts_survive_a_restart_and_a_rebuild),
        STORE_TEST(verify_finds_a_wrong_row_and_rebuild_repairs_it),
        STORE_TEST(an_export_has_no_token_and_still_verifies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
