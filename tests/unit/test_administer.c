/* The commands of an administrator, against a node that gives prepared answers. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli_run.h"

#define DONE OK("{\"done\":true,\"message\":\"\"}")
#define REFUSED(word, error_message) \
    "HTTP/1.1 409 Conflict\r\n\r\n{\"error\":\"" word "\",\"message\":\"" error_message "\"}"
#define NODE "HTTP/1.1 401 Unauthorized\r\nX-Livetea-Node: tea-1\r\n"
#define UNPROVED(word, error_message)                               \
    NODE "X-Livetea-Nonce: another-nonce\r\n\r\n{\"error\":\"" word \
         "\",\"message\":\"" error_message "\"}"
#define STRANGER UNPROVED("unauthorized", "No.")
#define LATE     UNPROVED("nonce_used", "Its nonce is too old.")
/* The proxies of deploy/ answer 403, and proxies that ask for a password 401. */
#define PROXY(status) \
    FAKE_NO_NONCE "HTTP/1.1 " status " No\r\nWWW-Authenticate: Basic realm=\"tea\"\r\n\r\n"

/* ---- the list ---- */

#define MEMBERS                                                                              \
    OK("{\"members\":["                                                                      \
       "{\"name\":\"tea-1\",\"role\":\"voter\",\"state\":\"leader\",\"number\":48213,"       \
       "\"behind\":0,\"address\":\"10.0.0.11:7000\"},"                                       \
       "{\"name\":\"tea-2\",\"role\":\"voter\",\"state\":\"away\",\"away_seconds\":41,"      \
       "\"number\":48190,\"behind\":23,\"address\":\"10.0.0.12:7000\"},"                     \
       "{\"name\":\"tea-4\",\"role\":\"standby\",\"state\":\"catching_up\",\"number\":null," \
       "\"behind\":null,\"address\":\"10.0.0.14:7000\"}]}")

static void the_members_are_a_table(void **state)
{
    (void)state;
    expect(ANSWERS(MEMBERS), WORDS("members", "-o", "table"), 0,
           "NAME   ROLE     STATE        NUMBER  BEHIND  ADDRESS\n"
           "tea-1  voter    leader        48213       0  10.0.0.11:7000\n"
           "tea-2  voter    away 41s      48190      23  10.0.0.12:7000\n"
           "tea-4  standby  catching up       -       -  10.0.0.14:7000\n",
           NULL, "GET /status HTTP/1.1\r\n");
}

static void members_as_json_need_no_token(void **state)
{
    (void)state;
    expect(ANSWERS(OK("{\"members\":[{\"name\":\"tea-1\",\"role\":\"voter\",\"state\":\"leader\","
                      "\"number\":null,\"behind\":0,\"address\":\"h:1\"}]}")),
           WORDS("members", "--secret-file", "gone"), 0,
           "{\"members\":[{\"name\":\"tea-1\",\"role\":\"voter\",\"state\":\"leader\",\"number\":"
           "null,\"behind\":0,\"address\":\"h:1\"}]}\n",
           NULL, NULL);
}

/* A node hides addresses from other machines. */
static void addresses_that_are_hidden_are_null_with_a_note(void **state)
{
    const char *hidden =
        OK("{\"node\":{\"data_dir\":null},\"members\":[{\"name\":\"tea-1\",\"role\":"
           "\"voter\",\"state\":\"leader\",\"number\":1,\"behind\":0,\"address\":null}]}");
    (void)state;
    expect(ANSWERS(hidden), WORDS("members"), 0,
           "{\"members\":[{\"name\":\"tea-1\",\"role\":\"voter\",\"state\":\"leader\",\"number\":1,"
           "\"behind\":0,\"address\":null}]}\n",
           "hidden from this machine", NULL);
    expect(ANSWERS(hidden), WORDS("members", "-o", "table"), 0, NULL, "http.inside", NULL);
}

/* ---- changes ---- */

static void a_member_is_promoted_and_removed(void **state)
{
    (void)state;
    expect(ANSWERS(DONE), WORDS("members", "promote", "tea-4"), 0, "tea-4 is a voter.\n", NULL,
           "POST /api/cluster/members/tea-4 HTTP/1.1\r\n");
    expect(ANSWERS(DONE), WORDS("members", "promote", "tea-4"), 0, NULL, NULL,
           "\r\n\r\n{\"role\":\"voter\"}");
    expect(ANSWERS(MEMBERS, DONE), WORDS("members", "remove", "tea-2"), 0,
           "tea-2 is no longer a member.\n", NULL,
           "DELETE /api/cluster/members/tea-2 HTTP/1.1\r\n");
    expect(ANSWERS(MEMBERS, DONE), WORDS("members", "remove", "a/../b"), 0, NULL, NULL,
           "DELETE /api/cluster/members/a%2F..%2Fb HTTP/1.1\r\n");
}

