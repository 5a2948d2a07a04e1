#include "config/shared.h"

#include "base/crypto.h"
#include "base/file.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/options.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "config/load.h"
#include "webhooks/endpoints.h"

enum { PATH_SIZE = CONFIG_PATH_MAX + 32, ERRORS_MAX = 4096 };

#define EACH_SHARED(i)                                     \
    for (size_t i = 0; (i) < settings_with_secrets; (i)++) \
        if (settings[i].sharing >= SHARE_AT_START)

/* NULL for an empty or damaged text. */
static struct json *parse(struct slice text)
{
    struct json *json = NULL;
    return text.len > 0 && json_parse(&json, text, NULL) == 0 ? json : NULL;
}

static const struct json *member(const struct json *object, size_t place)
{
    char name[SETTING_NAME_MAX];
    return json_get(object, setting_name(&settings[place], name));
}

static bool is_sharable(struct slice name)
{
    int place = settings_named(name);
    return place >= 0 && settings[place].sharing >= SHARE_AT_START;
}

/* For a secret that can be in a file, the setting that names it. Otherwise the same one. */
static size_t own_place(size_t place)
{
    char key[SETTING_NAME_MAX];
    if (place < settings_count) return place;
    snprintf(key, sizeof key, "%s_file", settings[place].key);
    int file = settings_find(slice_from(settings[place].section), slice_from(key));
    return file < 0 ? place : (size_t)file;
}

static bool is_own(const struct config *config, size_t place)
{
    const struct config_origin *origin = &config->origins[own_place(place)];
    return origin->source > CONFIG_SHARED && !origin->is_copy;
}

/* Equal for equal values. A secret's file counts with its content. */
static uint64_t hash_of(const struct config *config, size_t place)
{
    LOCAL_BUF(value, CONFIG_FILE_BYTES_MAX);
    if (own_place(place) != place && config->origins[place].source != CONFIG_SHARED)
        (void)saved_text_load(&value, (const char *)config + settings[own_place(place)].place, NULL,
                              NULL);
    else
        setting_show(&value, config, &settings[place]);
    return hash_fnv1a(saved_text_value(&value));
}

static void set_shared(struct load *load, size_t place, const struct json *value)
{
    load_set(load, (int)place, json_slice(value), (struct config_origin){.source = CONFIG_SHARED});
}

/* ---- loading ---- */

int shared_save(const struct config *config, struct slice text)
{
    char path[PATH_SIZE];
    LOCAL_BUF(old, SHARED_TEXT_MAX);
    snprintf(path, sizeof path, "%s/" SHARED_FILE, config->node.data_dir);
    bool is_there = file_load(path, &old, NULL) == 0 && slice_equal(buf_slice(&old), text);
    return is_there ? 0 : file_replace(path, text);
}

static void warn_of_unknown(struct load *load, const struct json *shared)
{
    struct slice name;
    void *walk = NULL;
    for (const struct json *value; (value = json_member(shared, &walk, &name)) != NULL;) {
        if (is_sharable(name) || json_slice(value).len == 0) continue;
        LOCAL_BUF(line, 2 * (size_t)SETTING_NAME_MAX);
        text_add_plain(&line, text_beginning(name, SETTING_NAME_MAX - 1));
        text_copy(load->config->unknown_shared, sizeof load->config->unknown_shared,
                  buf_slice(&line));
        buf_add(&line, slice_of(": this release has no such shared setting"));
        load_warn(load, buf_slice(&line));
    }
}

void load_shared(struct load *load)
{
    struct config *config = load->config;
    char path[PATH_SIZE];
    LOCAL_BUF(copy, SHARED_TEXT_MAX);
    snprintf(path, sizeof path, "%s/" SHARED_FILE, config->node.data_dir);
    if (load->shared.at == NULL) (void)file_load(path, &copy, NULL);
    struct json *shared = parse(load->shared.at == NULL ? buf_slice(&copy) : load->shared);
    struct config *plain = mem_new(sizeof *plain); /* has only the shared values */
    EACH_SHARED(i)
    {
        const struct json *value = member(shared, i);
        if (value == NULL || config->is_ignored[i]) continue;
        if (!is_own(config, i)) {
            set_shared(load, i, value);
        } else if (json_slice(value).len > 0) {
            plain->origins[i].source = CONFIG_SHARED;
            (void)setting_set(plain, &settings[i], json_slice(value));
            config->is_overridden[i] = hash_of(plain, i) != hash_of(config, i);
        }
    }
    warn_of_unknown(load, shared);
    mem_free(plain);
    json_free(shared);
}

/* ---- a running node ---- */

void shared_take_chat(struct config *config, struct slice text)
{
    struct json *shared = parse(text);
    EACH_SHARED(i)
    {
        const struct json *value = member(shared, i);
        if (value != NULL && strcmp(settings[i].section, "chat") == 0 && !is_own(config, i))
            (void)setting_set(config, &settings[i], json_slice(value));
    }
    json_free(shared);
}

