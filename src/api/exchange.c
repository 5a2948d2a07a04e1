#include "api/exchange.h"

#include <stdio.h>

#include "api/api.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/mem.h"
#include "node/web_thread.h"

static_assert((int)WEB_ROUTES <= HTTP_ROUTES_MAX, "web_counters has a histogram for each route");

struct exchange *exchange_new(struct api *api, struct conn *conn,
                              const struct http_request *request)
{
    struct exchange *exchange = mem_new(sizeof *exchange);
    *exchange = (struct exchange){.kind = USER_EXCHANGE,
                                  .api = api,
                                  .thread = api->thread,
                                  .conn = conn,
                                  .route = ROUTE_NONE,
                                  .method = request->method,
                                  .started_ns = clock_ns()};
    conn_set_user(conn, exchange);
    return exchange;
}

static void count(struct web_counters *counters, const struct exchange *exchange, int status)
{
    size_t place = 0;
    histogram_add(&counters->http_duration[exchange->route],
                  (clock_ns() - exchange->started_ns) / 1000);
    while (place < counters->http_counts_used &&
           (counters->http_counts[place].route != exchange->route ||
            counters->http_counts[place].method != exchange->method ||
            counters->http_counts[place].code != status))
        place++;
    if (place == HTTP_COUNTS_MAX) return;
    if (place == counters->http_counts_used) {
        counters->http_counts[place] = (struct http_count){.route = (uint8_t)exchange->route,
                                                           .method = (uint8_t)exchange->method,
                                                           .code = (uint16_t)status};
        counters->http_counts_used++;
    }
    counters->http_counts[place].count++;
}

struct conn *exchange_over(struct exchange *exchange, int status)
{
    struct conn *conn = exchange->conn;
    count(&exchange->thread->counters, exchange, status);
    if (conn != NULL) conn_set_user(conn, NULL);
    mem_free(exchange);
    return conn;
}

struct slice exchange_address(const struct exchange *exchange)
{
    return exchange->conn == NULL ? slice_of("") : conn_address(exchange->conn);
}

bool exchange_is_read(const struct exchange *exchange)
{
    return exchange->method == HTTP_METHOD_GET || exchange->method == HTTP_METHOD_HEAD;
}

bool exchange_is_revoked(const struct exchange *exchange)
{
    const struct report *report = exchange->thread->report;
    struct program program;
    return exchange->has_token && report != NULL &&
           !programs_find_digest(programs_list(&report->programs), exchange->token, &program);
}

void exchange_respond(struct exchange *exchange, const struct http_response *response)
{
    if (response->status == 200 && exchange_is_read(exchange) && exchange_is_revoked(exchange)) {
        shared_unref(response->body_shared);
        exchange_refuse_token(exchange);
        return;
    }
    struct conn *conn = exchange_over(exchange, response->status);
    if (conn != NULL)
        http_respond(conn, response);
    else
        shared_unref(response->body_shared);
}

void exchange_error(struct exchange *exchange, int status, const char *word, const char *sentence)
{
    struct conn *conn = exchange_over(exchange, status);
    if (conn != NULL) http_respond_error(conn, status, word, sentence);
}

void exchange_answer(struct exchange *exchange, int status, const char *type, struct slice body)
{
    exchange_respond(exchange,
                     &(struct http_response){.status = status,
                                             .type = slice_from(type),
                                             .headers = slice_of("Cache-Control: no-store\r\n"),
                                             .body = body});
}

void exchange_refuse(struct exchange *exchange, int status, const char *word, const char *sentence,
                     struct slice headers)
{
    struct buf body, all;
    buf_init(&body, 4096);
    buf_init(&all, HTTP_LINE_MAX);
    buf_add(&all, headers);
    buf_add(&all, slice_of("Cache-Control: no-store\r\n"));
    buf_add_char(&body, '{');
    json_add_text(&body, "error", slice_from(word));
    json_add_text(&body, "message", slice_from(sentence));
    buf_add(&body, slice_of("}\n"));
    exchange_respond(exchange, &(struct http_response){.status = status,
                                                       .type = slice_from("application/json"),
                                                       .headers = buf_slice(&all),
                                                       .body = buf_slice(&body)});
    buf_close(&all);
    buf_close(&body);
}

void exchange_retry_after(struct exchange *exchange, int status, const char *word,
                          const char *sentence, uint32_t wait_ms)
{
    char header[64];
    uint32_t seconds = wait_ms == 0 ? 1 : (wait_ms + 999) / 1000;
    snprintf(header, sizeof header, "Retry-After: %u\r\n", (unsigned)seconds);
    exchange_refuse(exchange, status, word, sentence, slice_from(header));
}

void exchange_json(struct exchange *exchange, int status, struct slice body)
{
    exchange_answer(exchange, status, "application/json", body);
}

void exchange_refuse_token(struct exchange *exchange)
{
    exchange_refuse(exchange, 401, "unauthorized",
                    "No program has this token. It may have been revoked.",
                    slice_of("WWW-Authenticate: Bearer\r\n"));
}

void exchange_starting(struct exchange *exchange)
{
    exchange_retry_after(exchange, 503, "starting", "This node has just been started.", 1000);
}
