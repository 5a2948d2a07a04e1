#include "pages/people/person.h"

#include "actions/actions.h"
#include "base/clock.h"
#include "chat/form_ids.h"
#include "chat/messages/fallback_names.h"
#include "pages/message/bot_marks.h"
#include "pages/message/markup.h"
#include "pages/people/directory.h"
#include "pages/people/picture.h"
#include "pages/sidebar/sidebar.h"
#include "pages/when.h"

enum { TEXT_MAX = 1024, MINUTE_MS = 60 * 1000 };

const char *person_label(const struct accounts *accounts, const struct sender_id *id)
{
    const struct account *account = accounts_find(accounts, id);
    if (account_is_bot(account)) return account_is_guest(account) ? N_("Guest bot") : N_("Bot");
    return account_is_guest(account) ? N_("Guest") : NULL;
}

bool person_awaits_room(const struct account *account)
{
    if (!account_is_guest(account)) return false;
    for (size_t i = 0; i < account->memberships_count; i++)
        if ((account->memberships[i].flags & MEMBERSHIP_DIRECT) == 0) return false;
    return account->is_active;
}

static enum person_state presence_of(const struct live_host *host, const struct sender_id *id)
{
    const struct page_host *own = page_host(host);
    return own->state_of == NULL ? PERSON_OFFLINE : own->state_of(own->owner, id);
}

bool person_is_online(const struct live_host *host, const struct sender_id *id)
{
    return presence_of(host, id) == PERSON_ONLINE;
}

void person_add_face(struct buf *out, const struct live_host *host, const struct account *account)
{
    bool is_online = person_is_online(host, &account->id);
    buf_printf(out, "<span class=\"face%s\">",
               !account->is_active ? " gone"
               : is_online         ? " online"
                                   : "");
    picture_add(out, page_accounts(host), &account->id, account_name(account));
    buf_add(out, slice_of("</span>"));
}

const struct account *person_find(const struct live *live, const struct params *params)
{
    const struct accounts *accounts = page_accounts(live->host);
    const struct account *reader = page_account(live);
    const struct account *found =
        accounts_find_exact(accounts, reader, params_get(params, "login"));
    struct slice wanted = params_get(params, "mark");
    if (found != NULL || wanted.len == 0) return found;
    LOCAL_BUF(mark, PERSON_MARK + 8);
    for (size_t place = 0; (found = accounts_next(accounts, reader, NULL, &place)) != NULL;) {
        buf_reset(&mark);
        side_add_mark(&mark, &found->id);
        if (slice_equal(buf_slice(&mark), wanted)) break;
    }
    return account_is_person(found) || account_is_bot(found) ? found : NULL;
}

static const char *state_of(const struct account *account, enum person_state presence)
{
    /* Translators: the presence of a person. */
    static const char *const names[] = {N_("Offline"), N_("Away"), N_("Online")};
    if (!account->is_active) return account_is_bot(account) ? N_("Removed bot") : N_("Deactivated");
    if (account_is_bot(account))
        return bot_marks_scope(account) == SCOPE_WRITE ? N_("Bot that cannot read") : N_("Bot");
    return names[presence];
}

static void refresh_at(const struct live *live, int64_t at_ms)
{
    const struct page_host *host = page_host(live->host);
    if (host->refresh_at != NULL) host->refresh_at(host->owner, live, at_ms);
}

static struct slice show_status(const struct live *live, const struct account *person)
{
    struct slice status = account_status(person, live_wall_ms(live));
    if (status.len > 0 && person->status_ends_ms != 0) refresh_at(live, person->status_ends_ms);
    return status;
}

static struct slice show_pause(const struct live *live, const struct account *person,
                               struct arena *arena)
{
    if (!account_is_paused(person, live_wall_ms(live))) return slice_of("");
    LOCAL_BUF(text, TEXT_MAX);
    when_add_html(&text, WHEN_RECENT, person->paused_until_ms, live_wall_ms(live), live->locale);
    refresh_at(live, person->paused_until_ms);
    return arena_move(arena, &text);
}

