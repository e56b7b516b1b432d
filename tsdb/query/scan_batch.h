/* SPDX-License-Identifier: Apache-2.0 */
/* The output of a scan (scan.h): a batch of rows, stored column by column.
 *
 * Each value is one 64-bit word:
 *
 *   TIMESTAMP, INT16, INT32, INT64   the integer, sign-extended
 *   DOUBLE                           its bits
 *   FLOAT                            its bits in the low half
 *   BOOL                             0 or 1
 *   STRING, BYTES                    a handle for scan_batch_string()
 *
 * The word of a null is 0. A batch of rows in series order points into the
 * decoded rows, without a copy. A batch is read-only and belongs to its scan. */
#ifndef TIDEMARK_TSDB_QUERY_SCAN_BATCH_H
#define TIDEMARK_TSDB_QUERY_SCAN_BATCH_H

#include "tsdb/catalog/table.h"

struct aggregate_state;
struct series;

/* The strings of one column in an unordered scan. The column's words are positions in 'handles', also
 * those of nulls, which have the empty string. */
struct batch_dictionary {
    const uint64_t *handles;
    size_t count; /* 0: the column has no dictionary */
    struct bytes heap;
};

struct batch_column {
    const char *name; /* for an aggregate, a name such as "avg(x)" */
    enum value_type type;
    const uint64_t *words; /* one for each row */
    const uint8_t *nulls;  /* one byte for each row, 1 for null; NULL: no value is null */
    struct batch_dictionary dictionary;
};

/* A series that has rows in the batch. With aggregates it stands for a group. */
struct batch_series {
    uint64_t id;       /* series id or group number; the same in all batches of a scan */
    struct bytes tags; /* for scan_batch_tag(); valid as long as the view */
    size_t first_row;  /* in series order, the rows extend to the next series' 'first_row' */
    const struct series *series; /* for tsdb_query.series; NULL for a group */
};

struct scan_batch {
    /* These fields are the same in all batches of a scan. */
    const struct table *table;
    uint64_t index;                /* the result is the state after this log index */
    const uint32_t *tag_positions; /* the tags of the result, as positions in table->tags */
    size_t tag_count;
    struct batch_column *columns;
    size_t column_count;

    /* The rows. Without rows, the columns have only their names and types. */
    size_t row_count;
    const struct batch_series *series; /* in the order of their first rows */
    size_t series_count;
    const uint32_t *series_of_row; /* positions in 'series'; NULL if there is only one */
    struct bytes strings;          /* the heap that string handles refer to */
    /* Partial scans only: one state for each row and aggregate. */
    const struct aggregate_state *states;

    /* Progress. */
    bool is_incomplete;  /* see tsdb_scan_complete() */
    bool first;          /* this is the first batch */
    bool done;           /* this is the last batch */
    uint64_t rows_total; /* returned or counted so far, this batch included */
};

/* The string of a word that is not null. Valid as long as the batch. */
struct bytes scan_batch_string(const struct scan_batch *b, uint64_t word);

struct batch_tag {
    bool null;
    uint64_t word;     /* as in a column; 0 for STRING and BYTES */
    struct bytes text; /* STRING, BYTES; valid as long as the view */
};

/* Tag number 'tag' (below tag_count) of series number 'series' (below series_count). */
struct batch_tag scan_batch_tag(const struct scan_batch *b, size_t series, size_t tag);

#endif
