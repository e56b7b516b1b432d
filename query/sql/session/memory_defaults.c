/* SPDX-License-Identifier: Apache-2.0 */
/* Divides the part of the memory budget above its base among the limits of SQL. */
#include "sql/session/memory_defaults.h"

#include "base/limits.h"
#include "base/memory_pool.h"
#include "sql/limits.h"

#define MEGABYTES(count) #count "MB"

char sql_statement_memory_default[PARAMETER_NUMBER_SIZE] = MEGABYTES(512);
char sql_work_memory_default[PARAMETER_NUMBER_SIZE] = MEGABYTES(256);

_Static_assert(SQL_LIMIT_STATEMENT_MEMORY == 512 * LIMIT_MIB, "as the default says");
_Static_assert(SQL_LIMIT_WORK_MEMORY == SQL_LIMIT_STATEMENT_MEMORY / 2, "as the default says");

static size_t extra_mib(void)
{
    return memory_pool_grown(MEMORY_POOL_BASE_MIB) - MEMORY_POOL_BASE_MIB;
}

void sql_memory_defaults_update(void)
{
    size_t mib = SQL_LIMIT_STATEMENT_MEMORY / LIMIT_MIB + extra_mib() / 8 * 5;
    mib = mib < SQL_STATEMENT_MEMORY_MIB_MAX ? mib : SQL_STATEMENT_MEMORY_MIB_MAX;
    (void)parameter_print_size((int64_t)mib * LIMIT_MIB, sql_statement_memory_default);
    (void)parameter_print_size((int64_t)mib / 2 * LIMIT_MIB, sql_work_memory_default);
}

size_t sql_memory_total_growth(void)
{
    return extra_mib() / 4 * 3 * LIMIT_MIB;
}
