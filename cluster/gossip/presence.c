/* A person in a room may have pages on several nodes: one seat on each of these nodes, but a single
 * visitor, who is what readers see. Rooms, visitors and persons are freed with their last seat.
 *
 *     seat (node, person, room) --> visitor (room, person) --> room
 *                                         +------------------> person (counted once in all rooms)
 *
 * RPC_PRESENCE carries all seats of a node in two lists: those in rooms, and those of pages without
 * a room. A list is its count u32, then for each seat
 *     room text | name text | sender id 16 | u8, bit 0: is typing, bit 1: is active
 *
 * An app has a seat without a room or a name. If the node has any, they follow as a count u32 and
 * their sender ids.
 *
 * Each of the two lists has at most LIST_MAX seats. If one is full, the count of apps is always
 * there, and is followed by
 *     a list of the further seats in rooms | u8: 1 if no seat is left out | a list of the others
 */
#include "cluster/gossip/presence.h"

#include <assert.h>
#include <stdlib.h>

#include <utlist.h>

#include "base/err.h"
#include "base/hash_table.h"
#include "base/mem.h"
#include "base/wire.h"

enum {
    TELL_SOON_MS = 100,    /* from a change to the next report */
    TELL_SEATS = 2,        /* seats that delay this report by another ms */
    TELL_GATHER_MS = 1000, /* the longest it may wait */
    TELL_EVERY_MS = 5000,  /* between two reports without a change */
    TYPING_MS = 5000,
    LINGER_MS = 5000, /* online after the last seat: for a reload, or a move to another node */
    AWAY_MS = 5 * 60 * 1000, /* so that switching between windows changes nobody's page */
    NODE_EXPIRES_MS = 10 * 1000,
    HERE = 0, /* this node's id */
    ENTRY_MIN = 1 + 1 + 16 + 1,
    ENTRY_MAX = ENTRY_MIN + ROOM_MAX + NAME_MAX_BYTES,
    LIST_MAX = 2000,
    ENDING_MAX = 1 + 4 /* bytes that follow the further seats in rooms in any case */
};

struct visitor {
    struct sender_id sender_id;
    uint8_t name_len;
    char name[NAME_MAX_BYTES];
    size_t seats, typing;
    UT_hash_handle hh; /* in the room */
};

struct presence_room {
    struct visitor *visitors;
    bool is_sorted; /* `visitors`, by name */
    size_t seats;   /* including those without a name */
    UT_hash_handle hh;
    size_t name_len;
    char name[];
};

struct person {
    struct sender_id sender_id;
    size_t seats, active, active_in_rooms;
    uint64_t away_ms; /* when they will be away, unless they are active; 0 = they are away */
    uint64_t left_ms; /* when the last seat went */
    struct person *next, *prev; /* in `lingering` */
    UT_hash_handle hh;
};

struct seat_key {
    uint64_t node;
    struct sender_id sender_id;
    struct presence_room *room;
};

struct seat {
    struct seat_key key;
    struct visitor *visitor;  /* NULL until the person has a name */
    size_t pages;             /* open on this node; 0 for seats of other nodes */
    uint64_t typing_until_ms; /* on this node only */
    size_t active_pages;      /* the same */
    bool is_typing, is_active;
    bool is_app;
    uint64_t heard;           /* for seats of other nodes: the number of the last report with it */
    struct seat *next, *prev; /* in `apps` */
    UT_hash_handle hh;
};

struct teller { /* another node */
    uint64_t node;
    uint64_t heard_ms;
    uint64_t tellings;     /* reports so far */
    struct shared *report; /* the last one */
    bool is_cut;           /* that report lacks seats */
    UT_hash_handle hh;
};

struct presence {
    struct presence_room *rooms;
    struct person *persons;
    struct person *lingering; /* those without a seat, longest first */
    size_t lingering_count;
    struct shared *online; /* see presence_online; NULL = it must be made again */
    uint64_t now_ms;       /* of the last presence_expire */
    uint64_t away_ms;      /* nobody goes away before this time */
    struct seat *seats;
    struct seat *apps; /* those of `seats` that apps have */
    struct teller *tellers;
    uint64_t version;
    uint64_t told_ms;
    size_t typing;      /* typing people on all nodes */
    size_t typing_here; /* and on this one */
    bool is_changed;    /* on this node, since its last report */
    bool was_told;
};

/* ---- rooms, persons, visitors ---- */

