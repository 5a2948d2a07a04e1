/* The command `accounts`: switches accounts on, and manages people and invitations. */
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "chat/account.h"
#include "cli/admin.h"
#include "cli/claim_links.h"
#include "cli/diagnosis.h"
#include "cli/table.h"

enum { ASK_MS = 10 * 1000, TEXT_MAX = 8192, OUT_MAX = 64 * 1024 * 1024, PASSWORD_MAX = 1024 };

enum {
    OPTION_OUTPUT = ADMIN_OPTIONS,
    OPTION_ADMIN,
    OPTION_USES,
    OPTION_EXPIRES,
    OPTION_IMPORTED,
    OPTION_REPLACE,
    OPTION_DATA_DIR,
    OPTION_NAME,
    OPTION_PASSWORD,
    OPTIONS
};
static const struct option_spec accounts_options[OPTIONS] = {
    ADMIN_OPTION_ROWS,
    [OPTION_OUTPUT] = {.name = "output",
                       .letter = 'o',
                       .argument = "table|json",
                       .help = "Format of a list. Default: table on a terminal, else JSON."},
    [OPTION_ADMIN] = {.name = "admin", .help = "With invite or add: as an administrator."},
    [OPTION_USES] = {.name = "uses",
                     .argument = "N",
                     .help = "With invite: for N people. Default: 1."},
    [OPTION_EXPIRES] = {.name = "expires",
                        .argument = "TIME",
                        .help = "With invite: valid for 30m, 12h or 7d. Default: 7d."},
    [OPTION_IMPORTED] = {.name = "imported",
                         .help = "With invite: a link for each imported person, valid for 14d."},
    [OPTION_REPLACE] = {.name = "replace", .help = "With --imported: also replace unused links."},
    [OPTION_DATA_DIR] = {.name = "data-dir",
                         .argument = "DIR",
                         .help = "With --imported: the import's, if not " CLAIM_DATA_DIR "."},
    [OPTION_NAME] = {.name = "name", .argument = "NAME", .help = "With add: the display name."},
    [OPTION_PASSWORD] = {.name = "password-stdin",
                         .help = "With add: read the password from standard input."}};

#define WITH(option) (1u << (option))

struct verb {
    const char *name, *arguments; /* "" for none */
    const char *method, *path;    /* "*" in the path stands for the first argument */
    unsigned options;             /* WITH each of its own */
    const char *says;             /* after success; "*" as in the path */
    const char *list, *cursor;    /* a list's member, and the parameter for its next page */
    const char *columns;          /* members of its items */
};

static const struct verb verbs[] = {
    {"enable", "", "POST", "/api/accounts/enable",
     .says = "Accounts are on. This link makes one administrator, and is valid for 7 days."},
    {"invite", "", "POST", "/api/invitations",
     WITH(OPTION_ADMIN) | WITH(OPTION_USES) | WITH(OPTION_EXPIRES),
     .says = "Send this link to those whom you invite. It is not shown again."},
    {"add", "LOGIN", "POST", "/api/accounts",
     WITH(OPTION_ADMIN) | WITH(OPTION_NAME) | WITH(OPTION_PASSWORD), .says = "* is added."},
    {"reset", "LOGIN", "POST", "/api/accounts/*/reset",
     .says = "* is signed out. This link sets a new password, and is valid for a day."},
    {"deactivate", "LOGIN", "POST", "/api/accounts/*/deactivate", .says = "* is deactivated."},
    {"activate", "LOGIN", "POST", "/api/accounts/*/activate", .says = "* can sign in again."},
    {"role", "LOGIN admin|member", "POST", "/api/accounts/*/role", .says = "* has that role."},
    {"erase", "LOGIN", "DELETE", "/api/accounts/*", .says = "The name of * is erased."},
    {"revoke", "ID", "DELETE", "/api/invitations/*", .says = "Invitation * is revoked."},
    {"list", "", "GET", "/api/accounts", WITH(OPTION_OUTPUT), .list = "accounts", .cursor = "after",
     .columns = "login name role active signs_in_by signed_in_at"},
    {"invitations", "", "GET", "/api/invitations", WITH(OPTION_OUTPUT), .list = "invitations",
     .columns = "id role uses_left expires_at by"},
    {"log", "", "GET", "/api/audit", WITH(OPTION_OUTPUT), .list = "entries", .cursor = "before",
     .columns = "at text"}};

