/* The settings of a node. One table of them (settings.c) serves the file, the environment, the
 * options, the help and the checks.
 *
 *     [http]                      --http-listen 127.0.0.1:4001        LIVETEA_HTTP_LISTEN
 *     listen = 127.0.0.1:4001
 *
 * Options override the environment, which overrides the file. Durations look like 250ms 30s 5m 1h,
 * sizes like 64KiB 1GiB. The file is in INI format. A list can continue on indented lines. A
 * comment is a line that starts with '#' or ';', or follows a value after a blank and ';'. Only
 * backup.command takes the rest of its line. Values may be in quotes, except in options.
 *
 * Loading reports all errors at once: unknown keys, invalid values, and settings that contradict
 * each other. Settings that are left empty get their derived values here. After that the struct
 * does not change: a running node gets new shared settings (shared.h) as a new struct.
 */
#pragma once
#include <stdio.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/words.h"
#include "chat/accounts/mail_address.h"
#include "chat/permissions.h"
#include "cluster/members/join_token.h"
#include "cluster/node.h"
#include "push/services.h"

#define CONFIG_DEFAULT_FILE "/etc/livetea/livetea.conf"

enum {
    CONFIG_PATH_MAX = 200, /* bytes of data_dir, so that paths below it are not too long */
    CONFIG_FILE_PATH_MAX = 1000,
    CONFIG_LIST_MAX = 2040,
    CONFIG_TITLE_MAX = 120,
    CONFIG_CALL_URL_MAX = 255,
    CONFIG_SECRET_MAX = 1023,
    CONFIG_HEADER_MAX = 64,
    CONFIG_CLUSTER_NAME_MAX = 40,
    CONFIG_FILE_BYTES_MAX = 64 * 1024,
    CONFIG_SETTINGS_MAX = 96,
    HTTP_THREADS_MAX = 16,
};

enum config_source {
    CONFIG_DEFAULT,
    CONFIG_CLUSTER, /* it came with a join token: welcome.h */
    CONFIG_SHARED,  /* shared.h */
    CONFIG_FILE,
    CONFIG_ENVIRONMENT,
    CONFIG_OPTION
};

struct config_origin { /* of one setting */
    enum config_source source;
    int line;     /* in the file */
    bool is_copy; /* `livetea setup` has written that line, so a shared setting overrides it */
};

struct config_input { /* lives as long as the process */
    int argc;         /* the options after the command's name: settings, and -c FILE */
    char *const *argv;
    char *const *environment; /* like environ */
    const char *file;         /* in place of -c FILE; may be NULL */
};

enum finish_upgrade { FINISH_BY_ITSELF, FINISH_BY_HAND };
enum backup_files { BACKUP_FILES_COPY, BACKUP_FILES_IN_PLACE };

