#include "live/say.h"

#include "base/emoji_list.h"
#include "base/json.h"
#include "base/mem.h"
#include "live/channel.h"
#include "live/directory.h"
#include "live/file_tokens.h"
#include "live/kept.h"
#include "live/reactors.h"

enum { REPLY_MAX = 2048 };

static void reply(struct channel *channel, const struct live_ref *join_ref,
                  const struct live_ref *ref, const struct say_response *result)
{
    LOCAL_BUF(response, REPLY_MAX);
    buf_add_char(&response, '{');
    if (result->number != 0)
        json_add_u64(&response, "number", result->number);
    else if (result->ticket.len > 0)
        json_add_text(&response, "ticket", result->ticket);
    else if (result->rejected != NULL)
        json_add_text(&response, "refused", slice_from(result->rejected));
    else
        json_add_u64(&response, "wait", result->wait_ms);
    if (result->code != NULL) json_add_text(&response, "code", slice_from(result->code));
    buf_add_char(&response, '}');
    channel_reply(channel, live_ref_text(join_ref), live_ref_text(ref), say_topic, "ok",
                  buf_slice(&response));
}

static void drop(struct saying *saying)
{
    struct saying **at = &saying->channel->sayings;
    while (*at != saying)
        at = &(*at)->next;
    *at = saying->next;
    saying->channel->sayings_count--;
}

void say_responded(struct saying *saying, const struct say_response *result)
{
    struct channel *channel = saying->channel;
    if (channel != NULL) {
        drop(saying);
        /* The page first: it may have to remove its "New" line. */
        struct live_info info = {.kind = LIVE_SAID, .number = result->number};
        if (result->command != NULL) {
            info.command = result->command->kind;
            info.room = result->command->room;
            info.text = result->command->text;
            if (info.command == EVENT_MESSAGE_SENT) info.thread = result->command->thread;
        }
        if (result->number != 0 && channel->live != NULL && is_conversation_kind(info.command))
            live_inform(channel->live, NULL, &info);
        reply(channel, &saying->join_ref, &saying->ref, result);
    }
    mem_free(saying);
}

void say_notice(struct channel *channel, struct slice notice)
{
    if (channel->may_say) channel_push(channel, say_topic, "notice", notice);
}

void say_removed(const struct topic *page, uint64_t number)
{
    LOCAL_BUF(notice, 64);
    buf_add_char(&notice, '{');
    json_add_u64(&notice, "number", number);
    buf_add_char(&notice, '}');
    for (const struct live *live = page->readers; live != NULL; live = live->next_reader)
        if (live->channel->may_say)
            channel_push(live->channel, say_topic, "removed", buf_slice(&notice));
}

void say_forget(struct channel *channel, uint32_t id)
{
    LOCAL_BUF(notice, 64);
    buf_add_char(&notice, '{');
    json_add_u64(&notice, "id", id);
    buf_add_char(&notice, '}');
    channel_push(channel, say_topic, "forget", buf_slice(&notice));
}

void say_close(struct channel *channel)
{
    for (struct saying *saying = channel->sayings; saying != NULL; saying = saying->next)
        saying->channel = NULL;
    channel->sayings = NULL;
    channel->sayings_count = 0;
    mem_free(channel->say_join);
    channel->say_join = NULL;
    mem_free(channel->followed);
    channel->followed = NULL;
    mem_free(channel->kept);
    channel->kept = NULL;
}

/* Reads the kind of command and the message that it is about. Returns false for an unknown kind. */
static bool read_kind(struct command *command, const struct json *payload)
{
    struct slice name = json_slice(json_get(payload, "kind"));
    int64_t about;
    if (json_to_i64(json_get(payload, "about"), &about) && about > 0)
        command->about = (uint64_t)about;
    return name.len == 0 ||
           (event_find_kind(name, &command->kind) && is_conversation_kind(command->kind));
}

static void read_thread(struct command *command, const struct json *payload)
{
    int64_t thread;
    if (command->kind != EVENT_MESSAGE_SENT || !json_to_i64(json_get(payload, "thread"), &thread) ||
        thread <= 0)
        return;
    command->thread = (uint64_t)thread;
    command->is_broadcast = json_to_bool(json_get(payload, "in_room"), false);
}

