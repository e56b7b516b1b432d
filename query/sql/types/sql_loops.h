/* SPDX-License-Identifier: Apache-2.0 */
/* The inner loops over vectors of numbers.
 *
 * Each loop is compiled twice: for the baseline processor, and for the SIMD extensions of
 * base/cpu.h. Both versions give bit-identical results. An output must not overlap an input.
 * Thread-safe. */
#ifndef TIDEMARK_SQL_TYPES_SQL_LOOPS_H
#define TIDEMARK_SQL_TYPES_SQL_LOOPS_H

#include "sql/types/sql_type.h"

void sql_loop_fill(union sql_value value, size_t count, union sql_value *out);
/* Whether any integer is less than its predecessor. */
bool sql_loop_falls(const union sql_value *values, size_t count);
/* Counts the values that differ bitwise from their predecessor. */
size_t sql_loop_count_changes(const union sql_value *values, size_t count);
/* Sets the mark of each row to 1 if its bits or its null flag differ from those of the row before. */
void sql_loop_mark_changes(struct sql_vector v, size_t count, uint8_t *marks);
/* Lists the rows whose mark is 1 and not 0, and returns their number. 'rows' has space for all. */
size_t sql_loop_select_marked(const uint8_t *marks, size_t count, uint32_t *rows);
uint32_t sql_loop_largest_row(const uint32_t *rows, size_t count); /* 0 if 'count' is 0 */
void sql_loop_number_rows(uint32_t first, size_t count, uint32_t *rows);

/* --- arithmetic --- */

/* Computes a + b, a - b, a * b or a / b of floats. Returns true if a result may be an error,
 * because it is infinite, NaN, or zero by underflow. */
bool sql_loop_compute(char symbol, const union sql_value *a, const union sql_value *b, size_t count,
                      union sql_value *out);

enum sql_real_rounding { SQL_REAL_DOWN, SQL_REAL_UP, SQL_REAL_TO_EVEN, SQL_REAL_TO_ZERO };

void sql_loop_round_reals(enum sql_real_rounding how, const union sql_value *reals, size_t count,
                          union sql_value *out);
void sql_loop_absolute(const union sql_value *reals, size_t count, union sql_value *out);

/* The next four conversions return false if a value is out of range. The output is then
 * undefined. */

/* Rounds floats in [-limit, limit] to integers. 'limit' is at most 2^51. */
bool sql_loop_to_integers(const union sql_value *reals, int64_t limit, size_t count,
                          union sql_value *out);
/* Converts integers in [-2^51, 2^51) to floats. */
bool sql_loop_to_reals(const union sql_value *integers, size_t count, union sql_value *out);
/* Multiplies each word by 'factor'. The words must be below 'end', which is below 2^63. */
bool sql_loop_scale(const uint64_t *words, uint64_t end, uint32_t factor, size_t count,
                    union sql_value *out);

/* Converts integer coefficients with the given scale to short numerics (sql_numeric.h). */
bool sql_loop_to_numerics(const union sql_value *integers, int32_t scale, size_t count,
                          union sql_value *out);

/* The common scale and coefficient range of a non-empty vector of short numerics. */
struct sql_short_span {
    int32_t scale; /* -1 if a numeric is not in the short form, or the scales differ */
    int bits;      /* all coefficients are in [-2^bits, 2^bits) */
};

struct sql_short_span sql_loop_short_span(const union sql_value *numbers, size_t count);
/* Computes a + b, a - b or a * b of numerics. Returns false if a vector has no common scale, or if
 * a result might not fit the short form. */
bool sql_loop_compute_numerics(char symbol, const union sql_value *a, const union sql_value *b,
                               size_t count, union sql_value *out);
/* Sums at least one numeric. Returns false if there is no common scale, or if the sum might not fit
 * the short form. */
bool sql_loop_add_numerics(const union sql_value *numbers, size_t count, union sql_value *sum);
/* Like sql_loop_compare_integers(), for numerics. Returns false if they cannot be brought to one
 * scale in the short form. */
bool sql_loop_compare_numerics(unsigned holds, const union sql_value *a, const union sql_value *b,
                               size_t count, union sql_value *out);

/* For two vectors of floats: their sums, and the sums of the squares and products of their
 * deviations from the mean. */
struct sql_deviations {
    double sum[2];
    double squares[2];
    double products;
};

/* 'count' must be at least 1. 'a' and 'b' may be the same vector. */
struct sql_deviations sql_loop_deviations(const union sql_value *a, const union sql_value *b,
                                          size_t count);

/* --- conditions. A truth value is 0 or 1. --- */

/* Bits 0, 1 and 2 of 'holds' are the results for less, equal and greater, as by sql_compare(). */
void sql_loop_compare_integers(unsigned holds, const union sql_value *a, const union sql_value *b,
                               size_t count, union sql_value *out);
void sql_loop_compare_reals(unsigned holds, const union sql_value *a, const union sql_value *b,
                            size_t count, union sql_value *out);
/* Sets marks[i] to 1 where the vector has that integer or truth value. */
void sql_loop_mark(struct sql_vector v, int64_t wanted, size_t count, union sql_value *marks);
/* Replaces the values and null flags of the rows whose mark is 1. 'nulls' may be NULL if the vector
 * has none. */
void sql_loop_blend(const union sql_value *marks, struct sql_vector v, size_t count,
                    union sql_value *values, uint8_t *nulls);
/* These list the rows that are true, or not null, and return their number. */
size_t sql_loop_select_true(struct sql_vector v, size_t count, uint32_t *rows);
size_t sql_loop_select_present(const uint8_t *nulls, size_t count, uint32_t *rows);

#endif
