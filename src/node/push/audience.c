#include "node/push/audience.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/sorted.h"
#include "chat/accounts/all_accounts.h"
#include "chat/accounts/credentials.h"
#include "chat/accounts/push_language.h"
#include "chat/messages/changes.h"
#include "node/push/payload.h"
#include "projections/later.h"
#include "projections/summary.h"
#include "store/read_all.h"

enum { FOLLOWED_EVERY_MS = 60 * 1000, TOPIC_EVERY_MS = 10 * 1000 };

struct follower {
    struct room_id room; /* first, for id_compare */
    const struct account *account;
};

/* ---- subscriptions ---- */

static enum standing standing_of(const struct audience *audience, const struct account *account,
                                 const struct credential *session)
{
    struct directory directory = {.accounts = audience->view->accounts, .now_ms = clock_wall_ms()};
    memcpy(directory.cluster, audience->view->cluster, sizeof directory.cluster);
    return directory_standing(&directory, account, session);
}

static bool is_subscribed(const struct audience *audience, const struct account *account,
                          const struct credential *session)
{
    if (session->subscription == 0) return false;
    enum standing standing = standing_of(audience, account, session);
    return standing == STANDING_VALID || standing == STANDING_LAPSED;
}

/* `subscription` is valid until the next call. Within a transaction. */
static bool read_subscription(struct audience *audience, uint64_t number,
                              struct subscription *subscription)
{
    struct event event;
    struct account_body body;
    if (event_reader_get(audience->reader, number, &event, NULL) != 0 ||
        event.kind != EVENT_PUSH_SUBSCRIBED || !account_body_read(&body, event.kind, event.body))
        return false;
    buf_reset(&audience->subscription);
    buf_add(&audience->subscription, body.text);
    return subscription_read(subscription, buf_slice(&audience->subscription));
}

static uint64_t position_of(const struct inbox_reader *reader, const struct room_key *room)
{
    const struct audience *audience = reader->owner;
    return markers_up_to(&audience->markers, reader->id, room);
}

static struct inbox_reader reader_of(const struct audience *audience, const struct account *account)
{
    struct inbox_reader reader = {.projections = &audience->view->projections,
                                  .accounts = audience->view->accounts,
                                  .id = &account->id,
                                  .position = position_of,
                                  .owner = audience};
    inbox_open(&reader);
    return reader;
}

static void list_account(struct audience *audience, const struct account *account)
{
    bool has_one = false;
    for (size_t i = 0; i < account->credentials_count; i++) {
        const struct credential *session = &account->credentials[i];
        if (session->subscription == 0) continue;
        has_one = true;
        if (session->subscription < audience->oldest) audience->oldest = session->subscription;
    }
    if (!has_one) return;
    struct inbox_reader reader = reader_of(audience, account); /* each use sets `projections` */
    buf_append(&audience->people, &reader, sizeof reader);
    for (size_t i = 0; i < account->memberships_count; i++) {
        struct follower follower = {account->memberships[i].room, account};
        if ((account->memberships[i].flags & MEMBERSHIP_FOLLOWED) != 0)
            buf_append(&audience->followers, &follower, sizeof follower);
    }
}

void audience_update(struct audience *audience)
{
    struct accounts *accounts = audience->view->accounts;
    if (accounts == audience->listed) return;
    accounts_unref(audience->listed);
    audience->listed = accounts_ref(accounts);
    buf_reset(&audience->people);
    buf_reset(&audience->followers);
    audience->oldest = UINT64_MAX;
    for (size_t i = 0; i < accounts_count(accounts); i++)
        list_account(audience, accounts_at(accounts, i));
    if (audience->followers.len > 0)
        qsort(audience->followers.at, audience->followers.len / sizeof(struct follower),
              sizeof(struct follower), id_compare);
}

/* ---- who may want a message ---- */

