#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "base/text.h"
#include "base/unseen.h"

static struct slice point_text(char out[4], uint32_t point)
{
    if (point < 0x80) {
        out[0] = (char)point;
        return slice_make(out, 1);
    }
    size_t len = point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
    static const unsigned char heads[5] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = len; i-- > 1; point >>= 6)
        out[i] = (char)(0x80 | (point & 0x3f));
    out[0] = (char)(heads[len] | point);
    return slice_make(out, len);
}

static void every_code_point_except_surrogates_can_be_read_back(void **state)
{
    (void)state;
    for (uint32_t point = 1; point < 0x110400; point++) {
        char bytes[4];
        struct slice text = point_text(bytes, point);
        bool good = point < 0x110000 && (point < 0xd800 || point > 0xdfff);
        assert_true(text_valid(text) == good);
        struct slice rest = text;
        assert_int_equal(text_next(&rest), good ? point : 0xfffd);
        if (good) assert_int_equal(rest.len, 0);
        if (good) assert_int_equal(text_code_points(text), 1);
    }
}

static void invalid_utf8_is_rejected_at_every_position(void **state)
{
    (void)state;
    static const struct slice broken[] = {SLICE("\x80"),
                                          SLICE("\xc0\x80"),
                                          SLICE("\xc1\xbf"),
                                          SLICE("\xc3"),
                                          SLICE("\xe0\x9f\xbf"),
                                          SLICE("\xed\xa0\x80"),
                                          SLICE("\xe2\x82"),
                                          SLICE("\xf0\x8f\xbf\xbf"),
                                          SLICE("\xf4\x90\x80\x80"),
                                          SLICE("\xf5\x80\x80\x80"),
                                          SLICE("\xf0\x9f\x98"),
                                          SLICE("\xff"),
                                          SLICE("\xc3\x28")};
    for (size_t i = 0; i < sizeof broken / sizeof broken[0]; i++)
        for (size_t before = 0; before < 20; before++) {
            char bytes[40];
            memset(bytes, 'a', sizeof bytes);
            memcpy(bytes + before, broken[i].at, broken[i].len);
            assert_false(text_valid(slice_make(bytes, before + broken[i].len)));
            assert_false(text_valid(slice_make(bytes, sizeof bytes)));
        }
    assert_true(text_valid(slice_of("")));
    assert_true(
        text_valid(slice_of("gr\xc3\xbc\xc3\x9f dich \xf0\x9f\x8d\xb5, 12345678901234567")));
}

static void code_points_are_counted_and_cut_whole(void **state)
{
    (void)state;
    struct slice text = slice_of("a\xc3\xa9\xe2\x82\xac\xf0\x9f\x8d\xb5z, and more than eight");
    assert_int_equal(text_code_points(text), 5 + 21);
    assert_int_equal(text_prefix(text, 0), 0);
    assert_int_equal(text_prefix(text, 2), 3);
    assert_int_equal(text_prefix(text, 4), 10);
    assert_int_equal(text_prefix(text, 1000), text.len);
}

static void a_message_of_nothing_visible_is_blank(void **state)
{
    (void)state;
    assert_true(text_blank(slice_of("")));
    assert_true(text_blank(slice_of(" \t\n\xc2\xa0\xe3\x80\x80\xe2\x80\x8b\xef\xbb\xbf")));
    assert_false(text_blank(slice_of(" \xe2\x80\x8b.")));
    assert_false(text_blank(slice_of("\xf0\x9f\x8d\xb5")));
}

static void control_characters_except_newline_and_tab_are_found(void **state)
{
    (void)state;
    assert_false(text_has_controls(slice_of("a\n\tb \xc3\xa9 \xc2\xa0")));
    assert_true(text_has_controls(slice_of("a\0b")));
    assert_true(text_has_controls(slice_of("a\rb")));
    assert_true(text_has_controls(slice_of("\x7f")));
    assert_true(text_has_controls(slice_of("a\xc2\x85")));
    for (size_t place = 0; place < 20;
         place++) { /* also where the code checks eight bytes at once */
        for (int byte = 0; byte < 0x80; byte++) {
            char text[20];
            memset(text, place % 2 == 0 ? ' ' : '~', sizeof text);
            text[place] = (char)byte;
            bool is_control = (byte < 0x20 && byte != '\n' && byte != '\t') || byte == 0x7f;
            assert_int_equal(text_has_controls(slice_make(text, sizeof text)), is_control);
        }
    }
}

