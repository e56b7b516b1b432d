/* SPDX-License-Identifier: Apache-2.0 */
/* Notices that the archive directory has vanished, or that another one has taken its place. A prefix
 * in a bucket counts as a directory, and its mark is an object.
 *
 *   DIR/.cluster-ID         marks the directory as an archive of that cluster
 *   DATA_DIR/archive-place  the path of the mark that this node has seen, a newline, its content
 *
 * Only a leader makes a mark, because a follower may be replaying an old state. A mark that is made
 * after the cluster has stored files has a content of its own, so a node that has seen another one
 * refuses it. Every node accepts an empty mark, which only an operator makes.
 *
 * The archive files cannot tell, because an operator may delete or move all of them, and each node
 * may have its own directory. The mark is rewritten, so that a job which deletes old files spares
 * it. A bucket may keep every version, so there only some checks do that.
 *
 * The loss of a mark reaches other nodes with the failure that it causes (proto/archive_event.h).
 *
 * Every call may wait for a slow disk or store. One thread at a time. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVE_PLACE_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVE_PLACE_H

#include <stdatomic.h>

#include "base/log.h"
#include "io/object_store.h"

/* An archive directory and the context for checking it. All pointers are borrowed. */
struct archive_place {
    struct io *io;
    const struct log *log; /* may be NULL */
    const char *data_dir;
    const char *dir;
    const struct object_stores *stores; /* NULL, unless 'dir' is a URL */
    const atomic_bool *stop; /* when set, aborts a store request or a shell command; may be NULL */
    uint64_t cluster_id;
    uint64_t node_id;
    uint64_t stored_count; /* files that the cluster has stored, here or elsewhere */
    bool leads;            /* the node leads, and its state is current */
    bool is_missed;        /* another node has reported the directory as lost */
    bool renews;           /* the check also rewrites the marker object in an S3 bucket */
};

/* Opens the archive's object store. p->stores must be set. The store tries each request only once,
 * because the archiver retries and reports failures. The caller owns the result. */
struct object_store *archive_place_open_store(const struct archive_place *p);

/* Returns the hash64() of the marker file's path, by which nodes identify an archive directory to
 * each other. 0: there is no directory. */
uint64_t archive_place_id(const struct archive_place *p);
/* Checks the archive directory's marker file and remembers it. A leader creates and marks a
 * directory that it has never used, and logs a warning if the cluster's earlier files are not in
 * it. ERR_STATE: the marker that this node has seen is gone or replaced, or the marker is missing
 * and another node has reported its loss. */
MUST_CHECK enum err_code archive_place_check(const struct archive_place *p, struct err *e);
/* Syncs a local archive directory. It is no error if the file system does not support that, as some
 * network file systems do not. */
MUST_CHECK enum err_code archive_place_sync(const struct archive_place *p, struct err *e);

#endif
