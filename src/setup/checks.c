/* The checks of `livetea setup`, before and after its changes. Each error says how to fix it. */
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "client/outgoing.h"
#include "setup/addresses.h"
#include "setup/setup.h"

enum { REQUEST_MS = 3000, POLL_MS = 250, OTHERS_MS = 15 * 1000, BODY_MAX = 64 * 1024 };

/* ---- this machine ---- */

bool check_system(const struct setup *setup)
{
    if (access("/run/systemd/system", F_OK) != 0)
        return setup_fail(setup,
                          "systemd does not run here. In a container, use `livetea serve`: "
                          "see docs/containers.md, or /-/help/containers on a running node.");
    return geteuid() == 0 || setup_fail(setup, "this needs root: run it with sudo.");
}

/* `ss` names the program as in users:(("nginx",pid=7,fd=6)). */
static bool check_port(const struct setup *setup, const char *port, const char *program,
                       const char *way_out)
{
    char command[64];
    snprintf(command, sizeof command, "ss -Hltnp sport = %s", port);
    LOCAL_BUF(output, BODY_MAX);
    struct slice lines = setup_run(command, &output) == 0 ? buf_slice(&output) : slice_of("");
    bool is_free = true;
    while (is_free && lines.len > 0) {
        struct slice line = slice_cut(&lines, '\n');
        slice_cut(&line, '"');
        struct slice user = slice_cut(&line, '"');
        if (user.len == 0 && geteuid() != 0) continue; /* only root sees all programs */
        if (user.len == 0) user = slice_of("another program");
        is_free = slice_is(user, program) ||
                  setup_fail(setup, "port %s is in use by %.*s. Stop that program, or %s.",
                             port + 1, (int)user.len, user.at, way_out);
    }
    return is_free;
}

bool check_node_ports(const struct setup *setup)
{
    const char *cluster = strrchr(setup->config.cluster.listen, ':');
    return check_port(setup, strrchr(setup->config.http.listen, ':'), "livetea",
                      "choose another port with --listen 127.0.0.1:PORT") &&
           (cluster == NULL || check_port(setup, cluster, "livetea",
                                          "choose another port with --advertise HOST:PORT"));
}

/* ---- requests ---- */

/* Returns the status, or 0 with the reason. `address` may be NULL. */
static int fetch(const struct setup *setup, const char *url, const char *address, struct buf *body,
                 struct errmsg *why)
{
    const char *own = setup->config.caddy.certificate_file;
    struct outgoing_post request = {.url = url,
                                    .timeout_ms = REQUEST_MS,
                                    .address = address,
                                    .ca_file = own[0] == '\0' ? NULL : own};
    struct outgoing_response response;
    outgoing_fetch(&request, &response, body);
    if (response.status == 0)
        errmsg_set(why, "%s", response.error.text);
    else
        errmsg_set(why, "the response has status %d", response.status);
    return response.status;
}

static bool responds(const struct setup *setup, const char *path, const char *address,
                     const char *expected, struct errmsg *why)
{
    char url[2 * URL_MAX];
    LOCAL_BUF(body, BODY_MAX);
    snprintf(url, sizeof url, "https://%s%s", setup_name(setup), path);
    return fetch(setup, url, address, &body, why) == 200 && slice_is(buf_slice(&body), expected);
}

static bool check_https_here(const struct setup *setup, struct errmsg *why)
{
    return responds(setup, "/readyz", "127.0.0.1", "ready\n", why);
}

/* Does this machine's own name lead to a ready node? `address` may be NULL. */
static bool serves_machine(const struct setup *setup, const char *address, struct errmsg *why)
{
    char name[MACHINE_HOST_SIZE], url[2 * MACHINE_HOST_SIZE];
    LOCAL_BUF(body, BODY_MAX);
    snprintf(url, sizeof url, "https://%s/readyz", setup_machine_name(name, setup));
    return fetch(setup, url, address, &body, why) == 200;
}

