/* SPDX-License-Identifier: Apache-2.0 */
/* A view: the state after one index, for readers beside the apply lane. */
#ifndef TIDEMARK_TSDB_VIEW_H
#define TIDEMARK_TSDB_VIEW_H

#include <stdatomic.h>

#include "tsdb/state/version.h"
#include "tsdb/store/row_merge.h"
#include "tsdb/tsdb.h"

struct tsdb_view {
    struct version *version;         /* pinned */
    struct last_rows *last_rows;     /* of the tsdb: all views share them */
    struct key_cache *key_cache;     /* the same */
    struct part_cache *column_cache; /* the same; may be NULL */
    struct slots *slots;             /* a copy (changes/slots.h); NULL: there are none */
    uint64_t index;
    /* Of an overlay (transaction/overlay.h): the transaction's rows, and its last step. */
    const struct memory *own;
    uint64_t own_index;
    const uint64_t *changed_tables; /* the ids of those whose rows it has changed */
    size_t changed_table_count;
    /* Has the rows of the temporary tables in the catalog: see view_of_table(). May be NULL. */
    struct tsdb_view *temporary;
    uint64_t series_id_next;
    uint64_t held_size; /* as of tsdb_held_size() */
    struct hash128 sessions_hash;
    struct hash128 nodes_hash;
    struct hash128 configuration_hash;
    struct hash128 sections_hash;
    atomic_bool stopped; /* nobody waits for its hash any more */
};

/* Any thread. Another pin of what a pinned view shows. */
struct tsdb_view *view_pin_again(const struct tsdb_view *v);
/* Makes *v and *version show what 'from' shows. They borrow all, and are never unpinned. */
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
/* Series of a table that the view has are the first ones of its set. */
size_t view_series_count(const struct tsdb_view *v, const struct table *t);
/* The first and last time that the cold parts of a VGroup have of a table. False: they have none. */
bool view_cold_times(const struct tsdb_view *v, unsigned vgroup, uint64_t table_id,
                     struct extent *out);

struct view_parts {
    struct part *const *items; /* newest first */
    size_t count;
};

/* The parts of a VGroup, but without the cold ones if none of them has the table from that time on.
 * So the cost of reading recent rows does not grow with the history. */
struct view_parts view_parts_from(const struct tsdb_view *v, unsigned vgroup, uint64_t table_id,
                                  int64_t from);
/* Whether a cold part may have rows of the table in these times, which are both included. A reader
 * of those may have to wait for the object store (cold_wait.h). No I/O. */
bool view_touches_cold(const struct tsdb_view *v, uint64_t table_id, int64_t from, int64_t until);
/* Gives a merge all places where the view has rows of a series, newest first. */
void view_add_sources(const struct tsdb_view *v, const struct series *s, struct row_merge *m);
/* The same without the cold and thawed parts. It never reads the object store. */
void view_add_local_sources(const struct tsdb_view *v, const struct series *s, struct row_merge *m);

#endif
