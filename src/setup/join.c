#include "setup/join.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "cluster/members/redeem.h"
#include "cluster/recovery/peer_progress.h"
#include "config/settings.h"
#include "setup/addresses.h"

int join_receive(struct welcome *welcome, struct buf *bytes, const struct join_token *token,
                 const char *self, struct errmsg *errmsg)
{
    int rv = redeem(bytes, token, self, errmsg);
    if (rv != 0 || welcome_read(welcome, buf_slice(bytes))) return rv;
    return errmsg_fail(errmsg, ERR_DENIED, "the response of %s is incomplete", token->address);
}

int join_own_address(char out[ADDRESS_MAX + 1], const struct join_token *token, const char *port,
                     struct errmsg *errmsg)
{
    struct host_addresses issuer;
    const char *problem = addresses_find(&issuer, address_host(token->address));
    snprintf(out, ADDRESS_MAX + 1, "%s%s", issuer.source, port);
    if (issuer.source[0] != '\0') return 0;
    return errmsg_fail(errmsg, ERR_IO, "this machine cannot reach %s, which made the token: %s",
                       token->address,
                       problem == NULL ? "it has no route to that network" : problem);
}

bool join_was_used(const char *folder, const char *token)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/used-token", folder);
    LOCAL_BUF(used, JOIN_TOKEN_MAX);
    return file_load(path, &used, NULL) == 0 && slice_is(buf_slice(&used), token);
}

bool join_restores_secret(const char *data_dir, const struct join_token *token,
                          const char *secret_file)
{
    char path[PATH_MAX];
    uint8_t cluster[16] = {0};
    struct peer_progress members;
    struct file_identity file;
    LOCAL_BUF(text, PEER_PROGRESS_FILE_MAX);
    snprintf(path, sizeof path, "%s/MEMBERS", data_dir);
    if (secret_fits(secret_file, token) || file_load(path, &text, NULL) != 0) return false;
    for (struct slice lines = buf_slice(&text); lines.len > 0;) {
        struct slice line = slice_cut(&lines, '\n');
        if (slice_take(&line, "cluster ")) (void)slice_to_bytes(line, cluster, sizeof cluster);
    }
    (void)peer_progress_decode(&members, buf_slice(&text), cluster, &file);
    for (size_t i = 0; i < members.count; i++)
        if (join_issuer(cluster, members.entries[i].id) == join_ticket_read(token->ticket).issuer)
            return true;
    return false;
}

/* ---- for `livetea serve` ---- */

/* Finds this node's address for the others, and adds the settings that follow from the token. */
static int plan(struct buf *lines, char self[SELF_SIZE], const struct config *config,
                const struct join_token *token, struct errmsg *errmsg)
{
    char address[ADDRESS_MAX + 1];
    const char *listen = config->cluster.listen;
    struct slice host = address_host(listen);
    bool is_exact = config_source_of(config, "cluster.listen") > CONFIG_CLUSTER && host.len > 0 &&
                    !slice_is(host, "0.0.0.0") && !slice_is(host, "[::]");
    bool has_address = config_source_of(config, "cluster.advertise") > CONFIG_CLUSTER;
    int rv = 0;
    if (has_address || is_exact)
        snprintf(address, sizeof address, "%s", has_address ? config->cluster.advertise : listen);
    else
        rv = join_own_address(address, token, listen + host.len, errmsg);
    if (rv != 0) return rv;
    snprintf(self, SELF_SIZE, "%s=%s", config->node.name, address);
    bool is_local = slice_starts(slice_from(address), slice_of("127."));
    const char *all = address[0] == '[' ? "[::]" : "0.0.0.0";
    buf_printf(lines, "cluster.advertise=%s\ncluster.listen=%s%s\ncluster.join=issuer=%s\n",
               address, is_local ? "127.0.0.1" : all, strrchr(address, ':'), token->address);
    return 0;
}

/* A file that the operator has named is never replaced. */
static int check_secret_file(bool *must_write, const struct config *config,
                             const struct join_token *token, struct errmsg *errmsg)
{
    const char *path = config->node.secret_file;
    *must_write =
        config_source_of(config, "node.secret_file") == CONFIG_DEFAULT || access(path, F_OK) != 0;
    /* Try it now, because a failure after the token is used would need another token. */
    char test[PATH_MAX];
    snprintf(test, sizeof test, "%s.new", path);
    if (*must_write && file_replace(test, slice_of("")) == 0 && unlink(test) == 0) return 0;
    if (*must_write)
        return errmsg_fail(errmsg, ERR_CONFIG, "%s cannot be written: %s", path, strerror(errno));
    if (secret_fits(path, token)) return 0;
    return errmsg_fail(errmsg, ERR_CONFIG,
                       "%s is not the secret of the token's cluster. Remove node.secret_file",
                       path);
}

