/* SPDX-License-Identifier: Apache-2.0 */
/* The rule for what a delete does to history and to materialized views. Every entrance describes
 * its delete as a shape, and asks delete_rule_fate(). Applying a DELETE command asks too, so the
 * answers for that entrance may change only with a cluster version. Any thread. */
#ifndef TIDEMARK_TSDB_ROLLUP_DELETE_RULE_H
#define TIDEMARK_TSDB_ROLLUP_DELETE_RULE_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/view.h"

enum delete_entrance {
    DELETE_BY_STATEMENT, /* DELETE or TRUNCATE, also on behalf of InfluxQL and PromQL */
    DELETE_BY_COMMAND,   /* gRPC's Delete */
    DELETE_BY_DROP_CHUNKS,
};

/* A zeroed shape is a TRUNCATE. */
struct delete_shape {
    enum delete_entrance entrance;
    bool has_tags;
    bool has_start; /* in SQL, even '-infinity' counts as a bound */
    bool has_end;
    bool is_inexact; /* it spares some rows of these series and times */
    bool is_purge;   /* it takes all rows of the table up to some time */
};

enum bucket_holder { HOLDER_HISTORY, HOLDER_VIEW_WITH_OFFSET, HOLDER_VIEW };

enum bucket_fate {
    /* Live buckets follow the rows. Frozen ones stay, and the writer is warned if it reaches any. */
    FATE_FOLLOW,
    /* The whole frozen buckets go too. The writer is warned if history_is_cut(). */
    FATE_REMOVE,
    /* The buckets are frozen first, and outlive their rows. That needs no warning. */
    FATE_FREEZE,
};

/* For an entrance that has only tags and a range of times. */
struct delete_shape delete_shape_of(enum delete_entrance entrance, bool has_tags,
                                    struct time_range times);
enum bucket_holder bucket_holder_of(const struct table *view);
enum bucket_fate delete_rule_fate(struct delete_shape shape, enum bucket_holder holder);

/* Returns the range in which those buckets of a level start that lie wholly within 'times'. */
struct time_range history_starts_within(const struct table *level, struct time_range times);
/* Whether an end of 'times' lies inside a frozen bucket of the table's history. */
bool history_is_cut(const struct version *v, const struct table *t, struct time_range times);
/* Gives the whole frozen buckets of history that a change of 'times' passes over, and returns the
 * number of ranges. If the change 'removes' history, those are only the buckets that it cuts. */
size_t history_passed_times(const struct version *v, const struct table *t, struct time_range times,
                            bool removes, struct time_range out[2]);
/* The end of the times that any level has frozen, or INT64_MIN. */
int64_t history_boundary(const struct version *v, const struct table *t);

#endif
