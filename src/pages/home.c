/* The home page: the form for the reader's name, the list of rooms, and the form to open one.
 *
 * The list begins with the rooms that were unread when the page opened. They keep their places
 * while it stays open, so that no row moves just before a tap.
 */
#include <stdio.h>
#include <stdlib.h>

#include "actions/address.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/files/file_names.h"
#include "chat/rooms/room.h"
#include "pages/message/forwards.h"
#include "pages/message/markup.h"
#include "pages/pages.h"
#include "pages/paging.h"
#include "pages/people/directory.h"
#include "pages/people/picture.h"
#include "pages/phrase.h"
#include "pages/sidebar/sidebar.h"
#include "pages/unread/read_marks.h"
#include "pages/visitor.h"
#include "pages/when.h"

enum { WORDS_MAX = 128, UNREAD_MAX = 100 };

/* ---- model ---- */

struct home_room {
    struct slice id; /* "home/lobby": the sidebar has the path as its id */
    struct slice key, name, path, first_path, mark, here;
    struct html when;
    struct slice sender, last; /* the last message; or no sender, and the description */
    struct html face;
    const char *sign, *kind, *label; /* only with accounts: see struct my_room */
};

struct home_section {
    struct slice name, fold; /* see struct my_section */
    struct home_room *rooms;
    size_t rooms_count;
};

struct home_shared {
    struct sidebar sidebar;
    struct sidebar all; /* with more rooms: for the list, and for its unread counts */
    struct slice ui_title;
    struct slice only_newest; /* the sentence below an incomplete list */
    struct locale locale;
    struct home_room *rooms; /* in all.arena */
    size_t rooms_count;
};

enum name_check { ROOM_IDLE, ROOM_INVALID };

struct home_model {
    struct visitor visitor;
    uint64_t unread[UNREAD_MAX]; /* short ids of the rooms under "Unread", in their order */
    size_t unread_count;
    uint8_t room_state;
    uint8_t rejection; /* enum chat_rejection, if ROOM_INVALID */
};

static void *home_shared_new(const struct shared_options *options)
{
    struct home_shared *shared = mem_new(sizeof *shared);
    shared->ui_title = options->ui_title;
    shared->locale = options->locale;
    sidebar_init(&shared->sidebar, slice_of("/"), slice_of(""), options->locale.language);
    sidebar_init(&shared->all, slice_of("/"), slice_of(""), options->locale.language);
    return shared;
}

static void home_shared_free(void *shared_at)
{
    struct home_shared *shared = shared_at;
    sidebar_close(&shared->sidebar);
    sidebar_close(&shared->all);
    mem_free(shared);
}

static struct slice id_of(struct slice path, struct arena *arena)
{
    char *id = arena_take(arena, sizeof "home" + path.len);
    snprintf(id, sizeof "home" + path.len, "home%.*s", (int)path.len, path.at);
    return slice_from(id);
}

static void make_room(struct home_shared *shared, struct home_room *room,
                      const struct sidebar_room *sidebar_room, struct buf *scratch)
{
    const struct overview_room *from = sidebar_room->listed;
    *room = (struct home_room){.key = sidebar_room->name,
                               .name = sidebar_room->name,
                               .path = sidebar_room->path,
                               .mark = sidebar_room->mark,
                               .sign = "sign hash",
                               .kind = ""};
    room->id = id_of(room->path, &shared->all.arena);
    when_add_html(scratch, WHEN_SHORT, from->last_at_ms, shared->sidebar.overview->made_at_ms,
                  shared->locale);
    room->when.text = arena_move(&shared->all.arena, scratch);
    room->sender = slice_make(from->sender, from->sender_len);
    uint8_t language = shared->locale.language;
    struct slice preview = slice_make(from->preview, from->preview_len);
    if (from->last_is_forward)
        forwards_add_preview(scratch, preview, language);
    else
        file_names_add_first(scratch, preview, from->more_files, language);
    if (from->last_is_removed) markup_add(scratch, tr(language, "This message was removed."));
    room->last = arena_move(&shared->all.arena, scratch);
    if (from->here > 0) {
        /* Translators: the number of people who have a room open. */
        buf_printf(scratch, trn(language, "%u here", "%u here", from->here), from->here);
        room->here = arena_move(&shared->all.arena, scratch);
    }
}

