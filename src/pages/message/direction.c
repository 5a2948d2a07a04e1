#include "pages/message/direction.h"

#include "base/text.h"

void direction_count(struct direction *line, struct slice text, bool is_prose)
{
    while (text.len > 0 && (is_prose || line->first == 0)) {
        uint32_t point = text_next(&text);
        int sign = text_direction(point);
        if (line->first == 0) line->first = sign;
        if (is_prose && line->first_of_prose == 0) line->first_of_prose = sign;
        if (is_prose && text_kind(point) >= TEXT_LETTER) line->sum_of_prose += sign;
    }
}

void direction_end_line(struct direction *line, struct buf *out)
{
    int sum = line->sum_of_prose;
    struct slice mark = slice_from(sum < 0 ? "\xe2\x80\x8f" : "\xe2\x80\x8e");
    size_t len = out->len - line->start;
    /* Some elements skip mentions and links when they look for the first letter. */
    bool is_wrong = sum * line->first < 0 || sum * line->first_of_prose < 0;
    if (is_wrong && buf_extend(out, mark.len) != NULL) {
        memmove(out->at + line->start + mark.len, out->at + line->start, len);
        memcpy(out->at + line->start, mark.at, mark.len);
    }
    *line = (struct direction){.start = out->len};
}
