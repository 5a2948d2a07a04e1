#include "chat/accounts/accounts.h"

#include "base/ascii.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "base/text.h"
#include "chat/accounts/all_accounts.h"
#include "chat/accounts/lookalike_counts.h"
#include "chat/accounts/name_index.h"
#include "chat/id_search.h"
#include "chat/markup/names.h"
#include "chat/messages/changes.h"
#include "chat/messages/fallback_names.h"
#include "chat/permissions.h"

/* The ways to mention somebody, the weakest first. */
enum { BY_FIRST_NAME, BY_JOINED_NAME, BY_NAME, BY_FORMER_LOGIN, BY_LOGIN, CALLS };

struct entry {           /* has what searches compare, so that they need not read the accounts */
    struct sender_id id; /* first, for id_compare */
    uint64_t login_look, former_look, name_look; /* look_of; 0 = it has no such name that counts */
    uint64_t calls[CALLS];  /* name_hash of each way to mention it; 0 unless it is active */
    uint64_t folded[CALLS]; /* `calls` after name_fold */
    uint64_t stem;          /* the folded hash of its name's second name_end, or 0 */
    uint64_t slack_hash;    /* of its id in Slack, which may be empty */
    struct shared *account;
    bool is_active_bot;
};

struct room_size {
    struct room_id room; /* first, for id_compare */
    uint32_t members;    /* above 0 */
    uint32_t people;     /* among the members; the others are bots */
    uint32_t guests;     /* among the members */
    uint32_t managers;   /* members with MEMBERSHIP_MANAGER */
};

struct accounts {
    atomic_uint references;
    struct name_index *index;          /* borrowed; usually NULL */
    const struct account *of_operator; /* one of the entries, or NULL */
    struct room_size *rooms;           /* sorted by room; owned */
    size_t rooms_count;
    struct shared *looks; /* lookalike_counts.h: the public_looks of all entries */
    size_t count, size;
    /* The indexes of the entries, sorted by id; owned. A new account moves only these, because
     * moving the entries would slow down the replay of a large team's history. */
    uint32_t *order;
    struct entry entries[];
};

static inline const struct entry *entry_at(const struct accounts *accounts, size_t place)
{
    return &accounts->entries[accounts->order[place]];
}

/* ---- names that look alike ---- */

/* Letters and digits that look like another one in some font, after text_fold has made them
 * small. */
static const struct {
    uint32_t point;
    char looks_like;
} lookalikes[] = {{U'i', 'l'}, {U'1', 'l'}, {U'|', 'l'}, {U'ı', 'l'}, {U'і', 'l'}, {U'ӏ', 'l'},
                  {U'ι', 'l'}, {U'0', 'o'}, {U'о', 'o'}, {U'ο', 'o'}, {U'а', 'a'}, {U'α', 'a'},
                  {U'в', 'b'}, {U'β', 'b'}, {U'с', 'c'}, {U'ԁ', 'd'}, {U'е', 'e'}, {U'ε', 'e'},
                  {U'һ', 'h'}, {U'н', 'h'}, {U'η', 'h'}, {U'ј', 'j'}, {U'к', 'k'}, {U'κ', 'k'},
                  {U'м', 'm'}, {U'μ', 'm'}, {U'ν', 'v'}, {U'р', 'p'}, {U'ρ', 'p'}, {U'ѕ', 's'},
                  {U'т', 't'}, {U'τ', 't'}, {U'υ', 'u'}, {U'х', 'x'}, {U'χ', 'x'}, {U'у', 'y'},
                  {U'γ', 'y'}, {U'ζ', 'z'}};

static void add_look(struct buf *out, uint32_t point, struct slice letter)
{
    for (size_t i = 0; i < sizeof lookalikes / sizeof *lookalikes; i++) {
        if (lookalikes[i].point != point) continue;
        buf_add_char(out, lookalikes[i].looks_like);
        return;
    }
    buf_add(out, letter);
}

