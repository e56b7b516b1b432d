/* SPDX-License-Identifier: Apache-2.0 */
/* Points that another parser gives to a batch (line_batch.h) in place of lines. Those of a source are
 * all for one table, and their names and texts have no escapes.
 *
 *   start ──► next ── (keep) ── next ... ──► stop, if the batch is full ──► start ... */
#ifndef TIDEMARK_TSDB_LINES_LINE_SOURCE_H
#define TIDEMARK_TSDB_LINES_LINE_SOURCE_H

#include "proto/influx/line_protocol.h"
#include "tsdb/account/write_tally.h"

struct table;

struct line_tag {
    struct bytes name;
    struct bytes value; /* its data is not NULL */
};

/* It is valid until the next one is read. The names are valid until the next start. */
struct line_point {
    uint64_t number;     /* not 0, and rising; a refusal reports it */
    size_t offset;       /* rising, and below the size of the batch's text */
    struct bytes series; /* equal only for equal tags; its first byte is not 0 */
    struct line_tag *tags;
    size_t tag_count;
    struct line_field *fields;
    size_t field_count;
    int64_t time; /* in the unit of the batch's options */
    bool uses_clock;
    bool is_type_conflict;   /* of a bad point */
    struct bytes bad_column; /* that has the type conflict */
    /* Equal tags have an equal 'series'. That and the tags' values stay valid while the batch reads. */
    bool is_canonical;
    struct write_doubts doubts;
};

struct line_source {
    struct bytes table;
    struct bytes time_name; /* of a new table */
    /* 'table' is NULL if it is new. 'offset' is 0, or that of a point at which a batch stopped. */
    void (*start)(void *self, const struct table *table, size_t offset);
    /* LINE_FIELD: it has read a point. LINE_BAD: only its number is set, and 'e' has the reason. */
    enum line_step (*next)(void *self, struct line_point *point, struct err *e);
    void (*keep)(void *self); /* the point is stored; may be NULL */
    void (*stop)(void *self); /* the point is left for the next batch; may be NULL */
    void *self;
    /* NULL: a new table gets what its points have. Otherwise, after start(), it appends the fields of
     * a tidemark.v1.TableDefinition other than the names. */
    void (*define)(void *self, struct buf *out);
    /* May be NULL. After start(): whether the table takes all points as they are. It then sets their
     * latest time, and the batch may call put_request() in place of next(). */
    bool (*fits_whole)(void *self, const struct table *table, int64_t *latest);
    /* Appends a write request with points from 'offset' on, and returns their number. The offsets
     * count the points, up to 'end'. */
    size_t (*put_request)(void *self, const struct table *table, size_t offset, size_t size_max,
                          struct buf *out);
    uint32_t cluster_version; /* below it, every point is refused */
    /* NULL, or the source of the offsets from 'end' on. No two sources have equal series. */
    const struct line_source *following;
    size_t end;
};

#endif
