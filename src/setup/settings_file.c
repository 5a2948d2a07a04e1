/* Reads and writes livetea.conf for `livetea setup`.
 *
 * Setup replaces only the package's sample, and a file of its own that nobody has edited. It knows
 * its own file by a checksum in the first line.
 */
#include <inttypes.h>

#include "base/file.h"
#include "config/settings.h"
#include "setup/setup.h"

enum { FIRST_LINE_SIZE = 80 };

static void write_first_line(char out[FIRST_LINE_SIZE], struct slice rest)
{
    snprintf(out, FIRST_LINE_SIZE, "# Written by `livetea setup`, checksum %016" PRIx64 ".",
             hash_fnv1a(rest));
}

bool settings_file_read(struct setup *setup)
{
    char first_line[FIRST_LINE_SIZE];
    LOCAL_BUF(text, SETUP_FILE_MAX);
    LOCAL_BUF(errors, SETUP_FILE_MAX);
    int rv = file_load(CONFIG_DEFAULT_FILE, &text, NULL);
    bool is_new = rv == ERR_NOT_FOUND ||
                  (rv == 0 && slice_equal(buf_slice(&text), setup_built_in("livetea.conf")));
    struct slice rest = buf_slice(&text), first = slice_cut(&rest, '\n');
    write_first_line(first_line, rest);
    setup->is_operators = !is_new && !slice_is(first, first_line);
    bool is_read = config_read(&setup->config, is_new ? NULL : CONFIG_DEFAULT_FILE, &errors) == 0;
    if (!is_read) setup_fail(setup, "%.*s", (int)errors.len - 1, errors.at);
    return is_read;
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
    if (!slice_is(buf_slice(&old), value))
        buf_printf(&setup->missing, "\n    [%s] %s = %s", setting->section, setting->key, value);
    setup->config.origins[place].source = value[0] == '\0' ? CONFIG_DEFAULT : CONFIG_FILE;
    const char *problem = setting_set(&setup->config, setting, slice_from(value));
    return problem == NULL || setup_fail(setup, "%s cannot be '%s': %s.", name, value, problem);
}

static void add_setting(struct buf *out, const struct config *config, const struct setting *setting)
{
    LOCAL_BUF(value, SETUP_FILE_MAX);
    setting_show(&value, config, setting);
    struct slice text = buf_slice(&value);
    bool needs_quotes = slice_find(text, ';') < text.len || slice_find(text, '#') < text.len ||
                        (text.len > 0 && setting_is_quote(text.at[0]));
    const char *quote = slice_find(text, '"') < text.len ? "'" : "\"";
    if (!needs_quotes) quote = "";
    buf_printf(out, "%s = %s%.*s%s\n", setting->key, quote, (int)text.len,
               text.len == 0 ? "" : text.at, quote);
}

bool settings_file_write(struct setup *setup)
{
    char first_line[FIRST_LINE_SIZE];
    const char *section = "";
    if (setup->is_operators) {
        return setup->missing.len == 0 ||
               setup_fail(setup,
                          "%s is your own file, so setup does not change it. Set these values "
                          "there, restart the node if it runs, and run setup again:%.*s",
                          CONFIG_DEFAULT_FILE, (int)setup->missing.len, setup->missing.at);
    }
    LOCAL_BUF(rest, SETUP_FILE_MAX);
    LOCAL_BUF(text, SETUP_FILE_MAX);
    buf_add(&rest, slice_of("# You may edit this file. Setup then never changes it again.\n"
                            "# `man livetea.conf` explains every setting. Then: systemctl restart "
                            "livetea\n"));
    for (size_t i = 0; i < settings_count; i++) {
        if (setup->config.origins[i].source == CONFIG_DEFAULT) continue;
        if (strcmp(section, settings[i].section) != 0)
            buf_printf(&rest, "\n[%s]\n", settings[i].section);
        section = settings[i].section;
        add_setting(&rest, &setup->config, &settings[i]);
    }
    write_first_line(first_line, buf_slice(&rest));
    buf_printf(&text, "%s\n", first_line);
    buf_add(&text, buf_slice(&rest));
    return setup_put(setup, CONFIG_DEFAULT_FILE, buf_slice(&text), READ_BY_ALL);
}
