#include "chat/search/search.h"

#include <stdio.h>

#include "base/ascii.h"
#include "base/clock.h"
#include "base/text.h"
#include "chat/markup/names.h"
#include "chat/rooms/room_rules.h"

/* ---- parsing ---- */

/* Keeps a copy of the text in search->bytes. */
static struct slice keep(struct search *search, struct slice text)
{
    char *at = search->bytes + search->used;
    text = text_beginning(text, sizeof search->bytes - search->used);
    if (text.len > 0) memcpy(at, text.at, text.len);
    search->used += text.len;
    return slice_make(at, text.len);
}

/* Does the word find texts with any marks on its letters? An alphabet's word does if it has none.
 * Hebrew and Arabic words always do, because people write their marks or leave them out. In later
 * scripts of Unicode, such as Devanagari and kana, a mark makes another word. */
static bool ignores_marks(struct slice word)
{
    enum { HEBREW_FIRST = 0x590, ARABIC_LAST = 0x6ff };
    LOCAL_BUF(folded, SEARCH_FOLD_FACTOR * SEARCH_BYTES_MAX);
    LOCAL_BUF(bare, SEARCH_FOLD_FACTOR * SEARCH_BYTES_MAX);
    text_fold_search(&folded, word, false);
    text_fold_search(&bare, word, true);
    bool is_plain = slice_equal(buf_slice(&folded), buf_slice(&bare));
    for (struct slice rest = buf_slice(&folded); rest.len > 0;) {
        uint32_t point = text_next(&rest);
        if (point >= HEBREW_FIRST && point <= ARABIC_LAST) return true;
        if (point > ARABIC_LAST) is_plain = false;
    }
    return is_plain;
}

static struct search_word keep_folded(struct search *search, struct slice text, bool is_phrase)
{
    struct search_word word = {.is_bare = ignores_marks(text), .is_phrase = is_phrase};
    LOCAL_BUF(folded, SEARCH_FOLD_FACTOR * SEARCH_BYTES_MAX);
    search_fold(&folded, &word, text);
    if (is_phrase && slice_trim(buf_slice(&folded)).len == 0) { /* it has only such signs */
        word.is_phrase = false;
        buf_reset(&folded);
        search_fold(&folded, &word, text);
    }
    word.text = keep(search, buf_slice(&folded));
    return word;
}

/* Copies the text with ordinary blanks, quotes and ASCII. Japanese keyboards and phones write
 * others. */
static struct slice with_plain_signs(char out[SEARCH_BYTES_MAX], struct slice text)
{
    size_t len = 0;
    while (text.len > 0) {
        struct slice rest = text;
        uint32_t point = text_next(&rest);
        size_t taken = text.len - rest.len;
        if (text_kind(point) == TEXT_BLANK)
            out[len++] = ' ';
        else if (point >= U'！' && point <= U'～')
            out[len++] = (char)(point - U'！' + '!');
        else if (point >= 0x201C && point <= 0x201F)
            out[len++] = '"';
        else
            for (size_t i = 0; i < taken; i++)
                out[len++] = text.at[i];
        text = rest;
    }
    return slice_make(out, len);
}

enum filter {
    FILTER_NONE,
    FILTER_FROM,
    FILTER_IN,
    FILTER_NOT_FROM,
    FILTER_NOT_IN,
    FILTER_SINCE, /* this and the later ones take a day */
    FILTER_UNTIL,
    FILTER_AFTER, /* this and the later ones are also common words */
    FILTER_BEFORE,
    FILTER_ON
};

/* Removes "from:" or the like from the text. Phones begin it with a capital letter. Without a value
 * it is a word, unless it needs a day: then the user gets an error instead of no results. Texts
 * such as "before:hook" stay words. */
