/* Decides which changes of the cluster's members are allowed. node_change.c carries them out.
 *
 *   add       A node that asks to join (membership.h) becomes a stand-by: it gets the log, but has
 *             no vote.
 *   promote   A stand-by that has caught up becomes a voter.
 *   remove    Any member can be removed, even one that is gone for good, or the leader.
 *   transfer  Another voter becomes the leader.
 *
 * A voter is healthy if it is heard, has all events, and has room on its disk. These rules keep
 * the cluster working:
 *
 *   - After each change, a majority of the voters must be healthy. So a dead machine can be
 *     replaced, but the last working ones cannot be removed.
 *   - While a member is fetching missing events, no member that has all of them can be removed. It
 *     may be the only one.
 *   - Voters change only if a majority of them then has all files. A member that is not healthy
 *     can be removed in any case, because it may never give its files to the others.
 *   - With two voters, the leader cannot be removed. If the other one missed that change, it could
 *     never be elected.
 *
 * Pure.
 */
#pragma once
#include "cluster/requests.h"

struct change_member {
    uint64_t id;
    char name[NODE_NAME_MAX + 1];
    char address[ADDRESS_MAX + 1]; /* host:port */
    int role;                      /* raft's number: 0 stand-by, 1 voter, 2 spare */
    bool is_healthy;
    bool is_catching_up; /* it fetches missing events */
    bool lacks_files;    /* it has not fetched all of them */
    bool is_outdated;    /* its program cannot read the cluster's data format */
    uint64_t behind;     /* events that the leader has and it lacks */
};

struct change_view { /* the cluster as the leader sees it */
    uint64_t self;   /* the leader's id */
    bool is_leader_ready, is_changing, is_transferring;
    uint64_t asker; /* raft id of the node that asks to join under the name to add; 0: none */
    size_t members_count;
    struct change_member members[MEMBERS_MAX];
};

/* Returns NULL if no member has that name. */
const struct change_member *change_find(const struct change_view *view, const char *name);

/* Returns true, or false with a response: a rejection, or CHANGE_DONE if the node to add is a
 * member already, for example because the response to an earlier request was lost. `asker` is the
 * address of the node that asks to join under the name to add; NULL: none does. */
bool change_allowed(const struct change_view *view, const struct change_request *request,
                    const char *asker, struct change_response *response);

/* Is a majority of the voters healthy? If not, fills in a rejection. */
bool change_has_majority(const struct change_view *view, struct change_response *response);

/* Rejects a change because this node knows no leader. Names the missing voters, and what to do if
 * they are lost. */
void change_say_no_leader(struct change_response *response, const struct change_view *view);

/* Is the list of members already as the request wants it? */
bool change_is_so(const struct change_view *view, const struct change_request *request);

__attribute__((format(printf, 4, 5))) void change_say(struct change_response *response,
                                                      enum change_result result,
                                                      const char *error_code, const char *format,
                                                      ...);
