/* Converts the blocks of a message or an attachment (Slack's Block Kit) to our markup. Pure. */
#pragma once
#include "slack/text.h"

/* Each block begins a line. `blocks` may be NULL. */
void slack_blocks_add(struct slack_text *text, const struct json *blocks);
/* Have the blocks nothing but controls and dividers? True if there are no blocks. */
bool slack_blocks_are_controls(const struct json *blocks);
/* Adds a button, a menu or a field as unavailable. Adds nothing and returns false for any other
 * element, and for a button that has a link. */
bool slack_control_add(struct slack_text *text, const struct json *element);
