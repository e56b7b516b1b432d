/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the user of a DELETE that frozen buckets of its series remain, and which buckets a DELETE
 * or a TRUNCATE leaves incomplete. It also removes the history that they select.
 *
 * The rows of those buckets are gone, so the steps of the DELETE do not show that its conditions
 * reach them. The conditions are therefore tested on made-up rows, which have only a time and the
 * tags of a series. The lower bounds of the time must hold at the end of the frozen buckets. The
 * conditions on tags must hold for a series, and the upper bounds at its oldest frozen bucket. */
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/executor/scan/target_windows.h"
#include "sql/transaction/transaction_state.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/query/series_span.h"
#include "tsdb/query/series_windows.h"
#include "tsdb/rollup/history_times.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/view.h"

enum { TESTED_ROWS_MAX = 256 }; /* rows tested in one batch */

/* The conditions of a DELETE as three test queries. Each returns the supplied rows that pass its
 * conditions. */
struct sql_bucket_remains {
    const struct table *table;
    const struct sql_query *starts;
    const struct sql_query *of_tags;
    const struct sql_query *ends;
    const struct sql_query *candidates; /* 'of_tags' on the table itself; only its filters run */
    bool has_others;
    /* The DELETE has no bound of the time, or it selects by tags from some time on. With only an
 * upper bound it is a purge, which keeps history. */
    bool removes_history;
    bool selects_series;
    bool has_bounds;
};

struct made_rows {
    bool is_strict; /* an error of a condition fails the statement */
    size_t count;
    const struct series *series[TESTED_ROWS_MAX]; /* NULL: the row has no tags */
    int64_t times[TESTED_ROWS_MAX];
};

static const struct sql_query *bind_test_on(const struct sql_changed_table *t,
                                            struct sql_from *from, struct sql_list nodes)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_list values = {0};
    sql_list_add(a, &values, sql_make_name(a, t->table->columns[0].name));
    struct sql_select *select = sql_select_of(a, values);
    select->from = from;
    select->where = sql_make_and(a, nodes);
    return sql_binding_query(t->binding, select, NULL, 0);
}

static const struct sql_query *bind_test(const struct sql_changed_table *t, struct sql_list nodes)
{
    return bind_test_on(t, sql_make_supplied(t->binding->arena, t->table, t->from->alias), nodes);
}

const struct sql_bucket_remains *sql_bind_bucket_remains(const struct sql_changed_table *t,
                                                         const struct sql_condition_parts *parts)
{
    struct sql_bucket_remains *r = sql_new(t->binding->arena, 1, sizeof *r);
    *r = (struct sql_bucket_remains){.table = t->table, .has_others = parts->has_others};
    r->selects_series = parts->selects_series;
    r->has_bounds = parts->starts.count + parts->ends.count > 0;
    r->removes_history = table_has_history(t->table) && !parts->has_others &&
                         !parts->has_odd_times &&
                         (!r->has_bounds || (r->selects_series && parts->starts.count > 0));
    r->starts = bind_test(t, parts->starts);
    r->of_tags = bind_test(t, parts->of_tags);
    r->ends = bind_test(t, parts->ends);
    r->candidates = bind_test_on(t, t->from, parts->of_tags);
    return r;
}

/* --- testing made-up rows --- */

static struct sql_batch make_batch(struct sql_arena *a, const struct tsdb_view *v,
                                   const struct table *t, const struct made_rows *rows)
{
    size_t width = table_field_count(t);
    size_t count = rows->count;
    union sql_value *values = sql_new(a, width * count, sizeof *values);
    uint8_t *nulls = memset(sql_take(a, width * count), 1, width * count);
    struct sql_vector *vectors = sql_new(a, width, sizeof *vectors);
    struct sql_datum *tags = sql_new(a, t->tag_count, sizeof *tags);
    struct sql_stored_type type = sql_stored_type_of(t, table_column_index(0));
    for (size_t i = 0; i < width; i++) {
        vectors[i] = (struct sql_vector){values + (i * count), nulls + (i * count)};
    }
    for (size_t row = 0; row < count; row++) {
        const struct series *s = rows->series[row];
        struct sql_stored_value time = {.word = (uint64_t)rows->times[row]};
        values[row] = sql_stored_decode(a, &type, time).value;
        nulls[row] = 0;
        sql_read_tags(a, t, s != NULL ? series_tags(s, v->index) : (struct bytes){0}, tags);
        for (size_t i = 0; i < t->tag_count; i++) {
            size_t at = (table_tag_index(t, i).in_storage * count) + row;
            values[at] = tags[i].value;
            nulls[at] = tags[i].null ? 1 : 0;
        }
    }
    return (struct sql_batch){count, vectors};
}

