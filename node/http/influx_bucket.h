/* SPDX-License-Identifier: Apache-2.0 */
/* A database as a bucket of InfluxDB's version 2 API, in JSON:
 *
 *   {"name": "plant", "retentionRules": [{"type": "expire", "everySeconds": 86400}], ...}
 *
 * A slash in a bucket's name starts the name of a retention policy, as in InfluxDB 1.8. */
#ifndef TIDEMARK_NODE_HTTP_INFLUX_BUCKET_H
#define TIDEMARK_NODE_HTTP_INFLUX_BUCKET_H

#include "proto/influx/influx_query.h"

#define INFLUX_ORG_ID "0000000000000001" /* every organization name means this one */

enum { INFLUX_BUCKET_ID_SIZE = 17 };

/* Reads a request to create a bucket as the equivalent CREATE DATABASE. ERR_INVALID. */
MUST_CHECK enum err_code influx_bucket_read(struct bytes json, struct influx_query *out,
                                            struct err *e);
void influx_bucket_put(struct buf *json, const char *database, uint64_t retention_ms);
/* 16 hex digits that depend only on the name. Returns dst. */
const char *influx_bucket_id(const char *database, char dst[INFLUX_BUCKET_ID_SIZE]);

#endif
