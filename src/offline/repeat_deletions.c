#include "offline/repeat_deletions.h"

#include <inttypes.h>

#include "base/mem.h"
#include "base/platform.h"
#include "base/text.h"
#include "chat/permissions.h"
#include "chat/rescue/lost_part.h"
#include "offline/progress.h"
#include "store/about.h"
#include "store/read_all.h"
#include "store/sweep.h"

enum { COMMANDS_MAX = 1024 * 1024 }; /* bytes that are printed */

static bool is_single_removal(enum event_kind kind)
{
    return kind == EVENT_MESSAGE_REMOVED || kind == EVENT_DESCRIPTION_REMOVED ||
           kind == EVENT_REACTION_REMOVED;
}

bool repeat_deletions_needs(const struct event *event, uint64_t fork)
{
    if (is_single_removal(event->kind) || event->kind == EVENT_MESSAGE_EDITED)
        return event->about <= fork;
    return event->kind == EVENT_SETTINGS_NAMED ||
           (is_deletion_kind(event->kind) && event->kind != EVENT_MESSAGES_EXPIRED);
}

static struct room_state state_of(const struct chat *chat, struct slice key)
{
    const struct chat_room *room = chat_find_room(chat, key);
    return room_state_read(shared_slice_or_empty(room == NULL ? NULL : room->state));
}

/* Is the later event about a room of the backup or about none, and not repeated yet? */
static bool is_open(const struct repeating *repeating, const struct lost_event *lost)
{
    const struct chat_room *room = chat_find_room(fresh_dir_chat(repeating->dir), lost->event.room);
    bool has_room = lost->birth == 0 && room != NULL && !room->is_deleted;
    return (has_room || is_roomless_kind(lost->event.kind)) &&
           !repeating_has(repeating, &lost->event);
}

static bool is_in_force(const struct repeating *repeating, const struct lost_part *part,
                        const struct lost_event *lost)
{
    return lost_part_ends_with(part, lost) && is_open(repeating, lost);
}

/* ---- removing ---- */

/* Counts it if the chat still had its subject. The operator stands in for a missing sender. */
static int remove_one(struct repeating *repeating, struct command *command, int64_t at_ms,
                      uint64_t *count)
{
    struct principal principal = principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME));
    struct event_reader *reader;
    struct about_text text;
    enum chat_rejection rejection = CHAT_NO_MESSAGE;
    int rv = event_reader_once(&reader, repeating->store, NULL);
    if (rv == 0)
        rv = about_check(reader, fresh_dir_chat(repeating->dir)->accounts, &principal, command,
                         &text, &rejection);
    event_reader_close(reader);
    rv = repeating_check(repeating, rv);
    if (rv != 0 || rejection != CHAT_ACCEPTED) return rv;
    rv = repeating_apply(repeating, command, at_ms, &rejection);
    if (rv == 0 && rejection != CHAT_ACCEPTED) {
        repeating_send_as_operator(command);
        rv = repeating_apply(repeating, command, at_ms, &rejection);
    }
    if (rejection != CHAT_ACCEPTED && rejection != CHAT_REMOVED)
        cli_report(repeating->cli, "restore", 0, "cannot repeat %s for event %" PRIu64 ". %s",
                   event_kinds[command->kind].type.at, command->about,
                   chat_rejection_message(rejection));
    *count += rejection == CHAT_ACCEPTED;
    return rv;
}

static void print_count(struct repeating *repeating, uint64_t count, const char *noun,
                        const char *rest)
{
    char digits[GROUPED_SIZE];
    repeating->removed += count;
    if (count > 0)
        repeating_print(repeating, "remove %s %s%s%s", progress_grouped(digits, count), noun,
                        count == 1 ? "" : "s", rest);
}

/* A purge sends a removal for each message. `purges` has those that began before this one. */
static bool is_part_of_purge(const struct repeating *repeating, const struct targets *purges,
                             const struct event *removal)
{
    struct event_reader *reader;
    struct event subject;
    if (removal->kind == EVENT_REACTION_REMOVED) return false;
    int rv = event_reader_once(&reader, repeating->store, NULL);
    if (rv == 0) rv = event_reader_get(reader, removal->about, &subject, NULL);
    event_reader_close(reader);
    return rv == 0 && targets_last(purges, (struct target){.kind = EVENT_PURGE_BEGAN,
                                                           .who = subject.sender_id}) != 0;
}

static int repeat_removals(struct repeating *repeating, const struct lost_part *part)
{
    struct targets purges = {NULL};
    uint64_t counts[EVENT_KINDS] = {0};
    int rv = 0;
    for (size_t i = 0; i < part->count && rv == 0; i++) {
        const struct event *event = &part->events[i].event;
        if (event->kind == EVENT_PURGE_BEGAN) targets_add(&purges, event, 0);
        if (!is_single_removal(event->kind) || is_part_of_purge(repeating, &purges, event) ||
            repeating_has(repeating, event))
            continue;
        struct command command = repeating_command(event);
        rv = remove_one(repeating, &command, event->at_ms, &counts[event->kind]);
    }
    targets_close(&purges);
    print_count(repeating, counts[EVENT_MESSAGE_REMOVED], "message", "");
    print_count(repeating, counts[EVENT_DESCRIPTION_REMOVED], "description", "");
    print_count(repeating, counts[EVENT_REACTION_REMOVED], "reaction", "");
    return rv;
}

