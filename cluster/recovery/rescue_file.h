/* The file RESCUE: the lost parts that a node has yet to send, and the events that it could not
 * bring back (node_rescue.h). It exists only while it has any.
 *
 *   RESCUE     version u8 = 1 | parts u32, and each | leftovers u32, and each | CRC-32C u32
 *   part       fork u64 | is compared u8 | events u32, and each
 *   leftover   fork u64 | room's id 16 | subject u64 | why long text | event
 *   event      length u32 | the event as it is stored (chat/event.h)
 *
 * Loading and saving block. Any thread may load the file.
 */
#pragma once
#include "chat/event.h"
#include "store/file_store.h"

struct saved_part {
    uint64_t fork; /* the chat has the lost history at most up to this number */
    /* Until the node has compared them with the chat's, the first events may not be lost. */
    bool is_compared;
    struct shared **events; /* by rising number */
    size_t count, size;
};

struct leftover {
    uint64_t fork;
    struct room_id room; /* the one that it would have gone to */
    uint64_t subject;    /* the chat's message that it would have changed, or 0 */
    char *why;
    struct shared *bytes;
    struct event event; /* points into `bytes` */
    bool is_detail;     /* of another leftover's act; not stored */
};

struct leftovers {
    struct leftover *all;
    size_t count, size;
    size_t acts; /* the leftovers that are no details; 0 after a change, until they are counted */
};

struct rescue_file {          /* begins as zeros */
    struct saved_part *parts; /* oldest first */
    size_t parts_count, parts_size;
    struct leftovers left;
};

/* Takes over the reference. */
void saved_part_add(struct saved_part *part, struct shared *bytes);
struct event saved_part_event(const struct saved_part *part, size_t place);
void saved_part_close(struct saved_part *part);

/* Takes over `why` and `bytes`, and sets `event`. */
void leftovers_add(struct leftovers *left, struct leftover leftover);
void leftovers_remove(struct leftovers *left, size_t place);
void leftovers_close(struct leftovers *left);

/* Fills an empty `file`. Returns 0, also if there is none, ERR_IO, or ERR_DATA if it is damaged. */
int rescue_file_load(struct rescue_file *file, const char *dir, struct errmsg *errmsg);
/* Returns 0 once it is on disk, or ERR_IO. */
int rescue_file_save(const struct rescue_file *file, const char *dir, struct errmsg *errmsg);
void rescue_file_close(struct rescue_file *file);

/* Takes over a part with at least one event. Joins it to one of the same history, and drops the
 * texts that it has removed. Returns false if the file had all its events already. */
bool rescue_file_add(struct rescue_file *file, struct saved_part part);
void rescue_file_drop_oldest(struct rescue_file *file);
/* Does one of its events list this uploaded file? */
bool rescue_file_names(const struct rescue_file *file, const struct file_ref *ref);
