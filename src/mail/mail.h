/* A mail in plain text to one person, and its form for SMTP (RFC 5322 and MIME).
 *
 * The subject and the body may have any text in UTF-8. It cannot add a header or a recipient.
 */
#pragma once
#include "base/buf.h"
#include "chat/accounts/mail_address.h"
#include "chat/ids.h"

enum { MAIL_HEADER_MAX = 900, MAIL_BODY_MAX = 256 * 1024 }; /* bytes */

struct mail {
    char to[EMAIL_MAX + 1];
    const char *kind;         /* a word for the log, such as "reset" */
    struct sender_id account; /* whom it is for; zeros if they have no account */
    uint32_t retry_ms;        /* for this long, it is sent again after a temporary failure */
    uint8_t language;
    struct buf subject, body; /* lines end with "\n" */
    struct buf unsubscribe;   /* a URL for RFC 8058, or empty */
    uint64_t thread;          /* mail programs group the mails that have the same; 0 = none */
    bool is_secret;           /* nobody may learn that it was sent, so it changes no public check */
};

struct mail_figures { /* a node's attempts since it started */
    uint64_t sent, refused, failed;
};

/* `to` must be valid (mail_address_is_valid). */
struct mail *mail_new(const char *to, uint8_t language);
/* `mail` may be NULL. */
void mail_free(struct mail *mail);
/* Appends the headers and the body. `from` must be valid; `name` is the sender's, and any text. */
void mail_encode(struct buf *out, const struct mail *mail, const char *from, struct slice name);
