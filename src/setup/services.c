/* Starts the node, Caddy and the backup once the settings are written, and keeps the site
 * current. */
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/json.h"
#include "base/text.h"
#include "cli/diagnosis.h"
#include "cluster/health/checks.h"
#include "setup/watch.h"

#define CADDY_UNIT_FOLDER "/etc/systemd/system/caddy.service.d"
#define NODE_UNIT_FOLDER  "/etc/systemd/system/livetea.service.d"
#define MOUNT_FILE        NODE_UNIT_FOLDER "/data-dir.conf"
#define ADMIN_SCRIPT      "/run/livetea-caddy-admin"

enum {
    POLL_MS = 100,
    LINKS_MS = 3000,
    WATCH_MS = 10 * 1000,
    FOLLOW_MS = 2000,
    FOLLOW_AFTER_ERROR_MS = 10 * 1000
};

/* ---- the node ---- */

/* Loads the settings as the node does, and prepares requests to it. */
static bool load(struct setup *setup)
{
    static char state[] = "STATE_DIRECTORY=" SETUP_DATA_DIR;
    static char *const environment[] = {state, NULL};
    struct config *config = &setup->config;
    LOCAL_BUF(errors, SETUP_FILE_MAX);
    LOCAL_BUF(warnings, SETUP_FILE_MAX);
    struct config_input input = {.environment = environment, .file = CONFIG_DEFAULT_FILE};
    int rv = config_load(config, &input, &errors, &warnings);
    if (rv != 0) setup_fail(setup, "%.*s", (int)errors.len - 1, errors.at);
    const char *node =
        config->http.admin_listen[0] != '\0' ? config->http.admin_listen : config->http.listen;
    setup->admin = (struct admin){.cli = setup->cli,
                                  .command = "setup",
                                  .nodes = node,
                                  .secret_file = config->node.secret_file};
    (void)secret_read(&setup->secret, config->node.secret_file, NULL); /* the node may make it */
    return rv == 0 && cli_client(setup->cli, "setup", node, &setup->admin.client) == 0;
}

/* A cluster with PEERS_MAX voters gives no further vote. */
static bool has_role(const struct json *status, bool needs_vote)
{
    struct slice role = json_text(json_get(status, "node"), "role");
    const struct json *cluster = json_get(status, "cluster");
    uint64_t voters = cli_number(cluster, "voters");
    bool is_member = slice_is(role, "leader") || slice_is(role, "follower") ||
                     (slice_is(role, "standby") && (!needs_vote || voters >= PEERS_MAX));
    bool has_quorum = !slice_is(json_text(cluster, "health"), "no_majority");
    return is_member && has_quorum && json_is_string(json_get(cluster, "leader"));
}

/* Is the node fetching the history, or files for which it has room? */
static bool is_catching_up(const struct json *status)
{
    const struct json *node = json_get(status, "node"), *members = json_get(status, "members");
    if (slice_is(json_text(node, "role"), "catching_up")) return true;
    for (size_t i = 0; i < json_count(members); i++) {
        const struct json *member = json_at(members, i);
        if (!slice_equal(json_text(member, "name"), json_text(node, "name"))) continue;
        return json_flag(member, "lacks_files") && !json_flag(member, "files_full") &&
               !json_flag(member, "files_away");
    }
    return false;
}

/* Sets `summary` to the node's sentence about the cluster. Catching up has no time limit. A node
 * that joins must also have the files, because the operator may replace the next machine now. */
