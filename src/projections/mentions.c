/* The projection of mentions: whom each message mentions.
 *
 * A message mentions those in its list (chat/messages/mentions.h), and the author of the message
 * that it quotes. @all and @here mean nobody in a reply that only a thread shows. A group counts as
 * naming each of its members.
 *
 * Without a list, a row has the name as it was written, because replaced logins and names are
 * erased from the history. inbox.c finds the person. With accounts a name is one word or two, and
 * gets a row for each reading. In an open cluster it is the longest name that somebody has written
 * under.
 */
#include "chat/markup/parts.h"
#include "chat/messages/changes.h"
#include "projections/projections.h"

enum {
    TARGETS_MAX = MENTIONED_MAX + 2,          /* of one message, with a quote and @all */
    OPEN_TARGETS_MAX = OPEN_MENTIONED_MAX + 1 /* of one in an open cluster, with a quote */
};

struct finding { /* the targets of one text */
    const struct projecting *p;
    uint64_t thread;
    size_t count, full_names;
    struct target {
        uint64_t target, longer;
        bool is_by_id, is_answer;
    } all[TARGETS_MAX]; /* without the ids in the event's list */
};

/* ---- reading a text ---- */

static size_t place_of(const struct finding *finding, uint64_t target)
{
    size_t place = 0;
    while (place < finding->count && finding->all[place].target != target)
        place++;
    return place;
}

/* A name that is written twice, with different words after it, is certainly meant. */
static void add_target(struct finding *finding, uint64_t target, uint64_t longer)
{
    size_t place = place_of(finding, target);
    bool is_open = !finding->p->has_accounts && finding->p->event->mentions.len == 0;
    if (place == (is_open ? OPEN_TARGETS_MAX : TARGETS_MAX)) return;
    if (place < finding->count && finding->all[place].longer != longer) longer = 0;
    if (place == finding->count) finding->count++;
    finding->all[place].target = target;
    finding->all[place].longer = longer;
}

static void take_part(void *owner, const struct part *part)
{
    struct finding *finding = owner;
    if (part->kind != PART_PERSON) return;
    struct slice name = part_name(part), text = finding->p->event->body;
    struct slice full = slice_skip(text, (size_t)(name.at - text.at));
    if (name_is_everybody(name)) {
        if (finding->thread == 0) add_target(finding, EVERYBODY, 0);
        return;
    }
    full.len = finding->p->has_accounts ? names_two_words(full) : 0;
    uint64_t longer = full.len > 0 && finding->full_names++ < FULL_NAMES_MAX ? name_hash(full) : 0;
    add_target(finding, name_hash(name), longer);
    if (longer != 0) add_target(finding, longer, 0);
}

static bool is_known_name(const void *names, uint64_t hash)
{
    return tree_find(names, &(struct name_row){hash}) != NULL;
}

static void read_text(struct finding *finding)
{
    const struct projecting *p = finding->p;
    struct names names = {.has_logins = p->has_accounts};
    if (!p->has_accounts) name_set_ask(&names.people, is_known_name, &p->tables[TABLE_NAMES]);
    parts_read(p->event->body, &names, take_part, finding);
}

static void read_list(struct finding *finding, struct slice list)
{
    for (struct mention one; mentions_next(&list, &one);)
        if (one.kind == MENTION_ALL && finding->thread == 0) add_target(finding, EVERYBODY, 0);
}

static void add_answered(struct finding *finding)
{
    size_t place = finding->count;
    add_target(finding, EVERYBODY, 0);
    if (finding->count > place) finding->all[place].is_answer = true;
}

/* Returns the ids of the people whom this mention reaches. */
static struct slice reached_by(const struct finding *finding, const struct mention *mention)
{
    return mention->kind == MENTION_HERE && finding->thread != 0 ? slice_of("") : mention->ids;
}

static bool has_target(const struct finding *finding, uint64_t target)
{
    struct slice list = finding->p->event->mentions;
    for (struct mention one; mentions_next(&list, &one);)
        for (size_t at = 0; at < reached_by(finding, &one).len; at += mention_id_size(&one))
            if (short_id(one.ids.at + at) == target) return true;
    return place_of(finding, target) < finding->count;
}

/* ---- rows ---- */

static struct mention_row key_of(const struct target_row *row)
{
    return (struct mention_row){.target = row->target, .room = row->room, .number = row->number};
}

static void drop(struct projecting *p, struct target_row row)
{
    struct mention_row key = key_of(&row);
    tree_drop(&p->tables[TABLE_MENTIONS], &key);
    tree_drop(&p->tables[TABLE_TARGETS], &row);
    if (p->gone_seq == 0) projecting_note(p, CHANGED_TARGET, row.target);
    if (p->news != NULL) p->news->has_erased = true;
}

