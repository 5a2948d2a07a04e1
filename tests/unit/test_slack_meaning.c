/* Each part of Slack's message format keeps its meaning: as our text, and as readers see it.
 * The payloads have ' for ". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/emoji_list.h"
#include "base/text.h"
#include "pages/message/markup.h"
#include "slack/colour.h"
#include "slack/emoji.h"
#include "slack/message.h"
#include "slack/text.h"

enum { TEXT_MAX = 4096 };
enum form { AS_TEXT, AS_EXPORT, AS_HTML };

struct example {
    const char *payload, *expected;
};

#define TEXT(words)     "{'text':'" words "'}"
#define MARKDOWN(words) "{'markdown_text':'" words "'}"
#define PLAIN(words)    "{'type':'plain_text','text':'" words "'}"
#define CONTROL(type, members) \
    BLOCKS("{'type':'actions','elements':[{'type':'" type "'," members "}]}")
#define LITERAL(words)            "{'mrkdwn':false,'text':'" words "'}"
#define ATTACHMENT(members)       "{'attachments':[{" members "}]}"
#define BLOCKS(blocks)            "{'blocks':[" blocks "]}"
#define RICH(paragraphs)          "{'type':'rich_text','elements':[" paragraphs "]}"
#define PARAGRAPH(type, elements) "{'type':'rich_text_" type "','elements':[" elements "]}"
#define SECTION(elements)         PARAGRAPH("section", elements)
#define LINE(elements)            BLOCKS(RICH(SECTION(elements)))
#define WORDS(words)              "{'type':'text','text':'" words "'}"
#define STYLED(style, words)      "{'type':'text','text':'" words "','style':{'" style "':true}}"
#define LIST(members, items)      "{'type':'rich_text_list'," members ",'elements':[" items "]}"
#define CHECK(form, examples)     check(form, examples, sizeof(examples) / sizeof *(examples))

static bool add_known(void *owner, struct buf *out, struct slice id)
{
    (void)owner;
    if (!slice_is(id, "U1") && !slice_is(id, "C1")) return false;
    buf_add(out, slice_from(id.at[0] == 'U' ? "@kari" : "#ops"));
    return true;
}

/* The HTML lacks the joiners, which readers do not see. */
static void make_html(struct buf *text)
{
    struct buf html;
    buf_init(&html, TEXT_MAX);
    markup_html_within(&html, &(struct wording){.text = buf_slice(text)}, NULL, NULL, MARKUP_MAX);
    buf_reset(text);
    for (struct slice rest = buf_slice(&html); rest.len > 0;) {
        bool is_joiner = slice_starts(rest, slice_of(SLACK_JOINER));
        if (!is_joiner) buf_add_char(text, rest.at[0]);
        rest = slice_skip(rest, is_joiner ? strlen(SLACK_JOINER) : 1);
    }
    buf_close(&html);
}

static void check(enum form form, const struct example *examples, size_t count)
{
    static const struct slack_options export = {
        .add_user = add_known, .add_room = add_known, .is_export = true};
    int failures = 0;
    for (size_t i = 0; i < count; i++) {
        struct json *json = NULL;
        struct buf text;
        buf_init(&text, TEXT_MAX);
        for (const char *c = examples[i].payload; *c != '\0'; c++)
            buf_add_char(&text, *c == '\'' ? '"' : *c);
        assert_int_equal(json_parse(&json, buf_slice(&text), NULL), 0);
        buf_reset(&text);
        slack_add(&text, json, form == AS_EXPORT ? &export : NULL);
        if (form == AS_HTML) make_html(&text);
        if (!slice_is(buf_slice(&text), examples[i].expected)) {
            print_error("%s gives\n%.*s\n", examples[i].payload, (int)text.len, text.at);
            failures++;
        }
        buf_close(&text);
        json_free(json);
    }
    assert_int_equal(failures, 0);
}

/* clang-format off */

