/* SPDX-License-Identifier: Apache-2.0 */
/* Compares each loaded bucket with what the table has for its series and interval:
 *
 *   the table has                                    result
 *   the same bucket, or only the rows of the dump    the loaded bucket
 *   rows or a frozen bucket outside its span         their sum
 *   other rows or another bucket within its span     one of the two, and a gap */
#include "sql/dml/buckets/dumped_history.h"

#include "proto/cluster_version.h"
#include "proto/wire_message.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_walk.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/bucket_sum.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_state.h"

enum { CENSUS_FORMAT = 0x43 };

static const size_t census_words[] = {LEVEL_WORD_ROWS, LEVEL_WORD_EARLIEST, LEVEL_WORD_LATEST};

struct load {
    struct sql_context *context;
    const struct table *level;
    const struct table *table;
    struct bucket_scale scale;
    int64_t cutoff; /* the dump's rows before it may have been dropped */
    struct rollup_coverage gaps;
    /* The committed state. Without 'state', nothing is compared. */
    struct tsdb_view *view;
    const struct rollup_state *state;
    struct dirty_times late;
    struct bucket_walk buckets;
    struct bucket_walk rows;
    struct bucket_walk rows_within;
    struct bucket_sum sum;
    /* The current record. */
    struct rollup_record record;
    const struct series *series;
    bool has_census;
    bool may_have_strays;
    struct cursor census;
    /* See note_tags(). */
    bool has_settled_tags;
    struct time_range last_frozen;
    const struct tag *new_tag;
};

/* Returns the times of the record's buckets that start before 'end'. */
static struct time_range times_of(const struct rollup_record *r, const struct table *level,
                                  int64_t end)
{
    const struct rollup_definition *d = &level->declared.rollup;
    struct time_range times = {0, -1};
    struct rollup_run run;
    for (rollup_run_begin(&run, d, r->run); rollup_run_next(&run) && run.start < end;) {
        times.first = r->start;
        times.last =
            rollup_round_up(&(struct bucket_scale){d->width, d->origin}, run.start + 1) - 1;
    }
    return times;
}

static void check_walk(struct sql_context *c, const struct bucket_walk *w)
{
    (void)(w->failure.code == ERR_OK || sql_fail_with(c, &w->failure));
}

bool dumped_history_has_strays(struct sql_context *c, const struct table *level,
                               struct bucket_walk *rows)
{
    const struct version *v = c->view->version;
    const struct table *t = catalog_table_of_id(v->catalog, level->declared.rollup.source_id);
    const struct rollup_state *state = rollups_find(v->rollups, level->id);
    if (state == NULL || state->frozen == INT64_MIN || !table_traits(t)->keeps_equal_times) {
        return false;
    }
    const struct time_range last = {rollup_round_down(&state->scale, state->frozen - 1),
                                    state->frozen - 1};
    struct bucket_walk buckets;
    bucket_walk_init(&buckets, c, c->view, level, level->id);
    struct series_cursor *all = series_cursor_open(c->view, t, series_all());
    bool has = false;
    for (const struct series *s = NULL; !has && (s = series_cursor_next(all)) != NULL;) {
        bucket_walk_begin(rows, s, last);
        bucket_walk_begin(&buckets, s, last);
        has = bucket_walk_seek(rows, last.first) != BUCKET_WALK_END &&
              bucket_walk_seek(&buckets, last.first) == BUCKET_WALK_END;
    }
    check_walk(c, rows);
    check_walk(c, &buckets);
    bucket_walk_deinit(&buckets);
    struct err e;
    (void)(series_cursor_close(all, ERR_OK, &e) == ERR_OK || sql_fail_with(c, &e));
    return has;
}

void dumped_history_put_census(struct sql_context *c, const struct table *level,
                               struct bucket_walk *rows, bool has_strays, struct bytes record,
                               struct buf *out)
{
    const struct table *t =
        catalog_table_of_id(c->view->version->catalog, level->declared.rollup.source_id);
    struct rollup_record r = {0};
    const struct series *s = NULL;
    struct buf census = {0};
    struct err e;
    /* If a load would refuse the record, the export still has it. */
    if (rollup_record_read(&r, level, t, record, &e) == ERR_OK &&
        (view_find_series(c->view, t, buf_bytes(&r.key), &s, &e) == ERR_OK ||
         sql_fail_with(c, &e))) {
        bucket_walk_begin(rows, s, times_of(&r, level, r.frozen));
        for (int64_t at = INT64_MIN; (at = bucket_walk_seek(rows, at)) != BUCKET_WALK_END; at++) {
            const uint64_t *words = bucket_walk_current(rows).words;
            buf_put_u64(&census, (uint64_t)at);
            for (size_t i = 0; i < SQL_COUNT(census_words); i++) {
                buf_put_u64(&census, words[census_words[i]]);
            }
        }
        check_walk(c, rows);
        buf_put_u8(out, CENSUS_FORMAT);
        buf_put_u8(out, has_strays ? 1 : 0);
        buf_put_blob(out, buf_bytes(&census));
    }
    buf_deinit(&census);
    rollup_record_deinit(&r);
}

