/* Removes hidden text (unseen.h). */
#include "base/text.h"
#include "base/unseen.h"

enum { BLACK_FLAG = 0x1f3f4, ARABIC_FIRST = 0x620, ARABIC_LAST = 0x8ff };

/* Joins two Arabic letters without a ligature. No other script needs three in a row. */
#define WITHOUT_LIGATURE "\u200d\u200c\u200d"

/* The characters of one kind that the text begins with. */
static struct slice first_run(struct slice text, bool (*is_of_kind)(uint32_t point))
{
    struct slice rest = text;
    for (struct slice ahead = text; is_of_kind(text_next(&ahead));)
        rest = ahead;
    return slice_first(text, text.len - rest.len);
}

/* Where the next run of invisible characters begins, or the text's length. */
static size_t find_run(struct slice text)
{
    static const bool may_begin[256] = {
        [0xc2] = true, [0xcd] = true, [0xd8] = true, [0xe1] = true, [0xe2] = true,
        [0xe3] = true, [0xef] = true, [0xf0] = true, [0xf3] = true};
    for (size_t at = 0; at < text.len; at++) {
        if (!may_begin[(unsigned char)text.at[at]]) continue;
        struct slice rest = slice_skip(text, at);
        if (unseen_is(text_next(&rest))) return at;
    }
    return text.len;
}

/* Returns 0 for an empty text. */
static uint32_t last_point(struct slice text)
{
    struct slice last = slice_skip(text, text.len > 0 ? text_beginning(text, text.len - 1).len : 0);
    return text_next(&last);
}

/* How many first bytes of a run of tags and selectors show. `before` is 0 at the start of a text.
 * `is_at_cut` is true if the run begins or ends a piece, so that the next or the previous piece may
 * complete it. */
static size_t shown_len(uint32_t before, struct slice run, bool is_at_cut)
{
    struct slice rest = run;
    uint32_t first = text_next(&rest);
    bool is_continued = is_at_cut && before == 0;
    if (unseen_is_selector(first))
        return is_continued || unseen_has_variant(before, first) ? run.len - rest.len : 0;
    if (before != BLACK_FLAG && !is_continued) return 0;
    return is_at_cut && unseen_is_part_of_flag(run) ? run.len : unseen_flag_letters(run);
}

/* The two parts of a run that stay. Our markup's escapes touch the sign that they belong to
 * (slack/text.h), so the middle of a run goes, and never one of its ends. */
struct ends {
    struct slice first, last;
};

/* `shown` is the selector or the flag's letters that the run begins with. It may be empty. */
static struct ends ends_of(uint32_t before, struct slice run, struct slice shown)
{
    struct ends ends = {.first = shown, .last = slice_first(run, 0)};
    if (before >= ARABIC_FIRST && before <= ARABIC_LAST && slice_is(run, WITHOUT_LIGATURE))
        ends.first = run;
    for (struct slice rest = slice_skip(run, ends.first.len); rest.len > 0;) {
        struct slice character = rest;
        if (unseen_may_hide(text_next(&rest))) continue;
        character.len -= rest.len;
        if (ends.first.len == 0)
            ends.first = character;
        else
            ends.last = character;
    }
    return ends;
}

/* Moves a part of the text to `len`, and returns where it ends then. */
static size_t keep(struct buf *text, size_t len, struct slice part)
{
    if (part.len > 0) memmove(text->at + len, part.at, part.len);
    return len + part.len;
}

static void drop_hidden(struct buf *text, size_t start, bool is_piece)
{
    struct slice rest = slice_skip(buf_slice(text), start);
    size_t len = start;
    while (rest.len > 0) {
        struct slice seen = slice_first(rest, find_run(rest)), after = slice_skip(rest, seen.len);
        struct slice run = first_run(after, unseen_is), hiding = first_run(run, unseen_may_hide);
        bool is_at_cut = is_piece && (seen.len == 0 || hiding.len == after.len);
        uint32_t before = last_point(seen);
        size_t shown = hiding.len > 0 ? shown_len(before, hiding, is_at_cut) : 0;
        struct ends ends = ends_of(before, run, slice_first(run, shown));
        len = keep(text, len, seen);
        len = keep(text, len, ends.first);
        len = keep(text, len, ends.last);
        rest = slice_skip(after, run.len);
    }
    buf_truncate(text, len);
}

void unseen_drop_hidden(struct buf *text, size_t start)
{
    drop_hidden(text, start, false);
}

void unseen_drop_hidden_in_piece(struct buf *text, size_t start)
{
    drop_hidden(text, start, true);
}

struct slice unseen_without_hidden(struct buf *scratch, struct slice text)
{
    if (find_run(text) == text.len || !text_valid(text)) return text;
    buf_reset(scratch);
    buf_add(scratch, text);
    unseen_drop_hidden(scratch, 0);
    return buf_slice(scratch);
}
