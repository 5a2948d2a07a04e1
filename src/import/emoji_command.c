#include "import/emoji_command.h"

#include <signal.h>

#include "base/file.h"
#include "base/text.h"
#include "chat/accounts/items.h"
#include "cli/admin.h"
#include "cli/bearer.h"
#include "import/slack_emoji.h"

enum { PATH_BYTES = 4096, SHOWN_MAX = 400, SILENT_MAX = 5 /* pictures in a row */ };

static const struct option_spec emoji_options[] = {
    ADMIN_OPTION_ROWS,
    {.name = "token-file",
     .argument = "FILE",
     .help = "For import: a Slack token with the scope emoji:read."}};

struct adding {
    struct admin admin;
    struct client_kept kept;
    size_t added, present, left_out, failed;
};

static void add_path(struct buf *out, struct slice name)
{
    buf_add(out, slice_of("/api/emoji/"));
    text_escape_url(out, name);
}

static int get_list(struct admin *admin, struct client_response *response)
{
    return admin_call(admin, &(struct admin_call){.method = "GET", .path = slice_of("/api/emoji")},
                      response);
}

/* ---- adding one ---- */

static void tell_why_not(const struct adding *adding, struct slice what, struct slice why)
{
    LOCAL_BUF(line, 3 * (size_t)SHOWN_MAX);
    text_add_plain(&line, text_beginning(what, SHOWN_MAX));
    buf_add(&line, slice_of(" is not added: "));
    text_add_plain(&line, text_beginning(why, SHOWN_MAX));
    fprintf(adding->admin.cli->err, "%.*s\n", (int)line.len, line.at);
}

/* Does the error concern only this emoji? */
static bool is_about_emoji(const struct client_response *response)
{
    return client_response_is(response, "emoji_exists") ||
           client_response_is(response, "invalid_name") ||
           client_response_is(response, "invalid_picture");
}

static int get_upload_path(struct adding *adding, size_t size, struct buf *path)
{
    LOCAL_BUF(body, PATH_BYTES);
    LOCAL_RESPONSE(response);
    buf_printf(&body, "{\"name\":\"emoji\",\"size\":%zu}", size);
    struct admin_call call = {.method = "POST",
                              .path = slice_of("/api/cluster/tickets"),
                              .body = buf_slice(&body),
                              .kept = &adding->kept};
    int code = admin_call(&adding->admin, &call, &response);
    buf_add(path, slice_of("/api/uploads/"));
    text_escape_url(path, json_text(response.json, "ticket"));
    return code;
}

/* Sets `body` to that of the request which adds the emoji. A picture is a single piece. */
static int upload(struct adding *adding, struct slice picture, struct buf *body)
{
    struct errmsg errmsg;
    LOCAL_BUF(path, PATH_BYTES);
    LOCAL_RESPONSE(response);
    int code = get_upload_path(adding, picture.len, &path);
    if (code != 0) return code;
    struct client_request request = {.method = "PUT",
                                     .path = buf_slice(&path),
                                     .body = picture,
                                     .is_binary = true,
                                     .kept = &adding->kept,
                                     .deadline_ms = ADMIN_CHANGE_MS};
    int rv = client_ask(&adding->admin.client, &request, &response, &errmsg);
    if (rv != 0 || response.status != 201)
        return admin_tell(&adding->admin, rv, &response, &errmsg);
    buf_add_char(body, '{');
    json_add_text(body, "upload", json_text(response.json, "upload"));
    buf_add_char(body, '}');
    return 0;
}

