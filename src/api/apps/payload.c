#include "api/apps/payload.h"

#include "base/json.h"
#include "chat/ts.h"
#include "slack/emoji.h"
#include "slack/objects.h"
#include "store/guest_feed.h"

struct subject { /* what an event is about */
    const struct bot_feed *feed;
    const struct room_card *card;
    struct event message; /* with its present text, and without later replies and reactions */
};

static bool read_message(void *owner, uint64_t number, struct event *message)
{
    const struct subject *subject = owner;
    return bot_feed_read(subject->feed, subject->card->key, number, message);
}

/* In Slack, an app that answers is in the room, so apps expect to hear the replies. Guests reach
 * only the bots of their rooms. */
static bool is_follow_up(struct bot_feed feed, const struct event *message)
{
    feed.has_replies = true;
    return bot_feed_concerns(&feed, message) &&
           !account_is_guest(accounts_find(feed.accounts, &message->sender_id));
}

/* Returns false if the app gets no such envelope. */
static bool find_subject(struct subject *subject, struct event *event, enum payload_part part)
{
    const struct bot_feed *feed = subject->feed;
    struct event *message = &subject->message;
    struct changes changes;
    bool is_mention = event->kind == EVENT_MESSAGE_EDITED ? bot_feed_is_first_mention(feed, event)
                                                          : bot_feed_is_mention(feed, event);
    bool is_talk = is_message(event) || event->kind == EVENT_REACTION_CHANGED;
    if (!(part == PAYLOAD_MENTION ? is_mention : is_talk) || !bot_feed_admits(feed, event))
        return false;
    const struct account *bot = principal_reader(feed->accounts, feed->bot);
    subject->card = catalog_find_for(feed->catalog, bot, event->room);
    if (subject->card == NULL) return false;
    const struct membership *membership = account_membership(bot, &subject->card->id);
    bool was_member = membership != NULL && membership->since < event->number;
    if (!was_member &&
        (room_is_private(event->room) || !(is_mention || is_follow_up(*feed, event))))
        return false;
    if (!read_message(subject, is_message(event) ? event->number : event->about, message) ||
        !changes_read(&changes, message->changes) || changes.is_removed || message->is_erased ||
        message->is_unreadable)
        return false;
    struct wording wording = changes_wording(&changes, message);
    message->body = wording.text;
    message->mentions = wording.mentions;
    message->changes = slice_of("");
    if (part == PAYLOAD_ROOM && (was_member || !is_mention)) return true;
    return bot_feed_is_mention(feed, message) && !card_is_direct(subject->card);
}

static void begin_reaction(const struct slack_writer *writer, const struct subject *subject,
                           const struct event *event)
{
    struct buf *out = writer->out;
    LOCAL_BUF(name, CHAT_TEXT_MAX);
    slack_emoji_add_name(&name, slice_skip(event->body, 1));
    json_open(out, "event");
    buf_printf(out, "\"type\":\"reaction_%s\"", event->body.at[0] == '+' ? "added" : "removed");
    json_add_text(out, "reaction", buf_slice(&name));
    slack_write_user_id(writer, "user", &event->sender_id);
    slack_write_user_id(writer, "item_user", &subject->message.sender_id);
    buf_add(out, slice_of(",\"item\":{\"type\":\"message\""));
    slack_write_room_id(writer, "channel", subject->card);
    slack_write_ts(out, "ts", ts_of(&subject->message));
    buf_add_char(out, '}');
}

static void begin_message(const struct slack_writer *writer, const struct subject *subject,
                          enum payload_part part)
{
    const struct event *message = &subject->message;
    const char *type = room_is_private(message->room) ? "group" : "channel";
    slack_begin_message(writer, "event", message);
    if (part == PAYLOAD_ROOM && message->files.len > 0 && !message->is_broadcast)
        json_add_text(writer->out, "subtype", slice_of("file_share"));
    slack_write_room_id(writer, "channel", subject->card);
    json_add_text(writer->out, "channel_type",
                  slice_from(card_is_direct(subject->card) ? "im" : type));
    json_add_text(writer->out, "team", slice_of(SLACK_TEAM_ID));
}

bool payload_begin_envelope(struct buf *out, const struct bot_feed *feed, const char *url,
                            struct event event, enum payload_part part)
{
    const struct sender_id *bot = &feed->bot->id;
    struct subject subject = {.feed = feed};
    if (!find_subject(&subject, &event, part) ||
        guest_feed_redact(feed->reader, feed->accounts, feed->bot, &event) != 0)
        return false;
    struct slack_writer writer = {.out = out,
                                  .style = SLACK_FOR_APPS,
                                  .accounts = feed->accounts,
                                  .catalog = feed->catalog,
                                  .reader = *bot,
                                  .url = url,
                                  .owner = &subject,
                                  .read = read_message,
                                  .is_for_mention = part == PAYLOAD_MENTION};
    buf_add(out, slice_of("{\"payload\":{"));
    buf_add(out, slice_of("\"type\":\"event_callback\",\"event_id\":\"Ev"));
    /* Unlike a number, a digest is not used again after a restore. Webhooks show as much of it. */
    slack_add_hex_id(out, part == PAYLOAD_MENTION ? 'M' : 'R', &event.digest, 8);
    buf_add(out, slice_of("\",\"team_id\":\"" SLACK_TEAM_ID "\""));
    slack_write_hex_id(out, "api_app_id", 'A', slice_make(bot, sizeof *bot));
    json_add_i64(out, "event_time", event.at_ms / 1000);
    buf_add(out, slice_of(",\"authorizations\":[{\"team_id\":\"" SLACK_TEAM_ID "\",\"is_bot\":true,"
                          "\"enterprise_id\":null,\"is_enterprise_install\":false"));
    slack_write_user_id(&writer, "user_id", bot);
    buf_add(out, slice_of("}]"));
    if (event.kind == EVENT_REACTION_CHANGED)
        begin_reaction(&writer, &subject, &event);
    else
        begin_message(&writer, &subject, part);
    slack_write_ts(out, "event_ts", ts_of(&event));
    buf_add(out, slice_of("}}"));
    return true;
}
