/* Both sides of requests to join (cluster/ask.h), through real sockets, during and after the
 * handshake. Byte 0:
 *
 *   'q' 'Q'   a request from somebody who knows the secret, to a node that is a cluster of its own.
 *             'Q' also corrects its length. The node gives one answer or closes the connection
 *   'a' 'A'   the answer to a node that asks to join. 'A' also corrects its length
 *   's'       the same in place of the answerer's proof that it knows the secret
 *
 * What a person sees of the answer later must be a line of text.
 */
#include <signal.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/little_endian.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "call.h"
#include "cluster/members/node_join.h"
#include "cluster/node_state.h"
#include "folder.h"

enum {
    HELLO_SIZE = 384,
    NONCE_SIZE = 32,
    PROOF_SIZE = 32,
    CHALLENGE_SIZE = 64,
    MAP_BYTES = 64 << 20
};

static const char secret[] = "a secret of thirty-two bytes...";

struct member { /* a node and its parts */
    struct data_dir dir;
    struct event_store *store;
    struct chat chat;
    struct node *node;
};

static struct {
    uv_loop_t loop;
    struct member lone, joining;
    struct read_markers *markers; /* of both nodes */
    int listener;
    char address[32]; /* of the listener */
    uint64_t now_ms;
    bool is_open;
} world;

/* ---- what the nodes tell ---- */

static void on_event(void *owner, const struct event *event, struct shared *bytes)
{
    (void)owner;
    (void)event;
    (void)bytes;
    abort(); /* nothing can be committed here */
}

static void on_entry(void *owner, uint64_t index)
{
    (void)owner;
    (void)index;
}

static void on_change(void *owner)
{
    (void)owner;
}

static void on_cluster_event(void *owner, const struct cluster_event *event)
{
    (void)owner;
    (void)event;
}

static void check_line(struct slice line)
{
    FUZZ_HOLDS(text_valid(line) && !text_has_controls(line));
}

/* Called for an answer from a cluster with another name, and for a request from a member of a newer
 * list than the lone node has. In the program it does not return. */
static void on_fatal(void *owner, int exit_code, const char *error_message)
{
    FUZZ_HOLDS(exit_code == (owner == &world.joining ? 2 : 3));
    check_line(slice_from(error_message));
}

/* ---- the nodes ---- */

static void start_member(struct member *member, const char *name, const char *join)
{
    static const struct chat_limits limits = {.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX};
    struct errmsg errmsg = {""};
    char path[FOLDER_PATH_MAX], history[FOLDER_PATH_MAX + 16];
    folder_path(path, name);
    snprintf(history, sizeof history, "%s/history", path);
    chat_init(&member->chat, &limits);
    FUZZ_HOLDS(data_dir_open(&member->dir, path, name, &errmsg) == 0);
    FUZZ_HOLDS(
        event_store_open(&member->store,
                         &(struct event_store_options){.dir = history, .map_bytes = MAP_BYTES},
                         &errmsg) == 0);
    int rv = node_start(&member->node,
                        &(struct node_options){.loop = &world.loop,
                                               .handler = {.owner = member,
                                                           .on_event = on_event,
                                                           .on_entry = on_entry,
                                                           .on_change = on_change,
                                                           .on_cluster_event = on_cluster_event,
                                                           .on_fatal = on_fatal},
                                               .chat = &member->chat,
                                               .dir = &member->dir,
                                               .store = member->store,
                                               .markers = world.markers,
                                               .keep_log = 8192,
                                               .name = name,
                                               .cluster_name = "fuzz",
                                               .listen = "127.0.0.1:0",
                                               .advertise = "127.0.0.1:0",
                                               .http_url = "http://127.0.0.1:1",
                                               .version = "0.1.0",
                                               .join = join,
                                               .secret = slice_of(secret),
                                               .heartbeat_ms = 40,
                                               .election_timeout_ms = 400},
                        &errmsg);
    if (rv != 0) fprintf(stderr, "%s\n", errmsg.text);
    FUZZ_HOLDS(rv == 0);
}

