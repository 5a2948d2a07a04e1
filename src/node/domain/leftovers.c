#include "node/domain/leftovers.h"

#include "base/clock.h"
#include "base/json.h"
#include "chat/body.h"
#include "chat/chat.h"
#include "chat/permissions.h"
#include "chat/rescue/overruling.h"
#include "cluster/node.h"
#include "node/audit_sentence.h"
#include "pages/phrase.h"
#include "store/file_store.h"

enum { WORDS_MAX = 16 * 1024 };

struct listing {
    const struct node *node;
    const struct chat *chat;
};

/* ---- people and rooms ---- */

/* If the chat lacks the account, the leftover that gave it a login says who it was. */
static struct slice login_of(const struct listing *listing, const struct sender_id *id)
{
    const struct account *account = accounts_find(listing->chat->accounts, id);
    if (account != NULL && account->login[0] != '\0') return slice_from(account->login);
    struct rescue_leftover left;
    struct account_body body;
    for (size_t place = 0; node_rescue_leftover(listing->node, place, &left); place++) {
        const struct event *event = &left.event;
        bool is_naming = general_kind(event->kind) == EVENT_LOGIN_SET ||
                         general_kind(event->kind) == EVENT_ACCOUNT_CREATED;
        if (is_naming && sender_id_equal(&event->account, id) &&
            account_body_read(&body, event->kind, event->body) && body.text.len > 0)
            return body.text;
    }
    return slice_make(NULL, 0);
}

/* `livetea purge` takes the id of somebody without a login. */
static void add_person(struct buf *out, const struct listing *listing, const struct sender_id *id)
{
    struct principal cli = principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME));
    struct slice login = login_of(listing, id);
    if (sender_id_equal(id, &cli.id))
        buf_add(out, slice_of("the command line"));
    else if (login.len > 0)
        buf_add(out, login);
    else
        buf_add_hex(out, id, sizeof *id);
}

static void add_people(struct buf *out, const struct listing *listing, const struct id_list *people)
{
    for (size_t i = 0; i < people->count; i++) {
        buf_add(out, phrase_separator(i, people->count, LANGUAGE_ENGLISH));
        add_person(out, listing, &people->ids[i]);
    }
}

/* Appends the title. The chat lacks a direct conversation with a lost account, so the leftover that
 * made it names the people. */
static void add_room(struct buf *out, const struct listing *listing, struct room_id id,
                     struct slice key)
{
    const struct chat *chat = listing->chat;
    const struct room_card *card = catalog_find_id(chat->catalog, &id);
    struct rescue_leftover left;
    struct id_list people = {.count = 0};
    if (card != NULL && !card_is_direct(card)) {
        card_add_title(out, card, chat->accounts, &accounts_operator(chat->accounts)->id, 0);
        return;
    }
    for (size_t at = 0; card != NULL && at < card->state.people.len; at += sizeof *people.ids)
        (void)id_list_put(&people, (const void *)(card->state.people.at + at));
    for (size_t place = 0; card == NULL && node_rescue_leftover(listing->node, place, &left);
         place++) {
        if (left.event.kind != EVENT_ROOM_CREATED) continue;
        struct room_id made = room_id_of(left.event.room);
        if (memcmp(&made, &id, sizeof id) == 0) (void)id_list_read(&people, left.event.body);
    }
    if (people.count > 0) {
        buf_add(out, slice_of("the conversation of "));
        add_people(out, listing, &people);
    } else if (key.len == 0) {
        buf_add(out, slice_of("a lost room"));
    } else {
        buf_printf(out, "%s%.*s", room_is_private(key) ? "" : "#", (int)key.len, key.at);
    }
}

/* ---- one act ---- */

struct act {
    const struct event *event;
    struct account_body body; /* of an event about an account */
    struct buf by, subject, room, inviter, text;
};

static void read_subject(struct act *act, const struct listing *listing)
{
    const struct event *event = act->event;
    struct id_list people = {.count = 0};
    struct sender_id who = target_of(event, 0).who;
    if (event->kind == EVENT_MEMBERS_ADDED)
        (void)id_list_read(&people, event->body);
    else if (is_account_kind(event->kind) || event->kind == EVENT_PURGE_BEGAN ||
             event->kind == EVENT_MEMBER_REMOVED || event->kind == EVENT_MANAGER_SET)
        (void)id_list_put(&people, &who);
    add_people(&act->subject, listing, &people);
}

