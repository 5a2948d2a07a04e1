/* The sections of a person's sidebar: their own headings, and which rooms belong under each.
 *
 * The property sections_set has "PREVIOUS LIST". PREVIOUS is the number of the sections_set that it
 * replaces, or 0, so the second of two simultaneous changes is rejected and planned again.
 *
 * LIST has NAME, PREFIX and TAGS for each section in the sidebar's order, with a tab between all
 * fields. PREFIX is folded (text_fold), and may be empty. TAGS are the rooms that were filed by
 * hand, each as the first 6 bytes of its id in base64url. Missing fields at the end are empty.
 *
 * A tag counts only for a membership that is older than the list. So a room that is lost, left or
 * deleted leaves its section for good, even if another room takes its name and thus its id. Pure.
 */
#pragma once
#include "chat/rooms/catalog.h"

enum {
    SECTIONS_MAX = 12,
    SECTION_ROOMS_MAX = 120, /* filed by hand, in all sections together */
    SECTION_TEXTS_MAX = 128, /* bytes of a section's name and prefix together */
    SECTION_TAG_LEN = 8
};

struct section {
    struct slice name, prefix, tags;
};

struct sections { /* the slices are borrowed */
    size_t count;
    struct section at[SECTIONS_MAX];
};

bool sections_are_valid(struct slice list);
/* The result points into the account. `account` may be NULL. */
struct sections sections_of(const struct account *account);
/* Appends LIST. */
void sections_add(struct buf *out, const struct sections *sections);
void section_add_tag(struct buf *out, const struct room_id *room);

/* These return a section's place, or sections->count if there is none. */

/* Ignores case. */
size_t sections_find(const struct sections *sections, struct slice name);
/* Finds the section in which the account has filed the room by hand. `membership` may be NULL. */
size_t sections_find_filed(const struct sections *sections, const struct account *account,
                           const struct membership *membership);
/* Finds the longest prefix of the room's name. A direct conversation has no name. */
size_t sections_find_prefixed(const struct sections *sections, const struct room_card *card);
/* The first of those two that finds one. */
size_t sections_find_room(const struct sections *sections, const struct account *account,
                          const struct membership *membership, const struct room_card *card);
