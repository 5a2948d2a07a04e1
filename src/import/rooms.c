/* The rooms of an export: their folders, members and names. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/sorted.h"
#include "base/text.h"
#include "chat/accounts/all_accounts.h"
#include "chat/rooms/all_rooms.h"
#include "import/import.h"
#include "slack/message.h"

enum { LISTED_MAX = 500 * 1000, FOLDER_MAX = 1024, TOPIC_BYTES_MAX = 8 * 1024 };
enum { FOLDED_MAX = 32 * FOLDER_MAX };

static struct room *room_at(const struct import *import, uint64_t found)
{
    return found == 0 || found > import->rooms_count ? NULL : import->rooms[found - 1];
}

struct room *rooms_find(const struct import *import, struct slice id)
{
    return room_at(import, table_get(&import->rooms_by_id, id));
}

/* Zip tools change the normal form of a name. No folder's own name begins with a slash. */
static void fold_folder(struct buf *out, struct slice folder)
{
    buf_add_char(out, '/');
    text_fold(out, text_beginning(folder, FOLDER_MAX));
}

struct room *rooms_find_folder(const struct import *import, struct slice folder)
{
    LOCAL_BUF(folded, FOLDED_MAX);
    const struct table *folders = &import->turns[import->turn].folders;
    uint64_t found = table_get(folders, folder);
    if (found != 0) return room_at(import, found);
    fold_folder(&folded, folder);
    found = table_get(folders, buf_slice(&folded));
    return found == 0 ? rooms_find(import, folder) : room_at(import, found);
}

/* A folder that two rooms could have belongs to neither, because one of them may be private. */
static void add_folder(struct import *import, struct room *room, struct slice name)
{
    room->lacks_folder |= !text_is_ascii(name);
    LOCAL_BUF(folded, FOLDED_MAX);
    fold_folder(&folded, name);
    const struct slice keys[] = {name, buf_slice(&folded)};
    for (size_t i = 0; name.len > 0 && i < 2; i++) {
        uint64_t *found = table_at(&import->turns[import->turn].folders, keys[i]);
        *found = *found == 0 || *found == room->place + 1 ? room->place + 1 : UINT64_MAX;
    }
}

/* Returns ERR_FORMAT if a zip tool seems to have changed the name of a room's folder. Guessing the
 * code page could put a private room's messages into a public one. */
static int check_folders(struct import *import)
{
    size_t count;
    const struct export_entry *entries = export_entries(import->source, &count), *odd = NULL;
    for (size_t i = 0; i < count; i++) {
        if (entries[i].kind != EXPORT_DAY) continue;
        struct slice folder = entries[i].key;
        struct room *room = rooms_find_folder(import, folder);
        if (room != NULL)
            room->lacks_folder = false;
        else if (odd == NULL && !slice_starts(folder, slice_of("FC:"))) /* comments on a canvas */
            odd = &entries[i];
    }
    for (size_t i = 0; odd != NULL && !import->options->incomplete && i < import->rooms_count;
         i++) {
        struct slice name = slice_from(import->rooms[i]->slack_name);
        if (!import->rooms[i]->lacks_folder) continue;
        LOCAL_BUF(why, 300);
        buf_add(&why, slice_of("the room #"));
        text_add_plain(&why, text_beginning(name, 80));
        buf_add(&why, slice_of(" has no folder, and the folder "));
        text_add_plain(&why, text_beginning(odd->key, 80));
        return errmsg_fail(
            &import->errmsg, ERR_FORMAT,
            "%.*s has no room: a zip tool may have changed names. Use Slack's own zip, "
            "rename such folders, or skip them with --incomplete",
            (int)why.len, why.at);
    }
    return 0;
}

void room_leave_out(struct import *import, const struct room *room, enum reason reason)
{
    LOCAL_BUF(name, CHAT_TEXT_MAX);
    if (room->slack_name[0] != '\0') buf_printf(&name, "#%s ", room->slack_name);
    buf_printf(&name, "(%s)", room->slack_id);
    for (size_t i = 0; room->kind == ROOM_DIRECT && i < room->members_count; i++)
        buf_printf(&name, " @%s", room->members[i]->login);
    report_skip(&import->report, reason, 1, room->slack_id, 0);
    report_name(&import->report, reason, buf_slice(&name), slice_of(""));
}

void room_warn(struct import *import, const struct room *room, const struct person *person,
               const char *what, const char *why)
{
    people_warn(import, person);
    buf_printf(&import->warnings, "%s #", what);
    text_add_plain(&import->warnings, slice_from(room->is_known ? room->name : room->slack_name));
    buf_printf(&import->warnings, ": %s\n", why);
}

