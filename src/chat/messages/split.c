#include "chat/messages/split.h"

#include "base/text.h"
#include "chat/markup/parts.h"
#include "chat/markup/tables.h"

enum { FENCE_LINE = 4, QUOTE_MARK = 2 }; /* characters of "```\n" and of "> " */

static size_t first_len(struct slice text, size_t code_points_max)
{
    size_t most = text_prefix(text, code_points_max), half = most / 2;
    if (most == text.len) return most;
    const char *end = memrchr(text.at + half, '\n', most - half);
    if (end == NULL) end = memrchr(text.at + half, ' ', most - half);
    if (end != NULL) return (size_t)(end - text.at) + 1;
    size_t len = most;
    while (len > half && text.at[len] == '`' && text.at[len - 1] == '`')
        len--; /* not inside a fence */
    return len > half ? len : most;
}

/* Removes the rest of a fence's line if it names a language, and returns that name. */
static struct slice take_language(struct slice *code, bool ends_alone)
{
    struct slice rest = *code, word = slice_trim(slice_cut(&rest, '\n'));
    if (!markup_is_language(word, ends_alone)) return slice_of("");
    *code = rest;
    return word;
}

static struct slice first_line(struct slice text)
{
    return slice_first(text, slice_find(text, '\n') + 1);
}

static size_t line_start(struct slice text, size_t at)
{
    const char *end = memrchr(text.at, '\n', at);
    return end == NULL ? 0 : (size_t)(end - text.at) + 1;
}

/* Does the line with this offset begin as a quote, before that offset? */
static bool is_quoted_at(const struct split *split, size_t at)
{
    size_t start = line_start(split->rest, at);
    if (start == 0 && split->is_mid_line) return split->is_line_quoted;
    return start < at && markup_begins_quote(slice_skip(split->rest, start));
}

/* Is nothing left of these lines without the marks of their quote? */
static bool is_blank(struct slice lines, bool is_quoted)
{
    while (lines.len > 0) {
        struct slice line = slice_cut(&lines, '\n');
        if (is_quoted) slice_take(&line, ">");
        if (!text_blank(line)) return false;
    }
    return true;
}

/* Does the line with this offset have nothing before it? */
static bool begins_line(struct slice text, size_t at, bool is_quoted)
{
    size_t start = line_start(text, at);
    return is_quoted ? is_blank(slice_make(text.at + start, at - start), true) : start == at;
}

/* Returns the block of code that a cut after `len` bytes is in, as a split without text. Moves the
 * cut before code that has only just begun. */
static struct split cuts_code(const struct split *split, size_t *len)
{
    struct slice message = slice_first(split->rest, *len);
    struct split none = {.is_in_code = false};
    struct split block = {.is_in_code = split->is_in_code,
                          .is_code_quoted = split->is_code_quoted,
                          .language = split->language};
    size_t start = 0, end = 0, next_end = 0;
    for (size_t at; (at = markup_find_fence(message, end, &next_end)) < message.len;
         end = next_end) {
        block.is_in_code = !block.is_in_code;
        start = at;
    }
    if (!block.is_in_code) return none;
    if (end == 0) return block;
    size_t closing = markup_find_fence(split->rest, *len, &next_end);
    if (closing == split->rest.len) return none; /* never closed */
    struct slice code = slice_skip(message, end);
    bool is_quoted = block.is_code_quoted = is_quoted_at(split, start);
    block.language = take_language(&code, begins_line(split->rest, closing, is_quoted));
    if (begins_line(message, start, is_quoted)) start = line_start(message, start);
    if (start == 0 || !is_blank(code, is_quoted)) return block;
    *len = start;
    return none;
}

/* Removes `len` bytes from the text. `next` has the code or the table that the cut is in. */
static void advance(struct split *split, size_t len, struct split next)
{
    next.rest = slice_skip(split->rest, len);
    next.is_mid_line = split->rest.at[len - 1] != '\n';
    next.is_line_quoted =
        next.is_mid_line && (next.is_in_code ? next.is_code_quoted : is_quoted_at(split, len));
    if (next.is_line_quoted && slice_take(&next.rest, "\n"))
        next.is_mid_line = next.is_line_quoted = false;
    *split = next;
}

