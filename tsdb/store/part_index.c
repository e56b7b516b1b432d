/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the block indexes of a part, and searches them through in-memory page heads and cached
 * pages. */
#include "tsdb/store/part_index.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "tsdb/catalog/series.h"
#include "tsdb/codec/bundle.h"
#include "tsdb/cold/cold_file.h"

enum { PAGE_ITEMS = 256, OPEN_READ_ITEMS = 32 * PAGE_ITEMS, HEAD_SIZE_MIN = 6 };

struct index_page_head {
    uint64_t table_id; /* with 'series_id', the key of the page's first item */
    uint64_t series_id;
    uint32_t crc;
};

struct index_page {
    struct cached cached;
    size_t count;
    struct part_block items[];
};

/* --- items --- */

struct part_block part_block_of(const struct block_header *h, const struct block_column *columns,
                                uint64_t offset)
{
    struct part_block b = {
        h->series_id, h->time_first, h->time_last, offset, h->size, h->row_count, 0, 0};
    if (shared_block_is_one(h, columns)) {
        const struct block_statistics *times = &columns[h->column_count - 2].statistics;
        const struct block_statistics *series = &columns[h->column_count - 1].statistics;
        b.table_id = h->series_id;
        b.series_id = series->first;
        b.series_last = series->last;
        b.time_first = (int64_t)times->least;
        b.time_last = (int64_t)times->greatest;
    } else if (bundle_is_one(h, columns)) {
        const struct bundle_totals totals = bundle_totals_of(h, columns);
        b.table_id = h->series_id;
        b.series_id = (uint64_t)h->time_first;
        b.series_last = (uint64_t)h->time_last;
        b.time_first = totals.time_first;
        b.time_last = totals.time_last;
        b.row_count = totals.row_count;
    }
    return b;
}

bool part_block_follows(const struct part_block *b, const struct part_block *before,
                        bool equal_times)
{
    uint32_t rows_max = b->table_id != 0 ? (uint32_t)BUNDLE_ROWS_MAX : LIMIT_BLOCK_ROWS_MAX;
    if (b->offset < PART_HEADER_SIZE || b->size < BLOCK_HEADER_SIZE ||
        b->size > LIMIT_BLOCK_SIZE_MAX || b->row_count == 0 || b->row_count > rows_max ||
        b->time_first > b->time_last || (b->table_id != 0 && b->series_last < b->series_id)) {
        return false;
    }
    if (before == NULL) {
        return true;
    }
    if (b->table_id != 0) {
        return b->table_id > before->table_id ||
               (b->table_id == before->table_id && b->series_id > before->series_last);
    }
    bool is_later =
        equal_times ? b->time_first >= before->time_last : b->time_first > before->time_last;
    return b->offset >= before->offset + before->size &&
           (b->series_id > before->series_id || (b->series_id == before->series_id && is_later));
}

/* The index does not store how many series a shared block has. Estimate that from its id range, of
 * which one VGroup holds 1 / HASH_VGROUP_COUNT. */
uint64_t part_block_series_rows(const struct part_block *b)
{
    if (b->table_id == 0 || b->row_count <= SHARED_SERIES_ROWS_MAX) {
        return b->row_count;
    }
    uint64_t average = b->row_count / ((b->series_last - b->series_id) / HASH_VGROUP_COUNT + 1);
    return average > SHARED_SERIES_ROWS_MAX ? average : SHARED_SERIES_ROWS_MAX;
}

static void put_item(struct buf *out, const struct part_block *b)
{
    buf_put_u64(out, b->series_id);
    buf_put_u64(out, (uint64_t)b->time_first);
    buf_put_u64(out, (uint64_t)b->time_last);
    buf_put_u64(out, b->offset);
    buf_put_u32(out, b->size);
    buf_put_u32(out, b->row_count);
    if (b->table_id != 0) {
        buf_put_u64(out, b->table_id);
        buf_put_u64(out, b->series_last);
    }
}

static struct part_block get_item(const uint8_t *b, size_t item_size)
{
    bool shared = item_size == PART_SHARED_ITEM_SIZE;
    return (struct part_block){
        .series_id = bytes_get_u64(b),
        .time_first = (int64_t)bytes_get_u64(b + 8),
        .time_last = (int64_t)bytes_get_u64(b + 16),
        .offset = bytes_get_u64(b + 24),
        .size = bytes_get_u32(b + 32),
        .row_count = bytes_get_u32(b + 36),
        .table_id = shared ? bytes_get_u64(b + 40) : 0,
        .series_last = shared ? bytes_get_u64(b + 48) : 0,
    };
}

static bool is_before(uint64_t table_id, uint64_t series_id, const struct part_block *key)
{
    return table_id < key->table_id || (table_id == key->table_id && series_id < key->series_id);
}

/* --- building --- */

void index_builder_deinit(struct index_builder *b)
{
    buf_deinit(&b->encoded);
    mem_free(b->shared);
    *b = (struct index_builder){0};
}

