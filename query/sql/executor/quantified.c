/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates ANY and ALL over arrays, which also serve IN with a list or a subquery. */
#include "sql/core/sql_guard.h"
#include "sql/executor/field_index.h"
#include "sql/types/sql_loops.h"

enum { SEARCH_COUNT_MIN = 8, SLOTS_PER_ITEM = 3, SHORT_LIST_COUNT_MAX = 32 };

enum truth { NO, YES, MAYBE };

/* Hashing an array costs about as much as this many scans of it. */
enum { SCANS_BEFORE_HASHING = 8 };

/* A hash table of the items of an array, without those that are or contain a null. */
struct hashed_items {
    uint32_t *slots; /* 1 + the position of an item; 0: free */
    size_t slot_count;
    size_t slot_capacity;
    bool has_null;
    bool has_null_field;
    const struct sql_field_index *fields; /* of constant records; NULL until a null needs it */
};

/* An array that may differ between rows, while consecutive rows of a batch have it. */
struct repeated_array {
    const struct sql_array *array;
    size_t scan_count;
    bool is_hashed;
};

static bool has_null_field(enum sql_type type, union sql_value value)
{
    return type == SQL_RECORD && memchr(value.array->nulls, 1, value.array->count) != NULL;
}

static enum truth compare_fields(unsigned comparison, const struct sql_array *a,
                                 const struct sql_array *b)
{
    bool equality = comparison == SQL_EQUAL || comparison == (SQL_LESS | SQL_GREATER);
    bool unknown = false;
    for (size_t i = 0; i < a->count && i < b->count && (equality || !unknown); i++) {
        bool null = a->nulls[i] != 0 || b->nulls[i] != 0 || a->types[i] != b->types[i];
        int order = null ? 0 : sql_compare(a->types[i], a->values[i], b->values[i]);
        if (order != 0) {
            return (comparison >> (1 + order) & 1) != 0 ? YES : NO;
        }
        unknown |= null;
    }
    if (unknown) {
        return MAYBE;
    }
    return (comparison & SQL_EQUAL) != 0 ? YES : NO;
}

static enum truth test(const struct sql_expr *e, struct sql_invocation *v, enum sql_type type,
                       union sql_value left, union sql_value item)
{
    if (e->function != NULL) {
        v->args[0] = left;
        v->args[1] = item;
        v->call.result_null = false;
        sql_invocation_charge(v);
        struct sql_datum result = sql_invoke(v);
        return result.null ? MAYBE : (enum truth)(result.value.integer != 0);
    }
    if (type == SQL_RECORD) {
        return compare_fields(e->comparison, left.array, item.array);
    }
    return (e->comparison >> (1 + sql_compare(type, left, item)) & 1) != 0 ? YES : NO;
}

static enum truth scan_items(const struct sql_expr *e, struct sql_invocation *v,
                             struct sql_datum left, const struct sql_array *array)
{
    enum truth decisive = e->kind == SQL_EXPR_ANY ? YES : NO;
    enum truth result = e->kind == SQL_EXPR_ANY ? NO : YES;
    sql_charge(array->count);
    for (size_t i = 0; i < array->count && result != decisive; i++) {
        enum truth t = left.null || array->nulls[i] != 0
                           ? MAYBE
                           : test(e, v, array->element, left.value, array->values[i]);
        if (t == decisive || t == MAYBE) {
            result = t;
        }
    }
    return result;
}

static bool is_membership(const struct sql_expr *e)
{
    return e->comparison == (e->kind == SQL_EXPR_ANY ? SQL_EQUAL : SQL_LESS | SQL_GREATER);
}

/* Returns the slot of the item that equals 'value', or else the free slot where it belongs. */
static uint32_t *find_slot(const struct hashed_items *h, const struct sql_array *array,
                           union sql_value value)
{
    CHECK(h->slots != NULL);
    uint64_t hash = sql_hash(array->element, value) * UINT64_C(0x9e3779b97f4a7c15);
    size_t at = (hash >> 32) * h->slot_count >> 32;
    while (h->slots[at] != 0 &&
           (array->nulls[h->slots[at] - 1] != 0 ||
            sql_compare(array->element, value, array->values[h->slots[at] - 1]) != 0)) {
        at = at + 1 < h->slot_count ? at + 1 : 0;
    }
    return &h->slots[at];
}

static void hash_items(struct hashed_items *h, struct sql_arena *a, const struct sql_array *array)
{
    h->slot_count = SLOTS_PER_ITEM * array->count;
    if (h->slot_count > h->slot_capacity) {
        h->slot_capacity += h->slot_count;
        h->slots = sql_take(a, h->slot_capacity * sizeof *h->slots);
    }
    sql_clear(h->slots, h->slot_count * sizeof *h->slots);
    h->has_null = false;
    for (uint32_t i = 0; i < array->count; i++) {
        sql_charge(1);
        if (array->nulls[i] != 0) {
            h->has_null = true;
        } else if (has_null_field(array->element, array->values[i])) {
            h->has_null_field = true;
        } else {
            *find_slot(h, array, array->values[i]) = i + 1;
        }
    }
}

