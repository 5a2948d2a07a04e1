/* The command `mail test`: lets a node send a mail. */
#include "base/json.h"
#include "chat/accounts/mail_address.h"
#include "cli/admin.h"

enum { DEADLINE_MS = 100 * 1000 }; /* the mail may wait behind others */

static const struct option_spec mail_options[] = {ADMIN_OPTION_ROWS};

static int run_mail(const struct args *args)
{
    char to[EMAIL_MAX + 1];
    if (args->words_count != 2 || strcmp(args->words[0], "test") != 0)
        return args_error(args, "the arguments must be: test ADDRESS");
    if (!mail_address_read(to, slice_from(args->words[1])))
        return args_error(args, "ADDRESS must be an email address, such as kari@example.com");
    LOCAL_BUF(body, 2 * sizeof to);
    LOCAL_RESPONSE(response);
    buf_add_char(&body, '{');
    json_add_text(&body, "email", slice_from(to));
    buf_add_char(&body, '}');
    struct admin admin = admin_of(args);
    struct admin_call call = {.method = "POST",
                              .path = slice_of("/api/cluster/mail-test"),
                              .body = buf_slice(&body),
                              .deadline_ms = DEADLINE_MS,
                              .if_unknown = "it is not known whether the email was sent"};
    int code = admin_open(&admin);
    if (code == 0) code = admin_call(&admin, &call, &response);
    if (code == 0) fprintf(args->cli->out, "The mail server has accepted an email to %s.\n", to);
    return cli_finish(args->cli, code);
}

const struct cli_command mail_command = {
    .name = "mail",
    .arguments = "test ADDRESS",
    .summary = "lets a node send a test email",
    .help = "If the mail server refuses the email, this prints the server's reply.\n"
            "Exit: 0 sent, 1 refused, 2 bad option, 4 no node could be reached, 5 result unknown.",
    COMMAND_OPTIONS(mail_options),
    .words_max = 2,
    .run = run_mail};
