/* SPDX-License-Identifier: Apache-2.0 */
/* Pushes conditions into the scan of a stored table, classified as conditions on the time, on tags
 * and on other columns. */
#include "sql/catalog/sql_stored_type.h"
#include "sql/planner/push_down.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/time_unit.h"

/* Conditions per scan, far below the storage engine's filter limits. */
enum { PUSHED_COUNT_MAX = 64 };

unsigned sql_reads(const struct sql_program *p, const struct sql_plan *scan,
                   const struct sql_expr *e)
{
    if ((e->traits & SQL_HAS_VOLATILE) != 0) {
        return SQL_READS_VALUE;
    }
    if (e->kind == SQL_EXPR_COLUMN) {
        size_t source = sql_info(p, e)->source;
        bool is_own =
            source < scan->defined.count && sql_expr_equal(e, scan->defined.items[source]);
        if (!is_own) {
            /* SIZE_MAX marks a partial aggregate. */
            return source == SIZE_MAX ? SQL_READS_VALUE : 0;
        }
        if (source == 0) {
            return SQL_READS_TIME;
        }
        return source >= scan->scan.table->column_count ? SQL_READS_TAG : SQL_READS_VALUE;
    }
    unsigned reads = 0;
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_COLUMN) != 0; i++) {
        reads |= sql_reads(p, scan, e->args.items[i]);
    }
    return reads;
}

bool sql_reads_only_tags(const struct sql_program *p, const struct sql_plan *scan,
                         const struct sql_expr *e)
{
    return e != NULL && sql_reads(p, scan, e) <= SQL_READS_TAG;
}

struct sql_plan *sql_scan_below(struct sql_plan *plan)
{
    while (plan->kind == SQL_PLAN_PROJECT && !sql_node_acts(plan)) {
        plan = plan->left;
    }
    return plan->kind == SQL_PLAN_SCAN && plan->scan.aggregates.count == 0 &&
                   plan->scan.rollup.states == NULL
               ? plan
               : NULL;
}

struct sql_expr *sql_below_projections(struct sql_program *p, const struct sql_plan *plan,
                                       struct sql_expr *e)
{
    for (; e != NULL && plan->kind == SQL_PLAN_PROJECT; plan = plan->left) {
        e = sql_substitute(p, e, plan->defined, plan->values);
    }
    return e;
}

const struct sql_expr *sql_stored_column_of(const struct sql_expr *e)
{
    if (sql_is_call(e, "cast") && e->modifier < 0) {
        enum sql_type from = sql_expr_at(e->args, 0)->type;
        bool same = (from >= SQL_INT2 && from < e->type && e->type <= SQL_INT8) ||
                    (from == SQL_FLOAT4 && e->type == SQL_FLOAT8);
        if (same) {
            e = e->args.items[0];
        }
    }
    return e->kind == SQL_EXPR_COLUMN ? e : NULL;
}

/* Translates a condition into a scan filter in *out. Returns the tested column, or NULL if a scan
 * cannot evaluate the condition. */
static const struct sql_expr *read_test(struct sql_program *p, struct sql_expr *e,
                                        struct sql_pushed *out)
{
    static const uint8_t all = SQL_LESS | SQL_EQUAL | SQL_GREATER;
    bool negated = e->kind == SQL_EXPR_NOT;
    *out = (struct sql_pushed){.condition = e};
    if (negated) {
        e = e->args.items[0];
    }
    if (e->kind == SQL_EXPR_COLUMN) {
        out->comparison = SQL_EQUAL;
        out->value = sql_constant(p, SQL_BOOL, (struct sql_datum){.value.integer = !negated});
        return e;
    }
    if (e->kind == SQL_EXPR_IS_NULL) {
        out->comparison = negated ? all : 0;
        return sql_stored_column_of(e->args.items[0]);
    }
    bool listed =
        e->kind == SQL_EXPR_ANY && e->function == NULL && e->comparison == SQL_EQUAL && !negated;
    if ((e->kind != SQL_EXPR_COMPARE && !listed) ||
        (sql_expr_at(e->args, 1)->traits & SQL_VARIES_BY_ROW) != 0) {
        return NULL;
    }
    out->comparison = negated ? e->comparison ^ all : e->comparison;
    out->value = e->args.items[1];
    return sql_stored_column_of(e->args.items[0]);
}

