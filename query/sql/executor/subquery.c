/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates subqueries in expressions, by running their plans once for each outer row.
 *
 * Outer rows often repeat their arguments, such as a tag. A small cache keeps recent results. */
#include "sql/core/sql_guard.h"
#include "sql/executor/repeated_scan.h"

enum { CACHE_ENTRY_COUNT = 4096, CACHE_SIZE_MAX = 4 * 1024 * 1024 };

struct cache {
    /* By the hash of the arguments: NULL, or the arguments and then the result. */
    struct sql_datum *entries[CACHE_ENTRY_COUNT];
    size_t size; /* bytes of all entries ever added, including replaced entries */
};

static struct sql_datum read_scalar(struct sql_operator *op, const struct sql_subquery *q,
                                    struct sql_operator *root)
{
    size_t count = sql_pull(root);
    struct sql_datum datum = count > 0 ? sql_datum_at(op->run->columns[q->column->id], 0)
                                       : (struct sql_datum){.null = true};
    if (!datum.null) {
        datum.value = sql_copy(&op->scratch, q->column->type, datum.value);
    }
    if (count > 1 || sql_pull(root) > 0) {
        sql_fail(op->run->context, SQLSTATE_CARDINALITY_VIOLATION,
                 "more than one row returned by a subquery used as an expression");
    }
    return datum;
}

static struct sql_datum read_array(struct sql_operator *op, const struct sql_subquery *q,
                                   struct sql_operator *root)
{
    struct sql_rows rows;
    root->wanted = SIZE_MAX;
    sql_rows_init(&rows, op->run->context, &q->column->type, 1);
    for (size_t count = sql_pull(root); count > 0; count = sql_pull(root)) {
        sql_rows_append(&rows, &op->run->columns[q->column->id], NULL, count);
    }
    struct sql_array items = {.element = q->column->type,
                              .lower = 1,
                              .count = rows.count,
                              .values = rows.columns[0].values,
                              .nulls = rows.columns[0].nulls};
    struct sql_datum datum = {.null = sql_failed(op->run->context)};
    if (!datum.null) {
        datum.value =
            sql_copy(&op->scratch, SQL_ARRAY_OF(items.element), (union sql_value){.array = &items});
    }
    sql_rows_deinit(&rows);
    return datum;
}

static void close_root(void *root)
{
    sql_operator_close(root);
}

static struct sql_datum run_subquery(struct sql_operator *op, const struct sql_subquery *q)
{
    struct sql_operator *root = sql_operator_open(op->run, sql_plan_for_run(op->run, q->plan));
    struct sql_undo undo = {.release = close_root, .object = root};
    sql_undo_push(&undo);
    struct sql_datum datum = {0};
    if (q->kind == SQL_SUBQUERY_EXISTS) {
        datum.value.integer = sql_pull(root) > 0;
    } else {
        datum = q->kind == SQL_SUBQUERY_SCALAR ? read_scalar(op, q, root) : read_array(op, q, root);
    }
    sql_undo_pop(&undo);
    sql_operator_close(root);
    return datum;
}

/* Returns the subquery's result cache. Returns NULL if caching does not apply, for example if equal
 * arguments such as 1.0 and 1.00 may give different results. */
static struct cache *find_cache(struct sql_run *run, const struct sql_expr *e, size_t row_count)
{
    struct sql_site *site = &run->states[e->id].site;
    bool usable = e->subquery->repeatable && e->subquery->kind != SQL_SUBQUERY_ARRAY &&
                  e->args.count > 0 && row_count > 1;
    for (uint32_t i = 0; i < e->args.count; i++) {
        usable &= sql_type_storage(sql_expr_at(e->args, i)->type) <= SQL_AS_TEXT;
    }
    if (usable && site->cache == NULL) {
        site->cache = sql_new(&run->arena, 1, sizeof(struct cache));
    }
    return site->cache;
}

/* The type in which a cached argument is compared. Floats are compared bitwise, because some
 * functions distinguish -0 from 0. */
static enum sql_type key_type(const struct sql_expr *slot)
{
    return sql_type_storage(slot->type) == SQL_AS_TEXT ? SQL_TEXT : SQL_INT8;
}

static struct sql_datum run_cached(struct sql_operator *op, const struct sql_expr *e,
                                   struct cache *cache)
{
    struct sql_run *run = op->run;
    struct sql_list slots = e->subquery->correlation.slots;
    uint64_t hash = 0;
    for (uint32_t i = 0; i < slots.count; i++) {
        struct sql_datum arg = run->slots[sql_expr_at(slots, i)->id];
        hash = (31 * hash) + (arg.null ? 1 : sql_hash(key_type(slots.items[i]), arg.value));
    }
    struct sql_datum **entry = &cache->entries[hash % CACHE_ENTRY_COUNT];
    bool found = *entry != NULL;
    for (uint32_t i = 0; found && i < slots.count; i++) {
        struct sql_datum arg = run->slots[sql_expr_at(slots, i)->id];
        found =
            arg.null == (*entry)[i].null &&
            (arg.null || sql_compare(key_type(slots.items[i]), arg.value, (*entry)[i].value) == 0);
    }
    struct sql_datum result = found ? (*entry)[slots.count] : run_subquery(op, e->subquery);
    if (found || cache->size > CACHE_SIZE_MAX || sql_failed(run->context)) {
        return result;
    }
    size_t before = run->arena.size;
    *entry = sql_take(&run->arena, (slots.count + 1) * sizeof **entry);
    for (uint32_t i = 0; i <= slots.count; i++) {
        const struct sql_expr *source = i < slots.count ? slots.items[i] : e;
        struct sql_datum datum = i < slots.count ? run->slots[source->id] : result;
        if (!datum.null) {
            datum.value = sql_copy(&run->arena, source->type, datum.value);
        }
        (*entry)[i] = datum;
    }
    cache->size += run->arena.size - before;
    return result;
}

struct sql_vector sql_eval_subquery(struct sql_operator *op, const struct sql_expr *e,
                                    struct sql_selection s)
{
    struct sql_list slots = e->subquery->correlation.slots;
    struct sql_vector *args = sql_take(&op->scratch, slots.count * sizeof *args);
    for (uint32_t i = 0; i < slots.count; i++) {
        args[i] = sql_eval(op, e->args.items[i], s);
    }
    union sql_value *values = sql_new(&op->scratch, s.count, sizeof *values);
    uint8_t *nulls = sql_new(&op->scratch, s.count, 1);
    struct cache *cache = find_cache(op->run, e, s.count);
    for (size_t row = 0; row < s.count && !sql_failed(op->run->context); row++) {
        for (uint32_t i = 0; i < slots.count; i++) {
            op->run->slots[sql_expr_at(slots, i)->id] = sql_datum_at(args[i], row);
        }
        struct sql_datum datum =
            cache != NULL ? run_cached(op, e, cache) : run_subquery(op, e->subquery);
        values[row] = datum.value;
        nulls[row] = datum.null;
    }
    return (struct sql_vector){values, nulls};
}
