/* Answers follow the events that were sent to the web thread before. This includes answers from the
 * node's own store, and answers to pages whose room pauses after many messages. The thread, the
 * store and the callers are made up here. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/mem.h"
#include "chat/chat.h"
#include "node/worker/background.h"
#include "node/worker/rooms.h"
#include "node/worker/submit.h"
#include "node/worker/upload_rules.h"
#include "node/worker/web_thread.h"
#include "promise.h"
#include "store/event_store.h"

static uv_loop_t loop;
static struct chat chat; /* of what the store has */
static struct config config = {.chat.message_max = 10};
static struct web_thread thread;
static struct event_store *store;
static struct msg *mailed; /* to itself */
static struct msg *asked;  /* to the domain thread */
static struct command_id known = {.bytes = "known"};
static char dir[64];
static unsigned told, told_page;
static bool lobby_is_resting;
static struct outcome last;
static struct report report;

/* ---- what the thread would do ---- */

void web_thread_to_domain(struct web_thread *one, struct msg *msg)
{
    (void)one;
    assert_null(asked);
    asked = msg;
}

static void (*on_barrier)(void *owner, int status);
static void *barrier_owner;

void web_thread_barrier(struct web_thread *one, void (*on_all)(void *owner, int status),
                        void *owner)
{
    (void)one;
    assert_null(on_barrier);
    on_barrier = on_all;
    barrier_owner = owner;
}

/* NOLINTNEXTLINE(readability-inconsistent-*): `thread` would shadow the global */
void web_thread_await_projections(struct web_thread *one,
                                  void (*on_response)(void *owner, int status), void *owner)
{
    web_thread_barrier(one, on_response, owner);
}

static struct file_msg securing; /* zeroed if the files thread was not asked */

/* NOLINTNEXTLINE(readability-inconsistent-*): `thread` would shadow the global */
void web_thread_files(struct web_thread *one, const struct file_request *request,
                      void (*done)(void *owner, const struct file_request *request), void *owner)
{
    (void)one;
    assert_null(securing.on_result);
    securing = (struct file_msg){.request = *request, .on_result = done, .trip.owner = owner};
}

void web_thread_send_response(struct web_thread *one, struct msg *msg)
{
    (void)one;
    assert_null(mailed);
    mailed = msg;
}

/* NOLINTNEXTLINE(readability-inconsistent-*): `thread` would shadow the global */
uint32_t web_thread_rate_ip(struct web_thread *one, struct slice address)
{
    (void)one;
    (void)address;
    return 0;
}

struct slice conn_ip(const struct conn *conn)
{
    (void)conn;
    return slice_of("127.0.0.1");
}

bool rooms_is_resting(const struct rooms *rooms, struct slice name)
{
    (void)rooms;
    return lobby_is_resting && slice_is(name, "lobby");
}

static void on_outcome(void *owner, const struct command *command, const struct outcome *outcome)
{
    (void)command;
    ++*(unsigned *)owner;
    last = *outcome;
}

/* ---- a store of one event ---- */

static void keep_as(const struct command *command, bool is_erased)
{
    struct errmsg errmsg;
    struct event event;
    assert_int_equal(chat_apply(&chat, command, chat.index + 1, &event), CHAT_APPLIED);
    struct shared *bytes = is_erased ? event_erase(&event) : event_encode(&event);
    const struct event_append append = {.events = &bytes, .events_count = 1, .index = chat.index};
    assert_int_equal(event_store_append(store, &append, &errmsg), 0);
    shared_unref(bytes);
}

static void keep(const struct command *command)
{
    keep_as(command, false);
}

static int begin(void **state)
{
    static const struct chat_limits limits = {.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX};
    const struct command command = {.id = known,
                                    .room = slice_of("lobby"),
                                    .sender = slice_of("Maja"),
                                    .text = slice_of("tea"),
                                    .at_ms = 1};
    struct errmsg errmsg;
    (void)state;
    report = (struct report){.cluster.format = DATA_FORMAT_OLDEST};
    snprintf(dir, sizeof dir, "/tmp/livetea-test-commands-XXXXXX");
    if (mkdtemp(dir) == NULL) return -1;
    thread = (struct web_thread){.config = &config, .report = &report};
    mailed = asked = NULL;
    if (event_store_open(&store, &(struct event_store_options){.dir = dir}, &errmsg) != 0)
        return -1;
    chat_init(&chat, &limits);
    keep(&command);
    if (event_reader_open(&thread.reader, store, &errmsg) != 0) return -1;
    uv_loop_init(&loop);
    thread.background = background_new(&loop, store, NULL);
    told = told_page = 0;
    lobby_is_resting = false;
    return 0;
}

