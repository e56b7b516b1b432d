/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the aggregates of sample values that a materialized view stores, and decides whether PromQL
 * can read the view. */
#include "sql/states/sample_views.h"

#include "sql/core/sql_strings.h"
#include "tsdb/metrics/metric_labels.h"
#include "tsdb/metrics/metric_tables.h"

static size_t place_of_values(const struct table *t)
{
    bool has_histograms = strcmp(t->name, METRIC_HISTOGRAMS_TABLE) == 0;
    return table_find_column(
        t, bytes_str(has_histograms ? METRIC_COUNT_COLUMN : METRIC_VALUE_COLUMN), 0);
}

bool sql_table_has_samples(const struct table *t)
{
    size_t place = place_of_values(t);
    bool has = strcmp(t->name, METRIC_SAMPLES_TABLE) == 0 && place != SIZE_MAX &&
               t->columns[place].type == VALUE_DOUBLE && t->columns[0].type == VALUE_TIMESTAMP;
    for (enum metric_tag tag = 0; has && tag < METRIC_TAG_COUNT; tag++) {
        has = table_find_tag(t, bytes_str(metric_tag_name(tag)), 0) != SIZE_MAX;
    }
    return has;
}

static void find_words(struct sample_view *s)
{
    for (enum measure_function f = 0; f <= MEASURE_DROPS; f++) {
        struct sample_measure *m = &s->measures[f];
        for (int nulls = 0; nulls <= (f >= MEASURE_FIRST) && !m->exists; nulls++) {
            const struct rollup_measure wanted = {f, nulls != 0, VALUE_DOUBLE, s->column_id, 0};
            m->exists = rollup_find_word(&s->view->declared.rollup, &wanted) != 0;
            m->with_nulls = wanted.with_nulls;
        }
    }
}

static bool aggregates_values(const struct sql_plan *scan, const struct sql_plan_call *call)
{
    struct sql_list args = call->call->args;
    size_t at = sql_is_call(call->call, "counter_agg") ? 1 : 0; /* it takes the time first */
    return call->filter == NULL && args.count > at &&
           sql_expr_equal(args.items[at], scan->defined.items[place_of_values(scan->scan.table)]) &&
           (args.count == 1 || sql_expr_equal(args.items[1 - at], scan->defined.items[0]));
}

static void find_states(struct sample_view *s, const struct sql_table_groups *stored)
{
    /* The SQL aggregates that can supply each measure, in order of preference. */
    static const struct {
        const char *name;
        enum measure_function function;
        bool with_nulls;
    } forms[] = {
        {"count", MEASURE_COUNT, false}, {"avg", MEASURE_SUM, false},
        {"sum", MEASURE_SUM, false},     {"min", MEASURE_MIN, false},
        {"max", MEASURE_MAX, false},     {"first value", MEASURE_FIRST, false},
        {"first", MEASURE_FIRST, true},  {"last value", MEASURE_LAST, false},
        {"last", MEASURE_LAST, true},    {"counter_agg", MEASURE_DROPS, false},
    };
    for (size_t i = 0; i < SQL_COUNT(forms); i++) {
        struct sample_measure *m = &s->measures[forms[i].function];
        for (uint32_t k = 0; k < stored->calls.count && !m->exists; k++) {
            const struct sql_plan_call *call = stored->calls.items[k];
            if (sql_is_call(call->call, forms[i].name) && aggregates_values(stored->scan, call)) {
                *m = (struct sample_measure){true, forms[i].with_nulls, k};
            }
        }
    }
    s->is_filtered = stored->conditions.count > 0;
    s->keys = stored->keys;
    s->state_count = stored->calls.count;
}

struct sample_view sql_sample_view_of(struct sql_arena *a, const struct table *t,
                                      const struct table *view)
{
    struct sample_view s = {.view = view, .column_id = t->columns[place_of_values(t)].id};
    struct sql_program program = {.arena = a};
    struct sql_table_groups query;
    struct sql_layout layout;
    if (!rollup_has_states(&view->declared.rollup)) {
        find_words(&s);
    } else if (sql_bind_view_groups(&program, view, &query) &&
               sql_stored_layout(&program, view, &query, &layout)) {
        find_states(&s, &layout.stored);
    } else {
        s.obstacle = sql_string(a, bytes_str(a->context->error.message));
        a->context->error = (struct sql_error){0};
        return s;
    }
    if (!s.measures[MEASURE_LAST].exists) {
        s.obstacle = "it lacks a plain last(value, time)";
    } else if (table_time_ms(t, view->declared.rollup.width) == 0) {
        s.obstacle = "its buckets are shorter than a millisecond";
    }
    return s;
}
