#include "pages/say.h"

#include "actions/actions.h"
#include "base/emoji_list.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/files/file_tokens.h"
#include "chat/messages/changes.h"
#include "chat/messages/poll.h"
#include "chat/messages/split.h"
#include "pages/message/emoji.h"
#include "pages/message/forwards.h"
#include "pages/message/reactors.h"
#include "pages/message/result.h"
#include "pages/overview.h"
#include "pages/people/directory.h"
#include "pages/people/person.h"
#include "pages/room/cached_rooms.h"
#include "pages/sidebar/notices.h"
#include "projections/later.h"

enum { REPLY_MAX = 2048 };

/* ---- to the page ---- */

/* Appends {"name":number}. */
static struct slice one_number(struct buf *out, const char *name, uint64_t number)
{
    buf_add_char(out, '{');
    json_add_u64(out, name, number);
    buf_add_char(out, '}');
    return buf_slice(out);
}

void say_removed(const struct topic *page, uint64_t number)
{
    LOCAL_BUF(notice, REPLY_MAX);
    one_number(&notice, "number", number);
    for (const struct live *live = page->readers; live != NULL; live = live->next_reader)
        channel_push(live->channel, "removed", buf_slice(&notice));
}

void say_forget(struct channel *channel, uint32_t id)
{
    LOCAL_BUF(notice, REPLY_MAX);
    channel_push(channel, "forget", one_number(&notice, "id", id));
}

void say_quotes_changed(struct channel *channel)
{
    if (channel->has_second) channel_push(channel, "quotes_changed", slice_of("{}"));
}

void say_stranded(struct page_socket *socket, bool is_stranded)
{
    if (!socket->channel.has_second || socket->knows_stranded == is_stranded) return;
    socket->knows_stranded = is_stranded;
    channel_push(&socket->channel, "stranded",
                 slice_from(is_stranded ? "{\"stranded\":true}" : "{\"stranded\":false}"));
}

void say_emoji_changed(struct page_socket *socket)
{
    if (socket->channel.has_second && socket->has_emoji)
        channel_push(&socket->channel, "team_emoji_changed", slice_of("{}"));
    socket->has_emoji = false;
}

static void answer_number(struct live_event *event, const char *name, uint64_t number)
{
    LOCAL_BUF(response, REPLY_MAX);
    live_answer(event, one_number(&response, name, number));
}

/* `code` is for the script, and may be NULL. */
static void answer_text(struct live_event *event, const char *name, struct slice text,
                        const char *code)
{
    LOCAL_BUF(response, 8 * CHAT_TEXT_MAX);
    buf_add_char(&response, '{');
    json_add_text(&response, name, text);
    if (code != NULL) json_add_text(&response, "code", slice_from(code));
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}

static void refuse(struct live_event *event, const char *sentence, const char *code)
{
    answer_text(event, "refused", slice_from(tr(event->channel->language, sentence)), code);
}

/* ---- the push subscription of a page that has moved, and so cannot reach /api/me/push ---- */

static const struct {
    const char *request; /* the method, and the rest of the path */
    const struct action *action;
} push_requests[] = {
    {"POST", &action_prepare_push},
    {"PUT", &action_subscribe},
    {"DELETE", &action_unsubscribe},
    {"POST/test", &action_test_push},
};

static bool is_about_push(const struct action *action)
{
    for (size_t i = 0; i < sizeof push_requests / sizeof *push_requests; i++)
        if (action == push_requests[i].action) return true;
    return false;
}

static void answer_push(struct live_event *event, const struct outcome *outcome)
{
    const struct page_host *host = page_host(event->channel->host);
    LOCAL_BUF(response, RESPONSE_MAX);
    buf_add_char(&response, '{');
    json_add_u64(&response, "status", outcome->status == 0 ? 200 : (uint64_t)outcome->status);
    if (outcome->status != 0)
        json_add_text(&response, "message",
                      slice_from(tr(event->channel->language, outcome->message.text)));
    else if (host->add_device != NULL)
        host->add_device(host->owner, event->channel->session, &response);
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}

/* ---- scheduled messages, which a page sends as "say" from its outbox ---- */

