/* SPDX-License-Identifier: Apache-2.0 */
/* The series of a table that are in memory: the active ones by id, and then the woken ones.
 *
 * Only they can have rows in a memtable, and listing them reads no file. That suits estimates and
 * the apply lane. A reader of rows needs all series, from tsdb/ended/series_cursor.h. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_RESIDENT_SERIES_H
#define TIDEMARK_TSDB_CATALOG_RESIDENT_SERIES_H

#include "tsdb/catalog/series.h"

struct resident_series {
    size_t count;
    /* The remaining fields are private. */
    size_t active_count;
    const struct series_set *set;
};

/* The series after log index 'index', or the current ones for UINT64_MAX. Borrows the set. */
struct resident_series resident_series_of(const struct series_set *set, uint64_t index);
struct series *resident_series_at(const struct resident_series *r, size_t i);

#endif
