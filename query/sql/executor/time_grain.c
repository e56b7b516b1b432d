/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a regular time grid that contains all boundaries of a set of bucket expressions, so that no
 * bucket changes within one grid interval. */
#include "sql/executor/executor.h"
#include "sql/functions/time/sql_bucket.h"
#include "sql/planner/push_down.h"

/* 1980-01-01 in Unix seconds. Before then, some time zones had offsets of odd minutes and
 * seconds. */
#define ZONES_SINCE_S INT64_C(315532800)

/* A grid of bucket boundaries, at 'origin' plus every multiple of 'width'. */
struct edges {
    sql_wide width; /* 0: no boundary has been added yet */
    sql_wide origin;
    int64_t since;
    int64_t zones_since_s; /* earlier offsets of a time zone are ignored */
};

static sql_wide common_divisor(sql_wide a, sql_wide b)
{
    while (b != 0) {
        sql_wide rest = a % b;
        a = b;
        b = rest;
    }
    return a < 0 ? -a : a;
}

static void add_edges(struct edges *x, sql_wide width, sql_wide origin)
{
    if (x->width == 0) {
        x->origin = origin;
    }
    x->width = common_divisor(common_divisor(x->width, width), origin - x->origin);
}

static void add_local_edges(struct edges *x, sql_wide width, sql_wide origin,
                            const struct time_zone *zone)
{
    if (zone == NULL || time_zone_is_fixed(zone)) {
        add_edges(x, width, sql_to_utc(zone, origin));
        return;
    }
    add_edges(x, width, origin);
    add_edges(x, (sql_wide)time_zone_grain(zone, x->zones_since_s) * SQL_SECOND, 0);
    x->since = x->zones_since_s * SQL_SECOND;
}

static void add_bucket(struct edges *x, const struct sql_bucket *b)
{
    add_local_edges(x, b->months != 0 ? SQL_DAY : b->width, b->origin, b->zone);
}

/* Evaluates all arguments but the time. Returns false if an argument is null or fails. */
static bool read_arguments(struct sql_operator *op, const struct sql_expr *e, int time_index,
                           union sql_value args[SQL_SIGNATURE_SIZE])
{
    for (uint32_t i = 0; i < e->args.count && i < SQL_SIGNATURE_SIZE; i++) {
        struct sql_datum arg = {0};
        if ((int)i != time_index) {
            arg = sql_eval_single(op, e->args.items[i]);
        }
        if (arg.null) {
            return false;
        }
        args[i] = arg.value;
    }
    return !sql_failed(op->run->context);
}

static bool add_call(struct sql_operator *op, const struct sql_expr *e, struct edges *x)
{
    union sql_value args[SQL_SIGNATURE_SIZE] = {{0}};
    struct sql_bucket bucket;
    if (!read_arguments(op, e, sql_bucket_time_argument(e->function), args) ||
        !sql_bucket_of_call(op->run->context, e->function, args, &bucket)) {
        return false;
    }
    add_bucket(x, &bucket);
    return true;
}

/* Adds the boundaries of a bucket over an integer or a date. They are in the column's own unit,
 * which is days for a date. */
static bool add_count(struct sql_operator *op, const struct sql_expr *e, struct edges *x)
{
    union sql_value args[SQL_SIGNATURE_SIZE] = {{0}};
    struct sql_bucket b;
    if (!read_arguments(op, e, 1, args)) {
        return false;
    }
    if (e->type != SQL_DATE) {
        add_edges(x, args[0].integer, args[2].integer);
        return args[0].integer > 0;
    }
    if (!sql_bucket_of_call(op->run->context, e->function, args, &b) || b.months != 0 ||
        b.width % SQL_DAY != 0 || b.origin % SQL_DAY != 0) {
        return false;
    }
    add_edges(x, b.width / SQL_DAY, b.origin / SQL_DAY);
    return true;
}

static bool add_epoch(struct sql_operator *op, const struct sql_expr *seconds, struct edges *x)
{
    int64_t width = SQL_SECOND;
    if (seconds != NULL) {
        struct sql_datum datum = sql_eval_single(op, seconds);
        if (datum.null || sql_numeric_scale(datum.value.numeric) > 6 ||
            sql_numeric_magnitude(datum.value.numeric) > 9 ||
            !sql_numeric_integer(sql_numeric_multiply(&op->scratch, datum.value.numeric,
                                                      sql_numeric_of(&op->scratch, SQL_SECOND, 0)),
                                 &width)) {
            return false;
        }
    }
    add_edges(x, width, 0);
    return width > 0;
}

static struct sql_grain grain_of_edges(struct edges x)
{
    if (x.width <= 0 || x.width > SQL_TIME_EXACT / 64) {
        return (struct sql_grain){.width = 1, .since = INT64_MIN};
    }
    sql_wide origin = x.origin - (sql_floor_divide(x.origin, x.width) * x.width);
    return (struct sql_grain){(int64_t)x.width, (int64_t)origin, x.since};
}

struct sql_grain sql_grain_of_bucket(const struct sql_bucket *bucket)
{
    struct edges x = {.since = INT64_MIN, .zones_since_s = ZONES_SINCE_S};
    add_bucket(&x, bucket);
    return grain_of_edges(x);
}

static struct edges edges_of(struct sql_operator *op, struct sql_list buckets,
                             int64_t zones_since_s)
{
    struct edges x = {.since = INT64_MIN, .zones_since_s = zones_since_s};
    bool known = true;
    for (uint32_t i = 0; i < buckets.count && known; i++) {
        struct sql_bucket_shape shape = sql_bucket_shape_of(buckets.items[i]);
        if (shape.form == SQL_BUCKET_CALL) {
            known = add_call(op, buckets.items[i], &x);
        } else if (shape.form == SQL_BUCKET_COUNT) {
            known = add_count(op, buckets.items[i], &x);
        } else if (shape.form == SQL_BUCKET_EPOCH) {
            known = add_epoch(op, shape.seconds, &x);
        } else {
            add_local_edges(&x, shape.width, 0,
                            shape.time->type == SQL_TIMESTAMP ? NULL
                                                              : op->run->context->settings->zone);
        }
    }
    return known ? x : (struct edges){0};
}

struct sql_grain sql_grain_of(struct sql_operator *op, struct sql_list buckets)
{
    return grain_of_edges(edges_of(op, buckets, ZONES_SINCE_S));
}

bool sql_buckets_fit(struct sql_operator *op, struct sql_list buckets, struct sql_grain grid)
{
    struct edges x = edges_of(op, buckets, grid.since / SQL_SECOND);
    return x.width > 0 && x.width % grid.width == 0 && (x.origin - grid.origin) % grid.width == 0;
}
