#include "chat/messages/deletions.h"

#include <inttypes.h>

#include "base/duration.h"
#include "base/little_endian.h"
#include "base/words.h"

/* ---- retention times ---- */

enum { DAY_S = 86400, RETENTION_DAYS_MAX = 36500 };

/* Minutes are left out, because people would take "6m" for six months. */
static const struct unit {
    char letter;
    uint32_t seconds;
} units[] = {{'d', DAY_S}, {'h', 3600}, {'s', 1}};

bool retention_read(uint32_t *seconds, struct slice text)
{
    uint64_t ms;
    *seconds = slice_is(text, "forever") ? RETENTION_FOREVER : RETENTION_DEFAULT;
    if (slice_is(text, "forever") || slice_is(text, "default")) return true;
    if (text.len > 11 || !duration_read(&ms, text, DURATION_D | DURATION_H | DURATION_S))
        return false;
    *seconds = (uint32_t)(ms / 1000);
    return ms > 0 && ms / 1000 <= (uint64_t)RETENTION_DAYS_MAX * DAY_S;
}

static const struct unit *unit_of(uint32_t seconds)
{
    const struct unit *unit = units;
    while (seconds % unit->seconds != 0)
        unit++;
    return unit;
}

void retention_add(struct buf *out, uint32_t seconds)
{
    const struct unit *unit = unit_of(seconds);
    if (seconds == RETENTION_DEFAULT || seconds == RETENTION_FOREVER)
        buf_add(out, slice_from(seconds == RETENTION_DEFAULT ? "default" : "forever"));
    else
        buf_printf(out, "%" PRIu32 "%c", seconds / unit->seconds, unit->letter);
}

void retention_add_words(struct buf *out, uint32_t seconds, uint8_t language)
{
    const struct unit *unit = unit_of(seconds);
    unsigned count = seconds / unit->seconds;
    if (seconds == RETENTION_DEFAULT || seconds == RETENTION_FOREVER)
        /* Translators: how long messages are kept, alone or as in "Messages are kept %s." */
        buf_add(out, slice_from(tr(language, "forever")));
    else if (unit->letter == 'd')
        /* Translators: how long messages are kept, like "forever". */
        buf_printf(out, trn(language, "for %u day", "for %u days", count), count);
    else if (unit->letter == 'h')
        /* Translators: how long messages are kept, like "forever". */
        buf_printf(out, trn(language, "for %u hour", "for %u hours", count), count);
    else
        /* Translators: how long messages are kept, like "forever". */
        buf_printf(out, trn(language, "for %u second", "for %u seconds", count), count);
}

uint32_t retention_in(uint32_t of_room, uint32_t of_chat)
{
    if (of_room != RETENTION_DEFAULT) return of_room;
    return of_chat == RETENTION_DEFAULT ? RETENTION_FOREVER : of_chat;
}

bool retention_is_over(uint32_t seconds, int64_t sent_ms, int64_t now_ms)
{
    return seconds != RETENTION_FOREVER && now_ms - sent_ms >= (int64_t)seconds * 1000;
}

/* ---- the state ---- */

bool deletions_end_purge(const struct deletions *deletions, struct slice body)
{
    uint64_t number;
    return deletions->purges_count > 0 && slice_to_u64(body, &number) &&
           number == deletions->purges[0].number;
}

void deletions_apply(struct deletions *deletions, const struct event *event)
{
    struct purge purge = {.number = event->number}, *purges = deletions->purges;
    if (event->kind == EVENT_MESSAGES_EXPIRED || event->kind == EVENT_ROOM_DELETED) {
        deletions->last_cut = event->number;
    } else if (event->kind != EVENT_PURGE_ENDED) {
        deletions->last_order = event->number;
    } else if (deletions_end_purge(deletions, event->body)) {
        memmove(purges, purges + 1, --deletions->purges_count * sizeof purge);
        purges[deletions->purges_count] = (struct purge){.number = 0};
    }
    if (event->kind == EVENT_RETENTION_SET)
        (void)retention_read(&deletions->retention_s, event->body);
    if (event->kind == EVENT_PURGE_BEGAN && deletions->purges_count < PURGES_MAX &&
        slice_to_bytes(event->body, &purge.sender_id, sizeof purge.sender_id))
        purges[deletions->purges_count++] = purge;
}

void deletions_encode(char out[DELETIONS_SIZE], const struct deletions *deletions)
{
    little_store(out, deletions->retention_s, 4);
    little_store(out + 4, deletions->purges_count, 4);
    little_store(out + 8, deletions->last_order, 8);
    little_store(out + 16, deletions->last_cut, 8);
    for (size_t i = 0; i < PURGES_MAX; i++) {
        memcpy(out + 24 + 24 * i, &deletions->purges[i].sender_id, 16);
        little_store(out + 40 + 24 * i, deletions->purges[i].number, 8);
    }
}

bool deletions_decode(struct deletions *deletions, const char bytes[DELETIONS_SIZE])
{
    deletions->retention_s = little_load_u32(bytes);
    deletions->purges_count = little_load_u32(bytes + 4);
    deletions->last_order = little_load(bytes + 8, 8);
    deletions->last_cut = little_load(bytes + 16, 8);
    for (size_t i = 0; i < PURGES_MAX; i++) {
        memcpy(&deletions->purges[i].sender_id, bytes + 24 + 24 * i, 16);
        deletions->purges[i].number = little_load(bytes + 40 + 24 * i, 8);
    }
    return deletions->purges_count <= PURGES_MAX;
}

/* ---- commands ---- */

bool expiry_read(struct slice body, uint64_t *seq, int64_t *sent_ms)
{
    uint64_t ms;
    if (!slice_to_u64(slice_cut(&body, ' '), seq) || !slice_to_u64(body, &ms)) return false;
    *sent_ms = (int64_t)ms;
    return *seq > 0 && ms <= (uint64_t)AT_MS_MAX;
}