/* --- one bucket --- */

static bool census_has(struct cursor census, struct bucket_words rows)
{
    bool has = false;
    while (!has && census.size > 0 && !census.bad) {
        has = (int64_t)cursor_u64(&census) == rows.start;
        for (size_t i = 0; i < SQL_COUNT(census_words); i++) {
            has &= cursor_u64(&census) == rows.words[census_words[i]];
        }
    }
    return has;
}

/* Whether the loaded bucket counts all stored rows within its span. */
static bool counts_rows_within(struct load *l, struct bucket_words b)
{
    const struct rollup_definition *d = &l->level->declared.rollup;
    struct time_range span = bucket_row_span(d, b);
    span.last -= span.last == INT64_MAX ? 1 : 0;
    bucket_walk_begin(&l->rows_within, l->series, span);
    if (bucket_walk_seek(&l->rows_within, b.start) != b.start) {
        return true;
    }
    const struct bucket_words rows = bucket_walk_current(&l->rows_within);
    if (l->has_census && b.start >= l->cutoff) {
        return census_has(l->census, rows) || rollup_buckets_match(d, rows, b);
    }
    /* A purge or an expiry leaves the last rows of a bucket. */
    bool is_tail = rows.words[LEVEL_WORD_LATEST] == b.words[LEVEL_WORD_LATEST] &&
                   (rows.words[LEVEL_WORD_EARLIEST] == b.words[LEVEL_WORD_EARLIEST]) ==
                       (rows.words[LEVEL_WORD_ROWS] == b.words[LEVEL_WORD_ROWS]);
    return census_has(l->census, rows) ||
           (rows.words[LEVEL_WORD_ROWS] <= b.words[LEVEL_WORD_ROWS] &&
            (is_tail || b.words[LEVEL_WORD_TIMES] == 0));
}

static void add_gap(struct load *l, int64_t start)
{
    int64_t end = rollup_round_up(&l->scale, start + 1);
    rollup_coverage_add(&l->gaps, (struct rollup_gap){.cause = GAP_RESTORED,
                                                      .series_hash = l->series->hash,
                                                      .times = {start, end - 1}});
}

static struct bucket_words fit_to_bucket(struct load *l, struct bucket_words own,
                                         struct bucket_words b)
{
    const struct rollup_definition *d = &l->level->declared.rollup;
    const struct time_range ours = bucket_row_span(d, own);
    const struct time_range theirs = bucket_row_span(d, b);
    if (ours.last < theirs.first || theirs.last < ours.first) {
        bucket_sum_set(&l->sum, d, own);
        bucket_sum_add(&l->sum, d, b);
        return l->sum.total;
    }
    add_gap(l, b.start);
    /* Such a bucket may be the sum that an earlier load of this dump has made. */
    bool is_wider = ours.first < theirs.first || theirs.last < ours.last;
    return is_wider && own.words[LEVEL_WORD_ROWS] > b.words[LEVEL_WORD_ROWS] ? own : b;
}

static void add_rows(struct load *l, struct time_range times)
{
    bucket_walk_begin(&l->rows_within, l->series, times);
    if (bucket_walk_seek(&l->rows_within, INT64_MIN) == l->sum.total.start) {
        bucket_sum_add(&l->sum, &l->level->declared.rollup, bucket_walk_current(&l->rows_within));
    }
}

/* Returns the bucket to load in place of 'b'. It is valid until the next call. */
static struct bucket_words fit(struct load *l, struct bucket_words b)
{
    const struct rollup_definition *d = &l->level->declared.rollup;
    bool has_rows = bucket_walk_seek(&l->rows, b.start) == b.start;
    if (b.start < l->state->frozen && bucket_walk_seek(&l->buckets, b.start) == b.start) {
        const struct bucket_words own = bucket_walk_current(&l->buckets);
        if (rollup_buckets_match(d, own, b)) {
            return b;
        }
        if (!has_rows || !rollup_buckets_match(d, own, bucket_walk_current(&l->rows))) {
            return fit_to_bucket(l, own, b);
        }
    }
    /* Rows under a late mark join the bucket later, and record their own doubts. */
    if (!has_rows || dirty_times_from(&l->late, l->series->id, b.start).first <= b.start ||
        census_has(l->census, bucket_walk_current(&l->rows))) {
        return b;
    }
    if (!counts_rows_within(l, b)) {
        add_gap(l, b.start);
    }
    /* The refresher may have stored these rows since an earlier batch, and will not come again. */
    const struct time_range span = bucket_row_span(d, b);
    int64_t last = rollup_round_up(&l->scale, b.start + 1) - 1;
    bucket_sum_set(&l->sum, d, b);
    if (b.start < span.first) {
        add_rows(l, (struct time_range){b.start, span.first - 1});
    }
    if (span.last < last) {
        add_rows(l, (struct time_range){span.last + 1, last});
    }
    return l->sum.total;
}