static int end(void **state)
{
    static const char *const files[] = {"data.mdb", "lock.mdb", ""};
    (void)state;
    chat_close(&chat);
    uv_run(&loop, UV_RUN_DEFAULT);
    background_free(thread.background);
    event_reader_close(thread.reader);
    event_store_close(store);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        char path[96];
        snprintf(path, sizeof path, "%s/%s", dir, files[i]);
        if (remove(path) != 0) return -1;
    }
    return uv_loop_close(&loop);
}

static const struct principal maja = {.kind = PRINCIPAL_VISITOR, .name = "Maja", .name_len = 4};

static void send_as(const struct principal *principal, struct command command)
{
    submit(&thread, principal, NULL,
           &(struct submission){
               .command = command, .has_id = true, .on_outcome = on_outcome, .owner = &told});
}

static struct command tea(struct command_id id)
{
    return (struct command){.id = id, .room = slice_of("lobby"), .text = slice_of("tea")};
}

/* Returns the thread message to the domain thread. */
static struct command_msg *take_asked(void)
{
    struct command_msg *msg = (struct command_msg *)asked;
    assert_null(mailed);
    assert_non_null(msg);
    asked = NULL;
    return msg;
}

/* ---- tests ---- */

/* Its event is in a mail that the thread may not have read yet, so the answer goes the same way. */
static void an_answer_from_the_store_follows_earlier_messages(void **state)
{
    (void)state;
    send_as(&maja, tea(known));
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(told, 0);
    assert_null(asked);
    assert_non_null(mailed);
    struct command_msg *msg = (struct command_msg *)mailed;
    mailed = NULL;
    struct responses responses = {.first = NULL};
    responses_add(&responses, msg);
    assert_int_equal(responses_deliver(&thread, &responses, false), 1);
    assert_int_equal(told, 1);
    assert_int_equal(last.status, 0);
    assert_int_equal(last.number, 1);
}

static void a_command_missing_in_the_store_goes_to_the_domain_thread(void **state)
{
    (void)state;
    send_as(&maja, tea((struct command_id){.bytes = "another"}));
    assert_null(mailed);
    struct command_msg *msg = (struct command_msg *)asked;
    assert_non_null(msg);
    assert_int_equal(msg->msg.kind, MSG_COMMAND);
    assert_int_equal(msg->request.command.unseen_up_to, 1);
    mem_free(msg);
}

/* Sends a text of `len` letters. Returns the refusal, or CHAT_ACCEPTED if it goes to the leader. */
static enum chat_rejection send_letters(enum event_kind kind, const char *room, size_t len)
{
    static char text[2 * CHAT_TEXT_MAX];
    const struct command command = {.kind = kind,
                                    .about = event_kinds[kind].subject == SUBJECT_MESSAGE,
                                    .id = {.bytes = "letters"},
                                    .room = slice_from(room),
                                    .text = slice_make(memset(text, 'x', len), len)};
    send_as(&maja, command);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_null(mailed);
    if (asked == NULL) return last.rejection;
    struct command_msg *msg = take_asked();
    assert_true(msg->request.command.text.len <= CHAT_TEXT_MAX);
    mem_free(msg);
    return CHAT_ACCEPTED;
}

