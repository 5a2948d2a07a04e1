/* Web Push without a connection: encryption, the allowed services, subscriptions, quiet hours. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "account_fixture.h"
#include "base/crypto.h"
#include "push/crypto.h"
#include "push/sender.h"
#include "push/services.h"

static void decode(uint8_t *out, size_t size, const char *base64url)
{
    struct buf bytes;
    buf_init(&bytes, 256);
    assert_true(crypto_base64url_decode(&bytes, slice_from(base64url)));
    assert_int_equal(bytes.len, size);
    memcpy(out, bytes.at, size);
    buf_close(&bytes);
}

/* The values are those of RFC 8291, section 5 and appendix A. */
static void encryption_gives_the_example_of_the_rfc(void **state)
{
    const struct slice text = slice_of("When I grow up, I want to be a watermelon");
    struct subscription to;
    struct push_once once;
    struct buf out;
    uint8_t expected[144];
    (void)state;
    decode(
        to.key, sizeof to.key,
        "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4");
    decode(to.auth, sizeof to.auth, "BTBZMqHH6r4Tts7J_aSIgg");
    decode(once.private, sizeof once.private, "yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw");
    decode(once.salt, sizeof once.salt, "DGv6ra1nlYgDCS1FRnbzlw");
    decode(
        expected, sizeof expected,
        "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmY"
        "WAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexS"
        "gSxsj_Qulcy4a-fN");
    buf_init(&out, text.len + PUSH_OVERHEAD);
    assert_true(push_encrypt(&out, text, &to, &once));
    assert_int_equal(out.len, sizeof expected);
    assert_memory_equal(out.at, expected, sizeof expected);

    buf_reset(&out);
    assert_false(
        push_encrypt(&out, slice_of("One byte longer than the text of the RFC.."), &to, &once));
    buf_reset(&out);
    to.key[40] ^= 1; /* off the curve */
    assert_false(push_key_is_valid(to.key));
    assert_false(push_encrypt(&out, text, &to, &once));
    buf_close(&out);
}

static void only_numbers_below_the_order_are_private_keys(void **state)
{
    uint8_t private[PUSH_PRIVATE_SIZE] = {0}, public[PUSH_PUBLIC_SIZE];
    (void)state;
    assert_false(push_key_public(public, private));
    memset(private, 0xff, sizeof private);
    assert_false(push_key_public(public, private));
    push_key_make(private);
    assert_true(push_key_public(public, private));
    assert_true(push_key_is_valid(public));
}

static void only_listed_services_are_found(void **state)
{
    static const char hosts[] = "fcm.example.com *.push.example.org http://127.0.0.1:4000";
    static const char *const refused[] = {"",
                                          "https://fcm.example.com",
                                          "http://fcm.example.com/a",
                                          "https://fcm.example.com:8443/a",
                                          "https://fcm.example.com./a",
                                          "https://a.fcm.example.com/a",
                                          "https://fcm.example.com.other.test/a",
                                          "https://fcm.example.com@other.test/a",
                                          "https://other.test\\@fcm.example.com/a",
                                          "https://other.test?.push.example.org/a",
                                          "https://other.test#.push.example.org/a",
                                          "https://other.test:1.push.example.org/a",
                                          "https://other.test%2f.push.example.org/a",
                                          "https://other.test/.push.example.org/a",
                                          "https://push.example.org/a",
                                          "https://.push.example.org/a",
                                          "https://apush.example.org/a",
                                          "https://fcm.example.com/a b",
                                          "https://fcm.example.com/a\r\nHost: other.test",
                                          "https://fcm.example.com/a#b",
                                          "https://127.0.0.1:4000/a",
                                          "http://127.0.0.1:40000/a",
                                          "http://127.0.0.1:4000@other.test/a",
                                          "file:///fcm.example.com/a"};
    struct push_service service;
    (void)state;
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++)
        if (push_service_find(&service, slice_from(hosts), slice_from(refused[i])))
            fail_msg("found: %s", refused[i]);
    assert_true(push_service_find(&service, slice_from(hosts),
                                  slice_of("https://web.eu.push.example.org/w/?token=A%2b/b=")));
    assert_true(service.place == 1 && service.is_public_only);
    assert_true(slice_is(service.origin, "https://web.eu.push.example.org"));
    assert_true(push_service_find(&service, slice_from(hosts), slice_of("http://127.0.0.1:4000/")));
    assert_true(service.place == 2 && !service.is_public_only);
    assert_false(push_service_find(&service, slice_of("none"), slice_of("https://none/a")));
}

