/* SPDX-License-Identifier: Apache-2.0 */
/* Points that another parser gives to a batch (line_batch.h) in place of lines. The points of one
 * source are all for one table, and their names and texts have no escapes.
 *
 *   start ──► next ── (keep) ── next ... ──► stop, if the batch is full ──► start ... */
#ifndef TIDEMARK_TSDB_LINES_LINE_SOURCE_H
#define TIDEMARK_TSDB_LINES_LINE_SOURCE_H

#include "proto/influx/line_protocol.h"
#include "tsdb/account/write_tally.h"

struct table;

struct line_tag {
    struct bytes name;
    struct bytes value; /* its data pointer is never NULL */
};

/* A parsed point, valid until the next point is read. Its names stay valid until the next
 * start(). */
struct line_point {
    uint64_t number; /* nonzero and increasing; identifies the point in error messages */
    size_t offset;   /* rising, and below the size of the batch's text */
    /* Identifies the series: equal bytes imply equal tags. The first byte is not 0. */
    struct bytes series;
    struct line_tag *tags;
    size_t tag_count;
    struct line_field *fields;
    size_t field_count;
    int64_t time; /* in the unit of the batch's options */
    bool uses_clock;
    bool is_type_conflict;   /* the point was refused for a type conflict */
    struct bytes bad_column; /* the column with the type conflict */
    /* Set if equal tags always give an equal 'series', and if 'series' and the tag values stay
     * valid while the batch is read. */
    bool is_canonical;
    struct write_doubts doubts;
};

struct line_source {
    struct bytes table;
    struct bytes time_name; /* name of the time column if the table is created */
    /* Starts reading. 'table' is NULL if it does not exist yet. 'offset' is 0, or the offset of the
     * point at which the previous batch stopped. */
    void (*start)(void *self, const struct table *table, size_t offset);
    /* Reads the next point, and returns LINE_FIELD on success. After LINE_BAD, only the point's
     * number is set, and 'e' has the reason. */
    enum line_step (*next)(void *self, struct line_point *point, struct err *e);
    void (*keep)(void *self); /* called when the point is accepted; may be NULL */
    void (*stop)(void *self); /* called when the point is left for the next batch; may be NULL */
    void *self;
    /* Appends the tidemark.v1.TableDefinition of a new table, without the database and table names.
     * Called after start(). If NULL, the definition is derived from the points. */
    void (*define)(void *self, struct buf *out);
    /* Returns whether the table accepts all points unchanged, and if so sets *latest to their
     * latest time. The batch may then call put_request() instead of next(). Called after start().
     * May be NULL. */
    bool (*fits_whole)(void *self, const struct table *table, int64_t *latest);
    /* Appends a write request with points from 'offset' on, and returns their number. The offsets
     * count the points, up to 'end'. */
    size_t (*put_request)(void *self, const struct table *table, size_t offset, size_t size_max,
                          struct buf *out);
    /* The next source, which supplies the offsets from 'end' on, or NULL. No two sources may use
     * the same 'series' bytes. */
    const struct line_source *following;
    size_t end;
};

#endif
