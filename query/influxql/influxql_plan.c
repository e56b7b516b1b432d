/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the sources, groups and filter of a SELECT. influxql_columns.c plans its columns. */
#include "influxql/influxql_plan.h"

#include "base/text/ascii.h"
#include "base/text/calendar.h"
#include "sql/types/sql_zone.h"
#include "tsdb/access/access.h"

static struct influxql_plan *make_plan(struct influxql_run *run, const struct influxql_statement *s,
                                       const struct influxql_plan *outer);

static void fail(struct influxql_run *run, const char *message)
{
    sql_fail(run->context, SQLSTATE_GROUPING_ERROR, "%s", message);
}

static bool is_duration(const struct influxql_expr *e)
{
    return e->kind == INFLUXQL_DURATION;
}

static void read_interval(struct influxql_run *run, const struct influxql_expr *call,
                          struct sql_bucket *bucket)
{
    if (strcmp(call->name, "time") != 0) {
        fail(run, "only time() calls allowed in dimensions");
    } else if (call->args.count < 1 || call->args.count > 2) {
        fail(run, "time dimension expected 1 or 2 arguments");
    } else if (!is_duration(influxql_arg(call, 0))) {
        fail(run, "time dimension must have duration argument");
    } else if (bucket->width > 0) {
        fail(run, "multiple time dimensions not allowed");
    } else if (influxql_arg(call, 0)->value.integer <= 0) {
        fail(run, "the interval of GROUP BY time() must be greater than zero");
    } else {
        int64_t width = influxql_arg(call, 0)->value.integer;
        int64_t offset =
            call->args.count > 1 ? influxql_read_time(run, influxql_arg(call, 1), bucket->zone) : 0;
        bucket->width = width;
        bucket->origin = calendar_floor_rest(offset, width);
    }
}

/* Sets the time zone, sort direction and GROUP BY interval. A subquery inherits the outer query's
 * direction, and also its zone and interval unless it specifies them. */
static bool plan_time(struct influxql_run *run, struct influxql_plan *plan,
                      const struct influxql_plan *outer)
{
    const struct influxql_statement *s = plan->statement;
    plan->zone = s->zone == NULL && outer != NULL ? outer->zone : s->zone;
    if (plan->zone != NULL) {
        plan->bucket.zone = sql_zone_find(run->context, bytes_str(plan->zone));
    }
    plan->descends = outer != NULL ? outer->descends : s->descends;
    if (s->is_ordered && s->descends != plan->descends) {
        fail(run, "subqueries must be ordered in the same direction as the query itself");
    }
    for (uint32_t i = 0; i < s->dimensions.count; i++) {
        const struct influxql_expr *e = s->dimensions.items[i];
        if (e->kind == INFLUXQL_CALL) {
            read_interval(run, e, &plan->bucket);
        }
    }
    bool has_own_interval = plan->bucket.width > 0;
    if (!has_own_interval && outer != NULL) {
        plan->bucket.width = outer->bucket.width;
        plan->bucket.origin = outer->bucket.origin;
    }
    return has_own_interval;
}

static void add_column(struct sql_arena *a, struct sql_list *schema, const char *name,
                       enum influxql_type type)
{
    struct influxql_column *column = sql_new(a, 1, sizeof *column);
    column->name = name;
    column->type = type;
    if (type != INFLUXQL_NULL) {
        sql_list_add(a, schema, column);
    }
}

/* Adds the columns and tags of the subquery 'inner' to 'schema'. The tags that the outer query can
 * group by are also added to 'tags'. */
static void add_subquery(struct influxql_run *run, struct influxql_plan *plan,
                         struct influxql_plan *inner, struct sql_list *schema,
                         struct sql_list *tags)
{
    struct sql_arena *a = run->arena;
    sql_list_add(a, &plan->subqueries, inner);
    sql_list_extend(a, &plan->sources, inner->sources);
    sql_list_extend(a, tags, inner->tags);
    for (uint32_t i = 0; i < inner->columns.count; i++) {
        const struct influxql_expr *e = inner->columns.items[i];
        add_column(a, schema, sql_name_at(inner->column_names, i), e->type);
    }
    for (uint32_t i = 0; i < inner->tags.count; i++) {
        add_column(a, schema, sql_name_at(inner->tags, i), INFLUXQL_TAG);
    }
}