static uint64_t look_of(struct slice name)
{
    LOCAL_BUF(folded, NAME_FOLDED_MAX);
    LOCAL_BUF(look, NAME_FOLDED_MAX);
    text_fold(&folded, name);
    struct slice rest = buf_slice(&folded);
    while (rest.len > 0) {
        struct slice letter = rest;
        uint32_t point = text_next(&rest);
        add_look(&look, point, slice_first(letter, letter.len - rest.len));
    }
    return hash_fnv1a(buf_slice(&look));
}

/* ---- changing the table ---- */

struct accounts *accounts_ref(struct accounts *accounts)
{
    if (accounts != NULL) atomic_fetch_add(&accounts->references, 1);
    return accounts;
}

void accounts_unref(struct accounts *accounts)
{
    if (accounts == NULL || atomic_fetch_sub(&accounts->references, 1) > 1) return;
    for (size_t i = 0; i < accounts->count; i++)
        shared_unref(entry_at(accounts, i)->account);
    mem_free(accounts->order);
    mem_free(accounts->rooms);
    shared_unref(accounts->looks);
    mem_free(accounts);
}

static struct accounts *accounts_new(size_t size)
{
    struct accounts *accounts = mem_new(sizeof *accounts + size * sizeof(struct entry));
    atomic_init(&accounts->references, 1);
    accounts->size = size;
    accounts->order = mem_new_array(size + 1, sizeof *accounts->order);
    return accounts;
}

/* Returns a table that nobody else has, with room for another account. Releases the given one. */
static struct accounts *make_writable(struct accounts *accounts)
{
    size_t count = accounts_count(accounts);
    if (accounts != NULL && count < accounts->size && atomic_load(&accounts->references) == 1)
        return accounts;
    struct accounts *copy = accounts_new(count + count / 8 + 4);
    copy->of_operator = accounts_operator(accounts);
    if (accounts != NULL && accounts->looks != NULL) copy->looks = shared_ref(accounts->looks);
    if (accounts != NULL && accounts->rooms_count > 0) {
        copy->rooms_count = accounts->rooms_count;
        copy->rooms = mem_copy(accounts->rooms, copy->rooms_count * sizeof *copy->rooms);
    }
    for (; copy->count < count; copy->count++) {
        copy->entries[copy->count] = *entry_at(accounts, copy->count);
        copy->order[copy->count] = (uint32_t)copy->count;
        shared_ref(copy->entries[copy->count].account);
    }
    if (accounts != NULL) copy->index = accounts->index;
    accounts_unref(accounts);
    return copy;
}

/* Sets `place` to that of the first account whose id is not lower. Returns true if it is equal. */
static bool find_place(const struct accounts *accounts, const struct sender_id *id, size_t *place)
{
    *place =
        id_place(id, accounts->entries, accounts->order, accounts->count, sizeof(struct entry));
    return *place < accounts->count && sender_id_equal(id, &entry_at(accounts, *place)->id);
}

static const struct entry *find_entry(const struct accounts *accounts, const struct sender_id *id)
{
    size_t place;
    return accounts != NULL && find_place(accounts, id, &place) ? entry_at(accounts, place) : NULL;
}

/* Sets `place` to that of the first room whose id is not lower. Returns true if it is this one. */
static bool find_size(const struct accounts *accounts, const struct room_id *room, size_t *place)
{
    size_t count = accounts->rooms_count;
    *place = sorted_place(room, accounts->rooms, count, sizeof *accounts->rooms, id_compare);
    return *place < count && id_compare(&accounts->rooms[*place].room, room) == 0;
}

static void count_member(struct room_size *size, const struct account *account,
                         const struct membership *membership, bool is_in)
{
    size->members = is_in ? size->members + 1 : size->members - 1;
    if (account_is_person(account)) size->people = is_in ? size->people + 1 : size->people - 1;
    if (account_is_guest(account)) size->guests = is_in ? size->guests + 1 : size->guests - 1;
    if ((membership->flags & MEMBERSHIP_MANAGER) != 0)
        size->managers = is_in ? size->managers + 1 : size->managers - 1;
}