/* The leader would close the link that brought such a command. */
static void no_command_leaves_that_the_leader_cannot_decode(void **state)
{
    const size_t len = CHAT_TEXT_MAX + 1;
    (void)state;
    assert_int_equal(send_letters(EVENT_MESSAGE_SENT, "lobby", len), CHAT_TEXT_TOO_LONG);
    assert_int_equal(send_letters(EVENT_MESSAGE_EDITED, "lobby", len), CHAT_TEXT_TOO_LONG);
    assert_int_equal(send_letters(EVENT_ROOM_DESCRIBED, "lobby", len), CHAT_TEXT_TOO_LONG);
    assert_int_equal(send_letters(EVENT_REACTION_CHANGED, "lobby", len), CHAT_REACTION_INVALID);
    assert_int_equal(send_letters(EVENT_MESSAGE_REMOVED, "lobby", len), CHAT_ACCEPTED);
    assert_int_equal(send_letters(EVENT_MESSAGE_SENT, "\xff", 1), CHAT_ROOM_INVALID);
    assert_int_equal(send_letters(EVENT_MESSAGE_REMOVED, "\xff", 0), CHAT_ROOM_INVALID);
}

/* The message may be in the history since before chat.message_max was lowered. */
static void only_the_leader_applies_the_setting_for_long_texts(void **state)
{
    const size_t len = CHAT_TEXT_CODE_POINTS_MAX;
    (void)state;
    assert_int_equal(send_letters(EVENT_MESSAGE_SENT, "lobby", len), CHAT_ACCEPTED);
    assert_int_equal(send_letters(EVENT_MESSAGE_SENT, "lobby", len + 1), CHAT_TEXT_TOO_LONG);
}

/* Another node may have accepted that message while this one was cut off. */
static void only_a_store_with_all_events_can_lack_a_message(void **state)
{
    static const int statuses[] = {0, ERR_TIMEOUT};
    static const enum chat_rejection rejections[] = {CHAT_NO_MESSAGE, CHAT_NO_LEADER};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct responses responses = {.first = NULL};
        struct command reply = tea((struct command_id){.bytes = "reply"});
        reply.about = 7;
        send_as(&maja, reply);
        uv_run(&loop, UV_RUN_DEFAULT); /* until it stops waiting for the store */
        void (*tell)(void *owner, int status) = on_barrier;
        assert_non_null(tell);
        on_barrier = NULL;
        tell(barrier_owner, statuses[i]);
        assert_non_null(mailed);
        responses_add(&responses, (struct command_msg *)mailed);
        mailed = NULL;
        responses_deliver(&thread, &responses, false);
        assert_int_equal(last.rejection, rejections[i]);
    }
}

static struct command_msg *responded(struct slice room, bool is_for_page, uint64_t number)
{
    struct command command = tea((struct command_id){.bytes = "new"});
    command.room = room;
    submit(&thread, &maja, NULL,
           &(struct submission){.command = command,
                                .source = is_for_page ? SOURCE_SOCKET : SOURCE_PROGRAM,
                                .on_outcome = on_outcome,
                                .owner = is_for_page ? &told_page : &told});
    struct command_msg *msg = take_asked();
    msg->response = (struct command_response){.kind = RESPONSE_ACCEPTED, .number = number};
    return msg;
}

/* A page's answer waits until its room shows new messages again. A program without a page gets it
 * at once. */
static void a_page_gets_its_answer_after_the_rooms_pause(void **state)
{
    struct responses responses = {.first = NULL};
    (void)state;
    lobby_is_resting = true;
    responses_add(&responses, responded(slice_of("lobby"), true, 1));
    responses_add(&responses, responded(slice_of("lobby"), false, 2));
    responses_add(&responses, responded(slice_of("garden"), true, 3));
    responses_add(&responses, responded(slice_of("lobby"), true, 4));
    assert_int_equal(responses_deliver(&thread, &responses, false), 2);
    assert_int_equal(told, 1);
    assert_int_equal(told_page, 1);
    assert_int_equal(last.number, 3);
    assert_int_equal(responses_deliver(&thread, &responses, false), 0);
    assert_int_equal(told_page, 1);

    lobby_is_resting = false;
    assert_int_equal(responses_deliver(&thread, &responses, false), 2);
    assert_int_equal(told_page, 3);
    assert_int_equal(last.number, 4);
    assert_null(responses.first);
}

static void a_stop_answers_all_waiting_pages(void **state)
{
    struct responses responses = {.first = NULL};
    (void)state;
    lobby_is_resting = true;
    responses_add(&responses, responded(slice_of("lobby"), true, 1));
    assert_int_equal(responses_deliver(&thread, &responses, true), 1);
    assert_int_equal(told_page, 1);
}

/* ---- a text as an id ---- */

