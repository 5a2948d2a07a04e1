/* The people and bots of an export, and their logins. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/repair.h"
#include "base/text.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/all_accounts.h"
#include "import/import.h"
#include "slack/ids.h"

enum { PEOPLE_MAX = ACCOUNTS_MAX - 1 }; /* the operator has an account, too */

static const struct slice slackbot = SLICE("USLACKBOT");

struct person *people_find(const struct import *import, struct slice id)
{
    uint64_t found = table_get(&import->people_by_id, id);
    return found == 0 ? NULL : import->people[found - 1];
}

struct person *people_get(struct import *import, struct slice id)
{
    uint8_t sum[SHA256_SIZE];
    struct person *person = people_find(import, id);
    if (person != NULL || id.len == 0 || import->people_count == PEOPLE_MAX) return person;
    person = mem_new(sizeof *person);
    person->place = (uint32_t)import->people_count;
    import->people[import->people_count++] = person;
    *table_at(&import->people_by_id, id) = import->people_count;
    text_copy(person->slack_id, sizeof person->slack_id, id);
    text_copy(person->names[1], sizeof person->names[1], id); /* until the export names it */
    crypto_sha256(sum, (struct slice[]){SLICE("livetea slack user\n"), id}, 2);
    memcpy(&person->id, sum, sizeof person->id);
    if (slice_equal(id, slackbot)) {
        person->role = ROLE_BOT;
        text_copy(person->wanted, sizeof person->wanted, slice_of("slackbot"));
    }
    /* Release 0.3.0 kept no Slack ids, but gave people the same account ids. */
    const struct accounts *accounts = import->past.chat.accounts;
    if (!known_take_account(person, accounts_find_slack(accounts, slice_from(person->slack_id))))
        (void)known_take_account(person, accounts_find(accounts, &person->id));
    return person;
}

void people_close(struct import *import)
{
    for (size_t i = 0; i < import->people_count; i++)
        mem_free(import->people[i]);
    mem_free(import->people);
    table_clear(&import->people_by_id);
    table_clear(&import->suffixes);
    accounts_unref(import->logins);
}

/* ---- logins ---- */

bool people_claim(struct import *import, struct person *person, struct slice login)
{
    struct sender_id id;
    sender_id_of_bot(&id, login);
    const struct account *bot =
        person->role == ROLE_BOT ? accounts_find(import->past.chat.accounts, &id) : NULL;
    /* A bot of the backup is this one only if release 0.3.0 has imported it. */
    if (bot != NULL && (bot->slack_id[0] != '\0' ||
                        known_fact(import, FACT_BOT, slice_make(&id, sizeof id)) != ORIGIN_IMPORT ||
                        (*table_at(&import->suffixes, slice_make(&id, sizeof id)))++ > 0))
        return false;
    if (known_take_account(person, bot)) return true;
    id = (struct sender_id){{0}};
    memcpy(id.bytes, &person->place, sizeof person->place);
    if (import->logins == NULL) import->logins = accounts_ref(import->past.chat.accounts);
    if (!login_is_valid(login) ||
        accounts_judge_name(import->logins, &id, EVENT_LOGIN_SET, login) != CHAT_ACCEPTED)
        return false;
    struct shared *bytes = account_new((struct account_space){0});
    struct account *account = (void *)bytes->bytes;
    account->id = id;
    text_copy(account->login, sizeof account->login, login);
    accounts_put(&import->logins, bytes);
    accounts_add_to_index(import->logins, &id);
    text_copy(person->login, sizeof person->login, login);
    if (person->role == ROLE_BOT) sender_id_of_bot(&person->id, login);
    return true;
}

/* "Åse Ek" becomes "ase-ek". The result may be empty. */
static void make_stem(char stem[LOGIN_MAX + 1], const char *name)
{
    size_t len = 0;
    LOCAL_BUF(folded, (size_t)32 * NAME_MAX_BYTES);
    text_fold_bare(&folded, slice_from(name));
    for (size_t i = 0; i < folded.len && len < LOGIN_MAX; i++) {
        char c = folded.at[i];
        if (text_is_alnum(c) || (len > 0 && (c == '.' || c == '_')))
            stem[len++] = c;
        else if (len > 0 && stem[len - 1] != '-')
            stem[len++] = '-';
    }
    while (len > 0 && !text_is_alnum(stem[len - 1]))
        len--;
    stem[len] = '\0';
}

