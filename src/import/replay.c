/* Sends the messages of the spool in the order of their times, with threads and changes.
 *
 * A message that the backup has is known by its id. It only gets the edits, reactions, pins and
 * deletions that are new. */
#include "base/mem.h"
#include "base/text.h"
#include "chat/messages/changes.h"
#include "chat/messages/message_rules.h"
#include "chat/messages/split.h"
#include "import/import.h"
#include "slack/emoji.h"

struct message { /* see import.h */
    struct spool_item *item;
    const struct room *room;
    struct person *author;
    uint64_t flags;
    int64_t thread_us, edited_us, quoted_us;
    struct slice old_file, text, mentions, files, reactions;
    /* Earlier releases dropped these lines. So they must not make a message differ from its twin,
     * or from its earlier import. */
    struct slice titles;
    uint64_t twin; /* how many other messages of the room had the same ts */
    bool is_known; /* the backup has it */
};

struct known {         /* a message of the backup */
    uint64_t number;   /* the old one */
    struct event sent; /* has the new numbers, and no text except `room` */
    uint64_t thread;   /* the row of `threads` for the thread that it begins or is in */
    bool has_files, is_removed, was_pinned;
    int64_t edited_ms; /* of its last edit, or 0 */
};

struct emoji_people {
    char emoji[REACTION_BYTES_MAX + 1];
    size_t count;
    uint32_t places[REACTION_PEOPLE_MAX];
};

struct replay {
    struct import *import;
    /* By room and Slack's ts: the number of the first message * THREAD_UNIT + its replies. */
    struct table threads;
    struct table old_files; /* by room and id: the ts of the message that has shared it */
    struct table twins;     /* digests of the messages with the current room and ts */
    uint64_t twins_count;
    size_t
        twins_end;   /* they have a lower `order`; 0 = there is none yet. Others are older copies */
    bool is_deleted; /* Slack's log says so about the current room and ts */
    struct table reacted; /* by person and emoji: a known message has or had that reaction */
    struct buf text, files, part, scratch, edits, loaded;
    struct buf last; /* the changes that send_last makes */
    struct emoji_people reactions[REACTIONS_MAX];
    size_t reactions_count;
};

enum { THREAD_UNIT = 1024 };
static_assert((int)REPLIES_MAX < THREAD_UNIT, "the replies fit beside the number");

static void skip(struct replay *replay, const struct message *message, enum reason reason,
                 uint64_t count)
{
    report_skip(&replay->import->report, reason, count, message->room->slack_id,
                message->item->at_us);
}

/* The result is valid until `scratch` is used again. */
static struct slice key_in_room(struct replay *replay, const struct message *message,
                                struct slice name)
{
    buf_reset(&replay->scratch);
    spool_add_number(&replay->scratch, message->room->place);
    buf_add(&replay->scratch, name);
    return buf_slice(&replay->scratch);
}

/* A command about a message that was just sent. */
static struct command command_about(enum event_kind kind, const struct event *sent,
                                    struct slice text)
{
    return (struct command){.kind = kind,
                            .room = sent->room,
                            .about = sent->number,
                            .about_seq = sent->seq,
                            .text = text};
}

/* The export's list has offsets, so it fits no text that was split or has got new links. */
static struct slice mentions_in(const struct message *message, struct slice text)
{
    return slice_starts(text, message->text) ? message->mentions : slice_of("");
}

static void make_id(struct command_id *id, const struct message *message, uint64_t part)
{
    command_id_of_slack(id, slice_from(message->room->slack_id), message->item->at_us,
                        message->twin, part);
}

/* ---- changes that come after all messages and the whole past ---- */

/* A NULL sender is the operator. */
static void plan_last(struct replay *replay, const struct message *message,
                      const struct person *sender, struct command command)
{
    const uint64_t numbers[] = {command.kind,         command.about,
                                command.about_seq,    command.thread,
                                message->room->place, sender == NULL ? 0 : sender->place + 1};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        spool_add_number(&replay->last, numbers[i]);
    spool_add_text(&replay->last, command.room);
    spool_add_text(&replay->last, command.text);
}

