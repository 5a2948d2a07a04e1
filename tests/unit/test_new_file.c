#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/new_file.h"

enum { NOBODY = 65534 };

struct place { /* a directory, and the path of a file in it */
    char dir[64], path[96], partial[112], other[96];
    char *said;
    size_t said_len;
    struct cli cli;
    struct new_file file;
};

static int setup(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    *state = place;
    snprintf(place->dir, sizeof place->dir, "/tmp/livetea-new-XXXXXX");
    assert_non_null(mkdtemp(place->dir));
    snprintf(place->path, sizeof place->path, "%s/tea.bak", place->dir);
    snprintf(place->partial, sizeof place->partial, "%s.partial", place->path);
    snprintf(place->other, sizeof place->other, "%s/other", place->dir);
    place->cli = (struct cli){.out = stdout, .err = open_memstream(&place->said, &place->said_len)};
    place->file = (struct new_file){
        .cli = &place->cli, .command = "backup", .path = place->path, .way_out = "take another"};
    return 0;
}

static int teardown(void **state)
{
    struct place *place = *state;
    fclose(place->cli.err);
    free(place->said);
    unlink(place->path);
    unlink(place->partial);
    unlink(place->other);
    int rv = rmdir(place->dir); /* fails if other files are left */
    free(place);
    return rv;
}

static void put(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void assert_holds(const char *path, const char *text)
{
    char found[64] = "";
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    size_t len = fread(found, 1, sizeof found - 1, file);
    fclose(file);
    assert_int_equal(len, strlen(text));
    assert_string_equal(found, text);
}

static void assert_said(struct place *place, const char *words)
{
    fflush(place->cli.err);
    assert_non_null(strstr(place->said, words));
}

/* A file of another user, readable for all, with a second name. */
static void an_old_file_is_replaced_not_reused(void **state)
{
    struct place *place = *state;
    struct stat about;
    put(place->partial, "old");
    assert_int_equal(chmod(place->partial, 0666), 0);
    if (geteuid() == 0) assert_int_equal(chown(place->partial, NOBODY, NOBODY), 0);
    assert_int_equal(link(place->partial, place->other), 0);

    assert_int_equal(new_file_open(&place->file), 0);
    assert_int_equal(new_file_write(&place->file, slice_of("secret")), 0);
    assert_int_equal(new_file_close(&place->file, 0), 0);
    assert_int_equal(stat(place->path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
    assert_int_equal(about.st_uid, geteuid());
    assert_holds(place->path, "secret");
    assert_holds(place->other, "old");
}

static void a_link_is_replaced_not_followed(void **state)
{
    struct place *place = *state;
    put(place->other, "other");
    assert_int_equal(symlink(place->other, place->partial), 0);
    assert_int_equal(new_file_open(&place->file), CLI_REJECTED);
    assert_said(place, "tea.bak.partial is not a regular file, so it is not replaced");
    assert_holds(place->other, "other");
}

static void the_second_writer_of_a_file_gives_up(void **state)
{
    struct place *place = *state;
    struct new_file second = place->file;
    assert_int_equal(new_file_open(&place->file), 0);
    assert_int_equal(new_file_open(&second), CLI_REJECTED);
    assert_said(place, "tea.bak.partial is being written by another backup");
    assert_int_equal(new_file_write(&place->file, slice_of("first")), 0);
    assert_int_equal(new_file_close(&place->file, 0), 0);
    assert_holds(place->path, "first");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(an_old_file_is_replaced_not_reused),
        TEST(a_link_is_replaced_not_followed),
        TEST(the_second_writer_of_a_file_gives_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
