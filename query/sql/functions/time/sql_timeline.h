/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an aggregate that reads its rows in the order of their times.
 *
 * It collects points (single rows) and stretches (summaries of a time range, from merged states).
 * Both may come in any order. A timeline starts as zeros, and grows in the arena of the call. */
#ifndef TIDEMARK_SQL_FUNCTIONS_TIME_SQL_TIMELINE_H
#define TIDEMARK_SQL_FUNCTIONS_TIME_SQL_TIMELINE_H

#include "sql/functions/sql_space.h"
#include "sql/functions/sql_state_format.h"

struct sql_point {
    int64_t time;
    double value;
};

bool sql_check_finite_time(struct sql_call *call, int64_t code);
double sql_nanos_between(int64_t earlier, int64_t later); /* both times must be finite */

/* Appends a point. Fails unless its time is finite. */
bool sql_points_add(struct sql_call *call, struct sql_space *points, struct sql_point p);
/* Sorts the points in place by time, then by value. */
const struct sql_point *sql_points_sort(const struct sql_space *points, size_t *count);
void sql_put_point(struct buf *out, struct sql_point p);
struct sql_point sql_read_point(struct cursor *in); /* the point's time must be finite */

/* A summary of the points in one time range. The timeline itself reads only the times of 'first'
 * and 'last'. The other fields are for the aggregate's sql_timeline_rules. */
struct sql_stretch {
    struct sql_point first;
    struct sql_point last;
    struct sql_point second;
    struct sql_point last_but_one;
    double sum;
    int64_t count;
    int64_t resets;
    int64_t changes;
};

/* Fails unless 's' lies within a bucket, and its neighbours, which may be NULL, outside it. Also
 * returns false after an earlier error. */
bool sql_stretch_check_bucket(struct sql_call *call, const struct sql_stretch *s, int64_t start,
                              int64_t end, const struct sql_stretch *previous,
                              const struct sql_stretch *next);

struct sql_timeline_rules {
    /* Summarizes one or more sorted points. */
    struct sql_stretch (*summarize)(const struct sql_point *points, size_t count);
    /* Extends 'total' by 'next', which starts after 'total' ends. Updates all members except
     * 'last'. */
    void (*extend)(struct sql_stretch *total, const struct sql_stretch *next);
};

struct sql_timeline {
    struct sql_space points;
    struct sql_space stretches;
};

bool sql_timeline_add(struct sql_call *call, struct sql_timeline *t, const struct sql_stretch *s);
/* Combines all points and summaries into one summary. Returns false if the timeline is empty. Also
 * fails the statement and returns false if a summary's time range overlaps another summary or a
 * point. */
bool sql_timeline_join(struct sql_call *call, const struct sql_timeline *t,
                       const struct sql_timeline_rules *rules, struct sql_stretch *out);
bool sql_timeline_fail_overlap(struct sql_call *call); /* returns false */

#endif
