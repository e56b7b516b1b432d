/* SPDX-License-Identifier: Apache-2.0 */
/* Drops relations, columns and constraints together with what depends on them.
 *
 *   dropped       goes with it                          goes only with CASCADE
 *   relation      the sequences that it owns            views, foreign keys of other tables
 *   column        the same; its constraints, indexes    views
 *   unique key                                          foreign keys
 *   primary key                                         also the views whose GROUP BY needs it
 *   sequence                                            the defaults that draw from it
 *
 *   struct sql_removal r = {.x = x, .cascades = true};
 *   sql_removal_add_relation(&r, view);
 *   sql_removal_run(&r);
 *
 * The caller checks the rights on what it adds. The dependents need no rights of their own. */
#ifndef TIDEMARK_SQL_TABLES_SQL_DEPENDENTS_H
#define TIDEMARK_SQL_TABLES_SQL_DEPENDENTS_H

#include "sql/session/sql_statement_kind.h"
#include "tsdb/catalog/catalog.h"

struct sql_removal {
    struct sql_execution *x;
    bool cascades;
    struct sql_list objects;
};

/* 't' must belong to the context's catalog. */
void sql_removal_add_relation(struct sql_removal *r, const struct table *t);
void sql_removal_add_column(struct sql_removal *r, const struct table *t, const char *name);
void sql_removal_add_constraint(struct sql_removal *r, const struct table *t,
                                const struct constraint *k);
/* Fails with 2BP01, before any change, if something needs CASCADE. Does nothing after an error. */
bool sql_removal_run(struct sql_removal *r);

/* Consumes CASCADE or RESTRICT, if there is one. */
bool sql_parse_cascade(struct sql_parser *p);

/* Iterates over the views that read a relation and the sequences that it owns. If 'field' is set,
 * only those that depend on that column. Start with *place at 0. Returns NULL after the last. */
const struct table *sql_next_dependent(const struct catalog *catalog, uint64_t relation_id,
                                       const char *field, size_t *place);
/* Returns the first materialized view that depends on 't', or on its column 'field' if that is set.
 * Returns NULL if there is none. */
const struct table *sql_dependent_rollup(const struct catalog *catalog, const struct table *t,
                                         const char *field);

#endif
