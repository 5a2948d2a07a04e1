/* Logs the events that take access or data away. A restore undoes those after its backup, and the
 * log is the only place from which an operator can repeat them. Also logs the audit log's entries.
 *
 * The lines have ids and room keys, but no logins, names or titles.
 */
#pragma once
#include "chat/accounts/accounts.h"
#include "store/audit.h"

/* `before` is the table of accounts from before the event's raft entry. */
void access_log_event(const struct event *event, const struct accounts *before, bool is_purging);
/* Any thread. */
void access_log_entry(const struct audit_entry *entry);
