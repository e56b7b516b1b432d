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

/* Records the inserted or updated rows in 'request'. This and the next function do nothing unless
 * several parts of the WITH statement change rows. */
void sql_part_note_rows(struct sql_transaction *t, const struct table *table, struct bytes request);
/* Records that the running WITH part updates all rows of a series by setting a tag. */
void sql_part_note_series(struct sql_transaction *t, const struct table *table,
                          struct bytes series);

/* Appends one column value to the byte string that distinguishes rows with the same series and
 * time. */
void sql_put_row_value(struct buf *out, bool null, enum value_type type, uint64_t word,
                       struct bytes string);
/* Fills 'out' with all column values of a row, encoded by sql_put_row_value(), and returns its
 * bytes. */
struct bytes sql_written_row_values(struct buf *out, const struct write_batch *w, size_t row);

struct sql_earlier_changes;

/* Indexes what earlier WITH parts wrote to the table. Returns NULL if none has changed it. */
struct sql_earlier_changes *sql_earlier_changes_open(struct sql_execution *x,
                                                     const struct table *table);
/* These two accept NULL for 'e'. */
void sql_earlier_changes_close(struct sql_earlier_changes *e);
bool sql_earlier_changes_have_series(struct sql_earlier_changes *e, struct bytes series);
/* Whether an earlier WITH part wrote this row. For tables with one row per series and time. */
bool sql_earlier_changes_have_row(struct sql_earlier_changes *e, struct bytes series, int64_t time);
/* For tables with several rows per series and time: returns true once for each row with these
 * values that an earlier WITH part wrote. */
bool sql_earlier_changes_take_row(struct sql_earlier_changes *e, struct bytes series, int64_t time,
                                  struct bytes values);

#endif
