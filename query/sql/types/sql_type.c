/* SPDX-License-Identifier: Apache-2.0 */
/* The table of SQL types and their OIDs, and the comparison, hashing and copying of values. */
#include "sql/types/sql_type.h"

#include <math.h>

#include "base/check.h"
#include "base/hash.h"
#include "sql/core/sql_guard.h"
#include "sql/types/sql_jsonb.h"
#include "sql/types/sql_numeric.h"
#include "sql/types/sql_time.h"

struct type_entry {
    struct sql_type_info info;
    const char *array_display;
};

#define TYPE(name, display, ...) {{name, display, __VA_ARGS__}, display "[]"}

static const struct type_entry types[SQL_TYPE_END] = {
    [SQL_NONE] = TYPE("", "none", 0, 0, 0, 'X', SQL_AS_INTEGER),
    [SQL_UNKNOWN] = TYPE("unknown", "unknown", 705, 0, -2, 'X', SQL_AS_TEXT),
    [SQL_BOOL] = TYPE("bool", "boolean", 16, 1000, 1, 'B', SQL_AS_INTEGER),
    [SQL_INT2] = TYPE("int2", "smallint", 21, 1005, 2, 'N', SQL_AS_INTEGER),
    [SQL_INT4] = TYPE("int4", "integer", 23, 1007, 4, 'N', SQL_AS_INTEGER),
    [SQL_INT8] = TYPE("int8", "bigint", 20, 1016, 8, 'N', SQL_AS_INTEGER),
    [SQL_NUMERIC] = TYPE("numeric", "numeric", 1700, 1231, -1, 'N', SQL_AS_NUMERIC),
    [SQL_FLOAT4] = TYPE("float4", "real", 700, 1021, 4, 'N', SQL_AS_REAL),
    [SQL_FLOAT8] = TYPE("float8", "double precision", 701, 1022, 8, 'N', SQL_AS_REAL),
    [SQL_TEXT] = TYPE("text", "text", 25, 1009, -1, 'S', SQL_AS_TEXT),
    [SQL_VARCHAR] = TYPE("varchar", "character varying", 1043, 1015, -1, 'S', SQL_AS_TEXT),
    [SQL_BPCHAR] = TYPE("bpchar", "character", 1042, 1014, -1, 'S', SQL_AS_TEXT),
    [SQL_NAME] = TYPE("name", "name", 19, 1003, 64, 'S', SQL_AS_TEXT),
    [SQL_CHAR] = TYPE("char", "\"char\"", 18, 1002, 1, 'S', SQL_AS_TEXT),
    [SQL_BYTEA] = TYPE("bytea", "bytea", 17, 1001, -1, 'U', SQL_AS_TEXT),
    [SQL_DATE] = TYPE("date", "date", 1082, 1182, 4, 'D', SQL_AS_INTEGER),
    [SQL_TIMESTAMP] =
        TYPE("timestamp", "timestamp without time zone", 1114, 1115, 8, 'D', SQL_AS_INTEGER),
    [SQL_TIMESTAMPTZ] =
        TYPE("timestamptz", "timestamp with time zone", 1184, 1185, 8, 'D', SQL_AS_INTEGER),
    [SQL_TIME] = TYPE("time", "time without time zone", 1083, 1183, 8, 'D', SQL_AS_INTEGER),
    [SQL_INTERVAL] = TYPE("interval", "interval", 1186, 1187, 16, 'T', SQL_AS_INTERVAL),
    [SQL_OID] = TYPE("oid", "oid", 26, 1028, 4, 'N', SQL_AS_INTEGER),
    [SQL_REGCLASS] = TYPE("regclass", "regclass", 2205, 2210, 4, 'N', SQL_AS_INTEGER),
    [SQL_REGTYPE] = TYPE("regtype", "regtype", 2206, 2211, 4, 'N', SQL_AS_INTEGER),
    [SQL_REGNAMESPACE] = TYPE("regnamespace", "regnamespace", 4089, 4090, 4, 'N', SQL_AS_INTEGER),
    [SQL_REGPROC] = TYPE("regproc", "regproc", 24, 1008, 4, 'N', SQL_AS_INTEGER),
    [SQL_REGPROCEDURE] = TYPE("regprocedure", "regprocedure", 2202, 2207, 4, 'N', SQL_AS_INTEGER),
    [SQL_REGOPER] = TYPE("regoper", "regoper", 2203, 2208, 4, 'N', SQL_AS_INTEGER),
    [SQL_REGROLE] = TYPE("regrole", "regrole", 4096, 4097, 4, 'N', SQL_AS_INTEGER),
    [SQL_LSN] = TYPE("pg_lsn", "pg_lsn", 3220, 3221, 8, 'U', SQL_AS_INTEGER),
    [SQL_TID] = TYPE("tid", "tid", 27, 1010, 6, 'U', SQL_AS_INTEGER),
    [SQL_JSON] = TYPE("json", "json", 114, 199, -1, 'U', SQL_AS_TEXT),
    [SQL_JSONB] = TYPE("jsonb", "jsonb", 3802, 3807, -1, 'U', SQL_AS_TEXT),
    [SQL_UUID] = TYPE("uuid", "uuid", 2950, 2951, 16, 'U', SQL_AS_TEXT),
    [SQL_INET] = TYPE("inet", "inet", 869, 1041, -1, 'I', SQL_AS_TEXT),
    [SQL_CIDR] = TYPE("cidr", "cidr", 650, 651, -1, 'I', SQL_AS_TEXT),
    [SQL_VOID] = TYPE("void", "void", 2278, 0, 4, 'P', SQL_AS_TEXT),
    [SQL_INT2VECTOR] = TYPE("int2vector", "int2vector", 22, 1006, -1, 'A', SQL_AS_ARRAY),
    [SQL_OIDVECTOR] = TYPE("oidvector", "oidvector", 30, 1013, -1, 'A', SQL_AS_ARRAY),
    [SQL_RECORD] = TYPE("record", "record", 2249, 2287, -1, 'P', SQL_AS_ARRAY),
    /* These OIDs are above 10,000, because drivers expect to know every type with a lower OID. */
    [SQL_TIME_WEIGHT] =
        TYPE("timeweightsummary", "timeweightsummary", 16300, 16301, -1, 'U', SQL_AS_TEXT),
    [SQL_STATS_1D] = TYPE("statssummary1d", "statssummary1d", 16302, 16303, -1, 'U', SQL_AS_TEXT),
    [SQL_STATS_2D] = TYPE("statssummary2d", "statssummary2d", 16304, 16305, -1, 'U', SQL_AS_TEXT),
    [SQL_UDDSKETCH] = TYPE("uddsketch", "uddsketch", 16306, 16307, -1, 'U', SQL_AS_TEXT),
    [SQL_HYPERLOGLOG] = TYPE("hyperloglog", "hyperloglog", 16308, 16309, -1, 'U', SQL_AS_TEXT),
    [SQL_CANDLESTICK] = TYPE("candlestick", "candlestick", 16310, 16311, -1, 'U', SQL_AS_TEXT),
    [SQL_GAUGE] = TYPE("gaugesummary", "gaugesummary", 16312, 16313, -1, 'U', SQL_AS_TEXT),
    [SQL_STATE_AGG] = TYPE("stateagg", "stateagg", 16314, 16315, -1, 'U', SQL_AS_TEXT),
};

