/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of SQL. */
#ifndef TIDEMARK_SQL_LIMITS_H
#define TIDEMARK_SQL_LIMITS_H

#include "base/limits.h"

enum {
    SQL_LIMIT_STATEMENT_SIZE = 64 * 1024 * 1024,      /* bytes of the text of one request */
    SQL_LIMIT_NAME_SIZE = LIMIT_SCHEMA_NAME_SIZE_MAX, /* longer identifiers are truncated */
    SQL_LIMIT_DEPTH = 400,                            /* levels of a syntax tree or plan */
    /* Nodes of one expression, counting each use of a shared node. */
    SQL_LIMIT_EXPRESSION_NODES = 1000 * 1000,
    SQL_LIMIT_PLAN_NODES = 4000,
    SQL_LIMIT_PARAMETERS = 65535,
    SQL_LIMIT_COLUMNS = 8192, /* columns of a select list */
    SQL_LIMIT_GROUPING_SETS = 4096,
    SQL_LIMIT_NUMERIC_DIGITS = 1000,         /* digits on each side of the decimal point */
    SQL_LIMIT_VALUE_SIZE = 64 * 1024 * 1024, /* bytes of one computed value */
    /* Bytes that an admin may use even when the node's SQL memory is exhausted. */
    SQL_LIMIT_ADMIN_MEMORY = 16 * 1024 * 1024,
    SQL_LIMIT_STATEMENT_MEMORY = 512 * 1024 * 1024, /* the default for one statement */
    SQL_LIMIT_WORK_MEMORY = 256 * 1024 * 1024,      /* the default of work_mem */
    SQL_LIMIT_BATCH_ROWS = 1024,                    /* rows that operators exchange at once */
    SQL_LIMIT_STACK_SIZE = 4 * 1024 * 1024,         /* needed by a thread that runs statements */
};

#endif
