/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out from parts whether rows of one series have changed between two views of one node.
 *
 * A row has changed if only one view has it, if its values differ, or if it is in a part that was
 * made only of entries after the earlier view. Any thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_ROW_COMPARE_H
#define TIDEMARK_TSDB_TRANSACTION_ROW_COMPARE_H

#include "tsdb/view.h"

struct compared_side {
    const struct tsdb_view *view;
    const struct series *series; /* NULL: the series does not exist in this view */
};

struct compared_rows {
    const struct table *table; /* the table as the later view defines it */
    struct hidden_list times;  /* time ranges to compare; never empty */
    struct compared_side before;
    struct compared_side now;
};

/* Sets *changed if the rows differ between the two views. The caller must already have checked for
 * newer rows in memory and for newer tombstones. Errors: ERR_CORRUPT, ERR_IO, and ERR_UNAVAILABLE
 * if a cold part is unreachable. */
MUST_CHECK enum err_code row_compare(const struct compared_rows *rows, bool *changed,
                                     struct err *e);

#endif
