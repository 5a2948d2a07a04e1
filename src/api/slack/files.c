/* The methods of Slack's Web API that upload and describe files.
 *
 * An upload's id is its ticket (chat/files/file_tokens.h). Slack's clients ignore the response to
 * the upload itself, so the node that completes it reads the type and the digest from the first and
 * the last piece. No node keeps any state but the bytes.
 */
#include "api/slack/call.h"
#include "chat/files/media.h"
#include "node/worker/history.h"
#include "node/worker/upload_rules.h"
#include "slack/mrkdwn.h"

/* ---- files.getUploadURLExternal ---- */

static void fail_upload(struct slack_call *call, const struct outcome *refusal)
{
    const char *error = "storage_limit_reached";
    if (refusal->status == 503) error = "service_unavailable";
    if (refusal->status == 413) error = "file_upload_size_restricted";
    if (refusal->status == 409) error = "file_uploads_disabled";
    call_fail(call, error, refusal->message.text);
}

static void on_ticket(void *owner, struct slice ticket, const struct outcome *outcome)
{
    struct slack_call *call = owner;
    if (outcome->status != 0) {
        fail_upload(call, outcome);
        return;
    }
    buf_printf(call->answer, "/api/uploads/slack/%.*s\"", (int)ticket.len, ticket.at);
    if (call->style == SLACK_FOR_APPS)
        slack_write_hex_id(call->answer, "file_id", 'F', ticket);
    else
        json_add_text(call->answer, "file_id", ticket);
    call_ok(call);
}

void slack_begin_upload(struct slack_call *call)
{
    struct ticket_order order = {.principal = &call->post.bot,
                                 .name = call_text(call, "filename"),
                                 .done = on_ticket,
                                 .owner = call};
    if (order.name.len == 0 || !slice_to_u64(call_text(call, "length"), &order.size)) {
        call_fail(call, "invalid_arguments", "This needs 'filename', and 'length' in bytes.");
        return;
    }
    call_begin_url(call, "upload_url", "http");
    upload_ticket(call->post.thread, &order);
}

/* ---- files.completeUploadExternal ---- */

static struct slice file_id_at(const struct slack_call *call, size_t place)
{
    return json_text(json_at(json_get(call->arguments, "files"), place), "id");
}

static void fail_as_gone(struct slack_call *call)
{
    call_fail(call, "file_not_found",
              "A file is not this bot's, was not uploaded in full, or was sent already.");
}

static void send_files(struct slack_call *call)
{
    struct buf *answer = call->answer;
    struct file_info file;
    buf_add(answer, slice_of(",\"files\":["));
    for (size_t i = 0; file_list_at(buf_slice(&call->post.files), i, &file); i++) {
        json_open(answer, NULL);
        if (call->style == SLACK_FOR_APPS)
            slack_write_hex_id(answer, "id", 'F', slice_make(&file.id, sizeof file.id));
        else
            json_add_text(answer, "id", file_id_at(call, i));
        json_add_text(answer, "name", file.name);
        json_add_text(answer, "title", file.name);
        json_add_u64(answer, "size", file.size);
        buf_add_char(answer, '}');
    }
    buf_add_char(answer, ']');
    post_send(&call->post, call_end, call);
}

static void read_next_file(struct slack_call *call);
static void on_piece(void *owner, const struct file_request *request);

static void read_piece(struct slack_call *call, uint64_t offset)
{
    struct web_thread *thread = call->post.thread;
    struct file_request request = {.task = FILE_READ,
                                   .file = {.id = call->ticket.id, .size = call->ticket.size},
                                   .offset = offset};
    if (thread->hooks_held > HOOKS_HELD_MAX) {
        call_fail(call, "service_unavailable", chat_rejection_message(CHAT_BUSY));
        return;
    }
    thread->hooks_held += FILE_PIECE;
    web_thread_files(thread, &request, on_piece, call);
}

static void on_piece(void *owner, const struct file_request *request)
{
    struct slack_call *call = owner;
    const struct ticket *ticket = &call->ticket;
    uint64_t last = (file_pieces(ticket->size) - 1) * FILE_PIECE;
    call->post.thread->hooks_held -= FILE_PIECE;
    if (request->status != 0 && request->status != ERR_NOT_FOUND) {
        call_fail(call, "service_unavailable", "A file cannot be read now. Try again.");
        return;
    }
    if (request->status != 0 ||
        request->bytes->len != file_piece_len(ticket->size, request->offset)) {
        fail_as_gone(call);
        return;
    }
    if (request->offset == 0) media_describe(&call->file, shared_slice(request->bytes));
    if (request->offset < last) {
        read_piece(call, last);
        return;
    }
    call->file.digest = request->file.digest;
    file_list_add(&call->post.files, &call->file);
    call->files_read++;
    read_next_file(call);
}

/* A file has one name here. It is the title if Slack's client has made up the file's name. */
static void take_title(struct slack_call *call)
{
    const struct json *file = json_at(json_get(call->arguments, "files"), call->files_read);
    struct slice name = {call->ticket.name, call->ticket.name_len};
    if (!slice_is(name, "Uploaded file") && !slice_is(name, "file.txt")) return;
    LOCAL_BUF(title, JSON_TEXT_MAX);
    buf_add_escaped(&title, json_text(file, "title"), (struct slice[256]){['/'] = SLICE("-")});
    if (title.len > 0) ticket_set_name(&call->ticket, buf_slice(&title));
}

