#include "demo.h"

#include <assert.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "demo_pages.h"

enum { MESSAGES_MAX = 200 };

static const int64_t start_ms = 1764000000000; /* the time in the golden transcripts */

struct stored_message {
    uint64_t number;
    struct command_id id;
    struct buf text; /* dom id, sender and text, without separators */
    struct demo_message shown;
};

struct demo_room {
    struct topic topic;
    struct demo_room_shared shared;
    struct demo_home_shared home;
    char name[ROOM_MAX];
    struct stored_message messages[MESSAGES_MAX];
    struct demo_message shown[MESSAGES_MAX];
    size_t messages_count;
    struct buf people_text;
    struct demo_person people[16];
};

/* ---- rooms ---- */

static void broadcast(struct demo *demo, struct demo_room *room)
{
    topic_broadcast(&room->topic, &demo->fake.host.live, &demo->fake.scratch);
}

static void show_all(struct demo_room *room)
{
    for (size_t i = 0; i < room->messages_count; i++)
        room->shown[i] = room->messages[i].shown;
    room->shared.messages = room->shown;
    room->shared.messages_count = room->messages_count;
}

static struct demo_room *room_new(const struct view *view, struct slice name)
{
    struct demo_room *room = mem_new(sizeof *room);
    if (name.len > 0) memcpy(room->name, name.at, name.len);
    room->shared.room = slice_make(room->name, name.len);
    room->shared.people = room->people;
    room->home.online = 3;
    buf_init(&room->people_text, 1024);
    void *shared = view == &demo_room_view ? (void *)&room->shared : (void *)&room->home;
    topic_init(&room->topic, view, shared);
    return room;
}

static void room_free(struct demo_room *room)
{
    if (room == NULL) return;
    topic_close(&room->topic);
    for (size_t i = 0; i < room->messages_count; i++)
        buf_close(&room->messages[i].text);
    buf_close(&room->people_text);
    mem_free(room);
}

static struct demo_room *room_of(struct demo *demo, struct slice name)
{
    for (size_t i = 0; i < DEMO_ROOMS; i++) {
        if (demo->rooms[i] == NULL) demo->rooms[i] = room_new(&demo_room_view, name);
        if (slice_equal(demo->rooms[i]->shared.room, name)) return demo->rooms[i];
    }
    assert(false && "too many rooms");
    return NULL;
}

static struct demo_room *address_room(struct demo *demo, const struct page_route *address)
{
    if (address->view == &demo_home_view) return demo->home;
    return room_of(demo, slice_make(address->room, address->room_len));
}

static struct stored_message *find_id(struct demo *demo, const struct command_id *id,
                                      struct demo_room **room)
{
    for (size_t i = 0; i < DEMO_ROOMS && demo->rooms[i] != NULL; i++)
        for (size_t k = 0; k < demo->rooms[i]->messages_count; k++)
            if (command_id_equal(&demo->rooms[i]->messages[k].id, id)) {
                *room = demo->rooms[i];
                return &demo->rooms[i]->messages[k];
            }
    return NULL;
}

static void add_message(struct demo *demo, struct demo_room *room, const struct command_id *id,
                        struct slice sender, struct slice text)
{
    assert(room->messages_count < MESSAGES_MAX);
    struct stored_message *made = &room->messages[room->messages_count++];
    made->number = ++demo->number;
    made->id = *id;
    buf_init(&made->text, 2 * CHAT_TEXT_MAX);
    buf_printf(&made->text, "m-%llu", (unsigned long long)made->number);
    size_t id_len = made->text.len;
    buf_add(&made->text, sender);
    buf_add(&made->text, text);
    const char *at = made->text.at;
    made->shown = (struct demo_message){.dom_id = slice_make(at, id_len),
                                        .sender = slice_make(at + id_len, sender.len),
                                        .text = slice_make(at + id_len + sender.len, text.len)};
    room->shared.messages = &made->shown;
    room->shared.messages_count = 1;
    broadcast(demo, room);
    show_all(room);
    topic_stream_changed(&room->topic);
}

/* ---- answers ---- */

static void answer_command(struct demo *demo, struct fake_request *request)
{
    struct slice text = buf_slice(&request->text);
    struct demo_room *here = address_room(demo, &request->address);
    struct demo_room *there = NULL;
    struct stored_message *known = find_id(demo, &request->id, &there);
    struct outcome outcome = {.status = 0};
    bool is_same = known != NULL && there == here && slice_equal(known->shown.text, text);
    if (demo->has_no_leader) {
        outcome.status = OUTCOME_UNKNOWN;
    } else if (is_same) {
        outcome.number = known->number;
    } else if (known != NULL) {
        outcome = outcome_rejected(CHAT_ID_USED);
    } else {
        outcome.number = demo->number + 1;
        add_message(demo, here, &request->id, buf_slice(&request->sender), text);
    }
    fake_request_answer(request, PAGE_SENT, (struct page_info){.outcome = &outcome});
}

