/* A start from the milestones gives bots the same rooms as a read of the whole history.
 *
 * The random histories ignore the chat's rules. So they also have what only an import or a later
 * release may write, such as a room that has another's key as its name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "chat/accounts/account.h"
#include "chat/rooms/bot_rooms.h"
#include "node/domain/bot_scan.h"

enum { SEEDS = 1500, EVENTS = 120, NAMES = 3, KEYS = NAMES + 2, BOTS = 2, SENDERS = BOTS + 1 };

static const char *const keys[KEYS] = {"tea", "cake", "milk", "~01000000000000000000000000000000",
                                       "~02000000000000000000000000000000"};

static struct { /* stands in for the store */
    struct event events[EVENTS + 1];
    struct buf bodies[EVENTS + 1];
    uint64_t count;
    uint64_t flaw;      /* the number of an event that cannot be read, or 0 */
    uint64_t rows_from; /* where the scan of all events has begun */
    unsigned seed, random;
} history;

typedef bool (*row_fn)(void *owner, uint64_t number, struct slice bytes);
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
int __wrap_event_reader_get(struct event_reader *reader, uint64_t number, struct event *event,
                            struct slice *bytes);
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
int __wrap_event_reader_rows(struct event_reader *reader, uint64_t number, row_fn on_row,
                             void *owner);

int __wrap_event_reader_get(struct event_reader *reader, uint64_t number, struct event *event,
                            struct slice *bytes)
{
    (void)reader, (void)bytes;
    *event = history.events[number];
    return number == history.flaw ? ERR_UNREADABLE : 0;
}

int __wrap_event_reader_rows(struct event_reader *reader, uint64_t number, row_fn on_row,
                             void *owner)
{
    (void)reader, (void)on_row, (void)owner;
    history.rows_from = number;
    return 0;
}

static unsigned below(unsigned limit)
{
    return (unsigned)rand_r(&history.random) % limit;
}

static struct sender_id sender_of(unsigned sender)
{
    return (struct sender_id){{(uint8_t)(sender + 1)}};
}

static void add_body(struct buf *body, const struct event *event)
{
    struct account_body bot = {.role = ROLE_BOT, .created_ms = 1, .text = slice_of("bot")};
    struct id_list ids = {.count = 0};
    struct sender_id other = sender_of(below(SENDERS));
    if (event->kind == EVENT_ACCOUNT_CREATED) account_body_add(body, event->kind, &bot);
    if (event->kind == EVENT_ROOM_RENAMED) buf_add(body, slice_from(keys[below(NAMES + 1)]));
    if (event->kind != EVENT_MEMBERS_ADDED && event->kind != EVENT_MEMBER_REMOVED) return;
    if (event->kind == EVENT_MEMBERS_ADDED) (void)id_list_put(&ids, &event->sender_id);
    (void)id_list_put(&ids, &other);
    id_list_add(body, &ids);
}

static struct event *add(enum event_kind kind, unsigned key, unsigned sender)
{
    struct event *event = &history.events[++history.count];
    struct buf *body = &history.bodies[history.count];
    *event = (struct event){.kind = kind,
                            .number = history.count,
                            .room = slice_from(is_roomless_kind(kind) ? "" : keys[key]),
                            .sender_id = sender_of(sender),
                            .account = sender_of(sender % BOTS)};
    buf_init(body, 256);
    add_body(body, event);
    event->body = buf_slice(body);
    return event;
}

static void add_random_event(void)
{
    static const enum event_kind kinds[] = {
        EVENT_ACCOUNT_CREATED, EVENT_ROOM_CREATED,  EVENT_ROOM_RENAMED,   EVENT_ROOM_RENAMED,
        EVENT_MEMBERS_ADDED,   EVENT_MEMBERS_ADDED, EVENT_MEMBER_REMOVED, EVENT_ROOM_DELETED};
    enum event_kind kind = EVENT_MESSAGE_SENT;
    if (below(2 + history.seed % 4) == 0) kind = kinds[below(sizeof kinds / sizeof *kinds)];
    if (below(10) == 0) kind = (enum event_kind)below(EVENT_KINDS);
    if (history.count == 0) kind = EVENT_ACCOUNT_CREATED;
    unsigned key = below(KEYS);
    struct event *event = add(kind, key, below(SENDERS));
    if (below(2) == 0) event->sender = slice_of("Operator");
    event->is_imported = below(8) == 0;
    if (is_message(event) && below(8) == 0) event->about = 1;
    if (is_message(event) && below(8) == 0) event->thread = 1;
}

static void erase_some(void)
{
    for (struct event *event = history.events + 1; event <= history.events + history.count;
         event++) {
        event->is_erased = is_erasable(event) && below(4) == 0;
        if (event->is_erased) event->body.len = 0;
    }
}

static void forget_history(void)
{
    for (; history.count > 0; history.count--)
        buf_close(&history.bodies[history.count]);
}

