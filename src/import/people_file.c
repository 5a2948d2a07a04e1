/* people.tsv: a dry run writes it, the administrator edits it, and --people reads it.
 *
 * The column in_slack records what the dry run's export said. A role or active cell that agrees
 * with it was not edited, and follows the export that is imported. The column same_as
 * gives a person an account that the import has not made, or says with "-" that they have none. */
#include <errno.h>
#include <strings.h>

#include "base/ascii.h"
#include "base/file.h"
#include "base/repair.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "chat/accounts/all_accounts.h"
#include "import/import.h"

enum { PEOPLE_FILE_MAX = 32 * 1024 * 1024, FIRST_LINE_MAX = 4096 };

enum column { SLACK_ID, LOGIN, ROLE, ACTIVE, PROXY_LOGIN, NAME, IN_SLACK, SAME_AS, COLUMNS };
static const char *const headings[COLUMNS] = {"slack_id",    "login", "role",     "active",
                                              "proxy_login", "name",  "in_slack", "same_as"};

static const char *const standing_names[STANDINGS] = {"left", "guest", "member", "admin"};

static void add_cell(struct buf *out, const char *text)
{
    LOCAL_BUF(line, (size_t)4 * EMAIL_MAX);
    repair_line(&line, slice_from(text), EMAIL_MAX);
    if (line.len > 0 && strchr("=+-@\"", line.at[0]) != NULL)
        buf_add_char(out, '\''); /* or a spreadsheet would run it */
    text_add_plain(out, buf_slice(&line));
}

const char *people_full_name(const struct person *person)
{
    return person->names[person->names[1][0] != '\0'];
}

/* Drops the quotes that a spreadsheet may add. */
static struct slice next_cell(struct slice *line)
{
    struct slice cell = slice_trim(slice_cut(line, '\t'));
    bool is_quoted = cell.len >= 2 && cell.at[0] == '"' && cell.at[cell.len - 1] == '"';
    return is_quoted ? slice_trim(slice_make(cell.at + 1, cell.len - 2)) : cell;
}

/* Puts the line's cells into the order of `headings`. Those without a column are empty. */
static void read_cells(struct slice cells[COLUMNS], struct slice first_line, struct slice line)
{
    memset(cells, 0, COLUMNS * sizeof *cells);
    while (first_line.len > 0 && line.len > 0) {
        struct slice heading = next_cell(&first_line), cell = next_cell(&line);
        for (size_t i = 0; i < COLUMNS; i++)
            if (ascii_is(heading, headings[i])) cells[i] = cell;
    }
}

/* Appends a line with the columns of `first_line`. */
static void add_line(struct buf *out, struct slice first_line, const struct person *person)
{
    const char *cells[COLUMNS] = {
        [SLACK_ID] = person->slack_id,     [LOGIN] = person->login,
        [ROLE] = role_names[person->role], [ACTIVE] = person->is_active ? "yes" : "no",
        [NAME] = people_full_name(person), [IN_SLACK] = standing_names[person->standing]};
    while (first_line.len > 0) {
        struct slice heading = next_cell(&first_line);
        for (size_t i = 0; i < COLUMNS; i++)
            if (cells[i] != NULL && ascii_is(heading, headings[i])) add_cell(out, cells[i]);
        buf_add_char(out, first_line.len > 0 ? '\t' : '\n');
    }
}

static size_t count_tabs(struct slice line)
{
    size_t count = 0;
    for (size_t i = 0; i < line.len; i++)
        count += line.at[i] == '\t';
    return count;
}

/* Appends `text`, and a line for each person who lacks one. Returns how many those are. */
static size_t add_table(struct import *import, struct buf *out, struct slice text, bool only_new)
{
    struct table listed = {0};
    struct slice cells[COLUMNS], first_line = slice_first(text, slice_find(text, '\n'));
    size_t added = 0, tabs = count_tabs(first_line);
    read_cells(cells, first_line, first_line);
    if (cells[SLACK_ID].len == 0) return 0;
    while (text.len > 0) {
        struct slice line = slice_cut(&text, '\n');
        read_cells(cells, first_line, line);
        *table_at(&listed, cells[SLACK_ID]) = 1;
        buf_add(out, line);
        for (size_t i = count_tabs(line); i < tabs; i++) /* loading has dropped empty last cells */
            buf_add_char(out, '\t');
        buf_add_char(out, '\n');
    }
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        if (!person->is_listed || person->role == ROLE_BOT || (only_new && person->is_known) ||
            accounts_find(import->past.chat.accounts, &person->id)->is_erased ||
            table_get(&listed, slice_from(person->slack_id)) != 0)
            continue;
        add_line(out, first_line, person);
        added++;
    }
    table_clear(&listed);
    return added;
}

