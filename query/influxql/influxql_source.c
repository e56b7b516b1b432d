/* SPDX-License-Identifier: Apache-2.0 */
/* Reads subqueries, and merges several sources with the same measurement name. Their rows are
 * buffered and sorted. */
#include <stdlib.h>

#include "influxql/influxql_select.h"
#include "sql/core/sql_guard.h"

struct group {
    const struct influxql_read *read;
    const struct bytes *tags;
};

struct row {
    const struct group *group;
    int64_t time;
    uint32_t number; /* arrival order, which keeps the sort stable for equal times */
    struct influxql_value values[];
};

struct gathering {
    struct sql_arena arena;
    const struct influxql_read *read;
    const struct group *group;
    struct sql_list rows;
};

/* A sink that converts a subquery's rows into the values that the outer query reads. */
struct adapter {
    struct gathering *gathering;
    const struct influxql_select *inner;
    struct sql_list names; /* the values that the outer query reads, then the names in its filter */
    /* For each item of 'names', its index among the subquery's columns followed by its tags, or
     * SIZE_MAX if it is absent. */
    size_t *places;
    struct influxql_value *values;
    struct bytes *inner_tags;
};

static void gather_series(void *gathering, const struct bytes *tags)
{
    struct gathering *g = gathering;
    struct group *group = sql_take(&g->arena, sizeof *group);
    *group = (struct group){g->read, influxql_keep_tags(&g->arena, tags, g->read->tags.count)};
    g->group = group;
}

static void gather_row(void *gathering, int64_t time, const struct influxql_value *values)
{
    struct gathering *g = gathering;
    size_t count = g->read->values.count;
    struct row *row = sql_take(&g->arena, sizeof *row + (count * sizeof *values));
    row->group = g->group;
    row->time = time;
    row->number = g->rows.count;
    for (size_t i = 0; i < count; i++) {
        row->values[i] = influxql_keep(&g->arena, values[i]);
    }
    sql_list_add(&g->arena, &g->rows, row);
}

static int compare_groups(const struct group *a, const struct group *b)
{
    return a == b ? 0 : influxql_compare_tags(a->tags, b->tags, a->read->tags.count);
}

static int compare_rows(const void *a, const void *b)
{
    const struct row *x = *(void *const *)a;
    const struct row *y = *(void *const *)b;
    int order = compare_groups(x->group, y->group);
    order = order != 0 ? order : (x->time > y->time) - (x->time < y->time);
    if (order == 0) {
        return (x->number > y->number) - (x->number < y->number);
    }
    return x->group->read->descends ? -order : order;
}

static void pass_rows(struct gathering *g, struct influxql_sink sink)
{
    if (g->rows.count > 1) {
        qsort((void *)g->rows.items, g->rows.count, sizeof *g->rows.items, compare_rows);
    }
    const struct group *current = NULL;
    for (uint32_t i = 0; i < g->rows.count; i++) {
        const struct row *row = g->rows.items[i];
        if (current == NULL || compare_groups(current, row->group) != 0) {
            sink.series(sink.self, row->group->tags);
        }
        current = row->group;
        sql_charge(SQL_WORK_STEP);
        sink.row(sink.self, row->time, row->values);
    }
}

/* --- subqueries --- */