static void open_world(void)
{
    static const struct log_options quiet = {.level = LOG_ERROR};
    static char join[64];
    struct sockaddr_in here = {.sin_family = AF_INET,
                               .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof here;
    (void)signal(SIGPIPE, SIG_IGN);
    log_open(&quiet);
    uv_loop_init(&world.loop);
    world.markers = markers_new();
    world.listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    FUZZ_HOLDS(bind(world.listener, (struct sockaddr *)&here, size) == 0);
    FUZZ_HOLDS(listen(world.listener, 8) == 0);
    FUZZ_HOLDS(getsockname(world.listener, (struct sockaddr *)&here, &size) == 0);
    snprintf(join, sizeof join, "n1=127.0.0.1:%d", ntohs(here.sin_port));
    start_member(&world.lone, "lone", NULL);
    start_member(&world.joining, "joining", join);
    /* The node asks only on request, and is never admitted. */
    uv_timer_stop(&world.joining.node->tick);
    world.now_ms = clock_ms();
    while (!world.lone.node->raft_is_open ||
           world.lone.node->raft.configuration_committed_index == 0)
        uv_run(&world.loop, UV_RUN_ONCE);
    world.is_open = true;
}

/* ---- our end of a socket ---- */

static void say(int fd, struct slice bytes)
{
    call_say(&world.loop, fd, bytes);
}

static size_t hear(int fd, void *out, size_t wanted)
{
    return call_hear(&world.loop, fd, out, wanted);
}

static void prove(uint8_t out[PROOF_SIZE], const char *side, const void *hello,
                  struct slice challenge)
{
    struct slice parts[] = {slice_from(side), slice_make(hello, HELLO_SIZE), challenge};
    crypto_hmac(out, slice_of(secret), parts, 3);
}

/* `side` is "kcl" for what the client sends, and "ksv" for what the server sends. */
static struct cipher *cipher_of(const char *side, const void *hello, const void *challenge)
{
    uint8_t key[PROOF_SIZE];
    prove(key, side, hello, slice_make(challenge, CHALLENGE_SIZE));
    return cipher_new(key);
}

/* Frees the cipher. */
static void say_encrypted(int fd, struct cipher *cipher, struct slice bytes)
{
    size_t size = cipher_size(bytes.len);
    char *records = mem_new(size + 1);
    cipher_encrypt(cipher, records, &bytes, 1);
    say(fd, slice_make(records, size));
    mem_free(records);
    cipher_free(cipher);
}

/* Writes the correct length before the message. */
static struct slice with_length(struct buf *frame, struct slice bytes)
{
    char length[4];
    little_store(length, bytes.len, sizeof length);
    buf_init(frame, bytes.len + sizeof length);
    buf_add(frame, slice_make(length, sizeof length));
    buf_add(frame, bytes);
    return buf_slice(frame);
}

/* ---- asking ---- */

static int call_lone(uint8_t hello[HELLO_SIZE], uint8_t challenge[CHALLENGE_SIZE])
{
    uint8_t proof[PROOF_SIZE];
    int fd = call_port(transport_port(world.lone.node->transport));
    hello[8] = LINK_ASK;
    hello[9] = 1;
    memcpy(hello + 80, "n2=127.0.0.1:1", 14);
    say(fd, slice_make(hello, HELLO_SIZE));
    FUZZ_HOLDS(hear(fd, challenge, CHALLENGE_SIZE) == CHALLENGE_SIZE);
    prove(proof, "cl2", hello, slice_make(challenge, CHALLENGE_SIZE));
    say(fd, slice_make(proof, sizeof proof));
    return fd;
}

static void ask(struct slice bytes)
{
    static char back[2 * MEMBERSHIP_BYTES_MAX];
    uint8_t hello[HELLO_SIZE] = "LVTEAC01", challenge[CHALLENGE_SIZE];
    struct membership_response response;
    int fd = call_lone(hello, challenge);
    say_encrypted(fd, cipher_of("kcl", hello, challenge), bytes);
    shutdown(fd, SHUT_WR);
    size_t got = hear(fd, back, sizeof back);
    close(fd);
    if (got == 0) return;
    struct buf records, plain;
    struct cipher *cipher = cipher_of("ksv", hello, challenge);
    buf_init(&records, sizeof back);
    buf_init(&plain, sizeof back);
    buf_append(&records, back, got);
    FUZZ_HOLDS(cipher_decrypt(cipher, &records, &plain) == 0 && records.len == 0);
    FUZZ_HOLDS(plain.len > 4 && little_load(plain.at, 4) == plain.len - 4);
    FUZZ_HOLDS(membership_response_decode(&response, slice_skip(buf_slice(&plain), 4)) == 0);
    cipher_free(cipher);
    buf_close(&records);
    buf_close(&plain);
    FUZZ_HOLDS(response.verdict != MEMBERSHIP_FOREIGN || response.members_count == 0);
    check_line(slice_from(response.error_message));
}

/* ---- being asked ---- */

/* Accepts the connection of the joining node and reads its hello. */
static int take_call(uint8_t hello[HELLO_SIZE])
{
    int fd = -1;
    node_asking_tick(world.joining.node, world.now_ms += ASK_EVERY_MS);
    while (fd < 0) {
        fd = accept4(world.listener, NULL, NULL, SOCK_CLOEXEC);
        FUZZ_HOLDS(fd >= 0 || errno == EAGAIN);
        if (fd < 0) uv_run(&world.loop, UV_RUN_ONCE);
    }
    FUZZ_HOLDS(hear(fd, hello, HELLO_SIZE) == HELLO_SIZE);
    return fd;
}

/* Ends our half of the connection and reads until the other side ends too. */
static size_t leave(int fd)
{
    char rest[256];
    shutdown(fd, SHUT_WR);
    size_t got = hear(fd, rest, sizeof rest);
    close(fd);
    return got;
}

static void give_answer(struct slice bytes)
{
    uint8_t hello[HELLO_SIZE], challenge[CHALLENGE_SIZE] = {0}, proof[PROOF_SIZE];
    uint8_t question[4 + CIPHER_BYTES_MAX + CIPHER_TAG_SIZE]; /* one record */
    int fd = take_call(hello);
    prove(challenge + NONCE_SIZE, "sv2", hello, slice_make(challenge, NONCE_SIZE));
    say(fd, slice_make(challenge, sizeof challenge));
    FUZZ_HOLDS(hear(fd, proof, sizeof proof) == sizeof proof);
    FUZZ_HOLDS(hear(fd, question, 4) == 4);
    size_t len = little_load(question, 4);
    FUZZ_HOLDS(len <= CIPHER_BYTES_MAX);
    FUZZ_HOLDS(hear(fd, question + 4, len + CIPHER_TAG_SIZE) == len + CIPHER_TAG_SIZE);
    say_encrypted(fd, cipher_of("ksv", hello, challenge), bytes);
    leave(fd);
}

static void look_at_joining(void)
{
    struct node *node = world.joining.node;
    check_line(slice_from(node->answer.note));
    FUZZ_HOLDS(node->members.told_count <= MEMBERS_MAX);
    for (size_t i = 0; i < node->members.told_count; i++)
        check_line(slice_from(node->members.told[i].self));
    FUZZ_HOLDS(node->phase == NODE_JOINING);
    node->members.told_count = 0; /* else it would ask there next */
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf frame;
    if (size < 1) return 0;
    if (!world.is_open) open_world();
    struct slice rest = slice_make(data + 1, size - 1);
    struct slice whole = with_length(&frame, rest);
    uint8_t hello[HELLO_SIZE];
    switch (data[0]) {
    case 'q': ask(rest); break;
    case 'Q': ask(whole); break;
    case 'a': give_answer(rest); break;
    case 'A': give_answer(whole); break;
    case 's':
        if (rest.len > CHALLENGE_SIZE) break;
        int fd = take_call(hello);
        say(fd, rest);
        FUZZ_HOLDS(leave(fd) == 0); /* the node sends no proof without getting one */
        break;
    default: break;
    }
    look_at_joining();
    buf_close(&frame);
    return 0;
}
