#include "api/apps/payload.h"

#include <stdlib.h>

#include "base/json.h"
#include "base/unseen.h"
#include "chat/messages/slack_ts.h"
#include "slack/emoji.h"
#include "slack/objects.h"
#include "store/redact.h"
#include "store/streamed.h"

enum { ID_DIGITS = 2 * sizeof(struct sender_id), NAME_WAIT_MS = 2000 };

struct subject { /* what an envelope is about */
    const struct bot_feed *feed;
    const struct account *bot;
    const struct room_card *card;
    bool was_member;              /* the bot has been in that room since the event, or longer */
    struct event message;         /* with its present text, and without replies and reactions */
    const struct account *joiner; /* of the room or the team */
};

/* ---- reading ---- */

static bool read_message(void *owner, uint64_t number, struct event *message)
{
    const struct subject *subject = owner;
    return bot_feed_read(subject->feed, subject->card->key, number, message);
}

/* Gives the message its present text. Returns false if it is removed. */
static bool read_present(struct subject *subject, uint64_t number, struct event *message)
{
    struct changes changes;
    if (!read_message(subject, number, message) || !changes_read(&changes, message->changes) ||
        changes.is_removed || message->is_erased || message->is_unreadable)
        return false;
    struct wording wording = changes_wording(&changes, message);
    message->body = wording.text;
    message->mentions = wording.mentions;
    message->changes = slice_of("");
    return true;
}

static const struct account *sender_of(const struct subject *subject, const struct event *event)
{
    return accounts_find(subject->feed->accounts, &event->sender_id);
}

/* ---- choosing: each find_ function returns false if the app gets no such envelope ---- */

static bool find_room(struct subject *subject, const struct event *event)
{
    subject->card = catalog_find_for(subject->feed->catalog, subject->bot, event->room);
    if (subject->card == NULL) return false;
    const struct membership *membership = account_membership(subject->bot, &subject->card->id);
    subject->was_member = membership != NULL && membership->since <= event->number;
    return subject->was_member || !room_is_private(event->room);
}

/* Guests reach only the bots of their rooms. */
static bool may_reach_outsider(const struct subject *subject, const struct event *event)
{
    return !account_is_guest(sender_of(subject, event));
}

/* In Slack, an app that answers is in the room, so apps expect to hear the replies. */
static struct bot_feed with_replies(const struct bot_feed *feed)
{
    struct bot_feed copy = *feed;
    copy.has_replies = true;
    return copy;
}

/* For a message, or an edit that adds a mention. A person can mention only a bot that they see. */
static bool find_mention(struct subject *subject, struct event *event)
{
    const struct bot_feed *feed = subject->feed;
    bool is_mention = event->kind == EVENT_MESSAGE_EDITED ? bot_feed_is_first_mention(feed, event)
                                                          : bot_feed_is_mention(feed, event);
    if (!is_mention || !find_room(subject, event) || card_is_direct(subject->card)) return false;
    if (!subject->was_member && account_is_bot(sender_of(subject, event)) &&
        !may_reach_outsider(subject, event))
        return false;
    uint64_t number = is_message(event) ? event->number : event->about;
    return read_present(subject, number, &subject->message) &&
           bot_feed_is_mention(feed, &subject->message);
}

static bool find_message(struct subject *subject, struct event *event)
{
    struct bot_feed feed = with_replies(subject->feed);
    if (!find_room(subject, event)) return false;
    if (!subject->was_member && bot_feed_is_mention(&feed, event))
        return find_mention(subject, event);
    if (!subject->was_member &&
        !(may_reach_outsider(subject, event) && bot_feed_concerns(&feed, event)))
        return false;
    return read_present(subject, event->number, &subject->message);
}

static bool find_reaction(struct subject *subject, const struct event *event)
{
    if (!find_room(subject, event)) return false;
    if (!subject->was_member && !may_reach_outsider(subject, event)) return false;
    return read_present(subject, event->about, &subject->message) &&
           (subject->was_member || sender_id_equal(&subject->message.sender_id, &subject->bot->id));
}

static bool find_edit(struct subject *subject, const struct event *event)
{
    struct bot_feed feed = with_replies(subject->feed);
    if (!find_room(subject, event)) return false;
    if (!subject->was_member &&
        !(may_reach_outsider(subject, event) && bot_feed_has_heard(&feed, event)))
        return false;
    return read_present(subject, event->about, &subject->message);
}

/* A removal erases the mentions, so the app may have heard any message of a public room. */
static bool find_removal(struct subject *subject, const struct event *event)
{
    return find_room(subject, event) &&
           (subject->was_member || may_reach_outsider(subject, event)) &&
           read_message(subject, event->about, &subject->message);
}

