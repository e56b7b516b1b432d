/* SPDX-License-Identifier: Apache-2.0 */
/* Builds and looks up stripes, the cached decoded columns of adjacent blocks, and returns runs of
 * rows from them. */
#include "tsdb/store/column_cache.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/codec/block_column.h"
#include "tsdb/store/stripe.h"

enum {
    RUN_BLOCKS = 4,
    STRIPE_SIZE_MAX = 2 * LIMIT_MIB, /* limit on the encoded bytes of a stripe's blocks */
    MISSES_BEFORE_FILLING = 8,
    /* A scan alternates between VGroups, and between overlapping parts. */
    HELD_MAX = 2 * VGROUP_COUNT,
    POSITION_END = 1 << 24, /* limit on the block position that fits in a stripe's cache key */
};

/* The stripes of all columns for one range of blocks in a part's index. */
struct held_stripes {
    const struct part_index *index;
    size_t first;  /* index position of the first block */
    bool is_whole; /* the stripes cover the whole range, not only the requested blocks */
    /* The scan came from another part, so it may leave and return to these stripes. */
    bool may_return;
    uint64_t used; /* 'use_count' at the last use */
    struct stripe **stripes;
};

struct column_cursor {
    struct stripe_user user;
    size_t count;       /* number of columns, including the time */
    size_t block_count; /* blocks per stripe */
    size_t miss_count;
    bool has_failed;
    uint64_t use_count;
    struct held_stripes held[HELD_MAX];
    const struct flat_column **columns; /* columns of the last run returned */
    struct flat_column row_ids; /* row ids of the last run, if the stripe does not store them */

    /* Scratch state for building stripes. */
    struct index_cursor items;
    struct buf bytes;
    struct rows rows;
};

struct column_cursor *column_cursor_open(struct part_cache *cache, const struct rows *like)
{
    struct column_cursor *c = mem_zalloc(sizeof *c);
    c->user = (struct stripe_user){.cache = cache, .column_count = like->column_count + 1};
    c->count = like->column_count + 1;
    c->block_count = table_has_row_ids(like->table) ? STRIPE_BLOCKS : 1;
    c->columns = mem_array(c->count, sizeof(struct flat_column *));
    rows_init_like(&c->rows, like);
    return c;
}

static void release(const struct column_cursor *c, struct held_stripes *h)
{
    for (size_t i = 0; h->stripes != NULL && i < c->count; i++) {
        stripe_release(h->stripes[i]);
        h->stripes[i] = NULL;
    }
    h->is_whole = false;
}

void column_cursor_close(struct column_cursor *c)
{
    if (c == NULL) {
        return;
    }
    for (size_t i = 0; i < HELD_MAX; i++) {
        release(c, &c->held[i]);
        mem_free(c->held[i].stripes);
    }
    index_cursor_deinit(&c->items);
    buf_deinit(&c->bytes);
    rows_deinit(&c->rows);
    mem_free(c->columns);
    mem_free(c);
}

/* Returns column i, or NULL for the time column, which comes last. */
static struct rows_column *column_at(const struct column_cursor *c, size_t i)
{
    return i < c->rows.column_count ? &c->rows.columns[i] : NULL;
}

static uint32_t id_of(const struct column_cursor *c, const struct rows_column *column)
{
    return column != NULL ? c->rows.table->columns[column->place].id : 0;
}

static struct cache_key key_of(const struct column_cursor *c, const struct held_stripes *h,
                               size_t i)
{
    const struct rows_column *column = column_at(c, i);
    struct cache_key key = h->index->file->key;
    key.offset = (uint64_t)id_of(c, column) << 32 | h->first << 8 |
                 (column != NULL ? (uint64_t)column->type : 0);
    key.variant = c->rows.table->id;
    return key;
}

/* --- making stripes --- */

/* A range of block positions within a stripe. */
struct block_range {
    size_t first;
    size_t end;
};

struct block_list {
    struct stripe_layout layout;
    struct part_block items[STRIPE_BLOCKS]; /* the blocks in layout.present */
    size_t count;
};

static bool is_small(const struct column_cursor *c, const struct part_block *b)
{
    return b->size * c->block_count <= STRIPE_SIZE_MAX;
}

static bool has_series(const struct table *t, uint64_t id)
{
    size_t at = active_series_position(t->series, id);
    return at < active_series_count(t->series) && active_series_at(t->series, at)->id == id;
}

