#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "chat/accounts/address_list.h"
#include "mail/mail.h"

/* Uses `text` as the sender's name, the subject and the body. */
static bool encodes_with(const char *text, const char *unsubscribe, const char *wanted)
{
    LOCAL_BUF(out, MAIL_BODY_MAX);
    struct mail *mail = mail_new("kari@example.test", 0);
    buf_add(&mail->subject, slice_from(text));
    buf_add(&mail->body, slice_from(text));
    buf_add(&mail->unsubscribe, slice_from(unsubscribe));
    mail_encode(&out, mail, "tea@example.test", slice_from(text));
    mail_free(mail);
    for (struct slice rest = buf_slice(&out); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        assert_in_range(line.len, 1, 77);
        assert_int_equal(slice_find(line, '\r'), line.len - 1);
    }
    return slice_contains(buf_slice(&out), wanted);
}

static void only_safe_text_stays_unencoded(void **state)
{
    (void)state;
    assert_true(encodes_with("Tea, Inc.", "", "From: \"Tea, Inc.\"\r\n"));
    assert_true(encodes_with("\"Tea\"", "", "Subject: \"Tea\"\r\n"));
    assert_true(encodes_with("\"Tea\"", "", "From: =?UTF-8?B?"));
    assert_true(encodes_with("=?x?=", "", "Subject: =?UTF-8?B?"));
    assert_true(encodes_with("a\r\nBcc: b", "", "Subject: =?UTF-8?B?YSAgQmNjOiBi?=\r\n"));
}

static void a_long_subject_is_cut_and_folded(void **state)
{
    (void)state;
    char text[2 * MAIL_HEADER_MAX] = "";
    memset(text, 'a', sizeof text - 1);
    assert_true(encodes_with(text, "", "\r\n =?UTF-8?B?YWFh?=\r\nDate: "));
}

static void one_click_needs_https(void **state)
{
    (void)state;
    assert_true(encodes_with("a", "https://tea.test/u", "List-Unsubscribe-Post:"));
    assert_false(encodes_with("a", "http://tea.test/u", "List-Unsubscribe-Post:"));
    assert_true(encodes_with("a", "http://tea.test/u", "List-Unsubscribe: <http://tea.test/u>"));
}

/* `wanted` is the addresses with a blank after each, or a part of the error. */
static void assert_list(const char *text, bool is_for_guests, const char *wanted)
{
    char addresses[4][EMAIL_MAX + 1];
    struct address_list list = {
        .addresses = addresses, .capacity = 4, .is_for_guests = is_for_guests};
    struct outcome outcome = address_list_read(&list, slice_from(text), 0);
    if (outcome.status != 0) {
        if (strstr(outcome.message.text, wanted) == NULL)
            fail_msg("%s\n%s", text, outcome.message.text);
        return;
    }
    LOCAL_BUF(found, sizeof addresses + 1);
    for (size_t i = 0; i < list.count; i++)
        buf_printf(&found, "%s ", addresses[i]);
    buf_add_char(&found, '\0');
    if (strcmp(found.at, wanted) != 0) fail_msg("%s\ngives %s, not %s", text, found.at, wanted);
}

static void a_list_skips_comments_urls_and_lone_signs(void **state)
{
    (void)state;
    assert_list(" # bob@x.no has left\nann@x.no", false, "ann@x.no ");
    assert_list("Ann,https://medium.com/@ann.lee,ann@x.no,medium.com/@ann.lee", false, "ann@x.no ");
    assert_list("ftp://bob@x.no/a https://x.no/?to=bob@x.no mailto:ann@x.no https:", false,
                "ann@x.no ");
    assert_list("Designer @ Acme\t@ann\tsales/ann@x.no", false, "sales/ann@x.no ");
}

static void an_error_names_its_line(void **state)
{
    (void)state;
    assert_list("a@x.no\r\n\r\nAnn,@ann.lee,ann@x.no", false, "line 3, “@ann.lee” is not a valid");
    assert_list("a@x.no\rb@x", false, "line 2, “b@x” is not a valid");
    assert_list("kari@bücher.example", false, "line 1, write the domain of “kari@bücher.example”");
    assert_list("åse@bücher.example", false, "is not a valid");
    assert_list("kari@xn--bcher-kva.example", false, "kari@xn--bcher-kva.example ");
}

