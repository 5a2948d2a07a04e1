#include "node/domain/stats.h"

#include <math.h>

#include "base/mem.h"

void stats_init(struct stats *stats, uint64_t now_ms, int64_t wall_ms, uint64_t events)
{
    *stats =
        (struct stats){.started_ms = now_ms, .started_at_ms = wall_ms, .events_second = events};
    for (size_t i = 0; i < STATS_MINUTE; i++)
        stats->events_then[i] = events;
    for (size_t i = 0; i < OVERVIEW_SPARK; i++) {
        stats->messages_per_second[i] = NAN;
        stats->commit_p99_ms[i] = NAN;
        stats->browsers[i] = NAN;
        stats->fsync_p99_ms[i] = NAN;
    }
}

void stats_event(struct stats *stats, const struct cluster_event *event)
{
    size_t kept =
        stats->events_count < CLUSTER_EVENTS_MAX ? stats->events_count : CLUSTER_EVENTS_MAX - 1;
    memmove(stats->events + 1, stats->events, kept * sizeof *stats->events);
    stats->events[0] = *event;
    stats->events_count = kept + 1;
}

static void add_http_counts(struct web_counters *sum, const struct web_counters *from)
{
    for (size_t i = 0; i < from->http_counts_used; i++) {
        const struct http_count *count = &from->http_counts[i];
        size_t place = 0;
        while (place < sum->http_counts_used && (sum->http_counts[place].route != count->route ||
                                                 sum->http_counts[place].method != count->method ||
                                                 sum->http_counts[place].code != count->code))
            place++;
        if (place == HTTP_COUNTS_MAX) continue;
        if (place == sum->http_counts_used) {
            sum->http_counts[place] = *count;
            sum->http_counts_used++;
        } else {
            sum->http_counts[place].count += count->count;
        }
    }
}

static void add_conn(struct conn_counters *sum, const struct conn_counters *from)
{
    sum->http_requests += from->http_requests;
    sum->http_bad += from->http_bad;
    sum->opened += from->opened;
    for (size_t i = 0; i < CONN_ENDS; i++)
        sum->closed[i] += from->closed[i];
    sum->connections += from->connections;
    sum->websockets += from->websockets;
    sum->received_bytes += from->received_bytes;
    sum->sent_bytes += from->sent_bytes;
    sum->sent_frames += from->sent_frames;
    sum->writes += from->writes;
    sum->queued_bytes += from->queued_bytes;
}

void stats_web(const struct stats *stats, struct web_counters *sum)
{
    memset(sum, 0, sizeof *sum);
    for (size_t i = 0; i < STATS_THREADS_MAX; i++) {
        const struct web_counters *from = &stats->threads[i];
        add_conn(&sum->conn, &from->conn);
        add_http_counts(sum, from);
        for (size_t k = 0; k < from->rejections_used; k++)
            web_counters_add_rejections(sum, &from->rejections[k]);
        sum->views += from->views;
        sum->subscriptions += from->subscriptions;
        sum->rooms_shown += from->rooms_shown;
        for (size_t k = 0; k < HTTP_ROUTES_MAX; k++)
            histogram_merge(&sum->http_duration[k], &from->http_duration[k]);
        histogram_merge(&sum->command_duration, &from->command_duration);
        histogram_merge(&sum->push, &from->push);
        histogram_merge(&sum->loop_delay, &from->loop_delay);
    }
}

uint64_t stats_browsers(const struct stats *stats)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < STATS_THREADS_MAX; i++)
        sum += stats->threads[i].conn.websockets;
    return sum;
}

static void shift(float spark[OVERVIEW_SPARK], double newest)
{
    memmove(spark, spark + 1, (OVERVIEW_SPARK - 1) * sizeof *spark);
    spark[OVERVIEW_SPARK - 1] = (float)newest;
}

static void mark(struct minute *minute, const struct histogram *now)
{
    memmove(minute->then + 1, minute->then, (STATS_MINUTE - 1) * sizeof *minute->then);
    minute->then[0] = *now;
}

uint64_t stats_live(const struct cluster_status *cluster, uint64_t number)
{
    return number > cluster->backfilled_in ? number - cluster->backfilled_in : 0;
}

void stats_tick(struct stats *stats, const struct report *report, uint64_t number)
{
    const struct cluster_status *cluster = &report->cluster;
    const struct web_counters *web = &report->web;
    uint64_t events = stats_live(cluster, number);

    struct histogram commit = histogram_since(&web->command_duration, &stats->commit_second);
    struct histogram fsync = histogram_since(&cluster->fsync, &stats->fsync_second);
    shift(stats->messages_per_second,
          events > stats->events_second ? (double)(events - stats->events_second) : 0);
    shift(stats->commit_p99_ms, histogram_quantile_ms(&commit, 0.99));
    shift(stats->fsync_p99_ms, histogram_quantile_ms(&fsync, 0.99));
    shift(stats->browsers, (double)web->conn.websockets);
    stats->commit_second = web->command_duration;
    stats->fsync_second = cluster->fsync;
    stats->events_second = events;

    if (++stats->seconds % 10 != 0) return;
    mark(&stats->commit, &web->command_duration);
    mark(&stats->fsync, &cluster->fsync);
    mark(&stats->push, &web->push);
    memmove(stats->events_then + 1, stats->events_then,
            (STATS_MINUTE - 1) * sizeof *stats->events_then);
    stats->events_then[0] = events;
}