static void assert_name(struct slice raw, const char *expected)
{
    struct buf out;
    buf_init(&out, 1000);
    buf_add(&out, slice_of(">"));
    bool good = text_name(&out, raw);
    assert_true(good == (expected != NULL));
    assert_true(slice_is(slice_skip(buf_slice(&out), 1), expected == NULL ? "" : expected));
    buf_close(&out);
}

static void a_name_is_trimmed_and_composed_without_hidden_characters(void **state)
{
    (void)state;
    assert_name(slice_of("  Maja   Ola "), "Maja Ola");
    assert_name(slice_of("Jose\xcc\x81"), "Jos\xc3\xa9");
    assert_name(slice_of("\xe3\x80\x80x\xc2\xa0y"), "x y");
    assert_name(slice_of("   "), NULL);
    assert_name(slice_of(""), NULL);
    assert_name(slice_of("a\nb"), NULL);
    assert_name(slice_of("a\0b"), NULL);
    assert_name(slice_of("a\xe2\x80\xae"
                         "b"),
                NULL);                      /* right-to-left override */
    assert_name(slice_of("x\u0600"), NULL); /* Arabic number sign */
    assert_name(slice_of("\xff"), NULL);
    assert_name(slice_of("\xf0\x9f\x91\xa9\xe2\x80\x8d\xf0\x9f\x94\xac"),
                "\xf0\x9f\x91\xa9\xe2\x80\x8d\xf0\x9f\x94\xac");
    assert_name(slice_of("<b>&\"'"), "<b>&\"'"); /* escaped only when it is sent */
    assert_name(slice_of("1234567890123456789012345678901234567890"),
                "1234567890123456789012345678901234567890");
    assert_name(slice_of("12345678901234567890123456789012345678901"), NULL);
}

/* S-35 */
static void invisible_characters_make_no_other_name(void **state)
{
    (void)state;
    static const struct {
        const char *raw, *name;
    } left_out[] = {
        {"Maja\xef\xb8\x8f", "Maja"},
        {"Ma\xcd\x8fja", "Maja"},
        {"Maja\xe3\x85\xa4", "Maja"},
        {"Ma\xe2\x80\x8dja", "Maja"},
        {"Ma\xe2\x80\x8cja", "Maja"},
        {"Maja\xe2\xa0\x80", "Maja"},
        {"1\xef\xb8\x8f", "1"},
        {"\xf0\x9f\xab\x96\xef\xb8\x8f", "\xf0\x9f\xab\x96"},
        {"\xe2\x98\x85\xef\xb8\x8f", "\xe2\x98\x85"},
        {"e\xcd\x8f\xcc\x81", "\xc3\xa9"},
        {"\xda\xa9\xd8\xa7\xd8\xb1\xe2\x80\x8c\xd9\x87\xd8\xa7",
         "\xda\xa9\xd8\xa7\xd8\xb1\xd9\x87\xd8\xa7"},
        {"\xe0\xa4\xb0\xe0\xa4\xbe\xe0\xa4\xae\xe0\xa5\x8d\xe2\x80\x8c",
         "\xe0\xa4\xb0\xe0\xa4\xbe\xe0\xa4\xae\xe0\xa5\x8d"},
        {"Maja \xcd\x8f Ola", "Maja Ola"},
        {"Ma\u200bja", "Maja"},
        {"Maja\u00ad", "Maja"},
        {"\ufeffMaja", "Maja"},
        {"Ma\u180eja", "Maja"},
        {"\u2068Maja\u2069", "Maja"}, /* copied from a phone's contacts */
        {"\u05e9\u05e8\u05d4\u200f", "\u05e9\u05e8\u05d4"},
        {"\u0631\u0636\u0627\u200c\u0632\u0627\u062f\u0647", /* Persian, no effect */
         "\u0631\u0636\u0627\u0632\u0627\u062f\u0647"},
        {"\U0001f3f4\U000e0067\U000e0062\U000e007f", "\U0001f3f4"}, /* a flag of nowhere */
    };
    for (size_t i = 0; i < sizeof left_out / sizeof left_out[0]; i++)
        assert_name(slice_from(left_out[i].raw), left_out[i].name);
    assert_name(slice_of("\xe3\x85\xa4"), NULL);

    struct buf raw, name;
    buf_init(&raw, 100);
    buf_init(&name, 100);
    for (uint32_t point = 0x80; point < 0xe1000; point++) {
        char bytes[4];
        if (!unseen_is(point)) continue;
        buf_reset(&raw);
        buf_reset(&name);
        buf_add(&raw, slice_of("Ma"));
        buf_add(&raw, point_text(bytes, point));
        buf_add(&raw, slice_of("ja"));
        if (text_name(&name, buf_slice(&raw))) assert_true(slice_is(buf_slice(&name), "Maja"));
    }
    buf_close(&raw);
    buf_close(&name);
}

