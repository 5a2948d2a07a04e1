#include "pages/sidebar/lists.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#include "base/hash_table.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/rooms/room.h"
#include "pages/message/markup.h"
#include "pages/when.h"

enum { SCRATCH_MAX = 16 * 1024 };
static_assert(LIST_ROOMS_MAX <= UINT8_MAX + 1, "by_name has a byte for each room");

/* ---- rooms ---- */

void side_add_path(struct buf *out, struct slice room)
{
    buf_add_char(out, '/');
    text_escape_url(out, room);
}

void sidebar_room_name(struct sidebar_room *room, struct slice name, struct slice path, char *mark)
{
    room->name = name;
    room->path = path;
    room->key = room_key_of(name);
    int len = snprintf(mark, ROOM_MARK + 1, "r-%08" PRIx64, hash_fnv1a(name) >> 32);
    room->mark = slice_make(mark, (size_t)len);
}

int room_names_compare(struct slice a, struct slice b)
{
    size_t len = a.len < b.len ? a.len : b.len;
    int order = len > 0 && text_is_ascii(a) && text_is_ascii(b) ? strncasecmp(a.at, b.at, len) : 0;
    if (order != 0) return order;
    LOCAL_BUF(left, ROOM_FOLDED_MAX);
    LOCAL_BUF(right, ROOM_FOLDED_MAX);
    text_fold_typed(&left, a);
    text_fold_typed(&right, b);
    order = slice_compare(buf_slice(&left), buf_slice(&right));
    return order != 0 ? order : slice_compare(a, b);
}

static void make_rooms(struct lists *lists, struct buf *scratch)
{
    const struct overview *overview = lists->overview;
    lists->rooms_count = overview->has_accounts ? 0 : overview->rooms_count;
    for (size_t i = 0; i < lists->rooms_count; i++) {
        const struct overview_room *from = &overview->rooms[i];
        struct slice name = slice_make(from->name, from->name_len);
        side_add_path(scratch, name);
        sidebar_room_name(&lists->rooms[i], name, arena_move(&lists->arena, scratch),
                          arena_take(&lists->arena, ROOM_MARK + 1));
        lists->rooms[i].messages = from->messages;
        lists->rooms[i].last_number = from->last_number;
        lists->rooms[i].listed = from;
        size_t place = i;
        for (; place > 0 &&
               room_names_compare(lists->rooms[lists->by_name[place - 1]].name, name) > 0;
             place--)
            lists->by_name[place] = lists->by_name[place - 1];
        lists->by_name[place] = (uint8_t)i;
    }
}

/* ---- people ---- */

static struct slice room_of(const struct overview_person *person)
{
    return slice_make(person->room, person->room_len);
}

/* Returns the slot of this room, or the free one where it belongs. */
static size_t people_slot(const struct lists *lists, struct slice room)
{
    size_t slot = hash_fnv1a(room) % LISTS_PEOPLE_SLOTS;
    while (lists->people[slot] != 0 &&
           !slice_equal(room_of(&lists->overview->people[lists->people[slot] - 1]), room))
        slot = (slot + 1) % LISTS_PEOPLE_SLOTS;
    return slot;
}

/* The people of a room are next to each other in an overview. */
static void index_people(struct lists *lists)
{
    const struct overview *overview = lists->overview;
    for (size_t i = 0; i < overview->people_count; i++) {
        struct slice room = room_of(&overview->people[i]);
        if (i > 0 && slice_equal(room_of(&overview->people[i - 1]), room)) continue;
        lists->people[people_slot(lists, room)] = (uint16_t)(i + 1);
    }
}

struct people lists_people(const struct lists *lists, struct slice room)
{
    const struct overview *overview = lists->overview;
    size_t first = lists->people[people_slot(lists, room)];
    if (first == 0) return (struct people){.count = 0};
    size_t end = first--;
    while (end < overview->people_count && slice_equal(room_of(&overview->people[end]), room))
        end++;
    return (struct people){.at = &overview->people[first], .count = end - first};
}

/* ---- nodes ---- */

/* A page on HTTPS must not lead people to plain HTTP. */
static bool may_offer(struct slice url, struct slice own)
{
    if (slice_starts(url, slice_of("https://"))) return true;
    return slice_starts(url, slice_of("http://")) && !slice_starts(own, slice_of("https://"));
}