static enum filter take_filter(struct search *search, struct slice *text)
{
    static const char *const names[] = {
        [FILTER_FROM] = "from:",   [FILTER_IN] = "in:",         [FILTER_NOT_FROM] = "-from:",
        [FILTER_NOT_IN] = "-in:",  [FILTER_SINCE] = "since:",   [FILTER_UNTIL] = "until:",
        [FILTER_AFTER] = "after:", [FILTER_BEFORE] = "before:", [FILTER_ON] = "on:"};
    for (enum filter i = FILTER_FROM; i <= FILTER_ON; i++) {
        size_t len = strlen(names[i]);
        if (!ascii_is(slice_first(*text, len), names[i])) continue;
        if (i < FILTER_SINCE && (text->len == len || text->at[len] == ' ')) continue;
        bool has_digit = text->len > len && text->at[len] >= '0' && text->at[len] <= '9';
        if (i >= FILTER_AFTER && !has_digit) {
            search->may_lack_day = true;
            break;
        }
        *text = slice_skip(*text, len);
        return i;
    }
    return FILTER_NONE;
}

/* Removes the next word or "phrase" from the text. */
static struct slice next_word(struct slice *rest, bool *is_phrase)
{
    static const char *const quotes[][2] = {{"«", "»"}, {"»", "«"}, {"「", "」"}, {"『", "』"}};
    *is_phrase = true;
    for (size_t i = 0; i < sizeof quotes / sizeof *quotes; i++) {
        if (slice_is(*rest, quotes[i][0]) || !slice_take(rest, quotes[i][0])) continue;
        struct slice phrase = slice_first(*rest, slice_search(*rest, slice_from(quotes[i][1])));
        *rest = slice_skip(*rest, phrase.len + strlen(quotes[i][1]));
        return slice_trim(phrase); /* French has blanks inside its quotes */
    }
    *is_phrase = slice_take(rest, "\"");
    return slice_cut(rest, *is_phrase ? '"' : ' ');
}

static bool read_day(struct slice text, int64_t *day_ms)
{
    char whole[32];
    int len = snprintf(whole, sizeof whole, "%.*sT00:00:00Z", (int)slice_first(text, 10).len,
                       text.len == 0 ? "" : text.at);
    return text.len == 10 && clock_parse_rfc3339(slice_make(whole, (size_t)len), day_ms);
}

/* These return NULL, or what is wrong with the value. */
static const char *set_day(struct search *search, enum filter filter, struct slice value)
{
    int64_t start_ms;
    if (!read_day(value, &start_ms)) return SEARCH_NO_DAY;
    int64_t end_ms = start_ms + DAY_IN_MS;
    if (filter == FILTER_SINCE || filter == FILTER_ON) search->since_ms = start_ms;
    if (filter == FILTER_UNTIL || filter == FILTER_ON) search->until_ms = end_ms;
    if (filter == FILTER_AFTER) search->since_ms = end_ms;
    if (filter == FILTER_BEFORE) search->until_ms = start_ms;
    return NULL;
}

static const char *set_room(struct search *search, struct slice *key, struct slice value)
{
    LOCAL_BUF(room, ROOM_MAX);
    if (names_sign(value) > 0) { /* matches no room, until search_set_reader finds the person */
        *key = keep(search, value);
        if (value.len > names_sign(value)) return NULL;
        /* Translators: keywords of the search, such as in:, stay English. */
        return N_("Write a login after in:@, as in in:@kari.");
    }
    slice_take(&value, "#");
    bool is_room = text_room(&room, value) || room_key_add(&room, value);
    *key = keep(search, buf_slice(&room));
    return is_room ? NULL : chat_rejection_message(CHAT_ROOM_INVALID);
}

static const char *set_filter(struct search *search, enum filter filter, struct slice value)
{
    struct search_names *const lists[] = {[FILTER_FROM] = &search->from,
                                          [FILTER_IN] = &search->in,
                                          [FILTER_NOT_FROM] = &search->not_from,
                                          [FILTER_NOT_IN] = &search->not_in};
    if (filter >= FILTER_SINCE) return set_day(search, filter, value);
    struct search_names *names = lists[filter];
    static_assert(SEARCH_NAMES_MAX == 5, "the error names the limit");
    if (names->count == SEARCH_NAMES_MAX) return N_("Use each filter at most five times.");
    struct search_name *name = &names->all[names->count++];
    *name = (struct search_name){.next_word = search->words_count};
    if (filter == FILTER_IN || filter == FILTER_NOT_IN)
        return set_room(search, &name->word.text, value);
    name->is_me = ascii_is(value, "me");
    name->word = keep_folded(search, slice_skip(value, names_sign(value)), false);
    if (name->word.text.len == 0) names->count--;
    return NULL;
}

