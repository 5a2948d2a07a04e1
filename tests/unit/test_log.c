#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/reserve.h"

struct log_file {
    char path[64];
    char text[64 * 1024];
};

static int open_file(void **state)
{
    struct log_file *file = calloc(1, sizeof *file);
    snprintf(file->path, sizeof file->path, "/tmp/livetea-test-log-%ld", (long)getpid());
    unlink(file->path);
    *state = file;
    return 0;
}

static int remove_file(void **state)
{
    struct log_file *file = *state;
    unlink(file->path);
    free(file);
    return 0;
}

static void start(const struct log_file *file, enum log_format format)
{
    assert_int_equal(log_open(&(struct log_options){
                         .level = LOG_INFO, .format = format, .file = file->path, .node = "tea-3"}),
                     0);
}

static const char *content(struct log_file *file)
{
    int fd = open(file->path, O_RDONLY);
    assert_true(fd >= 0);
    ssize_t len = read(fd, file->text, sizeof file->text - 1);
    assert_true(len >= 0);
    file->text[len] = '\0';
    close(fd);
    return file->text;
}

static void a_fact_is_one_line_of_text(void **state)
{
    struct log_file *file = *state;
    start(file, LOG_TEXT);
    log_info("cluster", "name=%s members=%d", "livetea", 3);
    log_warn("a line\nbreak", "%s", "reason=\"x\ny\"");
    log_error("bare", "%s", "");
    log_debug("not wanted", "x=%d", 1);
    const char *text = content(file);
    assert_true(text[2] == ':' && text[5] == ':' && text[8] == '.');
    assert_string_equal(strchr(text, ' '), strstr(text, " info  cluster name=livetea members=3\n"));
    assert_non_null(strstr(text, " warn  a line break reason=\"x y\"\n"));
    assert_non_null(strstr(text, " error bare\n"));
    assert_null(strstr(text, "not wanted"));
}

static void a_fact_is_one_object_of_json(void **state)
{
    struct log_file *file = *state;
    start(file, LOG_JSON);
    char quoted[64];
    log_quote(quoted, sizeof quoted, slice_of("a \"b\"\n\xf0\x9f\x8d\xb5\xff"));
    log_info("elected",
             "term=%d took_ms=1.5 leader=true id=007 node=tea-3 who=%s why=disk is full empty= "
             "x=\"y z\"",
             8, quoted);
    char *line = strdup(content(file));
    struct json *json = NULL;
    assert_int_equal(json_parse(&json, slice_make(line, strlen(line) - 1), NULL), 0);
    assert_non_null(strstr(line,
                           "\"level\":\"info\",\"node\":\"tea-3\",\"msg\":\"elected\",\"term\":8,"
                           "\"took_ms\":1.5,\"leader\":true,\"id\":\"007\""));
    assert_true(strncmp(line, "{\"ts\":\"", 7) == 0);
    assert_true(
        slice_is(json_slice(json_get(json, "who")), "a \"b\"\n\xf0\x9f\x8d\xb5\xef\xbf\xbd"));
    assert_true(slice_is(json_slice(json_get(json, "why")), "disk is full"));
    assert_true(json_is_string(json_get(json, "empty")));
    assert_true(slice_is(json_slice(json_get(json, "x")), "y z"));
    json_free(json);
    free(line);
}

static void a_quoted_sentence_can_have_quotes(void **state)
{
    struct log_file *file = *state;
    start(file, LOG_JSON);
    log_info("x", "reason=\"%s\" exit=%d", "a \"b\" c: \"d\"", 2);
    assert_non_null(strstr(content(file), "\"reason\":\"a \\\"b\\\" c: \\\"d\\\"\",\"exit\":2}"));
}

/* A line is valid JSON with any values. */
static void no_value_breaks_the_json(void **state)
{
    struct log_file *file = *state;
    static const char *const facts[] = {"no key here",  "a=\"unclosed",
                                        "a=\"x\\",      "=",
                                        "a==b",         "\"",
                                        "a=\\u12 b",    "a=\xff\xfe",
                                        "a=1 1",        "a=-",
                                        "a=1.",         "a=.5",
                                        "a=1e5",        "a=99999999999999999999",
                                        "  a=1  b=2  ", "a=\x01"};
    for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++) {
        unlink(file->path);
        start(file, LOG_JSON);
        /* The log compares texts by their address, so each one needs its own. */
        static char words[32][32];
        snprintf(words[i], sizeof words[i], "fact %zu", i);
        log_info(words[i], "%s", facts[i]);
        const char *text = content(file);
        struct json *json = NULL;
        assert_int_equal(json_parse(&json, slice_make(text, strlen(text) - 1), NULL), 0);
        assert_true(slice_is(json_slice(json_get(json, "msg")), words[i]));
        json_free(json);
    }
}

static void a_very_long_line_is_cut_and_stays_json(void **state)
{
    struct log_file *file = *state;
    start(file, LOG_JSON);
    char *large = calloc(1, 3 * LOG_LINE_MAX);
    memset(large, '\x01', 3 * LOG_LINE_MAX - 1);
    log_info("large", "a=%s", large);
    const char *text = content(file);
    struct json *json = NULL;
    assert_int_equal(json_parse(&json, slice_make(text, strlen(text) - 1), NULL), 0);
    json_free(json);
    free(large);
}

static void repeated_lines_are_counted_instead_of_written(void **state)
{
    struct log_file *file = *state;
    start(file, LOG_TEXT);
    for (int i = 0; i < 1000; i++)
        log_warn("peer away", "try=%d", i);
    log_warn("another", "%s", "");
    const char *text = content(file);
    size_t lines = 0;
    for (; *text != '\0'; text++)
        lines += *text == '\n';
    assert_int_equal(lines, LOG_REPEATS_MAX + 1);
}