/* Counts the account into its rooms, or out of them. */
static void count_rooms(struct accounts *table, const struct account *account, bool is_in)
{
    for (size_t i = 0, place; account->is_active && i < account->memberships_count; i++) {
        const struct membership *membership = &account->memberships[i];
        if ((membership->flags & MEMBERSHIP_DIRECT) != 0) continue;
        bool is_new = !find_size(table, &membership->room, &place);
        if (is_new)
            table->rooms = mem_grow(table->rooms, (table->rooms_count + 1) * sizeof *table->rooms);
        struct room_size *size = &table->rooms[place];
        if (is_new) {
            memmove(size + 1, size, (table->rooms_count++ - place) * sizeof *size);
            *size = (struct room_size){.room = membership->room};
        }
        count_member(size, account, membership, is_in);
        if (size->members == 0)
            memmove(size, size + 1, (--table->rooms_count - place) * sizeof *size);
    }
}

static void set_calls(uint64_t calls[CALLS], struct slice name)
{
    uint64_t ways[NAME_WAYS];
    name_ways(ways, name, slice_of(""));
    calls[BY_NAME] = ways[0];
    calls[BY_FIRST_NAME] = ways[1];
    calls[BY_JOINED_NAME] = ways[2];
}

static void fill_entry(struct entry *entry, struct shared *bytes)
{
    assert(bytes != NULL);
    const struct account *account = account_of(bytes);
    *entry = (struct entry){.id = account->id,
                            .slack_hash = hash_fnv1a(slice_from(account->slack_id)),
                            .account = bytes,
                            .is_active_bot = account->role == ROLE_BOT && account->is_active};
    if (account->role == ROLE_OPERATOR) entry->login_look = look_of(account_name(account));
    if (account->login[0] == '\0' || !(account_is_person(account) || account->is_active)) return;
    entry->login_look = look_of(slice_from(account->login));
    entry->name_look = look_of(account_name(account));
    struct slice former = slice_from(account->former_login);
    if (former.len > 0) entry->former_look = look_of(former);
    if (account->is_active) entry->calls[BY_LOGIN] = name_hash(slice_from(account->login));
    entry->folded[BY_LOGIN] = entry->calls[BY_LOGIN];
    if (!account_is_person(account) || !account->is_active) return;
    if (former.len > 0) entry->calls[BY_FORMER_LOGIN] = name_hash(former);
    entry->folded[BY_FORMER_LOGIN] = entry->calls[BY_FORMER_LOGIN];
    struct name_end ends[NAME_CODE_POINTS_MAX];
    LOCAL_BUF(folded, NAME_FOLDED_MAX);
    name_fold(&folded, account_name(account));
    set_calls(entry->calls, account_name(account));
    set_calls(entry->folded, buf_slice(&folded));
    if (names_ends(ends, account_name(account)) > 1) entry->stem = ends[1].folded;
}

struct looks {
    uint64_t name, login; /* 0 = none */
};

/* The looks that make others twins. An account counts once, even if its two names look alike. */
static struct looks public_looks(const struct entry *entry)
{
    if (account_is_guest(account_of(entry->account))) return (struct looks){0, 0};
    return (struct looks){entry->name_look,
                          entry->login_look == entry->name_look ? 0 : entry->login_look};
}

static void replace_look(struct accounts *table, uint64_t before, uint64_t after)
{
    if (before == after) return;
    lookalike_counts_remove(&table->looks, before);
    lookalike_counts_add(&table->looks, after);
}

void accounts_put(struct accounts **accounts, struct shared *bytes)
{
    const struct account *account = account_of(bytes);
    struct accounts *table = *accounts = make_writable(*accounts);
    size_t place;
    bool is_known = find_place(table, &account->id, &place);
    uint32_t *index = &table->order[place];
    if (!is_known) {
        memmove(index + 1, index, (table->count - place) * sizeof *index);
        *index = (uint32_t)table->count++;
    }
    struct entry *entry = &table->entries[*index];
    struct looks before = {0, 0};
    count_rooms(table, account, true);
    if (is_known) {
        before = public_looks(entry);
        count_rooms(table, account_of(entry->account), false);
        shared_unref(entry->account);
    }
    fill_entry(entry, bytes);
    struct looks after = public_looks(entry);
    replace_look(table, before.name, after.name);
    replace_look(table, before.login, after.login);
    if (account->role == ROLE_OPERATOR) table->of_operator = account;
}

