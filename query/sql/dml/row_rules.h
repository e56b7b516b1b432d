/* SPDX-License-Identifier: Apache-2.0 */
/* What a table's declarations mean for the rows that a statement changes: defaults, CHECK, keys and
 * locks. It also computes RETURNING.
 *
 * Every change passes here in its encoded form, so the rules see exactly the values that will be
 * stored. Functions that return false or NULL have set the context's error. */
#ifndef TIDEMARK_SQL_CHANGES_ROW_RULES_H
#define TIDEMARK_SQL_CHANGES_ROW_RULES_H

#include "sql/dml/sql_row_writer.h"
#include "sql/session/sql_statement_kind.h"
#include "tsdb/store/write_batch.h"

/* Applies the rules to rows that are about to become a step of the running statement. 'old_rows'
 * and 'new_rows' are encoded WriteRequests. An insert has no old rows, and a delete has no new
 * rows. */
bool sql_row_rules_apply(struct sql_transaction *t, struct sql_context *c,
                         const struct table *table, struct bytes old_rows, struct bytes new_rows);
/* Checks only the CHECK constraints of the rows. */
bool sql_row_rules_check(struct sql_transaction *t, struct sql_context *c,
                         const struct write_batch *rows);

struct sql_key_check;

/* Callbacks that receive each row's violations and key checks, which would otherwise go to the
 * statement. */
struct sql_violations {
    /* Called with the row's error in the context. The callback must clear that error. */
    void (*take_error)(struct sql_violations *v, size_t row);
    /* Called for each key of the row that needs a check. 'check' is borrowed. */
    void (*take_key)(struct sql_violations *v, size_t row, const struct sql_key_check *check);
};

/* Applies the rules to new rows as a dry run, and reports the results to 'v'. Records no key check
 * and requests no lock. */
bool sql_row_rules_sift(struct sql_transaction *t, struct sql_context *c, struct bytes new_rows,
                        struct sql_violations *v);

/* --- RETURNING --- */

/* Returns a list of struct sql_target, empty if there is no clause. */
struct sql_list sql_parse_returning(struct sql_parser *p);
/* Binds RETURNING as the statement's result. 'alias' and 'join', the table's join with other
 * tables, may be NULL. Returns NULL on error, or if 'targets' is empty. */
const struct sql_query *sql_bind_returning(struct sql_binding *b, struct sql_list targets,
                                           const struct table *table, const char *alias,
                                           struct sql_from *join);
/* From now on, evaluates 'returning' for each row that the running statement changes. 'returning'
 * may be NULL. */
void sql_return_rows(struct sql_execution *x, const struct sql_query *returning);
bool sql_returns_rows(const struct sql_execution *x);
/* Whether RETURNING must be computed for each row of a query before the query computes the next. */
bool sql_returns_by_row(const struct sql_execution *x, const struct sql_query *rows);

/* --- row_defaults.c --- */

struct sql_targets;

/* Parses the text of an expression from the catalog, such as a default or a CHECK. */
struct sql_node *sql_parse_stored_expression(struct sql_arena *a, const char *text);
/* The expression for the keyword DEFAULT. */
struct sql_node *sql_default_of(struct sql_arena *a, const struct table *t,
                                struct stored_index index);
/* Fails with 428C9 if the field is GENERATED ALWAYS. */
bool sql_may_assign(struct sql_context *c, const struct table *t, struct stored_index index);
/* Binds expressions that read nothing but the supplied rows of 'table', which may be NULL.
 * 'targets' is NULL, or has a column for each value. */
const struct sql_query *sql_bind_stored(struct sql_arena *a, struct sql_list values,
                                        const struct table *table,
                                        const struct sql_column *targets);
/* The given targets, and then the other columns whose defaults depend on the order of the calls
 * (struct sql_query), in declared order. */
struct sql_targets sql_with_ordered_defaults(struct sql_arena *a, const struct sql_targets *given);
/* Returns the targets' positions in the list, sorted by the declared order of their columns. */
size_t *sql_declared_order(struct sql_arena *a, const struct sql_targets *targets);

#endif
