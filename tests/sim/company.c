/* What the people of the light simulation do. They try much that the chat rejects. */
#include "company.h"

#include <inttypes.h>
#include <stdio.h>

#include "chat/markup/people.h"
#include "chat/permissions.h"
#include "declared.h"

enum { OPERATOR = PEOPLE, OPEN_ROOMS = 2, NAMED_ROOMS = 4, NEWEST = 12 };

#define PICK(company, array) (array)[draw(&(company)->chance, sizeof(array) / sizeof *(array))]

const char *const company_logins[PEOPLE] = {"kari", "ola", "per", "lisa", "nina"};
static const char *const names[] = {"Kari Nordmann", "Ola Nordmann", "Ola Hansen", "Peer Gynt"};
static const char *const room_keys[NAMED_ROOMS] = {
    "tea", "coffee", "~00112233445566778899aabbccddeeff", "~0123456789abcdef0123456789abcdef"};

struct doing {
    struct company *company;
    struct command command;
    struct buf *room, *text;
    unsigned person;
};

struct sender_id company_id(unsigned person)
{
    if (person == OPERATOR) return principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME)).id;
    return (struct sender_id){{(uint8_t)(40 * person + 7), 1}};
}

static unsigned anybody(struct company *company)
{
    return (unsigned)draw(&company->chance, PEOPLE);
}

/* A guest can mention only the groups that they are in. */
static bool is_hidden_group(const struct oracle *oracle, const struct sender_id *writer,
                            struct slice key)
{
    for (size_t i = 0; i < oracle->people_count; i++) {
        if (!sender_id_equal(&oracle->people[i].id, writer)) continue;
        for (size_t room = 0; room < oracle->rooms_count; room++)
            if (slice_is(key, oracle->rooms[room].key))
                return !oracle_may_read(oracle, &oracle->people[i], room);
    }
    return false;
}

/* Fails the seed unless the list's groups have exactly the people whom the oracle expects. */
static void check_groups(struct company *company, const struct command *command)
{
    const struct oracle *oracle = &company->oracle;
    for (size_t i = 0; i < oracle->people_count; i++) {
        const struct oracle_person *person = &oracle->people[i];
        struct slice words = command->text, list = command->mentions;
        bool is_expected = false, is_listed = false;
        while (words.len > 0) {
            struct slice word = slice_cut(&words, ' ');
            is_expected |= slice_take(&word, "@") && oracle_is_in_group(oracle, person, word) &&
                           !is_hidden_group(oracle, &command->sender_id, word);
        }
        for (struct mention one; mentions_next(&list, &one);)
            for (size_t at = 0; one.kind == MENTION_GROUP && at < one.ids.len;
                 at += sizeof person->id)
                is_listed |= sender_id_equal((const void *)(one.ids.at + at), &person->id);
        company->totals->facts[GROUPED] += is_listed;
        if (is_listed != is_expected)
            errmsg_set(&company->stale, "the groups of '%.*s' wrongly %s %s",
                       (int)command->text.len, command->text.at, is_listed ? "reach" : "miss",
                       person->login);
    }
}

/* Like mentions_add_active, but in the form that releases before FORMAT_CROWDS have stored. */
static void add_whole_ids(struct buf *list, const struct command *command,
                          const struct accounts *accounts, struct slice active)
{
    LOCAL_BUF(shortened, MENTION_LIST_MAX);
    (void)mentions_add_active(&shortened, command, accounts, active);
    struct slice rest = buf_slice(&shortened);
    for (struct mention one; mentions_next(&rest, &one);) {
        LOCAL_BUF(ids, MENTION_LIST_MAX);
        for (size_t at = 0; one.has_short_ids && at < active.len; at += sizeof(struct sender_id)) {
            if (memmem(one.ids.at, one.ids.len, active.at + at, MENTION_SHORT_ID) != NULL)
                buf_append(&ids, active.at + at, sizeof(struct sender_id));
        }
        if (one.has_short_ids) one.ids = buf_slice(&ids);
        one.has_short_ids = false;
        mentions_add(list, &one);
    }
}