static bool await_node(struct setup *setup, bool is_join, struct errmsg *summary)
{
    bool has_responded = false, is_member = false;
    for (uint64_t until_ms = clock_ms() + setup->timeout_ms; clock_ms() < until_ms;
         admin_rest(POLL_MS)) {
        LOCAL_RESPONSE(response);
        const struct json *status =
            diagnosis_fetch_status(&setup->admin.client, &response, summary);
        struct slice sentence = json_text(json_get(status, "cluster"), "sentence");
        has_responded = status != NULL;
        if (has_responded) errmsg_set(summary, "%.*s", (int)sentence.len, sentence.at);
        if (is_catching_up(status)) until_ms = clock_ms() + setup->timeout_ms;
        is_member = has_role(status, is_join);
        const struct json *node = json_get(status, "node");
        bool serves =
            !slice_has_word(slice_of("migrating unverified"), json_text(node, "availability"));
        if (is_member && (is_join ? json_flag(node, "ready") : serves)) return true;
        if (!has_responded && setup_run("systemctl is-failed livetea", NULL) == 0) break;
    }
    if (!has_responded) return setup_fail_unit(setup, "livetea", "the node does not run");
    if (!is_join || is_member)
        return setup_fail(setup, "the node is not ready. It says: %s", summary->text);
    return setup_fail(setup,
                      "this node has no vote yet. All members must reach it at %s: open that port "
                      "for them in the firewall, and run this command again. The node says: %s",
                      setup->config.cluster.advertise, summary->text);
}

/* A node is ready once it has a link to the leader. Another member may dial it a second later, and
 * counts as down until then. So this waits briefly, and updates `summary`. */
static void await_links(struct setup *setup, struct errmsg *summary)
{
    for (uint64_t until_ms = clock_ms() + LINKS_MS; clock_ms() < until_ms; admin_rest(POLL_MS)) {
        LOCAL_RESPONSE(response);
        struct errmsg why; /* the last summary stays if the node does not respond */
        const struct json *cluster =
            json_get(diagnosis_fetch_status(&setup->admin.client, &response, &why), "cluster");
        if (cluster == NULL) continue;
        struct slice sentence = json_text(cluster, "sentence");
        errmsg_set(summary, "%.*s", (int)sentence.len, sentence.at);
        if (cli_number(cluster, "voters_up") == cli_number(cluster, "voters")) return;
    }
}

/* A joining node needs copies of the shared settings only for its first start. Then it has them in
 * its data directory, and livetea.conf would go on showing old values. The node answers this
 * request once it has saved them. */
static bool drop_shared_copies(struct setup *setup)
{
    LOCAL_RESPONSE(response);
    struct admin_call get = {.method = "GET", .path = slice_of("/api/cluster/settings")};
    return admin_open(&setup->admin) == 0 && admin_call(&setup->admin, &get, &response) == 0 &&
           load(setup) && settings_file_drop_shared(setup) && load(setup);
}

static bool is_accounts_off(const struct client_response *response)
{
    return client_response_is(response, "accounts_off");
}

static bool has_unclaimed(const struct json *people)
{
    for (size_t i = 0; i < json_count(people); i++) {
        const struct json *person = json_at(people, i);
        if (json_flag(person, "unclaimed") && json_flag(person, "active")) return true;
    }
    return false;
}

/* Comes before Caddy's site, so that strangers never reach an open chat. Adds a link for an
 * administrator until the first person has joined. Earlier links may lie in logs, so they end. */
static bool enable_accounts(struct setup *setup, struct buf *link)
{
    LOCAL_RESPONSE(response);
    struct admin_call list = {
        .method = "GET", .path = slice_of("/api/accounts"), .is_expected = is_accounts_off};
    struct admin_call enable = {.method = "POST",
                                .path = slice_of("/api/accounts/enable"),
                                .body = slice_of("{\"replace\":true}")};
    if (admin_open(&setup->admin) != 0 || admin_call(&setup->admin, &list, &response) != 0)
        return false;
    setup->has_unclaimed = has_unclaimed(json_get(response.json, "accounts"));
    if (json_count(json_get(response.json, "accounts")) > 0) return true;
    setup_step(setup, "switch accounts on");
    do {
        if (admin_call(&setup->admin, &enable, &response) != 0) return false;
    } while (json_flag(response.json, "done")); /* it has only revoked links */
    text_add_plain(link, json_text(response.json, "url"));
    return true;
}

/* ---- Caddy and the backup ---- */

static bool put_members(struct setup *setup)
{
    LOCAL_BUF(text, SETUP_FILE_MAX);
    buf_printf(&text, "# Written by `livetea setup`. Changes are lost.\nLIVETEA_NODE=%s\n",
               setup->admin.nodes);
    size_t count = setup->config.cluster.peers_count > 0 ? 0 : setup->members_count;
    for (size_t i = 0; i < count && i < PEERS_MAX; i++)
        buf_printf(&text, "%s%s=%s", i == 0 ? "LIVETEA_CLUSTER_JOIN=" : ",", setup->members[i].name,
                   setup->members[i].address);
    buf_add_char(&text, '\n');
    return setup_put(setup, SETUP_MEMBERS_FILE, buf_slice(&text), READ_BY_ALL);
}

