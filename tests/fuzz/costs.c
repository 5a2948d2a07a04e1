/* No input may cost a parser over 20 times as many instructions per byte as plain text does.
 *
 *   costs [PARSER]
 *
 * Inputs have the largest size that the parser accepts. Hostile ones consist of two pieces from the
 * parser's dictionary, in every shape and wrapper. Plain ones repeat an ordinary sentence, and the
 * costliest of them is the measure.
 *
 * callgrind counts the instructions, including those in libraries. It is too slow for thousands of
 * inputs, so all run without it first, and it counts the SUSPECTS that took the most processor time
 * per byte. Only counts can fail the test. A warm-up before each count leaves out work that a
 * process does only once.
 */
#include "costs.h"

#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"

enum {
    FACTOR_MAX = 20,
    SUSPECTS = 4,
    PLAIN_MAX = 8,
    INPUT_MAX = 1024 * 1024,
    WARM_UP_MAX = 16 * 1024,        /* bytes of an input that are parsed before it is counted */
    HOPELESS_NS = 100 * 1000 * 1000 /* such an input ends the search; only it is counted */
};

/* ---- inputs ---- */

enum shape { ALTERNATE, HALVES, ONE_FIRST, ONE_LAST, SHAPES };

static const char *const shape_names[SHAPES] = {"ababab", "aaabbb", "abbbbb", "aaaaab"};

struct recipe {
    const char *a, *b;
    enum shape shape;
    const struct wrapper *wrapper;
};

static size_t count_of(const char *const *texts)
{
    size_t count = 0;
    while (texts[count] != NULL)
        count++;
    return count;
}

/* Inputs have numbers: first the plain ones, then the hostile ones. False after the last. */
static bool find_recipe(struct recipe *recipe, const struct parser *parser, size_t number)
{
    size_t plains = count_of(parser->plain), pieces = count_of(parser->pieces);
    if (number < plains) {
        const char *text = parser->plain[number];
        *recipe = (struct recipe){text, text, ALTERNATE, parser->wrappers};
        return true;
    }
    if (pieces == 0) return false;
    number -= plains;
    *recipe = (struct recipe){.a = parser->pieces[number % pieces],
                              .b = parser->pieces[number / pieces % pieces],
                              .shape = (enum shape)(number / pieces / pieces % SHAPES),
                              .wrapper = &parser->wrappers[number / pieces / pieces / SHAPES]};
    return recipe->wrapper->head != NULL;
}

static size_t size_of(const struct parser *parser, const char *text)
{
    return parser->limits_points ? text_code_points(slice_from(text)) : strlen(text);
}

/* Adds a piece. Its \1 characters become letters that spell the length of the input so far. */
static void add_piece(struct buf *input, const char *piece)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    size_t start = input->len, number = start;
    buf_add(input, slice_from(piece));
    for (char *at = input->at + start; at < input->at + input->len; at++) {
        if (*at != '\1') continue;
        *at = letters[number % (sizeof letters - 1)];
        number /= sizeof letters - 1;
    }
}

static void make_input(struct buf *input, const struct parser *parser, const struct recipe *recipe)
{
    size_t a = size_of(parser, recipe->a), b = size_of(parser, recipe->b);
    size_t room = parser->limit - size_of(parser, recipe->wrapper->head) -
                  size_of(parser, recipe->wrapper->tail);
    size_t rounds = 1, as = 1, bs = 1;
    if (recipe->shape == ALTERNATE) rounds = room / (a + b);
    if (recipe->shape == HALVES) as = room / 2 / a;
    if (recipe->shape == ONE_LAST)
        as = (room - b) / a;
    else if (recipe->shape != ALTERNATE)
        bs = (room - as * a) / b;

    buf_reset(input);
    buf_add(input, slice_from(recipe->wrapper->head));
    for (size_t round = 0; round < rounds; round++)
        for (size_t i = 0; i < as + bs; i++)
            add_piece(input, i < as ? recipe->a : recipe->b);
    buf_add(input, slice_from(recipe->wrapper->tail));
}

static void print_text(const char *label, const char *text)
{
    enum { SHOWN = 24 }; /* code points */
    struct slice rest = slice_from(text);
    printf(" %s\"", label);
    for (int i = 0; i < SHOWN && rest.len > 0; i++) {
        uint32_t point = text_next(&rest);
        printf(point >= ' ' && point < 0x7f ? "%c" : "\\u{%x}", point);
    }
    printf(rest.len > 0 ? "...\"" : "\"");
}

static void print_recipe(const struct recipe *recipe)
{
    print_text("", recipe->wrapper->head);
    printf(" %s", shape_names[recipe->shape]);
    print_text("a=", recipe->a);
    print_text("b=", recipe->b);
    printf("\n");
}

/* ---- finding suspects ---- */

static uint64_t processor_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static uint64_t time_ns(const struct parser *parser, struct slice input)
{
    uint64_t start = processor_ns();
    parser->parse(input);
    return processor_ns() - start;
}

/* Fills `numbers` with the slowest hostile inputs. Returns how many those are. */
static size_t find_suspects(size_t numbers[SUSPECTS], const struct parser *parser,
                            struct buf *input)
{
    double slowness[SUSPECTS] = {0};
    struct recipe recipe;
    for (size_t number = count_of(parser->plain); find_recipe(&recipe, parser, number); number++) {
        size_t least = 0;
        if (recipe.a == recipe.b && recipe.shape != ALTERNATE) continue; /* the same input again */
        for (size_t i = 1; i < SUSPECTS; i++)
            if (slowness[i] < slowness[least]) least = i;
        make_input(input, parser, &recipe);
        uint64_t ns = time_ns(parser, buf_slice(input));
        if ((double)ns / (double)input->len < slowness[least]) continue;
        uint64_t again_ns = time_ns(parser, buf_slice(input)); /* the first may have been noise */
        if (again_ns < ns) ns = again_ns;
        if (ns > HOPELESS_NS) {
            numbers[0] = number;
            return 1;
        }
        if ((double)ns / (double)input->len < slowness[least]) continue;
        slowness[least] = (double)ns / (double)input->len;
        numbers[least] = number;
    }
    return SUSPECTS;
}

