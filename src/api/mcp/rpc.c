#include "api/mcp/rpc.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/crypto.h"
#include "base/json.h"
#include "base/text.h"
#include "base/version.h"

#define META_KEY(name) "io.modelcontextprotocol/" name

/* ---- responses ---- */

void rpc_close(struct rpc *rpc)
{
    json_free(rpc->body);
}

static struct buf *begin(struct rpc *rpc, const char *member)
{
    struct buf *out = context_begin_json(rpc->ctx);
    json_add_text(out, "jsonrpc", slice_of("2.0"));
    if (rpc->id != NULL) {
        json_add_key(out, "id");
        json_add_tree(out, rpc->id);
    }
    json_open(out, member);
    return out;
}

static void end(struct rpc *rpc, int status)
{
    buf_add_char(&rpc->ctx->json, '}');
    context_end_json(rpc->ctx, status);
    rpc_close(rpc);
}

void rpc_add_versions(struct buf *out, const char *key)
{
    json_open_array(out, key);
    for (struct slice rest = slice_of(MCP_VERSION " " MCP_OLD_VERSIONS); rest.len > 0;)
        json_add_text(out, NULL, slice_cut(&rest, ' '));
    buf_add_char(out, ']');
}

void rpc_add_server(struct buf *out, const char *key)
{
    json_open(out, key);
    json_add_text(out, "name", slice_of("livetea"));
    json_add_text(out, "title", slice_of("Live Tea"));
    json_add_text(out, "version", slice_of(LIVETEA_VERSION));
    buf_add_char(out, '}');
}

struct buf *rpc_begin_result(struct rpc *rpc)
{
    struct buf *out = begin(rpc, "result");
    if (!rpc->is_modern) return out;
    json_add_text(out, "resultType", slice_of("complete"));
    json_open(out, "_meta");
    rpc_add_server(out, META_KEY("serverInfo"));
    buf_add_char(out, '}');
    return out;
}

void rpc_end_result(struct rpc *rpc)
{
    end(rpc, 200);
}

static struct buf *begin_error(struct rpc *rpc, enum rpc_code code, const char *message)
{
    struct buf *out = begin(rpc, "error");
    json_add_i64(out, "code", code);
    json_add_text(out, "message", slice_from(message));
    return out;
}

void rpc_fail(struct rpc *rpc, int status, enum rpc_code code, const char *format, ...)
{
    char message[2 * ERRMSG_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    begin_error(rpc, code, message);
    end(rpc, status);
}

/* ---- requests; each check responds if it returns false ---- */

static bool refuse(struct rpc *rpc, enum rpc_code code, const char *message)
{
    rpc_fail(rpc, 400, code, "%s", message);
    return false;
}

static bool refuse_version(struct rpc *rpc, struct slice version)
{
    struct buf *out = begin_error(rpc, RPC_UNSUPPORTED_VERSION, "Unsupported protocol version.");
    json_open(out, "data");
    rpc_add_versions(out, "supported");
    json_add_text(out, "requested", text_valid(version) ? version : slice_of(""));
    buf_add_char(out, '}');
    end(rpc, 400);
    return false;
}

static bool read_envelope(struct rpc *rpc)
{
    const struct json *id = json_get(rpc->body, "id");
    int64_t number;
    if (json_type(rpc->body) != JSON_T_OBJECT)
        return refuse(rpc, RPC_INVALID_REQUEST,
                      "The body must be one request, as an object. Batches are not supported.");
    if (id != NULL && !json_is_string(id) && !json_to_i64(id, &number))
        return refuse(rpc, RPC_INVALID_REQUEST, "'id' must be a string or a whole number.");
    rpc->id = id;
    rpc->method = json_text(rpc->body, "method");
    rpc->params = json_get(rpc->body, "params");
    if (!slice_is(json_text(rpc->body, "jsonrpc"), "2.0"))
        return refuse(rpc, RPC_INVALID_REQUEST, "'jsonrpc' must be \"2.0\".");
    if (rpc->method.len == 0) return refuse(rpc, RPC_INVALID_REQUEST, "'method' must be a string.");
    if (json_type(rpc->params) != JSON_T_OBJECT && json_type(rpc->params) != JSON_T_NULL)
        return refuse(rpc, RPC_INVALID_PARAMS, "'params' must be an object.");
    return true;
}

static bool check_header(struct rpc *rpc, const char *name, struct slice sent, struct slice wanted)
{
    if (slice_equal(sent, wanted)) return true;
    rpc_fail(rpc, 400, RPC_HEADER_MISMATCH, "The header %s %s.", name,
             sent.len == 0 ? "is missing" : "differs from the body");
    return false;
}

/* A client may send the name as "=?base64?...?=". */
static bool check_name(struct rpc *rpc, struct slice sent)
{
    LOCAL_BUF(decoded, HTTP_LINE_MAX);
    struct slice inner = sent;
    if (slice_take(&inner, "=?base64?") && inner.len >= 2 &&
        slice_is(slice_skip(inner, inner.len - 2), "?=") &&
        crypto_base64_decode(&decoded, slice_first(inner, inner.len - 2)))
        sent = buf_slice(&decoded);
    return check_header(rpc, "Mcp-Name", sent, json_text(rpc->params, "name"));
}

static bool is_old_version(struct slice version)
{
    return slice_has_word(slice_of(MCP_OLD_VERSIONS), version);
}

/* `initialize` negotiates the version in its body, whatever the header says. */
static bool check_version(struct rpc *rpc, const struct http_request *request)
{
    const struct json *meta = json_get(rpc->params, "_meta");
    struct slice version = json_text(meta, META_KEY("protocolVersion"));
    struct slice header = http_header_get(request, "MCP-Protocol-Version");
    if (version.len > 0 && !check_header(rpc, "MCP-Protocol-Version", header, version))
        return false;
    if (header.len == 0 || is_old_version(header)) return true;
    if (version.len == 0 && slice_is(rpc->method, "initialize")) return true;
    if (!slice_is(header, MCP_VERSION)) return refuse_version(rpc, header);
    rpc->is_modern = true;
    if (version.len == 0 ||
        json_type(json_get(meta, META_KEY("clientCapabilities"))) != JSON_T_OBJECT)
        return refuse(rpc, RPC_INVALID_PARAMS,
                      "'params._meta' needs " META_KEY("protocolVersion") " and " META_KEY(
                          "clientCapabilities") ".");
    if (!check_header(rpc, "Mcp-Method", http_header_get(request, "Mcp-Method"), rpc->method))
        return false;
    return !slice_is(rpc->method, "tools/call") ||
           check_name(rpc, http_header_get(request, "Mcp-Name"));
}

bool rpc_read(struct rpc *rpc, struct request_context *ctx, const struct http_request *request)
{
    struct errmsg cause;
    *rpc = (struct rpc){.ctx = ctx};
    if (json_parse(&rpc->body, request->body, &cause) != 0) {
        rpc->body = NULL;
        rpc_fail(rpc, 400, RPC_PARSE_ERROR, "The body is invalid: %s.", cause.text);
        return false;
    }
    if (!read_envelope(rpc)) return false;
    if (rpc->id != NULL) return check_version(rpc, request);
    context_respond(ctx, &(struct http_response){.status = 202});
    rpc_close(rpc);
    return false;
}
