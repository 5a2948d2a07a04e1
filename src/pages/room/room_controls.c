#include "pages/room/room_controls.h"

#include "actions/actions.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/form_ids.h"
#include "chat/markup/groups.h"
#include "chat/rooms/guest_isolation.h"
#include "chat/rooms/room_rules.h"
#include "pages/message/bot_marks.h"
#include "pages/message/markup.h"
#include "pages/message/result.h"
#include "pages/people/directory.h"
#include "pages/people/person.h"
#include "pages/phrase.h"
#include "pages/room/room_shared.h"
#include "pages/scheduled.h"
#include "pages/when.h"

enum { OUTSIDERS_MAX = 10, UNREACHED_MAX = 5, SILENT_MAX = 3, TEXT_MAX = 4096 };

static const struct room_card *card_of(const struct live *live)
{
    return page_card(live, route_room(live->route));
}

void room_controls_close(struct room_controls *controls)
{
    mem_free(controls->outsiders);
    mem_free(controls->unreached);
    mem_free(controls->question);
    *controls = (struct room_controls){.outsiders = NULL};
}

/* ---- events ---- */

void room_controls_go_to(struct live *live, struct slice room)
{
    if (slice_equal(room, route_room(live->route))) return;
    LOCAL_BUF(path, ROOM_MAX);
    side_add_path(&path, room);
    live_navigate(live, buf_slice(&path));
}

/* An existing conversation needs no action, so it opens even if the person is deactivated. */
void room_controls_open_direct(struct live_event *event)
{
    struct live *live = event->live;
    const struct account *other = person_find(live, event->params);
    if (page_account(live) == NULL || other == NULL) return;
    LOCAL_BUF(key, ROOM_MAX);
    directory_add_direct(&key, page_accounts(live->host), page_account(live), other);
    if (page_card(live, buf_slice(&key)) != NULL)
        room_controls_go_to(live, buf_slice(&key));
    else if (!other->is_erased)
        page_act_on(event, &action_open_direct, slice_of(""), other);
}

void room_controls_notify(struct live_event *event)
{
    if (page_account(event->live) == NULL) return;
    LOCAL_PARAMS(params);
    params_set(&params, "notify", params_get(event->params, "choice"));
    page_act(event, &(struct action_request){.action = &action_change_room,
                                             .room = route_room(event->live->route),
                                             .params = &params});
}

void room_controls_add_outsiders(struct room_controls *controls, struct live_event *event)
{
    const struct accounts *accounts = page_accounts(event->live->host);
    LOCAL_BUF(logins, TEXT_MAX);
    for (size_t i = 0; i < controls->outsiders_count; i++) {
        const struct account *account = accounts_find(accounts, &controls->outsiders[i]);
        if (account != NULL) buf_printf(&logins, "@%s ", account->login);
    }
    if (logins.len == 0 || controls->is_adding) return;
    controls->is_adding = true;
    page_act(event, &(struct action_request){.action = &action_add_members,
                                             .room = route_room(event->live->route),
                                             .target = slice_trim(buf_slice(&logins)),
                                             .params = event->params});
}

bool room_controls_done(struct room_controls *controls, const struct page_info *info)
{
    if (!controls->is_adding || info->action != &action_add_members) return false;
    if (info->question.len == 0) {
        room_controls_close(controls);
        return false;
    }
    controls->is_adding = false;
    mem_free(controls->question);
    controls->question = mem_string(info->question.at, info->question.len);
    return true;
}

/* ---- mentions that reach nobody, or people who cannot read the room ---- */

static bool is_restricted(const struct live *live, const struct room_card *card)
{
    return !room_lets_mention_all(page_accounts(live->host), card, &live->session->principal,
                                  page_host(live->host)->restrictions);
}

