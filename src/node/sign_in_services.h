/* The state for sign-ins that all web threads share. */
#pragma once
#include "auth/guesses.h"
#include "auth/provider.h"
#include "node/job_thread.h"

struct sign_in_services {
    struct guesses guesses;
    struct job_thread *passwords;
    struct job_thread *network; /* for the provider, which may be slow or down */
    struct provider provider;   /* belongs to `network` */
};

/* Returns 0 or ERR_IO. After an error the process must end. */
int sign_in_services_start(struct sign_in_services *services, const struct config *config,
                           struct errmsg *errmsg);
/* Call it before the web threads are stopped, and sign_in_services_stop after that. */
void sign_in_services_cancel(struct sign_in_services *services);
void sign_in_services_stop(struct sign_in_services *services);
