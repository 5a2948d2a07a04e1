/* Connects the raft node with the web threads and the store thread.
 *
 * While the node applies a raft entry, this file collects its events and the answers to commands.
 * After the entry it sends events to the web threads, then events to the store, then the answers.
 * So a page shows a message before its sender gets the answer.
 */
#include "node/domain_thread.h"

#include <inttypes.h>
#include <unistd.h>

#include <utlist.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/forward.h"
#include "cluster/node.h"
#include "node/disk_space.h"
#include "node/event_waits.h"
#include "node/fatal.h"
#include "node/health.h"
#include "node/loop_delay.h"
#include "node/readiness.h"
#include "node/reads_keeper.h"
#include "node/report_make.h"
#include "node/web_thread.h"

enum {
    CHANGE_SOON_MS = 20,          /* from a change of the cluster to the next report */
    ON_DISK_MAX_MS = 5000,        /* a barrier waits this long for the event store */
    MENTION_FRESH_MS = 60 * 1000, /* mentions in older messages go only to threads with the room */
    /* Changes of presence are sent at this interval, plus 1 ms for every PRESENCE_BROWSERS people
     * or browsers, whichever are more. */
    PRESENCE_SOON_MS = 100,
    PRESENCE_BROWSERS = 10
};

struct outgoing { /* events of the current raft entry, for one receiver */
    struct shared **events;
    size_t count, size;
};

struct domain_thread {
    uv_thread_t thread;
    uv_loop_t loop;
    struct mailbox mailbox;
    struct mailbox *store, *main;
    struct webhooks *webhooks; /* NULL = there are none */
    struct mailbox *web[STATS_THREADS_MAX];
    int web_count; /* 0 after MAIL_QUIET is done, so that no more mail is sent */
    uv_timer_t second, soon;
    struct loop_delay delay;
    uv_sem_t quiet;
    bool is_quiet;
    bool leads;             /* when the newest report was made */
    bool was_ready;         /* the state that was logged last */
    uint64_t told_ms;       /* when the newest report was made */
    uint64_t told_presence; /* the version of presence in it */

    const struct config *config;
    struct data_dir *dir;
    struct slice secret;
    const char *version;
    bool is_open;
    struct event_store *event_store;
    struct event_meta meta; /* of the event store at start */
    uint64_t raft_durable;  /* the last value that was sent to the store thread */
    struct chat chat;
    struct node *node; /* NULL after it has stopped */
    struct tails *tails;
    struct stats stats;
    struct disk_space disk;

    bool in_entry;
    struct outgoing to_store, to_web[STATS_THREADS_MAX];
    struct command_mail *answers, **answers_last; /* for commands in the current raft entry */
    struct event_waits event_waits;
    struct reads_keeper reads;
    struct barrier_mail *barriers; /* their events are applied here, but not on disk yet */
};

/* ---- events from the node ---- */

static void outgoing_add(struct outgoing *out, struct shared *bytes)
{
    if (out->count == out->size) {
        out->size = out->size == 0 ? 64 : 2 * out->size;
        out->events = mem_grow(out->events, out->size * sizeof *out->events);
    }
    out->events[out->count++] = shared_ref(bytes);
}

/* Returns a mail with the collected events, or NULL if there are none. */
static struct events_mail *outgoing_take(struct outgoing *out, int kind)
{
    if (out->count == 0) return NULL;
    struct events_mail *mail = mem_new(sizeof *mail + out->count * sizeof *mail->events);
    mail->mail.kind = kind;
    mail->count = out->count;
    memcpy(mail->events, out->events, out->count * sizeof *mail->events);
    out->count = 0;
    return mail;
}

static void on_event(void *owner, const struct event *event, struct shared *bytes)
{
    struct domain_thread *domain = owner;
    struct slice text = message_text(event);
    domain->in_entry = true;
    if (is_message(event)) reads_keeper_wrote(&domain->reads, event);
    if (domain->node != NULL)
        presence_said(node_presence(domain->node), event->room, &event->sender_id);
    outgoing_add(&domain->to_store, bytes);
    uint32_t threads = tails_add(domain->tails, event, bytes);
    /* A new message with a mention goes to all threads, because the person may be in another
     * room. */
    if (slice_find(text, '@') < text.len && clock_wall_ms() - event->at_ms < MENTION_FRESH_MS)
        threads = UINT32_MAX;
    for (int i = 0; i < domain->web_count; i++)
        if (threads & (1u << i)) outgoing_add(&domain->to_web[i], bytes);
}

