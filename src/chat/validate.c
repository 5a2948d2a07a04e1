/* The checks of a command that need no state: is its text, sender and room well formed? */
#include "base/ascii.h"
#include "base/text.h"
#include "chat/body.h"
#include "chat/chat_internal.h"
#include "chat/messages/changes.h"

/* chat_execute and chat_apply both use these checks. No version of Unicode's tables changes
 * them. accounts_judge decides whether the sender's name may be empty. */
enum chat_rejection chat_check_names(enum event_kind kind, struct slice sender, struct slice room)
{
    if (sender.len > NAME_MAX_BYTES) return CHAT_NAME_INVALID;
    if (!text_valid(sender) || (sender.len > 0 && text_blank(sender))) return CHAT_NAME_INVALID;
    if (text_has_controls(sender)) return CHAT_NAME_INVALID;
    if (slice_find(sender, '\n') < sender.len || slice_find(sender, '\t') < sender.len)
        return CHAT_NAME_INVALID;
    if (text_code_points(sender) > NAME_CODE_POINTS_MAX) return CHAT_NAME_INVALID;

    bool is_right = is_roomless_kind(kind) ? room.len == 0 : room_key_lawful(room);
    return is_right ? CHAT_ACCEPTED : CHAT_ROOM_INVALID;
}

static bool has_right_about(enum event_kind kind, uint64_t about, uint64_t about_seq)
{
    if (event_kinds[kind].subject == SUBJECT_TALK) return true;
    if (event_kinds[kind].subject == SUBJECT_MESSAGE) return about != 0 && about_seq != 0;
    return (about != 0) == kind_has(kind, KIND_ABOUT);
}

enum chat_rejection chat_check_body(enum event_kind kind, struct slice body, uint64_t about,
                                    uint64_t about_seq)
{
    struct account_body account;
    if (kind >= EVENT_KINDS) return CHAT_TEXT_INVALID;
    if (!has_right_about(kind, about, about_seq)) return CHAT_NO_MESSAGE;
    if (is_account_kind(kind))
        return account_body_read(&account, kind, body) ? CHAT_ACCEPTED : CHAT_TEXT_INVALID;
    return event_kinds[kind].body->check(body);
}

/* Checks a body together with its files. */
static enum chat_rejection check_content(enum event_kind kind, struct slice body,
                                         struct slice files, uint64_t about, uint64_t about_seq)
{
    enum chat_rejection rejection = chat_check_body(kind, body, about, about_seq);
    if (files.len == 0) return rejection;
    if (!file_list_is_lawful(files)) return CHAT_FILES_INVALID;
    if (kind < EVENT_KINDS && event_kinds[kind].body->check_files != NULL) {
        enum chat_rejection of_files = event_kinds[kind].body->check_files(files);
        return of_files == CHAT_ACCEPTED ? rejection : of_files;
    }
    if (kind != EVENT_MESSAGE_SENT) return CHAT_FILES_INVALID;
    return rejection == CHAT_TEXT_EMPTY ? CHAT_ACCEPTED : rejection;
}

static bool is_bot_id(struct slice sender, const struct sender_id *id)
{
    struct sender_id of_bot;
    sender_id_of_bot(&of_bot, sender);
    return sender_id_equal(id, &of_bot);
}

static bool clears_text(enum event_kind kind, struct slice body, struct slice files)
{
    return kind == EVENT_MESSAGE_EDITED && body.len == 0 && files.len == 0;
}

enum chat_rejection chat_check_lawful(const struct command *command)
{
    if (!is_thread_lawful(command->kind, command->thread, command->is_broadcast))
        return CHAT_NO_MESSAGE;
    enum chat_rejection rejection = check_content(command->kind, command->text, command->files,
                                                  command->about, command->about_seq);
    /* about_check allows that only for a message with files. */
    if (rejection == CHAT_TEXT_EMPTY && clears_text(command->kind, command->text, command->files))
        rejection = CHAT_ACCEPTED;
    if (command_begins_stream(command) && is_bot_id(command->sender, &command->sender_id))
        rejection = CHAT_ACCEPTED;
    return rejection == CHAT_ACCEPTED
               ? chat_check_names(command->kind, command->sender, command->room)
               : rejection;
}

