/* The command `bots`: lists, adds and removes bots. */
#include "chat/bots.h"

#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "cli/admin.h"
#include "cli/diagnosis.h"
#include "cli/table.h"

enum { ASK_MS = 5000, OUT_MAX = 64 * 1024, PATH_MAX_BYTES = 1024 };

static const char bots_path[] = "/api/cluster/programs";

enum { OPTION_OUTPUT = ADMIN_OPTIONS, OPTION_READ };
static const struct option_spec bots_options[] = {
    ADMIN_OPTION_ROWS,
    [OPTION_OUTPUT] = {.name = "output",
                       .letter = 'o',
                       .argument = "table|json",
                       .help = "Format of the list. Default: table on a terminal, else JSON."},
    [OPTION_READ] = {.name = "read",
                     .help =
                         "With add: the token may also read with accounts or a proxy's login."}};

enum { NAME, CREATED, COLUMNS };
static const struct table_column columns[COLUMNS] = {
    [NAME] = {.title = "NAME", .width_min = 8}, [CREATED] = {.title = "CREATED"}};

struct wishes {
    struct admin admin;
    const char *words[2]; /* add NAME, remove NAME */
    size_t words_count;
    bool is_table, may_read;
};

/* ---- the list ---- */

/* An import has brought the bot without its token. */
static bool needs_token(const struct json *bot)
{
    return json_to_bool(json_get(bot, "needs_token"), false);
}

static void print_table(struct buf *out, const struct json *bots)
{
    struct table table;
    table_init(&table, columns, COLUMNS);
    for (size_t i = 0; i < json_count(bots); i++) {
        table_row(&table);
        table_set(&table, NAME, json_slice(json_get(json_at(bots, i), "name")));
        table_set(&table, CREATED, json_slice(json_get(json_at(bots, i), "created_at")));
    }
    table_print(&table, out);
    table_close(&table);
    for (size_t i = 0; i < json_count(bots); i++) {
        if (!needs_token(json_at(bots, i))) continue;
        buf_add(out, slice_of("Has no token yet: livetea bots add "));
        text_add_plain(out, json_slice(json_get(json_at(bots, i), "name")));
        buf_add_char(out, '\n');
    }
}

static void print_json(struct buf *out, const struct json *bots)
{
    buf_add(out, slice_of("{\"programs\":["));
    for (size_t i = 0; i < json_count(bots); i++) {
        json_open(out, NULL);
        json_add_text(out, "name", json_slice(json_get(json_at(bots, i), "name")));
        json_add_text(out, "created_at", json_slice(json_get(json_at(bots, i), "created_at")));
        if (needs_token(json_at(bots, i))) json_add_bool(out, "needs_token", true);
        buf_add_char(out, '}');
    }
    buf_add(out, slice_of("]}\n"));
}

static int tell_list(const struct wishes *wishes, const struct client_response *response)
{
    struct json *body = NULL;
    if (json_parse(&body, buf_slice(&response->body), NULL) != 0) {
        fprintf(wishes->admin.cli->err, "livetea bots: the answer of %s is not a list\n",
                response->node);
        return CLI_REJECTED;
    }
    LOCAL_BUF(out, OUT_MAX);
    (wishes->is_table ? print_table : print_json)(&out, json_get(body, "programs"));
    fwrite(out.at, 1, out.len, wishes->admin.cli->out);
    json_free(body);
    return CLI_DONE;
}

/* ---- changes ---- */

/* Only the token goes to standard output, so that a shell can redirect it to a file. */
static int tell_token(const struct wishes *wishes, const struct client_response *response)
{
    const struct cli *cli = wishes->admin.cli;
    struct json *body = NULL;
    (void)json_parse(&body, buf_slice(&response->body), NULL);
    LOCAL_BUF(token, 256);
    text_add_plain(&token, json_slice(json_get(body, "token")));
    json_free(body);
    bool is_there = token.len > 0;
    if (is_there) {
        fprintf(cli->out, "%.*s\n", (int)token.len, token.at);
        fprintf(cli->err, "This token is not shown again. Keep it where only %s can read it.\n",
                wishes->words[1]);
    } else {
        fprintf(cli->err, "livetea bots: the answer of %s has no token\n", response->node);
    }
    return is_there ? CLI_DONE : CLI_REJECTED;
}

static int tell_removed(const struct wishes *wishes, const struct client_response *response)
{
    (void)response;
    fprintf(wishes->admin.cli->out, "The token of %s is revoked.\n", wishes->words[1]);
    return CLI_DONE;
}

static int tell_unknown(struct wishes *wishes)
{
    static const char outcome[] =
        "It is not known whether the change was made: check 'livetea bots'. If the bot is "
        "there but you did not get its token, remove it and add it again";
    struct admin *admin = &wishes->admin;
    if (!diagnosis_print(admin->cli, admin->command, &admin->client, outcome))
        fprintf(admin->cli->err, "livetea bots: %s\n", outcome);
    return CLI_UNKNOWN;
}

/* ---- requests ---- */

typedef int (*tell_fn)(const struct wishes *wishes, const struct client_response *response);