static struct presence_room *find_room(const struct presence *presence, struct slice name)
{
    struct presence_room *room;
    HASH_FIND(hh, presence->rooms, name.at, name.len, room);
    return room;
}

static struct presence_room *get_room(struct presence *presence, struct slice name)
{
    struct presence_room *room = find_room(presence, name);
    if (room != NULL) return room;
    room = mem_new(sizeof *room + name.len);
    room->name_len = name.len;
    memcpy(room->name, name.at, name.len);
    HASH_ADD_KEYPTR(hh, presence->rooms, room->name, name.len, room);
    return room;
}

static void outdate_online(struct presence *presence)
{
    shared_unref(presence->online);
    presence->online = NULL;
}

static void count_person(struct presence *presence, const struct sender_id *id)
{
    struct person *person;
    HASH_FIND(hh, presence->persons, id, sizeof *id, person);
    if (person == NULL) {
        person = mem_new(sizeof *person);
        person->sender_id = *id;
        HASH_ADD(hh, presence->persons, sender_id, sizeof *id, person);
        outdate_online(presence);
    } else if (person->seats == 0) {
        DL_DELETE(presence->lingering, person);
        presence->lingering_count--;
    }
    person->seats++;
}

static void discount_person(struct presence *presence, const struct sender_id *id)
{
    struct person *person;
    HASH_FIND(hh, presence->persons, id, sizeof *id, person);
    assert(person != NULL);
    if (--person->seats > 0) return;
    person->left_ms = presence->now_ms;
    DL_APPEND(presence->lingering, person);
    presence->lingering_count++;
}

static void forget_persons(struct presence *presence, uint64_t now_ms)
{
    struct person *person, *next;
    DL_FOREACH_SAFE(presence->lingering, person, next) {
        if (now_ms - person->left_ms < LINGER_MS) return;
        assert(presence->persons != NULL);
        DL_DELETE(presence->lingering, person);
        presence->lingering_count--;
        HASH_DEL(presence->persons, person);
        mem_free(person);
        outdate_online(presence);
    }
}

static void mark_away(struct presence *presence, uint64_t now_ms)
{
    if (now_ms < presence->away_ms) return;
    presence->away_ms = now_ms + AWAY_MS;
    for (struct person *person = presence->persons; person != NULL; person = person->hh.next) {
        if (person->active > 0 || person->away_ms == 0) continue;
        if (person->away_ms <= now_ms) {
            person->away_ms = 0;
            outdate_online(presence);
        } else if (person->away_ms < presence->away_ms) {
            presence->away_ms = person->away_ms;
        }
    }
}

static struct visitor *get_visitor(struct presence_room *room, const struct sender_id *id)
{
    struct visitor *visitor;
    HASH_FIND(hh, room->visitors, id, sizeof *id, visitor);
    if (visitor != NULL) return visitor;
    visitor = mem_new(sizeof *visitor);
    visitor->sender_id = *id;
    HASH_ADD(hh, room->visitors, sender_id, sizeof *id, visitor);
    return visitor;
}

/* ---- seats ---- */

static struct seat *find_seat(const struct presence *presence, uint64_t node,
                              struct presence_room *room, const struct sender_id *id)
{
    struct seat_key key;
    struct seat *seat;
    memset(&key, 0, sizeof key);
    key.node = node;
    key.sender_id = *id;
    key.room = room;
    HASH_FIND(hh, presence->seats, &key, sizeof key, seat);
    return seat;
}

static struct seat *get_seat(struct presence *presence, uint64_t node, struct slice room_name,
                             const struct sender_id *id)
{
    struct presence_room *room = get_room(presence, room_name);
    struct seat *seat = find_seat(presence, node, room, id);
    if (seat != NULL) return seat;
    seat = mem_new(sizeof *seat);
    seat->key.node = node;
    seat->key.sender_id = *id;
    seat->key.room = room;
    HASH_ADD(hh, presence->seats, key, sizeof seat->key, seat);
    room->seats++;
    return seat;
}

/* Gives a seat a name, which makes it visible. */
static void name_seat(struct presence *presence, struct seat *seat, struct slice name)
{
    struct visitor *visitor = seat->visitor;
    name = slice_first(name, NAME_MAX_BYTES);
    if (visitor == NULL) {
        visitor = get_visitor(seat->key.room, &seat->key.sender_id);
        visitor->seats++;
        seat->visitor = visitor;
        count_person(presence, &seat->key.sender_id);
        if (visitor->seats == 1) presence->version++;
    }
    if (slice_equal(name, slice_make(visitor->name, visitor->name_len))) return;
    memcpy(visitor->name, name.at, name.len);
    visitor->name_len = (uint8_t)name.len;
    seat->key.room->is_sorted = false;
    presence->version++;
}

