#include "api/slack/post.h"

#include "actions/actions.h"
#include "api/files/upload_bytes.h"
#include "api/slack/channel.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/little_endian.h"
#include "base/mem.h"
#include "base/repair.h"
#include "base/text.h"
#include "chat/markup/groups.h"
#include "chat/messages/streaming.h"
#include "node/worker/history.h"
#include "node/worker/submit.h"
#include "node/worker/tasks.h"
#include "slack/ids.h"
#include "slack/message.h"
#include "slack/mrkdwn.h"
#include "slack/streamed.h"

enum { FOLDED_MAX = 32 * NAME_MAX_BYTES }; /* text_fold may turn one code point into 18 */
enum { LOOKUPS_MAX = 1000 }; /* ids in a text; each costs a pass over all accounts or rooms */
enum { STORE_LOOKUP = 20 };  /* a pass over the rooms of an open cluster counts as this many */

void post_init(struct post *post, const struct request_context *ctx)
{
    post_init_for(post, ctx->thread, &ctx->caller.principal);
}

void post_init_for(struct post *post, struct web_thread *thread, const struct principal *bot)
{
    *post = (struct post){.thread = thread,
                          .bot = *bot,
                          .part_max = thread->config->chat.message_max,
                          .deadline_ms = clock_ms() + HOOK_WAIT_MAX_MS};
    buf_init(&post->room, ROOM_MAX);
    buf_init(&post->text, JSON_TEXT_MAX);
    buf_init(&post->files, FILE_LIST_MAX);
    buf_init(&post->json, JSON_TEXT_MAX);
    buf_init(&post->excerpt, CHAT_TEXT_MAX);
    buf_init(&post->part, CHAT_TEXT_MAX);
}

void post_close(struct post *post)
{
    post->thread->hooks_held -= post->held;
    buf_close(&post->part);
    buf_close(&post->excerpt);
    buf_close(&post->json);
    buf_close(&post->files);
    buf_close(&post->text);
    buf_close(&post->room);
}

void post_count_refusal(const struct post *post, const char *cause)
{
    struct bot_rejections one = {.count = 1, .last_at_ms = clock_wall_ms(), .last_cause = cause};
    if (post->bot.name_len == 0) return;
    memcpy(one.bot, post->bot.name, post->bot.name_len);
    web_counters_add_rejections(&post->thread->counters, &one);
}

bool post_warn_if_closed(struct web_thread *thread, const struct principal *bot,
                         const struct command *command, const struct outcome *outcome)
{
    enum chat_rejection rejection = outcome->rejection;
    bool is_closed = rejection == CHAT_ARCHIVED || rejection == CHAT_ANNOUNCEMENT_ONLY ||
                     rejection == CHAT_PARTED || rejection == CHAT_PARTED_BOT;
    if (!is_closed || command->kind != EVENT_MESSAGE_SENT) return false;
    struct bot_refused_msg *msg = mem_new(sizeof *msg);
    static_assert(sizeof msg->name > ROOM_MAX, "a room's key fits");
    *msg = (struct bot_refused_msg){.msg.kind = MSG_BOT_REFUSED, .bot = bot->id, .is_closed = true};
    text_copy(msg->name, sizeof msg->name, command->room);
    web_thread_to_domain(thread, &msg->msg);
    return true;
}

/* ---- stored messages ---- */

/* `changes` may be NULL. */
static bool read_message(const struct post *post, uint64_t number, struct event *head,
                         struct buf *changes)
{
    struct web_thread *thread = post->thread;
    if (number == 0 || event_reader_begin(thread->reader, NULL) != 0) return false;
    struct room_access *room = web_thread_room(thread, &post->bot, buf_slice(&post->room));
    bool is_found = room != NULL && event_reader_one(thread->reader, room, number, head, NULL) == 0;
    if (is_found && changes != NULL) buf_add(changes, head->changes);
    room_access_unref(room);
    event_reader_end(thread->reader);
    return is_found;
}

bool post_read(const struct post *post, uint64_t number, struct event *head)
{
    return read_message(post, number, head, NULL);
}

bool post_read_changes(const struct post *post, uint64_t number, struct event *head,
                       struct changes *changes, struct buf *copy)
{
    buf_reset(copy);
    return read_message(post, number, head, copy) && !head->is_erased &&
           changes_read(changes, buf_slice(copy)) && !changes->is_removed;
}

