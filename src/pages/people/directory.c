#include "pages/people/directory.h"

#include <stdlib.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/form_ids.h"
#include "chat/markup/groups.h"
#include "chat/rooms/guest_isolation.h"
#include "chat/rooms/room_rules.h"
#include "pages/sidebar/lists.h"

enum { FOLDED_MAX = 4 * ROOM_TITLE_MAX, FACE_MAX = 1024 };
enum rank { RANK_NONE, RANK_INSIDE, RANK_WORD, RANK_START, RANK_WHOLE };

struct found {
    const void *item;
    unsigned rank;
    struct slice name; /* decides between equal ranks */
};

struct ranking {
    struct buf wanted, name;                    /* both folded */
    struct found best[DIRECTORY_FOUND_MAX + 1]; /* sorted; the last place is spare */
    size_t count;
};

static void ranking_init(struct ranking *ranking, struct slice typed)
{
    ranking->count = 0;
    buf_init(&ranking->wanted, FOLDED_MAX);
    buf_init(&ranking->name, FOLDED_MAX);
    text_fold_typed(&ranking->wanted, text_beginning(typed, ROOM_TITLE_MAX));
}

static void ranking_close(struct ranking *ranking)
{
    buf_close(&ranking->wanted);
    buf_close(&ranking->name);
}

static bool is_separator(char c)
{
    return c == ' ' || c == '-' || c == '_' || c == '.';
}

/* All separators match each other, so that "tea house" finds tea-house. A blank before a
 * Japanese, Chinese or Korean letter is optional, because people type such names without it. */
static bool begins(struct slice name, struct slice wanted)
{
    enum { EAST_ASIAN = 0xe1 }; /* the least first byte of such a letter */
    if (name.at == NULL || name.len < wanted.len) return false;
    for (size_t i = 0; i < wanted.len; i++) {
        bool is_optional = i > 0 && name.at[i] == ' ' && (unsigned char)wanted.at[i] >= EAST_ASIAN;
        if (is_optional && name.len > wanted.len) name = slice_skip(name, 1);
        if (name.at[i] != wanted.at[i] && !(is_separator(name.at[i]) && is_separator(wanted.at[i])))
            return false;
    }
    return true;
}

static enum rank rank_folded(struct slice name, struct slice wanted)
{
    enum rank rank = RANK_NONE;
    if (wanted.len == 0) return RANK_START;
    for (size_t at = 0; at + wanted.len <= name.len; at++) {
        if (!begins(slice_skip(name, at), wanted)) continue;
        if (at == 0) return name.len == wanted.len ? RANK_WHOLE : RANK_START;
        if (is_separator(name.at[at - 1])) return RANK_WORD;
        rank = RANK_INSIDE;
    }
    return rank;
}

/* Words in another order get the lowest rank: "lee sam" finds Sam Lee. */
static enum rank rank_of(struct ranking *ranking, struct slice raw)
{
    buf_reset(&ranking->name);
    if (ranking->wanted.len > 0) text_fold_typed(&ranking->name, raw);
    struct slice name = buf_slice(&ranking->name), wanted = buf_slice(&ranking->wanted);
    enum rank rank = rank_folded(name, wanted);
    if (rank != RANK_NONE) return rank;
    while (wanted.len > 0)
        if (rank_folded(name, slice_cut(&wanted, ' ')) < RANK_WORD) return RANK_NONE;
    return RANK_INSIDE;
}

static bool is_better(const struct found *a, const struct found *b)
{
    if (a->rank != b->rank) return a->rank > b->rank;
    return room_names_compare(a->name, b->name) < 0;
}

static void offer(struct ranking *ranking, struct found found)
{
    size_t place = ranking->count;
    if (found.rank == RANK_NONE || found.name.len == 0) return;
    for (; place > 0 && is_better(&found, &ranking->best[place - 1]); place--)
        ranking->best[place] = ranking->best[place - 1];
    ranking->best[place] = found;
    if (ranking->count < DIRECTORY_FOUND_MAX) ranking->count++;
}

static void begin_item(struct buf *out, struct slice name, struct slice path)
{
    json_open(out, NULL);
    json_add_text(out, "name", name);
    json_add_text(out, "path", path);
}

