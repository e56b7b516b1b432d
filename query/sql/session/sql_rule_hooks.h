/* SPDX-License-Identifier: Apache-2.0 */
/* Connects alerting rules to the SQL engine. They need PromQL and a node, so node/rules/ has them. */
#ifndef TIDEMARK_SQL_SESSION_SQL_RULE_HOOKS_H
#define TIDEMARK_SQL_SESSION_SQL_RULE_HOOKS_H

#include "sql/session/sql_statement_kind.h"

struct table;

/* Without a node, all fields are NULL. */
struct sql_rule_hooks {
    const struct sql_statement_set *statements[2];
    /* Appends the statements that create the rules of a database. */
    void (*export)(struct sql_execution *x, const char *database, struct buf *out);
    /* Warns of the rules that read a relation which is being dropped or renamed. */
    void (*warn_of_readers)(struct sql_execution *x, const struct table *t);
    /* Warns of the rules that run as a user who is being dropped. */
    void (*warn_of_author)(struct sql_execution *x, uint64_t user, const char *name);
    /* Deletes the rules that a dropped database has left to a new one of its name. */
    void (*clear_database)(struct sql_execution *x, const char *database);
    /* Like export(), for those of the stored rules, a blob each, that the database lacks. */
    void (*print_missing)(struct sql_execution *x, const char *database, struct bytes stored,
                          struct buf *out);
};

/* Call it before the process starts a thread. Every backend must then be that of a node. */
void sql_rule_hooks_register(const struct sql_rule_hooks *hooks);
const struct sql_rule_hooks *sql_rule_hooks(void);
/* The keywords of the client's statement. They are IMPORT's while that runs other statements. */
const char *sql_execution_words(struct sql_execution *x);

#endif
