/* SPDX-License-Identifier: Apache-2.0 */
/* Computes locf() and interpolate() over the rows of one group.
 *
 * The rows that pass the call's filter keep their values, and the others are filled from them. The
 * second and third argument are prev and next, which supply points outside the queried range. The
 * binder makes each null in all rows but the first row that needs it, so it is computed at most
 * once. */
#include "base/extended.h"
#include "sql/executor/window/partition.h"
#include "sql/functions/sql_cast.h"
#include "sql/types/sql_text.h"

enum side { BEFORE, AFTER };

static const struct sql_datum null_datum = {.null = true};

struct point {
    struct sql_datum time;
    struct sql_datum value;
};

static struct sql_datum field_as(struct sql_operator *op, const struct sql_array *record,
                                 size_t index, enum sql_type type)
{
    struct sql_datum field = {record->values[index], record->nulls[index] != 0};
    enum sql_type from = record->types[index];
    if (!field.null && (sql_type_category(from) != sql_type_category(type) ||
                        sql_cast_level(from, type) > SQL_CAST_ASSIGNMENT)) {
        sql_fail(op->run->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the %s in prev or next of interpolate() must be of type %s, and not %s",
                 index == 0 ? "time" : "value", sql_type_name(type), sql_type_name(from));
        return null_datum;
    }
    return field.null || sql_cast(&op->scratch, from, type, &field.value) ? field : null_datum;
}

static struct point outside_point(struct sql_partition *p, const struct sql_window_call *w,
                                  enum side side)
{
    size_t row = w->progress.outside[side];
    if (row == 0) {
        return (struct point){null_datum, null_datum};
    }
    const struct sql_array *record = sql_partition_at(p, w->args[1 + side], row - 1).value.array;
    if (record->count != 2) {
        sql_fail(p->op->run->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "prev and next of interpolate() must be records of a time and a value");
        return (struct point){null_datum, null_datum};
    }
    const struct sql_sort_key *bucket = w->plan->order.items[0];
    return (struct point){field_as(p->op, record, 0, bucket->value->type),
                          field_as(p->op, record, 1, w->plan->call->type)};
}

static struct point point_at(struct sql_partition *p, const struct sql_window_call *w, size_t row)
{
    return (struct point){sql_partition_at(p, w->keys[0], row),
                          sql_partition_at(p, w->args[0], row)};
}

/* Interpolates linearly between 'a' and 'b' at 'time'. A 'prev' or 'next' point may have any time,
 * so the result may lie outside both values. */
static struct sql_datum on_line(struct sql_context *c, enum sql_type type, struct point a,
                                struct point b, int64_t time)
{
    if (a.time.null || a.value.null || b.time.null || b.value.null) {
        return null_datum;
    }
    if (a.time.value.integer == b.time.value.integer) {
        sql_fail(c, SQLSTATE_DIVISION_BY_ZERO,
                 "interpolate() needs two points of different times; check prev and next");
        return null_datum;
    }
    double slice = (double)((sql_wide)time - a.time.value.integer) /
                   (double)((sql_wide)b.time.value.integer - a.time.value.integer);
    if (type <= SQL_INT8) {
        extended_integer low = a.value.value.integer;
        struct extended rise = extended_multiply(extended_of_integer(b.value.value.integer - low),
                                                 extended_of_double(slice));
        extended_integer value = 0;
        if (!extended_to_integer(extended_add(extended_of_integer(low), rise), EXTENDED_TIES_AWAY,
                                 &value) ||
            value < INT64_MIN || value > INT64_MAX) {
            sql_fail(c, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "bigint out of range");
            return null_datum;
        }
        return (struct sql_datum){sql_integer((int64_t)value),
                                  !sql_check_integer(c, type, (int64_t)value)};
    }
    double low = a.value.value.real;
    double high = b.value.value.real;
    double value = low == high ? low : (low * (1 - slice)) + (high * slice);
    return (struct sql_datum){.value = sql_real(type == SQL_FLOAT4 ? (float)value : value)};
}

static bool has_value_before(struct sql_partition *p, const struct sql_window_call *w)
{
    return w->progress.known_before > 0 &&
           !sql_partition_at(p, w->args[0], w->progress.known_before - 1).null;
}

static struct sql_datum interpolate(struct sql_partition *p, const struct sql_window_call *w,
                                    size_t row)
{
    const struct sql_window_progress *at = &w->progress;
    struct point before =
        has_value_before(p, w) ? point_at(p, w, at->known_before - 1) : outside_point(p, w, BEFORE);
    struct point after =
        at->known_after < p->count ? point_at(p, w, at->known_after) : outside_point(p, w, AFTER);
    return on_line(p->op->run->context, w->plan->call->type, before, after,
                   sql_partition_at(p, w->keys[0], row).value.integer);
}

static struct sql_datum carry(struct sql_partition *p, const struct sql_window_call *w)
{
    const struct sql_window_progress *at = &w->progress;
    if (has_value_before(p, w)) {
        return sql_partition_at(p, w->args[0], at->known_before - 1);
    }
    return at->outside[BEFORE] > 0 ? sql_partition_at(p, w->args[1], at->outside[BEFORE] - 1)
                                   : null_datum;
}

struct sql_datum sql_window_fill(struct sql_partition *p, struct sql_window_call *w, size_t row)
{
    struct sql_window_progress *at = &w->progress;
    if (sql_window_passes_filter(p, w, row)) {
        at->known_before = row + 1;
        at->outside[BEFORE] = 0;
        return sql_partition_at(p, w->args[0], row);
    }
    for (size_t side = BEFORE; side <= AFTER && 1 + side < w->invocation.call.count; side++) {
        if (!sql_partition_at(p, w->args[1 + side], row).null) {
            at->outside[side] = row + 1;
        }
    }
    int function = w->plan->call->function->variant;
    if (function == SQL_WINDOW_PREVIOUS) {
        return carry(p, w);
    }
    while (at->known_after < p->count &&
           (at->known_after <= row || !sql_window_passes_filter(p, w, at->known_after))) {
        at->known_after++;
    }
    if (function == SQL_WINDOW_LINEAR) {
        return interpolate(p, w, row);
    }
    return at->known_after < p->count ? sql_partition_at(p, w->args[0], at->known_after)
                                      : null_datum;
}
