/* Writes a person's mail about the messages that they have missed. The inbox says what is unread,
 * and each text passes room_access. */
#pragma once
#include "mail/mail.h"
#include "node/worker/web_thread.h"

enum missed_state { MISSED_NOTHING, MISSED_WAITING, MISSED_DUE };

/* The newest event that both the projections and the store have. Later ones are left out. */
uint64_t missed_mail_newest(const struct web_thread *thread);
/* Reads only a few messages of each room, however many are unread. */
enum missed_state missed_mail_state(const struct web_thread *thread, const struct account *account);
/* Returns NULL unless a mail is due now. Then `mailed` is the body of its mail_sent. */
struct mail *missed_mail_write(const struct web_thread *thread, const struct account *account,
                               struct mailed *mailed);
