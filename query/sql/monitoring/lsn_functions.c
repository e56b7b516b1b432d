/* SPDX-License-Identifier: Apache-2.0 */
/* The functions and operators of pg_lsn, and pg_control_checkpoint(). base/lsn.h defines an LSN. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "sql/catalog/sql_vacuum_figures.h"
#include "sql/functions/sql_function.h"
#include "sql/session/sql_figures.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/types/sql_time.h"

enum position { CURRENT, INSERTED, FLUSHED, RECEIVED, REPLAYED, REPLAY_TIME };

static bool read_progress(struct sql_call *call, struct sql_progress_figures *f)
{
    const struct sql_settings *s = call->context->settings;
    if (s->backend != NULL) {
        sql_session_refresh(s->session);
    }
    return sql_figures_read(call->context, SQL_FIGURES_NODE, f);
}

static bool flush_position(struct sql_call *call)
{
    struct sql_log_figures log = {0};
    return sql_figures_read(call->context, SQL_FIGURES_LOG, &log) &&
           sql_return_integer(call, (int64_t)log.durable_index);
}

static bool position(struct sql_call *call)
{
    struct sql_progress_figures f;
    if (!read_progress(call, &f)) {
        return false;
    }
    switch ((enum position)call->function->variant) {
    case INSERTED:
    case RECEIVED:
        return sql_return_integer(call, (int64_t)f.last_index);
    case FLUSHED:
        return flush_position(call);
    case CURRENT:
    case REPLAYED:
        return sql_return_integer(call, (int64_t)f.applied_index);
    case REPLAY_TIME:
        break;
    }
    return f.applied_time_us == 0 ? sql_return_null(call)
                                  : sql_return_integer(call, (int64_t)f.applied_time_us * 1000);
}

static bool make(struct sql_call *call)
{
    int64_t high = call->args[0].integer;
    int64_t low = call->args[1].integer;
    if (high < 0 || high > INT32_MAX || low < 0 || low > UINT32_MAX) {
        return sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "pg_lsn out of range");
    }
    return sql_return_integer(call, high << 32 | low);
}

static bool difference(struct sql_call *call)
{
    call->result.numeric =
        sql_numeric_of(call->arena, call->args[0].integer - call->args[1].integer, 0);
    return true;
}

/* Adds a number to an LSN, or subtracts it. 'variant' is the index of the numeric argument. */
static bool shift(struct sql_call *call)
{
    int place = call->function->variant;
    int64_t count = 0;
    bool fits = sql_numeric_integer(call->args[place].numeric, &count);
    sql_wide sum =
        call->args[1 - place].integer + (call->function->name[0] == '-' ? -(sql_wide)count : count);
    return fits && sum >= 0 && sum <= INT64_MAX
               ? sql_return_integer(call, (int64_t)sum)
               : sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                          "pg_lsn out of range");
}

static struct sql_datum integer_datum(uint64_t value)
{
    return (struct sql_datum){.value = sql_integer((int64_t)value)};
}

static struct sql_datum file_datum(struct sql_call *call, const struct sql_log_figures *log)
{
    return (struct sql_datum){sql_text(call->arena, bytes_str(log->file)), log->file[0] == 0};
}

static bool file_name(struct sql_call *call)
{
    struct sql_log_figures log = {.index = (uint64_t)call->args[0].integer};
    if (!sql_figures_read(call->context, SQL_FIGURES_LOG, &log)) {
        return false;
    }
    return log.file[0] != 0 ? sql_return_text(call, bytes_str(log.file)) : sql_return_null(call);
}

static bool file_name_and_offset(struct sql_call *call)
{
    struct sql_log_figures log = {.index = (uint64_t)call->args[0].integer};
    call->done = call->index > 0;
    if (!call->done && sql_figures_read(call->context, SQL_FIGURES_LOG, &log)) {
        call->row[0] = file_datum(call, &log);
        call->row[1] = (struct sql_datum){sql_integer((int64_t)log.offset), call->row[0].null};
    }
    return !sql_failed(call->context);
}

static const struct sql_column file_columns[] = {
    {"file_name", SQL_TEXT, -1}, {"file_offset", SQL_INT4, -1}, {NULL, SQL_NONE, -1}};

/* PostgreSQL's columns, then KingbaseES's. */
static const struct sql_column checkpoint_columns[] = {{"checkpoint_lsn", SQL_LSN, -1},
                                                       {"redo_lsn", SQL_LSN, -1},
                                                       {"redo_wal_file", SQL_TEXT, -1},
                                                       {"timeline_id", SQL_INT4, -1},
                                                       {"prev_timeline_id", SQL_INT4, -1},
                                                       {"full_page_writes", SQL_BOOL, -1},
                                                       {"next_xid", SQL_TEXT, -1},
                                                       {"next_oid", SQL_OID, -1},
                                                       {"next_multixact_id", SQL_INT8, -1},
                                                       {"next_multi_offset", SQL_INT8, -1},
                                                       {"oldest_xid", SQL_INT8, -1},
                                                       {"oldest_xid_dbid", SQL_OID, -1},
                                                       {"oldest_active_xid", SQL_INT8, -1},
                                                       {"oldest_multi_xid", SQL_INT8, -1},
                                                       {"oldest_multi_dbid", SQL_OID, -1},
                                                       {"oldest_commit_ts_xid", SQL_INT8, -1},
                                                       {"newest_commit_ts_xid", SQL_INT8, -1},
                                                       {"checkpoint_time", SQL_TIMESTAMPTZ, -1},
                                                       {"oldest_xmin", SQL_INT8, -1},
                                                       {"oldest_prepared_xid", SQL_INT8, -1},
                                                       {"wal_segment_size", SQL_INT4, -1},
                                                       {NULL, SQL_NONE, -1}};