static const struct verb invite_imported = {"invite --imported", "", "POST", "",
                                            .options =
                                                WITH(OPTION_IMPORTED) | WITH(OPTION_REPLACE) |
                                                WITH(OPTION_DATA_DIR) | WITH(OPTION_EXPIRES)};

struct wishes {
    struct admin admin;
    const struct verb *verb;
    const char *words[3];
    size_t words_count;
    unsigned given; /* WITH each option */
    const char *values[OPTIONS];
    struct buf path, body;
};

static void add_with(struct buf *out, const char *pattern, const char *argument, bool is_url)
{
    struct slice rest = slice_from(pattern);
    buf_add(out, slice_cut(&rest, '*'));
    if (strchr(pattern, '*') != NULL)
        (is_url ? text_escape_url : text_add_plain)(out, slice_from(argument));
    buf_add(out, rest);
}

/* ---- requests ---- */

/* Returns an exit code. On success, the caller frees `body`. */
static int ask(struct wishes *wishes, struct json **body)
{
    static const char unknown[] =
        "It is not known whether the change was made: check 'livetea accounts log'";
    struct admin *admin = &wishes->admin;
    bool is_change = wishes->verb->list == NULL;
    struct client_request request = {.method = wishes->verb->method,
                                     .path = buf_slice(&wishes->path),
                                     .body = buf_slice(&wishes->body),
                                     .deadline_ms = is_change ? ADMIN_CHANGE_MS : ASK_MS,
                                     .once = is_change};
    struct client_response response;
    struct errmsg errmsg = {{0}};
    int code = CLI_REJECTED;
    client_response_init(&response);
    int rv = admin_ask(admin, &request, &response, &errmsg);
    if (rv == 0 && response.status / 100 == 2) {
        code = json_parse(body, buf_slice(&response.body), NULL) == 0 ? CLI_DONE : CLI_REJECTED;
        if (code != CLI_DONE)
            fprintf(admin->cli->err, "livetea accounts: %s does not answer in JSON\n",
                    response.node);
    } else if (is_change && (rv != 0 ? response.was_sent : response.status == 504)) {
        if (!diagnosis_print(admin->cli, admin->command, &admin->client, unknown))
            fprintf(admin->cli->err, "livetea accounts: %s\n", unknown);
        code = CLI_UNKNOWN;
    } else if (rv != 0 || response.status != 503 ||
               !diagnosis_print(admin->cli, admin->command, &admin->client, "Try again later.")) {
        code = admin_tell(admin, rv, &response, &errmsg);
    }
    client_response_close(&response);
    return code;
}

/* ---- lists ---- */

static void add_value(struct buf *out, const struct json *value)
{
    if (json_type(value) == JSON_T_BOOL)
        buf_add(out, json_to_bool(value, false) ? slice_of("yes") : slice_of("no"));
    else if (json_type(value) == JSON_T_NUMBER)
        json_add_tree(out, value);
    else
        buf_add(out, json_slice(value));
}

static void print_table(struct buf *out, const struct verb *verb, const struct json *items)
{
    char names[TABLE_COLUMNS_MAX][16] = {{0}}, titles[TABLE_COLUMNS_MAX][16] = {{0}};
    struct table_column columns[TABLE_COLUMNS_MAX];
    struct table table;
    size_t count = 0;
    for (struct slice rest = slice_from(verb->columns); rest.len > 0; count++) {
        struct slice name = slice_cut(&rest, ' ');
        memcpy(names[count], name.at, name.len);
        for (size_t i = 0; i < name.len; i++)
            titles[count][i] = (char)(name.at[i] == '_' ? ' ' : name.at[i] - 'a' + 'A');
        columns[count] = (struct table_column){.title = titles[count]};
    }
    table_init(&table, columns, count);
    LOCAL_BUF(cell, TEXT_MAX);
    for (size_t row = 0; row < json_count(items); row++) {
        table_row(&table);
        for (size_t i = 0; i < count; i++) {
            buf_reset(&cell);
            add_value(&cell, json_get(json_at(items, row), names[i]));
            table_set(&table, i, buf_slice(&cell));
        }
    }
    table_print(&table, out);
    table_close(&table);
}

