#include "chat/files/media.h"

#include "base/ascii.h"

/* Bytes beyond the end count as 0, so no reader below needs its own check. */
static uint32_t number_at(struct slice bytes, size_t at, size_t len, bool is_big)
{
    uint32_t value = 0;
    if (at > bytes.len || len > bytes.len - at) return 0;
    for (size_t i = 0; i < len; i++)
        value = value << 8 | (uint8_t)bytes.at[at + (is_big ? i : len - 1 - i)];
    return value;
}

static uint32_t big(struct slice bytes, size_t at, size_t len)
{
    return number_at(bytes, at, len, true);
}

static uint32_t little(struct slice bytes, size_t at, size_t len)
{
    return number_at(bytes, at, len, false);
}

static bool has(struct slice bytes, size_t at, const char *text)
{
    return slice_starts(slice_skip(bytes, at), slice_from(text));
}

static void set_size(struct file_info *file, uint32_t width, uint32_t height, bool is_turned)
{
    if (width == 0 || height == 0) return;
    file->width = is_turned ? height : width;
    file->height = is_turned ? width : height;
}

/* ---- pictures ---- */

/* Orientations 5 to 8 turn a picture by a quarter. */
static bool exif_turns(struct slice tiff)
{
    enum { ENTRY = 12, ORIENTATION = 0x112 };
    bool is_big = has(tiff, 0, "MM");
    struct slice entries = slice_skip(tiff, number_at(tiff, 4, 4, is_big));
    size_t count = number_at(entries, 0, 2, is_big);
    for (size_t at = 2; count-- > 0 && at < entries.len; at += ENTRY) {
        uint32_t value = number_at(entries, at + 8, 2, is_big);
        if (number_at(entries, at, 2, is_big) == ORIENTATION) return value >= 5 && value <= 8;
    }
    return false;
}

static void read_jpeg(struct file_info *file, struct slice rest)
{
    struct slice exif = {NULL, 0};
    while (big(rest, 0, 1) == 0xff && big(rest, 1, 1) != 0xda) { /* up to the scan */
        uint32_t marker = big(rest, 1, 1);
        size_t len = marker == 0xff ? 1 : 2 + big(rest, 2, 2); /* ff is padding */
        struct slice segment = slice_skip(slice_first(rest, len), 4);
        if (marker == 0xe1 && has(segment, 0, "Exif") && exif.len == 0)
            exif = slice_skip(segment, 6);
        bool is_frame = marker >> 4 == 0xc && marker != 0xc4 && marker != 0xc8 && marker != 0xcc;
        if (is_frame) set_size(file, big(segment, 3, 2), big(segment, 1, 2), false);
        rest = slice_skip(rest, len);
    }
    set_size(file, file->width, file->height, exif_turns(exif));
}

static void read_png(struct file_info *file, struct slice chunks)
{
    struct slice rest = chunks;
    while (rest.len > 0 && !has(rest, 4, "IDAT") && !has(rest, 4, "eXIf"))
        rest = slice_skip(slice_skip(rest, big(rest, 0, 4)), 12);
    bool is_turned =
        has(rest, 4, "eXIf") && exif_turns(slice_first(slice_skip(rest, 8), big(rest, 0, 4)));
    set_size(file, big(chunks, 8, 4), big(chunks, 12, 4), is_turned);
}

/* Browsers ignore the orientation of a WebP. */
static void read_webp(struct file_info *file, struct slice chunk)
{
    enum { BITS_14 = 0x3fff };
    uint32_t packed = little(chunk, 9, 4);
    if (chunk.len < 18) return;
    if (has(chunk, 0, "VP8X"))
        set_size(file, little(chunk, 12, 3) + 1, little(chunk, 15, 3) + 1, false);
    else if (has(chunk, 0, "VP8L"))
        set_size(file, (packed & BITS_14) + 1, (packed >> 14 & BITS_14) + 1, false);
    else
        set_size(file, little(chunk, 14, 2) & BITS_14, little(chunk, 16, 2) & BITS_14, false);
}

/* ---- videos ---- */

/* HEIC, AVIF and audio files have the same boxes, but other brands. */
static bool is_mp4(struct slice bytes)
{
    static const char *const brands[] = {"iso",  "mp41", "mp42", "avc1",
                                         "dash", "M4V",  "MSNV", "XAVC"};
    for (size_t i = 0; i < sizeof brands / sizeof *brands; i++)
        if (has(bytes, 4, "ftyp") && has(bytes, 8, brands[i])) return true;
    return false;
}

/* Takes the first track that has a size. Its matrix begins with 0 if it is turned by a quarter. */
static void read_mp4(struct file_info *file, struct slice rest)
{
    while (file->width == 0 && big(rest, 0, 4) >= 8) {
        size_t matrix = big(rest, 8, 1) == 1 ? 60 : 48;
        if (has(rest, 4, "tkhd"))
            set_size(file, big(rest, matrix + 36, 2), big(rest, matrix + 40, 2),
                     big(rest, matrix, 4) == 0);
        rest = slice_skip(rest, has(rest, 4, "moov") || has(rest, 4, "trak") ? 8 : big(rest, 0, 4));
    }
}

