#include "api/admin_api.h"

#include <stdio.h>

#include "api/access.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "node/worker/web_thread.h"

enum { PATIENCE_MIN_MS = 500 };

/* ---- parsing requests ---- */

/* Checks one member by the rules of the setting `peers`. */
static bool take_member(struct peer *member, struct slice name, struct slice address)
{
    char line[NODE_NAME_MAX + ADDRESS_MAX + 8];
    struct peer peers[PEERS_MAX];
    size_t count = 0;
    int len = snprintf(line, sizeof line, "%.*s=%.*s", (int)slice_first(name, sizeof line).len,
                       name.len == 0 ? "" : name.at, (int)slice_first(address, sizeof line).len,
                       address.len == 0 ? "" : address.at);
    if (len < 0 || (size_t)len >= sizeof line) return false;
    if (peers_parse(peers, &count, slice_from(line), NULL) != 0 || count != 1) return false;
    *member = peers[0];
    /* Reject names and addresses that contain a comma, a blank or another '='. */
    return slice_is(name, member->name) && slice_is(address, member->address);
}

static int take_name(struct change_request *change, struct slice name, struct errmsg *errmsg)
{
    struct peer member;
    if (take_member(&member, name, slice_of("localhost:1"))) {
        memcpy(change->name, member.name, sizeof change->name);
        return 0;
    }
    errmsg_set(errmsg, "A node's name must be 1 to %d letters, digits and '-'.",
               (int)NODE_NAME_MAX);
    return ERR_FORMAT;
}

/* Reads a string from the body. False, with an error message for the client, if it is not one. */
static bool take_text(struct slice *out, const struct json *body, const char *key,
                      struct errmsg *errmsg)
{
    const struct json *value = json_get(body, key);
    *out = json_slice(value);
    if (json_is_string(value)) return true;
    errmsg_set(errmsg, "The body's member '%s' %s.", key,
               value == NULL ? "is missing" : "must be a string");
    return false;
}

static int must_hold(const struct json *body, size_t count, const char *what, struct errmsg *errmsg)
{
    bool is_object = body == NULL || json_type(body) == JSON_T_OBJECT;
    if (is_object && json_count(body) == count) return 0;
    errmsg_set(errmsg, "The body must be %s and contain nothing else.", what);
    return ERR_FORMAT;
}

static int parse_add(struct change_request *change, const struct json *body, struct errmsg *errmsg)
{
    struct slice name, address;
    struct peer member;
    change->kind = CHANGE_ADD;
    if (!take_text(&name, body, "name", errmsg)) return ERR_FORMAT;
    if (!take_text(&address, body, "address", errmsg)) return ERR_FORMAT;
    if (must_hold(body, 2, "{\"name\",\"address\"}", errmsg) != 0) return ERR_FORMAT;
    if (take_name(change, name, errmsg) != 0) return ERR_FORMAT;
    if (take_member(&member, name, address)) {
        memcpy(change->address, member.address, sizeof change->address);
        return 0;
    }
    errmsg_set(errmsg, "'address' must be the node's address for the cluster, as host:port.");
    return ERR_FORMAT;
}

static int parse_member(struct change_request *change, bool is_delete, struct slice name,
                        const struct json *body, struct errmsg *errmsg)
{
    struct slice role;
    change->kind = is_delete ? CHANGE_REMOVE : CHANGE_PROMOTE;
    if (take_name(change, name, errmsg) != 0) return ERR_FORMAT;
    if (is_delete) return must_hold(body, 0, "empty", errmsg);
    if (!take_text(&role, body, "role", errmsg)) return ERR_FORMAT;
    if (slice_is(role, "voter")) return must_hold(body, 1, "{\"role\":\"voter\"}", errmsg);
    errmsg_set(errmsg, "'role' must be \"voter\".");
    return ERR_FORMAT;
}

static int parse_bot(struct change_request *change, bool is_delete, struct slice name,
                     const struct json *body, struct errmsg *errmsg)
{
    change->kind = is_delete ? CHANGE_BOT_REMOVE : CHANGE_BOT_ADD;
    if (!is_delete && !take_text(&name, body, "name", errmsg)) return ERR_FORMAT;
    const struct json *read = json_get(body, "read");
    if (read != NULL && json_type(read) != JSON_T_BOOL) {
        errmsg_set(errmsg, "The body's member 'read' must be true or false.");
        return ERR_FORMAT;
    }
    const char *what = is_delete ? "empty" : "{\"name\"} or {\"name\",\"read\"}";
    if (must_hold(body, is_delete ? 0 : read == NULL ? 1 : 2, what, errmsg) != 0) return ERR_FORMAT;
    if (bots_name_valid(name)) {
        memcpy(change->name, name.at, name.len);
        return 0;
    }
    errmsg_set(errmsg, "A bot's name must be 1 to %d letters, digits, '-', '_' and '.'.",
               (int)BOT_NAME_MAX);
    return ERR_FORMAT;
}