static void removing_a_member_that_is_away_warns_of_its_old_data(void **state)
{
    const char *members =
        OK("{\"members\":[{\"name\":\"tea-2\",\"state\":\"away\",\"stale\":true}]}");
    (void)state;
    expect(ANSWERS(members, DONE), WORDS("members", "remove", "tea-2"), 0,
           "tea-2 is no longer a member.\n", "If it still runs, it serves old data", NULL);
}

/* After a failed change, the command reads /status. Here it shows no reason for the failure. */
#define WELL OK("{\"members\":[{\"name\":\"tea-1\",\"role\":\"voter\",\"state\":\"leader\"}]}")

static void the_exit_code_says_how_a_change_ended(void **state)
{
    const char *const *words = WORDS("members", "promote", "tea-2");
    (void)state;
    expect(ANSWERS(REFUSED("not_healthy", "Too few would be left."), WELL), words, 1, "",
           "livetea members: Too few would be left.\n", NULL);
    expect(ANSWERS("HTTP/1.1 503 No\r\nRetry-After: 1\r\n\r\n{\"error\":\"no_leader\",\"message\":"
                   "\"There is no leader.\"}",
                   WELL),
           words, 1, "", "There is no leader. Try again in 1 s.", NULL);
    expect(ANSWERS("HTTP/1.1 503 No\r\nRetry-After: 1\r\n\r\n{\"error\":\"no_leader\",\"message\":"
                   "\"The leader has changed meanwhile: try again.\"}",
                   WELL),
           words, 1, "", "livetea members: The leader has changed meanwhile: try again.\n", NULL);
    expect(ANSWERS("HTTP/1.1 504 No\r\n\r\n{\"error\":\"unknown\",\"message\":\"x\"}", WELL), words,
           5, "", "It is not known whether the change was made", NULL);
    expect(ANSWERS("", WELL), words, 5, "", "It is not known whether the change was made", NULL);
    expect(ANSWERS("HTTP/1.1 404 No\r\n\r\n{\"error\":\"not_found\",\"message\":\"x\"}"), words, 1,
           "", "http.admin_listen", NULL);
    expect(ANSWERS("HTTP/1.1 404 No\r\n\r\n{\"error\":\"not_found\",\"message\":\"x\"}"),
           WORDS("finish-upgrade"), 1, "", "an older release", NULL);
    char gone[16];
    snprintf(gone, sizeof gone, "%u", fake_node_gone());
    expect(NOTHING, WORDS("members", "remove", "tea-2", "-n", gone), 4, "", gone, NULL);
}

static void bots_are_listed_added_and_removed(void **state)
{
    (void)state;
    const char *list =
        OK("{\"bots\":[{\"name\":\"backup\",\"created_at\":\"2026-12-21T05:30:00Z\"}]}");
    expect(ANSWERS(list), WORDS("bots", "-o", "table"), 0,
           "NAME      CREATED\nbackup    2026-12-21T05:30:00Z\n", NULL, "GET /api/bots ");
    expect(ANSWERS(list), WORDS("bots"), 0,
           "{\"bots\":[{\"name\":\"backup\",\"created_at\":\"2026-12-21T05:30:00Z\"}]}\n", NULL,
           NULL);
    expect(ANSWERS("HTTP/1.1 201 Created\r\n\r\n{\"name\":\"alarm\",\"token\":\"lvt_x\"}"),
           WORDS("bots", "add", "alarm"), 0, "lvt_x\n", "not shown again", "{\"name\":\"alarm\"}");
    expect(ANSWERS("HTTP/1.1 201 Created\r\n\r\n{\"name\":\"bot\",\"token\":\"lvt_read_x\"}"),
           WORDS("bots", "add", "bot", "--read"), 0, "lvt_read_x\n", "not shown again",
           "{\"name\":\"bot\",\"read\":true}");
    expect(ANSWERS(DONE), WORDS("bots", "remove", "a.b"), 0, "The token of a.b is revoked.\n", NULL,
           "DELETE /api/bots/a.b ");
    expect(ANSWERS(REFUSED("name_used", "That is the name of another bot.")),
           WORDS("bots", "add", "alarm"), 1, "", "another bot", NULL);
    expect(ANSWERS("", WELL), WORDS("bots", "add", "alarm"), 5, "", "check 'livetea bots'", NULL);
    expect(NOTHING, WORDS("bots", "add"), 2, "", "needs NAME", NULL);
    expect(NOTHING, WORDS("bots", "rename", "a"), 2, "", "must be add or remove", NULL);
}

