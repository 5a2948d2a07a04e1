/* The commands that delete many messages: `retention`, `delete-room` and `purge`. Each sends its
 * request twice: first to learn how much would go, and then with the confirmation.
 */
#include "base/json.h"
#include "base/text.h"
#include "chat/deletions.h"
#include "cli/admin.h"

enum { TEXT_MAX = 4096 };
enum { OPTION_YES = ADMIN_OPTIONS, OPTION_ROOM, OPTIONS }; /* only `retention` has the last */

static const struct option_spec deleting_options[OPTIONS] = {
    ADMIN_OPTION_ROWS, [OPTION_YES] = {.name = "yes", .help = "Do not ask for confirmation."},
    [OPTION_ROOM] = {.name = "room", .argument = "ROOM", .help = "Only for this room."}};

struct wishes {
    struct admin admin;
    const char *word, *room; /* NULL if not given */
    const char *keep;        /* the new retention time, or NULL */
    bool is_sure;
};

static int read_arguments(struct wishes *wishes, size_t options_count, int argc, char *const *argv)
{
    struct admin *admin = &wishes->admin;
    struct options options = {.argc = argc, .argv = argv};
    struct errmsg errmsg;
    for (;;) {
        const char *value = NULL;
        int place = options_next(&options, deleting_options, options_count, &value, &errmsg);
        if (place == OPTIONS_END) return 0;
        if (place == OPTIONS_BAD)
            return cli_usage_error(admin->cli, admin->command, "%s", errmsg.text);
        if (place != OPTIONS_WORD && admin_option(admin, place, value)) continue;
        wishes->is_sure |= place == OPTION_YES;
        if (place == OPTION_YES) continue;
        struct slice text = slice_from(value);
        if (text.len == 0 || text.len > ROOM_MAX || !text_valid(text)) {
            return cli_usage_error(admin->cli, admin->command,
                                   "an argument is empty, too long or not UTF-8");
        }
        const char **to = place == OPTION_ROOM ? &wishes->room : &wishes->word;
        if (*to != NULL)
            return cli_usage_error(admin->cli, admin->command, "unexpected argument '%s'", value);
        *to = value;
    }
}

static void print_response(const struct cli *cli, const struct json *body)
{
    int64_t purges = 0;
    LOCAL_BUF(text, TEXT_MAX);
    text_add_plain(&text, json_slice(json_get(body, "summary")));
    fprintf(cli->out, "%.*s\n", (int)text.len, text.at);
    if (json_to_i64(json_get(body, "purges"), &purges) && purges > 0)
        fprintf(cli->out, "Senders whose messages are still being deleted: %d\n", (int)purges);
    fflush(cli->out);
}

/* Prints the node's summary, except after the confirmation. Returns an exit code. */
static int ask(struct wishes *wishes, const char *method, struct slice path, bool confirms)
{
    struct admin *admin = &wishes->admin;
    struct client_response response;
    struct errmsg errmsg = {{0}};
    struct json *parsed = NULL;
    int code = CLI_DONE;
    LOCAL_BUF(body, TEXT_MAX);
    buf_add_char(&body, '{');
    if (wishes->keep != NULL) json_add_text(&body, "keep", slice_from(wishes->keep));
    json_add_bool(&body, "confirm", confirms);
    buf_add_char(&body, '}');
    struct client_request request = {.method = method,
                                     .path = path,
                                     .body = method[0] == 'G' ? slice_of("") : buf_slice(&body),
                                     .deadline_ms = ADMIN_CHANGE_MS,
                                     .once = confirms};
    client_response_init(&response);
    int rv = admin_ask(admin, &request, &response, &errmsg);
    if (confirms && (rv != 0 ? response.was_sent : response.status == 504)) {
        fprintf(admin->cli->err,
                "livetea %s: it is not known whether this was done: run it again\n",
                admin->command);
        code = CLI_UNKNOWN;
    } else if (rv != 0 || response.status != 200 ||
               json_parse(&parsed, buf_slice(&response.body), NULL) != 0) {
        code = admin_tell(admin, rv, &response, &errmsg);
    } else if (!confirms) {
        print_response(admin->cli, parsed);
    }
    json_free(parsed);
    client_response_close(&response);
    return code;
}

