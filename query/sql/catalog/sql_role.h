/* SPDX-License-Identifier: Apache-2.0 */
/* Users as the roles of pg_catalog, and the tables that list them.
 *
 * Tables have no owner, but clients expect one. The session's own user therefore has the OID of the
 * owner. In a cluster without users it is the only role. Only an admin sees the other users. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_ROLE_H
#define TIDEMARK_SQL_CATALOG_SQL_ROLE_H

#include "sql/access/sql_rights.h"
#include "sql/types/sql_type.h"

struct sql_row;

/* 'name' is valid until the session next refreshes its copy of the node's users. */
struct sql_role {
    const char *name;
    uint32_t oid;
    bool admin;
    struct actor actor;
};

/* Steps through the visible roles, the session's own first. *position starts at 0. */
bool sql_role_next(const struct sql_settings *s, size_t *position, struct sql_role *out);
/* These return false if the role does not exist or is not visible. */
bool sql_role_of_name(const struct sql_settings *s, const char *name, struct sql_role *out);
bool sql_role_of_oid(const struct sql_settings *s, int64_t oid, struct sql_role *out);
/* Returns the role OID for the user of a connection or statement, or SQL_OID_OWNER if there is no
 * such role. */
uint32_t sql_role_oid(const struct sql_settings *s, const char *name);
/* Returns the role's rights on a table or database, as sql_rights_on() does for the session's
 * user. */
unsigned sql_role_rights(const struct sql_settings *s, const struct sql_role *role,
                         const char *database, const char *table);
/* The text of an aclitem by which the owner grants rights, such as "UC", to itself or to all. */
union sql_value sql_role_acl_item(struct sql_arena *a, bool to_owner, const char *rights);

/* A VALID UNTIL as a timestamptz. */
union sql_value sql_role_expiry(struct sql_context *c, uint64_t valid_until_ms);
/* Adds a row to pg_db_role_setting for each pair of role and database that has default settings. */
void sql_role_add_settings(struct sql_row *r);

#endif
