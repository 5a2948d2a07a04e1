/* The command `members`: lists the cluster's members, and invites, adds, promotes or removes
 * one. */
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/text.h"
#include "cli/admin.h"
#include "cli/diagnosis.h"
#include "cli/table.h"

enum {
    POLL_MS = 250,
    ADD_MS = 60 * 1000, /* limit of `add` without --timeout */
    TIMEOUT_MAX_MS = 60 * 60 * 1000,
    EXPIRES_MAX_MS = 24 * 60 * 60 * 1000,
    INVITE_MS = 10 * 1000,
    LAST_TRY_MS = 1500, /* part of --timeout that is reserved for a last try, to get the reason */
    PROMOTION_MS = 500, /* no attempt to promote starts with less time left */
    OUT_MAX = 256 * 1024
};

static const struct option_spec members_options[] = {
    ADMIN_OPTION_ROWS,
    OUTPUT_OPTION_ROW("table|json", "Format of the list. Default: table on a terminal, else JSON."),
    {.name = "promote", .help = "With add: make it a voter as soon as it has caught up."},
    TIME_OPTION_ROW("expires", EXPIRES_MAX_MS, "With invite: valid for 1s to 24h. Default: 1h."),
    TIME_OPTION_ROW("timeout", TIMEOUT_MAX_MS,
                    "Limit for the whole command, 1s to 60m. Default for add: 60s.")};

/* Sets the deadline. `usual_ms` is the limit without --timeout; 0 = no limit. */
static void begin(struct admin *admin, const struct args *args, uint64_t usual_ms)
{
    uint64_t ms = args_number(args, "timeout", usual_ms);
    if (ms != 0) admin->client.until_ms = clock_ms() + ms;
}

/* ---- the list ---- */

static void add_state(struct buf *out, struct table_item member)
{
    struct slice state = json_text(member.row, "state");
    if (slice_is(state, "away"))
        table_add_away(out, member.row);
    else
        buf_add(out, slice_is(state, "catching_up") ? slice_of("catching up") : state);
}

static const struct table_column columns[] = {{"NAME", "name", .width_min = 5},
                                              {"ROLE", "role", .width_min = 7},
                                              {"STATE", .add = add_state, .width_min = 8},
                                              {"NUMBER", "number", .is_right = true},
                                              {"BEHIND", "behind", .is_right = true},
                                              {"ADDRESS", .key = "address"},
                                              {0}};

static void add_object(struct buf *out, const struct json *member)
{
    static const char *const keys[] = {"name", "role", "state", "number", "behind", "address"};
    json_open(out, NULL);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        const struct json *value = json_get(member, keys[i]);
        json_add_key(out, keys[i]);
        if (value == NULL)
            buf_add(out, slice_of("null"));
        else
            json_add_tree(out, value);
    }
    buf_add_char(out, '}');
}

static int list(const struct args *args)
{
    struct admin admin = admin_of(args);
    struct errmsg errmsg;
    int code = cli_client(admin.cli, admin.command, admin.nodes, &admin.client);
    if (code != 0) return code;
    begin(&admin, args, 0);
    LOCAL_RESPONSE(response);
    const struct json *status = diagnosis_fetch_status(&admin.client, &response, &errmsg);
    if (status == NULL) return admin_report(&admin, CLI_UNREACHABLE, "%s", errmsg.text);
    const struct json *members = json_get(status, "members");
    LOCAL_BUF(out, OUT_MAX);
    if (args_wants_json(args, !args->cli->is_terminal)) {
        buf_add(&out, slice_of("{\"members\":["));
        for (size_t i = 0; i < json_count(members); i++)
            add_object(&out, json_at(members, i));
        buf_add(&out, slice_of("]}\n"));
    } else {
        table_print(&out, columns, status, "members");
    }
    fwrite(out.at, 1, out.len, admin.cli->out);
    if (diagnosis_is_hidden(status)) admin_report(&admin, 0, DIAGNOSIS_HIDDEN);
    return CLI_DONE;
}

/* ---- changes ---- */

static void add_path(struct buf *path, struct slice name)
{
    buf_add(path, slice_of("/api/cluster/members/"));
    text_escape_url(path, name);
}

/* `is_addition`: it is the last step of `add --promote`. Then a rejection that soon passes returns
 * ADMIN_WAIT, and a member that is a voter already counts as a success: an earlier answer may have
 * been lost. */
static int promote(struct admin *admin, struct slice name, bool is_addition)
{
    const char *already = is_addition ? "already_voter" : NULL;
    LOCAL_BUF(path, 1024);
    char done[128];
    add_path(&path, name);
    snprintf(done, sizeof done, "%.*s is a voter.", (int)name.len, name.at);
    return admin_change(admin, &(struct admin_change){.method = "POST",
                                                      .path = buf_slice(&path),
                                                      .body = slice_of("{\"role\":\"voter\"}"),
                                                      .done = done,
                                                      .may_wait = is_addition,
                                                      .already = already});
}

