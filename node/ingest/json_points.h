/* SPDX-License-Identifier: Apache-2.0 */
/* Hands the records of a JSON request (ingest/json/json_records.h) to the two writers: as points to a
 * batch if the table is plain, and otherwise to SQL's writer. */
#ifndef TIDEMARK_NODE_INGEST_JSON_POINTS_H
#define TIDEMARK_NODE_INGEST_JSON_POINTS_H

#include "ingest/json/json_records.h"
#include "ingest/lines/line_source.h"

struct ingest_records;

struct json_points {
    struct line_source source;
    struct json_records *records; /* borrowed */
    struct line_tag *tags;
    size_t tag_capacity;
    struct line_field *fields;
    size_t field_capacity;
};

/* The struct must not move afterwards. */
void json_points_init(struct json_points *p, struct json_records *records, struct bytes table);
void json_points_deinit(struct json_points *p); /* accepts a zeroed struct */

/* Adds the records from 'offset' on, for a table that is not plain. */
void json_points_add_rest(struct json_points *p, const struct table *table, size_t offset,
                          struct ingest_records *r);

#endif
