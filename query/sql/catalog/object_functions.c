/* SPDX-License-Identifier: Apache-2.0 */
/* The system functions that describe objects of the catalog. As in PostgreSQL, most of them give
 * null for an OID that names no object of their kind. */
#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_procedure.h"
#include "sql/catalog/sql_role.h"

static void print_type(int64_t oid, int32_t modifier, struct buf *out)
{
    if (!sql_type_print(oid, modifier, out)) {
        buf_printf(out, "%s", oid == 0 ? "-" : "???");
    }
}

static bool format_type(struct sql_call *call)
{
    if (call->nulls[0] != 0) {
        return sql_return_null(call);
    }
    struct buf text = {0};
    print_type(call->args[0].integer, call->nulls[1] != 0 ? -1 : (int32_t)call->args[1].integer,
               &text);
    return sql_return_buf(call, &text);
}

static bool format_types(struct sql_call *call)
{
    const struct sql_array *oids = call->args[0].array;
    struct buf text = {0};
    for (size_t i = 0; i < oids->count; i++) {
        int64_t oid = oids->nulls[i] == 0 ? oids->values[i].integer : 0;
        buf_printf(&text, "%s", i > 0 ? ", " : "");
        print_type(oid, -1, &text);
    }
    return sql_return_buf(call, &text);
}

static bool to_object(struct sql_call *call)
{
    bool ok = sql_object_lookup(call->arena, call->result_type, *call->args[0].text,
                                &call->result.integer);
    call->result_null = call->result.integer == 0;
    return ok;
}

static bool table_is_visible(struct sql_call *call)
{
    struct sql_class k;
    if (!sql_class_of_oid(call->context, call->args[0].integer, &k)) {
        return sql_return_null(call);
    }
    call->result.integer = sql_class_is_visible(call->context, &k);
    return true;
}

/* Implements the visibility tests for types, functions and similar objects. They are all in
 * pg_catalog, so they are always visible. */
static bool return_true(struct sql_call *call)
{
    call->result.integer = true;
    return true;
}

static bool return_false(struct sql_call *call)
{
    call->result.integer = false;
    return true;
}

static bool function_arguments(struct sql_call *call)
{
    struct sql_procedure p;
    if (!sql_procedure_of_oid(call->args[0].integer, &p) || p.function == NULL) {
        return sql_return_null(call);
    }
    struct buf text = {0};
    size_t arity = sql_function_arity(p.function);
    for (size_t i = 0; i < arity; i++) {
        bool variadic = i + 1 == arity && (p.function->flags & SQL_VARIADIC) != 0;
        buf_printf(&text, "%s%s%s", i > 0 ? ", " : "", variadic ? "VARIADIC " : "",
                   sql_signature_name(p.function->args[i]));
    }
    return sql_return_buf(call, &text);
}

static bool function_result(struct sql_call *call)
{
    struct sql_procedure p;
    if (!sql_procedure_of_oid(call->args[0].integer, &p) || p.function == NULL) {
        return sql_return_null(call);
    }
    struct buf text = {0};
    buf_printf(&text, "%s%s", (p.function->flags & SQL_RETURNS_SET) != 0 ? "SETOF " : "",
               sql_signature_name(p.function->result));
    return sql_return_buf(call, &text);
}

/* The rights that an object of a kind has before any grant. */
static bool default_acl(struct sql_call *call)
{
    static const struct {
        char kind;
        const char *of_all;
        const char *of_owner;
    } kinds[] = {{'r', NULL, "arwdDxt"}, {'s', NULL, "rwU"}, {'d', "Tc", "CTc"}, {'f', "X", "X"},
                 {'l', "U", "U"},        {'L', NULL, "rw"},  {'n', NULL, "UC"},  {'t', NULL, "C"},
                 {'F', NULL, "U"},       {'S', NULL, "U"},   {'T', "U", "U"},    {'p', NULL, "sA"}};
    struct bytes kind = sql_text_arg(call, 0);
    for (size_t i = 0; i < SQL_COUNT(kinds); i++) {
        if (bytes_equal(kind, bytes_of(&kinds[i].kind, 1))) {
            struct sql_array *list = sql_return_array(call, kinds[i].of_all != NULL ? 2 : 1);
            if (kinds[i].of_all != NULL) {
                list->values[0] = sql_role_acl_item(call->arena, false, kinds[i].of_all);
            }
            list->values[list->count - 1] = sql_role_acl_item(call->arena, true, kinds[i].of_owner);
            return true;
        }
    }
    return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "acldefault() does not know this kind of object");
}

static bool options_to_table(struct sql_call *call)
{
    const struct sql_array *options = call->args[0].array;
    call->done = call->index >= options->count;
    if (call->done) {
        return true;
    }
    struct bytes option =
        options->nulls[call->index] == 0 ? *options->values[call->index].text : bytes_str("");
    const uint8_t *sign = option.size > 0 ? memchr(option.data, '=', option.size) : NULL;
    size_t size = sign != NULL ? (size_t)(sign - option.data) : option.size;
    call->row[0] = (struct sql_datum){.value = sql_text(call->arena, bytes_of(option.data, size))};
    call->row[1].null = sign == NULL;
    if (sign != NULL) {
        call->row[1].value = sql_text(call->arena, bytes_of(sign + 1, option.size - size - 1));
    }
    return true;
}

static const struct sql_column option_columns[] = {
    {"option_name", SQL_TEXT, -1}, {"option_value", SQL_TEXT, -1}, {NULL, SQL_NONE, -1}};

