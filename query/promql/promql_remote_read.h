/* SPDX-License-Identifier: Apache-2.0 */
/* Prometheus's remote read, as a query language (sql_language.h). A request is one statement. Both
 * bodies are Snappy blocks (promql/values/remote_read.h), unless the client prefers chunks,
 * which are streamed. An error is a line of text. */
#ifndef TIDEMARK_SQL_PROMQL_PROMQL_REMOTE_READ_H
#define TIDEMARK_SQL_PROMQL_PROMQL_REMOTE_READ_H

#include "sql/session/sql_language.h"

/* Bytes of a request, both before and after decompression. */
enum { PROMQL_REMOTE_READ_SIZE_MAX = 1024 * 1024 };

#define PROMQL_REMOTE_READ_STREAM_TYPE                                                             \
    "application/x-streamed-protobuf; proto=prometheus.ChunkedReadResponse"

extern const struct sql_language promql_remote_read;

#endif