/* Runs a test query on made-up rows, and returns whether any row passes. If 'passed' is not NULL,
 * sets passed[time] for each such row. A condition may raise an error for a series that has no real
 * rows. That must not fail the DELETE, so such rows count as passed. */
static bool test_rows(struct sql_execution *x, const struct table *t, const struct sql_query *query,
                      const struct made_rows *rows, bool passed[TESTED_ROWS_MAX])
{
    struct sql_context *c = x->context;
    struct sql_arena a = {.context = c};
    struct sql_batch batch;
    bool any = false;
    if (rows->count == 0 || sql_failed(c)) {
        return false;
    }
    struct sql_cursor *cursor = sql_cursor_open(c, query, x->view, x->parameters);
    sql_cursor_supply(cursor, make_batch(&a, x->view, t, rows));
    while (sql_cursor_next(cursor, &batch)) {
        any = true;
        for (size_t row = 0; passed != NULL && row < batch.row_count; row++) {
            passed[sql_first_stored_time(t, batch.columns[0].values[row].integer)] = true;
        }
    }
    sql_cursor_close(cursor);
    sql_arena_deinit(&a);
    if (sql_failed(c) && !rows->is_strict &&
        (sqlstate_is(c->error.state, SQLSTATE_CLASS_DATA_EXCEPTION) ||
         sqlstate_is(c->error.state, SQLSTATE_CARDINALITY_VIOLATION))) {
        c->error = (struct sql_error){0};
        any = true;
        for (size_t row = 0; passed != NULL && row < rows->count; row++) {
            passed[row] = true;
        }
    }
    return any;
}

/* --- the search --- */

/* Finds the start of a series' oldest stored bucket in the request's time range. Estimates it if
 * the buckets may be cold or cannot be read, because the DELETE itself does not need them. */
static bool find_oldest(const struct tsdb_view *v, const struct scan_request *request,
                        const struct series *twin, int64_t *out)
{
    int64_t cold_last = 0;
    struct series_span span = {0};
    bool was_paused = sql_guard_pause();
    struct series_reader *reader = series_reader_new(v, request);
    struct rows rows;
    struct err e;
    rows_init(&rows, request->table, NULL, 0);
    series_reader_begin(reader, twin);
    bool can_read = !series_span_cold_until(v, request->table, &cold_last);
    for (bool done = false; can_read && !done && rows.count == 0;) {
        can_read = series_reader_next(reader, &rows, 1, &done, &e) == ERR_OK;
    }
    if (!can_read) {
        (void)series_span_add(&span, v, request, &twin, 1);
    } else if (rows.count > 0) {
        span = (struct series_span){.row_count = 1, .first = rows.times[0]};
    }
    rows_deinit(&rows);
    series_reader_close(reader);
    sql_guard_resume(was_paused);
    *out = span.first;
    return span.row_count > 0 && span.first <= request->until;
}

/* Goes through the series that the conditions on tags select, in batches. It pauses the guard. */
struct series_walk {
    struct series_windows windows;
    size_t position;       /* in the current window */
    struct made_rows rows; /* the series of the current batch */
    struct err failure;    /* of reading ended series */
    bool was_paused;
};

static void begin_walk(struct series_walk *w, struct sql_execution *x,
                       const struct sql_bucket_remains *r, bool is_strict)
{
    *w = (struct series_walk){.rows.is_strict = is_strict, .was_paused = sql_guard_pause()};
    struct sql_cursor *cursor = sql_cursor_open(x->context, r->candidates, x->view, x->parameters);
    sql_target_candidates(sql_cursor_run(cursor), r->table, &w->windows);
    sql_cursor_close(cursor);
}

/* Makes the next batch, which may be empty. In the test of the tags, the time of a row is its number,
 * so that the result tells which rows have passed. */
