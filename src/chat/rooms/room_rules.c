#include "chat/rooms/room_rules.h"

#include "base/not_zeroed.h"
#include "base/text.h"
#include "chat/accounts/all_accounts.h"
#include "chat/rooms/all_rooms.h"
#include "chat/rooms/guest_isolation.h"

struct judging {
    const struct chat *chat;
    const struct command *command;
    const struct account *sender; /* NULL for an operator who has given a name */
    const struct room_card *card; /* NULL if there is no such room */
};

static enum chat_rejection unless(bool is_right, enum chat_rejection rejection)
{
    return is_right ? CHAT_ACCEPTED : rejection;
}

static bool is_admin(const struct account *account)
{
    return account->role == ROLE_ADMIN || account->role == ROLE_OPERATOR;
}

static bool is_ordinary_bot(const struct account *account)
{
    return account_is_bot(account) && !account_is_guest(account);
}

bool room_takes_manager(const struct account *account)
{
    return account_is_person(account) && account->is_active && !account_is_guest(account);
}

bool room_has_appointed(const struct room_card *card, const struct account *account)
{
    const struct membership *membership = account_membership(account, &card->id);
    return membership != NULL && (membership->flags & MEMBERSHIP_MANAGER) != 0;
}

bool room_has_lost_creator(const struct accounts *accounts, const struct room_card *card)
{
    const struct account *creator = accounts_find(accounts, &card->state.creator);
    return account_membership(creator, &card->id) == NULL || !creator->is_active ||
           account_is_guest(creator);
}

static bool is_managed_by_member(const struct accounts *accounts, const struct room_card *card,
                                 const struct sender_id *id)
{
    if (account_is_guest(accounts_find(accounts, id))) return false;
    if (sender_id_equal(id, &card->state.creator)) return true;
    if (accounts_count_managers(accounts, &card->id) > 0)
        return room_has_appointed(card, accounts_find(accounts, id));
    return room_is_private(card->key) && room_has_lost_creator(accounts, card);
}

bool room_is_managed_by(const struct accounts *accounts, const struct room_card *card,
                        const struct account *account)
{
    return is_admin(account) || is_managed_by_member(accounts, card, &account->id);
}

bool room_lets_post(const struct accounts *accounts, const struct room_card *card,
                    const struct account *account)
{
    if (!card->state.is_announcement) return true;
    if (account_is_guest(account)) return false;
    if (account_is_bot(account)) return account_membership(account, &card->id) != NULL;
    return account != NULL && room_is_managed_by(accounts, card, account);
}

static bool adds_role(const struct accounts *accounts, const struct command *command,
                      bool (*has_role)(const struct account *))
{
    NOT_ZEROED struct id_list people;
    if (command->kind != EVENT_MEMBERS_ADDED || !id_list_read(&people, command->text)) return false;
    for (size_t i = 0; i < people.count; i++)
        if (has_role(accounts_find(accounts, &people.ids[i]))) return true;
    return false;
}

/* Every node must agree, so this ignores has_lost_reading. A token from before FORMAT_BOT_TALK has
 * no recorded scope, so it may be one that reads. */
bool room_is_reading_bot(const struct account *account)
{
    if (!is_ordinary_bot(account)) return false;
    const struct credential *token = account_first(account, CREDENTIAL_TOKEN);
    return token != NULL && token->scope != SCOPE_WRITE;
}

static bool brings_bot_to_guests(const struct accounts *accounts, const struct room_card *card,
                                 const struct command *command)
{
    return adds_role(accounts, command, room_is_reading_bot) &&
           accounts_count_guests(accounts, &card->id) > 0;
}

bool room_lets_mention_all(const struct accounts *accounts, const struct room_card *card,
                           const struct principal *principal, struct restrictions restrictions)
{
    bool is_guest = account_is_guest(principal_reader(accounts, principal));
    if ((principal->kind != PRINCIPAL_ACCOUNT && !is_guest) || principal->is_admin) return true;
    if (restrictions.mention_all == 0 && (card == NULL || !card->state.is_announcement))
        return true;
    return card != NULL &&
           (card_is_direct(card) || is_managed_by_member(accounts, card, &principal->id));
}

/* Is it a command that this room accepts only from those who may post? */
static bool is_restricted(const struct accounts *accounts, const struct room_card *card,
                          const struct command *command)
{
    if (!card->state.is_announcement) return false;
    if (command->kind == EVENT_MESSAGE_SENT) return command->thread == 0 || command->is_broadcast;
    if (adds_role(accounts, command, account_is_bot)) return true;
    return command->kind == EVENT_MESSAGE_PINNED || command->kind == EVENT_ROOM_DESCRIBED;
}