static void choose_login(struct import *import, struct person *person)
{
    char stem[LOGIN_MAX + 1], login[LOGIN_MAX + 1], suffix[24];
    make_stem(stem, person->wanted);
    if (!login_is_valid(slice_from(stem))) make_stem(stem, person->slack_id);
    if (!login_is_valid(slice_from(stem))) make_stem(stem, "user");
    uint64_t *number = table_at(&import->suffixes, slice_from(stem));
    memcpy(login, stem, sizeof login);
    while (!people_claim(import, person, slice_from(login))) {
        *number = *number == 0 ? 2 : *number + 1;
        size_t len = (size_t)snprintf(suffix, sizeof suffix, "-%" PRIu64, *number);
        text_copy(login, sizeof login - len, slice_from(stem));
        memcpy(login + strlen(login), suffix, len + 1);
    }
    if (person->wanted[0] != '\0' && strcasecmp(person->wanted, login) != 0)
        report_rename(&import->report, '@', slice_from(person->wanted), slice_from(login));
}

/* In a clash, active people come first, then the lower id. */
static int compare_claims(const void *left, const void *right)
{
    const struct person *a = *(struct person *const *)left, *b = *(struct person *const *)right;
    return a->is_active != b->is_active ? b->is_active - a->is_active
                                        : strcmp(a->slack_id, b->slack_id);
}

void people_name_all(struct import *import, bool only_listed)
{
    struct person **waiting = mem_new_array(import->people_count + 1, sizeof(struct person *));
    size_t count = 0;
    for (size_t i = 0; i < import->people_count; i++) {
        struct person *person = import->people[i];
        if (person->login[0] == '\0' && (person->is_listed || !only_listed))
            waiting[count++] = person;
    }
    qsort(waiting, count, sizeof(struct person *), compare_claims);
    /* Nobody loses a valid login to somebody whose name had to be changed. */
    for (size_t i = 0; i < count; i++)
        (void)people_claim(import, waiting[i], slice_from(waiting[i]->wanted));
    for (size_t i = 0; i < count; i++) {
        if (waiting[i]->login[0] == '\0') choose_login(import, waiting[i]);
    }
    mem_free(waiting);
}

/* ---- what the export says about them ---- */

static void take_name(char out[NAME_MAX_BYTES + 1], struct slice raw)
{
    LOCAL_BUF(line, NAME_MAX_BYTES);
    LOCAL_BUF(name, NAME_MAX_BYTES);
    repair_line(&line, raw, NAME_CODE_POINTS_MAX);
    if (text_name(&name, buf_slice(&line))) text_copy(out, NAME_MAX_BYTES + 1, buf_slice(&name));
}

static void take_names(struct person *person, const struct json *user, const struct json *profile)
{
    text_copy(person->wanted, sizeof person->wanted, json_text(user, "name"));
    person->names[1][0] = '\0';
    take_name(person->names[0], json_text(profile, "display_name"));
    take_name(person->names[1], json_text(user, "real_name"));
    take_name(person->names[1], json_text(profile, "real_name"));
}

static void take_profile(struct person *person, const struct json *user)
{
    LOCAL_BUF(title, sizeof person->title);
    repair_line(&title, json_text(json_get(user, "profile"), "title"), TITLE_CODE_POINTS_MAX);
    text_copy(person->title, sizeof person->title, buf_slice(&title));
    text_copy(person->zone, sizeof person->zone, json_text(user, "tz"));
}

static bool is_guest(const struct json *user)
{
    return json_flag(user, "is_restricted") || json_flag(user, "is_ultra_restricted") ||
           json_flag(user, "is_stranger");
}

static enum standing standing_of(const struct json *user)
{
    if (json_flag(user, "deleted")) return STANDING_LEFT;
    if (is_guest(user)) return STANDING_GUEST;
    bool is_admin = json_flag(user, "is_admin") || json_flag(user, "is_owner") ||
                    json_flag(user, "is_primary_owner");
    return is_admin ? STANDING_ADMIN : STANDING_MEMBER;
}

static void set_standing(struct person *person, enum standing standing)
{
    if (person->role == ROLE_BOT) return;
    person->standing = standing;
    person->is_active = standing != STANDING_LEFT;
    if (standing == STANDING_GUEST) person->role = ROLE_GUEST;
    if (person->role != ROLE_GUEST)
        person->role = standing == STANDING_ADMIN ? ROLE_ADMIN : ROLE_MEMBER;
}

/* Somebody who has left gets the role too, in case an administrator activates them. */
static void make_guest(struct person *person)
{
    if (person->role != ROLE_BOT) person->role = ROLE_GUEST;
    if (person->is_active) set_standing(person, STANDING_GUEST);
}

struct listing {
    struct import *import;
    bool shares_people; /* with a newer export */
};