void rooms_close(struct import *import)
{
    for (size_t i = 0; i < import->rooms_count; i++) {
        struct room *room = import->rooms[i];
        mem_free(room->slack_name);
        mem_free(room->topic);
        mem_free(room->members);
        mem_free(room->bots);
        mem_free(room->leavers);
        mem_free(room->pins_us);
        mem_free(room);
    }
    mem_free(import->rooms);
    table_clear(&import->rooms_by_id);
    for (size_t i = 0; i < EXPORTS_MAX; i++)
        table_clear(&import->turns[i].folders);
}

/* ---- members ---- */

static int compare_places(const void *left, const void *right)
{
    const struct person *a = *(struct person *const *)left, *b = *(struct person *const *)right;
    return (a->place > b->place) - (a->place < b->place);
}

bool room_has_member(const struct room *room, const struct person *person)
{
    return person != NULL && bsearch(&person, room->members, room->members_count,
                                     sizeof(struct person *), compare_places) != NULL;
}

void room_note_writer(struct room *room, struct person *writer)
{
    room->has_messages = true;
    if (writer->role == ROLE_BOT && room->kind != ROOM_PUBLIC && writer->last_room != room) {
        room->bots =
            mem_room(room->bots, room->bots_count, &room->bots_size, sizeof(struct person *));
        room->bots[room->bots_count++] = writer;
        writer->last_room = room;
    }
    if (room->kind != ROOM_DIRECT || room_has_member(room, writer)) return;
    if (room->has_member_list || room->members_count == DIRECT_PEOPLE_MAX) {
        room->has_other_writers = true;
        return;
    }
    room->members[room->members_count++] = writer;
    qsort(room->members, room->members_count, sizeof(struct person *), compare_places);
}

static void read_members(struct import *import, struct room *room, const struct json *list)
{
    size_t count = 0;
    room->has_member_list = json_type(list) == JSON_T_ARRAY;
    room->members = mem_new_array(json_count(list) + DIRECT_PEOPLE_MAX, sizeof(struct person *));
    for (size_t i = 0; i < json_count(list); i++) {
        room->members[count] = people_get(import, json_slice(json_at(list, i)));
        count += room->members[count] != NULL;
    }
    if (!room->has_member_list && room->kind != ROOM_PUBLIC && room->creator != NULL)
        room->members[count++] = room->creator;
    qsort(room->members, count, sizeof(struct person *), compare_places);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || room->members[i] != room->members[i - 1])
            room->members[room->members_count++] = room->members[i];
    }
}

/* Either of two tied exports may be the newer one, so only those whom both list are members. */
static void keep_common_members(struct import *import, struct room *room, const struct json *list)
{
    static const char why[] = "two exports end with the same message, and only one lists them.";
    struct room other = {0};
    size_t count = 0;
    if (room->kind != ROOM_PRIVATE || !room->has_member_list || json_type(list) != JSON_T_ARRAY)
        return;
    read_members(import, &other, list);
    for (size_t i = 0; i < other.members_count; i++) {
        if (!room_has_member(room, other.members[i]))
            room_warn(import, room, other.members[i], "is not added to", why);
    }
    for (size_t i = 0; i < room->members_count; i++) {
        if (room_has_member(&other, room->members[i]))
            room->members[count++] = room->members[i];
        else
            room_warn(import, room, room->members[i], "is not added to", why);
    }
    room->members_count = count;
    mem_free(other.members);
}

/* ---- pins: some exports have no `pinned_to` in their messages ---- */

bool room_lists_pin(const struct room *room, int64_t at_us)
{
    return bsearch(&at_us, room->pins_us, room->pins_count, sizeof at_us, compare_i64) != NULL;
}

static void read_pins(struct room *room, const struct json *list)
{
    room->pins_count = json_count(list);
    room->pins_us = mem_new_array(room->pins_count + 1, sizeof *room->pins_us);
    for (size_t i = 0; i < room->pins_count; i++)
        room->pins_us[i] = slack_time_us(json_text(json_at(list, i), "id"));
    qsort(room->pins_us, room->pins_count, sizeof *room->pins_us, compare_i64);
}

/* ---- the lists ---- */

struct listing {
    struct import *import;
    bool is_private, is_direct;
};

static char *copy_of(struct slice text, size_t max)
{
    text = text_beginning(text, max);
    return mem_string(text.at, text.len);
}

static char *topic_of(const struct json *json)
{
    struct slice topic = json_text(json_get(json, "topic"), "value");
    struct slice purpose = json_text(json_get(json, "purpose"), "value");
    LOCAL_BUF(both, (size_t)2 * JSON_TEXT_MAX);
    buf_add(&both, topic);
    if (slice_equal(topic, purpose)) purpose.len = 0;
    if (topic.len > 0 && purpose.len > 0) buf_add(&both, slice_of(" · "));
    buf_add(&both, purpose);
    return copy_of(buf_slice(&both), TOPIC_BYTES_MAX);
}

