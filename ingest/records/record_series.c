/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the series that rows would create against the series limits during a dry run
 * (record_sieve.c), so that the earliest rows get the remaining capacity. Storage checks the limits
 * again when the rows are written. */
#include "ingest/records/record_parts.h"
#include "sql/core/sql_check.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/store/write_batch.h"

struct growing_table {
    const struct table *table;
    uint64_t added_count;
};

struct new_series {
    struct growing_table *of;
    struct bytes key;
    size_t size; /* bytes, as counted in struct series_usage */
    bool is_admitted;
};

struct record_series {
    struct sql_execution *x;
    const struct series_limits *limits;
    struct series_usage stored, added;
    struct quota_meter quota;
    struct sql_list tables;  /* struct growing_table */
    struct index_map by_key; /* struct new_series */
};

bool sql_record_series_may_reach_limit(const struct sql_records *records,
                                       const struct catalog *catalog)
{
    const struct series_limits *limits = records->series_limits;
    if (limits == NULL) {
        return false;
    }
    const struct table *largest =
        limits->table_count_max > 0 ? series_largest_table(catalog) : NULL;
    struct err e;
    return series_limits_check(limits, catalog, series_limits_usage(limits, catalog),
                               (struct series_usage){records->count, 0}, &e) != ERR_OK ||
           (largest != NULL &&
            series_limits_check_table(limits, largest, records->count, &e) != ERR_OK);
}

struct record_series *sql_record_series_open(struct sql_execution *x,
                                             const struct series_limits *limits)
{
    struct record_series *s = sql_new(x->arena, 1, sizeof *s);
    *s = (struct record_series){.x = x,
                                .limits = limits,
                                .stored = series_usage_of(x->context->catalog),
                                .quota = quota_meter_of(x->context->catalog,
                                                        bytes_str(x->context->settings->database),
                                                        QUOTA_SERIES)};
    return s;
}

static struct growing_table *growth_of(struct record_series *s, const struct table *table)
{
    for (uint32_t i = 0; i < s->tables.count; i++) {
        struct growing_table *t = s->tables.items[i];
        if (t->table == table) {
            return t;
        }
    }
    struct growing_table *t = sql_new(s->x->arena, 1, sizeof *t);
    t->table = table;
    sql_list_add(s->x->arena, &s->tables, t);
    return t;
}

static bool is_same_series(const void *item, const void *key)
{
    const struct new_series *a = item;
    const struct new_series *b = key;
    return a->of == b->of && bytes_equal(a->key, b->key);
}

static struct new_series *note_series(struct record_series *s, const struct table *table,
                                      const struct write_series *named)
{
    const struct new_series wanted = {growth_of(s, table), named->key,
                                      named->key.size + named->tags.size, false};
    struct new_series *series = index_map_find(&s->by_key, named->hash, is_same_series, &wanted);
    if (series == NULL) {
        series = sql_take(s->x->arena, sizeof *series);
        *series = wanted;
        series->key = bytes_of(sql_string(s->x->arena, named->key), named->key.size);
        index_map_put(&s->by_key, named->hash, series);
    }
    return series;
}

bool sql_record_series_take(struct record_series *s, const struct table *table,
                            struct bytes request, struct sql_list rows)
{
    if (s->limits == NULL || !table_counts_series(table)) {
        return true;
    }
    struct sql_context *c = s->x->context;
    struct write_batch w = {0};
    struct err e;
    bool ok = write_batch_read(&w, c->catalog, request, &e) == ERR_OK
                  ? SQL_CHECK(c, w.row_count == rows.count)
                  : sql_fail_with(c, &e);
    for (size_t i = 0; ok && i < w.row_count; i++) {
        const struct write_series *named = write_batch_series(&w, i);
        if (!series_set_may_have(table->series, named->hash, named->key)) {
            ((struct record_entry *)rows.items[i])->series = note_series(s, table, named);
        }
    }
    write_batch_deinit(&w);
    return ok;
}

bool sql_record_series_admit(struct record_series *s, const struct record_entry *row)
{
    struct sql_context *c = s->x->context;
    struct new_series *series = row->series;
    if (series == NULL || series->is_admitted) {
        return true;
    }
    struct growing_table *t = series->of;
    struct series_usage more = {s->added.count + 1, s->added.size + series->size};
    struct err e;
    if (quota_meter_check(&s->quota, more.count, &e) != ERR_OK ||
        series_limits_check(s->limits, c->catalog, s->stored, more, &e) != ERR_OK ||
        series_limits_check_table(s->limits, t->table, t->added_count + 1, &e) != ERR_OK) {
        return sql_fail_with(c, &e);
    }
    series->is_admitted = true;
    t->added_count++;
    s->added = more;
    return true;
}

void sql_record_series_close(struct record_series *s)
{
    index_map_deinit(&s->by_key);
}
