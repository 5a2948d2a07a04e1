/* Converts Slack's strings to our markup: mrkdwn, and the plainer kinds that share its parts. Pure.
 */
#pragma once
#include "slack/text.h"

/* The forms that have a meaning in a string. */
enum slack_syntax {
    SLACK_ENTITIES = 1,   /* &amp; &lt; &gt; */
    SLACK_EMOJI = 2,      /* :tea: */
    SLACK_REFERENCES = 4, /* <https://tea.example|a link>, <@U1>, <!here> */
    SLACK_MARKS = 8,      /* *bold*, ~struck~, >>> */
    SLACK_LINES = 16,     /* all of Markdown (markdown.h) */
    SLACK_LITERAL = 32,   /* what looks like our marks must be shown as it is */
    SLACK_QUIET = 64,     /* a bare @name mentions nobody, so it becomes code */
    SLACK_IN_BOLD = 128,  /* the caller makes all of it bold */
    SLACK_IN_CODE = 256,  /* the caller makes all of it code */
    SLACK_SPANS = 512,    /* the forms within a line of Markdown */
    SLACK_IN_ROW = 1024,  /* that line is a row of a table */

    SLACK_MRKDWN = SLACK_ENTITIES | SLACK_EMOJI | SLACK_REFERENCES | SLACK_MARKS,
    SLACK_MARKDOWN = SLACK_ENTITIES | SLACK_EMOJI | SLACK_REFERENCES | SLACK_LINES,
    SLACK_RAW = SLACK_LITERAL | SLACK_QUIET,
    SLACK_PLAIN = SLACK_RAW | SLACK_ENTITIES | SLACK_EMOJI
};

/* `syntax` is a set of enum slack_syntax. Removes a terminal's colour codes. */
void slack_mrkdwn_add(struct slack_text *text, struct slice words, unsigned syntax);
/* Calls slack_text_link for an address with entities. */
void slack_mrkdwn_link(struct slack_text *text, size_t start, struct slice address);
