#include "chat/messages/mentions.h"

#include "base/text.h"
#include "base/wire.h"

enum {
    ID = sizeof(struct sender_id),
    SHORT_HERE = MENTION_GROUP + 1 /* the stored kind of an @here with short ids */
};

void mentions_add(struct buf *list, const struct mention *mention)
{
    wire_put(list, mention->at, 2);
    wire_put(list, mention->len, 2);
    wire_put(list, mention->has_short_ids ? SHORT_HERE : (uint64_t)mention->kind, 1);
    wire_put(list, mention->ids.len / mention_id_size(mention), 2);
    buf_add(list, mention->ids);
}

bool mentions_next(struct slice *rest, struct mention *mention)
{
    if (rest->len == 0) return false;
    struct wire wire = wire_of(*rest);
    mention->at = (size_t)wire_get(&wire, 2);
    mention->len = (size_t)wire_get(&wire, 2);
    uint64_t kind = wire_get(&wire, 1);
    mention->has_short_ids = kind == SHORT_HERE;
    if (mention->has_short_ids) kind = MENTION_HERE;
    mention->ids = wire_take(&wire, mention_id_size(mention) * wire_get(&wire, 2));
    if (wire.failed || kind > MENTION_GROUP) return false;
    mention->kind = (enum mention_kind)kind;
    *rest = wire.rest;
    return true;
}

uint32_t mentions_format(struct slice list)
{
    uint32_t format = FORMAT_MENTIONS;
    for (struct mention one; mentions_next(&list, &one);) {
        if (one.has_short_ids) return FORMAT_CROWDS;
        if (one.kind == MENTION_GROUP) format = FORMAT_GROUPS;
    }
    return format;
}

bool mentions_are_lawful(struct slice list, enum event_kind kind, struct slice text)
{
    size_t end = 0, people = 0, audiences = 0;
    if (list.len == 0 || list.len > MENTION_LIST_MAX) return false;
    if (kind != EVENT_MESSAGE_SENT && kind != EVENT_MESSAGE_EDITED) return false;
    for (struct mention one; mentions_next(&list, &one); end = one.at + one.len) {
        if (one.at <= end || one.len == 0 || one.at + one.len > text.len) return false;
        if (!text_valid(slice_make(text.at + one.at, one.len))) return false;
        if (one.kind == MENTION_PERSON) people++;
        if (one.kind == MENTION_GROUP || (one.kind == MENTION_HERE && audiences++ == 0)) continue;
        if (one.ids.len != (one.kind == MENTION_PERSON ? ID : 0)) return false;
    }
    return list.len == 0 && people <= MENTIONED_MAX;
}
