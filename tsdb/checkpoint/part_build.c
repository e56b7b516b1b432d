/* SPDX-License-Identifier: Apache-2.0 */
/* Builds a part series by series, in id order. It merges each series' rows from a memtable or from
 * input parts, omits deleted and expired rows, and splits the rest into blocks. Short series share
 * a block. A full block that needs no change is copied without decoding. */
#include "tsdb/checkpoint/part_build.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/pages.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/ended_set.h"
#include "tsdb/catalog/series.h"
#include "tsdb/codec/bundle.h"
#include "tsdb/query/series_span.h"
#include "tsdb/store/part_writer.h"
#include "tsdb/store/row_merge.h"
#include "tsdb/store/written_columns.h"

static const uint16_t part_versions[] = {
    [CLUSTER_VERSION_1] = PART_VERSION,
    [CLUSTER_VERSION_2] = PART_VERSION_SHARED,
    [CLUSTER_VERSION_3] = PART_VERSION_EQUAL_TIMES,
    [CLUSTER_VERSION_4] = PART_VERSION_BUNDLES,
    [CLUSTER_VERSION_5] = PART_VERSION_BUNDLES,
    [CLUSTER_VERSION_6] = PART_VERSION_TEXT,
    [CLUSTER_VERSION_7] = PART_VERSION_TEXT,
};

_Static_assert(sizeof part_versions / sizeof *part_versions == CLUSTER_VERSION_MAX + 1,
               "each cluster version has a part version");

/* One series that may have rows to write. */
struct item {
    uint64_t id;                        /* series id */
    const struct table *table;          /* the table's version at part_content.index */
    const struct memory_series *memory; /* NULL: the rows come from parts */
};

struct part_build {
    struct part_content content;
    struct part_info info;
    struct part_writer *writer;
    bool unreadable;
    struct item *items; /* by rising id */
    size_t count;
    size_t capacity;
    /* borrowed; the older parts whose times may overlap the rows in memory. */
    struct part **beneath;
    size_t beneath_count;
    struct written_columns written;
    size_t at;       /* position of the item being written */
    bool begun;      /* the row merge for item 'at' has started */
    bool has_blocks; /* the current series has already written a block of its own */
    /* Per-table state, reused for consecutive series of the same table. */
    const struct table *table;
    uint32_t *places;
    struct row_merge *merge;
    struct rows rows;
    struct rows rest;
};

/* --- listing the series to write --- */

enum { DIGIT_BITS = 11, DIGIT_MASK = (1 << DIGIT_BITS) - 1 };

static void sort_by_digit(const struct item *from, struct item *to, size_t count, unsigned shift)
{
    size_t starts[DIGIT_MASK + 2] = {0};
    for (size_t i = 0; i < count; i++) {
        starts[(from[i].id >> shift & DIGIT_MASK) + 1]++;
    }
    for (size_t digit = 1; digit <= DIGIT_MASK; digit++) {
        starts[digit] += starts[digit - 1];
    }
    for (size_t i = 0; i < count; i++) {
        to[starts[from[i].id >> shift & DIGIT_MASK]++] = from[i];
    }
}

/* A radix sort, because qsort() takes about as long as writing a short series. */
static void sort_items(struct part_build *x)
{
    bool sorted = true;
    uint64_t varying = 0; /* the bits in which the ids differ */
    for (size_t i = 1; i < x->count; i++) {
        sorted = sorted && x->items[i - 1].id < x->items[i].id;
        varying |= x->items[i - 1].id ^ x->items[i].id;
    }
    if (sorted) {
        return;
    }
    struct item *spare = mem_alloc(x->capacity * sizeof *spare);
    pages_prefer_large(spare, x->count * sizeof *spare);
    for (unsigned shift = 0; varying != 0; shift += DIGIT_BITS, varying >>= DIGIT_BITS) {
        struct item *items = x->items;
        sort_by_digit(items, spare, x->count, shift);
        x->items = spare;
        spare = items;
    }
    mem_free(spare);
}