static struct saying *saying_new(struct channel *channel, const struct request *request)
{
    struct saying *saying = mem_new(sizeof *saying);
    *saying = (struct saying){.channel = channel, .next = channel->sayings};
    live_ref_set(&saying->join_ref, request->join_ref);
    live_ref_set(&saying->ref, request->ref);
    channel->sayings = saying;
    channel->sayings_count++;
    return saying;
}

/* Passes a command to the host. say_responded answers the request. */
static void submit(struct channel *channel, const struct request *request,
                   const struct command *command)
{
    channel->host->say(channel->host->owner, channel, saying_new(channel, request), command);
}

static void reply_now(struct channel *channel, const struct request *request,
                      const struct say_response *result)
{
    struct live_ref join_ref, ref;
    live_ref_set(&join_ref, request->join_ref);
    live_ref_set(&ref, request->ref);
    reply(channel, &join_ref, &ref, result);
}

/* May another request wait for the host? If not, replies. */
static bool has_room(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    if (request->ref.len == 0) return false; /* the page could not learn the result */
    if (wait_ms == 0 && channel->sayings_count >= EVENTS_PENDING_MAX) wait_ms = SAY_AGAIN_MS;
    if (wait_ms > 0) reply_now(channel, request, &(struct say_response){.wait_ms = wait_ms});
    return wait_ms == 0;
}

static void submit_with_files(struct channel *channel, const struct request *request,
                              struct command command)
{
    LOCAL_BUF(files, FILE_LIST_MAX);
    enum chat_rejection rejection =
        uploads_read_json(&files, &channel->host->keys, json_get(request->payload, "files"));
    command.files = buf_slice(&files);
    if (rejection == CHAT_ACCEPTED) {
        submit(channel, request, &command);
    } else {
        reply_now(channel, request,
                  &(struct say_response){.rejected = chat_rejection_message(rejection),
                                         .code = chat_rejection_code(rejection)});
    }
}

/* {"id":UUID,"room":"/lobby","text":"hello","kind":"message_edited","about":48214} */
static void on_say(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    struct live_route address;
    struct command command = {.text = json_slice(json_get(request->payload, "text"))};
    if (!has_room(channel, request, wait_ms)) return;
    const char *rejected = NULL;
    if (!command_id_from(&command.id, json_slice(json_get(request->payload, "id"))))
        rejected = "This message has no valid id.";
    if (!read_kind(&command, request->payload)) rejected = "This node does not know that command.";
    read_thread(&command, request->payload);
    struct slice path = json_slice(json_get(request->payload, "room"));
    if (channel_find(channel, path, &address) != LIVE_FOUND || address.room_len == 0)
        rejected = chat_rejection_message(CHAT_ROOM_INVALID);
    if (rejected != NULL) {
        reply_now(channel, request, &(struct say_response){.rejected = rejected});
        return;
    }
    command.room = live_route_room(&address);
    submit_with_files(channel, request, command);
}

/* {"name":"tea.png","size":48214} */
static void on_upload(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    const struct live_host *host = channel->host;
    const struct json *name = json_get(request->payload, "name");
    int64_t size = 0;
    if (!has_room(channel, request, wait_ms)) return;
    if (host->ticket == NULL || !json_is_string(name) ||
        !json_to_i64(json_get(request->payload, "size"), &size) || size < 0) {
        reply_now(channel, request,
                  &(struct say_response){.rejected = "An upload needs a name and a size."});
        return;
    }
    host->ticket(host->owner, channel, saying_new(channel, request), json_slice(name),
                 (uint64_t)size);
}

static void reply_ok(struct channel *channel, const struct request *request, struct slice response)
{
    channel_reply(channel, request->join_ref, request->ref, say_topic, "ok", response);
}

static void on_file_token(struct channel *channel, const struct request *request)
{
    const struct live_host *host = channel->host;
    LOCAL_BUF(response, REPLY_MAX);
    buf_add(&response, slice_of("{\"token\":\""));
    reader_token_add(&response, &host->keys, &channel->session, host->wall_ms(host->owner));
    buf_printf(&response, "\",\"seconds\":%d}", READER_TOKEN_S);
    reply_ok(channel, request, buf_slice(&response));
}

/* Reads {"room":"/lobby","number":48214}. Returns NULL if it is invalid, or if the user may not
 * read the room. */
