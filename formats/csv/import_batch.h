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

enum { IMPORT_BATCH_SIZE_MAX = 512 * LIMIT_KIB }; /* a batch that large takes no more rows */

/* One request. Of lines, only the message and the first line are known. */
struct import_part {
    struct bytes message; /* without an id */
    uint64_t line_first, line_last;
    size_t row_count;
    /* Each array has an item for each row, or is NULL. */
    const uint64_t *lines;      /* where the node may refuse single rows */
    const uint64_t *numbers;    /* of records of JSON, in the file */
    const uint64_t *row_hashes; /* of series and time, where rows replace each other */
    const uint64_t *keys;       /* as in the client's import_window.h */
};

struct import_batch;

/* Borrows 'plan' for its life. */
struct import_batch *import_batch_open(const struct import_plan *plan, size_t rows_max);
void import_batch_close(struct import_batch *b); /* NULL is fine */
void import_batch_reset(struct import_batch *b); /* empty again, keeps its memory */

/* 'record' has every field that the plan names. ERR_INVALID, ERR_RANGE: the row is refused. */
MUST_CHECK enum err_code import_batch_add(struct import_batch *b, const struct csv_record *record,
                                          int64_t time, struct err *e);

size_t import_batch_rows(const struct import_batch *b);
bool import_batch_is_full(const struct import_batch *b);

/* The request of at least one row, valid until the batch changes. Its keys are the hashes of the
 * rows, or those of the series if the first row of a series also sets its other tags. */
const struct import_part *import_batch_encode(struct import_batch *b);

#endif
