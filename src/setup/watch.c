#include "setup/watch.h"

#include "base/clock.h"
#include "base/json.h"
#include "base/text.h"
#include "cli/diagnosis.h"
#include "client/outgoing.h"
#include "cluster/health/checks.h"
#include "config/settings.h"
#include "setup/addresses.h"

enum { EVERY_MS = 10 * 1000, REQUEST_MS = 5000, BODY_MAX = 4096, WARNING_S = 14 * 24 * 3600 };
enum { FAILURES_MIN = 3 };                 /* Caddy may just be starting or reloading */
enum { OTHER_MS = 2000, MISSES_MIN = 12 }; /* a machine notices its own dead Caddy sooner */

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
        watch->next_ms = clock_ms() + EVERY_MS;
        watch->failures = 0;
        watch->failed = ends_soon(&certificate, is_own) ? CHECK_BIT(CHECK_ENDING) : 0;
        return;
    }
    if (++watch->failures < FAILURES_MIN) return;
    watch->failed = CHECK_BIT(certificate.is_expired ? CHECK_EXPIRED : CHECK_HTTPS);
    if (response.status != 0) errmsg_set(&response.error, "it has status %d", response.status);
    if (watch->failures == FAILURES_MIN)
        setup_fail(setup, "%s fails on this machine: %s.", url, response.error.text);
}

/* The status names a dead node or Caddy already, and a stand-by may have no proxy. */
static bool should_respond(const struct json *member)
{
    return slice_is(json_text(member, "role"), "voter") &&
           !slice_is(json_text(member, "state"), "away") &&
           slice_starts(json_text(member, "http"), slice_of("https://")) &&
           !slice_is(json_slice(json_at(json_get(member, "problems"), 0)),
                     check_names[CHECK_HTTPS]);
}

/* A machine cannot test its own firewall. Plain HTTP gets status 400 from port 443, whatever the
 * certificate is. */
static void try_other(struct watch *watch, struct setup *setup)
{
    char address[ADDRESS_MAX + 1], url[URL_MAX + ADDRESS_MAX];
    struct outgoing_response response = {0};
    LOCAL_RESPONSE(status);
    LOCAL_BUF(body, BODY_MAX);
    const struct json *members =
        json_get(diagnosis_fetch_status(&setup->admin.client, &status, NULL), "members");
    if (json_count(members) == 0) return;
    const struct json *member = json_at(members, watch->other % json_count(members));
    bool is_due =
        should_respond(member) && !slice_is(json_text(member, "name"), setup->config.node.name);
    text_copy(address, sizeof address, json_text(member, "address"));
    if (is_due && setting_address_problem(slice_from(address)) == NULL) {
        struct slice host = address_host(address);
        snprintf(url, sizeof url, "http://%.*s:443/", (int)host.len, host.at);
        outgoing_fetch(&(struct outgoing_post){.url = url, .timeout_ms = OTHER_MS}, &response,
                       &body);
        if (response.status == 0 && ++watch->misses == MISSES_MIN)
            setup_fail(setup,
                       "%.*s does not answer on port 443. Open it in that machine's firewall.",
                       (int)host.len, host.at);
        if (response.status == 0) return;
    }
    watch->other++;
    watch->misses = 0;
}

void watch_https(struct watch *watch, struct setup *setup, bool is_current)
{
    if (!setup_has_caddy(setup))
        *watch = (struct watch){0};
    else if (clock_ms() >= watch->next_ms)
        request(watch, setup);
    if (setup_has_caddy(setup)) try_other(watch, setup);
    /* After a restart of this service, the earlier result stays until there is a new one. */
    if (watch->failures > 0 && watch->failures < FAILURES_MIN) return;
    /* If this fails, the node notices that the file is old. */
    (void)checks_save(setup->config.node.data_dir, CHECK_HTTPS_FILE,
                      watch->failed | (is_current ? 0 : CHECK_BIT(CHECK_SITE)) |
                          (watch->misses < MISSES_MIN ? 0 : CHECK_BIT(CHECK_FIREWALL)));
}