static void a_program_sends_its_token_and_no_name(void **state)
{
    (void)state;
    static const char sent[] = "HTTP/1.1 201 Created\r\n\r\n{\"number\":7}";
    char path[] = "/tmp/livetea-token-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, "lvt_secret\n", 11), 11);
    expect(ANSWERS(sent), WORDS("send", "ops", "done", "--id", "k", "--token-file", path), 0, "7\n",
           NULL, "Authorization: Bearer lvt_secret\r\n");
    expect(ANSWERS(sent), WORDS("send", "ops", "done", "--id", "k", "--token-file", path), 0, "7\n",
           NULL, "{\"text\":\"done\",\"id\":\"k\"}");
    assert_int_equal(ftruncate(fd, 0), 0);
    expect(NOTHING, WORDS("send", "ops", "done", "--token-file", path), 2, "", "it is empty", NULL);
    assert_int_equal(pwrite(fd, "two words\n", 10, 0), 10);
    expect(NOTHING, WORDS("send", "ops", "done", "--token-file", path), 2, "",
           "does not contain a valid token", NULL);
    close(fd);
    unlink(path);
    expect(NOTHING, WORDS("send", "ops", "done", "--token-file", path), 2, "", path, NULL);
}

#define NO_LEADER                                                                          \
    "HTTP/1.1 503 No\r\nRetry-After: 1\r\n\r\n{\"error\":\"no_leader\",\"message\":\"Try " \
    "again.\"}"

static void a_change_without_a_majority_fails_with_the_cause_and_a_remedy(void **state)
{
    const char *const *words = WORDS("members", "promote", "tea-2");
    const char *one_of_two =
        OK("{\"members\":["
           "{\"name\":\"tea-1\",\"role\":\"voter\",\"state\":\"candidate\"},"
           "{\"name\":\"tea-2\",\"role\":\"voter\",\"state\":\"away\"},"
           "{\"name\":\"tea-3\",\"role\":\"standby\",\"state\":\"follower\"}]}");
    const char *full =
        OK("{\"node\":{\"name\":\"tea-1\",\"role\":\"leader\",\"disk_full\":true},\"members\":["
           "{\"name\":\"tea-1\",\"role\":\"voter\",\"state\":\"leader\"}]}");
    const char *unknown = "HTTP/1.1 504 No\r\n\r\n{\"error\":\"unknown\",\"message\":\"x\"}";
    (void)state;
    expect(
        ANSWERS(NO_LEADER, one_of_two), words, 1, "",
        "livetea members: 1 of 2 voters cannot be reached (tea-2), and without a majority nothing "
        "can be written. Start it again. If its data is lost for good, stop a remaining node and "
        "run 'livetea recover' on it. Nothing was changed.\n",
        NULL);
    expect(
        ANSWERS(unknown, full), words, 5, "",
        "livetea members: The disk of tea-1 is full. Free some space there, and the node resumes "
        "by itself. It is not known whether the change was made",
        NULL);
    expect(ANSWERS(REFUSED("not_healthy", "Too few."), full), words, 1, "", "The disk of tea-1",
           NULL);
    expect(ANSWERS(NO_LEADER, one_of_two), WORDS("transfer"), 1, "", "1 of 2 voters", NULL);
}

/* ---- who asks ---- */

static void a_node_with_the_older_secret_gets_a_signature_made_with_it(void **state)
{
    struct run it;
    (void)state;
    run(&it, ANSWERS(STRANGER, DONE), WORDS("transfer", "tea-3"));
    assert_int_equal(it.code, 0);
    assert_string_equal(it.out, "tea-3 leads now.\n");
    const char *heard = it.node.heard, *path = "/api/cluster/transfer",
               *body = "{\"to\":\"tea-3\"}";
    assert_signed(&heard, 1, "POST", path, body, "a-nonce");
    assert_signed(&heard, 2, "POST", path, body, "another-nonce");
    assert_has(heard, "\r\n\r\n{\"to\":\"tea-3\"}");
    assert_null(strstr(it.node.heard, "-token"));
    run_close(&it);
    expect(ANSWERS(STRANGER, STRANGER), WORDS("transfer"), 1, "",
           "does not accept the secret in FILE. Give the node's own with --secret-file\n", NULL);
    expect(NOTHING, WORDS("transfer", "--secret-file", "gone"), 2, "", "gone: there is no secret",
           NULL);
}