static const struct {
    const char *kind;
    const struct action *action;
} schedule_requests[] = {
    {"schedule_set", &action_schedule},
    {"schedule_now", &action_schedule_now},
    {"schedule_resume", &action_schedule_resume},
    {"schedule_cancel", &action_schedule_cancel},
};

static bool is_about_schedule(const struct action *action)
{
    for (size_t i = 0; i < sizeof schedule_requests / sizeof *schedule_requests; i++)
        if (action == schedule_requests[i].action) return true;
    return false;
}

/* Returns NULL for any other kind. */
static const struct action *schedule_action(struct slice kind)
{
    for (size_t i = 0; i < sizeof schedule_requests / sizeof *schedule_requests; i++)
        if (slice_is(kind, schedule_requests[i].kind)) return schedule_requests[i].action;
    return NULL;
}

/* ---- results ---- */

static bool is_about_files(int kind, const struct page_info *info)
{
    enum chat_rejection rejection = info->outcome->rejection;
    return kind == PAGE_TICKET || (kind == PAGE_SENT && info->command->files.len > 0) ||
           rejection == CHAT_FILES_INVALID || rejection == CHAT_UPLOAD_GONE;
}

/* A ticket's 429 lasts for hours, and so may a missing mount. The user must hear of those, and a
 * message that waited for them would hold up all later ones. */
static bool should_wait(int kind, const struct outcome *outcome)
{
    if (outcome->rejection == CHAT_FILES_AWAY) return false;
    return kind == PAGE_TICKET ? outcome->status == 503 : outcome_may_pass(outcome);
}

static void answer_confirmed(struct live_event *event, const struct page_info *info)
{
    if (info->outcome->status != 0)
        answer_number(event, "wait", SAY_AGAIN_MS);
    else
        live_answer(event, slice_from(info->is_renumbered ? "{\"renumbered\":true}" : "{}"));
}

/* Also returns the messages that the text would make, unless they are too many. */
static void refuse_too_long(struct live_event *event, const struct page_info *info)
{
    enum { PIECES_MAX = 20 };
    uint32_t max = page_host(event->channel->host)->message_max;
    struct split split = {.rest = info->command->text};
    LOCAL_BUF(scratch, CHAT_TEXT_MAX);
    LOCAL_BUF(response, RESPONSE_MAX);
    buf_add_char(&response, '{');
    json_add_text(&response, "refused",
                  slice_from(tr(event->channel->language, info->outcome->message.text)));
    json_add_text(&response, "code", slice_from(info->outcome->code));
    if (text_code_points(split.rest) <= (size_t)PIECES_MAX * max) {
        json_add_key(&response, "pieces");
        buf_add_char(&response, '[');
        for (struct slice piece; (piece = split_next(&split, max, &scratch)).len > 0;)
            json_add_text(&response, NULL, piece);
        buf_add_char(&response, ']');
    }
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}

static void handle_info(struct live_event *event, int kind, const struct page_info *info)
{
    const struct outcome *outcome = info->outcome;
    if (kind == PAGE_STORED) {
        result_answer_quotes(event, info->numbers);
    } else if (kind == PAGE_CONFIRMED) {
        answer_confirmed(event, info);
    } else if (kind == PAGE_DONE && is_about_push(info->action)) {
        answer_push(event, outcome);
    } else if (should_wait(kind, outcome)) {
        bool is_too_fast = outcome->rejection == CHAT_TOO_FAST;
        answer_number(event, "wait", is_too_fast ? outcome->wait_ms : SAY_AGAIN_MS);
    } else if (kind == PAGE_SENT && outcome->rejection == CHAT_TEXT_TOO_LONG) {
        refuse_too_long(event, info);
    } else if (outcome->status != 0) {
        bool has_code = is_about_files(kind, info) || outcome->rejection == CHAT_ID_USED;
        refuse(event, outcome->message.text, has_code ? outcome->code : NULL);
    } else if (kind == PAGE_TICKET) {
        answer_text(event, "ticket", info->ticket, NULL);
    } else if (kind == PAGE_DONE && is_about_schedule(info->action)) {
        /* The outbox waits for a number, but a repeated request makes no event. */
        answer_number(event, "number", outcome->number != 0 ? outcome->number : 1);
    } else if (outcome->number == 0) {
        live_answer(event, slice_of("{\"exists\":true}"));
    } else {
        /* The page first: it may have to remove its "New" line. */
        if (kind == PAGE_SENT && event->live != NULL) live_inform(event->live, PAGE_SAID, info);
        answer_number(event, "number", outcome->number);
    }
}

