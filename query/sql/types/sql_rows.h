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
    struct sql_arena arena; /* of the values that are pointers */
    struct sql_rows_column *columns;
    size_t width;
    size_t count;
    size_t capacity;
};

void sql_rows_init(struct sql_rows *r, struct sql_context *c, const enum sql_type *types,
                   size_t width);
void sql_rows_deinit(struct sql_rows *r); /* rows of zeros are fine */
/* Makes room for that many rows in all. */
void sql_rows_reserve(struct sql_rows *r, size_t count);
/* Gives up a reservation that has proved much too large. */
void sql_rows_trim(struct sql_rows *r);
/* Appends 'count' rows of one vector for each column. 'selection' lists them; NULL: the first. */
void sql_rows_append(struct sql_rows *r, const struct sql_vector *vectors,
                     const uint32_t *selection, size_t count);
/* Appends all rows of the same types from any context. 'other' can then only be deinitialized. */
void sql_rows_adopt(struct sql_rows *r, struct sql_rows *other);
/* Appends a row of one datum for each column. */
void sql_rows_add(struct sql_rows *r, const struct sql_datum *row);
/* A column from row 'first' on. Valid until the next append. */
struct sql_vector sql_rows_vector(const struct sql_rows *r, size_t column, size_t first);

/* In a selection for sql_gather(): a null. */
#define SQL_NO_ROW UINT32_MAX

/* The selected rows of a vector. Values that are pointers are not copied. */
struct sql_vector sql_gather(struct sql_arena *a, struct sql_vector v, const uint32_t *selection,
                             size_t count);
struct sql_vector sql_repeat(struct sql_arena *a, struct sql_datum datum, size_t count);

#endif
