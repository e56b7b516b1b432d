/* SPDX-License-Identifier: Apache-2.0 */
/* Row tombstones: tombstones (tombstones.h) that each hide one row, or one time range, of one series.
 * There can be millions of them. They need cluster version 2.
 *
 * A set is a short list of layers, oldest first. A layer is sorted by series and time, and its
 * tombstones do not overlap. A change adds a layer and merges layers of similar size, so it takes
 * logarithmic time on average. Where two tombstones overlap in a merge, the newer one stays.
 *
 * A checkpoint seals the layers, and later changes leave sealed layers alone. A compaction must
 * find the tombstones of its own index also after a restart, so sealing keeps those in their own layer.
 *
 *   encoded:  layers varint | (series varint | series ...) ...
 *   series:   id step varint | table id varint | vgroup u8 | items varint | item ...
 *   item:     gap varint | (index step, zigzag) * 2 + is a range, varint | [width varint]
 *
 * A gap counts from the end of the tombstone before, or from the lowest time.
 *
 * A set is immutable. Any thread. */
#ifndef TIDEMARK_TSDB_STORE_ROW_TOMBSTONES_H
#define TIDEMARK_TSDB_STORE_ROW_TOMBSTONES_H

#include "base/bytes.h"

enum {
    ROW_TOMBSTONES_MAX = 16 * 1024 * 1024, /* deletes are refused beyond this count */
    /* From this count on, compaction rewrites parts to drop tombstones. */
    ROW_TOMBSTONES_MANY = ROW_TOMBSTONES_MAX / 8,
    ROW_TOMBSTONES_LAYERS_MAX = 32,
};

/* A deleted range of one series. It hides the rows written before log index 'index' with a time in
 * [from, until]. */
struct hidden {
    uint64_t index;
    int64_t from;
    int64_t until;
};

/* Deleted ranges, sorted by time and without overlap. */
struct hidden_list {
    const struct hidden *items;
    size_t count;
};

/* The position of the first item that does not end before 'time'. */
size_t hidden_list_find(struct hidden_list l, int64_t time);

struct marked_series {
    uint64_t id;
    uint64_t table_id;
    unsigned vgroup;
};

struct row_tombstones; /* NULL: an empty set */

struct row_tombstones *row_tombstones_ref(struct row_tombstones *m);
void row_tombstones_unref(struct row_tombstones *m);
size_t row_tombstones_count(const struct row_tombstones *m);

/* --- adding. Functions that return a set give the caller one reference. --- */

struct drafted_tombstone;

/* Collects new tombstones in any order. A zeroed struct is empty. */
struct row_tombstones_draft {
    struct drafted_tombstone *items;
    size_t count;
    size_t capacity;
};

void row_tombstones_draft_add(struct row_tombstones_draft *d, struct marked_series series,
                              int64_t from, int64_t until);
/* Returns 'm' plus the drafted tombstones at log index 'index', which must not be below any index
 * in 'm'. Frees the draft. */
struct row_tombstones *row_tombstones_with(struct row_tombstones *m, struct row_tombstones_draft *d,
                                           uint64_t index);

/* Returns a read-only union of both sets, usually without copying tombstones. No tombstone of
 * 'older' may have a higher log index than one of 'newer'. */
struct row_tombstones *row_tombstones_stack(const struct row_tombstones *older,
                                            const struct row_tombstones *newer);

/* --- reading --- */

/* The tombstones of one series, borrowed from the set. A zeroed struct has none. */
struct series_tombstones {
    struct hidden_list lists[ROW_TOMBSTONES_LAYERS_MAX];
    size_t count;
};

void row_tombstones_find(const struct row_tombstones *m, uint64_t series_id,
                         struct series_tombstones *out);
/* Returns whether a tombstone newer than log index 'after' overlaps [from, until]. */
bool series_tombstones_touch(const struct series_tombstones *s, uint64_t after, int64_t from,
                             int64_t until);
/* Returns whether a single tombstone newer than log index 'after' covers all of [from, until]. */
bool series_tombstones_cover(const struct series_tombstones *s, uint64_t after, int64_t from,
                             int64_t until);
/* Clears keep[i] if a tombstone newer than log index 'after' covers times[i]. The times must be
 * sorted. */
void series_tombstones_strike(const struct series_tombstones *s, uint64_t after,
                              const int64_t *times, size_t count, uint8_t *keep);

/* The lowest index of the tombstones of a table; UINT64_MAX: it has none. */
uint64_t row_tombstones_oldest(const struct row_tombstones *m, uint64_t table_id);

/* One table's rows in one part. 'rows' gives their time range. Only tombstones newer than
 * rows.index can still hide any of them. */
struct stored_place {
    uint64_t table_id;
    unsigned vgroup;
    struct hidden rows;
};

/* Returns whether a tombstone with an index up to 'index_max' may hide rows that 'place'
 * describes. */
bool row_tombstones_concern(const struct row_tombstones *m, const struct stored_place *place,
                            uint64_t index_max);

/* --- checkpoints --- */

struct row_tombstones_sealing {
    /* Newer tombstones are always kept, because their rows may be in memory. */
    uint64_t index_stored;
    uint64_t index_compaction;         /* log index of the running compaction; 0: none */
    const struct stored_place *places; /* the extents of all parts, sorted by table id */
    size_t place_count;
};

/* The sealed set of the tombstones that may still hide rows. */
struct row_tombstones *row_tombstones_seal(struct row_tombstones *m,
                                           const struct row_tombstones_sealing *s);
/* Returns the tombstones of a sealed set that a compaction planned at 'index' must apply. */
struct row_tombstones *row_tombstones_until(struct row_tombstones *m, uint64_t index);

void row_tombstones_encode(const struct row_tombstones *m, struct buf *out);
/* Decodes a sealed set, which is NULL if empty. Sets in->bad if it is malformed or has a tombstone
 * newer than 'index'. */
struct row_tombstones *row_tombstones_decode(struct cursor *in, uint64_t index);

#endif
