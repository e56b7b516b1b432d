/* SPDX-License-Identifier: Apache-2.0 */
/* Tests conditions on made-up rows. The lower bounds of the time must hold at the end of the frozen
 * buckets. The conditions on tags must hold for a series, and the upper bounds at its oldest frozen
 * bucket. */
#include "sql/dml/buckets/frozen_selection.h"

#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/executor/scan/target_windows.h"
#include "sql/transaction/transaction_state.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/series.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/query/series_span.h"
#include "tsdb/query/series_windows.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_twins.h"

enum { TESTED_ROWS_MAX = 256 }; /* rows tested in one batch */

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

struct sql_frozen_selection *sql_frozen_selection_bind(const struct sql_changed_table *t,
                                                       const struct sql_condition_parts *parts)
{
    struct sql_frozen_selection *r = sql_new(t->binding->arena, 1, sizeof *r);
    *r = (struct sql_frozen_selection){.table = t->table, .has_others = parts->has_others};
    r->shape = (struct delete_shape){.has_tags = parts->selects_series,
                                     .has_start = parts->starts.count > 0,
                                     .has_end = parts->ends.count > 0,
                                     .is_inexact = parts->has_others || parts->has_odd_times};
    struct sql_condition_parts implied = *parts;
    sql_add_implied_conditions(t, &implied);
    r->starts = bind_test(t, implied.starts);
    r->of_tags = bind_test(t, implied.of_tags);
    r->upper_bounds = bind_test(t, implied.upper_bounds);
    r->ends = parts->has_odd_times ? bind_test(t, parts->ends) : r->upper_bounds;
    r->candidates = bind_test_on(t, t->from, implied.of_tags);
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

/* Sets *span if the series has a row in the request's times. False: they cannot be read. The guard
 * must be paused. */
static bool read_oldest(const struct tsdb_view *v, const struct scan_request *request,
                        const struct series *s, struct series_span *span)
{
    struct series_reader *reader = series_reader_new(v, request);
    struct rows rows;
    struct err e;
    rows_init(&rows, request->table, NULL, 0);
    series_reader_begin(reader, s);
    bool can_read = true;
    for (bool done = false; can_read && !done && rows.count == 0;) {
        can_read = series_reader_next(reader, &rows, 1, &done, &e) == ERR_OK;
    }
    if (can_read && rows.count > 0) {
        *span = (struct series_span){.row_count = 1, .first = rows.times[0]};
    }
    rows_deinit(&rows);
    series_reader_close(reader);
    return can_read;
}

bool sql_find_oldest_bucket(const struct tsdb_view *v, const struct scan_request *request,
                            const struct series *twin, int64_t *out)
{
    struct series_span span = {0};
    bool was_paused = sql_guard_pause();
    if (series_span_cold_until(v, request->table, &(int64_t){0}) ||
        !read_oldest(v, request, twin, &span)) {
        (void)series_span_add(&span, v, request, &twin, 1);
    }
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
                       const struct sql_frozen_selection *r, bool is_strict)
{
    *w = (struct series_walk){.rows.is_strict = is_strict, .was_paused = sql_guard_pause()};
    struct sql_cursor *cursor = sql_cursor_open(x->context, r->candidates, x->view, x->parameters);
    sql_target_candidates(sql_cursor_run(cursor), r->table, &w->windows);
    sql_cursor_close(cursor);
}

/* Makes the next batch, which may be empty. In the test of the tags, the time of a row is its number,
 * so that the result tells which rows have passed. */
static bool walk_on(struct series_walk *w, struct sql_execution *x,
                    const struct sql_frozen_selection *r)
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

bool sql_frozen_holds_at(struct sql_execution *x, const struct sql_frozen_selection *r,
                         const struct sql_query *bounds, int64_t time)
{
    return test_rows(
        x, r->table, bounds,
        &(struct made_rows){.is_strict = r->removes_history, .count = 1, .times = {time}}, NULL);
}

bool sql_frozen_selects_buckets(struct sql_execution *x, const struct sql_frozen_selection *r,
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
            if (twin != NULL &&
                sql_find_oldest_bucket(x->view, frozen, twin, &oldest.times[oldest.count])) {
                oldest.count++;
            }
        }
        found = of_times != NULL ? test_rows(x, t, of_times, &oldest, NULL) : oldest.count > 0;
    }
    end_walk(&w);
    /* The answer only decides a warning, which is given in case of doubt. */
    return found || w.failure.code != ERR_OK;
}

bool sql_frozen_takes_oldest(struct sql_execution *x, const struct sql_frozen_selection *r)
{
    return sql_frozen_holds_at(x, r, r->ends, sql_first_stored_time(r->table, -SQL_TIME_EXACT));
}

