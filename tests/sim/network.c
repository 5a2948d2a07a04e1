#include "network.h"

#include <assert.h>
#include <string.h>

#include "base/mem.h"
#include "sockets.h"

enum {
    TIMEOUT_MS = 5000, /* TCP_USER_TIMEOUT, as cluster/net/transport.c sets it */
    RESEND_MS = 200,
    SOCKETS_OLD = 64 /* new ones until old ones are freed */
};

struct piece { /* of a stream, on its way */
    struct process_event event;
    struct socket *to;
    struct piece *next;
    int end; /* not 0: the last one */
    size_t len;
    char bytes[];
};

/* ---- computers ---- */

static struct network *simulated; /* one at a time */

void network_init(struct network *network, struct schedule *schedule)
{
    *network = (struct network){.schedule = schedule, .lookup_ms = 10};
    simulated = network;
}

void network_add(struct network *network, struct process *process)
{
    assert(network->count < COMPUTERS_MAX);
    network->processes[network->count++] = process;
}

uint32_t network_address(const struct network *network, unsigned computer)
{
    return SUBNET + (network->moves[computer] << 8) + computer + 1;
}

struct network *network_simulated(void)
{
    return simulated;
}

unsigned network_place(const struct network *network, const struct process *process)
{
    unsigned i = 0;
    while (network->processes[i] != process)
        i++;
    return i;
}

static void free_socket(struct socket *socket)
{
    while (socket->held != NULL) {
        struct piece *piece = socket->held;
        socket->held = piece->next;
        mem_free(piece);
    }
    while (socket->writes != NULL) {
        struct outgoing *outgoing = socket->writes;
        socket->writes = outgoing->next;
        mem_free(outgoing);
    }
    mem_free(socket->in);
    mem_free(socket);
}

static bool is_needed(const struct socket *socket)
{
    return socket->is_open || socket->events > 0 || socket->tcp != NULL;
}

static void free_old_sockets(struct network *network)
{
    struct socket **place = &network->sockets;
    while (*place != NULL) {
        struct socket *socket = *place, *peer = socket->peer;
        if (is_needed(socket) || (peer != NULL && is_needed(peer))) {
            place = &socket->next;
            continue;
        }
        if (peer != NULL) peer->peer = NULL;
        *place = socket->next;
        free_socket(socket);
    }
}

struct socket *socket_new(struct network *network, unsigned computer)
{
    if (++network->sockets_made % SOCKETS_OLD == 0) free_old_sockets(network);
    struct socket *socket = outside_new(sizeof *socket);
    socket->network = network;
    socket->computer = computer;
    socket->life = network->processes[computer]->life;
    socket->is_open = true;
    socket->held_last = &socket->held;
    socket->writes_last = &socket->writes;
    socket->next = network->sockets;
    network->sockets = socket;
    return socket;
}

void network_close(struct network *network)
{
    while (network->sockets != NULL) {
        struct socket *socket = network->sockets;
        network->sockets = socket->next;
        free_socket(socket);
    }
}

struct line *socket_line(const struct socket *to)
{
    return &to->network->lines[to->other][to->computer];
}

uint64_t network_latency(struct schedule *schedule, const struct line *line)
{
    uint64_t latency_ms = line->latency_ms + draw(schedule, line->jitter_ms + 1);
    for (uint64_t wait_ms = RESEND_MS; draw_chance(schedule, line->loss_percent); wait_ms *= 2)
        latency_ms += wait_ms;
    return latency_ms;
}

/* ---- pieces on their way ---- */

static void hold(struct socket *socket, struct piece *piece)
{
    piece->next = NULL;
    *socket->held_last = piece;
    socket->held_last = &piece->next;
}

static void on_arrived(struct process_event *event, bool is_dropped)
{
    struct piece *piece = (struct piece *)event;
    struct socket *socket = piece->to;
    socket->events--;
    if (is_dropped || !socket->is_open || socket->end != 0) {
        mem_free(piece);
        return;
    }
    if (socket->held != NULL || socket_line(socket)->is_cut) {
        hold(socket, piece);
        return;
    }
    if (socket->in_len + piece->len > socket->in_size) {
        socket->in_size = 2 * (socket->in_len + piece->len);
        socket->in = outside_grow(socket->in, socket->in_size);
    }
    if (piece->len > 0) memcpy(socket->in + socket->in_len, piece->bytes, piece->len);
    socket->in_len += piece->len;
    socket->end = piece->end;
    if (piece->end != 0 && piece->end != UV_EOF) socket->broken = piece->end;
    mem_free(piece);
    socket_read(socket);
}

