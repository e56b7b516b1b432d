/* SPDX-License-Identifier: Apache-2.0 */
/* A statement with WITH that changes rows, in an item of the clause or after it.
 *
 * Its parts are the items and the main statement. They run one after the other as one statement of
 * the transaction, and all read the same view. So no part sees the changes of another, keys are
 * checked after the last, and a rerun repeats them all.
 *
 * Each item runs at most once, and the rows of those that are read stay in memory. The exception is
 * a query that has one reader and no effects. It becomes a subquery of that reader, whose conditions
 * can then reach its scans. A first binding finds these queries, and a second one inlines them. */
#ifndef TIDEMARK_SQL_SESSION_WITH_STATEMENT_H
#define TIDEMARK_SQL_SESSION_WITH_STATEMENT_H

#include "sql/binder/sql_outer_with.h"
#include "sql/session/sql_statement_kind.h"

/* Sets the kind and the tree of a statement that begins like a query, or with EXPLAIN. */
void sql_parse_with_statement(struct sql_parser *p, struct sql_parsed *out);

struct sql_with_part {
    const struct sql_parsed *parsed;
    const void *plan;
    const struct sql_query *query; /* that gives its rows; NULL: they are literals */
    struct sql_outer_with item;    /* of the main statement, only the columns */
};

struct sql_with_plan {
    size_t count;
    struct sql_with_part *parts; /* the items, and then the main statement */
};

/* The plan becomes a struct sql_with_plan. */
void sql_bind_with_statement(struct sql_binding *b);
bool sql_with_part_runs(const struct sql_with_part *part); /* by itself */
/* 'row_counts' is NULL, or gets those of the parts. 'keeps_rows': the main statement's are the
 * result. */
void sql_run_with_statement(struct sql_execution *x, bool keeps_rows, uint64_t *row_counts);

/* explain_changes.c. The tree is that of the statement. */
const struct sql_statement_kind *sql_explain_changes_kind(const struct sql_statement *explain);
/* sql/tables/create_table.c. The tree is a struct sql_into. */
extern const struct sql_statement_kind sql_select_into_kind;

#endif
