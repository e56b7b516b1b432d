/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax of JSON's numbers and strings, for json_reader.c and json_stream.c.
 *
 * A function that skips a token moves *at past it. If the token is invalid, the function returns
 * false and leaves *at on the first wrong byte. */
#ifndef TIDEMARK_BASE_TEXT_JSON_SCALARS_H
#define TIDEMARK_BASE_TEXT_JSON_SCALARS_H

#include "base/text/ascii.h"

/* The characters other than 'u' that may follow a backslash. */
#define JSON_ESCAPES "\"\\/bfnrt"

static inline bool json_is_blank(int c)
{
    return c == ' ' || c == '\n' || c == '\r' || c == '\t';
}

/* The next quote, backslash or control character, or the end. */
static inline const uint8_t *json_find_special(const uint8_t *at, const uint8_t *end)
{
    const uint64_t each = UINT64_C(0x0101010101010101);
    for (; end - at >= 8; at += 8) {
        uint64_t word = bytes_get_u64(at);
        uint64_t marks =
            ((word ^ '"' * each) - each) | ((word ^ '\\' * each) - each) | (word - ' ' * each);
        marks &= ~word & 0x80 * each;
        if (marks != 0) {
            return at + (__builtin_ctzll(marks) / 8);
        }
    }
    while (at < end && *at != '"' && *at != '\\' && *at >= ' ') {
        at++;
    }
    return at;
}

static inline bool json_skip_byte(const uint8_t **at, const uint8_t *end, uint8_t byte)
{
    bool found = *at < end && **at == byte;
    if (found) {
        ++*at;
    }
    return found;
}

/* Skips the backslash at *at and the rest of its escape. */
static inline bool json_skip_escape(const uint8_t **at, const uint8_t *end)
{
    ++*at;
    if (*at < end && bytes_has(bytes_str(JSON_ESCAPES), **at)) {
        ++*at;
        return true;
    }
    if (!json_skip_byte(at, end, 'u')) {
        return false;
    }
    for (int i = 0; i < 4; i++, ++*at) {
        if (*at == end || bytes_hex_digit(**at) < 0) {
            return false;
        }
    }
    return true;
}

static inline bool json_skip_digits(const uint8_t **at, const uint8_t *end)
{
    const uint8_t *first = *at;
    const uint8_t *next = first;
    while (next < end && ascii_is_digit(*next)) {
        next++;
    }
    *at = next;
    return next > first;
}

/* Sets *is_whole to whether the number has neither a point nor an exponent. */
static inline bool json_skip_number(const uint8_t **at, const uint8_t *end, bool *is_whole)
{
    (void)json_skip_byte(at, end, '-');
    bool ok = json_skip_byte(at, end, '0') || json_skip_digits(at, end);
    const uint8_t *whole_end = *at;
    if (ok && json_skip_byte(at, end, '.')) {
        ok = json_skip_digits(at, end);
    }
    if (ok && (json_skip_byte(at, end, 'e') || json_skip_byte(at, end, 'E'))) {
        if (!json_skip_byte(at, end, '+')) {
            (void)json_skip_byte(at, end, '-');
        }
        ok = json_skip_digits(at, end);
    }
    *is_whole = *at == whole_end;
    return ok;
}

#endif