/* Takes "has:link", "-has:file" or the like. Other words that begin with "has:" stay words. */
static bool take_content(struct search *search, struct slice word)
{
    unsigned *contents = slice_take(&word, "-") ? &search->lacks : &search->has;
    if (ascii_is(word, "has:link"))
        *contents |= SEARCH_LINK;
    else if (ascii_is(word, "has:file"))
        *contents |= SEARCH_FILE;
    else if (ascii_is(word, "has:pin"))
        *contents |= SEARCH_PIN;
    else
        return false;
    return true;
}

/* "is:thread" and "-to:me" do, but "https://" and "12:30" do not. */
static bool looks_like_filter(struct slice word)
{
    slice_take(&word, "-");
    struct slice name = slice_cut(&word, ':');
    for (size_t i = 0; i < name.len; i++)
        if (!text_is_alnum(name.at[i]) || name.at[i] <= '9') return false;
    return name.len > 1 && word.len > 0 && word.at[0] != '/';
}

/* Does the text begin with "-word" or -"phrase"? Short options stay words, as in "rm -rf". */
static bool begins_with_unwanted(struct slice text)
{
    enum { LETTERS_MIN = 4 };
    bool is_phrase;
    if (!slice_take(&text, "-")) return false;
    struct slice word = next_word(&text, &is_phrase), rest = word;
    uint32_t first = text_next(&rest);
    if (is_phrase || text_kind(first) == TEXT_DENSE) return word.len > 0;
    return text_kind(first) == TEXT_LETTER && first > '9' &&
           text_code_points(word) >= LETTERS_MIN && !looks_like_filter(word);
}

static const char *add_word(struct search *search, struct search_word word, bool is_unwanted)
{
    if (word.text.len == 0) return NULL;
    if (search->words_count + search->unwanted_count == SEARCH_WORDS_MAX)
        return N_("Search for at most eight words.");
    if (is_unwanted)
        search->unwanted[search->unwanted_count++] = word;
    else
        search->words[search->words_count++] = word;
    return NULL;
}

static const char *read_words(struct search *search, struct slice text, bool allows_unwanted)
{
    const char *wrong = NULL;
    *search = (struct search){.since_ms = INT64_MIN, .until_ms = INT64_MAX};
    for (; text.len > 0 && wrong == NULL; text = slice_trim(text)) {
        enum filter filter = take_filter(search, &text);
        bool is_unwanted = filter == FILTER_NONE && allows_unwanted && begins_with_unwanted(text);
        bool is_phrase;
        if (is_unwanted) text = slice_skip(text, 1);
        struct slice word = next_word(&text, &is_phrase);
        if (filter != FILTER_NONE) {
            wrong = set_filter(search, filter, word);
        } else if (is_phrase || !take_content(search, word)) {
            wrong = add_word(search, keep_folded(search, word, is_phrase), is_unwanted);
            if (is_phrase) continue;
            if (is_unwanted) search->typed_unwanted = keep(search, word);
            if (looks_like_filter(word)) search->unknown_filter = keep(search, word);
        }
    }
    return wrong;
}

static bool is_empty(const struct search *search)
{
    size_t names =
        search->from.count + search->not_from.count + search->in.count + search->not_in.count;
    return search->words_count == 0 && names == 0 && (search->has | search->lacks) == 0 &&
           search->since_ms == INT64_MIN && search->until_ms == INT64_MAX;
}