static void add_rooms(struct buf *out, const struct directory_query *query, bool are_groups)
{
    struct ranking ranking;
    const struct room_card *card;
    ranking_init(&ranking, query->typed);
    for (size_t place = 0;
         (card = catalog_next_for(query->catalog, query->reader, &place)) != NULL;) {
        if (card->state.is_archived || card_is_direct(card)) continue;
        if (are_groups && !card->state.is_group) continue;
        offer(&ranking, (struct found){card, rank_of(&ranking, card->name), card->name});
    }
    json_open_array(out, are_groups ? "groups" : "rooms");
    for (size_t i = 0; i < ranking.count; i++) {
        card = ranking.best[i].item;
        if (are_groups && group_name_is_taken(query->accounts, query->reader, card->name)) continue;
        begin_item(out, card->name, card->path);
        if (are_groups)
            json_add_u64(out, "members", accounts_count_people(query->accounts, &card->id));
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
    ranking_close(&ranking);
}

void directory_add_rooms(struct buf *out, const struct directory_query *query)
{
    add_rooms(out, query, false);
    add_rooms(out, query, true);
}

/* A page lists an archived room only while it is open. */
static bool is_closed(const struct live *live, const struct room_card *card)
{
    if (card->state.is_archived) return slice_equal(card->key, route_room(live->route));
    if (guest_isolation_closes(page_account(live), &card->id)) return true;
    return !room_lets_post(page_accounts(live->host), card, page_account(live));
}

static bool has_guests(const struct live *live, const struct room_card *card)
{
    const struct accounts *accounts = page_accounts(live->host);
    struct slice people = card->state.people;
    for (; people.len > 0; people = slice_skip(people, sizeof(struct sender_id)))
        if (account_is_guest(accounts_find(accounts, (const void *)people.at))) return true;
    return accounts_count_guests(accounts, &card->id) > 0;
}

static void add_paths(struct buf *out, const char *key, const struct live *live,
                      bool (*is_listed)(const struct live *, const struct room_card *))
{
    const struct account *reader = page_account(live);
    const struct room_card *card;
    size_t place = 0;
    json_open_array(out, key);
    while ((card = catalog_next_for(page_catalog(live->host), reader, &place)) != NULL)
        if (is_listed(live, card)) json_add_text(out, NULL, card->path);
    buf_add_char(out, ']');
}

void directory_add_destinations(struct buf *out, const struct live *live)
{
    add_paths(out, "closed", live, is_closed);
    add_paths(out, "with_guests", live, has_guests);
}

void directory_add_open_rooms(struct buf *out, const struct page_host *host, struct slice typed)
{
    struct ranking ranking;
    struct slice name;
    ranking_init(&ranking, typed);
    LOCAL_BUF(path, 3 * ROOM_MAX + 1);
    for (size_t place = 0; (name = host->room_at(host->owner, place)).len > 0; place++)
        offer(&ranking, (struct found){NULL, rank_of(&ranking, name), name});
    json_open_array(out, "rooms");
    for (size_t i = 0; i < ranking.count; i++) {
        buf_reset(&path);
        side_add_path(&path, ranking.best[i].name);
        begin_item(out, ranking.best[i].name, buf_slice(&path));
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
    ranking_close(&ranking);
}

static int by_activity(const void *left, const void *right)
{
    const struct room_card *a = *(const struct room_card *const *)left;
    const struct room_card *b = *(const struct room_card *const *)right;
    if (a->last_number == b->last_number) return id_compare(&a->id, &b->id);
    return a->last_number > b->last_number ? -1 : 1;
}

struct cards directory_list_rooms(const struct accounts *accounts, const struct catalog *catalog,
                                  const struct principal *principal)
{
    struct cards cards = {.count = 0};
    const struct room_card *card;
    const struct account *reader = principal_reader(accounts, principal);
    for (size_t place = 0, capacity = 0;
         (card = catalog_next_for(catalog, reader, &place)) != NULL;) {
        cards.items = mem_room(cards.items, cards.count, &capacity, sizeof(void *));
        cards.items[cards.count++] = card;
    }
    if (cards.count > 0) qsort(cards.items, cards.count, sizeof(void *), by_activity);
    return cards;
}

void directory_add_direct(struct buf *key, const struct accounts *accounts,
                          const struct account *one, const struct account *other)
{
    struct id_list people = {.count = 0};
    struct room_id id;
    id_list_put(&people, &one->id);
    id_list_put(&people, &other->id);
    room_id_of_people(&id, accounts, &people);
    room_key_add_private(key, &id);
}

bool directory_is_for_guests(const struct accounts *accounts, const struct room_id *room)
{
    const struct account *member;
    for (size_t place = 0; (member = accounts_next(accounts, NULL, room, &place)) != NULL;)
        if (account_is_guest(member)) return true;
    return false;
}

static unsigned rank_person(struct ranking *ranking, const struct account *account,
                            const struct directory_query *query)
{
    if (account->role == ROLE_OPERATOR || !account->is_active) return 0;
    enum rank by_login = rank_of(ranking, slice_from(account->login));
    enum rank by_name = rank_of(ranking, account_name(account));
    enum rank rank = by_login > by_name ? by_login : by_name;
    bool is_member = account_membership(account, &query->room) != NULL;
    if (is_member && query->wants_outsiders) return 0;
    if (query->hides_other_guests && account_is_guest(account) && !is_member) return 0;
    /* A word of the title counts less than any part of a name. */
    if (rank == RANK_NONE)
        return rank_of(ranking, slice_from(account->title)) >= RANK_WORD ? 1u + is_member : 0;
    /* Among equal matches, people come before bots, and then members before others. */
    return 4 * (unsigned)rank + (account_is_person(account) ? 2u : 0u) + (is_member ? 1u : 0u);
}

static void rank_people(struct ranking *ranking, const struct directory_query *query)
{
    ranking_init(ranking, query->typed);
    const struct account *account;
    for (size_t i = 0;
         (account = accounts_next(query->accounts, query->reader, NULL, &i)) != NULL;) {
        offer(ranking, (struct found){account, rank_person(ranking, account, query),
                                      slice_from(account->login)});
    }
}

bool directory_has_person(const struct accounts *accounts, const struct account *reader,
                          struct slice typed)
{
    struct ranking ranking;
    rank_people(&ranking, &(struct directory_query){accounts, .reader = reader, .typed = typed});
    ranking_close(&ranking);
    return ranking.count > 0;
}

static void add_person(struct buf *out, const struct account *account,
                       const struct directory_query *query)
{
    LOCAL_BUF(face, FACE_MAX);
    query->add_face(&face, query->host, account);
    LOCAL_BUF(path, ROOM_MAX);
    buf_add_char(&path, '/');
    directory_add_direct(&path, query->accounts, query->reader, account);
    begin_item(out, account_name(account), buf_slice(&path));
    json_add_text(out, "login", slice_from(account->login));
    LOCAL_BUF(id, FORM_ID_MAX);
    form_id_add_account(&id, &account->id);
    json_add_text(out, "id", buf_slice(&id));
    if (account->title[0] != '\0') json_add_text(out, "title", slice_from(account->title));
    json_add_text(out, "face", buf_slice(&face));
    if (catalog_find_for(query->catalog, query->reader, slice_skip(buf_slice(&path), 1)) != NULL)
        json_add_bool(out, "exists", true);
    if (account->role == ROLE_BOT) json_add_bool(out, "bot", true);
    if (account_is_guest(account)) json_add_bool(out, "guest", true);
    int64_t now_ms = query->host->wall_ms(query->host->owner);
    struct slice status = account_status(account, now_ms);
    if (status.len > 0) json_add_text(out, "status", status);
    if (account_is_quiet(account, query->host->zones, now_ms))
        json_add_bool(out, account_is_paused(account, now_ms) ? "paused" : "quiet", true);
    buf_add_char(out, '}');
}

void directory_add_people(struct buf *out, const struct directory_query *query)
{
    struct ranking ranking;
    rank_people(&ranking, query);
    json_open_array(out, "people");
    for (size_t i = 0; i < ranking.count; i++)
        add_person(out, ranking.best[i].item, query);
    buf_add_char(out, ']');
    ranking_close(&ranking);
}
