/* SPDX-License-Identifier: Apache-2.0 */
/* tidemarkd restore BACKUP NEWDIR: makes the first node of a new cluster from a backup
 * (proto/backup_description.h), and optionally from the archive after it. It is a salvage that
 * accepts no loss. */
#ifndef TIDEMARK_NODE_ARCHIVE_RESTORE_H
#define TIDEMARK_NODE_ARCHIVE_RESTORE_H

#include "node/archive/archive_replay.h"
#include "node/disk/salvage.h"

/* Runs the restore. The options 'until', 'strict', 'timeline' and 'cluster_id' are set from the
 * backup. 'text' gets the report. ERR_NOT_FOUND: 'from' has no complete backup. ERR_CORRUPT names a
 * file of the backup. ERR_UNSUPPORTED: a newer program made it. ERR_EXISTS: 'to' is not empty.
 * 'archive' may be NULL or have no places. Otherwise the errors of archive_replay() apply too. */
MUST_CHECK enum err_code restore_run(const struct salvage_options *options,
                                     const struct archive_replay_options *archive, struct buf *text,
                                     struct err *e);

/* Restores into a subfolder of options->to, opens the result and reads all its rows, and deletes the
 * subfolder. It uses no object store for cold parts. The last line of 'text' is then "hash HEX".
 * Two trials that end at the same entry of one history have the same hash. ERR_STATE: another trial
 * uses the directory. 'local' deletes the folder, even if options->io has failed for good. */
MUST_CHECK enum err_code restore_try(const struct salvage_options *options,
                                     const struct archive_replay_options *archive, struct io *local,
                                     struct buf *text, struct err *e);

#endif
