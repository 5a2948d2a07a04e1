#include "chat/accounts/items.h"

#include "base/sorted.h"

static int compare_names(const void *name, const void *item)
{
    return slice_compare(*(const struct slice *)name,
                         slice_from(((const struct item *)item)->name));
}

static int compare_kinds(const void *kind, const void *item)
{
    return *(const int *)kind - (int)((const struct item *)item)->kind;
}

static size_t first_of_kind(const struct account *team, int kind)
{
    return sorted_place(&kind, team->items, team->items_count, sizeof *team->items, compare_kinds);
}

struct items items_in(const struct account *team, enum event_kind kind)
{
    if (team == NULL) return (struct items){.count = 0};
    size_t first = first_of_kind(team, (int)kind);
    return (struct items){team->items + first, first_of_kind(team, (int)kind + 1) - first};
}

static size_t place_of(struct items items, struct slice name)
{
    return sorted_place(&name, items.at, items.count, sizeof *items.at, compare_names);
}

const struct item *items_find(struct items items, struct slice name)
{
    size_t place = place_of(items, name);
    return place < items.count && slice_is(name, items.at[place].name) ? &items.at[place] : NULL;
}

const struct item *items_find_file(struct items items, const struct digest *digest)
{
    for (size_t i = 0; i < items.count; i++)
        if (memcmp(&items.at[i].file, digest, sizeof *digest) == 0) return items.at + i;
    return NULL;
}

bool items_differ(struct items one, struct items other)
{
    if (one.count != other.count) return true;
    for (size_t i = 0; one.at != other.at && i < one.count; i++)
        if (one.at[i].number != other.at[i].number) return true;
    return false;
}

bool item_may_remove(const struct item *item, const struct sender_id *sender, bool is_admin)
{
    return is_admin || sender_id_equal(&item->by, sender);
}

void items_apply(struct account *team, const struct event *event, struct slice name,
                 struct account_erasures *erasures)
{
    struct file_info file;
    if (event->is_erased) return; /* a later event has removed the item */
    struct items items = items_in(team, event->kind);
    size_t place = (size_t)(items.at - team->items) + place_of(items, name);
    struct item *at = &team->items[place];
    if (items_find(items, name) != NULL) {
        erasures->numbers[erasures->count++] = at->number;
        erasures->needs_wipe = true;
        team->items_count--;
        memmove(at, at + 1, (team->items_count - place) * sizeof *at);
    }
    if (!file_list_at(event->files, 0, &file)) return;
    memmove(at + 1, at, (team->items_count - place) * sizeof *at);
    team->items_count++;
    *at = (struct item){
        .number = event->number, .by = event->sender_id, .file = file.digest, .kind = event->kind};
    memcpy(at->name, name.at, name.len);
}
