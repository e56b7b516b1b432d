/* SPDX-License-Identifier: Apache-2.0 */
/* UTF-8 validation (RFC 3629), character counting, and the byte order mark. */
#ifndef TIDEMARK_BASE_UTF8_H
#define TIDEMARK_BASE_UTF8_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"

/* Returns the size of the first character, 1 to 4 bytes. Returns 0 if the text is empty, or the
 * sequence is malformed, overlong, a surrogate or above U+10FFFF. */
size_t utf8_size(struct bytes text);
bool utf8_is_valid(struct bytes text);
/* Returns the size of the longest prefix that is valid. */
size_t utf8_valid_size(struct bytes text);
/* Counts the characters of valid UTF-8. */
size_t utf8_count(struct bytes text);

/* The likely cause, for a message about a text that is not UTF-8. */
#define UTF8_CODE_PAGES "a code page such as windows-1252 or windows-1250"
#define UTF8_REFUSAL                                                                               \
    "it is not UTF-8, but probably in " UTF8_CODE_PAGES ": send UTF-8, or name the encoding in "   \
    "tidemark import --encoding, or in the parameter encoding of /api/v1"

/* For messages: the kind of UTF-16 or UTF-32 that the first four bytes suggest, or NULL. */
const char *utf8_suspect_wide(struct bytes start);

/* Removes a byte order mark from the start of *text. Returns whether there was one. */
static inline bool utf8_take_mark(struct bytes *text)
{
    return bytes_take_prefix(text, "\xef\xbb\xbf");
}

/* Whether a valid text has more characters than a limit. 0 is no limit. */
static inline bool utf8_exceeds(struct bytes text, size_t count_max)
{
    return count_max > 0 && text.size > count_max && utf8_count(text) > count_max;
}

/* Whether the bytes are valid UTF-8 without a zero byte. */
static inline bool utf8_is_text(struct bytes text)
{
    return text.size == 0 || (utf8_is_valid(text) && memchr(text.data, 0, text.size) == NULL);
}

#endif
