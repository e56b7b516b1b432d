/* SPDX-License-Identifier: Apache-2.0 */
/* Checks, runs and lists continuous queries. */
#include "influxql/influxql_continuous.h"

#include <inttypes.h>

#include "base/text/quote.h"
#include "influxql/influxql_answer.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_guard.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/rollup/history_read.h"

#define DURATION_MAX (INT64_C(3660) * SQL_DAY) /* keeps all times within 64 bits */

static int64_t least(sql_wide a, sql_wide b)
{
    return (int64_t)(a < b ? a : b);
}

static int64_t greatest(sql_wide a, sql_wide b)
{
    return (int64_t)(a > b ? a : b);
}

static struct influxql_range bucket_at(const struct sql_bucket *b, sql_wide time)
{
    sql_wide range[2];
    sql_bucket_range(b, time, range);
    return (struct influxql_range){(int64_t)range[0], (int64_t)(range[1] - 1)};
}

int64_t influxql_continuous_period(const struct influxql_plan *plan)
{
    return plan->statement->every_ns > 0 ? plan->statement->every_ns : (int64_t)plan->bucket.width;
}

/* How far a run looks back. */
static int64_t reach_of(const struct influxql_plan *plan)
{
    const struct influxql_statement *s = plan->statement;
    return s->for_ns > 0 ? s->for_ns : greatest(s->every_ns, plan->bucket.width);
}

static const char *find_fault(const struct influxql_plan *plan)
{
    if (plan->bucket.width == 0) {
        return "a continuous query needs an aggregate and GROUP BY time()";
    }
    if (reach_of(plan) < greatest(plan->statement->every_ns, plan->bucket.width)) {
        return "FOR duration must be >= GROUP BY time duration, and >= EVERY duration";
    }
    return reach_of(plan) > DURATION_MAX
               ? "the durations of a continuous query can be at most ten years"
               : NULL;
}

const struct influxql_plan *influxql_continuous_plan(struct influxql_run *run, const char *body)
{
    run->statement = influxql_parse_continuous(run->arena, bytes_str(body));
    const struct influxql_plan *plan =
        run->statement != NULL ? influxql_plan_make(run, run->statement) : NULL;
    const char *fault = plan != NULL ? find_fault(plan) : NULL;
    if (fault != NULL) {
        sql_fail(run->context, SQLSTATE_INVALID_OBJECT_DEFINITION, "%s", fault);
    }
    return sql_failed(run->context) ? NULL : plan;
}

/* --- running --- */

/* The buckets of all runs from the due one to that at 'time'. The bucket that was open at the last
 * run is always among them, even if a day had 25 hours. */
static struct influxql_range range_of(const struct influxql_plan *plan, struct influxql_progress p,
                                      int64_t time)
{
    const struct sql_bucket *b = &plan->bucket;
    sql_wide first = p.due + b->width - reach_of(plan) - 1;
    sql_wide end = time + b->width - least(influxql_continuous_period(plan), b->width);
    return (struct influxql_range){bucket_at(b, p.last != 0 ? least(first, p.last) : first).first,
                                   bucket_at(b, end).first - 1};
}

/* The first time from which no row of the measurement has expired or become history. */
static int64_t cutoff_of(const struct tsdb_view *view, const struct influxql_plan *plan,
                         const char *source)
{
    int64_t cutoff = INT64_MIN;
    for (uint32_t i = 0; i < plan->measurements.count; i++) {
        const struct influxql_measurement *m = plan->measurements.items[i];
        const struct table *t = m->table;
        if (!table_traits(t)->is_stored_by_time || table_is_view(t) ||
            strcmp(m->name, source) != 0) {
            continue;
        }
        sql_wide first = greatest(t->time_floor, history_spans_of(view, t).boundary);
        if (first > 0) {
            cutoff = greatest(cutoff,
                              least(first * table_time_unit_ns(t), INT64_MAX - (2 * DURATION_MAX)));
        }
    }
    for (uint32_t i = 0; i < plan->subqueries.count; i++) {
        cutoff = greatest(cutoff, cutoff_of(view, plan->subqueries.items[i], source));
    }
    return cutoff;
}

/* A result from a part of a bucket's rows would be wrong, and could replace a right one. */
static void skip_expired(struct influxql_select *s, struct influxql_step *step)
{
    const struct sql_bucket *b = &s->plan->bucket;
    int64_t cutoff = cutoff_of(s->run->view, s->plan, s->source);
    if (cutoff <= s->range.first) {
        return;
    }
    s->range.first = bucket_at(b, cutoff - 1).last + 1;
    if (step->progress.last != 0 && s->range.first > step->progress.last) {
        (void)err_set(&step->gap, ERR_RANGE,
                      "rows of \"%s\" expired before the query read them; extend their retention",
                      s->source);
    }
}

