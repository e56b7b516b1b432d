/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the columns that the sparse chunks of each table hold. */
#include "tsdb/store/written_columns.h"

struct written_table {
    const struct table *table;
    bool has_all;
    bool is_written[]; /* by position */
};

void written_columns_deinit(struct written_columns *w)
{
    index_map_deinit(&w->tables);
    arena_deinit(&w->arena);
}

static bool is_table(const void *item, const void *table)
{
    return ((const struct written_table *)item)->table == table;
}

void written_columns_add(struct written_columns *w, const struct table *t,
                         const struct memory_series *s)
{
    struct written_table *x = index_map_find(&w->tables, t->id, is_table, t);
    if (x == NULL) {
        x = arena_array(&w->arena, 1, sizeof *x + t->column_count);
        x->table = t;
        index_map_put(&w->tables, t->id, x);
    }
    for (const struct memory_chunk *c = s->first; c != NULL && !x->has_all;
         c = memory_chunk_next(c)) {
        x->has_all = !c->is_sparse;
        for (size_t i = 0; c->is_sparse && i < memory_chunk_column_count(c); i++) {
            size_t place = table_place_of_id(t, c->table->columns[memory_chunk_column(c, i)].id);
            if (place != SIZE_MAX) {
                x->is_written[place] = true;
            }
        }
    }
}

size_t written_columns_list(const struct written_columns *w, const struct table *t,
                            uint32_t *places)
{
    const struct written_table *x = index_map_find(&w->tables, t->id, is_table, t);
    size_t count = 0;
    for (uint32_t place = 1; place < t->column_count; place++) {
        if (x == NULL || x->has_all || x->is_written[place]) {
            places[count++] = place;
        }
    }
    return count;
}
