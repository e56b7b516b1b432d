/* SPDX-License-Identifier: Apache-2.0 */
/* Binds the values of SET (a, b) = (SELECT ...), which are nodes of kind SQL_NODE_ROW_PART.
 *
 * The subquery must run once for all its columns. So in a select list its first part computes the
 * whole row as a record, and a projection above the query takes the fields from that record. */
#ifndef TIDEMARK_SQL_BINDER_ROW_PARTS_H
#define TIDEMARK_SQL_BINDER_ROW_PARTS_H

#include "sql/binder/binder.h"

/* Binds item 'place' of a select list, and records it in 'parts', which starts empty. The value is
 * provisional until sql_split_row_parts(). */
struct sql_expr *sql_bind_listed_part(struct sql_binder *b, struct sql_scope *scope,
                                      const struct sql_node *node, size_t place,
                                      struct sql_list *parts);
struct sql_result sql_split_row_parts(struct sql_binder *b, struct sql_result query,
                                      struct sql_list parts);
/* Binds a part outside a select list, with a subquery of its own. */
struct sql_expr *sql_bind_row_part(struct sql_binder *b, struct sql_scope *scope,
                                   const struct sql_node *node);

#endif
