/* Names, lists of them, and counts, in the language of the reader. Pure. */
#pragma once
#include "base/arena.h"
#include "base/words.h"

struct account;

/* Returns what comes before the name at this place in a list of `count`: "", ", " or " and ". */
struct slice phrase_separator(size_t place, size_t count, uint8_t language);
/* Appends the list as it is, with " and 3 more" unless `more` is 0. */
void phrase_add_people(struct buf *out, struct slice list, size_t more, uint8_t language);
/* Returns the sentence as text, with the number in place of its %s. */
struct slice phrase_counted(struct arena *arena, const char *sentence, uint64_t number);
/* Appends a sender's name as plain text. It marks a guest, who could otherwise pose as a colleague.
 * `account` may be NULL. */
void phrase_add_sender(struct buf *out, struct slice name, const struct account *account,
                       uint8_t language);
