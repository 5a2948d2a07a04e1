/* Decides the settings for a new chat or for a join, checks the machine, and writes them. */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "cli/old_data.h"
#include "cluster/net/dial_error.h"
#include "config/settings.h"
#include "setup/addresses.h"
#include "setup/join.h"
#include "setup/setup.h"

#define LETS_ENCRYPT "https://acme-v02.api.letsencrypt.org/directory"

/* ---- the settings ---- */

static const char *data_dir_of(const struct setup *setup)
{
    return setup->config.node.data_dir[0] == '\0' ? SETUP_DATA_DIR : setup->config.node.data_dir;
}

/* Is it an IP address that this machine does not have? */
static bool is_elsewhere(struct host_addresses *found, const char *address)
{
    struct slice host = address_host(address);
    return addresses_find(found, host) == NULL && slice_is(host, found->all[0].text) &&
           !found->all[0].is_own;
}

/* Returns false if the node's address still leads here. The new one is in the same network as the
 * old one, if this machine has such an address. */
static bool find_new_address(char out[2 * ADDRESS_MAX], const struct setup *setup,
                             const char *usual)
{
    struct host_addresses old;
    const char *address = setup->config.cluster.advertise;
    if (address[0] == '\0' || !is_elsewhere(&old, address) ||
        slice_contains(buf_slice(&setup->file), NOTE_ELSEWHERE) ||
        check_is_forwarded(setup, old.all[0].text))
        return false;
    snprintf(out, 2 * (size_t)ADDRESS_MAX, "%s%s", old.source[0] == '\0' ? usual : old.source,
             strrchr(address, ':'));
    return !dial_error_is_loopback(out);
}

static bool want_address(struct setup *setup, const char *usual)
{
    const struct config *config = &setup->config;
    const char *given = args_text(setup->args, "advertise"), *old = config->cluster.advertise;
    struct host_addresses found;
    char address[2 * ADDRESS_MAX], all[16];
    if (given == NULL && config->cluster.peers_line[0] != '\0') return true;
    if (given == NULL && old[0] != '\0') {
        if (!find_new_address(address, setup, usual)) return true;
    } else {
        const char *host = given == NULL ? usual : given;
        bool has_port = strchr(host, ':') != NULL && host[strlen(host) - 1] != ']';
        const char *port = old[0] == '\0' ? ":7000" : strrchr(old, ':');
        snprintf(address, sizeof address, "%s%s", host, has_port ? "" : port);
    }
    setup->has_moved = old[0] != '\0' && strcmp(old, address) != 0;
    if (setup->has_moved)
        setup_note(setup, "This machine's address changes from %s to %s.", old, address);
    if (!settings_file_want(setup, "cluster.advertise", address)) return false;
    if (is_elsewhere(&found, address))
        settings_file_note(setup, "cluster.advertise", NOTE_ELSEWHERE);
    snprintf(all, sizeof all, "%s%s", address[0] == '[' ? "[::]" : "0.0.0.0",
             strrchr(address, ':'));
    return settings_file_want(setup, "cluster.listen", all);
}

