#include "chat/programs.h"

#include <assert.h>

#include "base/checksum.h"
#include "base/limits.h"
#include "base/little_endian.h"
#include "base/text.h"

enum { /* offsets */
       AT_COUNT = 8,
       AT_PROGRAMS = 12,
       AT_TOKEN = PROGRAM_NAME_MAX, /* in one program */
       AT_CREATED = AT_TOKEN + SHA256_SIZE,
       CRC_SIZE = 4
};

enum { FOLDED_MAX = 32 * NAME_MAX_BYTES }; /* text_fold may turn one code point into 18 */

static const char magic[AT_COUNT] = {'L', 'T', 'E', 'A', 'P', 'R', 'O', 'G'};
static const char token_prefix[] = "lvt_";
static const char read_token_prefix[] = "lvt_read_";

static_assert(AT_PROGRAMS + CRC_SIZE == PROGRAMS_SIZE_MIN, "a list without a program");
static_assert(PROGRAM_SIZE % 8 == 0 && PROGRAMS_SIZE_MIN % 8 == 0,
              "raft's entries have a multiple of 8 bytes");
static_assert((int)PROGRAM_NAME_MAX <= (int)NAME_MAX_BYTES, "a program's name is a sender's");

/* ---- the list ---- */

static const char *record(struct slice list, size_t place)
{
    return list.at + AT_PROGRAMS + place * PROGRAM_SIZE;
}

static struct slice name_of(const char *record)
{
    return slice_make(record, slice_find(slice_make(record, PROGRAM_NAME_MAX), '\0'));
}

static bool is_record(const char *record)
{
    struct slice name = name_of(record);
    for (size_t i = name.len; i < PROGRAM_NAME_MAX; i++)
        if (record[i] != '\0') return false;
    return name.len > 0 && text_valid(name);
}

bool programs_valid(struct slice bytes)
{
    if (bytes.len < PROGRAMS_SIZE_MIN || memcmp(bytes.at, magic, sizeof magic) != 0) return false;
    uint32_t count = little_load_u32(bytes.at + AT_COUNT);
    if (count > PROGRAMS_MAX || bytes.len != PROGRAMS_SIZE_MIN + (size_t)count * PROGRAM_SIZE)
        return false;
    struct slice checked = slice_first(bytes, bytes.len - CRC_SIZE);
    if (little_load_u32(bytes.at + checked.len) != crc32c(checked)) return false;
    for (size_t i = 0; i < count; i++)
        if (!is_record(record(bytes, i))) return false;
    return true;
}

size_t programs_count(struct slice list)
{
    return list.len == 0 ? 0 : little_load_u32(list.at + AT_COUNT);
}

struct program programs_at(struct slice list, size_t place)
{
    const char *at = record(list, place);
    struct program program = {.name = name_of(at),
                              .created_ms = (int64_t)little_load(at + AT_CREATED, 8)};
    memcpy(program.token, at + AT_TOKEN, sizeof program.token);
    return program;
}

/* ---- finding a program ---- */

bool programs_find(struct slice list, struct slice name, struct program *program)
{
    for (size_t i = 0; i < programs_count(list); i++) {
        if (!slice_equal(name_of(record(list, i)), name)) continue;
        if (program != NULL) *program = programs_at(list, i);
        return true;
    }
    return false;
}

bool programs_find_token(struct slice list, struct slice token, struct program *program)
{
    uint8_t digest[SHA256_SIZE];
    program_token_digest(digest, token);
    return programs_find_digest(list, digest, program);
}

bool programs_find_digest(struct slice list, const uint8_t digest[SHA256_SIZE],
                          struct program *program)
{
    bool is_found = false;
    for (size_t i = 0; i < programs_count(list); i++) {
        if (!crypto_equal(record(list, i) + AT_TOKEN, digest, SHA256_SIZE)) continue;
        *program = programs_at(list, i);
        is_found = true;
    }
    return is_found;
}

/* ---- changing the list ---- */

static void begin(struct buf *out)
{
    buf_append(out, magic, sizeof magic);
    buf_append(out, "\0\0\0\0", AT_PROGRAMS - AT_COUNT);
}

