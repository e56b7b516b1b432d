/* SPDX-License-Identifier: Apache-2.0 */
/* Last rows of blocks, kept once they were read: who asks again for the newest rows of
 * series that get no new ones reads no file for them.
 *
 * What is kept is what a part's file says, and that never changes. Whether a reader sees
 * the row, or another one in its place (writes, deletes, retention, the dedup rule), is
 * decided above, in row_merge.h, each time anew: nothing that is applied concerns what is
 * kept, and readers of an old state and of a new one may share it.
 *
 * It holds at most LIMIT_LAST_ROWS_SIZE_MAX bytes, in shares that are emptied when they
 * are full. Any thread: each share has a lock, held while a row is copied. */
#ifndef TIDEMARK_TSDB_STORE_LAST_ROWS_H
#define TIDEMARK_TSDB_STORE_LAST_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/hash.h"
#include "tsdb/codec/rows.h"

/* A block of a part, in its file as it was opened. */
struct last_rows_key {
    struct hash128 part; /* of its content */
    uint64_t reopened;   /* after a refill: what the damaged file said is not asked for again */
    uint64_t block;
};

struct last_rows;

struct last_rows *last_rows_new(void);
void last_rows_close(struct last_rows *l); /* NULL is fine */
/* Keeps the only one of 'rows', if it is not too large. */
void last_rows_put(struct last_rows *l, const struct last_rows_key *key, const struct rows *rows);
/* Puts the row in place of what 'rows' holds; false: it was not kept with just these columns. */
bool last_rows_find(struct last_rows *l, const struct last_rows_key *key, struct rows *rows);

#endif
