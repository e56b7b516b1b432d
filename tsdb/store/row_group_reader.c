/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the items of a row group in the column cache, or makes them from the group's blocks. */
#include "tsdb/store/row_group_reader.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/codec/block_column.h"
#include "tsdb/codec/bundle.h"
#include "tsdb/store/stripe.h"

enum {
    /* A scan of more columns does not start a segment of idle memory for each. */
    SEPARATE_COLUMNS_MAX = 16,
    HEAD_SIZE_PER_COLUMN = 32,       /* a guess, so that a head usually takes one read */
    WHOLE_READ_SIZE = 8 * LIMIT_KIB, /* copying so many bytes costs less than another read */
};

struct open_block {
    struct part_block item;
    struct file *file;
    uint8_t *data;
    size_t first_read_size;
    size_t loaded_size; /* bytes at the start of 'data' that have been read */
    struct block_input input;
    struct block_header header;
    struct block_column *columns;
    struct bundle *bundle; /* NULL for any other block */
};

struct cached_summary {
    struct cached cached;
    bool is_known;
    struct block_column column;
};

struct cached_series {
    struct cached cached;
    struct series_rows items[];
};

struct row_group_reader {
    const struct table *table;
    const uint32_t *places;
    size_t count;
    struct stripe_user user;
    /* The current group, and what has been asked of it. */
    struct part *part;
    const struct part_index *index;
    const struct row_group *group;
    struct stripe **stripes; /* for each column and the time; may be NULL */
    size_t stripes_size;
    struct cached_series *series;
    struct series_rows only_series;
    struct open_block blocks[ROW_GROUP_BLOCKS_MAX];
    size_t open_count;
    /* Scratch space. */
    struct index_cursor cursor;
    struct buf bytes;        /* the small blocks, and the head of a large one */
    struct buf column_bytes; /* one column of a large block */
    struct rows rows;        /* one column, whose place and type change */
};

struct row_group_reader *row_group_reader_open(struct part_cache *cache, const struct table *t,
                                               const uint32_t *places, size_t count)
{
    CHECK(t->column_count > 1);
    struct row_group_reader *r = mem_zalloc(sizeof *r);
    r->table = t;
    r->places = places;
    r->count = count;
    r->user = (struct stripe_user){.cache = cache, .column_count = count + 1};
    r->stripes = mem_array(count + 1, sizeof(struct stripe *));
    rows_init(&r->rows, t, &(uint32_t){1}, 1);
    return r;
}

static void leave_group(struct row_group_reader *r)
{
    for (size_t i = 0; i <= r->count && r->stripes_size > 0; i++) {
        if (r->stripes[i] != NULL) {
            stripe_release(r->stripes[i]);
            r->stripes[i] = NULL;
        }
    }
    for (size_t i = 0; i < r->open_count; i++) {
        mem_free(r->blocks[i].columns);
        bundle_close(r->blocks[i].bundle);
    }
    cached_unref((struct cached *)r->series);
    r->series = NULL;
    r->stripes_size = 0;
    r->open_count = 0;
}

void row_group_reader_close(struct row_group_reader *r)
{
    leave_group(r);
    index_cursor_deinit(&r->cursor);
    buf_deinit(&r->bytes);
    buf_deinit(&r->column_bytes);
    rows_deinit(&r->rows);
    mem_free(r->stripes);
    mem_free(r);
}

size_t row_group_reader_size(const struct row_group_reader *r)
{
    return sizeof *r + r->stripes_size + r->bytes.capacity + r->column_bytes.capacity +
           rows_size(&r->rows);
}

void row_group_reader_move(struct row_group_reader *r, struct part *p, const struct row_group *g)
{
    leave_group(r);
    const struct part_indexes *x = part_indexes(p);
    CHECK(x != NULL);
    r->part = p;
    r->index = g->is_shared ? &x->shared : &x->own;
    r->group = g;
}

static const struct column *table_column_of(const struct row_group_reader *r, size_t column)
{
    return &r->table->columns[column < r->count ? r->places[column] : 0];
}

static struct cache_key item_key(const struct row_group_reader *r, enum row_group_item kind,
                                 size_t column)
{
    const struct row_group *g = r->group;
    const struct column *c = table_column_of(r, column);
    struct cache_key key = r->index->file->key;
    key.offset = (uint64_t)g->first << 32 | (uint64_t)g->block_count << 24 |
                 (uint64_t)c->type << 16 | (uint64_t)kind << 12;
    key.variant = (uint64_t)kind << ROW_GROUP_ITEM_SHIFT | (uint64_t)g->is_shared << 48 | c->id;
    return key;
}

