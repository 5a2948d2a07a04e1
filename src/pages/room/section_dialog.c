#include "pages/room/section_dialog.h"

#include "actions/actions.h"
#include "base/mem.h"
#include "base/text.h"

enum section_dialog_step { DIALOG_LIST, DIALOG_NEW, DIALOG_EDIT };

typedef char filing_text[NAME_MAX_BYTES + 1];

struct section_dialog {
    enum section_dialog_step step;
    filing_text section, shown_prefix; /* the edited section, as it was when its form opened */
    filing_text name, prefix;          /* the form's values */
    const struct action *awaited;      /* or NULL */
    struct errmsg error;               /* in English; may be empty */
};

static void set_text(filing_text out, struct slice text)
{
    text = text_valid(text) ? text_beginning(text, NAME_MAX_BYTES) : slice_of("");
    if (text.len > 0) memcpy(out, text.at, text.len);
    out[text.len] = '\0';
}

/* Returns NULL unless the reader is a member of the page's room. */
static const struct room_card *joined_card(const struct live *live)
{
    const struct room_card *card = page_card(live, route_room(live->route));
    return card != NULL && account_membership(page_account(live), &card->id) != NULL ? card : NULL;
}

void section_dialog_close(struct section_dialog **dialog)
{
    mem_free(*dialog);
    *dialog = NULL;
}

static struct section_dialog *begin_step(struct section_dialog **dialog,
                                         enum section_dialog_step step)
{
    if (*dialog == NULL) *dialog = mem_new(sizeof **dialog);
    **dialog = (struct section_dialog){.step = step};
    return *dialog;
}

/* Returns the name up to its first separator, such as "cust-", unless a section takes the room by
 * a prefix already. */
static struct slice suggest_prefix(const struct sections *sections, const struct room_card *card)
{
    if (card_is_direct(card) || sections_find_prefixed(sections, card) < sections->count)
        return slice_of("");
    for (size_t i = 1; i + 1 < card->name.len; i++)
        if (strchr("-_.:", card->name.at[i]) != NULL) return slice_first(card->name, i + 1);
    return slice_of("");
}

/* ---- events ---- */

void section_dialog_show_form(struct section_dialog **dialog, struct live_event *event)
{
    const struct room_card *card = joined_card(event->live);
    if (card == NULL) return;
    struct sections sections = sections_of(page_account(event->live));
    size_t place = sections_find(&sections, params_get(event->params, "section"));
    if (place == sections.count) {
        set_text(begin_step(dialog, DIALOG_NEW)->prefix, suggest_prefix(&sections, card));
        return;
    }
    struct section_dialog *form = begin_step(dialog, DIALOG_EDIT);
    set_text(form->section, sections.at[place].name);
    set_text(form->name, sections.at[place].name);
    set_text(form->shown_prefix, sections.at[place].prefix);
    set_text(form->prefix, sections.at[place].prefix);
}

void section_dialog_show_list(struct section_dialog **dialog, struct live_event *event)
{
    if (joined_card(event->live) != NULL) begin_step(dialog, DIALOG_LIST);
}

static void act(struct section_dialog *dialog, struct live_event *event,
                const struct action *action, const struct params *params)
{
    dialog->awaited = action;
    page_act(event, &(struct action_request){.action = action,
                                             .room = route_room(event->live->route),
                                             .target = slice_from(dialog->section),
                                             .params = params});
}

void section_dialog_choose(struct section_dialog *dialog, struct live_event *event)
{
    if (dialog == NULL || dialog->step != DIALOG_LIST) return;
    LOCAL_PARAMS(params);
    params_set(&params, "section", params_get(event->params, "section"));
    act(dialog, event, &action_change_room, &params);
}

void section_dialog_save(struct section_dialog *dialog, struct live_event *event)
{
    if (dialog == NULL || dialog->step == DIALOG_LIST) return;
    LOCAL_PARAMS(params);
    struct slice name = params_get(event->params, "section");
    struct slice prefix = params_get(event->params, "prefix");
    set_text(dialog->name, name);
    set_text(dialog->prefix, prefix);
    params_set(&params, "name", name);
    /* Another device may have changed the prefix since the form opened. */
    if (!slice_is(prefix, dialog->shown_prefix)) params_set(&params, "prefix", prefix);
    act(dialog, event, dialog->step == DIALOG_NEW ? &action_create_section : &action_put_section,
        &params);
}

void section_dialog_delete(struct section_dialog *dialog, struct live_event *event)
{
    if (dialog != NULL && dialog->step == DIALOG_EDIT)
        act(dialog, event, &action_delete_section, NULL);
}

bool section_dialog_done(struct section_dialog **dialog, const struct page_info *info)
{
    if (*dialog == NULL || (*dialog)->awaited != info->action) return false;
    (*dialog)->awaited = NULL;
    if (info->outcome->status != 0)
        errmsg_set(&(*dialog)->error, "%s", page_explain(info->outcome));
    else if ((*dialog)->step == DIALOG_EDIT)
        begin_step(dialog, DIALOG_LIST);
    else
        section_dialog_close(dialog);
    return true;
}

/* ---- view ---- */

static const char *title_of(enum section_dialog_step step)
{
    if (step == DIALOG_LIST) return N_("Move to section");
    return step == DIALOG_NEW ? N_("New section") : N_("Edit section");
}

void section_dialog_fill(struct section_dialog_view *view, const struct section_dialog *dialog,
                         const struct live *live)
{
    const struct room_card *card = dialog == NULL ? NULL : joined_card(live);
    if (card == NULL) return;
    const struct account *account = page_account(live);
    const struct membership *membership = account_membership(account, &card->id);
    struct sections sections = sections_of(account);
    uint8_t language = live->locale.language;
    *view = (struct section_dialog_view){
        .choices_count = sections.count,
        .title = tr(language, title_of(dialog->step)),
        .on_outside = dialog->step == DIALOG_LIST ? "close_sections" : "",
        .error = dialog->error.text[0] == '\0' ? "" : tr(language, dialog->error.text),
        .name = slice_from(dialog->name),
        .prefix = slice_from(dialog->prefix),
        .is_open = true,
        .has_list = dialog->step == DIALOG_LIST,
        .has_form = dialog->step != DIALOG_LIST,
        .is_editing = dialog->step == DIALOG_EDIT,
        .is_filed = sections_find_filed(&sections, account, membership) < sections.count,
        .is_starred = (membership->flags & MEMBERSHIP_STARRED) != 0};
    size_t chosen = sections_find_room(&sections, account, membership, card);
    for (size_t i = 0; i < sections.count; i++)
        view->choices[i] = (struct section_dialog_choice){
            sections.at[i].name, sections.at[i].prefix, i == chosen ? "true" : "false"};
}
