/* SPDX-License-Identifier: Apache-2.0 */
/* Checks UTF-8 byte sequences, with a word-at-a-time fast path for ASCII. */
#include "base/utf8.h"

#include <string.h>

/* Returns the size of the sequence that 'first' starts, and the valid range of its second byte.
 * That range excludes overlong forms, surrogates and values above U+10FFFF. */
static size_t sequence_size(uint8_t first, uint8_t *second_min, uint8_t *second_max)
{
    *second_min = 0x80;
    *second_max = 0xbf;
    if (first >= 0xc2 && first <= 0xdf) {
        return 2;
    }
    if (first >= 0xe0 && first <= 0xef) {
        *second_min = first == 0xe0 ? 0xa0 : 0x80;
        *second_max = first == 0xed ? 0x9f : 0xbf;
        return 3;
    }
    if (first >= 0xf0 && first <= 0xf4) {
        *second_min = first == 0xf0 ? 0x90 : 0x80;
        *second_max = first == 0xf4 ? 0x8f : 0xbf;
        return 4;
    }
    return 0;
}

size_t utf8_size(struct bytes text)
{
    const uint8_t *p = text.data;
    uint8_t second_min = 0;
    uint8_t second_max = 0;
    if (text.size == 0 || p[0] < 0x80) {
        return text.size == 0 ? 0 : 1;
    }
    size_t size = sequence_size(p[0], &second_min, &second_max);
    if (size == 0 || size > text.size || p[1] < second_min || p[1] > second_max) {
        return 0;
    }
    for (size_t i = 2; i < size; i++) {
        if ((p[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    return size;
}

static size_t skip_ascii(const uint8_t *p, size_t size)
{
    size_t i = 0;
    for (; i + 8 <= size; i += 8) {
        uint64_t word = 0;
        memcpy(&word, p + i, sizeof word);
        if ((word & UINT64_C(0x8080808080808080)) != 0) {
            break;
        }
    }
    while (i < size && p[i] < 0x80) {
        i++;
    }
    return i;
}

/* Requires at least 16 bytes. Does not branch on the data. */
static bool is_ascii(struct bytes text)
{
    uint64_t words[2];
    memcpy(words, text.data + text.size - sizeof words, sizeof words);
    uint64_t bits = words[0] | words[1];
    for (size_t i = 0; i + sizeof words < text.size; i += sizeof words) {
        memcpy(words, text.data + i, sizeof words);
        bits |= words[0] | words[1];
    }
    return (bits & UINT64_C(0x8080808080808080)) == 0;
}

size_t utf8_valid_size(struct bytes text)
{
    size_t at = skip_ascii(text.data, text.size);
    while (at < text.size) {
        const uint8_t *p = text.data + at;
        bool is_pair = text.size - at > 1 && p[0] >= 0xc2 && p[0] <= 0xdf && (p[1] & 0xc0) == 0x80;
        size_t size = is_pair ? 2 : utf8_size(bytes_of(p, text.size - at));
        if (size == 0) {
            break;
        }
        at += size;
        if (at < text.size && text.data[at] < 0x80) {
            at += skip_ascii(text.data + at, text.size - at);
        }
    }
    return at;
}

bool utf8_is_valid(struct bytes text)
{
    return (text.size >= 2 * sizeof(uint64_t) && is_ascii(text)) ||
           utf8_valid_size(text) == text.size;
}

const char *utf8_suspect_wide(struct bytes start)
{
    /* Indexed by one bit for each zero byte. An ASCII character has one or three of them. */
    static const char *const by_zeros[16] = {
        [0x5] = "utf-16be", [0xa] = "utf-16le", [0x7] = "utf-32be", [0xe] = "utf-32le"};
    unsigned zeros = 0;
    for (size_t i = 0; i < 4 && i < start.size; i++) {
        zeros |= start.data[i] == 0 ? 1U << i : 0;
    }
    if (bytes_take_prefix(&start, "\xff\xfe") || bytes_take_prefix(&start, "\xfe\xff")) {
        return zeros == 0xc ? "utf-32" : "utf-16";
    }
    return zeros == 0x3 ? "utf-32" : by_zeros[zeros];
}

/* Each character has exactly one byte that is not a continuation byte. */
size_t utf8_count(struct bytes text)
{
    static const uint64_t ones = UINT64_C(0x0101010101010101);
    if (text.size >= 2 * sizeof(uint64_t) && is_ascii(text)) {
        return text.size;
    }
    size_t count = text.size;
    size_t i = 0;
    for (; i + sizeof(uint64_t) <= text.size; i += sizeof(uint64_t)) {
        uint64_t word = 0;
        memcpy(&word, text.data + i, sizeof word);
        count -= (word >> 7 & ~word >> 6 & ones) * ones >> 56;
    }
    for (; i < text.size; i++) {
        count -= (text.data[i] & 0xc0) == 0x80 ? 1 : 0;
    }
    return count;
}
