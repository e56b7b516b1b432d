/* SPDX-License-Identifier: Apache-2.0 */
/* The statements of InfluxQL that set-up scripts and export files contain:
 *
 *   CREATE DATABASE db [WITH option ...]
 *   DROP DATABASE db
 *   SHOW DATABASES
 *   CREATE RETENTION POLICY name ON db option ...
 *   ALTER RETENTION POLICY name ON db option ...
 *   SHOW RETENTION POLICIES [ON db]
 *
 *   option:    DURATION d | NAME name | DEFAULT | REPLICATION n | SHARD DURATION d
 *   duration:  INF, or integers with the units ns u ms s m h d w, as in 1h30m
 *
 * Replication and shard duration are checked and dropped. Keywords may have any case. A name is
 * plain or in double quotes. Semicolons separate statements. */
#ifndef TIDEMARK_PROTO_INFLUX_QUERY_H
#define TIDEMARK_PROTO_INFLUX_QUERY_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"

enum influx_statement {
    INFLUX_CREATE_DATABASE,
    INFLUX_DROP_DATABASE,
    INFLUX_SHOW_DATABASES,
    INFLUX_CREATE_POLICY,
    INFLUX_ALTER_POLICY,
    INFLUX_SHOW_POLICIES,
};

struct influx_query {
    enum influx_statement statement;
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1]; /* empty if the statement names no database */
    /* Empty if the statement names no retention policy. */
    char policy[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    bool has_duration;
    uint64_t duration_ms; /* rounded up; 0: infinite */
    bool is_default;
};

/* Skips blanks and semicolons. False: no statement follows. */
bool influx_query_has_more(struct bytes *text);
/* Whether the next statement is one of enum influx_statement, judged by its first words. influxql/
 * parses all others. */
bool influx_query_is_next(struct bytes text);
/* Takes one statement off the front of 'text'. ERR_INVALID: malformed, or another statement. */
MUST_CHECK enum err_code influx_query_read(struct bytes *text, struct influx_query *out,
                                           struct err *e);

/* For SHOW RETENTION POLICIES. A duration has the form that InfluxDB prints: 720h0m0s, 1m30s, 0s. */
#define INFLUX_SHARD_DURATION "168h0m0s"
void influx_query_put_duration(struct buf *out, uint64_t ms);

#endif
