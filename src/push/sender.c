#include "push/sender.h"

#include <inttypes.h>
#include <stdlib.h>

#include <utlist.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "client/outgoing.h"
#include "push/crypto.h"

enum {
    IN_FLIGHT_MAX = 64,   /* of one service, besides tests */
    WAITING_MAX = 200000, /* the same */
    STARTS_MAX = 16,      /* of one service in one turn, with those that are not sent */
    PACE_MS = 2,          /* between requests to one service: a burst would delay messages */
    TIMEOUT_MS = 10 * 1000,
    LATER_MS = 15 * 1000,
    HELD_UP_MS = 30 * 1000,
    SWEEP_MS = 500, /* between two looks for resting pushes that are due */
    HEADERS_MAX = 2048,
    TOKEN_VALID_S = 12 * 3600,
    TOKEN_REUSED_S = 6 * 3600, /* Apple asks for at most one new token an hour */
    TOKENS_KEPT = 32,
    PAUSES_KEPT = 256,
    ATTEMPTS_MAX = 15, /* the last one begins within PUSH_AGE_MAX_MS, even after timeouts */
    REASON_MAX = 120,  /* bytes */
    REASON_WORD_MAX = 30
};

struct job {
    struct push push;
    struct sender *sender;
    size_t service;
    uint64_t due_ms;
    bool has_rested;
    struct job *next, *prev;
};

struct queue { /* of one service */
    struct job *due, *in_flight;
    size_t in_flight_count;
    uint64_t posted_ms;
};

struct token { /* a VAPID token for one origin */
    struct buf origin, header;
    uint8_t key[PUSH_PRIVATE_SIZE];
    int64_t made_s;
};

struct pause { /* that a push service has asked for */
    uint64_t session, ends_ms;
};

struct sender {
    struct sender_options options;
    struct outgoing *outgoing;
    struct queue queues[PUSH_SERVICES_MAX];
    struct job *resting; /* until their due_ms, in no order */
    uint64_t swept_ms;
    uint32_t timeout_ms; /* of a request */
    struct token tokens[TOKENS_KEPT];
    struct pause pauses[PAUSES_KEPT];
    size_t tokens_made, pauses_made; /* both arrays are rings */
    struct push_message message;
    struct push_status status;
};

/* ---- results; the job is in no list ---- */

static void end(struct job *job, enum push_result result, const char *problem)
{
    struct sender *sender = job->sender;
    struct push_figures *figures = &sender->status.services[job->service];
    figures->waiting--;
    figures->sent += result == PUSH_SENT;
    figures->gone += result == PUSH_GONE;
    figures->failed += result == PUSH_FAILED;
    sender->options.on_end(sender->options.owner, &job->push, result, problem);
    mem_free(job);
}

static void note_problem(const struct job *job, const char *problem)
{
    struct push_figures *figures = &job->sender->status.services[job->service];
    figures->problem_at_ms = clock_wall_ms();
    errmsg_set(&figures->problem, "%s", problem);
}

static void fail(struct job *job, const char *problem)
{
    note_problem(job, problem);
    log_warn("push failed", "service=%s reason=\"%s\"",
             job->sender->status.services[job->service].name, problem);
    end(job, PUSH_FAILED, problem);
}

static void rest(struct job *job, uint64_t wait_ms)
{
    job->due_ms = clock_ms() + wait_ms;
    job->has_rested = true;
    DL_APPEND(job->sender->resting, job);
}

uint32_t sender_backoff_ms(size_t attempts)
{
    static const uint32_t first_s[] = {2, 15, 60, 60, 120};
    if (attempts >= ATTEMPTS_MAX) return 0;
    return 1000 * (attempts <= sizeof first_s / sizeof *first_s ? first_s[attempts - 1] : 300);
}