static struct seat *get_app_seat(struct presence *presence, uint64_t node,
                                 const struct sender_id *bot)
{
    struct seat *seat = get_seat(presence, node, slice_of(""), bot);
    if (!seat->is_app) DL_APPEND(presence->apps, seat);
    seat->is_app = true;
    return seat;
}

static void set_typing(struct presence *presence, struct seat *seat, bool is_typing)
{
    struct visitor *visitor = seat->visitor;
    if (visitor == NULL || seat->is_typing == is_typing) return;
    seat->is_typing = is_typing;
    size_t *counts[] = {&presence->typing, &presence->typing_here};
    for (size_t i = 0; i < (seat->key.node == HERE ? 2 : 1); i++)
        *counts[i] = is_typing ? *counts[i] + 1 : *counts[i] - 1;
    size_t before = visitor->typing;
    visitor->typing = is_typing ? before + 1 : before - 1;
    if ((before == 0) != (visitor->typing == 0)) presence->version++;
}

static void set_active(struct presence *presence, struct seat *seat, bool is_active)
{
    const struct sender_id *id = &seat->key.sender_id;
    struct person *person;
    if (seat->visitor == NULL || seat->is_active == is_active) return;
    HASH_FIND(hh, presence->persons, id, sizeof *id, person);
    assert(person != NULL);
    person->active = is_active ? person->active + 1 : person->active - 1;
    if (seat->key.room->name_len > 0)
        person->active_in_rooms =
            is_active ? person->active_in_rooms + 1 : person->active_in_rooms - 1;
    if (person->away_ms == 0) outdate_online(presence);
    person->away_ms = presence->now_ms + AWAY_MS;
    seat->is_active = is_active;
    if (seat->key.node == HERE) presence->is_changed = true;
}

static void leave_seat(struct presence *presence, struct seat *seat)
{
    struct presence_room *room = seat->key.room;
    struct visitor *visitor = seat->visitor;
    set_typing(presence, seat, false);
    set_active(presence, seat, false);
    if (visitor != NULL) {
        discount_person(presence, &seat->key.sender_id);
        if (--visitor->seats == 0) {
            HASH_DEL(room->visitors, visitor);
            mem_free(visitor);
            presence->version++;
        }
    }
    if (seat->is_app) DL_DELETE(presence->apps, seat);
    HASH_DEL(presence->seats, seat);
    mem_free(seat);
    if (--room->seats > 0) return;
    assert(room->visitors == NULL);
    HASH_DEL(presence->rooms, room);
    mem_free(room);
}

static void drop_teller(struct presence *presence, struct teller *teller)
{
    HASH_DEL(presence->tellers, teller);
    shared_unref(teller->report);
    mem_free(teller);
}

struct presence *presence_new(void)
{
    return mem_new(sizeof(struct presence));
}

void presence_free(struct presence *presence)
{
    struct seat *seat, *next_seat;
    struct teller *teller, *next_teller;
    HASH_ITER(hh, presence->seats, seat, next_seat) {
        leave_seat(presence, seat);
    }
    HASH_ITER(hh, presence->tellers, teller, next_teller) {
        drop_teller(presence, teller);
    }
    forget_persons(presence, UINT64_MAX);
    outdate_online(presence);
    mem_free(presence);
}

/* ---- this node's pages ---- */

void presence_enter(struct presence *presence, struct slice room, const struct sender_id *sender_id,
                    struct slice name)
{
    struct seat *seat = get_seat(presence, HERE, room, sender_id);
    uint64_t version = presence->version;
    seat->pages++;
    if (name.len > 0) name_seat(presence, seat, name);
    if (presence->version != version) presence->is_changed = true;
}

void presence_enter_app(struct presence *presence, const struct sender_id *bot)
{
    get_app_seat(presence, HERE, bot)->pages++;
    presence->is_changed = true;
}

void presence_leave(struct presence *presence, struct slice room_name,
                    const struct sender_id *sender_id)
{
    struct presence_room *room = find_room(presence, room_name);
    struct seat *seat = room == NULL ? NULL : find_seat(presence, HERE, room, sender_id);
    if (seat == NULL || --seat->pages > 0) return;
    /* Report it even if the person is still on another node, which then has the only seat. */
    if (seat->visitor != NULL || seat->is_app) presence->is_changed = true;
    leave_seat(presence, seat);
}

