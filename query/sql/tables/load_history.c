/* SPDX-License-Identifier: Apache-2.0 */
/* ALTER TABLE ... LOAD HISTORY FROM view (alter_history.h). */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_copy.h"
#include "sql/tables/alter_history.h"
#include "sql/transaction/relations/view_successors.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/history.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"

struct load {
    struct sql_execution *x;
    struct tsdb_view *v;
    const struct table *table; /* this and the view are of the catalog of 'v' */
    const struct table *view;
};

static struct time_range unexpired_times(const struct table *level, int64_t end)
{
    const struct rollup_definition *d = &level->declared.rollup;
    return (struct time_range){
        rollup_round_up(&(struct bucket_scale){d->width, d->origin}, level->time_floor), end - 1};
}

/* The caller owns the result. */
static struct table *widen_view(const struct load *l, const struct table *level)
{
    struct table *widened = table_copy(l->view);
    widened->declared.rollup.width = level->declared.rollup.width;
    widened->declared.rollup.origin = level->declared.rollup.origin;
    return widened;
}

/* What the view lacks because it is younger than the history is no gap of that history. */
static void carry_gaps(const struct load *l, struct bucket_writer *w, struct time_range times)
{
    struct history_gaps all = history_gaps_of(l->v, l->view, times);
    for (const struct rollup_gap *gap; (gap = history_gaps_next(&all)) != NULL;) {
        if (gap->cause != GAP_LATER_VIEW) {
            bucket_writer_put_gap(w, l->table, gap, false);
        }
    }
}

/* Freezes the level up to 'end', which is the start of a bucket. */
static void load_level(const struct load *l, const struct table *level, int64_t end)
{
    struct sql_context *c = l->x->context;
    const struct rollup_definition *d = &level->declared.rollup;
    const struct time_range times = unexpired_times(level, end);
    struct table *widened = widen_view(l, level);
    struct bucket_walk source;
    struct bucket_copy k = {.source = &source,
                            .converter =
                                bucket_converter_open(&l->view->declared.rollup, d, l->table, NULL),
                            .merge = {.rule = BUCKET_MERGE_BY_MEASURE},
                            .writer = {.x = l->x,
                                       .view = level,
                                       .commit = view_successors_commit_apart,
                                       .owner = l->table},
                            .raises_boundary = true};
    bucket_walk_init(&source, c, l->v, widened, l->view->id);
    bucket_walk_init(&k.own, c, l->v, level, level->id);
    carry_gaps(l, &k.writer, times);
    struct series_cursor *all = series_cursor_open(l->v, l->table, series_all());
    for (const struct series *s; sql_continue(c) && (s = series_cursor_next(all)) != NULL;) {
        bucket_walk_begin(&source, s, times);
        bucket_walk_begin(&k.own, s, times);
        rollup_record_put_own_tags(bucket_writer_begin_series(&k.writer, end),
                                   series_tags(s, l->v->index), l->table);
        bucket_copy_series(&k);
        if (source.failure.code != ERR_OK) {
            sql_fail_with(c, &source.failure);
        }
    }
    struct err e;
    if (series_cursor_close(all, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    bucket_copy_end(&k);
    bucket_converter_close(k.converter);
    bucket_walk_deinit(&source);
    table_unref(widened);
}

static void report(const struct load *l, const struct table *level, int64_t end)
{
    enum { LISTED_SIZE_MAX = 200 };
    static const char *const names[] = {"count", "count, avg and sum", "min", "max", "first",
                                        "last",  "counter resets"};
    const struct rollup_definition *d = &level->declared.rollup;
    struct bucket_converter *c =
        bucket_converter_open(&l->view->declared.rollup, d, l->table, NULL);
    struct buf lacking = {0};
    for (size_t i = 0; i < d->measure_count && lacking.size < LISTED_SIZE_MAX; i++) {
        size_t place = table_place_of_id(l->table, d->measures[i].column_id);
        if (place > 0 && !bucket_converter_has(c, i)) {
            buf_printf(&lacking, "%s%s of \"%.63s\"", lacking.size > 0 ? "; " : "",
                       names[d->measures[i].function], l->table->columns[place].name);
        }
    }
    bucket_converter_close(c);
    sql_notify(
        l->x,
        "\"%.63s\" now has the buckets of \"%.63s\" before %s. The view stays until you drop it",
        level->name, l->view->name, sql_view_time_text(l->x->arena, l->table, end));
    if (lacking.size > 0) {
        const char *more = lacking.size >= LISTED_SIZE_MAX ? "; ..." : "";
        sql_session_notice(l->x->session, "WARNING", SQLSTATE_WARNING,
                           "the loaded buckets lack what the view does not store: %s%s",
                           sql_keep_buf(l->x->arena, &lacking), more);
    }
}

/* A stacked view also shows the frozen buckets of the views beneath it. */
static int64_t frozen_end(const struct load *l)
{
    const struct rollups *all = l->v->version->rollups;
    int64_t end = INT64_MIN;
    for (const struct rollup_state *s = rollups_find(all, l->view->id); s != NULL;
         s = rollups_find(all, s->parent_id)) {
        end = s->frozen > end ? s->frozen : end;
    }
    return end;
}

static void refuse_overlap(const struct load *l, const struct table *level, int64_t end)
{
    struct sql_context *c = l->x->context;
    struct table *widened = widen_view(l, level);
    int64_t time =
        bucket_overlap_find(&(struct bucket_overlap){.context = c,
                                                     .snapshot = l->v,
                                                     .table = l->table,
                                                     .level = level,
                                                     .view = widened,
                                                     .frozen = frozen_end(l),
                                                     .times = unexpired_times(level, end)});
    table_unref(widened);
    if (time != BUCKET_WALK_END && !sql_failed(c)) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "rows could count twice, because \"%.63s\" and \"%.63s\" group the bucket %s by "
                 "different tags",
                 l->view->name, level->name, sql_view_time_text(l->x->arena, l->table, time));
        sql_hint(c, "Nothing was loaded. Keep the view, or DELETE from it the times that history "
                    "has already.");
    }
}