struct misses {
    const struct accounts *accounts;
    const struct account *writer;
    const struct live *live;
    const struct room_card *room;
    bool may_add; /* the writer can add people to the room */
    struct id_list outsiders;
    struct id_list silent; /* who can read the message, but are paused or in quiet hours */
    struct buf *names;     /* that reach nobody */
    size_t names_count;
    bool has_person, has_everybody, has_barred, has_outsider, has_guest, has_other_guest,
        has_writer; /* among those names */
};

static void add_name(struct misses *misses, struct slice name)
{
    if (misses->names_count > UNREACHED_MAX) return;
    buf_add(misses->names,
            phrase_separator(misses->names_count++, SIZE_MAX, misses->live->locale.language));
    buf_add(misses->names, misses->names_count > UNREACHED_MAX ? slice_of("…") : name);
}

/* Returns the active guest who has this login, whole name or first name, or NULL. */
static const struct account *find_guest(const struct misses *misses, struct slice name)
{
    struct name_end ends[NAME_CODE_POINTS_MAX];
    struct room_id room = room_id_of(misses->room->key);
    const struct account *person;
    size_t len = accounts_find_called(misses->accounts, misses->writer, ends,
                                      names_ends(ends, name), &room, &person);
    return len == name.len && account_is_guest(person) ? person : NULL;
}

static void take_silent(struct misses *misses, const struct account *person)
{
    const struct live *live = misses->live;
    if (person != NULL && person != misses->writer && misses->silent.count <= SILENT_MAX &&
        reader_sees_person(misses->writer, person) &&
        account_is_quiet(person, live->host->zones, live_wall_ms(live)))
        id_list_put(&misses->silent, &person->id);
}

static void take_part(void *owner, const struct part *part)
{
    struct misses *misses = owner;
    bool is_unreached = part->is_unreached && misses->names_count <= UNREACHED_MAX;
    /* In a room with guests, a mention of any other guest stays text. */
    const struct account *person =
        is_unreached ? find_guest(misses, part_name(part)) : part->person;
    bool is_outside = person != NULL && !reader_sees_room(person, misses->room->key);
    if (!is_outside) take_silent(misses, part->person);
    if (is_outside && misses->may_add && account_is_guest(person) &&
        directory_is_for_guests(misses->accounts, &misses->room->id)) {
        add_name(misses, part->text);
        misses->has_other_guest = true;
        return;
    }
    bool may_add =
        misses->may_add && (!account_is_guest(person) ||
                            room_is_managed_by(misses->accounts, misses->room, misses->writer));
    if (is_outside && may_add && misses->outsiders.count < OUTSIDERS_MAX)
        id_list_put(&misses->outsiders, &person->id);
    if (is_outside && !may_add) {
        add_name(misses, part->text);
        *(misses->may_add ? &misses->has_guest : &misses->has_outsider) = true;
    } else if (account_is_bot(part->person) && bot_marks_scope(part->person) == SCOPE_WRITE) {
        add_name(misses, part->text);
        misses->has_writer = true;
    }
    if (!is_unreached || is_outside) return;
    add_name(misses, part->text);
    const struct live *live = misses->live;
    struct group group = group_find(page_catalog(live->host), page_account(live), part_name(part));
    bool is_all = name_is_everybody(part_name(part));
    if (((is_all || group.len > 0) && is_restricted(live, card_of(live))) ||
        (group.len > 0 && is_restricted(live, group.room)))
        misses->has_barred = true;
    else
        *(is_all ? &misses->has_everybody : &misses->has_person) = true;
}

/* Like a named person, a group's member is not reached outside a private room. Its guests are not
 * offered, because the writer may not have thought of them. */