static void values_stay_with_their_labels(void **state)
{
    static const struct example examples[] = {
        {BLOCKS("{'type':'section','text':{'type':'mrkdwn','text':'Down'},'fields':["
                "{'type':'mrkdwn','text':'*Host*\\nweb1'},{'type':'mrkdwn','text':'*State*\\ndown'}],"
                "'accessory':{'type':'button','text':{'type':'plain_text','text':'Open'}}}"),
         "Down\n**Host**\nweb1\n**State**\ndown\n[Unavailable button: Open]"},
        {ATTACHMENT("'fields':[{'title':'a','value':17},{'title':'b:','value':0.1},"
                    "{'title':500,'value':0},{'title':'d','value':false},{'title':'e','value':[1]}]"),
         "a: 17\nb: 0.1\n500: 0\n" "d: false\ne: [1]"},
        {"{'text':42}", "42"},
        {"{'text':'b','pretext':'a','color':'danger','fields':[{'title':'Host','value':'db1'}]}",
         "🔴 a\nb\nHost: db1"},
        {ATTACHMENT("'text':'a','fields':{'Host':'db1'}"), "a\n{\"Host\":\"db1\"}"},
        {BLOCKS("{'type':'table','rows':[[{'type':'raw_text','text':'Host'},"
                "{'type':'raw_text','text':'Load'}],["
                RICH(SECTION(STYLED("bold", "a\\nb"))) ",{'type':'raw_number','value':3}]]}"),
         "| Host | Load |\n| --- | --- |\n| **a** **b** | 3 |"},
        {BLOCKS("{'type':'table','column_settings':[null,{'align':'right'}],'rows':[[null,"
                RICH(SECTION(WORDS("a|b ") "," STYLED("code", "c|d"))) "]]}"),
         "|  | a\\|b `c\\|d` |\n| --- | --: |"},
        {BLOCKS("{'type':'markdown','text':'## Up\\n*a* **b** :tea:\\n```\\n# c\\n```'}"),
         "**Up**\n*a* **b** 🍵\n```\n# c\n```"}};
    (void)state;
    CHECK(AS_TEXT, examples);
}

static void controls_are_shown_as_unavailable(void **state)
{
    static const struct example examples[] = {
        {CONTROL("button", "'text':" PLAIN("Ask @all")), "[Unavailable button: Ask `@all`]"},
        {CONTROL("button", "'action_id':'a','url':'https://a.example','text':" PLAIN("Open")),
         "Open https://a.example"},
        {CONTROL("icon_button", "'icon':'trash','text':" PLAIN("Delete")), "[Unavailable button: Delete]"},
        {CONTROL("workflow_button", "'text':" PLAIN("Run")), "[Unavailable button: Run]"},
        {CONTROL("feedback_buttons", "'positive_button':{'text':" PLAIN("Good") "},"
                 "'negative_button':{'text':" PLAIN("Bad") "}"), "[Unavailable buttons: Good, Bad]"},
        {CONTROL("static_select", "'placeholder':" PLAIN("Where?") ",'options':[{'text':" PLAIN("a") "}]"),
         "[Unavailable menu: Where?]"},
        {CONTROL("external_select", "'placeholder':" PLAIN("Where?") ",'initial_option':{'text':" PLAIN("a") "}"),
         "[Unavailable menu: a]"},
        {CONTROL("multi_users_select", "'action_id':'a'"), "[Unavailable menu]"},
        {CONTROL("overflow", "'options':[{'text':" PLAIN("a") ",'url':'https://a.example'},{'text':" PLAIN("b") "}]"),
         "[Unavailable menu: a https://a.example, b]"},
        {CONTROL("checkboxes", "'options':[{'text':" PLAIN("a") "},{'text':" PLAIN("b") "}]"), "[Unavailable choice: a, b]"},
        {CONTROL("radio_buttons", "'options':[{'text':" PLAIN("a") "}]"), "[Unavailable choice: a]"},
        {CONTROL("datepicker", "'initial_date':'2027-01-03'"), "[Unavailable picker: 2027-01-03]"},
        {CONTROL("datetimepicker", "'initial_date_time':1"), "[Unavailable picker]"},
        {CONTROL("slider", "'action_id':'a'"), "[Unavailable control]"},
        {BLOCKS("{'type':'input','label':" PLAIN("Why?") ",'element':{'type':'plain_text_input'},'hint':" PLAIN("Briefly") "}"),
         "Why? [Unavailable field] Briefly"},
        {BLOCKS("{'type':'container','child_blocks':[{'type':'card','body':" PLAIN("a") ",'actions':[{'type':'button'}]}]}"),
         "a [Unavailable button]"},
        {"{'text':'Deploy?','blocks':[{'type':'actions','elements':[{'type':'users_select'},{'type':'timepicker'}]}]}",
         "Deploy?\n[Unavailable menu] [Unavailable picker]"},
        {ATTACHMENT("'text':'a','actions':[{'type':'button','text':'Yes','url':''},{'type':'select','text':'Who?'},"
                    "{'type':'button','text':'Open','url':'https://a.example'}]"),
         "a\n[Unavailable button: Yes]\n[Unavailable menu: Who?]\nOpen https://a.example"}};
    (void)state;
    CHECK(AS_TEXT, examples);
}

