#include "pages/sidebar/sidebar.h"

#include "base/crypto.h"
#include "base/mem.h"
#include "base/text.h"
#include "pages/message/markup.h"
#include "pages/pages.h"
#include "pages/phrase.h"

enum {
    SCRATCH_MAX = 16 * 1024,
    LONG_NAME = 22, /* code points that fit into the sidebar */
    NAMED_MAX = 6   /* names at the top of a room */
};

void side_add_mark(struct buf *out, const struct sender_id *id)
{
    size_t end = out->len + PERSON_MARK;
    buf_add_char(out, (char)('a' + (id->bytes[0] & 0x0f))); /* a class begins with a letter */
    crypto_add_base64url(out, id->bytes + 1, 8);
    buf_truncate(out, end);
}

void sidebar_init(struct sidebar *sidebar, struct slice path, struct slice room, uint8_t language)
{
    *sidebar = (struct sidebar){
        .language = language, .path = path, .room = room, .dot = slice_of("dot down")};
    if (room.len > 0) sidebar_room_name(&sidebar->own, room, path, sidebar->own_mark);
    sidebar->own.current = slice_of("page");
}

void sidebar_close(struct sidebar *sidebar)
{
    mem_free(sidebar->rooms);
    arena_drop(&sidebar->arena);
    lists_unref(sidebar->lists);
}

/* ---- rooms ---- */

/* Lists the most active rooms by name, and the open one also if it is not among them. */
static void make_rooms(struct sidebar *sidebar, const struct lists *lists, size_t rooms_max)
{
    size_t most = lists->rooms_count < rooms_max ? lists->rooms_count : rooms_max, count = 0;
    sidebar->has_rooms = !lists->overview->has_accounts;
    bool lacks_own = sidebar->has_rooms && sidebar->room.len > 0;
    if (most + 1 > sidebar->rooms_size) {
        mem_free(sidebar->rooms);
        sidebar->rooms_size = most + 1;
        sidebar->rooms = mem_new_array(sidebar->rooms_size, sizeof *sidebar->rooms);
    }
    for (size_t i = 0; i < lists->rooms_count; i++) {
        const struct sidebar_room *room = &lists->rooms[lists->by_name[i]];
        int order = lacks_own ? room_names_compare(room->name, sidebar->room) : -1;
        if (order > 0) sidebar->rooms[count++] = sidebar->own;
        if (order == 0 || lists->by_name[i] < most) sidebar->rooms[count++] = *room;
        if (order == 0) sidebar->rooms[count - 1].current = sidebar->own.current;
        lacks_own &= order < 0;
    }
    if (lacks_own) sidebar->rooms[count++] = sidebar->own;
    sidebar->rooms_count = count;
    sidebar->has_more_rooms = sidebar->has_rooms && lists->overview->rooms_total > most;
}

/* ---- people ---- */

/* Is the person also among those before? */
static bool is_listed(const struct people *people, size_t at)
{
    const struct sender_id *id = &people->at[at].sender_id;
    for (size_t i = 0; i < at; i++)
        if (memcmp(&people->at[i].sender_id, id, sizeof *id) == 0) return true;
    return false;
}

static void add_typist(struct sidebar *sidebar, const struct sidebar_person *person,
                       const struct sender_id *id)
{
    if (sidebar->typists_count == TYPISTS_MAX) sidebar->are_many_typing = true;
    if (sidebar->are_many_typing)
        sidebar->typists_count = 0;
    else
        sidebar->typists[sidebar->typists_count++] =
            (struct typist){.name = person->name, .mark = person->mark, .sender_id = *id};
}

bool sidebar_said(struct sidebar *sidebar, const struct sender_id *sender_id)
{
    for (size_t i = 0; i < sidebar->typists_count; i++) {
        if (memcmp(&sidebar->typists[i].sender_id, sender_id, sizeof *sender_id) != 0) continue;
        sidebar->has_said = true;
        sidebar->typists_count--;
        memmove(&sidebar->typists[i], &sidebar->typists[i + 1],
                (sidebar->typists_count - i) * sizeof *sidebar->typists);
        return true;
    }
    return false;
}

