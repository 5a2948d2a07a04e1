/* The team's custom emoji, as pages and programs get them. Texts and reactions keep ":name:", and
 * the browser adds the picture (assets/emoji). So the HTML of a message never depends on this list.
 */
#pragma once
#include "chat/accounts/items.h"

/* Appends the path of its picture. That names the content, so browsers may keep it. */
void emoji_add_path(struct buf *out, const struct item *emoji);
/* Appends the member "emoji". It does not say who added them, so guests may have it. */
void emoji_add_json(struct buf *out, const struct accounts *accounts);
