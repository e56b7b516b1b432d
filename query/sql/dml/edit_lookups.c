/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the stored rows that the row editor changes or replaces. */
#include "base/hash.h"
#include "sql/core/sql_check.h"
#include "sql/dml/row_editor_state.h"
#include "sql/executor/scan/scans.h"

/* --- telling the rows of one series and time apart --- */

static struct bytes stored_values(struct buf *out, const struct rows *rows, size_t at)
{
    buf_reset(out);
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        bool null = c->nulls[at] != 0;
        sql_put_row_value(out, null, c->type, c->words[at],
                          !null && value_is_long(c->type) ? rows_string(rows, c->words[at])
                                                          : (struct bytes){0});
    }
    return buf_bytes(out);
}

/* The pending changes whose old row has these values and that are not yet matched to a stored
 * row. */
struct wanted {
    struct bytes values;
    struct change *first;
};

static bool has_values(const void *wanted, const void *values)
{
    return bytes_equal(((const struct wanted *)wanted)->values, *(const struct bytes *)values);
}

/* Matches changes to the stored rows of one series and time by comparing values. Stores each found
 * row's change in 'matches', and returns the number of matches. */
static size_t match_rows(struct sql_row_editor *r, const struct sql_sorted_row *rows, size_t count,
                         const struct found_row *found, const struct change **matches)
{
    struct sql_arena a = {.context = r->execution->context};
    struct index_map all = {0};
    struct buf text = {0};
    size_t match_count = 0;
    const struct change *any = r->changes.items[rows->row];
    struct bytes series = write_batch_series(any->before, any->row)->key;
    for (size_t i = count; i-- > 0 && sql_continue(a.context);) {
        struct change *k = r->changes.items[rows[i].row];
        struct bytes values = sql_written_row_values(&text, k->before, k->row);
        struct wanted *w = index_map_find(&all, hash64(values), has_values, &values);
        if (w == NULL) {
            w = sql_new(&a, 1, sizeof *w);
            w->values = *sql_text(&a, values).text;
            index_map_put(&all, hash64(values), w);
        }
        k->twin = w->first;
        w->first = k;
    }
    for (size_t i = 0; i < found->count && sql_continue(a.context); i++) {
        struct bytes values = stored_values(&text, found->rows, found->at + i);
        struct wanted *w = index_map_find(&all, hash64(values), has_values, &values);
        bool is_new = r->earlier != NULL &&
                      sql_earlier_changes_take_row(r->earlier, series, rows->time, values);
        if (w != NULL && w->first != NULL && !is_new) {
            matches[i] = w->first;
            w->first = w->first->twin;
            match_count++;
        }
    }
    buf_deinit(&text);
    index_map_deinit(&all);
    sql_arena_deinit(&a);
    return match_count;
}

static void fail_changed(struct sql_row_editor *r)
{
    (void)sql_transaction_ask_rerun(r->execution->transaction, r->execution->context,
                                    "a selected row has changed since the statement began");
}

static void add_matches(struct sql_row_editor *r, const struct sql_sorted_row *rows, size_t count,
                        const struct found_row *found)
{
    struct sql_context *c = r->execution->context;
    const struct change *any = r->changes.items[rows->row];
    const struct change **matches = sql_new(&r->scratch, found->count, sizeof(struct change *));
    size_t match_count = match_rows(r, rows, count, found, matches);
    if (match_count < count && r->origin != NULL) {
        fail_changed(r);
    }
    if (!sql_failed(c) && !r->may_skip) {
        (void)SQL_CHECK(c, match_count == count);
    }
    for (size_t i = 0; match_count > 0 && i < found->count && sql_continue(c); i++) {
        const struct found_row one = {found->rows, found->at + i, found->tags, 1};
        if (matches[i] != NULL) {
            sql_editor_add_change(r, matches[i], &one);
        } else {
            sql_editor_begin_row(r, &r->copied.new, any->before, any->row, &found->tags);
            sql_editor_put_columns(r, r->copied.new, &one, NULL, 0);
            sql_editor_end_if_full(r, &r->copied);
        }
    }
}

/* --- looking the changes up --- */