/* An id cannot be used again, so a removed message keeps its place. */
uint64_t post_find_part(const struct post *post, struct command_id first_id, uint32_t *place,
                        struct command_id *id)
{
    for (struct event head;; ++*place) {
        little_store(first_id.bytes, *place, sizeof *place);
        command_id_own(id, &first_id, &post->bot.id, buf_slice(&post->room));
        uint64_t number = post->replaced == 0 ? 0 : history_with_id(post->thread, id);
        if (!post_read(post, number, &head)) return 0;
        if (!head.is_erased) return number;
    }
}

/* ---- the text ---- */

static bool add_user(void *owner, struct buf *out, struct slice id)
{
    struct post *post = owner;
    const struct account *bot = principal_reader(post->thread->accounts, &post->bot);
    const struct account *account =
        post->lookups++ < LOOKUPS_MAX ? slack_find_user(post->thread->accounts, bot, id) : NULL;
    if (account == NULL || account->login[0] == '\0') return false;
    buf_printf(out, "@%s", account->login);
    return true;
}

/* The message's readers may not know a private room's title. */
static bool add_room(void *owner, struct buf *out, struct slice id)
{
    struct post *post = owner;
    const struct catalog *catalog = post->thread->catalog;
    const struct account *bot = principal_reader(post->thread->accounts, &post->bot);
    LOCAL_BUF(key, ROOM_MAX);
    bool is_open = !accounts_enabled(post->thread->accounts);
    post->lookups += is_open && id.len == HEX_ID_LEN ? STORE_LOOKUP : 1;
    if (post->lookups <= LOOKUPS_MAX && slack_channel_of_id(&key, post->thread, id))
        id = buf_slice(&key);
    (void)slice_take(&id, CHANNEL_PUBLIC);
    if (is_open ? key.len == 0 : catalog_find_for(catalog, bot, id) == NULL) return false;
    struct room_card card = slack_card(catalog, bot, id);
    if (room_is_private(card.key))
        buf_add(out, slice_of("(private room)"));
    else
        buf_printf(out, "#%.*s", (int)card.name.len, card.name.at);
    return true;
}

static bool may_be_group(void *owner, struct slice text)
{
    struct post *post = owner;
    if (post->names++ >= LOOKUPS_MAX) return true;
    const struct account *bot = principal_reader(post->thread->accounts, &post->bot);
    size_t len = group_find(post->thread->catalog, bot, text).len;
    return len > 0 && !group_name_is_taken(post->thread->accounts, bot, slice_first(text, len));
}

/* A label may also be a person's name. An open cluster has no list of its people. */
static bool check_group(void *owner, struct slice name, bool is_id)
{
    struct post *post = owner;
    const struct accounts *accounts = post->thread->accounts;
    const struct account *bot = principal_reader(accounts, &post->bot);
    if (!is_id && (!accounts_enabled(accounts) || post->lookups++ >= LOOKUPS_MAX)) return true;
    if (name.len > 0 && group_find(post->thread->catalog, bot, name).len == name.len) return true;
    if (!is_id && name.len > 0 && group_name_is_taken(accounts, bot, name)) return true;
    LOCAL_BUF(clean, NAME_MAX_BYTES);
    text_copy(post->unknown_group, sizeof post->unknown_group,
              text_name(&clean, name) ? buf_slice(&clean) : slice_of("?"));
    return false;
}

/* The tool gets "ok", because the rest of its alert has arrived. So administrators must learn. */
static void report_unknown_group(const struct post *post)
{
    struct bot_refused_msg *msg = mem_new(sizeof *msg);
    *msg = (struct bot_refused_msg){
        .msg.kind = MSG_BOT_REFUSED, .bot = post->bot.id, .is_group = true};
    text_copy(msg->name, sizeof msg->name, slice_from(post->unknown_group));
    web_thread_to_domain(post->thread, &msg->msg);
}

static struct slack_options options_of(struct post *post)
{
    return (struct slack_options){
        .owner = post, .add_user = add_user, .add_room = add_room, .check_group = check_group};
}

/* Adds the name that the tool gives itself, unless readers see it anyway. */
static void add_name(struct post *post, struct slice name)
{
    LOCAL_BUF(clean, NAME_MAX_BYTES);
    LOCAL_BUF(folded, FOLDED_MAX);
    LOCAL_BUF(own, FOLDED_MAX);
    text_name(&clean, name);
    text_fold(&folded, buf_slice(&clean));
    text_fold(&own, principal_name(&post->bot));
    if (clean.len > 0 && !slice_equal(buf_slice(&folded), buf_slice(&own)))
        buf_printf(&post->text, "**%.*s**\n", (int)clean.len, clean.at);
}

