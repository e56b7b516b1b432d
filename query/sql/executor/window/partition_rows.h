/* SPDX-License-Identifier: Apache-2.0 */
/* Gives access by number to the rows of a window's partition, which need not fit in memory.
 *
 * A partition consists of any number of pages on disk, followed by a tail in the operator's memory.
 * The pages that were used last are cached. Window functions move a few positions forward through
 * the partition, so a small cache is enough. A value stays valid until SQL_PARTITION_PAGES_MIN
 * other pages have been used.
 *
 * Errors and threads are as in sql_spill.h. After an error, a row may have the values of another. */
#ifndef TIDEMARK_SQL_EXECUTOR_WINDOW_PARTITION_ROWS_H
#define TIDEMARK_SQL_EXECUTOR_WINDOW_PARTITION_ROWS_H

#include "sql/executor/executor.h"

enum { SQL_PARTITION_PAGES_MIN = 8 };

struct sql_span {
    size_t start;
    size_t end;
};

/* Adjacent rows of a partition that are in memory. */
struct sql_partition_piece {
    struct sql_span span;
    const struct sql_rows *rows;
    size_t first; /* the index in 'rows' of the row span.start */
};

struct sql_partition_pages;

/* Starts as {.op = op}. */
struct sql_partition {
    struct sql_operator *op;
    size_t count;
    struct sql_partition_piece current; /* has the row that was used last */
    struct sql_partition_piece tail;
    struct sql_partition_pages *pages; /* NULL: no row is on disk */
};

/* Removes all rows, and frees their memory and disk space. */
void sql_partition_clear(struct sql_partition *p);
/* Appends the first 'count' of 'rows' to the pages on disk. */
void sql_partition_spill(struct sql_partition *p, const struct sql_rows *rows, size_t count);
/* Appends the last rows, at least one, which it borrows. Reading may begin. */
void sql_partition_finish(struct sql_partition *p, const struct sql_rows *rows,
                          struct sql_span tail);

/* The slow path of sql_partition_seek(). */
void sql_partition_turn(struct sql_partition *p, size_t row);

/* Makes p->current the piece that has the row. Returns the row's index in p->current.rows. */
static inline size_t sql_partition_seek(struct sql_partition *p, size_t row)
{
    if (row < p->current.span.start || row >= p->current.span.end) {
        sql_partition_turn(p, row);
    }
    return p->current.first + (row - p->current.span.start);
}

static inline struct sql_datum sql_partition_at(struct sql_partition *p, size_t column, size_t row)
{
    size_t index = sql_partition_seek(p, row);
    const struct sql_rows_column *c = &p->current.rows->columns[column];
    return (struct sql_datum){c->values[index], c->nulls[index] != 0};
}

#endif