static struct hashed_items *table_of(struct sql_run *run, const struct sql_expr *e)
{
    struct sql_site *site = &run->states[e->id].site;
    if (site->cache == NULL) {
        site->cache = sql_new(&run->arena, 1, sizeof(struct hashed_items));
    }
    return site->cache;
}

static enum truth membership(const struct sql_expr *e, bool is_found)
{
    return is_found == (e->kind == SQL_EXPR_ANY) ? YES : NO;
}

static enum truth search_items(const struct sql_expr *e, const struct hashed_items *h,
                               union sql_value left, const struct sql_array *array)
{
    bool is_found = *find_slot(h, array, left) != 0;
    return h->has_null && !is_found ? MAYBE : membership(e, is_found);
}

static enum truth search_constant(struct sql_run *run, const struct sql_expr *e,
                                  struct sql_invocation *v, struct sql_datum left,
                                  const struct sql_array *array)
{
    struct hashed_items *h = table_of(run, e);
    if (h->slots == NULL) {
        hash_items(h, &run->arena, array);
    }
    enum truth result = search_items(e, h, left.value, array);
    if (result != membership(e, false) ||
        (!h->has_null_field && !has_null_field(array->element, left.value))) {
        return result;
    }
    if (h->fields == NULL) {
        h->fields = sql_field_index_build(&run->arena, array);
    }
    if (h->fields == NULL) {
        return scan_items(e, v, left, array);
    }
    return sql_field_index_may_contain(h->fields, array, left.value.array) ? MAYBE : result;
}

/* An address identifies an array only within a batch. So the table of an earlier batch cannot show
 * that a value is absent, but it can find one, because the lookup compares the actual item. */
static enum truth search_repeated(struct sql_run *run, const struct sql_expr *e,
                                  struct sql_invocation *v, struct sql_datum left,
                                  struct repeated_array *r)
{
    enum { MEMORY_PART = 4 };
    struct hashed_items *h = table_of(run, e);
    size_t slot_count = SLOTS_PER_ITEM * r->array->count;
    if (r->is_hashed) {
        return search_items(e, h, left.value, r->array);
    }
    if (h->slots != NULL && h->slot_count == slot_count &&
        *find_slot(h, r->array, left.value) != 0) {
        return membership(e, true);
    }
    if (++r->scan_count == SCANS_BEFORE_HASHING &&
        slot_count * sizeof *h->slots < sql_memory_left(run->context) / MEMORY_PART) {
        hash_items(h, &run->arena, r->array);
        r->is_hashed = true;
    }
    return scan_items(e, v, left, r->array);
}

/* The least item, the greatest item and a null decide every comparison but membership. Returns only
 * those items of an uncorrelated subquery, and any other array as it is. */
static const struct sql_array *deciding_items(struct sql_operator *op, const struct sql_expr *e,
                                              const struct sql_array *array)
{
    enum { LEAST, GREATEST, UNKNOWN, DECIDING_COUNT };
    struct sql_site *site = &op->run->states[e->id].site;
    if (e->function != NULL || is_membership(e) || array->count < SEARCH_COUNT_MIN ||
        array->element == SQL_RECORD || (sql_expr_at(e->args, 1)->traits & SQL_VARIES) != 0 ||
        sql_expr_at(e->args, 1)->kind != SQL_EXPR_SUBQUERY || op->run->program->has_effects) {
        return array;
    }
    if (site->cache != NULL) {
        return site->cache;
    }
    struct sql_arena *a = &op->run->arena;
    union sql_value *values = sql_new(a, DECIDING_COUNT, sizeof *values);
    uint8_t *nulls = memset(sql_take(a, DECIDING_COUNT), 1, DECIDING_COUNT);
    struct sql_array few = {
        .element = array->element, .count = UNKNOWN, .values = values, .nulls = nulls};
    for (size_t i = 0; i < array->count; i++) {
        union sql_value item = array->values[i];
        if (array->nulls[i] != 0) {
            few.count = DECIDING_COUNT;
        } else if (nulls[LEAST] != 0) {
            values[LEAST] = values[GREATEST] = item;
            nulls[LEAST] = nulls[GREATEST] = 0;
        } else if (sql_compare(few.element, item, values[LEAST]) < 0) {
            values[LEAST] = item;
        } else if (sql_compare(few.element, item, values[GREATEST]) > 0) {
            values[GREATEST] = item;
        }
    }
    site->cache = memcpy(sql_take(a, sizeof few), &few, sizeof few);
    return site->cache;
}

