/* The planner's part for rooms and their members. */
#include "chat/permissions.h"
#include "chat/rescue/rescue_plan.h"
#include "chat/rooms/room_rules.h"

static const struct room_card *card_of(const struct plan *plan, struct slice name)
{
    const struct chat *chat = plan->chat;
    return catalog_find_for(chat->catalog, accounts_operator(chat->accounts), name);
}

/* Returns the number of the chat's last such event in the room since the fork, or 0. */
static uint64_t last_since(const struct plan *plan, enum event_kind kind, struct slice room)
{
    return targets_last(plan->since, (struct target){.kind = kind, .room = room_id_of(room)});
}

/* ---- which room is it? ---- */

/* The same people always have the same direct conversation, so that one needs no second. */
static enum verdict plan_creation(struct plan *plan)
{
    struct slice key = plan->event->room;
    if (room_is_private(key)) {
        if (last_since(plan, EVENT_ROOM_DELETED, key) != 0) return VERDICT_DELETED;
        return card_of(plan, key) == NULL ? VERDICT_SEND : VERDICT_DONE;
    }
    for (unsigned copy = 2; card_of(plan, plan->command->room) != NULL; copy++) {
        buf_reset(plan->room);
        buf_printf(plan->room, "%.*s-%u", (int)key.len, key.at, copy);
        plan->command->room = buf_slice(plan->room);
    }
    return VERDICT_SEND;
}

/* Gives the command the key that the event's room has now. */
static enum verdict find_room(struct plan *plan)
{
    struct command *command = plan->command;
    const struct lost_event *birth = lost_part_find(plan->part, plan->lost->birth);
    struct event made = {.number = 0};
    if (birth != NULL && birth->event.kind == EVENT_ROOM_DELETED) return VERDICT_NO_ROOM;
    if (birth != NULL && !room_is_private(command->room)) {
        if (!plan_translate(plan, birth->event.number, &made)) return VERDICT_NO_ROOM;
        buf_add(plan->room, made.room);
        command->room = buf_slice(plan->room);
    }
    if (last_since(plan, EVENT_ROOM_DELETED, command->room) > made.number) return VERDICT_DELETED;
    if (!accounts_enabled(plan->chat->accounts)) return VERDICT_SEND;
    const struct room_card *card = card_of(plan, command->room);
    if (card == NULL) { /* a bot's message makes a public room */
        bool is_bot = account_is_bot(accounts_find(plan->chat->accounts, &command->sender_id));
        bool makes_room = is_message(plan->event) && is_bot && !room_is_private(command->room);
        return makes_room ? VERDICT_SEND : VERDICT_NO_ROOM;
    }
    bool is_another = !slice_equal(card->key, command->room) ||
                      (!room_is_private(card->key) &&
                       last_since(plan, EVENT_ROOM_CREATED, card->key) > made.number);
    return is_another ? VERDICT_NO_ROOM : VERDICT_SEND;
}

/* ---- members ---- */

/* A bot that was removed, or has a new token, must not get the old one's rooms. */
static bool may_join(const struct plan *plan, const struct account *account)
{
    const struct credential *token = account_first(account, CREDENTIAL_TOKEN);
    if (account == NULL || account->is_erased) return false;
    return !account_is_bot(account) ||
           (account->is_active && (token == NULL || token->number <= plan->fork));
}

/* An administrator has then chosen their rooms, and could not see the lost ones. */
static bool has_become_guest(const struct plan *plan, const struct account *account)
{
    struct target role = {.kind = EVENT_ROLE_SET, .who = account->id};
    return account_is_guest(account) && targets_last(plan->since, role) != 0;
}

static enum verdict plan_members(struct plan *plan, const struct room_card *card)
{
    struct id_list people;
    struct target lost = target_of(plan->event, plan->lost->birth);
    struct target now = {.kind = lost.kind, .room = card->id};
    enum verdict verdict = VERDICT_DONE;
    (void)id_list_read(&people, plan->event->body);
    for (size_t i = 0; i < people.count; i++) {
        const struct account *account = accounts_find(plan->chat->accounts, &people.ids[i]);
        lost.who = now.who = people.ids[i];
        if (!may_join(plan, account) || account_membership(account, &card->id) != NULL ||
            targets_last(&plan->part->targets, lost) > plan->event->number)
            continue;
        if (targets_last(plan->since, now) != 0 || has_become_guest(plan, account))
            verdict = VERDICT_CHANGED;
        else
            buf_add_hex(plan->text, &account->id, sizeof account->id);
    }
    plan->command->text = buf_slice(plan->text);
    if (plan->text->len > 0) return VERDICT_SEND;
    return plan->lost->is_undone ? VERDICT_DONE : verdict; /* it needs its trace */
}

