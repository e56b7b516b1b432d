/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the buckets of a materialized view with those of a level of history, series by series. */
#include "tsdb/rollup/history_adopt.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"

/* A level begins with MIN and MAX of the time. */
enum { WORD_EARLIEST = 1, WORD_LATEST = 3 };

struct history_adoption {
    const struct tsdb_view *tsdb_view;
    const struct table *source;
    const struct table *level;
    struct table *widened; /* the view, with the width of the level */
    struct rollup_compute *of_view;
    struct rollup_compute *of_level;
    struct bucket_converter *converter;
    struct series_cursor *cursor;
    const struct series *series;
    int64_t end;
    int64_t reached; /* the last time of 'series' that is done */
    struct buf record;
    uint64_t words[ROLLUP_WORDS_MAX];
    struct rollup_tag_source tags[LIMIT_TAGS_MAX];
};

struct history_adoption *history_adoption_open(const struct tsdb_view *v, const struct table *view,
                                               const struct table *level, int64_t end)
{
    const struct rollup_definition *d = &level->declared.rollup;
    CHECK(end > INT64_MIN);
    CHECK(view->declared.rollup.source_id == d->source_id);
    struct history_adoption *a = mem_zalloc(sizeof *a);
    a->tsdb_view = v;
    a->source = catalog_table_of_id(v->version->catalog, d->source_id);
    a->level = level;
    a->widened = table_copy(view);
    a->widened->declared.rollup.width = d->width;
    a->widened->declared.rollup.origin = d->origin;
    a->of_view = rollup_compute_open(v, a->widened, view->id, NULL);
    a->of_level = rollup_compute_open(v, level, level->id, NULL);
    a->converter = bucket_converter_open(&view->declared.rollup, d, a->source, NULL);
    a->cursor = series_cursor_open(v, a->source, series_all());
    a->end = end;
    a->reached = end - 1;
    for (size_t i = 0; i < a->source->tag_count; i++) {
        a->tags[i] = (struct rollup_tag_source){a->source->tags[i].name, &a->source->tags[i], NULL};
    }
    return a;
}

void history_adoption_close(struct history_adoption *a)
{
    (void)!series_cursor_close(a->cursor, ERR_OK, NULL);
    bucket_converter_close(a->converter);
    rollup_compute_close(a->of_level);
    rollup_compute_close(a->of_view);
    table_unref(a->widened);
    buf_deinit(&a->record);
    mem_free(a);
}

/* The view's first() and last() tell the times of the first and the last row. */
static void take_times(struct history_adoption *a, const uint64_t *words, int64_t start)
{
    const struct rollup_definition *d = &a->widened->declared.rollup;
    const uint64_t *at = words + 1;
    for (size_t i = 0; i < d->measure_count; i++) {
        const struct rollup_measure *m = &d->measures[i];
        if (m->with_nulls && at[0] != 0) {
            uint64_t *time =
                a->words + (m->function == MEASURE_FIRST ? WORD_EARLIEST : WORD_LATEST);
            time[0] = 1; /* fewer than the rows, by which a read knows an adopted bucket */
            time[1] = (uint64_t)start + at[2];
        }
        at += rollup_measure_word_count(m);
    }
}

static void keep_own_measures(struct history_adoption *a, const uint64_t *own)
{
    const struct rollup_definition *d = &a->level->declared.rollup;
    bool is_complete = own[0] >= a->words[0];
    a->words[0] = is_complete ? own[0] : a->words[0];
    for (size_t i = 0, word = 1; i < d->measure_count; i++) {
        size_t count = rollup_measure_word_count(&d->measures[i]);
        if (own[word] != 0 && (is_complete || a->words[word] == 0)) {
            memcpy(a->words + word, own + word, count * sizeof *own);
        }
        word += count;
    }
}

/* 'own' is the level's bucket, or NULL. Only that can have strings. */
static void put_merged(struct history_adoption *a, size_t i, const uint64_t *own, int64_t *before)
{
    const uint64_t *words = rollup_compute_words(a->of_view, i);
    int64_t start = rollup_compute_start(a->of_view, i);
    enum err_code code = bucket_convert_words(a->converter, words, a->words, NULL);
    CHECK(code == ERR_OK); /* no type changes */
    take_times(a, words, start);
    if (own != NULL) {
        keep_own_measures(a, own);
    }
    rollup_run_put(&a->record, before, start, a->words,
                   rollup_word_count(&a->level->declared.rollup));
    if (own != NULL) {
        buf_put_bytes(&a->record, rollup_compute_strings(a->of_level));
    }
}

static int64_t start_at(const struct rollup_compute *c, size_t i)
{
    return i < rollup_compute_count(c) ? rollup_compute_start(c, i) : INT64_MAX;
}

/* The level's own buckets are written too, because a load removes those that it freezes. */
static void put_buckets(struct history_adoption *a)
{
    int64_t before = INT64_MIN;
    for (size_t i = 0, k = 0;;) {
        int64_t of_view = start_at(a->of_view, i);
        int64_t of_level = start_at(a->of_level, k);
        int64_t start = of_view < of_level ? of_view : of_level;
        if (start > a->reached) {
            return;
        }
        if (a->record.size >= LIMIT_MIB) {
            a->reached = start - 1;
            return;
        }
        if (a->record.size == 0) {
            rollup_record_begin(&a->record, &a->level->declared.rollup, a->end);
            rollup_record_put_tags(&a->record, series_tags(a->series, a->tsdb_view->index), a->tags,
                                   a->source->tag_count);
        }
        if (of_view == start) {
            put_merged(a, i++, of_level == start ? rollup_compute_words(a->of_level, k++) : NULL,
                       &before);
        } else {
            rollup_compute_put(a->of_level, k++, &a->record, &before);
        }
    }
}

enum err_code history_adoption_next(struct history_adoption *a, struct bytes *record, bool *done,
                                    struct err *e)
{
    int64_t from = a->reached + 1;
    if (from == a->end) {
        a->series = series_cursor_next(a->cursor);
        from = a->level->time_floor;
        from = rollup_round_up(&(struct bucket_scale){a->level->declared.rollup.width,
                                                      a->level->declared.rollup.origin},
                               from);
    }
    *record = (struct bytes){0};
    *done = a->series == NULL || from >= a->end;
    if (*done) {
        return series_cursor_check(a->cursor, e);
    }
    enum err_code code =
        rollup_compute_run(a->of_view, a->series, from, a->end - 1, &a->reached, e);
    if (code == ERR_OK) {
        code = rollup_compute_run(a->of_level, a->series, from, a->reached, &a->reached, e);
    }
    if (code == ERR_OK) {
        buf_reset(&a->record);
        put_buckets(a);
        *record = buf_bytes(&a->record);
    }
    return code;
}