static void quoted_text_fits_and_is_closed(void **state)
{
    (void)state;
    char out[12];
    for (size_t size = 3; size <= sizeof out; size++) {
        memset(out, 'x', sizeof out);
        const char *quoted = log_quote(out, size, slice_of("ab\"\xc3\xa9\xf0\x9f\x8d\xb5 more"));
        size_t len = strlen(quoted);
        assert_true(len < size);
        assert_int_equal(quoted[0], '"');
        assert_int_equal(quoted[len - 1], '"');
    }
    assert_string_equal(log_quote(out, sizeof out, slice_of("a b")), "\"a b\"");
}

static void a_log_that_cannot_be_opened_is_an_error(void **state)
{
    (void)state;
    assert_int_equal(log_open(&(struct log_options){.level = LOG_INFO, .file = "/nowhere/x/y"}),
                     ERR_IO);
}

static void reopening_after_a_rename_writes_a_new_file(void **state)
{
    struct log_file *file = *state;
    char old[80];
    snprintf(old, sizeof old, "%s.1", file->path);
    start(file, LOG_TEXT);
    log_info("before the rename", "%s", "");
    assert_int_equal(rename(file->path, old), 0);
    log_info("after the rename", "%s", "");
    assert_int_equal(log_reopen(), 0);
    log_info("opened again", "%s", "");
    assert_null(strstr(content(file), "the rename"));
    assert_non_null(strstr(file->text, "opened again"));
    assert_int_equal(rename(old, file->path), 0);
    assert_non_null(strstr(content(file), "before the rename"));
    assert_non_null(strstr(file->text, "after the rename"));
    assert_null(strstr(file->text, "opened again"));
}

static void a_missing_directory_is_created(void **state)
{
    char dir[] = "/tmp/livetea-log-XXXXXX", path[80], parent[64];
    (void)state;
    assert_non_null(mkdtemp(dir));
    snprintf(parent, sizeof parent, "%s/livetea", dir);
    snprintf(path, sizeof path, "%s/node.log", parent);
    assert_int_equal(log_open(&(struct log_options){.level = LOG_INFO, .file = path}), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(parent), 0);
    assert_int_equal(rmdir(dir), 0);
}

/* Makes the test's file standard error. JOURNAL_STREAM names its inode plus `more`. */
static void start_as_unit(struct log_file *file, ino_t more)
{
    struct stat about;
    char stream[64];
    int fd = open(file->path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    assert_int_equal(fstat(fd, &about), 0);
    snprintf(stream, sizeof stream, "%ju:%ju", (uintmax_t)about.st_dev,
             (uintmax_t)(about.st_ino + more));
    assert_int_equal(setenv("JOURNAL_STREAM", stream, 1), 0);
    int saved = dup(STDERR_FILENO);
    dup2(fd, STDERR_FILENO);
    int rv = log_open(&(struct log_options){.level = LOG_INFO, .node = "tea-3"});
    log_info("cluster", "members=%d", 3);
    dup2(saved, STDERR_FILENO);
    close(saved);
    close(fd);
    unsetenv("JOURNAL_STREAM");
    assert_int_equal(rv, 0);
}

static void the_journal_is_recognised_by_its_stream(void **state)
{
    struct log_file *file = *state;
    start_as_unit(file, 0);
    assert_int_equal(strncmp(content(file), "<6>", 3), 0);
}

static void an_inherited_variable_is_not_mistaken_for_the_journal(void **state)
{
    struct log_file *file = *state;
    start_as_unit(file, 1);
    assert_int_equal(strncmp(content(file), "{\"ts\":", 6), 0);
}

static bool is_disk_low;

/* Replaces libc's function for the whole test program. Only the log's own file is asked for. */
int fstatfs(int fildes, struct statfs *buf)
{
    (void)fildes;
    int rv = statfs("/tmp", buf);
    buf->f_bavail = is_disk_low ? 1 : DISK_FREE_LOW;
    return rv;
}

static void a_log_pauses_before_it_fills_a_nodes_disk(void **state)
{
    const struct log_file *file = *state;
    struct stat low, after;
    start(file, LOG_TEXT);
    reserve_keep_for_history(file->path, 0);
    is_disk_low = true;
    for (int i = 0; i < 4000; i++)
        log_each("long", "text=%0500d", i);
    is_disk_low = false;
    assert_int_equal(stat(file->path, &low), 0);
    assert_in_range(low.st_size, 1024 * 1024, 1025 * 1024);
    log_each("again", "line=1");
    assert_int_equal(stat(file->path, &after), 0);
    assert_true(after.st_size > low.st_size);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_file, remove_file)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_fact_is_one_line_of_text),
        TEST(a_fact_is_one_object_of_json),
        TEST(a_quoted_sentence_can_have_quotes),
        TEST(no_value_breaks_the_json),
        TEST(a_very_long_line_is_cut_and_stays_json),
        TEST(repeated_lines_are_counted_instead_of_written),
        TEST(reopening_after_a_rename_writes_a_new_file),
        TEST(the_journal_is_recognised_by_its_stream),
        TEST(an_inherited_variable_is_not_mistaken_for_the_journal),
        TEST(a_log_pauses_before_it_fills_a_nodes_disk),
        cmocka_unit_test(a_missing_directory_is_created),
        cmocka_unit_test(quoted_text_fits_and_is_closed),
        cmocka_unit_test(a_log_that_cannot_be_opened_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
