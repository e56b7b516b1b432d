/* SPDX-License-Identifier: Apache-2.0 */
/* Splits the conditions of an ASOF join into join keys and filters on a single input. */
#include "sql/binder/binder.h"

/* A condition that compares a value of the left input with one of the right input. */
struct link {
    struct sql_expr *left;
    struct sql_expr *right;
    uint8_t comparison; /* 0: the condition does not compare the two inputs */
    bool nulls_match;
};

static bool reads_input(const struct sql_expr *e, const struct sql_plan *input)
{
    return (e->traits & SQL_HAS_COLUMN) != 0 && sql_reads_only(e, input->columns);
}

static struct link link_of(const struct sql_plan *join, const struct sql_expr *e)
{
    bool nulls_match = e->kind == SQL_EXPR_NOT && sql_is_call(e->args.items[0], "is distinct");
    if (!nulls_match &&
        (e->kind != SQL_EXPR_COMPARE || e->comparison == (SQL_LESS | SQL_GREATER))) {
        return (struct link){0};
    }
    uint8_t comparison = nulls_match ? SQL_EQUAL : e->comparison;
    struct sql_list args = nulls_match ? sql_expr_at(e->args, 0)->args : e->args;
    struct sql_expr *first = args.items[0];
    struct sql_expr *second = args.items[1];
    if (reads_input(first, join->left) && reads_input(second, join->right)) {
        return (struct link){first, second, comparison, nulls_match};
    }
    if (reads_input(second, join->left) && reads_input(first, join->right)) {
        return (struct link){second, first, sql_mirror_comparison(comparison), nulls_match};
    }
    return (struct link){0};
}

static void add_key(struct sql_binder *b, struct sql_plan *join, struct link link)
{
    sql_list_add(b->arena, &join->values, link.left);
    sql_list_add(b->arena, &join->right_values, link.right);
}

static void refuse(struct sql_binder *b, uint32_t position, const char *message)
{
    sql_fail_at(b->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", message);
    sql_hint(b->context, "Compare the two sides with equalities and with one of >=, >, <= and <. "
                         "For an alias named asof, write AS asof.");
}

void sql_bind_asof(struct sql_binder *b, struct sql_plan *join, uint32_t position)
{
    struct sql_list conditions = join->conditions;
    struct sql_list of_right = {0};
    struct link nearest = {0};
    bool *nulls_match = sql_new(b->arena, conditions.count, sizeof *nulls_match);
    join->conditions = (struct sql_list){0};
    for (uint32_t i = 0; i < conditions.count && !sql_failed(b->context); i++) {
        struct sql_expr *e = conditions.items[i];
        struct link link = link_of(join, e);
        if (link.comparison == SQL_EQUAL) {
            nulls_match[join->values.count] = link.nulls_match;
            add_key(b, join, link);
        } else if (link.comparison != 0 && nearest.comparison == 0) {
            nearest = link;
        } else if (sql_reads_only(e, join->right->columns)) {
            sql_list_add(b->arena, &of_right, e);
        } else if (sql_reads_only(e, join->left->columns)) {
            sql_list_add(b->arena, &join->conditions, e);
        } else {
            refuse(b, e->position,
                   link.comparison != 0
                       ? "ASOF JOIN has more than one inequality"
                       : "ASOF JOIN does not support this condition on both sides");
        }
    }
    if (nearest.comparison == 0 && !sql_failed(b->context)) {
        refuse(b, position, "ASOF JOIN needs an inequality between its two sides");
    }
    if (!sql_failed(b->context)) {
        add_key(b, join, nearest);
        join->merge = (struct sql_merge){true, nearest.comparison, nulls_match};
        join->right = sql_plan_filter(b->program, join->right, of_right);
    }
}
