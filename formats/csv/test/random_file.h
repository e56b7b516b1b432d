/* SPDX-License-Identifier: Apache-2.0 */
/* A seeded random table, written as a CSV file in a random dialect. */
#ifndef TIDEMARK_CSV_TEST_RANDOM_FILE_H
#define TIDEMARK_CSV_TEST_RANDOM_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

enum { RANDOM_FILE_ROWS_MAX = 24 };

/* The file has these fields in this order, and its time first or last. */
struct random_row {
    int64_t time_s; /* UTC; rising */
    const char *site;
    char numbers[2][24]; /* in the plain form; "" is null */
    const char *note;
};

struct random_file {
    struct buf bytes; /* the caller's to deinit */
    struct random_row rows[RANDOM_FILE_ROWS_MAX];
    size_t row_count;
    const char *zone; /* which the reader must be told */
    bool ambiguous;   /* a refusal is right, too */
    /* The values of --time-format and --decimal that settle any ambiguity. */
    const char *time_format, *decimal;
};

void random_file_make(uint64_t seed, struct random_file *out);

#endif