/* Returns 0 to go on with the next emoji, or an exit code. `what` names it in messages. */
static int add_one(struct adding *adding, struct slice name, struct slice picture,
                   struct slice what)
{
    LOCAL_BUF(path, PATH_BYTES);
    LOCAL_BUF(body, PATH_BYTES);
    LOCAL_RESPONSE(response);
    add_path(&path, name);
    int code = upload(adding, picture, &body);
    struct admin_call call = {.method = "PUT",
                              .path = buf_slice(&path),
                              .body = buf_slice(&body),
                              .kept = &adding->kept,
                              .if_unknown = "it is not known whether the last emoji was added",
                              .is_expected = is_about_emoji};
    if (code == 0) code = admin_call(&adding->admin, &call, &response);
    if (code != 0) return code;
    if (is_about_emoji(&response)) {
        tell_why_not(adding, what, json_text(response.json, "message"));
        adding->failed++;
        return 0;
    }
    struct slice added = json_text(response.json, "name");
    fprintf(adding->admin.cli->out, ":%.*s:\n", (int)added.len, added.at);
    adding->added++;
    return 0;
}

static int finish(struct adding *adding, int code)
{
    client_kept_close(&adding->kept);
    return cli_finish(adding->admin.cli, code == 0 && adding->failed > 0 ? CLI_REJECTED : code);
}

/* ---- files ---- */

/* "pictures/Ship it.png" gives "Ship_it". The node changes the case. */
static void add_name_of(struct buf *name, const char *path)
{
    const char *slash = strrchr(path, '/'), *start = slash == NULL ? path : slash + 1;
    const char *dot = strrchr(start, '.'),
               *end = dot == NULL || dot == start ? strchr(start, 0) : dot;
    for (const char *at = start; at < end; at++)
        buf_add_char(name, *at == ' ' || *at == '.' ? '_' : *at);
}

static int add_file(struct adding *adding, const char *path)
{
    struct errmsg errmsg;
    LOCAL_BUF(name, PATH_BYTES / 4);
    LOCAL_BUF(picture, EMOJI_BYTES_MAX);
    add_name_of(&name, path);
    int rv = file_load(path, &picture, &errmsg);
    if (rv == 0) return add_one(adding, buf_slice(&name), buf_slice(&picture), slice_from(path));
    struct slice why = slice_skip(slice_from(errmsg.text), strlen(path) + strlen(": "));
    tell_why_not(adding, slice_from(path),
                 rv == ERR_TOO_LARGE ? slice_of("it is larger than 256 KiB") : why);
    adding->failed++;
    return 0;
}

static int run_add(const struct args *args)
{
    struct adding adding = {.admin = admin_of(args)};
    int code = admin_open(&adding.admin);
    for (size_t i = 1; code == 0 && i < args->words_count; i++)
        code = add_file(&adding, args->words[i]);
    return finish(&adding, code);
}

/* ---- Slack ---- */

static bool has_name(const struct json *list, struct slice name)
{
    for (size_t i = 0; i < json_count(list); i++)
        if (slice_equal(json_text(json_at(list, i), "name"), name)) return true;
    return false;
}

static int import_all(struct adding *adding, const struct slack_getter *getter,
                      const struct json *theirs, const struct json *ours)
{
    struct errmsg errmsg;
    struct slice name;
    unsigned silent = 0;
    int code = 0;
    for (void *walk = NULL; code == 0 && json_member(theirs, &walk, &name) != NULL;) {
        LOCAL_BUF(picture, EMOJI_BYTES_MAX);
        if (has_name(ours, name)) {
            adding->present++;
            continue;
        }
        int rv = slack_emoji_download(&picture, getter, theirs, name, &errmsg);
        if (rv == 0) code = add_one(adding, name, buf_slice(&picture), name);
        if (rv != 0) tell_why_not(adding, name, slice_from(errmsg.text));
        adding->left_out += rv == ERR_NOT_FOUND;
        adding->failed += rv != 0 && rv != ERR_NOT_FOUND;
        silent = rv == ERR_IO ? silent + 1 : 0;
        if (silent == SILENT_MAX)
            code = admin_report(&adding->admin, CLI_UNREACHABLE,
                                "Slack does not send pictures now. Run this again later.");
    }
    fprintf(adding->admin.cli->out, "%zu added, %zu here already, %zu not added.\n", adding->added,
            adding->present, adding->left_out + adding->failed);
    return code;
}