static bool home_shared_lists(void *shared_at, struct lists *lists)
{
    struct home_shared *shared = shared_at;
    sidebar_update(&shared->sidebar, lists);
    sidebar_make(&shared->all, lists, LIST_ROOMS_MAX);
    LOCAL_BUF(scratch, PREVIEW_MAX);
    shared->rooms_count = shared->all.rooms_count;
    const char *sentence =
        trn(shared->locale.language,
            "This is the %s room with the newest messages. Open an older one by its name.",
            "These are the %s rooms with the newest messages. Open an older one by its name.",
            shared->rooms_count);
    shared->only_newest = phrase_counted(&shared->all.arena, sentence, shared->rooms_count);
    shared->rooms =
        arena_take(&shared->all.arena, (shared->rooms_count + 1) * sizeof *shared->rooms);
    for (size_t i = 0; i < shared->rooms_count; i++) {
        make_room(shared, &shared->rooms[i], &shared->all.rooms[i], &scratch);
    }
    return true;
}

/* ---- update ---- */

struct candidate {
    uint64_t room, last_number;
    int urgency; /* 2 = a direct conversation, 1 = a room with mentions, 0 = any other */
};

static int by_urgency(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    if (a->urgency != b->urgency) return b->urgency - a->urgency;
    return (a->last_number < b->last_number) - (a->last_number > b->last_number);
}

static void add_if_unread(struct buf *out, const struct inbox_reader *reader, uint64_t room,
                          uint64_t last_number)
{
    struct unread unread = inbox_count(reader, room);
    if (unread.messages + unread.mentions == 0) return;
    bool is_direct = projections_room(reader->projections, room)->is_direct != 0;
    struct candidate candidate = {room, last_number, is_direct ? 2 : unread.mentions > 0};
    buf_append(out, &candidate, sizeof candidate);
}

/* Returns NULL if the room is deleted or archived, or if the reader may not read it. */
static const struct room_card *card_of(const struct live *live, uint64_t room)
{
    const struct room_row *row = projections_room(page_host(live->host)->projections, room);
    const struct room_card *card =
        row == NULL ? NULL : catalog_find_id(page_catalog(live->host), &row->id);
    if (card == NULL || card->state.is_archived) return NULL;
    return may_read_room(page_accounts(live->host), &live->session->principal, card->key) ? card
                                                                                          : NULL;
}

static void choose_unread(struct home_model *model, const struct live *live,
                          const struct sidebar *all)
{
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(own, INBOX_ARRAY_MAX);
    LOCAL_BUF(found, INBOX_ARRAY_MAX);
    if (reader.account != NULL) inbox_rooms(&own, &reader);
    const uint64_t *rooms = (const void *)own.at;
    for (size_t i = 0; i < own.len / sizeof *rooms; i++) {
        const struct room_card *card = card_of(live, rooms[i]);
        if (card != NULL) add_if_unread(&found, &reader, rooms[i], card->last_number);
    }
    for (size_t i = 0; all->has_rooms && i < all->rooms_count; i++)
        add_if_unread(&found, &reader, short_id(&all->rooms[i].key), all->rooms[i].last_number);
    struct candidate *candidates = (void *)found.at;
    size_t count = found.len / sizeof *candidates;
    if (count > 1) qsort(candidates, count, sizeof *candidates, by_urgency);
    for (size_t i = 0; i < count && i < UNREAD_MAX; i++)
        model->unread[model->unread_count++] = candidates[i].room;
}

/* Returns the room's place under "Unread", or UNREAD_MAX if it has none. */
static size_t unread_place(const struct home_model *model, uint64_t room)
{
    for (size_t i = 0; i < model->unread_count; i++)
        if (model->unread[i] == room) return i;
    return UNREAD_MAX;
}

