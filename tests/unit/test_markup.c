#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/text.h"
#include "pages/message/forwards.h"
#include "pages/message/markup.h"
#include "shown.h"

enum { HTML_MAX = 1024 * 1024 };

static struct buf html;

static struct names names; /* people of a room */

static int begin(void **state)
{
    static const struct slice people[] = {SLICE("Ana"),    SLICE("Dr. Ana"), SLICE("O'Brien"),
                                          SLICE("kari.n"), SLICE("李雷"),    SLICE("Ola Nordmann"),
                                          SLICE("Øyvind"), SLICE("🫖")};
    static const struct slice rooms[] = {SLICE("ops"), SLICE("ops-night"), SLICE("运维")};
    (void)state;
    for (size_t i = 0; i < sizeof people / sizeof people[0]; i++)
        name_set_add(&names.people, people[i]);
    for (size_t i = 0; i < sizeof rooms / sizeof rooms[0]; i++)
        name_set_add(&names.rooms, rooms[i]);
    return 0;
}

static const char *html_of(struct slice text)
{
    buf_close(&html);
    buf_init(&html, HTML_MAX);
    markup_html_within(&html, &(struct wording){.text = text}, NULL, &names, MARKUP_MAX);
    assert_false(html.overflowed);
    buf_add_char(&html, '\0');
    html.len--;
    return html.at;
}

struct example {
    const char *text, *html;
};

static void check(const struct example *examples, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct slice text = slice_from(examples[i].text);
        assert_string_equal(html_of(text), examples[i].html);
        const char *problem = shown_problem(buf_slice(&html), text);
        if (problem != NULL) fail_msg("%s: %s", examples[i].text, problem);
    }
    buf_close(&html);
}
#define CHECK(examples) check(examples, sizeof(examples) / sizeof(examples)[0])

static void stays(const char *const *texts, size_t count)
{
    struct buf expected;
    buf_init(&expected, HTML_MAX);
    for (size_t i = 0; i < count; i++) {
        buf_reset(&expected);
        buf_add_html(&expected, slice_from(texts[i]));
        buf_add_char(&expected, '\0');
        assert_string_equal(html_of(slice_from(texts[i])), expected.at);
    }
    buf_close(&expected);
    buf_close(&html);
}
#define STAYS(texts) stays(texts, sizeof(texts) / sizeof(texts)[0])

#define LINK_TO(href, text) \
    "<a href=\"" href "\" rel=\"noopener nofollow ugc\" target=\"_blank\">" text "</a>"
#define LINK(address) LINK_TO(address, address)
#define ROOM(path, text) \
    "<a href=\"" path "\" data-phx-link=\"patch\" data-phx-link-state=\"push\">" text "</a>"

/* ---- formatting ---- */

static void marks_around_words_format_them(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"**a** *b* _c_ ~~d~~ `e`",
         "<strong>a</strong> <em>b</em> <em>c</em> <del>d</del> <code>e</code>"},
        {"**two words**, (*so*) \"_so_\"",
         "<strong>two words</strong>, (<em>so</em>) &quot;<em>so</em>&quot;"},
        {"***a*** **b *c*** *d **e** f*", "<strong><em>a</em></strong> <strong>b "
                                          "<em>c</em></strong> <em>d <strong>e</strong> f</em>"},
        {"~~**5 €**~~ **4 €** **Note:** **yes**/**no**",
         "<del><strong>5 €</strong></del> <strong>4 €</strong> <strong>Note:</strong> "
         "<strong>yes</strong>/<strong>no</strong>"},
        {"这是**重要**的，请看*这里*。", "这是<strong>重要</strong>的，请看<em>这里</em>。"},
        {"**:tea: Done** ~~:tea:~~ **:-)**",
         "<strong>:tea: Done</strong> <del>:tea:</del> **:-)**"},
        {"**중요**합니다", "<strong>중요</strong>합니다"},
        {"**`a`** **@ana**", "<strong><code>a</code></strong> <strong><span class=\"mention "
                             "w-e6f7\">@ana</span></strong>"},
    };
    CHECK(examples);
}

static void other_marks_stay_as_text(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "2*3*4 = 24",
        "2 * 3 * 4",
        "2**3**4",
        "__init__.py",
        "__init__",
        "a_b_c",
        "用户_名称_表",
        "2~3 pm, 5~6 pm",
        "~a~ ~~~b~~~",
        "\\\\server\\share",
        "\\*a\\*",
        "¯\\_(ツ)_/¯",
        "¯_(ツ)_/¯",
        "**a",
        "a**",
        "*a **b",
        "*a\nb*",
        "****",
        "** **",
        "f***ing",
        "*.c, *.h",
        "*.c,*.h",
        "src/**/*.c test/**/*.c",
        "*_* ^_^ -_- T_T (*´▽`*) (*´▽`*)",
        "0 5 * * * root",
        "char *a, *b; char **c;",
        "4* hotel, 5* hotel",
        "| a | b |\n|---|",
    };
    STAYS(texts);
}

