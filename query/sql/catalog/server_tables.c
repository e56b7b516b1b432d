/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of pg_catalog that describe schemas, time zones and extensions, and the functions
 * with which PostgreSQL's programs ask about the server. */
#include "sql/catalog/sql_bucket_tables.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_role.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_time.h"

#define EXTENSION_NAME "timescaledb"
#define EXTENSION_VERSION "2.13.0"

/* Sets a schema's ACL to PostgreSQL's initial value. With any other ACL, pg_dump would write
 * statements that change the rights on the schema. */
static void set_initial_rights(struct sql_row *r)
{
    struct sql_array *list = sql_array_new(r->arena, SQL_TEXT, 2);
    list->values[0] = sql_role_acl_item(r->arena, true, "UC");
    list->values[1] = sql_role_acl_item(r->arena, false, "U");
    sql_row_value(r, "nspacl", (union sql_value){.array = list});
}

static void fill_namespace(struct sql_row *r)
{
    for (size_t i = 0; sql_schema_at(r->context, i) != NULL; i++) {
        sql_row_integer(r, "oid", sql_schema_oid(sql_schema_at(r->context, i)));
        sql_row_text(r, "nspname", sql_schema_at(r->context, i));
        if (sql_schema_oid(sql_schema_at(r->context, i)) == SQL_OID_PUBLIC) {
            set_initial_rights(r);
        }
        sql_row_add(r);
    }
}

static bool add_zone(void *row, const struct time_zone *zone)
{
    struct sql_row *r = row;
    int64_t now_s = r->context->settings->now / SQL_SECOND;
    struct time_zone_label label = time_zone_label(zone, now_s);
    struct sql_interval offset =
        sql_interval_make(r->context, 0, 0, (sql_wide)time_zone_offset(zone, now_s) * SQL_SECOND);
    sql_row_text(r, "name", time_zone_name(zone));
    sql_row_text(r, "abbrev", label.abbreviation);
    sql_row_value(r, "utc_offset", sql_interval_value(r->arena, offset));
    sql_row_integer(r, "is_dst", label.is_summer);
    sql_row_add(r);
    return sql_continue(r->context);
}

static void fill_zones(struct sql_row *r)
{
    struct err e = {0};
    struct io *io = r->context->settings->io;
    if (io != NULL && time_zone_each(io, add_zone, r, &e) != ERR_OK) {
        sql_fail(r->context, SQLSTATE_UNDEFINED_FILE, "could not list the time zones: %s", e.text);
        sql_hint(r->context, "Install the package tzdata on the server.");
    }
}

static const struct sql_virtual_table tables[] = {
    {"pg_namespace", 2615, 'r', "oid:oid nspname:name nspowner:oid=10 nspacl:_text",
     fill_namespace},
    {"pg_tablespace", 1213, 'r',
     "oid:oid=1663 spcname:name=pg_default spcowner:oid=10 spcacl:_text spcoptions:_text",
     sql_row_add},
    {"pg_timezone_names", 12126, 'v', "name:text abbrev:text utc_offset:interval is_dst:bool",
     fill_zones},
    /* Grafana groups with time_bucket() if it finds this row. */
    {"pg_extension", 3079, 'r',
     "oid:oid extname:name=" EXTENSION_NAME " extowner:oid=10 extnamespace:oid=11 "
     "extrelocatable:bool=f extversion:text=" EXTENSION_VERSION
     " extconfig:_oid extcondition:_text",
     sql_bucket_tables_fill_extension},
    {"pg_available_extensions", 12081, 'v',
     "name:name=" EXTENSION_NAME " default_version:text=" EXTENSION_VERSION
     " installed_version:text=" EXTENSION_VERSION " comment:text",
     sql_row_add},
};

const struct sql_virtual_set sql_server_tables = {tables, SQL_COUNT(tables), false};

/* Implements pg_available_extensions(), which psql 18 calls for \dx. */
static bool available_extensions(struct sql_call *call)
{
    call->done = call->index > 0;
    call->row[0] =
        (struct sql_datum){.value = sql_text_ref(call->arena, bytes_str(EXTENSION_NAME))};
    call->row[1] =
        (struct sql_datum){.value = sql_text_ref(call->arena, bytes_str(EXTENSION_VERSION))};
    call->row[2] = (struct sql_datum){.null = true};
    return true;
}

/* Accepts and ignores restored PostgreSQL statistics, which this planner cannot use. The SQL result
 * is false, meaning that none were set. */
static bool restore_statistics(struct sql_call *call)
{
    if (call->count % 2 != 0) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the arguments of %s() must be pairs of a name and a value",
                        call->function->name);
    }
    return sql_return_integer(call, false);
}

static const struct sql_column extension_columns[] = {{"name", SQL_NAME, -1},
                                                      {"default_version", SQL_TEXT, -1},
                                                      {"comment", SQL_TEXT, -1},
                                                      {NULL, SQL_NONE, -1}};

static const struct sql_function functions[] = {
    {"pg_available_extensions",
     SQL_RECORD,
     {SQL_NONE},
     available_extensions,
     SQL_RETURNS_SET,
     .columns = extension_columns},
    {"pg_restore_relation_stats",
     SQL_BOOL,
     {SQL_ANY},
     restore_statistics,
     .flags = SQL_CALLED_ON_NULL | SQL_VARIADIC},
    {"pg_restore_attribute_stats",
     SQL_BOOL,
     {SQL_ANY},
     restore_statistics,
     .flags = SQL_CALLED_ON_NULL | SQL_VARIADIC},
};

const struct sql_function_set sql_server_functions = {functions, SQL_COUNT(functions)};
