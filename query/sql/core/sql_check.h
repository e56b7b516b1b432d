/* SPDX-License-Identifier: Apache-2.0 */
/* Checks whose failure ends the statement, and not the node.
 *
 * SQL_CHECK is for a fact about memory that belongs to one statement: its plan, its vectors, its
 * values. A failure gives SQLSTATE XX000, which the session also logs. Facts about a transaction, a
 * session or anything that statements share take CHECK. Both stay on in release builds.
 *
 * In a test build (TIDEMARK_VERIFY) a failure aborts, so that no test or fuzzer takes it for an
 * ordinary error. A check that visits every row takes VERIFY, which release builds omit. */
#ifndef TIDEMARK_SQL_CORE_SQL_CHECK_H
#define TIDEMARK_SQL_CORE_SQL_CHECK_H

#include "sql/core/sql_context.h"

/* Evaluates to whether 'fact' holds, and fails the statement if it does not. The caller must then
 * skip any code that relies on the fact. */
#define SQL_CHECK(context, fact)                                                                   \
    ((fact) ? true : (sql_check_failed(context, #fact, __FILE__, __LINE__), false))

void sql_check_failed(struct sql_context *c, const char *fact, const char *file, int line);

#endif
