/* people.tsv: a dry run writes it, the administrator edits it, and --people reads it.
 *
 * The column in_slack records what the dry run's export said. A role or active cell that agrees
 * with it was not edited, and follows the export that is imported. */
#include <errno.h>
#include <fcntl.h>
#include <strings.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/encoding.h"
#include "base/file.h"
#include "base/text.h"
#include "import/import.h"

enum { PEOPLE_FILE_MAX = 32 * 1024 * 1024 };

static const struct slice heading = SLICE("slack_id\tlogin\trole\tactive\tproxy_login");

static const char *const standing_names[STANDINGS] = {"left", "guest", "member", "admin"};

static void add_cell(struct buf *out, const char *text)
{
    LOCAL_BUF(line, (size_t)4 * EMAIL_MAX);
    texts_add_line(&line, slice_from(text), EMAIL_MAX);
    if (line.len > 0 && strchr("=+-@\"", line.at[0]) != NULL)
        buf_add_char(out, '\''); /* or a spreadsheet would run it */
    text_add_plain(out, buf_slice(&line));
}

static const char *full_name(const struct person *person)
{
    return person->names[person->names[1][0] != '\0'];
}

int people_file_write_owners(struct import *import, const char *path)
{
    LOCAL_BUF(out, SIZE_MAX / 2);
    buf_add(&out, slice_of("id\tname\tslack_id\temail\n"));
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        if (person->role == ROLE_BOT) continue;
        const char *cells[] = {full_name(person), person->slack_id, person->email};
        buf_add_hex(&out, &person->id, sizeof person->id);
        for (size_t k = 0; k < sizeof cells / sizeof *cells; k++) {
            buf_add_char(&out, '\t');
            add_cell(&out, cells[k]);
        }
        buf_add_char(&out, '\n');
    }
    if (file_replace(path, buf_slice(&out)) == 0) return 0;
    return errmsg_fail(&import->errmsg, ERR_IO, "cannot write %s: %s", path, strerror(errno));
}

int people_file_write(struct import *import, const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 && errno == EEXIST) return ERR_BUSY;
    LOCAL_BUF(out, PEOPLE_FILE_MAX);
    buf_add(&out, heading);
    buf_add(&out, slice_of("\tname\tin_slack\n"));
    for (size_t i = 0; i < import->people_count; i++) {
        const struct person *person = import->people[i];
        if (!person->is_listed || person->role == ROLE_BOT) continue;
        add_cell(&out, person->slack_id);
        buf_printf(&out, "\t%s\t%s\t%s\t\t", person->login, role_names[person->role],
                   person->is_active ? "yes" : "no");
        add_cell(&out, full_name(person));
        buf_printf(&out, "\t%s\n", standing_names[person->standing]);
    }
    int rv = fd >= 0 && file_write(fd, buf_slice(&out)) == 0 ? 0 : ERR_IO;
    if (rv != 0) errmsg_set(&import->errmsg, "cannot write %s: %s", path, strerror(errno));
    if (fd >= 0) close(fd);
    return rv;
}

static struct slice next_cell(struct slice *line)
{
    return slice_trim(slice_cut(line, '\t'));
}

/* Lines may end with LF, CRLF, or the lone CR of spreadsheets on macOS. */
static struct slice next_line(struct slice *rest)
{
    size_t len = 0;
    while (len < rest->len && rest->at[len] != '\n' && rest->at[len] != '\r')
        len++;
    struct slice line = slice_first(*rest, len);
    *rest = slice_skip(*rest, len);
    if (rest->len > 0) *rest = slice_skip(*rest, slice_starts(*rest, slice_of("\r\n")) ? 2 : 1);
    return line;
}

/* Compares in any case, and without the quotes that a spreadsheet may add. */
static bool is_word(struct slice cell, const char *word)
{
    if (cell.len >= 2 && cell.at[0] == '"' && cell.at[cell.len - 1] == '"')
        cell = slice_make(cell.at + 1, cell.len - 2);
    return ascii_is(cell, word);
}

/* Returns the line's cell under the heading in_slack. It is empty if there is no such column. */
static struct slice in_slack_cell(struct slice line, size_t column)
{
    for (size_t i = 0; i < column && line.len > 0; i++)
        (void)next_cell(&line);
    return next_cell(&line);
}

static size_t find_in_slack(struct slice headings)
{
    for (size_t column = 0; headings.len > 0; column++) {
        if (is_word(next_cell(&headings), "in_slack")) return column;
    }
    return SIZE_MAX;
}

