/* SPDX-License-Identifier: Apache-2.0 */
/* Functions that measure, search, cut and join strings. Those that also take bytea count bytes in
 * place of characters. */
#include "sql/core/sql_guard.h"
#include "sql/functions/sql_cast.h"
#include "sql/functions/sql_function.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/types/sql_text.h"

enum side { LEFT = 1, RIGHT = 2, BOTH = 3 };

static bool counts_bytes(const struct sql_call *call)
{
    return call->types[0] == SQL_BYTEA;
}

static int64_t length_of(const struct sql_call *call, struct bytes text)
{
    return (int64_t)(counts_bytes(call) ? text.size : sql_char_count(text));
}

static size_t offset_of(const struct sql_call *call, struct bytes text, int64_t count)
{
    if (!counts_bytes(call) || count <= 0) {
        return sql_char_offset(text, count);
    }
    return (uint64_t)count < text.size ? (size_t)count : text.size;
}

static bool return_joined(struct sql_call *call, const struct bytes *parts, size_t count)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        size += parts[i].size;
    }
    if (!sql_check_size(call->context, size)) {
        return false;
    }
    uint8_t *data = sql_take(call->arena, size);
    for (size_t i = 0, at = 0; i < count; at += parts[i++].size) {
        if (parts[i].size > 0) {
            memcpy(data + at, parts[i].data, parts[i].size);
        }
    }
    return sql_return_part(call, bytes_of(data, size));
}

static bool concatenate(struct sql_call *call)
{
    struct bytes parts[2];
    for (size_t i = 0; i < 2; i++) {
        union sql_value value = call->args[i];
        if (call->types[i] != call->result_type &&
            !sql_cast(call->arena, call->types[i], SQL_TEXT, &value)) {
            return false;
        }
        parts[i] = *value.text;
    }
    return return_joined(call, parts, 2);
}

/* 'variant' is 1 if the first argument is a separator. */
static bool concat(struct sql_call *call)
{
    size_t first = (size_t)call->function->variant;
    if (first > 0 && call->nulls[0] != 0) {
        return sql_return_null(call);
    }
    struct buf out = {0};
    bool any = false;
    for (size_t i = first; i < call->count && out.size <= SQL_LIMIT_VALUE_SIZE; i++) {
        if (call->nulls[i] != 0) {
            continue;
        }
        if (any && first > 0) {
            buf_put_bytes(&out, sql_text_arg(call, 0));
        }
        sql_format(call->context, call->types[i], call->args[i], &out);
        any = true;
    }
    return sql_return_buf(call, &out);
}

/* 'variant' is 1 for octet_length(), 8 for bit_length(), and 0 to count characters. */
static bool lengths(struct sql_call *call, const union sql_value *const *args, size_t count,
                    union sql_value *results)
{
    int64_t per_byte = call->function->variant;
    for (size_t i = 0; i < count; i++) {
        struct bytes text = *args[0][i].text;
        if (i > 0 && args[0][i].text == args[0][i - 1].text) {
            results[i] = results[i - 1];
        } else {
            results[i].integer =
                per_byte > 0 ? per_byte * (int64_t)text.size : length_of(call, text);
        }
    }
    return true;
}

static bool check_count(struct sql_call *call, int64_t count)
{
    return count >= 0 || sql_fail(call->context, SQLSTATE_SUBSTRING_ERROR,
                                  "negative substring length not allowed");
}

static bool substring(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    int64_t skipped = call->args[1].integer - 1;
    size_t first = offset_of(call, text, skipped);
    text = sql_part(text, first, text.size);
    if (call->count == 3) {
        if (!check_count(call, call->args[2].integer)) {
            return false;
        }
        text.size = offset_of(call, text, call->args[2].integer + (skipped < 0 ? skipped : 0));
    }
    return sql_return_part(call, text);
}

static bool left_or_right(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    int64_t count = call->args[1].integer;
    if (call->function->variant == LEFT) {
        text.size = sql_char_offset(text, count < 0 ? length_of(call, text) + count : count);
        return sql_return_part(call, text);
    }
    size_t first = sql_char_offset(text, count < 0 ? -count : length_of(call, text) - count);
    return sql_return_part(call, sql_part(text, first, text.size));
}

