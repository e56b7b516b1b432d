/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the rows of a large partition as chunks of a spill, and reads them through an LRU cache. */
#include "sql/executor/window/partition_rows.h"

#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/spill/sql_spill.h"

enum {
    CACHED_MAX = 64,
    SMALL_PAGE_ROWS = 32, /* with a budget below SQL_SPILL_SIZE_MIN */
};

struct page {
    size_t start;    /* the number of its first row */
    uint64_t offset; /* of its chunk in the spill */
};

struct cached_page {
    struct sql_span span;
    struct sql_rows rows;
};

struct sql_partition_pages {
    struct sql_arena arena; /* holds this struct, the types and the structs of the cache */
    enum sql_type *types;
    size_t width;
    struct sql_spill *spill;
    struct page *list;
    size_t count;
    size_t capacity;
    struct cached_page *cache[CACHED_MAX]; /* the most recently used comes first */
    size_t cached_count;
};

void sql_partition_clear(struct sql_partition *p)
{
    struct sql_partition_pages *pages = p->pages;
    p->pages = NULL;
    p->count = 0;
    if (pages == NULL) {
        return;
    }
    struct sql_arena arena = pages->arena;
    for (size_t i = 0; i < pages->cached_count; i++) {
        sql_rows_deinit(&pages->cache[i]->rows);
    }
    sql_spill_close(pages->spill);
    sql_free(arena.context, pages->list);
    sql_arena_deinit(&arena);
}

/* --- writing --- */

static struct sql_partition_pages *open_pages(struct sql_operator *op, const struct sql_rows *like)
{
    struct sql_arena arena = {.context = op->run->context};
    struct sql_partition_pages *pages = sql_new(&arena, 1, sizeof *pages);
    pages->width = like->width;
    pages->types = sql_new(&arena, like->width, sizeof *pages->types);
    for (size_t i = 0; i < like->width; i++) {
        pages->types[i] = like->columns[i].type;
    }
    pages->arena = arena;
    pages->spill = sql_spill_open(op, pages->types, like->width);
    return pages;
}

static struct page *add_page(struct sql_partition_pages *pages)
{
    if (pages->count == pages->capacity) {
        size_t capacity = (2 * pages->capacity) + 16;
        pages->list = sql_resize(pages->arena.context, pages->list, capacity * sizeof *pages->list);
        pages->capacity = capacity;
    }
    return &pages->list[pages->count++];
}

void sql_partition_spill(struct sql_partition *p, const struct sql_rows *rows, size_t count)
{
    struct sql_context *c = p->op->run->context;
    if (p->pages == NULL) {
        p->pages = open_pages(p->op, rows);
    }
    bool is_small = sql_spill_budget(c, sql_rows_size(rows), 0) < SQL_SPILL_SIZE_MIN;
    struct sql_vector *vectors = sql_take(&p->op->scratch, rows->width * sizeof *vectors);
    for (size_t done = 0; done < count && !sql_failed(c);) {
        for (size_t i = 0; i < rows->width; i++) {
            vectors[i] = sql_rows_vector(rows, i, done);
        }
        size_t step = is_small && count - done > SMALL_PAGE_ROWS ? SMALL_PAGE_ROWS : count - done;
        struct page *page = add_page(p->pages);
        page->start = p->count;
        step = sql_spill_write_chunk(p->pages->spill, vectors, step, &page->offset);
        sql_charge(step * sql_row_size(rows));
        p->count += step;
        done += step;
    }
}

void sql_partition_finish(struct sql_partition *p, const struct sql_rows *rows,
                          struct sql_span tail)
{
    struct sql_span span = {p->count, p->count + (tail.end - tail.start)};
    p->tail = (struct sql_partition_piece){span, rows, tail.start};
    p->current = p->tail;
    p->count = span.end;
}

/* --- reading --- */

static size_t find_page(const struct sql_partition_pages *pages, size_t row)
{
    size_t low = 0;
    for (size_t high = pages->count; high - low > 1;) {
        size_t middle = low + ((high - low) / 2);
        if (pages->list[middle].start <= row) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Empties the last entry of the cache. That is a new entry while the memory allows. */
static struct cached_page *vacate_entry(struct sql_partition_pages *pages)
{
    struct sql_context *c = pages->arena.context;
    size_t held = 0;
    for (size_t i = 0; i < pages->cached_count; i++) {
        held += sql_rows_size(&pages->cache[i]->rows);
    }
    if (pages->cached_count < SQL_PARTITION_PAGES_MIN ||
        (pages->cached_count < CACHED_MAX && !sql_spill_wanted(c, held, 0))) {
        struct cached_page *added = sql_new(&pages->arena, 1, sizeof *added);
        sql_rows_init(&added->rows, c, pages->types, pages->width);
        pages->cache[pages->cached_count++] = added;
    }
    struct cached_page *last = pages->cache[pages->cached_count - 1];
    sql_clear_rows(&last->rows);
    return last;
}

static bool load_page(const struct sql_partition *p, size_t index, struct cached_page *to)
{
    struct sql_context *c = p->op->run->context;
    const struct page *page = &p->pages->list[index];
    to->span = (struct sql_span){page->start,
                                 index + 1 < p->pages->count ? page[1].start : p->tail.span.start};
    const struct sql_vector *vectors = NULL;
    size_t count = sql_spill_read_chunk(p->pages->spill, page->offset, &vectors);
    sql_charge(count * sql_row_size(&to->rows));
    sql_rows_append(&to->rows, vectors, NULL, count);
    return !sql_failed(c) && SQL_CHECK(c, to->rows.count == to->span.end - to->span.start);
}

/* Returns the page that has the row, as the first of the cache. NULL: it cannot be read. */
static const struct cached_page *use_page(const struct sql_partition *p, size_t row)
{
    struct sql_partition_pages *pages = p->pages;
    size_t at = 0;
    while (at < pages->cached_count &&
           (row < pages->cache[at]->span.start || row >= pages->cache[at]->span.end)) {
        at++;
    }
    if (at == pages->cached_count) {
        if (!load_page(p, find_page(pages, row), vacate_entry(pages))) {
            return NULL;
        }
        at = pages->cached_count - 1;
    }
    struct cached_page *found = pages->cache[at];
    for (; at > 0; at--) {
        pages->cache[at] = pages->cache[at - 1];
    }
    pages->cache[0] = found;
    return found;
}

void sql_partition_turn(struct sql_partition *p, size_t row)
{
    struct sql_context *c = p->op->run->context;
    p->current = p->tail;
    if (row >= p->tail.span.start && SQL_CHECK(c, row < p->count)) {
        return;
    }
    const struct cached_page *page = sql_failed(c) ? NULL : use_page(p, row);
    if (page != NULL) {
        p->current = (struct sql_partition_piece){page->span, &page->rows, 0};
    } else { /* the first row of the tail stands in until the statement ends */
        p->current.span = (struct sql_span){row, row + 1};
    }
}
