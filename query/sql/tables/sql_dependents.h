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

/* The tables are of the context's catalog. */
void sql_removal_add_relation(struct sql_removal *r, const struct table *t);
void sql_removal_add_column(struct sql_removal *r, const struct table *t, const char *name);
void sql_removal_add_constraint(struct sql_removal *r, const struct table *t,
                                const struct constraint *k);
/* Fails with 2BP01, before any change, if something needs CASCADE. Does nothing after an error. */
bool sql_removal_run(struct sql_removal *r);

/* Consumes CASCADE or RESTRICT, if there is one. */
bool sql_parse_cascade(struct sql_parser *p);

/* Steps through the views that read a relation and the sequences that it owns. With a 'field', only
 * through those of that field. *place starts at 0. NULL after the last. */
const struct table *sql_next_dependent(const struct catalog *catalog, uint64_t relation_id,
                                       const char *field, size_t *place);
/* The first materialized view among those, or NULL. */
const struct table *sql_dependent_rollup(const struct catalog *catalog, const struct table *t,
                                         const char *field);

#endif
