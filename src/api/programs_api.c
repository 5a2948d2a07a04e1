#include "api/programs_api.h"

#include "api/access.h"
#include "api/admin_api.h"
#include "api/api.h"
#include "base/json.h"
#include "base/mem.h"
#include "config/admin.h"
#include "node/web_thread.h"

enum { LIST_MAX = 64 * 1024 };

static const char by_token[] = "/api/by-token";

/* ---- for administrators ---- */

static void answer_list(struct exchange *exchange)
{
    const struct report *report = exchange->thread->report;
    struct buf body;
    if (report == NULL) {
        exchange_starting(exchange);
        return;
    }
    struct slice list = programs_list(&report->programs);
    buf_init(&body, LIST_MAX);
    buf_add(&body, slice_of("{\"programs\":["));
    for (size_t i = 0; i < programs_count(list); i++) {
        struct program program = programs_at(list, i);
        json_add_key(&body, NULL);
        buf_add_char(&body, '{');
        json_add_text(&body, "name", program.name);
        json_add_time(&body, "created_at", program.created_ms);
        buf_add_char(&body, '}');
    }
    buf_add(&body, slice_of("]}\n"));
    exchange_json(exchange, 200, buf_slice(&body));
    buf_close(&body);
}

struct new_program { /* until the cluster has committed it */
    struct exchange *exchange;
    char token[PROGRAM_READ_TOKEN_LEN + 1];
};

static void answer_token(const struct new_program *added, const char *name)
{
    struct buf body;
    buf_init(&body, 1024);
    buf_add_char(&body, '{');
    json_add_text(&body, "name", slice_from(name));
    json_add_text(&body, "token", slice_from(added->token));
    buf_add(&body, slice_of("}\n"));
    exchange_json(added->exchange, 201, buf_slice(&body));
    crypto_forget(body.at, body.len);
    buf_close(&body);
}

static void on_added(void *owner, struct change_mail *mail)
{
    struct new_program *added = owner;
    if (mail->answer.result == CHANGE_DONE)
        answer_token(added, mail->request.name);
    else
        admin_change_answered(added->exchange, mail);
    crypto_forget(added, sizeof *added);
    mem_free(added);
}

static void add_program(struct exchange *exchange, const struct change_request *change,
                        bool may_read)
{
    uint8_t digest[SHA256_SIZE];
    struct buf hex;
    struct new_program *added = mem_new(sizeof *added);
    struct change_mail *mail = mem_new(sizeof *mail);
    added->exchange = exchange;
    program_token_make(added->token, may_read);
    program_token_digest(digest, slice_from(added->token));
    *mail = (struct change_mail){.mail.kind = MAIL_CHANGE,
                                 .thread = exchange->thread,
                                 .request = *change,
                                 .on_answer = on_added,
                                 .owner = added};
    buf_init(&hex, 2 * sizeof digest);
    buf_add_hex(&hex, digest, sizeof digest);
    memcpy(mail->request.address, hex.at, hex.len); /* zeroes follow */
    buf_close(&hex);
    web_thread_mail_domain(exchange->thread, &mail->mail);
}

void answer_programs(struct exchange *exchange, const struct http_request *request,
                     const struct route_match *match)
{
    struct change_request change;
    struct json *body;
    (void)match;
    if (exchange->method != HTTP_METHOD_POST) {
        if (access_may_change(exchange, request)) answer_list(exchange);
        return;
    }
    if (!admin_body_read(exchange, request, &body)) return;
    if (admin_change_read(exchange, request, slice_of(""), body, &change))
        add_program(exchange, &change, json_to_bool(json_get(body, "read"), false));
    json_free(body);
}

/* ---- for programs ---- */

static struct slice token_of(const struct http_request *request)
{
    return admin_bearer(http_header_get(request, "authorization"));
}

bool programs_api_find(struct exchange *exchange, struct slice token, struct slice *name)
{
    const struct report *report = exchange->thread->report;
    struct program program;
    if (report != NULL && programs_find_token(programs_list(&report->programs), token, &program)) {
        *name = program.name;
        return true;
    }
    /* A node that has just started may not know the newest programs yet. */
    if (report == NULL || !report->cluster.is_ready)
        exchange_retry_after(exchange, 503, "catching_up",
                             "This node is catching up. Try another one, or again in a moment.",
                             1000);
    else
        exchange_refuse_token(exchange);
    return false;
}

bool programs_api_sender(struct exchange *exchange, const struct http_request *request,
                         struct slice *name)
{
    struct slice token = token_of(request);
    *name = (struct slice){NULL, 0};
    return !program_token_is(token) || programs_api_find(exchange, token, name);
}

bool programs_api_take_prefix(struct http_request *request)
{
    struct slice prefix = slice_from(by_token);
    if (!slice_starts(request->path, prefix)) return false;
    request->path = slice_skip(request->path, prefix.len);
    request->target = slice_skip(request->target, prefix.len);
    return true;
}

bool programs_api_check(struct exchange *exchange, const struct http_request *request,
                        bool skipped_login)
{
    struct slice token = token_of(request), name;
    /* The administrators' token is random text, so it may begin like a program's. */
    bool is_programs =
        program_token_is(token) &&
        !admin_believes(exchange->api->secret, http_header_get(request, "authorization"));
    if (!is_programs && !skipped_login) return true;
    if (!programs_api_find(exchange, token, &name)) return false;
    if (skipped_login && exchange_is_read(exchange) && !program_token_may_read(token)) {
        exchange_error(exchange, 403, "write_only",
                       "This token may only write through the proxy. To read, create one with "
                       "'livetea programs add NAME --read'.");
        return false;
    }
    exchange->has_token = true;
    program_token_digest(exchange->token, token);
    return true;
}

int programs_api_check_upgrade(const struct web_thread *thread, const struct http_request *request)
{
    struct slice token = token_of(request);
    struct program program;
    if (!program_token_is(token)) return 0;
    if (thread->report == NULL) return 503;
    return programs_find_token(programs_list(&thread->report->programs), token, &program) ? 0 : 401;
}
