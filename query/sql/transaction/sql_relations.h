/* SPDX-License-Identifier: Apache-2.0 */
/* The transaction's interface for statements that create, alter or drop relations.
 *
 * A statement reads the catalog of sql_execution_newest_catalog(), builds each new definition with
 * tsdb/catalog/table_edit.h, and installs it with sql_relation_put(). Such a put takes the
 * relation's exclusive lock and becomes a step of the transaction, so it rolls back and commits
 * with the rows. Afterwards the context has the new catalog. Tables of the earlier catalogs stay
 * valid until the statement ends.
 *
 * If a relation has changed while a call waited for its lock, the call fails, and the session runs
 * the statement again. A statement must therefore stop at the first failure. References may be
 * broken between two puts, but not at the end of the statement (tsdb/catalog/references.h).
 *
 * Functions that return false, 0 or NULL have set the context's error. */
#ifndef TIDEMARK_SQL_CHANGES_SQL_RELATIONS_H
#define TIDEMARK_SQL_CHANGES_SQL_RELATIONS_H

#include "locks/lock.h"
#include "sql/session/sql_statement_kind.h"
#include "tsdb/catalog/counters.h"

/* Reserves a table id for a new relation. It is also the relation id, so other definitions can
 * refer to the relation before it is created. */
uint64_t sql_relation_new_id(struct sql_execution *x, const char *database);
/* Locks a relation that the statement relies on without changing it. After an exclusive lock, the
 * context's catalog includes everything that depends on the relation. */
bool sql_relation_lock(struct sql_execution *x, const struct table *t, enum lock_mode mode);

/* Replaces 'removed' by 'added', and returns 'added' as the new catalog has it.
 *
 * Takes ownership of 'added', which is not finished yet. With 'removed' NULL it is a new relation,
 * and its id is 0 or one of sql_relation_new_id(). Otherwise it is a table_copy() of 'removed' that
 * can read the same rows. The function sets the version. The user must have the right to define the
 * relation of the name 'authority' in its database. If 'authority' is NULL, the right is needed on
 * the relation itself. */
const struct table *sql_relation_put(struct sql_execution *x, const struct table *removed,
                                     struct table *added, const char *authority);
bool sql_relation_drop(struct sql_execution *x, const struct table *removed, const char *authority);

/* Binds a query to the transaction's newest definitions, while a statement runs. 'targets' is as in
 * struct sql_bind_options. */
const struct sql_query *sql_relation_bind(struct sql_execution *x, struct sql_select *select,
                                          const struct sql_column *targets, size_t target_count);

/* Like sql_relation_put(), but 'added' may have any fields and any kind, and is filled from the
 * query 'rows'. The query yields the declared fields in order, and may read 'removed'. A rewrite
 * keeps the relation id, and blocks other sessions' changes of 'removed'.
 *
 * Validates every constraint of 'added' that is not marked as unvalidated. The caller handles the
 * foreign keys that refer to the table. Its materialized views are carried over. 'converted' names
 * the fields whose values change. Sets x->row_count. */
const struct table *sql_relation_fill(struct sql_execution *x, const struct table *removed,
                                      struct table *added, struct sql_select *rows,
                                      struct sql_list converted);

/* Whether one of these names is a field of the constraint. */
bool constraint_lists_any(const struct constraint *k, struct sql_list fields);
/* Checks the table's rows against a constraint that sql_relation_put() has just added. A violation
 * fails with SQLSTATE 23505, 23503 or 23514. From then on, other sessions cannot change the
 * table. */
bool sql_relation_validate(struct sql_execution *x, const struct table *t,
                           const struct constraint *k);
/* Like sql_relation_validate(), for NOT NULL. Fails with SQLSTATE 23502. */
bool sql_relation_validate_not_null(struct sql_execution *x, const struct table *t,
                                    const char *field);
/* Like sql_relation_validate(), for all constraints of a table that sql_relation_fill() has
 * created. A foreign key whose values are unchanged is left to the deferred checks, if the
 * transaction has any. */
bool sql_relation_validate_fill(struct sql_execution *x, const struct table *removed,
                                const struct table *t, struct sql_list converted);
/* Whether the transaction sees a row. Takes no lock. Also false after an error. */
bool sql_relation_shows_rows(struct sql_execution *x, const struct table *t);
/* Sets *is_empty if the table has no rows. From then on, other sessions cannot change the table. */
bool sql_relation_is_empty(struct sql_execution *x, const struct table *t, bool *is_empty);
/* Deletes all rows, and does not look at foreign keys that refer to them. */
bool sql_relation_truncate(struct sql_execution *x, const struct table *t);

/* --- sequences; these may be called inside sql_guard_run() --- */

struct sql_drawn {
    int64_t first;
    /* May differ from the caller's definition, if another session has altered the sequence. */
    int64_t increment;
    uint64_t count;
};

/* Allocates between 1 and 'count' values. Fails with SQLSTATE 2200H if the sequence is exhausted.
 * This function and sql_sequence_set() wait for any transaction that has restarted the sequence or
 * changed its options. */
bool sql_sequence_draw(struct sql_transaction *t, struct sql_context *c,
                       const struct table *sequence, uint64_t count, struct sql_drawn *out);
/* Sets the counter, like setval(). With 'restarts' it works like ALTER SEQUENCE RESTART, which
 * other sessions see only after the commit. */
bool sql_sequence_set(struct sql_transaction *t, struct sql_context *c,
                      const struct table *sequence, struct counter counter, bool restarts);
/* Returns the sequence's counter as the transaction sees it in 'view'. */
struct counter sql_sequence_get(const struct sql_transaction *t, const struct tsdb_view *view,
                                const struct table *sequence);
/* Like sql_sequence_get(), but includes values allocated after 'view', because sequences ignore
 * snapshots. 't' may be NULL. */
struct counter sql_sequence_get_newest(struct sql_transaction *t, struct sql_context *c,
                                       const struct tsdb_view *view, const struct table *sequence);

#endif
