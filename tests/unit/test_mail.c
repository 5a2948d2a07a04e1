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
        if (strstr(outcome.message.text, wanted) == NULL) fail_msg("%s", outcome.message.text);
        return;
    }
    LOCAL_BUF(found, sizeof addresses + 1);
    for (size_t i = 0; i < list.count; i++)
        buf_printf(&found, "%s ", addresses[i]);
    buf_add_char(&found, '\0');
    assert_string_equal(found.at, wanted);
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
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
