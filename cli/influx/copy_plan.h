/* SPDX-License-Identifier: Apache-2.0 */
/* The plan of a copy: the schema of the source InfluxDB, and the target databases.
 *
 * Each retention policy becomes a database. The default policy of "plant" goes to "plant", and its
 * policy "year" to "plant_year", unless a mapping says otherwise. No two policies with data share a
 * database, because their rows would replace each other. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_PLAN_H
#define TIDEMARK_CLI_INFLUX_COPY_PLAN_H

#include "cli/import/line_export.h"
#include "cli/influx/copy_source.h"
#include "cli/influx/copy_table.h"

struct copy_policy {
    char *database, *name;
    char *target;
    uint64_t retention_ms; /* 0: infinite */
    bool is_default;
    bool is_linked;            /* the target database is linked to the default policy's database */
    struct copy_table *tables; /* the measurements that have fields in this policy */
    size_t table_count, table_capacity;
};

struct copy_query {
    char *database, *name, *text;
};

/* The plan starts zeroed, and owns everything that it points to. */
struct copy_plan {
    bool links_policies;   /* set by the caller */
    bool lacks_retentions; /* retentions are unknown: InfluxDB 2 reports all as infinite */
    struct copy_policy *policies;
    size_t policy_count, policy_capacity;
    struct copy_query *queries; /* continuous queries */
    size_t query_count, query_capacity;
    struct err queries_failure; /* why the continuous queries could not be listed */
    /* Names that are skipped because they are not UTF-8 or contain a NUL, so that no statement can
     * refer to them. Each is a line of JSON. */
    struct buf unreadable;
};

void copy_plan_deinit(struct copy_plan *p);

/* Reads the schema of a database into the plan. NULL means all databases that the user can read,
 * except InfluxDB's own "_internal". */
MUST_CHECK enum err_code copy_plan_survey(struct copy_plan *p, struct copy_source *source,
                                          const char *database, struct err *e);
/* Call it once, after all calls of copy_plan_survey(). Lists the continuous queries, and sets the
 * targets. ERR_INVALID: a mapping matches nothing, or two policies have one target. */
MUST_CHECK enum err_code copy_plan_finish(struct copy_plan *p, struct copy_source *source,
                                          struct line_mapping *mappings, size_t mapping_count,
                                          struct err *e);

/* A policy without data gets no database, unless it is the default one or is linked. */
static inline bool copy_policy_has_target(const struct copy_policy *policy)
{
    return policy->table_count > 0 || policy->is_default || policy->is_linked;
}

/* Appends SQL's full name of a table or view in the policy's target. */
void copy_policy_put_relation(const struct copy_policy *policy, const char *name, struct buf *out);

/* Finds a retention policy, or any policy of the database if 'name' is NULL. Returns NULL if there
 * is none. */
const struct copy_policy *copy_plan_find(const struct copy_plan *p, const char *database,
                                         const char *name);
/* NULL: the database has no default policy. */
const struct copy_policy *copy_plan_find_default(const struct copy_plan *p, const char *database);
/* Appends " FROM policy.measurement WHERE" and the range to the source's statement. */
void copy_plan_put_from(struct copy_source *source, const struct copy_policy *policy,
                        const struct copy_table *table, struct copy_range range);

#endif
