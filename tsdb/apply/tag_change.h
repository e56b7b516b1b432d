/* SPDX-License-Identifier: Apache-2.0 */
/* Changes the tag values of existing series. Primary tags identify a series and cannot change.
 *
 * Readers of an earlier state still see the old values (series.h). 'request' is an encoded
 * tidemark.v1.SetTagsRequest. */
#ifndef TIDEMARK_TSDB_TAG_CHANGE_H
#define TIDEMARK_TSDB_TAG_CHANGE_H

#include "tsdb/catalog/tag_values.h"
#include "tsdb/state/db.h"

struct effect_context;
struct id_selection;

/* Validates a request before it is applied. ERR_NOT_FOUND: unknown table or tag. ERR_INVALID: a bad
 * value, or the tag is primary. Any thread. */
MUST_CHECK enum err_code tag_change_check(const struct catalog *catalog, struct bytes request,
                                          struct err *e);
/* Changes the tags and sets *series to the number of matching series. ERR_FULL: the tags would
 * exceed the size limit, and nothing is changed. Apply lane only. */
MUST_CHECK enum err_code tag_change_apply(const struct effect_context *context,
                                          struct bytes request, uint64_t *series, struct err *e);
/* Sets tag values on the series with the given keys, skipping keys that do not exist. The caller
 * has checked the size limit. Apply lane only. */
void tag_change_apply_to(const struct effect_context *context, const struct tag_values *values,
                         const struct bytes *keys, size_t key_count);
/* Like tag_change_apply_to(), and wakes no series. It may replace the catalog, so the caller must
 * hold a reference to the one with 't'. */
void tag_change_apply_ids(const struct effect_context *context, const struct table *t,
                          const struct id_selection *ids);
/* Apply lane. Removes the values of dropped tags from the series of the table. */
void tag_change_erase_dropped(struct tsdb *db, const struct table *t, uint64_t index);

#endif