bool sql_frozen_reaches(struct sql_execution *x, const struct sql_frozen_selection *r,
                        const struct table *view)
{
    int64_t end = rollup_frozen_in(x->view, view);
    if (end == INT64_MIN || !sql_frozen_holds_at(x, r, r->starts, end - 1)) {
        return false;
    }
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    const struct scan_request frozen = {.table = view->store,
                                        .from = view_buckets_round_up(&buckets, view->time_floor),
                                        .until = end - 1};
    return frozen.from < end && sql_frozen_selects_buckets(x, r, &frozen, r->upper_bounds);
}

/* --- an exact selection --- */

/* Returns the first time in [low, high) at which 'bounds' gives 'wanted', or else 'high'. */
static int64_t find_change(struct sql_execution *x, const struct sql_frozen_selection *r,
                           const struct sql_query *bounds, bool wanted, int64_t low, int64_t high)
{
    while (low < high && sql_continue(x->context)) {
        int64_t middle = low + (int64_t)(((uint64_t)high - (uint64_t)low) / 2);
        if (sql_frozen_holds_at(x, r, bounds, middle) == wanted) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return high;
}

struct time_range sql_frozen_times(struct sql_execution *x, const struct sql_frozen_selection *r,
                                   int64_t end)
{
    if (!r->shape.has_start && !r->shape.has_end) {
        return (struct time_range){INT64_MIN, INT64_MAX};
    }
    return sql_frozen_bounds(x, r, end);
}

struct time_range sql_frozen_bounds(struct sql_execution *x, const struct sql_frozen_selection *r,
                                    int64_t end)
{
    int64_t oldest = sql_first_stored_time(r->table, -SQL_TIME_EXACT);
    int64_t first = find_change(x, r, r->starts, true, oldest, end);
    return (struct time_range){first == oldest ? INT64_MIN : first,
                               find_change(x, r, r->upper_bounds, false, first, end) - 1};
}

size_t sql_frozen_list_hashes(struct sql_execution *x, const struct sql_frozen_selection *r,
                              uint64_t out[SQL_LISTED_SERIES_MAX])
{
    struct series_walk w;
    size_t count = 0;
    bool fits = r->shape.has_tags;
    begin_walk(&w, x, r, false);
    while (fits && walk_on(&w, x, r)) {
        fits = count + w.rows.count <= SQL_LISTED_SERIES_MAX;
        for (size_t i = 0; fits && i < w.rows.count; i++) {
            out[count++] = w.rows.series[i]->hash;
        }
    }
    end_walk(&w);
    if (!fits || w.failure.code != ERR_OK) {
        out[0] = 0;
        return 1;
    }
    return count;
}

void sql_frozen_visit_series(struct sql_execution *x, const struct sql_frozen_selection *r,
                             sql_frozen_visitor *visit, void *context)
{
    struct series_walk w;
    begin_walk(&w, x, r, r->removes_history);
    while (walk_on(&w, x, r)) {
        visit(context, w.rows.series, w.rows.count);
    }
    end_walk(&w);
    if (w.failure.code != ERR_OK) {
        sql_fail_with(x->context, &w.failure);
    }
}

/* --- series that only buckets show --- */

bool sql_has_frozen_buckets(struct sql_execution *x, const struct table *t)
{
    const struct table *view = NULL;
    for (size_t place = 0;
         (view = sql_next_view_of(sql_view_catalog(x->view), t, &place)) != NULL;) {
        if (rollup_frozen_in(x->view, view) > INT64_MIN) {
            return true;
        }
    }
    return false;
}

/* A twin outlives its deleted buckets, so they must be read. Unreadable ones count. */
static bool has_frozen_bucket(const struct tsdb_view *v, const struct table *t,
                              const struct series *s)
{
    const struct table *view = NULL;
    struct twin_room room;
    for (size_t place = 0; (view = sql_next_view_of(sql_view_catalog(v), t, &place)) != NULL;) {
        const struct series *twin = rollup_twin_find(view->store, s->id, &room);
        int64_t end = rollup_frozen_in(v, view);
        if (twin == NULL || end <= view->time_floor) {
            continue;
        }
        const struct scan_request frozen = {
            .table = view->store, .from = view->time_floor, .until = end - 1};
        struct series_span span = {0};
        if (!read_oldest(v, &frozen, twin, &span) || span.row_count > 0) {
            return true;
        }
    }
    return false;
}

static bool may_lack_rows(const struct tsdb_view *v, struct table *t, const struct series *s)
{
    const struct scan_request all = {.table = t, .from = t->time_floor, .until = INT64_MAX};
    struct series_span span = {0};
    return !read_oldest(v, &all, s, &span) || span.row_count == 0;
}

struct sql_batch sql_frozen_rowless_series(struct sql_execution *x, struct sql_arena *a,
                                           const struct table *t,
                                           const struct series *const *series, size_t count)
{
    if (!SQL_CHECK(x->context, count <= TESTED_ROWS_MAX)) {
        return (struct sql_batch){0};
    }
    struct table *now = catalog_table_of_id(sql_view_catalog(x->view), t->id);
    struct made_rows rows = {0};
    for (size_t i = 0; i < count; i++) {
        if (may_lack_rows(x->view, now, series[i]) && has_frozen_bucket(x->view, t, series[i])) {
            rows.series[rows.count++] = series[i];
        }
    }
    return rows.count > 0 ? make_batch(a, x->view, now, &rows) : (struct sql_batch){0};
}

static bool has_null_tag(struct sql_context *c, const struct table *t, struct bytes tags,
                         size_t place)
{
    struct sql_arena a = {.context = c};
    struct sql_datum *values = sql_new(&a, t->tag_count, sizeof *values);
    sql_read_tags(&a, t, tags, values);
    bool is_null = place >= t->tag_count || values[place].null;
    sql_arena_deinit(&a);
    return is_null;
}

static enum sql_rowless_nulls find_nulls(struct sql_context *c, const struct tsdb_view *v,
                                         struct table *t, size_t place)
{
    enum sql_rowless_nulls found = SQL_NO_ROWLESS_NULLS;
    bool was_paused = sql_guard_pause();
    struct series_cursor *cursor = series_cursor_open(v, t, series_all());
    for (const struct series *s; found != SQL_NULLS_IN_BUCKETS && sql_continue(c) &&
                                 (s = series_cursor_next(cursor)) != NULL;) {
        if (has_null_tag(c, t, series_tags(s, v->index), place) && may_lack_rows(v, t, s)) {
            found = has_frozen_bucket(v, t, s) ? SQL_NULLS_IN_BUCKETS : SQL_NULLS_IN_EMPTY_SERIES;
        }
    }
    struct err e;
    if (series_cursor_close(cursor, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    sql_guard_resume(was_paused);
    return found;
}

/* A series that exists keeps its tags, whatever a loaded record says. */
static bool change_loads_null(struct sql_context *c, const struct tsdb_view *v,
                              const struct table *view, struct bytes change, size_t place)
{
    const struct table *t =
        catalog_table_of_id(sql_view_catalog(v), view->declared.rollup.source_id);
    struct rollup_record record = {0};
    struct cursor in = cursor_of(change);
    bool found = false;
    for (struct bytes encoded;
         !found && sql_continue(c) && rollup_change_next_record(&in, &encoded);) {
        const struct series *s = NULL;
        struct err e;
        if (rollup_record_read(&record, view, t, encoded, &e) == ERR_OK &&
            record.start < record.frozen &&
            (view_find_series(v, t, buf_bytes(&record.key), &s, &e) == ERR_OK ||
             sql_fail_with(c, &e))) {
            found = has_null_tag(
                c, t, s != NULL ? series_tags(s, v->index) : buf_bytes(&record.tags), place);
        }
    }
    rollup_record_deinit(&record);
    return found;
}

/* No read sees the buckets that the transaction has loaded, so this searches its steps. */
static bool loads_null(struct sql_execution *x, const struct tsdb_view *v, const struct table *t,
                       size_t place)
{
    bool found = false;
    bool was_paused = sql_guard_pause();
    const struct table *view = NULL;
    for (size_t at = 0; (view = sql_next_view_of(sql_view_catalog(v), t, &at)) != NULL;) {
        struct cursor steps = cursor_of(buf_bytes(&x->transaction->definitions.steps));
        for (struct bytes change; !found && sql_next_bucket_step(&steps, view, &change);) {
            found = change_loads_null(x->context, v, view, change, place);
        }
    }
    sql_guard_resume(was_paused);
    return found;
}

enum sql_rowless_nulls sql_find_rowless_nulls(struct sql_execution *x, const struct table *t,
                                              const char *tag)
{
    struct tsdb_view *view = sql_transaction_own_view(x->transaction, x->context);
    if (view == NULL) {
        return SQL_NO_ROWLESS_NULLS;
    }
    enum sql_rowless_nulls found = SQL_NO_ROWLESS_NULLS;
    struct table *now = catalog_table_of_id(sql_view_catalog(view), t->id);
    if (SQL_CHECK(x->context, now != NULL)) {
        size_t place = table_find_tag(now, bytes_str(tag), 0);
        found = loads_null(x, view, now, place) ? SQL_NULLS_IN_BUCKETS
                                                : find_nulls(x->context, view, now, place);
    }
    sql_transaction_release(x->transaction, view);
    return found;
}
