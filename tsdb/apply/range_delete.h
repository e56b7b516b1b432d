/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a delete into a tombstone or into row tombstones (store/tombstones.h). It reads no row.
 * 'request' is an encoded tidemark.v1.DeleteRequest. */
#ifndef TIDEMARK_TSDB_RANGE_DELETE_H
#define TIDEMARK_TSDB_RANGE_DELETE_H

#include "tsdb/store/tombstones.h"

struct version;

/* Refuses what range_delete_apply() would refuse, and a purge of rows that history has not reached
 * yet. Any thread. */
MUST_CHECK enum err_code range_delete_check(const struct version *v, struct bytes request,
                                            struct err *e);

struct effect_context;

/* Applies a delete, and counts its series. ERR_FULL: too many deletes wait for a checkpoint, or the
 * history of purged rows is not stored yet. Apply lane only. */
MUST_CHECK enum err_code range_delete_apply(const struct effect_context *c, struct bytes request,
                                            uint64_t *series_count, struct err *e);

#endif