/* Appends the items of all pages to `all`. */
static int read_list(struct wishes *wishes, struct buf *all)
{
    const struct verb *verb = wishes->verb;
    for (bool has_more = true; has_more && !all->overflowed;) {
        struct json *page = NULL;
        int code = ask(wishes, &page);
        if (code != CLI_DONE) return code;
        const struct json *items = json_get(page, verb->list), *next = json_get(page, "next");
        for (size_t i = 0; i < json_count(items); i++) {
            json_add_key(all, NULL);
            json_add_tree(all, json_at(items, i));
        }
        has_more = verb->cursor != NULL && next != NULL && !json_is_null(next);
        buf_reset(&wishes->path);
        if (has_more) buf_printf(&wishes->path, "%s?%s=", verb->path, verb->cursor);
        add_value(&wishes->path, next);
        json_free(page);
    }
    return CLI_DONE;
}

static int list(struct wishes *wishes)
{
    const struct cli *cli = wishes->admin.cli;
    const char *format = wishes->values[OPTION_OUTPUT];
    struct json *parsed = NULL;
    LOCAL_BUF(out, OUT_MAX);
    buf_printf(&out, "{\"%s\":[", wishes->verb->list);
    int code = read_list(wishes, &out);
    buf_add(&out, slice_of("]}\n"));
    bool is_table = format == NULL ? cli->is_terminal : strcmp(format, "table") == 0;
    if (is_table && json_parse(&parsed, buf_slice(&out), NULL) == 0) {
        buf_reset(&out);
        print_table(&out, wishes->verb, json_get(parsed, wishes->verb->list));
        json_free(parsed);
    }
    if (code == CLI_DONE) fwrite(out.at, 1, out.len, cli->out);
    return code;
}

/* ---- changes ---- */

/* A link is alone on standard output, so that a script can take it. */
static int change(struct wishes *wishes)
{
    const struct cli *cli = wishes->admin.cli;
    struct json *body = NULL;
    int code = ask(wishes, &body);
    if (code != CLI_DONE) return code;
    struct slice url = json_slice(json_get(body, "url"));
    LOCAL_BUF(text, TEXT_MAX);
    add_with(&text, wishes->verb->says, wishes->words[1], false);
    fprintf(url.len > 0 ? cli->err : cli->out, "%.*s\n", (int)text.len, text.at);
    buf_reset(&text);
    text_add_plain(&text, url);
    if (url.len > 0) fprintf(cli->out, "%.*s\n", (int)text.len, text.at);
    json_free(body);
    return CLI_DONE;
}

static int add_password(struct wishes *wishes)
{
    const struct cli *cli = wishes->admin.cli;
    char line[PASSWORD_MAX + 3];
    if ((wishes->given & WITH(OPTION_PASSWORD)) == 0)
        return cli_usage_error(cli, "accounts", "'add' needs --password-stdin");
    struct slice password = slice_make(line, fread(line, 1, sizeof line, cli->in));
    if (password.len > 0 && line[password.len - 1] == '\n') password.len--;
    if (password.len > 0 && line[password.len - 1] == '\r') password.len--;
    bool is_valid = password.len <= PASSWORD_MAX && text_valid(password) &&
                    !text_has_controls(password) && slice_find(password, '\n') == password.len;
    if (is_valid) json_add_text(&wishes->body, "password", password);
    crypto_forget(line, sizeof line);
    return is_valid
               ? 0
               : cli_usage_error(cli, "accounts",
                                 "the password must be one line of UTF-8, up to 256 characters");
}

