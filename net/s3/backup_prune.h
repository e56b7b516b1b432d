/* SPDX-License-Identifier: Apache-2.0 */
/* Deletes the older backups of a series (backup_series.h), and the chunks that no remaining backup
 * needs.
 *
 * It first downloads and verifies every backup that is to stay, and deletes nothing if one fails.
 * Records are deleted before chunks, so a pruning that is killed leaves only complete backups. The
 * next pruning deletes the rest. Objects with other names than ours are never touched. */
#ifndef TIDEMARK_BUCKET_BACKUP_PRUNE_H
#define TIDEMARK_BUCKET_BACKUP_PRUNE_H

#include "s3/backup_series.h"

struct backup_prune_result {
    uint64_t cluster_id;
    uint64_t index_min; /* lowest log index of the kept backups */
    uint64_t kept_count;
    uint64_t removed_count;
    uint64_t removed_size; /* bytes in the removed chunks */
};

/* The series must be locked, unless this is a dry run, which only verifies and counts.
 * 'keep_count' is at least 1. ERR_NOT_FOUND: there is no backup. ERR_CORRUPT: a kept one is corrupt.
 * ERR_EXISTS: the backups are of several clusters. */
MUST_CHECK enum err_code backup_prune(struct backup_series *s, size_t keep_count, bool is_dry_run,
                                      struct backup_prune_result *out, struct err *e);

#endif
