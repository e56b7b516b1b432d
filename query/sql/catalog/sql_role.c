/* SPDX-License-Identifier: Apache-2.0 */
/* Presents users as PostgreSQL roles, and fills the pg_catalog tables that list them. */
#include "sql/catalog/sql_role.h"

#include "base/text/ascii.h"
#include "base/text/quote.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/core/sql_strings.h"
#include "sql/types/sql_time.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/catalog/temporary_catalog.h"

bool sql_role_next(const struct sql_settings *s, size_t *position, struct sql_role *out)
{
    if (*position == 0) {
        *position = 1;
        *out = (struct sql_role){s->user, SQL_OID_OWNER, sql_is_admin(s), s->actor};
        return true;
    }
    size_t count = 0;
    const struct access_user *users =
        sql_has_users(s) && sql_is_admin(s) ? access_users(s->access, &count) : NULL;
    while (*position <= count) {
        const struct access_user *u = &users[(*position)++ - 1];
        if (u->id != s->actor.user) {
            *out = (struct sql_role){
                u->name, (uint32_t)(SQL_OID_FIRST_ROLE + u->id), u->admin, {.user = u->id}};
            return true;
        }
    }
    return false;
}

bool sql_role_of_name(const struct sql_settings *s, const char *name, struct sql_role *out)
{
    for (size_t position = 0; sql_role_next(s, &position, out);) {
        if (strcmp(out->name, name) == 0) {
            return true;
        }
    }
    return false;
}

bool sql_role_of_oid(const struct sql_settings *s, int64_t oid, struct sql_role *out)
{
    for (size_t position = 0; sql_role_next(s, &position, out);) {
        if (out->oid == oid) {
            return true;
        }
    }
    return false;
}

uint32_t sql_role_oid(const struct sql_settings *s, const char *name)
{
    struct sql_role role;
    return sql_role_of_name(s, name, &role) ? role.oid : SQL_OID_OWNER;
}

unsigned sql_role_rights(const struct sql_settings *s, const struct sql_role *role,
                         const char *database, const char *table)
{
    bool is_own = database_is_temporary(database) && strcmp(role->name, s->user) == 0;
    return sql_has_users(s) && !is_own
               ? access_rights(s->access, role->actor, bytes_str(database), bytes_str(table))
               : ACCESS_ALL;
}

static void put_acl_name(const char *name, struct buf *out)
{
    bool is_plain = true;
    for (const char *at = name; *at != 0; at++) {
        is_plain &= ascii_is_letter((uint8_t)*at) || ascii_is_digit((uint8_t)*at) || *at == '_';
    }
    if (is_plain) {
        buf_put_bytes(out, bytes_str(name));
    } else {
        quote_put(out, bytes_str(name), '"', '"');
    }
}

union sql_value sql_role_acl_item(struct sql_arena *a, bool to_owner, const char *rights)
{
    struct buf text = {0};
    put_acl_name(to_owner ? a->context->settings->user : "", &text);
    buf_printf(&text, "=%s/", rights);
    put_acl_name(a->context->settings->user, &text);
    union sql_value item = sql_text(a, buf_bytes(&text));
    buf_deinit(&text);
    return item;
}

/* --- catalog tables; none exposes a password verifier --- */

union sql_value sql_role_expiry(struct sql_context *c, uint64_t valid_until_ms)
{
    return sql_integer(sql_time_make(c, (sql_wide)valid_until_ms * 1000000));
}

/* Sets the column to the role's default settings and limits in 'database'. Returns false if there
 * are none. */
static bool set_config(struct sql_row *r, const char *column, const struct sql_role *role,
                       const char *database)
{
    const struct sql_settings *s = r->context->settings;
    size_t count = 0;
    const struct access_default *all = sql_has_users(s) ? access_defaults(s->access, &count) : NULL;
    struct sql_list items = {0};
    for (size_t i = 0; i < count && role->actor.user != 0; i++) {
        if (all[i].user == role->actor.user && strcmp(all[i].database, database) == 0) {
            sql_names_add(r->arena, &items,
                          sql_printf(r->arena, "%s=%s", all[i].name, all[i].value));
        }
    }
    sql_row_texts(r, column, items);
    return items.count > 0;
}

/* Whether no earlier default has the same user and database. */
static bool is_first_of_its_row(const struct access_default *all, size_t place)
{
    const struct access_default *d = &all[place];
    while (place-- > 0) {
        if (all[place].user == d->user && strcmp(all[place].database, d->database) == 0) {
            return false;
        }
    }
    return true;
}

