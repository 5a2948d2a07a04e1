#include "chat/accounts/address_list.h"

#include "base/ascii.h"
#include "base/repair.h"
#include "base/text.h"
#include "base/words.h"

enum { SHOWN_MAX = 80 }; /* bytes of an invalid word or cell in an error */
enum { TITLE_WORDS_MAX = 3, FOLDED_MAX = 256 };

struct rows {
    struct slice rest;
    size_t line; /* the number of the line with which `rest` begins, from 1 */
};

struct reading {
    struct address_list *list;
    uint8_t language;
    struct outcome outcome;
    size_t line;         /* in which the current row begins */
    char separator;      /* of the titles */
    size_t titles;       /* cells in the row of titles before the first address, or 0 */
    bool has_mail_title; /* one of them is like "Email" */
    struct rows table;   /* what follows the titles */
    size_t column;       /* of the addresses under those titles, from 1; 0 = not known yet */
};

/* ---- words ---- */

/* Apostrophes separate nothing: that would send o'brien's invitation to brien. */
static bool is_separator(uint32_t point)
{
    for (struct slice signs = slice_of(",;:<>()[]|\"“”„«»，；：、（）＜＞"); signs.len > 0;)
        if (text_next(&signs) == point) return true;
    return text_kind(point) == TEXT_BLANK;
}

/* Takes the next word, without quotes, bullets or invisible marks before it and signs after it. */
static struct slice cut_word(struct slice *rest)
{
    struct slice word = *rest;
    size_t len = 0;
    for (uint32_t point = text_next(rest); !is_separator(point); point = text_next(rest)) {
        if (text_kind(point) != TEXT_SIGN || point == '@')
            len = word.len - rest->len;
        else if (len == 0 && point != '_' && point != '+')
            word = *rest;
    }
    return slice_first(word, len);
}

/* Skips what follows "https:". */
static void skip_url(struct slice *rest)
{
    if (!slice_starts(*rest, slice_of("//"))) return;
    while (rest->len > 0 && !ascii_is_one_of(rest->at[0], " \t,;<>|\""))
        *rest = slice_skip(*rest, 1);
}

/* "@kari" is a chat's handle, and "medium.com/@ann.lee" a URL. But "@example.com" may be the rest
 * of a broken address. */
static bool is_meant_as_address(struct slice word)
{
    size_t at = slice_find(word, '@'), slash = slice_find(word, '/');
    if (at == word.len || (slice_find(word, '.') < slash && slash < at)) return false;
    return at > 0 || slice_contains(word, ".");
}

/* Takes the next word that must be an address. It is empty if there is none. */
static struct slice cut_candidate(struct slice *rest)
{
    while (rest->len > 0) {
        struct slice word = cut_word(rest);
        if (is_meant_as_address(word)) return word;
        if (word.len > 0 && rest->len > 0 && rest->at[-1] == ':') skip_url(rest);
    }
    return slice_of("");
}

/* ---- tables ---- */

/* Returns the length up to the first of these signs that is not in a quoted cell. A quote in the
 * middle of a cell, as in 27" screen, or one without an end is an ordinary sign. */
static size_t find_unquoted(struct slice text, const char *signs)
{
    size_t at = 0;
    for (bool may_open = true; at < text.len && !ascii_is_one_of(text.at[at], signs); at++) {
        if (may_open && text.at[at] == '"') {
            size_t end = at + 1 + slice_find(slice_skip(text, at + 1), '"');
            if (end < text.len) at = end;
        } else {
            may_open = ascii_is_one_of(text.at[at], ",;\t") || (may_open && text.at[at] == ' ');
        }
    }
    return at;
}

static size_t count_line_ends(struct slice text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.len; i++)
        count += text.at[i] == '\r' || (text.at[i] == '\n' && (i == 0 || text.at[i - 1] != '\r'));
    return count;
}

/* Takes the next row, and sets reading->line. A quoted cell may have several lines. The row is
 * empty if it is a comment. */
static struct slice cut_row(struct reading *reading, struct rows *rows)
{
    bool is_comment = slice_starts(slice_trim(rows->rest), slice_of("#"));
    size_t len = is_comment ? 0 : find_unquoted(rows->rest, "\r\n");
    struct slice row = slice_first(rows->rest, len);
    while (len < rows->rest.len && !ascii_is_one_of(rows->rest.at[len], "\r\n"))
        len++;
    rows->rest = slice_skip(rows->rest, len);
    (void)slice_take(&rows->rest, "\r");
    (void)slice_take(&rows->rest, "\n");
    reading->line = rows->line;
    rows->line += 1 + count_line_ends(row);
    return row;
}

