#include "store/redact.h"

#include "base/unseen.h"
#include "chat/event_json.h"
#include "chat/messages/changes.h"
#include "chat/messages/poll.h"
#include "store/event_store_internal.h"

struct redaction {
    struct event_reader *reader;
    const struct accounts *accounts;
    const struct account *guest; /* NULL if the principal is not a guest */
};

static void replace_body(struct event *event, struct slice body, struct slice mentions)
{
    event->body = body;
    event->mentions = mentions;
    event->salt = (struct salt){.is_set = false};
}

/* For an event whose text no page shows. */
static int hide(const struct redaction *redaction, struct event *event)
{
    struct digest hash;
    if (redaction->guest != NULL) return ERR_NOT_FOUND;
    event_body_hash(&hash, event);
    replace_body(event, slice_of(""), slice_of(""));
    event->body_hash = hash;
    event->is_erased = true;
    return 0;
}

/* For events whose sender no page of a guest names. */
static void hide_stranger(const struct redaction *redaction, struct event *event)
{
    if (redaction->guest == NULL) return;
    const struct account *sender = accounts_find(redaction->accounts, &event->sender_id);
    if (sender == NULL || reader_sees_person(redaction->guest, sender)) return;
    event->sender_id = sender_id_unknown();
    event->sender = slice_of("");
    event->salt = (struct salt){.is_set = false};
}

static int redact_reaction(const struct redaction *redaction, struct event *event,
                           const struct event *message, const struct changes *changes)
{
    struct slice emoji = event->body;
    bool is_own = event->kind == EVENT_REACTION_CHANGED;
    if (is_own && slice_take(&emoji, "+")) {
        const struct reaction *reaction = changes_find_reaction(changes, emoji);
        if (reaction != NULL && reaction_is_by(reaction, &event->sender_id)) return 0;
        return hide(redaction, event);
    }
    if (redaction->guest != NULL || event->is_erased) return hide(redaction, event);
    replace_body(event, slice_from(is_own ? "-" : ""), slice_of(""));
    event->changes = message->changes;
    return 0;
}

/* A vote is shown until its sender changes it. A closing has the final counts. */
static int redact_poll_change(const struct redaction *redaction, struct event *event,
                              const struct event *message, const struct changes *changes)
{
    unsigned chosen = 0;
    if (redaction->guest != NULL || changes->is_removed) return hide(redaction, event);
    if (event->kind == EVENT_POLL_CLOSED) {
        event->changes = message->changes;
        return 0;
    }
    (void)votes_read(&chosen, event->body);
    return chosen == poll_choice(changes, &event->sender_id) ? 0 : hide(redaction, event);
}

/* For a message, and for the events that change one. */
static int redact_talk(const struct redaction *redaction, struct event *event)
{
    struct event message;
    struct changes changes;
    uint64_t number = is_message(event) ? event->number : event->about;
    int rv = event_reader_message(redaction->reader, number, &message, NULL);
    if (rv != 0) return rv;
    if (!changes_read(&changes, message.changes)) return ERR_DATA;
    if (is_message(event) || event->kind == EVENT_MESSAGE_EDITED) {
        struct wording present = changes_wording(&changes, &message);
        if (present.number != event->number) replace_body(event, present.text, present.mentions);
        if (redaction->guest != NULL) *event = accounts_shown_event(redaction->accounts, event);
        return 0;
    }
    if (event->kind == EVENT_REACTION_CHANGED || event->kind == EVENT_REACTION_REMOVED)
        return redact_reaction(redaction, event, &message, &changes);
    if (is_poll_kind(event->kind)) return redact_poll_change(redaction, event, &message, &changes);
    if (event->kind != EVENT_MESSAGE_REMOVED && event->kind != EVENT_MESSAGE_PINNED)
        return hide(redaction, event);
    if (event->kind == EVENT_MESSAGE_REMOVED && message.is_plain) /* the body is its digest */
        replace_body(event, slice_of("ffffffffffffffffffffffffffffffff"), slice_of(""));
    hide_stranger(redaction, event);
    return 0;
}

