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
 *
 * Numbers without a size are varints. A set is part of a struct version, and is immutable there.
 * The apply lane counts its references, and any thread may read it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_STATE_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_STATE_H

#include "tsdb/catalog/catalog.h"
#include "tsdb/query/query.h"
#include "tsdb/rollup/rollup_marks.h"

struct rollup_state {
    unsigned references;
    uint64_t id; /* of the view. The next three repeat its definition */
    uint64_t source_id;
    uint64_t parent_id;
    struct bucket_scale scale;
    int64_t watermark;
    int64_t frozen;
    uint64_t refresh_index; /* of the last entry that has changed stored buckets */
    uint64_t awaited_index; /* the marks up to it are awaited by a user */
    struct rollup_marks marks;
};

/* NULL is an empty set. */
struct rollups {
    unsigned references;
    uint64_t time_ms; /* of the voters, as the log has last stated it; 0: it has not */
    size_t count;
    struct rollup_state **items; /* one reference each */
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

/* The state of view 'id', to be changed. *r is first replaced by a copy, if it is shared. Pointers
 * to states that were found before may then be those of the old set. */
struct rollup_state *rollups_edit(struct rollups **r, uint64_t id);
void rollups_set_time(struct rollups **r, uint64_t time_ms);

/* Gives *r a state for exactly the materialized views of the catalog. */
void rollups_follow(struct rollups **r, const struct catalog *c);

/* The table or view whose rows or buckets a view is computed from. */
static inline uint64_t rollup_input_id(const struct rollup_state *s)
{
    return s->parent_id != 0 ? s->parent_id : s->source_id;
}

/* Whether 's' is stacked on view 'id', directly or not. */
bool rollups_is_stacked_on(const struct rollups *r, const struct rollup_state *s, uint64_t id);

/* Marks the whole buckets around the mark's times, as far as they are stored and not frozen. */
void rollups_mark(struct rollups **r, uint64_t id, struct rollup_mark mark);
/* Marks the views above view 'id', whose frozen buckets change without a write. */
void rollups_mark_stacked(struct rollups **r, uint64_t id, struct rollup_mark mark);

/* Raises the frozen boundary to a start of a bucket. */
void rollup_freeze(struct rollup_state *s, int64_t frozen);
/* Whether all buckets with times up to 'last' are frozen, or stored and clean. */
bool rollup_can_freeze(const struct rollup_state *s, int64_t last);
/* The start of the first dirty bucket that is not frozen. INT64_MAX: there is none. */
int64_t rollup_first_dirty(const struct rollup_state *s);
/* Freezes those buckets of view 'id', as far as they are stored. */
void rollups_freeze_stored(struct rollups **r, uint64_t id, int64_t last);

/* The start of the bucket around a time, and the first start that is not before it. */
int64_t rollup_round_down(const struct bucket_scale *scale, int64_t time);
int64_t rollup_round_up(const struct bucket_scale *scale, int64_t time);

/* The stored time of a store at a time since 1970 in ms, or the nearest that fits. It needs a unit. */
int64_t rollup_time_at(const struct table *store, int64_t ms);

/* The twin of a series of the source (tsdb/catalog/rollup_definition.h). NULL: it has none. */
enum { ROLLUP_TWIN_KEY_SIZE = 10 };
struct bytes rollup_twin_key(const struct table *store, uint64_t series_id,
                             uint8_t key[ROLLUP_TWIN_KEY_SIZE]);
struct series *rollup_twin(const struct table *store, uint64_t series_id);
/* Whether any materialized view has a twin of that series of table 'source_id'. */
bool rollups_have_twin(const struct rollups *r, const struct catalog *c, uint64_t source_id,
                       uint64_t series_id);

void rollups_encode(const struct rollups *r, struct buf *out); /* an empty set gives nothing */
/* Sets in->bad if it is malformed, or does not fit the catalog. */
struct rollups *rollups_decode(struct cursor *in, const struct catalog *c);

#endif