/* Takes the next cell, without blanks and quotes around it. */
static struct slice cut_cell(struct slice *rest, char separator)
{
    size_t len = find_unquoted(*rest, (char[]){separator, '\0'});
    struct slice cell = slice_trim(slice_first(*rest, len));
    *rest = slice_skip(*rest, len + 1);
    if (cell.len > 1 && cell.at[cell.len - 1] == '"' && slice_take(&cell, "\"")) cell.len--;
    return cell;
}

static size_t count_cells(struct slice line, char separator)
{
    size_t count = line.len > 0 && line.at[line.len - 1] == separator ? 1 : 0;
    for (; line.len > 0; count++)
        (void)cut_cell(&line, separator);
    return count;
}

static char separator_of(struct slice line)
{
    if (find_unquoted(line, "\t") < line.len) return '\t';
    return count_cells(line, ';') > count_cells(line, ',') ? ';' : ',';
}

/* Is it a title such as "Work email", in one of the chat's languages or in Norwegian? */
static bool is_mail_title(struct slice cell)
{
    static const char *const stems[] = {"email",    "e-mail", "mail", "e-post", "epost",
                                        "courriel", "correo", "почт", "メール"};
    size_t words = 0;
    bool has_stem = false;
    while (cell.len > 0 && words <= TITLE_WORDS_MAX) {
        struct slice word = cut_word(&cell);
        LOCAL_BUF(folded, FOLDED_MAX);
        if (word.len > 0) words++;
        if (!slice_contains(word, ".")) text_fold(&folded, text_beginning(word, SHOWN_MAX));
        for (size_t i = 0; i < sizeof stems / sizeof *stems; i++)
            has_stem |= slice_starts(buf_slice(&folded), slice_from(stems[i]));
    }
    return has_stem && words <= TITLE_WORDS_MAX;
}

static bool is_blank(struct slice cell)
{
    while (cell.len > 0)
        if (text_kind(text_next(&cell)) != TEXT_BLANK) return false;
    return true;
}

/* A name may come first, as in "Kari <kari@example.com>". Any other word may be a part of the
 * address. */
static bool is_one_address(struct slice cell)
{
    struct slice name = slice_first(cell, slice_find(cell, '<'));
    if (!slice_contains(name, "@") && slice_contains(cell, ">")) cell = slice_skip(cell, name.len);
    size_t count = 0;
    while (cell.len > 0) {
        struct slice word = cut_word(&cell);
        if (word.len == 0 || ascii_is(word, "mailto")) continue;
        if (!is_meant_as_address(word)) return false;
        count++;
    }
    return count == 1;
}

/* These are the words of Slack's list of members, whose status follows the address. Elsewhere,
 * "Bot" may be a surname. */
static bool speaks_against(struct slice cell, bool follows_address, bool is_for_guests)
{
    if (ascii_is(cell, "deactivated") || (follows_address && ascii_is(cell, "bot"))) return true;
    return !is_for_guests &&
           (ascii_is(cell, "single-channel guest") || ascii_is(cell, "multi-channel guest"));
}

/* ---- the list ---- */

bool address_list_has(const struct address_list *list, const char *address)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->addresses[i], address) == 0) return true;
    return false;
}

/* `sentence` has the line's number and a word. Returns false. */
static bool refuse(struct reading *reading, const char *sentence, struct slice word)
{
    LOCAL_BUF(shown, SHOWN_MAX);
    repair_line(&shown, text_beginning(word, SHOWN_MAX), SHOWN_MAX);
    reading->outcome = (struct outcome){.status = 422, .code = "invalid_email"};
    outcome_explain(&reading->outcome, tr(reading->language, sentence), WORD_NUMBER(reading->line),
                    WORD_TEXT(buf_slice(&shown)));
    return false;
}

