/* SPDX-License-Identifier: Apache-2.0 */
/* Traces a column through joins and filters to its table, and keeps one value of it for a group. */
#include "sql/planner/dependent_keys.h"

#include "base/fast_path.h"
#include "tsdb/query/row_key.h"

/* --- the aggregate. Its state is the address of a text, or NULL. --- */

static bool keep_first_texts(struct sql_call *call, struct sql_states states,
                             const union sql_value *const *args, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        union sql_value *kept = sql_state_of(states, i);
        if (kept->text == NULL && args[0][i].text != NULL) {
            *kept = sql_text(call->arena, *args[0][i].text);
        }
    }
    return true;
}

static bool merge_first_text(struct sql_call *call, void *state, const void *later)
{
    const union sql_value *value = later;
    return keep_first_texts(call, (struct sql_states){.first = state}, &value, 1);
}

static bool keep_first_text(struct sql_call *call, void *state)
{
    return merge_first_text(call, state, call->args);
}

static bool finish_first_text(struct sql_call *call, void *state)
{
    call->result = *(union sql_value *)state;
    call->result_null = call->result.text == NULL;
    return true;
}

static const struct sql_aggregate first_text = {.state_size = sizeof(union sql_value),
                                                .step = keep_first_text,
                                                .finish = finish_first_text,
                                                .step_rows = keep_first_texts,
                                                .merge = merge_first_text};

const struct sql_function sql_dependent_value = {
    "any_value", SQL_ANYELEMENT, {SQL_ANYELEMENT}, .aggregate = &first_text};

/* --- the plan --- */

static bool groups_by_primary_key(struct sql_list keys, const struct sql_plan *scan)
{
    const struct table *t = scan->scan.table;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (k->kind != CONSTRAINT_PRIMARY_KEY || k->is_unvalidated) {
            continue;
        }
        struct key_fields fields = key_fields_of(t, k);
        size_t count = 0;
        while (count < fields.count &&
               sql_expr_find(keys, scan->defined.items[fields.indexes[count].in_storage]) !=
                   SIZE_MAX) {
            count++;
        }
        return count == fields.count;
    }
    return false;
}

bool sql_depends_on_keys(struct sql_list keys, const struct sql_plan *from,
                         const struct sql_expr *column)
{
    if (from->kind == SQL_PLAN_SCAN) {
        return sql_expr_find(from->defined, column) != SIZE_MAX &&
               groups_by_primary_key(keys, from);
    }
    return ((from->kind == SQL_PLAN_FILTER || from->kind == SQL_PLAN_JOIN) &&
            sql_depends_on_keys(keys, from->left, column)) ||
           (from->kind == SQL_PLAN_JOIN && sql_depends_on_keys(keys, from->right, column));
}

static struct sql_list without_item(struct sql_program *p, struct sql_list list, uint32_t index)
{
    struct sql_list rest = {0};
    for (uint32_t i = 0; i < list.count; i++) {
        if (i != index) {
            sql_list_add(p->arena, &rest, list.items[i]);
        }
    }
    return rest;
}

/* Only an ordinary table counts, because the rows of a time series may come from its history. */
static bool is_dependent_text(struct sql_program *p, const struct sql_plan *plan, uint32_t index)
{
    const struct sql_expr *key = plan->values.items[index];
    const struct sql_plan *scan = key->kind == SQL_EXPR_COLUMN ? sql_info(p, key)->definer : NULL;
    return scan != NULL && scan->kind == SQL_PLAN_SCAN && table_has_row_ids(scan->scan.table) &&
           sql_type_storage(key->type) == SQL_AS_TEXT &&
           sql_depends_on_keys(plan->values, plan->left, key) &&
           groups_by_primary_key(without_item(p, plan->values, index), scan);
}

static void aggregate_key(struct sql_program *p, struct sql_plan *plan, uint32_t index)
{
    struct sql_expr *key = plan->values.items[index];
    struct sql_expr *column = plan->defined.items[index];
    struct sql_plan_call *call = sql_new(p->arena, 1, sizeof *call);
    call->call = sql_call_new(p, &sql_dependent_value, key->type, sql_list_of(p, key, NULL));
    call->results = sql_list_of(p, column, NULL);
    sql_list_add(p->arena, &plan->calls, call);
    sql_info(p, column)->definer = NULL;
    plan->values = without_item(p, plan->values, index);
    plan->defined = without_item(p, plan->defined, index);
    for (uint32_t i = index; i < plan->defined.count; i++) {
        sql_info(p, plan->defined.items[i])->source = i;
    }
}

void sql_drop_dependent_keys(struct sql_program *p, struct sql_plan *aggregation)
{
    if (p->arena->context->settings->rewrites_off ||
        aggregation->sets.count + aggregation->clusters.count > 0) {
        return;
    }
    for (uint32_t i = aggregation->values.count; i-- > 0;) {
        if (is_dependent_text(p, aggregation, i) && fast_path_take(FAST_PATH_DEPENDENT_KEYS)) {
            aggregate_key(p, aggregation, i);
        }
    }
}
