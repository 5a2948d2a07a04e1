#include "cluster/recovery/rescue_file.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/wire.h"
#include "chat/rescue/rescue.h"

enum { VERSION = 1, PATH_SIZE = 512 };
#define BYTES_MAX ((size_t)UINT32_MAX)

/* ---- in memory ---- */

void saved_part_add(struct saved_part *part, struct shared *bytes)
{
    part->events = mem_room(part->events, part->count, &part->size, sizeof(struct shared *));
    part->events[part->count++] = bytes;
}

struct event saved_part_event(const struct saved_part *part, size_t place)
{
    struct event event = {.number = 0};
    (void)event_decode(&event, shared_slice(part->events[place]), NULL); /* it was checked */
    return event;
}

void saved_part_close(struct saved_part *part)
{
    shared_unref_all(part->events, part->count);
    mem_free(part->events);
    *part = (struct saved_part){.count = 0};
}

void leftovers_add(struct leftovers *left, struct leftover leftover)
{
    (void)event_decode(&leftover.event, shared_slice(leftover.bytes), NULL);
    left->all = mem_room(left->all, left->count, &left->size, sizeof *left->all);
    left->all[left->count++] = leftover;
    left->acts = 0;
}

void leftovers_remove(struct leftovers *left, size_t place)
{
    struct leftover *gone = &left->all[place];
    shared_unref(gone->bytes);
    mem_free(gone->why);
    memmove(gone, gone + 1, (--left->count - place) * sizeof *gone);
    left->acts = 0;
}

void leftovers_close(struct leftovers *left)
{
    while (left->count > 0)
        leftovers_remove(left, left->count - 1);
    mem_free(left->all);
    *left = (struct leftovers){.count = 0};
}

static struct saved_part *append_part(struct rescue_file *file, struct saved_part part)
{
    file->parts = mem_room(file->parts, file->parts_count, &file->parts_size, sizeof part);
    file->parts[file->parts_count] = part;
    return &file->parts[file->parts_count++];
}

void rescue_file_drop_oldest(struct rescue_file *file)
{
    saved_part_close(&file->parts[0]);
    memmove(file->parts, file->parts + 1, --file->parts_count * sizeof *file->parts);
}

void rescue_file_close(struct rescue_file *file)
{
    while (file->parts_count > 0)
        rescue_file_drop_oldest(file);
    mem_free(file->parts);
    leftovers_close(&file->left);
    *file = (struct rescue_file){.parts_count = 0};
}

/* ---- adding a part ---- */

static bool has_end_of(const struct saved_part *part, const struct saved_part *other)
{
    struct event end = saved_part_event(other, other->count - 1);
    for (size_t i = part->count; i > 0; i--) {
        struct event event = saved_part_event(part, i - 1);
        if (event.number <= end.number)
            return memcmp(&event.digest, &end.digest, sizeof end.digest) == 0;
    }
    return false;
}

/* The later part counts where both have an event, because it may have erased it. */
static struct saved_part join(const struct saved_part *earlier, const struct saved_part *later)
{
    struct saved_part both = {.fork = earlier->fork < later->fork ? earlier->fork : later->fork,
                              .is_compared = later->is_compared};
    for (size_t i = 0, k = 0; i < earlier->count || k < later->count;) {
        uint64_t one = i < earlier->count ? saved_part_event(earlier, i).number : UINT64_MAX;
        uint64_t other = k < later->count ? saved_part_event(later, k).number : UINT64_MAX;
        saved_part_add(&both, shared_ref(one < other ? earlier->events[i] : later->events[k]));
        i += one <= other;
        k += other <= one;
    }
    return both;
}

bool rescue_file_add(struct rescue_file *file, struct saved_part part)
{
    for (size_t i = 0; i < file->parts_count; i++) {
        struct saved_part *known = &file->parts[i];
        if (!has_end_of(known, &part) && !has_end_of(&part, known)) continue;
        struct saved_part both = join(known, &part);
        bool has_grown = both.count > known->count;
        rescue_scrub(both.events, both.count);
        saved_part_close(known);
        saved_part_close(&part);
        *known = both;
        return has_grown;
    }
    rescue_scrub(part.events, part.count);
    append_part(file, part);
    return true;
}

/* ---- uploaded files ---- */

bool rescue_file_names(const struct rescue_file *file, const struct file_ref *ref)
{
    for (size_t i = 0; i < file->parts_count; i++) {
        const struct saved_part *part = &file->parts[i];
        for (size_t k = 0; k < part->count; k++) {
            if (event_peek_files(shared_slice(part->events[k])).len == 0) continue;
            struct event event = saved_part_event(part, k);
            if (file_list_names(event.files, &event.id, ref)) return true;
        }
    }
    for (size_t i = 0; i < file->left.count; i++) {
        const struct event *event = &file->left.all[i].event;
        if (file_list_names(event->files, &event->id, ref)) return true;
    }
    return false;
}

