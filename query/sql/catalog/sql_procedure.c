/* SPDX-License-Identifier: Apache-2.0 */
/* Assigns OIDs to the built-in functions and operators, and provides the type properties that
 * pg_proc and pg_type show. */
#include "sql/catalog/sql_procedure.h"

#include <stdio.h>

#include "base/text/ascii.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/parser/sql_print.h"

/* The types' input and output functions have the first OIDs. The functions for arrays use the slots
 * of SQL_NONE. */
enum { IO_COUNT = (int)SQL_TYPE_END * (int)SQL_IO_END };

/* The pseudo-types. No function here uses the last four, but clients name them in queries that
 * filter out functions. */
static const struct {
    enum sql_type type;
    uint32_t oid;
    const char *name;
} pseudo_types[] = {{SQL_ANY, 2276, "\"any\""},
                    {SQL_ANYELEMENT, 2283, "anyelement"},
                    {SQL_ANYARRAY, 2277, "anyarray"},
                    {SQL_ARRAY_END, 2275, "cstring"},
                    {SQL_ARRAY_END, 2279, "trigger"},
                    {SQL_ARRAY_END, 2281, "internal"},
                    {SQL_ARRAY_END, 3838, "event_trigger"}};

static void name_io(size_t index, struct sql_procedure *p)
{
    static const char *const endings[SQL_IO_END] = {"in", "out", "recv", "send"};
    enum sql_type type = (enum sql_type)(index / SQL_IO_END);
    const struct sql_type_info *info = sql_type_info(type);
    bool separated = type == SQL_NONE || type == SQL_NUMERIC ||
                     (type != SQL_BYTEA && strchr("DITUP", info->category) != NULL);
    (void)snprintf(p->name, sizeof p->name, "%s%s%s", type == SQL_NONE ? "array" : info->name,
                   separated ? "_" : "", endings[index % SQL_IO_END]);
}

static bool procedure_at(size_t index, struct sql_procedure *out)
{
    *out = (struct sql_procedure){.oid = (uint32_t)(SQL_OID_FIRST_FUNCTION + index)};
    if (index < IO_COUNT) {
        name_io(index, out);
        return true;
    }
    index -= IO_COUNT;
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; (set = sql_function_set_at(i)) != NULL; i++, index -= set->count) {
        if (index < set->count) {
            out->function = &set->functions[index];
            (void)snprintf(out->name, sizeof out->name, "%s", out->function->name);
            out->is_operator = !ascii_is_letter((uint8_t)out->name[0]) && out->name[0] != '_';
            return true;
        }
    }
    return false;
}

bool sql_procedure_next(size_t *position, struct sql_procedure *out)
{
    while (procedure_at((*position)++, out)) {
        if (strchr(out->name, ' ') == NULL) {
            return true;
        }
    }
    return false;
}

bool sql_procedure_of_oid(int64_t oid, struct sql_procedure *out)
{
    return oid >= SQL_OID_FIRST_FUNCTION &&
           procedure_at((size_t)(oid - SQL_OID_FIRST_FUNCTION), out) &&
           strchr(out->name, ' ') == NULL;
}

uint32_t sql_procedure_io_oid(enum sql_type type, enum sql_type_io io)
{
    uint32_t place = type >= SQL_ARRAY ? SQL_NONE : type;
    return SQL_OID_FIRST_FUNCTION + (place * SQL_IO_END) + (uint32_t)io;
}

static bool has_modifier(enum sql_type type)
{
    return type == SQL_NUMERIC || type == SQL_VARCHAR || type == SQL_BPCHAR ||
           (type >= SQL_TIMESTAMP && type <= SQL_INTERVAL);
}

size_t sql_procedure_arguments(const struct sql_procedure *p, uint32_t oids[SQL_SIGNATURE_SIZE])
{
    if (p->function != NULL) {
        size_t count = sql_function_arity(p->function);
        for (size_t i = 0; i < count; i++) {
            oids[i] = sql_signature_oid(p->function->args[i]);
        }
        return count;
    }
    enum sql_type type = (enum sql_type)((p->oid - SQL_OID_FIRST_FUNCTION) / SQL_IO_END);
    enum sql_type_io io = (enum sql_type_io)((p->oid - SQL_OID_FIRST_FUNCTION) % SQL_IO_END);
    if (io == SQL_IO_OUTPUT || io == SQL_IO_SEND) {
        oids[0] = sql_signature_oid(type == SQL_NONE ? SQL_ANYARRAY : type);
        return 1;
    }
    oids[0] = sql_pseudo_type_oid(io == SQL_IO_INPUT ? "cstring" : "internal");
    oids[1] = sql_type_oid(SQL_OID);
    oids[2] = sql_type_oid(SQL_INT4);
    return type == SQL_NONE || type == SQL_RECORD || has_modifier(type) ? 3 : 1;
}

uint32_t sql_signature_oid(enum sql_type type)
{
    for (size_t i = 0; i < SQL_COUNT(pseudo_types); i++) {
        if (pseudo_types[i].type == type) {
            return pseudo_types[i].oid;
        }
    }
    return sql_type_oid(type);
}

const char *sql_signature_name(enum sql_type type)
{
    for (size_t i = 0; i < SQL_COUNT(pseudo_types); i++) {
        if (pseudo_types[i].type == type) {
            return pseudo_types[i].name;
        }
    }
    return sql_type_name(type);
}

uint32_t sql_pseudo_type_oid(const char *name)
{
    for (size_t i = 0; i < SQL_COUNT(pseudo_types); i++) {
        if (strcmp(pseudo_types[i].name, name) == 0) {
            return pseudo_types[i].oid;
        }
    }
    return 0;
}

bool sql_type_print(int64_t oid, int32_t modifier, struct buf *out)
{
    for (size_t i = 0; i < SQL_COUNT(pseudo_types); i++) {
        if (pseudo_types[i].oid == oid) {
            buf_printf(out, "%s", pseudo_types[i].name);
            return true;
        }
    }
    enum sql_type type = sql_type_of_oid((uint32_t)oid);
    if (type == SQL_NONE) {
        return false;
    }
    sql_print_type(type, modifier, out);
    return true;
}

uint32_t sql_type_collation(enum sql_type type)
{
    if (type >= SQL_ARRAY) {
        type = sql_type_element(type);
    }
    if (type == SQL_NAME) {
        return SQL_OID_COLLATION_C;
    }
    return type >= SQL_TEXT && type <= SQL_BPCHAR ? SQL_OID_COLLATION_DEFAULT : 0;
}

char sql_type_alignment(enum sql_type type)
{
    int16_t size = sql_type_info(type)->size;
    if (sql_type_info(type) == sql_type_info(SQL_UUID)) {
        return type >= SQL_ARRAY ? 'i' : 'c';
    }
    if (size == 8 || size == 16) {
        return 'd';
    }
    if (type >= SQL_ARRAY || size == 4 || size == -1) {
        return 'i';
    }
    return size == 2 ? 's' : 'c';
}

char sql_type_toast(enum sql_type type)
{
    if (type == SQL_NUMERIC || type == SQL_INET || type == SQL_CIDR) {
        return 'm';
    }
    return sql_type_size(type) == -1 && type != SQL_INT2VECTOR && type != SQL_OIDVECTOR ? 'x' : 'p';
}
