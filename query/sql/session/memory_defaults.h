/* SPDX-License-Identifier: Apache-2.0 */
/* The memory limits of SQL, which grow with the node's budget (base/memory_pool.h).
 *
 * Of the budget above the base, all statements get three quarters, and one statement five eighths.
 * One sort, grouping or join gets half of a statement's memory. */
#ifndef TIDEMARK_SQL_SESSION_MEMORY_DEFAULTS_H
#define TIDEMARK_SQL_SESSION_MEMORY_DEFAULTS_H

#include "tsdb/settings/parameter.h"

/* The range of max_statement_memory. With less, a session could not undo the setting. With more, an
 * operator could hold more rows than it can number in 32 bits. */
enum { SQL_STATEMENT_MEMORY_MIB_MIN = 4, SQL_STATEMENT_MEMORY_MIB_MAX = 32 * 1024 };

/* The defaults of max_statement_memory and work_mem, as SHOW prints them. */
extern char sql_statement_memory_default[PARAMETER_NUMBER_SIZE];
extern char sql_work_memory_default[PARAMETER_NUMBER_SIZE];

/* Derives the defaults from the budget. No session may exist. */
void sql_memory_defaults_update(void);
/* The bytes that the budget adds to the limit of all statements together. */
size_t sql_memory_total_growth(void);

#endif
