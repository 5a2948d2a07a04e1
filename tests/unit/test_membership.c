/* Requests to join (cluster/members/membership.h): their bytes, and how members decide about
 * them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/members/membership.h"

static struct buf buf;

static int setup(void **state)
{
    (void)state;
    buf_init(&buf, MEMBERSHIP_BYTES_MAX);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    buf_close(&buf);
    return 0;
}

static struct membership_question a_question(void)
{
    struct membership_question question = {
        .id = 0x1122334455667788, .joined = 41, .formats_max = 2};
    memset(question.cluster, 7, sizeof question.cluster);
    snprintf(question.self, sizeof question.self, "tea-4=10.0.0.14:7000");
    return question;
}

/* Three members: tea-1 to tea-3 with ids 1 to 3, as of entry 50 of cluster 7. */
static struct membership_response an_answer(void)
{
    struct membership_response response = {.index = 50, .members_count = 3};
    memset(response.cluster, 7, sizeof response.cluster);
    snprintf(response.cluster_name, sizeof response.cluster_name, "livetea");
    for (size_t i = 0; i < 3; i++) {
        response.members[i].id = i + 1;
        response.members[i].role = 1;
        snprintf(response.members[i].self, SELF_SIZE, "tea-%zu=10.0.0.1%zu:7000", i + 1, i + 1);
    }
    return response;
}

static void a_question_arrives_as_it_was_asked(void **state)
{
    (void)state;
    struct membership_question question = a_question(), heard;
    memset(question.self, 'x', SELF_SIZE - 1); /* the longest one */
    question.self[3] = '=';
    membership_question_encode(&buf, &question);
    assert_false(buf.overflowed);
    assert_int_equal(membership_question_decode(&heard, buf_slice(&buf)), 0);
    assert_int_equal(heard.id, question.id);
    assert_memory_equal(heard.cluster, question.cluster, sizeof heard.cluster);
    assert_int_equal(heard.joined, question.joined);
    assert_string_equal(heard.self, question.self);
}

static void a_healing_node_only_appends_to_its_question(void **state)
{
    (void)state;
    struct membership_question question = a_question(), heard;
    question.is_healing = true;
    memset(&question.former, 9, sizeof question.former);
    membership_question_encode(&buf, &question);
    assert_int_equal(membership_question_decode(&heard, buf_slice(&buf)), 0);
    assert_true(heard.is_healing);
    assert_memory_equal(&heard.former, &question.former, sizeof heard.former);
    assert_int_equal(membership_question_decode(&heard, slice_make(buf.at, buf.len - 40)), 0);
    assert_false(heard.is_healing);
}

static void an_answer_arrives_as_it_was_given(void **state)
{
    (void)state;
    struct membership_response response = an_answer(), heard;
    response.verdict = MEMBERSHIP_ADMITTED;
    response.members_count = MEMBERS_MAX;
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        response.members[i].id = UINT64_MAX - i;
        response.members[i].role = 2;
        memset(response.members[i].self, 'x', SELF_SIZE - 1);
        response.members[i].self[3] = '=';
    }
    memset(response.error_message, 's', sizeof response.error_message - 1);
    membership_response_encode(&buf, &response);
    assert_false(buf.overflowed);
    assert_int_equal(membership_response_decode(&heard, buf_slice(&buf)), 0);
    assert_int_equal(heard.verdict, response.verdict);
    assert_memory_equal(heard.cluster, response.cluster, sizeof heard.cluster);
    assert_string_equal(heard.cluster_name, response.cluster_name);
    assert_int_equal(heard.index, response.index);
    assert_int_equal(heard.members_count, response.members_count);
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        assert_int_equal(heard.members[i].id, response.members[i].id);
        assert_int_equal(heard.members[i].role, response.members[i].role);
        assert_string_equal(heard.members[i].self, response.members[i].self);
    }
    assert_string_equal(heard.error_message, response.error_message);
}

/* Releases send these sizes. If one changes, so must MEMBERSHIP_VERSION. */
enum { QUESTION_BYTES = 56, HEALING_BYTES = 40, LOG_END_BYTES = 16 };
enum { RESPONSE_BYTES = 129, PROBED_BYTES = 22, CLAIM_BYTES = 16 };
enum { APPENDED_MAX = 100 };

static size_t question_size(bool is_healing, bool has_log)
{
    return QUESTION_BYTES + (is_healing ? HEALING_BYTES : 0U) + (has_log ? LOG_END_BYTES : 0U);
}

static bool is_size_of_a_question(size_t size)
{
    return size == question_size(false, false) || size == question_size(false, true) ||
           size == question_size(true, false) || size == question_size(true, true);
}