/* Returns how many events a member lacks, or -1 if it is away, still fetches old events, or is not
 * in this status yet. */
static int64_t lacks(const struct json *status, struct slice name)
{
    const struct json *member = diagnosis_member(status, name);
    struct slice state = json_text(member, "state");
    int64_t behind;
    if (slice_is(state, "away") || slice_is(state, "catching_up")) return -1;
    return json_to_i64(json_get(member, "behind"), &behind) ? behind : -1;
}

/* Is the member close enough to be promoted? The leader waits for the rest. In a busy cluster a
 * status never shows a member that lacks nothing. */
static bool is_near(int64_t lacks)
{
    return lacks >= 0 && lacks <= PROMOTE_BEHIND_MAX;
}

static bool has_time(const struct admin *admin, unsigned ms)
{
    return clock_ms() + ms < admin->client.until_ms;
}

static int promote_when_level(struct admin *admin, struct slice name)
{
    struct errmsg errmsg = {{0}};
    bool was_silent = false;
    fprintf(admin->cli->err, "waiting until it has caught up\n");
    while (has_time(admin, PROMOTION_MS)) {
        LOCAL_RESPONSE(response);
        const struct json *status = diagnosis_fetch_status(&admin->client, &response, &errmsg);
        bool is_level = is_near(lacks(status, name));
        if (status == NULL && !was_silent) /* reported once, because the nodes may come back */
            fprintf(admin->cli->err, "livetea members: %s: still waiting\n", errmsg.text);
        was_silent = status == NULL;
        int code = is_level ? promote(admin, name, true) : ADMIN_WAIT;
        if (code != ADMIN_WAIT) return code;
        admin_rest(POLL_MS);
    }
    return admin_report(admin, was_silent ? CLI_UNREACHABLE : CLI_REJECTED,
                        "%.*s is a member without a vote; %s within --timeout. Then: livetea "
                        "members promote %.*s",
                        (int)name.len, name.at,
                        was_silent ? "no node could be reached" : "it has not caught up",
                        (int)name.len, name.at);
}

static int add(struct admin *admin, struct slice name, struct slice address)
{
    LOCAL_BUF(body, 4096);
    char done[128];
    buf_add_char(&body, '{');
    json_add_text(&body, "name", name);
    json_add_text(&body, "address", address);
    buf_add_char(&body, '}');
    snprintf(done, sizeof done, "%.*s is a member.", (int)name.len, name.at);
    struct admin_change change = {.method = "POST",
                                  .path = slice_of("/api/cluster/members"),
                                  .body = buf_slice(&body),
                                  .done = done};
    for (unsigned tries = 0;; admin_rest(POLL_MS)) {
        change.may_wait = has_time(admin, POLL_MS + LAST_TRY_MS);
        int code = admin_change(admin, &change);
        if (code != ADMIN_WAIT) return code;
        if (tries++ > 0) continue;
        fprintf(admin->cli->err,
                "waiting for %.*s to ask to join; unless it runs, start it with cluster.join\n",
                (int)name.len, name.at);
        fflush(admin->cli->err);
    }
}

static void print_token(const struct cli *cli, const struct json *body)
{
    struct slice token = json_text(body, "token");
    struct slice until = json_text(body, "expires_at");
    struct slice address = json_text(body, "address");
    fprintf(cli->err,
            "This token lets one machine join, until %.*s. It must reach %.*s. There, run:\n"
            "    livetea setup --join TOKEN\n"
            "In a container or by hand, start the node with LIVETEA_CLUSTER_JOIN_TOKEN=TOKEN.\n",
            (int)until.len, until.at, (int)address.len, address.at);
    fprintf(cli->out, "%.*s\n", (int)token.len, token.at);
}

/* ---- the verbs ---- */

static int run_invite(const struct args *args)
{
    struct admin admin = admin_of(args);
    LOCAL_RESPONSE(result);
    char body[64] = "";
    int code = admin_open(&admin);
    if (code != 0) return code;
    begin(&admin, args, 0);
    uint64_t expires_ms = args_number(args, "expires", 0);
    if (expires_ms != 0)
        snprintf(body, sizeof body, "{\"expires_in\":%u}", (unsigned)(expires_ms / 1000));
    struct admin_call call = {.method = "POST",
                              .path = slice_of("/api/cluster/join-tokens"),
                              .body = slice_from(body),
                              .deadline_ms = INVITE_MS,
                              .may_be_lost = true}; /* a lost token changes nothing */
    code = admin_call(&admin, &call, &result);
    if (code == 0) print_token(args->cli, result.json);
    return code;
}

