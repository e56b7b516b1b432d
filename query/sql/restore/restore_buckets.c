/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a materialized view the buckets that it cannot compute, because their rows are gone.
 *
 * Both buckets of a series and time may count rows that the other lacks. The live one therefore changes only if that provably loses nothing:
 *
 *   the live bucket                              result
 *   is missing                                   the old one
 *   counts just the rows that the source stores  the old one, if that counts more
 *   counts the same rows                         it gets the measures that it lacks
 *   has only earlier or only later rows          their sum; only history knows those times
 *   is any other                                 it stays, and counts as differing */
#include <string.h>

#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_walk.h"
#include "sql/restore/gap_copy.h"
#include "sql/restore/row_bag.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/bucket_merge.h"
#include "tsdb/rollup/bucket_sum.h"
#include "tsdb/rollup/rollup_copy.h"

enum { PINNED_SERIES_MAX = 1024 };

struct view_restore {
    struct restorer *restorer;
    const struct restore_source *source;
    struct restore_item *item;
    const struct table *old;
    struct bucket_map map;
    const struct rollup_tag_source *tags; /* from bucket_map_tags() */
    struct series_cursor *cursor;
    const struct series *series; /* the next old one; NULL at the end */
    uint64_t series_count;
    int64_t seen;       /* the time of the previous source, which has counted the earlier buckets */
    uint64_t uncounted; /* such buckets in the writer */
    struct bucket_walk old_buckets;
    struct bucket_walk old_inputs; /* what the rows or finer buckets of the source give */
    struct bucket_walk live_buckets;
    /* For each live column: the buckets that lack its default. NULL: no row gets one, and the next
     * two walks are not used. */
    struct time_range *defaults;
    struct bucket_walk old_rows;
    struct bucket_walk live_rows;
    struct bucket_merge merges[2];
    struct bucket_writer writer;
    struct bucket_sum sum;
    struct bucket_sum planned; /* holds the result of live_bucket() */
    struct gap_copy gaps;
    struct rollup_coverage old_gaps; /* with those of late rows that the walk has found */
    bool closes_gaps;
    struct row_bag seen_series; /* with 'closes_gaps': the live keys of the old series */
};

static struct bytes tags_of(const struct view_restore *k)
{
    return series_tags(k->series, k->source->view->index);
}

static bool convert(struct view_restore *k, struct bucket_walk *w, struct bucket_words *out)
{
    struct err e;
    *out = bucket_walk_current(w);
    return bucket_convert(k->map.converter, out, &e) == ERR_OK ||
           sql_fail_with(k->restorer->x->context, &e);
}

/* Whether two buckets are equal in all measures that both have. */
static bool agree(struct view_restore *k, struct bucket_words a, struct bucket_words b)
{
    const struct rollup_definition *d = &k->map.live->declared.rollup;
    struct bucket_words filled[] = {b, a};
    (void)bucket_merge(&k->merges[0], d, a, &filled[0]);
    (void)bucket_merge(&k->merges[1], d, b, &filled[1]);
    return a.words[0] == b.words[0] && rollup_buckets_match(d, filled[0], filled[1]);
}

/* Invalidates the last converted bucket. */
static bool counts_old_inputs(struct view_restore *k, struct bucket_words live, int64_t old_start)
{
    struct bucket_words b;
    return bucket_walk_seek(&k->old_inputs, old_start) == old_start &&
           convert(k, &k->old_inputs, &b) && agree(k, live, b);
}

/* Whether 'live' may count all rows of 'old'. Each end of its span that lies beyond the old span is
 * one more row. */
static bool may_include(const struct rollup_definition *d, struct bucket_words live,
                        struct bucket_words old)
{
    const struct time_range now = bucket_row_span(d, live);
    const struct time_range then = bucket_row_span(d, old);
    uint64_t count_min = old.words[LEVEL_WORD_ROWS];
    if (live.words[LEVEL_WORD_TIMES] == live.words[LEVEL_WORD_ROWS]) {
        count_min += (now.first < then.first ? 1U : 0U) + (then.last < now.last ? 1U : 0U);
    }
    return now.first <= then.first && then.last <= now.last &&
           live.words[LEVEL_WORD_ROWS] >= count_min;
}