static bool overlay(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    struct bytes inserted = sql_text_arg(call, 1);
    int64_t kept = call->args[2].integer - 1;
    int64_t count = call->count == 4 ? call->args[3].integer : length_of(call, inserted);
    if (!check_count(call, kept) || !sql_check_integer(call->context, SQL_INT4, kept + count + 1)) {
        return false;
    }
    const struct bytes parts[] = {sql_part(text, 0, offset_of(call, text, kept)), inserted,
                                  sql_part(text, offset_of(call, text, kept + count), text.size)};
    return return_joined(call, parts, SQL_COUNT(parts));
}

/* Sets *out to 'copies' repetitions of the text, followed by its first 'rest' bytes. */
static bool repeat_into(struct sql_call *call, struct bytes text, uint64_t copies, size_t rest,
                        struct bytes *out)
{
    uint64_t size = (copies * text.size) + rest;
    if (!sql_check_size(call->context, size)) {
        return false;
    }
    uint8_t *data = sql_take(call->arena, size);
    for (size_t at = 0; at < size; at += text.size) {
        memcpy(data + at, text.data, size - at < text.size ? size - at : text.size);
    }
    *out = bytes_of(data, size);
    return true;
}

static bool repeat(struct sql_call *call)
{
    struct bytes result = {0};
    int64_t copies = call->args[1].integer;
    return repeat_into(call, sql_text_arg(call, 0), copies > 0 ? (uint64_t)copies : 0, 0,
                       &result) &&
           sql_return_part(call, result);
}

static bool pad(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    struct bytes fill = call->count == 3 ? sql_text_arg(call, 2) : bytes_str(" ");
    text.size = sql_char_offset(text, call->args[1].integer);
    int64_t missing = call->args[1].integer - length_of(call, text);
    int64_t fill_length = length_of(call, fill);
    if (missing <= 0 || fill_length == 0) {
        return sql_return_part(call, text);
    }
    struct bytes parts[] = {text, text};
    return repeat_into(call, fill, (uint64_t)(missing / fill_length),
                       sql_char_offset(fill, missing % fill_length),
                       &parts[call->function->variant == LEFT ? 0 : 1]) &&
           return_joined(call, parts, 2);
}

static bool trim(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    struct bytes set = call->count == 2 ? sql_text_arg(call, 1) : bytes_str(" ");
    size_t first = 0;
    size_t end = text.size;
    while ((call->function->variant & LEFT) != 0 && first < end) {
        size_t next = counts_bytes(call) ? first + 1 : sql_char_end(text, first);
        if (sql_chars_find(set, 0, sql_part(text, first, next)) == SQL_NOT_FOUND) {
            break;
        }
        first = next;
    }
    while ((call->function->variant & RIGHT) != 0 && first < end) {
        size_t last = end - 1;
        while (!counts_bytes(call) && last > first && (text.data[last] & 0xc0) == 0x80) {
            last--;
        }
        if (sql_chars_find(set, 0, sql_part(text, last, end)) == SQL_NOT_FOUND) {
            break;
        }
        end = last;
    }
    return sql_return_part(call, sql_part(text, first, end));
}

static bool position(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    size_t at = sql_chars_find(text, 0, sql_text_arg(call, 1));
    return sql_return_integer(call,
                              at == SQL_NOT_FOUND ? 0 : length_of(call, sql_part(text, 0, at)) + 1);
}

static bool starts_with(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    struct bytes prefix = sql_text_arg(call, 1);
    return sql_return_integer(call, prefix.size <= text.size &&
                                        bytes_equal(sql_part(text, 0, prefix.size), prefix));
}

static bool replace(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    struct bytes old = sql_text_arg(call, 1);
    struct buf out = {0};
    size_t done = 0;
    while (old.size > 0 && out.size <= SQL_LIMIT_VALUE_SIZE) {
        size_t at = sql_chars_find(text, done, old);
        if (at == SQL_NOT_FOUND) {
            break;
        }
        buf_put_bytes(&out, sql_part(text, done, at));
        buf_put_bytes(&out, sql_text_arg(call, 2));
        done = at + old.size;
    }
    buf_put_bytes(&out, sql_part(text, done, text.size));
    return sql_return_buf(call, &out);
}