static int import_with(struct adding *adding, const char *token, const struct json *ours)
{
    struct errmsg errmsg;
    struct slack_getter getter = {.cli = adding->admin.cli};
    struct json *reply = NULL;
    int code, rv = outgoing_new(&getter.outgoing, &errmsg);
    if (rv == 0) rv = slack_emoji_list(&reply, &getter, token, &errmsg);
    if (rv == 0)
        code = import_all(adding, &getter, json_get(reply, "emoji"), ours);
    else
        code = admin_report(&adding->admin, rv == ERR_DENIED ? CLI_REJECTED : CLI_UNREACHABLE,
                            "%s.", errmsg.text);
    json_free(reply);
    if (getter.outgoing != NULL) outgoing_free(getter.outgoing);
    return code;
}

/* The token comes only from a file: LIVETEA_TOKEN has one of the chat, which Slack must not get. */
static int run_import(const struct args *args)
{
    struct adding adding = {.admin = admin_of(args)};
    struct bearer slack;
    LOCAL_RESPONSE(ours);
    if (!args_has(args, "token-file")) return args_error(args, "give: import --token-file FILE");
    (void)signal(SIGPIPE, SIG_IGN);
    int code = bearer_load(&slack, args);
    if (code == 0) code = admin_open(&adding.admin);
    if (code == 0) code = get_list(&adding.admin, &ours);
    if (code == 0) code = import_with(&adding, slack.token, json_get(ours.json, "emoji"));
    return finish(&adding, code);
}

/* ---- the other verbs ---- */

static int run_list(const struct args *args)
{
    struct admin admin = admin_of(args);
    LOCAL_RESPONSE(response);
    int code = admin_open(&admin);
    if (code == 0) code = get_list(&admin, &response);
    const struct json *list = code == 0 ? json_get(response.json, "emoji") : NULL;
    for (size_t i = 0; i < json_count(list); i++) {
        struct slice name = json_text(json_at(list, i), "name");
        fprintf(args->cli->out, ":%.*s:\n", (int)name.len, name.at);
    }
    return cli_finish(args->cli, code);
}

static int run_remove(const struct args *args)
{
    struct admin admin = admin_of(args);
    LOCAL_BUF(path, PATH_BYTES);
    LOCAL_RESPONSE(response);
    add_path(&path, slice_from(args->words[1]));
    struct admin_call call = {.method = "DELETE",
                              .path = buf_slice(&path),
                              .if_unknown = "it is not known whether the emoji was removed"};
    int code = admin_open(&admin);
    if (code == 0) code = admin_call(&admin, &call, &response);
    if (code == 0) fputs("The emoji is removed.\n", args->cli->out);
    return cli_finish(args->cli, code);
}

static int run_emoji(const struct args *args)
{
    static const struct verb verbs[] = {{"list", "", run_list},
                                        {"add", "FILE", run_add},
                                        {"remove", "NAME", run_remove},
                                        {"import", "", run_import},
                                        {0}};
    bool adds = args->words_count > 1 && strcmp(args->words[0], "add") == 0;
    return adds ? run_add(args) : args_run_verb(args, verbs);
}

const struct cli_command emoji_command = {
    .name = "emoji",
    .arguments = "list | add FILE... | remove NAME | import --token-file FILE",
    .summary = "manages the team's custom emoji, or imports them from Slack",
    .help = "`add` names each emoji after its file: a PNG, JPEG, WebP or GIF of up to 256 KiB.\n"
            "`import` contacts only Slack's hosts. A second run adds what is missing.\n"
            "Neither replaces an emoji.\n"
            "Exit: 0 done, 1 rejected or some not added, 2 bad option, 4 no node or no Slack\n"
            "could be reached, 5 result unknown.",
    COMMAND_OPTIONS(emoji_options),
    .words_max = 1 + EMOJI_MAX,
    .run = run_emoji};