static void send_last(struct import *import, struct slice rest)
{
    while (rest.len > 0 && import->failure == 0) {
        struct command command = {.kind = (enum event_kind)spool_take_number(&rest)};
        command.about = spool_take_number(&rest);
        command.about_seq = spool_take_number(&rest);
        command.thread = spool_take_number(&rest);
        const struct room *room = import->rooms[spool_take_number(&rest)];
        uint64_t sender = spool_take_number(&rest);
        command.room = spool_take_text(&rest);
        command.text = spool_take_text(&rest);
        if (message_has_too_many_pins(import->chat, &command))
            report_skip(&import->report, SKIP_PIN, 1, room->slack_id, 0);
        else
            (void)writer_send(import, sender == 0 ? NULL : import->people[sender - 1], &command,
                              NULL);
    }
}

/* ---- reactions ---- */

/* Returns a row of `reacted`. A NULL id stands for everybody. */
static uint64_t *reacted_at(struct replay *replay, const struct sender_id *id, struct slice emoji)
{
    char key[sizeof *id + REACTION_BYTES_MAX] = {0}, *end = key + sizeof *id;
    if (id != NULL) memcpy(key, id, sizeof *id);
    (void)slice_keep(&end, slice_first(emoji, REACTION_BYTES_MAX));
    return table_at(&replay->reacted, slice_make(key, (size_t)(end - key)));
}

/* Returns REASONS, or why the reaction is skipped. `text` is "+" and the emoji. */
static enum reason react(struct replay *replay, const struct message *message,
                         const struct event *sent, struct slice text, uint64_t place)
{
    struct import *import = replay->import;
    struct emoji_people *kind = replay->reactions, *end = kind + replay->reactions_count;
    while (kind < end && !slice_is(slice_skip(text, 1), kind->emoji))
        kind++;
    if (kind == replay->reactions + REACTIONS_MAX) return SKIP_REACTION_OVER_LIMIT;
    if (kind == end) kind->count = 0;
    for (size_t i = 0; i < kind->count; i++) {
        if (kind->places[i] == place) return SKIP_REACTION_REPEATED;
    }
    if (kind->count == REACTION_PEOPLE_MAX) return SKIP_REACTION_OVER_LIMIT;
    if (place >= import->people_count) return SKIP_REACTION_WITHOUT_PERSON;
    struct person *person = import->people[place];
    struct command command = command_about(EVENT_REACTION_CHANGED, sent, text);
    bool is_new =
        !message->is_known || (*reacted_at(replay, &person->id, slice_skip(text, 1)) == 0 &&
                               *reacted_at(replay, NULL, slice_skip(text, 1)) == 0);
    command.sender = slice_from(person->login);
    if (message->is_known ? chat_check(&import->chat->limits, &command) != CHAT_ACCEPTED
                          : !writer_send(import, person, &command, NULL))
        return SKIP_REACTION_CUSTOM;
    if (message->is_known && is_new) plan_last(replay, message, person, command);
    text_copy(kind->emoji, sizeof kind->emoji, slice_skip(text, 1));
    kind->places[kind->count++] = (uint32_t)place;
    replay->reactions_count += kind == end;
    import->report.counts.imported[OF_REACTIONS] += is_new;
    return REASONS;
}

static void send_reactions(struct replay *replay, const struct message *message,
                           const struct event *sent)
{
    struct buf *text = &replay->scratch;
    replay->reactions_count = 0;
    for (struct slice rest = message->reactions; rest.len > 0;) {
        buf_reset(text);
        buf_add_char(text, '+');
        struct slice name = spool_take_text(&rest);
        if (text_is_emoji(name)) { /* our own export has the emoji if Slack has no name for it */
            buf_add(text, name);
        } else if (!slack_emoji_add(text, name)) {
            name = slice_first(slice_cut(&name, ':'), REACTION_BYTES_MAX);
            buf_printf(text, ":%.*s:", (int)name.len, name.len == 0 ? "" : name.at);
        }
        uint64_t count = spool_take_number(&rest), people = spool_take_number(&rest);
        for (uint64_t i = 0; i < people; i++) {
            uint64_t place = spool_take_number(&rest);
            enum reason reason = react(replay, message, sent, buf_slice(text), place);
            if (reason != REASONS) skip(replay, message, reason, 1);
        }
        if (count > people) skip(replay, message, SKIP_REACTION_WITHOUT_PERSON, count - people);
    }
}