static void slacks_list_is_refused_unless_all_are_to_be_invited(void **state)
{
    (void)state;
    assert_list("username,email,status\nann,a@x.no,Member\nbob,b@x.no,Deactivated", false,
                "line 3 says “Deactivated”");
    assert_list("\"bob\";\"b@x.no\";\"Deactivated\"", true, "line 1 says “Deactivated”");
    assert_list("ci\tci@x.no\tBot", true, "line 1 says “Bot”");
    assert_list("Jan,Bot,jan@x.no", false, "jan@x.no ");
    assert_list("eva,e@x.no,Single-Channel Guest", false, "says “Single-Channel Guest”");
    assert_list("eva,e@x.no,Multi-Channel Guest", true, "e@x.no ");
}

static void a_table_has_one_column_of_addresses(void **state)
{
    (void)state;
    assert_list("Name,Email,Private email\n\"Lee, Ann\",a@x.no,\nBob,,b@y.no", false,
                "line 3, “b@y.no” is in a second column");
    assert_list("Our team\nEmail;Emergency contact\na@x.no;mum@y.no", false, "second column");
    /* A saved file has lost the tabs at the ends of its lines. */
    assert_list("Name\tEmail\tPrivate\tNote\nAnn\ta@x.no\tann@y.no", false, "second column");
    assert_list("Email\tPrivate\na@x.no\n\tb@y.no", false, "second column");
    assert_list("Name\tEmail\nAnn\ta@x.no\tann@y.no", false, "second column");
    assert_list("Login\tEmail\nA@x.no\ta@x.no\nb@x.no\tb@x.no", false, "a@x.no b@x.no ");
    assert_list("Hi, please invite:\na@x.no, b@x.no", false, "a@x.no b@x.no ");
    assert_list("a@x.no, b@x.no\nc@x.no, d@x.no", false, "a@x.no b@x.no c@x.no d@x.no ");
}

static void a_cell_in_the_column_of_addresses_is_empty_or_one_address(void **state)
{
    (void)state;
    assert_list("name,email\r\nKari,\"kari.\r\nmoe@x.no\"", false,
                "line 2, “kari. moe@x.no” is not one");
    assert_list("email\na@x.no\nwork@x.no ::: private@y.no", false, "line 3, “work@x.no :::");
    assert_list("email\nkari,moe@x.no", false, "“kari,moe@x.no” is not one");
    assert_list("Name,Email\nIsmail,mail.x.no\nAnn,a@x.no", false, "line 2, “mail.x.no” is not");
    assert_list("Email,Name\na@x.no,Ann\nper.x.no", false, "line 3, “per.x.no” is not");
    assert_list("Navn;Kontakt\nAnn;a@x.no\nPer;per.x.no", false, "line 3, “per.x.no” is not");
    assert_list("Kari\t\"kari.\nmoe@x.no\"", false, "line 1, “kari. moe@x.no” is not");
    assert_list("Name,Email\nAnn,Ann Lee <a@x.no>\nBob,mailto:b@x.no\nPer,\u00a0\nTotal: 3", false,
                "a@x.no b@x.no ");
    assert_list("Here are the email addresses\nAnn a@x.no\nThanks", false, "a@x.no ");
    assert_list("# a \"note\na@x.no\n\"Bob\" <b@x.no>", false, "a@x.no b@x.no ");
}

/* ---- random tables ---- */

static uint64_t random_state;

static size_t draw(size_t below)
{
    random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (size_t)(random_state >> 33) % below;
}

#define PICK(choices) ((choices)[draw(sizeof(choices) / sizeof *(choices))])

struct sheet {
    struct buf text;
    char separator;
    const char *line_end;
    size_t columns, mail_column;
    size_t lines; /* that are complete */
};

