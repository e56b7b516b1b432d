/* SPDX-License-Identifier: Apache-2.0 */
/* What the endpoints of promql_api.h share. Each runs under the guard of a statement. */
#ifndef TIDEMARK_SQL_PROMQL_PROMQL_ENDPOINTS_H
#define TIDEMARK_SQL_PROMQL_PROMQL_ENDPOINTS_H

#include "base/text/json_writer.h"
#include "promql/evaluation/promql_evaluation.h"
#include "sql/session/sql_language.h"

struct promql_exchange {
    struct sql_language_call *call;
    const char *path; /* after /api/v1/ */
    struct sql_arena *arena;
    struct json_writer json; /* an endpoint writes the value of "data" */
    struct sql_list notes[PROMQL_LEVEL_COUNT];
    /* The parameter that is being read, which an error then names. NULL: the request is valid. */
    const char *parameter;
    size_t row_count;
};

/* --- promql_parameters.c. An empty parameter counts as missing. --- */

/* Sets x->parameter. NULL: it is missing. */
const char *promql_parameter(struct promql_exchange *x, const char *name);
_Noreturn void promql_refuse_parameter(struct promql_exchange *x, const char *expected);
/* Unix seconds or RFC 3339. */
int64_t promql_time_parameter(struct promql_exchange *x, const char *name, int64_t missing_ms);
/* Seconds, or such as 1m. False: it is neither, or not positive. */
bool promql_read_length(const char *text, int64_t *ms);
int64_t promql_length_parameter(struct promql_exchange *x, const char *name, int64_t missing_ms);
size_t promql_limit_parameter(struct promql_exchange *x, const char *name); /* SIZE_MAX: none */
/* Shortens the list to the limit, with a warning. */
void promql_truncate(struct promql_exchange *x, struct sql_list *list, size_t limit);
/* Fails if the range is reversed or has too many steps. */
void promql_check_range(struct sql_context *c, const struct promql_request *r);
int64_t promql_ms_of(int64_t timestamp); /* of SQL; rounded down, and within the limit */

void promql_serve_query(struct promql_exchange *x);
void promql_serve_query_range(struct promql_exchange *x);
void promql_serve_series(struct promql_exchange *x);
void promql_serve_labels(struct promql_exchange *x);
void promql_serve_label_values(struct promql_exchange *x);
void promql_serve_metadata(struct promql_exchange *x);

#endif
