/* The commands that delete many messages: `retention`, `delete-room` and `purge`. Each sends its
 * request twice: first to learn how much would go, and then with the confirmation.
 */
#include "cli/deleting.h"

#include "base/json.h"
#include "base/text.h"
#include "chat/chat.h"
#include "cli/admin.h"
#include "cli/diagnosis.h"

enum { TEXT_MAX = 4096 };

/* clang-format off */
#define YES_OPTION_ROW {.name = "yes", .help = "Do not ask for confirmation."}
/* clang-format on */

static const struct option_spec deleting_options[] = {ADMIN_OPTION_ROWS, YES_OPTION_ROW};
static const struct option_spec room_options[] = {
    ADMIN_OPTION_ROWS,
    YES_OPTION_ROW,
    {.name = "bin", .help = "Put the room into the bin, which deletes it after 30 days."},
    {.name = "undo", .help = "Take the room out of the bin."}};
static const struct option_spec retention_options[] = {
    ADMIN_OPTION_ROWS,
    YES_OPTION_ROW,
    {.name = "room", .argument = "ROOM", .help = "Only for this room."}};

static bool is_bad(const char *argument)
{
    struct slice text = slice_from(argument);
    return argument != NULL && (text.len == 0 || text.len > ROOM_MAX || !text_valid(text));
}

static void print_response(const struct cli *cli, const struct json *body)
{
    uint64_t purges = cli_number(body, "purges");
    LOCAL_BUF(text, TEXT_MAX);
    text_add_plain(&text, json_text(body, "summary"));
    fprintf(cli->out, "%.*s\n", (int)text.len, text.at);
    if (purges > 0)
        fprintf(cli->out, "Senders whose messages are still being deleted: %d\n", (int)purges);
    fflush(cli->out);
}

/* Prints the node's summary, except after the confirmation. Returns an exit code. */
static int request(struct admin *admin, const struct proposal *proposal, bool confirms,
                   struct client_response *result)
{
    struct admin_call call = {.method = "GET"};
    LOCAL_BUF(path, TEXT_MAX);
    LOCAL_BUF(body, TEXT_MAX);
    buf_add(&path, slice_of("/api"));
    if (proposal->name != NULL) {
        bool has_sign = proposal->name[0] == '#' && strcmp(proposal->group, "rooms") == 0;
        buf_printf(&path, "/%s/", proposal->group);
        text_escape_url(&path, slice_from(proposal->name + has_sign));
    }
    buf_printf(&path, "/%s", proposal->verb);
    buf_add_char(&body, '{');
    if (proposal->value != NULL) json_add_text(&body, proposal->field, slice_from(proposal->value));
    json_add_bool(&body, proposal->undoes ? "undo" : "confirm", confirms);
    buf_add_char(&body, '}');
    if (proposal->done != NULL)
        call = (struct admin_call){.method = "POST", .body = buf_slice(&body)};
    if (confirms) call.if_unknown = "it is not known whether this was done: run it again";
    call.path = buf_slice(&path);
    int code = admin_call(admin, &call, result);
    if (code == 0 && !confirms) print_response(admin->cli, result->json);
    return code;
}

static void choose_bin(struct proposal *proposal)
{
    proposal->verb = "bin";
    proposal->done = proposal->undoes ? "The room is out of the bin."
                                      : "The room is in the bin. --undo takes it out again.";
}

/* Like cli_confirm, for the deletion of a room that could go into the bin instead. */
static int offer_bin(const struct admin *admin, struct proposal *proposal)
{
    char answer[CLI_ANSWER_SIZE];
    if (!cli_ask(admin->cli, "Type bin to keep it in the bin for 30 days, or yes to delete it now",
                 answer))
        return cli_usage_error(admin->cli, admin->command,
                               "nothing was done: use --bin --yes to keep the room in the bin for "
                               "30 days, or --yes to delete it now");
    if (strcmp(answer, "bin\n") == 0)
        choose_bin(proposal);
    else if (strcmp(answer, "yes\n") != 0)
        return admin_report(admin, CLI_REJECTED, "nothing was done.");
    return CLI_DONE;
}

