/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the buckets of an old materialized view into records (tsdb/rollup/rollup_export.h) for the
 * live one. A level of history may have other measures by now, and its table wider types. */
#ifndef TIDEMARK_SQL_RESTORE_BUCKET_MAP_H
#define TIDEMARK_SQL_RESTORE_BUCKET_MAP_H

#include "sql/dml/buckets/bucket_walk.h"
#include "sql/restore/field_map.h"

struct bucket_map {
    struct field_map fields; /* of the tables beneath the views */
    const struct rollup_definition *old;
    struct table *live;              /* one reference */
    struct mapped_measure *measures; /* for each live measure */
    uint64_t *words;
    struct bytes *strings; /* for each old measure */
};

/* Fails with 42804 if the views differ. Deinitialize it also then. 'live' belongs to 'catalog'. */
bool bucket_map_init(struct bucket_map *m, const struct restore_source *s, const struct table *old,
                     const struct catalog *catalog, const struct table *live);
void bucket_map_deinit(struct bucket_map *m);
/* Both convert a time. INT64_MIN stays, and the old time is rounded down. */
int64_t bucket_map_live_time(const struct bucket_map *m, int64_t old_time);
int64_t bucket_map_old_time(const struct bucket_map *m, int64_t live_time);
/* Replaces 'record' by the beginning of one for a series with these old tags. */
void bucket_map_begin_record(const struct bucket_map *m, struct bytes old_tags, int64_t frozen,
                             struct buf *record);
/* Appends the current bucket of a walk over the old view. *before is as for rollup_run_put(). */
void bucket_map_put(struct bucket_map *m, struct bucket_walk *old, struct buf *record,
                    int64_t *before);

#endif