static void answer_history(struct demo *demo, struct fake_request *request)
{
    struct demo_room *room = address_room(demo, &request->address);
    struct message messages[DEMO_PAGE_MESSAGES];
    size_t count = 0;
    for (size_t i = room->messages_count; i > 0 && count < DEMO_PAGE_MESSAGES; i--) {
        const struct stored_message *stored = &room->messages[i - 1];
        if (stored->number >= request->number) continue;
        messages[count++] = (struct message){.event = {.number = stored->number,
                                                       .sender = stored->shown.sender,
                                                       .body = stored->shown.text}};
    }
    fake_request_answer(request, PAGE_HISTORY,
                        (struct page_info){.messages = messages,
                                           .messages_count = count,
                                           .reached_start = count < DEMO_PAGE_MESSAGES});
}

static void answer_open(struct demo *demo, struct fake_request *request)
{
    if (request->live == NULL) return;
    request->live->reader->behind = request->number > demo->number;
    live_opened(request->live, &address_room(demo, &request->address)->topic);
}

void demo_turn(struct demo *demo)
{
    struct fake_request **at = &demo->fake.requests;
    while (*at != NULL) {
        struct fake_request *request = *at;
        if (request->kind == REQUEST_OPEN ? demo->holds_opens : demo->is_slow) {
            at = &request->next;
            continue;
        }
        *at = request->next;
        switch (request->kind) {
        case REQUEST_OPEN: answer_open(demo, request); break;
        case REQUEST_SEND:
        case REQUEST_SAY: answer_command(demo, request); break;
        case REQUEST_SEARCH:
        case REQUEST_HISTORY: answer_history(demo, request); break;
        }
        fake_request_free(request);
        at = &demo->fake.requests; /* the answer may have caused others */
    }
}

void demo_refuse(struct demo *demo, const char *reason)
{
    struct fake_request *request = demo->fake.requests;
    for (; request != NULL; request = request->next) {
        if (request->kind != REQUEST_OPEN || request->live == NULL) continue;
        live_rejected(request->live, reason); /* closing removes `live` from the request */
    }
}

/* ---- browsers ---- */

static void note(struct demo *demo, const struct demo_browser *browser, char sign,
                 struct slice text)
{
    buf_add_char(&demo->out, (char)('A' + (browser - demo->browsers)));
    buf_add_char(&demo->out, sign);
    buf_add_char(&demo->out, ' ');
    buf_add(&demo->out, text);
    buf_add_char(&demo->out, '\n');
}

static void on_sent(struct fake_host *fake, void *connection, struct slice frame)
{
    struct demo *demo = (struct demo *)fake;
    struct demo_browser *browser = connection;
    browser->frames_count++;
    note(demo, browser, '>', frame);
    const char *problem = client_tree_receive(&browser->tree, frame);
    if (problem != NULL) note(demo, browser, '?', slice_from(problem));
}

static void on_send_frame(void *owner, void *connection, struct shared *frame)
{
    struct demo_browser *browser = connection;
    shared_unref(browser->last);
    browser->last = shared_ref(frame);
    on_sent(owner, browser, shared_slice(frame));
}

static enum live_find find_route(struct slice path, struct page_route *address, struct buf *to)
{
    struct buf raw, name;
    path = slice_skip(slice_first(path, slice_find(path, '?')), 1);
    *address = (struct page_route){.view = path.len == 0 ? &demo_home_view : &demo_room_view};
    if (path.len == 0) return LIVE_FOUND;
    buf_init(&raw, HTTP_LINE_MAX);
    buf_init(&name, HTTP_LINE_MAX);
    enum live_find found = LIVE_NOWHERE;
    bool good = text_unescape_url(&raw, path, false) && text_valid(buf_slice(&raw)) &&
                text_room(&name, buf_slice(&raw));
    if (good && slice_equal(buf_slice(&raw), buf_slice(&name))) {
        memcpy(address->room, name.at, name.len);
        address->room_len = (uint8_t)name.len;
        found = LIVE_FOUND;
    } else if (good) {
        buf_add_char(to, '/');
        text_escape_url(to, buf_slice(&name));
        found = LIVE_ELSEWHERE;
    }
    buf_close(&raw);
    buf_close(&name);
    return found;
}

