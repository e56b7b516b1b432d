/* SPDX-License-Identifier: Apache-2.0 */
/* Classes of ASCII characters, and words compared without regard to case. Nothing here depends on
 * a locale. A value outside 0 to 127 belongs to no class. */
#ifndef TIDEMARK_BASE_TEXT_ASCII_H
#define TIDEMARK_BASE_TEXT_ASCII_H

#include "base/bytes.h"

static inline bool ascii_is_digit(int c)
{
    return c >= '0' && c <= '9';
}

static inline bool ascii_is_lower(int c)
{
    return c >= 'a' && c <= 'z';
}

static inline bool ascii_is_letter(int c)
{
    return ((unsigned)c | 0x20) - 'a' < 26;
}

static inline bool ascii_is_alnum(int c)
{
    return ascii_is_letter(c) || ascii_is_digit(c);
}

static inline bool ascii_is_blank(int c)
{
    return c == ' ' || c == '\t';
}

/* A blank, a line end, a form feed or a vertical tab. */
static inline bool ascii_is_space(int c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

static inline uint8_t ascii_lower(int c)
{
    return (uint8_t)(ascii_is_letter(c) ? c | 0x20 : c);
}

static inline uint8_t ascii_upper(int c)
{
    return (uint8_t)(ascii_is_lower(c) ? c - 0x20 : c);
}

/* The text without the characters of a class at both ends. */
static inline struct bytes ascii_trim(struct bytes text, bool (*is_trimmed)(int c))
{
    while (text.size > 0 && is_trimmed(text.data[0])) {
        text = bytes_of(text.data + 1, text.size - 1);
    }
    while (text.size > 0 && is_trimmed(text.data[text.size - 1])) {
        text.size--;
    }
    return text;
}

struct bytes ascii_trim_spaces(struct bytes text); /* only the character ' ' */

bool ascii_equal(struct bytes a, struct bytes b);
bool ascii_is_word(struct bytes text, const char *word);
bool ascii_starts_with(struct bytes text, const char *prefix);
/* Parses true, t, yes, on, 1 and their opposites. For other text, returns false and leaves *out
 * unchanged. */
bool ascii_read_bool(struct bytes text, bool *out);

/* Whether the text is not empty, and has only printable characters other than the space. */
static inline bool ascii_is_visible(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] <= ' ' || text.data[i] > '~') {
            return false;
        }
    }
    return text.size > 0;
}

#endif
