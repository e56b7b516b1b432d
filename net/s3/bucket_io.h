/* SPDX-License-Identifier: Apache-2.0 */
/* An io (io/io.h) in which URLs look like the directories of a backup or of an archive, so that the
 * code which reads those needs no second form. All other paths go to the store's own io.
 *
 * Archive files can be listed, read and removed. One backup can be read once it is attached.
 *
 * Readers of damaged directories skip what they cannot read, which would turn an outage into lost
 * data. So after a failure of the store, every call that opens, renames or removes a file fails,
 * also a local one. The owner then reports bucket_io_check(). URLs are for one thread. */
#ifndef TIDEMARK_BUCKET_BUCKET_IO_H
#define TIDEMARK_BUCKET_BUCKET_IO_H

#include "io/object_store.h"

struct bucket_io;

/* Takes ownership of 'store'. The caller owns the result, and must close all its files before
 * closing it. */
struct bucket_io *bucket_io_open(struct object_store *store);
void bucket_io_close(struct bucket_io *b);
struct io *bucket_io_io(struct bucket_io *b);
/* Makes each open file of the backup fetch and hold at most 'size' bytes, and not a whole chunk. */
void bucket_io_limit_reads(struct bucket_io *b, size_t size);

/* Makes the backup at 'url' (backup_series.h) readable as a directory. Call it at most once. */
MUST_CHECK enum err_code bucket_io_attach_backup(struct bucket_io *b, const char *url,
                                                 struct err *e);
/* Returns the first failure of the object store. Missing or corrupt objects do not count as
 * failures. */
MUST_CHECK enum err_code bucket_io_check(const struct bucket_io *b, struct err *e);

#endif
