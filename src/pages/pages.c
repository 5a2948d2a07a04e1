#include "pages/pages.h"

#include <stdio.h>

#include "base/ascii.h"
#include "base/crypto.h"
#include "base/text.h"
#include "base/version.h"
#include "pages/message/markup.h"
#include "pages/sidebar/sidebar.h"

/* ---- the frame ---- */

static void add_asset(struct buf *out, const struct frame *frame, const char *name)
{
    if (frame->add_asset != NULL)
        frame->add_asset(out, name);
    else
        buf_printf(out, "/assets/%s", name);
}

static void add_script(struct buf *out, const struct frame *frame, const char *name)
{
    markup_add(out, "<script defer src=\"");
    add_asset(out, frame, name);
    markup_add(out, "\"></script>\n");
}

static void add_meta(struct buf *out, const char *name, struct slice content)
{
    buf_printf(out, "<meta name=\"%s\" content=\"", name);
    buf_add_html(out, content);
    markup_add(out, "\">\n");
}

static void add_stylesheet(struct buf *out, const struct frame *frame, const char *name)
{
    markup_add(out, "<link rel=\"stylesheet\" href=\"");
    add_asset(out, frame, name);
    markup_add(out, "\">\n");
}

/* The translations for scripts and styles, which have only their English texts. The build keeps
 * quotes, backslashes and tags out of translations. */
static void add_words(struct buf *out, const struct frame *frame)
{
    uint8_t language = frame->language;
    char name[sizeof "words-.js" + LANGUAGE_TAG_MAX];
    snprintf(name, sizeof name, "words-%s.js", languages[language].tag);
    if (frame->is_about_accounts || frame->session.len > 0) add_script(out, frame, name);
    if (frame->nonce == NULL) return;
    buf_printf(out,
               "<style nonce=\"%s\">:root{--text-new:\"%s\";--text-drop:\"%s\";"
               "--text-wish:\" %s\";--text-old:\"%s\"}</style>\n",
               frame->nonce, tr(language, "New"),
               tr(language, "Drop files to add them to your message"),
               tr(language, "Your last click waits for the connection."),
               tr(language, "This browser is too old for the live chat, which needs iOS or Safari "
                            "16.4, Chrome 120 or Firefox 121. You can still write. Reload to see "
                            "new messages."));
}

static void add_head(struct buf *out, const struct frame *frame, struct spans *spans)
{
    size_t from = out->len;
    buf_printf(out, "<!DOCTYPE html>\n<html lang=\"%s\">\n", languages[frame->language].tag);
    markup_add(out, "<head>\n<meta charset=\"utf-8\">\n"
                    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1, "
                    "viewport-fit=cover, interactive-widget=resizes-content\">\n"
                    "<meta name=\"color-scheme\" content=\"light dark\">\n"
                    "<meta name=\"theme-color\" media=\"(prefers-color-scheme: light)\" "
                    "content=\"#f5f2ea\">\n"
                    "<meta name=\"theme-color\" content=\"#1d1b17\">\n");
    if (frame->content_spans != NULL) add_meta(out, "join-encoding", slice_of("gzip"));
    spans_add(spans, from, out->len);
    if (frame->csrf.len > 0) add_meta(out, "csrf-token", frame->csrf);
    if (frame->cluster.len > 0) add_meta(out, "cluster", frame->cluster);
    if (frame->session.len > 0) {
        add_meta(out, "release", slice_of(LIVETEA_RELEASE));
        add_meta(out, "nodes", frame->nodes);
    }
    if (frame->is_behind_proxy && frame->nodes.len > 0)
        add_meta(out, "machine-names", slice_of("true"));
    if (frame->language != LANGUAGE_ENGLISH) add_words(out, frame);
    markup_add(out, "<title data-suffix=\" - ");
    buf_add_html(out, frame->ui_title);
    markup_add(out, "\">");
    buf_add_html(out, frame->title);
    markup_add(out, " - ");
    buf_add_html(out, frame->ui_title);
    from = out->len;
    markup_add(out, "</title>\n<link rel=\"icon\" href=\"");
    add_asset(out, frame, "favicon.svg");
    markup_add(out, "\" type=\"image/svg+xml\">\n<link rel=\"apple-touch-icon\" href=\"");
    add_asset(out, frame, "apple-180.png");
    /* By default browsers request a manifest without the password or cookie of a proxy. */
    markup_add(out, "\">\n<link rel=\"manifest\" href=\"/assets/manifest.json\" "
                    "crossorigin=\"use-credentials\">\n<link rel=\"stylesheet\" href=\"");
    add_asset(out, frame, "livetea.css");
    markup_add(out, "\">\n");
    if (frame->language != LANGUAGE_ENGLISH) add_stylesheet(out, frame, "translated.css");
    if (frame->is_about_accounts) {
        add_stylesheet(out, frame, "account.css");
        add_script(out, frame, "account.js");
    }
    if (frame->session.len > 0) {
        add_script(out, frame, "phoenix.min.js");
        add_script(out, frame, "phoenix_live_view.min.js");
        add_script(out, frame, "app.js");
    }
    markup_add(out, "<script src=\""); /* it must run before the page is drawn */
    add_asset(out, frame, "first_keys.js");
    markup_add(out, "\"></script>\n</head>\n");
    spans_add(spans, from, out->len);
}

