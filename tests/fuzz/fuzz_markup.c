/* Every typed text stays readable in order, and its writer cannot insert HTML. Its list of
 * mentions is lawful, because no node could read a raft entry with another one. Tables and
 * headings change no mention and no link.
 *
 * A NUL ends the text. After it comes any list of mentions, as an imported history may have. */
#include "base/limits.h"
#include "base/text.h"
#include "chat/messages/poll.h"
#include "fuzz.h"
#include "linewise.h"
#include "pages/message/markup.h"
#include "shown.h"

enum { HTML_MAX = 4 * 1024 * 1024 };

static struct accounts *make_accounts(void)
{
    static const char *const names[] = {"", "Ana", "Dr. Ana", "李雷", "*@a`"};
    struct accounts *accounts = NULL;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct shared *bytes = account_new((struct account_space){.memberships = 1});
        struct account *account = (void *)bytes->bytes;
        account->id = (struct sender_id){{(uint8_t)i}};
        account->role = i == 0 ? ROLE_OPERATOR : ROLE_MEMBER;
        account->is_active = true;
        snprintf(account->login, sizeof account->login, "p%zu", i);
        snprintf(account->name, sizeof account->name, "%s", names[i]);
        account->memberships_count = 1;
        account->memberships[0] = (struct membership){.flags = 0};
        account->memberships[0].room = room_id_of(slice_of("ops"));
        accounts_put(&accounts, bytes);
    }
    return accounts;
}

static void show_mentions(struct slice text, struct slice list, const struct accounts *accounts)
{
    const struct wording wording = {.text = text, .mentions = list};
    LOCAL_BUF(out, HTML_MAX);
    markup_html_within(&out, &wording, accounts, NULL, MARKUP_MAX);
    markup_preview(&out, &wording, accounts);
    FUZZ_HOLDS(!out.overflowed && text_valid(buf_slice(&out)));
}

/* Sends the second half of the text, and then edits it to the whole. */
static void check_mentions(struct slice text, struct slice list)
{
    static struct accounts *accounts;
    const struct sender_id active = {{1}};
    if (accounts == NULL) accounts = make_accounts();
    if (list.len > 0 && mentions_are_lawful(list, EVENT_MESSAGE_SENT, text))
        show_mentions(text, list, accounts);
    if (text_code_points(text) > CHAT_TEXT_CODE_POINTS_MAX) return;
    struct slice half = slice_skip(text, text_beginning(text, text.len / 2).len);
    struct command command = {.room = slice_of("ops"), .text = half};
    LOCAL_BUF(sent, MENTION_LIST_MAX);
    LOCAL_BUF(edited, MENTION_LIST_MAX);
    mentions_resolve(&sent, &command, accounts, slice_make(&active, sizeof active));
    FUZZ_HOLDS(sent.len == 0 || mentions_are_lawful(buf_slice(&sent), EVENT_MESSAGE_SENT, half));
    command.text = text;
    mentions_find(&edited, &command, accounts, NULL,
                  (struct wording){.text = half, .mentions = buf_slice(&sent)});
    FUZZ_HOLDS(edited.len == 0 ||
               mentions_are_lawful(buf_slice(&edited), EVENT_MESSAGE_EDITED, text));
    show_mentions(text, buf_slice(&edited), accounts);
}

/* A poll has 2 to 10 options of one line each. */
static void check_poll(struct slice text)
{
    struct poll poll;
    if (!poll_read_text(&poll, text)) return;
    FUZZ_HOLDS(poll.count >= 2 && poll.count <= POLL_OPTIONS_MAX);
    for (size_t i = 0; i < poll.count; i++) {
        struct slice option = poll.options[i];
        FUZZ_HOLDS(text_valid(option) && slice_find(option, '\n') == option.len);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct slice people[] = {SLICE("Ana"), SLICE("Dr. Ana"), SLICE("李雷")};
    static struct names names;
    if (names.people.count == 0) {
        for (size_t i = 0; i < sizeof people / sizeof people[0]; i++)
            name_set_add(&names.people, people[i]);
        name_set_add(&names.rooms, slice_of("ops"));
    }
    struct buf out;
    struct slice list = slice_make(data, size), text = slice_cut(&list, '\0');
    if (text.len > CHAT_TEXT_MAX || !text_valid(text) || text_has_controls(text)) return 0;
    buf_init(&out, HTML_MAX);
    markup_html_within(&out, &(struct wording){.text = text}, NULL, &names, MARKUP_MAX);
    FUZZ_HOLDS(!out.overflowed);
    FUZZ_HOLDS(text_valid(buf_slice(&out)));
    const char *problem = shown_problem(buf_slice(&out), text);
    if (problem == NULL) problem = linewise_problem(text, &names);
    if (problem != NULL) fprintf(stderr, "%s\n", problem);
    FUZZ_HOLDS(problem == NULL);
    buf_reset(&out);
    markup_preview(&out, &(struct wording){.text = text}, NULL);
    FUZZ_HOLDS(text_valid(buf_slice(&out)) && slice_find(buf_slice(&out), '\n') == out.len);
    buf_close(&out);
    check_mentions(text, list);
    check_poll(text);
    return 0;
}
