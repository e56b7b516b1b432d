/* SPDX-License-Identifier: Apache-2.0 */
/* INSERT. Rows of literals and parameters take the short path of sql_literal_rows.h, and all others
 * are the result of a query.
 *
 * The writer computes defaults for many rows at once, and RETURNING and ON CONFLICT follow later.
 * That would reorder the calls of functions such as nextval() and currval(). So a query that calls
 * one also computes the defaults that do. If RETURNING or ON CONFLICT calls one too, rows are
 * written one at a time. */
#include "sql/dml/change_batches.h"
#include "sql/dml/sql_row_writer.h"
#include "sql/planner/sql_plan.h"
#include "sql/session/sql_account.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/statements/sql_literal_rows.h"
#include "sql/transaction/definition_locks.h"
#include "tsdb/catalog/temporary_catalog.h"

struct insert {
    struct sql_table_name table;
    const char *alias;       /* may be NULL */
    struct sql_list columns; /* strings */
    uint32_t rows_position;
    const struct sql_literal_rows *literals; /* exactly one of 'literals' and 'select' is set */
    struct sql_select *select;
    bool has_only_defaults;
    /* OVERRIDING SYSTEM VALUE: GENERATED ALWAYS columns may be given values. */
    bool overrides_system;
    const struct sql_conflict_clause *conflict; /* may be NULL */
    struct sql_list returning;
};

struct insert_plan {
    struct sql_targets targets;
    const struct sql_query *query;
    const enum sql_type *parameter_types;
    const struct sql_conflict_plan *conflict; /* this and 'returning' may be NULL */
    const struct sql_query *returning;
    bool goes_by_row;
};

static void *parse_insert(struct sql_parser *p)
{
    struct insert *insert = sql_new(p->arena, 1, sizeof *insert);
    sql_expect(p, "into");
    insert->table = sql_parse_table_name(p);
    if (sql_accept(p, "as")) {
        insert->alias = sql_parse_name(p);
    }
    if (sql_at(p, "(") && !sql_at_query(p)) {
        insert->columns = sql_parse_names(p);
    }
    insert->overrides_system = sql_accept(p, "overriding system value");
    if (sql_at(p, "overriding user value")) {
        sql_unsupported(p, "OVERRIDING USER VALUE");
        sql_hint(p->arena->context, "Leave the identity column out.");
    }
    insert->rows_position = p->token.position;
    insert->has_only_defaults = insert->columns.count == 0 && sql_accept(p, "default values");
    insert->literals = insert->has_only_defaults ? NULL : sql_literal_rows_parse(p);
    if (insert->literals == NULL) {
        insert->select = insert->has_only_defaults ? sql_select_of(p->arena, (struct sql_list){0})
                                                   : sql_parse_select(p);
    }
    insert->conflict = sql_parse_conflict(p);
    insert->returning = sql_parse_returning(p);
    return insert;
}

/* Checks the number of values per row. Without a column list, trailing columns may be omitted. */
static bool fit_width(struct sql_context *c, const struct insert *insert,
                      struct sql_targets *targets, size_t width)
{
    if (width > targets->count) {
        return sql_fail_at(c, insert->rows_position, SQLSTATE_SYNTAX_ERROR,
                           "INSERT has more expressions than target columns");
    }
    if (width < insert->columns.count) {
        return sql_fail_at(c, insert->rows_position, SQLSTATE_SYNTAX_ERROR,
                           "INSERT has more target columns than expressions");
    }
    targets->count = width;
    return true;
}

/* Returns a copy of VALUES with each DEFAULT replaced by the column's default expression. Other
 * queries are returned unchanged. */
static struct sql_select *with_defaults(struct sql_arena *a, struct sql_select *select,
                                        const struct sql_targets *targets)
{
    if (select->kind != SQL_SELECT_VALUES || !targets->table->declared.needs_sql) {
        return select;
    }
    struct sql_select *copy = sql_take(a, sizeof *copy);
    *copy = *select;
    copy->rows = (struct sql_list){0};
    for (uint32_t i = 0; i < select->rows.count; i++) {
        const struct sql_node *given = select->rows.items[i];
        struct sql_node *row = sql_make_node(a, SQL_NODE_ROW, NULL, NULL, NULL);
        row->position = given->position;
        for (uint32_t k = 0; k < given->args.count; k++) {
            struct sql_node *value = given->args.items[k];
            bool is_default = value->kind == SQL_NODE_DEFAULT && k < targets->count;
            sql_list_add(a, &row->args,
                         is_default ? sql_default_of(a, targets->table, targets->indexes[k])
                                    : value);
        }
        sql_list_add(a, &copy->rows, row);
    }
    return copy;
}

