/* SPDX-License-Identifier: Apache-2.0 */
/* Removes this node's copies of everything up to the last erasure (docs/internals/erasure.md).
 *
 *   READING ──► IDLE ── an erasure is applied ──► ENDING ──► TRUNCATING ──► CLEANING ──► FINISHING
 *                ▲                                  ▲─────── a later erasure ──┴─────────────┤
 *                └───────────────────────────────────────────────────────────────────────────┘
 *
 *   READING     reads the file DIR/erased, which has the index of the last erasure carried out here
 *   ENDING      ends the current segment of both logs
 *   TRUNCATING  asks for checkpoints until the ended segments are truncated, and removes spare files
 *   CLEANING    waits until no older checkpoint or snapshot keeps a file
 *   FINISHING   empties the cache of cold parts, and writes DIR/erased
 *
 * Only member_truncate.c truncates, so rule E3 and the archive keep their hold. Each step can be
 * repeated, and a restart begins again at ENDING. The peers learn of each step by Progress messages. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_ERASURE_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_ERASURE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "raft/configuration.h"

struct member;

/* What a node's erasure is waiting for. The values are sent in Progress messages. */
enum erasure_wait {
    ERASURE_WAITS_FOR_COMMAND = 0,
    ERASURE_WAITS_FOR_LOG = 1,
    ERASURE_WAITS_FOR_ARCHIVE = 2,
    ERASURE_WAITS_FOR_FILES = 3,
    ERASURE_WAITS_FOR_DISK = 4,
    ERASURE_WAIT_END
};

struct erasure_report {
    uint64_t index_done; /* log index of the last completed erasure; 0: none, or not known */
    enum erasure_wait wait;
    /* The checkpoint index that log truncation waits for, or the last entry that the archive must
     * store. */
    uint64_t index_needed;
    bool has_set_aside; /* a "lost" directory still held files when the last erasure completed */
};

enum erasure_state {
    ERASURE_READING,
    ERASURE_IDLE,
    ERASURE_ENDING,
    ERASURE_TRUNCATING,
    ERASURE_CLEANING,
    ERASURE_FINISHING
};

struct member_erasure {
    enum erasure_state state;
    struct erasure_report report;
    uint64_t index; /* log index of the erasure in progress */
    /* In ERASURE_TRUNCATING: the last entry of the closed segments; else 0. */
    uint64_t index_logged;
    /* The first segment of each log that may stay; indexed by enum storage_log. */
    uint64_t segments[2];
    bool job_is_out;
    bool is_clearing; /* in ERASURE_FINISHING: clearing the cache of cold parts has begun */
    uint64_t began_ms;
    uint64_t step_ms; /* the earliest time for the next step */
    uint64_t ask_ms;  /* the earliest time to request another checkpoint */
};

void member_erasure_tick(struct member *m);
uint64_t member_erasure_deadline_ms(const struct member *m); /* UINT64_MAX: none */
void member_erasure_put_progress(const struct member *m, Tidemark__Peer__V1__Progress *progress);
void member_erasure_take_progress(struct member *m, struct erasure_report *out,
                                  const Tidemark__Peer__V1__Progress *progress);
uint64_t member_erasure_index_done(const struct member *m); /* see erasure_report.index_done */
/* Whether some member's erasure waits until the archive has stored the entry at 'index'. */
bool member_erasure_awaits_archive(const struct member *m, uint64_t index);

struct erasure_member {
    char name[LIMIT_NAME_SIZE_MAX + 1];
    enum server_role role;
    bool is_down; /* the member is not connected to this node, or has stopped reporting */
    struct erasure_report report;
};

/* Lists the erasure status of all members, including this node. Returns their number. */
size_t member_erasure_list(const struct member *m, struct erasure_member out[LIMIT_NODES_MAX]);
/* Returns the words that complete "waits for ..." in a message. */
const char *erasure_wait_text(enum erasure_wait wait);

#endif