static bool list_blocks(struct column_cursor *c, const struct held_stripes *h,
                        struct block_range range, struct block_list *out)
{
    struct stripe_layout *l = &out->layout;
    for (size_t i = range.first; i < range.end && h->first + i < h->index->count; i++) {
        struct part_block *b = &out->items[out->count];
        struct err e;
        if (part_index_item(h->index, &c->items, h->first + i, b, &e) != ERR_OK) {
            return false;
        }
        bool continues = out->count > 0 && b[-1].series_id == b->series_id;
        l->starts[i + 1] = l->starts[i];
        if (is_small(c, b) && (continues || has_series(c->rows.table, b->series_id))) {
            l->present |= 1U << i;
            l->starts[i + 1] += b->row_count;
            l->times_last[i] = b->time_last;
            out->count++;
        }
    }
    return out->count > 0;
}

static bool decode_column(struct column_cursor *c, const struct block_input *in,
                          const struct block_header *h, const struct block_column *columns,
                          struct rows_column *to)
{
    static const struct block_choice all = {.shares_strings = true};
    const struct block_column *x = block_find_column(h, columns, id_of(c, to));
    struct err e;
    if (x != NULL && block_column_load(in, h, x, &e) != ERR_OK) {
        return false;
    }
    return (to != NULL ? block_column_values(h, x, &all, &c->rows, to, &e)
                       : block_column_times(h, x, &all, &c->rows, &e)) == ERR_OK;
}

/* Appends the columns that have no stripe to c->rows. */
static bool decode_block(struct column_cursor *c, const struct held_stripes *h,
                         const struct block_input *in, const struct part_block *item)
{
    struct block_header header;
    struct block_column *columns = NULL;
    struct err e;
    bool ok = part_open_block(in, item, false, &header, &columns, &e) == ERR_OK;
    size_t count = ok ? item->row_count : 0;
    rows_reserve(&c->rows, count);
    for (size_t i = 0; i < c->count && ok; i++) {
        ok = h->stripes[i] != NULL || decode_column(c, in, &header, columns, column_at(c, i));
    }
    c->rows.count += count;
    mem_free(columns);
    return ok;
}

/* Decodes blocks that are adjacent in the file with a single read. For a lone block, it reads only
 * the needed columns. */
static bool decode_adjacent(struct column_cursor *c, const struct held_stripes *h,
                            const struct part_block *items, size_t count)
{
    if (count == 1) {
        struct block_reader reader;
        const struct block_input in = part_block_input(&reader, h->index->file, items, &c->bytes);
        return decode_block(c, h, &in, items);
    }
    size_t size = items[count - 1].offset + items[count - 1].size - items[0].offset;
    struct err e;
    buf_reset(&c->bytes);
    uint8_t *data = buf_extend(&c->bytes, size);
    bool ok = file_read_exact(h->index->file->file, items[0].offset, data, size, &e) == ERR_OK;
    for (size_t i = 0; i < count && ok; data += items[i++].size) {
        const struct block_input in = {.block = bytes_of(data, items[i].size)};
        ok = decode_block(c, h, &in, &items[i]);
    }
    return ok;
}

/* Whether the row ids of each series have no gaps, so that they can be computed from the stripe's
 * layout. */
static bool has_consecutive_ids(const struct column_cursor *c, const struct block_list *list)
{
    bool has = table_has_row_ids(c->rows.table);
    for (const struct part_block *b = list->items; b < list->items + list->count && has; b++) {
        bool continues = b > list->items && b[-1].series_id == b->series_id;
        uint64_t before = continues ? (uint64_t)b[-1].time_last : (uint64_t)b->time_first - 1;
        has = (uint64_t)b->time_last - before == b->row_count;
    }
    return has;
}

static struct stripe *make_stripe(struct column_cursor *c, const struct held_stripes *h, size_t i,
                                  const struct block_list *list)
{
    struct flat_column column = {0};
    if (column_at(c, i) != NULL || !has_consecutive_ids(c, list)) {
        flat_column_init(&column, &c->rows, column_at(c, i));
    }
    struct stripe *s = stripe_new(key_of(c, h, i), &column, &list->layout);
    uint64_t kind = c->rows.table->id << 32 | id_of(c, column_at(c, i));
    return h->is_whole ? stripe_keep(&c->user, s, kind, h->may_return) : s;
}

static bool make_missing(struct column_cursor *c, struct held_stripes *h, struct block_range range)
{
    struct block_list list = {0};
    const struct part_block *items = list.items;
    bool ok = list_blocks(c, h, range, &list);
    rows_clear(&c->rows);
    for (size_t first = 0, end = 1; end <= list.count && ok; end++) {
        if (end == list.count || items[end].offset != items[end - 1].offset + items[end - 1].size) {
            ok = decode_adjacent(c, h, items + first, end - first);
            first = end;
        }
    }
    for (size_t i = 0; i < c->count && ok; i++) {
        if (h->stripes[i] == NULL) {
            h->stripes[i] = make_stripe(c, h, i, &list);
        }
    }
    return ok;
}

