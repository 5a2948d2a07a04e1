/* `livetea setup`: turns a machine with systemd and Caddy into a server of a chat.
 *
 *   setup.c           the command line
 *   plan.c            which settings this machine gets
 *   services.c        starts the node, Caddy and the backup
 *   settings_file.c   livetea.conf
 *   checks.c          looks at the machine, at DNS and at the public address
 *   caddy.c           Caddy's site, from deploy/setup.caddy.in
 *   kernel.c          a TCP setting for Caddy's connections
 *   system.c          output, files and other programs
 *
 * Each step changes only what is not right yet, so the command can run again. Functions that return
 * a bool have printed the reason if it is false.
 */
#pragma once
#include "cli/admin.h"
#include "config/welcome.h"

#define SETUP_DATA_DIR "/var/lib/livetea"
#define SETUP_FOLDER   "/etc/livetea"
/* The units read it. With `join` from there, a node that has lost its data founds no new chat. */
#define SETUP_MEMBERS_FILE SETUP_FOLDER "/members.env"
/* The name before the last change, and then " redirects" once the new one works everywhere. */
#define SETUP_FORMER_FILE SETUP_FOLDER "/former-name"

enum { SETUP_FILE_MAX = 1024 * 1024, SITE_TAG_SIZE = 32, SITE_TAG_CLUSTER_LEN = 16 };
enum { MACHINE_HOST_SIZE = NODE_NAME_MAX + URL_MAX + 2 };

struct setup {
    const struct cli *cli;
    const struct args *args;
    char url[URL_MAX + 1]; /* https:// and the chat's name; empty with --join */
    struct join_token token;
    char token_text[JOIN_TOKEN_MAX + 1];
    bool is_dry_run;
    uint64_t timeout_ms; /* for each wait */
    unsigned changes;    /* files that were written */
    struct config config;
    struct buf file;    /* livetea.conf as it was read; empty if it is missing or the sample */
    bool is_operators;  /* setup did not begin that file, so it stays as it is */
    struct buf missing; /* the lines that such a file lacks */
    struct {
        bool is_changed;
        const char *note; /* a comment for the line before it, or NULL */
    } wanted[CONFIG_SETTINGS_MAX];
    bool has_moved;           /* this run changes cluster.advertise */
    bool has_paused_follower; /* this run has stopped livetea-caddy.service */
    char former[URL_MAX + 1]; /* from SETUP_FORMER_FILE; empty: there is none */
    bool former_redirects;
    struct secret secret;
    struct admin admin;               /* for requests to the node on this machine */
    struct peer members[MEMBERS_MAX]; /* sorted by name */
    size_t members_count;
    char names[MEMBERS_MAX * (URL_MAX + 1)]; /* of the members' public URLs, each after a blank */
    bool has_unclaimed;                      /* an imported person has not signed in yet */
    struct errmsg own_problem; /* why caddy_apply did not copy the operator's certificate */
};

extern const struct cli_command setup_command;

static inline bool setup_has_caddy(const struct setup *setup)
{
    const struct config *config = &setup->config;
    return config_is_secure(config) &&
           (config->caddy.acme_url[0] != '\0' || config->caddy.certificate_file[0] != '\0');
}

/* ---- plan.c: these write livetea.conf ---- */

bool plan_chat(struct setup *setup);
bool plan_join(struct setup *setup);
/* Restarts the node at its new address, with the addresses at which it may find the others. */
bool plan_restart_moved(struct setup *setup);

/* ---- services.c ---- */

bool services_start(struct setup *setup, bool is_join);
_Noreturn void services_follow(struct setup *setup);

/* ---- kernel.c ---- */

/* Lets resting TCP connections keep their window. Only prints a note if that fails. */
void kernel_keep_window(struct setup *setup);

/* ---- system.c ---- */

#define SETUP_PRINTF __attribute__((format(printf, 2, 3)))
/* Prints a step. Returns true if it is to be done, and false in a dry run. */
SETUP_PRINTF bool setup_step(const struct setup *setup, const char *format, ...);
SETUP_PRINTF void setup_note(const struct setup *setup, const char *format, ...);
/* Returns false. */
SETUP_PRINTF bool setup_fail(const struct setup *setup, const char *format, ...);

