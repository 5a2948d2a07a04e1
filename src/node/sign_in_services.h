/* The state for sign-ins that all web threads share. */
#pragma once
#include "auth/guesses.h"
#include "auth/provider.h"
#include "node/job_thread.h"

enum { PROVIDER_WORKERS = 16 };

struct provider_worker { /* for one sign-in at a time. The provider may be slow or down */
    struct job_thread *thread;
    struct provider provider; /* belongs to `thread` */
};

struct sign_in_services {
    struct guesses guesses;
    struct job_thread *passwords;
    struct provider_worker workers[PROVIDER_WORKERS];
    size_t workers_count; /* 0 until there is a provider */
};

/* Returns 0 or ERR_IO. After an error the process must end. */
int sign_in_services_start(struct sign_in_services *services, struct errmsg *errmsg);
/* Gives the workers these settings, and starts them once there is a provider.
 * Call it before the web threads get the settings. Returns 0 or ERR_IO. */
int sign_in_services_follow(struct sign_in_services *services, const struct config *config,
                            struct errmsg *errmsg);
/* Call it before the web threads are stopped, and sign_in_services_stop after that. */
void sign_in_services_cancel(struct sign_in_services *services);
void sign_in_services_stop(struct sign_in_services *services);

/* Returns the worker with the shortest queue. There must be a provider. Any thread. */
struct provider_worker *sign_in_services_worker(struct sign_in_services *services);
