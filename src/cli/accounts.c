/* The command `accounts`: switches accounts on, and manages people and invitations. */
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/json.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "chat/accounts/account.h"
#include "chat/rooms/room.h"
#include "cli/admin.h"
#include "cli/claim_links.h"
#include "cli/deleting.h"
#include "cli/diagnosis.h"
#include "cli/invite_emails.h"
#include "cli/table.h"

enum { ASK_MS = 10 * 1000, TEXT_MAX = 8192, OUT_MAX = 64 * 1024 * 1024, PASSWORD_MAX = 1024 };

static const char if_stuck[] = "Try again later.";

static const struct option_spec accounts_options[] = {
    ADMIN_OPTION_ROWS,
    OUTPUT_OPTION_ROW("table|json", "Format of a list. Default: table on a terminal, else JSON."),
    {.name = "admin", .help = "With invite or add: as an administrator."},
    {.name = "guest", .help = "With invite or add: as a guest, who sees only their own rooms."},
    {.name = "uses",
     .argument = "N",
     .help = "With invite: for N people. Default: 1.",
     .type = VALUE_NUMBER,
     .least = 1,
     .most = INVITATION_USES_MAX},
    {.name = "expires",
     .argument = "TIME",
     .help = "With invite: how long the link is valid, 1s to 90d. Default: 7d.",
     .type = VALUE_TIME,
     .units = DURATION_S | DURATION_M | DURATION_H | DURATION_D,
     .least = 1000,
     .most = 90 * DAY_IN_MS,
     .expected = "like 30m, 12h or 7d, up to 90d"},
    {.name = "emails",
     .argument = "FILE",
     .help = "With invite: mail a link to each address in FILE; - is standard input."},
    {.name = "room", .argument = "ROOM", .help = "With --emails: a public room that they join."},
    {.name = "imported", .help = "With invite: a link for each imported person, valid for 14d."},
    {.name = "replace", .help = "With --imported: also replace unused links."},
    {.name = "send", .help = "With --imported: mail the links instead of printing them."},
    {.name = "factor", .help = "With reset: also remove the second factor."},
    {.name = "forget", .help = "With rename: free the old login, so that it reaches nobody."},
    {.name = "yes", .help = "With erase, `require` or --emails: do not ask for confirmation."},
    {.name = "name", .argument = "NAME", .help = "With add: the display name."},
    {.name = "password-stdin", .help = "With add: read the password from standard input."}};

static void add_active(struct buf *out, struct table_item item)
{
    const struct json *active = json_get(item.row, "active");
    if (json_to_bool(active, false) && json_get(item.row, "refused") != NULL)
        buf_add(out, slice_of("refused"));
    else if (json_flag(item.row, "waiting"))
        buf_add(out, slice_of("waiting"));
    else
        table_add_value(out, active);
}

static void add_expiry(struct buf *out, struct table_item item)
{
    if (json_get(item.row, "ended") != NULL)
        buf_add(out, slice_of("ended"));
    else
        table_add_value(out, json_get(item.row, "expires_at"));
}

static const struct table_column people[] = {{"LOGIN", .key = "login"},
                                             {"NAME", .key = "name"},
                                             {"ROLE", .key = "role"},
                                             {"ACTIVE", .add = add_active},
                                             {"SIGNS IN BY", .key = "signs_in_by"},
                                             {"SIGNED IN AT", .key = "signed_in_at"},
                                             {"SECOND FACTOR", .key = "second_factor"},
                                             {"EMAIL", .key = "mail"},
                                             {0}};
static const struct table_column invitations[] = {{"ID", .key = "id"},
                                                  {"ROLE", .key = "role"},
                                                  {"USES LEFT", .key = "uses_left"},
                                                  {"EXPIRES AT", .add = add_expiry},
                                                  {"BY", .key = "by"},
                                                  {0}};
static const struct table_column mailed_invitations[] = {{"ID", .key = "id"},
                                                         {"ROLE", .key = "role"},
                                                         {"USES LEFT", .key = "uses_left"},
                                                         {"EXPIRES AT", .add = add_expiry},
                                                         {"BY", .key = "by"},
                                                         {"EMAIL", .key = "email"},
                                                         {0}};
