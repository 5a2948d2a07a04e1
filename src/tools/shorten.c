#include "tools/shorten.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

struct text {
    const char *start, *in;
    char *out; /* never after `in` */
};

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static bool is_word(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '$' || (unsigned char)c >= 0x80;
}

static char last(const struct text *text)
{
    return text->out == text->start ? '\0' : text->out[-1];
}

/* Copies a character, or two if the first is a backslash. Returns the first. */
static char copy(struct text *text)
{
    char c = *text->in;
    if (c != '\0') *text->out++ = *text->in++;
    if (c == '\\' && *text->in != '\0') *text->out++ = *text->in++;
    return c;
}

/* Skips white space and comments. Returns '\n' if they contained a line break, ' ' if not, and 0 if
 * there were none. */
static char skip_gap(struct text *text, bool has_line_comments)
{
    const char *from = text->in;
    for (;;) {
        const char *end = strncmp(text->in, "/*", 2) == 0 ? strstr(text->in + 2, "*/") : NULL;
        if (end != NULL)
            text->in = end + 2;
        else if (has_line_comments && strncmp(text->in, "//", 2) == 0)
            text->in += strcspn(text->in, "\n");
        else if (isspace((unsigned char)*text->in))
            text->in++;
        else
            break;
    }
    if (text->in == from) return '\0';
    return memchr(from, '\n', (size_t)(text->in - from)) != NULL ? '\n' : ' ';
}

static void copy_string(struct text *text)
{
    char quote = copy(text);
    while (*text->in != '\0' && copy(text) != quote)
        continue;
}

static void copy_pattern(struct text *text)
{
    bool is_in_class = false;
    (void)copy(text);
    for (char c; (c = copy(text)) != '\0' && (c != '/' || is_in_class);)
        is_in_class = c == '[' || (is_in_class && c != ']');
}

/* Copies a part of a template literal. Returns true if it ends with "${". */
static bool copy_template(struct text *text)
{
    (void)copy(text);
    for (char c; (c = copy(text)) != '\0' && c != '`';) {
        if (c != '$' || *text->in != '{') continue;
        (void)copy(text);
        return true;
    }
    return false;
}

/* Does a slash begin a regular expression here? After a value it divides. */
static bool expects_value(const struct text *text)
{
    if (text->out - text->start >= 6 && memcmp(text->out - 6, "return", 6) == 0) return true;
    return !is_word(last(text)) && !is_one_of(last(text), ")]\"'`");
}

/* A line break may end a statement, so it stays wherever that is possible. */
static bool needs_gap(char before, char gap, char after)
{
    if (before == '\0') return false;
    if (gap == '\n' && !is_one_of(before, ";,{([") && !is_one_of(after, "}.")) return true;
    return (is_word(before) && is_word(after)) || (before == after && is_one_of(after, "+-/"));
}

size_t shorten_script(char *script)
{
    struct text text = {script, script, script};
    unsigned long long braces = 0; /* a stack of bits; 1 = the brace is that of a "${" */
    for (;;) {
        char gap = skip_gap(&text, true), c = *text.in;
        bool is_pattern = c == '/' && expects_value(&text);
        if (c == '\0') return (size_t)(text.out - script);
        if (gap != '\0' && needs_gap(last(&text), gap, c)) *text.out++ = gap;
        bool is_template = c == '`' || (c == '}' && (braces & 1) != 0);
        if (c == '{') braces <<= 1;
        if (c == '}') braces >>= 1;
        if (is_template)
            braces = copy_template(&text) ? braces << 1 | 1 : braces;
        else if (is_pattern)
            copy_pattern(&text);
        else if (is_one_of(c, "\"'"))
            copy_string(&text);
        else
            (void)copy(&text);
    }
}

size_t shorten_style(char *style)
{
    struct text text = {style, style, style};
    for (;;) {
        char gap = skip_gap(&text, false), c = *text.in;
        if (c == '\0') return (size_t)(text.out - style);
        if (gap != '\0' && !is_one_of(last(&text), "{};:,") && !is_one_of(c, "{}"))
            *text.out++ = ' ';
        if (c == '}' && last(&text) == ';') text.out--;
        if (is_one_of(c, "\"'"))
            copy_string(&text);
        else
            (void)copy(&text);
    }
}
