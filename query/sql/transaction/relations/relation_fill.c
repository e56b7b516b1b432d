/* SPDX-License-Identifier: Apache-2.0 */
/* Fills a new table with the rows of a query: CREATE TABLE AS, and rewrites (sql_relations.h).
 *
 * A small result becomes steps of the transaction. A result too large for one transaction is
 * committed in slices to a hidden table, which the transaction's commit then turns into the new
 * one. */
#include <inttypes.h>
#include <stdio.h>

#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "sql/core/sql_check.h"
#include "sql/dml/row_changes.h"
#include "sql/session/sql_trial.h"
#include "sql/transaction/relations/relation_steps.h"
#include "sql/transaction/relations/view_successors.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_edit.h"

enum {
    /* Most bytes that stay in the transaction, counting its earlier steps. */
    KEPT_SIZE_MAX = TRANSACTION_SIZE_MAX / 2,
    SLICE_SIZE = 3 * LIMIT_MIB,
    PROGRESS_ROWS = 1000000,
    HIDDEN_NAME_SIZE = 32,
};

struct fill {
    struct sql_execution *execution;
    const struct table *removed; /* the table being rewritten; NULL for a new table */
    struct table *added;
    struct sql_row_writer *writer;
    struct buf requests;   /* pending write requests, as blobs */
    uint64_t size_before;  /* sql_row_writer_size() before the first pending request */
    uint64_t hidden_index; /* log index at which the hidden table was created; 0: there is none */
    char hidden_name[HIDDEN_NAME_SIZE];
    struct view_successors views;
    struct copy_pace pace;
    uint64_t rows_reported;
    /* Rows per slice, forced by the pace or by tests (sql_trial.h); 0: slices are limited by bytes. */
    size_t slice_rows;
};

static const struct table *authority_of(const struct fill *f)
{
    return f->removed != NULL ? f->removed : f->added;
}

static void name_hidden(const struct table *t, char name[HIDDEN_NAME_SIZE])
{
    (void)snprintf(name, HIDDEN_NAME_SIZE, "pg_rewrite_%" PRIu64, t->id);
}

/* The copy has only the fields, without constraints or sequences, so it has no dependencies and
 * causes no name clashes. */
struct table *sql_relation_hidden_copy(const struct table *t, bool keeps_all)
{
    struct table *hidden = table_copy(t);
    struct declarations *d = &hidden->declared;
    char name[HIDDEN_NAME_SIZE];
    name_hidden(t, name);
    table_edit_rename(hidden, name);
    d->origin_id = d->constraint_count = d->dependency_count = 0;
    for (struct stored_index i = {0}; i.in_storage < table_field_count(hidden); i.in_storage++) {
        table_edit_declared(hidden, i)->sequence_id = 0;
    }
    if (keeps_all) {
        hidden->retention_start_ms = INT64_MAX;
    }
    return hidden;
}

uint64_t sql_relation_begin_hidden(struct sql_execution *x, struct table *hidden,
                                   const struct table *authority)
{
    return sql_relation_finish(x, hidden)
               ? sql_transaction_begin_filling(x->transaction, x->context, hidden, authority)
               : 0;
}

void sql_relation_commit_hidden(struct sql_execution *x, struct buf *steps)
{
    struct tsdb_result result;
    struct err e;
    if (x->backend->propose(x->backend->self, COMMAND_TRANSACTION, buf_bytes(steps), &result, &e) !=
        ERR_OK) {
        (void)sql_transaction_fail_commit(x->transaction, x->context, &e);
    }
    buf_reset(steps);
}

/* Creates the hidden table. If there are materialized views, its rows do not expire, because the
 * new views must count them first. */
static bool begin_hidden(struct fill *f)
{
    struct table *hidden =
        sql_relation_hidden_copy(f->added, f->views.items.count > 0 || table_has_history(f->added));
    name_hidden(hidden, f->hidden_name);
    f->hidden_index = sql_relation_begin_hidden(f->execution, hidden, authority_of(f));
    table_unref(hidden);
    return f->hidden_index != 0;
}