static enum truth decide(struct sql_operator *op, const struct sql_expr *e,
                         struct sql_invocation *v, struct sql_datum left, struct sql_datum array,
                         struct repeated_array *repeated)
{
    if (array.null) {
        return MAYBE;
    }
    const struct sql_array *items = array.value.array;
    if (left.null && items->count > 0) {
        return MAYBE;
    }
    bool varies = (sql_expr_at(e->args, 1)->traits & SQL_VARIES) != 0;
    if (!is_membership(e) || items->count < SEARCH_COUNT_MIN ||
        (varies && items->element == SQL_RECORD)) {
        return scan_items(e, v, left, deciding_items(op, e, items));
    }
    if (!varies) {
        return search_constant(op->run, e, v, left, items);
    }
    if (repeated->array != items) {
        *repeated = (struct repeated_array){.array = items};
    }
    return search_repeated(op->run, e, v, left, repeated);
}

/* --- IN and NOT IN with a short list of integers or texts --- */

static bool is_short_list(const struct sql_expr *e, struct sql_datum list)
{
    if (e->function != NULL || !is_membership(e) || list.null ||
        (sql_expr_at(e->args, 1)->traits & SQL_VARIES_BY_ROW) != 0) {
        return false;
    }
    const struct sql_array *a = list.value.array;
    enum sql_storage storage = sql_type_storage(a->element);
    return a->count > 0 && a->count <= SHORT_LIST_COUNT_MAX &&
           memchr(a->nulls, 1, a->count) == NULL &&
           (storage == SQL_AS_INTEGER ||
            (storage == SQL_AS_TEXT && sql_orders_as_bytes(a->element)));
}

/* A cheap fingerprint of a text, from its length and its first and last byte. */
static int64_t mark_of(struct bytes text)
{
    return text.size == 0 ? 0
                          : (int64_t)text.size << 16 | text.data[0] << 8 | text.data[text.size - 1];
}

/* These two set the results, which start as 0, to 1 for the rows that are in the list. */
static void search_short_texts(const struct sql_array *list, struct sql_vector left, size_t count,
                               union sql_value *results)
{
    int64_t marks[SHORT_LIST_COUNT_MAX];
    for (size_t k = 0; k < list->count; k++) {
        marks[k] = mark_of(*list->values[k].text);
    }
    for (size_t i = 0; i < count; i++) {
        if (sql_is_null(left, i)) {
            continue;
        }
        union sql_value value = left.values[i];
        int64_t mark = mark_of(*value.text);
        uint32_t hits = 0;
        for (size_t k = 0; k < list->count; k++) {
            hits |= (uint32_t)(marks[k] == mark) << k;
        }
        while (hits != 0 &&
               sql_compare(list->element, value, list->values[__builtin_ctz(hits)]) != 0) {
            hits &= hits - 1;
        }
        results[i].integer = hits != 0;
    }
}

static void search_short_list(const struct sql_array *list, struct sql_vector left, size_t count,
                              union sql_value *results)
{
    if (sql_type_storage(list->element) == SQL_AS_TEXT) {
        search_short_texts(list, left, count, results);
        return;
    }
    for (size_t k = 0; k < list->count; k++) {
        sql_loop_mark(left, list->values[k].integer, count, results);
    }
}

struct sql_vector sql_eval_quantified(struct sql_operator *op, const struct sql_expr *e,
                                      struct sql_selection s)
{
    struct sql_vector left = sql_eval(op, e->args.items[0], s);
    struct sql_vector arrays = sql_eval(op, e->args.items[1], s);
    union sql_value *values = sql_new(&op->scratch, s.count, sizeof *values);
    if (!sql_failed(op->run->context) && is_short_list(e, sql_datum_at(arrays, 0))) {
        search_short_list(arrays.values[0].array, left, s.count, values);
        for (size_t i = 0; e->kind == SQL_EXPR_ALL && i < s.count; i++) {
            values[i].integer = values[i].integer == 0 && !sql_is_null(left, i);
        }
        return (struct sql_vector){values, left.nulls};
    }
    uint8_t *nulls = sql_new(&op->scratch, s.count, 1);
    const enum sql_type types[] = {sql_expr_at(e->args, 0)->type,
                                   sql_type_element(sql_expr_at(e->args, 1)->type)};
    struct sql_invocation v;
    sql_invocation_init(&v, op, e, &op->scratch);
    v.call.types = types;
    enum truth result = MAYBE;
    struct repeated_array repeated = {0};
    for (size_t i = 0; i < s.count && !sql_failed(op->run->context); i++) {
        bool repeats = i > 0 && left.values[i].integer == left.values[i - 1].integer &&
                       arrays.values[i].integer == arrays.values[i - 1].integer &&
                       sql_is_null(left, i) == sql_is_null(left, i - 1) &&
                       sql_is_null(arrays, i) == sql_is_null(arrays, i - 1);
        if (!repeats) {
            result = decide(op, e, &v, sql_datum_at(left, i), sql_datum_at(arrays, i), &repeated);
        }
        values[i].integer = result == YES;
        nulls[i] = result == MAYBE;
    }
    return (struct sql_vector){values, nulls};
}
