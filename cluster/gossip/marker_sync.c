#include "cluster/gossip/marker_sync.h"

#include "base/err.h"
#include "cluster/net/wire.h"

bool marker_sync_ask(struct marker_sync_peer *peer, const struct read_markers *markers,
                     uint64_t now_ms, struct buf *out)
{
    if (now_ms < peer->due_ms) return false;
    peer->due_ms = now_ms + MARKER_SYNC_RESPONSE_MS;
    wire_put_u32(out, peer->next);
    for (size_t i = peer->next; i < READ_BUCKETS; i++)
        wire_put_u64(out, markers->digests[i]);
    return true;
}

int marker_sync_respond(const struct read_markers *markers, struct slice question, struct buf *out)
{
    struct wire wire = wire_of(question);
    size_t next = wire_get_u32(&wire), start = out->len;
    if (wire.failed || next > READ_BUCKETS) return ERR_FORMAT;
    if (wire.rest.len < (READ_BUCKETS - next) * 8) return ERR_FORMAT;
    wire_put_u32(out, 0); /* `next`, known at the end */
    for (; next < READ_BUCKETS && out->len - start < READ_FRAME_MAX; next++)
        if (wire_get_u64(&wire) != markers->digests[next])
            buf_add(out, buf_slice(&markers->buckets[next]));
    little_store(out->at + start, next, 4);
    return 0;
}

int marker_sync_receive(struct marker_sync_peer *peer, struct read_markers *markers,
                        struct slice body, uint64_t now_ms)
{
    struct wire wire = wire_of(body);
    uint32_t next = wire_get_u32(&wire);
    if (wire.failed || (next > READ_BUCKETS && next != MARKER_SYNC_NEWS)) return ERR_FORMAT;
    if (markers_merge(markers, wire.rest) > 0) return ERR_FORMAT;
    if (next == MARKER_SYNC_NEWS) return 0;
    bool is_over = next == READ_BUCKETS;
    *peer = (struct marker_sync_peer){.next = is_over ? 0 : next,
                                      .due_ms = is_over ? now_ms + MARKER_SYNC_COMPARE_MS : now_ms};
    return 0;
}

bool marker_sync_take_news(struct read_markers *markers, uint64_t *told_ms, uint64_t now_ms,
                           struct buf *out)
{
    struct buf *news = &markers->news;
    size_t most = READ_FRAME_MAX / READ_RECORD_SIZE * READ_RECORD_SIZE;
    size_t left = news->len > most ? news->len - most : 0;
    if (news->len == 0 || now_ms - *told_ms < MARKER_SYNC_NEWS_MS) return false;
    if (left == 0) *told_ms = now_ms; /* else the rest goes with the next call */
    wire_put_u32(out, MARKER_SYNC_NEWS);
    buf_add(out, slice_skip(buf_slice(news), left));
    buf_truncate(news, left);
    return true;
}
