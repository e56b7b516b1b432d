/* SPDX-License-Identifier: Apache-2.0 */
/* The quotas of one database, which are its settings max_tables, max_columns and max_series (from
 * cluster version 5 on). A quota refuses only growth, so a database may be above a lowered quota.
 *
 * A refusal is ERR_RANGE, because a retry cannot help. The hidden copy of a table that is being
 * rewritten does not count. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_QUOTA_H
#define TIDEMARK_TSDB_CATALOG_QUOTA_H

#include "tsdb/catalog/catalog_limits.h"

enum quota { QUOTA_TABLES, QUOTA_COLUMNS, QUOTA_SERIES, QUOTA_COUNT };

/* Returns the canonical spelling of a quota's setting, or NULL for any other name. */
const char *quota_setting_named(struct bytes name);
/* 0: there is no such quota. 'd' may be NULL. */
uint64_t quota_of(const struct database *d, enum quota quota);
/* ERR_INVALID: the text is not a quota. */
MUST_CHECK enum err_code quota_check_value(const char *name, const char *text, struct err *e);
MUST_CHECK enum err_code quota_check_settings(const struct database *d, struct err *e);
/* Gives a new linked database the quotas of its parent. */
MUST_CHECK enum err_code quota_inherit(const struct database *parent, struct database *d,
                                       struct err *e);

/* Returns what a table counts toward the quotas. 't' may be NULL. */
struct catalog_share quota_share_of(const struct table *t);
/* Checks that table 'added' may replace 'removed', which may be NULL, in 'c'. */
MUST_CHECK enum err_code quota_check_exchange(const struct catalog *c, const struct table *removed,
                                              const struct table *added, struct err *e);

/* One quota and its use. It borrows the catalog. The use is counted once, when it is first needed,
 * because counting series visits all tables of the database. */
struct quota_meter {
    const struct catalog *catalog;
    const struct database *database; /* NULL: it does not exist */
    enum quota quota;
    uint64_t max;  /* 0: no quota */
    uint64_t used; /* valid if 'is_counted' is set */
    bool is_counted;
};

struct quota_meter quota_meter_of(const struct catalog *c, struct bytes database, enum quota quota);
uint64_t quota_meter_used(struct quota_meter *m);
MUST_CHECK enum err_code quota_meter_check(struct quota_meter *m, uint64_t more, struct err *e);

#endif
