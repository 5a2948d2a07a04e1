#include "node/domain/mention_scan.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/bot_rooms.h"
#include "chat/changes.h"
#include "pages/markup.h"
#include "store/read_all.h"

enum {
    STEP_BYTES = 2 * 1024 * 1024,
    OPEN_NAMES_MAX = 32, /* of one message in an open cluster, where any word can be a name */
    FOLLOWERS_MAX = 300, /* of one thread: those who wrote there last */
    NEWS_MAX = 256,      /* of one step */
    FRESH_MS = 60 * 1000 /* older mentions make no notice */
};

struct step { /* belongs to the pool while it runs */
    struct event_reader *reader;
    struct accounts *accounts;
    struct catalog *catalog;
    struct shared *overview; /* or NULL */
    uint64_t last;           /* the last event to read */
    size_t bytes;
    int64_t now_ms;
    struct mentions_msg *found;
};

struct mention_scan {
    uv_work_t work;
    uv_loop_t *loop;
    struct event_store *store;
    struct mentions *mentions;
    struct bot_rooms *bot_rooms;
    void (*on_found)(void *owner, struct mentions_msg *msg);
    void *owner;
    const struct chat *chat;
    struct shared *overview;
    uint64_t known, stored, scanned;
    bool is_running, is_stopped;
    /* ---- for the running step ---- */
    struct step step;
    uint64_t next; /* the first event that is not read */
    struct names names;
    struct full_names full;
};

/* ---- one event, on the pool ---- */

struct finding {
    const struct mention_scan *scan;
    const struct event *event;
    struct mention mention;
    struct mention_targets targets;
    struct mention_targets seen; /* hashes of names, so that each is looked up once */
};

static bool is_other_person(const struct finding *finding, const struct sender_id *id)
{
    const struct accounts *accounts = finding->scan->step.accounts;
    return !sender_id_equal(id, &finding->mention.sender_id) &&
           (!accounts_enabled(accounts) || account_is_person(accounts_find(accounts, id)));
}

static void add_in_thread(struct finding *finding, const struct sender_id *id, bool is_named)
{
    const struct account *account = accounts_find(finding->scan->step.accounts, id);
    bool is_outside =
        finding->mention.is_private && account_membership(account, &finding->mention.room) == NULL;
    if (is_other_person(finding, id) && !is_outside)
        mention_targets_add(&finding->targets, mention_target_in_threads(id, is_named));
}

static void add_person(struct finding *finding, const struct sender_id *id)
{
    const struct mention *mention = &finding->mention;
    if (mention->is_only_in_thread)
        add_in_thread(finding, id, true);
    else if (is_other_person(finding, id))
        mention_targets_add(&finding->targets, mention->is_private
                                                   ? mention_target_in(id, &mention->room)
                                                   : mention_target(id));
}

static void take_name(void *owner, struct slice name)
{
    struct finding *finding = owner;
    const struct accounts *accounts = finding->scan->step.accounts;
    size_t count = finding->seen.count;
    mention_targets_add(&finding->seen, name_hash(name));
    if (finding->seen.count == count) return;
    if (finding->mention.is_only_in_thread && name_is_everybody(name)) return;
    if (!accounts_enabled(accounts)) {
        if (count >= OPEN_NAMES_MAX) return;
        mention_targets_add(&finding->targets,
                            name_is_everybody(name) ? MENTION_EVERYBODY : name_hash(name));
    } else if (name_is_everybody(name)) {
        mention_targets_add(&finding->targets, mention_target(&finding->mention.room));
    } else {
        const struct account *account = name_find_person(accounts, name);
        if (account != NULL) add_person(finding, &account->id);
    }
}

/* Notes the thread of a reply, and for a new one adds those who wrote there before. A reply whose
 * thread is gone counts as a message in the room. */
static void add_thread(struct finding *finding)
{
    struct event_reader *reader = finding->scan->step.reader;
    struct event message = *finding->event, first;
    struct changes changes;
    if (!is_message(&message) && event_reader_get(reader, message.about, &message, NULL) != 0)
        return;
    if (message.thread == 0 || event_reader_message(reader, message.thread, &first, NULL) != 0 ||
        !changes_read(&changes, first.changes) || changes.replies_count == 0)
        return;
    finding->mention.thread = message.thread;
    finding->mention.is_only_in_thread = is_only_in_thread(&message);
    if (!is_message(finding->event)) return;
    add_in_thread(finding, &first.sender_id, false);
    for (uint32_t i = changes_replies_before(&changes, message.number);
         i > 0 && finding->targets.count < FOLLOWERS_MAX; i--) {
        struct thread_reply reply = changes_reply(&changes, i - 1);
        add_in_thread(finding, &reply.sender_id, false);
    }
}

