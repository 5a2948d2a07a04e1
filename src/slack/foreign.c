#include "slack/foreign.h"

#include "base/ascii.h"
#include "base/repair.h"
#include "base/text.h"
#include "base/unseen.h"
#include "chat/messages/split.h"
#include "slack/secrets.h"
#include "slack/text.h"

enum { VALUE_MAX = 200 }; /* code points of a title, a name or a comment */

#define CUT_NOTE  "(This message was too long, so it was cut.)"
#define FILE_NOTE "(This message was cut. The file has all of it.)"
#define QUOTE     "> " SLACK_JOINER /* the joiner keeps "- " from beginning a list */
#define WHO       "{sender.login} "
#define IN        " in {repository.full_name}"
#define ISSUE     "#{*.number} {*.title}", "comment.html_url|review.html_url|*.html_url"
#define SUBJECT   "{*.title|*.summary|alert.*.summary|context|ref|member.login|*.name}", "*.html_url"
#define COMMIT    "{^head_commit.message|after}", "compare"
#define RUN       "{*.name}: {*.display_title|*.head_branch}", "workflow_run.html_url"

/* The first row wins whose conditions hold and whose headline has all its values. A condition is
 * "PATH" or "PATH=VALUE VALUE". In a text, "{PATH}" is a value, "{^PATH}" its first line, and
 * "{_PATH}" an identifier with blanks for its underscores. */
static const struct row {
    const char *conditions, *headline, *title, *link, *quote;
} rows[] = {
    {"github=ping", "GitHub is connected.", "{*.full_name|*.login}", "repository.html_url", ""},
    {"github=push&deleted=true", WHO "deleted `{ref}`" IN, "", "repository.html_url", ""},
    {"github=push&ref=tag", WHO "pushed the tag `{ref}`" IN, COMMIT, ""},
    {"github=push&forced=true", WHO "force-pushed to `{ref}`" IN, COMMIT, ""},
    {"github=push&commits=0 1", WHO "pushed to `{ref}`" IN, COMMIT, ""},
    {"github=push", WHO "pushed {commits} commits to `{ref}`" IN, COMMIT, ""},
    {"github=pull_request&action=closed&pull_request.merged=true",
     "🟣 " WHO "merged a pull request" IN, ISSUE, ""},
    {"github=pull_request&action=synchronize", WHO "pushed to a pull request" IN, ISSUE, ""},
    {"github=pull_request&action=opened closed reopened", WHO "{_action} a pull request" IN, ISSUE,
     ""},
    {"github=issues&action=opened closed reopened", WHO "{_action} an issue" IN, ISSUE, ""},
    {"github&action=submitted", WHO "reviewed a pull request" IN ": {_review.state}", ISSUE,
     QUOTE "{review.body}"},
    {"github&action=created&comment.html_url", WHO "commented" IN, ISSUE, QUOTE "{comment.body}"},
    {"github=release", WHO "{_action} a release" IN, "{release.name|*.tag_name}", "*.html_url", ""},
    {"github=workflow_run&*.conclusion=success", "🟢 A run by " WHO "passed" IN, RUN, ""},
    {"github=workflow_run&*.conclusion=failure timed_out startup_failure",
     "🔴 A run by " WHO "failed" IN, RUN, ""},
    {"github=workflow_run", "A run by {sender.login}" IN ": {_*.conclusion|action}", RUN, ""},
    {"github",
     "{_github} by {sender.login}" IN
     ": {_*.conclusion|deployment_status.state|action|state|ref_type}",
     SUBJECT, ""},
    {"github", "{_github} by {sender.login}: {_action}", SUBJECT, ""},
    {"github", "{_github} by {sender.login}" IN, SUBJECT, ""},
    {"github", "{_github}: {_action}", SUBJECT, ""},
    /* Sentry's legacy webhook has no header. */
    {"url&event.event_id", "🔴 Sentry alert in {project_name}", "{event.title|message}", "url",
     QUOTE "{culprit}"},
    {"data.event.event_id", "🔴 Sentry alert: {data.triggered_rule}", "{data.event.title}",
     "data.event.web_url", QUOTE "{data.event.culprit}"},
    {"sentry=metric_alert", "Sentry metric alert: {_action}",
     "{data.description_title|data.*.title}", "data.web_url", QUOTE "{data.description_text}"},
    {"sentry", "Sentry {_sentry} {_action} by {actor.name}", "{data.*.title|data.project_slug}",
     "data.*.web_url|data.*.permalink", QUOTE "{data.*.culprit|data.comment}"},
    {"sentry", "Sentry {_sentry} {_action}", "{data.*.title}", "data.*.web_url", ""},
    {"sentry", "Sentry {_sentry}", "{data.*.title}", "data.*.web_url", ""}};

