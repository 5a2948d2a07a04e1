#include "pages/sidebar/notices.h"

#include "base/clock.h"
#include "base/json.h"
#include "chat/files/file_names.h"
#include "chat/messages/changes.h"
#include "chat/messages/read_marker.h"
#include "pages/later.h"
#include "pages/message/forwards.h"
#include "pages/message/markup.h"
#include "pages/phrase.h"
#include "pages/say.h"
#include "pages/sidebar/sidebar.h"
#include "pages/unread/read_position.h"

enum { NOTICE_MAX = 6 * PREVIEW_MAX + 2 * HTTP_LINE_MAX };
enum { MISSED_REMINDERS_MAX = 5 }; /* older ones only count in the sidebar */

struct notice {
    uint64_t number;
    uint64_t reminder; /* number of the later_due, or 0 */
    int64_t due_at_ms; /* time of that event, if it has just happened; else 0 */
    struct slice room, sender;
    struct sender_id sender_id; /* zeros if it is unknown */
    struct wording wording;
    struct slice preview; /* is shown if the wording is empty; it has no marks */
    struct slice files;   /* the list that is shown if both are empty */
    uint8_t more_files;   /* as in struct overview_room */
    bool is_forward;      /* `preview` is the comment of a forward */
    bool is_ordinary;     /* it is sent only because the reader follows the room */
};

static bool is_unwanted(const struct live *live, const struct account *account,
                        const struct room_card *card, const struct notice *notice)
{
    if (account == NULL || card == NULL) return false;
    const struct membership *membership = account_membership(account, &card->id);
    /* A held reminder comes as a pause ends, and this node's clock may be slightly behind. */
    int64_t now_ms = live_wall_ms(live);
    if (notice->due_at_ms > now_ms) now_ms = notice->due_at_ms;
    return (notice->reminder == 0 && membership != NULL &&
            (membership->flags & MEMBERSHIP_SILENCED) != 0) ||
           account_is_quiet(account, live->host->zones, now_ms);
}

static void add_text(struct buf *out, const struct live *live, const struct notice *notice)
{
    const struct account *account = page_account(live);
    struct wording wording = notice->wording;
    wording.language = live->locale.language;
    if (account != NULL && account->choices.hides_text)
        buf_add(out, slice_from(trc(wording.language, "notification", NOTIFY_HIDDEN_TEXT)));
    else if (notice->is_forward)
        forwards_add_preview(out, notice->preview, wording.language);
    else if (notice->preview.len > 0)
        file_names_add_first(out, notice->preview, notice->more_files, wording.language);
    else if (wording.text.len == 0)
        file_names_add_summary(out, notice->files, wording.language);
    else
        markup_preview(out, &wording, page_accounts(live->host));
}

static bool has_device(const struct account *account)
{
    for (size_t i = 0; account != NULL && i < account->credentials_count; i++) {
        const struct credential *session = &account->credentials[i];
        if (session->subscription != 0 && session->ends_ms > clock_wall_ms()) return true;
    }
    return false;
}

static void tell(const struct live *live, const struct notice *notice)
{
    const struct account *account = page_account(live);
    const struct accounts *accounts = page_accounts(live->host);
    const struct room_card *card = page_card(live, notice->room);
    if (!may_read_room(accounts, &live->session->principal, notice->room) ||
        is_unwanted(live, account, card, notice))
        return;
    LOCAL_BUF(json, NOTICE_MAX);
    LOCAL_BUF(part, PREVIEW_MAX);
    buf_add_char(&json, '{');
    json_add_u64(&json, "number", notice->number);
    if (notice->reminder != 0) json_add_u64(&json, "reminder", notice->reminder);
    side_add_path(&part, page_link_name(live, notice->room));
    json_add_text(&json, "room", buf_slice(&part));
    buf_reset(&part);
    phrase_add_sender(&part, notice->sender, accounts_find(accounts, &notice->sender_id),
                      live->locale.language);
    json_add_text(&json, "sender", buf_slice(&part));
    buf_reset(&part);
    add_text(&part, live, notice);
    json_add_text(&json, "text", buf_slice(&part));
    buf_reset(&part);
    if (card != NULL && !card_is_direct(card))
        card_add_title(&part, card, accounts, &live->session->principal.id, live->locale.language);
    if (card != NULL) json_add_text(&json, "title", buf_slice(&part));
    const struct credential *session = account_credential(account, live->session->number);
    if (session != NULL && session->subscription != 0) json_add_bool(&json, "pushed", true);
    if (has_device(account)) json_add_bool(&json, "has_device", true);
    if (notice->is_ordinary) json_add_bool(&json, "ordinary", true);
    buf_add_char(&json, '}');
    channel_push(live->channel, "notice", buf_slice(&json));
}