void presence_typing(struct presence *presence, struct slice room_name,
                     const struct sender_id *sender_id, uint64_t now_ms)
{
    struct presence_room *room = find_room(presence, room_name);
    struct seat *seat = room == NULL ? NULL : find_seat(presence, HERE, room, sender_id);
    if (seat == NULL || seat->visitor == NULL) return;
    seat->typing_until_ms = now_ms + TYPING_MS;
    if (!seat->is_typing) presence->is_changed = true;
    set_typing(presence, seat, true);
}

void presence_active(struct presence *presence, struct slice room_name,
                     const struct sender_id *sender_id, bool is_active)
{
    struct presence_room *room = find_room(presence, room_name);
    struct seat *seat = room == NULL ? NULL : find_seat(presence, HERE, room, sender_id);
    if (seat == NULL || (!is_active && seat->active_pages == 0)) return;
    seat->active_pages = is_active ? seat->active_pages + 1 : seat->active_pages - 1;
    set_active(presence, seat, seat->active_pages > 0);
}

void presence_said(struct presence *presence, struct slice room_name,
                   const struct sender_id *sender_id)
{
    if (presence->typing == 0) return; /* cheap, as this runs for every message */
    const struct presence_room *room = find_room(presence, room_name);
    for (struct seat *seat = room == NULL ? NULL : presence->seats; seat != NULL;
         seat = seat->hh.next) {
        bool is_theirs = seat->key.room == room && seat->is_typing &&
                         memcmp(&seat->key.sender_id, sender_id, sizeof *sender_id) == 0;
        if (!is_theirs) continue;
        set_typing(presence, seat, false);
        presence->is_changed = true;
    }
}

/* ---- reports between nodes ---- */

/* Adds a list of this node's seats from `*next` on, and moves `*next` to the first one that it has
 * left out, or to NULL. Returns how many it has added. */
static uint32_t add_seats(struct buf *out, const struct seat **next, bool has_room, uint32_t max)
{
    const struct seat *seat;
    uint32_t count = 0;
    size_t start = out->len;
    wire_put_u32(out, 0);
    for (seat = *next; seat != NULL; seat = seat->hh.next) {
        const struct visitor *visitor = seat->visitor;
        if (seat->key.node != HERE || visitor == NULL) continue;
        if ((seat->key.room->name_len > 0) != has_room) continue;
        if (count == max || out->len + ENTRY_MAX + ENDING_MAX > out->max) break;
        wire_put_text(out, slice_make(seat->key.room->name, seat->key.room->name_len));
        wire_put_text(out, slice_make(visitor->name, visitor->name_len));
        buf_append(out, &seat->key.sender_id, sizeof seat->key.sender_id);
        wire_put_u8(out, (seat->is_typing ? 1 : 0) | (seat->is_active ? 2 : 0));
        count++;
    }
    if (!out->overflowed) little_store(out->at + start, count, 4);
    *next = seat;
    return count;
}

static void add_apps(struct buf *out, const struct presence *presence, bool has_more)
{
    uint32_t count = 0;
    for (const struct seat *seat = presence->apps; seat != NULL; seat = seat->next)
        count += seat->key.node == HERE;
    if (count > 0 || has_more) wire_put_u32(out, count);
    for (const struct seat *seat = presence->apps; seat != NULL; seat = seat->next)
        if (seat->key.node == HERE)
            buf_append(out, &seat->key.sender_id, sizeof seat->key.sender_id);
}

bool presence_tell(struct presence *presence, struct buf *out, uint64_t now_ms)
{
    uint64_t since_ms = now_ms - presence->told_ms;
    uint64_t gather_ms = TELL_SOON_MS + HASH_COUNT(presence->seats) / TELL_SEATS;
    if (gather_ms > TELL_GATHER_MS) gather_ms = TELL_GATHER_MS;
    uint64_t due_ms = presence->is_changed ? gather_ms : TELL_EVERY_MS;
    if (presence->was_told && since_ms < due_ms) return false;
    presence->is_changed = false;
    presence->was_told = true;
    presence->told_ms = now_ms;

    const struct seat *in_room = presence->seats, *outside = presence->seats;
    bool is_full = add_seats(out, &in_room, true, LIST_MAX) == LIST_MAX;
    is_full |= add_seats(out, &outside, false, LIST_MAX) == LIST_MAX;
    add_apps(out, presence, is_full);
    if (!is_full) return true;
    add_seats(out, &in_room, true, UINT32_MAX);
    size_t flag = out->len;
    wire_put_u8(out, 0);
    add_seats(out, &outside, false, UINT32_MAX);
    if (!out->overflowed) little_store(out->at + flag, in_room == NULL && outside == NULL, 1);
    return true;
}