/* Any bucket may be computed twice, and the second result must replace the first. */
static bool check_target(const struct influxql_select *s, const char *database,
                         struct influxql_step *step)
{
    const char *name = influxql_into_name(s->plan, s->source);
    struct table *t = NULL;
    if (catalog_find(s->run->context->catalog, bytes_str(database), bytes_str(name), &t, NULL) !=
            ERR_OK ||
        table_traits(t)->replaces_duplicates) {
        return true;
    }
    (void)err_set(&step->gap, ERR_INVALID,
                  "\"%s\" is not a replacing table; let the query create its target", name);
    return false;
}

static void store_range(struct influxql_run *run, const struct influxql_plan *plan,
                        struct influxql_step *step)
{
    const char *database = influxql_into_database(run, plan);
    for (uint32_t i = 0; i < plan->sources.count && sql_continue(run->context); i++) {
        struct influxql_select s = {.run = run,
                                    .plan = plan,
                                    .source = sql_name_at(plan->sources, i),
                                    .range = step->range,
                                    .tags = plan->tags};
        skip_expired(&s, step);
        if (s.range.first <= s.range.last && check_target(&s, database, step)) {
            influxql_into_store(&s, database, &step->written);
        }
    }
    if (step->written.refused_count > 0) {
        (void)err_set(&step->gap, ERR_INVALID, "%" PRIu64 " rows were refused: %s",
                      step->written.refused_count, step->written.refusal.text);
    }
}

void influxql_continuous_step(struct sql_execution *x, void *step)
{
    struct influxql_step *s = step;
    CHECK(s->now >= s->progress.due);
    CHECK(s->runs_max > 0);
    struct influxql_run run = {
        .context = x->context, .arena = x->arena, .view = x->view, .database = s->database};
    run.now = s->progress.due;
    const struct influxql_plan *plan = influxql_continuous_plan(&run, s->body);
    if (plan == NULL || !sql_execution_may_write(x)) {
        return;
    }
    struct sql_bucket runs = plan->bucket;
    runs.width = influxql_continuous_period(plan);
    /* A subquery's condition on now() holds for only one run. */
    uint32_t run_count = run.reads_now && plan->subqueries.count > 0 ? 1 : s->runs_max;
    sql_wide span = (sql_wide)run_count * greatest(runs.width, SQL_SECOND);
    int64_t time = least(s->now, s->progress.due + span - runs.width);
    s->range = range_of(plan, s->progress, time);
    store_range(&run, plan, s);
    s->progress = (struct influxql_progress){time, bucket_at(&runs, time).last + 1};
    x->row_count = s->written.stored_count;
}

/* --- the statements --- */

char *influxql_continuous_sql(struct sql_arena *a, const struct influxql_statement *s)
{
    struct buf text = {0};
    buf_printf(&text, "%s ",
               s->body != NULL ? "CREATE CONTINUOUS QUERY" : "DROP CONTINUOUS QUERY IF EXISTS");
    quote_put(&text, bytes_str(s->name), '\'', '\'');
    buf_printf(&text, " ON ");
    quote_put(&text, bytes_str(s->database), '\'', '\'');
    if (s->body != NULL) {
        buf_printf(&text, " AS ");
        quote_put(&text, bytes_str(s->body), '\'', '\'');
    }
    return sql_keep_buf(a, &text);
}

static void show_query(struct sql_arena *a, const char *database,
                       const struct influxql_listed_query *q, struct influxql_answer *answer)
{
    struct buf text = {0};
    buf_printf(&text, "CREATE CONTINUOUS QUERY \"");
    influxql_put_key_part(&text, bytes_str(q->name), "\"\\");
    buf_printf(&text, "\" ON \"");
    influxql_put_key_part(&text, bytes_str(database), "\"\\");
    buf_printf(&text, "\" %s", q->body);
    const struct influxql_value row[] = {influxql_string(a, q->name),
                                         influxql_string(a, sql_keep_buf(a, &text))};
    influxql_answer_row(answer, 0, row);
}

const char *influxql_continuous_show(struct sql_execution *x, struct influxql_answer *answer)
{
    struct sql_context *c = x->context;
    struct influxql_heading heading = {0};
    const char *warning = "";
    sql_names_add(x->arena, &heading.columns, "name");
    sql_names_add(x->arena, &heading.columns, "query");
    for (size_t i = 0; i < catalog_database_count(c->catalog) && sql_continue(c); i++) {
        struct sql_list queries = {0};
        heading.name = catalog_database(c->catalog, i);
        if (sql_may_see(c->settings, heading.name, "") &&
            (sql_rights_on(c->settings, heading.name, "") & ACCESS_SELECT) != 0) {
            bool was_paused = sql_guard_pause();
            influxql_hooks()->list(x, heading.name, &queries);
            sql_guard_resume(was_paused);
        }
        influxql_answer_series(answer, &heading);
        for (uint32_t k = 0; k < queries.count; k++) {
            const struct influxql_listed_query *q = queries.items[k];
            show_query(x->arena, heading.name, q, answer);
            if (q->trouble != NULL && warning[0] == '\0') {
                warning = sql_printf(x->arena,
                                     "continuous query %s on %s: %s. SHOW RULES in SQL has the "
                                     "state of each query",
                                     q->name, heading.name, q->trouble);
            }
        }
    }
    return warning;
}
