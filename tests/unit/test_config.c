#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/json.h"
#include "base/reserve.h"
#include "config/reserves.h"
#include "config/settings.h"
#include "config/shared.h"
#include "webhooks/endpoints.h"

#define SECRET_LINE "0123456789012345678901234567890123456789\n"

struct fixture {
    char dir[64];
    char file[128], secret[128], hooks[128], data_dir[128];
    char line_dir[160], line_secret[160]; /* for the environment */
    char *environment[8];
    char *arguments[16];
    int argc;
    struct config config;
    struct buf errors, warnings;
};

static void write_file(const char *path, const char *text, mode_t mode)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(text, 1, strlen(text), file), strlen(text));
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, mode), 0);
}

static int set_up(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    snprintf(fixture->dir, sizeof fixture->dir, "/tmp/livetea-config-XXXXXX");
    assert_non_null(mkdtemp(fixture->dir));
    snprintf(fixture->file, sizeof fixture->file, "%s/tea.conf", fixture->dir);
    snprintf(fixture->secret, sizeof fixture->secret, "%s/secret", fixture->dir);
    snprintf(fixture->hooks, sizeof fixture->hooks, "%s/own-hooks", fixture->dir);
    snprintf(fixture->data_dir, sizeof fixture->data_dir, "%s/data", fixture->dir);
    snprintf(fixture->line_dir, sizeof fixture->line_dir, "STATE_DIRECTORY=%s", fixture->data_dir);
    snprintf(fixture->line_secret, sizeof fixture->line_secret, "CREDENTIALS_DIRECTORY=%s",
             fixture->dir);
    write_file(fixture->secret, SECRET_LINE, 0600);
    fixture->environment[0] = fixture->line_dir;
    fixture->environment[1] = fixture->line_secret;
    static char option[] = "-c", name[] = "--node-name", value[] = "tea-1";
    fixture->arguments[0] = option;
    fixture->arguments[1] = fixture->file;
    fixture->arguments[2] = name;
    fixture->arguments[3] = value;
    fixture->argc = 4;
    buf_init(&fixture->errors, 64 * 1024);
    buf_init(&fixture->warnings, 64 * 1024);
    *state = fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    unlink(fixture->file);
    unlink(fixture->secret);
    unlink(fixture->hooks);
    rmdir(fixture->dir);
    buf_close(&fixture->errors);
    buf_close(&fixture->warnings);
    free(fixture);
    return 0;
}

static int load(struct fixture *fixture, const char *text)
{
    struct config_input input = {
        .argc = fixture->argc, .argv = fixture->arguments, .environment = fixture->environment};
    write_file(fixture->file, text, 0644);
    buf_reset(&fixture->errors);
    buf_reset(&fixture->warnings);
    int rv = config_load(&fixture->config, &input, &fixture->errors, &fixture->warnings);
    buf_add_char(&fixture->errors, '\0');
    buf_add_char(&fixture->warnings, '\0');
    return rv;
}

static void give(struct fixture *fixture, const char *argument)
{
    fixture->arguments[fixture->argc++] = (char *)(uintptr_t)argument;
}

static void assert_loads(struct fixture *fixture, const char *text)
{
    if (load(fixture, text) != 0) fail_msg("%s", fixture->errors.at);
}

static void assert_error(struct fixture *fixture, const char *text, const char *words)
{
    assert_int_equal(load(fixture, text), ERR_CONFIG);
    if (strstr(fixture->errors.at, words) == NULL)
        fail_msg("'%s' is not in:\n%s", words, fixture->errors.at);
}

/* ---- a second node on the machine ---- */

static const char *production_file(const struct fixture *fixture)
{
    static char text[1024];
    write_file(fixture->hooks, "ci http://127.0.0.1:1/ whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA *\n",
               0600);
    snprintf(text, sizeof text,
             "[node]\ndata_dir = %s\nsecret_file = %s\nhooks_file = %s\n"
             "[http]\npublic_url = https://chat.example.test\n"
             "[cluster]\njoin = tea-2=127.0.0.2:7000\n[files]\ndir = /mnt/files\n"
             "[push]\ncontact = mailto:ops@chat.example.test\n",
             fixture->data_dir, fixture->secret, fixture->hooks);
    return text;
}

/* Starts the node with --node-data-dir, and with LIVETEA_CONFIG in place of -c. */
static void start_in(struct fixture *fixture, const char *data_dir)
{
    static char line[160];
    snprintf(line, sizeof line, "LIVETEA_CONFIG=%s", fixture->file);
    fixture->environment[0] = line;
    fixture->environment[1] = NULL;
    fixture->argc = 0;
    give(fixture, "--node-data-dir");
    give(fixture, data_dir);
}

static void assert_ignores_file(struct fixture *fixture, const char *text)
{
    assert_loads(fixture, text);
    for (size_t i = 0; i < settings_count; i++)
        assert_int_not_equal(fixture->config.origins[i].source, CONFIG_FILE);
    assert_string_equal(fixture->config.node.secret_file, "trial/secret");
    assert_non_null(strstr(fixture->warnings.at, "so this node ignores it."));
}

static void a_trial_takes_nothing_from_the_file_of_another_node(void **state)
{
    char text[256];
    const char *own = "[http]\npublic_url = https://chat.example.test\nbehind_proxy = true\n";
    start_in(*state, "trial");
    assert_ignores_file(*state, production_file(*state));
    snprintf(text, sizeof text, "# Written by `livetea setup`, checksum %016llx.\n%s",
             (unsigned long long)hash_fnv1a(slice_from(own)), own);
    assert_ignores_file(*state, text);
}

static void a_named_file_of_another_node_lets_a_trial_call_nobody(void **state)
{
    struct fixture *fixture = *state;
    give(fixture, "--node-data-dir=trial");
    assert_loads(fixture, production_file(fixture));
    assert_int_equal(config_source_of(&fixture->config, "http.public_url"), CONFIG_DEFAULT);
    assert_string_equal(fixture->config.node.hooks_file, "");
    assert_string_equal(fixture->config.node.secret_file, fixture->secret);
}

static void a_node_keeps_a_file_that_is_for_its_directory_or_for_any(void **state)
{
    struct fixture *fixture = *state;
    char same[160];
    snprintf(same, sizeof same, "%s/", fixture->data_dir);
    start_in(fixture, same);
    assert_loads(fixture, "[http]\npublic_url = https://chat.example.test\n");
    assert_string_equal(fixture->config.http.public_url, "https://chat.example.test");
    assert_loads(fixture, production_file(fixture));
    assert_string_equal(fixture->config.http.public_url, "https://chat.example.test");
    assert_null(strstr(fixture->warnings.at, "ignores"));
}

