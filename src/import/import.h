/* State of the steps of `livetea import slack`. import_command.c calls them in this order:
 *
 *   past.c, known.c           read the backup, if there is one, and note what it has from Slack
 *   people.c, people_file.c   read the people, and choose their logins
 *   rooms.c                   reads the rooms, and chooses their names
 *   gather.c                  converts each message, with texts.c and titles.c, into the spool
 *   doubts.c                  refuses a merge that needs a decision
 *   team.c                    adds accounts, rooms and members to the past
 *   replay.c                  writes the messages in the order of their times, with uploads.c.
 *                             Between them, past.c copies the past, with renumber.c
 *   team.c, unread.c          complete the members, archive, deactivate, and set read markers
 *
 * Functions that return int return 0, or an ERR_ code with the reason in `errmsg`. One thread.
 */
#pragma once
#include "chat/chat.h"
#include "import/export.h"
#include "import/past.h"
#include "import/report.h"
#include "import/spool.h"
#include "import/table.h"
#include "offline/data_files.h"
#include "offline/progress.h"

/* A person's status in the export, from the least access to the most. */
enum standing { STANDING_LEFT, STANDING_GUEST, STANDING_MEMBER, STANDING_ADMIN, STANDINGS };

struct person { /* or a bot */
    char slack_id[SLACK_ID_MAX + 1];
    char wanted[NAME_MAX_BYTES + 1];   /* Slack's login, or a bot's name */
    char names[2][NAME_MAX_BYTES + 1]; /* display name and real name; either may be empty */
    char login[LOGIN_MAX + 1];         /* empty until it is chosen */
    char email[EMAIL_MAX + 1];
    char title[4 * TITLE_CODE_POINTS_MAX + 1], zone[ZONE_NAME_MAX]; /* either may be empty */
    char team[SLACK_ID_MAX + 1]; /* their workspace's id; empty if unknown, or in an Enterprise */
    struct sender_id id;
    enum standing standing;
    enum role role;
    uint32_t place; /* in import.people */
    bool is_listed, is_active, is_primary_owner, is_guest_bot;
    bool is_known;                /* the backup has the account */
    bool is_distinct;             /* same_as says that no account of the backup is theirs */
    size_t turn;                  /* of the newest export that lists them */
    int64_t purged_ms;            /* this chat has deleted all that they wrote up to then */
    const struct room *last_room; /* where a bot has last written */
};

struct room {
    char slack_id[SLACK_ID_MAX + 1];
    enum { ROOM_PUBLIC, ROOM_PRIVATE, ROOM_DIRECT } kind;
    char *slack_name, *topic;
    char name[ROOM_TITLE_MAX + 1]; /* a public room's key, or a private room's title */
    char key[ROOM_MAX + 1];        /* empty until it is found or created */
    struct room_id id;
    struct person **members; /* as Slack lists them, each once */
    size_t members_count;
    struct person **bots; /* that have written in a private room */
    size_t bots_count, bots_size;
    struct person **leavers; /* an earlier import has added them, and Slack no longer lists them */
    size_t leavers_count, leavers_size;
    int64_t *pins_us; /* the ts of each pinned message that the room's entry lists; sorted */
    size_t pins_count;
    struct person *creator; /* once it is created: who manages it. NULL = the operator */
    uint32_t place;         /* in import.rooms */
    bool has_member_list, is_archived, is_general, is_announcement;
    bool is_open;         /* the newest export lists it as public, so anybody could join it */
    bool has_typed_topic; /* from `livetea export slack`: our markup, not mrkdwn */
    bool lacks_folder;    /* in the current export, which gives it a name that is not ASCII */
    bool has_messages, has_other_writers;
    bool is_known, is_deleted; /* in the backup */
    bool is_certain; /* its Slack id or a message has shown which room of the backup it is */
    size_t turn;     /* of the newest export that lists it */
    int64_t last_ms; /* the time of its newest message or edit in the exports */
    int64_t gone_ms; /* this chat has deleted its messages up to then */
};

struct turn {             /* one export */
    struct table folders; /* each value is a room's place + 1 */
    size_t end;           /* its items of the spool have a lower `order` */
    bool is_current;      /* it reaches import.imported_ms, so its lists are not out of date */
    int64_t last_ms;      /* the time of its newest item in the spool */
    const struct slack_export *source;
};

/* A fact about the backup is a number. 0 = there is no such fact. */
enum known_fact {
    FACT_CHANNEL,    /* by Slack's id: the number of the last slack_channel_set */
    FACT_DELETED,    /* by a room's key: the number of its last room_deleted */
    FACT_CUT,        /* by a room's key: the time up to which its messages are deleted */
    FACT_IMPORTED,   /* by a room's key: the time of its newest message or edit from Slack */
    FACT_OLD_IMPORT, /* by a room's key: 1 if an import has filled it without a Slack id */
    FACT_WRITTEN,    /* by a room's key: 1 if it has a message that is not from Slack */
    FACT_PURGE,      /* by a sender's id: the number of its last purge_began */
    FACT_BOT,        /* by a bot's id: enum origin */
    FACT_MEMBER,     /* by a room's id and an account's id: enum origin */
    FACTS
};