static void send_answer(struct domain_thread *domain, struct command_mail *mail)
{
    (void)domain;
    mail->mail.kind = MAIL_ANSWER;
    mailbox_send(web_thread_mailbox(mail->thread), &mail->mail);
}

/* Answers the joins whose event is applied or whose time is up, and after MAIL_QUIET all others. */
static void settle_event_waits(struct domain_thread *domain)
{
    uint64_t now_ms = domain->is_quiet ? UINT64_MAX : uv_now(&domain->loop);
    struct event_wait *mail;
    while ((mail = event_waits_next(&domain->event_waits, domain->chat.number, now_ms)) != NULL)
        mailbox_send(web_thread_mailbox(mail->who.thread), &mail->mail);
}

static void show_presence(struct domain_thread *domain);

static void on_entry(void *owner, uint64_t index)
{
    struct domain_thread *domain = owner;
    uint64_t now_ns = clock_ns();

    /* Web threads get the events before the store does. So they can rely on this: any event in the
     * store was already sent to the threads that show its room. */
    for (int i = 0; i < domain->web_count; i++) {
        struct events_mail *events = outgoing_take(&domain->to_web[i], MAIL_EVENTS);
        if (events == NULL) continue;
        events->applied_ns = now_ns;
        events->number = domain->chat.number;
        mailbox_send(domain->web[i], &events->mail);
    }
    struct events_mail *append = outgoing_take(&domain->to_store, MAIL_APPEND);
    if (append != NULL) {
        append->index = index;
        append->raft_durable = domain->raft_durable = node_raft_durable(domain->node);
        mailbox_send(domain->store, &append->mail);
        node_lag(domain->node, tails_kept_bytes(domain->tails));
    }

    struct command_mail *answer = domain->answers;
    domain->answers = NULL;
    domain->answers_last = &domain->answers;
    domain->in_entry = false;
    while (answer != NULL) {
        struct command_mail *next = (struct command_mail *)answer->mail.next;
        send_answer(domain, answer);
        answer = next;
    }
    settle_event_waits(domain);
    show_presence(domain);
}

/* ---- commands from the web threads ---- */

static struct command_mail *mail_of_request(struct command_request *request)
{
    return (struct command_mail *)((char *)request - offsetof(struct command_mail, request));
}

static void on_answer(struct command_request *request, const struct answer *answer)
{
    struct command_mail *mail = mail_of_request(request);
    struct domain_thread *domain = mail->domain;
    mail->answer = *answer;
    if (!domain->in_entry) {
        send_answer(domain, mail);
        return;
    }
    mail->mail.next = NULL;
    *domain->answers_last = mail;
    domain->answers_last = (struct command_mail **)(void *)&mail->mail.next;
}

static void take_command(struct domain_thread *domain, struct command_mail *mail)
{
    mail->domain = domain;
    if (domain->node == NULL || domain->is_quiet) { /* this node is stopping */
        mail->answer = forward_not_taken(&mail->request.command, CHAT_NO_LEADER);
        send_answer(domain, mail); /* the web thread waits for all answers before it ends */
        return;
    }
    mail->request.on_answer = on_answer;
    node_send(domain->node, &mail->request);
}

/* ---- barriers: is everything on this node's disk? ---- */

static void answer_barrier(struct barrier_mail *mail, int status)
{
    mail->status = status;
    mailbox_send(web_thread_mailbox(mail->thread), &mail->mail);
}

static void settle_barriers(struct domain_thread *domain)
{
    struct barrier_mail *mail, *next;
    DL_FOREACH_SAFE(domain->barriers, mail, next) {
        bool is_stored = mail->number <= domain->stats.durable;
        bool is_late = domain->is_quiet || uv_now(&domain->loop) >= mail->deadline_ms;
        if (!is_stored && !is_late) continue;
        DL_DELETE(domain->barriers, mail);
        answer_barrier(mail, is_stored ? 0 : ERR_BUSY);
    }
}

