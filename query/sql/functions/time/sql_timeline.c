/* SPDX-License-Identifier: Apache-2.0 */
/* Collects timestamped points and summaries of time ranges for an aggregate, and combines them in
 * time order. */
#include "sql/functions/time/sql_timeline.h"

#include <stdlib.h>

#include "sql/core/sql_guard.h"
#include "sql/types/sql_time.h"

bool sql_check_finite_time(struct sql_call *call, int64_t code)
{
    return sql_time_is_finite(code) || sql_fail(call->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                                                "%s() needs finite times", call->function->name);
}

double sql_nanos_between(int64_t earlier, int64_t later)
{
    return (double)(sql_time_nanos(later) - sql_time_nanos(earlier));
}

bool sql_points_add(struct sql_call *call, struct sql_space *points, struct sql_point p)
{
    return sql_check_finite_time(call, p.time) &&
           sql_space_append(call, points, bytes_of(&p, sizeof p));
}

static int compare_points(const void *a, const void *b)
{
    const struct sql_point *p = a;
    const struct sql_point *q = b;
    return p->time != q->time ? (p->time > q->time) - (p->time < q->time)
                              : sql_compare_reals(p->value, q->value);
}

/* Sorts items that each begin with a struct sql_point, unless they are already in order. Returns
 * their number. */
static inline size_t sort_items(const struct sql_space *space, size_t item_size)
{
    for (size_t at = item_size; at < space->size; at += item_size) {
        if (compare_points(space->data + at - item_size, space->data + at) > 0) {
            qsort(space->data, space->size / item_size, item_size, compare_points);
            break;
        }
    }
    sql_charge(space->size / item_size);
    return space->size / item_size;
}

const struct sql_point *sql_points_sort(const struct sql_space *points, size_t *count)
{
    *count = sort_items(points, sizeof(struct sql_point));
    return (const void *)points->data;
}

void sql_put_point(struct buf *out, struct sql_point p)
{
    sql_put_signed(out, p.time);
    sql_put_real(out, p.value);
}

struct sql_point sql_read_point(struct cursor *in)
{
    int64_t time = sql_read_time(in);
    in->bad |= !sql_time_is_finite(time);
    return (struct sql_point){time, sql_read_real(in)};
}

bool sql_stretch_check_bucket(struct sql_call *call, const struct sql_stretch *s, int64_t start,
                              int64_t end, const struct sql_stretch *previous,
                              const struct sql_stretch *next)
{
    if (s->first.time < start || s->last.time >= end ||
        (previous != NULL && previous->last.time > start) ||
        (next != NULL && next->first.time < end)) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "%s() needs a summary within the interval, and neighbours outside it",
                 call->function->name);
    }
    return !sql_failed(call->context);
}

bool sql_timeline_add(struct sql_call *call, struct sql_timeline *t, const struct sql_stretch *s)
{
    return sql_space_append(call, &t->stretches, bytes_of(s, sizeof *s));
}

bool sql_timeline_fail_overlap(struct sql_call *call)
{
    sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
             "%s() cannot join summaries whose times overlap", call->function->name);
    sql_hint(call->context, "Group by the series, so that its summaries follow each other.");
    return false;
}

bool sql_timeline_join(struct sql_call *call, const struct sql_timeline *t,
                       const struct sql_timeline_rules *rules, struct sql_stretch *out)
{
    size_t point_count = 0;
    const struct sql_point *points = sql_points_sort(&t->points, &point_count);
    size_t count = sort_items(&t->stretches, sizeof *out);
    const struct sql_stretch *stretches = (const void *)t->stretches.data;
    bool has_total = false;
    for (size_t i = 0, first = 0; i < count || first < point_count; has_total = true) {
        size_t end = i < count ? first : point_count;
        while (end < point_count && points[end].time < stretches[i].first.time) {
            end++;
        }
        struct sql_stretch next =
            end > first ? rules->summarize(points + first, end - first) : stretches[i++];
        first = end;
        if (!has_total) {
            *out = next;
        } else if (next.first.time > out->last.time) {
            rules->extend(out, &next);
            out->last = next.last;
        } else {
            return sql_timeline_fail_overlap(call);
        }
    }
    return has_total;
}