static const struct table_column entries[] = {{"AT", .key = "at"}, {"TEXT", .key = "text"}, {0}};

/* Each of these verbs is one request. */
struct account_verb {
    const char *name, *arguments; /* "" for none */
    const char *method, *path;    /* "*" in the path stands for the first argument */
    const char *options;          /* those that it takes beside ADMIN_OPTION_ROWS */
    const char *says;             /* after success; "*" as in the path */
    const char *list, *cursor;    /* a list's member, and the parameter for its next page */
    const struct table_column *columns;
};

static const struct account_verb verbs[] = {
    {"enable", "", "POST", "/api/accounts/enable",
     .says = "Accounts are on. This link makes one administrator, and is valid for 7 days."},
    {"invite", "", "POST", "/api/invitations", "admin guest uses expires",
     .says = "Send this link to those whom you invite. It is not shown again."},
    {"add", "LOGIN", "POST", "/api/accounts", "admin guest name password-stdin",
     .says = "* is added."},
    {"reset", "LOGIN", "POST", "/api/accounts/*/reset", "factor",
     .says = "* is signed out. This link sets a new password, and is valid for a day."},
    {"deactivate", "LOGIN", "POST", "/api/accounts/*/deactivate", .says = "* is deactivated."},
    {"activate", "LOGIN", "POST", "/api/accounts/*/activate", .says = "* can sign in again."},
    {"role", "LOGIN admin|member|guest", "POST", "/api/accounts/*/role",
     .says = "* has that role."},
    {"rename", "OLD NEW", "POST", "/api/accounts/*/login", "forget",
     .says = "The login of * is changed. Their sessions and tokens go on working."},
    {"erase", "LOGIN", "DELETE", "/api/accounts/*", "yes", .says = "The name of * is erased."},
    {"successor", "LOGIN ROOM", "POST", "/api/accounts/*/successor", .says = "* is in that room."},
    {"revoke", "ID", "DELETE", "/api/invitations/*", .says = "Invitation * is revoked."},
    {"list", "", "GET", "/api/accounts", "output", .list = "accounts", .cursor = "after",
     .columns = people},
    {"invitations", "", "GET", "/api/invitations", "output", .list = "invitations",
     .cursor = "before", .columns = invitations},
    {"log", "", "GET", "/api/audit", "output", .list = "entries", .cursor = "before",
     .columns = entries},
    {"sign-ins", "", "GET", "/api/audit?list=sign-ins", "output", .list = "entries",
     .cursor = "before", .columns = entries}};

static const struct account_verb invite_imported = {"invite --imported", "", "POST", "",
                                                    .options = "imported replace expires send"};
static const struct account_verb invite_by_mail = {
    "invite --emails", "", "POST", "", .options = "emails admin guest room expires yes"};

static void add_with(struct buf *out, const char *pattern, const char *argument, bool is_url)
{
    struct slice rest = slice_from(pattern);
    buf_add(out, slice_cut(&rest, '*'));
    if (strchr(pattern, '*') != NULL)
        (is_url ? text_escape_url : text_add_plain)(out, slice_from(argument));
    buf_add(out, rest);
}

/* ---- lists ---- */

/* Appends the items of all pages to `all`. */
static int read_list(struct admin *admin, const struct account_verb *verb, struct buf *all)
{
    LOCAL_BUF(path, TEXT_MAX);
    buf_add(&path, slice_from(verb->path));
    for (bool has_more = true; has_more && !all->overflowed;) {
        LOCAL_RESPONSE(page);
        struct admin_call call = {.method = verb->method,
                                  .path = buf_slice(&path),
                                  .deadline_ms = ASK_MS,
                                  .if_stuck = if_stuck};
        int code = admin_call(admin, &call, &page);
        if (code != CLI_DONE) return code;
        const struct json *items = json_get(page.json, verb->list),
                          *next = json_get(page.json, "next");
        for (size_t i = 0; i < json_count(items); i++) {
            json_add_key(all, NULL);
            json_add_tree(all, json_at(items, i));
        }
        has_more = verb->cursor != NULL && next != NULL && !json_is_null(next);
        buf_reset(&path);
        if (has_more)
            buf_printf(&path, "%s%c%s=", verb->path, strchr(verb->path, '?') == NULL ? '?' : '&',
                       verb->cursor);
        table_add_value(&path, next);
    }
    return CLI_DONE;
}

