/* SPDX-License-Identifier: Apache-2.0 */
/* Gap filling. */
#include "sql/binder/binder.h"

struct sql_expr *sql_bind_fill(struct sql_binder *b, struct sql_scope *scope,
                               const struct sql_node *node)
{
    (void)scope;
    sql_fail_at(b->context, node->position, "0A000", "%s() is not supported", node->text);
    return sql_bind_null(b, SQL_UNKNOWN);
}

struct sql_plan *sql_plan_gap_fill(struct sql_binder *b, struct sql_block *block,
                                   const struct sql_plan *aggregate, struct sql_plan *input)
{
    (void)b;
    (void)block;
    (void)aggregate;
    return input;
}