static void add_payload(struct post *post, const struct json *payload)
{
    struct slack_options options = options_of(post);
    options.may_be_group = may_be_group;
    slack_add(&post->text, payload, &options);
}

bool post_add(struct post *post, const struct json *payload)
{
    size_t start = post->text.len;
    add_name(post, json_text(payload, "username"));
    size_t named = post->text.len;
    add_payload(post, payload);
    if (post->text.len > named) return false;
    buf_truncate(&post->text, start); /* in other JSON, `username` may be a stranger's */
    return foreign_add(&post->text, payload, post->event, post->thread->config->chat.message_max);
}

void post_add_blocks(struct post *post, const struct json *blocks)
{
    struct json *payload = NULL;
    size_t start = post->text.len;
    LOCAL_BUF(json, JSON_TEXT_MAX);
    if (json_count(blocks) == 0) return;
    buf_add(&json, slice_of("{\"blocks\":"));
    json_add_tree(&json, blocks);
    buf_add_char(&json, '}');
    if (start > 0) buf_add_char(&post->text, '\n');
    if (json_parse_lenient(&payload, buf_slice(&json), NULL) == 0) add_payload(post, payload);
    json_free(payload);
    if (text_blank(slice_skip(buf_slice(&post->text), start))) buf_truncate(&post->text, start);
}

static void trim_end(struct post *post)
{
    repair_controls(&post->text, 0);
    while (post->text.len > 0 && post->text.at[post->text.len - 1] == '\n')
        post->text.len--;
}

void post_add_streamed(struct post *post, struct slice pieces)
{
    struct slack_options options = options_of(post);
    slack_add_streamed(&post->text, pieces, &options);
    trim_end(post);
}

void post_add_words(struct post *post, struct slice words, unsigned syntax)
{
    struct slack_text text;
    struct slack_options options = options_of(post);
    slack_text_init(&text, &post->text, &options);
    slack_mrkdwn_add(&text, words, syntax);
    slack_text_close(&text);
    trim_end(post);
}

/* ---- sending ---- */

enum { BUSY_WAIT_MS = 1000 }; /* as in Retry-After */

static void send_next(void *owner);

bool post_retries(const struct post *post, const struct outcome *outcome,
                  void (*again)(void *owner), void *owner)
{
    if (outcome->rejection != CHAT_TOO_FAST && outcome->rejection != CHAT_BUSY) return false;
    uint32_t wait_ms = outcome->rejection == CHAT_BUSY ? BUSY_WAIT_MS : outcome->wait_ms;
    if (post->thread->is_draining || clock_ms() + wait_ms >= post->deadline_ms) return false;
    background_later(post->thread->background, wait_ms, again, owner);
    return true;
}

/* Could the message succeed without its file? A disk may fill up or fail after the upload. */
static bool may_drop_file(const struct post *post, const struct outcome *outcome)
{
    return post->excerpt.len > 0 &&
           (outcome->rejection == CHAT_FILES_FULL || outcome->rejection == CHAT_UPLOAD_GONE ||
            (outcome->status == 503 && outcome->rejection != CHAT_BUSY));
}

static void pass_part(struct post *post)
{
    post->place++;
    post->begun = 0;
    post->unsent = post->after;
    buf_reset(&post->files);
}

static void on_outcome(void *owner, const struct command *command, const struct outcome *outcome)
{
    struct post *post = owner;
    /* A text that has begun waits, because the tool would repeat all of it. */
    if ((post->place > 0 || post->ends_stream) && post_retries(post, outcome, send_next, post))
        return;
    if (outcome->status == 0 && command_begins_stream(command)) {
        post->begun = outcome->number;
        send_next(post);
    } else if (outcome->status == 0) {
        if (post->place == 0) post->first = *outcome;
        if (post->place == 0 && post->replaced == 0) post->first_id = command->id;
        pass_part(post);
        send_next(post);
    } else if (may_drop_file(post, outcome)) {
        buf_reset(&post->files);
        buf_reset(&post->excerpt);
        post->unsent.rest = buf_slice(&post->text);
        send_next(post);
    } else if (post->may_leave_thread && post->parent != 0 && !outcome_may_pass(outcome)) {
        post->parent = 0;
        send_next(post);
    } else {
        (void)post_warn_if_closed(post->thread, &post->bot, command, outcome);
        post->done(post->owner, outcome);
    }
}

