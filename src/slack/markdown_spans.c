/* Converts the forms within a line of Markdown: escapes, entities, code, marks and links.
 *
 * Each take_ function adds what it recognizes at the front of `rest` and returns its length, or
 * returns 0. A search that fails has a limit, or can fail only once in a line, so the work stays
 * linear. */
#include "base/ascii.h"
#include "slack/markdown.h"

enum {
    BACKTICKS_MAX = 4, /* longer runs begin no code */
    NESTING_MAX = 2,   /* of the brackets in a label, and of the parentheses in an address */
    ENTITY_MAX = 10,   /* bytes, with its "&" and ";" */
    POINT_MAX = 0x10ffff
};

/* U+200C, which is invisible. To our markup it is a letter, so no code begins after it. */
#define NON_JOINER "\xe2\x80\x8c"

static const struct slice joiner = SLICE(SLACK_JOINER);

/* Returns 0 outside the text. */
static char char_at(struct slice text, size_t at)
{
    return at < text.len ? text.at[at] : '\0';
}

/* Returns the byte before `rest`, or 0 at the beginning of the line. */
static char char_before(const struct markdown_line *line, struct slice rest)
{
    return rest.len < line->all.len ? rest.at[-1] : '\0';
}

static uint32_t first_point(struct slice text)
{
    return text_next(&text);
}

static size_t run_len(struct slice text)
{
    size_t len = 1;
    while (len < text.len && text.at[len] == text.at[0])
        len++;
    return len;
}

static bool is_blank(char c)
{
    return (unsigned char)c <= ' ';
}

static bool is_escape(struct slice text)
{
    char sign = char_at(text, 1);
    return char_at(text, 0) == '\\' && !is_blank(sign) && (unsigned char)sign < 0x7f &&
           !text_is_alnum(sign);
}

/* Removes bytes that were added earlier in this line. */
static void remove_bytes(struct buf *out, size_t start, size_t len)
{
    if (out->overflowed) return;
    memmove(out->at + start, out->at + start + len, out->len - start - len);
    out->len -= len;
}

/* ---- escapes and entities ---- */

/* Could our markup take this character for a mark? `before` and `next` are its neighbours. */
static bool needs_joiner(const struct slack_text *text, uint32_t point, char before, char next)
{
    switch (point) {
    case '*':
    case '_':
    case '~':
        return !(before == ' ' && next == ' ') && !(text_is_alnum(before) && text_is_alnum(next));
    case '@':
    case U'＠':
    case '#': return !text_is_inside_word(slack_text_last(text));
    case '-': return before == '\0';
    case '.':
    case ')': return before >= '0' && before <= '9' && next == ' ';
    case ']': return next == '(';
    default: return false;
    }
}

/* Adds the character for which the first `len` bytes stand, so that it is shown as it is. */
static size_t add_literal(struct markdown_line *line, uint32_t point, struct slice rest, size_t len)
{
    struct buf *out = line->text->out;
    char before = char_before(line, rest);
    if (point == '>' && before == '\0') buf_add(out, joiner);
    bool has_joiner = needs_joiner(line->text, point, before, char_at(rest, len));
    if (point == '`') buf_add(out, slice_of(NON_JOINER));
    if (point == '|' && (line->syntax & SLACK_IN_ROW) != 0) buf_add_char(out, '\\');
    text_add_point(out, point);
    if (has_joiner) buf_add(out, joiner);
    return len;
}

/* Returns the code point of "#65" or "#x41". Returns 0 if it is invalid or a control. */
static uint32_t numbered_point(struct slice name)
{
    uint32_t point = 0;
    int base = slice_take(&name, "x") || slice_take(&name, "X") ? 16 : 10;
    for (size_t i = 0; i < name.len; i++) {
        int digit = ascii_hex_digit(name.at[i]);
        if (digit < 0 || digit >= base) return 0;
        point = point * (uint32_t)base + (uint32_t)digit;
    }
    bool is_control = point < ' ' || (point >= 0x7f && point < 0xa0);
    return is_control || point > POINT_MAX || (point >= 0xd800 && point < 0xe000) ? 0 : point;
}

