#include "site/token_box.h"

#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "pages/directory.h"

enum { CONVERSATIONS_MAX = 50 }; /* the form offers the most recent ones */

/* A form repeats the field for each room, but struct params keeps only the first. */
void token_box_read(const struct form_page *page, struct task *task)
{
    LOCAL_BUF(rooms, HTTP_BODY_MAX);
    for (struct slice rest = page->request->body; rest.len > 0;) {
        struct slice field = slice_cut(&rest, '&');
        if (slice_take(&field, "rooms=") && text_unescape_url(&rooms, field, true))
            buf_add_char(&rooms, '\n');
    }
    if (rooms.len > 0) task_set_field(task, "rooms", buf_slice(&rooms));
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
        if (token->ends_ms != AT_MS_MAX) row->expires.text = form_page_when(page, token->ends_ms);
    }
}

/* ---- the form ---- */

static struct slice typed(const struct form_page *page, const char *field)
{
    return form_page_typed(page, &action_make_named_token, field);
}

static bool is_ticked(const struct form_page *page, struct slice key)
{
    for (struct slice rest = typed(page, "rooms"); rest.len > 0;)
        if (slice_equal(slice_cut(&rest, '\n'), key)) return true;
    return false;
}

static void add_choice(struct form_page *page, struct token_box *box, const struct room_card *card)
{
    add_title(page, card);
    box->rooms[box->rooms_count++] =
        (struct form_choice){card->key, form_page_keep(page), is_ticked(page, card->key)};
}

/* The person's rooms, and then their conversations. */
static void fill_rooms(struct form_page *page, struct token_box *box, const struct account *account)
{
    const struct request_context *ctx = page->ctx;
    struct cards cards = directory_list_rooms(ctx->accounts, ctx->catalog, &ctx->caller.principal);
    box->rooms = arena_take(&page->arena, (account->memberships_count + 1) * sizeof *box->rooms);
    for (size_t i = 0; i < cards.count; i++) {
        const struct room_card *card = cards.items[i];
        if (!card_is_direct(card) && account_membership(account, &card->id) != NULL)
            add_choice(page, box, card);
    }
    size_t end = box->rooms_count + CONVERSATIONS_MAX;
    for (size_t i = 0; i < cards.count && box->rooms_count < end; i++)
        if (card_is_direct(cards.items[i])) add_choice(page, box, cards.items[i]);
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
    buf_add(out, slice_of("{\"mcpServers\": {\"livetea\": {\n  \"type\": \"http\",\n  \"url\": \""));
    json_add_escaped(out, slice_from(page->ctx->thread->config->http.public_url));
    buf_printf(out, "/api/mcp\",\n  \"headers\": {\"Authorization\": \"Bearer %.*s\"}\n}}}",
               (int)token.len, token.at);
    return form_page_keep(page);
}

struct token_box token_box_fill(struct form_page *page)
{
    const struct request_context *ctx = page->ctx;
    const struct account *account = accounts_find(ctx->accounts, &ctx->caller.principal.id);
    const struct task *task = page->task;
    bool is_posted = task != NULL && task->action == &action_make_named_token;
    struct token_box box = {.has_assistants = ctx->thread->config->accounts.assistants,
                            .name = typed(page, "name"),
                            .is_open = is_posted && task->outcome.status != 0,
                            .writes = slice_is(typed(page, "access"), "write")};
    box.is_full = !box.has_assistants || slice_is(typed(page, "access"), "full");
    box.reads = !box.writes && !box.is_full;
    if (is_posted && grant_is_limited(account_grant(account, task->credential.number)))
        box.configuration = configuration_of(page, buf_slice(&task->token));
    fill_rows(page, &box, account);
    fill_rooms(page, &box, account);
    fill_days(page, &box);
    return box;
}
