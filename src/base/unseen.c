#include "base/unseen.h"

#include <stddef.h>

enum {
    NON_JOINER = 0x200c,
    JOINER = 0x200d,
    EMOJI_STYLE = 0xfe0f,  /* shows the character before it as an emoji */
    KEYCAP = 0x20e3,       /* a digit in a box */
    BLACK_SQUARE = 0x2b1b, /* part of the emoji "black bird" */
    BLACK_FLAG = 0x1f3f4,
    SINHALA_VIRAMA = 0xdca,
    MONGOLIAN_SEPARATOR = 0x180e /* before a last vowel that is written apart */
};

struct range {
    uint32_t first, last;
};

/* DerivedCoreProperties.txt: Default_Ignorable_Code_Point */
static const struct range unseen[] = {
    {0xad, 0xad},       {0x34f, 0x34f},    {0x61c, 0x61c},   {0x115f, 0x1160}, {0x17b4, 0x17b5},
    {0x180b, 0x180f},   {0x200b, 0x200f},  {0x202a, 0x202e}, {0x2060, 0x206f}, {0x3164, 0x3164},
    {0xfe00, 0xfe0f},   {0xfeff, 0xfeff},  {0xffa0, 0xffa0}, {0xfff0, 0xfff8}, {0x1bca0, 0x1bca3},
    {0x1d173, 0x1d17a}, {0xe0000, 0xe0fff}};

/* emoji-data.txt: Emoji without Emoji_Presentation, which look like text unless
 * EMOJI_STYLE follows */
static const struct range signs[] = {
    {0xa9, 0xa9},       {0xae, 0xae},       {0x203c, 0x203c},   {0x2049, 0x2049},
    {0x2122, 0x2122},   {0x2139, 0x2139},   {0x2194, 0x2199},   {0x21a9, 0x21aa},
    {0x2328, 0x2328},   {0x23cf, 0x23cf},   {0x23ed, 0x23ef},   {0x23f1, 0x23f2},
    {0x23f8, 0x23fa},   {0x24c2, 0x24c2},   {0x25aa, 0x25ab},   {0x25b6, 0x25b6},
    {0x25c0, 0x25c0},   {0x25fb, 0x25fc},   {0x2600, 0x2604},   {0x260e, 0x260e},
    {0x2611, 0x2611},   {0x2618, 0x2618},   {0x261d, 0x261d},   {0x2620, 0x2620},
    {0x2622, 0x2623},   {0x2626, 0x2626},   {0x262a, 0x262a},   {0x262e, 0x262f},
    {0x2638, 0x263a},   {0x2640, 0x2640},   {0x2642, 0x2642},   {0x265f, 0x2660},
    {0x2663, 0x2663},   {0x2665, 0x2666},   {0x2668, 0x2668},   {0x267b, 0x267b},
    {0x267e, 0x267e},   {0x2692, 0x2692},   {0x2694, 0x2697},   {0x2699, 0x2699},
    {0x269b, 0x269c},   {0x26a0, 0x26a0},   {0x26a7, 0x26a7},   {0x26b0, 0x26b1},
    {0x26c8, 0x26c8},   {0x26cf, 0x26cf},   {0x26d1, 0x26d1},   {0x26d3, 0x26d3},
    {0x26e9, 0x26e9},   {0x26f0, 0x26f1},   {0x26f4, 0x26f4},   {0x26f7, 0x26f9},
    {0x2702, 0x2702},   {0x2708, 0x2709},   {0x270c, 0x270d},   {0x270f, 0x270f},
    {0x2712, 0x2712},   {0x2714, 0x2714},   {0x2716, 0x2716},   {0x271d, 0x271d},
    {0x2721, 0x2721},   {0x2733, 0x2734},   {0x2744, 0x2744},   {0x2747, 0x2747},
    {0x2763, 0x2764},   {0x27a1, 0x27a1},   {0x2934, 0x2935},   {0x2b05, 0x2b07},
    {0x3030, 0x3030},   {0x303d, 0x303d},   {0x3297, 0x3297},   {0x3299, 0x3299},
    {0x1f170, 0x1f171}, {0x1f17e, 0x1f17f}, {0x1f202, 0x1f202}, {0x1f237, 0x1f237},
    {0x1f321, 0x1f321}, {0x1f324, 0x1f32c}, {0x1f336, 0x1f336}, {0x1f37d, 0x1f37d},
    {0x1f396, 0x1f397}, {0x1f399, 0x1f39b}, {0x1f39e, 0x1f39f}, {0x1f3cb, 0x1f3ce},
    {0x1f3d4, 0x1f3df}, {0x1f3f3, 0x1f3f3}, {0x1f3f5, 0x1f3f5}, {0x1f3f7, 0x1f3f7},
    {0x1f43f, 0x1f43f}, {0x1f441, 0x1f441}, {0x1f4fd, 0x1f4fd}, {0x1f549, 0x1f54a},
    {0x1f56f, 0x1f570}, {0x1f573, 0x1f579}, {0x1f587, 0x1f587}, {0x1f58a, 0x1f58d},
    {0x1f590, 0x1f590}, {0x1f5a5, 0x1f5a5}, {0x1f5a8, 0x1f5a8}, {0x1f5b1, 0x1f5b2},
    {0x1f5bc, 0x1f5bc}, {0x1f5c2, 0x1f5c4}, {0x1f5d1, 0x1f5d3}, {0x1f5dc, 0x1f5de},
    {0x1f5e1, 0x1f5e1}, {0x1f5e3, 0x1f5e3}, {0x1f5e8, 0x1f5e8}, {0x1f5ef, 0x1f5ef},
    {0x1f5f3, 0x1f5f3}, {0x1f5fa, 0x1f5fa}, {0x1f6cb, 0x1f6cb}, {0x1f6cd, 0x1f6cf},
    {0x1f6e0, 0x1f6e5}, {0x1f6e9, 0x1f6e9}, {0x1f6f0, 0x1f6f0}, {0x1f6f3, 0x1f6f3}};

