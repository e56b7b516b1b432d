/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the expected extent of a log from a data directory, for offline tools. It writes
 * nothing.
 *
 *   DIR/hard-state.*   has the extent of the Raft log    (node/disk/hard_state.h)
 *   DIR/control.*      has the extent of the local WAL   (node/disk/control.h)
 *   DIR/position.*     may have a later durable LSN      (wal_position_file.h)
 *
 * The node defines the formats of the first two files, and this module parses them only up to
 * the extent. unit.node.storage checks that both agree. */
#ifndef TIDEMARK_WAL_WAL_PROMISE_H
#define TIDEMARK_WAL_WAL_PROMISE_H

#include "wal/wal.h"

/* The extent has no segments if the directory has no such log. Returns ERR_NOT_FOUND if both
 * copies of the file are missing, ERR_CORRUPT or ERR_IO if neither is intact, and
 * ERR_UNSUPPORTED for a newer format. */
MUST_CHECK enum err_code wal_promise_read(struct io *io, const char *dir, enum wal_role role,
                                          struct wal_extent *out, struct err *e);

#endif
