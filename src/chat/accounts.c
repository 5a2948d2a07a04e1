#include "chat/accounts.h"

#include <inttypes.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "base/text.h"

enum { FLAG_ACTIVE = 1, FLAG_TOKEN = 2 };
enum { AT_CREATED = 1, AT_TOKEN = 9, AT_NAME = AT_TOKEN + SHA256_SIZE };
enum { FOLDED_MAX = 32 * NAME_MAX_BYTES }; /* text_fold may turn one code point into 18 */

/* ---- one account ---- */

void account_encode(char out[ACCOUNT_STATE_SIZE], const struct account *account)
{
    out[0] = (char)((account->is_active ? FLAG_ACTIVE : 0) | (account->has_token ? FLAG_TOKEN : 0));
    little_store(out + AT_CREATED, (uint64_t)account->created_ms, 8);
    memcpy(out + AT_TOKEN, account->token, SHA256_SIZE);
    memcpy(out + AT_NAME, account->name, BOT_NAME_MAX);
}

void account_decode(struct account *account, const struct sender_id *id,
                    const char value[ACCOUNT_STATE_SIZE])
{
    *account = (struct account){.id = *id,
                                .is_active = (value[0] & FLAG_ACTIVE) != 0,
                                .has_token = (value[0] & FLAG_TOKEN) != 0,
                                .created_ms = (int64_t)little_load(value + AT_CREATED, 8)};
    memcpy(account->token, value + AT_TOKEN, SHA256_SIZE);
    memcpy(account->name, value + AT_NAME, BOT_NAME_MAX);
}

void account_created_add(struct buf *out, struct slice name, int64_t created_ms)
{
    buf_printf(out, "bot %" PRId64 " %.*s", created_ms, (int)name.len, name.at);
}

bool account_created_read(struct account *account, struct slice body)
{
    uint64_t ms = 0;
    if (!slice_is(slice_cut(&body, ' '), "bot") || !slice_to_u64(slice_cut(&body, ' '), &ms))
        return false;
    if (ms > AT_MS_MAX || body.len == 0 || body.len > BOT_NAME_MAX) return false;
    *account = (struct account){.is_active = true, .created_ms = (int64_t)ms};
    memcpy(account->name, body.at, body.len);
    return text_valid(body) && !text_has_controls(body);
}

void account_apply(struct account *account, const struct event *event)
{
    if (event->kind == EVENT_ACCOUNT_CREATED) {
        (void)account_created_read(account, event->body); /* chat_check_body has accepted it */
    } else {
        memset(account->token, 0, sizeof account->token);
        account->has_token = event->kind == EVENT_TOKEN_SET &&
                             slice_to_bytes(event->body, account->token, sizeof account->token);
    }
    if (event->kind == EVENT_ACCOUNT_DEACTIVATED) account->is_active = false;
    account->id = event->account;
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
    struct buf folded, look;
    buf_init(&folded, FOLDED_MAX);
    buf_init(&look, FOLDED_MAX);
    text_fold(&folded, name);
    struct slice rest = buf_slice(&folded);
    while (rest.len > 0) {
        struct slice letter = rest;
        uint32_t point = text_next(&rest);
        add_look(&look, point, slice_first(letter, letter.len - rest.len));
    }
    uint64_t hash = hash_fnv1a(buf_slice(&look));
    buf_close(&folded);
    buf_close(&look);
    return hash;
}

/* ---- the table ---- */

size_t accounts_count(const struct shared *accounts)
{
    return accounts == NULL ? 0 : accounts->len / sizeof(struct account);
}

const struct account *accounts_at(const struct shared *accounts, size_t place)
{
    return (const struct account *)(const void *)accounts->bytes + place;
}

size_t accounts_count_active(const struct shared *accounts)
{
    size_t count = 0;
    for (size_t i = 0; i < accounts_count(accounts); i++)
        count += accounts_at(accounts, i)->is_active;
    return count;
}

static size_t place_of(const struct shared *accounts, const struct sender_id *id)
{
    size_t place = 0;
    while (place < accounts_count(accounts) &&
           memcmp(&accounts_at(accounts, place)->id, id, sizeof *id) != 0)
        place++;
    return place;
}

void accounts_put(struct shared **accounts, const struct account *account)
{
    size_t count = accounts_count(*accounts), place = place_of(*accounts, &account->id);
    struct shared *copy = shared_new((place == count ? count + 1 : count) * sizeof *account);
    struct account *all = (void *)copy->bytes;
    if (count > 0) memcpy(all, (*accounts)->bytes, (*accounts)->len);
    all[place] = *account;
    all[place].look = look_of(slice_from(account->name));
    shared_unref(*accounts);
    *accounts = copy;
}

struct shared *accounts_of_list(struct slice list)
{
    /* A list without bots is not NULL, so that accounts_allow rejects the bots that it had. */
    struct shared *accounts = list.len == 0 ? NULL : shared_new(0);
    for (size_t i = 0; i < bots_count(list); i++) {
        struct bot bot = bots_at(list, i);
        struct account account = {
            .is_active = true, .has_token = true, .created_ms = bot.created_ms};
        sender_id_of_bot(&account.id, bot.name);
        memcpy(account.token, bot.token, sizeof account.token);
        memcpy(account.name, bot.name.at, bot.name.len);
        accounts_put(&accounts, &account);
    }
    return accounts;
}

enum chat_rejection accounts_judge(const struct shared *accounts, const struct command *command)
{
    const struct account *account = accounts_find(accounts, &command->account);
    bool is_active = account != NULL && account->is_active;
    if (!is_active && command->kind != EVENT_ACCOUNT_CREATED) return CHAT_NO_BOT;
    if (!is_active)
        return accounts_count_active(accounts) < BOTS_MAX ? CHAT_ACCEPTED : CHAT_BOTS_FULL;
    bool would_take_over = account->has_token && command->kind != EVENT_ACCOUNT_DEACTIVATED;
    return would_take_over ? CHAT_BOT_EXISTS : CHAT_ACCEPTED;
}

const struct account *accounts_find(const struct shared *accounts, const struct sender_id *id)
{
    size_t place = place_of(accounts, id);
    return place < accounts_count(accounts) ? accounts_at(accounts, place) : NULL;
}

const struct account *accounts_find_token(const struct shared *accounts,
                                          const uint8_t digest[SHA256_SIZE])
{
    const struct account *found = NULL;
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (crypto_equal(account->token, digest, SHA256_SIZE) && account->has_token &&
            account->is_active)
            found = account;
    }
    return found;
}

const struct account *accounts_find_name(const struct shared *accounts, struct slice name)
{
    if (accounts_count(accounts) == 0) return NULL;
    uint64_t look = look_of(name);
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (account->is_active && account->look == look) return account;
    }
    return NULL;
}

bool accounts_allow(const struct shared *accounts, struct slice name,
                    const struct sender_id *sender_id)
{
    struct sender_id own;
    if (accounts == NULL) return true;
    sender_id_of_bot(&own, name);
    if (memcmp(&own, sender_id, sizeof own) != 0) return accounts_find_name(accounts, name) == NULL;
    const struct account *account = accounts_find(accounts, sender_id);
    return account != NULL && account->is_active;
}
