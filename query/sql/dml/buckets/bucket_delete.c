/* SPDX-License-Identifier: Apache-2.0 */
/* DELETE on a materialized view, which removes frozen buckets.
 *
 * It also removes the selected buckets that the view hides. Otherwise no erasure would reach them, and
 * a change of tags would bring them back. They never make the statement fail. */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/types/sql_text.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/view.h"

enum { KEYS_SIZE_MAX = 512 * LIMIT_KIB }; /* bytes of series keys in one step */

static uint64_t count_rows(struct sql_execution *x, const struct sql_query *count,
                           struct tsdb_view *v)
{
    struct sql_cursor *cursor = sql_cursor_open(x->context, count, v, x->parameters);
    struct sql_batch batch;
    uint64_t found =
        sql_cursor_next(cursor, &batch) ? (uint64_t)batch.columns[0].values[0].integer : 0;
    sql_cursor_close(cursor);
    return found;
}

static void refuse_live_bucket(struct sql_execution *x, const struct table *view, int64_t frozen)
{
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    frozen = view_buckets_round_down(&buckets, frozen);
    sql_fail(x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
             "cannot delete buckets of \"%s\" that are not frozen: they follow its source",
             view->name);
    if (frozen > INT64_MIN) {
        sql_hint(x->context,
                 "Delete from the source instead, and commit. The frozen buckets end at %s.",
                 sql_view_time_text(x->arena, view, frozen));
    } else {
        sql_hint(x->context, "Delete from the source instead, and commit.");
    }
}

static bool has_row(struct sql_execution *x, const struct sql_query *query, struct tsdb_view *v)
{
    struct sql_batch batch;
    struct sql_cursor *cursor = sql_cursor_open(x->context, query, v, x->parameters);
    bool has = sql_cursor_next(cursor, &batch);
    sql_cursor_close(cursor);
    return has;
}

static bool has_live_bucket(struct sql_execution *x, const struct sql_bucket_delete *d,
                            const struct sql_bucket_selection *s, struct tsdb_view *v)
{
    int64_t frozen = rollup_frozen_in(v, d->view);
    bool has = false;
    struct sql_batch batch;
    struct sql_cursor *cursor = sql_cursor_open(x->context, &s->buckets, v, x->parameters);
    while (sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; row < batch.row_count; row++) {
            has |= sql_first_stored_time(d->source, batch.columns[0].values[row].integer) >= frozen;
        }
    }
    sql_cursor_close(cursor);
    return has;
}

const struct sql_bucket_selection *sql_begin_bucket_delete(struct sql_execution *x,
                                                           const struct sql_bucket_delete *plan,
                                                           struct tsdb_view *v)
{
    struct sql_context *c = x->context;
    bool may_be_live = has_live_bucket(x, plan, &plan->all, v);
    /* Without the view's own WHERE, an expression on tags may fail for a hidden series. In that
     * case, use only the buckets that the view shows. */
    bool needs_guard = sql_failed(c) && sqlstate_is(c->error.state, SQLSTATE_CLASS_DATA_EXCEPTION);
    if (needs_guard) {
        c->error = (struct sql_error){0};
    }
    if (((may_be_live || needs_guard) && has_live_bucket(x, plan, &plan->shown, v)) ||
        (plan->shown.read != NULL && has_row(x, &plan->shown.unstored, v))) {
        refuse_live_bucket(x, plan->view, rollup_frozen_in(v, plan->view));
    }
    if (sql_failed(c)) {
        return NULL;
    }
    if (needs_guard) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the buckets that \"%.63s\" hides are not deleted, because the "
                           "condition fails for one of them. Select them by the tags of the table",
                           plan->view->name);
    }
    if (plan->skips_hidden) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "any series that \"%.63s\" hides keep their buckets: deleting those "
                           "needs SELECT on its table",
                           plan->view->name);
    }
    x->row_count = count_rows(x, plan->count, v);
    return needs_guard ? &plan->shown : &plan->all;
}

/* Widens 'range' to cover the selected buckets. If the statement selects particular series, returns
 * their keys as struct bytes. */
static struct sql_list find_buckets(struct sql_execution *x, const struct sql_bucket_delete *d,
                                    const struct sql_bucket_selection *s,
                                    struct rollup_change *range)
{
    struct sql_list keys = {0};
    struct sql_tag_encoder tags;
    struct sql_batch batch;
    const struct bytes *previous = NULL;
    sql_tag_encoder_init(&tags, x->arena, d->source);
    struct sql_cursor *cursor = sql_cursor_open(x->context, &s->buckets, x->view, x->parameters);
    while (sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; row < batch.row_count; row++) {
            int64_t start = sql_first_stored_time(d->source, batch.columns[0].values[row].integer);
            range->first = start < range->first ? start : range->first;
            range->last = start > range->last ? start : range->last;
            if (!s->selects_series) {
                continue;
            }
            struct bytes key = sql_tag_encoder_key(&tags, batch.columns + 1, row);
            if (previous == NULL || !bytes_equal(key, *previous)) {
                previous = sql_text(x->arena, key).text;
                sql_list_add(x->arena, &keys, (void *)(uintptr_t)previous);
            }
        }
    }
    sql_cursor_close(cursor);
    sql_tag_encoder_deinit(&tags);
    return keys;
}

void sql_run_bucket_delete(struct sql_execution *x, const struct sql_bucket_delete *plan)
{
    if (plan->shown.read != NULL) {
        sql_run_group_delete(x, plan);
        return;
    }
    const struct sql_bucket_selection *selection = sql_begin_bucket_delete(x, plan, x->view);
    if (selection == NULL) {
        return;
    }
    struct rollup_change range = {.action = ROLLUP_DELETE, .first = INT64_MAX, .last = INT64_MIN};
    struct sql_list keys = find_buckets(x, plan, selection, &range);
    int64_t frozen = rollup_frozen_in(x->view, plan->view);
    if (sql_failed(x->context) || range.first >= frozen) {
        return;
    }
    range.last = range.last < frozen ? range.last : frozen - 1;
    uint32_t i = 0;
    do {
        struct buf body = {0};
        sql_put_bucket_change(&body, plan->view, range);
        for (; i < keys.count && body.size < KEYS_SIZE_MAX; i++) {
            rollup_change_put_key(&body, *(const struct bytes *)keys.items[i]);
        }
        (void)sql_transaction_change_buckets(x->transaction, x->context, plan->view, &body);
    } while (i < keys.count && sql_continue(x->context));
}