static bool translate(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    struct bytes from = sql_text_arg(call, 1);
    struct bytes to = sql_text_arg(call, 2);
    struct buf out = {0};
    for (size_t at = 0; at < text.size;) {
        struct bytes character = sql_part(text, at, sql_char_end(text, at));
        size_t found = sql_chars_find(from, 0, character);
        at += character.size;
        if (found != SQL_NOT_FOUND) {
            size_t first = sql_char_offset(to, length_of(call, sql_part(from, 0, found)));
            character = sql_part(to, first, first < to.size ? sql_char_end(to, first) : first);
        }
        sql_charge(SQL_WORK_STEP);
        buf_put_bytes(&out, character);
    }
    return sql_return_buf(call, &out);
}

static bool reverse(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    uint8_t *data = sql_take(call->arena, text.size);
    for (size_t at = 0, end = 0; at < text.size; at = end) {
        end = sql_char_end(text, at);
        memcpy(data + text.size - end, text.data + at, end - at);
    }
    return sql_return_part(call, bytes_of(data, text.size));
}

/* The field that starts at *at. Afterwards *at is the start of the next, or past the end. */
static struct bytes next_field(struct bytes text, struct bytes separator, size_t *at)
{
    size_t first = *at;
    size_t end = separator.size > 0 ? sql_chars_find(text, first, separator) : SQL_NOT_FOUND;
    *at = end == SQL_NOT_FOUND ? text.size + 1 : end + separator.size;
    return sql_part(text, first, end == SQL_NOT_FOUND ? text.size : end);
}

static size_t count_fields(struct bytes text, struct bytes separator)
{
    size_t count = 0;
    for (size_t at = 0; at <= text.size; count++) {
        next_field(text, separator, &at);
    }
    return count;
}

static bool split_part(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    struct bytes separator = sql_text_arg(call, 1);
    int64_t number = call->args[2].integer;
    if (number == 0) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "field position must not be zero");
    }
    number += number < 0 ? (int64_t)count_fields(text, separator) + 1 : 0;
    for (size_t at = 0; number > 0 && at <= text.size; number--) {
        struct bytes field = next_field(text, separator, &at);
        if (number == 1) {
            return sql_return_part(call, field);
        }
    }
    return sql_return_part(call, bytes_str(""));
}

/* The next item of string_to_array(). A null separator splits into characters. */
static struct sql_datum next_item(struct sql_call *call, size_t *at)
{
    struct bytes text = sql_text_arg(call, 0);
    struct bytes item = {0};
    if (call->nulls[1] == 0) {
        item = next_field(text, sql_text_arg(call, 1), at);
    } else {
        item = sql_part(text, *at, sql_char_end(text, *at));
        *at += item.size + (*at + item.size == text.size ? 1 : 0);
    }
    bool null = call->count == 3 && call->nulls[2] == 0 && bytes_equal(item, sql_text_arg(call, 2));
    return (struct sql_datum){sql_text_ref(call->arena, item), null};
}

static bool string_to_array(struct sql_call *call)
{
    if (call->nulls[0] != 0) {
        return sql_return_null(call);
    }
    struct bytes text = sql_text_arg(call, 0);
    size_t count = call->nulls[1] != 0 || text.size == 0
                       ? sql_char_count(text)
                       : count_fields(text, sql_text_arg(call, 1));
    struct sql_array *array = sql_return_array(call, count);
    for (size_t i = 0, at = 0; i < array->count; i++) {
        struct sql_datum item = next_item(call, &at);
        array->values[i] = item.value;
        array->nulls[i] = item.null;
    }
    return !sql_failed(call->context);
}

static bool string_to_table(struct sql_call *call)
{
    size_t at = (size_t)call->position.integer;
    size_t size = call->nulls[0] == 0 ? sql_text_arg(call, 0).size : 0;
    call->done = size == 0 || at > size;
    if (!call->done) {
        struct sql_datum item = next_item(call, &at);
        call->result = item.value;
        call->result_null = item.null;
        call->position.integer = (int64_t)at;
    }
    return true;
}

/* The entries that are the same for text and bytea. */
#define STRING(type)                                                                               \
    {"||", type, {type, type}, .call = concatenate},                                               \
        {"length", SQL_INT4, {type}, .kernel = lengths},                                           \
        {"octet_length", SQL_INT4, {type}, .kernel = lengths, .variant = 1},                       \
        {"bit_length", SQL_INT4, {type}, .kernel = lengths, .variant = 8},                         \
        {"substring", type, {type, SQL_INT4}, .call = substring},                                  \
        {"substring", type, {type, SQL_INT4, SQL_INT4}, .call = substring},                        \
        {"substr", type, {type, SQL_INT4}, .call = substring},                                     \
        {"substr", type, {type, SQL_INT4, SQL_INT4}, .call = substring},                           \
        {"overlay", type, {type, type, SQL_INT4}, .call = overlay},                                \
        {"overlay", type, {type, type, SQL_INT4, SQL_INT4}, .call = overlay},                      \
        {"position", SQL_INT4, {type, type}, .call = position},                                    \
        {"btrim", type, {type, type}, trim, .variant = BOTH},                                      \
        {"ltrim", type, {type, type}, trim, .variant = LEFT},                                      \
    {                                                                                              \
        "rtrim", type, {type, type}, trim, .variant = RIGHT                                        \
    }
