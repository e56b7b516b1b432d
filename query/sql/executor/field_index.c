/* SPDX-License-Identifier: Apache-2.0 */
/* Chains the records of an array by each of their fields, and searches the shortest chains. */
#include "sql/executor/field_index.h"

#include "sql/core/sql_guard.h"

/* The index may take this part of the memory that is left. */
enum { MEMORY_PART = 4 };

struct chain {
    uint32_t first;
    uint32_t count;
};

struct field {
    enum sql_type type;
    struct chain unknown;  /* the items without a value of that type */
    struct chain *buckets; /* as many as items */
    uint32_t *next;        /* by item */
};

struct sql_field_index {
    size_t item_count;
    struct field *fields;
    size_t width;
};

static bool has_value(const struct sql_array *record, size_t field, enum sql_type type)
{
    return field < record->count && record->nulls[field] == 0 && record->types[field] == type;
}

static struct chain *chain_of(const struct sql_field_index *x, const struct sql_array *record,
                              size_t field)
{
    struct field *f = &x->fields[field];
    if (!has_value(record, field, f->type)) {
        return &f->unknown;
    }
    uint64_t hash = sql_hash(f->type, record->values[field]) * UINT64_C(0x9e3779b97f4a7c15);
    return &f->buckets[(hash >> 32) * x->item_count >> 32];
}

const struct sql_field_index *sql_field_index_build(struct sql_arena *a,
                                                    const struct sql_array *items)
{
    const struct sql_array *first = items->values[0].array;
    size_t size = first->count * items->count * (sizeof(struct chain) + sizeof(uint32_t));
    if (size > sql_memory_left(a->context) / MEMORY_PART) {
        return NULL;
    }
    struct sql_field_index x = {items->count, sql_new(a, first->count, sizeof *x.fields),
                                first->count};
    for (size_t k = 0; k < x.width; k++) {
        struct field *f = &x.fields[k];
        f->type = first->types[k];
        f->buckets = sql_new(a, items->count, sizeof *f->buckets);
        f->next = sql_take(a, items->count * sizeof *f->next);
        for (uint32_t i = 0; i < items->count; i++) {
            struct chain *chain = chain_of(&x, items->values[i].array, k);
            sql_charge(SQL_WORK_STEP);
            f->next[i] = chain->first;
            *chain = (struct chain){i, chain->count + 1};
        }
    }
    return memcpy(sql_take(a, sizeof x), &x, sizeof x);
}

static bool may_equal(const struct sql_array *a, const struct sql_array *b)
{
    sql_charge(SQL_WORK_STEP);
    for (size_t k = 0; k < a->count; k++) {
        if (a->nulls[k] == 0 && has_value(b, k, a->types[k]) &&
            sql_compare(a->types[k], a->values[k], b->values[k]) != 0) {
            return false;
        }
    }
    return true;
}

/* If 'next' is NULL, the chain consists of consecutive items. */
static bool search_chain(const struct sql_array *items, struct chain chain, const uint32_t *next,
                         const struct sql_array *record)
{
    for (uint32_t i = 0, item = chain.first; i < chain.count; i++) {
        if (may_equal(record, items->values[item].array)) {
            return true;
        }
        item = next != NULL ? next[item] : item + 1;
    }
    return false;
}

bool sql_field_index_may_contain(const struct sql_field_index *x, const struct sql_array *items,
                                 const struct sql_array *record)
{
    struct chain same = {.count = (uint32_t)x->item_count};
    struct chain unknown = {0};
    const uint32_t *next = NULL;
    for (size_t k = 0; k < x->width; k++) {
        const struct field *f = &x->fields[k];
        const struct chain *chain = chain_of(x, record, k);
        if (chain != &f->unknown && chain->count + f->unknown.count < same.count + unknown.count) {
            same = *chain;
            unknown = f->unknown;
            next = f->next;
        }
    }
    return search_chain(items, same, next, record) || search_chain(items, unknown, next, record);
}
