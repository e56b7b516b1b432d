/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the declared keys and indexes by which the scan of an ordinary table finds or orders its
 * rows. There are no statistics. The scan counts the candidates when it runs, and reads the whole
 * table if they are many. */
#include "base/fast_path.h"
#include "sql/planner/push_down.h"
#include "tsdb/query/key_indexing.h"

enum {
    SCORE_RANGE = 100, /* plus one for each bound */
    SCORE_EQUAL = 400, /* plus one for each field */
    SCORE_UNIQUE = 400,
    COST_OF_LIST = 50,
    COST_OF_JOIN = 100,
};

bool sql_constraint_finds_rows(const struct constraint *k)
{
    return k->kind != CONSTRAINT_CHECK && k->kind != CONSTRAINT_RECORDED_INDEX;
}

/* Whether the scan may use an index. A scan of an ordinary table that selects series by the hidden
 * tag must read only those series, so it may not. */
static bool may_use_keys(const struct sql_plan *scan)
{
    bool may = table_has_row_ids(scan->scan.table);
    for (uint32_t i = 0; i < scan->conditions.count; i++) {
        may = may && (sql_expr_at(scan->conditions, i)->traits & SQL_HAS_COLUMN) == 0;
    }
    return may;
}

static int cost_of(const struct sql_pushed *test)
{
    if (test->join != NULL) {
        return COST_OF_JOIN;
    }
    return test->condition->kind == SQL_EXPR_ANY ? COST_OF_LIST : 0;
}

/* Returns the equality test on column 'source' that probably has the fewest values, or NULL. */
static struct sql_pushed *find_equality(const struct sql_scan *scan, size_t source, bool with_joins)
{
    const struct sql_list lists[] = {scan->pushed, scan->listed};
    struct sql_pushed *best = NULL;
    for (size_t i = 0; i < SQL_COUNT(lists); i++) {
        for (uint32_t j = 0; j < lists[i].count; j++) {
            struct sql_pushed *test = lists[i].items[j];
            bool fits = test->source == source && test->comparison == SQL_EQUAL &&
                        (with_joins || test->join == NULL);
            if (fits && (best == NULL || cost_of(test) < cost_of(best))) {
                best = test;
            }
        }
    }
    return best;
}

/* Builds an index lookup with an equality test on each of 'fields'. Its score is 0 if a field has
 * no such test. */
static struct sql_key_access by_equality(struct sql_program *p, const struct sql_scan *scan,
                                         const struct constraint *k,
                                         const struct key_fields *fields, bool with_joins)
{
    struct sql_key_access a = {.constraint = k, .field_count = fields->count};
    int cost = 0;
    for (size_t i = 0; i < fields->count; i++) {
        struct sql_pushed *test = find_equality(scan, fields->indexes[i].in_storage, with_joins);
        if (test == NULL) {
            return a;
        }
        sql_list_add(p->arena, &a.tests, test);
        cost = cost_of(test) > cost ? cost_of(test) : cost;
    }
    bool is_unique = constraint_identifies_rows(k) && fields->count == k->field_count;
    a.score = SCORE_EQUAL + (int)fields->count + (is_unique ? SCORE_UNIQUE : 0) - cost;
    return a;
}

static struct sql_key_access by_range(struct sql_program *p, const struct sql_scan *scan,
                                      const struct constraint *k, size_t source)
{
    struct sql_key_access a = {.constraint = k, .field_count = 1};
    for (uint32_t i = 0; i < scan->pushed.count; i++) {
        struct sql_pushed *test = scan->pushed.items[i];
        if (test->source == source && test->value != NULL &&
            test->comparison != (SQL_LESS | SQL_GREATER)) {
            sql_list_add(p->arena, &a.tests, test);
            a.score = SCORE_RANGE + (int)a.tests.count;
        }
    }
    return a;
}

