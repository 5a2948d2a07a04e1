/* Recognises other forms of a word, and the word with a typo. Pure.
 *
 * Two words are forms of each other if Snowball gives them the same stem in one of the languages.
 * A text's word must also begin with the root, which is the part that the typed word shares with
 * its stems. So a search can rule out most texts, and most blocks of its filter, without stemming.
 * Accents do not count.
 */
#pragma once
#include "base/slice.h"

enum {
    FORM_BYTES_MAX = 64,   /* longer words have no forms */
    FORM_LANGUAGES_MAX = 4 /* English, two that the caller names, and Russian for Cyrillic words */
};

struct form_text { /* folded, without accents */
    uint8_t len;
    char at[FORM_BYTES_MAX];
};

struct word_forms {
    struct form_text word; /* empty if the word has no forms */
    uint8_t root_len;      /* bytes at the start of `word` */
    bool has_long_root;    /* it also counts inside a word, as in a German compound */
    bool may_have_typo;    /* the word has five letters or more */
    size_t stems_count;
    struct stem {
        char language[4]; /* "de" */
        struct form_text text;
    } stems[FORM_LANGUAGES_MAX];
};

/* `word` is folded for a search. It gets forms only if it has three letters or more, and nothing
 * else. `tags` are two languages, such as "de" or "pt-BR". Snowball may lack them. */
void word_forms_init(struct word_forms *forms, struct slice word, const char *const tags[2]);

static inline struct slice word_forms_root(const struct word_forms *forms)
{
    return slice_make(forms->word.at, forms->root_len);
}

/* Removes the next run of letters and digits from `rest`. Returns it, or nothing at the end. */
struct slice word_next(struct slice *rest);

/* `word` is one from word_next, as it was written. */
bool word_is_form(const struct word_forms *forms, struct slice word);

/* Finds a word with one wrong, missing, added or swapped letter, or else returns nothing. `bare` is
 * a text that is folded without accents. */
struct slice word_find_typo(const struct word_forms *forms, struct slice bare);

typedef void (*spelling_fn)(void *owner, struct slice spelling);

/* Passes on texts that stand for all the results of word_find_typo. Each result has one of them, or
 * its two parts around a blank. */
void word_typo_spellings(const struct word_forms *forms, spelling_fn take, void *owner);
