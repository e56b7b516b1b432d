/* SPDX-License-Identifier: Apache-2.0 */
/* Compares each loaded bucket with what the table has for its series and interval:
 *
 *   the table has                                    result
 *   the same bucket, or only the rows of the dump    the loaded bucket
 *   rows or a frozen bucket outside its span         their sum
 *   other rows or another bucket within its span     one of the two, and a gap */
#include "sql/dml/buckets/dumped_history.h"

#include "proto/wire_message.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_walk.h"
#include "sql/dml/buckets/dump_census.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/rollup/bucket_sum.h"
#include "tsdb/rollup/delete_rule.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_state.h"

#define NO_TAIL INT64_MAX

/* What the transaction has done before this command. */
struct earlier_steps {
    bool removes;   /* it has deleted or updated rows, or deleted buckets of the level */
    bool truncates; /* it has deleted all rows and buckets */
    bool keeps;     /* see keep_finer_buckets() */
};

struct load {
    struct sql_transaction *transaction;
    struct sql_context *context;
    const struct table *level;
    const struct table *table;
    struct bucket_scale scale;
    uint64_t time_ms;
    int64_t cutoff; /* the dump's rows before it may have been dropped */
    struct rollup_coverage gaps;
    struct earlier_steps steps;
    /* What the table has. Without 'view', nothing is compared. */
    struct tsdb_view *view;
    bool is_own_view;  /* it shows the changes of the transaction */
    bool is_new_level; /* the transaction has created the level */
    bool has_checked_finer;
    int64_t frozen; /* the level's own buckets before this time outlast the load */
    struct dirty_times late;
    struct bucket_walk buckets;
    struct bucket_walk finer;
    struct bucket_walk rows;
    struct bucket_walk rows_within;
    struct bucket_sum sum;
    /* The current record. */
    struct rollup_record record;
    const struct series *series;
    struct dump_census census;
    int64_t tail; /* the start of a bucket whose rows were taken for the rest of a purge */
    /* See note_tags(). */
    bool has_settled_tags;
    struct time_range last_frozen;
    const struct tag *new_tag;
    struct dump_digests digests;
};

/* --- one bucket --- */

static void add_gap(struct load *l, int64_t start)
{
    int64_t end = rollup_round_up(&l->scale, start + 1);
    rollup_coverage_add(
        &l->gaps, (struct rollup_gap){.cause = GAP_RESTORED,
                                      .series_hash = series_key_hash(buf_bytes(&l->record.key)),
                                      .times = {start, end - 1}});
}

/* Whether adding 'part' would change no extreme and no last value of 'b'. Among rows of equal
 * times, any may be the last. */
static bool has_values_of(struct load *l, struct bucket_words b, struct bucket_words part)
{
    const struct rollup_definition *d = &l->level->declared.rollup;
    bool has_one_last = !table_traits(l->table)->keeps_equal_times;
    bucket_sum_set(&l->sum, d, b);
    bucket_sum_add(&l->sum, d, part);
    for (size_t i = 0, word = 1; i < d->measure_count; i++) {
        const struct rollup_measure *m = &d->measures[i];
        bool is_compared = m->function == MEASURE_MIN || m->function == MEASURE_MAX ||
                           (m->function == MEASURE_LAST && has_one_last);
        /* A measure begins with the count of its values, and its result. */
        if (is_compared && b.words[word] > 0 && b.words[word + 1] != l->sum.words[word + 1]) {
            return false;
        }
        word += rollup_measure_word_count(m);
    }
    return true;
}

