/* SPDX-License-Identifier: Apache-2.0 */
/* New values for some non-primary tags of a table, validated and in their stored form. */
#ifndef TIDEMARK_TSDB_CATALOG_TAG_VALUES_H
#define TIDEMARK_TSDB_CATALOG_TAG_VALUES_H

#include "tsdb/catalog/table.h"

struct tag_values {
    const struct table *table; /* borrowed */
    struct new_tag *tags;      /* indexed by the tag's position in the table */
};

/* Reads the tidemark.v1.TagValue messages in field 'field' of a request. ERR_NOT_FOUND: unknown
 * tag. ERR_INVALID, ERR_RANGE: a bad value, or the tag is primary. After an error there is nothing
 * to free. */
MUST_CHECK enum err_code tag_values_init(struct tag_values *v, const struct table *table,
                                         struct bytes request, uint32_t field, struct err *e);
void tag_values_deinit(struct tag_values *v); /* accepts a zeroed struct */

/* Returns an upper bound on the growth of one series' encoded tags, in bytes. */
uint64_t tag_values_size(const struct tag_values *v);
/* Sets 'out' to the encoded tags (series.h) after the change. False: they equal 'before'. */
bool tag_values_change(const struct tag_values *v, struct bytes before, struct buf *out);

/* Appends an encoded tag with an empty value for each tag that the change assigns. */
void tag_values_put_assigned(const struct tag_values *v, struct buf *out);

#endif