static void settings_are_checked(void **state)
{
    static const char *const contacts[] = {"admin@example.com",          "mailto:admin",
                                           "mailto:admin@localhost",     "mailto:",
                                           "http://example.com",         "https://localhost:4000",
                                           "https://tea.localhost/",     "https://127.0.0.1",
                                           "mailto:a@tea.invalid",       "https://tea.Internal.",
                                           "https://tea.home.arpa",      "https://10.0.0.5",
                                           "https://192.168.1.2:8443/x", "https://[fd00::1]"};
    static const char *const hosts[] = {"*",
                                        "*.",
                                        "Example.com",
                                        "example.com:443",
                                        "https://example.com/",
                                        "a b c d e f g h i j k l m n o p q"};
    (void)state;
    for (size_t i = 0; i < sizeof contacts / sizeof *contacts; i++)
        assert_true(push_contact_problem(slice_from(contacts[i])) != NULL ||
                    push_contact_warning(slice_from(contacts[i])) != NULL);
    assert_null(push_contact_warning(slice_of("mailto:admin@example.com")));
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++)
        assert_non_null(push_hosts_problem(slice_from(hosts[i])));
    assert_null(push_contact_problem(slice_of("mailto:admin@example.com")));
    assert_null(push_contact_problem(slice_of("https://chat.example.com:8443")));
    assert_null(push_hosts_problem(slice_of("*.example.com example.org https://[::1]:8443")));
}

static void attempts_go_on_for_most_of_the_hour(void **state)
{
    enum { TIMEOUT_MS = 10 * 1000 };
    uint64_t total_ms = 0;
    size_t attempts = 1;
    (void)state;
    for (; sender_backoff_ms(attempts) > 0; attempts++) {
        assert_in_range(sender_backoff_ms(attempts), 2000, 5 * 60 * 1000);
        total_ms += sender_backoff_ms(attempts);
    }
    /* A later attempt would be dropped as too old, and not count as failed. */
    assert_in_range(total_ms, 45 * 60 * 1000, PUSH_AGE_MAX_MS - attempts * TIMEOUT_MS);
}

static bool is_quiet(const struct zones *zones, const char *text, int64_t day, int hour, int minute)
{
    struct notify_choices choices;
    assert_true(notify_choices_read(&choices, slice_from(text)));
    return notify_is_quiet(&choices, 0, zones,
                           day * DAY_IN_MS + (hour * 60 + minute) * INT64_C(60000));
}

static void quiet_hours_follow_the_local_clock(void **state)
{
    enum { JANUARY = 20454, JULY = 20635 }; /* days of 2026 since 1970 */
    static const char night[] = "1320 420 show Europe/Oslo", noon[] = "720 780 hide UTC";
    struct zones *zones;
    (void)state;
    assert_int_equal(zones_load(&zones, NULL, NULL), 0);
    assert_false(is_quiet(zones, night, JANUARY, 20, 59));
    assert_true(is_quiet(zones, night, JANUARY, 21, 0));
    assert_true(is_quiet(zones, night, JANUARY, 5, 59));
    assert_false(is_quiet(zones, night, JANUARY, 6, 0));
    assert_true(is_quiet(zones, night, JULY, 20, 0));
    assert_false(is_quiet(zones, night, JULY, 5, 0));
    assert_true(is_quiet(zones, noon, JULY, 12, 30));
    assert_false(is_quiet(zones, noon, JULY, 13, 0));
    assert_false(is_quiet(zones, "0 0 show UTC", JULY, 0, 0));
    zones_free(zones);
}