struct config {
    struct {
        char name[NODE_NAME_MAX + 1];
        char data_dir[CONFIG_PATH_MAX + 1];
        char secret_file[CONFIG_FILE_PATH_MAX + 1];
        char hooks_file[CONFIG_FILE_PATH_MAX + 1]; /* empty: none; use config_endpoints */
        char hooks[CHAT_TEXT_MAX];                 /* if it is shared, it replaces that file */
    } node;
    struct {
        char listen[ADDRESS_MAX + 1];
        char admin_listen[ADDRESS_MAX + 1]; /* empty: the same as `listen` */
        char public_url[URL_MAX + 1];       /* without a final slash */
        bool behind_proxy;
        char trusted_proxies[CONFIG_LIST_MAX + 1]; /* see web/conn.h; separated by blanks */
        bool admin_token;                          /* accept the administrator's fixed token */
        char user_header[CONFIG_HEADER_MAX +
                         1]; /* see proxy_login.h; empty: no names from a login */
        char user_header_from[CONFIG_LIST_MAX + 1]; /* separated by blanks; empty: loopback */
        bool user_header_encoded;                   /* the proxy percent-encodes the name */
        uint32_t user_recheck_ms;                   /* see proxy_login.h */
        char allowed_origins[CONFIG_LIST_MAX + 1];  /* separated by blanks */
        uint32_t max_connections;                   /* of the whole process */
        uint32_t max_per_address;                   /* 0 = no limit */
        uint64_t send_queue;                        /* bytes */
        uint32_t threads;                           /* at least 1 */
        char inside[CONFIG_LIST_MAX + 1]; /* see trusted_networks.h; separated by blanks */
    } http;
    struct {
        char name[CONFIG_CLUSTER_NAME_MAX + 1];
        char listen[ADDRESS_MAX + 1];
        char advertise[ADDRESS_MAX + 1];
        char peers_line[CONFIG_LIST_MAX + 1];
        char join[CONFIG_LIST_MAX + 1];
        char join_token[JOIN_TOKEN_MAX + 1];
        uint32_t heartbeat_ms, election_timeout_ms;
        bool heal;
        int finish_upgrade;           /* enum finish_upgrade */
        uint32_t boot_wait_ms;        /* UINT32_MAX: forever */
        char boot_id[64];             /* of this machine, and no setting; empty: unknown */
        struct peer peers[PEERS_MAX]; /* sorted, including this node */
        size_t peers_count;           /* 0 = a single node */
    } cluster;
    struct {
        uint32_t keep_log; /* raft entries between two snapshots, and kept after one */
        uint64_t map_size; /* bytes */
    } store;
    struct {
        uint32_t message_max; /* code points */
        uint32_t rate;        /* 0 = no limit */
        uint32_t rate_window_ms;
        struct restrictions restrictions;
    } chat;
    struct {
        char dir[CONFIG_PATH_MAX + 1];         /* empty: in node.data_dir; use config_files_dir */
        char mount_check[CONFIG_PATH_MAX + 1]; /* empty: none */
        uint64_t max_size;                     /* bytes, like all others; 0 = no uploads */
        uint64_t per_day, stranger_per_day;    /* of one sender */
        uint64_t max_total;                    /* 0 = no limit */
        uint64_t min_free;
    } files;
    struct {
        uint64_t memory; /* bytes */
    } search;
    struct {
        char contact[URL_MAX + 1];       /* may be empty; use config_push_contact */
        char hosts[CONFIG_LIST_MAX + 1]; /* see push/services.h; separated by blanks */
        uint32_t delay_ms;
    } push;
    struct {
        char url[URL_MAX + 1]; /* empty: no mail; use config_has_mail */
        char from[EMAIL_MAX + 1], user[EMAIL_MAX + 1];
        char password[CONFIG_SECRET_MAX + 1];
        bool plain, texts;
        uint32_t delay_ms;
        uint32_t per_minute;
    } mail;
    struct {
        bool required;                 /* the node serves no open chat */
        bool plain_http;               /* passwords may come over an unencrypted network */
        bool assistants;               /* /api/mcp is open */
        char oidc_issuer[URL_MAX + 1]; /* empty: there is no OpenID provider */
        char oidc_former_issuer[URL_MAX + 1];
        char oidc_client_id[URL_MAX + 1];
        char oidc_secret_file[CONFIG_FILE_PATH_MAX + 1]; /* empty: a public client */
        char oidc_secret[CONFIG_SECRET_MAX + 1]; /* if it is shared, it replaces that file */
        char oidc_name[CONFIG_TITLE_MAX + 1];
        char oidc_scopes[URL_MAX + 1];        /* separated by blanks */
        char oidc_allow[CONFIG_LIST_MAX + 1]; /* separated by blanks */
        bool oidc_match_email;                /* a verified address claims an imported account */
        char newcomers[CONFIG_TITLE_MAX + 1]; /* a role, or empty: actions/newcomers.h */
    } accounts;
    struct {                /* the site that `livetea setup` writes */
        bool machine_names; /* it also serves each node as NODE.NAME */
        char acme_url[URL_MAX + 1];
        char certificate_file[CONFIG_FILE_PATH_MAX + 1], key_file[CONFIG_FILE_PATH_MAX + 1];
    } caddy;
    struct { /* for `livetea nightly-backup` */
        char dir[CONFIG_PATH_MAX + 1];
        char command[CONFIG_LIST_MAX + 1]; /* empty: none */
        uint32_t every_ms;
        int files; /* enum backup_files */
    } backup;
    struct {
        int level;                           /* enum log_level */
        int format;                          /* enum log_format */
        char file[CONFIG_FILE_PATH_MAX + 1]; /* empty: standard error */
    } log;
    struct {
        char title[CONFIG_TITLE_MAX + 1];
        char language[LANGUAGE_TAG_MAX + 1];
        char timezone[ZONE_NAME_MAX];           /* "Europe/Oslo"; empty: timezone_offset */
        int32_t timezone_offset;                /* minutes east of UTC */
        char call_url[CONFIG_CALL_URL_MAX + 1]; /* contains "{id}"; empty: no calls */
    } ui;

