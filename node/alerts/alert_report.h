/* SPDX-License-Identifier: Apache-2.0 */
/* How a session learns what the nodes have in memory: runs of rules, alerts and receivers.
 *
 *   request:   SQL_ACTIVITY_ALERTS u8 | subject u8 | database
 *   response:  enum report_extent u8 | row ...      empty from a node that has nothing to report
 *   row:       five numbers: u64 | labels, annotations, two texts: blobs
 *
 * The response to REPORT_DIGEST is receivers_digest() as a u64, and then the bytes that the request
 * has in place of a database. Release 0.6.0 needs that echo. */
#ifndef TIDEMARK_NODE_ALERTS_ALERT_REPORT_H
#define TIDEMARK_NODE_ALERTS_ALERT_REPORT_H

#include "node/rules/rule.h"
#include "sql/core/sql_activity_wire.h"
#include "sql/session/sql_statement_kind.h"

/* Only the leader reports the first two. */
enum report_subject { REPORT_RULES, REPORT_ALERTS, REPORT_HEALTH, REPORT_RECEIVERS, REPORT_DIGEST };

enum report_extent {
    REPORT_LACKS_ROWS,
    REPORT_IS_COMPLETE,
    REPORT_LACKS_ENDS, /* it lacks only resolved alerts that all their receivers have got */
};

struct report_row {
    struct bytes node;
    uint64_t id;                      /* of a rule, or of an alert's source */
    int64_t time_ms;                  /* of a rule's last run, or of an alert's first sighting */
    double value;                     /* of an alert, or the seconds of a rule's last run */
    uint64_t count;                   /* a rule's alerts, or a URL's accepted requests */
    uint64_t missed;                  /* a rule's skipped runs, or a URL's failed requests */
    struct bytes labels, annotations; /* a URL has the label "name", and a rule "alertstate" */
    struct bytes state;               /* for a URL, its kind */
    struct bytes remark;              /* an error, or how far an alert is delivered */
};

/* Returns a list of struct report_row, for the session's database. Errors go to the context. */
struct sql_list alert_report_ask(struct sql_execution *x, enum report_subject subject);
/* The same for a database other than that of the session. */
struct sql_list alert_report_ask_about(struct sql_execution *x, enum report_subject subject,
                                       const char *database);
/* Asks for the session's database, and sets *is_short if rules or active alerts are left out. */
struct sql_list alert_report_ask_checked(struct sql_execution *x, enum report_subject subject,
                                         bool *is_short);
/* Checks that the user may list the rules and alerts of the session's database. */
bool alert_report_may_list(struct sql_execution *x);
/* Returns the row of a rule, or a placeholder if the leader does not run it. */
struct report_row alert_report_of_rule(struct sql_list rows, const struct rule *r);

#endif
