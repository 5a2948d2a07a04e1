/* Shared by the administrator's commands: options, signed requests, and reports of the result.
 *
 * Requests are signed with the cluster's secret. It comes from --secret-file, or from the place
 * where `serve` looks for it. While the secret is being changed, a node may know only one of its
 * two lines. A 401 means that the node did nothing, so the request is signed with the other line
 * and sent again. Nodes of 0.1.0 cannot check signatures and need --old-token. Anyone who sees that
 * token can reuse it, so it is sent only if the user asks for it. A change is sent to another node
 * only if the one before certainly did not make it. One thread.
 */
#pragma once
#include "cli/cli.h"
#include "client/client.h"

/* The first options of each of these commands. A command numbers its own from ADMIN_OPTIONS. */
enum { ADMIN_NODE, ADMIN_SECRET, ADMIN_CONFIG, ADMIN_OLD_TOKEN, ADMIN_OPTIONS };
/* clang-format off */
#define ADMIN_OPTION_ROWS                                                              \
    [ADMIN_NODE] = {.name = "node",                                                    \
                    .letter = 'n',                                                     \
                    .argument = "NODE[,...]",                                          \
                    .help = "The node to ask; with several, the first that answers."}, \
    [ADMIN_SECRET] = {.name = "secret-file",                                           \
                      .argument = "FILE",                                              \
                      .help = "The cluster's secret, if not /etc/livetea/secret."},    \
    [ADMIN_CONFIG] = {.name = "config",                                                \
                      .letter = 'c',                                                   \
                      .argument = "FILE",                                              \
                      .help = "A node's settings, which may name that file."},         \
    [ADMIN_OLD_TOKEN] = {.name = "old-token",                                          \
                         .help = "Send the token that nodes of 0.1.0 need. It can be intercepted."}
/* clang-format on */

/* Longer than a node's own limit, after which it responds with 504. */
enum { ADMIN_CHANGE_MS = CHANGE_DEADLINE_MS + 5000 };

struct admin {
    const struct cli *cli;
    const char *command;
    const char *nodes, *secret_file, *config_file; /* as given, or NULL */
    bool sends_token;                              /* --old-token */
    struct client client;
    struct cli_tokens tokens;
    size_t token; /* index in `tokens` of the line to use next */
};

/* Stores the value of a shared option. Returns false for any other option. */
bool admin_option(struct admin *admin, int place, const char *value);
/* Reads the nodes and the secret. Returns 0 or an exit code; errors are reported on err. */
int admin_open(struct admin *admin);
/* For commands that act on one node. Returns 0, or CLI_USAGE, reported, if the user named
 * several. */
int admin_one_node(const struct admin *admin);

/* Like client_ask, but signs the request. */
int admin_ask(struct admin *admin, const struct client_request *request,
              struct client_response *response, struct errmsg *errmsg);

/* Explains why no signed request could be sent: a proxy rejected it, or the node gave no nonce.
 * Returns NULL for any other answer. */
const char *admin_why_not_signed(const struct admin *admin, const struct client_response *response);

/* Reports a failed request on err; `rv` is the result of admin_ask. Returns the exit code:
 * CLI_REJECTED, CLI_UNREACHABLE or CLI_UNKNOWN. */
int admin_tell(const struct admin *admin, int rv, const struct client_response *response,
               const struct errmsg *errmsg);

struct admin_change {
    const char *method;
    struct slice path, body;
    const char *done;    /* printed on out after success */
    bool may_wait;       /* return ADMIN_WAIT, without a report, for a rejection that soon passes */
    const char *already; /* the error word that means "already done", which is a success; or NULL */
};

enum { ADMIN_WAIT = -1 };

/* Returns an exit code, or ADMIN_WAIT if the caller should try again. If the cluster cannot change
 * anything, prints why. */
int admin_change(struct admin *admin, const struct admin_change *change);

/* Parses "30s", "1500ms", "2m" or "1h", from 1 s to `most_ms`. Returns 0, or CLI_USAGE,
 * reported. */
int admin_duration(const struct admin *admin, const char *option, const char *text,
                   uint64_t most_ms, uint64_t *ms);
/* Sleeps. */
void admin_rest(unsigned ms);
