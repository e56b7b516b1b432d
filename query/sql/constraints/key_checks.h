/* SPDX-License-Identifier: Apache-2.0 */
/* Enforces unique keys and foreign keys.
 *
 * A statement notes the keys that its rows add and remove. When it has its locks, each key is checked
 * by reading the newest rows with the transaction's changes, even if its snapshot has to stay:
 *
 *   unique key    at most one row has it
 *   foreign key   if no row of the parent has it, no row of the child has it
 *
 * A check is about a state and not about a change, so it can be repeated on any later view. The
 * commit reserves the keys (tsdb/store/reservations.h), and repeats all checks if a reservation is refused. Locks
 * only make rivals wait. No constraint depends on them.
 *
 * Functions that return false have set the context's error. */
#ifndef TIDEMARK_SQL_CHANGES_KEYS_KEY_CHECKS_H
#define TIDEMARK_SQL_CHANGES_KEYS_KEY_CHECKS_H

#include "sql/transaction/transaction_state.h"

enum sql_key_change {
    SQL_KEY_ADDED,      /* to a unique constraint */
    SQL_KEY_REFERRED,   /* by a row of the child */
    SQL_KEY_DELETED,    /* from the parent */
    SQL_KEY_UPDATED,    /* likewise; the row has another key now */
    SQL_KEY_UPDATED_TO, /* that other key, if the update cascades; it needs no check */
};

struct sql_key_check {
    enum sql_key_change change;
    const struct table *table; /* that has the constraint */
    const struct constraint *constraint;
    struct bytes key;     /* tsdb/query/row_key.h; without a null */
    struct bytes new_key; /* of an update that cascades. For each field: is null u8 | [field] */
};

/* For the running statement. It also wants the key's lock, if 'locks' says so. */
bool sql_key_checks_note(struct sql_transaction *t, struct sql_context *c,
                         const struct sql_key_check *check, bool locks);
/* Others wait for a unique key that the statement removes. */
void sql_key_checks_want_lock(struct sql_transaction *t, const struct table *table,
                              const struct constraint *unique, struct bytes key);

/* Runs the referential actions of the new checks, and then those checks that are not deferred. */
bool sql_key_checks_run_new(struct sql_transaction *t, struct sql_context *c);
/* The checks that were deferred: all, or those that SET CONSTRAINTS has made immediate. */
bool sql_key_checks_run_deferred(struct sql_transaction *t, struct sql_context *c, bool of_all);
/* All of them, on the current snapshot. */
bool sql_key_checks_repeat(struct sql_transaction *t, struct sql_context *c);
void sql_key_checks_put_reservations(const struct sql_transaction *t, struct buf *steps);
/* Keeps the first 'size' bytes of the checks. */
void sql_key_checks_rewind(struct sql_transaction *t, size_t size);

/* --- key_errors.c --- */

/* Fails with 23505 or 23503. The key is shown if the user may read it. */
bool sql_fail_key(struct sql_context *c, const struct catalog *catalog,
                  const struct sql_key_check *check);
/* Names the constraint in the error that was just set. Returns false. */
bool sql_name_constraint(struct sql_context *c, const struct table *t, const struct constraint *k);
bool sql_name_null_column(struct sql_context *c, const struct table *t, const char *column);
/* Fails because a column that is to become NOT NULL has nulls. */
bool sql_fail_stored_nulls(struct sql_context *c, const struct table *t, const char *column);
/* The value of the next field of a key. */
struct sql_datum sql_key_next_value(struct sql_arena *a, const struct table *t, const char *field,
                                    struct cursor *key);

/* --- set_constraints.c --- */

bool sql_constraint_is_deferred(const struct sql_transaction *t, const struct table *table,
                                const struct constraint *k);
bool sql_triggers_are_disabled(const struct sql_transaction *t, uint64_t relation_id);
/* Makes the transaction's DISABLE TRIGGER and ENABLE TRIGGER outlast it. */
void sql_triggers_commit(struct sql_transaction *t);

/* --- inner_statements.c --- */

/* A statement that the engine runs on its own behalf, with all rights. */
struct sql_inner {
    struct sql_settings settings;
    struct sql_context context;
    struct sql_arena arena;
    struct buf text;
};

void sql_inner_init(struct sql_inner *inner, const struct sql_context *outer);
/* Passes its error to 'outer'. False: there is one. */
bool sql_inner_deinit(struct sql_inner *inner, struct sql_context *outer);
void sql_inner_put_table(struct sql_inner *inner, const struct table *t);
void sql_inner_put_name(struct sql_inner *inner, const char *name);
/* Deletes or updates the rows of the child whose parent key is gone. */
bool sql_run_referential_action(struct sql_transaction *t, struct sql_context *c,
                                const struct table *parent, const struct sql_key_check *check);

#endif
