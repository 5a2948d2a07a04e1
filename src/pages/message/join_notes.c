#include "pages/message/join_notes.h"

#include "pages/message/markup.h"
#include "pages/phrase.h"
#include "pages/when.h"

static struct slice name_of(const struct accounts *accounts, const struct sender_id *id)
{
    const struct account *account = accounts_find(accounts, id);
    return account == NULL ? fallback_name(FALLBACK_FORMER) : account_name(account);
}

static bool is_departed_guest(const struct accounts *accounts, const struct room_id *room,
                              const struct sender_id *id)
{
    const struct account *account = accounts_find(accounts, id);
    return account_is_guest(account) && account_membership(account, room) == NULL;
}

static void add_note(struct buf *out, const struct join_notes *notes, const struct room_note *note,
                     uint8_t language)
{
    LOCAL_BUF(named, LINE_HTML_MAX);
    LOCAL_BUF(people, LINE_HTML_MAX);
    const struct accounts *accounts = notes->accounts;
    struct slice names[NOTE_NAMED_MAX];
    size_t count = 0, more = note->count > NOTE_NAMED_MAX ? note->count - NOTE_NAMED_MAX : 0;
    for (size_t i = 0; i < note->count && i < NOTE_NAMED_MAX; i++)
        if (!is_departed_guest(accounts, &notes->room, &note->named[i]))
            names[count++] = name_of(accounts, &note->named[i]);
    if (count == 0 || is_departed_guest(accounts, &notes->room, &note->by)) return;
    for (size_t i = 0; i < count; i++)
        words_html(&named, "%s%s", WORD_TEXT(phrase_separator(i, count + more, language)),
                   WORD_NAME(shown_name(names[i], language)));
    phrase_add_people(&people, buf_slice(&named), more, language);
    /* Translators: a note in a room. %1$s is a name, and %2$s names the new members. */
    const char *sentence = N_("%1$s added %2$s.");
    /* Translators: a note in a room. %1$s is a name, and %2$s names the former members. */
    if (note->is_removal) sentence = N_("%1$s removed %2$s.");
    /* Translators: a note in a room. %s is the person who is no longer a member. */
    if (note->is_removal && sender_id_equal(&note->by, &note->named[0])) sentence = N_("%s left.");
    markup_add(out, "<p class=room-note>");
    words_html(out, tr(language, sentence),
               WORD_NAME(shown_name(name_of(accounts, &note->by), language)),
               WORD_MARKUP(buf_slice(&people)));
    markup_add(out, "</p>");
}

/* The message before is the one with the previous seq, unless replies in threads lie between. Then
 * only its time is known. A note that is later than the message has a wrong date. */
static bool is_just_before(const struct room_note *note, const struct event *message)
{
    return note->number <= message->number &&
           (note->seq + 1 == message->seq ||
            (note->at_ms > message->previous_at_ms && note->at_ms <= message->at_ms));
}

void join_notes_add_before(struct buf *out, const struct join_notes *notes,
                           const struct event *message, struct locale locale, bool of_its_day)
{
    struct room_note note;
    for (size_t i = 0; notes != NULL && room_state_note(notes->state, i, &note); i++) {
        if (!is_just_before(&note, message)) continue;
        if ((when_day(note.at_ms, locale.zone) == when_day(message->at_ms, locale.zone)) ==
            of_its_day)
            add_note(out, notes, &note, locale.language);
    }
}

void join_notes_add_after(struct buf *out, const struct join_notes *notes, uint64_t number,
                          uint8_t language)
{
    struct room_note note;
    for (size_t i = 0; room_state_note(notes->state, i, &note); i++)
        if (note.number > number) add_note(out, notes, &note, language);
}

bool join_notes_are_renamed(const struct join_notes *notes, const struct accounts *before,
                            const struct event *message)
{
    struct room_note note;
    for (size_t i = 0; room_state_note(notes->state, i, &note); i++) {
        if (message != NULL && !is_just_before(&note, message)) continue;
        for (size_t n = 0; n <= NOTE_NAMED_MAX; n++) {
            const struct sender_id *id = n < NOTE_NAMED_MAX ? &note.named[n] : &note.by;
            if (!slice_equal(name_of(before, id), name_of(notes->accounts, id))) return true;
            if (is_departed_guest(before, &notes->room, id) !=
                is_departed_guest(notes->accounts, &notes->room, id))
                return true;
        }
    }
    return false;
}