static bool is_array(enum sql_type type)
{
    return type >= SQL_ARRAY;
}

static const struct type_entry *entry_of(enum sql_type type)
{
    unsigned index = (unsigned)type % SQL_ARRAY;
    return &types[index < SQL_TYPE_END ? index : SQL_NONE];
}

const struct sql_type_info *sql_type_info(enum sql_type type)
{
    return &entry_of(type)->info;
}

uint32_t sql_type_oid(enum sql_type type)
{
    return is_array(type) ? sql_type_info(type)->array_oid : sql_type_info(type)->oid;
}

int16_t sql_type_size(enum sql_type type)
{
    return (int16_t)(is_array(type) ? -1 : sql_type_info(type)->size);
}

char sql_type_category(enum sql_type type)
{
    return (char)(is_array(type) ? 'A' : sql_type_info(type)->category);
}

enum sql_storage sql_type_storage(enum sql_type type)
{
    return is_array(type) ? SQL_AS_ARRAY : sql_type_info(type)->storage;
}

const char *sql_type_name(enum sql_type type)
{
    return is_array(type) ? entry_of(type)->array_display : sql_type_info(type)->display;
}

enum sql_type sql_type_of_oid(uint32_t oid)
{
    for (enum sql_type type = SQL_UNKNOWN; type < SQL_TYPE_END && oid != 0; type++) {
        if (types[type].info.oid == oid) {
            return type;
        }
        if (types[type].info.array_oid == oid) {
            return SQL_ARRAY_OF(type);
        }
    }
    return SQL_NONE;
}