static bool is_always_default(const struct sql_select *select, size_t column)
{
    bool is = select != NULL && select->kind == SQL_SELECT_VALUES;
    for (uint32_t i = 0; is && i < select->rows.count; i++) {
        const struct sql_node *row = select->rows.items[i];
        is = ((const struct sql_node *)row->args.items[column])->kind == SQL_NODE_DEFAULT;
    }
    return is;
}

static void check_identities(struct sql_context *c, const struct insert *insert,
                             const struct sql_targets *targets)
{
    for (size_t i = 0; !insert->overrides_system && !sql_failed(c) && i < targets->count; i++) {
        if (!is_always_default(insert->select, i)) {
            (void)sql_may_assign(c, targets->table, targets->indexes[i]);
        }
    }
}

/* Returns the number of columns of a VALUES list, or 0 for any other query. */
static size_t values_width(const struct sql_select *select)
{
    bool is_values = select != NULL && select->kind == SQL_SELECT_VALUES && select->rows.count > 0;
    return is_values ? ((const struct sql_node *)select->rows.items[0])->args.count : 0;
}

/* Reorders a single VALUES row and its defaults, so that they are evaluated in the order of the
 * table's columns. */
static struct sql_select *in_declared_order(struct sql_arena *a, const struct sql_select *select,
                                            struct sql_list defaults, struct sql_targets *targets)
{
    const struct sql_node *given = select->rows.items[0];
    const size_t *order = sql_declared_order(a, targets);
    struct stored_index *indexes = sql_new(a, targets->count, sizeof *indexes);
    struct sql_node *row = sql_make_node(a, SQL_NODE_ROW, NULL, NULL, NULL);
    for (size_t i = 0; i < targets->count; i++) {
        size_t place = order[i];
        indexes[i] = targets->indexes[place];
        sql_list_add(a, &row->args,
                     place < given->args.count ? given->args.items[place]
                                               : defaults.items[place - given->args.count]);
    }
    *targets = sql_targets_of(a, targets->table, indexes, targets->count);
    struct sql_select *copy = sql_take(a, sizeof *copy);
    *copy = *select;
    copy->rows = (struct sql_list){0};
    sql_list_add(a, &copy->rows, row);
    return copy;
}

/* Binds the query again, with order-dependent defaults such as nextval() as extra columns. */
static void bind_with_ordered_defaults(struct sql_binding *b, struct sql_select *select,
                                       struct insert_plan *plan)
{
    struct sql_arena *a = b->arena;
    struct sql_targets all = sql_with_ordered_defaults(a, &plan->targets);
    struct sql_statement statement = {.select = with_defaults(a, select, &plan->targets)};
    for (size_t i = plan->targets.count; i < all.count; i++) {
        sql_list_add(a, &statement.appended, sql_default_of(a, all.table, all.indexes[i]));
    }
    if (select->kind == SQL_SELECT_VALUES && select->rows.count == 1) {
        statement.select = in_declared_order(a, statement.select, statement.appended, &all);
        statement.appended.count = 0;
    } else if (statement.appended.count == 0) {
        return;
    }
    plan->targets = all;
    plan->query = sql_binding_statement(b, &statement, all.columns, all.count);
}

static bool depends_on_order(const struct sql_query *query)
{
    return query != NULL && query->depends_on_order;
}

/* Whether rows must be inserted one at a time, because at least two of the source rows, ON CONFLICT
 * and RETURNING call functions such as nextval(). */
static bool must_go_by_row(struct sql_arena *a, const struct insert_plan *plan)
{
    bool in_conflict = plan->conflict != NULL && depends_on_order(plan->conflict->query);
    bool in_returning = depends_on_order(plan->returning);
    if (in_conflict == in_returning) {
        return in_conflict;
    }
    return depends_on_order(plan->query) ||
           sql_with_ordered_defaults(a, &plan->targets).count > plan->targets.count;
}