static void take_group(struct misses *misses, const struct command *command,
                       const struct mention *group)
{
    if (!room_is_private(misses->room->key)) return;
    bool has_reached = false;
    for (size_t at = 0; at < group->ids.len; at += sizeof(struct sender_id)) {
        const struct sender_id *id = (const void *)(group->ids.at + at);
        const struct account *person = accounts_find(misses->accounts, id);
        if (reader_sees_room(person, misses->room->key))
            has_reached |= !sender_id_equal(id, &command->sender_id);
        else if (misses->may_add && !account_is_guest(person) &&
                 misses->outsiders.count < OUTSIDERS_MAX)
            id_list_put(&misses->outsiders, id);
    }
    if (misses->may_add || has_reached) return;
    LOCAL_BUF(name, TEXT_MAX);
    buf_printf(&name, "@%.*s", (int)group->len, command->text.at + group->at);
    add_name(misses, buf_slice(&name));
    misses->has_outsider = true;
}

static void explain_names(struct buf *html, const struct misses *misses, bool is_in_thread)
{
    uint8_t language = misses->live->locale.language;
    LOCAL_BUF(hint, 2 * TEXT_MAX);
    size_t count = misses->names_count;
    /* Translators: %s is one mention or several, such as "@kari, @ola". */
    words_text(&hint, trn(language, "%s reached nobody.", "%s reached nobody.", count),
               WORD_TEXT(buf_slice(misses->names)));
    if (misses->has_person)
        buf_printf(&hint, " %s", tr(language, "Use a login, or a name that only one person has."));
    if (misses->has_person && account_is_guest(misses->writer))
        buf_printf(&hint, " %s",
                   tr(language, "As a guest, you can mention only the members of your rooms."));
    if (misses->has_barred)
        buf_printf(&hint, " %s",
                   tr(language, "Only a room's managers can notify all its members."));
    if (misses->has_writer)
        buf_printf(&hint, " %s", tr(language, "That bot only writes, and cannot read."));
    if (misses->has_guest)
        buf_printf(&hint, " %s", tr(language, "Only a manager of this room can add a guest."));
    if (misses->has_other_guest)
        buf_printf(&hint, " %s",
                   tr(language, "That guest is not in this room. The guests here can read the name "
                                "that you typed."));
    if (misses->has_outsider)
        buf_printf(&hint, " %s", tr(language, "Only the people in this conversation can read it."));
    if (misses->has_everybody)
        buf_printf(&hint, " %s",
                   is_in_thread
                       ? tr(language, "A reply reaches the room only if it is also sent there.")
                       : tr(language, "No other member is active."));
    buf_add_html(html, buf_slice(&hint));
}

static void explain_silent(struct buf *html, const struct misses *misses)
{
    uint8_t language = misses->live->locale.language;
    for (size_t i = 0; i < misses->silent.count; i++) {
        if (html->len > 0) buf_add_char(html, ' ');
        if (i < SILENT_MAX)
            person_add_silence(html, misses->live,
                               accounts_find(misses->accounts, &misses->silent.ids[i]));
        else
            buf_add_html(html,
                         slice_from(tr(language, "At least one more person is not notified.")));
    }
    buf_add(
        html,
        slice_of(
            " <a class=\"help\" href=\"/-/help/using#pause-notifications\" target=\"_blank\">"));
    buf_add_html(html, slice_from(tr(language, "Help")));
    buf_add(html, slice_of("</a>"));
}

/* Returns HTML, which the caller frees, or NULL if there is nothing to explain. */
static char *explain(const struct misses *misses, bool is_in_thread)
{
    LOCAL_BUF(html, RESPONSE_MAX);
    if (misses->names->len > 0) explain_names(&html, misses, is_in_thread);
    if (misses->silent.count > 0) explain_silent(&html, misses);
    return html.len == 0 ? NULL : mem_string(html.at, html.len);
}

