#include "setup/setup.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "cli/diagnosis.h"
#include "cluster/net/dial_error.h"
#include "config/settings.h"
#include "setup/addresses.h"
#include "setup/join.h"

#define LETS_ENCRYPT "https://acme-v02.api.letsencrypt.org/directory"
#define DATA_DIR     "/var/lib/livetea"

enum {
    TIMEOUT_MS = 60 * 1000,
    TIMEOUT_MAX_MS = 60 * 60 * 1000,
    POLL_MS = 100,
    FOLLOW_MS = 2000,
    FOLLOW_AFTER_ERROR_MS = 30 * 1000
};

enum {
    OPTION_JOIN,
    OPTION_DRY_RUN,
    OPTION_CERTIFICATE,
    OPTION_KEY,
    OPTION_ACME,
    OPTION_NODE_NAME,
    OPTION_ADVERTISE,
    OPTION_LISTEN,
    OPTION_TIMEOUT,
    OPTION_FOLLOW,
    OPTIONS
};
static const struct option_spec setup_options[OPTIONS] = {
    [OPTION_JOIN] = {"join", 0, "TOKEN",
                     "Join a chat, with a token from `livetea members invite`."},
    [OPTION_DRY_RUN] = {"dry-run", 0, NULL, "Check and list the steps, but change nothing."},
    [OPTION_CERTIFICATE] = {"certificate", 0, "FILE",
                            "Your own certificate with its chain, in PEM."},
    [OPTION_KEY] = {"key", 0, "FILE", "The private key for --certificate."},
    [OPTION_ACME] = {"acme", 0, "URL", "The ACME directory to use. Default: Let's Encrypt."},
    [OPTION_NODE_NAME] = {"node-name", 0, "NAME", "This node's name. Default: the host name."},
    [OPTION_ADVERTISE] = {"advertise", 0, "HOST[:PORT]", "This machine's address for the others."},
    [OPTION_LISTEN] = {"listen", 0, "HOST:PORT",
                       "The node's address for Caddy, if not 127.0.0.1:4000."},
    [OPTION_TIMEOUT] = {"timeout", 0, "TIME", "Limit for each wait, 1s to 60m. Default: 60s."},
    [OPTION_FOLLOW] = {"follow", 0, NULL, "For livetea-caddy.service: keep Caddy's site current."}};

struct wishes {
    char url[URL_MAX + 1];       /* https:// and the chat's name; empty with --join */
    const char *values[OPTIONS]; /* NULL = not given; "" for a switch */
    struct join_token token;
};

/* ---- the settings ---- */

static const char *data_dir_of(const struct setup *setup)
{
    return setup->config.node.data_dir[0] == '\0' ? DATA_DIR : setup->config.node.data_dir;
}

/* `usual` is this machine's address, for a node that has none yet. */
static bool want_node(struct setup *setup, const struct wishes *wishes, const char *usual)
{
    const char *name = wishes->values[OPTION_NODE_NAME], *listen = wishes->values[OPTION_LISTEN];
    const char *given = wishes->values[OPTION_ADVERTISE];
    const struct config *config = &setup->config;
    char host[NODE_NAME_MAX + 1], address[2 * ADDRESS_MAX], all[16];
    if (name == NULL && !settings_file_has(setup, "node.name")) {
        if (!config_host_name(host))
            return setup_fail(
                setup, "the host name is not valid for a node: choose one with --node-name.");
        if (!setup->is_operators) name = host;
    }
    if (name != NULL && !settings_file_want(setup, "node.name", name)) return false;
    if (!setup->is_operators) (void)settings_file_want(setup, "node.data_dir", data_dir_of(setup));
    if (listen != NULL && !settings_file_want(setup, "http.listen", listen)) return false;
    if (strcmp(config->cluster.peers_line, "TO-BE-SET") == 0)
        (void)settings_file_want(setup, "cluster.peers", "");
    bool has_one =
        settings_file_has(setup, "cluster.advertise") || config->cluster.peers_line[0] != '\0';
    if (given == NULL && has_one) return true;
    if (given == NULL) given = usual;
    bool has_port = strchr(given, ':') != NULL && given[strlen(given) - 1] != ']';
    snprintf(address, sizeof address, "%s%s", given, has_port ? "" : ":7000");
    if (!settings_file_want(setup, "cluster.advertise", address)) return false;
    snprintf(all, sizeof all, "%s%s", address[0] == '[' ? "[::]" : "0.0.0.0",
             strrchr(address, ':'));
    return settings_file_want(setup, "cluster.listen", all);
}

