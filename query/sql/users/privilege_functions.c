/* SPDX-License-Identifier: Apache-2.0 */
/* has_table_privilege() and its relatives. Each takes an optional role, an object, and a list of
 * privileges of which one is enough. */
#include <strings.h>

#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_role.h"
#include "sql/functions/sql_function.h"

/* Pseudo-rights, in bits that enum access_right does not use. */
enum { EVERY_USER = 1 << 8, ONLY_ADMIN = 1 << 9 };

static const struct {
    const char *name;
    unsigned right;
} privileges[] = {
    {"select", ACCESS_SELECT},     {"insert", ACCESS_INSERT},   {"update", ACCESS_UPDATE},
    {"delete", ACCESS_DELETE},     {"truncate", ACCESS_DELETE}, {"create", ACCESS_DEFINE},
    {"references", ACCESS_DEFINE}, {"trigger", ACCESS_DEFINE},  {"connect", EVERY_USER},
    {"usage", EVERY_USER},         {"execute", EVERY_USER},
};

static unsigned right_of(const char *word, size_t size)
{
    for (size_t i = 0; i < SQL_COUNT(privileges); i++) {
        if (strlen(privileges[i].name) == size &&
            strncasecmp(privileges[i].name, word, size) == 0) {
            return privileges[i].right;
        }
    }
    return ONLY_ADMIN; /* such as SELECT WITH GRANT OPTION */
}

static unsigned wanted_rights(struct sql_call *call)
{
    unsigned wanted = 0;
    const char *at = sql_string(call->arena, *call->args[call->count - 1].text);
    while (*(at += strspn(at, ", ")) != 0) {
        size_t size = strcspn(at, ",");
        while (at[size - 1] == ' ') {
            size--;
        }
        wanted |= right_of(at, size);
        at += size;
    }
    return wanted;
}

/* Returns the position of the argument that names the object. 'variant' is the number of arguments
 * after it. */
static size_t object_index(const struct sql_call *call)
{
    return call->count - 1 - (size_t)call->function->variant;
}

static bool is_text(const struct sql_call *call, size_t index)
{
    return sql_type_storage(call->types[index]) == SQL_AS_TEXT;
}

static int64_t oid_at(const struct sql_call *call, size_t index)
{
    return sql_type_storage(call->types[index]) == SQL_AS_INTEGER ? call->args[index].integer : 0;
}

static const char *text_at(struct sql_call *call, size_t index)
{
    return is_text(call, index) ? sql_string(call->arena, *call->args[index].text) : "";
}

static bool find_role(struct sql_call *call, size_t index, struct sql_role *out)
{
    const struct sql_settings *s = call->context->settings;
    if (!sql_has_users(s)) {
        return sql_role_of_oid(s, SQL_OID_OWNER, out);
    }
    if (is_text(call, index) ? sql_role_of_name(s, text_at(call, index), out)
                             : sql_role_of_oid(s, oid_at(call, index), out)) {
        return true;
    }
    return sql_need_admin(call->context, "look at other users") &&
           sql_fail(call->context, SQLSTATE_UNDEFINED_OBJECT, "role \"%.100s\" does not exist",
                    text_at(call, index));
}

static bool find_subject(struct sql_call *call, struct sql_role *out)
{
    return object_index(call) > 0 ? find_role(call, 0, out)
                                  : sql_role_of_oid(call->context->settings, SQL_OID_OWNER, out);
}

/* Sets the call's result to whether the role has one of the requested privileges. If 'database' is
 * NULL, the role's rights are 'given' plus the rights that every user has. */