/* The event may also list people who were in the room already, or have left it again. */
static bool find_joiner(struct subject *subject, const struct event *event, size_t place)
{
    struct sender_id id;
    struct slice digits = slice_first(slice_skip(event->body, place * ID_DIGITS), ID_DIGITS);
    if (!slice_to_bytes(digits, &id, sizeof id) || !find_room(subject, event) ||
        !subject->was_member)
        return false;
    subject->joiner = accounts_find(subject->feed->accounts, &id);
    const struct membership *membership = account_membership(subject->joiner, &subject->card->id);
    if (membership == NULL || membership->since != event->number) return false;
    return subject->joiner == subject->bot ||
           (reader_sees_person(subject->bot, subject->joiner) &&
            !bot_feed_is_listener(subject->feed, subject->joiner));
}

/* A greeter would open a conversation with a guest, who could then give it orders. */
static bool find_newcomer(struct subject *subject, const struct event *event)
{
    subject->joiner = accounts_find(subject->feed->accounts, &event->account);
    return account_is_person(subject->joiner) && subject->joiner->is_active &&
           !account_is_guest(subject->joiner) && !account_is_guest(subject->bot);
}

static bool find_subject(struct subject *subject, struct event *event, size_t slot)
{
    const struct bot_feed *feed = subject->feed;
    /* An app also hears that it has joined by itself. It cannot leave, so that ends. */
    if (event->kind == EVENT_MEMBERS_ADDED)
        return slot >= PAYLOAD_MAIN && !event->is_imported &&
               find_joiner(subject, event, slot - PAYLOAD_MAIN);
    if (!bot_feed_admits(feed, event)) return false;
    if (slot == PAYLOAD_MENTION) return find_mention(subject, event);
    switch ((int)event->kind) {
    case EVENT_MESSAGE_SENT: return find_message(subject, event);
    case EVENT_REACTION_CHANGED: return find_reaction(subject, event);
    case EVENT_MESSAGE_EDITED: return find_edit(subject, event);
    case EVENT_MESSAGE_REMOVED: return find_removal(subject, event);
    case EVENT_LOGIN_SET: return find_newcomer(subject, event);
    default: return false;
    }
}

size_t payload_count_slots(const struct event *event)
{
    return PAYLOAD_MAIN + (event->kind == EVENT_MEMBERS_ADDED ? event->body.len / ID_DIGITS : 1);
}

bool payload_is_early(const struct bot_feed *feed, const struct event *event)
{
    if (event->kind != EVENT_LOGIN_SET) return false;
    const struct account *person = accounts_find(feed->accounts, &event->account);
    return person != NULL && person->name_number == 0 && account_is_unfinished(person) &&
           llabs(feed->report->cluster.time_ms - event->at_ms) < NAME_WAIT_MS;
}

/* ---- writing: each function adds members to the open object "event" ---- */

static void add_place(const struct slack_writer *writer, const struct room_card *card)
{
    const char *type = room_is_private(card->key) ? "group" : "channel";
    slack_write_room_id(writer, "channel", card);
    json_add_text(writer->out, "channel_type", slice_from(card_is_direct(card) ? "im" : type));
}

/* Leaves the object open. */
static void begin_message(const struct slack_writer *writer, const char *key,
                          struct subject *subject)
{
    const struct event *message = &subject->message;
    struct event quoted;
    slack_begin_message(writer, key, message);
    if (!writer->is_for_mention && message->files.len > 0 && !message->is_broadcast)
        json_add_text(writer->out, "subtype", slice_of("file_share"));
    if (read_present(subject, message->about, &quoted))
        slack_write_quote(writer, subject->card, &quoted);
    json_add_text(writer->out, "team", slice_of(SLACK_TEAM_ID));
}

static void add_reaction(const struct slack_writer *writer, const struct subject *subject,
                         const struct event *event)
{
    struct buf *out = writer->out;
    LOCAL_BUF(name, CHAT_TEXT_MAX);
    slack_emoji_add_name(&name, slice_skip(event->body, 1));
    buf_printf(out, "\"type\":\"reaction_%s\"", event->body.at[0] == '+' ? "added" : "removed");
    json_add_text(out, "reaction", buf_slice(&name));
    slack_write_user_id(writer, "user", &event->sender_id);
    slack_write_user_id(writer, "item_user", &subject->message.sender_id);
    buf_add(out, slice_of(",\"item\":{\"type\":\"message\""));
    slack_write_room_id(writer, "channel", subject->card);
    slack_write_ts(out, "ts", ts_of(&subject->message));
    buf_add_char(out, '}');
}

/* For an edit or a removal. Apps read the thread and the author from "previous_message". */
static void add_change(const struct slack_writer *writer, struct subject *subject,
                       const struct event *event)
{
    struct buf *out = writer->out;
    struct event head = slack_shown_event(writer, &subject->message);
    head.body = head.mentions = head.files = head.changes = slice_of("");
    buf_printf(out, "\"type\":\"message\",\"subtype\":\"message_%s\",\"hidden\":true",
               event->kind == EVENT_MESSAGE_EDITED ? "changed" : "deleted");
    slack_write_ts(out, "ts", ts_of(event));
    add_place(writer, subject->card);
    slack_begin_message(writer, "previous_message", &head);
    buf_add_char(out, '}');
    if (event->kind == EVENT_MESSAGE_REMOVED) {
        slack_write_ts(out, "deleted_ts", ts_of(&head));
        return;
    }
    begin_message(writer, "message", subject);
    json_open(out, "edited");
    slack_write_user_id(writer, "user", &event->sender_id);
    slack_write_ts(out, "ts", ts_of(event));
    buf_add(out, slice_of("}}"));
}

