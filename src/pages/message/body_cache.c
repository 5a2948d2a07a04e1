#include "pages/message/body_cache.h"

#include "base/limits.h"
#include "base/mem.h"
#include "base/not_zeroed.h"
#include "base/text.h"
#include "chat/markup/parts.h"
#include "chat/messages/streaming.h"
#include "pages/message/attachments.h"
#include "pages/message/bot_marks.h"
#include "pages/message/decorations.h"
#include "pages/message/markup.h"
#include "pages/message/poll_view.h"
#include "pages/message/thread_marks.h"
#include "slack/streamed.h"

enum { LONG_LINES = 25, LONG_CODE_POINTS = 2000, BAR_MAX = 64 /* bytes of its tags */ };

/* Leaves out blocks of code, because their lines scroll sideways. */
static size_t wrapping_code_points(struct slice text)
{
    size_t count = text_code_points(text), start = 0, end = 0;
    while (markup_find_fence(text, end, &start) < text.len) {
        size_t closing = markup_find_fence(text, start, &end);
        if (closing == text.len) break;
        struct slice code = slice_skip(slice_first(text, closing), start);
        if (slice_contains(code, "\n")) count -= text_code_points(code);
    }
    return count;
}

static bool is_long(struct slice text)
{
    size_t lines = 1;
    if (text.len > LONG_CODE_POINTS && wrapping_code_points(text) > LONG_CODE_POINTS) return true;
    for (size_t i = 0; i < text.len; i++) {
        if (text.at[i] == '\n' && ++lines > LONG_LINES) return true;
    }
    return false;
}

struct body_cache body_cache_for(const struct body_cache *bodies, const struct message *messages,
                                 size_t count)
{
    struct body_cache older = {.shown_in = IN_ROOM};
    if (bodies != NULL) older = *bodies;
    memset(older.rings, 0, sizeof older.rings);
    older.overview = NULL;
    older.older = messages;
    older.older_count = count;
    return older;
}

/* ---- names ---- */

/* Adds the people in the room first, because the set may be too small for all. */
static void add_people(struct name_set *set, const struct overview *overview, struct slice room)
{
    for (int is_elsewhere = 0; is_elsewhere <= 1; is_elsewhere++) {
        for (size_t i = 0; i < overview->people_count; i++) {
            const struct overview_person *person = &overview->people[i];
            if (is_elsewhere != slice_equal(slice_make(person->room, person->room_len), room))
                name_set_add(set, slice_make(person->name, person->name_len));
        }
    }
}

static void find_people(struct name_set *set, const struct body_cache *bodies, struct slice room)
{
    for (size_t i = 0; bodies->recent != NULL && i < bodies->recent->count; i++)
        name_set_add(set, recent_at(bodies->recent, i)->event.sender);
    for (size_t i = 0; bodies->older != NULL && i < bodies->older_count; i++)
        name_set_add(set, bodies->older[i].event.sender);
    if (bodies->overview != NULL) add_people(set, bodies->overview, room);
}

static void find_names(struct names *names, const struct body_cache *bodies, struct slice room)
{
    memset(names, 0, sizeof *names);
    if (bodies == NULL) return;
    if (bodies->catalog != NULL) names->catalog = *bodies->catalog;
    names->has_logins = accounts_enabled(body_cache_accounts(bodies));
    if (!names->has_logins) find_people(&names->people, bodies, room);
    for (size_t i = 0; bodies->overview != NULL && i < bodies->overview->rooms_count; i++) {
        const struct overview_room *other = &bodies->overview->rooms[i];
        name_set_add(&names->rooms, slice_make(other->name, other->name_len));
    }
}

static void add_markup(struct buf *out, const struct event *event, const struct wording *wording,
                       const struct body_cache *bodies, size_t max)
{
    NOT_ZEROED struct names names;
    struct slice text = wording->text;
    bool has_names = names_has_sign(text) || slice_find(text, '#') < text.len ||
                     slice_contains(text, ".slack.com/");
    if (has_names) find_names(&names, bodies, event->room);
    markup_html_within(out, wording, body_cache_accounts(bodies), has_names ? &names : NULL, max);
}

/* ---- markup ---- */

static void add_text(struct buf *out, const struct event *event, const struct wording *wording,
                     const struct body_cache *bodies, size_t max)
{
    struct slice text = wording->text;
    if (text.len == 0) return;
    if (text_only_emoji(text)) {
        markup_add(out, "<span class=\"big\">");
        buf_add_html(out, text);
        markup_add(out, "</span>");
        return;
    }
    if (!is_long(text)) {
        add_markup(out, event, wording, bodies, max);
        return;
    }
    markup_add(out, "<div class=\"clip\">");
    add_markup(out, event, wording, bodies, max);
    buf_printf(out,
               "</div><details class=\"more\"%s><summary><span>%s</span><span>%s</span>"
               "</summary></details>",
               is_streamed(event) ? " open" : "", /* people read it while it grows */
               /* Translators: unfolds a long message. */
               tr(wording->language, "Show all"), tr(wording->language, "Show less"));
}