/* ---- events that wait for the host ---- */

uint64_t say_number(const struct json *payload, const char *name)
{
    int64_t number;
    return json_to_i64(json_get(payload, name), &number) && number > 0 ? (uint64_t)number : 0;
}

/* Reads a room's path, such as "/lobby". */
static bool read_room(struct page_route *route, const struct channel *channel,
                      const struct json *path)
{
    struct live_target target = {.route = route};
    return channel_find(channel, json_slice(path), &target) == LIVE_FOUND && route->room_len > 0;
}

/* May another event wait for the host? If not, replies. */
static bool may_wait(struct live_event *event)
{
    uint32_t wait_ms = event->wait_ms;
    if (event->ref.len == 0) return false; /* the page could not learn the result */
    if (wait_ms == 0 && event->channel->waits.count >= EVENTS_PENDING_MAX) wait_ms = SAY_AGAIN_MS;
    if (wait_ms > 0) answer_number(event, "wait", wait_ms);
    return wait_ms == 0;
}

static const char *const RENUMBERED =
    N_("A change was not sent: the chat was restored or merged since you made it.");

static bool is_from_other_cluster(const struct live_event *event)
{
    return is_other_cluster(page_socket_of(event->channel)->cluster,
                            json_text(event->payload, "cluster"));
}

/* {"id":UUID,"kind":"schedule_set","room":"/lobby","text":"hello","fields":{"due":TIME}} */
static void on_schedule(struct live_event *event, const struct action *action)
{
    const struct json *payload = event->payload;
    uint64_t thread = say_number(payload, "thread");
    struct page_route route;
    LOCAL_PARAMS(params);
    LOCAL_BUF(number, RENDER_DIGITS_MAX);
    params_read_json(&params, json_get(payload, "fields"));
    params_set(&params, "key", json_text(payload, "id"));
    struct action_request request = {.action = action,
                                     .room = slice_of(""),
                                     .target = params_get(&params, "id"),
                                     .params = &params};
    if (action != &action_schedule) {
        page_act(event, &request);
    } else if (!read_room(&route, event->channel, json_get(payload, "room"))) {
        refuse(event, chat_rejection_message(CHAT_ROOM_INVALID), NULL);
    } else if (thread != 0 && is_from_other_cluster(event)) {
        refuse(event, RENUMBERED, NULL);
    } else {
        buf_add_u64(&number, thread);
        if (thread != 0) params_set(&params, "thread", buf_slice(&number));
        params_set(&params, "text", json_text(payload, "text"));
        request.room = route_room(&route);
        page_act(event, &request);
    }
}

/* {"id":UUID,"room":"/lobby","text":"hello","kind":"message_edited","about":48214} */
static void on_say(struct live_event *event)
{
    const struct json *payload = event->payload;
    struct slice kind = json_text(payload, "kind");
    struct page_route route;
    struct command command = {.text = json_text(payload, "text"),
                              .about = say_number(payload, "about")};
    const char *refusal = NULL;
    if (!may_wait(event)) return;
    if (schedule_action(kind) != NULL) {
        on_schedule(event, schedule_action(kind));
        return;
    }
    if (!read_room(&route, event->channel, json_get(payload, "room")))
        refusal = chat_rejection_message(CHAT_ROOM_INVALID);
    else if (kind.len > 0 &&
             !(event_find_kind(kind, &command.kind) && kind_has(command.kind, KIND_FROM_PAGE)))
        refusal = N_("This node does not know that command.");
    else if (!command_id_from(&command.id, json_text(payload, "id")))
        refusal = N_("This message has no valid id.");
    else if ((command.about != 0 || say_number(payload, "thread") != 0) &&
             is_from_other_cluster(event))
        refusal = RENUMBERED;
    if (refusal != NULL) {
        refuse(event, refusal, NULL);
        return;
    }
    command.room = route_room(&route);
    if (command.kind == EVENT_MESSAGE_SENT) command.thread = say_number(payload, "thread");
    command.is_broadcast = json_flag(payload, "in_room");
    send_message(event, &command, json_get(payload, "files"));
}

