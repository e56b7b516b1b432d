/* SPDX-License-Identifier: Apache-2.0 */
/* Strict, locale-independent parsers for integers, floating-point numbers and type names. */
#include "csv/value_text.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "proto/number_text.h"

bool value_text_uint64(struct bytes text, uint64_t *out)
{
    return digits_read(text, UINT64_MAX, out);
}

bool value_text_int64(struct bytes text, int64_t *out)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    uint64_t limit = (uint64_t)INT64_MAX + (negative ? 1 : 0);
    struct bytes digits = negative ? bytes_of(text.data + 1, text.size - 1) : text;
    uint64_t v = 0;
    if (!digits_read(digits, limit, &v)) {
        return false;
    }
    if (v > INT64_MAX) {
        *out = INT64_MIN;
    } else {
        *out = negative ? -(int64_t)v : (int64_t)v;
    }
    return true;
}

bool value_text_hex64(struct bytes text, uint64_t *out)
{
    if (text.size > 2 && text.data[0] == '0' && (text.data[1] | 0x20) == 'x') {
        text = bytes_of(text.data + 2, text.size - 2);
    }
    if (text.size == 0 || text.size > 16) {
        return false;
    }
    uint64_t v = 0;
    for (size_t i = 0; i < text.size; i++) {
        int digit = bytes_hex_digit(text.data[i]);
        if (digit < 0) {
            return false;
        }
        v = v << 4 | (uint64_t)digit;
    }
    *out = v;
    return true;
}

static bool read_special_double(struct bytes text, double *out)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    struct bytes rest = negative ? bytes_of(text.data + 1, text.size - 1) : text;
    if (ascii_is_word(rest, "nan")) {
        *out = negative ? -(double)NAN : (double)NAN;
        return true;
    }
    if (ascii_is_word(rest, "inf") || ascii_is_word(rest, "infinity")) {
        *out = negative ? -(double)INFINITY : (double)INFINITY;
        return true;
    }
    return false;
}

bool value_text_double(struct bytes text, double *out)
{
    if (text.size == 0 || text.size >= VALUE_TEXT_NUMBER_SIZE_MAX) {
        return false;
    }
    bool plus = text.size > 1 && text.data[0] == '+' && text.data[1] != '-';
    struct bytes rest = bytes_of(text.data + plus, text.size - plus);
    struct number n = number_read(rest);
    if (n.type != NUMBER_FLOAT || n.size != rest.size) {
        return read_special_double(text, out);
    }
    memcpy(out, &n.word, sizeof *out);
    return true;
}

bool value_text_float(struct bytes text, float *out)
{
    double wide = 0;
    if (!value_text_double(text, &wide)) {
        return false;
    }
    float v = (float)wide; /* exact for NaN and the infinities */
    if (isfinite(wide)) {  /* parse the text again as a float, to avoid double rounding */
        char copy[VALUE_TEXT_NUMBER_SIZE_MAX];
        memcpy(copy, text.data, text.size);
        copy[text.size] = '\0';
        v = strtof(copy, NULL);
        if (isinf(v)) {
            return false;
        }
    }
    *out = v;
    return true;
}

enum value_type value_text_sized_type(struct bytes name, uint32_t *size_max)
{
    *size_max = 0;
    const uint8_t *open = name.size == 0 ? NULL : memchr(name.data, '(', name.size);
    if (open == NULL) {
        return value_type_find(name);
    }
    struct bytes head = bytes_of(name.data, (size_t)(open - name.data));
    size_t left = name.size - head.size - 1;
    uint64_t size = 0;
    if (left >= 2 && open[left] == ')' && value_text_uint64(bytes_of(open + 1, left - 1), &size) &&
        size > 0 && size <= UINT32_MAX && value_is_long(value_type_find(head))) {
        *size_max = (uint32_t)size;
        name = head;
    }
    return value_type_find(name); /* fails if a malformed size is still attached */
}
