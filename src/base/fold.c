/* Unicode's normal forms, for names and searches.
 *
 * utf8proc takes some 4 us for a line of text, and a search compares millions. So a table keeps
 * what each code point becomes on its own. Only marks and Korean letters depend on the one before
 * them: from the first of those on, the rest of a text is normalized as a whole.
 *
 * utf8proc_map sorts a run of marks in quadratic time. So this file calls its other steps one by
 * one, and sorts in linear time. The result is the same. */
#include <assert.h>
#include <stdatomic.h>

#include <utf8proc.h>

#include "base/mem.h"
#include "base/text.h"

enum fold { FOLD, FOLD_BARE, SEARCH, SEARCH_BARE, FOLDS }; /* FOLD_BARE and SEARCH are bits */

enum {
    FOLDED =
        UTF8PROC_STABLE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE | UTF8PROC_LUMP,
    POINTS = 0x20000, /* in the table: all scripts of today, and emoji */
    PARTS_MAX = 32,   /* code points that one decomposes into; Unicode's longest has 18 */
    TATWEEL = 0x640,  /* the line that stretches an Arabic word */
    NUKTAS = 7,       /* the combining class of the dot below a letter in Indian scripts */
    CLASSES = 256     /* Unicode's combining classes; 0 = the code point is never reordered */
};

static const int options[] = {[FOLD] = FOLDED | UTF8PROC_COMPOSE,
                              [FOLD_BARE] = FOLDED | UTF8PROC_DECOMPOSE | UTF8PROC_STRIPMARK};

/* For each code point: one of these, or BECOMES + the code point that it folds to. Every thread
 * computes the same values, so all share the table. */
enum { UNKNOWN, ASCII, NOTHING, SEVERAL, DEPENDS, BECOMES };
static _Atomic uint32_t table[FOLDS][POINTS];

static unsigned class_of(utf8proc_int32_t point)
{
    return (unsigned)utf8proc_get_property(point)->combining_class;
}

/* A stable sort by combining class. It takes one pass for each class that occurs, and Unicode has
 * fewer than 60. */
static void sort_marks(utf8proc_int32_t *marks, size_t count)
{
    struct mark {
        utf8proc_int32_t point;
        unsigned class;
    } *copy = mem_new_array(count, sizeof *copy);
    for (size_t i = 0; i < count; i++)
        copy[i] = (struct mark){marks[i], class_of(marks[i])};
    for (unsigned class = 0, next; class < CLASSES; class = next) {
        next = CLASSES;
        for (size_t i = 0; i < count; i++) {
            if (copy[i].class == class) *marks++ = copy[i].point;
            if (copy[i].class > class && copy[i].class < next) next = copy[i].class;
        }
    }
    mem_free(copy);
}

/* Puts each run of marks into canonical order. */
static void order_marks(utf8proc_int32_t *points, size_t count)
{
    for (size_t start = 0, end; start < count; start = end + 1) {
        unsigned before = 0, class;
        bool is_sorted = true;
        for (end = start; end < count && (class = class_of(points[end])) != 0; end++) {
            if (class < before) is_sorted = false;
            before = class;
        }
        if (!is_sorted) sort_marks(points + start, end - start);
    }
}

/* Appends what utf8proc_map would return. False if the text is not UTF-8. */
static bool add_mapped(struct buf *out, struct slice text, int how)
{
    utf8proc_int32_t *points = NULL, point;
    size_t count = 0, size = 0;
    while (text.len > 0) {
        utf8proc_ssize_t len =
            utf8proc_iterate((const utf8proc_uint8_t *)text.at, (utf8proc_ssize_t)text.len, &point);
        if (len < 0) {
            mem_free(points);
            return false;
        }
        if (size - count <= PARTS_MAX) { /* one more for the NUL of utf8proc_reencode */
            size = 2 * size + text.len + PARTS_MAX;
            points = mem_grow(points, size * sizeof *points);
        }
        utf8proc_ssize_t parts =
            utf8proc_decompose_char(point, points + count, PARTS_MAX, (utf8proc_option_t)how, NULL);
        assert(parts >= 0 && parts <= PARTS_MAX);
        count += (size_t)parts;
        text = slice_skip(text, (size_t)len);
    }
    if (count > 0) {
        order_marks(points, count);
        utf8proc_ssize_t len =
            utf8proc_reencode(points, (utf8proc_ssize_t)count, (utf8proc_option_t)how);
        assert(len >= 0);
        buf_append(out, points, (size_t)len);
    }
    mem_free(points);
    return true;
}