/* Resolves the FROM clause, and returns the columns of all its sources. */
static struct sql_list plan_sources(struct influxql_run *run, struct influxql_plan *plan,
                                    struct sql_list *tags)
{
    struct sql_list schema = {0};
    for (uint32_t i = 0; i < plan->statement->sources.count && !sql_failed(run->context); i++) {
        const struct influxql_source *source = plan->statement->sources.items[i];
        if (source->subquery != NULL) {
            add_subquery(run, plan, make_plan(run, source->subquery, plan), &schema, tags);
        } else {
            influxql_find_measurements(run, source, ACCESS_SELECT, &plan->measurements);
        }
    }
    for (uint32_t i = 0; i < plan->measurements.count; i++) {
        const struct influxql_measurement *m = plan->measurements.items[i];
        sql_names_add(run->arena, &plan->sources, m->name);
        sql_list_extend(run->arena, &schema, m->columns);
        for (uint32_t k = 0; k < m->columns.count; k++) {
            const struct influxql_column *column = m->columns.items[k];
            if (column->type == INFLUXQL_TAG) {
                sql_names_add(run->arena, tags, column->name);
            }
        }
    }
    influxql_sort_names(&plan->sources);
    influxql_sort_names(tags);
    influxql_sort_columns(&schema);
    return schema;
}

static void add_dimension(struct influxql_run *run, struct influxql_plan *plan,
                          const struct influxql_expr *e, struct sql_list tags)
{
    if (e->kind == INFLUXQL_NAME && ascii_is_word(bytes_str(e->name), "time")) {
        fail(run, "time() is a function and expects at least one argument");
    } else if (e->kind == INFLUXQL_NAME) {
        sql_names_add(run->arena, &plan->tags, e->name);
    } else if (e->kind == INFLUXQL_WILDCARD) {
        sql_list_extend(run->arena, &plan->tags, tags);
    } else if (e->kind == INFLUXQL_PATTERN) {
        struct sql_regex *regex = influxql_compile(run->context, e->name);
        for (uint32_t i = 0; i < tags.count; i++) {
            if (influxql_matches(regex, sql_name_at(tags, i))) {
                sql_list_add(run->arena, &plan->tags, tags.items[i]);
            }
        }
    } else if (e->kind != INFLUXQL_CALL) {
        fail(run, "only time and tag dimensions allowed");
    }
}

static struct influxql_plan *make_plan(struct influxql_run *run, const struct influxql_statement *s,
                                       const struct influxql_plan *outer)
{
    struct influxql_plan *plan = sql_new(run->arena, 1, sizeof *plan);
    struct sql_list tags = {0};
    plan->statement = s;
    bool has_own_interval = plan_time(run, plan, outer);
    struct sql_list schema = plan_sources(run, plan, &tags);
    for (uint32_t i = 0; i < s->dimensions.count; i++) {
        add_dimension(run, plan, s->dimensions.items[i], tags);
    }
    influxql_sort_names(&plan->tags);
    plan->filter = influxql_filter_make(run, s->condition, schema, plan->bucket.zone);
    influxql_plan_columns(run, plan, schema, has_own_interval);
    return plan;
}

const struct influxql_plan *influxql_plan_make(struct influxql_run *run,
                                               const struct influxql_statement *s)
{
    const struct influxql_plan *plan = make_plan(run, s, NULL);
    return sql_failed(run->context) ? NULL : plan;
}

bool influxql_plan_selects_points(const struct influxql_plan *plan)
{
    const struct influxql_expr *call = plan->calls.count == 1 ? plan->calls.items[0] : NULL;
    return call != NULL && influxql_is_selector(call->function);
}
