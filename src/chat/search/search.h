/* What somebody searches for, and whether a message is that. Pure.
 *
 *   tea time          both words, in any order and as parts of words
 *   "tea time"        this phrase, also across line breaks and marks that format it
 *   from:kari         by the sender with exactly this login or bot's name, if the reader sees one
 *   from:Nord         otherwise by all with a name, or a word in it, that begins like this
 *   from:"Ola Nord"   the same for several words; an account's name needs no quotes
 *   from:me           by the person who searches
 *   in:lobby          in this room
 *   in:@kari          in the direct conversation with this person: a login, or a unique name
 *   has:link          with a link, has:file with a file, has:pin pinned
 *   on:2026-12-01     on this day
 *   since:2026-12-01  on this day or later, until:2026-12-24 on this day or earlier
 *   after:2026-12-01  later than this day, before:2026-12-24 earlier than this day
 *   -coffee           without this word or "phrase"; likewise -from:, -in: and -has:
 *
 * Several from: or in: mean any of them. A word of a person's name also finds a mention of them.
 * The names of a message's files count as part of its text.
 *
 * Case does not matter. A word without accents also finds accented letters: "cafe" finds "café",
 * but not the other way round. In Arabic and Hebrew, marks never matter. A word may be any part of
 * a text, so scripts without blanks between words can be searched, too.
 */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "base/words.h"
#include "base/zone.h"
#include "chat/accounts/accounts.h"
#include "chat/permissions.h"
#include "chat/rooms/catalog.h"
#include "chat/search/word_forms.h"

enum { SEARCH_WORDS_MAX = 8, SEARCH_BYTES_MAX = 512 };
enum { SEARCH_NAMES_MAX = 5 };    /* rooms after in:, and as many after -in:, from: and -from: */
enum { SEARCH_LOGINS_MAX = 8 };   /* whose mentions one word finds */
enum { SEARCH_BOT_PLACES = 3 };   /* of a bot among the best matches, unless there is a from: */
enum { SEARCH_FOLD_FACTOR = 18 }; /* text_fold may turn one code point into 18 */

#define SEARCH_NO_DAY N_("That is not a day. Write year, month and day, as in before:2026-12-24.")
/* Translators: %s is a word of the search, such as is:thread. */
#define SEARCH_UNKNOWN_FILTER N_("%s is not a known filter, so it was searched as text.")

struct search_word {
    struct slice text; /* folded */
    bool is_bare;      /* marks do not matter: text_fold_bare */
    bool is_phrase;    /* written in quotes: formatting does not count */
};

struct search_names { /* the values of one filter */
    size_t count;
    struct search_name {
        struct search_word word; /* a sender's name; or a room's key, which is not folded */
        size_t next_word;        /* index of the word after it, which may be a surname */
        bool is_me;
        bool is_exact; /* it is a login or a bot's name, so it matches no other name's beginning */
    } all[SEARCH_NAMES_MAX];
};

struct search_logins { /* of the people who have a word in their name; they point to accounts */
    size_t count;
    struct slice all[SEARCH_LOGINS_MAX];
};

enum search_content { SEARCH_LINK = 1, SEARCH_FILE = 2, SEARCH_PIN = 4 };

struct search {
    struct search_word words[SEARCH_WORDS_MAX], unwanted[SEARCH_WORDS_MAX];
    size_t words_count, unwanted_count;
    struct word_forms forms[SEARCH_WORDS_MAX];     /* for each word; see search_widen */
    struct search_logins logins[SEARCH_WORDS_MAX]; /* for each word; see search_find_logins */
    unsigned optional; /* a bit for each word that a message may lack; see search_widen */
    /* Words may have a typo, and one optional word may be missing. Set it after search_widen. */
    bool allows_typos;
    struct search_names from, not_from, in, not_in;
    unsigned has, lacks;         /* enum search_content */
    bool may_lack_day;           /* a word begins with "before:", "after:" or "on:" */
    struct slice unknown_filter; /* a word such as "is:thread", as typed; may be empty */
    struct slice typed_unwanted; /* the last "-word" as typed, without its "-"; may be empty */
    struct sender_id me;         /* the person who searches */
    int64_t since_ms, until_ms;  /* since_ms <= time < until_ms, on the wall clock of `zone` */
    struct zone zone; /* of the reader. search_parse sets UTC, and the caller may change it */
    const struct accounts *accounts; /* for `from` and the read check */
    /* The keys of the rooms that a limited token opens, sorted. So a scan need not compute ids. */
    bool has_granted;
    size_t granted_count;
    struct slice granted[GRANT_ROOMS_MAX];
    char bytes[5 * SEARCH_BYTES_MAX];
    size_t used;
};

