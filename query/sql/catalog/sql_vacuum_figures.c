/* SPDX-License-Identifier: Apache-2.0 */
/* Fills the pg_catalog columns on transaction ids, VACUUM and ANALYZE, and the view
 * pg_stat_undo. */
#include "sql/catalog/sql_vacuum_figures.h"

#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/sql_activity.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/vacuum/vacuum.h"
#include "tsdb/view.h"

struct sql_list sql_vacuum_sessions(struct sql_arena *a)
{
    struct sql_activities *all = a->context->settings->activities;
    return all != NULL ? sql_activities_read(all, a) : (struct sql_list){0};
}

/* Returns the lower of two ids, ignoring 'b' if it is 0 (no id). */
static uint64_t lower(uint64_t a, uint64_t b)
{
    return b != 0 && b < a ? b : a;
}

struct sql_transaction_ids sql_transaction_ids(struct sql_arena *a, uint64_t index)
{
    struct sql_transaction_ids ids = {index + 1, index + 1, index + 1};
    struct sql_list sessions = sql_vacuum_sessions(a);
    for (uint32_t i = 0; i < sessions.count; i++) {
        const struct sql_activity_record *s = sessions.items[i];
        ids.oldest_active = lower(ids.oldest_active, s->transaction.id);
        ids.oldest_xmin = lower(ids.oldest_xmin, s->transaction.xmin);
    }
    return ids;
}

/* --- tables and databases --- */

static struct vacuum_table record_of(const struct sql_row *r, const struct table *t)
{
    const struct tsdb_view *view = r->context->view;
    const struct vacuum_table *found =
        view != NULL ? vacuum_state_find(view->version->vacuum, t->id) : NULL;
    return found != NULL ? *found : (struct vacuum_table){.id = t->id};
}

/* Returns the table's frozen transaction id: no earlier transaction has left dead rows in the
 * table. */
static uint64_t frozen_id(const struct table *t, const struct vacuum_table *record)
{
    return record->index_clean != 0 ? record->index_clean : t->index_created;
}

static void set_time(struct sql_row *r, const char *column, uint64_t ms)
{
    if (ms != 0) {
        sql_row_integer(r, column, sql_time_clamp((sql_wide)ms * 1000000));
    }
}

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

void sql_vacuum_fill_database(struct sql_row *r, const char *database)
{
    const struct catalog *catalog = r->context->catalog;
    if (r->context->view == NULL) {
        return;
    }
    uint64_t frozen = r->context->view->index + 1;
    uint64_t vacuum_ms = 0;
    uint64_t analyze_ms = 0;
    const struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(catalog, TABLES_LISTED, database, &at)) != NULL;) {
        if (table_traits(t)->holds_rows) {
            struct vacuum_table record = record_of(r, t);
            frozen = lower(frozen, frozen_id(t, &record));
            vacuum_ms = later(
                vacuum_ms, later(record.times_ms[VISIT_VACUUM], record.times_ms[VISIT_AUTOVACUUM]));
            analyze_ms = later(analyze_ms, record.times_ms[VISIT_ANALYZE]);
        }
    }
    sql_row_integer(r, "datfrozenxid", (int64_t)frozen);
    set_time(r, "datalastvacuum", vacuum_ms);
    set_time(r, "datalastanalyze", analyze_ms);
}

void sql_vacuum_fill_class(struct sql_row *r, const struct table *t)
{
    struct vacuum_table record = record_of(r, t);
    sql_row_integer(r, "relfrozenxid", (int64_t)frozen_id(t, &record));
    if (record.counts[VISIT_ANALYZE] > 0) {
        sql_row_value(r, "reltuples", sql_real((double)(float)record.live_rows));
    }
}

