/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the data that RECOMPUTE FROZEN would lose. Each series is read twice: as the view has it,
 * and as a refresh would compute it from the source. Both give a number of rows for each bucket
 * that the view shows. A bucket vanishes if the source has no rows for it, and shrinks if the
 * source has fewer. The transaction's own writes count. */
#include "sql/rollups/rollup_discards.h"

#include <inttypes.h>

#include "sql/access/sql_rights.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/states/view_engine.h"
#include "tsdb/catalog/series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

/* The stored buckets of one series, by ascending start. */
struct bucket_stream {
    struct rollup_compute *compute;
    const struct series *series;
    int64_t reached; /* buckets have been computed up to this time, inclusive */
    size_t count;    /* buckets in the current computed batch */
    size_t taken;
};

struct discard_search {
    struct sql_execution *x;
    const struct view_buckets *buckets;
    struct time_range times;
    struct bucket_stream frozen;
    struct bucket_stream fresh;
    struct err error; /* set if a read failed */
    uint64_t vanished_count;
    uint64_t shrunk_count;
    struct time_range lost; /* the time range that covers all vanished and shrunk buckets */
};

/* --- comparing --- */

static void begin_stream(struct bucket_stream *s, const struct series *series, int64_t first)
{
    *s = (struct bucket_stream){.compute = s->compute, .series = series, .reached = first - 1};
}

/* Sets *start to the start of the next stored bucket. Returns false at the end or after an
 * error. */
static bool peek(struct discard_search *k, struct bucket_stream *s, int64_t *start)
{
    while (s->taken == s->count) {
        if (s->reached >= k->times.last || k->error.code != ERR_OK ||
            !sql_continue(k->x->context) ||
            rollup_compute_run(s->compute, s->series, s->reached + 1, k->times.last, &s->reached,
                               &k->error) != ERR_OK) {
            return false;
        }
        s->count = rollup_compute_count(s->compute);
        s->taken = 0;
    }
    *start = rollup_compute_start(s->compute, s->taken);
    return true;
}

/* Passes over the stored buckets up to the end of 'bucket', and counts the rows within it. */
static uint64_t take_rows(struct discard_search *k, struct bucket_stream *s,
                          struct time_range bucket)
{
    uint64_t count = 0;
    for (int64_t start = 0; peek(k, s, &start) && start <= bucket.last; s->taken++) {
        if (start >= bucket.first) {
            count += rollup_compute_words(s->compute, s->taken)[0];
        }
    }
    return count;
}

static void compare_series(struct discard_search *k, const struct series *series)
{
    begin_stream(&k->frozen, series, k->times.first);
    begin_stream(&k->fresh, series, k->times.first);
    for (int64_t start = 0; peek(k, &k->frozen, &start);) {
        const struct time_range bucket = {view_buckets_round_down(k->buckets, start),
                                          view_buckets_round_up(k->buckets, start + 1) - 1};
        uint64_t before = take_rows(k, &k->frozen, bucket);
        uint64_t after = take_rows(k, &k->fresh, bucket);
        if (after >= before) {
            continue;
        }
        k->vanished_count += after == 0 ? 1 : 0;
        k->shrunk_count += after > 0 ? 1 : 0;
        if (bucket.first < k->lost.first) {
            k->lost.first = bucket.first;
        }
        if (bucket.last > k->lost.last) {
            k->lost.last = bucket.last;
        }
    }
}