static void finish(struct buf *out, size_t start, size_t count)
{
    char checksum[CRC_SIZE];
    little_store(out->at + start + AT_COUNT, count, AT_PROGRAMS - AT_COUNT);
    little_store(checksum, crc32c(slice_skip(buf_slice(out), start)), CRC_SIZE);
    buf_append(out, checksum, CRC_SIZE);
}

void programs_add(struct buf *out, struct slice list, const struct program *program)
{
    char added[PROGRAM_SIZE] = {0};
    size_t count = programs_count(list), start = out->len;
    assert(count < PROGRAMS_MAX && program->name.len > 0 && program->name.len <= PROGRAM_NAME_MAX);
    memcpy(added, program->name.at, program->name.len);
    memcpy(added + AT_TOKEN, program->token, sizeof program->token);
    little_store(added + AT_CREATED, (uint64_t)program->created_ms, 8);
    begin(out);
    if (count > 0) buf_append(out, record(list, 0), count * PROGRAM_SIZE);
    buf_append(out, added, sizeof added);
    finish(out, start, count + 1);
}

void programs_remove(struct buf *out, struct slice list, struct slice name)
{
    size_t left = 0, start = out->len;
    begin(out);
    for (size_t i = 0; i < programs_count(list); i++) {
        if (slice_equal(name_of(record(list, i)), name)) continue;
        buf_append(out, record(list, i), PROGRAM_SIZE);
        left++;
    }
    finish(out, start, left);
}

bool programs_name_valid(struct slice name)
{
    struct buf normal, word;
    buf_init(&normal, NAME_MAX_BYTES);
    buf_init(&word, ROOM_MAX);
    bool is_name = name.len <= PROGRAM_NAME_MAX && slice_find(name, ' ') == name.len &&
                   text_name(&normal, name) && slice_equal(buf_slice(&normal), name) &&
                   text_room(&word, name);
    buf_close(&normal);
    buf_close(&word);
    return is_name;
}

/* ---- the list in use ---- */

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

void programs_use(struct programs *programs, struct slice list)
{
    shared_unref(programs->list);
    programs->list = list.len == 0 ? NULL : shared_copy(list);
    for (size_t i = 0; i < programs_count(list); i++)
        programs->looks[i] = look_of(name_of(record(list, i)));
}

bool programs_reserve(const struct programs *programs, struct slice name)
{
    size_t count = programs_count(programs_list(programs));
    if (count == 0) return false;
    uint64_t look = look_of(name);
    for (size_t i = 0; i < count; i++)
        if (programs->looks[i] == look) return true;
    return false;
}

bool programs_allow(const struct programs *programs, struct slice name,
                    const struct sender_id *sender_id)
{
    struct sender_id own;
    if (programs->list == NULL) return true;
    sender_id_of_program(&own, name);
    if (memcmp(&own, sender_id, sizeof own) != 0) return !programs_reserve(programs, name);
    return programs_find(programs_list(programs), name, NULL);
}

/* ---- tokens ---- */

void program_token_make(char out[PROGRAM_READ_TOKEN_LEN + 1], bool may_read)
{
    uint8_t random[32];
    struct buf text;
    crypto_random(random, sizeof random);
    buf_init(&text, 2 * PROGRAM_TOKEN_LEN); /* base64url is padded at first */
    buf_add(&text, slice_from(may_read ? read_token_prefix : token_prefix));
    crypto_add_base64url(&text, random, sizeof random);
    assert(text.len == (may_read ? PROGRAM_READ_TOKEN_LEN : PROGRAM_TOKEN_LEN));
    memcpy(out, text.at, text.len);
    out[text.len] = '\0';
    crypto_forget(text.at, text.len);
    crypto_forget(random, sizeof random);
    buf_close(&text);
}

void program_token_digest(uint8_t out[SHA256_SIZE], struct slice token)
{
    crypto_sha256(out, &token, 1);
}

bool program_token_is(struct slice text)
{
    return slice_starts(text, slice_from(token_prefix));
}

bool program_token_may_read(struct slice token)
{
    /* The length decides, because the random part of another token may begin with "read_". */
    return token.len == PROGRAM_READ_TOKEN_LEN;
}
