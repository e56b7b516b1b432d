/* SPDX-License-Identifier: Apache-2.0 */
/* What the sources of sql_relations.h share. Failures are in the execution's context. */
#ifndef TIDEMARK_SQL_CHANGES_RELATIONS_RELATION_STEPS_H
#define TIDEMARK_SQL_CHANGES_RELATIONS_RELATION_STEPS_H

#include "sql/transaction/sql_relations.h"
#include "sql/transaction/transaction_state.h"

/* A rerun holds the locks of the run before it, so few can find a definition outdated. */
enum { SQL_DEFINITION_ATTEMPTS_MAX = 8 };

/* Either table may be NULL. */
bool sql_relation_lock_both(struct sql_execution *x, const struct table *removed,
                            const struct table *added);
bool sql_relation_finish(struct sql_execution *x, struct table *added);
/* Adds the step. Returns the new table, or 'removed' if there is none. */
const struct table *sql_relation_exchange(struct sql_execution *x, const struct table *removed,
                                          const struct table *added, const char *authority);
/* Finishes 'added', whose id is new, as the same relation as 'removed' without its rows. 'removed'
 * may be NULL. */
bool sql_relation_succeed(struct sql_execution *x, const struct table *removed,
                          struct table *added);

/* The hidden table that takes the rows for 't'; the caller's, and not finished. With 'keeps_all'
 * nothing expires from it. */
struct table *sql_relation_hidden_copy(const struct table *t, bool keeps_all);
/* Finishes and creates it. Returns the index of its closure; 0 after an error. */
uint64_t sql_relation_begin_hidden(struct sql_execution *x, struct table *hidden,
                                   const struct table *authority);
/* Commits steps that change only hidden tables, apart from the transaction. Empties 'steps'. */
void sql_relation_commit_hidden(struct sql_execution *x, struct buf *steps);

/* Makes it the context's until the statement ends. Takes the reference. */
void sql_relation_use_catalog(struct sql_execution *x, struct catalog *catalog);

#endif