int admin_change_parse(struct change_request *change, enum web_route route, bool is_delete,
                       struct slice name, const struct json *body, struct errmsg *errmsg)
{
    struct slice to;
    *change = (struct change_request){.kind = CHANGE_TRANSFER};
    if (route == ROUTE_MEMBERS) return parse_add(change, body, errmsg);
    if (route == ROUTE_MEMBER) return parse_member(change, is_delete, name, body, errmsg);
    if (route == ROUTE_BOTS || route == ROUTE_BOT)
        return parse_bot(change, is_delete, name, body, errmsg);
    if (route == ROUTE_FINISH_UPGRADE) {
        change->kind = CHANGE_FORMAT;
        return must_hold(body, 0, "empty", errmsg);
    }
    bool has_to = json_get(body, "to") != NULL;
    if (must_hold(body, has_to ? 1 : 0, "{\"to\"} or empty", errmsg) != 0) return ERR_FORMAT;
    if (!has_to) return 0;
    if (!take_text(&to, body, "to", errmsg)) return ERR_FORMAT;
    return take_name(change, to, errmsg);
}

int admin_drain_parse(uint32_t *timeout_ms, const struct json *body, struct errmsg *errmsg)
{
    int64_t number = DRAIN_DEFAULT_MS;
    const struct json *value = json_get(body, "timeout_ms");
    if (must_hold(body, value == NULL ? 0 : 1, "{\"timeout_ms\"} or empty", errmsg) != 0)
        return ERR_FORMAT;
    if (value != NULL && (!json_to_i64(value, &number) || number < 0 || number > DRAIN_MAX_MS)) {
        errmsg_set(errmsg, "'timeout_ms' must be a number from 0 to %d.", (int)DRAIN_MAX_MS);
        return ERR_FORMAT;
    }
    *timeout_ms = (uint32_t)number;
    return 0;
}

/* ---- changes ---- */

int admin_change_status(const struct change_response *response)
{
    if (response->result == CHANGE_DONE) return 200;
    if (response->result == CHANGE_UNKNOWN) return 504;
    /* Nothing was done. The client can try another node, or this one again. */
    bool is_nobody = strcmp(response->error_code, "no_leader") == 0 ||
                     strcmp(response->error_code, "stopping") == 0;
    return is_nobody ? 503 : 409;
}

static const char *const kind_words[] = {[CHANGE_ADD] = "add",
                                         [CHANGE_PROMOTE] = "promote",
                                         [CHANGE_REMOVE] = "remove",
                                         [CHANGE_TRANSFER] = "transfer",
                                         [CHANGE_FORMAT] = "format",
                                         [CHANGE_BOT_ADD] = "add_program",
                                         [CHANGE_BOT_REMOVE] = "remove_program"};

/* Adds the full stop that messages from the cluster lack. */
static const char *with_full_stop(struct errmsg *out, const char *error_message)
{
    size_t len = strlen(error_message);
    bool is_whole = len > 0 && strchr(".?!", error_message[len - 1]) != NULL;
    errmsg_set(out, "%s%s", len == 0 ? "Done" : error_message, is_whole ? "" : ".");
    return out->text;
}

void admin_change_respond(struct request_context *ctx, const struct change_request *request,
                          const struct change_response *response)
{
    struct errmsg whole;
    int status = admin_change_status(response);
    const char *error_message = with_full_stop(&whole, response->error_message);
    log_info("change asked for by an administrator", "kind=%s name=%s status=%d word=%s",
             kind_words[request->kind], request->name[0] == '\0' ? "-" : request->name, status,
             response->error_code[0] == '\0' ? "-" : response->error_code);
    if (status == 503) {
        context_retry_after(ctx, status, response->error_code, error_message, 1000);
        return;
    }
    if (status == 504) {
        context_error(ctx, status, "unknown",
                      response->error_message[0] == '\0'
                          ? "It is not known whether this was done. Check the list of members."
                          : error_message);
        return;
    }
    if (status != 200) {
        context_error(ctx, status, response->error_code, error_message);
        return;
    }
    LOCAL_BUF(body, 1024);
    buf_add_char(&body, '{');
    json_add_bool(&body, "done", true);
    json_add_text(&body, "message", slice_from(error_message));
    buf_add(&body, slice_of("}\n"));
    context_json(ctx, status, buf_slice(&body));
}

static void on_changed(void *owner, const struct round_trip *trip)
{
    const struct change_msg *msg = (const struct change_msg *)trip;
    admin_change_respond(owner, &msg->request, &msg->response);
}

/* Answers before it starts the drain. The response's connection stays open until the process ends,
 * so the client learns when that is. */
static void drain(struct request_context *ctx, uint32_t timeout_ms)
{
    struct web_thread *thread = ctx->thread;
    struct api *api = ctx->api;
    if (api->drains_held == DRAINS_HELD_MAX || !conn_outlive(ctx->conn)) {
        context_retry_after(ctx, 503, "busy",
                            "Too many clients are already waiting for this node to stop.", 1000);
        return;
    }
    api->drains_held++;
    struct drain_msg *msg = mem_new(sizeof *msg);
    *msg = (struct drain_msg){.msg.kind = MSG_DRAIN_ASKED, .timeout_ms = timeout_ms};
    snprintf(msg->reason, sizeof msg->reason, "an administrator asked for it");
    LOCAL_BUF(body, 256);
    buf_add_char(&body, '{');
    json_add_bool(&body, "draining", true);
    json_add_u64(&body, "timeout_ms", timeout_ms);
    buf_add(&body, slice_of("}\n"));
    context_json(ctx, 202, buf_slice(&body));
    web_thread_to_main(thread, &msg->msg);
}