/* Quotes the cell as a spreadsheet does: if it must, or always. */
static void add_cell(struct sheet *sheet, const char *cell)
{
    bool is_quoted =
        strpbrk(cell, "\"\n") != NULL || strchr(cell, sheet->separator) != NULL || draw(4) == 0;
    if (is_quoted) buf_add_char(&sheet->text, '"');
    for (; *cell != '\0'; cell++) {
        if (*cell == '"') buf_add_char(&sheet->text, '"');
        buf_add_char(&sheet->text, *cell);
        sheet->lines += *cell == '\n';
    }
    if (is_quoted) buf_add_char(&sheet->text, '"');
}

static void add_row(struct sheet *sheet, const char *mail_cell, bool has_titles)
{
    static const char *const others[] = {"",     "Ismail",       "Lee, Ann", "27\" screen",
                                         "@ann", "two\n# lines", "a; b\tc",  "https://x.no/@a.b"};
    for (size_t column = 0; column < sheet->columns; column++) {
        const char *other = has_titles ? "Name" : PICK(others);
        if (column > 0) buf_add_char(&sheet->text, sheet->separator);
        add_cell(sheet, column == sheet->mail_column ? mail_cell : other);
    }
    buf_add(&sheet->text, slice_from(sheet->line_end));
    sheet->lines++;
}

/* Makes a table with at least one address. `wanted` gets what assert_list expects. */
static void fill_sheet(struct sheet *sheet, struct buf *wanted)
{
    static const char *const titles[] = {"email", "E-Mail-Adresse", "Work email", "Эл. почта"};
    static const char *const good[] = {"a@x.no", "b@x.no"};
    static const char *const bad[] = {"kari.\nmoe@x.no", "w@x.no ::: p@x.no", "per.x.no", "-",
                                      "kari moe@x.no",   "kari,moe@x.no",     "@kari",    "n/a"};
    size_t count = 1 + draw(2), bad_place = draw(2) == 0 ? draw(count + 1) : SIZE_MAX;
    size_t bad_line = 0;
    if (draw(3) == 0) add_row(sheet, "Our team", true);
    add_row(sheet, PICK(titles), true);
    for (size_t i = 0; i <= count; i++) {
        if (draw(3) == 0) add_row(sheet, "", false);
        if (i == bad_place) {
            bad_line = sheet->lines + 1;
            add_row(sheet, PICK(bad), false);
        }
        if (i == count) break;
        add_row(sheet, good[i], false);
        buf_printf(wanted, "%s ", good[i]);
    }
    if (bad_line != 0) {
        buf_reset(wanted);
        buf_printf(wanted, "In line %zu, “", bad_line);
    }
    buf_add_char(wanted, '\0');
    buf_add_char(&sheet->text, '\0');
}

static void a_table_gives_exactly_its_addresses_or_names_its_bad_row(void **state)
{
    (void)state;
    static const char *const line_ends[] = {"\n", "\r\n", "\r"};
    for (uint64_t seed = 1; seed <= 3000; seed++) {
        random_state = seed;
        LOCAL_BUF(wanted, 100);
        struct sheet sheet = {.text.max = 4096, .separator = ",;\t"[draw(3)]};
        sheet.line_end = PICK(line_ends);
        sheet.columns = 1 + draw(4);
        sheet.mail_column = draw(sheet.columns);
        fill_sheet(&sheet, &wanted);
        assert_list(sheet.text.at, false, wanted.at);
        buf_close(&sheet.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_safe_text_stays_unencoded),
        cmocka_unit_test(a_long_subject_is_cut_and_folded),
        cmocka_unit_test(one_click_needs_https),
        cmocka_unit_test(a_list_skips_comments_urls_and_lone_signs),
        cmocka_unit_test(an_error_names_its_line),
        cmocka_unit_test(slacks_list_is_refused_unless_all_are_to_be_invited),
        cmocka_unit_test(a_table_has_one_column_of_addresses),
        cmocka_unit_test(a_cell_in_the_column_of_addresses_is_empty_or_one_address),
        cmocka_unit_test(a_table_gives_exactly_its_addresses_or_names_its_bad_row),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
