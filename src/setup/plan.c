/* Decides the settings for a new chat or for a join, checks the machine, and writes them. */
#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "base/file.h"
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

/* `usual` is this machine's address, for a node that has none yet. */
static bool want_node(struct setup *setup, const char *usual)
{
    const char *name = args_text(setup->args, "node-name"),
               *listen = args_text(setup->args, "listen");
    const char *given = args_text(setup->args, "advertise");
    const struct config *config = &setup->config;
    char host[NODE_NAME_MAX + 1], stored[NODE_NAME_MAX + 1], address[2 * ADDRESS_MAX], all[16];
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
    bool has_one = config_source_of(config, "cluster.advertise") != CONFIG_DEFAULT ||
                   config->cluster.peers_line[0] != '\0';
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

/* The file omits the default, because earlier releases reject settings that they do not know. */
static bool want_names(struct setup *setup)
{
    static const char name[] = "caddy.machine_names";
    if (args_has(setup->args, "machine-names")) return settings_file_want(setup, name, "true");
    if (!args_has(setup->args, "one-name")) return true;
    bool is_set = settings_file_want(setup, name, "false");
    setup->config.origins[settings_named(slice_from(name))].source = CONFIG_DEFAULT;
    return is_set;
}

bool plan_chat(struct setup *setup)
{
    struct host_addresses found;
    char own[IP_TEXT_SIZE];
    if (setup_has_caddy(setup) && strcmp(setup->config.http.public_url, setup->url) != 0) {
        setup_note(setup,
                   "This replaces the name %s. If the chat has other machines, run the same "
                   "command on each.",
                   setup_name(setup));
    }
    if (!settings_file_want(setup, "http.public_url", setup->url)) return false;
    const char *problem = addresses_find(&found, slice_from(setup_name(setup)));
    bool is_local = found.source[0] == '\0' || addresses_are_local(&found);
    if (!is_local || !addresses_any_own(own)) snprintf(own, sizeof own, "%s", found.source);
    if (problem != NULL) {
        return setup_fail(
            setup,
            "%s has no address (%s). Check the spelling, or give the name an A record "
            "in your DNS with this machine's public address. Then run setup again.",
            setup_name(setup), problem);
    }
    if (!want_node(setup, own[0] == '\0' ? "127.0.0.1" : own)) return false;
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
           settings_file_write(setup);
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

static bool use_token(struct setup *setup)
{
    char self[SELF_SIZE];
    struct welcome welcome;
    struct errmsg errmsg;
    if (data_dir_is_used(data_dir_of(setup), NULL)) {
        return setup_fail(setup,
                          "this machine has a chat's data already. To join with the token, run "
                          "`systemctl stop livetea`, move %s away, and run setup again.",
                          data_dir_of(setup));
    }
    if (setup->is_operators) {
        return setup_fail(setup, CONFIG_DEFAULT_FILE
                          " is your own file, so setup does not change "
                          "it. Move it away, and run setup again: the shared settings come "
                          "with the token.");
    }
    if (!setup_step(setup, "get the secret and the shared settings from %s", setup->token.address))
        return true;
    snprintf(self, sizeof self, "%s=%s", setup->config.node.name, setup->config.cluster.advertise);
    LOCAL_BUF(bytes, WELCOME_MAX);
    return join_receive(&welcome, &bytes, &setup->token, self, &errmsg) == 0
               ? take_welcome(setup, &welcome)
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
