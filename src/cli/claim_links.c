#include "cli/claim_links.h"

#include <limits.h>

#include "base/file.h"
#include "base/json.h"
#include "base/text.h"
#include "store/owners_file.h"

enum { TEXT_MAX = 8192, OWNER_CELLS = 3, CELL_MAX = 1024 };

struct claiming {
    struct admin *admin;
    struct slice body;
    struct client_kept connection;
    struct client_response response;
    struct buf text;
    struct buf owners;    /* the text of OWNERS_FILE_NAME; may be empty */
    size_t made, kept;    /* links */
    size_t without_owner; /* new links whose account is not in `owners` */
    bool has_admin;
};

/* Sends a request to the path in `text`. Returns like client_ask. */
static int ask(struct claiming *claiming, struct slice body, struct errmsg *errmsg)
{
    struct client_request request = {.method = body.len == 0 ? "GET" : "POST",
                                     .path = buf_slice(&claiming->text),
                                     .body = body,
                                     .kept = &claiming->connection,
                                     .deadline_ms = ADMIN_CHANGE_MS,
                                     .once = body.len > 0};
    return admin_ask(claiming->admin, &request, &claiming->response, errmsg);
}

/* Returns an exit code. On success, the caller frees `body`. */
static int read_response(struct claiming *claiming, int rv, const struct errmsg *errmsg,
                         struct json **body)
{
    const struct client_response *response = &claiming->response;
    if (rv != 0 || response->status / 100 != 2)
        return admin_tell(claiming->admin, rv, response, errmsg);
    if (json_parse(body, buf_slice(&response->body), NULL) == 0) return CLI_DONE;
    fprintf(claiming->admin->cli->err, "livetea accounts: %s does not answer in JSON\n",
            response->node);
    return CLI_REJECTED;
}

static void add_cell(struct buf *line, struct slice text)
{
    buf_add_char(line, '\t');
    if (text.len > 0 && strchr("=+-@\"", text.at[0]) != NULL)
        buf_add_char(line, '\''); /* or a spreadsheet would run it */
    text_add_plain(line, text_beginning(text, CELL_MAX));
}

/* Finds the account by its id, because a login may be somebody else's in another import. */
static void add_owner(struct claiming *claiming, struct slice id)
{
    for (struct slice rest = buf_slice(&claiming->owners); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        if (!slice_equal(slice_cut(&line, '\t'), id)) continue;
        for (size_t i = 0; i < OWNER_CELLS; i++)
            add_cell(&claiming->text, slice_cut(&line, '\t'));
        return;
    }
    claiming->without_owner++;
}

static int invite(struct claiming *claiming, const struct json *person)
{
    const struct cli *cli = claiming->admin->cli;
    const struct client_response *response = &claiming->response;
    struct slice login = json_slice(json_get(person, "login"));
    struct buf *text = &claiming->text;
    struct errmsg errmsg = {{0}};
    struct json *link = NULL;
    buf_reset(text);
    buf_add(text, slice_of("/api/accounts/"));
    text_escape_url(text, login);
    buf_add(text, slice_of("/reset"));
    int rv = ask(claiming, claiming->body, &errmsg);
    if (rv == 0 && response->status == 409) { /* or was claimed or deactivated just now */
        claiming->kept += client_response_is(response, "has_link");
        return CLI_DONE;
    }
    buf_reset(text);
    text_add_plain(text, login);
    if (rv != 0 ? response->was_sent : response->status == 504) {
        fprintf(cli->err,
                "livetea accounts: no answer came for %.*s. Run this again for the others. If it "
                "skips that person, use 'livetea accounts reset'\n",
                (int)text->len, text->at);
        return CLI_UNKNOWN;
    }
    int code = read_response(claiming, rv, &errmsg, &link);
    if (code != CLI_DONE) return code;
    add_cell(text, json_slice(json_get(person, "name")));
    buf_add_char(text, '\t');
    text_add_plain(text, json_slice(json_get(link, "url")));
    add_owner(claiming, json_slice(json_get(person, "id")));
    json_free(link);
    fprintf(cli->out, "%.*s\n", (int)text->len, text->at);
    claiming->made++;
    return fflush(cli->out) == 0 ? CLI_DONE : CLI_REJECTED;
}

static int invite_page(struct claiming *claiming, const struct json *people)
{
    int code = CLI_DONE;
    for (size_t i = 0; code == CLI_DONE && i < json_count(people); i++) {
        const struct json *person = json_at(people, i);
        if (!json_to_bool(json_get(person, "active"), false)) continue;
        claiming->has_admin |= slice_is(json_slice(json_get(person, "role")), "admin");
        if (json_to_bool(json_get(person, "unclaimed"), false)) code = invite(claiming, person);
    }
    return code;
}

static int invite_all(struct claiming *claiming)
{
    struct json *page = NULL;
    struct slice after = slice_of("");
    int code;
    do {
        struct errmsg errmsg = {{0}};
        buf_reset(&claiming->text);
        buf_printf(&claiming->text, "/api/accounts%s", after.len > 0 ? "?after=" : "");
        text_escape_url(&claiming->text, after);
        json_free(page);
        page = NULL;
        code = read_response(claiming, ask(claiming, slice_of(""), &errmsg), &errmsg, &page);
        if (code == CLI_DONE) code = invite_page(claiming, json_get(page, "accounts"));
        after = json_slice(json_get(page, "next"));
    } while (code == CLI_DONE && after.len > 0);
    json_free(page);
    return code;
}

static void print_summary(const struct claiming *claiming, FILE *err)
{
    if (claiming->made > 0) {
        fprintf(err,
                "New links: %zu. They are not shown again. Each opens one person's conversations,\n"
                "so send it only to that person.\n",
                claiming->made);
    }
    if (claiming->without_owner > 0) {
        fprintf(err,
                "Lines without full name, Slack id and email address: %zu. Names can be equal, so\n"
                "check each login in people.tsv. --data-dir finds an import's " OWNERS_FILE_NAME
                ".\n",
                claiming->without_owner);
    }
    if (claiming->kept > 0)
        fprintf(err, "Earlier links that still work: %zu. --replace makes new ones.\n",
                claiming->kept);
    if (claiming->made + claiming->kept == 0) fputs("Nobody is waiting for a link.\n", err);
    if (!claiming->has_admin)
        fputs("The chat has no administrator: livetea accounts role LOGIN admin\n", err);
}

int claim_links_print(struct admin *admin, struct slice body, const char *data_dir)
{
    struct claiming claiming = {.admin = admin, .body = body};
    struct errmsg errmsg;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/" OWNERS_FILE_NAME,
             data_dir == NULL ? CLAIM_DATA_DIR : data_dir);
    buf_init(&claiming.owners, OWNERS_FILE_MAX);
    if (file_load(path, &claiming.owners, &errmsg) != 0 && data_dir != NULL) {
        buf_close(&claiming.owners);
        return cli_usage_error(admin->cli, "accounts", "--data-dir: %s", errmsg.text);
    }
    client_response_init(&claiming.response);
    buf_init(&claiming.text, TEXT_MAX);
    int code = invite_all(&claiming);
    if (code == CLI_DONE)
        print_summary(&claiming, admin->cli->err);
    else if (claiming.made > 0)
        fputs("Keep the links so far. The next run prints only the others.\n", admin->cli->err);
    buf_close(&claiming.owners);
    buf_close(&claiming.text);
    client_response_close(&claiming.response);
    client_kept_close(&claiming.connection);
    return code;
}
