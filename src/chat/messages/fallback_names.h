/* The words that stand in for a name, such as "Former member". Pure. */
#pragma once
#include "base/words.h"

enum fallback_name { FALLBACK_FORMER, FALLBACK_UNKNOWN, FALLBACK_OPERATOR, FALLBACK_NAMES };

/* Returns the English words. */
struct slice fallback_name(enum fallback_name which);
/* Translates a result of fallback_name. Returns any other name as it is, even one that reads alike.
 */
struct slice shown_name(struct slice name, uint8_t language);