/* A member who was removed and added again only loses their appointment. */
static enum verdict plan_removal(struct plan *plan, const struct room_card *card)
{
    struct target target = target_of(plan->event, plan->lost->birth);
    const struct account *account = accounts_find(plan->chat->accounts, &target.who);
    if (account_membership(account, &card->id) == NULL) return VERDICT_DONE;
    if (lost_part_ends_with(plan->part, plan->lost)) return VERDICT_SEND;
    target.kind = EVENT_MANAGER_SET;
    if (!room_has_appointed(card, account) ||
        targets_last(&plan->part->targets, target) > plan->event->number)
        return VERDICT_DONE;
    buf_add_char(plan->text, '-');
    buf_add(plan->text, plan->event->body);
    plan->command->kind = EVENT_MANAGER_SET;
    plan->command->text = buf_slice(plan->text);
    return VERDICT_SEND;
}

static enum verdict plan_manager(struct plan *plan, const struct room_card *card)
{
    struct sender_id id = target_of(plan->event, 0).who;
    const struct account *account = accounts_find(plan->chat->accounts, &id);
    bool is_appointed = room_has_appointed(card, account);
    if (rescue_way_of(plan->event) == RESCUE_FIRST)
        return is_appointed ? VERDICT_SEND : VERDICT_DONE;
    if (is_appointed || account_membership(account, &card->id) == NULL ||
        !room_takes_manager(account))
        return VERDICT_DONE;
    return plan_unless_changed(plan);
}

/* ---- the room's state ---- */

static enum verdict plan_description_removal(struct plan *plan)
{
    struct event description;
    if (!plan_translate(plan, plan->event->about, &description) || description.is_erased)
        return VERDICT_DONE;
    plan->command->about = description.number;
    return VERDICT_SEND;
}

enum verdict plan_in_room(struct plan *plan)
{
    const struct event *event = plan->event;
    bool is_last = lost_part_ends_with(plan->part, plan->lost);
    if (event->kind == EVENT_ROOM_CREATED) return plan_creation(plan);
    if (rescue_rules[event->kind].unless != NULL && !is_last) return VERDICT_DONE;
    /* The last description was removed, but has still replaced the one before. */
    bool clears = event->kind == EVENT_ROOM_DESCRIBED && is_last;
    if (event->is_erased && !clears && !is_removal(event)) return VERDICT_DONE;
    enum verdict verdict = find_room(plan);
    if (rescue_way_of(event) == RESCUE_LISTED)
        return verdict == VERDICT_SEND ? VERDICT_LIST : VERDICT_DONE;
    if (verdict != VERDICT_SEND) return verdict;
    if (event->kind == EVENT_DESCRIPTION_REMOVED) return plan_description_removal(plan);
    if (is_message(event) || event->about != 0) return plan_for_message(plan);
    if (!is_management_kind(event->kind)) return plan_unless_changed(plan);
    const struct room_card *card = card_of(plan, plan->command->room);
    if (card == NULL) return VERDICT_NO_ROOM;
    const struct account *sender = accounts_find(plan->chat->accounts, &event->sender_id);
    if (event->kind == EVENT_MEMBERS_ADDED) return plan_members(plan, card);
    if (event->kind == EVENT_MEMBER_REMOVED) return plan_removal(plan, card);
    if (event->kind == EVENT_MANAGER_SET) return plan_manager(plan, card);
    if (event->kind == EVENT_ROOM_MARKED && account_membership(sender, &card->id) == NULL)
        return VERDICT_DONE;
    return rescue_way_of(event) == RESCUE_FIRST ? VERDICT_SEND : plan_unless_changed(plan);
}
