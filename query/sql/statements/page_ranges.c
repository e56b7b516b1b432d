/* SPDX-License-Identifier: Apache-2.0 */
/* Finds ranges of pages in the query of a COPY, and makes them constant conditions. */
#include "sql/statements/page_ranges.h"

#include <string.h>

#include "tsdb/catalog/table.h"

/* Whether the node is '(N,0)'::tid. In PostgreSQL, no row has the offset 0. */
static bool is_page_start(const struct sql_node *node)
{
    if (node->kind != SQL_NODE_CAST || node->type->type != SQL_TID) {
        return false;
    }
    const struct sql_node *literal = node->args.items[0];
    return literal->kind == SQL_NODE_STRING && strstr(literal->text, ",0)") != NULL;
}

static bool is_ctid(const struct sql_node *node)
{
    return node->kind == SQL_NODE_NAME && node->args.count == 1 &&
           strcmp(node->text, TABLE_ROW_ID_NAME) == 0;
}

static void settle_condition(struct sql_node *node)
{
    if (node->kind == SQL_NODE_AND) {
        for (uint32_t i = 0; i < node->args.count; i++) {
            settle_condition(node->args.items[i]);
        }
    } else if (node->kind == SQL_NODE_BETWEEN && is_ctid(node->args.items[0]) &&
               is_page_start(node->args.items[1]) && is_page_start(node->args.items[2])) {
        struct sql_node *address = node->args.items[0];
        *address = (struct sql_node){.kind = SQL_NODE_STRING,
                                     .position = address->position,
                                     .depth = address->depth,
                                     .text = "(0,1)"};
    }
}

void sql_settle_page_ranges(struct sql_select *select)
{
    if (select->where != NULL && select->with.count == 0 && select->from != NULL &&
        select->from->kind == SQL_FROM_TABLE) {
        settle_condition(select->where);
    }
}
