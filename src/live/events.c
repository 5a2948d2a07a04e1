#include "live/events.h"

#include <assert.h>

#include "base/mem.h"
#include "live/channel.h"

void live_ref_set(struct live_ref *ref, struct slice text)
{
    assert(text.len <= REF_MAX);
    *ref = (struct live_ref){.len = (uint8_t)text.len};
    if (text.len > 0) memcpy(ref->text, text.at, text.len);
}

void handle_event(const struct page_event *table, struct slice name, struct live_event *event)
{
    struct field_error error;
    const struct page_event *row = table;
    while (row != NULL && row->name != NULL && !slice_is(name, row->name))
        row++;
    if (row == NULL || row->name == NULL || (event->wait_ms > 0 && !row->even_if_too_fast)) return;
    if (row->fields != NULL && !fields_check(event->params, row->fields, &error)) return;
    if (row->action != NULL)
        event->channel->host->app->act(event, row->action);
    else
        row->handle(event);
}

void live_answer(struct live_event *event, struct slice response)
{
    event->is_taken = true;
    channel_reply(event->channel, live_ref_text(&event->join_ref), live_ref_text(&event->ref),
                  event->channel->host->app->second->name, "ok", response);
}

/* `event`: the one whose reply must wait, or NULL. */
static struct live_wait *add_wait(struct live_waits *list, struct live *live,
                                  struct live_event *event)
{
    struct live_wait *wait = mem_new(sizeof *wait);
    *wait = (struct live_wait){.list = list, .next = list->first, .live = live};
    list->first = wait;
    list->count++;
    if (event == NULL) return wait;
    event->is_taken = true;
    wait->channel = event->channel;
    wait->join_ref = event->join_ref;
    wait->ref = event->ref;
    return wait;
}

struct live_wait *live_wait(struct live *live)
{
    return add_wait(&live->waits, live, live->running);
}

struct live_wait *live_defer(struct live_event *event)
{
    if (event->live != NULL && event->live->running == event) return live_wait(event->live);
    return add_wait(&event->channel->waits, NULL, event);
}

void live_waits_abandon(struct live_waits *waits)
{
    for (struct live_wait *wait = waits->first; wait != NULL; wait = wait->next)
        wait->list = NULL;
    *waits = (struct live_waits){.first = NULL};
}

static void deliver(struct live_wait *wait, int kind, const struct page_info *info)
{
    struct live_wait **at = &wait->list->first;
    while (*at != wait)
        at = &(*at)->next;
    *at = wait->next;
    wait->list->count--;
    if (wait->live != NULL) {
        live_update(wait->live, &wait->ref, kind, info);
        return;
    }
    struct live_event event = {.channel = wait->channel,
                               .live = channel_mounted(wait->channel),
                               .join_ref = wait->join_ref,
                               .ref = wait->ref};
    wait->channel->host->app->second->handle_info(&event, kind, info);
}

void live_resume(struct live_wait *wait, int kind, const struct page_info *info)
{
    if (wait->list != NULL) deliver(wait, kind, info);
    mem_free(wait);
}