static void home_mount(struct live *live, void *page)
{
    struct home_model *model = page;
    const struct home_shared *shared = live->topic->shared;
    visitor_mount(&model->visitor, live, &shared->sidebar);
    if (live->route->pages_before == 0) choose_unread(model, live, &shared->all);
    int hint = page_hint(live);
    if (hint > CHAT_ACCEPTED && hint != CHAT_NAME_INVALID) {
        model->room_state = ROOM_INVALID;
        model->rejection = (uint8_t)hint;
    }
}

/* With accounts, a name that no room has leads to the list of people, or to that of rooms, where it
 * can be created. So does a name that several rooms have. */
static void find_room(struct live *live, const struct account *account, struct slice typed)
{
    bool is_ambiguous;
    const struct room_card *card =
        catalog_find_typed(page_catalog(live->host), account, typed, &is_ambiguous);
    if (card != NULL && !is_ambiguous) {
        live_navigate(live, card->path);
        return;
    }
    LOCAL_BUF(path, HTTP_LINE_MAX);
    bool is_person =
        !is_ambiguous && directory_has_person(page_accounts(live->host), account, typed);
    buf_add(&path, is_person ? slice_of("/-/people?q=") : slice_of("/-/rooms?q="));
    text_escape_url(&path, text_beginning(typed, ROOM_TITLE_MAX));
    live_redirect(live, buf_slice(&path));
}

static void open_room(struct live *live, struct home_model *model, const struct params *params)
{
    LOCAL_BUF(room, ROOM_MAX);
    LOCAL_BUF(path, 3 * ROOM_MAX + 1);
    struct slice typed = params_get(params, "room");
    if (room_name_add(&room, typed)) {
        side_add_path(&path, buf_slice(&room));
        model->room_state = ROOM_IDLE;
        live_navigate(live, buf_slice(&path));
    } else {
        model->room_state = ROOM_INVALID;
        model->rejection = room_name_is_reserved(typed) ? CHAT_ROOM_RESERVED : CHAT_ROOM_INVALID;
    }
}

static void on_open_room(struct live_event *event)
{
    const struct account *account = page_account(event->live);
    if (account != NULL)
        find_room(event->live, account, params_get(event->params, "room"));
    else
        open_room(event->live, event->page, event->params);
}

static void on_read_room(struct live_event *event)
{
    const struct live *live = event->live;
    struct slice key = params_get(event->params, "room");
    if (!room_key_lawful(key) ||
        !may_read_room(page_accounts(live->host), &live->session->principal, key))
        return;
    struct room_key room = room_key_of(key);
    if (unread_place(event->page, short_id(&room)) == UNREAD_MAX) return;
    const struct projections *projections = page_host(live->host)->projections;
    const struct room_row *row = projections_room(projections, short_id(&room));
    if (row != NULL) reader_mark_read(live, &room, row->seq);
    read_marks_read_edits(live, edits_in_room(short_id(&room)));
}

static void on_decline_address(struct live_event *event)
{
    page_act(event, &(struct action_request){.action = &action_decline_address});
}

static const struct page_event events[] = {
    {"decline_email", .handle = on_decline_address},
    {"read_room", .handle = on_read_room},
    {"set_name", .handle = visitor_set_name},
    {"open_room", .handle = on_open_room},
    {0},
};

/* ---- view ---- */

struct home_page {
    struct visitor_view v;
    struct home_section unread;
    struct home_section starred, rooms, direct; /* only with accounts */
    struct home_section own[SECTIONS_MAX];      /* those that have rooms outside "Unread" */
    size_t own_count;
    bool has_rooms, has_no_room, asks_address;
    const char *direct_title;
    struct slice no_direct;
    struct paging paging;
    struct slice room_hint;
    struct slice nodes_up, dot, leader; /* empty for members while all is well */
    bool has_nodes_on_top;              /* otherwise they are below the lists */
    struct html face;                   /* the reader's; only with accounts */
};

#include "home.heex.h"