/* `column` is 0 unless the word is in a row that fits the titles. */
static bool take_address(struct reading *reading, struct slice word, size_t column)
{
    struct address_list *list = reading->list;
    char address[EMAIL_MAX + 1] = "";
    if (mail_address_needs_punycode(word)) {
        return refuse(reading,
                      N_("Nothing was sent. In line %1$s, write the domain of “%2$s” in its ASCII "
                         "form, which has “xn--” in it."),
                      word);
    }
    if (!mail_address_read(address, word))
        return refuse(reading,
                      N_("Nothing was sent. In line %1$s, “%2$s” is not a valid email address."),
                      word);
    if (address_list_has(list, address)) return true;
    if (reading->column == 0) reading->column = column;
    if (column != 0 && column != reading->column) {
        return refuse(reading,
                      N_("Nothing was sent. In line %1$s, “%2$s” is in a second column of "
                         "addresses. Keep only one such column."),
                      word);
    }
    if (list->count == list->capacity) {
        reading->outcome = outcome_failed(
            422, "invalid_email", N_("Nothing was sent. Invite at most 100 people at a time."));
        return false;
    }
    memcpy(list->addresses[list->count++], address, sizeof address);
    return true;
}

/* Commas also separate addresses, so only a row with as many cells as titles counts as a table's.
 * With tabs, any row counts, because a saved file has lost those at the ends of its lines. A title
 * such as "Email" leaves no doubt either. */
static bool is_under_titles(const struct reading *reading, struct slice line)
{
    if (reading->has_mail_title) return true;
    if (reading->titles <= 1) return false;
    return reading->separator == '\t' || count_cells(line, reading->separator) == reading->titles;
}

static bool take_row(struct reading *reading, struct slice line)
{
    bool fits_titles = is_under_titles(reading, line);
    char separator = reading->separator;
    if (!fits_titles) separator = separator_of(line);
    bool follows_address = false;
    for (size_t column = 1; line.len > 0; column++) {
        struct slice cell = cut_cell(&line, separator);
        if (speaks_against(cell, follows_address, reading->list->is_for_guests)) {
            return refuse(reading,
                          N_("Nothing was sent, because line %1$s says “%2$s”. Keep only the "
                             "people who should get this invitation."),
                          cell);
        }
        follows_address = false;
        for (struct slice word; (word = cut_candidate(&cell)).len > 0; follows_address = true)
            if (!take_address(reading, word, fits_titles ? column : 0)) return false;
    }
    return true;
}

/* The last row before the first address has the titles, unless an earlier one names the column of
 * addresses. Then this row may be a person whose address is broken. */
static void take_titles(struct reading *reading, struct slice row, struct rows below)
{
    char separator = separator_of(row);
    size_t titles = row.at[row.len - 1] == ':' ? 0 : count_cells(row, separator); /* "Invite:" */
    bool has_mail_title = false;
    while (titles > 0 && row.len > 0)
        has_mail_title |= is_mail_title(cut_cell(&row, separator));
    if (reading->has_mail_title && !has_mail_title) return;
    reading->separator = titles == 1 ? '\n' : separator; /* one column takes the whole row */
    reading->titles = titles;
    reading->has_mail_title = has_mail_title;
    reading->table = below;
}

/* A cell in the column of addresses must be empty or one address. The same goes for any cell with
 * an address and several lines, because a line break may have cut the address. */
static bool check_cells(struct reading *reading, struct slice row)
{
    bool fits_titles = is_under_titles(reading, row);
    char separator = reading->separator;
    if (!fits_titles) separator = separator_of(row);
    for (size_t column = 1; row.len > 0; column++) {
        struct slice cell = cut_cell(&row, separator), words = cell;
        bool needs_address = (fits_titles && column == reading->column) ||
                             (count_line_ends(cell) > 0 && cut_candidate(&words).len > 0);
        if (!needs_address || is_blank(cell) || is_one_address(cell)) continue;
        return refuse(reading,
                      N_("Nothing was sent. In line %1$s, “%2$s” is not one email address. "
                         "Correct that cell, or empty it."),
                      cell);
    }
    return true;
}

struct outcome address_list_read(struct address_list *list, struct slice text, uint8_t language)
{
    struct reading reading = {.list = list, .language = language, .table = {text, 1}};
    list->count = 0;
    for (struct rows rows = reading.table; rows.rest.len > 0;) {
        struct slice row = cut_row(&reading, &rows), words = slice_trim(row);
        if (words.len == 0) continue;
        bool has_address = cut_candidate(&words).len > 0;
        if (has_address && !take_row(&reading, row)) return reading.outcome;
        if (!has_address && list->count == 0) take_titles(&reading, row, rows);
    }
    if (list->count == 0)
        return outcome_failed(422, "invalid_email", N_("The list has no email address."));
    /* The column of addresses is known only now. */
    for (struct rows rows = reading.table; rows.rest.len > 0;)
        if (!check_cells(&reading, cut_row(&reading, &rows))) return reading.outcome;
    return (struct outcome){.status = 0};
}
