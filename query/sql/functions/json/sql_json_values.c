/* SPDX-License-Identifier: Apache-2.0 */
/* Helpers of the json and jsonb functions: finding items and fields, and converting between JSON
 * text and SQL values. */
#include "sql/functions/json/sql_json_values.h"

#include <stdlib.h>

#include "sql/types/sql_text.h"

bool sql_return_json(struct sql_call *call, struct buf *text)
{
    if (call->result_type != SQL_JSONB) {
        return sql_return_buf(call, text);
    }
    bool ok = sql_check_size(call->context, text->size) && !sql_failed(call->context) &&
              sql_jsonb_input(call->arena, buf_bytes(text), &call->result);
    buf_deinit(text);
    return ok;
}

struct bytes sql_json_item(struct bytes value, int64_t index)
{
    struct json_members m = {.text = value};
    index += index < 0 ? sql_json_member_count(value) : 0;
    while (value.data[0] == '[' && json_reader_next(&m)) {
        if (index-- == 0) {
            return m.value;
        }
    }
    return bytes_str("");
}

bool sql_json_string_is(struct sql_context *c, struct bytes part, struct bytes text)
{
    if (part.data[0] != '"') {
        return false;
    }
    if (memchr(part.data, '\\', part.size) == NULL) {
        return bytes_equal(bytes_of(part.data + 1, part.size - 2), text);
    }
    struct buf characters = {0};
    bool equal =
        sql_json_unquote(c, part, &characters) && bytes_equal(buf_bytes(&characters), text);
    buf_deinit(&characters);
    return equal;
}

struct bytes sql_json_field(struct sql_context *c, struct bytes value, struct bytes key)
{
    struct json_members m = {.text = value};
    struct bytes found = bytes_str("");
    while (value.data[0] == '{' && !sql_failed(c) && json_reader_next(&m)) {
        if (sql_json_string_is(c, m.key, key)) {
            found = m.value;
        }
    }
    return found;
}

bool sql_json_index(struct sql_arena *a, struct bytes step, int64_t *out)
{
    const char *text = sql_string(a, step);
    char *end = NULL;
    *out = strtoll(text, &end, 10);
    return end > text && *end == 0 && *out >= INT32_MIN && *out <= INT32_MAX;
}

struct sql_datum sql_json_datum(struct sql_arena *a, enum sql_type type, struct bytes part)
{
    if (part.size == 0 || (type == SQL_TEXT && part.data[0] == 'n')) {
        return (struct sql_datum){.null = true};
    }
    if (type != SQL_TEXT || part.data[0] != '"') {
        return (struct sql_datum){.value = sql_text_ref(a, part)};
    }
    if (!bytes_has(part, '\\')) {
        return (struct sql_datum){.value = sql_text_ref(a, bytes_of(part.data + 1, part.size - 2))};
    }
    struct buf text = {0};
    sql_json_unquote(a->context, part, &text);
    union sql_value value = sql_text(a, buf_bytes(&text));
    buf_deinit(&text);
    return (struct sql_datum){.value = value};
}

void sql_json_put_member(struct sql_call *call, const char *before, const char *key,
                         enum sql_type type, union sql_value value, struct buf *out)
{
    buf_printf(out, "%s\"%s\":", before, key);
    sql_json_put_scalar(call->context, type, value, out);
}

struct sql_datum sql_json_read_member(struct sql_call *call, struct bytes object, const char *key,
                                      enum sql_type type, const char *source)
{
    struct bytes part = sql_json_field(call->context, object, bytes_str(key));
    if (part.size == 0) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE, "%s() needs a result of %s()",
                 call->function->name, source);
        return (struct sql_datum){.null = true};
    }
    struct sql_datum datum = sql_json_datum(call->arena, SQL_TEXT, part);
    datum.null = datum.null || sql_failed(call->context) ||
                 !sql_input(call->arena, type, *datum.value.text, &datum.value);
    return datum;
}
