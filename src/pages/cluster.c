/* The cluster page: a drawing of the nodes and their links, the last failover, a card for each
 * node, charts, and recent events. */
#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/sizes.h"
#include "pages/pages.h"
#include "pages/sidebar/sidebar.h"
#include "pages/visitor.h"
#include "pages/when.h"

enum {
    SCRATCH_MAX = 16 * 1024,
    TILES = 4,
    CURVE_WIDTH = 200,
    CURVE_HEIGHT = 40,
    RATE_FRESH_S = 3, /* an older rate is not shown as the present one */
    MAP_X = 190,      /* the centre of the drawing; cluster.heex has its size and that of a node */
    MAP_Y = 140,
    MAP_RADIUS_X = 132,
    MAP_RADIUS_Y = 108,
    MAP_FULL_SIZE = 5,    /* more nodes are drawn smaller */
    MAP_NAME_MAX = 13,    /* characters that fit */
    MAP_TERM_MAX = 99999, /* a longer one does not fit */
    LINKS_MAX = MEMBERS_MAX * (MEMBERS_MAX - 1) / 2,
    STEPS = 3,
    EVENT_OLD_MS = 12 * 3600 * 1000
};

/* ---- model ---- */

struct cluster_figure {
    struct slice label, value;
};

#define COUNT_FIGURE(field, json, label, unit, is_lasting) +1
enum { FIGURES_MAX = 3 MEMBER_FIGURES(COUNT_FIGURE) }; /* and vote, links, round trip */
#undef COUNT_FIGURE

struct cluster_node {
    struct slice name, address, role, classes, dot, heading, healing;
    struct cluster_figure *figures;
    size_t figures_count;
    int x, y; /* in the drawing */
    struct slice transform, shape, short_name, short_role, log;
};

struct cluster_link {
    int x1, y1, x2, y2;
    const char *classes;
};

struct cluster_step { /* of a failover */
    struct slice label, value;
    struct slice x, width; /* of its bar */
};

struct cluster_tile {
    struct slice label, value;
    struct slice path, top, description; /* `top` is the end of the vertical axis */
};

struct cluster_happening {
    struct html time;
    struct slice node, summary, steps;
};

struct cluster_shared {
    struct sidebar sidebar; /* first, for side_shared_of and side_shared_free */
    struct slice ui_title;
    struct html summary, made_at;
    struct locale locale;
    bool has_status;
    struct cluster_node *nodes; /* in sidebar.arena, as `events` is */
    struct cluster_happening *events;
    struct cluster_link links[LINKS_MAX];
    size_t nodes_count, events_count, links_count;
    struct cluster_happening failover; /* the last one that has steps */
    struct cluster_step steps[STEPS];
    size_t steps_count;
    struct slice stopped, axis_middle, axis_end;
    struct cluster_tile tiles[TILES];
    size_t tiles_count;
};

static void *cluster_shared_new(const struct shared_options *options)
{
    struct cluster_shared *shared = mem_new(sizeof *shared);
    shared->ui_title = options->ui_title;
    shared->locale = options->locale;
    shared->has_status = !options->is_status_apart;
    sidebar_init(&shared->sidebar, slice_of("/-/cluster"), slice_of(""), options->locale.language);
    return shared;
}