void person_add_silence(struct buf *out, const struct live *live, const struct account *person)
{
    uint8_t language = live->locale.language;
    int64_t now_ms = live_wall_ms(live);
    struct word name = WORD_NAME(shown_name(account_name(person), language));
    struct slice status = account_status(person, now_ms);
    LOCAL_BUF(who, 2 * TEXT_MAX);
    LOCAL_BUF(end, TEXT_MAX);
    if (status.len > 0) {
        words_html(&who, "%1$s (%2$s)", name, WORD_NAME(status));
        name = WORD_MARKUP(buf_slice(&who));
    }
    if (account_is_paused(person, now_ms)) {
        when_add_html(&end, WHEN_RECENT, person->paused_until_ms, now_ms, live->locale);
        /* Translators: a person's name, and a time such as "3 Nov, 08:47". */
        words_html(out, tr(language, "%1$s has paused notifications until %2$s your time."), name,
                   WORD_MARKUP(buf_slice(&end)));
    } else {
        /* Translators: %s is a person's name. */
        words_html(out, tr(language, "%s has quiet hours now, and gets no notification."), name);
    }
}

static bool has_quiet_times(const struct account *account)
{
    return account->choices.quiet_from != account->choices.quiet_until || account->quiet_days != 0;
}

static const char *zone_name_of(const struct account *account)
{
    return account->choices.zone[0] == '\0' ? "UTC" : account->choices.zone;
}

static struct zone zone_of(const struct live *live, const struct account *account)
{
    struct zone zone = {.rules = NULL};
    (void)zones_find(live->host->zones, slice_from(zone_name_of(account)), &zone);
    return zone;
}

static bool is_abroad(const struct live *live, const struct account *reader)
{
    if (live->state == LIVE_DEAD || live->locale.zone.rules == NULL || !has_quiet_times(reader))
        return false;
    int64_t now_ms = live_wall_ms(live);
    return zone_wall_ms(zone_of(live, reader), now_ms) != zone_wall_ms(live->locale.zone, now_ms);
}

void person_fill_menu(struct own_menu *menu, const struct live *live, const struct account *reader,
                      struct arena *arena)
{
    const struct credential *session = account_credential(reader, live->session->number);
    *menu = (struct own_menu){.status = show_status(live, reader),
                              .status_ends_ms = (uint64_t)reader->status_ends_ms,
                              .paused_until.text = show_pause(live, reader, arena),
                              .is_by_proxy = session != NULL && session->way == WAY_PROXY};
    if (!is_abroad(live, reader)) return;
    menu->quiet_zone = zone_name_of(reader);
    menu->device_zone = zones_name(live->host->zones, live->locale.zone);
}

/* An existing conversation opens like a link. The event "direct" would take a second request. */
static struct slice click_for(const struct live *live, const struct room_card *direct,
                              struct arena *arena)
{
    if (direct == NULL || slice_equal(direct->key, route_room(live->route)))
        return slice_of("direct");
    LOCAL_BUF(command, TEXT_MAX);
    buf_printf(&command, "[[\"patch\",{\"href\":\"%.*s\"}]]", (int)direct->path.len,
               direct->path.at);
    return arena_move(arena, &command);
}

