#include "offline/repeating.h"

#include <stdarg.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/interrupt.h"
#include "chat/permissions.h"
#include "offline/progress.h"
#include "store/event_store.h"

int repeating_begin(struct repeating *repeating)
{
    const struct later_history *later = repeating->later;
    char number[GROUPED_SIZE];
    fprintf(repeating->cli->out, "%s continues this history up to event %s. ", later->path,
            progress_grouped(number, later->number));
    return repeating_flush(repeating);
}

void repeating_print(struct repeating *repeating, const char *format, ...)
{
    FILE *out = repeating->cli->out;
    va_list values;
    fputs(repeating->lines++ == 0 ? "The restore repeats from it:\n    " : "    ", out);
    va_start(values, format);
    vfprintf(out, format, values);
    va_end(values);
    fputc('\n', out);
}

void repeating_add_title(struct buf *out, const struct chat *chat, struct slice room)
{
    const struct account *reader = accounts_operator(chat->accounts);
    const struct room_card *card = catalog_find_for(chat->catalog, reader, room);
    if (card == NULL)
        buf_printf(out, "#%.*s", (int)room.len, room.at);
    else
        card_add_title(out, card, chat->accounts, &reader->id, 0);
}

void repeating_end(const struct repeating *repeating)
{
    FILE *out = repeating->cli->out;
    fputs(repeating->lines == 0 ? "It has nothing that the restore repeats.\n"
                                : "To leave those out, restore again with --as-it-was.\n",
          out);
    if (repeating->has_secret)
        fputs("If a thief has chosen a password, second factor or address above, run after the "
              "start:\n    livetea accounts reset LOGIN --factor\n",
              out);
    if (repeating->removed > 0)
        fputs("To get only the removed messages back, restore again with --keep-messages.\n", out);
}

int repeating_flush(struct repeating *repeating)
{
    return fresh_dir_store(repeating->dir, &repeating->store, repeating->errmsg);
}

int repeating_check(const struct repeating *repeating, int rv)
{
    if (rv == 0) return interrupt_check(repeating->errmsg);
    return errmsg_fail(repeating->errmsg, ERR_IO, "cannot read the restored history: %s",
                       err_words(rv));
}

bool repeating_has(const struct repeating *repeating, const struct event *event)
{
    struct event_reader *reader;
    uint64_t number;
    int rv = event_reader_once(&reader, repeating->store, NULL);
    if (rv == 0) rv = event_reader_command(reader, &event->id, &number);
    event_reader_close(reader);
    return rv == 0;
}

struct command repeating_command(const struct event *event)
{
    return (struct command){.kind = event->kind,
                            .id = event->id,
                            .room = event->room,
                            .sender = event->sender,
                            .sender_id = event->sender_id,
                            .account = event->account,
                            .about = event->about,
                            .text = event->body};
}

void repeating_send_as_operator(struct command *command)
{
    command->sender = slice_of(OPERATOR_NAME);
    sender_id_of_api(&command->sender_id, command->sender);
}

struct command repeating_new_command(enum event_kind kind)
{
    struct command command = {.kind = kind};
    uint8_t random[10];
    crypto_random(random, sizeof random);
    command_id_make(&command.id, clock_wall_ms(), random);
    repeating_send_as_operator(&command);
    return command;
}

int repeating_apply(struct repeating *repeating, struct command *command, int64_t at_ms,
                    enum chat_rejection *rejection)
{
    struct chat *chat = fresh_dir_chat(repeating->dir);
    struct event event;
    command->is_rescued = true;
    command->format = DATA_FORMAT_NEWEST;
    command->at_ms = MIN(at_ms, clock_wall_ms());
    command->unseen_up_to = chat->number;
    command->salt.is_set = true;
    crypto_random(command->salt.bytes, sizeof command->salt.bytes);
    *rejection = chat_judge(chat, command);
    if (*rejection == CHAT_ACCEPTED && chat_apply(chat, command, 0, &event) != CHAT_APPLIED)
        *rejection = CHAT_FORBIDDEN;
    if (*rejection != CHAT_ACCEPTED) return 0;
    struct shared *bytes = event_encode(&event);
    int rv = fresh_dir_add(repeating->dir, bytes, repeating->errmsg);
    shared_unref(bytes);
    return rv;
}
