/* The entries of the audit log, which say who did what. projections/audit.h knows which events are
 * listed. An entry has no text or title that people wrote, except the name of a public room, an
 * item or a token.
 *
 * A settings_shared has secrets, and is erased by the next one. So a settings_named follows it with
 * the names of the changed settings. Its id is the command_id_own of the settings_shared.
 */
#pragma once
#include "chat/accounts/account.h"
#include "store/event_store.h"

struct audit_entry {
    uint64_t number;
    int64_t at_ms;
    enum event_kind kind; /* EVENT_CREDENTIAL_ENDED is always about an invitation */
    struct sender_id by;
    struct sender_id account;       /* the subject, a removed message's author, or zeros */
    char room[ROOM_MAX + 1];        /* its key, or empty */
    bool is_direct;                 /* the room; only audit_read sets it */
    uint32_t retention_s;           /* that the event sets, if it sets one */
    bool is_undoing;                /* it takes the room out of the bin */
    enum role role;                 /* that the event gives, if it gives one */
    enum sign_in_rule rule;         /* of EVENT_SIGN_IN_RULE_SET */
    enum sign_in_way way;           /* of EVENT_SESSION_BEGAN */
    char client[CLIENT_MAX + 1];    /* the same; empty after an import, and `way` is unknown then */
    struct sender_id inviter;       /* of somebody who has joined by a link, or zeros */
    char item[ITEM_NAME_MAX + 1];   /* the name of one that was removed */
    char token[NAME_MAX_BYTES + 1]; /* the name of one that was made; empty once it is erased */
    enum token_access access;       /* of that token */
    char settings[1024];            /* the names for EVENT_SETTINGS_SHARED, or empty if unknown */
};

/* Fills in what the event itself says. A settings_named stands for its settings_shared. */
void audit_entry_of(struct audit_entry *entry, const struct event *event);
/* Describes the event with this number. The caller checks who may see that. Returns 0 or an error
 * of the reader. */
int audit_entry_read(struct audit_entry *entry, struct event_reader *reader, uint64_t number);