/* ---- shared settings ---- */

static uint32_t rate_with_shared(struct fixture *fixture, const char *text)
{
    static struct config now;
    struct errmsg errmsg;
    struct slice shared = slice_of("{\"chat.rate\":\"7\",\"ui.timezone_offset\":\"never\"}");
    assert_loads(fixture, text);
    assert_int_equal(config_load_again(&now, &fixture->config, shared, &errmsg), 0);
    assert_true(now.is_ignored[settings_named(slice_of("ui.timezone_offset"))]);
    shared_take_chat(&fixture->config, shared);
    assert_int_equal(fixture->config.chat.rate, now.chat.rate);
    return now.chat.rate;
}

static void shared_settings_rank_between_own_ones_and_copies(void **state)
{
    const char *own = "[chat]\nrate = 3\n";
    char text[256];
    assert_int_equal(rate_with_shared(*state, ""), 7);
    assert_int_equal(rate_with_shared(*state, own), 3);
    const char *mark = "[chat]\n# Copied from the cluster. A shared setting overrides it.\n";
    snprintf(text, sizeof text, "%srate = 3\n", mark);
    assert_int_equal(rate_with_shared(*state, text), 7);
    snprintf(text, sizeof text, "%smessage_max = 9\nrate = 3\n", mark);
    assert_int_equal(rate_with_shared(*state, text), 3);
    snprintf(text, sizeof text, "# Written by `livetea setup`, checksum %016llx.\n%s",
             (unsigned long long)hash_fnv1a(slice_from(own)), own);
    assert_int_equal(rate_with_shared(*state, text), 7);
    *strrchr(text, '3') = '4';
    assert_int_equal(rate_with_shared(*state, text), 4);
}

static void the_chats_limits_follow_a_shared_text_where_it_is_valid(void **state)
{
    struct config *config = &((struct fixture *)*state)->config;
    assert_loads(*state, "");
    shared_take_chat(config, slice_of("{\"chat.rate\":\"7\",\"chat.message_max\":\"50\"}"));
    shared_take_chat(config, slice_of("{\"chat.rate\":\"\",\"chat.message_max\":\"0\"}"));
    shared_take_chat(config, slice_of("")); /* an erased event */
    assert_int_equal(config->chat.rate, 10);
    assert_int_equal(config->chat.message_max, 50);
}

/* A backup may have any text. A second line would be another setting for a node that joins. */
static void a_shared_value_has_one_line(void **state)
{
    static struct config now;
    struct fixture *fixture = *state;
    struct errmsg errmsg;
    struct slice shared = slice_of("{\"ui.title\":\"Tea\\ncaddy.key_file=/root/key\","
                                   "\"backup.command\":\"true\",\"node.hooks\":\"# a\\n# b\"}");
    assert_loads(fixture, "");
    assert_int_equal(config_load_again(&now, &fixture->config, shared, &errmsg), 0);
    assert_string_equal(now.ui.title, "Live Tea");
    assert_string_equal(now.backup.command, "");
    assert_string_equal(now.node.hooks, "# a\n# b");
}

#define HOOK_KEY         "whsec_a2tra2tra2tra2tra2tra2tra2tra2tr"
#define HOOK(name, rest) name " https://ci.example/hidden " HOOK_KEY " " rest "\\n"
#define HOOKS(lines)     "\"node.hooks\":\"" lines "\""

/* Makes the fixture's settings those of a node that starts with these shared ones. */
static struct shared_report start_with(struct fixture *fixture, const char *own, const char *shared)
{
    static struct config wanted;
    struct shared_report report = {.problem = ""};
    struct errmsg errmsg;
    assert_loads(fixture, own);
    assert_int_equal(config_load_again(&wanted, &fixture->config, slice_from(shared), &errmsg), 0);
    shared_take(&fixture->config, &wanted, true, &report);
    return report;
}

static size_t count_endpoints(const struct config *config)
{
    struct endpoints *endpoints = NULL;
    struct errmsg errmsg;
    assert_int_equal(config_endpoints(&endpoints, config, &errmsg), 0);
    size_t count = endpoints->count;
    endpoints_free(endpoints);
    return count;
}

static int change_shared(struct buf *out, const struct config *config, const char *old,
                         const char *changes, struct errmsg *errmsg)
{
    struct json *json = NULL;
    assert_int_equal(json_parse(&json, slice_from(changes), NULL), 0);
    buf_reset(out);
    int rv = shared_change(out, slice_from(old), json, config, errmsg);
    json_free(json);
    return rv;
}

static void an_invalid_stored_hook_stops_no_other(void **state)
{
    struct fixture *fixture = *state;
    struct shared_report report = start_with(
        fixture, "", "{" HOOKS(HOOK("one", "ops") HOOK("two", "a=b") HOOK("three", "*")) "}");
    assert_int_equal(count_endpoints(&fixture->config), 2);
    assert_true(report.has_unusable);
    assert_string_equal(report.problem, "cannot use line 2 of the shared node.hooks.");
    assert_string_equal(fixture->config.warnings,
                        "node.hooks: line 2 has the invalid room 'a=b'. Separate rooms with "
                        "blanks, and write no '#'\n");
}

static void a_retired_word_in_a_stored_hook_is_only_a_warning(void **state)
{
    struct fixture *fixture = *state;
    struct shared_report report =
        start_with(fixture, "", "{" HOOKS(HOOK("one", "ops") HOOK("two", "id=number ops")) "}");
    assert_int_equal(count_endpoints(&fixture->config), 2);
    assert_false(report.has_unusable);
    assert_non_null(strstr(fixture->config.warnings, "line 2 has id=number, which is retired."));
}

static void a_new_list_of_hooks_has_no_flaw(void **state)
{
    struct fixture *fixture = *state;
    struct errmsg errmsg;
    LOCAL_BUF(out, SHARED_TEXT_MAX);
    const struct config *config = &fixture->config;
    assert_loads(fixture, "");
    const char *retired = "{" HOOKS(HOOK("one", "id=number ops")) "}";
    assert_int_equal(change_shared(&out, config, retired, retired, &errmsg), ERR_CONFIG);
    assert_non_null(strstr(errmsg.text, "line 1 has id=number, which is retired. Remove it"));
    const char *invalid = "{" HOOKS(HOOK("one", "ops") HOOK("one", "ops")) "}";
    assert_int_equal(change_shared(&out, config, "", invalid, &errmsg), ERR_CONFIG);
    assert_string_equal(errmsg.text, "node.hooks: line 2 has the name of an earlier one");
    /* It is only the name of a retired command. */
    assert_int_equal(change_shared(&out, config, "", "{" HOOKS(HOOK("a", "programs")) "}", &errmsg),
                     0);
}

