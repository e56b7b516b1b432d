/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the rows and the finer buckets that a dump has for the frozen times of a level, so that
 * a load can tell them from the table's own data.
 *
 * An export puts a census before each record of buckets (tsdb/rollup/rollup_export.h), and before
 * the gap of a new primary tag:
 *
 *   0x43 | moved_rows u64 | finer u64 | entries blob | record
 *   entry:  start i64 | rows u64 | earliest i64 | latest i64             by ascending start
 *
 * The entries describe the rows of the record's series. A digest is the sum of the hash64() of such
 * entries over all series, and so is 0 if there are none. Moved rows are those that a new primary
 * tag has taken out of the series whose frozen bucket counts them.
 *
 * A census never reaches the log. Exports before cluster version 6 have none. Errors go to the
 * context. One thread. */
#ifndef TIDEMARK_SQL_DML_BUCKETS_DUMP_CENSUS_H
#define TIDEMARK_SQL_DML_BUCKETS_DUMP_CENSUS_H

#include "sql/dml/buckets/bucket_walk.h"
#include "tsdb/rollup/rollup_export.h"

struct dump_digests {
    bool are_known; /* the record has a census */
    /* Before a gap, of the rows in its last interval. Before buckets, of the rows in the last
     * frozen interval if it has moved rows, because cluster versions before 6 have recorded no gap
     * for them. */
    uint64_t moved_rows;
    uint64_t finer; /* dump_digest_finer() of all frozen times */
};

struct dump_census {
    struct dump_digests digests;
    struct bytes entries; /* borrowed from the record */
};

/* Returns the times of the record's buckets that start before 'end'. */
struct time_range dump_record_times(const struct rollup_record *r, const struct table *level,
                                    int64_t end);
/* Whether the record is the gap of a new primary tag of 't'. If so, gives its last interval. */
bool dump_gap_has_moved_rows(struct bytes record, const struct table *level, const struct table *t,
                             struct time_range *interval);

uint64_t dump_digest_rows(struct sql_context *c, const struct tsdb_view *v,
                          const struct table *level, struct time_range times);
/* Covers the intervals of 'level' for which its finer levels have more than the rows give. */
uint64_t dump_digest_finer(struct sql_context *c, const struct tsdb_view *v,
                           const struct table *level, struct time_range times);

/* These two read the context's view. 'rows' walks over only its rows. */
struct dump_digests dump_digests_of(struct sql_context *c, const struct table *level);
/* Appends what precedes 'record' in an export, which may be nothing. */
void dump_census_put(struct sql_context *c, const struct table *level, struct bucket_walk *rows,
                     struct dump_digests digests, struct bytes record, struct buf *out);

/* Returns the record without its census. A malformed one is returned whole, and refused later. */
struct bytes dump_census_take(struct dump_census *census, struct bytes record);
/* Whether the dump has rows of this number and span. */
bool dump_census_has(const struct dump_census *census, struct bucket_words rows);

#endif
