/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which old rows a live table lacks.
 *
 *   table                          an old row is present if a live row has
 *   replacing                      its series and time
 *   with a key                     its key
 *   hypertable without a key       its series, time and values; each live row stands for one old row
 *   ordinary table without a key   its values; each live row stands for one old row
 *
 * Without a key, an updated row looks like a missing one beside a new one. In a hypertable, a missing row is therefore doubtful if an unmatched live row has its series and time. In an ordinary table, each unmatched live row is.
 *
 * Times and keys are compared again in each attempt of a transaction, whose commit fails if another
 * writer has taken one since. Values are compared once, because that uses up the live rows. */
#ifndef TIDEMARK_SQL_RESTORE_ROW_MATCHER_H
#define TIDEMARK_SQL_RESTORE_ROW_MATCHER_H

#include "sql/restore/field_map.h"
#include "sql/restore/row_bag.h"
#include "tsdb/query/row_batches.h"

enum row_verdict {
    ROW_MISSING,
    ROW_PRESENT,
    ROW_DIFFERING,
    ROW_DISPLACED,
    ROW_EXPIRED,
    ROW_VERDICT_COUNT
};

struct row_matcher {
    struct restorer *restorer;
    struct field_map map;
    struct row_batches old;
    struct buf verdicts; /* an enum row_verdict for each row of the batch */
    bool skips_keys;     /* no key was taken in the last batch, so only the write checks them */
    bool has_compared_values;

    /* The live rows of one series and time, which may span batches, or of a whole ordinary table. */
    struct row_bag bag;
    uint64_t bag_series_id;
    int64_t bag_time;
    uint64_t bag_missing_count; /* the old rows of that series and time that it lacks */
    uint64_t doubtful_count;
    struct buf scratch;
};

bool row_matcher_has_key(const struct field_map *map);
/* For an ordinary table without a key: reads its live rows. */
bool row_matcher_prepare(struct row_matcher *m, const struct tsdb_view *live);
void row_matcher_begin_batch(struct row_matcher *m);
/* The map must have the table of the view. */
bool row_matcher_judge(struct row_matcher *m, const struct tsdb_view *live);
/* Marks the missing rows as displaced whose values in the fields of 'k' a live row has. */
void row_matcher_try_key(struct row_matcher *m, const struct tsdb_view *live,
                         const struct constraint *k);
/* Whether a row id means the same row in both tables. An update preserves that id. */
bool row_matcher_shares_ids(const struct field_map *map);
/* Adds to the counts 'updated' and 'untouched'. */
void row_matcher_follow_ids(struct row_matcher *m, const struct tsdb_view *live,
                            struct restore_counts *n);
/* Fails if a missing row would violate the foreign key. */
void row_matcher_try_reference(struct row_matcher *m, const struct tsdb_view *live,
                               const struct constraint *k);
/* For a table with times: marks the missing rows as present that an earlier source has had before 'end'. The map of 'earlier' has that table as its live one. */
void row_matcher_subtract(struct row_matcher *m, struct row_matcher *earlier,
                          const struct tsdb_view *v, int64_t end);
/* Completes the counts, and frees all but the old rows. */
void row_matcher_end(struct row_matcher *m);

#endif