static void put_hidden_step(const struct fill *f, struct bytes request, struct buf *steps)
{
    struct buf body = {0};
    basis_put(&body, &(struct basis){.table_version = f->added->version,
                                     .database = bytes_str(authority_of(f)->database),
                                     .table = bytes_str(authority_of(f)->name),
                                     .copies = true});
    transaction_put_step(steps, &(struct step){STEP_BASIS, buf_bytes(&body)});
    buf_reset(&body);
    buf_put_bytes(&body, request);
    /* Overrides the table name: in protobuf, the last occurrence wins. */
    wire_put_str(&body, PB_WRITE_REQUEST_TABLE, f->hidden_name);
    transaction_put_step(steps, &(struct step){STEP_WRITE, buf_bytes(&body)});
    buf_deinit(&body);
}

static bool commit_slices(struct fill *f)
{
    struct sql_execution *x = f->execution;
    struct buf steps = {0};
    for (struct cursor in = cursor_of(buf_bytes(&f->requests));
         in.size > 0 && sql_continue(x->context);) {
        put_hidden_step(f, cursor_blob(&in), &steps);
        if (in.size == 0 || steps.size >= SLICE_SIZE) {
            sql_relation_commit_hidden(x, &steps);
            copy_pace_leave_room(&f->pace, x);
        }
    }
    buf_deinit(&steps);
    buf_reset(&f->requests);
    f->size_before = sql_row_writer_size(f->writer);
    return !sql_failed(x->context);
}

static bool take_request(void *fill, struct bytes request)
{
    struct fill *f = fill;
    struct sql_execution *x = f->execution;
    buf_put_blob(&f->requests, request);
    uint64_t size = sql_row_writer_size(f->writer) - f->size_before;
    uint64_t rows = sql_row_writer_row_count(f->writer);
    if (f->hidden_index != 0 && rows - f->rows_reported >= PROGRESS_ROWS) {
        f->rows_reported = rows;
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "%" PRIu64 " rows of \"%s\" are copied", rows, f->added->name);
    }
    if (table_is_temporary(f->added)) {
        return sql_temporary_has_space(x->transaction, x->context, f->requests.size);
    }
    if (f->hidden_index == 0) {
        return (f->slice_rows == 0 &&
                sql_transaction_size(x->transaction) + size < KEPT_SIZE_MAX) ||
               (begin_hidden(f) && commit_slices(f));
    }
    return (f->slice_rows == 0 && size < SLICE_SIZE) || commit_slices(f);
}

/* Flushes the last rows. If frozen buckets must be copied, a hidden table is created even for few
 * rows, because the buckets can be loaded only into hidden views on it. */
static bool finish_rows(struct fill *f)
{
    if (!sql_row_writer_finish(f->writer)) {
        return false;
    }
    if (view_successors_need_copy(&f->views)) {
        return (f->hidden_index != 0 || begin_hidden(f)) && commit_slices(f) &&
               view_successors_copy(&f->views, &f->pace);
    }
    return f->hidden_index == 0 || commit_slices(f);
}

/* Runs the query and writes its rows. The old table is closed to writers, so reading it need not
 * freeze the transaction's snapshot. */
static bool copy_rows(struct fill *f, struct sql_select *rows)
{
    struct sql_execution *x = f->execution;
    struct sql_context *c = x->context;
    struct tsdb_view *view_before = x->view;
    x->view = sql_transaction_view(x->transaction, c, false);
    if (x->view == NULL) {
        x->view = view_before;
        return false;
    }
    sql_relation_use_catalog(x,
                             catalog_ref((struct catalog *)(uintptr_t)sql_view_catalog(x->view)));
    size_t count = table_declared_count(f->added);
    struct stored_index *indexes = sql_new(x->arena, count, sizeof *indexes);
    for (size_t i = 0; i < count; i++) {
        indexes[i] = table_stored_index(f->added, (struct declared_index){i});
    }
    struct sql_targets targets = sql_targets_of(x->arena, f->added, indexes, count);
    const struct sql_query *query = sql_relation_bind(x, rows, targets.columns, count);
    if (query != NULL && SQL_CHECK(c, query->column_count == count)) {
        if (f->removed == NULL && sql_query_reads_replacing(query)) {
            sql_transaction_fix_snapshot(x->transaction);
        }
        f->pace = copy_pace_to_hidden(x, f->removed, f->added);
        f->slice_rows = f->slice_rows != 0 ? f->slice_rows : f->pace.slice_series;
        f->writer = sql_row_writer_open(c, x->transaction, &targets);
        sql_row_writer_divert(f->writer, take_request, f);
        sql_row_writer_limit_requests(f->writer, f->slice_rows);
        sql_write_query(x, query, f->writer);
        (void)finish_rows(f);
        x->row_count = sql_row_writer_row_count(f->writer);
        sql_row_writer_close(f->writer);
    }
    sql_transaction_release(x->transaction, x->view);
    c->view = x->view = view_before;
    return !sql_failed(c);
}

