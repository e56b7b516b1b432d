/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches a row of an ordinary table by row id. It searches memtables and parts from newest to
 * oldest, and applies tombstones. */
#include "tsdb/query/row_fetch.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/store/row_journal.h"

struct row_fetch {
    const struct tsdb_view *view;
    const struct table *table;
    struct part *const *parts;
    struct part_source *sources; /* one for each part */
    size_t part_count;
    struct buf key;

    /* Cached state of the most recently used series. */
    int64_t block;               /* the series' block of row ids; -1: none */
    const struct series *series; /* NULL if the view has no series for 'block' */
    struct view_memory memory[VIEW_MEMORY_MAX];
    size_t memory_count;
    struct series_tombstones marks;
    struct hidden *hidden;
    size_t hidden_count;
};

struct row_fetch *row_fetch_open(const struct tsdb_view *v, const struct table *table)
{
    CHECK(table_has_row_ids(table));
    struct row_fetch *f = mem_zalloc(sizeof *f);
    f->view = v;
    f->table = table;
    f->parts = v->version->parts->items[VGROUP_ORDINARY];
    f->part_count = v->version->parts->counts[VGROUP_ORDINARY];
    f->sources = mem_array(f->part_count + 1, sizeof *f->sources);
    f->hidden = mem_array(tombstones_count(v->version->tombstones) + 1, sizeof *f->hidden);
    f->block = -1;
    return f;
}

void row_fetch_close(struct row_fetch *f)
{
    if (f == NULL) {
        return;
    }
    for (size_t i = 0; i < f->part_count; i++) {
        part_source_deinit(&f->sources[i]);
    }
    mem_free(f->sources);
    mem_free(f->hidden);
    buf_deinit(&f->key);
    mem_free(f);
}

static void enter_series(struct row_fetch *f, int64_t block)
{
    const struct tombstones *tombstones = f->view->version->tombstones;
    uint8_t value[sizeof(uint64_t)];
    bytes_put_u64(value, (uint64_t)block);
    buf_reset(&f->key);
    tags_put(&f->key, f->table->tags[0].id, bytes_of(value, sizeof value));
    struct bytes key = buf_bytes(&f->key);
    const struct series *s = series_set_find(f->table->series, series_key_hash(key), key);
    f->block = block;
    f->series = s != NULL && s->index_created <= f->view->index ? s : NULL;
    if (f->series != NULL) {
        f->memory_count = view_find_memory(f->view, s, f->memory);
        row_tombstones_find(tombstones_of_rows(tombstones), s->id, &f->marks);
        f->hidden_count = tombstones_find(tombstones, f->table->id, s->id, f->hidden);
    }
}

/* Whether the row was deleted after that index. */
static bool is_hidden(const struct row_fetch *f, int64_t row_id, uint64_t index)
{
    for (size_t i = 0; i < f->hidden_count; i++) {
        const struct hidden *h = &f->hidden[i];
        if (h->index > index && row_id >= h->from && row_id <= h->until) {
            return true;
        }
    }
    return series_tombstones_touch(&f->marks, index, row_id, row_id);
}

static const struct row_version *find_in_memory(const struct row_fetch *f, int64_t row_id)
{
    const struct row_version *v = NULL;
    for (size_t i = 0; i < f->memory_count && v == NULL; i++) {
        int64_t from = row_id;
        v = row_directory_next(memory_series_directory(f->memory[i].rows), &from, row_id,
                               f->memory[i].index);
    }
    return v;
}

static enum err_code append_from_parts(struct row_fetch *f, int64_t row_id, struct rows *rows,
                                       struct err *e)
{
    const struct part_range range = {f->table->id, f->series->id, row_id, row_id};
    size_t before = rows->count;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < f->part_count && rows->count == before && code == ERR_OK; i++) {
        struct part *p = f->parts[i];
        const struct extent *x = extents_find(part_extents(p), f->table->id);
        if (x != NULL && x->time_first <= row_id && x->time_last >= row_id &&
            !is_hidden(f, row_id, part_info(p)->index_deletes)) {
            part_source_move(&f->sources[i], p, &range);
            code = part_source_append_row(&f->sources[i], rows, e);
        }
    }
    return code;
}

enum err_code row_fetch_append(struct row_fetch *f, int64_t row_id, struct rows *rows,
                               const struct series **series, struct err *e)
{
    *series = NULL;
    if (row_id >= 0 && row_id / ROW_IDS_PER_SERIES != f->block) {
        enter_series(f, row_id / ROW_IDS_PER_SERIES);
    }
    if (row_id < 0 || f->series == NULL) {
        return ERR_OK;
    }
    size_t before = rows->count;
    enum err_code code = ERR_OK;
    const struct row_version *v = find_in_memory(f, row_id);
    if (v == NULL) {
        code = append_from_parts(f, row_id, rows, e);
    } else if (!is_hidden(f, row_id, row_version_index(v))) {
        memory_chunk_append_row(v->chunk, v->row, rows);
    }
    *series = rows->count > before ? f->series : NULL;
    return code;
}