static void an_unusable_stored_value_prevents_no_other_change(void **state)
{
    static const char *const stored[] = {
        HOOKS(HOOK("one", "a=b")), HOOKS(HOOK("one", "id=number ops")),
        "\"ui.timezone_offset\":\"never\"", "\"http.trusted_proxies\":\"192.0.2.1\""};
    struct fixture *fixture = *state;
    struct errmsg errmsg;
    char old[256];
    LOCAL_BUF(out, SHARED_TEXT_MAX);
    for (size_t i = 0; i < sizeof stored / sizeof *stored; i++) {
        snprintf(old, sizeof old, "{%s}", stored[i]);
        (void)start_with(fixture, "", old);
        if (change_shared(&out, &fixture->config, old, "{\"chat.rate\":\"7\"}", &errmsg) != 0)
            fail_msg("%s", errmsg.text);
        assert_true(slice_contains(buf_slice(&out), stored[i]));
        assert_true(slice_contains(buf_slice(&out), "\"chat.rate\":\"7\""));
    }
}

static void an_unknown_stored_setting_is_reported_and_can_be_unset(void **state)
{
    struct fixture *fixture = *state;
    struct errmsg errmsg;
    LOCAL_BUF(out, SHARED_TEXT_MAX);
    const struct config *config = &fixture->config;
    const char *old = "{\"chat.rate\":\"7\",\"chat.colour\":\"green\"}";
    struct shared_report report = start_with(fixture, "", old);
    assert_int_equal(config->chat.rate, 7);
    assert_true(report.has_unusable);
    assert_string_equal(report.problem, "cannot use the shared chat.colour.");
    assert_string_equal(config->warnings, "chat.colour: this release has no such shared setting\n");

    assert_int_equal(change_shared(&out, config, old, "{\"chat.rate\":\"8\"}", &errmsg), 0);
    assert_true(slice_is(buf_slice(&out), "{\"chat.rate\":\"8\",\"chat.colour\":\"green\"}"));
    assert_int_equal(change_shared(&out, config, old, "{\"chat.colour\":\"red\"}", &errmsg),
                     ERR_CONFIG);
    assert_int_equal(change_shared(&out, config, old, "{\"chat.shade\":null}", &errmsg),
                     ERR_CONFIG);

    const char *unset = "{\"chat.rate\":\"7\",\"chat.colour\":\"\"}";
    assert_int_equal(change_shared(&out, config, old, "{\"chat.colour\":null}", &errmsg), 0);
    assert_true(slice_is(buf_slice(&out), unset));
    assert_false(start_with(fixture, "", unset).has_unusable);
}

static void a_conflict_with_an_own_setting_spares_other_sections(void **state)
{
    struct fixture *fixture = *state;
    struct shared_report report = start_with(
        fixture, "[mail]\nurl = smtp://mail.example:25\nfrom = tea@example.com\nplain = true\n",
        "{\"chat.rate\":\"7\",\"mail.user\":\"tea\"," HOOKS(HOOK("one", "ops")) "}");
    assert_int_equal(fixture->config.chat.rate, 7);
    assert_int_equal(count_endpoints(&fixture->config), 1);
    assert_true(report.has_unusable);
    assert_string_equal(report.problem, "cannot use the shared mail.user.");
    assert_non_null(strstr(fixture->config.warnings, "tea.conf:4: [mail] plain = true: a login"));
}

/* Writes a file in the data directory. A NULL text removes it. */
static void put_data(const struct fixture *fixture, const char *name, const char *text)
{
    char path[256], joined[256];
    snprintf(path, sizeof path, "%s/%s", fixture->data_dir, name);
    snprintf(joined, sizeof joined, "%s/joined", fixture->data_dir);
    if (text == NULL) {
        unlink(path);
        rmdir(joined);
        rmdir(fixture->data_dir);
        return;
    }
    mkdir(fixture->data_dir, 0700);
    mkdir(joined, 0700);
    write_file(path, text, 0600);
}

/* The node's user can write that file, and root's services load it too. */
static void a_join_token_brings_no_command_and_no_folder(void **state)
{
    struct fixture *fixture = *state;
    put_data(fixture, "joined/settings",
             "backup.command=true\nbackup.dir=/etc\nnode.data_dir=/etc\nchat.rate=7\n"
             "cluster.listen=127.0.0.1:7007\n");
    int rv = load(fixture, "");
    put_data(fixture, "joined/settings", NULL);
    assert_int_equal(rv, 0);
    assert_int_equal(fixture->config.chat.rate, 7);
    assert_string_equal(fixture->config.cluster.listen, "127.0.0.1:7007");
    assert_string_equal(fixture->config.backup.command, "");
    assert_string_equal(fixture->config.backup.dir, "/var/backups/livetea");
    assert_string_equal(fixture->config.node.data_dir, fixture->data_dir);
}

static void commands_keep_the_shared_reserve_despite_a_warning(void **state)
{
    struct fixture *fixture = *state;
    put_data(fixture, "VERSION", "");
    put_data(fixture, "shared-settings", "{\"files.min_free\":\"9TiB\"}");
    write_file(fixture->file, "[node]\nname = tea-1\n[files]\nmax_size = 500\n", 0644);
    reserves_keep_local(fixture->environment, fixture->file);
    put_data(fixture, "VERSION", NULL);
    put_data(fixture, "shared-settings", NULL);
    assert_int_equal(reserve_at(0)->bytes, 9ull << 40);
}

/* ---- values ---- */

static void only_a_comment_may_follow_a_section(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[chat] # x\r\nrate = 3\r\n[files] ; [y]\nmax_size = 500");
    assert_int_equal(fixture->config.chat.rate, 3);
    assert_non_null(strstr(fixture->warnings.at, ":4: [files] max_size = 500: this means bytes"));
    assert_error(fixture, "\n[chat] rate = 3\n",
                 "tea.conf:2: text after [chat]. Put a setting on its own line");
    assert_error(fixture, "[http] the web server\nthreads = 1\n", "tea.conf:1: text after [http]");
    assert_null(strstr(fixture->errors.at, "tea.conf:2"));
}