void room_controls_sent(struct room_controls *controls, const struct live *live,
                        const struct command *command)
{
    const struct room_card *card = card_of(live);
    bool has_text = command->kind == EVENT_MESSAGE_SENT || command->kind == EVENT_MESSAGE_EDITED;
    if (!has_text || card == NULL || !slice_equal(command->room, card->key)) return;
    LOCAL_BUF(names, TEXT_MAX);
    struct misses misses = {page_accounts(live->host), page_account(live), .live = live,
                            .names = &names};
    struct wording wording = {.text = command->text,
                              .mentions = command->mentions,
                              .number = UINT64_MAX,
                              .writer = command->sender_id,
                              .has_no_audience = command->thread != 0 && !command->is_broadcast};
    misses.room = card;
    misses.may_add = !card_is_direct(card) && !account_is_guest(misses.writer);
    /* An edit names no thread, so its hint goes to the open one, which may cover the room. */
    controls->thread =
        command->kind == EVENT_MESSAGE_EDITED ? live->reader->thread : command->thread;
    if (command_may_mention(command))
        wording_read(&wording, misses.accounts, NULL, take_part, &misses);
    for (struct mention one; mentions_next(&wording.mentions, &one);)
        if (one.kind == MENTION_GROUP && one.ids.len > 0) take_group(&misses, command, &one);
    mem_free(controls->unreached);
    controls->unreached = explain(&misses, wording.has_no_audience);
    if (misses.outsiders.count == 0) return;
    controls->is_adding = false;
    mem_free(controls->question);
    controls->question = NULL;
    mem_free(controls->outsiders);
    controls->outsiders_count = misses.outsiders.count;
    controls->outsiders =
        mem_copy(misses.outsiders.ids, misses.outsiders.count * sizeof *controls->outsiders);
}

/* ---- view ---- */

void room_controls_add_title(struct buf *out, const struct live *live)
{
    result_add_room(out, live, route_room(live->route));
}

static void add_outsiders(struct buf *out, const struct room_controls *controls,
                          const struct live *live, const struct room_card *card)
{
    uint8_t language = live->locale.language;
    LOCAL_BUF(names, TEXT_MAX);
    size_t count = 0;
    for (size_t i = 0; i < controls->outsiders_count; i++) {
        const struct account *account =
            accounts_find(page_accounts(live->host), &controls->outsiders[i]);
        if (account_membership(account, &card->id) != NULL) continue;
        buf_add(&names, phrase_separator(count++, SIZE_MAX, language));
        /* Translators: %s is a person's name. */
        words_text(&names, account_is_guest(account) ? tr(language, "%s (guest)") : "%s",
                   WORD_TEXT(shown_name(account_name(account), language)));
    }
    if (count == 0) return;
    words_text(
        out,
        trn(language,
            /* Translators: %s names one to ten people whom the reader has mentioned. */
            "%s is not in this room, and was not told. Members can read all earlier messages.",
            "%s are not in this room, and were not told. Members can read all earlier messages.",
            count),
        WORD_TEXT(buf_slice(&names)));
}

/* Returns NULL if the account can read the direct conversation. */
static const char *why_absent(const struct account *account, const struct room_card *card)
{
    if (account == NULL || (account->is_active && !account_is_bot(account))) return NULL;
    /* Translators: %s is a person's name.  */
    if (!account_is_bot(account)) return N_("%s is deactivated, and cannot read this.");
    /* Translators: %s is a bot's name. */
    if (!account->is_active) return N_("%s was removed, and cannot read this.");
    if (account_membership(account, &card->id) == NULL) /* Translators: %s is a bot's name. */
        return N_("%s has a new token, and cannot read this. Start a new conversation with it.");
    if (bot_marks_scope(account) == SCOPE_UNKNOWN)
        return N_("%s is a bot, and may be unable to read this.");
    return bot_marks_scope(account) == SCOPE_READ ? NULL
                                                  /* Translators: %s is a bot's name. */
                                                  : N_("%s only writes, and cannot read this.");
}