struct account_erasures accounts_apply(struct accounts **accounts, const struct event *event)
{
    struct account_erasures erasures = {.needs_wipe = false};
    struct id_list subjects;
    for (size_t place = 0; accounts_next_subjects(*accounts, event, &place, &subjects);) {
        for (size_t i = 0; i < subjects.count; i++) {
            const struct sender_id *id = &subjects.ids[i];
            struct shared *after =
                account_apply(accounts_find(*accounts, id), id, event, &erasures);
            if (after != NULL) accounts_put(accounts, after);
            if (after != NULL && is_account_kind(event->kind)) accounts_add_to_index(*accounts, id);
        }
    }
    return erasures;
}

static bool has_room(const struct account *account, const struct room_id *room)
{
    for (size_t i = 0; i < account->grants_count; i++)
        if (grant_lists_rooms(&account->grants[i]) && grant_opens(&account->grants[i], room))
            return true;
    return account_membership(account, room) != NULL;
}

bool accounts_next_subjects(const struct accounts *accounts, const struct event *event,
                            size_t *place, struct id_list *ids)
{
    bool is_for_all =
        event->kind == EVENT_TIME_SET_BACK ||
        (event->kind == EVENT_SIGN_IN_RULE_SET && event->version >= FORMAT_GUARDED_RULE);
    if (!is_for_all && event->kind != EVENT_ROOM_DELETED) {
        if (*place == 0) account_subjects(ids, event);
        return (*place)++ == 0;
    }
    struct room_id room = room_id_of(event->room);
    for (ids->count = 0; *place < accounts_count(accounts) && ids->count < ID_LIST_MAX; ++*place) {
        const struct account *account = accounts_at(accounts, *place);
        if (is_for_all || has_room(account, &room)) id_list_put(ids, &account->id);
    }
    return ids->count > 0;
}

struct accounts *accounts_of_list(struct slice list)
{
    /* A list without bots is not NULL, so that accounts_allow rejects the bots that it had. */
    struct accounts *accounts = list.len == 0 ? NULL : accounts_new(0);
    for (size_t i = 0; i < bots_count(list); i++) {
        struct bot bot = bots_at(list, i);
        struct shared *bytes = shared_new(sizeof(struct account) + sizeof(struct credential));
        struct account *account = (void *)bytes->bytes;
        *account = (struct account){.role = ROLE_BOT,
                                    .is_active = true,
                                    .created_ms = bot.created_ms,
                                    .credentials_count = 1};
        sender_id_of_bot(&account->id, bot.name);
        memcpy(account->login, bot.name.at, bot.name.len);
        account->credentials[0] =
            (struct credential){.kind = CREDENTIAL_TOKEN, .ends_ms = AT_MS_MAX};
        memcpy(account->credentials[0].digest, bot.token, sizeof bot.token);
        accounts_put(&accounts, bytes);
    }
    return accounts;
}

/* ---- the index ---- */

void accounts_add_to_index(const struct accounts *accounts, const struct sender_id *id)
{
    if (accounts->index == NULL) return;
    const struct entry *entry = find_entry(accounts, id);
    assert(entry != NULL);
    uint64_t hashes[4 + 2 * CALLS] = {entry->login_look, entry->former_look, entry->name_look,
                                      entry->slack_hash};
    memcpy(hashes + 4, entry->calls, sizeof entry->calls);
    memcpy(hashes + 4 + CALLS, entry->folded, sizeof entry->folded);
    for (size_t i = 0; i < sizeof hashes / sizeof *hashes; i++)
        if (hashes[i] != 0) name_index_add(accounts->index, hashes[i], id);
}