bool room_needs_admin(const struct accounts *accounts, const struct room_card *card,
                      const struct command *command)
{
    struct id_list people;
    if (command->kind == EVENT_ROOM_DEFAULT_SET) return true;
    bool removes_another = command->kind == EVENT_MEMBER_REMOVED &&
                           id_list_read(&people, command->text) &&
                           !sender_id_equal(&people.ids[0], &command->sender_id);
    return (removes_another || event_kinds[command->kind].author == BY_MANAGER ||
            is_restricted(accounts, card, command) ||
            brings_bot_to_guests(accounts, card, command) ||
            adds_role(accounts, command, account_is_guest)) &&
           !is_managed_by_member(accounts, card, &command->sender_id);
}

bool room_is_deserted(const struct accounts *accounts, const struct room_card *card)
{
    if (!room_is_private(card->key) || card_is_direct(card)) return false;
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (account_is_person(account) && !account_is_guest(account) && account->is_active &&
            account_membership(account, &card->id) != NULL)
            return false;
    }
    return true;
}

/* ---- direct conversations ---- */

bool room_takes_people(const struct accounts *accounts, const struct id_list *people)
{
    size_t bots = 0;
    for (size_t i = 0; i < people->count; i++)
        bots += account_is_bot(accounts_find(accounts, &people->ids[i]));
    return bots == 0 ? people->count <= DIRECT_PEOPLE_MAX : bots == 1 && people->count == 2;
}

void room_id_of_people(struct room_id *id, const struct accounts *accounts,
                       const struct id_list *people)
{
    struct id_list mixed = *people;
    for (size_t i = 0; i < mixed.count; i++) {
        const struct account *account = accounts_find(accounts, &people->ids[i]);
        for (size_t k = 0; account_is_bot(account) && k < sizeof account->created_ms; k++)
            mixed.ids[i].bytes[k] ^= (uint8_t)((uint64_t)account->created_ms >> (8 * k));
    }
    room_id_of_direct(id, mixed.ids, mixed.count);
}

/* The log may have such commands from before that format, and they were accepted. */
static bool ignores_isolation(const struct judging *judging)
{
    return judging->command->format < FORMAT_PARTED_GUESTS;
}

static bool has_ordinary_bot(const struct accounts *accounts, const struct room_card *card)
{
    const struct sender_id *people = (const void *)card->state.people.at;
    for (size_t i = 0; i < card->state.people.len / sizeof *people; i++)
        if (is_ordinary_bot(accounts_find(accounts, &people[i]))) return true;
    return false;
}

/* ---- limits ---- */

static bool room_fits_cluster(const struct chat *chat, uint32_t format, bool is_direct)
{
    const struct room_card *card;
    size_t count = 0;
    if (chat->rooms_count < ROOMS_CREATED_MAX) return true;
    if (format < FORMAT_HIGHER_LIMITS) return false;
    if (is_direct) return true;
    for (size_t place = 0; (card = catalog_next(chat->catalog, &place)) != NULL;)
        count += !card->state.is_archived && !card_is_direct(card);
    return count < ROOMS_CREATED_MAX;
}

bool room_fits_account(const struct catalog *catalog, const struct account *account,
                       uint32_t format, bool is_direct)
{
    size_t count = 0;
    for (size_t i = 0; i < account->memberships_count; i++)
        count += ((account->memberships[i].flags & MEMBERSHIP_DIRECT) != 0) == is_direct;
    if (is_direct) return count < JOINED_DIRECT_MAX;
    if (format < FORMAT_HIGHER_LIMITS || count >= JOINED_WITH_ARCHIVED_MAX)
        return count < JOINED_ROOMS_MAX;
    for (size_t i = 0; i < account->memberships_count && count >= JOINED_ROOMS_MAX; i++) {
        const struct room_card *card = catalog_find_id(catalog, &account->memberships[i].room);
        count -= card != NULL && card->state.is_archived;
    }
    return count < JOINED_ROOMS_MAX;
}

/* ---- joining ---- */

static bool is_in_reach(const struct judging *judging, const struct account *account,
                        bool is_direct)
{
    if (!account->is_active) return false;
    bool overlooks = ignores_isolation(judging) ||
                     (is_ordinary_bot(account) && judging->command->format < FORMAT_AUDIENCES);
    if (!reader_sees_person(judging->sender, account) &&
        !(overlooks && guest_isolation_separates(judging->sender, account)))
        return false;
    /* A bot without a token would lose the conversation when it gets one. */
    return !is_direct || !account_is_bot(account) ||
           (judging->command->format >= FORMAT_BOT_TALK && account->credentials_count > 0);
}

