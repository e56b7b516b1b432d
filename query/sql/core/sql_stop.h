/* SPDX-License-Identifier: Apache-2.0 */
/* Ends long work of the storage engine when the statement fails or is interrupted. */
#ifndef TIDEMARK_SQL_CORE_SQL_STOP_H
#define TIDEMARK_SQL_CORE_SQL_STOP_H

#include "sql/core/sql_context.h"
#include "tsdb/query/query.h"

static inline bool sql_is_stopped(void *context)
{
    return !sql_continue(context);
}

static inline struct scan_stop sql_scan_stop(struct sql_context *c)
{
    return (struct scan_stop){sql_is_stopped, c};
}

#endif
