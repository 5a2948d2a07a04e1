/* Remembers how far the other nodes' logs were, so that a node notices if it has lost data.
 *
 * A member can lose its latest entries without noticing: somebody restores an old copy of its
 * directory, or its disk did not write what it had confirmed. The member then has forgotten which
 * entries it acknowledged and for whom it voted. If it took part again, the cluster could lose
 * messages that it had accepted. An old copy is valid, so only other nodes can detect this.
 *
 * Each node therefore reports in its status heartbeats how far its log is on disk (heartbeat.h).
 * The others keep the highest value in the file MEMBERS of their data directories, and send it back
 * with every status heartbeat. A node whose log is shorter than that is old (node_doubt.h).
 * MEMBERS also holds the newest data format that each member can read, so that a switch to it can
 * be decided while a member is away.
 *
 * The other nodes may be away when an old copy starts. So MEMBERS also contains its own inode and
 * time of birth. These differ in a copy, and the node then knows that its directory was copied.
 * Until it has found out that nothing is missing, it writes zeros there, so that its next start
 * detects the copy, too.
 *
 *   file INODE BORN_NS                          BORN_NS is 0 if the file system does not know it
 *   cluster HEX                                 MEMBERS of another cluster is ignored
 *   member RAFT_ID TERM STORED_INDEX FORMATS    one line each
 *   crc HEX                                     CRC-32C of everything before this line
 *
 * If the file is lost, the protection is missing until the next status heartbeats. Pure.
 */
#pragma once
#include "base/buf.h"
#include "cluster/gossip/heartbeat.h"

enum { PEER_PROGRESS_FILE_MAX = 4096 };

struct peer_progress_entry {
    uint64_t id;
    struct progress_mark reached; /* the highest values that the member ever reported */
    uint8_t formats_max;          /* the newest data format that it reads; 0: not reported yet */
};

struct file_identity {
    uint64_t inode, born_ns;
};

/* Is the file MEMBERS (`is`) the one that its text names (`was`), and not a copy? Compares the
 * times of birth if both are known, because some file systems change the inode after each mount.
 * Otherwise compares the inodes. */
bool peer_progress_is_same_file(const struct file_identity *is, const struct file_identity *was);

struct peer_progress {
    struct peer_progress_entry entries[2 * MEMBERS_MAX];
    size_t count;
    bool is_changed; /* since it was last written */
};

/* Returns zeros for a member that has not reported. */
struct peer_progress_entry peer_progress_of(const struct peer_progress *progress, uint64_t id);
/* Remembers what a status heartbeat reports. */
void peer_progress_note(struct peer_progress *progress, uint64_t id,
                        const struct heartbeat *heartbeat);
/* Forgets everyone for whom `is_member` is false. */
void peer_progress_keep(struct peer_progress *progress,
                        bool (*is_member)(const void *owner, uint64_t id), const void *owner);

void peer_progress_encode(struct buf *out, const struct peer_progress *progress,
                          const uint8_t cluster[16], const struct file_identity *file);
/* Sets `file` to the file that the text names. Returns false, and no entries, if the text is
 * damaged or from another cluster. */
bool peer_progress_decode(struct peer_progress *progress, struct slice text,
                          const uint8_t cluster[16], struct file_identity *file);
