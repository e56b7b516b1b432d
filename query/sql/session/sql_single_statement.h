/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a single statement in a session. Read-only requests use this, so that no earlier statement
 * can make the transaction writable. Statements built without SQL text also run this way. */
#ifndef TIDEMARK_SQL_SESSION_SQL_SINGLE_STATEMENT_H
#define TIDEMARK_SQL_SESSION_SQL_SINGLE_STATEMENT_H

#include "sql/session/sql_session.h"

/* As sql_session_query(), but a text with several statements fails before any of them runs. */
bool sql_session_query_single(struct sql_session *s, struct bytes text);

/* From now on, only a query, EXPLAIN or SHOW runs, and only if it calls no function with side
 * effects. Anything else fails with 25006. The caller also makes the transactions read-only. */
void sql_session_refuse_effects(struct sql_session *s);

struct sql_arguments {
    const struct sql_argument *items;
    size_t count;
};

/* Like sql_session_query_single(), with values for $1, $2 and so on. Their types are inferred from
 * the statement. */
bool sql_session_query_with(struct sql_session *s, struct bytes text,
                            const struct sql_arguments *arguments);

struct sql_portal;
/* Sets a new portal's parameters from 'arguments'. Returns false with the error in the portal's
 * context. */
bool sql_portal_read_arguments(struct sql_portal *portal, const struct sql_argument *arguments);

struct sql_parsed;
struct write_losses;

/* Runs and commits a statement that the caller has built, like a simple query. Rows and values that
 * it did not keep are added to 'losses' instead of causing a warning. On failure, 'error' is set
 * and has already been reported. */
bool sql_session_run_parsed(struct sql_session *s, const struct sql_parsed *parsed,
                            struct write_losses *losses, struct sql_error *error);
const struct sql_settings *sql_session_settings(const struct sql_session *s);

#endif
