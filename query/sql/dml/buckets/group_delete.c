/* SPDX-License-Identifier: Apache-2.0 */
/* DELETE of single groups from the frozen buckets of a state view (sql/states/state_views.h).
 *
 * Applying a command reads no bucket. So the statement writes each such bucket again without those
 * groups, as a load does. The view is first closed to other writers, and then read in its latest
 * state. Otherwise a group that another transaction has deleted would return. */
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_writer.h"
#include "sql/functions/sql_state_format.h"
#include "sql/transaction/sql_relations.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/series.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/rollup/rollup_state.h"

struct group_removal {
    struct sql_execution *x;
    const struct sql_bucket_delete *plan;
    const struct sql_bucket_selection *selection;
    struct tsdb_view *snapshot;
    const struct table *source; /* the view's source table, from the catalog of 'snapshot' */
    int64_t frozen;
    struct rollup_stored *reader;
    struct sql_tag_encoder tags;
    struct sql_arena scratch;
    struct buf keys; /* encoded keys of the group to remove */
    struct bucket_writer writer;

    /* The bucket that is being changed. */
    const struct series *series; /* NULL: no bucket is being changed */
    struct rollup_bucket bucket;
    struct cursor rest; /* the bucket's groups that are not yet processed */
    struct buf kept;
};

static void end_bucket(struct group_removal *r)
{
    if (r->series == NULL || sql_failed(r->x->context)) {
        return;
    }
    uint64_t words[STATE_WORD_COUNT];
    buf_put_bytes(&r->kept, cursor_take(&r->rest, r->rest.size));
    r->bucket.states = buf_bytes(&r->kept);
    rollup_words_of_bucket(&r->bucket, words);
    rollup_record_put_own_tags(bucket_writer_begin_series(&r->writer, r->frozen),
                               series_tags(r->series, r->snapshot->index), r->source);
    bucket_writer_put(
        &r->writer,
        (struct bucket_words){r->bucket.start, r->kept.size > 0 ? words : NULL, r->bucket.states});
    buf_reset(&r->kept);
}

static bool begin_bucket(struct group_removal *r, const struct series *series, int64_t start)
{
    struct err e;
    r->series = series;
    rollup_stored_begin(r->reader, series->id, start, start);
    if (rollup_stored_next(r->reader, &r->bucket, &e) != ERR_OK) {
        return sql_fail_with(r->x->context, &e);
    }
    r->rest = cursor_of(r->bucket.states);
    return SQL_CHECK(r->x->context, r->bucket.row_count > 0);
}

/* Copies the bucket's groups up to the selected group, and skips that group. The scan yields the
 * groups in their stored order. */
static void remove_group(struct group_removal *r)
{
    const struct sql_state_read *read = r->selection->read;
    struct cursor *in = &r->rest;
    while (SQL_CHECK(r->x->context, in->size > 0 && !in->bad)) {
        struct cursor group = *in;
        for (size_t i = 0; i < read->key_count; i++) {
            if (!sql_read_flag(in)) {
                (void)sql_read_value(in, &r->scratch, sql_expr_at(read->fields, i)->type);
            }
        }
        struct cursor keys = group;
        bool is_selected =
            bytes_equal(cursor_take(&keys, group.size - in->size), buf_bytes(&r->keys));
        struct cursor count = sql_state_body(cursor_blob(in), SQL_FORMAT_COUNT);
        for (size_t i = read->key_count + 1; i < read->fields.count; i++) {
            (void)cursor_blob(in);
        }
        if (is_selected) {
            r->bucket.row_count -= (uint64_t)sql_read_count(&count, 0);
            return;
        }
        buf_put_bytes(&r->kept, cursor_take(&group, group.size - in->size));
    }
}

