#include "checker_states.h"

#include <inttypes.h>

#include "base/mem.h"
#include "chat/accounts/all_accounts.h"
#include "declared.h"
#include "store/read_all.h"

/* ---- two states ---- */

/* Returns what differs, or NULL. */
static const char *difference(const struct chat *one, const struct chat *other)
{
    char deletions[2][DELETIONS_SIZE];
    if (one->number != other->number) return "events";
    if (accounts_count(one->accounts) != accounts_count(other->accounts)) return "accounts";
    for (size_t i = 0; i < accounts_count(one->accounts); i++) {
        const struct account *account = accounts_at(one->accounts, i);
        const struct account *same = accounts_find(other->accounts, &account->id);
        if (same == NULL || !account_equal(account, same)) return "accounts";
    }
    if (one->rooms_count != other->rooms_count) return "rooms";
    for (const struct chat_room *room = one->newest; room != NULL; room = room->older) {
        const struct chat_room *same = chat_find_room(other, chat_room_name(room));
        if (same == NULL ||
            !slice_equal(shared_slice_or_empty(room->state), shared_slice_or_empty(same->state)))
            return "rooms";
    }
    deletions_encode(deletions[0], &one->deletions);
    deletions_encode(deletions[1], &other->deletions);
    if (memcmp(deletions[0], deletions[1], DELETIONS_SIZE) != 0) return "deletions";
    return one->last_settings == other->last_settings ? NULL : "settings";
}

static bool check_same(const struct checked_node *node, const struct checked_node *first,
                       struct errmsg *errmsg)
{
    const char *what = difference(node->chat, first->chat);
    if (what != NULL) errmsg_set(errmsg, "%s has other %s than %s", node->name, what, first->name);
    return what == NULL;
}

static bool check_restart(const struct checked_node *node, struct errmsg *errmsg)
{
    struct chat restarted;
    chat_init(&restarted, &node->chat->limits);
    int rv = event_store_restore(node->store, &restarted, errmsg);
    const char *what = rv == 0 ? difference(node->chat, &restarted) : NULL;
    if (what != NULL) errmsg_set(errmsg, "%s has other %s after a restart", node->name, what);
    chat_close(&restarted);
    return rv == 0 && what == NULL;
}

/* ---- a state and its history ---- */

struct history {
    struct event *events; /* they point into `bytes` */
    struct shared **bytes;
    size_t count;
};

static bool add_event(void *owner, const struct event *event, struct slice bytes)
{
    struct history *history = owner;
    size_t place = history->count++;
    (void)event;
    history->bytes[place] = shared_copy(bytes);
    return event_decode(&history->events[place], shared_slice(history->bytes[place]), NULL) == 0;
}

/* Has too few events if the store cannot be read. */
static struct history read_history(const struct checked_node *node)
{
    size_t count = node->chat->number;
    struct history history = {.events = mem_new_array(count + 1, sizeof(struct event)),
                              .bytes = mem_new_array(count + 1, sizeof(struct shared *))};
    if (event_reader_begin(node->reader, NULL) != 0) return history;
    (void)event_reader_from(node->reader, 1, count, add_event, &history);
    event_reader_end(node->reader);
    return history;
}

static void close_history(struct history *history)
{
    shared_unref_all(history->bytes, history->count);
    mem_free(history->bytes);
    mem_free(history->events);
}

/* Does the later event replace or delete the body of the earlier one? */
static bool ends(const struct event *later, const struct event *event)
{
    if (later->kind == EVENT_ACCOUNT_ERASED && later->version >= FORMAT_ERASED_TRACES &&
        (event->kind == EVENT_PUSH_SUBSCRIBED || event->kind == EVENT_LATER_SET))
        return sender_id_equal(&later->account, &event->sender_id);
    switch ((int)later->kind) {
    case EVENT_MESSAGE_REMOVED:
    case EVENT_DESCRIPTION_REMOVED: return later->about == event->number;
    case EVENT_MESSAGES_EXPIRED:
    case EVENT_ROOM_DELETED:
        return is_message(event) && slice_equal(later->room, event->room) &&
               (later->kind == EVENT_ROOM_DELETED || event->number <= later->about);
    case EVENT_SETTINGS_SHARED: return event->kind == later->kind;
    case EVENT_RESET_LINK_MADE:
        return event->kind == EVENT_EMAIL_SET && sender_id_equal(&later->account, &event->account);
    default:
        return (general_kind(later->kind) == general_kind(event->kind) ||
                later->kind == EVENT_ACCOUNT_ERASED) &&
               is_property_kind(event->kind) && sender_id_equal(&later->account, &event->account);
    }
}

/* Returns what is wrong with the event, or NULL. */
static const char *judge(const struct chat *chat, const struct history *history,
                         const struct event *event, uint64_t restored)
{
    const struct account *account = accounts_find(chat->accounts, &event->account);
    if (is_account_kind(event->kind) && account == NULL) return "has no account";
    bool is_ended = false;
    for (size_t i = event->number; i < history->count && !is_ended; i++)
        is_ended = ends(&history->events[i], event);
    bool is_replaced = is_account_kind(event->kind) && declared_is_replaced(account, event);
    if ((is_ended || is_replaced) && is_erasable(event) && !event->is_erased)
        return "still has its body";
    if (!is_property_kind(event->kind)) return NULL;
    if (account->is_erased && is_erasable(event))
        return declared_is_kept(account, event->kind, slice_of("")) ? NULL : "outlives its account";
    if (is_ended) return NULL;
    for (size_t i = event->number; event->kind == EVENT_CODES_GUESSED && i < history->count; i++) {
        const struct event *later = &history->events[i];
        if (later->kind == EVENT_TIME_SET_BACK && later->at_ms == account->guessed_ms) return NULL;
    }
    if (event->is_erased) return event->number <= restored ? NULL : "has lost its body";
    return declared_is_kept(account, event->kind, event->body) ? NULL : "is not in its account";
}

/* Nodes with the same state and the same erasures need no judgement of their own. */
static bool check_history(const struct checked_node *node, const struct history *first,
                          bool is_first, uint64_t restored, struct errmsg *errmsg)
{
    struct history history = read_history(node);
    bool is_good = history.count == node->chat->number && history.count == first->count;
    if (!is_good) errmsg_set(errmsg, "%s cannot read its history", node->name);
    for (size_t i = 0; is_good && i < history.count; i++) {
        const struct event *event = &history.events[i];
        const char *wrong = is_first ? judge(node->chat, &history, event, restored) : NULL;
        if (event->is_erased != first->events[i].is_erased) wrong = "is erased only on some nodes";
        is_good = wrong == NULL;
        if (!is_good)
            errmsg_set(errmsg, "%s: event %" PRIu64 ", %s, %s", node->name, event->number,
                       event_kinds[event->kind].type.at, wrong);
    }
    close_history(&history);
    return is_good;
}

bool states_check(const struct checked_node *nodes, size_t count, uint64_t restored,
                  struct errmsg *errmsg)
{
    if (count == 0) return true;
    struct history first = read_history(&nodes[0]);
    bool is_good = true;
    for (size_t i = 0; is_good && i < count; i++)
        is_good = check_same(&nodes[i], &nodes[0], errmsg) && check_restart(&nodes[i], errmsg) &&
                  check_history(&nodes[i], &first, i == 0, restored, errmsg);
    close_history(&first);
    return is_good;
}
