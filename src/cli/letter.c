#include "cli/letter.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/json.h"
#include "base/text.h"
#include "cli/standing.h"

enum {
    SEND_DEADLINE_MS = 15 * 1000, /* longer than a node's own limit, after which it answers 504 */
    BODY_MAX = 8 * CHAT_TEXT_MAX
};

static int wrong(const struct letter *letter, const char *why)
{
    return cli_usage_error(letter->admin.cli, letter->command->name, "%s", why);
}

/* ---- the command line ---- */

/* Reads the token from the file's first line or LIVETEA_TOKEN, but not from an option: every
 * process list shows those. */
static int read_token(struct letter *letter)
{
    const struct cli *cli = letter->admin.cli;
    const char *name = letter->command->name;
    const char *given = cli_environment(cli, "LIVETEA_TOKEN"), *from = "LIVETEA_TOKEN";
    char line[2 * LETTER_TOKEN_MAX] = "";
    if (letter->token_file != NULL) {
        from = letter->token_file;
        FILE *file = fopen(from, "re");
        if (file == NULL || fgets(line, sizeof line, file) == NULL) {
            const char *why = file == NULL ? strerror(errno) : "it is empty";
            if (file != NULL) fclose(file);
            return cli_usage_error(cli, name, "--token-file %s: %s", from, why);
        }
        fclose(file);
        given = line;
    }
    if (given == NULL) return 0;
    size_t len = strcspn(given, "\r\n");
    bool is_token = len > 0 && len <= LETTER_TOKEN_MAX;
    for (size_t i = 0; i < len; i++)
        is_token = is_token && given[i] > ' ' && given[i] < 0x7f;
    if (!is_token) return cli_usage_error(cli, name, "%s does not contain a valid token", from);
    memcpy(letter->token, given, len);
    return 0;
}

static void make_id(struct letter *letter)
{
    struct command_id id;
    uint8_t random[10];
    crypto_random(random, sizeof random);
    command_id_make(&id, clock_wall_ms(), random);
    command_id_text(letter->fresh_id, &id);
    letter->id = letter->fresh_id;
}

static int read_words(struct letter *letter, size_t words_max, int argc, char *const *argv)
{
    const struct cli_command *command = letter->command;
    struct options options = {.argc = argc, .argv = argv};
    struct errmsg errmsg;
    const char *value;
    size_t words = 0;
    for (;;) {
        int place =
            options_next(&options, command->options, command->options_count, &value, &errmsg);
        switch (place) {
        case OPTIONS_END: return words == 0 ? wrong(letter, "the room is missing") : 0;
        case OPTIONS_BAD: return wrong(letter, errmsg.text);
        case OPTIONS_WORD:
            if (words == words_max)
                return cli_usage_error(letter->admin.cli, command->name,
                                       "unexpected argument '%s': put the text in quotes", value);
            letter->words[words++] = value;
            break;
        case LETTER_NODE: letter->admin.nodes = value; break;
        case LETTER_ID: letter->id = value; break;
        case LETTER_TOKEN: letter->token_file = value; break;
        case LETTER_NO_WAIT: letter->is_impatient = true; break;
        default: letter->more[place - LETTER_OPTIONS] = value == NULL ? "" : value; break;
        }
    }
}

int letter_open(struct letter *letter, const struct cli *cli, const struct cli_command *command,
                size_t words_max, int argc, char *const *argv)
{
    *letter = (struct letter){.admin = {.cli = cli, .command = command->name}, .command = command};
    buf_init(&letter->text, LETTER_INPUT_MAX);
    buf_init(&letter->path, LETTER_PATH_MAX);
    buf_init(&letter->body, BODY_MAX);
    buf_add_char(&letter->body, '{');
    int code = read_words(letter, words_max, argc, argv);
    if (code == 0)
        code = cli_client(cli, command->name, letter->admin.nodes, &letter->admin.client);
    if (code == 0) code = read_token(letter);
    if (code == 0 && letter->id == NULL) make_id(letter);
    if (code == 0 && !text_valid(slice_from(letter->id)))
        code = wrong(letter, "the id must be UTF-8");
    return code;
}

void letter_close(struct letter *letter)
{
    buf_close(&letter->text);
    buf_close(&letter->path);
    buf_close(&letter->body);
}

static bool is_between(struct slice text, size_t place, char first, char last)
{
    return place < text.len && text.at[place] >= first && text.at[place] <= last;
}

