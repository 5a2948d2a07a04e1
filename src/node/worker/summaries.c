#include "node/worker/summaries.h"

#include <stdlib.h>

#include <utlist.h>

#include "base/hash_table.h"
#include "base/mem.h"
#include "chat/rooms/all_rooms.h"
#include "node/worker/web_thread.h"
#include "pages/pages.h"

struct person {
    struct sender_id id;
    struct my_summary mine;
    const struct page_markers *markers;
    struct watcher *watchers;
    uint64_t followed;              /* the value of summaries->logged that the summary has */
    bool is_outdated;               /* the reader must be opened, and the summary loaded */
    bool is_loaded;                 /* since the reader was opened */
    struct recent_positions recent; /* from their pages */
    char name[NAME_MAX_BYTES];      /* of their newest page that has one */
    UT_hash_handle hh;
};

static struct person *find(const struct summaries *summaries, const struct sender_id *id)
{
    struct person *person;
    HASH_FIND(hh, summaries->by_id, id, sizeof *id, person);
    return person;
}

static uint64_t position_of(const struct inbox_reader *reader, const struct room_key *marker)
{
    const struct person *person = reader->owner;
    return recent_position(&person->recent, marker,
                           markers_up_to(&person->markers->view, &person->id, marker));
}

static const struct inbox_reader *reader_of(const struct summaries *summaries,
                                            struct person *person)
{
    person->mine.reader.accounts = summaries->markers->thread->accounts;
    if (person->is_outdated) {
        inbox_open(&person->mine.reader);
        person->is_outdated = person->is_loaded = false;
    }
    return &person->mine.reader;
}

/* The entries that the summary has not followed yet may add the room to it. */
static bool may_have(const struct summaries *summaries, const struct person *person, uint64_t room)
{
    const struct my_summary *mine = &person->mine;
    if (!person->is_loaded || summaries->logged - person->followed > SUMMARIES_LOG ||
        summary_may_have(&mine->counts, room))
        return true;
    for (uint64_t i = person->followed; i < summaries->logged; i++) {
        const struct summaries_entry *entry = &summaries->log[i % SUMMARIES_LOG];
        if (entry->change.room == room && entry->what == ENTRY_PROJECTED &&
            summary_concerns(&mine->counts, &mine->reader, &entry->change))
            return true;
    }
    return false;
}

bool summaries_is_for(struct summaries *summaries, const struct watcher *watcher, uint64_t room,
                      const struct event *event)
{
    const struct inbox_reader *reader = reader_of(summaries, watcher->person);
    return may_have(summaries, watcher->person, room) && inbox_concerns(reader, event);
}

/* ---- following ---- */

static int compare_room(const void *room, const void *membership)
{
    return memcmp(room, &((const struct membership *)membership)->room, sizeof(uint64_t));
}

/* NULL if the person is not in the room. The projections may not have a new room yet. */
static const struct membership *membership_of(const struct person *person, uint64_t room)
{
    const struct account *account = person->mine.reader.account;
    char id[sizeof room];
    if (account == NULL || !summary_may_have(&person->mine.counts, room)) return NULL;
    little_store(id, room, sizeof id);
    return bsearch(id, account->memberships, account->memberships_count,
                   sizeof *account->memberships, compare_room);
}

/* Do messages decide whether the sidebar lists the room? */
static bool comes_and_goes(const struct membership *membership)
{
    return membership == NULL || (membership->flags & (MEMBERSHIP_DIRECT | MEMBERSHIP_HIDDEN)) != 0;
}

/* A room that was never opened stands out if it has messages, even if none of them counts. */
static bool may_stand_out(const struct person *person, uint64_t room)
{
    const struct membership *membership = membership_of(person, room);
    if (membership == NULL || (membership->flags & MEMBERSHIP_MUTED) != 0) return false;
    struct room_key marker = room_key_of_id(&membership->room);
    return summary_of(&person->mine.counts, room).messages == 0 &&
           position_of(&person->mine.reader, &marker) == 0;
}

static bool is_lines(const struct summaries_entry *entry)
{
    return entry->what == ENTRY_PROJECTED && entry->change.kind == CHANGED_LINES;
}

/* Does the page show the entry beside its sidebar? `is_own`: the entry concerns its reader. */
static bool shows(const struct reading *reading, const struct summaries_entry *entry, bool is_own)
{
    const struct page_route *route = reading->live->route;
    if (route->room_len > 0)
        return short_id(&reading->room) == entry->change.room &&
               entry->what != ENTRY_LAST_MESSAGE &&
               (is_own || is_lines(entry) || entry->what == ENTRY_STATE);
    if (entry->what == ENTRY_PROJECTED) return is_own && !is_lines(entry);
    return route->page == PAGE_rooms || (route->page == PAGE_home && is_own);
}

