/* SPDX-License-Identifier: Apache-2.0 */
/* A running EXPORT. export.c chooses its tables, and export_rows.c writes their CSV files. */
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

/* Both return the number of rows. 'dir' is empty for the export's own directory. */
uint64_t export_table_rows(struct exporter *e, const struct table *t, const char *dir);
uint64_t export_query_rows(struct exporter *e, const struct sql_query *query);

#endif
