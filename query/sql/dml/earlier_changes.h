/* SPDX-License-Identifier: Apache-2.0 */
/* What the earlier parts of a statement with WITH have written, so that a later part leaves it alone.
 *
 * A later part selects its rows in the statement's view, and looks them up in one with the earlier
 * changes. Values cannot tell whether a row there is still the selected one: an update may keep them,
 * and another row may have got them. So each part notes the rows that it writes. A row that is neither
 * gone nor among those is unchanged. */
#ifndef TIDEMARK_SQL_CHANGES_PARTS_EARLIER_CHANGES_H
#define TIDEMARK_SQL_CHANGES_PARTS_EARLIER_CHANGES_H

#include "sql/transaction/transaction_state.h"

/* Both do nothing unless several parts change rows. 'request' has inserted or updated rows. */
void sql_part_note_rows(struct sql_transaction *t, const struct table *table, struct bytes request);
/* The part updates all rows of the series, by setting a tag. */
void sql_part_note_series(struct sql_transaction *t, const struct table *table,
                          struct bytes series);

/* Appends a value to those that tell the rows of one series and time apart. */
void sql_put_row_value(struct buf *out, bool null, enum value_type type, uint64_t word,
                       struct bytes string);
/* Replaces 'out' by those of all columns of a row, and returns it. */
struct bytes sql_written_row_values(struct buf *out, const struct write_batch *w, size_t row);

struct sql_earlier_changes;

/* NULL: no earlier part has changed the table. */
struct sql_earlier_changes *sql_earlier_changes_open(struct sql_execution *x,
                                                     const struct table *table);
/* These two take NULL. */
void sql_earlier_changes_close(struct sql_earlier_changes *e);
bool sql_earlier_changes_have_series(struct sql_earlier_changes *e, struct bytes series);
/* For a table in which a series and time have one row. */
bool sql_earlier_changes_have_row(struct sql_earlier_changes *e, struct bytes series, int64_t time);
/* For any other. It returns true once for each written row with these values. */
bool sql_earlier_changes_take_row(struct sql_earlier_changes *e, struct bytes series, int64_t time,
                                  struct bytes values);

#endif