static int on_room(void *owner, const struct json *json)
{
    const struct listing *listing = owner;
    struct import *import = listing->import;
    struct slice id = json_text(json, "id"), name = json_text(json, "name");
    bool is_direct = listing->is_direct || json_flag(json, "is_im") || json_flag(json, "is_mpim");
    bool is_private = is_direct || listing->is_private || json_flag(json, "is_private") ||
                      json_flag(json, "is_group");
    struct room *earlier = rooms_find(import, id);
    if (is_private) import->report.is_public_only = false;
    if (is_private && earlier != NULL && earlier->kind == ROOM_PUBLIC) earlier->kind = ROOM_PRIVATE;
    if (earlier != NULL && earlier->turn != import->turn) { /* the newest export's entry counts */
        add_folder(import, earlier, name);
        if (export_is_tied(import->turns[earlier->turn].source, import->source))
            keep_common_members(import, earlier, json_get(json, "members"));
        return 0;
    }
    if (id.len == 0 || earlier != NULL) {
        report_leave_out(&import->report, SKIP_ROOM_REPEATED, name.len > 0 ? name : id);
        return 0;
    }
    if (import->rooms_count == LISTED_MAX)
        return errmsg_fail(&import->errmsg, ERR_TOO_LARGE, "the export lists more than %d rooms",
                           (int)LISTED_MAX);
    struct room *room = mem_new(sizeof *room);
    room->place = (uint32_t)import->rooms_count;
    import->rooms[import->rooms_count++] = room;
    *table_at(&import->rooms_by_id, id) = import->rooms_count;
    text_copy(room->slack_id, sizeof room->slack_id, id);
    if (is_private) room->kind = is_direct ? ROOM_DIRECT : ROOM_PRIVATE;
    room->is_open = !is_private;
    room->turn = import->turn;
    struct slice title = json_text(json, "livetea_name"), topic = json_text(json, "livetea_topic");
    room->slack_name = copy_of(title.len > 0 ? title : name, FOLDER_MAX);
    room->has_typed_topic = topic.len > 0;
    room->topic =
        topic.len > 0 ? copy_of(topic, TOPIC_BYTES_MAX) : topic_of(is_direct ? NULL : json);
    room->is_archived = room->kind != ROOM_DIRECT && json_flag(json, "is_archived");
    room->is_general = json_flag(json, "is_general");
    room->is_announcement = !is_direct && json_flag(json, "livetea_announcement");
    import->is_from_livetea |= json_get(json, "livetea_name") != NULL;
    room->creator = people_find(import, json_text(json, "creator"));
    read_members(import, room, json_get(json, "members"));
    read_pins(room, json_get(json, "pins"));
    add_folder(import, room, name);
    return 0;
}

/* ---- the names of public rooms ---- */

/* Imports up to release 0.4.0 dropped these signs, and a later import finds their rooms by name. */
static bool has_dropped_sign(struct slice name)
{
    return slice_contains(name, "・") || slice_contains(name, "･") ||
           slice_contains(name, "\u05f3") || slice_contains(name, "\u05f4");
}

/* A room of the backup takes a channel with exactly its name, unless it has another channel. A name
 * whose room was deleted is not free, because that deletion would take the older messages. */
static bool claim_name(struct import *import, struct room *room, struct slice typed,
                       struct table *taken)
{
    LOCAL_BUF(name, ROOM_MAX);
    if (has_dropped_sign(typed) || !room_name_add(&name, typed) ||
        text_has_unseen(buf_slice(&name)))
        return false;
    const struct room_card *card = catalog_find(import->past.chat.catalog, buf_slice(&name));
    struct slice key = card == NULL ? buf_slice(&name) : card->key;
    bool may_join = slice_is(typed, room->slack_name) || known_fact(import, FACT_OLD_IMPORT, key);
    if ((card != NULL && (!may_join || card->state.slack_id.len > 0)) ||
        known_fact(import, FACT_DELETED, key) != 0 || (*table_at(taken, key))++ > 0)
        return false;
    text_copy(room->name, sizeof room->name, key);
    if (card != NULL) known_take_room(import, room, key);
    return true;
}

/* A tool may name a private room by its title. An older public room would take that name away. */
static void reserve_titles(const struct chat *chat, struct table *taken)
{
    LOCAL_BUF(name, ROOM_FOLDED_MAX);
    for (size_t i = 0; i < accounts_count(chat->accounts); i++) {
        const struct account *bot = accounts_at(chat->accounts, i);
        for (size_t k = 0; bot->role == ROLE_BOT && k < bot->memberships_count; k++) {
            const struct room_card *card =
                catalog_find_id(chat->catalog, &bot->memberships[k].room);
            if (card == NULL || !room_is_private(card->key)) continue;
            buf_reset(&name);
            room_name_fold(&name, card->name);
            *table_at(taken, buf_slice(&name)) = 1;
        }
    }
}