struct import {
    const struct cli *cli;
    const struct data_options *options;
    struct slack_export *sources; /* all exports, newest first */
    struct slack_export *source;  /* the one whose turn it is */
    struct turn turns[EXPORTS_MAX];
    size_t turn;
    struct report report;
    struct spool spool;
    struct progress progress;
    struct errmsg errmsg;
    int64_t now_ms;

    struct person **people;
    size_t people_count;
    struct table people_by_id; /* each value is a place + 1 */
    struct table suffixes;     /* the last number that a login has needed; ids of bots in use */
    struct accounts *logins;   /* those that are taken; it knows which ones look alike */
    bool lacks_login;          /* texts.c sets it when a text mentions somebody who has none yet */

    struct room **rooms;
    size_t rooms_count;
    struct table rooms_by_id; /* each value is a place + 1 */
    bool is_from_livetea;     /* `livetea export slack` has written one of the exports */

    struct past past;
    struct table facts[FACTS]; /* about the backup: see known.c */
    int64_t imported_ms;       /* the time of the backup's newest message from Slack, or 0 */
    int64_t later_ms; /* the time of the first message after imported_ms that was added, or 0 */

    struct fresh_dir *dir; /* NULL in a dry run */
    struct chat *chat;     /* takes the next event: first past.chat, then that of the new history */
    struct data_files files;
    int64_t at_ms;           /* the time of the next command */
    int64_t ts_us;           /* the ts of the next message */
    uint64_t last_number;    /* of the complete new history */
    int failure;             /* the first error while writing; nothing is written after it */
    struct table copies;     /* how often each file was stored */
    struct table files_seen; /* the ids of the files that are imported or reported */
    struct buf warnings;     /* they are printed after the report */
};

/* ---- known.c ---- */

/* The chat has removed a member that is ORIGIN_REMOVED, and an import one that is ORIGIN_LEFT. */
enum origin { ORIGIN_IMPORT = 1, ORIGIN_CHAT, ORIGIN_REMOVED, ORIGIN_LEFT };

/* Notes the facts of an event of the backup. */
void known_note(struct import *import, const struct event *event);
uint64_t known_fact(const struct import *import, enum known_fact fact, struct slice about);
uint64_t known_member(const struct import *import, const struct room *room,
                      const struct person *person);
/* Makes the person that account of the backup. Returns false if it is NULL. */
bool known_take_account(struct person *person, const struct account *account);
/* Makes it the backup's room with this key. */
void known_take_room(struct import *import, struct room *room, struct slice key);
/* Looks for the room by its Slack id. */
void known_find_room(struct import *import, struct room *room);
/* Sets each export's is_current, and each last_ms. Needs a spool that is not sorted yet. */
void known_date_exports(struct import *import);
/* Has this export added a later message than all earlier imports? Only that proves that its lists
 * are newer than theirs. Call it after replay_messages. */
bool known_is_newer(const struct import *import, size_t turn);
/* Finds the rooms that release 0.3.0 has imported by their messages. Needs a sorted spool. */
int known_match_rooms(struct import *import);

/* ---- doubts.c ---- */

/* Warns of each listed person who is likely an account of the backup, unless same_as decides it.
 * Then it refuses, except in a dry run without --people. */
int doubts_check_people(struct import *import);
/* Only warns of the people who appear in messages alone, because the table cannot name them. */
void doubts_warn_of_unlisted(struct import *import);
/* Refuses to merge into a room that is in the bin. Call it after known_match_rooms. */
int doubts_check_bin(struct import *import);

/* ---- people.c, people_file.c ---- */

/* The file that people_read reads, or NULL if the export has none. */
const struct export_entry *people_list(const struct import *import);
int people_read(struct import *import);
void people_close(struct import *import);
/* Returns NULL if the id is unknown. */
struct person *people_find(const struct import *import, struct slice id);
/* Adds an unknown id as an unlisted person. Returns NULL if it is empty, or there are too many. */
struct person *people_get(struct import *import, struct slice id);
/* The sender of a message, whom the message may name. NULL if there are too many people. */
struct person *people_author(struct import *import, const struct json *message);
/* Gives the person this login, unless it is invalid, reserved, or looks like a taken one. */
bool people_claim(struct import *import, struct person *person, struct slice login);
/* Chooses a login for everybody who has none. */
void people_name_all(struct import *import, bool only_listed);

int people_file_read(struct import *import, const char *path);
/* With a backup, it adds the people that an earlier table lacks. Returns ERR_BUSY if the file
 * exists and stays as it is. */
