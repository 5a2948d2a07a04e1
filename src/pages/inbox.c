#include "pages/inbox.h"

#include <stdlib.h>

#include "base/mem.h"
#include "chat/marker.h"
#include "chat/markup/names.h"
#include "pages/unread.h"

struct reading {
    const struct inbox_reader *reader;
    struct inbox *inbox;
    uint64_t from; /* marker_of_all */
    bool has_read;
    bool is_for_room; /* the target is a room, not the reader */
    bool is_for_threads;
    bool is_following; /* the target is that of the threads that the reader has written in */
};

static uint64_t position_of(const struct inbox_reader *reader, const struct room_key *room)
{
    return reader->position(reader->owner, room);
}

static uint64_t page_position(const void *owner, const struct room_key *room)
{
    return reader_position(owner, room);
}

static struct inbox_reader reader_of(const struct live *live)
{
    return (struct inbox_reader){.id = &live->session->principal.id,
                                 .account = page_account(live),
                                 .name = session_name(live->session),
                                 .mentions = page_host(live->host)->mentions,
                                 .position = page_position,
                                 .owner = live};
}

static bool is_edit(const struct mention *mention)
{
    return mention->since != mention->number;
}

/* The read check for mentions. @all means those who were in the room, and have not muted it. */
static bool concerns(const struct reading *reading, const struct mention *mention)
{
    const struct account *account = reading->reader->account;
    struct room_key room = room_key_of_id(&mention->room);
    if (sender_id_equal(&mention->sender_id, reading->reader->id)) return false;
    if (account == NULL)
        return !mention->is_private &&
               (!reading->is_for_room || position_of(reading->reader, &room) != 0);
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
    uint64_t position = position_of(reading->reader, &room);
    bool is_new = mention->since >= reading->from;
    bool is_marked_unread = position != marker_seq(position);
    if (reading->is_for_threads) {
        struct room_key thread = marker_of_thread(mention->thread);
        bool is_read_in_room = !mention->is_only_in_thread && mention->seq < marker_seq(position);
        if (mention->number >= position_of(reading->reader, &thread))
            return is_new && !is_read_in_room;
    } else if (mention->seq >= marker_seq(position)) {
        return is_new || is_marked_unread;
    }
    return is_new && is_edit(mention) && mention->since >= position_of(reading->reader, &edits);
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
    bool is_of_one_room =
        mention->is_private || (reading->is_for_room && reading->reader->account != NULL);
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
    uint64_t from = page_read_up_to(live, &marker_of_all);
    page_mark(live, &marker_of_all, from == 0 ? number : from); /* keeps it from expiring, too */
}

static void read_mentions(struct inbox *inbox, const struct inbox_reader *reader, bool has_read)
{
    struct mentions *mentions = reader->mentions;
    const struct account *account = reader->account;
    struct reading reading = {.reader = reader,
                              .inbox = inbox,
                              .from = position_of(reader, &marker_of_all),
                              .has_read = has_read};
    uint64_t ways[NAME_WAYS] = {0};
    *inbox = (struct inbox){.count = 0};
    if (account == NULL && reading.from == 0) return;
    if (account == NULL) name_ways(ways, reader->name, slice_of(""));
    mentions_each(mentions, mention_target(reader->id), take, &reading);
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

void inbox_read(struct inbox *inbox, const struct live *live, bool has_read)
{
    struct inbox_reader reader = reader_of(live);
    read_mentions(inbox, &reader, has_read);
}

static void add_replies(struct inbox *inbox, const struct inbox_reader *reader, bool has_read,
                        bool has_followed)
{
    struct mentions *mentions = reader->mentions;
    const struct sender_id *id = reader->id;
    struct reading reading = {.reader = reader,
                              .inbox = inbox,
                              .from = position_of(reader, &marker_of_all),
                              .has_read = has_read,
                              .is_for_threads = true};
    uint64_t ways[NAME_WAYS] = {0};
    if (reader->account == NULL && reading.from == 0) return;
    if (reader->account == NULL) name_ways(ways, reader->name, slice_of(""));
    for (size_t i = 0; i < NAME_WAYS; i++)
        if (ways[i] != 0) mentions_each(mentions, ways[i], take, &reading);
    mentions_each(mentions, mention_target_in_threads(id, true), take, &reading);
    reading.is_following = true;
    if (has_followed) mentions_each(mentions, mention_target_in_threads(id, false), take, &reading);
    sort(inbox);
}

void inbox_read_threads(struct inbox *inbox, const struct live *live, bool has_read)
{
    struct inbox_reader reader = reader_of(live);
    *inbox = (struct inbox){.count = 0};
    add_replies(inbox, &reader, has_read, true);
}

void inbox_add_named_replies(struct inbox *inbox, const struct live *live)
{
    struct inbox_reader reader = reader_of(live);
    add_replies(inbox, &reader, true, false);
}

struct inbox_summary inbox_summarize(const struct inbox_reader *reader, uint64_t number)
{
    struct inbox inbox;
    read_mentions(&inbox, reader, false);
    add_replies(&inbox, reader, false, true);
    struct inbox_summary summary = {.unread = inbox.count};
    for (size_t i = 0; i < inbox.count; i++)
        summary.has_message |= inbox.items[i].mention.number == number;
    inbox_close(&inbox);
    return summary;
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

/* `ways` is NULL for an account. */
static bool takes(const struct inbox_reader *reader, const uint64_t *ways,
                  const struct mention *mention, const uint64_t *targets, size_t count)
{
    uint64_t own = mention->is_private ? mention_target_in(reader->id, &mention->room)
                                       : mention_target(reader->id);
    uint64_t room = ways != NULL ? MENTION_EVERYBODY : mention_target(&mention->room);
    uint64_t followed = mention_target_in_threads(reader->id, false);
    uint64_t named = mention_target_in_threads(reader->id, true);
    for (size_t i = 0; i < count; i++) {
        bool is_following = targets[i] == followed;
        bool is_named = targets[i] == own || targets[i] == named;
        for (size_t k = 0; ways != NULL && k < NAME_WAYS; k++)
            is_named |= targets[i] == ways[k];
        if (!is_named && !is_following && targets[i] != room) continue;
        struct reading reading = {.reader = reader,
                                  .is_for_room = !is_named && !is_following,
                                  .is_following = is_following};
        if (concerns(&reading, mention)) return true;
    }
    return false;
}

bool inbox_takes(const struct live *live, const uint64_t *ways, const struct mention *mention,
                 const uint64_t *targets, size_t count)
{
    const struct principal *principal = &live->session->principal;
    struct inbox_reader reader = reader_of(live);
    return principal->name_len > 0 &&
           takes(&reader, principal->kind == PRINCIPAL_ACCOUNT ? NULL : ways, mention, targets,
                 count);
}

bool inbox_concerns(const struct account *account, const struct mention *mention,
                    const struct mention_targets *targets)
{
    struct inbox_reader reader = {.id = &account->id, .account = account};
    return takes(&reader, NULL, mention, targets->all, targets->count);
}
