/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of pg_catalog that describe databases, relations, columns and comments. */
#include "base/text/duration.h"
#include "sql/catalog/key_comments.h"
#include "sql/catalog/sql_bucket_tables.h"
#include "sql/catalog/sql_hidden_tables.h"
#include "sql/catalog/sql_procedure.h"
#include "sql/catalog/sql_role.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/catalog/sql_vacuum_figures.h"
#include "sql/core/sql_guard.h"
#include "sql/core/sql_strings.h"
#include "sql/describe/keep_text.h"
#include "sql/describe/sql_describe.h"
#include "tsdb/catalog/catalog.h"

enum { BLOCK_SIZE = 8192 }; /* the unit of relpages */

static void fill_database(struct sql_row *r)
{
    const char *name = NULL;
    for (size_t position = 0; (name = sql_database_next(r->context, &position)) != NULL;) {
        sql_row_integer(r, "oid", sql_database_oid(name));
        sql_row_text(r, "datname", name);
        sql_vacuum_fill_database(r, name);
        sql_row_add(r);
    }
}

static void fill_database_settings(struct sql_row *r)
{
    const char *name = NULL;
    for (size_t position = 0; (name = sql_database_next(r->context, &position)) != NULL;) {
        const struct database *d = catalog_find_database(r->context->catalog, bytes_str(name));
        struct sql_list items = {0};
        struct database_setting s;
        for (size_t offset = 0; d != NULL && database_next_setting(d, &offset, &s);) {
            sql_names_add(r->arena, &items, sql_printf(r->arena, "%s=%s", s.name, s.value));
        }
        const char *keep = keep_text_of_database(r->arena, d);
        if (keep != NULL) {
            sql_names_add(r->arena, &items, sql_printf(r->arena, KEEP_SETTING "=%s", keep));
        } else if (d != NULL && d->retention_ms > 0) {
            /* Restored as a KEEP, this default would begin to cover hypertables. */
            char period[DURATION_TEXT_SIZE];
            sql_names_add(
                r->arena, &items,
                sql_printf(r->arena, "retentions=%s", duration_print(d->retention_ms, period)));
        }
        if (items.count > 0) {
            sql_row_integer(r, "setdatabase", sql_database_oid(name));
            sql_row_texts(r, "setconfig", items);
            sql_row_add(r);
        }
    }
    sql_role_add_settings(r);
}

/* Sets relpages and reltuples. Like PostgreSQL's statistics they lag: they are those of the last
 * checkpoint. */
static void set_storage(struct sql_row *r, const struct table *t)
{
    struct table_estimate stored = sql_table_size(r->context, t, ESTIMATE_PARTS);
    uint64_t pages = (stored.size + BLOCK_SIZE - 1) / BLOCK_SIZE;
    sql_row_integer(r, "relpages", pages < INT32_MAX ? (int64_t)pages : INT32_MAX);
    if (stored.row_count > 0) {
        sql_row_value(r, "reltuples", sql_real((double)(float)stored.row_count));
    }
    sql_vacuum_fill_class(r, t);
}

static size_t count_constraints(const struct table *t, enum constraint_kind kind)
{
    size_t count = 0;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        count += t->declared.constraints[i].kind == kind ? 1 : 0;
    }
    return count;
}

static bool has_index(const struct table *t)
{
    return table_traits(t)->replaces_duplicates ||
           t->declared.constraint_count > count_constraints(t, CONSTRAINT_CHECK) +
                                              count_constraints(t, CONSTRAINT_FOREIGN_KEY);
}

static struct sql_list list_foreign_keys(struct sql_row *r)
{
    struct sql_list keys = {0};
    struct sql_constraint k;
    for (size_t position = 0; sql_class_next_constraint(r->context, &position, &k);) {
        if (k.declared->kind == CONSTRAINT_FOREIGN_KEY) {
            sql_list_add(r->arena, &keys, (void *)(uintptr_t)k.declared);
        }
    }
    return keys;
}

/* The value of relhastriggers: whether the table takes part in a foreign key. PostgreSQL enforces
 * foreign keys by triggers, so clients look for them only if this is set. */
