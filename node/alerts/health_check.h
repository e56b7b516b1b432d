/* SPDX-License-Identifier: Apache-2.0 */
/* The checks that a node makes of its own metrics. scripts/generate/health-checks generates their
 * table from docker/monitoring/alerts.yaml. Nothing here does I/O. */
#ifndef TIDEMARK_NODE_ALERTS_HEALTH_CHECK_H
#define TIDEMARK_NODE_ALERTS_HEALTH_CHECK_H

#include "node/rules/sightings.h"

enum { HEALTH_TERMS_MAX = 3 };

/* "metric{filter} operation other comparison threshold" */
struct health_term {
    const char *metric; /* NULL: there is no term */
    const char *filter; /* a label as the metrics print it, or "" */
    int64_t window_ms;  /* not 0: the value is 1 if the metric has grown within that time */
    char operation;     /* '-', '/' or ' ' */
    const char *other;
    char comparison; /* '<', '>' or '=' */
    double threshold;
};

struct health_check {
    const char *name, *severity, *summary, *description;
    int64_t for_ms;
    struct health_term terms[HEALTH_TERMS_MAX]; /* any of them raises the alert */
    struct health_term condition;               /* must hold too, or with 'unless' must not */
    bool unless;
    bool is_silent; /* it is a finding, but raises no alert */
    uint32_t rank;  /* see proto/findings.h */
};

extern const struct health_check health_checks[];
extern const size_t health_check_count;

/* A node's metrics, and what is remembered of earlier ones. Zero it, and free 'counters'. */
struct health_input {
    const char *metrics; /* in Prometheus's text format; a line break precedes each sample */
    struct bytes labels; /* that every alert gets, unless its metric has them */
    int64_t now_ms;      /* monotonic */
    struct health_counter *counters;
    size_t counter_count, counter_capacity;
};

/* Adds the check's alerts, sorted. */
void health_check_run(const struct health_check *check, struct health_input *in,
                      struct sightings *out);

#endif
