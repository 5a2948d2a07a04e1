#include "pages/sidebar/my_rooms.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/crypto.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/messages/read_marker.h"
#include "pages/pages.h"
#include "pages/paging.h"
#include "pages/people/person.h"
#include "pages/people/picture.h"
#include "pages/room/room_shared.h"
#include "pages/unread/read_marks.h"
#include "projections/lines.h"

enum { SHOWN_MAX = 99, CSS_MAX = 768 * 1024, TITLE_SHOWN_MAX = 160 };
enum { STARRED, FIRST_OWN, ROOMS = FIRST_OWN + SECTIONS_MAX, DIRECT }; /* in the order shown */
enum { TAG_NEW = 1 }; /* in a listing: the reader has never opened the room */

static unsigned flags_of(const struct membership *membership)
{
    return membership == NULL ? 0 : membership->flags;
}

/* ---- the list ---- */

static const struct account *find_partner(const struct live *live, const struct room_card *card)
{
    const struct accounts *accounts = page_accounts(live->host);
    const struct sender_id *ids = (const void *)card->state.people.at;
    if (card->state.people.len != 2 * sizeof *ids) return NULL;
    const struct sender_id *reader = &live->session->principal.id;
    const struct sender_id *other = &ids[sender_id_equal(ids, reader)];
    return card_hides_person(card, accounts, reader, other) ? NULL : accounts_find(accounts, other);
}

static const char *guest_label(const struct live *live, struct slice people)
{
    const struct sender_id *ids = (const void *)people.at;
    size_t count = people.len / sizeof *ids;
    for (size_t i = 0; i < count; i++) {
        if (sender_id_equal(&ids[i], &live->session->principal.id)) continue;
        if (account_is_guest(accounts_find(page_accounts(live->host), &ids[i])))
            return tr(live->locale.language, count == 2 ? N_("Guest") : N_("has guests"));
    }
    return NULL;
}

void my_room_describe(struct my_room *room, const struct live *live, const struct room_card *card,
                      struct arena *arena)
{
    bool is_private = room_is_private(card->key);
    room->card = card;
    room->name = card->name;
    room->path = card->path;
    if (!is_private && !slice_equal(card->key, card->name)) {
        LOCAL_BUF(path, CHAT_PATH_MAX);
        side_add_path(&path, card->key);
        room->first_path = arena_move(arena, &path);
    }
    room->sign = is_private ? "sign icon i-lock" : "sign hash";
    /* Translators: for screen readers, after the name of a room. */
    room->kind = is_private ? tr(live->locale.language, ", private") : "";
    if (!card_is_direct(card)) return;
    LOCAL_BUF(title, DIRECT_PEOPLE_MAX * (NAME_MAX_BYTES + TRANSLATED_MAX(8)));
    card_add_title(&title, card, page_accounts(live->host), &live->session->principal.id,
                   live->locale.language);
    room->name = arena_keep(arena, text_beginning(buf_slice(&title), TITLE_SHOWN_MAX));
    room->sign = card->state.people.len > sizeof(struct sender_id) ? "sign icon i-users"
                                                                   : "sign icon i-user";
    room->kind = "";
    room->label = guest_label(live, card->state.people);
    room->partner = find_partner(live, card);
    if (room->partner == NULL) return;
    buf_reset(&title);
    picture_add(&title, page_accounts(live->host), &room->partner->id, room->name);
    room->face.text = arena_move(arena, &title);
    /* A bot that was added again is not in its earlier conversations. */
    bool is_there =
        room->partner->is_active && account_membership(room->partner, &card->id) != NULL;
    room->sign = is_there ? "face" : "face gone";
    /* Translators: for screen readers, after the name of a person. */
    if (!is_there) room->kind = tr(live->locale.language, ", deactivated");
}

/* The highest bits of a room's short id, so tags have the order of a summary's rows. */
static uint32_t tag_of(uint64_t room)
{
    return (uint32_t)(room >> 32) & ~(uint32_t)TAG_NEW;
}

