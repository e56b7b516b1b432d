/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that change buckets, and the target through which exported buckets are loaded. */
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_bucket_tables.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/client_behaviour.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/rollup/rollup_export.h"

void sql_put_bucket_change(struct buf *body, const struct table *view, struct rollup_change change)
{
    change.database = bytes_str(view->database);
    change.view = bytes_str(view->name);
    /* A new level of history gets its id at the commit, so these two actions go by its name. */
    bool goes_by_name =
        table_is_history(view) && (change.action == ROLLUP_LOAD || change.action == ROLLUP_DELETE);
    change.view_id = goes_by_name ? 0 : view->id;
    rollup_change_put(body, &change);
}

/* The user's rights are checked on 'authority'. */
static bool add_step(struct sql_transaction *t, struct sql_context *c,
                     const struct table *authority, struct buf *body)
{
    const struct definition_step step = {.database = bytes_str(authority->database),
                                         .table = bytes_str(authority->name),
                                         .command = COMMAND_ROLLUP,
                                         .body = buf_bytes(body)};
    struct err refusal = {0};
    if (!sql_failed(c) && !sql_transaction_add_definition(t, c, &step, &refusal) &&
        !sql_failed(c)) {
        sql_fail_with(c, &refusal);
    }
    buf_deinit(body);
    return !sql_failed(c);
}

bool sql_transaction_change_buckets(struct sql_transaction *t, struct sql_context *c,
                                    const struct table *view, struct buf *body)
{
    return add_step(t, c, sql_history_table(c, view), body);
}

bool sql_transaction_keep_buckets(struct sql_transaction *t, struct sql_context *c,
                                  const struct table *table, const struct table *view, int64_t last)
{
    struct buf body = {0};
    sql_put_bucket_change(&body, view, (struct rollup_change){.action = ROLLUP_KEEP, .last = last});
    return add_step(t, c, table, &body);
}

bool sql_next_bucket_step(struct cursor *steps, const struct table *view, struct bytes *body)
{
    struct step step;
    while (steps->size > 0 && transaction_next_step(steps, &step, NULL) == ERR_OK) {
        struct definition_step d;
        struct rollup_change change;
        if (definition_step_read(step.body, &d, NULL) == ERR_OK && d.command == COMMAND_ROLLUP &&
            rollup_change_read(d.body, &change, NULL) == ERR_OK &&
            (change.view_id == view->id ||
             (change.view_id == 0 && bytes_equal(change.view, bytes_str(view->name)))) &&
            change.action != ROLLUP_AWAIT && change.action != ROLLUP_COVER) {
            *body = d.body;
            return true;
        }
    }
    return false;
}

bool sql_has_bucket_steps(const struct sql_transaction *t, const struct table *view)
{
    struct cursor steps = cursor_of(buf_bytes(&t->definitions.steps));
    struct bytes body;
    return sql_next_bucket_step(&steps, view, &body);
}

/* An INSERT without a column list also counts in a dump script, because pg_dump --inserts names no
 * columns. */
bool sql_loads_buckets(const struct sql_context *c, const struct table *view, struct sql_list names)
{
    return table_is_rollup(view) && (c->target_rights & ~(unsigned)ACCESS_INSERT) == 0 &&
           (names.count == 0 ? client_has(c, CLIENT_INSERTS_BUCKETS)
                             : names.count == 1 && strcmp(names.items[0], SQL_BUCKETS_COLUMN) == 0);
}

bool sql_bucket_targets(struct sql_arena *a, const struct table *view, struct sql_targets *out)
{
    static const struct stored_index hidden = {0};
    static const struct sql_column column = {SQL_BUCKETS_COLUMN, SQL_BYTEA, -1};
    *out = (struct sql_targets){view, 1, &hidden, &column};
    return sql_need_rights(a->context, ACCESS_DEFINE, view->database,
                           sql_history_table(a->context, view)->name);
}

static bool has_delete_step(const struct sql_transaction *t)
{
    struct cursor steps = cursor_of(buf_bytes(&t->steps));
    struct step step;
    while (steps.size > 0 && transaction_next_step(&steps, &step, NULL) == ERR_OK) {
        if (step.kind == STEP_DELETE) {
            return true;
        }
    }
    return false;
}

void sql_settle_dumped_rows(struct sql_execution *x, const struct table *t)
{
    struct sql_context *c = x->context;
    if (table_has_history(t) && client_has(c, CLIENT_RELOADS_COUNTED_ROWS) &&
        has_delete_step(x->transaction) &&
        (sql_rights_on(c->settings, t->database, t->name) & ACCESS_DEFINE) != 0) {
        struct buf body = {0};
        sql_put_bucket_change(
            &body, t, (struct rollup_change){.action = ROLLUP_ABSORB_COPIES, .last = INT64_MAX});
        (void)add_step(x->transaction, c, t, &body);
    }
}

/* One record is enough, because all records of an export have the same frozen boundary. A malformed
 * record is refused later. */
void sql_tell_of_loaded_buckets(struct sql_context *c, const struct table *view,
                                struct bytes encoded)
{
    const struct table *source = catalog_table_of_id(c->catalog, view->declared.rollup.source_id);
    struct rollup_record record = {0};
    struct err e;
    if (rollup_record_read(&record, view, source, encoded, &e) == ERR_OK &&
        record.frozen > INT64_MIN) {
        struct sql_arena a = {.context = c};
        sql_session_notice(c->settings->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "\"%.63s\" takes its buckets before %s from the export, and no longer "
                           "computes them for any series. To keep buckets of other rows, load the "
                           "export into a database of its own",
                           view->name, sql_view_time_text(&a, view, record.frozen));
        sql_arena_deinit(&a);
    }
    rollup_record_deinit(&record);
}
