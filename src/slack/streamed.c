#include "slack/streamed.h"

#include "slack/mrkdwn.h"

void slack_add_streamed(struct buf *out, struct slice pieces, const struct slack_options *options)
{
    const struct slice mark = slice_of(SLACK_CONVERTED);
    for (bool is_converted = false; pieces.len > 0; is_converted = !is_converted) {
        struct slice run = slice_first(pieces, slice_search(pieces, mark));
        struct slack_text text;
        pieces = slice_skip(pieces, run.len + mark.len);
        slack_text_init(&text, out, options);
        if (is_converted)
            buf_add(out, run);
        else
            slack_mrkdwn_add(&text, run, SLACK_MARKDOWN);
        if (pieces.len > 0) slack_text_end_line(&text);
        slack_text_close(&text);
    }
}