/* the letter Ra in Devanagari, Bengali, Assamese and Kannada */
static const struct range letters_ra[] = {
    {0x930, 0x930}, {0x9b0, 0x9b0}, {0x9f0, 0x9f0}, {0xcb0, 0xcb0}};

/* From ArabicShaping.txt, for the Arabic script: letters that join the next one, letters that join
 * the previous one, and marks between letters, which do not matter. */
static const struct range join_next[] = {
    {0x620, 0x620}, {0x626, 0x626}, {0x628, 0x628}, {0x62a, 0x62e}, {0x633, 0x63f}, {0x641, 0x647},
    {0x649, 0x64a}, {0x66e, 0x66f}, {0x678, 0x687}, {0x69a, 0x6bf}, {0x6c1, 0x6c2}, {0x6cc, 0x6cc},
    {0x6ce, 0x6ce}, {0x6d0, 0x6d1}, {0x6fa, 0x6fc}, {0x6ff, 0x6ff}, {0x750, 0x758}, {0x75c, 0x76a},
    {0x76d, 0x770}, {0x772, 0x772}, {0x775, 0x777}, {0x77a, 0x77f}, {0x886, 0x886}, {0x889, 0x88d},
    {0x8a0, 0x8a9}, {0x8af, 0x8b0}, {0x8b3, 0x8b8}, {0x8ba, 0x8c8}};
static const struct range join_before[] = {
    {0x620, 0x620}, {0x622, 0x63f}, {0x641, 0x64a}, {0x66e, 0x66f}, {0x671, 0x673}, {0x675, 0x6d3},
    {0x6d5, 0x6d5}, {0x6ee, 0x6ef}, {0x6fa, 0x6fc}, {0x6ff, 0x6ff}, {0x750, 0x77f}, {0x870, 0x882},
    {0x886, 0x886}, {0x889, 0x88e}, {0x8a0, 0x8ac}, {0x8ae, 0x8c8}};
static const struct range arabic_marks[] = {{0x610, 0x61a}, {0x64b, 0x65f}, {0x670, 0x670},
                                            {0x6d6, 0x6dc}, {0x6df, 0x6e4}, {0x6e7, 0x6e8},
                                            {0x6ea, 0x6ed}, {0x898, 0x89f}, {0x8ca, 0x8e1}};

