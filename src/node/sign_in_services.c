#include "node/sign_in_services.h"

int sign_in_services_start(struct sign_in_services *services, const struct config *config,
                           struct errmsg *errmsg)
{
    *services = (struct sign_in_services){0};
    guesses_init(&services->guesses);
    int rv = job_thread_start(&services->passwords, errmsg);
    if (config->accounts.oidc_issuer[0] != '\0') services->lines_count = PROVIDER_LINES;
    for (size_t i = 0; rv == 0 && i < services->lines_count; i++) {
        services->lines[i].provider.config = config;
        rv = job_thread_start(&services->lines[i].thread, errmsg);
    }
    return rv;
}

void sign_in_services_cancel(struct sign_in_services *services)
{
    job_thread_cancel(services->passwords);
    for (size_t i = 0; i < services->lines_count; i++)
        job_thread_cancel(services->lines[i].thread);
}

void sign_in_services_stop(struct sign_in_services *services)
{
    job_thread_stop(services->passwords);
    for (size_t i = 0; i < services->lines_count; i++) {
        job_thread_stop(services->lines[i].thread);
        provider_close(&services->lines[i].provider);
    }
    guesses_close(&services->guesses);
}

struct provider_line *sign_in_services_line(struct sign_in_services *services)
{
    struct provider_line *best = &services->lines[0];
    for (size_t i = 1; i < services->lines_count; i++)
        if (job_thread_load(services->lines[i].thread) < job_thread_load(best->thread))
            best = &services->lines[i];
    return best;
}