void sql_vacuum_fill_statistics(struct sql_row *r, const struct table *t, uint64_t stored_rows)
{
    struct vacuum_table record = record_of(r, t);
    uint64_t dead = r->context->view != NULL ? vacuum_dead_rows(r->context->view->version, t) : 0;
    dead = dead < stored_rows ? dead : stored_rows;
    sql_row_integer(r, "n_live_tup", (int64_t)(stored_rows - dead));
    sql_row_integer(r, "n_dead_tup", (int64_t)dead);
    set_time(r, "last_vacuum", record.times_ms[VISIT_VACUUM]);
    set_time(r, "last_autovacuum", record.times_ms[VISIT_AUTOVACUUM]);
    set_time(r, "last_analyze", record.times_ms[VISIT_ANALYZE]);
    sql_row_integer(r, "vacuum_count", (int64_t)record.counts[VISIT_VACUUM]);
    sql_row_integer(r, "autovacuum_count", (int64_t)record.counts[VISIT_AUTOVACUUM]);
    sql_row_integer(r, "analyze_count", (int64_t)record.counts[VISIT_ANALYZE]);
    sql_row_integer(r, "autoanalyze_count", 0);
}

/* --- pg_stat_undo --- */

static void add_committed(struct sql_row *r, const struct sql_class *k, uint64_t oldest_xmin)
{
    const struct undo_list *undo = r->context->view->version->undo;
    for (size_t i = 0; i < undo_list_count(undo); i++) {
        const struct undo_entry *x = undo_list_at(undo, i);
        if (x->table_id != k->stored->id) {
            continue;
        }
        if (x->transaction_id != 0) {
            sql_row_integer(r, "transaction_id", (int64_t)x->transaction_id);
        }
        sql_row_text(r, "state", x->index >= oldest_xmin ? "committed" : "cleanable");
        if (x->series_count == 0 || x->row_count > 0) {
            sql_row_integer(r, "rows", (int64_t)x->row_count);
            sql_row_integer(r, "bytes", (int64_t)x->size);
        }
        sql_row_text(r, "relname", k->name);
        sql_row_integer(r, "commit_lsn", (int64_t)x->index);
        sql_row_add(r);
    }
}

static void fill_undo(struct sql_row *r)
{
    const struct tsdb_view *view = r->context->view;
    struct sql_list sessions = sql_vacuum_sessions(r->arena);
    struct sql_class k;
    if (view == NULL) {
        return;
    }
    uint64_t oldest_xmin = sql_transaction_ids(r->arena, view->index).oldest_xmin;
    for (size_t position = 0; sql_class_next_stored(r->context, &position, &k);) {
        add_committed(r, &k, oldest_xmin);
    }
    for (uint32_t i = 0; i < sessions.count; i++) {
        const struct sql_activity_record *s = sessions.items[i];
        if (s->transaction.undo_rows == 0 || !sql_may_see_user(r->context->settings, s->user) ||
            strcmp(s->database, r->context->settings->database) != 0) {
            continue;
        }
        if (s->transaction.id != 0) {
            sql_row_integer(r, "transaction_id", (int64_t)s->transaction.id);
        }
        sql_row_text(r, "state", s->state == 'E' ? "aborted" : "active");
        sql_row_integer(r, "rows", (int64_t)s->transaction.undo_rows);
        sql_row_integer(r, "bytes", (int64_t)s->transaction.undo_size);
        sql_row_integer(r, "pid", s->process_id);
        sql_row_add(r);
    }
    /* Files that a vacuum has replaced, but that open snapshots still read, are reported as pinned
     * old versions. */
    if (view->held_size > 0 && oldest_xmin <= view->index) {
        sql_row_integer(r, "transaction_id", (int64_t)oldest_xmin);
        sql_row_text(r, "state", "pinned");
        sql_row_integer(r, "bytes", (int64_t)view->held_size);
        sql_row_add(r);
    }
}

static const struct sql_virtual_table tables[] = {
    {"pg_stat_undo", 12450, 'v',
     "transaction_id:int8 state:text rows:int8 bytes:int8 relname:name commit_lsn:pg_lsn pid:int4",
     fill_undo},
};

const struct sql_virtual_set sql_undo_tables = {tables, SQL_COUNT(tables), true};
