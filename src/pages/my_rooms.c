#include "pages/my_rooms.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "chat/marker.h"
#include "pages/unread.h"
#include "projections/lines.h"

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
    const struct projections *projections;
    const struct room_card *open; /* or NULL */
    struct my_room *rooms;
    size_t count;
};

/* The projections can be newer than the card. */
static bool is_hidden(const struct projections *projections, const struct room_card *card,
                      const struct membership *membership)
{
    if ((flags_of(membership) & MEMBERSHIP_HIDDEN) == 0 || card->messages > membership->hidden_at)
        return false;
    const struct room_row *room = projections_room(projections, short_id(&card->id));
    return room == NULL || room->seq <= membership->hidden_at;
}

/* Archived and hidden rooms are listed only while they are open. */
static void gather(struct gathering *gathering, const struct room_card *card,
                   const struct membership *membership)
{
    if (card == NULL) return;
    if (card != gathering->open &&
        (card->state.is_archived || is_hidden(gathering->projections, card, membership)))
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
    const struct summary *summary = &mine->summary;
    size_t most = account->memberships_count + summary->count + 1;
    struct gathering gathering = {.projections = page_host(live->host)->projections,
                                  .open = catalog_find(catalog, route_room(live->route)),
                                  .rooms = arena_take(&mine->arena, most * sizeof(struct my_room))};
    for (size_t i = 0; i < account->memberships_count; i++) {
        const struct membership *membership = &account->memberships[i];
        gather(&gathering, catalog_find_id(catalog, &membership->room), membership);
    }
    for (size_t i = 0; i < summary->count; i++) {
        const struct room_id *id =
            &projections_room(gathering.projections, summary->rows[i].room)->id;
        if (summary->rows[i].unread.mentions == 0 || account_membership(account, id) != NULL)
            continue;
        const struct room_card *card = catalog_find_id(catalog, id);
        if (card != gathering.open) gather(&gathering, card, NULL);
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
    struct inbox_reader reader;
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
    const struct projections *projections = counting->reader.projections;
    uint64_t id = short_id(&room->key);
    if (room->current.len > 0 && reader_looks(counting->live)) return;
    bool is_open_cluster = counting->mine->sections_count == 0;
    struct unread counts = is_open_cluster ? inbox_count(&counting->reader, id)
                                           : summary_of(&counting->mine->summary, id);
    uint64_t mentions = counts.mentions, unread = counts.messages;
    bool is_followed = is_open_cluster
                           ? counting->from != 0 && room->last_number >= counting->from
                           : membership != NULL && (membership->flags & MEMBERSHIP_MUTED) == 0;
    /* A room that was never opened stands out, but has no number. */
    bool is_new = is_followed && reader_position(counting->live, &room->key) == 0 &&
                  lines_has(projections, id, ANYBODY, lines_next(projections, id, 1));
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
                                 .key = room_key_of_id(&room->card->id)};
}

struct seeing { /* the open room */
    struct counting *counting;
    uint64_t thread; /* of the last item */
};

/* Marks mentions that edits added as read if they are in sight. Marks the link below the first
 * message of each thread that has unread replies. */
static void see_item(void *owner, const struct inbox_item *item)
{
    struct seeing *seeing = owner;
    const struct live *live = seeing->counting->live;
    struct room_key room;
    bool is_in_sight =
        item->thread == 0 ? reader_looks(live) : item->thread == live->reader->thread;
    if (is_in_sight && item->since != item->number) {
        room_key_of(&room, route_room(live->route));
        room = marker_of_edits(room);
        page_mark(live, &room, item->since + 1);
    }
    if (item->thread != seeing->thread)
        buf_printf(&seeing->counting->mine->css, "#m-%" PRIu64 "{--replies-new:inline}",
                   item->thread);
    seeing->thread = item->thread;
}

/* Returns the mentions in the open room. */
static uint64_t see_open_room(struct counting *counting)
{
    if (counting->live->route->room_len == 0 || counting->mine->summary.count == 0) return 0;
    uint64_t room = reader_room(counting->live);
    struct unread unread = summary_of(&counting->mine->summary, room);
    if (unread.mentions + unread.replies > 0)
        inbox_each(&counting->reader, room, INBOX_MENTIONS | INBOX_REPLIES, see_item,
                   &(struct seeing){.counting = counting});
    return unread.mentions;
}

void my_rooms_make(struct my_rooms *mine, struct live *live, const struct sidebar *sidebar)
{
    const struct account *account = page_account(live);
    struct counting counting = {.mine = mine,
                                .live = live,
                                .reader = reader_inbox(live),
                                .from = page_read_up_to(live, &marker_of_all)};
    *mine = (struct my_rooms){.sections_count = 0};
    buf_init(&mine->css, CSS_MAX);
    summary_load(&mine->summary, &counting.reader);
    if (account != NULL) make_sections(mine, live, account);
    for (size_t i = 0; i < sidebar->rooms_count; i++)
        count_room(&counting, &sidebar->rooms[i], NULL);
    for (size_t i = 0; i < mine->sections_count; i++) {
        for (size_t k = 0; k < mine->sections[i].rooms_count; k++) {
            struct sidebar_room room = as_sidebar_room(&mine->sections[i].rooms[k]);
            count_room(&counting, &room, mine->sections[i].rooms[k].membership);
        }
    }
    uint64_t elsewhere = mine->summary.total.mentions - see_open_room(&counting);
    uint64_t mentions = reader_looks(live) ? elsewhere : mine->summary.total.mentions;
    if (mentions > 0) add_rule(&mine->css, slice_of("to-mentions"), 0, mentions);
    uint64_t replies = mine->summary.total.replies;
    if (replies > 0) add_rule(&mine->css, slice_of("to-threads"), 0, replies);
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
    summary_close(&mine->summary);
    arena_drop(&mine->arena);
}

/* The lists and the catalog may be newer than the projections, or older. */
static void mark_room(const struct live *live, struct room_key room, uint64_t messages)
{
    const struct room_row *row =
        projections_room(page_host(live->host)->projections, short_id(&room));
    reader_mark_read(live, &room, row != NULL && row->seq > messages ? row->seq : messages);
}

void my_rooms_mark_read(struct live *live, const struct sidebar *sidebar)
{
    const struct account *account = page_account(live);
    uint64_t listed = sidebar->overview == NULL ? 0 : sidebar->overview->number;
    uint64_t projected = page_host(live->host)->projections->number;
    for (size_t i = 0; sidebar->lists != NULL && i < sidebar->lists->rooms_count; i++) {
        const struct sidebar_room *room = &sidebar->lists->rooms[i];
        if (reader_position(live, &room->key) != 0) mark_room(live, room->key, room->messages);
    }
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(rooms, INBOX_ARRAY_MAX);
    if (account != NULL) inbox_rooms(&rooms, &reader);
    const uint64_t *all = (const void *)rooms.at;
    for (size_t i = 0; i < rooms.len / sizeof *all; i++) {
        const struct room_row *row = projections_room(reader.projections, all[i]);
        const struct room_card *card =
            row == NULL ? NULL : catalog_find_id(page_catalog(live->host), &row->id);
        if (card != NULL) mark_room(live, room_key_of_id(&card->id), card->messages);
    }
    page_mark(live, &marker_of_all, (listed > projected ? listed : projected) + 1);
}
