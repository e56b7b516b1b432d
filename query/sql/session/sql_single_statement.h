/* SPDX-License-Identifier: Apache-2.0 */
/* A simple query of one statement, for a read-only request. No earlier statement can then make the
 * transaction writable. A statement without a text is also run alone. */
#ifndef TIDEMARK_SQL_SESSION_SQL_SINGLE_STATEMENT_H
#define TIDEMARK_SQL_SESSION_SQL_SINGLE_STATEMENT_H

#include "sql/session/sql_session.h"

/* As sql_session_query(), but a text with several statements fails before any of them runs. */
bool sql_session_query_single(struct sql_session *s, struct bytes text);

/* From now on, only a query, EXPLAIN or SHOW runs, and only if it calls no function with effects.
 * Anything else fails with 25006. The caller also makes the transactions read-only. */
void sql_session_refuse_effects(struct sql_session *s);

struct sql_arguments {
    const struct sql_argument *items;
    size_t count;
};

/* The same with the values of $1, $2 and so on, whose types follow from the statement. */
bool sql_session_query_with(struct sql_session *s, struct bytes text,
                            const struct sql_arguments *arguments);

struct sql_portal;
/* Gives a new portal one value for each parameter. False: its context has failed. */
bool sql_portal_read_arguments(struct sql_portal *portal, const struct sql_argument *arguments);

struct sql_parsed;
struct write_losses;

/* Runs and commits a statement that the caller has built, as a simple query. Its losses are added to
 * 'losses' in place of a warning. False: 'error' is set, and has been reported. */
bool sql_session_run_parsed(struct sql_session *s, const struct sql_parsed *parsed,
                            struct write_losses *losses, struct sql_error *error);
const struct sql_settings *sql_session_settings(const struct sql_session *s);

#endif