/* The first node's accounts may be behind. A node that has not heard of format 4 makes no list. */
static void resolve(struct buf *list, struct company *company, const struct command *command)
{
    const struct chat *chat = &PICK(company, company->replicas).chat;
    struct command listed = *command;
    LOCAL_BUF(found, MENTION_LIST_MAX);
    struct sender_id active[] = {company_id((unsigned)draw(&company->chance, 2)), company_id(2),
                                 company_id(3)};
    if (company->format < 4 || !accounts_enabled(chat->accounts) || !command_may_mention(command) ||
        draw_chance(&company->chance, 10))
        return;
    (void)mentions_find(&found, command, chat->accounts,
                        &(struct mention_context){.catalog = chat->catalog},
                        (struct wording){.number = 0});
    listed.mentions = buf_slice(&found);
    if (chat->number == company->oracle.number) check_groups(company, &listed);
    struct slice present = slice_make(active, draw(&company->chance, 4) * sizeof *active);
    if (company->format >= FORMAT_CROWDS)
        (void)mentions_add_active(list, &listed, chat->accounts, present);
    else
        add_whole_ids(list, &listed, chat->accounts, present);
}

static void submit(struct company *company, unsigned person, struct command command)
{
    LOCAL_BUF(mentions, MENTION_LIST_MAX);
    command.sender_id = company_id(person);
    command.sender = slice_from(person == OPERATOR             ? OPERATOR_NAME
                                : company->oracle.has_accounts ? ""
                                                               : company_logins[person]);
    resolve(&mentions, company, &command);
    command.mentions = buf_slice(&mentions);
    replicas_submit(company, &command);
}

static void add_ids(struct buf *out, unsigned people)
{
    for (unsigned person = 0; person < PEOPLE; person++) {
        struct sender_id id = company_id(person);
        if ((people >> person & 1) != 0) buf_add_hex(out, &id, sizeof id);
    }
}

/* ---- the beginning ---- */

static void set_account(struct company *company, unsigned person, enum event_kind kind,
                        const char *body)
{
    submit(company, OPERATOR,
           (struct command){.kind = kind, .account = company_id(person), .text = slice_from(body)});
}

void company_found(struct company *company)
{
    set_account(company, OPERATOR, EVENT_ACCOUNTS_ENABLED, "");
    for (unsigned person = 0; person < PEOPLE; person++) {
        set_account(company, person, EVENT_ACCOUNT_CREATED, "member");
        set_account(company, person, EVENT_LOGIN_SET, company_logins[person]);
        if (person < 3) set_account(company, person, EVENT_NAME_SET, names[person]);
    }
    for (size_t i = 0; i < NAMED_ROOMS; i++) {
        LOCAL_BUF(people, CHAT_TEXT_MAX);
        unsigned founder = anybody(company);
        struct command command = {.kind = EVENT_ROOM_CREATED, .room = slice_from(room_keys[i])};
        submit(company, founder, command);
        add_ids(&people, 1u << anybody(company) | (unsigned)draw(&company->chance, 1 << PEOPLE));
        command.kind = EVENT_MEMBERS_ADDED;
        command.text = buf_slice(&people);
        submit(company, founder, command);
    }
    company->tour.operator_id = company_id(OPERATOR);
    company->founded = company->oracle.number;
}

/* ---- messages ---- */

static void write_text(struct doing *doing)
{
    static const char *const others[] = {"tea",     "tea",   "@all", "@here", "@nobody",
                                         "`@kari`", "@OLA,", "@tea", "@tea",  "@coffee"};
    struct company *company = doing->company;
    for (uint64_t left = draw_between(&company->chance, 1, 3); left > 0; left--) {
        uint64_t dice = draw(&company->chance, 10);
        if (dice < 5)
            buf_printf(doing->text, "@%s",
                       dice < 3 ? PICK(company, company_logins) : PICK(company, names));
        else
            buf_printf(doing->text, "%s", PICK(company, others));
        if (left > 1) buf_add_char(doing->text, ' ');
    }
}

