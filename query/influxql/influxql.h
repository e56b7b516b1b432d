/* SPDX-License-Identifier: Apache-2.0 */
/* InfluxQL, the query language of InfluxDB 1, for the route /query (decision 52).
 *
 *   text ──► statements ──► plan ──► SQL queries ──► series ──► answer
 *
 * No statement runs unless all were parsed. Each then runs by itself, up to the first that fails.
 * The statements that manage databases and policies (proto/influx/influx_query.h) need only the
 * call's backend. A request with only such statements may run without a session, and then each
 * error fails the whole request. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_H

#include "sql/session/sql_language.h"

/* How the request was sent, passed as sql_language_call.argument. DELETE, DROP SERIES and DROP
 * MEASUREMENT require INFLUXQL_WITH_POST. */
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
    /* A command was proposed, so the state may have changed even if the statement failed. */
    bool has_proposed;
    char warning[2 * ERR_TEXT_SIZE]; /* for the client; may be empty */
};

/* ERR_PERMISSION, ERR_INVALID: the call's user or sender may not run the statement. */
MUST_CHECK enum err_code influxql_admit_management(const struct sql_language_call *call,
                                                   const struct influx_query *q, struct err *e);
/* Runs a statement that changes a database or retention policy (influx_plan.h), against an
 * up-to-date catalog. */
MUST_CHECK enum err_code influxql_manage(const struct sql_backend *b, const struct influx_query *q,
                                         struct influxql_outcome *out, struct err *e);

/* --- within this folder --- */

struct influxql_answer;
struct influxql_run;

/* Runs SHOW DATABASES or SHOW RETENTION POLICIES. With 'stale', it reads the local catalog without
 * contacting another node. */
MUST_CHECK enum err_code influxql_list(const struct sql_backend *b, const struct influx_query *q,
                                       bool stale, struct influxql_answer *answer, struct err *e);
void influxql_show(struct influxql_run *run, struct influxql_answer *answer);
/* Appends a SQL statement for each table that the running statement deletes from, and returns
 * their number. One more statement may follow, which updates shared_tables. */
uint32_t influxql_plan_deletes(struct influxql_run *run, struct sql_arena *a, struct sql_list *out);

#endif