/* Sets call->ticket. Returns false unless this is the id of one of the bot's uploads. */
static bool read_ticket(struct slack_call *call, struct slice id)
{
    struct web_thread *thread = call->post.thread;
    char decoded[TOKEN_MAX]; /* an app has the ticket in hex */
    if (id.len / 2 <= sizeof decoded && slack_read_hex_id(id, "F", decoded, id.len / 2))
        id = slice_make(decoded, id.len / 2);
    return ticket_read(&call->ticket, &thread->keys, id, upload_now_ms(thread)) &&
           call->ticket.payer == upload_begin(thread, &call->post.bot, slice_of("")).payer;
}

static void read_next_file(struct slack_call *call)
{
    const struct ticket *ticket = &call->ticket;
    if (call->files_read == json_count(json_get(call->arguments, "files"))) {
        send_files(call);
    } else if (read_ticket(call, file_id_at(call, call->files_read))) {
        take_title(call);
        call->file = (struct file_info){
            .id = ticket->id, .size = ticket->size, .name = {ticket->name, ticket->name_len}};
        read_piece(call, 0);
    } else {
        fail_as_gone(call);
    }
}

/* As in Slack, blocks count only without a comment. */
static void add_comment(struct slack_call *call)
{
    struct slice comment = call_text(call, "initial_comment");
    if (comment.len == 0 && json_count(json_get(call->arguments, "blocks")) > 0)
        post_add(&call->post, call->arguments);
    else
        post_add_words(&call->post, comment, SLACK_MRKDWN);
}

void slack_complete_upload(struct slack_call *call)
{
    size_t count = json_count(json_get(call->arguments, "files"));
    const char *channel = call_text(call, "channel_id").len > 0 ? "channel_id" : "channels";
    if (count == 0 || count > FILES_MAX) {
        call_fail(call, "invalid_arguments", "'files' must have 1 to 10 objects with an 'id'.");
    } else if (call_text(call, channel).len == 0) {
        call_fail(call, "channel_not_found", "A file needs a room: give 'channel_id'.");
    } else if (call_find_place(call, channel)) {
        add_comment(call);
        read_next_file(call);
    }
}

/* ---- files.info ---- */

static void fail_as_unknown(struct slack_call *call)
{
    call_fail(call, "file_not_found", "No message that the bot may read has this file.");
}

/* Slack lists the rooms of a file in one of three arrays, and its messages under "shares". */
static void add_places(const struct slack_writer *writer, const struct room_card *card,
                       const struct event *message)
{
    static const char *const lists[] = {"channels", "groups", "ims"};
    struct buf *out = writer->out;
    struct event parent;
    bool is_private = room_is_private(card->key);
    bool is_pair = card->state.people.len == 2 * sizeof(struct sender_id);
    for (int i = 0; i < 3; i++) {
        json_open_array(out, lists[i]);
        if (i == is_private + is_pair) slack_write_room_id(writer, NULL, card);
        buf_add_char(out, ']');
    }
    json_add_bool(out, "is_public", !is_private);
    json_open(out, "shares");
    json_open(out, is_private ? "private" : "public");
    slack_write_room_id(writer, NULL, card);
    buf_add(out, slice_of(":[{"));
    slack_write_ts(out, "ts", ts_of(message));
    if (writer->read(writer->owner, message->thread, &parent))
        slack_write_ts(out, "thread_ts", ts_of(&parent));
    buf_add(out, slice_of("}]}}"));
}

static void add_file(struct slack_call *call, const struct event *message)
{
    struct slack_writer writer = call_writer(call);
    struct room_card card = call_card(call, message->room);
    buf_add(&call->post.room, message->room);
    slack_begin_file(&writer, "file", message, file_list_find(message->files, &call->file.id));
    slack_write_user_id(&writer, "user", &message->sender_id);
    json_add_u64(call->answer, "created", (uint64_t)message->at_ms / 1000);
    add_places(&writer, &card, message);
    buf_add(call->answer, slice_of("},\"comments\":[]"));
}

static void on_message(void *owner, const struct history_result *result)
{
    struct slack_call *call = owner;
    context_update(call->ctx);
    if (context_is_revoked(call->ctx)) {
        call_fail(call, "token_revoked", "This token was revoked.");
    } else if (result->outcome.status != 0) {
        call_end(call, &result->outcome);
    } else if (result->count == 0) {
        fail_as_unknown(call);
    } else {
        add_file(call, &result->messages[0].event);
        call_ok(call);
    }
}

/* After an upload, some of Slack's clients ask for the file by the upload's id. */
void slack_file_info(struct slack_call *call)
{
    struct slice text = call_text(call, "file");
    struct file_id *id = &call->file.id;
    struct history_asker asker = {.principal = &call->post.bot,
                                  .client = context_client(call->ctx),
                                  .done = on_message,
                                  .owner = call};
    if (read_ticket(call, text)) {
        *id = call->ticket.id;
    } else if (!slack_read_hex_id(text, "F", id, sizeof *id) &&
               !slice_to_bytes(text, id, sizeof *id)) {
        fail_as_unknown(call);
        return;
    }
    history_find_file(call->post.thread, id, &asker);
}
