/* The audit log: what administrators did with accounts and the whole chat, and who joined. It is
 * read from the history itself, newest first.
 */
#pragma once
#include "chat/permissions.h"
#include "store/event_store.h"

enum { AUDIT_PAGE = 100 };

struct audit_entry {
    uint64_t number;
    int64_t at_ms;
    enum event_kind kind; /* EVENT_CREDENTIAL_ENDED is always about an invitation */
    struct sender_id by, account;
    uint32_t retention_s; /* of EVENT_RETENTION_SET */
    enum role role;       /* that the event gives, if it gives one */
};

struct audit {
    uint64_t next; /* reading goes on below this number; 0 = at the newest, or at the end */
    size_t count;
    struct audit_entry entries[AUDIT_PAGE];
};

/* Adds entries until the page is full, the history ends or clock_ns passes the deadline. Returns 0,
 * ERR_DATA, or ERR_DENIED unless the principal is an administrator. Any thread. */
int audit_read(struct audit *audit, struct event_reader *reader, const struct principal *principal,
               uint64_t deadline_ns);
