/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a delete into a tombstone or into row tombstones (store/tombstones.h). It reads no row.
 * 'request' is an encoded tidemark.v1.DeleteRequest. */
#ifndef TIDEMARK_TSDB_RANGE_DELETE_H
#define TIDEMARK_TSDB_RANGE_DELETE_H

#include "tsdb/store/tombstones.h"

/* Refuses what range_delete_apply() would refuse for certain. Any thread. */
MUST_CHECK enum err_code range_delete_check(const struct tombstones *t,
                                            const struct catalog *catalog, struct bytes request,
                                            struct err *e);

struct tsdb;

struct deletion {
    uint64_t index;           /* log index of the delete's entry */
    bool after_gaps;          /* earlier entries may be lost; see table_need_id() */
    struct tombstones *after; /* the tombstones including this delete; the caller owns them */
    uint64_t series;          /* number of series that the delete affects */
    struct series_run ids;    /* the lowest and the highest id of those series */
    uint64_t table_id;
    int64_t from;
    int64_t until;
};

/* Applies a delete, and sets d->after and the fields that follow it. ERR_FULL: too many deletes
 * wait for a checkpoint. */
MUST_CHECK enum err_code range_delete_apply(struct tsdb *db, struct bytes request,
                                            struct deletion *d, struct err *e);

struct write_losses;

/* Removes the frozen history that an applied delete selects, by the rules of SQL's DELETE, and
 * reports what remains. Call it before the buckets are marked as dirty. */
void range_delete_history(struct tsdb *db, struct bytes request, const struct deletion *d,
                          struct write_losses *losses);

#endif
