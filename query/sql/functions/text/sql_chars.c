/* SPDX-License-Identifier: Apache-2.0 */
/* UTF-8 helpers for the string functions: counting, decoding and searching characters, and case
 * mapping with utf8proc. */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): memmem */
#include "sql/functions/text/sql_chars.h"

#include <utf8proc.h>

#include "base/text/ascii.h"
#include "base/utf8.h"
#include "sql/core/sql_guard.h"

enum { SHARP_S = 0xdf, REPLACEMENT = 0xfffd };

size_t sql_char_count(struct bytes text)
{
    sql_charge(text.size);
    return utf8_count(text);
}

size_t sql_char_offset(struct bytes text, int64_t count)
{
    size_t at = 0;
    for (; count > 0 && at < text.size; count--) {
        at = sql_char_end(text, at);
    }
    sql_charge(at);
    return at;
}

int32_t sql_char_next(struct bytes text, size_t *at)
{
    size_t start = *at;
    if (text.data[start] < 0x80) {
        return text.data[(*at)++];
    }
    *at = sql_char_end(text, start);
    int32_t character = 0;
    return utf8proc_iterate(text.data + start, (utf8proc_ssize_t)(*at - start), &character) > 0
               ? character
               : REPLACEMENT;
}

void sql_char_put(struct buf *out, int32_t character)
{
    uint8_t encoded[4];
    sql_charge(SQL_WORK_STEP);
    buf_put(out, encoded, (size_t)utf8proc_encode_char(character, encoded));
}

int32_t sql_char_lower(int32_t character)
{
    if (character < 0x80) {
        return ascii_lower(character);
    }
    return utf8proc_tolower(character);
}

/* Copies the text with its ASCII letters in lower case. Returns whether all of it is ASCII. */
static bool lower_ascii(struct bytes text, uint8_t *out)
{
    typedef uint8_t lanes __attribute__((vector_size(sizeof(uint64_t))));
    uint64_t seen = 0;
    for (size_t i = 0; text.size < sizeof(lanes) && i < text.size; i++) {
        seen |= text.data[i];
        out[i] = (uint8_t)ascii_lower(text.data[i]);
    }
    for (size_t i = 0; text.size >= sizeof(lanes) && i < text.size; i += sizeof(lanes)) {
        size_t at = i + sizeof(lanes) <= text.size ? i : text.size - sizeof(lanes);
        lanes v;
        memcpy(&v, text.data + at, sizeof v);
        seen |= (uint64_t)v;
        v |= (lanes)((v >= 'A') & (v <= 'Z')) & ('a' - 'A');
        memcpy(out + at, &v, sizeof v);
    }
    return (seen & UINT64_C(0x8080808080808080)) == 0;
}

struct bytes sql_chars_lower(struct bytes text, struct buf *out)
{
    buf_reset(out);
    if (text.size == 0) {
        return text;
    }
    if (lower_ascii(text, buf_extend(out, text.size))) {
        return buf_bytes(out);
    }
    buf_reset(out); /* other characters may change their size */
    for (size_t at = 0; at < text.size;) {
        size_t first = at;
        while (at < text.size && text.data[at] < 0x80) {
            at++;
        }
        if (at > first) {
            (void)lower_ascii(sql_part(text, first, at), buf_extend(out, at - first));
        } else {
            sql_char_put(out, sql_char_lower(sql_char_next(text, &at)));
        }
    }
    return buf_bytes(out);
}

int32_t sql_char_upper(int32_t character)
{
    if (character < 0x80) {
        return ascii_upper(character);
    }
    /* utf8proc has a capital for the sharp s, which Unicode's simple mapping does not. */
    return character == SHARP_S ? character : utf8proc_toupper(character);
}

bool sql_char_is_alphanumeric(int32_t character)
{
    if (character < 0x80) {
        return ascii_is_alnum(character);
    }
    utf8proc_category_t category = utf8proc_category(character);
    return (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_LO) ||
           category == UTF8PROC_CATEGORY_ND || category == UTF8PROC_CATEGORY_NL;
}

size_t sql_chars_find(struct bytes text, size_t from, struct bytes needle)
{
    if (from > text.size || needle.size > text.size - from) {
        return SQL_NOT_FOUND;
    }
    if (needle.size == 0) {
        return from;
    }
    const uint8_t *found = memmem(text.data + from, text.size - from, needle.data, needle.size);
    sql_charge(SQL_WORK_STEP + needle.size +
               (found != NULL ? (size_t)(found - text.data) : text.size) - from);
    return found != NULL ? (size_t)(found - text.data) : SQL_NOT_FOUND;
}
