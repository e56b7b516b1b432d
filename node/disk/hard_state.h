/* SPDX-License-Identifier: Apache-2.0 */
/* The hard state: the node's identity and starts, the term and vote, the extent
 * of its Raft log, the configurations, and the starts that it has seen of other
 * nodes. It is durable before any message that depends on it is sent (safety-rules.md
 * B1).
 *
 * Kept in the io_twin "hard-state" of the data directory:
 *
 *   payload: format u32 | cluster_id u64 | directory_id u64 | name blob
 *          | start_counter u64 | start_count u16 | { counter u64, nonce u64 } ...
 *          | term u64 | voted_for u64 | repair_term u64 | flags u8 | extent 8 x u64
 *          | committed | pending | bootstrap     each: index u64, blob
 *          | seen_count u16 | { directory_id u64, counter u64, nonce u64, welcomed u64, flags u8 } ...
 *
 * little-endian; a blob is a varint size and its bytes. wal_promise.h reads it up to the extent.
 *
 * The format of the twin itself is the cluster version that a program must support to open the
 * directory. Every release opens this twin first, and refuses a format that it does not know.
 *
 *   hard_state_create ─┐
 *   hard_state_open  ──┴► hard_state_start ──► get, write ... ──┬──► hard_state_close
 *                                                 hard_state_renew ┘
 *
 * After a failed write the file refuses all further ones (ERR_STATE): stop the process.
 * A file belongs to one thread. */
#ifndef TIDEMARK_NODE_DISK_HARD_STATE_H
#define TIDEMARK_NODE_DISK_HARD_STATE_H

#include "base/limits.h"
#include "io/io.h"
#include "wal/wal.h"

enum {
    HARD_STATE_FORMAT = 1,
    HARD_STATE_STARTS_MAX = 64,
    HARD_STATE_SEEN_MAX = 64,
    HARD_STATE_BLOB_SIZE_MAX = 8 * LIMIT_KIB,
};

/* One start of a directory: its counter (raised at each process start and at
 * each checkpoint) and the nonce drawn with it. */
struct hard_state_start {
    uint64_t counter;
    uint64_t nonce;
};

/* The newest start of a peer that this node has accepted. */
struct hard_state_seen {
    uint64_t directory_id;
    uint64_t counter;
    uint64_t nonce;
    /* The highest of our own start counters that the peer is known to have stored; 0: none. */
    uint64_t welcomed;
    bool removed; /* that id will never be a member again */
};

struct hard_state_blob {
    uint64_t index; /* log index of the entry that the data comes from; 0: no data */
    uint32_t size;
    uint8_t data[HARD_STATE_BLOB_SIZE_MAX];
};

/* The content of the hard state file. It can be copied by value. */
struct hard_state {
    uint64_t cluster_id;   /* 0: the node has not bootstrapped or joined a cluster yet */
    uint64_t directory_id; /* never 0, never changes */
    char name[LIMIT_NAME_SIZE_MAX + 1];

    /* Counter of the current start; 0: hard_state_start() was never called. */
    uint64_t start_counter;
    size_t start_count;
    /* In ascending order; the last is the current start. */
    struct hard_state_start starts[HARD_STATE_STARTS_MAX];

    uint64_t term;
    uint64_t voted_for;   /* 0: nobody in this term */
    uint64_t repair_term; /* 'term' as it was when the repair under way began (C2); 0: none */

    struct wal_extent raft_extent;

    struct hard_state_blob committed; /* newest configuration known to be committed */
    /* A configuration appended after the committed one; index 0: none. */
    struct hard_state_blob pending;
    /* The bootstrap record (bootstrap.h) from which entry 1 was made; its index is 1. */
    struct hard_state_blob bootstrap;
    bool cluster_formed; /* all initial members have adopted the cluster (bootstrap.h) */

    size_t seen_count;
    struct hard_state_seen seen[HARD_STATE_SEEN_MAX];
};

/* "TMHS", the magic number of both copies of the hard state (io/io_twin.h). */
enum { HARD_STATE_MAGIC = 0x53484d54 };

struct hard_state_file;

/* Creates the hard state with a new random directory id and the node name 'name'. It overwrites the
 * remains of an attempt that crashed, since no peer has relied on them. ERR_EXISTS: the directory
 * already has a hard state. ERR_INVALID: the name is empty or too long. */
