#include "pages/message/excerpt.h"

#include "base/text.h"
#include "chat/files/file_names.h"
#include "chat/markup/people.h"
#include "pages/message/direction.h"
#include "pages/message/forwards.h"

enum {
    SHOWN_BYTES = 400,
    SHOWN_LINES = 6,
    BEFORE_BYTES = 80, /* shown before the first word that was found */
    VISIBLE_MAX = 3 * CHAT_TEXT_MAX + MENTIONED_MAX * NAME_MAX_BYTES
};

/* The bits of a style, from the outermost element to the innermost. */
enum style { QUOTE, STRONG, ITALICS, STRUCK, CODE, LINK, PERSON, MARK, STYLES };

static const struct {
    const char *begin, *end;
} tags[STYLES] = {[QUOTE] = {"<span class=\"quoted\">", "</span>"},
                  [STRONG] = {"<strong>", "</strong>"},
                  [ITALICS] = {"<em>", "</em>"},
                  [STRUCK] = {"<del>", "</del>"},
                  [CODE] = {"<code>", "</code>"},
                  [LINK] = {"<span class=\"link\">", "</span>"},
                  [PERSON] = {"<span class=\"mention\">", "</span>"},
                  [MARK] = {"<mark>", "</mark>"}};

struct visible { /* the text as readers see it */
    struct buf text;
    struct buf styles; /* one for each byte of the text */
    unsigned style;    /* of the open parts */
    bool needs_break;  /* a block has begun or ended */
};

static unsigned style_of(enum part_kind kind)
{
    if (kind == PART_QUOTE) return 1u << QUOTE;
    if (kind == PART_STRONG || kind == PART_HEADING) return 1u << STRONG;
    if (kind == PART_ITALICS) return 1u << ITALICS;
    if (kind == PART_STRUCK) return 1u << STRUCK;
    if (kind == PART_CODE || kind == PART_CODE_LINES) return 1u << CODE;
    if (kind == PART_ADDRESS || kind == PART_LINK) return 1u << LINK;
    return kind == PART_PERSON ? 1u << PERSON : 0;
}

static void add_styled(struct visible *visible, struct slice text, unsigned style)
{
    buf_add(&visible->text, text);
    while (visible->styles.len < visible->text.len)
        buf_add_char(&visible->styles, (char)style);
}

static void add_words(struct visible *visible, struct slice text, unsigned style)
{
    if (visible->needs_break) add_styled(visible, slice_of("\n"), 0);
    visible->needs_break = false;
    add_styled(visible, text, style);
}

static void take_part(void *owner, const struct part *part)
{
    struct visible *visible = owner;
    unsigned style = style_of(part->kind);
    if (part_breaks_line(part)) visible->needs_break = visible->text.len > 0;
    if (part_begins_later_cell(part)) add_words(visible, slice_of(" | "), visible->style);
    if (part->kind >= PART_STRONG)
        visible->style = part->is_end ? visible->style & ~style : visible->style | style;
    if (part->kind == PART_LINK && part->is_end) {
        add_styled(visible, slice_of(" ("), visible->style);
        add_styled(visible, part->text, visible->style);
        add_styled(visible, slice_of(")"), visible->style);
    }
    if (part->text.len == 0 || (part->kind >= PART_STRONG && part->kind != PART_ITEM)) return;
    add_words(visible, part->text, visible->style | style);
}

/* Starts at the line of the first word that was found, unless that word is near the beginning. */
static size_t start_of(struct slice text, const struct search *search)
{
    struct slice found = search == NULL ? slice_of("") : search_first(search, text);
    size_t place = found.len == 0 ? 0 : (size_t)(found.at - text.at), lines = 0;
    for (size_t i = 0; i < place; i++)
        lines += text.at[i] == '\n';
    if (place + found.len <= SHOWN_BYTES && lines < SHOWN_LINES) return 0;
    size_t start = place;
    while (start > 0 && place - start < BEFORE_BYTES && text.at[start - 1] != '\n')
        start--;
    return text_beginning(text, start).len;
}

static struct slice shown_of(struct slice text)
{
    text = text_beginning(text, SHOWN_BYTES);
    for (size_t i = 0, lines = 0; i < text.len; i++)
        if (text.at[i] == '\n' && ++lines == SHOWN_LINES) return slice_first(text, i);
    return text;
}

/* Keeps the outer elements that both styles have. */
static void change_style(struct buf *out, unsigned from, unsigned to)
{
    int first = 0;
    while (first < STYLES && ((from ^ to) >> first & 1) == 0)
        first++;
    for (int i = STYLES - 1; i >= first; i--)
        if (from >> i & 1) buf_add(out, slice_from(tags[i].end));
    for (int i = first; i < STYLES; i++)
        if (to >> i & 1) buf_add(out, slice_from(tags[i].begin));
}

static void add_shown(struct buf *out, struct slice shown, const char *styles,
                      const struct search *search)
{
    bool is_marked[SHOWN_BYTES] = {false};
    unsigned open = 0;
    struct direction line = {.start = out->len};
    if (search != NULL) search_mark(search, shown, is_marked);
    for (size_t i = 0, end; i < shown.len; i = end) {
        unsigned style = (unsigned char)styles[i] | (unsigned)is_marked[i] << MARK;
        for (end = i + 1; end < shown.len && shown.at[end - 1] != '\n'; end++)
            if (styles[end] != styles[i] || is_marked[end] != is_marked[i]) break;
        change_style(out, open, style);
        struct slice run = slice_make(shown.at + i, end - i);
        buf_add_html(out, run);
        direction_count(&line, run, (style & (1u << CODE | 1u << LINK | 1u << PERSON)) == 0);
        if (end == shown.len || shown.at[end - 1] == '\n') direction_end_line(&line, out);
        open = style;
    }
    change_style(out, open, 0);
}

/* `styles` is NULL for a text without formatting. */
static void add_part(struct buf *out, struct slice all, const char *styles,
                     const struct search *search)
{
    static const char plain[SHOWN_BYTES];
    size_t start = start_of(all, search);
    struct slice shown = shown_of(slice_skip(all, start));
    if (start > 0) buf_add(out, slice_of("… "));
    if (shown.len > 0) add_shown(out, shown, styles == NULL ? plain : styles + start, search);
    if (start + shown.len < all.len) buf_add(out, slice_of(" …"));
}

void excerpt_add(struct buf *out, const struct wording *wording, const struct accounts *accounts,
                 const struct search *search)
{
    struct wording read = *wording;
    struct visible visible = {.style = 0};
    buf_init(&visible.text, VISIBLE_MAX);
    buf_init(&visible.styles, VISIBLE_MAX);
    /* The rest is never shown. */
    if (search == NULL) read.text = text_beginning(read.text, 4 * SHOWN_BYTES);
    forwards_read(&read, accounts, take_part, &visible);
    add_part(out, buf_slice(&visible.text), visible.styles.at, search);
    buf_close(&visible.text);
    buf_close(&visible.styles);
}

void excerpt_add_names(struct buf *out, struct slice files, const struct search *search)
{
    LOCAL_BUF(names, FILE_NAMES_MAX);
    file_names_add(&names, files);
    add_part(out, buf_slice(&names), NULL, search);
}