static void tell_event(const struct live *live, const struct event *event, struct wording wording,
                       uint64_t reminder, int64_t due_at_ms)
{
    tell(live, &(struct notice){.number = is_message(event) ? event->number : event->about,
                                .room = event->room,
                                .sender = accounts_author(page_accounts(live->host), event).name,
                                .sender_id = event->sender_id,
                                .reminder = reminder,
                                .due_at_ms = due_at_ms,
                                .wording = wording,
                                .files = event->files});
}

static void tell_reminder(const struct live *live, uint64_t number, uint64_t reminder,
                          int64_t due_at_ms)
{
    struct message saved;
    struct changes changes;
    if (!page_message(live, number, &saved)) return;
    if (later_has_expired(live, &saved.event))
        tell_event(live, &saved.event, later_expired_wording(live->locale.language), reminder,
                   due_at_ms);
    else if (changes_read(&changes, saved.event.changes) && !changes.is_removed)
        tell_event(live, &saved.event, changes_wording(&changes, &saved.event), reminder,
                   due_at_ms);
    message_drop(&saved);
}

void notices_tell_mention(const struct live *live, const struct event *event)
{
    if (event->kind == EVENT_LATER_DUE)
        tell_reminder(live, event->about, event->number, event->at_ms);
    else
        tell_event(live, event, event_wording(event), 0, 0);
}

void notices_tell_missed(const struct live *live)
{
    struct followed *followed = page_socket_of(live->channel)->followed;
    if (followed == NULL || followed->reminded == 0) return;
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    inbox_later(&list, &reader, INBOX_ALL_ROOMS);
    const struct later_row *items = (const void *)list.at;
    for (size_t i = list.len / sizeof *items, told = 0; i-- > 0 && told < MISSED_REMINDERS_MAX;) {
        if (items[i].is_held || items[i].due_since <= followed->reminded) continue;
        tell_reminder(live, items[i].number, items[i].due_since, 0);
        told++;
    }
    followed->reminded = 0;
}

/* ---- followed rooms ---- */

static bool is_followed(const struct followed *followed, const struct room_id *room)
{
    for (size_t i = 0; i < followed->count; i++)
        if (id_compare(&followed->rooms[i], room) == 0) return true;
    return false;
}

static bool is_unread(const struct live *live, const struct room_id *room, uint64_t messages)
{
    struct room_key key = room_key_of_id(room);
    return marker_seq(page_read_up_to(live, &key)) <= messages;
}

static void tell_listed(const struct live *live, const struct overview_room *room)
{
    struct notice notice = {.number = room->last_number,
                            .room = slice_make(room->name, room->name_len),
                            .sender = slice_make(room->sender, room->sender_len),
                            .preview = slice_make(room->preview, room->preview_len),
                            .more_files = room->more_files,
                            .is_forward = room->last_is_forward,
                            .is_ordinary = true};
    struct room_id id = room_id_of(notice.room);
    if (is_followed(page_socket_of(live->channel)->followed, &id) && room->last_is_line &&
        is_unread(live, &id, room->messages) &&
        !slice_equal(notice.sender, session_name(live->session)))
        tell(live, &notice);
}

static void tell_card(const struct live *live, const struct room_card *card)
{
    if (card == NULL || card->last_finished <= page_socket_of(live->channel)->followed->number ||
        !card->last_is_line || !is_unread(live, &card->id, card->messages) ||
        sender_id_equal(&card->last_sender_id, &live->session->principal.id))
        return;
    tell(live, &(struct notice){.number = card->last_number,
                                .room = card->key,
                                .sender = card_last_author(card, page_accounts(live->host),
                                                           &live->session->principal.id)
                                              .name,
                                .sender_id = card->last_sender_id,
                                .wording = card->last,
                                .files = card->last_files,
                                .is_ordinary = true});
}

void notices_tell_followed(const struct live *live, const struct overview *overview)
{
    struct followed *followed = page_socket_of(live->channel)->followed;
    if (followed == NULL || overview == NULL) return;
    size_t listed = overview->has_accounts ? 0 : overview->rooms_count;
    for (size_t i = 0; i < listed; i++)
        if (overview->rooms[i].last_finished > followed->number)
            tell_listed(live, &overview->rooms[i]);
    const struct account *account = page_account(live);
    for (size_t i = 0; account != NULL && i < account->memberships_count; i++) {
        const struct membership *membership = &account->memberships[i];
        if ((membership->flags & MEMBERSHIP_FOLLOWED) != 0)
            tell_card(live, catalog_find_id(page_catalog(live->host), &membership->room));
    }
    followed->number = overview->number;
}
