#include "chat/accounts/bots.h"

#include <assert.h>

#include "base/checksum.h"
#include "base/limits.h"
#include "base/little_endian.h"
#include "base/text.h"
#include "base/wire.h"

enum { /* offsets */
       AT_COUNT = 8,
       AT_BOTS = 12,
       AT_TOKEN = BOT_NAME_MAX, /* in one bot */
       AT_CREATED = AT_TOKEN + SHA256_SIZE,
       CRC_SIZE = 4
};

static const char magic[AT_COUNT] = {'L', 'T', 'E', 'A', 'P', 'R', 'O', 'G'};
static const char token_prefix[] = "lvt_";
static const char read_token_prefix[] = "lvt_read_";

static_assert(AT_BOTS + CRC_SIZE == BOTS_SIZE_MIN, "a list without a bot");
static_assert(BOT_SIZE % 8 == 0 && BOTS_SIZE_MIN % 8 == 0,
              "raft's entries have a multiple of 8 bytes");
static_assert((int)BOT_NAME_MAX <= (int)NAME_MAX_BYTES, "a bot's name is a sender's");

/* ---- the list ---- */

static const char *record(struct slice list, size_t place)
{
    return list.at + AT_BOTS + place * BOT_SIZE;
}

static struct slice name_of(const char *record)
{
    return slice_make(record, slice_find(slice_make(record, BOT_NAME_MAX), '\0'));
}

static bool is_record(const char *record)
{
    struct slice name = name_of(record);
    for (size_t i = name.len; i < BOT_NAME_MAX; i++)
        if (record[i] != '\0') return false;
    return name.len > 0 && text_valid(name);
}

bool bots_valid(struct slice bytes)
{
    if (bytes.len < BOTS_SIZE_MIN || memcmp(bytes.at, magic, sizeof magic) != 0) return false;
    uint32_t count = little_load_u32(bytes.at + AT_COUNT);
    if (count > BOTS_MAX || bytes.len != BOTS_SIZE_MIN + (size_t)count * BOT_SIZE) return false;
    struct slice checked = slice_first(bytes, bytes.len - CRC_SIZE);
    if (little_load_u32(bytes.at + checked.len) != crc32c(checked)) return false;
    for (size_t i = 0; i < count; i++)
        if (!is_record(record(bytes, i))) return false;
    return true;
}

struct slice bots_prefix(struct slice bytes)
{
    if (bytes.len < BOTS_SIZE_MIN || memcmp(bytes.at, magic, sizeof magic) != 0)
        return slice_first(bytes, 0);
    return slice_first(bytes, BOTS_SIZE_MIN + bots_count(bytes) * BOT_SIZE);
}

size_t bots_count(struct slice list)
{
    return list.len == 0 ? 0 : little_load_u32(list.at + AT_COUNT);
}

struct bot bots_at(struct slice list, size_t place)
{
    const char *at = record(list, place);
    struct bot bot = {.name = name_of(at), .created_ms = (int64_t)little_load(at + AT_CREATED, 8)};
    memcpy(bot.token, at + AT_TOKEN, sizeof bot.token);
    return bot;
}

bool bots_name_valid(struct slice name)
{
    LOCAL_BUF(normal, NAME_MAX_BYTES);
    LOCAL_BUF(word, ROOM_MAX);
    return name.len <= BOT_NAME_MAX && slice_find(name, ' ') == name.len &&
           text_name(&normal, name) && slice_equal(buf_slice(&normal), name) &&
           text_room(&word, name);
}

/* ---- tokens ---- */

void bot_token_make(char out[BOT_READ_TOKEN_LEN + 1], bool may_read)
{
    uint8_t random[32];
    crypto_random(random, sizeof random);
    LOCAL_BUF(text, 2 * BOT_TOKEN_LEN); /* base64url is padded at first */
    buf_add(&text, slice_from(may_read ? read_token_prefix : token_prefix));
    crypto_add_base64url(&text, random, sizeof random);
    assert(text.len == (may_read ? BOT_READ_TOKEN_LEN : BOT_TOKEN_LEN));
    memcpy(out, text.at, text.len);
    out[text.len] = '\0';
    crypto_forget(text.at, text.len);
    crypto_forget(random, sizeof random);
}

struct slice bot_token_plain(struct slice token)
{
    if (!slice_take(&token, "xoxb-")) (void)slice_take(&token, "xapp-");
    return token;
}

void bot_token_digest(uint8_t out[SHA256_SIZE], struct slice token)
{
    token = bot_token_plain(token);
    crypto_sha256(out, &token, 1);
}

bool bot_token_is(struct slice text)
{
    return slice_starts(bot_token_plain(text), slice_from(token_prefix));
}

bool bot_token_may_read(struct slice token)
{
    /* The length decides, because the random part of another token may begin with "read_". */
    return bot_token_plain(token).len == BOT_READ_TOKEN_LEN;
}
