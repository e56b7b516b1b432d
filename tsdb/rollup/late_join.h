/* SPDX-License-Identifier: Apache-2.0 */
/* Joins a frozen bucket of history with the rows that the table has for its interval.
 *
 * The bucket knows the times of its first and last row. Rows outside that span are new, and are
 * added. Those within it may be rows that the bucket counts already:
 *
 *   the rows within the span                        written            copies
 *   give the same bucket                            are ignored        are ignored
 *   have both its ends, and are at least as many    replace it *       replace it if they are more
 *   have one of its ends, or both and are fewer     are ignored *      are ignored
 *   have neither end                                are added *        are ignored
 *
 * A result with * is in doubt. All devices of a hypertable without tags may have the same times, so
 * there written rows with the first time are added too. One thread at a time. */
#ifndef TIDEMARK_TSDB_ROLLUP_LATE_JOIN_H
#define TIDEMARK_TSDB_ROLLUP_LATE_JOIN_H

#include "tsdb/rollup/bucket_sum.h"
#include "tsdb/rollup/rollup_compute.h"

/* Set the first two fields, and zero the rest. */
struct late_join {
    const struct tsdb_view *view;
    const struct table *level;
    struct rollup_compute *rows;
    struct bucket_sum sum; /* this and the next field are the result */
    bool is_in_doubt;
};

/* ERR_CORRUPT, ERR_IO, ERR_UNAVAILABLE: a block cannot be read. */
MUST_CHECK enum err_code late_join_run(struct late_join *j, const struct series *s,
                                       struct bucket_words frozen, bool are_copies, struct err *e);
void late_join_deinit(struct late_join *j);

#endif