/* ---- edits and removals ---- */

/* The export has only the newest text, so the edit of a new message repeats it. */
static void plan_edit(struct replay *replay, const struct message *message,
                      const struct event *sent, struct slice text)
{
    spool_add_number(&replay->edits, sent->number);
    spool_add_number(&replay->edits, sent->seq);
    spool_add_text(&replay->edits, text);
    spool_add_text(&replay->edits, mentions_in(message, text));
}

/* Keeps the planned edits of a message's parts until their time. */
static void store_edits(struct replay *replay, const struct message *message)
{
    struct import *import = replay->import;
    struct spool_item wanted = *message->item;
    wanted.at_us = message->edited_us;
    wanted.kind = SPOOL_EDIT;
    if (replay->edits.len == 0 || import->failure != 0) return;
    buf_reset(&replay->scratch);
    spool_add_number(&replay->scratch, message->author->place);
    buf_add(&replay->scratch, buf_slice(&replay->edits));
    buf_reset(&replay->edits);
    import->failure = spool_store(&import->spool, spool_find(&import->spool, wanted),
                                  buf_slice(&replay->scratch), &import->errmsg);
}

static void send_edits(struct import *import, const struct room *room, struct slice bytes)
{
    const struct person *author = import->people[spool_take_number(&bytes)];
    while (bytes.len > 0) {
        struct command command = {.kind = EVENT_MESSAGE_EDITED, .room = slice_from(room->key)};
        command.about = spool_take_number(&bytes);
        command.about_seq = spool_take_number(&bytes);
        command.text = spool_take_text(&bytes);
        command.mentions = spool_take_text(&bytes);
        (void)writer_send(import, author, &command, NULL);
    }
}

/* Its text is valid until `scratch` is used again. */
static struct command removal_of(struct replay *replay, const struct event *sent)
{
    buf_reset(&replay->scratch);
    buf_add_hex(&replay->scratch, &sent->digest, sizeof sent->digest);
    struct command command =
        command_about(EVENT_MESSAGE_REMOVED, sent, buf_slice(&replay->scratch));
    command.thread = sent->thread;
    return command;
}

/* ---- the backup's messages ---- */

static void note_change(struct replay *replay, struct known *known, const struct event *change)
{
    known->is_removed |= changes_is_removal(change);
    known->was_pinned |= change->kind == EVENT_MESSAGE_PINNED;
    if (change->kind == EVENT_MESSAGE_EDITED && change->at_ms > known->edited_ms)
        known->edited_ms = change->at_ms;
    if (change->kind == EVENT_REACTION_CHANGED)
        *reacted_at(replay, &change->sender_id, slice_skip(change->body, 1)) = 1;
    if (change->kind == EVENT_REACTION_REMOVED) *reacted_at(replay, NULL, change->body) = 1;
}

/* Looks for a part of the message in the backup, and fills `reacted`. It is in another room if
 * Slack has changed the channel's readers since. */
static bool find_in_any_room(struct replay *replay, const struct message *message, uint64_t part,
                             struct known *known)
{
    struct import *import = replay->import;
    const struct past *past = &import->past;
    struct command_id id;
    struct event event;
    if (past->messages_count == 0) return false;
    make_id(&id, message, part);
    *known = (struct known){.number = past_find(past, &id), .is_removed = true};
    if (known->number == 0 || !past_get(import, known->number, &event, &replay->loaded))
        return false;
    const struct chat_room *room = chat_find_room(&past->chat, event.room);
    if (room == NULL || known->number > past->copied) return true;
    const struct past_row *row = &past->rows[known->number];
    known->sent = (struct event){.room = chat_room_name(room),
                                 .sender_id = event.sender_id,
                                 .number = row->number,
                                 .seq = row->seq,
                                 .thread = past->rows[event.thread].number,
                                 .digest = row->digest};
    const struct past_row *first = event.thread != 0 ? &past->rows[event.thread] : row;
    known->thread =
        first->number * THREAD_UNIT + (first->replies < REPLIES_MAX ? first->replies : REPLIES_MAX);
    known->has_files = event.files.len > 0;
    known->is_removed = event.is_erased;
    table_clear(&replay->reacted);
    for (uint64_t number = row->change;
         number != 0 && past_get(import, number, &event, &replay->loaded);
         number = past->rows[number].change)
        note_change(replay, known, &event);
    return true;
}

