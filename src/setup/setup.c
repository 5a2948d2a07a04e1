#include "setup/setup.h"

#include <ctype.h>
#include <signal.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "base/text.h"

enum { TIMEOUT_MS = 60 * 1000, TIMEOUT_MAX_MS = 60 * 60 * 1000 };

static const struct option_spec setup_options[OPTIONS] = {
    [OPTION_JOIN] = {"join", 0, "TOKEN",
                     "Join a chat, with a token from `livetea members invite`."},
    [OPTION_DRY_RUN] = {"dry-run", 0, NULL, "Check and list the steps, but change nothing."},
    [OPTION_CERTIFICATE] = {"certificate", 0, "FILE",
                            "Your own certificate with its chain, in PEM."},
    [OPTION_KEY] = {"key", 0, "FILE", "The private key for --certificate."},
    [OPTION_ACME] = {"acme", 0, "URL", "The ACME directory to use. Default: Let's Encrypt."},
    [OPTION_NODE_NAME] = {"node-name", 0, "NAME", "This node's name. Default: the host name."},
    [OPTION_ADVERTISE] = {"advertise", 0, "HOST[:PORT]", "This machine's address for the others."},
    [OPTION_LISTEN] = {"listen", 0, "HOST:PORT",
                       "The node's address for Caddy, if not 127.0.0.1:4000."},
    [OPTION_TIMEOUT] = {"timeout", 0, "TIME", "Limit for each wait, 1s to 60m. Default: 60s."},
    [OPTION_FOLLOW] = {"follow", 0, NULL, "For livetea-caddy.service: keep Caddy's site current."}};

