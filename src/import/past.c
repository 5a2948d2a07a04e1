#include <errno.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/sorted.h"
#include "chat/messages/slack_ts.h"
#include "import/import.h"
#include "store/read_markers.h"

static int on_event(void *owner, const struct event *event, struct shared *bytes)
{
    struct import *import = owner;
    struct past *past = &import->past;
    struct past_row *row = past_add_row(past, past->backup.offset - bytes->len, bytes->len);
    known_note(import, event);
    if (is_change(event)) {
        row->change = past->rows[event->about].change;
        past->rows[event->about].change = event->number;
    }
    if (!is_message(event)) return 0;
    if (event->thread != 0) past->rows[event->thread].replies++;
    past->messages = mem_room(past->messages, past->messages_count, &past->messages_size,
                              sizeof *past->messages);
    past->used_ts =
        mem_room(past->used_ts, past->messages_count, &past->used_ts_size, sizeof *past->used_ts);
    past->used_ts[past->messages_count] = (struct past_ts){ts_of(event), event->number};
    struct past_message *message = &past->messages[past->messages_count++];
    *message = (struct past_message){.id = event->id, .number = event->number};
    message->room = room_key_of(event->room);
    return 0;
}

int past_open(struct import *import)
{
    static const struct chat_limits limits = {.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX};
    struct past *past = &import->past;
    struct backup_reader *backup = &past->backup;
    chat_init(&past->chat, &limits);
    buf_init(&past->added, SIZE_MAX / 2);
    past_add_row(past, 0, 0);
    import->chat = &past->chat;
    *backup = (struct backup_reader){.name = import->options->backup,
                                     .errmsg = &import->errmsg,
                                     .chat = &past->chat,
                                     .markers = markers_new(),
                                     .on_event = on_event,
                                     .owner = import};
    if (backup->name == NULL) return 0;
    backup->file = fopen(backup->name, "rbe");
    if (backup->file == NULL || fseek(backup->file, 0, SEEK_SET) != 0)
        return errmsg_fail(&import->errmsg, ERR_IO, "cannot open %s: %s", backup->name,
                           errno == ESPIPE ? "it must be a file, not a pipe" : strerror(errno));
    progress_begin(&import->progress, import->cli, "reading the backup");
    int rv = backup_read_head(backup);
    if (rv == 0) rv = backup_read(backup, &import->progress);
    progress_end(&import->progress);
    if (rv != 0) return rv;
    for (struct past_row *row = &past->rows[past->chat.number]; row > past->rows; row--)
        if (row[-1].at_ms > row->at_ms) row[-1].at_ms = row->at_ms;
    if (past->messages_count > 0) {
        qsort(past->messages, past->messages_count, sizeof *past->messages, id_compare);
        qsort(past->used_ts, past->messages_count, sizeof *past->used_ts, compare_i64);
    }
    if (import->now_ms < past->chat.at_ms) import->now_ms = past->chat.at_ms;
    import->at_ms = import->now_ms;
    past->had_accounts = accounts_enabled(past->chat.accounts);
    return 0;
}

void past_close(struct past *past)
{
    if (past->backup.file != NULL) fclose(past->backup.file);
    markers_free(past->backup.markers);
    chat_close(&past->chat);
    name_index_close(&past->names);
    buf_close(&past->added);
    mem_free(past->rows);
    mem_free(past->messages);
    mem_free(past->used_ts);
}

static bool has_next(const struct past *past, int64_t until_ms)
{
    return past->copied < past->chat.number && past->rows[past->copied + 1].at_ms <= until_ms;
}

void past_copy(struct import *import, int64_t until_ms)
{
    struct past *past = &import->past;
    struct event event;
    if (!has_next(past, until_ms)) return;
    LOCAL_BUF(bytes, EVENT_BYTES_MAX);
    LOCAL_BUF(body, (size_t)2 * CHAT_TEXT_MAX);
    LOCAL_BUF(mentions, MENTION_LIST_MAX);
    while (has_next(past, until_ms) && past_get(import, past->copied + 1, &event, &bytes)) {
        buf_reset(&body);
        buf_reset(&mentions);
        if (past->first_new == 0 && import->chat->number != past->copied)
            past->first_new = event.number;
        if (past->first_new != 0) renumber_event(import, &event, &body, &mentions);
        ts_keep(&event, import->chat->number + 1);
        if (!writer_append(import, &event) && import->failure == 0) import->failure = ERR_DATA;
        struct past_row *row = &past->rows[++past->copied];
        row->number = event.number;
        row->seq = event.seq;
        row->digest = event.digest;
    }
}
