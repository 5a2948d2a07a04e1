/* Compares messages with a search (search.h): whether they match, where, and how well. */
#include "base/text.h"
#include "chat/files/file_names.h"
#include "chat/markup/parts.h"
#include "chat/markup/url.h"
#include "chat/messages/changes.h"
#include "chat/search/search.h"

/* ---- folding ---- */

/* Drops all signs that may format a text, and turns each run of white space into one blank. The
 * phrase loses the same signs, so it does not matter which of them really format something. */
static void drop_formatting(struct buf *out, size_t from)
{
    char *at = out->at;
    size_t kept = from;
    for (size_t i = from, len = out->len; i < len; i++) {
        char c = at[i];
        if ((unsigned char)c < ' ') c = ' ';
        if (c == '*' || c == '_' || c == '~' || c == '`') continue;
        if ((c == ' ' || c == '>') && kept > 0 && at[kept - 1] == ' ') continue;
        if (c == '>' && kept == from) continue;
        at[kept++] = c;
    }
    buf_truncate(out, kept);
}

void search_fold(struct buf *out, const struct search_word *word, struct slice text)
{
    size_t from = out->len;
    text_fold_search(out, text, word->is_bare);
    if (word->is_phrase) drop_formatting(out, from);
}

struct folding { /* one text, in the way of folding that was needed last */
    struct slice text;
    struct buf *folded;
    bool is_done, is_bare, is_phrase;
};

static const struct search_word bare_word = {.is_bare = true};

/* The result lasts until the next call. */
static struct slice folded_for(struct folding *folding, const struct search_word *word)
{
    if (!folding->is_done || folding->is_bare != word->is_bare ||
        folding->is_phrase != word->is_phrase) {
        buf_reset(folding->folded);
        search_fold(folding->folded, word, folding->text);
        folding->is_done = true;
        folding->is_bare = word->is_bare;
        folding->is_phrase = word->is_phrase;
    }
    return buf_slice(folding->folded);
}

static bool has_part(struct slice text, struct slice part)
{
    return slice_search(text, part) < text.len;
}

static bool follows_letter(struct slice text, size_t at)
{
    struct slice before = slice_first(text, at);
    before = slice_skip(before, text_beginning(before, at > 0 ? at - 1 : 0).len);
    return text_kind(text_next(&before)) == TEXT_LETTER;
}

/* ---- words ---- */

static bool has_as_typed(struct folding *folding, const struct search_word *word)
{
    return has_part(folded_for(folding, word), word->text);
}

/* Would a login go on in this text? A full stop after it ends a sentence. */
static bool continues_login(struct slice text)
{
    if (text.len > 0 && (text.at[0] == '.' || text.at[0] == '_' || text.at[0] == '-'))
        text = slice_skip(text, 1);
    return text.len > 0 && text_is_alnum(text.at[0]);
}

/* Returns the place of the first "@login" in the folded text, or SIZE_MAX. */
static size_t find_mention(struct folding *folding, const struct search_logins *logins)
{
    if (logins->count == 0) return SIZE_MAX;
    struct slice text = folded_for(folding, &bare_word);
    for (size_t at = 0; (at += slice_find(slice_skip(text, at), '@')) < text.len; at++) {
        struct slice name = slice_skip(text, at + 1);
        if (at > 0 && text_is_alnum(text.at[at - 1])) continue;
        for (size_t i = 0; i < logins->count; i++) {
            struct slice login = logins->all[i];
            if (slice_starts(name, login) && !continues_login(slice_skip(name, login.len)))
                return at;
        }
    }
    return SIZE_MAX;
}

static bool may_have_typo(const struct search *search, size_t index)
{
    return search->allows_typos && search->forms[index].may_have_typo;
}

bool search_may_lack(const struct search *search, size_t index)
{
    return search->allows_typos && (search->optional >> index & 1) != 0;
}

void search_spellings(const struct search *search, size_t index, spelling_fn take, void *owner)
{
    struct slice root = word_forms_root(&search->forms[index]);
    take(owner, root.len > 0 ? root : search->words[index].text);
    for (size_t i = 0; i < search->logins[index].count; i++)
        take(owner, search->logins[index].all[i]);
    if (may_have_typo(search, index)) word_typo_spellings(&search->forms[index], take, owner);
}

/* The quick half of the test. For a word with forms, it only looks for the root. */
static bool may_have_word(const struct search *search, size_t index, struct folding *folding)
{
    struct slice root = word_forms_root(&search->forms[index]);
    return (root.len > 0 ? has_part(folded_for(folding, &bare_word), root)
                         : has_as_typed(folding, &search->words[index])) ||
           find_mention(folding, &search->logins[index]) != SIZE_MAX;
}

