/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the views whose GROUP BY is valid only because of a primary key. */
#ifndef TIDEMARK_SQL_NORMAL_GROUPING_VIEWS_H
#define TIDEMARK_SQL_NORMAL_GROUPING_VIEWS_H

#include "sql/parser/sql_parser.h"
#include "tsdb/catalog/table.h"

/* Returns the views that depend on 'key', the primary key of 'owner', as a list of struct table
 * from the context's catalog. */
struct sql_list sql_grouping_views(struct sql_arena *a, const struct table *owner,
                                   const struct constraint *key);

#endif