MUST_CHECK enum err_code hard_state_create(struct io *io, const char *dir, const char *name,
                                           struct hard_state_file **out, struct err *e);
/* ERR_NOT_FOUND: the data directory is new. ERR_UNSUPPORTED: a newer tidemarkd wrote the file.
 * ERR_CORRUPT: neither copy is intact, so the node must not start under this id. */
MUST_CHECK enum err_code hard_state_open(struct io *io, const char *dir,
                                         struct hard_state_file **out, struct err *e);
/* Durably raises the start counter and draws a new nonce. Call it once per process, before any
 * message is sent. 'name' becomes the node's name; NULL keeps the current one. ERR_INVALID: the
 * name is empty or too long. */
MUST_CHECK enum err_code hard_state_start(struct hard_state_file *f, const char *name,
                                          struct err *e);
/* Raises the start counter of a running node. It is called at each checkpoint, so that peers
 * recognize an earlier image of the directory as outdated. The caller must then tell the peers
 * (identity.h). */
MUST_CHECK enum err_code hard_state_raise_counter(struct hard_state_file *f, struct err *e);
/* Returns the current content. It is borrowed, and changes with each write. */
const struct hard_state *hard_state_get(const struct hard_state_file *f);
/* Looks up the nonce of our start 'counter'. Returns false if that start never happened or is no
 * longer kept. 64 starts are kept: the latest 32, and older ones that a peer may have stored last.
 * Starts that members may ask for have priority. */
bool hard_state_nonce(const struct hard_state *s, uint64_t counter, uint64_t *nonce);
/* Writes 'next' durably to both copies. The process aborts if 'next' changes the directory id or a
 * cluster id that is set, lowers the start counter or the term, or casts a second vote in one
 * term. */
MUST_CHECK enum err_code hard_state_write(struct hard_state_file *f, const struct hard_state *next,
                                          struct err *e);
/* Durably replaces the node id with a new one (safety-rules.md B3). The new identity is in the same
 * cluster, has no votes and no starts, and records the old id as removed. */
MUST_CHECK enum err_code hard_state_renew(struct hard_state_file *f, struct err *e);
/* The cluster version that the directory requires. It never falls, not even with a new id. */
uint32_t hard_state_cluster_version(const struct hard_state_file *f);
MUST_CHECK enum err_code hard_state_require_version(struct hard_state_file *f, uint32_t version,
                                                    struct err *e);
/* Returns how many of the two copies were bad when the file was opened, for the operator's
 * report. */
unsigned hard_state_bad_copies(const struct hard_state_file *f);
void hard_state_close(struct hard_state_file *f); /* NULL is fine */

/* --- changes in memory; nothing is durable before hard_state_write() --- */

/* Records a new start with the next counter. 'nonce' must be a fresh random number other than 0. */
void hard_state_add_start(struct hard_state *s, uint64_t nonce);
/* Sets a blob. Index 0 with empty data clears it. ERR_RANGE: the data exceeds
 * HARD_STATE_BLOB_SIZE_MAX. */
MUST_CHECK enum err_code hard_state_set_blob(struct hard_state_blob *blob, uint64_t index,
                                             struct bytes data, struct err *e);
struct bytes hard_state_blob_bytes(const struct hard_state_blob *blob);

/* Returns the newest recorded start of a peer, or NULL if the peer was never seen. */
const struct hard_state_seen *hard_state_find_seen(const struct hard_state *s,
                                                   uint64_t directory_id);
/* Records a peer's start. The higher counter wins, and a 'removed' flag is never cleared. If the
 * list is full, a node is evicted that is neither in 'members' (the ids of the current
 * configurations) nor in the configurations of 's'. ERR_FULL: all listed nodes are members. */
MUST_CHECK enum err_code hard_state_see(struct hard_state *s, const struct hard_state_seen *seen,
                                        const uint64_t *members, size_t member_count,
                                        struct err *e);

/* --- encoding and decoding, exported for tests and offline tools --- */

void hard_state_encode(const struct hard_state *s, struct buf *out);
MUST_CHECK enum err_code hard_state_decode(struct bytes b, struct hard_state *out, struct err *e);

static inline bool directory_id_is_in(uint64_t id, const uint64_t *ids, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (ids[i] == id) {
            return true;
        }
    }
    return false;
}

#endif
