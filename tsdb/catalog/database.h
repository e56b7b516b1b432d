/* SPDX-License-Identifier: Apache-2.0 */
/* The definition of one database: its name and the default retention of its tables.
 *
 *   encoded:  name str, and from cluster version 2 on:  retention varint | policy str
 *
 * A table takes the retention when it is created, unless its request states its own. A later
 * change of the database does not reach existing tables. */
#ifndef TIDEMARK_TSDB_CATALOG_DATABASE_H
#define TIDEMARK_TSDB_CATALOG_DATABASE_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"

struct database {
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    uint64_t retention_ms; /* 0: rows are kept for ever */
    /* The name by which InfluxDB's clients know the retention. Empty: the default name. */
    char policy[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
};

const char *database_policy(const struct database *d); /* "autogen" if it has no name */

/* Sets retention and policy from an encoded CreateDatabaseRequest or AlterDatabaseRequest.
 * ERR_INVALID, ERR_RANGE. */
MUST_CHECK enum err_code database_read_retention(struct bytes request, struct database *d,
                                                 struct err *e);
/* To be called before a CreateDatabaseRequest is proposed. ERR_STATE: it has a retention, which
 * cluster version 1 would ignore. */
MUST_CHECK enum err_code database_check_request(struct bytes request, uint32_t cluster_version,
                                                struct err *e);

void database_encode(const struct database *d, uint32_t cluster_version, struct buf *out);
/* Marks the cursor as bad if the bytes are no valid definition. */
void database_decode(struct cursor *in, uint32_t cluster_version, struct database *out);

#endif
