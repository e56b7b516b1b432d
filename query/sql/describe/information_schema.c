/* SPDX-License-Identifier: Apache-2.0 */
/* The views of information_schema on schemas, tables, columns and rights. */
#include "sql/catalog/sql_role.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/describe/sql_describe.h"
#include "sql/types/sql_numeric.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/table_role.h"

static void set_table(struct sql_row *r, const struct sql_class *k)
{
    sql_row_text(r, "table_catalog", r->context->settings->database);
    sql_row_text(r, "table_schema", k->schema);
    sql_row_text(r, "table_name", k->name);
}

static const char *yes_or_no(bool yes)
{
    return yes ? "YES" : "NO";
}

/* A materialized view is listed as a view, like a continuous aggregate of TimescaleDB. */
static bool is_view(const struct sql_class *k)
{
    return k->kind == 'v' || (k->kind == 'm' && table_is_among(k->stored, TABLES_LISTED));
}

static bool is_writable(const struct sql_class *k)
{
    return k->kind == 'r' && k->stored != NULL;
}

static void fill_catalog_name(struct sql_row *r)
{
    sql_row_text(r, "catalog_name", r->context->settings->database);
    sql_row_add(r);
}

static void fill_schemata(struct sql_row *r)
{
    for (size_t i = 0; sql_schema_at(r->context, i) != NULL; i++) {
        sql_row_text(r, "catalog_name", r->context->settings->database);
        sql_row_text(r, "schema_name", sql_schema_at(r->context, i));
        sql_row_text(r, "schema_owner", r->context->settings->user);
        sql_row_add(r);
    }
}

static void fill_tables(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; sql_class_next(r->context, &position, &k);) {
        if (k.kind == 'r' || is_view(&k)) {
            set_table(r, &k);
            const char *type = sql_is_temporary_schema(k.schema) ? "LOCAL TEMPORARY" : "BASE TABLE";
            sql_row_text(r, "table_type", is_view(&k) ? "VIEW" : type);
            sql_row_text(r, "is_insertable_into", yes_or_no(is_writable(&k)));
            sql_row_add(r);
        }
    }
}

static void fill_views(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; sql_class_next(r->context, &position, &k);) {
        if (is_view(&k)) {
            set_table(r, &k);
            sql_row_text(r, "view_definition", sql_describe_view(r->arena, &k, false));
            sql_row_add(r);
        }
    }
}

static void add_usage(struct sql_row *r, const struct sql_class *view, const struct dependency *d)
{
    const struct table *t = catalog_relation(r->context->catalog, d->relation_id);
    if (t == NULL || table_is_sequence(t) || !sql_class_may_see(r->context, t)) {
        return;
    }
    struct sql_class k = sql_class_of_table(r->context, t);
    sql_row_text(r, "view_catalog", t->database);
    sql_row_text(r, "view_name", view->name);
    set_table(r, &k);
    if (d->field != NULL) {
        sql_row_text(r, "column_name", d->field);
    }
    sql_row_add(r);
}

static void add_usages(struct sql_row *r, bool of_columns)
{
    struct sql_class k;
    for (size_t position = 0; sql_class_next_defined(r->context, &position, &k);) {
        const struct declarations *d = &k.stored->declared;
        for (size_t i = 0; is_view(&k) && i < d->dependency_count; i++) {
            if ((d->dependencies[i].field != NULL) == of_columns) {
                add_usage(r, &k, &d->dependencies[i]);
            }
        }
    }
}

static void fill_table_usage(struct sql_row *r)
{
    add_usages(r, false);
}

static void fill_column_usage(struct sql_row *r)
{
    add_usages(r, true);
}

