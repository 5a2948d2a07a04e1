/* Decides when an upgrade finishes by itself, which switches to the newest data format (formats.h).
 *
 * Nobody can go back afterwards. So every member must have run this release for three days without
 * a restart, and a backup must be newer than the latest of those starts. The members' status
 * heartbeats have all that, so nothing is stored. The days are counted by monotonic clocks.
 *
 * Pure.
 */
#pragma once
#include "cluster/gossip/heartbeat.h"

enum { UPGRADE_TRIAL_MS = 3 * 24 * 3600 * 1000 };

/* What an upgrade waits for. If several apply, the first one counts. */
enum upgrade_wait {
    UPGRADE_NONE,    /* no upgrade is under way */
    UPGRADE_RELEASE, /* a member runs an older release */
    UPGRADE_MEMBER,  /* a member is away */
    UPGRADE_BY_HAND, /* a member has cluster.finish_upgrade = by_hand */
    UPGRADE_DATE,    /* a member's date has jumped, so the backup's time cannot be trusted */
    UPGRADE_BACKUP,
    UPGRADE_TIME,
    UPGRADE_WAITS
};

/* For /status and /metrics. */
extern const char *const upgrade_wait_names[UPGRADE_WAITS];

struct upgrade_view {
    uint32_t format;      /* the data format in use */
    int64_t wall_ms;      /* now */
    int64_t backup_at_ms; /* wall clock of the last good backup; 0: none is known */
    size_t members_count;
    struct upgrade_member {
        const char *name;
        const struct heartbeat *status; /* NULL: it is away */
        uint64_t age_ms;                /* since that status arrived */
    } members[2 * MEMBERS_MAX + 1];
};

struct upgrade {
    enum upgrade_wait waits_for;
    char member[NODE_NAME_MAX + 1]; /* that holds it back; empty: none */
    int64_t earliest_ms; /* wall clock at which the three days end; 0 if a member holds it back */
    bool is_due;         /* the leader finishes it now */
};

struct upgrade upgrade_decide(const struct upgrade_view *view);
