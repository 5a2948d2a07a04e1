#include "api/accounts/lists.h"

#include <stdlib.h>

#include "actions/newcomers.h"
#include "api/access.h"
#include "api/acting.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/words.h"
#include "chat/accounts/all_accounts.h"
#include "chat/accounts/mailed_links.h"
#include "node/audit_sentence.h"
#include "node/worker/web_thread.h"
#include "pages/phrase.h"
#include "slack/ids.h"

const struct field list_fields[] = {{.name = "after"}, {0}};

static bool is_allowed(struct request_context *ctx, bool has_role, const char *needed)
{
    if (access_is_closed(ctx)) return false;
    if (!accounts_enabled(ctx->accounts))
        rejection_respond(ctx, CHAT_ACCOUNTS_OFF);
    else if (!has_role)
        context_error(ctx, 403, "forbidden", "%s", needed);
    else
        return true;
    return false;
}

bool list_is_for_person(struct request_context *ctx)
{
    return is_allowed(ctx, ctx->caller.principal.kind == PRINCIPAL_ACCOUNT,
                      chat_rejection_message(CHAT_NEEDS_PERSON));
}

void list_add_days(struct buf *out, const char *key, uint32_t days)
{
    if (days == 0) return;
    json_add_key(out, key);
    for (unsigned day = 0, count = 0; day < WEEK_DAYS; day++)
        if ((days & 1u << day) != 0)
            buf_printf(out, "%c\"%s\"", count++ == 0 ? '[' : ',', day_names[day]);
    buf_add_char(out, ']');
}

bool list_is_for_admin(struct request_context *ctx)
{
    return is_allowed(ctx, principal_is_admin(&ctx->caller.principal),
                      chat_rejection_message(CHAT_FORBIDDEN));
}

static void add(struct list *list, const struct account *account, const struct credential *link)
{
    if ((list->count & (list->count - 1)) == 0)
        list->items = mem_grow(list->items, (2 * list->count + 1) * sizeof *list->items);
    list->items[list->count++] = (struct listed){account, link};
}

static struct list sorted(struct list list, int (*compare)(const void *, const void *))
{
    if (list.count > 0) qsort(list.items, list.count, sizeof *list.items, compare);
    return list;
}

static int by_login(const void *left, const void *right)
{
    const struct listed *a = left, *b = right;
    return strcmp(a->account->login, b->account->login);
}

static int by_creation(const void *left, const void *right)
{
    int64_t a = ((const struct listed *)left)->account->created_ms;
    int64_t b = ((const struct listed *)right)->account->created_ms;
    return a == b ? by_login(left, right) : (a > b) - (a < b);
}

static int by_newest(const void *left, const void *right)
{
    const struct listed *a = left, *b = right;
    return a->invitation->number < b->invitation->number ? 1 : -1;
}

struct list list_people(const struct accounts *accounts)
{
    struct list list = {.count = 0};
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (account_is_person(account) && account->login[0] != '\0') add(&list, account, NULL);
    }
    return sorted(list, by_login);
}

struct list list_members(const struct accounts *accounts, const struct account *reader,
                         const struct room_id *room)
{
    struct list list = {.count = 0};
    const struct account *member;
    for (size_t place = 0; (member = accounts_next(accounts, reader, room, &place)) != NULL;)
        add(&list, member, NULL);
    return sorted(list, by_login);
}

size_t list_after(const struct list *list, struct slice login)
{
    char *last = mem_string(login.at, login.len);
    size_t place = 0;
    while (place < list->count && strcmp(list->items[place].account->login, last) <= 0)
        place++;
    mem_free(last);
    return place;
}

void list_add_next(struct buf *json, const struct list *list, size_t place)
{
    buf_add_char(json, ']');
    if (place < list->count)
        json_add_text(json, "next", slice_from(list->items[place - 1].account->login));
    else
        json_add_null(json, "next");
}

struct list list_bots(const struct accounts *accounts)
{
    struct list list = {.count = 0};
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (account->role == ROLE_BOT && account->is_active) add(&list, account, NULL);
    }
    return sorted(list, by_creation);
}

