/* SPDX-License-Identifier: Apache-2.0 */
/* Shows the buckets of materialized views to pg_dump, which writes no rows of such a view.
 *
 * For pg_dump, each view has a second row in pg_class: a table of the same name with one column. That
 * table is a member of a built-in extension and holds its configuration, so pg_dump writes its rows
 * and no definition. The extension's condition on those rows makes the query call export_buckets().
 * The dump then has
 *
 *   COPY public.cpu_1h ("stored buckets") FROM stdin;
 *
 * which loads the records into the view (sql/dml/buckets/bucket_changes.h). */
#ifndef TIDEMARK_SQL_CATALOG_SQL_BUCKET_TABLES_H
#define TIDEMARK_SQL_CATALOG_SQL_BUCKET_TABLES_H

#include "sql/catalog/sql_virtual.h"

#define SQL_BUCKETS_COLUMN "stored buckets"
#define SQL_BUCKETS_FUNCTION "export_buckets"

struct sql_class;

/* Steps through the visible materialized views and levels of history of the database. */
bool sql_next_stored_view(const struct sql_context *c, size_t *position, struct sql_class *k);

/* These three add the rows that describe the bucket tables to pg_class, pg_attribute and
 * pg_depend. */
void sql_bucket_tables_fill_class(struct sql_row *r);
void sql_bucket_tables_fill_attribute(struct sql_row *r);
void sql_bucket_tables_fill_depend(struct sql_row *r);
/* Adds the one row of pg_extension. */
void sql_bucket_tables_fill_extension(struct sql_row *r);

#endif
