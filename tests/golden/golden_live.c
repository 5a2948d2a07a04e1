/* Plays a transcript. It sends the browsers' frames to the demo chat, and compares the output with
 * the transcript.
 *
 *     # a comment
 *     A open ann           opens browser A, with the csrf id of the person ann
 *     A shut               its connection is lost
 *     A< [...]             it sends a frame
 *     A> [...]             it gets a frame
 *     A! 1002              its connection must be closed with this code
 *     A? ...               a frame did not fit into its tree, for this reason
 *     A shows              its page, according to its tree; = lines follow
 *     dead /lobby ann      the page that a GET returns; = lines follow
 *     hold, release        hold opens back, and release them
 *     slow, fast           hold other answers back, and release them
 *     refuse stale         refuses the opens that wait
 *     leader no, leader yes
 *     say lobby bob text   a message from another node
 *     people lobby ann bob, away lobby 2, lists, crash A
 *
 * In a frame, %session:ann% is Ann's session token, and %broken:ann% the same with a changed
 * letter.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "demo.h"

enum { TRANSCRIPT_MAX = 4 * 1024 * 1024, WORDS_MAX = 4 };

static struct demo demo;

static void add_token(struct buf *out, struct slice macro)
{
    struct slice who = macro;
    struct slice kind = slice_cut(&who, ':');
    size_t start = out->len;
    demo_session(&demo, out, who);
    if (!slice_is(kind, "broken")) return;
    char *letter = out->at + start + (out->len - start) / 2;
    *letter = *letter == 'A' ? 'B' : 'A';
}

static void expand(struct buf *out, struct slice text)
{
    while (text.len > 0) {
        size_t percent = slice_find(text, '%');
        buf_add(out, slice_first(text, percent));
        text = slice_skip(text, percent);
        bool is_macro =
            slice_starts(text, slice_of("%session:")) || slice_starts(text, slice_of("%broken:"));
        if (is_macro) {
            text = slice_skip(text, 1);
            add_token(out, slice_cut(&text, '%'));
        } else {
            buf_add(out, slice_first(text, 1));
            text = slice_skip(text, 1);
        }
    }
}

static void receive(char name, struct slice text)
{
    struct buf frame;
    buf_init(&frame, TRANSCRIPT_MAX);
    expand(&frame, text);
    int code = demo_receive(&demo, name, buf_slice(&frame));
    if (code != 0) buf_printf(&demo.out, "%c! %d\n", name, code);
    buf_close(&frame);
}

static void add_html(struct slice html, const char *title, size_t title_len)
{
    buf_printf(&demo.out, "= %.*s\n", (int)title_len, title);
    while (html.len > 0) {
        struct slice line = slice_cut(&html, '\n');
        buf_printf(&demo.out, "= %.*s\n", (int)line.len, line.at);
    }
}

static void show(char name)
{
    const struct demo_browser *browser = demo_browser(&demo, name);
    struct buf html;
    buf_init(&html, TRANSCRIPT_MAX);
    const char *problem = client_tree_html(&browser->tree, &html);
    if (problem != NULL) buf_printf(&demo.out, "%c? %s\n", name, problem);
    add_html(buf_slice(&html), browser->tree.title, strlen(browser->tree.title));
    buf_close(&html);
}

static void dead(struct slice path, struct slice who)
{
    struct buf html, title;
    buf_init(&html, TRANSCRIPT_MAX);
    buf_init(&title, HTTP_LINE_MAX);
    demo_dead(&demo, path, who, &html, &title);
    add_html(buf_slice(&html), title.at, title.len);
    buf_close(&html);
    buf_close(&title);
}

static void browser_line(char name, struct slice rest)
{
    struct slice word = slice_cut(&rest, ' ');
    if (slice_is(word, "open")) demo_open(&demo, name, rest);
    if (slice_is(word, "shut")) demo_shut(&demo, name);
    if (slice_is(word, "shows")) show(name);
}

static void host_line(struct slice rest)
{
    struct slice word = slice_cut(&rest, ' ');
    struct slice all = rest;
    struct slice first = slice_cut(&rest, ' ');
    uint64_t number = 0;
    if (slice_is(word, "hold")) demo.holds_opens = true;
    if (slice_is(word, "release")) demo.holds_opens = false;
    if (slice_is(word, "slow")) demo.is_slow = true;
    if (slice_is(word, "fast")) demo.is_slow = false;
    if (slice_is(word, "refuse")) {
        char *reason = mem_string(all.at, all.len);
        demo_refuse(&demo, reason);
        mem_free(reason);
    }
    if (slice_is(word, "leader")) demo.has_no_leader = slice_is(all, "no");
    if (slice_is(word, "lists")) demo_lists(&demo);
    if (slice_is(word, "people")) demo_people(&demo, first, rest);
    if (slice_is(word, "away") && slice_to_u64(rest, &number))
        demo_away(&demo, first, (unsigned)number);
    if (slice_is(word, "crash")) live_crash(demo_browser(&demo, all.at[0])->socket.channel.live);
    if (slice_is(word, "dead")) dead(first, rest);
    if (slice_is(word, "say")) {
        struct slice sender = slice_cut(&rest, ' ');
        demo_say(&demo, first, sender, rest);
    }
    demo_turn(&demo);
}

/* Plays a line, and appends it and the results to `played`. Skips the old results. */
static void play_line(struct buf *played, struct slice line)
{
    bool of_browser = line.len >= 2 && line.at[0] >= 'A' && line.at[0] <= 'Z' &&
                      strchr(" <>!?", line.at[1]) != NULL;
    if (line.len > 0 && line.at[0] == '=') return;
    if (of_browser && strchr(">!?", line.at[1]) != NULL) return;
    buf_add(played, line);
    buf_add_char(played, '\n');
    buf_reset(&demo.out);
    if (of_browser && line.at[1] == '<')
        receive(line.at[0], slice_trim(slice_skip(line, 2)));
    else if (of_browser)
        browser_line(line.at[0], slice_skip(line, 2));
    else if (line.len > 0 && line.at[0] != '#')
        host_line(line);
    buf_add(played, buf_slice(&demo.out));
}