bool sql_can_test_equality(const struct table *t, size_t source)
{
    struct sql_stored_type type = sql_stored_type_of(t, (struct stored_index){source});
    if (value_is_unsigned(type.stored) || type.is_opaque) {
        return false;
    }
    return source < t->column_count || type.stored == VALUE_STRING ||
           value_is_integer(type.stored) || (type.stored == VALUE_BYTES && type.is_declared);
}

static bool can_test(const struct table *t, const struct sql_pushed *test)
{
    if (test->value == NULL) {
        return test->source > 0 && test->source < t->column_count &&
               !value_is_unsigned(t->columns[test->source].type);
    }
    if (!sql_can_test_equality(t, test->source)) {
        return false;
    }
    if (test->source >= t->column_count) { /* the tag index finds candidates */
        return test->comparison == SQL_EQUAL;
    }
    return test->condition->kind != SQL_EXPR_ANY &&
           (test->source > 0 || test->comparison != (SQL_LESS | SQL_GREATER));
}

/* A comparison may convert the time: one without a zone to a timestamptz, a date to a timestamp,
 * and an integer to a numeric or a float. Returns the time column in that case, or NULL. */
static const struct sql_expr *converted_time_of(const struct sql_plan *scan,
                                                const struct sql_pushed *test)
{
    const struct sql_expr *e = test->condition;
    const struct sql_expr *cast =
        e->kind == SQL_EXPR_COMPARE && test->value != NULL ? e->args.items[0] : NULL;
    const struct sql_expr *time = scan->defined.items[0];
    if (cast == NULL || !sql_is_call(cast, "cast") || cast->modifier >= 0 ||
        !sql_expr_equal(cast->args.items[0], time)) {
        return NULL;
    }
    if (table_has_integer_time(scan->scan.table)) {
        return cast->type == SQL_NUMERIC || cast->type == SQL_FLOAT8 ? time : NULL;
    }
    bool fits =
        (time->type == SQL_TIMESTAMP && cast->type == SQL_TIMESTAMPTZ) ||
        (time->type == SQL_DATE && (cast->type == SQL_TIMESTAMP || cast->type == SQL_TIMESTAMPTZ));
    return fits ? time : NULL;
}

struct sql_list sql_push_conditions(struct sql_program *p, struct sql_plan *scan,
                                    struct sql_list conditions)
{
    const struct time_zone *zone = p->arena->context->settings->zone;
    struct sql_list rest = {0};
    for (uint32_t i = 0; i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        if (scan->scan.history.has_levels) {
            e = sql_fold_optional_bound(p, scan->defined.items[0], e);
        }
        struct sql_pushed *test = sql_take(p->arena, sizeof *test);
        const struct sql_expr *column = read_test(p, e, test);
        const struct sql_expr *local = column == NULL ? converted_time_of(scan, test) : NULL;
        /* If the time zone's offset varies or the cast rounds, the scan's time range is only
         * approximate and the condition must be rechecked. */
        bool is_exact = local == NULL || (local->type == SQL_TIMESTAMP &&
                                          (zone == NULL || time_zone_is_fixed(zone)));
        if (local != NULL) {
            column = local;
        }
        test->source = column != NULL ? sql_info(p, column)->source : 0;
        bool pushed = column != NULL && scan->scan.pushed.count < PUSHED_COUNT_MAX &&
                      can_test(scan->scan.table, test);
        if (pushed) {
            sql_list_add(p->arena, &scan->scan.pushed, test);
        } else if (column != NULL && e->kind == SQL_EXPR_ANY &&
                   test->source < scan->scan.table->column_count &&
                   scan->scan.listed.count < PUSHED_COUNT_MAX &&
                   sql_can_test_equality(scan->scan.table, test->source)) {
            sql_list_add(p->arena, &scan->scan.listed, test);
        }
        if (sql_reads_only_tags(p, scan, e)) {
            sql_list_add(p->arena, &scan->conditions, e);
        } else if (!pushed || !is_exact) {
            sql_list_add(p->arena, &rest, e);
        }
    }
    sql_choose_keys(p, scan);
    return rest;
}
