/* Puts an entry of the audit log (store/audit.h) into words: "kari deactivated ola". Pure. */
#pragma once
#include "store/audit.h"

struct audit_names { /* how the reader knows the parts of an entry */
    struct slice by, subject;
    struct slice room, inviter, client; /* empty if the entry has none */
    bool is_bot;                        /* the subject */
};

void audit_add_sentence(struct buf *out, const struct audit_entry *entry,
                        const struct audit_names *names, uint8_t language);