bool check_all_names_here(const struct setup *setup)
{
    return check_https_here(setup, NULL) &&
           (!setup->config.caddy.machine_names || serves_machine(setup, "127.0.0.1", NULL));
}

static bool is_renaming(const struct setup *setup)
{
    return setup->former[0] != '\0' && !setup->former_redirects;
}

/* A browser does not try another machine after a TLS error. So the former name serves the chat
 * until the new one works on all of them. */
bool check_former_name(struct setup *setup)
{
    char address[ADDRESS_MAX + 1], text[URL_MAX + 16];
    if (!is_renaming(setup) || !check_https_here(setup, NULL)) return true;
    for (size_t i = 0; i < setup->members_count; i++) {
        text_copy(address, sizeof address, address_host(setup->members[i].address));
        if (strcmp(setup->members[i].name, setup->config.node.name) != 0 &&
            !responds(setup, "/livez", address, "ok\n", NULL))
            return true;
    }
    setup->former_redirects = true;
    snprintf(text, sizeof text, "%s redirects\n", setup->former);
    return setup_put(setup, SETUP_FORMER_FILE, slice_from(text), READ_BY_ALL);
}

bool check_is_forwarded(const struct setup *setup, const char *address)
{
    char url[2 * URL_MAX];
    LOCAL_BUF(body, BODY_MAX);
    snprintf(url, sizeof url, "http://%s/.well-known/livetea-node", setup_name(setup));
    return setup_has_caddy(setup) && fetch(setup, url, address, &body, NULL) == 200 &&
           slice_is(buf_slice(&body), setup->config.node.name);
}

enum site { SITE_SILENT, SITE_OTHER, SITE_OTHER_CHAT, SITE_OUTDATED, SITE_OURS };

/* Finds out who answers for the chat's name on port 80 of this address. */
static enum site find_site(const struct setup *setup, const char *address, struct errmsg *why)
{
    char url[2 * URL_MAX], tag[SITE_TAG_SIZE] = "";
    LOCAL_BUF(body, BODY_MAX);
    if (setup->secret.count > 0) caddy_site_tag(tag, setup);
    snprintf(url, sizeof url, "http://%s/.well-known/livetea", setup_name(setup));
    int status = fetch(setup, url, address, &body, why);
    struct slice text = buf_slice(&body), word = slice_cut(&text, ' ');
    enum site site = status == 0 ? SITE_SILENT : SITE_OTHER;
    if (status == 200 && slice_is(word, "livetea")) site = SITE_OTHER_CHAT;
    if (site == SITE_OTHER_CHAT && slice_starts(text, slice_make(tag, SITE_TAG_CLUSTER_LEN)))
        site = slice_is(text, tag) ? SITE_OURS : SITE_OUTDATED;
    return site;
}

/* ---- before the changes ---- */

static bool check_own_certificate(const struct setup *setup)
{
    struct errmsg errmsg;
    LOCAL_BUF(certificate, SETUP_FILE_MAX);
    LOCAL_BUF(key, SETUP_FILE_MAX);
    bool is_usable = caddy_load_own(setup, &certificate, &key, &errmsg);
    return is_usable ||
           setup_fail(setup,
                      "%s. Put the right files there, or name them with --certificate and --key.",
                      errmsg.text);
}

static bool check_authority(const struct setup *setup)
{
    const char *url = setup->config.caddy.acme_url;
    struct errmsg why;
    LOCAL_BUF(body, BODY_MAX);
    if (!setup_step(setup, "check that %s answers", url)) return true;
    bool is_there = fetch(setup, url, NULL, &body, &why) == 200 || check_https_here(setup, NULL);
    return is_there ||
           setup_fail(setup,
                      "the certificate authority %s cannot be reached (%s). Without internet, use "
                      "--certificate and --key, or your own authority with --acme. Its root "
                      "certificate belongs into /usr/local/share/ca-certificates.",
                      url, why.text);
}