static int on_user(void *owner, const struct json *user)
{
    struct listing *listing = owner;
    struct import *import = listing->import;
    const struct json *profile = json_get(user, "profile");
    struct person *person = people_get(import, json_text(user, "id"));
    if (import->people_count == PEOPLE_MAX)
        return errmsg_fail(&import->errmsg, ERR_TOO_LARGE,
                           "the export has too many people: at most %d fit", PEOPLE_MAX - 1);
    if (person == NULL) return 0;
    if (person->is_listed) { /* the newest export counts, and in it the entry with less access */
        if (person->turn == import->turn && standing_of(user) < person->standing)
            set_standing(person, standing_of(user));
        listing->shares_people |= person->turn != import->turn && person->role != ROLE_BOT;
        return 0;
    }
    person->is_listed = true;
    person->turn = import->turn;
    take_names(person, user, profile);
    take_profile(person, user);
    if (json_flag(user, "is_bot") && !person->is_known) person->role = ROLE_BOT;
    set_standing(person, standing_of(user));
    if (is_guest(user)) make_guest(person);
    person->is_guest_bot = person->role == ROLE_BOT && json_flag(user, "is_restricted");
    text_copy(person->email, sizeof person->email, json_text(profile, "email"));
    person->is_primary_owner = json_flag(user, "is_primary_owner");
    if (json_is_null(json_get(user, "enterprise_user")))
        text_copy(person->team, sizeof person->team, json_text(user, "team_id"));
    struct slice bot_id = json_text(profile, "bot_id");
    if (person->role == ROLE_BOT && bot_id.len > 0 && people_find(import, bot_id) == NULL)
        *table_at(&import->people_by_id, bot_id) = person->place + 1;
    return 0;
}

/* Some tools also list the people of other workspaces who share a channel. They are guests. */
static void limit_outsiders(struct import *import)
{
    const char *home = "";
    for (size_t i = 0; i < import->people_count && home[0] == '\0'; i++) {
        if (import->people[i]->is_primary_owner) home = import->people[i]->team;
    }
    for (size_t i = 0; i < import->people_count && home[0] != '\0'; i++) {
        struct person *person = import->people[i];
        if (person->team[0] != '\0' && strcmp(person->team, home) != 0) make_guest(person);
    }
}

const struct export_entry *people_list(const struct import *import)
{
    const struct export_entry *list =
        export_find(import->source, EXPORT_LIST, slice_of("users.json"));
    return list != NULL ? list
                        : export_find(import->source, EXPORT_LIST, slice_of("org_users.json"));
}

int people_read(struct import *import)
{
    const struct export_entry *list = people_list(import);
    struct listing listing = {.import = import};
    if (import->people == NULL) import->people = mem_new_array(PEOPLE_MAX, sizeof(struct person *));
    if (list == NULL)
        return errmsg_fail(&import->errmsg, ERR_FORMAT, "the export has no users.json");
    int rv = export_records(list, on_user, &listing, &import->errmsg);
    limit_outsiders(import);
    if (rv == 0 && import->turn > 0 && !listing.shares_people)
        return errmsg_fail(
            &import->errmsg, ERR_FORMAT,
            "the exports have no person in common, so they are of several workspaces");
    return rv;
}

static struct person *bot_of(struct import *import, const struct json *message)
{
    struct slice id = json_text(message, "bot_id"),
                 name = json_text(json_get(message, "bot_profile"), "name");
    char key[SLACK_ID_MAX + 1] = "bot "; /* for a bot that has only a name */
    if (name.len == 0) name = json_text(message, "username");
    text_copy(key + 4, sizeof key - 4, name);
    if (id.len == 0) id = name.len == 0 ? slackbot : slice_from(key);
    size_t count = import->people_count;
    struct person *bot = people_get(import, id);
    if (import->people_count > count && !bot->is_known) bot->role = ROLE_BOT;
    if (bot != NULL && bot->wanted[0] == '\0') text_copy(bot->wanted, sizeof bot->wanted, name);
    return bot;
}

struct person *people_author(struct import *import, const struct json *message)
{
    struct slice id = json_text(message, "user");
    struct person *person = people_find(import, id);
    if (person != NULL && person->login[0] != '\0') return person;
    struct json *profile = id.len == 0 ? NULL : export_profile(import->source);
    bool has_bot_id = json_text(message, "bot_id").len > 0 && !slice_equal(id, slackbot);
    if (id.len == 0 || (profile == NULL && has_bot_id)) return bot_of(import, message);
    person = people_get(import, id);
    if (person != NULL && profile != NULL && !person->is_known) {
        take_names(person, profile, profile);
        choose_login(import, person); /* now, so that later messages can mention it */
    }
    json_free(profile);
    return person;
}
