/* SPDX-License-Identifier: Apache-2.0 */
/* What the methods of thanos_api.h share. Each runs under a statement's guard (sql_guard.h). */
#ifndef TIDEMARK_PROMQL_THANOS_THANOS_PARTS_H
#define TIDEMARK_PROMQL_THANOS_THANOS_PARTS_H

#include "promql/promql_endpoints.h"
#include "promql/thanos/thanos_api.h"
#include "promql/values/promql_chunks.h"
#include "proto/wire.h"

/* The scalar fields of any method's request. Those that it lacks are zero. */
struct thanos_request {
    struct bytes text;   /* the query, or the name of a label */
    uint64_t start, end; /* signed; milliseconds for Store, and seconds for Query */
    uint64_t step_s, lookback_s;
    uint64_t limit;         /* 0: none */
    uint64_t resolution_ms; /* 0: the client expects raw samples */
    bool skips_chunks;
    bool aborts_on_warning; /* partial responses are off */
};

struct thanos_exchange {
    struct promql_exchange common; /* its JSON writer and its parameters are not used */
    struct sql_execution *execution;
    struct buf *out;
    enum thanos_method method;
    struct thanos_request request;
    struct bytes external_labels;
    struct promql_period period;
    struct sql_list matchers;
    struct sql_list replica_labels; /* the names that the response leaves out */
    size_t limit;                   /* SIZE_MAX: none */
};

/* These enclose one message of the response. The end may send it. */
size_t thanos_begin_message(struct thanos_exchange *x);
void thanos_end_message(struct thanos_exchange *x, size_t mark);
/* Adds a message for each of the texts, which is its only field. */
void thanos_put_warnings(struct thanos_exchange *x, uint32_t field, struct sql_list texts);

void thanos_serve_series(struct thanos_exchange *x);
void thanos_serve_labels(struct thanos_exchange *x);
void thanos_serve_query(struct thanos_exchange *x);

#endif
