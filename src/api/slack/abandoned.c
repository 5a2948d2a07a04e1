#include "api/slack/abandoned.h"

#include "api/slack/post.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/messages/streaming.h"
#include "node/chores/chores.h"
#include "node/worker/history.h"
#include "node/worker/submit.h"

enum {
    ROUND_MS = 3000,
    RETRY_MS = 60 * 1000 /* the bot may not be allowed to write for long, as in an archived room */
};

struct closer {
    struct web_thread *thread;
    /* When this node last did not lead, by the wall clock. An app may have been unable to reach the
     * chat until then, so that time does not count against it. */
    int64_t followed_ms;
    struct stream_row next; /* the lowest key that this round has not looked at */
    bool has_failed;        /* in this round */
};

/* Pieces have the time that the nodes agree on, so this node's own clock must not be far ahead. */
static bool may_work(const struct web_thread *thread)
{
    return chores_may_work(thread) &&
           clock_wall_ms() - thread->report->cluster.time_ms < STREAM_IDLE_MS;
}

static bool is_idle_since(int64_t moved_ms)
{
    return clock_wall_ms() - moved_ms >= STREAM_ABANDONED_MS;
}

/* Does the bot still write a later message in that room? */
static bool may_be_continued(const struct web_thread *thread, const struct stream_row *row)
{
    struct tree_range range = tree_range(&thread->projections.tables[TABLE_STREAMS], row, 1);
    for (const struct stream_row *later; (later = tree_next(&range)) != NULL;)
        if (sender_id_equal(&later->bot, &row->bot) && !is_idle_since((int64_t)later->moved_ms))
            return true;
    return false;
}

/* Sets post.room, post.text and the id of the closing edit. Returns false if none is due. */
static bool prepare(struct post *post, const struct stream_row *row, struct command_id *id)
{
    const struct slice cut_off = slice_of(" […]");
    struct message message;
    struct event head;
    struct changes changes;
    LOCAL_BUF(copy, CHANGES_BYTES_MAX);
    if (!history_event(post->thread, &post->bot, row->number, &message)) return false;
    buf_add(&post->room, message.event.room);
    message_drop(&message);
    if (!post_read_changes(post, row->number, &head, &changes, &copy) ||
        !is_abandoned(&head, &changes, clock_wall_ms()))
        return false;
    bool is_full =
        changes.pieces_count >= PIECES_MAX || text_code_points(changes.text) >= post->part_max;
    if (is_full && may_be_continued(post->thread, row)) return false;
    post_add_streamed(post, changes.text);
    if (text_blank(buf_slice(&post->text))) return false;
    /* The pieces fit into the message, but the conversion may lengthen them. */
    if (text_code_points(buf_slice(&post->text)) > post->part_max) {
        buf_reset(&post->text);
        buf_add(&post->text, changes.text);
    }
    if (text_code_points(buf_slice(&post->text)) + text_code_points(cut_off) <= post->part_max)
        buf_add(&post->text, cut_off);
    *id = stream_closing_id(&head);
    return true;
}

static void close_next(struct closer *closer);

static void on_outcome(void *owner, const struct command *command, const struct outcome *outcome)
{
    struct closer *closer = owner;
    (void)command;
    closer->has_failed |= outcome->status != 0 && outcome->rejection != CHAT_NOT_STREAMING;
    close_next(closer);
}

/* Returns true if it has sent a command. */
static bool close_one(struct closer *closer, const struct stream_row *row)
{
    const struct account *account = accounts_find(closer->thread->accounts, &row->bot);
    if (account == NULL || !is_idle_since((int64_t)row->moved_ms)) return false;
    struct principal bot = principal_named(PRINCIPAL_BOT, slice_from(account->login));
    struct submission submission = {.command = {.kind = EVENT_MESSAGE_EDITED, .about = row->number},
                                    .has_id = true,
                                    .on_outcome = on_outcome,
                                    .owner = closer};
    struct post post;
    bot.is_guest = account_is_guest(account);
    post_init_for(&post, closer->thread, &bot);
    bool is_due = prepare(&post, row, &submission.command.id);
    submission.command.room = buf_slice(&post.room);
    submission.command.text = buf_slice(&post.text);
    if (is_due) submit(closer->thread, &bot, NULL, &submission);
    post_close(&post);
    return is_due;
}

static void begin_round(void *owner)
{
    struct closer *closer = owner;
    const struct report *report = closer->thread->report;
    closer->next = (struct stream_row){0};
    closer->has_failed = false;
    if (report == NULL || !report->cluster.is_leader) closer->followed_ms = clock_wall_ms();
    close_next(closer);
}

static void close_next(struct closer *closer)
{
    struct web_thread *thread = closer->thread;
    while (may_work(thread) && is_idle_since(closer->followed_ms)) {
        const struct stream_row *row =
            tree_first(&thread->projections.tables[TABLE_STREAMS], &closer->next, 0);
        if (row == NULL) break;
        closer->next = (struct stream_row){.room = row->room, .number = row->number + 1};
        if (close_one(closer, row)) return;
    }
    if (thread->is_stopping)
        mem_free(closer);
    else
        background_later(thread->background, closer->has_failed ? RETRY_MS : ROUND_MS, begin_round,
                         closer);
}

void abandoned_watch(struct web_thread *thread)
{
    struct closer *closer = mem_new(sizeof *closer);
    *closer = (struct closer){.thread = thread, .followed_ms = clock_wall_ms()};
    background_later(thread->background, ROUND_MS, begin_round, closer);
}
