#include "cluster/upgrade/node_migrate.h"

#include "chat/accounts/all_accounts.h"
#include "chat/permissions.h"
#include "cluster/node_state.h"
#include "cluster/upgrade/formats.h"

enum { FIRST_HEARTBEAT_MS = 4000 }; /* for a founder to report the formats that it reads */

/* ---- the bots of format 2 ---- */

static_assert(2 * BOTS_MAX <= BATCH_COMMANDS_MAX, "the conversion is one entry, so it is atomic");

/* Adds a command of this kind with `body`, and empties that. */
static void add_command(struct buf *batch, struct command command, enum event_kind kind,
                        struct buf *body)
{
    command.kind = kind;
    command.text = buf_slice(body);
    crypto_random(command.id.bytes, sizeof command.id.bytes);
    crypto_random(command.salt.bytes, sizeof command.salt.bytes);
    bool fits = batch_add(batch, &command);
    assert(fits);
    buf_reset(body);
}

void migrate_bots(const struct chat *chat, int64_t at_ms, struct buf *out)
{
    size_t count = accounts_count(chat->listed_accounts);
    struct command command = {.sender = slice_of(OPERATOR_NAME),
                              .unseen_up_to = chat->number,
                              .at_ms = at_ms,
                              .salt.is_set = true,
                              .format = chat->format};
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    sender_id_of_api(&command.sender_id, command.sender);
    for (size_t i = 0; i < count; i++) {
        const struct account *bot = accounts_at(chat->listed_accounts, i);
        command.account = bot->id;
        account_body_add(&body, EVENT_ACCOUNT_CREATED,
                         &(struct account_body){.role = ROLE_BOT,
                                                .created_ms = bot->created_ms,
                                                .text = slice_from(bot->login)});
        add_command(out, command, EVENT_ACCOUNT_CREATED, &body);
        buf_add_hex(&body, bot->credentials[0].digest, SHA256_SIZE);
        add_command(out, command, EVENT_TOKEN_SET, &body);
    }
    batch_finish(out, (uint32_t)(2 * count));
}

/* ---- the switch ---- */

static bool awaits_first_heartbeat(const struct node *node, uint64_t now_ms)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!other->is_known && now_ms - other->heard_ms < FIRST_HEARTBEAT_MS) return true;
    }
    return false;
}

/* Returns the format that the cluster should use at least, or 0 while it waits for a member. */
static uint32_t due_format(const struct node *node, uint64_t now_ms)
{
    const struct chat *chat = node->options.chat;
    struct change_view view;
    const char *oldest;
    node_view(node, &view);
    uint32_t common = formats_common(&view, node->id, &node->progress.peers, &oldest);
    if (chat->number > 0 || chat_has_bot_list(chat))
        return common >= DATA_FORMAT_OLDEST ? DATA_FORMAT_OLDEST : 0;
    if (common >= DATA_FORMAT_OLDEST) return common;
    /* An empty chat has no way back to protect, so a founder that has died must not stop it. */
    return awaits_first_heartbeat(node, now_ms) ? 0 : DATA_FORMAT_OLDEST;
}

/* A step that fails is still due, and is appended again. */
static void ignore_result(struct node *node, bool is_committed)
{
    (void)node;
    (void)is_committed;
}

void node_migrate(struct node *node, uint64_t now_ms)
{
    const struct chat *chat = node->options.chat;
    uint32_t in_use = node->options.dir->format;
    if (!node_is_migrating(node) && (chat->number > 0 || in_use == DATA_FORMAT_NEWEST)) return;
    if (node->guard.has_gap || !guard_takes_commands(&node->guard)) return;
    if (node->in_flight[ENTRY_CHANGE] != NULL || node_begins_log(node)) return;
    uint32_t due = due_format(node, now_ms);
    if (due > in_use) {
        char entry[FORMAT_SWITCH_SIZE];
        format_switch_encode(entry, due);
        (void)node_append_change(node, slice_make(entry, sizeof entry), ignore_result);
    } else if (in_use >= DATA_FORMAT_OLDEST && chat_has_bot_list(chat)) {
        LOCAL_BUF(batch, BATCH_BYTES_MAX);
        migrate_bots(chat, node_message_time(node, now_ms), &batch);
        (void)node_append_change(node, buf_slice(&batch), ignore_result);
    }
}
