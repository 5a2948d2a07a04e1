#include "cluster/raft/log_replay.h"

#include "cluster/raft/log_check.h"
#include "cluster/upgrade/formats.h"
#include "store/event_store.h"

uint64_t log_replay_start(const struct log_check_found *log, const struct event_meta *meta)
{
    bool is_covered = log->has_snapshot && log->manifest.number <= meta->number;
    return is_covered && log->manifest.index > meta->index ? log->manifest.index : meta->index;
}

static void apply_command(void *owner, const struct command *command)
{
    struct log_replay *replay = owner;
    struct event event = {.number = 0};
    if (chat_apply(replay->chat, command, replay->index, &event) != CHAT_APPLIED) return;
    struct shared *bytes = event_encode(&event);
    chat_remember(replay->chat, &event, bytes);
    replay->on_event(replay->owner, &event, bytes);
}

/* Like fsm_apply, treats an invalid entry as one without commands. */
static int apply_entry(void *owner, uint64_t index, struct slice bytes)
{
    struct log_replay *replay = owner;
    struct manifest base;
    int rv = formats_check_entry(index, bytes, replay->errmsg);
    if (rv != 0) return rv;
    if (manifest_decode(&base, bytes, NULL) == 0 && base.number > replay->chat->number)
        return errmsg_fail(replay->errmsg, ERR_CLOSED, "its Raft log continues from other events");
    replay->index = index;
    (void)batch_read(bytes, apply_command, replay, NULL);
    return 0;
}

int log_replay(struct log_replay *replay, const char *raft_dir)
{
    uint64_t last;
    int rv = log_check_entries(raft_dir, replay->index, apply_entry, replay, &last, replay->errmsg);
    if (rv == 0) replay->index = last;
    return rv;
}