static void warn_about(struct import *import, const struct person *person)
{
    struct buf *out = &import->warnings;
    buf_printf(out, "Warning: %s (", person->login);
    text_add_plain(out, slice_from(full_name(person)));
    if (full_name(person)[0] != '\0') buf_add(out, slice_of(", "));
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
    /* An edit that let a guest in was not meant for somebody who has left since. */
    bool has_left = is_known && now == STANDING_LEFT && before != STANDING_LEFT;
    if (!has_left && (!is_known || (role == ROLE_ADMIN) != (before == STANDING_ADMIN)))
        person->role = role;
    if (!has_left && (!is_known || is_active != (before >= STANDING_MEMBER)))
        person->is_active = is_active;
    bool has_more = (person->is_active && now < STANDING_MEMBER) ||
                    (person->role == ROLE_ADMIN && now != STANDING_ADMIN);
    if (!has_more && person->role == role && person->is_active == is_active) return;
    warn_about(import, person);
    buf_printf(&import->warnings, "%s, %s %s %s here%s.\n", words[now],
               has_more ? "but the table makes them" : "unlike at the dry run, and becomes",
               person->is_active ? "an active" : "a deactivated", role_names[person->role],
               has_more && !is_known ? ". Check that the table is not out of date" : "");
}

/* Returns NULL, or what is wrong with the line. */
static const char *take_line(struct import *import, struct slice line, size_t in_slack_column,
                             struct table *proxy_logins)
{
    uint8_t sum[SHA256_SIZE];
    struct slice in_slack = in_slack_cell(line, in_slack_column);
    struct person *person = people_find(import, next_cell(&line));
    struct slice login = next_cell(&line), role = next_cell(&line), active = next_cell(&line);
    struct slice proxy_login = next_cell(&line);
    enum role typed_role;
    size_t before = 0;
    if (person == NULL || person->role == ROLE_BOT)
        return "users.json has no person with this slack_id";
    if (person->login[0] != '\0') return "an earlier line has the same slack_id";
    if (!login_is_valid(login))
        return "a login has 1 to 32 of a-z 0-9 . _ -, and begins and ends with a letter or digit";
    if (!people_claim(import, person, login))
        return "the login is reserved, or looks like that of an earlier line";
    if (!role_read(&typed_role, role)) return "the role must be admin or member";
    if (!slice_is(active, "yes") && !slice_is(active, "no")) return "active must be yes or no";
    while (before < STANDINGS && !is_word(in_slack, standing_names[before]))
        before++;
    if (before == STANDINGS && in_slack.len > 0)
        return "in_slack must stay as the dry run wrote it: admin, member, guest or left";
    take_access(import, person, (enum standing)before, typed_role, slice_is(active, "yes"));
    /* The login may be somebody else's name in Slack by now. */
    if (person->wanted[0] != '\0' && strcasecmp(person->wanted, person->login) != 0)
        report_rename(&import->report, '@', slice_from(person->wanted), login);
    if (proxy_login.len == 0) return NULL;
    if ((*table_at(proxy_logins, proxy_login))++ > 0)
        return "an earlier line has the same proxy_login";
    /* The id that the proxy's login leads to: see chat/ids.h. */
    crypto_sha256(sum, (struct slice[]){SLICE("livetea login\n"), proxy_login}, 2);
    sender_id_of_session(&person->id, slice_make(sum, sizeof sum));
    return NULL;
}

int people_file_read(struct import *import, const char *path)
{
    struct table proxy_logins = {0};
    LOCAL_BUF(text, PEOPLE_FILE_MAX);
    int rv = file_load(path, &text, &import->errmsg);
    struct slice rest = encoding_skip_mark(buf_slice(&text));
    const char *problem = NULL;
    size_t number = 1;
    struct slice headings = next_line(&rest);
    size_t in_slack_column = find_in_slack(headings);
    if (!slice_starts(headings, heading))
        problem = "it must begin with slack_id, login, role, active and proxy_login, with tabs "
                  "between them, in UTF-8";
    for (; rv == 0 && problem == NULL && rest.len > 0; number++) {
        struct slice line = next_line(&rest);
        if (slice_trim(line).len > 0)
            problem = take_line(import, line, in_slack_column, &proxy_logins);
    }
    if (rv == 0 && problem != NULL)
        rv = errmsg_fail(&import->errmsg, ERR_FORMAT, "%s, line %zu: %s", path, number, problem);
    table_clear(&proxy_logins);
    return rv;
}
