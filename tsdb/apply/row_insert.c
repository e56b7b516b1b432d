/* SPDX-License-Identifier: Apache-2.0 */
/* Creates the new series of a write batch, and inserts its rows into the memory tables. */
#include "tsdb/apply/row_insert.h"

#include "tsdb/series/series_limits.h"
#include "tsdb/store/grouped_batch.h"

/* The approximate bytes that a series takes in a manifest, apart from its tags. */
enum { MANIFEST_SERIES_SIZE = 16 };

/* A row's memory is prefetched in stages. Each stage runs this many rows, or one run of rows, ahead
 * of the next. */
#define STAGE_ROWS ((size_t)6)

enum err_code row_insert_check_room(const struct tsdb *db, uint64_t count, uint64_t size,
                                    struct err *e)
{
    const struct version *v = db->versions.current;
    struct series_limits limits = series_limits_of(v->catalog, v->settings);
    return series_limits_check(&limits, v->catalog,
                               (struct series_usage){db->series_count, db->series_size},
                               (struct series_usage){count, size}, e);
}

void row_insert_make_series(struct tsdb *db, struct write_batch *w, uint64_t index)
{
    for (size_t i = 0; i < w->series_count; i++) {
        struct write_series *s = &w->series[i];
        if (i + SERIES_PREFETCH_DISTANCE < w->series_count &&
            s[SERIES_PREFETCH_DISTANCE].series == NULL) {
            const struct write_series *ahead = &s[SERIES_PREFETCH_DISTANCE];
            series_set_prefetch_new(w->table->series, ahead->hash, ahead->key);
        }
        if (!s->used || s->series != NULL) {
            continue;
        }
        /* The batch may list the same series twice. */
        s->series = series_set_find(w->table->series, s->hash, s->key);
        if (s->series == NULL) {
            s->series =
                series_set_add(w->table->series, db->series_id_next++, index, s->key, s->tags);
            if (table_counts_series(w->table)) {
                db->series_count++;
                db->series_size += s->key.size + s->tags.size;
            }
            db_grow_manifest(db, MANIFEST_SERIES_SIZE + s->tags.size);
            /* The new series may be empty, if its rows have already expired. */
            if (w->table->time_floor > INT64_MIN) {
                atomic_store_explicit(&db->emptied_index, index, memory_order_relaxed);
            }
        }
    }
}

static void prefetch_row(const struct memory *memory, const struct write_batch *w, size_t row,
                         enum memtable_stage stage)
{
    const struct series *series = write_batch_series(w, row)->series;
    memtable_prefetch(memory->tables[series->vgroup], series, stage);
}

static void store_runs(struct tsdb *db, const struct write_batch *w, uint64_t index, size_t from,
                       size_t end)
{
    struct memory *memory = db->versions.current->active;
    bool may_replace =
        (!table_has_row_ids(w->table) || db_is_weakened(db, TSDB_WEAKEN_ROW_VERSIONS)) &&
        versions_active_is_unread(&db->versions);
    while (from < end) {
        size_t to = write_batch_run_end(w, from, end);
        size_t stage = to - from > STAGE_ROWS ? to - from : STAGE_ROWS;
        if (to + 4 * stage < end) {
            series_prefetch(write_batch_series(w, to + 4 * stage)->series, 0);
        }
        if (to + 3 * stage < end) {
            prefetch_row(memory, w, to + 3 * stage, MEMTABLE_SERIES);
            prefetch_row(memory, w, to + 2 * stage, MEMTABLE_CHUNK);
            prefetch_row(memory, w, to + stage, MEMTABLE_SLOTS);
        }
        struct series *series = write_batch_series(w, from)->series;
        struct memtable *rows = memory->tables[series->vgroup];
        bool replaced =
            may_replace && to - from == 1 && memtable_replace(rows, series, index, w, from);
        if (!replaced) {
            memtable_append(rows, series, index, w, from, to);
        }
        from = to;
    }
}

void row_insert_store(struct tsdb *db, const struct write_batch *w, uint64_t index, size_t from,
                      size_t end)
{
    struct grouped_batch grouped;
    if (from == 0 && end == w->row_count && grouped_batch_init(&grouped, w)) {
        store_runs(db, &grouped.batch, index, from, end);
        grouped_batch_deinit(&grouped);
    } else {
        store_runs(db, w, index, from, end);
    }
}

void row_insert_store_from(struct tsdb *db, const struct write_batch *w, uint64_t index,
                           size_t from, size_t end, int64_t cutoff)
{
    while (from < end) {
        size_t to = cutoff == INT64_MIN ? end : from;
        while (to < end && write_batch_time(w, to) >= cutoff) {
            to++;
        }
        row_insert_store(db, w, index, from, to);
        from = to + 1;
    }
}