static void characters_that_scripts_and_emoji_need_stay_in_a_name(void **state)
{
    (void)state;
    static const char *const names[] = {
        "\xe2\x9d\xa4\xef\xb8\x8f",                                     /* a heart */
        "1\xef\xb8\x8f\xe2\x83\xa3",                                    /* a digit in a box */
        "\xf0\x9f\x8f\xb3\xef\xb8\x8f\xe2\x80\x8d\xf0\x9f\x8c\x88",     /* a flag of two emoji */
        "\xf0\x9f\x91\xa9\xf0\x9f\x8f\xbd\xe2\x80\x8d\xf0\x9f\x94\xac", /* a researcher */
        "\xd9\x85\xdb\x8c\xe2\x80\x8c\xd8\xae\xd9\x88\xd8\xa7\xd9\x87\xd9\x85",     /* Persian */
        "\xe0\xa4\x95\xe0\xa5\x8d\xe2\x80\x8d\xe0\xa4\xb7",                         /* Hindi */
        "\xe0\xb7\x81\xe0\xb7\x8a\xe2\x80\x8d\xe0\xb6\xbb\xe0\xb7\x93",             /* Sinhala */
        "\xe0\xa6\xb0\xe2\x80\x8d\xe0\xa7\x8d\xe0\xa6\xaf\xe0\xa6\xbe\xe0\xa6\xac", /* Bengali */
        "\xe0\xa4\x95\xe0\xa5\x8d\xe2\x80\x8c\xe0\xa4\xb7", /* Hindi, apart */
        "\u0639\u0644\u06cc\u200c\u0631\u0636\u0627",       /* Persian: Ali Reza */
        "\u0639\u0644\u06cc\u064e\u200c\u0631\u0636\u0627", /* the same with a vowel mark */
        "\u0686\u0646\u062f\u0631\u0627\u0628\u06be\u200c\u0628\u0627\u062e", /* Urdu */
        "\u0da0\u0db1\u0dca\u0daf\u0dca\u200d\u0dbb\u0dd2\u0d9a\u0dcf", /* Sinhala: Chandrika */
        "\u0d9a\u200d\u0dca\u0dc2",                   /* Sinhala, letters that touch */
        "\u0cb0\u200d\u0ccd\u0caf\u0cbe",             /* Kannada */
        "\u09f0\u200d\u09cd\u09af\u09be",             /* Assamese */
        "\u1834\u1822\u182e\u1821\u182d\u180e\u1821", /* Mongolian */
        "\U0001f468\u200d\U0001f469\u200d\U0001f467\u200d\U0001f466", /* a family */
        "\U0001f3f4\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f Kirsty",
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        assert_name(slice_from(names[i]), names[i]);
}

static void texts_look_the_same_without_invisible_characters(void **state)
{
    (void)state;
    assert_true(text_looks_same(slice_of("Ola\xef\xb8\x8f"), slice_of("O\xcd\x8fla")));
    assert_true(text_looks_same(slice_of(""), slice_of("\xe3\x85\xa4")));
    assert_false(text_looks_same(slice_of("Ola"), slice_of("Olaf")));
    assert_false(text_looks_same(slice_of("Olaf"), slice_of("Ola")));
    assert_false(text_looks_same(slice_of("Ola"), slice_of("ola")));
}

/* Making a name canonical twice must give the same name, for any neighbouring characters. */
static void names_of_any_neighbours_are_stable(void **state)
{
    (void)state;
    static const uint32_t points[] = {
        'a',    'e',    '1',    ' ',    0x301,  0x34f,  0x62f,   0x627,   0x653,   0x628,   0x6cc,
        0x915,  0x930,  0x94d,  0x9b0,  0x9cd,  0x9af,  0x200c,  0x200d,  0x20e3,  0x2764,  0x2800,
        0x2b1b, 0x3164, 0xfe0e, 0xfe0f, 0x1100, 0x1161, 0x115f,  0x1f3fd, 0x1f469, 0x1f52c, 0x64e,
        0xcb0,  0xccd,  0xd9a,  0xdca,  0x180e, 0x1820, 0x1f3f4, 0xe0067, 0x200f};
    struct buf raw, once, twice;
    uint32_t random = 35;
    buf_init(&raw, 100);
    buf_init(&once, 200);
    buf_init(&twice, 200);
    for (int round = 0; round < 50000; round++) {
        char bytes[4];
        buf_reset(&raw);
        buf_reset(&once);
        buf_reset(&twice);
        for (int i = 0; i < 7; i++) {
            random = random * 1664525 + 1013904223;
            uint32_t point = points[(random >> 16) % (sizeof points / sizeof points[0])];
            buf_add(&raw, point_text(bytes, point));
        }
        if (!text_name(&once, buf_slice(&raw))) continue;
        assert_true(text_name(&twice, buf_slice(&once)));
        assert_true(slice_equal(buf_slice(&once), buf_slice(&twice)));
    }
    buf_close(&raw);
    buf_close(&once);
    buf_close(&twice);
}

static void assert_room(struct slice raw, const char *expected)
{
    struct buf out;
    buf_init(&out, 1000);
    bool good = text_room(&out, raw);
    assert_true(good == (expected != NULL));
    assert_true(slice_is(buf_slice(&out), expected == NULL ? "" : expected));
    assert_false(text_room_lawful(slice_of("")));
    if (good) assert_true(text_room_lawful(buf_slice(&out)));
    buf_close(&out);
}

static void a_room_is_lower_case_without_blanks(void **state)
{
    (void)state;
    assert_room(slice_of("Green Tea"), "green-tea");
    assert_room(slice_of(" v1.2_x "), "v1.2_x");
    assert_room(slice_of("\xc3\x84pfel"), "\xc3\xa4pfel");
    assert_room(slice_of("A\xcc\x88"), "\xc3\xa4");
    assert_room(
        slice_of("\xe0\xa4\xb9\xe0\xa4\xbf\xe0\xa4\xa8\xe0\xa5\x8d\xe0\xa4\xa6\xe0\xa5\x80"),
        "\xe0\xa4\xb9\xe0\xa4\xbf\xe0\xa4\xa8\xe0\xa5\x8d\xe0\xa4\xa6\xe0\xa5\x80");
    assert_room(slice_of("\u06af\u0641\u062a\u200c\u0648\u06af\u0648"), /* Persian: conversation */
                "\u06af\u0641\u062a-\u0648\u06af\u0648");
    assert_room(slice_of("\u0dc1\u0dca\u200d\u0dbb\u0dd3"), "\u0dc1\u0dca\u0dbb\u0dd3");
    assert_room(slice_of(".."), NULL);
    assert_room(slice_of("-x"), NULL);
    assert_room(slice_of("a/b"), NULL);
    assert_room(slice_of("a%2f"), NULL);
    assert_room(slice_of("tea\xf0\x9f\x8d\xb5"), NULL);
    assert_room(slice_of("a\xe2\x80\xae"), NULL);
    assert_room(slice_of("a\0"), NULL);
    assert_room(slice_of(""), NULL);
    assert_room(slice_of("1234567890123456789012345678901234567890123456789012345678901234"),
                "1234567890123456789012345678901234567890123456789012345678901234");
    assert_room(slice_of("12345678901234567890123456789012345678901234567890123456789012345"),
                NULL);
}

/* Making a name canonical twice must give the same name, because apply and links rely on it. */
static void names_and_rooms_of_any_code_point_are_stable(void **state)
{
    (void)state;
    struct buf once;
    struct buf twice;
    buf_init(&once, 1000);
    buf_init(&twice, 1000);
    bool (*makers[])(struct buf *, struct slice) = {text_name, text_room};
    for (uint32_t point = 1; point < 0x20000; point += point < 0x3400 ? 1 : 5) {
        if (point >= 0xd800 && point <= 0xdfff) continue;
        char raw[12] = "a ";
        char bytes[4];
        struct slice text = point_text(bytes, point);
        memcpy(raw + 2, text.at, text.len);
        raw[2 + text.len] = 'B';
        for (size_t i = 0; i < 2; i++) {
            buf_reset(&once);
            buf_reset(&twice);
            if (!makers[i](&once, slice_make(raw, text.len + 3))) continue;
            assert_true(makers[i](&twice, buf_slice(&once)));
            assert_true(slice_equal(buf_slice(&once), buf_slice(&twice)));
            if (i == 1) assert_true(text_room_lawful(buf_slice(&once)));
        }
    }
    buf_close(&once);
    buf_close(&twice);
}

static void a_text_of_emoji_alone_is_recognised(void **state)
{
    (void)state;
    assert_true(text_only_emoji(slice_of("\xf0\x9f\x8d\xb5")));
    assert_true(
        text_only_emoji(slice_of("\xf0\x9f\x8d\xb5 \xe2\x98\x95 \xe2\x9d\xa4\xef\xb8\x8f")));
    assert_true(text_only_emoji(slice_of("\xf0\x9f\x87\xa9\xf0\x9f\x87\xaa")));
    assert_true(text_only_emoji(slice_of("1\xef\xb8\x8f\xe2\x83\xa3")));
    assert_true(text_only_emoji(slice_of("\xf0\x9f\x91\x8d\xf0\x9f\x8f\xbd")));
    assert_false(text_only_emoji(slice_of("1")));
    assert_false(text_only_emoji(slice_of("\xc2\xa9")));
    assert_false(text_only_emoji(slice_of("\xf0\x9f\x8d\xb5!")));
    assert_false(text_only_emoji(slice_of("   ")));
    assert_false(text_only_emoji(slice_of("\xe2\x98\x95\xe2\x98\x95\xe2\x98\x95\xe2\x98\x95")));
}

static void initials_follow_unicode(void **state)
{
    (void)state;
    struct buf out;
    buf_init(&out, 100);
    text_initials(&out, slice_of("\xc3\xa9mile"));
    text_initials(&out, slice_of("\xf0\x9f\x91\xa9\xe2\x80\x8d\xf0\x9f\x94\xac x"));
    text_initials(&out, slice_of(""));
    assert_true(slice_is(buf_slice(&out), "\xc3\x89\xf0\x9f\x91\xa9\xe2\x80\x8d\xf0\x9f\x94\xac"));
    buf_close(&out);
}

static void a_name_of_two_words_has_two_initials(void **state)
{
    static const struct {
        const char *name, *initials;
    } examples[] = {
        {"Maja", "M"},
        {"ola nordmann", "ON"},
        {"Ana de la Cruz", "AC"},
        {"Maja (she/her)", "M"},
        {"Kari \U0001f375", "K"},
        {"\U0001f375 Kari", "\U0001f375"},
        {"\u674e \u96f7", "\u674e\u96f7"},
        {"\u0baa\u0bbf\u0bb0\u0bbf\u0baf\u0bbe \u0bb0\u0bbe\u0b9c\u0bcd",
         "\u0baa\u0bbf\u0bb0\u0bbe"},
        {"\u05e9\u05e8\u05d4 \u05db\u05d4\u05df", "\u05e9\u05db"},
        /* otherwise the two letters would join */
        {"\u0645\u062d\u0645\u062f \u0639\u0644\u064a", "\u0645\u200c\u0639"},
        {"\u10e1\u10d0\u10da\u10dd\u10db\u10d4", "\u10e1"}, /* Georgian has no capitals in names */
    };
    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        struct buf out;
        buf_init(&out, 100);
        text_initials(&out, slice_from(examples[i].name));
        if (!slice_is(buf_slice(&out), examples[i].initials))
            fail_msg("%s has %.*s", examples[i].name, (int)out.len, out.at);
        buf_close(&out);
    }
}

