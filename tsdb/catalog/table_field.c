/* SPDX-License-Identifier: Apache-2.0 */
/* Gives uniform access to the columns and tags of a table, and converts between their declared
 * order and storage order. */
#include "tsdb/catalog/table_field.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"

struct declared_index table_declared_index(const struct table *t, struct stored_index i)
{
    CHECK(i.in_storage < table_field_count(t));
    struct declared_index found = {table_has_positions(t) ? 0 : i.in_storage};
    while (table_stored_index(t, found).in_storage != i.in_storage) {
        found.in_declaration++;
    }
    return found;
}

struct table_field table_field(const struct table *t, struct stored_index i)
{
    CHECK(i.in_storage < table_field_count(t));
    if (i.in_storage < t->column_count) {
        const struct column *c = &t->columns[i.in_storage];
        return (struct table_field){.name = c->name,
                                    .type = c->type,
                                    .size_max = c->size_max,
                                    .place = i.in_storage,
                                    .is_key = i.in_storage == 0,
                                    .not_null = c->not_null,
                                    .declared = &c->declared};
    }
    size_t place = i.in_storage - t->column_count;
    const struct tag *g = &t->tags[place];
    return (struct table_field){.name = g->name,
                                .type = g->type,
                                .size_max = g->size_max,
                                .place = place,
                                .is_tag = true,
                                .is_key = g->primary,
                                .not_null = g->not_null,
                                .declared = &g->declared};
}

struct table_field table_declared_field(const struct table *t, struct declared_index i)
{
    CHECK(i.in_declaration < table_field_count(t));
    return table_field(t, table_stored_index(t, i));
}

bool table_find_field(const struct table *t, struct bytes name, struct stored_index *out)
{
    size_t tag = table_find_tag(t, name, 0);
    size_t column = tag == SIZE_MAX ? table_find_column(t, name, 0) : SIZE_MAX;
    *out = tag != SIZE_MAX ? table_tag_index(t, tag) : table_column_index(column);
    return tag != SIZE_MAX || column != SIZE_MAX;
}

struct stored_index table_key_field(const struct table *t, size_t part)
{
    CHECK(part <= t->primary_count);
    for (size_t i = 0; part > 0 && i < t->tag_count; i++) {
        if (t->tags[i].primary && --part == 0) {
            return table_tag_index(t, i);
        }
    }
    return table_column_index(0);
}

/* --- positions --- */

static uint32_t position_of(const struct table *t, struct stored_index i)
{
    return i.in_storage < t->column_count ? t->columns[i.in_storage].position
                                          : t->tags[i.in_storage - t->column_count].position;
}

bool table_has_positions(const struct table *t)
{
    return t->fields_by_position != NULL;
}

uint32_t table_next_position(const struct table *t)
{
    uint32_t highest = 0;
    for (size_t i = 0; i < table_field_count(t); i++) {
        struct stored_index index = {i};
        uint32_t position = position_of(t, index);
        if (position == 0 && !table_field_is_hidden(t, index)) {
            return 0;
        }
        highest = position > highest ? position : highest;
    }
    return highest + 1;
}

void table_index_positions(struct table *t)
{
    size_t count = table_field_count(t);
    uint64_t *keys = mem_array(count, sizeof *keys);
    bool any = false;
    for (size_t i = 0; i < count; i++) {
        uint32_t position = position_of(t, (struct stored_index){i});
        any |= position != 0;
        /* Position 0 (none) wraps around and sorts last. */
        keys[i] = (uint64_t)(position - 1U) << 32 | i;
    }
    if (any) {
        qsort(keys, count, sizeof *keys, sorted_compare_u64);
        t->fields_by_position = mem_array(count, sizeof *t->fields_by_position);
        for (size_t i = 0; i < count; i++) {
            t->fields_by_position[i] = (uint32_t)keys[i];
        }
    }
    mem_free(keys);
}