/* The finest level that fits takes all buckets. The coarser ones are computed from it, except
 * where they are frozen already. */
static void load_levels(const struct load *l)
{
    struct sql_context *c = l->x->context;
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(l->v->version->catalog, l->table, levels);
    size_t first = 0;
    while (first < count &&
           !rollup_divides(&l->view->declared.rollup, levels[first]->declared.rollup.width,
                           levels[first]->declared.rollup.origin)) {
        first++;
    }
    if (first == count) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "\"%.63s\" has no level of history that consists of whole buckets of \"%.63s\"",
                 l->table->name, l->view->name);
        sql_hint(c, "Add a level with the width of the view, with ALTER TABLE ... KEEP. Levels "
                    "have no offset or time zone, so keep a view whose buckets are shifted.");
        return;
    }
    if (frozen_end(l) == INT64_MIN) {
        sql_notify(l->x, "\"%.63s\" has no frozen buckets, so history lacks nothing",
                   l->view->name);
        return;
    }
    int64_t end = rollup_round_up(&rollups_find(l->v->version->rollups, levels[first]->id)->scale,
                                  frozen_end(l));
    if (end > rollup_watermark_at(levels[first], sql_now_ms(c))) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "the frozen buckets reach into a bucket of \"%.63s\" that has not ended",
                 levels[first]->name);
        sql_hint(c, "Add a level with the width of the view, with ALTER TABLE ... KEEP.");
    }
    int64_t ends[ROLLUP_LEVELS_MAX] = {0};
    for (size_t i = first; i < count && sql_continue(c); i++) {
        ends[i] = i == first ? end : rollup_frozen_in(l->v, levels[i]);
        if (ends[i] > INT64_MIN) {
            refuse_overlap(l, levels[i], ends[i]);
        }
    }
    for (size_t i = first; i < count && sql_continue(c); i++) {
        if (ends[i] > INT64_MIN) {
            load_level(l, levels[i], ends[i]);
        }
    }
    if (!sql_failed(c)) {
        report(l, levels[first], end);
    }
}

void alter_history_load(struct sql_execution *x, const struct table *t, struct sql_table_name view)
{
    struct sql_context *c = x->context;
    const struct table *named =
        sql_named_find(x, view, SQL_RELATION_MATERIALIZED_VIEW, false).table;
    if (named == NULL) {
        return;
    }
    if (x->transaction->state == SQL_BLOCK || sql_transaction_size(x->transaction) > 0) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "LOAD HISTORY cannot run inside a transaction block");
    } else if (named->declared.rollup.source_id != t->id || table_is_history(named)) {
        sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE, "\"%.63s\" is no materialized view of \"%.63s\"",
                 named->name, t->name);
    } else if (rollup_has_states(&named->declared.rollup)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "SQL computes the buckets of \"%.63s\", so history cannot take them", named->name);
        sql_hint(c, "Create a view with only its plain aggregates, fill that with REFRESH "
                    "MATERIALIZED VIEW ... LOAD FROZEN FROM, and load the history from there.");
    }
    sql_absorb_late_rows(x, t->id, INT64_MAX, ROLLUP_ABSORB);
    struct load l = {.x = x};
    struct err e;
    if (sql_failed(c) ||
        (x->backend->pin(x->backend->self, true, &l.v, &e) != ERR_OK && !sql_fail_with(c, &e))) {
        return;
    }
    l.table = catalog_table_of_id(l.v->version->catalog, t->id);
    l.view = catalog_table_of_id(l.v->version->catalog, named->id);
    if (l.table != NULL && l.view != NULL) {
        load_levels(&l);
    } else {
        sql_fail(c, SQLSTATE_UNDEFINED_TABLE, "the materialized view was dropped");
    }
    x->backend->unpin(x->backend->self, l.v);
}
