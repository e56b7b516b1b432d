/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches table definitions from the cluster, and encodes the flags that create or alter a
 * table. */
#ifndef TIDEMARK_CLI_CLIENT_TABLE_DEFINITION_H
#define TIDEMARK_CLI_CLIENT_TABLE_DEFINITION_H

#include "base/err.h"
#include "cli/cli.h"
#include "proto/definition_kind.h"

/* Calls ListTables page by page and joins the pages. The caller frees *out with
 * tidemark__v1__list_tables_response__free_unpacked(). */
MUST_CHECK enum err_code table_list(struct cli *cli, const Tidemark__V1__ListTablesRequest *request,
                                    Tidemark__V1__ListTablesResponse **out, struct err *e);

/* A table's definition and the response that it points into. Free the response with
 * table_lookup_deinit(). */
struct table_lookup {
    Tidemark__V1__ListTablesResponse *answer;
    const Tidemark__V1__TableDefinition *table;
};
/* Fetches a table's definition. With 'stale', the node uses its local state and needs no leader.
 * ERR_NOT_FOUND: no such database or table; the message may suggest a similar name. */
MUST_CHECK enum err_code table_lookup(struct cli *cli, const struct cli_table *name, bool stale,
                                      struct table_lookup *out, struct err *e);
void table_lookup_deinit(struct table_lookup *l);

const char *table_kind_name(const Tidemark__V1__TableDefinition *t);
/* Sets and returns ERR_STATE for a table that this command cannot handle without SQL. The message
 * says why, and ends with 'advice'. */
MUST_CHECK enum err_code table_refer_to_sql(const Tidemark__V1__TableDefinition *t,
                                            const char *advice, struct err *e);

/* These parse a column, "NAME:TYPE[:not_null]", or a tag, "NAME:TYPE[:primary][:nullable]", and
 * append it to an encoded TableDefinition. They return ERR_INVALID for malformed text. */
MUST_CHECK enum err_code table_put_column(struct buf *definition, const char *text, struct err *e);
MUST_CHECK enum err_code table_put_tag(struct buf *definition, const char *text, struct err *e);

/* Parses a retention such as "30d" or "0", or returns ERR_INVALID. Other numbers need a unit,
 * because days misread as seconds would expire almost all rows. */
MUST_CHECK enum err_code table_read_retention(const char *text, uint64_t *ms, struct err *e);

/* Appends the change that the flags of "table alter" specify to an AlterTableRequest. *echo gets
 * the error that the node returns if the change was already made. */
MUST_CHECK enum err_code table_put_change(struct buf *request, const struct flag_set *flags,
                                          enum err_code *echo, struct err *e);

#endif
