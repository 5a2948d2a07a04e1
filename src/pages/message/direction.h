/* Gives each line of a text the direction of most of its letters.
 *
 * Browsers go by a line's first letter. Where that is wrong, the line gets an invisible direction
 * mark, which also works in previews and notifications. assets/base/direction.js serves drafts.
 * Pure.
 */
#pragma once
#include "base/buf.h"

struct direction { /* of the line that is being written; the signs are those of text_direction */
    size_t start;  /* of the line in its buffer */
    int first, first_of_prose, sum_of_prose;
};

/* Mentions, links and code are not prose. */
void direction_count(struct direction *line, struct slice text, bool is_prose);
/* Inserts the mark if the line needs one. The next line begins at the end of `out`. */
void direction_end_line(struct direction *line, struct buf *out);
