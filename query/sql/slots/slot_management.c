/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that create, advance and drop replication slots, and pg_replication_slots. */
#include "sql/catalog/sql_virtual.h"
#include "sql/session/sql_audit.h"
#include "sql/session/sql_figures.h"
#include "sql/slots/slot_calls.h"
#include "tsdb/view.h"

const struct sql_backend *sql_slots_backend(struct sql_context *c)
{
    if (c->settings->backend == NULL) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "replication slots need a connection to a node");
    }
    return c->settings->backend;
}

static bool change_slot(struct sql_context *c, const struct slot_change *change, uint64_t *lsn)
{
    if (sql_slots_backend(c) == NULL) {
        return false;
    }
    sql_slot_advances_forget(c, change->name);
    return sql_slot_propose(c, change, lsn);
}

/* --- functions --- */

/* Returns one row: the name and the confirmed LSN. */
static bool return_slot(struct sql_call *call, const struct slot_change *change)
{
    uint64_t lsn = 0;
    call->done = call->index > 0;
    if (call->done || !change_slot(call->context, change, &lsn)) {
        return call->done;
    }
    call->row[0] = (struct sql_datum){.value = sql_text(call->arena, change->name)};
    call->row[1] = (struct sql_datum){.value = sql_integer((int64_t)lsn)};
    return true;
}

static bool create_slot(struct sql_call *call)
{
    if (call->args[2].integer != 0 || call->args[3].integer != 0) {
        return sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "temporary and two-phase replication slots are not supported");
    }
    return return_slot(call, &(struct slot_change){.action = SLOT_CREATE,
                                                   .name = sql_text_arg(call, 0),
                                                   .plugin = sql_text_arg(call, 1)});
}

static bool advance_slot(struct sql_call *call)
{
    return return_slot(call, &(struct slot_change){.action = SLOT_ADVANCE,
                                                   .name = sql_text_arg(call, 0),
                                                   .lsn = (uint64_t)call->args[1].integer});
}

static bool drop_slot(struct sql_call *call)
{
    uint64_t lsn = 0;
    const struct slot_change change = {.action = SLOT_DROP, .name = sql_text_arg(call, 0)};
    sql_audit_call(call->context, call->function->name);
    return change_slot(call->context, &change, &lsn) && sql_return_text(call, bytes_str(""));
}

static const struct sql_column created_columns[] = {
    {"slot_name", SQL_NAME, -1}, {"lsn", SQL_LSN, -1}, {NULL, SQL_NONE, -1}};
static const struct sql_column advanced_columns[] = {
    {"slot_name", SQL_NAME, -1}, {"end_lsn", SQL_LSN, -1}, {NULL, SQL_NONE, -1}};

static const struct sql_function functions[] = {
    {"pg_create_logical_replication_slot",
     SQL_RECORD,
     {SQL_NAME, SQL_NAME, SQL_BOOL, SQL_BOOL},
     create_slot,
     SQL_RETURNS_SET | SQL_VOLATILE | SQL_EFFECTS,
     .parameters = "slot_name,plugin=json,temporary=false,twophase=false",
     .columns = created_columns},
    {"pg_replication_slot_advance",
     SQL_RECORD,
     {SQL_NAME, SQL_LSN},
     advance_slot,
     SQL_RETURNS_SET | SQL_VOLATILE | SQL_EFFECTS,
     .parameters = "slot_name,upto_lsn",
     .columns = advanced_columns},
    {"pg_drop_replication_slot",
     SQL_VOID,
     {SQL_NAME},
     drop_slot,
     .flags = SQL_VOLATILE | SQL_EFFECTS},
};

const struct sql_function_set sql_slot_functions = {functions, SQL_COUNT(functions)};

/* --- pg_replication_slots --- */

static void add_slot(struct sql_row *r, const struct slots *all,
                     const struct replication_slot *slot, int64_t size_max)
{
    struct sql_slot_figures figures = {.slot = slot->name};
    int64_t retained = (int64_t)slots_retained_size(all, slot);
    if (r->context->settings->backend->figures != NULL &&
        !sql_figures_read(r->context, SQL_FIGURES_SLOT, &figures)) {
        return;
    }
    sql_row_text(r, "slot_name", slot->name);
    sql_row_text(r, "plugin", slot_plugin_name(slot->plugin));
    sql_row_integer(r, "active", figures.active);
    sql_row_integer(r, "confirmed_flush_lsn", (int64_t)slot->confirmed_lsn);
    sql_row_text(r, "wal_status", slot->lost_lsn != 0 ? "lost" : "reserved");
    sql_row_integer(r, "retained_bytes", retained);
    if (slot->lost_lsn == 0) {
        sql_row_integer(r, "restart_lsn", (int64_t)slot->restart.lsn);
        sql_row_integer(r, "safe_wal_size", size_max - retained);
    }
    sql_row_add(r);
}

static void fill_slots(struct sql_row *r)
{
    const struct sql_backend *backend = r->context->settings->backend;
    struct tsdb_view *view = NULL;
    struct err e;
    if (backend == NULL) {
        return;
    }
    if (backend->pin(backend->self, false, &view, &e) != ERR_OK) {
        sql_fail_with(r->context, &e);
        return;
    }
    int64_t size_max = settings_value(view->version->settings, SETTING_KEY_MAX_SLOT_WAL_KEEP_SIZE);
    for (size_t i = 0; view->slots != NULL && i < view->slots->count; i++) {
        add_slot(r, view->slots, &view->slots->items[i], size_max);
    }
    backend->unpin(backend->self, view);
}

static const struct sql_virtual_table tables[] = {
    {"pg_replication_slots", 12257, 'v',
     "slot_name:name plugin:name slot_type:text=logical datoid:oid database:name temporary:bool=f "
     "active:bool active_pid:int4 xmin:oid catalog_xmin:oid restart_lsn:pg_lsn "
     "confirmed_flush_lsn:pg_lsn wal_status:text safe_wal_size:int8 two_phase:bool=f "
     "retained_bytes:int8",
     fill_slots},
};

const struct sql_virtual_set sql_slot_tables = {tables, SQL_COUNT(tables), false};
