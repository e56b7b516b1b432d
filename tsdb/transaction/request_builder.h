/* SPDX-License-Identifier: Apache-2.0 */
/* Builds a write request from rows in their stored form, using a write builder
 * (proto/write_builder.h).
 *
 * Rows and the values of each column are added separately, in order. A column that has fewer values
 * than there are rows is null in the rest. One thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_REQUEST_BUILDER_H
#define TIDEMARK_TSDB_TRANSACTION_REQUEST_BUILDER_H

#include "tsdb/codec/rows.h"
#include "tsdb/store/write_batch.h"

struct request_builder;

struct request_builder *request_builder_open(const struct table *table); /* borrows the table */
void request_builder_close(struct request_builder *b);                   /* NULL is fine */

/* Adds a row to the given series. The first row of a series determines its tags. */
void request_builder_add_row(struct request_builder *b, const struct write_series *series);
/* Pads the column at position 'place' with nulls up to the current row count. */
void request_builder_fill(struct request_builder *b, size_t place);
/* These append the next value of a column, taken from a write or from stored rows. */
void request_builder_put_written(struct request_builder *b, const struct write_column *from,
                                 size_t row);
void request_builder_put_stored(struct request_builder *b, const struct rows *rows, size_t column,
                                size_t row);

size_t request_builder_row_count(const struct request_builder *b);
/* Approximate bytes of the encoded request. */
size_t request_builder_size(const struct request_builder *b);
/* Bytes, counted as write_batch_memory() does. */
uint64_t request_builder_memory(const struct request_builder *b);
/* Appends the encoded request to 'out'. The request is truncated once its values exceed
 * LIMIT_MESSAGE_SIZE_MAX. */
void request_builder_encode(struct request_builder *b, struct buf *out);

#endif