void accounts_use_index(struct accounts **accounts, struct name_index *index)
{
    struct accounts *table = *accounts = make_writable(*accounts);
    table->index = index;
    for (size_t i = 0; i < table->count; i++)
        accounts_add_to_index(table, &entry_at(table, i)->id);
}

struct candidates { /* the entries that may have one of these hashes; without an index, all */
    const uint64_t *hashes;
    size_t count, place;
};

static const struct entry *next_in_index(const struct accounts *accounts, struct candidates *rest)
{
    for (; rest->count > 0; rest->hashes++, rest->count--, rest->place = 0) {
        const struct sender_id *id;
        while ((id = name_index_at(accounts->index, *rest->hashes, rest->place++)) != NULL) {
            const struct entry *entry = find_entry(accounts, id); /* only a copy may have it */
            if (entry != NULL) return entry;
        }
    }
    return NULL;
}

static inline const struct entry *next_entry(const struct accounts *accounts,
                                             struct candidates *rest)
{
    if (accounts != NULL && accounts->index != NULL) return next_in_index(accounts, rest);
    return rest->place < accounts_count(accounts) ? entry_at(accounts, rest->place++) : NULL;
}

/* ---- reading the table ---- */

const struct account *accounts_operator(const struct accounts *accounts)
{
    return accounts == NULL ? NULL : accounts->of_operator;
}

bool accounts_enabled(const struct accounts *accounts)
{
    return accounts_operator(accounts) != NULL;
}

size_t accounts_count(const struct accounts *accounts)
{
    return accounts == NULL ? 0 : accounts->count;
}

const struct account *accounts_at(const struct accounts *accounts, size_t place)
{
    return account_of(entry_at(accounts, place)->account);
}

size_t accounts_count_bots(const struct accounts *accounts)
{
    size_t count = 0;
    for (size_t i = 0; i < accounts_count(accounts); i++)
        count += entry_at(accounts, i)->is_active_bot;
    return count;
}

size_t accounts_count_members(const struct accounts *accounts, const struct room_id *room)
{
    size_t place;
    return accounts != NULL && find_size(accounts, room, &place) ? accounts->rooms[place].members
                                                                 : 0;
}

size_t accounts_count_people(const struct accounts *accounts, const struct room_id *room)
{
    size_t at;
    return accounts != NULL && find_size(accounts, room, &at) ? accounts->rooms[at].people : 0;
}

size_t accounts_count_guests(const struct accounts *accounts, const struct room_id *room)
{
    size_t at;
    return accounts != NULL && find_size(accounts, room, &at) ? accounts->rooms[at].guests : 0;
}

size_t accounts_count_managers(const struct accounts *accounts, const struct room_id *room)
{
    size_t at;
    return accounts != NULL && find_size(accounts, room, &at) ? accounts->rooms[at].managers : 0;
}

bool accounts_changed(struct id_list *ids, const struct accounts *before,
                      const struct accounts *after)
{
    size_t place = 0, count = accounts_count(before);
    ids->count = 0;
    for (size_t i = 0; i < accounts_count(after); i++) {
        const struct entry *entry = entry_at(after, i);
        const struct entry *old = place < count ? entry_at(before, place) : NULL;
        if (old != NULL && sender_id_equal(&old->id, &entry->id)) place++;
        if ((old == NULL || old->account != entry->account) && !id_list_put(ids, &entry->id))
            return false;
    }
    return place == count;
}

const struct account *accounts_find(const struct accounts *accounts, const struct sender_id *id)
{
    const struct entry *entry = find_entry(accounts, id);
    return entry == NULL ? NULL : account_of(entry->account);
}

const struct account *accounts_find_login(const struct accounts *accounts, struct slice login)
{
    const struct account *account =
        login_is_valid(login) ? accounts_find_name(accounts, login) : NULL;
    return account_is_person(account) && slice_is(login, account->login) ? account : NULL;
}