/* Services do not start in the current directory, so paths must be absolute. Links are kept,
 * because tools such as certbot renew a certificate by changing one. */
static bool want_path(struct setup *setup, const char *name, const char *path)
{
    char here[PATH_MAX] = "", whole[2 * PATH_MAX];
    if (path[0] != '/' && getcwd(here, sizeof here) == NULL) here[0] = '\0';
    snprintf(whole, sizeof whole, "%s%s%s", here, here[0] == '\0' ? "" : "/", path);
    return settings_file_want(setup, name, whole);
}

static bool want_certificate(struct setup *setup, const struct wishes *wishes)
{
    const char *certificate = wishes->values[OPTION_CERTIFICATE],
               *acme = wishes->values[OPTION_ACME];
    if (certificate != NULL)
        return settings_file_want(setup, "caddy.acme_url", "") &&
               want_path(setup, "caddy.certificate_file", certificate) &&
               want_path(setup, "caddy.key_file", wishes->values[OPTION_KEY]);
    if (acme == NULL && (setup_has_caddy(setup) || wishes->url[0] == '\0')) return true;
    return settings_file_want(setup, "caddy.acme_url", acme == NULL ? LETS_ENCRYPT : acme) &&
           settings_file_want(setup, "caddy.certificate_file", "") &&
           settings_file_want(setup, "caddy.key_file", "");
}

static bool plan_chat(struct setup *setup, const struct wishes *wishes)
{
    struct host_addresses found;
    char own[IP_TEXT_SIZE];
    if (!settings_file_want(setup, "http.public_url", wishes->url)) return false;
    const char *problem = addresses_find(&found, slice_from(setup_name(setup)));
    bool is_local = found.source[0] == '\0' || dial_error_is_loopback(found.source);
    if (!is_local || !addresses_any_own(own)) snprintf(own, sizeof own, "%s", found.source);
    if (problem != NULL)
        return setup_fail(
            setup,
            "%s has no address (%s). Check the spelling, or give the name an A record "
            "in your DNS with this machine's public address. Then run setup again.",
            setup_name(setup), problem);
    if (!want_node(setup, wishes, own[0] == '\0' ? "127.0.0.1" : own)) return false;
    /* Anybody who reaches the node without Caddy could claim any address, and send passwords. */
    if (!dial_error_is_loopback(setup->config.http.listen) && wishes->values[OPTION_LISTEN] != NULL)
        return setup_fail(setup, "--listen must be a loopback address, such as 127.0.0.1:4100.");
    if (!dial_error_is_loopback(setup->config.http.listen))
        (void)settings_file_want(setup, "http.listen", "127.0.0.1:4000");
    (void)settings_file_want(setup, "http.behind_proxy", "true");
    if (!want_certificate(setup, wishes) || !check_node_ports(setup) || !check_caddy(setup))
        return false;
    if (data_dir_is_used(data_dir_of(setup))) return settings_file_write(setup);
    if (!check_no_chat(setup) || !settings_file_write(setup)) return false;
    if (!setup->is_dry_run && unlink(SETUP_MEMBERS_FILE) == 0) setup->changes++;
    return true;
}

/* ---- joining ---- */

static bool put_received(struct setup *setup, enum welcome_part part, struct slice text,
                         const char *setting)
{
    char path[64], kept[80];
    struct buf old;
    if (text.len == 0) return true;
    snprintf(path, sizeof path, SETUP_FOLDER "/%s", welcome_names[part]);
    snprintf(kept, sizeof kept, "%s.before-join", path);
    buf_init(&old, SETUP_FILE_MAX);
    bool differs = file_load(path, &old, NULL) == 0 && !slice_equal(buf_slice(&old), text);
    bool is_put = (!differs || setup_put(setup, kept, buf_slice(&old), READ_BY_ROOT)) &&
                  setup_put(setup, path, text, READ_BY_ROOT);
    buf_close(&old);
    return is_put && (setting == NULL || settings_file_want(setup, setting, path));
}