/* Whether 'part' can be what a purge or an expiry has left of 'b', which is its last rows. */
static bool is_tail(struct load *l, struct bucket_words part, struct bucket_words b)
{
    if (part.words[LEVEL_WORD_ROWS] > b.words[LEVEL_WORD_ROWS]) {
        return false;
    }
    return b.words[LEVEL_WORD_TIMES] == 0 ||
           (part.words[LEVEL_WORD_LATEST] == b.words[LEVEL_WORD_LATEST] &&
            (part.words[LEVEL_WORD_EARLIEST] == b.words[LEVEL_WORD_EARLIEST]) ==
                (part.words[LEVEL_WORD_ROWS] == b.words[LEVEL_WORD_ROWS]) &&
            has_values_of(l, b, part));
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
    if (dump_census_has(&l->census, rows) || rollup_buckets_match(d, rows, b)) {
        return true;
    }
    if (b.start < l->cutoff) {
        return is_tail(l, rows, b);
    }
    if (l->census.digests.are_known || !is_tail(l, rows, b)) {
        return false;
    }
    l->tail = l->tail == NO_TAIL ? b.start : l->tail;
    return true;
}

/* A purge leaves all later rows. So the tail was none if a later bucket has no rows. */
static void refute_tail(struct load *l, int64_t start)
{
    if (l->tail != NO_TAIL) {
        rollup_coverage_add(&l->gaps, (struct rollup_gap){.cause = GAP_RESTORED,
                                                          .series_hash = l->series->hash,
                                                          .times = {l->tail, start - 1}});
        l->tail = NO_TAIL;
    }
}

static bool walk_has(const struct load *l, struct bucket_walk *w, struct bucket_words b)
{
    return bucket_walk_seek(w, b.start) == b.start &&
           rollup_buckets_match(&l->level->declared.rollup, bucket_walk_current(w), b);
}

