/* SPDX-License-Identifier: Apache-2.0 */
/* A non-recursive JSON scanner. It builds no tree, so iteration rescans each value. */
#include "base/text/json_reader.h"

#include <utf8proc.h>

#include "base/text/json_scalars.h"
#include "base/work_meter.h"

struct scanner {
    struct bytes text;
    size_t at;
    size_t depth;
};

static const char escapes[] = JSON_ESCAPES;

static uint8_t peek(const struct scanner *s)
{
    return s->at < s->text.size ? s->text.data[s->at] : 0;
}

static bool accept(struct scanner *s, const char *word)
{
    size_t size = strlen(word);
    bool found = size <= s->text.size - s->at && memcmp(s->text.data + s->at, word, size) == 0;
    s->at += found ? size : 0;
    return found;
}

static void skip_blanks(struct scanner *s)
{
    while (json_is_blank(peek(s))) {
        s->at++;
    }
}

static bool accept_token(struct scanner *s, const char *token)
{
    skip_blanks(s);
    return accept(s, token);
}

/* Reads the four hex digits after \u. Returns -1 if they are invalid. */
static int32_t read_unit(struct scanner *s)
{
    int32_t unit = 0;
    for (int i = 0; i < 4; i++, s->at++) {
        if (bytes_hex_digit(peek(s)) < 0) {
            return -1;
        }
        unit = (unit * 16) + bytes_hex_digit(peek(s));
    }
    return unit;
}

static bool skip_number(struct scanner *s)
{
    if (s->at == s->text.size) {
        return false;
    }
    const uint8_t *at = s->text.data + s->at;
    bool is_whole = true;
    bool ok = json_skip_number(&at, s->text.data + s->text.size, &is_whole);
    s->at = (size_t)(at - s->text.data);
    return ok;
}

static bool skip_string(struct scanner *s)
{
    if (!accept(s, "\"")) {
        return false;
    }
    const uint8_t *end = s->text.data + s->text.size;
    const uint8_t *at = s->text.data + s->at;
    bool ok = true;
    while (ok) {
        at = json_find_special(at, end);
        if (at == end || *at != '\\') {
            break;
        }
        ok = json_skip_escape(&at, end);
    }
    s->at = (size_t)(at - s->text.data);
    return ok && accept(s, "\"");
}

static bool skip_scalar(struct scanner *s)
{
    return peek(s) == '"'
               ? skip_string(s)
               : accept(s, "true") || accept(s, "false") || accept(s, "null") || skip_number(s);
}

static const char *closing_of(bool object)
{
    return object ? "}" : "]";
}

static bool skip_key(struct scanner *s)
{
    skip_blanks(s);
    return skip_string(s) && accept_token(s, ":");
}

/* After a value: leaves the arrays and objects that end here. */
static bool reach_next_member(struct scanner *s, const bool *in_object)
{
    for (; s->depth > 0 && !accept_token(s, ","); s->depth--) {
        if (!accept(s, closing_of(in_object[s->depth - 1]))) {
            return false;
        }
    }
    return true;
}

static bool skip_value(struct scanner *s)
{
    bool in_object[JSON_READER_DEPTH_MAX];
    s->depth = 0;
    size_t charged = s->at;
    do {
        work_meter_charge(1 + s->at - charged);
        charged = s->at;
        if (s->depth > 0 && in_object[s->depth - 1] && !skip_key(s)) {
            return false;
        }
        bool object = accept_token(s, "{");
        bool opens = object || accept(s, "[");
        if (opens && !accept_token(s, closing_of(object))) {
            if (++s->depth > JSON_READER_DEPTH_MAX) {
                return false;
            }
            in_object[s->depth - 1] = object;
        } else if ((!opens && !skip_scalar(s)) || !reach_next_member(s, in_object)) {
            return false;
        }
    } while (s->depth > 0);
    work_meter_charge(s->at - charged);
    return true;
}

enum json_fault json_reader_check(struct bytes text, size_t *offset)
{
    struct scanner s = {.text = text};
    bool whole = skip_value(&s);
    skip_blanks(&s);
    *offset = s.at;
    if (whole && s.at == text.size) {
        return JSON_FINE;
    }
    return s.depth > JSON_READER_DEPTH_MAX ? JSON_TOO_DEEP : JSON_SYNTAX;
}

struct bytes json_reader_trim(struct bytes text)
{
    struct bytes value = ascii_trim(text, json_is_blank);
    work_meter_charge(text.size - value.size);
    return value;
}

static struct bytes take_value(struct scanner *s)
{
    skip_blanks(s);
    size_t start = s->at;
    bool whole = skip_value(s);
    return bytes_of(s->text.data + start, whole ? s->at - start : 0);
}

bool json_reader_next(struct json_members *m)
{
    struct scanner s = {.text = m->text, .at = m->at};
    if (!accept_token(&s, ",") && (m->at > 0 || !(accept(&s, "[") || accept(&s, "{")))) {
        return false;
    }
    if (m->text.data[0] == '{') {
        m->key = take_value(&s);
        (void)accept_token(&s, ":");
    }
    m->value = take_value(&s);
    m->at = s.at;
    return m->value.size > 0;
}

bool json_reader_is(struct bytes string, const char *text)
{
    struct buf own = {0};
    bool equal = json_reader_unquote(string, &own) == JSON_FINE &&
                 bytes_equal(buf_bytes(&own), bytes_str(text));
    buf_deinit(&own);
    return equal;
}

static enum json_fault put_unicode_escape(struct scanner *s, struct buf *out)
{
    int32_t character = read_unit(s);
    if (character >> 10 == 0x36 && accept(s, "\\u")) {
        int32_t low = read_unit(s);
        character = low >> 10 == 0x37 ? 0x10000 + ((character & 0x3ff) << 10) + (low & 0x3ff) : -1;
    }
    if (character <= 0 || !utf8proc_codepoint_valid(character)) {
        return character == 0 ? JSON_ZERO : JSON_LONE_SURROGATE;
    }
    uint8_t encoded[4];
    buf_put(out, encoded, (size_t)utf8proc_encode_char(character, encoded));
    return JSON_FINE;
}

enum json_fault json_reader_unquote(struct bytes string, struct buf *out)
{
    static const uint8_t meanings[] = "\"\\/\b\f\n\r\t";
    struct scanner s = {.text = string, .at = 1};
    enum json_fault fault = JSON_FINE;
    while (fault == JSON_FINE && s.at + 1 < string.size) {
        uint8_t next = string.data[s.at++];
        work_meter_charge(1);
        const char *known = next == '\\' ? memchr(escapes, peek(&s), sizeof escapes - 1) : NULL;
        s.at += next == '\\' ? 1 : 0;
        if (next != '\\' || known != NULL) {
            buf_put_u8(out, known != NULL ? meanings[known - escapes] : next);
        } else {
            fault = put_unicode_escape(&s, out);
        }
    }
    return fault;
}
