/* The actions on a person's sections (chat/rooms/sections.h). Each makes one change to the newest
 * list, and is planned again if another device was faster. So both changes hold. */
#include "chat/rooms/sections.h"

#include <stdlib.h>

#include "actions/actions.h"
#include "base/text.h"

struct draft { /* the actor's list, while a plan changes it */
    const struct account *account;
    struct sections sections;
    size_t filed; /* rooms in all sections */
};

/* Takes the tags from the memberships, which drops those of lost rooms, and that of `except`. */
static struct draft draft_of(struct task *task, const struct membership *except)
{
    const struct account *account = task_reader(task);
    const struct sections stored = sections_of(account);
    struct draft draft = {.account = account, .sections = stored};
    struct buf tags[SECTIONS_MAX];
    for (size_t i = 0; i < stored.count; i++)
        buf_init(&tags[i], SECTIONS_LIST_MAX);
    for (size_t i = 0; i < account->memberships_count; i++) {
        const struct membership *membership = &account->memberships[i];
        size_t place = sections_find_filed(&stored, account, membership);
        if (place == stored.count || membership == except) continue;
        section_add_tag(&tags[place], &membership->room);
        draft.filed++;
    }
    for (size_t i = 0; i < stored.count; i++) {
        draft.sections.at[i].tags = arena_keep(&task->texts, buf_slice(&tags[i]));
        buf_close(&tags[i]);
    }
    return draft;
}

static bool fail_as_full(struct task *task)
{
    return task_fail(task, 409, "sections_full", NULL,
                     N_("You can have 12 sections, and move 120 rooms into them by hand. A prefix "
                        "takes any number of rooms."));
}

static bool fail_as_missing(struct task *task)
{
    return task_fail(task, 404, "no_section", NULL, N_("You have no section with that name."));
}

static int by_name(const void *left, const void *right)
{
    LOCAL_BUF(a, ACCOUNT_BODY_MAX);
    LOCAL_BUF(b, ACCOUNT_BODY_MAX);
    const struct section *one = left, *other = right;
    text_fold_typed(&a, one->name);
    text_fold_typed(&b, other->name);
    int order = slice_compare(buf_slice(&a), buf_slice(&b));
    return order != 0 ? order : slice_compare(one->name, other->name);
}

static void add_step(struct task *task, struct draft *draft)
{
    LOCAL_BUF(list, SECTIONS_LIST_MAX);
    qsort(draft->sections.at, draft->sections.count, sizeof *draft->sections.at, by_name);
    sections_add(&list, &draft->sections);
    task_add(task, EVENT_SECTIONS_SET)->body = (struct account_body){
        .number = draft->account->sections_number, .text = arena_move(&task->texts, &list)};
}

/* ---- filing a room ---- */

/* Fails the task and returns NULL unless the actor is in task->room. */
static const struct membership *take_membership(struct task *task)
{
    struct room_id id = room_id_of(task->room);
    const struct membership *membership = account_membership(task_reader(task), &id);
    if (membership == NULL) task_reject(task, CHAT_NOT_MEMBER);
    return membership;
}

static bool file_room(struct task *task, struct draft *draft, struct section *section,
                      const struct membership *membership)
{
    if (draft->filed >= SECTION_ROOMS_MAX) return fail_as_full(task);
    LOCAL_BUF(tags, SECTIONS_LIST_MAX);
    buf_add(&tags, section->tags);
    section_add_tag(&tags, &membership->room);
    section->tags = arena_move(&task->texts, &tags);
    return true;
}

bool plan_file_room(struct task *task, struct slice name)
{
    const struct membership *membership = take_membership(task);
    if (membership == NULL) return false;
    struct draft draft = draft_of(task, membership);
    if (name.len > 0) {
        size_t place = sections_find(&draft.sections, name);
        if (place == draft.sections.count) return fail_as_missing(task);
        if (!file_room(task, &draft, &draft.sections.at[place], membership)) return false;
    }
    add_step(task, &draft);
    return true;
}

/* ---- names and prefixes ---- */

/* The API has a section's name in its path. */
static bool fits_path(struct slice name)
{
    return slice_find(name, '/') == name.len && !slice_is(name, ".") && !slice_is(name, "..");
}

