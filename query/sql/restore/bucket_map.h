/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a live materialized view can take the buckets of an old one, and pairs their
 * columns and tags. A level of history may have other measures by now, and its table wider types. */
#ifndef TIDEMARK_SQL_RESTORE_BUCKET_MAP_H
#define TIDEMARK_SQL_RESTORE_BUCKET_MAP_H

#include "sql/restore/field_map.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/rollup_export.h"

struct bucket_map {
    struct field_map fields; /* of the tables beneath the views */
    struct table *live;      /* one reference */
    struct bucket_converter *converter;
};

/* Fails with 42804 if the views differ. Deinitialize it also then. 'live' belongs to 'catalog'. */
bool bucket_map_init(struct bucket_map *m, const struct restore_source *s, const struct table *old,
                     const struct catalog *catalog, const struct table *live);
void bucket_map_deinit(struct bucket_map *m);
/* Rounds down. INT64_MIN stays. */
int64_t bucket_map_old_time(const struct bucket_map *m, int64_t live_time);
/* Returns where each live tag of an old series gets its value. A new tag gets its default. */
const struct rollup_tag_source *bucket_map_tags(const struct bucket_map *m, struct sql_arena *a,
                                                struct tsdb_view *v);

#endif
