/* Adding and removing custom emoji. This node's list may be old, so the leader checks it. */
#include "slack/emoji.h"

#include "actions/actions.h"
#include "base/text.h"
#include "chat/accounts/items.h"
#include "chat/files/file_tokens.h"

static bool has_blank(struct slice text)
{
    while (text.len > 0)
        if (text_kind(text_next(&text)) == TEXT_BLANK) return true;
    return false;
}

/* Returns the name as people will type it: in NFC, without colons, and with a-z in lower case. */
static struct slice take_name(struct task *task)
{
    struct slice typed = slice_trim(task_field(task, "name"));
    LOCAL_BUF(name, ITEM_NAME_MAX);
    if (slice_take(&typed, ":") && typed.len > 0 && typed.at[typed.len - 1] == ':') typed.len--;
    if (!text_valid(typed) || !text_compose(&name, typed) || name.overflowed) return slice_of("");
    for (size_t i = 0; i < name.len; i++)
        if (name.at[i] >= 'A' && name.at[i] <= 'Z') name.at[i] += 'a' - 'A';
    return arena_keep(&task->texts, buf_slice(&name));
}

/* Not in take_name, because stored names may have capitals beyond A to Z. */
static struct slice take_new_name(struct task *task)
{
    LOCAL_BUF(name, ITEM_NAME_MAX);
    for (struct slice rest = take_name(task); rest.len > 0;)
        text_add_point(&name, text_lower_point(text_next(&rest)));
    return name.overflowed ? slice_of("") : arena_keep(&task->texts, buf_slice(&name));
}

static void plan_add_emoji(struct task *task)
{
    struct slice name = take_new_name(task), upload = task_field(task, "upload");
    LOCAL_BUF(list, FILE_RECORD_MAX);
    if (!emoji_name_is_valid(name) || has_blank(name) || text_has_unseen(name)) {
        task_fail(task, 422, "invalid_name", "name",
                  N_("An emoji's name has letters, digits, _, + and -, and no blanks. It has up to "
                     "62 characters, or fewer in other scripts than Latin."));
    } else if (slack_emoji_is_standard(name)) {
        task_fail(task, 409, "emoji_exists", "name",
                  N_("A standard emoji has that name. Choose another."));
    } else if (upload.len == 0) {
        task_fail(task, 400, "bad_body", "upload", "'upload' is missing.");
    } else if (!upload_token_read(&list, task->tables.keys, upload, false)) {
        task_reject(task, CHAT_UPLOAD_GONE);
    } else {
        struct task_step *step = task_add(task, EVENT_EMOJI_SET);
        step->body.text = name;
        step->files = arena_keep(&task->texts, buf_slice(&list));
    }
}

/* The leader sees only the account's role, which its token may lack (chat/accounts/credentials.h).
 */
static void plan_remove_emoji(struct task *task)
{
    struct slice name = take_name(task);
    const struct item *emoji = items_find(items_of(task->tables.accounts, EVENT_EMOJI_SET), name);
    if (emoji == NULL) {
        name = take_new_name(task);
        emoji = items_find(items_of(task->tables.accounts, EVENT_EMOJI_SET), name);
    }
    if (!emoji_name_is_valid(name))
        task_reject(task, CHAT_NO_EMOJI);
    else if (emoji != NULL && !task->actor.is_guest &&
             !item_may_remove(emoji, &task->actor.id, principal_is_admin(&task->actor)))
        task_reject(task, CHAT_EMOJI_NOT_YOURS);
    else
        task_add(task, EVENT_EMOJI_SET)->body.text = name;
}

const struct action action_add_emoji = {.access = ACTION_PERSON_OR_OPERATOR,
                                        .fields = FIELDS({.name = "upload"}),
                                        .target = "name",
                                        .needs_accounts = true,
                                        .plan = plan_add_emoji};
const struct action action_remove_emoji = {.access = ACTION_PERSON_OR_OPERATOR,
                                           .target = "name",
                                           .needs_accounts = true,
                                           .plan = plan_remove_emoji};