/* Sends as Maja, with the id that her "tea" in the lobby has in the store. */
static void send_text_id(const char *room, const char *text)
{
    send_as(&maja, (struct command){.id = known,
                                    .room = slice_from(room),
                                    .text = slice_from(text),
                                    .id_is_text = true});
}

/* Delivers the answer that came from the store. */
static void tell_mailed(void)
{
    struct responses responses = {.first = NULL};
    assert_null(asked);
    assert_non_null(mailed);
    responses_add(&responses, (struct command_msg *)mailed);
    mailed = NULL;
    told = 0;
    responses_deliver(&thread, &responses, false);
    assert_int_equal(told, 1);
}

static void a_text_id_used_by_somebody_else_is_replaced(void **state)
{
    struct command_id own;
    (void)state;
    command_id_own(&own, &known, &(struct sender_id){.bytes = ""}, slice_of("garden"));
    send_text_id("garden", "tea");
    struct command_msg *msg = take_asked();
    assert_true(command_id_equal(&msg->request.command.id, &own));
    assert_int_equal(msg->request.command.unseen_up_to, 1);

    msg->request.command.at_ms = 1;
    keep(&msg->request.command);
    mem_free(msg);
    send_text_id("garden", "tea");
    tell_mailed();
    assert_int_equal(last.status, 0);
    assert_int_equal(last.number, 2);
    send_text_id("garden", "coffee");
    tell_mailed();
    assert_int_equal(last.rejection, CHAT_ID_USED);
}

static void ones_own_text_is_recognised(void **state)
{
    (void)state;
    send_text_id("lobby", "tea");
    tell_mailed();
    assert_int_equal(last.status, 0);
    assert_int_equal(last.number, 1);
    send_text_id("lobby", "coffee");
    tell_mailed();
    assert_int_equal(last.rejection, CHAT_ID_USED);
}

/* The message with this id may not be committed yet, and may never be. */
static void only_the_store_knows_who_used_a_text_id(void **state)
{
    const struct command_id fresh = {.bytes = "fresh"};
    struct responses responses = {.first = NULL};
    struct command command = tea(fresh);
    (void)state;
    command.id_is_text = true;
    send_as(&maja, command);
    struct command_msg *msg = take_asked();
    msg->response = (struct command_response){.kind = RESPONSE_REJECTED, .rejection = CHAT_ID_USED};
    responses_add(&responses, msg);
    responses_deliver(&thread, &responses, false);
    assert_int_equal(told, 0);
    uv_run(&loop, UV_RUN_DEFAULT); /* until the store is read again */
    msg = take_asked();
    assert_true(command_id_equal(&msg->request.command.id, &fresh));
    assert_false(msg->request.command.retried);
    mem_free(msg);
}

/* ---- a name that gets a token, or loses it ---- */

static void send_from(const struct sender_id *sender_id, struct command_id id, bool id_is_text,
                      const char *text)
{
    struct principal backup = principal_named(PRINCIPAL_BOT, slice_of("backup"));
    if (memcmp(&backup.id, sender_id, sizeof *sender_id) != 0)
        backup = principal_named(PRINCIPAL_ANONYMOUS, slice_of("backup"));
    send_as(&backup, (struct command){.id = id,
                                      .room = slice_of("ops"),
                                      .text = slice_from(text),
                                      .id_is_text = id_is_text});
}

static void keep_from(const struct sender_id *sender_id, struct command_id id)
{
    keep(&(struct command){.id = id,
                           .room = slice_of("ops"),
                           .sender = slice_of("backup"),
                           .text = slice_of("done"),
                           .sender_id = *sender_id,
                           .unseen_up_to = chat.number,
                           .at_ms = 1});
}

static void a_program_keeps_its_messages_with_a_token_and_without(void **state)
{
    const struct command_id uuid = {.bytes = "a uuid"}, text = {.bytes = "a text"};
    struct sender_id senders[2];
    (void)state;
    sender_id_of_api(&senders[0], slice_of("backup"));
    sender_id_of_bot(&senders[1], slice_of("backup"));
    keep_from(&senders[0], uuid);
    keep_from(&senders[1], text);
    for (size_t i = 0; i < 2; i++) {
        send_from(&senders[i], uuid, false, "done");
        tell_mailed();
        assert_int_equal(last.number, 2);
        send_from(&senders[i], text, true, "done");
        tell_mailed();
        assert_int_equal(last.number, 3);
        send_from(&senders[i], uuid, false, "not done");
        tell_mailed();
        assert_int_equal(last.rejection, CHAT_ID_USED);
    }
    /* Messages that somebody else sent under the name do not count. */
    send_from(&senders[0], text, true, "not done");
    mem_free(take_asked());
}

