/* SPDX-License-Identifier: Apache-2.0 */
/* Prometheus's HTTP API, as a query language (sql_language.h).
 *
 *   query, query_range                            promql_queries.c
 *   series, labels, label/NAME/values, metadata   promql_listings.c
 *   status/buildinfo, query_exemplars
 *   status/tsdb                                   promql_status.c
 *
 * A request is one statement. The argument of the call is its path after /api/v1/, unescaped. */
#ifndef TIDEMARK_SQL_PROMQL_PROMQL_API_H
#define TIDEMARK_SQL_PROMQL_PROMQL_API_H

#include "sql/session/sql_language.h"

extern const struct sql_language promql_language;
/* admin/tsdb/delete_series. It is a language of its own, so that no route for reading reaches it. */
extern const struct sql_language promql_delete_language;

/* Whether the request only tests the connection, as Grafana's query 1+1 does. It is answered even
 * before the first write has created the database. */
bool promql_is_health_check(const struct sql_language_call *call);

/* Makes promql() available in SQL. Call it before the process starts a thread. */
void promql_register_sql_function(void);

#endif