/* Chooses a message, mostly a new one, and goes to its room. Returns NULL if there is none. */
static const struct oracle_message *choose_message(struct doing *doing)
{
    const struct oracle *oracle = &doing->company->oracle;
    struct schedule *chance = &doing->company->chance;
    size_t count = oracle->messages_count;
    if (count == 0) return NULL;
    size_t back = draw(chance, count > NEWEST && draw_chance(chance, 70) ? NEWEST : count);
    const struct oracle_message *message = &oracle->messages[count - 1 - back];
    buf_reset(doing->room);
    buf_add(doing->room, slice_from(oracle->rooms[message->room].key));
    return message;
}

static void quote(struct doing *doing)
{
    const struct oracle_message *message = choose_message(doing);
    if (message == NULL) return;
    doing->command.about = message->number;
    doing->command.thread = message->thread;
    write_text(doing);
}

static void reply(struct doing *doing)
{
    const struct oracle_message *message = choose_message(doing);
    if (message == NULL) return;
    doing->command.thread = message->number;
    doing->command.is_broadcast = draw_chance(&doing->company->chance, 25);
    write_text(doing);
}

static void change_own(struct doing *doing)
{
    const struct oracle_message *message = choose_message(doing);
    if (message == NULL) return;
    doing->command.about = message->number;
    for (unsigned person = 0; person < PEOPLE; person++) {
        struct sender_id id = company_id(person);
        if (sender_id_equal(&id, &message->sender)) doing->person = person;
    }
    if (doing->command.kind == EVENT_MESSAGE_EDITED) write_text(doing);
}

static void follow(struct doing *doing)
{
    const struct oracle_message *message = choose_message(doing);
    if (message == NULL) return;
    doing->command.about = message->thread != 0 ? message->thread : message->number;
    buf_add(doing->text, slice_from(draw_chance(&doing->company->chance, 50) ? "yes" : "no"));
}

static void react(struct doing *doing)
{
    const struct oracle_message *message = choose_message(doing);
    if (message != NULL) doing->command.about = message->number;
    buf_add(doing->text, slice_of("+\xf0\x9f\x91\x8d"));
}

/* ---- Later ---- */

/* Times are coarse, so that some repeat. Some have passed, and some have not. */
static void add_due(struct doing *doing)
{
    const uint64_t step_ms = 20000;
    uint64_t steps = (uint64_t)doing->company->leader->chat.at_ms / step_ms;
    uint64_t dice = draw(&doing->company->chance, 4);
    buf_add_u64(doing->text, dice == 3 ? 0 : (steps + dice) * step_ms);
}

static void save(struct doing *doing)
{
    const struct oracle_message *message = choose_message(doing);
    if (message != NULL) doing->command.about = message->number;
    add_due(doing);
}

/* Returns to the item of a recent event, whatever has become of it. May return NULL. */
static const struct oracle_step *choose_step(struct doing *doing)
{
    const struct oracle *oracle = &doing->company->oracle;
    size_t count = oracle->steps_count;
    if (count == 0) return NULL;
    const struct oracle_step *step =
        &oracle->steps[count - 1 - draw(&doing->company->chance, count < NEWEST ? count : NEWEST)];
    const struct oracle_message *message = oracle_message(oracle, step->about);
    if (message == NULL) return NULL;
    doing->command.about = message->number;
    buf_reset(doing->room);
    buf_add(doing->room, slice_from(oracle->rooms[message->room].key));
    return step;
}