/* The slow half. Call it only if the quick one has passed. */
static bool has_word(const struct search *search, size_t index, struct folding *folding)
{
    const struct word_forms *forms = &search->forms[index];
    if (forms->root_len == 0 || forms->has_long_root ||
        has_as_typed(folding, &search->words[index]) ||
        find_mention(folding, &search->logins[index]) != SIZE_MAX)
        return true;
    for (struct slice rest = folding->text; rest.len > 0;)
        if (word_is_form(forms, word_next(&rest))) return true;
    return false;
}

static struct slice find_typo(const struct search *search, size_t index, struct folding *folding)
{
    if (!may_have_typo(search, index)) return slice_make(NULL, 0);
    return word_find_typo(&search->forms[index], folded_for(folding, &bare_word));
}

/* The word at this index is not in the text. `missing` counts the words that are not even similar
 * to one of it. */
static bool is_forgiven(const struct search *search, size_t index, struct folding *folding,
                        size_t *missing)
{
    if (find_typo(search, index, folding).len > 0) return true;
    return search_may_lack(search, index) && ++*missing == 1;
}

bool search_has_words(const struct search *search, struct slice text, struct buf *scratch)
{
    struct folding folding = {.text = text, .folded = scratch};
    bool may_have[SEARCH_WORDS_MAX] = {false};
    size_t missing = 0;
    for (size_t i = 0; i < search->words_count; i++) {
        may_have[i] = may_have_word(search, i, &folding);
        if (!may_have[i] && !is_forgiven(search, i, &folding, &missing)) return false;
    }
    for (size_t i = 0; i < search->words_count; i++) {
        if (may_have[i] && !has_word(search, i, &folding) &&
            !is_forgiven(search, i, &folding, &missing))
            return false;
    }
    return true;
}

/* ---- filters ---- */

static bool begins_a_word(struct slice name, struct slice wanted)
{
    for (; name.len > 0; slice_cut(&name, ' '))
        if (slice_starts(name, wanted)) return true;
    return false;
}

bool search_is_login(const struct search_word *word, const struct account *account,
                     struct buf *scratch)
{
    if (!account_is_bot(account))
        return slice_is(word->text, account->login) || slice_is(word->text, account->former_login);
    buf_reset(scratch);
    search_fold(scratch, word, slice_from(account->login));
    return slice_equal(buf_slice(scratch), word->text);
}

static bool is_by(const struct accounts *accounts, const struct event *event,
                  const struct search_name *sender, struct buf *scratch)
{
    const struct search_word *from = &sender->word;
    struct author author = accounts_author(accounts, event);
    const struct account *account = accounts_find(accounts, &event->sender_id);
    if (account != NULL && search_is_login(from, account, scratch)) return true;
    buf_reset(scratch);
    search_fold(scratch, from, author.name);
    /* A program had no account before it got its token, but it had the same name. */
    if (sender->is_exact) return account == NULL && slice_equal(buf_slice(scratch), from->text);
    if (begins_a_word(buf_slice(scratch), from->text)) return true;
    if (!from->is_bare || text_is_ascii(buf_slice(scratch))) return false;
    buf_reset(scratch);
    text_fold_typed(scratch, author.name);
    return begins_a_word(buf_slice(scratch), from->text);
}

static void note_link(void *owner, const struct part *part)
{
    bool *has_link = owner;
    if (part->kind == PART_ADDRESS || part->kind == PART_LINK) *has_link = true;
}

/* "-test" leaves out "tests", but not "latest". Scripts without blanks have no such boundary. */
static bool has_at_word_start(struct slice text, struct slice part)
{
    struct slice rest = part;
    bool needs_start = text_kind(text_next(&rest)) == TEXT_LETTER;
    for (size_t at = 0; (at += slice_search(slice_skip(text, at), part)) < text.len; at++)
        if (!needs_start || !follows_letter(text, at)) return true;
    return false;
}

static bool has_unwanted(const struct search *search, struct slice text, struct buf *scratch)
{
    struct folding folding = {.text = text, .folded = scratch};
    for (size_t i = 0; i < search->unwanted_count; i++) {
        const struct search_word *word = &search->unwanted[i];
        if (has_at_word_start(folded_for(&folding, word), word->text)) return true;
    }
    return false;
}

static bool allows_content(const struct search *search, enum search_content content, bool is_there)
{
    return ((is_there ? search->lacks : search->has) & content) == 0;
}

bool search_allows_text(const struct search *search, struct slice text)
{
    bool has_link = false;
    if (((search->has | search->lacks) & SEARCH_LINK) == 0) return true;
    if (url_may_be_in(text)) parts_read(text, NULL, note_link, &has_link);
    return allows_content(search, SEARCH_LINK, has_link);
}

