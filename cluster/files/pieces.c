/* Asks the other members for pieces, one member after another, and answers their questions.
 *
 *   RPC_PIECE_ASK   file | offset u64
 *   RPC_PIECE       result u8 | if it was found: digest 16, piece
 *
 * The asker sets the pace, so a slow node never makes others queue bytes for it.
 */
#include <utlist.h>

#include "cluster/files/files_state.h"

enum {
    ASKS_PER_PEER_MAX = 4, /* under way; raft's messages share the network with their answers */
    ASK_MAX_MS = 30 * 1000
};

enum { PIECE_FOUND, PIECE_MISSING, PIECE_UNKNOWN };

void pieces_ask(struct files *files, struct ask *ask)
{
    *ask = (struct ask){.file = ask->file, .offset = ask->offset, .first = ask->first};
    DL_APPEND(files->asks, ask);
    files_wake(files);
}

static void end(struct files *files, struct ask *ask, int status)
{
    DL_DELETE(files->asks, ask);
    ask->is_done = true;
    ask->status = status;
    files_wake(files);
}

void pieces_drop(struct files *files, struct ask *ask)
{
    if (!ask->is_done) end(files, ask, ERR_CLOSED);
    shared_unref(ask->piece.bytes);
    ask->piece.bytes = NULL;
}

static bool has_tried(const struct ask *ask, uint64_t id)
{
    for (size_t i = 0; i < ask->tried_count; i++)
        if (ask->tried[i] == id) return true;
    return ask->tried_count == MEMBERS_MAX;
}

/* Returns the member to ask next, or NULL. Then it notes whom it could not ask. */
static const struct files_member *choose(const struct files *files, struct ask *ask)
{
    const struct files_member *chosen = NULL;
    bool is_unsure = files->view.members_count == 0, has_absent = false;
    for (size_t i = 0; i < files->view.members_count; i++) {
        const struct files_member *member = &files->view.members[i];
        if (member->id == files->view.id || has_tried(ask, member->id)) continue;
        if (!member->is_up)
            has_absent = true;
        else if (!files_reach(files, member))
            is_unsure = true;
        else if (chosen == NULL || member->id == ask->first)
            chosen = member;
    }
    if (chosen != NULL) return chosen;
    ask->needs_absent = has_absent && ask->tried_count > 0 && !is_unsure && !ask->is_unsure;
    ask->is_unsure |= is_unsure || has_absent;
    return NULL;
}

static size_t count_asks(const struct files *files, uint64_t peer)
{
    size_t count = 0;
    for (const struct ask *ask = files->asks; ask != NULL; ask = ask->next)
        count += ask->peer == peer;
    return count;
}

static void give_up_peer(struct ask *ask)
{
    ask->peer = 0;
    ask->is_unsure = true;
}

static bool is_up(const struct files *files, uint64_t id)
{
    for (size_t i = 0; i < files->view.members_count; i++)
        if (files->view.members[i].id == id) return files->view.members[i].is_up;
    return false;
}

static void send_ask(struct files *files, struct ask *ask, uint64_t peer, uint64_t now_ms)
{
    ask->tried[ask->tried_count++] = ask->peer = peer;
    ask->id = ++files->last_ask;
    ask->sent_ms = now_ms;
    wire_put_u64(files_frame(files, &ask->file), ask->offset);
    if (rpc_send(files->links, peer, RPC_PIECE_ASK, ask->id, buf_slice(&files->scratch)) != 0)
        give_up_peer(ask);
}

static int why_not_found(struct files *files, const struct ask *ask)
{
    if (ask->is_unsure) return ERR_NO_LEADER;
    return mount_confirm(files) ? ERR_NOT_FOUND : ERR_AWAY;
}

void pieces_step(struct files *files, uint64_t now_ms)
{
    struct ask *ask, *next;
    DL_FOREACH_SAFE(files->asks, ask, next) {
        if (ask->peer != 0 && (now_ms - ask->sent_ms > ASK_MAX_MS || !is_up(files, ask->peer)))
            give_up_peer(ask);
        if (ask->peer != 0) continue;
        const struct files_member *member = choose(files, ask);
        if (member == NULL)
            end(files, ask, why_not_found(files, ask));
        else if (count_asks(files, member->id) < ASKS_PER_PEER_MAX)
            send_ask(files, ask, member->id, now_ms);
    }
}

void pieces_link_changed(struct files *files, uint64_t peer)
{
    for (struct ask *ask = files->asks; ask != NULL; ask = ask->next)
        if (ask->peer == peer) give_up_peer(ask);
    files_wake(files);
}

int pieces_on_ask(struct files *files, const struct rpc_frame *frame)
{
    struct wire wire = wire_of(frame->body);
    struct file_ref file = files_read_ref(&wire);
    uint64_t offset = wire_get_u64(&wire);
    struct file_piece piece = {.bytes = NULL};
    if (wire.failed || offset % FILE_PIECE != 0 || offset > FILE_SIZE_MAX) return ERR_FORMAT;
    int rv = file_store_read(&files->disk, &file, offset, &piece);
    if (rv != 0 && !mount_confirm(files)) rv = ERR_IO;
    uint8_t head[1 + sizeof piece.digest] = {rv == ERR_IO ? PIECE_UNKNOWN : PIECE_MISSING};
    if (rv == 0) head[0] = PIECE_FOUND;
    memcpy(head + 1, &piece.digest, sizeof piece.digest);
    (void)rpc_send_parts(files->links, frame->peer, RPC_PIECE, frame->id,
                         slice_make(head, rv == 0 ? sizeof head : 1),
                         shared_slice_or_empty(piece.bytes));
    shared_unref(piece.bytes);
    return 0;
}

int pieces_on_piece(struct files *files, const struct rpc_frame *frame)
{
    struct wire wire = wire_of(frame->body);
    struct ask *ask = files->asks;
    uint8_t result = wire_get_u8(&wire);
    struct slice digest = wire_take(&wire, result == PIECE_FOUND ? sizeof(struct digest) : 0);
    if (wire.failed) return ERR_FORMAT;
    while (ask != NULL && (ask->peer != frame->peer || ask->id != frame->id))
        ask = ask->next;
    if (ask == NULL) return 0;
    ask->peer = 0;
    if (result == PIECE_UNKNOWN) ask->is_unsure = true;
    if (result == PIECE_FOUND && wire.rest.len == file_piece_len(ask->file.size, ask->offset)) {
        memcpy(&ask->piece.digest, digest.at, digest.len);
        ask->piece.bytes = shared_copy(wire.rest);
        end(files, ask, 0);
    }
    files_wake(files);
    return 0;
}
