#include "pages/message/attachments.h"

#include "base/limits.h"
#include "base/sizes.h"
#include "base/text.h"
#include "chat/files/media.h"
#include "pages/message/excerpt.h"
#include "pages/message/markup.h"

enum {
    SHOWN_BYTES_MAX = 2 * 1024 * 1024, /* a larger picture is loaded only after a click */
    SHOWN_PIXELS_MAX = 25 * 1000 * 1000,
    NAME_HTML_MAX = 320, /* a name that is longer when escaped loses its middle */
    BRIEF_PICTURES_MAX = 4,
    NAME_END = 24, /* bytes that remain at each end of such a name */
    URL_HTML_MAX = 4 * ROOM_CODE_POINTS_MAX + 56,
    TAGS_MAX = 340 /* of one file, without its name and URLs */
};

static_assert(2 * 6 * NAME_END + 3 <= NAME_HTML_MAX, "a shortened name fits: &quot; is longest");
static_assert(FILES_MAX * (3 * URL_HTML_MAX + NAME_HTML_MAX + TAGS_MAX) + 128 <= LINE_FILES_MAX,
              "a video, which has three URLs, is longest");

struct box { /* in CSS pixels */
    uint32_t width, height;
};

static const struct box ALONE = {420, 300}, IN_ROW = {300, 160}, IN_LIST = {120, 64};
static const uint32_t SIDE_MIN = 48; /* so that a finger can hit it */

enum shape { PICTURE, VIDEO, AUDIO, CARD, SHAPES }; /* in the order in which they are shown */

struct attachment {
    struct file_info file;
    struct file_info still; /* what the page loads: the preview, or else the file itself */
    unsigned place, still_place;
    enum shape shape;
    uint8_t language; /* of its size */
};

/* ---- what to show ---- */

static bool is_light(const struct file_info *file)
{
    uint64_t pixels = (uint64_t)file->width * file->height;
    return file_is_picture(file) && file->size <= SHOWN_BYTES_MAX && pixels > 0 &&
           pixels <= SHOWN_PIXELS_MAX;
}

static size_t read_list(struct attachment all[FILES_MAX], struct slice list, uint8_t language)
{
    struct file_info file;
    size_t count = 0;
    for (unsigned place = 0; file_list_next(&list, &file); place++) {
        if (!file.is_preview && count < FILES_MAX) {
            all[count++] = (struct attachment){file, file, place, place, CARD, language};
        } else if (file.is_preview && count > 0 && is_light(&file)) {
            all[count - 1].still = file;
            all[count - 1].still_place = place;
        }
    }
    for (size_t i = 0; i < count; i++) {
        enum media_kind kind = media_view_of(&all[i].file).kind;
        if (kind == MEDIA_VIDEO) all[i].shape = VIDEO;
        if (kind == MEDIA_AUDIO) all[i].shape = AUDIO;
        if (kind == MEDIA_PICTURE && is_light(&all[i].still)) all[i].shape = PICTURE;
    }
    return count;
}

/* Shrinks a picture into the box. Without a size, as for most videos, it is 16:9. */
static struct box fit(const struct file_info *file, struct box box)
{
    uint64_t width = file->width, height = file->height;
    if (width == 0 || height == 0) return (struct box){box.width, box.width * 9 / 16};
    if (height > box.height) {
        width = (width * box.height + height / 2) / height;
        height = box.height;
    }
    if (width > box.width) {
        height = (height * box.width + width / 2) / width;
        width = box.width;
    }
    return (struct box){width < SIDE_MIN ? SIDE_MIN : (uint32_t)width,
                        height < SIDE_MIN ? SIDE_MIN : (uint32_t)height};
}

/* ---- parts ---- */

/* The same URL as event_add_files_path makes. Browsers escape letters outside ASCII themselves,
 * which here would triple their bytes in up to thirty URLs. */
static void add_url(struct buf *out, const char *attribute, const struct event *message,
                    unsigned place, const char *query)
{
    buf_printf(out, " %s=\"/api/rooms/", attribute);
    for (size_t i = 0; i < message->room.len; i++) {
        struct slice byte = slice_make(message->room.at + i, 1);
        if (text_is_ascii(byte))
            text_escape_url(out, byte);
        else
            buf_add(out, byte);
    }
    markup_add(out, "/files/");
    buf_add_u64(out, message->number);
    buf_printf(out, "/%u%s\"", place, query);
}

static void add_name(struct buf *out, struct slice name)
{
    size_t start = out->len;
    buf_add_html(out, name);
    size_t len = out->len - start;
    for (size_t i = 0; i < name.len; i++)
        len += name.at[i] == '\\'; /* JSON doubles it */
    if (len <= NAME_HTML_MAX) return;
    buf_truncate(out, start);
    buf_add_html(out, text_beginning(name, NAME_END));
    markup_add(out, "…");
    size_t end = name.len - NAME_END;
    while (end < name.len && (name.at[end] & 0xC0) == 0x80) /* inside a character */
        end++;
    buf_add_html(out, slice_skip(name, end));
}

/* ---- shapes ---- */

