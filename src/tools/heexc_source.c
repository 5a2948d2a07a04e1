/* Reads the templates' text, and reports errors with their position. */
#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>

#include "tools/heexc.h"

void fail(struct place place, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fprintf(stderr, "%s:%u:%u: error: ", c.source->path, place.line, place.column);
    vfprintf(stderr, format, args);
    fputc('\n', stderr);
    va_end(args);
    exit(1);
}

void add_text(struct slice text)
{
    if (text.len > sizeof c.text - c.text_len)
        fail(c.source->place, "the template has too much text");
    if (text.len > 0) memcpy(c.text + c.text_len, text.at, text.len);
    c.text_len += text.len;
}

void add_code(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    size_t room = sizeof c.code - c.code_len;
    int len = vsnprintf(c.code + c.code_len, room, format, args);
    va_end(args);
    if (len < 0 || (size_t)len >= room)
        fail(c.source->place, "the template has too many holes or blocks");
    c.code_len += (size_t)len;
}

void add_line(unsigned line)
{
    add_code("#line %u \"%s\"\n", line, c.source->path);
}

void put(char out[EXPRESSION_MAX], struct place place, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int len = vsnprintf(out, EXPRESSION_MAX, format, args);
    va_end(args);
    if (len < 0 || len >= EXPRESSION_MAX) fail(place, "the expression is too long");
}

/* ---- the source ---- */

struct slice rest(void)
{
    return slice_skip(c.source->text, c.source->place.at);
}

bool ahead(const char *word)
{
    return slice_starts(rest(), slice_from(word));
}

char next(void)
{
    struct slice left = rest();
    return left.len == 0 ? '\0' : left.at[0];
}

struct slice take(size_t count)
{
    struct slice taken = slice_first(rest(), count);
    struct place *place = &c.source->place;
    for (size_t i = 0; i < taken.len; i++) {
        bool is_continued =
            ((unsigned char)taken.at[i] & 0xc0) == 0x80; /* a later byte of a UTF-8 character */
        if (taken.at[i] == '\n')
            *place = (struct place){place->at, place->line + 1, 1};
        else if (!is_continued)
            place->column++;
    }
    place->at += taken.len;
    return taken;
}

bool is_space(char byte)
{
    return byte == ' ' || byte == '\t' || byte == '\n' || byte == '\r';
}

void skip_space(void)
{
    while (is_space(next()))
        take(1);
}

bool is_name(char byte)
{
    return isalnum((unsigned char)byte) || byte == '_';
}

struct slice take_while(bool (*is)(char))
{
    size_t len = 0;
    for (struct slice left = rest(); len < left.len && is(left.at[len]);)
        len++;
    return take(len);
}

struct slice take_until(const char *end, const char *what)
{
    struct place start = c.source->place;
    size_t len = slice_search(rest(), slice_from(end));
    if (len == rest().len) fail(start, "%s is not closed with %s", what, end);
    struct slice inside = take(len);
    take(strlen(end));
    return inside;
}

struct source *open_source(const char *path, struct place place)
{
    struct source *source = &c.sources[c.sources_count];
    struct source *from = c.source == NULL ? source : c.source;
    if (c.sources_count == SOURCES_MAX) fail(place, "too many includes");
    snprintf(source->path, sizeof source->path, "%s", path);
    source->place = (struct place){0, 1, 1};
    c.source = from;

    FILE *file = fopen(path, "rb");
    if (file == NULL) fail(place, "cannot open %s: %s", path, strerror(errno));
    char *at = c.source_text + c.source_len;
    size_t room = sizeof c.source_text - c.source_len;
    size_t len = fread(at, 1, room, file);
    bool failed = ferror(file) != 0;
    fclose(file);
    if (failed) fail(place, "cannot read %s", path);
    if (len == room) fail(place, "%s is too large", path);
    if (memchr(at, '\0', len) != NULL) fail(place, "%s contains a NUL byte", path);
    c.source_len += len;
    source->text = slice_make(at, len);
    c.sources_count++;
    return source;
}
