#include "node/worker/page_requests.h"

#include "actions/actions.h"
#include "base/mem.h"
#include "chat/schedules/schedules.h"
#include "node/worker/confirm.h"
#include "node/worker/devices.h"
#include "node/worker/history.h"
#include "node/worker/linked.h"
#include "node/worker/node_urls.h"
#include "node/worker/rooms.h"
#include "node/worker/submit.h"
#include "node/worker/tasks.h"
#include "node/worker/upload_rules.h"
#include "store/find_best.h"
#include "store/position.h"
#include "store/schedule_text.h"

static bool is_there(void *owner)
{
    const struct live_wait *wait = owner;
    return wait->list != NULL;
}

/* ---- acting ---- */

static void on_sent(void *wait, const struct command *command, const struct outcome *outcome)
{
    live_resume(wait, PAGE_SENT, &(struct page_info){.outcome = outcome, .command = command});
}

static void host_submit(void *thread, struct live_wait *wait, const struct command *command,
                        const struct json *uploads)
{
    submit(thread, &wait->channel->session->principal, wait->channel->connection,
           &(struct submission){.command = *command,
                                .uploads = uploads,
                                .has_id = true,
                                .source = SOURCE_SOCKET,
                                .language = wait->channel->language,
                                .on_outcome = on_sent,
                                .owner = wait});
}

static void on_tested(void *owner, const struct round_trip *trip)
{
    struct live_wait *wait = owner;
    uint8_t language = is_there(wait) ? wait->channel->language : LANGUAGE_ENGLISH;
    struct outcome outcome = devices_test_outcome(trip, language);
    live_resume(wait, PAGE_DONE,
                &(struct page_info){.outcome = &outcome, .action = &action_test_push});
}

static void on_done(const struct task *task)
{
    struct live_wait *wait = task->owner;
    struct outcome outcome = task->outcome;
    if (task->action == &action_test_push && outcome.status == 0 && is_there(wait)) {
        outcome = devices_test(page_host(wait->channel->host)->owner, task, on_tested, wait);
        if (outcome.status == 0) return;
    }
    struct page_info info = {.outcome = &outcome, .action = task->action, .room = task->room};
    if (outcome.status == 0 && task->is_unconfirmed) info.question = task->summary;
    live_resume(wait, PAGE_DONE, &info);
}

static void host_act(void *thread, struct live_wait *wait, const struct action_request *request)
{
    struct action_request of_page = *request;
    of_page.language = wait->channel->language;
    of_page.is_from_page = true;
    tasks_run(thread, &wait->channel->session->principal, &of_page, on_done, wait);
}

static void on_ticket(void *wait, struct slice ticket, const struct outcome *outcome)
{
    live_resume(wait, PAGE_TICKET, &(struct page_info){.outcome = outcome, .ticket = ticket});
}

static void host_ticket(void *thread, struct live_wait *wait, struct slice name, uint64_t size)
{
    upload_ticket(thread, &(struct ticket_order){.principal = &wait->channel->session->principal,
                                                 .address = conn_ip(wait->channel->connection),
                                                 .name = name,
                                                 .size = size,
                                                 .language = wait->channel->language,
                                                 .done = on_ticket,
                                                 .owner = wait});
}

/* ---- reading ---- */

static void on_read(void *wait, const struct history_result *result)
{
    live_resume(wait, PAGE_HISTORY,
                &(struct page_info){.outcome = &result->outcome,
                                    .messages = result->messages,
                                    .messages_count = result->count,
                                    .reached_start = result->reached_start,
                                    .next = result->next,
                                    .report = result->report});
}

static struct history_asker asker_of(struct live_wait *wait)
{
    const struct live *live = wait->live;
    return (struct history_asker){
        .principal = &live->session->principal,
        .client = live->get != NULL ? live->get->client : conn_client(live->channel->connection),
        .is_there = is_there,
        .done = on_read,
        .owner = wait};
}

static void host_history(void *thread, struct live_wait *wait, struct room_access *room,
                         struct page_place place)
{
    struct history_asker asker = asker_of(wait);
    struct history_query query = {.room = room,
                                  .around = {place.number, place.seq, place.ahead},
                                  .limit = PAGE_MESSAGES,
                                  .is_for_log = true};
    history_read(thread, &query, &asker);
}

static void host_search(void *thread, struct live_wait *wait, struct slice words, uint64_t before,
                        bool wants_best)
{
    const struct live *live = wait->live;
    struct history_asker asker = asker_of(wait);
    struct search_query query = {.words = words,
                                 .zone =
                                     live->get != NULL ? live->get->own_zone : live->locale.zone,
                                 .before = before,
                                 .limit = wants_best ? PAGE_BEST_MAX : PAGE_FOUND_MAX,
                                 .wait_ms = wants_best ? BEST_WAIT_MS : FIND_WAIT_MS,
                                 .wants_best = wants_best,
                                 .language = live->locale.language};
    history_search(thread, &query, &asker);
}

struct awaiting {
    struct live_wait *wait;
    uint64_t numbers[PAGE_AWAITED_MAX];
};