static bool read_period(struct slice text, uint64_t *seconds)
{
    static const char units[] = "smhd";
    static const uint64_t factors[] = {1, 60, 3600, 86400};
    const char *unit = text.len == 0 ? NULL : strchr(units, text.at[text.len - 1]);
    if (unit == NULL || text.len > 9 || !slice_to_u64(slice_first(text, text.len - 1), seconds))
        return false;
    *seconds *= factors[unit - units];
    return *seconds > 0 && *seconds <= 90 * factors[3];
}

static int make_body(struct wishes *wishes)
{
    const struct cli *cli = wishes->admin.cli;
    const char *uses = wishes->values[OPTION_USES], *expires = wishes->values[OPTION_EXPIRES];
    const char *name = wishes->values[OPTION_NAME], *role = wishes->words[2];
    struct buf *body = &wishes->body;
    uint64_t number = 0;
    buf_add_char(body, '{');
    if ((wishes->given & WITH(OPTION_ADMIN)) != 0) json_add_text(body, "role", slice_of("admin"));
    if (wishes->verb == &invite_imported) json_add_bool(body, "unclaimed", true);
    if ((wishes->given & WITH(OPTION_REPLACE)) != 0) json_add_bool(body, "replace", true);
    if (role != NULL && strcmp(role, "admin") != 0 && strcmp(role, "member") != 0)
        return cli_usage_error(cli, "accounts", "role '%s': must be admin or member", role);
    if (role != NULL) json_add_text(body, "role", slice_from(role));
    if (name != NULL) json_add_text(body, "name", slice_from(name));
    if (uses != NULL &&
        (!slice_to_u64(slice_from(uses), &number) || number < 1 || number > INVITATION_USES_MAX))
        return cli_usage_error(cli, "accounts", "--uses '%s': must be 1 to 10000", uses);
    if (uses != NULL) json_add_u64(body, "uses", number);
    if (expires != NULL && !read_period(slice_from(expires), &number))
        return cli_usage_error(cli, "accounts",
                               "--expires '%s': must be like 30m, 12h or 7d, up to 90d", expires);
    if (expires != NULL) json_add_u64(body, "expires_in", number);
    if ((wishes->verb->options & WITH(OPTION_PASSWORD)) != 0) {
        json_add_text(body, "login", slice_from(wishes->words[1]));
        int code = add_password(wishes);
        if (code != 0) return code;
    }
    buf_add_char(body, '}');
    return 0;
}

/* ---- the command line ---- */

static int read_arguments(struct wishes *wishes, int argc, char *const *argv)
{
    const struct cli *cli = wishes->admin.cli;
    struct options options = {.argc = argc, .argv = argv};
    struct errmsg errmsg;
    for (;;) {
        const char *value = NULL;
        int place = options_next(&options, accounts_options, OPTIONS, &value, &errmsg);
        if (place == OPTIONS_END) return 0;
        if (place == OPTIONS_BAD) return cli_usage_error(cli, "accounts", "%s", errmsg.text);
        if (place != OPTIONS_WORD && admin_option(&wishes->admin, place, value)) continue;
        if (!text_valid(slice_from(value)) || slice_from(value).len > NAME_MAX_BYTES)
            return cli_usage_error(cli, "accounts", "an argument is too long or not UTF-8");
        if (place == OPTIONS_WORD && (wishes->words_count == 3 || value[0] == '\0'))
            return cli_usage_error(cli, "accounts", "unexpected argument '%s'", value);
        if (place == OPTIONS_WORD) {
            wishes->words[wishes->words_count++] = value;
        } else {
            wishes->given |= WITH(place);
            wishes->values[place] = value;
        }
    }
}

