/* SPDX-License-Identifier: Apache-2.0 */
/* Translates an InfluxQL statement on databases or retention policies (proto/influx/influx_query.h)
 * into log commands to propose, and a warning to send once they are applied.
 *
 * A database has one retention, which InfluxDB's clients see as its default retention policy.
 *
 *   CREATE DATABASE ... WITH DURATION    sets it, unless the database exists
 *   CREATE RETENTION POLICY ... DEFAULT  replaces it for new tables; stored rows stay. With
 *                                        separate_policies, one of the two policies is linked,
 *                                        unless the old one has tables in the database itself.
 *   ALTER RETENTION POLICY ... DURATION  changes it, and every table that has it
 *   CREATE RETENTION POLICY              links a database, with separate_policies
 *                                        (tsdb/catalog/policy_links.h). Otherwise it has no effect,
 *                                        and is refused if rows that are written to that policy
 *                                        would expire earlier than it promises.
 *
 * The functions depend only on their arguments. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUX_PLAN_H
#define TIDEMARK_SQL_INFLUXQL_INFLUX_PLAN_H

#include "proto/influx/influx_query.h"
#include "tsdb/access/access.h"
#include "tsdb/catalog/catalog.h"

struct influx_plan {
    /* Users and their rights, or NULL if there are no users; the caller sets this and 'actor'. */
    const struct access *access;
    struct actor actor;
    int64_t now_ns;      /* since 1970; the caller sets it */
    struct buf commands; /* encoded as in a log entry (proto/command.h), to be proposed in order */
    const char *warning; /* static text for the client, or NULL */
    char default_database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1]; /* set if the default moves there */
};

/* Appends the statement's commands to the plan. A SHOW statement is only checked. All errors are
 * permanent, so a retry does not help. */
MUST_CHECK enum err_code influx_plan_make(const struct catalog *c, const struct influx_query *q,
                                          struct influx_plan *plan, struct err *e);

/* ERR_PERMISSION: the actor may not run the statement. 'a' may be NULL. influx_plan_make() checks
 * this too. */
MUST_CHECK enum err_code influx_plan_check(const struct access *a, struct actor actor,
                                           const struct influx_query *q, struct err *e);

bool influx_plan_changes(const struct influx_query *q);
/* Whether the statement can cause rows to be deleted, now or later. */
bool influx_plan_deletes(const struct influx_query *q);

#endif