static int list(const struct args *args, struct admin *admin, const struct account_verb *verb)
{
    const struct cli *cli = args->cli;
    struct json *parsed = NULL;
    LOCAL_BUF(out, OUT_MAX);
    buf_printf(&out, "{\"%s\":[", verb->list);
    int code = read_list(admin, verb, &out);
    buf_add(&out, slice_of("]}\n"));
    if (code == CLI_DONE && out.overflowed) {
        return cli_report(cli, "accounts", CLI_REJECTED,
                          "the list is longer than %d MiB; read it in pages from %s", OUT_MAX >> 20,
                          verb->path);
    }
    bool is_table = !args_wants_json(args, !cli->is_terminal);
    if (is_table && json_parse(&parsed, buf_slice(&out), NULL) == 0) {
        bool has_emails =
            verb->columns == invitations && slice_contains(buf_slice(&out), "\"email\":");
        buf_reset(&out);
        table_print(&out, has_emails ? mailed_invitations : verb->columns, parsed, verb->list);
        json_free(parsed);
    }
    if (code == CLI_DONE) fwrite(out.at, 1, out.len, cli->out);
    return code;
}

/* ---- changes ---- */

static void warn_of_newcomers(const struct cli *cli, const struct json *result)
{
    if (json_flag(result, "stops_newcomers")) {
        fputs("Until a guest's link is used or revoked, new colleagues need an invitation too.\n"
              "Before you revoke it, block the guest at your proxy or provider.\n"
              "Otherwise they can join as a member.\n",
              cli->err);
    }
    if (json_flag(result, "newcomers_wait")) {
        fputs("From now on, if a proxy or provider admits everybody, uninvited newcomers wait as\n"
              "guests. To let one in: livetea accounts role LOGIN member\n"
              "The setting accounts.newcomers changes this.\n",
              cli->err);
    }
    if (json_flag(result, "guest_may_return")) {
        fputs("A guest's account or link is gone, so that guest may now join as a member.\n"
              "Block them at your proxy or provider, or set accounts.newcomers to guest.\n",
              cli->err);
    }
}

/* A link is alone on standard output, so that a script can take it. */
static int change(const struct args *args, struct admin *admin, const struct account_verb *verb,
                  struct slice body)
{
    const struct cli *cli = args->cli;
    LOCAL_RESPONSE(result);
    LOCAL_BUF(path, TEXT_MAX);
    add_with(&path, verb->path, args->words[1], true);
    struct admin_call call = {
        .method = verb->method,
        .path = buf_slice(&path),
        .body = body,
        .if_unknown = "It is not known whether the change was made: check 'livetea accounts log'",
        .if_stuck = if_stuck};
    int code = admin_call(admin, &call, &result);
    if (code != CLI_DONE) return code;
    struct slice url = json_slice(json_get(result.json, "url"));
    LOCAL_BUF(text, TEXT_MAX);
    add_with(&text, verb->says, args->words[1], false);
    fprintf(url.len > 0 ? cli->err : cli->out, "%.*s\n", (int)text.len, text.at);
    buf_reset(&text);
    table_add_value(&text, json_get(result.json, "room_count"));
    if (json_get(result.json, "room_count") != NULL)
        fprintf(cli->out, "Rooms that they can still read: %.*s\n", (int)text.len, text.at);
    warn_of_newcomers(cli, result.json);
    const struct json *bots = json_get(result.json, "bots");
    for (size_t i = 0; i < json_count(bots); i++) {
        buf_reset(&text);
        text_add_plain(&text, json_slice(json_at(bots, i)));
        fprintf(cli->err, "They made the bot %.*s, which can now only write.\n", (int)text.len,
                text.at);
    }
    buf_reset(&text);
    text_add_plain(&text, url);
    if (url.len > 0) fprintf(cli->out, "%.*s\n", (int)text.len, text.at);
    if (strchr(verb->path, '*') != NULL) diagnosis_print_stale(admin); /* the rest only add */
    return CLI_DONE;
}

