/* Reads and writes livetea.conf for `livetea setup`.
 *
 * Setup begins the file in place of the package's sample, and knows it by its first line. Later it
 * changes only the lines of the settings that a run changes, so the operator's lines stay. The
 * values are not in a second file, because an earlier release must start after a downgrade. The
 * checksum in the first line is right as long as nobody else has edited the file.
 */
#include <ctype.h>
#include <inttypes.h>

#include "base/saved_text.h"
#include "base/text.h"
#include "config/settings.h"
#include "setup/setup.h"

#define FIRST_WORDS "# Written by `livetea setup`"

enum { FIRST_LINE_SIZE = 80 };

static void write_first_line(char out[FIRST_LINE_SIZE], struct slice rest)
{
    snprintf(out, FIRST_LINE_SIZE, FIRST_WORDS ", checksum %016" PRIx64 ".", hash_fnv1a(rest));
}

bool settings_file_read(struct setup *setup)
{
    LOCAL_BUF(errors, SETUP_FILE_MAX);
    int rv = saved_text_load(&setup->file, CONFIG_DEFAULT_FILE, NULL, NULL);
    struct slice text = buf_slice(&setup->file);
    bool is_sample = slice_equal(text, setup_built_in("livetea.conf"));
    bool is_new = rv == ERR_NOT_FOUND || (rv == 0 && is_sample);
    setup->is_operators = !is_new && !slice_starts(text, slice_of(FIRST_WORDS));
    if (is_new) buf_reset(&setup->file);
    bool is_read = config_read(&setup->config, is_new ? NULL : CONFIG_DEFAULT_FILE, &errors) == 0;
    if (!is_read) setup_fail(setup, "%.*s", (int)errors.len - 1, errors.at);
    return is_read;
}

bool setup_is_name(struct slice name)
{
    bool is_valid = name.len > 0 && name.len <= URL_MAX - strlen("https://") &&
                    text_is_alnum(name.at[0]) && isalpha((unsigned char)name.at[name.len - 1]);
    for (size_t i = 0; is_valid && i < name.len; i++) {
        char c = name.at[i];
        is_valid = (text_is_alnum(c) && !isupper((unsigned char)c)) || c == '-' || c == '.';
    }
    return is_valid;
}

const char *setup_name(const struct setup *setup)
{
    return setup->config.http.public_url + strlen("https://");
}

const char *setup_machine_name(char out[MACHINE_HOST_SIZE], const struct setup *setup)
{
    const char *node = setup->config.node.name;
    char host[NODE_NAME_MAX + 1];
    if (node[0] == '\0' && config_host_name(host)) node = host; /* before the settings are loaded */
    snprintf(out, MACHINE_HOST_SIZE, "%s.%s", node, setup_name(setup));
    return out;
}

bool settings_file_want(struct setup *setup, const char *name, const char *value)
{
    int place = settings_named(slice_from(name));
    const struct setting *setting = &settings[place];
    LOCAL_BUF(old, SETUP_FILE_MAX);
    setting_show(&old, &setup->config, setting);
    bool differs = !slice_is(buf_slice(&old), value);
    if (differs) {
        buf_printf(&setup->missing, "\n[%s]\n%s = ", setting->section, setting->key);
        setting_add_quoted(&setup->missing, slice_from(value));
    }
    if (differs || setup->config.origins[place].line == 0) setup->wanted[place].is_changed = true;
    setup->config.origins[place].source = value[0] == '\0' ? CONFIG_DEFAULT : CONFIG_FILE;
    const char *problem = setting_set(&setup->config, setting, slice_from(value));
    return problem == NULL || setup_fail(setup, "%s cannot be '%s': %s.", name, value, problem);
}

void settings_file_note(struct setup *setup, const char *name, const char *note)
{
    setup->wanted[settings_named(slice_from(name))].note = note;
}

static void add_setting(struct buf *out, const struct setup *setup, size_t place)
{
    const struct setting *setting = &settings[place];
    if (setup->config.origins[place].source == CONFIG_DEFAULT) return;
    if (setup->wanted[place].note != NULL) buf_printf(out, "%s\n", setup->wanted[place].note);
    LOCAL_BUF(value, SETUP_FILE_MAX);
    setting_show(&value, &setup->config, setting);
    buf_printf(out, "%s = ", setting->key);
    setting_add_quoted(out, buf_slice(&value));
    buf_add_char(out, '\n');
}