struct writer {
    struct slack_text text;
    const struct json *payload;
    struct foreign_event event;
};

/* Returns the value at a path such as "a.b" as text, valid until the next call. A list gives its
 * length. "*" is the first member that has the rest of the path. */
/* NOLINTNEXTLINE(misc-no-recursion): the table's paths end it */
static struct slice find(struct slack_text *text, const struct json *json, struct slice path)
{
    struct slice name = slice_cut(&path, '.'), key, value = {0};
    void *walk = NULL;
    if (name.len == 0) {
        int64_t number = (int64_t)json_count(json);
        if (json_type(json) != JSON_T_ARRAY && !json_to_i64(json, &number))
            return json_to_bool(json, false) ? slice_of("true") : json_slice(json);
        buf_reset(&text->value);
        buf_add_i64(&text->value, number);
        return buf_slice(&text->value);
    }
    for (const struct json *one; value.len == 0 && (one = json_member(json, &walk, &key)) != NULL;)
        if (slice_equal(name, key) || slice_is(name, "*")) value = find(text, one, path);
    return value;
}

/* "a|b" is a, or b if that is empty. "github" and "sentry" are the event's name. */
static struct slice value_at(struct writer *writer, struct slice paths)
{
    struct slice value = {0};
    if (slice_is(paths, "github")) return writer->event.github;
    if (slice_is(paths, "sentry")) return writer->event.sentry;
    while (paths.len > 0 && value.len == 0)
        value = find(&writer->text, writer->payload, slice_cut(&paths, '|'));
    return value;
}

static bool holds(struct writer *writer, struct slice conditions)
{
    while (conditions.len > 0) {
        struct slice wanted = slice_cut(&conditions, '&');
        struct slice value = value_at(writer, slice_cut(&wanted, '='));
        if (slice_starts(value, slice_of("refs/tags/"))) value = slice_of("tag");
        if (value.len == 0 || (wanted.len > 0 && !slice_has_word(wanted, value))) return false;
    }
    return true;
}

/* `w_count` is the number of letters "w" before the sign, as in "www.". */
static bool may_begin_markup(uint32_t point, uint32_t last, size_t w_count, struct slice rest)
{
    return ascii_is_one_of(point, "*~#") || (point == '_' && text_kind(last) != TEXT_LETTER) ||
           (point == '.' && w_count >= 3) || (point == ':' && !slice_starts(rest, slice_of(" ")));
}

/* Adds a stranger's words within one line. A joiner follows each sign that could begin a mark or
 * a link. No joiner stops a backtick, so that becomes an apostrophe. Code needs no joiners, and
 * people copy it. */
