/* SPDX-License-Identifier: Apache-2.0 */
/* Collects rows of a CSV file into one request: a tidemark.v1.WriteRequest for a plain table,
 * and a WriteRowsRequest for any other.
 *
 * Each row is either added or refused with a reason, and a refused row leaves no trace. The
 * batch refuses whatever would make the server refuse the whole request: a wrong type, a
 * missing value, or text that is too long or not UTF-8. The node checks the constraints, and
 * the values of types that only SQL knows. One thread. */
#ifndef TIDEMARK_CSV_IMPORT_BATCH_H
#define TIDEMARK_CSV_IMPORT_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "csv/csv_reader.h"
#include "csv/import_plan.h"

enum { IMPORT_BATCH_SIZE_MAX = 512 * LIMIT_KIB }; /* a batch of this size accepts no more rows */

/* One encoded request of an import. For line protocol, only 'message' and 'line_first' are set. */
struct import_part {
    struct bytes message; /* the encoded request, without a request id */
    uint64_t line_first, line_last;
    size_t row_count;
    /* Each array has an item for each row, or is NULL. */
    const uint64_t *lines;      /* input line numbers; set if the node may reject single rows */
    const uint64_t *numbers;    /* the numbers of the JSON records in the file */
    const uint64_t *row_hashes; /* hashes of series and time; set if rows replace each other */
    /* Keys that order overlapping batches; see the client's import_window.h. */
    const uint64_t *keys;
};

struct import_batch;

/* The batch borrows 'plan' until it is closed. */
struct import_batch *import_batch_open(const struct import_plan *plan, size_t rows_max);
void import_batch_close(struct import_batch *b); /* accepts NULL */
void import_batch_reset(struct import_batch *b); /* Empties the batch and keeps its memory. */

/* Adds a row. 'record' must have every field that the plan names. Returns ERR_INVALID or ERR_RANGE
 * if the row is rejected. */
MUST_CHECK enum err_code import_batch_add(struct import_batch *b, const struct csv_record *record,
                                          int64_t time, struct err *e);

size_t import_batch_rows(const struct import_batch *b);
bool import_batch_is_full(const struct import_batch *b);

/* Encodes a non-empty batch. The result is valid until the batch changes. Its keys are the row
 * hashes. With non-primary tags they are the series hashes, because the first row of a series sets
 * those tags. */
const struct import_part *import_batch_encode(struct import_batch *b);

#endif