static enum live_find on_find(const struct channel *channel, struct slice path,
                              struct live_target *target, struct buf *to)
{
    enum live_find found = find_route(path, target->route, to);
    if (found == LIVE_FOUND) route_describe(target, channel);
    return found;
}

struct demo_browser *demo_browser(struct demo *demo, char name)
{
    assert(name >= 'A' && name <= 'Z');
    return &demo->browsers[name - 'A'];
}

struct demo_browser *demo_open(struct demo *demo, char name, struct slice who)
{
    struct demo_browser *browser = demo_browser(demo, name);
    struct session session = fake_identity(&demo->fake, who, who);
    demo_shut(demo, name);
    *browser = (struct demo_browser){.is_open = true};
    client_tree_init(&browser->tree);
    page_socket_init(&browser->socket, &demo->fake.host.live, browser, session.csrf);
    return browser;
}

void demo_shut(struct demo *demo, char name)
{
    struct demo_browser *browser = demo_browser(demo, name);
    if (!browser->is_open) return;
    page_socket_close(&browser->socket);
    client_tree_close(&browser->tree);
    shared_unref(browser->last);
    *browser = (struct demo_browser){.is_open = false};
}

int demo_receive(struct demo *demo, char name, struct slice frame)
{
    struct demo_browser *browser = demo_browser(demo, name);
    assert(browser->is_open);
    int code = channel_receive(&browser->socket.channel, frame);
    demo_turn(demo);
    return code;
}

/* ---- for tests ---- */

void demo_init(struct demo *demo)
{
    *demo = (struct demo){.number = 0};
    fake_host_init(&demo->fake);
    demo->fake.now_ms = start_ms;
    demo->fake.on_sent = on_sent;
    demo->fake.app.find = on_find;
    demo->fake.host.live.send_frame = on_send_frame;
    buf_init(&demo->out, FAKE_FRAME_MAX);
    demo->home = room_new(&demo_home_view, slice_of(""));
}

void demo_close(struct demo *demo)
{
    for (char name = 'A'; name <= 'Z'; name++)
        demo_shut(demo, name);
    demo->holds_opens = false;
    demo->is_slow = false;
    demo_turn(demo);
    for (size_t i = 0; i < DEMO_ROOMS; i++)
        room_free(demo->rooms[i]);
    room_free(demo->home);
    buf_close(&demo->out);
    fake_host_close(&demo->fake);
}

void demo_session(struct demo *demo, struct buf *out, struct slice who)
{
    struct session session = fake_identity(&demo->fake, who, who);
    token_add_session(out, &demo->fake.host.keys, &session);
}

void demo_say(struct demo *demo, struct slice room, struct slice sender, struct slice text)
{
    struct command_id command = {{0xff}};
    command.bytes[15] = (uint8_t)(demo->number + 1);
    add_message(demo, room_of(demo, room), &command, sender, text);
}

static void broadcast_lists(struct demo *demo, struct demo_room *room)
{
    room->shared.messages_count = 0;
    broadcast(demo, room);
    show_all(room);
}

void demo_people(struct demo *demo, struct slice name, struct slice names)
{
    struct demo_room *room = room_of(demo, name);
    size_t count = 0;
    buf_reset(&room->people_text);
    buf_add(&room->people_text, names);
    for (struct slice rest = buf_slice(&room->people_text); rest.len > 0;) {
        struct slice one = slice_cut(&rest, ' ');
        room->people[count++] =
            (struct demo_person){.name = one, .class = slice_is(one, "ann") ? slice_of("me") : one};
    }
    room->shared.people_count = count;
    broadcast_lists(demo, room);
}

void demo_away(struct demo *demo, struct slice name, unsigned away)
{
    struct demo_room *room = room_of(demo, name);
    room->shared.away = away;
    broadcast_lists(demo, room);
}

void demo_lists(struct demo *demo)
{
    for (size_t i = 0; i < DEMO_BROWSERS; i++) {
        struct live *live = demo->browsers[i].socket.channel.live;
        if (demo->browsers[i].is_open && live != NULL) live_inform(live, PAGE_LISTS, NULL);
    }
}

void demo_dead(struct demo *demo, struct slice path, struct slice who, struct buf *html,
               struct buf *title)
{
    struct page_route address;
    struct buf to;
    buf_init(&to, HTTP_LINE_MAX);
    struct session session = fake_identity(&demo->fake, who, who);
    if (find_route(path, &address, &to) == LIVE_FOUND) {
        live_dead_render(&(struct live_get){.host = &demo->fake.host.live,
                                            .route = &address,
                                            .session = &session,
                                            .topic = &address_room(demo, &address)->topic,
                                            .html = html,
                                            .title = title});
    }
    buf_close(&to);
}
