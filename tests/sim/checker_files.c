#include "checker_files.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include <utlist.h>

#include "bad_events.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/body.h"
#include "cluster/members/change.h"
#include "ledger.h"

enum { TRAILER = 20 }; /* bytes after each piece on disk */

/* ---- what is known ---- */

struct shared *known_file_piece(const struct known_file *file, uint64_t offset)
{
    size_t len = file_piece_len(file->info.size, offset);
    struct shared *piece = shared_new(len);
    piece->len = len;
    for (size_t at = 0; at < len; at += 8) {
        uint64_t word = (file->content + offset + at) * UINT64_C(0x9e3779b97f4a7c15);
        memcpy(piece->bytes + at, &word, len - at < 8 ? len - at : 8);
    }
    return piece;
}

/* It does not allocate in a process, which might end there. */
static bool is_piece(const struct known_file *file, uint64_t offset, struct slice bytes)
{
    struct process *process = process_leave();
    struct shared *piece = known_file_piece(file, offset);
    bool is_same = slice_equal(shared_slice(piece), bytes);
    shared_unref(piece);
    process_return(process);
    return is_same;
}

struct known_file *known_file_new(struct simulation *simulation, uint64_t content, uint64_t size,
                                  int64_t began_ms)
{
    uint8_t random[10];
    struct known_file *file = outside_new(sizeof *file);
    *file = (struct known_file){.content = content, .info = {.size = size, .name = slice_of("f")}};
    for (size_t i = 0; i < sizeof random; i++) /* the last byte chooses one of a few folders */
        random[i] = (uint8_t)draw(&simulation->schedule, i + 1 < sizeof random ? 256 : 6);
    file_id_make(&file->info.id, began_ms, random);
    for (uint64_t i = 0; i < file_pieces(size); i++) {
        struct shared *piece = known_file_piece(file, i * FILE_PIECE);
        file_digest_add(&file->info.digest, shared_slice(piece));
        shared_unref(piece);
    }
    LL_PREPEND(simulation->files, file);
    return file;
}

void known_files_free(struct simulation *simulation)
{
    while (simulation->files != NULL) {
        struct known_file *file = simulation->files;
        simulation->files = file->next;
        mem_free(file);
    }
}

static char *add_hex(char *at, char before, const uint8_t *bytes, size_t len)
{
    *at++ = before;
    for (size_t i = 0; i < len; i++)
        at += snprintf(at, 3, "%02x", bytes[i]);
    return at;
}

void known_file_path(char out[FILE_PATH_SIZE], const struct known_file *file,
                     const struct computer *computer)
{
    const struct file_id *id = &file->info.id;
    char *at = out + snprintf(out, FILE_PATH_SIZE, "%s/files", computer->path);
    at = add_hex(add_hex(at, '/', id->bytes + 15, 1), '/', id->bytes, 16);
    add_hex(add_hex(at, '.', file->info.digest.bytes, 16), '.', file->command.bytes, 16);
}

bool known_file_is_durable(const struct known_file *file, const struct computer *computer)
{
    char path[FILE_PATH_SIZE];
    struct slice rest;
    uint64_t size = file->info.size;
    known_file_path(path, file, computer);
    struct process *process = process_leave(); /* its file errors must not strike the checker */
    bool is_synced = file_disk_synced(&computer->file_disk, path, &rest);
    process_return(process);
    if (!is_synced || rest.len != size + TRAILER * file_pieces(size)) return false;
    for (uint64_t offset = 0; rest.len > 0; offset += FILE_PIECE) {
        size_t len = file_piece_len(size, offset);
        if (!is_piece(file, offset, slice_first(rest, len))) return false;
        rest = slice_skip(rest, len + TRAILER);
    }
    return true;
}

static void complain(const struct computer *computer, const char *error,
                     const struct known_file *file)
{
    char path[FILE_PATH_SIZE];
    struct simulation *simulation = computer->simulation;
    if (simulation->complaint[0] != '\0') return;
    known_file_path(path, file, computer);
    snprintf(simulation->complaint, sizeof simulation->complaint,
             "%s: %s, number %" PRIu64 ", file %s", error, computer->name, file->number,
             strrchr(path, '/') + 1);
    trace(&simulation->schedule, "%s", simulation->complaint);
}

/* ---- while it runs ---- */

/* The rescue gives an old file an id with a new time, and keeps the random part. */
static bool is_same_upload(const struct file_id *one, const struct file_id *other)
{
    enum { RANDOM_AT = 6 };
    return memcmp(one->bytes + RANDOM_AT, other->bytes + RANDOM_AT, sizeof *one - RANDOM_AT) == 0;
}

