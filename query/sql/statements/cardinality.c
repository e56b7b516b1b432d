/* SPDX-License-Identifier: Apache-2.0 */
/* SHOW CARDINALITY: the number of series in each table or metric, and the tags or labels that
 * cause them. SHOW QUOTAS: what each database has and may have. */
#include <stdlib.h>

#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/sql_guard.h"
#include "sql/core/sql_stop.h"
#include "sql/statements/definitions.h"
#include "sql/statements/label_counts.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/table_statistics.h"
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
    uint64_t quota_left; /* series that its database may add */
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

/* Returns the number of values of each primary tag, by its position. */
static const uint64_t *count_values(struct sql_execution *x, const struct table *t)
{
    uint64_t *counts = sql_new(x->arena, t->tag_count + 1, sizeof *counts);
    for (size_t i = 0; i < t->tag_count; i++) {
        counts[i] = (uint64_t)series_estimate_tag_values(t, &t->tags[i]);
    }
    if (series_set_ended(t->series) == NULL || sql_failed(x->context)) {
        return counts;
    }
    struct tsdb_view *view = NULL;
    struct err e;
    bool was_paused = sql_guard_pause();
    enum err_code code = x->backend->pin(x->backend->self, true, &view, &e);
    if (code == ERR_OK) {
        code = table_count_tag_values(view, t, sql_scan_stop(x->context), counts, &e);
        x->backend->unpin(x->backend->self, view);
    }
    sql_guard_resume(was_paused);
    if (code != ERR_OK) {
        sql_fail_with(x->context, &e);
    }
    return counts;
}

/* Adds a table's row. Its series_limit is the number of series that it can reach if no other table
 * grows. */