/* For two different buckets of history. False: they may share rows. */
static bool add_up(struct view_restore *k, struct bucket_words live, struct bucket_words *b)
{
    const struct rollup_definition *d = &k->map.live->declared.rollup;
    const struct time_range now = bucket_row_span(d, live);
    const struct time_range then = bucket_row_span(d, *b);
    if (now.last < then.first || then.last < now.first) {
        bucket_sum_set(&k->sum, d, live);
        bucket_sum_add(&k->sum, d, *b);
        *b = k->sum.total;
        gap_copy_note(&k->gaps.copied, k->map.live, live.start);
        return true;
    }
    if (!may_include(d, live, *b) || bucket_merge(&k->merges[0], d, live, b)) {
        gap_copy_note(&k->gaps.lacking, k->map.live, live.start);
    }
    return false;
}

/* A real run stores the late rows before a level regains measures, which are its last ones. So a
 * plan must not take those measures from late rows. */
static struct bucket_words live_bucket(struct view_restore *k)
{
    struct bucket_words b = bucket_walk_current(&k->live_buckets);
    const struct tsdb_view *v = k->restorer->plan.snapshot;
    const struct table *before =
        v != NULL ? catalog_table_of_id(v->version->catalog, k->map.live->id) : NULL;
    if (before == NULL || !table_is_history(before) || b.start >= rollup_frozen_in(v, before)) {
        return b;
    }
    const struct rollup_definition *d = &k->map.live->declared.rollup;
    uint32_t word_id_end = before->declared.rollup.history.word_id_next;
    struct cursor strings = cursor_of(b.strings);
    size_t word = 1;
    for (size_t i = 0; i < d->measure_count && d->measures[i].word_id < word_id_end; i++) {
        (void)rollup_take_string(&d->measures[i], b.words + word, &strings);
        word += rollup_measure_word_count(&d->measures[i]);
    }
    b.strings.size -= strings.size;
    bucket_sum_set(&k->planned, d, b);
    memset(k->planned.words + word, 0, (rollup_word_count(d) - word) * sizeof *b.words);
    return k->planned.total;
}

/* Whether the larger bucket 'b' of a later checkpoint has the rows of the live one. An earlier source
 * may have given the live one while it was still open, or before delayed rows arrived. */
static bool has_grown(const struct view_restore *k, int64_t old_start, struct bucket_words live,
                      struct bucket_words b)
{
    const struct rollup_definition *d = &k->map.live->declared.rollup;
    if (b.start + d->width > k->seen) {
        return true;
    }
    if (!table_is_history(k->old)) {
        return old_start >= rollup_frozen_in(k->source->view, k->old);
    }
    const struct time_range before = bucket_row_span(d, live);
    const struct time_range after = bucket_row_span(d, b);
    return after.first <= before.first && before.last <= after.last;
}

/* Replaces the old bucket *b by the one that the view should get. False: the live one stays. */
static bool merge(struct view_restore *k, int64_t old_start, struct bucket_words *b)
{
    const struct rollup_definition *d = &k->map.live->declared.rollup;
    const struct bucket_words live = live_bucket(k);
    bool is_larger = b->words[0] > live.words[0];
    if (k->source->previous != NULL) {
        return is_larger && has_grown(k, old_start, live, *b);
    }
    if (is_larger ? counts_old_inputs(k, live, old_start) : agree(k, live, *b)) {
        bool changes = convert(k, &k->old_buckets, b) && bucket_merge(&k->merges[0], d, live, b);
        k->item->counts.present += changes ? 0 : 1;
        if (is_larger) {
            gap_copy_note(&k->gaps.copied, k->map.live, live.start);
        }
        return changes;
    }
    gap_copy_note(&k->gaps.unmatched, k->map.live, live.start);
    if (table_is_history(k->old) && convert(k, &k->old_buckets, b) && add_up(k, live, b)) {
        return true;
    }
    k->item->counts.present++;
    k->item->counts.differing++;
    return false;
}

/* --- the default of a column that the source lacks --- */

