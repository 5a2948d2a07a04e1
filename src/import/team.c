/* The accounts, rooms and members of an import: before the first message, and after the last. */
#include "base/text.h"
#include "chat/room_rules.h"
#include "import/import.h"
#include "offline/fresh_dir.h"
#include "store/read_markers.h"

static void fail(struct import *import, const char *what, const char *name)
{
    if (import->failure != 0) return;
    import->failure =
        errmsg_fail(&import->errmsg, ERR_DATA, "the chat does not accept the %s %s", what, name);
}

static void create_accounts(struct import *import)
{
    (void)writer_about(import, NULL, EVENT_ACCOUNTS_ENABLED, slice_of(""));
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        import->report.counts.imported[person->role == ROLE_BOT ? OF_BOTS : OF_PEOPLE]++;
        if (person->role == ROLE_BOT) continue;
        if (!writer_about(import, person, EVENT_ACCOUNT_CREATED,
                          slice_from(role_names[person->role])) ||
            !writer_about(import, person, EVENT_LOGIN_SET, slice_from(person->login)))
            fail(import, "account", person->login);
    }
    /* After all logins, because a name must not look like somebody else's login. */
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        if (person->role != ROLE_BOT &&
            !writer_about(import, person, EVENT_NAME_SET, slice_from(person->names[0])))
            (void)writer_about(import, person, EVENT_NAME_SET, slice_from(person->names[1]));
    }
    for (size_t i = 0; i < import->people_count; i++) {
        struct person *bot = import->people[i];
        if (bot->role == ROLE_BOT && !writer_activate_bot(import, bot))
            fail(import, "bot", bot->login);
    }
}

/* ---- rooms ---- */

static void set_private_key(struct room *room)
{
    LOCAL_BUF(key, ROOM_MAX);
    room_key_add_private(&key, &room->id);
    text_copy(room->key, sizeof room->key, buf_slice(&key));
}

static bool send_people(struct import *import, const struct room *room, enum event_kind kind,
                        const struct id_list *people)
{
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    id_list_add(&text, people);
    return writer_in_room(import, room->creator, room, kind, buf_slice(&text));
}

/* Bots do not become members: whoever adds a bot of that name later would get their rooms. */
static void add_members(struct import *import, const struct room *room)
{
    struct id_list people;
    for (size_t first = 0; first < room->members_count; first += ID_LIST_MAX) {
        size_t end =
            first + ID_LIST_MAX < room->members_count ? first + ID_LIST_MAX : room->members_count;
        people.count = 0;
        for (size_t i = first; i < end; i++) {
            if (room->members[i]->role != ROLE_BOT)
                (void)id_list_put(&people, &room->members[i]->id);
        }
        if (people.count == 0 || send_people(import, room, EVENT_MEMBERS_ADDED, &people)) continue;
        for (size_t i = first; i < end; i++) {
            if (room->members[i]->role != ROLE_BOT &&
                !writer_member(import, room, EVENT_MEMBERS_ADDED, room->members[i]))
                report_skip(&import->report, SKIP_MEMBERSHIP, 1, room->slack_id, 0);
        }
    }
}

static bool create_as(struct import *import, struct room *room, struct person *creator)
{
    if (!room_has_member(room, creator) || creator->role == ROLE_BOT) return false;
    room->creator = creator;
    return writer_in_room(import, creator, room, EVENT_ROOM_CREATED, slice_of(""));
}

/* Returns false if it cannot be a direct conversation. */
static bool create_direct(struct import *import, struct room *room)
{
    struct id_list people = {.count = 0};
    if (room->has_other_writers || room->members_count == 0 ||
        room->members_count > DIRECT_PEOPLE_MAX)
        return false;
    for (size_t i = 0; i < room->members_count; i++)
        (void)id_list_put(&people, &room->members[i]->id);
    room_id_of_direct(&room->id, people.ids, people.count);
    set_private_key(room);
    room->creator = room->members[0];
    if (chat_find_room(import->chat, slice_from(room->key)) != NULL) {
        room_leave_out(import, room, SKIP_CONVERSATION_MERGED);
        return true;
    }
    if (!send_people(import, room, EVENT_ROOM_CREATED, &people)) return false;
    import->report.counts.imported[OF_ROOMS]++;
    return true;
}

static void set_title(struct import *import, const struct room *room)
{
    LOCAL_BUF(names, CHAT_TEXT_MAX);
    LOCAL_BUF(title, ROOM_TITLE_MAX);
    if (room->kind != ROOM_DIRECT) buf_add(&names, slice_from(room->slack_name));
    for (size_t i = 0; room->kind == ROOM_DIRECT && i < room->members_count; i++)
        buf_printf(&names, "%s%s", i == 0 ? "" : ", ", room->members[i]->login);
    texts_add_line(&title, buf_slice(&names), ROOM_CODE_POINTS_MAX);
    if (!writer_in_room(import, room->creator, room, EVENT_ROOM_RENAMED, buf_slice(&title)))
        (void)writer_in_room(import, room->creator, room, EVENT_ROOM_RENAMED,
                             slice_of("Private room"));
}

