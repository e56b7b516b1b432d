/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of the first records of a file, which detection reads several times. */
#ifndef TIDEMARK_CSV_CSV_SAMPLE_H
#define TIDEMARK_CSV_CSV_SAMPLE_H

#include <stdbool.h>
#include <stddef.h>

#include "csv/csv_reader.h"

struct csv_sample { /* all zeros is an empty sample */
    struct csv_record *records;
    size_t count, capacity;
    bool complete; /* the file has no further records */
};

void csv_sample_add(struct csv_sample *s, const struct csv_record *record); /* copies it */
/* Keeps the records for which 'keeps' returns true. */
void csv_sample_filter(struct csv_sample *s,
                       bool (*keeps)(const struct csv_record *record, void *context),
                       void *context);
void csv_sample_deinit(struct csv_sample *s);

/* One record that owns its fields and their text. A record of zeros may be freed. */
struct csv_record csv_sample_copy(const struct csv_record *record);
void csv_sample_free(struct csv_record *copy);

#endif
