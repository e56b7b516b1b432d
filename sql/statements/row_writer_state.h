/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a row writer. row_values.c appends values, and sql_row_writer.c makes requests. */
#ifndef TIDEMARK_SQL_STATEMENTS_ROW_WRITER_STATE_H
#define TIDEMARK_SQL_STATEMENTS_ROW_WRITER_STATE_H

#include "sql/statements/sql_row_writer.h"

struct row_field {
    const char *name;
    enum value_type stored;
    enum sql_type type;
    uint32_t size_max;
    bool not_null;
    bool is_tag;
    size_t tag_position; /* among the tags of the request */
    struct buf values;   /* of a column: as in its message, strings with their field headers */
    size_t last_start;   /* of the last string in 'values' */
    struct buf nulls;    /* of a column: a bit a row, up to the last null */
};

struct series_slot {
    uint64_t hash;
    uint32_t offset; /* of the SeriesTags message in 'series' */
    uint32_t size;
    uint32_t number; /* from 1; 0: the slot is free */
};

enum { ROW_DATE_SIZE = 10 };

struct sql_row_writer {
    struct sql_context *context;
    struct sql_transaction *transaction;
    sql_request_taker *taker; /* NULL: the transaction takes the requests */
    void *taker_self;
    const struct sql_targets *targets;
    const struct table *table;
    const char *missing; /* a column that must not be null and is no target, or NULL */
    int64_t time_unit;   /* in nanoseconds */
    size_t tag_count;
    uint64_t row_total;
    uint64_t size_total;
    struct sql_arena scratch;
    bool scratch_used;
    uint8_t date[ROW_DATE_SIZE]; /* the date that was parsed last, and its seconds since 1970 */
    int64_t date_s;

    /* The current row. */
    struct buf tags; /* its SeriesTags message */
    uint8_t tag_nulls[LIMIT_TAGS_MAX / 8];
    bool has_null_tag;

    /* The current request. */
    size_t row_count;
    size_t size;      /* about, at most */
    size_t base_size; /* of the names */
    struct buf series;
    struct buf series_of_row;
    struct series_slot *slots;
    size_t slot_count; /* a power of two */
    size_t series_count;
    struct series_slot last; /* of the previous row */

    struct row_field fields[]; /* for each target */
};

bool sql_row_writer_fail_null(struct sql_row_writer *w, const char *column);

/* Appends 'size' bytes, which the caller fills. */
static inline uint8_t *row_extend(struct buf *b, size_t size)
{
    if (b->capacity - b->size < size) {
        buf_reserve(b, size);
    }
    b->size += size;
    return b->data + b->size - size;
}

#endif
