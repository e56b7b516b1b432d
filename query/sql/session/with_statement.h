/* SPDX-License-Identifier: Apache-2.0 */
/* A statement with WITH that changes rows, in an item of the clause or after it.
 *
 * Its parts are the items and the main statement. They run one after the other as one statement of
 * the transaction, and all read the same snapshot. So no part sees the changes of another, keys are
 * checked after the last, and a rerun repeats them all.
 *
 * Each item runs at most once, and the rows of those that are read stay in memory. The exception is
 * a query that has one reader and no side effects. It becomes a subquery of that reader, whose
 * conditions can then reach its scans. A first binding finds these queries, and a second one
 * inlines them. */
#ifndef TIDEMARK_SQL_SESSION_WITH_STATEMENT_H
#define TIDEMARK_SQL_SESSION_WITH_STATEMENT_H

#include "sql/binder/sql_outer_with.h"
#include "sql/session/sql_statement_kind.h"

/* Sets the kind and the tree of a statement that begins like a query, or with EXPLAIN. */
void sql_parse_with_statement(struct sql_parser *p, struct sql_parsed *out);

struct sql_with_part {
    const struct sql_parsed *parsed;
    const void *plan;
    /* The query that supplies this part's rows; NULL if they are literals. */
    const struct sql_query *query;
    struct sql_outer_with item; /* for the main statement, only the columns are set */
};

struct sql_with_plan {
    size_t count;
    struct sql_with_part *parts; /* the items, and then the main statement */
};

/* Binds all WITH items and the main statement. b->plan becomes a struct sql_with_plan. */
void sql_bind_with_statement(struct sql_binding *b);
/* False for an inlined or unused query. */
bool sql_with_part_runs(const struct sql_with_part *part);
/* Runs all parts. 'row_counts', unless NULL, receives the row count of each. With 'keeps_rows', the
 * main statement's rows become the result. */
void sql_run_with_statement(struct sql_execution *x, bool keeps_rows, uint64_t *row_counts);

/* Returns the statement kind for EXPLAIN of a data change (explain_changes.c). It uses the tree of
 * the explained statement. */
const struct sql_statement_kind *sql_explain_changes_kind(const struct sql_statement *explain);
/* SELECT INTO, defined in sql/tables/create_table.c. Its tree is a struct sql_into. */
extern const struct sql_statement_kind sql_select_into_kind;

#endif
