#include "chat/rooms/bot_rooms.h"

#include <assert.h>
#include <pthread.h>

#include <utlist.h>

#include "base/hash_table.h"
#include "chat/accounts/account.h"
#include "chat/rooms/room.h"

/* All times here are numbers of events. */
#define NEVER UINT64_MAX

struct clearance { /* an administrator has said that a public name does not mean a private room */
    const struct room *private;
    uint64_t titled; /* when that room got the title that it had then */
    uint64_t since;  /* of the public name */
    struct clearance *next;
};

struct bond { /* what one bot has had to do with one room */
    struct writer *bot;
    struct room *room;
    uint64_t joined;      /* when it first joined the private room */
    uint64_t titled;      /* when the room got the title that it had then */
    uint64_t title_lost;  /* when a title that it may have used was first erased, or NEVER */
    uint64_t first, last; /* its messages, in a private room under this title; NEVER and 0 = none */
    struct bond *next;    /* in the same room */
    struct bond *next_private;    /* of the same bot */
    struct clearance *clearances; /* only with a public room */
};

struct writer { /* a bot */
    struct sender_id id;
    struct bond *private_bonds;
    UT_hash_handle hh;
};

struct name { /* a room's key, or an alias of a public room */
    struct room *room;
    uint64_t since;
    struct name *next; /* of the same room */
    UT_hash_handle hh;
    char text[];
};

struct room {
    struct name *names;         /* the key is first */
    const struct name *current; /* public: the name that pages show, or NULL */
    struct bond *bonds;
    struct sender_id founder; /* who sent its first event */
    uint64_t renamed;         /* public: its first new name, or NEVER. Private: its title */
    struct room_id id;
    uint64_t title; /* hash of a private room's title; 0 if that is erased or missing */
    bool is_deleted;
};

struct bot_rooms {
    pthread_mutex_t mutex;
    uint64_t number;
    struct writer *bots;
    struct name *names;
};

static uint64_t title_hash(struct slice title)
{
    LOCAL_BUF(folded, ROOM_FOLDED_MAX);
    room_name_fold(&folded, title);
    return folded.len == 0 ? 0 : hash_keyed(folded.at, folded.len) | 1;
}

/* ---- the tables; the caller holds the mutex ---- */

static struct writer *find_bot(const struct bot_rooms *rooms, const struct sender_id *id)
{
    struct writer *bot;
    HASH_FIND(hh, rooms->bots, id, sizeof *id, bot);
    return bot;
}

static struct name *find_name(const struct bot_rooms *rooms, struct slice text)
{
    struct name *name = NULL;
    if (text.len > 0) HASH_FIND(hh, rooms->names, text.at, text.len, name);
    return name;
}

static struct bond *find_bond(const struct room *room, const struct writer *bot)
{
    struct bond *bond;
    LL_SEARCH_SCALAR(room->bonds, bond, bot, bot);
    return bond;
}

static void add_name(struct bot_rooms *rooms, struct room *room, struct slice text, uint64_t number)
{
    if (text.len == 0 || find_name(rooms, text) != NULL) return;
    struct name *name = mem_new(sizeof *name + text.len);
    name->room = room;
    name->since = number;
    memcpy(name->text, text.at, text.len);
    HASH_ADD(hh, rooms->names, text, text.len, name);
    LL_APPEND(room->names, name);
}

static struct room *add_room(struct bot_rooms *rooms, const struct event *event)
{
    struct room *room = mem_new(sizeof *room);
    *room = (struct room){.founder = event->sender_id, .renamed = NEVER};
    room->id = room_id_of(event->room);
    add_name(rooms, room, event->room, event->number);
    room->current = room->names;
    return room;
}

static struct bond *add_bond(struct room *room, struct writer *bot)
{
    struct bond *bond = mem_new(sizeof *bond);
    *bond = (struct bond){.bot = bot, .room = room, .title_lost = NEVER, .first = NEVER};
    LL_PREPEND(room->bonds, bond);
    return bond;
}

static void drop_clearances(struct bond *bond)
{
    struct clearance *clearance, *next;
    LL_FOREACH_SAFE(bond->clearances, clearance, next) {
        mem_free(clearance);
    }
    bond->clearances = NULL;
}

/* Can no title of `private` have had the name that `room` has `since` then? A clearance covers the
 * titles that were erased before it. A title that is newer than the name never had it first. */
