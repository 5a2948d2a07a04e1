/* The parsers that costs.c checks, with their plain texts and dictionaries. To add one, write a
 * function that calls it and a row at the end of this file. */
#include "api/slack_body.h"
#include "base/json.h"
#include "base/params.h"
#include "base/text.h"
#include "chat/messages/split.h"
#include "chat/search/search.h"
#include "costs.h"
#include "pages/message/markup.h"
#include "pages/pages.h"
#include "slack/message.h"
#include "web/http.h"

#define TEXTS(...)    ((const char *const[]){__VA_ARGS__, NULL})
#define WRAPPERS(...) ((const struct wrapper[]){__VA_ARGS__, {NULL, NULL}})

/* Returns an empty buffer for a parser's output. */
static struct buf *output(void)
{
    static struct buf out = {.max = JSON_TEXT_MAX};
    buf_reset(&out);
    return &out;
}

/* ---- Unicode ---- */

#define ENGLISH "The tea is ready, and we meet at five. "
#define HINDI   "चाय तैयार है, हम पाँच बजे मिलेंगे। "

/* Plain text has several languages, and the costliest is the measure. English alone would not do:
 * ASCII takes shortcuts, and a search of ordinary Korean costs over ten times as much. */
#define PROSE ENGLISH, "Чай готов, ждём в пять. ", "お茶が入りました。", "차가 준비됐어요. ", HINDI

/* Marks of descending classes, which normalization must reorder. */
#define MARKS \
    "\u0345\u035d\u035c\u0315\u0301\u05ae\u059a\u0316\u031b\u0327\u0711\u0652\u064b\u05b0\u0334"

/* A letter, marks, characters that expand, a Korean vowel, a joiner, and a rare Han letter. */
#define FOLDING "a", "\u0344", "\u0f73", MARKS, "\u00df", "\ufdfa", "\u1161", "\u200d", "\U0002f800"

/* Also the characters that names keep or drop depending on their neighbours. */
#define UNICODE \
    FOLDING, " ", "\u0316", "\u1f82", "\u1100", "\ufe0f", "\u0628\u200c", "\U0001f3f4", "\U000e0067"

static void parse_name(struct slice input)
{
    struct buf *out = output();
    if (text_name(out, input)) text_initials(out, input);
}

static void parse_room(struct slice input)
{
    text_room(output(), input);
}

/* ---- searches ---- */

static void parse_query(struct slice input)
{
    struct search search;
    search_parse(&search, input, NULL);
}

/* The first word is not ASCII, so the text is folded in both ways. The second is slow to find. */
#define WORDS "мёд aaaaaaaaaaaaaaaaaaaabaaaaaaaaaaa"

static void search_message(struct slice input)
{
    struct search search;
    search_parse(&search, slice_of(WORDS), NULL);
    search_has_words(&search, input, output());
}

static void place_word(struct slice input)
{
    struct search search;
    search_parse(&search, slice_of(WORDS), NULL);
    search_first(&search, input);
}

/* ---- messages ---- */

/* Full sets of names. Some are as long as allowed. */
static const struct names *known_names(void)
{
    static struct names names;
    if (names.people.count > 0) return &names;
    for (int i = 0; i < NAMES_MAX; i++) {
        struct buf *name = output();
        buf_printf(name, "n%0*d", i % ROOM_CODE_POINTS_MAX, i);
        name_set_add(&names.rooms, buf_slice(name));
        name_set_add(&names.people, slice_first(buf_slice(name), NAME_CODE_POINTS_MAX));
    }
    return &names;
}

static void render_message(struct slice input)
{
    const struct names *names = known_names();
    if (!text_valid(input) || text_blank(input) || text_has_controls(input)) return;
    if (!text_only_emoji(input))
        markup_html_within(output(), &(struct wording){.text = input}, NULL, names, MARKUP_MAX);
    markup_preview(output(), &(struct wording){.text = input}, NULL);
}

static void take_name(void *owner, const struct part *part)
{
    if (part->kind == PART_PERSON) *(volatile uint64_t *)owner += name_hash(part_name(part));
}

static void find_mentions(struct slice input)
{
    uint64_t hashes = 0;
    parts_read(input, known_names(), take_name, &hashes);
}

