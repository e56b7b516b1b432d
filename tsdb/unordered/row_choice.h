/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the rows of each row group that a scan wants: those of its series and times that are not
 * deleted, and that pass its filters and sieves.
 *
 * It asks the statistics first, and reads a column only while some row is left. Errors are those of
 * the cursor. One thread at a time. */
#ifndef TIDEMARK_TSDB_UNORDERED_ROW_CHOICE_H
#define TIDEMARK_TSDB_UNORDERED_ROW_CHOICE_H

#include "tsdb/unordered/source_cursor.h"

/* The chosen rows of one series. They begin where those of the series before it end. */
struct chosen_series {
    uint32_t rank; /* see source_list_rank() */
    uint32_t end;
};

struct row_choice {
    struct source_cursor cursor;
    struct flat_rows rows; /* the chosen rows of cursor.group */
    /* The remaining fields are private to row_choice.c. */
    bool has_marks; /* 'keep' is in use */
    bool *are_open; /* for each predicate: the statistics do not decide it */
    uint8_t *rests; /* for each sieve: the groups for which it is still skipped */
    struct hidden *hidden;
    uint8_t keep[LIMIT_BLOCK_ROWS_MAX];
    uint16_t listed[LIMIT_BLOCK_ROWS_MAX];
    struct chosen_series series[LIMIT_BLOCK_ROWS_MAX];
};

struct row_choice *row_choice_open(const struct source_list *l);
void row_choice_close(struct row_choice *c); /* NULL is fine */
/* Steps the cursor, and sets c->rows. They may be none. */
MUST_CHECK enum err_code row_choice_step(struct row_choice *c, struct err *e);
/* Leaves only some rows. 'kept' has their ascending positions among the chosen ones. */
void row_choice_narrow(struct row_choice *c, const uint16_t *kept, size_t count);
/* The last entry of *out ends at c->rows.count. */
MUST_CHECK enum err_code row_choice_series(struct row_choice *c, const struct chosen_series **out,
                                           struct err *e);

#endif
