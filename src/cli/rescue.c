/* The command `rescue`: lists what a returning node could not bring back, or dismisses that. */
#include <inttypes.h>

#include "base/json.h"
#include "base/text.h"
#include "cli/admin.h"
#include "cli/diagnosis.h"

#define RESCUE_PATH "/api/cluster/rescue"

static const struct option_spec rescue_options[] = {
    ADMIN_OPTION_ROWS,
    {.name = "dismiss", .help = "Print the list a last time, and delete it for good."}};

static void add_field(struct buf *out, const char *before, const struct json *left, const char *key)
{
    struct slice value = json_text(left, key);
    if (value.len == 0) return;
    buf_add(out, slice_from(before));
    text_add_plain(out, value);
}

static void print_leftover(FILE *file, const struct json *left)
{
    LOCAL_BUF(out, RESPONSE_MAX);
    add_field(&out, "", left, "at");
    add_field(&out, " ", left, json_get(left, "summary") != NULL ? "summary" : "type");
    for (struct slice text = json_text(left, "text"); text.len > 0;) {
        buf_add(&out, slice_of("\n  > "));
        text_add_plain(&out, slice_cut(&text, '\n'));
    }
    add_field(&out, "\n  ", left, "why");
    fprintf(file, "%.*s\n", (int)out.len, out.at);
}

static int print_leftovers(struct admin *admin, size_t *count)
{
    for (bool has_more = true; has_more;) {
        LOCAL_RESPONSE(response);
        char path[64];
        snprintf(path, sizeof path, RESCUE_PATH "?from=%zu", *count);
        struct admin_call call = {.method = "GET", .path = slice_from(path)};
        int code = admin_call(admin, &call, &response);
        if (code != CLI_DONE) return code;
        const struct json *page = json_get(response.json, "left");
        for (size_t i = 0; i < json_count(page); i++)
            print_leftover(admin->cli->out, json_at(page, i));
        *count += json_count(page);
        has_more = json_count(page) > 0 && cli_number(response.json, "next") != 0;
    }
    return CLI_DONE;
}

/* Each node has its own list, which is complete only when its rescue has ended. */
static void print_open_rescues(struct admin *admin)
{
    struct errmsg errmsg;
    LOCAL_RESPONSE(response);
    const struct json *status = diagnosis_fetch_status(&admin->client, &response, &errmsg);
    const struct json *members = json_get(status, "members");
    struct slice self = json_text(json_get(status, "node"), "name");
    for (size_t i = 0; i < json_count(members); i++) {
        const struct json *healings = json_get(json_at(members, i), "healing");
        struct slice name = json_text(json_at(members, i), "name");
        for (size_t k = 0; k < json_count(healings); k++) {
            struct slice step = json_text(json_at(healings, k), "step");
            bool has_ended = slice_is(step, "stuck");
            if (!slice_is(json_text(json_at(healings, k), "cause"), "rescue") ||
                slice_is(step, "done") || (has_ended && slice_equal(name, self)))
                continue;
            LOCAL_BUF(plain, RESPONSE_MAX);
            text_add_plain(&plain, name);
            fprintf(admin->cli->out, "%.*s %s\n", (int)plain.len, plain.at,
                    has_ended ? "has changes that are left. Run livetea rescue there."
                              : "is still bringing changes back.");
        }
    }
}

static int dismiss(struct admin *admin)
{
    LOCAL_RESPONSE(response);
    struct admin_call call = {.method = "DELETE",
                              .path = slice_of(RESCUE_PATH),
                              .if_unknown = "it is not known whether the list was dismissed"};
    int code = admin_call(admin, &call, &response);
    if (code != CLI_DONE) return code;
    uint64_t count = cli_number(response.json, "dismissed");
    fprintf(admin->cli->out, "Dismissed %" PRIu64 " %s.\n", count,
            count == 1 ? "change" : "changes");
    return CLI_DONE;
}

static int rescue(struct admin *admin, bool is_dismissal)
{
    size_t count = 0;
    int code = print_leftovers(admin, &count);
    if (code != CLI_DONE) return code;
    if (is_dismissal) /* also without a list, because the file may be damaged */
        code = dismiss(admin);
    else if (count == 0)
        fputs("This node has nothing left from a rescue.\n", admin->cli->out);
    else
        fputs("Repeat what you still want. Then run: livetea rescue --dismiss\n", admin->cli->out);
    print_open_rescues(admin);
    return code;
}

static int run_rescue(const struct args *args)
{
    struct admin admin = admin_of(args);
    int code = admin_open(&admin);
    if (code == 0) code = admin_one_node(&admin);
    return cli_finish(args->cli, code != 0 ? code : rescue(&admin, args_has(args, "dismiss")));
}

const struct cli_command rescue_command = {
    .name = "rescue",
    .arguments = "[--dismiss]",
    .summary = "lists what a returning node could not bring back",
    .help =
        "If the chat has gone on without a node's newest changes, that node sends them again\n"
        "when it returns. It keeps the rest, such as new accounts and settings, and\n"
        "`livetea status` fails until you dismiss it. Run this for the node that status names.\n"
        "Exit: 0 listed or dismissed, 1 refused, 2 bad option, 4 it could not be reached,\n"
        "5 result unknown.",
    COMMAND_OPTIONS(rescue_options),
    .run = run_rescue};
