/* SPDX-License-Identifier: Apache-2.0 */
/* The characters of a text: counting, searching and letter case. All texts are valid UTF-8.
 *
 * Letter case maps one character to one character, as the locale C.UTF-8 does. */
#ifndef TIDEMARK_SQL_FUNCTIONS_TEXT_SQL_CHARS_H
#define TIDEMARK_SQL_FUNCTIONS_TEXT_SQL_CHARS_H

#include "sql/core/sql_context.h"

#define SQL_NOT_FOUND SIZE_MAX

/* The bytes from 'first' to before 'end'. */
static inline struct bytes sql_part(struct bytes text, size_t first, size_t end)
{
    return first == 0 ? bytes_of(text.data, end) : bytes_of(text.data + first, end - first);
}

/* The offset after the character that starts at offset 'at'. */
static inline size_t sql_char_end(struct bytes text, size_t at)
{
    do {
        at++;
    } while (at < text.size && (text.data[at] & 0xc0) == 0x80);
    return at;
}

size_t sql_char_count(struct bytes text);
/* The size of the first 'count' characters, or of the whole text if it has fewer. */
size_t sql_char_offset(struct bytes text, int64_t count);
/* Decodes the character at *at, which is before the end, and moves past it. */
int32_t sql_char_next(struct bytes text, size_t *at);
void sql_char_put(struct buf *out, int32_t character);

int32_t sql_char_lower(int32_t character);
/* Replaces the content of 'out' by the text in lower case, and returns it. */
struct bytes sql_chars_lower(struct bytes text, struct buf *out);
int32_t sql_char_upper(int32_t character);
bool sql_char_is_alphanumeric(int32_t character);

/* The offset of the first 'needle' at or after offset 'from', or SQL_NOT_FOUND. */
size_t sql_chars_find(struct bytes text, size_t from, struct bytes needle);

#endif