/* The path is /api/GROUP/NAME/VERB, or /api/VERB without a name. Without `done` it only reads. */
static int run(struct wishes *wishes, const char *const parts[3], const char *done)
{
    const struct cli *cli = wishes->admin.cli;
    int code = admin_open(&wishes->admin);
    if (code != 0) return code;
    LOCAL_BUF(path, TEXT_MAX);
    buf_add(&path, slice_of("/api"));
    if (parts[1] != NULL) {
        bool has_sign = parts[1][0] == '#' && strcmp(parts[0], "rooms") == 0;
        buf_printf(&path, "/%s/", parts[0]);
        text_escape_url(&path, slice_from(parts[1] + has_sign));
    }
    buf_printf(&path, "/%s", parts[2]);
    code = ask(wishes, done == NULL ? "GET" : "POST", buf_slice(&path), false);
    if (code == 0 && done != NULL) {
        if (!wishes->is_sure) code = cli_confirm(cli, wishes->admin.command);
        if (code == 0) code = ask(wishes, "POST", buf_slice(&path), true);
        if (code == 0) fprintf(cli->out, "%s\n", done);
    }
    return cli_finish(cli, code);
}

static int run_retention(const struct cli *cli, int argc, char *const *argv)
{
    struct wishes wishes = {.admin = {.cli = cli, .command = "retention"}};
    int code = read_arguments(&wishes, OPTIONS, argc, argv);
    if (code != 0) return code;
    enum event_kind kind = wishes.room == NULL ? EVENT_RETENTION_SET : EVENT_ROOM_RETENTION_SET;
    wishes.keep = wishes.word;
    if (wishes.keep != NULL &&
        deletion_check_body(kind, slice_from(wishes.keep)) != CHAT_ACCEPTED) {
        return cli_usage_error(cli, "retention",
                               "'%s': must be like 90d, 12h or 30s, up to 36500d, or forever; with "
                               "--room also default",
                               wishes.keep);
    }
    return run(&wishes, (const char *[]){"rooms", wishes.room, "retention"},
               wishes.keep == NULL ? NULL : "The retention time is set.");
}

static int run_delete_room(const struct cli *cli, int argc, char *const *argv)
{
    struct wishes wishes = {.admin = {.cli = cli, .command = "delete-room"}};
    int code = read_arguments(&wishes, OPTION_ROOM, argc, argv);
    if (code != 0) return code;
    if (wishes.word == NULL) return cli_usage_error(cli, "delete-room", "ROOM is missing");
    return run(&wishes, (const char *[]){"rooms", wishes.word, "delete"}, "The room is deleted.");
}

static int run_purge(const struct cli *cli, int argc, char *const *argv)
{
    struct wishes wishes = {.admin = {.cli = cli, .command = "purge"}};
    int code = read_arguments(&wishes, OPTION_ROOM, argc, argv);
    if (code != 0) return code;
    if (wishes.word == NULL) return cli_usage_error(cli, "purge", "SENDER is missing");
    return run(&wishes, (const char *[]){"senders", wishes.word, "purge"},
               "The messages are being deleted. 'livetea retention' says so until all are gone.");
}

#define SHARED_HELP                                                                            \
    "It says how many messages would go, and asks first. Deleted messages cannot be brought\n" \
    "back. Earlier backups keep them.\n"                                                       \
    "Exit: 0 done, 1 refused, 2 bad option, 4 no node could be reached, 5 result unknown."

const struct cli_command retention_command = {
    .name = "retention",
    .arguments = "[TIME] [--room ROOM] [--yes]",
    .summary = "shows or sets how long messages are kept",
    .help = "TIME is like 90d, 12h or 30s, or is 'forever'. A room's own time counts instead of\n"
            "the chat's, until it is set to 'default'.\n" SHARED_HELP,
    .options = deleting_options,
    .options_count = OPTIONS,
    .run = run_retention};

const struct cli_command delete_room_command = {
    .name = "delete-room",
    .arguments = "ROOM [--yes]",
    .summary = "deletes a room with all its messages",
    .help = "ROOM is a name, or the key in the URL of a private room. The name is free "
            "afterwards.\n" SHARED_HELP,
    .options = deleting_options,
    .options_count = OPTION_ROOM,
    .run = run_delete_room};

const struct cli_command purge_command = {
    .name = "purge",
    .arguments = "SENDER [--yes]",
    .summary = "deletes all messages of one person or bot",
    .help = "SENDER is a login, the name of a bot or of an API client, or the sender_id that\n"
            "'livetea tail ROOM -o json' shows.\n" SHARED_HELP,
    .options = deleting_options,
    .options_count = OPTION_ROOM,
    .run = run_purge};
