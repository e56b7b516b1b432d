/* SPDX-License-Identifier: Apache-2.0 */
/* What SELECT INTO and continuous queries need from a node. The hooks run on the thread of a
 * request, with its guard paused. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_HOOKS_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_HOOKS_H

#include "sql/session/sql_statement_kind.h"
#include "tsdb/apply/write_losses.h"

/* The sum of several writes. Starts as {0}. */
struct influxql_written {
    uint64_t stored_count;
    uint64_t replaced_count; /* by a later row of the same write */
    uint64_t refused_count;
    struct err refusal; /* the first reason */
    struct write_losses losses;
};

struct influxql_listed_query {
    const char *name;
    const char *body;    /* from RESAMPLE or BEGIN on */
    const char *trouble; /* why it does not work, or NULL */
};

/* Without a node, all fields are NULL. */
struct influxql_hooks {
    /* Stores line protocol with the rights of the backend's user, and adds to 'sum'. Some rows may
     * be stored after an error. */
    enum err_code (*write)(const struct sql_backend *b, const char *database, struct bytes lines,
                           struct influxql_written *sum, struct err *e);
    /* Appends a struct influxql_listed_query for each continuous query of a database. */
    void (*list)(struct sql_execution *x, const char *database, struct sql_list *out);
    /* Deletes the rules of a dropped database, before a new one of its name can inherit them. */
    void (*forget)(const struct sql_backend *b, const char *database);
};

/* Call it before the process starts a thread. */
void influxql_hooks_register(const struct influxql_hooks *hooks);
const struct influxql_hooks *influxql_hooks(void);

#endif
