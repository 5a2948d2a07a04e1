#include "base/zones.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/hash_table.h"
#include "base/limits.h"

struct named {
    char name[ZONE_NAME_MAX];
    struct zone_rules *rules;
    bool is_link; /* another name owns the rules */
    UT_hash_handle hh;
};

struct zones {
    struct named *by_name;
};

static struct named *find(const struct zones *zones, struct slice name)
{
    struct named *named;
    HASH_FIND(hh, zones->by_name, name.at, name.len, named);
    return named;
}

bool zones_find(const struct zones *zones, struct slice name, struct zone *zone)
{
    const struct named *named = zones == NULL || name.len == 0 ? NULL : find(zones, name);
    if (named == NULL) return false;
    *zone = (struct zone){.rules = named->rules};
    return true;
}

const char *zones_name(const struct zones *zones, struct zone zone)
{
    for (const struct named *named = zones->by_name; named != NULL; named = named->hh.next)
        if (named->rules == zone.rules && !named->is_link) return named->name;
    return "";
}

size_t zones_count(const struct zones *zones)
{
    return zones == NULL ? 0 : HASH_COUNT(zones->by_name);
}

static bool is_free(const struct zones *zones, struct slice name)
{
    return name.len > 0 && name.len < ZONE_NAME_MAX && find(zones, name) == NULL;
}

static void add(struct zones *zones, struct slice name, struct zone_rules *rules, bool is_link)
{
    struct named *named = mem_new(sizeof *named);
    memcpy(named->name, name.at, name.len);
    named->rules = rules;
    named->is_link = is_link;
    HASH_ADD_KEYPTR(hh, zones->by_name, named->name, name.len, named);
}

static void add_zone(struct zones *zones, const char *dir, struct slice name, struct errmsg *errmsg)
{
    char path[PATH_MAX];
    struct zone_rules *rules;
    struct errmsg reason;
    LOCAL_BUF(file, ZONE_FILE_MAX);
    snprintf(path, sizeof path, "%s/%.*s", dir, (int)name.len, name.at);
    if (file_load(path, &file, errmsg) != 0) return;
    if (zone_rules_read(&rules, buf_slice(&file), &reason) == 0)
        add(zones, name, rules, false);
    else
        errmsg_set(errmsg, "%s: %s", path, reason.text);
}

/* Reads tzdata.zi. "Z Europe/Berlin 0:53:28 ..." starts a zone, and "L Asia/Kolkata
 * Asia/Calcutta" gives a zone another name. Debian 13 has no files for most of those names, but
 * browsers send them. */
static void read_index(struct zones *zones, const char *dir, struct slice index,
                       struct errmsg *errmsg)
{
    while (index.len > 0) {
        struct slice line = slice_cut(&index, '\n'), kind = slice_cut(&line, ' ');
        struct slice name = slice_cut(&line, ' '), other = slice_cut(&line, ' ');
        if (slice_is(kind, "Z") && is_free(zones, name)) add_zone(zones, dir, name, errmsg);
        if (!slice_is(kind, "L") || !is_free(zones, other)) continue;
        const struct named *target = name.len == 0 ? NULL : find(zones, name);
        if (target != NULL) add(zones, other, target->rules, true);
    }
}

int zones_load(struct zones **out, const char *dir, struct errmsg *errmsg)
{
    char path[PATH_MAX];
    LOCAL_BUF(index, ZONE_INDEX_MAX);
    if (dir == NULL) dir = getenv("TZDIR");
    if (dir == NULL) dir = "/usr/share/zoneinfo";
    snprintf(path, sizeof path, "%s/tzdata.zi", dir);
    int rv = file_load(path, &index, errmsg);
    if (rv == 0) {
        *out = mem_new(sizeof **out);
        read_index(*out, dir, buf_slice(&index), errmsg);
    }
    return rv;
}

void zones_free(struct zones *zones)
{
    struct named *named, *next;
    if (zones == NULL) return;
    HASH_ITER(hh, zones->by_name, named, next) {
        HASH_DEL(zones->by_name, named);
        if (!named->is_link) zone_rules_free(named->rules);
        mem_free(named);
    }
    mem_free(zones);
}