/* Applies the edits and pieces that were left with the message. */
static void read_present_text(struct act *act, const struct listing *listing, size_t place)
{
    const struct event *message = act->event;
    struct rescue_leftover left;
    buf_add(&act->text, message->body);
    while (is_message(message) && node_rescue_leftover(listing->node, ++place, &left)) {
        const struct event *change = &left.event;
        if (!is_edit_kind(change->kind) || change->about != message->number ||
            !sender_id_equal(&change->sender_id, &message->sender_id))
            continue;
        if (change->kind == EVENT_MESSAGE_EDITED) buf_reset(&act->text);
        buf_add(&act->text, change->body);
    }
}

/* The leftovers follow retention times only every few seconds. */
static bool has_expired(const struct chat *chat, const struct event *event)
{
    const struct chat_room *room = chat_find_room(chat, event->room);
    struct room_state state =
        room_state_read(shared_slice_or_empty(room == NULL ? NULL : room->state));
    uint32_t kept_s = retention_in(state.retention_s, chat->deletions.retention_s);
    return retention_is_over(kept_s, event->at_ms, clock_wall_ms());
}

static void read_act(struct act *act, const struct listing *listing, size_t place)
{
    const struct event *event = act->event;
    bool has_body =
        is_account_kind(event->kind) && account_body_read(&act->body, event->kind, event->body);
    if (accounts_find(listing->chat->accounts, &event->sender_id) == NULL &&
        event->sender.len > 0 && !slice_is(event->sender, OPERATOR_NAME))
        buf_add(&act->by, event->sender);
    else
        add_person(&act->by, listing, &event->sender_id);
    read_subject(act, listing);
    if (event->room.len > 0) add_room(&act->room, listing, room_id_of(event->room), event->room);
    if (has_body && general_kind(event->kind) == EVENT_ACCOUNT_CREATED && act->body.number != 0)
        add_person(&act->inviter, listing, &act->body.inviter);
    if (has_body && event->kind == EVENT_SCHEDULE_SET) {
        add_room(&act->room, listing, act->body.schedule.room, slice_of(""));
        buf_add(&act->text, act->body.text);
    }
    if ((is_message(event) || is_edit_kind(event->kind)) && !has_expired(listing->chat, event))
        read_present_text(act, listing, place);
}

/* ---- its summary ---- */

static void add_schedule(struct buf *out, const struct scheduled *schedule)
{
    buf_add(out, slice_of(", for "));
    clock_add_rfc3339(out, schedule->due_ms, false);
    if (schedule->days != 0) buf_add(out, slice_of(", and then every"));
    for (unsigned day = 0; day < WEEK_DAYS; day++)
        if ((schedule->days & 1u << day) != 0) buf_printf(out, " %s", day_names[day]);
}

/* A file's name on disk begins with its id (store/file_store.h). */
static void add_files(struct buf *out, struct slice files)
{
    for (struct file_info file; file_list_next(&files, &file);) {
        buf_printf(out, ", with the file %.*s (files/%02zx/", (int)file.name.len, file.name.at,
                   file_bucket(&file.id));
        buf_add_hex(out, file.id.bytes, sizeof file.id.bytes);
        buf_add(out, slice_of(".*)"));
    }
}

/* For the kinds that the audit log does not have. */
static void add_plain_sentence(struct buf *out, const struct act *act)
{
    const struct event *event = act->event;
    buf_add(out, buf_slice(&act->by));
    if (is_message(event))
        buf_add(out, slice_of(" wrote"));
    else if (is_edit_kind(event->kind))
        buf_add(out, slice_of(" edited a message"));
    else if (event->kind == EVENT_SCHEDULE_SET)
        buf_add(out, slice_of(" scheduled a message"));
    else
        buf_printf(out, " sent %s", event_kinds[event->kind].type.at);
    if (act->subject.len > 0 && !slice_equal(buf_slice(&act->subject), buf_slice(&act->by)))
        buf_printf(out, " for %.*s", (int)act->subject.len, act->subject.at);
    if (act->room.len > 0) buf_printf(out, " in %.*s", (int)act->room.len, act->room.at);
    if (event->kind == EVENT_SCHEDULE_SET && !event->is_erased)
        add_schedule(out, &act->body.schedule);
    if (is_message(event)) add_files(out, event->files);
}