static void be_owner_of_item(struct doing *doing)
{
    const struct oracle_step *step = choose_step(doing);
    for (unsigned person = 0; step != NULL && person < PEOPLE; person++) {
        struct sender_id id = company_id(person);
        if (sender_id_equal(&id, &step->person)) doing->person = person;
    }
}

static void snooze_or_finish(struct doing *doing)
{
    be_owner_of_item(doing);
    if (draw_chance(&doing->company->chance, 30))
        buf_add(doing->text, slice_of("no"));
    else
        add_due(doing);
}

static void leave_item_behind(struct doing *doing)
{
    be_owner_of_item(doing);
    doing->command.about = 0;
    add_ids(doing->text, 1u << doing->person);
}

/* Like leaders with old projections or wrong clocks: twice, too early, or after a snooze. */
static void remind(struct doing *doing)
{
    const struct oracle_step *step = choose_step(doing);
    if (step == NULL) return;
    doing->person = OPERATOR;
    buf_add_hex(doing->text, &step->person, sizeof step->person);
    buf_printf(doing->text, " %" PRIu64, step->due_ms);
}

/* ---- rooms ---- */

static void expire(struct doing *doing)
{
    const struct oracle_message *message = choose_message(doing);
    if (message == NULL) return;
    submit(doing->company, OPERATOR,
           (struct command){.kind = EVENT_ROOM_RETENTION_SET,
                            .room = buf_slice(doing->room),
                            .text = slice_of("1s")});
    doing->person = OPERATOR;
    doing->command.about = message->number;
    buf_printf(doing->text, "%" PRIu64 " %" PRId64, message->seq, message->at_ms);
}

static void delete_room(struct doing *doing)
{
    (void)choose_message(doing);
    doing->person = OPERATOR;
}

/* Creates a conversation of two or three, or a room that was deleted. */
static void create(struct doing *doing)
{
    struct sender_id ids[PEOPLE];
    struct room_id room;
    size_t count = 0;
    if (draw_chance(&doing->company->chance, 50)) return;
    unsigned people = 1u << doing->person | 1u << anybody(doing->company) | 1;
    for (unsigned person = 0; person < PEOPLE; person++)
        if ((people >> person & 1) != 0) ids[count++] = company_id(person);
    room_id_of_direct(&room, ids, count);
    buf_reset(doing->room);
    buf_add_char(doing->room, '~');
    buf_add_hex(doing->room, &room, sizeof room);
    add_ids(doing->text, people);
}

static void name_member(struct doing *doing)
{
    bool is_own = draw_chance(&doing->company->chance, 50);
    add_ids(doing->text, 1u << (is_own ? doing->person : anybody(doing->company)));
}

static void name_manager(struct doing *doing)
{
    buf_add_char(doing->text, draw_chance(&doing->company->chance, 75) ? '+' : '-');
    add_ids(doing->text, 1u << anybody(doing->company));
}

static void mark(struct doing *doing)
{
    static const char *const marks[] = {"+muted", "-muted", "-muted", "+starred", "+silenced"};
    (void)choose_message(doing);
    buf_add(doing->text, slice_from(PICK(doing->company, marks)));
}

static void switch_group(struct doing *doing)
{
    doing->person = OPERATOR;
    buf_reset(doing->room);
    buf_add(doing->room, slice_from(room_keys[draw(&doing->company->chance, OPEN_ROOMS)]));
    buf_add(doing->text, slice_from(draw_chance(&doing->company->chance, 80) ? "yes" : "no"));
}

/* ---- accounts ---- */

static void manage(struct doing *doing)
{
    doing->command.account = company_id(doing->person);
    doing->person = OPERATOR;
    buf_reset(doing->room);
    if (doing->command.kind == EVENT_NAME_SET)
        buf_add(doing->text, slice_from(PICK(doing->company, names)));
}