/* Maja used "known" before, so both senders got a derived id. */
static void a_program_keeps_messages_under_a_replaced_id(void **state)
{
    struct sender_id without;
    struct sender_id with_token;
    struct command_id own;
    (void)state;
    sender_id_of_api(&without, slice_of("backup"));
    sender_id_of_bot(&with_token, slice_of("backup"));
    command_id_own(&own, &known, &without, slice_of("ops"));
    keep_from(&without, own);
    send_from(&with_token, known, true, "done");
    tell_mailed();
    assert_int_equal(last.status, 0);
    assert_int_equal(last.number, 2);
}

/* A command that is repeated at once may find that the store lags behind the applied events. A
 * thread that shows no room knows of them only by the table that has the new bot. */
static void a_replaced_id_waits_for_the_store(void **state)
{
    struct sender_id without;
    struct sender_id with_token;
    struct command_id own;
    (void)state;
    sender_id_of_api(&without, slice_of("backup"));
    sender_id_of_bot(&with_token, slice_of("backup"));
    command_id_own(&own, &known, &without, slice_of("ops"));
    thread.accounts_number = chat.number + 1;
    send_from(&with_token, known, true, "done");
    assert_null(asked);
    keep_from(&without, own);
    uv_run(&loop, UV_RUN_DEFAULT); /* until the store is read again */
    tell_mailed();
    assert_int_equal(last.status, 0);
    assert_int_equal(last.number, 2);
    thread.accounts_number = 0;
}

/* The leader sees another sender, and knows the message before this node's store has it. */
static void the_store_decides_what_the_leader_refused_to_a_program(void **state)
{
    const struct command_id uuid = {.bytes = "a uuid"};
    struct responses responses = {.first = NULL};
    struct sender_id without;
    struct sender_id with_token;
    (void)state;
    sender_id_of_api(&without, slice_of("backup"));
    sender_id_of_bot(&with_token, slice_of("backup"));
    send_from(&with_token, uuid, false, "done");
    struct command_msg *msg = take_asked();
    msg->response = (struct command_response){.kind = RESPONSE_REJECTED, .rejection = CHAT_ID_USED};
    responses_add(&responses, msg);
    responses_deliver(&thread, &responses, false);
    assert_int_equal(told, 0);
    keep_from(&without, uuid);
    uv_run(&loop, UV_RUN_DEFAULT); /* until the store is read again */
    tell_mailed();
    assert_int_equal(last.status, 0);
    assert_int_equal(last.number, 2);
}

/* The node catches up: it has the first message without its text, but not yet the reply that was
 * accepted before the removal. */
static void a_repeated_reply_waits_for_the_rest_of_its_thread(void **state)
{
    struct command first = tea((struct command_id){.bytes = "first"});
    struct command reply = tea((struct command_id){.bytes = "reply"});
    (void)state;
    chat.format = DATA_FORMAT_OLDEST;
    first.sender = reply.sender = slice_of("Maja");
    first.salt.is_set = true;
    first.format = DATA_FORMAT_OLDEST;
    reply.thread = 2;
    keep_as(&first, true);
    send_as(&maja, reply);
    uv_run(&loop, UV_RUN_DEFAULT); /* until it stops waiting for the store */
    assert_null(mailed);
    reply.salt.is_set = true;
    reply.format = DATA_FORMAT_OLDEST;
    keep(&reply);
    void (*tell)(void *owner, int status) = on_barrier;
    on_barrier = NULL;
    tell(barrier_owner, 0);
    tell_mailed();
    assert_int_equal(last.status, 0);
    assert_int_equal(last.number, 3);
}