static void add_item(struct part_build *x, uint64_t id, const struct table *table,
                     const struct memory_series *memory)
{
    x->items = mem_grow(x->items, &x->capacity, x->count + 1, sizeof *x->items);
    x->items[x->count++] = (struct item){id, table, memory};
}

/* Lists the series of the memtable, omitting those of dropped tables. */
static void list_memory(struct part_build *x)
{
    const struct table *written = NULL;
    const struct table *t = NULL; /* the current version of 'written' */
    size_t count = memtable_series_count(x->content.memory);
    x->items = mem_grow(x->items, &x->capacity, count, sizeof *x->items);
    pages_prefer_large(x->items, count * sizeof *x->items);
    for (size_t i = 0; i < count; i++) {
        const struct memory_series *s = memtable_series_at(x->content.memory, i);
        if (s->first->table != written) {
            t = catalog_version(x->content.catalog, s->first->table);
        }
        written = s->first->table;
        if (t != NULL) {
            add_item(x, s->series_id, t, s);
        }
    }
}

/* The ids of the series that the parts may have rows of. */
static struct series_run ids_in_parts(const struct part_content *c)
{
    struct series_run ids = {UINT64_MAX, 0};
    for (size_t i = 0; i < c->part_count; i++) {
        const struct part_indexes *x = part_indexes(c->parts[i]);
        if (x == NULL) {
            return (struct series_run){0, UINT64_MAX};
        }
        const struct part_index *both[] = {&x->own, &x->shared};
        for (size_t j = 0; j < 2; j++) {
            ids.first = both[j]->series_first < ids.first ? both[j]->series_first : ids.first;
            ids.last = both[j]->series_last > ids.last ? both[j]->series_last : ids.last;
        }
    }
    return ids;
}

static bool may_have_rows(const struct part_content *c, const struct table *t,
                          const struct ended_bounds *b)
{
    for (size_t i = 0; i < c->part_count; i++) {
        const struct extent *x = extents_find(part_extents(c->parts[i]), t->id);
        if (x != NULL && x->time_last >= b->time_first && x->time_first <= b->time_last) {
            return true;
        }
    }
    return false;
}

/* Lists the woken and ended series of a table (rule Y5). Their ids are in memory. */
static void list_ended(struct part_build *x, const struct table *t, struct series_run ids)
{
    const struct ended_set *ended = series_set_ended(t->series);
    if (ended == NULL || ended_is_weakened(ended->weaken, ENDED_WEAKEN_MERGES)) {
        return;
    }
    struct id_list woken = {0};
    for (size_t i = series_set_woken_count(t->series, x->content.index); i-- > 0;) {
        const struct series *s = series_set_woken(t->series, i)->series;
        if (s->vgroup == x->info.vgroup) {
            add_item(x, s->id, t, NULL);
            id_list_add(&woken, s->id);
        }
    }
    id_list_sort(&woken);
    for (size_t i = 0; i < ended->count; i++) {
        const struct ended_file *f = &ended->files[i];
        if (f->head->bounds.id_last < ids.first ||
            !may_have_rows(&x->content, t, &f->head->bounds)) {
            continue;
        }
        for (struct ended_ids s = ended_ids_of(f); ended_ids_next(&s) && s.id <= ids.last;) {
            if (s.vgroup == x->info.vgroup && s.id >= ids.first &&
                !id_list_has_between(&woken, s.id, s.id)) {
                add_item(x, s.id, t, NULL);
            }
        }
    }
    id_list_deinit(&woken);
}

static void list_all(struct part_build *x)
{
    struct series_run ids = ids_in_parts(&x->content);
    const struct catalog *catalog = x->content.catalog;
    for (size_t i = 0; i < catalog_stored_count(catalog); i++) {
        const struct table *t = catalog_stored_table(catalog, i);
        list_ended(x, t, ids);
        size_t count = active_series_count(t->series);
        for (size_t j = active_series_position(t->series, ids.first); j < count; j++) {
            const struct series *s = active_series_at(t->series, j);
            size_t ahead = j + (size_t)2 * SERIES_PREFETCH_DISTANCE;
            series_prefetch(active_series_at(t->series, ahead < count ? ahead : j), 0);
            if (s->id > ids.last) {
                break;
            }
            if (s->vgroup == x->info.vgroup && s->index_created <= x->content.index) {
                add_item(x, s->id, t, NULL);
            }
        }
    }
}

