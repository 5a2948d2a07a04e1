#include "node/push/payload.h"

#include <inttypes.h>

#include "base/json.h"
#include "base/text.h"
#include "base/words.h"
#include "chat/files/file_names.h"
#include "chat/messages/fallback_names.h"
#include "chat/messages/link_stamp.h"
#include "pages/message/markup.h"
#include "pages/phrase.h"

enum { TITLE_MAX = 200, BODY_MAX = 600 }; /* bytes; a lock screen shows less */

static const struct slice ellipsis = SLICE("…");

/* Escaping at most doubles a text of one line. */
static void add_cut(struct buf *out, const char *key, struct slice text, size_t max)
{
    size_t room = out->max - out->len, reserve = strlen(key) + 16;
    size_t fits = room > reserve ? (room - reserve) / 2 : 0;
    struct slice start = text_beginning(text, fits < max ? fits : max);
    json_add_key(out, key);
    buf_add_char(out, '"');
    json_add_escaped(out, start);
    if (start.len < text.len) buf_add(out, ellipsis);
    buf_add_char(out, '"');
}

static void add_sender(struct buf *out, const struct payload *payload)
{
    uint8_t language = payload->language;
    size_t people = payload->card->state.people.len / sizeof(struct sender_id);
    LOCAL_BUF(sender, PREVIEW_MAX);
    phrase_add_sender(&sender, accounts_author(payload->accounts, payload->message).name,
                      accounts_find(payload->accounts, &payload->message->sender_id), language);
    struct slice name = buf_slice(&sender);
    if (!card_is_direct(payload->card)) {
        LOCAL_BUF(room, PREVIEW_MAX);
        card_add_title(&room, payload->card, payload->accounts, &payload->to->id, language);
        /* Translators: a notification's title, with the sender and the room: "Kari in #lobby". */
        words_text(out, tr(language, "%1$s in %2$s"), WORD_NAME(name), WORD_NAME(buf_slice(&room)));
    } else if (people > 2) {
        /* Translators: a notification's title, with the sender and a number of people. */
        const char *sentence =
            trn(language, "%1$s to you and %2$s other", "%1$s to you and %2$s others", people - 2);
        words_text(out, sentence, WORD_NAME(name), WORD_NUMBER(people - 2));
    } else {
        buf_add(out, name);
    }
}

void payload_add_title(struct buf *out, const struct payload *payload, bool is_reminder)
{
    uint8_t language = payload->language;
    if (payload->is_bare) {
        buf_add(out, slice_from(is_reminder ? tr(language, "Reminder")
                                            : trc(language, "notification", "New message")));
        return;
    }
    LOCAL_BUF(sender, PREVIEW_MAX);
    add_sender(&sender, payload);
    /* Translators: a notification's title. The value is like "Kari in #lobby". */
    words_text(out, is_reminder ? tr(language, "Reminder: %s") : "%s",
               WORD_TEXT(buf_slice(&sender)));
}

static void add_body(struct buf *out, const struct payload *payload)
{
    struct wording wording = payload->wording;
    wording.language = payload->language;
    if (payload->is_bare)
        buf_add(out, slice_from(tr(payload->language, "Open the chat to read it.")));
    else if (payload->to->choices.hides_text)
        buf_add(out, slice_from(trc(payload->language, "notification", NOTIFY_HIDDEN_TEXT)));
    else if (wording.text.len > 0)
        markup_preview(out, &wording, payload->accounts);
    else
        file_names_add_summary(out, payload->message->files, payload->language);
}

/* Safari 18.4 reads the badge inside the notification, and the standard has it outside. */
void payload_add(struct buf *out, const struct payload *payload)
{
    uint64_t number = payload->message->number;
    const struct event *reminder = payload->reminder;
    LOCAL_BUF(text, PREVIEW_MAX + FILE_SUMMARY_MAX);
    buf_printf(out, "{\"web_push\":8030,\"app_badge\":%" PRIu64, payload->badge);
    if (payload->is_merged && !payload->is_bare) {
        buf_add(out, slice_of(",\"conversation\":\""));
        buf_add_hex(out, &payload->card->id, 8);
        buf_printf(out, "-%" PRIu64 "\"", payload->message->thread);
    }
    buf_add(out, slice_of(",\"notification\":{"));
    payload_add_title(&text, payload, reminder != NULL);
    add_cut(out, "title", buf_slice(&text), TITLE_MAX);
    buf_printf(out, ",\"tag\":\"livetea %" PRIu64, number);
    if (reminder != NULL) buf_printf(out, " reminder-%" PRIu64, reminder->number);
    buf_add(out, slice_of("\",\"navigate\":\""));
    json_add_escaped(out, payload->origin);
    json_add_escaped(out, payload->is_bare ? slice_of("/") : payload->card->path);
    if (!payload->is_bare) stamp_add_place(out, payload->message);
    buf_printf(out, "\",\"timestamp\":%" PRId64 ",\"app_badge\":\"%" PRIu64 "\"",
               reminder != NULL ? reminder->at_ms : payload->message->at_ms, payload->badge);
    json_add_text(out, "lang", slice_from(languages[payload->language].tag));
    buf_reset(&text);
    add_body(&text, payload);
    add_cut(out, "body", buf_slice(&text), BODY_MAX);
    buf_add(out, slice_of("}}"));
}

void payload_add_test(struct buf *out, struct slice origin, uint8_t language)
{
    buf_add(out, slice_of("{\"web_push\":8030,\"notification\":{"));
    json_add_text(out, "title", slice_from(tr(language, "Test notification")));
    json_add_text(out, "lang", slice_from(languages[language].tag));
    json_add_text(out, "body", slice_from(tr(language, "Notifications work on this device.")));
    buf_add(out, slice_of(",\"navigate\":\""));
    json_add_escaped(out, origin);
    buf_add(out, slice_of("/-/settings\"}}"));
}
