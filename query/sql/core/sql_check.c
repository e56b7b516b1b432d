/* SPDX-License-Identifier: Apache-2.0 */
/* Reports a failed SQL_CHECK as an internal error of the statement. */
#include "sql/core/sql_check.h"

#include "base/check.h"

void sql_check_failed(struct sql_context *c, const char *fact, const char *file, int line)
{
#ifdef TIDEMARK_VERIFY
    if (!c->survives_failed_check) {
        check_failed(fact, file, line);
    }
#endif
    sql_fail(c, SQLSTATE_INTERNAL_ERROR, "internal error: %s:%d: check failed: %s", file, line,
             fact);
    sql_hint(c, "This is a bug in Tidemark. Please report it with the statement.");
}
