/* SPDX-License-Identifier: Apache-2.0 */
/* Builds refresh commands on the leader. It recomputes the dirty buckets of a slice of series,
 * compares them with the stored buckets, and encodes only the differences. */
#include "tsdb/rollup/rollup_refresh.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/rollup_change.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/rollup/rollup_words.h"

/* A slice of a refresh ends at either limit. They bound the size of its log entry and the duration
 * of its job. */
enum { SLICE_SIZE = LIMIT_ENTRY_SIZE_MAX / 4, SLICE_WORK = 4 * SERIES_READER_STEP };
_Static_assert(SLICE_SIZE + LIMIT_SERIES_KEY_SIZE_MAX + (16 * ROLLUP_WORDS_MAX) <
                   LIMIT_ENTRY_SIZE_MAX - LIMIT_ENTRY_OVERHEAD_SIZE_MAX,
               "a slice with one more key and bucket of words fits in an entry");

struct refresher {
    const struct table *store;
    const struct table *source;
    bool lacks_room;             /* the series in memory fill their budget */
    struct refresh_wakes *wakes; /* NULL: any number of series may wake */
    bool waits;                  /* the slice has ended before a series that may not wake yet */
    struct bucket_scale scale;
    size_t word_count;
    struct rollup_compute *compute;
    struct dirty_times dirty;
    uint64_t work;
    bool has_progress; /* the slice clears a mark */
    struct buf series; /* the encoded series of the command body */
    struct buf run;    /* the encoded buckets of the current series */
    int64_t run_start; /* start time of the last bucket in 'run' */
    /* The stored buckets. */
    struct scan_request request;
    struct twin_room twin;
    struct series_reader *reader;
    struct rows old;
    size_t old_at;
    bool old_done;
};

static void open_refresher(struct refresher *r, const struct tsdb_view *v,
                           const struct rollup_state *s, struct rollup_engine *engine)
{
    const struct table *view = catalog_table_of_id(v->version->catalog, s->id);
    CHECK(view != NULL);
    /* Only a read of the level itself joins late rows with its frozen buckets. */
    uint64_t through_id = rollup_first_late(s) < INT64_MAX ? s->id : s->parent_id;
    *r = (struct refresher){
        .store = view->store,
        .source = catalog_table_of_id(v->version->catalog, s->source_id),
        .lacks_room = loaded_series_lack_room(v->loaded),
        .scale = s->scale,
        .word_count = rollup_word_count(&view->declared.rollup),
        .compute = rollup_compute_open(v, view, through_id, engine),
        .request = {.table = view->store, .from = INT64_MIN, .until = INT64_MAX},
    };
    dirty_times_init(&r->dirty, &s->marks);
    uint32_t *positions = arena_array(&r->request.arena, r->word_count, sizeof *positions);
    for (size_t i = 0; i < r->word_count; i++) {
        positions[i] = (uint32_t)i + 1;
    }
    r->request.positions = positions;
    r->request.read_count = r->word_count;
    r->reader = series_reader_new(v, &r->request);
    rows_init(&r->old, r->store, positions, r->word_count);
}

static void close_refresher(struct refresher *r)
{
    rollup_compute_close(r->compute);
    dirty_times_deinit(&r->dirty);
    buf_deinit(&r->series);
    buf_deinit(&r->run);
    series_reader_close(r->reader);
    rows_deinit(&r->old);
    scan_request_deinit(&r->request);
}

static bool is_large(const struct refresher *r)
{
    return r->series.size + r->run.size >= SLICE_SIZE;
}

static bool is_full(const struct refresher *r)
{
    return is_large(r) ||
           r->work + rollup_compute_work(r->compute) + series_reader_work(r->reader) >= SLICE_WORK;
}

/* --- comparing with the stored buckets --- */

/* Reads more stored buckets if necessary, so that the next one, if any, is at 'old_at'. */
static enum err_code read_old(struct refresher *r, struct err *e)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && r->old_at == r->old.count && !r->old_done) {
        rows_clear(&r->old);
        r->old_at = 0;
        code =
            series_reader_next(r->reader, &r->old, rows_batch_max(r->word_count), &r->old_done, e);
    }
    return code;
}

static bool is_stored(const struct refresher *r, const uint64_t *words)
{
    struct cursor strings = cursor_of(rollup_compute_strings(r->compute));
    for (size_t i = 0; i < r->word_count; i++) {
        uint64_t old = r->old.columns[i].words[r->old_at];
        if (value_is_long(r->old.columns[i].type)
                ? !bytes_equal(rows_string(&r->old, old), cursor_take(&strings, words[i]))
                : old != words[i]) {
            return false;
        }
    }
    return true;
}