int search_parse(struct search *search, struct slice text, struct errmsg *errmsg)
{
    char copy[SEARCH_BYTES_MAX];
    static_assert(SEARCH_BYTES_MAX == 512 && SEARCH_WORDS_MAX == 8, "the errors name the limits");
    *search = (struct search){.used = 0};
    if (text.len > SEARCH_BYTES_MAX || !text_valid(text))
        return errmsg_fail(errmsg, ERR_FORMAT, N_("Search for at most 512 bytes of text."));
    text = slice_trim(with_plain_signs(copy, text));
    const char *wrong = read_words(search, text, true);
    /* Alone, "-Werror" is what the user wants to find. */
    if (wrong == NULL && is_empty(search)) wrong = read_words(search, text, false);
    if (wrong == NULL && is_empty(search)) wrong = N_("Write a word to search for.");
    return wrong == NULL ? 0 : errmsg_fail(errmsg, ERR_FORMAT, "%s", wrong);
}

/* People misremember a word such as "can't", but not a number or an address. */
static bool is_plain_word(struct slice word)
{
    while (word.len > 0) {
        uint32_t point = text_next(&word);
        if (point != '\'' && (point <= '9' || text_kind(point) != TEXT_LETTER)) return false;
    }
    return true;
}

/* People type questions, and bring the * of other searches. Returns "tea" for "tea?" and "*tea*".
 * Anything but a plain word keeps its signs. */
static struct slice without_signs(struct slice word)
{
    enum { LETTERS_MIN = 3 };
    struct slice inner = word;
    if (!slice_take(&inner, "*") && !slice_take(&inner, "¿")) slice_take(&inner, "¡");
    while (inner.len > 0 && strchr("?!,.*", inner.at[inner.len - 1]) != NULL)
        inner.len--;
    return text_code_points(inner) >= LETTERS_MIN && is_plain_word(inner) ? inner : word;
}

void search_widen(struct search *search, uint8_t reader_language, uint8_t team_language)
{
    enum { OPTIONAL_FROM = 3 }; /* words */
    const char *const tags[] = {languages[reader_language].tag, languages[team_language].tag};
    for (size_t i = 0; i < search->words_count; i++) {
        struct search_word *word = &search->words[i];
        if (word->is_phrase) continue;
        word->text = without_signs(word->text);
        word_forms_init(&search->forms[i], word->text, tags);
        if (search->words_count >= OPTIONAL_FROM && is_plain_word(word->text))
            search->optional |= 1u << i;
    }
}

/* ---- the reader's rooms and people ---- */

/* Removes a word that has turned out to belong to a name. */
static void drop_word(struct search *search, size_t index)
{
    struct search_names *const lists[] = {&search->from, &search->not_from, &search->in,
                                          &search->not_in, NULL};
    struct search_word *word = search->words + index;
    search->words_count--;
    memmove(word, word + 1, (search->words_count - index) * sizeof *word);
    for (struct search_names *const *list = lists; *list != NULL; list++) {
        for (size_t i = 0; i < (*list)->count; i++)
            if ((*list)->all[i].next_word > index) (*list)->all[i].next_word--;
    }
}

/* Does the name have these whole words, in this order? Both are folded. */
static bool has_whole_words(struct slice name, struct slice words)
{
    for (; name.len > 0; slice_cut(&name, ' '))
        if (slice_starts(name, words) && (name.len == words.len || name.at[words.len] == ' '))
            return true;
    return false;
}

static bool is_in_a_name(const struct accounts *accounts, const struct account *reader,
                         struct slice words)
{
    LOCAL_BUF(wanted, SEARCH_FOLD_FACTOR * (size_t)SEARCH_BYTES_MAX);
    LOCAL_BUF(name, SEARCH_FOLD_FACTOR * (size_t)NAME_MAX_BYTES);
    text_fold_typed(&wanted, words);
    const struct account *person;
    for (size_t place = 0; (person = accounts_next(accounts, reader, NULL, &place)) != NULL;) {
        buf_reset(&name);
        text_fold_typed(&name, account_name(person));
        if (has_whole_words(buf_slice(&name), buf_slice(&wanted))) return true;
    }
    return false;
}