    char file[CONFIG_FILE_PATH_MAX + 1]; /* the file that was read; empty: none */
    struct config_input input;
    char warnings[WARNINGS_SIZE]; /* the lines of load_warn, as far as they fit */
    struct config_origin origins[CONFIG_SETTINGS_MAX]; /* in the order of the table */
    bool is_ignored[CONFIG_SETTINGS_MAX];    /* the shared value does not fit the other settings */
    bool is_overridden[CONFIG_SETTINGS_MAX]; /* the node's own value differs from the shared one */
    char unknown_shared[64]; /* the name of another release's shared setting; empty: none */
};

enum { CONFIG_FILES_DIR_SIZE = CONFIG_PATH_MAX + 16 };

/* The directory with the node's uploaded files. */
static inline const char *config_files_dir(const struct config *config,
                                           char out[CONFIG_FILES_DIR_SIZE])
{
    if (config->files.dir[0] != '\0') return config->files.dir;
    snprintf(out, CONFIG_FILES_DIR_SIZE, "%s/files", config->node.data_dir);
    return out;
}

/* Fills all of *config. Returns 0 or ERR_CONFIG. Adds a line with a newline to `errors` or
 * `warnings` for each problem: "tea.conf:7: [cluster] unknown key 'perrs'. Did you mean 'peers'?".
 * Only reads the file and the environment. Main thread, at the start. */
int config_load(struct config *config, const struct config_input *input, struct buf *errors,
                struct buf *warnings);

/* Loads the sources of `config` again, with these shared settings in place of the node's copy.
 * Returns 0, or ERR_CONFIG with the first error. */
int config_load_again(struct config *now, const struct config *config, struct slice shared,
                      struct errmsg *errmsg);

struct endpoints;
/* Reads the outgoing webhooks, which may be none. Returns the same as endpoints_read. */
int config_endpoints(struct endpoints **out, const struct config *config, struct errmsg *errmsg);

/* Reads only this file, or only the defaults if `path` is NULL. Derives nothing, and checks each
 * value by itself. Returns 0 or ERR_CONFIG. */
int config_read(struct config *config, const char *path, struct buf *errors);

/* Do browsers reach this node with TLS? */
static inline bool config_is_secure(const struct config *config)
{
    return slice_starts(slice_from(config->http.public_url), slice_of("https:"));
}

/* Whom push services can contact about this cluster. Empty if there is nobody. */
static inline const char *config_push_contact(const struct config *config)
{
    const char *url = config->http.public_url;
    if (config->push.contact[0] != '\0') return config->push.contact;
    return push_contact_problem(slice_from(url)) == NULL ? url : "";
}

static inline bool config_has_push(const struct config *config)
{
    return config_push_contact(config)[0] != '\0' && strcmp(config->push.hosts, "none") != 0;
}

static inline bool config_has_mail_server(const struct config *config)
{
    return config->mail.url[0] != '\0' && strcmp(config->mail.url, "none") != 0;
}

/* Does this node send mail? A backup has the mail settings, but not http.public_url. So a node
 * needs that too, and a restored copy mails nobody by accident. */
bool config_has_mail(const struct config *config);

/* Does a chat without events get accounts on this node? Unless accounts.required says otherwise,
 * it does if this node founds the cluster and strangers may reach it. */
bool config_starts_with_accounts(const struct config *config);

/* The default name of a node: the host's name up to the first dot. One that is too long or has
 * other characters is changed to fit. False if the host has no name. */
bool config_host_name(char name[NODE_NAME_MAX + 1]);

/* Reads the log level again, for SIGHUP. Returns 0, or ERR_CONFIG with the first error. */
int config_log_level_now(const struct config *config, int *level, struct errmsg *errmsg);

/* For commands: reads the same sources into a zeroed struct, but derives only the paths. Ignores
 * how the settings fit together. Returns 0, or ERR_CONFIG with the first error. */
int config_peek(struct config *config, const struct config_input *input, struct errmsg *errmsg);

/* Lists all settings, one a line, with where each value comes from. */
void config_show(struct buf *out, const struct config *config);
/* Writes a file with all settings, commented out, and their defaults. */
void config_default_file(struct buf *out);
/* Lists the settings as options, for `serve --help`. */
void config_help(struct buf *out);