static size_t place_of(struct sql_list names, const char *name)
{
    for (uint32_t i = 0; i < names.count; i++) {
        if (strcmp(sql_name_at(names, i), name) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

static size_t find_place(const struct influxql_select *inner, const struct influxql_expr *name)
{
    size_t column = place_of(inner->plan->column_names, name->name);
    size_t tag = place_of(inner->tags, name->name);
    bool is_tag = tag != SIZE_MAX && (column == SIZE_MAX || name->type == INFLUXQL_TAG);
    return is_tag ? inner->plan->columns.count + tag : column;
}

static void adapt_series(void *adapter, const struct bytes *tags)
{
    struct adapter *a = adapter;
    struct gathering *g = a->gathering;
    struct sql_list outer = g->read->tags;
    struct bytes *outer_tags = sql_new(&g->arena, outer.count + 1, sizeof *outer_tags);
    a->inner_tags = influxql_keep_tags(&g->arena, tags, a->inner->tags.count);
    for (uint32_t i = 0; i < outer.count; i++) {
        outer_tags[i] = tags[place_of(a->inner->tags, sql_name_at(outer, i))];
    }
    gather_series(g, outer_tags);
}

static void adapt_row(void *adapter, int64_t time, const struct influxql_value *values)
{
    struct adapter *a = adapter;
    const struct influxql_read *read = a->gathering->read;
    size_t column_count = a->inner->plan->columns.count;
    for (uint32_t i = 0; i < a->names.count; i++) {
        const struct influxql_expr *name = a->names.items[i];
        size_t place = a->places[i];
        a->values[i] = (struct influxql_value){INFLUXQL_NULL, .integer = 0};
        if (place < column_count) {
            /* An integer column may hold a float if a sum overflowed. That float is not cast
             * back. */
            const struct influxql_expr *column = a->inner->plan->columns.items[place];
            bool stays = column->type == name->type && influxql_is_number(name->type) &&
                         values[place].type == INFLUXQL_FLOAT;
            a->values[i] = stays ? values[place] : influxql_cast(values[place], name->type);
        } else if (place != SIZE_MAX && a->inner_tags[place - column_count].size > 0) {
            const struct influxql_value tag = {INFLUXQL_STRING,
                                               .text = &a->inner_tags[place - column_count]};
            a->values[i] = name->type == INFLUXQL_NULL ? tag : influxql_cast(tag, name->type);
        }
    }
    if (read->filter.condition == NULL ||
        influxql_holds(read->filter.condition, a->values + read->values.count)) {
        gather_row(a->gathering, time, a->values);
    }
}

/* A subquery is also grouped by the tags of the outer query, and narrowed to its range. */
static void gather_subquery(const struct influxql_select *outer, const struct influxql_plan *plan,
                            struct gathering *g)
{
    const struct influxql_read *read = g->read;
    struct influxql_select inner = {
        .run = outer->run,
        .plan = plan,
        .source = outer->source,
        .range = influxql_overlap(plan->filter.range, read->filter.range),
        .outermost = outer->outermost != NULL ? outer->outermost : &read->filter.range};
    sql_list_extend(&g->arena, &inner.tags, plan->tags);
    sql_list_extend(&g->arena, &inner.tags, read->tags);
    influxql_sort_names(&inner.tags);

    struct adapter a = {.gathering = g, .inner = &inner};
    bool is_used = false;
    sql_list_extend(&g->arena, &a.names, read->values);
    sql_list_extend(&g->arena, &a.names, read->filter.names);
    a.places = sql_new(&g->arena, a.names.count + 1, sizeof *a.places);
    a.values = sql_new(&g->arena, a.names.count + 1, sizeof *a.values);
    for (uint32_t i = 0; i < a.names.count; i++) {
        a.places[i] = find_place(&inner, a.names.items[i]);
        is_used |= i < read->required_count && a.places[i] != SIZE_MAX;
    }
    if (is_used) {
        influxql_select_run(&inner, (struct influxql_sink){&a, adapt_series, adapt_row});
    }
}

const struct influxql_measurement *influxql_source_table(const struct influxql_select *s)
{
    const struct influxql_measurement *found = NULL;
    size_t count = s->plan->subqueries.count;
    for (uint32_t i = 0; i < s->plan->measurements.count; i++) {
        const struct influxql_measurement *m = s->plan->measurements.items[i];
        if (strcmp(m->name, s->source) == 0) {
            found = m;
            count++;
        }
    }
    return count == 1 ? found : NULL;
}

void influxql_source_read(const struct influxql_select *s, const struct influxql_read *read,
                          struct influxql_sink sink)
{
    const struct influxql_measurement *table = influxql_source_table(s);
    if (table != NULL) {
        influxql_table_read(s->run, table, read, sink);
        return;
    }
    struct gathering g = {.arena.context = s->run->context, .read = read};
    for (uint32_t i = 0; i < s->plan->measurements.count; i++) {
        const struct influxql_measurement *m = s->plan->measurements.items[i];
        if (strcmp(m->name, s->source) == 0) {
            influxql_table_read(s->run, m, read,
                                (struct influxql_sink){&g, gather_series, gather_row});
        }
    }
    for (uint32_t i = 0; i < s->plan->subqueries.count; i++) {
        const struct influxql_plan *plan = s->plan->subqueries.items[i];
        if (sql_names_have(plan->sources, s->source) && sql_continue(s->run->context)) {
            gather_subquery(s, plan, &g);
        }
    }
    pass_rows(&g, sink);
    sql_arena_deinit(&g.arena);
}