/* An existing file may be in UTF-16, so it is written again as a whole. */
int people_file_write(struct import *import, const char *path)
{
    LOCAL_BUF(text, PEOPLE_FILE_MAX);
    LOCAL_BUF(out, 2 * (size_t)PEOPLE_FILE_MAX);
    int rv = saved_text_load(&text, path, NULL, &import->errmsg);
    bool exists = rv != ERR_NOT_FOUND;
    if (exists && (import->options->backup == NULL || rv != 0)) return ERR_BUSY;
    for (size_t i = 0; !exists && i < COLUMNS; i++)
        buf_printf(&text, "%s%c", headings[i], i + 1 < COLUMNS ? '\t' : '\n');
    if (add_table(import, &out, buf_slice(&text), exists) == 0 && exists) return ERR_BUSY;
    if (out.overflowed) return errmsg_fail(&import->errmsg, ERR_IO, "%s would be too large", path);
    if (file_replace(path, buf_slice(&out)) == 0) return 0;
    return errmsg_fail(&import->errmsg, ERR_IO, "cannot write %s: %s", path, strerror(errno));
}

void people_warn(struct import *import, const struct person *person)
{
    struct buf *out = &import->warnings;
    buf_printf(out, "Warning: %s (", person->login);
    text_add_plain(out, slice_from(people_full_name(person)));
    if (people_full_name(person)[0] != '\0') buf_add(out, slice_of(", "));
    text_add_plain(out, slice_from(person->slack_id));
    buf_add(out, slice_of(") "));
}

/* `before` is the line's in_slack, or STANDINGS if it has none. Then both cells apply. */
static void take_access(struct import *import, struct person *person, enum standing before,
                        enum role role, bool is_active)
{
    static const char *const words[STANDINGS] = {"has left Slack", "is a guest in Slack",
                                                 "is a member in Slack", "is an admin in Slack"};
    enum standing now = person->standing;
    bool is_known = before != STANDINGS;
    bool is_current = !is_known || now == before;
    /* For a guest, a dry run writes "guest" and "yes". Release 0.4.0 wrote "member" and "no". */
    bool was_active = before == STANDING_GUEST ? role == ROLE_GUEST : before != STANDING_LEFT;
    bool is_role_edited = role == ROLE_GUEST ? before >= STANDING_MEMBER
                                             : (role == ROLE_ADMIN) != (before == STANDING_ADMIN);
    /* An edit was not meant to give access to somebody who has lost it in Slack since. */
    if (is_current || (is_role_edited && now >= STANDING_MEMBER)) person->role = role;
    if (is_current || (is_active != was_active && now != STANDING_LEFT))
        person->is_active = is_active;
    enum standing needed = person->role == ROLE_GUEST ? STANDING_GUEST : STANDING_MEMBER;
    bool has_more = (person->is_active && now < needed) ||
                    (person->role == ROLE_ADMIN && now != STANDING_ADMIN);
    if (person->is_known || (!has_more && person->role == role && person->is_active == is_active))
        return;
    people_warn(import, person);
    buf_printf(&import->warnings, "%s, %s %s %s here%s.\n", words[now],
               has_more ? "but the table makes them" : "unlike at the dry run, and becomes",
               person->is_active ? "an active" : "a deactivated", role_names[person->role],
               has_more && !is_known ? ". Check that the table is not out of date" : "");
}

/* Chooses the person's account and login. `used` has the ids of earlier lines. Returns like
 * take_line. */
