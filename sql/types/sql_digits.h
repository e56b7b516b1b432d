/* SPDX-License-Identifier: Apache-2.0 */
/* Prints integers and the usual floats without printf(), because large results consist of them. */
#ifndef TIDEMARK_SQL_TYPES_SQL_DIGITS_H
#define TIDEMARK_SQL_TYPES_SQL_DIGITS_H

#include <stddef.h>
#include <stdint.h>

enum { SQL_DIGITS_SIZE = 32 }; /* the space that both functions need */

/* Both return the size of the text, which has no terminator. */
size_t sql_digits_of_integer(int64_t integer, uint8_t *text);
/* The shortest decimal that reads back as the value, and of those the nearest. Returns 0 for a
 * value that PostgreSQL prints with an exponent, and for infinity and NaN. */
size_t sql_digits_of_real(double real, uint8_t *text);

#endif
