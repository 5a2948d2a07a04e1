/* NOLINTBEGIN(misc-no-recursion): the JSON parser limits the depth */
#include "slack/blocks.h"

#include "slack/mrkdwn.h"
#include "slack/rich_text.h"

static bool has_type(const struct json *json, const char *type)
{
    return slice_is(json_text(json, "type"), type);
}

static void add_block(struct slack_text *text, const struct json *block);

/* The images in a context that has words are icons, which only decorate the words. */
static bool has_icons(const struct json *block)
{
    const struct json *elements = has_type(block, "context") ? json_get(block, "elements") : NULL;
    for (size_t i = 0; i < json_count(elements); i++)
        if (!has_type(json_at(elements, i), "image")) return true;
    return false;
}

static void add_parts(struct slack_text *text, const struct json *block, const struct json *parts)
{
    bool skips_images = has_icons(block), are_fields = parts == json_get(block, "fields");
    for (size_t i = 0; i < json_count(parts); i++) {
        const struct json *part = json_at(parts, i);
        if (skips_images && has_type(part, "image")) continue;
        if (are_fields) slack_text_end_line(text);
        slack_text_add_blank(text);
        add_block(text, part);
    }
    if (are_fields) slack_text_end_line(text);
}

/* Adds the texts and addresses inside a block, whatever its type. */
static void add_any(struct slack_text *text, const struct json *block)
{
    static const char *const texts[] = {
        "title",   "subtitle", "label",    "text",         "body",    "description", "fields",
        "element", "hint",     "elements", "child_blocks", "actions", "accessory",   "alt_text"};
    static const char *const addresses[] = {"url", "image_url", "title_url", "video_url"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        const struct json *part = json_get(block, texts[i]);
        if (part == NULL) continue;
        slack_text_add_blank(text);
        if (json_type(part) == JSON_T_ARRAY)
            add_parts(text, block, part);
        else if (json_type(part) == JSON_T_OBJECT)
            add_block(text, part);
        else
            slack_mrkdwn_add(text, slack_text_value(text, block, texts[i]), SLACK_MRKDWN);
    }
    for (size_t i = 0; i < sizeof addresses / sizeof *addresses; i++) {
        struct slice address = json_text(block, addresses[i]);
        if (address.len > 0) slack_text_add_blank(text);
        buf_add(text->out, address);
    }
}

/* ---- controls ---- */

/* Returns what people call this control, or NULL if it is not one. A link works here. */
static const char *control_name(const struct json *element, struct slice type)
{
    static const struct {
        struct slice ending; /* of the type */
        const char *name;
    } controls[] = {{SLICE("button"), "button"},   {SLICE("feedback_buttons"), "buttons"},
                    {SLICE("select"), "menu"},     {SLICE("overflow"), "menu"},
                    {SLICE("picker"), "picker"},   {SLICE("checkboxes"), "choice"},
                    {SLICE("_buttons"), "choice"}, {SLICE("_input"), "field"}};
    if (json_text(element, "url").len > 0) return NULL;
    for (size_t i = 0; i < sizeof controls / sizeof *controls; i++) {
        struct slice ending = controls[i].ending;
        if (type.len >= ending.len && slice_equal(slice_skip(type, type.len - ending.len), ending))
            return controls[i].name;
    }
    return json_get(element, "action_id") != NULL ? "control" : NULL;
}

/* Adds one of a control's texts, which all follow the offset `start`. */
static void add_caption(struct slack_text *text, size_t start, const struct json *caption)
{
    size_t before = text->out->len;
    if (caption == NULL) return;
    buf_add(text->out, slice_from(before == start ? ": " : ", "));
    size_t after = text->out->len;
    add_block(text, caption);
    if (text->out->len == after) buf_truncate(text->out, before);
}

/* Adds what Slack shows before a click. An overflow menu has only its options, which may be links.
 */
static void add_captions(struct slack_text *text, const struct json *control)
{
    static const char *const captions[] = {"text",         "initial_option", "initial_date",
                                           "initial_time", "initial_value",  "placeholder"};
    const struct json *options = json_get(control, "options");
    size_t start = text->out->len;
    if (has_type(control, "overflow") || has_type(control, "checkboxes") ||
        has_type(control, "radio_buttons"))
        for (size_t i = 0; i < json_count(options); i++)
            add_caption(text, start, json_at(options, i));
    add_caption(text, start, json_get(control, "positive_button"));
    add_caption(text, start, json_get(control, "negative_button"));
    for (size_t i = 0; i < sizeof captions / sizeof *captions && text->out->len == start; i++)
        add_caption(text, start, json_get(control, captions[i]));
}

