/* SPDX-License-Identifier: Apache-2.0 */
/* The definition of one database: its name, the default retention of its tables, and the settings
 * with which its SQL sessions start.
 *
 *   encoded:  name str, and from cluster version 2 on:  retention varint | policy str
 *             and from version 4 on:  settings blob
 *             and if the retention has bit 62:  history (history_policy.h) | start varint
 *   settings: name | 0 | value | 0 | ...    in the order in which they were first set
 *
 * A table takes the retention when it is created, unless its request states its own. A later
 * change of the database does not reach existing tables. Only SQL knows what a setting means.
 * Here, it is two texts. */
#ifndef TIDEMARK_TSDB_CATALOG_DATABASE_H
#define TIDEMARK_TSDB_CATALOG_DATABASE_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "tsdb/catalog/history_policy.h"

struct database {
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    uint64_t retention_ms; /* 0: rows are kept for ever */
    /* The retention policy name shown to InfluxDB clients. Empty means the default name. */
    char policy[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    struct history_policy history;
    uint64_t history_start_ms; /* the retention start of the tables that take that policy */
    size_t settings_size;
    char settings[LIMIT_DATABASE_SETTINGS_SIZE_MAX];
};

/* One session setting of a database. Both strings are borrowed from the database. */
struct database_setting {
    const char *name;
    const char *value;
};

/* The retention policy name; "autogen" by default. */
const char *database_policy(const struct database *d);

/* Sets retention and policy from an encoded CreateDatabaseRequest or AlterDatabaseRequest.
 * ERR_INVALID, ERR_RANGE. */
MUST_CHECK enum err_code database_read_retention(struct bytes request, struct database *d,
                                                 struct err *e);
/* Checks a CreateDatabaseRequest before it is proposed. ERR_STATE: the request has a retention,
 * which cluster version 1 would ignore. */
MUST_CHECK enum err_code database_check_request(struct bytes request, uint32_t cluster_version,
                                                struct err *e);

/* Steps through the settings, from *offset 0. False after the last. */
bool database_next_setting(const struct database *d, size_t *offset, struct database_setting *out);
/* Returns the value of a setting, or NULL if it is not set. The name is case-insensitive. */
const char *database_setting(const struct database *d, const char *name);
/* Applies an encoded log.v1.DatabaseSetting. ERR_INVALID. ERR_RANGE: the settings would be too
 * large. A failure changes nothing. */
MUST_CHECK enum err_code database_change_setting(struct bytes request, struct database *d,
                                                 struct err *e);

void database_encode(const struct database *d, uint32_t cluster_version, struct buf *out);
/* Marks the cursor as bad if the bytes are no valid definition. */
void database_decode(struct cursor *in, uint32_t cluster_version, struct database *out);

#endif