bool check_caddy(const struct setup *setup)
{
    static const char by_hand[] = "use it as the proxy: see /usr/share/doc/livetea/by-hand.md, "
                                  "or docs/by-hand.md in the source";
    if (setup->config.http.user_header[0] != '\0')
        return setup_fail(setup,
                          "http.user_header needs a proxy with a login, and the site of setup "
                          "has no login. Remove the setting, or keep your proxy.");
    if (setup_run("caddy version", NULL) != 0 && !setup->is_dry_run)
        return setup_fail(setup, "Caddy is missing: apt install caddy, or dnf install caddy");
    if (!check_port(setup, ":80", "caddy", by_hand) || !check_port(setup, ":443", "caddy", by_hand))
        return false;
    bool is_own = setup->config.caddy.certificate_file[0] != '\0';
    return is_own ? check_own_certificate(setup) : check_authority(setup);
}

bool check_no_chat(const struct setup *setup)
{
    struct host_addresses found;
    (void)addresses_find(&found, slice_from(setup_name(setup)));
    for (size_t i = 0; i < found.count; i++) {
        const char *address = found.all[i].text;
        if (find_site(setup, address, NULL) == SITE_OTHER_CHAT ||
            responds(setup, "/livez", address, "ok\n", NULL)) {
            return setup_fail(
                setup,
                "%s is a chat already, at %s. To add this machine to it, run `livetea members "
                "invite` on a member, and `livetea setup --join TOKEN` here.",
                setup_name(setup), address);
        }
    }
    if (access(SETUP_MEMBERS_FILE, F_OK) != 0 && setup->config.cluster.join[0] == '\0') return true;
    return setup_fail(setup,
                      "this machine belonged to a chat, and has no data now. Is its disk mounted? "
                      "If the chat has other members, run `livetea members invite` on one, and "
                      "`livetea setup --join TOKEN` here. If not, stop the node, and use `livetea "
                      "restore` with a backup from /var/backups/livetea. To start a new chat, "
                      "delete " CONFIG_DEFAULT_FILE " and " SETUP_MEMBERS_FILE ".");
}

/* ---- after the changes ---- */

bool await_quorum(const struct setup *setup)
{
    char url[2 * URL_MAX];
    snprintf(url, sizeof url, "http://%s/readyz", setup->config.http.listen);
    uint64_t until_ms =
        clock_ms() + (setup->timeout_ms < OTHERS_MS ? setup->timeout_ms : OTHERS_MS);
    for (; clock_ms() < until_ms; admin_rest(POLL_MS)) {
        LOCAL_BUF(body, BODY_MAX);
        if (fetch(setup, url, NULL, &body, NULL) == 200) return true;
    }
    return false;
}

/* Until a machine has learned of a new name, another site answers for it there, or none. */
static bool is_behind(const struct setup *setup, enum site site)
{
    return site == SITE_OUTDATED || (site != SITE_OURS && is_renaming(setup));
}

void await_other_sites(const struct setup *setup)
{
    uint64_t until_ms = clock_ms() + OTHERS_MS;
    for (size_t i = 0; i < setup->members_count; i++) {
        const struct peer *member = &setup->members[i];
        struct slice host = address_host(member->address);
        char address[ADDRESS_MAX + 1];
        enum site site;
        if (strcmp(member->name, setup->config.node.name) == 0) continue;
        text_copy(address, sizeof address, host);
        while (is_behind(setup, site = find_site(setup, address, NULL)) && clock_ms() < until_ms)
            admin_rest(POLL_MS);
        if (site != SITE_SILENT && is_behind(setup, site)) {
            setup_note(setup,
                       "Caddy on %s does not know this machine, or its new name. There, see "
                       "`journalctl -u livetea-caddy`.",
                       member->name);
        } else if (site != SITE_OURS) {
            setup_note(setup,
                       "Caddy on %s does not answer at %s. The machines must reach each "
                       "other on ports 80 and 443.",
                       member->name, address);
        }
    }
}

