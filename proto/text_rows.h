/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes a tidemark.v1.WriteRowsRequest. All bytes point into the message.
 *
 *   text_rows_init ──► text_rows_next ... ──► text_rows_deinit
 */
#ifndef TIDEMARK_PROTO_TEXT_ROWS_H
#define TIDEMARK_PROTO_TEXT_ROWS_H

#include "base/bytes.h"
#include "base/err.h"

struct text_row_value {
    struct bytes name;
    struct bytes text; /* the column's value in the current row */
    bool is_null;
};

struct text_rows {
    struct bytes database;
    struct bytes table;
    uint64_t table_id;
    bool is_repeated;
    struct text_row_value *values; /* owned; one for each column */
    size_t count, capacity;
    struct cursor rest;
};

/* Reads everything but the rows. ERR_INVALID: the message is malformed. Call text_rows_deinit()
 * even after an error. */
MUST_CHECK enum err_code text_rows_init(struct text_rows *r, struct bytes message, struct err *e);
void text_rows_deinit(struct text_rows *r);

enum text_row_result { TEXT_ROW_END, TEXT_ROW_GOOD, TEXT_ROW_BAD };

/* TEXT_ROW_BAD: the row is malformed, or does not have one value for each column. */
enum text_row_result text_rows_next(struct text_rows *r);

#endif
