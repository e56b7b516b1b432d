/* SPDX-License-Identifier: Apache-2.0 */
/* Tombstones: the deletes whose rows may still be stored.
 *
 * A delete reads no row. It records a tombstone, which hides a time range of some series. Only
 * rows from earlier log entries are hidden, not those of the same or later entries. The series
 * are fixed when the delete is applied, from their tags at that moment. Checkpoints omit hidden
 * rows from the parts that they write, so a tombstone affects only memtables and older parts.
 * It is removed when none of those remains.
 *
 * A tombstone also hides the expired rows of a table whose retention cutoff has been cleared.
 *
 * Every read looks at every tombstone, so their number is small. From cluster version 2 on, a set
 * also has row tombstones (row_tombstones.h), which take the deletes of single rows and of few series.
 *
 *   encoded:    count varint | tombstone ... | row tombstones            by index
 *               65536 is added to the count if there are row tombstones
 *   tombstone:  index varint | table id varint | from i64 | until i64
 *               | runs varint | (first series id varint, last varint) ...   by ascending id
 *
 * A set of tombstones is immutable. One thread counts its references, and any thread may read
 * it. */
#ifndef TIDEMARK_TSDB_STORE_TOMBSTONES_H
#define TIDEMARK_TSDB_STORE_TOMBSTONES_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/store/row_tombstones.h"

/* All series of a table with ids in [first, last]. */
struct series_run {
    uint64_t first;
    uint64_t last;
};

struct tombstones; /* NULL: an empty set */

struct tombstones *tombstones_ref(struct tombstones *t);
void tombstones_unref(struct tombstones *t);
/* Returns a copy that shares only the row tombstones with 't'. The caller owns it. Any thread. */
struct tombstones *tombstones_copy(const struct tombstones *t);
size_t tombstones_count(const struct tombstones *t); /* without the row tombstones */
struct row_tombstones *tombstones_of_rows(const struct tombstones *t); /* borrowed */
/* Replaces *t by a set whose row tombstones are 'rows'. Takes over both references. */
void tombstones_set_rows(struct tombstones **t, struct row_tombstones *rows);
/* Returns whether so many tombstones are pending that the affected parts should be rewritten. */
bool tombstones_are_many(const struct tombstones *t);

/* Lists the deleted ranges of one series, and returns their number. 'out' needs tombstones_count(t)
 * entries. */
size_t tombstones_find(const struct tombstones *t, uint64_t table_id, uint64_t series_id,
                       struct hidden *out);
/* Whether a tombstone or a row tombstone covers some time in [from, until] of one series. */
bool tombstones_overlap(const struct tombstones *t, uint64_t table_id, uint64_t series_id,
                        int64_t from, int64_t until);

/* Whether a tombstone or a row tombstone up to 'index_max' may hide rows that 'place' describes. */
bool tombstones_concern(const struct tombstones *t, const struct stored_place *place,
                        uint64_t index_max);
/* The lowest index of the tombstones and row tombstones of a table; UINT64_MAX: it has none. */
uint64_t tombstones_oldest(const struct tombstones *t, uint64_t table_id);

struct recent_deletes {
    uint64_t table_id;
    uint64_t series_id;
    uint64_t index; /* only deletes after this log index count */
    struct hidden_list times;
    bool with_end; /* ignore open-ended deletes, which reach INT64_MAX - 1 or INT64_MAX */
};

bool tombstones_have_recent(const struct tombstones *t, const struct recent_deletes *wanted);

/* --- changes --- */

/* Returns the set with one more tombstone. The caller owns it. 'runs' must be ascending and not
 * empty. */
struct tombstones *tombstones_with(struct tombstones *t, uint64_t table_id,
                                   const struct hidden *hidden, const struct series_run *runs,
                                   size_t run_count);
/* Whether there is room for 'count' more deletes. ERR_FULL: too many wait for a checkpoint. Any
 * thread. */
MUST_CHECK enum err_code tombstones_check_room(const struct tombstones *t, size_t count,
                                               struct err *e);
/* Returns ERR_FULL if 'count' more row tombstones would exceed their limit. */
MUST_CHECK enum err_code tombstones_check_rows(const struct tombstones *t, uint64_t count,
                                               struct err *e);
/* Returns ERR_FULL if there is no capacity for the tombstone of tombstones_add_expired(). Any
 * thread. */
MUST_CHECK enum err_code tombstones_check_expired(const struct tombstones *t, struct err *e);
/* Adds a tombstone that keeps expired rows hidden when log entry 'index' clears the table's
 * retention cutoff. Rows written from that entry on are not hidden. The table must have series. The
 * caller owns *after. */
MUST_CHECK enum err_code tombstones_add_expired(struct tombstones *t, const struct table *table,
                                                uint64_t index, struct tombstones **after,
                                                struct err *e);
/* Whether some part still has rows that a tombstone hides. */
typedef bool tombstone_judge(const void *context, uint64_t table_id, const struct hidden *h);

/* Returns a set with the tombstones that are newer than 'index' or that 'judge' accepts, and with
 * all row tombstones. The caller owns it. */
struct tombstones *tombstones_keep(struct tombstones *t, uint64_t index, tombstone_judge *judge,
                                   const void *context);

void tombstones_encode(const struct tombstones *t, struct buf *out);
/* Decodes a set. ERR_CORRUPT: it is malformed, or has a delete after log index 'index'. */
MUST_CHECK enum err_code tombstones_decode(struct cursor *in, uint64_t index,
                                           struct tombstones **out, struct err *e);

#endif