/* Returns a text that lives until the next overview. */
__attribute__((format(printf, 2, 3))) static struct slice text_of(struct cluster_shared *shared,
                                                                  const char *format, ...)
{
    char text[OVERVIEW_EVENT_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return arena_keep(&shared->sidebar.arena, slice_from(text));
}

/* Returns the end of an axis: the first of 1, 2, 4, 6, 8, 10, 20, ... that is at least `value`. */
static double axis_end(double value)
{
    double unit = pow(10, floor(log10(fmax(value, 1))));
    return value <= unit ? unit : 2 * unit * ceil(value / (2 * unit));
}

static void add_time(struct buf *out, const struct cluster_shared *shared, enum when_style style,
                     int64_t at_ms)
{
    when_add_html(out, style, at_ms, shared->sidebar.overview->made_at_ms,
                  (struct locale){shared->locale.zone, LANGUAGE_ENGLISH});
}

/* ---- the heading ---- */

/* The summary has times in UTC, for commands and mails. The page shows the reader's time. */
static void make_summary(struct cluster_shared *shared, struct buf *scratch)
{
    const struct overview *overview = shared->sidebar.overview;
    struct slice rest = slice_from(overview->summary);
    for (size_t i = 0; i < overview->nodes_count; i++) {
        int64_t at_ms = overview->nodes[i].left_out_at_ms;
        if (at_ms == 0) continue;
        LOCAL_BUF(utc, OVERVIEW_EVENT_MAX);
        clock_add_rfc3339(&utc, at_ms, false);
        size_t place = slice_search(rest, buf_slice(&utc));
        if (place >= rest.len) continue;
        buf_add_html(scratch, slice_first(rest, place));
        add_time(scratch, shared, WHEN_RECENT, at_ms);
        rest = slice_skip(rest, place + utc.len);
    }
    buf_add_html(scratch, rest);
    for (size_t i = 0; i < overview->nodes_count; i++) {
        if (!overview->nodes[i].is_stopped) continue;
        buf_add_char(scratch, ' ');
        buf_add_html(scratch, slice_from(overview->nodes[i].name));
        buf_add(scratch, slice_of(" was stopped on purpose."));
    }
    shared->summary.text = arena_move(&shared->sidebar.arena, scratch);
    add_time(scratch, shared, WHEN_SECONDS, overview->made_at_ms);
    shared->made_at.text = arena_move(&shared->sidebar.arena, scratch);
}

/* ---- nodes ---- */

/* Is it away as planned? */
static bool is_excused(const struct member_status *node)
{
    return node->is_stopped || node->is_joining;
}

/* Adds "catching up, 83 %". Never shows 100, because then the node has caught up. */
static void add_progress(const struct member_status *node, struct buf *scratch)
{
    uint64_t all = node->number + node->behind;
    buf_add(scratch, slice_of("catching up"));
    if (!node->known || all == 0) return;
    uint64_t percent = 100 * node->number / all;
    buf_printf(scratch, ", %" PRIu64 " %%", percent < 99 ? percent : 99);
}

static bool is_unreached(const struct member_status *node)
{
    return node->state != MEMBER_AWAY && node->unheard != 0;
}

/* A node that catches up is marked for that already. */
static bool is_fetching_files(const struct member_status *node)
{
    return node->is_refilling && node->state != MEMBER_AWAY && node->state != MEMBER_CATCHING_UP;
}

static const char *short_role_of(const struct overview *overview, const struct member_status *node)
{
    if (strcmp(node->name, overview->unreached_leader) == 0) return "leader";
    if (node->state == MEMBER_LEADER) return "leader";
    if (node->is_stopped) return "stopped";
    if (node->is_joining) return "joining";
    if (node->state == MEMBER_AWAY) return node->is_silent ? "out of reach" : "away";
    if (node->state == MEMBER_CATCHING_UP) return "catching up";
    /* raft makes a node a candidate even if nobody hears it, or all others have a leader. */
    bool is_alone = node->hears == 0 && overview->nodes_count > 1;
    bool has_none = node->is_self && overview->leader[0] == '\0';
    if (has_none && (is_alone || overview->unreached_leader[0] != '\0')) return "no leader";
    if (node->state == MEMBER_CANDIDATE) return "candidate";
    return node->is_voter ? "follower" : "stand-by";
}

static struct slice role_of(struct cluster_shared *shared, const struct member_status *node,
                            struct buf *scratch)
{
    const struct overview *overview = shared->sidebar.overview;
    if (node->state == MEMBER_CATCHING_UP)
        add_progress(node, scratch);
    else
        buf_add(scratch, slice_from(short_role_of(overview, node)));
    if (strcmp(node->name, overview->unreached_leader) == 0) {
        buf_add(scratch, slice_of(", out of reach"));
    } else if (node->is_stopped) {
        buf_add(scratch, slice_of(" on purpose "));
        when_add_duration(scratch, node->away_ms, LANGUAGE_ENGLISH);
        buf_add(scratch, slice_of(" ago"));
    } else if (node->state == MEMBER_AWAY) {
        buf_add(scratch, slice_of(" for "));
        when_add_duration(scratch, node->away_ms, LANGUAGE_ENGLISH);
    }
    if (node->is_disk_full)
        buf_add(scratch, slice_of(", disk full"));
    else if (is_unreached(node))
        buf_add(scratch, slice_of(", not every node reaches it"));
    if (is_fetching_files(node)) buf_add(scratch, slice_of(", fetching files"));
    if (node->is_self) buf_add(scratch, slice_of(", serves you"));
    return arena_move(&shared->sidebar.arena, scratch);
}

static struct slice dot_of(const struct member_status *node)
{
    if (node->state == MEMBER_AWAY) return slice_from(is_excused(node) ? "dot warn" : "dot down");
    bool is_troubled = node->state == MEMBER_CATCHING_UP || node->is_disk_full ||
                       node->is_map_low || node->is_disk_slow || node->has_rival ||
                       node->is_refilling || is_unreached(node) || is_healing(&node->healings);
    return is_troubled ? slice_of("dot warn") : slice_of("dot");
}

static void add_figure(struct cluster_shared *shared, struct cluster_node *card, const char *label,
                       struct buf *scratch)
{
    if (label[0] == '\0') return;
    if (scratch->len == 0) buf_add_char(scratch, '-');
    card->figures[card->figures_count++] = (struct cluster_figure){
        .label = slice_from(label), .value = arena_move(&shared->sidebar.arena, scratch)};
}

static void add_value(struct buf *out, uint64_t value, enum figure_unit unit)
{
    switch (unit) {
    case FIGURE_COUNT: when_add_number(out, value); return;
    case FIGURE_BYTES:
        if (value == 0)
            buf_add_char(out, '-');
        else
            sizes_add(out, value, LANGUAGE_ENGLISH);
        return;
    case FIGURE_DURATION: when_add_duration(out, value, LANGUAGE_ENGLISH); return;
    }
}

/* Says in words what the drawing shows as links. */
static void add_heard(struct buf *out, const struct overview *overview, uint32_t hears)
{
    if (hears == 0 && overview->nodes_count > 1) buf_add(out, slice_of("nobody"));
    for (size_t i = 0; i < overview->nodes_count; i++) {
        if ((hears >> i & 1) != 0)
            buf_printf(out, "%s%s", out->len == 0 ? "" : ", ", overview->nodes[i].name);
    }
}

static void add_healings(struct buf *out, const struct healings *healings)
{
    for (enum healing_cause cause = 0; cause < HEALING_CAUSES; cause++) {
        const struct healing *healing = &healings->of[cause];
        if (healing->step != HEALING_NONE)
            buf_printf(out, "It %s, and %s. %s\n", healing_causes[cause].words,
                       healing_steps[healing->step].words, healing->detail);
    }
}

static void make_node(struct cluster_shared *shared, struct cluster_node *card,
                      const struct member_status *node, struct buf *scratch)
{
    bool is_away = node->state == MEMBER_AWAY, known = node->known || node->is_self;
    *card = (struct cluster_node){
        .name = slice_from(node->name),
        .address = slice_from(node->address),
        .role = role_of(shared, node, scratch),
        .dot = dot_of(node),
        .classes = node->state == MEMBER_LEADER ? slice_of("card leader")
                   : is_excused(node)           ? slice_of("card excused")
                   : is_away                    ? slice_of("card down")
                                                : slice_of("card"),
        .figures = arena_take(&shared->sidebar.arena, FIGURES_MAX * sizeof *card->figures)};
    card->heading = text_of(shared, "n-%s", node->name);
    add_healings(scratch, &node->healings);
    card->healing = arena_move(&shared->sidebar.arena, scratch);
    if (!is_away) add_heard(scratch, shared->sidebar.overview, node->hears);
    add_figure(shared, card, "Hears", scratch);
    buf_add(scratch, slice_from(node->voted_for));
    add_figure(shared, card, "Voted for", scratch);
#define ADD_FIGURE(field, json, label, unit, is_lasting)                              \
    if (known && ((is_lasting) || !is_away)) add_value(scratch, node->field, (unit)); \
    add_figure(shared, card, (label), scratch);                                       \
    buf_reset(scratch);
    MEMBER_FIGURES(ADD_FIGURE)
#undef ADD_FIGURE
    bool has_rtt = !is_away && !node->is_self && !isnan(node->rtt_ms);
    if (has_rtt) buf_printf(scratch, "%.1f ms", node->rtt_ms);
    add_figure(shared, card, "Round trip", scratch);
}

/* ---- the drawing ---- */

/* Puts the nodes on an ellipse, clockwise from the top. */
static void place_node(struct cluster_shared *shared, size_t place)
{
    const struct overview *overview = shared->sidebar.overview;
    const struct member_status *node = &overview->nodes[place];
    struct cluster_node *card = &shared->nodes[place];
    double count = (double)overview->nodes_count, angle = 2 * M_PI * (double)place / count;
    double lowest = -cos(2 * M_PI * floor(count / 2) / count); /* an odd count ends higher */
    card->x = MAP_X + (int)lround(MAP_RADIUS_X * sin(angle));
    card->y = MAP_Y + (int)lround(MAP_RADIUS_Y * ((1 - lowest) / 2 - cos(angle)));
    card->transform = text_of(shared, "translate(%d %d) scale(%.2f)", card->x, card->y,
                              fmin(1, MAP_FULL_SIZE / count));
    card->shape = node->state == MEMBER_LEADER ? slice_of("leader")
                  : is_excused(node)           ? slice_of("excused")
                  : node->state == MEMBER_AWAY ? slice_of("down")
                  : is_fetching_files(node)    ? slice_of("fetching")
                                               : slice_of("");
    card->short_name = card->name;
    if (card->name.len > MAP_NAME_MAX) /* names tend to differ at their end */
        card->short_name = text_of(shared, "…%s", node->name + card->name.len - MAP_NAME_MAX + 1);
    const char *role = short_role_of(overview, node);
    card->short_role = slice_from(role);
    if (!node->known) return;
    if (node->term <= MAP_TERM_MAX)
        card->short_role = text_of(shared, "%s, term %" PRIu64, role, node->term);
    if (is_fetching_files(node)) card->short_role = slice_of("fetching files");
    card->log = text_of(shared, "log %" PRIu64 " / %" PRIu64, node->commit_index, node->last_index);
}

/* Only the ends that this node hears can report on a link. */
static const char *link_classes(const struct overview *overview, size_t a, size_t b)
{
    const struct member_status *one = &overview->nodes[a], *other = &overview->nodes[b];
    bool one_is_up = one->state != MEMBER_AWAY, other_is_up = other->state != MEMBER_AWAY;
    if ((!one_is_up && !other_is_up) || is_excused(one) || is_excused(other)) return "wire unknown";
    if ((one_is_up && (one->hears >> b & 1) == 0) || (other_is_up && (other->hears >> a & 1) == 0))
        return "wire broken";
    return one->state == MEMBER_LEADER || other->state == MEMBER_LEADER ? "wire leads" : "wire";
}

static void make_drawing(struct cluster_shared *shared)
{
    shared->links_count = 0;
    for (size_t a = 0; a < shared->nodes_count; a++) {
        place_node(shared, a);
        for (size_t b = 0; b < a; b++) {
            const struct cluster_node *one = &shared->nodes[a], *other = &shared->nodes[b];
            shared->links[shared->links_count++] = (struct cluster_link){
                one->x, one->y, other->x, other->y, link_classes(shared->sidebar.overview, a, b)};
        }
    }
}

/* ---- tiles ---- */

/* A second without a value leaves a gap, and a single value is a dot. */
static void add_path(struct buf *out, const float values[OVERVIEW_SPARK], double top)
{
    for (size_t i = 0; i < OVERVIEW_SPARK; i++) {
        if (isnan(values[i])) continue;
        bool is_first = i == 0 || isnan(values[i - 1]);
        buf_printf(out, "%c%.0f %.1f%s", is_first ? 'M' : 'L',
                   (double)(i * CURVE_WIDTH) / (OVERVIEW_SPARK - 1),
                   CURVE_HEIGHT * (1 - (double)values[i] / top), is_first ? "h0" : "");
    }
}

struct tile_form {
    const char *label, *unit;
    int decimals;
    size_t fresh_s; /* the newest value is shown in large if it is at most this old */
};

static void make_tile(struct cluster_shared *shared, struct tile_form form,
                      const float values[OVERVIEW_SPARK], struct buf *scratch)
{
    struct cluster_tile *tile = &shared->tiles[shared->tiles_count++];
    double highest = NAN, newest = NAN;
    for (size_t i = 0; i < OVERVIEW_SPARK; i++) {
        highest = fmax(highest, (double)values[i]);
        if (!isnan(values[i]) && OVERVIEW_SPARK - i <= form.fresh_s) newest = (double)values[i];
    }
    double top = axis_end(fmax(highest, 0));
    add_path(scratch, values, top);
    *tile = (struct cluster_tile){.label = slice_from(form.label),
                                  .value = slice_of("-"),
                                  .path = arena_move(&shared->sidebar.arena, scratch),
                                  .top = text_of(shared, "%.0f%s", top, form.unit),
                                  .description = slice_of("No values in the last minute")};
    if (!isnan(newest)) tile->value = text_of(shared, "%.*f%s", form.decimals, newest, form.unit);
    if (isnan(highest)) return;
    tile->description =
        text_of(shared, "Highest in the last minute: %.*f%s", form.decimals, highest, form.unit);
}

/* ---- events ---- */

/* Describes the known steps of a failover in the row. The newest failover also gets bars. */
static void make_steps(struct cluster_shared *shared, struct cluster_happening *row,
                       const struct failover *failover, struct buf *scratch)
{
    static const char *const labels[STEPS] = {"Noticed", "Elected", "First write"};
    const uint32_t ends[STEPS] = {failover->noticed_ms, failover->elected_ms, failover->written_ms};
    bool is_over = failover->written_ms != SPAN_UNKNOWN, is_newest = shared->steps_count == 0;
    if (failover->term == 0 || (failover->elected_ms == SPAN_UNKNOWN && !is_over)) return;
    double begin = 0, total = axis_end(is_over ? failover->written_ms : failover->elected_ms);
    for (size_t i = 0; i < STEPS; i++) {
        if (ends[i] == SPAN_UNKNOWN) continue;
        struct slice value = text_of(shared, "%" PRIu32 " ms", ends[i]);
        buf_printf(scratch, " %s after %" PRIu32 " ms.", labels[i], ends[i]);
        if (!is_newest) continue;
        shared->steps[shared->steps_count++] = (struct cluster_step){
            .label = slice_from(labels[i]),
            .value = value,
            .x = text_of(shared, "%.1f%%", 100 * begin / total),
            .width = text_of(shared, "%.1f%%", fmax(0.5, 100 * (ends[i] - begin) / total))};
        begin = ends[i];
    }
    row->steps = arena_move(&shared->sidebar.arena, scratch);
    if (!is_newest) return;
    shared->failover = *row;
    shared->axis_middle = text_of(shared, "%.10g", total / 2);
    shared->axis_end = text_of(shared, "%.0f ms", total);
    shared->stopped =
        is_over ? text_of(shared, "Writes stopped for %" PRIu32 " ms", failover->written_ms)
                : slice_of("No write yet");
}

static void make_event(struct cluster_shared *shared, struct cluster_happening *row,
                       const struct overview_event *event, struct buf *scratch)
{
    int64_t now = shared->sidebar.overview->made_at_ms;
    enum when_style style = now - event->at_ms > EVENT_OLD_MS ? WHEN_RECENT : WHEN_SECONDS;
    add_time(scratch, shared, style, event->at_ms);
    *row = (struct cluster_happening){
        .time.text = arena_move(&shared->sidebar.arena, scratch),
        .node = slice_from(event->node),
        .summary = slice_from(event->summary),
    };
    make_steps(shared, row, &event->failover, scratch);
}

static bool cluster_shared_lists(void *shared_at, struct lists *lists)
{
    struct cluster_shared *shared = shared_at;
    const struct overview *overview = lists->overview;
    sidebar_make(&shared->sidebar, lists, SIDEBAR_ROOMS_MAX);
    LOCAL_BUF(scratch, SCRATCH_MAX);
    make_summary(shared, &scratch);

    shared->nodes_count = overview->nodes_count;
    shared->nodes = arena_take(&shared->sidebar.arena, (MEMBERS_MAX + 1) * sizeof *shared->nodes);
    for (size_t i = 0; i < shared->nodes_count; i++)
        make_node(shared, &shared->nodes[i], &overview->nodes[i], &scratch);
    make_drawing(shared);

    static const struct tile_form rate = {"Messages per second", "", 1, RATE_FRESH_S},
                                  commit = {"Send to committed, p99", " ms", 1, OVERVIEW_SPARK},
                                  browsers = {"Browsers on this node", "", 0, OVERVIEW_SPARK},
                                  disk = {"Log write on this node, p99", " ms", 1, OVERVIEW_SPARK};
    shared->tiles_count = 0;
    make_tile(shared, rate, overview->messages_per_second, &scratch);
    make_tile(shared, commit, overview->commit_p99_ms, &scratch);
    make_tile(shared, browsers, overview->browsers, &scratch);
    make_tile(shared, disk, overview->fsync_p99_ms, &scratch);

    shared->steps_count = 0;
    shared->events_count = overview->events_count;
    shared->events =
        arena_take(&shared->sidebar.arena, (CLUSTER_EVENTS_MAX + 1) * sizeof *shared->events);
    for (size_t i = 0; i < shared->events_count; i++)
        make_event(shared, &shared->events[i], &overview->events[i], &scratch);
    return true;
}

/* ---- view ---- */

struct cluster_page {
    struct visitor_view v;
};

#include "cluster.heex.h"

static void cluster_view_render(struct render *r, const void *page, const void *at)
{
    const struct cluster_shared *shared = at;
    struct cluster_page view;
    visitor_fill(&view.v, page, &shared->sidebar, slice_of(""));
    cluster_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void cluster_title(struct buf *out, const struct live *live)
{
    visitor_add_count(out, live);
    buf_add(out, slice_of("Cluster"));
}

static const struct view cluster_view = {
    .name = "cluster",
    .template = &cluster_template,
    .page_size = sizeof(struct visitor),
    .mount = visitor_page_mount,
    .unmount = visitor_page_unmount,
    .render = cluster_view_render,
    .title = cluster_title,
};

const struct page cluster_page = {&cluster_view, cluster_shared_new, side_shared_free,
                                  cluster_shared_lists, .has_words = false};