/* Returns false if an address of the name does not lead to this chat, and names it. */
static bool check_leads_here(const struct setup *setup, const struct host_addresses *found)
{
    struct errmsg why;
    for (size_t i = 0; i < found->count; i++) {
        const char *address = found->all[i].text;
        enum site site = find_site(setup, address, &why);
        if (site >= SITE_OUTDATED) continue;
        return setup_fail(
            setup,
            "%s points to %s, where %s on port 80 (%s). Correct the name's A and AAAA "
            "records. If that is this machine's public address, open ports 80 and 443 "
            "in the firewall or router. Then run setup again.",
            setup_name(setup), address,
            site == SITE_SILENT ? "nothing answers" : "another server answers", why.text);
    }
    return true;
}

bool await_certificate(const struct setup *setup)
{
    struct host_addresses found;
    struct errmsg why;
    for (uint64_t until_ms = clock_ms() + setup->timeout_ms; clock_ms() < until_ms;
         admin_rest(POLL_MS))
        if (check_https_here(setup, &why)) return true;
    if (setup->config.caddy.certificate_file[0] != '\0')
        return setup_fail(
            setup, "https does not work on this machine (%s). `journalctl -e -u caddy` says why.",
            why.text);
    (void)addresses_find(&found, slice_from(setup_name(setup)));
    return check_leads_here(setup, &found) &&
           setup_fail(
               setup,
               "Caddy has no valid certificate (%s). The authority must reach port 80 of %s "
               "from outside. Open ports 80 and 443 in this machine's firewall and in your "
               "provider's, and run setup again. In a private network, use --certificate and "
               "--key. `journalctl -e -u caddy` has the authority's reason.",
               why.text, setup_name(setup));
}

/* Only warns, because pages then use the shared name. */
static void check_machine_name(const struct setup *setup)
{
    struct host_addresses found;
    struct errmsg why = {"it has no address"};
    char name[MACHINE_HOST_SIZE];
    bool has_address = addresses_find(&found, slice_from(setup_machine_name(name, setup))) == NULL;
    for (uint64_t until_ms = clock_ms() + setup->timeout_ms; has_address && clock_ms() < until_ms;
         admin_rest(POLL_MS))
        if (serves_machine(setup, NULL, &why)) return;
    setup_note(setup,
               "Pages cannot move to %s yet: %s. Give that name this machine's public address in "
               "your DNS, and run setup again.",
               name, why.text);
}

bool check_public_address(const struct setup *setup)
{
    struct host_addresses found;
    struct errmsg why = {"the name has no address"};
    size_t working = 0;
    bool is_listed = false;
    (void)addresses_find(&found, slice_from(setup_name(setup)));
    for (size_t i = 0; i < found.count; i++) {
        const char *address = found.all[i].text;
        is_listed = is_listed || found.all[i].is_own;
        if (responds(setup, "/readyz", address, "ready\n", &why)) {
            working++;
        } else if (is_renaming(setup) && find_site(setup, address, NULL) >= SITE_OUTDATED) {
            working++;
            setup_note(setup, "The machine at %s serves only the old name: run setup there, too.",
                       address);
        } else {
            setup_note(setup, "The chat does not open at %s, an address of its name: %s.", address,
                       why.text);
        }
    }
    if (setup->config.caddy.machine_names) check_machine_name(setup);
    if (!is_listed && setup->members_count > 1) {
        setup_note(setup,
                   "Give %s this machine's public address too, if it does not have it yet. "
                   "Then browsers come here when another machine fails.",
                   setup_name(setup));
    }
    return working > 0 ||
           setup_fail(
               setup,
               "the chat runs, but this machine cannot open https://%s. Correct the name's A "
               "and AAAA records, and open ports 80 and 443 in the firewall or router. If it "
               "opens on another computer, all is well.",
               setup_name(setup));
}
