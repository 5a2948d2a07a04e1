/* The accounts, rooms and members of an import: before the first message, and after the last.
 *
 * The backup's accounts and members stay, unless Slack has taken their access away since. */
#include "base/clock.h"
#include "base/mem.h"
#include "base/repair.h"
#include "base/text.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/all_accounts.h"
#include "chat/rooms/room_rules.h"
#include "import/import.h"

static void fail(struct import *import, const char *what, const char *name)
{
    if (import->failure != 0) return;
    import->failure =
        errmsg_fail(&import->errmsg, ERR_DATA, "the chat does not accept the %s %s", what, name);
}

static const struct account *account_of_person(const struct import *import,
                                               const struct person *person)
{
    return accounts_find(import->chat->accounts, &person->id);
}

static void create_account(struct import *import, const struct person *person, enum event_kind kind)
{
    struct account_body account = {
        .role = person->role, .created_ms = import->at_ms, .text = slice_from(person->login)};
    /* team_end makes the guests, after their messages have mentioned whom they did in Slack. */
    if (person->role == ROLE_GUEST) account.role = ROLE_MEMBER;
    bool is_bot = person->role == ROLE_BOT;
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    account_body_add(&body, kind, &account);
    if (!writer_about(import, person, kind, buf_slice(&body)) ||
        !writer_about(import, person, is_bot ? EVENT_ACCOUNT_DEACTIVATED : EVENT_LOGIN_SET,
                      is_bot ? slice_of("") : account.text))
        fail(import, is_bot ? "bot" : "account", person->login);
}

/* An email address can claim the account, so only a newer export replaces it. */
static void set_contact(struct import *import, const struct person *person)
{
    const struct account *account = account_of_person(import, person);
    struct account_body contact = {.text = slice_from(people_full_name(person))};
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    if (email_is_valid(slice_from(person->email))) contact.email = slice_from(person->email);
    account_body_add(&body, EVENT_CONTACT_SET, &contact);
    bool is_same =
        slice_is(contact.email, account->email) && slice_is(contact.text, account->full_name);
    if (!person->is_listed || is_same || person->role == ROLE_BOT || account->is_erased) return;
    if (account->contact_number == 0 || known_is_newer(import, person->turn)) {
        (void)writer_about(import, person, EVENT_CONTACT_SET, buf_slice(&body));
    } else if (import->turns[person->turn].is_current) {
        people_warn(import, person);
        buf_add(&import->warnings, slice_of("keeps their full name and email address: this export "
                                            "may be older than an earlier one.\n"));
    }
}

/* A title that the person has set or cleared here stays. Only its owner can set a time zone, so the
 * import does that only for an account that nobody has used yet. */
static void set_profile(struct import *import, const struct person *person)
{
    if (person->role == ROLE_BOT) return;
    if (person->title[0] != '\0' && account_of_person(import, person)->title_number == 0)
        (void)writer_about(import, person, EVENT_TITLE_SET, slice_from(person->title));
    const struct account *account = account_of_person(import, person);
    if (person->zone[0] == '\0' || account->choices.zone[0] != '\0' ||
        !account_is_unclaimed(account))
        return;
    struct notify_choices choices = account->choices;
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    memcpy(choices.zone, person->zone, sizeof choices.zone);
    notify_choices_add(&body, &choices);
    struct command command = {
        .kind = EVENT_NOTIFICATIONS_SET, .account = person->id, .text = buf_slice(&body)};
    (void)writer_send(import, person, &command, NULL);
}

static void describe_account(struct import *import, const struct person *person)
{
    if (account_of_person(import, person)->slack_id[0] == '\0')
        (void)writer_about(import, person, EVENT_SLACK_USER_SET, slice_from(person->slack_id));
    if (!person->is_known) set_contact(import, person);
    if (person->role != ROLE_BOT && !person->is_known &&
        !writer_about(import, person, EVENT_NAME_SET, slice_from(person->names[0])))
        (void)writer_about(import, person, EVENT_NAME_SET, slice_from(person->names[1]));
}

