#include "pages/inbox.h"

#include <stdlib.h>

#include "base/mem.h"
#include "chat/marker.h"
#include "pages/markup/names.h"
#include "pages/unread.h"

struct reading {
    const struct live *live;
    const struct account *account; /* NULL in an open cluster */
    struct inbox *inbox;
    uint64_t from; /* marker_of_all */
    bool has_read;
    bool is_for_room; /* the target is a room, not the reader */
    bool is_for_threads;
    bool is_following; /* the target is that of the threads that the reader has written in */
};

static bool is_edit(const struct mention *mention)
{
    return mention->since != mention->number;
}

/* The read check for mentions. @all means those who were in the room, and have not muted it. */
static bool concerns(const struct reading *reading, const struct mention *mention)
{
    const struct account *account = reading->account;
    struct room_key room = room_key_of_id(&mention->room);
    if (sender_id_equal(&mention->sender_id, &reading->live->session->principal.id)) return false;
    if (account == NULL)
        return !mention->is_private &&
               (!reading->is_for_room || reader_position(reading->live, &room) != 0);
    const struct membership *membership = account_membership(account, &mention->room);
    if (mention->is_private && membership == NULL) return false;
    if (reading->is_following && membership != NULL && (membership->flags & MEMBERSHIP_MUTED) != 0)
        return false;
    if (!reading->is_for_room) return mention->at_ms >= account->created_ms;
    return membership != NULL && mention->since > membership->since &&
           (membership->flags & MEMBERSHIP_MUTED) == 0;
}

static bool is_unread(const struct reading *reading, const struct mention *mention)
{
    struct room_key room = room_key_of_id(&mention->room), edits = marker_of_edits(room);
    uint64_t position = reader_position(reading->live, &room);
    bool is_new = mention->since >= reading->from;
    bool is_marked_unread = position != marker_seq(position);
    if (reading->is_for_threads) {
        struct room_key thread = marker_of_thread(mention->thread);
        bool is_read_in_room = !mention->is_only_in_thread && mention->seq < marker_seq(position);
        if (mention->number >= reader_position(reading->live, &thread))
            return is_new && !is_read_in_room;
    } else if (mention->seq >= marker_seq(position)) {
        return is_new || is_marked_unread;
    }
    return is_new && is_edit(mention) && mention->since >= live_read_up_to(reading->live, &edits);
}

static bool take(void *owner, const struct mention *mention)
{
    const struct reading *reading = owner;
    struct inbox *inbox = reading->inbox;
    /* In an open cluster, a name's target has both kinds. */
    if (!reading->is_following && mention->is_only_in_thread != reading->is_for_threads)
        return true;
    struct inbox_item item = {.mention = *mention, .is_unread = is_unread(reading, mention)};
    /* If all of the target's mentions are in one room, the older ones are read, too. */
    bool is_of_one_room = mention->is_private || (reading->is_for_room && reading->account != NULL);
    if (!item.is_unread && !reading->has_read)
        return !is_of_one_room || reading->is_for_threads || is_edit(mention);
    if (!concerns(reading, mention)) return true;
    if (inbox->count == inbox->size) {
        inbox->size = inbox->size == 0 ? 16 : 2 * inbox->size;
        inbox->items = mem_grow(inbox->items, inbox->size * sizeof item);
    }
    inbox->items[inbox->count++] = item;
    return true;
}

static int by_room(const void *left, const void *right)
{
    const struct inbox_item *a = left, *b = right;
    int order = id_compare(&a->mention.room, &b->mention.room);
    if (order != 0) return order;
    if (a->mention.number != b->mention.number)
        return a->mention.number < b->mention.number ? -1 : 1;
    return b->is_unread - a->is_unread;
}

static void sort(struct inbox *inbox)
{
    size_t kept = 1;
    if (inbox->count == 0) return;
    qsort(inbox->items, inbox->count, sizeof *inbox->items, by_room);
    for (size_t i = 1; i < inbox->count; i++) {
        if (inbox->items[i].mention.number != inbox->items[kept - 1].mention.number)
            inbox->items[kept++] = inbox->items[i];
    }
    inbox->count = kept;
}

void inbox_begin(const struct live *live, uint64_t number)
{
    const struct principal *principal = &live->session->principal;
    if (principal->kind == PRINCIPAL_ACCOUNT || principal->name_len == 0) return;
    uint64_t from = live_read_up_to(live, &marker_of_all);
    live_mark(live, &marker_of_all, from == 0 ? number : from); /* keeps it from expiring, too */
}

