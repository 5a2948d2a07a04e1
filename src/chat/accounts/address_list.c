#include "chat/accounts/address_list.h"

#include "base/ascii.h"
#include "base/text.h"
#include "base/words.h"

enum { SHOWN_MAX = 80 }; /* bytes of an invalid word in an error */

struct reading {
    struct address_list *list;
    uint8_t language;
    struct outcome outcome;
    size_t line;    /* from 1 */
    char separator; /* of the titles */
    size_t titles;  /* cells in the line before the first address, or 0 */
    size_t column;  /* of the addresses under those titles, from 1; 0 = not known yet */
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

static struct slice cut_line(struct slice *rest)
{
    size_t len = 0;
    while (len < rest->len && !ascii_is_one_of(rest->at[len], "\r\n"))
        len++;
    struct slice line = slice_first(*rest, len);
    *rest = slice_skip(*rest, len);
    (void)slice_take(rest, "\r");
    (void)slice_take(rest, "\n");
    return line;
}

/* Takes the next cell, without blanks and quotes around it. */
static struct slice cut_cell(struct slice *rest, char separator)
{
    size_t len = 0;
    for (bool is_quoted = false; len < rest->len && (is_quoted || rest->at[len] != separator);
         len++)
        is_quoted ^= rest->at[len] == '"';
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
    if (slice_contains(line, "\t")) return '\t';
    return count_cells(line, ';') > count_cells(line, ',') ? ';' : ',';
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
    reading->outcome = (struct outcome){.status = 422, .code = "invalid_email"};
    outcome_explain(&reading->outcome, tr(reading->language, sentence), WORD_NUMBER(reading->line),
                    WORD_TEXT(text_beginning(word, SHOWN_MAX)));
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
 * With tabs, any row counts, because a saved file has lost those at the ends of its lines. */
static bool is_under_titles(const struct reading *reading, struct slice line)
{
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

struct outcome address_list_read(struct address_list *list, struct slice text, uint8_t language)
{
    struct reading reading = {.list = list, .language = language};
    list->count = 0;
    for (reading.line = 1; text.len > 0; reading.line++) {
        struct slice line = cut_line(&text), words = slice_trim(line);
        if (words.len == 0 || words.at[0] == '#') continue;
        bool has_address = cut_candidate(&words).len > 0;
        if (has_address && !take_row(&reading, line)) return reading.outcome;
        if (!has_address && list->count == 0) {
            reading.separator = separator_of(line);
            bool is_sentence = line.at[line.len - 1] == ':'; /* "Hi, please invite:" */
            reading.titles = is_sentence ? 0 : count_cells(line, reading.separator);
        }
    }
    if (list->count > 0) return (struct outcome){.status = 0};
    return outcome_failed(422, "invalid_email", N_("The list has no email address."));
}
