#include "node/worker/page_frames.h"

#include "node/worker/web_thread.h"
#include "web/gzip.h"

static struct shared *host_frame(void *owner, struct slice payload)
{
    (void)owner;
    return ws_text_frame(payload);
}

static void host_send_frame(void *owner, void *connection, struct shared *frame)
{
    (void)owner;
    conn_send(connection, frame);
}

static void host_send(void *owner, void *connection, struct shared *const pieces[], size_t count)
{
    enum { PIECES_MAX = 8 };
    struct shared *all[PIECES_MAX];
    uint64_t len = 0;
    uint8_t head[WS_HEAD_MAX];
    (void)owner;
    assert(count < PIECES_MAX);
    for (size_t i = 0; i < count; i++) {
        all[i + 1] = pieces[i];
        len += pieces[i]->len;
    }
    size_t head_len = ws_text_head(head, len);
    all[0] = shared_copy(slice_make(head, head_len));
    conn_send_pieces(connection, all, count + 1);
    shared_unref(all[0]);
}

static bool host_send_gzip(void *owner, void *connection, struct shared *const pieces[],
                           size_t count, const struct spans *spans)
{
    struct web_thread *thread = owner;
    LOCAL_BUF(text, GZIP_TEXT_MAX);
    LOCAL_BUF(compressed, GZIP_TEXT_MAX);
    for (size_t i = 0; i < count; i++)
        buf_add(&text, shared_slice(pieces[i]));
    bool is_done = !text.overflowed && gzip_add(&compressed, buf_slice(&text), spans,
                                                &thread->gzip_budget, uv_now(&thread->loop));
    if (is_done) {
        struct shared *frame = ws_binary_frame(buf_slice(&compressed));
        conn_send(connection, frame);
        shared_unref(frame);
    }
    return is_done;
}

void page_frames_offer(struct live_host *host)
{
    host->frame = host_frame;
    host->send_frame = host_send_frame;
    host->send = host_send;
    host->send_gzip = host_send_gzip;
}