static void code_is_literal(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"`**a** @ana http://a.example/`", "<code>**a** @ana http://a.example/</code>"},
        {"`` a`b `` ```c```", "<code> a`b </code> <code>c</code>"},
        {"执行`ls`吧", "执行<code>ls</code>吧"},
        {"the `)` is missing", "the <code>)</code> is missing"},
    };
    CHECK(examples);
    static const char *const texts[] = {
        "it`s hers and that`s his",
        "`tis late, `twas early",
        "(´・ω・`) (´・ω・`)",
        "`",
        "``",
        "` `",
        "`` ``",
    };
    STAYS(texts);
}

static void code_of_several_lines_shows_all_of_them(void **state)
{
    (void)state;
#define BOTH "<pre><code>select 1;\nselect 2;</code></pre>"
    static const struct example examples[] = {
        {"```select 1;\nselect 2;```", BOTH},
        {"```\nselect 1;\nselect 2;\n```", BOTH},
        {"```\nselect 1;\nselect 2;\n```\n", BOTH},
        {"```sql\nselect 1;\n```", "<pre><em>sql</em><code>select 1;</code></pre>"},
        {"```C++ \nf();```", "<pre><em>C++</em><code>f();</code></pre>"},
        {"```ls\npwd\n```", "<pre><code>ls\npwd</code></pre>"},
        {"```jsonc\n{}\n```", "<pre><em>jsonc</em><code>{}</code></pre>"},
        {"```ps1\ndir\n```", "<pre><em>ps1</em><code>dir</code></pre>"},
        {"> ```mermaid\n> pie\n> ```",
         "<blockquote dir=\"auto\"><pre><em>mermaid</em><code>pie</code></pre></blockquote>"},
        {"```uptime\npwd```", "<pre><code>uptime\npwd</code></pre>"},
        {"```ERROR\nfull\n```", "<pre><code>ERROR\nfull</code></pre>"},
        {"```python\n```", "<pre><code>python</code></pre>"},
        {"so:\n```\nselect 1;\nselect 2;\n```\nor not", "so:" BOTH "or not"},
        {"so: ```\nselect 1;\nselect 2;\n``` or not", "so: " BOTH " or not"},
        {"```\n  a\n\n> b\n- c\n```", "<pre><code>  a\n\n&gt; b\n- c</code></pre>"},
        {"> ```\n> select 1;\n> select 2;\n> ```\nno",
         "<blockquote dir=\"auto\">" BOTH "</blockquote>no"},
        {"`````\n```", "`````\n```"},
    };
    CHECK(examples);
    static const char *const texts[] = {"```", "```\nselect 1;", "```\n\n```", "a ``` b\nc"};
    STAYS(texts);
#undef BOTH
}

static void a_quote_covers_its_own_lines(void **state)
{
    (void)state;
#define QUOTE(text) "<blockquote dir=\"auto\">" text "</blockquote>"
    static const struct example examples[] = {
        {"> can you?\nyes", QUOTE("can you?") "yes"},
        {"> a\n> b\n\n> c", QUOTE("a\nb") "\n" QUOTE("c")},
        {"> a\n>\n> b\n>", QUOTE("a\n\nb") "&gt;"},
        {">a word\n> **b**", QUOTE("a word\n<strong>b</strong>")},
        {"> > a", QUOTE("&gt; a")},
        {"> - a\n> - b", QUOTE("<ul class=\"dashes\" dir=\"auto\"><li>a</li><li>b</li></ul>")},
    };
    CHECK(examples);
    static const char *const texts[] = {">",  "> ",    ">\n>",  ">:(",       ">_<",         ">w<",
                                        ">D", ">>> 1", "a > b", "-> c\n->d", " > a\n >= b", ">5 %"};
    STAYS(texts);
#undef QUOTE
}

static void lists_keep_their_typed_marks(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"- a\n- b", "<ul class=\"dashes\" dir=\"auto\"><li>a</li><li>b</li></ul>"},
        {"* a\n  more\n  * b", "<ul dir=\"auto\"><li>a\nmore</li><li class=\"in1\">b</li></ul>"},
        {"3. a\n1. b\n2. c\n", "<ol dir=\"auto\"><li>3. a</li><li>1. b</li><li>2. c</li></ol>"},
        {"1986. What a year", "<ol dir=\"auto\"><li>1986. What a year</li></ol>"},
        {"so:\n\n1) a\n- b\n\nend", "so:\n\n<ol dir=\"auto\"><li>1) a</li></ol>"
                                    "<ul class=\"dashes\" dir=\"auto\"><li>b</li></ul>\nend"},
    };
    CHECK(examples);
    static const char *const texts[] = {"-",
                                        "- ",
                                        "*",
                                        "+ 1",
                                        "#",
                                        "# Title",
                                        "---",
                                        "* * * * * /usr/bin/tea",
                                        "-5 °C",
                                        "1.",
                                        "1.5 l",
                                        "1 . a",
                                        "[ana]: tomorrow",
                                        "a\n===",
                                        "    a\n\n  b  c\td\n\n\n e"};
    STAYS(texts);
}