static void durations_have_units(void **state)
{
    uint64_t ms;
    (void)state;
    assert_true(setting_duration(slice_of("250ms"), &ms) && ms == 250);
    assert_true(setting_duration(slice_of("30s"), &ms) && ms == 30000);
    assert_true(setting_duration(slice_of("5m"), &ms) && ms == 300000);
    assert_true(setting_duration(slice_of("1h"), &ms) && ms == 3600000);
    assert_true(setting_duration(slice_of("0"), &ms) && ms == 0);
    assert_false(setting_duration(slice_of("5"), &ms));
    const char *const alike[] = {"90m", "90 min", "90 Minutes", "1.5h", "1h30m", "1 hour 30 min"};
    for (size_t i = 0; i < sizeof alike / sizeof *alike; i++)
        assert_true(setting_duration(slice_from(alike[i]), &ms) && ms == 5400000);
    assert_false(setting_duration(slice_of("1h30"), &ms));
    assert_false(setting_duration(slice_of("1 month"), &ms));
    assert_false(setting_duration(slice_of("-5s"), &ms));
    assert_false(setting_duration(slice_of("s"), &ms));
    assert_false(setting_duration(slice_of("9999999999999999999h"), &ms));
}

static void sizes_are_binary(void **state)
{
    uint64_t bytes;
    (void)state;
    assert_true(setting_size(slice_of("64KiB"), &bytes) && bytes == 65536);
    assert_true(setting_size(slice_of("1GiB"), &bytes) && bytes == 1073741824);
    assert_true(setting_size(slice_of("512"), &bytes) && bytes == 512);
    const char *const alike[] = {"512MB", "512M", "512 MiB", "512mb",
                                 "512Mi", "0.5G", "0.50 GB", "512\xc2\xa0MB"};
    for (size_t i = 0; i < sizeof alike / sizeof *alike; i++)
        assert_true(setting_size(slice_from(alike[i]), &bytes) && bytes == 512 << 20);
    const char *const unclear[] = {"1.000MB", "1,5GB", "1 000 MB", "1.5", "5 Mbit", "1G 5M", "MB"};
    for (size_t i = 0; i < sizeof unclear / sizeof *unclear; i++)
        assert_false(setting_size(slice_from(unclear[i]), &bytes));
    assert_false(setting_size(slice_of("9999999999999TiB"), &bytes));
}

static void addresses_are_host_and_port(void **state)
{
    (void)state;
    assert_null(setting_address_problem(slice_of("127.0.0.1:4000")));
    assert_null(setting_address_problem(slice_of("tea-1.example:1")));
    assert_null(setting_address_problem(slice_of("[::1]:65535")));
    assert_null(setting_address_problem(slice_of(":4000")));
    assert_string_equal(setting_address_problem(slice_of("0.0.0.0:99999")),
                        "port must be 1 to 65535");
    assert_non_null(setting_address_problem(slice_of("127.0.0.1")));
    assert_non_null(setting_address_problem(slice_of("127.0.0.1:0")));
    assert_non_null(setting_address_problem(slice_of("::1:4000")));
    assert_non_null(setting_address_problem(slice_of("a b:4000")));
    assert_non_null(setting_address_problem(slice_of("")));
}

/* ---- layers ---- */

static void an_option_wins_over_environment_file_and_default(void **state)
{
    struct fixture *fixture = *state;
    static char rate[] = "LIVETEA_CHAT_RATE=7", window[] = "LIVETEA_CHAT_RATE_WINDOW=20s";
    fixture->environment[2] = rate;
    fixture->environment[3] = window;
    give(fixture, "--chat-rate=8");
    assert_loads(fixture, "[chat]\nrate = 6\nrate_window = 30s\nmessage_max = 100\n");
    assert_int_equal(fixture->config.chat.rate, 8);
    assert_int_equal(fixture->config.chat.rate_window_ms, 20000);
    assert_int_equal(fixture->config.chat.message_max, 100);
    assert_int_equal(fixture->config.cluster.heartbeat_ms, 40);
}

static void each_setting_is_shown_with_its_source(void **state)
{
    struct fixture *fixture = *state;
    static char rate[] = "LIVETEA_CHAT_RATE=7";
    struct buf out;
    fixture->environment[2] = rate;
    assert_loads(fixture, "\n[chat]\nmessage_max = 100\n");
    buf_init(&out, 64 * 1024);
    config_show(&out, &fixture->config);
    buf_add_char(&out, '\0');
    assert_non_null(strstr(out.at, "; LIVETEA_CHAT_RATE\n"));
    assert_non_null(strstr(out.at, "tea.conf:3\n"));
    assert_non_null(strstr(out.at, "; --node-name\n"));
    assert_non_null(strstr(out.at, "; default\n"));
    buf_close(&out);
}

static void missing_settings_are_derived(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[http]\nlisten = 127.0.0.1:4009\n");
    assert_string_equal(fixture->config.http.public_url, "http://127.0.0.1:4009");
    assert_string_equal(fixture->config.node.data_dir, fixture->data_dir);
    assert_string_equal(fixture->config.node.secret_file, fixture->secret);
    assert_string_equal(fixture->config.cluster.listen, "127.0.0.1:7000");
    assert_string_equal(fixture->config.cluster.advertise, "127.0.0.1:7000");
    assert_in_range(fixture->config.http.threads, 1, HTTP_THREADS_MAX);
    assert_int_equal(fixture->config.cluster.peers_count, 0);
}

static void the_default_file_sets_the_defaults(void **state)
{
    struct fixture *fixture = *state;
    struct buf file, set, bare, shown;
    buf_init(&file, 64 * 1024);
    buf_init(&set, 64 * 1024);
    buf_init(&bare, 64 * 1024);
    buf_init(&shown, 64 * 1024);
    config_default_file(&file);
    struct slice rest = buf_slice(&file);
    size_t keys = 0;
    while (rest.len > 0) { /* remove the '#' before each key */
        struct slice line = slice_cut(&rest, '\n');
        bool is_key = line.len > 1 && line.at[0] == '#' && line.at[1] != ' ';
        keys += is_key;
        buf_add(&set, is_key ? slice_skip(line, 1) : line);
        buf_add_char(&set, '\n');
    }
    buf_add_char(&set, '\0');
    assert_int_equal(keys, settings_count);
    assert_loads(fixture, "");
    for (size_t i = 0; i < settings_count; i++)
        setting_show(&bare, &fixture->config, &settings[i]);
    assert_loads(fixture, set.at);
    for (size_t i = 0; i < settings_count; i++)
        setting_show(&shown, &fixture->config, &settings[i]);
    assert_true(slice_equal(buf_slice(&bare), buf_slice(&shown)));
    buf_close(&file);
    buf_close(&set);
    buf_close(&bare);
    buf_close(&shown);
}

/* ---- what is wrong ---- */