/* Takes the earlier of the next computed and the next stored bucket, and returns its start. */
static int64_t compare_next(struct refresher *r, size_t *at)
{
    bool has_new = *at < rollup_compute_count(r->compute);
    bool has_old = r->old_at < r->old.count;
    int64_t start = has_new ? rollup_compute_start(r->compute, *at) : INT64_MAX;
    if (has_old && (!has_new || r->old.times[r->old_at] < start)) {
        start = r->old.times[r->old_at++];
        rollup_run_put(&r->run, &r->run_start, start, NULL, 0);
        return start;
    }
    bool replaces = has_old && r->old.times[r->old_at] == start;
    if (!replaces || !is_stored(r, rollup_compute_words(r->compute, *at))) {
        rollup_compute_put(r->compute, *at, &r->run, &r->run_start);
    }
    (*at)++;
    r->old_at += replaces ? 1 : 0;
    return start;
}

/* Encodes the buckets between 'from' and *reached that differ from the stored ones. Lowers *reached
 * if the slice becomes too large. */
static enum err_code put_differences(struct refresher *r, const struct series *s, int64_t from,
                                     int64_t *reached, struct err *e)
{
    const struct series *twin = rollup_twin_find(r->store, s->id, &r->twin);
    rows_clear(&r->old);
    r->old_at = 0;
    r->old_done = twin == NULL;
    if (twin != NULL) {
        series_reader_begin_within(r->reader, twin, from, *reached);
    }
    for (size_t at = 0;;) {
        enum err_code code = read_old(r, e);
        if (code != ERR_OK ||
            (at == rollup_compute_count(r->compute) && r->old_at == r->old.count)) {
            return code;
        }
        int64_t start = compare_next(r, &at);
        if (is_large(r)) {
            *reached = rollup_round_up(&r->scale, start + 1) - 1;
            return ERR_OK;
        }
    }
}

/* --- a slice --- */

/* Refreshes the dirty time ranges of one series. *time_last gets the last time covered, as in
 * struct rollup_slice. */
static enum err_code put_ranges(struct refresher *r, const struct series *s,
                                const struct time_ranges *dirty, int64_t *time_last, struct err *e)
{
    int64_t next = INT64_MIN; /* the first time that is not done */
    for (size_t i = 0; i < dirty->count;) {
        const struct time_range *range = &dirty->items[i];
        int64_t from = next > range->first ? next : range->first;
        int64_t reached = from;
        enum err_code code = rollup_compute_run(r->compute, s, from, range->last, &reached, e);
        /* Keep the progress; the next slice starts at the failing bucket. */
        if (code == ERR_INVALID && next > INT64_MIN) {
            *time_last = next - 1;
            return ERR_OK;
        }
        if (code == ERR_OK) {
            code = put_differences(r, s, from, &reached, e);
            r->has_progress = true;
        }
        i += reached == range->last ? 1 : 0;
        if (code != ERR_OK || (i < dirty->count && is_full(r))) {
            *time_last = reached;
            return code;
        }
        next = reached + 1; /* cannot overflow, because marks end before the watermark */
    }
    return ERR_OK;
}

/* Storing buckets wakes an ended series. ERR_FULL: there is no room for that now. */
static enum err_code check_waking(struct refresher *r, const struct series *s, struct err *e)
{
    const struct series_set *set = r->source->series;
    if (series_set_ended(set) == NULL || series_set_find(set, s->hash, s->key) != NULL) {
        return ERR_OK;
    }
    if (r->lacks_room && !rollup_twin_exists(r->store, s->id)) {
        return err_set(e, ERR_FULL,
                       "the first buckets of ended series wait until series take less "
                       "than their memory budget: add memory, or drop the view");
    }
    r->waits = r->wakes != NULL && !refresh_wakes_take(r->wakes, s);
    return r->waits ? err_set(e, ERR_FULL, "the buckets of ended series wait until others retire")
                    : ERR_OK;
}

static enum err_code put_series(struct refresher *r, const struct series *s, int64_t *time_last,
                                struct err *e)
{
    buf_reset(&r->run);
    r->run_start = INT64_MIN;
    r->work += 1 + (r->dirty.marks.count / 8);
    enum err_code code = put_ranges(r, s, dirty_times_of(&r->dirty, s->id), time_last, e);
    if (code == ERR_OK && r->run.size > 0) {
        code = check_waking(r, s, e);
    }
    if (code == ERR_OK && r->run.size > 0) {
        buf_put_blob(&r->series, s->key);
        buf_put_blob(&r->series, buf_bytes(&r->run));
        buf_reset(&r->run);
    }
    return code;
}

