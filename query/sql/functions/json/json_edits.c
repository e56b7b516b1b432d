/* SPDX-License-Identifier: Apache-2.0 */
/* Functions that return a changed copy of a json or jsonb value. Their recursion follows the
 * nesting of the value, whose depth the JSON reader limits. */
#include "base/text/json_text.h"
#include "sql/functions/json/sql_json_values.h"

/* An array or an object that is being written. */
struct container {
    struct buf *out;
    bool is_object;
    bool has_members;
};

static struct container begin(struct buf *out, bool is_object)
{
    buf_put_u8(out, is_object ? '{' : '[');
    return (struct container){out, is_object, false};
}

/* Writes the comma and, in an object, the key of the next member. 'key' includes its quotes. */
static struct buf *next(struct container *c, struct bytes key)
{
    buf_put(c->out, ",", c->has_members ? 1 : 0);
    c->has_members = true;
    if (c->is_object) {
        buf_put_bytes(c->out, key);
        buf_put_u8(c->out, ':');
    }
    return c->out;
}

static void keep(struct container *c, const struct json_members *m)
{
    buf_put_bytes(next(c, m->key), m->value);
}

static void end(const struct container *c)
{
    buf_put_u8(c->out, c->is_object ? '}' : ']');
}

static bool is_object(struct bytes value)
{
    return sql_json_kind_of(value) == SQL_JSON_OBJECT;
}

static bool is_scalar(struct bytes value)
{
    return sql_json_kind_of(value) < SQL_JSON_ARRAY;
}

static bool concatenate(struct sql_call *call)
{
    struct buf out = {0};
    struct container c =
        begin(&out, is_object(sql_text_arg(call, 0)) && is_object(sql_text_arg(call, 1)));
    for (size_t i = 0; i < 2; i++) {
        struct json_members m = {.text = sql_text_arg(call, i), .value = sql_text_arg(call, i)};
        if (!c.is_object && sql_json_kind_of(m.text) != SQL_JSON_ARRAY) {
            keep(&c, &m);
            continue;
        }
        while (json_reader_next(&m)) {
            keep(&c, &m);
        }
    }
    end(&c);
    return sql_return_json(call, &out);
}

static bool need_container(struct sql_call *call)
{
    return !is_scalar(sql_text_arg(call, 0)) ||
           sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "cannot change a member of a scalar: %s needs a JSON array or object",
                    call->function->name);
}

static bool is_listed(struct sql_call *call, struct bytes part)
{
    if (call->types[1] == SQL_TEXT) {
        return sql_json_string_is(call->context, part, sql_text_arg(call, 1));
    }
    const struct sql_array *texts = call->args[1].array;
    for (size_t i = 0; i < texts->count && sql_keep_going(call, i + 1); i++) {
        if (texts->nulls[i] == 0 &&
            sql_json_string_is(call->context, part, *texts->values[i].text)) {
            return true;
        }
    }
    return false;
}

/* Removes an item by its index, or the keys and items that equal a text. */
static bool remove_members(struct sql_call *call)
{
    struct json_members m = {.text = sql_text_arg(call, 0)};
    bool by_index = call->types[1] == SQL_INT4;
    if (!need_container(call)) {
        return false;
    }
    if (by_index && is_object(m.text)) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "cannot delete from object using integer index");
    }
    int64_t index = by_index ? call->args[1].integer : 0;
    index += index < 0 ? sql_json_member_count(m.text) : 0;
    struct buf out = {0};
    struct container c = begin(&out, is_object(m.text));
    for (int64_t i = 0; json_reader_next(&m); i++) {
        if (by_index ? i != index : !is_listed(call, c.is_object ? m.key : m.value)) {
            keep(&c, &m);
        }
    }
    end(&c);
    return sql_return_json(call, &out);
}

/* --- changes at the end of a path --- */

enum action { DELETE, REPLACE, REPLACE_OR_ADD, INSERT_BEFORE, INSERT_AFTER };

struct edit {
    struct sql_call *call;
    const struct sql_array *path;
    enum action action;
    struct bytes value;
};

static void put_edited(const struct edit *edit, size_t level, struct bytes value, struct buf *out);

static bool adds_here(const struct edit *edit, size_t level)
{
    return level + 1 == edit->path->count && edit->action >= REPLACE_OR_ADD;
}

/* Writes the member that step 'level' of the path leads to. */
static void put_target(const struct edit *edit, size_t level, const struct json_members *m,
                       struct container *c)
{
    if (level + 1 < edit->path->count) {
        put_edited(edit, level + 1, m->value, next(c, m->key));
        return;
    }
    if (edit->action >= INSERT_BEFORE && c->is_object) {
        sql_fail(edit->call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "cannot replace existing key");
        sql_hint(edit->call->context, "Use jsonb_set() to replace the value of a key.");
    }
    if (edit->action == INSERT_AFTER) {
        keep(c, m);
    }
    if (edit->action != DELETE) {
        buf_put_bytes(next(c, m->key), edit->value);
    }
    if (edit->action == INSERT_BEFORE) {
        keep(c, m);
    }
}

