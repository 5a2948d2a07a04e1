#include "projections/audit.h"

#include "chat/body.h"
#include "chat/rooms/room.h"

/* ---- writing ---- */

/* A purge has one entry, and none for each of its removals. */
static bool is_purged(const struct projecting *p)
{
    struct audit_row key = {.list = AUDIT_PURGES, .person = short_id(&p->about->sender_id)};
    const struct audit_row *newest = tree_first(&p->tables[TABLE_AUDIT], &key, 2);
    return newest != NULL && ~newest->order > p->about->number;
}

static void follow_role(struct projecting *p)
{
    enum event_kind kind = general_kind(p->event->kind);
    struct guest_row guest = {short_id(&p->event->account)};
    if (kind != EVENT_ACCOUNT_CREATED && kind != EVENT_ROLE_SET) return;
    if (kind != p->event->kind) /* the twins of those two kinds make guests */
        tree_open(&p->tables[TABLE_GUESTS], &guest);
    else
        tree_drop(&p->tables[TABLE_GUESTS], &guest);
}

/* Imported events are left out, because Slack's export does not say who added whom. */
static void add_moved_guests(struct projecting *p)
{
    const struct event *event = p->event;
    struct id_list people;
    if (event->is_imported || !id_list_read(&people, event->body)) return;
    for (size_t i = 0; i < people.count; i++) {
        struct moved_guest_row row = {event->number, short_id(&people.ids[i]), people.ids[i]};
        if (tree_find(&p->tables[TABLE_GUESTS], &(struct guest_row){row.person}) != NULL)
            *(struct moved_guest_row *)tree_open(&p->tables[TABLE_MOVED_GUESTS], &row) = row;
    }
}

static bool moves_guests(const struct projecting *p)
{
    struct moved_guest_row key = {.number = p->event->number};
    return tree_first(&p->tables[TABLE_MOVED_GUESTS], &key, 1) != NULL;
}

static bool is_audited_change(const struct projecting *p)
{
    const struct event *event = p->event;
    switch (event_kinds[event->kind].audit) {
    case LOGS_NEVER:
    case LOGS_SIGN_IN: break;
    case LOGS_ALWAYS: return true;
    case LOGS_FOR_OTHERS: return !sender_id_equal(&event->sender_id, &event->account);
    case LOGS_MODERATION:
        return !sender_id_equal(&event->sender_id, &p->about->sender_id) && !is_purged(p);
    case LOGS_INVITATION: return general_kind(p->about->kind) == EVENT_INVITATION_MADE;
    case LOGS_REMOVED_ITEM: return event_removes_item(event);
    case LOGS_GUESTS: return moves_guests(p);
    case LOGS_GUESTS_AND_SUCCESSORS: /* the operator has a name in events */
        return moves_guests(p) || (event->sender.len > 0 && room_is_private(event->room));
    }
    return false;
}

static bool is_about_signing_in(const struct event *event)
{
    return event_kinds[event->kind].audit == LOGS_SIGN_IN &&
           sender_id_equal(&event->sender_id, &event->account);
}

static void add_row(struct projecting *p, enum audit_list list, uint64_t person)
{
    tree_open(&p->tables[TABLE_AUDIT], &(struct audit_row){list, person, ~p->event->number});
}

void project_audit(struct projecting *p)
{
    const struct event *event = p->event;
    struct sender_id purged;
    if (is_message(event)) return;
    follow_role(p);
    if (event->kind == EVENT_MEMBERS_ADDED || event->kind == EVENT_MEMBER_REMOVED)
        add_moved_guests(p);
    if (is_audited_change(p)) add_row(p, AUDIT_CHANGES, ANYBODY);
    if (is_about_signing_in(event)) add_row(p, AUDIT_SIGN_INS, ANYBODY);
    if (event->kind == EVENT_RESET_LINK_MADE) add_row(p, AUDIT_RESETS, short_id(&event->account));
    if (event->kind == EVENT_PURGE_BEGAN && slice_to_bytes(event->body, &purged, sizeof purged))
        add_row(p, AUDIT_PURGES, short_id(&purged));
    struct audit_row refused = {.list = AUDIT_REFUSED, .person = short_id(&event->account)};
    if (event->kind == EVENT_PROVIDER_REFUSED) tree_open(&p->tables[TABLE_AUDIT], &refused);
    if (event->kind == EVENT_SESSION_BEGAN) tree_drop(&p->tables[TABLE_AUDIT], &refused);
}

/* ---- reading ---- */

bool audit_is_refused(const struct projections *projections, const struct account *account)
{
    /* A refusal ends all sessions. The projection may lack the newest sign-in. */
    if (account == NULL || account_first(account, CREDENTIAL_SESSION) != NULL) return false;
    struct audit_row key = {.list = AUDIT_REFUSED, .person = short_id(&account->id)};
    return account->refusal_number != 0 ||
           tree_find(&projections->tables[TABLE_AUDIT], &key) != NULL;
}

bool audit_has(const struct projections *projections, const struct event *event)
{
    struct audit_row key = {.list = is_about_signing_in(event) ? AUDIT_SIGN_INS : AUDIT_CHANGES,
                            .order = ~event->number};
    return !is_message(event) && tree_find(&projections->tables[TABLE_AUDIT], &key) != NULL;
}

void audit_subjects(struct id_list *ids, const struct projections *projections,
                    const struct audit_entry *entry)
{
    const struct moved_guest_row key = {.number = entry->number}, *row;
    struct tree_range range = tree_range(&projections->tables[TABLE_MOVED_GUESTS], &key, 1);
    ids->count = 0;
    while ((row = tree_next(&range)) != NULL)
        (void)id_list_put(ids, &row->id);
    if (ids->count == 0) (void)id_list_put(ids, &entry->account);
}

int audit_read(struct audit *audit, const struct projections *projections,
               struct event_reader *reader, const struct principal *principal)
{
    bool is_own = audit->list == AUDIT_RESETS;
    if (!is_own && !principal_is_admin(principal)) return ERR_DENIED;
    struct audit_row key = {audit->list, is_own ? short_id(&principal->id) : ANYBODY,
                            ~(audit->next - 1)};
    struct tree_range range = tree_range(&projections->tables[TABLE_AUDIT], &key, 2);
    const struct audit_row *row;
    for (audit->count = 0; (row = tree_next(&range)) != NULL && audit->count < AUDIT_PAGE;) {
        struct audit_entry *entry = &audit->entries[audit->count++];
        int rv = audit_entry_read(entry, reader, ~row->order);
        if (rv != 0) return rv;
        struct id_list subjects;
        audit_subjects(&subjects, projections, entry);
        entry->account = subjects.ids[0];
        struct room_id id = room_id_of(slice_from(entry->room));
        const struct room_row *room = projections_room(projections, short_id(&id));
        entry->is_direct = room != NULL && room->is_direct;
    }
    audit->next = row == NULL ? 0 : audit->entries[AUDIT_PAGE - 1].number;
    return 0;
}