/* Runs of backticks of every length that can begin code. */
#define BACKTICKS                                                                                \
    "`` ``` ```` ````` `````` ``````` ```````` ````````` `````````` ``````````` ```````````` "   \
    "````````````` `````````````` ``````````````` ```````````````` ````````````````` "           \
    "`````````````````` ``````````````````` ```````````````````` ````````````````````` "         \
    "`````````````````````` ``````````````````````` ```````````````````````` "                   \
    "````````````````````````` `````````````````````````` ``````````````````````````` "          \
    "```````````````````````````` ````````````````````````````` `````````````````````````````` " \
    "``````````````````````````````` "

#define MARKUP                                                                                     \
    "a", " ", "\n", "*", " *a", "_", "~~", "`", " `", "```", BACKTICKS, "> ", ">\n", "- a\n", "1", \
        "@", "@ ", "@a", "a@a.", "#", "# ", "#\u044f ", "#\u00b2 ", "http://", "www.a", "(", ".",  \
        "[", "[a](http://a)", "]](http://a)", "\"", "\u200b", "\u0344", "\u8336", "\U0001f375"

/* ---- forms and URLs ---- */

#define ENCODED_PROSE "The+tea+is+ready.+", "%D0%A7%D0%B0%D0%B9+%D0%B3%D0%BE%D1%82%D0%BE%D0%B2.+"

/* Almost as many different fields as a form may have. */
#define FORM_FIELDS                                                                       \
    ("a&b&c&d&e&f&g&h&i&j&k&l&m&n&o&p&q&r&s&t&u&v&w&x&y&z&A&B&C&D&E&F&G&H&I&J&K&L&M&N&O&" \
     "P&Q&R&S&T&U&V&W&X&Y&Z&0&1&2&3&4&5&6&7&8&9&")

#define ENCODED "a", "&", "=", "9&", "%CD%84", FORM_FIELDS

static void parse_form(struct slice input)
{
    struct params params;
    params_init(&params);
    params_read_form(&params, input);
    params_close(&params);
}

/* pages_find returns only the addresses of these. The real ones would link the whole engine. */
const struct view room_view;
#define PAGE_STAND_IN(name, path) const struct page name##_page;
PAGE_TABLE(PAGE_STAND_IN)

static void parse_url(struct slice input)
{
    struct page_route address;
    struct http_request request = {.query = input};
    slice_cut(&request.query, '?');
    pages_find(input, &address, output());
    http_query_get(&request, "q", output());
}

/* ---- JSON ---- */

static void parse_json(struct slice input)
{
    struct json *json;
    struct params params;
    if (json_parse(&json, input, NULL) != 0) return;
    params_init(&params);
    params_read_json(&params, json);
    params_close(&params);
    json_free(json);
}

static void parse_slack(struct slice input)
{
    struct json *json;
    if (json_parse(&json, input, NULL) != 0) return;
    slack_add(output(), json, NULL);
    json_free(json);
}

static void parse_slack_body(struct slice input)
{
    struct json *json;
    struct errmsg errmsg;
    if (slack_body_parse(&json, input, &errmsg) == 0) json_free(json);
}

static void split_text(struct slice input)
{
    struct split split = {.rest = input};
    while (split_next(&split, CHAT_TEXT_CODE_POINTS_MAX, output()).len > 0)
        continue;
}

/* ---- the table ---- */

enum { RAW_NAME = 4096 /* bytes; text.c does not read longer names and rooms */ };