static bool is_by_one(const struct search *search, const struct search_names *senders,
                      const struct event *event, struct buf *scratch)
{
    for (size_t i = 0; i < senders->count; i++) {
        const struct search_name *sender = &senders->all[i];
        if (sender->is_me ? sender_id_equal(&event->sender_id, &search->me)
                          : is_by(search->accounts, event, sender, scratch))
            return true;
    }
    return false;
}

bool search_allows_sender(const struct search *search, const struct event *event,
                          struct buf *scratch)
{
    return (search->from.count == 0 || is_by_one(search, &search->from, event, scratch)) &&
           !is_by_one(search, &search->not_from, event, scratch);
}

bool search_allows(const struct search *search, const struct event *event, struct buf *scratch)
{
    struct changes changes;
    int64_t wall_ms = zone_wall_ms(search->zone, event->at_ms);
    if (wall_ms < search->since_ms || wall_ms >= search->until_ms) return false;
    if (!search_allows_room(search, event->room) || !changes_read(&changes, event->changes))
        return false;
    struct slice text = changes_text(&changes, event);
    LOCAL_BUF(names, FILE_NAMES_MAX);
    if (search->unwanted_count > 0) file_names_add(&names, event->files);
    return allows_content(search, SEARCH_FILE, event->files.len > 0) &&
           allows_content(search, SEARCH_PIN, changes.is_pinned) &&
           search_allows_text(search, text) && search_allows_sender(search, event, scratch) &&
           !has_unwanted(search, text, scratch) &&
           !has_unwanted(search, buf_slice(&names), scratch);
}

/* ---- marks ---- */

/* Removes words from `rest`, and returns the first one that is a form of the search's word at this
 * index, or has a typo. Returns nothing at the end. */
static struct slice next_similar(const struct search *search, size_t index, struct slice *rest,
                                 struct buf *scratch)
{
    while (search->forms[index].root_len > 0 && rest->len > 0) {
        struct folding word = {.text = word_next(rest), .folded = scratch};
        if (word_is_form(&search->forms[index], word.text) ||
            find_typo(search, index, &word).len > 0)
            return word.text;
    }
    return slice_make(NULL, 0);
}

/* Folding changes lengths. So the next two functions find a word in the folded text, and then fold
 * the text again unit by unit to see which units those bytes came from. */
static size_t fold_unit(struct buf *out, const struct search_word *word, struct slice rest)
{
    size_t len = text_fold_unit(rest);
    search_fold(out, word, slice_first(rest, len));
    return len;
}

struct slice search_first(const struct search *search, struct slice text)
{
    size_t start = 0, end = 0;
    if (search->words_count == 0) return slice_make(NULL, 0);
    const struct search_word *word = &search->words[0];
    LOCAL_BUF(folded, SEARCH_FOLD_FACTOR * (size_t)CHAT_TEXT_MAX);
    search_fold(&folded, word, text);
    size_t place = slice_search(buf_slice(&folded), word->text);
    if (place == folded.len) return next_similar(search, 0, &text, &folded);
    buf_reset(&folded);
    while (folded.len < place + word->text.len && end < text.len) {
        if (folded.len <= place) start = end;
        end += fold_unit(&folded, word, slice_skip(text, end));
    }
    return slice_skip(slice_first(text, end), start);
}

static void mark_word(const struct search_word *word, struct slice text, bool *is_marked)
{
    LOCAL_BUF(whole, SEARCH_FOLD_FACTOR * (size_t)CHAT_TEXT_MAX);
    LOCAL_BUF(again, SEARCH_FOLD_FACTOR * (size_t)CHAT_TEXT_MAX);
    search_fold(&whole, word, text);
    size_t place = slice_search(buf_slice(&whole), word->text);
    for (size_t at = 0, len; at < text.len && place < whole.len; at += len) {
        len = fold_unit(&again, word, slice_skip(text, at));
        if (again.len > place) memset(is_marked + at, true, len);
        size_t end = place + word->text.len;
        if (again.len >= end)
            place = end + slice_search(slice_skip(buf_slice(&whole), end), word->text);
    }
}

void search_mark(const struct search *search, struct slice text, bool *is_marked)
{
    LOCAL_BUF(scratch, SEARCH_FOLD_FACTOR * (size_t)CHAT_TEXT_MAX);
    for (size_t i = 0; i < search->words_count; i++)
        mark_word(&search->words[i], text, is_marked);
    for (size_t i = 0; i < search->words_count; i++) {
        struct slice rest = text, word;
        while ((word = next_similar(search, i, &rest, &scratch)).len > 0) {
            bool *marks = is_marked + (word.at - text.at);
            if (memchr(marks, 1, word.len) == NULL) memset(marks, 1, word.len);
        }
    }
}