static int add_password(const struct args *args, struct buf *body)
{
    struct errmsg errmsg;
    LOCAL_BUF(text, PASSWORD_MAX + 1);
    if (!args_has(args, "password-stdin")) return args_error(args, "'add' needs --password-stdin");
    int rv = saved_text_load(&text, "standard input", args->cli->in, &errmsg);
    struct slice password = saved_text_value(&text);
    bool has_second_line = slice_contains(password, "\n");
    bool is_valid = rv == 0 && !has_second_line && password.len <= PASSWORD_MAX &&
                    text_valid(password) && !text_has_controls(password);
    if (is_valid) json_add_text(body, "password", password);
    if (text.len > 0) crypto_forget(text.at, text.len);
    if (is_valid) return 0;
    if (rv != 0 && rv != ERR_TOO_LARGE) return args_error(args, "%s", errmsg.text);
    return args_error(args, "the password must be one line of UTF-8, up to 256 characters%s",
                      has_second_line ? ". The input has a line 2" : "");
}

static int check_text(const struct args *args, const char *text, size_t most)
{
    if (text_valid(slice_from(text)) && slice_from(text).len <= most) return 0;
    return args_error(args, "an argument is too long or not UTF-8");
}

static void add_switches(const struct args *args, struct buf *body)
{
    static const char *const switches[] = {"forget", "replace", "send", "factor"};
    for (size_t i = 0; i < sizeof switches / sizeof *switches; i++)
        if (args_has(args, switches[i])) json_add_bool(body, switches[i], true);
}

static int make_body(const struct args *args, const struct account_verb *verb, struct buf *body)
{
    const char *name = args_text(args, "name");
    const char *role = args_has(args, "admin") ? "admin" : NULL;
    if (args_has(args, "guest") && role != NULL)
        return args_error(args, "--admin and --guest exclude each other");
    if (args_has(args, "guest")) role = "guest";
    if (strcmp(verb->name, "role") == 0) role = args->words[2];
    uint64_t uses = args_number(args, "uses", 0), expires_ms = args_number(args, "expires", 0);
    if (role != NULL && !role_read(&(enum role){ROLE_MEMBER}, slice_from(role)))
        return args_error(args, "role '%s': must be guest, admin or member", role);
    buf_add_char(body, '{');
    if (role != NULL) json_add_text(body, "role", slice_from(role));
    if (strcmp(verb->name, "successor") == 0) {
        if (check_text(args, args->words[2], ROOM_TITLE_MAX) != 0) return CLI_USAGE;
        json_add_text(body, "room", slice_from(args->words[2]));
    }
    if (strcmp(verb->name, "rename") == 0) {
        if (check_text(args, args->words[2], NAME_MAX_BYTES) != 0) return CLI_USAGE;
        json_add_text(body, "login", slice_from(args->words[2]));
    }
    add_switches(args, body);
    if (verb == &invite_imported) json_add_bool(body, "unclaimed", true);
    if (args_has(args, "room")) json_add_text(body, "room", slice_from(args_text(args, "room")));
    if (name != NULL) json_add_text(body, "name", slice_from(name));
    if (uses != 0) json_add_u64(body, "uses", uses);
    if (expires_ms != 0) json_add_u64(body, "expires_in", expires_ms / 1000);
    if (strcmp(verb->name, "add") == 0) {
        json_add_text(body, "login", slice_from(args->words[1]));
        int code = add_password(args, body);
        if (code != 0) return code;
    }
    buf_add_char(body, '}');
    return 0;
}

/* ---- the command line ---- */

static const struct account_verb *find_verb(const struct args *args, const char *name)
{
    if (strcmp(name, "invite") == 0 && args_has(args, "imported")) return &invite_imported;
    if (strcmp(name, "invite") == 0 && args_has(args, "emails")) return &invite_by_mail;
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
        if (strcmp(verbs[i].name, name) == 0) return &verbs[i];
    return NULL;
}