static void on_stored(void *owner)
{
    struct awaiting *awaiting = owner;
    live_resume(awaiting->wait, PAGE_STORED, &(struct page_info){.numbers = awaiting->numbers});
    mem_free(awaiting);
}

/* It does not wait for a number that no event has yet. */
static void host_await(void *thread, struct live_wait *wait, const uint64_t *numbers)
{
    struct awaiting awaiting = {.wait = wait};
    const struct overview *overview = ((const struct web_thread *)thread)->overview;
    uint64_t last = overview == NULL ? 0 : overview->invalidations.number;
    memcpy(awaiting.numbers, numbers, sizeof awaiting.numbers);
    uint64_t known = web_thread_known(thread);
    uint64_t counted = ((const struct web_thread *)thread)->projections.number;
    for (size_t i = 0; i < PAGE_AWAITED_MAX; i++)
        if (numbers[i] > last && (numbers[i] <= known || numbers[i] <= counted)) last = numbers[i];
    history_await(thread, last, HISTORY_STORE_MAX_MS, on_stored,
                  mem_copy(&awaiting, sizeof awaiting));
}

static bool host_may_be_renumbered(void *owner, const struct sighting *sighting)
{
    const struct web_thread *thread = owner;
    struct event_meta meta;
    if (sighting->number > thread->applied) return true;
    if (event_reader_begin(thread->reader, &meta) != 0) return false;
    bool differs = sighting->number <= meta.number && !sighting_is_stored(thread->reader, sighting);
    event_reader_end(thread->reader);
    return differs;
}

struct sighted {
    struct live_wait *wait;
    struct sighting sighting;
};

static bool is_sighting_stored(void *owner, struct event_reader *reader)
{
    const struct sighted *sighted = owner;
    return sighting_is_stored(reader, &sighted->sighting);
}

static void on_confirmed(void *owner, const struct outcome *outcome, bool is_renumbered)
{
    struct sighted *sighted = owner;
    live_resume(sighted->wait, PAGE_CONFIRMED,
                &(struct page_info){.outcome = outcome, .is_renumbered = is_renumbered});
    mem_free(sighted);
}

static void host_confirm(void *thread, struct live_wait *wait, const struct sighting *sighting)
{
    struct sighted sighted = {wait, *sighting};
    confirm_event(thread, &(struct confirmation){.number = sighting->number,
                                                 .is_stored = is_sighting_stored,
                                                 .done = on_confirmed,
                                                 .owner = mem_copy(&sighted, sizeof sighted)});
}

static bool host_event(void *thread, const struct principal *principal, uint64_t number,
                       struct message *event)
{
    return history_event(thread, principal, number, event);
}

static bool host_message(void *owner, const struct room_access *room, uint64_t number,
                         struct message *message)
{
    const struct web_thread *thread = owner;
    return rooms_read(thread->rooms, room, number, message);
}

static uint64_t host_number(void *thread, const struct room_access *room, uint64_t seq)
{
    return history_number(thread, room, seq);
}

static struct slice host_room_at(void *owner, size_t place)
{
    const struct overview *overview = ((const struct web_thread *)owner)->overview;
    if (overview == NULL || place >= overview->rooms_count) return slice_of("");
    return slice_make(overview->rooms[place].name, overview->rooms[place].name_len);
}

static bool host_is_sent(void *owner, struct slice room)
{
    const struct web_thread *thread = owner;
    return rooms_is_sent(thread->rooms, room);
}

static void host_add_device(void *thread, const struct session *session, struct buf *out)
{
    devices_add_state(out, thread, &session->principal.id, session->number);
}

static void host_add_nodes(void *thread, struct channel *channel, struct buf *out)
{
    node_urls_add(out, thread, page_socket_of(channel)->naming);
}

static uint64_t host_linked(void *owner, const struct principal *principal, struct slice room,
                            uint64_t number, const struct stamp *stamp)
{
    struct room_access *access = web_thread_room(owner, principal, room);
    uint64_t found = access == NULL ? 0 : linked_find(owner, access, number, stamp);
    room_access_unref(access);
    return found;
}

static uint64_t host_merged(void *owner, uint64_t number)
{
    struct reused_numbers reused = linked_reused(owner);
    return is_reused(reused, number) ? reused.merged : 0;
}

static enum chat_rejection host_scheduled(void *owner, const struct scheduled *schedule,
                                          struct buf *text)
{
    struct web_thread *thread = owner;
    struct directory directory = web_thread_directory(thread);
    if (text != NULL) (void)schedule_add_text(text, thread->reader, schedule);
    return schedule_failure(schedule, directory.cluster);
}

void page_requests_offer(struct page_host *host)
{
    host->submit = host_submit;
    host->act = host_act;
    host->ticket = host_ticket;
    host->history = host_history;
    host->search = host_search;
    host->await = host_await;
    host->may_be_renumbered = host_may_be_renumbered;
    host->confirm = host_confirm;
    host->event = host_event;
    host->message = host_message;
    host->linked = host_linked;
    host->merged = host_merged;
    host->number = host_number;
    host->room_at = host_room_at;
    host->is_sent = host_is_sent;
    host->scheduled = host_scheduled;
    host->add_device = host_add_device;
    host->add_nodes = host_add_nodes;
}
