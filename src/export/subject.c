/* An export of one person's data (--person): finds that data subject and their rooms, and writes
 * what Slack's layout has no place for. */
#include "base/json.h"
#include "base/text.h"
#include "chat/accounts/all_accounts.h"
#include "chat/messages/slack_ts.h"
#include "chat/permissions.h"
#include "chat/schedules/schedules.h"
#include "export/leaving.h"
#include "slack/emoji.h"

static bool is_content(const struct event *event)
{
    return is_message(event) || is_reacting_kind(event->kind) ||
           event->kind == EVENT_ROOM_DESCRIBED || event->kind == EVENT_LATER_SET ||
           event->kind == EVENT_THREAD_FOLLOWED;
}

/* Chooses the rooms that they are in or have read, and those that have something of theirs. */
static void choose_rooms(struct leaving *leaving)
{
    const struct account *person = leaving->person;
    struct event event;
    for (size_t i = 0; i < person->schedules_count; i++) {
        const struct room_card *card =
            schedule_card(&person->schedules[i], person, leaving->chat.catalog);
        if (card != NULL) *table_at(&leaving->chosen, card->key) = 1;
    }
    for (const struct chat_room *room = leaving->chat.rooms; room != NULL; room = room->hh.next) {
        struct room_id id = room_id_of(chat_room_name(room));
        if (account_membership(person, &id) != NULL ||
            choices_read_until(leaving, room_key_of_id(&id)) != 0)
            *table_at(&leaving->chosen, chat_room_name(room)) = 1;
    }
    for (uint64_t number = 1; number <= leaving->chat.number; number++) {
        if (!leaving_load(leaving, number, &event)) continue;
        if (is_message(&event) && event.seq < choices_read_until(leaving, room_key_of(event.room)))
            *table_at(&leaving->last_read, event.room) = number;
        bool is_theirs = is_content(&event) && !subject_excludes(leaving, &event.sender_id);
        bool is_their_thread = is_message(&event) && choices_have_thread(leaving, number);
        if ((!is_theirs && !is_their_thread) || !leaving_read(leaving, number, &event)) continue;
        *table_at(&leaving->chosen, event.room) = 1;
        struct slice about = slice_make(&event.about, sizeof event.about);
        if (event.kind == EVENT_LATER_SET) *table_at(&leaving->saved, about) = number;
        if (event.kind == EVENT_THREAD_FOLLOWED) *table_at(&leaving->followed, about) = number;
    }
}

int subject_find(struct leaving *leaving)
{
    struct slice typed = slice_from(leaving->login);
    struct sender_id id;
    LOCAL_BUF(login, 4 * NAME_MAX_BYTES);
    (void)slice_take(&typed, "@");
    text_fold(&login, text_beginning(typed, NAME_MAX_BYTES));
    leaving->person = slice_to_bytes(typed, &id, sizeof id)
                          ? accounts_find(leaving->chat.accounts, &id)
                          : accounts_find_login(leaving->chat.accounts, buf_slice(&login));
    if (!account_is_person(leaving->person)) {
        buf_reset(&login);
        text_add_plain(&login, text_beginning(typed, NAME_MAX_BYTES));
        return errmsg_fail(&leaving->errmsg, ERR_NOT_FOUND,
                           "nobody in the backup has the login '%.*s'. For somebody who is erased, "
                           "give the account's id",
                           (int)login.len, login.at);
    }
    leaving->writer.reader = leaving->person->id;
    choose_rooms(leaving);
    return leaving->failure;
}

bool subject_knows_room(const struct leaving *leaving, struct slice key)
{
    return leaving->person == NULL || reader_sees_room(leaving->person, key);
}

/* After an import, a sign-in has only its time. */
static void add_sign_ins(struct leaving *leaving)
{
    struct buf *out = leaving->writer.out;
    struct account_body body;
    struct event event;
    json_open_array(out, "livetea_sign_ins");
    for (uint64_t number = 1; number <= leaving->chat.number; number++) {
        if (!leaving_load(leaving, number, &event) || event.kind != EVENT_SESSION_BEGAN ||
            subject_excludes(leaving, &event.account))
            continue;
        json_open(out, NULL);
        json_add_time(out, "at", event.at_ms);
        if (account_body_read(&body, event.kind, event.body)) {
            json_add_text(out, "way", slice_from(way_names[body.credential.way]));
            json_add_text(out, "browser", slice_from(body.credential.client));
        }
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
}

void subject_add_record(struct leaving *leaving)
{
    const struct account *person = leaving->person;
    struct buf *out = leaving->writer.out;
    json_add_text(out, "livetea_status", slice_from(person->status));
    json_add_text(out, "livetea_about", slice_from(person->about));
    if (person->former_login[0] != '\0')
        json_add_text(out, "livetea_former_login", slice_from(person->former_login));
    json_add_text(out, "livetea_time_zone", slice_from(person->choices.zone));
    json_add_text(out, "livetea_language", slice_from(person->language));
    json_add_time(out, "livetea_created", person->created_ms);
    if (person->signed_in_ms != 0) json_add_time(out, "livetea_signed_in", person->signed_in_ms);
    if (person->email[0] != '\0')
        json_add_text(out, "livetea_imported_email", slice_from(person->email));
    choices_add_to_record(out, person);
    add_sign_ins(leaving);
}

void subject_begin_about(const struct slack_writer *writer, const struct room_card *card,
                         const struct event *message)
{
    json_open(writer->out, NULL);
    slack_write_room_id(writer, "channel", card);
    slack_write_ts(writer->out, "ts", ts_of(message));
}

bool subject_has_saved(struct leaving *leaving, uint64_t number, uint64_t *due_ms)
{
    struct event event;
    uint64_t last = table_get(&leaving->saved, slice_make(&number, sizeof number));
    return leaving_load(leaving, last, &event) && slice_to_u64(event.body, due_ms);
}

void subject_begin_saved(const struct slack_writer *writer, const struct room_card *card,
                         const struct event *message, uint64_t due_ms)
{
    subject_begin_about(writer, card, message);
    if (due_ms != 0) json_add_time(writer->out, "due", (int64_t)due_ms);
}

void subject_begin_reaction(const struct slack_writer *writer, const struct room_card *card,
                            const struct event *message, struct slice emoji)
{
    LOCAL_BUF(name, CHAT_TEXT_MAX);
    slack_emoji_add_name(&name, emoji);
    subject_begin_about(writer, card, message);
    json_add_text(writer->out, "name", buf_slice(&name));
}
