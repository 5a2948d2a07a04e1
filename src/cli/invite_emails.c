#include "cli/invite_emails.h"

#include <assert.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "base/words.h"
#include "chat/accounts/address_list.h"

enum { FILE_MAX = 1024 * 1024, TEXT_MAX = 8192 };
enum { ROUNDS_MS = 15 * 60 * 1000, WAIT_MAX_S = 120 }; /* greylisting often lasts five minutes */

/* ---- the file ---- */

/* Returns 0 if all lines are UTF-8. In another encoding, a letter may look like a separator. */
static size_t find_invalid_line(struct slice text)
{
    for (size_t number = 1; text.len > 0; number++)
        if (!text_valid(slice_cut(&text, '\n'))) return number;
    return 0;
}

/* The caller frees list->addresses. */
static int read_list(const struct admin *admin, const char *path, struct address_list *list)
{
    struct errmsg errmsg;
    LOCAL_BUF(text, FILE_MAX);
    FILE *stream = strcmp(path, "-") == 0 ? admin->cli->in : NULL;
    if (saved_text_load(&text, stream != NULL ? "standard input" : path, stream, &errmsg) != 0)
        return admin_report(admin, CLI_USAGE, "%s.", errmsg.text);
    size_t invalid = find_invalid_line(buf_slice(&text));
    if (invalid != 0) {
        return admin_report(admin, CLI_USAGE,
                            "Nothing was sent, because line %zu is not UTF-8. Save the file as "
                            "CSV UTF-8.",
                            invalid);
    }
    list->capacity = text.len / strlen("a@b.c") + 1;
    list->addresses = mem_new(list->capacity * sizeof *list->addresses);
    struct outcome outcome = address_list_read(list, buf_slice(&text), LANGUAGE_ENGLISH);
    return outcome.status == 0 ? 0 : admin_report(admin, CLI_USAGE, "%s", outcome.message.text);
}

/* ---- the question ---- */

/* Asks only somebody at a terminal, also if the list came through a pipe. Standard output is left
 * to the results. */
static int confirm(const struct admin *admin, const struct args *args,
                   const struct address_list *list)
{
    struct cli terminal = *admin->cli;
    FILE *opened = NULL;
    if (isatty(fileno(terminal.in)) != 1) {
        if (terminal.is_terminal && strcmp(args_text(args, "emails"), "-") == 0)
            opened = fopen("/dev/tty", "re");
        if (opened == NULL) return CLI_DONE;
        terminal.in = opened;
    }
    terminal.out = terminal.err;
    clearerr(terminal.in); /* a list that was typed has ended with EOF */
    for (size_t i = 0; i < list->count; i++)
        fprintf(terminal.out, "%s\n", list->addresses[i]);
    const char *role = args_has(args, "admin") ? "administrators" : "members";
    fprintf(terminal.out, "Addresses to invite as %s: %zu. An email cannot be taken back.\n",
            list->is_for_guests ? "guests" : role, list->count);
    int code = cli_confirm(&terminal, admin->command);
    if (opened != NULL) (void)fclose(opened);
    return code;
}

/* ---- rounds ---- */

bool mail_rounds_defer(struct mail_rounds *rounds, const struct client_response *response)
{
    if (!client_response_is(response, "mail_refused") || response->retry_after_s == 0 ||
        (rounds->ends_ms != 0 && clock_ms() >= rounds->ends_ms))
        return false;
    LOCAL_BUF(reason, TEXT_MAX);
    text_add_plain(&reason, json_text(response->json, "message"));
    text_copy(rounds->last.text, sizeof rounds->last.text, buf_slice(&reason));
    if (rounds->wait_s < response->retry_after_s) rounds->wait_s = response->retry_after_s;
    rounds->deferred++;
    return true;
}

