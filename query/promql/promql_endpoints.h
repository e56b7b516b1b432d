/* SPDX-License-Identifier: Apache-2.0 */
/* State and helpers shared by the endpoints of promql_api.h. Each endpoint runs under a statement's
 * guard (sql_guard.h). */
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
    /* The name of the parameter being parsed, for error messages. NULL once all parameters are
     * validated. */
    const char *parameter;
    size_t row_count;
};

/* --- promql_parameters.c. An empty parameter counts as missing. --- */

/* Returns the parameter's value, or NULL if it is missing. Sets x->parameter to 'name'. */
const char *promql_parameter(struct promql_exchange *x, const char *name);
_Noreturn void promql_refuse_parameter(struct promql_exchange *x, const char *expected);
/* Parses a time given as Unix seconds or RFC 3339, and returns it in milliseconds. */
int64_t promql_time_parameter(struct promql_exchange *x, const char *name, int64_t missing_ms);
/* Parses a duration given in seconds or in a form such as 1m. Returns false if it is invalid or not
 * positive. */
bool promql_read_length(const char *text, int64_t *ms);
int64_t promql_length_parameter(struct promql_exchange *x, const char *name, int64_t missing_ms);
size_t promql_limit_parameter(struct promql_exchange *x, const char *name); /* SIZE_MAX: no limit */
/* Shortens the list to the limit, with a warning. */
void promql_truncate(struct promql_exchange *x, struct sql_list *list, size_t limit);
/* Fails if the range is reversed or has too many steps. */
void promql_check_range(struct sql_context *c, const struct promql_request *r);
/* Converts a SQL timestamp to milliseconds, rounded down and clamped to PromQL's range. */
int64_t promql_ms_of(int64_t timestamp);

void promql_serve_query(struct promql_exchange *x);
void promql_serve_query_range(struct promql_exchange *x);
void promql_serve_series(struct promql_exchange *x);
void promql_serve_labels(struct promql_exchange *x);
void promql_serve_label_values(struct promql_exchange *x);
void promql_serve_metadata(struct promql_exchange *x);
void promql_serve_tsdb_status(struct promql_exchange *x);

/* Parses the match[] parameters. Returns one list of matchers for each. */
struct sql_list promql_read_selectors(struct promql_exchange *x, bool is_required);

enum promql_listed { PROMQL_LABEL_SETS, PROMQL_NAMES, PROMQL_VALUES };

struct promql_listing {
    enum promql_listed listed;
    struct bytes name; /* the label whose values are listed */
    struct promql_period period;
    size_t limit;              /* the search stops when it has more items */
    struct sql_list selectors; /* a list of matchers each */
};

/* Returns the items, sorted, as the keys of struct promql_entry. Adds its warnings to x->notes. */
struct sql_list promql_list(struct promql_exchange *x, const struct promql_listing *listing);

struct promql_deletes {
    struct sql_arena *arena; /* holds the statements; it outlives the statement that plans them */
    struct sql_list statements; /* texts of SQL */
    bool leaves_buckets;        /* a materialized view may have frozen buckets in the period */
    bool leaves_history;        /* the history of KEEP has times of a bounded period */
};

/* Checks the parameters and the rights of delete_series, and changes nothing. */
void promql_plan_deletes(struct promql_exchange *x, struct promql_deletes *out);

#endif