/* Does the sweeper's work now, so that the node never serves those messages. */
static int finish_purges(struct repeating *repeating, int64_t at_ms, uint64_t *count)
{
    struct sweep *sweep = mem_new(sizeof *sweep);
    int rv = 0;
    for (sweep->has_more = true; rv == 0 && sweep->has_more;) {
        struct event_reader *reader;
        rv = repeating_flush(repeating);
        if (rv != 0) break;
        rv = event_reader_once(&reader, repeating->store, NULL);
        if (rv == 0) rv = sweep_purge(sweep, reader);
        event_reader_close(reader);
        rv = repeating_check(repeating, rv);
        for (size_t i = 0; i < sweep->count && rv == 0; i++) {
            const struct sweep_command *next = &sweep->commands[i];
            struct command command = repeating_new_command(next->kind);
            uint64_t ends = 0;
            command.room = slice_from(next->room);
            command.about = next->about;
            command.text = slice_from(next->text);
            rv = remove_one(repeating, &command, at_ms, next->about == 0 ? &ends : count);
            sweep->has_more &= next->about != 0 || ends > 0;
        }
    }
    mem_free(sweep);
    return rv;
}

static int repeat_purges(struct repeating *repeating, const struct lost_part *part)
{
    const struct chat *chat = fresh_dir_chat(repeating->dir);
    uint64_t count = 0;
    int rv = 0;
    for (size_t i = 0; i < part->count && rv == 0; i++) {
        const struct event *event = &part->events[i].event;
        if (event->kind != EVENT_PURGE_BEGAN) continue;
        struct sender_id who = target_of(event, 0).who;
        const struct account *account = accounts_find(chat->accounts, &who);
        if (account == NULL || !account->is_erased ||
            !is_in_force(repeating, part, &part->events[i]))
            continue;
        struct command command = repeating_command(event);
        enum chat_rejection rejection;
        repeating_send_as_operator(&command);
        rv = repeating_apply(repeating, &command, event->at_ms, &rejection);
        if (rv == 0) rv = finish_purges(repeating, event->at_ms, &count);
    }
    print_count(repeating, count, "message", " of erased people");
    return rv;
}

/* ---- retention times ---- */

static bool is_retention(enum event_kind kind)
{
    return kind == EVENT_RETENTION_SET || kind == EVENT_ROOM_RETENTION_SET;
}

/* Under the backup's shorter time, the node would delete at its start what the team has kept. The
 * longest time counts, because the last one may be the mistake that the restore undoes. */
static int repeat_longer_times(struct repeating *repeating, const struct lost_part *part,
                               enum event_kind kind)
{
    const struct chat *chat = fresh_dir_chat(repeating->dir);
    int rv = 0;
    for (size_t i = 0; i < part->count && rv == 0; i++) {
        const struct event *event = &part->events[i].event;
        uint32_t later_s, of_chat = kind == EVENT_RETENTION_SET ? 0 : chat->deletions.retention_s;
        if (event->kind != kind || !retention_read(&later_s, event->body) ||
            !is_open(repeating, &part->events[i]))
            continue;
        later_s = retention_in(later_s, of_chat);
        if (later_s <=
            retention_in(state_of(chat, event->room).retention_s, chat->deletions.retention_s))
            continue;
        struct command command = repeating_command(event);
        enum chat_rejection rejection;
        LOCAL_BUF(line, 1024);
        repeating_send_as_operator(&command);
        rv = repeating_apply(repeating, &command, event->at_ms, &rejection);
        retention_add_words(&line, later_s, 0);
        if (event->room.len > 0) {
            buf_add(&line, slice_of(" in "));
            repeating_add_title(&line, chat, event->room);
        }
        if (rejection == CHAT_ACCEPTED)
            repeating_print(repeating, "keep messages %.*s", (int)line.len, line.at);
    }
    return rv;
}

int repeat_deletions(struct repeating *repeating, bool keeps_messages)
{
    struct lost_part part;
    lost_part_init(&part, repeating->later->events, repeating->later->count);
    int rv = repeating_flush(repeating);
    if (rv == 0) rv = repeat_longer_times(repeating, &part, EVENT_RETENTION_SET);
    if (rv == 0) rv = repeat_longer_times(repeating, &part, EVENT_ROOM_RETENTION_SET);
    if (rv == 0 && !keeps_messages) rv = repeat_removals(repeating, &part);
    if (rv == 0 && !keeps_messages) rv = repeat_purges(repeating, &part);
    lost_part_close(&part);
    return rv != 0 ? rv : repeating_flush(repeating);
}