static enum chat_rejection judge_joiner(const struct judging *judging,
                                        const struct account *account, const struct room_id *room,
                                        bool is_direct)
{
    if (account == NULL || account->role == ROLE_OPERATOR) return CHAT_NO_ACCOUNT;
    if (!judging->command->is_rescued && !is_in_reach(judging, account, is_direct))
        return CHAT_NO_ACCOUNT;
    return unless(
        account_membership(account, room) != NULL ||
            room_fits_account(judging->chat->catalog, account, judging->command->format, is_direct),
        CHAT_MEMBERSHIPS_FULL);
}

static enum chat_rejection judge_joiners(const struct judging *judging,
                                         const struct id_list *people, const struct room_id *room)
{
    enum chat_rejection rejection = CHAT_ACCEPTED;
    for (size_t i = 0; i < people->count && rejection == CHAT_ACCEPTED; i++)
        rejection = judge_joiner(judging, accounts_find(judging->chat->accounts, &people->ids[i]),
                                 room, judging->command->kind == EVENT_ROOM_CREATED);
    return rejection;
}

static enum chat_rejection judge_creation(const struct judging *judging)
{
    const struct command *command = judging->command;
    struct id_list people;
    struct room_id id, direct;
    if (judging->card != NULL) return CHAT_ROOM_EXISTS;
    if (!room_fits_cluster(judging->chat, command->format, command->text.len > 0))
        return CHAT_ROOMS_FULL;
    id = room_id_of(command->room);
    (void)id_list_read(&people, command->text);
    if (people.count == 0 && judging->sender->role == ROLE_OPERATOR)
        return unless(!room_is_private(command->room) || command->is_rescued, CHAT_NEEDS_PERSON);
    if (people.count == 0) return judge_joiner(judging, judging->sender, &id, false);
    room_id_of_people(&direct, judging->chat->accounts, &people);
    if (id_compare(&id, &direct) != 0 || !id_list_has(&people, &command->sender_id) ||
        !room_takes_people(judging->chat->accounts, &people))
        return CHAT_ROOM_INVALID;
    return judge_joiners(judging, &people, &id);
}

/* ---- managing ---- */

static enum chat_rejection judge_name(const struct judging *judging)
{
    const struct room_card *card = judging->card;
    struct slice name = judging->command->text;
    size_t count = 0;
    if (room_is_private(card->key)) return CHAT_ACCEPTED;
    if (!text_room_lawful(name)) return CHAT_ROOM_INVALID;
    const struct room_card *owner = catalog_find(judging->chat->catalog, name);
    if (owner != NULL && owner != card) return CHAT_ROOM_EXISTS;
    for (struct slice names = card->state.names; names.len > 0;)
        count += !slice_equal(slice_cut(&names, ' '), name);
    return unless(count < ROOM_NAMES_MAX, CHAT_RENAMES_FULL);
}

bool room_fits_defaults(const struct catalog *catalog, struct slice key)
{
    const struct room_card *card;
    size_t count = 0;
    for (size_t place = 0; (card = catalog_next(catalog, &place)) != NULL;)
        count += card->state.is_default && !slice_equal(card->key, key);
    return count < DEFAULT_ROOMS_MAX;
}

static enum chat_rejection judge_default(const struct judging *judging)
{
    struct slice key = judging->card->key;
    if (!is_admin(judging->sender)) return CHAT_FORBIDDEN;
    return unless(!room_is_private(key) && room_fits_defaults(judging->chat->catalog, key),
                  CHAT_NO_DEFAULT);
}

/* Only room_binned opens a room that is in the bin. */
static enum chat_rejection judge_opening(const struct judging *judging)
{
    const struct room_card *card = judging->card;
    if (card->state.is_binned) return CHAT_ARCHIVED;
    return unless(!card->state.was_default || room_fits_defaults(judging->chat->catalog, card->key),
                  CHAT_NO_DEFAULT);
}

/* Returns the account with this id in hex, if it is in the room. */
static const struct account *find_member(const struct judging *judging, struct slice hex)
{
    struct sender_id id;
    if (!slice_to_bytes(hex, &id, sizeof id)) return NULL;
    const struct account *account = accounts_find(judging->chat->accounts, &id);
    return account_membership(account, &judging->card->id) == NULL ? NULL : account;
}

