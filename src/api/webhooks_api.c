/* POST /api/cluster/webhooks/:name/skip: gives up on events that an outgoing webhook rejects. */
#include <inttypes.h>

#include "api/admin_api.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "node/web_thread.h"

static const struct webhook_status *find_webhook(const struct report *report, struct slice name)
{
    for (size_t i = 0; i < report->webhooks_count; i++)
        if (slice_is(name, report->webhooks[i].name)) return &report->webhooks[i];
    return NULL;
}

static void skip(struct exchange *exchange, const struct webhook_status *webhook, uint64_t number)
{
    struct webhook_skip_mail *mail = mem_new(sizeof *mail);
    *mail = (struct webhook_skip_mail){.mail.kind = MAIL_WEBHOOK_SKIP, .number = number};
    memcpy(mail->name, webhook->name, sizeof mail->name);
    web_thread_mail_domain(exchange->thread, &mail->mail);
    log_info("an administrator skips events of a webhook", "name=%s number=%" PRIu64, webhook->name,
             number);
    exchange_json(exchange, 202, slice_of("{\"skipping\":true}\n"));
}

void answer_webhook_skip(struct exchange *exchange, const struct http_request *request,
                         const struct route_match *match)
{
    const struct report *report = exchange->thread->report;
    struct json *body;
    struct errmsg sentence;
    int64_t number = 0;
    if (report == NULL) {
        exchange_starting(exchange);
        return;
    }
    if (!admin_body_read(exchange, request, &body)) return;
    bool is_valid = json_count(body) == 1 && json_to_i64(json_get(body, "number"), &number);
    json_free(body);

    const struct webhook_status *webhook = find_webhook(report, match->values[0]);
    if (!is_valid || number < 1) {
        exchange_error(exchange, 400, "bad_body",
                       "The body must be {\"number\":N}, with the last event to skip.");
    } else if (webhook == NULL) {
        exchange_error(exchange, 404, "no_webhook",
                       "This node's hooks_file has no webhook with that name.");
    } else if ((uint64_t)number > report->events) {
        errmsg_set(&sentence, "There is no event %" PRId64 " yet. The newest is %" PRIu64 ".",
                   number, report->events);
        exchange_error(exchange, 409, "no_event", sentence.text);
    } else {
        skip(exchange, webhook, (uint64_t)number);
    }
}