const struct account *accounts_find_identity(const struct accounts *accounts, struct slice identity)
{
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (account != NULL && account->has_identity && slice_is(identity, account->proof))
            return account;
    }
    return NULL;
}

const struct account *accounts_find_slack(const struct accounts *accounts, struct slice id)
{
    uint64_t hash = hash_fnv1a(id);
    struct candidates rest = {.hashes = &hash, .count = 1};
    for (const struct entry *entry; id.len > 0 && (entry = next_entry(accounts, &rest)) != NULL;) {
        if (entry->slack_hash == hash && slice_is(id, account_of(entry->account)->slack_id))
            return account_of(entry->account);
    }
    return NULL;
}

const struct account *accounts_find_email(const struct accounts *accounts, struct slice email)
{
    const struct account *found = NULL;
    for (size_t i = 0; email.len > 0 && i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (account == NULL || !ascii_is(email, account->email)) continue;
        if (found != NULL) return NULL;
        found = account;
    }
    return found;
}

const struct account *accounts_find_address(const struct accounts *accounts, struct slice address)
{
    for (size_t i = 0; address.len > 0 && i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (account != NULL && slice_is(address, account->address)) return account;
    }
    return NULL;
}

const struct account *accounts_find_bot(const struct accounts *accounts,
                                        const uint8_t digest[SHA256_SIZE])
{
    const struct account *found = NULL;
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        if (!entry_at(accounts, i)->is_active_bot) continue;
        const struct credential *token = account_first(accounts_at(accounts, i), CREDENTIAL_TOKEN);
        if (token != NULL && crypto_equal(token->digest, digest, SHA256_SIZE))
            found = accounts_at(accounts, i);
    }
    return found;
}

const struct account *accounts_find_name(const struct accounts *accounts, struct slice name)
{
    if (accounts_count(accounts) == 0) return NULL;
    uint64_t look = look_of(name);
    struct candidates rest = {.hashes = &look, .count = 1};
    for (const struct entry *entry; (entry = next_entry(accounts, &rest)) != NULL;)
        if (entry->login_look == look || entry->former_look == look)
            return account_of(entry->account);
    return NULL;
}

/* permissions.h declares it. It is here because permissions.c calls this file. */
bool reader_sees_person(const struct account *reader, const struct account *person)
{
    if (person == NULL) return false;
    if (!account_is_guest(reader) || sender_id_equal(&reader->id, &person->id)) return true;
    /* Going through the shorter list keeps a guest with thousands of conversations cheap. */
    bool has_fewer = reader->memberships_count < person->memberships_count;
    const struct account *few = has_fewer ? reader : person, *many = has_fewer ? person : reader;
    for (size_t i = 0; i < few->memberships_count; i++)
        if (!few->memberships[i].is_parted &&
            account_membership(many, &few->memberships[i].room) != NULL)
            return true;
    return false;
}

const struct account *accounts_next(const struct accounts *accounts, const struct account *reader,
                                    const struct room_id *room, size_t *place)
{
    while (*place < accounts_count(accounts)) {
        const struct account *account = accounts_at(accounts, (*place)++);
        if (room != NULL && account_membership(account, room) == NULL) continue;
        if (reader_sees_person(reader, account)) return account;
    }
    return NULL;
}

const struct account *accounts_find_alike(const struct accounts *accounts,
                                          const struct account *reader, struct slice name)
{
    const struct account *alike = accounts_find_name(accounts, name);
    return reader_sees_person(reader, alike) ? alike : NULL;
}

const struct account *accounts_find_exact(const struct accounts *accounts,
                                          const struct account *reader, struct slice login)
{
    if (login.len == 0 || login.len > LOGIN_MAX || !text_valid(login)) return NULL;
    const struct account *alike = accounts_find_alike(accounts, reader, login);
    return alike != NULL && slice_is(login, alike->login) ? alike : NULL;
}