/* A part in another room counts as removed, and has no new number, so nothing is added to it. */
static bool find_known(struct replay *replay, const struct message *message, uint64_t part,
                       struct known *known)
{
    if (!find_in_any_room(replay, message, part, known)) return false;
    if (!slice_is(known->sent.room, message->room->key))
        *known = (struct known){.number = known->number, .is_removed = true};
    return true;
}

static void remove_known(struct replay *replay, const struct message *message)
{
    struct known known;
    for (uint64_t part = 0; find_in_any_room(replay, message, part, &known); part++)
        if (!known.is_removed) plan_last(replay, message, NULL, removal_of(replay, &known.sent));
}

/* ---- messages ---- */

/* Returns the message's row of `threads`, or NULL if it is not a reply. */
static uint64_t *thread_of(struct replay *replay, const struct message *message)
{
    int64_t thread_us = message->thread_us;
    if (message->old_file.len > 0) {
        uint64_t *shared_us =
            table_at(&replay->old_files, key_in_room(replay, message, message->old_file));
        if ((message->flags & IS_FILE_COMMENT) == 0 || *shared_us == 0)
            *shared_us = (uint64_t)message->item->at_us;
        else if (thread_us == 0)
            thread_us = (int64_t)*shared_us;
    }
    if (thread_us == 0) return NULL;
    uint64_t *thread = table_at(
        &replay->threads, key_in_room(replay, message, slice_make(&thread_us, sizeof thread_us)));
    if (*thread != 0) return thread;
    struct spool_item wanted = {
        .at_us = thread_us, .room = message->item->room, .kind = SPOOL_MESSAGE};
    const struct spool_item *first = spool_find(&replay->import->spool, wanted);
    struct known known;
    if (first != NULL && first->may_begin_thread) *thread = first->number * THREAD_UNIT;
    if (*thread == 0 &&
        find_known(replay, &(struct message){.item = &wanted, .room = message->room}, 0, &known) &&
        known.sent.thread == 0)
        *thread = known.thread;
    return thread;
}

/* Removes as many files as one message can have. */
static struct slice next_files(struct slice *rest)
{
    struct slice all = *rest;
    struct file_info file;
    size_t count = 0;
    while (count < FILES_MAX && file_list_next(rest, &file))
        count++;
    return slice_first(all, all.len - rest->len);
}

/* Does the ts mean another message, in the chat or in the message's channel in Slack? */
static bool is_ts_taken(const struct import *import, const struct message *message, int64_t ts_us)
{
    struct spool_item other = {.at_us = ts_us, .room = message->item->room, .kind = SPOOL_MESSAGE};
    struct command_id id;
    if (past_find_ts(&import->past, ts_us) != 0) return true;
    if (ts_us == message->item->at_us) return false;
    make_id(&id, &(struct message){.item = &other, .room = message->room}, 0);
    return spool_find(&import->spool, other) != NULL || past_find(&import->past, &id) != 0;
}

/* A message keeps its ts from Slack, or else gets the next free one. */
static int64_t choose_ts(const struct import *import, const struct message *message)
{
    int64_t ts_us = import->at_ms * 1000 + message->item->at_us % 1000;
    if (ts_us < import->chat->next_ts_us) ts_us = import->chat->next_ts_us;
    while (is_ts_taken(import, message, ts_us))
        ts_us++;
    return ts_us;
}