static enum chat_rejection judge_manager(const struct judging *judging)
{
    struct slice body = judging->command->text;
    const struct account *member = find_member(judging, slice_skip(body, 1));
    if (member == NULL) return CHAT_NOT_MEMBER;
    return unless(slice_starts(body, slice_of("-")) || room_takes_manager(member),
                  CHAT_MANAGER_INVALID);
}

static enum chat_rejection judge_management(const struct judging *judging)
{
    const struct accounts *accounts = judging->chat->accounts;
    const struct room_card *card = judging->card;
    enum event_kind kind = judging->command->kind;
    struct id_list people;
    if (kind == EVENT_THREAD_FOLLOWED || kind == EVENT_LATER_SET)
        return CHAT_ACCEPTED; /* for all who can read the room */
    if (kind == EVENT_ROOM_MARKED)
        return unless(account_membership(judging->sender, &card->id) != NULL, CHAT_NOT_MEMBER);
    if (card_is_direct(card)) return CHAT_IS_DIRECT;
    if (kind == EVENT_ROOM_DEFAULT_SET) return judge_default(judging);
    bool has_people = event_kinds[kind].subject == SUBJECT_MEMBERS &&
                      id_list_read(&people, judging->command->text);
    bool is_manager = room_is_managed_by(accounts, card, judging->sender);
    if (!is_manager && adds_role(accounts, judging->command, account_is_guest))
        return CHAT_GUEST_NEEDS_MANAGER;
    /* Through a bot in their room, guests could read every public room. */
    if (account_is_bot(judging->sender) && accounts_count_guests(accounts, &card->id) > 0)
        return CHAT_NOT_MANAGER;
    if (has_people && kind == EVENT_MEMBERS_ADDED)
        return judge_joiners(judging, &people, &card->id);
    bool is_leaving = has_people && sender_id_equal(&people.ids[0], &judging->sender->id);
    if (!is_leaving && !is_manager) return CHAT_NOT_MANAGER;
    if (kind == EVENT_MANAGER_SET) return judge_manager(judging);
    if (has_people)
        return unless(find_member(judging, judging->command->text) != NULL, CHAT_NOT_MEMBER);
    if (kind == EVENT_ROOM_ARCHIVED && slice_is(judging->command->text, "no"))
        return judge_opening(judging);
    if (kind == EVENT_ROOM_GROUP_SET && slice_is(judging->command->text, "yes"))
        return unless(!room_is_private(card->key), CHAT_NO_GROUP);
    return kind == EVENT_ROOM_RENAMED ? judge_name(judging) : CHAT_ACCEPTED;
}

/* ---- all commands ---- */

/* Before FORMAT_AUDIENCES, a bot's first message created a public room. */
static enum chat_rejection judge_missing(const struct judging *judging)
{
    const struct command *command = judging->command;
    return unless(command->kind == EVENT_MESSAGE_SENT && !room_is_private(command->room) &&
                      account_is_bot(judging->sender),
                  CHAT_NO_ROOM);
}

/* Comes before the other rules, whose rejections would reveal that a room exists. */
static enum chat_rejection judge_guest(const struct judging *judging)
{
    const struct command *command = judging->command;
    enum event_kind kind = command->kind;
    if (kind == EVENT_ROOM_CREATED)
        return unless(command_opens_direct(command), CHAT_NOT_FOR_GUESTS);
    if (judging->card == NULL || !reader_sees_room(judging->sender, judging->card->key))
        return CHAT_NO_ROOM;
    if (!ignores_isolation(judging) && guest_isolation_refuses(judging->chat->accounts, command) &&
        !has_ordinary_bot(judging->chat->accounts, judging->card))
        return CHAT_PARTED;
    return unless(event_kinds[kind].subject != SUBJECT_ROOM && kind != EVENT_MEMBERS_ADDED,
                  CHAT_NOT_FOR_GUESTS);
}

/* An administrator may remove a guest from a private room without being in it. */
static bool is_removal_of_guest(const struct judging *judging)
{
    const struct command *command = judging->command;
    return command->kind == EVENT_MEMBER_REMOVED && command->format >= FORMAT_GUEST_REMOVAL &&
           is_admin(judging->sender) && !card_is_direct(judging->card) &&
           account_is_guest(find_member(judging, command->text));
}

/* It has the operator's rights, also in a private or archived room. */
static enum chat_rejection judge_rescued(struct judging *judging)
{
    const struct command *command = judging->command;
    if (command->kind == EVENT_ROOM_CREATED)
        return judging->sender == NULL ? CHAT_NEEDS_PERSON : judge_creation(judging);
    if (judging->card == NULL) return judge_missing(judging);
    if (!slice_equal(judging->card->key, command->room)) return CHAT_NO_ROOM;
    if (!is_management_kind(command->kind)) return CHAT_ACCEPTED;
    if (command->kind != EVENT_ROOM_MARKED)
        judging->sender = accounts_operator(judging->chat->accounts);
    return judge_management(judging);
}