void inbox_read(struct inbox *inbox, const struct live *live, bool has_read)
{
    struct mentions *mentions = live->host->mentions;
    const struct account *account = live_account(live);
    struct reading reading = {.live = live,
                              .account = account,
                              .inbox = inbox,
                              .from = live_read_up_to(live, &marker_of_all),
                              .has_read = has_read};
    uint64_t ways[NAME_WAYS] = {0};
    *inbox = (struct inbox){.count = 0};
    if (account == NULL && reading.from == 0) return;
    if (account == NULL) name_ways(ways, session_name(live->session), slice_of(""));
    mentions_each(mentions, mention_target(&live->session->principal.id), take, &reading);
    for (size_t i = 0; i < NAME_WAYS; i++)
        if (ways[i] != 0) mentions_each(mentions, ways[i], take, &reading);
    reading.is_for_room = true;
    if (account == NULL) mentions_each(mentions, MENTION_EVERYBODY, take, &reading);
    for (size_t i = 0; account != NULL && i < account->memberships_count; i++) {
        const struct membership *membership = &account->memberships[i];
        reading.is_for_room = false;
        if ((membership->flags & MEMBERSHIP_PRIVATE) != 0)
            mentions_each(mentions, mention_target_in(&account->id, &membership->room), take,
                          &reading);
        reading.is_for_room = true;
        if ((membership->flags & MEMBERSHIP_MUTED) == 0)
            mentions_each(mentions, mention_target(&membership->room), take, &reading);
    }
    sort(inbox);
}

static void add_replies(struct inbox *inbox, const struct live *live, bool has_read,
                        bool has_followed)
{
    struct mentions *mentions = live->host->mentions;
    const struct sender_id *id = &live->session->principal.id;
    struct reading reading = {.live = live,
                              .account = live_account(live),
                              .inbox = inbox,
                              .from = live_read_up_to(live, &marker_of_all),
                              .has_read = has_read,
                              .is_for_threads = true};
    uint64_t ways[NAME_WAYS] = {0};
    if (reading.account == NULL && reading.from == 0) return;
    if (reading.account == NULL) name_ways(ways, session_name(live->session), slice_of(""));
    for (size_t i = 0; i < NAME_WAYS; i++)
        if (ways[i] != 0) mentions_each(mentions, ways[i], take, &reading);
    mentions_each(mentions, mention_target_in_threads(id, true), take, &reading);
    reading.is_following = true;
    if (has_followed) mentions_each(mentions, mention_target_in_threads(id, false), take, &reading);
    sort(inbox);
}

void inbox_read_threads(struct inbox *inbox, const struct live *live, bool has_read)
{
    *inbox = (struct inbox){.count = 0};
    add_replies(inbox, live, has_read, true);
}

void inbox_add_named_replies(struct inbox *inbox, const struct live *live)
{
    add_replies(inbox, live, true, false);
}

void inbox_close(struct inbox *inbox)
{
    mem_free(inbox->items);
}

size_t inbox_of_room(const struct inbox *inbox, const struct room_key *room, size_t *first)
{
    size_t low = 0, high = inbox->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (memcmp(&inbox->items[middle].mention.room, room, sizeof *room) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    *first = low;
    while (high < inbox->count && memcmp(&inbox->items[high].mention.room, room, sizeof *room) == 0)
        high++;
    return high - low;
}

bool inbox_takes(const struct live *live, const uint64_t *ways, const struct mention *mention,
                 const uint64_t *targets, size_t count)
{
    const struct principal *principal = &live->session->principal;
    bool is_open = principal->kind != PRINCIPAL_ACCOUNT;
    uint64_t own = mention->is_private ? mention_target_in(&principal->id, &mention->room)
                                       : mention_target(&principal->id);
    uint64_t room = is_open ? MENTION_EVERYBODY : mention_target(&mention->room);
    for (size_t i = 0; i < count && principal->name_len > 0; i++) {
        bool is_following = targets[i] == mention_target_in_threads(&principal->id, false);
        bool is_named =
            targets[i] == own || targets[i] == mention_target_in_threads(&principal->id, true);
        for (size_t k = 0; is_open && k < NAME_WAYS; k++)
            is_named |= targets[i] == ways[k];
        if (!is_named && !is_following && targets[i] != room) continue;
        struct reading reading = {.live = live,
                                  .account = live_account(live),
                                  .is_for_room = !is_named && !is_following,
                                  .is_following = is_following};
        if (concerns(&reading, mention)) return true;
    }
    return false;
}
