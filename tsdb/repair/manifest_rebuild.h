/* SPDX-License-Identifier: Apache-2.0 */
/* Reconstructs a corrupt manifest or series file from the local file and its replicas. A node
 * cannot open its checkpoint without them.
 *
 * One checksum covers the whole manifest (manifest.h), so complete copies are
 * compared. A copy may be truncated or too long. Any thread. */
#ifndef TIDEMARK_TSDB_REPAIR_MANIFEST_REBUILD_H
#define TIDEMARK_TSDB_REPAIR_MANIFEST_REBUILD_H

#include "base/bytes.h"
#include "base/err.h"
#include "io/io.h"
#include "tsdb/tsdb_install.h"

/* Returns the index of the newest manifest in 'dir' if that manifest is corrupt,
 * and appends what can be read of it to 'content'. Otherwise returns 0. */
uint64_t manifest_rebuild_find(struct io *io, const char *dir, struct buf *content);

/* Puts the manifest of checkpoint 'index' into 'out' and its term into *term.
 * 'count' is at most COPY_MERGE_COPIES_MAX. The copies are padded with zeros to
 * one size. Returns false if neither a copy nor a merge is that manifest. */
bool manifest_rebuild(uint64_t index, struct buf *copies, size_t count, struct buf *out,
                      uint64_t *term);

/* If the newest manifest in 'dir' is intact and lists a corrupt series file, returns its index and
 * sets *term and *file. Otherwise returns 0. */
uint64_t manifest_rebuild_find_series(struct io *io, const char *dir, uint64_t *term,
                                      struct tsdb_file *file);
/* Repairs the file from manifest_rebuild_find_series() in place, using the replicas' copies, which
 * may be corrupt or truncated. ERR_CORRUPT: the copies do not suffice. */
MUST_CHECK enum err_code manifest_rebuild_series(struct io *io, const char *dir,
                                                 const struct tsdb_file *file,
                                                 const struct buf *copies, size_t count,
                                                 struct err *e);

#endif