static void add_direct(struct finding *finding, const struct room_card *card)
{
    const struct sender_id *people = (const void *)card->state.people.at;
    if (!finding->mention.is_only_in_thread)
        mention_targets_add(&finding->targets, mention_target(&card->id));
    for (size_t i = 0; finding->mention.thread != 0 && i < card->state.people.len / sizeof *people;
         i++)
        add_in_thread(finding, &people[i], false);
}

static void add_fixed(struct finding *finding)
{
    const struct step *step = &finding->scan->step;
    const struct room_card *card = catalog_find_id(step->catalog, &finding->mention.room);
    struct event quoted;
    if (card != NULL && card_is_direct(card)) add_direct(finding, card);
    if (finding->event->about != 0 &&
        event_reader_get(step->reader, finding->event->about, &quoted, NULL) == 0)
        add_person(finding, &quoted.sender_id);
    finding->targets.fixed = finding->targets.count;
}

static void add_news(struct mention_scan *scan, const struct finding *finding, struct slice bytes)
{
    struct mentions_msg *found = scan->step.found;
    size_t size = finding->targets.count * sizeof *finding->targets.all;
    bool is_fresh = finding->event->number > scan->known &&
                    scan->step.now_ms - finding->event->at_ms < FRESH_MS;
    found->has_others |= !is_fresh;
    if (!is_fresh) return;
    found->news[found->count++] =
        (struct mention_news){.mention = finding->mention,
                              .event = shared_copy(bytes),
                              .targets = shared_copy(slice_make(finding->targets.all, size))};
}

static void take_text(struct mention_scan *scan, const struct event *event, struct slice bytes)
{
    struct finding finding;
    finding.scan = scan;
    finding.event = event;
    finding.targets.count = finding.targets.fixed = finding.seen.count = 0;
    finding.mention = (struct mention){.number = is_message(event) ? event->number : event->about,
                                       .seq = event->seq,
                                       .since = event->number,
                                       .at_ms = event->at_ms,
                                       .sender_id = event->sender_id,
                                       .is_private = room_is_private(event->room)};
    room_id_of(&finding.mention.room, event->room);
    add_thread(&finding);
    if (is_message(event)) add_fixed(&finding);
    scan->full = (struct full_names){.accounts = scan->step.accounts};
    scan->names.full = &scan->full;
    if (slice_find(event->body, '@') < event->body.len)
        markup_mentions(event->body, &scan->names, take_name, &finding);
    mentions_set(scan->mentions, &finding.mention, &finding.targets);
    if (finding.targets.count > 0) add_news(scan, &finding, bytes);
}

/* When the set is full it begins again, and so keeps the people who are active. */
static void meet(struct name_set *people, struct slice name)
{
    if (people->count == NAMES_MAX) memset(people, 0, sizeof *people);
    if (text_valid(name)) name_set_add(people, name);
}

/* Is it a message in a public room that mentions nobody? Most events are. */
static bool is_plain(struct slice bytes, struct slice room)
{
    struct slice body = event_peek_body(bytes);
    return slice_equal(event_peek_type(bytes), event_kinds[EVENT_MESSAGE_SENT].type) &&
           !event_peek_has_subject(bytes) && slice_find(body, '@') == body.len &&
           !room_is_private(room);
}

static void take_event(struct mention_scan *scan, const struct event *event, struct slice bytes)
{
    struct step *step = &scan->step;
    struct room_id room;
    if ((is_message(event) || event->kind == EVENT_MESSAGE_EDITED) &&
        !event_reader_hides(step->reader, event))
        take_text(scan, event, bytes);
    if (event->kind == EVENT_MESSAGE_REMOVED)
        step->found->has_others |= mentions_remove(scan->mentions, event->about);
    /* The index never got the messages that were cut before the start. */
    if (!is_cut_kind(event->kind) || event->number <= scan->known) return;
    room_id_of(&room, event->room);
    step->found->has_others |=
        mentions_cut(scan->mentions, &room, event->about == 0 ? event->number : event->about);
}

