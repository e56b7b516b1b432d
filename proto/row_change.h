/* SPDX-License-Identifier: Apache-2.0 */
/* The body of a step that updates or removes single rows, a log.v1.RowChange.
 *
 * The old rows and the new rows are each a tidemark.v1.WriteRequest with all tags and columns of
 * the table. A very large removal may leave out the columns that can be null.
 *
 * Row n of the new rows replaces row n of the old rows, and has its series and time.
 * The old rows are those that the transaction saw. They are stored as follows:
 *
 *   rows:  0 u8 | request
 *          or  the body of a PACKED command (packed.h) with the request
 *          or  255 u8 | such a body with the exclusive or of the new and the old request
 *
 * In the last form, the values that an update keeps take next to no space.
 *
 * Any thread. */
#ifndef TIDEMARK_PROTO_ROW_CHANGE_H
#define TIDEMARK_PROTO_ROW_CHANGE_H

#include "proto/transaction.h"

struct row_change {
    struct bytes database;
    struct bytes table;
    uint64_t row_count;
    struct bytes old_rows;
    struct bytes new_rows; /* empty: the rows are removed */
    uint32_t precision;    /* fractional digits of a second in the rows' times; 0: unknown */
};

/* Appends the body of a step. The old and new rows in 'change' must be uncompressed
 * WriteRequests. */
void row_change_put(struct buf *body, const struct row_change *change);
/* Marks a removal as part of an UPDATE, which writes the rows again in later steps, usually with
 * another time or series. On an update, the mark says that a key changes. Only kept checkpoints
 * read it. Cluster version 6. */
void row_change_mark_move(struct buf *body);
bool row_change_is_move(struct bytes body);
/* Reads a STEP_UPDATE_ROWS or STEP_REMOVE_ROWS without decompressing its rows. The result borrows
 * from the step. ERR_INVALID: the step is malformed. */
MUST_CHECK enum err_code row_change_read(const struct step *step, struct row_change *out,
                                         struct err *e);
/* Returns the uncompressed size of the rows from row_change_read(), without decompressing them. */
uint64_t row_change_plain_size(const struct row_change *change);
/* Decodes stored rows into a WriteRequest, which borrows from 'rows' or 'scratch'. For the new
 * rows, pass the decoded old rows as 'old_request'. For the old rows, pass it empty. ERR_INVALID:
 * the rows are malformed. */
MUST_CHECK enum err_code row_change_unpack(struct bytes rows, struct bytes old_request,
                                           struct buf *scratch, struct bytes *request,
                                           struct err *e);

#endif
