#include "site/token_box.h"

#include <stdlib.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "pages/people/directory.h"

enum { CONVERSATIONS_MAX = 50 }; /* the form offers the most recent ones */

/* The form has a choice of its own for all rooms, so that no missing tick widens a token. It
 * repeats the field "rooms", of which struct params keeps only the first. */
void token_box_read(const struct form_page *page, struct task *task)
{
    struct slice choice = task_field(task, "choice");
    bool needs_rooms = slice_is(choice, "read") || slice_is(choice, "write");
    LOCAL_BUF(rooms, HTTP_BODY_MAX);
    for (struct slice rest = page->request->body; rest.len > 0;) {
        struct slice field = slice_cut(&rest, '&');
        if (slice_take(&field, "rooms=") && text_unescape_url(&rooms, field, true))
            buf_add_char(&rooms, '\n');
    }
    task_set_field(task, "access", slice_is(choice, "read-all") ? slice_of("read") : choice);
    if (rooms.len > 0) task_set_field(task, "rooms", buf_slice(&rooms));
    if (task->outcome.status != 0 || needs_rooms == (rooms.len > 0)) return;
    task_fail(task, 422, "invalid_rooms", "rooms",
              needs_rooms ? N_("Tick at least one room.")
                          : N_("That choice includes all rooms. Choose another, or tick no room."));
}

/* ---- the list ---- */

static void add_title(struct form_page *page, const struct room_card *card)
{
    const struct request_context *ctx = page->ctx;
    card_add_title(&page->text, card, ctx->accounts, &ctx->caller.principal.id, page->language);
}

static struct slice titles_of(struct form_page *page, const struct account *account,
                              const struct grant *grant)
{
    if (!grant_is_limited(grant)) return slice_of("");
    if (!grant_lists_rooms(grant))
        return slice_from(tr(page->language, "All rooms and direct messages"));
    for (size_t i = 0; i < grant->rooms_count; i++) {
        const struct room_card *card = catalog_find_id(page->ctx->catalog, &grant->rooms[i]);
        if (card == NULL || !reader_sees_room(account, card->key)) continue;
        if (page->text.len > 0) buf_add(&page->text, slice_of(" · "));
        add_title(page, card);
    }
    if (page->text.len > 0) return form_page_keep(page);
    /* Translators: in the list of tokens, in place of the names of rooms. */
    return slice_from(tr(page->language, "You can no longer see any of its rooms."));
}

/* Newest first. */
static void fill_rows(struct form_page *page, struct token_box *box, const struct account *account)
{
    /* Translators: what a token may do. */
    static const char *const labels[ACCESS_LEVELS] = {N_("reads"), N_("reads and posts"),
                                                      N_("full access")};
    struct directory directory = web_thread_directory(page->ctx->thread);
    box->rows = arena_take(&page->arena, (account->grants_count + 1) * sizeof *box->rows);
    for (size_t i = account->grants_count; i > 0; i--) {
        const struct grant *grant = &account->grants[i - 1];
        const struct credential *token = account_credential(account, grant->token);
        if (directory_standing(&directory, account, token) == STANDING_ENDED) continue;
        struct token_row *row = &box->rows[box->rows_count++];
        *row = (struct token_row){.number = token->number,
                                  .name = slice_from(grant->name),
                                  .rooms = titles_of(page, account, grant),
                                  .access = tr(page->language, labels[grant->access])};
        buf_printf(&page->text, "token-%zu", i);
        row->id = form_page_keep(page);
        if (token->ends_ms != AT_MS_MAX) row->expires.text = form_page_when(page, token->ends_ms);
    }
}

/* ---- the form ---- */

static struct slice typed(const struct form_page *page, const char *field)
{
    return form_page_typed(page, &action_make_named_token, field);
}

static bool is_ticked(const struct form_page *page, struct slice id)
{
    for (struct slice rest = typed(page, "rooms"); rest.len > 0;)
        if (slice_equal(slice_cut(&rest, '\n'), id)) return true;
    return false;
}

static void add_room(struct form_page *page, struct token_box *box, const struct room_card *card)
{
    const struct request_context *ctx = page->ctx;
    struct token_room *room = &box->rooms[box->rooms_count++];
    struct slice id = form_page_room_id(page, card);
    add_title(page, card);
    *room = (struct token_room){.id = id,
                                .title = form_page_keep(page),
                                .is_direct = card_is_direct(card),
                                .is_private = room_is_private(card->key) && !card_is_direct(card),
                                .has_guests = accounts_count_guests(ctx->accounts, &card->id) > 0,
                                .is_ticked = is_ticked(page, id)};
    for (struct slice rest = card->state.people; rest.len > 0;
         rest = slice_skip(rest, sizeof(struct sender_id))) {
        const struct account *person = accounts_find(ctx->accounts, (const void *)rest.at);
        if (person == NULL || sender_id_equal(&person->id, &ctx->caller.principal.id) ||
            card_hides_person(card, ctx->accounts, &ctx->caller.principal.id, &person->id))
            continue;
        room->has_guests |= account_is_guest(person);
        if (card->state.people.len == 2 * sizeof(struct sender_id) && account_is_person(person))
            room->login = slice_from(person->login);
    }
}

