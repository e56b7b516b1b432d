/* SPDX-License-Identifier: Apache-2.0 */
/* The signatures of the window functions, which executor/window/ computes, and of
 * grouping(), which the binder replaces. */
#include "sql/functions/sql_function.h"

static bool grouping(struct sql_call *call)
{
    return sql_fail(call->context, SQLSTATE_GROUPING_ERROR,
                    "grouping() is not allowed in this clause");
}

#define WINDOW(name, function, result, ...)                                                        \
    {name, result, {__VA_ARGS__}, .flags = SQL_WINDOW_ONLY, .variant = SQL_WINDOW_##function}

static const struct sql_function functions[] = {
    WINDOW("row_number", ROW_NUMBER, SQL_INT8, SQL_NONE),
    WINDOW("rank", RANK, SQL_INT8, SQL_NONE),
    WINDOW("dense_rank", DENSE_RANK, SQL_INT8, SQL_NONE),
    WINDOW("percent_rank", PERCENT_RANK, SQL_FLOAT8, SQL_NONE),
    WINDOW("cume_dist", CUME_DIST, SQL_FLOAT8, SQL_NONE),
    WINDOW("ntile", NTILE, SQL_INT4, SQL_INT4),
    WINDOW("lag", LAG, SQL_ANYELEMENT, SQL_ANYELEMENT),
    WINDOW("lag", LAG, SQL_ANYELEMENT, SQL_ANYELEMENT, SQL_INT4),
    WINDOW("lag", LAG, SQL_ANYELEMENT, SQL_ANYELEMENT, SQL_INT4, SQL_ANYELEMENT),
    WINDOW("lead", LEAD, SQL_ANYELEMENT, SQL_ANYELEMENT),
    WINDOW("lead", LEAD, SQL_ANYELEMENT, SQL_ANYELEMENT, SQL_INT4),
    WINDOW("lead", LEAD, SQL_ANYELEMENT, SQL_ANYELEMENT, SQL_INT4, SQL_ANYELEMENT),
    WINDOW("first_value", FIRST_VALUE, SQL_ANYELEMENT, SQL_ANYELEMENT),
    WINDOW("last_value", LAST_VALUE, SQL_ANYELEMENT, SQL_ANYELEMENT),
    WINDOW("nth_value", NTH_VALUE, SQL_ANYELEMENT, SQL_ANYELEMENT, SQL_INT4),
    /* The binder calls these for locf() and interpolate(). */
    WINDOW("fill previous", PREVIOUS, SQL_ANYELEMENT, SQL_ANYELEMENT),
    WINDOW("fill previous", PREVIOUS, SQL_ANYELEMENT, SQL_ANYELEMENT, SQL_ANYELEMENT),
    WINDOW("fill next", NEXT, SQL_ANYELEMENT, SQL_ANYELEMENT),
    WINDOW("fill linear", LINEAR, SQL_ANYELEMENT, SQL_ANYELEMENT),
    WINDOW("fill linear", LINEAR, SQL_ANYELEMENT, SQL_ANYELEMENT, SQL_RECORD, SQL_RECORD),
    {"grouping", SQL_INT4, {SQL_ANY}, grouping, .flags = SQL_VARIADIC},
};

const struct sql_function_set sql_window_functions = {functions, SQL_COUNT(functions)};