static bool walk_on(struct series_walk *w, struct sql_execution *x,
                    const struct sql_bucket_remains *r)
{
    const struct series_list *list = &w->windows.list;
    if (w->position == list->count) {
        if (!w->windows.has_more || series_windows_next(&w->windows, &w->failure) != ERR_OK) {
            return false;
        }
        w->position = 0;
    }
    size_t count = 0;
    for (; w->position < list->count && count < TESTED_ROWS_MAX; count++) {
        w->rows.series[count] = list->items[w->position++];
        w->rows.times[count] = (int64_t)count;
    }
    bool passed[TESTED_ROWS_MAX] = {false};
    w->rows.count = count;
    (void)test_rows(x, catalog_table_of_id(sql_view_catalog(x->view), r->table->id), r->of_tags,
                    &w->rows, passed);
    w->rows.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (passed[i]) {
            w->rows.series[w->rows.count++] = w->rows.series[i];
        }
    }
    return sql_continue(x->context);
}

static void end_walk(struct series_walk *w)
{
    series_windows_deinit(&w->windows);
    sql_guard_resume(w->was_paused);
}

static bool holds_at(struct sql_execution *x, const struct sql_bucket_remains *r,
                     const struct sql_query *bounds, int64_t time)
{
    return test_rows(
        x, r->table, bounds,
        &(struct made_rows){.is_strict = r->removes_history, .count = 1, .times = {time}}, NULL);
}

/* Whether the DELETE's tag conditions select a series that has buckets in 'frozen'. 'of_times',
 * unless NULL, must also accept the time of the series' oldest bucket. */
static bool selects_buckets(struct sql_execution *x, const struct sql_bucket_remains *r,
                            const struct scan_request *frozen, const struct sql_query *of_times)
{
    const struct table *t = catalog_table_of_id(sql_view_catalog(x->view), r->table->id);
    struct series_walk w;
    bool found = false;
    begin_walk(&w, x, r, false);
    while (!found && walk_on(&w, x, r)) {
        struct made_rows oldest = {0};
        for (size_t i = 0; i < w.rows.count; i++) {
            struct twin_room room;
            const struct series *twin =
                rollup_twin_find(frozen->table, w.rows.series[i]->id, &room);
            if (twin != NULL && find_oldest(x->view, frozen, twin, &oldest.times[oldest.count])) {
                oldest.count++;
            }
        }
        found = of_times != NULL ? test_rows(x, t, of_times, &oldest, NULL) : oldest.count > 0;
    }
    end_walk(&w);
    /* The answer only decides a warning, which is given in case of doubt. */
    return found || w.failure.code != ERR_OK;
}

static bool has_remains(struct sql_execution *x, const struct sql_bucket_remains *r,
                        const struct table *view)
{
    int64_t end = rollup_frozen_in(x->view, view);
    if (end == INT64_MIN || !holds_at(x, r, r->starts, end - 1)) {
        return false;
    }
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    const struct scan_request frozen = {.table = view->store,
                                        .from = view_buckets_round_up(&buckets, view->time_floor),
                                        .until = end - 1};
    return frozen.from < end && selects_buckets(x, r, &frozen, r->ends);
}

/* --- removing history --- */

/* Returns the first time in [low, high) at which 'bounds' gives 'wanted', or else 'high'. */
static int64_t find_change(struct sql_execution *x, const struct sql_bucket_remains *r,
                           const struct sql_query *bounds, bool wanted, int64_t low, int64_t high)
{
    while (low < high && sql_continue(x->context)) {
        int64_t middle = low + (int64_t)(((uint64_t)high - (uint64_t)low) / 2);
        if (holds_at(x, r, bounds, middle) == wanted) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return high;
}

/* Returns the times before 'end' that the DELETE selects. An open side has no limit. */
static struct time_range find_times(struct sql_execution *x, const struct sql_bucket_remains *r,
                                    int64_t end)
{
    if (!r->has_bounds) {
        return (struct time_range){INT64_MIN, INT64_MAX};
    }
    int64_t oldest = sql_first_stored_time(r->table, -SQL_TIME_EXACT);
    int64_t first = find_change(x, r, r->starts, true, oldest, end);
    return (struct time_range){first == oldest ? INT64_MIN : first,
                               find_change(x, r, r->ends, false, first, end) - 1};
}

/* Adds a step for each level, which removes its whole buckets within 'times'. Without 'keys' it
 * concerns all series. */
static void remove_history(struct sql_execution *x, const struct table *t, struct time_range times,
                           struct bytes keys)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(x->context->catalog, t, levels);
    for (size_t i = 0; i < count; i++) {
        const struct time_range starts = history_starts_within(levels[i], times);
        struct buf body = {0};
        sql_put_bucket_change(&body, levels[i],
                              (struct rollup_change){.action = ROLLUP_DELETE,
                                                     .first = starts.first,
                                                     .last = starts.last});
        buf_put_bytes(&body, keys);
        (void)sql_transaction_change_buckets(x->transaction, x->context, levels[i], &body);
    }
}

