#include "node/sign_in_services.h"

int sign_in_services_start(struct sign_in_services *services, const struct config *config,
                           struct errmsg *errmsg)
{
    *services = (struct sign_in_services){.provider.config = config};
    guesses_init(&services->guesses);
    int rv = job_thread_start(&services->passwords, errmsg);
    return rv == 0 ? job_thread_start(&services->network, errmsg) : rv;
}

void sign_in_services_cancel(struct sign_in_services *services)
{
    job_thread_cancel(services->passwords);
    job_thread_cancel(services->network);
}

void sign_in_services_stop(struct sign_in_services *services)
{
    job_thread_stop(services->passwords);
    job_thread_stop(services->network);
    provider_close(&services->provider);
    guesses_close(&services->guesses);
}
