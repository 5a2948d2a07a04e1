/* The content of a push: the JSON of Declarative Web Push, which Safari shows without the service
 * worker. Old service workers must go on working, so it may only gain members. Pure.
 *
 *   {"web_push":8030,"app_badge":2,"notification":{"title":"Kari in #lobby","tag":"livetea 48214",
 *    "navigate":"https://tea.example/lobby/48214","timestamp":1790000000000,"app_badge":"2",
 *    "lang":"en","body":"Lunch?"}}
 *
 * With a member "conversation", its notification replaces earlier ones that have the same.
 * A reminder's tag is like "livetea 48214 reminder-48990", so it never counts as a repeat.
 */
#pragma once
#include "chat/accounts/accounts.h"
#include "chat/rooms/catalog.h"

struct payload {
    const struct event *message;
    struct wording wording;       /* its newest one */
    const struct event *reminder; /* the later_due, or NULL */
    const struct room_card *card;
    const struct accounts *accounts;
    const struct account *to;
    uint8_t language;
    bool is_merged;      /* by its room and thread */
    bool is_bare;        /* names no sender and no room, and has no text */
    struct slice origin; /* at which the device opens the chat */
    uint64_t badge;      /* the person's unread mentions and replies, and due reminders */
};

/* Appends one line of plain text. Mails use it too. */
void payload_add_title(struct buf *out, const struct payload *payload, bool is_reminder);

/* `out` is empty, and takes PUSH_PAYLOAD_MAX bytes. The text is cut to fit. */
void payload_add(struct buf *out, const struct payload *payload);
void payload_add_test(struct buf *out, struct slice origin, uint8_t language);