/* Appends the keys of the series that the conditions on tags select. */
static void find_keys(struct sql_execution *x, const struct sql_bucket_remains *r, struct buf *keys)
{
    struct series_walk w;
    begin_walk(&w, x, r, true);
    while (walk_on(&w, x, r)) {
        for (size_t i = 0; i < w.rows.count; i++) {
            rollup_change_put_key(keys, w.rows.series[i]->key);
        }
    }
    end_walk(&w);
    if (w.failure.code != ERR_OK) {
        sql_fail_with(x->context, &w.failure);
    }
}

/* Returns whether nothing remains of the history that the DELETE selects. */
static bool delete_history(struct sql_execution *x, const struct sql_bucket_remains *r)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(sql_view_catalog(x->view), r->table, levels);
    int64_t end = INT64_MIN;
    for (size_t i = 0; i < count; i++) {
        int64_t frozen = rollup_frozen_in(x->view, levels[i]);
        end = frozen > end ? frozen : end;
    }
    if (end == INT64_MIN || !holds_at(x, r, r->starts, end - 1)) {
        return true;
    }
    struct time_range times = find_times(x, r, end);
    struct buf keys = {0};
    if (r->selects_series) {
        find_keys(x, r, &keys);
    }
    if (r->selects_series ? keys.size > 0 : holds_at(x, r, r->of_tags, 0)) {
        remove_history(x, r->table, times, buf_bytes(&keys));
    }
    buf_deinit(&keys);
    return !history_is_cut(x->view->version, r->table, times);
}

/* --- buckets that are frozen only in part --- */

/* A bucket of which only the first part is frozen. For example, expiry freezes a monthly bucket day
 * by day. A stacked view also has such a bucket if the frozen range of an underlying view ends
 * inside one of its buckets. */
struct cut_bucket {
    const struct table *view;
    const struct table *holder; /* the view that has the frozen part */
    struct scan_request frozen; /* scan of the frozen part in the holder's storage table */
    int64_t last;               /* last time of the bucket */
};

/* Finds the view's partly frozen bucket, and returns false if there is none. 'purged' is the table
 * whose old buckets the statement freezes, or NULL. */
static bool find_cut(struct sql_execution *x, const struct tsdb_view *v, const struct table *view,
                     const struct table *purged, struct cut_bucket *out)
{
    const struct catalog *catalog = v->version->catalog;
    int64_t end = INT64_MIN;
    *out = (struct cut_bucket){.view = view};
    for (const struct table *level = catalog_table_of_id(catalog, view->id);
         level != NULL && table_is_rollup(level);
         level = catalog_table_of_id(catalog, level->declared.rollup.parent_id)) {
        int64_t frozen = rollup_frozen_in(v, level);
        int64_t kept = purged != NULL ? sql_keepable_end(x, purged, level) : INT64_MIN;
        if (frozen > end || kept > end) {
            end = frozen > kept ? frozen : kept;
            out->holder = level;
        }
    }
    if (out->holder == NULL || table_is_history(view) ||
        !sql_may_see(x->context->settings, view->database, view->name)) {
        return false;
    }
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    int64_t start = view_buckets_round_down(&buckets, end);
    out->frozen =
        (struct scan_request){.table = out->holder->store, .from = start, .until = end - 1};
    out->last = view_buckets_round_up(&buckets, end) - 1;
    return start < end && start >= view->time_floor && !sql_failed(x->context);
}

