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

/* What it points to must stay until the next series. */
struct influxql_heading {
    const char *name;      /* may be NULL */
    const char *time_name; /* NULL: the rows have no time */
    struct sql_list columns;
    struct sql_list tag_names;
    const struct bytes *tags;
    const struct time_zone *zone; /* of times as text; may be NULL */
};

struct influxql_answer {
    struct buf *out;
    bool is_csv;
    bool marks_floats;   /* 1.0 in place of 1 */
    int64_t epoch_ns;    /* the unit of times; 0: they are text, or in CSV nanoseconds */
    uint64_t chunk_rows; /* 0: there are no chunks */

    /* Private, and zero at the start: */
    size_t statement;
    struct influxql_heading heading;
    uint64_t row_count; /* of the current series, in this chunk */
    bool has_series;    /* this result has begun one */
};

void influxql_answer_begin(struct influxql_answer *a);
void influxql_answer_begin_result(struct influxql_answer *a, size_t statement);
void influxql_answer_series(struct influxql_answer *a, const struct influxql_heading *heading);
void influxql_answer_row(struct influxql_answer *a, int64_t time,
                         const struct influxql_value *values);
/* After the rows of a result's only series. JSON then has that series even if it is empty. */
void influxql_answer_keep_series(struct influxql_answer *a);
/* Both texts may be NULL. */
void influxql_answer_end_result(struct influxql_answer *a, const char *error, const char *warning);
void influxql_answer_end(struct influxql_answer *a);

/* The whole response to a request that is refused. */
void influxql_answer_refusal(const struct influxql_answer *a, const char *message);
/* Lays out compact JSON with a line for each item. */
void influxql_answer_indent(struct buf *json);

/* The parts of a series key, as in line protocol. The first escapes the special characters. The
 * second leaves out empty tags, and puts a comma before a tag unless the buffer is empty. */
void influxql_put_key_part(struct buf *out, struct bytes text, const char *special);
void influxql_put_tags(struct buf *out, struct sql_list names, const struct bytes *tags);

#endif