static bool on_row(void *owner, uint64_t number, struct slice bytes)
{
    struct mention_scan *scan = owner;
    struct step *step = &scan->step;
    struct event event = {
        .kind = EVENT_MESSAGE_SENT, .number = number, .room = event_peek_room(bytes)};
    if (!scan->names.has_logins) meet(&scan->names.people, event_peek_sender(bytes));
    if (is_plain(bytes, event.room)) {
        event.sender_id = event_peek_sender_id(bytes);
        bot_rooms_apply(scan->bot_rooms, &event);
    } else if (event_decode(&event, bytes, NULL) == 0) {
        bot_rooms_apply(scan->bot_rooms, &event);
        if (!event.is_erased) take_event(scan, &event, bytes);
    }
    scan->next = number + 1;
    step->bytes += bytes.len;
    return number < step->last && step->bytes < STEP_BYTES && step->found->count < NEWS_MAX;
}

static void on_pool(uv_work_t *work)
{
    struct mention_scan *scan = work->data;
    struct step *step = &scan->step;
    scan->names.has_logins = accounts_enabled(step->accounts);
    if (step->overview != NULL && !scan->names.has_logins) {
        const struct overview *overview = overview_of(step->overview);
        for (size_t i = 0; i < overview->people_count; i++)
            meet(&scan->names.people,
                 slice_make(overview->people[i].name, overview->people[i].name_len));
    }
    if (event_reader_open(&step->reader, scan->store, NULL) != 0) return;
    if (event_reader_begin(step->reader, NULL) == 0) {
        (void)event_reader_rows(step->reader, scan->next, on_row, scan);
        event_reader_end(step->reader);
    }
    event_reader_close(step->reader);
}

/* ---- in the domain thread ---- */

static void begin_step(struct mention_scan *scan);

static void on_step(uv_work_t *work, int status)
{
    struct mention_scan *scan = work->data;
    struct step *step = &scan->step;
    (void)status;
    scan->is_running = false;
    scan->scanned = scan->next - 1;
    accounts_unref(step->accounts);
    catalog_unref(step->catalog);
    shared_unref(step->overview);
    if (step->found->count > 0 || step->found->has_others)
        scan->on_found(scan->owner, step->found);
    else
        mem_free(step->found);
    if (step->bytes > 0) begin_step(scan); /* after an error, the next call tries again */
}

static void begin_step(struct mention_scan *scan)
{
    if (scan->is_running || scan->is_stopped || scan->next > scan->stored) return;
    scan->is_running = true;
    scan->step = (struct step){
        .accounts = accounts_ref(scan->chat->accounts),
        .catalog = catalog_ref(scan->chat->catalog),
        .overview = scan->overview,
        .last = scan->stored,
        .now_ms = clock_wall_ms(),
        .found = mem_new(sizeof(struct mentions_msg) + NEWS_MAX * sizeof(struct mention_news))};
    scan->overview = NULL;
    int rv = uv_queue_work(scan->loop, &scan->work, on_pool, on_step);
    assert(rv == 0);
}

void mention_scan_follow(struct mention_scan *scan, uint64_t stored, const struct chat *chat)
{
    scan->stored = stored;
    scan->chat = chat;
    begin_step(scan);
}

uint64_t mention_scan_number(const struct mention_scan *scan)
{
    return scan->scanned;
}

void mention_scan_meet(struct mention_scan *scan, struct shared *overview)
{
    shared_unref(scan->overview);
    scan->overview = shared_ref(overview);
}

void mention_scan_stop(struct mention_scan *scan)
{
    scan->is_stopped = true;
}

struct mention_scan *mention_scan_new(uv_loop_t *loop, struct event_store *store, uint64_t known,
                                      void (*on_found)(void *owner, struct mentions_msg *msg),
                                      void *owner)
{
    struct mention_scan *scan = mem_new(sizeof *scan);
    scan->work.data = scan;
    scan->loop = loop;
    scan->store = store;
    scan->mentions = mentions_new();
    scan->bot_rooms = bot_rooms_new();
    scan->on_found = on_found;
    scan->owner = owner;
    scan->known = known;
    scan->next = 1;
    return scan;
}

void mention_scan_free(struct mention_scan *scan)
{
    assert(!scan->is_running);
    mentions_free(scan->mentions);
    bot_rooms_free(scan->bot_rooms);
    shared_unref(scan->overview);
    mem_free(scan);
}

struct mentions *mention_scan_index(const struct mention_scan *scan)
{
    return scan->mentions;
}

struct bot_rooms *mention_scan_bot_rooms(const struct mention_scan *scan)
{
    return scan->bot_rooms;
}
