/* SPDX-License-Identifier: Apache-2.0 */
/* Gives rows in their stored form to a write builder (proto/write_builder.h).
 *
 * Rows and the values of each column are added separately, in order. A column that has fewer values
 * than there are rows is null in the rest. One thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_REQUEST_BUILDER_H
#define TIDEMARK_TSDB_TRANSACTION_REQUEST_BUILDER_H

#include "tsdb/codec/rows.h"
#include "tsdb/store/write_batch.h"

struct request_builder;

struct request_builder *request_builder_open(const struct table *table); /* borrows it */
void request_builder_close(struct request_builder *b);                   /* NULL is fine */

/* A row of the series with that key. The first row of a series gives its tags. */
void request_builder_add_row(struct request_builder *b, const struct write_series *series);
/* Nulls for the rows that the column at 'place' lacks so far. */
void request_builder_fill(struct request_builder *b, size_t place);
/* The next value of a column, from a write or from stored rows. */
void request_builder_put_written(struct request_builder *b, const struct write_column *from,
                                 size_t row);
void request_builder_put_stored(struct request_builder *b, const struct rows *rows, size_t column,
                                size_t row);

size_t request_builder_row_count(const struct request_builder *b);
size_t request_builder_size(const struct request_builder *b);     /* of the request, about */
uint64_t request_builder_memory(const struct request_builder *b); /* as of write_batch_memory() */
/* Appends the request. It is cut short once its values pass LIMIT_MESSAGE_SIZE_MAX. */
void request_builder_encode(struct request_builder *b, struct buf *out);

#endif