static void fill_absent(struct room_controls_view *view, const struct live *live,
                        const struct room_card *card, struct arena *arena)
{
    uint8_t language = live->locale.language;
    LOCAL_BUF(html, TEXT_MAX);
    struct slice people = card->state.people;
    for (; people.len >= sizeof(struct sender_id) && html.len == 0;
         people = slice_skip(people, sizeof(struct sender_id))) {
        const struct account *account =
            accounts_find(page_accounts(live->host), (const void *)people.at);
        const char *why = why_absent(account, card);
        if (why != NULL)
            words_html(&html, tr(language, why),
                       WORD_NAME(shown_name(account_name(account), language)));
    }
    view->absent.text = arena_move(arena, &html);
    if (account_is_bot(view->shown.partner) && bot_marks_scope(view->shown.partner) != SCOPE_WRITE)
        view->readers =
            tr(language, "This is a bot. The people who run it may see what you write here.");
}

static const char *readers_of(const struct room_card *card)
{
    if (card == NULL)
        return N_("Say something. Everyone who opens this address can read along, and every node "
                  "keeps a copy of each message.");
    if (card->state.is_archived) return "";
    if (card_is_direct(card)) return N_("Only the people in this conversation can read it.");
    if (room_is_private(card->key))
        return N_("This room is private. Only its members can read it.");
    if (card->state.is_announcement) return N_("Everyone in the team can read along.");
    return N_("Say something. Everyone in the team can read along.");
}

static void fill_head(struct room_controls_view *view, const struct live *live, struct arena *arena)
{
    const struct room_shared *shared = live->topic->shared;
    LOCAL_BUF(text, MARKUP_MAX);
    buf_add(&text, slice_of("/-/search?in="));
    text_escape_url(&text, page_link_name(live, route_room(live->route)));
    view->search = arena_keep(arena, buf_slice(&text));
    buf_add(&text, slice_of("&q=has:file"));
    view->files = arena_move(arena, &text);
    view->call_url = slice_from(page_host(live->host)->call_url);
    view->message_max = page_host(live->host)->message_max;
    struct wording description = {.text = shared->state.description, .has_no_audience = true};
    const struct accounts *accounts = page_accounts(live->host);
    if (description.text.len > 0) {
        struct names names = {.catalog = page_catalog(live->host),
                              .has_logins = accounts_enabled(accounts)};
        markup_html_within(&text, &description, accounts, &names, MARKUP_MAX);
    }
    view->description.text = arena_move(arena, &text);
}

static void fill_bell(struct room_controls_view *view, const struct membership *membership,
                      uint8_t language)
{
    view->bell = "icon i-bell";
    if (membership == NULL) return;
    /* Each direct message counts as a mention, so there the first two options are the same. */
    bool is_direct = (membership->flags & MEMBERSHIP_DIRECT) != 0;
    unsigned flags = membership->flags & ~(is_direct ? (unsigned)MEMBERSHIP_FOLLOWED : 0);
    bool is_all = strcmp(membership_notify(flags), "all") == 0;
    bool is_nothing = strcmp(membership_notify(flags), "nothing") == 0;
    if (!is_direct) view->notify.all = is_all ? "true" : "false";
    view->notify.mentions = is_all || is_nothing ? "false" : "true";
    view->notify.nothing = is_nothing ? "true" : "false";
    view->notify.mentions_title =
        is_direct ? tr(language, "All messages") : tr(language, "Mentions and replies");
    if (is_all) view->bell = "icon i-bell-ring";
    if (is_nothing) view->bell = "icon i-bell-off";
}

static struct mark_switch switch_of(const struct membership *membership, unsigned flag)
{
    return (membership->flags & flag) != 0 ? (struct mark_switch){"true", "false"}
                                           : (struct mark_switch){"false", "true"};
}

