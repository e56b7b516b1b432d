/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of one line, converted to values for the columns of its table (line_table.h).
 *
 * The values wait here until the whole line is known to be valid, so that a refused line leaves
 * no value, column or type in the table.
 *
 * A field that has the name of a tag or of the timestamp column is stored as NAME_field. If a line
 * repeats a field, the last value counts. One thread. */
#ifndef TIDEMARK_TSDB_LINES_LINE_FIELDS_H
#define TIDEMARK_TSDB_LINES_LINE_FIELDS_H

#include "ingest/lines/line_source.h"
#include "ingest/lines/line_table.h"

struct line_cell {
    struct draft_column *column;
    uint64_t word;
    struct bytes text; /* STRING, BYTES */
};

/* A struct of zeros is ready. */
struct line_fields {
    struct line_cell *cells;
    size_t count;
    size_t capacity;
    size_t width;     /* bytes that the cells add to each row of the write request */
    size_t text_size; /* of all cells */
    size_t not_null_count;
    size_t fresh_count;           /* cells whose column is new to the table and its rows */
    bool type_conflict;           /* the line was refused because a column has another type */
    struct bytes conflict_column; /* the name of that column */
};

void line_fields_deinit(struct line_fields *fields);

/* Reads the rest of the reader's line, including its time. An error is the reason to refuse it. */
MUST_CHECK enum err_code line_fields_read(struct line_fields *fields, struct line_tables *set,
                                          struct line_table *t, struct line_reader *r,
                                          struct err *e);
/* The same for the fields of a point, which it changes. */
MUST_CHECK enum err_code line_fields_take(struct line_fields *fields, struct line_tables *set,
                                          struct line_table *t, const struct line_point *point,
                                          struct err *e);

#endif
