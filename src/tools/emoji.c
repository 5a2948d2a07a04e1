/* Turns emoji.json of the npm package emoji-datasource into the list that pages request
 * (src/base/emoji_list.h). It keeps a twentieth of the bytes. An index of its short names lets
 * src/slack find emoji in the same list.
 *
 *     livetea_emoji emoji.json OUTPUT.c
 *
 * The list is {"groups":[["Flags","EMOJI",...],...]}, in Unicode's order. Each EMOJI has up to five
 * fields with "|" between them, and leaves out empty ones at its end:
 *
 *     the emoji | its short names, with blanks between | Unicode's name, if it has other words
 *     | the emoji in the lightest skin tone | the version of Unicode that added it, from 13 on
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/emoji_list.h"
#include "base/file.h"
#include "base/json.h"

enum { FILE_MAX = 16 * 1024 * 1024, EMOJI_MAX = 8192, FIRST_CHECKED_VERSION = 13 };

static const char *list_text;        /* for compare_names */
static uint32_t names_at[EMOJI_MAX]; /* offsets in the list */
static size_t names_count;

static void die(const char *what, const char *which)
{
    (void)fprintf(stderr, "livetea_emoji: %s: %s\n", which, what);
    exit(1);
}

static void add_point(struct buf *out, unsigned long point)
{
    static const unsigned char starts[] = {0x00, 0xC0, 0xE0, 0xF0};
    int more = (point >= 0x80) + (point >= 0x800) + (point >= 0x10000);
    buf_add_char(out, (char)(starts[more] | point >> (6 * more)));
    while (more-- > 0)
        buf_add_char(out, (char)(0x80 | (point >> (6 * more) & 0x3F)));
}

/* Adds "1F44D-1F3FB" as UTF-8. `emoji` may be NULL. */
static void add_characters(struct buf *out, const struct json *emoji)
{
    for (struct slice rest = json_text(emoji, "unified"); rest.len > 0;)
        add_point(out, strtoul(slice_cut(&rest, '-').at, NULL, 16));
}

/* Adds the words of Unicode's name that the line does not have yet. */
static void add_other_words(struct buf *line, struct slice name)
{
    size_t start = line->len;
    while (name.len > 0) {
        struct slice word = slice_cut(&name, ' ');
        size_t before = line->len;
        if (before > start) buf_add_char(line, ' ');
        for (size_t i = 0; i < word.len; i++)
            buf_add_char(line, (char)tolower((unsigned char)word.at[i]));
        if (memmem(line->at, before, line->at + line->len - word.len, word.len) != NULL)
            buf_truncate(line, before);
    }
}

static void add_emoji(struct buf *out, const struct json *emoji)
{
    const struct json *names = json_get(emoji, "short_names");
    const struct json *tones = json_get(emoji, "skin_variations");
    const struct json *light = json_get(tones, "1F3FB");
    struct slice version = json_text(emoji, "added_in");
    LOCAL_BUF(line, FILE_MAX);
    add_characters(&line, emoji);
    size_t start = out->len + strlen(",\""); /* of the line, whose first fields need no escapes */
    for (size_t i = 0; i < json_count(names); i++) {
        buf_add_char(&line, i == 0 ? '|' : ' ');
        if (names_count == EMOJI_MAX) die("are too many", "short_names");
        names_at[names_count++] = (uint32_t)(start + line.len);
        buf_add(&line, json_slice(json_at(names, i)));
    }
    buf_add_char(&line, '|');
    add_other_words(&line, json_text(emoji, "name"));
    buf_add_char(&line, '|');
    add_characters(&line, light != NULL ? light : json_get(tones, "1F3FB-1F3FB"));
    buf_add_char(&line, '|');
    if (version.len > 0 && strtol(version.at, NULL, 10) >= FIRST_CHECKED_VERSION)
        buf_add(&line, version);
    while (line.at[line.len - 1] == '|')
        line.len--;
    json_add_text(out, NULL, buf_slice(&line));
}

static void add_list(struct buf *out, const struct json *all)
{
    static const struct json *sorted[EMOJI_MAX];
    struct slice group = slice_of("");
    for (size_t i = 0; i < json_count(all); i++) {
        int64_t place = -1;
        (void)json_to_i64(json_get(json_at(all, i), "sort_order"), &place);
        if (place < 0 || place >= EMOJI_MAX || sorted[place] != NULL)
            die("is invalid", "sort_order");
        sorted[place] = json_at(all, i);
    }
    buf_add(out, slice_of("{\"groups\":[["));
    for (size_t i = 0; i < EMOJI_MAX; i++) {
        struct slice category = json_text(sorted[i], "category");
        if (category.len == 0 || slice_is(category, "Component")) continue; /* bare skin tones */
        if (!slice_equal(category, group)) {
            if (group.len > 0) buf_add(out, slice_of("],["));
            json_add_text(out, NULL, category);
            group = category;
        }
        add_emoji(out, sorted[i]);
    }
    buf_add(out, slice_of("]]}"));
}

static struct json *read_json(const char *path)
{
    struct json *json = NULL;
    LOCAL_BUF(text, FILE_MAX);
    if (file_load(path, &text, NULL) != 0) die("cannot be opened", path);
    if (json_parse(&json, buf_slice(&text), NULL) != 0) die("is not JSON", path);
    return json;
}

static int compare_names(const void *a, const void *b)
{
    const char *first = list_text + *(const uint32_t *)a,
               *second = list_text + *(const uint32_t *)b;
    size_t len = strcspn(first, EMOJI_NAME_ENDS), other_len = strcspn(second, EMOJI_NAME_ENDS);
    int order = memcmp(first, second, len < other_len ? len : other_len);
    return order != 0 ? order : (int)len - (int)other_len;
}

static void write_source(const char *path, struct slice list)
{
    FILE *out = fopen(path, "wb");
    if (out == NULL) die("cannot be created", path);
    (void)fprintf(out, "/* Made by livetea_emoji; do not edit. */\n"
                       "#include \"base/emoji_list.h\"\n\nconst unsigned char emoji_list[] = {");
    for (size_t i = 0; i < list.len; i++)
        (void)fprintf(out, "%s%u,", i % 24 == 0 ? "\n" : "", (unsigned char)list.at[i]);
    (void)fprintf(out, "0};\nconst uint32_t emoji_names[] = {");
    list_text = list.at;
    qsort(names_at, names_count, sizeof *names_at, compare_names);
    for (size_t i = 0; i < names_count; i++)
        (void)fprintf(out, "%s%u,", i % 12 == 0 ? "\n" : "", (unsigned)names_at[i]);
    (void)fprintf(out, "};\nconst size_t emoji_names_count = %zu;\n", names_count);
    if (fclose(out) != 0) die("cannot be written", path);
}

int main(int argc, char **argv)
{
    if (argc != 3) die("livetea_emoji emoji.json OUTPUT.c", "usage");
    struct json *all = read_json(argv[1]);
    LOCAL_BUF(list, FILE_MAX);
    add_list(&list, all);
    write_source(argv[2], buf_slice(&list));
    json_free(all);
    return 0;
}