static void markdown_has_our_blocks(void **state)
{
    static const struct example examples[] = {
        {MARKDOWN("a | b\\n:-:|--:\\n1 | x\\\\|y<br>z\\nafter"), "| a | b\n| :-:|--:\n| 1 | x\\|y z\nafter"},
        {MARKDOWN("  |a|b|\\r\\n  |-|-|\\r\\n  |*c*|<https://a.example|d> &#124;|"),
         "|a|b|\n|-|-|\n| *c* |[d](https://a.example) \\||"},
        {MARKDOWN("a | b\\nc"), "a | b\nc"},
        {MARKDOWN("# a #\\n###### **b** c\\n## C#\\n#ops\\n\\nx\\n===\\ne\\n---"),
         "**a**\n**b c**\n**C#**\n#ops\n\n**x**\n**e**"},
        {MARKDOWN("a\\nb\\n---\\n* * *\\n___"), "a\nb\n──────────\n──────────\n──────────"},
        {MARKDOWN("+ a\\n    *   b\\n        1.  c\\n    * d\\n      more\\n+ [ ] e\\n+ [x] f\\n1) ### g"),
         "- a\n  * b\n    1. c\n  * d\n      more\n- ☐ e\n- ☑ f\n1) **g**"},
        {MARKDOWN(">[!NOTE]\\n>__a__\\n>\\n>> b\\n> + c\\n\\n>5 ms"), "> **NOTE**\n> **a**\n> \n> > b\n> - c\n\n>5 ms"},
        {MARKDOWN("~~~py title=a\\n# \\\\* &lt; :tea:\\n~~~\\n__b__"), "```py\n# \\* &lt; :tea:\n```\n**b**"},
        {MARKDOWN("1. a\\n   ```mermaid\\n   b\\n     c\\n   ```\\n2. d"), "1. a\n```mermaid\nb\n  c\n```\n2. d"},
        {MARKDOWN("````md\\n```\\na\\n````"), "```md\n``" SLACK_JOINER "`\na\n```"},
        {MARKDOWN("Run: ```\\na\\nb```\\n```ls -l\\nopen"), "Run:\n```\na\nb\n```\n```\nls -l\nopen\n```"},
        {MARKDOWN("a\\n\\n    b\\\\*\\n\\n    c\\n\\nx\\\\\\ne\\\\"), "a\n\n```\nb\\*\n\nc\n```\n\nx\ne\\"}};
    (void)state;
    CHECK(AS_TEXT, examples);
}

