/* SPDX-License-Identifier: Apache-2.0 */
/* Functions that build json and jsonb values from SQL values. */
#include "base/text/ascii.h"
#include "base/text/json_text.h"
#include "sql/functions/json/sql_json_values.h"
#include "sql/functions/sql_space.h"
#include "sql/types/sql_text.h"

static void put(struct buf *out, const char *text)
{
    buf_put_bytes(out, bytes_str(text));
}

/* 2024-01-02 03:04:05+00 becomes 2024-01-02T03:04:05+00:00. */
static void use_iso_form(enum sql_type type, struct buf *text)
{
    uint8_t *blank = memchr(text->data, ' ', text->size);
    if (blank == NULL) {
        return;
    }
    *blank = 'T';
    uint8_t before_offset = text->data[text->size - 3];
    put(text,
        type == SQL_TIMESTAMPTZ && (before_offset == '+' || before_offset == '-') ? ":00" : "");
}

static bool is_json(enum sql_type type)
{
    return type == SQL_JSON || type == SQL_JSONB;
}

/* Appends a scalar as JSON. With 'is_key' it is always written as a string. */
static void put_scalar(struct sql_context *c, enum sql_type type, union sql_value value,
                       bool is_key, struct buf *out)
{
    struct buf text = {0};
    if (type == SQL_BOOL) {
        put(&text, value.integer != 0 ? "true" : "false");
    } else {
        sql_format(c, type, value, &text);
    }
    if (type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ) {
        use_iso_form(type, &text);
    }
    bool is_number =
        type >= SQL_INT2 && type <= SQL_FLOAT8 && ascii_is_digit(text.data[text.size - 1]);
    if (!is_key && (is_number || type == SQL_BOOL || is_json(type))) {
        buf_put_bytes(out, buf_bytes(&text));
    } else {
        json_text_put_with(out, buf_bytes(&text), JSON_ESCAPES_POSTGRES);
    }
    buf_deinit(&text);
}

void sql_json_put_scalar(struct sql_context *c, enum sql_type type, union sql_value value,
                         struct buf *out)
{
    put_scalar(c, type, value, false, out);
}

static void put_value(struct sql_context *c, enum sql_type type, struct sql_datum datum,
                      const char *comma, struct buf *out)
{
    if (datum.null) {
        put(out, "null");
    } else if (type == SQL_RECORD) {
        const struct sql_array *row = datum.value.array;
        put(out, "{");
        for (size_t i = 0; i < row->count && out->size <= SQL_LIMIT_VALUE_SIZE; i++) {
            put(out, i > 0 ? comma : "");
            if (row->names != NULL) {
                put_scalar(c, SQL_TEXT, row->names->values[i], false, out);
            } else {
                buf_printf(out, "\"f%zu\"", i + 1);
            }
            put(out, ":");
            put_value(c, row->types[i], (struct sql_datum){row->values[i], row->nulls[i] != 0}, ",",
                      out);
        }
        put(out, "}");
    } else if (sql_type_storage(type) == SQL_AS_ARRAY) {
        const struct sql_array *array = datum.value.array;
        put(out, "[");
        for (size_t i = 0; i < array->count && out->size <= SQL_LIMIT_VALUE_SIZE; i++) {
            put(out, i > 0 ? comma : "");
            put_value(c, array->element, (struct sql_datum){array->values[i], array->nulls[i] != 0},
                      ",", out);
        }
        put(out, "]");
    } else {
        put_scalar(c, type, datum.value, false, out);
    }
}

static void put_argument(struct sql_call *call, size_t i, struct buf *out)
{
    put_value(call->context, call->types[i], (struct sql_datum){call->args[i], call->nulls[i] != 0},
              ",", out);
}

static void put_member(struct sql_call *call, size_t i, struct buf *out)
{
    if (call->nulls[i] != 0) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the key of a json object cannot be null");
    } else if (is_json(call->types[i]) || sql_type_storage(call->types[i]) == SQL_AS_ARRAY) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "key value must be scalar, not array, composite, or json");
    } else {
        put_scalar(call->context, call->types[i], call->args[i], true, out);
        put(out, " : ");
        put_argument(call, i + 1, out);
    }
}

/* Converts a value to JSON. A true second argument puts each member on its own line. */
static bool to_json(struct sql_call *call)
{
    struct buf out = {0};
    put_value(call->context, call->types[0], (struct sql_datum){call->args[0], false},
              call->count > 1 && call->args[1].integer != 0 ? ",\n " : ",", &out);
    return sql_return_json(call, &out);
}

/* The 'variant' of the JSON builders: the number of arguments for each member. */
enum { ARRAY = 1, OBJECT = 2 };