/* The rate limit counts each device in each room. */
static struct sender_id payer_of(const struct push *push)
{
    struct sender_id payer;
    memcpy(&payer, &push->room, sizeof payer);
    little_store((char *)payer.bytes, push->session, 8);
    return payer;
}

/* A mention in a room stands alone. Topics differ between devices, so that a push service cannot
 * tell who shares a conversation. */
static uint64_t topic_of(const struct audience *audience, const struct push *push,
                         const struct event *message)
{
    const struct room_card *card = catalog_find_id(audience->view->catalog, &push->room);
    if (push->is_reminder) return 0;
    if (push->is_mention && message->thread == 0 && (card == NULL || !card_is_direct(card)))
        return 0;
    uint64_t parts[] = {push->session, hash_keyed(&push->room, sizeof push->room), message->thread};
    return hash_keyed(parts, sizeof parts);
}

static void queue(struct audience *audience, const struct push *push, size_t service,
                  struct sender *sender)
{
    struct topic_state *state = &audience->topics[push->topic % AUDIENCE_TOPICS];
    if (push->topic != 0 && push->is_mention) {
        if (state->topic != push->topic) *state = (struct topic_state){.topic = push->topic};
        state->newest = push->number;
    }
    sender_add(sender, service, push);
}

/* A browser that has signed in twice has the same endpoint in two sessions. */
static void add_devices(struct audience *audience, const struct account *account, struct push push,
                        const struct event *message, struct sender *sender)
{
    uint64_t endpoints[SESSIONS_MAX]; /* their hashes */
    size_t count = 0;
    push.account = account->id;
    for (size_t i = account->credentials_count; i > 0 && count < SESSIONS_MAX; i--) {
        const struct credential *session = &account->credentials[i - 1];
        struct subscription to;
        struct push_service service;
        push.session = session->number;
        if (!is_subscribed(audience, account, session) ||
            !read_subscription(audience, session->subscription, &to) ||
            !push_service_find(&service, slice_from(audience->hosts), to.endpoint))
            continue;
        push.topic = topic_of(audience, &push, message);
        struct sender_id payer = payer_of(&push);
        size_t first = 0;
        endpoints[count] = hash_keyed(to.endpoint.at, to.endpoint.len);
        while (endpoints[first] != endpoints[count])
            first++;
        if (first == count++ && (push.is_mention || rate_wait(&audience->followed_rate, &payer,
                                                              clock_ms(), false) == 0))
            queue(audience, &push, service.place, sender);
    }
}

void audience_add(struct audience *audience, const struct event *message, struct sender *sender)
{
    struct inbox_reader *people = (void *)audience->people.at;
    const struct follower *followers = (const void *)audience->followers.at;
    size_t count = audience->followers.len / sizeof *followers;
    struct push push = {.number = message->number, .is_mention = true};
    if (message->kind == EVENT_MESSAGE_EDITED) push.number = message->about;
    push.room = room_id_of(message->room);
    push.is_reminder = message->kind == EVENT_LATER_DUE;
    bool mentions = projections_may_notify(&audience->view->projections, message);
    for (size_t i = 0; mentions && i < audience->people.len / sizeof *people; i++) {
        struct inbox_reader *reader = &people[i];
        reader->projections = &audience->view->projections;
        if (inbox_concerns(reader, message))
            add_devices(audience, reader->account, push, message, sender);
    }
    if (!is_message(message) || is_only_in_thread(message)) return;
    push.is_mention = false;
    for (size_t i = sorted_place(&push.room, followers, count, sizeof *followers, id_compare);
         i < count && id_compare(&followers[i].room, &push.room) == 0; i++) {
        const struct account *account = followers[i].account;
        struct inbox_reader reader = reader_of(audience, account);
        if (!sender_id_equal(&account->id, &message->sender_id) &&
            !(mentions && inbox_concerns(&reader, message)))
            add_devices(audience, account, push, message, sender);
    }
}