/* {"sighting":"48214-1799157952-6e43c8a1"} */
static void on_confirm(struct live_event *event)
{
    const struct page_host *host = page_host(event->channel->host);
    struct sighting sighting = sighting_read(json_text(event->payload, "sighting"));
    if (sighting.number != 0 && may_wait(event))
        host->confirm(host->owner, live_defer(event), &sighting);
}

/* {"name":"tea.png","size":48214} */
static void on_upload(struct live_event *event)
{
    const struct page_host *host = page_host(event->channel->host);
    const struct json *name = json_get(event->payload, "name");
    int64_t size = 0;
    if (!may_wait(event)) return;
    if (!json_is_string(name) || !json_to_i64(json_get(event->payload, "size"), &size) || size < 0)
        refuse(event, N_("An upload needs a name and a size."), NULL);
    else
        host->ticket(host->owner, live_defer(event), json_slice(name), (uint64_t)size);
}

/* The user's account, or NULL in an open cluster. */
static const struct account *user_of(const struct channel *channel)
{
    const struct principal *principal = &channel->session->principal;
    if (principal->kind != PRINCIPAL_ACCOUNT) return NULL;
    return accounts_find(page_accounts(channel->host), &principal->id);
}

/* {"login":"kari"} */
static void on_direct(struct live_event *event)
{
    const struct channel *channel = event->channel;
    struct slice login = json_text(event->payload, "login");
    if (channel->waits.count >= EVENTS_PENDING_MAX || user_of(channel) == NULL || login.len == 0)
        return;
    const struct account *other =
        accounts_find_exact(page_accounts(channel->host), user_of(channel), login);
    if (other == NULL) return;
    LOCAL_BUF(key, ROOM_MAX);
    directory_add_direct(&key, page_accounts(channel->host), user_of(channel), other);
    if (catalog_find_for(page_catalog(channel->host), user_of(channel), buf_slice(&key)) != NULL)
        live_answer(event, slice_of("{\"exists\":true}")); /* also without a leader */
    else
        page_act_on(event, &action_open_direct, slice_of(""), other);
}

static void answer_own_room(struct live_event *event, const struct room_card *card)
{
    const struct page_host *host = page_host(event->channel->host);
    const struct overview *overview = host->overview == NULL ? NULL : *host->overview;
    uint32_t retention_s = retention_in(card->state.retention_s,
                                        overview == NULL ? 0 : overview->deletions.retention_s);
    LOCAL_BUF(response, HTTP_LINE_MAX);
    buf_add_char(&response, '{');
    json_add_text(&response, "room", card->path);
    if (retention_s != RETENTION_FOREVER) json_add_u64(&response, "retention_s", retention_s);
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}

/* Replies with the path of the user's conversation with themselves, or else creates it. */
static void on_own_room(struct live_event *event)
{
    const struct live_host *host = event->channel->host;
    const struct account *user = user_of(event->channel);
    if (user == NULL || !may_wait(event)) return;
    LOCAL_BUF(key, ROOM_MAX);
    directory_add_direct(&key, page_accounts(host), user, user);
    const struct room_card *card = catalog_find_for(page_catalog(host), user, buf_slice(&key));
    if (later_is_full(page_host(host)->projections, &user->id))
        refuse(event, chat_rejection_message(CHAT_LATER_FULL), NULL);
    else if (card != NULL)
        answer_own_room(event, card);
    else
        page_act_on(event, &action_open_direct, slice_of(""), user);
}

/* The forms of the settings that a page may send without its cookie. None gives any access. */
static const struct {
    const char *name; /* the field "do" */
    const struct action *action;
} forms[] = {
    {"rename", &action_rename},
    {"language", &action_set_language},
    {"status", &action_set_status},
    {"picture", &action_set_picture},
    {"drop-picture", &action_drop_picture},
    {"notifications", &action_set_notifications},
    {"pause", &action_pause},
    {"resume", &action_resume},
    {"add-emoji", &action_add_emoji},
    {"remove-emoji", &action_remove_emoji},
    {"end-session", &action_end_session},
    {"end-token", &action_end_token},
    {"change", &action_change_room},
};