/* Returns true if the person's sidebar may have changed. */
static bool follow_entry(const struct summaries *summaries, struct person *person,
                         const struct summaries_entry *entry)
{
    struct my_summary *mine = &person->mine;
    uint64_t room = entry->change.room;
    bool is_own, has_changed;
    if (entry->what == ENTRY_PROJECTED) {
        is_own = summary_concerns(&mine->counts, &mine->reader, &entry->change);
        has_changed = is_own && summary_follow(&mine->counts, &mine->reader, &entry->change);
        bool is_relisted = (has_changed && comes_and_goes(membership_of(person, room))) ||
                           (is_own && may_stand_out(person, room));
        mine->list_version += is_relisted;
        has_changed |= is_relisted;
    } else {
        const struct membership *membership = membership_of(person, room);
        is_own = membership != NULL || (summary_may_have(&mine->counts, room) &&
                                        summary_of(&mine->counts, room).mentions > 0);
        has_changed = is_own && (entry->what == ENTRY_STATE || comes_and_goes(membership));
        mine->list_version += has_changed;
    }
    for (const struct watcher *at = person->watchers; at != NULL; at = at->next) {
        if (!shows(at->reading, entry, is_own)) continue;
        mine->list_version += entry->what == ENTRY_STATE; /* an open room is always listed */
        if (is_lines(entry))
            page_markers_recount(summaries->markers, at->reading);
        else
            page_markers_refresh(summaries->markers, at->reading);
    }
    return has_changed;
}

const struct my_summary *summaries_follow(struct summaries *summaries,
                                          const struct watcher *watcher, bool is_rendered)
{
    struct person *person = watcher->person;
    const struct inbox_reader *reader = reader_of(summaries, person);
    bool has_changed = !person->is_loaded || summaries->logged - person->followed > SUMMARIES_LOG;
    if (has_changed) {
        summary_close(&person->mine.counts);
        summary_load(&person->mine.counts, reader);
        person->mine.list_version++;
        person->is_loaded = true;
        person->followed = summaries->logged;
    }
    while (person->followed < summaries->logged)
        has_changed |=
            follow_entry(summaries, person, &summaries->log[person->followed++ % SUMMARIES_LOG]);
    for (const struct watcher *at = person->watchers; has_changed && at != NULL; at = at->next)
        if (!is_rendered || at != watcher) page_markers_recount(summaries->markers, at->reading);
    return &person->mine;
}

/* ---- the log ---- */

static void add_entry(struct summaries *summaries, struct summaries_entry entry)
{
    summaries->log[summaries->logged++ % SUMMARIES_LOG] = entry;
}

void summaries_project(struct summaries *summaries, const struct shared *changes)
{
    if (changes == NULL) {
        summaries->logged += SUMMARIES_LOG + 1;
        return;
    }
    const struct projection_change *all = (const void *)changes->bytes;
    for (size_t i = 0; i < changes->len / sizeof *all; i++)
        add_entry(summaries, (struct summaries_entry){ENTRY_PROJECTED, all[i]});
}

static bool has_same_state(const struct room_card *a, const struct room_card *b)
{
    return slice_equal(a->name, b->name) &&
           room_state_switches(&a->state) == room_state_switches(&b->state) &&
           slice_equal(a->state.description, b->state.description) &&
           a->state.gone_seq == b->state.gone_seq;
}

static bool has_same_last(const struct room_card *a, const struct room_card *b)
{
    return a->messages == b->messages && a->last_is_line == b->last_is_line &&
           slice_equal(a->last.text, b->last.text) &&
           slice_equal(a->last.mentions, b->last.mentions) &&
           slice_equal(a->last_files, b->last_files);
}

bool summaries_take_catalog(struct summaries *summaries)
{
    struct catalog *before = summaries->catalog, *after = summaries->markers->thread->catalog;
    /* The versions begin again when the chat is loaded anew. */
    uint64_t version =
        catalog_version(after) > catalog_version(before) ? catalog_version(before) : 0;
    bool has_new_state = false;
    const struct room_card *card;
    size_t place = 0;
    while (before != after && (card = catalog_next_after(after, &place, version)) != NULL) {
        const struct room_card *old = catalog_find_id(before, &card->id);
        bool is_state = old == NULL || !has_same_state(old, card);
        if (!is_state && has_same_last(old, card)) continue;
        add_entry(summaries, (struct summaries_entry){is_state ? ENTRY_STATE : ENTRY_LAST_MESSAGE,
                                                      {.room = short_id(&card->id)}});
        has_new_state |= is_state;
    }
    summaries->catalog = catalog_ref(after);
    catalog_unref(before);
    return has_new_state;
}