static struct sql_key_access access_by(struct sql_program *p, const struct sql_scan *scan,
                                       const struct constraint *k, bool with_joins)
{
    struct key_fields fields = key_fields_of(scan->table, k);
    if (!key_is_indexable(scan->table, &fields)) {
        return (struct sql_key_access){0};
    }
    struct sql_key_access a = by_equality(p, scan, k, &fields, with_joins);
    if (a.score == 0 && fields.count > 1) {
        fields.count = 1;
        a = by_equality(p, scan, k, &fields, with_joins);
    }
    return a.score == 0 && key_is_ordered(scan->table, &fields)
               ? by_range(p, scan, k, fields.indexes[0].in_storage)
               : a;
}

static struct sql_key_access best_access(struct sql_program *p, const struct sql_scan *scan,
                                         bool with_joins)
{
    const struct declarations *d = &scan->table->declared;
    struct sql_key_access best = {0};
    for (size_t i = 0; i < d->constraint_count; i++) {
        if (sql_constraint_finds_rows(&d->constraints[i])) {
            struct sql_key_access a = access_by(p, scan, &d->constraints[i], with_joins);
            if (a.score > best.score) {
                best = a;
            }
        }
    }
    return best;
}

static void add_access(struct sql_program *p, struct sql_scan *scan, struct sql_key_access a)
{
    sql_list_add(p->arena, &scan->keys, memcpy(sql_take(p->arena, sizeof a), &a, sizeof a));
}

/* A join's key values may be unknown when the scan starts, so the best access path without them is
 * kept as a fallback. */
void sql_choose_keys(struct sql_program *p, struct sql_plan *scan)
{
    scan->scan.keys = (struct sql_list){0};
    if (!may_use_keys(scan) || scan->scan.pushed.count + scan->scan.listed.count == 0 ||
        !fast_path_take(FAST_PATH_INDEX_SCANS)) {
        return;
    }
    struct sql_key_access own = best_access(p, &scan->scan, false);
    struct sql_key_access joined =
        scan->scan.listed.count > 0 ? best_access(p, &scan->scan, true) : own;
    if (joined.score > own.score) {
        add_access(p, &scan->scan, joined);
    }
    if (own.score > 0) {
        add_access(p, &scan->scan, own);
    }
}

/* --- order --- */

static const struct constraint *find_ordered(const struct table *t, size_t source)
{
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        struct key_fields fields =
            sql_constraint_finds_rows(k) ? key_fields_of(t, k) : (struct key_fields){0};
        fields.count = fields.count > 0 ? 1 : 0;
        if (key_is_indexable(t, &fields) && fields.indexes[0].in_storage == source &&
            key_is_ordered(t, &fields) && sql_can_test_equality(t, source)) {
            return k;
        }
    }
    return NULL;
}

bool sql_has_key_order(const struct sql_program *p, const struct sql_plan *scan,
                       const struct sql_expr *key)
{
    return scan->kind == SQL_PLAN_SCAN && table_has_row_ids(scan->scan.table) &&
           key->kind == SQL_EXPR_COLUMN && sql_reads_only(key, scan->defined) &&
           find_ordered(scan->scan.table, sql_info(p, key)->source) != NULL;
}

bool sql_push_key_order(struct sql_program *p, struct sql_plan *sort)
{
    if (sort->order.count == 0) {
        return false;
    }
    struct sql_sort_key key = *(const struct sql_sort_key *)sort->order.items[0];
    struct sql_plan *scan = sort->left;
    for (; scan->kind == SQL_PLAN_PROJECT || scan->kind == SQL_PLAN_FILTER; scan = scan->left) {
        if (scan->kind == SQL_PLAN_PROJECT && key.value != NULL) {
            key.value = sql_node_acts(scan)
                            ? NULL
                            : sql_substitute(p, key.value, scan->defined, scan->values);
        }
    }
    if (scan->kind != SQL_PLAN_SCAN || !may_use_keys(scan) || key.value == NULL ||
        key.value->kind != SQL_EXPR_COLUMN) {
        return false;
    }
    const struct constraint *k = find_ordered(scan->scan.table, sql_info(p, key.value)->source);
    if (k == NULL || !fast_path_take(FAST_PATH_INDEX_SCANS)) {
        return false;
    }
    scan->scan.key_order = (struct sql_key_order){k, key};
    scan->limit = sort->limit;
    scan->offset = sort->offset;
    sort->ordered_scan = scan;
    return true;
}