/* ---- counting ---- */

static _Noreturn void give_up(const char *reason)
{
    fprintf(stderr, "costs: %s\n", reason);
    exit(2);
}

/* callgrind counts inside this function, and writes a file after each call. */
static void parse_counted(const struct parser *parser, struct slice input)
{
    parser->parse(input);
    __asm__ volatile(""); /* prevents a tail call */
}

/* Runs under callgrind. `numbers` are those of inputs, with commas between them. */
static void parse_inputs(const struct parser *parser, struct slice numbers, struct buf *input)
{
    void (*volatile counted)(const struct parser *, struct slice) = parse_counted; /* not inlined */
    struct recipe recipe;
    uint64_t number;
    while (slice_to_u64(slice_cut(&numbers, ','), &number) &&
           find_recipe(&recipe, parser, number)) {
        make_input(input, parser, &recipe);
        parser->parse(slice_first(buf_slice(input), WARM_UP_MAX));
        counted(parser, buf_slice(input));
    }
}

/* Reads the count in one of callgrind's files, and removes the file. */
static double take_count(const char *dir, size_t call)
{
    char path[64], line[4096];
    double count = 0;
    snprintf(path, sizeof path, "%s/out.%zu", dir, call);
    FILE *file = fopen(path, "r");
    if (file == NULL) give_up("callgrind wrote no count");
    while (fgets(line, sizeof line, file) != NULL)
        if (strncmp(line, "totals:", 7) == 0) count = strtod(line + 7, NULL);
    fclose(file);
    unlink(path);
    if (count <= 0) give_up("callgrind counted nothing");
    return count;
}

static void count_instructions(double *counts, const char *self, const struct parser *parser,
                               const size_t *numbers, size_t count)
{
    char dir[] = "/tmp/livetea-costs-XXXXXX", out[64], option[96], list[256];
    size_t len = 0;
    if (mkdtemp(dir) == NULL) give_up("cannot create a directory in /tmp");
    snprintf(out, sizeof out, "%s/out", dir);
    snprintf(option, sizeof option, "--callgrind-out-file=%s", out);
    for (size_t i = 0; i < count; i++)
        len += (size_t)snprintf(list + len, sizeof list - len, "%zu,", numbers[i]);
    const char *words[] = {"valgrind",
                           "-q",
                           "--tool=callgrind",
                           "--toggle-collect=parse_counted",
                           "--dump-after=parse_counted",
                           option,
                           self,
                           parser->name,
                           list,
                           NULL};
    pid_t child;
    int status;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): posix_spawnp does not change the words */
    if (posix_spawnp(&child, words[0], NULL, NULL, (char **)(uintptr_t)words, environ) != 0)
        give_up("cannot start valgrind; scripts/setup installs it");
    if (waitpid(child, &status, 0) != child || status != 0) give_up("valgrind failed");
    for (size_t i = 0; i < count; i++)
        counts[i] = take_count(dir, i + 1);
    unlink(out);
    rmdir(dir);
}

static bool check(const char *self, const struct parser *parser, struct buf *input)
{
    size_t numbers[PLAIN_MAX + SUSPECTS] = {0}, plains = count_of(parser->plain);
    double counts[PLAIN_MAX + SUSPECTS], plain = 0, worst = 0;
    struct recipe recipe, worst_recipe = {0};
    if (plains > PLAIN_MAX) give_up("a parser has too many plain texts");
    for (size_t i = 0; i < plains; i++)
        numbers[i] = i;
    size_t count = plains + find_suspects(numbers + plains, parser, input);
    count_instructions(counts, self, parser, numbers, count);

    printf("%s: instructions per byte: plain", parser->name);
    for (size_t i = 0; i < count && find_recipe(&recipe, parser, numbers[i]); i++) {
        make_input(input, parser, &recipe);
        double per_byte = counts[i] / (double)input->len;
        if (i < plains) {
            printf(" %.0f", per_byte);
            if (per_byte > plain) plain = per_byte;
        } else if (per_byte > worst) {
            worst = per_byte;
            worst_recipe = recipe;
        }
    }
    if (worst_recipe.wrapper == NULL) give_up("a parser has no hostile inputs");
    bool is_good = worst <= FACTOR_MAX * plain;
    printf(", hostile %.0f\n  %s %.1f times:", worst, is_good ? "ok" : "FAILED", worst / plain);
    print_recipe(&worst_recipe);
    fflush(stdout);
    return is_good;
}

int main(int argc, char **argv)
{
    struct buf input;
    bool is_known = false, is_good = true;
    buf_init(&input, INPUT_MAX);
    for (const struct parser *parser = parsers; parser->name != NULL; parser++) {
        if (argc > 1 && strcmp(argv[1], parser->name) != 0) continue;
        is_known = true;
        if (argc > 2)
            parse_inputs(parser, slice_from(argv[2]), &input);
        else if (!check(argv[0], parser, &input))
            is_good = false;
    }
    buf_close(&input);
    if (!is_known) give_up("unknown parser");
    return is_good ? 0 : 1;
}