/* Was the room deleted after the first node had looked at it? */
static bool is_overtaken_by_deletion(const struct chat *chat, const struct command *command)
{
    const struct chat_room *room = chat_find_room(chat, command->room);
    return room != NULL && room_state_read(shared_slice_or_empty(room->state)).deleted_number >
                               command->unseen_up_to;
}

static enum chat_rejection judge_in_any_format(const struct chat *chat,
                                               const struct command *command)
{
    enum event_kind kind = command->kind;
    if (command->is_rescued && is_overtaken_by_deletion(chat, command)) return CHAT_ROOM_DELETED;
    if (!accounts_enabled(chat->accounts)) {
        if (room_is_private(command->room)) return CHAT_ROOM_INVALID;
        return unless(!is_management_kind(kind), CHAT_ACCOUNTS_OFF);
    }
    struct judging judging = {.chat = chat,
                              .command = command,
                              .sender = accounts_find(chat->accounts, &command->sender_id),
                              .card = catalog_find(chat->catalog, command->room)};
    if (command->is_rescued) return judge_rescued(&judging);
    const struct room_card *card = judging.card;
    bool joins = command->format >= FORMAT_JOINING_BOTS &&
                 command_joins_public(command, &command->sender_id);
    bool is_barred = account_is_bot(judging.sender) && !command_opens_direct(command) && !joins;
    if (is_management_kind(kind) && (judging.sender == NULL || is_barred)) return CHAT_NEEDS_PERSON;
    enum chat_rejection rejection =
        account_is_guest(judging.sender) ? judge_guest(&judging) : CHAT_ACCEPTED;
    if (rejection != CHAT_ACCEPTED) return rejection;
    if (kind == EVENT_ROOM_CREATED) return judge_creation(&judging);
    if (card == NULL) return judge_missing(&judging);
    /* The first node did not know this alias yet. It will when the client tries again. */
    if (!slice_equal(card->key, command->room)) return CHAT_BUSY;
    if (kind == EVENT_MEMBERS_ADDED && command->format >= FORMAT_SUCCESSORS &&
        judging.sender->role == ROLE_OPERATOR && room_is_deserted(chat->accounts, card))
        return judge_management(&judging);
    if (is_removal_of_guest(&judging)) return CHAT_ACCEPTED;
    if (room_is_private(card->key) && account_membership(judging.sender, &card->id) == NULL &&
        !command_is_by_operator(command))
        return CHAT_NO_ROOM;
    if (card->state.is_archived && !kind_has(kind, KIND_IN_ARCHIVE)) return CHAT_ARCHIVED;
    if (is_restricted(chat->accounts, card, command) &&
        !room_lets_post(chat->accounts, card, judging.sender))
        return CHAT_ANNOUNCEMENT_ONLY;
    return is_management_kind(kind) ? judge_management(&judging) : CHAT_ACCEPTED;
}

/* No message creates a room. A guest and an ordinary bot talk only while they share a room, and
 * only a manager adds a reading bot to a room with guests. */
static enum chat_rejection judge_audience(const struct accounts *accounts,
                                          const struct catalog *catalog,
                                          const struct command *command)
{
    if (!accounts_enabled(accounts) || is_roomless_kind(command->kind)) return CHAT_ACCEPTED;
    if (command->is_rescued) return CHAT_ACCEPTED; /* the rules of its own time have accepted it */
    const struct room_card *card = catalog_find(catalog, command->room);
    if (card == NULL) return unless(command->kind != EVENT_MESSAGE_SENT, CHAT_NO_ROOM);
    if (guest_isolation_refuses(accounts, command) && has_ordinary_bot(accounts, card))
        return CHAT_PARTED_BOT;
    if (!brings_bot_to_guests(accounts, card, command)) return CHAT_ACCEPTED;
    const struct account *sender = accounts_find(accounts, &command->sender_id);
    return unless(!account_is_person(sender) || room_is_managed_by(accounts, card, sender),
                  CHAT_BOT_NEEDS_MANAGER);
}

enum chat_rejection room_judge(const struct chat *chat, const struct command *command)
{
    enum chat_rejection rejection = judge_in_any_format(chat, command);
    if (rejection != CHAT_ACCEPTED || command->format < FORMAT_AUDIENCES) return rejection;
    return judge_audience(chat->accounts, chat->catalog, command);
}