#define TEXTS SQL_ARRAY_OF(SQL_TEXT)

enum {
    ANY_COUNT = SQL_CALLED_ON_NULL | SQL_VARIADIC,
    SET = SQL_CALLED_ON_NULL | SQL_RETURNS_SET,
};

static const struct sql_function functions[] = {
    STRING(SQL_TEXT),
    STRING(SQL_BYTEA),
    {"||", SQL_TEXT, {SQL_TEXT, SQL_ANY}, .call = concatenate},
    {"||", SQL_TEXT, {SQL_ANY, SQL_TEXT}, .call = concatenate},
    {"concat", SQL_TEXT, {SQL_ANY}, concat, ANY_COUNT, .variant = 0},
    {"concat_ws", SQL_TEXT, {SQL_TEXT, SQL_ANY}, concat, ANY_COUNT, .variant = 1},
    {"octet_length", SQL_INT4, {SQL_BPCHAR}, .kernel = lengths, .variant = 1},
    {"char_length", SQL_INT4, {SQL_TEXT}, .kernel = lengths},
    {"character_length", SQL_INT4, {SQL_TEXT}, .kernel = lengths},
    {"left", SQL_TEXT, {SQL_TEXT, SQL_INT4}, left_or_right, .variant = LEFT},
    {"right", SQL_TEXT, {SQL_TEXT, SQL_INT4}, left_or_right, .variant = RIGHT},
    {"repeat", SQL_TEXT, {SQL_TEXT, SQL_INT4}, .call = repeat},
    {"lpad", SQL_TEXT, {SQL_TEXT, SQL_INT4}, pad, .variant = LEFT},
    {"lpad", SQL_TEXT, {SQL_TEXT, SQL_INT4, SQL_TEXT}, pad, .variant = LEFT},
    {"rpad", SQL_TEXT, {SQL_TEXT, SQL_INT4}, pad, .variant = RIGHT},
    {"rpad", SQL_TEXT, {SQL_TEXT, SQL_INT4, SQL_TEXT}, pad, .variant = RIGHT},
    {"btrim", SQL_TEXT, {SQL_TEXT}, trim, .variant = BOTH},
    {"ltrim", SQL_TEXT, {SQL_TEXT}, trim, .variant = LEFT},
    {"rtrim", SQL_TEXT, {SQL_TEXT}, trim, .variant = RIGHT},
    {"strpos", SQL_INT4, {SQL_TEXT, SQL_TEXT}, .call = position},
    {"starts_with", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, .call = starts_with},
    {"^@", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, .call = starts_with},
    {"replace", SQL_TEXT, {SQL_TEXT, SQL_TEXT, SQL_TEXT}, .call = replace},
    {"translate", SQL_TEXT, {SQL_TEXT, SQL_TEXT, SQL_TEXT}, .call = translate},
    {"reverse", SQL_TEXT, {SQL_TEXT}, .call = reverse},
    {"split_part", SQL_TEXT, {SQL_TEXT, SQL_TEXT, SQL_INT4}, .call = split_part},
    {"string_to_array", TEXTS, {SQL_TEXT, SQL_TEXT}, string_to_array, .flags = SQL_CALLED_ON_NULL},
    {"string_to_array",
     TEXTS,
     {SQL_TEXT, SQL_TEXT, SQL_TEXT},
     string_to_array,
     .flags = SQL_CALLED_ON_NULL},
    {"string_to_table", SQL_TEXT, {SQL_TEXT, SQL_TEXT}, string_to_table, .flags = SET},
    {"string_to_table", SQL_TEXT, {SQL_TEXT, SQL_TEXT, SQL_TEXT}, string_to_table, .flags = SET},
};

const struct sql_function_set sql_string_functions = {functions, SQL_COUNT(functions)};
