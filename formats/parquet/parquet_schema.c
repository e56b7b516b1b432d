/* SPDX-License-Identifier: Apache-2.0 */
/* Maps field types to Parquet's physical, logical and converted types, and writes the schema in the
 * footer. */
#include "parquet/parquet_schema.h"

#include "base/check.h"

/* The numbers in these enums are those of parquet.thrift. */
enum element_field {
    ELEMENT_TYPE = 1,
    ELEMENT_TYPE_LENGTH = 2,
    ELEMENT_REPETITION = 3,
    ELEMENT_NAME = 4,
    ELEMENT_CHILD_COUNT = 5,
    ELEMENT_CONVERTED_TYPE = 6,
    ELEMENT_SCALE = 7,
    ELEMENT_PRECISION = 8,
    ELEMENT_FIELD_ID = 9,
    ELEMENT_LOGICAL_TYPE = 10,
};

enum repetition { REQUIRED = 0, OPTIONAL = 1, REPEATED = 2 };

enum logical_type {
    LOGICAL_NONE = 0,
    LOGICAL_STRING = 1,
    LOGICAL_LIST = 3,
    LOGICAL_DECIMAL = 5,
    LOGICAL_DATE = 6,
    LOGICAL_TIME = 7,
    LOGICAL_TIMESTAMP = 8,
    LOGICAL_INTEGER = 10,
    LOGICAL_JSON = 12,
    LOGICAL_UUID = 14,
};

/* The legacy type annotation, which older readers use instead of the logical type. */
enum converted_type {
    CONVERTED_NONE = -1,
    CONVERTED_UTF8 = 0,
    CONVERTED_LIST = 3,
    CONVERTED_DECIMAL = 5,
    CONVERTED_DATE = 6,
    CONVERTED_TIME_MICROS = 8,
    CONVERTED_MILLIS = 9,
    CONVERTED_MICROS = 10,
    CONVERTED_INT16 = 16,
    CONVERTED_JSON = 19,
};

enum { DECIMAL_SCALE = 1, DECIMAL_PRECISION = 2 };
enum { TIME_IS_UTC = 1, TIME_UNIT = 2 };
enum { UNIT_MILLIS = 1, UNIT_MICROS = 2 };
enum { INTEGER_WIDTH = 1, INTEGER_IS_SIGNED = 2 };

static const struct form {
    enum parquet_storage storage;
    enum logical_type logical;
    enum converted_type converted;
} forms[PARQUET_INTERVAL] = {
    [PARQUET_BOOL] = {PARQUET_AS_BOOLEAN, LOGICAL_NONE, CONVERTED_NONE},
    [PARQUET_INT16] = {PARQUET_AS_INT32, LOGICAL_INTEGER, CONVERTED_INT16},
    [PARQUET_INT32] = {PARQUET_AS_INT32, LOGICAL_NONE, CONVERTED_NONE},
    [PARQUET_INT64] = {PARQUET_AS_INT64, LOGICAL_NONE, CONVERTED_NONE},
    [PARQUET_FLOAT] = {PARQUET_AS_FLOAT, LOGICAL_NONE, CONVERTED_NONE},
    [PARQUET_DOUBLE] = {PARQUET_AS_DOUBLE, LOGICAL_NONE, CONVERTED_NONE},
    [PARQUET_DECIMAL] = {PARQUET_AS_INT64, LOGICAL_DECIMAL, CONVERTED_DECIMAL},
    [PARQUET_DATE] = {PARQUET_AS_INT32, LOGICAL_DATE, CONVERTED_DATE},
    [PARQUET_TIME] = {PARQUET_AS_INT64, LOGICAL_TIME, CONVERTED_TIME_MICROS},
    [PARQUET_TIMESTAMP_MILLIS] = {PARQUET_AS_INT64, LOGICAL_TIMESTAMP, CONVERTED_MILLIS},
    [PARQUET_TIMESTAMP_MICROS] = {PARQUET_AS_INT64, LOGICAL_TIMESTAMP, CONVERTED_MICROS},
    [PARQUET_WIDE_DECIMAL] = {PARQUET_AS_FIXED, LOGICAL_DECIMAL, CONVERTED_DECIMAL},
    [PARQUET_UUID] = {PARQUET_AS_FIXED, LOGICAL_UUID, CONVERTED_NONE},
    [PARQUET_STRING] = {PARQUET_AS_BYTES, LOGICAL_STRING, CONVERTED_UTF8},
    [PARQUET_JSON] = {PARQUET_AS_BYTES, LOGICAL_JSON, CONVERTED_JSON},
    [PARQUET_BYTES] = {PARQUET_AS_BYTES, LOGICAL_NONE, CONVERTED_NONE},
};

#define LIST_NAME "list"
#define ITEM_NAME "element"

enum { INTERVAL_PARTS = 3 };

static const struct parquet_field interval_parts[INTERVAL_PARTS] = {
    {.name = "months", .type = PARQUET_INT32},
    {.name = "days", .type = PARQUET_INT32},
    {.name = "microseconds", .type = PARQUET_INT64},
};

size_t parquet_column_count(const struct parquet_field *field)
{
    return field->type == PARQUET_INTERVAL ? INTERVAL_PARTS : 1;
}

enum parquet_storage parquet_storage_of(const struct parquet_field *field, size_t part)
{
    CHECK(part < parquet_column_count(field));
    return forms[field->type == PARQUET_INTERVAL ? interval_parts[part].type : field->type].storage;
}