/* ---- the score ---- */

enum {
    SCORE_AS_TYPED = 4, /* all words are as typed, and begin a word */
    SCORE_NO_TYPO = 4,  /* for each word that needed no correction */
    SCORE_LETTER = 2, /* for each letter of a word that is not missing, because "is" says little */
    SCORE_PINNED = 3,
    SCORE_CLOSE = 2, /* the words are close together */
    SCORE_PERSON = 2,
    SCORE_REACTIONS = 1,
    SCORE_REPLIES = 1
};

enum { PLACES_MAX = 8, CLOSE_BYTES = 30 /* for each word after the first */ };

struct places { /* the first ones of a word in a folded text */
    size_t count, all[PLACES_MAX];
    bool is_as_typed, has_typo;
};

/* Returns true if the part begins a word at one of its places. */
static bool add_places(struct places *places, struct slice text, struct slice part)
{
    bool begins_word = false;
    size_t at = slice_search(text, part);
    for (; at < text.len && places->count < PLACES_MAX;
         at += part.len + slice_search(slice_skip(text, at + part.len), part)) {
        begins_word |= !follows_letter(text, at);
        places->all[places->count++] = at;
    }
    return begins_word;
}

static struct places find_places(const struct search *search, size_t index, struct folding *folding)
{
    const struct search_word *word = &search->words[index];
    struct slice root = word_forms_root(&search->forms[index]);
    size_t mention = find_mention(folding, &search->logins[index]);
    struct places places = {.count = mention != SIZE_MAX, .all = {mention}};
    places.is_as_typed =
        add_places(&places, folded_for(folding, word), word->text) || mention != SIZE_MAX;
    if (places.is_as_typed || root.len == 0) return places;
    if (has_word(search, index, folding))
        add_places(&places, folded_for(folding, &bare_word), root);
    struct slice typo = places.count > 0 ? slice_of("") : find_typo(search, index, folding);
    places.has_typo = typo.len > 0;
    if (places.has_typo) places.all[places.count++] = (size_t)(typo.at - folding->folded->at);
    return places;
}

static bool has_place_within(const struct places *places, size_t first, size_t bytes)
{
    for (size_t i = 0; i < places->count; i++)
        if (places->all[i] >= first && places->all[i] - first <= bytes) return true;
    return places->count == 0; /* a missing word has lost its points already */
}

/* Is there a stretch of this many bytes in which every word begins? */
static bool are_within(const struct places *words, size_t count, size_t bytes)
{
    for (const struct places *first = words; first < words + count; first++) {
        for (size_t i = 0; i < first->count; i++) {
            size_t near = 0;
            while (near < count && has_place_within(&words[near], first->all[i], bytes))
                near++;
            if (near == count) return true;
        }
    }
    return false;
}

static unsigned score_words(const struct search *search, struct slice text, struct buf *scratch)
{
    struct folding folding = {.text = text, .folded = scratch};
    struct places words[SEARCH_WORDS_MAX];
    bool are_as_typed = true;
    unsigned score = 0;
    if (search->words_count == 0) return 0;
    for (size_t i = 0; i < search->words_count; i++) {
        words[i] = find_places(search, i, &folding);
        are_as_typed &= words[i].is_as_typed;
        if (words[i].count == 0) continue;
        score += SCORE_LETTER * (unsigned)text_code_points(search->words[i].text);
        if (!words[i].has_typo) score += SCORE_NO_TYPO;
    }
    struct slice first = search->words[0].text;
    size_t letter_bytes = first.len / text_code_points(first);
    if (are_within(words, search->words_count,
                   CLOSE_BYTES * letter_bytes * (search->words_count - 1)))
        score += SCORE_CLOSE;
    return score + (are_as_typed ? SCORE_AS_TYPED : 0);
}

unsigned search_score(const struct search *search, const struct event *message, struct buf *scratch)
{
    struct changes changes;
    if (!changes_read(&changes, message->changes)) return 0;
    LOCAL_BUF(text, CHAT_TEXT_MAX + FILE_NAMES_MAX);
    buf_add(&text, changes_text(&changes, message));
    file_names_add(&text, message->files);
    unsigned score = score_words(search, buf_slice(&text), scratch);
    if (changes.is_pinned) score += SCORE_PINNED;
    if (!account_is_bot(accounts_find(search->accounts, &message->sender_id)))
        score += SCORE_PERSON;
    if (changes.reactions_count > 0) score += SCORE_REACTIONS;
    if (changes.replies_count > 0) score += SCORE_REPLIES;
    return score;
}