int people_file_write(struct import *import, const char *path);
/* Begins a warning with the person's login, name and Slack id. */
void people_warn(struct import *import, const struct person *person);
const char *people_full_name(const struct person *person);

/* ---- rooms.c ---- */

/* Is it the name of a file that rooms_read_lists reads? */
bool rooms_is_list(struct slice name);
int rooms_read_lists(struct import *import);
void rooms_name_all(struct import *import);
void rooms_close(struct import *import);
/* Both return NULL if there is no such room. */
struct room *rooms_find(const struct import *import, struct slice id);
struct room *rooms_find_folder(const struct import *import, struct slice folder);
/* Counts and names a room that is left out. */
void room_leave_out(struct import *import, const struct room *room, enum reason reason);
/* Adds the warning "PERSON `what` #ROOM: `why`". */
void room_warn(struct import *import, const struct room *room, const struct person *person,
               const char *what, const char *why);
bool room_has_member(const struct room *room, const struct person *person);
bool room_lists_pin(const struct room *room, int64_t at_us);
void room_note_writer(struct room *room, struct person *writer);

/* ---- texts.c ---- */

/* Appends a message's text in our markup. */
void texts_add_message(struct import *import, struct buf *out, const struct json *message);
void texts_add_mrkdwn(struct import *import, struct buf *out, struct slice mrkdwn);
/* Appends a stranger's words, so that they mention nobody and have no formatting. */
void texts_add_quoted(struct buf *out, struct slice words);
/* Appends the subject and text of a file that is an email. */
void texts_add_email(struct buf *out, const struct json *file);

/* ---- titles.c ---- */

/* Fills `out` with a quoted line for each title of a link or file that `text` lacks. */
void titles_add(struct buf *out, struct slice text, const struct json *message, bool has_files);

/* ---- gather.c, replay.c ---- */

/* A message in the spool (spool.h) has: author's place | flags | thread's ts | edit's ts | quoted
 * ts | id of an old shared file | text | titles | mentions | files | reactions. The last two have,
 * for each
 *
 *   file       reason to skip it, or REASONS | size | id | name, or the line that stands for it
 *   reaction   name | count | people, and the place of each
 */
enum { IS_BROADCAST = 1, IS_TOMBSTONE = 2, IS_FILE_COMMENT = 4, IS_PINNED = 8 };

int gather_messages(struct import *import);
void replay_messages(struct import *import);

/* ---- uploads.c ---- */

/* Does the chat show this file by its name, and not by its title or a mark? */
bool uploads_goes_by_name(const struct json *file);
/* Describes a file of a message for the spool. */
void uploads_describe(struct buf *out, const struct json *file);
/* Stores the described files, and appends them to `list` (chat/files/files.h). For each one that it
 * skips, it appends a line to `text`. */
void uploads_take(struct import *import, const struct spool_item *item, struct slice described,
                  struct buf *list, struct buf *text);
/* Keeps the files for the message with this id, or drops them if it is NULL. */
void uploads_settle(struct import *import, const struct spool_item *item, struct slice list,
                    const struct command_id *message);
/* Reports the described files of a skipped message. `room` is NULL in an unlisted folder. */
void uploads_leave_out(struct import *import, const struct room *room, int64_t at_us,
                       struct slice described);
/* Notes that the backup has the described files, so that they are not reported. */
void uploads_note_seen(struct import *import, struct slice described);
/* Reports the files in the export that no message has referred to. */
int uploads_report_unused(struct import *import);

/* ---- team.c ---- */

void team_begin(struct import *import);
void team_end(struct import *import);

/* ---- renumber.c, unread.c ---- */

/* Corrects the numbers in an event of the past. Its body and its mentions may move into the two
 * empty buffers. */
void renumber_event(struct import *import, struct event *event, struct buf *body,
                    struct buf *mentions);
/* Appends the text, with new numbers in its links to the past. `mentions` may be NULL. */
void renumber_links(struct import *import, struct slice text, struct buf *out,
                    struct buf *mentions);
/* Sets the read markers of the new history. */
int unread_settle(struct import *import);

/* ---- writer.c: each returns whether the chat accepted it. A NULL sender is the operator ---- */

/* Makes the event the next one: sets its number, place and digest. */
bool writer_append(struct import *import, struct event *event);
/* Adds sender, time and salt, and an id unless it is a message. `event` may be NULL. */
bool writer_send(struct import *import, const struct person *sender, struct command *command,
                 struct event *event);
bool writer_in_room(struct import *import, const struct person *sender, const struct room *room,
                    enum event_kind kind, struct slice text);
bool writer_about(struct import *import, const struct person *account, enum event_kind kind,
                  struct slice text);
/* Does nothing if the chat has accounts. */
void writer_enable_accounts(struct import *import);