/* How long the client waits, by "Prefer: wait=5" (RFC 7240). 0 = not given. */
static uint32_t patience_of(const struct http_request *request)
{
    struct slice prefer = http_header_get(request, "prefer");
    uint64_t seconds;
    if (!slice_starts(prefer, slice_of("wait="))) return 0;
    if (!slice_to_u64(slice_skip(prefer, 5), &seconds) || seconds >= CHANGE_DEADLINE_MS / 1000)
        return 0;
    return seconds == 0 ? PATIENCE_MIN_MS : (uint32_t)seconds * 1000;
}

bool admin_body_read(struct request_context *ctx, const struct http_request *request,
                     struct json **body)
{
    struct errmsg errmsg, error_message;
    *body = NULL;
    if (!access_may_change(ctx, request)) return false;
    if (request->body.len == 0 || json_parse(body, request->body, &errmsg) == 0) return true;
    errmsg_set(&error_message, "The body is invalid: %s.", errmsg.text);
    context_error(ctx, 400, "bad_json", error_message.text);
    return false;
}

void handle_drain(struct request_context *ctx, const struct http_request *request,
                  const struct route_match *match)
{
    struct json *body;
    struct errmsg errmsg;
    uint32_t timeout_ms;
    (void)match;
    if (!admin_body_read(ctx, request, &body)) return;
    if (admin_drain_parse(&timeout_ms, body, &errmsg) == 0)
        drain(ctx, timeout_ms);
    else
        context_error(ctx, 400, "bad_body", errmsg.text);
    json_free(body);
}

static void respond_join_token(struct request_context *ctx, int64_t lifetime_s)
{
    const struct cluster_status *cluster = &ctx->thread->report->cluster;
    const char *address = ctx->thread->config->cluster.advertise;
    struct join_ticket ticket = {.issuer = join_issuer(cluster->id, cluster->raft_id),
                                 .expires_s = (uint32_t)(clock_wall_ms() / 1000 + lifetime_s + 1)};
    crypto_random(&ticket.id, sizeof ticket.id);
    LOCAL_BUF(body, 2048);
    buf_add(&body, slice_of("{\"token\":\""));
    join_token_add(&body, &ticket, secret_slice(ctx->api->auth.secret, 0), address);
    buf_add_char(&body, '"');
    json_add_time(&body, "expires_at", (int64_t)ticket.expires_s * 1000);
    json_add_text(&body, "address", slice_from(address));
    buf_add(&body, slice_of("}\n"));
    log_info("join token made", "expires_in=%d", (int)lifetime_s);
    context_json(ctx, 201, buf_slice(&body));
}

void handle_join_token(struct request_context *ctx, const struct http_request *request,
                       const struct route_match *match)
{
    const struct report *report = ctx->thread->report;
    struct json *body;
    struct errmsg errmsg;
    int64_t lifetime_s = JOIN_TOKEN_DEFAULT_S;
    (void)match;
    if (!admin_body_read(ctx, request, &body)) return;
    const struct json *value = json_get(body, "expires_in");
    if (value != NULL && !json_to_i64(value, &lifetime_s)) lifetime_s = 0;
    if (must_hold(body, value == NULL ? 0 : 1, "{\"expires_in\"} or empty", &errmsg) != 0)
        context_error(ctx, 400, "bad_body", errmsg.text);
    else if (lifetime_s < 1 || lifetime_s > JOIN_TOKEN_MAX_S)
        context_error(ctx, 400, "bad_body", "'expires_in' must be 1 to 86400 seconds.");
    else if (report == NULL || report->cluster.is_forming || report->cluster.is_joining)
        context_retry_after(ctx, 503, "joining", "This node is not a member of a cluster yet.",
                            1000);
    else
        respond_join_token(ctx, lifetime_s);
    json_free(body);
}

bool admin_change_read(struct request_context *ctx, const struct http_request *request,
                       struct slice name, const struct json *body, struct change_request *change)
{
    struct errmsg errmsg;
    int rv = admin_change_parse(change, ctx->route, request->method == HTTP_METHOD_DELETE, name,
                                body, &errmsg);
    change->patience_ms = patience_of(request);
    if (rv != 0) context_error(ctx, 400, "bad_body", errmsg.text);
    return rv == 0;
}

void handle_change(struct request_context *ctx, const struct http_request *request,
                   const struct route_match *match)
{
    struct change_request change;
    struct json *body;
    if (!admin_body_read(ctx, request, &body)) return;
    if (admin_change_read(ctx, request, match->values[0], body, &change))
        web_thread_change(ctx->thread, &change, on_changed, ctx);
    json_free(body);
}