static bool answer(struct sql_call *call, const char *database, const char *table, unsigned given)
{
    struct sql_role role;
    if (!find_subject(call, &role)) {
        return false;
    }
    if (database != NULL) {
        given = sql_role_rights(call->context->settings, &role, database, table);
    }
    /* USAGE of a sequence is the right to take values from it, which needs INSERT or UPDATE. */
    bool lacks_usage = strcmp(call->function->name, "has_sequence_privilege") == 0 &&
                       (given & (ACCESS_INSERT | ACCESS_UPDATE)) == 0;
    given |= lacks_usage ? 0U : EVERY_USER;
    call->result.integer = role.admin || (wanted_rights(call) & given) != 0;
    return true;
}

/* Checks a privilege on a table. Only an admin can tell from the result that a table does not
 * exist. */
static bool on_table(struct sql_call *call)
{
    bool admin = sql_is_admin(call->context->settings);
    size_t index = object_index(call);
    int64_t oid = oid_at(call, index);
    if (is_text(call, index) && !(admin ? sql_object_find : sql_object_lookup)(
                                    call->arena, SQL_REGCLASS, *call->args[index].text, &oid)) {
        return false;
    }
    struct sql_class k;
    if (!sql_class_of_oid(call->context, oid, &k)) {
        return admin ? sql_return_null(call) : answer(call, NULL, NULL, 0);
    }
    return k.stored != NULL ? answer(call, k.stored->database, k.stored->name, 0)
                            : answer(call, NULL, NULL, ACCESS_SELECT);
}

static bool on_database(struct sql_call *call)
{
    size_t index = object_index(call);
    const char *name = text_at(call, index);
    for (size_t position = 0; !is_text(call, index);) {
        name = sql_database_next(call->context, &position);
        if (name == NULL || sql_database_oid(name) == oid_at(call, index)) {
            break;
        }
    }
    return answer(call, name, "", 0);
}

/* Tables are created in the schema public, which stands for the session's database. */
static bool on_schema(struct sql_call *call)
{
    size_t index = object_index(call);
    bool is_public =
        strcmp(text_at(call, index), "public") == 0 || oid_at(call, index) == SQL_OID_PUBLIC;
    return answer(call, is_public ? call->context->settings->database : NULL, "", 0);
}

static bool on_other(struct sql_call *call)
{
    return answer(call, NULL, NULL, 0);
}

/* A user is a member of its own role, and an admin has the rights of all roles. */
static bool has_role(struct sql_call *call)
{
    const struct sql_settings *s = call->context->settings;
    size_t index = object_index(call);
    struct sql_role role;
    if (!find_subject(call, &role)) {
        return false;
    }
    call->result.integer = role.admin || strcmp(text_at(call, index), role.name) == 0 ||
                           oid_at(call, index) == sql_role_oid(s, role.name);
    return true;
}

/* Declares a function twice: with and without a role as the first argument. */
#define PRIVILEGE(name, function)                                                                  \
    {name, SQL_BOOL, {SQL_ANY, SQL_TEXT}, function, .variant = 1},                                 \
        {name, SQL_BOOL, {SQL_ANY, SQL_ANY, SQL_TEXT}, function, .variant = 1}

static const struct sql_function functions[] = {
    PRIVILEGE("has_table_privilege", on_table),
    PRIVILEGE("has_any_column_privilege", on_table),
    {"has_column_privilege", SQL_BOOL, {SQL_ANY, SQL_ANY, SQL_TEXT}, on_table, .variant = 2},
    {"has_column_privilege",
     SQL_BOOL,
     {SQL_ANY, SQL_ANY, SQL_ANY, SQL_TEXT},
     on_table,
     .variant = 2},
    PRIVILEGE("has_database_privilege", on_database),
    PRIVILEGE("has_schema_privilege", on_schema),
    PRIVILEGE("has_function_privilege", on_other),
    PRIVILEGE("has_sequence_privilege", on_table),
    PRIVILEGE("has_tablespace_privilege", on_other),
    PRIVILEGE("has_type_privilege", on_other),
    PRIVILEGE("pg_has_role", has_role),
};

const struct sql_function_set sql_privilege_functions = {functions, SQL_COUNT(functions)};