bool text_is_ascii(struct slice text)
{
    unsigned char all = 0;
    for (size_t i = 0; i < text.len; i++)
        all |= (unsigned char)text.at[i];
    return all < 0x80;
}

bool text_compose(struct buf *out, struct slice text)
{
    if (text_is_ascii(text)) {
        buf_add(out, text);
        return true;
    }
    return add_mapped(out, text, UTF8PROC_STABLE | UTF8PROC_COMPOSE);
}

/* Removes the first code point and returns it. Not text_next, because text.c calls this file. */
static uint32_t take_point(struct slice *rest)
{
    utf8proc_int32_t point;
    utf8proc_ssize_t len =
        utf8proc_iterate((const utf8proc_uint8_t *)rest->at, (utf8proc_ssize_t)rest->len, &point);
    *rest = slice_skip(*rest, len > 0 ? (size_t)len : 1);
    return len > 0 ? (uint32_t)point : 0xfffd; /* callers check texts: text_valid */
}

/* Can it join the code point before it? */
static bool joins(uint32_t point)
{
    utf8proc_category_t kind = utf8proc_category((utf8proc_int32_t)point);
    bool is_korean = point >= 0x1160 && point <= 0x11ff;
    return is_korean || (kind >= UTF8PROC_CATEGORY_MN && kind <= UTF8PROC_CATEGORY_ME);
}

/* Unicode does not see these as a letter with a mark, but people without that key do. Arabic and
 * Persian keyboards also have different forms of some letters. assets/dialogs/options.js has this
 * list. */
static uint32_t bare_letter(uint32_t point)
{
    switch (point) {
    case 0xf0:                /* ð */
    case 0x111: return 'd';   /* đ */
    case 0xf8: return 'o';    /* ø */
    case 0x127: return 'h';   /* ħ */
    case 0x131: return 'i';   /* ı */
    case 0x142: return 'l';   /* ł */
    case 0x629: return 0x647; /* ta marbuta: ha */
    case 0x649:               /* alef maksura */
    case 0x6cc: return 0x64a; /* Farsi yeh: yeh */
    case 0x671: return 0x627; /* alef wasla: alef */
    case 0x6a9: return 0x643; /* keheh: kaf */
    default: return point;
    }
}

/* Normalises a folded code point for searching. Returns 0 if a search ignores it. */
static uint32_t searched_as(uint32_t point, uint32_t before)
{
    switch (point) {
    case U'ı': return 'i';
    case 0x307: return before == 'i' ? 0 : point; /* the dot of İ */
    case U'ё': return U'е';
    case 0x5f3: return '\''; /* geresh */
    case 0x5f4: return '"';
    default: break;
    }
    if (point == 0x929 || point == 0x931 || point == 0x934) return point - 1; /* has a nukta */
    if (point < 0xe00 && class_of((utf8proc_int32_t)point) == NUKTAS) return 0;
    uint32_t digits = 0; /* each script has its digits in a row, from 0 to 9 */
    while (utf8proc_category((utf8proc_int32_t)(point - digits)) == UTF8PROC_CATEGORY_ND)
        digits++;
    return digits > 0 ? '0' + (digits - 1) % 10 : point;
}

/* Folds without the table. searched_as never needs more bytes, so it works in place. */
static void add_computed(struct buf *out, struct slice text, enum fold fold)
{
    size_t len = out->len;
    uint32_t point = 0;
    if (!add_mapped(out, text, options[fold & FOLD_BARE]) || !(fold & SEARCH)) return;
    for (struct slice rest = slice_skip(buf_slice(out), len); rest.len > 0;) {
        point = searched_as(take_point(&rest), point);
        if (point == 0) continue;
        if (point == U'œ') { /* French keyboards lack it; "oe" takes two bytes too */
            out->at[len++] = 'o';
            point = 'e';
        }
        len += (size_t)utf8proc_encode_char((utf8proc_int32_t)point, (uint8_t *)out->at + len);
    }
    buf_truncate(out, len);
}

