/* Two browsers of the demo chat. Each line of the input is one event:
 *
 *   <frame    Ann sends it         >frame   Bob sends it
 *   s text    a message arrives    p names  people change
 *   h         holds opens back, or releases them
 *   w         holds other answers back, or releases them
 *   n         no leader, or one again
 *   l, c      lists change; Ann's view crashes
 *   x         Ann loses her connection and returns
 *
 * In a frame, %S is the sender's session token. The frames sent to a browser must always be JSON
 * that fits into its page.
 */
#include "base/text.h"
#include "demo.h"
#include "fuzz.h"

enum { LINES_MAX = 64, FRAME_MAX = 256 * 1024 };

static enum live_find (*find)(const struct channel *channel, struct slice path,
                              struct live_target *target, struct buf *to);

/* The demo has only a few rooms. */
static enum live_find find_one(const struct channel *channel, struct slice path,
                               struct live_target *target, struct buf *to)
{
    enum live_find found = find(channel, path, target, to);
    const struct page_route *address = target->route;
    struct slice room = slice_make(address->room, address->room_len);
    bool is_known = room.len == 0 || slice_is(room, "lobby") || slice_is(room, "tea");
    return found == LIVE_FOUND && !is_known ? LIVE_NOWHERE : found;
}

static struct slice person(char name)
{
    return name == 'A' ? slice_of("ann") : slice_of("bob");
}

static void send_frame(struct demo *demo, char name, struct slice line)
{
    struct buf frame;
    buf_init(&frame, FRAME_MAX);
    while (line.len > 0) {
        if (slice_starts(line, slice_of("%S"))) {
            demo_session(demo, &frame, person(name));
            line = slice_skip(line, 2);
        } else {
            buf_add_char(&frame, line.at[0]);
            line = slice_skip(line, 1);
        }
    }
    if (demo_receive(demo, name, buf_slice(&frame)) != 0) demo_open(demo, name, person(name));
    buf_close(&frame);
}

static void play(struct demo *demo, struct slice line)
{
    struct slice rest = slice_skip(line, 1);
    switch (line.len == 0 ? '\0' : line.at[0]) {
    case '<': send_frame(demo, 'A', rest); break;
    case '>': send_frame(demo, 'B', rest); break;
    case 's':
        if (text_valid(rest) && !text_has_controls(rest))
            demo_say(demo, slice_of("lobby"), slice_of("eve"), rest);
        break;
    case 'p': demo_people(demo, slice_of("lobby"), slice_of("ann bob")); break;
    case 'h': demo->holds_opens = !demo->holds_opens; break;
    case 'w': demo->is_slow = !demo->is_slow; break;
    case 'n': demo->has_no_leader = !demo->has_no_leader; break;
    case 'l': demo_lists(demo); break;
    case 'c': live_crash(demo_browser(demo, 'A')->socket.channel.live); break;
    case 'x': demo_open(demo, 'A', person('A')); break;
    default: break;
    }
    demo_turn(demo);
}

static void check(struct demo *demo)
{
    for (struct slice rest = buf_slice(&demo->out); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        if (line.len < 2 || line.at[1] != '?') continue;
        fprintf(stderr, "%.*s\n", (int)demo->out.len, demo->out.at);
        abort();
    }
    buf_reset(&demo->out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct demo demo;
    demo_init(&demo);
    find = demo.fake.app.find;
    demo.fake.app.find = find_one;
    demo_open(&demo, 'A', person('A'));
    demo_open(&demo, 'B', person('B'));
    struct slice rest = slice_make(data, size);
    for (unsigned lines = 0; rest.len > 0 && lines < LINES_MAX; lines++) {
        play(&demo, slice_cut(&rest, '\n'));
        check(&demo);
    }
    demo_close(&demo);
    return 0;
}