static void set_type(struct sql_row *r, struct sql_column c, uint32_t size_max)
{
    enum { FLOAT4_BITS = 24, FLOAT8_BITS = 53, TIME_DIGITS = 6 };
    bool is_array = sql_type_category(c.type) == 'A';
    sql_row_text(r, "data_type", is_array ? "ARRAY" : sql_type_name(c.type));
    if ((c.type == SQL_VARCHAR || c.type == SQL_BPCHAR) && c.modifier > 4) {
        sql_row_integer(r, "character_maximum_length", c.modifier - 4);
        sql_row_integer(r, "character_octet_length", size_max);
    } else if (c.type >= SQL_TEXT && c.type <= SQL_BPCHAR) {
        sql_row_integer(r, "character_octet_length", LIMIT_STRING_SIZE_MAX);
    } else if (sql_type_is_integer(c.type)) {
        sql_row_integer(r, "numeric_precision", 8 * (int64_t)sql_type_size(c.type));
        sql_row_integer(r, "numeric_precision_radix", 2);
        sql_row_integer(r, "numeric_scale", 0);
    } else if (c.type == SQL_NUMERIC) {
        sql_row_integer(r, "numeric_precision_radix", 10);
        if (c.modifier > 4) {
            sql_row_integer(r, "numeric_precision", sql_numeric_limit_of(c.modifier).precision);
            sql_row_integer(r, "numeric_scale", sql_numeric_limit_of(c.modifier).scale);
        }
    } else if (c.type == SQL_DATE) {
        sql_row_integer(r, "datetime_precision", 0);
    } else if (c.type == SQL_FLOAT4 || c.type == SQL_FLOAT8) {
        sql_row_integer(r, "numeric_precision", c.type == SQL_FLOAT4 ? FLOAT4_BITS : FLOAT8_BITS);
        sql_row_integer(r, "numeric_precision_radix", 2);
    } else if (c.type >= SQL_TIMESTAMP && c.type <= SQL_INTERVAL) {
        sql_row_integer(r, "datetime_precision", c.modifier >= 0 ? c.modifier : TIME_DIGITS);
    }
    struct buf name = {0};
    buf_printf(&name, "%s%s", c.type >= SQL_ARRAY ? "_" : "", sql_type_info(c.type)->name);
    sql_row_text(r, "udt_catalog", r->context->settings->database);
    sql_row_buf(r, "udt_name", &name);
}

static void set_identity(struct sql_row *r, const struct declared_field *field)
{
    const struct table *sequence = catalog_relation(r->context->catalog, field->sequence_id);
    sql_row_text(r, "is_identity", "YES");
    sql_row_text(r, "identity_generation",
                 field->identity == IDENTITY_ALWAYS ? "ALWAYS" : "BY DEFAULT");
    if (sequence != NULL) {
        const struct sequence_options *s = &sequence->declared.sequence;
        sql_row_digits(r, "identity_start", s->start);
        sql_row_digits(r, "identity_increment", s->increment);
        sql_row_digits(r, "identity_maximum", s->maximum);
        sql_row_digits(r, "identity_minimum", s->minimum);
        sql_row_text(r, "identity_cycle", yes_or_no(s->cycles));
    }
}

static void add_column(struct sql_row *r, const struct sql_class *k, const struct sql_attribute *a,
                       int64_t number)
{
    set_table(r, k);
    sql_row_text(r, "column_name", a->column.name);
    sql_row_integer(r, "ordinal_position", number);
    if (a->declared != NULL && a->declared->default_text != NULL) {
        struct buf text = {0};
        sql_normal_print_expression(r->arena, k->stored, a->declared->default_text,
                                    sql_describe_style(r->context, false), &text);
        sql_row_buf(r, "column_default", &text);
    }
    sql_row_text(r, "is_nullable", yes_or_no(!a->not_null));
    set_type(r, a->column, a->size_max);
    sql_row_digits(r, "dtd_identifier", number);
    if (a->declared != NULL && a->declared->identity != IDENTITY_NONE) {
        set_identity(r, a->declared);
    }
    sql_row_text(r, "is_updatable", yes_or_no(is_writable(k)));
    sql_row_add(r);
}

static void fill_columns(struct sql_row *r)
{
    struct sql_class k;
    struct sql_arena scratch = {.context = r->context};
    for (size_t position = 0; sql_class_next(r->context, &position, &k);) {
        size_t count = 0;
        const struct sql_attribute *attributes =
            k.kind == 'r' || is_view(&k) ? sql_describe_attributes(&scratch, &k, &count) : NULL;
        for (size_t i = 0; i < count; i++) {
            add_column(r, &k, &attributes[i], (int64_t)i + 1);
        }
        sql_arena_reset(&scratch);
    }
    sql_arena_deinit(&scratch);
}

static void add_privileges(struct sql_row *r, const struct sql_class *k,
                           const struct sql_role *role)
{
    static const struct {
        const char *name;
        unsigned right;
    } privileges[] = {{"INSERT", ACCESS_INSERT},
                      {"SELECT", ACCESS_SELECT},
                      {"UPDATE", ACCESS_UPDATE},
                      {"DELETE", ACCESS_DELETE},
                      {"TRUNCATE", ACCESS_DELETE}};
    const struct sql_settings *s = r->context->settings;
    unsigned rights = sql_role_rights(s, role, k->stored->database, k->stored->name);
    for (size_t i = 0; i < SQL_COUNT(privileges); i++) {
        if ((rights & privileges[i].right) != 0) {
            sql_row_text(r, "grantor", s->user);
            sql_row_text(r, "grantee", role->name);
            set_table(r, k);
            sql_row_text(r, "privilege_type", privileges[i].name);
            sql_row_text(r, "is_grantable", role->admin ? "YES" : "NO");
            sql_row_add(r);
        }
    }
}

