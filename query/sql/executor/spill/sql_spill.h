/* SPDX-License-Identifier: Apache-2.0 */
/* Rows that an operator keeps on disk because they do not fit in its memory.
 *
 *   open ──► WRITING ── finish, or the first read ──► READING ── close ──► (freed)
 *                                                       └─ rewind ─┘
 *
 * Rows of every type come back in the order in which they were written. They are stored as chunks
 * in a byte stream of spill_stream.h, which checks them and removes them:
 *
 *   chunk:   row count u32 | column | column | ...
 *   column:  form u8 | a flag u8 for each row, if it has nulls | objects, or spill_words.h
 *
 * Only the statement that wrote a chunk reads it, so the values have the machine's byte order.
 *
 * A failure is the statement's sticky error. After it, writes do nothing and reads return no rows.
 * Every function but sql_spill_close() may leave the guard. The statement's thread only. */
#ifndef TIDEMARK_SQL_EXECUTOR_SPILL_SQL_SPILL_H
#define TIDEMARK_SQL_EXECUTOR_SPILL_SQL_SPILL_H

#include "sql/executor/executor.h"

enum {
    SQL_SPILL_PARTITIONS = 16,
    SQL_SPILL_DEPTH_MAX = 6, /* most times that a row may be partitioned */
    /* With a budget below this many bytes, an operator spills even its first rows. */
    SQL_SPILL_SIZE_MIN = 1024,
};

/* --- when to spill --- */

/* The bytes that an operator may hold in all, if it holds 'held' now. That is work_mem, but at most
 * half of what the statement and the node could still give it, so that it can double a table.
 * 'depth' is 0 for the operator's input, and otherwise counts how often its rows were spilled.
 * SIZE_MAX: it must not spill, because there is no spill space or the maximum depth is reached. */
size_t sql_spill_budget(const struct sql_context *c, size_t held, unsigned depth);

/* Whether an operator that holds 'held' bytes should spill. Operators check this after each batch
 * that they store. */
static inline bool sql_spill_wanted(const struct sql_context *c, size_t held, unsigned depth)
{
    return held > sql_spill_budget(c, held, depth);
}

/* The bytes of a stored row, without the objects that it points to. */
static inline size_t sql_row_size(const struct sql_rows *rows)
{
    return rows->width * (sizeof(union sql_value) + 1);
}

/* The bytes that stored rows hold. */
size_t sql_rows_size(const struct sql_rows *rows);

/* --- a sequence of rows --- */

struct sql_spill;

/* Opens an empty spill, copying 'types'. EXPLAIN ANALYZE reports its bytes at the plan node of
 * 'op'. */
struct sql_spill *sql_spill_open(struct sql_operator *op, const enum sql_type *types, size_t width);
void sql_spill_close(struct sql_spill *s); /* frees its disk space; NULL is fine */
/* Appends any number of rows, as sql_rows_append() does. */
void sql_spill_write(struct sql_spill *s, const struct sql_vector *vectors,
                     const uint32_t *selection, size_t count);
/* Ends the writing and frees its buffers. */
void sql_spill_finish(struct sql_spill *s);
uint64_t sql_spill_count(const struct sql_spill *s); /* number of rows written */
/* The next rows, at most a batch; 0 at the end. *vectors has one vector for each column. The
 * vectors and their values are valid until the next read. */
size_t sql_spill_read(struct sql_spill *s, const struct sql_vector **vectors);
void sql_spill_rewind(struct sql_spill *s);
/* Opens another reader of a finished spill, at its first row. Close it before 's'. */
struct sql_spill *sql_spill_open_reader(struct sql_operator *op, const enum sql_type *types,
                                        const struct sql_spill *s);

/* For access in any order, in place of sql_spill_write() and sql_spill_read(). The first function
 * writes as many of the rows as make one chunk, and returns their number. The second reads the
 * chunk at an offset that the first has set. */
size_t sql_spill_write_chunk(struct sql_spill *s, const struct sql_vector *vectors, size_t count,
                             uint64_t *offset);
size_t sql_spill_read_chunk(struct sql_spill *s, uint64_t offset,
                            const struct sql_vector **vectors);

/* --- hash partitions (spill_partitions.c) --- */

/* Rows divided by a hash of their keys. Equal keys get the same index in all partitions of one
 * depth, and nulls equal each other. Each depth has another hash. A zeroed struct counts as
 * closed. */
struct sql_partitions {
    struct sql_operator *op;
    enum sql_type *types;
    size_t width;
    size_t key_count; /* number of leading columns that form the key */
    unsigned depth;
    /* May be set before the first write, for one integer key. Ranges of 2^range_bits keys then take
     * the partitions in turn, and no hash is used. */
    unsigned range_bits;
    struct sql_spill *parts[SQL_SPILL_PARTITIONS]; /* NULL: no rows */
};

void sql_partitions_init(struct sql_partitions *p, struct sql_operator *op,
                         const enum sql_type *types, size_t width, size_t key_count,
                         unsigned depth);
void sql_partitions_deinit(struct sql_partitions *p);
/* As sql_spill_write(). The rows of a partition keep their order. */
void sql_partitions_write(struct sql_partitions *p, const struct sql_vector *vectors,
                          const uint32_t *selection, size_t count);
void sql_partitions_write_rows(struct sql_partitions *p, const struct sql_rows *rows);
/* Ends the writing of all partitions and frees their buffers. */
void sql_partitions_finish(struct sql_partitions *p);
/* Gives one partition to the caller, who closes it. NULL: it has no rows, or was taken. */
struct sql_spill *sql_partitions_take(struct sql_partitions *p, size_t index);

#endif
