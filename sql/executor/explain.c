/* SPDX-License-Identifier: Apache-2.0 */
/* EXPLAIN. */
#include "sql/executor/executor.h"

void sql_explain(struct sql_run *run, struct sql_rows *lines)
{
    (void)lines;
    sql_fail(run->context, "0A000", "EXPLAIN is not supported");
}