static int check_words(const struct args *args, const struct account_verb *verb)
{
    const char *word = args->words[1];
    uint64_t id;
    if (args->words_count > 0 && args_check_verb(args, verb->arguments) != 0) return CLI_USAGE;
    if (word == NULL) return 0;
    if (word[0] == '\0') return args_error(args, "unexpected argument ''");
    if (check_text(args, word, NAME_MAX_BYTES) != 0) return CLI_USAGE;
    if (strcmp(verb->arguments, "ID") == 0 && !slice_to_u64(slice_from(word), &id))
        return args_error(args, "'%s': must be an ID of 'accounts invitations'", word);
    if (word[0] != '.' && strchr(word, '/') == NULL) return 0;
    return args_error(args, "'%s': must be a login", word);
}

static int check_options(const struct args *args, const struct account_verb *verb)
{
    for (size_t i = 0; i < args->options_count; i++) {
        const char *name = args->options[i].spec->name;
        if (slice_has_word(slice_from(ADMIN_OPTION_NAMES), slice_from(name))) continue;
        if (!slice_has_word(slice_from(verb->options), slice_from(name)))
            return args_error(args, "'%s' has no --%s", verb->name, name);
        if (strcmp(name, "emails") == 0) continue; /* a path */
        if (check_text(args, args->options[i].text, NAME_MAX_BYTES) != 0) return CLI_USAGE;
    }
    return 0;
}

/* ---- erasing ---- */

/* Appends the id of the deactivated person with this login, if there is one. */
static int find_deactivated(const struct args *args, struct admin *admin, struct buf *id)
{
    const char *login = args->words[1] + (args->words[1][0] == '@');
    struct json *all = NULL;
    LOCAL_BUF(text, OUT_MAX);
    buf_add_char(&text, '[');
    int code = read_list(admin, find_verb(args, "list"), &text);
    buf_add_char(&text, ']');
    if (code != CLI_DONE || json_parse(&all, buf_slice(&text), NULL) != 0) return code;
    for (size_t i = 0; i < json_count(all); i++) {
        const struct json *person = json_at(all, i);
        struct slice own = json_text(person, "login");
        if (own.len == strlen(login) && strncasecmp(own.at, login, own.len) == 0 &&
            !json_flag(person, "active"))
            text_add_plain(id, json_text(person, "id"));
    }
    json_free(all);
    return CLI_DONE;
}

/* A purge without "confirm" only counts. The command is printed also if the count fails. */
static void tell_what_stays(struct admin *admin, struct slice id)
{
    struct errmsg ignored;
    FILE *out = admin->cli->out;
    LOCAL_RESPONSE(count);
    LOCAL_BUF(path, TEXT_MAX);
    buf_printf(&path, "/api/senders/%.*s/purge", (int)id.len, id.at);
    struct client_request request = {.method = "POST",
                                     .path = buf_slice(&path),
                                     .body = slice_of("{}"),
                                     .deadline_ms = ADMIN_CHANGE_MS};
    (void)admin_ask(admin, &request, &count, &ignored);
    if (client_response_is(&count, "no_messages")) return;
    unsigned long long messages = cli_number(count.json, "messages");
    fputs("Their messages stay, as those of a former member", out);
    if (messages > 0) fprintf(out, ": %llu", messages);
    fprintf(out, ". To delete those too:\n    livetea purge %.*s\n", (int)id.len, id.at);
}

/* Scripts are not asked. For an active or unknown person, the node's refusal has the reason. */
static int erase(const struct args *args, struct admin *admin, const struct account_verb *verb)
{
    const struct cli *cli = args->cli;
    LOCAL_BUF(id, TEXT_MAX);
    int code = find_deactivated(args, admin, &id);
    if (id.len > 0 && !args_has(args, "yes") && cli->is_terminal && isatty(fileno(cli->in)) == 1) {
        fprintf(cli->out,
                "This erases the name and login of %s for good, with their reminders and their "
                "notes to\nthemselves. Their other messages stay.\n",
                args->words[1]);
        code = cli_confirm(cli, admin->command);
    }
    if (code == CLI_DONE) code = change(args, admin, verb, slice_of(""));
    if (code == CLI_DONE && id.len > 0) tell_what_stays(admin, buf_slice(&id));
    return code;
}

