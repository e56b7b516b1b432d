/* SPDX-License-Identifier: Apache-2.0 */
/* Enforces unique keys and foreign keys.
 *
 * A statement notes the keys that its rows add and remove. When it has its locks, each key is
 * checked by reading the newest rows with the transaction's changes, even if the transaction's
 * snapshot cannot advance:
 *
 *   unique key    at most one row has it
 *   foreign key   if no row of the parent has it, no row of the child has it
 *
 * A check is about a state and not about a change, so it can be repeated on any later view. The
 * commit reserves the keys (tsdb/store/reservations.h), and repeats all checks if a reservation is
 * refused. Locks only make concurrent transactions wait. No constraint depends on them.
 *
 * Functions that return false have set the context's error. */
#ifndef TIDEMARK_SQL_CHANGES_KEYS_KEY_CHECKS_H
#define TIDEMARK_SQL_CHANGES_KEYS_KEY_CHECKS_H

#include "sql/transaction/transaction_state.h"

enum sql_key_change {
    SQL_KEY_ADDED,      /* a row adds the key to a unique constraint */
    SQL_KEY_REFERRED,   /* a child row references the key */
    SQL_KEY_DELETED,    /* the parent row with the key is deleted */
    SQL_KEY_UPDATED,    /* the parent row with the key is updated to another key */
    SQL_KEY_UPDATED_TO, /* the parent row's new key, if the update cascades; needs no check */
};

struct sql_key_check {
    enum sql_key_change change;
    const struct table *table; /* the table that declares the constraint */
    const struct constraint *constraint;
    struct bytes key; /* encoded as in tsdb/query/row_key.h; contains no null */
    /* New key of a cascading update. For each field: a u8 null flag, then the value unless it is
     * null. */
    struct bytes new_key;
};

/* Records a key check for the running statement. If 'locks' is set, also asks for the key's
 * lock. */
bool sql_key_checks_note(struct sql_transaction *t, struct sql_context *c,
                         const struct sql_key_check *check, bool locks);
/* Asks for the lock on a unique key that the statement removes, so that other transactions wait for
 * that key. */
void sql_key_checks_want_lock(struct sql_transaction *t, const struct table *table,
                              const struct constraint *unique, struct bytes key);

/* Runs the referential actions of the new checks, and then those checks that are not deferred. */
bool sql_key_checks_run_new(struct sql_transaction *t, struct sql_context *c);
/* Runs deferred checks: all if 'of_all' is set, otherwise those that SET CONSTRAINTS has made
 * immediate. */
bool sql_key_checks_run_deferred(struct sql_transaction *t, struct sql_context *c, bool of_all);
/* Repeats all of the transaction's key checks on the current snapshot. */
bool sql_key_checks_repeat(struct sql_transaction *t, struct sql_context *c);
void sql_key_checks_put_reservations(const struct sql_transaction *t, struct buf *steps);
/* Keeps the first 'size' bytes of the checks. */
void sql_key_checks_rewind(struct sql_transaction *t, size_t size);

/* --- key_errors.c --- */

/* Reports a unique (23505) or foreign key (23503) violation. The message shows the key if the user
 * may read it. */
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
/* Makes the transaction's DISABLE TRIGGER and ENABLE TRIGGER settings last beyond its commit. */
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
/* Frees the internal statement and passes any error to 'outer'. Returns false if 'outer' has an
 * error. */
bool sql_inner_deinit(struct sql_inner *inner, struct sql_context *outer);
void sql_inner_put_table(struct sql_inner *inner, const struct table *t);
void sql_inner_put_name(struct sql_inner *inner, const char *name);
/* Deletes or updates the rows of the child whose parent key is gone. */
bool sql_run_referential_action(struct sql_transaction *t, struct sql_context *c,
                                const struct table *parent, const struct sql_key_check *check);

#endif
