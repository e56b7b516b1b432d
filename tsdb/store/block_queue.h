/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the blocks of a part on several threads (base/work_threads.h), and returns them in the
 * order in which they were added. The bytes depend only on the rows. One thread at a time. */
#ifndef TIDEMARK_TSDB_STORE_BLOCK_QUEUE_H
#define TIDEMARK_TSDB_STORE_BLOCK_QUEUE_H

#include "tsdb/store/part.h"

enum block_form { FORM_COLUMNS, FORM_STRANDS, FORM_SHARED, FORM_BUNDLE, FORM_ENCODED };

/* A block that is to be written. It borrows its input. */
struct block_plan {
    enum block_form form;
    enum encoding_set encodings;
    uint64_t table_id;
    struct part_block entry;          /* for the part's index; it lacks the offset and the size */
    const struct rows *rows;          /* NULL for FORM_ENCODED */
    size_t from;                      /* the first of entry.row_count rows */
    const struct shared_rows *shared; /* holds 'rows', for FORM_SHARED and FORM_BUNDLE */
    struct bytes encoded;             /* for FORM_ENCODED */
};

/* Appends the block to 'out', on this thread. */
void block_plan_encode(const struct block_plan *p, struct buf *out);

struct block_queue;

/* Returns NULL if the process has no work threads. That queue stays empty and accepts nothing. */
struct block_queue *block_queue_open(void);
/* Adds a copy of the block, and borrows its table. Returns false if the queue has no space, or is
 * empty and would gain nothing from the block. */
bool block_queue_push(struct block_queue *q, const struct block_plan *p);
/* Waits for the oldest block, and returns it as FORM_ENCODED. It is valid until the next call.
 * Returns false if the queue is empty. */
bool block_queue_pop(struct block_queue *q, struct block_plan *out);
void block_queue_close(struct block_queue *q); /* discards the remaining blocks */

#endif