/* --- one record --- */

static void put_fitted(struct load *l, struct bytes record, struct buf *body)
{
    const struct rollup_definition *d = &l->level->declared.rollup;
    int64_t end = l->record.frozen;
    if (l->cutoff > end && d->parent_id == 0) {
        end = rollup_round_down(&l->scale, l->cutoff);
    }
    const struct time_range times = times_of(&l->record, l->level, end);
    bucket_walk_begin(&l->buckets, l->series, times);
    bucket_walk_begin(&l->rows, l->series, times);
    struct buf fitted = {0};
    buf_put_bytes(&fitted, bytes_of(record.data, record.size - l->record.run.size));
    int64_t before = INT64_MIN;
    struct rollup_run run;
    for (rollup_run_begin(&run, d, l->record.run); rollup_run_next(&run);) {
        struct bucket_words b = {.start = run.start};
        if (run.words[LEVEL_WORD_ROWS] > 0) {
            b = (struct bucket_words){run.start, run.words, run.states};
            b = b.start < end ? fit(l, b) : b;
        }
        rollup_run_put(&fitted, &before, b.start, b.words, run.word_count);
        buf_put_bytes(&fitted, b.strings);
    }
    rollup_change_put_record(body, buf_bytes(&fitted));
    buf_deinit(&fitted);
}

/* A column may have become a primary tag without a gap. The rows that a purge has left in the last
 * frozen interval are then counted by a series without that tag. One frozen bucket with all tags
 * rules this out. */
static void note_tags(struct load *l)
{
    const struct rollup_record *r = &l->record;
    if (!l->may_have_strays || r->frozen == INT64_MIN ||
        !table_traits(l->table)->keeps_equal_times) {
        l->has_settled_tags = true;
        return;
    }
    const struct tag *absent = NULL;
    for (size_t i = 0; i < l->table->tag_count; i++) {
        const struct tag *tag = &l->table->tags[i];
        if (tag->primary && !tags_find(buf_bytes(&r->key), tag->id, &(struct bytes){0})) {
            absent = tag;
        }
    }
    l->last_frozen =
        (struct time_range){rollup_round_down(&l->scale, r->frozen - 1), r->frozen - 1};
    l->has_settled_tags |= absent == NULL && r->start < r->frozen;
    if (absent != NULL && times_of(r, l->level, r->frozen).last == r->frozen - 1) {
        l->new_tag = absent;
    }
}

/* A malformed record passes, and is refused with its command. */
static void put_record(struct load *l, struct bytes record, struct buf *body)
{
    struct err e;
    l->series = NULL;
    if (rollup_record_read(&l->record, l->level, l->table, record, &e) == ERR_OK) {
        note_tags(l);
        (void)(l->state == NULL ||
               view_find_series(l->view, l->table, buf_bytes(&l->record.key), &l->series, &e) ==
                   ERR_OK ||
               sql_fail_with(l->context, &e));
    }
    if (l->series != NULL) {
        put_fitted(l, record, body);
    } else {
        rollup_change_put_record(body, record);
    }
}

static struct bytes take_census(struct load *l, struct bytes record)
{
    struct cursor in = cursor_of(record);
    l->has_census = cursor_u8(&in) == CENSUS_FORMAT;
    l->may_have_strays = !l->has_census || cursor_u8(&in) != 0;
    l->census = cursor_of(l->has_census ? cursor_blob(&in) : bytes_str(""));
    return l->has_census && !in.bad ? cursor_take(&in, in.size) : record;
}

/* --- one command --- */

/* Whether the committed state may have rows or buckets that the transaction has replaced. */
static bool has_removals(const struct sql_transaction *t, const struct table *level)
{
    bool has = false;
    struct cursor steps = cursor_of(buf_bytes(&t->steps));
    for (struct step s; steps.size > 0 && transaction_next_step(&steps, &s, NULL) == ERR_OK;) {
        has |= s.kind == STEP_DELETE || s.kind == STEP_REMOVE_ROWS || s.kind == STEP_UPDATE_ROWS;
    }
    steps = cursor_of(buf_bytes(&t->definitions.steps));
    for (struct bytes body; sql_next_bucket_step(&steps, level, &body);) {
        struct rollup_change change;
        has |= rollup_change_read(body, &change, NULL) == ERR_OK && change.action == ROLLUP_DELETE;
    }
    return has;
}

