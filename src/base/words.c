#include "base/words.h"

#include "base/ascii.h"

enum { ACCEPTED_MAX = 512 /* bytes of a header that are read */, WEIGHT_MAX = 1000 };

static const char *after(const char *text)
{
    return text + strlen(text) + 1;
}

/* Returns the translation's first form, or NULL. */
static const char *find(const struct language *language, const char *context, const char *text)
{
    for (size_t low = 0, high = language->entries_count; low < high;) {
        size_t middle = (low + high) / 2;
        const char *entry = language->texts + language->entries[middle];
        int order = strcmp(text, entry);
        if (order == 0) order = strcmp(context, after(entry));
        if (order == 0) return after(after(entry));
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return NULL;
}

const char *trc(uint8_t language, const char *context, const char *text)
{
    const char *found = find(&languages[language], context, text);
    return found == NULL ? text : found;
}

const char *tr(uint8_t language, const char *text)
{
    return trc(language, "", text);
}

/* The English plural is the entry's context, so an entry for another plural is never used. */
const char *trn(uint8_t language, const char *one, const char *many, uint64_t n)
{
    const char *found = find(&languages[language], many, one);
    if (found == NULL) return n == 1 ? one : many;
    for (unsigned form = languages[language].plural(n); form > 0; form--)
        found = after(found);
    return found;
}

/* ---- choosing ---- */

bool language_find(struct slice tag, uint8_t *language)
{
    for (uint8_t i = 0; i < languages_count; i++) {
        if (!ascii_is(tag, languages[i].tag)) continue;
        *language = i;
        return true;
    }
    return false;
}

/* Takes what follows "zh-". */
static bool is_traditional(struct slice rest)
{
    struct slice part = slice_cut(&rest, '-');
    return ascii_is(part, "Hant") || ascii_is(part, "TW") || ascii_is(part, "HK") ||
           ascii_is(part, "MO");
}

/* How well a language fits a range of the header. For "pt-PT", "pt" is wider and "pt-BR" related.
 * For "pt", "pt-BR" is narrower. */
enum fit { FIT_NONE, FIT_ANY, FIT_RELATED, FIT_WIDER, FIT_NARROWER, FIT_EXACT };

static enum fit fit_of(const struct language *language, struct slice range)
{
    if (ascii_is(range, language->tag)) return FIT_EXACT;
    if (language->is_for_tests) return FIT_NONE;
    if (ascii_is(range, "*")) return FIT_ANY;
    struct slice tag = slice_from(language->tag);
    struct slice ours = slice_cut(&tag, '-'), theirs = slice_cut(&range, '-');
    if (theirs.len == 0 || ours.len != theirs.len || strncasecmp(ours.at, theirs.at, ours.len) != 0)
        return FIT_NONE;
    if (slice_is(ours, "zh") && is_traditional(tag) != is_traditional(range)) return FIT_NONE;
    return tag.len == 0 ? FIT_WIDER : range.len == 0 ? FIT_NARROWER : FIT_RELATED;
}

/* Reads "q=0.8" as 800. An invalid weight is 0. */
static unsigned weight_of(struct slice text)
{
    if (text.len == 0) return WEIGHT_MAX;
    if (!ascii_is(slice_cut(&text, '='), "q")) return 0;
    struct slice whole = slice_cut(&text, '.');
    if (!slice_is(whole, "0")) return slice_is(whole, "1") ? WEIGHT_MAX : 0;
    uint64_t weight = 0;
    slice_to_u64(slice_first(text, 3), &weight);
    for (size_t digits = text.len; digits < 3; digits++)
        weight *= 10;
    return (unsigned)weight;
}

/* Ranks a language by weight, then by position in the header, then by fit. 0: not acceptable. */
static uint64_t rank_of(const struct language *language, struct slice accepted)
{
    uint64_t named = 0, any = 0;
    bool is_excluded = false, has_chinese = false;
    while (accepted.len > 0) {
        struct slice item = slice_cut(&accepted, ',');
        struct slice range = slice_trim(slice_cut(&item, ';'));
        /* Browsers add "zh" after "zh-TW". That does not ask for simplified Chinese. */
        if (has_chinese && ascii_is(range, "zh")) continue;
        has_chinese = has_chinese || ascii_is(slice_first(range, 3), "zh-");
        enum fit fit = fit_of(language, range);
        uint64_t weight = weight_of(slice_trim(item));
        uint64_t rank = weight == 0 ? 0 : weight << 32 | accepted.len << 8 | (uint64_t)fit;
        if (fit == FIT_EXACT && weight == 0) return 0;
        if (fit == FIT_NARROWER && weight == 0) is_excluded = true;
        if (fit == FIT_ANY) any = rank;
        if (fit > FIT_ANY && rank > named) named = rank;
    }
    return named > 0 || is_excluded ? named : any;
}

uint8_t language_choose(struct slice accepted, uint8_t fallback)
{
    if (accepted.len > ACCEPTED_MAX) {
        accepted.len = ACCEPTED_MAX;
        while (accepted.len > 0 && accepted.at[accepted.len] != ',')
            accepted.len--;
    }
    uint8_t best = fallback;
    uint64_t highest = rank_of(&languages[fallback], accepted);
    for (uint8_t i = 0; i < languages_count; i++) {
        uint64_t rank = rank_of(&languages[i], accepted);
        if (rank <= highest) continue;
        best = i;
        highest = rank;
    }
    return best;
}

/* ---- sentences ---- */

static void add_word(struct buf *out, bool is_html, struct word word)
{
    bool is_isolated = is_html && word.kind == WORD_IS_NAME;
    if (is_isolated) buf_add(out, slice_of("<bdi>"));
    if (word.kind == WORD_IS_NUMBER)
        buf_add_u64(out, word.number);
    else if (is_html && word.kind != WORD_IS_MARKUP)
        buf_add_html(out, word.text);
    else
        buf_add(out, word.text);
    if (is_isolated) buf_add(out, slice_of("</bdi>"));
}

void words_add(struct buf *out, bool is_html, const char *sentence, const struct word *values,
               size_t count)
{
    uint64_t next = 1;
    for (struct slice rest = slice_from(sentence); rest.len > 0;) {
        add_word(out, is_html, WORD_TEXT(slice_cut(&rest, '%')));
        if (slice_take(&rest, "%")) {
            buf_add_char(out, '%');
        } else if (rest.len > 0) {
            struct slice directive = slice_cut(&rest, 's');
            uint64_t position = next++;
            slice_to_u64(slice_cut(&directive, '$'), &position);
            if (position - 1 < count) add_word(out, is_html, values[position - 1]);
        }
    }
}
