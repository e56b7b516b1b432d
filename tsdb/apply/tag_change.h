/* SPDX-License-Identifier: Apache-2.0 */
/* New values for tags of series that exist. Primary tags name a series and stay.
 *
 * Readers of an earlier state go on with the old values (series.h). 'request' is an
 * encoded tidemark.v1.SetTagsRequest. */
#ifndef TIDEMARK_TSDB_TAG_CHANGE_H
#define TIDEMARK_TSDB_TAG_CHANGE_H

#include "tsdb/catalog/tag_values.h"
#include "tsdb/state/db.h"

/* Refuses what tag_change_apply() would refuse for certain: ERR_NOT_FOUND (table, tag),
 * ERR_INVALID (value, a primary tag). Any thread. */
MUST_CHECK enum err_code tag_change_check(const struct catalog *catalog, struct bytes request,
                                          struct err *e);
/* Apply lane. *series: how many match. ERR_FULL: the tags would take too much; nothing
 * is changed. */
MUST_CHECK enum err_code tag_change_apply(struct tsdb *db, struct bytes request, uint64_t index,
                                          uint64_t *series, struct err *e);
/* Apply lane. Changes those of the named series that exist. The caller has checked the limit. */
void tag_change_apply_to(struct tsdb *db, const struct tag_values *values, const struct bytes *keys,
                         size_t key_count, uint64_t index);
/* Apply lane. Removes the values of dropped tags from the series of the table. */
void tag_change_erase_dropped(struct tsdb *db, const struct table *t, uint64_t index);

#endif