static bool take_welcome(struct setup *setup, const struct wishes *wishes,
                         const struct welcome *welcome)
{
    char name[2 * SETTING_NAME_MAX], text[CONFIG_LIST_MAX + 2];
    for (struct slice lines = welcome->parts[WELCOME_SETTINGS], value; lines.len > 0;) {
        int place = welcome_next_setting(&lines, &value);
        if (place < 0) continue;
        snprintf(name, sizeof name, "%s.%s", settings[place].section, settings[place].key);
        snprintf(text, sizeof text, "%.*s", (int)value.len, value.len == 0 ? "" : value.at);
        if (!settings_file_want(setup, name, text)) return false;
    }
    snprintf(text, sizeof text, "issuer=%s", wishes->token.address);
    (void)unlink(SETUP_MEMBERS_FILE);
    return settings_file_want(setup, "cluster.join", text) &&
           put_received(setup, WELCOME_SECRET, welcome->parts[WELCOME_SECRET], NULL) &&
           put_received(setup, WELCOME_HOOKS, welcome->parts[WELCOME_HOOKS], "node.hooks_file") &&
           put_received(setup, WELCOME_OIDC, welcome->parts[WELCOME_OIDC],
                        "accounts.oidc_secret_file") &&
           settings_file_write(setup) &&
           setup_put(setup, SETUP_FOLDER "/used-token", slice_from(wishes->values[OPTION_JOIN]),
                     READ_BY_ROOT);
}

static bool use_token(struct setup *setup, const struct wishes *wishes)
{
    char self[SELF_SIZE];
    struct welcome welcome;
    struct errmsg errmsg;
    struct buf bytes;
    if (data_dir_is_used(data_dir_of(setup)))
        return setup_fail(setup,
                          "this machine has a chat's data already. To join with the token, run "
                          "`systemctl stop livetea`, move %s away, and run setup again.",
                          data_dir_of(setup));
    if (setup->is_operators)
        return setup_fail(setup, CONFIG_DEFAULT_FILE
                          " is your own file, so setup does not change "
                          "it. Move it away, and run setup again: the shared settings come "
                          "with the token.");
    if (!setup_step(setup, "get the secret and the shared settings from %s", wishes->token.address))
        return true;
    snprintf(self, sizeof self, "%s=%s", setup->config.node.name, setup->config.cluster.advertise);
    buf_init(&bytes, WELCOME_MAX);
    bool is_taken = join_receive(&welcome, &bytes, &wishes->token, self, &errmsg) == 0
                        ? take_welcome(setup, wishes, &welcome)
                        : setup_fail(setup, "cannot join: %s", errmsg.text);
    buf_close(&bytes);
    return is_taken;
}

static bool plan_join(struct setup *setup, const struct wishes *wishes)
{
    char own[ADDRESS_MAX + 1];
    struct errmsg errmsg;
    if (join_own_address(own, &wishes->token, ":7000", &errmsg) != 0)
        return setup_fail(setup, "%s.", errmsg.text);
    if (!want_node(setup, wishes, own) || !check_node_ports(setup)) return false;
    if (!join_was_used(SETUP_FOLDER, wishes->values[OPTION_JOIN]) && !use_token(setup, wishes))
        return false;
    return want_certificate(setup, wishes) && (!setup_has_caddy(setup) || check_caddy(setup)) &&
           settings_file_write(setup);
}

/* ---- the node ---- */