/* An edit of the node's own file waits for a restart, as always. */
static void take_one(struct config *config, const struct config *wanted, size_t place)
{
    const struct setting *setting = &settings[place];
    if (is_own(config, place) || is_own(wanted, place)) return;
    memcpy((char *)config + setting->place, (const char *)wanted + setting->place, setting->size);
    config->origins[place] = wanted->origins[place];
}

/* Returns the first line of the shared node.hooks that this node skips, or 0. */
static size_t skipped_hook_line(const struct config *config)
{
    struct endpoints *endpoints = NULL;
    struct errmsg errmsg;
    if (config_source_of(config, "node.hooks") != CONFIG_SHARED) return 0;
    size_t line = config_endpoints(&endpoints, config, &errmsg) == 0 ? endpoints->skipped.line : 0;
    endpoints_free(endpoints);
    return line;
}

/* Everybody may read this sentence, so the values and reasons are only in the warnings. */
static void report_unusable(struct shared_report *report, const struct config *wanted)
{
    char name[SETTING_NAME_MAX];
    size_t line = skipped_hook_line(wanted), place = 0;
    while (place < settings_with_secrets && !wanted->is_ignored[place])
        place++;
    const char *unused = place < settings_with_secrets ? setting_name(&settings[place], name)
                                                       : wanted->unknown_shared;
    report->has_unusable = line != 0 || unused[0] != '\0';
    if (line != 0)
        snprintf(report->problem, sizeof report->problem,
                 "cannot use line %zu of the shared node.hooks.", line);
    else if (report->has_unusable)
        snprintf(report->problem, sizeof report->problem, "cannot use the shared %s.", unused);
}

void shared_take(struct config *config, const struct config *wanted, bool is_starting,
                 struct shared_report *report)
{
    struct config *defaults = mem_new(sizeof *defaults);
    char name[SETTING_NAME_MAX];
    LOCAL_BUF(values, sizeof report->values - 1);
    buf_add_char(&values, ' ');
    report_unusable(report, wanted);
    EACH_SHARED(i)
    {
        bool is_at_once = settings[i].sharing == SHARE_AT_ONCE;
        if (is_starting || is_at_once) take_one(config, wanted, i);
        uint64_t hash = hash_of(config, i);
        setting_name(&settings[i], name);
        (void)setting_set(defaults, &settings[i], slice_of(""));
        bool may_differ = own_place(i) < settings_count; /* a node can have its own value */
        if (is_at_once && may_differ && hash != hash_of(defaults, i))
            buf_printf(&values, "%s=%04x ", name, (unsigned)(hash % 65521));

        const char *problem = NULL;
        if (hash != hash_of(wanted, i) && wanted->origins[i].source == CONFIG_SHARED)
            problem = "needs a restart to use";
        if (problem != NULL) report->needs_restart = true;
        if (wanted->is_overridden[i]) problem = "has a value of its own that differs from";
        if (problem != NULL && report->problem[0] == '\0')
            snprintf(report->problem, sizeof report->problem, "%s the shared %s.", problem, name);
    }
    text_copy(report->values, sizeof report->values, buf_slice(&values));
    memcpy(config->warnings, wanted->warnings, sizeof config->warnings);
    memcpy(config->is_ignored, wanted->is_ignored, sizeof config->is_ignored);
    mem_free(defaults);
}

/* ---- changing and showing them ---- */

static int check_name(struct slice name, struct errmsg *errmsg)
{
    char names[CONFIG_SETTINGS_MAX][SETTING_NAME_MAX], typed[SETTING_NAME_MAX];
    const char *known[CONFIG_SETTINGS_MAX] = {NULL}, *nearest = NULL;
    if (is_sharable(name)) return 0;
    int place = settings_named(name);
    text_copy(typed, sizeof typed, name);
    for (size_t i = 0; i < settings_with_secrets; i++) {
        known[i] = setting_name(&settings[i], names[i]);
        if (place < 0 ? slice_is(name, settings[i].key)
                      : i >= settings_count && own_place(i) == (size_t)place)
            nearest = known[i];
    }
    if (place >= 0) {
        return errmsg_fail(errmsg, ERR_CONFIG,
                           "%s belongs to one node: set it in its file or environment%s%s", typed,
                           nearest == NULL ? "" : ", or share its content as ",
                           nearest == NULL ? "" : nearest);
    }
    if (nearest == NULL) nearest = options_nearest(typed, known, settings_with_secrets);
    if (nearest == NULL) return errmsg_fail(errmsg, ERR_CONFIG, "No setting has this name");
    return errmsg_fail(errmsg, ERR_CONFIG, "No setting has this name. Did you mean %s?", nearest);
}

/* A node skips the flaws of a stored list, but a new list must have none. */
static bool has_member(const struct json *object, struct slice wanted)
{
    struct slice name;
    for (void *walk = NULL; json_member(object, &walk, &name) != NULL;)
        if (slice_equal(name, wanted)) return true;
    return false;
}