static void add_joiner(const struct slack_writer *writer, const struct subject *subject,
                       const struct event *event)
{
    struct buf *out = writer->out;
    const struct account *inviter = sender_of(subject, event);
    buf_add(out, slice_of("\"type\":\"member_joined_channel\",\"team\":\"" SLACK_TEAM_ID "\""));
    slack_write_user_id(writer, "user", &subject->joiner->id);
    slack_write_room_id(writer, "channel", subject->card);
    json_add_text(out, "channel_type", slice_from(room_is_private(event->room) ? "G" : "C"));
    if (inviter != subject->joiner && account_is_person(inviter) &&
        reader_sees_person(subject->bot, inviter))
        slack_write_user_id(writer, "inviter", &inviter->id);
}

static void add_newcomer(const struct slack_writer *writer, const struct subject *subject)
{
    buf_add(writer->out, slice_of("\"type\":\"team_join\""));
    slack_begin_user(writer, "user", subject->joiner);
    buf_add(writer->out, slice_of("}}"));
}

/* Opens the object "event". */
static void begin_event(const struct slack_writer *writer, struct subject *subject,
                        const struct event *event)
{
    if (writer->is_for_mention || is_message(event)) {
        begin_message(writer, "event", subject);
        add_place(writer, subject->card);
        return;
    }
    json_open(writer->out, "event");
    switch ((int)event->kind) {
    case EVENT_REACTION_CHANGED: add_reaction(writer, subject, event); break;
    case EVENT_MEMBERS_ADDED: add_joiner(writer, subject, event); break;
    case EVENT_LOGIN_SET: add_newcomer(writer, subject); break;
    default: add_change(writer, subject, event);
    }
}

bool payload_begin_envelope(struct buf *out, const struct bot_feed *feed, const char *url,
                            struct event event, size_t slot)
{
    const struct sender_id *bot = &feed->bot->id;
    struct subject subject = {.feed = feed, .bot = principal_reader(feed->accounts, feed->bot)};
    struct event answer;
    /* The app may have acted on the original, which had another event_id and ts. */
    if (event.is_rescued) return false;
    /* An app hears a streamed message once, when it is finished. */
    if (is_streamed(&event)) return false;
    if (bot_feed_admits(feed, &event) &&
        streamed_announce(feed->reader, &event, &answer) != ANNOUNCES_NOTHING)
        event = answer;
    if (!find_subject(&subject, &event, slot)) return false;
    /* Messages have their present text already, and Slack's reaction_removed must name its emoji.
     * The feeds have no joins, so find_joiner has its own checks for a guest bot. */
    if (account_is_guest(subject.bot) && event.kind != EVENT_MEMBERS_ADDED &&
        redact_event(feed->reader, feed->accounts, feed->bot, &event) != 0)
        return false;
    struct slack_writer writer = {.out = out,
                                  .style = SLACK_FOR_APPS,
                                  .accounts = feed->accounts,
                                  .catalog = feed->catalog,
                                  .reader = *bot,
                                  .url = url,
                                  .owner = &subject,
                                  .read = read_message,
                                  .is_for_mention = slot == PAYLOAD_MENTION,
                                  .keeps_stars = true};
    size_t start = out->len;
    buf_add(out, slice_of("{\"payload\":{"));
    buf_add(out, slice_of("\"type\":\"event_callback\",\"event_id\":\"Ev"));
    /* Unlike a number, a digest is not used again after a restore. Webhooks show as much of it. */
    slack_add_hex_id(out, slot == PAYLOAD_MENTION ? 'M' : 'R', &event.digest, 8);
    if (slot > PAYLOAD_MAIN) buf_add_u64(out, slot);
    buf_add(out, slice_of("\",\"team_id\":\"" SLACK_TEAM_ID "\""));
    slack_write_hex_id(out, "api_app_id", 'A', slice_make(bot, sizeof *bot));
    json_add_i64(out, "event_time", event.at_ms / 1000);
    buf_add(out, slice_of(",\"authorizations\":[{\"team_id\":\"" SLACK_TEAM_ID "\",\"is_bot\":true,"
                          "\"enterprise_id\":null,\"is_enterprise_install\":false"));
    slack_write_user_id(&writer, "user_id", bot);
    buf_add(out, slice_of("}]"));
    begin_event(&writer, &subject, &event);
    slack_write_ts(out, "event_ts", ts_of(&event));
    buf_add(out, slice_of("}}"));
    unseen_drop_hidden(out, start);
    return true;
}
