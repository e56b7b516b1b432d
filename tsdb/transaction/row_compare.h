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
    const struct series *series; /* NULL: the view does not have it */
};

struct compared_rows {
    const struct table *table; /* of the later view */
    struct hidden_list times;  /* not empty */
    struct compared_side before;
    struct compared_side now;
};

/* The caller has looked for newer rows in memory, and for newer tombstones. ERR_CORRUPT, ERR_IO.
 * ERR_UNAVAILABLE: a cold part cannot be reached. */
MUST_CHECK enum err_code row_compare(const struct compared_rows *rows, bool *changed,
                                     struct err *e);

#endif
