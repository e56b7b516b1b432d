/* SPDX-License-Identifier: Apache-2.0 */
/* Compares and sorts stored rows, for operators that hold all of them. */
#include "sql/executor/executor.h"
#include "sql/executor/sort/sort_keys.h"

int sql_compare_datums(const struct sql_sort_key *key, struct sql_datum a, struct sql_datum b)
{
    if (a.null || b.null) {
        return key->nulls_first ? b.null - a.null : a.null - b.null;
    }
    int order = sql_compare(key->value->type, a.value, b.value);
    return key->descending ? -order : order;
}

int sql_compare_rows(const struct sql_ordering *o, uint32_t a, uint32_t b)
{
    for (uint32_t i = 0; i < o->keys.count; i++) {
        const struct sql_rows_column *column = &o->rows->columns[o->first + i];
        const struct sql_sort_key *key = o->keys.items[i];
        if (column->has_nulls && (column->nulls[a] | column->nulls[b]) != 0) {
            int order = column->nulls[a] - column->nulls[b];
            if (order != 0) {
                return key->nulls_first ? -order : order;
            }
        } else if (column->values[a].integer != column->values[b].integer) {
            int order = sql_compare(column->type, column->values[a], column->values[b]);
            if (order != 0) {
                return key->descending ? -order : order;
            }
        }
    }
    return 0;
}

void sql_sort_rows(const struct sql_ordering *o, uint32_t *rows, size_t count)
{
    struct sql_context *c = o->rows->arena.context;
    if (count < 2 || sql_failed(c)) {
        return;
    }
    struct sort_key *keys =
        sql_resize(c, NULL, (o->keys.count * sizeof *keys) + (count * SORT_SPACE_SIZE));
    for (uint32_t i = 0; i < o->keys.count; i++) {
        keys[i] = sort_key_of(o->keys.items[i], o->rows->columns[o->first + i].type,
                              sql_rows_vector(o->rows, o->first + i, 0));
    }
    sort_keys_sort((struct sort_keys){keys, o->keys.count},
                   (struct sort_rows){rows, count, keys + o->keys.count});
    sql_free(c, keys);
}

void sql_add_key_values(struct sql_arena *a, struct sql_list *list, struct sql_list keys)
{
    for (uint32_t i = 0; i < keys.count; i++) {
        sql_list_add(a, list, ((struct sql_sort_key *)keys.items[i])->value);
    }
}