static void put_logical_type(struct thrift_writer *t, enum logical_type logical,
                             const struct parquet_field *field)
{
    thrift_begin(t, ELEMENT_LOGICAL_TYPE);
    thrift_begin(t, logical);
    if (logical == LOGICAL_DECIMAL) {
        thrift_put_i32(t, DECIMAL_SCALE, field->scale);
        thrift_put_i32(t, DECIMAL_PRECISION, field->precision);
    } else if (logical == LOGICAL_TIME || logical == LOGICAL_TIMESTAMP) {
        thrift_put_bool(t, TIME_IS_UTC, field->is_utc);
        thrift_begin(t, TIME_UNIT);
        thrift_put_empty(t, field->type == PARQUET_TIMESTAMP_MILLIS ? UNIT_MILLIS : UNIT_MICROS);
        thrift_end(t);
    } else if (logical == LOGICAL_INTEGER) {
        thrift_put_i8(t, INTEGER_WIDTH, 16);
        thrift_put_bool(t, INTEGER_IS_SIGNED, true);
    }
    thrift_end(t);
    thrift_end(t);
}

static void put_column(struct thrift_writer *t, const struct parquet_field *field,
                       enum repetition repetition)
{
    const struct form *form = &forms[field->type];
    thrift_begin(t, THRIFT_ITEM);
    thrift_put_i32(t, ELEMENT_TYPE, form->storage);
    if (form->storage == PARQUET_AS_FIXED) {
        thrift_put_i32(t, ELEMENT_TYPE_LENGTH, PARQUET_FIXED_SIZE);
    }
    thrift_put_i32(t, ELEMENT_REPETITION, repetition);
    thrift_put_binary(t, ELEMENT_NAME, bytes_str(field->name));
    if (form->converted != CONVERTED_NONE) {
        thrift_put_i32(t, ELEMENT_CONVERTED_TYPE, (uint64_t)form->converted);
    }
    if (form->logical == LOGICAL_DECIMAL) {
        thrift_put_i32(t, ELEMENT_SCALE, field->scale);
        thrift_put_i32(t, ELEMENT_PRECISION, field->precision);
    }
    thrift_put_i32(t, ELEMENT_FIELD_ID, field->id);
    if (form->logical != LOGICAL_NONE) {
        put_logical_type(t, form->logical, field);
    }
    thrift_end(t);
}

/* Begins the schema element of a group. The caller ends it with thrift_end(). */
static void begin_group(struct thrift_writer *t, const char *name, enum repetition repetition,
                        size_t child_count)
{
    thrift_begin(t, THRIFT_ITEM);
    thrift_put_i32(t, ELEMENT_REPETITION, repetition);
    thrift_put_binary(t, ELEMENT_NAME, bytes_str(name));
    thrift_put_i32(t, ELEMENT_CHILD_COUNT, child_count);
}

static void put_field(struct thrift_writer *t, struct parquet_field field)
{
    if (field.is_list) {
        begin_group(t, field.name, OPTIONAL, 1);
        thrift_put_i32(t, ELEMENT_CONVERTED_TYPE, CONVERTED_LIST);
        thrift_put_i32(t, ELEMENT_FIELD_ID, field.id++);
        put_logical_type(t, LOGICAL_LIST, &field);
        thrift_end(t);
        begin_group(t, LIST_NAME, REPEATED, 1);
        thrift_end(t);
        field.name = ITEM_NAME;
    }
    if (field.type != PARQUET_INTERVAL) {
        put_column(t, &field, OPTIONAL);
        return;
    }
    begin_group(t, field.name, OPTIONAL, INTERVAL_PARTS);
    thrift_put_i32(t, ELEMENT_FIELD_ID, field.id);
    thrift_end(t);
    for (uint32_t i = 0; i < INTERVAL_PARTS; i++) {
        struct parquet_field part = interval_parts[i];
        part.id = field.id + 1 + i;
        put_column(t, &part, REQUIRED);
    }
}

void parquet_schema_put(struct thrift_writer *t, unsigned id, const struct parquet_field *fields,
                        size_t count)
{
    size_t element_count = 1 + count;
    for (size_t i = 0; i < count; i++) {
        element_count += fields[i].is_list ? 2 : 0;
        element_count += fields[i].type == PARQUET_INTERVAL ? INTERVAL_PARTS : 0;
    }
    thrift_put_list(t, id, THRIFT_STRUCT, element_count);
    thrift_begin(t, THRIFT_ITEM);
    thrift_put_binary(t, ELEMENT_NAME, bytes_str("schema"));
    thrift_put_i32(t, ELEMENT_CHILD_COUNT, count);
    thrift_end(t);
    for (size_t i = 0; i < count; i++) {
        put_field(t, fields[i]);
    }
}

void parquet_schema_put_path(struct thrift_writer *t, unsigned id,
                             const struct parquet_field *field, size_t part)
{
    const char *names[4] = {field->name};
    size_t count = 1;
    if (field->is_list) {
        names[count++] = LIST_NAME;
        names[count++] = ITEM_NAME;
    }
    if (field->type == PARQUET_INTERVAL) {
        names[count++] = interval_parts[part].name;
    }
    thrift_put_list(t, id, THRIFT_BINARY, count);
    for (size_t i = 0; i < count; i++) {
        thrift_put_binary(t, THRIFT_ITEM, bytes_str(names[i]));
    }
}
