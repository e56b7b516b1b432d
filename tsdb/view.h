/* SPDX-License-Identifier: Apache-2.0 */
/* A view is a read snapshot of the state after one log index. Its readers run concurrently with the
 * apply lane. */
#ifndef TIDEMARK_TSDB_VIEW_H
#define TIDEMARK_TSDB_VIEW_H

#include <stdatomic.h>

#include "tsdb/state/version.h"
#include "tsdb/store/row_merge.h"
#include "tsdb/tsdb.h"

struct tsdb_view {
    struct version *version;         /* pinned */
    struct last_rows *last_rows;     /* owned by the tsdb and shared by all views */
    struct key_cache *key_cache;     /* shared by all views */
    struct part_cache *column_cache; /* shared by all views; may be NULL */
    /* Copy of the replication slots (changes/slots.h), or NULL if there are none. */
    struct slots *slots;
    uint64_t index;
    /* Set only in an overlay (transaction/overlay.h): the transaction's uncommitted rows, and the
     * index of its last step. */
    const struct memory *own;
    uint64_t own_index;
    const uint64_t *changed_tables; /* ids of the tables whose rows the transaction has changed */
    size_t changed_table_count;
    /* Has the rows of the temporary tables in the catalog: see view_of_table(). May be NULL. */
    struct tsdb_view *temporary;
    struct loaded_series *loaded; /* see ended/loaded_series.h; NULL: no series has ended */
    uint64_t series_id_next;
    uint64_t held_size; /* value of tsdb_held_size() when the view was pinned */
    struct hash128 sessions_hash;
    struct hash128 nodes_hash;
    struct hash128 configuration_hash;
    struct hash128 sections_hash;
    atomic_bool stopped; /* set to cancel tsdb_view_hash() */
};

/* Returns a separately pinned view of the same state as the pinned view 'v'. Any thread. */
struct tsdb_view *view_pin_again(const struct tsdb_view *v);
/* Initializes *v and *version as shallow copies of 'from'. They hold no references and must not be
 * unpinned. */
void view_borrow(struct tsdb_view *v, struct version *version, const struct tsdb_view *from);
/* The view that has the rows of *t, which is 'v' unless the table is temporary. In that case *t
 * becomes the same definition with its series. */
struct tsdb_view *view_of_table(const struct tsdb_view *v, const struct table **t);

enum { VIEW_MEMORY_MAX = 3 };

/* The rows of a series in one memory table. The view has those up to 'index'. */
struct view_memory {
    const struct memory_series *rows;
    uint64_t index;
};

/* The memory tables that have rows of a series, newest first. Returns their number. */
size_t view_find_memory(const struct tsdb_view *v, const struct series *s,
                        struct view_memory out[VIEW_MEMORY_MAX]);
/* Gets the time range of a table's rows in the cold parts of a VGroup. Returns false if there are
 * no such rows. */
bool view_cold_times(const struct tsdb_view *v, unsigned vgroup, uint64_t table_id,
                     struct extent *out);

/* The local parts of a VGroup that may have rows of the table at or after time 'from'. The cost of
 * reading recent rows therefore does not grow with the history. */
struct view_parts view_local_parts_from(const struct tsdb_view *v, unsigned vgroup,
                                        uint64_t table_id, int64_t from);
/* Like view_local_parts_from(), but returns all parts if a cold one may have such rows. */
struct view_parts view_parts_from(const struct tsdb_view *v, unsigned vgroup, uint64_t table_id,
                                  int64_t from);
/* Returns whether a cold part may have rows of the table in the inclusive time range. Reading such
 * rows may have to wait for the object store (cold_wait.h). Does no I/O. */
bool view_touches_cold(const struct tsdb_view *v, uint64_t table_id, int64_t from, int64_t until);
/* Adds the view's memory tables and parts to a row merge as the sources of one series, newest
 * first. */
void view_add_sources(const struct tsdb_view *v, const struct series *s, struct row_merge *m);
/* Like view_add_sources(), but omits cold and thawed parts, so it never reads the object store. */
void view_add_local_sources(const struct tsdb_view *v, const struct series *s, struct row_merge *m);

#endif
