/* "Am I a member?" A new node asks this to join a cluster, and an old member asks it when it hears
 * no leader, as it may have been removed. Any node that knows the cluster's secret may ask
 * (LINK_ASK, transport.h).
 *
 * Joining: The new node picks a random raft id and saves it. Then it asks all nodes in
 * cluster.join and all members that it learns of, every ASK_EVERY_MS. The members remember it, so
 * that `livetea members add` finds it (change.h). Once its id is in a committed list of members,
 * the response is MEMBERSHIP_ADMITTED, and the node starts raft.
 *
 * An id is never used again. A node that has lost its directory has forgotten its votes, so it
 * comes back as a new member with a new id. If it heals, it needs no command (node_askers.h).
 *
 * Removal: A node answers MEMBERSHIP_REMOVED only if its list of members is newer than every list
 * in which the other node knows itself. That is final, because lists follow one another in the
 * log.
 *
 * Probes: A node that may be a copy asks without saying who it is (node_clones.h). Its probe has a
 * random id, and no cluster, name, address or data format.
 *
 *   question   version u8 = 1 | raft id u64 | cluster 16 (zeros: none yet) | joined u64
 *              | name=host:port long text | newest data format that it reads u8
 *              | only with is_healing: former cluster 16, number u64, digest 16
 *              | only with a log: term u64 and index u64 of its last entry
 *   answer     version u8 = 1 | verdict u8 | cluster 16 | cluster name text
 *              | index of the list of members u64 | members u8
 *              | for each: id u64, role u8, name=host:port long text | sentence text
 *              | only with MEMBERSHIP_PROBED: its own name=host:port long text
 *              | only with claims_history: digest of the first event 16
 *
 * Before each is its length u32, at most MEMBERSHIP_BYTES_MAX. A long text begins with its length
 * in two bytes.
 *
 * Both formats are closed: a new field needs a new MEMBERSHIP_VERSION. The decoders recognize the
 * optional parts by the remaining length alone, and reject any bytes that are left over. They
 * cannot detect appended bytes that give the length of another valid form, and misread them:
 *
 *   a question without optional parts    16, 40 or 56 more bytes
 *   a question with only a log           24 or 40 more bytes
 *   a question with only is_healing      16 more bytes
 *   an answer without claims_history     16 more bytes
 *
 * Pure; node_join.c sends and receives.
 */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "chat/event.h"
#include "cluster/gossip/heartbeat.h"
#include "cluster/members/peers.h"
#include "store/rejoin.h"

enum { MEMBERSHIP_VERSION = 1, MEMBERSHIP_BYTES_MAX = 16 * 1024 };
#define MEMBERSHIP_NOBODY "=" /* name=host:port in a probe */

enum membership_verdict {
    MEMBERSHIP_WAIT,     /* not a member yet, or unknown; ask again */
    MEMBERSHIP_ADMITTED, /* a member */
    MEMBERSHIP_REMOVED,  /* no longer a member */
    MEMBERSHIP_FOREIGN,  /* a member of another cluster */
    /* Only for a healing node: */
    MEMBERSHIP_HEALS,       /* it may replace its former id; ask again */
    MEMBERSHIP_DELAYED,     /* the same, but it has done so a short time ago */
    MEMBERSHIP_CONTRADICTS, /* it has events that the cluster lacks, and must save them first */
    /* Only for a probe: */
    MEMBERSHIP_PROBED
};

struct membership_question {
    uint64_t id;
    uint8_t cluster[16];
    uint64_t joined;      /* index of the newest list of members in which it knows itself */
    char self[SELF_SIZE]; /* name=host:port */
    uint8_t formats_max;  /* the newest data format that its program reads */
    bool is_healing;      /* it wants to replace the member with its name and address */
    struct former_history former;
    struct log_end log_end; /* zeros: it has no log */
};

struct listed_member {
    uint64_t id;
    uint8_t role; /* raft's number */
    char self[SELF_SIZE];
};

struct membership_response {
    enum membership_verdict verdict;
    uint8_t cluster[16];
    char cluster_name[64];
    uint64_t index; /* of the committed list of members; 0: there is none yet */
    size_t members_count;
    struct listed_member members[MEMBERS_MAX];
    char error_message[200]; /* for people: why the node has to wait */
    uint32_t format;         /* the cluster's data format; for membership_judge, not sent */
    char self[SELF_SIZE];    /* the responder's name=host:port; sent with MEMBERSHIP_PROBED */
    /* With MEMBERSHIP_FOREIGN: the answering cluster works without the asker, and continues the
     * history that begins with first_digest (node_split_brain.h). */
    bool claims_history;
    struct digest first_digest;
};

/* These leave out the length before the message. Decoding returns 0 or ERR_FORMAT. */
void membership_question_encode(struct buf *out, const struct membership_question *question);
int membership_question_decode(struct membership_question *question, struct slice bytes);
void membership_response_encode(struct buf *out, const struct membership_response *response);
int membership_response_decode(struct membership_response *response, struct slice bytes);

/* Sets the response's verdict and sentence. The caller has filled in the rest. */
void membership_judge(struct membership_response *response,
                      const struct membership_question *question);

/* Does the response list a member with this name=host:port, under any id? */
bool membership_lists(const struct membership_response *response, const char *self);

static inline bool membership_is_probe(const struct membership_question *question)
{
    return strcmp(question->self, MEMBERSHIP_NOBODY) == 0;
}

/* Is its program too old to read the cluster's data? Then it is not let in. */
static inline bool membership_is_too_old(const struct membership_response *response,
                                         const struct membership_question *question)
{
    return question->formats_max < response->format;
}