void presence_tell_again(struct presence *presence)
{
    presence->is_changed = true;
}

struct told {
    struct slice room, name;
    struct sender_id sender_id;
    bool is_typing, is_active;
};

static bool read_told(struct wire *wire, struct told *told, bool has_room)
{
    told->room = wire_get_text(wire);
    told->name = wire_get_text(wire);
    wire_copy(wire, &told->sender_id, sizeof told->sender_id);
    uint8_t flags = wire_get_u8(wire);
    told->is_typing = (flags & 1) != 0;
    told->is_active = (flags & 2) != 0;
    if (wire->failed) return false;
    return (told->room.len > 0) == has_room && told->room.len <= ROOM_MAX && told->name.len > 0 &&
           told->name.len <= NAME_MAX_BYTES && wire_is_line(told->room) && wire_is_line(told->name);
}

static struct teller *add_teller(struct presence *presence, uint64_t node)
{
    struct teller *teller = mem_new(sizeof *teller);
    teller->node = node;
    HASH_ADD(hh, presence->tellers, node, sizeof node, teller);
    return teller;
}

static void leave_unheard(struct presence *presence, const struct teller *teller)
{
    struct seat *seat, *next;
    HASH_ITER(hh, presence->seats, seat, next) {
        bool is_theirs = seat->key.node == teller->node;
        if (is_theirs && seat->heard != teller->tellings) leave_seat(presence, seat);
    }
}

/* Reads one list. Without a `teller` it only checks it. */
static bool read_seats(struct presence *presence, const struct teller *teller, struct wire *wire,
                       bool has_room)
{
    struct told one;
    uint32_t count = wire_get_u32(wire);
    if (count > wire->rest.len / ENTRY_MIN) return false;
    for (uint32_t i = 0; i < count; i++) {
        if (!read_told(wire, &one, has_room)) return false;
        if (teller == NULL) continue;
        struct seat *seat = get_seat(presence, teller->node, one.room, &one.sender_id);
        seat->heard = teller->tellings;
        name_seat(presence, seat, one.name);
        set_typing(presence, seat, one.is_typing);
        set_active(presence, seat, one.is_active);
    }
    return !wire->failed;
}

static bool read_apps(struct presence *presence, const struct teller *teller, struct wire *wire)
{
    struct sender_id bot;
    if (wire->rest.len == 0) return true;
    uint32_t count = wire_get_u32(wire);
    if (count > wire->rest.len / sizeof bot) return false;
    for (uint32_t i = 0; i < count; i++) {
        wire_copy(wire, &bot, sizeof bot);
        if (teller != NULL) get_app_seat(presence, teller->node, &bot)->heard = teller->tellings;
    }
    return !wire->failed;
}

static bool is_full_list(struct wire wire)
{
    return wire_get_u32(&wire) == LIST_MAX;
}

static bool read_report(struct presence *presence, struct teller *teller, struct slice told)
{
    struct wire wire = wire_of(told);
    bool is_cut = is_full_list(wire); /* unless further seats follow */
    if (!read_seats(presence, teller, &wire, true)) return false;
    is_cut |= is_full_list(wire);
    if (!read_seats(presence, teller, &wire, false) || !read_apps(presence, teller, &wire))
        return false;
    if (wire.rest.len > 0) {
        if (!read_seats(presence, teller, &wire, true)) return false;
        is_cut = wire_get_u8(&wire) == 0;
        if (!read_seats(presence, teller, &wire, false)) return false;
    }
    if (teller != NULL) teller->is_cut = is_cut;
    return true;
}

/* Checks the whole report first, so that a damaged one changes nothing. In an idle cluster, each
 * report repeats the last one and need not be read. */
int presence_hear(struct presence *presence, uint64_t peer, struct slice told, uint64_t now_ms)
{
    struct teller *teller;
    HASH_FIND(hh, presence->tellers, &peer, sizeof peer, teller);
    if (teller != NULL && slice_equal(told, shared_slice(teller->report))) {
        teller->heard_ms = now_ms;
        return 0;
    }
    if (peer == HERE || !read_report(presence, NULL, told)) return ERR_FORMAT;
    if (teller == NULL) teller = add_teller(presence, peer);
    shared_unref(teller->report);
    teller->report = shared_copy(told);
    teller->heard_ms = now_ms;
    teller->tellings++;
    (void)read_report(presence, teller, told);
    leave_unheard(presence, teller);
    return 0;
}

