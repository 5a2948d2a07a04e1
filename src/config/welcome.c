#include "config/welcome.h"

#include "base/file.h"
#include "base/wire.h"
#include "config/settings.h"

const char *const welcome_names[WELCOME_PARTS] = {[WELCOME_SECRET] = "secret",
                                                  [WELCOME_SETTINGS] = "settings",
                                                  [WELCOME_HOOKS] = "hooks",
                                                  [WELCOME_OIDC] = "oidc-secret"};

static void add_settings(struct buf *out, const struct config *config)
{
    for (size_t i = 0; i < settings_count; i++) {
        const struct setting *setting = &settings[i];
        if (setting->sharing == SHARE_NEVER || config->origins[i].source == CONFIG_DEFAULT)
            continue;
        /* Without a proxy, each node has its own URL. */
        if (strcmp(setting->key, "public_url") == 0 && !config->http.behind_proxy) continue;
        buf_printf(out, "%s.%s=", setting->section, setting->key);
        setting_show(out, config, setting);
        buf_add_char(out, '\n');
    }
}

int welcome_write(struct buf *out, const struct config *config, const struct secret *secret,
                  struct errmsg *errmsg)
{
    const char *const files[WELCOME_PARTS] = {[WELCOME_SECRET] = "",
                                              [WELCOME_SETTINGS] = "",
                                              [WELCOME_HOOKS] = config->node.hooks_file,
                                              [WELCOME_OIDC] = config->accounts.oidc_secret_file};
    for (int part = 0; part < WELCOME_PARTS; part++) {
        wire_put_u32(out, 0);
        size_t start = out->len;
        for (size_t i = 0; part == WELCOME_SECRET && i < secret->count; i++) {
            buf_add(out, secret_slice(secret, i));
            buf_add_char(out, '\n');
        }
        if (part == WELCOME_SETTINGS) add_settings(out, config);
        int rv = files[part][0] == '\0' ? 0 : file_load(files[part], out, errmsg);
        if (rv != 0) return rv;
        little_store(out->at + start - 4, out->len - start, 4);
    }
    return 0;
}

bool welcome_read(struct welcome *welcome, struct slice bytes)
{
    struct wire wire = wire_of(bytes);
    for (int part = 0; part < WELCOME_PARTS; part++)
        welcome->parts[part] = wire_take(&wire, wire_get_u32(&wire));
    return !wire.failed;
}

int welcome_next_setting(struct slice *lines, struct slice *value)
{
    *value = slice_cut(lines, '\n');
    int place = settings_named(slice_cut(value, '='));
    if (place < 0 || settings[place].sharing != SHARE_NEVER) return place;
    return strcmp(settings[place].section, "cluster") == 0 ? place : -1; /* a node adds addresses */
}
