/* SPDX-License-Identifier: Apache-2.0 */
/* The gRPC services that Thanos Query calls, as a query language (sql/session/sql_language.h).
 *
 *   thanos.info.Info   thanos_info.c
 *   thanos.Store       thanos_series.c, thanos_labels.c
 *   thanos.Query       thanos_queries.c
 *
 * A call is one statement. Its body has the messages of the response, each as a field of a
 * protobuf message. After a failure, the body is the text of the error. */
#ifndef TIDEMARK_PROMQL_THANOS_THANOS_API_H
#define TIDEMARK_PROMQL_THANOS_THANOS_API_H

#include "base/bytes.h"

enum thanos_method {
    THANOS_SERIES,
    THANOS_LABEL_NAMES,
    THANOS_LABEL_VALUES,
    THANOS_QUERY,
    THANOS_QUERY_RANGE,
    THANOS_INFO, /* needs no session: see thanos_put_info() */
};

/* The argument of a call. */
struct thanos_argument {
    enum thanos_method method;
    struct bytes labels; /* the external labels, from thanos_read_labels() */
};

extern const struct sql_language thanos_language;

/* Appends the label set (promql_values.h) of a text such as "shard=a,region=eu", which may be
 * empty. ERR_INVALID: the text is malformed. */
MUST_CHECK enum err_code thanos_read_labels(const char *text, struct buf *out, struct err *e);
/* Appends an InfoResponse. */
void thanos_put_info(struct buf *out, struct bytes labels);

#endif