static void on_all_applied(struct barrier_request *request, int status)
{
    struct barrier_mail *mail =
        (struct barrier_mail *)((char *)request - offsetof(struct barrier_mail, request));
    struct domain_thread *domain = mail->domain;
    if (status != 0) {
        answer_barrier(mail, status);
        return;
    }
    mail->number = domain->chat.number;
    mail->deadline_ms = uv_now(&domain->loop) + ON_DISK_MAX_MS;
    DL_APPEND(domain->barriers, mail);
    settle_barriers(domain);
}

static void take_barrier(struct domain_thread *domain, struct barrier_mail *mail)
{
    mail->domain = domain;
    mail->request.on_barrier = on_all_applied;
    if (domain->node == NULL || domain->is_quiet)
        answer_barrier(mail, ERR_CLOSED);
    else
        node_barrier(domain->node, &mail->request);
}

/* ---- changes of the cluster ---- */

static void tell_report(struct domain_thread *domain);

static void on_changed(struct change_request *request, const struct change_answer *answer)
{
    struct change_mail *mail =
        (struct change_mail *)((char *)request - offsetof(struct change_mail, request));
    mail->answer = *answer;
    /* Send the new member list before the answer, so that the caller sees the change. */
    if (answer->result == CHANGE_DONE) tell_report(mail->domain);
    mailbox_send(web_thread_mailbox(mail->thread), &mail->mail);
}

static void take_change(struct domain_thread *domain, struct change_mail *mail)
{
    mail->domain = domain;
    mail->request.on_changed = on_changed;
    if (domain->node != NULL && !domain->is_quiet) {
        node_change(domain->node, &mail->request);
        return;
    }
    struct change_answer answer = {.result = CHANGE_REFUSED, .word = "stopping"};
    snprintf(answer.sentence, sizeof answer.sentence, "This node is stopping. Try another one.");
    on_changed(&mail->request, &answer);
}

/* ---- status ---- */

/* Logs the first check that fails, because it often explains the later ones. */
static void log_not_ready(const struct report *report)
{
    struct ready_check checks[READY_CHECKS];
    size_t i = 0;
    readiness_checks(checks, report, true);
    while (i < READY_CHECKS - 1 && checks[i].holds)
        i++;
    log_warn("not ready", "check=%s reason=\"%s\" number=%" PRIu64, checks[i].name, checks[i].why,
             report->events);
}

static void log_ready(struct domain_thread *domain, const struct report *report)
{
    if (report->ready == domain->was_ready) return;
    domain->was_ready = report->ready;
    if (report->ready) {
        log_info("ready", "http=%s role=%s number=%" PRIu64 " uptime_ms=%" PRIu64, report->http,
                 report->cluster.is_leader ? "leader" : "follower", report->events,
                 report->uptime_ms);
    } else if (!report->draining) {
        log_not_ready(report);
    }
}

/* Sends a new report to all web threads. Once a second it also moves the statistics on. */
static void send_report(struct domain_thread *domain, bool is_second)
{
    if (domain->web_count == 0 || domain->node == NULL) return;

    struct report_input input = {.config = domain->config,
                                 .is_open = domain->is_open,
                                 .node = domain->node,
                                 .chat = &domain->chat,
                                 .tails = domain->tails,
                                 .stats = &domain->stats,
                                 .webhooks = domain->webhooks,
                                 .is_second = is_second,
                                 .now_ms = uv_now(&domain->loop),
                                 .wall_ms = clock_wall_ms()};
    struct report *report = report_make(&input);
    domain->told_ms = input.now_ms;
    domain->told_presence = presence_version(node_presence(domain->node));
    log_ready(domain, report);
    if (is_second) webhooks_sync(domain->webhooks, domain->reads.reads);
    domain->leads = report->cluster.is_leader;
    webhooks_update(domain->webhooks, domain->leads, domain->stats.durable);
    for (int i = 0; i < domain->web_count; i++) {
        struct report_mail *mail = mem_new(sizeof *mail);
        mail->mail.kind = MAIL_REPORT;
        mail->report = report_ref(report);
        mailbox_send(domain->web[i], &mail->mail);
    }
    report_unref(report);
}

static void tell_report(struct domain_thread *domain)
{
    send_report(domain, false);
}

/* Sends a report early if somebody came, left or types. With thousands of browsers these changes
 * wait for the next regular report. */