static struct series_span times_of(const struct part_build *x, const struct item *item)
{
    struct series_span span = {0};
    series_span_add_memory(&span, item->memory, x->content.index);
    return span;
}

static bool overlaps(const struct part *p, const struct extent *t)
{
    const struct extent *x = extents_find(part_extents(p), t->table_id);
    return x != NULL && x->time_last >= t->time_first && x->time_first <= t->time_last;
}

/* Returns whether the part overlaps any of the per-table time ranges in 'times'. */
static bool has_times(const struct part *p, const struct extents *times)
{
    for (size_t i = 0; i < times->count; i++) {
        if (overlaps(p, &times->items[i])) {
            return true;
        }
    }
    return false;
}

static bool needs_older_rows(const struct item *item)
{
    return item->memory->rule == DEDUP_MERGE || item->memory->rule == DEDUP_DISCARD;
}

/* Finds the columns that wide tables do not use. Leaving them out changes no byte of the part. A
 * table whose rows may merge with older ones needs all its columns. */
static void find_written(struct part_build *x, const struct extents *times)
{
    enum { WIDE_COLUMNS_MIN = 32 };
    for (size_t i = 0; i < x->count; i++) {
        const struct table *t = x->items[i].table;
        if (t->column_count < WIDE_COLUMNS_MIN || table_has_row_ids(t)) {
            continue;
        }
        const struct extent *own = extents_find(times, t->id);
        bool merges = false;
        for (size_t j = 0; own != NULL && !merges && j < x->beneath_count; j++) {
            merges = overlaps(x->beneath[j], own);
        }
        if (!merges) {
            written_columns_add(&x->written, t, x->items[i].memory);
        }
    }
}

/* Selects the older parts that deduplication must read. Usually there are none, because new rows
 * are later than all stored rows. None are needed if new rows simply override old ones. Cold parts
 * are never needed, because apply has refused such rows (rule O6). */
static void choose_beneath(struct part_build *x)
{
    const struct part_content *c = &x->content;
    struct extents times = {0}; /* time range of the new rows of each table */
    for (size_t i = 0; i < x->count; i++) {
        const struct item *item = &x->items[i];
        if (!needs_older_rows(item)) {
            continue;
        }
        struct series_span span = times_of(x, item);
        if (span.row_count > 0) {
            extents_add(&times, &(struct extent){.table_id = item->table->id,
                                                 .time_first = span.first,
                                                 .time_last = span.last,
                                                 .row_count = span.row_count});
        }
    }
    x->beneath = mem_array(c->part_count + 1, sizeof(struct part *));
    for (size_t i = 0; i < c->part_count; i++) {
        if (!part_is_cold(c->parts[i]) && has_times(c->parts[i], &times) &&
            !(c->spared && part_is_damaged(c->parts[i]))) {
            x->beneath[x->beneath_count++] = c->parts[i];
        }
    }
    find_written(x, &times);
    extents_deinit(&times);
}

/* --- writing the rows --- */

static void leave_table(struct part_build *x)
{
    row_merge_close(x->merge);
    rows_deinit(&x->rows);
    rows_deinit(&x->rest);
    mem_free(x->places);
    x->merge = NULL;
    x->places = NULL;
    x->table = NULL;
}

static void enter_table(struct part_build *x, const struct table *t)
{
    if (x->table == t) {
        return;
    }
    leave_table(x);
    x->table = t;
    x->places = mem_array(t->column_count, sizeof *x->places);
    size_t count = written_columns_list(&x->written, t, x->places);
    struct row_range all = {t, x->places, count, INT64_MIN, INT64_MAX};
    x->merge = row_merge_new(&all);
    rows_init(&x->rows, t, x->places, count);
    rows_init(&x->rest, t, x->places, count);
}

/* Writes the buffered rows that fill complete blocks, and with 'done' also the rest. Block
 * boundaries depend only on the rows, never on the batches in which they arrived. */