/* A reply whose thread is missing or full begins a new one. */
static bool send_part(struct replay *replay, const struct message *message, struct command *command,
                      uint64_t *thread, struct event *sent)
{
    if (thread != NULL && *thread % THREAD_UNIT < REPLIES_MAX)
        command->thread = *thread / THREAD_UNIT;
    command->is_broadcast = command->thread != 0 && (message->flags & IS_BROADCAST) != 0;
    command->mentions = mentions_in(message, command->text);
    writer_enable_accounts(replay->import); /* the past may do so only later */
    replay->import->ts_us = choose_ts(replay->import, message);
    bool is_sent = writer_send(replay->import, message->author, command, sent);
    uploads_settle(replay->import, message->item, command->files, is_sent ? &command->id : NULL);
    if (is_sent && thread != NULL)
        *thread = command->thread != 0 ? *thread + 1 : sent->number * THREAD_UNIT;
    return is_sent && replay->import->failure == 0;
}

static void plan_pin(struct replay *replay, const struct message *message, const struct event *sent)
{
    plan_last(replay, message, message->author,
              command_about(EVENT_MESSAGE_PINNED, sent, slice_of("yes")));
}

/* An export of the last days also lists the pins of older messages, which only the backup has. */
static void plan_listed_pins(struct replay *replay, struct room *room)
{
    for (size_t i = 0; i < room->pins_count; i++) {
        struct spool_item item = {.at_us = room->pins_us[i]};
        struct message message = {.item = &item, .room = room};
        struct known known;
        if (i > 0 && item.at_us == room->pins_us[i - 1]) continue;
        if (find_known(replay, &message, 0, &known) && !known.is_removed && !known.was_pinned)
            plan_pin(replay, &message, &known.sent);
    }
}

static void follow_up(struct replay *replay, const struct message *message,
                      const struct event *sent)
{
    message->item->number = sent->number;
    message->item->may_begin_thread = sent->thread == 0;
    if ((message->flags & IS_TOMBSTONE) != 0) {
        struct command removal = removal_of(replay, sent);
        (void)writer_send(replay->import, message->author, &removal, NULL);
        return;
    }
    if (message->edited_us != 0 && sent->body.len > 0) plan_edit(replay, message, sent, sent->body);
    send_reactions(replay, message, sent);
    if ((message->flags & IS_PINNED) != 0 || room_lists_pin(message->room, message->item->at_us))
        plan_pin(replay, message, sent);
}

/* Stores the files, and lists them in `files`. Returns the text with its titles, and a line for
 * each other file. */
static struct slice take_files(struct replay *replay, const struct message *message)
{
    buf_reset(&replay->files);
    if (message->files.len + message->titles.len == 0 && replay->import->past.first_new == 0)
        return message->text;
    buf_reset(&replay->text);
    renumber_links(replay->import, message->text, &replay->text, NULL);
    if (replay->text.len > 0 && message->titles.len > 0) buf_add_char(&replay->text, '\n');
    buf_add(&replay->text, message->titles);
    uploads_take(replay->import, message->item, message->files, &replay->files, &replay->text);
    return buf_slice(&replay->text);
}

/* Returns false if the chat has rejected a part of it. */
static bool send_message(struct replay *replay, const struct message *message)
{
    struct split split = {.rest = take_files(replay, message)};
    struct slice files = buf_slice(&replay->files);
    uint64_t *thread = thread_of(replay, message);
    struct spool_item wanted = {
        .at_us = message->quoted_us, .room = message->item->room, .kind = SPOOL_MESSAGE};
    const struct spool_item *quoted =
        message->quoted_us == 0 ? NULL : spool_find(&replay->import->spool, wanted);
    bool is_whole = true;
    for (uint64_t part = 0;; part++) {
        struct command command = {.kind = EVENT_MESSAGE_SENT,
                                  .room = slice_from(message->room->key)};
        struct event sent;
        command.text = split_next(&split, CHAT_TEXT_CODE_POINTS_MAX, &replay->part);
        if (part == 0 && quoted != NULL) command.about = quoted->number;
        if (split.rest.len == 0) command.files = next_files(&files);
        if (command.text.len == 0 && command.files.len == 0) return is_whole && part > 0;
        make_id(&command.id, message, part);
        if (!send_part(replay, message, &command, thread, &sent))
            is_whole = false;
        else if (part == 0)
            follow_up(replay, message, &sent);
    }
}