/* Also takes the name as a URL, and in upper case. */
static int read_name(const struct cli *cli, struct wishes *wishes, const char *typed)
{
    struct slice name = slice_from(typed);
    if (slice_starts(name, slice_of("https://"))) name = slice_skip(name, strlen("https://"));
    while (name.len > 0 && (name.at[name.len - 1] == '/' || name.at[name.len - 1] == '.'))
        name.len--;
    bool is_valid = name.len > 0 && name.len <= URL_MAX - strlen("https://") &&
                    text_is_alnum(name.at[0]) && isalpha((unsigned char)name.at[name.len - 1]);
    for (size_t i = 0; is_valid && i < name.len; i++)
        is_valid = text_is_alnum(name.at[i]) || name.at[i] == '-' || name.at[i] == '.';
    if (slice_starts(name, slice_of("lvj_")))
        return cli_usage_error(cli, "setup", "a token needs --join before it");
    if (!is_valid)
        return cli_usage_error(cli, "setup",
                               "the name must be a DNS name in ASCII such as chat.example.com, "
                               "without a port or path");
    snprintf(wishes->url, sizeof wishes->url, "https://%.*s", (int)name.len, name.at);
    for (char *c = wishes->url; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    return 0;
}

static int read_wishes(const struct cli *cli, struct wishes *wishes, int argc, char *const *argv)
{
    const char **values = wishes->values, *value;
    struct options options = {.argc = argc, .argv = argv};
    struct errmsg errmsg;
    for (int place; (place = options_next(&options, setup_options, OPTIONS, &value, &errmsg)) !=
                    OPTIONS_END;) {
        if (place == OPTIONS_BAD) return cli_usage_error(cli, "setup", "%s", errmsg.text);
        if (place == OPTIONS_WORD && wishes->url[0] != '\0')
            return cli_usage_error(cli, "setup", "unexpected argument '%s'", value);
        if (place == OPTIONS_WORD && read_name(cli, wishes, value) != 0) return CLI_USAGE;
        if (place == OPTIONS_WORD) continue;
        if (value != NULL && value[0] == '\0')
            return cli_usage_error(cli, "setup", "--%s is empty", setup_options[place].name);
        values[place] = value == NULL ? "" : value;
    }
    return 0;
}

static int check_wishes(struct setup *setup, struct wishes *wishes, int argc)
{
    const struct cli *cli = setup->cli;
    const char **values = wishes->values;
    setup->is_dry_run = values[OPTION_DRY_RUN] != NULL;
    if (values[OPTION_FOLLOW] != NULL)
        return argc == 1 ? 0 : cli_usage_error(cli, "setup", "--follow takes no other arguments");
    if ((wishes->url[0] == '\0') == (values[OPTION_JOIN] == NULL))
        return cli_usage_error(cli, "setup", "give either the chat's DNS name, or --join TOKEN");
    if ((values[OPTION_CERTIFICATE] == NULL) != (values[OPTION_KEY] == NULL))
        return cli_usage_error(cli, "setup", "--certificate and --key need each other");
    if (values[OPTION_CERTIFICATE] != NULL && values[OPTION_ACME] != NULL)
        return cli_usage_error(cli, "setup", "give either --certificate or --acme");
    struct slice token = slice_trim(slice_from(values[OPTION_JOIN])); /* copied with blanks */
    const char *problem =
        values[OPTION_JOIN] == NULL ? NULL : join_token_read(&wishes->token, token);
    if (problem != NULL) return cli_usage_error(cli, "setup", "%s", problem);
    if (token.len > 0) memcpy(wishes->token_text, token.at, token.len);
    if (values[OPTION_TIMEOUT] == NULL) return 0;
    return admin_duration(&setup->admin, "--timeout", values[OPTION_TIMEOUT], TIMEOUT_MAX_MS,
                          &setup->timeout_ms);
}

static bool set_up(struct setup *setup, const struct wishes *wishes)
{
    bool is_join = wishes->url[0] == '\0';
    if (!setup->is_dry_run && !check_system(setup)) return false;
    if (!setup->is_dry_run && mkdir(SETUP_FOLDER, 0755) == 0) (void)chmod(SETUP_FOLDER, 0755);
    (void)secret_read(&setup->secret, SECRET_SHARED_FILE, NULL);
    if (!settings_file_read(setup) || !(is_join ? plan_join : plan_chat)(setup, wishes))
        return false;
    LOCAL_BUF(link, 2 * (size_t)URL_MAX);
    return services_start(setup, is_join, &link);
}

static int run_setup(const struct cli *cli, int argc, char *const *argv)
{
    struct setup *setup = mem_new(sizeof *setup);
    struct wishes wishes = {.url = ""};
    setup->cli = cli;
    setup->admin = (struct admin){.cli = cli, .command = "setup"};
    setup->timeout_ms = TIMEOUT_MS;
    buf_init(&setup->missing, SETUP_FILE_MAX);
    (void)signal(SIGPIPE, SIG_IGN);
    int code = read_wishes(cli, &wishes, argc, argv);
    if (code == 0) code = check_wishes(setup, &wishes, argc);
    if (code == 0 && wishes.values[OPTION_FOLLOW] != NULL) services_follow(setup);
    if (code == 0) code = set_up(setup, &wishes) ? CLI_DONE : CLI_REJECTED;
    buf_close(&setup->missing);
    crypto_forget(setup, sizeof *setup);
    mem_free(setup);
    return cli_finish(cli, code);
}

const struct cli_command setup_command = {
    .name = "setup",
    .arguments = "NAME | --join TOKEN",
    .summary = "sets up this machine: the node, TLS by Caddy, and a nightly backup",
    .help =
        "With a DNS name that points to this machine, it starts a chat with accounts, and prints\n"
        "the first administrator's link. With --join, it adds this machine to a chat.\n"
        "If `restore` or `import` has filled /var/lib/livetea, it starts that chat instead.\n"
        "It can be run again. It adds one line to /etc/caddy/Caddyfile, and never changes a\n"
        "livetea.conf that you have edited.\n"
        "Exit: 0 done, 1 failed, 2 bad option.",
    .options = setup_options,
    .options_count = OPTIONS,
    .run = run_setup};
