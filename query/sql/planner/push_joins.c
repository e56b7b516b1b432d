/* SPDX-License-Identifier: Apache-2.0 */
/* Passes the key values of a join's smaller input to the scans of its other input, which then skip
 * the series, times and rows that cannot match. A runtime filter above such a scan drops further
 * rows, and works even if there are too many keys for the scan. */
#include "base/fast_path.h"
#include "sql/planner/joins/join_planning.h"
#include "sql/planner/joins/range_bounds.h"

enum { LISTED_COUNT_MAX = 32 };

static const double small_rows =
    16384; /* rows that a join buffers from one input before it tries the other */
/* Up to this many keys are always looked up through an index or the tags. */
static const double selected_keys_max = 64;
/* A scan with fewer estimated rows gets no runtime filter. */
static const double filtered_rows_min = 2048;

static bool is_key_field(const struct table *t, size_t source, size_t place_max)
{
    const char *name = table_field(t, (struct stored_index){source}).name;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        for (size_t j = 0; j < k->field_count && j <= place_max && sql_constraint_finds_rows(k);
             j++) {
            if (strcmp(k->fields[j], name) == 0) {
                return true;
            }
        }
    }
    return false;
}

bool sql_finds_rows_by(const struct table *t, size_t source)
{
    return source == 0 || source >= t->column_count ||
           (table_has_row_ids(t) && is_key_field(t, source, 0));
}

/* One key of a join on its way down to the scans. */
struct passing {
    struct sql_program *program;
    struct sql_pushed test; /* 'source' is filled in separately for each scan */
    enum sql_type type;
    bool is_filter; /* add a runtime filter above each scan instead of pushing the key into it */
    bool has_arrived;
};

static bool can_receive(const struct sql_scan *scan, size_t source, uint8_t comparison)
{
    const struct table *t = scan->table;
    if (source == SIZE_MAX || scan->listed.count >= LISTED_COUNT_MAX ||
        !sql_can_test_equality(t, source)) {
        return false;
    }
    /* The scan gets only the minimum and maximum of the key values. */
    if (source < t->column_count && !table_has_row_ids(t)) {
        return !value_is_long(t->columns[source].type) && !scan->newest &&
               scan->aggregates.count == 0;
    }
    return comparison == SQL_EQUAL && (!table_has_row_ids(t) || is_key_field(t, source, SIZE_MAX));
}

static void receive(struct passing *s, struct sql_plan *scan, const struct sql_expr *column)
{
    struct sql_program *p = s->program;
    s->test.source = sql_info(p, column)->source;
    bool is_bound = s->test.key >= s->test.join->values.count;
    if (can_receive(&scan->scan, s->test.source, s->test.comparison) &&
        (!is_bound || s->test.source == 0)) {
        sql_list_add(p->arena, &scan->scan.listed,
                     memcpy(sql_take(p->arena, sizeof s->test), &s->test, sizeof s->test));
        sql_choose_keys(p, scan);
        s->has_arrived = true;
    }
}

/* Whether the scan probably looks up its rows or series by this join key already. */
static bool uses_key(const struct passing *s, const struct sql_plan *scan)
{
    const struct sql_plan *join = s->test.join;
    double keys = (join->key_source == SQL_KEYS_OF_LEFT ? join->left : join->right)->rows;
    const struct sql_key_access *index =
        scan->scan.keys.count > 0 ? scan->scan.keys.items[0] : NULL;
    struct sql_list tests = index != NULL ? index->tests : scan->scan.listed;
    for (uint32_t i = 0; i < tests.count && keys <= selected_keys_max; i++) {
        const struct sql_pushed *test = tests.items[i];
        if (test->join == join && test->key == s->test.key &&
            (index != NULL || test->source >= scan->scan.table->column_count)) {
            return true;
        }
    }
    return false;
}

/* Adds a runtime filter on the join key. *at is the scan, or the key filter node already above
 * it. */
static void add_filter(struct passing *s, struct sql_plan **at, const struct sql_expr *column)
{
    struct sql_program *p = s->program;
    struct sql_plan *scan = (*at)->kind == SQL_PLAN_SCAN ? *at : (*at)->left;
    if (scan->scan.aggregates.count > 0 || sql_estimate_rows(p, scan) < filtered_rows_min ||
        uses_key(s, scan)) {
        return;
    }
    if (*at == scan) {
        *at = sql_plan_new(p, SQL_PLAN_FILTER, scan, NULL);
        /* Keep the estimate, because a running join compares actual and estimated input rows. */
        (*at)->rows = scan->rows;
    }
    struct sql_key_filter *filter = sql_take(p->arena, sizeof *filter);
    *filter = (struct sql_key_filter){s->test.join, s->test.key, column};
    sql_list_add(p->arena, &(*at)->key_filters, filter);
    scan->scan.key_filters = (*at)->key_filters;
    s->has_arrived = true;
}

