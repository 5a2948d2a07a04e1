#include "chat/split.h"

#include "base/text.h"
#include "chat/markup/parts.h"

enum { FENCE_LINE = 4 }; /* characters of a fence and its line feed */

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

/* Is a cut after `len` bytes inside code? Moves the cut before code that has only just begun. */
static bool cuts_code(const struct split *split, size_t *len)
{
    struct slice message = slice_first(split->rest, *len);
    bool is_in_code = split->is_in_code;
    size_t start = 0, end = 0, next_end = 0;
    for (size_t at; (at = markup_find_fence(message, end, &next_end)) < message.len;
         end = next_end) {
        is_in_code = !is_in_code;
        start = at;
    }
    if (!is_in_code || end == 0) return is_in_code;
    if (markup_find_fence(split->rest, *len, &next_end) == split->rest.len)
        return false; /* never closed */
    if (start == 0 || !text_blank(slice_skip(message, end))) return true;
    *len = start;
    return false;
}

/* Skips the end of a block if no code is left before it. */
static void skip_fence(struct split *split, size_t code_points_max)
{
    struct slice near = slice_first(split->rest, code_points_max);
    size_t end = 0, at = markup_find_fence(near, 0, &end);
    if (at == near.len || !text_blank(slice_first(near, at))) return;
    *split = (struct split){.rest = slice_skip(split->rest, end)};
    slice_take(&split->rest, "\n");
}

struct slice split_next(struct split *split, size_t code_points_max, struct buf *scratch)
{
    while (split->rest.len > 0) {
        bool opens = split->is_in_code;
        size_t max = code_points_max - (opens ? FENCE_LINE : 0), len = first_len(split->rest, max);
        bool closes = code_points_max >= SPLIT_FENCED_MIN && cuts_code(split, &len);
        if (closes) {
            len = first_len(split->rest, max - FENCE_LINE);
            closes = cuts_code(split, &len);
        }
        struct slice message = slice_first(split->rest, len);
        *split = (struct split){.rest = slice_skip(split->rest, len), .is_in_code = closes};
        if (closes) skip_fence(split, code_points_max);
        if (text_blank(message)) continue;
        if (!opens && !closes) return message;
        buf_reset(scratch);
        if (opens) buf_add(scratch, slice_of("```\n"));
        buf_add(scratch, message);
        if (closes) buf_add(scratch, slice_from(message.at[len - 1] == '\n' ? "```" : "\n```"));
        return buf_slice(scratch);
    }
    return split->rest;
}