/* ---- the rest ---- */

static bool has_messages(const struct repeating *repeating, const struct sender_id *sender)
{
    struct event_reader *reader;
    struct tally tally = {.kind = EVENT_PURGE_BEGAN, .sender_id = *sender};
    int rv = event_reader_once(&reader, repeating->store, NULL) == 0 ? ERR_BUSY : ERR_IO;
    while (rv == ERR_BUSY && tally.messages == 0)
        rv = tally_count(&tally, reader, 0);
    event_reader_close(reader);
    return rv != 0 || tally.messages > 0;
}

static void add_purge(struct buf *out, const struct repeating *repeating, const struct event *event)
{
    struct sender_id who = target_of(event, 0).who;
    const struct account *account = accounts_find(fresh_dir_chat(repeating->dir)->accounts, &who);
    if (!has_messages(repeating, &who)) return;
    buf_add(out, slice_of("    livetea purge "));
    if (account != NULL && login_is_valid(slice_from(account->login)))
        buf_add(out, slice_from(account->login));
    else
        buf_add_hex(out, &who, sizeof who);
    buf_add_char(out, '\n');
}

static void add_command(struct buf *out, const struct repeating *repeating,
                        const struct event *event)
{
    const struct chat *chat = fresh_dir_chat(repeating->dir);
    char room[ROOM_MAX + 1];
    bool bins = slice_is(event->body, "yes");
    if (event->kind == EVENT_PURGE_BEGAN) add_purge(out, repeating, event);
    if (is_retention(event->kind)) {
        buf_printf(out, "    livetea retention %.*s%s", (int)event->body.len, event->body.at,
                   event->room.len > 0 ? " --room " : "");
    } else if (event->kind == EVENT_ROOM_DELETED) {
        buf_add(out, slice_of("    livetea delete-room "));
    } else if (event->kind == EVENT_ROOM_BINNED && bins != state_of(chat, event->room).is_binned) {
        buf_printf(out, "    livetea delete-room %s ", bins ? "--bin" : "--undo");
    } else {
        return;
    }
    text_copy(room, sizeof room, catalog_link_name(chat->catalog, event->room));
    buf_printf(out, "%s\n", event->room.len > 0 ? platform_quote(room).text : "");
}

static void add_settings(struct buf *out, struct slice names)
{
    while (names.len > 0) {
        struct slice name = slice_trim(slice_cut(&names, ','));
        if (slice_has_word(buf_slice(out), name)) continue;
        buf_add_char(out, ' ');
        buf_add(out, name);
    }
}

static void add_edit(struct unrepeated *rest, const struct event *edit)
{
    struct target message = {.about = edit->about};
    rest->edited_count += targets_last(&rest->edited, message) == 0;
    targets_set(&rest->edited, message, edit->number);
}

void unrepeated_add(struct unrepeated *rest, const struct repeating *repeating)
{
    struct lost_part part;
    rest->commands.max = rest->settings.max = COMMANDS_MAX;
    lost_part_init(&part, repeating->later->events, repeating->later->count);
    for (size_t i = 0; i < part.count; i++) {
        const struct lost_event *lost = &part.events[i];
        const struct event *event = &lost->event;
        LOCAL_BUF(line, COMMANDS_MAX);
        if (lost->is_void || !is_open(repeating, lost)) continue;
        if (event->kind == EVENT_SETTINGS_NAMED) add_settings(&rest->settings, event->body);
        if (event->kind == EVENT_MESSAGE_EDITED) add_edit(rest, event);
        if (is_deletion_kind(event->kind) && lost_part_ends_with(&part, lost))
            add_command(&line, repeating, event);
        if (line.len > 0 &&
            (rest->commands.len == 0 ||
             memmem(rest->commands.at, rest->commands.len, line.at, line.len) == NULL))
            buf_add(&rest->commands, buf_slice(&line));
    }
    lost_part_close(&part);
}

void unrepeated_print(const struct unrepeated *rest, FILE *out)
{
    char count[GROUPED_SIZE];
    if (rest->commands.len > 0) {
        fputs(
            "The restore does not repeat these. Run those that you still want, after the start:\n",
            out);
        fwrite(rest->commands.at, 1, rest->commands.len, out);
    }
    if (rest->commands.overflowed) fputs("That list is cut off at 1 MiB.\n", out);
    if (rest->settings.len > 0)
        fprintf(out, "Later changes of these shared settings are undone:%.*s\n",
                (int)rest->settings.len, rest->settings.at);
    if (rest->edited_count > 0)
        fprintf(out, "Messages that have their text from before a later edit: %s\n",
                progress_grouped(count, rest->edited_count));
}

void unrepeated_close(struct unrepeated *rest)
{
    buf_close(&rest->commands);
    buf_close(&rest->settings);
    targets_close(&rest->edited);
}
