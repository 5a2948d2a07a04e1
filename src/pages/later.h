/* Marks on the messages that a reader has saved for later. later.c also has their page. */
#pragma once
#include "pages/page.h"
#include "projections/later.h"

/* Bytes: at most one rule for each item. */
enum { LATER_STYLE_MAX = LATER_MAX * (80 + TRANSLATED_MAX(16)) };

/* Adds rules for the open room to the private style. assets/messages/actions.js reads their
 * --later. */
void later_add_style(struct buf *css, const struct live *live);
/* Has a saved message reached its retention time? Only a reminder is then left of it. */
bool later_has_expired(const struct live *live, const struct event *message);
