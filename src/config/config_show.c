/* Lists the settings: with their values, as a file, and as options. */
#include <stdio.h>

#include "base/options.h"
#include "config/config.h"
#include "config/settings.h"

static void add_origin(struct buf *out, const struct config *config, size_t place)
{
    const struct config_origin *origin = &config->origins[place];
    char name[SETTING_NAME_MAX];
    switch (origin->source) {
    case CONFIG_FILE: buf_printf(out, "%s:%d", config->file, origin->line); break;
    case CONFIG_ENVIRONMENT:
        setting_variable_name(&settings[place], name);
        buf_add(out, slice_from(name));
        break;
    case CONFIG_OPTION:
        setting_option_name(&settings[place], name);
        buf_printf(out, "--%s", name);
        break;
    case CONFIG_CLUSTER: buf_add(out, slice_of("the cluster, by a join token")); break;
    case CONFIG_SHARED: buf_add(out, slice_of("the cluster, by `livetea config set`")); break;
    case CONFIG_DEFAULT: buf_add(out, slice_of("default")); break;
    }
}

void config_show(struct buf *out, const struct config *config)
{
    enum { COLUMN = 44 };
    for (size_t i = 0; i < settings_count; i++) {
        if (i == 0 || strcmp(settings[i].section, settings[i - 1].section) != 0)
            buf_printf(out, "%s[%s]\n", i == 0 ? "" : "\n", settings[i].section);
        size_t start = out->len;
        buf_printf(out, "%s = ", settings[i].key);
        setting_show(out, config, &settings[i]);
        size_t width = out->len - start;
        buf_printf(out, "%*s; ", width < COLUMN ? (int)(COLUMN - width) : 2, "");
        add_origin(out, config, i);
        buf_add_char(out, '\n');
    }
}

static void add_default(struct buf *out, const char *before, const char *words)
{
    char line[256];
    snprintf(line, sizeof line, "Default: %s.", words);
    options_wrap(out, before, line);
}

void config_default_file(struct buf *out)
{
    buf_add(out, slice_of("# Live Tea: all settings with their defaults. Remove the '#' before a "
                          "key to set it.\n"
                          "# Options (--http-listen) override the environment "
                          "(LIVETEA_HTTP_LISTEN), which overrides this file.\n"
                          "# Times: 250ms 30s 5m 1h. Sizes: 64KiB 1MiB 1GiB. A comment after a "
                          "value starts with a blank and ';'.\n"));
    for (size_t i = 0; i < settings_count; i++) {
        const struct setting *setting = &settings[i];
        if (i == 0 || strcmp(setting->section, settings[i - 1].section) != 0)
            buf_printf(out, "\n[%s]\n", setting->section);
        options_wrap(out, "# ", setting->help);
        if (setting->choices[0] != NULL) {
            buf_add(out, slice_of("# One of:"));
            for (int c = 0; c < SETTING_CHOICES_MAX && setting->choices[c] != NULL; c++)
                buf_printf(out, " %s", setting->choices[c]);
            buf_add_char(out, '\n');
        }
        if (setting->derived != NULL) add_default(out, "# ", setting->derived);
        buf_printf(out, "#%s =%s%s\n", setting->key, setting->fallback == NULL ? "" : " ",
                   setting->fallback == NULL ? "" : setting->fallback);
    }
}

void config_help(struct buf *out)
{
    char name[SETTING_NAME_MAX];
    buf_add(out, slice_of("  -c, --config FILE\n"));
    options_wrap(out, "          ", "The file with the settings.");
    add_default(out, "          ", "$LIVETEA_CONFIG, else /etc/livetea/livetea.conf if it exists");
    for (size_t i = 0; i < settings_count; i++) {
        const struct setting *setting = &settings[i];
        setting_option_name(setting, name);
        buf_printf(out, "      --%s %s\n", name, setting->argument);
        options_wrap(out, "          ", setting->help);
        add_default(out, "          ",
                    setting->fallback == NULL ? setting->derived : setting->fallback);
    }
}