const struct account *accounts_find_former(const struct accounts *accounts,
                                           const struct account *reader, struct slice login)
{
    const struct account *alike =
        login_is_valid(login) ? accounts_find_alike(accounts, reader, login) : NULL;
    return alike != NULL && slice_is(login, alike->former_login) ? alike : NULL;
}

static const struct account *find_only(const struct accounts *accounts,
                                       const struct account *reader, size_t call, uint64_t hash)
{
    const struct account *found = NULL;
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        if (entry_at(accounts, i)->calls[call] != hash) continue;
        if (!reader_sees_person(reader, accounts_at(accounts, i))) continue;
        if (found != NULL) return NULL;
        found = accounts_at(accounts, i);
    }
    return found;
}

const struct account *accounts_find_named(const struct accounts *accounts,
                                          const struct account *reader, uint64_t hash)
{
    return find_only(accounts, reader, BY_NAME, hash);
}

size_t accounts_count_named(const struct accounts *accounts, uint64_t hash)
{
    size_t count = 0;
    for (size_t i = 0; i < accounts_count(accounts); i++)
        count += entry_at(accounts, i)->calls[BY_NAME] == hash;
    return count;
}

const struct account *accounts_find_by_login(const struct accounts *accounts,
                                             const struct account *reader, uint64_t hash)
{
    const struct account *found = find_only(accounts, reader, BY_LOGIN, hash);
    return found != NULL ? found : find_only(accounts, reader, BY_FORMER_LOGIN, hash);
}

enum { SIEVE_SIZE = 2048, GRADES = 1 + CALLS /* a folded match, then each exact call */ };

/* Returns the length of the longest end that names the entry, times GRADES, plus its grade. */
static size_t rank_of(const struct entry *entry, const struct name_end *ends, size_t count,
                      const bool sieve[SIEVE_SIZE])
{
    size_t rank = 0;
    for (size_t call = 0; call < CALLS; call++) {
        uint64_t exact = entry->calls[call], folded = entry->folded[call];
        if (!sieve[exact % SIEVE_SIZE] && !sieve[folded % SIEVE_SIZE]) continue;
        size_t found = 0;
        for (size_t i = 0; i < count; i++) {
            if (ends[i].hash == exact) found = ends[i].len * GRADES + 1 + call;
            /* Later ends with this folded hash only add invisible characters. */
            if (found == 0 && folded != 0 && ends[i].folded == folded) found = ends[i].len * GRADES;
        }
        if (found > rank) rank = found;
    }
    return rank;
}

size_t accounts_find_called(const struct accounts *accounts, const struct account *reader,
                            const struct name_end *ends, size_t count, const struct room_id *room,
                            const struct account **person)
{
    bool sieve[SIEVE_SIZE] = {false}; /* spares most entries the comparison with each end */
    size_t best = 0;
    uint64_t hashes[2 * NAME_CODE_POINTS_MAX];
    struct candidates rest = {.hashes = hashes, .count = 2 * count};
    *person = NULL;
    for (size_t i = 0; i < count; i++) {
        sieve[ends[i].hash % SIEVE_SIZE] = sieve[ends[i].folded % SIEVE_SIZE] = true;
        hashes[2 * i] = ends[i].hash;
        hashes[2 * i + 1] = ends[i].folded;
    }
    for (const struct entry *entry; (entry = next_entry(accounts, &rest)) != NULL;) {
        size_t rank = 2 * rank_of(entry, ends, count, sieve);
        if (rank == 0) continue;
        const struct account *account = account_of(entry->account);
        if (account_membership(account, room) != NULL) rank++;
        if (rank < best || account == *person || !reader_sees_person(reader, account)) continue;
        *person = rank > best ? account : NULL;
        best = rank;
    }
    return best / 2 / GRADES;
}

static bool name_begins(const struct account *person, const struct name_end *end)
{
    struct name_end own[NAME_CODE_POINTS_MAX];
    for (size_t i = names_ends(own, account_name(person)); i > 0; i--)
        if (own[i - 1].folded == end->folded) return true;
    return false;
}

