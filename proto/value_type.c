/* SPDX-License-Identifier: Apache-2.0 */
/* The table of value types, with validation, widening and lookup by name. */
#include "proto/value_type.h"

#include <stdio.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "proto/tidemark/v1/data.fields.h"

const struct value_type_row value_types[VALUE_TYPE_END + 1] = {
    [VALUE_TIMESTAMP] = {VALUE_KIND_TIME, 64, 8, PB_COLUMN_INT64_VALUES, 1, "timestamp", "time ",
                         1184, false, "timestamp with time zone", "datetime "},
    [VALUE_INT64] = {VALUE_KIND_SIGNED, 64, 8, PB_COLUMN_INT64_VALUES, 1, "int64",
                     "int bigint integer int8 ", 20, false, "bigint", "int64 "},
    [VALUE_DOUBLE] = {VALUE_KIND_REAL, 64, 8, PB_COLUMN_DOUBLE_VALUES, 1, "double",
                      "float float64 float8 ", 701, false, "double precision", "float64 "},
    [VALUE_BOOL] = {VALUE_KIND_BOOL, 1, 1, PB_COLUMN_BOOL_VALUES, 1, "bool", "boolean ", 16, false,
                    "boolean", ""},
    [VALUE_STRING] = {VALUE_KIND_TEXT, 0, 0, PB_COLUMN_STRING_VALUES, 1, "string", "text varchar ",
                      25, false, "text", "string "},
    [VALUE_INT16] = {VALUE_KIND_SIGNED, 16, 8, PB_COLUMN_INT64_VALUES, 1, "int16", "smallint int2 ",
                     21, false, "smallint", "tinyint int16 "},
    [VALUE_INT32] = {VALUE_KIND_SIGNED, 32, 8, PB_COLUMN_INT64_VALUES, 1, "int32", "int4 ", 23,
                     false, "integer", "int32 "},
    [VALUE_FLOAT] = {VALUE_KIND_REAL, 32, 4, PB_COLUMN_FLOAT_VALUES, 1, "float32", "real float4 ",
                     700, false, "real", "float32 "},
    [VALUE_BYTES] = {VALUE_KIND_BYTES, 0, 0, PB_COLUMN_STRING_VALUES, 1, "varbytes", "bytes bytea ",
                     17, false, "bytea", "bytes blob "},
    [VALUE_UINT64] = {VALUE_KIND_UNSIGNED, 64, 8, PB_COLUMN_UINT64_VALUES, 2, "uint64", "", 1700,
                      true, "numeric", "uint64 "},
};

/* --- fixed-size values --- */

bool value_word_is_valid(enum value_type type, uint64_t word)
{
    unsigned bits = value_types[type].bits;
    CHECK(bits > 0);
    uint64_t bias = value_kind(type) == VALUE_KIND_SIGNED ? UINT64_C(1) << (bits - 1) : 0;
    return bits == 64 || (word + bias) >> bits == 0;
}

bool value_can_widen(enum value_type from, enum value_type to)
{
    return from == to ||
           (value_kind(from) == value_kind(to) && value_types[from].bits < value_types[to].bits);
}

/* Converts a float to a double. NaNs are converted by hand, because processors alter their bits in
 * different ways. */
static uint64_t widen_float(uint32_t bits)
{
    if ((bits & UINT32_C(0x7f800000)) == UINT32_C(0x7f800000)) { /* infinite or NaN */
        return (uint64_t)(bits >> 31) << 63 | UINT64_C(0x7ff0000000000000) |
               (uint64_t)(bits & UINT32_C(0x7fffff)) << 29;
    }
    float narrow = 0;
    memcpy(&narrow, &bits, sizeof narrow);
    double wide = (double)narrow;
    uint64_t word = 0;
    memcpy(&word, &wide, sizeof word);
    return word;
}

uint64_t value_widen(enum value_type from, enum value_type to, uint64_t word)
{
    return from == VALUE_FLOAT && to == VALUE_DOUBLE ? widen_float((uint32_t)word) : word;
}

/* --- names --- */

const char *value_type_name(enum value_type type)
{
    return value_type_is_valid(type) ? value_types[type].name : "?";
}

static bool is_name(struct bytes text, const char *name, size_t size)
{
    return ascii_equal(text, bytes_of(name, size));
}

static bool is_listed(struct bytes text, const char *names)
{
    for (size_t size = 0; *names != '\0'; names += size + 1) {
        size = strcspn(names, " ");
        if (is_name(text, names, size)) {
            return true;
        }
    }
    return false;
}

enum value_type value_type_find(struct bytes name)
{
    for (enum value_type type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        const struct value_type_row *row = &value_types[type];
        if (is_name(name, row->name, strlen(row->name)) || is_listed(name, row->aliases)) {
            return type;
        }
    }
    return 0;
}

enum value_type value_type_find_in_sql(struct bytes name)
{
    for (enum value_type type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        if (is_listed(name, value_types[type].sql_aliases)) {
            return type;
        }
    }
    return 0;
}

const char *value_type_list(bool of_sql, char out[VALUE_TYPE_LIST_SIZE])
{
    size_t size = 0;
    for (enum value_type type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        const struct value_type_row *row = &value_types[type];
        const char *separator = type + 1 == VALUE_TYPE_END ? " or " : ", ";
        size += (size_t)snprintf(out + size, VALUE_TYPE_LIST_SIZE - size, "%s%s",
                                 size > 0 ? separator : "",
                                 of_sql && !row->sql_is_wider ? row->sql_name : row->name);
        CHECK(size < VALUE_TYPE_LIST_SIZE);
    }
    return out;
}