/* Returns the length of the escape sequence (ECMA-48) that the text begins with. */
static size_t escape_len(struct slice text)
{
    size_t len = 1;
    if (slice_starts(text, slice_of("\033]"))) {
        /* A title or a link. It ends before BEL or another escape sequence. */
        while (len < text.len && strchr("\a\033\n", text.at[len]) == NULL)
            len++;
        return len;
    }
    bool has_parameters = slice_starts(text, slice_of("\033["));
    if (has_parameters) len++;
    while (is_between(text, len, ' ', has_parameters ? '?' : '/'))
        len++;
    return is_between(text, len, '0', '~') ? len + 1 : len;
}

/* Appends a program's output without escape sequences, control characters and line feeds at its
 * end. CR LF becomes LF, and so does the CR of a progress display. */
static void add_cleaned(struct buf *out, struct slice rest)
{
    bool has_return = false;
    while (rest.len > 0) {
        unsigned char c = (unsigned char)rest.at[0];
        if (c == '\r') has_return = true;
        if (c == '\n' || c == '\t' || (c >= ' ' && c != 0x7f)) {
            if (has_return && c != '\n' && out->len > 0 && out->at[out->len - 1] != '\n')
                buf_add_char(out, '\n');
            buf_add_char(out, rest.at[0]);
            has_return = false;
        }
        rest = slice_skip(rest, c == '\033' ? escape_len(rest) : 1);
    }
    while (out->len > 0 && out->at[out->len - 1] == '\n')
        out->len--;
}

static int read_input(struct letter *letter)
{
    const struct cli *cli = letter->admin.cli;
    char block[4096];
    struct buf input;
    size_t got;
    buf_init(&input, LETTER_INPUT_MAX);
    while (!input.overflowed && (got = fread(block, 1, sizeof block, cli->in)) > 0)
        buf_append(&input, block, got);
    bool is_too_long = input.overflowed;
    add_cleaned(&letter->text, buf_slice(&input));
    buf_close(&input);
    if (ferror(cli->in)) return wrong(letter, "standard input cannot be read");
    if (!is_too_long) return 0;
    return cli_usage_error(cli, letter->command->name, "standard input is longer than %d bytes",
                           (int)LETTER_INPUT_MAX);
}

int letter_take_text(struct letter *letter, const char *word)
{
    const char *hint = letter->too_long_hint;
    int most = letter->is_split ? LETTER_INPUT_MAX : CHAT_TEXT_MAX;
    int code = word == NULL ? read_input(letter) : 0;
    if (code != 0) return code;
    buf_add(&letter->text, slice_from(word));
    if (letter->text.overflowed || letter->text.len > (size_t)most)
        return cli_usage_error(letter->admin.cli, letter->command->name,
                               "the text is longer than %d bytes%s%s", most,
                               hint == NULL ? "" : ". ", hint == NULL ? "" : hint);
    return text_valid(buf_slice(&letter->text)) ? 0 : wrong(letter, "the text must be UTF-8");
}

int letter_take_sender(struct letter *letter)
{
    const struct cli *cli = letter->admin.cli;
    if (letter->token[0] != '\0') return 0; /* the token names the sender */
    if (letter->sender == NULL) letter->sender = cli_environment(cli, "USER");
    if (letter->sender == NULL) letter->sender = cli_environment(cli, "LOGNAME");
    if (letter->sender == NULL) return wrong(letter, "the sender's name is missing: use --as NAME");
    return text_valid(slice_from(letter->sender)) ? 0 : wrong(letter, "the sender must be UTF-8");
}

int letter_take_number(const struct letter *letter, const char *word, uint64_t *number)
{
    if (word == NULL) return wrong(letter, "the number of the message is missing");
    if (slice_to_u64(slice_from(word), number) && *number > 0) return 0;
    return cli_usage_error(letter->admin.cli, letter->command->name,
                           "'%s' is not the number of a message", word);
}

void letter_add_room(struct buf *path, const char *room)
{
    if (*room == '#') room++; /* pages show rooms as #lobby */
    buf_add(path, slice_of("/api/rooms/"));
    text_escape_url(path, slice_from(room));
}

/* ---- the answer ---- */

/* Prints the cause if it will last (standing_tell), else `why`. */
static int tell_unknown(struct letter *letter, const char *why)
{
    const struct cli *cli = letter->admin.cli;
    struct errmsg outcome;
    errmsg_set(&outcome, "It is not known whether %s: try again with --id %s",
               letter->done == NULL ? "the message was sent" : "this was done", letter->id);
    if (!standing_tell(cli, letter->command->name, &letter->admin.client, outcome.text))
        fprintf(cli->err, "livetea %s: %s. %s\n", letter->command->name, why, outcome.text);
    return CLI_UNKNOWN;
}

