/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an aggregate that reads its rows in the order of their times.
 *
 * It collects points, which are rows, and stretches, which stand for the rows of a merged state.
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
double sql_nanos_between(int64_t earlier, int64_t later); /* of finite times */

/* Fails unless the time is finite. */
bool sql_points_add(struct sql_call *call, struct sql_space *points, struct sql_point p);
/* Sorts them in place by time, then by value. */
const struct sql_point *sql_points_sort(const struct sql_space *points, size_t *count);
void sql_put_point(struct buf *out, struct sql_point p);
struct sql_point sql_read_point(struct cursor *in); /* with a finite time */

/* A timeline reads only the times of 'first' and 'last'. The rest belongs to its rules. */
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

struct sql_timeline_rules {
    /* Of at least one point. They are sorted. */
    struct sql_stretch (*summarize)(const struct sql_point *points, size_t count);
    /* Sets the members of 'total' other than 'last'. 'next' starts after its end. */
    void (*extend)(struct sql_stretch *total, const struct sql_stretch *next);
};

struct sql_timeline {
    struct sql_space points;
    struct sql_space stretches;
};

bool sql_timeline_add(struct sql_call *call, struct sql_timeline *t, const struct sql_stretch *s);
/* Joins everything into one stretch. False: the timeline is empty, or the statement has failed
 * because a stretch shares an instant with another or with a point. */
bool sql_timeline_join(struct sql_call *call, const struct sql_timeline *t,
                       const struct sql_timeline_rules *rules, struct sql_stretch *out);

#endif