static const char *take_account(struct import *import, struct person *person,
                                const struct slice cells[COLUMNS], struct table *used)
{
    const struct accounts *accounts = import->past.chat.accounts;
    person->is_distinct = slice_is(cells[SAME_AS], "-");
    bool has_login = cells[SAME_AS].len > 0 && !person->is_distinct;
    const struct account *same = has_login ? accounts_find_login(accounts, cells[SAME_AS]) : NULL;
    uint8_t sum[SHA256_SIZE];
    /* An erased account has lost the login that an earlier import took from this line. */
    if (person->is_known && accounts_find(accounts, &person->id)->is_erased) return NULL;
    if (has_login && same == NULL)
        return "the backup has no person with the login in same_as. For a new account, write -";
    if (person->is_known)
        return same == NULL || sender_id_equal(&same->id, &person->id)
                   ? NULL
                   : "an earlier import has given this person another account than same_as";
    if (same != NULL) {
        person->id = same->id;
    } else if (cells[PROXY_LOGIN].len > 0) { /* the id that it leads to: see chat/ids.h */
        crypto_sha256(sum, (struct slice[]){SLICE("livetea login\n"), cells[PROXY_LOGIN]}, 2);
        sender_id_of_session(&person->id, slice_make(sum, sizeof sum));
        same = accounts_find(accounts, &person->id);
    }
    if ((*table_at(used, slice_make(&person->id, sizeof person->id)))++ > 0)
        return "an earlier line has the same proxy_login or same_as, or that account is taken";
    if (same != NULL && same->slack_id[0] != '\0')
        return "that account is another person from Slack";
    if (known_take_account(person, same)) return NULL;
    if (!login_is_valid(cells[LOGIN]))
        return "a login has 1 to 32 of a-z 0-9 . _ -, and begins and ends with a letter or digit";
    if (accounts_find_name(accounts, cells[LOGIN]) != NULL)
        return "the backup has such a login. Choose another, or write it into a column same_as if "
               "it is the same person";
    if (!people_claim(import, person, cells[LOGIN]))
        return "the login is reserved, or looks like that of an earlier line";
    /* The login may be somebody else's name in Slack by now. */
    if (person->wanted[0] != '\0' && strcasecmp(person->wanted, person->login) != 0)
        report_rename(&import->report, '@', slice_from(person->wanted), cells[LOGIN]);
    return NULL;
}

/* Returns NULL, or what is wrong with the line. */
static const char *take_line(struct import *import, const struct slice cells[COLUMNS],
                             struct table *used)
{
    struct person *person = people_get(import, cells[SLACK_ID]);
    bool is_active = ascii_is(cells[ACTIVE], "yes");
    enum role role = 0;
    size_t before = 0;
    if (person == NULL || person->role == ROLE_BOT || !(person->is_listed || person->is_known))
        return "users.json has no person with this slack_id";
    if ((*table_at(used, cells[SLACK_ID]))++ > 0) return "an earlier line has the same slack_id";
    const char *problem = take_account(import, person, cells, used);
    if (problem != NULL) return problem;
    while (role < ROLES && !ascii_is(cells[ROLE], role_names[role]))
        role++;
    if (!role_is_of_person(role)) return "the role must be admin, member or guest";
    if (!is_active && !ascii_is(cells[ACTIVE], "no")) return "active must be yes or no";
    while (before < STANDINGS && !ascii_is(cells[IN_SLACK], standing_names[before]))
        before++;
    if (before == STANDINGS && cells[IN_SLACK].len > 0)
        return "in_slack must stay as the dry run wrote it: admin, member, guest or left";
    take_access(import, person, (enum standing)before, role, is_active);
    return NULL;
}

/* Returns the column whose heading has the same letters, or COLUMNS. */
static size_t column_like(struct slice heading)
{
    for (size_t column = 0; column < COLUMNS; column++) {
        LOCAL_BUF(normal, FIRST_LINE_MAX + 1);
        for (size_t i = 0; i < heading.len; i++) {
            if (!text_is_alnum(heading.at[i])) continue;
            if (normal.len == strcspn(headings[column], "_")) buf_add_char(&normal, '_');
            buf_add_char(&normal, heading.at[i]);
        }
        if (ascii_is(buf_slice(&normal), headings[column])) return column;
    }
    return COLUMNS;
}

