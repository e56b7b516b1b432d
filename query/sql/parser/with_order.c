/* SPDX-License-Identifier: Apache-2.0 */
/* Sorts the queries of WITH RECURSIVE topologically, using the table references recorded during
 * parsing. */
#include "sql/parser/with_order.h"

#include "sql/core/sql_guard.h"

struct sql_table_use {
    struct sql_table_name table;
    bool is_claimed;
    struct sql_table_use *previous;
};

struct sql_table_name sql_parse_read_table(struct sql_parser *p)
{
    struct sql_table_name table = sql_parse_table_name(p);
    if (p->records_table_uses && table.schema == NULL) {
        struct sql_table_use *use = sql_take(p->arena, sizeof *use);
        *use = (struct sql_table_use){.table = table, .previous = p->table_uses};
        p->table_uses = use;
    }
    return table;
}

static const struct sql_with *item_at(struct sql_list items, size_t index)
{
    return items.items[index];
}

/* Returns the index of the WITH query that 'use' refers to, or SIZE_MAX. */
static size_t find_item(struct sql_list items, const struct sql_table_use *use)
{
    sql_charge((size_t)items.count * SQL_WORK_STEP);
    for (size_t i = 0; i < items.count && !use->is_claimed; i++) {
        if (strcmp(item_at(items, i)->name, use->table.name) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

void sql_claim_table_uses(struct sql_parser *p, struct sql_list items, uint32_t position)
{
    if (!p->records_table_uses || items.count == 0 || items.count > SQL_LIMIT_DEPTH) {
        return;
    }
    for (struct sql_table_use *use = p->table_uses; use != NULL && use->table.position >= position;
         use = use->previous) {
        use->is_claimed |= find_item(items, use) != SIZE_MAX;
    }
}

/* The result's element [i * count + k] tells whether query i reads another query k. */
static bool *find_reads(struct sql_parser *p, struct sql_list items)
{
    bool *reads = sql_new(p->arena, (size_t)items.count * items.count, sizeof *reads);
    const struct sql_table_use *use = p->table_uses;
    for (size_t i = items.count; i-- > 0;) {
        for (; use != NULL && use->table.position > item_at(items, i)->position;
             use = use->previous) {
            size_t read = find_item(items, use);
            if (read != SIZE_MAX && read != i) {
                reads[(i * items.count) + read] = true;
            }
        }
    }
    return reads;
}

/* Returns the first waiting query that reads no other waiting query. If a cycle leaves none,
 * returns the first waiting query. */
static size_t choose_next(struct sql_list waiting, const bool *reads)
{
    size_t first = SIZE_MAX;
    sql_charge((size_t)waiting.count * waiting.count);
    for (size_t i = 0; i < waiting.count; i++) {
        if (waiting.items[i] == NULL) {
            continue;
        }
        if (memchr(reads + (i * waiting.count), true, waiting.count) == NULL) {
            return i;
        }
        if (first == SIZE_MAX) {
            first = i;
        }
    }
    return first;
}

void sql_order_with(struct sql_parser *p, struct sql_list items)
{
    /* A clause with this many queries is rejected later. */
    if (p->keeps_with_order || items.count > SQL_LIMIT_DEPTH) {
        return;
    }
    bool *reads = find_reads(p, items);
    struct sql_list waiting = {0};
    sql_list_extend(p->arena, &waiting, items);
    for (size_t place = 0; place < items.count; place++) {
        size_t next = choose_next(waiting, reads);
        items.items[place] = waiting.items[next];
        waiting.items[next] = NULL;
        for (size_t i = 0; i < items.count; i++) {
            reads[(i * items.count) + next] = false;
        }
    }
}