static void free_plain_item(struct cached *item)
{
    mem_free(item);
}

/* --- blocks --- */

/* Unlike part_block_input(), it reads little beyond the head of a large block. */
static enum err_code load_exactly(void *context, size_t from, size_t to, struct err *e)
{
    struct open_block *b = context;
    if (to <= b->loaded_size) {
        return ERR_OK;
    }
    if (from <= b->loaded_size) {
        from = b->loaded_size;
        to = to > b->first_read_size ? to : b->first_read_size;
        b->loaded_size = to;
    }
    return file_read_exact(b->file, b->item.offset + from, b->data + from, to - from, e);
}

static enum err_code open_head(struct row_group_reader *r, struct open_block *b, struct err *e)
{
    size_t size = b->item.size;
    size_t head_size = BLOCK_HEADER_SIZE + HEAD_SIZE_PER_COLUMN * (r->table->column_count + 2);
    b->first_read_size = size <= head_size + WHOLE_READ_SIZE ? size : head_size;
    b->input = (struct block_input){bytes_of(b->data, size), load_exactly, b};
    enum err_code code = part_open_block(&b->input, &b->item, false, &b->header, &b->columns, e);
    if (code == ERR_OK && bundle_is_one(&b->header, b->columns)) {
        code = bundle_open(&b->input, &b->header, b->columns, &b->bundle, e);
    }
    return code;
}

static enum err_code open_heads(struct row_group_reader *r, struct err *e)
{
    if (r->open_count > 0) {
        return ERR_OK;
    }
    if (r->bytes.capacity < r->group->size) {
        buf_deinit(&r->bytes); /* growing would copy it, and so touch all its pages */
    }
    buf_reset(&r->bytes);
    uint8_t *data = buf_extend(&r->bytes, r->group->size);
    enum err_code code = ERR_OK;
    for (size_t i = 0, at = 0; i < r->group->block_count && code == ERR_OK; i++) {
        struct open_block *b = &r->blocks[r->open_count++];
        *b = (struct open_block){.file = r->index->file->file, .data = data + at};
        code = part_index_item(r->index, &r->cursor, r->group->first + i, &b->item, e);
        if (code == ERR_OK) {
            CHECK(at + b->item.size <= r->group->size);
            code = open_head(r, b, e);
            at += b->loaded_size == b->item.size ? b->item.size : 0;
        }
        code = part_note_read(r->part, &b->item, code, e);
    }
    return code;
}

/* --- decoding into r->rows. The ids of a shared block stand for the time and the series. --- */

static enum err_code append_bundle(struct rows *out, const struct open_block *b, uint32_t id,
                                   struct err *e)
{
    struct bundle_cursor cursor = {0};
    struct rows one;
    rows_init(&one, out->table, &(uint32_t){(uint32_t)out->columns[0].place}, id < SHARED_TIME_ID);
    size_t end = out->count + b->item.row_count;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < b->header.row_count && code == ERR_OK && out->count <= end; i++) {
        const struct bundle_range all = {bundle_series_at(b->bundle, i), INT64_MIN, INT64_MAX};
        code = bundle_read(b->bundle, &cursor, &all, &one, e);
        if (code == ERR_OK && id < SHARED_TIME_ID) {
            rows_append(out, &one, 0, one.count);
            continue;
        }
        rows_reserve(out, one.count);
        for (size_t row = 0; row < one.count; row++) {
            out->columns[0].words[out->count++] =
                id == SHARED_TIME_ID ? (uint64_t)one.times[row] : all.series_id;
        }
    }
    rows_deinit(&one);
    bundle_cursor_deinit(&cursor);
    return code == ERR_OK && out->count != end
               ? err_set(e, ERR_CORRUPT, "a bundle has another number of rows than it says")
               : code;
}

/* Loads and verifies a column. That of a large block moves to the start of a buffer, because touching
 * a new page costs more than the read. */
