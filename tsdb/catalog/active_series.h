/* SPDX-License-Identifier: Apache-2.0 */
/* The positions and the tag index of the active series of a set (series.h).
 *
 * These functions miss the ended and the woken series, so only storage may use them. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_ACTIVE_SERIES_H
#define TIDEMARK_TSDB_CATALOG_ACTIVE_SERIES_H

#include "tsdb/catalog/series.h"

size_t active_series_count(const struct series_set *s);
struct series *active_series_at(const struct series_set *s, size_t i); /* sorted by id */
/* The number of series with a lower id, which is the position of that series if it is there. */
size_t active_series_position(const struct series_set *s, uint64_t id);
struct series *active_series_of_id(const struct series_set *s, uint64_t id); /* NULL: not active */
/* The number of series that were created up to 'index'. They are the first ones. */
size_t active_series_count_at(const struct series_set *s, uint64_t index);
/* Finds the series whose tag has 'value' (in stored form) as of log index 'index' (see
 * series_tags()). The result may contain false positives. For a non-primary tag it is unordered and
 * may contain duplicates. */
struct tagged_series active_series_tagged(const struct series_set *s, uint64_t index, uint32_t tag,
                                          struct bytes value);
/* How many values a primary tag has, as tag_index_value_count() counts them. */
size_t active_series_value_count(const struct series_set *s, uint32_t tag);

#endif