/* Refuses a heading that is misspelt or repeated. Other columns may be the administrator's notes,
 * so they get a warning, like those that `rest` fills without a heading. */
static int check_headings(struct import *import, const char *path, struct slice first_line,
                          struct slice rest)
{
    bool is_seen[COLUMNS] = {false}, lacks_heading = false;
    for (struct slice line = first_line; line.len > 0;) {
        struct slice heading = next_cell(&line);
        size_t column = column_like(heading);
        if (column < COLUMNS) {
            if (is_seen[column] || !ascii_is(heading, headings[column]))
                return errmsg_fail(&import->errmsg, ERR_FORMAT, "%s, line 1: the heading %s is %s",
                                   path, headings[column],
                                   is_seen[column] ? "repeated" : "misspelt");
            is_seen[column] = true;
        } else if (heading.len > 0) {
            buf_printf(&import->warnings, "Warning: %s: the unknown column '", path);
            text_add_plain(&import->warnings, heading);
            buf_add(&import->warnings, slice_of("' is ignored.\n"));
        }
    }
    while (rest.len > 0) {
        for (struct slice line = slice_cut(&rest, '\n'), above = first_line; line.len > 0;) {
            struct slice heading = next_cell(&above), cell = next_cell(&line);
            lacks_heading |= heading.len == 0 && cell.len > 0;
        }
    }
    if (lacks_heading)
        buf_printf(&import->warnings, "Warning: %s: a column without a heading is ignored.\n",
                   path);
    return 0;
}

/* Deleting a line may be meant to keep that person out, so it must not give them an account. `used`
 * has the ids of all lines. */
static int check_complete(struct import *import, const char *path, const struct table *used)
{
    size_t missing = 0;
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        if (!person->is_listed || person->role == ROLE_BOT || !person->is_active ||
            person->is_known || table_get(used, slice_from(person->slack_id)) != 0)
            continue;
        LOCAL_BUF(who, FIRST_LINE_MAX);
        add_cell(&who, person->slack_id);
        buf_add_char(&who, ' ');
        add_cell(&who,
                 people_full_name(person)[0] != '\0' ? people_full_name(person) : person->wanted);
        fprintf(import->cli->err, "Without a line: %.*s\n", (int)who.len, who.at);
        missing++;
    }
    if (missing == 0) return 0;
    return errmsg_fail(&import->errmsg, ERR_FORMAT,
                       "%s has no line for the people above, who are active in Slack. Add their "
                       "lines. To keep somebody out, write no into the column active",
                       path);
}

int people_file_read(struct import *import, const char *path)
{
    struct table used = {0};
    struct slice cells[COLUMNS];
    LOCAL_BUF(text, PEOPLE_FILE_MAX);
    int rv = saved_text_load(&text, path, NULL, &import->errmsg);
    struct slice rest = buf_slice(&text);
    const char *problem = NULL;
    size_t number = 1;
    struct slice first_line = slice_cut(&rest, '\n');
    read_cells(cells, first_line, first_line);
    for (size_t i = 0; i <= ACTIVE; i++) {
        if (cells[i].len == 0)
            problem = "it must have slack_id, login, role and active, with tabs between them. "
                      "Remove any title above them";
    }
    if (problem == NULL && first_line.len > FIRST_LINE_MAX)
        problem = "it is longer than 4096 bytes";
    if (rv == 0 && problem == NULL) rv = check_headings(import, path, first_line, rest);
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        if (person->is_known) *table_at(&used, slice_make(&person->id, sizeof person->id)) = 1;
    }
    for (; rv == 0 && problem == NULL && rest.len > 0; number++) {
        struct slice line = slice_cut(&rest, '\n');
        read_cells(cells, first_line, line);
        if (slice_trim(line).len > 0) problem = take_line(import, cells, &used);
    }
    if (rv == 0 && problem != NULL)
        rv = errmsg_fail(&import->errmsg, ERR_FORMAT, "%s, line %zu: %s", path, number, problem);
    if (rv == 0) rv = check_complete(import, path, &used);
    table_clear(&used);
    return rv;
}
