/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and validates the JSON body of POST /api/v1/sql. */
#include "node/sql/sql_http_request.h"

#include "base/mem.h"
#include "base/text/digits.h"
#include "base/text/json_reader.h"
#include "base/utf8.h"
#include "node/sql/sql_limits.h"
#include "sql/limits.h"

#define EXAMPLE "{\"sql\": \"SELECT 1\"}"

enum key {
    KEY_SQL,
    KEY_PARAMETERS,
    KEY_DATABASE,
    KEY_LIMIT,
    KEY_STALE,
    KEY_READ_ONLY,
    KEY_NO_EFFECTS,
    KEY_UNKNOWN
};

static const char *const key_names[] = {"sql",   "parameters", "database",  "limit",
                                        "stale", "read_only",  "no_effects"};

static enum key find_key(struct bytes quoted)
{
    enum key key = KEY_SQL;
    while (key < KEY_UNKNOWN && !json_reader_is(quoted, key_names[key])) {
        key++;
    }
    return key;
}

static enum err_code read_text(struct bytes value, struct buf *out, struct err *e)
{
    if (value.data[0] != '"') {
        return err_set(e, ERR_INVALID, "the value must be a string");
    }
    return json_reader_unquote(value, out) == JSON_FINE
               ? ERR_OK
               : err_set(e, ERR_INVALID, "a text cannot hold \\u0000 or half of a surrogate pair");
}

static enum err_code read_switch(struct bytes value, bool *out, struct err *e)
{
    *out = value.data[0] == 't';
    return *out || value.data[0] == 'f'
               ? ERR_OK
               : err_set(e, ERR_INVALID, "the value must be true or false");
}

static enum err_code read_limit(struct bytes value, uint64_t *out, struct err *e)
{
    return digits_read(value, SQL_LIMIT_HTTP_ROWS, out) && *out >= 1
               ? ERR_OK
               : err_set(e, ERR_INVALID, "the value must be a whole number from 1 to %d",
                         SQL_LIMIT_HTTP_ROWS);
}

static enum err_code read_parameters(struct bytes array, struct sql_http_request *out,
                                     struct err *e)
{
    if (array.data[0] != '[') {
        return err_set(e, ERR_INVALID, "the value must be an array with the values of $1, $2, ...");
    }
    size_t capacity = 0;
    for (struct json_members m = {.text = array}; json_reader_next(&m);) {
        if (out->argument_count == SQL_LIMIT_PARAMETERS) {
            return err_set(e, ERR_INVALID, "there are more than %d values", SQL_LIMIT_PARAMETERS);
        }
        size_t start = out->values.size;
        if (m.value.data[0] != '"') {
            buf_put_bytes(&out->values, m.value);
        } else if (read_text(m.value, &out->values, e) != ERR_OK) {
            return err_wrap(e, "$%zu", out->argument_count + 1);
        }
        out->arguments =
            mem_grow(out->arguments, &capacity, out->argument_count + 1, sizeof *out->arguments);
        out->arguments[out->argument_count++] = (struct sql_argument){
            .data.size = out->values.size - start, .null = m.value.data[0] == 'n'};
    }
    buf_put_u8(&out->values, 0); /* so that an empty value has an address too */
    const uint8_t *at = out->values.data;
    for (size_t i = 0; i < out->argument_count; i++) {
        out->arguments[i].data.data = at;
        at += out->arguments[i].data.size;
    }
    return ERR_OK;
}

static enum err_code read_value(enum key key, struct bytes value, struct sql_http_request *out,
                                struct err *e)
{
    if (key == KEY_PARAMETERS) {
        return read_parameters(value, out, e);
    }
    if (key == KEY_SQL || key == KEY_DATABASE) {
        return read_text(value, key == KEY_SQL ? &out->sql : &out->database, e);
    }
    if (key == KEY_NO_EFFECTS) {
        return read_switch(value, &out->no_effects, e);
    }
    return key == KEY_LIMIT
               ? read_limit(value, &out->row_limit, e)
               : read_switch(value, key == KEY_STALE ? &out->stale : &out->read_only, e);
}

static enum err_code read_members(struct bytes object, struct sql_http_request *out, struct err *e)
{
    enum { SHOWN_SIZE_MAX = 64 };
    bool seen[KEY_UNKNOWN] = {false};
    bool has_sql = false;
    for (struct json_members m = {.text = object}; json_reader_next(&m);) {
        enum key key = find_key(m.key);
        if (key == KEY_UNKNOWN) {
            return err_set(
                e, ERR_INVALID,
                "unknown key %.*s; the keys are sql, parameters, database, limit, stale, "
                "read_only and no_effects",
                (int)(m.key.size < SHOWN_SIZE_MAX ? m.key.size : SHOWN_SIZE_MAX),
                (const char *)m.key.data);
        }
        if (seen[key]) {
            return err_set(e, ERR_INVALID, "the key \"%s\" is repeated", key_names[key]);
        }
        seen[key] = true;
        bool is_null = m.value.data[0] == 'n';
        if (!is_null && read_value(key, m.value, out, e) != ERR_OK) {
            (void)err_wrap(e, "\"%s\"", key_names[key]);
            return ERR_INVALID;
        }
        out->has_row_limit = out->has_row_limit || (key == KEY_LIMIT && !is_null);
        has_sql = has_sql || (key == KEY_SQL && !is_null);
    }
    out->read_only = out->read_only || out->no_effects;
    return has_sql ? ERR_OK : err_set(e, ERR_INVALID, "the key \"sql\" is missing, as in " EXAMPLE);
}

enum err_code sql_http_request_read(struct bytes body, struct sql_http_request *out, struct err *e)
{
    *out = (struct sql_http_request){.row_limit = SQL_LIMIT_HTTP_ROWS};
    size_t offset = 0;
    if (!utf8_is_valid(body)) {
        return err_set(e, ERR_INVALID,
                       "the body is not UTF-8, but probably in UTF-16 or a code page: convert it");
    }
    if (json_reader_check(body, &offset) != JSON_FINE) {
        return err_set(e, ERR_INVALID,
                       "the body is not valid JSON at byte %zu; send an object such as " EXAMPLE,
                       offset + 1);
    }
    struct bytes value = json_reader_trim(body);
    return value.data[0] == '{'
               ? read_members(value, out, e)
               : err_set(e, ERR_INVALID, "the body must be an object such as " EXAMPLE);
}

void sql_http_request_deinit(struct sql_http_request *r)
{
    buf_deinit(&r->sql);
    buf_deinit(&r->database);
    mem_free(r->arguments);
    buf_deinit(&r->values);
}