static void compare(struct discard_search *k, const struct tsdb_view *v, const struct table *view)
{
    const struct rollup_definition *d = &view->declared.rollup;
    const struct table *source = catalog_table_of_id(v->version->catalog, d->source_id);
    struct io *io = k->x->context->settings->io;
    struct rollup_engine *engines[] = {sql_view_engine_open(io), sql_view_engine_open(io)};
    k->frozen.compute = rollup_compute_open(v, view, view->id, engines[0]);
    k->fresh.compute = rollup_compute_open(v, view, d->parent_id, engines[1]);
    struct series_cursor *all = series_cursor_open(v, source, series_all());
    struct err e;
    for (const struct series *s; (s = series_cursor_next(all)) != NULL;) {
        compare_series(k, s);
    }
    if (series_cursor_close(all, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(k->x->context, &e);
    }
    rollup_compute_close(k->frozen.compute);
    rollup_compute_close(k->fresh.compute);
    sql_view_engine_close(engines[0]);
    sql_view_engine_close(engines[1]);
}

/* --- reporting --- */

/* Whether a change of view 'view_id' at 'time' reaches the view 's' that is built on it. A frozen
 * bucket in 's' or in a view between them stops the change. */
static bool follows(const struct rollups *all, const struct rollup_state *s, uint64_t view_id,
                    int64_t time)
{
    while (s != NULL && s->parent_id != view_id && s->frozen <= time) {
        s = rollups_find(all, s->parent_id);
    }
    return s != NULL && s->frozen <= time;
}

static void warn_of_followers(const struct discard_search *k, const struct tsdb_view *v)
{
    const struct rollups *all = v->version->rollups;
    const struct table *view = k->buckets->view;
    for (size_t i = 0; i < rollups_count(all); i++) {
        const struct table *above = catalog_table_of_id(k->x->context->catalog, all->items[i]->id);
        if (above != NULL && follows(all, all->items[i], view->id, k->lost.last) &&
            sql_may_see(k->x->context->settings, above->database, above->name)) {
            sql_session_notice(k->x->session, "WARNING", SQLSTATE_WARNING,
                               "\"%.63s\" is stacked on \"%.63s\", and loses that history too, "
                               "except in its own frozen buckets",
                               above->name, view->name);
        }
    }
}

#define WAY_BACK "To get them back, use ROLLBACK before the commit, or a backup after it"

static void report(const struct discard_search *k, const struct tsdb_view *v)
{
    struct sql_execution *x = k->x;
    const struct table *view = k->buckets->view;
    if (k->error.code != ERR_OK) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "RECOMPUTE FROZEN may discard frozen buckets of \"%.63s\", which cannot "
                           "be compared with their source: %.140s. " WAY_BACK,
                           view->name, k->error.text);
    } else if (k->lost.first <= k->lost.last) {
        sql_session_notice(
            x->session, "WARNING", SQLSTATE_WARNING,
            "RECOMPUTE FROZEN discards frozen buckets of \"%.63s\" between %s and %s. Over all "
            "series, the source has no rows for %" PRIu64 " of them, and fewer rows than before "
            "for %" PRIu64 ". " WAY_BACK,
            view->name, sql_view_time_text(x->arena, view, k->lost.first),
            sql_view_time_text(x->arena, view, k->lost.last + 1), k->vanished_count,
            k->shrunk_count);
        warn_of_followers(k, v);
    }
}

void rollup_warn_of_discards(struct sql_execution *x, const struct view_buckets *buckets,
                             int64_t first, int64_t last)
{
    struct tsdb_view *v =
        sql_failed(x->context) ? NULL : sql_transaction_view(x->transaction, x->context, false);
    if (v == NULL) {
        return;
    }
    bool was_paused = sql_guard_pause(); /* a longjmp() out of the guard would leak the read view */
    const struct table *view = catalog_table_of_id(v->version->catalog, buckets->view->id);
    int64_t end = view != NULL ? rollup_frozen_in(v, view) : INT64_MIN;
    if (end > INT64_MIN) {
        int64_t shown = view_buckets_round_up(buckets, view->time_floor);
        int64_t from = first > shown ? first : shown;
        struct discard_search k = {
            .x = x,
            .buckets = buckets,
            .times = {from > INT64_MIN ? from : INT64_MIN + 1, last < end ? last : end - 1},
            .lost = {INT64_MAX, INT64_MIN}};
        compare(&k, v, view);
        if (!sql_failed(x->context)) {
            report(&k, v);
        }
    }
    sql_guard_resume(was_paused);
    sql_transaction_release(x->transaction, v);
}