bool audience_add_test(struct audience *audience, const struct push *push, struct sender *sender)
{
    struct subscription to;
    struct push_service service;
    if (event_reader_begin(audience->reader, NULL) != 0) return false;
    bool is_found = read_subscription(audience, push->subscription, &to) &&
                    push_service_find(&service, slice_from(audience->hosts), to.endpoint);
    event_reader_end(audience->reader);
    if (is_found) sender_add(sender, service.place, push);
    return is_found;
}

/* ---- is it still wanted? ---- */

struct recipient {
    struct audience *audience;
    const struct account *account;
    const struct room_card *card;
    bool has_lapsed; /* the device's session */
};

struct search_for { /* a message among the unread items */
    const struct event *message;
    bool is_found;
};

static void find_item(void *owner, const struct inbox_item *item)
{
    struct search_for *search = owner;
    search->is_found |= item->number == 0 ? item->seq == search->message->seq
                                          : item->number == search->message->number;
}

static bool is_active(const struct recipient *recipient)
{
    const struct push_view *view = recipient->audience->view;
    return bsearch(&recipient->account->id, view->active, view->active_count, sizeof *view->active,
                   id_compare) != NULL;
}

static bool is_wanted(const struct recipient *recipient, const struct push *push,
                      const struct event *event, const struct inbox_reader *reader)
{
    const struct account *account = recipient->account;
    const struct membership *membership = account_membership(account, &push->room);
    unsigned flags = membership == NULL || push->is_reminder ? 0 : membership->flags;
    struct room_key room = room_key_of_id(&push->room);
    int64_t now_ms = clock_wall_ms();
    /* A held reminder comes as a pause ends, and this node's clock may be slightly behind. */
    if (push->is_reminder && event->at_ms > now_ms) now_ms = event->at_ms;
    if ((flags & MEMBERSHIP_SILENCED) != 0 || now_ms - event->at_ms > PUSH_AGE_MAX_MS ||
        account_is_quiet(account, recipient->audience->zones, now_ms))
        return false;
    if (push->is_reminder) return inbox_concerns(reader, event);
    if (push->is_mention) {
        struct search_for search = {.message = event};
        inbox_each(reader, short_id(&room), INBOX_MENTIONS | INBOX_DIRECT | INBOX_REPLIES,
                   find_item, &search);
        return search.is_found;
    }
    return membership != NULL && (flags & MEMBERSHIP_FOLLOWED) != 0 &&
           event->number > membership->since &&
           event->seq >= marker_seq(position_of(reader, &room));
}

/* Within a transaction. Returns false if the message is gone, or the recipient may not read it. A
 * reminder outlives an expired message, and then has another text. */
static bool read_message(const struct recipient *recipient, const struct push *push,
                         uint64_t number, struct event *event, struct wording *wording)
{
    const struct audience *audience = recipient->audience;
    struct principal principal = principal_of(recipient->account);
    struct room_access *room = room_access_new(audience->view->accounts, audience->view->catalog,
                                               &principal, recipient->card->key);
    bool is_read =
        room != NULL && event_reader_one(audience->reader, room, number, event, NULL) == 0;
    room_access_unref(room);
    if (is_read && push->is_reminder && number <= recipient->card->state.gone_number) {
        *wording = later_expired_wording(push_language(recipient->account, audience->ui_language));
        return true;
    }
    struct changes changes;
    if (!is_read || !changes_read(&changes, event->changes) || changes.is_removed ||
        event->is_erased)
        return false;
    *wording = changes_wording(&changes, event);
    return true;
}