enum sql_type sql_type_of_name(const char *name)
{
    bool array = name[0] == '_';
    for (enum sql_type type = SQL_UNKNOWN; type < SQL_TYPE_END; type++) {
        if (strcmp(types[type].info.name, array ? name + 1 : name) == 0) {
            return array ? SQL_ARRAY_OF(type) : type;
        }
    }
    return SQL_NONE;
}

enum sql_type sql_type_element(enum sql_type type)
{
    if (is_array(type)) {
        return (enum sql_type)(type - SQL_ARRAY);
    }
    if (type == SQL_INT2VECTOR) {
        return SQL_INT2;
    }
    return type == SQL_OIDVECTOR ? SQL_OID : SQL_NONE;
}

union sql_value sql_text(struct sql_arena *a, struct bytes text)
{
    struct bytes *copy = sql_take(a, sizeof *copy + text.size);
    if (text.size > 0) {
        memcpy(copy + 1, text.data, text.size);
    }
    *copy = bytes_of(copy + 1, text.size);
    return (union sql_value){.text = copy};
}

union sql_value sql_text_ref(struct sql_arena *a, struct bytes text)
{
    struct bytes *view = sql_take(a, sizeof *view);
    *view = text.data != NULL ? text : bytes_str("");
    return (union sql_value){.text = view};
}

struct sql_array *sql_array_new(struct sql_arena *a, enum sql_type element, size_t count)
{
    struct sql_array *array = sql_take(a, sizeof *array);
    *array = (struct sql_array){.element = element,
                                .lower = 1,
                                .count = count,
                                .values = sql_new(a, count, sizeof *array->values),
                                .nulls = sql_new(a, count, 1)};
    return array;
}

static enum sql_type item_type(const struct sql_array *array, size_t i)
{
    return array->types != NULL ? array->types[i] : array->element;
}

static int compare_arrays(const struct sql_array *a, const struct sql_array *b)
{
    sql_charge(a->count);
    for (size_t i = 0; i < a->count && i < b->count; i++) {
        int order = a->nulls[i] - b->nulls[i];
        if (order == 0 && item_type(a, i) != item_type(b, i)) {
            order = item_type(a, i) < item_type(b, i) ? -1 : 1;
        }
        if (order == 0 && a->nulls[i] == 0) {
            order = sql_compare(item_type(a, i), a->values[i], b->values[i]);
        }
        if (order != 0) {
            return order;
        }
    }
    return (a->count > b->count) - (a->count < b->count);
}

struct bytes sql_unpadded(struct bytes text)
{
    while (text.size > 0 && text.data[text.size - 1] == ' ') {
        text.size--;
    }
    return text;
}

bool sql_orders_as_bytes(enum sql_type type)
{
    return type != SQL_BPCHAR && type != SQL_JSONB;
}

static int compare_texts(enum sql_type type, struct bytes a, struct bytes b)
{
    if (type == SQL_JSONB) {
        return sql_jsonb_compare(a, b);
    }
    int order =
        type == SQL_BPCHAR ? bytes_compare(sql_unpadded(a), sql_unpadded(b)) : bytes_compare(a, b);
    return (order > 0) - (order < 0);
}

