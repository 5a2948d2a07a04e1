/* Answers the HTTP requests of one web thread: pages, forms, and the API for programs and
 * administrators. routes.h lists the addresses.
 *
 * API errors have the form {"error":"word","message":"An error message."}. Unknown parameters and
 * members are errors too, because they may be misspelt.
 */
#pragma once
#include "api/origin.h"
#include "api/trusted_networks.h"
#include "config/secret.h"
#include "web/conn.h"

struct nonces;
struct report;
struct site;
struct web_thread;

struct api {
    struct web_thread *thread;
    struct trusted_networks trusted; /* who may read internal details */
    const struct secret *secret;     /* recognises administrators */
    struct nonces *nonces;           /* shared by the APIs of all web threads */
    struct origins origins;
    struct site *site;
    unsigned drains_held; /* connections that stay open until the process ends */

    /* ---- private to api.c ---- */
    const struct report *origins_from; /* the report whose members `origins` has */
    struct buf decoded;                /* values from the path of the current request */
};

struct api *api_new(struct web_thread *thread, const struct trusted_networks *trusted,
                    const struct secret *secret, struct nonces *nonces);
/* Call it after web_thread_join, which may still answer requests. */
void api_free(struct api *api);
/* The handler for web_thread_listen. */
struct conn_handler api_handler(struct api *api);