static bool has_triggers(const struct table *t, struct sql_list foreign_keys)
{
    sql_charge(foreign_keys.count);
    for (uint32_t i = 0; t->declared.constraint_count > 0 && i < foreign_keys.count; i++) {
        if (((const struct constraint *)foreign_keys.items[i])->parent_id == table_relation_id(t)) {
            return true;
        }
    }
    return count_constraints(t, CONSTRAINT_FOREIGN_KEY) > 0;
}

static void set_table(struct sql_row *r, const struct table *t, struct sql_list foreign_keys)
{
    sql_row_integer(r, "relam", table_has_row_ids(t) ? SQL_OID_HEAP_METHOD : SQL_OID_TABLE_METHOD);
    set_storage(r, t);
    sql_row_integer(r, "relhasindex", has_index(t));
    sql_row_integer(r, "relchecks", (int64_t)count_constraints(t, CONSTRAINT_CHECK));
    sql_row_integer(r, "relhastriggers", has_triggers(t, foreign_keys));
    sql_row_char(r, "relreplident", 'd');
    sql_row_texts(r, "reloptions", sql_describe_options(r->arena, t));
}

static void fill_class(struct sql_row *r)
{
    struct sql_list foreign_keys = list_foreign_keys(r);
    struct sql_class k;
    for (size_t position = 0; sql_class_next(r->context, &position, &k);) {
        sql_row_integer(r, "oid", k.oid);
        sql_row_text(r, "relname", k.name);
        sql_row_integer(r, "relnamespace", sql_schema_oid(k.schema));
        if (k.kind == 'i') {
            sql_row_integer(r, "relam", sql_method_oid(sql_index_of_class(r->arena, &k).method));
        } else if (k.kind == 'r' && k.stored != NULL) {
            set_table(r, k.stored, foreign_keys);
        } else if (k.kind == 'm') {
            sql_row_char(r, "relreplident", 'd');
            sql_row_texts(r, "reloptions", sql_describe_options(r->arena, k.stored));
        }
        sql_row_char(r, "relpersistence", sql_is_temporary_schema(k.schema) ? 't' : 'p');
        sql_row_char(r, "relkind", k.kind);
        sql_row_integer(r, "relnatts", (int64_t)sql_describe_width(r->arena, &k));
        sql_row_integer(r, "relhasrules", sql_class_is_stored_view(&k));
        sql_row_add(r);
    }
    sql_bucket_tables_fill_class(r);
    sql_hidden_tables_fill_class(r);
}

static void set_declared(struct sql_row *r, const struct declared_field *field)
{
    sql_row_integer(r, "atthasdef", field->default_text != NULL);
    if (field->identity != IDENTITY_NONE) {
        sql_row_char(r, "attidentity", field->identity == IDENTITY_ALWAYS ? 'a' : 'd');
    }
}

static void fill_attribute(struct sql_row *r)
{
    struct sql_class k;
    struct sql_arena scratch = {.context = r->context};
    for (size_t position = 0; sql_class_next(r->context, &position, &k);) {
        size_t count = 0;
        const struct sql_attribute *attributes = sql_describe_attributes(&scratch, &k, &count);
        for (size_t i = 0; i < count; i++) {
            struct sql_column c = attributes[i].column;
            int16_t size = sql_type_size(c.type);
            sql_row_integer(r, "attrelid", k.oid);
            sql_row_text(r, "attname", c.name);
            sql_row_integer(r, "atttypid", sql_type_oid(c.type));
            sql_row_integer(r, "attlen", size);
            sql_row_integer(r, "attnum", (int64_t)i + 1);
            sql_row_integer(r, "attndims", c.type >= SQL_ARRAY);
            sql_row_integer(r, "atttypmod", c.modifier);
            sql_row_integer(r, "attbyval", size > 0 && size <= 8);
            sql_row_char(r, "attalign", sql_type_alignment(c.type));
            sql_row_char(r, "attstorage", sql_type_toast(c.type));
            sql_row_integer(r, "attnotnull", attributes[i].not_null);
            sql_row_integer(r, "attcollation", sql_type_collation(c.type));
            if (attributes[i].declared != NULL) {
                set_declared(r, attributes[i].declared);
            }
            sql_row_add(r);
        }
        sql_arena_reset(&scratch);
    }
    sql_arena_deinit(&scratch);
    sql_bucket_tables_fill_attribute(r);
}