void person_describe(struct person_card *card, const struct live *live,
                     const struct account *person, struct arena *arena)
{
    enum person_state presence = presence_of(live->host, &person->id);
    struct zone zone;
    LOCAL_BUF(text, TEXT_MAX);
    person_add_face(&text, live->host, person);
    *card = (struct person_card){
        .face.text = arena_move(arena, &text),
        .name = shown_name(account_name(person), live->locale.language),
        .login = slice_from(person->login),
        .title = slice_from(person->title),
        .status = markup_directed(show_status(live, person), arena),
        .paused_until.text = show_pause(live, person, arena),
        .state = tr(live->locale.language, state_of(person, presence)),
        .is_online = person->is_active && !account_is_bot(person) && presence == PERSON_ONLINE,
        .has_namesake = accounts_has_twin(page_accounts(live->host), &person->id),
        .is_admin = person->role == ROLE_ADMIN,
        .is_guest = account_is_guest(person),
        .is_own = person == page_account(live),
        .may_message = person->is_active};
    if (card->is_own || !account_is_guest(page_account(live)))
        card->about = slice_from(person->about);
    form_id_add_account(&text, &person->id);
    card->id = arena_move(arena, &text);
    side_add_mark(&text, &person->id);
    card->mark = arena_move(arena, &text);
    directory_add_direct(&text, page_accounts(live->host), page_account(live), person);
    const struct room_card *direct = page_card(live, buf_slice(&text));
    card->may_message |= direct != NULL;
    card->on_message = click_for(live, direct, arena);
    buf_reset(&text);
    if (!person->is_active || account_is_bot(person)) return;
    card->is_quiet = !account_is_paused(person, live_wall_ms(live)) &&
                     account_is_quiet(person, live->host->zones, live_wall_ms(live));
    bool has_zone = zones_find(live->host->zones, slice_from(person->choices.zone), &zone);
    if (has_zone || has_quiet_times(person))
        refresh_at(live, (live_wall_ms(live) / MINUTE_MS + 1) * MINUTE_MS);
    if (!has_zone) return;
    when_add_time(&text, live_wall_ms(live), (struct locale){zone, live->locale.language});
    card->local_time = arena_move(arena, &text);
    clock_add_rfc3339(&text, zone_wall_ms(zone, live_wall_ms(live)), 0);
    card->local_date = slice_first(arena_move(arena, &text), strlen("2026-12-28T14:05"));
}

void person_fill_card(struct person_card *card, const struct live *live, const struct sender_id *id,
                      enum person_place place, struct arena *arena)
{
    const struct account *person = id == NULL ? NULL : accounts_find(page_accounts(live->host), id);
    *card = (struct person_card){.state = NULL};
    struct shown_person *shown = &live->reader->shown[place];
    *shown = (struct shown_person){.state = PERSON_OFFLINE};
    const struct account *reader = page_account(live);
    if (person == NULL || reader == NULL || !reader_sees_person(reader, person)) return;
    *shown = (struct shown_person){*id, presence_of(live->host, id)};
    person_describe(card, live, person, arena);
}

bool person_has_new_state(const struct live *live)
{
    const struct shown_person *shown = live->reader->shown;
    for (size_t i = 0; i < PERSON_PLACES && live->route->room_len > 0; i++)
        if (!sender_id_equal(&shown[i].id, &(struct sender_id){{0}}) &&
            shown[i].state != presence_of(live->host, &shown[i].id))
            return true;
    return false;
}

bool person_is_shown(const struct live *live, const struct id_list *people)
{
    for (size_t i = 0; i < PERSON_PLACES && live->route->room_len > 0; i++)
        if (id_list_has(people, &live->reader->shown[i].id)) return true;
    return false;
}

bool person_has_new_zone(const struct live *live)
{
    const struct account *account = page_account(live);
    if (account == NULL || live->state == LIVE_DEAD || live->reader->has_told_zone ||
        live->locale.zone.rules == NULL || has_quiet_times(account))
        return false;
    return zone_of(live, account).rules != live->locale.zone.rules;
}

void person_take_zone(struct live_event *event)
{
    struct live *live = event->live;
    bool is_new = person_has_new_zone(live);
    live->reader->has_told_zone = true;
    if (!is_new) return;
    LOCAL_PARAMS(params);
    params_set(&params, "time_zone", slice_from(zones_name(live->host->zones, live->locale.zone)));
    page_act(event,
             &(struct action_request){.action = &action_set_notifications, .params = &params});
}