/* --- finding stripes --- */

/* Returns the held stripes of index 'x', or else the least recently used entry. */
static struct held_stripes *choose_held(struct column_cursor *c, const struct part_index *x)
{
    struct held_stripes *h = c->held;
    for (size_t i = 1; i < HELD_MAX && h->index != x; i++) {
        if (c->held[i].index == x || c->held[i].used < h->used) {
            h = &c->held[i];
        }
    }
    if (h->stripes == NULL) {
        h->stripes = mem_array(c->count, sizeof(struct stripe *));
    }
    h->used = ++c->use_count;
    return h;
}

/* Returns whether all columns' stripes contain the same blocks. They may not if they were built
 * under views with different series. */
static bool are_aligned(const struct column_cursor *c, const struct held_stripes *h)
{
    bool are = true;
    for (size_t i = 1; i < c->count; i++) {
        are &= h->stripes[i]->layout.present == h->stripes[0]->layout.present;
    }
    return are;
}

static bool hold(struct column_cursor *c, struct held_stripes *h, struct block_range needed)
{
    const struct block_range all = {0, c->block_count};
    bool has_all = true;
    release(c, h);
    for (size_t i = 0; i < c->count; i++) {
        const struct cache_key key = key_of(c, h, i);
        h->stripes[i] = stripe_find(&c->user, &key);
        has_all &= h->stripes[i] != NULL;
    }
    h->is_whole = has_all || c->block_count == 1 || c->miss_count >= MISSES_BEFORE_FILLING;
    if (h->is_whole && !has_all && !make_missing(c, h, all)) {
        return false;
    }
    if (h->is_whole && are_aligned(c, h)) {
        return true;
    }
    release(c, h);
    c->miss_count += needed.end - needed.first;
    return make_missing(c, h, needed);
}

/* The first row of the run that is later than 'time'. */
static size_t find_after(const struct flat_column *times, const struct column_run *run,
                         int64_t time)
{
    size_t low = run->first;
    flat_column_prefetch(times, (struct flat_rows){low, NULL, run->end - low});
    for (size_t n = run->end - low; n > 0; n /= 2) {
        low += flat_column_word(times, low + n / 2) <= time ? n - n / 2 : 0;
    }
    return low;
}

/* Takes whole blocks, or else the first rows of one. */
static void take_rows(const struct flat_column *times, const struct stripe_layout *l,
                      struct block_range blocks, struct part_source *s, int64_t until,
                      struct column_run *out)
{
    out->first = l->starts[blocks.first];
    out->end = l->starts[blocks.first + 1];
    if (s->block.time_first < s->from) {
        out->first = find_after(times, out, s->from - 1);
    }
    if (s->block.time_last > until) {
        out->end = find_after(times, out, until);
        out->time_last = flat_column_word(times, out->end > 0 ? out->end - 1 : 0);
        s->from = flat_column_word(times, out->end);
        return;
    }
    for (size_t i = blocks.first;
         i < blocks.end && (l->present >> i & 1) != 0 && l->times_last[i] <= until; i++) {
        out->end = l->starts[i + 1];
        out->time_last = l->times_last[i];
        part_source_skip(s);
    }
}

bool column_cursor_take(struct column_cursor *c, struct part_source *s, int64_t until,
                        struct column_run *out)
{
    CHECK(s->block_at == s->at + 1);
    CHECK(s->block.table_id == 0);
    if (c->has_failed || !is_small(c, &s->block) || s->at >= POSITION_END) {
        return false;
    }
    size_t place = s->at % c->block_count;
    size_t end = place + (s->end - s->at < RUN_BLOCKS ? s->end - s->at : RUN_BLOCKS);
    const struct block_range needed = {place, end < c->block_count ? end : c->block_count};
    struct held_stripes *h = choose_held(c, s->index);
    if (!h->is_whole || h->index != s->index || h->first != s->at - place) {
        h->may_return = h->index != s->index;
        h->index = s->index;
        h->first = s->at - place;
        c->has_failed = !hold(c, h, needed);
    }
    const struct stripe *times = h->stripes[c->count - 1];
    if (c->has_failed || (times->layout.present >> place & 1) == 0) {
        return false;
    }
    for (size_t i = 0; i < c->count; i++) {
        c->columns[i] = &h->stripes[i]->column;
    }
    const struct stripe_layout *l = &times->layout;
    if (times->column.width == 0) {
        c->row_ids.least = (int64_t)((uint64_t)s->block.time_first - l->starts[place]);
        c->columns[c->count - 1] = &c->row_ids;
    }
    out->columns = c->columns;
    take_rows(c->columns[c->count - 1], l, needed, s, until, out);
    if (s->from > s->until) {
        s->at = s->end;
    }
    return true;
}