/* ---- addresses ---- */

static void addresses_are_links(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"http://localhost:3000/", LINK("http://localhost:3000/")},
        {"http://wiki/page", LINK("http://wiki/page")},
        {"http://[::1]:4001/lobby", LINK("http://[::1]:4001/lobby")},
        {"HTTPS://tea.example/a?b=1&c=2#d", LINK("HTTPS://tea.example/a?b=1&amp;c=2#d")},
        {"www.tea.example", LINK_TO("http://www.tea.example", "www.tea.example")},
        {"kari.n@tea.example.", LINK_TO("mailto:kari.n@tea.example", "kari.n@tea.example") "."},
        {"mailto:kari@tea.example", LINK("mailto:kari@tea.example")},
        {"https://tea.example/_x_", LINK("https://tea.example/_x_")},
        {"_at https://tea.example/_x_ now_ https://tea.example/_x_",
         "<em>at " LINK("https://tea.example/_x_") " now</em> " LINK("https://tea.example/_x_")},
        {"_https://tea.example/_x__", "<em>" LINK("https://tea.example/_x_") "</em>"},
        {"_https://tea.example/x_ **http://a/b** ~~http://a/b~~",
         "<em>" LINK("https://tea.example/x") "</em> <strong>" LINK(
             "http://a/b") "</strong> <del>" LINK("http://a/b") "</del>"},
        {"https://ja.example/wiki/日本", LINK("https://ja.example/wiki/日本")},
    };
    CHECK(examples);
}

#define LABEL(href, label, host) \
    LINK_TO(href,                \
            label "<span class=\"gap\"> </span><bdi class=\"host\" dir=\"ltr\">(" host ")</bdi>")

static void a_label_always_shows_its_host(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"[plan](https://tea.example/long)",
         LABEL("https://tea.example/long", "plan", "tea.example")},
        {"[x] [a [1]](http://a:81?/b)[c](http://d#/e).",
         "[x] " LABEL("http://a:81?/b", "a [1]", "a:81") LABEL("http://d#/e", "c", "d") "."},
        {"[bank.example](http://a/Tea_(b)!)", LABEL("http://a/Tea_(b)!", "bank.example", "a")},
        {"[Kari](mailto:k@a.example)", LABEL("mailto:k@a.example", "Kari", "k@a.example")},
        {"[Kari](mailto:k@a?cc=b@c&bcc=d@e)",
         LABEL("mailto:k@a?cc=b@c&amp;bcc=d@e", "Kari", "k@a?cc=b@c&amp;bcc=d@e")},
        {"[bank](https://b\u0430nk.example/\u00e9)", /* with a Cyrillic letter */
         LABEL("https://b\u0430nk.example/\u00e9", "bank", "b%D0%B0nk.example")},
        {"~~[**a** `]` #ops <](http://b)~~",
         "<del>" LABEL("http://b", "<strong>a</strong> <code>]</code> #ops &lt;", "b") "</del>"},
        /* These stay as they are typed. */
        {"[https://bank.example](http://a)",
         "[" LINK("https://bank.example") "](" LINK("http://a") ")"},
        {"[a](https://bank.example@b/)", "[a](https://bank.example@b/)"},
        {"[a](javascript:b) [c](/d) [e](//f)", "[a](javascript:b) [c](/d) [e](//f)"},
        {"[](http://a) b](http://c)", "[](" LINK("http://a") ") b](" LINK("http://c") ")"},
        {"[a](http://b c)", "[a](" LINK("http://b") " c)"},
        {"*a [b* c](http://d)", "<em>a [b</em> c](" LINK("http://d") ")"},
        {"[a *b](http://c) d*", "[a <em>b](" LINK("http://c") ") d</em>"},
        {"`[a](http://b)`", "<code>[a](http://b)</code>"},
    };
    CHECK(examples);

    LOCAL_BUF(text, CHAT_TEXT_MAX);
    buf_printf(&text, "[a%400s](http://b/c)", "");
    assert_non_null(strstr(html_of(buf_slice(&text)), "](" LINK("http://b/c") ")"));
    buf_close(&html);
    buf_reset(&text);
    markup_preview(&text, &(struct wording){.text = slice_of("a [b](http://c/d)!")}, NULL);
    assert_true(slice_is(buf_slice(&text), "a b (c)!"));
}

#define TICKET(url, name, host)                                                                   \
    "<a href=\"" url "\" rel=\"noopener nofollow ugc\" target=\"_blank\" title=\"" url "\">" name \
    "<span class=\"gap\"> </span><bdi class=\"host\" dir=\"ltr\">(" host ")</bdi></a>"

