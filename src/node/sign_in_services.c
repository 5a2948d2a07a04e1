#include "node/sign_in_services.h"

#include "base/mem.h"

int sign_in_services_start(struct sign_in_services *services, struct errmsg *errmsg)
{
    *services = (struct sign_in_services){0};
    guesses_init(&services->guesses);
    return job_thread_start(&services->passwords, errmsg);
}

struct news {
    struct provider *provider;
    const struct config *config;
};

/* Drops the cached metadata and keys, because the new settings may name another provider. */
static void take_news(void *owner)
{
    const struct news *news = owner;
    provider_close(news->provider);
    news->provider->config = news->config;
}

int sign_in_services_follow(struct sign_in_services *services, const struct config *config,
                            struct errmsg *errmsg)
{
    for (size_t i = 0; config->accounts.oidc_issuer[0] != '\0' && i < PROVIDER_WORKERS; i++) {
        struct provider_worker *worker = &services->workers[i];
        if (i == services->workers_count) {
            if (job_thread_start(&worker->thread, errmsg) != 0) return ERR_IO;
            services->workers_count++;
        }
        struct news news = {&worker->provider, config};
        job_thread_post(worker->thread, take_news, mem_copy(&news, sizeof news));
    }
    return 0;
}

void sign_in_services_cancel(struct sign_in_services *services)
{
    job_thread_cancel(services->passwords);
    for (size_t i = 0; i < services->workers_count; i++)
        job_thread_cancel(services->workers[i].thread);
}

void sign_in_services_stop(struct sign_in_services *services)
{
    job_thread_stop(services->passwords);
    for (size_t i = 0; i < services->workers_count; i++) {
        job_thread_stop(services->workers[i].thread);
        provider_close(&services->workers[i].provider);
    }
    guesses_close(&services->guesses);
}

struct provider_worker *sign_in_services_worker(struct sign_in_services *services)
{
    struct provider_worker *best = &services->workers[0];
    for (size_t i = 1; i < services->workers_count; i++)
        if (job_thread_load(services->workers[i].thread) < job_thread_load(best->thread))
            best = &services->workers[i];
    return best;
}