/* {"fields":{"do":"change","name":"tea"},"room":"/lobby"} */
static void on_form(struct live_event *event)
{
    struct page_route route;
    LOCAL_PARAMS(params);
    struct action_request request = {
        .room = slice_of(""), .params = &params, .session = event->channel->session->number};
    if (user_of(event->channel) == NULL) return;
    params_read_json(&params, json_get(event->payload, "fields"));
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++)
        if (slice_is(params_get(&params, "do"), forms[i].name)) request.action = forms[i].action;
    if (request.action == NULL || !may_wait(event)) return;
    if (read_room(&route, event->channel, json_get(event->payload, "room")))
        request.room = route_room(&route);
    page_act(event, &request);
}

/* {"request":"PUT","fields":{"endpoint":"https://..."}} */
static void on_push(struct live_event *event)
{
    if (user_of(event->channel) == NULL) return;
    LOCAL_PARAMS(params);
    struct slice method = json_text(event->payload, "request");
    struct action_request request = {
        .room = slice_of(""), .params = &params, .session = event->channel->session->number};
    if (request.session == 0) return;
    params_read_json(&params, json_get(event->payload, "fields"));
    for (size_t i = 0; i < sizeof push_requests / sizeof *push_requests; i++)
        if (slice_is(method, push_requests[i].request)) request.action = push_requests[i].action;
    if (slice_is(method, "GET"))
        answer_push(event, &(struct outcome){.status = 0});
    else if (request.action != NULL && may_wait(event))
        page_act(event, &request);
}

/* {"numbers":[48214]} */
static void on_quotes(struct live_event *event)
{
    const struct page_host *host = page_host(event->channel->host);
    const struct json *asked = json_get(event->payload, "numbers");
    uint64_t numbers[PAGE_AWAITED_MAX] = {0};
    int64_t number;
    for (size_t i = 0; i < json_count(asked) && i < PAGE_AWAITED_MAX; i++)
        if (json_to_i64(json_at(asked, i), &number) && number > 0) numbers[i] = (uint64_t)number;
    if (event->channel->waits.count < EVENTS_PENDING_MAX)
        host->await(host->owner, live_defer(event), numbers);
    else
        result_answer_quotes(event, numbers);
}

/* ---- events that are answered at once ---- */

/* Replies with all that the page needs to move to another node. */
static void on_resume_token(struct live_event *event)
{
    struct channel *channel = event->channel;
    const struct page_socket *socket = page_socket_of(channel);
    const struct page_host *host = page_host(channel->host);
    int64_t now_s = channel->host->wall_ms(channel->host->owner) / 1000;
    LOCAL_BUF(nodes, NODE_URLS_MAX);
    LOCAL_BUF(response, REPLY_MAX + 2 * NODE_URLS_MAX);
    if (host->add_nodes != NULL) host->add_nodes(host->owner, channel, &nodes);
    buf_add(&response, slice_of("{\"token\":\""));
    token_add_resume(&response, &host->keys, channel->session, now_s);
    buf_add(&response, slice_of("\",\"origin_token\":\""));
    if (socket->is_from_member) token_add_origin(&response, &host->keys, &socket->origin, now_s);
    buf_add_char(&response, '"');
    json_add_text(&response, "nodes", buf_slice(&nodes));
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}

static void on_file_token(struct live_event *event)
{
    const struct live_host *host = event->channel->host;
    const struct token_keys *keys = &page_host(host)->keys;
    int64_t now_ms = host->wall_ms(host->owner), end_ms;
    struct credential_ref ref;
    bool has_ended = reader_token_read(&ref, &end_ms, keys, json_text(event->payload, "token")) &&
                     now_ms >= end_ms;
    LOCAL_BUF(response, REPLY_MAX);
    buf_add(&response, slice_of("{\"token\":\""));
    reader_token_add(&response, keys, event->channel->session, now_ms);
    buf_printf(&response, "\",\"seconds\":%d%s}", READER_TOKEN_S,
               has_ended ? ",\"has_ended\":true" : "");
    live_answer(event, buf_slice(&response));
}

