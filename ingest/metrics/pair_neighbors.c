/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the times of the stored samples around a new sample of the same series. */
#include "ingest/metrics/metric_points.h"
#include "ingest/metrics/pair_parts.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/view.h"

enum { BATCH_ROWS = 64 };

bool pair_reader_init(struct pair_reader *r, const struct tsdb_view *v, struct bytes database,
                      enum metric_table table)
{
    struct table *t = NULL;
    *r = (struct pair_reader){.view = v};
    if (catalog_find(v->version->catalog, database, bytes_str(metric_table_name(table)), &t,
                     NULL) != ERR_OK) {
        return true;
    }
    const char *value = table == METRIC_TABLE_SAMPLES ? METRIC_VALUE_COLUMN : METRIC_COUNT_COLUMN;
    size_t value_place = table_find_column(t, bytes_str(value), 0);
    if (table_has_row_ids(t) || table_has_counted_time(t) || value_place == 0 ||
        value_place >= t->column_count) {
        return false;
    }
    for (enum metric_tag i = 0; i < METRIC_TAG_COUNT; i++) {
        size_t place = table_find_tag(t, bytes_str(metric_tag_name(i)), 0);
        if (place >= t->tag_count || !t->tags[place].primary ||
            t->tags[place].type != VALUE_STRING) {
            return false;
        }
        r->tag_places[i] = place;
    }
    r->table = t;
    r->value_place = (uint32_t)value_place;
    r->merge = row_merge_new(&(struct row_range){t, &r->value_place, 1, INT64_MIN, INT64_MAX});
    rows_init(&r->rows, t, &r->value_place, 1);
    return true;
}

void pair_reader_deinit(struct pair_reader *r)
{
    row_merge_close(r->merge);
    rows_deinit(&r->rows);
    buf_deinit(&r->key);
}

static struct bytes make_key(struct pair_reader *r, const struct metric_write_series *wanted)
{
    buf_reset(&r->key);
    for (size_t place = 0; place < r->table->tag_count; place++) {
        for (size_t i = 0; i < METRIC_TAG_COUNT; i++) {
            if (r->tag_places[i] == place && wanted->tags[i].size > 0) {
                tags_put(&r->key, r->table->tags[place].id, wanted->tags[i]);
            }
        }
    }
    return buf_bytes(&r->key);
}

static void take_rows(const struct pair_reader *r, int64_t time_ms, struct pair_neighbors *n)
{
    const struct rows_column *values = &r->rows.columns[0];
    for (size_t i = 0; i < r->rows.count && n->after_count < PAIR_AFTER_MAX; i++) {
        int64_t ms = table_time_ms(r->table, r->rows.times[i]);
        bool is_stale = values->any_null && values->nulls[i] != 0;
        if (ms > time_ms) {
            n->ends_next |= n->after_count == 0 && is_stale;
            n->after_ms[n->after_count++] = ms;
            continue;
        }
        memmove(n->before_ms + 1, n->before_ms, (PAIR_BEFORE_MAX - 1) * sizeof ms);
        n->before_ms[0] = ms;
        n->has_ended = is_stale;
        if (n->before_count < PAIR_BEFORE_MAX) {
            n->before_count++;
        }
    }
}

enum err_code pair_reader_find(struct pair_reader *r, const struct metric_write_row *row,
                               int64_t reach_ms, struct pair_neighbors *out, struct err *e)
{
    const struct series *s = NULL;
    int64_t from = 0;
    int64_t until = 0;
    *out = (struct pair_neighbors){0};
    if (r->table != NULL &&
        view_find_series(r->view, r->table, make_key(r, row->series), &s, e) != ERR_OK) {
        return e->code;
    }
    if (s == NULL ||
        __builtin_mul_overflow(row->time_ms - reach_ms, table_units_per_ms(r->table), &from) ||
        __builtin_mul_overflow(row->time_ms + reach_ms, table_units_per_ms(r->table), &until)) {
        return ERR_OK;
    }
    row_merge_begin(r->merge);
    row_merge_set_times(r->merge, from, until);
    view_add_local_sources(r->view, s, r->merge);
    for (bool done = false; !done && out->after_count < PAIR_AFTER_MAX;) {
        rows_clear(&r->rows);
        if (row_merge_next(r->merge, &r->rows, BATCH_ROWS, &done, e) != ERR_OK) {
            return e->code;
        }
        take_rows(r, row->time_ms, out);
    }
    return ERR_OK;
}