/* Returns what the event sets, unless that is secret or in the sentence already. */
static struct slice value_of(const struct act *act)
{
    enum event_kind kind = act->event->kind;
    bool is_audited = event_kinds[kind].audit != LOGS_NEVER;
    if (kind == EVENT_LOGIN_CHANGED || kind == EVENT_TEAM_NAMED) return act->body.text;
    if (kind == EVENT_MANAGER_SET)
        return slice_from(slice_starts(act->event->body, slice_of("+")) ? "yes" : "no");
    if (is_audited || is_secret_kind(kind) || is_message(act->event) || is_edit_kind(kind) ||
        kind == EVENT_ROOM_CREATED || kind == EVENT_SETTINGS_NAMED)
        return slice_of("");
    return is_account_kind(kind) ? act->body.text : act->event->body;
}

static void add_summary(struct buf *out, const struct listing *listing, const struct act *act)
{
    struct audit_entry entry;
    audit_entry_of(&entry, act->event);
    bool adds_item = is_item_kind(entry.kind) && !event_removes_item(act->event);
    if (event_kinds[entry.kind].audit == LOGS_NEVER || adds_item ||
        entry.kind == EVENT_PICTURE_SET) {
        add_plain_sentence(out, act);
    } else {
        const struct account *subject = accounts_find(listing->chat->accounts, &entry.account);
        const struct audit_names names = {.by = buf_slice(&act->by),
                                          .subject = buf_slice(&act->subject),
                                          .room = buf_slice(&act->room),
                                          .inviter = buf_slice(&act->inviter),
                                          .is_bot = account_is_bot(subject) ||
                                                    act->body.role == ROLE_BOT};
        audit_add_sentence(out, &entry, &names, LANGUAGE_ENGLISH);
    }
    struct slice value = adds_item ? act->body.text : value_of(act);
    if (value.len > 0) buf_printf(out, ": %.*s", (int)value.len, value.at);
    /* The commands take a private room's key. */
    if (is_deletion_kind(entry.kind) && room_is_private(act->event->room))
        buf_printf(out, " (%s)", entry.room);
}

/* ---- the list ---- */

static void add_unless_empty(struct buf *out, const char *key, struct buf *text)
{
    if (text->len > 0) json_add_text(out, key, buf_slice(text));
    buf_close(text);
}

static void add_act(struct buf *out, const struct listing *listing,
                    const struct rescue_leftover *left, size_t place)
{
    const struct event *event = &left->event;
    struct buf summary = {.max = 3 * WORDS_MAX};
    struct act act = {.event = event,
                      .by.max = WORDS_MAX,
                      .subject.max = WORDS_MAX,
                      .room.max = WORDS_MAX,
                      .inviter.max = WORDS_MAX,
                      .text.max = CHAT_TEXT_MAX};
    read_act(&act, listing, place);
    add_summary(&summary, listing, &act);
    enum event_kind kind =
        event->kind == EVENT_SETTINGS_NAMED ? EVENT_SETTINGS_SHARED : event->kind;
    json_open(out, NULL);
    json_add_text(out, "type", event_kinds[kind].type);
    json_add_hex(out, "id", &event->id, sizeof event->id);
    json_add_time(out, "at", event->at_ms);
    add_unless_empty(out, "summary", &summary);
    json_add_text(out, "sender", event->sender.len > 0 ? event->sender : buf_slice(&act.by));
    add_unless_empty(out, "room", &act.room);
    add_unless_empty(out, "account", &act.subject);
    add_unless_empty(out, "text", &act.text);
    json_add_text(out, "why", slice_from(left->why));
    buf_add_char(out, '}');
    buf_close(&act.by);
    buf_close(&act.inviter);
}

void leftovers_add_page(struct buf *out, const struct node *node, const struct chat *chat,
                        size_t from)
{
    const struct listing listing = {node, chat};
    struct rescue_leftover left;
    size_t acts = 0;
    bool has_more = false;
    json_open_array(out, "left");
    for (size_t place = 0; !has_more && node_rescue_leftover(node, place, &left); place++) {
        if (left.is_detail) continue;
        has_more = acts == from + LEFTOVERS_PAGE || out->len >= RESPONSE_MAX / 4;
        if (!has_more && acts++ >= from) add_act(out, &listing, &left, place);
    }
    buf_add_char(out, ']');
    json_add_u64_if(out, "next", has_more, acts);
}
