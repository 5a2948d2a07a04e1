#include "page_fixture.h"

struct chat_pages site;
struct session kari, maja, nobody;
struct buf sent;
const char first_id[] = "018f6c1e-7a40-7cc3-9b1d-2f0e5a6d41c7";

static void on_sent(struct fake_host *fake, void *connection, struct slice frame)
{
    (void)fake;
    (void)connection;
    buf_add(&sent, frame);
    buf_add_char(&sent, '\n');
}

int page_setup(void **state)
{
    (void)state;
    buf_init(&sent, FAKE_FRAME_MAX);
    chat_pages_init(&site);
    site.fake.on_sent = on_sent;
    site.number = 1000;
    kari = person("1", "Kari", "tea-2");
    maja = person("2", "Maja", "tea-2");
    nobody = person("3", "", "tea-2");
    struct shared *bytes;
    struct overview *overview = new_overview(&bytes);
    add_room(overview, "lobby", 0, 0);
    add_room(overview, "ops", 7, 900);
    add_person(overview, &kari, false);
    show_overview(bytes);
    return 0;
}

int page_teardown(void **state)
{
    (void)state;
    chat_pages_close(&site);
    buf_close(&sent);
    return 0;
}

/* ---- the browser ---- */

void receive(const char *frame)
{
    buf_reset(&sent);
    assert_int_equal(channel_receive(&site.socket.channel, slice_from(frame)), 0);
}

static void join_by(const char *word, const struct session *who, const char *path,
                    const char *params)
{
    struct buf session, frame;
    chat_pages_connect(&site, who);
    buf_init(&session, TOKEN_MAX);
    token_add_session(&session, &site.fake.host.keys, who);
    buf_init(&frame, 8 * 1024);
    buf_printf(&frame,
               "[\"4\",\"4\",\"lv:lt\",\"phx_join\",{\"%s\":\"http://127.0.0.1:4002%s\","
               "\"params\":{\"_csrf_token\":\"C\",\"tz\":60%s},\"session\":\"%.*s\","
               "\"static\":null,\"sticky\":false}]",
               word, path, params, (int)session.len, session.at);
    buf_add_char(&frame, '\0');
    receive(frame.at);
    buf_close(&frame);
    buf_close(&session);
}

void join_as(const struct session *who, const char *path, const char *params)
{
    join_by("url", who, path, params);
}

void join_redirected(const struct session *who, const char *path, const char *params)
{
    join_by("redirect", who, path, params);
}

void join(void)
{
    join_as(&kari, "/lobby", "");
}

void event(const char *name, const char *value)
{
    char frame[1024];
    snprintf(frame, sizeof frame,
             "[\"4\",\"8\",\"lv:lt\",\"event\",{\"type\":\"form\",\"event\":\"%s\","
             "\"value\":\"%s\",\"meta\":{}}]",
             name, value);
    receive(frame);
}

void patch(const char *path)
{
    char frame[256];
    snprintf(frame, sizeof frame,
             "[\"4\",\"9\",\"lv:lt\",\"live_patch\",{\"url\":\"http://127.0.0.1:4002%s\"}]", path);
    receive(frame);
}

void send_text(const char *text)
{
    char value[512];
    snprintf(value, sizeof value, "nonce=%s&message=%s", first_id, text);
    event("send_message", value);
}

/* ---- the node ---- */

void inform(int kind, struct page_info info)
{
    struct fake_request *request = fake_host_take(&site.fake);
    buf_reset(&sent);
    if (request != NULL)
        fake_request_answer(request, kind, info);
    else
        live_inform(site.socket.channel.live, kind, &info);
    fake_request_free(request);
}

void respond(enum answer answer, enum chat_rejection rejection)
{
    struct outcome outcome = {.number = site.number + 1};
    if (answer == ANSWER_UNKNOWN) outcome = outcome_failed(OUTCOME_UNKNOWN, "unknown", "Unknown.");
    if (answer == ANSWER_REJECTED) outcome = outcome_failed(422, "why", "That is why.");
    outcome.rejection = rejection;
    inform(PAGE_SENT, (struct page_info){.outcome = &outcome});
}