static struct room_access *read_place(struct channel *channel, const struct json *payload,
                                      uint64_t *number)
{
    struct live_route address;
    int64_t given = 0;
    if (!json_to_i64(json_get(payload, "number"), &given) || given <= 0 ||
        channel_find(channel, json_slice(json_get(payload, "room")), &address) != LIVE_FOUND)
        return NULL;
    *number = (uint64_t)given;
    return room_access_new(live_accounts(channel->host), live_catalog(channel->host),
                           &channel->session.principal, live_route_room(&address));
}

static void on_source(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    uint64_t number = 0;
    struct room_access *room = wait_ms > 0 ? NULL : read_place(channel, request->payload, &number);
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    LOCAL_BUF(response, 8 * CHAT_TEXT_MAX);
    buf_add_char(&response, '{');
    if (room != NULL && channel->host->source(channel->host->owner, room, number, &text))
        json_add_text(&response, "text", buf_slice(&text));
    room_access_unref(room);
    buf_add_char(&response, '}');
    reply_ok(channel, request, buf_slice(&response));
}

static void on_reactors(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    uint64_t number = 0;
    struct room_access *room = wait_ms > 0 ? NULL : read_place(channel, request->payload, &number);
    LOCAL_BUF(response, RESPONSE_MAX);
    buf_add(&response, slice_of("{\"reactions\":["));
    if (room != NULL) reactors_add(&response, channel, room, number);
    room_access_unref(room);
    buf_add(&response, slice_of("]}"));
    reply_ok(channel, request, buf_slice(&response));
}

/* The user's account, or NULL in an open cluster. */
static const struct account *user_of(const struct channel *channel)
{
    const struct principal *principal = &channel->session.principal;
    if (principal->kind != PRINCIPAL_ACCOUNT) return NULL;
    return accounts_find(live_accounts(channel->host), &principal->id);
}

/* {"text":"ka"} */
static void on_find(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    struct directory_query query = {.accounts = live_accounts(channel->host),
                                    .catalog = live_catalog(channel->host),
                                    .reader = user_of(channel),
                                    .typed = json_slice(json_get(request->payload, "text"))};
    if (channel->live != NULL && channel->live->state == LIVE_MOUNTED)
        room_id_of(&query.room, live_route_room(&channel->live->address));
    LOCAL_BUF(response, RESPONSE_MAX);
    buf_add_char(&response, '{');
    if (wait_ms == 0 && query.reader != NULL) {
        directory_add_rooms(&response, &query);
        directory_add_people(&response, &query);
    } else if (wait_ms == 0 && !accounts_enabled(query.accounts) &&
               channel->host->room_at != NULL) {
        directory_add_open_rooms(&response, channel->host, query.typed);
    }
    buf_add_char(&response, '}');
    reply_ok(channel, request, buf_slice(&response));
}

static void open_direct(struct channel *channel, const struct request *request,
                        const struct account *user, const struct account *other)
{
    struct command command = {.kind = EVENT_ROOM_CREATED};
    struct id_list people;
    uint8_t random[10];
    LOCAL_BUF(key, ROOM_MAX);
    LOCAL_BUF(body, CHAT_TEXT_MAX);
    directory_add_direct(&key, &people, user, other);
    id_list_add(&body, &people);
    command.room = buf_slice(&key);
    command.text = buf_slice(&body);
    channel->host->random(channel->host->owner, random, sizeof random);
    command_id_make(&command.id, channel->host->wall_ms(channel->host->owner), random);
    if (catalog_find(live_catalog(channel->host), command.room) != NULL)
        reply_ok(channel, request, slice_of("{\"exists\":true}"));
    else
        submit(channel, request, &command);
}

/* {"login":"kari"} */
static void on_direct(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    struct slice login = json_slice(json_get(request->payload, "login"));
    const struct account *user = user_of(channel), *other = NULL;
    bool is_busy = wait_ms > 0 || channel->sayings_count >= EVENTS_PENDING_MAX;
    if (!is_busy && user != NULL && login.len > 0)
        other = accounts_find_login(live_accounts(channel->host), login);
    if (other != NULL)
        open_direct(channel, request, user, other);
    else
        reply_ok(channel, request, slice_of("{}"));
}

/* The list is as large as a page, so it counts as a join. */
static void on_emoji(struct channel *channel, const struct request *request)
{
    bool may = channel_take(channel, &channel->joins_full_ms, CHANNEL_JOINS_MAX,
                            CHANNEL_JOIN_EVERY_MS) == 0;
    reply_ok(channel, request, slice_from(may ? (const char *)emoji_list : "{}"));
}