/* Moves "Nair" in "from:Priya Nair" from the words to the sender, if somebody has that name. */
static void take_surnames(struct search *search, struct search_name *sender,
                          const struct account *reader)
{
    const struct search_word *next = search->words + sender->next_word;
    LOCAL_BUF(name, sizeof search->bytes + SEARCH_WORDS_MAX);
    buf_add(&name, sender->word.text);
    while (!sender->is_me && sender->next_word < search->words_count && !next->is_phrase) {
        buf_printf(&name, " %.*s", (int)next->text.len, next->text.at);
        if (!is_in_a_name(search->accounts, reader, buf_slice(&name))) return;
        sender->word = keep_folded(search, buf_slice(&name), false);
        drop_word(search, sender->next_word);
    }
}

/* An account that the reader cannot see has no effect, or the results would show that it exists. */
static bool is_a_login(const struct accounts *accounts, const struct account *reader,
                       const struct search_word *word)
{
    LOCAL_BUF(scratch, SEARCH_FOLD_FACTOR * (size_t)NAME_MAX_BYTES);
    const struct account *account;
    for (size_t place = 0; (account = accounts_next(accounts, reader, NULL, &place)) != NULL;)
        if (search_is_login(word, account, &scratch)) return true;
    return false;
}

static void find_senders(struct search *search, struct search_names *senders,
                         const struct account *reader)
{
    for (size_t i = 0; i < senders->count; i++) {
        struct search_name *sender = &senders->all[i];
        take_surnames(search, sender, reader);
        sender->is_exact = is_a_login(search->accounts, reader, &sender->word);
    }
}

/* Finds the person whom "in:@" means: by a login, or as a mention of this name would. The name may
 * go on in the next words, as in "in:@Mei Chen", and then takes them. Returns NULL if it means
 * nobody, or several people. */
static const struct account *take_person(struct search *search, const struct search_name *room,
                                         const struct account *reader)
{
    const struct search_word *next = search->words + room->next_word;
    struct slice first = slice_skip(room->word.text, names_sign(room->word.text));
    LOCAL_BUF(name, sizeof search->bytes + SEARCH_WORDS_MAX);
    buf_add(&name, first);
    /* Each added blank must stand for one word, but folding can put blanks into a word. */
    for (; next < search->words + search->words_count; next++) {
        if (next->is_phrase || slice_contains(next->text, " ")) break;
        buf_printf(&name, " %.*s", (int)next->text.len, next->text.at);
    }
    struct name_end ends[NAME_CODE_POINTS_MAX];
    size_t count = 0;
    for (size_t i = 0, all = names_ends(ends, buf_slice(&name)); i < all; i++)
        if (ends[i].len > first.len && (ends[i].len == name.len || name.at[ends[i].len] == ' '))
            ends[count++] = ends[i];
    const struct account *person = NULL;
    const struct room_id nowhere = {0};
    size_t len = accounts_find_called(search->accounts, reader, ends, count, &nowhere, &person);
    for (size_t i = first.len; i < len; i++)
        if (name.at[i] == ' ') drop_word(search, room->next_word);
    if (len > 0) return person;
    struct name_end whole = {.hash = name_hash(first), .len = first.len};
    person = accounts_find_exact(search->accounts, reader, first);
    if (person == NULL)
        accounts_find_called(search->accounts, reader, &whole, 1, &nowhere, &person);
    return person;
}

