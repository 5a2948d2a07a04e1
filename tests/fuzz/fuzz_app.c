/* Fuzzes the input from a Slack app in Socket Mode. The first byte selects its kind:
 *
 *   'f'   text frames, one per line
 *   'q'   the query of the request that opens the socket; %T is a valid ticket
 *   't'   the payload of a ticket, which then gets a valid signature
 *
 * It includes the source, because a socket is private to it and otherwise needs a running node. */
#include "api/apps/socket.c" /* NOLINT(bugprone-suspicious-include) */
#include "fuzz.h"

enum { CLAIM_ID = 7, FIRST_SENT = 10, AFTER_SENT = 20, TICKET_BYTES = 48, QUERY_MAX = 1024 * 1024 };

/* The time is so early that a ticket of zeros is valid. */
static struct report early_report = {.cluster.time_ms = 1};
static struct web_thread only_thread = {.keys.secrets = {SLICE("a secret of thirty-two bytes ...")},
                                        .report = &early_report};

/* NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming) */
struct later *__wrap_background_later(struct background *background, uint32_t ms,
                                      void (*run)(void *owner), void *owner);
struct later *__wrap_background_later(struct background *background, uint32_t ms,
                                      void (*run)(void *owner), void *owner)
{
    (void)background;
    (void)ms;
    (void)run;
    (void)owner;
    return NULL;
}
/* NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming) */

/* The cursor never goes back, and never passes an envelope that was not sent. */
static void receive_frames(struct slice rest)
{
    static struct api api = {.thread = &only_thread};
    struct app_socket socket = {.api = &api,
                                .claim = {.id = CLAIM_ID, .cursor = FIRST_SENT},
                                .sent = AFTER_SENT,
                                .frames_left = rest.len};
    for (uint64_t position = FIRST_SENT; position < AFTER_SENT; position++)
        socket.pending[socket.pending_count++] =
            (struct pending){.position = position, .sent_ms = clock_ms()};
    while (rest.len > 0) {
        uint64_t before = socket.claim.cursor;
        app_socket_receive(&socket, slice_cut(&rest, '\n'));
        FUZZ_HOLDS(socket.claim.cursor >= before && socket.claim.cursor <= AFTER_SENT);
    }
}

static void open_with(struct slice query, struct slice payload)
{
    struct credential_ref token;
    LOCAL_BUF(ticket, QUERY_MAX);
    LOCAL_BUF(filled, QUERY_MAX);
    token_add(&ticket, TOKEN_APP, &only_thread.keys, payload);
    fuzz_fill(&filled, query, "%T", buf_slice(&ticket));
    if (!read_ticket(&token, &only_thread, &(struct http_request){.query = buf_slice(&filled)}))
        return;
    FUZZ_HOLDS(payload.len >= TICKET_BYTES);
    FUZZ_HOLDS(memcmp(&token.account, payload.at, sizeof token.account) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char zeros[TICKET_BYTES];
    if (size < 1) return 0;
    struct slice rest = slice_make(data + 1, size - 1);
    switch (data[0]) {
    case 'f': receive_frames(rest); break;
    case 'q': open_with(rest, slice_make(zeros, sizeof zeros)); break;
    case 't':
        open_with(slice_of("ticket=%T"), slice_first(rest, TOKEN_MAX - 1 - SHA256_SIZE));
        break;
    default: break;
    }
    return 0;
}