/* The new text may have more parts than the old one, or fewer. */
static void edit_known(struct replay *replay, const struct message *message, uint64_t *thread)
{
    struct import *import = replay->import;
    struct report_counts counts = import->report.counts;
    struct split split = {.rest = take_files(replay, message)};
    uploads_settle(import, message->item, buf_slice(&replay->files),
                   NULL); /* only their lines count */
    import->report.counts = counts;
    for (uint64_t part = 0; import->failure == 0; part++) {
        struct command command = {.kind = EVENT_MESSAGE_SENT,
                                  .room = slice_from(message->room->key)};
        struct known known;
        command.text = split_next(&split, CHAT_TEXT_CODE_POINTS_MAX, &replay->part);
        make_id(&command.id, message, part);
        if (!find_known(replay, message, part, &known)) {
            if (command.text.len == 0 || !send_part(replay, message, &command, thread, &known.sent))
                return;
        } else if (!known.is_removed && command.text.len > 0) {
            plan_edit(replay, message, &known.sent, command.text);
        } else if (!known.is_removed && !known.has_files) {
            plan_last(replay, message, NULL, removal_of(replay, &known.sent));
        }
    }
}

/* Only proxy_login or same_as can have given the author another account. */
static void check_author(struct import *import, const struct person *author,
                         const struct known *known)
{
    const struct account *account =
        accounts_find(import->past.chat.accounts, &known->sent.sender_id);
    if (author->is_known || !account_is_person(account) || account->slack_id[0] != '\0') return;
    import->failure = errmsg_fail(&import->errmsg, ERR_DATA,
                                  "an earlier import has given the messages of %s to another "
                                  "account. Use its people.tsv, with --people",
                                  author->login);
}

/* Adds what has happened to the message in Slack since. The later of two edits wins. */
static void update_known(struct replay *replay, struct message *message, struct known *known)
{
    struct import *import = replay->import;
    import->report.counts.skipped[SKIP_KNOWN]++;
    message->item->number = known->sent.number;
    uploads_note_seen(import, message->files);
    if ((message->flags & IS_TOMBSTONE) != 0) {
        if (!replay->is_deleted) remove_known(replay, message);
    } else if (!known->is_removed) {
        check_author(import, message->author, known);
        send_reactions(replay, message, &known->sent);
        if ((message->flags & IS_PINNED) != 0 && !known->was_pinned &&
            !room_lists_pin(message->room, message->item->at_us)) /* or plan_listed_pins does it */
            plan_pin(replay, message, &known->sent);
    }
    /* Without words or titles, an earlier import has stored no edit, whatever Slack says. */
    if (message->text.len == 0) message->titles.len = 0;
    uint64_t *thread = thread_of(replay, message);
    if (thread != NULL && (*thread == 0 || known->sent.thread == 0)) *thread = known->thread;
    if (!known->is_removed && (message->flags & IS_TOMBSTONE) == 0 &&
        message->edited_us / 1000 > known->edited_ms)
        edit_known(replay, message, thread);
}

static bool is_same_moment(const struct spool_item *a, const struct spool_item *b)
{
    return a->at_us == b->at_us && a->room == b->room;
}

/* Messages with equal room and ts are one if they are in different exports, or if author, text and
 * files are equal, too. The newest export comes first. */
static bool is_duplicate(struct replay *replay, struct message *message)
{
    const struct spool *spool = &replay->import->spool;
    const struct spool_item *next = message->item + 1;
    uint8_t sum[SHA256_SIZE];
    for (const struct turn *turn = replay->import->turns; replay->twins_end == 0; turn++)
        if (message->item->order < turn->end) replay->twins_end = turn->end;
    if (message->item->order >= replay->twins_end) return true;
    if (replay->twins_count == 0 &&
        (next == spool->items + spool->count || !is_same_moment(message->item, next)))
        return false;
    crypto_sha256(sum,
                  (struct slice[]){slice_make(&message->author->id, sizeof message->author->id),
                                   message->text, SLICE("\xff"), message->files},
                  4);
    if ((*table_at(&replay->twins, slice_make(sum, sizeof sum)))++ > 0) return true;
    message->twin = replay->twins_count++;
    return false;
}