void side_add_elsewhere(struct buf *out, const struct overview *overview, struct slice path,
                        uint8_t language)
{
    if (overview->availability == MIGRATING) return; /* all members migrate together */
    struct slice own = slice_of("");
    LOCAL_BUF(links, out->max);
    for (size_t i = 0; i < overview->nodes_count; i++) {
        if (overview->nodes[i].is_self) own = slice_from(overview->nodes[i].http);
    }
    for (size_t i = 0; i < overview->nodes_count; i++) {
        const struct member_status *node = &overview->nodes[i];
        struct slice url = slice_from(node->http);
        bool serves =
            node->state != MEMBER_AWAY && node->state != MEMBER_CATCHING_UP && !node->is_copy;
        /* Nodes behind a proxy share one address. */
        if (node->is_self || !serves || !may_offer(url, own) || slice_equal(url, own)) continue;
        if (links.len > 0) markup_add(&links, trc(language, "between names", " or "));
        markup_add(&links, "<a href=\"");
        buf_add_html(&links, url);
        buf_add_html(&links, path);
        markup_add(&links, "\">");
        buf_add_html(&links, slice_from(node->name));
        markup_add(&links, "</a>");
    }
    if (links.len == 0) return;
    buf_add_char(out, ' ');
    /* Translators: %s is a list of links to other servers, such as "tea-1 or tea-3". */
    words_html(out, tr(language, "Or go on at %s."), WORD_MARKUP(buf_slice(&links)));
}

static void add_reading_only(struct buf *out, const struct overview *overview, uint8_t language)
{
    if (overview->health < HEALTH_CUT_OFF) return;
    unsigned needed = overview->voters / 2 + 1, up = overview->voters_up;
    if (up >= needed || overview->unreached_leader[0] != '\0') {
        /* The diagnosis is the cluster page's, and exists only in English. */
        markup_add(out, language == LANGUAGE_ENGLISH
                            ? overview->summary
                            : tr(language, "This node cannot store messages at the moment."));
        return;
    }
    unsigned away = overview->voters - up, missing = needed - up;
    buf_printf(
        out,
        /* Translators: a node is one of the chat's servers. The first number decides the form. */
        trn(language, "%u of %u nodes is away, but it takes %u to store a message.",
            "%u of %u nodes are away, but it takes %u to store a message.", away),
        away, overview->voters, needed);
    buf_add_char(out, ' ');
    words_text(out,
               /* Translators: the number of nodes. Every form may use %s. */
               trn(language, "You can send again when one is back.",
                   "You can send again when %s are back.", missing),
               WORD_NUMBER(missing));
}

/* Explains why this node lacks the newest messages or counts, and how much is missing. */
static void add_lagging(struct buf *out, const struct overview *overview, uint8_t language)
{
    LOCAL_BUF(count, SCRATCH_MAX);
    LOCAL_BUF(goal, SCRATCH_MAX);
    if (overview->is_disk_full && overview->health != HEALTH_NO_MAJORITY) {
        markup_add(out, tr(language, "The disk of this node is full. New messages appear here when "
                                     "it has room again; other nodes show them now."));
    } else if (overview->goal != 0) {
        when_add_count(&count, overview->number, language);
        when_add_count(&goal, overview->goal, language);
        words_text(out,
                   trn(language,
                       /* Translators: the second number decides the form. */
                       "This node is catching up: %1$s of %2$s message. New messages appear when "
                       "it has them.",
                       "This node is catching up: %1$s of %2$s messages. New messages appear when "
                       "it has them.",
                       overview->goal),
                   WORD_TEXT(buf_slice(&count)), WORD_TEXT(buf_slice(&goal)));
    } else if (overview->behind > 0 && overview->leader[0] != '\0') {
        when_add_count(&count, overview->behind, language);
        words_text(out,
                   trn(language, "This node is catching up: %s message to go.",
                       "This node is catching up: %s messages to go.", overview->behind),
                   WORD_TEXT(buf_slice(&count)));
    } else if (overview->counted > 0) {
        buf_printf(out,
                   tr(language, "This node is still counting unread messages: %u %% done. Until "
                                "then, badges and mentions may be missing."),
                   (unsigned)(100 * overview->counted / overview->number));
    }
}

