/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes further uses of the time that history can answer. They apply only to a user's query on
 * a table with KEEP, because the stored form of a materialized view depends on what counts as a
 * bucket. */
#include "sql/functions/format/sql_template.h"
#include "sql/planner/push_down.h"

static bool is_timestamp(const struct sql_expr *e)
{
    return e->type == SQL_TIMESTAMPTZ || e->type == SQL_TIMESTAMP;
}

struct sql_expr *sql_fold_optional_bound(struct sql_program *p, const struct sql_expr *time,
                                         struct sql_expr *e)
{
    if (e->kind != SQL_EXPR_OR || e->args.count != 2 || !is_timestamp(time)) {
        return e;
    }
    size_t side = (sql_expr_at(e->args, 0)->traits & SQL_VARIES_BY_ROW) != 0 ? 0 : 1;
    const struct sql_expr *bound = e->args.items[side];
    struct sql_expr *waiver = e->args.items[1 - side];
    if (bound->kind != SQL_EXPR_COMPARE || !sql_expr_equal(bound->args.items[0], time)) {
        return e;
    }
    struct sql_expr *value = bound->args.items[1];
    int direction = bound->comparison & (SQL_LESS | SQL_GREATER);
    if ((direction != SQL_LESS && direction != SQL_GREATER) ||
        ((waiver->traits | value->traits) & SQL_VARIES_BY_ROW) != 0) {
        return e;
    }
    const struct sql_datum infinity = {
        .value = sql_integer(direction == SQL_LESS ? INT64_MAX : INT64_MIN)};
    struct sql_list cases = sql_list_of(p, waiver, sql_constant(p, value->type, infinity));
    sql_list_add(p->arena, &cases, value);
    value = sql_expr_new(p, SQL_EXPR_CASE, value->type, cases);
    return sql_expr_with(p, bound, sql_list_of(p, bound->args.items[0], value));
}

/* Returns the finest field that a template of to_char() shows, or NULL for seconds and zones. */
static const char *field_of_template(struct bytes text)
{
    struct sql_template t = {.text = text};
    bool has_hour = false;
    bool has_minute = false;
    for (struct sql_template_item item; sql_template_next_of_time(&t, &item);) {
        int id = item.keyword != NULL ? item.keyword->id : SQL_KEY_DAY;
        if (id == SQL_KEY_HOUR24 || id == SQL_KEY_HOUR12 || id == SQL_KEY_MERIDIEM) {
            has_hour = true;
        } else if (id == SQL_KEY_MINUTE) {
            has_minute = true;
        } else if (id <= SQL_KEY_ZONE_MINUTE) {
            return NULL;
        }
    }
    if (has_minute) {
        return "minute";
    }
    return has_hour ? "hour" : "day";
}

/* Whether 'e' is the start of a day in the session's time zone. */
static bool is_midnight(const struct sql_expr *e)
{
    return sql_is_call(e, "cast") && sql_expr_at(e->args, 0)->type == SQL_DATE;
}

/* Returns a field of the local time, if argument 'side' of 'e' can be any time with the same value
 * of that field and the coarser ones. Otherwise returns NULL. */
static const char *field_for(const struct sql_expr *e, size_t side)
{
    const struct sql_expr *other = e->args.items[1 - side];
    if (sql_is_call(e, "to_char") && other->kind == SQL_EXPR_CONSTANT && !other->constant.null) {
        return field_of_template(*other->constant.value.text);
    }
    uint8_t comparison = side == 0 ? e->comparison : sql_mirror_comparison(e->comparison);
    bool keeps_days = comparison == SQL_LESS || comparison == (SQL_GREATER | SQL_EQUAL);
    return e->kind == SQL_EXPR_COMPARE && keeps_days && is_midnight(other) ? "day" : NULL;
}

static struct sql_expr *extract(struct sql_program *p, const char *field, struct sql_expr *time)
{
    const struct sql_function *f = sql_field_functions.functions;
    while (strcmp(f->name, "extract") != 0 || f->args[1] != time->type) {
        f++;
        CHECK(f < sql_field_functions.functions + sql_field_functions.count);
    }
    const struct sql_datum name = {.value = sql_text(p->arena, bytes_str(field))};
    return sql_call_new(p, f, f->result, sql_list_of(p, sql_constant(p, SQL_TEXT, name), time));
}

bool sql_collect_history_buckets(struct sql_program *p, struct sql_expr *e,
                                 const struct sql_expr *time, struct sql_list *buckets)
{
    if (e->args.count == 0 || sql_bucket_shape_of(e).time != NULL) {
        return sql_collect_buckets(p, e, time, buckets);
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *arg = e->args.items[i];
        const char *field = e->args.count == 2 && is_timestamp(arg) && sql_expr_equal(arg, time)
                                ? field_for(e, i)
                                : NULL;
        if (!sql_collect_history_buckets(p, field != NULL ? extract(p, field, arg) : arg, time,
                                         buckets)) {
            return false;
        }
    }
    return true;
}