/* Is it an edit that would store one of the bot's own texts again? */
static bool changes_nothing(const struct post *post, const struct command *command)
{
    struct event head;
    struct changes changes;
    LOCAL_BUF(copy, CHANGES_BYTES_MAX);
    return command->text.len > 0 &&
           post_read_changes(post, command->about, &head, &changes, &copy) &&
           sender_id_equal(&head.sender_id, &post->bot.id) && changes.is_edited &&
           !is_unfinished(&head, &changes) && slice_equal(changes.text, command->text);
}

/* Sets the command's text to the next part, and `about` to the message that has that place. */
static void find_next(struct post *post, struct command *command)
{
    post->after = post->unsent;
    command->text = split_next(&post->after, post->part_max, &post->part);
    command->about = post->place == 0 ? post->replaced : post->begun;
    if (post->place > 0 && command->about == 0)
        command->about = post_find_part(post, post->first_id, &post->place, &command->id);
}

static void send_next(void *owner)
{
    struct post *post = owner;
    struct submission submission = {.on_outcome = on_outcome, .owner = post};
    struct command *command = &submission.command;
    command->room = buf_slice(&post->room);
    /* While a long text grows by updates, only its last part changes. */
    for (find_next(post, command);
         (post->ends_stream || post->after.rest.len > 0) && changes_nothing(post, command);
         find_next(post, command))
        pass_part(post);
    if (command->about != 0) {
        command->kind = command->text.len > 0 ? EVENT_MESSAGE_EDITED : EVENT_MESSAGE_REMOVED;
    } else if (command->text.len > 0 || post->files.len > 0) {
        submission.has_id = post->place > 0;
        submission.may_be_empty = post->ends_stream;
        if (post->ends_stream) command->text.len = 0;
        command->files = buf_slice(&post->files);
        command->thread = post->parent;
        command->is_broadcast = post->is_broadcast;
    } else {
        post->done(post->owner, &post->first);
        return;
    }
    submit(post->thread, &post->bot, NULL, &submission);
}

static void on_uploaded(void *owner, const struct file_info *file)
{
    struct post *post = owner;
    if (file != NULL) {
        file_list_add(&post->files, file);
        foreign_excerpt(&post->excerpt, buf_slice(&post->text),
                        post->thread->config->chat.message_max);
        post->unsent.rest = buf_slice(&post->excerpt);
    }
    send_next(post);
}

static void send_first(struct post *post)
{
    if (post->send != NULL)
        post->send(post->owner);
    else if (post->json.len > 0)
        upload_bytes(post->thread, &post->bot, slice_of("webhook.json"), buf_slice(&post->json),
                     on_uploaded, post);
    else
        send_next(post);
}

static void on_opened(const struct task *task)
{
    struct post *post = task->owner;
    if (task->outcome.status == 0)
        send_first(post);
    else
        post->done(post->owner, &task->outcome);
}

/* Short texts are always sent: COMMANDS_WAITING_MAX limits their memory. */
void post_send(struct post *post, void (*done)(void *, const struct outcome *), void *owner)
{
    struct event head;
    post->done = done;
    post->owner = owner;
    if (post->unknown_group[0] != '\0') report_unknown_group(post);
    if (post_read(post, post->replaced, &head)) {
        post->first_id = head.id;
        post->parent = head.thread;
        post->is_broadcast = head.is_broadcast;
    }
    if (post->text.len > CHAT_TEXT_MAX || post->json.len > 0)
        post->held = post->text.len + post->json.len;
    post->thread->hooks_held += post->held;
    post->unsent.rest = buf_slice(&post->text);
    if (post->text.overflowed) {
        struct outcome too_long = outcome_rejected(CHAT_TEXT_TOO_LONG);
        done(owner, &too_long);
    } else if (post->held > 0 && post->thread->hooks_held > HOOKS_HELD_MAX) {
        struct outcome busy = outcome_rejected(CHAT_BUSY);
        done(owner, &busy);
    } else if (post->partner[0] != '\0') {
        struct action_request request = {.action = &action_open_direct,
                                         .target = slice_from(post->partner)};
        tasks_run(post->thread, &post->bot, &request, on_opened, post);
    } else {
        send_first(post);
    }
}