static void put(struct projecting *p, const struct event *message, uint64_t thread,
                struct target to)
{
    struct target_row index = {
        .room = p->room.room, .number = message->number, .target = to.target};
    struct mention_row key = key_of(&index), *row = tree_open(&p->tables[TABLE_MENTIONS], &key);
    tree_open(&p->tables[TABLE_TARGETS], &index);
    if (row->since == 0) row->since = p->event->number;
    row->seq = message->seq;
    row->sender = short_id(&message->sender_id);
    row->thread = thread;
    row->longer = to.longer;
    row->is_by_id = to.is_by_id;
    row->is_answer = to.is_answer;
    projecting_note(p, CHANGED_TARGET, to.target);
}

/* Puts the people who are named in the event's list, or else those of its @here. */
static void put_listed(struct projecting *p, const struct event *message,
                       const struct finding *finding, bool is_by_id)
{
    struct slice list = p->event->mentions;
    for (struct mention one; mentions_next(&list, &one);) {
        if (is_by_id == (one.kind == MENTION_HERE)) continue;
        for (size_t at = 0; at < reached_by(finding, &one).len; at += mention_id_size(&one))
            put(p, message, finding->thread,
                (struct target){.target = short_id(one.ids.at + at), .is_by_id = is_by_id});
    }
}

/* Drops the targets of a message, except those in `kept`, which may be NULL. */
static void drop_others(struct projecting *p, uint64_t number, const struct finding *kept)
{
    struct target_row key = {.room = p->room.room, .number = number};
    for (const struct target_row *row;
         (row = tree_first(&p->tables[TABLE_TARGETS], &key, 2)) != NULL;) {
        key = *row;
        if (kept == NULL || !has_target(kept, key.target)) drop(p, key);
        if (++key.target == 0) break;
    }
}

/* For a new message, or for an edit of it. */
static void take_text(struct projecting *p, const struct event *message)
{
    const struct event *event = p->event;
    bool has_sign = event->mentions.len > 0 || names_has_sign(event->body);
    if (is_message(event) && !has_sign && event->about == 0) return;
    struct finding finding = {
        .p = p, .thread = is_shown_in_room(message, p->room.gone_number) ? 0 : message->thread};
    if (message->about != 0) add_target(&finding, short_id(&p->quoted->sender_id), 0);
    read_list(&finding, event->mentions);
    if (has_sign && event->mentions.len == 0) read_text(&finding);
    if (is_streamed(message) && p->room.is_direct && finding.thread == 0) add_answered(&finding);
    drop_others(p, message->number, &finding);
    for (size_t i = 0; i < finding.count; i++)
        put(p, message, finding.thread, finding.all[i]);
    put_listed(p, message, &finding, false);
    put_listed(p, message, &finding, true); /* last, because being named counts for more */
}

/* Replies move into the room when their thread's first message is deleted. */
static void move_out_of_threads(struct projecting *p)
{
    struct tree_range replies =
        tree_range(&p->tables[TABLE_REPLIES], &(struct reply_row){.room = p->room.room}, 1);
    const struct reply_row *reply;
    while ((reply = tree_next(&replies)) != NULL && reply->thread <= p->room.gone_number) {
        struct tree_range targets =
            tree_range(&p->tables[TABLE_TARGETS],
                       &(struct target_row){.room = reply->room, .number = reply->number}, 2);
        for (const struct target_row *row; (row = tree_next(&targets)) != NULL;) {
            struct mention_row key = key_of(row),
                               *mention = tree_open(&p->tables[TABLE_MENTIONS], &key);
            mention->thread = 0;
        }
    }
}

static void cut(struct projecting *p)
{
    const struct target_row key = {.room = p->room.room}, *row;
    while ((row = tree_first(&p->tables[TABLE_TARGETS], &key, 1)) != NULL &&
           row->number <= p->room.gone_number)
        drop(p, *row);
    move_out_of_threads(p);
}

void project_mentions(struct projecting *p)
{
    const struct event *event = p->event;
    if (is_message(event) && !p->has_accounts)
        tree_open(&p->tables[TABLE_NAMES], &(struct name_row){name_hash(event->sender)});
    if (is_message(event) && !event->is_erased) take_text(p, event);
    if (event->kind == EVENT_MESSAGE_EDITED && !event->is_erased) take_text(p, p->about);
    if (changes_is_removal(event)) drop_others(p, event->about, NULL);
    if (p->gone_seq != 0) cut(p);
}