static int check_changes(const struct json *changes, const struct json *before,
                         struct errmsg *errmsg)
{
    struct slice name;
    void *walk = NULL;
    if (json_type(changes) != JSON_T_OBJECT || json_count(changes) == 0)
        return errmsg_fail(errmsg, ERR_CONFIG, "The body must be an object with settings");
    for (const struct json *value; (value = json_member(changes, &walk, &name)) != NULL;) {
        if (json_is_null(value) && has_member(before, name)) continue;
        if (check_name(name, errmsg) != 0) return ERR_CONFIG;
        if (!json_is_string(value) && !json_is_null(value))
            return errmsg_fail(errmsg, ERR_CONFIG, "A value must be a string, or null");
    }
    return endpoints_check(json_text(changes, "node.hooks"), errmsg);
}

/* Another release may use these settings, so they stay until somebody unsets them. */
static void add_unknown(struct buf *out, const struct json *before, const struct json *changes)
{
    struct slice name;
    void *walk = NULL;
    for (const struct json *value; (value = json_member(before, &walk, &name)) != NULL;) {
        if (is_sharable(name)) continue;
        json_add_text(out, NULL, name);
        buf_add_char(out, ':');
        json_add_string(out, has_member(changes, name) ? slice_of("") : json_slice(value));
    }
}

int shared_resolve_hooks(struct json **changes, room_key_fn add_key, void *owner,
                         struct errmsg *errmsg)
{
    struct slice name, list = json_text(*changes, "node.hooks");
    LOCAL_BUF(resolved, 2 * (size_t)SHARED_TEXT_MAX);
    LOCAL_BUF(text, JSON_TEXT_MAX);
    int rv = endpoints_resolve(&resolved, list, add_key, owner, errmsg);
    if (rv != 0 || slice_equal(list, buf_slice(&resolved))) return rv;
    void *walk = NULL;
    buf_add_char(&text, '{');
    for (const struct json *value; (value = json_member(*changes, &walk, &name)) != NULL;) {
        json_add_text(&text, NULL, name);
        buf_add_char(&text, ':');
        if (slice_is(name, "node.hooks"))
            json_add_string(&text, buf_slice(&resolved));
        else
            json_add_tree(&text, value);
    }
    buf_add_char(&text, '}');
    json_free(*changes);
    *changes = NULL;
    return json_parse(changes, buf_slice(&text), errmsg);
}

int shared_change(struct buf *out, struct slice old, const struct json *changes,
                  const struct config *config, struct errmsg *errmsg)
{
    char name[SETTING_NAME_MAX];
    struct json *before = parse(old);
    if (check_changes(changes, before, errmsg) != 0) {
        json_free(before);
        return ERR_CONFIG;
    }
    LOCAL_BUF(errors, ERRORS_MAX);
    LOCAL_BUF(ignored, ERRORS_MAX);
    LOCAL_BUF(shown, SHARED_TEXT_MAX);
    struct load load = {
        .config = mem_copy(config, sizeof *config), .errors = &errors, .warnings = &ignored};
    buf_add_char(out, '{');
    EACH_SHARED(i)
    {
        const struct json *change = member(changes, i), *kept = member(before, i);
        if (change == NULL && kept == NULL) continue;
        /* A warning, such as that of a size without a unit, is an error in a new value. */
        load.errors = load.warnings = change == NULL ? &ignored : &errors;
        if (change != NULL || !config->is_ignored[i])
            set_shared(&load, i, change == NULL ? kept : change);
        buf_reset(&shown);
        if (json_slice(change).len > 0) setting_show(&shown, load.config, &settings[i]);
        json_add_text(out, setting_name(&settings[i], name),
                      change == NULL ? json_slice(kept) : buf_slice(&shown));
    }
    add_unknown(out, before, changes);
    buf_add_char(out, '}');
    load.errors = &errors;
    load.warnings = &ignored;
    if (errors.len == 0) load_check_shared(&load);
    if (errors.len == 0 && (shown.overflowed || out->overflowed))
        buf_add(&errors, slice_of("The shared settings may have 16 KiB together\n"));
    json_free(before);
    mem_free(load.config);
    return load_fail(&errors, errmsg);
}

void shared_add_json(struct buf *out, struct slice text, const struct config *config)
{
    char name[SETTING_NAME_MAX];
    struct json *shared = parse(text);
    LOCAL_BUF(own, SHARED_TEXT_MAX);
    json_open_array(out, "settings");
    EACH_SHARED(i)
    {
        struct slice value = json_slice(member(shared, i));
        buf_reset(&own);
        if (is_own(config, i) || member(shared, i) == NULL)
            setting_show(&own, config, &settings[i]);
        else
            buf_add(&own, slice_from(settings[i].fallback));
        json_open(out, NULL);
        json_add_text(out, "name", slice_from(setting_name(&settings[i], name)));
        json_add_bool(out, "shared", value.len > 0);
        json_add_bool(out, "needs_restart", settings[i].sharing == SHARE_AT_START);
        if (value.len == 0) value = buf_slice(&own);
        /* The list of webhooks must be read to be edited. */
        if (value.len > 0 && i >= settings_count && strcmp(name, "node.hooks") != 0)
            value = slice_of("(secret)");
        json_add_text(out, "value", value);
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
    json_free(shared);
}
