/* Reads the configuration file.
 *
 * inih parses it. It reports keys without line numbers, so our reader counts lines. inih 55 reads
 * lines into 200 bytes. So the reader passes longer ones in pieces, cut after a comma or before a
 * blank, like a list that continues on an indented line.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include <ini.h>

#include "base/crypto.h"
#include "base/encoding.h"
#include "base/file.h"
#include "base/mem.h"
#include "base/options.h"
#include "base/text.h"
#include "config/load.h"

/* Replaces ';' between quotes while inih parses the text. Text files do not contain this byte. */
enum { HIDDEN_SEMICOLON = '\x01' };
enum { QUOTED_MAX = 80 }; /* bytes in a warning */

/* Removes all quotes of a list, since its parts may have their own. No valid part contains one. */
static void blank_quotes(char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (setting_is_quote(text[i])) text[i] = ' ';
    }
}

static void restore_semicolons(struct buf *text)
{
    for (size_t i = 0; i < text->len; i++) {
        if (text->at[i] == HIDDEN_SEMICOLON) text->at[i] = ';';
    }
}

static size_t count_of(struct slice text, char wanted)
{
    size_t count = 0;
    for (size_t i = 0; i < text.len; i++)
        count += text.at[i] == wanted;
    return count;
}

static void warn_of_ignored(struct load *load, int line, struct slice text, const char *advice)
{
    LOCAL_BUF(warning, 2 * (size_t)CONFIG_FILE_PATH_MAX);
    struct slice shown = text_beginning(text, QUOTED_MAX);
    buf_printf(&warning, "%s:%d: '%.*s%s' is ignored%s", load->config->file, line, (int)shown.len,
               shown.at, shown.len < text.len ? "..." : "", advice);
    restore_semicolons(&warning);
    load_warn(load, buf_slice(&warning));
}

/* In a command or a title, the writer may have meant " ;" as a part of the value. */
static void check_comment(struct load *load)
{
    struct slice value = buf_slice(&load->value), line = load->written;
    if (count_of(line, ';') <= count_of(value, ';') || setting_unquote(&value)) return;
    size_t blank = slice_search(line, slice_of(" ;")), tab = slice_search(line, slice_of("\t;"));
    warn_of_ignored(load, load->value_line, slice_trim(slice_skip(line, blank < tab ? blank : tab)),
                    " as a comment. To keep it, write 'a; b' without a blank before ';'. "
                    "Put a comment on its own line");
}

static void finish_value(struct load *load)
{
    struct buf *value = &load->value;
    if (load->last >= 0 && settings[load->last].is_prose) check_comment(load);
    restore_semicolons(value);
    if (load->last >= 0 && settings[load->last].is_list) blank_quotes(value->at, value->len);
    if (load->last >= 0)
        load_set_written(load, load->last, buf_slice(value),
                         (struct config_origin){CONFIG_FILE, load->value_line, load->is_copy});
    load->last = -1;
    buf_reset(value);
}

static bool is_known_section(const char *section)
{
    for (size_t i = 0; i < settings_count; i++) {
        if (strcmp(settings[i].section, section) == 0) return true;
    }
    return false;
}

static void report_section(struct load *load, const char *section)
{
    for (size_t i = 0; i < load->unknown_count; i++) {
        if (strcmp(load->unknown[i], section) == 0) return;
    }
    if (load->unknown_count < SECTIONS_MAX)
        snprintf(load->unknown[load->unknown_count++], SETTING_NAME_MAX, "%s", section);

    const char *known[CONFIG_SETTINGS_MAX];
    for (size_t i = 0; i < settings_count; i++)
        known[i] = settings[i].section;
    const char *nearest = options_nearest(section, known, settings_count);
    buf_printf(load->errors, "%s:%d: ", load->config->file, load->line);
    if (section[0] == '\0') {
        buf_add(load->errors, slice_of("a key before the first [section]"));
    } else {
        buf_printf(load->errors, "unknown section [%s]", section);
    }
    if (nearest != NULL && section[0] != '\0')
        buf_printf(load->errors, ". Did you mean [%s]?", nearest);
    buf_add_char(load->errors, '\n');
}

static void report_key(struct load *load, const char *section, const char *key)
{
    const char *known[CONFIG_SETTINGS_MAX] = {NULL}, *elsewhere = NULL;
    size_t known_count = 0;
    for (size_t i = 0; i < settings_count; i++) {
        if (strcmp(settings[i].section, section) == 0) known[known_count++] = settings[i].key;
        if (strcmp(settings[i].key, key) == 0) elsewhere = settings[i].section;
    }
    const char *nearest = options_nearest(key, known, known_count);
    buf_printf(load->errors, "%s:%d: [%s] unknown key '%s'", load->config->file, load->line,
               section, key);
    if (nearest != NULL) {
        buf_printf(load->errors, ". Did you mean '%s'?", nearest);
    } else if (elsewhere != NULL) {
        buf_printf(load->errors, ". It belongs to [%s]", elsewhere);
    }
    buf_add_char(load->errors, '\n');
}

