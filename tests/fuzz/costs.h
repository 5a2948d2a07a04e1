/* The parsers of users' text whose cost costs.c checks. costs_table.c lists them. */
#pragma once
#include "base/slice.h"

struct wrapper { /* the text before and after the generated part of an input */
    const char *head, *tail;
};

struct parser {
    const char *name;
    void (*parse)(struct slice input);
    size_t limit;             /* bytes of an input */
    bool limits_points;       /* `limit` counts code points instead */
    const char *const *plain; /* ordinary texts, each repeated in the first wrapper; ends in NULL */
    const char *const *pieces; /* for hostile inputs; ends in NULL. \1\1\1 becomes a new word */
    const struct wrapper *wrappers; /* ends in {NULL} */
};

extern const struct parser parsers[]; /* ends in {NULL} */