static void remove_row(struct group_removal *r, const struct sql_batch *batch, size_t row)
{
    const struct sql_state_read *read = r->selection->read;
    int64_t start = sql_first_stored_time(r->source, batch->columns[0].values[row].integer);
    struct bytes key = sql_tag_encoder_key(&r->tags, batch->columns + 1, row);
    const struct series *series = NULL;
    struct err e;
    if (view_find_series(r->snapshot, r->source, key, &series, &e) != ERR_OK) {
        sql_fail_with(r->x->context, &e);
        return;
    }
    /* Only a series that the view hides can have a selected bucket that is not frozen. */
    if (start >= r->frozen) {
        return;
    }
    if (!SQL_CHECK(r->x->context, series != NULL) || series == NULL) {
        return;
    }
    if (series != r->series || start != r->bucket.start) {
        end_bucket(r);
        if (!begin_bucket(r, series, start)) {
            return;
        }
    }
    buf_reset(&r->keys);
    for (size_t i = 0; i < read->key_count; i++) {
        struct sql_datum value = sql_datum_at(
            batch->columns[r->selection->buckets.column_count - read->key_count + i], row);
        buf_put_u8(&r->keys, value.null ? 1 : 0);
        if (!value.null) {
            sql_put_value(&r->keys, sql_expr_at(read->fields, i)->type, value.value);
        }
    }
    remove_group(r);
}

static void remove_all(struct group_removal *r)
{
    struct sql_execution *x = r->x;
    struct sql_batch batch;
    r->selection = sql_begin_bucket_delete(x, r->plan, r->snapshot);
    if (r->selection == NULL) {
        return;
    }
    struct sql_cursor *cursor =
        sql_cursor_open(x->context, &r->selection->buckets, r->snapshot, x->parameters);
    while (sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; row < batch.row_count && !sql_failed(x->context); row++) {
            remove_row(r, &batch, row);
            sql_arena_reset(&r->scratch);
        }
    }
    sql_cursor_close(cursor);
    end_bucket(r);
    bucket_writer_end(&r->writer);
}

static bool is_being_recomputed(const struct rollup_state *s)
{
    bool is = false;
    for (size_t i = 0; i < s->marks.count; i++) {
        is |= s->marks.items[i].kind == MARK_THAW;
    }
    return is;
}

static void remove_from(struct sql_execution *x, const struct sql_bucket_delete *plan,
                        struct tsdb_view *v)
{
    const struct rollup_state *s = rollups_find(v->version->rollups, plan->view->id);
    if (s == NULL || is_being_recomputed(s) || sql_has_bucket_steps(x->transaction, plan->view)) {
        sql_fail(
            x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
            "cannot delete single groups of \"%s\" while another change of its buckets is pending",
            plan->view->name);
        sql_hint(x->context,
                 "Commit the transaction first. After RECOMPUTE FROZEN, wait for a plain REFRESH.");
        return;
    }
    struct group_removal r = {
        .x = x,
        .plan = plan,
        .snapshot = v,
        .source = catalog_table_of_id(v->version->catalog, s->source_id),
        .frozen = s->frozen,
        .writer = {.x = x, .view = plan->view},
        .reader = rollup_stored_open(v, catalog_table_of_id(v->version->catalog, s->id)),
        .scratch = {.context = x->context}};
    sql_tag_encoder_init(&r.tags, x->arena, plan->source);
    remove_all(&r);
    sql_tag_encoder_deinit(&r.tags);
    rollup_stored_close(r.reader);
    sql_arena_deinit(&r.scratch);
    buf_deinit(&r.keys);
    buf_deinit(&r.kept);
}

void sql_run_group_delete(struct sql_execution *x, const struct sql_bucket_delete *plan)
{
    struct sql_context *c = x->context;
    struct tsdb_view *v = NULL;
    struct err e;
    if (!sql_relation_lock(x, plan->view, LOCK_SHARE_ROW_EXCLUSIVE) ||
        !sql_transaction_close_table(x->transaction, c, plan->view)) {
        return;
    }
    if (x->backend->pin(x->backend->self, false, &v, &e) != ERR_OK) {
        (void)sql_fail_with(c, &e);
        return;
    }
    /* No longjmp out of the guard while the read view is pinned. */
    bool was_paused = sql_guard_pause();
    remove_from(x, plan, v);
    sql_guard_resume(was_paused);
    c->view = x->view;
    x->backend->unpin(x->backend->self, v);
}
