/* livetea search: messages of the whole history, the newest first. */
#include <inttypes.h>

#include "base/json.h"
#include "base/options.h"
#include "base/text.h"
#include "cli/bearer.h"
#include "cli/cli.h"
#include "cli/diagnosis.h"
#include "cli/file_words.h"
#include "cli/table.h"

enum {
    LINES_DEFAULT = 20,
    LINES_MAX = 10000,
    PART_MAX = 100,
    PATH_MAX_BYTES = 4096,
    ASK_MS = 15000
};

enum { SEARCH_NODE, SEARCH_LINES, SEARCH_OUTPUT, SEARCH_TOKEN };
static const struct option_spec search_options[] = {
    [SEARCH_NODE] = {.name = "node",
                     .letter = 'n',
                     .argument = "NODE[,...]",
                     .help = "The node to ask; with several, the first that answers."},
    [SEARCH_LINES] = {.name = "lines",
                      .argument = "N",
                      .help = "Number of messages to find, 1 to 10000. Default: 20."},
    [SEARCH_OUTPUT] = {.name = "output",
                       .letter = 'o',
                       .argument = "text|json",
                       .help = "Text, or JSON with one object per line. Default: text."},
    [SEARCH_TOKEN] = BEARER_OPTION_ROW};

struct wishes {
    const char *nodes, *token_file;
    struct bearer bearer;
    struct buf words;
    uint64_t lines;  /* still to be found */
    uint64_t before; /* where the search goes on; 0 = at the newest message */
    bool is_json;
};

/* Adds an argument. If it has blanks, the shell has removed its quotes: "exact words". */
static void add_word(struct buf *words, struct slice word)
{
    bool is_name = slice_starts(word, slice_of("from:"));
    bool needs_quotes = slice_find(word, ' ') < word.len && slice_find(word, '"') == word.len &&
                        (is_name || slice_find(word, ':') == word.len);
    if (words->len > 0) buf_add_char(words, ' ');
    if (is_name) {
        buf_add(words, slice_of("from:"));
        word = slice_skip(word, strlen("from:"));
    }
    if (needs_quotes) buf_add_char(words, '"');
    buf_add(words, word);
    if (needs_quotes) buf_add_char(words, '"');
}

static int read_wishes(const struct cli *cli, int argc, char *const *argv, struct wishes *wishes)
{
    struct options options = {.argc = argc, .argv = argv};
    struct errmsg errmsg;
    const char *value;
    for (;;) {
        switch (options_next(&options, search_options,
                             sizeof search_options / sizeof *search_options, &value, &errmsg)) {
        case OPTIONS_END:
            if (wishes->words.len > 0) return 0;
            return cli_usage_error(cli, "search", "the words are missing");
        case OPTIONS_BAD: return cli_usage_error(cli, "search", "%s", errmsg.text);
        case OPTIONS_WORD: add_word(&wishes->words, slice_from(value)); break;
        case SEARCH_NODE: wishes->nodes = value; break;
        case SEARCH_TOKEN: wishes->token_file = value; break;
        case SEARCH_LINES:
            if (!slice_to_u64(slice_from(value), &wishes->lines) || wishes->lines == 0 ||
                wishes->lines > LINES_MAX)
                return cli_usage_error(cli, "search", "--lines '%s': must be 1 to %d", value,
                                       (int)LINES_MAX);
            break;
        case SEARCH_OUTPUT:
            wishes->is_json = strcmp(value, "json") == 0;
            if (!wishes->is_json && strcmp(value, "text") != 0)
                return cli_usage_error(cli, "search", "-o '%s': must be text or json", value);
            break;
        default: break;
        }
    }
}

/* "2026-12-23T08:47:03.000Z lobby/48214 Kari: hello". Later lines of a text are indented. */
static void add_text(struct buf *out, const struct json *message)
{
    struct slice text = json_slice(json_get(message, "text"));
    int64_t number = 0;
    json_to_i64(json_get(message, "number"), &number);
    text_add_plain(out, json_slice(json_get(message, "at")));
    buf_add_char(out, ' ');
    text_add_plain(out, json_slice(json_get(message, "room")));
    buf_printf(out, "/%" PRId64 " ", number);
    text_add_plain(out, json_slice(json_get(message, "sender")));
    buf_add_char(out, ':');
    for (const char *before = " "; text.len > 0; before = "\n    ") {
        buf_add(out, slice_from(before));
        text_add_plain(out, slice_cut(&text, '\n'));
    }
    file_words_add_all(out, message);
    buf_add_char(out, '\n');
}