static void fill_privileges(struct sql_row *r)
{
    struct sql_class k;
    struct sql_role role;
    for (size_t position = 0; sql_class_next_defined(r->context, &position, &k);) {
        for (size_t i = 0; k.kind != 'S' && sql_role_next(r->context->settings, &i, &role);) {
            add_privileges(r, &k, &role);
        }
    }
}

static void fill_roles(struct sql_row *r)
{
    sql_row_text(r, "role_name", r->context->settings->user);
    sql_row_add(r);
}

static const char privilege_columns[] =
    "grantor:name grantee:name table_catalog:name table_schema:name table_name:name "
    "privilege_type:varchar is_grantable:varchar=NO with_hierarchy:varchar=NO";

static const struct sql_virtual_table tables[] = {
    {"information_schema_catalog_name", 13227, 'v', "catalog_name:name", fill_catalog_name},
    {"schemata", 13382, 'v',
     "catalog_name:name schema_name:name schema_owner:name default_character_set_catalog:name "
     "default_character_set_schema:name default_character_set_name:name sql_path:varchar",
     fill_schemata},
    {"tables", 13425, 'v',
     "table_catalog:name table_schema:name table_name:name table_type:varchar "
     "self_referencing_column_name:name reference_generation:varchar "
     "user_defined_type_catalog:name user_defined_type_schema:name user_defined_type_name:name "
     "is_insertable_into:varchar is_typed:varchar=NO commit_action:varchar",
     fill_tables},
    {"views", 13483, 'v',
     "table_catalog:name table_schema:name table_name:name view_definition:varchar "
     "check_option:varchar=NONE is_updatable:varchar=NO is_insertable_into:varchar=NO "
     "is_trigger_updatable:varchar=NO is_trigger_deletable:varchar=NO "
     "is_trigger_insertable_into:varchar=NO",
     fill_views},
    {"columns", 13295, 'v',
     "table_catalog:name table_schema:name table_name:name column_name:name "
     "ordinal_position:int4 column_default:varchar is_nullable:varchar data_type:varchar "
     "character_maximum_length:int4 character_octet_length:int4 numeric_precision:int4 "
     "numeric_precision_radix:int4 numeric_scale:int4 datetime_precision:int4 "
     "interval_type:varchar interval_precision:int4 character_set_catalog:name "
     "character_set_schema:name character_set_name:name collation_catalog:name "
     "collation_schema:name collation_name:name domain_catalog:name domain_schema:name "
     "domain_name:name udt_catalog:name udt_schema:name=pg_catalog udt_name:name "
     "scope_catalog:name scope_schema:name scope_name:name maximum_cardinality:int4 "
     "dtd_identifier:name is_self_referencing:varchar=NO is_identity:varchar=NO "
     "identity_generation:varchar identity_start:varchar identity_increment:varchar "
     "identity_maximum:varchar identity_minimum:varchar identity_cycle:varchar=NO "
     "is_generated:varchar=NEVER generation_expression:varchar is_updatable:varchar",
     fill_columns},
    {"view_table_usage", 13478, 'v',
     "view_catalog:name view_schema:name=public view_name:name table_catalog:name "
     "table_schema:name table_name:name",
     fill_table_usage},
    {"view_column_usage", 13468, 'v',
     "view_catalog:name view_schema:name=public view_name:name table_catalog:name "
     "table_schema:name table_name:name column_name:name",
     fill_column_usage},
    {"table_privileges", 13416, 'v', privilege_columns, fill_privileges},
    {"role_table_grants", 13421, 'v', privilege_columns, fill_privileges},
    {"enabled_roles", 13325, 'v', "role_name:name", fill_roles},
    {"character_sets", 13250, 'v',
     "character_set_catalog:name character_set_schema:name character_set_name:name=UTF8 "
     "character_repertoire:name=UCS form_of_use:name=UTF8 default_collate_catalog:name "
     "default_collate_schema:name default_collate_name:name",
     sql_row_add},
};

const struct sql_virtual_set sql_information_tables = {tables, SQL_COUNT(tables), true};
