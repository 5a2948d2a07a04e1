/* The dialog "Move to section" of a room's page. It also creates, changes and deletes the reader's
 * sections (chat/rooms/sections.h). section_dialog.heex renders it.
 *
 * `struct section_dialog *` is part of the page's model, and is NULL while the dialog is closed.
 */
#pragma once
#include "chat/rooms/sections.h"
#include "pages/page.h"

struct section_dialog;

struct section_dialog_choice {
    struct slice name, prefix;
    const char *is_chosen; /* "true" or "false" */
};

struct section_dialog_view { /* the texts are in the model or in the account */
    struct section_dialog_choice choices[SECTIONS_MAX];
    size_t choices_count;
    const char *title;
    const char *on_outside;    /* the event for a click outside, or empty: a form stays open */
    const char *error;         /* of the last action, or empty */
    struct slice name, prefix; /* in the form */
    bool is_open, has_list, has_form, is_editing;
    bool is_filed; /* by hand */
    bool is_starred;
};

void section_dialog_close(struct section_dialog **dialog);

/* The handlers of the events "sections", "edit_section", "file_room", "save_section" and
 * "delete_section". PAGE_DONE follows the last three. */
void section_dialog_show_list(struct section_dialog **dialog, struct live_event *event);
void section_dialog_show_form(struct section_dialog **dialog, struct live_event *event);
void section_dialog_choose(struct section_dialog *dialog, struct live_event *event);
void section_dialog_save(struct section_dialog *dialog, struct live_event *event);
void section_dialog_delete(struct section_dialog *dialog, struct live_event *event);
/* Takes the result of an action. Returns false if the dialog is not waiting for it. */
bool section_dialog_done(struct section_dialog **dialog, const struct page_info *info);

void section_dialog_fill(struct section_dialog_view *view, const struct section_dialog *dialog,
                         const struct live *live);
