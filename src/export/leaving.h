/* `livetea export slack`: turns a backup into a folder in the layout of Slack's exports.
 *
 * The backup is read once, so it may come through a pipe. Its messages and their changes wait in a
 * spool, and memory has only a small row for each event. One thread.
 */
#pragma once
#include "import/spool.h"
#include "import/table.h"
#include "offline/backup_reader.h"
#include "offline/data_files.h"
#include "slack/objects.h"

extern const struct cli_command export_any_command;

struct leaving {
    const char *dir;
    bool takes_private;           /* their events are kept */
    bool has_choice;              /* --room names the rooms */
    const char *login;            /* of --person, or NULL */
    const struct account *person; /* who has that login, once the backup is read */
    struct table chosen;          /* with either option: the keys of the rooms */
    struct table others;   /* with a choice: all names except the present ones of those rooms */
    struct buf candidates; /* lines that follow the error about an unclear --room */
    struct backup_reader backup;
    struct chat chat;
    struct data_files files;
    struct progress progress;
    int failure; /* the first error; later steps do nothing */
    struct errmsg errmsg;

    struct spool spool;       /* has an item for each message, whose time is the start of its day */
    struct leaving_row *rows; /* by number */
    size_t rows_size;
    struct table rooms, descriptions; /* a room -> its first event, and its last description */
    struct table purges, reactors;    /* a sender -> their last purge, and their last reaction */
    struct table saved;               /* a message's number -> the person's last later_set */
    struct table followed;            /* the same for a thread and their last thread_followed */
    struct table last_read;           /* a room -> the last message before the person's marker */

    struct slack_writer writer;
    struct table names;             /* a folded name in `dir` -> the value of its room in `rooms` */
    struct table listed;            /* the ids of the users and uploads that are written */
    struct leaving_member *members; /* of all rooms, sorted by room */
    size_t members_count;
    FILE *users, *upload, *reactions, *saved_list, *threads;
    struct buf made; /* the paths that it has created in `dir`, each between zero bytes */
    bool has_made_dir;
    uint64_t allowed; /* bytes until the next check of the disk's reserve */
    size_t users_count, rooms_count, private_count, binned_count, messages_count, sent_count;
};

static inline struct slice sender_key(const struct sender_id *id)
{
    return slice_make(id, sizeof *id);
}

/* Is it an export of one person's data, and this somebody else? */
static inline bool subject_excludes(const struct leaving *leaving, const struct sender_id *id)
{
    return leaving->person != NULL && !sender_id_equal(id, &leaving->person->id);
}

/* ---- chosen.c ---- */

/* Finds the rooms of each --room, after the backup is read. Returns 0 or ERR_NOT_FOUND. */
int chosen_find(struct leaving *leaving, const struct args *args);
/* Is there neither --room nor --person? */
static inline bool chosen_is_whole_chat(const struct leaving *leaving)
{
    return !leaving->has_choice && leaving->login == NULL;
}
bool chosen_is_in_bin(const struct leaving *leaving, struct slice key);
/* Does the export have the room with this key? */
bool chosen_has(const struct leaving *leaving, struct slice key);

/* ---- subject.c ---- */

/* Finds the person and their rooms, after the backup is read. Returns 0 or an error. */
int subject_find(struct leaving *leaving);
/* A room may have got another name since the person lost it. True in any other export. */
bool subject_knows_room(const struct leaving *leaving, struct slice key);
/* Adds to an open profile what else the chat knows of the person. */
void subject_add_record(struct leaving *leaving);
/* Has the person saved this message? `due_ms` is then the time of its reminder, or 0. */
bool subject_has_saved(struct leaving *leaving, uint64_t number, uint64_t *due_ms);
/* These open an object for threads.json, saved.json or reactions.json. It names the message, but
 * has nothing of its content. */
void subject_begin_about(const struct slack_writer *writer, const struct room_card *card,
                         const struct event *message);
void subject_begin_saved(const struct slack_writer *writer, const struct room_card *card,
                         const struct event *message, uint64_t due_ms);
void subject_begin_reaction(const struct slack_writer *writer, const struct room_card *card,
                            const struct event *message, struct slice emoji);

/* ---- choices.c ---- */

/* Adds the person's choices about notifications, and their sections, to an open profile. */
void choices_add_to_record(struct buf *out, const struct account *person);
/* Adds to an open room how the person has marked it, and how far they have read it. */
void choices_add_to_room(struct leaving *leaving, const struct room_card *card);
/* The position of the person's read marker without its generation, or 0 if they have none. */
uint64_t choices_read_until(const struct leaving *leaving, struct room_key marker);
/* Has the person read this message's thread, or chosen whether to follow it? */
bool choices_have_thread(const struct leaving *leaving, uint64_t thread);
/* These add to an open object for threads.json or scheduled.json. */
void choices_add_thread(struct leaving *leaving, uint64_t thread);
void choices_add_schedule(struct leaving *leaving, const struct scheduled *schedule);

/* ---- messages.c ---- */

/* Takes the events of the backup. */
int leaving_take(void *owner, const struct event *event, struct shared *bytes);
/* Reads an event, if it was kept. Its slices are valid until the next of these calls. */
bool leaving_load(struct leaving *leaving, uint64_t number, struct event *event);
/* The same for a message, unless it has expired or its room was deleted. */
bool leaving_read(void *owner, uint64_t number, struct event *message);
/* Fills an empty `value` (chat/messages/changes.h). Returns false for a removed message without
 * replies. */
bool leaving_changes(struct leaving *leaving, const struct event *message, struct buf *value);
/* Counts a thread's replies before the event `end`, also those that were removed. */
uint64_t leaving_count_replies(struct leaving *leaving, uint64_t thread, uint64_t end);
bool leaving_is_purged(const struct leaving *leaving, const struct event *event);

/* ---- layout.c ---- */

void layout_write(struct leaving *leaving);

/* ---- folder.c ---- */

void folder_begin(struct leaving *leaving);
/* Returns false after an error or a signal. */
bool folder_goes_on(struct leaving *leaving);
/* Creates a file, and the folders in its path. Returns NULL after an error. */
FILE *folder_create(struct leaving *leaving, const char *path);
void folder_write(struct leaving *leaving, FILE *file, struct slice bytes);
void folder_close(struct leaving *leaving, FILE *file);
void folder_remove(const struct leaving *leaving, const char *path);
/* Completes the export, or after an error deletes it. */
void folder_end(struct leaving *leaving);
