/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated state of the materialized views, besides their definitions and buckets.
 *
 *            frozen                       watermark
 *   ───────────┼──────────────────────────────┼───────────► time
 *      final     stored, unless marked dirty    not stored yet
 *
 * Both boundaries are starts of buckets, or INT64_MIN. Only rollup_rewind.h moves them back.
 *
 *   encoded:  time_ms | count | (id | watermark i64 | frozen i64 | refresh index | hurry index
 *                                | marks (rollup_marks.h)) ...              by ascending id
 *             | list of gaps (rollup_coverage.h) ...       for each view, if any has a gap
 *
 * Numbers without a size are varints. A set is part of a struct version, and is immutable there.
 * The apply lane counts its references, and any thread may read it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_STATE_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_STATE_H

#include "tsdb/catalog/catalog.h"
#include "tsdb/query/query.h"
#include "tsdb/rollup/rollup_coverage.h"
#include "tsdb/rollup/rollup_marks.h"

struct rollup_state {
    unsigned references;
    uint64_t id; /* id of the view. The next three fields are copies from its definition */
    uint64_t source_id;
    uint64_t parent_id;
    struct bucket_scale scale;
    int64_t watermark;
    int64_t frozen;
    uint64_t refresh_index; /* log index of the last change to the stored buckets */
    uint64_t awaited_index; /* a user waits for the dirty marks up to this index to be cleared */
    struct rollup_marks marks;
    struct rollup_marks late; /* those of MARK_LATE; they are encoded before the others */
    struct rollup_coverage coverage;
};

struct rollup_link {
    uint64_t source_id;
    size_t position; /* of the view among the items */
};

/* The states of all materialized views. NULL is an empty set. */
struct rollups {
    unsigned references;
    uint64_t time_ms; /* the voters' time as last recorded in the log; 0: none yet */
    size_t count;
    struct rollup_state **items; /* one reference each */
    struct rollup_link *links;   /* one for each item, sorted by source and id */
};

struct rollups *rollups_ref(struct rollups *r);
void rollups_unref(struct rollups *r);
/* Any thread. A set that shares nothing with 'r', so that its owner may change and release it. */
struct rollups *rollups_copy(const struct rollups *r);

static inline size_t rollups_count(const struct rollups *r)
{
    return r != NULL ? r->count : 0;
}

const struct rollup_state *rollups_find(const struct rollups *r, uint64_t id); /* NULL: none */

/* Steps through the views of one table by ascending id, from *at = 0. NULL: the end. Under KEEP every
 * table has views, so code that runs for each write or each table must not visit them all. */
const struct rollup_state *rollups_next_of(const struct rollups *r, uint64_t source_id, size_t *at);

/* Returns a writable state of view 'id'. If *r is shared, it is first replaced by a copy. State
 * pointers obtained earlier may then refer to the old set. */
struct rollup_state *rollups_edit(struct rollups **r, uint64_t id);
void rollups_set_time(struct rollups **r, uint64_t time_ms);

/* Adds and removes states, so that *r matches the materialized views of the catalog. */
void rollups_follow(struct rollups **r, const struct catalog *c);

/* The table or view whose rows or buckets a view is computed from. */
static inline uint64_t rollup_input_id(const struct rollup_state *s)
{
    return s->parent_id != 0 ? s->parent_id : s->source_id;
}

/* Whether 's' is stacked on view 'id', directly or not. */
bool rollups_is_stacked_on(const struct rollups *r, const struct rollup_state *s, uint64_t id);

/* Marks the buckets of view 'id' that overlap the mark's times as dirty, if they are stored and not
 * frozen. */
void rollups_mark(struct rollups **r, uint64_t id, struct rollup_mark mark);
/* Adds a dirty mark to the views stacked on view 'id'. Use it when that view's frozen buckets
 * change without a write. */
void rollups_mark_stacked(struct rollups **r, uint64_t id, struct rollup_mark mark);

/* Raises the frozen boundary to 'frozen', which must be the start of a bucket. */
void rollup_freeze(struct rollup_state *s, int64_t frozen);
/* Whether all buckets with times up to 'last' are frozen, or stored and clean. */
bool rollup_can_freeze(const struct rollup_state *s, int64_t last);
/* The start of the first bucket whose late rows are not absorbed yet. INT64_MAX: there is none. */
int64_t rollup_first_late(const struct rollup_state *s);
/* The same for all levels of a table. */
int64_t rollups_first_late(const struct rollups *all, uint64_t table_id);
/* The start of the first bucket that lacks a change of its rows. INT64_MAX: there is none. */
int64_t rollup_first_dirty(const struct rollup_state *s);
/* Freezes the stored buckets of view 'id' up to time 'last'. */
void rollups_freeze_stored(struct rollups **r, uint64_t id, int64_t last);

/* These round a time down or up to the start of a bucket. */
int64_t rollup_round_down(const struct bucket_scale *scale, int64_t time);
int64_t rollup_round_up(const struct bucket_scale *scale, int64_t time);

/* Converts milliseconds since 1970 to the time unit of a view's store, and saturates on overflow.
 * The store's time must have a unit. */
int64_t rollup_time_at(const struct table *store, int64_t ms);

/* Appends nothing for an empty set. */
void rollups_encode(const struct rollups *r, struct buf *out);
/* Sets in->bad if it is malformed, or does not fit the catalog. */
struct rollups *rollups_decode(struct cursor *in, const struct catalog *c);

/* Bounds the times of a table's rows that count in buckets which start up to 'until'. A reader of
 * those buckets needs the series with such rows, because a bucket may not be stored yet. */
int64_t rollups_last_row_time(const struct rollups *all, uint64_t table_id, int64_t until);

#endif