static void edit_object(const struct edit *edit, size_t level, struct bytes object,
                        struct container *c)
{
    struct bytes step = *edit->path->values[level].text;
    bool found = false;
    for (struct json_members m = {.text = object}; json_reader_next(&m);) {
        if (!found && sql_json_string_is(edit->call->context, m.key, step)) {
            found = true;
            put_target(edit, level, &m, c);
        } else {
            keep(c, &m);
        }
    }
    if (!found && adds_here(edit, level)) {
        struct buf key = {0};
        json_text_put_with(&key, step, JSON_ESCAPES_POSTGRES);
        buf_put_bytes(next(c, buf_bytes(&key)), edit->value);
        buf_deinit(&key);
    }
}

/* Applies step 'level' of the path to an array. An index that is out of range adds the value at the
 * nearer end. */
static void edit_array(const struct edit *edit, size_t level, struct bytes array,
                       struct container *c)
{
    struct bytes step = *edit->path->values[level].text;
    int64_t index = 0;
    if (!sql_json_index(edit->call->arena, step, &index)) {
        sql_fail(edit->call->context, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                 "path element at position %zu is not an integer: \"%.*s\"", level + 1,
                 (int)step.size, (const char *)step.data);
        return;
    }
    int64_t count = sql_json_member_count(array);
    index += index < 0 ? count : 0;
    struct json_members added = {.value = edit->value};
    if (index < 0 && adds_here(edit, level)) {
        keep(c, &added);
    }
    struct json_members m = {.text = array};
    for (int64_t i = 0; json_reader_next(&m); i++) {
        if (i == index) {
            put_target(edit, level, &m, c);
        } else {
            keep(c, &m);
        }
    }
    if (index >= count && adds_here(edit, level)) {
        keep(c, &added);
    }
}

static void put_edited(const struct edit *edit, size_t level, struct bytes value, struct buf *out)
{
    if (edit->path->nulls[level] != 0) {
        sql_fail(edit->call->context, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                 "path element at position %zu is null", level + 1);
    } else if (is_scalar(value)) {
        buf_put_bytes(out, value);
    } else {
        struct container c = begin(out, is_object(value));
        (c.is_object ? edit_object : edit_array)(edit, level, value, &c);
        end(&c);
    }
}

static bool return_edited(struct sql_call *call, enum action action, struct bytes value)
{
    struct edit edit = {call, call->args[1].array, action, value};
    struct bytes target = sql_text_arg(call, 0);
    if (!need_container(call)) {
        return false;
    }
    bool is_empty = target.size == 2;
    if (edit.path->count == 0 || (is_empty && action < REPLACE_OR_ADD)) {
        return sql_return_part(call, target);
    }
    struct buf out = {0};
    put_edited(&edit, 0, target, &out);
    return sql_return_json(call, &out);
}

static bool delete_path(struct sql_call *call)
{
    return return_edited(call, DELETE, bytes_str(""));
}

static enum action setting_action(const struct sql_call *call)
{
    return call->args[3].integer != 0 ? REPLACE_OR_ADD : REPLACE;
}

static bool set(struct sql_call *call)
{
    return return_edited(call, setting_action(call), sql_text_arg(call, 2));
}

static bool insert(struct sql_call *call)
{
    return return_edited(call, call->args[3].integer != 0 ? INSERT_AFTER : INSERT_BEFORE,
                         sql_text_arg(call, 2));
}

/* Implements jsonb_set_lax(). The last argument says how to treat a new value that is SQL null. */
static bool set_lax(struct sql_call *call)
{
    if (call->nulls[0] != 0 || call->nulls[1] != 0 || call->nulls[3] != 0) {
        return sql_return_null(call);
    }
    if (call->nulls[2] == 0 && call->nulls[4] == 0) {
        return set(call);
    }
    struct bytes treatment = call->nulls[4] == 0 ? sql_text_arg(call, 4) : bytes_str("");
    if (bytes_equal(treatment, bytes_str("use_json_null"))) {
        return return_edited(call, setting_action(call), bytes_str("null"));
    }
    if (bytes_equal(treatment, bytes_str("delete_key"))) {
        return delete_path(call);
    }
    if (bytes_equal(treatment, bytes_str("return_target"))) {
        return sql_return_part(call, sql_text_arg(call, 0));
    }
    if (bytes_equal(treatment, bytes_str("raise_exception"))) {
        return sql_fail(call->context, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                        "JSON value must not be null");
    }
    return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "null_value_treatment must be \"delete_key\", \"return_target\", "
                    "\"use_json_null\" or \"raise_exception\"");
}