/* Only a removed message is finished, and has neither text nor files. `last_finished` is also 0 if
 * the message is not in memory. */
static bool is_last_removed(const struct room_card *card)
{
    return card->last_finished != 0 && card->last.text.len == 0 && card->last_files.len == 0;
}

static struct home_room own_room(const struct my_room *from, bool is_unread,
                                 const struct live *live, struct arena *arena)
{
    const struct room_card *card = from->card;
    struct home_room room = {.id = id_of(from->path, arena),
                             .key = card->key,
                             .name = from->name,
                             .path = from->path,
                             .first_path = from->first_path,
                             .mark = from->classes,
                             .face = from->face,
                             .sign = from->sign,
                             .kind = from->kind,
                             .label = from->label};
    struct room_key key = room_key_of_id(&card->id);
    /* Somebody who has never opened a room learns more from its description. */
    bool is_new = !is_unread && card->state.description.len > 0 && reader_position(live, &key) == 0;
    if (is_new || card->messages == card->state.gone_seq) {
        room.last = markup_directed(card->state.description, arena);
        return room;
    }
    LOCAL_BUF(text, PREVIEW_MAX);
    when_add_html(&text, WHEN_SHORT, card->last_at_ms, live_wall_ms(live), live->locale);
    room.when.text = arena_move(arena, &text);
    struct wording last = card->last;
    last.language = live->locale.language;
    markup_preview(&text, &last, page_accounts(live->host));
    file_names_add_summary(&text, card->last_files, last.language);
    if (is_last_removed(card)) markup_add(&text, tr(last.language, "This message was removed."));
    room.last = arena_move(arena, &text);
    /* The row's title already names the other person. */
    if (from->partner != NULL && sender_id_equal(&from->partner->id, &card->last_sender_id))
        return room;
    const struct accounts *accounts = page_accounts(live->host);
    struct author author = card_last_author(card, accounts, &live->session->principal.id);
    phrase_add_sender(&text, author.name, accounts_find(accounts, &author.id), last.language);
    room.sender = arena_move(arena, &text);
    return room;
}

/* Puts the unread rooms into their places instead. The pages after the first list only older
 * conversations. */
static struct home_section section_of(struct home_page *view, const struct my_section *from,
                                      const struct home_model *model)
{
    const struct live *live = model->visitor.live;
    struct arena *arena = &view->v.mine.arena;
    struct home_section section = {
        .name = from->name,
        .fold = from->fold,
        .rooms = arena_take(arena, (from->rooms_count + 1) * sizeof *section.rooms)};
    for (size_t i = 0; i < from->rooms_count; i++) {
        size_t place = unread_place(model, short_id(&from->rooms[i].card->id));
        if (place < UNREAD_MAX)
            view->unread.rooms[place] = own_room(&from->rooms[i], true, live, arena);
        else if (live->route->pages_before == 0 || from->rooms[i].is_older)
            section.rooms[section.rooms_count++] = own_room(&from->rooms[i], false, live, arena);
    }
    return section;
}

static void fill_sections(struct home_page *view, const struct home_model *model)
{
    const struct live *live = model->visitor.live;
    struct my_rooms *mine = &view->v.mine;
    bool is_first = live->route->pages_before == 0;
    if (!mine->has_sections) return;
    view->starred = section_of(view, &mine->starred, model);
    for (size_t i = 0; i < mine->own_count; i++) {
        struct home_section own = section_of(view, &mine->own[i], model);
        if (own.rooms_count > 0) view->own[view->own_count++] = own;
    }
    view->rooms = section_of(view, &mine->rooms, model);
    view->direct = section_of(view, &mine->direct, model);
    view->has_rooms = is_first;
    view->has_no_room = mine->rooms.rooms_count == 0 && mine->own_count == 0;
    view->direct_title = is_first ? tr(live->locale.language, "Direct messages")
                                  : tr(live->locale.language, "Older direct messages");
    if (is_first && mine->direct.rooms_count == 0)
        view->no_direct = slice_from(tr(live->locale.language, "None yet."));
    if (!is_first && view->direct.rooms_count == 0)
        view->no_direct = slice_from(tr(live->locale.language, "There are no more conversations."));
    view->paging = paging_links(live->route, "/", mine->has_next_page, &mine->arena);
}

