/* SPDX-License-Identifier: Apache-2.0 */
/* Aborts the parsing or evaluation of a query after an error, by a jump out of sql_guard_run(). */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "promql/values/promql_values.h"

void promql_leave(struct sql_context *c)
{
    sql_guard_leave(c);
    abort(); /* reached only outside sql_guard_run() for 'c', which is a bug */
}

void promql_check(struct sql_context *c)
{
    if (!sql_continue(c)) {
        promql_leave(c);
    }
}

void promql_fail(struct sql_context *c, const char *state, const char *format, ...)
{
    /* Oversized, so that sql_fail() truncates it at a character boundary. */
    char message[2 * SQL_ERROR_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    sql_fail(c, state, "%s", message);
    promql_leave(c);
}