struct node_words lists_words(struct lists *lists, uint8_t language)
{
    const struct overview *overview = lists->overview;
    struct node_words *words = &lists->words[language];
    if (words->nodes_up.len > 0) return *words;
    LOCAL_BUF(text, SCRATCH_MAX);
    /* Translators: how many of the chat's servers run. The second number decides the form. */
    buf_printf(&text, trn(language, "%u of %u node", "%u of %u nodes", overview->voters),
               overview->voters_up, overview->voters);
    words->nodes_up = arena_move(&lists->arena, &text);
    if (overview->unreached_leader[0] != '\0')
        /* Translators: a tooltip. The leader is the node that coordinates the others. */
        markup_add(&text, tr(language, "leader out of reach"));
    else if (overview->leader[0] == '\0')
        markup_add(&text, tr(language, "no leader"));
    else
        buf_printf(&text, tr(language, "leader is %s"), overview->leader);
    words->leader = arena_move(&lists->arena, &text);
    add_reading_only(&text, overview, language);
    words->reading_only = arena_move(&lists->arena, &text);
    add_lagging(&text, overview, language);
    words->lagging = arena_move(&lists->arena, &text);
    return *words;
}

static struct slice dot_of(enum health health)
{
    if (health == HEALTH_OK) return slice_of("dot");
    return health >= HEALTH_CUT_OFF ? slice_of("dot down") : slice_of("dot warn");
}

/* ---- all ---- */

static void add_hash(struct lists *lists, struct slice text)
{
    lists->hash = (lists->hash ^ hash_fnv1a(text)) * UINT64_C(0x9e3779b97f4a7c15);
}

static void make_hash(struct lists *lists, struct buf *scratch)
{
    const struct overview *overview = lists->overview;
    /* cppcheck-suppress knownConditionTrueFalse; make_rooms has counted them */
    for (size_t i = 0; i < lists->rooms_count; i++)
        if (lists->by_name[i] < SIDEBAR_ROOMS_MAX)
            add_hash(lists, lists->rooms[lists->by_name[i]].name);
    add_hash(lists, overview->has_accounts ? slice_of("accounts") : slice_of(""));
    add_hash(lists, overview->rooms_total > SIDEBAR_ROOMS_MAX ? slice_of("more") : slice_of(""));
    add_hash(lists, slice_from(overview->self));
    add_hash(lists, slice_from(overview->origins));
    add_hash(lists, lists->dot);
    struct node_words words = lists_words(lists, LANGUAGE_ENGLISH);
    add_hash(lists, words.nodes_up);
    add_hash(lists, words.leader);
    add_hash(lists, words.reading_only);
    add_hash(lists, words.lagging);
    side_add_elsewhere(scratch, overview, slice_of("/"), LANGUAGE_ENGLISH);
    add_hash(lists, buf_slice(scratch));
}

struct lists *lists_new(struct shared *overview)
{
    struct lists *lists = mem_new(sizeof *lists);
    lists->references = 1;
    lists->bytes = shared_ref(overview);
    lists->overview = overview_of(overview);
    LOCAL_BUF(scratch, SCRATCH_MAX);
    make_rooms(lists, &scratch);
    index_people(lists);
    lists->dot = dot_of(lists->overview->health);
    make_hash(lists, &scratch);
    return lists;
}

struct lists *lists_ref(struct lists *lists)
{
    lists->references++;
    return lists;
}

void lists_unref(struct lists *lists)
{
    if (lists == NULL || --lists->references > 0) return;
    arena_drop(&lists->arena);
    shared_unref(lists->bytes);
    mem_free(lists);
}

bool lists_people_alike(const struct lists *some, const struct lists *others, struct slice room)
{
    struct people a = lists_people(some, room), b = lists_people(others, room);
    return a.count == b.count && (a.count == 0 || memcmp(a.at, b.at, a.count * sizeof *a.at) == 0);
}

bool lists_alike(const struct lists *before, const struct lists *now, struct slice room)
{
    return before != NULL && before->hash == now->hash && lists_people_alike(before, now, room);
}