static void bind_insert(struct sql_binding *b)
{
    const struct insert *insert = b->tree;
    struct sql_context *c = b->arena->context;
    struct insert_plan *plan = sql_new(b->arena, 1, sizeof *plan);
    struct sql_targets *targets = &plan->targets;
    b->plan = plan;
    if (!sql_targets_bind(b->arena, insert->table, insert->columns, targets)) {
        return;
    }
    if (table_is_rollup(targets->table) &&
        (insert->conflict != NULL || insert->returning.count > 0)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "a load of buckets takes neither ON CONFLICT nor RETURNING");
        return;
    }
    /* Check the width first, or too many values would be reported as a type error. */
    size_t width = values_width(insert->select);
    if (width > targets->count && !fit_width(c, insert, targets, width)) {
        return;
    }
    if (insert->literals == NULL) {
        plan->query = sql_binding_query(b, with_defaults(b->arena, insert->select, targets),
                                        targets->columns, targets->count);
        if (plan->query != NULL) {
            (void)fit_width(c, insert, targets, plan->query->column_count);
        }
    } else if (fit_width(c, insert, targets, insert->literals->width)) {
        sql_literal_rows_bind(insert->literals, targets, b);
    }
    check_identities(c, insert, targets);
    if (!sql_failed(c) && depends_on_order(plan->query)) {
        bind_with_ordered_defaults(b, insert->select, plan);
    }
    /* Bind RETURNING before ON CONFLICT, whose internal parameters are numbered after all
     * others. */
    plan->returning = sql_bind_returning(b, insert->returning, targets->table, insert->alias, NULL);
    if (insert->conflict != NULL && !sql_failed(c)) {
        plan->conflict = sql_bind_conflict(b, insert->conflict, insert->table, insert->alias);
    }
    plan->parameter_types = b->parameter_types;
    plan->goes_by_row = !sql_failed(c) && must_go_by_row(b->arena, plan);
    b->only_inserts = table_has_row_ids(targets->table) && !table_is_temporary(targets->table) &&
                      insert->conflict == NULL && insert->returning.count == 0 && !b->needs_view &&
                      (plan->query == NULL || (width > 0 && !plan->query->program->has_effects));
}

static void run_insert(struct sql_execution *x)
{
    const struct insert *insert = x->tree;
    const struct insert_plan *plan = x->plan;
    if (!sql_lock_for_insert(x, plan->targets.table, plan->returning != NULL)) {
        return;
    }
    sql_return_rows(x, plan->returning);
    struct sql_row_writer *w = sql_row_writer_open(x->context, x->transaction, &plan->targets);
    struct sql_upsert *upsert =
        plan->conflict != NULL ? sql_upsert_open(x, plan->conflict, w) : NULL;
    if (plan->goes_by_row) {
        sql_row_writer_limit_requests(w, 1);
    }
    struct sql_batches batches = {.execution = x};
    if (insert->literals != NULL) {
        sql_literal_rows_write(insert->literals, &plan->targets, plan->parameter_types, x, w);
    } else if (values_width(insert->select) > 0 || table_is_rollup(plan->targets.table)) {
        sql_write_query(x, plan->query, w);
    } else {
        batches = sql_batches_begin(x, plan->targets.table, plan->query);
        sql_write_in_batches(&batches, plan->query, w, upsert);
    }
    sql_row_writer_finish(w);
    x->row_count = upsert != NULL ? sql_upsert_close(upsert) : sql_row_writer_row_count(w);
    sql_row_writer_close(w);
    sql_batches_end(&batches, x->row_count);
}

static const struct sql_statement_kind kinds[] = {
    {"insert", "INSERT 0", SQL_STATEMENT_COUNTS | SQL_STATEMENT_WRITES, parse_insert, bind_insert,
     run_insert},
};
const struct sql_statement_set sql_insert_statements = {kinds, SQL_COUNT(kinds)};

const struct sql_table_name *sql_insert_target(const struct sql_parsed *parsed)
{
    const struct insert *insert = parsed->tree;
    return parsed->kind == kinds ? &insert->table : NULL;
}
