#include "pages/message/forwards.h"

#include "base/limits.h"
#include "base/text.h"
#include "base/words.h"
#include "chat/markup/url.h"

/* Only blanks are skipped, so that a long line of URLs is not read once for each. */
static bool stands_alone(struct slice word, struct slice text)
{
    size_t start = (size_t)(word.at - text.at), end = start + word.len;
    while (start > 0 && text.at[start - 1] == ' ')
        start--;
    while (end < text.len && (text.at[end] == ' ' || text.at[end] == '\r'))
        end++;
    return (start == 0 || text.at[start - 1] == '\n') && (end == text.len || text.at[end] == '\n');
}

/* "https://tea.example/lobby/12#forwarded" or "https://tea.example/lobby/thread/12#forwarded" */
static bool is_forward_url(struct slice url)
{
    uint64_t number;
    if (!slice_take(&url, "https://") && !slice_take(&url, "http://")) return false;
    slice_cut(&url, '/'); /* the host */
    slice_cut(&url, '/'); /* the room */
    slice_take(&url, "thread/");
    size_t end = slice_find(url, '#');
    return slice_to_u64(slice_first(url, end), &number) &&
           slice_is(slice_skip(url, end), URL_FORWARD);
}

bool part_is_forward(const struct part *part, struct slice text)
{
    return part->kind == PART_ADDRESS && stands_alone(part->text, text) &&
           is_forward_url(part->text);
}

static struct slice forward_words(uint8_t language)
{
    /* Translators: a preview, after the name of the person of any gender who did it. */
    return slice_from(tr(language, "Forwarded a message"));
}

struct replacing {
    const struct wording *wording;
    part_taker *take;
    void *owner;
};

static void replace_forward(void *owner, const struct part *part)
{
    const struct replacing *replacing = owner;
    struct part shown = *part;
    if (part_is_forward(part, replacing->wording->text))
        shown =
            (struct part){.kind = PART_TEXT, .text = forward_words(replacing->wording->language)};
    replacing->take(replacing->owner, &shown);
}

void forwards_read(const struct wording *wording, const struct accounts *accounts, part_taker *take,
                   void *owner)
{
    struct replacing replacing = {wording, take, owner};
    wording_read(wording, accounts, NULL, replace_forward, &replacing);
}

void forwards_add_preview(struct buf *out, struct slice comment, uint8_t language)
{
    buf_add(out, forward_words(language));
    if (comment.len > 0) buf_add(out, slice_of(" · "));
    buf_add(out, comment);
}

/* ---- a copy ---- */

enum { COPY_MAX = 4 * CHAT_TEXT_MAX }; /* bytes; each line gains two */

struct code_reading {
    struct buf *code;
    bool is_in_code;
};

static void add_code(void *owner, const struct part *part)
{
    struct code_reading *reading = owner;
    if (part->kind == PART_CODE || part->kind == PART_CODE_LINES)
        reading->is_in_code = !part->is_end;
    if (reading->is_in_code) buf_add(reading->code, part->text);
}

static bool has_same_code(struct slice text, struct slice other)
{
    LOCAL_BUF(code, COPY_MAX);
    LOCAL_BUF(other_code, COPY_MAX);
    parts_read(text, NULL, add_code, &(struct code_reading){.code = &code});
    parts_read(other, NULL, add_code, &(struct code_reading){.code = &other_code});
    return slice_equal(buf_slice(&code), buf_slice(&other_code));
}

struct copying {
    struct buf *out;
    struct slice rest; /* of the text; not yet in `out` */
};

/* Our markup has no escapes. But this invisible character counts as a letter, and an "@" inside a
 * word is not a mention. The parser calls this only for an "@" outside code and addresses. */
static size_t disarm(void *owner, struct slice name)
{
    struct copying *copying = owner;
    if (name.len == 0) return 0; /* the "@" ends its line, and `name` points nowhere */
    size_t len = (size_t)(name.at - copying->rest.at);
    len -= name.at[-1] == '@' ? strlen("@") : strlen("＠");
    buf_add(copying->out, slice_first(copying->rest, len));
    text_add_point(copying->out, 0x200c);
    copying->rest = slice_skip(copying->rest, len);
    return 0;
}

static void ignore_part(void *owner, const struct part *part)
{
    (void)owner;
    (void)part;
}

void forwards_add_copy(struct buf *out, struct slice head, struct slice text)
{
    LOCAL_BUF(plain, COPY_MAX);
    LOCAL_BUF(quote, COPY_MAX);
    buf_add(&plain, head);
    buf_add_char(&plain, '\n');
    buf_add(&plain, text);
    for (struct slice rest = buf_slice(&plain); rest.len > 0;) {
        buf_add(&quote, slice_from(quote.len > 0 ? "\n> " : "> "));
        buf_add(&quote, slice_cut(&rest, '\n'));
    }
    /* Quotes do not nest, so code in a quote would change. A split ignores quoted tables. */
    bool is_quoted = text_code_points(buf_slice(&quote)) <= CHAT_TEXT_CODE_POINTS_MAX &&
                     has_same_code(buf_slice(&quote), buf_slice(&plain));
    struct copying copying = {out, buf_slice(is_quoted ? &quote : &plain)};
    parts_read(copying.rest, &(struct names){.measure = disarm, .owner = &copying}, ignore_part,
               NULL);
    buf_add(out, copying.rest);
}