static void a_ticket_is_short_and_shows_its_host(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"See https://a.b/c/d/pull/12.",
         "See " TICKET("https://a.b/c/d/pull/12", "c/d#12", "a.b") "."},
        {"*http://a:81/b/c/-/issues/3?d&e*",
         "<em>" TICKET("http://a:81/b/c/-/issues/3?d&amp;e", "b/c#3", "a:81") "</em>"},
        {"[a](http://b/c/d/pull/1)", LABEL("http://b/c/d/pull/1", "a", "b")},
    };
    CHECK(examples);

    struct slice typed = slice_of("http://a/b/c/pull/1");
    assert_non_null(shown_problem(slice_of(TICKET("http://a/b/c/pull/1", "b/c#1", "d")), typed));
    assert_non_null(shown_problem(slice_of(TICKET("http://a/b/c/pull/1", "b/d#1", "a")), typed));
    assert_non_null(shown_problem(slice_of(TICKET("http://a/b/c/pull/1", "b/c#2", "a")), typed));
}

static void punctuation_around_an_address_is_not_part_of_it(void **state)
{
    (void)state;
#define A "http://a/b"
    static const struct {
        const char *before, *after;
    } around[] = {
        {"\"", "\""}, {"'", "'"},   {"(", ")"},   {"[", "]"},        {"{", "}"},       {"<", ">"},
        {"“", "”"},   {"「", "」"}, {"（", "）"}, {"见", "。"},      {"见", "谢谢"},   {"", "。好"},
        {"", "，"},   {"", "…"},    {"", "..."},  {"", "."},         {"", ", c"},      {"", "; c"},
        {"", ":"},    {"", "!?"},   {"", "]"},    {"", ")."},        {"", "؟"},        {"", "।"},
        {"", "`"},    {"", "|"},    {"", "🎉"},    {"f('", "').g()"}, {"=", "\u00a0c"},
    };
    struct buf text, expected;
    buf_init(&text, HTML_MAX);
    buf_init(&expected, HTML_MAX);
    for (size_t i = 0; i < sizeof around / sizeof around[0]; i++) {
        buf_reset(&text);
        buf_reset(&expected);
        buf_printf(&text, "%s" A "%s", around[i].before, around[i].after);
        buf_add_html(&expected, slice_from(around[i].before));
        buf_add(&expected, slice_of(LINK(A)));
        buf_add_html(&expected, slice_from(around[i].after));
        buf_add_char(&expected, '\0');
        assert_string_equal(html_of(buf_slice(&text)), expected.at);
    }
#undef A
    buf_close(&text);
    buf_close(&expected);
    static const struct example brackets[] = {
        {"(http://wiki/Tea_(drink)).", "(" LINK("http://wiki/Tea_(drink)") ")."},
        {"http://wiki/a[0]{b}]", LINK("http://wiki/a[0]{b}") "]"},
        {"http://wiki's, http://wiki/Macy's",
         LINK("http://wiki") "&#39;s, " LINK("http://wiki/Macy&#39;s")},
    };
    CHECK(brackets);
}

/* S-8 of the security items */
static void only_harmless_schemes_become_links(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "[x](javascript:alert(1))",
        "<JaVaScRiPt:alert(1)>",
        "[x](&#106;avascript:alert(1))",
        "data:text/html,<b>",
        "vbscript:a",
        "file:///etc/passwd",
        "[x](/lobby) //tea.example",
        "http: http:// http://. https://-a https://…",
        "xhttp://a",
        "mailto:kari www.tea mailto:",
        "handlers[name](args)",
        /* browsers read these as other.example */
        "https://tea.example@other.example/",
        "https://tea.example:443@other.example/",
        /* not an e-mail address */
        "git@tea.example:a/b.git, root@tea, 5@1.25, @.a.bc",
    };
    STAYS(texts);
}

/* S-8 */
static void no_text_becomes_a_tag(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"<script>alert(1)</script>", "&lt;script&gt;alert(1)&lt;/script&gt;"},
        {"\"><img src=x onerror=alert(1)>", "&quot;&gt;&lt;img src=x onerror=alert(1)&gt;"},
        {"`</code><b>`", "<code>&lt;/code&gt;&lt;b&gt;</code>"},
        {"```\"><b>\nx\n```", "<pre><code>&quot;&gt;&lt;b&gt;\nx</code></pre>"},
        {"'&lt;&#x3c;", "&#39;&amp;lt;&amp;#x3c;"},
        {"http://a/\"onclick=\"b", LINK("http://a/") "&quot;onclick=&quot;b"},
        {"http://a/'b&c", LINK("http://a/&#39;b&amp;c")},
    };
    CHECK(examples);
}

/* ---- names ---- */

/* The highlighted parts, each in brackets. */
static void assert_mentions(const char *text, const char *expected)
{
    static const struct slice start = SLICE("<span class=\"mention w-");
    char found[256] = "";
    (void)html_of(slice_from(text));
    for (struct slice rest = buf_slice(&html); rest.len > 0;) {
        if (!slice_starts(rest, start)) {
            rest = slice_skip(rest, 1);
            continue;
        }
        slice_cut(&rest, '>');
        struct slice name = slice_cut(&rest, '<');
        size_t len = strlen(found);
        snprintf(found + len, sizeof found - len, "[%.*s]", (int)name.len, name.at);
    }
    assert_string_equal(found, expected);
}

