/* SPDX-License-Identifier: Apache-2.0 */
/* What the statements that define relations need from the transaction (cluster version 3).
 *
 * A statement reads the catalog of sql_execution_newest_catalog(), builds each new definition with
 * tsdb/catalog/table_edit.h, and puts it. A put takes the relation's exclusive lock and becomes a
 * step of the transaction, so it rolls back and commits with the rows. Afterwards the context has
 * the new catalog. Tables of the earlier catalogs stay valid until the statement ends.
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

/* Fails below cluster version 3. 'what' is for the message: "CREATE INDEX". */
bool sql_relations_are_available(struct sql_context *c, const char *what);

/* An id for a new relation. It is its relation id too, so others can refer to it before its put. */
uint64_t sql_relation_new_id(struct sql_execution *x, const char *database);
/* For a relation that the statement relies on without changing it. After an exclusive lock, the
 * context's catalog has all that depends on the relation. */
bool sql_relation_lock(struct sql_execution *x, const struct table *t, enum lock_mode mode);

/* Replaces 'removed' by 'added', and returns 'added' as the new catalog has it.
 *
 * Takes 'added', which is not finished yet. With 'removed' NULL it is a new relation, and its id is
 * 0 or one of sql_relation_new_id(). Otherwise it is a table_copy() of 'removed' that can read the
 * same rows. The function sets the version. The user must have the right to define the relation of
 * the name 'authority' in its database. NULL: the relation itself. */
const struct table *sql_relation_put(struct sql_execution *x, const struct table *removed,
                                     struct table *added, const char *authority);
bool sql_relation_drop(struct sql_execution *x, const struct table *removed, const char *authority);

/* Binds a query to the transaction's newest definitions, while a statement runs. 'targets' is as in
 * struct sql_bind_options. */
const struct sql_query *sql_relation_bind(struct sql_execution *x, struct sql_select *select,
                                          const struct sql_column *targets, size_t target_count);

/* The same as a put, but 'added' may have any fields and any kind, and gets the rows of a query.
 * That yields its declared fields in order, and may read 'removed'. A rewrite keeps the relation
 * id, and keeps others from changing 'removed'. Every constraint of 'added' that is not marked as
 * unvalidated is validated. The foreign keys that refer to it are the caller's. Its materialized
 * views follow. 'converted' names the fields that get other values. Sets x->row_count. */
const struct table *sql_relation_fill(struct sql_execution *x, const struct table *removed,
                                      struct table *added, struct sql_select *rows,
                                      struct sql_list converted);

/* Whether one of these names is a field of the constraint. */
bool constraint_lists_any(const struct constraint *k, struct sql_list fields);
/* After the put that has added it: fails with 23505, 23503 or 23514 if a row violates the
 * constraint. Others cannot change the table from then on. */
bool sql_relation_validate(struct sql_execution *x, const struct table *t,
                           const struct constraint *k);
/* The same for NOT NULL, with 23502. */
bool sql_relation_validate_not_null(struct sql_execution *x, const struct table *t,
                                    const char *field);
/* The same for the constraints of a table that sql_relation_fill() has put. A foreign key whose
 * values have stayed is left to the deferred checks, if the transaction has any. */
bool sql_relation_validate_fill(struct sql_execution *x, const struct table *removed,
                                const struct table *t, struct sql_list converted);
/* Whether the table has no row. Others cannot change it from then on. */
bool sql_relation_is_empty(struct sql_execution *x, const struct table *t, bool *is_empty);
/* Deletes all rows, and does not look at foreign keys that refer to them. */
bool sql_relation_truncate(struct sql_execution *x, const struct table *t);

/* --- sequences. These may be called under a guard. --- */

struct sql_drawn {
    int64_t first;
    int64_t increment; /* another session may have altered that of the caller's definition */
    uint64_t count;
};

/* Draws from 1 to 'count' values. 2200H: the sequence has reached its end. This call and the next
 * wait for a transaction that has restarted the sequence or changed its options. */
bool sql_sequence_draw(struct sql_transaction *t, struct sql_context *c,
                       const struct table *sequence, uint64_t count, struct sql_drawn *out);
/* As setval(). With 'restarts' as ALTER SEQUENCE RESTART: only the commit makes it public. */
bool sql_sequence_set(struct sql_transaction *t, struct sql_context *c,
                      const struct table *sequence, struct counter counter, bool restarts);
/* As the transaction sees it in that view. */
struct counter sql_sequence_get(const struct sql_transaction *t, const struct tsdb_view *view,
                                const struct table *sequence);
/* With the draws since that view, because a sequence is not part of a snapshot. 't' may be NULL. */
struct counter sql_sequence_get_newest(struct sql_transaction *t, struct sql_context *c,
                                       const struct tsdb_view *view, const struct table *sequence);

#endif
