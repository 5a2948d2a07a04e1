#include "chat/rooms/guest_isolation.h"

#include "chat/rooms/catalog.h"

/* ---- the rule ---- */

static bool is_direct(const struct membership *membership)
{
    return (membership->flags & MEMBERSHIP_DIRECT) != 0;
}

static bool share_room(const struct account *one, const struct account *other)
{
    for (size_t i = 0; i < one->memberships_count; i++) {
        const struct membership *own = &one->memberships[i];
        if (!is_direct(own) && account_membership(other, &own->room) != NULL) return true;
    }
    return false;
}

static bool may_be_parted(const struct account *account)
{
    return account_is_guest(account) || account_is_bot(account);
}

bool guest_isolation_applies(const struct accounts *accounts, const struct sender_id *people,
                             size_t count)
{
    bool has_guest = false;
    for (size_t i = 0; i < count; i++) {
        const struct account *account = accounts_find(accounts, &people[i]);
        if (!may_be_parted(account)) return false;
        has_guest |= account_is_guest(account);
    }
    if (!has_guest) return false;
    for (size_t i = 0; i < count; i++) {
        const struct account *one = accounts_find(accounts, &people[i]);
        for (size_t k = 0; k < i; k++)
            if (!share_room(one, accounts_find(accounts, &people[k]))) return true;
    }
    return false;
}

bool guest_isolation_separates(const struct account *one, const struct account *other)
{
    for (size_t i = 0; i < one->memberships_count; i++) {
        const struct membership *own = &one->memberships[i];
        if (own->is_parted && account_membership(other, &own->room) != NULL) return true;
    }
    return false;
}

bool guest_isolation_closes(const struct account *account, const struct room_id *room)
{
    const struct membership *membership = account_membership(account, room);
    return membership != NULL && membership->is_parted;
}

bool guest_isolation_refuses(const struct accounts *accounts, const struct command *command)
{
    if (!room_is_private(command->room) || command->kind == EVENT_ROOM_CREATED ||
        kind_has(command->kind, KIND_IN_ARCHIVE))
        return false;
    struct room_id room = room_id_of(command->room);
    return guest_isolation_closes(accounts_find(accounts, &command->sender_id), &room);
}

/* ---- the marks ---- */

struct review {
    struct chat *chat;
    struct id_list copied; /* accounts that no other thread has yet, so they can be changed */
};

static void mark(struct review *review, const struct sender_id *id, const struct room_id *room,
                 bool is_parted)
{
    struct accounts **accounts = &review->chat->accounts;
    const struct account *account = accounts_find(*accounts, id);
    if (guest_isolation_closes(account, room) == is_parted) return;
    ptrdiff_t place = account_membership(account, room) - account->memberships;
    if (!id_list_has(&review->copied, id)) {
        accounts_put(accounts, account_copy(account, (struct account_space){0}));
        id_list_put(&review->copied, id);
    }
    accounts_find(*accounts, id)->memberships[place].is_parted = is_parted;
}

/* An erased person or a removed bot is still on the card, but no longer counts. */
static void review_room(struct review *review, struct room_id room)
{
    const struct chat *chat = review->chat;
    const struct room_card *card = catalog_find_id(chat->catalog, &room);
    if (card == NULL) return;
    const struct sender_id *listed = (const void *)card->state.people.at;
    struct sender_id people[DIRECT_PEOPLE_MAX] = {0};
    size_t count = 0;
    for (size_t i = 0; i < card->state.people.len / sizeof *listed && i < DIRECT_PEOPLE_MAX; i++)
        if (account_membership(accounts_find(chat->accounts, &listed[i]), &room) != NULL)
            people[count++] = listed[i];
    bool is_parted = guest_isolation_applies(chat->accounts, people, count);
    for (size_t i = 0; i < count; i++)
        mark(review, &people[i], &room, is_parted);
}

static void review_account(struct review *review, struct sender_id id)
{
    const struct account *account = accounts_find(review->chat->accounts, &id);
    for (size_t i = 0; account != NULL && i < account->memberships_count; i++) {
        const struct membership *own = &account->memberships[i];
        if (!own->is_parted && !(is_direct(own) && may_be_parted(account))) continue;
        review_room(review, own->room);
        account = accounts_find(review->chat->accounts, &id); /* a copy may have replaced it */
    }
}

void guest_isolation_mark_all(struct chat *chat)
{
    struct review review = {.chat = chat};
    const struct account *account;
    for (size_t place = 0; (account = accounts_next(chat->accounts, NULL, NULL, &place)) != NULL;)
        if (account_is_guest(account)) review_account(&review, account->id);
}

/* Afterwards the table does not show which conversations the event has affected. */
static bool may_end_memberships(const struct accounts *accounts, const struct event *event)
{
    if (event->kind == EVENT_ROOM_DELETED || event->kind == EVENT_ACCOUNT_ERASED) return true;
    return (event->kind == EVENT_TOKEN_SET || event->kind == EVENT_ACCOUNT_DEACTIVATED) &&
           account_is_bot(accounts_find(accounts, &event->account));
}

void guest_isolation_follow(struct chat *chat, const struct event *event)
{
    enum event_kind kind = general_kind(event->kind);
    struct review review = {.chat = chat};
    if (may_end_memberships(chat->accounts, event)) {
        guest_isolation_mark_all(chat);
    } else if (kind == EVENT_ROOM_CREATED) {
        review_room(&review, room_id_of(event->room));
    } else if (kind == EVENT_MEMBERS_ADDED || kind == EVENT_MEMBER_REMOVED ||
               kind == EVENT_ROLE_SET) {
        struct id_list subjects;
        account_subjects(&subjects, event);
        for (size_t i = 0; i < subjects.count; i++)
            review_account(&review, subjects.ids[i]);
    }
}