/* HTML has over 2,000 names. These are the common ones; mrkdwn.c knows "amp", "lt" and "gt". */
static uint32_t named_point(struct slice name)
{
    static const struct {
        struct slice name;
        uint32_t point;
    } entities[] = {{SLICE("apos"), '\''},  {SLICE("bull"), U'•'},   {SLICE("copy"), U'©'},
                    {SLICE("deg"), U'°'},   {SLICE("emsp"), 0x2003}, {SLICE("euro"), U'€'},
                    {SLICE("ge"), U'≥'},    {SLICE("hellip"), U'…'}, {SLICE("larr"), U'←'},
                    {SLICE("le"), U'≤'},    {SLICE("mdash"), U'—'},  {SLICE("middot"), U'·'},
                    {SLICE("nbsp"), 0xa0},  {SLICE("ndash"), U'–'},  {SLICE("plusmn"), U'±'},
                    {SLICE("quot"), '"'},   {SLICE("rarr"), U'→'},   {SLICE("reg"), U'®'},
                    {SLICE("times"), U'×'}, {SLICE("trade"), U'™'}};
    for (size_t i = 0; i < sizeof entities / sizeof *entities; i++)
        if (slice_equal(name, entities[i].name)) return entities[i].point;
    return 0;
}

static size_t take_entity(struct markdown_line *line, struct slice rest)
{
    size_t end = slice_find(slice_first(rest, ENTITY_MAX), ';');
    if (end == ENTITY_MAX || end == rest.len) return 0;
    struct slice name = slice_skip(slice_first(rest, end), 1);
    uint32_t point = slice_take(&name, "#") ? numbered_point(name) : named_point(name);
    return point == 0 ? 0 : add_literal(line, point, rest, end + 1);
}

/* A bar keeps its backslash, because it ends an address anyway and may be in a table. */
void slack_markdown_add_address(struct buf *out, struct slice address)
{
    for (; address.len > 0; address = slice_skip(address, 1)) {
        if (is_escape(address) && address.at[1] != '|') address = slice_skip(address, 1);
        buf_add_char(out, address.at[0]);
    }
}

/* ---- code ---- */

/* Returns the offset of the next run of exactly `run` backticks, or text.len. */
static size_t find_backticks(struct slice text, size_t run)
{
    size_t at = 0;
    while ((at += slice_find(slice_skip(text, at), '`')) < text.len) {
        size_t len = run_len(slice_skip(text, at));
        if (len == run) break;
        at += len;
    }
    return at;
}

static void add_code(struct slack_text *text, struct slice code)
{
    /* Our markup sees no code in "it`s", or in a face such as (´・ω・`). */
    uint32_t last = slack_text_last(text);
    bool is_face = last >= 0x80 && text_kind(last) == TEXT_SIGN && !text_is_alnum(char_at(code, 0));
    if (is_face || text_kind(last) == TEXT_LETTER || last == '`') buf_add_char(text->out, ' ');
    size_t start = text->out->len;
    for (size_t at; (at = slice_search(code, slice_of("``"))) < code.len;) {
        slack_mrkdwn_add(text, slice_first(code, at + 1), SLACK_IN_CODE);
        buf_add(text->out, joiner); /* two backticks would end it */
        code = slice_skip(code, at + 1);
    }
    slack_mrkdwn_add(text, code, SLACK_IN_CODE);
    slack_text_style(text, start, SLACK_CODE);
}

static size_t take_code(struct markdown_line *line, struct slice rest)
{
    size_t run = run_len(rest);
    struct slice after = slice_skip(rest, run);
    bool may_end = run <= BACKTICKS_MAX && (line->missing_runs & 1u << run) == 0;
    size_t len = may_end ? find_backticks(after, run) : after.len;
    if (len < after.len) {
        struct slice code = slice_first(after, len);
        add_code(line->text, text_blank(code) ? code : slice_trim(code));
        return len + 2 * run;
    }
    if (may_end) line->missing_runs |= 1u << run;
    for (size_t i = 0; i < run; i++)
        buf_add(line->text->out, slice_of(NON_JOINER "`"));
    return run;
}

/* ---- marks ---- */

