/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether a SELECT INTO would change a value of a former default policy. It computes the
 * result without storing it, and looks up the target's values among the result's hashes. */
#include <stdlib.h>

#include "base/hash.h"
#include "base/sorted.h"
#include "influxql/influx_sharing.h"
#include "influxql/influxql_answer.h"
#include "influxql/influxql_into.h"
#include "sql/access/sql_rights.h"

struct cell {
    uint64_t key; /* the hash of series, time and field */
    uint64_t value;
};

struct comparison {
    int64_t until_ns;
    struct buf cells;            /* struct cell, of the result */
    struct influxql_range range; /* of the cells */
    bool differs;
    struct buf text; /* scratch */

    /* The rows that are being read: */
    struct sql_list tags;
    struct sql_list names;
    const bool *is_tag; /* for each name of the result */
    uint64_t series;
};

static uint64_t hash_named(const char *name, uint64_t a, uint64_t b)
{
    const uint64_t parts[] = {hash64(bytes_str(name)), a, b};
    return hash64(bytes_of(parts, sizeof parts));
}

/* A series is the sum of these, so neither the order of tags nor empty tags matter. */
static uint64_t hash_tag(const char *name, struct bytes value)
{
    return value.size > 0 ? hash_named(name, hash64(value), 0) : 0;
}

static uint64_t hash_value(struct comparison *c, struct influxql_value v)
{
    if (v.type == INFLUXQL_STRING) {
        return hash64(*v.text);
    }
    buf_reset(&c->text);
    influxql_put_plain(&c->text, v);
    return hash64(buf_bytes(&c->text));
}

static void take_series(void *comparison, const struct bytes *tags)
{
    struct comparison *c = comparison;
    c->series = 0;
    for (uint32_t i = 0; i < c->tags.count; i++) {
        c->series += hash_tag(sql_name_at(c->tags, i), tags[i]);
    }
}

static struct cell cell_of(struct comparison *c, uint64_t series, int64_t time, uint32_t index,
                           const struct influxql_value *values)
{
    return (struct cell){hash_named(sql_name_at(c->names, index), series, (uint64_t)time),
                         hash_value(c, values[index])};
}

static void take_result(void *comparison, int64_t time, const struct influxql_value *values)
{
    struct comparison *c = comparison;
    if (time > c->until_ns) {
        return;
    }
    uint64_t series = c->series;
    for (uint32_t i = 0; i < c->names.count; i++) {
        if (c->is_tag[i] && values[i].type == INFLUXQL_STRING) {
            series += hash_tag(sql_name_at(c->names, i), *values[i].text);
        }
    }
    for (uint32_t i = 0; i < c->names.count; i++) {
        if (!c->is_tag[i] && !influxql_is_absent(values[i])) {
            struct cell cell = cell_of(c, series, time, i, values);
            buf_put(&c->cells, &cell, sizeof cell);
        }
    }
    c->range.first = time < c->range.first ? time : c->range.first;
    c->range.last = time > c->range.last ? time : c->range.last;
}

static void take_stored(void *comparison, int64_t time, const struct influxql_value *values)
{
    struct comparison *c = comparison;
    const void *items = c->cells.data;
    const struct cell *cells = items;
    size_t count = c->cells.size / sizeof *cells;
    for (uint32_t i = 0; i < c->names.count; i++) {
        if (influxql_is_absent(values[i])) {
            continue;
        }
        struct cell stored = cell_of(c, c->series, time, i, values);
        for (size_t k = sorted_place(cells, count, SORTED_BY(struct cell, key), stored.key);
             k < count && cells[k].key == stored.key; k++) {
            c->differs |= cells[k].value != stored.value;
        }
    }
}

static void read_target(const struct influxql_select *s, const struct influxql_measurement *m,
                        struct comparison *c)
{
    struct sql_arena *a = s->run->arena;
    struct influxql_read read = {.filter.range = c->range};
    c->names = (struct sql_list){0};
    for (uint32_t i = 0; i < m->columns.count; i++) {
        const struct influxql_column *column = m->columns.items[i];
        if (column->type == INFLUXQL_TAG) {
            sql_list_add(a, &read.tags, sql_printf(a, "%s", column->name));
        } else if (sql_names_have(s->plan->column_names, column->name)) {
            const struct influxql_expr name = {
                .kind = INFLUXQL_NAME, .type = column->type, .name = column->name};
            sql_list_add(a, &read.values, influxql_copy_node(a, &name));
            sql_list_add(a, &c->names, sql_printf(a, "%s", column->name));
        }
    }
    read.required_count = read.values.count;
    c->tags = read.tags;
    influxql_table_read(s->run, m, &read, (struct influxql_sink){c, take_series, take_stored});
}