static enum err_code write_blocks(struct part_build *x, uint64_t series_id, bool done,
                                  struct err *e)
{
    size_t max = rows_block_max(x->table);
    size_t heap_max = rows_block_heap_max(x->table);
    size_t from = 0;
    if (done && !x->has_blocks) {
        bool taken = false;
        enum err_code code = part_writer_share(x->writer, series_id, &x->rows, &taken, e);
        if (code != ERR_OK || taken) {
            return code;
        }
    }
    while (from < x->rows.count) {
        size_t to = rows_fit(&x->rows, from, heap_max);
        to = to - from < max ? to : from + max;
        /* This row alone exceeds a block's string limit. */
        bool alone = rows_string_size(&x->rows, from) > heap_max;
        if (to == x->rows.count && to - from < max && !alone && !done) {
            break; /* more rows may join this block */
        }
        enum err_code code = part_writer_add(x->writer, series_id, &x->rows, from, to, e);
        if (code != ERR_OK) {
            return code;
        }
        x->has_blocks = true;
        from = to;
    }
    rows_clear(&x->rest);
    rows_append(&x->rest, &x->rows, from, x->rows.count);
    struct rows swap = x->rows;
    x->rows = x->rest;
    x->rest = swap;
    return ERR_OK;
}

static void begin_series(struct part_build *x, const struct item *item)
{
    const struct part_content *c = &x->content;
    enter_table(x, item->table);
    row_merge_begin(x->merge);
    row_merge_hide(x->merge, c->tombstones, item->id);
    if (item->memory != NULL) {
        struct series_span span = times_of(x, item);
        /* This time range excludes most older parts. */
        row_merge_set_times(x->merge, span.first, span.last);
        row_merge_add_memory(x->merge, item->memory, c->index);
        size_t count = needs_older_rows(item) ? x->beneath_count : 0;
        for (size_t i = 0; i < count; i++) {
            row_merge_add_beneath(x->merge, x->beneath[i], item->id);
        }
    } else {
        for (size_t i = 0; i < c->part_count; i++) {
            row_merge_add_part(x->merge, c->parts[i], item->id);
        }
    }
    rows_clear(&x->rows);
    x->begun = true;
    x->has_blocks = false;
}

/* Returns whether the table still has all columns of the block, with the same types. Otherwise
 * re-encoding the rows would give a different block. */
static bool has_columns_of(const struct table *t, const struct block_header *h,
                           const struct block_column *columns)
{
    size_t at = 1;
    /* Both lists are sorted by id; entry 0 is the timestamp. */
    for (size_t i = 1; i < h->column_count; i++) {
        while (at < t->column_count && t->columns[at].id < columns[i].id) {
            at++;
        }
        if (at == t->column_count || t->columns[at].id != columns[i].id ||
            t->columns[at].type != columns[i].type) {
            return false;
        }
    }
    return true;
}

/* Copies a full block verbatim if none of its rows change. This gives the same bytes as
 * re-encoding, but is much faster. */
static enum err_code copy_block(struct part_build *x, bool *copied, struct err *e)
{
    *copied = false;
    struct part_source *s = x->rows.count > 0 ? NULL : row_merge_whole_block(x->merge);
    if (s == NULL || part_source_peek(s)->row_count != rows_block_max(x->table) ||
        !part_writer_encodes_like(x->writer, s->part, x->table)) {
        return ERR_OK;
    }
    struct block_header h;
    struct block_column *columns = NULL;
    struct bytes block;
    enum err_code code = part_source_block(s, &h, &columns, &block, e);
    x->unreadable = code == ERR_CORRUPT || code == ERR_IO;
    if (code == ERR_OK && has_columns_of(x->table, &h, columns)) {
        code = part_writer_add_block(x->writer, x->table->id, &h, block, e);
        part_source_skip(s);
        x->has_blocks = true;
        *copied = true;
    }
    mem_free(columns);
    return code;
}

/* Reads a short series of a narrow table from memory if there is nothing to merge or to leave out.
 * Setting up a merge would take longer than copying the rows. */
