/* SPDX-License-Identifier: Apache-2.0 */
/* Walks the two indexes of a part, and joins the neighbouring blocks of one table. */
#include "tsdb/store/row_groups.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/memory_pool.h"
#include "tsdb/catalog/active_series.h"

enum {
    JOINED_SIZE_MAX = 2 * LIMIT_MIB,
    GROUPS_IN_BUDGET = 256, /* the node's memory holds the strings of at least so many groups */
};

struct group_lister {
    const struct table *table;
    bool is_alone; /* the part has no other table */
    size_t joined_max;
    struct index_cursor cursor;
    struct row_groups *list;
    size_t capacity;
    uint64_t row_count;
};

static void free_row_groups(struct cached *item)
{
    mem_free(((struct row_groups *)item)->items);
    mem_free(item);
}

/* The encoded size of a block does not show how large its strings are. */
static size_t joined_blocks_max(const struct table *t)
{
    bool has_strings = false;
    for (size_t i = 1; i < t->column_count; i++) {
        has_strings |= value_is_long(t->columns[i].type);
    }
    uint64_t budget = memory_pool_budget();
    uint64_t count = budget / GROUPS_IN_BUDGET / rows_block_heap_max(t);
    return has_strings && budget > 0 && count < ROW_GROUP_BLOCKS_MAX ? (size_t)count
                                                                     : ROW_GROUP_BLOCKS_MAX;
}

/* A block that is followed by another of its series is full, if only of strings. */
static bool can_join(const struct group_lister *l, const struct row_group *g,
                     const struct row_group *next)
{
    return g->is_shared == next->is_shared && g->first + g->block_count == next->first &&
           g->series_last < next->series_first && g->block_count < l->joined_max &&
           g->row_count + next->row_count <= rows_block_max(l->table) &&
           (uint64_t)g->size + next->size <= JOINED_SIZE_MAX;
}

static void list_block(struct group_lister *l, const struct part_block *b, size_t position)
{
    struct row_groups *list = l->list;
    const struct row_group next = {.first = (uint32_t)position,
                                   .block_count = 1,
                                   .is_shared = b->table_id != 0,
                                   .row_count = b->row_count,
                                   .size = b->size,
                                   .time_first = b->time_first,
                                   .time_last = b->time_last,
                                   .series_first = b->series_id,
                                   .series_last = b->table_id != 0 ? b->series_last : b->series_id};
    struct row_group *g = list->count > 0 ? &list->items[list->count - 1] : NULL;
    l->row_count += b->row_count;
    if (g == NULL || !can_join(l, g, &next)) {
        list->items = mem_grow(list->items, &l->capacity, list->count + 1, sizeof next);
        list->items[list->count++] = next;
        return;
    }
    g->block_count++;
    g->row_count += next.row_count;
    g->size += next.size;
    g->time_first = next.time_first < g->time_first ? next.time_first : g->time_first;
    g->time_last = next.time_last > g->time_last ? next.time_last : g->time_last;
    g->series_last = next.series_last;
}

static bool belongs_to_table(const struct group_lister *l, const struct part_block *b)
{
    if (b->table_id != 0) {
        return b->table_id == l->table->id;
    }
    return l->is_alone || active_series_of_id(l->table->series, b->series_id) != NULL;
}

/* Returns false if the index cannot be read. */
static bool list_index(struct group_lister *l, const struct part_index *x)
{
    for (size_t i = 0; i < x->count && i < UINT32_MAX; i++) {
        struct part_block b;
        struct err e;
        if (part_index_item(x, &l->cursor, i, &b, &e) != ERR_OK) {
            return false;
        }
        if (b.row_count <= LIMIT_BLOCK_ROWS_MAX && belongs_to_table(l, &b)) {
            list_block(l, &b, i);
        }
    }
    return true;
}

struct row_groups *row_groups_open(struct part_cache *cache, const struct part *p,
                                   const struct table *t)
{
    const struct part_indexes *x = part_indexes(p);
    struct cache_key key = x != NULL ? x->own.file->key : (struct cache_key){0};
    key.offset = t->id;
    key.variant = (uint64_t)ROW_GROUP_LIST << ROW_GROUP_ITEM_SHIFT;
    struct row_groups *list = x != NULL ? (struct row_groups *)part_cache_find(cache, &key) : NULL;
    if (list != NULL) {
        return list;
    }
    const struct extent *extent = extents_find(part_extents(p), t->id);
    CHECK(extent != NULL);
    list = mem_zalloc(sizeof *list);
    struct group_lister l = {.table = t,
                             .is_alone = part_extents(p)->count == 1,
                             .joined_max = joined_blocks_max(t),
                             .list = list};
    bool is_readable = x != NULL && list_index(&l, &x->own) && list_index(&l, &x->shared);
    index_cursor_deinit(&l.cursor);
    if (!is_readable || l.row_count != extent->row_count) {
        list->count = 0;
    }
    list->cached = (struct cached){.key = key,
                                   .size = sizeof *list + l.capacity * sizeof *list->items,
                                   .release = free_row_groups};
    part_cache_put(is_readable ? cache : NULL, &list->cached);
    return list;
}
