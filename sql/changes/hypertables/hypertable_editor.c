/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/changes/hypertables/hypertable_editor.h"

#include "sql/changes/hypertables/time_changes.h"
#include "sql/core/sql_check.h"

/* The old rows, or the new ones. */
struct side {
    struct sql_arena *arena;
    struct sql_row_writer *writer;
    bool has_rows;        /* the current changes have this side */
    struct bytes request; /* that the writer has finished; empty: none */
};

struct sql_hypertable_editor {
    struct sql_execution *execution;
    const struct sql_targets *all;
    struct side before;
    struct side after;
    struct write_batch reader; /* its arena holds all batches */
    size_t reader_accounted;
    struct sql_list changes; /* struct sql_changed_rows */
    uint64_t count;
};

static bool take_request(void *side, struct bytes request)
{
    struct side *s = side;
    s->request = *sql_text(s->arena, request).text;
    return !sql_failed(s->arena->context);
}

static void open_side(struct sql_hypertable_editor *h, struct side *s)
{
    s->arena = h->execution->arena;
    s->writer = sql_row_writer_open(h->execution->context, NULL, h->all);
    sql_row_writer_divert(s->writer, take_request, s);
}

struct sql_hypertable_editor *sql_hypertable_editor_open(struct sql_execution *x,
                                                         const struct sql_targets *all)
{
    struct sql_hypertable_editor *h = sql_new(x->arena, 1, sizeof *h);
    h->execution = x;
    h->all = all;
    open_side(h, &h->before);
    open_side(h, &h->after);
    return h;
}

static const struct write_batch *keep_batch(struct sql_hypertable_editor *h, struct side *s)
{
    struct sql_execution *x = h->execution;
    struct bytes request = s->request;
    struct err e;
    s->request = (struct bytes){0};
    if (request.size == 0 || sql_failed(x->context)) {
        return NULL;
    }
    if (write_batch_read_next(&h->reader, x->context->catalog, request, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
        return NULL;
    }
    sql_account(x->context, h->reader_accounted, h->reader.arena.size);
    h->reader_accounted = h->reader.arena.size;
    return memcpy(sql_take(x->arena, sizeof h->reader), &h->reader, sizeof h->reader);
}

/* Ends both requests at the same row. */
static bool flush(struct sql_hypertable_editor *h)
{
    struct sql_execution *x = h->execution;
    if (!sql_row_writer_finish(h->before.writer) || !sql_row_writer_finish(h->after.writer)) {
        return false;
    }
    if (h->before.request.size + h->after.request.size == 0) {
        return true;
    }
    (void)sql_row_rules_apply(x->transaction, x->context, h->all->table, h->before.request,
                              h->after.request);
    struct sql_changed_rows *rows = sql_new(x->arena, 1, sizeof *rows);
    rows->before = keep_batch(h, &h->before);
    rows->after = keep_batch(h, &h->after);
    sql_list_add(x->arena, &h->changes, rows);
    return sql_continue(x->context);
}

bool sql_hypertable_editor_put(struct sql_hypertable_editor *h, const struct sql_full_row *before,
                               const struct sql_full_row *after)
{
    if ((h->before.has_rows != (before != NULL) || h->after.has_rows != (after != NULL)) &&
        !flush(h)) {
        return false;
    }
    h->before.has_rows = before != NULL;
    h->after.has_rows = after != NULL;
    h->count++;
    if ((before != NULL && !sql_write_full_row(h->before.writer, h->all, *before)) ||
        (after != NULL && !sql_write_full_row(h->after.writer, h->all, *after))) {
        return false;
    }
    return h->before.request.size + h->after.request.size == 0 || flush(h);
}

uint64_t sql_hypertable_editor_close(struct sql_hypertable_editor *h)
{
    struct sql_execution *x = h->execution;
    (void)(flush(h) && sql_add_time_changes(x, h->all->table, h->changes));
    sql_row_writer_close(h->before.writer);
    sql_row_writer_close(h->after.writer);
    write_batch_deinit(&h->reader);
    sql_account(x->context, h->reader_accounted, 0);
    return h->count;
}

/* --- the rows of a query, which yields the assigned values and then all old ones --- */

const struct sql_edit_plan *sql_bind_hypertable_edit(const struct sql_changed_table *t,
                                                     struct sql_node *where,
                                                     const struct sql_assignments *assignments)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_edit_plan *plan = sql_new(a, 1, sizeof *plan);
    struct sql_list values = {0};
    if (t->others != NULL) { /* a row that joins twice would look like two equal rows */
        sql_fail_at(a->context, t->others->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "a join in DELETE or UPDATE of a hypertable is not supported");
        sql_hint(a->context, "Use a subquery, as in WHERE host IN (SELECT ...).");
        return plan;
    }
    if (assignments != NULL) {
        if (!sql_targets_bind(a, t->from->table, assignments->names, &plan->assigned)) {
            return plan;
        }
        sql_list_extend(a, &values, assignments->values);
    }
    size_t width = table_field_count(t->table);
    struct stored_index *all = sql_new(a, width, sizeof *all);
    for (size_t i = 0; i < width; i++) {
        all[i] = (struct stored_index){i};
        sql_list_add(a, &values, sql_make_name(a, table_field(t->table, all[i]).name));
    }
    struct sql_select *select = sql_select_of(a, values);
    select->from = t->from;
    select->where = where;
    plan->given = sql_targets_of(a, t->table, all, width);
    plan->query =
        sql_binding_query(t->binding, select, plan->assigned.columns, plan->assigned.count);
    if (plan->query != NULL && assignments != NULL) {
        sql_check_single_values(t->binding, t->from, assignments->values, "UPDATE");
    }
    return plan;
}

