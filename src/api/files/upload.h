/* Cuts a request's body into pieces, and passes them to the files thread while more arrive. When
 * the file is complete, responds with the token that sends it. */
#pragma once
#include "api/context.h"
#include "node/worker/upload_rules.h"

/* Receives a file whose size is only known at the body's end. Without a name in `ticket`, the body
 * must be a form. */
void upload_whole(struct request_context *ctx, const struct http_request *request,
                  const struct ticket *ticket);
/* Receives pieces of the ticket's file from `offset` on, where one begins. */
void upload_part(struct request_context *ctx, const struct http_request *request,
                 const struct ticket *ticket, uint64_t offset);
/* Receives all of the ticket's file, bare or in a form. Responds with 200, as Slack does. */
void upload_exact(struct request_context *ctx, const struct http_request *request,
                  const struct ticket *ticket);
/* Like outcome_respond, but a 429 gets no Retry-After: an allowance comes back over hours. */
void upload_refuse(struct request_context *ctx, const struct outcome *refusal);
