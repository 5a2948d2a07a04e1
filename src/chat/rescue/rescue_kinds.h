/* What a rescue does with each kind of event, and which kinds a restore repeats (rescue.h). The
 * table is in rescue_kinds.c. Pure.
 */
#pragma once
#include "chat/event.h"

enum rescue_way {
    RESCUE_NEEDLESS, /* the chat or its people make such an event again when they need it */
    RESCUE_IN_ORDER, /* is sent again, unless its target has changed since */
    RESCUE_FIRST,    /* narrows access, so it is sent before all others */
    RESCUE_LISTED    /* widens access or deletes in bulk, so a person must look at it */
};

struct rescue_rule {
    enum rescue_way way;
    bool is_restored; /* a restore repeats it where it narrows access */
    /* Two events with this kind as their target overrule each other, if their subject is the same.
     * 0 = its own kind. */
    enum event_kind target;
    const char *unless; /* with a body that begins like this, it is RESCUE_IN_ORDER; may be NULL */
};

extern const struct rescue_rule rescue_rules[EVENT_KINDS];

/* The way of its kind and body. A role or a sign-in rule is RESCUE_FIRST, but is listed if the
 * chat's is stricter. */
enum rescue_way rescue_way_of(const struct event *event);

/* Does a restore need this kind, because it repeats it or because it may overrule such a one? */
bool restore_needs_kind(enum event_kind kind);