/* Whether a row has the values that the statement's query has seen. */
static bool is_as_selected(struct sql_row_editor *r, struct bytes key,
                           const struct sql_sorted_row *row, const struct found_row *found)
{
    struct found_row selected;
    struct err e;
    if (row_lookup_find(r->origin, key, row->time, row->last_time, &selected, &e) != ERR_OK) {
        return sql_fail_with(r->execution->context, &e);
    }
    struct buf then = {0};
    struct buf now = {0};
    bool is_same =
        selected.rows != NULL && bytes_equal(stored_values(&then, selected.rows, selected.at),
                                             stored_values(&now, found->rows, found->at));
    buf_deinit(&then);
    buf_deinit(&now);
    return is_same;
}

/* Handles changes that were computed from an older view, and so are valid only for rows that are
 * still the same. Matching by value also spares rows that earlier batches moved to this series and
 * time. A missing row is a conflict, because it may have moved. A missing row with a row id was
 * deleted, and is skipped. */
static void take_stale(struct sql_row_editor *r, const struct sql_sorted_row *rows, size_t count,
                       const struct found_row *found)
{
    const struct change *k = r->changes.items[rows->row];
    if (found->rows == NULL) {
        if (!table_has_row_ids(r->table)) {
            fail_changed(r);
        }
    } else if (r->collects) {
        add_matches(r, rows, count, found);
    } else if (is_as_selected(r, write_batch_series(k->before, k->row)->key, rows, found)) {
        sql_editor_add_change(r, k, found);
    } else {
        fail_changed(r);
    }
}

static bool find_row(struct sql_row_editor *r, struct row_lookup *lookup, struct bytes series,
                     const struct sql_sorted_row *row, struct found_row *found)
{
    struct sql_context *c = r->execution->context;
    struct err e;
    if (row_lookup_find(lookup, series, row->time, row->last_time, found, &e) == ERR_OK) {
        return true;
    }
    (void)(e.code == ERR_RANGE ? sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "%s", e.text)
                               : sql_fail_with(c, &e));
    return false;
}

/* Whether an earlier WITH item of the statement has removed or written the row. In tables with
 * several rows per series and time, match_rows() decides that instead. */
static bool was_changed(struct sql_row_editor *r, struct bytes series,
                        const struct sql_sorted_row *row, const struct found_row *now)
{
    return r->earlier != NULL &&
           (now->rows == NULL ||
            (!r->collects && sql_earlier_changes_have_row(r->earlier, series, row->time)));
}

/* Looks up and processes the changes that share one series and time. */
static void take_time(struct sql_row_editor *r, const struct sql_sorted_row *rows, size_t count)
{
    struct sql_context *c = r->execution->context;
    const struct change *k = r->changes.items[rows->row];
    int64_t time_max = SQL_TIME_EXACT / sql_time_unit(r->table);
    bool is_exact = r->collects || (rows->time <= time_max && rows->time >= -time_max);
    struct found_row found;
    struct bytes series = write_batch_series(k->before, k->row)->key;
    if (!find_row(r, r->lookup, series, rows, &found) ||
        (is_exact && was_changed(r, series, rows, &found))) {
        return;
    }
    if (r->origin != NULL && is_exact) {
        take_stale(r, rows, count, &found);
    } else if (found.rows == NULL || !is_exact) {
        sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                 "a selected row has a time that SQL cannot tell from its neighbours");
        sql_hint(c, "Only the rows of the years 1687 to 2252 can be changed one by one. Delete "
                    "other rows by time and tags.");
    } else if (found.count > 1 || (r->collects && r->earlier != NULL)) {
        add_matches(r, rows, count, &found);
    } else {
        sql_editor_add_change(r, k, &found);
    }
    if (sql_editor_is_full(&r->updated, 2)) {
        sql_editor_end_steps(r);
    }
}

/* Sorts the changes by series and time. Series are numbered in order of first appearance, so input
 * that is already sorted keeps its order. */
