#include "pages/page.h"

void send_message(struct live_event *event, const struct command *command,
                  const struct json *uploads)
{
    const struct page_host *host = page_host(event->channel->host);
    host->submit(host->owner, live_defer(event), command, uploads);
}

void page_act(struct live_event *event, const struct action_request *request)
{
    const struct page_host *host = page_host(event->channel->host);
    host->act(host->owner, live_defer(event), request);
}

void page_act_here(struct live_event *event, const struct action *action)
{
    if (page_account(event->live) == NULL) return;
    page_act(event, &(struct action_request){action, route_room(event->live->route),
                                             .params = event->params});
}

void page_act_on(struct live_event *event, const struct action *action, struct slice room,
                 const struct account *person)
{
    LOCAL_BUF(target, LOGIN_MAX + 2);
    buf_printf(&target, "@%s", person->login);
    page_act(event, &(struct action_request){.action = action,
                                             .room = room,
                                             .target = buf_slice(&target),
                                             .params = event->params});
}

const char *page_explain(const struct outcome *outcome)
{
    if (outcome->status != 0 && outcome->status != OUTCOME_UNKNOWN) return outcome->message.text;
    return N_("It is not known whether that was done. Try again in a moment.");
}

void page_new_id(const struct live *live, struct command_id *id)
{
    const struct page_host *host = page_host(live->host);
    uint8_t random[10];
    host->random(host->owner, random, sizeof random);
    command_id_make(id, live_wall_ms(live), random);
}

const struct room_card *page_card(const struct live *live, struct slice name)
{
    return catalog_find_for(page_catalog(live->host), page_account(live), name);
}

struct slice page_link_name(const struct live *live, struct slice key)
{
    return catalog_link_name(page_catalog(live->host), key);
}

static struct room_access *access_to(const struct live *live, struct slice room)
{
    return room_access_new(page_accounts(live->host), page_catalog(live->host),
                           &live->session->principal, room);
}

bool page_history(struct live *live, struct slice room, struct page_place place)
{
    const struct page_host *host = page_host(live->host);
    struct room_access *access = access_to(live, room);
    if (access == NULL) return false;
    host->history(host->owner, live_wait(live), access, place);
    room_access_unref(access);
    return true;
}

void page_search(struct live *live, struct slice words, uint64_t before, bool wants_best)
{
    const struct page_host *host = page_host(live->host);
    host->search(host->owner, live_wait(live), words, before, wants_best);
}

bool page_message(const struct live *live, uint64_t number, struct message *message)
{
    const struct page_host *host = page_host(live->host);
    struct message stored;
    if (!host->event(host->owner, &live->session->principal, number, &stored)) return false;
    struct room_access *room = access_to(live, stored.event.room);
    message_drop(&stored);
    bool is_found = room != NULL && host->message(host->owner, room, number, message);
    room_access_unref(room);
    return is_found;
}

uint64_t page_number(const struct live *live, struct slice room, uint64_t seq)
{
    const struct page_host *host = page_host(live->host);
    struct room_access *access = access_to(live, room);
    uint64_t number = access == NULL ? 0 : host->number(host->owner, access, seq);
    room_access_unref(access);
    return number;
}

const struct accounts *page_accounts(const struct live_host *host)
{
    return page_host(host)->accounts == NULL ? NULL : *page_host(host)->accounts;
}

const struct catalog *page_catalog(const struct live_host *host)
{
    return page_host(host)->catalog == NULL ? NULL : *page_host(host)->catalog;
}

const struct account *page_account(const struct live *live)
{
    const struct principal *principal = &live->session->principal;
    if (principal->kind != PRINCIPAL_ACCOUNT) return NULL;
    return accounts_find(page_accounts(live->host), &principal->id);
}

int page_hint(const struct live *live)
{
    return live->is_rejoin || live->is_patch ? CHAT_ACCEPTED : live->route->hint;
}

void page_read(struct live *live, uint64_t position)
{
    const struct page_host *host = page_host(live->host);
    if (live->state != LIVE_DEAD) host->read(host->owner, live, position);
}

void page_mark(const struct live *live, const struct room_key *room, uint64_t position)
{
    const struct page_host *host = page_host(live->host);
    host->mark(host->owner, live, room, position);
}

uint64_t page_read_up_to(const struct live *live, const struct room_key *room)
{
    const struct page_host *host = page_host(live->host);
    return host->read_up_to(host->owner, live, room);
}