static bool gets_default(const struct field_map *f, size_t place)
{
    return declared_has_default(&f->live->columns[place].declared) &&
           field_map_old_column(f, place) == FIELD_MISSING;
}

static void begin_defaults(struct view_restore *k, const struct tsdb_view *v)
{
    const struct restore_item *table = restore_table_of(k->restorer, k->item);
    const struct field_map *f = &k->map.fields;
    bool gets = false;
    for (size_t i = 1; i < f->live->column_count; i++) {
        gets |= gets_default(f, i);
    }
    if (!gets || !table_is_history(k->old) || table == NULL || table->has_rows_back) {
        return;
    }
    k->defaults = mem_array(f->live->column_count, sizeof *k->defaults);
    for (size_t i = 0; i < f->live->column_count; i++) {
        k->defaults[i] = GAP_COPY_NO_TIMES;
    }
    bucket_walk_init(&k->old_rows, k->restorer->x->context, k->source->view, k->old, 0);
    bucket_walk_init(&k->live_rows, k->restorer->x->context, v, k->map.live, 0);
}

/* Whether the source stores rows of the bucket that the live table lacks and takes. Invalidates the
 * last converted bucket. */
static bool gets_rows_back(struct view_restore *k, int64_t old_start)
{
    const struct rollup_definition *d = &k->map.live->declared.rollup;
    struct bucket_words old;
    if (bucket_walk_seek(&k->old_rows, old_start) != old_start || !convert(k, &k->old_rows, &old) ||
        bucket_row_span(d, old).last < restore_table_of(k->restorer, k->item)->first_time) {
        return false;
    }
    return bucket_walk_seek(&k->live_rows, old.start) != old.start ||
           !may_include(d, bucket_walk_current(&k->live_rows), old);
}

/* Each measure begins with its count of values. False for a column without history. */
static bool counts_nulls(const struct rollup_definition *d, struct bucket_words b,
                         uint32_t column_id)
{
    for (size_t i = 0, word = 1; i < d->measure_count; i++) {
        if (d->measures[i].column_id == column_id) {
            return b.words[word] < b.words[LEVEL_WORD_ROWS];
        }
        word += rollup_measure_word_count(&d->measures[i]);
    }
    return false;
}

/* The frozen bucket 'b' takes nothing from the restored rows, because it counts them already. It
 * has their default only if it froze after the column was added. */
static void note_defaults(struct view_restore *k, struct bucket_words b)
{
    const struct field_map *f = &k->map.fields;
    for (size_t i = 1; i < f->live->column_count; i++) {
        if (gets_default(f, i) &&
            counts_nulls(&k->map.live->declared.rollup, b, f->live->columns[i].id)) {
            gap_copy_note(&k->defaults[i], k->map.live, b.start);
        }
    }
}

static void end_defaults(struct view_restore *k)
{
    if (k->defaults == NULL) {
        return;
    }
    for (size_t i = 1; i < k->map.fields.live->column_count; i++) {
        gap_copy_commit_default(k->restorer, restore_table_of(k->restorer, k->item), &k->map, i,
                                k->defaults[i]);
    }
    bucket_walk_deinit(&k->old_rows);
    bucket_walk_deinit(&k->live_rows);
    mem_free(k->defaults);
    k->defaults = NULL;
}

/* --- copying --- */

/* After a failed read, a missing bucket does not mean that there is none. */
static bool has_read(const struct view_restore *k)
{
    struct sql_context *c = k->restorer->x->context;
    const struct err *old =
        k->old_buckets.failure.code != ERR_OK ? &k->old_buckets.failure : &k->old_inputs.failure;
    const struct err *live =
        k->live_buckets.failure.code != ERR_OK ? &k->live_buckets.failure : &k->live_rows.failure;
    old = old->code != ERR_OK ? old : &k->old_rows.failure;
    return !sql_failed(c) && (old->code == ERR_OK || restore_source_fail(k->source, old)) &&
           (live->code == ERR_OK || sql_fail_with(c, live));
}

/* Passes the live buckets that start in [from, end), for which the source has none. */
static void pass_live(struct view_restore *k, int64_t from, int64_t end)
{
    for (; k->closes_gaps && (from = bucket_walk_seek(&k->live_buckets, from)) < end; from++) {
        gap_copy_note(&k->gaps.unmatched, k->map.live, from);
    }
}

