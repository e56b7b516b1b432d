/* SPDX-License-Identifier: Apache-2.0 */
/* The statistics on transactions, VACUUM and ANALYZE in the tables of pg_catalog. The source file
 * also implements the view pg_stat_undo. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_VACUUM_FIGURES_H
#define TIDEMARK_SQL_CATALOG_SQL_VACUUM_FIGURES_H

#include "sql/catalog/sql_virtual.h"

struct table;

/* Transaction id horizons over the sessions of this node. If no session has an id or a snapshot,
 * all three are equal. */
struct sql_transaction_ids {
    uint64_t next;
    uint64_t oldest_active; /* lowest id that an open transaction has reserved */
    uint64_t oldest_xmin;   /* all transactions below this id are visible in every snapshot */
};

/* Computes the node's transaction id horizons. 'index' is the last log entry that the node has
 * applied. */
struct sql_transaction_ids sql_transaction_ids(struct sql_arena *a, uint64_t index);
/* The struct sql_activity_record of each session of this node. */
struct sql_list sql_vacuum_sessions(struct sql_arena *a);

/* These set the vacuum-related columns in a row of pg_database, pg_class and pg_stat_user_tables,
 * respectively. */
void sql_vacuum_fill_database(struct sql_row *r, const char *database);
void sql_vacuum_fill_class(struct sql_row *r, const struct table *t);
void sql_vacuum_fill_statistics(struct sql_row *r, const struct table *t, uint64_t stored_rows);

#endif
