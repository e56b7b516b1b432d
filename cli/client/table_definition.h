/* SPDX-License-Identifier: Apache-2.0 */
/* Looking up what the cluster knows about a table. */
#ifndef TIDEMARK_CLI_CLIENT_TABLE_DEFINITION_H
#define TIDEMARK_CLI_CLIENT_TABLE_DEFINITION_H

#include "base/err.h"
#include "cli/cli.h"
#include "proto/definition_kind.h"

/* Calls ListTables page by page and joins the pages. The caller frees *out with
 * tidemark__v1__list_tables_response__free_unpacked(). */
MUST_CHECK enum err_code table_list(struct cli *cli, const Tidemark__V1__ListTablesRequest *request,
                                    Tidemark__V1__ListTablesResponse **out, struct err *e);

/* The answer that holds the definition, to be freed with
 * tidemark__v1__list_tables_response__free_unpacked(). ERR_NOT_FOUND: no such
 * database or table, with a suggestion if there is one. */
struct table_lookup {
    Tidemark__V1__ListTablesResponse *answer;
    const Tidemark__V1__TableDefinition *table;
};
/* 'stale': as the node that is asked has it, also where no leader is known. */
MUST_CHECK enum err_code table_lookup(struct cli *cli, const struct cli_table *name, bool stale,
                                      struct table_lookup *out, struct err *e);
void table_lookup_deinit(struct table_lookup *l);

const char *table_kind_name(const Tidemark__V1__TableDefinition *t);
/* ERR_STATE, for a table that needs SQL. The message says why, and ends with the advice. */
MUST_CHECK enum err_code table_refer_to_sql(const Tidemark__V1__TableDefinition *t,
                                            const char *advice, struct err *e);

/* "NAME:TYPE[:not_null]" of a column, appended as an encoded ColumnDefinition inside a
 * TableDefinition; of a tag "NAME:TYPE[:primary][:nullable]". ERR_INVALID. */
MUST_CHECK enum err_code table_put_column(struct buf *definition, const char *text, struct err *e);
MUST_CHECK enum err_code table_put_tag(struct buf *definition, const char *text, struct err *e);

/* "30d", "0". Never without a unit: who means days would lose all but seconds. ERR_INVALID. */
MUST_CHECK enum err_code table_read_retention(const char *text, uint64_t *ms, struct err *e);

/* The one change that the flags of "table alter" ask for, appended to an AlterTableRequest.
 * *echo: what the answer is where the change was made already. */
MUST_CHECK enum err_code table_put_change(struct buf *request, const struct flag_set *flags,
                                          enum err_code *echo, struct err *e);

#endif