/* Advances the snapshot so that it shows the hidden table's rows. Even if the snapshot cannot
 * advance, the node must catch up, because swapping the tables needs a catalog with the hidden
 * relations. */
static bool see_hidden_rows(struct sql_transaction *t, struct sql_context *c)
{
    struct tsdb_view *now = sql_transaction_pin_newer(t, c, 0);
    if (now == NULL || sql_transaction_may_move(t)) {
        return now != NULL && sql_transaction_move_snapshot(t, c, now, false);
    }
    t->backend->unpin(t->backend->self, now);
    t->reads.is_blind = true;
    return true;
}

static bool add_kept_rows(struct fill *f, const struct table *put)
{
    struct sql_execution *x = f->execution;
    struct sql_statement_run *s = x->transaction->statement;
    s->copies_rows = f->removed != NULL;
    for (struct cursor in = cursor_of(buf_bytes(&f->requests));
         in.size > 0 && !sql_failed(x->context);) {
        struct buf request = {0};
        buf_put_bytes(&request, cursor_blob(&in));
        (void)sql_transaction_add_step(x->transaction, x->context, put, STEP_WRITE, &request);
    }
    s->copies_rows = false;
    return !sql_failed(x->context);
}

/* The new table shares nothing with the one that it may have been copied from. */
bool sql_relation_succeed(struct sql_execution *x, const struct table *removed, struct table *added)
{
    added->version = removed != NULL ? removed->version + 1 : 1;
    added->time_floor = INT64_MIN;
    added->declared.origin_id = removed != NULL ? table_relation_id(removed) : 0;
    added->declared.closed_index = added->declared.closed_lease = 0;
    series_set_unref(added->series);
    added->series = NULL;
    return sql_relation_finish(x, added);
}

static bool prepare(struct fill *f)
{
    struct sql_execution *x = f->execution;
    struct table *added = f->added;
    if (sql_failed(x->context) || !sql_relation_lock_both(x, f->removed, added) ||
        (f->removed != NULL &&
         !sql_transaction_close_table(x->transaction, x->context, f->removed))) {
        return false;
    }
    added->id =
        f->removed == NULL && added->id != 0 ? added->id : sql_relation_new_id(x, added->database);
    if (added->id == 0 || !sql_relation_succeed(x, f->removed, added)) {
        return false;
    }
    sql_transaction_own_counter(x->transaction, added);
    return view_successors_begin(&f->views);
}

const struct table *sql_relation_fill(struct sql_execution *x, const struct table *removed,
                                      struct table *added, struct sql_select *rows,
                                      struct sql_list converted)
{
    const struct sql_trial *trial = sql_trial_of(x->backend);
    struct fill f = {.execution = x,
                     .removed = removed,
                     .added = added,
                     .views = {x, removed, added, converted, {0}, rows, NULL},
                     .slice_rows = trial != NULL ? trial->fill_slice_rows : 0};
    bool ok = prepare(&f) && copy_rows(&f, rows) &&
              (f.hidden_index == 0 || see_hidden_rows(x->transaction, x->context));
    if (f.hidden_index != 0) { /* closed_index identifies the hidden table; see table_exchange.h */
        added->declared.closed_index = f.hidden_index;
        added->declared.size = added->declared.size > 0 ? added->declared.size : 1;
    }
    const struct table *put = ok ? sql_relation_exchange(x, removed, added, NULL) : NULL;
    ok = put != NULL && add_kept_rows(&f, put) && view_successors_exchange(&f.views);
    buf_deinit(&f.requests);
    table_unref(added);
    return ok && sql_relation_validate_fill(x, removed, put, converted) ? put : NULL;
}
