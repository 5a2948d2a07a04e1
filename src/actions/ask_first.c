#include "actions/ask_first.h"

#include "chat/accounts/mailed_links.h"

enum { NAMED_MAX = 10, QUESTION_MAX = 16 * 1024 };

static bool note_message(void *owner, const struct event *event, struct slice bytes)
{
    bool *is_found = owner;
    (void)event;
    (void)bytes;
    *is_found = true;
    return false;
}

/* The card's count may be a second old, and the store lags behind a stalled disk, so either one is
 * enough. Returns true if the store cannot be read. */
static bool has_messages(const struct task *task, const struct room_card *card)
{
    if (card->messages > card->state.gone_seq) return true;
    const struct task_tables *tables = &task->tables;
    struct room_access *room =
        room_access_new(tables->accounts, tables->catalog, &task->actor, card->key);
    if (room == NULL) return true;
    bool is_found = false;
    int rv = event_reader_begin(tables->reader, NULL);
    if (rv == 0) {
        rv = event_reader_before(tables->reader, room, 0, 1, note_message, &is_found);
        event_reader_end(tables->reader);
    }
    room_access_unref(room);
    return is_found || rv != 0;
}

/* Adds to `shared` the bots among `guests` that are in another room than `card`. */
static void find_shared_bots(struct id_list *shared, const struct task *task,
                             const struct room_card *card, const struct id_list *guests)
{
    for (size_t i = 0; i < guests->count; i++) {
        const struct account *guest = accounts_find(task->tables.accounts, &guests->ids[i]);
        if (!account_is_bot(guest)) continue;
        for (size_t k = 0; k < guest->memberships_count; k++) {
            const struct room_card *room =
                catalog_find_id(task->tables.catalog, &guest->memberships[k].room);
            if (room != NULL && room != card && !card_is_direct(room))
                (void)id_list_put(shared, &guest->id);
        }
    }
}

/* Guests choose their own names, so each gets its login. A bot's name is its login. */
static void add_names(struct buf *out, const struct task *task, const struct id_list *people)
{
    for (size_t i = 0; i < people->count && i < NAMED_MAX; i++) {
        const struct account *account = accounts_find(task->tables.accounts, &people->ids[i]);
        if (i > 0) buf_add(out, slice_from(trc(task->language, "between names", ", ")));
        if (account_is_bot(account)) {
            buf_printf(out, "@%s", account->login);
        } else {
            buf_add(out, account_name(account));
            buf_printf(out, " (@%s)", account->login);
        }
    }
    if (people->count > NAMED_MAX) buf_printf(out, " +%zu", people->count - NAMED_MAX);
}

/* Appends a translated sentence whose %s names the people. Appends nothing if there are none. */
static void add_warning(struct buf *question, const struct task *task, const char *sentence,
                        const struct id_list *people)
{
    if (people->count == 0) return;
    LOCAL_BUF(names, QUESTION_MAX);
    add_names(&names, task, people);
    if (question->len > 0) buf_add_char(question, ' ');
    words_text(question, sentence, WORD_TEXT(buf_slice(&names)));
}

/* Are two of these guests still hidden from each other? */
static bool has_strangers(const struct accounts *accounts, const struct id_list *guests)
{
    for (size_t i = 0; i < guests->count; i++) {
        const struct account *one = accounts_find(accounts, &guests->ids[i]);
        for (size_t k = 0; k < i; k++)
            if (!reader_sees_person(one, accounts_find(accounts, &guests->ids[k]))) return true;
    }
    return false;
}

/* Can a guest still join the room by a mailed link? `except` may be NULL. */
static bool expects_guest(const struct task_tables *tables, const struct room_card *card,
                          const struct address_list *except)
{
    for (struct mailed_link one = {0}; mailed_link_next(&one, tables->accounts);) {
        if (except != NULL && address_list_has(except, one.link->addressee.address)) continue;
        if (credential_awaits_guest(one.link) &&
            directory_standing(&tables->directory, one.owner, one.link) != STANDING_ENDED &&
            invitation_room(tables->catalog, one.owner, one.link) == card)
            return true;
    }
    return false;
}

static void add_consequences(struct buf *question, const struct task *task,
                             const struct id_list *present, bool has_invited, bool will_meet,
                             bool has_history)
{
    /* Translators: %s names one guest or several. */
    add_warning(question, task, tr(task->language, "Already here: %s."), present);
    if (has_invited)
        buf_printf(question, " %s",
                   tr(task->language, "Another guest has an invitation to this room."));
    if (has_invited || will_meet)
        buf_printf(question, " %s",
                   tr(task->language, "These guests will see each other, and all messages here."));
    else if (has_history)
        buf_printf(question, " %s",
                   tr(task->language, "Guests can read all earlier messages and files here, "
                                      "including those of former guests."));
}

