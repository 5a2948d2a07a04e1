#include "pages/phrase.h"

#include "chat/accounts/account.h"
#include "chat/messages/fallback_names.h"

enum { COUNTED_MAX = 1024 };

struct slice phrase_separator(size_t place, size_t count, uint8_t language)
{
    if (place == 0) return slice_of("");
    return slice_from(place + 1 == count ? trc(language, "between the last two names", " and ")
                                         : trc(language, "between names", ", "));
}

void phrase_add_people(struct buf *out, struct slice list, size_t more, uint8_t language)
{
    /* Translators: %1$s is a list of names, and %2$s the number of other people. */
    const char *sentence = trn(language, "%1$s and %2$s more", "%1$s and %2$s more", more);
    words_text(out, more == 0 ? "%s" : sentence, WORD_TEXT(list), WORD_NUMBER(more));
}

struct slice phrase_counted(struct arena *arena, const char *sentence, uint64_t number)
{
    LOCAL_BUF(text, COUNTED_MAX);
    words_text(&text, sentence, WORD_NUMBER(number));
    return arena_move(arena, &text);
}

void phrase_add_sender(struct buf *out, struct slice name, const struct account *account,
                       uint8_t language)
{
    /* Translators: %s is the name of somebody from outside the team, of any gender. */
    const char *sentence = account_is_guest(account) ? tr(language, "%s (guest)") : "%s";
    words_text(out, sentence, WORD_NAME(shown_name(name, language)));
}
