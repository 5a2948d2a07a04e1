/* New lists of rooms, people and nodes for the rooms that a web thread shows. */
#include "node/worker/rooms_internal.h"
#include "pages/pages.h"

enum {
    LISTS_TOPICS = 32, /* topics that get new lists in one step: some ms */
    LISTS_ROOMS = 2000 /* rooms that one step looks at */
};

/* Sends the newest lists to the room's readers. Returns the number of topics with something new. */
static size_t list_room(struct rooms *rooms, struct room *room)
{
    struct zone_topic *topic;
    size_t news = 0;
    rooms_sweep_topics(&room->topics, room_shared_free);
    if (room->topics == NULL) bodies_close(&room->bodies);
    DL_FOREACH(room->topics, topic) {
        if (!room_shared_lists(topic->topic.shared, rooms->lists)) continue;
        room_shared_fresh(topic->topic.shared); /* so that no message is sent again */
        rooms_broadcast(rooms, &topic->topic);
        room_shared_settle(topic->topic.shared);
        news++;
    }
    return news;
}

/* Lists first the rooms whose people have changed, because people watch who is typing. `some` and
 * `others` are the newest lists and the ones before, in any order. */
static size_t list_moved(struct rooms *rooms, const struct lists *some, const struct lists *others)
{
    const struct overview *overview = some->overview;
    size_t news = 0, at = 0;
    while (at < overview->people_count && news < LISTS_TOPICS) {
        const struct overview_person *first = &overview->people[at];
        struct slice name = slice_make(first->room, first->room_len);
        struct room *room = rooms_find(rooms, name);
        if (room != NULL && !lists_people_alike(some, others, name)) news += list_room(rooms, room);
        at += lists_people(some, name).count;
    }
    return news;
}

void rooms_overview(struct rooms *rooms, struct shared *overview)
{
    struct zone_topic *topic;
    struct lists *before = rooms->lists;
    rooms->lists = lists_new(overview);
    rooms_sweep_topics(&rooms->home, home_shared_free);
    rooms_sweep_topics(&rooms->cluster, cluster_shared_free);
    DL_FOREACH(rooms->home, topic) {
        home_shared_lists(topic->topic.shared, rooms->lists);
        rooms_broadcast(rooms, &topic->topic);
    }
    DL_FOREACH(rooms->cluster, topic) {
        cluster_shared_lists(topic->topic.shared, rooms->lists);
        rooms_broadcast(rooms, &topic->topic);
    }
    rooms_flush(rooms); /* first, because a broadcast also sends the stream */
    if (before != NULL) {
        list_moved(rooms, rooms->lists, before);
        list_moved(rooms, before, rooms->lists);
    }
    lists_unref(before);
    if (rooms->to_list == NULL)
        rooms->to_list = rooms->rooms;
    else
        rooms->lists_again = true;
}

bool rooms_list_some(struct rooms *rooms)
{
    size_t news = 0;
    rooms_flush(rooms);
    for (int i = 0; i < LISTS_ROOMS && news < LISTS_TOPICS && rooms->to_list != NULL; i++) {
        struct room *room = rooms->to_list;
        rooms->to_list = room->hh.next;
        news += list_room(rooms, room);
    }
    if (rooms->to_list != NULL) return false;
    if (rooms->lists_again) rooms->to_list = rooms->rooms;
    rooms->lists_again = false;
    return true;
}

bool rooms_is_listing(const struct rooms *rooms)
{
    return rooms->to_list != NULL;
}