static bool take_unmerged(struct part_build *x, const struct item *item)
{
    const struct part_content *c = &x->content;
    const struct memory_series *s = item->memory;
    enter_table(x, item->table);
    if (s == NULL || !bundle_suits(&x->rows) || s->capacity >= rows_block_max(x->table) ||
        (x->beneath_count > 0 && needs_older_rows(item)) || tombstones_count(c->tombstones) > 0 ||
        !memory_series_is_ordered(s, c->index) || memory_series_repeats(s, c->index)) {
        return false;
    }
    struct series_tombstones deleted;
    row_tombstones_find(tombstones_of_rows(c->tombstones), item->id, &deleted);
    if (deleted.count > 0 || memory_chunk_times(s->first)[0] < x->table->time_floor) {
        return false;
    }
    rows_clear(&x->rows);
    memory_series_append_rows(s, c->index, &x->rows);
    x->has_blocks = false;
    return true;
}

/* Writes the next batch of rows of the current series. */
static enum err_code write_batch(struct part_build *x, struct err *e)
{
    const struct item *item = &x->items[x->at];
    if (!x->begun && take_unmerged(x, item)) {
        x->at++;
        return write_blocks(x, item->id, true, e);
    }
    if (!x->begun) {
        begin_series(x, item);
    }
    bool copied = false;
    enum err_code copy = copy_block(x, &copied, e);
    if (copy != ERR_OK || copied) {
        return copy;
    }
    bool done = false;
    enum err_code code = row_merge_next(x->merge, &x->rows, rows_block_max(x->table), &done, e);
    x->unreadable = code == ERR_CORRUPT || code == ERR_IO;
    if (code == ERR_OK) {
        code = write_blocks(x, item->id, done, e);
    }
    if (code == ERR_OK && done) {
        x->begun = false;
        x->at++;
    }
    return code;
}

/* --- public interface --- */

enum err_code part_build_open(struct io *io, const char *dir, const struct part_info *info,
                              const struct part_content *content, struct part_build **out,
                              struct err *e)
{
    *out = NULL;
    struct part_build *x = mem_zalloc(sizeof *x);
    x->info = *info;
    x->content = *content;
    enum err_code code = part_writer_open(io, dir, info, &x->writer, e);
    if (code != ERR_OK) {
        part_build_close(x);
        return code;
    }
    part_writer_set_version(x->writer, part_versions[catalog_cluster_version(content->catalog)]);
    part_writer_use_threads(x->writer);
    if (content->memory != NULL) {
        list_memory(x);
        choose_beneath(x);
    } else {
        list_all(x);
    }
    sort_items(x);
    *out = x;
    return ERR_OK;
}

enum err_code part_build_step(struct part_build *b, uint64_t *budget, bool *whole, struct err *e)
{
    uint64_t begin = part_writer_size(b->writer);
    enum err_code code = ERR_OK;
    while (code == ERR_OK && b->at < b->count && part_writer_size(b->writer) - begin < *budget) {
        code = write_batch(b, e);
    }
    if (code == ERR_OK) {
        code = part_writer_sync(b->writer, e);
    }
    uint64_t wrote = part_writer_size(b->writer) - begin;
    *budget -= wrote < *budget ? wrote : *budget;
    *whole = code == ERR_OK && b->at == b->count;
    return code;
}

bool part_build_unreadable(const struct part_build *b)
{
    return b->unreadable;
}

size_t part_build_beneath(const struct part_build *b)
{
    return b->beneath_count;
}

uint64_t part_build_rows(const struct part_build *b)
{
    return part_writer_rows(b->writer);
}

enum err_code part_build_finish(struct part_build *b, struct part **out, struct err *e)
{
    CHECK(b->at == b->count);
    return part_writer_finish_and_open(b->writer, out, e);
}

void part_build_close(struct part_build *b)
{
    if (b == NULL) {
        return;
    }
    part_writer_close(b->writer);
    leave_table(b);
    written_columns_deinit(&b->written);
    mem_free(b->beneath);
    mem_free(b->items);
    mem_free(b);
}
