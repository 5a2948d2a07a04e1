/* The actions that delete many messages (chat/deletions.h), and their routes. They work in an open
 * cluster, too. Each first counts the messages, and goes on only if the field "confirm" is true.
 */
#include <inttypes.h>

#include "api/accounts/actions.h"
#include "base/json.h"
#include "base/text.h"

enum { EXCEPTIONS_MAX = 10, TEXT_MAX = 1024 + EXCEPTIONS_MAX * (ROOM_MAX + 32) };

/* ---- after the count ---- */

static void add_retention(struct buf *out, const struct tally *tally, uint32_t seconds)
{
    bool is_for_chat = tally->kind == EVENT_RETENTION_SET;
    buf_add(out, slice_from(is_for_chat ? "The chat keeps messages " : "The room keeps messages "));
    retention_add_words(out, retention_in(seconds, tally->of_chat));
    if (is_for_chat) buf_add(out, slice_of(", except in rooms with a time of their own"));
    if (!is_for_chat && seconds == RETENTION_DEFAULT) buf_add(out, slice_of(", like the chat"));
    buf_add_char(out, '.');
}

void deleting_add_exceptions(struct buf *out, const struct catalog *catalog)
{
    size_t place = 0, named = 0, others = 0;
    for (const struct room_card *card; (card = catalog_next(catalog, &place)) != NULL;) {
        if (card->state.retention_s == RETENTION_DEFAULT) continue;
        if (room_is_private(card->key) || named == EXCEPTIONS_MAX) {
            others++;
            continue;
        }
        buf_printf(out, "%s#%.*s ", named++ == 0 ? " With a time of their own: " : ", ",
                   (int)card->name.len, card->name.at);
        retention_add_words(out, card->state.retention_s);
    }
    if (named > 0) buf_add_char(out, '.');
    if (others > 0) buf_printf(out, " Other rooms with a time of their own: %zu.", others);
}

static void add_consequence(struct buf *out, const struct task *task)
{
    const struct tally *tally = &task->tally;
    bool is_purge = tally->kind == EVENT_PURGE_BEGAN;
    const char *plural = tally->messages == 1 ? "" : "s";
    if (is_purge) {
        buf_printf(out, "This deletes %" PRIu64 " message%s of %s, in all rooms.", tally->messages,
                   plural, task->name);
    } else if (tally->kind == EVENT_ROOM_DELETED) {
        const struct room_card *card = catalog_find(task->ctx->catalog, task->room);
        buf_add(out, slice_of("This deletes the room "));
        struct slice name =
            card == NULL ? task->room : card->name; /* open clusters have no cards */
        if (name.len > 0) buf_printf(out, "\"%.*s\" ", (int)name.len, name.at);
        buf_printf(out, "with its %" PRIu64 " message%s.", tally->messages, plural);
        if (card != NULL && card->state.is_default)
            buf_add(out, slice_of(" Newcomers will no longer begin in it."));
    } else {
        buf_add(out, slice_of("New setting: "));
        add_retention(out, tally, tally->retention_s);
        buf_printf(out, " This deletes %" PRIu64 " message%s now.", tally->messages, plural);
    }
}

static void on_counted(struct task *task)
{
    struct tally *tally = &task->tally;
    LOCAL_BUF(text, TEXT_MAX);
    if (task->steps_count > 0) {
        add_consequence(&text, task);
    } else {
        tally->retention_s = task->room.len == 0 ? tally->of_chat : tally->of_room;
        add_retention(&text, tally, tally->retention_s);
        if (task->room.len == 0) deleting_add_exceptions(&text, task->ctx->catalog);
    }
    task->summary = arena_keep(&task->texts, buf_slice(&text));
    task->is_unconfirmed = !slice_is(task_field(task, "confirm"), "true");
    if (tally->kind == EVENT_PURGE_BEGAN && tally->messages == 0) {
        task_fail(task, 404, "no_messages", "sender",
                  "This sender has no messages. Give a login, a bot's name, or the sender_id of a "
                  "message.");
    }
}

/* ---- plans ---- */

/* Returns false if the task has failed. */
static bool plan_count(struct task *task, enum event_kind kind)
{
    const struct request_context *ctx = task->ctx;
    task->tally.kind = kind;
    task->on_counted = on_counted;
    if (ctx->thread->report->cluster.format < event_kinds[kind].format)
        return task_reject(task, CHAT_NOT_YET);
    if (is_roomless_kind(kind)) return true;
    if (ctx->room == NULL || context_has_lost_room(ctx)) return task_reject(task, CHAT_NO_ROOM);
    task->room = task->tally.room = arena_keep(&task->texts, room_access_name(ctx->room));
    return true;
}

