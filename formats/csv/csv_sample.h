/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of the first records of a file, which detection reads several times. */
#ifndef TIDEMARK_CSV_CSV_SAMPLE_H
#define TIDEMARK_CSV_CSV_SAMPLE_H

#include <stdbool.h>
#include <stddef.h>

#include "csv/csv_reader.h"

struct csv_sample { /* a zeroed struct is an empty sample */
    struct csv_record *records;
    size_t count, capacity;
    bool complete; /* the file has no further records */
};

void csv_sample_add(struct csv_sample *s, const struct csv_record *record); /* copies the record */
/* Keeps the records for which 'keeps' returns true. */
void csv_sample_filter(struct csv_sample *s,
                       bool (*keeps)(const struct csv_record *record, void *context),
                       void *context);
void csv_sample_deinit(struct csv_sample *s);

/* Returns a deep copy of a record, to be freed with csv_sample_free(). That also accepts a zeroed
 * record. */
struct csv_record csv_sample_copy(const struct csv_record *record);
void csv_sample_free(struct csv_record *copy);

#endif