/* The other projections need a lawful history. */
static struct tree find_milestones(uint64_t up_to)
{
    struct projections projections;
    projections_init(&projections);
    for (uint64_t number = 1; number <= up_to; number++) {
        struct projecting p = {.tables = projections.tables, .event = &history.events[number]};
        project_bots(&p);
        if (is_roomless_kind(p.event->kind)) continue;
        project_room(&p);
        project_milestones(&p);
    }
    struct tree milestones = tree_copy(&projections.tables[TABLE_MILESTONES]);
    projections_close(&projections);
    return milestones;
}

static void assert_same_choices(struct bot_rooms *quick, struct bot_rooms *whole)
{
    for (unsigned i = 0; i < 2 * BOTS * NAMES; i++) {
        struct bot_query a = {.is_public = i % 2 == 0,
                              .bot = sender_of(i / 2 % BOTS),
                              .name = slice_from(keys[i / 2 / BOTS])};
        struct bot_query b = a;
        if (bot_rooms_choose(quick, &a) != bot_rooms_choose(whole, &b) ||
            memcmp(&a.room, &b.room, sizeof a.room) != 0 || a.has_written != b.has_written ||
            a.can_be_cleared != b.can_be_cleared || a.needs_renaming != b.needs_renaming)
            fail_msg("seed %u: query %u has another result", history.seed, i);
    }
}

/* Also compares after later events, which can reveal a difference. Closes `milestones`. */
static void check_start(struct tree milestones, uint64_t up_to)
{
    struct bot_scan scan = {.rooms = bot_rooms_new(), .milestones = milestones, .up_to = up_to};
    struct bot_rooms *whole = bot_rooms_new();
    uint64_t reached = bot_scan_step(&scan, NULL);
    assert_int_equal(history.rows_from, reached + 1);
    assert_int_equal(bot_rooms_number(scan.rooms), reached);
    for (uint64_t number = 1; number <= history.count; number++) {
        bot_rooms_apply(whole, &history.events[number]);
        if (number > reached) bot_rooms_apply(scan.rooms, &history.events[number]);
        if (number >= up_to && (number - up_to) % 8 == 0) assert_same_choices(scan.rooms, whole);
    }
    bot_rooms_free(whole);
    bot_rooms_free(scan.rooms);
}

/* A node that joins later finds the same milestones, although some bodies are erased. */
static void assert_same_milestones(const struct tree *milestones, uint64_t up_to)
{
    struct tree later = find_milestones(up_to);
    struct tree_range rows = tree_range(&later, &(struct milestone_row){0}, 0);
    assert_int_equal(later.count, milestones->count);
    for (const void *row; (row = tree_next(&rows)) != NULL;)
        assert_non_null(tree_find(milestones, row));
    tree_close(&later);
}

/* LIVETEA_LONG=1 tries more seeds. */
static void no_history_gives_a_bot_another_room(void **state)
{
    unsigned seeds = getenv("LIVETEA_LONG") == NULL ? SEEDS : 40 * SEEDS;
    (void)state;
    for (unsigned seed = 1; seed <= seeds; seed++) {
        history.seed = history.random = seed;
        while (history.count < EVENTS)
            add_random_event();
        uint64_t up_to = 1 + below(EVENTS);
        struct tree milestones = find_milestones(up_to);
        erase_some();
        assert_same_milestones(&milestones, up_to);
        check_start(milestones, up_to);
        assert_int_equal(history.rows_from, up_to + 1);
        forget_history();
    }
}

/* A bot and a person write in turns. The bot has the last message. */
static void add_talk(void)
{
    add(EVENT_ACCOUNT_CREATED, 0, 0);
    while (history.count < EVENTS)
        add(EVENT_MESSAGE_SENT, 0, history.count % 2 == 0 ? BOTS : 0);
}

static void more_messages_make_no_more_milestones(void **state)
{
    (void)state;
    add_talk();
    struct tree milestones = find_milestones(EVENTS);
    assert_int_equal(milestones.count, 4);
    tree_close(&milestones);
    forget_history();
}

static void a_damaged_milestone_makes_the_start_read_everything(void **state)
{
    (void)state;
    add_talk();
    struct tree milestones = find_milestones(EVENTS);
    history.flaw = EVENTS;
    check_start(tree_copy(&milestones), EVENTS);
    assert_int_equal(history.rows_from, 1);
    history.flaw = 0;
    history.events[EVENTS].is_unreadable = true;
    history.events[EVENTS].sender_id = sender_id_unknown();
    check_start(milestones, EVENTS);
    assert_int_equal(history.rows_from, 1);
    forget_history();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(more_messages_make_no_more_milestones),
        cmocka_unit_test(a_damaged_milestone_makes_the_start_read_everything),
        cmocka_unit_test(no_history_gives_a_bot_another_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