static void put(struct sql_call *call, const char *column, struct sql_datum datum)
{
    for (size_t i = 0; checkpoint_columns[i].name != NULL; i++) {
        if (strcmp(checkpoint_columns[i].name, column) == 0) {
            call->row[i] = datum;
            return;
        }
    }
    PANIC("column %s", column);
}

static bool control_checkpoint(struct sql_call *call)
{
    struct sql_progress_figures f;
    call->done = call->index > 0;
    if (call->done || !read_progress(call, &f)) {
        return !sql_failed(call->context);
    }
    struct sql_log_figures log = {.index = f.checkpoint_index};
    if (!sql_figures_read(call->context, SQL_FIGURES_LOG, &log)) {
        return false;
    }
    for (size_t i = 0; checkpoint_columns[i].name != NULL; i++) {
        call->row[i] = (struct sql_datum){.null = true};
    }
    put(call, "checkpoint_lsn", integer_datum(f.checkpoint_index));
    put(call, "redo_lsn", integer_datum(f.checkpoint_index));
    put(call, "redo_wal_file", file_datum(call, &log));
    put(call, "timeline_id", integer_datum(f.timeline));
    put(call, "full_page_writes", integer_datum(false));
    if (f.checkpoint_time_ms != 0) {
        put(call, "checkpoint_time", integer_datum(f.checkpoint_time_ms * 1000000));
    }
    struct sql_transaction_ids ids = sql_transaction_ids(call->arena, f.applied_index);
    char next[32];
    (void)snprintf(next, sizeof next, "0:%" PRIu64, ids.next);
    put(call, "next_xid", (struct sql_datum){sql_text(call->arena, bytes_str(next)), false});
    put(call, "oldest_active_xid", integer_datum(ids.oldest_active));
    put(call, "oldest_xmin", integer_datum(ids.oldest_xmin));
    put(call, "wal_segment_size", integer_datum(f.segment_size));
    return true;
}

static const struct sql_function functions[] = {
    {"pg_current_wal_lsn", SQL_LSN, {SQL_NONE}, position, SQL_VOLATILE, .variant = CURRENT},
    {"pg_current_wal_insert_lsn", SQL_LSN, {SQL_NONE}, position, SQL_VOLATILE, .variant = INSERTED},
    {"pg_current_wal_flush_lsn", SQL_LSN, {SQL_NONE}, position, SQL_VOLATILE, .variant = FLUSHED},
    {"pg_last_wal_receive_lsn", SQL_LSN, {SQL_NONE}, position, SQL_VOLATILE, .variant = RECEIVED},
    {"pg_last_wal_replay_lsn", SQL_LSN, {SQL_NONE}, position, SQL_VOLATILE, .variant = REPLAYED},
    {"pg_last_xact_replay_timestamp",
     SQL_TIMESTAMPTZ,
     {SQL_NONE},
     position,
     SQL_VOLATILE,
     .variant = REPLAY_TIME},
    {"pg_wal_lsn_make", SQL_LSN, {SQL_INT8, SQL_INT8}, .call = make},
    {"pg_wal_lsn_diff", SQL_NUMERIC, {SQL_LSN, SQL_LSN}, .call = difference},
    {"-", SQL_NUMERIC, {SQL_LSN, SQL_LSN}, .call = difference},
    {"-", SQL_LSN, {SQL_LSN, SQL_NUMERIC}, shift, .variant = 1},
    {"+", SQL_LSN, {SQL_LSN, SQL_NUMERIC}, shift, .variant = 1},
    {"+", SQL_LSN, {SQL_NUMERIC, SQL_LSN}, shift, .variant = 0},
    {"pg_walfile_name", SQL_TEXT, {SQL_LSN}, file_name, .flags = SQL_VOLATILE},
    {"pg_walfile_name_offset",
     SQL_RECORD,
     {SQL_LSN},
     file_name_and_offset,
     SQL_RETURNS_SET | SQL_VOLATILE,
     .columns = file_columns},
    {"pg_control_checkpoint",
     SQL_RECORD,
     {SQL_NONE},
     control_checkpoint,
     SQL_RETURNS_SET | SQL_VOLATILE,
     .columns = checkpoint_columns},
};

const struct sql_function_set sql_lsn_functions = {functions, SQL_COUNT(functions)};
