/* SPDX-License-Identifier: Apache-2.0 */
/* The disk space that all statements of a node share for rows that do not fit in memory.
 *
 * A spill file is unlinked before anything is written to it. So the system frees its space when it
 * is closed or the process ends, and no backup or check of the data directory sees it. A crash
 * between the two steps can leave a name, which sql_spill_space_clean() removes.
 *
 * The files together stay within 'size_max', and leave 'reserve' bytes of their file system free.
 * Any thread. */
#ifndef TIDEMARK_SQL_CORE_SQL_SPILL_SPACE_H
#define TIDEMARK_SQL_CORE_SQL_SPILL_SPACE_H

#include "io/io.h"
#include "sql/core/sql_context.h"

struct sql_spill_space {
    struct io *io;
    char dir[IO_PATH_MAX]; /* created with the first file */
    uint64_t size_max;
    atomic_uint_least64_t reserve;    /* bytes to leave free for the logs and the next checkpoint */
    atomic_uint_least64_t used;       /* bytes of all files now */
    atomic_uint_least64_t written;    /* bytes written since the node started */
    atomic_uint_least64_t file_count; /* files created since the node started */
    atomic_uint_least64_t refused;    /* statements that found no space, since the start */
};

/* Removes spill files left by a crash. Call it before the first statement, while no other process
 * uses the directory. */
void sql_spill_space_clean(struct sql_spill_space *space);

/* The functions below use c->settings->spill, and report a failure as the statement's error. */

/* Creates an empty, unlinked file, which the caller closes. Returns NULL after a failure. */
struct file *sql_spill_space_create(struct sql_context *c);
/* Accounts for 'size' bytes by which a spill file is about to grow. Fails with SQLSTATE 53400 if
 * that exceeds 'size_max', and with 53100 if it cuts into 'reserve'. */
bool sql_spill_space_take(struct sql_context *c, uint64_t size);
void sql_spill_space_release(struct sql_context *c, uint64_t size);
/* Fails the statement because an operation on a file has failed. Returns false. */
bool sql_spill_space_fail(struct sql_context *c, const struct err *e);

#endif
