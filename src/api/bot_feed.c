#include "api/bot_feed.h"

#include "chat/messages/changes.h"

bool bot_feed_is_listener(const struct bot_feed *feed, const struct account *account)
{
    if (!account_is_bot(account)) return false;
    for (size_t i = 0; i < feed->report->webhooks_count; i++)
        if (strcmp(feed->report->webhooks[i].name, account->login) == 0) return true;
    return !account_only_writes(account);
}

bool bot_feed_admits(const struct bot_feed *feed, const struct event *event)
{
    const struct account *sender = accounts_find(feed->accounts, &event->sender_id);
    if (event->is_erased || event->is_imported) return false;
    return feed->is_for_app ? !bot_feed_is_listener(feed, sender) : !account_is_bot(sender);
}

bool bot_feed_is_mention(const struct bot_feed *feed, const struct event *event)
{
    const struct sender_id *bot = &feed->bot->id;
    struct slice list = event->mentions;
    for (struct mention one; mentions_next(&list, &one);)
        if (one.kind == MENTION_PERSON && slice_equal(one.ids, slice_make(bot, sizeof *bot)))
            return true;
    return false;
}

bool bot_feed_read(const struct bot_feed *feed, struct slice room, uint64_t number,
                   struct event *message)
{
    if (number == 0) return false;
    struct room_access *access = room_access_new(feed->accounts, feed->catalog, feed->bot, room);
    bool is_found =
        access != NULL && event_reader_one(feed->reader, access, number, message, NULL) == 0;
    room_access_unref(access);
    return is_found;
}

static bool is_direct(const struct bot_feed *feed, struct slice room)
{
    if (!room_is_private(room)) return false;
    const struct room_card *card =
        catalog_find_for(feed->catalog, principal_reader(feed->accounts, feed->bot), room);
    return card != NULL && card_is_direct(card);
}

/* A thread is the bot's from its first message there on. */
static bool is_reply(const struct bot_feed *feed, const struct event *event)
{
    const struct sender_id *bot = &feed->bot->id;
    struct event other;
    struct changes changes;
    if (!feed->has_replies || !is_message(event)) return false;
    if (bot_feed_read(feed, event->room, event->about, &other) &&
        sender_id_equal(&other.sender_id, bot))
        return true;
    if (!bot_feed_read(feed, event->room, event->thread, &other) ||
        !changes_read(&changes, other.changes))
        return false;
    for (uint32_t place = changes_replies_before(&changes, event->number); place-- > 0;) {
        struct thread_reply reply = changes_reply(&changes, place);
        if (sender_id_equal(&reply.sender_id, bot)) return true;
    }
    return sender_id_equal(&other.sender_id, bot);
}

bool bot_feed_concerns(const struct bot_feed *feed, const struct event *event)
{
    return bot_feed_admits(feed, event) && (bot_feed_is_mention(feed, event) ||
                                            is_direct(feed, event->room) || is_reply(feed, event));
}

static bool copy_event(void *copy, const struct event *event, struct slice bytes)
{
    (void)bytes;
    *(struct event *)copy = *event;
    return true;
}

bool bot_feed_is_first_mention(const struct bot_feed *feed, struct event *edit)
{
    struct event message, older = {0};
    struct changes changes;
    if (!bot_feed_concerns(feed, edit) || is_direct(feed, edit->room) ||
        !bot_feed_read(feed, edit->room, edit->about, &message) ||
        bot_feed_is_mention(feed, &message) || is_reply(feed, &message) ||
        !changes_read(&changes, message.changes))
        return false;
    /* Backwards, so that a feed reads each edit at most once more. */
    for (uint32_t place = changes.edits_count; place-- > 0;) {
        struct feed one = {feed->accounts, changes_edit(&changes, place), 1, copy_event, &older};
        if (one.next >= edit->number) continue;
        if (event_reader_feed(feed->reader, feed->bot, &one) != 0 ||
            bot_feed_is_mention(feed, &older))
            return false;
    }
    edit->thread = message.thread;
    return true;
}

bool bot_feed_has_heard(const struct bot_feed *feed, const struct event *edit)
{
    struct event message, older = {0};
    struct changes changes;
    if (!bot_feed_read(feed, edit->room, edit->about, &message) ||
        !changes_read(&changes, message.changes))
        return false;
    if (bot_feed_concerns(feed, &message)) return true;
    for (uint32_t place = changes.edits_count; place-- > 0;) {
        struct feed one = {feed->accounts, changes_edit(&changes, place), 1, copy_event, &older};
        if (one.next < edit->number)
            return event_reader_feed(feed->reader, feed->bot, &one) == 0 &&
                   bot_feed_is_mention(feed, &older);
    }
    return false;
}
