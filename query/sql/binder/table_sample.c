/* SPDX-License-Identifier: Apache-2.0 */
/* Binds TABLESAMPLE, and implements the functions of its filter. */
#include "sql/binder/table_sample.h"

#include "base/random.h"
#include "tsdb/catalog/table.h"

enum { PERCENTAGE, SEED, FIRST_FIELD }; /* the arguments of is_sampled() */

static bool is_sampled(struct sql_call *call)
{
    double percentage = call->nulls[PERCENTAGE] == 0 ? call->args[PERCENTAGE].real : -1;
    if (!(percentage >= 0 && percentage <= 100)) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "sample percentage must be between 0 and 100");
    }
    if (call->nulls[SEED] != 0) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "TABLESAMPLE REPEATABLE parameter cannot be null");
    }
    uint64_t hash = 0;
    for (size_t i = SEED; i < call->count; i++) {
        hash =
            random_mix(hash + (call->nulls[i] != 0 ? 1 : sql_hash(call->types[i], call->args[i])));
    }
    return sql_return_integer(call, (double)(hash >> 11) * 0x1p-53 < percentage / 100);
}

static const struct sql_function sample_function = {"tablesample",
                                                    SQL_BOOL,
                                                    {SQL_FLOAT8, SQL_FLOAT8, SQL_ANY},
                                                    is_sampled,
                                                    .flags = SQL_CALLED_ON_NULL | SQL_VARIADIC};

/* Binds the percentage or the seed. A volatile one becomes a subquery, which runs only once. */
static struct sql_expr *bind_argument(struct sql_binder *b, struct sql_scope *outer,
                                      const struct sql_node *node)
{
    struct sql_scope scope = {.parent = outer};
    struct sql_expr *value =
        sql_require(b, sql_bind_clause(b, &scope, node, "TABLESAMPLE"), SQL_FLOAT8, "TABLESAMPLE");
    if ((value->traits & SQL_HAS_VOLATILE) == 0) {
        return value;
    }
    struct sql_result row =
        sql_project(b, sql_one_row(b), sql_list_of(b->program, value, NULL), (struct sql_list){0});
    struct sql_subquery *subquery = sql_new(b->arena, 1, sizeof *subquery);
    subquery->plan = row.plan;
    subquery->column = row.columns.items[0];
    subquery->correlation.dependent = (value->traits & SQL_HAS_OUTER) != 0;
    subquery->correlation.effects = sql_tree_effects(b->program, row.plan);
    return sql_subquery_expr(b, subquery, SQL_FLOAT8);
}

/* Appends the columns that tell the rows apart: the key, or all columns where rows may share it. */
static void add_identity(struct sql_binder *b, const struct sql_plan *table, struct sql_list *args)
{
    const struct table *t = table->scan.table;
    bool has_key = table->kind == SQL_PLAN_SCAN && !table_traits(t)->keeps_equal_times;
    for (uint32_t i = 0; i < table->defined.count; i++) {
        if (!has_key || table_field(t, (struct stored_index){i}).is_key) {
            sql_list_add(b->arena, args, table->defined.items[i]);
        }
    }
}

struct sql_plan *sql_bind_sample(struct sql_binder *b, struct sql_scope *outer,
                                 const struct sql_node *clause, struct sql_plan *table)
{
    static const struct sql_node new_seed = {.kind = SQL_NODE_CALL, .text = "random"};
    if (strcmp(clause->text, "system") != 0 && strcmp(clause->text, "bernoulli") != 0) {
        sql_fail_at(b->context, clause->position, SQLSTATE_UNDEFINED_OBJECT,
                    "tablesample method %s does not exist", clause->text);
        sql_hint(b->context, "Use SYSTEM or BERNOULLI.");
    }
    const struct sql_node *seed = clause->args.count > SEED ? clause->args.items[SEED] : &new_seed;
    struct sql_list args = {0};
    sql_list_add(b->arena, &args, bind_argument(b, outer, clause->args.items[PERCENTAGE]));
    sql_list_add(b->arena, &args, bind_argument(b, outer, seed));
    add_identity(b, table, &args);
    if (args.count == FIRST_FIELD) {
        return table; /* a placeholder without columns */
    }
    struct sql_expr *test = sql_call_new(b->program, &sample_function, SQL_BOOL, args);
    return sql_plan_filter(b->program, table, sql_list_of(b->program, test, NULL));
}