static bool is_cleared(const struct bond *private, const struct room *room, uint64_t since)
{
    const struct bond *bond = room == NULL ? NULL : find_bond(room, private->bot);
    const struct room *other = private->room;
    const struct clearance *one;
    if (bond == NULL) return false;
    LL_FOREACH(bond->clearances, one) {
        if (one->private != other || one->since != since) continue;
        return one->titled > since ||
               (one->titled == other->renamed && (other->title != 0 || other->is_deleted));
    }
    return false;
}

static void drop_room(struct bot_rooms *rooms, struct room *room)
{
    struct name *name, *next_name;
    struct bond *bond, *next_bond;
    LL_FOREACH_SAFE(room->names, name, next_name) {
        assert(rooms->names != NULL);
        HASH_DEL(rooms->names, name);
        mem_free(name);
    }
    LL_FOREACH_SAFE(room->bonds, bond, next_bond) {
        drop_clearances(bond);
        mem_free(bond);
    }
    mem_free(room);
}

/* ---- events ---- */

static void take_account(struct bot_rooms *rooms, const struct event *event)
{
    struct account_body body;
    if (!account_body_read(&body, event->kind, event->body)) return;
    if (body.role != ROLE_BOT || find_bot(rooms, &event->account) != NULL) return;
    struct writer *bot = mem_new(sizeof *bot);
    bot->id = event->account;
    HASH_ADD(hh, rooms->bots, id, sizeof bot->id, bot);
}

/* A reply names its room by a message, so it proves nothing about names. An import's messages may
 * come before their bot joins a private room. */
static void take_message(const struct bot_rooms *rooms, struct room *room,
                         const struct event *event)
{
    struct writer *bot = find_bot(rooms, &event->sender_id);
    if (bot == NULL || event->about != 0 || event->thread != 0) return;
    struct bond *bond = find_bond(room, bot);
    if (bond == NULL && room_is_private(event->room)) return;
    if (bond == NULL) bond = add_bond(room, bot);
    if (bond->first == NEVER) bond->first = event->number;
    bond->last = event->number;
}

static void take_members(const struct bot_rooms *rooms, struct room *room,
                         const struct event *event)
{
    struct id_list ids;
    if (!id_list_read(&ids, event->body)) return;
    for (size_t i = 0; i < ids.count; i++) {
        struct writer *bot = find_bot(rooms, &ids.ids[i]);
        if (bot == NULL || find_bond(room, bot) != NULL) continue;
        struct bond *bond = add_bond(room, bot);
        bond->joined = event->number;
        bond->titled = room->renamed;
        LL_PREPEND2(bot->private_bonds, bond, next_private);
    }
}

static void clear_name(struct room *room, struct writer *bot)
{
    struct bond *bond = find_bond(room, bot), *private;
    if (bond == NULL) bond = add_bond(room, bot);
    LL_FOREACH2(bot->private_bonds, private, next_private)
    {
        struct clearance clearance = {private->room, private->room->renamed, room->current->since,
                                      bond->clearances};
        if (!is_cleared(private, room, clearance.since))
            bond->clearances = mem_copy(&clearance, sizeof clearance);
    }
}

/* Only the operator, who has a name in events, clears a name. That covers only the name which the
 * administrator saw: the room's creator may have given it others. */
static void take_public_members(const struct bot_rooms *rooms, struct room *room,
                                const struct event *event)
{
    struct id_list ids;
    bool clears = event->kind == EVENT_MEMBERS_ADDED && room->current != NULL &&
                  event->sender.len > 0 && !event->is_imported;
    if (!id_list_read(&ids, event->body)) return;
    for (size_t i = 0; i < ids.count; i++) {
        struct writer *bot = find_bot(rooms, &ids.ids[i]);
        struct bond *bond = find_bond(room, bot);
        if (bot != NULL && clears) clear_name(room, bot);
        if (bond != NULL && event->kind == EVENT_MEMBER_REMOVED) drop_clearances(bond);
    }
}

static void take_name(struct bot_rooms *rooms, struct room *room, const struct event *event)
{
    if (room->renamed == NEVER) room->renamed = event->number;
    if (!room_is_private(event->body)) add_name(rooms, room, event->body, event->number);
    const struct name *name = find_name(rooms, event->body);
    room->current = name != NULL && name->room == room ? name : NULL;
}