static struct sql_sorted_row *sort_changes(struct sql_row_editor *r)
{
    struct numbered {
        struct write_series series;
        uint32_t number;
    };
    struct sql_sorted_row *rows = sql_new(&r->scratch, r->changes.count, sizeof *rows);
    struct index_map all = {0};
    for (uint32_t i = 0; i < r->changes.count; i++) {
        const struct change *k = r->changes.items[i];
        const struct write_series *s = write_batch_series(k->before, k->row);
        struct numbered *n = index_map_find(&all, s->hash, sql_editor_has_series, &s->key);
        if (n == NULL) {
            n = sql_take(&r->scratch, sizeof *n);
            *n = (struct numbered){*s, i};
            index_map_put(&all, s->hash, n);
        }
        rows[i] = (struct sql_sorted_row){n->number, i, write_batch_time(k->before, k->row), 0};
    }
    index_map_deinit(&all);
    sql_sort_batch_rows(rows, r->changes.count);
    return rows;
}

void sql_editor_take_changes(struct sql_row_editor *r)
{
    struct sql_context *c = r->execution->context;
    size_t count = sql_failed(c) ? 0 : r->changes.count;
    const struct sql_sorted_row *rows = count > 0 ? sort_changes(r) : NULL;
    for (size_t first = 0, end = 0; first < count && sql_continue(c); first = end) {
        while (end < count && rows[end].series == rows[first].series &&
               rows[end].time == rows[first].time) {
            end++;
        }
        take_time(r, rows + first, end - first);
    }
    r->changes = (struct sql_list){0};
    r->changes_size = r->weighed_size = 0;
    sql_arena_reset(&r->scratch);
    write_batch_deinit(&r->reader);
    sql_account(c, r->reader_accounted, 0);
    r->reader_accounted = 0;
}

/* --- the rows that moved rows replace --- */

struct row_lookup *sql_editor_open_lookup(const struct sql_row_editor *r,
                                          const struct tsdb_view *view)
{
    return row_lookup_open(view, catalog_table_of_id(sql_view_catalog(view), r->table->id), true);
}

static void remove_rows_of(struct sql_row_editor *r, struct row_lookup *lookup,
                           const struct write_batch *w)
{
    struct sql_sorted_row *rows = sql_new(&r->scratch, w->row_count, sizeof *rows);
    for (uint32_t i = 0; i < w->row_count; i++) {
        rows[i] = (struct sql_sorted_row){(uint32_t)(write_batch_series(w, i) - w->series), i,
                                          write_batch_time(w, i), 0};
    }
    sql_sort_batch_rows(rows, w->row_count);
    for (size_t i = 0; i < w->row_count && sql_continue(r->execution->context); i++) {
        const struct sql_sorted_row *row = &rows[i];
        struct found_row found;
        bool repeats = i > 0 && row[-1].series == row->series && row[-1].time == row->time;
        if (!repeats && find_row(r, lookup, w->series[row->series].key, row, &found) &&
            found.rows != NULL) {
            sql_editor_begin_row(r, &r->replaced.old, w, row->row, &found.tags);
            sql_editor_put_columns(r, r->replaced.old, &found, NULL, 0);
            sql_editor_end_if_full(r, &r->replaced);
        }
    }
    sql_arena_reset(&r->scratch);
}

/* Removes the stored rows whose keys the moved rows take. Under the dedup rules 'discard' and
 * 'merge', a write alone would not replace them. */
void sql_editor_remove_replaced(struct sql_row_editor *r)
{
    struct sql_execution *x = r->execution;
    if (r->writes.count == 0 || !table_traits(r->table)->replaces_duplicates ||
        sql_failed(x->context) ||
        (!row_lookup_may_use_rule(x->view, r->table, DEDUP_DISCARD) &&
         !row_lookup_may_use_rule(x->view, r->table, DEDUP_MERGE))) {
        return;
    }
    struct tsdb_view *view = sql_transaction_own_view(x->transaction, x->context);
    if (view == NULL) {
        return;
    }
    struct row_lookup *lookup = sql_editor_open_lookup(r, view);
    for (uint32_t i = 0; i < r->writes.count && sql_continue(x->context); i++) {
        struct write_batch w = {0};
        struct err e;
        if (write_batch_read(&w, x->context->catalog, *(const struct bytes *)r->writes.items[i],
                             &e) == ERR_OK) {
            remove_rows_of(r, lookup, &w);
        } else {
            sql_fail_with(x->context, &e);
        }
        write_batch_deinit(&w);
    }
    sql_editor_end_requests(r, &r->replaced);
    row_lookup_close(lookup);
    sql_transaction_release(x->transaction, view);
}
