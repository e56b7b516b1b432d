/* SPDX-License-Identifier: Apache-2.0 */
/* Repeats a query for each window of series, and collects the ids of ended series. */
#include "sql/dml/target_rows.h"
#include "sql/executor/scan/target_windows.h"

/* A key wakes its series. That is cheaper for a few, because a step with ids takes one of the
 * limited tombstones or copies the table's indexes. The share is that of a series file. */
enum { WAKES_MAX = 1024, WAKES_SHARE = 16 };

void sql_target_rows_init(struct sql_target_rows *r, struct sql_execution *x,
                          const struct sql_query *query, const struct table *table,
                          bool is_by_series)
{
    *r = (struct sql_target_rows){
        .execution = x, .query = query, .table = table, .expected = SIZE_MAX};
    r->windows = sql_target_windows_open(query->program, x->view, table, is_by_series);
    if (r->windows != NULL) {
        int64_t share =
            sql_transaction_setting(x->transaction, SETTING_KEY_SERIES_PER_FILE) / WAKES_SHARE;
        r->wakes_left = share < WAKES_MAX ? share : WAKES_MAX;
    }
}

bool sql_target_rows_next(struct sql_target_rows *r, struct sql_batch *out)
{
    struct sql_execution *x = r->execution;
    do {
        if (r->cursor == NULL) {
            r->cursor = sql_cursor_open(x->context, r->query, x->view, x->parameters);
            sql_cursor_run(r->cursor)->target = r->windows;
            sql_cursor_expect(r->cursor, r->expected);
        }
        if (sql_cursor_next(r->cursor, out)) {
            return true;
        }
        sql_cursor_close(r->cursor);
        r->cursor = NULL;
    } while (r->windows != NULL && sql_target_windows_advance(r->windows, x->context));
    return false;
}

bool sql_target_rows_take(struct sql_target_rows *r, struct bytes key, struct bytes values)
{
    const struct series *s =
        r->windows != NULL ? sql_target_windows_find(r->windows, r->execution->context, key) : NULL;
    if (s == NULL || r->wakes_left-- > 0) {
        return false;
    }
    id_selection_draft_add(&r->ids, s, values);
    size_t size = id_selection_draft_size(&r->ids);
    sql_account(r->execution->context, r->accounted, size);
    r->accounted = size;
    return true;
}

void sql_target_rows_change(struct sql_target_rows *r, enum step_kind kind,
                            struct series_change change)
{
    struct sql_execution *x = r->execution;
    if (r->ids.count == 0 || sql_failed(x->context)) {
        return;
    }
    struct buf ids = {0};
    id_selection_draft_encode(&r->ids, &ids);
    change.ids = buf_bytes(&ids);
    (void)sql_transaction_change(x->transaction, x->context, r->table, kind, change,
                                 &(struct buf){0});
    buf_deinit(&ids);
}

void sql_target_rows_deinit(struct sql_target_rows *r)
{
    if (r->cursor != NULL) {
        sql_cursor_close(r->cursor);
    }
    sql_target_windows_close(r->windows);
    id_selection_draft_deinit(&r->ids);
    sql_account(r->execution->context, r->accounted, 0);
}
