/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a restored view or level its coverage (tsdb/rollup/rollup_coverage.h). It takes the gaps of the old one, and loses its own where its buckets now equal the old ones. The session's thread. */
#ifndef TIDEMARK_SQL_RESTORE_GAP_COPY_H
#define TIDEMARK_SQL_RESTORE_GAP_COPY_H

#include "sql/restore/bucket_map.h"
#include "tsdb/rollup/rollup_state.h"

#define GAP_COPY_NO_TIMES ((struct time_range){INT64_MAX, INT64_MIN})

/* Each range encloses some buckets of the live view, over all series. */
struct gap_copy {
    struct time_range compared;
    struct time_range copied;    /* they have rows that only an old bucket has counted */
    struct time_range unmatched; /* they have rows that no old bucket has counted */
    struct time_range lacking;   /* they lack rows or measures of an old bucket */
};

/* Widens 'times' so that it has the bucket. */
void gap_copy_note(struct time_range *times, const struct table *view, int64_t start);
/* Whether old buckets can end a gap of the view. Only then must 'unmatched' be complete. */
bool gap_copy_may_close(const struct rollup_state *live);
/* Commits the changes of the live view's gaps. */
void gap_copy_commit(const struct gap_copy *g, struct restorer *r, const struct bucket_map *map,
                     const struct rollup_coverage *old, bool closes);
/* Commits a gap of whole rows. */
void gap_copy_commit_lack(struct restorer *r, const struct table *t, const struct table *view,
                          struct time_range times);
/* Commits a gap of a live column whose default the restored rows of 'table' get, and warns once for
 * each column. Does nothing if 'times' is empty. */
void gap_copy_commit_default(struct restorer *r, struct restore_item *table,
                             const struct bucket_map *map, size_t place, struct time_range times);
/* If a level was dropped after the source was taken, commits a gap for the newer rows that have
 * expired without it. */
void gap_copy_commit_absence(struct restorer *r, const struct restore_item *item);

#endif