static void show_presence(struct domain_thread *domain)
{
    if (domain->node == NULL) return;
    const struct presence *presence = node_presence(domain->node);
    if (presence_version(presence) == domain->told_presence) return;
    /* The count of browsers may be a second old. When many join at once, the count of people is
     * more up to date. */
    uint64_t people = presence_total(presence), browsers = stats_browsers(&domain->stats);
    uint64_t every_ms =
        PRESENCE_SOON_MS + (people > browsers ? people : browsers) / PRESENCE_BROWSERS;
    if (uv_now(&domain->loop) - domain->told_ms >= every_ms) tell_report(domain);
}

/* The store also records how far raft's log is on disk, to notice at the next start if the log has
 * lost entries. Each mail with events carries that index. Without new events, this sends it
 * alone. */
static void send_marks(struct domain_thread *domain)
{
    uint64_t raft_durable = node_raft_durable(domain->node);
    if (raft_durable <= domain->raft_durable) return;
    domain->raft_durable = raft_durable;
    struct events_mail *mail = mem_new(sizeof *mail);
    mail->mail.kind = MAIL_APPEND;
    mail->index = domain->chat.index;
    mail->raft_durable = raft_durable;
    mailbox_send(domain->store, &mail->mail);
}

static void on_disk_measured(struct disk_space *look)
{
    struct domain_thread *domain =
        (struct domain_thread *)((char *)look - offsetof(struct domain_thread, disk));
    domain->stats.raft_bytes = look->raft_bytes;
    domain->stats.free_bytes = look->free_bytes;
    if (domain->node != NULL) node_disk(domain->node, look->free_bytes);
}

static void on_second(uv_timer_t *timer)
{
    struct domain_thread *domain = timer->data;
    struct stats *stats = &domain->stats;
    if (domain->node == NULL) return;

    disk_space_measure(&domain->disk, &domain->loop, stats->seconds % 10 == 0);
    node_set_browsers(domain->node, stats_browsers(stats),
                      stats->history_bytes + stats->raft_bytes);
    send_marks(domain);
    if (stats->free_bytes >= DISK_FREE_MIN) reads_keeper_save(&domain->reads, &domain->loop);
    send_report(domain, true);
}

static void on_soon(uv_timer_t *timer)
{
    tell_report(timer->data);
}

static void on_change(void *owner)
{
    struct domain_thread *domain = owner;
    if (!uv_is_active((uv_handle_t *)&domain->soon))
        uv_timer_start(&domain->soon, on_soon, CHANGE_SOON_MS, 0);
}

/* Runs ten times a second, for everything that has a time limit. */
static void on_delay(void *owner)
{
    struct domain_thread *domain = owner;
    reads_keeper_tell(&domain->reads, domain->web, domain->web_count, uv_now(&domain->loop));
    settle_event_waits(domain);
    settle_barriers(domain);
    show_presence(domain);
    /* The end of a tail's load may free events, too, without a mail from the store thread. */
    if (domain->node != NULL) node_lag(domain->node, tails_kept_bytes(domain->tails));
}

static void on_cluster_event(void *owner, const struct cluster_event *event)
{
    struct domain_thread *domain = owner;
    stats_event(&domain->stats, event);
    on_change(domain);
}

static void on_fatal(void *owner, int exit_code, const char *sentence)
{
    (void)owner;
    fatal(exit_code, exit_code == 1 ? "node failed" : "node cannot run", sentence);
}

static void on_removed(void *owner)
{
    struct domain_thread *domain = owner;
    struct drain_mail *mail = mem_new(sizeof *mail);
    *mail = (struct drain_mail){.mail.kind = MAIL_DRAIN_ASKED, .timeout_ms = DRAIN_DEFAULT_MS};
    snprintf(mail->reason, sizeof mail->reason, "removed from the cluster");
    mailbox_send(domain->main, &mail->mail);
}

/* ---- mail ---- */

static void on_tail(void *owner, int thread_number, struct room_mail *tail)
{
    struct domain_thread *domain = owner;
    const struct chat_room *room =
        chat_find_room(&domain->chat, slice_make(tail->room, tail->room_len));
    if (thread_number < domain->web_count) {
        if (room != NULL && room->description != NULL)
            tail->description = shared_ref(room->description);
        mailbox_send(domain->web[thread_number], &tail->mail);
        return;
    }
    shared_unref_all(tail->changes, tail->count);
    shared_unref_all(tail->messages, tail->count); /* this thread sends no more mail */
    mem_free(tail);
}

