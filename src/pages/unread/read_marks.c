#include "pages/unread/read_marks.h"

#include <stdlib.h>

#include "base/mem.h"
#include "chat/messages/read_marker.h"

struct read_mark {
    struct room_key marker;
    uint64_t first, last;
};

void read_marks_add(struct buf *plan, struct room_key marker, uint64_t first, uint64_t last)
{
    struct read_mark mark = {marker, first, last};
    buf_append(plan, &mark, sizeof mark);
}

static int by_marker(const void *left, const void *right)
{
    const struct read_mark *a = left, *b = right;
    return memcmp(&a->marker, &b->marker, sizeof a->marker);
}

void read_marks_apply(struct read_marks *undo, const struct live *live, struct buf *plan)
{
    struct read_mark *all = (void *)plan->at;
    size_t count = plan->len / sizeof *all, kept = 1;
    if (count == 0) return; /* a second click keeps the Undo of the first */
    qsort(all, count, sizeof *all, by_marker);
    for (size_t i = 1; i < count; i++) {
        if (by_marker(&all[kept - 1], &all[i]) != 0) all[kept++] = all[i];
        if (all[i].first < all[kept - 1].first) all[kept - 1].first = all[i].first;
        if (all[i].last > all[kept - 1].last) all[kept - 1].last = all[i].last;
    }
    for (size_t i = 0; i < kept; i++)
        reader_mark_read(live, &all[i].marker, all[i].last);
    read_marks_close(undo);
    *undo = (struct read_marks){mem_copy(all, kept * sizeof *all), kept};
}

void read_marks_undo(struct read_marks *undo, const struct live *live)
{
    for (size_t i = 0; i < undo->count; i++)
        reader_go_back(live, &undo->all[i].marker, undo->all[i].first);
    read_marks_close(undo);
}

void read_marks_close(struct read_marks *undo)
{
    mem_free(undo->all);
    *undo = (struct read_marks){.count = 0};
}

/* ---- mentions that edits have added ---- */

struct unread_edits { /* of one room */
    const struct inbox_reader *reader;
    struct edit_choice choice;
    struct buf *chosen;  /* their event numbers */
    uint64_t first_kept; /* the first one that stays unread, or else the next event */
};

static void sort_edit(void *owner, const struct inbox_item *item)
{
    struct unread_edits *edits = owner;
    if (!inbox_is_edit_unread(edits->reader, item)) return;
    if (edits->choice.is_chosen(edits->choice.owner, item))
        buf_append(edits->chosen, &item->since, sizeof item->since);
    else if (item->since < edits->first_kept)
        edits->first_kept = item->since;
}

/* The room's marker goes as far as it can, because the marker of a single edit may be evicted. */
void read_marks_add_edits(struct buf *plan, const struct live *live, struct edit_choice choice)
{
    struct inbox_reader reader = reader_inbox(live);
    const struct room_row *row = projections_room(reader.projections, choice.room);
    if (row == NULL) return;
    LOCAL_BUF(chosen, INBOX_ARRAY_MAX);
    struct unread_edits edits = {&reader, choice, &chosen, reader.projections->number + 1};
    inbox_each(&reader, choice.room, INBOX_MENTIONS | INBOX_REPLIES | INBOX_MUTED, sort_edit,
               &edits);
    struct room_key shared = marker_of_edits(room_key_of_id(&row->id));
    const uint64_t *all = (const void *)chosen.at;
    for (size_t i = 0; i < chosen.len / sizeof *all; i++) {
        if (all[i] < edits.first_kept)
            read_marks_add(plan, shared, all[i], edits.first_kept - 1);
        else
            read_marks_add(plan, marker_of_edit(all[i]), all[i], all[i]);
    }
}

void read_marks_read_edits(const struct live *live, struct edit_choice choice)
{
    struct read_marks undo = {.count = 0};
    LOCAL_BUF(plan, INBOX_ARRAY_MAX);
    read_marks_add_edits(&plan, live, choice);
    read_marks_apply(&undo, live, &plan);
    read_marks_close(&undo);
}

static bool is_in_room(const void *owner, const struct inbox_item *item)
{
    (void)owner;
    return item->thread == 0;
}

struct edit_choice edits_in_room(uint64_t room)
{
    return (struct edit_choice){.room = room, .is_chosen = is_in_room};
}