/* Finds the message of {"room":"/lobby","number":48214}, unless it is removed or the user may not
 * read it. The caller drops it. */
static bool find_message(const struct live_event *event, struct message *message,
                         struct changes *changes)
{
    const struct channel *channel = event->channel;
    const struct page_host *host = page_host(channel->host);
    uint64_t number = say_number(event->payload, "number");
    struct page_route route;
    if (number == 0 || !read_room(&route, channel, json_get(event->payload, "room"))) return false;
    struct room_access *room =
        room_access_new(page_accounts(channel->host), page_catalog(channel->host),
                        &channel->session->principal, route_room(&route));
    bool is_found = room != NULL && host->message(host->owner, room, number, message);
    room_access_unref(room);
    if (!is_found) return false;
    if (changes_read(changes, message->event.changes) && !changes->is_removed) return true;
    message_drop(message);
    return false;
}

/* With {"head":"Kari wrote:"}, replies with a copy to forward instead of the text. */
static void on_source(struct live_event *event)
{
    struct message message;
    struct changes changes = {.is_removed = false};
    struct slice head = text_beginning(json_text(event->payload, "head"), REPLY_MAX);
    if (find_message(event, &message, &changes)) {
        struct slice text = changes_text(&changes, &message.event);
        LOCAL_BUF(copy, 3 * CHAT_TEXT_MAX);
        if (head.len > 0) forwards_add_copy(&copy, head, text);
        answer_text(event, head.len > 0 ? "copy" : "text", head.len > 0 ? buf_slice(&copy) : text,
                    NULL);
        message_drop(&message);
    } else if (changes.is_removed) {
        live_answer(event, slice_of("{\"removed\":true}"));
    }
}

static void on_reactors(struct live_event *event)
{
    struct message message;
    struct changes changes;
    struct poll poll;
    LOCAL_BUF(response, RESPONSE_MAX);
    buf_add(&response, slice_of("{\"reactions\":["));
    bool is_found = event->wait_ms == 0 && find_message(event, &message, &changes);
    if (is_found) reactors_add(&response, event->channel, &changes, message.event.number);
    buf_add_char(&response, ']');
    if (is_found && poll_read(&poll, &message.event, &changes)) {
        buf_add(&response, slice_of(",\"vote\":\""));
        votes_add(&response, poll_choice(&changes, &event->channel->session->principal.id));
        buf_add_char(&response, '"');
    }
    if (is_found) message_drop(&message);
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}

/* {"text":"ka","outsiders":false} */
static void on_find(struct live_event *event)
{
    const struct live_host *host = event->channel->host;
    struct directory_query query = {.accounts = page_accounts(host),
                                    .catalog = page_catalog(host),
                                    .reader = user_of(event->channel),
                                    .typed = json_text(event->payload, "text"),
                                    .host = host,
                                    .add_face = person_add_face};
    query.wants_outsiders = json_flag(event->payload, "outsiders");
    if (event->live != NULL) query.room = room_id_of(route_room(event->live->route));
    query.hides_other_guests =
        json_flag(event->payload, "mention") &&
        (event->live == NULL || directory_is_for_guests(query.accounts, &query.room));
    LOCAL_BUF(response, RESPONSE_MAX);
    buf_add_char(&response, '{');
    if (query.reader != NULL) {
        directory_add_rooms(&response, &query);
        directory_add_people(&response, &query);
    } else if (!accounts_enabled(query.accounts) && page_host(host)->room_at != NULL) {
        directory_add_open_rooms(&response, page_host(host), query.typed);
    }
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}

static void on_destinations(struct live_event *event)
{
    if (event->live == NULL || page_account(event->live) == NULL) return;
    LOCAL_BUF(response, RESPONSE_MAX);
    buf_add_char(&response, '{');
    directory_add_destinations(&response, event->live);
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}

/* The list is as large as a page, so it counts as a join. */
static void on_emoji(struct live_event *event)
{
    if (channel_may_open(event->channel)) live_answer(event, slice_from((const char *)emoji_list));
}

/* This list can be large too, so it has the rate limit of joins. A page needs it again after each
 * change, so a refused request is told when to retry. */