void pages_frame(struct buf *out, const struct frame *frame, struct spans *spans)
{
    add_head(out, frame, spans);
    markup_add(out, "<body>\n<div id=\"lt\"");
    if (frame->session.len > 0) {
        markup_add(out, " data-phx-main data-phx-session=\"");
        buf_add_html(out, frame->session);
        markup_add(out, "\" data-phx-static=\"\"");
    }
    markup_add(out, ">");
    for (size_t i = 0; frame->content_spans != NULL && i < frame->content_spans->count; i++) {
        struct span span = frame->content_spans->at[i];
        spans_add(spans, out->len + span.from, out->len + span.to);
    }
    buf_add(out, frame->content);
    markup_add(out, "</div>\n</body>\n</html>\n");
}

void pages_style_nonce(char out[PAGES_NONCE], const struct session *session)
{
    enum { NONCE_BYTES = 16 };
    uint8_t digest[SHA256_SIZE];
    struct slice parts[] = {
        SLICE("style nonce"),
        slice_make(session->id, sizeof session->id),
        slice_make(&session->issued_s, sizeof session->issued_s),
    };
    crypto_sha256(digest, parts, sizeof parts / sizeof parts[0]);
    LOCAL_BUF(text, 2 * PAGES_NONCE);
    crypto_add_base64url(&text, digest, NONCE_BYTES);
    memcpy(out, text.at, PAGES_NONCE - 1);
    out[PAGES_NONCE - 1] = '\0';
}

/* Returns the "host:port" of a node's URL. Empty unless the URL is safe in a header: it must not
 * contain blanks, quotes, commas or semicolons. */
static struct slice address_of(struct slice url)
{
    bool is_http = slice_take(&url, "https://") || slice_take(&url, "http://");
    return is_http && ascii_is_word(url, ".:/-_[]") ? url : slice_of("");
}

/* Can a Content-Security-Policy contain this "host:port"? Its grammar does not allow IPv6 addresses
 * or '_'. */
static bool is_host_source(struct slice address)
{
    struct slice host = slice_first(address, slice_find(address, ':'));
    char before = '.';
    for (size_t i = 0; i < host.len; i++) {
        char c = host.at[i];
        if (c == '_' || c == '[' || (c == '.' && before == '.')) return false;
        before = c;
    }
    return before != '.';
}

/* If the policy cannot contain a node's address, it allows the scheme for all hosts. */
static void add_nodes(struct buf *out, struct slice nodes)
{
    while (nodes.len > 0) {
        struct slice url = slice_cut(&nodes, ' '), address = address_of(url);
        if (address.len == 0) continue;
        markup_add(out, slice_starts(url, slice_of("https://")) ? " https:" : " http:");
        if (!is_host_source(address)) continue;
        markup_add(out, "//");
        buf_add(out, address);
    }
}

/* Allows `path` at each node whose address the policy can contain, and nothing at the others. */
static void add_exact_nodes(struct buf *out, struct slice nodes, const char *path)
{
    while (nodes.len > 0) {
        struct slice url = slice_cut(&nodes, ' ');
        if (!is_host_source(address_of(url))) continue;
        buf_add_char(out, ' ');
        buf_add(out, url);
        markup_add(out, path);
    }
}

