#include "cli/args.h"

#include <inttypes.h>
#include <stdarg.h>

#include "base/buf.h"
#include "base/mem.h"
#include "cli/cli.h"

enum { CHOICES_MAX = 256 }; /* bytes of a list of choices in an error */

int cli_usage_error(const struct cli *cli, const char *command, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fprintf(cli->err, "livetea %s: ", command);
    vfprintf(cli->err, format, args);
    fprintf(cli->err, "\nSee 'livetea %s --help'.\n", command);
    va_end(args);
    return CLI_USAGE;
}

/* ---- reading options ---- */

static const struct given_option *find_last(const struct args *args, const char *name)
{
    for (size_t i = args->options_count; i > 0; i--)
        if (strcmp(args->options[i - 1].spec->name, name) == 0) return &args->options[i - 1];
    return NULL;
}

bool args_has(const struct args *args, const char *name)
{
    return find_last(args, name) != NULL;
}

const char *args_text(const struct args *args, const char *name)
{
    const struct given_option *given = find_last(args, name);
    return given == NULL ? NULL : given->text;
}

uint64_t args_number(const struct args *args, const char *name, uint64_t fallback)
{
    const struct given_option *given = find_last(args, name);
    return given == NULL ? fallback : given->number;
}

const char *args_nth(const struct args *args, const char *name, size_t place)
{
    for (size_t i = 0; i < args->options_count; i++) {
        if (strcmp(args->options[i].spec->name, name) == 0 && place-- == 0)
            return args->options[i].text;
    }
    return NULL;
}

bool args_wants_json(const struct args *args, bool fallback)
{
    const char *format = args_text(args, "output");
    return format == NULL ? fallback : strcmp(format, "json") == 0;
}

/* ---- parsing ---- */

/* Continues a list such as "a, b or c". */
static void add_choice(struct buf *out, struct slice choice, bool is_last)
{
    if (out->len > 0) buf_add(out, slice_from(is_last ? " or " : ", "));
    buf_add(out, choice);
}

/* Sets the option's number, and adds what its type and range allow to `expected`. */
static bool is_valid(struct given_option *given, struct buf *expected)
{
    const struct option_spec *spec = given->spec;
    struct slice text = slice_from(given->text);
    switch (spec->type) {
    case VALUE_TEXT: return true;
    case VALUE_CHOICE:
        for (struct slice rest = slice_from(spec->argument); rest.len > 0;) {
            struct slice choice = slice_cut(&rest, '|');
            if (slice_equal(choice, text)) return true;
            add_choice(expected, choice, rest.len == 0);
        }
        return false;
    case VALUE_NUMBER:
        buf_printf(expected, "%" PRIu64 " to %" PRIu64, spec->least, spec->most);
        if (!slice_to_u64(text, &given->number)) return false;
        break;
    case VALUE_TIME:
        buf_printf(expected, "%" PRIu64 "s to %" PRIu64 "m", spec->least / 1000,
                   spec->most / 60000);
        if (!duration_read(&given->number, text, spec->units)) return false;
        break;
    }
    return given->number >= spec->least && given->number <= spec->most;
}

static int check_value(const struct args *args, struct given_option *given)
{
    const struct option_spec *spec = given->spec;
    LOCAL_BUF(allowed, CHOICES_MAX);
    if (is_valid(given, &allowed)) return 0;
    buf_add_char(&allowed, '\0');
    const char *expected = spec->expected == NULL ? allowed.at : spec->expected;
    if (spec->letter != 0)
        return args_error(args, "-%c '%s': must be %s", spec->letter, given->text, expected);
    return args_error(args, "--%s '%s': must be %s", spec->name, given->text, expected);
}

int args_parse(struct args *args)
{
    const struct cli_command *command = args->command;
    struct options line = {.argc = args->argc, .argv = args->argv};
    args->words = mem_new_array((size_t)args->argc + ARGS_WORDS_PADDING, sizeof *args->words);
    args->options = mem_new_array((size_t)args->argc, sizeof *args->options);
    for (;;) {
        struct errmsg errmsg;
        const char *value;
        int place = options_next(&line, command->options, command->options_count, &value, &errmsg);
        if (place == OPTIONS_END) break;
        if (place == OPTIONS_BAD) return args_error(args, "%s", errmsg.text);
        if (place != OPTIONS_WORD) {
            args->options[args->options_count++] = (struct given_option){
                .spec = &command->options[place], .text = value == NULL ? "" : value};
        } else if (args->words_count < command->words_max) {
            args->words[args->words_count++] = value;
        } else {
            return args_error(args, "unexpected argument '%s'%s", value,
                              command->takes_text ? ": put the text in quotes" : "");
        }
    }
    for (size_t i = 0; i < args->options_count; i++) {
        struct given_option *given = &args->options[i];
        bool counts = given == find_last(args, given->spec->name);
        if (counts && check_value(args, given) != 0) return CLI_USAGE;
    }
    if (args->words_count > 0 || command->without_words == NULL) return 0;
    return args_error(args, "%s", command->without_words);
}

void args_close(struct args *args)
{
    mem_free(args->words);
    mem_free(args->options);
}

/* ---- verbs ---- */

int args_check_verb(const struct args *args, const char *arguments)
{
    size_t count = 1;
    for (struct slice rest = slice_from(arguments); rest.len > 0; slice_cut(&rest, ' '))
        count++;
    if (args->words_count > count)
        return args_error(args, "unexpected argument '%s'", args->words[count]);
    if (args->words_count < count)
        return args_error(args, "'%s' needs %s", args->words[0], arguments);
    return 0;
}

int args_run_verb(const struct args *args, const struct verb *verbs)
{
    LOCAL_BUF(names, CHOICES_MAX);
    for (const struct verb *verb = verbs; verb->name != NULL; verb++) {
        if (strcmp(verb->name, args->words[0]) == 0)
            return args_check_verb(args, verb->arguments) != 0 ? CLI_USAGE : verb->run(args);
        add_choice(&names, slice_from(verb->name), verb[1].name == NULL);
    }
    return args_error(args, "'%s': must be %.*s", args->words[0], (int)names.len, names.at);
}