bool slack_control_add(struct slack_text *text, const struct json *element)
{
    struct slice type = json_text(element, "type");
    const char *name = type.len > 0 ? control_name(element, type) : NULL;
    if (name == NULL) return false;
    buf_add(text->out, slice_of("[Unavailable "));
    buf_add(text->out, slice_from(name));
    add_captions(text, element);
    buf_add_char(text->out, ']');
    return true;
}

bool slack_blocks_are_controls(const struct json *blocks)
{
    for (size_t i = 0; i < json_count(blocks); i++) {
        const struct json *block = json_at(blocks, i);
        if (!has_type(block, "actions") && !has_type(block, "context_actions") &&
            !has_type(block, "divider"))
            return false;
    }
    return true;
}

/* ---- tables ---- */

static void add_cell_words(struct buf *out, struct slice words)
{
    for (size_t i = 0; i < words.len; i++) {
        if (words.at[i] == '|') buf_add_char(out, '\\');
        buf_add_char(out, words.at[i]);
    }
}

/* A cell has one line. */
static void add_cell(struct slack_text *text, const struct json *cell)
{
    struct buf *out = text->out;
    size_t start = out->len;
    buf_add_char(out, ' ');
    add_block(text, cell);
    if (out->overflowed) return;
    LOCAL_BUF(words, out->len - start);
    for (size_t i = start; i < out->len; i++)
        buf_add_char(&words, out->at[i] == '\n' ? ' ' : out->at[i]);
    out->len = start;
    buf_add_char(out, ' ');
    add_cell_words(out, slice_trim(buf_slice(&words)));
    buf_add(out, slice_of(" |"));
}

static void add_dashes(struct buf *out, const struct json *settings, size_t count)
{
    buf_add(out, slice_of("\n|"));
    for (size_t i = 0; i < count; i++) {
        struct slice align = json_text(json_at(settings, i), "align");
        if (slice_is(align, "right"))
            buf_add(out, slice_of(" --: |"));
        else
            buf_add(out, slice_from(slice_is(align, "center") ? " :-: |" : " --- |"));
    }
}

static void add_table(struct slack_text *text, const struct json *table)
{
    const struct json *rows = json_get(table, "rows");
    for (size_t y = 0; y < json_count(rows); y++) {
        const struct json *cells = json_at(rows, y);
        slack_text_end_line(text);
        buf_add_char(text->out, '|');
        for (size_t x = 0; x < json_count(cells); x++)
            add_cell(text, json_at(cells, x));
        if (y == 0) add_dashes(text->out, json_get(table, "column_settings"), json_count(cells));
    }
    slack_text_end_line(text);
}

/* ---- blocks ---- */

/* Returns 0 if the block is not a string of some kind. */
static unsigned syntax_of(const struct json *block, struct slice type)
{
    if (slice_is(type, "mrkdwn")) return SLACK_MRKDWN;
    if (slice_is(type, "markdown")) return SLACK_MARKDOWN;
    if (slice_is(type, "raw_text") || slice_is(type, "text")) return SLACK_RAW;
    if (!slice_is(type, "plain_text")) return 0;
    return json_to_bool(json_get(block, "emoji"), true) ? SLACK_PLAIN : SLACK_RAW | SLACK_ENTITIES;
}

static void add_block(struct slack_text *text, const struct json *block)
{
    if (json_is_string(block)) slack_mrkdwn_add(text, json_slice(block), SLACK_MRKDWN);
    if (json_count(block) == 0) return;
    struct slice type = json_text(block, "type");
    unsigned syntax = syntax_of(block, type);
    if (syntax != 0) {
        slack_mrkdwn_add(text, slack_text_value(text, block, "text"), syntax);
    } else if (slice_is(type, "rich_text")) {
        slack_rich_text_add(text, block);
    } else if (slice_is(type, "table") || slice_is(type, "data_table")) {
        add_table(text, block);
    } else if (slice_is(type, "raw_number") && json_get(block, "text") == NULL) {
        slack_mrkdwn_add(text, slack_text_value(text, block, "value"), SLACK_RAW);
    } else if (!slack_control_add(text, block)) {
        add_any(text, block);
    }
}

void slack_blocks_add(struct slack_text *text, const struct json *blocks)
{
    for (size_t i = 0; i < json_count(blocks); i++) {
        slack_text_end_line(text);
        size_t start = text->out->len;
        add_block(text, json_at(blocks, i));
        if (text->out->len > start && has_type(json_at(blocks, i), "header"))
            slack_text_style(text, start, SLACK_BOLD);
    }
}
/* NOLINTEND(misc-no-recursion) */
