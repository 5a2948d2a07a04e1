#include "cluster/members/redeem.h"

#include "base/wire.h"
#include "cluster/net/dial_error.h"

enum { RESPONSE_MS = 10 * 1000 };

struct redemption {
    const struct join_token *token;
    struct buf *welcome;
    struct errmsg *errmsg;
    int rv;
    struct transport *transport;
    struct link *link;
    uv_timer_t deadline;
};

static void end(void *owner)
{
    struct redemption *redemption = owner;
    if (redemption->link != NULL) link_close(redemption->link);
    transport_close(redemption->transport, NULL, NULL);
    uv_close((uv_handle_t *)&redemption->deadline, NULL);
}

static void on_deadline(uv_timer_t *timer)
{
    end(timer->data);
}

static ssize_t on_bytes(void *owner, struct slice bytes)
{
    struct redemption *redemption = owner;
    struct wire wire = wire_of(bytes);
    struct slice response = wire_take(&wire, wire_get_u32(&wire));
    if (wire.failed) return 0;
    struct slice rest = slice_skip(response, 1);
    if (response.len > 0 && response.at[0] == 1) {
        buf_add(redemption->welcome, rest);
        redemption->rv = 0;
    } else if (rest.len > 0 && wire_is_line(rest)) {
        errmsg_set(redemption->errmsg, "%.*s", (int)rest.len, rest.at);
        redemption->rv = ERR_DENIED;
    }
    return ERR_CLOSED;
}

static void on_dialed(struct dial *dial, struct link *link, int status)
{
    struct redemption *redemption = dial->owner;
    struct link_reader reader = {.owner = redemption, .on_bytes = on_bytes, .on_end = end};
    const char *address = redemption->token->address;
    char reason[REASON_MAX];
    redemption->link = link;
    if (status == 0) {
        errmsg_set(redemption->errmsg, "%s did not answer, so the token may be used up", address);
        uv_timer_start(&redemption->deadline, on_deadline, RESPONSE_MS, 0);
        if (link_read(link, &reader, 5 + WELCOME_MAX) == 0) return;
    } else if (dial->stage <= DIAL_CONNECT) {
        dial_error_explain(reason, &(struct dial_error){
                                       .address = address, .error = status, .stage = dial->stage});
        errmsg_set(redemption->errmsg, "%s", reason);
    } else {
        redemption->rv = dial->stage == DIAL_SECRET ? ERR_DENIED : ERR_IO;
        errmsg_set(redemption->errmsg,
                   "%s did not prove that it made this token. It is not the cluster, or the token "
                   "was altered. No secret was sent",
                   address);
    }
    end(redemption);
}

int redeem(struct buf *welcome, const struct join_token *token, const char *self,
           struct errmsg *errmsg)
{
    uv_loop_t loop;
    struct redemption redemption = {
        .token = token, .welcome = welcome, .errmsg = errmsg, .rv = ERR_IO};
    struct dial dial = {.owner = &redemption, .on_dialed = on_dialed};
    struct transport_options options = {.loop = &loop,
                                        .self = self,
                                        .ticket = token->ticket,
                                        .secret = slice_make(token->key, sizeof token->key)};
    uv_loop_init(&loop);
    if (transport_open(&redemption.transport, &options, errmsg) == 0) {
        uv_timer_init(&loop, &redemption.deadline);
        redemption.deadline.data = &redemption;
        transport_dial(redemption.transport, &dial, LINK_JOIN, 0, token->address);
    }
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    return redemption.rv;
}