static int check_arguments(struct wishes *wishes)
{
    const struct cli *cli = wishes->admin.cli;
    const char *name = wishes->words_count == 0 ? "list" : wishes->words[0];
    const char *format = wishes->values[OPTION_OUTPUT];
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
        if (strcmp(verbs[i].name, name) == 0) wishes->verb = &verbs[i];
    if (wishes->verb == NULL) return cli_usage_error(cli, "accounts", "unknown action '%s'", name);
    if (strcmp(name, "invite") == 0 && (wishes->given & WITH(OPTION_IMPORTED)) != 0)
        wishes->verb = &invite_imported;
    const char *arguments = wishes->verb->arguments;
    size_t count = 1u + (arguments[0] != '\0') + (strchr(arguments, ' ') != NULL);
    if (wishes->words_count > count)
        return cli_usage_error(cli, "accounts", "unexpected argument '%s'", wishes->words[count]);
    if (wishes->words_count > 0 && wishes->words_count < count)
        return cli_usage_error(cli, "accounts", "'%s' needs %s", name, arguments);
    uint64_t id;
    if (strcmp(arguments, "ID") == 0 && !slice_to_u64(slice_from(wishes->words[1]), &id))
        return cli_usage_error(cli, "accounts", "'%s': must be an ID of 'accounts invitations'",
                               wishes->words[1]);
    if (count > 1 && (wishes->words[1][0] == '.' || strchr(wishes->words[1], '/') != NULL))
        return cli_usage_error(cli, "accounts", "'%s': must be a login", wishes->words[1]);
    for (unsigned i = ADMIN_OPTIONS; i < OPTIONS; i++) {
        if ((wishes->given & ~wishes->verb->options & WITH(i)) != 0)
            return cli_usage_error(cli, "accounts", "'%s' has no --%s", wishes->verb->name,
                                   accounts_options[i].name);
    }
    if (format != NULL && strcmp(format, "table") != 0 && strcmp(format, "json") != 0)
        return cli_usage_error(cli, "accounts", "-o '%s': must be table or json", format);
    return 0;
}

static int run_accounts(const struct cli *cli, int argc, char *const *argv)
{
    struct wishes wishes = {.admin = {.cli = cli, .command = "accounts"}};
    int code = read_arguments(&wishes, argc, argv);
    if (code == 0) code = check_arguments(&wishes);
    if (code != 0 || wishes.verb == NULL) return code;
    buf_init(&wishes.path, TEXT_MAX);
    buf_init(&wishes.body, TEXT_MAX);
    add_with(&wishes.path, wishes.verb->path, wishes.words[1], true);
    if (strcmp(wishes.verb->method, "POST") == 0) code = make_body(&wishes);
    if (code == 0) code = admin_open(&wishes.admin);
    if (code == 0 && wishes.verb == &invite_imported)
        code = cli_finish(cli, claim_links_print(&wishes.admin, buf_slice(&wishes.body),
                                                 wishes.values[OPTION_DATA_DIR]));
    else if (code == 0)
        code = cli_finish(cli, wishes.verb->list != NULL ? list(&wishes) : change(&wishes));
    buf_close(&wishes.path);
    buf_close(&wishes.body);
    return code;
}

const struct cli_command accounts_command = {
    .name = "accounts",
    .arguments = "[ACTION [LOGIN]]",
    .summary = "switches accounts on; invites, lists and deactivates people",
    .help = "enable            requires accounts from now on, for good, and prints a link for the\n"
            "                  first administrator\n"
            "invite            prints an invitation link; see --admin, --uses and --expires\n"
            "invite --imported prints login, name and link for each person from an import\n"
            "add LOGIN         adds a person with --password-stdin; see --admin and --name\n"
            "list              lists the people\n"
            "reset LOGIN       signs the person out, and prints a link for a new password\n"
            "deactivate LOGIN  ends the person's sessions, token and invitations\n"
            "activate LOGIN    lets the person sign in again\n"
            "role LOGIN ROLE   makes the person an admin or a member\n"
            "erase LOGIN       erases a deactivated person's name and login for good\n"
            "invitations       lists the open invitations\n"
            "revoke ID         revokes an invitation\n"
            "log               lists who did which of these, and when\n"
            "Exit: 0 done, 1 refused, 2 bad option, 4 no node could be reached,\n"
            "5 result unknown (check the log).",
    .options = accounts_options,
    .options_count = OPTIONS,
    .run = run_accounts};
