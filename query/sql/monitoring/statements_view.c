/* SPDX-License-Identifier: Apache-2.0 */
/* The view pg_stat_statements, and the function that resets it. */
#include <inttypes.h>
#include <math.h>

#include "base/text/ascii.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_role.h"
#include "sql/core/sql_statement_stats.h"
#include "sql/functions/sql_function.h"
#include "sql/session/sql_backend.h"
#include "sql/session/sql_figures.h"

/* PostgreSQL 13 renamed the columns, and the view has both names. */
static void set_ms(struct sql_row *r, const char *old_name, const char *new_name, double ms)
{
    sql_row_value(r, old_name, sql_real(ms));
    sql_row_value(r, new_name, sql_real(ms));
}

static void set_calls(struct sql_row *r, uint64_t calls, double total_ms, double max_ms)
{
    sql_row_integer(r, "calls", (int64_t)calls);
    set_ms(r, "total_time", "total_exec_time", total_ms);
    set_ms(r, "mean_time", "mean_exec_time", total_ms / (double)calls);
    set_ms(r, "max_time", "max_exec_time", max_ms);
}

static void add_statement(struct sql_row *r, const struct sql_statement_record *s)
{
    struct buf name = {0};
    for (const char *at = s->text; ascii_is_letter(*at); at++) {
        buf_put_u8(&name, (uint8_t)(*at | ' '));
    }
    buf_printf(&name, "_%016" PRIx64, s->id);
    sql_row_buf(r, "name", &name);
    sql_row_integer(r, "userid", sql_role_oid(r->context->settings, s->user));
    sql_row_text(r, "usename", s->user);
    sql_row_integer(r, "dbid", sql_database_oid(s->database));
    sql_row_integer(r, "toplevel", true);
    sql_row_integer(r, "queryid", (int64_t)s->id);
    sql_row_text(r, "query", s->text);
    set_calls(r, s->calls, s->total_ms, s->max_ms);
    set_ms(r, "min_time", "min_exec_time", s->min_ms);
    set_ms(r, "stddev_time", "stddev_exec_time", sqrt(fmax(s->squares, 0) / (double)s->calls));
    sql_row_integer(r, "rows", (int64_t)s->rows);
    sql_row_add(r);
}

/* Adds a row for the time spent in log I/O, which KingbaseES's manual looks up in
 * pg_stat_statements. */
static void add_log_calls(struct sql_row *r, const char *name, const char *query,
                          struct sql_log_calls calls)
{
    if (calls.count > 0) {
        sql_row_text(r, "name", name);
        sql_row_text(r, "query", query);
        set_calls(r, calls.count, (double)calls.us / 1000, (double)calls.us_max / 1000);
        sql_row_add(r);
    }
}

static void fill_statements(struct sql_row *r)
{
    const struct sql_settings *s = r->context->settings;
    struct sql_list records = {0};
    if (s->activities != NULL) {
        records = sql_statement_stats_read(sql_activities_statements(s->activities), r->arena);
    }
    for (uint32_t i = 0; i < records.count; i++) {
        const struct sql_statement_record *record = records.items[i];
        if (sql_may_see_user(s, record->user)) {
            add_statement(r, record);
        }
    }
    struct sql_log_figures log = {0};
    if (sql_figures_read(r->context, SQL_FIGURES_LOG, &log)) {
        add_log_calls(r, "wal_write", "WAL write", log.writes);
        add_log_calls(r, "wal_sync", "WAL sync", log.syncs);
    }
}

static const struct sql_virtual_table tables[] = {
    {"pg_stat_statements", 12401, 'v',
     "*name:text userid:oid usename:name dbid:oid toplevel:bool=f queryid:int8 query:text "
     "calls:int8 "
     "total_time:float8 min_time:float8 max_time:float8 mean_time:float8 stddev_time:float8 "
     "rows:int8 total_exec_time:float8 min_exec_time:float8 max_exec_time:float8 "
     "mean_exec_time:float8 stddev_exec_time:float8",
     fill_statements},
};

const struct sql_virtual_set sql_statement_tables = {tables, SQL_COUNT(tables), false};

static bool reset(struct sql_call *call)
{
    struct sql_activities *all = call->context->settings->activities;
    if (all != NULL) {
        sql_statement_stats_reset(sql_activities_statements(all));
    }
    return sql_return_text(call, bytes_str(""));
}

static const struct sql_function functions[] = {
    {"pg_stat_statements_reset", SQL_VOID, {SQL_NONE}, reset, .flags = SQL_VOLATILE | SQL_EFFECTS},
};

const struct sql_function_set sql_statement_functions = {functions, SQL_COUNT(functions)};