static enum err_code fetch_column(struct row_group_reader *r, const struct open_block *b,
                                  struct block_column *c, struct err *e)
{
    if (b->loaded_size == b->item.size) {
        return block_column_load(&b->input, &b->header, c, e);
    }
    uint64_t offset = b->item.offset + (uint64_t)(c->nulls.data - b->data);
    size_t size = c->nulls.size + c->data.size;
    buf_reset(&r->column_bytes);
    uint8_t *data = buf_extend(&r->column_bytes, size + 1); /* never NULL */
    c->nulls.data = data;
    c->data.data = data + c->nulls.size;
    const struct block_input in = {.block = bytes_of(data, size)};
    enum err_code code = file_read_exact(b->file, offset, data, size, e);
    return code == ERR_OK ? block_column_load(&in, &b->header, c, e) : code;
}

static enum err_code append_block_column(struct row_group_reader *r, const struct open_block *b,
                                         uint32_t id, struct err *e)
{
    static const struct block_choice all = {.shares_strings = true, .shares_long_strings = true};
    const struct block_header *h = &b->header;
    bool is_own_time = id == SHARED_TIME_ID && b->item.table_id == 0;
    const struct block_column *c = block_find_column(h, b->columns, is_own_time ? 0 : id);
    struct rows *out = &r->rows;
    struct block_column loaded;
    enum err_code code = ERR_OK;
    if (c != NULL) {
        loaded = *c;
        c = &loaded;
        code = fetch_column(r, b, &loaded, e);
    }
    if (code == ERR_OK && is_own_time) {
        code = block_column_times(h, c, &all, out, e);
        memcpy(out->columns[0].words + out->count, out->times + out->count,
               h->row_count * sizeof *out->times);
    } else if (code == ERR_OK) {
        code = block_column_values(h, c, &all, out, out->columns, e);
    }
    out->count += h->row_count;
    return code == ERR_OK && id >= SHARED_TIME_ID && out->columns[0].any_null
               ? err_set(e, ERR_CORRUPT, "the series of a shared block are malformed")
               : code;
}

static enum err_code decode_group(struct row_group_reader *r, uint32_t id, enum value_type type,
                                  struct err *e)
{
    enum err_code code = open_heads(r, e);
    rows_clear(&r->rows);
    rows_reserve(&r->rows, r->group->row_count);
    r->rows.columns[0].type = type;
    for (size_t i = 0; i < r->open_count && code == ERR_OK; i++) {
        const struct open_block *b = &r->blocks[i];
        code = b->bundle != NULL ? append_bundle(&r->rows, b, id, e)
                                 : append_block_column(r, b, id, e);
        code = part_note_read(r->part, &b->item, code, e);
    }
    CHECK(code != ERR_OK || r->rows.count == r->group->row_count);
    return code;
}

/* --- columns --- */

static enum err_code hold_stripe(struct row_group_reader *r, size_t column, struct err *e)
{
    const struct cache_key key = item_key(r, ROW_GROUP_COLUMN, column);
    struct stripe *s = stripe_find(&r->user, &key);
    if (s == NULL) {
        const struct column *c = table_column_of(r, column);
        r->rows.columns[0].place = column < r->count ? r->places[column] : 1;
        enum err_code code = column < r->count ? decode_group(r, c->id, c->type, e)
                                               : decode_group(r, SHARED_TIME_ID, VALUE_INT64, e);
        if (code != ERR_OK) {
            return code;
        }
        struct flat_column flat;
        flat_column_init_coded(&flat, &r->rows, r->rows.columns);
        if (r->rows.heap.size > ROWS_HEAP_SIZE / 2) { /* the column has a copy */
            buf_deinit(&r->rows.heap);
        }
        uint64_t kind = r->table->id << 32 | (r->count <= SEPARATE_COLUMNS_MAX ? c->id : 0);
        s = stripe_keep(&r->user, stripe_new(key, &flat, &(struct stripe_layout){0}), kind, false);
    }
    r->stripes[column] = s;
    r->stripes_size += sizeof *s + s->column.size;
    return ERR_OK;
}

enum err_code row_group_reader_column(struct row_group_reader *r, size_t column,
                                      const struct flat_column **out, struct err *e)
{
    CHECK(column <= r->count);
    enum err_code code = r->stripes[column] == NULL ? hold_stripe(r, column, e) : ERR_OK;
    if (code == ERR_OK) {
        *out = &r->stripes[column]->column;
    }
    return code;
}

/* --- statistics --- */

