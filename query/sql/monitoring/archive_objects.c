/* SPDX-License-Identifier: Apache-2.0 */
/* The SQL interface of log archiving: pg_switch_wal(), pg_create_restore_point() and
 * pg_stat_archiver. */
#include "sql/catalog/sql_virtual.h"
#include "sql/functions/sql_function.h"
#include "sql/session/sql_backend.h"
#include "sql/session/sql_figures.h"
#include "sql/session/sql_statement_kind.h"
#include "tsdb/state/archive_state.h"

/* Proposes an archive event. The SQL function returns the LSN of its log entry. */
static bool propose(struct sql_call *call, const struct archive_event *event)
{
    const struct sql_settings *s = call->context->settings;
    if (s->backend == NULL) {
        return sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s() needs a node",
                        call->function->name);
    }
    struct buf body = {0};
    struct tsdb_result result;
    struct err e;
    archive_event_put(&body, event);
    enum err_code code =
        s->backend->propose(s->backend->self, COMMAND_ARCHIVE, buf_bytes(&body), &result, &e);
    buf_deinit(&body);
    if (code != ERR_OK) {
        return sql_fail_with(call->context, &e);
    }
    struct archive_status status = {0};
    if (sql_figures_read(call->context, SQL_FIGURES_ARCHIVE, &status) && !status.on) {
        sql_session_notice(s->session, "WARNING", SQLSTATE_WARNING,
                           "archive_mode is off, so no point-in-time restore can reach this point");
    }
    return !sql_failed(call->context) && sql_return_integer(call, (int64_t)result.index);
}

static bool switch_file(struct sql_call *call)
{
    return propose(call, &(struct archive_event){.kind = ARCHIVE_SWITCH});
}

static bool create_restore_point(struct sql_call *call)
{
    struct bytes name = *call->args[0].text;
    if (name.size > ARCHIVE_POINT_NAME_SIZE_MAX) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "value too long for restore point (maximum %d characters)",
                        ARCHIVE_POINT_NAME_SIZE_MAX);
    }
    return propose(call, &(struct archive_event){.kind = ARCHIVE_POINT, .text = name});
}

static const struct sql_function functions[] = {
    {"pg_switch_wal",
     SQL_LSN,
     {SQL_NONE},
     .call = switch_file,
     .flags = SQL_VOLATILE | SQL_EFFECTS},
    {"pg_create_restore_point",
     SQL_LSN,
     {SQL_TEXT},
     .call = create_restore_point,
     .flags = SQL_VOLATILE | SQL_EFFECTS},
};

const struct sql_function_set sql_archive_functions = {functions, SQL_COUNT(functions)};

/* --- pg_stat_archiver --- */

static void set_file(struct sql_row *r, const char *column, const struct archive_status *s,
                     uint64_t number)
{
    const struct archive_header h = archive_state_header(s, number);
    char name[ARCHIVE_NAME_SIZE];
    sql_row_text(r, column, number == 0 ? NULL : archive_name(&h, name));
}

static void set_time(struct sql_row *r, const char *column, uint64_t time_us)
{
    if (time_us != 0) {
        sql_row_integer(r, column, (int64_t)(time_us * 1000));
    }
}

static void fill_archiver(struct sql_row *r)
{
    struct archive_status s = {0};
    if (!sql_figures_read(r->context, SQL_FIGURES_ARCHIVE, &s)) {
        return;
    }
    sql_row_integer(r, "archived_count", (int64_t)s.stats.stored_count);
    set_file(r, "last_archived_wal", &s, s.stats.stored_number);
    set_time(r, "last_archived_time", s.stats.stored_us);
    sql_row_integer(r, "failed_count", (int64_t)s.stats.failed_count);
    set_file(r, "last_failed_wal", &s, s.stats.failed_number);
    set_time(r, "last_failed_time", s.stats.failed_us);
    if (s.stored_index != 0) {
        sql_row_integer(r, "last_archived_lsn", (int64_t)s.stored_index);
    }
    sql_row_integer(r, "waiting_count", (int64_t)s.pending_count);
    sql_row_integer(r, "waiting_bytes", (int64_t)s.held_size);
    sql_row_integer(r, "gap_count", (int64_t)s.gaps.count);
    if (s.gaps.count > 0) {
        sql_row_integer(r, "last_gap_first_lsn", (int64_t)s.gaps.index_first);
        sql_row_integer(r, "last_gap_last_lsn", (int64_t)s.gaps.index_last);
    }
    sql_row_add(r);
}

static const struct sql_virtual_table tables[] = {
    {"pg_stat_archiver", 12289, 'v',
     "archived_count:int8 last_archived_wal:text last_archived_time:timestamptz failed_count:int8 "
     "last_failed_wal:text last_failed_time:timestamptz stats_reset:timestamptz "
     "last_archived_lsn:pg_lsn waiting_count:int8 waiting_bytes:int8 gap_count:int8 "
     "last_gap_first_lsn:pg_lsn last_gap_last_lsn:pg_lsn",
     fill_archiver},
};

const struct sql_virtual_set sql_archive_tables = {tables, SQL_COUNT(tables), false};