static void an_unknown_key_gets_a_suggestion(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[cluster]\n\nperrs = x\n",
                 "tea.conf:3: [cluster] unknown key 'perrs'. Did you mean 'peers'?\n");
    assert_error(fixture, "[http]\nrate = 3\n", "unknown key 'rate'. It belongs to [chat]\n");
    assert_error(fixture, "[htpp]\nlisten = :1\n",
                 "tea.conf:2: unknown section [htpp]. Did you mean [http]?\n");
    assert_error(fixture, "listen = :1\n", "tea.conf:1: a key before the first [section]\n");
}

static void an_invalid_value_is_reported_with_its_line_and_the_reason(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[http]\nlisten = 0.0.0.0:99999\n",
                 "tea.conf:2: [http] listen = 0.0.0.0:99999: port must be 1 to 65535\n");
    assert_error(fixture, "[chat]\nmessage_max = 4001\n", "must be 1 to 4000\n");
    assert_error(fixture, "[log]\nlevel = loud\n", "must be one of error warn info debug\n");
    assert_error(fixture, "[http]\nbehind_proxy = maybe\n", "must be true or false\n");
    assert_error(fixture, "[http]\npublic_url = tea.example\n", "must be http://HOST[:PORT]");
    assert_error(fixture, "[http]\npublic_url = http://tea.example/x\n", "nothing after it\n");
}

/* The first release accepted it, and such a node worked for programs. */
static void a_url_with_a_zone_causes_a_warning(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[http]\npublic_url = http://[fe80::1%2]:4000\n");
    assert_non_null(strstr(fixture->warnings.at,
                           "tea.conf:2: [http] public_url = http://[fe80::1%2]:4000: browsers"));
    assert_loads(fixture, "[http]\nallowed_origins = http://tea:1 http://[fe80::1%2]:4000\n");
    assert_non_null(strstr(fixture->warnings.at, "a zone (%)\n"));
    assert_loads(fixture, "[http]\npublic_url = http://[fe80::1]:4000\n");
    assert_string_equal(fixture->warnings.at, "");
}

static void all_errors_are_reported_at_once(void **state)
{
    struct fixture *fixture = *state;
    give(fixture, "--chat-raet");
    give(fixture, "--chat-message-max=0");
    assert_error(fixture, "[http]\nlisten = x\njunk\n[nowhere]\na = 1\nb = 2\n",
                 "tea.conf:2: [http] listen = x: ");
    assert_non_null(strstr(fixture->errors.at, "tea.conf:3: expected [section] or key = value\n"));
    assert_non_null(strstr(fixture->errors.at, "tea.conf:5: unknown section [nowhere]"));
    assert_null(strstr(fixture->errors.at, "tea.conf:6"));
    assert_non_null(strstr(fixture->errors.at, "unknown option '--chat-raet'. Did you mean "
                                               "'--chat-rate'?\n"));
    assert_non_null(strstr(fixture->errors.at, "--chat-message-max 0: must be 1 to 4000\n"));
}

static void a_key_is_set_once(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[chat]\nrate = 1\nrate = 2\n",
                 "tea.conf:3: [chat] rate is already set in line 2\n");
}

static void a_missing_file_is_an_error_if_it_was_requested(void **state)
{
    struct fixture *fixture = *state;
    struct config_input input = {
        .argc = fixture->argc, .argv = fixture->arguments, .environment = fixture->environment};
    assert_int_equal(config_load(&fixture->config, &input, &fixture->errors, &fixture->warnings),
                     ERR_CONFIG);
    buf_add_char(&fixture->errors, '\0');
    assert_non_null(strstr(fixture->errors.at, "tea.conf: No such file"));
}

static void a_time_zone_must_exist(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[ui]\ntimezone = Europe/Oslo\n");
    assert_string_equal(fixture->config.ui.timezone, "Europe/Oslo");
    assert_string_equal(fixture->warnings.at, "");
    assert_error(fixture, "[ui]\ntimezone = Europe/Olso\n", "no such time zone");
    assert_error(fixture, "[ui]\ntimezone = ../../../etc/passwd\n", "no such time zone");
}

static void an_unknown_variable_causes_a_warning(void **state)
{
    struct fixture *fixture = *state;
    static char port[] = "LIVETEA_PORT=tcp://10.0.0.1:4000", token[] = "LIVETEA_TOKEN=lvt_x";
    fixture->environment[2] = port;
    fixture->environment[3] = token; /* a variable of `livetea send` */
    assert_loads(fixture, "");
    assert_string_equal(fixture->warnings.at, "LIVETEA_PORT: no setting has this name\n");
}

/* ---- the file's lines ---- */

static void a_list_can_continue_in_indented_lines_of_any_length(void **state)
{
    struct fixture *fixture = *state;
    struct buf text;
    buf_init(&text, 8 * 1024);
    buf_add(&text, slice_of("[cluster]\npeers = tea-1=127.0.0.1:7001,\n"));
    buf_add_char(&text, '\t');
    for (int i = 2; i <= 7; i++)
        buf_printf(&text,
                   "%stea-%d=machine-%d.with-a-rather-long-name.in-some-far-away-place.example"
                   ":7000",
                   i == 2 ? "" : ", ", i, i);
    buf_add_char(&text, '\n');
    buf_add_char(&text, '\0');
    assert_true(text.len > 400);
    assert_loads(fixture, text.at);
    assert_int_equal(fixture->config.cluster.peers_count, 7);
    assert_string_equal(fixture->config.cluster.peers[6].name, "tea-7");
    assert_string_equal(fixture->config.cluster.advertise, "127.0.0.1:7001");
    assert_string_equal(fixture->config.cluster.listen, "127.0.0.1:7001");
    buf_close(&text);
}

static void long_comments_and_blank_lines_are_ignored(void **state)
{
    struct fixture *fixture = *state;
    struct buf text;
    buf_init(&text, 8 * 1024);
    buf_printf(&text, "# %0500d\n%500s\n[chat]\nrate = 3\n  ; %0500d\n%500s\n", 7, "", 7, "");
    buf_add_char(&text, '\0');
    assert_loads(fixture, text.at);
    assert_int_equal(fixture->config.chat.rate, 3);
    buf_close(&text);
}

static void a_long_value_arrives_whole(void **state)
{
    struct fixture *fixture = *state;
    static const char end[] = " --chmod=D700,F600  '#a' #b;c";
    char value[CONFIG_LIST_MAX + 1], text[2 * sizeof value];
    for (int width = 150; width <= 210; width++) {
        snprintf(value, sizeof value, "rsync %0*d%s", width, 7, end);
        snprintf(text, sizeof text, "[backup]\ncommand = %s\n", value);
        assert_loads(fixture, text);
        assert_string_equal(fixture->config.backup.command, value);
    }
    snprintf(value, sizeof value, "%0*d ; b", CONFIG_LIST_MAX - 4, 7);
    snprintf(text, sizeof text, "[backup]\ncommand = \"%s\" ; the longest\n", value);
    assert_loads(fixture, text);
    assert_string_equal(fixture->config.backup.command, value);
}

