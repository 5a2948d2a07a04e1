#include "pages/person.h"

#include "actions/actions.h"
#include "base/clock.h"
#include "pages/bot_marks.h"
#include "pages/directory.h"
#include "pages/picture.h"
#include "pages/sidebar.h"
#include "pages/when.h"

enum { TEXT_MAX = 1024 };

bool person_is_online(const struct live_host *host, const struct sender_id *id)
{
    const struct page_host *own = page_host(host);
    return own->state_of != NULL && own->state_of(own->owner, id) == PERSON_ONLINE;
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

const struct account *person_find_login(const struct accounts *accounts, struct slice login)
{
    const struct account *found =
        login.len > 0 && login.len <= LOGIN_MAX ? accounts_find_name(accounts, login) : NULL;
    return found != NULL && slice_is(login, found->login) ? found : NULL;
}

const struct account *person_find(const struct accounts *accounts, const struct params *params)
{
    const struct account *found = person_find_login(accounts, params_get(params, "login"));
    struct slice wanted = params_get(params, "mark");
    LOCAL_BUF(mark, PERSON_MARK + 8);
    for (size_t i = 0; found == NULL && wanted.len > 0 && i < accounts_count(accounts); i++) {
        buf_reset(&mark);
        side_add_mark(&mark, &accounts_at(accounts, i)->id);
        if (slice_equal(buf_slice(&mark), wanted)) found = accounts_at(accounts, i);
    }
    return account_is_person(found) || account_is_bot(found) ? found : NULL;
}

static const char *state_of(const struct account *account, const struct live_host *host)
{
    if (!account->is_active) return account_is_bot(account) ? "Removed bot" : "Deactivated";
    if (account_is_bot(account))
        return bot_marks_scope(account) == SCOPE_WRITE ? "Bot that cannot read" : "Bot";
    return person_is_online(host, &account->id) ? "Online" : "Offline";
}

void person_fill_card(struct person_card *card, const struct live *live, const struct sender_id *id,
                      struct arena *arena)
{
    const struct account *person = id == NULL ? NULL : accounts_find(page_accounts(live->host), id);
    struct zone zone;
    *card = (struct person_card){.state = NULL};
    if (person == NULL || page_account(live) == NULL) return;
    LOCAL_BUF(text, TEXT_MAX);
    person_add_face(&text, live->host, person);
    *card = (struct person_card){.face.text = arena_move(arena, &text),
                                 .name = account_name(person),
                                 .login = slice_from(person->login),
                                 .status = account_status(person, live_wall_ms(live)),
                                 .state = state_of(person, live->host),
                                 .is_admin = person->role == ROLE_ADMIN,
                                 .is_own = person == page_account(live),
                                 .may_message = person->is_active};
    side_add_mark(&text, id);
    card->mark = arena_move(arena, &text);
    directory_add_direct(&text, page_accounts(live->host), page_account(live), person);
    card->may_message |= catalog_find(page_catalog(live->host), buf_slice(&text)) != NULL;
    buf_reset(&text);
    if (!person->is_active || account_is_bot(person)) return;
    if (!zones_find(live->host->zones, slice_from(person->choices.zone), &zone)) return;
    when_add_time(&text, live_wall_ms(live), zone);
    card->local_time = arena_move(arena, &text);
    clock_add_rfc3339(&text, zone_wall_ms(zone, live_wall_ms(live)), 0);
    card->local_date = slice_first(arena_move(arena, &text), strlen("2026-12-28T14:05"));
}

bool person_has_new_zone(const struct live *live)
{
    const struct account *account = page_account(live);
    struct zone known = {.rules = NULL};
    if (account == NULL || live->state == LIVE_DEAD || live->reader->has_told_zone ||
        live->zone.rules == NULL || account->choices.quiet_from != account->choices.quiet_until)
        return false;
    const char *name = account->choices.zone[0] == '\0' ? "UTC" : account->choices.zone;
    (void)zones_find(live->host->zones, slice_from(name), &known);
    return known.rules != live->zone.rules;
}

void person_take_zone(struct live_event *event)
{
    struct live *live = event->live;
    bool is_new = person_has_new_zone(live);
    live->reader->has_told_zone = true;
    if (!is_new) return;
    LOCAL_PARAMS(params);
    params_set(&params, "time_zone", slice_from(zones_name(live->host->zones, live->zone)));
    page_act(event, &(struct deed){.action = &action_set_notifications, .params = &params});
}