/* A PDF, or a picture that is too large for the room, opens in a tab of its own. */
static void add_card(struct buf *out, const struct event *message, const struct attachment *one)
{
    enum media_kind kind = media_view_of(&one->file).kind;
    bool opens = kind == MEDIA_PICTURE || kind == MEDIA_PDF;
    const char *icon = kind == MEDIA_PDF ? "i-file-text" : "i-image";
    markup_add(out, opens ? "<a class=file target=_blank" : "<a class=file target=_blank download");
    add_url(out, "href", message, one->place, opens ? "" : "?download=1");
    buf_printf(out, "><span class=\"icon %s\" aria-hidden=true></span><bdi>",
               opens ? icon : "i-download");
    add_name(out, one->file.name);
    markup_add(out, "</bdi> <small>");
    sizes_add(out, one->file.size, one->language);
    markup_add(out, "</small></a>");
}

/* data-size is for the card that assets/connection/file_urls.js shows if the picture fails to
 * load. */
static void add_picture(struct buf *out, const struct event *message, const struct attachment *one,
                        struct box box)
{
    enum { BADGED_SIDE_MIN = 128 }; /* pixels; a narrower GIF has its badge beside it */
    bool is_paused = one->file.type == FILE_GIF && one->still.is_preview;
    /* The room shows only the top of a long screenshot. */
    bool is_long = one->still.height > 3 * one->still.width && one->still.height > box.height;
    struct file_info shown = one->still;
    if (is_long) shown.height = shown.width * 3 / 2;
    box = fit(&shown, box);
    bool is_tiny = is_paused && (box.width < BADGED_SIDE_MIN || box.height < BADGED_SIDE_MIN / 2);
    if (is_paused || is_long)
        buf_printf(out, "<a class=\"shot%s%s%s\"", is_paused ? " gif" : "", is_tiny ? " tiny" : "",
                   is_long ? " long" : "");
    else
        markup_add(out, "<a class=shot");
    add_url(out, "href", message, one->place, "");
    markup_add(out, " target=_blank data-size=\"");
    sizes_add(out, one->file.size, one->language);
    buf_printf(out, "\"><img loading=lazy width=%u height=%u", box.width, box.height);
    add_url(out, "src", message, one->still_place, "");
    markup_add(out, " alt=\"");
    add_name(out, one->file.name);
    markup_add(out, "\"></a>");
}

static void add_video(struct buf *out, const struct event *message, const struct attachment *one)
{
    struct box box = fit(&one->still, ALONE);
    box.width = box.width < 240 ? 240 : box.width; /* for the controls */
    buf_printf(out, "<figure><video controls playsinline preload=%s width=%u height=%u",
               one->still.is_preview ? "none" : "metadata", box.width, box.height);
    add_url(out, "src", message, one->place, "");
    if (one->still.is_preview) add_url(out, "poster", message, one->still_place, "");
    markup_add(out, "></video><figcaption>");
    add_card(out, message, one);
    markup_add(out, "</figcaption></figure>");
}

static void add_audio(struct buf *out, const struct event *message, const struct attachment *one)
{
    markup_add(out, "<figure><audio controls preload=metadata");
    add_url(out, "src", message, one->place, "");
    markup_add(out, "></audio><figcaption>");
    add_card(out, message, one);
    markup_add(out, "</figcaption></figure>");
}

static void add_one(struct buf *out, const struct event *message, const struct attachment *one,
                    bool is_in_row)
{
    if (one->shape == PICTURE) add_picture(out, message, one, is_in_row ? IN_ROW : ALONE);
    if (one->shape == VIDEO) add_video(out, message, one);
    if (one->shape == AUDIO) add_audio(out, message, one);
    if (one->shape == CARD) add_card(out, message, one);
}

size_t attachments_add(struct buf *out, const struct event *message, bool is_in_room,
                       uint8_t language)
{
    struct attachment all[FILES_MAX];
    size_t count = read_list(all, message->files, language), pictures = 0, start = out->len;
    if (count == 0) return 0;
    for (size_t i = 0; i < count; i++)
        pictures += all[i].shape == PICTURE;
    /* Files never change. So patches leave them alone, and a video plays on after a reaction. */
    buf_printf(out, "<div class=\"files%s\" phx-update=ignore id=files-%c",
               pictures > 1 ? " many" : "", is_in_room ? 'm' : 't');
    buf_add_u64(out, message->number);
    buf_add_char(out, '>');
    for (enum shape shape = PICTURE; shape < SHAPES; shape++)
        for (const struct attachment *one = all; one < all + count; one++)
            if (one->shape == shape) add_one(out, message, one, pictures > 1);
    markup_add(out, "</div>");
    size_t len = out->len - start;
    for (size_t i = start; i < out->len; i++)
        len += out->at[i] == '"' || out->at[i] == '\\';
    return len;
}

void attachments_add_brief(struct buf *out, const struct event *message,
                           const struct search *search)
{
    struct attachment all[FILES_MAX];
    size_t count = read_list(all, message->files, LANGUAGE_ENGLISH), pictures = 0;
    if (count == 0) return;
    markup_add(out, "<span class=\"files brief\">");
    for (size_t i = 0; i < count && pictures < BRIEF_PICTURES_MAX; i++) {
        if (!is_light(&all[i].still)) continue;
        struct box box = fit(&all[i].still, IN_LIST);
        buf_printf(out, "<img alt loading=lazy width=%u height=%u", box.width, box.height);
        add_url(out, "src", message, all[i].still_place, "");
        buf_add_char(out, '>');
        pictures++;
    }
    markup_add(
        out, "<small><span class=\"icon i-paperclip\" aria-hidden=true></span><span class=names>");
    excerpt_add_names(out, message->files, search);
    markup_add(out, "</span></small></span>");
}
