/* What a node has found wrong with its own data, and how far the repair is. */
#pragma once

enum healing_cause {
    HEALING_BOOT,    /* its machine has booted, so its disk may be an old image */
    HEALING_MOVE,    /* cluster.advertise has changed, so it may be a clone */
    HEALING_COPY,    /* its directory was copied, and may be out of date */
    HEALING_OLD,     /* another node knows that it once had more */
    HEALING_EMPTY,   /* it is a member, but its directory is empty */
    HEALING_DAMAGED, /* its directory cannot be used */
    HEALING_EVENT,   /* single events are unreadable */
    HEALING_CAUSES
};

enum healing_step {
    HEALING_NONE,
    HEALING_WAITS,   /* for other nodes */
    HEALING_DELAYED, /* because it has healed a short time ago */
    HEALING_REPAIRS,
    HEALING_STUCK, /* a person must act */
    HEALING_DONE
};

struct healing {
    enum healing_step step;
    char detail[400];
};