/* Appended bytes pass only if they give the size of another form (membership.h). */
static void a_question_has_a_fixed_size_and_takes_no_new_field(void **state)
{
    (void)state;
    for (unsigned form = 0; form < 4; form++) {
        struct membership_question question = a_question(), heard;
        bool has_log = (form & 1) != 0;
        question.is_healing = (form & 2) != 0;
        if (has_log) question.log_end = (struct log_end){.term = 3, .index = 70};
        buf_reset(&buf);
        membership_question_encode(&buf, &question);
        assert_int_equal(buf.len, question_size(question.is_healing, has_log));
        assert_int_equal(membership_question_decode(&heard, buf_slice(&buf)), 0);
        assert_int_equal(heard.is_healing, question.is_healing);
        assert_memory_equal(&heard.log_end, &question.log_end, sizeof heard.log_end);
        for (size_t appended = 1; appended <= APPENDED_MAX; appended++) {
            buf_add_char(&buf, 'n');
            assert_int_equal(membership_question_decode(&heard, buf_slice(&buf)),
                             is_size_of_a_question(buf.len) ? 0 : ERR_FORMAT);
        }
    }
}

/* Appended bytes pass only if they look like the claim of a history. */
static void a_response_has_a_fixed_size_and_takes_no_new_field(void **state)
{
    (void)state;
    for (unsigned form = 0; form < 4; form++) {
        struct membership_response response = an_answer(), heard;
        bool is_probed = (form & 1) != 0;
        response.verdict = is_probed ? MEMBERSHIP_PROBED : MEMBERSHIP_FOREIGN;
        response.claims_history = (form & 2) != 0;
        snprintf(response.self, sizeof response.self, "tea-1=10.0.0.11:7000");
        size_t unclaimed = RESPONSE_BYTES + (is_probed ? PROBED_BYTES : 0U);
        buf_reset(&buf);
        membership_response_encode(&buf, &response);
        assert_int_equal(buf.len, unclaimed + (response.claims_history ? CLAIM_BYTES : 0U));
        assert_int_equal(membership_response_decode(&heard, buf_slice(&buf)), 0);
        assert_int_equal(heard.claims_history, response.claims_history);
        for (size_t appended = 1; appended <= APPENDED_MAX; appended++) {
            buf_add_char(&buf, 'n');
            assert_int_equal(membership_response_decode(&heard, buf_slice(&buf)),
                             buf.len == unclaimed + CLAIM_BYTES ? 0 : ERR_FORMAT);
        }
    }
}

static void cut_at_any_byte_it_is_none(void **state)
{
    (void)state;
    struct membership_question question = a_question(), heard;
    struct membership_response response = an_answer(), told;
    membership_question_encode(&buf, &question);
    for (size_t len = 0; len < buf.len; len++) {
        assert_int_equal(membership_question_decode(&heard, slice_make(buf.at, len)), ERR_FORMAT);
    }
    buf_reset(&buf);
    membership_response_encode(&buf, &response);
    for (size_t len = 0; len < buf.len; len++) {
        assert_int_equal(membership_response_decode(&told, slice_make(buf.at, len)), ERR_FORMAT);
    }
}

/* It would stand in logs and in /status as it is. */
static void what_is_no_line_of_text_is_refused(void **state)
{
    static const char *const bad[] = {"tea-4\n=10.0.0.14:7000", "tea-4=\x1b[2J", "tea-4=\xff"};
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct membership_question question = a_question(), heard;
        struct membership_response response = an_answer(), told;
        snprintf(question.self, sizeof question.self, "%s", bad[i]);
        snprintf(response.error_message, sizeof response.error_message, "%s", bad[i]);
        buf_reset(&buf);
        membership_question_encode(&buf, &question);
        assert_int_equal(membership_question_decode(&heard, buf_slice(&buf)), ERR_FORMAT);
        buf_reset(&buf);
        membership_response_encode(&buf, &response);
        assert_int_equal(membership_response_decode(&told, buf_slice(&buf)), ERR_FORMAT);
    }
}