int sql_compare(enum sql_type type, union sql_value a, union sql_value b)
{
    sql_charge(SQL_WORK_STEP);
    switch (sql_type_storage(type)) {
    case SQL_AS_INTEGER:
        return (a.integer > b.integer) - (a.integer < b.integer);
    case SQL_AS_REAL:
        return sql_compare_reals(a.real, b.real);
    case SQL_AS_TEXT:
        sql_charge(a.text->size);
        return a.text == b.text ? 0 : compare_texts(type, *a.text, *b.text);
    case SQL_AS_NUMERIC:
        sql_charge(sql_numeric_size(a.numeric) + sql_numeric_size(b.numeric));
        return sql_numeric_compare(a.numeric, b.numeric);
    case SQL_AS_INTERVAL: {
        sql_wide x = sql_interval_span(a.interval);
        sql_wide y = sql_interval_span(b.interval);
        return (x > y) - (x < y);
    }
    case SQL_AS_ARRAY:
        break;
    }
    return compare_arrays(a.array, b.array);
}

static uint64_t mix(uint64_t word)
{
    word = (word ^ word >> 32) * 0x9e3779b97f4a7c15U;
    return word ^ word >> 29;
}

uint64_t sql_hash(enum sql_type type, union sql_value value)
{
    sql_charge(SQL_WORK_STEP);
    switch (sql_type_storage(type)) {
    case SQL_AS_INTEGER:
        return mix((uint64_t)value.integer);
    case SQL_AS_REAL:
        return isnan(value.real) || value.real == 0 ? 0 : mix((uint64_t)value.integer);
    case SQL_AS_TEXT:
        sql_charge(value.text->size);
        if (type == SQL_JSONB) {
            return sql_jsonb_hash(*value.text);
        }
        return hash64(type == SQL_BPCHAR ? sql_unpadded(*value.text) : *value.text);
    case SQL_AS_NUMERIC:
        return mix(sql_numeric_hash(value.numeric));
    case SQL_AS_INTERVAL:
        return mix((uint64_t)sql_interval_span(value.interval));
    case SQL_AS_ARRAY:
        break;
    }
    uint64_t hash = 0;
    sql_charge(value.array->count);
    for (size_t i = 0; i < value.array->count; i++) {
        hash = mix(hash + (value.array->nulls[i] != 0
                               ? 1
                               : sql_hash(item_type(value.array, i), value.array->values[i])));
    }
    return hash;
}

static const struct sql_array *copy_array(struct sql_arena *a, const struct sql_array *array)
{
    struct sql_array *copy = sql_array_new(a, array->element, array->count);
    copy->lower = array->lower;
    copy->names = array->names;
    if (array->types != NULL) {
        size_t size = array->count * sizeof *array->types;
        copy->types = memcpy(sql_take(a, size), array->types, size);
    }
    for (size_t i = 0; i < array->count; i++) {
        copy->nulls[i] = array->nulls[i];
        /* Stop copying after a memory error, because many items may share one large value. Outside
         * sql_guard_run(), nothing else would stop it. */
        if (array->nulls[i] == 0) {
            copy->values[i] = sql_failed(a->context)
                                  ? array->values[i]
                                  : sql_copy(a, item_type(array, i), array->values[i]);
        }
    }
    return copy;
}

union sql_value sql_copy(struct sql_arena *a, enum sql_type type, union sql_value value)
{
    switch (sql_type_storage(type)) {
    case SQL_AS_INTEGER:
    case SQL_AS_REAL:
        return value;
    case SQL_AS_TEXT:
        return sql_text(a, *value.text);
    case SQL_AS_NUMERIC:
        return (union sql_value){.numeric = sql_numeric_copy(a, value.numeric)};
    case SQL_AS_INTERVAL:
        return sql_interval_value(a, *value.interval);
    case SQL_AS_ARRAY:
        break;
    }
    return (union sql_value){.array = copy_array(a, value.array)};
}