static bool create_private(struct import *import, struct room *room)
{
    crypto_random(&room->id, sizeof room->id);
    set_private_key(room);
    bool is_made = create_as(import, room, room->creator);
    for (size_t i = 0; !is_made && i < room->members_count; i++)
        is_made = create_as(import, room, room->members[i]);
    if (!is_made) return false;
    set_title(import, room);
    import->report.counts.made_private += room->kind == ROOM_DIRECT;
    room->kind = ROOM_PRIVATE;
    return true;
}

static bool create_public(struct import *import, struct room *room)
{
    text_copy(room->key, sizeof room->key, slice_from(room->name));
    room_id_of(&room->id, slice_from(room->key));
    if (!create_as(import, room, room->creator)) {
        room->creator = NULL;
        if (!writer_in_room(import, NULL, room, EVENT_ROOM_CREATED, slice_of("")))
            fail(import, "room", room->key);
    }
    if (room->is_general)
        (void)writer_in_room(import, NULL, room, EVENT_ROOM_DEFAULT_SET, slice_of("yes"));
    return import->failure == 0;
}

static void describe(struct import *import, const struct room *room)
{
    LOCAL_BUF(text, JSON_TEXT_MAX);
    LOCAL_BUF(line, CHAT_TEXT_MAX);
    texts_add_mrkdwn(import, &text, slice_from(room->topic));
    texts_add_line(&line, buf_slice(&text), DESCRIPTION_CODE_POINTS_MAX);
    if (line.len > 0)
        (void)writer_in_room(import, room->creator, room, EVENT_ROOM_DESCRIBED, buf_slice(&line));
}

/* `created` counts the rooms that are not direct conversations. */
static void create_room(struct import *import, struct room *room, size_t *created)
{
    if (room->kind == ROOM_DIRECT && !room->has_messages) {
        room_leave_out(import, room, SKIP_CONVERSATION_EMPTY);
        return;
    }
    if (room->kind == ROOM_DIRECT && create_direct(import, room)) return;
    if (++*created > ROOMS_CREATED_MAX && import->failure == 0)
        import->failure = errmsg_fail(&import->errmsg, ERR_TOO_LARGE,
                                      "the export has more than %d rooms", (int)ROOMS_CREATED_MAX);
    if (!(room->kind == ROOM_PUBLIC ? create_public(import, room) : create_private(import, room))) {
        room->key[0] = '\0';
        room_leave_out(import, room, SKIP_ROOM_WITHOUT_PEOPLE);
        return;
    }
    import->report.counts.imported[OF_ROOMS]++;
    describe(import, room);
    if (room->kind != ROOM_PUBLIC) add_members(import, room);
}

void team_begin(struct import *import)
{
    size_t created = 0;
    create_accounts(import);
    /* Private rooms come first, because a person can be in only JOINED_ROOMS_MAX rooms. */
    for (size_t i = 0; i < import->rooms_count; i++) {
        if (import->rooms[i]->kind != ROOM_PUBLIC) create_room(import, import->rooms[i], &created);
    }
    for (size_t i = 0; i < import->rooms_count; i++) {
        if (import->rooms[i]->kind == ROOM_PUBLIC) create_room(import, import->rooms[i], &created);
    }
}

/* ---- the end ---- */

/* Anybody can write in a public room, so its members can wait until the visits have ended. */
static void finish_rooms(struct import *import, bool is_public, bool is_archived)
{
    for (size_t i = 0; i < import->rooms_count; i++) {
        const struct room *room = import->rooms[i];
        if ((room->kind == ROOM_PUBLIC) != is_public || room->is_archived != is_archived) continue;
        if (is_public) add_members(import, room);
        if (is_archived && room->key[0] != '\0')
            (void)writer_in_room(import, room->creator, room, EVENT_ROOM_ARCHIVED, slice_of("yes"));
    }
}

static void mark_all_read(struct import *import)
{
    struct chat *chat = import->chat;
    struct read_markers *markers = fresh_dir_markers(import->dir);
    chat_update_catalog(chat);
    for (size_t i = 0; i < accounts_count(chat->accounts); i++) {
        const struct account *account = accounts_at(chat->accounts, i);
        if (!account_is_person(account)) continue;
        markers_raise_lasting(markers, &account->id, &marker_of_all, chat->number + 1);
        for (size_t k = 0; k < account->memberships_count; k++) {
            const struct membership *membership = &account->memberships[k];
            uint64_t messages = catalog_find_id(chat->catalog, &membership->room)->messages;
            struct room_key key = room_key_of_id(&membership->room);
            /* Without a marker, a room stands out as one that was never opened. */
            if (messages > 0) markers_raise_lasting(markers, &account->id, &key, messages + 1);
        }
    }
}

void team_end(struct import *import)
{
    writer_dismiss_all(import);
    /* Archived rooms come first, because then they leave their members space for the others. */
    finish_rooms(import, false, true);
    finish_rooms(import, true, true);
    finish_rooms(import, true, false);
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        if (person->role != ROLE_BOT && !person->is_active &&
            !writer_about(import, person, EVENT_ACCOUNT_DEACTIVATED, slice_of("")))
            fail(import, "deactivation of", person->login);
    }
    if (import->dir != NULL && import->failure == 0) mark_all_read(import);
}