void index_builder_add(struct index_builder *b, const struct part_block *block)
{
    if (block->table_id == 0) {
        put_item(&b->encoded, block);
        b->own_count++;
        return;
    }
    b->shared = mem_grow(b->shared, &b->shared_capacity, b->shared_count + 1, sizeof *block);
    b->shared[b->shared_count++] = *block;
}

static int compare_items(const void *a, const void *b)
{
    const struct part_block *x = a;
    const struct part_block *y = b;
    return is_before(x->table_id, x->series_id, y) ? -1 : is_before(y->table_id, y->series_id, x);
}

struct bytes index_builder_finish(struct index_builder *b)
{
    if (b->shared_count > 0 && b->encoded.size == b->own_count * PART_INDEX_ITEM_SIZE) {
        qsort(b->shared, b->shared_count, sizeof *b->shared, compare_items);
        for (size_t i = 0; i < b->shared_count; i++) {
            put_item(&b->encoded, &b->shared[i]);
        }
    }
    return buf_bytes(&b->encoded);
}

/* --- opening --- */

struct opening {
    struct part_index *index;
    struct index_totals *totals;
    uint64_t blocks_end;
    size_t count; /* items read so far */
    struct part_block last;
};

static void take_page(struct opening *o, struct bytes page)
{
    struct part_index *x = o->index;
    struct part_block first = get_item(page.data, x->item_size);
    x->pages[o->count / PAGE_ITEMS] =
        (struct index_page_head){first.table_id, first.series_id, crc32c_bytes(page)};
    for (size_t at = 0; at < page.size; at += x->item_size) {
        struct part_block b = get_item(page.data + at, x->item_size);
        uint64_t last = b.table_id != 0 ? b.series_last : b.series_id;
        bool good = (b.table_id != 0) == (x->item_size == PART_SHARED_ITEM_SIZE) &&
                    part_block_follows(&b, o->count == 0 ? NULL : &o->last, x->has_equal_times) &&
                    b.offset <= o->blocks_end && b.size <= o->blocks_end - b.offset;
        o->totals->malformed = o->totals->malformed || !good;
        o->totals->row_count += b.row_count;
        o->totals->size += b.size;
        x->series_first = b.series_id < x->series_first ? b.series_id : x->series_first;
        x->series_last = last > x->series_last ? last : x->series_last;
        o->last = b;
        o->count++;
    }
}

enum err_code part_index_open(struct part_index *x, uint64_t blocks_end,
                              struct index_totals *totals, struct err *e)
{
    struct opening o = {.index = x, .totals = totals, .blocks_end = blocks_end};
    struct buf piece = {0};
    enum err_code code = ERR_OK;
    x->series_first = UINT64_MAX;
    x->series_last = 0;
    x->pages = mem_array(x->count / PAGE_ITEMS + 1, sizeof *x->pages);
    while (o.count < x->count && code == ERR_OK) {
        size_t left = x->count - o.count;
        size_t size = (left < OPEN_READ_ITEMS ? left : OPEN_READ_ITEMS) * x->item_size;
        buf_reset(&piece);
        code = file_read_exact(x->file->file, x->offset + o.count * x->item_size,
                               buf_extend(&piece, size), size, e);
        totals->crc = code == ERR_OK ? crc32c(totals->crc, piece.data, size) : 0;
        for (struct cursor c = cursor_of(buf_bytes(&piece)); code == ERR_OK && c.size > 0;) {
            size_t page_size = PAGE_ITEMS * x->item_size;
            take_page(&o, cursor_take(&c, c.size < page_size ? c.size : page_size));
        }
    }
    buf_deinit(&piece);
    return code;
}

void part_index_deinit(struct part_index *x)
{
    mem_free(x->pages);
    *x = (struct part_index){0};
}

static size_t count_pages(const struct part_index *x)
{
    return (x->count + PAGE_ITEMS - 1) / PAGE_ITEMS;
}

size_t part_index_size(const struct part_index *x)
{
    return count_pages(x) * sizeof *x->pages;
}

void part_index_put_heads(const struct part_index *x, struct buf *out)
{
    buf_put_varint(out, x->count);
    buf_put_varint(out, x->series_first);
    buf_put_varint(out, x->series_last);
    for (size_t i = 0; i < count_pages(x); i++) {
        buf_put_varint(out, x->pages[i].table_id);
        buf_put_varint(out, x->pages[i].series_id);
        buf_put_u32(out, x->pages[i].crc);
    }
}

void part_index_take_heads(struct part_index *x, struct cursor *in)
{
    uint64_t count = cursor_varint(in);
    x->series_first = cursor_varint(in);
    x->series_last = cursor_varint(in);
    in->bad = in->bad || count / PAGE_ITEMS > in->size / HEAD_SIZE_MIN;
    x->count = in->bad ? 0 : (size_t)count;
    x->pages = mem_array(count_pages(x) + 1, sizeof *x->pages);
    for (size_t i = 0; i < count_pages(x); i++) {
        x->pages[i].table_id = cursor_varint(in);
        x->pages[i].series_id = cursor_varint(in);
        x->pages[i].crc = cursor_u32(in);
    }
}