/* --- changes at all levels --- */

/* Writes a scalar. A string gets the escapes that PostgreSQL chooses. */
static void put_scalar(struct sql_context *c, struct bytes value, struct buf *out)
{
    if (sql_json_kind_of(value) != SQL_JSON_STRING) {
        buf_put_bytes(out, value);
        return;
    }
    struct buf text = {0};
    sql_json_unquote(c, value, &text);
    json_text_put_with(out, buf_bytes(&text), JSON_ESCAPES_POSTGRES);
    buf_deinit(&text);
}

static void put_stripped(struct sql_context *context, struct bytes value, struct buf *out)
{
    if (is_scalar(value)) {
        put_scalar(context, value, out);
        return;
    }
    struct container c = begin(out, is_object(value));
    struct buf key = {0};
    for (struct json_members m = {.text = value}; json_reader_next(&m);) {
        buf_reset(&key);
        if (c.is_object) {
            put_scalar(context, m.key, &key);
        }
        if (!c.is_object || sql_json_kind_of(m.value) != SQL_JSON_NULL) {
            put_stripped(context, m.value, next(&c, buf_bytes(&key)));
        }
    }
    buf_deinit(&key);
    end(&c);
}

static bool strip_nulls(struct sql_call *call)
{
    /* Check the nesting depth. The functions that build json do not limit it, and a value that is
     * too deep would be truncated here. */
    if (!sql_json_check(call->context, sql_text_arg(call, 0))) {
        return false;
    }
    struct buf out = {0};
    put_stripped(call->context, sql_json_arg(call, 0), &out);
    return sql_return_json(call, &out);
}

static void put_indented(struct bytes value, int indent, struct buf *out)
{
    enum { STEP = 4 };
    if (is_scalar(value)) {
        buf_put_bytes(out, value);
        return;
    }
    buf_put_u8(out, value.data[0]);
    struct json_members m = {.text = value};
    for (size_t i = 0; out->size <= SQL_LIMIT_VALUE_SIZE && json_reader_next(&m); i++) {
        buf_printf(out, "%s\n%*s", i > 0 ? "," : "", indent + STEP, "");
        if (is_object(value)) {
            buf_put_bytes(out, m.key);
            buf_put(out, ": ", 2);
        }
        put_indented(m.value, indent + STEP, out);
    }
    buf_printf(out, "\n%*s%c", indent, "", value.data[value.size - 1]);
}

static bool pretty(struct sql_call *call)
{
    struct buf out = {0};
    put_indented(sql_text_arg(call, 0), 0, &out);
    return sql_return_buf(call, &out);
}

#define TEXTS SQL_ARRAY_OF(SQL_TEXT)

static const struct sql_function functions[] = {
    {"||", SQL_JSONB, {SQL_JSONB, SQL_JSONB}, .call = concatenate},
    {"-", SQL_JSONB, {SQL_JSONB, SQL_TEXT}, .call = remove_members},
    {"-", SQL_JSONB, {SQL_JSONB, TEXTS}, .call = remove_members},
    {"-", SQL_JSONB, {SQL_JSONB, SQL_INT4}, .call = remove_members},
    {"#-", SQL_JSONB, {SQL_JSONB, TEXTS}, .call = delete_path},
    {"jsonb_set",
     SQL_JSONB,
     {SQL_JSONB, TEXTS, SQL_JSONB, SQL_BOOL},
     set,
     .parameters = "jsonb_in,path,replacement,create_if_missing=true"},
    {"jsonb_set_lax",
     SQL_JSONB,
     {SQL_JSONB, TEXTS, SQL_JSONB, SQL_BOOL, SQL_TEXT},
     set_lax,
     SQL_CALLED_ON_NULL,
     .parameters = "jsonb_in,path,replacement,create_if_missing=true,"
                   "null_value_treatment=use_json_null"},
    {"jsonb_insert",
     SQL_JSONB,
     {SQL_JSONB, TEXTS, SQL_JSONB, SQL_BOOL},
     insert,
     .parameters = "jsonb_in,path,replacement,insert_after=false"},
    {"json_strip_nulls", SQL_JSON, {SQL_JSON}, .call = strip_nulls},
    {"jsonb_strip_nulls", SQL_JSONB, {SQL_JSONB}, .call = strip_nulls},
    {"jsonb_pretty", SQL_TEXT, {SQL_JSONB}, .call = pretty},
};

const struct sql_function_set sql_json_edit_functions = {functions, SQL_COUNT(functions)};
