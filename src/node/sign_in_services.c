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

/* What the line has fetched may be of another provider. */
static void take_news(void *owner)
{
    const struct news *news = owner;
    provider_close(news->provider);
    news->provider->config = news->config;
}

int sign_in_services_follow(struct sign_in_services *services, const struct config *config,
                            struct errmsg *errmsg)
{
    for (size_t i = 0; config->accounts.oidc_issuer[0] != '\0' && i < PROVIDER_LINES; i++) {
        struct provider_line *line = &services->lines[i];
        if (i == services->lines_count) {
            if (job_thread_start(&line->thread, errmsg) != 0) return ERR_IO;
            services->lines_count++;
        }
        struct news news = {&line->provider, config};
        job_thread_post(line->thread, take_news, mem_copy(&news, sizeof news));
    }
    return 0;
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
