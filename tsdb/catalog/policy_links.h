/* SPDX-License-Identifier: Apache-2.0 */
/* InfluxDB's retention policies, as links between databases. Needs cluster version 5.
 *
 * A database holds the rows of one policy. The rows of another policy are in a linked
 * database, whose parent is the first one. Five settings (database.h) hold this state, so whatever
 * copies the settings of a database copies its links:
 *
 *   separate_policies = on      CREATE RETENTION POLICY links a database to this one
 *   policy_of = plant/daily     this database holds the policy "daily" of "plant"
 *   former_policies = a/b       earlier names of this database's own policy
 *   default_policy = daily      this linked policy is the default (cluster version 6)
 *   shared_tables = ...         the tables that have rows of a former default policy
 *
 * A policy has at most one linked database, and a linked database is no parent. The parent may be
 * missing, so that dumps can be restored in any order. Results are borrowed from the arguments. */
#ifndef TIDEMARK_TSDB_CATALOG_POLICY_LINKS_H
#define TIDEMARK_TSDB_CATALOG_POLICY_LINKS_H

#include "tsdb/catalog/catalog.h"

#define POLICY_SEPARATE_SETTING "separate_policies"
#define POLICY_LINK_SETTING "policy_of"
#define POLICY_FORMER_SETTING "former_policies"
#define POLICY_DEFAULT_SETTING "default_policy"
#define POLICY_SHARED_SETTING "shared_tables"

/* Completes a warning or refusal about policies that share tables. */
#define POLICY_ADVICE                                                                              \
    "to keep a policy's rows apart, run ALTER DATABASE ... SET separate_policies = on in SQL, "    \
    "and then CREATE RETENTION POLICY"

struct policy_link {
    struct bytes parent;
    struct bytes policy;
};

/* Returns the canonical spelling if 'name' is one of the POLICY_*_SETTING names, and NULL
 * otherwise. */
const char *policy_setting_named(struct bytes name);
/* Splits "parent/policy". False: the text has no slash, and 'out' stays as it is. */
bool policy_link_read(struct bytes text, struct policy_link *out);
/* False: the database is not linked. */
bool policy_link_of(const struct database *d, struct policy_link *out);
bool policy_is_linked_to(const struct database *d, struct bytes parent);
bool policy_is_separating(const struct database *d);
/* Returns advice for a client that names a retention policy which the database does not have. */
const char *policy_advice(const struct database *d);

/* Steps through the databases that are linked to 'parent', from *place 0. NULL after the last. */
const struct database *policy_next_linked(const struct catalog *c, struct bytes parent,
                                          size_t *place);
/* NULL: the policy has no linked database. */
const struct database *policy_find_linked(const struct catalog *c, struct policy_link link);
/* Returns the database that holds the rows of a retention policy of 'd', or NULL if 'd' has no such
 * policy. A linked database takes precedence over the default policy's names, because a restored
 * dump calls the default policy "autogen". */
const struct database *policy_resolve(const struct catalog *c, const struct database *d,
                                      struct bytes policy);
/* Returns the database that InfluxDB's clients reach if they name 'd' and no policy. That is 'd'
 * itself, unless its default_policy has a linked database. */
const struct database *policy_default(const struct catalog *c, const struct database *d);
/* The name of the policy whose rows 'd' holds. */
const char *policy_held_by(const struct database *d);

/* --- changes --- */

/* Gives a new database the name "parent_policy" and the link. ERR_INVALID, ERR_RANGE. */
MUST_CHECK enum err_code policy_name_database(struct policy_link link, struct database *d,
                                              struct err *e);
/* Adds 'name' to the former policies, unless it has a slash or the settings are full. */
void policy_keep_former(struct database *d, const char *name);
/* Checks that the policy settings of 'd' allow it to be added to the catalog, or to replace the
 * database of the same name. Returns ERR_INVALID otherwise. */
MUST_CHECK enum err_code policy_check_database(const struct catalog *c, const struct database *d,
                                               struct err *e);
/* Appends the log.v1.DatabaseSetting that links a database. */
void policy_put_link(struct buf *request, const char *database, struct policy_link link);
/* Whether a command makes a link. A CREATE_DATABASE does so with the name "parent/policy". */
bool policy_link_of_command(const struct command *command, struct policy_link *out);

#endif
