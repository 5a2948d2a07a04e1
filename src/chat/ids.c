#include "chat/ids.h"

#include "base/ascii.h"
#include "base/crypto.h"
#include "base/limits.h"
#include "base/little_endian.h"

static bool is_dash_place(size_t place)
{
    return place == 8 || place == 13 || place == 18 || place == 23;
}

bool command_id_parse(struct command_id *id, struct slice text)
{
    if (text.len != COMMAND_ID_TEXT) return false;
    size_t digits = 0;
    for (size_t place = 0; place < COMMAND_ID_TEXT; place++) {
        if (is_dash_place(place)) {
            if (text.at[place] != '-') return false;
            continue;
        }
        int digit = ascii_hex_digit(text.at[place]);
        if (digit < 0) return false;
        uint8_t before = digits % 2 == 0 ? 0 : id->bytes[digits / 2];
        id->bytes[digits / 2] = (uint8_t)(before << 4 | digit);
        digits++;
    }
    return true;
}

/* The first bytes of an own id. One in 2^32 random UUIDs begins like this. */
static const uint8_t own_mark[4] = "own";

static bool is_own(const struct command_id *id)
{
    return memcmp(id->bytes, own_mark, sizeof own_mark) == 0;
}

/* The first 16 bytes of SHA-256. `kind` differs for each purpose, and so does the hash. */
static void short_hash(uint8_t out[16], struct slice kind, struct slice text)
{
    uint8_t whole[SHA256_SIZE];
    struct slice parts[2] = {kind, text};
    crypto_sha256(whole, parts, 2);
    memcpy(out, whole, 16);
}

bool command_id_from(struct command_id *id, struct slice text)
{
    if (text.len == 0 || text.len > COMMAND_KEY_MAX) return false;
    if (command_id_parse(id, text) && !is_own(id)) return true;
    short_hash(id->bytes, slice_of("livetea command\n"), text);
    return true;
}

void command_id_own(struct command_id *own, const struct command_id *first,
                    const struct sender_id *sender, struct slice room)
{
    uint8_t whole[SHA256_SIZE];
    const struct slice parts[] = {slice_of("livetea own command\n"),
                                  slice_make((const char *)first->bytes, sizeof first->bytes),
                                  slice_make((const char *)sender->bytes, sizeof sender->bytes),
                                  room};
    crypto_sha256(whole, parts, sizeof parts / sizeof parts[0]);
    memcpy(own->bytes, whole, sizeof own->bytes);
    memcpy(own->bytes, own_mark, sizeof own_mark);
}

void command_id_make(struct command_id *id, int64_t wall_ms, const uint8_t random[10])
{
    uint64_t ms = (uint64_t)wall_ms;
    for (size_t i = 0; i < 6; i++)
        id->bytes[i] = (uint8_t)(ms >> (40 - 8 * i));
    memcpy(id->bytes + 6, random, 10);
    id->bytes[6] = (uint8_t)((id->bytes[6] & 0x0f) | 0x70); /* version 7 */
    id->bytes[8] = (uint8_t)((id->bytes[8] & 0x3f) | 0x80); /* the variant of RFC 9562 */
}

/* It begins with the time, as other ids do, so the store can append to its index. */
void command_id_of_slack(struct command_id *id, struct slice channel, int64_t at_us, uint64_t twin,
                         uint64_t part)
{
    char numbers[24];
    uint8_t sum[SHA256_SIZE];
    little_store(numbers, (uint64_t)at_us, 8);
    little_store(numbers + 8, twin, 8);
    little_store(numbers + 16, part, 8);
    const struct slice parts[] = {SLICE("livetea slack\n"), slice_make(numbers, sizeof numbers),
                                  channel};
    crypto_sha256(sum, parts, sizeof parts / sizeof parts[0]);
    command_id_make(id, at_us / 1000, sum);
}

void command_id_text(char out[COMMAND_ID_TEXT], const struct command_id *id)
{
    size_t place = 0;
    for (size_t i = 0; i < sizeof id->bytes; i++) {
        if (is_dash_place(place)) out[place++] = '-';
        ascii_write_hex(out + place, &id->bytes[i], 1);
        place += 2;
    }
}

void sender_id_of_bot(struct sender_id *id, struct slice name)
{
    short_hash(id->bytes, slice_of("livetea program\n"), name);
}

void sender_id_of_session(struct sender_id *id, struct slice session)
{
    short_hash(id->bytes, slice_of("livetea session\n"), session);
}

void sender_id_of_api(struct sender_id *id, struct slice name)
{
    short_hash(id->bytes, slice_of("livetea api sender\n"), name);
}

void sender_id_of_webhook(struct sender_id *id, struct slice name)
{
    short_hash(id->bytes, slice_of("livetea hook\n"), name);
}

/* One message or rendering needs the same id many times, so each thread remembers its last. */
struct room_id room_id_of(struct slice room)
{
    static _Thread_local struct {
        char room[ROOM_MAX];
        size_t len; /* 0 = none yet */
        struct room_id id;
    } last;
    if (last.len > 0 && slice_equal(room, slice_make(last.room, last.len))) return last.id;
    struct room_id id;
    if (!slice_starts(room, slice_of("~")) || !slice_to_bytes(slice_skip(room, 1), &id, sizeof id))
        short_hash(id.bytes, slice_of("livetea room\n"), room);
    if (room.len == 0 || room.len > sizeof last.room) return id;
    memcpy(last.room, room.at, room.len);
    last.len = room.len;
    last.id = id;
    return id;
}

void room_id_of_direct(struct room_id *id, const struct sender_id *people, size_t count)
{
    short_hash(id->bytes, slice_of("livetea direct\n"), slice_make(people, count * sizeof *people));
}

struct room_key room_key_of(struct slice room)
{
    struct room_id id = room_id_of(room);
    return room_key_of_id(&id);
}

uint64_t ip_number(struct slice address)
{
    uint8_t hash[16];
    short_hash(hash, slice_of("livetea address\n"), address);
    return little_load(hash, 6) >> 1;
}