static void copy_buckets(struct view_restore *k)
{
    struct bucket_words b;
    int64_t passed = INT64_MIN;
    for (int64_t start = bucket_walk_seek(&k->old_buckets, INT64_MIN);
         start != BUCKET_WALK_END && has_read(k);
         start = bucket_walk_seek(&k->old_buckets, start + 1)) {
        bool has_defaults = k->defaults != NULL && gets_rows_back(k, start);
        if (!convert(k, &k->old_buckets, &b)) {
            break;
        }
        pass_live(k, passed, b.start);
        passed = b.start + 1;
        bool is_missing = bucket_walk_seek(&k->live_buckets, b.start) != b.start;
        if (is_missing) {
            gap_copy_note(&k->gaps.copied, k->map.live, b.start);
        }
        bool changes = is_missing || merge(k, start, &b);
        if (has_defaults && has_read(k)) {
            note_defaults(k, changes ? b : live_bucket(k));
        }
        if (changes && has_read(k)) {
            bucket_writer_put(&k->writer, b);
            k->uncounted += b.start < k->seen ? 1 : 0;
        }
    }
    pass_live(k, passed, BUCKET_WALK_END);
    (void)has_read(k);
}

/* Returns the name of a tag whose null keeps the old series from being created, or NULL. */
static const char *lacking_tag(const struct view_restore *k)
{
    const struct table *t = k->map.fields.live;
    for (size_t i = 0; i < t->tag_count; i++) {
        const struct rollup_tag_source *tag = &k->tags[i];
        struct bytes value;
        if (t->tags[i].not_null && !t->tags[i].primary && tag->text == NULL &&
            (tag->kept == NULL || !tags_find(tags_of(k), tag->kept->id, &value))) {
            return tag->name;
        }
    }
    return NULL;
}

static void copy_series(struct view_restore *k, const struct tsdb_view *v,
                        const struct series *live, struct time_range times)
{
    const struct time_range old_times = {bucket_map_old_time(&k->map, times.first),
                                         bucket_map_old_time(&k->map, times.last)};
    bucket_walk_begin(&k->live_buckets, live, times);
    bucket_walk_begin(&k->old_buckets, k->series, old_times);
    bucket_walk_begin(&k->old_inputs, k->series, old_times);
    if (k->defaults != NULL) {
        bucket_walk_begin(&k->old_rows, k->series, old_times);
        bucket_walk_begin(&k->live_rows, live, times);
    }
    const struct table *t = k->map.fields.live;
    const char *lacking = lacking_tag(k);
    struct buf *record = bucket_writer_begin_series(&k->writer, times.last + 1);
    if (lacking == NULL) {
        rollup_record_put_tags(record, tags_of(k), k->tags, t->tag_count);
    } else if (live != NULL) {
        rollup_record_put_own_tags(record, series_tags(live, v->index), t);
    } else if (bucket_walk_seek(&k->old_buckets, INT64_MIN) != BUCKET_WALK_END) {
        sql_fail(k->restorer->x->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "an old series has no value for the tag \"%.63s\": drop its NOT NULL and repeat "
                 "the statement, or use AS",
                 lacking);
    }
    copy_buckets(k);
}

/* The view of a plan has the cutoffs of its snapshot, which a longer retention will clear. */
static int64_t live_cutoff(const struct view_restore *k)
{
    const struct restorer *r = k->restorer;
    return (restore_is_planning(r) ? catalog_table_of_id(r->plan.catalog, k->map.live->id)
                                   : k->map.live)
        ->time_floor;
}

/* A level that exists only in the plan is computed from its input. */
static uint64_t stored_id_of(const struct tsdb_view *v, uint64_t id)
{
    while (id != 0 && rollups_find(v->version->rollups, id) == NULL) {
        id = catalog_table_of_id(v->version->catalog, id)->declared.rollup.parent_id;
    }
    return id;
}