void check_files_event(struct simulation *simulation, const struct event *event)
{
    struct file_info listed;
    for (struct known_file *file = simulation->files; file != NULL; file = file->next) {
        if (event->kind == EVENT_MESSAGE_REMOVED && event->about == file->number)
            file->is_removed = true;
        if (event_removes_item(event) && slice_is(event->body, file->item)) file->is_removed = true;
        for (struct slice rest = event->files; file_list_next(&rest, &listed);) {
            if (!is_same_upload(&listed.id, &file->info.id)) continue;
            file->info.id = listed.id;
            file->number = event->number;
            file->command = event->id;
            if (is_item_kind(event->kind)) text_copy(file->item, sizeof file->item, event->body);
        }
    }
}

static bool is_needed(const struct known_file *file)
{
    return file->number != 0 && !file->is_removed;
}

static void note_copy(struct known_file *file, const struct computer *computer)
{
    file->kept &= ~(1u << computer->place);
    if (is_needed(file) && known_file_is_durable(file, computer))
        file->kept |= 1u << computer->place;
}

void check_files_note(const struct computer *computer)
{
    for (struct known_file *file = computer->simulation->files; file != NULL; file = file->next)
        note_copy(file, computer);
}

void check_files_kept(const struct computer *computer)
{
    char path[FILE_PATH_SIZE];
    for (struct known_file *file = computer->simulation->files; file != NULL; file = file->next) {
        if (!is_needed(file) || (file->kept & 1u << computer->place) == 0) continue;
        known_file_path(path, file, computer);
        if (access(path, F_OK) != 0) complain(computer, "FILE_DELETED", file);
    }
}

static bool is_at_a_voter(const struct simulation *simulation, const struct known_file *file,
                          const struct computer *except)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        if (computer != except && computer->is_member && known_file_is_durable(file, computer))
            return true;
    }
    return false;
}

void check_files_wiped(const struct computer *computer)
{
    for (struct known_file *file = computer->simulation->files; file != NULL; file = file->next) {
        if (computer->is_clone && !known_file_is_durable(file, computer)) continue;
        file->wiped |= 1u << computer->place;
        /* Its path is unknown until it has an event. */
        bool may_have = file->number == 0 || known_file_is_durable(file, computer);
        if (may_have && !is_at_a_voter(computer->simulation, file, computer))
            file->was_last_wiped = true;
    }
}

/* A copy that people have destroyed counts, unless `is_strict`. */
static bool is_held(struct simulation *simulation, const struct known_file *file, const char *name,
                    bool is_strict)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        if (strcmp(computer->name, name) != 0) continue;
        bool is_wiped = !is_strict && (file->wiped & 1u << i) != 0;
        if (is_wiped || known_file_is_durable(file, computer)) return true;
    }
    return false;
}

void check_files_acknowledged(const struct computer *computer, uint64_t number)
{
    struct simulation *simulation = computer->simulation;
    struct cluster_status status;
    for (struct known_file *file = simulation->files; file != NULL; file = file->next) {
        if (file->number != number || file->is_acknowledged || file->is_removed) continue;
        size_t voters = 0, holders = 0;
        file->is_acknowledged = true;
        for (unsigned i = 0; i < simulation->count; i++)
            note_copy(file, &simulation->computers[i]);
        simulation->file_facts[FILES_ACKNOWLEDGED]++;
        simulation->file_facts[FILES_LARGE] += file->info.size > FILE_PIECE;
        node_status(computer->node, &status);
        for (size_t i = 0; i < status.members_count; i++) {
            const struct member_status *member = &status.members[i];
            voters += member->is_voter;
            holders += member->is_voter && is_held(simulation, file, member->name, false);
        }
        if (2 * holders <= voters) complain(computer, "FILE_NOT_DURABLE", file);
    }
}

/* A leader that wakes from a pause may allow anything, because nobody follows it any more. */
static bool is_deposed(const struct computer *leader)
{
    struct cluster_status own, other;
    node_status(leader->node, &own);
    for (unsigned i = 0; i < leader->simulation->count; i++)
        if (computer_status(&leader->simulation->computers[i], &other) && other.term > own.term)
            return true;
    return false;
}

/* Only its event says that a file is needed. Counts the exception if no voter can read that. */
static bool is_excused(struct simulation *simulation, const struct known_file *file)
{
    struct process *process = process_leave();
    bool is_destroyed = bad_events_is_destroyed(simulation, file->number);
    process_return(process);
    if (is_destroyed) simulation->exceptions[EVENT_DESTROYED] = true;
    return is_destroyed;
}

/* Have people destroyed its last copy? */
static bool has_no_copy(const struct simulation *simulation, const struct known_file *file)
{
    return file->was_last_wiped && !is_at_a_voter(simulation, file, NULL);
}