static void markdown_has_our_spans(void **state)
{
    static const struct example texts[] = {
        {MARKDOWN("snake\\\\_case 5 \\\\* 3 \\\\$4 C:\\\\Users a\\\\\\\\b `\\\\* &amp;`"),
         "snake_case 5 * 3 $4 C:\\Users a\\b `\\* &amp;`"},
        {MARKDOWN("[a](https://a.example/b_(c) \\u0022Title\\u0022) ![d](<https://a.example/e f>)"),
         "[a](https://a.example/b_(c)) [d](https://a.example/e%20f)"},
        {MARKDOWN("[https://a.example](https://a.example) ![](https://a.example/b) https://a.example/\\\\_c"),
         "https://a.example https://a.example/b https://a.example/_c"},
        {MARKDOWN("<https://a.example> <kari@a.example> <b> a[0](x) [@kari](https://a.example)"),
         "https://a.example kari@a.example <b> a[0](x) [`@kari`](https://a.example)"},
        {MARKDOWN("&quot;&copy;&#65;&#x1F375;&amp;lt; &#0; &#xd800; &#99999999; &nope;"),
         "\"©A🍵&lt; &#0; &#xd800; &#99999999; &nope;"},
        {MARKDOWN("__init__.py a__b__ 2**3 and 4**5 :white_check_mark: <!here>"),
         "__init__.py a__b__ 2**3 and 4**5 ✅ @here"}};
    static const struct example pages[] = {
        {MARKDOWN("\\\\*a\\\\* \\\\*\\\\*b\\\\*\\\\* \\\\_c\\\\_ \\\\~\\\\~d\\\\~\\\\~ &#42;e&#42;"), "*a* **b** _c_ ~~d~~ *e*"},
        {MARKDOWN("1\\\\. a\\n\\\\- b\\n\\\\* c\\n\\\\> d\\n\\\\## e \\\\@all \\\\#ops"), "1. a\n- b\n* c\n&gt; d\n## e @all #ops"},
        {MARKDOWN("\\\\`a\\\\`"), "\u200c`a\u200c`"},
        {MARKDOWN("__a__ *b* ~~c~~ ___d___"), "<strong>a</strong> <em>b</em> <del>c</del> <strong><em>d</em></strong>"},
        {MARKDOWN("**/etc** **Note:**a **b *c* d** **\\\\*e**"),
         "<strong>/etc</strong> <strong>Note:</strong>a <strong>b <em>c</em> d</strong> <strong>*e</strong>"},
        {MARKDOWN("a`b` —`/c` `` `d` ``"), "a <code>b</code> — <code>/c</code> <code> `d` </code>"}};
    (void)state;
    CHECK(AS_TEXT, texts);
    CHECK(AS_HTML, pages);
}

#define QUOTED(words) ATTACHMENT("'blocks':[{'type':'markdown','text':'" words "'}]")

static void quoted_markdown_mentions_no_crowd(void **state)
{
    static const struct example examples[] = {
        {QUOTED("@all @&#97;ll &#64;all @a&#108;l"), "@all @all @all @all"},
        {QUOTED("# @**all** **@**all **@a**ll"), "<strong>@all @all @all</strong>"},
        {QUOTED("` a ``@all``\\n→`/ @all`"), "\u200c` a <code>@all</code>\n→ <code>/ @all</code>"}};
    (void)state;
    CHECK(AS_HTML, examples);
}

static void colours_become_circles(void **state)
{
    static const char *const colours[][2] = {
        {"good", "🟢"}, {"Warning", "🟡"}, {"danger", "🔴"}, {"#2EB886", "🟢"}, {"#ECB22E", "🟡"},
        {"#E01E5A", "🔴"}, {"a30200", "🔴"}, {"#f80", "🟠"}, {"#439FE0", "🔵"}, {"#800080", "🟣"},
        {"#ddd", "⚪"}, {"#000", "⚫"}, {"#12", ""}, {"#ggg", ""}, {"°°°", ""}, {"", ""}};
    static const struct example examples[] = {
        {"{'text':'a','attachments':[{'color':'good','text':'b'},{'color':'danger','text':'- c'}]}",
         "a\n🟢 b\n🔴\n- c"},
        {"{'text':'a','attachments':[{'color':'danger'}]}", "a\n🔴"},
        {ATTACHMENT("'color':'danger','text':':red_circle: a'"), "🔴 a"}};
    (void)state;
    for (size_t i = 0; i < sizeof colours / sizeof *colours; i++)
        if (!slice_is(slack_colour_circle(slice_from(colours[i][0])), colours[i][1]))
            fail_msg("%s", colours[i][0]);
    CHECK(AS_TEXT, examples);
}

static void code_addresses_and_signs_stay(void **state)
{
    static const struct example examples[] = {
        {TEXT("disk < 5% on <https://m.example/1|db1>"), "disk < 5% on [db1](https://m.example/1)"},
        {TEXT("<!DOCTYPE html> <!-- a --> <a href=http://b> <# c>"),
         "<!DOCTYPE html> <!-- a --> <a href=http://b> <# c>"},
        {TEXT("```a ` b\\nrm *.o* :x: &lt;```"), "```a ` b\nrm *.o* :x: <```"},
        {TEXT("it`s\\n*a* `"), "it`s\n**a** `"},
        {TEXT("https://k.example/?q=:x:&amp;a=*b*"), "https://k.example/?q=:x:&a=*b*"},
        {TEXT("a.c:100: fe80::a:1 std::thread::id ok:tada:"), "a.c:100: fe80::a:1 std::thread::id ok🎉"},
        {TEXT("~/a:~/b *a*b"), "~/a:~/b *a*b"},
        {TEXT("`<https://x.example>` `<http://a.sh|a.sh>`"), "`https://x.example` `a.sh`"},
        {TEXT("<https://x.example/a b|c>"), "[c](https://x.example/a%20b)"},
        {TEXT("\\u001b[1;31m*a*\\u001b[0m `\\u001b[Kb`"), "**a** `b`"},
        {TEXT("a\\n&gt;&gt;&gt; b\\nc"), "a\n> b\n> c"},
        {TEXT("<!date^1709550000^{date}>"), "2024-03-04T11:00:00Z"},
        {ATTACHMENT("'title':'*Deploy* done'"), "**Deploy done**"}};
    (void)state;
    CHECK(AS_TEXT, examples);
}

