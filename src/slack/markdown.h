/* Converts Markdown, as CommonMark and GitHub define it, to our markup. Pure.
 *
 * Only mrkdwn.c calls these functions. markdown.c reads the lines, and markdown_spans.c the forms
 * within a line. Forms that our markup shares, or cannot show, stay as they were typed.
 */
#pragma once
#include "slack/mrkdwn.h"

/* Adds a whole text. `syntax` is for its lines, and has SLACK_SPANS. */
void slack_markdown_add(struct slack_text *text, struct slice words, unsigned syntax);

enum { MARKDOWN_MARKS = 4 }; /* "**", "__", "___" and "~~" */

struct markdown_line {
    struct slack_text *text;
    struct slice all;
    unsigned syntax;
    /* For each mark: the offset in the output after the one that awaits its end; 0 = none does. */
    size_t open[MARKDOWN_MARKS];
    unsigned missing_runs; /* bit N: the rest of the line has no run of N backticks */
};

/* Adds the form at the front of `rest`, which is the end of the line. Returns its length, or 0. */
size_t slack_markdown_take(struct markdown_line *line, struct slice rest);
/* Appends an address without the backslashes that escape its signs. */
void slack_markdown_add_address(struct buf *out, struct slice address);
