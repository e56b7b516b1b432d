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
    struct bytes text; /* the value of a STRING or BYTES column */
};

/* A struct of zeros is ready. */
struct line_fields {
    struct line_cell *cells;
    size_t count;
    size_t capacity;
    size_t width;     /* bytes that the cells add to each row of the write request */
    size_t text_size; /* total bytes of the cells' texts */
    size_t not_null_count;
    size_t fresh_count; /* cells whose column is neither in the table nor in an earlier row */
    bool type_conflict; /* the line was refused because a column has another type */
    struct bytes conflict_column; /* name of the column with the type conflict */
};

void line_fields_deinit(struct line_fields *fields);

/* Reads the fields and the time of the reader's current line. An error means that the line is
 * refused. */
MUST_CHECK enum err_code line_fields_read(struct line_fields *fields, struct line_tables *set,
                                          struct line_table *t, struct line_reader *r,
                                          struct err *e);
/* Like line_fields_read(), for a parsed point. It converts the point's fields in place. */
MUST_CHECK enum err_code line_fields_take(struct line_fields *fields, struct line_tables *set,
                                          struct line_table *t, const struct line_point *point,
                                          struct err *e);

#endif
