/* Characters that are invisible by themselves: joiners, variation selectors, fillers.
 *
 * Some scripts and emoji need them. Anywhere else they make two different names look the same, or
 * spell a text that only programs can read. The lists are fixed, from Unicode 15.
 */
#pragma once
#include "base/buf.h"

/* Is `point` one of Unicode's default-ignorable characters? */
bool unseen_is(uint32_t point);

/* Is `point` a mark above or below an Arabic letter? Skip those when choosing `before` for
 * unseen_is_needed. */
bool unseen_ignores(uint32_t point);

/* Does `point` change how its neighbours look? A neighbour of 0 means there is none. True for
 *
 *   a variation selector   that turns the symbol before it into an emoji: a heart, a digit in a box
 *   a joiner               between letters of Indic scripts, and between two emoji
 *   a non-joiner           between letters of Indic scripts, and Arabic letters that would join
 *   Mongolian's separator  before a last vowel */
bool unseen_is_needed(uint32_t before, uint32_t point, uint32_t next);

/* The flags of England, Scotland and Wales are a black flag followed by invisible letters. Returns
 * the length of those letters at the start of `rest`, or 0. */
size_t unseen_flag_letters(struct slice rest);

/* Is it a tag character or a variation selector? */
bool unseen_may_hide(uint32_t point);
bool unseen_is_selector(uint32_t point);
/* May the selector choose a variant of this character? */
bool unseen_has_variant(uint32_t point, uint32_t selector);
/* Are these tags a part of one of those flags? */
bool unseen_is_part_of_flag(struct slice run);

/* Removes hidden text from the UTF-8 that begins at `start`: tag characters outside those flags,
 * variation selectors other than one after a character that has variants, and all but two of the
 * invisible characters in a row. A flag's letters count as one. No page shows these, but a language
 * model reads them. It also works on the JSON that base/json.h writes.
 *
 * Texts of earlier releases may have them. So never call this while applying a command. */
void unseen_drop_hidden(struct buf *text, size_t start);
/* The same for a piece of a streamed text, which may begin or end inside an emoji or a flag. */
void unseen_drop_hidden_in_piece(struct buf *text, size_t start);

/* Returns the text without hidden text. The result may be in `scratch`, which needs room for all of
 * `text`. Invalid UTF-8 is returned as it is. */
struct slice unseen_without_hidden(struct buf *scratch, struct slice text);
