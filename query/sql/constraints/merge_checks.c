/* SPDX-License-Identifier: Apache-2.0 */
/* Finds written rows that give only some columns of a CHECK constraint, and tests the constraint on
 * the result of merging them with the stored rows. */
#include "sql/constraints/merge_checks.h"

#include "base/mem.h"
#include "sql/dml/row_changes.h"
#include "sql/dml/row_rules.h"
#include "tsdb/query/row_key.h"
#include "tsdb/transaction/request_builder.h"

enum { CHECKED_SIZE = 256 * LIMIT_KIB }; /* bytes of merged rows that are checked in one batch */

/* The columns of a check that a merge can take from either row. */
static struct key_fields merged_fields(const struct table *t, const struct constraint *k)
{
    struct key_fields merged = {0};
    if (k->kind != CONSTRAINT_CHECK || k->field_count < 2) {
        return merged;
    }
    struct key_fields all = key_fields_of(t, k);
    for (size_t i = 0; i < all.count; i++) {
        if (!table_field(t, all.indexes[i]).is_key) {
            merged.indexes[merged.count++] = all.indexes[i];
        }
    }
    return merged;
}

bool sql_merge_checks_apply_to(const struct table *table)
{
    const struct declarations *d = &table->declared;
    for (size_t i = 0; table_traits(table)->replaces_duplicates && i < d->constraint_count; i++) {
        if (merged_fields(table, &d->constraints[i]).count > 1) {
            return true;
        }
    }
    return false;
}

/* Lists the rows that have values for some, but not all, columns of a CHECK. Returns their
 * number. */
static size_t list_partial_rows(const struct write_batch *w, struct sql_sorted_row *out)
{
    const struct declarations *d = &w->table->declared;
    bool *is_listed = mem_array(w->row_count + 1, sizeof *is_listed);
    struct buf values = {0};
    size_t count = 0;
    for (size_t i = 0; i < d->constraint_count; i++) {
        const struct key_fields fields = merged_fields(w->table, &d->constraints[i]);
        for (uint32_t row = 0; fields.count > 1 && row < w->row_count; row++) {
            buf_reset(&values);
            size_t null_count = key_of_written(w, row, &fields, &values);
            if (null_count > 0 && null_count < fields.count && !is_listed[row]) {
                is_listed[row] = true;
                out[count++] =
                    (struct sql_sorted_row){(uint32_t)(write_batch_series(w, row) - w->series), row,
                                            write_batch_time(w, row), 0};
            }
        }
    }
    buf_deinit(&values);
    mem_free(is_listed);
    return count;
}

/* Tests the CHECK constraints on the merged rows in *rows, and frees that builder, which may be
 * NULL. */
static void check_merged(struct sql_transaction *t, struct sql_context *c,
                         struct request_builder **rows)
{
    struct buf request = {0};
    struct write_batch merged = {0};
    struct err e;
    if (*rows != NULL && !sql_failed(c)) {
        request_builder_encode(*rows, &request);
        if (write_batch_read(&merged, c->catalog, buf_bytes(&request), &e) != ERR_OK) {
            sql_fail_with(c, &e);
        } else if (!sql_row_rules_check(t, c, &merged) &&
                   sqlstate_is(c->error.state, SQLSTATE_CHECK_VIOLATION)) {
            sql_hint(c, "The row is merged into an earlier row with the same key, and the result "
                        "breaks the check. Write all columns of the check, or use UPDATE.");
        }
    }
    write_batch_deinit(&merged);
    buf_deinit(&request);
    request_builder_close(*rows);
    *rows = NULL;
}

static void check_rows(struct sql_transaction *t, struct sql_context *c, struct row_lookup *lookup,
                       const struct write_batch *w, const struct sql_sorted_row *rows, size_t count)
{
    struct request_builder *merged = NULL;
    for (size_t i = 0; i < count && sql_continue(c); i++) {
        const struct write_series *series = &w->series[rows[i].series];
        struct found_row found;
        struct err e;
        if (i > 0 && rows[i - 1].series == rows[i].series && rows[i - 1].time == rows[i].time) {
            continue;
        }
        if (row_lookup_find(lookup, series->key, rows[i].time, rows[i].last_time, &found, &e) !=
            ERR_OK) {
            sql_fail_with(c, &e);
        } else if (found.rows != NULL) { /* a row that is not found has expired */
            merged = merged != NULL ? merged : request_builder_open(w->table);
            request_builder_add_row(merged, series);
            request_builder_put_written(merged, &w->columns[0], rows[i].row);
            for (size_t column = 0; column < found.rows->column_count; column++) {
                request_builder_put_stored(merged, found.rows, column, found.at);
            }
            if (request_builder_size(merged) >= CHECKED_SIZE) {
                check_merged(t, c, &merged);
            }
        }
    }
    check_merged(t, c, &merged);
}

/* Asks for a rerun if the table was altered, which can happen between binding the statement and
 * taking its snapshot. */
static bool is_current(struct sql_transaction *t, struct sql_context *c, const struct table *table)
{
    struct catalog *catalog = sql_transaction_catalog(t);
    bool is = sql_transaction_find_bound(t, c, catalog, table->id, table->version) != NULL;
    catalog_unref(catalog);
    return is;
}

static void check_results(struct sql_transaction *t, struct sql_context *c,
                          const struct write_batch *w, struct sql_sorted_row *rows, size_t count)
{
    if (!row_lookup_may_use_rule(t->reads.snapshot->view, w->table, DEDUP_MERGE) ||
        !is_current(t, c, w->table)) {
        return;
    }
    struct tsdb_view *view = sql_transaction_own_view(t, c);
    if (view == NULL) {
        return;
    }
    struct row_lookup *lookup =
        row_lookup_open(view, catalog_table_of_id(sql_view_catalog(view), w->table->id), true);
    sql_sort_batch_rows(rows, count);
    check_rows(t, c, lookup, w, rows, count);
    row_lookup_close(lookup);
    sql_transaction_release(t, view);
}

bool sql_merge_checks_write(struct sql_transaction *t, struct sql_context *c,
                            const struct table *table, struct buf *request)
{
    struct buf kept = {0}; /* a copy, because the step takes ownership of the request */
    struct write_batch w = {0};
    struct err e;
    buf_put_bytes(&kept, buf_bytes(request));
    if (!sql_failed(c) && write_batch_read(&w, c->catalog, buf_bytes(&kept), &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    struct sql_sorted_row *rows = mem_array(w.row_count + 1, sizeof *rows);
    size_t count = sql_failed(c) ? 0 : list_partial_rows(&w, rows);
    if (count > 0 && (t->statement->has_new_snapshot || sql_transaction_refresh(t, c))) {
        /* Pin first, because the step records the snapshot. */
        (void)sql_transaction_pin(t, c, false);
    }
    if (sql_transaction_add_step(t, c, table, STEP_WRITE, request) && count > 0) {
        check_results(t, c, &w, rows, count);
    }
    mem_free(rows);
    write_batch_deinit(&w);
    buf_deinit(&kept);
    return !sql_failed(c);
}
