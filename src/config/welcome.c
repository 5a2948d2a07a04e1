#include "config/welcome.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>

#include "base/checksum.h"
#include "base/file.h"
#include "base/wire.h"
#include "config/settings.h"

enum { SPARE_MAX = 2 * WELCOME_MAX };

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

static const char *path_of(char path[PATH_MAX], const struct config *config, const char *name)
{
    snprintf(path, PATH_MAX, "%s/" JOINED_DIR "/%s", config->node.data_dir, name);
    return path;
}

int welcome_keep_spare(const struct welcome *welcome, const struct config *config,
                       struct errmsg *errmsg)
{
    char path[PATH_MAX];
    LOCAL_BUF(spare, SPARE_MAX);
    wire_put_u64(&spare, 0); /* the checksum's place, and an empty secret */
    for (int part = WELCOME_SETTINGS; part < WELCOME_PARTS; part++) {
        wire_put_u32(&spare, (uint32_t)welcome->parts[part].len);
        buf_add(&spare, welcome->parts[part]);
    }
    little_store(spare.at, crc32c(slice_skip(buf_slice(&spare), 4)), 4);
    if (file_replace(path_of(path, config, "spare"), buf_slice(&spare)) == 0) return 0;
    return errmsg_fail(errmsg, ERR_IO, "%s: %s", path, strerror(errno));
}

bool welcome_restore(const struct config *config)
{
    char path[PATH_MAX];
    struct welcome welcome;
    bool has_restored = false;
    LOCAL_BUF(spare, SPARE_MAX);
    if (file_load(path_of(path, config, "spare"), &spare, NULL) != 0) return false;
    struct wire wire = wire_of(buf_slice(&spare));
    uint32_t checksum = wire_get_u32(&wire);
    if (checksum != crc32c(wire.rest) || !welcome_read(&welcome, wire.rest)) return false;
    for (int part = WELCOME_SETTINGS; part < WELCOME_PARTS; part++) {
        LOCAL_BUF(text, WELCOME_MAX);
        (void)file_load(path_of(path, config, welcome_names[part]), &text, NULL);
        if (!slice_equal(buf_slice(&text), welcome.parts[part]))
            has_restored |= file_replace(path, welcome.parts[part]) == 0;
    }
    return has_restored;
}

int welcome_next_setting(struct slice *lines, struct slice *value)
{
    *value = slice_cut(lines, '\n');
    int place = settings_named(slice_cut(value, '='));
    if (place < 0 || settings[place].sharing != SHARE_NEVER) return place;
    return strcmp(settings[place].section, "cluster") == 0 ? place : -1; /* a node adds addresses */
}
