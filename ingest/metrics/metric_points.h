/* SPDX-License-Identifier: Apache-2.0 */
/* Gives the rows of a write (metric_write.h) to a batch (ingest/lines/line_batch.h), and defines the
 * tables that are missing.
 *
 * The offset of a point is its position among the rows of all tables, and its number is one more.
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_METRICS_METRIC_POINTS_H
#define TIDEMARK_TSDB_METRICS_METRIC_POINTS_H

#include "ingest/lines/line_source.h"
#include "ingest/metrics/metric_write.h"

enum { METRIC_COLUMNS_MAX = 3, METRIC_UNIT_NS = 1000 * 1000 };

struct metric_points {
    const struct line_source *first; /* NULL: there are no rows */
    size_t text_size;                /* the text size to pass to line_batch_read() */

    /* Private to metric_points.c. */
    const struct metric_write *write;
    struct line_source sources[METRIC_TABLE_COUNT];
    enum metric_table table;
    size_t offset;
    struct line_tag tags[METRIC_TAG_COUNT];
    struct line_field fields[METRIC_COLUMNS_MAX];
};

/* Borrows the write, which must not change afterwards. The struct must not move, and owns nothing. */
void metric_points_init(struct metric_points *p, const struct metric_write *w);
const char *metric_table_name(enum metric_table table);

/* Reads the point at 'offset' and returns its table. The point is valid until the next read. */
enum metric_table metric_points_read(struct metric_points *p, size_t offset,
                                     struct line_point *point);
/* Whether a tidemark.v1.WriteRequest names the tag __name__ first, as writes of metric samples
 * do. */
bool metric_points_are_in(struct bytes write_request);

#endif