bool chat_is_body_lawful(const struct event *event)
{
    if (event->is_erased) return is_erasable(event);
    if (is_streamed(event))
        return event->version >= FORMAT_STREAMS && is_bot_id(event->sender, &event->sender_id);
    enum chat_rejection rejection =
        check_content(event->kind, event->body, event->files, event->about, event->seq);
    if (rejection == CHAT_TEXT_EMPTY && clears_text(event->kind, event->body, event->files))
        return event->version >= FORMAT_TEXTLESS;
    return rejection == CHAT_ACCEPTED;
}

/* Is it written the one way that `normalise` writes it? Ignores invisible characters, which names
 * of data format 1 may have. */
static bool is_normal(struct slice text, bool (*normalise)(struct buf *out, struct slice raw))
{
    LOCAL_BUF(normal, text.len);
    return normalise(&normal, text) && text_looks_same(buf_slice(&normal), text);
}

/* Most names are like this. They are always normal, so the check in Unicode's tables can be
 * skipped. */
static bool is_plain_word(struct slice text)
{
    return ascii_is_word(text, "-_.");
}

/* Data format 2 has words as reactions. Their senders can still take them back. */
static bool adds_reaction(const struct command *command)
{
    return command->kind == EVENT_REACTION_CHANGED && slice_starts(command->text, slice_of("+"));
}

bool chat_applies(enum event_kind kind)
{
    switch ((int)kind) {
    /* apply.c, and the store */
    case EVENT_MESSAGE_SENT:
    case EVENT_SETTINGS_SHARED:
    case EVENT_SETTINGS_NAMED:
    case EVENT_TIME_SET_BACK:
    case EVENT_RESCUE_SKIPPED:
    /* changes.c */
    case EVENT_MESSAGE_EDITED:
    case EVENT_TEXT_APPENDED:
    case EVENT_PIECES_ERASED:
    case EVENT_MESSAGE_REMOVED:
    case EVENT_MESSAGE_PINNED:
    case EVENT_REACTION_CHANGED:
    case EVENT_REACTION_REMOVED:
    case EVENT_VOTE_SET:
    case EVENT_POLL_CLOSED:
    /* room.c */
    case EVENT_ROOM_CREATED:
    case EVENT_ROOM_RENAMED:
    case EVENT_ROOM_DESCRIBED:
    case EVENT_DESCRIPTION_REMOVED:
    case EVENT_SLACK_CHANNEL_SET:
    /* membership.c */
    case EVENT_MEMBERS_ADDED:
    case EVENT_MEMBER_REMOVED:
    case EVENT_MANAGER_SET:
    case EVENT_ROOM_MARKED:
    /* deletions.c */
    case EVENT_MESSAGES_EXPIRED:
    case EVENT_ROOM_RETENTION_SET:
    case EVENT_ROOM_DELETED:
    case EVENT_RETENTION_SET:
    case EVENT_PURGE_BEGAN:
    case EVENT_PURGE_ENDED:
    /* the projections */
    case EVENT_THREAD_FOLLOWED:
    case EVENT_LATER_SET:
    case EVENT_LATER_HELD:
    case EVENT_LATER_DUE: return true;
    default: break;
    }
    for (const struct room_switch *one = room_switches; one->name != NULL; one++)
        if (one->kind == kind) return true;
    return is_account_kind(kind); /* account_rules.c rejects those that it does not know */
}

enum chat_rejection chat_check(const struct chat_limits *limits, const struct command *command)
{
    enum chat_rejection rejection = chat_check_lawful(command);
    if (rejection != CHAT_ACCEPTED) return rejection;
    if (!chat_applies(command->kind)) return CHAT_FORBIDDEN;
    bool is_typed = event_kinds[command->kind].body->typed_as != NULL;
    if (is_typed && text_code_points(command->text) > limits->text_code_points_max)
        return CHAT_TEXT_TOO_LONG;
    struct slice emoji = slice_skip(command->text, 1);
    if (adds_reaction(command) && !text_is_emoji(emoji) && !reaction_is_custom(emoji))
        return CHAT_REACTION_INVALID;
    if (command->sender.len > 0 && !is_plain_word(command->sender) &&
        !is_normal(command->sender, text_name))
        return CHAT_NAME_INVALID;
    if (command->kind == EVENT_NAME_SET && !is_normal(command->text, text_name))
        return CHAT_NAME_INVALID;
    if (is_roomless_kind(command->kind) || room_is_private(command->room)) return CHAT_ACCEPTED;
    if (!is_plain_word(command->room) && !is_normal(command->room, text_room))
        return CHAT_ROOM_INVALID;
    return CHAT_ACCEPTED;
}