static bool read_file(struct buf *out, const char *path)
{
    FILE *file = fopen(path, "rb");
    if (file == NULL) return false;
    char *at = buf_extend(out, TRANSCRIPT_MAX);
    buf_truncate(out, fread(at, 1, TRANSCRIPT_MAX, file));
    return fclose(file) == 0;
}

static int compare(const char *path, struct slice kept, struct slice played)
{
    unsigned number = 1;
    while (kept.len > 0 || played.len > 0) {
        struct slice expected = slice_cut(&kept, '\n');
        struct slice came = slice_cut(&played, '\n');
        if (!slice_equal(expected, came)) {
            fprintf(stderr, "%s:%u:\n  expected %.*s\n  came     %.*s\n", path, number,
                    (int)expected.len, expected.at, (int)came.len, came.at);
            return 1;
        }
        number++;
    }
    return 0;
}

int main(int argc, char **argv)
{
    struct buf kept, played;
    assert(argc == 2);
    buf_init(&kept, TRANSCRIPT_MAX);
    buf_init(&played, TRANSCRIPT_MAX);
    if (!read_file(&kept, argv[1])) {
        perror(argv[1]);
        return 1;
    }
    demo_init(&demo);
    for (struct slice rest = buf_slice(&kept); rest.len > 0;)
        play_line(&played, slice_cut(&rest, '\n'));
    demo_close(&demo);

    int status = compare(argv[1], buf_slice(&kept), buf_slice(&played));
    const char *mode = getenv("LIVETEA_GOLDEN");
    if (status != 0 && mode != NULL && strcmp(mode, "write") == 0) {
        FILE *file = fopen(argv[1], "wb");
        if (file != NULL) fwrite(played.at, 1, played.len, file);
        status = file == NULL || fclose(file) != 0;
    }
    buf_close(&kept);
    buf_close(&played);
    return status;
}