static bool take_name(struct task *task, const struct sections *all, struct section *section,
                      struct slice typed)
{
    LOCAL_BUF(name, NAME_MAX_BYTES);
    if (!text_name(&name, typed))
        return task_fail(task, 422, chat_rejection_code(CHAT_NAME_INVALID), "name",
                         chat_rejection_message(CHAT_NAME_INVALID));
    if (!fits_path(buf_slice(&name)))
        return task_fail(task, 422, chat_rejection_code(CHAT_NAME_INVALID), "name",
                         N_("The name of a section cannot have a slash, or be only dots."));
    size_t place = sections_find(all, buf_slice(&name));
    if (place < all->count && &all->at[place] != section)
        return task_fail(task, 409, "section_exists", "name",
                         N_("You already have a section with that name."));
    section->name = arena_move(&task->texts, &name);
    return true;
}

static bool take_prefix(struct task *task, const struct sections *all, struct section *section)
{
    LOCAL_BUF(clean, NAME_MAX_BYTES);
    LOCAL_BUF(prefix, ACCOUNT_BODY_MAX);
    struct slice typed = slice_trim(task_field(task, "prefix"));
    typed = slice_skip(typed, slice_starts(typed, slice_of("#")));
    if (typed.len > 0 && !text_name(&clean, typed))
        return task_fail(task, 422, "invalid_prefix", "prefix",
                         N_("A prefix has up to 40 visible characters, all on one line."));
    text_fold(&prefix, buf_slice(&clean));
    for (size_t i = 0; prefix.len > 0 && i < all->count; i++) {
        if (&all->at[i] != section && slice_equal(all->at[i].prefix, buf_slice(&prefix)))
            return task_fail(task, 409, "prefix_taken", "prefix",
                             N_("Another of your sections has that prefix."));
    }
    section->prefix = arena_move(&task->texts, &prefix);
    return true;
}

/* Changes the section at `place`, or appends one if that is the end of the list. */
static bool take_texts(struct task *task, struct sections *all, size_t place, struct slice name)
{
    if (place == SECTIONS_MAX) return fail_as_full(task);
    struct section *section = &all->at[place];
    bool is_new = place == all->count;
    if (is_new) *section = (struct section){.name = name};
    if (!take_name(task, all, section, name)) return false;
    if (params_has(&task->params, "prefix") && !take_prefix(task, all, section)) return false;
    if (section->name.len + section->prefix.len > SECTION_TEXTS_MAX)
        return task_fail(task, 422, "too_long", "name",
                         N_("The name and the prefix are too long together. Shorten one of them."));
    all->count += is_new;
    return true;
}

static void plan_put(struct task *task)
{
    struct draft draft = draft_of(task, NULL);
    struct slice target = task_field(task, "section");
    struct slice name = params_has(&task->params, "name") ? task_field(task, "name") : target;
    size_t place = sections_find(&draft.sections, target);
    bool must_exist = task->is_from_page || !slice_equal(name, target);
    if (place == draft.sections.count && must_exist) {
        fail_as_missing(task);
        return;
    }
    if (place < draft.sections.count && !params_has(&task->params, "name"))
        name = draft.sections.at[place].name;
    if (take_texts(task, &draft.sections, place, name)) add_step(task, &draft);
}

/* The room is filed by hand only if the prefix does not take it. */
static void plan_create_for_room(struct task *task)
{
    const struct membership *membership = take_membership(task);
    if (membership == NULL) return;
    const struct room_card *card = catalog_find_id(task->tables.catalog, &membership->room);
    struct draft draft = draft_of(task, membership);
    size_t place = draft.sections.count;
    if (!take_texts(task, &draft.sections, place, task_field(task, "name"))) return;
    bool is_taken = card != NULL && sections_find_prefixed(&draft.sections, card) == place;
    if (is_taken || file_room(task, &draft, &draft.sections.at[place], membership))
        add_step(task, &draft);
}

static void plan_delete(struct task *task)
{
    struct draft draft = draft_of(task, NULL);
    struct sections *all = &draft.sections;
    size_t place = sections_find(all, task_field(task, "section"));
    if (place == all->count) {
        fail_as_missing(task);
        return;
    }
    all->at[place] = all->at[--all->count];
    add_step(task, &draft);
}

static void plan_nothing(struct task *task)
{
    (void)task;
}

const struct action action_show_sections = {.access = ACTION_PERSON, .plan = plan_nothing};
const struct action action_put_section = {.access = ACTION_PERSON,
                                          .fields = FIELDS({.name = "name"}, {.name = "prefix"}),
                                          .target = "section",
                                          .plan = plan_put};
const struct action action_create_section = {.access = ACTION_PERSON,
                                             .fields = FIELDS({.name = "name"}, {.name = "prefix"}),
                                             .plan = plan_create_for_room};
const struct action action_delete_section = {
    .access = ACTION_PERSON, .target = "section", .plan = plan_delete};