static void people_are_mentioned_by_their_names(void **state)
{
    (void)state;
    assert_mentions("@O'Brien, @O’Brien: hi", "[@O&#39;Brien][@O’Brien]");
    assert_mentions("@Dr. Ana @dr. ana. @DR. ANA!", "[@Dr. Ana][@dr. ana][@DR. ANA]");
    assert_mentions("@kari.n. @kari.n's", "[@kari.n][@kari.n]");
    assert_mentions("谢谢@ana “@ana” (@ana) **@ana** _@ana_ 见：@ana",
                    "[@ana][@ana][@ana][@ana][@ana][@ana]");
    assert_mentions("@李雷你好 @ana你好 @Øyvind @øyvind", "[@李雷][@ana][@Øyvind][@øyvind]");
    assert_mentions("@Ola Nordmann kommer, @Ola også", "[@Ola Nordmann][@Ola]");
    assert_mentions("@🫖 @🍵", "[@🫖]");
    assert_mentions("@ana-can you? @ana's turn @Ana/@Øyvind", "[@ana][@ana][@Ana][@Øyvind]");
    /* an unknown person */
    assert_mentions("@Analyse @ana_b @maja, @jean-luc. @per's @7up",
                    "[@Analyse][@ana_b][@maja][@jean-luc][@per]");
    assert_mentions("ana@tea.example b@ana `@ana` @ @@ana http://a/@ana", "");
}

static void a_name_has_one_class_however_it_is_written(void **state)
{
    (void)state;
    uint64_t ways[NAME_WAYS];
    char of_kari[] = "w-0000", class[8];
    name_ways(ways, slice_of("Kari"), slice_of(""));
    snprintf(of_kari, sizeof of_kari, "w-%04x", (unsigned)(ways[0] >> 48));
    assert_string_equal(of_kari, "w-33e5");
    assert_true(ways[1] == 0 && ways[2] == 0);
    assert_non_null(strstr(html_of(slice_of("@KARI")), of_kari));

    static const char *const mentions[] = {"@ola nordmann", "@Ola", "@OlaNordmann"};
    name_ways(ways, slice_of("Ola Nordmann"), slice_of(""));
    for (size_t i = 0; i < NAME_WAYS; i++) {
        snprintf(class, sizeof class, "w-%04x", (unsigned)(ways[i] >> 48));
        assert_non_null(strstr(html_of(slice_from(mentions[i])), class));
    }
    buf_close(&html);
}

struct asked {
    uint64_t ways[NAME_WAYS];
    bool is_mentioned;
};

static void take_name(void *owner, const struct part *part)
{
    struct asked *asked = owner;
    for (size_t i = 0; part->kind == PART_PERSON && i < NAME_WAYS; i++)
        asked->is_mentioned |= asked->ways[i] == name_hash(part_name(part));
}

static bool is_mentioned(const char *text, const char *person)
{
    struct names known = names;
    struct asked asked = {.is_mentioned = false};
    name_ways(asked.ways, slice_from(person), slice_of(""));
    name_set_add(&known.people, slice_from(person));
    parts_read(slice_from(text), &known, take_name, &asked);
    return asked.is_mentioned;
}

static void with_accounts_only_the_login_mentions(void **state)
{
    (void)state;
    static const struct names logins = {.has_logins = true};
    static const struct {
        const char *text, *login;
        bool is_mentioned;
    } examples[] = {{"hi @Kari.", "kari", true},      {"@kari's tea", "kari", true},
                    {"@kariさん", "kari", true},      {"@kari.n, hi", "kari.n", true},
                    {"@kari.n, hi", "kari", false},   {"@a--b", "a", false},
                    {"@3dprint", "3dprint", true},    {"@007", "007", true},
                    {"at @5 pm", "5", false},         {"@Tomás", "tom", false},
                    {"@Nordmann", "kari", false},     {"`@kari`", "kari", false},
                    {"x@kari.example", "kari", false}};
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct asked asked = {.is_mentioned = false};
        name_ways(asked.ways, slice_of("Nordmann"), slice_from(examples[i].login));
        parts_read(slice_from(examples[i].text), &logins, take_name, &asked);
        if (asked.is_mentioned != examples[i].is_mentioned)
            fail_msg("'%s', '%s'", examples[i].text, examples[i].login);
    }
}