static void write_mark(char text[ROOM_MARK], uint32_t tag)
{
    static const char digits[] = "0123456789abcdef";
    text[0] = 'r';
    text[1] = '-';
    for (size_t i = 2; i < ROOM_MARK; i++, tag >>= 4)
        text[i] = digits[tag & 0xf];
}

static struct slice classes_of(const struct my_room *room, struct arena *arena)
{
    char text[] = "r-00000000 muted";
    write_mark(text, tag_of(short_id(&room->card->id)));
    bool is_muted = (flags_of(room->membership) & MEMBERSHIP_MUTED) != 0;
    return arena_keep(arena, slice_make(text, is_muted ? sizeof text - 1 : ROOM_MARK));
}

/* The style of a muted row means nothing to a screen reader. */
static const char *kind_of(const struct my_room *room, struct arena *arena, uint8_t language)
{
    if ((flags_of(room->membership) & MEMBERSHIP_MUTED) == 0) return room->kind;
    /* Translators: for screen readers, after the name of a room. */
    const char *muted = tr(language, ", muted");
    size_t size = strlen(room->kind) + strlen(muted) + 1;
    char *kind = arena_take(arena, size);
    snprintf(kind, size, "%s%s", room->kind, muted);
    return kind;
}

static int by_activity(const void *left, const void *right)
{
    const struct my_room *a = left, *b = right;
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
    const struct account *account;
    struct sections sections;
    const struct room_card *open; /* or NULL */
    struct my_room *rooms;
    size_t count;
};

/* The projections can be newer than the card. */
static bool is_hidden(const struct projections *projections, const struct room_card *card,
                      const struct membership *membership)
{
    if (membership == NULL || (membership->flags & MEMBERSHIP_HIDDEN) == 0 ||
        card->messages > membership->hidden_at)
        return false;
    const struct room_row *room = projections_room(projections, short_id(&card->id));
    return room == NULL || room->seq <= membership->hidden_at;
}

static unsigned section_of(const struct gathering *gathering, const struct room_card *card,
                           const struct membership *membership)
{
    if ((flags_of(membership) & MEMBERSHIP_STARRED) != 0) return STARRED;
    size_t own = sections_find_room(&gathering->sections, gathering->account, membership, card);
    if (own < gathering->sections.count) return FIRST_OWN + (unsigned)own;
    return card_is_direct(card) ? DIRECT : ROOMS;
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
        .card = card, .membership = membership, .section = section_of(gathering, card, membership)};
    if (card == gathering->open) room->current = slice_of("page");
}

