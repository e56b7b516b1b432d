/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a whole file through a csv_source, and gives the outcome as text for tests to compare. */
#ifndef TIDEMARK_CSV_TEST_READING_H
#define TIDEMARK_CSV_TEST_READING_H

#include "csv/csv_source.h"

enum { READING_SIZE = 64 * 1024 };

struct reading {
    bool refused;
    /* "TIME|field|field\n" for each row, with the stored fields in the file's order and times
     * in UTC without ".000Z"; "line N: why\n" for a bad row; the message of a refusal. */
    char rows[READING_SIZE];
    char said[READING_SIZE]; /* the description and the report */
};

/* The result is valid until the next call. */
const struct reading *reading_of(struct bytes file, const struct csv_options *options,
                                 size_t piece_size);

/* READ("time,v\n...", .tags = "site"); give 0 for no options. */
#define READ(text, ...) reading_of(bytes_str(text), &(struct csv_options){__VA_ARGS__}, 7)

#endif
