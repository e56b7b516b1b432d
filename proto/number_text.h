/* SPDX-License-Identifier: Apache-2.0 */
/* Reads numbers as the line protocol writes them, exactly to their 64 bits.
 *
 *   float     -?(digits | digits. | digits.digits | .digits)([eE][+-]?digits)?   nearest double
 *   integer   -?digits i                                                         int64
 *   unsigned  digits u                                                           uint64
 *
 * Most floats have few digits: then digits and power of ten are both doubles
 * without rounding, and one multiplication or division gives the nearest result
 * (Clinger, "How to read floating point numbers accurately"). All others go
 * through strtod(). */
#ifndef TIDEMARK_PROTO_NUMBER_TEXT_H
#define TIDEMARK_PROTO_NUMBER_TEXT_H

#include <stdint.h>

#include "base/bytes.h"

enum number_type {
    NUMBER_NONE, /* the text is not a number, or is outside the range of its type */
    NUMBER_FLOAT,
    NUMBER_INTEGER,
    NUMBER_UNSIGNED,
};

/* A float of more characters is refused; %f of the largest double has 316. */
enum { NUMBER_TEXT_SIZE_MAX = 1100 };

struct number {
    enum number_type type;
    uint64_t word; /* the bits of the double, int64 or uint64 */
    size_t size;   /* characters consumed */
};

/* Parses the number at the beginning of 'text'. The caller must check what follows it. */
struct number number_read(struct bytes text);

#endif
