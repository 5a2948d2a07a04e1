/* The limits of a client address and of an account. A whole office may share one address, so a
 * connection counts for its address only until we know its account. */
#include "base/ascii.h"
#include "base/log.h"
#include "web/conn_state.h"

enum { ACCOUNT_FACTOR = 2 /* an account may have as much as this many addresses */ };

static void log_refused(const struct conn *conn, const char *what, uint32_t max)
{
    struct slice address = conn_ip(conn);
    log_warn("too many connections from one address",
             "address=%.*s %s=%u setting=http.max_per_address", (int)address.len, address.at, what,
             max);
}

bool conn_is_too_many(const struct conn *conn)
{
    const struct conn_limits *limits = &conn->server->limits;
    uint32_t max = 2 * limits->per_address_max;
    if (max == 0 || limits->behind_proxy || address_connections(conn->address) <= max) return false;
    log_refused(conn, "connections_max", max);
    return true;
}

/* Adds the connection to the counts of its account (1), or moves it back to its address (-1). */
static void move_counts(struct conn *conn, int change)
{
    conn->address->exempt += (uint32_t)change;
    if (!conn->was_websocket) return;
    conn->address->websockets -= (uint32_t)change;
    conn->account->websockets += (uint32_t)change;
}

void conn_leave_account(struct conn *conn)
{
    if (conn->account == NULL) return;
    move_counts(conn, -1);
    ip_counts_leave(&conn->server->accounts, conn->account);
    conn->account = NULL;
}

static bool enter_account(struct conn *conn, const uint8_t id[16], bool is_websocket)
{
    uint32_t max = ACCOUNT_FACTOR * conn->server->limits.per_address_max;
    char hex[2 * 16 + 1] = "";
    ascii_write_hex(hex, id, 16);
    conn_leave_account(conn);
    struct address *account = ip_counts_enter(&conn->server->accounts, slice_from(hex));
    bool is_full =
        is_websocket ? account->websockets >= max : address_connections(account) > 2 * max;
    if (max > 0 && is_full) {
        if (is_websocket)
            log_warn("too many pages of one account",
                     "account=%s pages_max=%u setting=http.max_per_address", hex, max);
        ip_counts_leave(&conn->server->accounts, account);
        return false;
    }
    conn->account = account;
    move_counts(conn, 1);
    return true;
}

bool conn_set_account(struct conn *conn, const uint8_t id[16])
{
    return enter_account(conn, id, conn->was_websocket);
}

int conn_count_request(struct conn *conn, const struct http_request *request, bool is_upgrade)
{
    const struct conn_handler *handler = &conn->server->handler;
    uint32_t max = conn->server->limits.per_address_max;
    uint8_t id[16];
    /* A plain request beyond its account's limit goes on, and counts for its address. */
    if (handler->find_account != NULL && handler->find_account(handler->owner, request, id))
        return enter_account(conn, id, is_upgrade) || !is_upgrade ? 0 : 429;
    if (!is_upgrade || max == 0 || conn->address->websockets < max) return 0;
    log_refused(conn, "pages_max", max);
    return 429;
}

struct slice conn_client(const struct conn *conn)
{
    return address_text(conn_counted(conn));
}
