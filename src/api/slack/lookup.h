/* Finds a stored message of a post's room by its ts (chat/messages/slack_ts.h), or by a time. Each
 * function returns the message's number, or 0. */
#pragma once
#include "api/slack/post.h"

/* An imported message also has the ts that it had in Slack, unless that is another message's. */
uint64_t post_find(const struct post *post, int64_t ts_us);
uint64_t post_find_ts(const struct post *post, struct slice ts);
/* The last message before this time. */
uint64_t post_find_before(const struct post *post, int64_t at_ms);