static int redact_room_change(const struct redaction *redaction, struct event *event,
                              const struct room_state *state)
{
    hide_stranger(redaction, event);
    /* Data format 2 did not erase a replaced description, nor record the present one's number. */
    if (event->kind == EVENT_ROOM_DESCRIBED)
        return !event->is_erased && slice_equal(event->body, state->description)
                   ? 0
                   : hide(redaction, event);
    bool is_for_guests =
        event->kind == EVENT_DESCRIPTION_REMOVED || event->kind == EVENT_MESSAGES_EXPIRED;
    return redaction->guest == NULL || is_for_guests ? 0 : ERR_NOT_FOUND;
}

struct former_member { /* a search for the last change of one membership */
    const struct account *account;
    struct slice room;
    uint64_t since; /* number of the first event that counts */
    bool was_member;
};

static bool on_earlier_row(void *owner, uint64_t number, struct slice bytes)
{
    struct former_member *search = owner;
    struct event event;
    struct id_list subjects;
    if (number < search->since) return false;
    if (!slice_equal(event_peek_room(bytes), search->room)) return true;
    if (event_decode(&event, bytes, NULL) != 0 || event.kind == EVENT_ROOM_DELETED) return false;
    bool joins = event.kind == EVENT_ROOM_CREATED || event.kind == EVENT_MEMBERS_ADDED;
    if (!joins && event.kind != EVENT_MEMBER_REMOVED) return true;
    membership_subjects(&subjects, &event);
    if (!id_list_has(&subjects, &search->account->id)) return event.kind != EVENT_ROOM_CREATED;
    search->was_member = joins;
    return false;
}

/* Only the history still knows a deleted room's members. Deletions are rare, so this reads back
 * through it, at most to the room's creation. A bot's rooms end with its token. */
static int check_former_member(struct event_reader *reader, const struct account *account,
                               const struct event *deletion)
{
    if (account == NULL || !account->is_active) return ERR_NOT_FOUND;
    struct former_member search = {.account = account, .room = deletion->room};
    const struct credential *token = account_first(account, CREDENTIAL_TOKEN);
    if (account_is_bot(account) && token != NULL) search.since = token->number;
    int rv = event_reader_back(reader, deletion->number, on_earlier_row, &search);
    return rv == 0 && !search.was_member ? ERR_NOT_FOUND : rv;
}

int redact_event(struct event_reader *reader, const struct accounts *accounts,
                 const struct principal *principal, struct event *event)
{
    const struct account *account = principal_reader(accounts, principal);
    struct redaction redaction = {reader, accounts, account_is_guest(account) ? account : NULL};
    if (event->kind == EVENT_ROOM_DELETED &&
        (redaction.guest != NULL || !reader_sees_room(account, event->room))) {
        hide_stranger(&redaction, event);
        return check_former_member(reader, account, event);
    }
    struct room_id room = room_id_of(event->room);
    const struct membership *membership = account_membership(account, &room);
    if (membership == NULL && redaction.guest != NULL) return ERR_NOT_FOUND;
    if (membership != NULL && membership->since > reader->number) return ERR_BUSY;
    if (is_roomless_kind(event->kind)) return 0;

    struct slice value;
    int rv = event_reader_room_state(reader, event->room, &value);
    if (rv != 0) return rv;
    struct room_state state = room_state_read(value);
    bool is_talk = is_message(event) || is_change(event);
    bool is_gone = is_talk ? event->seq <= state.gone_seq : event->number <= state.deleted_number;
    if (is_gone && redaction.guest != NULL) return ERR_NOT_FOUND;
    /* Version 1 has no salts, so two digests would confirm a guess at the texts between them. */
    if (event->is_plain) event->digest = digest_unknown();
    return is_talk ? redact_talk(&redaction, event) : redact_room_change(&redaction, event, &state);
}

void redact_add_line(struct buf *out, const struct event *event, const struct accounts *accounts)
{
    struct changes changes;
    size_t start = out->len;
    event_json_add_line(out, event, accounts);
    unseen_drop_hidden(out, start);
    if (!is_message(event) && changes_read(&changes, event->changes)) {
        buf_truncate(out, out->len - strlen("}\n"));
        changes_add_reactions(out, &changes);
        buf_add(out, slice_of("}\n"));
    }
}