static int by_title(const void *left, const void *right)
{
    const struct token_room *one = left, *other = right;
    if (one->is_direct != other->is_direct) return one->is_direct - other->is_direct;
    LOCAL_BUF(a, HTTP_BODY_MAX);
    LOCAL_BUF(b, HTTP_BODY_MAX);
    room_name_fold(&a, one->title);
    room_name_fold(&b, other->title);
    buf_add_char(&a, '\0');
    buf_add_char(&b, '\0');
    return strcmp(a.at, b.at);
}

/* The person's rooms, and then their conversations. */
static void fill_rooms(struct form_page *page, struct token_box *box, const struct account *account)
{
    const struct request_context *ctx = page->ctx;
    struct cards cards = directory_list_rooms(ctx->accounts, ctx->catalog, &ctx->caller.principal);
    size_t conversations = 0;
    box->rooms = arena_take(&page->arena, (account->memberships_count + 1) * sizeof *box->rooms);
    for (size_t i = 0; i < cards.count; i++) {
        const struct room_card *card = cards.items[i];
        if (account_membership(account, &card->id) != NULL &&
            (!card_is_direct(card) || conversations++ < CONVERSATIONS_MAX))
            add_room(page, box, card);
    }
    qsort(box->rooms, box->rooms_count, sizeof *box->rooms, by_title);
    mem_free((void *)cards.items);
}

static void fill_days(struct form_page *page, struct token_box *box)
{
    /* Translators: when a token expires. */
    static const char *const choices[][2] = {{"7", N_("In 7 days")},
                                             {"30", N_("In 30 days")},
                                             {"90", N_("In 90 days")},
                                             {"365", N_("In a year")},
                                             {"0", N_("Never")}};
    struct slice chosen = box->is_open ? typed(page, "days") : slice_of("90");
    box->days_count = sizeof choices / sizeof *choices;
    box->days = arena_take(&page->arena, box->days_count * sizeof *box->days);
    for (size_t i = 0; i < box->days_count; i++)
        box->days[i] = (struct form_choice){slice_from(choices[i][0]),
                                            slice_from(tr(page->language, choices[i][1])),
                                            slice_is(chosen, choices[i][0])};
}

static struct slice configuration_of(struct form_page *page, struct slice token)
{
    struct buf *out = &page->text;
    buf_add(out, slice_of("{\"mcpServers\": {\"livetea\": {\n"
                          "  \"type\": \"http\",\n"
                          "  \"url\": \""));
    json_add_escaped(out, slice_from(page->ctx->thread->config->http.public_url));
    buf_printf(out, "/api/mcp\",\n  \"headers\": {\"Authorization\": \"Bearer %.*s\"}\n}}}",
               (int)token.len, token.at);
    return form_page_keep(page);
}

/* The section is far down the page, so it shows its own results, and they take the focus. */
static void take_result(struct form_page *page, struct token_box *box, struct form_view *view,
                        const struct account *account)
{
    const struct task *task = page->task;
    if (task == NULL ||
        (task->action != &action_make_named_token && task->action != &action_end_named_token))
        return;
    box->error = view->error;
    box->again = view->again;
    box->notice = view->notice;
    box->secret = view->secret;
    view->error = view->again = view->notice = view->secret = slice_of("");
    box->is_open = task->action == &action_make_named_token && task->outcome.status != 0;
    if (grant_is_limited(account_grant(account, task->credential.number)))
        box->configuration = configuration_of(page, box->secret);
}

struct token_box token_box_fill(struct form_page *page, struct form_view *view)
{
    const struct request_context *ctx = page->ctx;
    const struct account *account = accounts_find(ctx->accounts, &ctx->caller.principal.id);
    struct slice choice = typed(page, "choice");
    struct token_box box = {.has_assistants = ctx->thread->config->accounts.assistants,
                            .name = typed(page, "name"),
                            .reads = choice.len == 0 || slice_is(choice, "read"),
                            .writes = slice_is(choice, "write"),
                            .reads_all = slice_is(choice, "read-all"),
                            .is_full = slice_is(choice, "full")};
    take_result(page, &box, view, account);
    fill_rows(page, &box, account);
    fill_rooms(page, &box, account);
    fill_days(page, &box);
    box.sign_in_first = form_page_sign_in_first(page, "/-/settings?new-token#tokens");
    box.is_open |= page->task == NULL && params_has(&page->query, "new-token");
    return box;
}
