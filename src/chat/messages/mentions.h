/* The list of a text's mentions: whom each name after an "@" meant when the text was written.
 *
 * A message or an edit has such a list from data format 4 on, if the cluster has accounts and the
 * text has a name. markup/people.h makes and shows it. For each name, in the order of the text:
 *
 *   offset of the name in the text u16 | its length u16 | kind u8 | ids u16, 16 bytes each
 *
 * From FORMAT_CROWDS on, @here is stored with the kind 5 and short ids: the first 8 bytes of each
 * id, by which the projections know a person anyway.
 *
 * Numbers are little-endian. Pure.
 */
#pragma once
#include "base/buf.h"
#include "chat/ids.h"
#include "chat/kinds.h"

enum {
    MENTION_LIST_MAX = 65535, /* bytes */
    MENTION_HEAD = 7,         /* bytes before a mention's ids */
    GROUPS_MAX = 20,          /* that one text mentions */
    GROUPED_MAX = 800,        /* ids of all those groups */
    MENTIONED_MAX = 400,      /* names in one text */
    OPEN_MENTIONED_MAX = 32,  /* the same in an open cluster, where anybody can write */
    MENTION_SHORT_ID = 8      /* bytes */
};

enum mention_kind {
    MENTION_NOBODY,
    MENTION_PERSON, /* has one id */
    MENTION_ALL,
    MENTION_HERE, /* the first one in a text has the ids of the active members */
    MENTION_GROUP /* the first one with its name has the ids of a room's members */
};

struct mention {
    size_t at, len; /* bytes of the name, without its "@" */
    enum mention_kind kind;
    struct slice ids;   /* struct sender_id each, unless they are short */
    bool has_short_ids; /* only a MENTION_HERE can have them */
};

static inline size_t mention_id_size(const struct mention *mention)
{
    return mention->has_short_ids ? MENTION_SHORT_ID : sizeof(struct sender_id);
}

struct wording { /* a text, with all that is needed to show its mentions */
    struct slice text, mentions;
    uint64_t number;         /* of the event with this text; later names do not count */
    bool has_no_audience;    /* @all and @here mean nobody, as in a thread */
    struct sender_id writer; /* names are looked up only among the people whom they see */
    uint8_t language;        /* of the reader, for "@Former member" */
};

void mentions_add(struct buf *list, const struct mention *mention);
/* Removes the first mention from `rest`. Returns false at the end, or if the list is damaged. */
bool mentions_next(struct slice *rest, struct mention *mention);
/* The first data format that has such a list. */
uint32_t mentions_format(struct slice list);
/* Can an event of this kind and text have this list, which is not empty? The rules never change. */
bool mentions_are_lawful(struct slice list, enum event_kind kind, struct slice text);
