/* SPDX-License-Identifier: Apache-2.0 */
/* Notices that the archive directory has vanished, or that another one has taken its place.
 *
 *   DIR/.cluster-ID         marks the directory as an archive of that cluster; any content counts
 *   DATA_DIR/archive-place  the path of the mark, once this node has seen it
 *
 * The archive files cannot tell, because an operator may delete or move all of them, and each node
 * may have its own directory. The mark is rewritten at each check, so that a job which deletes old
 * files spares it.
 *
 * Every call may wait for a slow disk. One thread at a time. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVE_PLACE_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVE_PLACE_H

#include "base/log.h"
#include "io/io.h"

/* Everything is borrowed. */
struct archive_place {
    struct io *io;
    const struct log *log; /* may be NULL */
    const char *data_dir;
    const char *dir;
    uint64_t cluster_id;
    bool has_stored;     /* the cluster has stored files, here or elsewhere */
    bool may_start_over; /* no file can have vanished with the directory */
};

/* Makes and marks the directory if this node has never used it. Logs a warning if the cluster's
 * earlier files are not in it. ERR_STATE: the node has seen the mark, and it is gone. */
MUST_CHECK enum err_code archive_place_check(const struct archive_place *p, struct err *e);
/* Syncs the directory, unless its file system cannot, as some network file systems. */
MUST_CHECK enum err_code archive_place_sync(const struct archive_place *p, struct err *e);

#endif