/* Prepares a change of the member `name`. `expected` describes the verb's argument. */
static int open_for(struct admin *admin, const struct args *args, struct slice name,
                    const char *expected)
{
    *admin = admin_of(args);
    if (!text_valid(slice_from(args->words[1])))
        return args_error(args, "the name is not valid UTF-8");
    if (name.len == 0 || name.len > NODE_NAME_MAX)
        return args_error(args, "'%s': must be %s", args->words[1], expected);
    int code = admin_open(admin);
    begin(admin, args, 0);
    return code;
}

static int run_add(const struct args *args)
{
    static const char expected[] = "NAME=HOST:PORT, its cluster port";
    struct admin admin;
    struct slice address = slice_from(args->words[1]), name = slice_cut(&address, '=');
    if (address.len == 0) return args_error(args, "'%s': must be %s", args->words[1], expected);
    int code = open_for(&admin, args, name, expected);
    if (code != 0) return code;
    begin(&admin, args, ADD_MS);
    code = add(&admin, name, address);
    if (code != CLI_DONE || !args_has(args, "promote")) return code;
    fflush(args->cli->out);
    return promote_when_level(&admin, name);
}

static int run_promote(const struct args *args)
{
    struct admin admin;
    struct slice name = slice_from(args->words[1]);
    int code = open_for(&admin, args, name, "a node's name");
    return code != 0 ? code : promote(&admin, name, false);
}

static void warn_if_left_out(struct admin *admin, const struct json *member, struct slice name)
{
    LOCAL_BUF(time, 64);
    text_add_plain(&time, json_text(member, "left_out_at"));
    if (time.len == 0) return;
    admin_report(admin, 0,
                 "warning: the chat went on without %.*s at %.*s. Its disk may have messages "
                 "that the chat lacks, so keep its data if you can",
                 (int)name.len, name.at, (int)time.len, time.at);
}

static int run_remove(const struct args *args)
{
    struct admin admin;
    struct errmsg errmsg;
    struct slice name = slice_from(args->words[1]);
    char done[128];
    int code = open_for(&admin, args, name, "a node's name");
    if (code != 0) return code;
    LOCAL_RESPONSE(response);
    const struct json *member =
        diagnosis_member(diagnosis_fetch_status(&admin.client, &response, &errmsg), name);
    warn_if_left_out(&admin, member, name);
    LOCAL_BUF(path, 1024);
    add_path(&path, name);
    snprintf(done, sizeof done, "%.*s is no longer a member.", NODE_NAME_MAX, name.at);
    code = admin_change(
        &admin, &(struct admin_change){.method = "DELETE", .path = buf_slice(&path), .done = done});
    if (code != CLI_DONE || !json_flag(member, "stale")) return code;
    fflush(args->cli->out);
    return admin_report(&admin, CLI_DONE,
                        "warning: %.*s may not know of its removal. If it still runs, it serves "
                        "old data, also to people who lose their access later. Switch it off: the "
                        "status no longer warns of it",
                        (int)name.len, name.at);
}

static const struct verb verbs[] = {{"invite", "", run_invite},
                                    {"add", "NAME=HOST:PORT", run_add},
                                    {"promote", "NAME", run_promote},
                                    {"remove", "NAME", run_remove},
                                    {0}};

static int run_members(const struct args *args)
{
    if (args->words_count == 0) return cli_finish(args->cli, list(args));
    if (args_has(args, "expires") && strcmp(args->words[0], "invite") != 0)
        return args_error(args, "--expires is only for invite");
    return cli_finish(args->cli, args_run_verb(args, verbs));
}

const struct cli_command members_command = {
    .name = "members",
    .arguments = "[invite | add NAME=HOST:PORT [--promote] | promote NAME | remove NAME]",
    .summary = "lists the cluster's members; invites, adds or removes one",
    .help =
        "invite  prints a token with which one new machine joins and becomes a voter: see\n"
        "        `livetea setup --join`, or the setting cluster.join_token\n"
        "add     admits a node that was started with an empty directory and cluster.join. It\n"
        "        gets the history and serves browsers, but has no vote\n"
        "promote gives a vote to a member that has caught up\n"
        "remove  removes a member, even one that is gone for good. Its name can be used again,\n"
        "        with an empty directory\n"
        "Each waits until the change is made. The cluster makes one change at a time.\n"
        "Exit: 0 done, 1 refused, 2 bad option, 4 no node could be reached,\n"
        "5 result unknown (check the list).",
    COMMAND_OPTIONS(members_options),
    .words_max = 2,
    .run = run_members};
