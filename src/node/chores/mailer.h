/* Mails people their missed messages (missed_mail.h) in rotation.
 * No mail leaves before the last one's mail_sent is committed, so a failover repeats at most one.
 */
#pragma once
#include "chat/accounts/account.h"

struct web_thread;

enum { DEFERRALS_MAX = 256 };

struct deferral { /* a person whose mail the server has refused, but may still take */
    struct sender_id person;
    uint64_t until_ms; /* clock_ms */
    unsigned doublings;
    bool is_suspect;     /* the refusal was 5xx, but did not name the address */
    uint64_t sent_count; /* of this node's accepted mails, at that time */
};

struct mailer {
    struct web_thread *thread;
    bool is_busy, must_record;
    size_t place;      /* of the next account in this round */
    uint64_t next_ms;  /* nothing begins before this time; clock_ms */
    uint64_t ended_ms; /* when the last round ended */
    uint64_t settled;  /* up to this event, the round has found nobody who waits; else 0 */
    unsigned failures; /* of mails in a row */
    struct sender_id recipient;
    uint64_t address_number; /* of the recipient, when the mail was written */
    struct mailed mailed;
    struct deferral deferrals[DEFERRALS_MAX];
};

void mailer_look(struct mailer *mailer);
/* Records what the server has done with a mail to the person, if that is news. `account` may be
 * NULL. For any web thread. */
void mailer_note(struct web_thread *thread, const struct account *account,
                 enum mail_delivery delivery);
