/* SPDX-License-Identifier: Apache-2.0 */
/* Each test breaks a valid plan in one place. */
#include "sql/planner/sql_plan_check.h"

#include "sql/test/sql_fixture.h"

typedef void damage(struct sql_program *p);

static struct sql_plan *find(struct sql_plan *plan, enum sql_plan_kind kind)
{
    if (plan == NULL || plan->kind == kind) {
        return plan;
    }
    struct sql_plan *found = find(plan->left, kind);
    return found != NULL ? found : find(plan->right, kind);
}

/* Expects that a check of the plan, or with 'run' one of a batch, fails with that fact. */
static void expect_failure(const char *text, damage *apply, bool run, const char *fact)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    struct tsdb_view *view = tsdb_view_pin(f.store.db);
    struct sql_context c;
    sql_context_init(&c, &f.settings, sql_view_catalog(view));
    struct sql_arena a = {.context = &c};
    struct sql_list statements = {0};
    REQUIRE(sql_parse(&a, bytes_str(text), &statements));
    const struct sql_query *query = sql_bind(&a, statements.items[0], NULL);
    REQUIRE(query != NULL);
    struct sql_program *p = (struct sql_program *)(uintptr_t)query->program;
    p->arena = &a;
    c.survives_failed_check = true;
    apply(p);
    if (run) {
        sql_fixture_execute(&f, &a, query, view);
        EXPECT(f.text.size == 0);
    } else {
        sql_plan_check(p, NULL, 0);
    }
    EXPECT_STR(c.error.state, "XX000");
    EXPECT_CONTAINS(c.error.message, fact);
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    EXPECT(c.memory_used == 0);
    tsdb_view_unpin(view);
    sql_fixture_close(&f);
}

static void read_a_foreign_column(struct sql_program *p)
{
    p->root->values.items[0] = sql_column_new(p, "foreign", SQL_INT8);
}

TEST(sql_plan_check, an_expression_reads_only_the_columns_of_its_input)
{
    expect_failure("SELECT i FROM m", read_a_foreign_column, false, ".set == set");
}

static void pass_a_number_for_a_text(struct sql_program *p)
{
    sql_expr_at(p->root->values, 0)->args.items[0] =
        sql_constant(p, SQL_INT8, (struct sql_datum){.value = sql_integer(7)});
}

TEST(sql_plan_check, the_arguments_of_a_call_have_the_declared_storage)
{
    expect_failure("SELECT upper(s) FROM m", pass_a_number_for_a_text, false, "declared");
}

static void call_an_aggregate_by_row(struct sql_program *p)
{
    sql_expr_at(p->root->values, 0)->function = sql_function_named("max");
}

TEST(sql_plan_check, an_aggregate_is_called_only_by_an_aggregation)
{
    expect_failure("SELECT abs(i) FROM m", call_an_aggregate_by_row, false, "is_scalar");
}

static void end_the_recursion(struct sql_program *p)
{
    find(p->root, SQL_PLAN_RECURSIVE)->kind = SQL_PLAN_APPEND;
}

TEST(sql_plan_check, the_previous_repetition_is_read_only_in_its_recursion)
{
    expect_failure("WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n FROM r) SELECT n FROM r",
                   end_the_recursion, false, "repeating");
}

static void forget_the_correlation(struct sql_program *p)
{
    find(p->root, SQL_PLAN_JOIN)->correlation = (struct sql_correlation){0};
}

TEST(sql_plan_check, a_slot_is_read_only_in_its_correlation)
{
    expect_failure("SELECT j FROM m, LATERAL (SELECT i + 1) l (j)", forget_the_correlation, false,
                   "slots");
}

static void output_a_column_that_nobody_stores(struct sql_program *p)
{
    sql_list_add(p->arena, &find(p->root, SQL_PLAN_LIMIT)->columns,
                 sql_column_new(p, "missing", SQL_TEXT));
}

TEST(sql_plan_check, a_batch_has_a_long_enough_vector_for_each_column)
{
    expect_failure("SELECT i FROM m LIMIT 2", output_a_column_that_nobody_stores, true,
                   "shape.count >= count");
}

static void take_a_number_for_a_text(struct sql_program *p)
{
    sql_expr_at(find(p->root, SQL_PLAN_SCAN)->columns, 0)->type = SQL_TEXT;
}

TEST(sql_plan_check, a_batch_has_the_types_of_the_columns)
{
    expect_failure("SELECT i FROM m", take_a_number_for_a_text, true, "shape.type");
}
