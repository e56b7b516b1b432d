/* SPDX-License-Identifier: Apache-2.0 */
/* The settings of one session, which SET changes and SHOW prints.
 *
 * Names ignore letter case. A value is checked, and kept in a canonical form. A change belongs to
 * the current transaction: a rollback undoes it, and a local change ends with the transaction. A
 * name with a dot that is not built in is a custom setting, and accepts any text. */
#ifndef TIDEMARK_SQL_SESSION_SQL_VARIABLES_H
#define TIDEMARK_SQL_SESSION_SQL_VARIABLES_H

#include "sql/core/sql_context.h"

struct sql_variables;
struct sql_variables_savepoint;

struct sql_variables *sql_variables_open(void); /* all settings start at their defaults */
void sql_variables_close(struct sql_variables *v);

/* Texts are valid until the next change. NULL: there is no such setting. */
const char *sql_variables_get(const struct sql_variables *v, const char *name);
/* The value of a timeout setting. */
uint64_t sql_variables_get_ms(const struct sql_variables *v, const char *name);
uint64_t sql_variables_get_size(const struct sql_variables *v, const char *name); /* in bytes */
/* Returns the canonical spelling of a setting's name, or NULL. */
const char *sql_variables_spelling(const struct sql_variables *v, const char *name);
/* Returns the name of built-in setting number 'index', in alphabetical order, or NULL after the
 * last. */
const char *sql_variables_name(size_t index);
bool sql_variables_describe(size_t index, struct sql_setting_info *out); /* false after the last */
/* Whether only an admin may change the setting, for a session or as a default. */
bool sql_variable_needs_admin(const char *name);

enum sql_variable_scope {
    SQL_VARIABLE_SERVER, /* like STARTUP, but may also set read-only settings */
    /* Stored defaults, in increasing precedence. They act like STARTUP, but never override a scope
     * that is listed later. */
    SQL_VARIABLE_CLUSTER,
    SQL_VARIABLE_DATABASE,
    SQL_VARIABLE_USER,
    SQL_VARIABLE_DATABASE_USER,
    SQL_VARIABLE_STARTUP, /* the value becomes the one that RESET restores */
    SQL_VARIABLE_SESSION,
    SQL_VARIABLE_LOCAL,
};

/* 'value' NULL resets. Fails with 42704 (no such setting), 55P02 (read-only), 22023 or 0A000. */
bool sql_variables_set(struct sql_variables *v, struct sql_context *c, const char *name,
                       const char *value, enum sql_variable_scope scope);
/* Returns the scope that the current value comes from. SQL_VARIABLE_SESSION means a SET
 * statement. */
enum sql_variable_scope sql_variables_origin(const struct sql_variables *v, const char *name);
/* Removes all cluster-wide defaults. Returns false and does nothing if the current transaction has
 * changed a setting. */
bool sql_variables_forget_cluster(struct sql_variables *v);
/* What RESET restores, or NULL. *source is as in pg_settings. */
const char *sql_variables_initial(const struct sql_variables *v, const char *name,
                                  const char **source);
void sql_variables_reset_all(struct sql_variables *v);
void sql_variables_end_transaction(struct sql_variables *v, bool committed);

/* What the current transaction has changed so far, for a savepoint. NULL: nothing. */
struct sql_variables_savepoint *sql_variables_savepoint(const struct sql_variables *v);
/* Undoes the transaction's changes since the savepoint. */
void sql_variables_rewind(struct sql_variables *v, const struct sql_variables_savepoint *savepoint);
void sql_variables_free_savepoint(struct sql_variables_savepoint *savepoint); /* NULL is fine */

/* A number that grows with each change of a value. */
uint64_t sql_variables_generation(const struct sql_variables *v);
/* Calls 'report' for each ParameterStatus setting whose value has changed since it was last
 * reported. */
void sql_variables_report(struct sql_variables *v,
                          void (*report)(void *self, const char *name, const char *value),
                          void *self);

#endif
