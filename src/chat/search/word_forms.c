#include "chat/search/word_forms.h"

#include <libstemmer.h>

#include "base/text.h"

enum { STEM_MIN = 3, TYPO_MIN = 5, LONG_ROOT_MIN = 6 }; /* letters */
enum { CYRILLIC_FIRST = 0x400, CYRILLIC_LAST = 0x4ff, ARABIC_LAST = 0x6ff };

static struct slice slice_of_form(const struct form_text *text)
{
    return slice_make(text->at, text->len);
}

/* Returns false if the text is too long, or has nothing but accents. */
static bool set_bare(struct form_text *out, struct slice text)
{
    LOCAL_BUF(bare, FORM_BYTES_MAX);
    text_fold_search(&bare, text, true);
    if (bare.overflowed || bare.len == 0) return false;
    memcpy(out->at, bare.at, bare.len);
    out->len = (uint8_t)bare.len;
    return true;
}

/* A stemmer belongs to one thread. Making one is about as cheap as using it, so none is kept.
 * Returns false for an unknown language. */
static bool find_stem(struct form_text *out, const char *language, struct slice word)
{
    struct sb_stemmer *stemmer = sb_stemmer_new(language, NULL);
    if (stemmer == NULL) return false;
    const sb_symbol *stem = sb_stemmer_stem(stemmer, (const sb_symbol *)word.at, (int)word.len);
    bool is_found =
        stem != NULL && set_bare(out, slice_make(stem, (size_t)sb_stemmer_length(stemmer)));
    sb_stemmer_delete(stemmer);
    return is_found;
}

/* ---- the typed word ---- */

/* The bytes at the start of the word that its other forms have too. */
static size_t shared_len(struct slice word, struct slice stem, bool is_english)
{
    /* English stems restore the e of "hoping", and turn the y of "policy" into an i. */
    char last = stem.at[stem.len - 1];
    if (is_english && (last == 'e' || (last == 'i' && word.len > stem.len))) stem.len--;
    size_t len = 0;
    while (len < word.len && len < stem.len && word.at[len] == stem.at[len])
        len++;
    return text_beginning(word, len).len;
}

static void add_stem(struct word_forms *forms, struct slice tag, struct slice word)
{
    struct stem stem = {.language = ""};
    struct slice language = slice_cut(&tag, '-'), bare = slice_of_form(&forms->word);
    if (language.len >= sizeof stem.language) return;
    for (size_t i = 0; i < forms->stems_count; i++)
        if (slice_is(language, forms->stems[i].language)) return;
    memcpy(stem.language, language.at, language.len);
    if (!find_stem(&stem.text, stem.language, word)) return;
    size_t len = shared_len(bare, slice_of_form(&stem.text), slice_is(language, "en"));
    if (text_code_points(slice_of_form(&stem.text)) < STEM_MIN ||
        text_code_points(slice_first(bare, len)) < STEM_MIN - 1)
        return;
    if (len < forms->root_len) forms->root_len = (uint8_t)len;
    forms->stems[forms->stems_count++] = stem;
}

/* In the scripts after Arabic, a mark makes another word, or words have no blanks between them. */
static bool has_only_letters(struct slice word)
{
    while (word.len > 0) {
        uint32_t point = text_next(&word);
        if (point <= '9' || point > ARABIC_LAST || text_kind(point) != TEXT_LETTER) return false;
    }
    return true;
}

void word_forms_init(struct word_forms *forms, struct slice word, const char *const tags[2])
{
    *forms = (struct word_forms){.stems_count = 0};
    size_t letters = text_code_points(word);
    if (letters < STEM_MIN || !has_only_letters(word) || !set_bare(&forms->word, word)) return;
    forms->root_len = forms->word.len;
    forms->may_have_typo = text_code_points(slice_of_form(&forms->word)) >= TYPO_MIN;
    struct slice rest = word;
    uint32_t first = text_next(&rest);
    add_stem(forms, slice_of("en"), word);
    add_stem(forms, slice_from(tags[0]), word);
    add_stem(forms, slice_from(tags[1]), word);
    if (first >= CYRILLIC_FIRST && first <= CYRILLIC_LAST) add_stem(forms, slice_of("ru"), word);
    forms->has_long_root = text_code_points(word_forms_root(forms)) >= LONG_ROOT_MIN;
}

/* ---- the words of a text ---- */