/* Prints a response. Returns false if it is not one of a node. */
static bool print_results(const struct cli *cli, struct wishes *wishes, struct slice body)
{
    struct json *tree = NULL;
    int64_t next = 0;
    if (json_parse(&tree, body, NULL) != 0) return false;
    const struct json *results = json_get(tree, "results");
    bool is_response = json_type(results) == JSON_T_ARRAY;
    LOCAL_BUF(out, 2 * (size_t)CLIENT_BODY_MAX);
    for (size_t i = 0; is_response && i < json_count(results); i++) {
        if (wishes->is_json) {
            json_add_tree(&out, json_at(results, i));
            buf_add_char(&out, '\n');
        } else {
            add_text(&out, json_at(results, i));
        }
    }
    if (out.len > 0) fwrite(out.at, 1, out.len, cli->out);
    wishes->lines -= json_count(results) < wishes->lines ? json_count(results) : wishes->lines;
    wishes->before = json_to_i64(json_get(tree, "next"), &next) ? (uint64_t)next : 0;
    json_free(tree);
    return is_response;
}

/* Requests the next results. Returns 0 or an exit code. */
static int search_part(const struct cli *cli, struct client *client, struct wishes *wishes)
{
    struct client_response response;
    struct errmsg errmsg;
    int code = 0;
    client_response_init(&response);
    LOCAL_BUF(path, PATH_MAX_BYTES);
    buf_printf(&path, "/api/search?wait_ms=2000&limit=%d",
               (int)(wishes->lines < PART_MAX ? wishes->lines : PART_MAX));
    if (wishes->before > 0) buf_printf(&path, "&before=%" PRIu64, wishes->before);
    buf_add(&path, slice_of("&q="));
    text_escape_url(&path, buf_slice(&wishes->words));
    if (bearer_get(&wishes->bearer, client, buf_slice(&path), ASK_MS, &response, &errmsg) != 0) {
        fprintf(cli->err, "livetea search: %s\n", errmsg.text);
        code = CLI_UNREACHABLE;
    } else if (response.status != 200) {
        cli_tell_response(cli, "search", &response);
        code = response.status >= 500 ? CLI_UNREACHABLE : CLI_REJECTED;
    } else if (!print_results(cli, wishes, buf_slice(&response.body))) {
        fprintf(cli->err, "livetea search: %s is not a Live Tea node\n", response.node);
        code = CLI_UNREACHABLE;
    }
    client_response_close(&response);
    return code;
}

static int run_search(const struct cli *cli, int argc, char *const *argv)
{
    struct wishes wishes = {.lines = LINES_DEFAULT};
    struct client client;
    buf_init(&wishes.words, PATH_MAX_BYTES / 4);
    int code = read_wishes(cli, argc, argv, &wishes);
    if (code == 0) code = cli_client(cli, "search", wishes.nodes, &client);
    if (code == 0) code = bearer_load_for_reading(&wishes.bearer, cli, "search", wishes.token_file);
    if (code == 0) {
        do {
            code = search_part(cli, &client, &wishes);
        } while (code == 0 && wishes.lines > 0 && wishes.before > 0 && fflush(cli->out) == 0);
    }
    buf_close(&wishes.words);
    return cli_finish(cli, code);
}

const struct cli_command search_command = {
    .name = "search",
    .arguments = "WORD... [--lines N] [-o text|json]",
    .summary = "finds messages in all rooms, the newest first",
    .help = "Words: tea kettle, \"exact words\", from:Kari, in:lobby, since:2026-12-01,\n"
            "until:2026-12-24. Exit: 0 done, 1 refused, 4 no node could be reached.",
    .options = search_options,
    .options_count = sizeof search_options / sizeof *search_options,
    .run = run_search};
