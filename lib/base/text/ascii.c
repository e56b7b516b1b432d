/* SPDX-License-Identifier: Apache-2.0 */
/* Case-insensitive comparison of ASCII words, and parsing of booleans. */
#include "base/text/ascii.h"

static bool is_plain_space(int c)
{
    return c == ' ';
}

struct bytes ascii_trim_spaces(struct bytes text)
{
    return ascii_trim(text, is_plain_space);
}

bool ascii_equal(struct bytes a, struct bytes b)
{
    for (size_t i = 0; a.size == b.size && i < a.size; i++) {
        if (ascii_lower(a.data[i]) != ascii_lower(b.data[i])) {
            return false;
        }
    }
    return a.size == b.size;
}

bool ascii_is_word(struct bytes text, const char *word)
{
    return ascii_equal(text, bytes_str(word));
}

bool ascii_starts_with(struct bytes text, const char *prefix)
{
    size_t size = strlen(prefix);
    return text.size >= size && ascii_is_word(bytes_of(text.data, size), prefix);
}

bool ascii_read_bool(struct bytes text, bool *out)
{
    static const char *const words[] = {"false", "true", "f",  "t", "no",
                                        "yes",   "off",  "on", "0", "1"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (ascii_is_word(text, words[i])) {
            *out = i % 2 == 1;
            return true;
        }
    }
    return false;
}