/* Returns -1 after MAIL_QUIET is done. */
static int thread_number(const struct domain_thread *domain, struct web_thread *thread)
{
    const struct mailbox *box = web_thread_mailbox(thread);
    for (int i = 0; i < domain->web_count; i++)
        if (domain->web[i] == box) return i;
    return -1;
}

/* The chat knows every room that has an event on this node, so other rooms need no read of the
 * store. Events that are still missing here arrive later, like new ones. */
static void open_room(struct domain_thread *domain, struct slice room, int number)
{
    if (chat_find_room(&domain->chat, room) == NULL)
        tails_open_empty(domain->tails, room, number);
    else
        tails_open(domain->tails, room, number);
}

static void take_room(struct domain_thread *domain, struct room_mail *mail)
{
    struct slice room = slice_make(mail->room, mail->room_len);
    int number = thread_number(domain, mail->thread);
    bool is_open = mail->mail.kind == MAIL_ROOM_OPEN;
    if (number >= 0 && is_open) open_room(domain, room, number);
    if (number >= 0 && !is_open) tails_close(domain->tails, room, number);
    mem_free(mail);
}

static void take_presence(struct domain_thread *domain, struct presence_mail *mail)
{
    struct slice room = slice_make(mail->room, mail->room_len);
    struct slice name = slice_make(mail->name, mail->name_len);
    if (domain->node != NULL) {
        struct presence *presence = node_presence(domain->node);
        if (mail->what == PRESENCE_ENTER)
            presence_enter(presence, room, &mail->sender_id, name);
        else if (mail->what == PRESENCE_LEAVE)
            presence_leave(presence, room, &mail->sender_id);
        else
            presence_typing(presence, room, &mail->sender_id, uv_now(&domain->loop));
        show_presence(domain);
    }
    mem_free(mail);
}

static void take_read(struct domain_thread *domain, const struct read_mail *mail)
{
    reads_raise(domain->reads.reads, &mail->who, mail->has_name, &mail->room, mail->seq);
}

static void tell_store_use(struct domain_thread *domain, bool is_refusing)
{
    node_store_use(domain->node, &(struct store_use){.bytes = domain->stats.history_bytes,
                                                     .map_bytes = domain->config->store.map_size,
                                                     .is_refusing = is_refusing});
}

static void take_durable(struct domain_thread *domain, struct durable_mail *mail)
{
    tails_durable(domain->tails, mail->number);
    domain->stats.history_bytes = mail->disk_bytes;
    if (domain->node != NULL) {
        node_durable(domain->node, mail->number);
        if (!mail->is_full) node_committed(domain->node, mail->took_ms);
        tell_store_use(domain, mail->is_full);
        node_lag(domain->node, tails_kept_bytes(domain->tails));
    }
    domain->stats.durable = mail->number;
    domain->stats.store_fsync = mail->fsync;
    mem_free(mail);
    settle_barriers(domain);
    webhooks_update(domain->webhooks, domain->leads, domain->stats.durable);
}

static void take_event_wait(struct domain_thread *domain, struct event_wait *mail)
{
    if (domain->web_count == 0) {
        mem_free(mail);
        return;
    }
    event_waits_add(&domain->event_waits, mail, uv_now(&domain->loop));
    settle_event_waits(domain);
}

static void drain(struct domain_thread *domain)
{
    domain->stats.draining = true;
    if (domain->node == NULL) return;
    node_transfer(domain->node, NULL); /* does nothing on a follower */
    tell_report(domain);
}