static void end_securing(int status)
{
    struct file_msg ended = securing;
    assert_non_null(ended.on_result);
    assert_int_equal(ended.request.task, FILE_SECURE);
    securing.on_result = NULL;
    ended.request.status = status;
    ended.on_result(ended.trip.owner, &ended.request);
}

static void a_majority_has_the_files_before_the_leader_and_before_the_answer(void **state)
{
    struct command command = tea((struct command_id){.bytes = "with a file"});
    struct responses responses = {.first = NULL};
    struct buf list;
    (void)state;
    buf_init(&list, FILE_LIST_MAX);
    file_list_add(&list, &(struct file_info){.name = slice_of("a")});
    command.files = buf_slice(&list);
    command.retried = true;
    send_as(&maja, command);
    assert_null(asked);
    end_securing(ERR_NOT_FOUND);
    tell_mailed();
    assert_int_equal(last.rejection, CHAT_UPLOAD_GONE);

    send_as(&maja, command);
    end_securing(0);
    struct command_msg *msg = take_asked();
    msg->response = (struct command_response){.kind = RESPONSE_ACCEPTED, .number = 2};
    responses_add(&responses, msg);
    responses_deliver(&thread, &responses, false);
    end_securing(ERR_NO_LEADER); /* the voters have changed, and the new ones lack the file */
    assert_int_equal(last.status, OUTCOME_UNKNOWN);

    /* A repeat that the store answers waits for them, too. */
    command.sender = slice_of("Maja");
    command.at_ms = 1;
    command.format = DATA_FORMAT_OLDEST;
    command.salt.is_set = true;
    keep(&command);
    for (int has_majority = 0; has_majority <= 1; has_majority++) {
        send_as(&maja, command);
        responses_add(&responses, (struct command_msg *)mailed);
        mailed = NULL;
        responses_deliver(&thread, &responses, false);
        end_securing(has_majority ? 0 : ERR_NO_LEADER);
        assert_int_equal(last.status, has_majority ? 0 : OUTCOME_UNKNOWN);
    }
    buf_close(&list);
}

static void an_upload_can_be_sent_after_a_leader_had_a_clock_that_was_ahead(void **state)
{
    (void)state;
    report.last_event_ms = AT_MS_MAX - 1;
    struct ticket ticket = upload_begin(&thread, &maja, slice_of("127.0.0.1"));
    assert_true(report.last_event_ms <= file_id_time(&ticket.id) + FILE_SEND_MAX_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE_WITH("P9", an_answer_from_the_store_follows_earlier_messages, begin, end),
        cmocka_unit_test_setup_teardown(a_command_missing_in_the_store_goes_to_the_domain_thread,
                                        begin, end),
        cmocka_unit_test_setup_teardown(only_a_store_with_all_events_can_lack_a_message, begin,
                                        end),
        cmocka_unit_test_setup_teardown(no_command_leaves_that_the_leader_cannot_decode, begin,
                                        end),
        PROMISE_WITH("P6", only_the_leader_applies_the_setting_for_long_texts, begin, end),
        PROMISE_WITH("P9", a_page_gets_its_answer_after_the_rooms_pause, begin, end),
        cmocka_unit_test_setup_teardown(a_stop_answers_all_waiting_pages, begin, end),
        cmocka_unit_test_setup_teardown(a_text_id_used_by_somebody_else_is_replaced, begin, end),
        PROMISE_WITH("P3", ones_own_text_is_recognised, begin, end),
        PROMISE_WITH("P13", a_majority_has_the_files_before_the_leader_and_before_the_answer, begin,
                     end),
        cmocka_unit_test_setup_teardown(
            an_upload_can_be_sent_after_a_leader_had_a_clock_that_was_ahead, begin, end),
        PROMISE_WITH("P3", only_the_store_knows_who_used_a_text_id, begin, end),
        PROMISE_WITH("P3", a_program_keeps_its_messages_with_a_token_and_without, begin, end),
        PROMISE_WITH("P3", a_program_keeps_messages_under_a_replaced_id, begin, end),
        PROMISE_WITH("P3", a_replaced_id_waits_for_the_store, begin, end),
        PROMISE_WITH("P6", a_repeated_reply_waits_for_the_rest_of_its_thread, begin, end),
        PROMISE_WITH("P3", the_store_decides_what_the_leader_refused_to_a_program, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