static void retry(struct job *job, uint64_t after_s, const char *problem)
{
    struct sender *sender = job->sender;
    uint32_t backoff_ms = sender_backoff_ms(job->push.attempts);
    if (after_s > 0 && after_s <= PUSH_AGE_MAX_MS / 1000)
        sender->pauses[sender->pauses_made++ % PAUSES_KEPT] =
            (struct pause){job->push.session, clock_ms() + after_s * 1000};
    if (job->push.test != NULL || backoff_ms == 0 || after_s > PUSH_AGE_MAX_MS / 1000) {
        fail(job, problem);
        return;
    }
    note_problem(job, problem);
    sender->status.services[job->service].retried++;
    rest(job, after_s * 1000 > backoff_ms ? after_s * 1000 : backoff_ms);
}

/* Apple and Mozilla explain in JSON, Google in plain text, Microsoft in a header. Leaves out words
 * that could be part of an endpoint or a token, and what could forge a line of the log. */
static void add_reason(struct buf *out, struct slice text)
{
    struct json *json = NULL;
    if (json_parse(&json, text, NULL) == 0)
        text = json_text(json, json_get(json, "reason") != NULL ? "reason" : "message");
    if (slice_find(text, '<') < text.len) text.len = 0; /* a proxy's error page */
    for (size_t from = 0, to = 0; from < text.len; to++) {
        if (to < text.len && (unsigned char)text.at[to] > ' ') continue;
        struct slice word = slice_make(text.at + from, to - from);
        from = to + 1;
        bool is_plain = word.len > 0 && word.len <= REASON_WORD_MAX;
        for (size_t i = 0; is_plain && i < word.len; i++)
            is_plain = text_is_alnum(word.at[i]) || strchr(".,:'()_-", word.at[i]) != NULL;
        if (is_plain) buf_printf(out, "%s%.*s", out->len == 0 ? " (" : " ", (int)word.len, word.at);
        if (out->len > REASON_MAX) break;
    }
    if (out->len > 0) buf_add_char(out, ')');
    json_free(json);
}

static void on_response(void *owner, const struct outgoing_response *response)
{
    struct job *job = owner;
    struct queue *queue = &job->sender->queues[job->service];
    struct errmsg problem = response->error;
    int status = response->status;
    DL_DELETE(queue->in_flight, job);
    queue->in_flight_count--;
    LOCAL_BUF(reason, 2 * REASON_MAX);
    if (status / 100 != 2) add_reason(&reason, response->reason);
    buf_add_char(&reason, '\0');
    if (status != 0)
        errmsg_set(&problem, "the push service answered %d%s%s", status, reason.at,
                   status == 401 || status == 403 ? ": check push.contact and this node's clock"
                                                  : "");
    if (status / 100 == 2)
        end(job, PUSH_SENT, "");
    else if (status == 404 || status == 410)
        end(job, PUSH_GONE, problem.text);
    else if (status == 0 || status == 406 || status == 429 || status >= 500)
        retry(job, response->retry_after_s, problem.text);
    else
        fail(job, problem.text);
}

/* ---- one request ---- */

static bool is_usable(const struct token *token, struct slice origin, const uint8_t *key,
                      int64_t now_s)
{
    return slice_equal(buf_slice(&token->origin), origin) && now_s >= token->made_s &&
           now_s - token->made_s < TOKEN_REUSED_S &&
           crypto_equal(token->key, key, sizeof token->key);
}

/* Returns NULL if the key is invalid. */
static const struct token *token_for(struct sender *sender, struct slice origin, const uint8_t *key)
{
    int64_t now_s = clock_wall_ms() / 1000;
    for (size_t i = 0; i < TOKENS_KEPT; i++)
        if (is_usable(&sender->tokens[i], origin, key, now_s)) return &sender->tokens[i];
    struct token *token = &sender->tokens[sender->tokens_made++ % TOKENS_KEPT];
    struct vapid_claims claims = {origin, slice_from(sender->options.contact),
                                  now_s + TOKEN_VALID_S};
    buf_reset(&token->origin);
    buf_reset(&token->header);
    if (!vapid_add(&token->header, key, &claims)) return NULL;
    buf_add(&token->origin, origin);
    memcpy(token->key, key, sizeof token->key);
    token->made_s = now_s;
    return token;
}