static void the_mentions_of_a_text_are_returned(void **state)
{
    (void)state;
    static const struct {
        const char *text, *person;
        bool is_mentioned;
    } examples[] = {
        {"hi @Dr. Ana!", "Dr. Ana", true},
        {"hi @Dr. Ana!", "Ana", false},
        {"hi @Dr", "Dr. Ana", true},
        {"@Ingrid-Marie B", "Ingrid-Marie Berg", true},
        {"谢谢@ana", "Ana", true},
        {"@李雷你好", "李雷", true},
        {"ל@דנה", "דנה", true},
        {"@森様", "森", true},
        {"@森田さん", "森", false},
        {"@田中さん", "田中 太郎", true},
        {"@田中部長おはよう", "田中 太郎", true},
        {"@田中丸さん", "田中 太郎", false},
        {"@山田君子さん", "山田君子", true},
        {"@عبد الله", "عبد الله حسن", true},
        {"@عبد الرحمن", "عبد الله حسن", false},
        {"@Ola", "Ola Nordmann", true},
        {"@olanordmann", "Ola Nordmann", true},
        {"@Ola Nordmann", "Ola", false},
        {"@maja b, hi", "Maja B", true},
        {"@maja and @ola: Ana", "Ana", false},
        {"> @ana said\n- **@kari.n**", "kari.n", true},
        {"`@ana` ana@a.example", "Ana", false},
        {"```\n@ana\n```", "Ana", false},
        {"@Analyse", "Ana", false},
        {"Ana", "Ana", false},
        {"@ana", "", false},
    };
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++)
        if (is_mentioned(examples[i].text, examples[i].person) != examples[i].is_mentioned)
            fail_msg("'%s', '%s'", examples[i].text, examples[i].person);
}

static void the_last_of_many_is_mentioned_too(void **state)
{
    (void)state;
    char text[2000], last[24] = "";
    size_t len = 0;
    for (int i = 1; i <= 100; i++) {
        snprintf(last, sizeof last, "Person %d", i);
        len += (size_t)snprintf(text + len, sizeof text - len, "@%s, ", last);
    }
    assert_true(is_mentioned(text, last));
}

static void rooms_are_links(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"#ops, #Ops. (#ops)",
         ROOM("/ops", "#ops") ", " ROOM("/ops", "#Ops") ". (" ROOM("/ops", "#ops") ")"},
        {"去#运维看看", "去" ROOM("/%E8%BF%90%E7%BB%B4", "#运维") "看看"},
        {"#ops-night #ops-day #3d",
         ROOM("/ops-night", "#ops-night") " " ROOM("/ops-day", "#ops-day") " " ROOM("/3d", "#3d")},
    };
    CHECK(examples);
    static const char *const texts[] = {
        "#42 C#sharp ##a &#39; /#a #00a2ff #fff #FFFFFF #00a2ff80 #-a # a #",
        "#api #cluster", /* no rooms */
    };
    STAYS(texts);
}

/* ---- any text ---- */

static uint32_t next_random(uint32_t *state)
{
    *state = *state * 1664525u + 1013904223u;
    return *state >> 16;
}

/* Characters that are special here, in Markdown or in HTML, and some of all scripts. */
static const char *const pieces[] = {
    "[",           "](http://a/b)",
    "<",           ">",
    "\"",          "'",
    "&",           "*",
    "**",          "***",
    "_",           "__",
    "~",           "~~",
    "`",           "``",
    "```",         "\n",
    "\n\n",        "> ",
    ">",           "- ",
    "* ",          "1. ",
    "2) ",         "# ",
    "  ",          "[",
    "]",           "](",
    "(",           ")",
    "![",          "@",
    "#",           "a",
    "B",           "7",
    " ",           " ",
    " ",           ".",
    ",",           ";",
    ":",           "/",
    "-",           "ana",
    "Dr. Ana",     "@Dr. Ana",
    "@ana",        "#ops",
    "http://",     "https://a",
    "www.",        "a.b",
    "mailto:",     "k@a.example",
    "\\",          "<script>",
    "</a>",        "&#x3c;",
    "&lt;",        "=\"",
    "javascript:", "\t",
    "|",           "---",
    "ø",           "é",
    "ß",           "И",
    "δ",           "مرحبا",
    "שלום",        "می‌خواهم",
    "नमस्ते",        "สวัสดี",
    "你好",        "こんにちは",
    "안녕",        "李雷",
    "。",          "，",
    "「",          "」",
    "…",           "“",
    "”",           "€",
    "🫖",        "👩‍💻",
    "❤️",      "\u2028",
    "\u200b",      "\u202e",
    "İ",           "２",
};

static struct slice write_at_random(char *text, size_t size, uint32_t *seed)
{
    size_t len = 0;
    for (size_t count = 1 + next_random(seed) % 30; count > 0; count--) {
        const char *piece = pieces[next_random(seed) % (sizeof pieces / sizeof pieces[0])];
        uint32_t point = next_random(seed) % 8 == 0 ? next_random(seed) : 0;
        char other[4] = {(char)(0xe0 | point >> 12), (char)(0x80 | (point >> 6 & 0x3f)),
                         (char)(0x80 | (point & 0x3f)), '\0'};
        if (point >= 0x800 && text_valid(slice_make(other, 3))) piece = other;
        assert_true(len + strlen(piece) <= size);
        memcpy(text + len, piece, strlen(piece));
        len += strlen(piece);
    }
    return slice_make(text, len);
}

