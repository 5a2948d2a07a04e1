/* Reads the audit log: who did what, newest first. The projection lists the events' numbers, so a
 * page costs the same however many messages lie between its entries.
 */
#pragma once
#include "chat/permissions.h"
#include "projections/projections.h"
#include "store/audit.h"

enum { AUDIT_PAGE = 100 };

struct audit {
    enum audit_list list;
    uint64_t next; /* reading goes on below this number; 0 = at the newest, or at the end */
    size_t count;
    struct audit_entry entries[AUDIT_PAGE];
};

/* Reads one page. Everybody can read their own AUDIT_RESETS; the other lists are for
 * administrators. Returns 0, ERR_DENIED or an error of the reader. */
int audit_read(struct audit *audit, const struct projections *projections,
               struct event_reader *reader, const struct principal *principal);
/* Lists the guests whom the entry's event has added or removed, or else only entry->account. */
void audit_subjects(struct id_list *ids, const struct projections *projections,
                    const struct audit_entry *entry);
/* Has the provider refused the person since their last sign-in? Unlike the account, the projection
 * also knows refusals from before FORMAT_REFUSALS. `account` may be NULL. */
bool audit_is_refused(const struct projections *projections, const struct account *account);
/* Is the event in AUDIT_CHANGES or AUDIT_SIGN_INS? */
bool audit_has(const struct projections *projections, const struct event *event);