static void add_table(struct sql_execution *x, struct counted_table t,
                      const struct series_limits *limits, uint64_t total)
{
    uint64_t limit = t.count + (total < limits->count_max ? limits->count_max - total : 0);
    limit = limit - t.count > t.quota_left ? t.count + t.quota_left : limit;
    uint64_t active = series_usage_of_table(t.table).count;
    uint64_t table_limit = limits->table_count_max + (t.count > active ? t.count - active : 0);
    if (limits->table_count_max > 0 && table_limit < limit) {
        limit = table_limit;
    }
    uint64_t values = 0;
    const struct tag *tag = series_widest_tag(t.table, &values);
    if (series_set_ended(t.table->series) != NULL) {
        const uint64_t *counts = count_values(x, t.table);
        values = 0;
        for (size_t i = 0; i < t.table->tag_count; i++) {
            if (counts[i] > values) {
                tag = &t.table->tags[i];
                values = counts[i];
            }
        }
    }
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

static uint64_t count_quota_left(const struct catalog *catalog, const char *database)
{
    struct quota_meter m = quota_meter_of(catalog, bytes_str(database), QUOTA_SERIES);
    if (m.max == 0) {
        return UINT64_MAX;
    }
    uint64_t used = quota_meter_used(&m);
    return used < m.max ? m.max - used : 0;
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
    uint64_t total = series_usage_of(catalog).count;
    uint64_t left = 0;
    for (size_t i = 0; i < count; i++) {
        const struct table *t = catalog_table(catalog, i);
        if (i == 0 || strcmp(t->database, tables[i - 1].table->database) != 0) {
            left = count_quota_left(catalog, t->database);
        }
        tables[i] = (struct counted_table){t, series_set_total(t->series), left};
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
    const uint64_t *counts = t != NULL ? count_values(x, t) : NULL;
    for (size_t i = 0; t != NULL && !table_has_row_ids(t) && i < t->tag_count; i++) {
        if (t->tags[i].primary) {
            const struct sql_datum row[] = {text_of(x, t->tags[i].name), number_of(counts[i])};
            sql_execution_add_row(x, row);
        }
    }
}

static void bind_metrics(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"metric_name", SQL_TEXT, -1},
                                                {"series", SQL_INT8, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void run_metrics(struct sql_execution *x)
{
    if (sql_execution_newest_catalog(x, true) == NULL) {
        return;
    }
    struct sql_list metrics =
        sql_count_labels(x->arena, (struct label_selection){.only_metrics = true}).metrics;
    sql_sort_label_counts(metrics, LABEL_SERIES);
    for (uint32_t i = 0; i < metrics.count && sql_continue(x->context); i++) {
        const struct label_count *k = metrics.items[i];
        const struct sql_datum row[] = {{.value.text = &k->value}, number_of(k->series_count)};
        sql_execution_add_row(x, row);
    }
}

/* Fails with a list of the valid forms, unless 'is_valid' is set. */
static void check_form(struct sql_parser *p, bool is_valid)
{
    if (!is_valid && !sql_failed(p->arena->context)) {
        sql_syntax_error(p);
        sql_hint(p->arena->context,
                 "Write SHOW CARDINALITY [FROM table | BY METRIC | BY LABEL [FOR 'metric']].");
    }
}

static void *parse_tables(struct sql_parser *p)
{
    check_form(p, !sql_accept(p, "by"));
    return NULL;
}

static void *parse_labels(struct sql_parser *p)
{
    struct label_selection *s = sql_new(p->arena, 1, sizeof *s);
    if (sql_accept(p, "for")) {
        check_form(p, !sql_at_name(p));
        s->metric = sql_parse_string(p);
    }
    return s;
}

static void bind_labels(struct sql_binding *b)
{
    static const struct sql_column columns[] = {
        {"label_name", SQL_TEXT, -1}, {"label_values", SQL_INT8, -1}, {"series", SQL_INT8, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void run_labels(struct sql_execution *x)
{
    if (sql_execution_newest_catalog(x, true) == NULL) {
        return;
    }
    struct sql_list names =
        sql_count_labels(x->arena, *(const struct label_selection *)x->tree).names;
    sql_sort_label_counts(names, LABEL_VALUES);
    for (uint32_t i = 0; i < names.count && sql_continue(x->context); i++) {
        const struct label_count *k = names.items[i];
        const struct sql_datum row[] = {
            {.value.text = &k->name}, number_of(k->value_count), number_of(k->series_count)};
        sql_execution_add_row(x, row);
    }
}

static void bind_quotas(struct sql_binding *b)
{
    static const struct sql_column columns[1 + (2 * QUOTA_COUNT)] = {
        {"database_name", SQL_TEXT, -1}, {"tables", SQL_INT8, -1},
        {"max_tables", SQL_INT8, -1},    {"columns", SQL_INT8, -1},
        {"max_columns", SQL_INT8, -1},   {"series", SQL_INT8, -1},
        {"max_series", SQL_INT8, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

/* The counts cover all tables, so a right on single tables does not show them. */
static void run_quotas(struct sql_execution *x)
{
    const struct catalog *catalog = sql_execution_newest_catalog(x, true);
    for (size_t i = 0; catalog != NULL && i < catalog_database_count(catalog); i++) {
        const char *name = catalog_database(catalog, i);
        if (!sql_may_see(x->context->settings, name, "") ||
            sql_rights_on(x->context->settings, name, "") == 0) {
            continue;
        }
        struct sql_datum row[1 + (2 * QUOTA_COUNT)] = {text_of(x, name)};
        for (size_t q = 0; q < QUOTA_COUNT; q++) {
            struct quota_meter m = quota_meter_of(catalog, bytes_str(name), (enum quota)q);
            row[1 + (2 * q)] = number_of(quota_meter_used(&m));
            row[2 + (2 * q)] = m.max > 0 ? number_of(m.max) : (struct sql_datum){.null = true};
        }
        sql_execution_add_row(x, row);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"show cardinality", "SHOW", 0, parse_tables, bind_tables, run_tables},
    {"show cardinality from", "SHOW", 0, sql_parse_shown_table, bind_tags, run_tags},
    {"show cardinality by metric", "SHOW", 0, NULL, bind_metrics, run_metrics},
    {"show cardinality by label", "SHOW", 0, parse_labels, bind_labels, run_labels},
    {"show quotas", "SHOW", 0, NULL, bind_quotas, run_quotas},
};
const struct sql_statement_set sql_cardinality_statements = {kinds, SQL_COUNT(kinds)};