/* ---- running ---- */

static int require(const struct args *args)
{
    const char *name = args->words[1];
    enum sign_in_rule rule;
    if (check_options(args, &(struct account_verb){"require", .options = "yes"}) != 0 ||
        (name != NULL && args_check_verb(args, "RULE") != 0))
        return CLI_USAGE;
    if (name != NULL && !rule_read(&rule, slice_from(name)))
        return args_error(args, "rule '%s': must be any, second-factor or provider", name);
    return proposal_run(args, &(struct proposal){.verb = "sign-in-rule",
                                                 .field = "rule",
                                                 .value = name,
                                                 .done = name == NULL ? NULL : "The rule is set."});
}

static int run_accounts(const struct args *args)
{
    const char *name = args->words_count == 0 ? "list" : args->words[0];
    const struct account_verb *verb = find_verb(args, name);
    struct admin admin = admin_of(args);
    LOCAL_BUF(body, TEXT_MAX);
    if (strcmp(name, "require") == 0) return require(args);
    if (verb == NULL) return args_error(args, "unknown action '%s'", name);
    int code = check_words(args, verb);
    if (code == 0) code = check_options(args, verb);
    if (code == 0 && strcmp(verb->method, "POST") == 0) code = make_body(args, verb, &body);
    if (code == 0) code = admin_open(&admin);
    if (code != 0) return code;
    if (verb == &invite_imported)
        code = claim_links_print(&admin, buf_slice(&body), args_has(args, "send"));
    else if (verb == &invite_by_mail)
        code = invite_emails(&admin, args, buf_slice(&body), warn_of_newcomers);
    else if (strcmp(verb->name, "erase") == 0)
        code = erase(args, &admin, verb);
    else if (verb->list != NULL)
        code = list(args, &admin, verb);
    else
        code = change(args, &admin, verb, buf_slice(&body));
    return cli_finish(args->cli, code);
}

const struct cli_command accounts_command = {
    .name = "accounts",
    .arguments = "[ACTION [LOGIN]]",
    .summary = "switches accounts on; invites, lists and deactivates people",
    .help =
        "enable            requires accounts from now on, for good, and prints a link for the\n"
        "                  first administrator\n"
        "invite            prints an invitation link; see --admin, --guest, --uses, --expires\n"
        "invite --emails FILE\n"
        "                  mails a link to each address; on a terminal, it lists them and\n"
        "                  asks first. See --guest, --room, --yes\n"
        "invite --imported prints login, name and link for each person from an import;\n"
        "                  see --send\n"
        "add LOGIN         adds a person with --password-stdin; see --admin, --guest, --name\n"
        "list              lists the people\n"
        "reset LOGIN       signs the person out, and prints a link for a new password;\n"
        "                  see --factor\n"
        "deactivate LOGIN  ends the person's sessions, token and invitations\n"
        "activate LOGIN    lets the person sign in again\n"
        "role LOGIN ROLE   makes the person an admin, a member or a guest\n"
        "rename OLD NEW    changes a login. @OLD still reaches the person, and nobody else can\n"
        "                  take it; see --forget\n"
        "erase LOGIN       erases a deactivated person's name and login for good, with\n"
        "                  their reminders and their notes to themselves. On a terminal,\n"
        "                  it asks first. It prints how to delete their other messages\n"
        "successor LOGIN ROOM\n"
        "                  adds the person to a private room where nobody but guests is active\n"
        "require [RULE]    shows or sets what signing in needs: any, second-factor or\n"
        "                  provider. It says whom that affects, and asks first\n"
        "invitations       lists the open invitations\n"
        "revoke ID         revokes an invitation\n"
        "log               lists who did which of these, and who deleted what\n"
        "sign-ins          lists sign-ins, and new passwords and tokens\n"
        "Exit: 0 done, 1 refused, 2 bad option, 4 no node could be reached,\n"
        "5 result unknown (check the log).",
    COMMAND_OPTIONS(accounts_options),
    .words_max = 3,
    .run = run_accounts};