static int ask(struct wishes *wishes, const struct client_request *request, tell_fn tell)
{
    struct admin *admin = &wishes->admin;
    struct client_response response;
    struct errmsg errmsg = {{0}};
    int code = admin_open(admin);
    if (code != 0) return code;
    client_response_init(&response);
    int rv = admin_ask(admin, request, &response, &errmsg);
    bool is_unknown = rv != 0 ? response.was_sent : response.status == 504;
    if (rv == 0 && response.status >= 200 && response.status < 300)
        code = tell(wishes, &response);
    else if (is_unknown && request->once)
        code = tell_unknown(wishes);
    else if (rv == 0 && response.status == 503 &&
             diagnosis_print(admin->cli, admin->command, &admin->client, "Nothing was changed."))
        code = CLI_REJECTED;
    else
        code = admin_tell(admin, rv, &response, &errmsg);
    client_response_close(&response);
    return code;
}

static int list(struct wishes *wishes)
{
    return ask(wishes,
               &(struct client_request){
                   .method = "GET", .path = slice_from(bots_path), .deadline_ms = ASK_MS},
               tell_list);
}

static int add(struct wishes *wishes)
{
    LOCAL_BUF(body, PATH_MAX_BYTES);
    buf_add_char(&body, '{');
    json_add_text(&body, "name", slice_from(wishes->words[1]));
    if (wishes->may_read) json_add_bool(&body, "read", true);
    buf_add_char(&body, '}');
    return ask(wishes,
               &(struct client_request){.method = "POST",
                                        .path = slice_from(bots_path),
                                        .body = buf_slice(&body),
                                        .deadline_ms = ADMIN_CHANGE_MS,
                                        .once = true},
               tell_token);
}

static int remove_bot(struct wishes *wishes)
{
    LOCAL_BUF(path, PATH_MAX_BYTES);
    buf_printf(&path, "%s/", bots_path);
    text_escape_url(&path, slice_from(wishes->words[1]));
    return ask(wishes,
               &(struct client_request){.method = "DELETE",
                                        .path = buf_slice(&path),
                                        .deadline_ms = ADMIN_CHANGE_MS,
                                        .once = true},
               tell_removed);
}

static int change(struct wishes *wishes)
{
    const struct cli *cli = wishes->admin.cli;
    const char *verb = wishes->words[0], *name = wishes->words[1];
    bool is_add = strcmp(verb, "add") == 0;
    if (!is_add && strcmp(verb, "remove") != 0)
        return cli_usage_error(cli, "bots", "'%s': must be add or remove", verb);
    if (name == NULL) return cli_usage_error(cli, "bots", "'%s' needs NAME", verb);
    if (name[0] == '\0' || strlen(name) > BOT_NAME_MAX || !text_valid(slice_from(name)))
        return cli_usage_error(cli, "bots", "'%s': must be a bot's name", name);
    return is_add ? add(wishes) : remove_bot(wishes);
}

static int read_wishes(const struct cli *cli, int argc, char *const *argv, struct wishes *wishes)
{
    struct options options = {.argc = argc, .argv = argv};
    struct errmsg errmsg;
    const char *value;
    *wishes =
        (struct wishes){.admin = {.cli = cli, .command = "bots"}, .is_table = cli->is_terminal};
    for (;;) {
        int place = options_next(&options, bots_options, sizeof bots_options / sizeof *bots_options,
                                 &value, &errmsg);
        switch (place) {
        case OPTIONS_END: return 0;
        case OPTIONS_BAD: return cli_usage_error(cli, "bots", "%s", errmsg.text);
        case OPTIONS_WORD:
            if (wishes->words_count == 2)
                return cli_usage_error(cli, "bots", "unexpected argument '%s'", value);
            wishes->words[wishes->words_count++] = value;
            break;
        case OPTION_OUTPUT:
            wishes->is_table = strcmp(value, "table") == 0;
            if (!wishes->is_table && strcmp(value, "json") != 0)
                return cli_usage_error(cli, "bots", "-o '%s': must be table or json", value);
            break;
        case OPTION_READ: wishes->may_read = true; break;
        default: admin_option(&wishes->admin, place, value); break;
        }
    }
}

static int run_bots(const struct cli *cli, int argc, char *const *argv)
{
    struct wishes wishes;
    int rv = read_wishes(cli, argc, argv, &wishes);
    if (rv != 0) return rv;
    if (wishes.may_read && (wishes.words_count == 0 || strcmp(wishes.words[0], "add") != 0))
        return cli_usage_error(cli, "bots", "--read needs 'add NAME'");
    return cli_finish(cli, wishes.words_count == 0 ? list(&wishes) : change(&wishes));
}

const struct cli_command bots_command = {
    .name = "bots",
    .alias = "programs",
    .arguments = "[add NAME [--read] | remove NAME]",
    .summary = "lists the bots; adds one with a token, or removes one",
    .help =
        "add     prints a new token for `livetea send --token-file` and the HTTP API. From then\n"
        "        on nobody else can use the bot's name, or one that looks like it\n"
        "remove  revokes the token and frees the name\n"
        "`livetea programs` is the same command.\n"
        "Exit: 0 done, 1 refused, 2 bad option, 4 no node could be reached,\n"
        "5 result unknown (check the list).",
    .options = bots_options,
    .options_count = sizeof bots_options / sizeof *bots_options,
    .run = run_bots};