static bool no_rows(struct sql_call *call)
{
    call->done = true;
    return true;
}

static bool expand_array(struct sql_call *call)
{
    const struct sql_array *array = call->args[0].array;
    call->done = call->index >= array->count;
    if (!call->done) {
        call->row[0] =
            (struct sql_datum){array->values[call->index], array->nulls[call->index] != 0};
        call->row[1].value = sql_integer((int64_t)call->index + 1);
    }
    return true;
}

#define EXPAND_ARRAY(array, element)                                                               \
    {                                                                                              \
        "_pg_expandarray", SQL_RECORD, {array}, expand_array, SQL_RETURNS_SET,                     \
            .columns = (const struct sql_column[])                                                 \
        {                                                                                          \
            {"x", element, -1}, {"n", SQL_INT4, -1}, {NULL, SQL_NONE, -1}                          \
        }                                                                                          \
    }

static const struct sql_function functions[] = {
    {"format_type", SQL_TEXT, {SQL_OID, SQL_INT4}, format_type, .flags = SQL_CALLED_ON_NULL},
    {"oidvectortypes", SQL_TEXT, {SQL_OIDVECTOR}, .call = format_types},
    {"to_regclass", SQL_REGCLASS, {SQL_TEXT}, to_object, .flags = SQL_READS_CATALOG},
    {"to_regtype", SQL_REGTYPE, {SQL_TEXT}, .call = to_object},
    {"to_regnamespace", SQL_REGNAMESPACE, {SQL_TEXT}, .call = to_object},
    {"to_regproc", SQL_REGPROC, {SQL_TEXT}, .call = to_object},
    {"to_regprocedure", SQL_REGPROCEDURE, {SQL_TEXT}, .call = to_object},
    {"to_regoper", SQL_REGOPER, {SQL_TEXT}, .call = to_object},
    {"to_regrole", SQL_REGROLE, {SQL_TEXT}, .call = to_object},
    {"pg_table_is_visible", SQL_BOOL, {SQL_OID}, .call = table_is_visible},
    {"pg_type_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_function_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_operator_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_opclass_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_collation_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_conversion_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_opfamily_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_statistics_obj_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_ts_config_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_ts_dict_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_ts_parser_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_ts_template_is_visible", SQL_BOOL, {SQL_OID}, .call = return_true},
    {"pg_get_function_arguments", SQL_TEXT, {SQL_OID}, .call = function_arguments},
    {"pg_get_function_identity_arguments", SQL_TEXT, {SQL_OID}, .call = function_arguments},
    {"pg_get_function_result", SQL_TEXT, {SQL_OID}, .call = function_result},
    {"acldefault", SQL_ARRAY_OF(SQL_TEXT), {SQL_CHAR, SQL_OID}, .call = default_acl},
    {"pg_options_to_table",
     SQL_RECORD,
     {SQL_ARRAY_OF(SQL_TEXT)},
     options_to_table,
     SQL_RETURNS_SET,
     .columns = option_columns},
    EXPAND_ARRAY(SQL_INT2VECTOR, SQL_INT2),
    EXPAND_ARRAY(SQL_OIDVECTOR, SQL_OID),
    EXPAND_ARRAY(SQL_ARRAY_OF(SQL_INT2), SQL_INT2),
    EXPAND_ARRAY(SQL_ARRAY_OF(SQL_INT4), SQL_INT4),
    EXPAND_ARRAY(SQL_ARRAY_OF(SQL_OID), SQL_OID),
    EXPAND_ARRAY(SQL_ARRAY_OF(SQL_TEXT), SQL_TEXT),

    /* These return null, because no object here has the property that they describe. */
    {"shobj_description", SQL_TEXT, {SQL_OID, SQL_NAME}, .call = sql_return_null},
    {"pg_describe_object", SQL_TEXT, {SQL_OID, SQL_OID, SQL_INT4}, .call = sql_return_null},
    {"pg_get_functiondef", SQL_TEXT, {SQL_OID}, .call = sql_return_null},
    {"pg_get_function_sqlbody", SQL_TEXT, {SQL_OID}, .call = sql_return_null},
    {"pg_get_partkeydef", SQL_TEXT, {SQL_OID}, .call = sql_return_null},
    {"pg_get_partition_constraintdef", SQL_TEXT, {SQL_OID}, .call = sql_return_null},
    {"pg_get_ruledef", SQL_TEXT, {SQL_OID}, .call = sql_return_null},
    {"pg_get_ruledef", SQL_TEXT, {SQL_OID, SQL_BOOL}, .call = sql_return_null},
    {"pg_get_statisticsobjdef", SQL_TEXT, {SQL_OID}, .call = sql_return_null},
    {"pg_get_statisticsobjdef_columns", SQL_TEXT, {SQL_OID}, .call = sql_return_null},
    {"pg_get_triggerdef", SQL_TEXT, {SQL_OID}, .call = sql_return_null},
    {"pg_get_triggerdef", SQL_TEXT, {SQL_OID, SQL_BOOL}, .call = sql_return_null},
    {"pg_stat_get_numscans", SQL_INT8, {SQL_OID}, .call = sql_return_null},
    {"pg_relation_is_publishable", SQL_BOOL, {SQL_REGCLASS}, .call = return_false},
    {"pg_partition_ancestors", SQL_REGCLASS, {SQL_REGCLASS}, no_rows, .flags = SQL_RETURNS_SET},
};

const struct sql_function_set sql_object_functions = {functions, SQL_COUNT(functions)};
