/* SPDX-License-Identifier: Apache-2.0 */
/* The query that selects the rows of an UPDATE or DELETE, and gives them to the row editor. */
#include "sql/dml/change_batches.h"
#include "sql/dml/row_editor.h"
#include "sql/dml/target_rows.h"
#include "sql/transaction/transaction_state.h"
#include "sql/types/sql_rows.h"

struct sql_node *sql_make_own_name(const struct sql_changed_table *t, const char *column)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_node *name =
        sql_make_name(a, t->from->alias != NULL ? t->from->alias : t->from->table.name);
    name->text = column;
    sql_list_add(a, &name->args, (void *)(uintptr_t)name->text);
    return name;
}

static struct sql_node *make_own_name(const struct sql_changed_table *t, struct stored_index index)
{
    return sql_make_own_name(t, table_field(t->table, index).name);
}

/* Joins the target with the tables of FROM or USING. A row with several join partners changes once,
 * using any one of them. If the table has no unique row key for DISTINCT ON, the row editor drops
 * the repeats. */
static void join_others(const struct sql_changed_table *t, struct sql_select *select,
                        struct sql_edit *edit)
{
    struct sql_arena *a = t->binding->arena;
    select->from = sql_make_join(a, t->from, t->others);
    select->adds_joined = t->has_returning;
    edit->has_repeats = table_traits(t->table)->keeps_equal_times;
    for (size_t part = 0; part <= t->table->primary_count && !edit->has_repeats; part++) {
        sql_list_add(a, &select->distinct_on, make_own_name(t, table_key_field(t->table, part)));
    }
}

const struct sql_edit_plan *sql_bind_edit(const struct sql_changed_table *t, struct sql_node *where,
                                          const struct sql_assignments *assignments)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_edit_plan *plan = sql_new(a, 1, sizeof *plan);
    struct sql_targets *assigned = &plan->edit.assigned;
    struct sql_list values = {0};
    assigned->table = t->table;
    if (assignments != NULL) {
        if (!sql_targets_bind(a, t->from->table, assignments->names, assigned)) {
            return plan;
        }
        sql_list_extend(a, &values, assignments->values);
    }
    plan->selected = sql_edit_selected_fields(a, &plan->edit);
    for (size_t i = 0; i < plan->selected.count; i++) {
        sql_list_add(a, &values, make_own_name(t, plan->selected.indexes[i]));
    }
    struct sql_select *select = sql_select_of(a, values);
    select->from = t->from;
    select->where = where;
    if (t->others != NULL) {
        join_others(t, select, &plan->edit);
    }
    plan->query = sql_binding_query(t->binding, select, assigned->columns, assigned->count);
    t->binding->changes_one_row = sql_edits_one_row(t, where, values, plan->query);
    if (plan->query != NULL && assignments != NULL &&
        !table_traits(t->table)->replaces_duplicates) {
        sql_check_single_values(t->binding, select->from, assignments->values, "UPDATE");
    }
    return plan;
}

/* Copies one result row into 'out'. The values of 'fields' are in the query's columns from 'first'
 * on. */
static void read_fields(const struct sql_query *query, struct sql_batch batch, size_t row,
                        size_t first, const struct sql_targets *fields, struct sql_full_row out)
{
    for (size_t i = 0; i < fields->count; i++) {
        out.datums[fields->indexes[i].in_storage] = sql_datum_at(batch.columns[first + i], row);
        out.types[fields->indexes[i].in_storage] = query->columns[first + i].type;
    }
}

static struct sql_full_row new_row(struct sql_arena *a, const struct table *t)
{
    return (struct sql_full_row){sql_new(a, table_field_count(t), sizeof(struct sql_datum)),
                                 sql_new(a, table_field_count(t), sizeof(enum sql_type))};
}

static struct sql_batches begin_batches(struct sql_execution *x, const struct sql_edit_plan *plan)
{
    const struct sql_targets *assigned = &plan->edit.assigned;
    struct sql_batches b = sql_batches_begin(x, assigned->table, plan->query);
    for (size_t i = 0; i < assigned->count; i++) {
        if (table_traits(assigned->table)->replaces_duplicates &&
            table_field(assigned->table, assigned->indexes[i]).is_key) {
            sql_batches_forbid(&b, "a moved row could replace one that has not moved yet");
        }
    }
    if (plan->edit.has_repeats) {
        sql_batches_forbid(&b, "it joins a hypertable, whose equal rows must change together");
    }
    return b;
}

static bool commit_if_full(struct sql_batches *b, struct sql_row_editor *r)
{
    if (!sql_batches_count_row(b) || !sql_batches_is_full(b, sql_row_editor_measure(r))) {
        return true;
    }
    if (!sql_batches_commit(b, sql_row_editor_end_batch(r))) {
        return false;
    }
    sql_row_editor_begin_batch(r, b->view, b->table, true);
    return true;
}

/* Sets up the buffer for the joined tables' values, which are in the query's columns from 'first'
 * on. */
static void init_joined(struct sql_execution *x, const struct sql_query *query, size_t first,
                        struct sql_rows *joined)
{
    size_t width = query->column_count - first;
    enum sql_type *types = sql_new(x->arena, width, sizeof *types);
    for (size_t i = 0; i < width; i++) {
        types[i] = query->columns[first + i].type;
    }
    sql_rows_init(joined, x->context, types, width);
    x->transaction->statement->joined = joined;
}

uint64_t sql_run_edit(struct sql_execution *x, const struct sql_edit_plan *plan)
{
    const struct sql_targets *assigned = &plan->edit.assigned;
    struct sql_batches batches = begin_batches(x, plan);
    size_t own_count = assigned->count + plan->selected.count;
    struct sql_rows joined = {0};
    if (plan->query->column_count > own_count) {
        init_joined(x, plan->query, own_count, &joined);
    }
    struct sql_row_editor *r = sql_row_editor_open(x, plan->edit);
    struct sql_full_row before = new_row(x->arena, assigned->table);
    struct sql_full_row after = new_row(x->arena, assigned->table);
    struct sql_target_rows rows;
    sql_target_rows_init(&rows, x, plan->query, assigned->table, false);
    struct sql_batch batch;
    bool goes_by_row = sql_returns_by_row(x, plan->query);
    bool ok = true;
    rows.expected = goes_by_row ? 1 : SIZE_MAX;
    while (ok && sql_target_rows_next(&rows, &batch)) {
        if (joined.width > 0) {
            sql_rows_append(&joined, batch.columns + own_count, NULL, batch.row_count);
            ok = !sql_failed(x->context);
        }
        for (size_t row = 0; ok && row < batch.row_count; row++) {
            read_fields(plan->query, batch, row, assigned->count, &plan->selected, before);
            read_fields(plan->query, batch, row, assigned->count, &plan->selected, after);
            read_fields(plan->query, batch, row, 0, assigned, after);
            ok = sql_row_editor_put(r, &before, assigned->count > 0 ? &after : NULL) &&
                 (!goes_by_row || sql_row_editor_flush(r)) && commit_if_full(&batches, r);
        }
    }
    sql_target_rows_deinit(&rows);
    uint64_t count = sql_row_editor_close(r);
    sql_batches_end(&batches, count);
    x->transaction->statement->joined = NULL;
    sql_rows_deinit(&joined);
    return count;
}
