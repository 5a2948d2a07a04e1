#include "pages/message/decorations.h"

#include "base/clock.h"
#include "base/limits.h"
#include "base/text.h"
#include "chat/files/file_names.h"
#include "chat/messages/streaming.h"
#include "pages/message/markup.h"
#include "pages/message/poll_view.h"
#include "pages/sidebar/sidebar.h"

enum {
    QUOTE_HTML_MAX =
        1700,           /* a link to a room with a long name, and two texts that are all quotes */
    REACTION_HTML = 56, /* a reaction without its emoji and people */
    MARK_HTML = PERSON_MARK + 1
};

void decorations_add_address(struct buf *out, struct slice room, uint64_t number)
{
    side_add_path(out, room);
    buf_add_char(out, '/');
    buf_add_u64(out, number);
}

/* ---- the quoted line ---- */

static void add_preview(struct buf *out, struct wording wording, struct slice files,
                        const struct accounts *accounts, uint8_t language)
{
    LOCAL_BUF(preview, PREVIEW_MAX);
    wording.language = language;
    markup_preview(&preview, &wording, accounts);
    if (wording.text.len == 0) file_names_add_summary(&preview, files, language);
    struct slice all = buf_slice(&preview);
    struct slice shown = text_beginning(all, QUOTE_MAX);
    buf_add_html(out, shown);
    if (shown.len < all.len) markup_add(out, "…");
}

static void add_quoted(struct buf *out, const struct event *quoted, const struct body_cache *bodies)
{
    struct changes changes;
    if (quoted == NULL || quoted->is_erased || !changes_read(&changes, quoted->changes) ||
        changes.is_removed) {
        /* Translators: in place of the quoted message above a reply. */
        buf_printf(out, "<i>%s</i>", tr(body_cache_language(bodies), "a removed message"));
        return;
    }
    markup_add(out, "<b>");
    buf_add_html(out, shown_name(accounts_shown_author(body_cache_accounts(bodies), quoted).name,
                                 body_cache_language(bodies)));
    markup_add(out, "</b> ");
    add_preview(out, changes_wording(&changes, quoted), quoted->files, body_cache_accounts(bodies),
                body_cache_language(bodies));
}

static const struct event *find_in_memory(const struct body_cache *bodies, uint64_t number)
{
    for (size_t i = 0; i < bodies->older_count; i++)
        if (bodies->older[i].event.number == number) return &bodies->older[i].event;
    for (size_t i = bodies->recent == NULL ? 0 : bodies->recent->count; i > 0; i--)
        if (recent_at(bodies->recent, i - 1)->event.number == number)
            return &recent_at(bodies->recent, i - 1)->event;
    return NULL;
}

void decorations_add_quote(struct buf *out, const struct event *event,
                           const struct body_cache *bodies)
{
    struct message stored;
    if (!is_message(event) || event->about == 0) return;
    markup_add(out, "<a class=\"quote\" href=\"");
    decorations_add_address(out, event->room, event->about);
    /* Translators: a label for screen readers, before the quoted sender and text. */
    buf_printf(out, "\"><span class=\"sr\">%s </span>",
               tr(body_cache_language(bodies), "In reply to"));
    /* The store may not have the cut yet. */
    bool is_gone =
        bodies == NULL || (bodies->recent != NULL && event->about <= bodies->recent->gone_number);
    const struct event *quoted = is_gone ? NULL : find_in_memory(bodies, event->about);
    bool is_stored = quoted == NULL && body_cache_find(bodies, event->about, &stored);
    add_quoted(out, is_stored ? &stored.event : quoted, bodies);
    if (is_stored) message_drop(&stored);
    markup_add(out, "</a>");
}

/* ---- changes ---- */

static void add_reaction(struct buf *out, const struct reaction *reaction, uint32_t *marks_left)
{
    markup_add(out, "<button type=\"button\" class=\"re");
    decorations_add_marks(out, reaction, marks_left);
    markup_add(out, "\">");
    buf_add_html(out, reaction->emoji);
    buf_add_char(out, ' ');
    buf_add_u64(out, reaction->people);
    markup_add(out, "</button>");
}

/* Returns how many people can get a class within the limit of a line. */
static uint32_t marks_max(const struct changes *changes)
{
    size_t len = QUOTE_HTML_MAX;
    for (size_t i = 0; i < changes->reactions_count; i++)
        len += REACTION_HTML + changes->reactions[i].emoji.len;
    return len > LINE_ADDED_MAX ? 0 : (uint32_t)((LINE_ADDED_MAX - len) / MARK_HTML);
}

/* Returns the word after the text, or NULL. */
static const char *state_word(const struct event *message, const struct changes *changes,
                              uint8_t language)
{
    if (!is_unfinished(message, changes)) /* Translators: a mark after the text of a message. */
        return is_edited_later(message, changes) ? tr(language, "edited") : NULL;
    if (clock_wall_ms() < stream_moved_ms(message, changes) + STREAM_IDLE_MS)
        /* Translators: a mark after a message that a bot is still writing. */
        return tr(language, "writing…");
    /* Translators: a mark after a message that a bot has stopped writing halfway. */
    return tr(language, "unfinished");
}

void decorations_add_changes(struct buf *out, const struct event *message,
                             const struct changes *changes, uint8_t language)
{
    struct poll poll;
    struct poll_view view = {&poll, message, changes, marks_max(changes), language};
    bool is_poll = poll_read(&poll, message, changes);
    const char *word = state_word(message, changes, language);
    if (word != NULL) {
        markup_add(out, " <time class=\"edited\" datetime=\"");
        clock_add_rfc3339(out, stream_moved_ms(message, changes), 0);
        buf_printf(out, "\">%s</time>", word);
    }
    if (is_poll) poll_view_add(out, &view);
    size_t start = out->len;
    for (size_t i = 0; i < changes->reactions_count; i++) {
        if (is_poll && reaction_digit(changes->reactions[i].emoji) < POLL_OPTIONS_MAX) continue;
        if (out->len == start) markup_add(out, "<div class=\"reactions\" aria-live=\"off\">");
        add_reaction(out, &changes->reactions[i], &view.marks_left);
    }
    if (out->len > start) markup_add(out, "</div>");
}
