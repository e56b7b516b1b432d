/* SPDX-License-Identifier: Apache-2.0 */
/* A cache of the last row of each block, and of long series in bundles. Repeated queries for the
 * newest rows of idle series then read no file.
 * A block with several rows of its last time has no entry.
 *
 * The cache holds only the contents of parts, which are immutable, so nothing invalidates it
 * and all views share it. row_merge.h decides on every read whether a write, a delete,
 * retention or the dedup rule hides the cached row.
 *
 * The cache holds LIMIT_LAST_ROWS_SIZE_MAX bytes, or more with a large memory budget.
 * It is divided into shards, and a full
 * shard is emptied. Any thread: each shard has a lock, which is held while a row is copied. */
#ifndef TIDEMARK_TSDB_STORE_LAST_ROWS_H
#define TIDEMARK_TSDB_STORE_LAST_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/hash.h"
#include "tsdb/codec/rows.h"

/* Identifies one block of one opened part file. */
struct last_rows_key {
    struct hash128 part; /* content hash of the part */
    /* Changes after a repair, so that rows from the corrupt file are not reused. */
    uint64_t reopened;
    /* Position in the part's single-series index; for a series in a bundle, the complement of its
     * id. */
    uint64_t block;
};

struct last_rows;

struct last_rows *last_rows_new(void);
void last_rows_close(struct last_rows *l); /* NULL is fine */
/* Caches the single row in 'rows', unless it is too large. */
void last_rows_put(struct last_rows *l, const struct last_rows_key *key, const struct rows *rows);
/* Replaces the contents of 'rows' with the cached row. Returns false if it is not cached with
 * exactly these columns. */
bool last_rows_find(struct last_rows *l, const struct last_rows_key *key, struct rows *rows);
/* Frees the rows of the parts that 'keeps' rejects. It calls 'keeps' with a lock held. */
void last_rows_sweep(struct last_rows *l, bool (*keeps)(const void *context, struct hash128 part),
                     const void *context);

#endif