static void warn_of_cut(struct sql_execution *x, const struct cut_bucket *b, bool is_certain)
{
    sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                       "the bucket %s of \"%.63s\" %s incomplete: it keeps its frozen part before "
                       "%s, and loses the deleted rows after that. To remove that part, use DELETE "
                       "on \"%.63s\", or RECOMPUTE FROZEN if the bucket still has rows",
                       sql_view_time_text(x->arena, b->view, b->frozen.from), b->view->name,
                       is_certain ? "is now" : "may now be",
                       sql_view_time_text(x->arena, b->view, b->frozen.until + 1), b->holder->name);
}

/* Warns of each partly frozen bucket that the DELETE leaves incomplete. That happens if the deleted
 * range crosses the end of the frozen part, or covers the whole rest of the bucket. After any other
 * DELETE, the bucket reflects exactly the rows that were never deleted. */
static void report_cuts(struct sql_execution *x, const struct sql_bucket_remains *r, bool is_purge)
{
    const struct table *view = NULL;
    for (size_t place = 0;
         !sql_failed(x->context) &&
         (view = sql_next_view_of(sql_view_catalog(x->view), r->table, &place)) != NULL;) {
        struct cut_bucket b;
        if (!find_cut(x, x->view, view, is_purge ? r->table : NULL, &b)) {
            continue;
        }
        int64_t live = b.frozen.until + 1;
        if (holds_at(x, r, r->starts, live) && holds_at(x, r, r->ends, live) &&
            (holds_at(x, r, r->starts, live - 1) || holds_at(x, r, r->ends, b.last)) &&
            selects_buckets(x, r, &b.frozen, NULL)) {
            warn_of_cut(x, &b, !r->has_others);
        }
    }
}

static bool has_frozen_part(const struct tsdb_view *v, const struct cut_bucket *b)
{
    bool found = false;
    bool was_paused = sql_guard_pause();
    struct twin_walk walk = {
        .store = b->frozen.table, .index = v->index, .times = {b->frozen.from, b->frozen.until}};
    for (const struct series *twin; !found && (twin = twin_walk_next(&walk)) != NULL;) {
        found = find_oldest(v, &b->frozen, twin, &(int64_t){0});
    }
    twin_walk_deinit(&walk);
    sql_guard_resume(was_paused);
    return found;
}

void sql_report_truncated_buckets(struct sql_execution *x, const struct table *t)
{
    const struct catalog *catalog = x->context->catalog;
    struct tsdb_view *v = NULL;
    struct err e;
    if (sql_failed(x->context) || sql_next_view_of(catalog, t, &(size_t){0}) == NULL) {
        return;
    }
    remove_history(x, t, (struct time_range){INT64_MIN, INT64_MAX}, (struct bytes){0});
    if (x->backend->pin(x->backend->self, false, &v, &e) != ERR_OK) {
        (void)sql_fail_with(x->context, &e);
        return;
    }
    /* No longjmp out of the guard while the read view is pinned. */
    bool was_paused = sql_guard_pause();
    const struct table *view = NULL;
    for (size_t place = 0; (view = sql_next_view_of(catalog, t, &place)) != NULL;) {
        struct cut_bucket b;
        if (find_cut(x, v, view, NULL, &b) && has_frozen_part(v, &b)) {
            warn_of_cut(x, &b, true);
        }
    }
    sql_guard_resume(was_paused);
    x->backend->unpin(x->backend->self, v);
}

void sql_report_bucket_remains(struct sql_execution *x, const struct sql_bucket_remains *r,
                               bool is_purge)
{
    /* With conditions on value columns, it is unknown whether expired rows would have matched. So
     * warn only if some row was deleted. */
    if (r->has_others && x->row_count == 0) {
        return;
    }
    bool is_history_settled =
        is_purge || (r->removes_history && !sql_failed(x->context) && delete_history(x, r));
    if (x->row_count > 0) {
        report_cuts(x, r, is_purge);
    }
    const struct table *view = NULL;
    for (size_t place = 0;
         !sql_failed(x->context) &&
         (view = sql_next_view_of(sql_view_catalog(x->view), r->table, &place)) != NULL;) {
        bool is_meant = table_is_history(view)
                            ? is_history_settled
                            : is_purge && view->declared.rollup.start_offset.is_set;
        if (!is_meant && has_remains(x, r, view)) {
            write_losses_add(&x->transaction->losses,
                             &(struct write_losses){.of[WRITE_LOSS_FROZEN_DELETES] = {
                                                        .count = 1, .table_id = view->id}});
            return;
        }
    }
}