/* --- reading --- */

void index_cursor_deinit(struct index_cursor *c)
{
    cached_unref(c->page == NULL ? NULL : &c->page->cached);
    c->page = NULL;
}

static void release_page(struct cached *page)
{
    mem_free(page);
}

static struct cache_key page_key(const struct part_index *x, size_t number)
{
    struct cache_key key = x->file->key;
    key.offset = x->offset + number * PAGE_ITEMS * x->item_size;
    return key;
}

static size_t count_items(const struct part_index *x, size_t number)
{
    size_t left = x->count - number * PAGE_ITEMS;
    return left < PAGE_ITEMS ? left : PAGE_ITEMS;
}

static enum err_code read_checked(const struct part_index *x, struct file *file, size_t number,
                                  uint8_t *dst, struct err *e)
{
    size_t size = count_items(x, number) * x->item_size;
    enum err_code code = file_read_exact(file, page_key(x, number).offset, dst, size, e);
    if (code == ERR_OK && crc32c(0, dst, size) != x->pages[number].crc) {
        code = err_set(e, ERR_CORRUPT, "the part's index is damaged");
    }
    return code;
}

static enum err_code read_page(const struct part_index *x, size_t number,
                               const struct cache_key *key, struct index_page **out, struct err *e)
{
    uint8_t bytes[PAGE_ITEMS * PART_SHARED_ITEM_SIZE];
    const struct part_file *f = x->file;
    size_t count = count_items(x, number);
    enum err_code code = read_checked(x, f->file, number, bytes, e);
    if (code == ERR_CORRUPT && f->origin != NULL) {
        file_forget(f->file, key->offset, count * x->item_size);
        code = cold_file_judge(f->file, read_checked(x, f->origin, number, bytes, e), e);
    }
    if (code != ERR_OK) {
        return code;
    }
    size_t size = sizeof(struct index_page) + count * sizeof(struct part_block);
    struct index_page *page = mem_alloc(size);
    page->cached = (struct cached){.key = *key, .size = size, .release = release_page};
    page->count = count;
    for (size_t i = 0; i < count; i++) {
        page->items[i] = get_item(bytes + i * x->item_size, x->item_size);
    }
    part_cache_put(x->file->cache, &page->cached);
    *out = page;
    return ERR_OK;
}

/* False: the page is not in memory. */
static bool find_page(const struct part_index *x, struct index_cursor *c,
                      const struct cache_key *key)
{
    if (c->page == NULL || !cache_key_equal(&c->page->cached.key, key)) {
        index_cursor_deinit(c);
        c->page = (struct index_page *)part_cache_find(x->file->cache, key);
    }
    return c->page != NULL;
}

/* Loads page 'number' into the cursor. On failure, returns NULL and sets *code. */
static const struct index_page *move_to(const struct part_index *x, struct index_cursor *c,
                                        size_t number, enum err_code *code, struct err *e)
{
    const struct cache_key key = page_key(x, number);
    *code = find_page(x, c, &key) ? ERR_OK : read_page(x, number, &key, &c->page, e);
    return c->page;
}

enum err_code part_index_item(const struct part_index *x, struct index_cursor *c, size_t i,
                              struct part_block *out, struct err *e)
{
    CHECK(i < x->count);
    enum err_code code = ERR_OK;
    const struct index_page *page = move_to(x, c, i / PAGE_ITEMS, &code, e);
    *out = page != NULL ? page->items[i % PAGE_ITEMS] : (struct part_block){0};
    return code;
}

enum err_code part_index_find(const struct part_index *x, struct index_cursor *c, uint64_t table_id,
                              uint64_t series_id, size_t *out, struct err *e)
{
    const struct part_block key = {.series_id = series_id, .table_id = table_id};
    size_t pages = 0; /* number of pages that start before the key */
    for (size_t n = count_pages(x); n > 0; n /= 2) {
        const struct index_page_head *head = &x->pages[pages + n / 2];
        pages += is_before(head->table_id, head->series_id, &key) ? n - n / 2 : 0;
    }
    enum err_code code = ERR_OK;
    const struct index_page *page = pages == 0 ? NULL : move_to(x, c, pages - 1, &code, e);
    size_t low = 0;
    for (size_t n = page == NULL ? 0 : page->count; n > 0; n /= 2) {
        const struct part_block *b = &page->items[low + n / 2];
        low += is_before(b->table_id, b->series_id, &key) ? n - n / 2 : 0;
    }
    *out = page == NULL ? 0 : (pages - 1) * PAGE_ITEMS + low;
    return code;
}

bool part_index_peek(const struct part_index *x, struct index_cursor *c, size_t i,
                     struct part_block *out)
{
    const struct cache_key key = page_key(x, i / PAGE_ITEMS);
    size_t size = count_items(x, i / PAGE_ITEMS) * x->item_size;
    return (find_page(x, c, &key) || cold_file_has(x->file->file, key.offset, size)) &&
           part_index_item(x, c, i, out, NULL) == ERR_OK;
}