static void a_command_takes_the_rest_of_its_line(void **state)
{
    struct fixture *fixture = *state;
    static const struct {
        const char *line, *command;
    } cases[] = {
        {"mount /mnt/usb ; rsync -a . /mnt/usb", "mount /mnt/usb ; rsync -a . /mnt/usb"},
        {"\"$HOME/mount\" ; rsync -a . /mnt/usb", "\"$HOME/mount\" ; rsync -a . /mnt/usb"},
        {"'/my tools/mount' usb ; copy", "'/my tools/mount' usb ; copy"},
        {"\"mount ; copy\"", "mount ; copy"},
        {"\"mount ; copy\" ; at night", "mount ; copy"},
        {"; none yet", ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[100];
        snprintf(text, sizeof text, "[backup]\ncommand = %s\n", cases[i].line);
        assert_loads(fixture, text);
        assert_string_equal(fixture->config.backup.command, cases[i].command);
    }
}

static void a_written_value_is_read_unchanged(void **state)
{
    struct fixture *fixture = *state;
    static const char *const titles[] = {"Tea ; #1", "\"Tea\"", "Jo's ; tea",
                                         "Jo's \"Tea\" #1; hot", "\"Tea ; cake\" at Jo's"};
    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        LOCAL_BUF(text, 100);
        buf_add(&text, slice_of("[ui]\ntitle = "));
        setting_add_quoted(&text, slice_from(titles[i]));
        buf_add_char(&text, '\0');
        assert_loads(fixture, text.at);
        assert_string_equal(fixture->config.ui.title, titles[i]);
    }
}

static void each_line_of_a_list_can_have_a_comment(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[http]\ninside = 10.0.0.1 ; one\n  10.0.0.2 ; two\n\t10.0.0.3\n");
    assert_string_equal(fixture->config.http.inside, "10.0.0.1 10.0.0.2 10.0.0.3");
}

static void a_line_that_a_comment_cuts_short_is_an_error(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[chat]\nrate ; = 2\n", "tea.conf:2: expected [section] or key = value");
    assert_error(fixture, "[log ; later]\n", "tea.conf:1: expected [section] or key = value");
}

static void an_endless_word_is_too_long(void **state)
{
    struct fixture *fixture = *state;
    struct buf text;
    buf_init(&text, 8 * 1024);
    buf_printf(&text, "[log]\nfile = /%01000d\n[nowhere]\na = 1\n", 7);
    buf_add_char(&text, '\0');
    assert_error(fixture, text.at, "tea.conf:2: [log] file = /000");
    assert_non_null(strstr(fixture->errors.at, "000: too long: the limit is 1000 bytes\n"));
    assert_non_null(strstr(fixture->errors.at, "tea.conf:4: unknown section [nowhere]\n"));
    buf_close(&text);
}

static void an_indented_line_is_an_error_except_after_a_list(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[chat]\nrate = 1\n  rate_window = 5s\n",
                 "tea.conf:3: an indented line continues [chat] rate, which is not a list. For a "
                 "setting of its own, remove the indentation\n");
}

static void comments_line_ends_and_byte_order_marks_are_ignored(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "\xef\xbb\xbf; remark\r\n[chat]\r\n\r\n# another\r\n"
                          "rate = 3 ; and one more\r\n");
    assert_int_equal(fixture->config.chat.rate, 3);
    assert_loads(fixture, "\xef\xbb\xbf");
}

/* ---- what must fit ---- */

static void a_comment_after_a_value_begins_with_a_semicolon(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[node]\ndata_dir = /tmp/tea;1 ; ours\n");
    assert_string_equal(fixture->config.node.data_dir, "/tmp/tea;1");
    assert_error(
        fixture, "[node]\ndata_dir = /tmp/tea # ours\n",
        ":2: [node] data_dir = /tmp/tea # ours: a comment after a value must start with ';'");
    assert_error(fixture, "[store]\nkeep_log = 8192\t# as ever\n", "a comment after a value");
    assert_error(fixture, "[log]\nfile = # none\n", "a comment after a value");
    assert_error(fixture, "[cluster]\njoin = tea-2=10.0.0.2:7000, # here\n tea-3=10.0.0.3:7000\n",
                 ":2: [cluster] join");
    assert_loads(fixture, "[node]\ndata_dir = /tmp/tea#1\n[ui]\ntitle = Tea # 1\n");
    assert_string_equal(fixture->config.node.data_dir, "/tmp/tea#1");
    assert_string_equal(fixture->config.ui.title, "Tea # 1");
    assert_non_null(strstr(fixture->config.warnings, ":4: '# 1' is a part of the value."));
    assert_error(fixture, "[ui]\ntitle = Tea  # note\n", "must start with ';'");
    assert_error(fixture, "[accounts]\noidc_name = \"Corp\"\t# note\n", "must start with ';'");
    assert_loads(fixture, "[ui]\ntitle = \"Tea  # 1\"\n[accounts]\noidc_name = Corp #2\n"
                          "[backup]\ncommand = sync  # for the shell\n");
    assert_string_equal(fixture->config.ui.title, "Tea  # 1");
    assert_string_equal(fixture->config.warnings, "");
}

static void quotes_around_a_value_are_removed(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[node]\nname = \"tea-1\"\ndata_dir = '/srv/my # tea' ; ours\n"
                          "[chat]\nrate = \"3\"\n[ui]\ntitle = \"Tea ; and cake\"\r\n"
                          "[cluster]\njoin = \"tea-2=10.0.0.2:7000\",\n  'tea-3=10.0.0.3:7000'\n");
    assert_string_equal(fixture->config.node.data_dir, "/srv/my # tea");
    assert_int_equal(fixture->config.chat.rate, 3);
    assert_string_equal(fixture->config.ui.title, "Tea ; and cake");
    assert_loads(fixture, "[ui]\ntitle = \"Tea\" and \"cake\"\n");
    assert_string_equal(fixture->config.ui.title, "\"Tea\" and \"cake\"");
    assert_loads(fixture, "[ui]\ntitle = '\"Tea\"'\n");
    assert_string_equal(fixture->config.ui.title, "\"Tea\"");
}