bool mail_rounds_next(struct mail_rounds *rounds, const struct cli *cli)
{
    if (rounds->deferred == 0) return false;
    if (rounds->ends_ms == 0) rounds->ends_ms = clock_ms() + ROUNDS_MS;
    fprintf(cli->err,
            "%s\nEmails that the server has refused for now: %zu. Trying again in %u s. You may "
            "press Ctrl-C, and run this again later.\n",
            rounds->last.text, rounds->deferred, rounds->wait_s);
    admin_rest(rounds->wait_s * 1000);
    rounds->wait_s = 2 * rounds->wait_s < WAIT_MAX_S ? 2 * rounds->wait_s : WAIT_MAX_S;
    rounds->deferred = 0;
    return true;
}

/* ---- the requests ---- */

static bool is_about_address(const struct client_response *response)
{
    return client_response_is(response, "has_account") ||
           client_response_is(response, "has_link") || client_response_is(response, "mail_refused");
}

static int invite(struct admin *admin, const char *address, struct slice others,
                  struct client_response *response)
{
    LOCAL_BUF(body, TEXT_MAX);
    buf_add(&body, slice_first(others, others.len - 1));
    json_add_text(&body, "email", slice_from(address));
    buf_add_char(&body, '}');
    struct admin_call call = {.method = "POST",
                              .path = slice_of("/api/invitations"),
                              .body = buf_slice(&body),
                              .deadline_ms = INVITE_MAIL_MS,
                              .if_unknown =
                                  "no answer came. Run this again: it skips those who are invited",
                              .is_expected = is_about_address};
    return admin_call(admin, &call, response);
}

static const char *result_of(int code, const struct client_response *response)
{
    if (code == CLI_UNKNOWN) return "unknown";
    if (code == CLI_DONE && response->status == 409) return "skipped";
    return response->status == 201 ? "sent" : "not sent";
}

static void print_result(FILE *out, const char *address, const char *result, struct slice why)
{
    LOCAL_BUF(line, TEXT_MAX);
    buf_printf(&line, "%s\t%s%s", address, result, why.len > 0 ? "\t" : "");
    text_add_plain(&line, why);
    fprintf(out, "%.*s\n", (int)line.len, line.at);
    (void)fflush(out); /* cli_finish reports an error */
}

/* Each round leaves only the deferred addresses in the list. */
static int invite_all(struct admin *admin, struct address_list *list, struct slice body,
                      void (*on_first)(const struct cli *cli, const struct json *result))
{
    assert(list->addresses != NULL);
    struct mail_rounds rounds = {0};
    size_t sent = 0, refused = 0;
    int code = CLI_DONE;
    do {
        for (size_t i = 0; i < list->count; i++) {
            LOCAL_RESPONSE(response);
            bool is_tried = code == CLI_DONE;
            if (is_tried) code = invite(admin, list->addresses[i], body, &response);
            if (mail_rounds_defer(&rounds, &response)) {
                memmove(list->addresses[rounds.deferred - 1], list->addresses[i],
                        sizeof *list->addresses);
                continue;
            }
            if (response.status == 201 && sent++ == 0) on_first(admin->cli, response.json);
            refused += client_response_is(&response, "mail_refused");
            print_result(admin->cli->out, list->addresses[i],
                         is_tried ? result_of(code, &response) : "not sent",
                         json_text(response.json, "message"));
        }
        list->count = rounds.deferred;
    } while (code == CLI_DONE && mail_rounds_next(&rounds, admin->cli));
    for (size_t i = 0; i < list->count; i++)
        print_result(admin->cli->out, list->addresses[i], "not sent", slice_of(""));
    return code == CLI_DONE && refused > 0 ? CLI_REJECTED : code;
}

int invite_emails(struct admin *admin, const struct args *args, struct slice body,
                  void (*on_first)(const struct cli *cli, const struct json *result))
{
    struct address_list list = {.is_for_guests = args_has(args, "guest")};
    int code = read_list(admin, args_text(args, "emails"), &list);
    if (code == CLI_DONE && !args_has(args, "yes")) code = confirm(admin, args, &list);
    if (code == CLI_DONE) code = invite_all(admin, &list, body, on_first);
    mem_free(list.addresses);
    return code;
}