static void take_message(struct replay *replay, struct spool_item *item, struct slice bytes)
{
    struct import *import = replay->import;
    struct message message = {.item = item, .room = import->rooms[item->room]};
    message.author = import->people[spool_take_number(&bytes)];
    message.flags = spool_take_number(&bytes);
    message.thread_us = (int64_t)spool_take_number(&bytes);
    message.edited_us = (int64_t)spool_take_number(&bytes);
    message.quoted_us = (int64_t)spool_take_number(&bytes);
    message.old_file = spool_take_text(&bytes);
    message.text = spool_take_text(&bytes);
    message.titles = spool_take_text(&bytes);
    message.mentions = spool_take_text(&bytes);
    message.files = spool_take_text(&bytes);
    message.reactions = spool_take_text(&bytes);
    enum reason reason = REASONS;
    struct known known;
    if (replay->is_deleted && (message.flags & IS_TOMBSTONE) == 0) reason = SKIP_DELETED;
    if (import->at_ms <= message.room->gone_ms || import->at_ms <= message.author->purged_ms)
        reason = SKIP_GONE;
    if (message.room->key[0] == '\0') reason = SKIP_NO_ROOM;
    if (reason != REASONS) {
        skip(replay, &message, reason, 1);
        uploads_leave_out(import, message.room, item->at_us, message.files);
    } else if (is_duplicate(replay, &message)) {
        skip(replay, &message, SKIP_DUPLICATE, 1);
    } else if (find_known(replay, &message, 0, &known)) {
        message.is_known = true;
        update_known(replay, &message, &known);
    } else if (!send_message(replay, &message)) {
        skip(replay, &message, SKIP_REJECTED, 1);
    } else {
        import->report.counts.imported[OF_MESSAGES]++;
        if (import->later_ms == 0 && import->at_ms > import->imported_ms)
            import->later_ms = import->at_ms;
    }
    store_edits(replay, &message);
}

static void take_item(struct replay *replay, struct spool_item *item)
{
    struct import *import = replay->import;
    struct slice bytes;
    if (item == import->spool.items || !is_same_moment(item - 1, item)) {
        table_clear(&replay->twins);
        replay->twins_count = replay->twins_end = 0;
        replay->is_deleted = false;
    }
    /* A time from the future would bring a wrong date into the history. */
    import->at_ms = item->at_us / 1000 < import->now_ms ? item->at_us / 1000 : import->now_ms;
    past_copy(import, import->at_ms);
    if (item->kind == SPOOL_DELETION && !replay->is_deleted)
        remove_known(replay, &(struct message){.item = item, .room = import->rooms[item->room]});
    replay->is_deleted |= item->kind == SPOOL_DELETION;
    if (item->len == 0 || import->failure != 0) return;
    import->failure = spool_load(&import->spool, item, &bytes, &import->errmsg);
    if (import->failure != 0) return;
    if (item->kind == SPOOL_EDIT)
        send_edits(import, import->rooms[item->room], bytes);
    else
        take_message(replay, item, bytes);
}

void replay_messages(struct import *import)
{
    struct replay *replay = mem_new(sizeof *replay);
    struct buf *bufs[] = {&replay->text,  &replay->files,  &replay->part, &replay->scratch,
                          &replay->edits, &replay->loaded, &replay->last};
    replay->import = import;
    for (size_t i = 0; i < sizeof bufs / sizeof(struct buf *); i++)
        buf_init(bufs[i], SIZE_MAX / 2);
    progress_begin(&import->progress, import->cli, "writing messages and edits");
    for (size_t i = 0; i < import->spool.count && import->failure == 0; i++) {
        take_item(replay, &import->spool.items[i]);
        progress_tell(&import->progress, i + 1, import->spool.count);
    }
    past_copy(import, AT_MS_MAX);
    import->at_ms = import->now_ms;
    for (size_t i = 0; i < import->rooms_count && import->failure == 0; i++)
        plan_listed_pins(replay, import->rooms[i]);
    send_last(import, buf_slice(&replay->last));
    progress_end(&import->progress);
    for (size_t i = 0; i < sizeof bufs / sizeof(struct buf *); i++)
        buf_close(bufs[i]);
    table_clear(&replay->threads);
    table_clear(&replay->old_files);
    table_clear(&replay->twins);
    table_clear(&replay->reacted);
    mem_free(replay);
}