/* Whatever the bytes are: within the limits, and every text ends. */
static void flipped_bytes_do_no_harm(void **state)
{
    (void)state;
    struct membership_question question = a_question(), heard;
    struct membership_response response = an_answer(), told;
    membership_question_encode(&buf, &question);
    size_t first = buf.len;
    membership_response_encode(&buf, &response);
    for (size_t place = 0; place < buf.len; place++) {
        for (unsigned flip = 1; flip < 256; flip++) {
            buf.at[place] = (char)((unsigned char)buf.at[place] ^ flip);
            if (membership_question_decode(&heard, slice_make(buf.at, first)) == 0) {
                assert_true(heard.id != 0 && strlen(heard.self) < SELF_SIZE);
                assert_non_null(strchr(heard.self, '='));
            }
            if (membership_response_decode(&told, slice_make(buf.at + first, buf.len - first)) ==
                0) {
                assert_true(told.members_count <= MEMBERS_MAX && told.verdict <= MEMBERSHIP_PROBED);
                for (size_t i = 0; i < told.members_count; i++)
                    assert_true(strlen(told.members[i].self) < SELF_SIZE);
            }
            buf.at[place] = (char)((unsigned char)buf.at[place] ^ flip);
        }
    }
}

static void the_verdict_follows_from_the_list_alone(void **state)
{
    (void)state;
    static const struct {
        const char *about;
        uint64_t id;
        uint8_t cluster; /* 0: none yet */
        uint64_t joined;
        uint64_t index; /* of the answerer */
        enum membership_verdict verdict;
        const char *words;
    } table[] = {
        {"a fresh one", 9, 0, 0, 50, MEMBERSHIP_WAIT, "members add tea-4=10.0.0.14:7000"},
        {"a fresh one at a node without a cluster", 9, 0, 0, 0, MEMBERSHIP_WAIT, "in no cluster"},
        {"on the list, as new", 2, 0, 0, 50, MEMBERSHIP_ADMITTED, ""},
        {"on the list, as member", 2, 7, 50, 50, MEMBERSHIP_ADMITTED, ""},
        {"on the list, which is an older one", 2, 7, 60, 50, MEMBERSHIP_ADMITTED, ""},
        {"gone, by a newer list", 9, 7, 49, 50, MEMBERSHIP_REMOVED, ""},
        {"gone, by the same list", 9, 7, 50, 50, MEMBERSHIP_WAIT, ""},
        {"gone, by an older list", 9, 7, 51, 50, MEMBERSHIP_WAIT, ""},
        {"gone, a founder", 9, 7, 1, 2, MEMBERSHIP_REMOVED, ""},
        {"of another cluster", 9, 8, 1, 50, MEMBERSHIP_FOREIGN, ""},
        {"of another cluster, the same id", 2, 8, 1, 50, MEMBERSHIP_FOREIGN, ""},
        {"of a cluster, at a node without one", 9, 8, 1, 0, MEMBERSHIP_WAIT, "in no cluster"},
    };
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        struct membership_question question = a_question();
        struct membership_response response = an_answer();
        question.id = table[i].id;
        question.joined = table[i].joined;
        memset(question.cluster, table[i].cluster, sizeof question.cluster);
        response.index = table[i].index;
        membership_judge(&response, &question);
        if (response.verdict != table[i].verdict)
            fail_msg("%s: verdict %d", table[i].about, response.verdict);
        assert_int_equal(response.members_count == 0, response.verdict == MEMBERSHIP_FOREIGN);
        if (strstr(response.error_message, table[i].words) == NULL)
            fail_msg("%s: \"%s\"", table[i].about, response.error_message);
    }
}

static void an_emptied_member_is_told_to_be_removed_first(void **state)
{
    (void)state;
    struct membership_question question = {.id = 9, .self = "tea-2=10.0.0.12:7000"};
    struct membership_response response = an_answer();
    membership_judge(&response, &question);
    assert_int_equal(response.verdict, MEMBERSHIP_WAIT);
    assert_non_null(strstr(response.error_message, "members remove tea-2"));
}

static void a_program_that_cannot_read_the_data_is_told_so(void **state)
{
    (void)state;
    struct membership_question question = a_question();
    struct membership_response response = an_answer();
    memset(question.cluster, 0, sizeof question.cluster);
    question.formats_max = 1;
    response.format = 2;
    membership_judge(&response, &question);
    assert_int_equal(response.verdict, MEMBERSHIP_WAIT);
    assert_true(membership_is_too_old(&response, &question));
    assert_non_null(strstr(response.error_message, "uses data format 2"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_question_arrives_as_it_was_asked),
        TEST(a_healing_node_only_appends_to_its_question),
        TEST(an_answer_arrives_as_it_was_given),
        TEST(a_question_has_a_fixed_size_and_takes_no_new_field),
        TEST(a_response_has_a_fixed_size_and_takes_no_new_field),
        TEST(cut_at_any_byte_it_is_none),
        TEST(what_is_no_line_of_text_is_refused),
        TEST(flipped_bytes_do_no_harm),
        TEST(the_verdict_follows_from_the_list_alone),
        TEST(an_emptied_member_is_told_to_be_removed_first),
        TEST(a_program_that_cannot_read_the_data_is_told_so),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
