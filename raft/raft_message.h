/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and validates the messages between replicas (tidemark.peer.v1.RaftMessage).
 *
 * libraft trusts its input. For example, it aborts on a zero or decreasing term. Decoding
 * therefore rejects every message that no correct replica would send. */
#ifndef TIDEMARK_RAFT_RAFT_MESSAGE_H
#define TIDEMARK_RAFT_RAFT_MESSAGE_H

#include <raft.h>

#include "base/bytes.h"
#include "base/err.h"
#include "raft/configuration.h"
#include "raft/entry.h"

_Static_assert(RAFT_VERSION_NUMBER == 2201, "the guards are written for this libraft");

/* Versions and features as libraft 0.22.1 sends them. A version above 1 keeps
 * a stale pre-vote from counting as a vote. */
enum {
    RAFT_MESSAGE_VOTE_VERSION = 2,
    RAFT_MESSAGE_RESULT_VERSION = 2,
    RAFT_MESSAGE_FEATURES = 1,
};

enum raft_message_kind {
    RAFT_MESSAGE_CORE, /* for libraft: 'core' */
    RAFT_MESSAGE_PING, /* leadership check; a peer responds if it is still in 'term' */
    RAFT_MESSAGE_PONG,
};

struct raft_packet {
    enum raft_message_kind kind;
    /* CORE only. Its pointers are NULL. The entries of an append and the configuration of a
     * snapshot are in the fields below. */
    struct raft_message core;
    struct entry **entries;             /* append: owned references, index and term set */
    size_t count;                       /* equals append_entries.n_entries */
    struct configuration configuration; /* InstallSnapshot only */
    uint64_t term;                      /* PING, PONG */
    uint64_t round;
};

/* Decodes a message and sets core.server_id to 'sender'. On success the caller must call
 * raft_packet_deinit(). After ERR_CORRUPT there is nothing to free. */
MUST_CHECK enum err_code raft_packet_decode(struct bytes b, uint64_t sender,
                                            struct raft_packet *out, struct err *e);
void raft_packet_deinit(struct raft_packet *p);

/* Appends the encoding. 'entries' of an append are borrowed. */
void raft_packet_encode(const struct raft_packet *p, struct buf *out);
/* An upper bound on the bytes that an entry adds to an encoded append. */
size_t raft_packet_entry_size(const struct entry *e);

#endif