static void set_role(struct doing *doing)
{
    static const char *const roles[] = {"member", "member", "member", "admin"};
    manage(doing);
    bool is_guest = doing->command.kind == EVENT_GUEST_ROLE_SET;
    buf_add(doing->text, slice_from(is_guest ? "guest" : PICK(doing->company, roles)));
}

/* ---- choosing ---- */

static const struct {
    unsigned share;
    enum event_kind kind;
    void (*prepare)(struct doing *doing);
} deeds[] = {{50, EVENT_MESSAGE_SENT, write_text},
             {8, EVENT_MESSAGE_SENT, quote},
             {50, EVENT_MESSAGE_SENT, reply},
             {20, EVENT_MESSAGE_EDITED, change_own},
             {12, EVENT_MESSAGE_REMOVED, change_own},
             {2, EVENT_REACTION_CHANGED, react},
             {20, EVENT_THREAD_FOLLOWED, follow},
             {30, EVENT_LATER_SET, save},
             {12, EVENT_LATER_SET, snooze_or_finish},
             {24, EVENT_LATER_DUE, remind},
             {12, EVENT_LATER_HELD, remind},
             {3, EVENT_MESSAGES_EXPIRED, expire},
             {1, EVENT_ROOM_DELETED, delete_room},
             {10, EVENT_ROOM_CREATED, create},
             {14, EVENT_MEMBERS_ADDED, name_member},
             {10, EVENT_MEMBER_REMOVED, name_member},
             {6, EVENT_MEMBER_REMOVED, leave_item_behind},
             {8, EVENT_MANAGER_SET, name_manager},
             {8, EVENT_ROOM_MARKED, mark},
             {8, EVENT_ROOM_GROUP_SET, switch_group},
             {6, EVENT_NAME_SET, manage},
             {1, EVENT_ACCOUNT_DEACTIVATED, manage},
             {4, EVENT_ACCOUNT_ACTIVATED, manage},
             {1, EVENT_ACCOUNT_ERASED, manage},
             {5, EVENT_GUEST_ROLE_SET, set_role},
             {7, EVENT_ROLE_SET, set_role}};

static const char *choose_room(struct company *company)
{
    const struct oracle *oracle = &company->oracle;
    if (!oracle->has_accounts) return room_keys[draw(&company->chance, OPEN_ROOMS)];
    return oracle->rooms[draw(&company->chance, oracle->rooms_count)].key;
}

void company_act(struct company *company)
{
    LOCAL_BUF(room, ROOM_MAX);
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    size_t place = 0;
    unsigned all = 0;
    for (size_t i = 0; i < sizeof deeds / sizeof *deeds; i++)
        all += deeds[i].share;
    for (uint64_t dice = draw(&company->chance, all); dice >= deeds[place].share; place++)
        dice -= deeds[place].share;
    struct doing doing = {.company = company,
                          .command.kind = deeds[place].kind,
                          .room = &room,
                          .text = &text,
                          .person = anybody(company)};
    buf_add(&room, slice_from(choose_room(company)));
    deeds[place].prepare(&doing);
    doing.command.room = buf_slice(&room);
    doing.command.text = buf_slice(&text);
    submit(company, doing.person, doing.command);
}

void company_tour(struct company *company)
{
    LOCAL_BUF(room, ROOM_MAX);
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    const struct oracle *oracle = &company->oracle;
    uint64_t before = oracle->number;
    if (!oracle->has_accounts) return;
    struct tour_stop stop = tour_choose(&company->tour, oracle, &company->chance);
    struct command command = tour_command(&company->tour, stop, &room, &text);
    struct file_info picture = declared_picture(
        company->leader->chat.at_ms + company->leader->chat.set_back_ms, (uint8_t)stop.random);
    LOCAL_BUF(files, FILE_RECORD_MAX);
    if (tour_needs_file(stop)) file_list_add(&files, &picture);
    command.files = buf_slice(&files);
    replicas_submit(company, &command);
    tour_advance(&company->tour, oracle->number > before ? oracle->number : 0);
}