/* Our markup reads single marks as Markdown does, but is stricter about the neighbours of these. */
static const struct mark {
    struct slice signs;
    unsigned style;
} marks[MARKDOWN_MARKS] = {{SLICE("**"), SLACK_BOLD},
                           {SLICE("__"), SLACK_BOLD},
                           {SLICE("___"), SLACK_BOLD | SLACK_ITALIC},
                           {SLICE("~~"), SLACK_STRUCK}};

/* "__init__.py" and "__len__()" are names, although Markdown would make them bold. */
static bool is_in_name(char sign, struct slice after)
{
    char next = char_at(after, 0);
    return sign == '_' && (text_kind(first_point(after)) >= TEXT_LETTER || next == '(' ||
                           (next == '.' && text_is_alnum(char_at(after, 1))));
}

static void end_mark(struct markdown_line *line, size_t place, struct slice after)
{
    struct slack_text *text = line->text;
    size_t inside = line->open[place], start = inside - marks[place].signs.len;
    unsigned style = marks[place].style;
    if ((line->syntax & SLACK_IN_BOLD) != 0) style &= ~(unsigned)SLACK_BOLD;
    for (size_t i = 0; i < MARKDOWN_MARKS; i++)
        if (line->open[i] >= inside) line->open[i] = 0;
    remove_bytes(text->out, start, marks[place].signs.len);
    slack_text_style(text, start, style);
    uint32_t next = first_point(after);
    if (text_kind(next) == TEXT_LETTER || ascii_is_one_of(next, "%$#@<[{`"))
        buf_add(text->out, joiner);
}

/* A mark that may begin a style is added as it is, and is replaced when its partner comes. */
static size_t take_mark(struct markdown_line *line, struct slice rest)
{
    struct buf *out = line->text->out;
    struct slice signs = slice_first(rest, run_len(rest)), after = slice_skip(rest, signs.len);
    size_t place = 0;
    while (place < MARKDOWN_MARKS && !slice_equal(signs, marks[place].signs))
        place++;
    if (place < MARKDOWN_MARKS && line->open[place] != 0 && !is_blank(char_before(line, rest))) {
        if (!is_in_name(signs.at[0], after)) {
            end_mark(line, place, after);
            return signs.len;
        }
        line->open[place] = 0;
    }
    bool may_begin = place < MARKDOWN_MARKS && !is_blank(char_at(after, 0)) &&
                     !text_is_inside_word(slack_text_last(line->text));
    buf_add(out, signs);
    if (may_begin && !out->overflowed) line->open[place] = out->len;
    return signs.len;
}

/* ---- links ---- */

/* Returns the offset of the first sign that closes nothing, or text.len. A blank ends an address.
 */
static size_t find_close(struct slice text, const char pair[2])
{
    size_t depth = 0;
    for (size_t at = 0; at < text.len; at++) {
        char c = text.at[at];
        if (c == '\\') at++;
        if ((c == pair[1] && depth-- == 0) || (c == ' ' && pair[0] == '(')) return at;
        if (c == pair[0] && ++depth > NESTING_MAX) break;
    }
    return text.len;
}

/* Removes `(address "title")` from the front. Returns the address, or nothing if it is invalid. */
static struct slice cut_address(struct slice *rest)
{
    if (!slice_take(rest, "(")) return slice_of("");
    bool has_angles = slice_take(rest, "<");
    struct slice address = slice_first(*rest, find_close(*rest, has_angles ? "<>" : "()"));
    *rest = slice_skip(*rest, address.len + has_angles);
    if (slice_take(rest, " \""))
        (void)slice_cut(rest, '"');
    else if (slice_take(rest, " '"))
        (void)slice_cut(rest, '\'');
    return slice_take(rest, ")") ? address : slice_of("");
}

static bool is_web_address(struct slice address)
{
    return slice_take(&address, "https://") || slice_take(&address, "http://") ||
           slice_take(&address, "mailto:");
}

