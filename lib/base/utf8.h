/* SPDX-License-Identifier: Apache-2.0 */
/* UTF-8 validation (RFC 3629) and character counting. */
#ifndef TIDEMARK_BASE_UTF8_H
#define TIDEMARK_BASE_UTF8_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"

/* Returns the size of the first character, 1 to 4 bytes. Returns 0 if the text is empty, or the
 * sequence is malformed, overlong, a surrogate or above U+10FFFF. */
size_t utf8_size(struct bytes text);
bool utf8_is_valid(struct bytes text);
/* Counts the characters of valid UTF-8. */
size_t utf8_count(struct bytes text);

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