static int save(const char *folder, const char *name, struct slice text, struct errmsg *errmsg)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s%s%s", folder, name[0] == '\0' ? "" : "/", name);
    if (text.len == 0 ? unlink(path) == 0 || errno == ENOENT : file_replace(path, text) == 0)
        return 0;
    return errmsg_fail(errmsg, ERR_IO, "%s: %s", path, strerror(errno));
}

static int join_into(const char *folder, const struct config *config, struct buf *bytes,
                     struct buf *lines, struct errmsg *errmsg)
{
    struct slice text = slice_from(config->cluster.join_token);
    struct join_token token;
    struct welcome welcome;
    char self[SELF_SIZE];
    bool must_write = false;
    (void)join_token_read(&token, text); /* checked when it was read */
    int rv = check_secret_file(&must_write, config, &token, errmsg);
    if (rv == 0) rv = plan(lines, self, config, &token, errmsg);
    if (rv == 0) rv = join_receive(&welcome, bytes, &token, self, errmsg);
    if (rv != 0) return rv;
    buf_add(lines, welcome.parts[WELCOME_SETTINGS]);
    welcome.parts[WELCOME_SETTINGS] = buf_slice(lines);
    (void)file_make_directory(folder);
    /* The settings come first: with them the node can no longer start a cluster of its own. */
    for (int part = WELCOME_SETTINGS; rv == 0 && part < WELCOME_PARTS; part++)
        rv = save(folder, welcome_names[part], welcome.parts[part], errmsg);
    if (rv == 0 && must_write)
        rv = save(config->node.secret_file, "", welcome.parts[WELCOME_SECRET], errmsg);
    if (rv == 0) rv = save(folder, "used-token", text, errmsg);
    return rv != 0 ? rv : file_sync_directory(folder, errmsg);
}

/* A member that heals may have no VERSION. */
static bool is_members_dir(const char *data_dir)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/REJOIN", data_dir);
    return access(path, F_OK) == 0;
}

/* A restored chat may have the same secret, so a single node must have made the token itself. */
static bool is_of_own_cluster(const struct config *config, const struct join_token *token)
{
    struct data_dir dir;
    return secret_fits(config->node.secret_file, token) &&
           (!data_dir_is_single(&dir, config->node.data_dir) ||
            join_issuer(dir.cluster, dir.raft_id) == join_ticket_read(token->ticket).issuer);
}

int join_before_serving(const struct config *config, struct errmsg *errmsg)
{
    const char *path = config->node.data_dir, *text = config->cluster.join_token;
    char folder[CONFIG_PATH_MAX + 16];
    struct data_dir dir;
    struct join_token token;
    snprintf(folder, sizeof folder, "%s/" JOINED_DIR, path);
    if (join_was_used(folder, text)) return 0;
    (void)join_token_read(&token, slice_make(text, strlen(text)));
    bool is_used = data_dir_is_used(path, NULL), is_healing = !is_used && is_members_dir(path);
    if (is_used && is_of_own_cluster(config, &token)) return 0;
    bool has_joined = (is_used || is_healing) && access(folder, F_OK) == 0; /* by another token */
    /* A token that was left in the settings may fail, because it is older than the secret. */
    bool can_start = has_joined && secret_fits(config->node.secret_file, NULL);
    if (is_used && !join_restores_secret(path, &token, config->node.secret_file)) {
        if (can_start) return 0;
        if (has_joined) {
            return errmsg_fail(errmsg, ERR_CONFIG,
                               "%s does not know the member that made this token. Make a token on "
                               "another member, or move the directory's content aside%s",
                               path, data_dir_keep_words(path));
        }
        return errmsg_fail(
            errmsg, ERR_CONFIG,
            "%s belongs to a cluster already, and a join token needs an empty directory. "
            "Start without the token, or move the directory's content aside%s",
            path, data_dir_keep_words(path));
    }
    int rv = is_healing ? data_dir_lock(&dir, path, errmsg)
                        : data_dir_open(&dir, path, config->node.name, errmsg);
    if (rv != 0) return rv;
    LOCAL_BUF(bytes, WELCOME_MAX);
    LOCAL_BUF(lines, WELCOME_MAX);
    rv = data_dir_check_user(&dir, errmsg);
    if (rv == 0) rv = join_into(folder, config, &bytes, &lines, errmsg);
    if (rv == 0) rv = data_dir_sync(&dir, errmsg);
    if (bytes.len > 0) crypto_forget(bytes.at, bytes.len);
    data_dir_close(&dir);
    return can_start ? 0 : rv;
}
