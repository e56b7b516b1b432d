/* SPDX-License-Identifier: Apache-2.0 */
/* Opens backups for RESTORE, in the places that the node's options allow. No path leads out of an
 * allowed directory, neither by ".." nor by a symbolic link. */
#ifndef TIDEMARK_NODE_SQL_SQL_BACKUP_READER_H
#define TIDEMARK_NODE_SQL_SQL_BACKUP_READER_H

#include "sql/restore/sql_backups.h"

/* Borrows its pointers. Any thread. */
struct sql_backup_reader {
    struct sql_backups backups;          /* must be the first member */
    const char *dirs;                    /* absolute paths, separated by commas */
    const char *external_dir;            /* may be NULL */
    const struct object_stores *buckets; /* may be NULL */
};

struct sql_backup_reader sql_backup_reader_of(const char *dirs, const char *external_dir,
                                              const struct object_stores *buckets);

#endif