/* `text` is one code point. */
static uint32_t look_up(enum fold fold, struct slice text)
{
    LOCAL_BUF(folded, 128);
    add_computed(&folded, text, fold);
    struct slice rest = buf_slice(&folded);
    bool is_gone = rest.len == 0;
    uint32_t point = is_gone ? 0 : take_point(&rest), result = BECOMES + point;
    if (is_gone || ((fold & FOLD_BARE) && point == TATWEEL))
        result = NOTHING;
    else if (!(fold & FOLD_BARE) && joins(point))
        result = DEPENDS;
    else if (rest.len > 0)
        result = SEVERAL;
    else if (fold & FOLD_BARE)
        result = BECOMES + bare_letter(point);
    return result;
}

/* Removes the first code point from `rest`, and returns what it becomes. */
static uint32_t next_folded(enum fold fold, struct slice *rest)
{
    struct slice text = *rest;
    uint32_t point = take_point(rest);
    text = slice_first(text, text.len - rest->len);
    if (point >= POINTS) return look_up(fold, text);
    uint32_t known = atomic_load_explicit(&table[fold][point], memory_order_relaxed);
    if (known != UNKNOWN) return known;
    known = look_up(fold, text);
    atomic_store_explicit(&table[fold][point], known, memory_order_relaxed);
    return known;
}

static void add_lower(struct buf *out, struct slice ascii)
{
    char *at = ascii.len == 0 ? NULL : buf_extend(out, ascii.len);
    for (size_t i = 0; at != NULL && i < ascii.len; i++) {
        unsigned char c = (unsigned char)ascii.at[i];
        at[i] = (char)(c + ((unsigned char)(c - 'A') < 26 ? 'a' - 'A' : 0));
    }
}

/* Adds the ASCII that `rest` begins with, and removes it. */
static void take_ascii(struct buf *out, struct slice *rest)
{
    size_t len = 0;
    while (len < rest->len && (unsigned char)rest->at[len] < 0x80)
        len++;
    add_lower(out, slice_first(*rest, len));
    *rest = slice_skip(*rest, len);
}

static void add_folded(struct buf *out, struct slice text, enum fold fold)
{
    size_t start =
        out->len; /* where `text` begins in `out`; no later mark changes what is before */
    for (struct slice rest = text; rest.len > 0;) {
        struct slice before = rest;
        uint32_t folded = (unsigned char)rest.at[0] < 0x80 ? ASCII : next_folded(fold, &rest);
        utf8proc_uint8_t bytes[4];
        if (folded == NOTHING) continue;
        if (folded == DEPENDS) {
            buf_truncate(out, start);
            add_computed(out, text, fold);
            return;
        }
        text = before;
        start = out->len;
        if (folded == ASCII)
            take_ascii(out, &rest);
        else if (folded == SEVERAL)
            add_computed(out, slice_first(before, before.len - rest.len), fold);
        else
            buf_append(out, bytes,
                       (size_t)utf8proc_encode_char((utf8proc_int32_t)(folded - BECOMES), bytes));
    }
}

void text_fold(struct buf *out, struct slice text)
{
    add_folded(out, text, FOLD);
}

void text_fold_bare(struct buf *out, struct slice text)
{
    add_folded(out, text, FOLD_BARE);
}

void text_fold_search(struct buf *out, struct slice text, bool is_bare)
{
    add_folded(out, text, is_bare ? SEARCH_BARE : SEARCH);
}

void text_fold_typed(struct buf *out, struct slice text)
{
    /* Each of these letters takes two bytes, like its spelling. */
    static const char *const letters[][2] = {{"æ", "ae"}, {"þ", "th"}};
    size_t start = out->len;
    add_folded(out, text, SEARCH_BARE);
    for (size_t at = start; at + 1 < out->len; at++) {
        for (size_t i = 0; i < sizeof letters / sizeof *letters; i++)
            if (memcmp(out->at + at, letters[i][0], 2) == 0) memcpy(out->at + at, letters[i][1], 2);
    }
}

size_t text_fold_unit(struct slice text)
{
    struct slice rest = text;
    if (rest.len > 0) take_point(&rest);
    while (rest.len > 0 && (unsigned char)rest.at[0] >= 0x80) {
        struct slice ahead = rest;
        uint32_t folded = next_folded(FOLD, &ahead);
        if (folded != DEPENDS && folded != NOTHING) break;
        rest = ahead;
    }
    return text.len - rest.len;
}
