/* The page with the results of a search. It is not live, and works without JavaScript. */
#pragma once
#include "chat/search.h"

/* The head with the search box. `query`: the text that was searched for; may be empty. `error` may
 * be NULL. */
void results_begin(struct buf *out, struct slice query, const char *error);
/* One message. `text` is its current text, and `room` its room's title. Times are in
 * search->zone. */
void results_add(struct buf *out, const struct search *search, const struct event *event,
                 struct slice text, struct slice room, int64_t now_ms);
/* `count`: results on this page. `next`: where the search can go on; 0 = everything was
 * searched. */
void results_end(struct buf *out, struct slice query, size_t count, uint64_t next);