/* Removes code points while they are letters, or while they are not. */
static void skip_while(struct slice *rest, bool is_letter)
{
    while (rest->len > 0) {
        struct slice after = slice_skip(*rest, 1);
        bool is_one = text_is_alnum(rest->at[0]);
        if ((unsigned char)rest->at[0] >= 0x80) {
            after = *rest;
            is_one = text_kind(text_next(&after)) == TEXT_LETTER;
        }
        if (is_one != is_letter) return;
        *rest = after;
    }
}

struct slice word_next(struct slice *rest)
{
    skip_while(rest, false);
    struct slice word = *rest;
    skip_while(rest, true);
    return slice_first(word, word.len - rest->len);
}

bool word_is_form(const struct word_forms *forms, struct slice word)
{
    struct form_text bare, stem;
    struct slice root = word_forms_root(forms);
    if (root.len == 0 || word.len == 0) return false;
    bool begins_otherwise = text_is_alnum(word.at[0]) && (word.at[0] | ' ') != root.at[0];
    if ((begins_otherwise && !forms->has_long_root) || !set_bare(&bare, word)) return false;
    if (forms->has_long_root) return slice_search(slice_of_form(&bare), root) < bare.len;
    if (!slice_starts(slice_of_form(&bare), root)) return false;
    LOCAL_BUF(folded, 2 * (size_t)FORM_BYTES_MAX); /* Snowball's rules need the accents */
    text_fold_search(&folded, word, false);
    for (size_t i = 0; i < forms->stems_count; i++) {
        if (find_stem(&stem, forms->stems[i].language, buf_slice(&folded)) &&
            slice_equal(slice_of_form(&stem), slice_of_form(&forms->stems[i].text)))
            return true;
    }
    return false;
}

/* ---- typos ---- */

/* `typed` may also be only the beginning of `word`, if `is_root`. */
static bool differs_by_one(struct slice typed, struct slice word, bool is_root)
{
    bool (*is_same)(struct slice, struct slice) = is_root ? slice_starts : slice_equal;
    size_t same = 0;
    while (same < typed.len && same < word.len && typed.at[same] == word.at[same])
        same++;
    same = text_beginning(typed, same).len;
    typed = slice_skip(typed, same);
    word = slice_skip(word, same);
    struct slice typed_rest = typed, word_rest = word;
    uint32_t in_typed = text_next(&typed_rest), in_word = text_next(&word_rest);
    if (is_same(word_rest, typed_rest) || is_same(word, typed_rest) || is_same(word_rest, typed))
        return true;
    return text_next(&typed_rest) == in_word && text_next(&word_rest) == in_typed &&
           is_same(word_rest, typed_rest);
}

/* A typo leaves the letters before the middle one as they are, or those after it. */
static bool has_a_half(struct slice text, struct slice word)
{
    struct slice first = text_beginning(word, word.len / 2), second = slice_skip(word, first.len);
    text_next(&second);
    return slice_search(text, first) < text.len || slice_search(text, second) < text.len;
}

struct slice word_find_typo(const struct word_forms *forms, struct slice bare)
{
    /* A long root stands for the whole word, so that a typo also finds other forms. */
    struct slice typed = slice_of_form(&forms->word), root = word_forms_root(forms), word = {0};
    if (!forms->may_have_typo || !has_a_half(bare, forms->has_long_root ? root : typed))
        return word;
    do {
        word = word_next(&bare);
    } while (word.len > 0 && !(forms->has_long_root ? differs_by_one(root, word, true)
                                                    : differs_by_one(typed, word, false)));
    return word;
}

void word_typo_spellings(const struct word_forms *forms, spelling_fn take, void *owner)
{
    struct slice word = forms->has_long_root ? word_forms_root(forms) : slice_of_form(&forms->word);
    LOCAL_BUF(spelling, FORM_BYTES_MAX);
    for (struct slice rest = word; rest.len > 0;) {
        struct slice before = slice_first(word, word.len - rest.len), letter = rest;
        text_next(&rest);
        letter.len -= rest.len;
        /* This letter is wrong or too many, or one beside it is missing. */
        buf_reset(&spelling);
        buf_add(&spelling, before);
        buf_add_char(&spelling, ' ');
        buf_add(&spelling, rest);
        take(owner, buf_slice(&spelling));
        if (rest.len == 0) return;
        /* It is swapped with the next one. */
        struct slice after = rest;
        text_next(&after);
        buf_truncate(&spelling, before.len);
        buf_add(&spelling, slice_first(rest, rest.len - after.len));
        buf_add(&spelling, letter);
        buf_add(&spelling, after);
        take(owner, buf_slice(&spelling));
    }
}
