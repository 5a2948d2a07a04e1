/* A person on a page: their face, whether they are online, and their card.
 *
 * Somebody who has any page open is online, or away if they have not used one for some minutes.
 * That says nothing about their rooms.
 */
#pragma once
#include "live/render.h"
#include "pages/page.h"

/* The template's fields: person_card.heex, people.heex, and the head of a direct conversation. */
struct person_card {
    struct html face;
    struct html paused_until; /* empty without a pause */
    struct slice name, login, title, status, local_time;
    struct slice about;      /* empty for a guest, unless it is their own */
    struct slice id;         /* for forms: chat/form_ids.h */
    struct slice local_date; /* without a zone, so that a script formats it as it is */
    struct slice mark;       /* an erased person has no login */
    struct slice on_message; /* the phx-click of the button "Message" */
    const char *state;       /* such as "Online" or "Bot"; NULL if no card is open */
    bool is_online, is_admin, is_guest, is_own, may_message, has_namesake;
    bool is_quiet; /* in quiet hours or on a quiet day, and not paused */
};

/* The template's fields for the menu at the reader's name: assets/account/rare_me.js. */
struct own_menu {
    struct slice status;
    uint64_t status_ends_ms;  /* 0 = never */
    struct html paused_until; /* empty without a pause */
    bool is_by_proxy;         /* only the proxy can sign the reader out */
    /* The zones of the reader's quiet times and of this device, for assets/account/rare_zone.js.
     * Both are NULL unless their clocks differ now. */
    const char *quiet_zone, *device_zone;
};

/* Returns the label beside a sender's name, such as "Bot", or NULL. The caller translates it. */
const char *person_label(const struct accounts *accounts, const struct sender_id *id);
/* Is it an active guest who has no room, apart from direct conversations? */
bool person_awaits_room(const struct account *account);
bool person_is_online(const struct live_host *host, const struct sender_id *id);
/* Appends the picture in a <span class="face">, which has the class "online" or "gone". */
void person_add_face(struct buf *out, const struct live_host *host, const struct account *account);
/* Finds a person or bot by the field "login", or by "mark" (side_add_mark). May return NULL. */
const struct account *person_find(const struct live *live, const struct params *params);

/* Appends HTML that tells the reader why this person is not notified now, with their status. */
void person_add_silence(struct buf *out, const struct live *live, const struct account *person);

/* These have the page refreshed when time outdates what they fill in. The caller of the first has
 * checked that the reader sees the person. `id` may be NULL. */
void person_describe(struct person_card *card, const struct live *live,
                     const struct account *person, struct arena *arena);
void person_fill_card(struct person_card *card, const struct live *live, const struct sender_id *id,
                      enum person_place place, struct arena *arena);
void person_fill_menu(struct own_menu *menu, const struct live *live, const struct account *reader,
                      struct arena *arena);
/* These are about the people of the page's last person_fill_card in each place. */
bool person_has_new_state(const struct live *live);
bool person_is_shown(const struct live *live, const struct id_list *people);

/* A card's local time needs its person's time zone. That follows their browser, unless they have
 * quiet times, which would move with it. It does so once for each join, because two browsers in
 * different zones would else correct each other for ever. */
bool person_has_new_zone(const struct live *live);
/* Handles the event "zone". */
void person_take_zone(struct live_event *event);
