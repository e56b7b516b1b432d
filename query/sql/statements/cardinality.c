/* SPDX-License-Identifier: Apache-2.0 */
/* SHOW CARDINALITY: the number of series in each table, and the tags that cause them. */
#include <stdlib.h>

#include "sql/catalog/sql_class.h"
#include "sql/statements/definitions.h"
#include "tsdb/catalog/series.h"
#include "tsdb/series/series_limits.h"

static const struct sql_column table_columns[] = {
    {"database_name", SQL_TEXT, -1}, {"table_name", SQL_TEXT, -1}, {"series", SQL_INT8, -1},
    {"series_limit", SQL_INT8, -1},  {"widest_tag", SQL_TEXT, -1}, {"tag_values", SQL_INT8, -1},
};

static const struct sql_column tag_columns[] = {{"tag_name", SQL_TEXT, -1},
                                                {"tag_values", SQL_INT8, -1}};

static struct sql_datum text_of(struct sql_execution *x, const char *text)
{
    struct bytes *b = sql_take(x->arena, sizeof *b);
    *b = bytes_str(text);
    return (struct sql_datum){.value.text = b};
}

static struct sql_datum number_of(uint64_t number)
{
    return (struct sql_datum){.value.integer = (int64_t)number};
}

static void bind_tables(struct sql_binding *b)
{
    b->columns = table_columns;
    b->column_count = SQL_COUNT(table_columns);
}

struct counted_table {
    const struct table *table;
    uint64_t count;
};

static int compare_counts(const void *a, const void *b)
{
    const struct counted_table *x = a;
    const struct counted_table *y = b;
    if (x->count != y->count) {
        return x->count > y->count ? -1 : 1;
    }
    return x->table->id < y->table->id ? -1 : 1;
}

/* Adds a table's row. Its series_limit is the number of series that it can reach if no other table
 * grows. */
static void add_table(struct sql_execution *x, struct counted_table t,
                      const struct series_limits *limits, uint64_t total)
{
    uint64_t limit = t.count + (total < limits->count_max ? limits->count_max - total : 0);
    if (limits->table_count_max > 0 && limits->table_count_max < limit) {
        limit = limits->table_count_max;
    }
    uint64_t values = 0;
    const struct tag *tag = series_widest_tag(t.table, &values);
    const struct sql_datum row[] = {
        text_of(x, t.table->database),
        text_of(x, t.table->name),
        number_of(t.count),
        number_of(limit),
        tag != NULL ? text_of(x, tag->name) : (struct sql_datum){.null = true},
        tag != NULL ? number_of(values) : (struct sql_datum){.null = true},
    };
    sql_execution_add_row(x, row);
}

static void run_tables(struct sql_execution *x)
{
    const struct catalog *catalog = sql_execution_newest_catalog(x, true);
    if (catalog == NULL) {
        return;
    }
    struct settings *settings = x->backend->settings(x->backend->self);
    struct series_limits limits = series_limits_of(catalog, settings);
    settings_unref(settings);
    size_t count = catalog_table_count(catalog);
    struct counted_table *tables = sql_new(x->arena, count + 1, sizeof *tables);
    uint64_t total = 0;
    for (size_t i = 0; i < count; i++) {
        const struct table *t = catalog_table(catalog, i);
        tables[i] = (struct counted_table){t, series_set_count(t->series)};
        total += table_counts_series(t) ? tables[i].count : 0;
    }
    qsort(tables, count, sizeof *tables, compare_counts);
    for (size_t i = 0; i < count; i++) {
        const struct table *t = tables[i].table;
        if (!table_has_row_ids(t) && sql_class_may_see(x->context, t)) {
            add_table(x, tables[i], &limits, total);
        }
    }
}

static void bind_tags(struct sql_binding *b)
{
    b->columns = tag_columns;
    b->column_count = SQL_COUNT(tag_columns);
}

static void run_tags(struct sql_execution *x)
{
    const struct table *t = sql_need_shown_table(x);
    for (size_t i = 0; t != NULL && !table_has_row_ids(t) && i < t->tag_count; i++) {
        if (t->tags[i].primary) {
            const struct sql_datum row[] = {
                text_of(x, t->tags[i].name),
                number_of(series_set_value_count(t->series, t->tags[i].id))};
            sql_execution_add_row(x, row);
        }
    }
}

static const struct sql_statement_kind kinds[] = {
    {"show cardinality", "SHOW", 0, NULL, bind_tables, run_tables},
    {"show cardinality from", "SHOW", 0, sql_parse_shown_table, bind_tags, run_tags},
};
const struct sql_statement_set sql_cardinality_statements = {kinds, SQL_COUNT(kinds)};