static void log_status(const struct domain_thread *domain)
{
    struct cluster_status cluster;
    char sentence[HEALTH_SENTENCE_MAX];
    if (domain->node == NULL) return;
    node_status(domain->node, &cluster);
    bool lacks_some = cluster.has_gap && cluster.gap.goal > domain->chat.number;
    uint64_t missing = lacks_some ? cluster.gap.goal - domain->chat.number : 0;
    health_sentence(sentence, &cluster, true);
    log_info("status",
             "sentence=\"%s\" leader=%s term=%" PRIu64 " number=%" PRIu64 " durable=%" PRIu64
             " missing=%" PRIu64 " commit_index=%" PRIu64 " applied_index=%" PRIu64
             " pending=%" PRIu64 " rooms=%zu",
             sentence, cluster.leader[0] == '\0' ? "-" : cluster.leader, cluster.term,
             domain->chat.number, domain->stats.durable, missing, cluster.commit_index,
             cluster.applied_index, cluster.pending, domain->chat.rooms_count);
}

static void now_quiet(void *owner)
{
    struct domain_thread *domain = owner;
    domain->node = NULL;
    domain->webhooks = NULL;
    settle_event_waits(domain);
    domain->web_count = 0;
    uv_sem_post(&domain->quiet);
}

static void stop(struct domain_thread *domain)
{
    assert(domain->node == NULL);
    uv_close((uv_handle_t *)&domain->second, NULL);
    uv_close((uv_handle_t *)&domain->soon, NULL);
    loop_delay_stop(&domain->delay);
    mailbox_close(&domain->mailbox);
}

static void on_mail(void *owner, struct mail *mail)
{
    struct domain_thread *domain = owner;
    switch (mail->kind) {
    case MAIL_COMMAND: take_command(domain, (struct command_mail *)mail); return;
    case MAIL_CHANGE: take_change(domain, (struct change_mail *)mail); return;
    case MAIL_BARRIER: take_barrier(domain, (struct barrier_mail *)mail); return;
    case MAIL_ROOM_OPEN:
    case MAIL_ROOM_CLOSE: take_room(domain, (struct room_mail *)mail); return;
    case MAIL_EVENT_WAIT: take_event_wait(domain, (struct event_wait *)mail); return;
    case MAIL_EVENT_WAIT_END:
        event_waits_drop(&domain->event_waits, &((const struct event_wait *)mail)->who);
        break;
    case MAIL_READ: take_read(domain, (const struct read_mail *)mail); break;
    case MAIL_PRESENCE: take_presence(domain, (struct presence_mail *)mail); return;
    case MAIL_DURABLE: take_durable(domain, (struct durable_mail *)mail); return;
    case MAIL_COUNTERS: {
        const struct counters_mail *counters = (const struct counters_mail *)mail;
        domain->stats.threads[counters->thread_number] = counters->counters;
        break;
    }
    case MAIL_WEBHOOK_SKIP: {
        const struct webhook_skip_mail *skip = (const struct webhook_skip_mail *)mail;
        webhooks_skip(domain->webhooks, skip->name, skip->number);
        break;
    }
    case MAIL_DRAIN: drain(domain); break;
    case MAIL_LOG_STATUS: log_status(domain); break;
    case MAIL_QUIET:
        domain->is_quiet = true;
        settle_barriers(domain);
        send_marks(domain);
        node_stop(domain->node, now_quiet, domain);
        break;
    case MAIL_STOP: stop(domain); break;
    default: assert(false && "unknown kind of mail"); break;
    }
    mem_free(mail);
}

/* ---- start and stop ---- */

static void run(void *argument)
{
    struct domain_thread *domain = argument;
    uv_run(&domain->loop, UV_RUN_DEFAULT);
}

static int start_node(struct domain_thread *domain, struct errmsg *errmsg)
{
    const struct config *config = domain->config;
    struct node_options node_options = {
        .loop = &domain->loop,
        .handler = {.owner = domain,
                    .on_event = on_event,
                    .on_entry = on_entry,
                    .on_change = on_change,
                    .on_cluster_event = on_cluster_event,
                    .on_fatal = on_fatal,
                    .on_removed = on_removed},
        .chat = &domain->chat,
        .dir = domain->dir,
        .meta = domain->meta,
        .name = config->node.name,
        .cluster_name = config->cluster.name,
        .listen = config->cluster.listen,
        .advertise = config->cluster.advertise,
        .http_url = config->http.public_url,
        .version = domain->version,
        .peers = config->cluster.peers,
        .peers_count = config->cluster.peers_count,
        .join = config->cluster.join,
        .store = domain->event_store,
        .reads = domain->reads.reads,
        .keep_log = config->store.keep_log,
        .secret = domain->secret,
        .heartbeat_ms = config->cluster.heartbeat_ms,
        .election_timeout_ms = config->cluster.election_timeout_ms,
    };
    return node_start(&domain->node, &node_options, errmsg);
}

