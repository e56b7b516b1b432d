/* SPDX-License-Identifier: Apache-2.0 */
/* Internal functions shared by the files that implement sql_relations.h. Errors are set in the
 * execution's context. */
#ifndef TIDEMARK_SQL_CHANGES_RELATIONS_RELATION_STEPS_H
#define TIDEMARK_SQL_CHANGES_RELATIONS_RELATION_STEPS_H

#include "sql/transaction/sql_relations.h"
#include "sql/transaction/transaction_state.h"

/* Limit on reruns for an outdated definition. Few are needed, because a rerun keeps the locks of
 * the previous run. */
enum { SQL_DEFINITION_ATTEMPTS_MAX = 8 };

/* Takes the locks needed to replace 'removed' by 'added'. Either may be NULL. */
bool sql_relation_lock_both(struct sql_execution *x, const struct table *removed,
                            const struct table *added);
bool sql_relation_finish(struct sql_execution *x, struct table *added);
/* Adds the step that replaces 'removed' by 'added'. Returns the new table, or 'removed' for a
 * drop. */
const struct table *sql_relation_exchange(struct sql_execution *x, const struct table *removed,
                                          const struct table *added, const char *authority);
/* Finishes 'added', whose id is new, as the same relation as 'removed' without its rows. 'removed'
 * may be NULL. */
bool sql_relation_succeed(struct sql_execution *x, const struct table *removed,
                          struct table *added);

/* Returns the unfinished definition of the hidden table that receives the rows for 't'. The caller
 * owns it. With 'keeps_all', its rows do not expire. */
struct table *sql_relation_hidden_copy(const struct table *t, bool keeps_all);
/* Finishes and creates the hidden table, closed to other sessions. Returns the log index of that
 * closure, or 0 after an error. */
uint64_t sql_relation_begin_hidden(struct sql_execution *x, struct table *hidden,
                                   const struct table *authority);
/* Commits steps that change only hidden tables, separately from the open transaction. Empties
 * 'steps'. */
void sql_relation_commit_hidden(struct sql_execution *x, struct buf *steps);

#define SQL_DUPLICATES_FORMAT "could not create unique index \"%s\""

/* The query of sql_relation_validate(), without its locks. The table need not have the constraint. A NULL view is that of the transaction. */
bool sql_relation_validate_in(struct sql_execution *x, struct tsdb_view *view,
                              const struct table *t, const struct constraint *k);

/* Makes 'catalog' the context's catalog until the statement ends. Takes over the reference. */
void sql_relation_use_catalog(struct sql_execution *x, struct catalog *catalog);

#endif