static void every_text_stays_readable_in_order(void **state)
{
    (void)state;
    uint32_t seed = 20261125;
    char text[1024];
    for (int round = 0; round < 40000; round++) {
        struct slice typed = write_at_random(text, sizeof text, &seed);
        (void)html_of(typed);
        assert_true(text_valid(buf_slice(&html)));
        const char *problem = shown_problem(buf_slice(&html), typed);
        if (problem != NULL) fail_msg("%s:\n%.*s\n%s", problem, (int)typed.len, typed.at, html.at);
    }
    buf_close(&html);
}

static void reject_mention(void *owner, const struct part *part)
{
    const struct buf *copy = owner;
    if (part->kind == PART_PERSON) fail_msg("a mention in:\n%.*s", (int)copy->len, copy->at);
}

/* Leaves out what a copy may change: line breaks, quote signs, and the character before "@". */
static void add_bare(struct buf *out, struct slice text)
{
    while (text.len > 0) {
        uint32_t point = text_next(&text);
        if (point != '\n' && point != '>' && point != ' ' && point != 0x200c)
            text_add_point(out, point);
    }
}

static void a_copy_of_any_text_is_whole_and_mentions_nobody(void **state)
{
    (void)state;
    uint32_t seed = 106;
    char text[1024];
    for (int round = 0; round < 10000; round++) {
        struct slice typed = write_at_random(text, sizeof text, &seed);
        LOCAL_BUF(copy, CHAT_TEXT_MAX);
        LOCAL_BUF(found, CHAT_TEXT_MAX);
        LOCAL_BUF(wanted, CHAT_TEXT_MAX);
        forwards_add_copy(&copy, slice_of("Ana:"), typed);
        parts_read(buf_slice(&copy), &names, reject_mention, &copy);
        add_bare(&found, buf_slice(&copy));
        buf_add(&wanted, slice_of("Ana:"));
        add_bare(&wanted, typed);
        if (!slice_equal(buf_slice(&found), buf_slice(&wanted)))
            fail_msg("%.*s\nbecame\n%.*s", (int)typed.len, typed.at, (int)copy.len, copy.at);
    }
}

/* Fills a message to the maximum with one text. */
static struct slice repeated(char text[CHAT_TEXT_MAX], struct slice piece)
{
    size_t len = 0;
    size_t count = CHAT_TEXT_CODE_POINTS_MAX / text_code_points(piece);
    for (size_t i = 0; i < count && len + piece.len <= CHAT_TEXT_MAX; i++) {
        memcpy(text + len, piece.at, piece.len);
        len += piece.len;
    }
    return slice_make(text, len);
}

static size_t json_len_of(struct slice text)
{
    struct buf json;
    (void)html_of(text);
    buf_init(&json, HTML_MAX);
    json_add_escaped(&json, buf_slice(&html));
    assert_false(json.overflowed);
    size_t len = json.len;
    buf_close(&json);
    return len;
}

/* S-32: a page has room for PAGE_MESSAGES of them. */
static void no_message_is_longer_than_the_limit_as_markup(void **state)
{
    (void)state;
    static char text[CHAT_TEXT_MAX];
    uint32_t seed = 50;
    char piece[1024];
    for (int round = 0; round < 400; round++) {
        struct slice typed = repeated(text, write_at_random(piece, sizeof piece, &seed));
        assert_true(json_len_of(typed) <= MARKUP_MAX);
        assert_null(shown_problem(buf_slice(&html), typed));
    }
    buf_close(&html);
}

/* S-32 */
static void a_text_with_too_much_markup_is_shown_as_written(void **state)
{
    (void)state;
    static char text[CHAT_TEXT_MAX];
    static const struct slice bad[] = {SLICE("> a\n\n"), SLICE("@a\n"), SLICE("www.a.b\n"),
                                       SLICE("- a\n* b\n")};
    struct buf expected;
    buf_init(&expected, HTML_MAX);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct slice written = repeated(text, bad[i]);
        buf_reset(&expected);
        buf_add_html(&expected, written);
        (void)html_of(written);
        assert_true(slice_equal(buf_slice(&html), buf_slice(&expected)));
    }
    buf_close(&expected);
    buf_close(&html);
}

static void any_bytes_are_handled(void **state)
{
    (void)state;
    uint32_t seed = 7;
    char text[300];
    for (int round = 0; round < 5000; round++) {
        size_t len = next_random(&seed) % sizeof text;
        for (size_t i = 0; i < len; i++)
            text[i] = (char)next_random(&seed);
        (void)html_of(slice_make(text, len));
        parts_read(slice_make(text, len), &names, take_name,
                   &(struct asked){.is_mentioned = false});
    }
    buf_close(&html);
}

/* ---- previews ---- */

