/* The cluster page: a card for each node, curves, and recent events. */
#include <inttypes.h>
#include <math.h>

#include "base/mem.h"
#include "pages/pages.h"
#include "pages/sidebar.h"
#include "pages/visitor.h"
#include "pages/when.h"

enum {
    SCRATCH_MAX = 16 * 1024,
    TILES = 4,
    CURVE_WIDTH = 200,
    CURVE_HEIGHT = 40,
    CURVE_TOP = 4, /* space above the highest value */
    EVENT_OLD_MS = 12 * 3600 * 1000
};

/* ---- model ---- */

struct cluster_figure {
    struct slice label, value;
};

#define COUNT_FIGURE(field, json, label, unit, is_lasting) +1
enum { FIGURES_MAX = 1 MEMBER_FIGURES(COUNT_FIGURE) }; /* and the round trip */
#undef COUNT_FIGURE

struct cluster_node {
    struct slice name, address, role, classes, dot, heading;
    struct cluster_figure *figures;
    size_t figures_count;
};

struct cluster_tile {
    struct slice label, value;
    struct html curve; /* content of the svg element */
};

struct cluster_happening {
    struct slice time, node, summary;
};

struct cluster_shared {
    struct sidebar sidebar;
    struct slice ui_title, summary;
    struct zone zone;
    bool has_status;
    struct cluster_node *nodes; /* in sidebar.arena, as `events` is */
    struct cluster_happening *events;
    size_t nodes_count, events_count;
    struct cluster_tile tiles[TILES];
    size_t tiles_count;
};

struct cluster_model {
    struct visitor visitor;
};

static void *cluster_shared_new(const struct shared_options *options)
{
    struct cluster_shared *shared = mem_new(sizeof *shared);
    shared->ui_title = options->ui_title;
    shared->zone = options->zone;
    shared->has_status = !options->is_status_apart;
    sidebar_init(&shared->sidebar, slice_of("/cluster"), slice_of(""));
    return shared;
}

static void cluster_shared_free(void *shared_at)
{
    struct cluster_shared *shared = shared_at;
    if (shared == NULL) return;
    sidebar_close(&shared->sidebar);
    mem_free(shared);
}

/* ---- nodes ---- */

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

static struct slice role_of(struct cluster_shared *shared, const struct member_status *node,
                            struct buf *scratch)
{
    switch (node->state) {
    case MEMBER_LEADER: buf_add(scratch, slice_of("leader")); break;
    case MEMBER_CATCHING_UP: add_progress(node, scratch); break;
    case MEMBER_AWAY:
        buf_add(scratch, slice_of("away for "));
        when_add_duration(scratch, node->away_ms);
        break;
    case MEMBER_FOLLOWER:
    case MEMBER_CANDIDATE:
    default: buf_add(scratch, node->is_voter ? slice_of("follower") : slice_of("stand-by")); break;
    }
    if (node->is_disk_full)
        buf_add(scratch, slice_of(", disk full"));
    else if (is_unreached(node))
        buf_add(scratch, slice_of(", not every node reaches it"));
    if (node->is_self) buf_add(scratch, slice_of(", serves you"));
    return arena_move(&shared->sidebar.arena, scratch);
}

static struct slice dot_of(const struct member_status *node)
{
    if (node->state == MEMBER_AWAY) return slice_of("dot down");
    bool is_troubled = node->state == MEMBER_CATCHING_UP || node->is_disk_full ||
                       node->is_map_low || node->is_disk_slow || node->has_rival ||
                       is_unreached(node);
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
    case FIGURE_BYTES: when_add_bytes(out, value); return;
    case FIGURE_DURATION: when_add_duration(out, value); return;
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
                   : is_away                    ? slice_of("card down")
                                                : slice_of("card"),
        .figures = arena_take(&shared->sidebar.arena, FIGURES_MAX * sizeof *card->figures)};
    buf_printf(scratch, "n-%s", node->name);
    card->heading = arena_move(&shared->sidebar.arena, scratch);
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

/* ---- tiles ---- */

/* Adds the curve's points. A second without a value repeats the previous one. */
static void add_points(struct buf *out, const float values[OVERVIEW_SPARK])
{
    float highest = 0;
    float last = 0;
    for (size_t i = 0; i < OVERVIEW_SPARK; i++) {
        if (!isnan(values[i]) && values[i] > highest) highest = values[i];
    }
    for (size_t i = 0; i < OVERVIEW_SPARK; i++) {
        if (!isnan(values[i])) last = values[i];
        float share = highest > 0 ? last / highest : 0;
        buf_printf(out, "%s%.1f,%.1f", i == 0 ? "" : " ",
                   (double)(i * CURVE_WIDTH) / (OVERVIEW_SPARK - 1),
                   CURVE_HEIGHT - 1 - (double)share * (CURVE_HEIGHT - 1 - CURVE_TOP));
    }
}

