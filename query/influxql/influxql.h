/* SPDX-License-Identifier: Apache-2.0 */
/* InfluxQL, the query language of InfluxDB 1, for the route /query (decision 52).
 *
 *   text ──► statements ──► plan ──► SQL queries ──► series ──► answer
 *
 * No statement runs unless all were parsed. Each then runs by itself, up to the first that fails.
 * The statements that manage databases and policies (proto/influx/influx_query.h) need only the call's
 * backend. A call with no others may lack a session, and then each error fails the whole request. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_H

#include "sql/session/sql_language.h"

/* The argument of a call. Only the last may delete rows. */
enum influxql_sender {
    INFLUXQL_FROM_BROWSER,
    INFLUXQL_FROM_BROWSER_WITH_POST,
    INFLUXQL_WITH_HEAD,
    INFLUXQL_WITH_GET,
    INFLUXQL_WITH_POST
};

static inline bool influxql_is_browser(enum influxql_sender sender)
{
    return sender == INFLUXQL_FROM_BROWSER || sender == INFLUXQL_FROM_BROWSER_WITH_POST;
}

extern const struct sql_language influxql_language;

/* Whether the header Accept asks for CSV. */
bool influxql_wants_csv(const char *accept);

/* --- managing databases and policies --- */

struct influx_query;

struct influxql_outcome {
    bool has_proposed;   /* something may have changed, also after a failure */
    const char *warning; /* static; NULL: there is none */
};

/* ERR_PERMISSION, ERR_INVALID: the call's user or sender may not run the statement. */
MUST_CHECK enum err_code influxql_admit_management(const struct sql_language_call *call,
                                                   const struct influx_query *q, struct err *e);
/* Runs a statement that changes something (influx_plan.h), on a current catalog. */
MUST_CHECK enum err_code influxql_manage(const struct sql_backend *b, const struct influx_query *q,
                                         struct influxql_outcome *out, struct err *e);

/* --- within this folder --- */

struct influxql_answer;
struct influxql_run;

/* SHOW DATABASES and SHOW RETENTION POLICIES. With 'stale', they ask no other node. */
MUST_CHECK enum err_code influxql_list(const struct sql_backend *b, const struct influx_query *q,
                                       bool stale, struct influxql_answer *answer, struct err *e);
void influxql_show(struct influxql_run *run, struct influxql_answer *answer);
/* Appends a SQL statement for each table that the running statement deletes from. */
void influxql_plan_deletes(struct influxql_run *run, struct sql_arena *a, struct sql_list *out);

#endif