/* The length of an EBML number, which its first byte tells. */
static size_t ebml_len(struct slice bytes)
{
    size_t len = 1;
    while (len < 8 && (big(bytes, 0, 1) << len & 0x100) == 0)
        len++;
    return len;
}

static void read_webm(struct file_info *file, struct slice rest)
{
    enum {
        HEAD = 0x1a45dfa3,
        SEGMENT = 0x18538067,
        TRACKS = 0x1654ae6b,
        TRACK = 0xae,
        VIDEO = 0xe0
    };
    enum { DOC_TYPE = 0x4282, WIDTH = 0xb0, HEIGHT = 0xba, ELEMENTS_MAX = 256 };
    uint32_t width = 0, height = 0;
    for (int i = 0; i < ELEMENTS_MAX && rest.len > 0 && (width == 0 || height == 0); i++) {
        uint32_t id = big(rest, 0, ebml_len(rest));
        rest = slice_skip(rest, ebml_len(rest));
        size_t len = ebml_len(rest), size = big(rest, 0, len);
        if (len <= 4) size &= ((size_t)1 << 7 * len) - 1;
        rest = slice_skip(rest, len);
        if (id == DOC_TYPE && has(rest, 0, "webm")) file->type = FILE_WEBM;
        if (id == WIDTH && size <= 4) width = big(rest, 0, size);
        if (id == HEIGHT && size <= 4) height = big(rest, 0, size);
        if (id != HEAD && id != SEGMENT && id != TRACKS && id != TRACK && id != VIDEO)
            rest = slice_skip(rest, size);
    }
    if (file->type == FILE_WEBM) set_size(file, width, height, false);
}

void media_describe(struct file_info *file, struct slice start)
{
    file->type = FILE_OTHER;
    file->width = file->height = 0;
    if (has(start, 0, "\xff\xd8\xff")) {
        file->type = FILE_JPEG;
        read_jpeg(file, slice_skip(start, 2));
    } else if (has(start, 0, "\x89PNG\r\n\x1a\n") && has(start, 12, "IHDR")) {
        file->type = FILE_PNG;
        read_png(file, slice_skip(start, 8));
    } else if (has(start, 0, "GIF87a") || has(start, 0, "GIF89a")) {
        file->type = FILE_GIF;
        set_size(file, little(start, 6, 2), little(start, 8, 2), false);
    } else if (has(start, 0, "RIFF") && has(start, 8, "WEBPVP8")) {
        file->type = FILE_WEBP;
        read_webp(file, slice_skip(start, 12));
    } else if (is_mp4(start) || has(start, 4, "ftypqt  ")) {
        file->type = is_mp4(start) ? FILE_MP4 : FILE_QUICKTIME;
        read_mp4(file, start);
    } else if (has(start, 0, "\x1a\x45\xdf\xa3")) {
        read_webm(file, start);
    }
}

/* ---- how browsers get a file ---- */

static const struct {
    const char *ending;
    struct media_view view;
} endings[] = {
    {".aac", {MEDIA_AUDIO, "audio/aac"}},     {".flac", {MEDIA_AUDIO, "audio/flac"}},
    {".m4a", {MEDIA_AUDIO, "audio/mp4"}},     {".mp3", {MEDIA_AUDIO, "audio/mpeg"}},
    {".oga", {MEDIA_AUDIO, "audio/ogg"}},     {".ogg", {MEDIA_AUDIO, "audio/ogg"}},
    {".opus", {MEDIA_AUDIO, "audio/ogg"}},    {".wav", {MEDIA_AUDIO, "audio/wav"}},
    {".weba", {MEDIA_AUDIO, "audio/webm"}},   {".m4v", {MEDIA_VIDEO, "video/mp4"}},
    {".mp4", {MEDIA_VIDEO, "video/mp4"}},     {".avif", {MEDIA_PICTURE, "image/avif"}},
    {".pdf", {MEDIA_PDF, "application/pdf"}},
};

struct media_view media_view_of(const struct file_info *file)
{
    struct media_view view = {MEDIA_DOWNLOAD, file_media_types[file->type]};
    if (file_is_picture(file)) view.kind = MEDIA_PICTURE;
    if (file_is_video(file)) view.kind = MEDIA_VIDEO;
    if (view.kind == MEDIA_PICTURE || file->width != 0) return view;
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        size_t len = strlen(endings[i].ending);
        if (file->name.len < len ||
            !ascii_is(slice_skip(file->name, file->name.len - len), endings[i].ending))
            continue;
        /* Voice recorders use the containers of videos. */
        if (view.kind == MEDIA_DOWNLOAD || endings[i].view.kind == MEDIA_AUDIO)
            return endings[i].view;
    }
    return view;
}