/* Writes a file that extends a unit. `folder` is its parent. */
static bool put_drop_in(struct setup *setup, const char *folder, const char *path,
                        struct slice text)
{
    unsigned changes = setup->changes;
    if (!setup->is_dry_run && mkdir(folder, 0755) == 0) (void)chmod(folder, 0755);
    return setup_put(setup, path, text, READ_BY_ALL) &&
           (setup->changes == changes || setup_systemctl(setup, "daemon-reload"));
}

static bool put_caddy_restart(struct setup *setup)
{
    return put_drop_in(setup, CADDY_UNIT_FOLDER, CADDY_UNIT_FOLDER "/livetea.conf",
                       setup_built_in("caddy-restart.conf"));
}

/* Makes systemd mount the data directory before it starts the node. The unit's StateDirectory does
 * that only for SETUP_DATA_DIR. */
static bool put_required_mount(struct setup *setup)
{
    const char *dir = setup->config.node.data_dir;
    if (dir[0] == '\0') dir = SETUP_DATA_DIR;
    if (strcmp(dir, SETUP_DATA_DIR) == 0 && access(MOUNT_FILE, F_OK) != 0) return true;
    LOCAL_BUF(text, SETUP_FILE_MAX);
    buf_add(
        &text,
        slice_of("# Written by `livetea setup`. Changes are lost.\n[Unit]\nRequiresMountsFor=\""));
    if (dir[0] != '/') buf_add_char(&text, '/'); /* the node's working directory */
    for (const char *at = dir; *at != '\0'; at++) {
        if (*at == '"' || *at == '\\') buf_add_char(&text, '\\');
        if (*at == '%') buf_add_char(&text, '%');
        buf_add_char(&text, *at);
    }
    buf_add(&text, slice_of("\"\n"));
    return put_drop_in(setup, NODE_UNIT_FOLDER, MOUNT_FILE, buf_slice(&text));
}

static bool start_node(struct setup *setup)
{
    bool must_restart = setup->changes > 0;
    if ((!setup->is_dry_run && !load(setup)) || !put_required_mount(setup)) return false;
    if (must_restart && !setup_systemctl(setup, "try-restart livetea")) return false;
    return setup_systemctl(setup, "enable --now livetea");
}

static bool start_caddy(struct setup *setup)
{
    if (!setup->is_dry_run) {
        (void)setup_run("systemctl stop livetea-caddy", NULL); /* it writes the same files */
        await_other_sites(setup);
    }
    /* That service may have written the site for new settings, and stopped before its reload. */
    bool is_current = setup->changes == 0 && check_all_names_here(setup);
    if (caddy_apply(setup, is_current ? CADDY_SET_UP : CADDY_RETRY))
        return setup_systemctl(setup, "enable --now caddy livetea-caddy") &&
               put_caddy_restart(setup);
    if (setup_run("systemctl is-enabled livetea-caddy", NULL) == 0)
        (void)setup_run("systemctl start livetea-caddy", NULL);
    return false;
}

static void close_admin_port(const struct setup *setup)
{
    if (!setup_step(setup, "close Caddy's administration port, if it is open")) return;
    LOCAL_BUF(output, SETUP_FILE_MAX);
    (void)file_replace(ADMIN_SCRIPT, setup_built_in("livetea-caddy-admin")); /* or sh complains */
    (void)setup_run("sh " ADMIN_SCRIPT, &output);
    if (output.len > 0) fwrite(output.at, 1, output.len, setup->cli->err);
}