int domain_thread_start(struct domain_thread **out, const struct domain_thread_options *options,
                        struct errmsg *errmsg)
{
    const struct config *config = options->config;
    struct chat_limits limits = {.text_code_points_max = config->chat.message_max,
                                 .rate = config->chat.rate,
                                 .rate_window_ms = config->chat.rate_window_ms};
    struct domain_thread *domain = mem_new(sizeof *domain);
    domain->config = config;
    domain->dir = options->dir;
    domain->event_store = options->store;
    domain->secret = options->secret;
    domain->main = options->main;
    domain->version = options->version;
    domain->is_open = options->is_open;
    domain->disk = (struct disk_space){.dir = options->dir, .on_measured = on_disk_measured};
    domain->answers_last = &domain->answers;
    chat_init(&domain->chat, &limits);

    int rv = event_store_restore(options->store, &domain->chat, errmsg);
    if (rv != 0) goto fail;
    event_store_meta(options->store, &domain->meta);
    domain->raft_durable = domain->meta.raft_durable;
    reads_keeper_open(&domain->reads, options->dir);

    uv_loop_init(&domain->loop);
    uv_sem_init(&domain->quiet, 0);
    stats_init(&domain->stats, uv_now(&domain->loop), clock_wall_ms(), domain->chat.number);
    domain->stats.durable = domain->meta.number;
    domain->stats.history_bytes = event_store_disk_bytes(options->store);
    domain->tails = tails_new(&domain->loop, options->store, domain->meta.number, on_tail, domain);
    mailbox_init(&domain->mailbox, &domain->loop, on_mail, domain);
    uv_timer_init(&domain->loop, &domain->second);
    uv_timer_init(&domain->loop, &domain->soon);
    domain->second.data = domain->soon.data = domain;
    uv_timer_start(&domain->second, on_second, LISTS_EVERY_MS, LISTS_EVERY_MS);
    loop_delay_start(&domain->delay, &domain->loop, &domain->stats.domain_delay, on_delay, domain);
    *out = domain;
    return 0;

fail:
    chat_close(&domain->chat);
    mem_free(domain);
    return rv;
}

struct mailbox *domain_thread_mailbox(struct domain_thread *domain)
{
    return &domain->mailbox;
}

void domain_thread_web(struct domain_thread *domain, struct web_thread *const *threads,
                       size_t threads_count)
{
    assert(threads_count <= STATS_THREADS_MAX);
    for (size_t i = 0; i < threads_count; i++)
        domain->web[i] = web_thread_mailbox(threads[i]);
    domain->web_count = (int)threads_count;
}

void domain_thread_store(struct domain_thread *domain, struct mailbox *store)
{
    domain->store = store;
}

void domain_thread_webhooks(struct domain_thread *domain, struct webhooks *webhooks)
{
    domain->webhooks = webhooks;
}

int domain_thread_run(struct domain_thread *domain, struct errmsg *errmsg)
{
    int rv = start_node(domain, errmsg);
    if (rv != 0) return rv;
    tell_store_use(domain, false);
    reads_keeper_tell(&domain->reads, domain->web, domain->web_count, uv_now(&domain->loop));
    rv = uv_thread_create(&domain->thread, run, domain);
    if (rv == 0) return 0;
    errmsg_set(errmsg, "domain thread: %s", uv_strerror(rv));
    return ERR_IO;
}

void domain_thread_wait_quiet(struct domain_thread *domain)
{
    uv_sem_wait(&domain->quiet);
}

void domain_thread_join(struct domain_thread *domain)
{
    uv_thread_join(&domain->thread);
    uv_loop_close(&domain->loop);
    uv_sem_destroy(&domain->quiet);
    tails_free(domain->tails);
    reads_keeper_close(&domain->reads);
    chat_close(&domain->chat);
    event_waits_close(&domain->event_waits);
    mem_free(domain->to_store.events);
    for (size_t i = 0; i < STATS_THREADS_MAX; i++)
        mem_free(domain->to_web[i].events);
    mem_free(domain);
}