struct list list_invitations(const struct request_context *ctx)
{
    struct directory directory = web_thread_directory(ctx->thread);
    struct list list = {.count = 0};
    for (size_t i = 0; i < accounts_count(directory.accounts); i++) {
        const struct account *account = accounts_at(directory.accounts, i);
        for (size_t k = 0; k < account->credentials_count; k++) {
            const struct credential *link = &account->credentials[k];
            if (link->uses_left == 0) continue;
            if (directory_standing(&directory, account, link) != STANDING_ENDED ||
                credential_awaits_guest(link))
                add(&list, account, link);
        }
    }
    return sorted(list, by_newest);
}

bool list_stops_newcomers(const struct request_context *ctx, const struct credential *invitation)
{
    return invitation->role == ROLE_GUEST &&
           newcomers_become_members(ctx->thread->config, ctx->accounts);
}

const struct room_card *list_invitation_room(const struct request_context *ctx,
                                             const struct listed *item)
{
    const struct room_card *card = invitation_room(ctx->catalog, item->account, item->invitation);
    return card != NULL && may_read_room(ctx->accounts, &ctx->caller.principal, card->key) ? card
                                                                                           : NULL;
}

enum mail_state list_mail_state(const struct account *account)
{
    if (account->address[0] == '\0') return MAIL_STATE_NO_ADDRESS;
    if (account_is_undeliverable(account)) return MAIL_STATE_REFUSED;
    return account->mail_choice == MAIL_WANTED ? MAIL_STATE_YES : MAIL_STATE_OFF;
}

enum sign_in_way list_way(const struct account *account)
{
    if (account->has_identity) return WAY_PROVIDER;
    return account->proof_number == 0 && account->signed_in_ms != 0 ? WAY_PROXY : WAY_PASSWORD;
}

struct slice list_login(const struct accounts *accounts, const struct sender_id *id,
                        uint8_t language)
{
    const struct account *account = accounts_find(accounts, id);
    if (account == NULL || account->role == ROLE_OPERATOR)
        return slice_from(trc(language, "in place of a login", "the command line"));
    if (account->is_erased)
        return slice_from(trc(language, "in place of a login", "a former member"));
    if (account->login[0] != '\0') return slice_from(account->login);
    return slice_from(trc(language, "in place of a login", "a newcomer"));
}

void list_add_app_id(struct buf *out, const struct accounts *accounts, const struct account *person)
{
    slack_add_user_id(out, SLACK_FOR_APPS, accounts, &person->id);
}

void list_add_client(struct buf *out, const char *client, uint8_t language)
{
    const char *on = strstr(client, CLIENT_ON);
    if (on != NULL) {
        /* Translators: a session's browser and system, such as "Firefox on Linux". */
        words_text(out, tr(language, "%1$s on %2$s"),
                   WORD_TEXT(slice_make(client, (size_t)(on - client))),
                   WORD_TEXT(slice_from(on + strlen(CLIENT_ON))));
    } else if (strcmp(client, CLIENT_UNKNOWN) == 0) {
        /* Translators: in place of the name of an unknown browser. */
        buf_add(out, slice_from(tr(language, "A program")));
    } else {
        buf_add(out, slice_from(client));
    }
}

/* ---- the audit log ---- */

enum { RETRY_MS = 200 };

struct sender_id list_maker(const struct account *bot)
{
    const struct credential *token = account_first(bot, CREDENTIAL_TOKEN);
    if (token == NULL) return (struct sender_id){0};
    return token->maker;
}

struct list list_bots_of(const struct request_context *ctx, const struct sender_id *person)
{
    struct list list = list_bots(ctx->accounts);
    size_t count = 0;
    for (size_t i = 0; i < list.count; i++) {
        struct sender_id maker = list_maker(list.items[i].account);
        if (sender_id_equal(&maker, person)) list.items[count++] = list.items[i];
    }
    list.count = count;
    return list;
}