static bool build(struct sql_call *call)
{
    size_t step = (size_t)call->function->variant;
    if (call->count % step != 0) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "argument list must have even number of elements");
    }
    struct buf out = {0};
    put(&out, step == OBJECT ? "{" : "[");
    for (size_t i = 0; i < call->count && out.size <= SQL_LIMIT_VALUE_SIZE; i += step) {
        put(&out, i > 0 ? ", " : "");
        (step == OBJECT ? put_member : put_argument)(call, i, &out);
    }
    put(&out, step == OBJECT ? "}" : "]");
    return sql_return_json(call, &out);
}

static bool collect_step(struct sql_call *call, void *state)
{
    struct sql_space *space = state;
    bool object = call->function->variant == OBJECT;
    struct buf out = {0};
    if (space->size > 0) {
        bool nested =
            !object && call->nulls[0] == 0 && sql_type_storage(call->types[0]) == SQL_AS_ARRAY;
        put(&out, nested ? ", \n " : ", ");
    }
    (object ? put_member : put_argument)(call, 0, &out);
    bool ok = sql_check_size(call->context, space->size + out.size) &&
              sql_space_append(call, space, buf_bytes(&out));
    buf_deinit(&out);
    return ok;
}

static bool collect_finish(struct sql_call *call, void *state)
{
    const struct sql_space *space = state;
    bool object = call->function->variant == OBJECT;
    struct buf out = {0};
    put(&out, object ? "{ " : "[");
    buf_put(&out, space->data, space->size);
    put(&out, object ? " }" : "]");
    call->result_null = space->size == 0;
    return sql_return_json(call, &out);
}

/* Implements json_object(). Keys and values either alternate in one array, or come in two
 * arrays. */
static bool object_of_texts(struct sql_call *call)
{
    const struct sql_array *keys = call->args[0].array;
    const struct sql_array *values = call->args[call->count - 1].array;
    size_t step = call->count == 1 ? 2 : 1;
    if (keys->count % step != 0 || keys->count != values->count) {
        return sql_fail(call->context, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                        "%s() needs as many values as keys", call->function->name);
    }
    struct buf out = {0};
    put(&out, "{");
    for (size_t i = 0; i < keys->count && out.size <= SQL_LIMIT_VALUE_SIZE; i += step) {
        if (keys->nulls[i] != 0) {
            sql_fail(call->context, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                     "the key of a json object cannot be null");
            break;
        }
        size_t at = i + step - 1;
        put(&out, i > 0 ? ", " : "");
        put_scalar(call->context, SQL_TEXT, keys->values[i], true, &out);
        put(&out, " : ");
        put_value(call->context, SQL_TEXT,
                  (struct sql_datum){values->values[at], values->nulls[at] != 0}, ",", &out);
    }
    put(&out, "}");
    return sql_return_json(call, &out);
}

static const struct sql_aggregate collecting = {
    .state_size = sizeof(struct sql_space), .step = collect_step, .finish = collect_finish};

enum { ANY_COUNT = SQL_CALLED_ON_NULL | SQL_VARIADIC };

#define TEXTS SQL_ARRAY_OF(SQL_TEXT)

/* clang-format off */
#define BUILDERS(name, type)                                                                       \
    {"to_" name, type, {SQL_ANY}, .call = to_json},                                                \
    {name "_build_array", type, {SQL_NONE}, build, .variant = ARRAY},                              \
    {name "_build_array", type, {SQL_ANY}, build, ANY_COUNT, .variant = ARRAY},                    \
    {name "_build_object", type, {SQL_NONE}, build, .variant = OBJECT},                            \
    {name "_build_object", type, {SQL_ANY}, build, ANY_COUNT, .variant = OBJECT},                  \
    {name "_object", type, {TEXTS}, .call = object_of_texts},                                      \
    {name "_object", type, {TEXTS, TEXTS}, .call = object_of_texts},                               \
    {name "_agg", type, {SQL_ANY}, NULL, SQL_CALLED_ON_NULL, ARRAY, .aggregate = &collecting},     \
    {name "_object_agg", type, {SQL_ANY, SQL_ANY}, NULL, SQL_CALLED_ON_NULL, OBJECT,               \
     .aggregate = &collecting}
/* clang-format on */

static const struct sql_function functions[] = {
    BUILDERS("json", SQL_JSON),
    BUILDERS("jsonb", SQL_JSONB),
    {"array_to_json", SQL_JSON, {SQL_ANYARRAY}, .call = to_json},
    {"array_to_json", SQL_JSON, {SQL_ANYARRAY, SQL_BOOL}, .call = to_json},
    {"row_to_json", SQL_JSON, {SQL_RECORD}, .call = to_json},
    {"row_to_json", SQL_JSON, {SQL_RECORD, SQL_BOOL}, .call = to_json},
};

const struct sql_function_set sql_json_builders = {functions, SQL_COUNT(functions)};
