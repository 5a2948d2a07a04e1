#include "node/worker/upload_rules.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/little_endian.h"
#include "base/mem.h"

/* Uses the largest unit that keeps the number exact. */
static const char *size_text(struct errmsg *out, uint64_t size)
{
    static const char *const units[] = {"bytes", "KiB", "MiB", "GiB"};
    size_t unit = 0;
    for (; size > 0 && size % 1024 == 0 && unit + 1 < sizeof units / sizeof *units; unit++)
        size /= 1024;
    errmsg_set(out, "%" PRIu64 " %s", size, units[unit]);
    return out->text;
}

int64_t upload_now_ms(const struct web_thread *thread)
{
    const struct report *report = thread->report;
    int64_t now_ms = clock_wall_ms();
    if (report == NULL) return now_ms;
    return (now_ms > report->last_event_ms ? now_ms : report->last_event_ms) + report->set_back_ms;
}

/* A stranger can take a new name or cookie at any time, so the address pays. */
struct ticket upload_begin(const struct web_thread *thread, const struct principal *principal,
                           struct slice address)
{
    uint8_t random[10];
    struct ticket ticket = {.payer = little_load(principal->id.bytes, 8),
                            .per_day = thread->config->files.per_day};
    if (principal->kind == PRINCIPAL_ANONYMOUS || principal->kind == PRINCIPAL_VISITOR) {
        ticket.payer = ip_number(address);
        ticket.per_day = thread->config->files.stranger_per_day;
    }
    crypto_random(random, sizeof random);
    file_id_make(&ticket.id, upload_now_ms(thread), random);
    return ticket;
}

bool upload_is_allowed(const struct web_thread *thread, uint64_t size, struct outcome *refusal)
{
    uint64_t max = thread->config->files.max_size;
    struct errmsg text;
    if (thread->overview == NULL || thread->overview->door != OVERVIEW_OPEN) {
        *refusal = outcome_failed(
            503, "catching_up", "This node is catching up. Try another one, or again in a moment.");
    } else if (thread->report->cluster.format < FORMAT_FILES) {
        *refusal = outcome_rejected(CHAT_NOT_YET);
    } else if (max == 0) {
        *refusal = outcome_failed(413, "file_too_large", "This chat takes no files.");
    } else if (size > max) {
        *refusal = outcome_failed(413, "file_too_large", "A file can have at most %s.",
                                  size_text(&text, max));
    } else {
        return true;
    }
    return false;
}

static struct outcome explain_allowance(uint64_t per_day, uint64_t size)
{
    struct errmsg text;
    if (per_day == 0)
        return outcome_failed(429, "upload_limit",
                              "You may not upload files here. Ask an administrator.");
    return outcome_failed(
        429, "upload_limit", "You can upload %s a day, and %s", size_text(&text, per_day),
        size > per_day ? "this file is larger."
                       : "too little of that is left. It comes back over the next hours.");
}

struct outcome upload_explain(const struct file_request *request)
{
    switch (request->status) {
    case ERR_DENIED: return explain_allowance(request->allowance.per_day, request->file.size);
    case ERR_FULL: return outcome_rejected(CHAT_FILES_FULL);
    case ERR_DATA:
        return outcome_failed(410, "upload_gone",
                              "This ticket was used for other bytes. Get a new one.");
    case ERR_NO_LEADER:
        return outcome_failed(
            503, "no_leader",
            "Too few nodes of the cluster can be reached. Try again in a moment.");
    case ERR_CLOSED:
        return outcome_failed(503, "stopping", "This node is stopping. Try another one.");
    default:
        return outcome_failed(
            503, "unwritable",
            "The file could not be written to disk. Try again, or at another node.");
    }
}

/* ---- tickets ---- */

struct signing {
    struct web_thread *thread;
    struct ticket ticket;
    struct outcome refusal;
    void (*done)(void *owner, struct slice ticket, const struct outcome *outcome);
    void *owner;
};

static void finish(void *owner)
{
    struct signing *signing = owner;
    LOCAL_BUF(ticket, TOKEN_MAX);
    if (signing->refusal.status == 0) ticket_add(&ticket, &signing->thread->keys, &signing->ticket);
    signing->done(signing->owner, buf_slice(&ticket), &signing->refusal);
    mem_free(signing);
}

static void on_admitted(void *owner, const struct file_request *request)
{
    struct signing *signing = owner;
    if (request->status != 0) signing->refusal = upload_explain(request);
    finish(signing);
}

void upload_ticket(struct web_thread *thread, const struct ticket_order *order)
{
    struct signing *signing = mem_new(sizeof *signing);
    struct ticket *ticket = &signing->ticket;
    *signing = (struct signing){.thread = thread,
                                .ticket = upload_begin(thread, order->principal, order->address),
                                .done = order->done,
                                .owner = order->owner};
    ticket->size = order->size;
    ticket_set_name(ticket, order->name);
    if (order->principal->kind == PRINCIPAL_VISITOR && order->principal->name_len == 0) {
        signing->refusal = outcome_rejected(CHAT_NAME_INVALID);
    } else if (upload_is_allowed(thread, order->size, &signing->refusal)) {
        struct file_request request = {.task = FILE_ADMIT,
                                       .file.size = order->size,
                                       .allowance = {ticket->payer, ticket->per_day}};
        web_thread_files(thread, &request, on_admitted, signing);
        return;
    }
    background_later(thread->background, 0, finish, signing);
}
