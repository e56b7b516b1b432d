/* SPDX-License-Identifier: Apache-2.0 */
/* How RESTORE reaches the files of a backup. node/sql/sql_backup_reader.h implements it. */
#ifndef TIDEMARK_SQL_RESTORE_SQL_BACKUPS_H
#define TIDEMARK_SQL_RESTORE_SQL_BACKUPS_H

#include "io/object_store.h"
#include "tsdb/tsdb_excerpt.h"

/* An open backup, which belongs to the thread that opened it. */
struct sql_backup {
    struct tsdb_excerpt files; /* without the callbacks */
    uint64_t time_ms;
    uint64_t cluster_id;
    /* Returns the first failure of the object store, which readers of parts take for corruption. */
    enum err_code (*check)(const struct sql_backup *b, struct err *e);
    void (*close)(struct sql_backup *b);
};

struct sql_backups {
    /* 'place' is the URL of a bucket, an absolute path, or a path in the external directory. The
     * caller owns *out. ERR_PERMISSION: the node's options do not allow the place. Any thread. */
    enum err_code (*open)(const struct sql_backups *self, const char *place,
                          struct object_patience patience, struct sql_backup **out, struct err *e);
};

#endif
