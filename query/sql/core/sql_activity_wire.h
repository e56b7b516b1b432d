/* SPDX-License-Identifier: Apache-2.0 */
/* How a node lists and interrupts the connections of another one, and lists its statements.
 *
 *   request:   action u8 | process id varint | user str
 *   response:  record ...
 *   record:    process id, client port, transaction id, xmin: varints | six times: u64 | state u8
 *              | client address, user, database, application, query, kind of lock: strs
 *   statement: calls, rows, total and longest microseconds: varints | user, database, text: strs
 *
 * The response has the connections that the request selects, or that it has interrupted, or else
 * the statements. A node trusts its peers to name the right user. Any thread. */
#ifndef TIDEMARK_SQL_CORE_SQL_ACTIVITY_WIRE_H
#define TIDEMARK_SQL_CORE_SQL_ACTIVITY_WIRE_H

#include "sql/core/sql_activity.h"

enum sql_activity_action {
    SQL_ACTIVITY_LIST,
    SQL_ACTIVITY_CANCEL,
    SQL_ACTIVITY_TERMINATE,
    SQL_ACTIVITY_STATEMENTS,
    /* The response is this action as a u8, then write_account_encode(). */
    SQL_ACTIVITY_WRITE_ACCOUNT,
    SQL_ACTIVITY_ALERTS, /* see node/alerts/alert_report.h; the asking node responds too */
    SQL_ACTIVITY_KEPT,   /* the response is that of kept_list_encode() */
};

struct sql_activity_request {
    enum sql_activity_action action;
    int32_t process_id; /* identifies the connection to interrupt */
    const char *user;   /* select only this user's connections; "": all users */
};

void sql_activity_request_put(struct buf *out, const struct sql_activity_request *request);
/* Carries out an encoded request, and appends the response. A malformed request selects nothing. */
void sql_activity_respond(struct sql_activities *all, struct bytes request, struct buf *response);
/* Decodes the next activity record of a response into the arena. Returns NULL at the end, or with
 * in->bad set if it is malformed. */
struct sql_activity_record *sql_activity_record_next(struct cursor *in, struct sql_arena *a);

struct sql_statement_record;

/* Like sql_activity_record_next(), for a record of statement statistics. The record lacks 'id',
 * 'min_ms' and 'squares', and has only the first KiB of its text. */
struct sql_statement_record *sql_activity_statement_next(struct cursor *in, struct sql_arena *a);

#endif