/* Prints the summary, and asks if that is needed. The answer may change the proposal. */
static int propose(struct admin *admin, const struct args *args, struct proposal *proposal)
{
    LOCAL_RESPONSE(summary);
    int code = request(admin, proposal, false, &summary);
    if (code != 0 || proposal->done == NULL || args_has(args, "yes")) return code;
    return json_flag(summary.json, "may_bin") ? offer_bin(admin, proposal)
                                              : cli_confirm(admin->cli, admin->command);
}

int proposal_run(const struct args *args, const struct proposal *proposal)
{
    struct admin admin = admin_of(args);
    struct proposal chosen = *proposal;
    LOCAL_RESPONSE(result);
    if (is_bad(chosen.name)) return args_error(args, "an argument is empty, too long or not UTF-8");
    int code = admin_open(&admin);
    if (code == 0 && !chosen.undoes) code = propose(&admin, args, &chosen);
    if (code == 0 && chosen.done != NULL) {
        code = request(&admin, &chosen, true, &result);
        if (code == 0) {
            fprintf(args->cli->out, "%s\n", chosen.done);
            diagnosis_print_stale(&admin);
        }
    }
    return cli_finish(args->cli, code);
}

static int run_retention(const struct args *args)
{
    const char *keep = args->words[0], *room = args_text(args, "room");
    const char *second_room = args_nth(args, "room", 1);
    enum event_kind kind = room == NULL ? EVENT_RETENTION_SET : EVENT_ROOM_RETENTION_SET;
    if (is_bad(keep)) return args_error(args, "an argument is empty, too long or not UTF-8");
    if (second_room != NULL) return args_error(args, "unexpected argument '%s'", second_room);
    if (keep != NULL && chat_check_body(kind, slice_from(keep), 0, 0) != CHAT_ACCEPTED) {
        return args_error(args,
                          "'%s': must be like 90d, 12h or 30s, up to 36500d, or forever; with "
                          "--room also default",
                          keep);
    }
    return proposal_run(
        args, &(struct proposal){"rooms", room, "retention", "keep", keep,
                                 .done = keep == NULL ? NULL : "The retention time is set."});
}

static int run_delete_room(const struct args *args)
{
    struct proposal proposal = {"rooms", args->words[0], "delete", .done = "The room is deleted.",
                                .undoes = args_has(args, "undo")};
    if (proposal.undoes && args_has(args, "bin"))
        return args_error(args, "give either --bin or --undo");
    if (proposal.undoes || args_has(args, "bin")) choose_bin(&proposal);
    return proposal_run(args, &proposal);
}

static int run_purge(const struct args *args)
{
    static const char done[] =
        "The messages are being deleted. 'livetea retention' says so until all are gone.";
    return proposal_run(args, &(struct proposal){"senders", args->words[0], "purge", .done = done});
}

#define SHARED_HELP                                                                          \
    "The command says how many messages it would delete, and asks first. Deleted messages\n" \
    "are gone from the chat. Only earlier backups keep them.\n"                              \
    "Exit: 0 done, 1 refused, 2 bad option, 4 no node could be reached, 5 result unknown."

const struct cli_command retention_command = {
    .name = "retention",
    .arguments = "[TIME] [--room ROOM] [--yes]",
    .summary = "shows or sets how long messages are kept",
    .help = "TIME is like 90d, 12h or 30s, or is 'forever'. A room's own time overrides\n"
            "the chat's, until it is set to 'default'.\n" SHARED_HELP,
    COMMAND_OPTIONS(retention_options),
    .words_max = 1,
    .run = run_retention};

const struct cli_command delete_room_command = {
    .name = "delete-room",
    .arguments = "ROOM [--bin | --undo] [--yes]",
    .summary = "deletes a room with all its messages, at once or after 30 days",
    .help = "ROOM is a name, or the key in the URL of a private room. The name is free "
            "afterwards.\nThe command offers the bin, which --yes alone skips.\n" SHARED_HELP,
    COMMAND_OPTIONS(room_options),
    .words_max = 1,
    .without_words = "ROOM is missing",
    .run = run_delete_room};

const struct cli_command purge_command = {
    .name = "purge",
    .arguments = "SENDER [--yes]",
    .summary = "deletes all messages of one person or bot",
    .help = "SENDER is a login, the name of a bot or of an API client, or the sender_id that\n"
            "'livetea tail ROOM -o json' shows.\n" SHARED_HELP,
    COMMAND_OPTIONS(deleting_options),
    .words_max = 1,
    .without_words = "SENDER is missing",
    .run = run_purge};
