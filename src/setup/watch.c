#include "setup/watch.h"

#include "base/clock.h"
#include "client/outgoing.h"
#include "cluster/health/checks.h"

enum { EVERY_MS = 10 * 1000, REQUEST_MS = 5000, BODY_MAX = 4096, WARNING_S = 14 * 24 * 3600 };
enum { FAILURES_MIN = 3 }; /* Caddy may just be starting or reloading */

/* Caddy renews a certificate when a third of its life is left, which may be only hours. */
static bool ends_soon(const struct outgoing_certificate *certificate, bool is_own)
{
    int64_t left_s = certificate->ends_s - clock_wall_ms() / 1000;
    return left_s < WARNING_S &&
           (is_own || left_s < (certificate->ends_s - certificate->starts_s) / 4);
}

static void request(struct watch *watch, const struct setup *setup)
{
    char url[2 * URL_MAX];
    bool is_own = setup->config.caddy.certificate_file[0] != '\0';
    struct outgoing_certificate certificate = {0};
    struct outgoing_response response;
    LOCAL_BUF(body, BODY_MAX);
    snprintf(url, sizeof url, "https://%s/livez", setup_name(setup));
    outgoing_fetch(&(struct outgoing_post){.url = url,
                                           .timeout_ms = REQUEST_MS,
                                           .address = "127.0.0.1",
                                           .ca_file = is_own ? "/etc/caddy/livetea/own.pem" : NULL,
                                           .certificate = &certificate},
                   &response, &body);
    if (response.status == 200 && slice_is(buf_slice(&body), "ok\n")) {
        *watch = (struct watch){.next_ms = clock_ms() + EVERY_MS};
        if (ends_soon(&certificate, is_own)) watch->failed = CHECK_BIT(CHECK_ENDING);
        return;
    }
    if (++watch->failures < FAILURES_MIN) return;
    watch->failed = CHECK_BIT(certificate.is_expired ? CHECK_EXPIRED : CHECK_HTTPS);
    if (response.status != 0) errmsg_set(&response.error, "it has status %d", response.status);
    if (watch->failures == FAILURES_MIN)
        setup_fail(setup, "%s fails on this machine: %s.", url, response.error.text);
}

void watch_https(struct watch *watch, const struct setup *setup, bool is_current)
{
    if (!setup_has_caddy(setup))
        *watch = (struct watch){0};
    else if (clock_ms() >= watch->next_ms)
        request(watch, setup);
    /* After a restart of this service, the earlier result stays until there is a new one. */
    if (watch->failures > 0 && watch->failures < FAILURES_MIN) return;
    /* If this fails, the node notices that the file is old. */
    (void)checks_save(setup->config.node.data_dir, CHECK_HTTPS_FILE,
                      watch->failed | (is_current ? 0 : CHECK_BIT(CHECK_SITE)));
}
