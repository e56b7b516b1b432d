/* SPDX-License-Identifier: Apache-2.0 */
/* Rows held in memory, column by column. They own copies of their values, and their memory counts
 * toward the limit of the statement. */
#ifndef TIDEMARK_SQL_TYPES_SQL_ROWS_H
#define TIDEMARK_SQL_TYPES_SQL_ROWS_H

#include "sql/types/sql_type.h"

struct sql_rows_column {
    enum sql_type type;
    union sql_value *values;
    uint8_t *nulls;
    bool has_nulls;
};

struct sql_rows {
    struct sql_arena arena; /* holds the data of pointer values, such as texts */
    struct sql_rows_column *columns;
    size_t width;
    size_t count;
    size_t capacity;
};

void sql_rows_init(struct sql_rows *r, struct sql_context *c, const enum sql_type *types,
                   size_t width);
void sql_rows_deinit(struct sql_rows *r); /* also accepts a zeroed struct */
/* Reserves capacity for 'count' rows in total. */
void sql_rows_reserve(struct sql_rows *r, size_t count);
/* Shrinks the capacity if it is much larger than the row count. */
void sql_rows_trim(struct sql_rows *r);
/* Appends 'count' rows, given as one vector per column. 'selection' holds their indexes, or is NULL
 * for the first 'count' rows. */
void sql_rows_append(struct sql_rows *r, const struct sql_vector *vectors,
                     const uint32_t *selection, size_t count);
/* Moves all rows of 'other' to the end of 'r'. The column types must match, but the contexts may
 * differ. 'other' can then only be deinitialized. */
void sql_rows_adopt(struct sql_rows *r, struct sql_rows *other);
/* Appends a row of one datum for each column. */
void sql_rows_add(struct sql_rows *r, const struct sql_datum *row);
/* A column from row 'first' on. Valid until the next append. */
struct sql_vector sql_rows_vector(const struct sql_rows *r, size_t column, size_t first);

/* A row index for which sql_gather() outputs a null. */
#define SQL_NO_ROW UINT32_MAX

/* The selected rows of a vector. Values that are pointers are not copied. */
struct sql_vector sql_gather(struct sql_arena *a, struct sql_vector v, const uint32_t *selection,
                             size_t count);
struct sql_vector sql_repeat(struct sql_arena *a, struct sql_datum datum, size_t count);

#endif
