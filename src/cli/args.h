/* A command line, parsed and checked by its command's table before the command runs.
 *
 *     static const struct option_spec brew_options[] = {
 *         {.name = "strong", .help = "Let it steep."},
 *         {.name = "cups", .argument = "N", .type = VALUE_NUMBER, .least = 1, .most = 12},
 *     };
 *
 *     static int run_brew(const struct args *args)
 *     {
 *         return brew(args->words[0], args_number(args, "cups", 2), args_has(args, "strong"));
 *     }
 *
 * The struct cli_command says how many words there may be. Reading an option cannot fail. The last
 * value of a repeated option counts. An option that the table lacks counts as not given, so
 * commands can share code. Rules that involve two options are the command's; see args_error.
 */
#pragma once
#include "base/options.h"

struct cli;
struct cli_command;

enum { ARGS_WORDS_PADDING = 4 };

struct given_option {
    const struct option_spec *spec;
    const char *text; /* "" for a switch */
    uint64_t number;  /* of a VALUE_NUMBER; the milliseconds of a VALUE_TIME */
};

struct args {
    const struct cli *cli;
    const struct cli_command *command;
    const char **words; /* the arguments that are not options, then ARGS_WORDS_PADDING NULLs */
    size_t words_count;
    struct given_option *options; /* in the order of the command line */
    size_t options_count;
    int argc;
    char *const *argv; /* unparsed, after the command's name; all texts point into it */
};

/* Fills in the words and options. Returns 0, or CLI_USAGE, reported. Call args_close in any case.
 * Only cli_call needs these two. */
int args_parse(struct args *args);
void args_close(struct args *args);

bool args_has(const struct args *args, const char *name);
/* Returns NULL if the option was not given. */
const char *args_text(const struct args *args, const char *name);
/* Returns a number, or a time in milliseconds; `fallback` if the option was not given. */
uint64_t args_number(const struct args *args, const char *name, uint64_t fallback);
/* Returns one of the values of a repeated option, counted from 0, or NULL. */
const char *args_nth(const struct args *args, const char *name, size_t place);
/* Is the output to be JSON? `fallback` applies without -o. */
bool args_wants_json(const struct args *args, bool fallback);

/* Prints "livetea COMMAND: REASON" and a pointer to the help on err. Returns CLI_USAGE. */
__attribute__((format(printf, 3, 4))) int cli_usage_error(const struct cli *cli,
                                                          const char *command, const char *format,
                                                          ...);
#define args_error(args, ...) cli_usage_error((args)->cli, (args)->command->name, __VA_ARGS__)

/* A subcommand, which the first word names: `livetea bots add NAME`. */
struct verb {
    const char *name;      /* NULL ends the table */
    const char *arguments; /* the words that must follow, with blanks between them; "" for none */
    int (*run)(const struct args *args);
};

/* Runs the verb that the first word names. Returns an exit code. */
int args_run_verb(const struct args *args, const struct verb *verbs);
/* Checks that the first word is followed by as many as `arguments` names. Returns 0, or CLI_USAGE,
 * reported. */
int args_check_verb(const struct args *args, const char *arguments);
