/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks the nesting of a JSON document, to insert its separators and line breaks. */
#include "base/text/json_writer.h"

#include "base/check.h"
#include "base/text/digits.h"

enum { LINES_DEPTH = 2 }; /* levels that are laid out in lines */

struct json_writer json_resume(struct buf *out, bool is_array)
{
    return (struct json_writer){
        .out = out, .depth = 1, .has_items = out->size > 0, .is_array[1] = is_array};
}

static void new_line(struct json_writer *j, unsigned depth)
{
    buf_put(j->out, "\n    ", 1 + (2 * (size_t)depth));
}

/* Comma and layout before a key, or before a value of an array. */
static void separate(struct json_writer *j)
{
    bool lines = j->layout == JSON_LINES && j->depth <= LINES_DEPTH;
    if (j->has_items) {
        buf_put(j->out, ", ", lines || j->layout == JSON_COMPACT ? 1 : 2);
    }
    if (lines) {
        new_line(j, j->depth);
    }
}

struct buf *json_value(struct json_writer *j)
{
    if (j->is_array[j->depth]) {
        separate(j);
    } else {
        CHECK(j->depth > 0 ? j->after_key : !j->has_items);
    }
    j->after_key = false;
    j->has_items = true;
    return j->out;
}

static void begin(struct json_writer *j, bool array)
{
    CHECK(j->depth < JSON_READER_DEPTH_MAX);
    buf_put_u8(json_value(j), array ? '[' : '{');
    j->is_array[++j->depth] = array;
    j->has_items = false;
}

void json_begin_object(struct json_writer *j)
{
    begin(j, false);
}

void json_begin_array(struct json_writer *j)
{
    begin(j, true);
}

void json_end(struct json_writer *j)
{
    CHECK(j->depth > 0);
    CHECK(!j->after_key);
    if (j->has_items && j->layout == JSON_LINES && j->depth <= LINES_DEPTH) {
        new_line(j, j->depth - 1);
    }
    buf_put_u8(j->out, j->is_array[j->depth--] ? ']' : '}');
    j->has_items = true;
}

void json_key(struct json_writer *j, const char *key)
{
    json_key_text(j, bytes_str(key));
}

void json_key_text(struct json_writer *j, struct bytes key)
{
    CHECK(j->depth > 0);
    CHECK(!j->is_array[j->depth]);
    CHECK(!j->after_key);
    separate(j);
    json_text_put_with(j->out, key, j->escapes);
    buf_put(j->out, ": ", j->layout == JSON_COMPACT ? 1 : 2);
    j->after_key = true;
}

void json_text(struct json_writer *j, struct bytes text)
{
    json_text_put_with(json_value(j), text, j->escapes);
}

void json_str(struct json_writer *j, const char *text)
{
    json_text(j, bytes_str(text));
}

void json_int(struct json_writer *j, int64_t v)
{
    uint8_t text[DIGITS_SIZE];
    buf_put(json_value(j), text, digits_of_integer(v, text));
}

void json_uint(struct json_writer *j, uint64_t v)
{
    uint8_t text[DIGITS_SIZE];
    buf_put(json_value(j), text, digits_of_unsigned(v, text));
}

void json_number(struct json_writer *j, const char *text)
{
    if (text[strspn(text, "0123456789+-.e")] == '\0') {
        buf_put_bytes(json_value(j), bytes_str(text));
    } else {
        json_str(j, text);
    }
}

void json_bool(struct json_writer *j, bool v)
{
    buf_put_bytes(json_value(j), bytes_str(v ? "true" : "false"));
}

void json_null(struct json_writer *j)
{
    buf_put_bytes(json_value(j), bytes_str("null"));
}

void json_finish(struct json_writer *j)
{
    CHECK(j->depth == 0);
    CHECK(j->has_items);
    buf_put_u8(j->out, '\n');
}

void json_put_str(struct json_writer *j, const char *key, const char *text)
{
    json_key(j, key);
    json_str(j, text);
}

void json_put_uint(struct json_writer *j, const char *key, uint64_t v)
{
    json_key(j, key);
    json_uint(j, v);
}

void json_put_bool(struct json_writer *j, const char *key, bool v)
{
    json_key(j, key);
    json_bool(j, v);
}
