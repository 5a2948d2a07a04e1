/* Finds the email addresses in a text that people paste or save, such as rows of a spreadsheet or
 * the recipients of a mail. Each word with an @ must be an address, except in comments, URLs and
 * handles. A mail cannot be taken back, so a table that leaves a doubt is refused. Pure. */
#pragma once
#include "chat/accounts/mail_address.h"
#include "chat/outcome.h"

enum { ADDRESS_LIST_MAX = 100 }; /* on a page, which sends all mails in one request */

struct address_list {
    /* The caller sets these. */
    char (*addresses)[EMAIL_MAX + 1]; /* gets them in lower case, each once */
    size_t capacity;
    bool is_for_guests;

    size_t count;
};

/* Fails if the UTF-8 text has an invalid or doubtful address, none, or too many. */
struct outcome address_list_read(struct address_list *list, struct slice text, uint8_t language);
bool address_list_has(const struct address_list *list, const char *address);
