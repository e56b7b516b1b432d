/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the readable view of a session's temporary tables, and copies its rows into write requests
 * for compaction. */
#include "tsdb/temporary/temporary_reading.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/store/key_cache.h"
#include "tsdb/transaction/request_builder.h"

enum { REQUEST_SIZE = LIMIT_MIB };

struct temporary_reading *temporary_reading_open(struct catalog *catalog, struct settings *settings)
{
    struct temporary_reading *r = mem_zalloc(sizeof *r);
    r->references = 1;
    r->version.catalog = catalog_ref(catalog);
    r->version.settings = settings_ref(settings);
    r->version.parts = part_set_new();
    r->version.active = memory_new(1, DEDUP_OVERRIDE);
    r->empty.version = &r->version;
    r->empty.key_cache = key_cache_new(KEY_CACHE_SIZE_DEFAULT);
    r->empty.index = TEMPORARY_INDEX;
    r->overlay = overlay_open(&r->empty, catalog);
    return r;
}

void temporary_reading_unref(struct temporary_reading *r)
{
    if (r == NULL || --r->references > 0) {
        return;
    }
    overlay_close(r->overlay);
    memory_unref(r->version.active);
    part_set_unref(r->version.parts);
    settings_unref(r->version.settings);
    catalog_unref(r->version.catalog);
    key_cache_close(r->empty.key_cache);
    mem_free(r);
}

enum err_code temporary_reading_extend(struct temporary_reading *r, struct bytes steps,
                                       struct err *e)
{
    size_t before = r->steps_size;
    CHECK(before <= steps.size);
    if (before == steps.size) {
        return ERR_OK;
    }
    CHECK(r->references == 1);
    r->steps_size = steps.size;
    return overlay_add(r->overlay, bytes_of(steps.data + before, steps.size - before), e);
}

/* --- copying --- */

struct copy {
    const struct tsdb_view *view;
    const struct table *table;
    struct request_builder *builder; /* NULL: no rows are buffered */
    size_t size;                     /* bytes of the buffered rows */
    temporary_request_taker *take;
    void *self;
};

static void end_request(struct copy *k)
{
    if (k->builder != NULL) {
        struct buf request = {0};
        request_builder_encode(k->builder, &request);
        request_builder_close(k->builder);
        k->take(k->self, k->table, buf_bytes(&request));
        buf_deinit(&request);
    }
    k->builder = NULL;
    k->size = 0;
}

/* Buffers a row. Ends the current request first if the row would not fit, so a large row gets a
 * request of its own. */
static void add_row(struct copy *k, const struct write_series *series, const struct rows *rows,
                    size_t row)
{
    size_t size = k->table->row_size;
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        if (value_is_long(c->type) && c->nulls[row] == 0) {
            size += rows_string(rows, c->words[row]).size;
        }
    }
    if (k->size + size > REQUEST_SIZE) {
        end_request(k);
    }
    if (k->builder == NULL) {
        k->builder = request_builder_open(k->table);
    }
    k->size += size;
    request_builder_add_row(k->builder, series);
    uint8_t id[sizeof(uint64_t)];
    bytes_put_u64(id, (uint64_t)rows->times[row]);
    request_builder_put_written(
        k->builder,
        &(struct write_column){.type = k->table->columns[0].type, .values = {id, sizeof id}}, 0);
    for (size_t i = 0; i < rows->column_count; i++) {
        request_builder_put_stored(k->builder, rows, i, row);
    }
}

static enum err_code add_series(struct copy *k, const struct series *s, struct row_merge *merge,
                                struct rows *rows, struct err *e)
{
    const struct write_series series = {
        .key = s->key, .tags = series_tags(s, k->view->index), .hash = s->hash};
    enum err_code code = ERR_OK;
    row_merge_begin(merge);
    view_add_sources(k->view, s, merge);
    for (bool done = false; !done && code == ERR_OK;) {
        rows_clear(rows);
        code = row_merge_next(merge, rows, rows_batch_max(k->table->column_count), &done, e);
        for (size_t row = 0; code == ERR_OK && row < rows->count; row++) {
            add_row(k, &series, rows, row);
        }
    }
    return code;
}

static enum err_code add_table(struct copy *k, struct err *e)
{
    const struct table *t = k->table;
    size_t count = t->column_count - 1;
    uint32_t *places = mem_array(count + 1, sizeof *places);
    for (size_t i = 0; i < count; i++) {
        places[i] = (uint32_t)i + 1;
    }
    struct row_merge *merge =
        row_merge_new(&(struct row_range){t, places, count, INT64_MIN, INT64_MAX});
    struct rows rows;
    rows_init(&rows, t, places, count);
    enum err_code code = ERR_OK;
    for (size_t i = 0, end = active_series_count_at(t->series, k->view->index);
         i < end && code == ERR_OK; i++) {
        code = add_series(k, active_series_at(t->series, i), merge, &rows, e);
    }
    end_request(k);
    rows_deinit(&rows);
    row_merge_close(merge);
    mem_free(places);
    return code;
}

enum err_code temporary_reading_copy(struct temporary_reading *r, temporary_request_taker *take,
                                     void *self, struct err *e)
{
    struct copy k = {.view = overlay_view(r->overlay), .take = take, .self = self};
    const struct catalog *catalog = k.view->version->catalog;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < catalog_table_count(catalog) && code == ERR_OK; i++) {
        k.table = catalog_table(catalog, i);
        code = add_table(&k, e);
    }
    return code;
}