static void a_preview_is_one_line_that_keeps_strikes(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"~Friday~ Monday", "~Friday~ Monday"},
        {"**a**  ~~b~~\n\n`c`", "a ~~b~~ c"},
        {"- ~~**a** [b](http://c/d)~~ e", "- ~~a b (c)~~ e"},
        {"so:\n- a\n- b\n1. c", "so: - a - b 1. c"},
        {"> can you?\nyes", "> can you? yes"},
        {"```sql\nselect 1;\n```", "select 1;"},
        {"```\nselect 1;\n  select 2;\n```\nok", "select 1; select 2; ok"},
        {"2*3*4 <b> & @ana #ops http://a/b", "2*3*4 <b> & @ana #ops http://a/b"},
        {" \n", ""},
        {"http://a/b/1#forwarded", "Forwarded a message"},
        {"so\n http://a/b/1#forwarded \r\ngood", "Forwarded a message · so good"},
        {"see http://a/b/1#forwarded", "see http://a/b/1#forwarded"},
        {"http://a/b/1#forwarded-for", "http://a/b/1#forwarded-for"},
        {"http://a/headers#forwarded", "http://a/headers#forwarded"},
        {"http://a/b/1", "http://a/b/1"},
    };
    struct buf line;
    buf_init(&line, HTML_MAX);
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        buf_reset(&line);
        markup_preview(&line, &(struct wording){.text = slice_from(examples[i].text)}, NULL);
        buf_add_char(&line, '\0');
        assert_string_equal(line.at, examples[i].html);
    }

    static char text[CHAT_TEXT_MAX];
    buf_reset(&line);
    markup_preview(&line, &(struct wording){.text = repeated(text, slice_of("🫖"))}, NULL);
    assert_true(line.len >= 120 && line.len < CHAT_TEXT_MAX && text_valid(buf_slice(&line)));
    buf_close(&line);
}

static void hebrew_and_arabic_join_short_words_to_formatted_ones(void **state)
{
    (void)state;
    static const struct example examples[] = {{"ה**מסמך**", "ה<strong>מסמך</strong>"},
                                              {"و**مهم**", "و<strong>مهم</strong>"},
                                              {"ו~~לא~~", "ו<del>לא</del>"},
                                              {"ב`main`", "ב<code>main</code>"}};
    static const char *const plain[] = {"٢*٣*", "א*ב*ג", "שם_קובץ_", "צ`אט עם ג`ון"};
    CHECK(examples);
    assert_non_null(strstr(html_of(slice_of("ב#אבא")), ">#אבא</a>"));
    assert_non_null(strstr(html_of(slice_of("وhttps://tea.test/")), ">https://tea.test/</a>"));
    STAYS(plain);
}

#define LRM "\xe2\x80\x8e"
#define RLM "\xe2\x80\x8f"

static void a_line_gets_a_mark_if_its_first_letter_misleads(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"OK שלום\nכן means yes", RLM "OK שלום\n" LRM "כן means yes"},
        {"> `make all` כן",
         "<blockquote dir=\"auto\">" RLM "<code>make all</code> כן</blockquote>"},
        {"```\nx = שלום\n```", "<pre><code>x = שלום</code></pre>"}};
    static const char *const plain[] = {"שלום OK", "yes is כן", RLM "OK שלום"};
    CHECK(examples);
    STAYS(plain);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hebrew_and_arabic_join_short_words_to_formatted_ones),
        cmocka_unit_test(a_line_gets_a_mark_if_its_first_letter_misleads),
        cmocka_unit_test(marks_around_words_format_them),
        cmocka_unit_test(other_marks_stay_as_text),
        cmocka_unit_test(code_is_literal),
        cmocka_unit_test(code_of_several_lines_shows_all_of_them),
        cmocka_unit_test(a_quote_covers_its_own_lines),
        cmocka_unit_test(lists_keep_their_typed_marks),
        cmocka_unit_test(addresses_are_links),
        cmocka_unit_test(a_label_always_shows_its_host),
        cmocka_unit_test(a_ticket_is_short_and_shows_its_host),
        cmocka_unit_test(punctuation_around_an_address_is_not_part_of_it),
        cmocka_unit_test(only_harmless_schemes_become_links),
        cmocka_unit_test(no_text_becomes_a_tag),
        cmocka_unit_test(people_are_mentioned_by_their_names),
        cmocka_unit_test(a_name_has_one_class_however_it_is_written),
        cmocka_unit_test(with_accounts_only_the_login_mentions),
        cmocka_unit_test(the_mentions_of_a_text_are_returned),
        cmocka_unit_test(the_last_of_many_is_mentioned_too),
        cmocka_unit_test(rooms_are_links),
        cmocka_unit_test(every_text_stays_readable_in_order),
        cmocka_unit_test(a_copy_of_any_text_is_whole_and_mentions_nobody),
        cmocka_unit_test(no_message_is_longer_than_the_limit_as_markup),
        cmocka_unit_test(a_text_with_too_much_markup_is_shown_as_written),
        cmocka_unit_test(any_bytes_are_handled),
        cmocka_unit_test(a_preview_is_one_line_that_keeps_strikes),
    };
    return cmocka_run_group_tests(tests, begin, NULL);
}