static void an_expired_nonce_is_replaced(void **state)
{
    struct run it;
    (void)state;
    run(&it, ANSWERS(MEMBERS, LATE, DONE), WORDS("members", "remove", "tea-2"));
    assert_int_equal(it.code, 0);
    const char *heard = it.node.heard, *path = "/api/cluster/members/tea-2";
    assert_signed(&heard, 1, "DELETE", path, "", "a-nonce");
    assert_signed(&heard, 1, "DELETE", path, "", "another-nonce");
    run_close(&it);
    expect(ANSWERS(LATE, LATE, LATE), WORDS("transfer"), 1, "",
           "livetea transfer: Its nonce is too old.\n", NULL);
}

static void retired_names_lead_to_their_replacements(void **state)
{
    (void)state;
    expect(NOTHING, WORDS("transfer", "--old-token"), 2, "",
           "'--old-token' is retired. Leave it out", NULL);
    expect(NOTHING, WORDS("programs", "add", "alarm"), 2, "",
           "'programs' is retired. Use 'livetea bots'.", NULL);
}

static void no_hint_suggests_sending_the_token_to_a_proxy(void **state)
{
    static const char *const rejections[] = {PROXY("401"), PROXY("403")};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct run it;
        run(&it, ANSWERS(rejections[i]), WORDS("transfer"));
        assert_int_equal(it.code, 1);
        assert_has(it.err, "a proxy refuses this. Give -n a node's own address\n");
        assert_null(strstr(it.err, "token"));
        run_close(&it);
    }
}

/* A server that accepts any request is not a node, so nothing was done. */
static void a_server_that_asks_for_no_proof_is_not_trusted(void **state)
{
    (void)state;
    expect(ANSWERS(FAKE_NO_NONCE DONE), WORDS("transfer"), 4, "", "is not a Live Tea node", NULL);
}

/* ---- add ---- */

#define LEVEL(behind) \
    OK("{\"members\":[{\"name\":\"tea-4\",\"state\":\"follower\",\"behind\":" behind "}]}")

static void add_waits_until_the_node_asks_to_join(void **state)
{
    struct run it;
    (void)state;
    run(&it, ANSWERS(REFUSED("not_asking", "tea-4 does not ask."), DONE),
        WORDS("members", "add", "tea-4=10.0.0.14:7000"));
    assert_int_equal(it.code, 0);
    assert_string_equal(it.out, "tea-4 is a member.\n");
    assert_has(it.err,
               "waiting for tea-4 to ask to join; unless it runs, start it with cluster.join\n");
    assert_null(strstr(it.err, "does not ask"));
    assert_has(it.node.heard, "\r\n\r\n{\"name\":\"tea-4\",\"address\":\"10.0.0.14:7000\"}");
    run_close(&it);
    expect(ANSWERS(REFUSED("name_used", "There is a tea-4 already.")),
           WORDS("members", "add", "tea-4=10.0.0.14:7000"), 1, "", "There is a tea-4 already.",
           NULL);
}

/* The timeout counts even if the node waits for the new one to ask, or never answers. */
static void a_timeout_is_for_the_whole_command(void **state)
{
    struct run it;
    (void)state;
    uint64_t before_ms = clock_ms();
    run(&it, ANSWERS(fake_silence, WELL),
        WORDS("members", "add", "tea-4=10.0.0.14:7000", "--timeout", "1s"));
    assert_in_range(clock_ms() - before_ms, 0, 20 * 1000); /* 1 s, and more on a busy machine */
    assert_int_equal(it.code, 5);
    assert_has(it.err, "no answer in time. It is not known whether the change was made");
    assert_has(it.node.heard, "\r\nPrefer: wait=0\r\n");
    run_close(&it);
}

static void a_new_member_is_promoted_when_it_has_caught_up(void **state)
{
    struct run it;
    (void)state;
    run(&it,
        ANSWERS(DONE, LEVEL("1001"), LEVEL("1000"), REFUSED("behind", "Not yet."), LEVEL("12"),
                DONE),
        WORDS("members", "add", "tea-4=h:1", "--promote"));
    assert_int_equal(it.code, 0);
    assert_string_equal(it.out, "tea-4 is a member.\ntea-4 is a voter.\n");
    assert_null(strstr(it.err, "Not yet."));
    run_close(&it);
    /* `add --promote` also succeeds if the node was a voter before. `promote` alone does not. */
    expect(ANSWERS(DONE, LEVEL("0"), REFUSED("already_voter", "tea-4 votes already.")),
           WORDS("members", "add", "tea-4=h:1", "--promote"), 0,
           "tea-4 is a member.\ntea-4 is a voter.\n", NULL, NULL);
    expect(ANSWERS(REFUSED("already_voter", "tea-4 votes already.")),
           WORDS("members", "promote", "tea-4"), 1, "", "tea-4 votes already.", NULL);
}