/* ---- accounts and read markers ---- */

void summaries_outdate(struct summaries *summaries, const struct id_list *changed)
{
    for (struct person *at = summaries->by_id; changed == NULL && at != NULL; at = at->hh.next)
        at->is_outdated = true;
    for (size_t i = 0; changed != NULL && i < changed->count; i++) {
        struct person *person = find(summaries, &changed->ids[i]);
        if (person != NULL) person->is_outdated = true;
    }
}

/* Returns true if the person's sidebar may have changed. A room stands out until it is opened. */
static bool follow_marker(const struct summaries *summaries, struct person *person,
                          const struct room_key *marker, bool is_first)
{
    const struct inbox_reader *reader = reader_of(summaries, person);
    if (!person->is_loaded) return true;
    bool has_changed = summary_follow_marker(&person->mine.counts, reader, marker);
    /* A marker without a projected room may change the counts of any room. */
    bool is_known = projections_room(reader->projections, short_id(marker)) != NULL;
    const struct membership *membership = is_known ? membership_of(person, short_id(marker)) : NULL;
    is_first &= membership != NULL;
    person->mine.list_version += is_first || (has_changed && comes_and_goes(membership));
    return has_changed || is_first;
}

void summaries_mark(struct summaries *summaries, const struct watcher *watcher,
                    const struct room_key *marker, uint64_t position)
{
    struct person *person = watcher->person;
    uint64_t before = position_of(&person->mine.reader, marker);
    if (position <= before) return;
    recent_remember(&person->recent, marker, position);
    if (!follow_marker(summaries, person, marker, before == 0)) return;
    for (const struct watcher *at = person->watchers; at != NULL; at = at->next)
        if (at != watcher) page_markers_refresh(summaries->markers, at->reading);
}

/* Pages also show positions, as the "New" line. The page that has reported one knows it already. */
void summaries_take_marker(void *summaries, const struct marker_change *change)
{
    const struct summaries *all = summaries;
    struct person *person = find(all, &change->person);
    if (person == NULL) return;
    person->is_outdated |= change->after < change->before ||
                           inbox_needs_opening(person->mine.reader.projections, &change->marker);
    bool has_changed = follow_marker(all, person, &change->marker, change->before == 0);
    for (const struct watcher *at = person->watchers; at != NULL; at = at->next) {
        if (!room_key_equal(&at->reading->room, &change->marker))
            page_markers_refresh(all->markers, at->reading);
        else if (has_changed || at->reading->seen < change->after)
            page_markers_recount(all->markers, at->reading);
    }
}

/* ---- pages come and go ---- */

static void drop_left(struct summaries *summaries)
{
    struct person *person = summaries->left;
    if (person == NULL) return;
    summaries->left = NULL;
    assert(summaries->by_id != NULL);
    HASH_DEL(summaries->by_id, person);
    summary_close(&person->mine.counts);
    mem_free(person);
}

void summaries_add(struct summaries *summaries, struct watcher *watcher, struct reading *reading)
{
    const struct session *session = reading->live->session;
    struct person *person = find(summaries, &session->principal.id);
    if (person == summaries->left) summaries->left = NULL;
    if (person == NULL) {
        person = mem_new(sizeof *person);
        *person =
            (struct person){.id = session->principal.id,
                            .mine.reader = {.projections = &summaries->markers->thread->projections,
                                            .id = &person->id,
                                            .name = slice_make(person->name, 0),
                                            .markers = &summaries->markers->view,
                                            .position = position_of,
                                            .owner = person},
                            .markers = summaries->markers,
                            .is_outdated = true};
        HASH_ADD(hh, summaries->by_id, id, sizeof person->id, person);
    }
    struct slice name = session_name(session);
    if (name.len > 0 && !slice_equal(name, person->mine.reader.name)) {
        memcpy(person->name, name.at, name.len);
        person->mine.reader.name.len = name.len;
        person->is_outdated = true;
    }
    *watcher = (struct watcher){.person = person, .reading = reading};
    DL_APPEND(person->watchers, watcher);
}

void summaries_remove(struct summaries *summaries, struct watcher *watcher)
{
    struct person *person = watcher->person;
    DL_DELETE(person->watchers, watcher);
    if (person->watchers != NULL) return;
    drop_left(summaries);
    summaries->left = person;
}

void summaries_close(struct summaries *summaries)
{
    drop_left(summaries);
    catalog_unref(summaries->catalog);
}
