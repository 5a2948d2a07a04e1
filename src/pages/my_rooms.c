#include "pages/my_rooms.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "chat/marker.h"
#include "pages/unread.h"

enum { SHOWN_MAX = 99, CSS_MAX = 48 * 1024, TITLE_SHOWN_MAX = 160 };
enum { STARRED, ROOMS, DIRECT };

static unsigned flags_of(const struct membership *membership)
{
    return membership == NULL ? 0 : membership->flags;
}

/* ---- the list ---- */

void my_room_describe(struct my_room *room, const struct live *live, const struct room_card *card,
                      struct arena *arena)
{
    bool is_private = room_is_private(card->key);
    room->card = card;
    room->name = card->name;
    room->path = card->path;
    room->sign = is_private ? "sign icon i-lock" : "sign hash";
    room->kind = is_private ? ", private" : "";
    if (!card_is_direct(card)) return;
    LOCAL_BUF(title, DIRECT_PEOPLE_MAX * (NAME_MAX_BYTES + 8));
    card_add_title(&title, card, page_accounts(live->host), &live->session->principal.id);
    room->name = arena_keep(arena, text_beginning(buf_slice(&title), TITLE_SHOWN_MAX));
    room->sign = "sign icon i-user";
    room->kind = "";
}

static struct slice classes_of(const struct my_room *room, struct arena *arena)
{
    static const char digits[] = "0123456789abcdef";
    char text[] = "r-00000000 muted";
    for (size_t i = 0; i < ROOM_MARK - 2; i++)
        text[2 + i] = digits[room->card->id.bytes[i / 2] >> (i % 2 * 4) & 0xf];
    bool is_muted = (flags_of(room->membership) & MEMBERSHIP_MUTED) != 0;
    return arena_keep(arena, slice_make(text, is_muted ? sizeof text - 1 : ROOM_MARK));
}

static int by_activity(const void *left, const void *right)
{
    const struct my_room *a = left, *b = right;
    if (a->current.len != b->current.len) return a->current.len > 0 ? -1 : 1;
    if (a->card->last_number == b->card->last_number) return id_compare(&a->card->id, &b->card->id);
    return a->card->last_number > b->card->last_number ? -1 : 1;
}

static int by_name(const void *left, const void *right)
{
    const struct my_room *a = left, *b = right;
    if (a->section != b->section) return a->section < b->section ? -1 : 1;
    int order = room_names_compare(a->name, b->name);
    return order != 0 ? order : id_compare(&a->card->id, &b->card->id);
}

struct gathering {
    const struct inbox *inbox;
    const struct room_card *open; /* or NULL */
    struct my_room *rooms;
    size_t count;
};

/* A mention can be newer than the card. */
static bool is_hidden(const struct inbox *inbox, const struct room_card *card,
                      const struct membership *membership)
{
    struct room_key key = room_key_of_id(&card->id);
    size_t first;
    if ((flags_of(membership) & MEMBERSHIP_HIDDEN) == 0 || card->messages > membership->hidden_at)
        return false;
    size_t count = inbox_of_room(inbox, &key, &first);
    return count == 0 || inbox->items[first + count - 1].mention.seq <= membership->hidden_at;
}

/* Archived and hidden rooms are listed only while they are open. */
static void gather(struct gathering *gathering, const struct room_card *card,
                   const struct membership *membership)
{
    if (card == NULL) return;
    if (card != gathering->open &&
        (card->state.is_archived || is_hidden(gathering->inbox, card, membership)))
        return;
    struct my_room *room = &gathering->rooms[gathering->count++];
    *room = (struct my_room){
        .card = card, .membership = membership, .section = card_is_direct(card) ? DIRECT : ROOMS};
    if ((flags_of(membership) & MEMBERSHIP_STARRED) != 0) room->section = STARRED;
    if (card == gathering->open) room->current = slice_of("page");
}

