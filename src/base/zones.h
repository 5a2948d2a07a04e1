/* The time zones of this system by name, such as "Europe/Oslo" (Debian package tzdata).
 *
 * All are read at the start. So a name sent by a client is never used as a path, and web threads
 * share the rules.
 */
#pragma once
#include "base/zone.h"

struct zones;

/* Reads all zones listed in DIR/tzdata.zi. If `dir` is NULL, DIR is $TZDIR or /usr/share/zoneinfo.
 * Returns 0, or ERR_NOT_FOUND, ERR_TOO_LARGE or ERR_IO for the list. Skips a zone whose own file
 * is missing or damaged; `errmsg` then names the last of them. */
int zones_load(struct zones **out, const char *dir, struct errmsg *errmsg);
void zones_free(struct zones *zones);

/* False for an unknown name, and if `zones` is NULL. */
bool zones_find(const struct zones *zones, struct slice name, struct zone *zone);
/* A name of a zone that zones_find has returned. Else "". */
const char *zones_name(const struct zones *zones, struct zone zone);
size_t zones_count(const struct zones *zones);
