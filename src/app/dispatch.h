/* Takes the HTTP requests and WebSockets of one web thread. Finds each request's route
 * (api/routes.h) and its principal (auth/authenticate.h), and calls the route's handler.
 */
#pragma once
#include "api/context.h"

struct api *api_new(struct web_thread *thread, const struct trusted_networks *trusted,
                    const struct secret *secret, struct nonces *nonces,
                    struct sign_in_services *services);
/* Call it after web_thread_join, which may still answer requests. */
void api_free(struct api *api);
/* The handler for web_thread_listen. */
struct conn_handler api_handler(struct api *api);