static void quiet_days_join_the_nights_around_them(void **state)
{
    /* Friday, 27 March 2026. Oslo's summer time begins on that Sunday. */
    const int64_t hour = DAY_IN_MS / 24, friday = 20539 * DAY_IN_MS;
    struct account account = {.choices.zone = "Europe/Oslo", .quiet_days = 1 << 5 | 1 << 6};
    struct zones *zones;
    (void)state;
    assert_int_equal(zones_load(&zones, NULL, NULL), 0);
    for (int at = 0; at < 7 * 24; at++)
        assert_int_equal(account_is_quiet(&account, zones, friday + at * hour),
                         at >= 23 && at < 48 + 22);
    account.choices.quiet_from = 22 * 60;
    account.choices.quiet_until = 7 * 60;
    for (int at = 12; at < 72 + 12; at++)
        assert_int_equal(account_is_quiet(&account, zones, friday + at * hour),
                         at >= 21 && at < 72 + 5);
    zones_free(zones);
}

static uint64_t subscribe(struct fixture *fixture, unsigned person, uint64_t session)
{
    return must_act(fixture, person, EVENT_PUSH_SUBSCRIBED, person, subscription_body(session));
}

static bool has(const struct fixture *fixture, uint64_t subscription)
{
    return account_subscriber(account_of_person(&fixture->chat, OLA), subscription) != NULL;
}

static void a_subscription_belongs_to_one_session(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    uint64_t phone = sign_in(fixture, OLA, "Safari"), desk = sign_in(fixture, OLA, "Firefox");
    assert_int_equal(act(fixture, KARI, EVENT_PUSH_SUBSCRIBED, OLA, subscription_body(phone)),
                     CHAT_FORBIDDEN);
    assert_int_equal(act(fixture, KARI, EVENT_PUSH_SUBSCRIBED, KARI, subscription_body(phone)),
                     CHAT_NO_CREDENTIAL);
    uint64_t first = subscribe(fixture, OLA, phone), other = subscribe(fixture, OLA, desk);
    uint64_t second = subscribe(fixture, OLA, phone);
    assert_true(!has(fixture, first) && has(fixture, second));
    /* A late 410 for the old endpoint must not end the new one. */
    assert_int_equal(act(fixture, OPERATOR, EVENT_PUSH_ENDED, OLA, body_of("%d", (int)first)),
                     CHAT_NO_CREDENTIAL);
    must_act(fixture, OPERATOR, EVENT_PUSH_ENDED, OLA, body_of("%d", (int)second));
    assert_true(!has(fixture, second) && has(fixture, other));
    must_act(fixture, OLA, EVENT_CREDENTIAL_ENDED, OLA, body_of("%d", (int)desk));
    assert_false(has(fixture, other));
}

static void the_first_key_stays(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    assert_null(accounts_push_key(fixture->chat.accounts));
    assert_int_equal(act(fixture, KARI, EVENT_PUSH_KEY_MADE, OPERATOR, body_of("%064d", 3)),
                     CHAT_FORBIDDEN);
    must_act(fixture, OPERATOR, EVENT_PUSH_KEY_MADE, OPERATOR, body_of("%064d", 1));
    assert_int_equal(act(fixture, OPERATOR, EVENT_PUSH_KEY_MADE, OPERATOR, body_of("%064d", 2)),
                     CHAT_PUSH_KEY_EXISTS);
    assert_int_equal(accounts_push_key(fixture->chat.accounts)[PUSH_PRIVATE_SIZE - 1], 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(encryption_gives_the_example_of_the_rfc),
        cmocka_unit_test(only_numbers_below_the_order_are_private_keys),
        cmocka_unit_test(only_listed_services_are_found),
        cmocka_unit_test(settings_are_checked),
        cmocka_unit_test(attempts_go_on_for_most_of_the_hour),
        cmocka_unit_test(quiet_hours_follow_the_local_clock),
        cmocka_unit_test(quiet_days_join_the_nights_around_them),
        STORE_TEST(a_subscription_belongs_to_one_session),
        STORE_TEST(the_first_key_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