static void open_state(struct load *l, struct sql_transaction *t)
{
    struct sql_context *c = l->context;
    struct err e;
    if (has_removals(t, l->level) ||
        !(t->backend->pin(t->backend->self, false, &l->view, &e) == ERR_OK ||
          sql_fail_with(c, &e))) {
        return;
    }
    const struct version *v = l->view->version;
    const struct table *level = catalog_table_of_id(v->catalog, l->level->id);
    if (level == NULL || !table_is_history(level) ||
        level->declared.rollup.source_id != l->table->id) {
        return; /* the transaction has created it */
    }
    l->level = level;
    l->table = catalog_table_of_id(v->catalog, l->table->id);
    l->state = rollups_find(v->rollups, level->id);
    dirty_times_init(&l->late, &l->state->late);
    bucket_walk_init(&l->buckets, c, l->view, level, level->id);
    bucket_walk_init(&l->rows, c, l->view, level, 0);
    bucket_walk_init(&l->rows_within, c, l->view, level, 0);
}

static void close_load(struct load *l, const struct sql_backend *b)
{
    struct bucket_walk *walks[] = {&l->buckets, &l->rows, &l->rows_within};
    for (size_t i = 0; i < SQL_COUNT(walks); i++) {
        check_walk(l->context, walks[i]);
        bucket_walk_deinit(walks[i]);
    }
    bucket_sum_deinit(&l->sum);
    dirty_times_deinit(&l->late);
    rollup_record_deinit(&l->record);
    rollup_coverage_deinit(&l->gaps);
    if (l->view != NULL) {
        b->unpin(b->self, l->view);
    }
}

static void put_gaps(struct load *l, struct dumped_history_notices *told, struct buf *body)
{
    if (l->gaps.count > 0 && !told->of_overlap) {
        told->of_overlap = true;
        sql_session_notice(l->context->settings->session, "WARNING", SQLSTATE_WARNING,
                           "the history of \"%.63s\" may lack rows, because loaded buckets overlap "
                           "other rows or buckets of their series. Queries of those times warn. To "
                           "keep both, load a dump into a database of its own",
                           l->table->name);
    }
    if (!l->has_settled_tags && l->new_tag != NULL) {
        rollup_coverage_add(&l->gaps, (struct rollup_gap){.cause = GAP_CONVERTED,
                                                          .subject = GAP_OF_TAG,
                                                          .id = l->new_tag->id,
                                                          .times = l->last_frozen});
    }
    for (size_t i = 0; i < l->gaps.count; i++) {
        struct buf record = {0};
        rollup_gap_put_record(&record, &l->gaps.gaps[i], l->table, false);
        rollup_change_put_record(body, buf_bytes(&record));
        buf_deinit(&record);
    }
}

void dumped_history_put_load(struct sql_transaction *t, struct sql_context *c,
                             const struct table *view, struct bytes records,
                             struct dumped_history_notices *told, struct buf *body)
{
    const struct rollup_definition *d = &view->declared.rollup;
    struct rollup_change change = {.action = ROLLUP_LOAD,
                                   .time_ms = (uint64_t)sql_earliest_now(c) / 1000000};
    struct load l = {.context = c,
                     .level = view,
                     .table = catalog_table_of_id(c->catalog, d->source_id),
                     .scale = {d->width, d->origin}};
    bool was_paused = sql_guard_pause();
    bool fits = table_is_history(view) && catalog_cluster_version(c->catalog) >= CLUSTER_VERSION_6;
    if (fits) {
        l.cutoff = table_floor_at(l.table, change.time_ms);
        open_state(&l, t);
    }
    struct cursor in = cursor_of(records);
    for (struct wire_field field; sql_continue(c) && wire_next(&in, &field);) {
        struct bytes record = take_census(&l, field.bytes);
        struct buf converted = {0};
        sql_put_exported_record(c, view, record, !told->of_boundary, fits ? &converted : body);
        told->of_boundary |= !rollup_record_is_gap(record);
        struct cursor rest = cursor_of(buf_bytes(&converted));
        for (struct wire_field part; wire_next(&rest, &part);) {
            put_record(&l, part.bytes, body);
        }
        buf_deinit(&converted);
    }
    if (fits) {
        put_gaps(&l, told, body);
        change.first = change.last = l.has_settled_tags ? INT64_MAX : l.last_frozen.first;
    }
    sql_put_bucket_change(body, view, change);
    close_load(&l, t->backend);
    sql_guard_resume(was_paused);
}