static int on_key(void *user, const char *section, const char *key, const char *value)
{
    struct load *load = user;
    load->has_key = true;
    if (load->is_more) {
        if (load->last < 0) return 1; /* continues a key that was already reported */
        if (!settings[load->last].is_list && !load->is_rest) {
            buf_printf(load->errors,
                       "%s:%d: an indented line continues [%s] %s, which is not a "
                       "list\n",
                       load->config->file, load->line, section, key);
            return 1;
        }
        buf_add_char(&load->value, ' ');
        buf_add(&load->value, slice_from(value));
        return 1;
    }

    finish_value(load);
    int place = settings_find(slice_from(section), slice_from(key));
    if (place < 0 && !is_known_section(section)) {
        report_section(load, section);
    } else if (place < 0) {
        report_key(load, section, key);
    } else if (load->config->origins[place].source == CONFIG_FILE) {
        buf_printf(load->errors, "%s:%d: [%s] %s is already set in line %d\n", load->config->file,
                   load->line, section, key, load->config->origins[place].line);
    } else {
        load->last = place;
        load->value_line = load->line;
        load->written = load->whole_line;
        load->is_copy = load->is_from_setup || load->copied_line == load->line;
        buf_add(&load->value, slice_from(value));
    }
    return 1;
}

/* Is the line blank or a comment? */
static bool is_blank_or_comment(struct slice line)
{
    struct slice text = slice_trim(line);
    return text.len == 0 || text.at[0] == '#' || text.at[0] == ';';
}

/* Is this a line that inih would skip and only count as an error? */
static bool is_skipped(struct slice line)
{
    struct slice text = slice_trim(line);
    if (is_blank_or_comment(line)) return false;
    if (text.at[0] == '[') return slice_find(text, ']') == text.len;
    return slice_find(text, '=') == text.len && slice_find(text, ':') == text.len;
}

/* Where to cut a line of more than `max` bytes: after a comma or before a blank. 0 = nowhere. */
static size_t place_to_cut(struct slice line, size_t max)
{
    for (size_t i = max; i > max / 2; i--) {
        if (line.at[i - 1] == ',' || line.at[i] == ' ') return i;
    }
    return 0;
}

/* Starts a new line and finds out what inih will take it for. */
static void begin_line(struct load *load, struct slice line)
{
    struct slice text = slice_trim(line);
    bool is_indented = text.at != line.at;
    load->line++;
    load->whole_line = line;
    if (slice_is(text, "# Copied from the cluster. A shared setting overrides it."))
        load->copied_line = load->line + 1;
    load->is_more = is_indented && !is_blank_or_comment(line) && load->has_key;
    if (load->is_more) return;
    if (is_skipped(line)) {
        buf_printf(load->errors, "%s:%d: expected [section] or key = value\n", load->config->file,
                   load->line);
    }
    if (text.len > 0 && text.at[0] == '[') load->has_key = false;
}

/* inih would ignore text after "[section]". Cuts it off, and returns it. */
static struct slice cut_after_section(struct slice *line)
{
    struct slice rest = slice_trim(slice_skip(*line, slice_find(*line, ']') + 1));
    if (!slice_starts(slice_trim(*line), slice_of("[")) || is_blank_or_comment(rest))
        return slice_of("");
    line->len = slice_find(*line, ']') + 1;
    return rest;
}

/* Counts a text after "[section]". Returns false if it is ignored. */
static bool take_tail(struct load *load, struct slice tail)
{
    unsigned place = load->tails++;
    if (place >= TAILS_MAX || (load->ignored_tails >> place & 1) == 0) return true;
    warn_of_ignored(load, load->line, tail,
                    ". Put a setting on its own line, or ';' before a comment");
    return false;
}

/* Like fgets: returns the next line, or the next piece of a long one, with a newline. */
static char *read_line(char *out, int size, void *user)
{
    struct load *load = user;
    if (*load->text == '\0') return NULL;
    size_t max = (size_t)size - 3; /* a blank before it, the newline, NUL */
    struct slice line = slice_make(load->text, strcspn(load->text, "\n"));
    const char *next = line.at + line.len + (line.at[line.len] == '\n' ? 1 : 0);
    if (line.len > 0 && line.at[line.len - 1] == '\r') line.len--;

    load->is_rest = load->in_middle;
    if (load->is_rest) {
        load->is_more = load->has_key;
    } else {
        begin_line(load, line);
    }

    struct slice rest = load->is_more ? slice_of("") : cut_after_section(&line);
    if (rest.len > 0 && take_tail(load, rest)) {
        next = rest.at; /* as if it were a line of its own, with the same number */
        load->line--;
    }

    size_t taken = line.len;
    load->in_middle = false;
    if (line.len > max) {
        taken = place_to_cut(line, max);
        bool is_comment = !load->is_more && is_blank_or_comment(line);
        if (is_comment) taken = 0;
        if (taken == 0 && !is_comment) {
            buf_printf(load->errors, "%s:%d: this line is too long\n", load->config->file,
                       load->line);
        }
        load->in_middle = taken > 0 && !is_comment;
    }
    int len =
        snprintf(out, (size_t)size, "%s%.*s\n", load->is_rest ? " " : "", (int)taken, line.at);
    assert(len > 0 && len < size);
    load->text = load->in_middle ? line.at + taken : next;
    return out;
}