/* Returns the setting that begins in this line and has changed, or settings_count. */
static size_t changed_in(const struct setup *setup, int line)
{
    size_t i = 0;
    while (i < settings_count &&
           !(setup->wanted[i].is_changed && setup->config.origins[i].line == line))
        i++;
    return i;
}

/* Copies the lines after the first, with the changed settings replaced. */
static void add_old_lines(struct buf *out, const struct setup *setup, struct slice lines)
{
    bool is_replaced = false;
    for (int number = 2; lines.len > 0; number++) {
        struct slice line = slice_cut(&lines, '\n'), words = slice_trim(line);
        size_t place = changed_in(setup, number);
        bool is_note = slice_is(words, NOTE_COPIED) || slice_is(words, NOTE_ELSEWHERE);
        if (is_note && changed_in(setup, number + 1) < settings_count) continue;
        if (words.len > 0 && words.at[0] != '#' && words.at[0] != ';') {
            if (is_replaced && words.at != line.at) continue; /* the rest of a list */
            is_replaced = place < settings_count;
        }
        if (place == settings_count) {
            buf_add(out, line);
            buf_add_char(out, '\n');
            continue;
        }
        if (slice_starts(words, slice_of("["))) buf_printf(out, "[%s]\n", settings[place].section);
        add_setting(out, setup, place);
    }
}

static void add_new_settings(struct buf *out, const struct setup *setup)
{
    const char *section = "";
    for (size_t i = 0; i < settings_count; i++) {
        struct config_origin origin = setup->config.origins[i];
        if (!setup->wanted[i].is_changed || origin.line != 0 || origin.source == CONFIG_DEFAULT)
            continue;
        if (strcmp(section, settings[i].section) != 0)
            buf_printf(out, "\n[%s]\n", settings[i].section);
        section = settings[i].section;
        add_setting(out, setup, i);
    }
}

bool settings_file_write(struct setup *setup)
{
    char first_line[FIRST_LINE_SIZE];
    if (setup->is_operators) {
        return setup->missing.len == 0 ||
               setup_fail(setup,
                          "%s is your own file, so setup does not change it. Set these values "
                          "there, restart the node if it runs, and run setup again:%.*s",
                          CONFIG_DEFAULT_FILE, (int)setup->missing.len, setup->missing.at);
    }
    LOCAL_BUF(rest, SETUP_FILE_MAX);
    LOCAL_BUF(text, SETUP_FILE_MAX);
    struct slice lines = buf_slice(&setup->file), first = slice_cut(&lines, '\n');
    write_first_line(first_line, lines);
    bool is_edited = first.len > 0 && !slice_is(first, first_line);
    if (first.len == 0)
        buf_add(&rest, slice_of("# You may edit this file. Setup keeps your lines.\n"
                                "# `man livetea.conf` explains every setting. Then: systemctl "
                                "restart livetea\n"));
    add_old_lines(&rest, setup, lines);
    add_new_settings(&rest, setup);
    write_first_line(first_line, buf_slice(&rest));
    buf_add(&text, is_edited ? first : slice_from(first_line));
    buf_add_char(&text, '\n');
    buf_add(&text, buf_slice(&rest));
    return setup_put(setup, CONFIG_DEFAULT_FILE, buf_slice(&text), READ_BY_ALL);
}

bool settings_file_drop_shared(struct setup *setup)
{
    bool is_shared[CONFIG_SETTINGS_MAX] = {false};
    char name[SETTING_NAME_MAX];
    for (size_t i = 0; i < settings_count; i++)
        is_shared[i] = setup->config.origins[i].source == CONFIG_SHARED;
    buf_reset(&setup->file);
    memset(setup->wanted, 0, sizeof setup->wanted);
    if (!settings_file_read(setup)) return false;
    if (setup->is_operators) return true;
    for (size_t i = 0; i < settings_count; i++) {
        if (is_shared[i] && setup->config.origins[i].is_copy)
            (void)settings_file_want(setup, setting_name(&settings[i], name), "");
    }
    return settings_file_write(setup);
}