static void add_shared_bots(struct buf *question, const struct task *task,
                            const struct id_list *shared)
{
    add_warning(question, task,
                /* Translators: %s names one bot or several. */
                tr(task->language, "Also in other rooms: %s. A bot's token reaches all its rooms, "
                                   "so give each customer their own bot."),
                shared);
}

/* Warns even if the room's guests know the new one, because the new guest can read its history. */
static void warn_of_guests(struct buf *question, const struct task *task,
                           const struct room_card *card, const struct id_list *people)
{
    const struct accounts *accounts = task->tables.accounts;
    const struct account *reader = task_reader(task), *account;
    struct id_list present = {.count = 0}, joining = {.count = 0};
    if (card != NULL && !room_is_managed_by(accounts, card, reader)) return; /* the chat refuses */
    for (size_t place = 0; (account = accounts_next(accounts, reader, NULL, &place)) != NULL;) {
        if (!account_is_guest(account)) continue;
        if (card != NULL && account_membership(account, &card->id) != NULL)
            (void)id_list_put(&present, &account->id);
        else if (id_list_has(people, &account->id))
            (void)id_list_put(&joining, &account->id);
    }
    if (joining.count == 0) return;
    struct id_list shared = {.count = 0};
    find_shared_bots(&shared, task, card, &joining);
    find_shared_bots(&shared, task, card, &present);
    bool will_meet = present.count > 0 || has_strangers(accounts, &joining);
    bool has_history = card != NULL && has_messages(task, card);
    bool has_invited = card != NULL && expects_guest(&task->tables, card, NULL);
    if (!has_invited && !will_meet && !has_history && shared.count == 0) return;
    /* Translators: %s names one guest or several. */
    add_warning(question, task, tr(task->language, "You are adding: %s."), &joining);
    add_consequences(question, task, &present, has_invited, will_meet, has_history);
    add_shared_bots(question, task, &shared);
}

/* A guest can ask a reading bot about other rooms, so this warns when either joins the other. */
static void warn_of_bots(struct buf *question, const struct task *task,
                         const struct room_card *card, const struct id_list *people,
                         bool invites_guest)
{
    const struct accounts *accounts = task->tables.accounts;
    const struct account *reader = task_reader(task), *account;
    struct id_list bots = {.count = 0};
    bool has_guest = invites_guest, adds_guest = invites_guest, adds_bot = false;
    for (size_t place = 0; (account = accounts_next(accounts, reader, NULL, &place)) != NULL;) {
        bool is_present = card != NULL && account_membership(account, &card->id) != NULL;
        if (!account->is_active || !(is_present || id_list_has(people, &account->id))) continue;
        if (account_is_guest(account)) {
            has_guest = true;
            adds_guest |= !is_present;
        } else if (room_is_reading_bot(account)) {
            (void)id_list_put(&bots, &account->id);
            adds_bot |= !is_present;
        }
    }
    if (!has_guest || !(adds_guest || adds_bot)) return;
    if (card != NULL && !room_is_managed_by(accounts, card, reader)) return; /* the chat refuses */
    add_warning(question, task,
                /* Translators: %s names one bot or several. */
                tr(task->language,
                   "Through these bots, the guests here may learn about all public "
                   "rooms and all people: %s. A guest bot reads only its own rooms."),
                &bots);
}

static void ask(struct task *task, struct slice question)
{
    if (slice_equal(question, task_field(task, "agreed"))) return;
    task->summary = arena_keep(&task->texts, question);
    task->is_unconfirmed = true;
}

void ask_first(struct task *task, const struct room_card *card, const struct id_list *people)
{
    if (!task->is_from_page || account_is_guest(task_reader(task))) return;
    if (card != NULL && card_is_direct(card)) return; /* the chat refuses */
    LOCAL_BUF(question, QUESTION_MAX);
    warn_of_guests(&question, task, card, people);
    warn_of_bots(&question, task, card, people, false);
    if (question.len > 0) ask(task, buf_slice(&question));
}

void ask_before_inviting(struct task *task, const struct room_card *card,
                         const struct address_list *list)
{
    const struct accounts *accounts = task->tables.accounts;
    const struct account *reader = task_reader(task), *account;
    struct id_list present = {.count = 0}, shared = {.count = 0};
    for (size_t place = 0; (account = accounts_next(accounts, reader, &card->id, &place)) != NULL;)
        if (account_is_guest(account)) (void)id_list_put(&present, &account->id);
    find_shared_bots(&shared, task, card, &present);
    LOCAL_BUF(question, QUESTION_MAX);
    card_add_title(&question, card, accounts, &task->actor.id, task->language);
    buf_add_char(&question, ':');
    size_t title_len = question.len;
    add_consequences(&question, task, &present, expects_guest(&task->tables, card, list),
                     present.count + list->count > 1, has_messages(task, card));
    add_shared_bots(&question, task, &shared);
    warn_of_bots(&question, task, card, &present, true);
    if (question.len > title_len) ask(task, buf_slice(&question));
}