/* An open cluster's list is shared, so the reader's style hides the rows that "Unread" repeats. */
static void take_shared_unread(struct home_room *unread, struct buf *css,
                               const struct home_model *model, const struct home_shared *shared)
{
    for (size_t i = 0; i < shared->rooms_count; i++) {
        size_t place = unread_place(model, short_id(&shared->all.rooms[i].key));
        if (place == UNREAD_MAX) continue;
        unread[place] = shared->rooms[i];
        unread[place].id = unread[place].mark; /* the hidden row keeps its id */
        buf_printf(css, "#all-rooms .%.*s{display:none}", ROOM_MARK, unread[place].mark.at);
    }
}

/* Drops the places of lost rooms. A room that was listed only for its mentions keeps its place. */
static void complete_unread(struct home_page *view, const struct home_model *model)
{
    const struct live *live = model->visitor.live;
    struct home_room *rooms = view->unread.rooms;
    for (size_t i = 0; i < model->unread_count; i++) {
        struct my_room room = {.card =
                                   rooms[i].id.len > 0 ? NULL : card_of(live, model->unread[i])};
        if (room.card != NULL) {
            my_room_describe(&room, live, room.card, &view->v.mine.arena);
            rooms[i] = own_room(&room, true, live, &view->v.mine.arena);
        }
        if (rooms[i].id.len > 0) rooms[view->unread.rooms_count++] = rooms[i];
    }
}

static bool asks_address(const struct live *live)
{
    const struct page_host *host = page_host(live->host);
    const struct account *account = page_account(live);
    return account != NULL && account->address_number == 0 && host->has_mail != NULL &&
           host->has_mail(host->owner);
}

static void fill_face(struct home_page *view, const struct live *live)
{
    const struct account *account = page_account(live);
    if (account == NULL) return;
    LOCAL_BUF(html, HTTP_LINE_MAX);
    picture_add(&html, page_accounts(live->host), &account->id, account_name(account));
    view->face.text = arena_move(&view->v.mine.arena, &html);
}

static void home_view_render(struct render *r, const void *page, const void *at)
{
    const struct home_model *model = page;
    const struct home_shared *shared = at;
    struct home_room unread[UNREAD_MAX] = {0};
    struct home_page view = {.unread.rooms = unread};
    LOCAL_BUF(css, UNREAD_MAX * WORDS_MAX);
    take_shared_unread(unread, &css, model, shared);
    visitor_fill(&view.v, &model->visitor, &shared->all, buf_slice(&css));
    fill_sections(&view, model);
    complete_unread(&view, model);
    fill_face(&view, model->visitor.live);
    view.asks_address = asks_address(model->visitor.live);
    const struct sidebar *side = &shared->sidebar;
    bool is_well = side->overview != NULL && side->overview->health == HEALTH_OK;
    view.has_nodes_on_top = !is_well || !view.v.has_name;
    if (!view.v.is_account || view.v.is_admin || !is_well) {
        view.nodes_up = side->words.nodes_up;
        view.dot = side->dot;
        view.leader = side->words.leader;
    }
    if (model->room_state == ROOM_INVALID) {
        view.room_hint = slice_from(
            tr(r->language, chat_rejection_message((enum chat_rejection)model->rejection)));
    }
    home_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void home_title(struct buf *out, const struct live *live)
{
    visitor_add_count(out, live);
    buf_add(out, slice_from(tr(live->locale.language, "Rooms")));
}

static const struct view home_view = {
    .name = "home",
    .template = &home_template,
    .page_size = sizeof(struct home_model),
    .mount = home_mount,
    .unmount = visitor_page_unmount,
    .events = events,
    .render = home_view_render,
    .title = home_title,
};

const struct page home_page = {&home_view, home_shared_new, home_shared_free, home_shared_lists,
                               .has_words = false};