/* `usual` is this machine's address, for a node that has none yet. */
static bool want_node(struct setup *setup, const char *usual)
{
    const char *name = args_text(setup->args, "node-name"),
               *listen = args_text(setup->args, "listen");
    const struct config *config = &setup->config;
    char host[NODE_NAME_MAX + 1], stored[NODE_NAME_MAX + 1];
    bool has_name = config_source_of(config, "node.name") != CONFIG_DEFAULT,
         has_host = config_host_name(host);
    /* A restored or imported directory has a name already. */
    if (name == NULL && data_dir_is_used(data_dir_of(setup), stored) && stored[0] != '\0')
        name = stored;
    if (name == NULL && !has_name && !has_host)
        return setup_fail(setup,
                          "the host name is not valid for a node: choose one with --node-name.");
    if (name == NULL && !has_name) name = host;
    if (setup->is_operators && !has_name && has_host && strcmp(name, host) == 0) name = NULL;
    if (name != NULL && !settings_file_want(setup, "node.name", name)) return false;
    if (!setup->is_operators) (void)settings_file_want(setup, "node.data_dir", data_dir_of(setup));
    /* Anybody who reaches the node without Caddy could claim any address, and send passwords. */
    if (listen != NULL && !dial_error_is_loopback(listen))
        return setup_fail(setup, "--listen must be a loopback address, such as 127.0.0.1:4100.");
    if (listen != NULL && !settings_file_want(setup, "http.listen", listen)) return false;
    if (strcmp(config->cluster.peers_line, "TO-BE-SET") == 0)
        (void)settings_file_want(setup, "cluster.peers", "");
    return want_address(setup, usual);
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

static bool want_certificate(struct setup *setup)
{
    const char *certificate = args_text(setup->args, "certificate"),
               *acme = args_text(setup->args, "acme");
    if (certificate != NULL)
        return settings_file_want(setup, "caddy.acme_url", "") &&
               want_path(setup, "caddy.certificate_file", certificate) &&
               want_path(setup, "caddy.key_file", args_text(setup->args, "key"));
    if (acme == NULL && (setup_has_caddy(setup) || setup->url[0] == '\0')) return true;
    return settings_file_want(setup, "caddy.acme_url", acme == NULL ? LETS_ENCRYPT : acme) &&
           settings_file_want(setup, "caddy.certificate_file", "") &&
           settings_file_want(setup, "caddy.key_file", "");
}

/* --one-name is the default, so it takes the setting out of the file. */
static bool want_names(struct setup *setup)
{
    static const char name[] = "caddy.machine_names";
    if (args_has(setup->args, "machine-names")) return settings_file_want(setup, name, "true");
    if (!args_has(setup->args, "one-name")) return true;
    bool is_set = settings_file_want(setup, name, "false");
    setup->config.origins[settings_named(slice_from(name))].source = CONFIG_DEFAULT;
    return is_set;
}

static bool pause_follower(struct setup *setup)
{
    if (setup_run("systemctl is-active livetea-caddy", NULL) != 0) return true;
    setup->has_paused_follower = true;
    return setup_systemctl(setup, "stop livetea-caddy");
}

/* If the last change of name was not finished, the name before it is the one that people use. */
static bool put_former(struct setup *setup, const char *name)
{
    char text[URL_MAX + 2];
    if (name[0] == '\0' || strcmp(name, setup_name(setup)) == 0) return true;
    caddy_read_former(setup);
    snprintf(text, sizeof text, "%s\n",
             setup->former[0] != '\0' && !setup->former_redirects ? setup->former : name);
    setup_note(setup,
               "This replaces the name %s. If the chat has other machines, run the same command on "
               "each. The old name redirects once the new one works on all.",
               name);
    /* Caddy must not request a certificate before the other machines pass its challenge on. */
    return pause_follower(setup) &&
           setup_put(setup, SETUP_FORMER_FILE, slice_from(text), READ_BY_ALL);
}

bool plan_chat(struct setup *setup)
{
    struct host_addresses found;
    char own[IP_TEXT_SIZE], former[URL_MAX + 1];
    const char *name = setup->url + strlen("https://");
    text_copy(former, sizeof former, slice_from(setup_has_caddy(setup) ? setup_name(setup) : ""));
    const char *problem = addresses_find(&found, slice_from(name));
    bool is_local = found.source[0] == '\0' || addresses_are_local(&found);
    if (!is_local || !addresses_any_own(own)) snprintf(own, sizeof own, "%s", found.source);
    if (problem != NULL) {
        return setup_fail(
            setup,
            "%s has no address (%s). Check the spelling, or give the name an A record "
            "in your DNS with this machine's public address. Then run setup again.",
            name, problem);
    }
    if (!want_node(setup, own[0] == '\0' ? "127.0.0.1" : own)) return false;
    if (!settings_file_want(setup, "http.public_url", setup->url)) return false;
    if (!dial_error_is_loopback(setup->config.http.listen))
        (void)settings_file_want(setup, "http.listen", "127.0.0.1:4000");
    (void)settings_file_want(setup, "http.behind_proxy", "true");
    if (!want_certificate(setup) || !want_names(setup)) return false;
    if (addresses_are_local(&found) && strcmp(setup->config.caddy.acme_url, LETS_ENCRYPT) == 0) {
        setup_note(setup,
                   "%s has only a loopback address here, probably from /etc/hosts. Let's Encrypt "
                   "needs an A record in public DNS. Without one, use --certificate and --key.",
                   setup_name(setup));
    }
    if (!check_node_ports(setup) || !check_caddy(setup)) return false;
    return (data_dir_is_used(data_dir_of(setup), NULL) || check_no_chat(setup)) &&
           put_former(setup, former) && settings_file_write(setup);
}

/* A node without a leader asks at the addresses of cluster.join, and the members there learn its
 * own. The last such line in the file counts, until livetea-caddy.service writes the file again. */
static bool put_places_to_ask(struct setup *setup)
{
    const char *peer = args_text(setup->args, "peer");
    const char *port = strrchr(setup->config.cluster.advertise, ':');
    struct host_addresses found;
    const char *problem =
        addresses_find(&found, slice_from(peer == NULL ? setup_name(setup) : peer));
    if (problem != NULL) return setup_fail(setup, "--peer has no address (%s).", problem);
    if (port == NULL || setup->config.cluster.peers_line[0] != '\0') return true;
    LOCAL_BUF(text, SETUP_FILE_MAX);
    LOCAL_BUF(line, SETUP_FILE_MAX);
    for (size_t i = 0; i < found.count && i < PEERS_MAX; i++) {
        char place[2 * ADDRESS_MAX];
        snprintf(place, sizeof place, "=%s%s", found.all[i].text, port);
        if (!slice_contains(buf_slice(&line), place))
            buf_printf(&line, "%splace-%zu%s", i == 0 ? "" : ",", i + 1, place);
    }
    (void)file_load(SETUP_MEMBERS_FILE, &text, NULL);
    buf_printf(&text, "LIVETEA_CLUSTER_JOIN=%.*s\n", (int)line.len, line.at);
    return setup_put(setup, SETUP_MEMBERS_FILE, buf_slice(&text), READ_BY_ALL);
}

bool plan_restart_moved(struct setup *setup)
{
    bool is_done = pause_follower(setup) && put_places_to_ask(setup) &&
                   setup_systemctl(setup, "restart livetea");
    setup->changes = 0; /* the node has them now */
    return is_done;
}

/* ---- joining ---- */

static bool put_received(struct setup *setup, enum welcome_part part, struct slice text,
                         const char *setting)
{
    char path[64], kept[80];
    if (text.len == 0) return true;
    snprintf(path, sizeof path, SETUP_FOLDER "/%s", welcome_names[part]);
    snprintf(kept, sizeof kept, "%s.before-join", path);
    LOCAL_BUF(old, SETUP_FILE_MAX);
    bool differs = file_load(path, &old, NULL) == 0 && !slice_equal(buf_slice(&old), text);
    bool is_put = (!differs || setup_put(setup, kept, buf_slice(&old), READ_BY_ROOT)) &&
                  setup_put(setup, path, text, READ_BY_ROOT);
    if (setting != NULL) settings_file_note(setup, setting, NOTE_COPIED);
    return is_put && (setting == NULL || settings_file_want(setup, setting, path));
}

static bool take_welcome(struct setup *setup, const struct welcome *welcome)
{
    char name[2 * SETTING_NAME_MAX], text[CONFIG_LIST_MAX + 2];
    for (struct slice lines = welcome->parts[WELCOME_SETTINGS], value; lines.len > 0;) {
        int place = welcome_next_setting(&lines, &value);
        if (place < 0) continue;
        snprintf(name, sizeof name, "%s.%s", settings[place].section, settings[place].key);
        snprintf(text, sizeof text, "%.*s", (int)value.len, value.len == 0 ? "" : value.at);
        if (!settings_file_want(setup, name, text)) return false;
        settings_file_note(setup, name, NOTE_COPIED);
    }
    snprintf(text, sizeof text, "issuer=%s", setup->token.address);
    return settings_file_want(setup, "cluster.join", text) &&
           put_received(setup, WELCOME_SECRET, welcome->parts[WELCOME_SECRET], NULL) &&
           put_received(setup, WELCOME_HOOKS, welcome->parts[WELCOME_HOOKS], "node.hooks_file") &&
           put_received(setup, WELCOME_OIDC, welcome->parts[WELCOME_OIDC],
                        "accounts.oidc_secret_file") &&
           settings_file_write(setup) && (unlink(SETUP_MEMBERS_FILE) == 0 || errno == ENOENT) &&
           setup_put(setup, SETUP_FOLDER "/used-token", slice_from(setup->token_text),
                     READ_BY_ROOT);
}

static bool move_old_data(struct setup *setup)
{
    char aside[PATH_MAX];
    struct errmsg errmsg;
    const char *dir = data_dir_of(setup);
    if (!args_has(setup->args, "replace") || !old_data_exists(dir)) return true;
    if (!setup_systemctl(setup, "stop livetea")) return false;
    if (!setup_step(setup, "move the data in %s aside", dir)) return true;
    if (old_data_move_for_join(aside, dir, setup->config.backup.dir, &errmsg) != 0)
        return setup_fail(setup, "%s. Then run setup with a new token.", errmsg.text);
    setup_note(setup, "The old data is in %s. Delete it when you no longer need it.", aside);
    if (data_dir_has_rescue(dir)) {
        setup_note(setup, "RESCUE has stayed, and the node sends those of its messages that "
                          "continue this chat. Keep the old "
                          "data until livetea status reports that they are back.");
    }
    return true;
}

/* The token is spent, so a signal must wait. It could leave half of the data, or an empty directory
 * with the old settings. Afterwards the same command goes on with the join. */
static bool switch_chat(struct setup *setup, const struct welcome *welcome)
{
    sigset_t all, before;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    bool is_done = move_old_data(setup) && take_welcome(setup, welcome);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return is_done;
}

/* The data moves only after the token has worked, so a bad token stops no node. */
static bool use_token(struct setup *setup)
{
    char self[SELF_SIZE];
    struct welcome welcome;
    struct errmsg errmsg;
    if (!args_has(setup->args, "replace") && data_dir_is_used(data_dir_of(setup), NULL) &&
        !join_restores_secret(data_dir_of(setup), &setup->token, SECRET_SHARED_FILE)) {
        return setup_fail(setup, "this machine has a chat's data already. To move that data aside "
                                 "and join, add --replace.");
    }
    if (setup->is_operators) {
        return setup_fail(setup, CONFIG_DEFAULT_FILE
                          " is your own file, so setup does not change "
                          "it. Move it away, and run setup again: the shared settings come "
                          "with the token.");
    }
    if (!setup_step(setup, "get the secret and the shared settings from %s", setup->token.address))
        return move_old_data(setup);
    snprintf(self, sizeof self, "%s=%s", setup->config.node.name, setup->config.cluster.advertise);
    LOCAL_BUF(bytes, WELCOME_MAX);
    return join_receive(&welcome, &bytes, &setup->token, self, &errmsg) == 0
               ? switch_chat(setup, &welcome)
               : setup_fail(setup, "cannot join: %s", errmsg.text);
}

bool plan_join(struct setup *setup)
{
    char own[ADDRESS_MAX + 1];
    struct errmsg errmsg;
    if (join_own_address(own, &setup->token, ":7000", &errmsg) != 0)
        return setup_fail(setup, "%s.", errmsg.text);
    if (!want_node(setup, own) || !check_node_ports(setup)) return false;
    if (!join_was_used(SETUP_FOLDER, setup->token_text) && !use_token(setup)) return false;
    return want_certificate(setup) && want_names(setup) &&
           (!setup_has_caddy(setup) || check_caddy(setup)) && settings_file_write(setup);
}