bool list_read_audit(const struct request_context *ctx, struct audit *audit)
{
    struct web_thread *thread = ctx->thread;
    if (event_reader_begin(thread->reader, NULL) != 0) return false;
    int rv = audit_read(audit, &thread->projections, thread->reader, &ctx->caller.principal);
    event_reader_end(thread->reader);
    return rv == 0;
}

struct reading {
    struct request_context *ctx;
    struct audit audit;
    void (*on_read)(void *owner, const struct audit *audit);
    void *owner;
};

static void await_projections(void *owner);

/* A log that lacks its newest entries would mislead. The page says so, and a script waits. */
static void on_projected(void *owner, int status)
{
    struct reading *reading = owner;
    const struct request_context *ctx = reading->ctx;
    if (status == ERR_BUSY && ctx->route == ROUTE_AUDIT && ctx->conn != NULL &&
        !ctx->thread->is_draining && !ctx->thread->is_stopping) {
        background_later(ctx->thread->background, RETRY_MS, await_projections, reading);
        return;
    }
    context_update(reading->ctx);
    bool is_read = status == 0 && list_read_audit(reading->ctx, &reading->audit);
    reading->on_read(reading->owner, is_read ? &reading->audit : NULL);
    mem_free(reading);
}

static void await_projections(void *owner)
{
    struct reading *reading = owner;
    web_thread_await_projections(reading->ctx->thread, on_projected, reading);
}

static void on_barrier(void *owner, int status)
{
    (void)status; /* without a majority, the log is shown as far as this node has it */
    await_projections(owner);
}

void list_audit(struct request_context *ctx, enum audit_list list, uint64_t before,
                void (*on_read)(void *owner, const struct audit *audit), void *owner)
{
    struct reading *reading = mem_new(sizeof *reading);
    *reading = (struct reading){ctx, {.list = list, .next = before}, on_read, owner};
    web_thread_barrier(ctx->thread, on_barrier, reading);
}

/* Administrators may not know the titles of private rooms. */
static void add_room(struct buf *out, const struct audit_entry *entry, uint8_t language)
{
    if (!room_is_private(slice_from(entry->room)))
        buf_printf(out, "#%s", entry->room);
    else if (entry->is_direct)
        buf_add(out, slice_from(trc(language, "in place of a #room", "a direct conversation")));
    else
        buf_add(out, slice_from(trc(language, "in place of a #room", "a private room")));
}

static void add_subjects(struct buf *out, const struct request_context *ctx,
                         const struct audit_entry *entry, uint8_t language)
{
    struct id_list ids;
    audit_subjects(&ids, &ctx->thread->projections, entry);
    for (size_t i = 0; i < ids.count; i++) {
        buf_add(out, phrase_separator(i, ids.count, language));
        buf_add(out, list_login(ctx->accounts, &ids.ids[i], language));
    }
}

void list_add_sentence(struct buf *out, const struct request_context *ctx,
                       const struct audit_entry *entry, uint8_t language)
{
    const struct accounts *accounts = ctx->accounts;
    const struct account *account = accounts_find(accounts, &entry->account);
    LOCAL_BUF(subjects, RESPONSE_MAX);
    LOCAL_BUF(room, RESPONSE_MAX);
    LOCAL_BUF(client, RESPONSE_MAX);
    if (entry->room[0] != '\0') add_room(&room, entry, language);
    list_add_client(&client, entry->client, language);
    add_subjects(&subjects, ctx, entry, language);
    struct audit_names names = {.by = list_login(accounts, &entry->by, language),
                                .subject = buf_slice(&subjects),
                                .room = buf_slice(&room),
                                .client = buf_slice(&client),
                                .is_bot = account_is_bot(account)};
    if (account == NULL)
        names.subject =
            slice_from(trc(language, "in place of a login", "a sender without an account"));
    if (accounts_find(accounts, &entry->inviter) != NULL)
        names.inviter = list_login(accounts, &entry->inviter, language);
    audit_add_sentence(out, entry, &names, language);
}