/* ---- on disk ---- */

static void put_event(struct buf *out, const struct shared *bytes)
{
    wire_put_u32(out, (uint32_t)bytes->len);
    buf_add(out, shared_slice(bytes));
}

/* Returns NULL, and fails the wire, unless there is a valid event. */
static struct shared *get_event(struct wire *wire)
{
    struct event event;
    struct slice bytes = wire_take(wire, wire_get_u32(wire));
    if (!wire->failed && event_decode(&event, bytes, NULL) != 0) wire->failed = true;
    return wire->failed ? NULL : shared_copy(bytes);
}

static void put_part(struct buf *out, const struct saved_part *part)
{
    wire_put_u64(out, part->fork);
    wire_put_u8(out, part->is_compared);
    wire_put_u32(out, (uint32_t)part->count);
    for (size_t i = 0; i < part->count; i++)
        put_event(out, part->events[i]);
}

static void get_part(struct wire *wire, struct rescue_file *file)
{
    struct saved_part *part = append_part(file, (struct saved_part){.fork = wire_get_u64(wire)});
    part->is_compared = wire_get_u8(wire) != 0;
    for (uint32_t count = wire_get_u32(wire); count > 0 && !wire->failed; count--) {
        struct shared *bytes = get_event(wire);
        if (bytes != NULL) saved_part_add(part, bytes);
    }
    if (part->count == 0) wire->failed = true;
}

static void put_leftover(struct buf *out, const struct leftover *leftover)
{
    wire_put_u64(out, leftover->fork);
    buf_append(out, &leftover->room, sizeof leftover->room);
    wire_put_u64(out, leftover->subject);
    wire_put_long_text(out, slice_from(leftover->why));
    put_event(out, leftover->bytes);
}

static void get_leftover(struct wire *wire, struct leftovers *left)
{
    struct leftover leftover = {.fork = wire_get_u64(wire)};
    wire_copy(wire, &leftover.room, sizeof leftover.room);
    leftover.subject = wire_get_u64(wire);
    struct slice why = wire_get_long_text(wire);
    leftover.bytes = get_event(wire);
    if (leftover.bytes == NULL) return;
    leftover.why = mem_string(why.at, why.len);
    leftovers_add(left, leftover);
}

int rescue_file_load(struct rescue_file *file, const char *dir, struct errmsg *errmsg)
{
    LOCAL_BUF(bytes, BYTES_MAX);
    int rv = file_load_checked(dir, "RESCUE", &bytes, errmsg);
    if (rv == ERR_NOT_FOUND || rv == ERR_IO) return rv == ERR_IO ? rv : 0;
    struct wire wire = wire_of(buf_slice(&bytes));
    if (rv != 0 || wire_get_u8(&wire) != VERSION) wire.failed = true;
    for (uint32_t count = wire_get_u32(&wire); count > 0 && !wire.failed; count--)
        get_part(&wire, file);
    for (uint32_t count = wire_get_u32(&wire); count > 0 && !wire.failed; count--)
        get_leftover(&wire, &file->left);
    if (!wire.failed) return 0;
    rescue_file_close(file);
    return errmsg_fail(errmsg, ERR_DATA, "%s/RESCUE is damaged", dir);
}

static int remove_file(const char *dir, struct errmsg *errmsg)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/RESCUE", dir);
    if (unlink(path) != 0 && errno != ENOENT)
        return errmsg_fail(errmsg, ERR_IO, "cannot delete %s: %s", path, strerror(errno));
    return file_sync_directory(dir, errmsg);
}

int rescue_file_save(const struct rescue_file *file, const char *dir, struct errmsg *errmsg)
{
    if (file->parts_count == 0 && file->left.count == 0) return remove_file(dir, errmsg);
    LOCAL_BUF(bytes, BYTES_MAX);
    wire_put_u8(&bytes, VERSION);
    wire_put_u32(&bytes, (uint32_t)file->parts_count);
    for (size_t i = 0; i < file->parts_count; i++)
        put_part(&bytes, &file->parts[i]);
    wire_put_u32(&bytes, (uint32_t)file->left.count);
    for (size_t i = 0; i < file->left.count; i++)
        put_leftover(&bytes, &file->left.all[i]);
    if (bytes.overflowed || bytes.len > BYTES_MAX - sizeof(uint32_t))
        return errmsg_fail(errmsg, ERR_IO, "%s/RESCUE would be too large", dir);
    return file_save_checked(dir, "RESCUE", &bytes, errmsg);
}
