/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the results of a request as InfluxDB does: as one JSON object, as one object for each chunk,
 * or as CSV.
 *
 *   begin ──► ( begin_result ──► ( series ──► row ... ) ... ──► end_result ) ... ──► end
 *
 * A series without rows is left out. To take back a result, restore a copy of the struct and the
 * size of the buffer. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_ANSWER_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_ANSWER_H

#include "influxql/influxql_value.h"

/* The header of a series. The memory that it points to must stay valid until the next series. */
struct influxql_heading {
    const char *name;      /* may be NULL */
    const char *time_name; /* NULL: the rows have no time */
    struct sql_list columns;
    struct sql_list tag_names;
    const struct bytes *tags;
    const struct time_zone *zone; /* for printing times as text; may be NULL */
};

struct influxql_answer {
    struct buf *out;
    bool only_informs; /* the message of this result has the level "info" */
    bool is_csv;
    bool marks_floats; /* print the float 1 as 1.0 */
    /* Nanoseconds per unit of printed times; 0: text in JSON, nanoseconds in CSV. */
    int64_t epoch_ns;
    uint64_t chunk_rows; /* rows per chunk; 0: the response is not chunked */

    /* Private, and zero at the start: */
    size_t statement;
    struct influxql_heading heading;
    uint64_t row_count; /* rows of the current series in this chunk */
    bool has_series;    /* a series of the current result has been started */
};

void influxql_answer_begin(struct influxql_answer *a);
void influxql_answer_begin_result(struct influxql_answer *a, size_t statement);
void influxql_answer_series(struct influxql_answer *a, const struct influxql_heading *heading);
void influxql_answer_row(struct influxql_answer *a, int64_t time,
                         const struct influxql_value *values);
/* Makes a result's only series appear in JSON even if it is empty. Call it after the rows. */
void influxql_answer_keep_series(struct influxql_answer *a);
/* 'error' and 'warning' may be NULL. */
void influxql_answer_end_result(struct influxql_answer *a, const char *error, const char *warning);
void influxql_answer_end(struct influxql_answer *a);

/* Writes the complete response to a rejected request. */
void influxql_answer_refusal(const struct influxql_answer *a, const char *message);
/* Lays out compact JSON with a line for each item. */
void influxql_answer_indent(struct buf *json);

/* Whether the value is printed as null. That includes infinity and NaN, which JSON and line protocol
 * cannot represent. */
bool influxql_is_absent(struct influxql_value v);
/* Appends a number or a boolean as text. */
void influxql_put_plain(struct buf *out, struct influxql_value v);

/* Append parts of a series key, as in line protocol. influxql_put_key_part() escapes the characters
 * in 'special'. influxql_put_tags() omits empty tags, and puts a comma before each tag unless the
 * buffer is empty. */
void influxql_put_key_part(struct buf *out, struct bytes text, const char *special);
void influxql_put_tags(struct buf *out, struct sql_list names, const struct bytes *tags);

#endif