void socket_send(struct socket *to, const char *bytes, size_t len, int end)
{
    struct schedule *schedule = to->network->schedule;
    struct piece *piece = outside_new(sizeof *piece + len);
    uint64_t at_ms = process_time(schedule) + network_latency(schedule, socket_line(to));
    if (at_ms < to->last_ms) at_ms = to->last_ms;
    to->last_ms = at_ms;
    if (at_ms - schedule->now_ms > TIMEOUT_MS) { /* lost too often */
        socket_break(to, UV_ETIMEDOUT, TIMEOUT_MS);
        if (to->peer != NULL) socket_break(to->peer, UV_ETIMEDOUT, TIMEOUT_MS);
    }
    piece->event.on_due = on_arrived;
    piece->to = to;
    to->events++;
    piece->end = end;
    piece->len = len;
    if (len > 0) memcpy(piece->bytes, bytes, len);
    process_later(to->network->processes[to->computer], at_ms - schedule->now_ms, &piece->event);
}

static void release_held(struct socket *socket)
{
    struct piece *piece = socket->held;
    struct schedule *schedule = socket->network->schedule;
    uint64_t in_ms = draw(schedule, RESEND_MS); /* until the other side tries again */
    socket->held = NULL;
    socket->held_last = &socket->held;
    if (schedule->now_ms + in_ms > socket->last_ms) socket->last_ms = schedule->now_ms + in_ms;
    while (piece != NULL) {
        struct piece *next = piece->next;
        socket->events++;
        process_later(socket->network->processes[socket->computer], in_ms, &piece->event);
        piece = next;
    }
}

/* ---- ends ---- */

struct break_event {
    struct process_event event;
    struct socket *socket;
    int error;
};

static void on_broken(struct process_event *event, bool is_dropped)
{
    struct break_event *broken = (struct break_event *)event;
    struct socket *socket = broken->socket;
    int error = broken->error;
    mem_free(broken);
    socket->events--;
    if (is_dropped || !socket->is_open || socket->broken != 0) return;
    socket->broken = error;
    socket->in_len = 0;
    if (socket->end == 0) socket->end = error;
    socket_drain(socket);
    if (socket->is_open) socket_read(socket);
}

/* The connection ends for this side, whatever is on its way. */
void socket_break(struct socket *socket, int error, uint64_t in_ms)
{
    if (!socket->is_open || socket->is_listening) return;
    struct break_event *event = outside_new(sizeof *event);
    event->event.on_due = on_broken;
    event->socket = socket;
    event->error = error;
    socket->events++;
    process_later(socket->network->processes[socket->computer], in_ms, &event->event);
}

struct timeout {
    struct event_due event;
    struct network *network;
    unsigned from, to;
    uint64_t cuts;
};

static void break_all(struct network *network, unsigned a, unsigned b, int error)
{
    for (struct socket *socket = network->sockets; socket != NULL; socket = socket->next) {
        bool is_between = (socket->computer == a && socket->other == b) ||
                          (socket->computer == b && socket->other == a);
        if (is_between && socket->is_connected) socket_break(socket, error, 0);
    }
}

void network_break(struct network *network, unsigned a, unsigned b)
{
    break_all(network, a, b, UV_ECONNRESET);
}

static void on_timeout(struct event_due *event, bool is_over)
{
    struct timeout *timeout = (struct timeout *)event;
    struct network *network = timeout->network;
    unsigned from = timeout->from, to = timeout->to;
    const struct line *line = &network->lines[from][to];
    bool is_cut = line->is_cut && line->cuts == timeout->cuts;
    mem_free(timeout);
    if (!is_over && is_cut) break_all(network, from, to, UV_ETIMEDOUT);
}

void network_cut(struct network *network, unsigned from, unsigned to, bool is_cut)
{
    struct line *line = &network->lines[from][to];
    if (line->is_cut == is_cut) return;
    line->is_cut = is_cut;
    if (is_cut) {
        struct timeout *timeout = outside_new(sizeof *timeout);
        *timeout = (struct timeout){.event.on_due = on_timeout,
                                    .network = network,
                                    .from = from,
                                    .to = to,
                                    .cuts = ++line->cuts};
        schedule_add(network->schedule, TIMEOUT_MS, &timeout->event);
        return;
    }
    for (struct socket *socket = network->sockets; socket != NULL; socket = socket->next)
        if (socket->other == from && socket->computer == to) release_held(socket);
}

void network_process_ended(struct network *network, const struct process *process,
                           bool is_power_loss)
{
    unsigned computer = network_place(network, process);
    for (struct socket *socket = network->sockets; socket != NULL; socket = socket->next) {
        if (!socket->is_open || socket->computer != computer) continue;
        socket->is_open = false;
        socket->tcp = NULL;
        if (socket->peer == NULL || !socket->peer->is_open) continue;
        if (is_power_loss)
            socket_break(socket->peer, UV_ETIMEDOUT, TIMEOUT_MS);
        else
            socket_send(socket->peer, NULL, 0, UV_ECONNRESET);
    }
}
