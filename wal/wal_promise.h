/* SPDX-License-Identifier: Apache-2.0 */
/* How far the logs of a data directory must reach, read from outside.
 *
 *   DIR/hard-state.*   has the extent of the Raft log    (node/disk/hard_state.h)
 *   DIR/control.*      has the extent of the local WAL   (node/disk/control.h)
 *   DIR/position.*     may state a later durable position (wal_position_file.h)
 *
 * The first two are the node's, which draws their bytes; here they are read up to the extent.
 * unit.node.storage holds this reader against what a node writes. Nothing is written. */
#ifndef TIDEMARK_WAL_WAL_PROMISE_H
#define TIDEMARK_WAL_WAL_PROMISE_H

#include "wal/wal.h"

/* An extent without segments: the directory has no such log. ERR_NOT_FOUND: neither copy
 * is there. ERR_CORRUPT, ERR_IO: none is whole. ERR_UNSUPPORTED: a newer format. */
MUST_CHECK enum err_code wal_promise_read(struct io *io, const char *dir, enum wal_role role,
                                          struct wal_extent *out, struct err *e);

#endif