static void quotes_in_an_environment_file_are_removed(void **state)
{
    struct fixture *fixture = *state;
    static char title[] = "LIVETEA_UI_TITLE=\"Our tea\"";
    fixture->environment[2] = title;
    assert_loads(fixture, "");
    assert_string_equal(fixture->config.ui.title, "Our tea");
}

/* `livetea setup` reads the file so. */
static void a_warning_does_not_fail_reading_a_file(void **state)
{
    struct fixture *fixture = *state;
    write_file(fixture->file, "[files]\nmax_size = 500\n[ui]\ntitle = a ; b\n", 0644);
    assert_int_equal(config_read(&fixture->config, fixture->file, &fixture->errors), 0);
}

static void a_single_quote_mark_is_an_error(void **state)
{
    struct fixture *fixture = *state;
    assert_error(
        fixture, "[node]\ndata_dir = \"/srv/tea\n",
        "tea.conf:2: [node] data_dir = \"/srv/tea: write \"...\" around the value, or no quotes\n");
    assert_error(fixture, "[log]\nfile = \xe2\x80\x9c/srv/tea.log\xe2\x80\x9d\n", "or no quotes\n");
    assert_error(fixture, "[node]\ndata_dir = \"/srv/tea\" # ours\n", "must start with ';'");
}

/* The first release created directories with the quotes in their names. */
static void a_directory_with_quotes_in_its_name_can_still_be_used(void **state)
{
    struct fixture *fixture = *state;
    static const char *const names[] = {"\"data\"", "data'"};
    char *before = getcwd(NULL, 0);
    assert_int_equal(chdir(fixture->dir), 0);
    for (size_t i = 0; i < 2; i++) {
        char text[64];
        snprintf(text, sizeof text, "[node]\ndata_dir = %s\n", names[i]);
        assert_int_equal(mkdir(names[i], 0700), 0);
        assert_loads(fixture, text);
        assert_string_equal(fixture->config.node.data_dir, names[i]);
        assert_int_equal(rmdir(names[i]), 0);
    }
    assert_loads(fixture, "[node]\ndata_dir = \"data\"\n");
    assert_string_equal(fixture->config.node.data_dir, "data");
    assert_int_equal(chdir(before), 0);
    free(before);
}

static void no_break_spaces_around_a_value_are_removed(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[node]\ndata_dir =\xc2\xa0/srv/tea \xc2\xa0\n");
    assert_string_equal(fixture->config.node.data_dir, "/srv/tea");
}

static void other_encodings_are_named(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "\xff\xfe[",
                 "tea.conf: line 1 has a character that cannot be read from UTF-16");
    assert_error(fixture, "[ui]\ntitle = B\xfcro\n", "is not UTF-8, but perhaps Latin-1");
}

static void what_operations_md_shows_can_be_loaded(void **state)
{
    struct fixture *fixture = *state;
    char line[1024], text[4096] = "";
    int blocks = 0;
    bool is_in_block = false;
    FILE *file = fopen(OPERATIONS, "re");
    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        if (!is_in_block) {
            is_in_block = strcmp(line, "```ini\n") == 0;
        } else if (strcmp(line, "```\n") != 0) {
            strncat(text, line, sizeof text - strlen(text) - 1);
        } else {
            assert_loads(fixture, text);
            blocks++;
            text[0] = '\0';
            is_in_block = false;
        }
    }
    fclose(file);
    assert_int_equal(blocks, 2);
}

static void settings_cannot_have_control_characters(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[chat]\n\x1b[31mrate = 3\n", "not a text file");
    assert_error(fixture, "[chat]\nrate\x7f = 3\n", "not a text file");
    assert_error(fixture, "[chat]\nrate = 3\rx = 4\n", "tea.conf:3: [chat] unknown key 'x'");
    assert_loads(fixture, "[chat]\n\trate\t=\t3\r\n");
}

static void peers_name_this_node(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[cluster]\npeers = tea-2=a:1, tea-3=b:1\n",
                 "this node, tea-1, is not among them\n");
    assert_error(fixture, "[cluster]\npeers = tea-1\n", "tea.conf:2: [cluster] peers = tea-1: ");
}

static void only_the_boot_wait_may_last_forever(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[cluster]\nboot_wait = forever\n");
    assert_error(fixture, "[cluster]\nboot_wait = never\n", "like 60s, or 0 or forever\n");
    assert_error(fixture, "[cluster]\nheartbeat = forever\n", "must be a time with its unit");
}

static void an_election_waits_for_ten_heartbeats(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[cluster]\nheartbeat = 41ms\n",
                 "[cluster] election_timeout = 400ms: must be at least 10 times the heartbeat\n");
    assert_error(fixture, "[cluster]\nheartbeat = 15ms\nelection_timeout = 150ms\n",
                 "choose other values\n");
}

static void joining_needs_members_and_their_secret(void **state)
{
    struct fixture *fixture = *state;
    const char *join = "[cluster]\njoin = tea-8=10.0.0.8:7000, tea-9=10.0.0.9:7000\n";
    assert_loads(fixture, join);
    assert_string_equal(fixture->config.cluster.join, "tea-8=10.0.0.8:7000, tea-9=10.0.0.9:7000");
    assert_int_equal(fixture->config.cluster.peers_count, 0);
    assert_error(fixture, "[cluster]\njoin = tea-9=10.0.0.9\n",
                 "[cluster] join = tea-9=10.0.0.9: \"tea-9=10.0.0.9\" is not name=host:port\n");
    assert_error(fixture, "[cluster]\njoin = tea-9=10.0.0.9:7000\npeers = tea-1=127.0.0.1:7000\n",
                 "or joins it later (join)\n");
    unlink(fixture->secret);
    assert_error(fixture, join, "[node] secret_file: ");
}

static void a_cluster_needs_a_secret_that_others_cannot_read(void **state)
{
    struct fixture *fixture = *state;
    const char *peers = "[cluster]\npeers = tea-1=127.0.0.1:7001, tea-2=127.0.0.1:7002, "
                        "tea-3=127.0.0.1:7003\n";
    assert_loads(fixture, peers);
    chmod(fixture->secret, 0640);
    assert_error(fixture, peers, "mode 0640 lets others read it");
    unlink(fixture->secret);
    assert_error(fixture, peers, "[node] secret_file: ");
    assert_loads(fixture, ""); /* a lone node makes its own secret */
}

static void a_proxy_needs_a_public_url(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[http]\nbehind_proxy = true\n", "needs public_url");
    assert_error(fixture, "[http]\nbehind_proxy = TRUE\n", "needs public_url");
    assert_loads(fixture, "[http]\nbehind_proxy = Off\n[log]\nlevel = DEBUG\n");
    assert_loads(fixture, "[http]\nbehind_proxy = true\npublic_url = https://tea.example/\n");
    assert_string_equal(fixture->config.http.public_url, "https://tea.example");
}