/* The ranges must be sorted. */
static bool is_among(const struct range *ranges, size_t count, uint32_t point)
{
    for (size_t i = 0; i < count && point >= ranges[i].first; i++)
        if (point <= ranges[i].last) return true;
    return false;
}

#define IS_AMONG(ranges, point) is_among(ranges, sizeof(ranges) / sizeof *(ranges), point)

bool unseen_is(uint32_t point)
{
    return IS_AMONG(unseen, point);
}

bool unseen_ignores(uint32_t point)
{
    return IS_AMONG(arabic_marks, point);
}

static bool is_indic(uint32_t point)
{
    return point >= 0x900 && point <= 0xdff;
}

/* A virama removes a letter's vowel. It has the same place in each Indic block except Sinhala. */
static bool is_virama(uint32_t point)
{
    return (is_indic(point) && point < 0xd80 && point % 0x80 == 0x4d) || point == SINHALA_VIRAMA;
}

/* May a joiner stand between this letter and the virama? It changes the form of the next letter. */
static bool joins_virama(uint32_t letter, uint32_t virama)
{
    bool is_sinhala = letter >= 0xd9a && letter <= 0xdc6;
    return is_sinhala ? virama == SINHALA_VIRAMA : IS_AMONG(letters_ra, letter);
}

/* May it be next to a joiner in an emoji? */
static bool is_emoji_part(uint32_t point)
{
    return (point >= 0x1f000 && point <= 0x1faff) || point == BLACK_SQUARE ||
           IS_AMONG(signs, point);
}

static bool has_keycap(uint32_t point)
{
    return (point >= '0' && point <= '9') || point == '#' || point == '*';
}

bool unseen_is_needed(uint32_t before, uint32_t point, uint32_t next)
{
    switch (point) {
    case EMOJI_STYLE: return next == KEYCAP ? has_keycap(before) : IS_AMONG(signs, before);
    case JOINER:
        if (is_virama(before)) return true;
        if (is_virama(next)) return joins_virama(before, next);
        return (is_emoji_part(before) || before == EMOJI_STYLE) && is_emoji_part(next);
    case NON_JOINER:
        return (is_virama(before) && is_indic(next)) ||
               (IS_AMONG(join_next, before) && IS_AMONG(join_before, next));
    case MONGOLIAN_SEPARATOR:
        return before >= 0x1820 && before <= 0x1878 && (next == 0x1820 || next == 0x1821);
    default: return false;
    }
}

/* ---- hidden text ---- */

static const struct slice flags[] = {
    SLICE("\U000e0067\U000e0062\U000e0065\U000e006e\U000e0067\U000e007f"),
    SLICE("\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"),
    SLICE("\U000e0067\U000e0062\U000e0077\U000e006c\U000e0073\U000e007f")};

/* the variation selectors, and the invisible block with the tags */
static const struct range hiding[] = {
    {0x180b, 0x180d}, {0x180f, 0x180f}, {0xfe00, 0xfe0f}, {0xe0000, 0xe0fff}};

static const struct range ideographs[] = {{0x3400, 0x9fff}, {0xf900, 0xfaff}, {0x20000, 0x3ffff}};

size_t unseen_flag_letters(struct slice rest)
{
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++)
        if (slice_starts(rest, flags[i])) return flags[i].len;
    return 0;
}

bool unseen_is_part_of_flag(struct slice run)
{
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++)
        if (slice_search(flags[i], run) < flags[i].len) return true;
    return false;
}

bool unseen_is_selector(uint32_t point)
{
    return IS_AMONG(hiding, point) && (point < 0xe0000 || (point >= 0xe0100 && point <= 0xe01ef));
}

bool unseen_has_variant(uint32_t point, uint32_t selector)
{
    if (selector >= 0xe0000) return IS_AMONG(ideographs, point);
    if (selector < 0xfe00) return point >= 0x1820 && point <= 0x18aa; /* Mongolian */
    /* No script before Myanmar has variants. */
    return has_keycap(point) || IS_AMONG(signs, point) || (point >= 0x1000 && !unseen_is(point));
}

bool unseen_may_hide(uint32_t point)
{
    return IS_AMONG(hiding, point);
}