static void on_typing(struct channel *channel)
{
    struct live *live = channel->live;
    if (live != NULL && live->state == LIVE_MOUNTED && channel->session.principal.name_len > 0)
        live_typing(live);
}

/* {"number":48214,"away":false,"active":true} */
static void on_look(struct channel *channel, const struct request *request)
{
    struct live_info info = {.kind = LIVE_LOOKED,
                             .is_away = json_to_bool(json_get(request->payload, "away"), false)};
    int64_t number;
    if (json_to_i64(json_get(request->payload, "number"), &number) && number > 0)
        info.number = (uint64_t)number;
    if (channel->live == NULL || channel->live->address.room_len == 0) return;
    if (channel->host->active != NULL)
        channel->host->active(channel->host->owner, channel->live,
                              json_to_bool(json_get(request->payload, "active"), false));
    live_inform(channel->live, NULL, &info);
}

/* {"rooms":["/lobby","/ops"]} */
static void on_follow(struct channel *channel, const struct request *request)
{
    const struct json *rooms = json_get(request->payload, "rooms");
    struct live_route address;
    if (channel->followed == NULL) channel->followed = mem_new(sizeof *channel->followed);
    struct followed *followed = channel->followed;
    followed->count = 0;
    for (size_t i = 0; i < json_count(rooms) && followed->count < FOLLOWED_MAX; i++) {
        if (channel_find(channel, json_slice(json_at(rooms, i)), &address) == LIVE_FOUND)
            room_id_of(&followed->rooms[followed->count++], live_route_room(&address));
    }
}

static void on_keep(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    uint32_t id = wait_ms > 0 ? 0 : kept_add(channel, say_forget);
    LOCAL_BUF(response, REPLY_MAX);
    buf_add_char(&response, '{');
    if (id != 0) json_add_u64(&response, "id", id);
    buf_add_char(&response, '}');
    reply_ok(channel, request, buf_slice(&response));
}

static void on_join(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    channel->may_say = wait_ms == 0 && channel_identify(channel, request);
    if (!channel->may_say) {
        channel_reply(channel, request->join_ref, request->ref, say_topic, "error",
                      slice_of("{\"reason\":\"stale\"}"));
        return;
    }
    say_page_joined(channel); /* answers an earlier join */
    channel->say_join = mem_new(sizeof *channel->say_join);
    live_ref_set(&channel->say_join->join_ref, request->join_ref);
    live_ref_set(&channel->say_join->ref, request->ref);
    if (channel->live == NULL || channel->live->state != LIVE_OPENING) say_page_joined(channel);
}

void say_receive(struct channel *channel, const struct request *request)
{
    uint32_t wait_ms =
        channel_take(channel, &channel->pushes_full_ms, CHANNEL_PUSHES_MAX, CHANNEL_PUSH_EVERY_MS);
    if (slice_is(request->event, "phx_join")) {
        on_join(channel, request, wait_ms);
    } else if (!channel->may_say) {
        channel_reply(channel, request->join_ref, request->ref, say_topic, "error",
                      slice_of("{\"reason\":\"unmatched topic\"}"));
    } else if (slice_is(request->event, "say")) {
        on_say(channel, request, wait_ms);
    } else if (slice_is(request->event, "upload")) {
        on_upload(channel, request, wait_ms);
    } else if (slice_is(request->event, "file_token")) {
        on_file_token(channel, request);
    } else if (slice_is(request->event, "source")) {
        on_source(channel, request, wait_ms);
    } else if (slice_is(request->event, "reactors")) {
        on_reactors(channel, request, wait_ms);
    } else if (slice_is(request->event, "find")) {
        on_find(channel, request, wait_ms);
    } else if (slice_is(request->event, "direct")) {
        on_direct(channel, request, wait_ms);
    } else if (slice_is(request->event, "keep")) {
        on_keep(channel, request, wait_ms);
    } else if (slice_is(request->event, "emoji")) {
        on_emoji(channel, request);
    } else {
        if (slice_is(request->event, "typing") && wait_ms == 0) on_typing(channel);
        if (slice_is(request->event, "look") && wait_ms == 0) on_look(channel, request);
        if (slice_is(request->event, "follow") && wait_ms == 0) on_follow(channel, request);
        reply_ok(channel, request, slice_of("{}"));
    }
}