/* Returns the key of the join's other input that must equal 'column', or NULL. */
static const struct sql_expr *partner_of(const struct passing *s, const struct sql_plan *join,
                                         const struct sql_expr *column, bool is_right)
{
    struct sql_list own = is_right ? join->right_values : join->values;
    own.count -= join->merge.asof != 0 ? 1 : 0;
    size_t index = sql_expr_find(own, column);
    return index != SIZE_MAX && sql_expr_at(own, index)->type == s->type
               ? sql_expr_at(is_right ? join->values : join->right_values, index)
               : NULL;
}

static void pass_key(struct passing *s, struct sql_plan **at, const struct sql_expr *e);

/* Passes a key down through a join, unless dropping rows there is unsafe. An outer join would
 * null-extend in place of a dropped row, an ASOF join would match another row, and a lateral input
 * runs repeatedly. */
static void pass_through_join(struct passing *s, struct sql_plan *join, const struct sql_expr *e)
{
    bool is_right = sql_expr_find(join->right->columns, e) != SIZE_MAX;
    const struct sql_expr *partner = partner_of(s, join, e, is_right);
    bool is_padded =
        join->join != SQL_JOIN_INNER && join->join != (is_right ? SQL_JOIN_RIGHT : SQL_JOIN_LEFT);
    if (is_padded || sql_expr_find(join->defined, e) != SIZE_MAX ||
        (is_right && join->correlation.slots.count > 0) ||
        (is_right && join->merge.asof != 0 && partner == NULL)) {
        return;
    }
    pass_key(s, is_right ? &join->right : &join->left, e);
    if (partner != NULL) {
        pass_key(s, is_right ? &join->left : &join->right, partner);
    }
}

static void pass_through_append(struct passing *s, struct sql_plan *append,
                                const struct sql_expr *e)
{
    size_t index = sql_expr_find(append->defined, e);
    if (index < append->values.count) {
        pass_key(s, &append->left, append->values.items[index]);
        pass_key(s, &append->right, append->right_values.items[index]);
    }
}

/* Traces the key expression 'e' down from *at to the scans that produce it. It descends only where
 * dropping a scan row affects just the output rows with that key value. */
static void pass_key(struct passing *s, struct sql_plan **at, const struct sql_expr *e)
{
    struct sql_plan *plan = *at;
    e = sql_stored_column_of(e);
    if (e == NULL || (s->program->has_effects && sql_node_acts(plan))) {
        return;
    }
    if (s->is_filter && (plan->kind == SQL_PLAN_SCAN || plan->key_filters.count > 0)) {
        add_filter(s, at, e);
    } else if (plan->kind == SQL_PLAN_SCAN) {
        receive(s, plan, e);
    } else if (plan->kind == SQL_PLAN_JOIN) {
        pass_through_join(s, plan, e);
    } else if (plan->kind == SQL_PLAN_FILTER || plan->kind == SQL_PLAN_SORT ||
               (plan->kind == SQL_PLAN_DISTINCT && sql_expr_find(plan->values, e) != SIZE_MAX)) {
        pass_key(s, &plan->left, e);
    } else if (plan->kind == SQL_PLAN_APPEND && s->is_filter) {
        pass_through_append(s, plan, e);
    } else if (plan->kind == SQL_PLAN_PROJECT ||
               (plan->kind == SQL_PLAN_AGGREGATE && plan->sets.count == 0)) {
        size_t index = sql_expr_find(plan->defined, e);
        if (index < plan->values.count) {
            pass_key(s, &plan->left, plan->values.items[index]);
        }
    }
}

static void pass_keys(struct sql_program *p, struct sql_plan *join, enum sql_key_source from)
{
    bool to_right = from == SQL_KEYS_OF_LEFT;
    struct sql_list keys = to_right ? join->right_values : join->values;
    for (uint32_t i = 0; i < keys.count; i++) {
        struct passing s = {.program = p,
                            .test = {.comparison = SQL_EQUAL, .join = join, .key = i},
                            .type = sql_expr_at(keys, i)->type};
        if (join->merge.asof != 0 && i + 1 == keys.count) {
            s.test.comparison = sql_mirror_comparison(join->merge.asof);
        }
        if (join->merge.nulls_match == NULL || !join->merge.nulls_match[i]) {
            pass_key(&s, to_right ? &join->right : &join->left, keys.items[i]);
        }
        if (s.has_arrived) {
            join->key_source = from;
        }
    }
}