bool accounts_has_other_named(const struct accounts *accounts, const struct account *reader,
                              const struct name_end *ends, size_t count,
                              const struct account *person, uint64_t number)
{
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        if (entry_at(accounts, i)->stem != ends[1].folded) continue;
        const struct account *other = accounts_at(accounts, i);
        assert(other != NULL);
        if (other->name_number < number && name_begins(other, &ends[count - 1]) &&
            reader_sees_person(reader, other))
            return !name_begins(person, &ends[count - 1]);
    }
    return false;
}

const struct account *accounts_find_namesake(const struct accounts *accounts,
                                             const struct account *reader, struct slice name,
                                             const struct account *except)
{
    uint64_t look = look_of(name);
    struct candidates rest = {.hashes = &look, .count = 1};
    for (const struct entry *entry; (entry = next_entry(accounts, &rest)) != NULL;) {
        if (entry->name_look != look) continue;
        const struct account *account = account_of(entry->account);
        if (account != except && account_is_person(account) && reader_sees_person(reader, account))
            return account;
    }
    return NULL;
}

bool accounts_allow(const struct accounts *accounts, struct slice name,
                    const struct sender_id *sender_id)
{
    struct sender_id own;
    if (accounts == NULL || name.len == 0) return true;
    sender_id_of_bot(&own, name);
    if (!sender_id_equal(&own, sender_id)) {
        const struct account *alike = accounts_find_name(accounts, name);
        return alike == NULL || alike->role != ROLE_BOT;
    }
    const struct account *account = accounts_find(accounts, sender_id);
    return account != NULL && account->is_active;
}

bool accounts_has_twin(const struct accounts *accounts, const struct sender_id *id)
{
    const struct entry *own = find_entry(accounts, id);
    if (own == NULL || own->name_look == 0) return false;
    if (account_is_guest(account_of(own->account))) return true;
    return lookalike_counts_get(accounts->looks, own->name_look) > 1;
}

bool accounts_sender_has_left(const struct accounts *accounts, const struct event *event)
{
    const struct account *account = accounts_find(accounts, &event->sender_id);
    if (!account_is_guest(account)) return false;
    struct room_id room = room_id_of(event->room);
    return account_membership(account, &room) == NULL;
}

struct author accounts_author(const struct accounts *accounts, const struct event *event)
{
    struct author author = {.name = event->sender, .id = event->sender_id};
    const struct account *account = accounts_find(accounts, &event->sender_id);
    if (account_is_person(account)) {
        author.login = slice_from(account->login);
        /* A message from before the account keeps the name that it was sent under. */
        if (author.name.len == 0 || account->is_erased) author.name = account_name(account);
    }
    if (author.name.len == 0) author.name = fallback_name(FALLBACK_UNKNOWN);
    return author;
}

static bool hides_sender(const struct accounts *accounts, const struct event *event)
{
    struct changes changes;
    if (!is_message(event) && !is_edit_kind(event->kind)) return false;
    if (!accounts_sender_has_left(accounts, event)) return false;
    return event->is_erased || (changes_read(&changes, event->changes) && changes.is_removed);
}

struct event accounts_shown_event(const struct accounts *accounts, const struct event *event)
{
    struct event shown = *event;
    if (hides_sender(accounts, event)) {
        shown.sender_id = sender_id_unknown();
        shown.sender = fallback_name(FALLBACK_FORMER);
    }
    return shown;
}

struct author accounts_shown_author(const struct accounts *accounts, const struct event *event)
{
    struct event shown = accounts_shown_event(accounts, event);
    return accounts_author(accounts, &shown);
}

struct event accounts_event_for(const struct accounts *accounts, const struct sender_id *reader,
                                const struct event *event)
{
    bool is_guest = account_is_guest(accounts_find(accounts, reader));
    return is_guest ? accounts_shown_event(accounts, event) : *event;
}

const uint8_t *accounts_push_key(const struct accounts *accounts)
{
    const struct account *account = accounts_operator(accounts);
    return account != NULL && account->has_push_key ? account->push_key : NULL;
}