/* Returns false if the statistics do not add up exactly. */
static bool add_to_summary(struct block_column *sum, const struct block_column *c)
{
    if (sum->value_count == 0) {
        *sum = (struct block_column){
            .type = c->type, .value_count = c->value_count, .statistics = c->statistics};
        return true;
    }
    struct block_statistics *s = &sum->statistics;
    const struct block_statistics *more = &c->statistics;
    sum->value_count += c->value_count;
    s->least = (int64_t)more->least < (int64_t)s->least ? more->least : s->least;
    s->greatest = (int64_t)more->greatest > (int64_t)s->greatest ? more->greatest : s->greatest;
    s->sum_low += more->sum_low;
    s->sum_high += more->sum_high + (s->sum_low < more->sum_low ? 1 : 0);
    return c->type == sum->type && !value_is_real(c->type) && value_order_bit(c->type) == 0;
}

enum err_code row_group_reader_summary(struct row_group_reader *r, size_t column,
                                       struct block_column *out, bool *is_known, struct err *e)
{
    CHECK(column < r->count);
    const struct cache_key key = item_key(r, ROW_GROUP_SUMMARY, column);
    struct cached_summary *s = (struct cached_summary *)part_cache_find(r->user.cache, &key);
    if (s == NULL) {
        enum err_code code = open_heads(r, e);
        if (code != ERR_OK) {
            return code;
        }
        s = mem_zalloc(sizeof *s);
        s->cached = (struct cached){.key = key, .size = sizeof *s, .release = free_plain_item};
        s->is_known = true;
        for (const struct open_block *b = r->blocks; b < r->blocks + r->open_count; b++) {
            const struct block_column *c =
                block_find_column(&b->header, b->columns, table_column_of(r, column)->id);
            s->is_known &= b->bundle == NULL && (c == NULL || add_to_summary(&s->column, c));
        }
        part_cache_put(r->user.cache, &s->cached);
    }
    *out = s->column;
    *is_known = s->is_known;
    cached_unref(&s->cached);
    return ERR_OK;
}

/* --- series --- */

static enum err_code list_own_series(struct row_group_reader *r, struct series_rows *out,
                                     size_t *count, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t end = 0; *count < r->group->block_count && code == ERR_OK; ++*count) {
        struct part_block b = {0};
        code = part_index_item(r->index, &r->cursor, r->group->first + *count, &b, e);
        code = part_note_read(r->part, &b, code, e);
        end += b.row_count;
        out[*count] = (struct series_rows){b.series_id, end};
    }
    return code;
}

static enum err_code list_shared_series(struct row_group_reader *r, struct series_rows *out,
                                        size_t *count, struct err *e)
{
    enum err_code code = decode_group(r, SHARED_SERIES_ID, VALUE_INT64, e);
    const uint64_t *ids = r->rows.columns[0].words;
    for (size_t end = 1; end <= r->rows.count && code == ERR_OK; end++) {
        if (end == r->rows.count || ids[end] != ids[end - 1]) {
            out[(*count)++] = (struct series_rows){ids[end - 1], end};
        }
    }
    return code;
}

enum err_code row_group_reader_series(struct row_group_reader *r, const struct series_rows **out,
                                      struct err *e)
{
    const struct row_group *g = r->group;
    if (g->series_first == g->series_last) {
        r->only_series = (struct series_rows){g->series_first, g->row_count};
        *out = &r->only_series;
        return ERR_OK;
    }
    const struct cache_key key = item_key(r, ROW_GROUP_SERIES, r->count);
    if (r->series == NULL) {
        r->series = (struct cached_series *)part_cache_find(r->user.cache, &key);
    }
    if (r->series == NULL) {
        struct cached_series *s = mem_alloc(sizeof *s + g->row_count * sizeof *s->items);
        size_t count = 0;
        enum err_code code =
            (g->is_shared ? list_shared_series : list_own_series)(r, s->items, &count, e);
        if (code != ERR_OK) {
            mem_free(s);
            return code;
        }
        CHECK(count > 0 && s->items[count - 1].end == g->row_count);
        size_t size = sizeof *s + count * sizeof *s->items;
        r->series = mem_resize(s, size);
        r->series->cached = (struct cached){.key = key, .size = size, .release = free_plain_item};
        part_cache_put(r->user.cache, &r->series->cached);
    }
    *out = r->series->items;
    return ERR_OK;
}