void presence_expire(struct presence *presence, uint64_t now_ms)
{
    struct teller *teller, *next_teller;
    presence->now_ms = now_ms;
    forget_persons(presence, now_ms);
    mark_away(presence, now_ms);
    /* This runs twenty times a second, so walk through the seats only if somebody is typing. */
    struct seat *seat = presence->typing_here == 0 ? NULL : presence->seats;
    for (; seat != NULL; seat = seat->hh.next) {
        if (seat->key.node != HERE || !seat->is_typing || now_ms < seat->typing_until_ms) continue;
        set_typing(presence, seat, false);
        presence->is_changed = true;
    }
    HASH_ITER(hh, presence->tellers, teller, next_teller) {
        if (now_ms - teller->heard_ms < NODE_EXPIRES_MS) continue;
        teller->tellings++; /* as after an empty report */
        leave_unheard(presence, teller);
        drop_teller(presence, teller);
    }
}

/* ---- queries ---- */

uint64_t presence_version(const struct presence *presence)
{
    return presence->version;
}

static int by_name(const struct visitor *left, const struct visitor *right)
{
    size_t shorter = left->name_len < right->name_len ? left->name_len : right->name_len;
    int order = memcmp(left->name, right->name, shorter);
    if (order == 0) order = (int)left->name_len - (int)right->name_len;
    return order != 0 ? order : memcmp(&left->sender_id, &right->sender_id, sizeof left->sender_id);
}

size_t presence_list(const struct presence *presence, struct slice room_name, struct present *out,
                     size_t max)
{
    struct presence_room *room = find_room(presence, room_name);
    if (room == NULL) return 0;
    /* This runs every second for each shown room, so the order is kept until a name is added. */
    if (!room->is_sorted) HASH_SORT(room->visitors, by_name);
    room->is_sorted = true;
    const struct visitor *visitor = room->visitors;
    for (size_t i = 0; visitor != NULL && i < max; i++, visitor = visitor->hh.next) {
        out[i] = (struct present){.sender_id = visitor->sender_id,
                                  .name_len = visitor->name_len,
                                  .is_typing = visitor->typing > 0};
        memcpy(out[i].name, visitor->name, visitor->name_len);
    }
    return HASH_COUNT(room->visitors);
}

size_t presence_count(const struct presence *presence, struct slice room_name)
{
    const struct presence_room *room = find_room(presence, room_name);
    return room == NULL ? 0 : HASH_COUNT(room->visitors);
}

size_t presence_list_active(const struct presence *presence, enum active_where where,
                            struct sender_id *out)
{
    size_t count = 0;
    for (const struct person *person = presence->persons; person != NULL; person = person->hh.next)
        if ((where == ACTIVE_IN_ROOMS ? person->active_in_rooms : person->active) > 0)
            out[count++] = person->sender_id;
    return count;
}

bool presence_is_whole(const struct presence *presence)
{
    for (const struct teller *teller = presence->tellers; teller != NULL; teller = teller->hh.next)
        if (teller->is_cut) return false;
    return true;
}

size_t presence_total(const struct presence *presence)
{
    return HASH_COUNT(presence->persons) - presence->lingering_count;
}

struct shared *presence_online(struct presence *presence)
{
    if (presence->online != NULL) return shared_ref(presence->online);
    size_t count = 0;
    presence->online = shared_new(HASH_COUNT(presence->persons) * sizeof(struct online_person));
    struct online_person *all = (void *)presence->online->bytes;
    for (const struct person *person = presence->persons; person != NULL; person = person->hh.next)
        all[count++] = (struct online_person){person->sender_id, .is_away = person->away_ms == 0};
    qsort(all, count, sizeof *all, id_compare);
    return shared_ref(presence->online);
}

struct shared *presence_apps(const struct presence *presence)
{
    const struct seat *seat;
    size_t count;
    DL_COUNT(presence->apps, seat, count);
    struct shared *bytes = shared_new(count * sizeof(struct sender_id));
    struct sender_id *next = (void *)bytes->bytes;
    DL_FOREACH(presence->apps, seat)
        *next++ = seat->key.sender_id;
    return bytes;
}