/* Replaces each ';' between quotes, because inih would take it for the start of a comment. */
static void hide_semicolons(char *text)
{
    for (char *end = text; *end != '\0'; text = end + 1) {
        end = text + strcspn(text, "\n");
        char *value = text + strcspn(text, "=:\n");
        if (value < end) value += 1 + strspn(value + 1, " \t");
        char *close = setting_is_quote(*value) ? strchr(value + 1, *value) : NULL;
        for (; close != NULL && close < end && value < close; value++) {
            if (*value == ';') *value = HIDDEN_SEMICOLON;
        }
    }
}

/* Rejects text with control characters, since error messages quote it, perhaps on a terminal.
 * Returns 0 or ERR_CONFIG. */
static int check_text(const char *path, struct slice text, struct errmsg *errmsg)
{
    const char *encoding = encoding_foreign(text);
    int line = 1;
    if (encoding != NULL)
        return errmsg_fail(errmsg, ERR_CONFIG, "%s: it is %s text; save it as UTF-8", path,
                           encoding);
    for (size_t i = 0; i < text.len; i++) {
        unsigned char byte = (unsigned char)text.at[i];
        bool is_end = byte == '\r' && i + 1 < text.len && text.at[i + 1] == '\n';
        if (byte == '\n') line++;
        if ((byte >= ' ' && byte != 0x7f) || byte == '\t' || byte == '\n' || is_end) continue;
        return errmsg_fail(errmsg, ERR_CONFIG,
                           "%s:%d: not a text file: it contains the control character 0x%02x", path,
                           line, byte);
    }
    return 0;
}

/* Does the first line have the checksum of the rest, as `livetea setup` writes it? */
static bool is_from_setup(struct slice text)
{
    char wanted[80];
    struct slice first = slice_cut(&text, '\n');
    snprintf(wanted, sizeof wanted, "# Written by `livetea setup`, checksum %016" PRIx64 ".",
             hash_fnv1a(text));
    return slice_is(first, wanted);
}

static void parse(struct load *load)
{
    load->last = -1;
    buf_init(&load->value, CONFIG_FILE_BYTES_MAX);
    ini_parse_stream(read_line, load, on_key, load); /* its errors are already reported */
    finish_value(load);
    restore_semicolons(load->errors); /* in the names of unknown keys and sections */
    buf_close(&load->value);
}

/* Parses the file without changing `load`. Returns the number of errors. */
static size_t try_parsing(const struct load *load, uint64_t ignored_tails, unsigned *tails)
{
    LOCAL_BUF(errors, CONFIG_FILE_BYTES_MAX);
    LOCAL_BUF(warnings, CONFIG_FILE_BYTES_MAX);
    struct load trial = {.config = mem_copy(load->config, sizeof *load->config),
                         .errors = &errors,
                         .warnings = &warnings,
                         .text = load->text,
                         .ignored_tails = ignored_tails};
    parse(&trial);
    mem_free(trial.config);
    *tails = trial.tails;
    return count_of(buf_slice(&errors), '\n');
}

/* Release 0.3.0 ignored text after "[section]", and 0.4.0 read it as a setting. The files of both
 * must work, so such a text is ignored if reading it causes an error. */
static void choose_tails(struct load *load)
{
    unsigned tails;
    size_t errors = try_parsing(load, load->ignored_tails, &tails);
    for (unsigned i = 0; i < tails && i < TAILS_MAX && errors > 0; i++) {
        uint64_t ignored = load->ignored_tails | UINT64_C(1) << i;
        size_t left = try_parsing(load, ignored, &tails);
        if (left >= errors) continue;
        load->ignored_tails = ignored;
        errors = left;
    }
}

static void parse_file(struct load *load, char *text)
{
    struct slice whole = slice_make(text, strlen(text));
    load->is_from_setup = is_from_setup(whole);
    hide_semicolons(text);
    load->text = text + (whole.len - encoding_skip_mark(whole).len);
    choose_tails(load);
    parse(load);
}

void load_file(struct load *load, const char *path, bool is_wanted)
{
    struct errmsg errmsg;
    if (strlen(path) > CONFIG_FILE_PATH_MAX) {
        buf_printf(load->errors, "%.40s...: the path is too long\n", path);
        return;
    }
    LOCAL_BUF(text, CONFIG_FILE_BYTES_MAX);
    LOCAL_BUF(whole, CONFIG_FILE_BYTES_MAX + 1);
    int rv = file_load(path, &text, &errmsg);
    if (rv == 0) rv = check_text(path, buf_slice(&text), &errmsg);
    if (rv == 0) {
        snprintf(load->config->file, sizeof load->config->file, "%s", path);
        buf_add(&whole, buf_slice(&text));
        buf_add_char(&whole, '\0');
        parse_file(load, whole.at);
    } else if (rv != ERR_NOT_FOUND || is_wanted) {
        buf_printf(load->errors, "%s\n", errmsg.text);
    }
}