/* Whether the table's bucket may only stem from finer levels of the same dump. */
static bool is_of_finer_dump(struct load *l, struct bucket_words own, struct bucket_words b)
{
    const struct rollup_definition *d = &l->level->declared.rollup;
    const struct dump_digests *dumped = &l->census.digests;
    return d->parent_id != 0 && (!dumped->are_known || dumped->finer != 0) && is_tail(l, own, b) &&
           walk_has(l, &l->finer, own);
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
    if (!has_rows) {
        refute_tail(l, b.start);
    }
    if (b.start < l->frozen && bucket_walk_seek(&l->buckets, b.start) == b.start) {
        const struct bucket_words own = bucket_walk_current(&l->buckets);
        if (rollup_buckets_match(d, own, b)) {
            return b;
        }
        if (!walk_has(l, &l->rows, own)) {
            return is_of_finer_dump(l, own, b) ? b : fit_to_bucket(l, own, b);
        }
    }
    /* Rows under a late mark join the bucket later, and record their own doubts. */
    if (!has_rows || dirty_times_from(&l->late, l->series->id, b.start).first <= b.start ||
        dump_census_has(&l->census, bucket_walk_current(&l->rows))) {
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

/* As fit(), for a bucket that the dump has not frozen, and whose finer buckets have expired since.
 * The table's bucket may have been computed from the first or last of those. */
static struct bucket_words fit_overdue(struct load *l, struct bucket_words b)
{
    if (bucket_walk_seek(&l->buckets, b.start) != b.start) {
        return b;
    }
    const struct bucket_words own = bucket_walk_current(&l->buckets);
    bool is_part = own.words[LEVEL_WORD_ROWS] <= b.words[LEVEL_WORD_ROWS] &&
                   (own.words[LEVEL_WORD_EARLIEST] == b.words[LEVEL_WORD_EARLIEST] ||
                    own.words[LEVEL_WORD_LATEST] == b.words[LEVEL_WORD_LATEST]) &&
                   has_values_of(l, b, own);
    return is_part ? b : fit_to_bucket(l, own, b);
}

/* --- all series, including those that the dump lacks --- */

static void refuse_uncommitted(const struct load *l)
{
    sql_fail(l->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
             "cannot load buckets into \"%.63s\", because this transaction has created that level, "
             "and the table's own history would be lost",
             l->level->name);
    sql_hint(l->context, "Commit the change of the table first, and then load the dump.");
}

/* Queries read no finer level for the times that a load freezes, and the load discards what the
 * level has computed for them. So the table's own finer buckets must freeze in this level first. */
static void keep_finer_buckets(struct load *l)
{
    struct sql_transaction *t = l->transaction;
    if (l->has_checked_finer || l->record.frozen <= l->frozen) {
        return;
    }
    l->has_checked_finer = true;
    const struct time_range times = {l->frozen, l->record.frozen - 1};
    if (!l->steps.keeps) {
        uint64_t digest = dump_digest_finer(l->context, l->view, l->level, times);
        if (digest == 0 || digest == l->census.digests.finer) {
            return;
        }
        if (l->is_new_level) {
            refuse_uncommitted(l);
            return;
        }
        struct sql_execution x = {
            .context = l->context, .session = t->session, .backend = t->backend};
        if (!sql_await_buckets(&x, l->level, times.last)) {
            rollup_coverage_add(&l->gaps,
                                (struct rollup_gap){.cause = GAP_RESTORED, .times = times});
        }
        struct buf body = {0};
        sql_put_bucket_change(&body, l->level,
                              (struct rollup_change){.action = ROLLUP_KEEP, .last = times.last});
        (void)sql_transaction_change_buckets(t, l->context, l->level, &body);
    }
    l->frozen = l->record.frozen;
}

/* History treats all rows of the interval as moved, so the table must have only those of the
 * dump. If the level has frozen the interval itself, it has counted or marked its own rows. */
static void check_moved_rows(struct load *l, struct dump_digests dumped, struct time_range interval)
{
    if (l->view == NULL || !dumped.are_known || interval.first < l->frozen ||
        interval.first < l->cutoff) {
        return;
    }
    uint64_t digest = dump_digest_rows(l->context, l->view, l->level, interval);
    if (digest != 0 && digest != dumped.moved_rows) {
        rollup_coverage_add(&l->gaps,
                            (struct rollup_gap){.cause = GAP_RESTORED, .times = interval});
    }
}

/* --- one record --- */

/* Returns the end of the record's buckets that the load stores. */
static int64_t loaded_end(const struct load *l)
{
    CHECK(l->view != NULL);
    const struct table *finer =
        catalog_table_of_id(l->view->version->catalog, l->level->declared.rollup.parent_id);
    int64_t due = finer != NULL ? table_floor_at(finer->store, l->time_ms) : l->cutoff;
    return due > l->record.frozen ? rollup_round_down(&l->scale, due) : l->record.frozen;
}

/* The load leaves later buckets to the finer levels. Where the table has frozen this level, no
 * query reads those, and only the dump's rows can still join it. */
static void note_hidden_buckets(struct load *l)
{
    const struct rollup_definition *d = &l->level->declared.rollup;
    int64_t first = loaded_end(l);
    if (d->parent_id == 0 || first >= l->frozen) {
        return;
    }
    const struct time_range times = dump_record_times(&l->record, l->level, l->frozen);
    bucket_walk_begin(&l->buckets, l->series, times);
    bucket_walk_begin(&l->rows, l->series, times);
    struct rollup_run run;
    for (rollup_run_begin(&run, d, l->record.run);
         rollup_run_next(&run) && run.start < l->frozen;) {
        const struct bucket_words b = {run.start, run.words, run.states};
        if (b.start >= first && b.words[LEVEL_WORD_ROWS] > 0 && !walk_has(l, &l->buckets, b) &&
            !walk_has(l, &l->rows, b)) {
            add_gap(l, b.start);
        }
    }
}

static void put_fitted(struct load *l, struct bytes record, struct buf *body)
{
    const struct rollup_definition *d = &l->level->declared.rollup;
    int64_t end = loaded_end(l);
    const struct time_range times = dump_record_times(&l->record, l->level, end);
    bucket_walk_begin(&l->buckets, l->series, times);
    bucket_walk_begin(&l->finer, l->series, times);
    bucket_walk_begin(&l->rows, l->series, times);
    l->tail = NO_TAIL;
    struct buf fitted = {0};
    buf_put_bytes(&fitted, bytes_of(record.data, record.size - l->record.run.size));
    int64_t before = INT64_MIN;
    struct rollup_run run;
    for (rollup_run_begin(&run, d, l->record.run); rollup_run_next(&run);) {
        struct bucket_words b = {.start = run.start};
        if (run.words[LEVEL_WORD_ROWS] > 0) {
            b = (struct bucket_words){run.start, run.words, run.states};
            if (b.start < end) {
                b = d->parent_id != 0 && b.start >= l->record.frozen ? fit_overdue(l, b)
                                                                     : fit(l, b);
            }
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
    l->digests = l->census.digests;
    if ((l->digests.are_known && l->digests.moved_rows == 0) || r->frozen == INT64_MIN ||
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
    if (absent != NULL && dump_record_times(r, l->level, r->frozen).last == r->frozen - 1) {
        l->new_tag = absent;
    }
}

/* A malformed record passes, and is refused with its command. */
static void put_record(struct load *l, struct bytes record, struct buf *body)
{
    struct err e;
    l->series = NULL;
    struct time_range interval;
    if (dump_gap_has_moved_rows(record, l->level, l->table, &interval)) {
        check_moved_rows(l, l->census.digests, interval);
    } else if (rollup_record_read(&l->record, l->level, l->table, record, &e) == ERR_OK) {
        note_tags(l);
        if (l->view != NULL) {
            keep_finer_buckets(l);
            if (view_find_series(l->view, l->table, buf_bytes(&l->record.key), &l->series, &e) !=
                ERR_OK) {
                sql_fail_with(l->context, &e);
            }
            note_hidden_buckets(l);
        }
    }
    if (l->series != NULL) {
        put_fitted(l, record, body);
    } else {
        rollup_change_put_record(body, record);
    }
}

/* --- one command --- */

static struct earlier_steps survey_steps(const struct sql_transaction *t, const struct table *level)
{
    struct earlier_steps found = {0};
    struct cursor steps = cursor_of(buf_bytes(&t->steps));
    for (struct step s; steps.size > 0 && transaction_next_step(&steps, &s, NULL) == ERR_OK;) {
        found.removes |=
            s.kind == STEP_DELETE || s.kind == STEP_REMOVE_ROWS || s.kind == STEP_UPDATE_ROWS;
    }
    const struct time_range all =
        history_starts_within(level, (struct time_range){INT64_MIN, INT64_MAX});
    struct rollup_change change;
    steps = cursor_of(buf_bytes(&t->definitions.steps));
    for (struct bytes body; sql_next_bucket_step(&steps, level, &body) &&
                            rollup_change_read(body, &change, NULL) == ERR_OK;) {
        struct cursor keys = cursor_of(body);
        found.removes |= change.action == ROLLUP_DELETE;
        found.truncates |= change.action == ROLLUP_DELETE && change.first <= all.first &&
                           change.last >= all.last &&
                           !rollup_change_next_key(&keys, &(struct bytes){0});
        found.keeps |= change.action == ROLLUP_KEEP;
    }
    return found;
}

static void release_view(struct load *l)
{
    const struct sql_backend *b = l->transaction->backend;
    if (l->view != NULL && l->is_own_view) {
        sql_transaction_release(l->transaction, l->view);
    } else if (l->view != NULL) {
        b->unpin(b->self, l->view);
    }
    l->view = NULL;
}

/* Whether the table may have data from before the transaction. A rewrite gives it a new id. */
static bool may_have_data(const struct load *l, const struct catalog *committed)
{
    const struct sql_closures *closures = &l->transaction->closures;
    bool may = catalog_table_of_id(committed, l->table->id) != NULL;
    for (size_t i = 0; i < closures->count && !may; i++) {
        may = strcmp(closures->items[i].table, l->table->name) == 0;
    }
    return may;
}

/* Returns the level in l->view, or NULL if there is nothing to compare. Prefers the committed
 * state, because the transaction's own view takes memory for all rows that it has loaded. */
static const struct table *open_view(struct load *l)
{
    struct sql_transaction *t = l->transaction;
    l->view = sql_transaction_pin_newer(t, l->context, SQL_ALL_COMMITS);
    if (l->view == NULL || !may_have_data(l, l->view->version->catalog)) {
        return NULL;
    }
    const struct table *committed = catalog_table_of_id(l->view->version->catalog, l->level->id);
    if (!l->steps.removes && committed != NULL && table_is_history(committed) &&
        rollup_definitions_equal(&committed->declared.rollup, &l->level->declared.rollup)) {
        return committed;
    }
    release_view(l);
    l->is_own_view = true;
    if (sql_transaction_pin(t, l->context, false)) {
        l->view = sql_transaction_own_view(t, l->context);
    }
    /* A new level has no lasting id. */
    struct table *level = NULL;
    struct err e;
    if (l->view != NULL && catalog_find(l->view->version->catalog, bytes_str(l->level->database),
                                        bytes_str(l->level->name), &level, &e) != ERR_OK) {
        sql_fail_with(l->context, &e);
    }
    return level != NULL && table_is_history(level) ? level : NULL;
}

static void open_state(struct load *l)
{
    struct sql_context *c = l->context;
    l->steps = survey_steps(l->transaction, l->level);
    if (l->steps.truncates) {
        return;
    }
    const struct table *level = open_view(l);
    if (level == NULL) {
        release_view(l);
        return;
    }
    const struct version *v = l->view->version;
    const struct rollup_state *state = rollups_find(v->rollups, level->id);
    l->level = level;
    l->table = catalog_table_of_id(v->catalog, level->declared.rollup.source_id);
    l->is_new_level = state == NULL;
    l->frozen = state != NULL ? state->frozen : INT64_MIN;
    if (state != NULL) {
        dirty_times_init(&l->late, &state->late);
    }
    bucket_walk_init(&l->buckets, c, l->view, level, level->id);
    bucket_walk_init(&l->finer, c, l->view, level, level->declared.rollup.parent_id);
    bucket_walk_init(&l->rows, c, l->view, level, 0);
    bucket_walk_init(&l->rows_within, c, l->view, level, 0);
}

static void close_load(struct load *l)
{
    struct bucket_walk *walks[] = {&l->buckets, &l->finer, &l->rows, &l->rows_within};
    for (size_t i = 0; i < SQL_COUNT(walks); i++) {
        bucket_walk_check(walks[i]);
        bucket_walk_deinit(walks[i]);
    }
    bucket_sum_deinit(&l->sum);
    dirty_times_deinit(&l->late);
    rollup_record_deinit(&l->record);
    rollup_coverage_deinit(&l->gaps);
    release_view(l);
}

static void put_gaps(struct load *l, struct dumped_history_notices *told, struct buf *body)
{
    if (!l->has_settled_tags) {
        check_moved_rows(l, l->digests, l->last_frozen);
    }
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
    struct load l = {.transaction = t,
                     .context = c,
                     .time_ms = change.time_ms,
                     .level = view,
                     .table = catalog_table_of_id(c->catalog, d->source_id),
                     .scale = {d->width, d->origin}};
    bool was_paused = sql_guard_pause();
    bool fits = table_is_history(view);
    if (fits) {
        l.cutoff = table_floor_at(l.table, change.time_ms);
        open_state(&l);
    }
    struct cursor in = cursor_of(records);
    for (struct wire_field field; sql_continue(c) && wire_next(&in, &field);) {
        struct bytes record = dump_census_take(&l.census, field.bytes);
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
    close_load(&l);
    sql_guard_resume(was_paused);
}
