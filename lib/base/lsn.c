/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and prints PostgreSQL's text form of an LSN. */
#include "base/lsn.h"

#include <inttypes.h>
#include <stdio.h>

enum { HALF_DIGITS_MAX = 8 };

static bool parse_half(struct bytes text, uint64_t *half)
{
    if (text.size == 0 || text.size > HALF_DIGITS_MAX) {
        return false;
    }
    for (size_t i = 0; i < text.size; i++) {
        int digit = bytes_hex_digit(text.data[i]);
        if (digit < 0) {
            return false;
        }
        *half = *half << 4 | (uint64_t)digit;
    }
    return true;
}

bool lsn_parse(struct bytes text, uint64_t *index)
{
    const uint8_t *slash = text.size > 0 ? memchr(text.data, '/', text.size) : NULL;
    if (slash == NULL) {
        return false;
    }
    size_t high_size = (size_t)(slash - text.data);
    uint64_t high = 0;
    uint64_t low = 0;
    if (!parse_half(bytes_of(text.data, high_size), &high) ||
        !parse_half(bytes_of(slash + 1, text.size - high_size - 1), &low)) {
        return false;
    }
    *index = high << 32 | low;
    return true;
}

const char *lsn_print(uint64_t index, char dst[LSN_TEXT_SIZE])
{
    (void)snprintf(dst, LSN_TEXT_SIZE, "%" PRIX32 "/%" PRIX32, (uint32_t)(index >> 32),
                   (uint32_t)index);
    return dst;
}
