/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the columns of each table that have values in a frozen memtable, so that a checkpoint
 * skips the others. A zeroed struct is empty. One thread. */
#ifndef TIDEMARK_TSDB_STORE_WRITTEN_COLUMNS_H
#define TIDEMARK_TSDB_STORE_WRITTEN_COLUMNS_H

#include "base/index_map.h"
#include "tsdb/store/memtable.h"

struct written_columns {
    struct arena arena;
    struct index_map tables;
};

void written_columns_deinit(struct written_columns *w);
/* Adds the columns of a series' chunks. 't' is the current version of its table. Add either all
 * series of a table or none. */
void written_columns_add(struct written_columns *w, const struct table *t,
                         const struct memory_series *s);
/* Fills 'places' with the ascending positions of the columns after the time that may have values,
 * and returns their number. Those are all columns of a table that was not added. */
size_t written_columns_list(const struct written_columns *w, const struct table *t,
                            uint32_t *places);

#endif