/* Keeps the characters that a name can have, as many as fit. */
static void make_stem(struct buf *stem, struct slice rest)
{
    LOCAL_BUF(longer, ROOM_MAX + 4);
    LOCAL_BUF(normal, ROOM_MAX);
    while (rest.len > 0) {
        struct slice from = rest;
        (void)text_next(&rest);
        buf_add(&longer, slice_first(from, from.len - rest.len));
        buf_reset(&normal);
        if (!has_dropped_sign(buf_slice(&longer)) && text_room(&normal, buf_slice(&longer)) &&
            !text_has_unseen(buf_slice(&normal)))
            buf_add(stem, slice_first(from, from.len - rest.len));
        buf_truncate(&longer, stem->len);
    }
    if (stem->len == 0) buf_add(stem, slice_of("room"));
}

static void choose_name(struct import *import, struct room *room, struct table *taken,
                        struct table *suffixes)
{
    char suffix[24] = "";
    LOCAL_BUF(stem, ROOM_MAX + 4);
    LOCAL_BUF(name, ROOM_MAX);
    make_stem(&stem, slice_from(room->slack_name));
    uint64_t *number = table_at(suffixes, buf_slice(&stem));
    for (size_t tries = 0;; tries++) {
        struct slice start = text_beginning(buf_slice(&stem), ROOM_MAX - strlen(suffix));
        /* Normalising can make a stem longer, so that no suffix fits. */
        if (tries > 100) start = slice_of("room");
        buf_reset(&name);
        buf_add(&name,
                slice_first(start, text_prefix(start, ROOM_CODE_POINTS_MAX - strlen(suffix))));
        buf_add(&name, slice_from(suffix));
        if (claim_name(import, room, buf_slice(&name), taken)) break;
        if (tries > 100) number = table_at(suffixes, start);
        *number = *number == 0 ? 2 : *number + 1;
        snprintf(suffix, sizeof suffix, "-%" PRIu64, *number);
    }
}

static int compare_ids(const void *left, const void *right)
{
    return strcmp((*(struct room *const *)left)->slack_id,
                  (*(struct room *const *)right)->slack_id);
}

void rooms_name_all(struct import *import)
{
    struct table taken = {0}, suffixes = {0};
    struct room **rooms = mem_new_array(import->rooms_count + 1, sizeof(struct room *));
    size_t count = 0;
    for (size_t i = 0; i < import->rooms_count; i++) {
        struct room *room = import->rooms[i];
        known_find_room(import, room);
        if (room->kind == ROOM_PUBLIC && !room->is_known) rooms[count++] = room;
    }
    reserve_titles(&import->past.chat, &taken);
    qsort(rooms, count, sizeof(struct room *), compare_ids);
    /* No room loses a valid name to one whose name had to be changed. */
    for (size_t i = 0; i < count; i++)
        (void)claim_name(import, rooms[i], slice_from(rooms[i]->slack_name), &taken);
    for (size_t i = 0; i < count; i++) {
        struct room *room = rooms[i];
        if (room->name[0] == '\0') choose_name(import, room, &taken, &suffixes);
        if (strcmp(room->name, room->slack_name) != 0)
            report_rename(&import->report, '#', slice_from(room->slack_name),
                          slice_from(room->name));
        if (room_name_is_reserved(slice_from(room->slack_name))) {
            buf_printf(&import->warnings,
                       "Warning: #%s has a new name, because its name in Slack is reserved here. "
                       "Tools must use the new name, or the channel's id.\n",
                       room->name);
        }
    }
    mem_free(rooms);
    table_clear(&taken);
    table_clear(&suffixes);
}

/* The private ones come first, so a room that is listed twice stays private. */
static const struct {
    struct slice name;
    bool is_private, is_direct;
} lists[] = {{SLICE("dms.json"), true, true},
             {SLICE("mpims.json"), true, true},
             {SLICE("groups.json"), true, false},
             {SLICE("channels.json"), false, false}};

bool rooms_is_list(struct slice name)
{
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        if (slice_equal(name, lists[i].name)) return true;
    }
    return false;
}

int rooms_read_lists(struct import *import)
{
    int rv = 0;
    if (import->rooms == NULL) import->rooms = mem_new_array(LISTED_MAX, sizeof(struct room *));
    for (size_t i = 0; i < import->rooms_count; i++)
        import->rooms[i]->lacks_folder = false;
    for (size_t i = 0; rv == 0 && i < sizeof lists / sizeof *lists; i++) {
        const struct export_entry *list = export_find(import->source, EXPORT_LIST, lists[i].name);
        struct listing listing = {import, lists[i].is_private, lists[i].is_direct};
        if (list != NULL) rv = export_records(list, on_room, &listing, &import->errmsg);
    }
    return rv == 0 ? check_folders(import) : rv;
}
