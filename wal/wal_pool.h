/* SPDX-License-Identifier: Apache-2.0 */
/* The pool of files for future segments: "spare-XXXXXXXX" in the log's directory.
 *
 *   cut segment ── add ──► DIRTY ── zeroed and synced ──► READY ── take ──► segment
 *   (nothing)  ── step ──► DIRTY
 *
 * A file that was found at open is always DIRTY, because zeros in the page cache may
 * never have reached the disk (safety-rules.md A2). Zeroing goes in steps, so that a
 * busy log can do it between batches.
 *
 * A pool belongs to the thread of its log. */
#ifndef TIDEMARK_WAL_WAL_POOL_H
#define TIDEMARK_WAL_WAL_POOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "io/io.h"

struct wal_spare {
    uint32_t number;   /* the number in the file name */
    struct file *file; /* open while it is being zeroed and when READY */
    uint64_t zeroed;   /* bytes written with zeros so far */
    bool ready;        /* all zero and synced */
};

struct wal_pool {
    struct io *io;   /* borrowed */
    const char *dir; /* borrowed */
    uint64_t file_size;
    size_t keep_max; /* spares kept beyond the one that is always prepared */
    struct wal_spare *spares;
    size_t count;
    size_t capacity;
    uint32_t number_next;
    uint64_t recycled; /* segments passed to wal_pool_add() */
};

void wal_pool_init(struct wal_pool *p, struct io *io, const char *dir, uint64_t file_size,
                   size_t keep_max);
void wal_pool_deinit(struct wal_pool *p); /* closes the files without deleting them */

/* If 'name' is a spare file, sets *adopted and adds it to the pool, or deletes it if the pool is
 * full. */
MUST_CHECK enum err_code wal_pool_adopt(struct wal_pool *p, const char *name, bool *adopted,
                                        struct err *e);
/* Renames the file at 'path' into the pool, or removes it if the pool is full.
 * Nobody may have it open. The caller syncs the directory. */
MUST_CHECK enum err_code wal_pool_add(struct wal_pool *p, const char *path, struct err *e);

/* Limits the pool to keep_max + 1 files, and deletes the surplus. */
MUST_CHECK enum err_code wal_pool_keep(struct wal_pool *p, size_t keep_max, struct err *e);

/* Removes the DIRTY files. The caller syncs the directory. */
MUST_CHECK enum err_code wal_pool_remove_dirty(struct wal_pool *p, struct err *e);

/* Zeroes up to size_max bytes until 'count' spares are ready, creating files as needed. Sets
 * *done when they are. After ERR_NO_SPACE the unfinished file is deleted. */
MUST_CHECK enum err_code wal_pool_step(struct wal_pool *p, size_t count, uint64_t size_max,
                                       bool *done, struct err *e);
/* Renames a ready spare to 'path' and passes its open file to the caller, who must sync the
 * directory. A ready spare must exist. */
MUST_CHECK enum err_code wal_pool_take(struct wal_pool *p, const char *path, struct file **out,
                                       struct err *e);
size_t wal_pool_ready(const struct wal_pool *p);

#endif
