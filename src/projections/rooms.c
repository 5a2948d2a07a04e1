/* The projection of rooms: their kind, their end, and how much of them is deleted. */
#include "chat/rooms/membership.h"
#include "chat/rooms/room.h"
#include "projections/projections.h"

static void add_partners(struct projecting *p, struct room_row *room)
{
    struct id_list people;
    if (!id_list_read(&people, p->event->body)) return;
    room->is_direct = people.count > 0;
    for (size_t i = 0; i < people.count; i++)
        tree_open(&p->tables[TABLE_PARTNERS],
                  &(struct partner_row){room->room, short_id(&people.ids[i])});
}

static void cut(struct projecting *p, struct room_row *room)
{
    const struct event *last = p->event->about != 0 ? p->about : p->event;
    if (last->number <= room->gone_number) return;
    room->gone_number = last->number;
    p->gone_seq = last->seq;
}

void project_room(struct projecting *p)
{
    const struct event *event = p->event;
    struct room_id id = room_id_of(event->room);
    struct room_row key = {.room = short_id(&id)};
    struct room_row *room = tree_open(&p->tables[TABLE_ROOMS], &key);
    room->id = id;
    room->is_private = room_is_private(event->room);
    if (is_message(event)) room->seq = event->seq;
    if (event->kind == EVENT_ROOM_CREATED) add_partners(p, room);
    if (is_cut_kind(event->kind)) cut(p, room);
    p->room = *room;
    if (p->gone_seq != 0) projecting_note(p, CHANGED_ROOM, 0);
}

const struct room_row *projections_room(const struct projections *projections, uint64_t room)
{
    return tree_find(&projections->tables[TABLE_ROOMS], &(struct room_row){.room = room});
}
