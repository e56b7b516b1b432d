/* SPDX-License-Identifier: Apache-2.0 */
/* The appends that a leader has sent to one peer, and that the peer has not acknowledged.
 *
 * libraft sends entries again whenever a peer is slow to respond. On a slow link the copies would
 * crowd out new entries. So a large flight is never repeated, until the peer rejects an append or
 * reconnects. A zeroed flight is empty. */
#ifndef TIDEMARK_RAFT_RAFT_FLIGHT_H
#define TIDEMARK_RAFT_RAFT_FLIGHT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { RAFT_FLIGHT_BATCHES = 32, RAFT_FLIGHT_LARGE_SIZE = 1024 };

struct raft_batch {
    uint64_t last; /* index of its last entry */
    size_t size;
    uint64_t sent_ms;
};

struct raft_flight {
    struct raft_batch batches[RAFT_FLIGHT_BATCHES]; /* oldest first; the last takes any overflow */
    size_t count;
    size_t size;
    uint64_t last; /* index of the last entry sent */
};

/* Adds the entries from 'first' on. They replace the flight unless they continue it. */
void raft_flight_add(struct raft_flight *f, uint64_t first, struct raft_batch batch);
/* Removes the batches up to 'index'. If there were any, returns true and the last one's time. */
bool raft_flight_acknowledge(struct raft_flight *f, uint64_t index, uint64_t *sent_ms);
bool raft_flight_is_large(const struct raft_flight *f);

#endif