static void plan_retention(struct task *task, enum event_kind kind)
{
    struct slice keep = task_field(task, "keep");
    task->tally.retention_s = RETENTION_FOREVER;
    if (!plan_count(task, kind) || context_is_read(task->ctx)) return;
    if (deletion_check_body(kind, keep) != CHAT_ACCEPTED) {
        task_reject(task, CHAT_RETENTION_INVALID);
        return;
    }
    (void)retention_read(&task->tally.retention_s, keep);
    task_add_in(task, kind, task->room, keep);
}

static void plan_retain(struct task *task)
{
    plan_retention(task, EVENT_RETENTION_SET);
}

static void plan_retain_room(struct task *task)
{
    plan_retention(task, EVENT_ROOM_RETENTION_SET);
}

static void plan_delete_room(struct task *task)
{
    if (plan_count(task, EVENT_ROOM_DELETED))
        task_add_in(task, EVENT_ROOM_DELETED, task->room, slice_of(""));
}

/* Takes a login, a bot's name, a sender id, or the name that an anonymous API client has used.
 * Visitors' names are not unique, so they need the id. */
static void find_sender(struct task *task, struct slice typed, struct sender_id *id)
{
    const struct accounts *accounts = task->ctx->accounts;
    const struct account *account = NULL;
    sender_id_of_bot(id, typed);
    if (task_take_login(task, typed))
        account = accounts_find_login(accounts, slice_from(task->login));
    if (account != NULL)
        *id = account->id;
    else if (accounts_find(accounts, id) == NULL && !slice_to_bytes(typed, id, sizeof *id))
        sender_id_of_api(id, typed);
}

static void plan_purge(struct task *task)
{
    struct slice typed = slice_trim(task_target(task, "sender"));
    if (!plan_count(task, EVENT_PURGE_BEGAN)) return;
    if (typed.len == 0 || typed.len > NAME_MAX_BYTES || !text_valid(typed)) {
        task_reject(task, CHAT_NAME_INVALID);
        return;
    }
    memcpy(task->name, typed.at, typed.len);
    find_sender(task, typed, &task->tally.sender_id);
    LOCAL_BUF(id, TEXT_MAX);
    buf_add_hex(&id, &task->tally.sender_id, sizeof task->tally.sender_id);
    task_add_in(task, EVENT_PURGE_BEGAN, slice_of(""), buf_slice(&id));
}

const struct action action_retain = {"retain", "keep confirm", ACTION_ADMIN, false, plan_retain};
const struct action action_retain_room = {"retain", "keep confirm", ACTION_ADMIN, false,
                                          plan_retain_room};
const struct action action_delete_room = {"delete", "confirm", ACTION_ADMIN, false,
                                          plan_delete_room};
const struct action action_purge = {"purge", "confirm", ACTION_ADMIN, false, plan_purge};

/* ---- the routes ---- */

static void respond(struct task *task)
{
    struct request_context *ctx = task->ctx;
    if (task->failure.status != 0) {
        task_respond_failure(task);
        return;
    }
    LOCAL_BUF(body, 4 * TEXT_MAX);
    buf_add_char(&body, '{');
    json_add_text(&body, "summary", task->summary);
    if (context_is_read(ctx)) {
        json_add_key(&body, "keep");
        buf_add_char(&body, '"');
        retention_add(&body, task->room.len == 0 ? retention_in(0, task->tally.of_chat)
                                                 : task->tally.of_room);
        buf_add_char(&body, '"');
        json_add_u64(&body, "purges", ctx->thread->overview->deletions.purges_count);
    } else {
        json_add_u64(&body, "messages", task->tally.messages);
        json_add_bool(&body, "done", !task->is_unconfirmed);
    }
    buf_add(&body, slice_of("}\n"));
    context_json(ctx, 200, buf_slice(&body));
}

void handle_deleting(struct request_context *ctx, const struct http_request *request,
                     const struct route_match *match)
{
    static const struct action *const actions[WEB_ROUTES] = {
        [ROUTE_RETENTION] = &action_retain,
        [ROUTE_ROOM_RETENTION] = &action_retain_room,
        [ROUTE_DELETE_ROOM] = &action_delete_room,
        [ROUTE_PURGE] = &action_purge};
    task_start_json(ctx, request, actions[ctx->route], match->values[0], respond);
}
