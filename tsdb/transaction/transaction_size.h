/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates the memory that the steps of a transaction will take, without reading their rows.
 *
 * A row takes memory for every column of its table, so the size of the steps says little. The
 * estimate decides only whether the steps are proposed, or added to an overlay. It is no part of
 * applying them, so nodes need not agree on it. Any thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_TRANSACTION_SIZE_H
#define TIDEMARK_TSDB_TRANSACTION_TRANSACTION_SIZE_H

#include "base/bytes.h"

struct catalog;

struct transaction_size {
    uint64_t plain;     /* bytes of the steps, with their rows uncompressed */
    uint64_t rows;      /* memory of the rows and of new series, without the bytes of strings */
    uint64_t row_count; /* rows that the steps write or update */
    bool has_ordinary_rows;
};

/* A step that is malformed, or names no table of the catalog, has no rows. */
struct transaction_size transaction_size_of(const struct catalog *catalog, struct bytes steps);

#endif
