#include "pages/message/poll_view.h"

#include "base/limits.h"
#include "pages/message/decorations.h"
#include "pages/message/markup.h"

/* Bytes of JSON around all options, and around the text of one. */
enum { AROUND_MAX = 512, AROUND_OPTION_MAX = 320 };
static_assert(LINE_FILES_MAX + POLL_VIEW_HTML_MAX < MARKUP_MAX, "the question has room, too");

static void add_count(struct buf *out, uint32_t votes, uint8_t language)
{
    words_html(out, trn(language, "%s vote", "%s votes", votes), WORD_NUMBER(votes));
}

static void add_option(struct buf *out, struct poll_view *view, size_t place, uint32_t total)
{
    const struct poll *poll = view->poll;
    struct reaction votes = poll_votes(view->changes, place);
    markup_add(out, "<li><button type=\"button\" tabindex=\"-1\" class=\"quiet vote");
    decorations_add_marks(out, &votes, &view->marks_left);
    markup_add(out, "\">");
    buf_add(out, votes_digit(place));
    markup_add(out, " <bdi>");
    markup_plain_within(out, poll->options[place],
                        ((POLL_VIEW_HTML_MAX - AROUND_MAX) / poll->count) - AROUND_OPTION_MAX);
    markup_add(out, "</bdi><span class=\"tally\"> ");
    add_count(out, votes.people, view->language);
    buf_printf(out, "</span><progress aria-hidden=\"true\" max=\"%u\" value=\"%u\"></progress>",
               total == 0 ? 1 : total, votes.people);
    markup_add(out, "</button></li>");
}

static const char *rule_of(const struct poll_view *view)
{
    if (view->changes->is_closed) return tr(view->language, "This poll is closed.");
    return view->poll->is_multiple ? tr(view->language, "Choose one or more.")
                                   : tr(view->language, "Choose one.");
}

void poll_view_add(struct buf *out, struct poll_view *view)
{
    uint32_t total = 0;
    for (size_t place = 0; place < view->poll->count; place++)
        total += poll_votes(view->changes, place).people;
    markup_add(out, "<div class=\"poll\" aria-live=\"off\" data-by=\"");
    side_add_mark(out, &view->message->sender_id);
    buf_printf(out, "\"%s%s%s><ol>", view->poll->is_multiple ? " data-multiple" : "",
               view->changes->is_closed ? " data-closed" : "",
               total > view->marks_left ? " data-partial" : "");
    for (size_t place = 0; place < view->poll->count; place++)
        add_option(out, view, place, total);
    buf_printf(out, "</ol><p class=\"tally\"><span>%s</span></p></div>", rule_of(view));
}