/* Within a transaction. */
static enum push_plan compose_message(const struct recipient *recipient, const struct push *push,
                                      struct push_message *message)
{
    struct audience *audience = recipient->audience;
    const struct push_view *view = audience->view;
    struct topic_state *state = &audience->topics[push->topic % AUDIENCE_TOPICS];
    bool is_merged = push->topic != 0 && state->topic == push->topic;
    struct sender_id payer = payer_of(push);
    struct event event, due;
    struct wording wording;
    if (is_merged && state->newest > push->number &&
        read_message(recipient, push, state->newest, &event, &wording))
        return PUSH_NEVER;
    if (push->is_reminder && event_reader_get(audience->reader, push->number, &due, NULL) != 0)
        return PUSH_NEVER;
    if (!read_message(recipient, push, push->is_reminder ? due.about : push->number, &event,
                      &wording))
        return PUSH_NEVER;
    struct inbox_reader reader = reader_of(audience, recipient->account);
    if (!is_wanted(recipient, push, push->is_reminder ? &due : &event, &reader)) return PUSH_NEVER;
    if (is_active(recipient)) return push->is_mention ? PUSH_LATER : PUSH_NEVER;
    if (!push->is_mention && push->attempts == 0 &&
        rate_take(&audience->followed_rate, &payer, clock_ms()) > 0)
        return PUSH_NEVER;
    if (is_merged && push->attempts == 0) {
        if (clock_ms() < state->next_ms) return PUSH_LATER;
        state->next_ms = clock_ms() + TOPIC_EVERY_MS;
    }
    struct summary summary;
    summary_load(&summary, &reader);
    payload_add(
        &message->payload,
        &(struct payload){.message = &event,
                          .wording = wording,
                          .reminder = push->is_reminder ? &due : NULL,
                          .card = recipient->card,
                          .accounts = view->accounts,
                          .to = recipient->account,
                          .language = push_language(recipient->account, audience->ui_language),
                          .is_merged = push->topic != 0,
                          .is_bare = recipient->has_lapsed,
                          .origin = message->to.origin,
                          .badge = summary.total.mentions + summary.total.replies +
                                   summary.total.reminders});
    summary_close(&summary);
    return PUSH_NOW;
}

enum push_plan audience_compose(struct audience *audience, struct push *push,
                                struct push_message *message)
{
    const struct push_view *view = audience->view;
    struct recipient recipient = {.audience = audience,
                                  .account = accounts_find(view->accounts, &push->account),
                                  .card = catalog_find_id(view->catalog, &push->room)};
    const struct credential *session = account_credential(recipient.account, push->session);
    enum push_plan plan = PUSH_NEVER;
    message->key = accounts_push_key(view->accounts);
    if (session == NULL || !is_subscribed(audience, recipient.account, session) ||
        message->key == NULL || event_reader_begin(audience->reader, NULL) != 0)
        return PUSH_NEVER;
    push->subscription = session->subscription;
    recipient.has_lapsed = standing_of(audience, recipient.account, session) != STANDING_VALID;
    bool is_read = read_subscription(audience, push->subscription, &message->to);
    if (is_read && push->test != NULL) {
        payload_add_test(&message->payload, message->to.origin,
                         push_language(recipient.account, audience->ui_language));
        plan = PUSH_NOW;
    } else if (is_read && recipient.card != NULL) {
        plan = compose_message(&recipient, push, message);
    }
    event_reader_end(audience->reader);
    return plan;
}

void audience_init(struct audience *audience)
{
    audience->oldest = UINT64_MAX;
    buf_init(&audience->people, ACCOUNTS_MAX * sizeof(struct inbox_reader));
    buf_init(&audience->followers, (size_t)ACCOUNTS_MAX * (JOINED_ROOMS_MAX + JOINED_DIRECT_MAX) *
                                       sizeof(struct follower));
    buf_init(&audience->subscription, ACCOUNT_BODY_MAX);
    rate_init(&audience->followed_rate, 1, FOLLOWED_EVERY_MS);
}

void audience_close(struct audience *audience)
{
    accounts_unref(audience->listed);
    shared_unref_all(audience->markers.buckets, READ_BUCKETS);
    buf_close(&audience->people);
    buf_close(&audience->followers);
    buf_close(&audience->subscription);
    rate_close(&audience->followed_rate);
}