static void add_inert(struct slack_text *text, struct slice words, bool is_identifier)
{
    bool is_code = slack_text_last(text) == '`';
    LOCAL_BUF(shown, words.len);
    LOCAL_BUF(masked, words.len);
    secrets_add_without_own(&masked, unseen_without_hidden(&shown, words));
    words = buf_slice(&masked);
    for (size_t i = 0, w_count = 0; i < VALUE_MAX && words.len > 0; i++) {
        struct slice sign = slice_first(words, text_prefix(words, 1));
        uint32_t last = slack_text_last(text), point = text_next(&words);
        /* Names are compared without joiners. This invisible mark puts the "@" inside a word. */
        if (!is_code && (point == '@' || point == U'＠')) buf_add(text->out, slice_of("\u034f"));
        if (text_kind(point) == TEXT_BLANK || (point == '_' && is_identifier))
            slack_text_add_blank(text);
        else
            buf_add(text->out, point == '`' ? slice_of("'") : sign);
        if (is_code) continue;
        if (may_begin_markup(point, last, w_count, words))
            buf_add(text->out, slice_of(SLACK_JOINER));
        if (text_kind(point) == TEXT_LETTER)
            w_count = ascii_is_one_of(point, "wW") ? w_count + 1 : 0;
    }
    if (words.len > 0) buf_add(text->out, slice_of("…"));
}

/* Adds a text of the table. If a value is missing, it adds nothing and returns false. */
static bool fill(struct writer *writer, const char *pattern)
{
    struct buf *out = writer->text.out;
    size_t start = out->len;
    for (struct slice rest = slice_from(pattern);;) {
        buf_add(out, slice_cut(&rest, '{'));
        if (rest.len == 0) return true;
        bool is_identifier = slice_take(&rest, "_"), is_first_line = slice_take(&rest, "^");
        struct slice value = value_at(writer, slice_cut(&rest, '}'));
        if (text_blank(value)) break;
        if (!slice_take(&value, "refs/heads/")) (void)slice_take(&value, "refs/tags/");
        add_inert(&writer->text, is_first_line ? slice_cut(&value, '\n') : value, is_identifier);
    }
    buf_truncate(out, start);
    return false;
}

static bool add_row(struct writer *writer, const struct row *row)
{
    struct slack_text *text = &writer->text;
    if (!holds(writer, slice_from(row->conditions)) || !fill(writer, row->headline)) return false;
    slack_text_end_line(text);
    size_t title = text->out->len;
    if (fill(writer, row->title)) slack_text_style(text, title, SLACK_BOLD);
    struct slice link = value_at(writer, slice_from(row->link));
    LOCAL_BUF(masked, link.len);
    secrets_add_without_own(&masked, link);
    link = buf_slice(&masked);
    if (slice_starts(link, slice_of("https://")) || slice_starts(link, slice_of("http://")))
        slack_text_link(text, title, link);
    slack_text_end_line(text);
    if (fill(writer, row->quote)) slack_text_end_line(text);
    buf_truncate(text->out, text->out->len - 1);
    return true;
}

void foreign_add_json(struct buf *out, const struct json *payload, struct slice source)
{
    if (source.len > 0)
        secrets_add_text(out, source);
    else
        secrets_add_tree(out, payload);
}

static void cut(struct buf *out, struct slice note, size_t max)
{
    buf_truncate(out, text_prefix(buf_slice(out), max > note.len ? max - note.len : 0));
    buf_add(out, slice_first(note, max));
}

void foreign_excerpt(struct buf *out, struct slice text, size_t max)
{
    buf_add(out, slice_first(text, text_prefix(text, max)));
    cut(out, slice_of("\n```\n" FILE_NOTE), max);
}

bool foreign_add(struct buf *out, const struct json *payload, struct foreign_event event,
                 size_t max)
{
    struct writer writer = {.payload = payload, .event = event};
    size_t start = out->len;
    bool is_known = false;
    slack_text_init(&writer.text, out, NULL);
    for (size_t i = 0; i < sizeof rows / sizeof *rows && !is_known; i++)
        is_known = add_row(&writer, &rows[i]);
    if (!is_known) foreign_add_json(out, payload, slice_of(""));
    repair_controls(out, start); /* before the fence, because this can join backticks */
    if (!is_known) slack_text_fence(&writer.text, start);
    slack_text_close(&writer.text);
    if (text_prefix(buf_slice(out), max) == out->len) return false;
    /* Only code can be split: outside it, a stranger's "@all" could become a mention. */
    if (!is_known && max >= SPLIT_FENCED_MIN) return true;
    cut(out, slice_of("\n" CUT_NOTE), max);
    return false;
}