/* Returns false if a key is invalid. */
static bool add_encrypted(struct buf *out, const struct push_message *message)
{
    struct push_once once;
    push_once_make(&once);
    bool is_done = push_encrypt(out, buf_slice(&message->payload), &message->to, &once);
    crypto_forget(&once, sizeof once);
    return is_done;
}

static void post(struct sender *sender, struct job *job, uint64_t now_ms)
{
    const struct push_message *message = &sender->message;
    const struct token *token = NULL;
    struct queue *queue = &sender->queues[job->service];
    struct push_service service;
    LOCAL_BUF(url, PUSH_ENDPOINT_MAX + 1);
    LOCAL_BUF(headers, HEADERS_MAX + 256);
    LOCAL_BUF(body, PUSH_PAYLOAD_MAX + PUSH_OVERHEAD);
    if (push_service_find(&service, slice_from(sender->options.hosts), message->to.endpoint))
        token = token_for(sender, service.origin, message->key);
    if (token == NULL || !add_encrypted(&body, message)) {
        fail(job, "the subscription or the cluster's key is invalid");
        return;
    }
    buf_add(&url, message->to.endpoint);
    buf_add_char(&url, '\0');
    buf_printf(&headers,
               "Content-Type: application/octet-stream\nContent-Encoding: aes128gcm\nTTL: 86400\n"
               "Urgency: %s\nAuthorization: %.*s\n",
               job->push.is_mention ? "high" : "normal", (int)token->header.len, token->header.at);
    if (job->push.topic != 0) buf_printf(&headers, "Topic: %016" PRIx64 "\n", job->push.topic);
    job->push.attempts++;
    DL_APPEND(queue->in_flight, job);
    queue->in_flight_count++;
    queue->posted_ms = now_ms;
    outgoing_post(sender->outgoing,
                  &(struct outgoing_post){.url = url.at,
                                          .headers = buf_slice(&headers),
                                          .body = buf_slice(&body),
                                          .timeout_ms = sender->timeout_ms,
                                          .is_public_only = service.is_public_only,
                                          .reason_header = "X-WNS-Error-Description",
                                          .on_response = on_response,
                                          .owner = job});
}

static void start(struct sender *sender, struct job *job)
{
    uint64_t now_ms = clock_ms();
    for (size_t i = 0; i < PAUSES_KEPT && job->push.test == NULL; i++) {
        const struct pause *pause = &sender->pauses[i];
        if (pause->session != job->push.session || pause->ends_ms <= now_ms) continue;
        rest(job, pause->ends_ms - now_ms);
        return;
    }
    buf_reset(&sender->message.payload);
    switch (sender->options.compose(sender->options.owner, &job->push, &sender->message)) {
    case PUSH_NOW: post(sender, job, now_ms); break;
    case PUSH_LATER: rest(job, LATER_MS); break;
    case PUSH_NEVER: end(job, PUSH_DROPPED, ""); break;
    }
}

/* ---- the queues ---- */

void sender_add(struct sender *sender, size_t service, const struct push *push)
{
    struct job *job = mem_new(sizeof *job);
    *job = (struct job){.push = *push, .sender = sender, .service = service, .due_ms = clock_ms()};
    uint64_t before = sender->status.services[service].waiting++;
    if (push->test != NULL)
        start(sender, job);
    else if (before >= WAITING_MAX)
        fail(job, "too many pushes are waiting for this service");
    else
        DL_APPEND(sender->queues[service].due, job);
}

static void wake_resting(struct sender *sender, uint64_t now_ms)
{
    struct job *job, *next;
    sender->swept_ms = now_ms;
    DL_FOREACH_SAFE(sender->resting, job, next) {
        if (job->due_ms > now_ms) continue;
        DL_DELETE(sender->resting, job);
        DL_APPEND(sender->queues[job->service].due, job);
    }
}