void sql_push_join_keys(struct sql_program *p, struct sql_plan *join)
{
    if (join->values.count == 0 || join->join == SQL_JOIN_FULL ||
        !sql_continue(p->arena->context) || !fast_path_take(FAST_PATH_JOIN_KEYS)) {
        return;
    }
    double left = sql_estimate_rows(p, join->left);
    double right = sql_estimate_rows(p, join->right);
    /* Prefer passing the right input's few keys, which is cheap. The left estimate may be too low,
     * because a sample easily misses the recent rows of a time series. */
    if (join->left->kind == SQL_PLAN_SCAN && !table_has_row_ids(join->left->scan.table) &&
        right <= selected_keys_max && join->join == SQL_JOIN_INNER) {
        left = right;
    }
    /* A merge join reads all right rows up to its last left row, so passing the keys of a small
     * left input saves much reading. */
    if ((left < right || join->merge.is_used) && join->join != SQL_JOIN_RIGHT) {
        pass_keys(p, join, SQL_KEYS_OF_LEFT);
    }
    if (join->key_source == SQL_KEYS_OF_NONE && (right <= left || right <= small_rows) &&
        join->join != SQL_JOIN_LEFT && !join->merge.is_used) {
        pass_keys(p, join, SQL_KEYS_OF_RIGHT);
    }
}

/* --- filters --- */

/* Whether 'input' is an unfiltered table that probably contains every value of 'asked', so that a
 * runtime filter would drop nothing. */
static bool has_all_keys(struct sql_program *p, struct sql_plan *input,
                         const struct sql_expr *asked)
{
    return input->kind == SQL_PLAN_SCAN &&
           input->scan.pushed.count + input->conditions.count == 0 &&
           2 * sql_estimate_rows(p, input) > sql_distinct_values(p, asked, 1);
}

static void pass_filters(struct sql_program *p, struct sql_plan *join, bool to_right)
{
    struct sql_list keys = to_right ? join->right_values : join->values;
    for (uint32_t i = 0; i < keys.count && i < SQL_FILTERED_KEYS_MAX; i++) {
        struct passing s = {.program = p,
                            .test = {.join = join, .key = i},
                            .type = sql_expr_at(keys, i)->type,
                            .is_filter = true};
        if (!has_all_keys(p, to_right ? join->left : join->right, keys.items[i]) &&
            fast_path_take(FAST_PATH_KEY_FILTERS)) {
            pass_key(&s, to_right ? &join->right : &join->left, keys.items[i]);
        }
        join->filtered_keys |= s.has_arrived ? 1U << i : 0;
    }
}

/* Limits the times of the scans of input 'side' by the bounds of a range. Returns whether a scan
 * has taken a bound. */
static bool pass_bounds(struct sql_program *p, struct sql_plan *join, struct sql_range *range,
                        size_t side)
{
    bool has_arrived = false;
    for (uint32_t i = 0; range != NULL && i < range->count; i++) {
        struct sql_range_bound *bound = &range->bounds[i];
        struct passing s = {.program = p,
                            .test = {.comparison = sql_bound_comparison(bound, side),
                                     .join = join,
                                     .key = join->values.count + i},
                            .type = bound->values[side]->type};
        if (!bound->is_open[side]) {
            pass_key(&s, side == 0 ? &join->left : &join->right, bound->values[side]);
        }
        bound->narrows_scan = s.has_arrived;
        has_arrived |= s.has_arrived;
    }
    return has_arrived;
}

/* 'range' is that of the join, and may be NULL. */
static void choose_first_input(struct sql_program *p, struct sql_plan *join,
                               struct sql_range *range)
{
    bool narrows = false;
    double left = sql_estimate_rows(p, join->left);
    double right = sql_estimate_rows(p, join->right);
    enum sql_key_source chosen =
        join->key_source != SQL_KEYS_OF_NONE ? join->key_source : join->build;
    bool is_left = chosen == SQL_KEYS_OF_NONE ? left < right : chosen == SQL_KEYS_OF_LEFT;
    if (join->join == SQL_JOIN_INNER || join->join == (is_left ? SQL_JOIN_LEFT : SQL_JOIN_RIGHT)) {
        pass_filters(p, join, is_left);
        narrows = (is_left ? right : left) >= filtered_rows_min &&
                  pass_bounds(p, join, range, is_left ? 1 : 0);
    }
    if (join->build != SQL_KEYS_OF_NONE || join->filtered_keys != 0 || narrows ||
        left > small_rows || right > small_rows || (is_left && join->join == SQL_JOIN_RIGHT)) {
        join->build = is_left ? SQL_KEYS_OF_LEFT : SQL_KEYS_OF_RIGHT;
    }
}

void sql_add_key_filters(struct sql_program *p, struct sql_plan *plan)
{
    if (plan == NULL || p->arena->context->settings->rewrites_off ||
        !sql_continue(p->arena->context)) {
        return;
    }
    sql_find_anti_join(p, plan);
    if (plan->kind == SQL_PLAN_JOIN && plan->correlation.slots.count == 0 && !plan->merge.is_used) {
        struct sql_range *range = sql_find_range(p, plan->conditions, plan->left->columns);
        plan->range = range;
        if ((plan->values.count > 0 || range != NULL) && !sql_tree_is_unstable(p, plan)) {
            choose_first_input(p, plan, range);
        }
    }
    sql_add_key_filters(p, plan->kind == SQL_PLAN_WITH ? plan->shared->plan : NULL);
    sql_add_key_filters(p, plan->left);
    sql_add_key_filters(p, plan->right);
}
