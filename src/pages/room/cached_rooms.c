#include "pages/room/cached_rooms.h"

#include "base/mem.h"
#include "chat/permissions.h"

struct kept_room {
    struct room_id room;
    uint32_t id; /* of the page's copy; 0 = this place is free */
};

struct kept_rooms {
    uint32_t last_id;
    struct kept_room all[KEPT_ROOMS_MAX];
    size_t quoted_count;
    struct room_id quoted[QUOTED_ROOMS_MAX];
};

static void drop(struct channel *channel, struct kept_room *kept, forget_fn forget)
{
    if (kept->id != 0) forget(channel, kept->id);
    kept->id = 0;
}

/* Returns the room's own place, else a free one, else that of the oldest copy. */
static struct kept_room *place_for(struct kept_rooms *kept, const struct room_id *room)
{
    struct kept_room *oldest = &kept->all[0];
    for (size_t i = 0; i < KEPT_ROOMS_MAX; i++) {
        if (id_compare(&kept->all[i].room, room) == 0) return &kept->all[i];
        if (kept->all[i].id < oldest->id) oldest = &kept->all[i];
    }
    return oldest;
}

uint32_t cached_rooms_add(const struct live *live, forget_fn forget)
{
    const struct page_host *host = page_host(live->host);
    struct page_socket *socket = page_socket_of(live->channel);
    if (live->route->room_len == 0) return 0;
    struct slice key = route_room(live->route);
    if (!may_read_room(page_accounts(live->host), &live->session->principal, key)) return 0;
    /* The copy would miss an invalidation that is reported already, but not sent yet. */
    if (host->is_sent == NULL || !host->is_sent(host->owner, key)) return 0;
    struct room_id room = room_id_of(key);
    if (socket->kept == NULL) socket->kept = mem_new(sizeof *socket->kept);
    struct kept_room *place = place_for(socket->kept, &room);
    drop(live->channel, place, forget);
    *place = (struct kept_room){.room = room, .id = ++socket->kept->last_id};
    return place->id;
}

void cached_rooms_check(struct page_socket *socket, const struct invalidations *invalidations,
                        uint64_t before, forget_fn forget)
{
    for (size_t i = 0; socket->kept != NULL && i < KEPT_ROOMS_MAX; i++) {
        struct kept_room *kept = &socket->kept->all[i];
        if (kept->id != 0 && invalidations_concern(invalidations, before, &kept->room))
            drop(&socket->channel, kept, forget);
    }
}

void cached_rooms_add_quoted(struct page_socket *socket, struct slice key)
{
    struct room_id room = room_id_of(key);
    if (socket->kept == NULL) socket->kept = mem_new(sizeof *socket->kept);
    struct kept_rooms *kept = socket->kept;
    for (size_t i = 0; i < kept->quoted_count; i++)
        if (id_compare(&kept->quoted[i], &room) == 0) return;
    if (kept->quoted_count < QUOTED_ROOMS_MAX) kept->quoted[kept->quoted_count++] = room;
}

bool cached_rooms_drop_quoted(struct page_socket *socket, const struct invalidations *invalidations,
                              uint64_t before)
{
    struct kept_rooms *kept = socket->kept;
    if (kept == NULL) return false;
    size_t count = kept->quoted_count;
    kept->quoted_count = 0;
    for (size_t i = 0; i < count; i++)
        if (!invalidations_concern(invalidations, before, &kept->quoted[i]))
            kept->quoted[kept->quoted_count++] = kept->quoted[i];
    return kept->quoted_count < count;
}