void wake(void)
{
    site.fake.now_ms += site.fake.wake_ms;
    inform(LIVE_WOKEN, (struct page_info){0});
}

struct message message_of(const struct session *who, const char *text, uint64_t seq, int64_t at_ms,
                          int64_t previous_at_ms, uint32_t run)
{
    return (struct message){.event = {.number = 1000 + seq,
                                      .seq = seq,
                                      .sender = session_name(who),
                                      .sender_id = who->principal.id,
                                      .room = slice_of("lobby"),
                                      .body = slice_from(text),
                                      .at_ms = at_ms,
                                      .previous_at_ms = previous_at_ms,
                                      .run = run}};
}

void say(const struct session *who, const char *text, uint64_t seq, uint32_t run)
{
    int64_t at_ms = MORNING_MS + (int64_t)seq;
    struct message message = message_of(who, text, seq, at_ms, at_ms - 1, run);
    buf_reset(&sent);
    chat_pages_say(&site, &message);
}

struct session person(const char *session, const char *name, const char *node)
{
    struct session who = fake_identity(&site.fake, slice_from(session), slice_from(name));
    who.node_len = (uint8_t)strlen(node);
    memcpy(who.node, node, who.node_len);
    return who;
}

void add_room(struct overview *overview, const char *name, uint64_t messages, uint64_t last_number)
{
    struct overview_room *room = &overview->rooms[overview->rooms_count++];
    room->name_len = (uint8_t)strlen(name);
    memcpy(room->name, name, room->name_len);
    memcpy(room->sender, "Ines", room->sender_len = 4);
    memcpy(room->preview, "<b>", room->preview_len = 3);
    room->messages = messages;
    room->last_number = last_number;
    room->last_at_ms = MORNING_MS;
    overview->rooms_total++;
    fake_host_project(&site.fake, slice_from(name), messages, 0, 0);
}

void add_person(struct overview *overview, const struct session *who, bool is_typing)
{
    struct overview_person *one = &overview->people[overview->people_count++];
    *one = (struct overview_person){.room_len = 5,
                                    .name_len = who->principal.name_len,
                                    .is_typing = is_typing,
                                    .sender_id = who->principal.id};
    memcpy(one->room, "lobby", 5);
    memcpy(one->name, who->principal.name, who->principal.name_len);
}

struct overview *new_overview(struct shared **bytes)
{
    *bytes = overview_new(OVERVIEW_PEOPLE_MAX);
    struct overview *overview = overview_fill(*bytes);
    *overview = (struct overview){.made_at_ms = MORNING_MS,
                                  .number = site.number,
                                  .voters = 3,
                                  .voters_up = 3,
                                  .health = HEALTH_OK,
                                  .self = "tea-2",
                                  .leader = "tea-3",
                                  .summary = "All 3 nodes are up. Any one may fail."};
    for (size_t i = 0; i < 3; i++) {
        struct member_status *node = &overview->nodes[overview->nodes_count++];
        *node = (struct member_status){.is_self = i == 1,
                                       .known = true,
                                       .is_voter = true,
                                       .state = i == 2 ? MEMBER_LEADER : MEMBER_FOLLOWER};
        snprintf(node->name, sizeof node->name, "tea-%zu", i + 1);
        snprintf(node->http, sizeof node->http, "http://127.0.0.1:400%zu", i + 1);
        snprintf(node->address, sizeof node->address, "127.0.0.1:700%zu", i + 1);
    }
    return overview;
}

void show_overview(struct shared *bytes)
{
    buf_reset(&sent);
    chat_pages_show(&site, bytes);
}

/* ---- frames ---- */

const char *sent_text(void)
{
    buf_add_char(&sent, '\0');
    sent.len--;
    return sent.at;
}

bool sent_has(const char *text)
{
    return strstr(sent_text(), text) != NULL;
}