static void check_change(const struct computer *leader, const struct change_view *view,
                         const struct change_member *changed)
{
    struct simulation *simulation = leader->simulation;
    if (is_deposed(leader)) return;
    for (const struct known_file *file = simulation->files; file != NULL; file = file->next) {
        size_t voters = 0, holders = 0;
        /* A lost file must not block a change. */
        if (!file->is_acknowledged || file->is_removed || has_no_copy(simulation, file)) continue;
        for (size_t i = 0; i < view->members_count; i++) {
            const struct change_member *member = &view->members[i];
            if ((member->role == RAFT_VOTER) == (member == changed)) continue;
            voters++;
            holders += is_held(simulation, file, member->name, member == changed);
        }
        if (2 * holders <= voters && !is_excused(simulation, file)) {
            if (leader->applied < file->number) ledger_blame_leader(simulation);
            complain(leader, "FILE_LEFT_BEHIND", file);
        }
        simulation->file_facts[FILES_IN_CHANGES]++;
    }
}

WRAP(bool, change_allowed, const struct change_view *view, const struct change_request *request,
     const char *asker, struct change_response *response);
bool __wrap_change_allowed(const struct change_view *view, const struct change_request *request,
                           const char *asker, struct change_response *response)
{
    if (!__real_change_allowed(view, request, asker, response)) return false;
    const struct change_member *member = change_find(view, request->name);
    if (request->kind == CHANGE_PROMOTE ||
        (request->kind == CHANGE_REMOVE && member->role == RAFT_VOTER && member->is_healthy))
        check_change((struct computer *)process_now(), view, member);
    return true;
}

void check_files_result(const struct computer *computer, const struct known_file *file,
                        const struct file_request *request)
{
    bool is_right = true;
    if (request->status == 0 && request->task == FILE_READ)
        is_right = is_piece(file, request->offset, shared_slice(request->bytes));
    if (request->status == 0 && request->task == FILE_APPEND &&
        request->file.size == file->info.size)
        is_right = memcmp(&request->file.digest, &file->info.digest, sizeof(struct digest)) == 0;
    /* The clone of a single server knows nobody, and gets neither the event nor its file. */
    bool is_apart = computer->is_clone && computer->files_view.members_count == 1 &&
                    computer->applied < file->number;
    if (request->task == FILE_READ && request->status == ERR_NOT_FOUND && file->is_acknowledged &&
        !file->is_removed && file->wiped == 0 && !is_apart)
        complain(computer, "FILE_LOST", file);
    if (!is_right || request->status == ERR_DATA) complain(computer, "FILE_DIFFERS", file);
}

/* ---- at the end ---- */

struct reading {
    struct file_request request; /* first */
    struct computer *computer;
    const struct known_file *file;
};

static void on_read(struct file_request *request)
{
    struct reading *reading = (struct reading *)request;
    if (request->status != 0) complain(reading->computer, "FILE_LOST", reading->file);
    check_files_result(reading->computer, reading->file, request);
    shared_unref(request->bytes);
    mem_free(reading);
}

static void read_all(void *argument)
{
    struct computer *computer = argument;
    uint64_t destroyed = 0;
    for (const struct known_file *file = computer->simulation->files; file != NULL;
         file = file->next) {
        if (!is_needed(file)) continue;
        if (has_no_copy(computer->simulation, file)) {
            computer->simulation->exceptions[FILE_DESTROYED] = true;
            if (++destroyed > computer->files_status.lost)
                complain(computer, "FILE_LOSS_UNTOLD", file);
            continue;
        }
        if (!known_file_is_durable(file, computer)) complain(computer, "FILE_LOST", file);
        for (uint64_t i = 0; i < file_pieces(file->info.size); i++) {
            struct reading *reading = mem_new(sizeof *reading);
            *reading = (struct reading){.computer = computer, .file = file};
            reading->request =
                (struct file_request){.task = FILE_READ,
                                      .file = file_ref_of(&file->info, &file->command),
                                      .offset = i * FILE_PIECE,
                                      .on_done = on_read};
            computer_request(computer, &reading->request);
        }
    }
}

static void on_path(void *owner, const char *path)
{
    const struct computer *computer = owner;
    struct simulation *simulation = computer->simulation;
    char needed[FILE_PATH_SIZE];
    for (const struct known_file *file = simulation->files; file != NULL; file = file->next) {
        if (!is_needed(file)) continue;
        known_file_path(needed, file, computer);
        if (strcmp(needed, path) == 0) return;
    }
    if (simulation->complaint[0] != '\0') return;
    snprintf(simulation->complaint, sizeof simulation->complaint, "FILE_STAYS: %s, file %s",
             computer->name, strrchr(path, '/') + 1);
}

void check_files_end(struct simulation *simulation)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[i];
        if (!computer->is_member) continue;
        file_disk_each(&computer->file_disk, on_path, computer);
        computer_run(computer, read_all, computer);
    }
    for (const struct known_file *file = simulation->files; file != NULL; file = file->next) {
        simulation->file_facts[FILES_REMOVED] += file->is_removed;
        simulation->file_facts[FILES_UNSENT] += file->number == 0;
    }
}