static void only_mentions_mention(void **state)
{
    static const struct example examples[] = {
        {TEXT("Fire<!channel>now <!group> <!here|here>"), "Fire @channel now @channel @here"},
        {TEXT("@kari, see <https://x.example|ask @here>"), "@kari, see [ask `@here`](https://x.example)"},
        {ATTACHMENT("'text':'(http://x.example)@all http://x.example/@all'"),
         "(http://x.example)@" SLACK_JOINER "all http://x.example/@all"},
        {LITERAL("<!here> at @babel/core. a@b.example @5"), "@here at `@babel/core`. a@b.example @5"},
        {LITERAL("ל@all ＠ａｌｌ！"), "ל `@all` `＠ａｌｌ`！"},
        {LINE(WORDS("@all ") ",{'type':'broadcast','range':'channel'}," WORDS("s")), "`@all` @channel s"}};
    (void)state;
    CHECK(AS_TEXT, examples);
}

static void rich_text_keeps_its_lines(void **state)
{
    static const struct example examples[] = {
        {BLOCKS(RICH(SECTION(WORDS("Do:\\n")) ","
                     LIST("'style':'ordered'", SECTION(WORDS("stop")) "," SECTION(WORDS("wait\\nlong"))) ","
                     LIST("'style':'bullet','indent':1", SECTION(WORDS("a"))) ","
                     LIST("'style':'ordered','offset':2", SECTION(WORDS("start"))))),
         "Do:\n1. stop\n2. wait\n  long\n  - a\n3. start"},
        {BLOCKS(RICH(PARAGRAPH("quote", WORDS("a\\nb")) ","
                     LIST("'style':'bullet','border':1", SECTION(WORDS("c"))) ","
                     PARAGRAPH("preformatted", WORDS("*d* &lt; @e")) "," SECTION(WORDS("f")))),
         "> a\n> b\n> - c\n```\n*d* &lt; @e\n```\nf"},
        {LINE("{'type':'date','timestamp':1,'fallback':'today'},{'type':'emoji','name':'+1','skin_tone':4},"
              "{'type':'link','url':'https://x.example','text':'a','style':{'bold':true}}"),
         "today👍🏽[**a**](https://x.example)"}};
    (void)state;
    CHECK(AS_TEXT, examples);
}

static void readers_see_styles_and_plain_signs(void **state)
{
    static const struct example examples[] = {
        {LINE(STYLED("strike", "a \\nb") "," WORDS(".")), "<del>a</del> \n<del>b</del>."},
        {LINE(WORDS("un") "," STYLED("bold", "do") "," STYLED("italic", "ab") "," WORDS("le")),
         "un<strong>do</strong><em>ab</em>le"},
        {LINE(WORDS("a") "," STYLED("code", "b`c") "," STYLED("code", "d")),
         "a <code> b`c </code> <code>d</code>"},
        {LINE("{'type':'text','text':'a','style':{'bold':true,'italic':true,'strike':true,'code':true}}"),
         "<del><strong><em><code>a</code></em></strong></del>"},
        {TEXT("*/var/* ~=5~ _*a*_ *_b_*"),
         "<strong>/var/</strong> <del>=5</del> <em><strong>a</strong></em> <strong><em>b</em></strong>"},
        {LITERAL("> *a* **b** ***c*** _d_ ~~e~~ ~f~"), "&gt; *a* **b** ***c*** _d_ ~~e~~ ~f~"},
        {BLOCKS("{'type':'header','text':{'type':'plain_text','text':'a ~~b~~ c'}}"),
         "<strong>a ~~b~~ c</strong>"},
        {BLOCKS(RICH(PARAGRAPH("preformatted", WORDS("a\\n```\\nb")))), "<pre><code>a\n```\nb</code></pre>"}};
    static const struct example untouched[] = {
        {LITERAL("a_b_c 2 * 3 * 4 *.c *.h __init__ ~/a ~/b"), "a_b_c 2 * 3 * 4 *.c *.h __init__ ~/a ~/b"}};
    (void)state;
    CHECK(AS_HTML, examples);
    CHECK(AS_TEXT, untouched);
}

