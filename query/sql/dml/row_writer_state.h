/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a row writer. row_values.c appends values, and sql_row_writer.c makes requests. */
#ifndef TIDEMARK_SQL_CHANGES_ROW_WRITER_STATE_H
#define TIDEMARK_SQL_CHANGES_ROW_WRITER_STATE_H

#include "proto/write_builder.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/dml/buckets/dumped_history.h"
#include "sql/dml/sql_row_writer.h"

struct row_field {
    const char *name;
    enum value_type stored;
    enum sql_type type;
    uint32_t size_max;
    bool not_null;
    bool takes_infinity;
    bool tries_plain_jsonb;
    int64_t integer_max;         /* of a signed integer type; else 0 */
    struct sql_stored_type form; /* how a value of a declared SQL type is stored */
    struct built_column *column; /* NULL for a tag */
};

enum { ROW_DATE_SIZE = 10 };

struct sql_row_writer {
    struct sql_context *context;
    struct sql_transaction *transaction;
    sql_request_taker *taker; /* receives the finished requests; NULL: they go to the transaction */
    void *taker_self;
    size_t request_rows_max; /* 0: only the size ends a request */
    const struct sql_targets *targets;
    const struct table *table;
    const char *missing; /* a NOT NULL column that is not among the targets, or NULL */
    int64_t time_unit;   /* in nanoseconds */
    uint64_t row_total;
    uint64_t size_total;
    struct sql_arena scratch;
    bool scratch_used;
    struct dumped_history_notices told;
    uint8_t date[ROW_DATE_SIZE]; /* the date that was parsed last, and its seconds since 1970 */
    int64_t date_s;

    /* State for tables with defaults or hidden fields. */
    struct sql_arena arena;
    /* The given targets, followed by the fields that the writer fills in. */
    struct sql_targets extended;
    size_t given_count;
    struct row_default *defaults; /* for each target */
    /* Defaults that are computed together in one query; may be NULL. */
    struct joint_defaults *joint;
    size_t pending_row_size; /* estimated bytes of one row's volatile defaults */
    int64_t row_id_next;
    uint64_t row_id_count;

    struct write_builder request;
    struct row_field fields[]; /* for each target */
};

bool sql_row_writer_fail_null(struct sql_row_writer *w, const char *column);

/* --- row_defaults.c --- */

struct sql_targets sql_row_defaults_extend(struct sql_arena *a, const struct sql_targets *given);
void sql_row_defaults_bind(struct sql_row_writer *w);
bool sql_row_defaults_put(struct sql_row_writer *w);         /* call at the end of each row */
bool sql_row_defaults_put_pending(struct sql_row_writer *w); /* call at the end of each request */

#endif