/* Fills pg_attrdef. adbin holds the default's stored text instead of a node tree, and pg_get_expr()
 * prints it. */
static void fill_defaults(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; sql_class_next_stored(r->context, &position, &k);) {
        for (size_t i = 0; i < table_declared_count(k.stored); i++) {
            struct stored_index field = table_stored_index(k.stored, (struct declared_index){i});
            const char *text = table_field(k.stored, field).declared->default_text;
            if (text != NULL) {
                sql_row_integer(r, "oid", sql_default_oid(r->context->catalog, k.stored, field));
                sql_row_integer(r, "adrelid", k.oid);
                sql_row_integer(r, "adnum", (int64_t)i + 1);
                sql_row_text(r, "adbin", text);
                sql_row_add(r);
            }
        }
    }
}

static void add_description(struct sql_row *r, uint32_t catalog_oid, uint32_t oid, size_t number,
                            const char *text)
{
    if (text != NULL) {
        sql_row_integer(r, "objoid", oid);
        sql_row_integer(r, "classoid", catalog_oid);
        sql_row_integer(r, "objsubid", (int64_t)number);
        sql_row_text(r, "description", text);
        sql_row_add(r);
    }
}

static void fill_description(struct sql_row *r)
{
    struct sql_class k;
    struct sql_constraint key;
    for (size_t position = 0; sql_class_next_defined(r->context, &position, &k);) {
        add_description(r, SQL_OID_PG_CLASS, k.oid, 0, k.stored->declared.comment);
        for (size_t i = 0; i < table_declared_count(k.stored); i++) {
            struct stored_index field = table_stored_index(k.stored, (struct declared_index){i});
            add_description(r, SQL_OID_PG_CLASS, k.oid, i + 1,
                            sql_stored_attribute(k.stored, field).comment);
        }
    }
    for (size_t position = 0; sql_class_next_constraint(r->context, &position, &key);) {
        struct bytes own = key_comments_of_constraint(key.declared);
        add_description(r, SQL_OID_PG_CONSTRAINT, key.oid, 0,
                        own.size > 0 ? sql_string(r->arena, own) : NULL);
        add_description(r, SQL_OID_PG_CLASS, key.index_oid, 0, key_comments_of_index(key.declared));
    }
    add_description(r, SQL_OID_PG_NAMESPACE, SQL_OID_PUBLIC, 0, SQL_PUBLIC_COMMENT);
}

static void fill_tables(struct sql_row *r)
{
    struct sql_list foreign_keys = list_foreign_keys(r);
    struct sql_class k;
    for (size_t position = 0; sql_class_next(r->context, &position, &k);) {
        if (k.kind == 'r') {
            sql_row_text(r, "schemaname", k.schema);
            sql_row_text(r, "tablename", k.name);
            sql_row_text(r, "tableowner", r->context->settings->user);
            sql_row_integer(r, "hasindexes", k.stored != NULL && has_index(k.stored));
            sql_row_integer(r, "hastriggers",
                            k.stored != NULL && has_triggers(k.stored, foreign_keys));
            sql_row_add(r);
        }
    }
}

static void fill_views(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; sql_class_next(r->context, &position, &k);) {
        if (k.kind == 'v') {
            sql_row_text(r, "schemaname", k.schema);
            sql_row_text(r, "viewname", k.name);
            sql_row_text(r, "viewowner", r->context->settings->user);
            sql_row_text(r, "definition", sql_describe_view(r->arena, &k, false));
            sql_row_add(r);
        }
    }
}

/* The counters of scans and changes are null, because nothing counts them by table. */
static void fill_statistics(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; sql_class_next_stored(r->context, &position, &k);) {
        uint64_t count = sql_table_size(r->context, k.stored, ESTIMATE_COMMITTED).row_count;
        sql_row_integer(r, "relid", k.oid);
        sql_row_text(r, "schemaname", k.schema);
        sql_row_text(r, "relname", k.name);
        sql_vacuum_fill_statistics(r, k.stored, count);
        sql_row_add(r);
    }
}

