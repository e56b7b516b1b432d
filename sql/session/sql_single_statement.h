/* SPDX-License-Identifier: Apache-2.0 */
/* A simple query of one statement, for a read-only request. No earlier statement can then make the
 * transaction writable. */
#ifndef TIDEMARK_SQL_SESSION_SQL_SINGLE_STATEMENT_H
#define TIDEMARK_SQL_SESSION_SQL_SINGLE_STATEMENT_H

#include "sql/session/sql_session.h"

/* As sql_session_query(), but a text with several statements fails before any of them runs. */
bool sql_session_query_single(struct sql_session *s, struct bytes text);

#endif