static void fill_menu(struct room_controls_view *view, const struct membership *membership,
                      const struct live *live)
{
    view->is_member = true;
    view->star = switch_of(membership, MEMBERSHIP_STARRED);
    view->mute = switch_of(membership, MEMBERSHIP_MUTED);
    view->may_hide = (membership->flags & MEMBERSHIP_DIRECT) != 0;
    view->may_leave = !view->may_hide;
    if (account_is_guest(page_account(live))) {
        view->leaving =
            tr(live->locale.language,
               "As a guest, you cannot come back by yourself. You cannot read this room "
               "afterwards, unless one of its managers adds you again.");
    }
    if (view->leaving != NULL || (membership->flags & MEMBERSHIP_PRIVATE) == 0) return;
    view->leaving =
        accounts_count_members(page_accounts(live->host), &membership->room) == 1
            ? tr(live->locale.language,
                 "You are the last member. Nobody can ever open this room again.")
            : tr(live->locale.language,
                 "You cannot read this room afterwards, unless a member adds you again.");
}

static void fill_scheduled(struct room_controls_view *view, const struct live *live,
                           const struct room_card *card, struct arena *arena)
{
    view->partner_zone = scheduled_partner_zone(live, view->shown.partner);
    view->scheduled = scheduled_count(live, card, 0, arena);
    if (live->reader->thread != 0)
        view->scheduled_replies = scheduled_count(live, card, live->reader->thread, arena);
}

void room_controls_fill(struct room_controls_view *view, const struct room_controls *controls,
                        const struct live *live, struct arena *arena)
{
    const struct room_card *card = card_of(live);
    uint8_t language = live->locale.language;
    *view = (struct room_controls_view){.shown.name = route_room(live->route),
                                        .readers = tr(language, readers_of(card))};
    fill_head(view, live, arena);
    LOCAL_BUF(text, TEXT_MAX);
    room_controls_add_title(&text, live);
    struct word title = WORD_TEXT(arena_move(arena, &text));
    if (card != NULL && card_is_direct(card)) /* Translators: %s is one name or several. */
        words_text(&text, tr(language, "This is the start of your conversation with %s"), title);
    else
        /* Translators: %s is a room, such as "#lobby". */
        words_text(&text, tr(language, "This is the start of %s"), title);
    view->start = arena_move(arena, &text);
    if (card != NULL && card_is_direct(card))
        words_text(&text, trc(language, "write to people", "Message %s"), title);
    else
        /* Translators: in the empty message box. It means "Write in %s", a room. */
        words_text(&text, tr(language, "Message %s"), title);
    view->placeholder = arena_move(arena, &text);
    if (card != NULL) {
        my_room_describe(&view->shown, live, card, arena);
        fill_scheduled(view, live, card, arena);
        view->is_parted = guest_isolation_closes(page_account(live), &card->id);
        if (!view->is_parted) fill_absent(view, live, card, arena);
        view->is_restricted = is_restricted(live, card);
        view->is_archived = card->state.is_archived;
        if (card->state.is_binned) {
            when_add_bin(&text, room_state_bin_end_ms(&card->state), clock_wall_ms(), live->locale);
            view->bin = (struct html){arena_move(arena, &text)};
        }
        if (card->state.is_announcement && !view->is_archived) {
            view->is_announcer =
                room_lets_post(page_accounts(live->host), card, page_account(live));
            view->is_audience = !view->is_announcer;
        }
        const struct membership *membership = account_membership(page_account(live), &card->id);
        view->may_join = !view->is_archived && membership == NULL;
        if (!view->is_archived) fill_bell(view, membership, language);
        if (membership != NULL) fill_menu(view, membership, live);
        form_id_add_account(&text, &live->session->principal.id);
        view->me = arena_move(arena, &text);
        buf_add(&text, card->path);
        buf_add(&text, slice_of("/members"));
        view->members = arena_move(arena, &text);
        buf_add(&text, slice_of("/-/rooms"));
        buf_add(&text, card->path);
        view->details = arena_move(arena, &text);
        add_outsiders(&text, controls, live, card);
        view->outsiders = arena_move(arena, &text);
        view->question = arena_keep(arena, slice_from(controls->question));
        view->unreached.text = arena_keep(arena, slice_from(controls->unreached));
        view->is_for_thread = controls->thread != 0 && controls->thread == live->reader->thread;
    }
}
