/* SPDX-License-Identifier: Apache-2.0 */
/* Joins time series on their tags and their time in stored order, which needs no memory.
 *
 * The plan gets a sort below each input, and push_order.c then leaves these sorts to the scans. */
#include "base/fast_path.h"
#include "sql/planner/push_down.h"
#include "tsdb/query/key_indexing.h"

static struct sql_plan *sort_by(struct sql_program *p, struct sql_plan *input, struct sql_list keys)
{
    struct sql_plan *sort = sql_plan_new(p, SQL_PLAN_SORT, input, NULL);
    for (uint32_t i = 0; i < keys.count; i++) {
        struct sql_sort_key *key = sql_new(p->arena, 1, sizeof *key);
        key->value = keys.items[i];
        sql_list_add(p->arena, &sort->order, key);
    }
    return sort;
}

void sql_sort_inputs(struct sql_program *p, struct sql_plan *join)
{
    join->left = sort_by(p, join->left, join->values);
    join->right = sort_by(p, join->right, join->right_values);
}

/* The node below a join input's filters and projections, and the join keys rewritten over that
 * node's columns. */
struct source {
    const struct sql_plan *plan; /* NULL if a key cannot be rewritten over that node's columns */
    struct sql_list keys;
};

static struct source source_of(struct sql_program *p, const struct sql_plan *plan,
                               struct sql_list keys)
{
    struct source s = {0};
    sql_list_extend(p->arena, &s.keys, keys);
    for (; plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_FILTER; plan = plan->left) {
        for (uint32_t i = 0; plan->kind == SQL_PLAN_PROJECT && i < s.keys.count; i++) {
            s.keys.items[i] = sql_substitute(p, s.keys.items[i], plan->defined, plan->values);
            if (s.keys.items[i] == NULL) {
                return s;
            }
        }
    }
    s.plan = plan;
    return s;
}

/* Returns the index of the join key that is the time column, if the source is a time-series scan
 * and all other keys read only tags. Otherwise returns SIZE_MAX. */
static size_t find_time(const struct sql_program *p, struct source s)
{
    if (s.plan == NULL || s.plan->kind != SQL_PLAN_SCAN || table_has_row_ids(s.plan->scan.table)) {
        return SIZE_MAX;
    }
    size_t time = sql_expr_find(s.keys, s.plan->defined.items[0]);
    for (uint32_t i = 0; i < s.keys.count; i++) {
        if (i != time && !sql_reads_only_tags(p, s.plan, s.keys.items[i])) {
            return SIZE_MAX;
        }
    }
    /* If the time is the only key, merging all series by time costs more than a hash join. */
    return s.keys.count > 1 || s.plan->scan.table->tag_count == 0 ? time : SIZE_MAX;
}

/* Whether a join key is the stored column 'source', and SQL equality on it agrees with the storage
 * engine's. */
static bool has_field(const struct sql_program *p, struct source s, size_t source)
{
    for (uint32_t i = 0; i < s.keys.count; i++) {
        const struct sql_expr *column = sql_stored_column_of(s.keys.items[i]);
        if (column != NULL && column->type != SQL_BPCHAR && sql_info(p, column)->source == source) {
            return sql_can_test_equality(s.plan->scan.table, source);
        }
    }
    return false;
}

static bool has_unique_key(const struct sql_program *p, struct source s, const struct constraint *k)
{
    if (!constraint_identifies_rows(k) || k->is_unvalidated || k->text != NULL) {
        return false;
    }
    struct key_fields fields = key_fields_of(s.plan->scan.table, k);
    bool has_all = fields.count == k->field_count;
    for (size_t i = 0; i < fields.count && has_all; i++) {
        has_all = has_field(p, s, fields.indexes[i].in_storage);
    }
    return has_all;
}

/* Whether no two rows of a scan have the same keys, one of which is the time. */
static bool is_unique(const struct sql_program *p, struct source s)
{
    const struct table *t = s.plan->scan.table;
    bool unique = table_traits(t)->replaces_duplicates;
    for (size_t i = 0; i < t->tag_count && unique; i++) {
        unique = !t->tags[i].primary || has_field(p, s, t->column_count + i);
    }
    for (size_t i = 0; i < t->declared.constraint_count && !unique; i++) {
        unique = has_unique_key(p, s, &t->declared.constraints[i]);
    }
    return unique;
}

static struct sql_list with_last(struct sql_program *p, struct sql_list list, size_t last)
{
    struct sql_list moved = {0};
    for (uint32_t i = 0; i < list.count; i++) {
        if (i != last) {
            sql_list_add(p->arena, &moved, list.items[i]);
        }
    }
    sql_list_add(p->arena, &moved, list.items[last]);
    return moved;
}

/* Whether the rows can come without a sort in the order of the keys, with key 'time' as the last. */
static bool has_order(struct sql_program *p, struct source s, size_t time)
{
    if (s.plan == NULL || !s.plan->merge.is_used || s.plan->join == SQL_JOIN_FULL) {
        return find_time(p, s) == time;
    }
    struct sql_list keys = with_last(p, s.keys, time);
    bool same = keys.count == s.plan->values.count;
    for (uint32_t i = 0; same && i < keys.count; i++) {
        same = sql_expr_equal(keys.items[i], s.plan->values.items[i]);
    }
    return same;
}

/* Returns the index of the time key if a merge join is possible: 'one' has unique keys, and 'many'
 * can be read in key order. Otherwise returns SIZE_MAX. */
static size_t find_merge(struct sql_program *p, struct source many, struct source one)
{
    size_t time = find_time(p, one);
    return time != SIZE_MAX && is_unique(p, one) && has_order(p, many, time) ? time : SIZE_MAX;
}

void sql_choose_merge(struct sql_program *p, struct sql_plan *join)
{
    if (join->values.count == 0 || join->test != SQL_TEST_NONE ||
        (join->join == SQL_JOIN_FULL && join->conditions.count > 0)) {
        return;
    }
    struct source left = source_of(p, join->left, join->values);
    struct source right = source_of(p, join->right, join->right_values);
    size_t time = join->join != SQL_JOIN_RIGHT ? find_merge(p, left, right) : SIZE_MAX;
    bool swaps = time == SIZE_MAX && join->join != SQL_JOIN_LEFT;
    if (swaps) {
        time = find_merge(p, right, left);
    }
    if (time == SIZE_MAX || !fast_path_take(FAST_PATH_MERGE_JOINS)) {
        return;
    }
    struct sql_plan old = *join;
    join->left = swaps ? old.right : old.left;
    join->right = swaps ? old.left : old.right;
    join->values = with_last(p, swaps ? old.right_values : old.values, time);
    join->right_values = with_last(p, swaps ? old.values : old.right_values, time);
    join->join = old.join == SQL_JOIN_RIGHT ? SQL_JOIN_LEFT : old.join;
    join->merge.is_used = true;
}