/* The time until its next push may start, or `most_ms` if that is less. */
static int wait_of(const struct queue *queue, int most_ms)
{
    uint64_t since_ms = clock_ms() - queue->posted_ms;
    if (queue->due == NULL || queue->in_flight_count >= IN_FLIGHT_MAX) return most_ms;
    int wait_ms = since_ms < PACE_MS ? PACE_MS - (int)since_ms : 0;
    return wait_ms < most_ms ? wait_ms : most_ms;
}

void sender_run(struct sender *sender, int wait_ms)
{
    if (clock_ms() - sender->swept_ms >= SWEEP_MS) wake_resting(sender, clock_ms());
    for (size_t i = 0; i < sender->status.count; i++) {
        struct queue *queue = &sender->queues[i];
        for (size_t starts = 0; starts < STARTS_MAX && wait_of(queue, 1) == 0; starts++) {
            struct job *job = queue->due;
            DL_DELETE(queue->due, job);
            start(sender, job);
        }
        wait_ms = wait_of(queue, wait_ms);
    }
    outgoing_run(sender->outgoing, wait_ms);
}

static void drop_all(struct job **list)
{
    struct job *job, *next;
    DL_FOREACH_SAFE(*list, job, next) {
        end(job, PUSH_DROPPED, "");
    }
    *list = NULL;
}

void sender_clear(struct sender *sender)
{
    drop_all(&sender->resting);
    for (size_t i = 0; i < sender->status.count; i++)
        drop_all(&sender->queues[i].due);
}

static uint64_t lowest_of(const struct job *list, uint64_t lowest, uint64_t now_ms)
{
    for (const struct job *job = list; job != NULL; job = job->next) {
        bool counts =
            job->push.test == NULL && !job->has_rested && now_ms - job->due_ms < HELD_UP_MS;
        if (counts) return job->push.number < lowest ? job->push.number : lowest; /* in order */
    }
    return lowest;
}

uint64_t sender_lowest(const struct sender *sender)
{
    uint64_t lowest = UINT64_MAX, now_ms = clock_ms();
    for (size_t i = 0; i < sender->status.count; i++) {
        lowest = lowest_of(sender->queues[i].in_flight, lowest, now_ms);
        lowest = lowest_of(sender->queues[i].due, lowest, now_ms);
    }
    return lowest;
}

const struct push_status *sender_status(const struct sender *sender)
{
    return &sender->status;
}

int sender_new(struct sender **out, const struct sender_options *options, struct errmsg *errmsg)
{
    struct outgoing *outgoing;
    int rv = outgoing_new(&outgoing, errmsg);
    if (rv != 0) return rv;
    struct sender *sender = *out = mem_new(sizeof *sender);
    sender->options = *options;
    sender->outgoing = outgoing;
    const char *longer = getenv("TEA_TEST_PUSH_TIMEOUT_MS");
    sender->timeout_ms = longer == NULL ? TIMEOUT_MS : (uint32_t)strtoul(longer, NULL, 10);
    outgoing_watch(outgoing, options->wake_fd);
    buf_init(&sender->message.payload, PUSH_PAYLOAD_MAX);
    for (size_t i = 0; i < TOKENS_KEPT; i++) {
        buf_init(&sender->tokens[i].origin, URL_MAX);
        buf_init(&sender->tokens[i].header, HEADERS_MAX);
    }
    struct slice hosts = slice_from(options->hosts);
    while (hosts.len > 0 && sender->status.count < PUSH_SERVICES_MAX) {
        struct slice name = slice_first(slice_cut(&hosts, ' '), PUSH_SERVICE_NAME_MAX);
        memcpy(sender->status.services[sender->status.count++].name, name.at, name.len);
    }
    return 0;
}

void sender_free(struct sender *sender)
{
    outgoing_free(sender->outgoing);
    sender_clear(sender);
    for (size_t i = 0; i < sender->status.count; i++)
        drop_all(&sender->queues[i].in_flight);
    for (size_t i = 0; i < TOKENS_KEPT; i++) {
        buf_close(&sender->tokens[i].origin);
        buf_close(&sender->tokens[i].header);
    }
    buf_close(&sender->message.payload);
    crypto_forget(sender, sizeof *sender);
    mem_free(sender);
}