/* The account's rooms, and public ones that are open or have mentions. */
static struct gathering gather_all(struct my_rooms *mine, const struct live *live,
                                   const struct account *account)
{
    const struct catalog *catalog = page_catalog(live->host);
    const struct inbox *inbox = &mine->inbox;
    size_t most = account->memberships_count + inbox->count + 1;
    struct gathering gathering = {.inbox = inbox,
                                  .open = catalog_find(catalog, route_room(live->route)),
                                  .rooms = arena_take(&mine->arena, most * sizeof(struct my_room))};
    const struct room_card *before = NULL;
    for (size_t i = 0; i < account->memberships_count; i++) {
        const struct membership *membership = &account->memberships[i];
        gather(&gathering, catalog_find_id(catalog, &membership->room), membership);
    }
    for (size_t i = 0; i < inbox->count; i++) {
        const struct room_id *id = &inbox->items[i].mention.room;
        if (account_membership(account, id) != NULL) continue;
        const struct room_card *card = catalog_find_id(catalog, id);
        if (card != before && card != gathering.open) gather(&gathering, card, NULL);
        before = card;
    }
    if (gathering.open != NULL && account_membership(account, &gathering.open->id) == NULL)
        gather(&gathering, gathering.open, NULL);
    return gathering;
}

/* Adds the login to conversations with people who have the same name. */
static void tell_apart(struct my_room *rooms, size_t count, const struct live *live,
                       struct arena *arena)
{
    struct slice before = {NULL, 0};
    char text[TITLE_SHOWN_MAX + LOGIN_MAX + 4];
    for (size_t i = 0; i < count; i++) {
        struct slice name = rooms[i].name, people = rooms[i].card->state.people;
        bool has_twin =
            slice_equal(name, before) || (i + 1 < count && slice_equal(name, rooms[i + 1].name));
        before = name;
        if (!has_twin || people.len != 2 * sizeof(struct sender_id)) continue;
        const struct sender_id *ids = (const void *)people.at;
        const struct account *other = accounts_find(
            page_accounts(live->host), &ids[sender_id_equal(ids, &live->session->principal.id)]);
        if (other == NULL || other->login[0] == '\0') continue;
        snprintf(text, sizeof text, "%.*s @%s", (int)name.len, name.at, other->login);
        rooms[i].name = arena_keep(arena, slice_from(text));
    }
}

static void make_sections(struct my_rooms *mine, const struct live *live,
                          const struct account *account)
{
    static const struct my_section empty[] = {
        {.title = "Starred"},
        {.title = "Rooms",
         .add_path = "/-/rooms",
         .add_label = "Browse or create rooms",
         .add_link = "patch"},
        {.title = "Direct messages", .add_path = "/-/people", .add_label = "New direct message"}};
    struct gathering all = gather_all(mine, live, account);
    if (all.count > MY_ROOMS_SHOWN_MAX) {
        qsort(all.rooms, all.count, sizeof *all.rooms, by_activity);
        all.count = MY_ROOMS_SHOWN_MAX;
    }
    for (size_t i = 0; i < all.count; i++) {
        my_room_describe(&all.rooms[i], live, all.rooms[i].card, &mine->arena);
        all.rooms[i].classes = classes_of(&all.rooms[i], &mine->arena);
    }
    qsort(all.rooms, all.count, sizeof *all.rooms, by_name);
    tell_apart(all.rooms, all.count, live, &mine->arena);
    for (size_t part = STARRED, next = 0; part <= DIRECT; part++) {
        struct my_section section = empty[part];
        section.rooms = all.rooms + next;
        for (; next < all.count && all.rooms[next].section == part; next++)
            section.rooms_count++;
        if (section.rooms_count > 0 || part != STARRED)
            mine->sections[mine->sections_count++] = section;
    }
}

/* ---- the counts ---- */

