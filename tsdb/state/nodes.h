/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated list of nodes, identified by their directory ids. It records each node's latest
 * start, so that a rolled-back data directory is noticed. It also records removed nodes, so that an
 * id never comes back (safety-rules.md B2). Only the last LIMIT_REMOVED_NODES_MAX removals are
 * kept, so a removal is never refused.
 *
 *   encoded:  formed u8 | cluster_id u64 | count varint | node ...     by rising directory id
 *   node:     directory_id u64 | removed varint | start_counter varint | nonce u64
 *             | name str | peer_address str | client_address str
 *
 * One thread. */
#ifndef TIDEMARK_TSDB_NODES_H
#define TIDEMARK_TSDB_NODES_H

#include "base/bytes.h"
#include "base/err.h"
#include "tsdb/tsdb.h"

struct nodes {
    struct tsdb_node *items; /* by rising directory id */
    size_t count;
    size_t capacity;
    bool formed;
    uint64_t cluster_id;
};

void nodes_deinit(struct nodes *n); /* a zeroed struct is a valid empty list */
/* Applies a log.v1.NodeStart. ERR_STATE: a later start of the node is known, or the node was
 * removed. ERR_FULL: there are too many nodes. */
MUST_CHECK enum err_code nodes_start(struct nodes *n, struct bytes request, struct err *e);
/* Applies a log.v1.NodeRemoved, even for a node that is not in the list. */
MUST_CHECK enum err_code nodes_remove(struct nodes *n, struct bytes request, struct err *e);
/* Applies a log.v1.ClusterFormed. ERR_STATE: another cluster id was recorded. */
MUST_CHECK enum err_code nodes_form(struct nodes *n, struct bytes request, struct err *e);
/* These decode a NodeStart or a NodeRemoved without applying it. ERR_INVALID: the message is
 * malformed. */
MUST_CHECK enum err_code nodes_read_start(struct bytes request, struct tsdb_node *out,
                                          struct err *e);
MUST_CHECK enum err_code nodes_read_removal(struct bytes request, uint64_t *directory_id,
                                            struct err *e);
/* Returns NULL for an unknown id. */
const struct tsdb_node *nodes_find(const struct nodes *n, uint64_t directory_id);

void nodes_encode(const struct nodes *n, struct buf *out);
/* Returns ERR_CORRUPT if the encoding is malformed. */
MUST_CHECK enum err_code nodes_decode(struct cursor *in, struct nodes *n, struct err *e);

#endif