/* Replaces each name with the key of the room that it means. Returns false if in:@ names nobody. */
static bool find_rooms(struct search *search, struct search_names *rooms,
                       const struct catalog *catalog, const struct grant *grant)
{
    const struct account *reader = accounts_find(search->accounts, &search->me);
    for (struct search_name *room = rooms->all; room < rooms->all + rooms->count; room++) {
        const struct room_card *card;
        if (names_sign(room->word.text) == 0) {
            card = catalog_find_granted(catalog, reader, grant, room->word.text, NULL);
        } else {
            const struct account *person = take_person(search, room, reader);
            struct id_list people = {.count = 0};
            struct room_id id;
            if (person == NULL) return false;
            id_list_put(&people, &search->me);
            id_list_put(&people, &person->id);
            room_id_of_people(&id, search->accounts, &people);
            card = catalog_find_id(catalog, &id);
        }
        if (card != NULL && grant_opens(grant, &card->id)) room->word.text = card->key;
    }
    return true;
}

static int compare_keys(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

bool search_is_granted(const struct search *search, struct slice room)
{
    return !search->has_granted || bsearch(&room, search->granted, search->granted_count,
                                           sizeof room, compare_keys) != NULL;
}

static void set_granted(struct search *search, const struct catalog *catalog,
                        const struct grant *grant)
{
    search->has_granted = grant_lists_rooms(grant);
    for (size_t i = 0; search->has_granted && i < grant->rooms_count; i++) {
        const struct room_card *card = catalog_find_id(catalog, &grant->rooms[i]);
        if (card != NULL) search->granted[search->granted_count++] = card->key;
    }
    qsort(search->granted, search->granted_count, sizeof *search->granted, compare_keys);
}

int search_set_reader(struct search *search, const struct principal *principal,
                      const struct accounts *accounts, const struct catalog *catalog,
                      struct errmsg *errmsg)
{
    const struct account *reader = accounts_find(accounts, &principal->id);
    const struct grant *grant = principal_grant(accounts, principal);
    search->accounts = accounts;
    search->me = principal->id;
    if (!find_rooms(search, &search->in, catalog, grant) ||
        !find_rooms(search, &search->not_in, catalog, grant)) {
        return errmsg_fail(errmsg, ERR_FORMAT,
                           N_("After in:@, write a login, or a name that exactly one person has."));
    }
    set_granted(search, catalog, grant);
    find_senders(search, &search->from, reader);
    find_senders(search, &search->not_from, reader);
    return 0;
}

/* Returns a bit for each word that is the person's "@login", or that their name has. A page shows a
 * mention as "@Name". */
static unsigned words_in_name(const struct search *search, const struct account *person,
                              struct buf *scratch)
{
    unsigned words = 0;
    for (size_t i = 0; i < search->words_count; i++) {
        struct slice word = search->words[i].text;
        if (slice_take(&word, "@") && slice_is(word, person->login)) words |= 1u << i;
        buf_reset(scratch);
        search_fold(scratch, &search->words[i], account_name(person));
        if (word.len > 0 && has_whole_words(buf_slice(scratch), word)) words |= 1u << i;
    }
    return words;
}

static void add_login(struct search *search, size_t index, struct slice login)
{
    struct search_logins *logins = &search->logins[index];
    /* A word that is part of the login finds the mention anyway. */
    if (login.len > 0 && slice_search(login, search->words[index].text) == login.len &&
        logins->count < SEARCH_LOGINS_MAX)
        logins->all[logins->count++] = login;
}

void search_find_logins(struct search *search)
{
    const struct account *reader = accounts_find(search->accounts, &search->me), *person;
    int most[SEARCH_WORDS_MAX] = {0}; /* words in one name: "Max Berg" means no other Max */
    LOCAL_BUF(scratch, SEARCH_FOLD_FACTOR * (size_t)NAME_MAX_BYTES);
    for (size_t place = 0;
         (person = accounts_next(search->accounts, reader, NULL, &place)) != NULL;) {
        unsigned words = account_is_person(person) ? words_in_name(search, person, &scratch) : 0;
        int count = __builtin_popcount(words);
        for (size_t i = 0; i < search->words_count; i++) {
            if ((words >> i & 1) == 0 || count < most[i]) continue;
            if (count > most[i]) search->logins[i].count = 0;
            most[i] = count;
            add_login(search, i, slice_from(person->login));
            add_login(search, i, slice_from(person->former_login));
        }
    }
}