static void add_person(struct sidebar *sidebar, const struct overview_person *from,
                       struct buf *scratch)
{
    struct sidebar_person person = {
        .name = arena_keep(&sidebar->arena, slice_make(from->name, from->name_len))};
    side_add_mark(scratch, &from->sender_id);
    person.mark = arena_move(&sidebar->arena, scratch);
    if (from->is_typing) add_typist(sidebar, &person, &from->sender_id);
    sidebar->here++;
    if (sidebar->people_count == PRESENT_MAX) return;
    if (text_code_points(person.name) > LONG_NAME) person.title = person.name;
    /* Translators: beside the name of a person who is writing a message. */
    if (from->is_typing) person.typing = slice_from(tr(sidebar->language, "typing"));
    sidebar->people[sidebar->people_count++] = person;
}

static void make_people(struct sidebar *sidebar, struct buf *scratch)
{
    struct people people = {.count = 0};
    sidebar->people_count = sidebar->here = sidebar->typists_count = 0;
    sidebar->are_many_typing = sidebar->has_said = false;
    sidebar->people = NULL;
    if (sidebar->room.len > 0) people = lists_people(sidebar->lists, sidebar->room);
    if (people.count > 0)
        sidebar->people = arena_take(&sidebar->arena, PRESENT_MAX * sizeof *sidebar->people);
    for (size_t i = 0; i < people.count; i++)
        if (!is_listed(&people, i)) add_person(sidebar, &people.at[i], scratch);
    if (people.count > 0 && people.at->here > sidebar->here) sidebar->here = people.at->here;
    sidebar->has_people = sidebar->here > 0;
}

/* Makes ": Kari, Maja and Ola", or ": Kari, Maja, Ola, Pia, Per, Ida and 3 more". */
static void name_people(struct sidebar *sidebar, struct buf *scratch)
{
    size_t named = 0;
    LOCAL_BUF(list, SCRATCH_MAX);
    for (; named < sidebar->people_count && named < NAMED_MAX; named++) {
        buf_add(&list, phrase_separator(named, sidebar->here, sidebar->language));
        buf_add(&list, sidebar->people[named].name);
    }
    if (named > 0) markup_add(scratch, ": ");
    phrase_add_people(scratch, buf_slice(&list), sidebar->here - named, sidebar->language);
    sidebar->names = arena_move(&sidebar->arena, scratch);
}

/* ---- all ---- */

/* Takes what the lists have ready. The texts point into them. */
static void take(struct sidebar *sidebar, struct lists *lists, size_t rooms_max)
{
    struct lists *before = sidebar->lists;
    sidebar->lists = lists_ref(lists);
    sidebar->overview = lists->overview;
    make_rooms(sidebar, lists, rooms_max);
    sidebar->node = slice_from(lists->overview->self);
    sidebar->origins = slice_from(lists->overview->origins);
    sidebar->dot = lists->dot;
    sidebar->words = lists_words(lists, sidebar->language);
    lists_unref(before);
}

void sidebar_make(struct sidebar *sidebar, struct lists *lists, size_t rooms_max)
{
    LOCAL_BUF(scratch, SCRATCH_MAX);
    arena_drop(&sidebar->arena);
    take(sidebar, lists, rooms_max);
    make_people(sidebar, &scratch);
    name_people(sidebar, &scratch);
    side_add_elsewhere(&scratch, lists->overview, sidebar->path, sidebar->language);
    sidebar->elsewhere.text = arena_move(&sidebar->arena, &scratch);
}

bool sidebar_update(struct sidebar *sidebar, struct lists *lists)
{
    bool is_news = sidebar->has_said || !lists_alike(sidebar->lists, lists, sidebar->room);
    if (is_news)
        sidebar_make(sidebar, lists, SIDEBAR_ROOMS_MAX);
    else
        take(sidebar, lists, SIDEBAR_ROOMS_MAX); /* for the numbers of unread messages */
    return is_news;
}

/* ---- pages that share only the sidebar ---- */

void *side_shared_new(const struct shared_options *options)
{
    struct side_shared *shared = mem_new(sizeof *shared);
    shared->ui_title = options->ui_title;
    sidebar_init(&shared->sidebar, slice_from(options->path), slice_of(""),
                 options->locale.language);
    return shared;
}

void side_shared_free(void *shared)
{
    sidebar_close(shared); /* its first member */
    mem_free(shared);
}

bool side_shared_lists(void *shared, struct lists *lists)
{
    return sidebar_update(&((struct side_shared *)shared)->sidebar, lists);
}