/* Ends a slice because the series 's' cannot be computed. A slice that has made progress ends
 * before that series. Otherwise the slice fails and also covers the following series that fail, so
 * that the pass gets past them. */
static enum err_code stop_at_failure(struct refresher *r, struct series_cursor *cursor,
                                     const struct series *s, struct rollup_slice *slice)
{
    slice->time_last = INT64_MAX;
    if (r->has_progress) {
        slice->series_last = s->id - 1;
        return ERR_OK;
    }
    while (!r->has_progress) {
        struct err ignored;
        slice->series_last = s->id;
        s = series_cursor_next(cursor);
        if (s == NULL || is_full(r)) {
            break;
        }
        (void)!put_series(r, s, &(int64_t){0}, &ignored);
    }
    return ERR_INVALID;
}

static bool is_marked(const void *marks, const struct ended_bounds *b)
{
    const struct rollup_marks *all = marks;
    for (size_t i = 0; i < all->count; i++) {
        const struct rollup_mark *m = &all->items[i];
        if (m->series_first <= b->id_last && m->series_last >= b->id_first &&
            m->first <= b->time_last && m->last >= b->time_first) {
            return true;
        }
    }
    return false;
}

/* Opens the source's series from 'id' on, without the ended ones that no mark concerns (rule Y8). */
static struct series_cursor *open_series(const struct tsdb_view *v, const struct rollup_state *s,
                                         uint64_t id)
{
    struct series_choice choice = series_all();
    choice.overlaps = is_marked;
    choice.context = &s->marks;
    struct series_cursor *cursor =
        series_cursor_open(v, catalog_table_of_id(v->version->catalog, s->source_id), choice);
    series_cursor_seek(cursor, id);
    return cursor;
}

static enum err_code put_slice(struct refresher *r, struct series_cursor *cursor,
                               struct rollup_slice *slice, struct err *e)
{
    for (const struct series *s; (s = series_cursor_next(cursor)) != NULL;) {
        bool had_progress = r->has_progress;
        enum err_code code = put_series(r, s, &slice->time_last, e);
        if (r->waits && had_progress) {
            slice->series_last = s->id - 1;
            slice->time_last = INT64_MAX;
            return ERR_OK;
        }
        if (code == ERR_INVALID) {
            return stop_at_failure(r, cursor, s, slice);
        }
        if (code != ERR_OK || slice->time_last < INT64_MAX ||
            (is_full(r) && series_cursor_peek(cursor) != UINT64_MAX)) {
            slice->series_last = s->id;
            return code;
        }
        /* This series is clean, and so are all series up to the next mark. */
        if (r->dirty.ranges.count == 0) {
            uint64_t last = r->dirty.series_last;
            series_cursor_seek(cursor, last < UINT64_MAX ? last + 1 : last);
        }
    }
    return ERR_OK;
}

/* The hidden state view of a rewrite cannot be refreshed yet, because its query still names the
 * table that the rewrite will replace. */
static bool is_hidden_state_view(const struct version *v, uint64_t id)
{
    const struct declarations *d = &catalog_table_of_id(v->catalog, id)->declared;
    return d->is_filling && rollup_has_states(&d->rollup);
}

/* Advances the pass to the next view with dirty buckets. Returns NULL at the end of the pass. */
static const struct rollup_state *find_dirty(const struct version *v, struct rollup_pass *pass)
{
    const struct rollups *all = v->rollups;
    for (size_t i = 0; i < rollups_count(all); i++) {
        const struct rollup_state *s = all->items[i];
        if (s->id > pass->view_id) {
            *pass = (struct rollup_pass){.view_id = s->id};
        }
        for (size_t k = 0; s->id == pass->view_id && k < s->marks.count; k++) {
            if (s->marks.items[k].series_last >= pass->series_id &&
                !is_hidden_state_view(v, s->id)) {
                return s;
            }
        }
    }
    *pass = (struct rollup_pass){0};
    return NULL;
}

static void put_gaps(struct refresher *r, struct buf *body)
{
    struct rollup_coverage gaps = {0};
    for (struct rollup_gap gap; rollup_compute_take_gap(r->compute, &gap);) {
        rollup_coverage_add(&gaps, gap);
    }
    if (gaps.count > 0) {
        struct buf encoded = {0};
        rollup_coverage_encode(&gaps, &encoded);
        buf_put_varint(body, 0);
        buf_put_blob(body, buf_bytes(&encoded));
        buf_deinit(&encoded);
    }
    rollup_coverage_deinit(&gaps);
}