/* Compares some series with one state, which is pinned for only that long. */
static void copy_some(struct view_restore *k, const struct tsdb_view *v, const struct table *view)
{
    struct sql_context *c = k->restorer->x->context;
    const struct rollup_definition *d = &view->declared.rollup;
    int64_t first = rollup_round_up(&(struct bucket_scale){d->width, d->origin}, live_cutoff(k));
    if (first >= k->item->frozen) {
        k->series = NULL;
        return;
    }
    const struct time_range times = {first, k->item->frozen - 1};
    k->gaps.compared = times;
    size_t series_max = copy_pace_series_max(&k->restorer->pace, PINNED_SERIES_MAX);
    struct buf key = {0};
    k->writer = restore_bucket_writer(k->restorer, view);
    k->uncounted = 0;
    k->seen = k->source->previous != NULL
                  ? rollup_time_at(view->store, (int64_t)(k->source->previous->time_us / 1000))
                  : INT64_MIN;
    bucket_walk_init(&k->live_buckets, c, v, view, stored_id_of(v, view->id));
    begin_defaults(k, v);
    for (size_t i = 0; i < series_max && k->series != NULL && restore_source_continue(k->source);
         i++) {
        const struct series *s = NULL;
        field_map_key(&k->map.fields, tags_of(k), &key);
        if (k->closes_gaps) {
            (void)row_bag_add(&k->seen_series, hash128(buf_bytes(&key)));
        }
        struct err e;
        if (view_find_series(v, k->map.fields.live, buf_bytes(&key), &s, &e) == ERR_OK ||
            sql_fail_with(c, &e)) {
            copy_series(k, v, s, times);
        }
        k->series = series_cursor_next(k->cursor);
        restore_report_progress(k->restorer, view->name, "series", ++k->series_count,
                                series_set_total(k->map.fields.old->series));
    }
    bucket_writer_end(&k->writer);
    end_defaults(k);
    bucket_walk_deinit(&k->live_buckets);
    k->item->restored_count +=
        k->writer.loaded_count > k->uncounted ? k->writer.loaded_count - k->uncounted : 0;
    buf_deinit(&key);
}