static int tell_number(struct letter *letter, const struct client_answer *answer)
{
    struct json *body = NULL;
    int64_t number;
    bool is_known = json_parse(&body, buf_slice(&answer->body), NULL) == 0 &&
                    json_to_i64(json_get(body, "number"), &number);
    json_free(body);
    if (!is_known) return tell_unknown(letter, "the answer has no number");
    if (letter->done == NULL)
        fprintf(letter->admin.cli->out, "%lld\n", (long long)number);
    else
        fprintf(letter->admin.cli->out, "%s\n", letter->done);
    return CLI_DONE;
}

static int judge(struct letter *letter, const struct client_answer *answer)
{
    const struct cli *cli = letter->admin.cli;
    const char *name = letter->command->name;
    const char *undone =
        letter->done == NULL ? "The message was not sent." : "Nothing was changed.";
    if (answer->status == 201 || answer->status == 200) return tell_number(letter, answer);
    if (answer->status == 504) return tell_unknown(letter, "no answer from the leader in time");
    /* This node refuses, but an earlier one may have taken the request. If the request itself is
     * invalid, every node refuses it. */
    bool is_final = answer->status == 409 || answer->status == 415 || answer->status == 422 ||
                    answer->status == 400;
    if (answer->was_sent && !is_final)
        return tell_unknown(letter, letter->done == NULL
                                        ? "a node went away while it had the message"
                                        : "a node went away while it had the request");
    if (letter->is_signed && (answer->status == 401 || client_answer_is(answer, "not_found")))
        return admin_tell(&letter->admin, 0, answer, NULL);
    if (answer->status != 503 || !standing_tell(cli, name, &letter->admin.client, undone))
        cli_tell_answer(cli, name, answer);
    if (letter->too_long_hint != NULL && client_answer_is(answer, "too_long"))
        fprintf(cli->err, "%s\n", letter->too_long_hint);
    return CLI_REFUSED;
}

/* The later messages of a split text derive their ids from the first one's. So the same command
 * with the same --id sends only those that are missing. */
static void add_id(struct letter *letter)
{
    char derived[COMMAND_KEY_MAX];
    snprintf(derived, sizeof derived, "%016" PRIx64 "-%u", hash_fnv1a(slice_from(letter->id)),
             letter->part);
    json_add_text(&letter->body, "id", slice_from(letter->part == 0 ? letter->id : derived));
}

/* Sends the request, and again after the time that each 429 names. */
static int ask(struct letter *letter, const struct client_request *request,
               struct client_answer *answer, struct errmsg *errmsg)
{
    unsigned left_s = letter->is_impatient ? 0 : LETTER_WAIT_MAX_S;
    for (bool was_sent = false;;) {
        int rv = letter->is_signed ? admin_ask(&letter->admin, request, answer, errmsg)
                                   : client_ask(&letter->admin.client, request, answer, errmsg);
        was_sent = was_sent || answer->was_sent;
        answer->was_sent = was_sent;
        unsigned wait_s = answer->retry_after_s;
        if (rv != 0 || answer->status != 429 || wait_s == 0 || wait_s > left_s) return rv;
        left_s -= wait_s;
        admin_rest(1000 * wait_s);
    }
}

int letter_send(struct letter *letter, const char *method)
{
    struct client_answer answer;
    struct errmsg errmsg;
    struct buf *body = &letter->body;
    int code;
    add_id(letter);
    if (letter->sender != NULL) json_add_text(body, "sender", slice_from(letter->sender));
    buf_add_char(body, '}');
    if (letter->path.overflowed || body->overflowed)
        return wrong(letter, "the room's name or the sender's is too long");
    struct client_request request = {.method = method,
                                     .path = buf_slice(&letter->path),
                                     .body = buf_slice(body),
                                     .deadline_ms = SEND_DEADLINE_MS};
    if (letter->token[0] != '\0') request.bearer = letter->token;
    client_answer_init(&answer);
    if (ask(letter, &request, &answer, &errmsg) == 0) {
        code = judge(letter, &answer);
    } else if (answer.was_sent) {
        code = tell_unknown(letter, errmsg.text);
    } else {
        fprintf(letter->admin.cli->err, "livetea %s: %s\n", letter->command->name, errmsg.text);
        code = CLI_UNREACHABLE;
    }
    client_answer_close(&answer);
    buf_truncate(body, strlen("{"));
    return cli_finish(letter->admin.cli, code);
}