static void percent_escapes_go_both_ways(void **state)
{
    (void)state;
    struct buf out;
    struct buf back;
    buf_init(&out, 2000);
    buf_init(&back, 2000);
    char all[256];
    for (size_t i = 0; i < sizeof all; i++)
        all[i] = (char)(unsigned char)i;
    text_escape_url(&out, slice_make(all, sizeof all));
    assert_true(text_unescape_url(&back, buf_slice(&out), true));
    assert_true(slice_equal(buf_slice(&back), slice_make(all, sizeof all)));

    buf_reset(&back);
    assert_true(text_unescape_url(&back, slice_of("a+b%20c"), true));
    assert_true(slice_is(buf_slice(&back), "a b c"));
    static const char *const bad[] = {"%", "x%2", "%zz", "%2z", "ab%"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_false(text_unescape_url(&back, slice_from(bad[i]), false));
        assert_true(slice_is(buf_slice(&back), "a b c"));
    }
    buf_close(&out);
    buf_close(&back);
}

static void words_are_distinguished_from_the_text_between_them(void **state)
{
    static const struct {
        const char *text;
        enum text_kind kind;
    } kinds[] = {
        {"a7\u00e9\u0416\u0634\u0301\u00b2", TEXT_LETTER},
        {"\u4f60\u306e\u30fc\ud55c\u0e01\u0e31", TEXT_DENSE},
        {" \n\t\u00a0\u3000\u2028", TEXT_BLANK},
        {"*_.\u3002\u060c\u201c\u20ac\U0001fad6\ufe0f\u200b", TEXT_SIGN},
    };
    (void)state;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        for (struct slice rest = slice_from(kinds[i].text); rest.len > 0;)
            assert_int_equal(text_kind(text_next(&rest)), kinds[i].kind);
    assert_int_equal(text_kind(0), TEXT_BLANK);
}