static void on_team_emoji(struct live_event *event)
{
    if (!channel_may_open(event->channel)) {
        answer_number(event, "wait", SAY_AGAIN_MS);
        return;
    }
    page_socket_of(event->channel)->has_emoji = true;
    LOCAL_BUF(response, RESPONSE_MAX);
    buf_add_char(&response, '{');
    emoji_add_json(&response, page_accounts(event->channel->host));
    const struct account *user = user_of(event->channel);
    json_add_bool(&response, "may_add", user != NULL && !account_is_guest(user));
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}

static void on_keep(struct live_event *event)
{
    uint32_t id = event->live == NULL ? 0 : cached_rooms_add(event->live, say_forget);
    if (id != 0) answer_number(event, "id", id);
}

/* {"number":48214} */
static void on_goal(struct live_event *event)
{
    if (event->live != NULL) event->live->reader->goal = say_number(event->payload, "number");
}

static void on_typing(struct live_event *event)
{
    const struct page_host *host = page_host(event->channel->host);
    if (event->live != NULL && event->live->session->principal.name_len > 0)
        host->typing(host->owner, event->live);
}

/* {"number":48214,"from":48190,"away":false,"active":true} */
static void on_look(struct live_event *event)
{
    const struct page_host *host = page_host(event->channel->host);
    const struct json *payload = event->payload;
    struct page_info info = {.number = say_number(payload, "number"),
                             .run_from = say_number(payload, "from"),
                             .is_away = json_flag(payload, "away")};
    if (event->live == NULL) return;
    bool is_active = json_flag(payload, "active");
    event->live->reader->is_idle = !is_active;
    if (host->active != NULL) host->active(host->owner, event->live, is_active);
    if (event->live->route->room_len > 0) live_inform(event->live, PAGE_LOOKED, &info);
}

/* {"rooms":["/lobby","/ops"],"reminded":48214} */
static void on_follow(struct live_event *event)
{
    const struct json *rooms = json_get(event->payload, "rooms");
    struct page_socket *socket = page_socket_of(event->channel);
    struct page_route route;
    if (socket->followed == NULL) socket->followed = mem_new(sizeof *socket->followed);
    struct followed *followed = socket->followed;
    followed->count = 0;
    for (size_t i = 0; i < json_count(rooms) && followed->count < FOLLOWED_MAX; i++) {
        if (read_room(&route, event->channel, json_at(rooms, i)))
            followed->rooms[followed->count++] = room_id_of(route_room(&route));
    }
    if (json_get(event->payload, "reminded") == NULL) return;
    followed->reminded = say_number(event->payload, "reminded");
    if (event->live != NULL) notices_tell_missed(event->live); /* or else when the view opens */
    answer_number(event, "number", page_host(event->channel->host)->projections->number);
}

/* The table for the engine's handle_event. A browser's message is the event "say". */
static const struct page_event events[] = {
    {"say", .handle = on_say, .even_if_too_fast = true},
    {"upload", .handle = on_upload, .even_if_too_fast = true},
    {"confirm", .handle = on_confirm, .even_if_too_fast = true},
    {"direct", .handle = on_direct},
    {"own_room", .handle = on_own_room, .even_if_too_fast = true},
    {"form", .handle = on_form, .even_if_too_fast = true},
    {"push", .handle = on_push},
    {"resume_token", .handle = on_resume_token, .even_if_too_fast = true},
    {"file_token", .handle = on_file_token, .even_if_too_fast = true},
    {"source", .handle = on_source},
    {"quotes", .handle = on_quotes},
    {"reactors", .handle = on_reactors, .even_if_too_fast = true},
    {"find", .handle = on_find},
    {"destinations", .handle = on_destinations},
    {"emoji", .handle = on_emoji, .even_if_too_fast = true},
    {"team_emoji", .handle = on_team_emoji, .even_if_too_fast = true},
    {"keep", .handle = on_keep},
    {"goal", .handle = on_goal},
    {"typing", .handle = on_typing},
    {"look", .handle = on_look},
    {"follow", .handle = on_follow},
    {0},
};

const struct second_topic say_topic = {
    .name = SLICE("say"),
    .events = events,
    .handle_info = handle_info,
};
