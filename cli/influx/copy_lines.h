/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the rows of InfluxDB's response into line protocol, without changing a value.
 *
 * A row is the time, and then one value or null for each column of the table. One thread. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_LINES_H
#define TIDEMARK_CLI_INFLUX_COPY_LINES_H

#include "cli/influx/copy_response.h"
#include "cli/influx/copy_table.h"

struct copy_lines {
    const struct copy_table *table;
    struct buf *names; /* escaped column names */
    bool *is_writable; /* per column: whether line protocol can express its name */
    struct bytes *cells;
    struct buf series; /* escaped measurement and tags */
    bool is_series_writable, is_series_mangled;
    struct buf text, other; /* scratch */
};

struct copy_line {
    size_t value_count; /* 0: nothing was appended */
    bool is_writable;   /* false: line protocol cannot express one of the names or tags */
    bool is_mangled;    /* InfluxDB has replaced bytes that are not UTF-8 */
};

void copy_lines_init(struct copy_lines *l, const struct copy_table *table); /* borrows 'table' */
void copy_lines_deinit(struct copy_lines *l);

/* Starts the rows of a series. False: the response is malformed. */
bool copy_lines_begin(struct copy_lines *l, const struct copy_series *series);
/* Appends one line with its newline. False: the row is malformed, and 'out' may hold a partial
 * line. */
bool copy_lines_put(struct copy_lines *l, struct bytes row, struct buf *out,
                    struct copy_line *line);

#endif
