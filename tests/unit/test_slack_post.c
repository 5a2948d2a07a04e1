/* What a Slack post does when the cluster refuses one of its messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "api/files/upload_bytes.h"
#include "api/slack/post.h"
#include "chat/files/files.h"
#include "node/worker/background.h"
#include "node/worker/submit.h"
#include "node/worker/web_thread.h"

enum { PART = 200, UNANSWERED = -1 };

static struct config config = {.chat.message_max = PART};
static struct web_thread thread = {.config = &config};
static struct post post;
static struct submission last;
static unsigned submitted;
static int status; /* of the whole post */
static void (*on_timer)(void *owner);

/* NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming) */
__typeof__(submit) __wrap_submit;
__typeof__(background_later) __wrap_background_later;
__typeof__(upload_bytes) __wrap_upload_bytes;

void __wrap_submit(struct web_thread *one, const struct principal *principal,
                   const struct conn *from, const struct submission *submission)
{
    (void)one, (void)principal, (void)from;
    last = *submission;
    submitted++;
}

struct later *__wrap_background_later(struct background *background, uint32_t ms,
                                      void (*run)(void *owner), void *owner)
{
    (void)background, (void)owner;
    assert_true(ms > 0);
    on_timer = run;
    return NULL;
}

void __wrap_upload_bytes(struct web_thread *one, const struct principal *sender, struct slice name,
                         struct slice bytes,
                         void (*done)(void *owner, const struct file_info *file), void *owner)
{
    (void)one, (void)sender;
    done(owner, &(struct file_info){.name = name, .size = bytes.len});
}
/* NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming) */

static void on_done(void *owner, const struct outcome *outcome)
{
    (void)owner;
    status = outcome->status;
}

/* Sends a text that needs two messages. */
static void begin(const char *json)
{
    post_init_for(&post, &thread, &(struct principal){.name_len = 0});
    buf_add(&post.room, slice_of("lobby"));
    buf_printf(&post.text, "%0*d\nthe end", PART - 1, 0);
    buf_add(&post.json, slice_from(json));
    submitted = 0;
    status = UNANSWERED;
    on_timer = NULL;
    post_send(&post, on_done, NULL);
}

static void answer(enum chat_rejection rejection)
{
    struct submission answered = last;
    struct outcome outcome = {.number = submitted};
    if (rejection != CHAT_ACCEPTED) outcome = outcome_rejected(rejection);
    answered.on_outcome(answered.owner, &answered.command, &outcome);
}

static void a_text_that_has_begun_waits_while_the_cluster_is_busy(void **state)
{
    (void)state;
    begin("");
    answer(CHAT_ACCEPTED);
    answer(CHAT_BUSY);
    assert_int_equal(status, UNANSWERED);
    assert_int_equal(submitted, 2);
    on_timer(&post);
    assert_int_equal(submitted, 3);
    assert_true(slice_is(last.command.text, "the end"));
    answer(CHAT_ACCEPTED);
    assert_int_equal(status, 0);
}

static void the_waiting_has_an_end(void **state)
{
    (void)state;
    begin("");
    answer(CHAT_ACCEPTED);
    post.deadline_ms = 0;
    answer(CHAT_BUSY);
    assert_int_equal(status, 503);
}

static void a_busy_cluster_refuses_a_post_with_its_file(void **state)
{
    (void)state;
    begin("{}");
    assert_true(last.command.files.len > 0);
    answer(CHAT_BUSY);
    assert_int_equal(status, 503);
    assert_int_equal(submitted, 1);
}

static void the_whole_text_replaces_a_file_that_is_away(void **state)
{
    (void)state;
    begin("{}");
    answer(CHAT_FILES_AWAY);
    assert_int_equal(last.command.files.len, 0);
    answer(CHAT_ACCEPTED);
    assert_true(slice_is(last.command.text, "the end"));
}

static int close_post(void **state)
{
    (void)state;
    post_close(&post);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_text_that_has_begun_waits_while_the_cluster_is_busy,
                                  close_post),
        cmocka_unit_test_teardown(the_waiting_has_an_end, close_post),
        cmocka_unit_test_teardown(a_busy_cluster_refuses_a_post_with_its_file, close_post),
        cmocka_unit_test_teardown(the_whole_text_replaces_a_file_that_is_away, close_post),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
