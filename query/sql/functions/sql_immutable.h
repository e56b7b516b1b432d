/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a result depends on the arguments alone, as with IMMUTABLE in PostgreSQL: it is the same
 * at any time and in any session, whatever its time zone and its styles of dates and intervals.
 *
 * A function is immutable only if its set is listed in sql_immutable.c. */
#ifndef TIDEMARK_SQL_FUNCTIONS_SQL_IMMUTABLE_H
#define TIDEMARK_SQL_FUNCTIONS_SQL_IMMUTABLE_H

#include "sql/functions/sql_function.h"

bool sql_cast_is_immutable(enum sql_type from, enum sql_type to);
/* Whether a call of 'f' is immutable. 'types' has the types of its 'count' arguments. */
bool sql_call_is_immutable(const struct sql_function *f, enum sql_type result,
                           const enum sql_type *types, size_t count);

#endif