static const char statistics_columns[] =
    "relid:oid schemaname:name=public relname:name seq_scan:int8 seq_tup_read:int8 "
    "idx_scan:int8 idx_tup_fetch:int8 n_tup_ins:int8 n_tup_upd:int8 n_tup_del:int8 "
    "n_tup_hot_upd:int8 n_live_tup:int8 n_dead_tup:int8 n_mod_since_analyze:int8 "
    "n_ins_since_vacuum:int8 last_vacuum:timestamptz last_autovacuum:timestamptz "
    "last_analyze:timestamptz last_autoanalyze:timestamptz vacuum_count:int8 "
    "autovacuum_count:int8 analyze_count:int8 autoanalyze_count:int8";

static const struct sql_virtual_table tables[] = {
    {"pg_database", 1262, 'r',
     "oid:oid datname:name datdba:oid=10 encoding:int4=6 datlocprovider:char=c "
     "datistemplate:bool=f datallowconn:bool=t datconnlimit:int4=-1 datfrozenxid:int8 "
     "datminmxid:oid=0 dattablespace:oid=1663 datcollate:text=C.UTF-8 datctype:text=C.UTF-8 "
     "daticulocale:text datcollversion:text datacl:_text datalastvacuum:timestamptz "
     "datalastanalyze:timestamptz",
     fill_database},
    {"pg_db_role_setting", 2964, 'r', "setdatabase:oid setrole:oid=0 setconfig:_text",
     fill_database_settings},
    {"pg_class", 1259, 'r',
     "oid:oid relname:name relnamespace:oid reltype:oid=0 reloftype:oid=0 relowner:oid=10 "
     "relam:oid=0 relfilenode:oid=0 reltablespace:oid=0 relpages:int4=0 reltuples:float4=-1 "
     "relallvisible:int4=0 reltoastrelid:oid=0 relhasindex:bool=f relisshared:bool=f "
     "relpersistence:char=p relkind:char relnatts:int2 relchecks:int2=0 relhasrules:bool=f "
     "relhastriggers:bool=f relhassubclass:bool=f relrowsecurity:bool=f "
     "relforcerowsecurity:bool=f relispopulated:bool=t relreplident:char=n relispartition:bool=f "
     "relrewrite:oid=0 relfrozenxid:int8=0 relminmxid:oid=0 relacl:_text reloptions:_text "
     "relpartbound:text",
     fill_class},
    {"pg_attribute", 1249, 'r',
     "attrelid:oid attname:name atttypid:oid attstattarget:int4=-1 attlen:int2 attnum:int2 "
     "attndims:int4 attcacheoff:int4=-1 atttypmod:int4 attbyval:bool attalign:char "
     "attstorage:char attcompression:char= attnotnull:bool atthasdef:bool=f atthasmissing:bool=f "
     "attidentity:char= attgenerated:char= attisdropped:bool=f attislocal:bool=t "
     "attinhcount:int4=0 attcollation:oid attacl:_text attoptions:_text attfdwoptions:_text "
     "attmissingval:text",
     fill_attribute},
    {"pg_attrdef", 2604, 'r', "oid:oid adrelid:oid adnum:int2 adbin:text", fill_defaults},
    {"pg_description", 2609, 'r', "objoid:oid classoid:oid objsubid:int4 description:text",
     fill_description},
    {"pg_tables", 12033, 'v',
     "schemaname:name tablename:name tableowner:name tablespace:name hasindexes:bool "
     "hasrules:bool=f hastriggers:bool rowsecurity:bool=f",
     fill_tables},
    {"pg_views", 12028, 'v', "schemaname:name viewname:name viewowner:name definition:text",
     fill_views},
    {"pg_stat_all_tables", 12142, 'v', statistics_columns, fill_statistics},
    {"pg_stat_user_tables", 12161, 'v', statistics_columns, fill_statistics},
};

const struct sql_virtual_set sql_relation_tables = {tables, SQL_COUNT(tables), true};
