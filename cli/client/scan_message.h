/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes one message of a scan's response (tidemark.v1.ScanResponse) without copying its values.
 *
 * scan_message_read() validates all counts, indexes and types. The accessors are then safe for any
 * row and column within the counts. The struct borrows the encoded message. */
#ifndef TIDEMARK_CLI_CLIENT_SCAN_MESSAGE_H
#define TIDEMARK_CLI_CLIENT_SCAN_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "cli/client/scan_query.h"
#include "proto/value_type.h"

enum { SCAN_ROWS_MAX = 1024 * 1024, SCAN_SERIES_MAX = SCAN_ROWS_MAX };

struct scan_column {
    char name[SCAN_COLUMN_NAME_SIZE];
    enum value_type type;
    struct bytes values; /* packed fixed-width values, one per row; empty for a string column */
    size_t strings_at;   /* string column: index of its first value in scan_message.strings */
    struct bytes nulls;  /* null bitmap with one bit per row, or empty */
};

struct scan_series {
    size_t values_at; /* index of the first tag value in scan_message.strings */
    size_t count;     /* number of tags */
    struct bytes nulls;
};

struct scan_message {
    /* Set only by the first message of a scan. */
    char (*tag_names)[LIMIT_SCHEMA_NAME_SIZE_MAX + 1]; /* owned */
    size_t tag_count, tag_capacity;
    uint64_t index;
    struct bytes warning; /* a slice of the message */
    /* The rows of this message. */
    size_t rows;
    struct scan_column *columns; /* owned */
    size_t column_count, column_capacity;
    struct scan_series *series; /* owned */
    size_t series_count, series_capacity;
    /* Owned. Has one series index per row, or is empty if all rows belong to series 0. */
    uint32_t *series_of_row;
    size_t of_row_count, of_row_capacity;
    struct bytes *strings; /* owned array of slices into the message */
    size_t string_count, string_capacity;
    /* Set only by the last message of a scan. */
    bool done;
    uint64_t rows_total;
    uint64_t age_ms;
};

/* Decodes 'message' into 'm', replacing the previous message and reusing its memory. Returns
 * ERR_CORRUPT if it is malformed. */
MUST_CHECK enum err_code scan_message_read(struct scan_message *m, struct bytes message,
                                           struct err *e);
void scan_message_deinit(struct scan_message *m); /* accepts a zeroed struct */

bool scan_is_null(const struct scan_message *m, size_t column, size_t row);
/* Reads an integer of any width, or a timestamp. */
int64_t scan_int64(const struct scan_message *m, size_t column, size_t row);
double scan_double(const struct scan_message *m, size_t column, size_t row);
float scan_float(const struct scan_message *m, size_t column, size_t row);
bool scan_bool(const struct scan_message *m, size_t column, size_t row);
/* Reads a value of a string or bytes column. */
struct bytes scan_string(const struct scan_message *m, size_t column, size_t row);
/* The text of a tag of the row's series. False: null, or there is no such tag. */
bool scan_tag(const struct scan_message *m, size_t row, size_t tag, struct bytes *text);

#endif