/* The same, with the end of the unit's log. */
bool setup_fail_unit(const struct setup *setup, const char *unit, const char *problem);

/* Runs a program without a shell. `words` are separated by blanks. Appends what it prints. Returns
 * its exit code, or -1 if it could not be run. */
int setup_run(const char *words, struct buf *output);
bool setup_systemctl(const struct setup *setup, const char *words);

enum file_readers { READ_BY_ROOT, READ_BY_CADDY, READ_BY_ALL, RUN_BY_ALL };
/* Replaces the file if its content differs, and counts that in `changes`. */
bool setup_put(struct setup *setup, const char *path, struct slice text, enum file_readers readers);

/* The files of deploy/ that cmake/Install.cmake builds in. A NULL name ends the list. */
extern const struct setup_file {
    const char *name, *text;
} setup_files[];
struct slice setup_built_in(const char *name);
/* Without the package, installs what it would: this program, its units, its user and a secret. */
bool setup_install(struct setup *setup);

/* ---- settings_file.c ---- */

/* Reads the file into `config`, without derived values. Ignores the package's sample. */
bool settings_file_read(struct setup *setup);
/* Is it a DNS name in lower case, and so safe in a Caddyfile? */
bool setup_is_name(struct slice name);
/* The name that people type. */
const char *setup_name(const struct setup *setup);
/* This machine's name for caddy.machine_names: "tea-1.chat.example.com". Returns `out`. */
const char *setup_machine_name(char out[MACHINE_HOST_SIZE], const struct setup *setup);
/* `name` is "section.key". */
bool settings_file_want(struct setup *setup, const char *name, const char *value);
/* `note` is NOTE_COPIED or NOTE_ELSEWHERE (config/settings.h). */
void settings_file_note(struct setup *setup, const char *name, const char *note);
/* Removes the copies that a shared setting overrides in `config`, which must be loaded as the node
 * loads it. Afterwards `config` is as after settings_file_read. */
bool settings_file_drop_shared(struct setup *setup);
/* Writes the file. If it is the operator's, fails unless it has all wanted values. */
bool settings_file_write(struct setup *setup);

/* ---- checks.c ---- */

bool check_system(const struct setup *setup);
bool check_node_ports(const struct setup *setup);
/* Checks what Caddy needs: the program, its ports, and a source of certificates. */
bool check_caddy(const struct setup *setup);
/* Fails if a chat has this name already. */
bool check_no_chat(const struct setup *setup);
/* Does this machine's Caddy have its certificates, and reach a ready node? Prints nothing. */
bool check_all_names_here(const struct setup *setup);
/* Records that the former name may redirect, once every member has the new one. */
bool check_former_name(struct setup *setup);
/* Does the address lead to this machine's site, for example through NAT? Prints nothing. */
bool check_is_forwarded(const struct setup *setup, const char *address);
/* Waits briefly until the node is ready. Prints nothing. */
bool await_quorum(const struct setup *setup);
/* Waits until the other machines pass ACME challenges on to this one. Only warns if they do not. */
void await_other_sites(const struct setup *setup);
bool await_certificate(const struct setup *setup);
/* Opens the chat at each address of its name, and at this machine's name if it has one. */
bool check_public_address(const struct setup *setup);

/* ---- caddy.c ---- */

void caddy_read_former(struct setup *setup);
/* Reads the members from the node's /status. Returns false, silently, if it has none. */
bool caddy_read_members(struct setup *setup);
/* The site's response at /.well-known/livetea: hashes of the secret, and of the members. */
void caddy_site_tag(char out[SITE_TAG_SIZE], const struct setup *setup);
/* Reads and checks the operator's certificate and key. Prints nothing. */
bool caddy_load_own(const struct setup *setup, struct buf *certificate, struct buf *key,
                    struct errmsg *errmsg);

enum caddy_mode {
    CADDY_FOLLOW, /* reloads a running Caddy if a file has changed */
    CADDY_SET_UP, /* may also add the import to the Caddyfile, and start Caddy */
    CADDY_RETRY /* the same, and reloads in any case, so that Caddy asks for a certificate again */
};

/* Writes the site and its certificates, and reloads Caddy; or leaves all as it was. */
bool caddy_apply(struct setup *setup, enum caddy_mode mode);