static void make_curve(struct cluster_shared *shared, struct cluster_tile *tile,
                       const float values[OVERVIEW_SPARK], struct buf *scratch)
{
    buf_printf(scratch, "<polyline points=\"0,%d ", CURVE_HEIGHT);
    add_points(scratch, values);
    buf_printf(scratch,
               " %d,%d\" fill=\"currentColor\" fill-opacity=\".12\"></polyline><polyline points=\"",
               CURVE_WIDTH, CURVE_HEIGHT);
    add_points(scratch, values);
    buf_add(scratch, slice_of("\" fill=\"none\" stroke=\"currentColor\" stroke-width=\"1.75\" "
                              "vector-effect=\"non-scaling-stroke\"></polyline>"));
    tile->curve.text = arena_move(&shared->sidebar.arena, scratch);
}

/* Returns the newest value, or NAN if there is none in the curve. */
static double newest_of(const float values[OVERVIEW_SPARK])
{
    for (size_t i = OVERVIEW_SPARK; i > 0; i--) {
        if (!isnan(values[i - 1])) return (double)values[i - 1];
    }
    return NAN;
}

static void make_tile(struct cluster_shared *shared, const char *label, const char *format,
                      const float values[OVERVIEW_SPARK], struct buf *scratch)
{
    struct cluster_tile *tile = &shared->tiles[shared->tiles_count++];
    double newest = newest_of(values);
    *tile = (struct cluster_tile){.label = slice_from(label), .value = slice_of("-")};
    if (isnan(newest)) return;
    if (format == NULL)
        when_add_number(scratch, newest > 0 ? (uint64_t)llround(newest) : 0);
    else
        buf_printf(scratch, "%.1f%s", newest, format);
    tile->value = arena_move(&shared->sidebar.arena, scratch);
    make_curve(shared, tile, values, scratch);
}

/* ---- events ---- */

static void make_event(struct cluster_shared *shared, struct cluster_happening *row,
                       const struct overview_event *event, struct buf *scratch)
{
    int64_t now = shared->sidebar.overview->made_at_ms;
    if (now - event->at_ms > EVENT_OLD_MS) {
        when_add_short(scratch, event->at_ms, now, shared->zone);
        if (when_day(now, shared->zone) != when_day(event->at_ms, shared->zone)) {
            buf_add_char(scratch, ' ');
            when_add_time(scratch, event->at_ms, shared->zone);
        }
    } else {
        when_add_seconds(scratch, event->at_ms, shared->zone);
    }
    *row = (struct cluster_happening){
        .time = arena_move(&shared->sidebar.arena, scratch),
        .node = slice_from(event->node),
        .summary = slice_from(event->summary),
    };
}

static bool cluster_shared_lists(void *shared_at, struct lists *lists)
{
    struct cluster_shared *shared = shared_at;
    const struct overview *overview = lists->overview;
    sidebar_make(&shared->sidebar, lists, SIDEBAR_ROOMS_MAX);
    LOCAL_BUF(scratch, SCRATCH_MAX);
    shared->summary = slice_from(overview->summary);

    shared->nodes_count = overview->nodes_count;
    shared->nodes = arena_take(&shared->sidebar.arena, (MEMBERS_MAX + 1) * sizeof *shared->nodes);
    for (size_t i = 0; i < shared->nodes_count; i++)
        make_node(shared, &shared->nodes[i], &overview->nodes[i], &scratch);

    shared->tiles_count = 0;
    make_tile(shared, "Messages per second", "", overview->messages_per_second, &scratch);
    make_tile(shared, "Send to committed, p99", " ms", overview->commit_p99_ms, &scratch);
    make_tile(shared, "Browsers connected", NULL, overview->browsers, &scratch);
    make_tile(shared, "Log write to disk, p99", " ms", overview->fsync_p99_ms, &scratch);

    shared->events_count = overview->events_count;
    shared->events =
        arena_take(&shared->sidebar.arena, (CLUSTER_EVENTS_MAX + 1) * sizeof *shared->events);
    for (size_t i = 0; i < shared->events_count; i++)
        make_event(shared, &shared->events[i], &overview->events[i], &scratch);
    return true;
}

/* ---- update ---- */

static void cluster_mount(struct live *live, void *page)
{
    struct cluster_model *model = page;
    const struct cluster_shared *shared = live->topic->shared;
    visitor_mount(&model->visitor, live, &shared->sidebar);
}

/* ---- view ---- */

struct cluster_page {
    struct visitor_view v;
    struct slice strip, strip_class;
};

#include "cluster.heex.h"

static void cluster_view_render(struct render *r, const void *page, const void *at)
{
    const struct cluster_model *model = page;
    const struct cluster_shared *shared = at;
    if (model == NULL) {
        cluster_render(r, NULL, shared);
        return;
    }
    struct cluster_page view = {.strip_class = slice_of("strip")};
    visitor_fill(&view.v, &model->visitor, &shared->sidebar, slice_of(""));
    cluster_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void cluster_title(struct buf *out, const void *page, const void *at)
{
    const struct cluster_model *model = page;
    (void)at;
    visitor_add_count(out, &model->visitor);
    buf_add(out, slice_of("Cluster"));
}

static const struct view cluster_view = {
    .name = "cluster",
    .template = &cluster_template,
    .page_size = sizeof(struct cluster_model),
    .mount = cluster_mount,
    .unmount = visitor_page_unmount,
    .render = cluster_view_render,
    .title = cluster_title,
};

const struct page cluster_page = {&cluster_view, cluster_shared_new, cluster_shared_free,
                                  cluster_shared_lists, .has_words = false};