static void pass_new_series(struct view_restore *k, const struct tsdb_view *v)
{
    struct sql_context *c = k->restorer->x->context;
    struct series_cursor *all = series_cursor_open(v, k->map.fields.live, series_all());
    struct err e;
    bucket_walk_init(&k->live_buckets, c, v, k->map.live, k->map.live->id);
    for (const struct series *s = NULL; has_read(k) && (s = series_cursor_next(all)) != NULL;) {
        if (!row_bag_take(&k->seen_series, hash128(s->key))) {
            bucket_walk_begin(&k->live_buckets, s, k->gaps.compared);
            pass_live(k, INT64_MIN, BUCKET_WALK_END);
        }
    }
    bucket_walk_deinit(&k->live_buckets);
    if (series_cursor_close(all, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
}

/* Gaps close only after the last series. */
static void update_gaps(struct view_restore *k, const struct tsdb_view *v)
{
    bool closes = k->closes_gaps && k->series == NULL;
    if (closes) {
        pass_new_series(k, v);
    }
    for (struct rollup_gap gap; rollup_compute_take_gap(k->old_buckets.compute, &gap);) {
        rollup_coverage_add(&k->old_gaps, gap);
    }
    gap_copy_commit(&k->gaps, k->restorer, &k->map, &k->old_gaps, closes);
}

/* Warns if the old level has a bucket before the cutoff of the live one. */
static void warn_of_expired(struct view_restore *k)
{
    const struct table *live = k->map.live;
    if (!table_is_history(live) || live_cutoff(k) == INT64_MIN) {
        return;
    }
    const struct time_range times = {k->old->time_floor,
                                     bucket_map_old_time(&k->map, live_cutoff(k) - 1)};
    struct bucket_walk walk;
    bucket_walk_init(&walk, k->restorer->x->context, k->source->view, k->old, k->old->id);
    struct series_cursor *all =
        series_cursor_open(k->source->view, k->map.fields.old, series_all());
    for (const struct series *s = series_cursor_next(all);
         s != NULL && times.first <= times.last && restore_source_continue(k->source);
         s = series_cursor_next(all)) {
        bucket_walk_begin(&walk, s, times);
        if (bucket_walk_seek(&walk, INT64_MIN) != BUCKET_WALK_END) {
            RESTORE_WARN(k->restorer,
                         "the oldest buckets of \"%s\" have expired, and are not restored: extend "
                         "that level with KEEP and repeat the statement, or use AS",
                         live->name);
            break;
        }
    }
    struct err e;
    if (walk.failure.code != ERR_OK) {
        restore_source_fail(k->source, &walk.failure);
    }
    bucket_walk_deinit(&walk);
    if (series_cursor_close(all, ERR_OK, &e) != ERR_OK) {
        restore_source_fail(k->source, &e);
    }
}

/* For a dry run: a view that is still to be created gets all old buckets. */
static void count_all(struct view_restore *k)
{
    for (; k->series != NULL && k->item->frozen > INT64_MIN && k->source->previous == NULL &&
           has_read(k);
         k->series = series_cursor_next(k->cursor)) {
        bucket_walk_begin(&k->old_buckets, k->series,
                          (struct time_range){INT64_MIN, k->item->frozen - 1});
        for (int64_t time = INT64_MIN;
             (time = bucket_walk_seek(&k->old_buckets, time)) != BUCKET_WALK_END; time++) {
            k->item->restored_count++;
        }
    }
    (void)has_read(k);
    k->series = NULL;
}

bool restore_buckets(const struct restore_source *s, struct restore_item *item,
                     const struct table *old)
{
    struct restorer *r = s->restorer;
    struct sql_context *c = r->x->context;
    struct view_restore k = {
        .restorer = r,
        .source = s,
        .item = item,
        .old = old,
        .gaps = {GAP_COPY_NO_TIMES, GAP_COPY_NO_TIMES, GAP_COPY_NO_TIMES, GAP_COPY_NO_TIMES},
        .seen_series.context = c};
    k.old_gaps = rollup_coverage_copy(&rollups_find(s->view->version->rollups, old->id)->coverage);
    k.cursor = series_cursor_open(
        s->view, catalog_table_of_id(s->catalog, old->declared.rollup.source_id), series_all());
    k.series = series_cursor_next(k.cursor);
    bucket_walk_init(&k.old_buckets, c, s->view, old, old->id);
    bucket_walk_init(&k.old_inputs, c, s->view, old, old->declared.rollup.parent_id);
    k.merges[0].rule = k.merges[1].rule =
        table_is_history(old) ? BUCKET_MERGE_BY_MEASURE : BUCKET_MERGE_WHOLE;
    if (item->live_id == 0) {
        count_all(&k);
    }
    for (bool is_first = s == &r->source; k.series != NULL && !sql_failed(c); is_first = false) {
        struct tsdb_view *v = NULL;
        const struct table *view = restore_pin(r, item, &v);
        if (view == NULL) {
            break;
        }
        bool fits = bucket_map_init(&k.map, s, old, v->version->catalog, view);
        copy_pace_to_live(&r->pace, r->x, r->database, k.map.fields.old);
        if (fits && is_first) {
            warn_of_expired(&k);
            k.closes_gaps = !restore_is_planning(r) &&
                            gap_copy_may_close(rollups_find(v->version->rollups, view->id));
        }
        if (fits) {
            k.tags = bucket_map_tags(&k.map, r->x->arena, v);
            copy_some(&k, v, view);
            update_gaps(&k, v);
        }
        bucket_map_deinit(&k.map);
        restore_unpin(r, v);
    }
    struct err e;
    bucket_walk_deinit(&k.old_buckets);
    bucket_walk_deinit(&k.old_inputs);
    bucket_merge_deinit(&k.merges[0]);
    bucket_merge_deinit(&k.merges[1]);
    rollup_coverage_deinit(&k.old_gaps);
    bucket_sum_deinit(&k.sum);
    bucket_sum_deinit(&k.planned);
    row_bag_deinit(&k.seen_series);
    if (series_cursor_close(k.cursor, ERR_OK, &e) != ERR_OK) {
        restore_source_fail(s, &e);
    }
    return !sql_failed(c);
}