/* HTTPS works now, but the node may still report that it failed before the certificate came. */
static void await_watch(struct setup *setup)
{
    for (uint64_t until_ms = clock_ms() + WATCH_MS; clock_ms() < until_ms; admin_rest(POLL_MS)) {
        LOCAL_RESPONSE(response);
        const struct json *status = diagnosis_fetch_status(&setup->admin.client, &response, NULL);
        const struct json *members = json_get(status, "members");
        for (size_t i = 0; i < json_count(members); i++) {
            const struct json *member = json_at(members, i);
            struct slice first = json_slice(json_at(json_get(member, "problems"), 0));
            if (slice_is(json_text(member, "name"), setup->config.node.name) &&
                !slice_is(first, check_names[CHECK_HTTPS]) &&
                !slice_is(first, check_names[CHECK_EXPIRED]))
                return;
        }
    }
}

bool services_start(struct setup *setup, bool is_join)
{
    LOCAL_BUF(link, 2 * (size_t)URL_MAX); /* for the first administrator */
    struct errmsg summary = {{0}};
    bool is_real = !setup->is_dry_run;
    if (!start_node(setup)) return false;
    if (setup_step(setup, is_join ? "wait until this node has caught up and votes"
                                  : "wait for the node") &&
        !(await_node(setup, is_join, &summary) && load(setup)))
        return false;
    if (is_real && is_join && !drop_shared_copies(setup)) return false;
    if (is_real && caddy_read_members(setup) && !put_members(setup)) return false;
    if (!is_join && !(is_real ? enable_accounts(setup, &link)
                              : !setup_step(setup, "switch accounts on, if they are off")))
        return false;
    bool has_caddy = setup_has_caddy(setup) || !is_real;
    if (has_caddy && !start_caddy(setup)) return false;
    if (!setup_systemctl(setup, "enable --now livetea-backup.timer") ||
        !setup_systemctl(setup, "start --no-block livetea-backup"))
        return false;
    setup_note(setup,
               "Backups go to %s. With them, the disk needs room for the\n"
               "uploaded files twice, for the history eight times, and for files.min_free.",
               setup->config.backup.dir);
    if (!has_caddy) {
        await_links(setup, &summary);
        setup_note(setup,
                   "%s\nThis chat was not set up with Caddy, so the node listens only on %s. Set "
                   "http.listen and add a proxy as on the other machines.",
                   summary.text, setup->config.http.listen);
        return true;
    }
    kernel_keep_window(setup);
    if (setup_step(setup, "wait for a certificate, and open the chat at its public address") &&
        !await_certificate(setup))
        return false;
    close_admin_port(setup); /* only now, because a restart would interrupt ACME */
    if (!is_real) return true;
    await_watch(setup);
    if (!await_node(setup, is_join, &summary)) return false;
    await_links(setup, &summary);
    bool is_open = check_public_address(setup);
    if (is_open) setup_note(setup, "%s is up. %s", setup->config.http.public_url, summary.text);
    if (setup->has_unclaimed) {
        setup_note(setup, "Imported people, also administrators, get in by a personal link:\n"
                          "    livetea accounts invite --imported");
    }
    if (link.len == 0) return is_open;
    setup_note(setup, "This link makes one administrator, and is valid for 7 days:");
    fprintf(setup->cli->out, "%.*s\n", (int)link.len, link.at);
    return is_open;
}

static bool follow_site(struct setup *setup)
{
    setup->own_problem.text[0] = '\0';
    if (!put_members(setup) || !check_former_name(setup) ||
        (setup_has_caddy(setup) && !caddy_apply(setup, CADDY_FOLLOW)))
        return false;
    return setup->own_problem.text[0] == '\0' ||
           setup_fail(setup, "%s. Caddy keeps the old certificate.", setup->own_problem.text);
}

/* While the node is down, the site keeps the members that it has. */
_Noreturn void services_follow(struct setup *setup)
{
    struct watch watch = {0};
    uint64_t retry_ms = 0; /* 0: the site is current */
    for (bool is_loaded = true;; admin_rest(is_loaded ? FOLLOW_MS : FOLLOW_AFTER_ERROR_MS)) {
        is_loaded = load(setup);
        if (!is_loaded || setup->secret.count == 0 || !caddy_read_members(setup)) continue;
        if (clock_ms() >= retry_ms)
            retry_ms = follow_site(setup) ? 0 : clock_ms() + FOLLOW_AFTER_ERROR_MS;
        watch_https(&watch, setup, retry_ms == 0);
    }
}
