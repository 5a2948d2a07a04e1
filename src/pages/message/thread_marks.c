#include "pages/message/thread_marks.h"

#include "base/text.h"
#include "pages/message/decorations.h"
#include "pages/message/markup.h"
#include "pages/people/picture.h"
#include "pages/sidebar/sidebar.h"

enum { NAMED_MAX = 3, NAME_SHOWN_MAX = 48 };

void thread_marks_add_address(struct buf *out, struct slice room, uint64_t number)
{
    side_add_path(out, room);
    markup_add(out, "/thread/");
    buf_add_u64(out, number);
}

static enum shown_in shown_in(const struct body_cache *bodies)
{
    return bodies == NULL ? IN_ROOM : bodies->shown_in;
}

static void begin_link(struct buf *out, const struct event *event, const char *classes,
                       bool is_to_thread)
{
    buf_printf(out, "<a class=\"%s\" data-phx-link=patch data-phx-link-state=push href=\"",
               classes);
    if (is_to_thread)
        thread_marks_add_address(out, event->room, event->number);
    else
        decorations_add_address(out, event->room, event->number);
    markup_add(out, "\">");
}

void thread_marks_add_above(struct buf *out, const struct event *event,
                            const struct changes *changes, const struct body_cache *bodies)
{
    uint8_t language = body_cache_language(bodies);
    if (changes->is_pinned)
        buf_printf(out,
                   "<span class=\"pinned\"><span class=\"icon i-pin\" "
                   "aria-hidden=\"true\"></span>%s </span>",
                   /* Translators: a mark above a message. */
                   tr(language, "Pinned"));
    if (event->thread == 0 || shown_in(bodies) == IN_PINS) return;
    bool is_gone =
        bodies != NULL && bodies->recent != NULL && event->thread <= bodies->recent->gone_number;
    if (is_gone) {
        buf_printf(out, "<span class=\"thread above\">%s </span>",
                   tr(language, "From a thread that was deleted"));
    } else if (shown_in(bodies) == IN_ROOM) {
        begin_link(out, event, "thread above", true);
        buf_printf(out, "%s </a>", tr(language, "Replied in a thread"));
    } else if (event->is_broadcast) {
        buf_printf(out, "<span class=\"thread above\">%s </span>",
                   tr(language, "Also sent to the room"));
    }
}

/* ---- the link to a thread ---- */

struct repliers {
    struct thread_reply latest[NAMED_MAX]; /* the last reply of each of them */
    size_t count;
    bool has_more;
};

static struct repliers find_repliers(const struct changes *changes)
{
    struct repliers found = {.count = 0};
    for (uint32_t i = changes->replies_count; i > 0 && !found.has_more; i--) {
        struct thread_reply reply = changes_reply(changes, i - 1);
        size_t at = 0;
        while (at < found.count && !sender_id_equal(&found.latest[at].sender_id, &reply.sender_id))
            at++;
        found.has_more = at == NAMED_MAX;
        if (at == found.count && !found.has_more) found.latest[found.count++] = reply;
    }
    return found;
}

bool thread_marks_are_renamed(const struct event *event, const struct accounts *before,
                              const struct accounts *now)
{
    struct changes changes;
    if (!changes_read(&changes, event->changes)) return false;
    struct repliers repliers = find_repliers(&changes);
    for (size_t i = 0; i < repliers.count; i++) {
        const struct sender_id *id = &repliers.latest[i].sender_id;
        const struct account *was = accounts_find(before, id), *is = accounts_find(now, id);
        if (was == NULL || is == NULL) continue;
        if (!slice_equal(account_name(was), account_name(is)) ||
            picture_number(before, id) != picture_number(now, id))
            return true;
    }
    return false;
}

/* In an open cluster only a reply itself has its sender's name. */
static void add_replier(struct buf *pictures, struct buf *names, const struct thread_reply *reply,
                        const struct body_cache *bodies)
{
    struct message message;
    if (!body_cache_find(bodies, reply->number, &message)) return;
    uint8_t language = body_cache_language(bodies);
    struct author author = accounts_shown_author(body_cache_accounts(bodies), &message.event);
    struct slice name = shown_name(author.name, language);
    picture_add(pictures, body_cache_accounts(bodies), &author.id, name);
    if (names->len > 0) markup_add(names, trc(language, "between names", ", "));
    words_html(names, "%s", WORD_NAME(text_beginning(name, NAME_SHOWN_MAX)));
    message_drop(&message);
}

void thread_marks_add_below(struct buf *out, const struct event *event,
                            const struct changes *changes, const struct body_cache *bodies)
{
    uint8_t language = body_cache_language(bodies);
    uint32_t count = changes->replies_count;
    if (shown_in(bodies) == IN_PINS) {
        begin_link(out, event, "thread", false);
        buf_printf(out, "<b>%s</b></a>",
                   is_only_in_thread(event) ? tr(language, "Show in its thread")
                                            : tr(language, "Show in the room"));
    }
    if (count == 0 || shown_in(bodies) != IN_ROOM) return;
    struct repliers repliers = find_repliers(changes);
    LOCAL_BUF(names, LINE_THREAD_MAX);
    begin_link(out, event, "thread", true);
    for (size_t i = 0; i < repliers.count; i++)
        add_replier(out, &names, &repliers.latest[i], bodies);
    markup_add(out, "<b>");
    words_html(out, trn(language, "%s reply", "%s replies", count), WORD_NUMBER(count));
    markup_add(out, "</b> <span class=\"name\">");
    /* Translators: %s names three people who have replied in a thread. */
    words_html(out, repliers.has_more ? tr(language, "%s and others") : "%s",
               WORD_MARKUP(buf_slice(&names)));
    markup_add(out, "</span></a>");
}