struct search_report { /* how a search went, beside its messages */
    bool is_best;      /* it looked for the best matches; the next four need that */
    bool has_typos;    /* the messages have similar words, because none has the right ones */
    bool has_more;     /* the part that was read has more matches */
    uint8_t reader_language, team_language; /* of the word forms */
    int64_t reached_ms;                     /* the time of the oldest text compared, or 0 */
};

/* Returns 0, or ERR_FORMAT with a sentence for the user. `search` must not be copied. */
int search_parse(struct search *search, struct slice text, struct errmsg *errmsg);

/* Sets who searches, and finds the room and the sender that they mean. The tables must outlive the
 * search. Fails like search_parse if in:@ names nobody. */
int search_set_reader(struct search *search, const struct principal *principal,
                      const struct accounts *accounts, const struct catalog *catalog,
                      struct errmsg *errmsg);

/* Lets the words also match their other forms, in English and in these two languages. In a
 * search with at least three words, those with only letters become optional. */
void search_widen(struct search *search, uint8_t reader_language, uint8_t team_language);

/* Lets the words of a person's name also match "@login". Call it after search_set_reader. It folds
 * the names of all people whom the reader sees, which takes too long for a web thread's loop. */
void search_find_logins(struct search *search);

static inline bool search_names_have(const struct search_names *rooms, struct slice room)
{
    for (size_t i = 0; i < rooms->count; i++)
        if (slice_equal(rooms->all[i].word.text, room)) return true;
    return false;
}

/* Does the room with this key pass in: and -in:? */
static inline bool search_allows_room(const struct search *search, struct slice room)
{
    return (search->in.count == 0 || search_names_have(&search->in, room)) &&
           !search_names_have(&search->not_in, room);
}

/* Does the searcher's token, if it is limited, open the room with this key? */
bool search_is_granted(const struct search *search, struct slice room);

/* ---- matching, in search_match.c ---- */

/* Appends a text, folded as the word was that is compared with it. */
void search_fold(struct buf *out, const struct search_word *word, struct slice text);
/* Is the word this account's login, its former login, or its name as a bot? Uses `scratch`. */
bool search_is_login(const struct search_word *word, const struct account *account,
                     struct buf *scratch);
/* Does the text have all the words? Uses `scratch`. */
bool search_has_words(const struct search *search, struct slice text, struct buf *scratch);
/* Passes on the spellings of the word at this index. If the word matches a text, the folded text
 * has one of them, or its parts between blanks. */
void search_spellings(const struct search *search, size_t index, spelling_fn take, void *owner);
/* May a match lack the word at this index? It never lacks two words. */
bool search_may_lack(const struct search *search, size_t index);
/* Does the message pass the filters, such as from: and in:? Uses `scratch`. */
bool search_allows(const struct search *search, const struct event *event, struct buf *scratch);
/* Two parts of search_allows that need no decoded message. The first reads only `sender_id` and
 * `sender`, and uses `scratch`. */
bool search_allows_sender(const struct search *search, const struct event *event,
                          struct buf *scratch);
bool search_allows_text(const struct search *search, struct slice text);
/* The first place with the first word in the text of a message that was found. May be empty. */
struct slice search_first(const struct search *search, struct slice text);
/* Sets is_marked[i] for each byte of the text that is in one of the words. */
void search_mark(const struct search *search, struct slice text, bool *is_marked);
/* How well a found message matches; higher is better. It depends only on the search and on that
 * message, so no other room has an influence. Uses `scratch`. */
unsigned search_score(const struct search *search, const struct event *message,
                      struct buf *scratch);
