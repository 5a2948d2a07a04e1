/* Decides who may upload how much, for pages and the API alike, and explains refusals. */
#pragma once
#include "chat/files/file_tokens.h"
#include "chat/outcome.h"
#include "node/worker/web_thread.h"

/* The time for the ids and deadlines of files (chat/files/files.h). */
int64_t upload_now_ms(const struct web_thread *thread);
/* Returns a ticket with a new id and the principal's allowance, but without name and size.
 * `address` is from conn_ip. */
struct ticket upload_begin(const struct web_thread *thread, const struct principal *principal,
                           struct slice address);
/* Checks the cluster's data format, and a file's size. */
bool upload_is_allowed(const struct web_thread *thread, uint64_t size, struct outcome *refusal,
                       uint8_t language);
/* Explains why a FILE_ADMIT or FILE_APPEND has failed. */
struct outcome upload_explain(const struct file_request *request, uint8_t language);

struct ticket_order {
    const struct principal *principal;
    struct slice address, name;
    uint64_t size;
    uint8_t language; /* of an error with values */
    /* The ticket is empty after a failure. */
    void (*done)(void *owner, struct slice ticket, const struct outcome *outcome);
    void *owner;
};

/* Checks all limits, and signs a ticket. `done` follows in a later turn of the loop. */
void upload_ticket(struct web_thread *thread, const struct ticket_order *order);
