/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes the expressions that divide time into buckets. */
#include "sql/functions/time/sql_bucket.h"
#include "sql/functions/time/sql_time_unit.h"
#include "sql/planner/push_down.h"

static bool others_are_fixed(const struct sql_expr *call, uint32_t index)
{
    for (uint32_t i = 0; i < call->args.count; i++) {
        if (i != index && (sql_expr_at(call->args, i)->traits & SQL_VARIES_BY_ROW) != 0) {
            return false;
        }
    }
    return true;
}

static struct sql_expr *time_argument(const struct sql_expr *call, uint32_t index)
{
    if (!others_are_fixed(call, index)) {
        return NULL;
    }
    struct sql_expr *time = sql_expr_at(call->args, index);
    bool is_time = time->type == SQL_TIMESTAMPTZ || time->type == SQL_TIMESTAMP;
    return time->kind == SQL_EXPR_COLUMN && is_time ? time : NULL;
}

/* The field of a call of extract() or date_part(). */
static enum sql_time_unit field_of(const struct sql_expr *e)
{
    if (!sql_is_call(e, "extract") && !sql_is_call(e, "date_part")) {
        return SQL_UNIT_UNKNOWN;
    }
    const struct sql_expr *name = sql_expr_at(e->args, 0);
    return name->kind == SQL_EXPR_CONSTANT && !name->constant.null
               ? sql_time_unit_of(*name->constant.value.text)
               : SQL_UNIT_UNKNOWN;
}

/* Recognizes the argument of floor(extract(epoch FROM time) / seconds). It must be numeric, because
 * a float could round a time up into the next bucket. */
static struct sql_bucket_shape shape_of_floor(const struct sql_expr *e)
{
    const struct sql_expr *seconds = NULL;
    if (sql_is_call(e, "/")) {
        seconds = e->args.items[1];
        e = e->args.items[0];
    }
    bool fits = field_of(e) == SQL_UNIT_EPOCH && e->type == SQL_NUMERIC &&
                (seconds == NULL || (seconds->traits & SQL_VARIES_BY_ROW) == 0);
    return (struct sql_bucket_shape){SQL_BUCKET_EPOCH, fits ? time_argument(e, 1) : NULL, seconds,
                                     0};
}

static struct sql_bucket_shape guess_shape(const struct sql_expr *e)
{
    int index = sql_bucket_time_argument(e->function);
    if (index >= 0) {
        return (struct sql_bucket_shape){SQL_BUCKET_CALL, time_argument(e, (uint32_t)index), NULL,
                                         0};
    }
    if (sql_is_count_bucket(e->function) && others_are_fixed(e, 1)) {
        const struct sql_expr *time = sql_stored_column_of(e->args.items[1]);
        return (struct sql_bucket_shape){SQL_BUCKET_COUNT, (struct sql_expr *)(uintptr_t)time, NULL,
                                         0};
    }
    if (sql_is_call(e, "floor")) {
        return shape_of_floor(e->args.items[0]);
    }
    if (sql_is_call(e, "cast") && e->type == SQL_DATE) {
        return (struct sql_bucket_shape){SQL_BUCKET_FIELD, time_argument(e, 0), NULL, SQL_DAY};
    }
    enum sql_time_unit unit = field_of(e);
    if ((unit >= SQL_UNIT_MINUTE && unit <= SQL_UNIT_MILLENNIUM) ||
        (unit >= SQL_UNIT_DOW && unit <= SQL_UNIT_ISOYEAR)) {
        return (struct sql_bucket_shape){SQL_BUCKET_FIELD, time_argument(e, 1), NULL,
                                         unit < SQL_UNIT_DAY ? sql_time_unit_length(unit)
                                                             : SQL_DAY};
    }
    return (struct sql_bucket_shape){0};
}

struct sql_bucket_shape sql_bucket_shape_of(const struct sql_expr *e)
{
    struct sql_bucket_shape none = {0};
    struct sql_bucket_shape shape = e->kind == SQL_EXPR_CALL ? guess_shape(e) : none;
    return shape.time != NULL ? shape : none;
}

bool sql_collect_buckets(struct sql_program *p, struct sql_expr *e, const struct sql_expr *time,
                         struct sql_list *buckets)
{
    const struct sql_expr *bucketed = sql_bucket_shape_of(e).time;
    if (bucketed != NULL && sql_expr_equal(bucketed, time)) {
        if (sql_expr_find(*buckets, e) == SIZE_MAX) {
            sql_list_add(p->arena, buckets, e);
        }
        return true;
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        if (!sql_collect_buckets(p, e->args.items[i], time, buckets)) {
            return false;
        }
    }
    return !sql_expr_equal(e, time);
}

static bool is_positive(const struct sql_expr *e)
{
    if (e->kind != SQL_EXPR_CONSTANT || e->constant.null || e->type != SQL_NUMERIC) {
        return false;
    }
    return sql_numeric_limb_count(e->constant.value.numeric) > 0 &&
           !sql_numeric_is_negative(e->constant.value.numeric);
}

/* Whether a bucket call never decreases with time. In a time zone whose clocks go back, a later
 * time may fall in an earlier bucket. */
static bool call_rises(const struct sql_program *p, const struct sql_expr *e)
{
    const struct time_zone *zone = p->arena->context->settings->zone;
    if (e->args.count > 2 && sql_expr_at(e->args, 2)->type == SQL_TEXT) {
        return false;
    }
    return !sql_is_call(e, "date_trunc") || e->type == SQL_TIMESTAMP || zone == NULL ||
           time_zone_is_fixed(zone);
}

bool sql_rises_with(const struct sql_program *p, const struct sql_expr *e,
                    const struct sql_expr *time)
{
    struct sql_bucket_shape shape = sql_bucket_shape_of(e);
    if (shape.form == SQL_BUCKET_CALL || shape.form == SQL_BUCKET_COUNT) {
        return sql_expr_equal(shape.time, time) && call_rises(p, e);
    }
    if (shape.form == SQL_BUCKET_EPOCH) {
        return sql_expr_equal(shape.time, time) &&
               (shape.seconds == NULL || is_positive(shape.seconds));
    }
    if (sql_is_call(e, "*") && is_positive(e->args.items[1])) {
        return sql_rises_with(p, e->args.items[0], time);
    }
    return sql_expr_equal(e, time);
}