/* Whether the result consists of unchanged values of 'm', in their own series. */
static bool copies_onto_itself(const struct influxql_select *s,
                               const struct influxql_measurement *m)
{
    const struct influxql_plan *plan = s->plan;
    bool is_same = plan->subqueries.count == 0 && plan->statement->fill == INFLUXQL_FILL_NULL;
    for (uint32_t i = 0; i < plan->measurements.count; i++) {
        const struct influxql_measurement *source = plan->measurements.items[i];
        is_same &= strcmp(source->name, s->source) != 0 || source->table == m->table;
    }
    for (uint32_t i = 0; i < m->columns.count; i++) {
        const struct influxql_column *column = m->columns.items[i];
        is_same &= (column->type == INFLUXQL_TAG) == sql_names_have(s->tags, column->name);
    }
    for (uint32_t i = 0; is_same && i < plan->columns.count; i++) {
        const struct influxql_expr *e = plan->columns.items[i];
        const char *name = sql_name_at(plan->column_names, i);
        const struct influxql_column *column = influxql_find_column(m, name, false);
        is_same = e->kind == INFLUXQL_NAME && e->type != INFLUXQL_TAG &&
                  strcmp(e->name, name) == 0 && (column == NULL || column->type == e->type);
    }
    return is_same;
}

static bool reads_any(struct sql_list expressions, struct sql_list names)
{
    for (uint32_t i = 0; i < expressions.count; i++) {
        const struct influxql_expr *e = expressions.items[i];
        if ((e->kind == INFLUXQL_NAME && sql_names_have(names, e->name)) ||
            reads_any(e->args, names)) {
            return true;
        }
    }
    return false;
}

void influxql_fail_shared(struct influxql_run *run, const char *table)
{
    sql_fail(run->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
             "the result would overwrite its source, because both policies share the table %.60s; "
             "write into another measurement",
             table);
}

void influxql_refuse_overwrite(const struct influxql_select *s, const char *database,
                               const bool *is_tag, bool shares_source)
{
    struct sql_context *context = s->run->context;
    struct influx_sharing sharing =
        influx_sharing_of(catalog_find_database(context->catalog, bytes_str(database)));
    const struct influxql_source target = {
        .database = database, .policy = "", .name = influxql_into_name(s->plan, s->source)};
    struct sql_list found = {0};
    if (shares_source || sharing.tables.size > 0) {
        influxql_find_measurements(s->run, &target, ACCESS_INSERT, &found);
    }
    const struct influxql_measurement *m = found.count > 0 ? found.items[0] : NULL;
    if (m == NULL || (!shares_source && !influx_sharing_covers(sharing, m->table))) {
        return;
    }
    bool replaces = table_traits(m->table)->replaces_duplicates;
    if (replaces && copies_onto_itself(s, m)) {
        return;
    }
    if (shares_source && (!replaces || s->plan->subqueries.count > 0 ||
                          reads_any(s->plan->columns, s->plan->column_names))) {
        influxql_fail_shared(s->run, m->name);
        return;
    }
    struct comparison c = {.until_ns = shares_source ? INT64_MAX : sharing.until_ns,
                           .range = {INT64_MAX, INT64_MIN},
                           .tags = s->tags,
                           .names = s->plan->column_names,
                           .is_tag = is_tag};
    influxql_select_run(s, (struct influxql_sink){&c, take_series, take_result});
    if (c.cells.size > 0 && sql_continue(context)) {
        qsort(c.cells.data, c.cells.size / sizeof(struct cell), sizeof(struct cell),
              sorted_compare_u64);
        read_target(s, m, &c);
    }
    buf_deinit(&c.cells);
    buf_deinit(&c.text);
    if (c.differs && shares_source) {
        influxql_fail_shared(s->run, m->name);
    } else if (c.differs) {
        sql_fail(context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "the result would replace values in %.60s that may belong to a former default "
                 "policy; write into another measurement, or, " INFLUX_SHARING_ADVICE,
                 m->name);
    }
}