/* The text and the files share `max`, so files do not make the largest page larger. */
static void add_content(struct buf *out, const struct event *event, struct wording wording,
                        const struct body_cache *bodies, size_t max)
{
    LOCAL_BUF(files, MARKUP_MAX);
    wording.language = body_cache_language(bodies);
    size_t taken = attachments_add(&files, event, bodies == NULL || bodies->shown_in == IN_ROOM,
                                   wording.language);
    const char *bar =
        bot_marks_is_bot(body_cache_accounts(bodies), event) ? bot_marks_bar(wording.text) : NULL;
    if (bar != NULL) buf_printf(out, "<div class=\"%s\">", bar);
    add_text(out, event, &wording, bodies, max - taken - (bar != NULL ? BAR_MAX : 0));
    if (bar != NULL) markup_add(out, "</div>");
    buf_add(out, buf_slice(&files));
}

/* Ids stay as they are, because only the last edit checks whom the bot may name. */
static void add_unfinished(struct buf *out, const struct event *event, struct wording wording,
                           const struct body_cache *bodies)
{
    LOCAL_BUF(converted, CHAT_TEXT_MAX);
    slack_add_streamed(&converted, wording.text, NULL);
    if (!converted.overflowed) wording.text = buf_slice(&converted);
    add_content(out, event, wording, bodies, MARKUP_MAX);
}

static void add_body(struct buf *out, const struct event *event, const struct body_cache *bodies)
{
    uint8_t language = body_cache_language(bodies);
    struct changes changes;
    if (!changes_read(&changes, event->changes)) changes = (struct changes){.is_removed = true};
    if (changes.is_removed || event->is_erased) {
        buf_printf(out, "<i class=\"gone\">%s</i>", tr(language, "This message was removed."));
    } else if (event->is_unreadable && !changes.is_edited) {
        buf_printf(out, "<i class=\"gone\">%s</i>", tr(language, "This message is unreadable."));
    } else {
        thread_marks_add_above(out, event, &changes, bodies);
        decorations_add_quote(out, event, bodies);
        struct wording wording = changes_wording(&changes, event);
        struct poll poll;
        bool is_poll = poll_read(&poll, event, &changes);
        if (is_poll) wording.text = poll.heading;
        if (is_unfinished(event, &changes))
            add_unfinished(out, event, wording, bodies);
        else
            add_content(out, event, wording, bodies,
                        MARKUP_MAX - (is_poll ? POLL_VIEW_HTML_MAX : 0));
        decorations_add_changes(out, event, &changes, language);
    }
    thread_marks_add_below(out, event, &changes, bodies);
}

static struct shared *make(const struct body_cache *bodies, const struct event *event,
                           bool has_head, struct buf *scratch)
{
    buf_reset(scratch);
    if (!has_head) {
        markup_add(scratch, "<b class=sr>"); /* short, as in line.c: add_time */
        buf_add_html(scratch,
                     shown_name(accounts_shown_author(body_cache_accounts(bodies), event).name,
                                body_cache_language(bodies)));
        markup_add(scratch, ": </b>");
    }
    struct event linked = *event; /* its links get the room's present name */
    if (bodies != NULL && bodies->catalog != NULL)
        linked.room = catalog_link_name(*bodies->catalog, event->room);
    add_body(scratch, &linked, bodies);
    struct shared *markup = shared_copy(buf_slice(scratch));
    buf_reset(scratch);
    return markup;
}

bool body_cache_begins_run(const struct body_cache *bodies, const struct event *event)
{
    if (event->is_unreadable) return true;
    if (event->run == 0 || bot_marks_is_bot(body_cache_accounts(bodies), event)) return true;
    /* The head of the message before may hide the sender (accounts_shown_author). */
    if (accounts_sender_has_left(body_cache_accounts(bodies), event)) return true;
    /* A panel makes its own runs. */
    return bodies != NULL && bodies->shown_in == IN_ROOM && bodies->follows_same_name != NULL &&
           !bodies->follows_same_name(bodies->owner, event);
}

struct shared *body_cache_get(struct body_cache *bodies, const struct event *event, bool has_head,
                              struct buf *scratch)
{
    if (bodies == NULL || bodies->older != NULL) return make(bodies, event, has_head, scratch);
    struct body **ring = &bodies->rings[bodies->language];
    if (*ring == NULL) *ring = mem_new_array(PAGE_MESSAGES, sizeof **ring);
    struct body *body = &(*ring)[event->seq % PAGE_MESSAGES];
    /* The first message after midnight has a head even if the sender goes on, and midnight depends
     * on the time zone. */
    if (body->number != event->number || body->has_head != has_head) {
        shared_unref(body->markup);
        *body = (struct body){.number = event->number,
                              .has_head = has_head,
                              .markup = make(bodies, event, has_head, scratch)};
    }
    return shared_ref(body->markup);
}

void body_cache_forget(struct body_cache *bodies, const struct event *event)
{
    for (uint8_t language = 0; bodies != NULL && language < languages_count; language++) {
        if (bodies->rings[language] == NULL) continue;
        struct body *body = &bodies->rings[language][event->seq % PAGE_MESSAGES];
        if (body->number == event->number) body->number = 0;
    }
}

void body_cache_close(struct body_cache *bodies)
{
    for (uint8_t language = 0; language < languages_count; language++) {
        struct body *ring = bodies->rings[language];
        for (size_t i = 0; ring != NULL && i < PAGE_MESSAGES; i++)
            shared_unref(ring[i].markup);
        mem_free(ring);
        bodies->rings[language] = NULL;
    }
}