void pages_csp(struct buf *out, struct slice nodes, const char *nonce, bool forms_leave)
{
    /* A page that has moved to another node loads rarely used scripts there
     * (assets/connection/rare.js). */
    markup_add(out, "default-src 'none'; script-src 'self'");
    add_exact_nodes(out, nodes, "/assets/");
    markup_add(out, "; style-src 'self'");
    if (nonce != NULL) buf_printf(out, " 'nonce-%s'", nonce);
    /* A page whose own node has died gets and sends files at another one. */
    markup_add(out, "; img-src 'self' data: blob:");
    add_nodes(out, nodes);
    markup_add(out, "; media-src 'self' blob:");
    add_nodes(out, nodes);
    /* It also moves to nodes that join later, and those may have any address. */
    markup_add(out, "; connect-src 'self'");
    if (nodes.len > 0) markup_add(out, " ws: wss: http: https:");
    markup_add(out, "; manifest-src 'self'; font-src 'none'; base-uri 'none'; form-action 'self'");
    add_exact_nodes(out, nodes, ""); /* it also posts its forms there */
    if (forms_leave) markup_add(out, " https: http:");
    markup_add(out, "; frame-ancestors 'none'");
}

/* ---- pages that are not live ---- */

static void begin_notice(struct buf *out, const char *heading)
{
    markup_add(out, "<div class=\"app on-home\"><main class=\"main\"><div class=\"page\">"
                    "<div class=\"narrow notice\"><h1>");
    markup_add(out, heading);
    markup_add(out, "</h1><p>");
}

static void end_notice(struct buf *out, uint8_t language)
{
    buf_printf(out, "</p><p><a class=\"btn\" href=\"/\">%s</a></p></div></div></main></div>",
               tr(language, "All rooms"));
}

void pages_not_found(struct buf *out, struct slice path, uint8_t language)
{
    enum { SHOWN_BYTES = 200 };
    struct slice shown = slice_first(path, SHOWN_BYTES);
    begin_notice(out, tr(language, "Nothing here"));
    buf_printf(out, "%s ",
               tr(language, "There is no page at this address, and a room cannot have this name."));
    if (shown.len > 0 && text_valid(shown)) {
        markup_add(out, "<code>");
        buf_add_html(out, shown);
        markup_add(out, "</code>");
    }
    end_notice(out, language);
}

void pages_no_access(struct buf *out, struct slice html, uint8_t language)
{
    begin_notice(out, tr(language, "No access"));
    buf_add(out, html);
    end_notice(out, language);
}

void pages_not_imported(struct buf *out, uint8_t language)
{
    begin_notice(out, tr(language, "Nothing here"));
    markup_add(out,
               tr(language,
                  "This message or channel was not imported from Slack, was deleted, or is in a "
                  "private room that you are not in."));
    end_notice(out, language);
}

void pages_reused_number(struct buf *out, struct slice link, uint8_t language)
{
    begin_notice(out, tr(language, "This link may be out of date"));
    markup_add(out, tr(language, "An import from Slack has given the messages new numbers. If the "
                                 "link is older than that import, it no longer leads to its "
                                 "message. Use the search to find it."));
    buf_printf(out, "</p><p><a href=\"%.*s\">%s</a>", (int)link.len, link.at,
               tr(language, "Open the message that has this number now"));
    end_notice(out, language);
}

void pages_no_room(struct buf *out, struct slice room, uint8_t language)
{
    begin_notice(out, tr(language, "No such room"));
    if (room_is_private(room)) {
        markup_add(out, tr(language, chat_rejection_message(CHAT_NO_ROOM)));
    } else {
        buf_printf(out, "%s <a href=\"/-/rooms?q=",
                   tr(language, "There is no room with this name, or you are not in it."));
        text_escape_url(out, room);
        buf_printf(out, "\">%s</a>", tr(language, "Browse rooms"));
    }
    end_notice(out, language);
}

void pages_no_message(struct buf *out, struct slice room, uint64_t number, uint8_t language)
{
    begin_notice(out, tr(language, "No such message"));
    /* Translators: %s is the number that identifies a message. */
    words_html(out, tr(language, "There is no message %s in this room."), WORD_NUMBER(number));
    markup_add(out, " <a href=\"");
    side_add_path(out, room);
    markup_add(out, "\">");
    /* Translators: a link to a room. */
    const char *label = room_is_private(room) ? N_("Open the room") : N_("Open #%s");
    words_html(out, tr(language, label), WORD_TEXT(room));
    markup_add(out, "</a>");
    end_notice(out, language);
}

void pages_unavailable(struct buf *out, struct slice error_message, const struct overview *overview,
                       struct slice path, uint8_t language)
{
    begin_notice(out, tr(language, "One moment"));
    buf_add_html(out, error_message);
    if (overview != NULL) side_add_elsewhere(out, overview, path, language);
    end_notice(out, language);
}
