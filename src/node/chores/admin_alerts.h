/* Mails the administrators about lasting problems (domain/trouble.h): when one is added, each day,
 * and when all have ended.
 *
 * The leader warns, and without a leader every node does, so this chore ignores chores_may_work.
 * Nothing can be stored then, so this state is only in memory. The node that has warned also
 * reports the end.
 */
#pragma once
#include "chat/ids.h"

struct web_thread;

struct admin_alerts {
    struct web_thread *thread;
    uint64_t told;             /* the open problems that it has warned of */
    int64_t told_at_ms;        /* wall clock */
    bool has_warned;           /* the mail server has accepted a warning since the last recovery */
    bool is_recovery;          /* the news for `waiting` */
    struct sender_id *waiting; /* the administrators who have not got it yet */
    size_t waiting_count, next;
    bool is_sending;
    uint64_t backoff_ms, retry_at_ms;
};

void admin_alerts_look(struct admin_alerts *alerts);
void admin_alerts_close(struct admin_alerts *alerts);
