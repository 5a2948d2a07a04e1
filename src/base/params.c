/* Reserves the whole buffer first, because slices point into it. A decoded form is never longer
 * than the form, and a JSON value never longer than its text plus NUMBER_ROOM.
 */
#include "base/params.h"

#include <assert.h>

#include "base/json.h"
#include "base/text.h"

enum { NUMBER_ROOM = 32 /* bytes; more than any printed number needs */ };

static_assert(WS_MESSAGE_MAX >= HTTP_BODY_MAX, "forms fit, whether from HTTP or the WebSocket");

void params_init(struct params *params)
{
    params->count = 0;
    params->is_broken = false;
    buf_init(&params->text, WS_MESSAGE_MAX + PARAMS_MAX * NUMBER_ROOM);
}

void params_close(struct params *params)
{
    buf_close(&params->text);
    params->count = 0;
}

void params_reset(struct params *params, size_t room)
{
    buf_reset(&params->text);
    params->count = 0;
    params->is_broken = buf_extend(&params->text, room) == NULL && room > 0;
    buf_truncate(&params->text, 0);
}

static void fail(struct params *params)
{
    buf_reset(&params->text);
    params->count = 0;
    params->is_broken = true;
}

static bool is_wanted(struct slice name)
{
    return !slice_starts(name, slice_of("_unused_"));
}

static int compare(struct slice a, struct slice b)
{
    if (a.len != b.len) return a.len < b.len ? -1 : 1;
    return a.len == 0 ? 0 : memcmp(a.at, b.at, a.len);
}

/* Is there a field with this name? Sets `place` to its index, or to the index that it would get.
 * A form can repeat a name thousands of times, so this is a binary search. */
static bool find_field(const struct params *params, struct slice name, size_t *place)
{
    size_t low = 0, high = params->count;
    while (low < high) {
        *place = low + (high - low) / 2;
        int order = compare(name, params->fields[*place].name);
        if (order == 0) return true;
        if (order < 0)
            high = *place;
        else
            low = *place + 1;
    }
    *place = low;
    return false;
}

static void add_field(struct params *params, struct slice name, struct slice value)
{
    size_t place;
    if (!is_wanted(name) || find_field(params, name, &place)) return;
    if (params->count == PARAMS_MAX) {
        fail(params);
        return;
    }
    struct param *field = &params->fields[place];
    memmove(field + 1, field, (params->count++ - place) * sizeof *field);
    *field = (struct param){.name = name, .value = value};
}

void params_set(struct params *params, const char *name, struct slice value)
{
    size_t place;
    if (find_field(params, slice_from(name), &place))
        params->fields[place].value = value;
    else
        add_field(params, slice_from(name), value);
}

/* Returns what was appended to the text since `start`. */
static struct slice since(const struct params *params, size_t start)
{
    return slice_skip(buf_slice(&params->text), start);
}

void params_read_form(struct params *params, struct slice form)
{
    params_reset(params, form.len);
    while (form.len > 0 && !params->is_broken) {
        struct slice value = slice_cut(&form, '&');
        if (value.len == 0) continue;
        struct slice name = slice_cut(&value, '=');
        size_t name_start = params->text.len;
        bool good = text_unescape_url(&params->text, name, true);
        size_t value_start = params->text.len;
        good = good && text_unescape_url(&params->text, value, true);
        struct slice decoded = since(params, value_start);
        struct slice decoded_name =
            slice_first(since(params, name_start), value_start - name_start);
        if (good && text_valid(decoded_name) && text_valid(decoded))
            add_field(params, decoded_name, decoded);
        else
            fail(params);
    }
}

bool params_is_list(const struct json *value)
{
    if (json_type(value) != JSON_T_ARRAY) return false;
    for (size_t i = 0; i < json_count(value); i++)
        if (json_slice(json_at(value, i)).len == 0) return false;
    return true;
}

/* At least the length of the value as text. */
static size_t room_for(const struct json *value)
{
    size_t room = json_slice(value).len + NUMBER_ROOM;
    for (size_t i = 0; json_at(value, i) != NULL; i++)
        room += json_slice(json_at(value, i)).len + 1;
    return room;
}

/* Adds the value as text. Returns false for null, objects, and arrays that are not lists. */
static bool add_value(struct buf *out, const struct json *value)
{
    int64_t whole;
    switch (json_type(value)) {
    case JSON_T_STRING: buf_add(out, json_slice(value)); return true;
    case JSON_T_BOOL:
        buf_add(out, slice_from(json_to_bool(value, false) ? "true" : "false"));
        return true;
    case JSON_T_NUMBER:
        if (json_to_i64(value, &whole))
            buf_add_i64(out, whole);
        else
            buf_printf(out, "%.17g", json_to_double(value, 0));
        return true;
    case JSON_T_ARRAY:
        if (!params_is_list(value)) return false;
        for (size_t i = 0; i < json_count(value); i++) {
            buf_add(out, json_slice(json_at(value, i)));
            buf_add_char(out, '\n');
        }
        return true;
    case JSON_T_NULL:
    case JSON_T_OBJECT: break;
    }
    return false;
}

void params_read_json(struct params *params, const struct json *object)
{
    size_t room = 0;
    struct slice key;
    void *walk = NULL;
    for (const struct json *value; (value = json_member(object, &walk, &key)) != NULL;)
        room += key.len + room_for(value);
    params_reset(params, room);

    walk = NULL;
    for (const struct json *value;
         !params->is_broken && (value = json_member(object, &walk, &key)) != NULL;) {
        size_t name_start = params->text.len;
        buf_add(&params->text, key);
        size_t value_start = params->text.len;
        if (!add_value(&params->text, value)) continue;
        struct slice name = slice_first(since(params, name_start), value_start - name_start);
        add_field(params, name, since(params, value_start));
    }
}

struct slice params_get(const struct params *params, const char *name)
{
    size_t place;
    return find_field(params, slice_from(name), &place) ? params->fields[place].value
                                                        : slice_of("");
}

bool params_has(const struct params *params, const char *name)
{
    size_t place;
    return find_field(params, slice_from(name), &place);
}

uint64_t params_number(const struct params *params, const char *name, uint64_t fallback)
{
    uint64_t number;
    return slice_to_u64(params_get(params, name), &number) ? number : fallback;
}

bool params_flag(const struct params *params, const char *name)
{
    return slice_is(params_get(params, name), "true");
}