/* The body of room_deleted is empty, like that of a title which the store has erased. */
static void take_title(struct room *room, const struct event *event)
{
    struct bond *bond;
    room->title = title_hash(event->body);
    room->is_deleted = event->kind == EVENT_ROOM_DELETED;
    room->renamed = event->number;
    LL_FOREACH(room->bonds, bond) {
        if (bond->title_lost == NEVER) bond->title_lost = event->number;
        bond->first = NEVER;
        bond->last = 0;
    }
}

static void take_event(struct bot_rooms *rooms, const struct event *event)
{
    enum event_kind kind = event->kind;
    const struct name *key = find_name(rooms, event->room);
    struct room *room = key == NULL ? NULL : key->room;
    if (general_kind(kind) == EVENT_ACCOUNT_CREATED) take_account(rooms, event);
    if (room == NULL && (kind == EVENT_MESSAGE_SENT || kind == EVENT_ROOM_CREATED))
        room = add_room(rooms, event);
    if (room == NULL) return;
    if (kind == EVENT_MESSAGE_SENT) {
        take_message(rooms, room, event);
    } else if (room_is_private(event->room)) {
        if (kind == EVENT_MEMBERS_ADDED) take_members(rooms, room, event);
        if (kind == EVENT_ROOM_RENAMED || kind == EVENT_ROOM_DELETED) take_title(room, event);
    } else if (kind == EVENT_ROOM_DELETED) {
        drop_room(rooms, room);
    } else if (kind == EVENT_ROOM_RENAMED) {
        take_name(rooms, room, event);
    } else if (kind == EVENT_MEMBERS_ADDED || kind == EVENT_MEMBER_REMOVED) {
        take_public_members(rooms, room, event);
    }
}

/* ---- choosing ---- */

struct claims { /* of the rooms that have one name, for one bot */
    const struct writer *bot;
    const struct name *public;            /* or NULL */
    uint64_t public_since;                /* or NEVER */
    const struct bond *private;           /* the oldest claim of a private room, or NULL */
    uint64_t private_since, second_since; /* of that claim and the next one, or NEVER */
};

static void find_private(struct claims *claims, uint64_t title)
{
    const struct bond *bond;
    LL_FOREACH2(claims->bot->private_bonds, bond, next_private)
    {
        if (title == 0 || bond->room->title != title) continue;
        uint64_t since = bond->joined > bond->room->renamed ? bond->joined : bond->room->renamed;
        if (since < claims->private_since) {
            claims->second_since = claims->private_since;
            claims->private_since = since;
            claims->private = bond;
        } else if (since < claims->second_since) {
            claims->second_since = since;
        }
    }
}

/* A title can be missing before its replacement is applied here. */
static bool has_lost_title(const struct bond *bond)
{
    return bond->title_lost != NEVER || bond->room->title == 0;
}

/* May an erased title of another room than `chosen` have had the name before `since`? `proven` is
 * when the name certainly led to the chosen room, or NEVER. */
static bool is_doubtful(const struct writer *bot, const struct room *chosen, uint64_t since,
                        uint64_t proven)
{
    const struct bond *bond;
    LL_FOREACH2(bot->private_bonds, bond, next_private)
    {
        if (bond->room != chosen && has_lost_title(bond) && bond->joined < since &&
            proven >= bond->title_lost && !is_cleared(bond, chosen, since))
            return true;
    }
    return false;
}

/* May the bot have created this public room by mistake, before it was added to a private one whose
 * title is erased now? A message since then shows that the title was another one. */
static bool may_be_mistake(const struct bond *public, uint64_t since)
{
    const struct bond *bond;
    LL_FOREACH2(public->bot->private_bonds, bond, next_private)
    {
        if (has_lost_title(bond) && bond->titled < public->first && public->last < bond->joined &&
            !is_cleared(bond, public->room, since))
            return true;
    }
    return false;
}

