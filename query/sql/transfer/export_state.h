/* SPDX-License-Identifier: Apache-2.0 */
/* A running EXPORT. export.c chooses its relations, export_definitions.c prints their statements,
 * and export_rows.c writes the CSV files. export_parquet.h has the other format. */
#ifndef TIDEMARK_SQL_TRANSFER_EXPORT_STATE_H
#define TIDEMARK_SQL_TRANSFER_EXPORT_STATE_H

#include "sql/transfer/transfer.h"

struct table;

struct exporter {
    struct sql_execution *x;
    const struct transfer_options *options;
    struct sql_copy_format format;
    struct transfer_output output;
};

/* --- export_definitions.c. The lists are of struct table. --- */

/* Appends the sequences that a table owns or uses in defaults. The user needs the right to read
 * those that it does not own. */
void export_add_sequences(struct sql_arena *a, const struct table *t, struct sql_list *relations);
/* Appends the statements that create 'relations'. 'of_table' means a single-table export, with that
 * table first in the list. */
void export_print_relations(const struct exporter *e, struct sql_list relations, bool of_table,
                            struct buf *out);
/* Appends the text of order.txt, the order in which to import the tables. It is empty if no table
 * has a foreign key. */
void export_print_order(struct sql_arena *a, struct sql_list relations, struct buf *out);

/* --- export_rows.c --- */

/* Appends bytes of any size to the current file. False: the statement has failed. */
bool export_put_data(struct exporter *e, struct bytes bytes);
/* Returns the IEEE 754 bits of a float4 value. */
uint64_t export_float_bits(union sql_value value);

/* Both return the number of rows. 'dir' is empty for the export's own directory. */
uint64_t export_table_rows(struct exporter *e, const struct table *t, const char *dir);
uint64_t export_query_rows(struct exporter *e, const struct sql_query *query, const char *dir);

#endif
