/* The command `go-on`: lets a waiting node go on without the members that are down. */
#include "base/json.h"
#include "base/text.h"
#include "cli/admin.h"
#include "cli/diagnosis.h"

enum { TEXT_MAX = 4096 };

static const struct option_spec go_on_options[] = {
    ADMIN_OPTION_ROWS, {.name = "yes", .help = "Do not ask for confirmation."}};

/* Returns how many members the node waits for. */
static size_t add_awaited(struct buf *names, const struct json *status)
{
    const struct json *members = json_get(status, "members");
    size_t count = 0;
    for (size_t i = 0; i < json_count(members); i++) {
        if (!json_flag(json_at(members, i), "awaited")) continue;
        if (count++ > 0) buf_add(names, slice_of(" and "));
        text_add_plain(names, json_text(json_at(members, i), "name"));
    }
    return count;
}

static int64_t number_of(const struct json *member)
{
    int64_t number;
    return json_to_i64(json_get(member, "number"), &number) ? number : 0;
}

static bool is_healing(const struct json *member, const char *cause)
{
    const struct json *healings = json_get(member, "healing");
    for (size_t i = 0; i < json_count(healings); i++) {
        const struct json *healing = json_at(healings, i);
        if (slice_is(json_text(healing, "cause"), cause))
            return !slice_is(json_text(healing, "step"), "done");
    }
    return false;
}

/* Names a running voter that has more events than `self`. */
static void print_newer(FILE *out, const struct json *members, const struct json *self)
{
    const struct json *best = self;
    for (size_t i = 0; i < json_count(members); i++) {
        const struct json *member = json_at(members, i);
        if (slice_is(json_text(member, "role"), "voter") &&
            !slice_is(json_text(member, "state"), "away") && number_of(member) > number_of(best))
            best = member;
    }
    LOCAL_BUF(name, TEXT_MAX);
    text_add_plain(&name, json_text(best, "name"));
    fprintf(out,
            best == self ? "%.*s has old data, and no running voter has newer data.\n"
                         : "%.*s has newer data, and the chat goes on from that.\n",
            (int)name.len, name.at);
}

static void print_stake(FILE *out, const struct json *status, struct slice absent, size_t count)
{
    const struct json *node = json_get(status, "node");
    const struct json *self = diagnosis_member(status, json_text(node, "name"));
    const char *verb = count == 1 ? "is" : "are";
    LOCAL_BUF(name, TEXT_MAX);
    LOCAL_BUF(time, TEXT_MAX);
    text_add_plain(&name, json_text(node, "name"));
    text_add_plain(&time, json_text(node, "disk_ends_at"));
    bool is_old = is_healing(self, "old");
    if (time.len == 0 && !is_old && !is_healing(self, "boot") && !is_healing(self, "move") &&
        !is_healing(self, "copy")) {
        fprintf(out,
                "%.*s has had no leader since its start. %.*s may have later changes, and %s "
                "down.\n"
                "If it goes on, it may show removed messages, and accept access that has ended.\n",
                (int)name.len, name.at, (int)absent.len, absent.at, verb);
        return;
    }
    if (time.len == 0) buf_add(&time, slice_of("an unknown time"));
    fprintf(out, "%.*s's disk ends at %.*s. %.*s may have later messages, and %s down.\n",
            (int)name.len, name.at, (int)time.len, time.at, (int)absent.len, absent.at, verb);
    if (is_old) {
        print_newer(out, json_get(status, "members"), self);
        fputs("Any later messages are then missing, and later changes to access are undone.\n",
              out);
        return;
    }
    fprintf(out,
            "If %.*s really stopped at that time, and no clone of it runs, nothing is missing.\n"
            "Otherwise the chat goes on without those messages, and undoes later changes to "
            "access.\n",
            (int)name.len, name.at);
}

static int go_on(struct admin *admin, bool is_confirmed)
{
    struct errmsg errmsg;
    LOCAL_RESPONSE(response);
    LOCAL_BUF(absent, TEXT_MAX);
    const struct json *status = diagnosis_fetch_status(&admin->client, &response, &errmsg);
    if (status == NULL) return admin_report(admin, CLI_UNREACHABLE, "%s", errmsg.text);
    size_t count = add_awaited(&absent, status);
    if (count == 0)
        return admin_report(admin, CLI_REJECTED,
                            "this node does not wait for a member that is down. livetea status "
                            "names the nodes that wait");
    print_stake(admin->cli->out, status, buf_slice(&absent), count);
    int code = is_confirmed ? CLI_DONE : cli_confirm(admin->cli, admin->command);
    if (code != CLI_DONE) return code;
    char done[TEXT_MAX];
    snprintf(done, sizeof done, "This node goes on without %.*s.", (int)absent.len, absent.at);
    return admin_change(admin, &(struct admin_change){.method = "POST",
                                                      .path = slice_of("/api/cluster/go-on"),
                                                      .body = slice_of("{}"),
                                                      .done = done});
}

static int run_go_on(const struct args *args)
{
    struct admin admin = admin_of(args);
    int code = admin_open(&admin);
    if (code == 0) code = admin_one_node(&admin);
    return cli_finish(args->cli, code != 0 ? code : go_on(&admin, args_has(args, "yes")));
}

const struct cli_command go_on_command = {
    .name = "go-on",
    .arguments = "[--yes]",
    .summary = "lets a waiting node go on without the members that are down",
    .help =
        "After a boot, a move or a copy, a node waits until it knows that its data is not old.\n"
        "After any other start, it serves no reads until it has caught up with a leader.\n"
        "If you cannot start the members that it waits for, this ends the wait, once. It first\n"
        "says what may be lost. Run it for each node that waits.\n"
        "Exit: 0 it goes on, 1 refused, 2 bad option, 4 it could not be reached,\n"
        "5 result unknown.",
    COMMAND_OPTIONS(go_on_options),
    .run = run_go_on};
