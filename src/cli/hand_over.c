/* The commands `transfer`, to hand leadership over, and `drain`, to stop a node gracefully. */
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/text.h"
#include "cli/admin.h"

/* A node may take this long to stop after the time for its browsers. */
enum { STOP_MORE_MS = 1000 * STOP_MAX_S + 5 * 1000 };

/* ---- transfer ---- */

static const struct option_spec transfer_options[] = {ADMIN_OPTION_ROWS};

static int transfer(struct admin *admin, const char *to)
{
    struct slice name = slice_from(to);
    LOCAL_BUF(body, 1024);
    buf_add_char(&body, '{');
    if (to != NULL) json_add_text(&body, "to", name);
    buf_add_char(&body, '}');
    char done[128] = "Another node leads now.";
    if (to != NULL) snprintf(done, sizeof done, "%.*s leads now.", NODE_NAME_MAX, to);
    return admin_change(admin, &(struct admin_change){.method = "POST",
                                                      .path = slice_of("/api/cluster/transfer"),
                                                      .body = buf_slice(&body),
                                                      .done = done});
}

static int run_transfer(const struct args *args)
{
    struct admin admin = admin_of(args);
    const char *to = args->words[0];
    if (to != NULL && (!text_valid(slice_from(to)) || strlen(to) > NODE_NAME_MAX))
        return args_error(args, "the node's name is invalid or too long");
    int code = admin_open(&admin);
    return cli_finish(args->cli, code != 0 ? code : transfer(&admin, to));
}

const struct cli_command transfer_command = {
    .name = "transfer",
    .arguments = "[NAME]",
    .summary = "gives leadership to NAME, or to the voter that is most up to date",
    .help = "Exit: 0 it leads, 1 refused, 2 bad option, 4 no node could be reached,\n"
            "5 result unknown.",
    COMMAND_OPTIONS(transfer_options),
    .words_max = 1,
    .run = run_transfer};

/* ---- drain ---- */

static const struct option_spec drain_options[] = {
    ADMIN_OPTION_ROWS, TIME_OPTION_ROW("timeout", DRAIN_MAX_MS,
                                       "Time for browsers to leave, 1s to 5m. Default: 30s.")};

/* The node keeps the connection open until its process ends. */
static int wait_for_end(struct admin *admin, struct client_response *response)
{
    const char *url = admin->client.nodes[0].url;
    uint64_t now = clock_ms(), until_ms = admin->client.until_ms;
    int rv = client_wait_end(response, until_ms > now ? (unsigned)(until_ms - now) : 0);
    if (rv == 0) {
        fprintf(admin->cli->out, "%s has stopped.\n", url);
        return CLI_DONE;
    }
    return admin_report(admin, CLI_UNKNOWN, "%s is draining, but %s", url,
                        rv == ERR_TIMEOUT
                            ? "has not stopped in time"
                            : "the connection to it broke, so it is not known when it stops");
}

static int drain(struct admin *admin, uint64_t timeout_ms)
{
    LOCAL_RESPONSE(response);
    struct errmsg errmsg = {{0}};
    char body[64];
    int len = snprintf(body, sizeof body, "{\"timeout_ms\":%llu}", (unsigned long long)timeout_ms);
    struct client_request request = {.method = "POST",
                                     .path = slice_of("/api/cluster/drain"),
                                     .body = slice_make(body, (size_t)len),
                                     .deadline_ms = ADMIN_CHANGE_MS,
                                     .once = true,
                                     .hold = true};
    admin->client.until_ms = clock_ms() + timeout_ms + STOP_MORE_MS;
    int rv = admin_ask(admin, &request, &response, &errmsg);
    if (rv == 0 && response.is_held) return wait_for_end(admin, &response);
    if (rv != 0 || response.status != 202) return admin_tell(admin, rv, &response, &errmsg);
    return admin_report(admin, CLI_UNKNOWN,
                        "a node behind %s is draining. Through a proxy, this command cannot see "
                        "when its process ends",
                        response.node);
}

static int run_drain(const struct args *args)
{
    struct admin admin = admin_of(args);
    uint64_t timeout_ms = args_number(args, "timeout", DRAIN_DEFAULT_MS);
    int code = admin_open(&admin);
    if (code == 0) code = admin_one_node(&admin);
    return cli_finish(args->cli, code != 0 ? code : drain(&admin, timeout_ms));
}

const struct cli_command drain_command = {
    .name = "drain",
    .arguments = "[--timeout TIME]",
    .summary = "stops a node gracefully, and waits until its process has ended",
    .help =
        "The node hands over leadership if it leads, and sends its browsers to other nodes. It\n"
        "exits with 0, so a supervisor does not restart it. If the node is already draining,\n"
        "the earlier deadline applies.\n"
        "Exit: 0 its process has ended, 1 refused, 2 bad option, 4 it could not be reached,\n"
        "5 result unknown, or it has not ended within TIME plus 25s.",
    COMMAND_OPTIONS(drain_options),
    .run = run_drain};
