#include "node/report.h"

#include "base/mem.h"

struct report *report_ref(struct report *report)
{
    atomic_fetch_add_explicit(&report->references, 1, memory_order_relaxed);
    return report;
}

void report_unref(struct report *report)
{
    if (report == NULL) return;
    if (atomic_fetch_sub_explicit(&report->references, 1, memory_order_acq_rel) != 1) return;
    shared_unref(report->online);
    shared_unref(report->apps);
    shared_unref(report->overview);
    mem_free(report);
}

bool report_has_app(const struct report *report, const struct sender_id *bot)
{
    for (size_t at = 0; report != NULL && at < report->apps->len; at += sizeof *bot)
        if (memcmp(report->apps->bytes + at, bot, sizeof *bot) == 0) return true;
    return false;
}

void web_counters_add_rejections(struct web_counters *counters, const struct bot_rejections *more)
{
    struct bot_rejections *oldest = counters->rejections;
    for (size_t i = 0; i < counters->rejections_used; i++) {
        struct bot_rejections *known = &counters->rejections[i];
        if (known->last_at_ms < oldest->last_at_ms) oldest = known;
        if (strcmp(known->bot, more->bot) != 0) continue;
        uint64_t count = known->count + more->count;
        if (more->last_at_ms >= known->last_at_ms) *known = *more;
        known->count = count;
        return;
    }
    if (counters->rejections_used < BOTS_MAX)
        oldest = &counters->rejections[counters->rejections_used++];
    *oldest = *more;
}

void web_counters_add_requests(struct web_counters *counters, const struct http_count *more)
{
    for (size_t i = 0; i < counters->http_counts_used; i++) {
        struct http_count *known = &counters->http_counts[i];
        if (known->route != more->route || known->method != more->method ||
            known->code != more->code)
            continue;
        known->count += more->count;
        return;
    }
    if (counters->http_counts_used < HTTP_COUNTS_MAX)
        counters->http_counts[counters->http_counts_used++] = *more;
}