struct counting {
    struct my_rooms *mine;
    struct live *live;
    uint64_t from;      /* marker_of_all */
    uint64_t unread;    /* messages that are not mentions, in rooms that are not muted */
    uint64_t open_only; /* those of them in the open room */
};

static void add_count(struct buf *css, bool is_mention, uint64_t count)
{
    buf_add(css, is_mention ? slice_of("--md:inline;--m:\"") : slice_of("--nd:inline;--n:\""));
    buf_add_u64(css, count > SHOWN_MAX ? SHOWN_MAX : count);
    buf_add(css, count > SHOWN_MAX ? slice_of("+\"") : slice_of("\""));
}

/* livetea.css shows a bold name, and a badge for mentions or else a quiet number. */
static void add_rule(struct buf *css, struct slice mark, uint64_t unread, uint64_t mentions)
{
    buf_add_char(css, '.');
    buf_add(css, mark);
    buf_add(css, slice_of("{--w:700;"));
    if (mentions > 0 || unread > 0) add_count(css, mentions > 0, mentions > 0 ? mentions : unread);
    buf_add_char(css, '}');
}

static void count_room(struct counting *counting, const struct sidebar_room *room,
                       const struct membership *membership)
{
    size_t first;
    if (room->current.len > 0 && reader_looks(counting->live)) return;
    uint64_t mentions = inbox_of_room(&counting->mine->inbox, &room->key, &first), unread = 0;
    uint64_t position = reader_position(counting->live, &room->key);
    uint64_t from = first_unread(position, membership);
    bool is_open_cluster = counting->mine->sections_count == 0;
    if (from == 0 && mentions > 0) from = counting->mine->inbox.items[first].mention.seq;
    bool is_followed =
        is_open_cluster || (membership != NULL && (membership->flags & MEMBERSHIP_MUTED) == 0);
    if (is_followed && from != 0 && room->messages >= from)
        unread = room->messages + 1 - from - uncounted_from(&room->uncounted, room->messages, from);
    /* A room that was never opened stands out, but has no number. */
    bool is_new =
        is_followed && position == 0 && room->messages > room->uncounted.gone_seq &&
        (!is_open_cluster || (counting->from != 0 && room->last_number >= counting->from));
    if (mentions == 0 && unread == 0 && !is_new) return;
    add_rule(&counting->mine->css, room->mark, unread, mentions);
    uint64_t others = unread > mentions ? unread - mentions : 0;
    counting->unread += others;
    if (room->current.len > 0) counting->open_only = others;
}

static struct sidebar_room as_sidebar_room(const struct my_room *room)
{
    return (struct sidebar_room){.current = room->current,
                                 .mark = slice_first(room->classes, ROOM_MARK),
                                 .key = room_key_of_id(&room->card->id),
                                 .messages = room->card->messages,
                                 .uncounted = room->card->uncounted};
}

/* Returns the mentions in the open room. If it is in sight, that reads those that edits added. */
static uint64_t see_open_room(const struct inbox *inbox, const struct live *live)
{
    struct room_key room;
    size_t first = 0;
    if (live->route->room_len == 0 || inbox->count == 0) return 0;
    room_key_of(&room, route_room(live->route));
    size_t count = inbox_of_room(inbox, &room, &first);
    room = marker_of_edits(room);
    for (size_t i = first; i < first + count && reader_looks(live); i++) {
        const struct mention *mention = &inbox->items[i].mention;
        if (mention->since != mention->number) page_mark(live, &room, mention->since + 1);
    }
    return count;
}

/* Marks the link below the first message of each thread in the open room that has unread replies.
 * The open thread reads the mentions that edits added. Returns the unread replies of all rooms. */