static enum bot_choice choose_public(const struct claims *claims, struct bot_query *query)
{
    const struct room *room = claims->public == NULL ? NULL : claims->public->room;
    const struct bond *bond = room == NULL ? NULL : find_bond(room, claims->bot);
    query->has_written = bond != NULL && bond->last >= claims->public_since;
    if (query->is_public) {
        bool is_taken = claims->private_since < claims->public_since;
        query->needs_renaming = is_taken && room != NULL && room->renamed == NEVER;
        return BOT_CHOICE_PUBLIC;
    }
    bool is_founder = bond != NULL && sender_id_equal(&room->founder, &query->bot);
    const struct bond *twin = claims->private;
    /* The bot has created this room by mistake, before it was added to the private one. Its
     * messages could do that before FORMAT_AUDIENCES. */
    if (twin != NULL && is_founder && twin->room->renamed < claims->public_since)
        return BOT_CHOICE_AMBIGUOUS;
    query->can_be_cleared = true;
    if (twin != NULL && !query->has_written && !is_cleared(twin, room, claims->public_since))
        return BOT_CHOICE_AMBIGUOUS;
    if (is_founder && may_be_mistake(bond, claims->public_since)) return BOT_CHOICE_DOUBTFUL;
    /* A message does not record which of a room's names it was sent to. */
    bool is_proven = bond != NULL && claims->public == room->names && bond->first < room->renamed;
    return is_doubtful(claims->bot, room, claims->public_since, is_proven ? bond->first : NEVER)
               ? BOT_CHOICE_DOUBTFUL
               : BOT_CHOICE_PUBLIC;
}

/* The bot may have written to a private room by its key, so its messages there prove nothing
 * against an erased title. */
static enum bot_choice choose_private(const struct claims *claims, struct bot_query *query)
{
    const struct bond *bond = claims->private;
    uint64_t rival =
        claims->public_since < claims->second_since ? claims->public_since : claims->second_since;
    query->room = bond->room->id;
    query->has_written = bond->first != NEVER;
    if (bond->first > rival) return BOT_CHOICE_AMBIGUOUS;
    return is_doubtful(claims->bot, bond->room, claims->private_since, NEVER) ? BOT_CHOICE_DOUBTFUL
                                                                              : BOT_CHOICE_PRIVATE;
}

enum bot_choice bot_rooms_choose(struct bot_rooms *rooms, struct bot_query *query)
{
    static const struct writer unknown;
    struct claims claims = {.private_since = NEVER, .second_since = NEVER};
    uint64_t title = title_hash(query->name);
    LOCAL_BUF(name, ROOM_MAX);
    (void)room_name_add(&name, query->name);
    pthread_mutex_lock(&rooms->mutex);
    query->number = rooms->number;
    claims.bot = find_bot(rooms, &query->bot);
    if (claims.bot == NULL) claims.bot = &unknown;
    if (!query->is_public_hidden) claims.public = find_name(rooms, buf_slice(&name));
    claims.public_since = claims.public == NULL ? NEVER : claims.public->since;
    find_private(&claims, title);
    enum bot_choice choice = claims.private_since < claims.public_since && !query->is_public
                                 ? choose_private(&claims, query)
                                 : choose_public(&claims, query);
    pthread_mutex_unlock(&rooms->mutex);
    return choice;
}

/* ---- the read model ---- */

struct bot_rooms *bot_rooms_new(void)
{
    struct bot_rooms *rooms = mem_new(sizeof *rooms);
    pthread_mutex_init(&rooms->mutex, NULL);
    return rooms;
}

void bot_rooms_free(struct bot_rooms *rooms)
{
    struct writer *bot, *next;
    while (rooms->names != NULL)
        drop_room(rooms, rooms->names->room);
    HASH_ITER(hh, rooms->bots, bot, next) {
        HASH_DEL(rooms->bots, bot);
        mem_free(bot);
    }
    pthread_mutex_destroy(&rooms->mutex);
    mem_free(rooms);
}

void bot_rooms_apply(struct bot_rooms *rooms, const struct event *event)
{
    pthread_mutex_lock(&rooms->mutex);
    take_event(rooms, event);
    pthread_mutex_unlock(&rooms->mutex);
}

void bot_rooms_set_number(struct bot_rooms *rooms, uint64_t number)
{
    pthread_mutex_lock(&rooms->mutex);
    rooms->number = number;
    pthread_mutex_unlock(&rooms->mutex);
}

uint64_t bot_rooms_number(struct bot_rooms *rooms)
{
    pthread_mutex_lock(&rooms->mutex);
    uint64_t number = rooms->number;
    pthread_mutex_unlock(&rooms->mutex);
    return number;
}

bool bot_rooms_may_change(const struct event *event)
{
    return event->kind == EVENT_ROOM_DELETED || event->kind == EVENT_MEMBER_REMOVED ||
           (room_is_private(event->room) &&
            (event->kind == EVENT_ROOM_RENAMED || event->kind == EVENT_MEMBERS_ADDED));
}