static void read_row(const struct sql_edit_plan *plan, struct sql_batch batch, size_t row,
                     struct sql_full_row before, struct sql_full_row after)
{
    size_t assigned_count = plan->assigned.count;
    for (size_t i = 0; i < plan->given.count; i++) {
        before.datums[i] = after.datums[i] = sql_datum_at(batch.columns[assigned_count + i], row);
        before.types[i] = after.types[i] = plan->query->columns[assigned_count + i].type;
    }
    for (size_t i = 0; i < assigned_count; i++) {
        after.datums[plan->assigned.indexes[i].in_storage] = sql_datum_at(batch.columns[i], row);
        after.types[plan->assigned.indexes[i].in_storage] = plan->query->columns[i].type;
    }
}

static struct sql_full_row new_row(struct sql_arena *a, size_t width)
{
    return (struct sql_full_row){sql_new(a, width, sizeof(struct sql_datum)),
                                 sql_new(a, width, sizeof(enum sql_type))};
}

uint64_t sql_run_hypertable_edit(struct sql_execution *x, const struct sql_edit_plan *plan)
{
    struct sql_hypertable_editor *h = sql_hypertable_editor_open(x, &plan->given);
    struct sql_full_row before = new_row(x->arena, plan->given.count);
    struct sql_full_row after = new_row(x->arena, plan->given.count);
    struct sql_cursor *cursor = sql_cursor_open(x->context, plan->query, x->view, x->parameters);
    struct sql_batch batch;
    bool ok = SQL_CHECK(x->context,
                        plan->query->column_count == plan->assigned.count + plan->given.count);
    bool goes_by_row = sql_returns_by_row(x, plan->query);
    sql_cursor_expect(cursor, goes_by_row ? 1 : SIZE_MAX);
    while (ok && sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; ok && row < batch.row_count; row++) {
            read_row(plan, batch, row, before, after);
            ok = sql_hypertable_editor_put(h, &before, plan->assigned.count > 0 ? &after : NULL) &&
                 (!goes_by_row || flush(h));
        }
    }
    sql_cursor_close(cursor);
    return sql_hypertable_editor_close(h);
}