static uint64_t count_threads(struct my_rooms *mine, const struct live *live)
{
    struct room_key room;
    size_t first = 0;
    uint64_t before = 0;
    inbox_read_threads(&mine->threads, live, false);
    if (mine->threads.count == 0) return 0;
    add_rule(&mine->css, slice_of("to-threads"), 0, mine->threads.count);
    room_key_of(&room, route_room(live->route));
    size_t count = inbox_of_room(&mine->threads, &room, &first);
    room = marker_of_edits(room);
    for (size_t i = first; i < first + count; i++) {
        const struct mention *mention = &mine->threads.items[i].mention;
        uint64_t thread = mention->thread;
        if (thread == live->reader->thread && mention->since != mention->number)
            page_mark(live, &room, mention->since + 1);
        if (thread != before)
            buf_printf(&mine->css, "#m-%" PRIu64 "{--replies-new:inline}", thread);
        before = thread;
    }
    return mine->threads.count;
}

void my_rooms_make(struct my_rooms *mine, struct live *live, const struct sidebar *sidebar)
{
    const struct account *account = page_account(live);
    struct counting counting = {
        .mine = mine, .live = live, .from = page_read_up_to(live, &marker_of_all)};
    *mine = (struct my_rooms){.sections_count = 0};
    buf_init(&mine->css, CSS_MAX);
    inbox_read(&mine->inbox, live, false);
    if (account != NULL) make_sections(mine, live, account);
    for (size_t i = 0; i < sidebar->rooms_count; i++)
        count_room(&counting, &sidebar->rooms[i], NULL);
    for (size_t i = 0; i < mine->sections_count; i++) {
        for (size_t k = 0; k < mine->sections[i].rooms_count; k++) {
            struct sidebar_room room = as_sidebar_room(&mine->sections[i].rooms[k]);
            count_room(&counting, &room, mine->sections[i].rooms[k].membership);
        }
    }
    uint64_t elsewhere = mine->inbox.count - see_open_room(&mine->inbox, live);
    uint64_t mentions = reader_looks(live) ? elsewhere : mine->inbox.count;
    if (mentions > 0) add_rule(&mine->css, slice_of("to-mentions"), 0, mentions);
    uint64_t replies = count_threads(mine, live);
    if (mentions + replies > 0) /* for setup_installed.js; pushes have the same number */
        buf_printf(&mine->css, ".brand{--app-badge:%" PRIu64 "}", mentions + replies);
    elsewhere += replies;
    if (elsewhere > 0 || counting.unread > counting.open_only) /* on phones, above a room */
        add_rule(&mine->css, slice_of("back"), counting.unread - counting.open_only, elsewhere);
    reader_set_title_count(live, counting.unread + mentions + replies);
}

void my_rooms_close(struct my_rooms *mine)
{
    buf_close(&mine->css);
    inbox_close(&mine->inbox);
    inbox_close(&mine->threads);
    arena_drop(&mine->arena);
}

static uint64_t newest_of(const struct inbox *inbox, uint64_t number)
{
    for (size_t i = 0; i < inbox->count; i++)
        if (inbox->items[i].mention.since > number) number = inbox->items[i].mention.since;
    return number;
}

void my_rooms_mark_read(struct live *live, const struct sidebar *sidebar)
{
    struct my_rooms mine;
    uint64_t number = sidebar->overview == NULL ? 0 : sidebar->overview->number;
    my_rooms_make(&mine, live, sidebar);
    for (size_t i = 0; sidebar->lists != NULL && i < sidebar->lists->rooms_count; i++) {
        const struct sidebar_room *room = &sidebar->lists->rooms[i];
        if (reader_position(live, &room->key) != 0)
            reader_mark_read(live, &room->key, room->messages);
    }
    for (size_t i = 0; i < mine.sections_count; i++) {
        for (size_t k = 0; k < mine.sections[i].rooms_count; k++) {
            struct sidebar_room room = as_sidebar_room(&mine.sections[i].rooms[k]);
            reader_mark_read(live, &room.key, room.messages);
        }
    }
    page_mark(live, &marker_of_all, newest_of(&mine.threads, newest_of(&mine.inbox, number)) + 1);
    my_rooms_close(&mine);
}
