/* SPDX-License-Identifier: Apache-2.0 */
/* A database as a bucket of InfluxDB's version 2 API, in JSON:
 *
 *   {"name": "plant", "retentionRules": [{"type": "expire", "everySeconds": 86400}], ...}
 *
 * A slash in a bucket's name starts the name of a retention policy, as in InfluxDB 1.8. */
#ifndef TIDEMARK_NODE_HTTP_INFLUX_BUCKET_H
#define TIDEMARK_NODE_HTTP_INFLUX_BUCKET_H

#include "proto/influx/influx_query.h"

#define INFLUX_ORG_ID "0000000000000001" /* every organization name maps to this id */

enum { INFLUX_BUCKET_ID_SIZE = 17 };

/* Parses a request to create a bucket into the equivalent CREATE DATABASE. ERR_INVALID: the request
 * is malformed. */
MUST_CHECK enum err_code influx_bucket_read(struct bytes json, struct influx_query *out,
                                            struct err *e);
void influx_bucket_put(struct buf *json, const char *database, uint64_t retention_ms);
/* Derives a bucket id of 16 hex digits from the database name. Returns dst. */
const char *influx_bucket_id(const char *database, char dst[INFLUX_BUCKET_ID_SIZE]);

#endif
