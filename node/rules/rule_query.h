/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the query of a rule, and turns its rows into alerts or recorded series. */
#ifndef TIDEMARK_NODE_RULES_RULE_QUERY_H
#define TIDEMARK_NODE_RULES_RULE_QUERY_H

#include "node/rules/alert_template.h"
#include "sql/session/sql_statement_kind.h"

/* The caller sets the first fields, and zeroes the rest. */
struct rule_query {
    const struct rule *rule;
    int64_t time_ms;  /* at which PromQL is evaluated */
    bool only_checks; /* the query is parsed and bound, but does not run */
    /* For a recording rule: computes what its last run before 'time_ms' has recorded instead. */
    bool repeats_last;

    struct sightings seen;  /* sorted */
    struct sql_error error; /* if it is set, 'seen' is incomplete */
    bool is_cut;            /* the query has more alerts than a run reads */
    size_t oversized_count; /* alerts that are left out for their size */
    struct bytes labels;    /* an example of the labels that the query gives */
    struct bytes relations; /* as in struct rule */
    /* A computed integer column of a query without the column "value", or empty. */
    struct bytes likely_value;
    char omission[SQL_ERROR_TEXT_SIZE]; /* the warning of a query that lacks expired rows */
    /* The warning of a query that cuts buckets of history. Its result counts as complete, because a
     * range that moves with the clock nearly always cuts one. */
    char inexactness[SQL_ERROR_TEXT_SIZE];
    struct alert_template_fault template_fault;
};

/* Reads 'view' with the limits of 'settings'. Of their user's rights, the query has only those that
 * every reader of the rule has. Returns false if q->error is set. */
bool rule_query_run(struct rule_query *q, const struct sql_settings *settings,
                    struct tsdb_view *view);
/* Whether an alert may be missing from the result although its condition holds. */
bool rule_query_is_partial(const struct rule_query *q);
/* Says what a result lacks, or gives "". 'count' is the number of its rows. */
void rule_query_describe_shortfall(const struct rule_query *q, size_t count,
                                   char dst[SQL_ERROR_TEXT_SIZE]);
void rule_query_deinit(struct rule_query *q);

#endif
