/* SPDX-License-Identifier: Apache-2.0 */
/* What the planner knows about stored tables: row counts, and samples of fields.
 *
 * Nothing is stored or replicated, and nobody has to run ANALYZE. A row count comes from the
 * summaries of the parts and from the memory tables. A sample is read when an estimate first needs
 * it. It has short runs of rows from places that are spread over the series and their times, and
 * never touches the object store. The samples of one table line up if the table has not changed
 * between them. A sample that cannot be read is empty, and the statement goes on.
 *
 * A session keeps its samples, within SQL_SAMPLES_SIZE_MAX bytes. It copies those of a large table
 * from another session that has just read them. Not thread-safe. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_SQL_STATISTICS_H
#define TIDEMARK_SQL_PLANNER_JOINS_SQL_STATISTICS_H

#include "sql/catalog/sql_stored_type.h"

enum { SQL_SAMPLES_SIZE_MAX = 1024 * 1024 };

struct sql_sample {
    struct sql_sample *next;
    uint64_t table_id;
    uint32_t table_version;
    size_t source; /* the field, in storage order */
    /* Checked on reuse, because the id of a rolled-back table can go to another table. */
    enum value_type type;
    double table_rows;
    int64_t taken; /* when the sample was read, as a SQL timestamp */

    size_t count;
    uint64_t *words; /* the values; for a variable-length value, its end offset in 'texts' */
    uint8_t *nulls;  /* also set for a value that is too long to keep */
    struct buf texts;
    double distinct; /* estimated distinct values in the whole table; 0: unknown */
    double null_share;
};

/* A session's cache of samples. Zero-initialize it. */
struct sql_samples {
    struct sql_sample *newest;
};

/* Drops the oldest samples until at most 'size_max' bytes remain. 0 frees all. */
void sql_samples_trim(struct sql_samples *samples, size_t size_max);

/* The source of the estimates for the queries of one statement. */
struct sql_statistics {
    struct tsdb_view *view; /* only while binding. NULL: sizes are guessed from the catalog. */
    struct sql_samples *samples;
    struct sql_arena *arena; /* the arena of the statement's plans */
    struct sql_list sizes;   /* the table row counts that the plans are based on */
};

double sql_statistics_rows(struct sql_statistics *s, const struct table *t);
/* Returns a sample of the column 'source', valid until the next sql_samples_trim(). Returns NULL if
 * s->view is NULL. */
const struct sql_sample *sql_statistics_sample(struct sql_statistics *s, const struct table *t,
                                               size_t source);
/* Whether to plan again: a size was guessed, or has doubled or halved. The view must have the
 * catalog of the plans. */
bool sql_statistics_are_stale(const struct sql_statistics *s, const struct tsdb_view *view);

struct sql_stored_value sql_sample_value(const struct sql_sample *s, bool is_long, size_t row);

#endif
