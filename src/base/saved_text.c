#include "base/saved_text.h"

#include <errno.h>
#include <iconv.h>

#include "base/crypto.h"
#include "base/encoding.h"
#include "base/text.h"

/* The file may hold a secret. */
static void forget(struct buf *bytes)
{
    if (bytes->len > 0) crypto_forget(bytes->at, bytes->len);
    buf_close(bytes);
}

static int read_bytes(struct buf *bytes, const char *name, FILE *stream, struct errmsg *errmsg)
{
    char block[4096];
    FILE *file = stream != NULL ? stream : fopen(name, "re");
    for (size_t len = sizeof block; file != NULL && len == sizeof block && !bytes->overflowed;) {
        len = fread(block, 1, sizeof block, file);
        buf_append(bytes, block, len);
    }
    int error = errno;
    bool is_read = file != NULL && ferror(file) == 0;
    crypto_forget(block, sizeof block);
    if (file != NULL && file != stream) (void)fclose(file);
    if (is_read) return 0;
    return errmsg_fail(errmsg, error == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s: %s", name,
                       strerror(error));
}

/* Takes the two units of UTF-16 that stand for a character above U+FFFF, such as an emoji. */
static bool take_pair(struct buf *out, struct slice *rest, bool is_big_endian)
{
    if (rest->len < 4) return false;
    const uint8_t *bytes = (const uint8_t *)rest->at;
    uint32_t high = (uint32_t)bytes[!is_big_endian] << 8 | bytes[is_big_endian];
    uint32_t low = (uint32_t)bytes[2 + !is_big_endian] << 8 | bytes[2 + is_big_endian];
    if ((high & 0xfc00) != 0xd800 || (low & 0xfc00) != 0xdc00) return false;
    text_add_point(out, 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff));
    *rest = slice_skip(*rest, 4);
    return true;
}

/* Converts up to the first unit that is not a whole character. `rest` is the end of `bytes`. */
static void take_units(struct buf *out, struct buf *bytes, struct slice *rest, iconv_t converter)
{
    size_t room = rest->len / 2 * 3;
    char *from = bytes->at + (bytes->len - rest->len), *to = buf_extend(out, room);
    (void)iconv(converter, &from, &rest->len, &to, &room);
    buf_truncate(out, out->len - room);
    rest->at = from;
}

/* Replaces UTF-16 with UTF-8. On a failure, it keeps the text before the cause. glibc loads UTF-16
 * from a module, which the static program must not do (app/static.c). UCS-2 is built in, and lacks
 * only the pairs. */
static bool convert(struct buf *bytes, bool is_big_endian)
{
    struct buf text = {.max = 2 * bytes->len};
    struct slice rest = buf_slice(bytes);
    iconv_t converter = iconv_open("UTF-8", is_big_endian ? "UCS-2BE" : "UCS-2LE");
    if ((intptr_t)converter != -1) {
        do
            take_units(&text, bytes, &rest, converter);
        while (take_pair(&text, &rest, is_big_endian));
        (void)iconv_close(converter);
    }
    forget(bytes);
    *bytes = text;
    return rest.len == 0;
}

/* Takes the next line without its end: LF, CRLF, or the lone CR of spreadsheets on macOS. Returns
 * false if the line has no such end. */
static bool take_line(struct slice *rest, struct slice *line)
{
    size_t len = 0;
    while (len < rest->len && rest->at[len] != '\n' && rest->at[len] != '\r')
        len++;
    *line = slice_first(*rest, len);
    *rest = slice_skip(*rest, len);
    return slice_take(rest, "\r\n") || slice_take(rest, "\r") || slice_take(rest, "\n");
}

/* The number of the line in which the text ends. */
static size_t last_line(struct slice text)
{
    size_t number = 1;
    for (struct slice line; take_line(&text, &line);)
        number++;
    return number;
}

static int add_lines(struct buf *out, struct slice text, const char *name, struct errmsg *errmsg)
{
    size_t len = slice_find(text, '\0');
    if (len < text.len)
        return errmsg_fail(errmsg, ERR_FORMAT,
                           "%s: line %zu is not plain text. Save the file as UTF-8 text or CSV",
                           name, last_line(slice_first(text, len)));
    for (bool has_end = true; has_end;) {
        struct slice line;
        has_end = take_line(&text, &line);
        while (line.len > 0 && (line.at[line.len - 1] == ' ' || line.at[line.len - 1] == '\t'))
            line.len--;
        buf_add(out, line);
        if (has_end) buf_add_char(out, '\n');
    }
    return 0;
}

static int add_text(struct buf *out, struct buf *bytes, const char *name, bool keeps_lines,
                    struct errmsg *errmsg)
{
    bool is_whole = true;
    if (slice_starts(buf_slice(bytes), slice_of("\xff\xfe")))
        is_whole = convert(bytes, false);
    else if (slice_starts(buf_slice(bytes), slice_of("\xfe\xff")))
        is_whole = convert(bytes, true);
    /* Some tools add a mark to a file that has one. */
    struct slice text = encoding_skip_mark(encoding_skip_mark(buf_slice(bytes)));
    int rv = 0;
    if (keeps_lines)
        buf_add(out, text);
    else
        rv = add_lines(out, text, name, errmsg);
    if (rv != 0 || is_whole) return rv;
    return errmsg_fail(errmsg, ERR_FORMAT,
                       "%s: line %zu has a character that cannot be read from UTF-16. Remove it",
                       name, last_line(text));
}

static int load(struct buf *out, const char *name, FILE *stream, bool keeps_lines,
                struct errmsg *errmsg)
{
    struct buf bytes = {.max = 4 * out->max}; /* an empty line takes four bytes in UTF-16 */
    int rv = read_bytes(&bytes, name, stream, errmsg);
    bool is_cut = bytes.overflowed;
    if (rv == 0 && !is_cut) rv = add_text(out, &bytes, name, keeps_lines, errmsg);
    forget(&bytes);
    if (rv != 0 || !(is_cut || out->overflowed)) return rv;
    return errmsg_fail(errmsg, ERR_TOO_LARGE, "%s: larger than %zu bytes", name, out->max);
}

int saved_text_load(struct buf *out, const char *name, FILE *stream, struct errmsg *errmsg)
{
    return load(out, name, stream, false, errmsg);
}

int saved_text_decode(struct buf *out, const char *name, FILE *stream, struct errmsg *errmsg)
{
    return load(out, name, stream, true, errmsg);
}
