/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a default from replacing a stored value, in a table that merges rows with equal keys.
 *
 * Storage cannot tell a default from a given value. So a row that has got defaults looks up the row
 * that it will be merged into, and takes the values of those columns from there. The transaction
 * then has a snapshot, and runs again if another writer changes that row first. */
#include "ingest/records/record_parts.h"
#include "sql/dml/row_changes.h"
#include "sql/sql.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/query/row_lookup.h"
#include "tsdb/transaction/request_builder.h"

bool sql_record_table_may_merge(const struct sql_execution *x, const struct table *table)
{
    return table_traits(table)->replaces_duplicates &&
           (table->joins_rows ||
            sql_transaction_setting(x->transaction, SETTING_KEY_DEDUP_RULE) == DEDUP_MERGE);
}

static void put_row(struct request_builder *out, const struct write_batch *w, size_t row,
                    const struct found_row *found, const bool *is_default)
{
    request_builder_add_row(out, write_batch_series(w, row));
    for (const struct write_column *c = w->columns; c < w->columns + w->column_count; c++) {
        if (is_default[c->place] && found->rows != NULL &&
            found->rows->columns[c->place - 1].nulls[found->at] == 0) {
            request_builder_put_stored(out, found->rows, c->place - 1, found->at);
        } else {
            request_builder_put_written(out, c, row);
        }
    }
}

static void merge_rows(struct sql_context *c, struct row_lookup *lookup,
                       const struct write_batch *w, struct record_merge *m)
{
    struct sql_arena a = {.context = c};
    struct sql_sorted_row *rows = sql_new(&a, w->row_count, sizeof *rows);
    void **entries = (void **)sql_new(&a, w->row_count, sizeof *entries);
    for (uint32_t i = 0; i < w->row_count; i++) {
        rows[i] = (struct sql_sorted_row){(uint32_t)(write_batch_series(w, i) - w->series), i,
                                          write_batch_time(w, i), 0};
        entries[i] = i < m->rows.count ? m->rows.items[i] : NULL;
    }
    sql_sort_batch_rows(rows, w->row_count);
    struct request_builder *out = request_builder_open(w->table);
    for (size_t i = 0; i < w->row_count && sql_continue(c); i++) {
        struct found_row found;
        struct err e;
        if (row_lookup_find(lookup, w->series[rows[i].series].key, rows[i].time, rows[i].last_time,
                            &found, &e) != ERR_OK) {
            sql_fail_with(c, &e);
            break;
        }
        put_row(out, w, rows[i].row, &found, m->is_default);
        if (i < m->rows.count) {
            m->rows.items[i] = entries[rows[i].row];
        }
    }
    if (!sql_failed(c)) {
        request_builder_encode(out, &m->merged);
    }
    request_builder_close(out);
    sql_arena_deinit(&a);
}

bool sql_record_merge(struct sql_execution *x, struct bytes request, struct record_merge *m)
{
    struct sql_context *c = x->context;
    struct tsdb_view *view = sql_transaction_view(x->transaction, c, false);
    if (view == NULL) {
        return false;
    }
    const struct table *now = sql_transaction_find_bound(x->transaction, c, sql_view_catalog(view),
                                                         m->table->id, m->table->version);
    struct write_batch w = {0};
    struct err e;
    if (now != NULL &&
        (write_batch_read(&w, c->catalog, request, &e) == ERR_OK || sql_fail_with(c, &e))) {
        struct row_lookup *lookup = row_lookup_open(view, now, true);
        merge_rows(c, lookup, &w, m);
        row_lookup_close(lookup);
    }
    write_batch_deinit(&w);
    sql_transaction_release(x->transaction, view);
    if (m->merged.size > LIMIT_MESSAGE_SIZE_MAX) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "row is too big with its stored values");
    }
    return !sql_failed(c);
}