static void invalid_arguments_cause_no_request(void **state)
{
    const char *const *const bad[] = {
        WORDS("members", "ad", "tea-4=h:1"),
        WORDS("members", "add"),
        WORDS("members", "add", "tea-4"),
        WORDS("members", "add", "=h:1"),
        WORDS("members", "add", "tea-4=h:1", "--timeout", "0"),
        WORDS("members", "add", "tea-4=h:1", "--timeout", "61m"),
        WORDS("members", "promote"),
        WORDS("members", "remove", "a", "b"),
        WORDS("members", "-o", "xml"),
        WORDS("members", "remove", "a\xff"),
        WORDS("transfer", "a", "b"),
        WORDS("transfer", "a-name-that-is-longer-than-32-bytes"),
        WORDS("drain", "tea-1"),
        WORDS("drain", "-n", "http://tea-1,http://tea-2"),
    };
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        expect(NOTHING, bad[i], 2, "", "livetea ", NULL);
    expect(NOTHING, WORDS("drain", "--timeout", "6m"), 2, "", "'6m': must be 1s to 5m", NULL);
    expect(NOTHING, WORDS("drain", "--timeout", "99m"), 2, "", "'99m': must be 1s to 5m", NULL);
}

static void an_invitation_may_last_a_day(void **state)
{
    static const char *const days[] = {"1d", "24h", "1440m", "86400"};
    (void)state;
    for (size_t i = 0; i < sizeof days / sizeof *days; i++)
        expect(ANSWERS("HTTP/1.1 201 Created\r\n\r\n{\"token\":\"lvj_x\"}"),
               WORDS("members", "invite", "--expires", days[i]), 0, "lvj_x\n", NULL,
               "{\"expires_in\":86400}");
    expect(NOTHING, WORDS("members", "invite", "--expires", "2d"), 2, "", "'2d': must be", NULL);
    expect(ANSWERS(""), WORDS("members", "invite"), 4, "", NULL, NULL);
    expect(ANSWERS(OK("<html>")), WORDS("members", "invite"), 1, "", "does not answer in JSON",
           NULL);
}

/* ---- drain ---- */

/* The e2e tests check that a node really ends, or does not. */
static void drain_sends_its_timeout_and_reports_refusals(void **state)
{
    const char *drains = "HTTP/1.1 202 Accepted\r\nContent-Length: 17\r\n\r\n{\"draining\":true}";
    (void)state;
    expect(ANSWERS(STRANGER, drains), WORDS("drain", "--timeout", "2s"), 0, NULL, NULL,
           "\r\n\r\n{\"timeout_ms\":2000}");
    expect(ANSWERS("HTTP/1.1 503 No\r\n\r\n{\"error\":\"busy\",\"message\":\"Too many.\"}"),
           WORDS("drain"), 1, "", "Too many.", NULL);
    expect(ANSWERS(STRANGER, STRANGER), WORDS("drain"), 1, "", "does not accept", NULL);
    expect(ANSWERS(""), WORDS("drain"), 5, "", "not known", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_members_are_a_table),
        cmocka_unit_test(members_as_json_need_no_token),
        cmocka_unit_test(addresses_that_are_hidden_are_null_with_a_note),
        cmocka_unit_test(a_member_is_promoted_and_removed),
        cmocka_unit_test(removing_a_member_that_is_away_warns_of_its_old_data),
        cmocka_unit_test(the_exit_code_says_how_a_change_ended),
        cmocka_unit_test(a_change_without_a_majority_fails_with_the_cause_and_a_remedy),
        cmocka_unit_test(a_node_with_the_older_secret_gets_a_signature_made_with_it),
        cmocka_unit_test(an_expired_nonce_is_replaced),
        cmocka_unit_test(retired_names_lead_to_their_replacements),
        cmocka_unit_test(no_hint_suggests_sending_the_token_to_a_proxy),
        cmocka_unit_test(a_server_that_asks_for_no_proof_is_not_trusted),
        cmocka_unit_test(bots_are_listed_added_and_removed),
        cmocka_unit_test(a_program_sends_its_token_and_no_name),
        cmocka_unit_test(add_waits_until_the_node_asks_to_join),
        cmocka_unit_test(a_timeout_is_for_the_whole_command),
        cmocka_unit_test(a_new_member_is_promoted_when_it_has_caught_up),
        cmocka_unit_test(invalid_arguments_cause_no_request),
        cmocka_unit_test(an_invitation_may_last_a_day),
        cmocka_unit_test(drain_sends_its_timeout_and_reports_refusals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
