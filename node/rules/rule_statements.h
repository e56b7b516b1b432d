/* SPDX-License-Identifier: Apache-2.0 */
/* The statements that create, change and drop rules, and what other statements do about rules.
 * Each commits by itself, through rule_store.h. */
#ifndef TIDEMARK_NODE_RULES_RULE_STATEMENTS_H
#define TIDEMARK_NODE_RULES_RULE_STATEMENTS_H

#include "node/config/receivers.h"
#include "sql/session/sql_statement_kind.h"

extern const struct sql_statement_set rule_statements;

/* The receivers of the session's node. */
const struct receivers *rule_receivers_of(const struct sql_context *c);
/* Fails with 42704, and lists the receivers that exist. */
bool rule_fail_receiver(struct sql_context *c, struct bytes name);

/* The hooks of sql/session/sql_rule_hooks.h. */
void rule_export(struct sql_execution *x, const char *database, struct buf *out);
void rule_print_missing(struct sql_execution *x, const char *database, struct bytes stored,
                        struct buf *out);
void rule_warn_of_readers(struct sql_execution *x, const struct table *t);
void rule_warn_of_author(struct sql_execution *x, uint64_t user, const char *name);
void rule_clear_database(struct sql_execution *x, const char *database);

#endif