enum err_code rollup_refresh_make(const struct tsdb_view *v, struct rollup_engine *engine,
                                  struct rollup_pass *pass, struct buf *body, struct err *e)
{
    return rollup_refresh_make_within(v, engine, pass, NULL, body, e);
}

enum err_code rollup_refresh_make_within(const struct tsdb_view *v, struct rollup_engine *engine,
                                         struct rollup_pass *pass, struct refresh_wakes *wakes,
                                         struct buf *body, struct err *e)
{
    const struct rollup_state *s = find_dirty(v->version, pass);
    if (s == NULL) {
        return ERR_OK;
    }
    struct refresher r;
    struct rollup_slice slice = {pass->series_id, UINT64_MAX, INT64_MAX};
    open_refresher(&r, v, s, engine);
    r.wakes = wakes;
    if (wakes != NULL) {
        refresh_wakes_set_bounds(wakes, v, r.source);
    }
    struct series_cursor *cursor = open_series(v, s, slice.series_first);
    enum err_code code = series_cursor_close(cursor, put_slice(&r, cursor, &slice, e), e);
    if (code == ERR_OK) {
        put_gaps(&r, body);
        buf_put_varint(body, s->id);
        buf_put_varint(body, v->index);
        buf_put_varint(body, slice.series_first);
        buf_put_varint(body, slice.series_last);
        buf_put_u64(body, (uint64_t)slice.time_last);
        buf_put_bytes(body, buf_bytes(&r.series));
    } else {
        (void)err_wrap(e, "materialized view %s.%s", r.store->database, r.store->name);
    }
    close_refresher(&r);
    if ((code != ERR_OK && code != ERR_INVALID) || r.waits || slice.series_last == UINT64_MAX) {
        *pass = (struct rollup_pass){.view_id = s->id + 1};
    } else {
        pass->series_id = slice.series_last + (slice.time_last == INT64_MAX ? 1 : 0);
    }
    return code;
}

enum err_code rollup_refresh_find_stuck(const struct tsdb_view *v, struct rollup_engine *engine,
                                        struct rollup_walk *walk, struct buf *body, struct err *e)
{
    const struct rollup_state *state = rollups_find(v->version->rollups, walk->view_id);
    CHECK(state != NULL);

    struct rollup_marks earlier = state->marks; /* the marks are sorted by log index */
    while (earlier.count > 0 && earlier.items[earlier.count - 1].index > walk->index) {
        earlier.count--;
    }
    struct dirty_times awaited;
    struct refresher r;
    dirty_times_init(&awaited, &earlier);
    open_refresher(&r, v, state, engine);
    enum err_code code = ERR_OK;
    struct series_cursor *cursor = open_series(v, state, walk->series_id);
    const struct series *s = NULL;
    while ((s = series_cursor_next(cursor)) != NULL && body->size < SLICE_SIZE && !is_full(&r)) {
        if (dirty_times_of(&awaited, s->id)->count == 0) {
            continue;
        }
        struct time_range first = dirty_times_of(&r.dirty, s->id)->items[0];
        code = rollup_compute_run(r.compute, s, first.first, first.last, &(int64_t){0}, e);
        if (code != ERR_INVALID) {
            break;
        }
        rollup_change_put_key(body, s->key);
    }
    walk->series_id = s != NULL ? s->id : UINT64_MAX;
    close_refresher(&r);
    dirty_times_deinit(&awaited);
    return series_cursor_close(cursor, code == ERR_INVALID ? ERR_OK : code, e);
}

enum err_code rollup_refresh_read(struct bytes body, struct rollup_refresh *out, struct err *e)
{
    struct cursor in = cursor_of(body);
    out->view_id = cursor_varint(&in);
    out->gaps = (struct bytes){0};
    if (out->view_id == 0) {
        out->gaps = cursor_blob(&in);
        in.bad = in.bad || out->gaps.size == 0;
        out->view_id = cursor_varint(&in);
    }
    out->index = cursor_varint(&in);
    out->slice.series_first = cursor_varint(&in);
    out->slice.series_last = cursor_varint(&in);
    out->slice.time_last = (int64_t)cursor_u64(&in);
    out->series = cursor_take(&in, in.size);
    return in.bad || out->slice.series_first > out->slice.series_last
               ? err_set(e, ERR_INVALID, "the refresh of a materialized view is malformed")
               : ERR_OK;
}
