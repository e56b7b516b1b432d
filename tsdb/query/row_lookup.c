/* SPDX-License-Identifier: Apache-2.0 */
/* Finds single rows by series and time, and keeps the last rows that it read for the following
 * lookups. */
#include "tsdb/query/row_lookup.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/query/row_fetch.h"
#include "tsdb/state/db.h"
#include "tsdb/view.h"

struct row_lookup {
    const struct tsdb_view *view;
    const struct table *table;
    uint32_t *places;
    struct row_merge *merge;
    struct row_fetch *fetch; /* used instead of 'merge' for an ordinary table */
    /* The cached rows of one series in the time range [first, last]. 'series' is NULL if nothing is
     * cached. */
    const struct series *series;
    struct rows rows;
    int64_t first;
    int64_t last;
};

/* Takes ownership of 'places'. */
static struct row_lookup *open_with(const struct tsdb_view *v, const struct table *table,
                                    uint32_t *places, size_t count)
{
    struct row_lookup *l = mem_zalloc(sizeof *l);
    v = view_of_table(v, &table);
    l->view = v;
    l->table = table;
    l->places = places;
    if (table_has_row_ids(table)) {
        l->fetch = row_fetch_open(v, table);
    } else {
        l->merge =
            row_merge_new(&(struct row_range){table, l->places, count, INT64_MIN, INT64_MAX});
    }
    rows_init(&l->rows, table, l->places, count);
    return l;
}

struct row_lookup *row_lookup_open(const struct tsdb_view *v, const struct table *table,
                                   bool with_values)
{
    size_t count = with_values ? table->column_count - 1 : 0;
    uint32_t *places = mem_array(count + 1, sizeof *places);
    for (size_t i = 0; i < count; i++) {
        places[i] = (uint32_t)i + 1;
    }
    return open_with(v, table, places, count);
}

struct row_lookup *row_lookup_open_columns(const struct tsdb_view *v, const struct table *table,
                                           const uint32_t *places, size_t count)
{
    CHECK(count > 0);
    return open_with(v, table, mem_dup(places, count * sizeof *places), count);
}

void row_lookup_close(struct row_lookup *l)
{
    if (l == NULL) {
        return;
    }
    rows_deinit(&l->rows);
    row_merge_close(l->merge);
    row_fetch_close(l->fetch);
    mem_free(l->places);
    mem_free(l);
}

static enum err_code read_batch(struct row_lookup *l, struct rows *out, bool *done, struct err *e)
{
    rows_clear(out);
    return row_merge_next(l->merge, out, rows_batch_max(out->column_count + 1), done, e);
}

/* Reads on until a row has a later time, so that those of 'time' are complete. */
static enum err_code read_past(struct row_lookup *l, int64_t time, bool *done, struct err *e)
{
    struct rows more;
    enum err_code code = ERR_OK;
    rows_init_like(&more, &l->rows);
    while (code == ERR_OK && !*done && l->rows.times[l->rows.count - 1] == time) {
        code = read_batch(l, &more, done, e);
        rows_append(&l->rows, &more, 0, more.count);
        if (code == ERR_OK && rows_size(&l->rows) > ROW_LOOKUP_SIZE_MAX) {
            code = err_set(e, ERR_RANGE,
                           "the rows of one series and time in \"%s\" take more than %d MiB",
                           l->table->name, ROW_LOOKUP_SIZE_MAX / LIMIT_MIB);
        }
    }
    rows_deinit(&more);
    return code;
}

static enum err_code read_from(struct row_lookup *l, const struct series *s, int64_t time,
                               int64_t last_time, struct err *e)
{
    bool done = false;
    row_merge_begin(l->merge);
    row_merge_set_times(l->merge, time, last_time);
    view_add_sources(l->view, s, l->merge);
    l->series = NULL;
    enum err_code code = read_batch(l, &l->rows, &done, e);
    bool last_may_go_on = table_traits(l->table)->keeps_equal_times;
    if (code == ERR_OK && last_may_go_on && !done) {
        code = read_past(l, time, &done, e);
    }
    if (code == ERR_OK) {
        CHECK(done || l->rows.count > 0);
        l->series = s;
        l->first = time;
        l->last = done ? last_time : l->rows.times[l->rows.count - 1] - (last_may_go_on ? 1 : 0);
    }
    return code;
}

enum err_code row_lookup_find_id(struct row_lookup *l, int64_t row_id, struct found_row *out,
                                 struct err *e)
{
    CHECK(l->fetch != NULL);
    const struct series *s = NULL;
    rows_clear(&l->rows);
    enum err_code code = row_fetch_append(l->fetch, row_id, &l->rows, &s, e);
    *out = s != NULL ? (struct found_row){&l->rows, 0, series_tags(s, l->view->index), 1}
                     : (struct found_row){0};
    return code;
}

enum err_code row_lookup_find_tags(const struct row_lookup *l, struct bytes key, struct bytes *tags,
                                   bool *found, struct err *e)
{
    const struct series *s = NULL;
    enum err_code code = view_find_series(l->view, l->table, key, &s, e);
    *tags = s != NULL ? series_tags(s, l->view->index) : (struct bytes){0};
    *found = s != NULL;
    return code;
}

enum err_code row_lookup_find(struct row_lookup *l, struct bytes key, int64_t time,
                              int64_t last_time, struct found_row *out, struct err *e)
{
    CHECK(time <= last_time);
    if (l->fetch != NULL) {
        return row_lookup_find_id(l, time, out, e);
    }
    *out = (struct found_row){0};
    const struct series *s = l->series;
    if (s == NULL || !bytes_equal(s->key, key)) {
        enum err_code code = view_find_series(l->view, l->table, key, &s, e);
        if (s == NULL) {
            return code;
        }
    }
    if (s != l->series || time < l->first || time > l->last) {
        enum err_code code = read_from(l, s, time, last_time, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    size_t at = rows_find(&l->rows, 0, time);
    if (at < l->rows.count && l->rows.times[at] == time) {
        *out = (struct found_row){&l->rows, at, series_tags(s, l->view->index),
                                  rows_find_after(&l->rows, at, time) - at};
    }
    return ERR_OK;
}

bool row_lookup_may_use_rule(const struct tsdb_view *v, const struct table *table,
                             enum dedup_rule rule)
{
    if (!table_traits(table)->replaces_duplicates) {
        return rule == memtable_rule_for(table, rule);
    }
    enum dedup_rule now = memtable_rule(v->version->active->tables[0]);
    enum dedup_rule next = db_dedup_rule(v->version->settings);
    return now == rule || next == rule || (rule == DEDUP_MERGE && table->joins_rows);
}