static void create_accounts(struct import *import)
{
    writer_enable_accounts(import);
    for (size_t i = 0; i < import->people_count; i++) {
        struct person *person = import->people[i];
        uint64_t purge = known_fact(import, FACT_PURGE, slice_make(&person->id, sizeof person->id));
        person->purged_ms = purge == 0 ? 0 : import->past.rows[purge].at_ms;
        bool is_bot = person->role == ROLE_BOT;
        if (person->is_known) {
            import->report.counts.skipped[is_bot ? SKIP_BOT_KNOWN : SKIP_PERSON_KNOWN]++;
        } else {
            create_account(import, person, EVENT_ACCOUNT_CREATED);
            import->report.counts.imported[is_bot ? OF_BOTS : OF_PEOPLE]++;
        }
    }
    /* After all logins, because a name must not look like somebody else's login. */
    for (size_t i = 0; i < import->people_count && import->failure == 0; i++)
        describe_account(import, import->people[i]);
}

/* An account that nobody has claimed yet loses what its person has lost in Slack. */
static void limit_access(struct import *import, const struct person *person)
{
    const struct account *account = account_of_person(import, person);
    bool has_left = account->is_active && !person->is_active;
    bool is_demoted = account->is_active && account->role != person->role &&
                      (account->role == ROLE_ADMIN || person->role == ROLE_GUEST);
    bool is_unclaimed = account_is_unclaimed(account);
    if (person->is_known) {
        if (!person->is_listed || !import->turns[person->turn].is_current ||
            !(has_left || is_demoted))
            return;
        people_warn(import, person);
        buf_printf(&import->warnings, "is not %s in Slack, %s here.\n",
                   has_left || person->role == ROLE_GUEST ? "a member" : "an admin",
                   is_unclaimed ? "and loses that" : "but has signed in, and stays one");
    }
    if (!is_unclaimed) return;
    enum event_kind kind = person->role == ROLE_GUEST ? EVENT_GUEST_ROLE_SET : EVENT_ROLE_SET;
    if (is_demoted && !writer_about(import, person, kind, slice_from(role_names[person->role])) &&
        person->role == ROLE_GUEST)
        fail(import, "guest", person->login);
    if (has_left && !writer_about(import, person, EVENT_ACCOUNT_DEACTIVATED, slice_of("")))
        fail(import, "deactivation of", person->login);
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

static void send_person(struct import *import, const struct room *room, enum event_kind kind,
                        const struct person *person)
{
    (void)send_people(import, room, kind, &(struct id_list){.count = 1, .ids = {person->id}});
}

/* Bots do not become members: whoever adds a bot of that name later would get their rooms. */
static bool may_join(const struct import *import, const struct person *person, bool is_direct)
{
    return person->role != ROLE_BOT &&
           room_fits_account(import->chat->catalog, account_of_person(import, person),
                             DATA_FORMAT_NEWEST, is_direct);
}

/* An export has no date. Without a later message, it may be older than an earlier import. */
static void add_members(struct import *import, const struct room *room)
{
    struct id_list people = {.count = 0};
    if (room->is_known &&
        (!import->turns[room->turn].is_current || (room->is_open && room->kind != ROOM_PUBLIC)))
        return;
    bool is_tied = room->is_known && room->is_certain && !known_is_newer(import, room->turn);
    for (size_t i = 0; i < room->members_count; i++) {
        const struct person *person = room->members[i];
        const struct account *account = account_of_person(import, person);
        uint64_t origin = known_member(import, room, person);
        if (person->role == ROLE_BOT || account->is_erased ||
            account_membership(account, &room->id) != NULL || origin == ORIGIN_REMOVED)
            continue;
        if (origin == ORIGIN_LEFT)
            room_warn(import, room, person, "stays out of",
                      "an earlier import removed them. A member can add them again.");
        else if (!may_join(import, person, false))
            report_skip(&import->report, SKIP_MEMBERSHIP, 1, room->slack_id, 0);
        else if (account_is_guest(account) && room->kind == ROOM_PUBLIC &&
                 known_fact(import, FACT_WRITTEN, slice_from(room->key)) != 0)
            room_warn(import, room, person, "stays out of",
                      "it has messages that are not from Slack. A manager can add this guest.");
        else if (is_tied)
            room_warn(import, room, person, "stays out of",
                      "this export may be older than an earlier one. A member can add them.");
        else if (id_list_put(&people, &person->id) && people.count == ID_LIST_MAX) {
            (void)send_people(import, room, EVENT_MEMBERS_ADDED, &people);
            people.count = 0;
        }
    }
    if (people.count > 0) (void)send_people(import, room, EVENT_MEMBERS_ADDED, &people);
}

/* Somebody whom an import has added must not read what was written after Slack removed them. So
 * even an export that is out of date removes members if it has the room's newest messages. */
static void remove_members(struct import *import, const struct room *room)
{
    bool has_newer_messages =
        room->last_ms > (int64_t)known_fact(import, FACT_IMPORTED, slice_from(room->key));
    if (!room->has_member_list) return;
    if (!import->turns[room->turn].is_current && !has_newer_messages) return;
    for (size_t i = 0; i < room->leavers_count; i++) {
        const struct person *person = room->leavers[i];
        if (room->kind == ROOM_PUBLIC && person->role != ROLE_GUEST) continue;
        send_person(import, room, EVENT_MEMBER_REMOVED, person);
        room_warn(import, room, person, "is removed from",
                  "an export does not list them there. A member can add them again.");
    }
}

/* Goes through the people once, instead of once for each room. */
static void find_leavers(struct import *import)
{
    struct table known = {0}; /* by a room's id: its place + 1 */
    for (size_t i = 0; i < import->rooms_count; i++) {
        const struct room *room = import->rooms[i];
        if (room->is_known && room->key[0] != '\0')
            *table_at(&known, slice_make(&room->id, sizeof room->id)) = i + 1;
    }
    for (size_t i = 0; i < import->people_count && import->failure == 0; i++) {
        struct person *person = import->people[i];
        const struct account *account = account_of_person(import, person);
        for (size_t k = 0; k < account->memberships_count; k++) {
            const struct room_id *id = &account->memberships[k].room;
            uint64_t found = table_get(&known, slice_make(id, sizeof *id));
            struct room *room = found == 0 ? NULL : import->rooms[found - 1];
            if (room == NULL || known_member(import, room, person) != ORIGIN_IMPORT ||
                room_has_member(room, person))
                continue;
            room->leavers = mem_room(room->leavers, room->leavers_count, &room->leavers_size,
                                     sizeof(struct person *));
            room->leavers[room->leavers_count++] = person;
        }
    }
    table_clear(&known);
}

/* The name of a private room that a bot was in never leads it to a public one (bot_rooms.h). */
static void let_bots_visit(struct import *import, const struct room *room)
{
    for (size_t i = 0; i < room->bots_count; i++) {
        if (known_member(import, room, room->bots[i]) != 0) continue;
        send_person(import, room, EVENT_MEMBERS_ADDED, room->bots[i]);
        send_person(import, room, EVENT_MEMBER_REMOVED, room->bots[i]);
    }
}

static bool create_as(struct import *import, struct room *room, struct person *creator)
{
    if (!room_has_member(room, creator) || !may_join(import, creator, false) ||
        account_of_person(import, creator)->is_erased)
        return false;
    room->creator = creator;
    return writer_in_room(import, creator, room, EVENT_ROOM_CREATED, slice_of(""));
}

/* Finds or creates it. Returns false if it cannot be a direct conversation. */
static bool create_direct(struct import *import, struct room *room)
{
    struct id_list people = {.count = 0};
    bool all_fit = true;
    if (room->has_other_writers || room->members_count == 0 ||
        room->members_count > DIRECT_PEOPLE_MAX)
        return false;
    for (size_t i = 0; i < room->members_count; i++) {
        if (room->members[i]->role == ROLE_BOT) return false;
        all_fit &= may_join(import, room->members[i], true);
        (void)id_list_put(&people, &room->members[i]->id);
    }
    room_id_of_direct(&room->id, people.ids, people.count);
    set_private_key(room);
    room->creator = room->members[0];
    const struct chat_room *same = chat_find_room(import->chat, slice_from(room->key));
    room->is_known = same != NULL;
    room->is_deleted = same != NULL && same->is_deleted;
    return same != NULL || (all_fit && send_people(import, room, EVENT_ROOM_CREATED, &people));
}

static void set_title(struct import *import, const struct room *room)
{
    LOCAL_BUF(names, CHAT_TEXT_MAX);
    LOCAL_BUF(title, ROOM_TITLE_MAX);
    if (room->kind != ROOM_DIRECT) buf_add(&names, slice_from(room->slack_name));
    for (size_t i = 0; room->kind == ROOM_DIRECT && i < room->members_count; i++)
        buf_printf(&names, "%s%s", i == 0 ? "" : ", ", room->members[i]->login);
    repair_line(&title, buf_slice(&names), ROOM_CODE_POINTS_MAX);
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
    room->id = room_id_of(slice_from(room->key));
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
    repair_line(&line, buf_slice(&text), DESCRIPTION_CODE_POINTS_MAX);
    struct slice topic = room->has_typed_topic ? slice_from(room->topic) : buf_slice(&line);
    if (topic.len > 0)
        (void)writer_in_room(import, room->creator, room, EVENT_ROOM_DESCRIBED, topic);
}

/* Returns REASONS, or why it is left out. `created` counts all but direct conversations. */
static enum reason create_room(struct import *import, struct room *room, size_t *created)
{
    if (room->kind == ROOM_DIRECT && !room->has_messages) return SKIP_CONVERSATION_EMPTY;
    if (room->kind == ROOM_DIRECT && create_direct(import, room))
        return room->is_deleted ? SKIP_ROOM_DELETED : REASONS;
    if (++*created > ROOMS_CREATED_MAX && import->failure == 0)
        import->failure = errmsg_fail(&import->errmsg, ERR_TOO_LARGE,
                                      "the export has more than %d rooms", (int)ROOMS_CREATED_MAX);
    if (!(room->kind == ROOM_PUBLIC ? create_public(import, room) : create_private(import, room)))
        return SKIP_ROOM_WITHOUT_PEOPLE;
    return REASONS;
}

/* The room does not follow its channel: teams also rename and archive channels to close Slack. */
static void warn_of_changes(struct import *import, const struct room *room, bool is_archived_here)
{
    struct buf *out = &import->warnings;
    bool is_renamed = room->slack_name[0] != '\0' && strcmp(room->name, room->slack_name) != 0;
    if (room->kind == ROOM_DIRECT || (!is_renamed && room->is_archived == is_archived_here)) return;
    buf_add(out, slice_of("Warning: Slack's #"));
    text_add_plain(out, slice_from(room->slack_name));
    buf_printf(out, "%s stays #", room->is_archived ? " (archived)" : "");
    text_add_plain(out, slice_from(room->name));
    buf_printf(out, " (%s) here.\n", is_archived_here ? "archived" : "not archived");
}

static void open_room(struct import *import, struct room *room, size_t *created)
{
    enum reason reason = room->is_deleted ? SKIP_ROOM_DELETED : REASONS;
    if (room->is_known) room->creator = NULL;
    if (!room->is_known && !room->is_deleted) reason = create_room(import, room, created);
    if (reason != REASONS) {
        room->key[0] = '\0';
        room_leave_out(import, room, reason);
        return;
    }
    const struct room_state *state = &catalog_find_id(import->chat->catalog, &room->id)->state;
    uint32_t kept_s = retention_in(state->retention_s, import->chat->deletions.retention_s);
    room->gone_ms = (int64_t)known_fact(import, FACT_CUT, slice_from(room->key));
    int64_t wall_ms = clock_wall_ms(); /* import->now_ms may be a future time of the history */
    if (retention_is_over(kept_s, room->gone_ms, wall_ms))
        room->gone_ms = wall_ms - (int64_t)kept_s * 1000;
    if (state->slack_id.len > 0 && !slice_is(state->slack_id, room->slack_id))
        room_leave_out(import, room, SKIP_CONVERSATION_MERGED);
    else if (room->is_known)
        import->report.counts.skipped[SKIP_ROOM_KNOWN]++;
    else
        import->report.counts.imported[OF_ROOMS]++;
    if (room->is_known) warn_of_changes(import, room, state->is_archived);
    /* A known room that joins a channel now takes its topic too, unless it has a description. */
    bool takes_topic = !room->is_known || (!room->is_certain && state->description.len == 0);
    if (state->slack_id.len == 0)
        (void)writer_in_room(import, NULL, room, EVENT_SLACK_CHANNEL_SET,
                             slice_from(room->slack_id));
    if (takes_topic) describe(import, room);
    if (room->kind != ROOM_PRIVATE) return;
    if (!room->is_known) add_members(import, room);
    let_bots_visit(import, room);
}

void team_begin(struct import *import)
{
    size_t created = 0;
    create_accounts(import);
    /* Private rooms come first, because a person can be in only JOINED_ROOMS_MAX rooms. */
    for (size_t i = 0; i < import->rooms_count && import->failure == 0; i++) {
        if (import->rooms[i]->kind != ROOM_PUBLIC) open_room(import, import->rooms[i], &created);
    }
    for (size_t i = 0; i < import->rooms_count && import->failure == 0; i++) {
        if (import->rooms[i]->kind == ROOM_PUBLIC) open_room(import, import->rooms[i], &created);
    }
}

/* ---- the end ---- */

/* The members of public rooms come last, because they may have no space for them. */
static void finish_rooms(struct import *import, bool is_public, bool is_archived)
{
    for (size_t i = 0; i < import->rooms_count && import->failure == 0; i++) {
        const struct room *room = import->rooms[i];
        if ((room->kind == ROOM_PUBLIC) != is_public || room->is_archived != is_archived ||
            room->key[0] == '\0')
            continue;
        if (is_public) add_members(import, room);
        if (is_public && room->is_known) remove_members(import, room);
        if (is_archived && !room->is_known)
            (void)writer_in_room(import, room->creator, room, EVENT_ROOM_ARCHIVED, slice_of("yes"));
    }
}

void team_end(struct import *import)
{
    find_leavers(import);
    for (size_t i = 0; i < import->rooms_count && import->failure == 0; i++) {
        const struct room *room = import->rooms[i];
        if (room->key[0] == '\0') continue;
        if (room->is_announcement && !room->is_known)
            (void)writer_in_room(import, room->creator, room, EVENT_ROOM_ANNOUNCEMENT_SET,
                                 slice_of("yes"));
        if (!room->is_known || room->kind != ROOM_PRIVATE) continue;
        add_members(import, room);
        remove_members(import, room);
    }
    bool expected_guests = accounts_expect_guests(import->chat->accounts);
    for (size_t i = 0; i < import->people_count && import->failure == 0; i++) {
        const struct person *person = import->people[i];
        if (person->is_known) set_contact(import, person);
        set_profile(import, person);
        if (person->role != ROLE_BOT) limit_access(import, person);
        if (person->is_guest_bot && !person->is_known) /* a bot becomes one by being added again */
            create_account(import, person, EVENT_GUEST_BOT_CREATED);
    }
    if (!expected_guests && accounts_expect_guests(import->chat->accounts)) {
        buf_add(
            &import->warnings,
            slice_of("The chat gets guests. So if a proxy or provider admits everybody, uninvited\n"
                     "newcomers wait as guests, unless you set accounts.newcomers to member.\n"));
    }
    /* Archived rooms come first, because then they leave their members space for the others. */
    finish_rooms(import, false, true);
    finish_rooms(import, true, true);
    finish_rooms(import, true, false);
}