static void names_from_a_login_need_a_proxy(void **state)
{
    struct fixture *fixture = *state;
    const char *proxied = "[http]\nbehind_proxy = true\npublic_url = https://tea.example\n"
                          "user_header = X-Remote-User\nuser_header_from = 10.0.0.5, ::1\n";
    assert_loads(fixture, proxied);
    assert_string_equal(fixture->config.http.user_header, "X-Remote-User");
    assert_string_equal(fixture->config.http.user_header_from, "10.0.0.5 ::1");
    assert_error(fixture, "[http]\nuser_header = X-Remote-User\n", "needs behind_proxy");
    assert_error(fixture, "[http]\nuser_header_from = 10.0.0.5\n", "needs user_header\n");
    assert_error(fixture, "[http]\nuser_header = X-User: kari\n", "the name of an HTTP header");
    assert_error(fixture, "[http]\nuser_header_from = private\n", "must be IP addresses");
}

static void trusted_proxies_take_the_list_of_a_cdn(void **state)
{
    struct fixture *fixture = *state;
    char text[4096] = "[http]\nbehind_proxy = true\npublic_url = https://tea.example\n"
                      "trusted_proxies = 192.0.2.0/24";
    for (int i = 0; i < 40; i++)
        snprintf(text + strlen(text), 64, ", 2001:db8:aaaa:bbbb:cccc:dddd:eeee:%d00/120", i + 10);
    assert_loads(fixture, text);
    assert_non_null(strstr(fixture->config.http.trusted_proxies, "/24 2001:db8:"));
    assert_non_null(strstr(fixture->config.http.trusted_proxies, ":4900/120"));
    snprintf(text + strlen(text), 64, "\n  10.0.0.0/33\n");
    assert_error(fixture, text, "not '10.0.0.0/33'\n");
    assert_error(fixture, "[http]\ntrusted_proxies = 10.0.0.5\n", "needs behind_proxy");
}

static void http_inside_lists_addresses_and_networks(void **state)
{
    struct fixture *fixture = *state;
    assert_loads(fixture, "[http]\ninside = 10.0.0.5, 10.1.0.0/16\n");
    assert_string_equal(fixture->config.http.inside, "10.0.0.5 10.1.0.0/16");
    assert_loads(fixture, "[http]\ninside = open\n");
    assert_error(fixture, "[http]\ninside = tea-9\n", "must be private, open, or IP addresses");
    assert_error(fixture, "[http]\ninside = open 10.0.0.5\n", "must be private, open, or");
}

static void addresses_of_two_listeners_must_differ(void **state)
{
    struct fixture *fixture = *state;
    assert_error(fixture, "[cluster]\nlisten = 127.0.0.1:4000\n", "the same as an address of");
    assert_error(fixture, "[http]\nadmin_listen = 127.0.0.1:4000\n", "the same as listen");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(durations_have_units),
        cmocka_unit_test(sizes_are_binary),
        cmocka_unit_test(addresses_are_host_and_port),
        TEST(an_option_wins_over_environment_file_and_default),
        TEST(each_setting_is_shown_with_its_source),
        TEST(missing_settings_are_derived),
        TEST(the_default_file_sets_the_defaults),
        TEST(an_unknown_key_gets_a_suggestion),
        TEST(an_invalid_value_is_reported_with_its_line_and_the_reason),
        TEST(a_url_with_a_zone_causes_a_warning),
        TEST(all_errors_are_reported_at_once),
        TEST(a_key_is_set_once),
        TEST(a_missing_file_is_an_error_if_it_was_requested),
        TEST(an_unknown_variable_causes_a_warning),
        TEST(a_time_zone_must_exist),
        TEST(a_list_can_continue_in_indented_lines_of_any_length),
        TEST(long_comments_and_blank_lines_are_ignored),
        TEST(an_endless_word_is_too_long),
        TEST(a_long_value_arrives_whole),
        TEST(a_written_value_is_read_unchanged),
        TEST(a_command_takes_the_rest_of_its_line),
        TEST(each_line_of_a_list_can_have_a_comment),
        TEST(a_line_that_a_comment_cuts_short_is_an_error),
        TEST(an_indented_line_is_an_error_except_after_a_list),
        TEST(comments_line_ends_and_byte_order_marks_are_ignored),
        TEST(a_comment_after_a_value_begins_with_a_semicolon),
        TEST(quotes_around_a_value_are_removed),
        TEST(quotes_in_an_environment_file_are_removed),
        TEST(a_warning_does_not_fail_reading_a_file),
        TEST(a_single_quote_mark_is_an_error),
        TEST(a_directory_with_quotes_in_its_name_can_still_be_used),
        TEST(no_break_spaces_around_a_value_are_removed),
        TEST(other_encodings_are_named),
        TEST(what_operations_md_shows_can_be_loaded),
        TEST(settings_cannot_have_control_characters),
        TEST(peers_name_this_node),
        TEST(an_election_waits_for_ten_heartbeats),
        TEST(only_the_boot_wait_may_last_forever),
        TEST(joining_needs_members_and_their_secret),
        TEST(a_cluster_needs_a_secret_that_others_cannot_read),
        TEST(a_proxy_needs_a_public_url),
        TEST(names_from_a_login_need_a_proxy),
        TEST(trusted_proxies_take_the_list_of_a_cdn),
        TEST(http_inside_lists_addresses_and_networks),
        TEST(addresses_of_two_listeners_must_differ),
        TEST(only_a_comment_may_follow_a_section),
        TEST(a_shared_value_has_one_line),
        TEST(an_invalid_stored_hook_stops_no_other),
        TEST(an_unknown_stored_setting_is_reported_and_can_be_unset),
        TEST(a_retired_word_in_a_stored_hook_is_only_a_warning),
        TEST(a_new_list_of_hooks_has_no_flaw),
        TEST(an_unusable_stored_value_prevents_no_other_change),
        TEST(a_conflict_with_an_own_setting_spares_other_sections),
        TEST(a_join_token_brings_no_command_and_no_folder),
        TEST(commands_keep_the_shared_reserve_despite_a_warning),
        TEST(shared_settings_rank_between_own_ones_and_copies),
        TEST(the_chats_limits_follow_a_shared_text_where_it_is_valid),
        TEST(a_trial_takes_nothing_from_the_file_of_another_node),
        TEST(a_named_file_of_another_node_lets_a_trial_call_nobody),
        TEST(a_node_keeps_a_file_that_is_for_its_directory_or_for_any),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
