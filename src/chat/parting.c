#include "chat/parting.h"

#include <stdlib.h>

#include "base/mem.h"
#include "chat/room.h"

struct conversation {
    struct room_id room; /* first, for id_compare */
    struct sender_id people[DIRECT_PEOPLE_MAX];
    size_t count;
    bool is_parted;
};

struct review { /* the conversations whose marks may be wrong */
    struct conversation *all;
    size_t count, capacity;
};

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

bool parting_applies(const struct accounts *accounts, const struct sender_id *people, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (!account_is_guest(accounts_find(accounts, &people[i]))) return false;
    for (size_t i = 0; i < count; i++) {
        const struct account *one = accounts_find(accounts, &people[i]);
        for (size_t k = 0; k < i; k++)
            if (!share_room(one, accounts_find(accounts, &people[k]))) return true;
    }
    return false;
}

bool parting_separates(const struct account *one, const struct account *other)
{
    for (size_t i = 0; i < one->memberships_count; i++) {
        const struct membership *own = &one->memberships[i];
        if (own->is_parted && account_membership(other, &own->room) != NULL) return true;
    }
    return false;
}

/* ---- the marks ---- */

/* Adds the conversations that the account has joined by the event `since`, or later. */
static void review_add(struct review *review, const struct account *account, uint64_t since)
{
    for (size_t i = 0; account != NULL && i < account->memberships_count; i++) {
        const struct membership *own = &account->memberships[i];
        bool may_change = own->is_parted || (account_is_guest(account) && is_direct(own));
        if (!may_change || own->since < since) continue;
        review->all = mem_room(review->all, review->count, &review->capacity, sizeof *review->all);
        review->all[review->count++] = (struct conversation){.room = own->room};
    }
}

static void review_sort(struct review *review)
{
    size_t kept = 1;
    qsort(review->all, review->count, sizeof *review->all, id_compare);
    for (size_t i = 1; i < review->count; i++)
        if (id_compare(&review->all[i], &review->all[kept - 1]) != 0)
            review->all[kept++] = review->all[i];
    review->count = kept;
}

static struct conversation *review_find(const struct review *review, const struct membership *own)
{
    if (!is_direct(own)) return NULL;
    return bsearch(&own->room, review->all, review->count, sizeof *review->all, id_compare);
}

static void list_person(struct review *review, const struct account *account)
{
    for (size_t i = 0; i < account->memberships_count; i++) {
        struct conversation *found = review_find(review, &account->memberships[i]);
        if (found != NULL && found->count < DIRECT_PEOPLE_MAX)
            found->people[found->count++] = account->id;
    }
}

static struct shared *copy_of(const struct account *account)
{
    struct shared *bytes = account_new(account->credentials_count, account->memberships_count);
    struct account *copy = (void *)bytes->bytes;
    struct membership *memberships = copy->memberships;
    memcpy(copy, account, sizeof *copy + account->credentials_count * sizeof *copy->credentials);
    memcpy(memberships, account->memberships, account->memberships_count * sizeof *memberships);
    copy->memberships = memberships;
    return bytes;
}

/* Other threads may be reading the account, so a copy gets the new marks. */
static void mark(struct accounts **accounts, const struct review *review,
                 const struct account *account)
{
    struct shared *copy = NULL;
    for (size_t i = 0; i < account->memberships_count; i++) {
        const struct conversation *found = review_find(review, &account->memberships[i]);
        if (found == NULL || found->is_parted == account->memberships[i].is_parted) continue;
        if (copy == NULL) copy = copy_of(account);
        account_of(copy)->memberships[i].is_parted = found->is_parted;
    }
    if (copy != NULL) accounts_put(accounts, copy);
}

/* Corrects the marks, and frees the review's list. */
static void review_finish(struct review *review, struct accounts **accounts)
{
    const struct account *account;
    if (review->all == NULL) return;
    review_sort(review);
    for (size_t place = 0; (account = accounts_next(*accounts, NULL, NULL, &place)) != NULL;)
        list_person(review, account);
    for (size_t i = 0; i < review->count; i++) {
        struct conversation *one = &review->all[i];
        one->is_parted = parting_applies(*accounts, one->people, one->count);
    }
    for (size_t place = 0; (account = accounts_next(*accounts, NULL, NULL, &place)) != NULL;)
        mark(accounts, review, account);
    mem_free(review->all);
}

void parting_mark_all(struct accounts **accounts)
{
    struct review review = {.count = 0};
    const struct account *account;
    for (size_t place = 0; (account = accounts_next(*accounts, NULL, NULL, &place)) != NULL;)
        review_add(&review, account, 0);
    review_finish(&review, accounts);
}

/* Afterwards the table does not show which conversations the event has affected. */
static bool may_end_memberships(const struct accounts *accounts, const struct event *event)
{
    if (event->kind == EVENT_ROOM_DELETED || event->kind == EVENT_ACCOUNT_ERASED) return true;
    return (event->kind == EVENT_TOKEN_SET || event->kind == EVENT_ACCOUNT_DEACTIVATED) &&
           account_is_bot(accounts_find(accounts, &event->account));
}

void parting_follow(struct accounts **accounts, const struct event *event)
{
    enum event_kind kind = general_kind(event->kind);
    if (may_end_memberships(*accounts, event)) {
        parting_mark_all(accounts);
    } else if (kind == EVENT_ROOM_CREATED || kind == EVENT_MEMBERS_ADDED ||
               kind == EVENT_MEMBER_REMOVED || kind == EVENT_ROLE_SET) {
        struct review review = {.count = 0};
        struct id_list subjects;
        uint64_t since = kind == EVENT_ROOM_CREATED ? event->number : 0;
        account_subjects(&subjects, event);
        for (size_t i = 0; i < subjects.count; i++)
            review_add(&review, accounts_find(*accounts, &subjects.ids[i]), since);
        review_finish(&review, accounts);
    }
}
