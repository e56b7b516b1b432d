/* SPDX-License-Identifier: Apache-2.0 */
/* A node's alerting: it runs the rules while the node leads, checks the node's health, and sends
 * notifications. node/alerts/ implements it. All functions run on the loop, unless they say otherwise. */
#ifndef TIDEMARK_NODE_SERVICE_ALERTING_H
#define TIDEMARK_NODE_SERVICE_ALERTING_H

#include "base/bytes.h"

struct alerting;
struct figures;
struct findings;
struct service;
struct service_options;
struct sql_language_call;

/* Adds the statements and functions of alerts to SQL. Call it before the process starts a thread. */
void alerting_register_sql(void);

struct alerting *alerting_open(struct service *s, const struct service_options *options);
/* Call it several times a second, once the service has a member. */
void alerting_tick(struct alerting *a);
/* No job and no SQL task may be running. NULL is fine. */
void alerting_close(struct alerting *a);
bool alerting_has_receivers(const struct alerting *a);

/* Serves a request of alert_report.h. */
void alerting_respond(struct alerting *a, struct bytes request, struct buf *out);
void alerting_put_metrics(const struct alerting *a, struct buf *out);
/* Returns the health checks that fail, borrowed until the next call. NULL: the node is stopping. */
const struct findings *alerting_findings(struct alerting *a, const struct figures *f);
/* A warning for the node's status, or "". */
const char *alerting_warning(const struct alerting *a);

/* Serves the route "rules" or "alerts" of Prometheus's API, on the thread of its session. */
void alerting_serve_prometheus(struct sql_language_call *call);

#endif