/* Loads the settings as the node does, and prepares requests to it. */
static bool load(struct setup *setup)
{
    static char option[] = "--config", file[] = CONFIG_DEFAULT_FILE,
                state[] = "STATE_DIRECTORY=" DATA_DIR;
    static char *const argv[] = {option, file}, *const environment[] = {state, NULL};
    struct config *config = &setup->config;
    struct buf errors, warnings;
    buf_init(&errors, SETUP_FILE_MAX);
    buf_init(&warnings, SETUP_FILE_MAX);
    int rv = config_load(config, &(struct config_input){2, argv, environment}, &errors, &warnings);
    if (rv != 0) setup_fail(setup, "%.*s", (int)errors.len - 1, errors.at);
    buf_close(&warnings);
    buf_close(&errors);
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
static bool is_ready(const struct json *status, bool needs_vote)
{
    struct slice role = json_slice(json_get(json_get(status, "node"), "role"));
    const struct json *cluster = json_get(status, "cluster");
    int64_t voters = 0;
    (void)json_to_i64(json_get(cluster, "voters"), &voters);
    bool is_member = slice_is(role, "leader") || slice_is(role, "follower") ||
                     (slice_is(role, "standby") && (!needs_vote || voters >= PEERS_MAX));
    return is_member && json_is_string(json_get(cluster, "leader"));
}

/* Sets `summary` to the node's sentence about the cluster. Catching up has no time limit. */
static bool await_node(struct setup *setup, bool is_join, struct errmsg *summary)
{
    bool has_responded = false;
    for (uint64_t until_ms = clock_ms() + setup->timeout_ms; clock_ms() < until_ms;
         admin_rest(POLL_MS)) {
        struct json *status = diagnosis_fetch_status(&setup->admin.client, summary);
        struct slice sentence = json_slice(json_get(json_get(status, "cluster"), "sentence"));
        bool is_done = is_ready(status, is_join);
        has_responded = status != NULL;
        if (has_responded) errmsg_set(summary, "%.*s", (int)sentence.len, sentence.at);
        if (slice_is(json_slice(json_get(json_get(status, "node"), "role")), "catching_up"))
            until_ms = clock_ms() + setup->timeout_ms;
        json_free(status);
        if (is_done) return true;
        if (!has_responded && setup_run("systemctl is-failed livetea", NULL) == 0) break;
    }
    if (!has_responded) return setup_fail_unit(setup, "livetea", "the node does not run");
    if (!is_join) return setup_fail(setup, "the node is not ready. It says: %s", summary->text);
    return setup_fail(setup,
                      "this node has no vote yet. All members must reach it at %s: open that port "
                      "for them in the firewall, and run this command again. The node says: %s",
                      setup->config.cluster.advertise, summary->text);
}

/* Returns the parsed response, or NULL. */
static struct json *ask(struct setup *setup, const char *method, const char *path)
{
    struct client_request request = {
        .method = method, .path = slice_from(path), .deadline_ms = ADMIN_CHANGE_MS};
    struct client_response response;
    struct errmsg errmsg = {{0}};
    struct json *body = NULL;
    client_response_init(&response);
    int rv = admin_ask(&setup->admin, &request, &response, &errmsg);
    if (rv == 0 && (response.status / 100 == 2 || client_response_is(&response, "accounts_off")))
        (void)json_parse(&body, buf_slice(&response.body), NULL);
    else
        (void)admin_tell(&setup->admin, rv, &response, &errmsg);
    client_response_close(&response);
    return body;
}

/* Comes before Caddy's site, so that strangers never reach an open chat. Adds a link for an
 * administrator until the first person has joined. */
static bool enable_accounts(struct setup *setup, struct buf *link)
{
    if (admin_open(&setup->admin) != 0) return false;
    struct json *body = ask(setup, "GET", "/api/accounts");
    if (body != NULL && json_count(json_get(body, "accounts")) == 0) {
        json_free(body);
        setup_step(setup, "switch accounts on");
        body = ask(setup, "POST", "/api/accounts/enable");
        text_add_plain(link, json_slice(json_get(body, "url")));
    }
    bool is_done = body != NULL;
    json_free(body);
    return is_done;
}

/* ---- Caddy and the backup ---- */

static bool put_members(struct setup *setup)
{
    struct buf text;
    unsigned changes = setup->changes;
    buf_init(&text, SETUP_FILE_MAX);
    buf_printf(&text, "# Written by `livetea setup`. Changes are lost.\nLIVETEA_NODE=%s\n",
               setup->admin.nodes);
    size_t count = setup->config.cluster.peers_count > 0 ? 0 : setup->members_count;
    for (size_t i = 0; i < count && i < PEERS_MAX; i++)
        buf_printf(&text, "%s%s=%s", i == 0 ? "LIVETEA_CLUSTER_JOIN=" : ",", setup->members[i].name,
                   setup->members[i].address);
    buf_add_char(&text, '\n');
    bool is_put = setup_put(setup, SETUP_MEMBERS_FILE, buf_slice(&text), READ_BY_ALL);
    setup->changes = changes; /* Caddy does not read it */
    buf_close(&text);
    return is_put;
}

/* If Caddy has no certificate yet, a reload makes it try again at once. */
static bool start_caddy(struct setup *setup)
{
    if (!setup->is_dry_run) {
        (void)setup_run("systemctl stop livetea-caddy", NULL); /* it writes the same files */
        await_other_sites(setup);
    }
    setup->changes = 0;
    if (!caddy_write(setup, true)) {
        if (setup_run("systemctl is-enabled livetea-caddy", NULL) == 0)
            (void)setup_run("systemctl start livetea-caddy", NULL);
        return false;
    }
    bool must_reload = setup->changes > 0 || !check_https_here(setup, NULL);
    return setup_systemctl(setup, "enable --now livetea-caddy") &&
           setup_systemctl(setup, "enable caddy") &&
           (!must_reload || setup_systemctl(setup, "reload-or-restart caddy"));
}

static bool carry_out(struct setup *setup, bool is_join, struct buf *link)
{
    struct errmsg summary = {{0}};
    bool is_real = !setup->is_dry_run, must_restart = setup->changes > 0;
    if (is_real && !load(setup)) return false;
    if (must_restart && !setup_systemctl(setup, "try-restart livetea")) return false;
    if (!setup_systemctl(setup, "enable --now livetea")) return false;
    if (setup_step(setup, is_join ? "wait until this node has caught up and votes"
                                  : "wait for the node") &&
        !(await_node(setup, is_join, &summary) && load(setup)))
        return false;
    if (is_real && caddy_read_members(setup) && !put_members(setup)) return false;
    if (!is_join &&
        !(is_real ? enable_accounts(setup, link) : !setup_step(setup, "switch accounts on")))
        return false;
    bool has_caddy = setup_has_caddy(setup) || !is_real;
    if (has_caddy && !start_caddy(setup)) return false;
    if (!setup_systemctl(setup, "enable --now livetea-backup.timer") ||
        !setup_systemctl(setup, "start --no-block livetea-backup"))
        return false;
    if (!has_caddy) {
        setup_note(setup,
                   "%s\nThis chat was not set up with Caddy, so the node listens only on %s. Set "
                   "http.listen and add a proxy as on the other machines.",
                   summary.text, setup->config.http.listen);
        return true;
    }
    if (!setup_step(setup, "wait for a certificate, and open the chat at its public address"))
        return true;
    if (!await_certificate(setup)) return false;
    bool is_open = check_public_address(setup);
    if (is_open) setup_note(setup, "%s is up. %s", setup->config.http.public_url, summary.text);
    if (link->len == 0) return is_open;
    setup_note(setup, "This link makes one administrator, and is valid for 7 days:");
    fprintf(setup->cli->out, "%.*s\n", (int)link->len, link->at);
    return is_open;
}

/* While the node is down, the site keeps the members that it has. */
static _Noreturn void follow(struct setup *setup)
{
    for (bool is_well = true;; admin_rest(is_well ? FOLLOW_MS : FOLLOW_AFTER_ERROR_MS)) {
        setup->own_problem.text[0] = '\0';
        is_well = load(setup);
        if (!is_well || setup->secret.count == 0 || !caddy_read_members(setup)) continue;
        is_well = put_members(setup) && (!setup_has_caddy(setup) || caddy_write(setup, false));
        if (is_well && setup->changes > 0)
            is_well = setup_systemctl(setup, "try-reload-or-restart caddy");
        if (is_well) setup->changes = 0;
        if (setup->own_problem.text[0] != '\0')
            is_well =
                setup_fail(setup, "%s. Caddy keeps the old certificate.", setup->own_problem.text);
    }
}

/* ---- the command line ---- */

/* Also takes the name as a URL, and in upper case. */
static int read_name(const struct cli *cli, struct wishes *wishes, const char *typed)
{
    struct slice name = slice_from(typed);
    if (slice_starts(name, slice_of("https://"))) name = slice_skip(name, strlen("https://"));
    while (name.len > 0 && (name.at[name.len - 1] == '/' || name.at[name.len - 1] == '.'))
        name.len--;
    bool is_valid = name.len > 0 && name.len <= URL_MAX - strlen("https://") &&
                    text_is_alnum(name.at[0]) && isalpha((unsigned char)name.at[name.len - 1]);
    for (size_t i = 0; is_valid && i < name.len; i++)
        is_valid = text_is_alnum(name.at[i]) || name.at[i] == '-' || name.at[i] == '.';
    if (slice_starts(name, slice_of("lvj_")))
        return cli_usage_error(cli, "setup", "a token needs --join before it");
    if (!is_valid)
        return cli_usage_error(cli, "setup",
                               "the name must be a DNS name in ASCII such as chat.example.com, "
                               "without a port or path");
    snprintf(wishes->url, sizeof wishes->url, "https://%.*s", (int)name.len, name.at);
    for (char *c = wishes->url; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    return 0;
}

static int read_wishes(struct setup *setup, struct wishes *wishes, int argc, char *const *argv)
{
    const struct cli *cli = setup->cli;
    const char **values = wishes->values, *value;
    struct options options = {.argc = argc, .argv = argv};
    struct errmsg errmsg;
    for (int place; (place = options_next(&options, setup_options, OPTIONS, &value, &errmsg)) !=
                    OPTIONS_END;) {
        if (place == OPTIONS_BAD) return cli_usage_error(cli, "setup", "%s", errmsg.text);
        if (place == OPTIONS_WORD && wishes->url[0] != '\0')
            return cli_usage_error(cli, "setup", "unexpected argument '%s'", value);
        if (place == OPTIONS_WORD && read_name(cli, wishes, value) != 0) return CLI_USAGE;
        if (place == OPTIONS_WORD) continue;
        if (value != NULL && value[0] == '\0')
            return cli_usage_error(cli, "setup", "--%s is empty", setup_options[place].name);
        values[place] = value == NULL ? "" : value;
    }
    setup->is_dry_run = values[OPTION_DRY_RUN] != NULL;
    if (values[OPTION_FOLLOW] != NULL)
        return argc == 1 ? 0 : cli_usage_error(cli, "setup", "--follow takes no other arguments");
    if ((wishes->url[0] == '\0') == (values[OPTION_JOIN] == NULL))
        return cli_usage_error(cli, "setup", "give either the chat's DNS name, or --join TOKEN");
    if ((values[OPTION_CERTIFICATE] == NULL) != (values[OPTION_KEY] == NULL))
        return cli_usage_error(cli, "setup", "--certificate and --key need each other");
    if (values[OPTION_CERTIFICATE] != NULL && values[OPTION_ACME] != NULL)
        return cli_usage_error(cli, "setup", "give either --certificate or --acme");
    const char *problem = values[OPTION_JOIN] == NULL
                              ? NULL
                              : join_token_read(&wishes->token, slice_from(values[OPTION_JOIN]));
    if (problem != NULL) return cli_usage_error(cli, "setup", "%s", problem);
    if (values[OPTION_TIMEOUT] == NULL) return 0;
    return admin_duration(&setup->admin, "--timeout", values[OPTION_TIMEOUT], TIMEOUT_MAX_MS,
                          &setup->timeout_ms);
}

static bool set_up(struct setup *setup, const struct wishes *wishes)
{
    bool is_join = wishes->url[0] == '\0';
    struct buf link;
    if (!setup->is_dry_run && !check_system(setup)) return false;
    if (!setup->is_dry_run && mkdir(SETUP_FOLDER, 0755) == 0) (void)chmod(SETUP_FOLDER, 0755);
    (void)secret_read(&setup->secret, SECRET_SHARED_FILE, NULL);
    if (!settings_file_read(setup) || !(is_join ? plan_join : plan_chat)(setup, wishes))
        return false;
    buf_init(&link, 2 * (size_t)URL_MAX);
    bool is_done = carry_out(setup, is_join, &link);
    buf_close(&link);
    return is_done;
}

static int run_setup(const struct cli *cli, int argc, char *const *argv)
{
    struct setup *setup = mem_new(sizeof *setup);
    struct wishes wishes = {.url = ""};
    setup->cli = cli;
    setup->admin = (struct admin){.cli = cli, .command = "setup"};
    setup->timeout_ms = TIMEOUT_MS;
    buf_init(&setup->missing, SETUP_FILE_MAX);
    (void)signal(SIGPIPE, SIG_IGN);
    int code = read_wishes(setup, &wishes, argc, argv);
    if (code == 0 && wishes.values[OPTION_FOLLOW] != NULL) follow(setup);
    if (code == 0) code = set_up(setup, &wishes) ? CLI_DONE : CLI_REJECTED;
    buf_close(&setup->missing);
    crypto_forget(setup, sizeof *setup);
    mem_free(setup);
    return cli_finish(cli, code);
}

const struct cli_command setup_command = {
    .name = "setup",
    .arguments = "NAME | --join TOKEN",
    .summary = "sets up this machine: the node, TLS by Caddy, and a nightly backup",
    .help =
        "With a DNS name that points to this machine, it starts a chat with accounts, and prints\n"
        "the first administrator's link. With --join, it adds this machine to a chat.\n"
        "It can be run again. It adds one line to /etc/caddy/Caddyfile, and never changes a\n"
        "livetea.conf that you have edited.\n"
        "Exit: 0 done, 1 failed, 2 bad option.",
    .options = setup_options,
    .options_count = OPTIONS,
    .run = run_setup};
