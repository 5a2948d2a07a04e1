/* Long texts as several messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/text.h"
#include "chat/messages/split.h"

enum { MAX = 32 };

/* `expected` has "|" after each message. */
static void assert_split(const char *text, const char *expected)
{
    struct split split = {.rest = slice_from(text)};
    struct buf scratch, all;
    buf_init(&scratch, (size_t)4 * MAX);
    buf_init(&all, 4096);
    for (struct slice message; (message = split_next(&split, MAX, &scratch)).len > 0;) {
        assert_in_range(text_code_points(message), 1, MAX);
        buf_add(&all, message);
        buf_add_char(&all, '|');
    }
    buf_add_char(&all, '\0');
    assert_string_equal(all.at, expected);
    buf_close(&all);
    buf_close(&scratch);
}

#define TEN "123456789\n"

static void code_is_closed_and_opened_again(void **state)
{
    (void)state;
    assert_split("```\n" TEN TEN TEN TEN TEN "```\nend",
                 "```\n" TEN TEN "```|```\n" TEN TEN "```|```\n" TEN "```\nend|");
    assert_split("```åååååååååååååååååååååååååååååå```",
                 "```ååååååååååååååååååååååååå\n```|```\nååååå```|");
}

static void code_keeps_its_language(void **state)
{
    (void)state;
    assert_split("```sh\n" TEN TEN TEN TEN TEN "```",
                 "```sh\n" TEN TEN "```|```sh\n" TEN TEN "```|```sh\n" TEN "```|");
    assert_split("```sh\n" TEN TEN "a\nb\nc\n```\n```\n" TEN TEN TEN "```",
                 "```sh\n" TEN TEN "a\n```|```sh\nb\nc\n```\n```\n" TEN "```|```\n" TEN TEN "```|");
    assert_split("```kt\n" TEN TEN TEN "```", "```kt\n" TEN TEN "```|```kt\n" TEN "```|");
    assert_split("```ls\n" TEN TEN TEN "```", "```ls\n" TEN TEN "```|```\n" TEN "```|");
    assert_split(TEN TEN "```sh\n" TEN "```", TEN TEN "|```sh\n" TEN "```|");
}

static void no_block_is_empty(void **state)
{
    (void)state;
    assert_split(TEN TEN "```\n" TEN "```", TEN TEN "|```\n" TEN "```|");
    assert_split("```\n" TEN TEN "123\n\n```\nend", "```\n" TEN TEN "123\n```|end|");
}

static void other_text_gets_no_fences(void **state)
{
    (void)state;
    assert_split("```\n" TEN TEN TEN, "```\n" TEN TEN "|" TEN "|");
    assert_split("```a```\n" TEN TEN TEN, "```a```\n" TEN TEN "|" TEN "|");
}

#define QUOTED "> 1234567\n"
#define FENCE  "> ```\n"

static void quoted_code_stays_quoted_code(void **state)
{
    (void)state;
    assert_split(FENCE QUOTED QUOTED QUOTED FENCE "end",
                 FENCE QUOTED QUOTED "> ```|" FENCE QUOTED FENCE "end|");
    assert_split("> ```kt\n" QUOTED QUOTED "> ```",
                 "> ```kt\n" QUOTED "> ```|> ```kt\n" QUOTED "> ```|");
    assert_split(FENCE "> abcdefghijklmnopqrstuvwxyz\n> ```",
                 FENCE "> abcdefghijklmnopqr\n> ```|" FENCE "> stuvwxyz\n> ```|");
    assert_split(QUOTED QUOTED FENCE QUOTED FENCE, QUOTED QUOTED "|" FENCE QUOTED FENCE "|");
    assert_split(FENCE QUOTED QUOTED ">\n" FENCE "end", FENCE QUOTED QUOTED "> ```|end|");
    assert_split("```\n" QUOTED QUOTED QUOTED "```",
                 "```\n" QUOTED QUOTED "```|```\n" QUOTED "```|");
}

#define WORDS "abcd efgh ijkl mnop qrst uvwx "

static void a_quoted_line_stays_quoted(void **state)
{
    (void)state;
    assert_split("> " WORDS WORDS "end\nmine", "> " WORDS "|> " WORDS "|> end\nmine|");
    assert_split("a " WORDS "> " WORDS "end", "a " WORDS "|> " WORDS "|end|");
}

#define HEAD "|a\n|-\n"
#define ROW  "|12345678\n"

static void a_table_gets_its_head_again(void **state)
{
    (void)state;
    assert_split(HEAD ROW ROW ROW ROW ROW "end\n" TEN,
                 HEAD ROW ROW "|" HEAD ROW ROW "|" HEAD ROW "end\n" TEN "|");
    assert_split(HEAD ROW ROW TEN, HEAD ROW ROW "|" TEN "|");
    assert_split(TEN TEN "123456\n" HEAD ROW, TEN TEN "123456\n|" HEAD ROW "|");
    assert_split(TEN TEN HEAD ROW, TEN TEN "|" HEAD ROW "|");
    assert_split(ROW "|--------\n" ROW ROW, ROW "|--------\n" ROW "|" ROW "|");
    assert_split(ROW ROW ROW ROW, ROW ROW ROW "|" ROW "|");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(quoted_code_stays_quoted_code),
                                       cmocka_unit_test(a_quoted_line_stays_quoted),
                                       cmocka_unit_test(code_is_closed_and_opened_again),
                                       cmocka_unit_test(code_keeps_its_language),
                                       cmocka_unit_test(no_block_is_empty),
                                       cmocka_unit_test(a_table_gets_its_head_again),
                                       cmocka_unit_test(other_text_gets_no_fences)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