void sql_role_add_settings(struct sql_row *r)
{
    const struct sql_settings *s = r->context->settings;
    size_t count = 0;
    const struct access_default *all = sql_has_users(s) ? access_defaults(s->access, &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        const struct access_user *u = access_user_by_id(s->access, all[i].user);
        const char *database = all[i].database;
        struct sql_role role;
        if (u != NULL && is_first_of_its_row(all, i) && sql_role_of_name(s, u->name, &role) &&
            set_config(r, "setconfig", &role, database)) {
            sql_row_integer(r, "setdatabase", database[0] != 0 ? sql_database_oid(database) : 0);
            sql_row_integer(r, "setrole", role.oid);
            sql_row_add(r);
        }
    }
}

struct role_columns {
    const char *name, *oid, *admin, *creates, *valid_until;
    const char *config; /* NULL: the table has no column for settings */
    bool lists_all;     /* the table also lists roles that cannot log in */
};

static void add_role(struct sql_row *r, const struct role_columns *columns,
                     const struct sql_role *role, struct access_login login)
{
    sql_row_text(r, columns->name, role->name);
    sql_row_integer(r, columns->oid, role->oid);
    sql_row_integer(r, columns->admin, role->admin);
    sql_row_integer(r, columns->creates, role->admin);
    if (login.valid_until_ms != 0) {
        sql_row_value(r, columns->valid_until, sql_role_expiry(r->context, login.valid_until_ms));
    }
    if (columns->config != NULL) {
        (void)set_config(r, columns->config, role, "");
    }
    if (columns->lists_all) {
        sql_row_integer(r, "rolcanlogin", !login.is_off);
        sql_row_integer(r, "rolconnlimit",
                        login.limits_connections ? (int64_t)login.connections_max : -1);
    }
    sql_row_add(r);
}

static void add_roles(struct sql_row *r, const struct role_columns *columns)
{
    const struct sql_settings *s = r->context->settings;
    struct sql_role role;
    for (size_t position = 0; sql_role_next(s, &position, &role);) {
        const struct access_user *u =
            sql_has_users(s) ? access_user_by_id(s->access, role.actor.user) : NULL;
        struct access_login login = u != NULL ? u->login : (struct access_login){0};
        if (columns->lists_all || !login.is_off) {
            add_role(r, columns, &role, login);
        }
    }
}

static void fill_authid(struct sql_row *r)
{
    add_roles(r, &(struct role_columns){"rolname", "oid", "rolsuper", "rolcreatedb",
                                        "rolvaliduntil", NULL, true});
}

static void fill_roles(struct sql_row *r)
{
    add_roles(r, &(struct role_columns){"rolname", "oid", "rolsuper", "rolcreatedb",
                                        "rolvaliduntil", "rolconfig", true});
}

static void fill_users(struct sql_row *r)
{
    add_roles(r, &(struct role_columns){"usename", "usesysid", "usesuper", "usecreatedb",
                                        "valuntil", "useconfig", false});
}

static const char user_columns[] =
    "usename:name usesysid:oid usecreatedb:bool usesuper:bool userepl:bool=f "
    "usebypassrls:bool=f passwd:text valuntil:timestamptz useconfig:_text";

static const struct sql_virtual_table tables[] = {
    {"pg_authid", 1260, 'r',
     "oid:oid rolname:name rolsuper:bool rolinherit:bool=t rolcreaterole:bool=f "
     "rolcreatedb:bool rolcanlogin:bool=t rolreplication:bool=f rolbypassrls:bool=f "
     "rolconnlimit:int4=-1 rolpassword:text rolvaliduntil:timestamptz",
     fill_authid},
    {"pg_roles", 12000, 'v',
     "rolname:name rolsuper:bool rolinherit:bool=t rolcreaterole:bool=f rolcreatedb:bool "
     "rolcanlogin:bool=t rolreplication:bool=f rolconnlimit:int4=-1 rolpassword:text "
     "rolvaliduntil:timestamptz rolbypassrls:bool=f rolconfig:_text oid:oid",
     fill_roles},
    {"pg_shadow", 12005, 'v', user_columns, fill_users},
    {"pg_user", 12014, 'v', user_columns, fill_users},
};

const struct sql_virtual_set sql_role_tables = {tables, SQL_COUNT(tables), false};
