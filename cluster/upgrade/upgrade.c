#include "cluster/upgrade/upgrade.h"

#include <stdio.h>

#include "chat/accounts/account.h"
#include "chat/data_formats.h"

const char *const upgrade_wait_names[UPGRADE_WAITS] = {
    [UPGRADE_RELEASE] = "release", [UPGRADE_MEMBER] = "member", [UPGRADE_BY_HAND] = "by_hand",
    [UPGRADE_DATE] = "date",       [UPGRADE_BACKUP] = "backup", [UPGRADE_TIME] = "time"};

static enum upgrade_wait wait_of(const struct heartbeat *member)
{
    if (member == NULL) return UPGRADE_MEMBER;
    if (member->formats_max < DATA_FORMAT_NEWEST) return UPGRADE_RELEASE;
    if (member->finishes_by_hand) return UPGRADE_BY_HAND;
    if (member->wall_ms - member->trusted_ms >= DAY_IN_MS) return UPGRADE_DATE;
    return UPGRADE_TIME;
}

struct upgrade upgrade_decide(const struct upgrade_view *view)
{
    /* Older data migrates instead. */
    if (view->format < DATA_FORMAT_OLDEST || view->format == DATA_FORMAT_NEWEST)
        return (struct upgrade){.waits_for = UPGRADE_NONE};

    struct upgrade upgrade = {.waits_for = UPGRADE_TIME};
    uint64_t shortest_ms = (uint64_t)view->wall_ms;
    for (size_t i = 0; i < view->members_count; i++) {
        const struct upgrade_member *member = &view->members[i];
        enum upgrade_wait wait = wait_of(member->status);
        if (wait < upgrade.waits_for) {
            upgrade.waits_for = wait;
            snprintf(upgrade.member, sizeof upgrade.member, "%s", member->name);
        }
        if (member->status == NULL) continue;
        uint64_t uptime_ms = member->status->uptime_ms + member->age_ms;
        if (uptime_ms < shortest_ms) shortest_ms = uptime_ms;
    }
    if (upgrade.waits_for != UPGRADE_TIME) return upgrade;

    int64_t latest_start_ms = view->wall_ms - (int64_t)shortest_ms;
    upgrade.earliest_ms = latest_start_ms + UPGRADE_TRIAL_MS;
    if (view->backup_at_ms <= latest_start_ms)
        upgrade.waits_for = UPGRADE_BACKUP;
    else
        upgrade.is_due = shortest_ms >= UPGRADE_TRIAL_MS;
    return upgrade;
}
