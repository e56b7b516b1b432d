/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and validates one tidemark.v1.WriteRequest in place.
 *
 * Numbers and strings stay in the request's bytes wherever possible. Names, types, counts,
 * nulls and UTF-8 are all checked before the first row is stored, so a write is atomic. The
 * same request and catalog give the same result on every node.
 *
 * A batch is reused for the next request, and borrows from the request and the catalog until
 * then. It belongs to one thread. */
#ifndef TIDEMARK_TSDB_STORE_WRITE_BATCH_H
#define TIDEMARK_TSDB_STORE_WRITE_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/series.h"
#include "tsdb/core/arena.h"

struct write_column {
    size_t place; /* column position in the table */
    enum value_type type;
    struct bytes values;         /* 8 bytes per row, as in rows.h; 1 byte for BOOL */
    const struct bytes *strings; /* STRING, BYTES: one value per row */
    struct bytes nulls;          /* null bitmap; empty if no value is null */
};

struct write_series {
    struct bytes key;
    struct bytes tags;
    uint64_t hash;         /* hash of 'key' */
    bool used;             /* at least one row belongs to this series */
    struct series *series; /* set when the rows are stored */
};

struct write_batch {
    bool after_gaps;          /* the log may have lost entries; see table_need_id() */
    uint32_t cluster_version; /* of the catalog that the request was read with */
    struct table *table;
    size_t row_count;
    size_t column_count;
    struct write_column *columns; /* the first is the timestamp */
    size_t absent_count;
    uint32_t *absent; /* positions of the table's columns that the request omits */
    size_t series_count;
    struct write_series *series;
    const uint32_t *series_of_row; /* NULL: all rows are of series[0] */
    struct arena arena;
};

void write_batch_deinit(struct write_batch *w); /* a zeroed struct is a valid empty batch */
/* Parses and validates a request. ERR_NOT_FOUND: unknown database, table, column or tag. ERR_STATE:
 * the request is for an earlier table of the same name. ERR_INVALID, ERR_RANGE: see the error
 * text. */
MUST_CHECK enum err_code write_batch_read(struct write_batch *w, const struct catalog *catalog,
                                          struct bytes request, struct err *e);
/* Like write_batch_read(), but keeps the memory of earlier requests, so that copies of the struct
 * stay valid. */
MUST_CHECK enum err_code write_batch_read_next(struct write_batch *w, const struct catalog *catalog,
                                               struct bytes request, struct err *e);

/* Returns an upper bound on the memory for the batch's rows, excluding strings. */
uint64_t write_batch_memory(const struct write_batch *w);

static inline struct write_series *write_batch_series(const struct write_batch *w, size_t row)
{
    return &w->series[w->series_of_row == NULL ? 0 : w->series_of_row[row]];
}

static inline int64_t write_batch_time(const struct write_batch *w, size_t row)
{
    return (int64_t)bytes_get_u64(w->columns[0].values.data + row * 8);
}

/* Returns the first row after 'from' that belongs to another series, or 'end'. */
static inline size_t write_batch_run_end(const struct write_batch *w, size_t from, size_t end)
{
    size_t to = w->series_of_row == NULL ? end : from + 1;
    while (to < end && w->series_of_row[to] == w->series_of_row[from]) {
        to++;
    }
    return to;
}

static inline bool write_column_is_null(const struct write_column *c, size_t row)
{
    return c->nulls.size > 0 && (c->nulls.data[row / 8] >> (row % 8) & 1) != 0;
}

#endif