#define SCOTLAND "\U0001f3f4\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"

static void hidden_text_goes_and_emoji_stay(void **state)
{
    static const struct {
        const char *text, *shown, *as_piece; /* NULL: the same as the one before */
    } cases[] = {
        {"", NULL, NULL},
        {"\u2764\ufe0f \u00a9\ufe0e #\ufe0f\u20e3 \U0001f3f3\ufe0f\u200d\u26a7\ufe0f", NULL, NULL},
        {"\u845b\U000e0100 \u2269\ufe00 \u1820\u180b " SCOTLAND SCOTLAND, NULL, NULL},
        {"hi\U000e0001\U000e004f\U000e007f there\U000e0fff", "hi there", NULL},
        {"a\ufe0f \u044f\ufe01 \u2764\U000e0100 x\u180b", "a \u044f \u2764 x", NULL},
        {"\u2764\ufe0f\ufe0f\ufe01 \u845b\U000e0100\U000e0101", "\u2764\ufe0f \u845b\U000e0100",
         NULL},
        {"\u2764\ufe0f\u200d\ufe01\u200d\ufe02", "\u2764\ufe0f\u200d", NULL},
        {"a\u200b\u200c\u2062\u2064\u200b\u2062b", "a\u200b\u2062b", NULL},
        {"@\u2060\u200b\u200b\u200b\u034f@", "@\u2060\u034f@", NULL}, /* two escapes */
        {"a\u200d\u200c\u200db", "a\u200d\u200db", NULL},
        {"\u0644\u200d\u200c\u200d\u0627 \u0645\u06cc\u200c\u0631\u0648\u0645", NULL, NULL},
        {"\u0915\u094d\u200d\u0937 \u0dc1\u0dca\u200d\u0dbb \u0d28\u0d4d\u200c\u200d", NULL, NULL},
        {"\u1828\u180b\u180e\u1820 \u115f\u1160 \u05d0\u200f\u200e", NULL, NULL},
        {SCOTLAND "\U000e0041", SCOTLAND, NULL},
        {"\U0001f3f4\U000e006f\U000e006b\U000e007f", "\U0001f3f4", NULL},
        {"\U0001f3f4\U000e0067 ", "\U0001f3f4 ", NULL},
        {"\ufe0f\ufe0f!", "!", "\ufe0f!"},
        {"a \U0001f3f4\U000e0067", "a \U0001f3f4", "a \U0001f3f4\U000e0067"},
        {"\U000e0074\U000e007f!", "!", "\U000e0074\U000e007f!"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        LOCAL_BUF(scratch, 100);
        struct slice text = slice_from(cases[i].text);
        const char *shown = cases[i].shown != NULL ? cases[i].shown : cases[i].text;
        const char *as_piece = cases[i].as_piece != NULL ? cases[i].as_piece : shown;
        if (!slice_is(unseen_without_hidden(&scratch, text), shown)) fail_msg("text %zu", i);
        buf_reset(&scratch);
        buf_add(&scratch, text);
        unseen_drop_hidden_in_piece(&scratch, 0);
        if (!slice_is(buf_slice(&scratch), as_piece)) fail_msg("piece %zu", i);
    }
    LOCAL_BUF(unused, 100);
    struct slice invalid = slice_of("\xf3\xa0\U000e0041\x81\x81"); /* its rest would be a tag */
    assert_true(slice_equal(unseen_without_hidden(&unused, invalid), invalid));
}

static void no_invisible_character_stays_three_times(void **state)
{
    (void)state;
    for (uint32_t point = 0x80; point <= 0xe0fff; point++) {
        if (!unseen_is(point)) continue;
        LOCAL_BUF(text, 12);
        for (int i = 0; i < 3; i++)
            text_add_point(&text, point);
        unseen_drop_hidden(&text, 0);
        assert_int_equal(text_code_points(buf_slice(&text)), unseen_may_hide(point) ? 0 : 2);
    }
}

/* Appends the visible characters. Returns the length of the longest invisible run. */
static size_t add_visible(struct buf *out, struct slice text)
{
    size_t run = 0, longest = 0;
    while (text.len > 0) {
        uint32_t point = text_next(&text);
        run = unseen_is(point) ? run + 1 : 0;
        if (run == 0) text_add_point(out, point);
        if (run > longest) longest = run;
    }
    return longest;
}

static void any_text_keeps_what_shows_and_two_invisible_characters_in_a_row(void **state)
{
    static const uint32_t points[] = {'a',    '#',    0x915,  0x1820, 0x2764,  0x845b,  0x1f3f4,
                                      0xad,   0x34f,  0x61c,  0x180b, 0x200b,  0x200c,  0x200d,
                                      0x2062, 0x2064, 0x3164, 0xfe0f, 0x1d173, 0xe0067, 0xe0100};
    uint32_t random = 19;
    (void)state;
    for (int round = 0; round < 5000; round++) {
        LOCAL_BUF(text, 100);
        LOCAL_BUF(before, 100);
        LOCAL_BUF(after, 100);
        LOCAL_BUF(again, 100);
        for (int i = 0; i < round % 25; i++) {
            random = random * 1664525 + 1013904223;
            text_add_point(&text, points[(random >> 16) % (sizeof points / sizeof *points)]);
        }
        (void)add_visible(&before, buf_slice(&text));
        unseen_drop_hidden(&text, 0);
        struct slice shown = buf_slice(&text);
        assert_true(text_valid(shown));
        assert_in_range(add_visible(&after, shown), 0, 2);
        assert_true(slice_equal(buf_slice(&before), buf_slice(&after)));
        assert_true(slice_equal(unseen_without_hidden(&again, shown), shown));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_code_point_except_surrogates_can_be_read_back),
        cmocka_unit_test(invalid_utf8_is_rejected_at_every_position),
        cmocka_unit_test(code_points_are_counted_and_cut_whole),
        cmocka_unit_test(a_message_of_nothing_visible_is_blank),
        cmocka_unit_test(control_characters_except_newline_and_tab_are_found),
        cmocka_unit_test(a_name_is_trimmed_and_composed_without_hidden_characters),
        cmocka_unit_test(invisible_characters_make_no_other_name),
        cmocka_unit_test(characters_that_scripts_and_emoji_need_stay_in_a_name),
        cmocka_unit_test(names_of_any_neighbours_are_stable),
        cmocka_unit_test(texts_look_the_same_without_invisible_characters),
        cmocka_unit_test(hidden_text_goes_and_emoji_stay),
        cmocka_unit_test(no_invisible_character_stays_three_times),
        cmocka_unit_test(any_text_keeps_what_shows_and_two_invisible_characters_in_a_row),
        cmocka_unit_test(a_room_is_lower_case_without_blanks),
        cmocka_unit_test(names_and_rooms_of_any_code_point_are_stable),
        cmocka_unit_test(a_text_of_emoji_alone_is_recognised),
        cmocka_unit_test(initials_follow_unicode),
        cmocka_unit_test(words_are_distinguished_from_the_text_between_them),
        cmocka_unit_test(a_name_of_two_words_has_two_initials),
        cmocka_unit_test(percent_escapes_go_both_ways),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
