/* Any payload in Slack's format becomes messages that the chat accepts. */
#include <stdlib.h>

#include "base/limits.h"
#include "base/text.h"
#include "chat/messages/split.h"
#include "fuzz.h"
#include "slack/foreign.h"
#include "slack/message.h"

enum { MESSAGE_MAX = 40 }; /* characters; small, so that short inputs are split */

static void convert(const struct json *payload, bool is_export)
{
    struct buf text, scratch;
    buf_init(&text, JSON_TEXT_MAX);
    buf_init(&scratch, (size_t)4 * MESSAGE_MAX);
    slack_add(&text, payload, &(struct slack_options){.is_export = is_export});
    struct split split = {.rest = buf_slice(&text)};
    if (!text_valid(split.rest) || text_has_controls(split.rest)) abort();
    for (struct slice message; (message = split_next(&split, MESSAGE_MAX, &scratch)).len > 0;)
        if (!text_valid(message) || text_code_points(message) > MESSAGE_MAX || text_blank(message))
            abort();
    buf_close(&scratch);
    buf_close(&text);
}

static void summarize(const struct json *payload, size_t max)
{
    struct foreign_event event = {json_text(payload, "github"), json_text(payload, "sentry")};
    LOCAL_BUF(out, JSON_TEXT_MAX);
    LOCAL_BUF(excerpt, JSON_TEXT_MAX);
    bool is_long = foreign_add(&out, payload, event, max);
    if (is_long) foreign_excerpt(&excerpt, buf_slice(&out), max);
    struct slice text = buf_slice(is_long ? &excerpt : &out);
    if (!text_valid(text) || text_has_controls(text) || text_code_points(text) > max) abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json *payload = NULL;
    if (json_parse_lenient(&payload, slice_make(data, size), NULL) != 0) return 0;
    convert(payload, false);
    convert(payload, true);
    summarize(payload, size);
    json_free(payload);
    return 0;
}
