/* SPDX-License-Identifier: Apache-2.0 */
/* The functions for transaction ids and snapshots. An id is a log index (proto/transaction.h). */
#include <inttypes.h>
#include <stdlib.h>

#include "base/sorted.h"
#include "sql/catalog/sql_vacuum_figures.h"
#include "sql/functions/sql_function.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/session/sql_transaction.h"

static struct sql_transaction *need_transaction(const struct sql_call *call)
{
    struct sql_transaction *t = sql_context_transaction(call->context);
    if (t == NULL) {
        sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s() is not supported here",
                 call->function->name);
    }
    return t;
}

static bool current_id(struct sql_call *call)
{
    struct sql_transaction *t = need_transaction(call);
    uint64_t id =
        t != NULL ? sql_transaction_id(t, call->context, call->function->variant != 0) : 0;
    call->result.integer = (int64_t)id;
    call->result_null = id == 0;
    return !sql_failed(call->context);
}

/* Formats the snapshot as "xmin:xmax:open ids". As in PostgreSQL, the list omits the transaction's
 * own id. */
static bool current_snapshot(struct sql_call *call)
{
    struct sql_transaction *t = need_transaction(call);
    uint64_t end = t != NULL ? sql_transaction_snapshot_index(t, call->context) + 1 : 0;
    if (sql_failed(call->context)) {
        return false;
    }
    uint64_t own = sql_transaction_id(t, call->context, false);
    uint64_t first = own != 0 && own < end ? own : end;
    struct sql_list sessions = sql_vacuum_sessions(call->arena);
    uint64_t *open = sql_new(call->arena, sessions.count + 1, sizeof *open);
    size_t count = 0;
    for (uint32_t i = 0; i < sessions.count; i++) {
        uint64_t id = ((const struct sql_activity_record *)sessions.items[i])->transaction.id;
        if (id != 0 && id != own && id < end) {
            open[count++] = id;
            first = id < first ? id : first;
        }
    }
    qsort(open, count, sizeof *open, sorted_compare_u64);
    struct buf text = {0};
    buf_printf(&text, "%" PRIu64 ":%" PRIu64 ":", first, end);
    for (size_t i = 0; i < count; i++) {
        buf_printf(&text, "%s%" PRIu64, i > 0 ? "," : "", open[i]);
    }
    return sql_return_buf(call, &text);
}

/* Extracts xmin (variant 0) or xmax (variant 1) from the text of a snapshot. */
static bool snapshot_bound(struct sql_call *call)
{
    const char *text = sql_string(call->arena, *call->args[0].text);
    const char *field = text;
    for (int i = 0; i < 2; i++) {
        char *end = NULL;
        long long value = strtoll(field, &end, 10);
        if (value <= 0 || *end != ':') {
            return sql_fail(call->context, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                            "invalid input syntax for type txid_snapshot: \"%.100s\"", text);
        }
        if (i == call->function->variant) {
            call->result.integer = value;
        }
        field = end + 1;
    }
    return true;
}

static bool age(struct sql_call *call)
{
    struct sql_transaction *t = need_transaction(call);
    int64_t id = call->args[0].integer;
    int64_t next = t != NULL ? (int64_t)sql_transaction_snapshot_index(t, call->context) + 1 : 0;
    call->result.integer = id > 0 ? next - id : 0;
    call->result_null = id <= 0;
    return !sql_failed(call->context);
}

static const struct sql_function functions[] = {
    {"txid_current", SQL_INT8, {SQL_NONE}, current_id, SQL_VOLATILE | SQL_EFFECTS, .variant = true},
    {"pg_current_xact_id",
     SQL_INT8,
     {SQL_NONE},
     current_id,
     SQL_VOLATILE | SQL_EFFECTS,
     .variant = true},
    {"txid_current_if_assigned",
     SQL_INT8,
     {SQL_NONE},
     current_id,
     SQL_VOLATILE | SQL_SEES_EFFECTS,
     .variant = false},
    {"pg_current_xact_id_if_assigned",
     SQL_INT8,
     {SQL_NONE},
     current_id,
     SQL_VOLATILE | SQL_SEES_EFFECTS,
     .variant = false},
    {"txid_current_snapshot", SQL_TEXT, {SQL_NONE}, current_snapshot, .flags = SQL_VOLATILE},
    {"pg_current_snapshot", SQL_TEXT, {SQL_NONE}, current_snapshot, .flags = SQL_VOLATILE},
    {"txid_snapshot_xmin", SQL_INT8, {SQL_TEXT}, snapshot_bound, .variant = 0},
    {"txid_snapshot_xmax", SQL_INT8, {SQL_TEXT}, snapshot_bound, .variant = 1},
    {"age", SQL_INT8, {SQL_INT8}, age, .flags = SQL_VOLATILE},
};

const struct sql_function_set sql_transaction_id_functions = {functions, SQL_COUNT(functions)};
