/* The oracle's model of guests and managers: what they see, and which events must never happen. */
#include "oracle.h"

static bool share_room(const struct oracle *oracle, const struct oracle_person *one,
                       const struct oracle_person *other)
{
    for (size_t room = 0; room < oracle->rooms_count; room++)
        if (!oracle->rooms[room].is_direct && one->in[room].since != 0 &&
            other->in[room].since != 0)
            return true;
    return false;
}

/* Is it a conversation of guests alone, of whom two share no room? */
static bool is_parted(const struct oracle *oracle, size_t room)
{
    bool has_strangers = false;
    for (size_t i = 0; oracle->rooms[room].is_direct && i < oracle->people_count; i++) {
        const struct oracle_person *one = &oracle->people[i];
        if (one->in[room].since == 0) continue;
        if (!one->is_guest) return false;
        for (const struct oracle_person *other = oracle->people; other < one; other++)
            has_strangers |= other->in[room].since != 0 && !share_room(oracle, one, other);
    }
    return has_strangers;
}

bool oracle_may_read(const struct oracle *oracle, const struct oracle_person *person, size_t room)
{
    return person->in[room].since != 0 || (!oracle->rooms[room].is_private && !person->is_guest);
}

bool oracle_may_see(const struct oracle *oracle, const struct oracle_person *person,
                    const struct oracle_person *other)
{
    for (size_t room = 0; room < oracle->rooms_count; room++)
        if (person->in[room].since != 0 && other->in[room].since != 0 && !is_parted(oracle, room))
            return true;
    return !person->is_guest || person == other;
}

/* Before FORMAT_PARTED_GUESTS, a parted conversation counts too. */
static bool may_address(const struct oracle *oracle, const struct oracle_person *person,
                        const struct oracle_person *other, uint32_t format)
{
    for (size_t room = 0; format < FORMAT_PARTED_GUESTS && room < oracle->rooms_count; room++)
        if (person->in[room].since != 0 && other->in[room].since != 0) return true;
    return oracle_may_see(oracle, person, other);
}

/* Returns somebody without an account or rooms for an unknown id. */
static const struct oracle_person *find(const struct oracle *oracle, const struct sender_id *id)
{
    static const struct oracle_person nobody;
    for (size_t i = 0; i < oracle->people_count; i++)
        if (sender_id_equal(&oracle->people[i].id, id)) return &oracle->people[i];
    return &nobody;
}

/* The operator is the only sender without an account who changes memberships. */
static bool manages(const struct oracle *oracle, const struct oracle_person *person, size_t room)
{
    const struct oracle_person *creator = find(oracle, &oracle->rooms[room].creator);
    if (!person->has_account || person->is_admin || person == creator) return true;
    for (size_t i = 0; i < oracle->people_count; i++)
        if (oracle->people[i].is_active && oracle->people[i].in[room].is_manager)
            return person->in[room].is_manager;
    return oracle->rooms[room].is_private &&
           (creator->is_guest || !creator->is_active || creator->in[room].since == 0);
}

static bool may_remove_from_outside(const struct oracle_person *sender,
                                    const struct oracle_person *member, const struct event *event)
{
    return (sender->is_admin || !sender->has_account) && member->is_guest &&
           event->version >= FORMAT_GUEST_REMOVAL;
}

static bool is_open_to_guests(const struct event *event)
{
    switch ((int)event->kind) {
    case EVENT_MESSAGE_SENT:
    case EVENT_MESSAGE_EDITED:
    case EVENT_MESSAGE_REMOVED:
    case EVENT_MESSAGE_PINNED:
    case EVENT_REACTION_CHANGED:
    case EVENT_THREAD_FOLLOWED:
    case EVENT_LATER_SET:
    case EVENT_ROOM_MARKED:
    case EVENT_MEMBER_REMOVED: return true;
    default: return event->kind == EVENT_ROOM_CREATED && event->body.len > 0;
    }
}

static bool is_writing(enum event_kind kind)
{
    return kind == EVENT_MESSAGE_SENT || kind == EVENT_MESSAGE_EDITED ||
           kind == EVENT_MESSAGE_PINNED || kind == EVENT_REACTION_CHANGED;
}

/* `other` is one of the people whom the event's body names. */
static const char *broken_rule_about(const struct oracle *oracle, const struct event *event,
                                     size_t room, const struct oracle_person *other)
{
    const struct oracle_person *sender = find(oracle, &event->sender_id);
    enum event_kind kind = event->kind;
    if (kind == EVENT_ROOM_CREATED && !may_address(oracle, sender, other, event->version))
        return "a guest has opened a conversation with a stranger";
    if (kind == EVENT_MEMBER_REMOVED && sender->is_guest && other != sender)
        return "a guest has removed somebody";
    if (kind == EVENT_MEMBER_REMOVED && other != sender && !manages(oracle, sender, room))
        return "somebody who does not manage the room has removed a member";
    if (kind == EVENT_MEMBER_REMOVED && !oracle_may_read(oracle, sender, room) &&
        !may_remove_from_outside(sender, other, event))
        return "an outsider has removed somebody from a private room";
    if (kind == EVENT_MANAGER_SET && event->body.at[0] == '+' &&
        (other->is_guest || other->in[room].since == 0))
        return "a guest or an outsider has become a manager";
    if (kind == EVENT_MEMBERS_ADDED && other->is_guest && !manages(oracle, sender, room))
        return "somebody who does not manage the room has added a guest";
    return NULL;
}

const char *oracle_broken_rule(const struct oracle *oracle, const struct event *event, size_t room)
{
    const struct oracle_person *sender = find(oracle, &event->sender_id);
    enum event_kind kind = event->kind;
    struct sender_id id;
    if (sender->is_guest && !is_open_to_guests(event)) return "a guest has managed a room";
    if (sender->is_guest && kind != EVENT_ROOM_CREATED && sender->in[room].since == 0)
        return "a guest has acted outside their rooms";
    if (is_writing(kind) && event->version >= FORMAT_PARTED_GUESTS && is_parted(oracle, room))
        return "a guest has written in a parted conversation";
    if (event_kinds[kind].author == BY_MANAGER && !manages(oracle, sender, room))
        return "somebody who does not manage the room has changed it";
    for (struct slice rest = slice_skip(event->body, kind == EVENT_MANAGER_SET ? 1 : 0);
         slice_to_bytes(slice_first(rest, 2 * sizeof id), &id, sizeof id);
         rest = slice_skip(rest, 2 * sizeof id)) {
        const char *broken = broken_rule_about(oracle, event, room, find(oracle, &id));
        if (broken != NULL) return broken;
    }
    return NULL;
}