/* The account's rooms, and public ones that are open or have mentions. */
static struct gathering gather_all(struct my_rooms *mine, const struct live *live,
                                   const struct account *account, const struct summary *summary)
{
    const struct catalog *catalog = page_catalog(live->host);
    size_t most = account->memberships_count + summary->count + 1;
    struct gathering gathering = {.projections = page_host(live->host)->projections,
                                  .account = account,
                                  .sections = sections_of(account),
                                  .open =
                                      catalog_find_for(catalog, account, route_room(live->route)),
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
static void tell_apart(struct my_room *rooms, size_t count, struct arena *arena)
{
    struct slice before = {NULL, 0};
    char text[TITLE_SHOWN_MAX + LOGIN_MAX + 4];
    for (size_t i = 0; i < count; i++) {
        struct slice name = rooms[i].name;
        bool has_twin =
            slice_equal(name, before) || (i + 1 < count && slice_equal(name, rooms[i + 1].name));
        before = name;
        const struct account *other = rooms[i].partner;
        if (!has_twin || other == NULL || other->login[0] == '\0') continue;
        snprintf(text, sizeof text, "%.*s @%s", (int)name.len, name.at, other->login);
        rooms[i].name = arena_keep(arena, slice_from(text));
    }
}

static bool is_home(const struct page_route *route)
{
    return route->room_len == 0 && route->page == PAGE_home;
}

/* Marks the read conversations after the newest ones as older. Keeps those that this page lists. */
static void leave_out_older(struct my_rooms *mine, struct gathering *all,
                            const struct summary *summary, const struct page_route *route)
{
    size_t kept = 0, read = 0, first = MY_CONVERSATIONS_MAX + paging_first(route, MY_OLDER_MAX);
    size_t end = is_home(route) ? first + MY_OLDER_MAX : first;
    qsort(all->rooms, all->count, sizeof *all->rooms, by_activity);
    for (size_t i = 0; i < all->count; i++) {
        struct my_room room = all->rooms[i];
        struct unread unread = summary_of(summary, short_id(&room.card->id));
        bool is_read = room.section == DIRECT && unread.mentions + unread.replies == 0;
        read += is_read;
        room.is_older = is_read && read > MY_CONVERSATIONS_MAX && room.current.len == 0;
        if (!room.is_older || (read > first && read <= end)) all->rooms[kept++] = room;
    }
    all->count = kept;
    mine->has_older = read > MY_CONVERSATIONS_MAX;
    mine->has_next_page = read > end;
}

static void add_own_section(struct my_rooms *mine, struct my_section section, struct slice name)
{
    char fold[sizeof "s-00000000"];
    snprintf(fold, sizeof fold, "s-%08" PRIx64, hash_fnv1a(name) >> 32);
    section.name = name;
    section.fold = arena_keep(&mine->arena, slice_from(fold));
    mine->own[mine->own_count++] = section;
}

static void make_sections(struct my_rooms *mine, const struct live *live,
                          const struct my_summary *summary)
{
    struct my_section *fixed[] = {
        [STARRED] = &mine->starred, [ROOMS] = &mine->rooms, [DIRECT] = &mine->direct};
    struct gathering all = gather_all(mine, live, summary->reader.account, &summary->counts);
    leave_out_older(mine, &all, &summary->counts, live->route);
    for (size_t i = 0; i < all.count; i++) {
        my_room_describe(&all.rooms[i], live, all.rooms[i].card, &mine->arena);
        all.rooms[i].listed_sign = room_is_private(all.rooms[i].card->key) ? all.rooms[i].sign : "";
        all.rooms[i].classes = classes_of(&all.rooms[i], &mine->arena);
        all.rooms[i].kind = kind_of(&all.rooms[i], &mine->arena, live->locale.language);
    }
    qsort(all.rooms, all.count, sizeof *all.rooms, by_name);
    tell_apart(all.rooms, all.count, &mine->arena);
    struct my_room *listed = arena_take(&mine->arena, (all.count + 1) * sizeof *listed);
    mine->own = arena_take(&mine->arena, (all.sections.count + 1) * sizeof *mine->own);
    for (size_t part = STARRED, next = 0; part <= DIRECT; part++) {
        struct my_section section = {.rooms = all.rooms + next, .listed = listed};
        for (; next < all.count && all.rooms[next].section == part; next++) {
            section.rooms_count++;
            if (!all.rooms[next].is_older) listed[section.listed_count++] = all.rooms[next];
        }
        listed += section.listed_count;
        if (fixed[part] != NULL)
            *fixed[part] = section;
        else if (section.rooms_count > 0)
            add_own_section(mine, section, all.sections.at[part - FIRST_OWN].name);
    }
    mine->has_starred = mine->starred.rooms_count > 0;
}

/* A room that was never opened stands out, but has no number. */
static bool is_new(const struct inbox_reader *reader, struct room_key room)
{
    return reader->position(reader, &room) == 0 && lines_any(reader->projections, short_id(&room));
}

static int by_tag(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;
    return (a > b) - (a < b);
}

static void remember_list(struct my_listing *listing, const struct my_rooms *mine,
                          const struct my_summary *summary)
{
    const struct my_room *rooms = mine->starred.listed; /* the sections share one array */
    size_t count = (size_t)(mine->direct.listed - rooms) + mine->direct.listed_count;
    struct my_dot *dots = mem_new_array(count + 1, sizeof *dots);
    mem_free(listing->tags);
    mem_free(listing->dots);
    *listing = (struct my_listing){.version = summary->list_version,
                                   .tags = mem_new_array(count + 1, sizeof *listing->tags),
                                   .count = count,
                                   .has_starred = mine->has_starred,
                                   .has_older = mine->has_older};
    for (size_t i = 0; i < count; i++) {
        const struct membership *membership = rooms[i].membership;
        bool stands_out = membership != NULL && (membership->flags & MEMBERSHIP_MUTED) == 0 &&
                          is_new(&summary->reader, room_key_of_id(&rooms[i].card->id));
        listing->tags[i] = tag_of(short_id(&rooms[i].card->id)) | (stands_out ? TAG_NEW : 0u);
        if (rooms[i].partner != NULL && rooms[i].partner->is_active)
            dots[listing->dots_count++] = (struct my_dot){
                .person = rooms[i].partner->id, .tag = listing->tags[i] & ~(uint32_t)TAG_NEW};
    }
    if (listing->dots_count > 0) listing->dots = mem_copy(dots, listing->dots_count * sizeof *dots);
    mem_free(dots);
    qsort(listing->tags, count, sizeof *listing->tags, by_tag);
}

/* ---- the counts ---- */

struct counting {
    struct my_rooms *mine;
    struct live *live;
    const struct my_summary *summary;
    uint64_t open;         /* the open room, or 0 */
    uint64_t unread;       /* messages in unmuted rooms, without mentions and followed replies */
    uint64_t open_only;    /* those of them in the open room */
    uint64_t watched;      /* see my_rooms_make */
    uint64_t coming;       /* the replies after it */
    uint64_t coming_named; /* those of them that name the reader */
    uint64_t unseen_edits; /* mentions in the open room that edits have added out of sight */
};

static uint64_t less(uint64_t count, uint64_t part)
{
    return count > part ? count - part : 0;
}

static void add_count(struct buf *css, bool is_mention, uint64_t count)
{
    buf_add(css, is_mention ? slice_of("--md:inline;--m:\"") : slice_of("--n:\""));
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

static void count_room(struct counting *counting, bool is_open, struct slice mark,
                       struct unread counts, bool stands_out)
{
    if (is_open && reader_looks(counting->live)) return;
    if (counts.mentions == 0 && counts.messages == 0 && !stands_out) return;
    add_rule(&counting->mine->css, mark, counts.messages, counts.mentions);
    uint64_t counted = counts.mentions + counts.replies_in_room; /* by count_totals */
    uint64_t others = less(counts.messages, counted);
    counting->unread += others;
    if (is_open) counting->open_only = others;
}

static void count_own_rooms(struct counting *counting, const struct my_listing *listing)
{
    const struct summary *counts = &counting->summary->counts;
    char mark[ROOM_MARK];
    for (size_t i = 0, row = 0; i < listing->count; i++) {
        uint32_t tag = listing->tags[i] & ~(uint32_t)TAG_NEW;
        bool stands_out = tag != listing->tags[i];
        while (row < counts->count && tag_of(counts->rows[row].room) < tag)
            row++;
        bool has_row = row < counts->count && tag_of(counts->rows[row].room) == tag;
        if (!has_row && !stands_out) continue;
        write_mark(mark, tag);
        count_room(counting, tag == tag_of(counting->open), slice_make(mark, sizeof mark),
                   has_row ? counts->rows[row++].unread : (struct unread){0}, stands_out);
    }
}

static void count_shared_rooms(struct counting *counting, const struct sidebar *sidebar)
{
    const struct inbox_reader *reader = &counting->summary->reader;
    uint64_t from = sidebar->rooms_count == 0 ? 0 : page_read_up_to(counting->live, &marker_of_all);
    for (size_t i = 0; i < sidebar->rooms_count; i++) {
        const struct sidebar_room *room = &sidebar->rooms[i];
        uint64_t id = short_id(&room->key);
        bool is_opened = reader->position(reader, &room->key) != 0;
        struct unread counts = summary_of(&counting->summary->counts, id);
        if (is_opened || counts.mentions > 0 || reader->account != NULL)
            counts = summary_recount(&counting->summary->counts, reader, id);
        count_room(counting, id == counting->open, room->mark, counts,
                   !is_opened && from != 0 && room->last_number >= from &&
                       lines_any(reader->projections, id));
    }
}

/* Newer messages elsewhere have pushed these rooms out of the shared sidebar. The home page has
 * counted them already. */
static void add_quiet_rooms(struct counting *counting, const struct lists *lists)
{
    struct my_rooms *mine = counting->mine;
    const struct my_summary *summary = counting->summary;
    if (lists == NULL || lists->rooms_count <= SIDEBAR_ROOMS_MAX) return;
    mine->quiet = arena_take(&mine->arena, lists->rooms_count * sizeof *mine->quiet);
    for (size_t i = 0; i < lists->rooms_count; i++) {
        const struct sidebar_room *room = &lists->rooms[lists->by_name[i]];
        uint64_t id = short_id(&room->key);
        if (lists->by_name[i] < SIDEBAR_ROOMS_MAX || id == counting->open) continue;
        struct unread counts = summary_recount(&summary->counts, &summary->reader, id);
        if (counts.messages + counts.mentions == 0) continue;
        mine->quiet[mine->quiet_count++] = *room;
        if (!is_home(counting->live->route)) count_room(counting, false, room->mark, counts, false);
    }
}

struct seeing { /* the open room */
    struct counting *counting;
    uint64_t thread; /* of the last item */
    bool has_seen_edit;
};

static bool is_in_sight(const struct live *live, const struct inbox_item *item)
{
    return item->thread == 0 ? reader_looks(live) && item->number >= live->reader->run_from
                             : item->thread == live->reader->thread;
}

static bool is_seen(const void *owner, const struct inbox_item *item)
{
    const struct live *live = owner;
    return is_in_sight(live, item) && (item->thread == 0 || !live->reader->is_idle);
}

/* Looks for mentions that edits have added. Marks the link below the first message of each thread
 * that has unread replies. */
static void see_item(void *owner, const struct inbox_item *item)
{
    struct seeing *seeing = owner;
    const struct live *live = seeing->counting->live;
    bool is_edit = item->since != item->number;
    seeing->has_seen_edit |= is_edit && is_seen(live, item);
    seeing->counting->unseen_edits += is_edit && item->thread == 0 && !is_seen(live, item);
    uint64_t watched = seeing->counting->watched;
    if (watched != 0 && item->thread != 0 && is_in_sight(live, item) && item->number > watched) {
        seeing->counting->coming++;
        seeing->counting->coming_named += item->is_named;
        return;
    }
    if (item->thread != seeing->thread)
        buf_printf(&seeing->counting->mine->css, "#m-%" PRIu64 "{--replies-new:inline}",
                   item->thread);
    seeing->thread = item->thread;
}

/* Returns the mentions in the open room. */
static uint64_t see_open_room(struct counting *counting)
{
    const struct my_summary *summary = counting->summary;
    struct unread unread = summary_of(&summary->counts, counting->open);
    if (unread.mentions + unread.replies == 0) return 0;
    struct seeing seeing = {.counting = counting};
    const struct live *live = counting->live;
    inbox_each(&summary->reader, counting->open, INBOX_MENTIONS | INBOX_REPLIES, see_item, &seeing);
    if (seeing.has_seen_edit)
        read_marks_read_edits(live, (struct edit_choice){counting->open, is_seen, live});
    return summary_of(&summary->counts, counting->open).mentions; /* some may be read by now */
}

/* A reply that names the reader is on two pages, so it is in two badges, but once in the total. */
static void count_totals(struct counting *counting)
{
    struct my_rooms *mine = counting->mine;
    struct live *live = counting->live;
    uint64_t here = see_open_room(counting);
    struct unread total = counting->summary->counts.total;
    uint64_t elsewhere = total.mentions - here;
    uint64_t mentions = reader_looks(live) ? elsewhere + counting->unseen_edits : total.mentions;
    uint64_t listed = mentions + less(total.named, counting->coming_named);
    if (listed > 0) add_rule(&mine->css, slice_of("to-mentions"), 0, listed);
    uint64_t replies = less(total.replies, counting->coming);
    if (replies > 0) add_rule(&mine->css, slice_of("to-threads"), 0, replies);
    if (total.reminders > 0) add_rule(&mine->css, slice_of("to-later"), 0, total.reminders);
    uint64_t for_you = mentions + replies + total.reminders;
    /* For setup_attention.js, and for a panel's back arrow on phones. Pushes have this number. */
    if (for_you > 0)
        buf_printf(&mine->css, ".brand,.close{--app-badge:%" PRIu64 ";--m:\"%" PRIu64 "\"}",
                   for_you, for_you);
    if (mentions > elsewhere) add_rule(&mine->css, slice_of("jump"), 0, here);
    elsewhere += replies + total.reminders;
    if (elsewhere > 0 || counting->unread > counting->open_only) /* on phones, above a room */
        add_rule(&mine->css, slice_of("back"), counting->unread - counting->open_only, elsewhere);
    live->reader->title_count = (uint32_t)(counting->unread + for_you);
    live->reader->title_for_you = (uint32_t)for_you;
}

static void add_dots(struct buf *css, struct my_listing *listing, const struct live *live)
{
    char mark[ROOM_MARK];
    for (size_t i = 0; i < listing->dots_count; i++) {
        struct my_dot *dot = &listing->dots[i];
        dot->is_on = person_is_online(live->host, &dot->person);
        write_mark(mark, dot->tag);
        if (dot->is_on) buf_printf(css, ".%.*s{--on:block}", (int)sizeof mark, mark);
    }
}

static void split_rules(struct my_rooms *mine)
{
    struct slice rest = buf_slice(&mine->css);
    size_t count = 0;
    for (size_t i = 0; i < rest.len; i++)
        count += rest.at[i] == '}';
    mine->rules = arena_take(&mine->arena, (count + 1) * sizeof *mine->rules);
    for (size_t end; (end = slice_find(rest, '}')) < rest.len; rest = slice_skip(rest, end + 1))
        mine->rules[mine->rules_count++].text = slice_first(rest, end + 1);
}

/* A page for a GET has no live summary. The home page shows more of each room than the sidebar. */
void my_rooms_make(struct my_rooms *mine, struct my_listing *listing, struct live *live,
                   const struct sidebar *sidebar, uint64_t watched)
{
    const struct page_host *host = page_host(live->host);
    const struct my_summary *summary =
        host->summary == NULL ? NULL : host->summary(host->owner, live);
    struct my_summary loaded = {.list_version = 0};
    if (summary == NULL) {
        loaded.reader = reader_inbox(live);
        summary_load(&loaded.counts, &loaded.reader);
        summary = &loaded;
    }
    bool is_room = live->route->room_len > 0;
    *mine = (struct my_rooms){.has_sections = summary->reader.account != NULL};
    buf_init(&mine->css, CSS_MAX);
    if (!is_home(live->route) && listing->version != 0 &&
        listing->version == summary->list_version) {
        mine->starred = mine->rooms = mine->direct =
            (struct my_section){.listed_count = RENDER_UNCHANGED};
        mine->own_count = RENDER_UNCHANGED;
        mine->has_starred = listing->has_starred;
        mine->has_older = listing->has_older;
    } else if (summary->reader.account != NULL) {
        make_sections(mine, live, summary);
        remember_list(listing, mine, summary);
    }
    struct counting counting = {.mine = mine,
                                .live = live,
                                .summary = summary,
                                .open = is_room ? reader_room(live) : 0,
                                .watched = watched};
    add_dots(&mine->css, listing, live);
    count_shared_rooms(&counting, sidebar);
    add_quiet_rooms(&counting, sidebar->lists);
    count_own_rooms(&counting, listing);
    count_totals(&counting);
    split_rules(mine);
    summary_close(&loaded.counts);
}

void my_rooms_close(struct my_rooms *mine)
{
    buf_close(&mine->css);
    arena_drop(&mine->arena);
}