/* Skips the end of a block if no code is left before it. */
static void skip_fence(struct split *split, size_t code_points_max)
{
    struct slice near = slice_first(split->rest, code_points_max);
    size_t end = 0, at = markup_find_fence(near, 0, &end);
    if (at == near.len || !is_blank(slice_first(near, at), split->is_code_quoted)) return;
    if (end < split->rest.len && split->rest.at[end] == '\n') end++;
    advance(split, end, (struct split){.is_in_code = false});
}

/* Returns the offset of the rows that end the text. */
static size_t rows_start(struct slice text)
{
    size_t start = 0;
    for (size_t at = 0; at < text.len; at++)
        if (text.at[at] == '\n' && at + 1 < text.len && text.at[at + 1] != '|') start = at + 1;
    struct slice line = first_line(slice_skip(text, start));
    return table_is_row(line) ? start : start + line.len;
}

/* Returns the first two lines of the table whose rows a cut after `len` bytes separates, or
 * nothing. Moves the cut before a table that has only just begun. */
static struct slice cuts_table(const struct split *split, size_t *len, size_t code_points_max)
{
    struct slice near = text_beginning(split->rest, *len + 4 * code_points_max);
    struct slice none = slice_of("");
    struct table table;
    if (near.at[*len - 1] != '\n' || !table_is_row(slice_skip(near, *len))) return none;
    size_t start = rows_start(slice_first(near, *len));
    if (start == 0 && split->head.len > 0) return split->head;
    struct slice line = first_line(slice_skip(near, start));
    struct slice dashes = first_line(slice_skip(near, start + line.len));
    if (!table_begins(&table, line, dashes)) return none;
    struct slice head = slice_make(line.at, line.len + dashes.len);
    if (start > 0 && start + head.len >= *len) *len = start;
    return start + head.len <= *len && text_code_points(head) < code_points_max / 2 ? head : none;
}

static void add_fence(struct buf *out, const struct split *block)
{
    buf_add(out, slice_from(block->is_code_quoted ? "> ```" : "```"));
}

/* Adds what the next message repeats of the code, the table or the quote that it continues. */
static void add_beginning(struct buf *out, const struct split *split)
{
    buf_add(out, split->head);
    if (split->is_in_code) {
        add_fence(out, split);
        buf_add(out, split->language);
        buf_add_char(out, '\n');
    }
    if (split->is_line_quoted) buf_add(out, slice_of("> "));
}

/* Chooses the next cut, with space for a closing fence. Returns the same as cuts_code. */
static struct split find_cut(const struct split *split, size_t max, size_t *len)
{
    struct split block = cuts_code(split, len);
    for (size_t space = FENCE_LINE; block.is_in_code; space += QUOTE_MARK) {
        *len = first_len(split->rest, max - space);
        block = cuts_code(split, len);
        if (!block.is_code_quoted || space > FENCE_LINE) break;
    }
    return block;
}

struct slice split_next(struct split *split, size_t code_points_max, struct buf *scratch)
{
    bool has_space = code_points_max >= SPLIT_FENCED_MIN;
    while (split->rest.len > 0) {
        buf_reset(scratch);
        if (has_space || !split->is_line_quoted) add_beginning(scratch, split);
        size_t max = code_points_max - text_code_points(buf_slice(scratch));
        size_t len = first_len(split->rest, max);
        struct split next = has_space ? find_cut(split, max, &len) : (struct split){0};
        if (!next.is_in_code) next.head = cuts_table(split, &len, code_points_max);
        struct slice message = slice_first(split->rest, len);
        advance(split, len, next);
        if (next.is_in_code) skip_fence(split, code_points_max);
        if (text_blank(message)) continue;
        if (scratch->len == 0 && !next.is_in_code) return message;
        buf_add(scratch, message);
        if (next.is_in_code && message.at[len - 1] != '\n') buf_add_char(scratch, '\n');
        if (next.is_in_code) add_fence(scratch, &next);
        return buf_slice(scratch);
    }
    return split->rest;
}