static void exports(void **state)
{
    static const struct example examples[] = {
        {TEXT("<@U1|old> <#C1|> <@U2|ola> <@U3> @kari <@U1>-2"), "@kari #ops @ola @U3 `@kari` @kari -2"},
        {"{'text':'a','attachments':[{'from_url':'https://x.example','text':'a'}]}", "a"},
        {"{'text':'a','attachments':[{'is_share':true,'from_url':'b','author_name':'Ola','text':'c\\nd'}]}",
         "a\n> **Ola**\n> c\n> d"},
        {"{'text':'a','attachments':[{'is_msg_unfurl':true,'from_url':'b','text':'c',"
         "'files':[{'name':'d.pdf'}]}]}",
         "a\n> c\n> [file: d.pdf]"},
        {"{'text':'<!subteam^S1|@cooks>','blocks':[" RICH(SECTION("{'type':'usergroup','usergroup_id':'S1'}")) "]}",
         "@cooks"},
        {"{'text':'a','blocks':[" RICH(SECTION("{'type':'user','user_id':'U1'}")) "]}", "@kari"},
        {"{'text':'','files':[]}", ""}};
    (void)state;
    CHECK(AS_EXPORT, examples);
}

/* The name that an emoji gets leads back to it. */
static void assert_named(struct slice emoji)
{
    LOCAL_BUF(name, 256);
    LOCAL_BUF(again, 256);
    slack_emoji_add_name(&name, emoji);
    assert_true(slack_emoji_add(&again, buf_slice(&name)));
    assert_true(slice_equal(buf_slice(&again), emoji));
}

static void emoji(void **state)
{
    assert_named(slice_of("👍🏿"));
    assert_named(slice_of("🧑🏽‍🤝‍🧑🏻"));
    static const struct example examples[] = {
        {TEXT(":wave: :green_heart: :flag-no: :simple_smile: :100:"), "👋 💚 🇳🇴 🙂 💯"},
        {TEXT(":wave::skin-tone-4: :tea::skin-tone-2: :wave::skin-tone-9:"), "👋🏽 🍵 👋:skin-tone-9:"},
        {TEXT(":people_holding_hands::skin-tone-2-6:"), "🧑🏻‍🤝‍🧑🏿"}};
    struct buf out;
    (void)state;
    CHECK(AS_TEXT, examples);
    buf_init(&out, TEXT_MAX);
    assert_false(slack_emoji_add(&out, slice_of("our_teapot")) || slack_emoji_add(&out, slice_of("")));
    assert_true(emoji_names_count > 1900);
    for (size_t i = 0; i < emoji_names_count; i++) {
        const char *name = (const char *)emoji_list + emoji_names[i];
        assert_true(slack_emoji_add(&out, slice_make(name, strcspn(name, EMOJI_NAME_ENDS))));
        assert_true(text_is_emoji(buf_slice(&out)));
        assert_named(buf_slice(&out));
        buf_reset(&out);
    }
    buf_close(&out);
}

/* clang-format on */

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(values_stay_with_their_labels),
                                       cmocka_unit_test(controls_are_shown_as_unavailable),
                                       cmocka_unit_test(markdown_has_our_blocks),
                                       cmocka_unit_test(markdown_has_our_spans),
                                       cmocka_unit_test(quoted_markdown_mentions_no_crowd),
                                       cmocka_unit_test(colours_become_circles),
                                       cmocka_unit_test(code_addresses_and_signs_stay),
                                       cmocka_unit_test(only_mentions_mention),
                                       cmocka_unit_test(rich_text_keeps_its_lines),
                                       cmocka_unit_test(readers_see_styles_and_plain_signs),
                                       cmocka_unit_test(exports),
                                       cmocka_unit_test(emoji)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
