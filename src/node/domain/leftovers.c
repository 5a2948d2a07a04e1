#include "node/domain/leftovers.h"

#include "base/clock.h"
#include "base/json.h"
#include "chat/body.h"
#include "chat/chat.h"
#include "chat/rescue/overruling.h"
#include "cluster/node.h"

enum { TITLE_MAX = 4096 };

/* If the chat lacks the account, the leftover that gave it a login says who it was. */
static struct slice login_of(const struct node *node, const struct chat *chat,
                             const struct sender_id *id)
{
    const struct account *account = accounts_find(chat->accounts, id);
    if (account != NULL) return slice_from(account->login);
    struct rescue_leftover left;
    struct account_body body;
    for (size_t place = 0; node_rescue_leftover(node, place, &left); place++) {
        const struct event *event = &left.event;
        bool is_naming =
            event->kind == EVENT_LOGIN_SET || general_kind(event->kind) == EVENT_ACCOUNT_CREATED;
        if (is_naming && sender_id_equal(&event->account, id) &&
            account_body_read(&body, event->kind, event->body) && body.text.len > 0)
            return body.text;
    }
    return slice_make(NULL, 0);
}

/* `card` is that of the event's room, or NULL. */
static bool shows_text(const struct chat *chat, const struct event *event,
                       const struct room_card *card)
{
    if (!is_message(event) || card == NULL || event->sender.len > 0 ||
        accounts_find(chat->accounts, &event->sender_id) != NULL)
        return false;
    uint32_t kept_s = retention_in(card->state.retention_s, chat->deletions.retention_s);
    return !retention_is_over(kept_s, event->at_ms, clock_wall_ms());
}

static void add_unless_empty(struct buf *out, const char *key, struct slice text)
{
    if (text.len > 0) json_add_text(out, key, text);
}

static void add_subject(struct buf *out, const struct node *node, const struct chat *chat,
                        const struct event *event)
{
    struct sender_id id = target_of(event, 0).who;
    if (is_account_kind(event->kind) || event->kind == EVENT_PURGE_BEGAN)
        add_unless_empty(out, "account", login_of(node, chat, &id));
}

static void add_leftover(struct buf *out, const struct node *node, const struct chat *chat,
                         const struct rescue_leftover *left)
{
    const struct event *event = &left->event;
    const struct account *reader = accounts_operator(chat->accounts);
    const struct room_card *card =
        event->room.len == 0 ? NULL : catalog_find_for(chat->catalog, reader, event->room);
    LOCAL_BUF(title, TITLE_MAX);
    if (card != NULL) card_add_title(&title, card, chat->accounts, &reader->id, 0);
    json_open(out, NULL);
    json_add_text(out, "type", event_kinds[event->kind].type);
    json_add_hex(out, "id", &event->id, sizeof event->id);
    json_add_time(out, "at", event->at_ms);
    add_unless_empty(out, "sender",
                     event->sender.len > 0 ? event->sender
                                           : login_of(node, chat, &event->sender_id));
    add_unless_empty(out, "room", card == NULL ? event->room : buf_slice(&title));
    add_subject(out, node, chat, event);
    if (shows_text(chat, event, card)) add_unless_empty(out, "text", event->body);
    json_add_text(out, "why", slice_from(left->why));
    buf_add_char(out, '}');
}

void leftovers_add_page(struct buf *out, const struct node *node, const struct chat *chat,
                        size_t from)
{
    struct rescue_leftover left;
    size_t place = from;
    json_open_array(out, "left");
    for (; place < from + LEFTOVERS_PAGE && out->len < RESPONSE_MAX / 4 &&
           node_rescue_leftover(node, place, &left);
         place++)
        add_leftover(out, node, chat, &left);
    buf_add_char(out, ']');
    json_add_u64_if(out, "next", node_rescue_leftover(node, place, &left), place);
}