const struct parser parsers[] = {
    {"name", parse_name, RAW_NAME, false, TEXTS(PROSE), TEXTS(UNICODE), WRAPPERS({"a", "a"})},
    {"room", parse_room, RAW_NAME, false, TEXTS("tea-time-", "чай-готов-", "चाय-तैयार-"),
     TEXTS(UNICODE), WRAPPERS({"a", ""})},
    {"query", parse_query, SEARCH_BYTES_MAX, false, TEXTS(PROSE),
     TEXTS(UNICODE, "\"", "\"\" ", " in:\u044f", " from:\u00df", " since:2026-12-24"),
     WRAPPERS({"\"", "\""}, {"", ""}, {"in:a", ""})},
    {"searched", search_message, CHAT_TEXT_CODE_POINTS_MAX, true, TEXTS(PROSE), TEXTS(FOLDING),
     WRAPPERS({"a", " " WORDS})},
    {"found", place_word, CHAT_TEXT_CODE_POINTS_MAX, true, TEXTS(PROSE),
     TEXTS("a", "\u0344", "\u0f73", "\ufdfa", "\u200d"), WRAPPERS({"a", " " WORDS})},
    {"markup", render_message, CHAT_TEXT_CODE_POINTS_MAX, true, TEXTS(PROSE), TEXTS(MARKUP),
     WRAPPERS({"", "a"}, {"`", ""}, {"> _a http://a/", "_"})},
    {"tables", render_message, CHAT_TEXT_CODE_POINTS_MAX, true, TEXTS(PROSE),
     TEXTS("|", "|a", "\n|", "\n|-", "\n|a\n|-|-", "\\|", " ", "-", "|`", "|```", "\n## a"),
     WRAPPERS({"", ""}, {"|a|\n|-:|\n|", ""}, {"|a|\n|-|\n| ~~**_a", "a_**~~"}, {"|a|\n|", ""})},
    {"mentions", find_mentions, CHAT_TEXT_CODE_POINTS_MAX, true, TEXTS(PROSE),
     TEXTS("a", " ", "\n", "_", "@", "@.", "@a ", "a@a.", "# ", "\u044f", "\u8336"),
     WRAPPERS({"@", ""})},
    {"form", parse_form, HTTP_BODY_MAX, false, TEXTS(ENCODED_PROSE), TEXTS(ENCODED),
     WRAPPERS({"message=", ""})},
    {"url", parse_url, HTTP_LINE_MAX, false, TEXTS(ENCODED_PROSE),
     TEXTS(ENCODED, "%CC%96", "e=&", "+", "?", "/"), WRAPPERS({"/rooms?q=", ""}, {"/a", ""})},
    {"json_values", parse_json, HTTP_BODY_MAX, false, TEXTS(ENGLISH),
     TEXTS("{},", "[[[[[[[[]]]]]]]],", "\"\\ud83c\\udf75\",", "1e-308,", "1"),
     WRAPPERS({"{\"text\":\"", "\"}"}, {"[", "0]"})},
    {"json_fields", parse_json, HTTP_BODY_MAX, false, TEXTS(ENGLISH),
     TEXTS("\"\1\1\1\":{},", "\"_unused_\1\1\1\":1e308,", " "),
     WRAPPERS({"{\"text\":\"", "\"}"}, {"{", "\"\":0}"})},
    {"slack_text", parse_slack, HTTP_BODY_MAX, false, TEXTS(ENGLISH),
     TEXTS("a ", "<", ">", "<http://a|", "&", " *a", "`", "```", "\\n", ":", " :x:", "@a ", " _a",
           "\\n>>>", "<!here>"),
     WRAPPERS({"{\"text\":\"", "\"}"}, {"{\"mrkdwn\":false,\"text\":\"", "\"}"})},
    {"slack_markdown", parse_slack, HTTP_BODY_MAX, false, TEXTS(ENGLISH),
     TEXTS("a ", "\\n", "\\n> ", "\\n- ", "\\n```", "\\n# ", "|", "\\\\*", "&a;", "`", "``",
           "\\\\`` ", " **a", "a** ", "[", "](", "[a](http://a)", "<", "@"),
     WRAPPERS({"{\"markdown_text\":\"", "\"}"},
              {"{\"markdown_text\":\"> > a|b\\n> > -|-\\n> > ", "|\"}"})},
    {"slack_blocks", parse_slack, HTTP_BODY_MAX, false, TEXTS(ENGLISH),
     TEXTS("{},", "{\"type\":\"image\"},", "{\"text\":\"a\"},", "{\"type\":\"button\"},"),
     WRAPPERS(
         {"{\"blocks\":[{\"type\":\"section\",\"text\":{\"type\":\"mrkdwn\",\"text\":\"", "\"}}]}"},
         {"{\"blocks\":[{\"type\":\"context\",\"elements\":[", "{}]}]}"}, {"{\"blocks\":[", "{}]}"},
         {"{\"blocks\":[{\"type\":\"table\",\"rows\":[[", "{}]]}]}"},
         {"{\"attachments\":[", "{}]}"}, {"{\"attachments\":[{\"fields\":[", "{}]}]}"})},
    {"slack_body", parse_slack_body, HTTP_BODY_MAX, false, TEXTS(ENGLISH),
     TEXTS("\n", "\xff", "\\", "\\ud83c", "&", "\r\n--b", "-"),
     WRAPPERS({"{\"text\":\"", "\"}"}, {"a=", "&payload={}"}, {"--b\r\n", "\r\n--b--"})},
    {"split", split_text, HTTP_BODY_MAX, false, TEXTS(PROSE),
     TEXTS("a", " ", "\n", "\u200b", "``` ", "|\n", "|-\n", "|-|-\n"),
     WRAPPERS({"", "a"}, {"```", "```"}, {"|a\n|-\n", ""})},
    {.name = NULL}};