/* An image becomes a link to it. A relative address leads nowhere here, so its link stays. */
static size_t take_link(struct markdown_line *line, struct slice rest)
{
    struct slack_text *text = line->text;
    struct slice after = rest;
    if (!slice_take(&after, "[") && !slice_take(&after, "![")) return 0;
    struct slice label = slice_first(after, find_close(after, "[]"));
    after = slice_skip(after, label.len + 1);
    struct slice typed = cut_address(&after);
    if (!is_web_address(typed)) return 0;
    LOCAL_BUF(plain, typed.len);
    slack_markdown_add_address(&plain, typed);
    struct slice address = buf_slice(&plain);
    if (slack_label_is_address(label, typed) || slack_label_is_address(label, address)) {
        slack_text_begin_address(text, slice_of(""), address);
        slack_mrkdwn_add(text, address, SLACK_ENTITIES | SLACK_IN_CODE);
        slack_text_end_address(text, after);
    } else {
        size_t start = text->out->len;
        buf_add_char(text->out, '['); /* so the label begins a word */
        slack_mrkdwn_add(text, label, line->syntax | SLACK_QUIET);
        remove_bytes(text->out, start, 1);
        slack_mrkdwn_link(text, start, address);
    }
    return rest.len - after.len;
}

/* "<br>" or "<kari@example.com>". mrkdwn.c reads the addresses that have a scheme. */
static size_t take_tag(struct markdown_line *line, struct slice rest)
{
    size_t len = 1;
    while (text_is_alnum(char_at(rest, len)) || ascii_is_one_of(char_at(rest, len), "@.+-_/ "))
        len++;
    struct slice inside = slice_skip(slice_first(rest, len), 1), domain = inside;
    if (char_at(rest, len) != '>') return 0;
    if (ascii_is(inside, "br") || ascii_is(inside, "br/") || ascii_is(inside, "br /")) {
        buf_add_char(line->text->out, (line->syntax & SLACK_IN_ROW) != 0 ? ' ' : '\n');
        return len + 1;
    }
    struct slice name = slice_cut(&domain, '@');
    if (!ascii_is_word(name, ".+-_") || !text_is_alnum(name.at[name.len - 1]) ||
        !ascii_is_word(domain, ".-"))
        return 0;
    slack_text_begin_address(line->text, inside, inside);
    buf_add(line->text->out, inside);
    slack_text_end_address(line->text, slice_skip(rest, len + 1));
    return len + 1;
}

/* Our single marks need a blank between them and a bar. */
static size_t take_bar(struct markdown_line *line, struct slice rest)
{
    if ((line->syntax & SLACK_IN_ROW) == 0) return 0;
    if (ascii_is_one_of(char_before(line, rest), "*_\\")) buf_add_char(line->text->out, ' ');
    buf_add_char(line->text->out, '|');
    if (ascii_is_one_of(char_at(rest, 1), "*_")) buf_add_char(line->text->out, ' ');
    return 1;
}

/* A stranger could write "@all" as "@&#97;ll". So a quoted name with such signs is quiet. */
static size_t take_quoted_name(struct markdown_line *line, struct slice rest)
{
    struct slice after = rest;
    if (!line->text->is_quoting || (!slice_take(&after, "@") && !slice_take(&after, "＠")))
        return 0;
    for (struct slice name = after;;) {
        uint32_t point = text_next(&name);
        if (point == 0 || point == U'＠' || ascii_is_one_of(point, "@ \t")) return 0;
        if (text_kind(point) == TEXT_BLANK || ascii_is_one_of(point, "\\&`*_~![<")) break;
    }
    return add_literal(line, first_point(rest), rest, rest.len - after.len);
}

size_t slack_markdown_take(struct markdown_line *line, struct slice rest)
{
    switch (rest.at[0]) {
    case '\\': return is_escape(rest) ? add_literal(line, (uint32_t)rest.at[1], rest, 2) : 0;
    case '&': return take_entity(line, rest);
    case '`': return take_code(line, rest);
    case '*':
    case '_':
    case '~': return take_mark(line, rest);
    case '!':
    case '[': return take_link(line, rest);
    case '<': return take_tag(line, rest);
    case '|': return take_bar(line, rest);
    case '\xef': /* may begin a wide "@" */
    case '@': return take_quoted_name(line, rest);
    default: return 0;
    }
}
